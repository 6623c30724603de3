/* The JSON output of `noctuactl status` and of the endpoint /status: one screen that says whether
 * anything is wrong. It has a row for each service, with its state and what would happen if its
 * active region died. summary.c adds the concerns. explain/documents.h lists the keys. */
#include <inttypes.h>
#include <limits.h>

#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/held_move.h"
#include "explain/preview.h"
#include "explain/rehearsal.h"
#include "base/text.h"
#include "core/errors.h"
#include "core/pace.h"
#include "core/steady.h"
#include "explain/replica_set.h"
#include "explain/target_advice.h"
#include "explain/countdown.h"
#include "sections.h"
#include "explain/course.h"
#include "explain/ending.h"
#include "explain/outage.h"
#include "explain/promises.h"
#include "explain/words.h"

/* Whether a veto or a pause covers the service, or a maintenance covers its active region. */
static bool has_override(const struct state *state, const struct service *s,
                         enum override_kind kind) {
    return state_override(state, kind, s->name, region_name(state, s->active)) != NULL;
}

static const char *suspect_state(const struct facts *facts, uint32_t service) {
    const struct suspect *suspect = &facts->state->services[service].suspect;
    struct votes votes;
    votes_count(facts->state, service, suspect->region, &votes);
    if (suspect->note == NOTE_BLOCKED) {
        return "blocked";
    }
    bool has_votes =
        votes_verdict(&votes) == OPINION_DOWN || errors_are_the_reason(facts->state, service);
    return has_votes ? "confirming" : "suspect";
}

/* Whether `status` shows the service as moving. An operation that only scales a standby down
 * (EXECUTION_STANDBY) doesn't count: it moves nothing, and any failover may interrupt it. */
static bool is_moving(const struct service *service) {
    return service_is_shown_moving(service) && service->execution.kind != EXECUTION_STANDBY;
}

const char *document_service_state(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    if (is_moving(s)) {
        return "moving";
    }
    if (!s->adopted) {
        return "not-adopted";
    }
    if (s->released) {
        return "released";
    }
    if (ending_left_half_moved(facts->state, service)) {
        return "half-moved";
    }
    struct target_facts elsewhere;
    if (concern_find_zone_pointing_elsewhere(facts, service, &elsewhere)) {
        return "records-elsewhere";
    }
    if (has_override(facts->state, s, OVERRIDE_VETO) || (s->suspect.open && s->suspect.rejected)) {
        return "vetoed";
    }
    if (has_override(facts->state, s, OVERRIDE_PAUSE)) {
        return "paused";
    }
    if (s->suspect.open) {
        return suspect_state(facts, service);
    }
    struct outage outage;
    if (outage_judge(facts, service, &outage)) {
        return "looks-down";
    }
    if (errors_are_seen(facts->state, service, s->active)) {
        return "errors";
    }
    if (has_override(facts->state, s, OVERRIDE_MAINTENANCE)) {
        return "maintenance";
    }
    return facts_lacks_quorum(facts) ? "unknown" : "ok";
}

/* What would happen to a service if its active region died now. */
struct next {
    /* The prediction as a text for people. It is NULL while the service moves. */
    json_t *words;
    /* The prediction as a code: "move" (Noctua would move the service), "ask" (it would ask for
     * approval), "wait" (it is already waiting for approval) or "stay". */
    const char *action;
    /* If the member `action` is "stay", this says why the service wouldn't move. It is a gate's
     * name, or a code such as "no_quorum". */
    const char *obstacle;
    /* The time until Noctua would move the service or ask for approval, rounded to whole seconds.
     * It is UINT64_MAX if Noctua would do neither. */
    uint64_t in_ms;
};

static struct next stays(const char *obstacle, const char *words) {
    return (struct next){document_text(words), "stay", obstacle, UINT64_MAX};
}

static struct next moves_in(uint64_t seconds, bool asks) {
    return (struct next){
        document_format("%s in ~%" PRIu64 "s", asks ? "asks for approval" : "moves", seconds),
        asks ? "ask" : "move", NULL, seconds * 1000};
}

static struct next next_of_countdown(const struct countdown *countdown) {
    if (countdown->event == COUNTDOWN_WAITS) {
        return (struct next){document_text("waits for approval"), "wait", NULL, UINT64_MAX};
    }
    bool asks = countdown->event == COUNTDOWN_ASKS;
    char when[CONCERN_TEXT_SIZE] = "";
    countdown_say_when(countdown, when);
    return (struct next){document_format("%s %s", asks ? "asks for approval" : "moves", when),
                         asks ? "ask" : "move", NULL, countdown_shown_ms(countdown)};
}

/* Returns the gate that blocks the failover in an outage that has no countdown. */
static const char *obstacle_of_outage(const struct facts *facts, uint32_t service) {
    const uint32_t in_time = GATE_BIT(GATE_MODE) | GATE_BIT(GATE_CONFIRMED);
    struct move_preview preview;
    preview_automatic(facts, service, &preview);
    uint32_t failing = preview.failing & ~in_time;
    return gate_word(failing == 0 ? GATE_VERDICT : (enum gate)__builtin_ctz(failing));
}

static bool has_critical_check(const struct spec_service *spec) {
    bool found = false;
    for (uint32_t i = 0; i < spec->check_count; i++) {
        found = found || spec->checks[i].critical;
    }
    return found;
}

/* Says what would happen if the active region died now. `to` is the likely destination, or
 * NONE_INDEX. */
