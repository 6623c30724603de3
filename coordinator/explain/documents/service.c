/* The JSON output of `noctuactl status SERVICE`: what is known of one service, region by region and
 * node by node. This file also builds the JSON for the service's open or last execution, which is
 * part of `explain`, the web page and the answers to commands. explain/documents.h lists the JSON
 * keys. */
#include <assert.h>
#include <inttypes.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/copies.h"
#include "explain/dns.h"
#include "explain/backups.h"
#include "core/standing.h"
#include "core/steady.h"
#include "sections.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/preview.h"
#include "explain/served.h"
#include "core/capacity.h"
#include "explain/ending.h"
#include "explain/shown_text.h"
#include "explain/operation.h"
#include "explain/set_choices.h"
#include "explain/tries.h"
#include "explain/words.h"
#include "explain/outlook_words.h"

static json_t *opinions_row(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct state *state = facts->state;
    json_t *row = json_array();
    for (uint32_t n = 0; n < state->node_count; n++) {
        enum opinion_value opinion = outage_opinion_of(facts, service, region, n);
        bool silent = state->nodes[n].expired || state->nodes[n].boot == 0 ||
                      !facts_node_is_present(facts, n);
        document_append(row, document_text(silent ? "silent" : opinion_text(opinion)));
    }
    return row;
}

static json_t *votes_object(const struct votes *votes) {
    json_t *object = json_object();
    document_set(object, "down", document_number(votes->down));
    document_set(object, "up", document_number(votes->up));
    document_set(object, "degraded", document_number(votes->degraded));
    document_set(object, "unknown", document_number(votes->unknown));
    document_set(object, "own", document_text(opinion_text(votes->own)));
    document_set(object, "need", document_number(votes->need));
    document_set(object, "regions", document_number(votes->regions));
    return object;
}

static const char *standing_word(enum standing standing) {
    assert(standing <= STANDING_DEAD);
    static const char *const words[] = {"well", "sick", "returned", "failing", "dead"};
    return words[standing];
}

static json_t *region_row(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct votes votes;
    outage_count_votes(facts, service, region, &votes);
    const struct override *maintenance =
        state_override(state, OVERRIDE_MAINTENANCE, s->name, region_name(state, region));
    json_t *row = json_object();
    document_set(row, "name", document_region(state, region));
    document_set(row, "active", document_bool(s->adopted && s->active == region));
    document_set(row, "home", document_bool(state->spec.services[service].home == region));
    document_set(row, "maintenance", document_bool(maintenance != NULL));
    document_set(row, "verdict", document_text(opinion_text(votes_verdict(&votes))));
    document_set(row, "standing",
                 document_text(standing_word(standing_of(state, service, region))));
    document_set(row, "may_be_writable",
                 document_bool(((s->writable | s->unfenced) >> region & 1) != 0));
    document_set(row, "votes", votes_object(&votes));
    document_set(row, "opinions", opinions_row(facts, service, region));
    document_set(row, "worst", document_worst_check(facts, service, region));
    return row;
}

static json_t *regions_of(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    json_t *rows = json_array();
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (spec_may_serve(&state->spec, service, r) || state->services[service].active == r) {
            document_append(rows, region_row(facts, service, r));
        }
    }
    return rows;
}

/* Returns the earliest time at which the service moves by itself, by this node's wall clock.
 * Returns 0 if that isn't known, or if no failover is coming. */
static uint64_t moves_at_ms(const struct facts *facts, const struct outlook *outlook) {
    const struct next *next = &outlook->next;
    return next->action == NEXT_MOVES && next->knows_time ? facts->wall_ms + next->soonest_ms : 0;
}

static const char *note_word(uint32_t note) {
    static const char *const words[] = {"", "would-have", "approval-wanted", "blocked"};
    return note < ARRAY_LENGTH(words) ? words[note] : "";
}

static json_t *suspect_object(const struct facts *facts, const struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct state *state = facts->state;
    const struct suspect *suspect = &state->services[service].suspect;
    if (!suspect->open) {
        return json_null();
    }
    json_t *object = json_object();
    document_set(object, "region", document_region(state, suspect->region));
    document_set(object, "index", document_number(suspect->index));
    document_set(object, "since_at", document_time(suspect->since_wall_ms));
    document_set(object, "confirming_ms", document_known(facts_confirming_ms(facts, service)));
    uint64_t confirm_ms = steady_confirm_ms(state, service);
    document_set(object, "confirm_ms", document_number(confirm_ms));
    uint32_t to = outlook->has_outage ? outlook->next.to : outlook_destination(state, outlook);
    document_set(object, "moves_to", document_region(state, to));
    document_set(object, "moves_at", document_time(moves_at_ms(facts, outlook)));
    document_set(object, "note", document_text(note_word(suspect->note)));
    document_set(object, "rejected", document_bool(suspect->rejected));
    document_set(object, "approved_by", document_text(suspect->approved_by));
    return object;
}

