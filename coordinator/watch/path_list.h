/* The list of network paths that a node needs to reach the spec's targets. Targets that are reached
 * in the same way, such as two Deployments in one namespace of a cluster, share one path.
 * reach_watch.c tests the paths, and keeps its results in the list. */
#ifndef WATCH_PATH_LIST_H
#define WATCH_PATH_LIST_H

#include "poller/reach_record.h"
#include "driver/driver.h"

struct target_path {
    struct target_path *next; /* in the order of the spec */
    struct reach_record route;
    /* Several targets may share the path, but only one of them is tested, normally the first in the
     * spec. The next three members identify that target. */
    enum target_kind kind;
    uint32_t service, target_index; /* indexes of the service, and of its zone or capacity */

    /* True if the capacity's API answered the last test, but said that the tested object (such as a
     * Deployment) doesn't exist. */
    bool lacks_object;

    /* True if the last test's result may be out of date, for example because a request or another
     * node's report contradicts it. The path is then tested before the paths whose regular test is
     * due. */
    bool is_doubted;

    /* The time at which a request of a step or poller was sent on this path, if that request is
     * still unanswered. Otherwise 0. The path's own tests aren't recorded here. */
    uint64_t request_ms;
    /* When the path last worked. 0 if it never has, or if a test has failed since. */
    uint64_t answered_ms;

    /* How many more tests in a row must pass before this node may tell the leader that the path
     * works here. A failed test sets it to REACH_PASSES_AFTER_FAILURE. */
    uint32_t owed_passes;
    /* The remaining members are used only on a follower, and only while the leader reports that
     * this path fails. The follower then tests whether the path works from its own node. */

    /* `asked_ms` is when this follower first heard from the leader that the leader can't use this
     * path. `heard_ms` is when it last heard that. */
    uint64_t asked_ms, heard_ms;

    /* The time at which a test proved that this follower can use the path; 0 if none has. Only a
     * test that began after the leader first reported its own failure (`asked_ms`) is accepted as
     * proof. */
    uint64_t proved_ms;
};

/* Builds the list for the state's spec, and returns its first path. A path that is also in the list
 * `before` keeps its test results. Frees `before`, which may be NULL. */
struct target_path *path_list_rebuild(struct target_path *before, const struct state *state);
void path_list_free(struct target_path *list);
/* Returns NULL if no path has this ID. */
struct target_path *path_list_find(struct target_path *list, uint64_t id);

/* Returns the ID of the network path from this node to a target. The target must not be a replica
 * set. */
uint64_t path_id_of(enum target_kind kind, const struct driver_target *target);
uint64_t path_id_of_capacity(enum target_kind kind, const struct capacity_target *target);
/* Several targets may share a network path, and one of them is used to test it. Fills *ret with the
 * description of that target. */
void path_test_target(const struct state *state, const struct target_path *route,
                      struct driver_target *ret);

#endif
