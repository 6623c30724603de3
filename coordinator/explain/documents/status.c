/* The JSON output of `noctuactl status` and of the endpoint /status: one screen that says whether
 * anything is wrong. It has a row for each service, with its state and what would happen if its
 * active region died. summary.c adds the concerns. explain/documents.h lists the keys. */
#include <inttypes.h>
#include <limits.h>

#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "base/text.h"
#include "core/steady.h"
#include "explain/replica_set.h"
#include "sections.h"
#include "explain/ending.h"
#include "explain/outage.h"
#include "explain/promises.h"
#include "explain/words.h"
#include "explain/observers.h"
#include "explain/outlook_words.h"

/* Returns what happens next, or would if the active region died now, for the table of `status`. */
static json_t *describe_next(const struct facts *facts, const struct outlook *outlook) {
    const struct next *next = &outlook->next;
    struct obstacle_words obstacle = next_obstacle_words(next);
    char when[CONCERN_TEXT_SIZE] = "";
    if (next_has_obstacle(next, OBSTACLE_NOT_ADOPTED) &&
        execution_is_open(&facts->state->services[outlook->service].execution)) {
        return document_text("would only watch: the adoption is under way");
    }
    if (next->action == NEXT_STAYS) {
        return obstacle.in_table != NULL ? document_text(obstacle.in_table)
                                         : document_format("blocked: %s", obstacle.code);
    }
    if (next->action == NEXT_WAITS) {
        return document_text("waits for approval");
    }
    if (next->is_forecast && !next->serves) {
        return document_format("not ready: %s", next->faults);
    }
    next_say_when(next, when);
    return document_format("%s %s", next->action == NEXT_ASKS ? "asks for approval" : "moves",
                           when);
}

/* Stores what happens next in the service's row: as a text for people under `if_active_died`, as
 * codes for programs under `next`, and as the time until the last user is served under `served`.
 * While the service moves, the row tells only of that move. */
static void set_next(json_t *row, const struct facts *facts, const struct outlook *outlook) {
    bool is_moving = outlook->state == SERVICE_STATE_MOVING && !outlook->next.is_forecast;
    const struct next *next = is_moving ? &(struct next){} : &outlook->next;
    struct obstacle_words obstacle = next_obstacle_words(next);
    json_t *codes = json_object();
    document_set(codes, "action", document_text(next_action_word(next)));
    document_set(codes, "obstacle", document_text(obstacle.code));
    document_set(codes, "obstacle_text", document_text(obstacle.on_web_page));
    document_set(codes, "in_ms", document_known(next_shown_ms(next)));
    document_set(codes, "faults", document_text(next->faults));
    document_set(row, "if_active_died", is_moving ? NULL : describe_next(facts, outlook));
    document_set(row, "next", codes);
    bool has_time = is_moving ? outlook->has_move_time : next->serves;
    document_set(row, "served",
                 has_time ? promise_document(is_moving ? &outlook->move_time : &next->served)
                          : NULL);
}

/* Steps that scale capacity run in parallel with the other steps, so there may be a choice.
 * Normally the first unfinished step that doesn't scale is named. A scaling step is named in two
 * cases: no other step is left, or the move is a switchover that waits for its copies before it
 * does anything else. */
const char *document_current_step(const struct execution *execution) {
    bool preparing = execution_is_preparing(execution);
    const char *first = "";
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step_is_ended(step->phase)) {
            continue;
        }
        if ((step_kinds[step->kind].stage == STAGE_CAPACITY) == preparing) {
            return step->name;
        }
        first = first[0] == '\0' ? step->name : first;
    }
    return first;
}

