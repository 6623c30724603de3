/* The words for a move that Noctua gave up, or that gave way to another operation. */
#ifndef EXPLAIN_ENDING_H
#define EXPLAIN_ENDING_H

#include "explain/concerns.h"

struct ending {
    enum move_ending kind;
    const struct move *move;
    const char *next_to; /* the destination of the operation that took its place; else "" */
};

/* move: a row of the state's history, or NULL. */
struct ending ending_of(const struct state *state, const struct move *move);
/* The same for the service's move of that epoch. */
struct ending ending_of_epoch(const struct state *state, const char *service, uint64_t epoch);

/* "undone"; NULL for ENDING_NONE. */
const char *ending_word(enum move_ending kind);
/* Appends "us-west-2 was down, so Noctua undid the failover: epoch 9 goes back to us-east-1". */
void ending_say(const struct ending *ending, char text[CONCERN_TEXT_SIZE]);

/* Messages are numbered by move, but for their readers a failover and the moves that take its place
 * are one incident. Returns whether the receiver was told of such an earlier failover. Shortens
 * *delay_ms, the receiver's `delay`, by the time that the incident had lasted before this move. */
bool ending_continues_thread(const struct state *state, uint32_t service, const char *receiver,
                             uint64_t *delay_ms);

/* Whether the service is between two regions, and the open move isn't the one that took the place
 * of the move that left it there. */
bool ending_left_half_moved(const struct state *state, uint32_t service);

#endif