static json_t *window_sentence(const struct facts *facts, const struct outlook *outlook) {
    const struct service *s = &facts->state->services[outlook->service];
    char words[CONCERN_TEXT_SIZE] = "";
    if (!outlook->has_outage) {
        return json_null();
    }
    if (!outlook_counts_down(outlook)) {
        outlook_say_obstacles(facts, outlook, words);
        return document_format("The service stays in %s: %s.", region_name(facts->state, s->active),
                               words);
    }
    next_say(facts->state, &outlook->next, words);
    uint64_t at_ms = moves_at_ms(facts, outlook);
    if (at_ms > facts->wall_ms) {
        concern_say(words, ". A veto must come before %s", CLOCK_OF(at_ms));
    }
    return document_format("The service %s.", words);
}

static json_t *half_moved_sentence(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    bool leased = state->spec.services[service].policy.lease_ms > 0;
    const char *lease = leased && s->promoted_away ? " No region has the lease until then." : "";
    const char *to = region_name(state, execution->to);
    /* The last execution is usually the move that left the service half-moved. But if its origin
     * and destination are equal, it is a later operation, such as a readmission or repair. The
     * direction of the unfinished move is then no longer known, so the text can't say how to
     * reverse it. */
    if (execution->to == execution->from) {
        return document_format(
            "Half-moved by an earlier epoch: continue with --to %s, or with another region.%s", to,
            lease);
    }
    return document_format("Half-moved by epoch %" PRIu64 ": continue with --to %s, or reverse "
                           "with --to %s.%s",
                           s->epoch, to, region_name(state, execution->from), lease);
}

static json_t *service_sentence(const struct facts *facts, const struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    char words[CONCERN_TEXT_SIZE] = "";
    if (facts_is_cut_off(facts)) {
        /* The commands in the other sentences would be refused. */
        return document_text(
            "This node has no quorum, so it doesn't know whether the service moves.");
    }
    if (execution_is_preparing(execution) && service_is_shown_moving(s)) {
        return document_format("Preparing %s: epoch %" PRIu64 " begins when it has enough ready. "
                               "%s",
                               region_name(state, execution->to), execution->epoch,
                               ADVICE(watch, s->name));
    }
    if ((execution_is_moving(execution) && !execution_kind_moves(execution->kind)) ||
        (execution_is_repairing(execution) && service_is_shown_moving(s))) {
        operation_say_under_way(facts, service, words);
        return document_format("The %s. To follow it: %s", words, ADVICE(watch, s->name));
    }
    if (execution_is_moving(execution) && service_is_shown_moving(s)) {
        return document_format("Moving to %s: epoch %" PRIu64 ", %s. %s",
                               region_name(state, execution->to), execution->epoch,
                               execution_phase_text(execution->phase), ADVICE(watch, s->name));
    }
    if (!s->adopted) {
        operation_advise_adoption(facts, service, NONE_INDEX, words);
        return document_format("Not adopted: the active region isn't known. %s", words);
    }
    if (s->released) {
        operation_advise_adoption(facts, service, s->active, words);
        return document_format("Released: Noctua leaves the service alone; endpoints still answer. "
                               "Remove the service from the spec, or: %s",
                               words);
    }
    if (ending_left_half_moved(state, service)) {
        return half_moved_sentence(state, service);
    }
    if (s->suspect.open) {
        return window_sentence(facts, outlook);
    }
    return json_null();
}

json_t *document_override(const struct override *override) {
    json_t *row = json_object();
    document_set(row, "kind", document_text(override_kind_text(override->kind)));
    document_set(row, "service", document_text(override->service));
    document_set(row, "region", document_text(override->region));
    document_set(row, "until_at", document_time(override->until_ms));
    document_set(row, "since_at", document_time(override->wall_ms));
    document_set(row, "actor", document_text(override->actor));
    document_set(row, "reason", document_text(override->reason));
    document_set(row, "index", document_number(override->index));
    return row;
}

static json_t *overrides_of(const struct state *state, const char *service) {
    json_t *rows = json_array();
    for (uint32_t i = 0; i < state->override_count; i++) {
        const struct override *override = &state->overrides[i];
        if (override_applies(state, override, override->kind, service, override->region)) {
            document_append(rows, document_override(override));
        }
    }
    return rows;
}