/* Returns a summary of the open execution, or else of the last one. */
static json_t *move_of_service(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct execution *execution = &state->services[service].execution;
    bool open = execution_is_open(execution);
    uint64_t end_ms = open ? facts->wall_ms : execution->end_wall_ms;
    if (execution->phase == EXECUTION_NONE) {
        return NULL;
    }
    json_t *move = json_object();
    document_set(move, "epoch", document_number(execution->epoch));
    document_set(move, "kind", document_text(execution_kind_text(execution->kind)));
    document_set(move, "phase",
                 document_text(execution_is_preparing(execution)              ? "preparing"
                               : open && execution->kind == EXECUTION_STANDBY ? "lowering"
                               : open && execution->kind == EXECUTION_TRY     ? "trying"
                               : open && !execution_is_moving(execution) &&
                                       !execution_is_repairing(execution)
                                   ? "raising"
                                   : execution_phase_text(execution->phase)));
    document_set(move, "result", document_text(execution_result_text(execution->result)));
    struct ending ending = ending_of_epoch(state, state->services[service].name, execution->epoch);
    document_set(move, "ending", document_text(ending_word(ending.kind)));
    document_set(move, "turn", document_text(course_turn_word(execution->turn)));
    document_set(move, "from", document_region(state, execution->from));
    document_set(move, "to", document_region(state, execution->to));
    document_set(move, "step", document_text(open ? document_current_step(execution) : ""));
    document_set(move, "took_ms", document_number(elapsed_ms(execution->start_wall_ms, end_ms)));
    return move;
}

/* Returns the group's verdict on the region in which the service is active. */
static json_t *verdict_of_active(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct votes votes;
    if (!s->adopted || s->active >= state->spec.region_count) {
        return NULL;
    }
    outage_count_votes(facts, service, s->active, &votes);
    return document_text(opinion_text(votes_verdict(&votes)));
}

/* Whether the open operation has already made its destination the active region, but hasn't yet
 * changed the DNS records of every zone. */
static bool records_lag(const struct service *s) {
    bool lag = false;
    for (uint32_t i = 0; i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        lag = lag || (step->kind == STEP_DNS && !step_is_latch(step) && step->phase != STEP_DONE &&
                      step->phase != STEP_RELEASED);
    }
    return lag && execution_is_open(&s->execution) && s->execution.to == s->active;
}

/* Returns whether the DNS records in one of the service's zones may wrongly point to `region`,
 * according to the leader's last reading. A record may also have a value that belongs to no region
 * of the spec. It could then lead anywhere, so the result is true for every region in which the
 * service may run. */
static bool zone_may_point_to(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct spec *spec = &facts->state->spec;
    for (uint32_t z = 0; z < spec->services[service].zone_count; z++) {
        struct target_facts zone =
            facts_read_target(facts, service, spec->services[service].zones[z].id);
        if (!target_points_elsewhere(&zone)) {
            continue;
        }
        uint32_t named = spec_find_region(spec, zone.points_to);
        if (named == region || (named == NONE_INDEX && spec_may_serve(spec, service, region))) {
            return true;
        }
    }
    return false;
}

/* Returns the regions to which some of the service's DNS records may point. The active region is
 * always among them. During a move, so is the region that the move leaves, because the zones change
 * one by one. If a move stopped halfway, the state doesn't record which zone points to which
 * region. Every region in which the service may run is then returned. */
static json_t *regions_with_users(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    json_t *regions = json_array();
    for (uint32_t r = 0; s->adopted && r < state->spec.region_count; r++) {
        if (r == s->active || (records_lag(s) && r == s->execution.from) ||
            (s->half_moved && spec_may_serve(&state->spec, service, r)) ||
            zone_may_point_to(facts, service, r)) {
            document_append(regions, document_region(state, r));
        }
    }
    return regions;
}

static json_t *status_of_service(const struct facts *facts, const struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    uint32_t to = outlook_destination(state, outlook);
    json_t *row = json_object();
    document_set(row, "name", document_text(spec->name));
    document_set(row, "owner", document_text(spec->owner));
    document_set(row, "active", s->adopted ? document_region(state, s->active) : NULL);
    document_set(row, "users_may_be_in", regions_with_users(facts, service));
    document_set(row, "epoch", document_number(s->epoch));
    document_set(row, "mode", document_text(mode_text(spec->mode)));
    document_set(row, "state", document_text(service_state_word(outlook->state)));
    document_set(row, "target", document_region(state, to));
    document_set(row, "lag_ms", document_known(facts_lag_ms(facts, service, to)));
    set_next(row, facts, outlook);
    document_set(row, "suspect_region",
                 s->suspect.open ? document_region(state, s->suspect.region) : NULL);
    document_set(row, "confirming_ms", document_known(facts_confirming_ms(facts, service)));
    document_set(row, "confirm_ms", document_number(steady_confirm_ms(facts->state, service)));
    document_set(row, "verdict", verdict_of_active(facts, service));
    document_set(row, "errors", document_errors(facts, service));
    document_set(row, "rto_ms", document_nonzero(spec->rto_ms));
    document_set(row, "course", course_document(facts, outlook));
    document_set(row, "rule_rows", document_rule_rows(state, service));
    document_set(row, "move", move_of_service(facts, service));
    return row;
}

