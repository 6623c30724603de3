/* The JSON output of `noctuactl history`, and the JSON for single events, which `noctuactl watch`
 * and the HTTP port stream. Each event gets a sentence. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "core/capacity.h"
#include "explain/concern.h"
#include "explain/documents.h"
#include "explain/ending.h"
#include "explain/past.h"
#include "explain/words.h"
#include "sections.h"
#include "withheld.h"

#define DAMAGE_SHOWN_MAX 10
#define BLOCKED_SHOWN_MAX 5

/* These gates fail whenever a failover has no destination, whatever the cause is. */
#define GATES_OF_DESTINATION                                                                       \
    (GATE_BIT(GATE_TARGET_HEALTHY) | GATE_BIT(GATE_REPLICATION_LAG) |                              \
     GATE_BIT(GATE_MONGO_MEMBER) | GATE_BIT(GATE_DATABASE_TARGET))

/* The gate `mode` is left out beside others: it only means that a person would be asked next. */
static json_t *blocked_sentence(const struct event *event) {
    char words[GATE_COUNT * 80] = "";
    uint64_t others = event->value & ~(uint64_t)GATE_BIT(GATE_MODE);
    uint64_t failing = others != 0 ? others : event->value;
    bool rows_name_the_cause = event->to[0] == '\0' && event->lack_rows != 0;
    if (rows_name_the_cause) {
        failing &= ~(uint64_t)GATES_OF_DESTINATION;
        (void)TEXT_APPEND(words, "every region is ruled out");
    }
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        if ((failing & GATE_BIT(gate)) != 0) {
            (void)TEXT_APPEND(words, "%s%s (gate %s)", words[0] == '\0' ? "" : "; ",
                              gate_failure_text(gate), gate_word(gate));
        }
    }
    return document_format("to %s: %s", event->to[0] == '\0' ? "any region" : event->to, words);
}

static json_t *override_sentence(const struct event *event) {
    const char *what = override_kind_text((enum override_kind)event->value);
    const char *services = event->service[0] == '\0' ? "all services" : event->service;
    return document_format("%s of %s%s%s%s%s%s%s", what, services,
                           event->region[0] == '\0' ? "" : " in ", event->region,
                           event->actor[0] == '\0' ? "" : " by ", event->actor,
                           event->detail[0] == '\0' ? "" : ": ", event->detail);
}

static json_t *step_sentence(const struct event *event) {
    const char *detail = event->detail[0] == '\0' ? "" : ": ";
    if (event->kind == EVENT_ATTEMPT || event->value > 1) {
        return document_format("%s attempt %" PRIu64 "%s%s", event->subject, event->value, detail,
                               event->detail);
    }
    return document_format("%s%s%s", event->subject, detail, event->detail);
}

static json_t *run_sentence(const struct event *event) {
    return document_format("%s, run %" PRIu64 "%s%s%s%s", event->subject, event->value,
                           event->actor[0] == '\0' ? "" : " by ", event->actor,
                           event->detail[0] == '\0' ? "" : ": ", event->detail);
}

static json_t *group_sentence(const struct event *event) {
    char time[CLOCK_TEXT_SIZE];
    switch (event->kind) {
    case EVENT_RECOVERED:
        return document_format("%s made a new group from the state of %s", event->subject,
                               clock_format_utc(event->value, time));
    case EVENT_NODES:
        return event->subject[0] == '\0'
                   ? document_format("%" PRIu64 " nodes", event->value)
                   : document_format("%s votes for %s, no longer for %s", event->subject, event->to,
                                     event->region);
    case EVENT_LEADER:
        return document_format("%s, term %" PRIu64, event->subject, event->value);
    case EVENT_FEATURE:
        return document_format("level %" PRIu64, event->value);
    case EVENT_EXPIRE:
        return document_format("%s fell silent", event->subject);
    case EVENT_HALT:
        if (event->detail[0] != '\0') { /* only this cause has a detail */
            return document_text("a target has the fence of a newer incarnation of the group");
        }
        /* The subject isn't shown, because an older leader may have named a sound node. */
        return document_format("the nodes' states differ at entry %" PRIu64, event->value);
    case EVENT_DAMAGED:
        return document_format("the state of %s was damaged, and is replaced with the leader's",
                               event->subject);
    default:
        return document_format("by %s%s%s", event->actor[0] == '\0' ? "nobody" : event->actor,
                               event->detail[0] == '\0' ? "" : ": ", event->detail);
    }
}

