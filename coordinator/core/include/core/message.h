/* What people are told of a move or a run: `initial` when it has begun, `progress` while it is
 * open, and how it ended. Whom to tell, and in which words, is read from the committed text of the
 * spec (yaml/notify.h), since nothing is decided by it.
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

/* Messages go by the leader's clock: committed time stands still while nothing needs it. */
struct message_times {
    uint64_t wall_ms;  /* now */
    uint64_t every_ms; /* between two `progress`; 0: none is sent */
    uint64_t delay_ms; /* the receiver hears only of what lasts so long */
};

/* The number that the receiver has to be told next; MESSAGE_NONE: nothing for now. A receiver that
 * the spec didn't have yet while a move was open hears of the next one. A late `progress` takes the
 * place of those that were missed. */
uint32_t message_due(const struct state *state, uint32_t service, const char *receiver,
                     const struct message_times *times);

enum message_kind message_kind_of(const struct state *state, uint32_t service, uint32_t number);

/* The run whose step began the service's move; NULL: none did. */
const struct run *message_run_of_move(const struct state *state, uint32_t service);

/* --- runs --- */

/* The kind that a step `notify` names; MESSAGE_KIND_COUNT: another step, or a text of its own. */
enum message_kind message_kind_of_step(const struct spec_run_step *step);

/* An incident lasts from a step `notify: initial` to a step `notify: resolution`, or to the end of
 * the run. Its messages are numbered like those of a move. */
struct run_incident {
    uint64_t id; /* the number of the step that began it, from 1; 0: the run has no incident */
    uint64_t start_wall_ms;
    bool is_resolved;
};

/* The run's latest incident. */
struct run_incident message_incident_of(const struct run *run);

/* Like message_told and message_due, of that incident. Nobody hears first of an incident that is
 * over. Nothing is due while a step `notify` sends. */
uint32_t message_told_of_run(const struct run *run, const char *receiver);
uint32_t message_due_of_run(const struct run *run, const char *receiver,
                            const struct message_times *times);

#endif
