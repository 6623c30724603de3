/* Describes moves that Noctua gave up or that another operation replaced, and finds the earlier
 * moves that a move replaced (see explain/ending.h). If an operation replaces the move with epoch
 * N, it always has the epoch N + 1. */
#include "explain/ending.h"

#include <assert.h>
#include <inttypes.h>

#include "base/text.h"
#include "core/message.h"
#include "explain/concern.h"
#include "explain/past.h"
#include "core/move.h"
#include "core/standing.h"

/* Returns the destination of the operation that replaced the move, or "" if the history no longer
 * has that operation. */
static const char *find_next_destination(const struct state *state, const struct move *move) {
    const struct move *next = past_find_move(state, move->service, move->epoch + 1);
    if (next != NULL) {
        return next->to;
    }
    uint32_t service = state_find_service(state, move->service);
    bool is_open =
        service != NONE_INDEX && state->services[service].execution.epoch == move->epoch + 1;
    return is_open ? region_name(state, state->services[service].execution.to) : "";
}

struct ending ending_of(const struct state *state, const struct move *move) {
    enum move_ending kind = move == NULL ? ENDING_NONE : move->ending;
    bool is_replaced = kind != ENDING_NONE && kind != ENDING_ENDED;
    return (struct ending){kind, move, is_replaced ? find_next_destination(state, move) : ""};
}

struct ending ending_of_epoch(const struct state *state, const char *service, uint64_t epoch) {
    return ending_of(state, past_find_move(state, service, epoch));
}

const char *ending_word(enum move_ending kind) {
    assert(kind < MOVE_ENDING_COUNT);
    static const char *const words[] = {NULL, "gave-way", "ended", "undone", "redirected"};
    return words[kind];
}

void ending_say(const struct ending *ending, char text[CONCERN_TEXT_SIZE]) {
    const struct move *move = ending->move;
    if (ending->kind == ENDING_NONE) {
        return;
    }
    const char *kind = execution_kind_text(move->kind);
    /* Old history has moves without a cause. Those were replaced only if their region was down. */
    bool was_down = move->cause == REASON_NONE && ending->kind != ENDING_ENDED;
    const char *why = reason_past_text(was_down ? REASON_DOWN : move->cause);
    if (ending->kind == ENDING_GAVE_WAY) {
        concern_say(text, "the %s to %s gave way to epoch %" PRIu64 ", to %s", kind, move->to,
                    move->epoch + 1, ending->next_to);
    } else if (ending->kind == ENDING_ENDED) {
        concern_say(text, "%s %s, so Noctua ended the %s; nothing was promoted", move->to, why,
                    kind);
    } else if (ending->kind == ENDING_UNDONE) {
        concern_say(text, "%s %s, so Noctua began epoch %" PRIu64 " to undo the %s, back to %s",
                    move->to, why, move->epoch + 1, kind, ending->next_to);
    } else if (text_equal(move->to, ending->next_to)) {
        concern_say(text, "%s %s, so Noctua began the %s again, as epoch %" PRIu64, move->to, why,
                    kind, move->epoch + 1);
    } else {
        concern_say(text, "%s %s, so Noctua redirected the %s to %s, as epoch %" PRIu64, move->to,
                    why, kind, ending->next_to, move->epoch + 1);
    }
}

/* Returns the move that the operation with this epoch replaced, or NULL if it replaced none. */
static const struct move *find_replaced_move(const struct state *state, const char *service,
                                             uint64_t epoch) {
    struct ending before = ending_of_epoch(state, service, epoch - 1);
    return before.kind == ENDING_NONE || before.kind == ENDING_ENDED ? NULL : before.move;
}

/* Returns the epoch of an earlier move whose series of messages to `receiver` is unfinished: some
 * messages were sent, but not the final one. Returns 0 if there is no such move. */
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
    if (!execution_kind_moves(s->execution.kind) ||
        message_told(state, service, receiver) != MESSAGE_NONE) {
        return false;
    }
    uint64_t thread = find_open_thread(s, receiver);
    bool continues = false;
    for (const struct move *move = find_replaced_move(state, s->name, s->execution.epoch);
         move != NULL && move->kind == EXECUTION_FAILOVER;
         move = find_replaced_move(state, s->name, move->epoch)) {
        *delay_ms -= move->took_ms < *delay_ms ? move->took_ms : *delay_ms;
        continues = continues || move->epoch == thread;
    }
    *delay_ms = thread != 0 ? 0 : *delay_ms;
    return continues;
}

bool ending_left_half_moved(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    return s->half_moved &&
           !(execution_kind_moves(execution->kind) && execution_is_open(execution) &&
             find_replaced_move(state, s->name, execution->epoch) != NULL);
}

bool ending_suggests_return(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    return s->half_moved && execution->cancelled && execution->kind == EXECUTION_FAILOVER &&
           (execution->to == s->active || execution_find_step(execution, STEP_FORCE) == NULL) &&
           move_users_region(s) == execution->from &&
           standing_is_settled(standing_of(state, service, execution->from));
}