static json_t *event_sentence(const struct event *event) {
    switch (event->kind) {
    case EVENT_OPINION:
        return document_format("%s sees %s %s", event->subject, event->region,
                               opinion_text((enum opinion_value)event->value));
    case EVENT_SUSPECT:
        return document_format("%s %s, votes %" PRIu64, event->region,
                               event->detail[0] == '\0' ? "down" : "fails too many probes",
                               event->value);
    case EVENT_UNSUSPECT:
        return document_format("%s: %s", event->region, event->detail);
    case EVENT_RAISING:
        return document_format("%s is being scaled up ahead of a failover: %s", event->to,
                               event->detail);
    case EVENT_WOULD_HAVE:
    case EVENT_ASKED:
        return document_format("to %s", event->to[0] == '\0' ? "nowhere" : event->to);
    case EVENT_BLOCKED:
        return blocked_sentence(event);
    case EVENT_DECIDED:
        if (event->value == EXECUTION_STANDBY || event->value == EXECUTION_TRY) {
            return document_format("epoch %" PRIu64 ", the copies in %s; %s stays active",
                                   event->epoch, event->to, event->region);
        }
        return document_format("epoch %" PRIu64 ", %s", event->epoch, event->to);
    case EVENT_LAPSED:
        return document_format("epoch %" PRIu64 ": %s; nothing was sent", event->epoch,
                               event->detail);
    case EVENT_INTENT:
        return event->detail[0] != '\0'
                   ? step_sentence(event)
                   : document_format("%s: the nodes have recorded this step before it begins",
                                     event->subject);
    case EVENT_ATTEMPT:
    case EVENT_ACCEPTED:
    case EVENT_CLOSING:
    case EVENT_STEP_DONE:
    case EVENT_STEP_REFUSED:
    case EVENT_STEP_UNKNOWN:
    case EVENT_DEBT_SETTLED:
        return step_sentence(event);
    case EVENT_STEP_RELEASED:
        return document_format("%s by %s", event->subject, event->actor);
    case EVENT_SWITCHED:
        return document_format("%s%s%s", event->region, event->region[0] == '\0' ? "" : " -> ",
                               event->to);
    case EVENT_MOVE_ENDED:
        return document_format("epoch %" PRIu64 ": %s", event->epoch,
                               execution_result_text((enum execution_result)event->value));
    case EVENT_OVERRIDE:
    case EVENT_OVERRIDE_END:
        return override_sentence(event);
    case EVENT_RUN:
    case EVENT_RUN_ASKS:
    case EVENT_RUN_ENDED:
        return run_sentence(event);
    case EVENT_RUN_MISSED:
        return document_format("%s, times missed: %" PRIu64, event->subject, event->value);
    default:
        return group_sentence(event);
    }
}

json_t *document_event(const struct event *event, uint64_t number) {
    json_t *row = json_object();
    document_set(row, "number", document_number(number));
    document_set(row, "index", document_number(event->index));
    document_set(row, "at", document_time(event->wall_ms));
    document_set(row, "wall_ms", document_number(event->wall_ms));
    document_set(row, "kind", document_text(event_kind_text(event->kind)));
    if (event->kind == EVENT_DECIDED) {
        document_set(row, "operation",
                     document_text(execution_kind_text((enum execution_kind)event->value)));
    }
    document_set(row, "service", document_text(event->service));
    document_set(row, "region", document_text(event->region));
    document_set(row, "to", document_text(event->to));
    document_set(row, "subject", document_text(event->subject));
    document_set(row, "epoch", document_nonzero(event->epoch));
    document_set(row, "value", document_number(event->value));
    document_set(row, "actor", document_text(event->actor));
    document_set(row, "detail", document_text(event->detail));
    document_set(row, "text", event_sentence(event));
    if (event->kind == EVENT_BLOCKED) {
        document_set(row, "rule_rows", document_rule_rows_of_event(event));
    }
    return row;
}

/* If `event` records the end of a move, returns how long the move took. If it records that a step
 * was accepted, done or refused, returns the time since that step began. Returns UINT64_MAX for any
 * other event, and if the event that recorded the beginning has been overwritten. */
static uint64_t event_took_ms(const struct state *state, const struct event *event,
                              uint64_t number) {
    bool of_move = event->kind == EVENT_MOVE_ENDED;
    bool of_step = event->kind == EVENT_ACCEPTED || event->kind == EVENT_STEP_DONE ||
                   event->kind == EVENT_STEP_REFUSED;
    const struct event *before;
    for (uint64_t n = number - 1;
         (of_move || of_step) && (before = past_find_event(state, n)) != NULL; n--) {
        if (!text_equal(before->service, event->service) || before->epoch != event->epoch) {
            continue;
        }
        bool began =
            of_move ? before->kind == EVENT_DECIDED
                    : before->kind == EVENT_INTENT && text_equal(before->subject, event->subject);
        if (began) {
            return elapsed_ms(before->wall_ms, event->wall_ms);
        }
        if (before->kind == EVENT_DECIDED) {
            break;
        }
    }
    return UINT64_MAX;
}

