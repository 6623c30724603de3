/* Decides which message about a move or a run is due for a receiver: `initial` when it has begun,
 * `progress` while it is open, and a last message about how it ended. The receivers and the wording
 * come from the committed text of the spec (yaml/notify.h), and not from struct spec, since no
 * decision depends on them.
 *
 * The leader sends each message, and commits the log entry TOLD once the receiver has it. A new
 * leader therefore knows what is left to send. It repeats at most one message: the one whose TOLD
 * wasn't committed. */
#ifndef CORE_MESSAGE_H
#define CORE_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

enum message_kind {
    MESSAGE_INITIAL,
    MESSAGE_PROGRESS,
    MESSAGE_RESOLUTION, /* the move is done */
    MESSAGE_STOPPED,    /* the move ended in another way, and a person has to take over */
    MESSAGE_KIND_COUNT
};

/* The messages about one move are numbered. Number 1 is `initial`, and each `progress` has a higher
 * number. */
#define MESSAGE_NONE 0
#define MESSAGE_FIRST 1
#define MESSAGE_LAST 1000000 /* the number of the final message, however many came before */

/* Whether the service's `execution` is a failover or switchover that has begun, so that receivers
 * should hear of it. */
bool message_has_move(const struct state *state, uint32_t service);

/* Returns the number of the last message that the receiver got about the service's move, or
 * MESSAGE_NONE. */
uint32_t message_told(const struct state *state, uint32_t service, const char *receiver);

/* The times that decide when a message is due. They use the leader's wall clock and not committed
 * time, because the leader advances committed time only when some rule is waiting for it. */
struct message_times {
    uint64_t wall_ms;  /* now */
    uint64_t every_ms; /* time between two `progress` messages; with 0, none is sent */
    /* The receiver hears only of moves and incidents that last at least this long. */
    uint64_t delay_ms;
};

/* Returns the number of the message that the receiver must get next, or MESSAGE_NONE if none is
 * due. A receiver that was added to the spec after a move had ended doesn't hear of that move. If
 * several `progress` messages were missed, only the newest is sent. */
uint32_t message_due(const struct state *state, uint32_t service, const char *receiver,
                     const struct message_times *times);

enum message_kind message_kind_of(const struct state *state, uint32_t service, uint32_t number);

/* Returns the run whose step began the service's move, or NULL if no run did. */
const struct run *message_run_of_move(const struct state *state, uint32_t service);

/* --- runs --- */

/* Returns the kind of message that a runbook's step `notify` names: `initial`, `progress` or
 * `resolution`. Returns MESSAGE_KIND_COUNT for a step `notify` that has its own text, and for all
 * other steps. */
enum message_kind message_kind_of_step(const struct spec_run_step *step);

/* An incident is the part of a run about which receivers get messages. It lasts from a step
 * `notify: initial` to a step `notify: resolution`, or to the end of the run. Its messages are
 * numbered like those of a move. */
struct run_incident {
    uint64_t id; /* number of the step that began it, from 1; 0 if there is no incident */
    uint64_t start_wall_ms;
    bool is_resolved;
};

/* Returns the run's latest incident. */
struct run_incident message_incident_of(const struct run *run);

/* These two functions are like message_told and message_due, but for the run's latest incident. If
 * the incident ends before a receiver has got its first message, that receiver gets no message
 * about it. No message is due while the run is carrying out a step `notify`. */
uint32_t message_told_of_run(const struct run *run, const char *receiver);
uint32_t message_due_of_run(const struct run *run, const char *receiver,
                            const struct message_times *times);

#endif