static json_t *debts_of(const struct service *service) {
    json_t *rows = json_array();
    for (uint32_t i = 0; i < service->debt_count; i++) {
        json_t *row = json_object();
        document_set(row, "eid", document_text(service->debts[i].eid));
        document_set(row, "epoch", document_number(service->debts[i].epoch));
        document_set(row, "target", document_text(service->debts[i].zone.fence_name));
        document_append(rows, row);
    }
    return rows;
}

static json_t *step_names(const struct execution *execution, uint64_t bits) {
    json_t *names = json_array();
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if ((bits >> i & 1) != 0) {
            document_append(names, document_text(execution->steps[i].name));
        }
    }
    return names;
}

static json_t *duration_between(uint64_t start_ms, uint64_t end_ms) {
    return start_ms == 0 || end_ms < start_ms ? json_null() : document_number(end_ms - start_ms);
}

/* Returns the last problem that this node, as leader, had while it carried out step `i` of the
 * service's open execution. Returns "" if there was no problem, the step has ended, or this node
 * doesn't lead. */
static struct marked_text step_trouble(const struct facts *facts, uint32_t service, uint32_t i) {
    const struct service *s = &facts->state->services[service];
    if (!execution_is_open(&s->execution) || step_is_ended(s->execution.steps[i].phase)) {
        return MARKED_EMPTY;
    }
    return facts_read_step_trouble(facts, service, i);
}

static json_t *step_row(const struct facts *facts, uint32_t service, uint32_t i) {
    const struct state *state = facts->state;
    const struct execution *execution = &state->services[service].execution;
    const struct step *step = &execution->steps[i];
    char eid[EID_SIZE];
    eid_format(eid, state->services[service].name, service_incarnation(state, service),
               execution->epoch, i);
    json_t *row = json_object();
    document_set(row, "index", document_number(i));
    document_set(row, "name", document_text(step->name));
    document_set(row, "kind", document_text(step_kind_text(step->kind)));
    document_set(row, "target",
                 document_step_target(state, service, step->kind, step->zone, step->debt,
                                      &execution->mongo, execution->to));
    document_set(row, "phase", document_text(step_phase_text(step->phase)));
    document_set(row, "attempts", document_number(step->attempts));
    document_set(row, "needs", step_names(execution, step->needs));
    document_set(row, "eid", document_text(eid));
    document_set(row, "change_id", document_text(step->change_id));
    document_set(row, "detail", document_text(DETAIL_OF(facts, service, step)));
    document_set(row, "trouble",
                 document_text(TEXT_OF(facts, service, step_trouble(facts, service, i))));
    document_set(row, "started_at", document_time(step->started_wall_ms));
    document_set(row, "ended_at", document_time(step->ended_wall_ms));
    document_set(row, "took_ms", duration_between(step->started_wall_ms, step->ended_wall_ms));
    return row;
}

/* Returns the hosts of the members that a person declared dead for this move, as a JSON array. */
static json_t *declared_dead(const struct mongo_view *view) {
    json_t *hosts = json_array();
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        if ((view->dead >> i & 1) != 0) {
            document_append(hosts, document_text(view->facts.members[i].host));
        }
    }
    return hosts;
}

json_t *document_execution(const struct facts *facts, uint32_t service) {
    struct outlook outlook;
    outlook_judge(facts, service, &outlook);
    return document_execution_of(facts, &outlook);
}

json_t *document_execution_of(const struct facts *facts, const struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct state *state = facts->state;
    const struct execution *execution = &state->services[service].execution;
    if (execution->phase == EXECUTION_NONE) {
        return json_null();
    }
    json_t *object = json_object();
    json_t *steps = json_array();
    for (uint32_t i = 0; i < execution->step_count; i++) {
        document_append(steps, step_row(facts, service, i));
    }
    document_set(object, "epoch", document_number(execution->epoch));
    document_set(object, "kind", document_text(execution_kind_text(execution->kind)));
    document_set(object, "phase", document_text(execution_phase_text(execution->phase)));
    document_set(object, "result", document_text(execution_result_text(execution->result)));
    struct ending ending = ending_of_epoch(state, state->services[service].name, execution->epoch);
    document_set(object, "ending", document_text(ending_word(ending.kind)));
    document_set(object, "turn", document_text(course_turn_word(execution->turn)));
    document_set(object, "course", course_document(facts, outlook));
    document_set(object, "open", document_bool(execution_is_open(execution)));
    document_set(object, "owes_fences", document_bool(execution_owes_fences(execution)));
    document_set(object, "only_raises", document_bool(capacity_only_continues(execution)));
    document_set(object, "from", document_region(state, execution->from));
    document_set(object, "to", document_region(state, execution->to));
    document_set(object, "actor", document_text(execution->actor));
    document_set(object, "reason", document_text(execution->reason));
    document_set(object, "automatic", document_bool(execution->automatic));
    document_set(object, "begun", document_bool(execution->begun_index != 0));
    document_set(object, "decide_index", document_number(execution->decide_index));
    document_set(object, "began_at", document_time(execution->start_wall_ms));
    document_set(object, "ended_at", document_time(execution->end_wall_ms));
    document_set(object, "took_ms",
                 duration_between(execution->start_wall_ms, execution->end_wall_ms));
    document_set(object, "skipped", document_gate_words(execution->skipped_gates));
    document_set(object, "declared_dead", declared_dead(&execution->mongo));
    document_set(object, "steps", steps);
    return object;
}

