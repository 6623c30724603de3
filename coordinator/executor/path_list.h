/* The list of network paths that a node needs to reach the spec's targets. Targets that share a
 * path share one element. reach_watch.c tests the paths, and keeps its results in the list. */
#ifndef EXECUTOR_PATH_LIST_H
#define EXECUTOR_PATH_LIST_H

#include "poller/reach_record.h"
#include "driver/driver.h"

struct target_path {
    struct reach_record route;
    /* The path is tested at one of its targets, normally the first in the spec. */
    enum target_kind kind;
    uint32_t service, target_index; /* indexes of the service, and of its zone or capacity */

    bool lacks_object;   /* the last test was answered, but the tested object doesn't exist */
    bool is_doubted;     /* test this path before those that are merely due */
    uint64_t request_ms; /* since when a request other than a test has waited; 0 if none waits */
    /* After a failure, the number of tests that must still pass before the path counts as
     * proved. */
    uint32_t owed_passes;
    /* The rest is used on a follower, while the leader reports that the path fails. */
    uint64_t asked_ms, heard_ms; /* when this node first and last heard of that failure */
    uint64_t proved_ms;          /* when a test that began after asked_ms passed; 0 if none has */
};

struct path_list {
    struct target_path *paths; /* on the heap */
    uint32_t count;
};

/* Rebuilds the list from the state's spec. A path that stays in the list keeps its test results.
 * Returns false, and leaves the list unchanged, if there is no memory. */
bool path_list_update(struct path_list *list, const struct state *state);
/* Returns NULL if no path has this ID. */
struct target_path *path_list_find(const struct path_list *list, uint64_t id);

/* Returns the ID of the path to a target. The target must not be a replica set. */
uint64_t path_id_of(enum target_kind kind, const struct driver_target *target);
uint64_t path_id_of_capacity(enum target_kind kind, const struct capacity_target *target);
/* Fills in the target at which the path is tested. */
void path_test_target(const struct state *state, const struct target_path *route,
                      struct driver_target *ret);

#endif
