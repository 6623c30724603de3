/* The two JSON documents that the web page loads: one about the whole group, and one about a
 * service. See explain/page.h. They are put together from the JSON output of noctuactl's commands.
 * The HTTP port asks for no client certificate, so anybody who reaches it can read them. Therefore
 * only the keys that this file names are copied, and they show no text from other systems
 * (explain/shown_text.h). */
#include "explain/page.h"

#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "sections.h"
#include "explain/checks.h"
#include "explain/copies.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/past.h"
#include "explain/preview.h"
#include "explain/replica_set.h"
#include "explain/words.h"
#include "withheld.h"

/* Returns the rows of the array `list` in `document`, each reduced to `keys`. Releases the caller's
 * reference to `document`. */
static json_t *pick_rows(json_t *document, const char *list, const char *keys) {
    json_t *rows = json_array();
    size_t i;
    const json_t *row;
    json_array_foreach(json_object_get(document, list), i, row) {
        document_append(rows, document_pick(row, keys));
    }
    json_decref(document);
    return rows;
}

/* Returns an object with only these keys of `document`. Releases the caller's reference to
 * `document`. */
static json_t *pick_keys(json_t *document, const char *keys) {
    json_t *picked = document_pick(document, keys);
    json_decref(document);
    return picked;
}

/* --- an operation, compared with how long its steps usually take --- */

/* Returns the service's newest successful move that is older than its current execution. Returns
 * NULL if the history holds no such move. */
static const struct move *find_earlier_move(const struct state *state, const struct service *s) {
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        if (execution_kind_moves(move->kind) && !move->would_have && move->result == RESULT_DONE &&
            move->epoch < s->execution.epoch && text_equal(move->service, s->name)) {
            return move;
        }
    }
    return NULL;
}

/* Finds out how long each step of `execution` took in the earlier `move`, matching the steps by
 * name. Stores the durations in ret_ms, with UINT64_MAX for an unknown one. Returns false if the
 * history no longer has the earlier move's first event. */
static bool time_earlier_steps(const struct state *state, const struct execution *execution,
                               const struct move *move, uint64_t ret_ms[STEP_MAX]) {
    uint64_t done_wall_ms[STEP_MAX] = {0};
    const struct event *event;
    for (uint32_t i = 0; i < STEP_MAX; i++) {
        ret_ms[i] = UINT64_MAX;
    }
    for (uint64_t n = state->event_count; (event = past_find_event(state, n)) != NULL; n--) {
        if (event->epoch != move->epoch || !text_equal(event->service, move->service)) {
            continue;
        }
        if (event->kind == EVENT_DECIDED) {
            return true;
        }
        for (uint32_t i = 0; i < execution->step_count; i++) {
            if (!text_equal(event->subject, execution->steps[i].name)) {
                continue;
            }
            if (event->kind == EVENT_STEP_DONE) {
                done_wall_ms[i] = event->wall_ms;
            } else if (done_wall_ms[i] >= event->wall_ms) {
                /* Store the time from this event to the end of its step. The outer loop visits the
                 * events from newest to oldest, so older events of the step overwrite the value.
                 * What remains is the time from the step's first event to its end, which is the
                 * step's duration. */
                ret_ms[i] = done_wall_ms[i] - event->wall_ms;
            }
        }
    }
    return false;
}

/* Describes the service's open execution, or else its last one. Each step also gets the time that
 * it usually takes, which is the time that it took in the service's previous move. If there is no
 * previous move, or that move's events have been overwritten, estimates are used. */
static json_t *operation_of(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    if (execution->phase == EXECUTION_NONE) {
        return NULL;
    }
    uint64_t usual_ms[STEP_MAX];
    const struct move *earlier =
        execution_kind_moves(execution->kind) ? find_earlier_move(facts->state, s) : NULL;
    bool is_measured =
        earlier != NULL && time_earlier_steps(facts->state, execution, earlier, usual_ms);
    json_t *document = document_execution(facts, service);
    json_t *operation = document_pick(
        document, "kind phase result ending turn course open from to actor reason automatic "
                  "began_at ended_at");
    json_t *steps =
        pick_rows(document, "steps",
                  "name kind target phase attempts needs detail trouble started_at ended_at");
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        uint64_t ms = is_measured ? usual_ms[i]
                                  : document_usual_step_ms(&facts->state->spec.services[service],
                                                           step->kind, step->zone);
        document_set(json_array_get(steps, i), "usual_ms", ms == 0 ? NULL : document_known(ms));
    }
    bool may_cancel = execution_is_open(execution) && execution->phase != EXECUTION_CANCELLING &&
                      !facts_is_cut_off(facts);
    document_set(operation, "steps", steps);
    document_set(operation, "usual_at", is_measured ? document_time(earlier->wall_ms) : NULL);
    document_set(operation, "cancel", may_cancel ? document_text(ADVICE(cancel, s->name)) : NULL);
    return operation;
}