static json_t *regions_of(const struct state *state) {
    json_t *rows = json_array();
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        const char *name = state->spec.regions[r].name;
        bool in_maintenance = state_override(state, OVERRIDE_MAINTENANCE, NULL, name) != NULL;
        document_append(rows, json_pack("{s:o?, s:b}", "name", document_text(name), "maintenance",
                                        in_maintenance));
    }
    return rows;
}

/* Lists the moves that one command would release, as [{service, text, hold {kind, service,
 * region}}]. */
static json_t *held_moves_of(const struct state *state, const struct outlook *outlooks) {
    json_t *rows = json_array();
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct held_move *move = &outlooks[s].held;
        char text[CONCERN_TEXT_SIZE] = "";
        if (!outlooks[s].has_held || move->hold_count != 1 || move->last == NULL) {
            continue;
        }
        held_move_say(state, move, text);
        json_t *hold = json_object();
        document_set(hold, "kind", document_text(override_kind_text(move->last->kind)));
        document_set(hold, "service", document_text(move->last->service));
        document_set(hold, "region", document_text(move->last->region));
        json_t *row = json_object();
        document_set(row, "service", document_text(state->services[s].name));
        document_set(row, "text", document_text(text));
        document_set(row, "hold", hold);
        document_append(rows, row);
    }
    return rows;
}

static json_t *spare_observers(const struct facts *facts) {
    int least = observers_least_spare(facts, false);
    return least == INT_MAX ? json_null() : json_integer(least);
}

static const char *automation_word(const struct facts *facts) {
    const struct state *state = facts->state;
    if (state->halted) {
        return "halted";
    }
    bool is_held = state_override(state, OVERRIDE_PAUSE, NULL, NULL) != NULL ||
                   state_override(state, OVERRIDE_VETO, NULL, NULL) != NULL;
    return is_held || facts_lacks_quorum(facts) ? "off" : "on";
}

static json_t *nodes_seen(const struct facts *facts) {
    uint32_t total = facts->state->node_count;
    uint32_t seen = total - (uint32_t)__builtin_popcount(facts_silent_nodes(facts));
    return json_pack("{s:o, s:o}", "seen", document_number(seen), "total", document_number(total));
}

json_t *document_status(const struct facts *facts) {
    const struct state *state = facts->state;
    uint32_t leader = state_find_node(state, facts->leader_id);
    uint64_t age_ms = facts_age_ms(facts);
    json_t *status = json_object();
    document_set(status, "cluster", document_text(state->cluster));
    document_set(status, "leader",
                 leader == NONE_INDEX ? NULL : document_text(state->nodes[leader].name));
    document_set(status, "node", document_text(facts->node));
    document_set(status, "term", document_number(facts->term));
    document_set(status, "applied_index", document_number(state->applied_index));
    document_set(status, "wall_at", document_time(facts->wall_ms));
    document_set(status, "stale", document_bool(!facts->leads));
    document_set(status, "age_ms", document_known(age_ms));
    document_set(status, "nodes", nodes_seen(facts));
    document_set(status, "automation", document_text(automation_word(facts)));
    document_set(status, "spare_observers", spare_observers(facts));
    document_set(status, "outlook", document_voting(facts));
    document_set(status, "caches", promise_of_caches(facts));
    json_t *services = json_array();
    struct outlook outlooks[SERVICE_MAX];
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        outlook_judge(facts, i, &outlooks[i]);
        outlook_add_forecast(facts, &outlooks[i]);
        document_append(services, status_of_service(facts, &outlooks[i]));
    }
    document_set(status, "services", services);
    document_set(status, "regions", regions_of(state));
    document_summarize(facts, outlooks, status);
    document_set(status, "held_moves", held_moves_of(facts->state, outlooks));
    return status;
}
