/* Describes a move that didn't run to its end: Noctua ended it early, undid it or redirected it, or
 * another operation replaced it. `noctuactl history`, `noctuactl status`, the concerns and the
 * messages all use these descriptions. The facts come from the state's history of moves. */
#ifndef EXPLAIN_ENDING_H
#define EXPLAIN_ENDING_H

#include "core/state.h"
#include "explain/concern.h"

struct ending {
    enum move_ending kind;
    const struct move *move;
    const char *next_to; /* the destination of the operation that replaced the move, or "" */
};

/* Returns how a move ended. `move` is an entry of the state's history of moves, or NULL. */
struct ending ending_of(const struct state *state, const struct move *move);
/* Like ending_of, for the service's move with this epoch. */
struct ending ending_of_epoch(const struct state *state, const char *service, uint64_t epoch);

/* Returns the word for `kind` in JSON output, such as "undone", or NULL for ENDING_NONE. */
const char *ending_word(enum move_ending kind);
/* Appends a sentence such as "us-west-2 was down, so Noctua began epoch 9 to undo the failover,
 * back to us-east-1". Appends nothing for ENDING_NONE. */
void ending_say(const struct ending *ending, char text[CONCERN_TEXT_SIZE]);

/* Decides whether the messages to `receiver` about the service's current move continue an earlier
 * incident. Returns true if the current move replaces a failover about which that receiver has
 * already had a message. People should see the failover and the moves that replace it as one
 * incident.
 *
 * A receiver gets its first message only after an incident has lasted for the receiver's `delay`.
 * The caller sets *delay_ms to that delay. The function subtracts the time that the incident had
 * already lasted before the current move. */
bool ending_continues_thread(const struct state *state, uint32_t service, const char *receiver,
                             uint64_t *delay_ms);

/* Returns whether a move has left the service half-moved. While another move that replaced the
 * unfinished one, such as an undo, is still open, the result is false. */
bool ending_left_half_moved(const struct state *state, uint32_t service);

/* Whether a failover was cancelled halfway, and the old region, to which DNS still sends
 * the users, is up. Whoever cancelled it probably wants to go back, unless it has only
 * forced a config so far. */
bool ending_suggests_return(const struct state *state, uint32_t service);

#endif