static json_t *node_names(const struct state *state) {
    json_t *rows = json_array();
    for (uint32_t n = 0; n < state->node_count; n++) {
        document_append(rows, json_pack("{s:o?, s:o?}", "name", document_text(state->nodes[n].name),
                                        "region", document_text(state->nodes[n].region)));
    }
    return rows;
}

/* Returns the choices (lines of advice, with commands) that `status SERVICE` shows itself, because
 * they are too urgent to wait until a person runs `explain`. They are about a lost quorum, or a
 * replica set that has lost its majority, or that was sent a forced reconfiguration whose result is
 * unknown. Returns JSON null if there are none. */
static json_t *urgent_choices(const struct facts *facts, const struct move_preview *preview) {
    const struct service *s = &facts->state->services[preview->service];
    json_t *choices = json_array();
    if (facts_is_cut_off(facts)) {
        document_append_choices_without_quorum(facts, preview->service, choices);
    } else if (service_is_managed(s) && !service_is_shown_moving(s) &&
               !document_append_choices_after_force(facts, preview->service, choices)) {
        (void)document_append_set_choices(facts, preview, true, choices);
    }
    if (json_array_size(choices) > 0) {
        return choices;
    }
    json_decref(choices);
    return json_null();
}

json_t *document_service(const struct facts *facts, uint32_t service) {
    assert(service < SERVICE_MAX);
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    struct move_preview preview;
    struct outlook outlook;
    outlook_judge(facts, service, &outlook);
    outlook_add_forecast(facts, &outlook);
    preview_automatic(facts, service, &preview);
    json_t *targets = json_array();
    for (uint32_t i = 0; i < spec->target_count; i++) {
        document_append(targets, document_region(state, spec->targets[i]));
    }
    json_t *object = json_object();
    document_set(object, "name", document_text(spec->name));
    document_set(object, "owner", document_text(spec->owner));
    document_set(object, "active", s->adopted ? document_region(state, s->active) : NULL);
    document_set(object, "epoch", document_number(s->epoch));
    document_set(object, "mode", document_text(mode_text(spec->mode)));
    document_set(object, "home", document_region(state, spec->home));
    document_set(object, "targets", targets);
    document_set(object, "state", document_text(service_state_word(outlook.state)));
    document_set(object, "half_moved", document_bool(s->half_moved));
    document_set(object, "stale", document_bool(!facts->leads));
    document_set(object, "age_ms", document_known(facts_age_ms(facts)));
    document_set(object, "nodes", node_names(state));
    document_set(object, "regions", regions_of(facts, service));
    document_set(object, "errors", document_errors(facts, service));
    document_set(object, "mongo", document_replica_set(facts, service));
    document_set(object, "databases", document_databases(facts, service));
    document_set(object, "capacity", document_capacities(facts, service));
    document_set(object, "tries", document_tries(facts, service));
    document_set(object, "owed_lowering", document_owed_lowering(facts, service));
    document_set(object, "dns_answers", dns_document_answers(facts, service));
    document_set(object, "users", served_document(facts, service));
    document_set(object, "backups", document_append_backups(facts, service, json_array()));
    document_set(object, "suspect", suspect_object(facts, &outlook));
    document_set(object, "rule_rows", document_rule_rows(state, service));
    document_set(object, "execution", document_execution_of(facts, &outlook));
    document_set(object, "overrides", overrides_of(state, s->name));
    document_set(object, "debts", debts_of(s));
    document_set_choices(object, urgent_choices(facts, &preview));
    document_set(object, "sentence", service_sentence(facts, &outlook));
    json_t *concerns = document_summarize_service(facts, &outlook, object);
    document_append_unmade_checks(facts, service, true, concerns);
    document_set(object, "concerns", concerns);
    return object;
}
