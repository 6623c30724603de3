/* Decides from the leader's JSON documents whether a node can be stopped now, for `noctuactl nodes
 * prepare-stop`. The command is used during upgrades, so it may rely only on keys that the last
 * release sends too. */
#ifndef CLIENT_STOP_OBSTACLE_H
#define CLIENT_STOP_OBSTACLE_H

#include <jansson.h>
#include <stdint.h>

#include "base/guess.h"

/* The leader's answers to the queries `status`, `runs` and `nodes`. */
struct stop_documents {
    json_t *status, *runs, *nodes;
};

enum stop_cause {
    STOP_SAFE,
    /* The next three causes need a person, so `prepare-stop` fails instead of waiting. */
    STOP_NO_SUCH_NODE,
    STOP_TOO_FEW_NODES,
    STOP_CANNOT_START,

    STOP_NO_LEADER,
    STOP_NODE_AWAY,
    STOP_NODE_BEHIND,
    STOP_DISK_FULL,
    STOP_MOVE_OPEN,
    STOP_FAILOVER_PENDING,
    STOP_PROGRAM_RUNS,
    /* The node to be stopped is the leader, and nothing else prevents stopping it. */
    STOP_LEADS,
    STOP_STILL_LEADS, /* `prepare-stop` has failed to hand the leadership over */
};

struct stop_obstacle {
    enum stop_cause cause;
    char subject[64]; /* the node or service that prevents the stop, or "" */
    char words[GUESS_SIZE];
};

/* Returns the first reason why `node` can't be stopped now, or the cause STOP_SAFE if there is
 * none. Every other voter must have applied the log up to `applied_index`. Nodes report their index
 * to the leader only once a second, so pass an index that the leader had a while ago. */
struct stop_obstacle stop_find_obstacle(const struct stop_documents *documents, const char *node,
                                        uint64_t applied_index);

#endif
