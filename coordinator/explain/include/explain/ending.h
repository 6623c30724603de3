/* Describes a move that Noctua ended, undid or redirected, or that gave way to another operation.
 * The history, `status`, the concerns and the messages use these words. The facts come from the
 * state's history of moves. */
#ifndef EXPLAIN_ENDING_H
#define EXPLAIN_ENDING_H

#include "explain/concerns.h"

struct ending {
    enum move_ending kind;
    const struct move *move;
    const char *next_to; /* the destination of the operation that replaced the move, or "" */
};

/* Returns how a move ended. `move` is a row of the state's history, or NULL. */
struct ending ending_of(const struct state *state, const struct move *move);
/* Like ending_of, for the service's move with this epoch. */
struct ending ending_of_epoch(const struct state *state, const char *service, uint64_t epoch);

/* Returns the word that documents use, such as "undone", or NULL for ENDING_NONE. */
const char *ending_word(enum move_ending kind);
/* Appends a sentence such as "us-west-2 was down, so Noctua began epoch 9 to undo the failover,
 * back to us-east-1". Appends nothing for ENDING_NONE. */
void ending_say(const struct ending *ending, char text[CONCERN_TEXT_SIZE]);

/* Each move numbers its own messages, but to their readers a failover and the moves that replace it
 * are one incident. Returns whether the receiver was told of an earlier failover that the current
 * move replaces. Shortens *delay_ms, the receiver's `delay`, by the time that the incident had
 * lasted before this move. */
bool ending_continues_thread(const struct state *state, uint32_t service, const char *receiver,
                             uint64_t *delay_ms);

/* Returns whether the service was left half-moved. That isn't so while a move is open that replaced
 * the unfinished move, such as an undo. */
bool ending_left_half_moved(const struct state *state, uint32_t service);

#endif
