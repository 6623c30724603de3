/* What people are told of a move: `initial` when it has begun, `progress` while it is open, and how
 * it ended. Whom to tell, and in which words, is read from the committed text of the spec
 * (yaml/notify.h), since nothing is decided by it.
 *
 * The leader sends, and commits TOLD once a receiver has a message. So a new leader knows what is
 * still to be said. It repeats one message at most: the one whose TOLD was not committed. */
#ifndef CORE_MESSAGE_H
#define CORE_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

enum message_kind {
    MESSAGE_INITIAL,
    MESSAGE_PROGRESS,
    MESSAGE_RESOLUTION, /* the move is done */
    MESSAGE_STOPPED,    /* it ended otherwise: a person has to go on */
    MESSAGE_KIND_COUNT
};

/* Messages of one move are numbered: 1 is `initial`, then each `progress` has its own. */
#define MESSAGE_NONE 0
#define MESSAGE_FIRST 1
#define MESSAGE_LAST 1000000 /* the end, however many came before */

/* A failover or a switchover of the service has begun, and `execution` tells of it. */
bool message_has_move(const struct state *state, uint32_t service);

/* The last number that the receiver was told of the service's move; MESSAGE_NONE: nothing. */
uint32_t message_told(const struct state *state, uint32_t service, const char *receiver);

/* The number that the receiver has to be told next; MESSAGE_NONE: nothing for now. A receiver that
 * the spec didn't have yet while a move was open hears of the next one. `progress` goes by the
 * leader's clock: committed time stands still while nothing needs it. A late one takes the place of
 * those that were missed. every_ms 0: no progress. */
uint32_t message_due(const struct state *state, uint32_t service, const char *receiver,
                     uint64_t wall_ms, uint64_t every_ms);

enum message_kind message_kind_of(const struct state *state, uint32_t service, uint32_t number);

#endif