/* --- a service's regions --- */

/* Whether the leader's reading of the region's copies may be out of date. That is so if an
 * operation with this region as its destination is open, or has ended since the reading. The leader
 * reads the copies only once a minute. So the reading may still show a standby's two copies, for
 * example, although a move has scaled it up to twelve. */
static bool reading_is_outdated(const struct facts *facts, uint32_t service, uint32_t region,
                                const struct copies_facts *copies) {
    const struct execution *execution = &facts->state->services[service].execution;
    uint64_t age_ms = facts->now_ms - copies->read_ms;
    return execution->to == region &&
           (execution_is_open(execution) || execution->end_wall_ms + age_ms > facts->wall_ms);
}

/* Returns the number of ready copies of all capacities together, or NULL unless the leader has a
 * current reading of each capacity. */
static json_t *ready_copies_in(const struct facts *facts, uint32_t service, uint32_t region) {
    uint32_t count = facts->state->spec.services[service].capacity_count;
    uint64_t ready = 0;
    for (uint32_t c = 0; c < count; c++) {
        struct copies_facts copies = facts_read_copies(facts, service, c, region);
        if (!copies.known || reading_is_outdated(facts, service, region, &copies)) {
            return NULL;
        }
        ready += copies.ready;
    }
    return count == 0 ? NULL : document_number(ready);
}

static json_t *service_region_rows(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct primary_facts *primary = &facts->primaries[service];
    json_t *rows = json_array();
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (!spec_may_serve(&state->spec, service, r) && s->active != r) {
            continue;
        }
        struct votes votes;
        outage_count_votes(facts, service, r, &votes);
        const char *name = region_name(state, r);
        bool in_maintenance = state_override(state, OVERRIDE_MAINTENANCE, s->name, name) != NULL;
        bool takes_writes =
            primary->is_watched && primary->region == r && facts->now_ms <= primary->until_ms;
        json_t *row = json_object();
        document_set(row, "region", document_text(name));
        document_set(row, "verdict", document_text(opinion_text(votes_verdict(&votes))));
        document_set(row, "looks_down", document_bool(outage_looks_down(facts, service, r)));
        document_set(row, "maintenance", document_bool(in_maintenance));
        document_set(row, "worst", document_worst_check(facts, service, r));
        document_set(row, "copies", ready_copies_in(facts, service, r));
        document_set(row, "takes_writes", document_bool(takes_writes));
        document_set(row, "lag_ms", document_known(facts_lag_ms(facts, service, r)));
        document_append(rows, row);
    }
    return rows;
}

/* --- the timeline --- */

/* Whether the event belongs in the timeline (the web page's list of events) of `service`. If
 * `service` is "", the timeline of the whole group is meant. That timeline omits details such as
 * finished steps and changed opinions, which only each service's own timeline shows. */
static bool is_in_timeline(const struct event *event, const char *service) {
    bool of_service = service[0] != '\0' && text_equal(event->service, service);
    switch (event->kind) {
    case EVENT_INTENT:
    case EVENT_ATTEMPT:
    case EVENT_ACCEPTED:
    case EVENT_CLOSING:
    case EVENT_FEATURE:
        return false;
    case EVENT_OPINION:
    case EVENT_STEP_DONE:
    case EVENT_SWITCHED:
    case EVENT_RUN:
        return of_service;
    case EVENT_DECIDED:
        return of_service || (service[0] == '\0' && event->value < EXECUTION_KIND_COUNT &&
                              execution_kind_moves(event->value));
    default:
        return of_service || service[0] == '\0' || event->service[0] == '\0';
    }
}

/* `row` is the JSON for the event of an operation's end. The event doesn't say which kind of
 * operation ended, or how long it took. This function looks those facts up in the history of moves,
 * and adds them to the row. */
static void add_operation(const struct state *state, const struct event *event, json_t *row) {
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[i];
        if (move->epoch == event->epoch && text_equal(move->service, event->service)) {
            document_set(row, "operation", document_text(execution_kind_text(move->kind)));
            document_set(row, "result", document_text(execution_result_text(move->result)));
            document_set(row, "actor", document_text(move->actor));
            document_set(row, "detail", document_text(move->reason));
            document_set(row, "took_ms", document_number(move->took_ms));
        }
    }
}

/* Returns the newest PAGE_EVENT_MAX events of the timeline, newest first. */
static json_t *timeline_of(const struct state *state, const char *service) {
    json_t *rows = json_array();
    const struct event *event;
    uint32_t count = 0;
    for (uint64_t n = state->event_count;
         count < PAGE_EVENT_MAX && (event = past_find_event(state, n)) != NULL; n--) {
        if (!is_in_timeline(event, service)) {
            continue;
        }
        json_t *row =
            pick_keys(document_event_for_http(state, n),
                      "number at kind operation result ending service region to subject actor "
                      "detail text took_ms");
        if (event->kind == EVENT_MOVE_ENDED) {
            add_operation(state, event, row);
        }
        document_append(rows, row);
        count++;
    }
    return rows;
}