/* `row` is the JSON for the event of a move's end. Noctua may have given that move up: it ended,
 * undid or redirected the move. In that case, this function replaces the row's text with one that
 * says so. The usual text might only say "half-moved", and a person would then try to fix what
 * Noctua's next move is already fixing. */
static void add_ending(const struct state *state, const struct event *event, json_t *row) {
    const struct ending ending = ending_of_epoch(state, event->service, event->epoch);
    char words[CONCERN_TEXT_SIZE] = "";
    ending_say(&ending, words);
    document_set(row, "ending", document_text(ending_word(ending.kind)));
    if (ending.kind != ENDING_NONE) {
        document_set(row, "text", document_format("epoch %" PRIu64 ": %s", event->epoch, words));
    }
}

json_t *document_timed_event(const struct state *state, uint64_t number) {
    return document_timed_event_as(state, past_find_event(state, number), number);
}

json_t *document_timed_event_as(const struct state *state, const struct event *event,
                                uint64_t number) {
    json_t *row = document_event(event, number);
    document_set(row, "took_ms", document_known(event_took_ms(state, event, number)));
    if (event->kind == EVENT_MOVE_ENDED) {
        add_ending(state, event, row);
    }
    return row;
}

static json_t *move_row(const struct state *state, const struct move *move) {
    const struct ending ending = ending_of(state, move);
    char words[CONCERN_TEXT_SIZE] = "";
    ending_say(&ending, words);
    json_t *row = json_object();
    const char *kind = move->would_have ? "would-have" : execution_kind_text(move->kind);
    const char *result = move->would_have ? "observe" : execution_result_text(move->result);
    document_set(row, "epoch", document_nonzero(move->epoch));
    document_set(row, "at", document_time(move->wall_ms));
    document_set(row, "service", document_text(move->service));
    document_set(row, "from", document_text(move->from));
    document_set(row, "to", document_text(move->to));
    document_set(row, "kind", document_text(kind));
    document_set(row, "by", document_text(move->actor));
    document_set(row, "took_ms", move->would_have ? NULL : document_number(move->took_ms));
    document_fill_lost(move, row);
    document_set(row, "result", document_text(result));
    document_set(row, "ending", document_text(ending_word(ending.kind)));
    document_set(row, "ending_text", document_text(words));
    document_set(row, "rule_rows", document_rule_rows_of_move(move));
    document_set(row, "reason", document_text(move->reason));
    document_set(row, "index", document_number(move->index));
    document_set(row, "gates", document_gates(move->gates));
    document_set(row, "plan", document_text(move->plan));
    return row;
}

static bool service_matches(const struct history_query *query, const char *service) {
    return query->service == NULL || query->service[0] == '\0' ||
           text_equal(query->service, service);
}

/* An operation, such as a repair, may take over the unfinished `scale` steps of an earlier move. It
 * then stays open until those steps end, although it has done what it was ordered to do. So does an
 * adoption that owes fences. This function appends a provisional row with the result "done" for
 * such an operation, if the query asks for the operation's epoch.
 *
 * A command with `--wait` needs this row, because it takes its exit status from the history. The
 * operation's real row only appears there when the operation ends. */
static void append_done_but_open(const struct state *state, const struct history_query *query,
                                 json_t *rows) {
    uint32_t service =
        query->service == NULL ? NONE_INDEX : state_find_service(state, query->service);
    if (service == NONE_INDEX) {
        return;
    }
    const struct execution *execution = &state->services[service].execution;
    if (execution->epoch != query->epoch || !execution_is_open(execution) ||
        !(capacity_only_continues(execution) || execution_owes_fences(execution))) {
        return;
    }
    struct move move = {.epoch = execution->epoch,
                        .index = state->applied_index,
                        .wall_ms = execution->start_wall_ms,
                        .kind = execution->kind,
                        .result = RESULT_DONE};
    for (uint32_t i = 0; i < execution->step_count; i++) {
        uint64_t ended_ms = execution->steps[i].ended_wall_ms;
        if (ended_ms > move.wall_ms + move.took_ms) {
            move.took_ms = ended_ms - move.wall_ms;
        }
    }
    (void)TEXT_COPY(move.service, query->service);
    (void)TEXT_COPY(move.from, region_name(state, execution->from));
    (void)TEXT_COPY(move.to, region_name(state, execution->to));
    (void)TEXT_COPY(move.actor, execution->actor);
    (void)TEXT_COPY(move.reason, execution->reason);
    memcpy(move.gates, execution->gates, sizeof move.gates);
    document_append(rows, move_row(state, &move));
}