static struct next if_active_died(const struct facts *facts, uint32_t service, uint32_t to) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct service *s = &facts->state->services[service];
    if (!s->adopted) {
        return stays("not_adopted", execution_is_open(&s->execution)
                                        ? "would only watch: the adoption is under way"
                                        : "would only watch: not adopted");
    }
    if (s->released) {
        return stays("released", "nothing: released");
    }
    if (is_moving(s)) {
        return (struct next){.in_ms = UINT64_MAX};
    }
    if (facts_lacks_quorum(facts)) {
        return stays("no_quorum", "nothing: no quorum");
    }
    if (spec->mode == MODE_OBSERVE) {
        return stays("observe", "nothing: observe");
    }
    if (has_override(facts->state, s, OVERRIDE_MAINTENANCE)) {
        return stays("maintenance", "nothing: in maintenance");
    }
    if (to == NONE_INDEX) {
        return stays("no_target", "stays: no region can take over");
    }
    if (!has_critical_check(spec) && !spec_promotes(&spec->mongo)) {
        return stays("no_check", "stays: no check would notice");
    }
    struct outage outage;
    struct countdown countdown;
    bool is_down = outage_judge(facts, service, &outage);
    if (is_down && countdown_of_outage(facts, &outage, &countdown)) {
        return next_of_countdown(&countdown);
    }
    struct rehearsal rehearsal;
    rehearse(facts, service, NONE_INDEX, &rehearsal);
    const char *obstacle = rehearsal_obstacle(&rehearsal);
    if (obstacle == NULL && is_down) {
        obstacle = obstacle_of_outage(facts, service);
    }
    if (obstacle != NULL) {
        return (struct next){document_format("blocked: %s", obstacle), "stay", obstacle,
                             UINT64_MAX};
    }
    return moves_in(pace_promise_ms(spec, steady_confirm_ms(facts->state, service)) / 1000,
                    spec->mode != MODE_AUTO);
}

/* Stores the prediction in the service's row of `status` in two forms: as a text for people under
 * the key `if_active_died`, and as codes for programs under the key `next`. */
static void set_next(json_t *row, struct next next) {
    json_t *codes = json_object();
    document_set(codes, "action", document_text(next.action));
    document_set(codes, "obstacle", document_text(next.obstacle));
    document_set(codes, "in_ms", document_known(next.in_ms));
    document_set(row, "if_active_died", next.words);
    document_set(row, "next", codes);
}

/* Returns the time until the last user is served: in the open move, or in the failover that `next`
 * predicts. Returns NULL if the service would stay, or its move can't go on. */
static json_t *time_until_served(const struct facts *facts, uint32_t service, uint32_t to,
                                 const struct next *next) {
    struct promise promise;
    if (next->action == NULL) {
        return promise_of_move(facts, service, &promise) ? promise_document(&promise) : NULL;
    }
    if (next->obstacle != NULL) {
        return NULL;
    }
    promise = promise_of_failover(facts, service, to);
    return promise_document(&promise);
}

static uint32_t likely_destination(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    return is_moving(s) ? s->execution.to : preview_choose_destination(facts, service);
}

bool document_would_fail_over(const struct facts *facts, uint32_t service, uint32_t to) {
    if (to != likely_destination(facts, service)) {
        return false;
    }
    struct next next = if_active_died(facts, service, to);
    json_decref(next.words);
    return next.action != NULL && text_equal(next.action, "move");
}

/* Returns the name of the step that the execution is working on. Steps that scale capacity run in
 * parallel with the other steps, so there may be a choice. Normally the first unfinished step that
 * doesn't scale is named. A scaling step is named in two cases: no other step is left, or the move
 * is a switchover that waits for its copies before it does anything else. */
static const char *current_step(const struct execution *execution) {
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
    document_set(move, "step", document_text(open ? current_step(execution) : ""));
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

static json_t *status_of_service(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    uint32_t to = likely_destination(facts, service);
    json_t *row = json_object();
    document_set(row, "name", document_text(spec->name));
    document_set(row, "owner", document_text(spec->owner));
    document_set(row, "active", s->adopted ? document_region(state, s->active) : NULL);
    document_set(row, "users_may_be_in", regions_with_users(facts, service));
    document_set(row, "epoch", document_number(s->epoch));
    document_set(row, "mode", document_text(mode_text(spec->mode)));
    document_set(row, "state", document_text(document_service_state(facts, service)));
    document_set(row, "target", document_region(state, to));
    document_set(row, "lag_ms", document_known(facts_lag_ms(facts, service, to)));
    struct next next = if_active_died(facts, service, to);
    set_next(row, next);
    document_set(row, "served", time_until_served(facts, service, to, &next));
    document_set(row, "suspect_region",
                 s->suspect.open ? document_region(state, s->suspect.region) : NULL);
    document_set(row, "confirming_ms", document_known(facts_confirming_ms(facts, service)));
    document_set(row, "confirm_ms", document_number(steady_confirm_ms(facts->state, service)));
    document_set(row, "verdict", verdict_of_active(facts, service));
    document_set(row, "errors", document_errors(facts, service));
    document_set(row, "rto_ms", document_nonzero(spec->rto_ms));
    document_set(row, "course", course_document(facts, service));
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

static json_t *spare_observers(const struct facts *facts) {
    int least = outage_least_spare_observers(facts, false);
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
    document_set(status, "outlook", document_outlook(facts));
    document_set(status, "caches", promise_of_caches(facts));
    json_t *services = json_array();
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        document_append(services, status_of_service(facts, i));
    }
    document_set(status, "services", services);
    document_set(status, "regions", regions_of(state));
    document_summarize(facts, status);
    document_set(status, "held_moves", held_move_rows(facts));
    document_group_by_region(facts, status);
    return status;
}
