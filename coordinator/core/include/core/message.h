/* Decides which message about a move or a run is due for a receiver: `initial` when the move or run
 * has begun, `progress` while it is open, and a last message about how it ended. The receivers and
 * the wording aren't in struct spec, because no decision depends on them. They are read from the
 * spec's committed text (config/notify.h).
 *
 * The leader sends each message, and commits the log entry TOLD once the receiver has got it. A new
 * leader therefore knows what is left to send. If the old leader sent a message but didn't commit
 * its TOLD, the new leader sends that one message again. */
#ifndef CORE_MESSAGE_H
#define CORE_MESSAGE_H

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

/* Whether receivers should get messages about the service's open or last execution. That is so for
 * a failover that has begun, and for a switchover that has done more than scale up its
 * destination. */
bool message_has_move(const struct state *state, uint32_t service);

/* Returns the number of the last message that the receiver got about the service's move, or
 * MESSAGE_NONE. */
uint32_t message_told(const struct state *state, uint32_t service, const char *receiver);

/* The times that decide when a message is due. They are compared with the leader's wall clock. The
 * committed time would not do, because the leader advances it only while some rule is waiting for
 * it. */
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

/* A step of a runbook can move the service. Returns the run that began the service's open or last
 * move in this way, or NULL if no run began that move. */
const struct run *message_run_of_move(const struct state *state, uint32_t service);

/* --- runs --- */

/* A runbook's step `notify` either has its own text, or names a standard message: `initial`,
 * `progress` or `resolution`. Returns the kind of that standard message. Returns MESSAGE_KIND_COUNT
 * if the step has its own text, or isn't a step `notify`. */
enum message_kind message_kind_of_step(const struct spec_run_step *step);

/* An incident is the part of a run about which receivers get messages. It lasts from a step
 * `notify: initial` to a step `notify: resolution`, or to the end of the run. Its messages are
 * numbered like those of a move. */
struct run_incident {
    /* Identifies the incident by the position in the run of the step that began it, counted from 1.
     * It is 0 if the run has had no incident. */
    uint64_t id;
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