/* --- the documents --- */

static json_t *web_page_of_group(const struct facts *facts) {
    const struct state *state = facts->state;
    json_t *status = document_status(facts);
    json_t *page =
        document_pick(status, "cluster leader node applied_index wall_at age_ms automation outlook "
                              "caches summary summary_parts level concerns");
    json_t *services = pick_rows(status, "services",
                                 "name owner active mode state target if_active_died next served "
                                 "confirming_ms confirm_ms errors rto_ms move");
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        bool has_ended = execution->phase == EXECUTION_ENDED;
        json_t *row = json_array_get(services, s);
        document_set(row, "places", service_region_rows(facts, s));
        document_set(row, "ended_at", has_ended ? document_time(execution->end_wall_ms) : NULL);
        document_set(row, "operation", has_ended ? NULL : operation_of(facts, s));
    }
    json_t *regions = json_array();
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        document_append(regions, document_region(state, r));
    }
    document_set(page, "has_quorum", document_bool(!facts_lacks_quorum(facts)));
    document_set(page, "services", services);
    document_set(page, "regions", regions);
    document_set(page, "nodes",
                 pick_rows(document_nodes(facts), "nodes", "name region role behind_ms"));
    document_set(
        page, "runbooks",
        pick_rows(document_runbooks(facts, ""), "runbooks", "service runbook next_at good_at"));
    document_set(page, "runs", document_runs_for_http(facts, ""));
    document_set(page, "events", timeline_of(state, ""));
    return page;
}

/* Returns the parts of `noctuactl explain` that the web page shows for a service. There is one
 * difference: while the service is neither moving nor suspected, `explain` shows the gates of the
 * last operation, but the web page shows those of the next failover. */
static json_t *explanation_of(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    json_t *explanation = pick_keys(document_explain(facts, service, NULL),
                                    "to gates loss choices choice_parts unmade_checks");
    if (service_is_shown_moving(s) || s->suspect.open) {
        return explanation;
    }
    struct move_preview next;
    struct outlook outlook;
    outlook_judge(facts, service, &outlook);
    outlook_add_forecast(facts, &outlook);
    (void)outlook_preview(facts, &outlook, &next);
    document_set(explanation, "to", document_region(facts->state, next.to));
    document_set(explanation, "gates", document_gates(next.gates));
    document_set(explanation, "loss", document_loss(facts, &next));
    return explanation;
}

static json_t *web_page_of_service(const struct facts *facts, uint32_t service) {
    const char *name = facts->state->services[service].name;
    const struct history_query history = {.service = name, .limit = PAGE_MOVE_MAX};
    json_t *page = pick_keys(document_service(facts, service),
                             "name home nodes regions mongo databases capacity users");
    document_set(page, "wall_at", document_time(facts->wall_ms));
    document_set(page, "explain", explanation_of(facts, service));
    document_set(page, "operation", operation_of(facts, service));
    document_set(page, "runs", document_runs_for_http(facts, name));
    document_set(page, "moves",
                 pick_rows(document_history(facts, &history), "moves",
                           "at from to kind by took_ms lost result ending reason"));
    document_set(page, "events", timeline_of(facts->state, name));
    return page;
}

json_t *document_page(const struct facts *facts, const char *service, const char *shown_by) {
    uint32_t service_index = state_find_service(facts->state, service);
    if (service[0] != '\0' && service_index == NONE_INDEX) {
        return NULL;
    }
    const struct facts shown = facts_for_http(facts);
    json_t *page =
        service[0] == '\0' ? web_page_of_group(&shown) : web_page_of_service(&shown, service_index);
    document_set(page, "shown_by", document_text(shown_by));
    /* A follower of 0.7.0 drops a leader's document that lacks this key. */
    document_set(page, "own_words_only", document_bool(true));
    return page;
}

uint64_t document_page_calm_index(const char *text) {
    static const char key[] = "\"applied_index\":";
    const char *index = strstr(text, key);
    bool is_calm = index != NULL && strstr(text, "\"level\":\"now\"") == NULL;
    return is_calm ? strtoull(index + strlen(key), NULL, 10) : UINT64_MAX;
}

bool document_page_misses_outage(const struct facts *facts, uint64_t calm_index) {
    const struct state *state = facts->state;
    struct outlook outlook;
    for (uint32_t s = 0; calm_index < state->applied_index && s < state->spec.service_count; s++) {
        outlook_judge(facts, s, &outlook);
        if (outlook.has_outage) {
            return true;
        }
    }
    return false;
}
