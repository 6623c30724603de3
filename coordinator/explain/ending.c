#include "explain/ending.h"

#include <inttypes.h>

#include "base/text.h"
#include "concerns/rows.h"
#include "core/message.h"
#include "explain/document_parts.h"
#include "explain/report.h"

/* How apply begins the reasons that it writes. It never rewords them (core/words.h). */
#define REASON_OF_END "the new region can't take the users"
#define REASON_OF_UNDO "undoes the move"

/* A switchover keeps the person's reason, so only an event says that Noctua ended it. */
static bool was_withdrawn(const struct state *state, const struct move *move) {
    for (uint64_t number = state->event_count; number > 0; number--) {
        const struct event *event = document_find_event(state, number);
        if (event == NULL || event->wall_ms < move->wall_ms) {
            break;
        }
        if (event->kind == EVENT_CANCEL && event->epoch == move->epoch &&
            text_equal(event->service, move->service)) {
            return text_equal(event->actor, "auto");
        }
    }
    return text_starts_with(move->reason, REASON_OF_END);
}

/* The operation of the next epoch. */
struct successor {
    uint64_t wall_ms; /* UINT64_MAX: there is none */
    const char *to, *reason;
    bool is_turn;
};

static struct successor find_successor(const struct state *state, const struct move *move) {
    const struct move *next = document_find_move(state, move->service, move->epoch + 1);
    if (next != NULL) {
        /* A TURN doesn't read this gate, and every other failover does. */
        bool is_turn = next->kind == EXECUTION_FAILOVER &&
                       next->gates[GATE_IN_PROGRESS].result == GATE_NOT_APPLICABLE;
        return (struct successor){next->wall_ms, next->to, next->reason, is_turn};
    }
    uint32_t service = state_find_service(state, move->service);
    if (service == NONE_INDEX || state->services[service].execution.epoch != move->epoch + 1) {
        return (struct successor){.wall_ms = UINT64_MAX};
    }
    const struct execution *open = &state->services[service].execution;
    return (struct successor){open->start_wall_ms, document_region_name(state, open->to),
                              open->reason, open->turn == TURN_UNDO || open->turn == TURN_REDIRECT};
}

struct ending ending_of(const struct state *state, const struct move *move) {
    struct ending ending = {ENDING_NONE, move, ""};
    if (move == NULL || move->would_have || !execution_kind_moves(move->kind) ||
        (move->result != RESULT_CANCELLED && move->result != RESULT_HALF_MOVED)) {
        return ending;
    }
    if (move->result == RESULT_CANCELLED && was_withdrawn(state, move)) {
        ending.kind = ENDING_ENDED;
        return ending;
    }
    /* One entry ends the move and opens the next, so both have the same time. */
    struct successor next = find_successor(state, move);
    if (next.wall_ms <= move->wall_ms + move->took_ms) {
        ending.next_to = next.to;
        ending.kind = !next.is_turn                                   ? ENDING_GAVE_WAY
                      : text_starts_with(next.reason, REASON_OF_UNDO) ? ENDING_UNDONE
                                                                      : ENDING_REDIRECTED;
    }
    return ending;
}

struct ending ending_of_epoch(const struct state *state, const char *service, uint64_t epoch) {
    return ending_of(state, document_find_move(state, service, epoch));
}

const char *ending_word(enum ending_kind kind) {
    static const char *const words[] = {NULL, "gave-way", "ended", "undone", "redirected"};
    return words[kind];
}

void ending_say(const struct ending *ending, char text[CONCERN_TEXT_SIZE]) {
    const struct move *move = ending->move;
    if (ending->kind == ENDING_NONE) {
        return;
    }
    const char *kind = execution_kind_text(move->kind);
    if (ending->kind == ENDING_GAVE_WAY) {
        concern_say(text, "the %s to %s gave way to epoch %" PRIu64 ", to %s", kind, move->to,
                    move->epoch + 1, ending->next_to);
    } else if (ending->kind == ENDING_ENDED) {
        concern_say(text,
                    "%s could not take the users, so Noctua ended the %s; nothing was promoted",
                    move->to, kind);
    } else if (ending->kind == ENDING_UNDONE) {
        concern_say(text,
                    "%s was down, so Noctua began epoch %" PRIu64 " to undo the %s, back to %s",
                    move->to, move->epoch + 1, kind, ending->next_to);
    } else {
        concern_say(text, "%s was down, so Noctua redirected the %s to %s, as epoch %" PRIu64,
                    move->to, kind, ending->next_to, move->epoch + 1);
    }
}

static const struct move *find_replaced(const struct state *state, const char *service,
                                        uint64_t epoch) {
    struct ending before = ending_of_epoch(state, service, epoch - 1);
    return before.kind == ENDING_NONE || before.kind == ENDING_ENDED ? NULL : before.move;
}

/* The epoch of an earlier move whose end the receiver has not been told; 0: there is none. */
static uint64_t find_open_thread(const struct service *s, const char *receiver) {
    for (uint32_t i = 0; i < s->told_count; i++) {
        const struct told *told = &s->told[i];
        if (text_equal(told->receiver, receiver) && told->epoch != s->execution.epoch &&
            told->number < MESSAGE_LAST) {
            return told->epoch;
        }
    }
    return 0;
}

bool ending_continues_thread(const struct state *state, uint32_t service, const char *receiver,
                             uint64_t *delay_ms) {
    const struct service *s = &state->services[service];
    if (!s->execution.has_stages || message_told(state, service, receiver) != MESSAGE_NONE) {
        return false;
    }
    uint64_t thread = find_open_thread(s, receiver);
    bool continues = false;
    for (const struct move *move = find_replaced(state, s->name, s->execution.epoch);
         move != NULL && move->kind == EXECUTION_FAILOVER;
         move = find_replaced(state, s->name, move->epoch)) {
        *delay_ms -= move->took_ms < *delay_ms ? move->took_ms : *delay_ms;
        continues = continues || move->epoch == thread;
    }
    *delay_ms = thread != 0 ? 0 : *delay_ms;
    return continues;
}

bool ending_left_half_moved(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    return s->half_moved && !(execution->has_stages && execution_is_open(execution) &&
                              find_replaced(state, s->name, execution->epoch) != NULL);
}