/* A try that has passed gets no row in the history, but `--wait` needs one. */
static void append_passed_try(const struct state *state, const struct history_query *query,
                              json_t *rows) {
    uint32_t service =
        query->service == NULL ? NONE_INDEX : state_find_service(state, query->service);
    for (uint32_t i = 0; service != NONE_INDEX && i < state->services[service].try_count; i++) {
        const struct try_record *record = &state->services[service].tries[i];
        if (record->epoch != query->epoch || record->has_failed || record->is_of_move) {
            continue;
        }
        struct move move = {.epoch = record->epoch,
                            .index = state->applied_index,
                            .wall_ms = record->wall_ms - record->took_ms,
                            .took_ms = record->took_ms,
                            .kind = EXECUTION_TRY,
                            .result = RESULT_DONE};
        (void)TEXT_COPY(move.service, query->service);
        (void)TEXT_COPY(move.to, record->region);
        document_append(rows, move_row(state, &move));
    }
}

/* Returns the moves that match the query, newest first. */
static json_t *history_moves(const struct state *state, const struct history_query *query) {
    json_t *rows = json_array();
    append_done_but_open(state, query, rows);
    append_passed_try(state, query, rows);
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        bool fits = service_matches(query, move->service) &&
                    (query->epoch == 0 || query->epoch == move->epoch);
        if (fits) {
            document_append(rows, move_row(state, move));
        }
        if (query->limit != 0 && json_array_size(rows) >= query->limit) {
            break;
        }
    }
    return rows;
}

static bool event_fits(const struct history_query *query, const struct event *event) {
    /* An event that names no service is about all of them. */
    bool service = event->service[0] == '\0' || service_matches(query, event->service);
    bool epoch = query->epoch == 0 || (event->service[0] != '\0' && event->epoch == query->epoch);
    return service && epoch;
}

/* Returns the newest HISTORY_EVENT_MAX events that match the query, oldest first. */
static json_t *history_events(const struct state *state, const struct history_query *query) {
    json_t *rows = json_array();
    const struct event *event;
    for (uint64_t number = state->event_count; (event = past_find_event(state, number)) != NULL &&
                                               json_array_size(rows) < HISTORY_EVENT_MAX;
         number--) {
        if (event_fits(query, event)) {
            (void)json_array_insert_new(rows, 0, document_timed_event(state, number));
        }
    }
    return rows;
}

/* Returns the newest events about wrong states of nodes, oldest first. */
static json_t *history_damage(const struct state *state) {
    json_t *rows = json_array();
    const struct event *event;
    for (uint64_t number = state->event_count; (event = past_find_event(state, number)) != NULL &&
                                               json_array_size(rows) < DAMAGE_SHOWN_MAX;
         number--) {
        if (event->kind == EVENT_DAMAGED ||
            (event->kind == EVENT_HALT && event->detail[0] == '\0')) {
            (void)json_array_insert_new(rows, 0, document_timed_event(state, number));
        }
    }
    return rows;
}

/* Returns the newest events about failovers that were blocked, oldest first. Such a failover never
 * began, so it has no row among the moves. */
static json_t *history_blocked(const struct state *state, const struct history_query *query) {
    json_t *rows = json_array();
    const struct event *event;
    for (uint64_t number = state->event_count; (event = past_find_event(state, number)) != NULL &&
                                               json_array_size(rows) < BLOCKED_SHOWN_MAX;
         number--) {
        if (event->kind == EVENT_BLOCKED && service_matches(query, event->service)) {
            (void)json_array_insert_new(rows, 0, document_timed_event(state, number));
        }
    }
    return rows;
}

json_t *document_history(const struct facts *facts, const struct history_query *query) {
    const struct state *state = facts->state;
    bool is_overview = query->epoch == 0;
    json_t *object = json_object();
    document_set(object, "moves", history_moves(state, query));
    document_set(object, "events",
                 query->with_events ? history_events(state, query) : json_array());
    document_set(object, "damage", is_overview ? history_damage(state) : json_array());
    document_set(object, "blocked", is_overview ? history_blocked(state, query) : json_array());
    return object;
}
