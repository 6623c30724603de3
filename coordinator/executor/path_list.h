/* The list of network paths that a node needs to reach the spec's targets. Targets that are reached
 * in the same way, such as two Deployments in one namespace of a cluster, share one path.
 * reach_watch.c tests the paths, and keeps its results in the list. */
#ifndef EXECUTOR_PATH_LIST_H
#define EXECUTOR_PATH_LIST_H

#include "poller/reach_record.h"
#include "driver/driver.h"

struct target_path {
    struct target_path *next; /* in the order of the spec */
    struct reach_record route;
    /* Several targets may share the path, but only one of them is tested, normally the first in the
     * spec. The next three members identify that target. */
    enum target_kind kind;
    uint32_t service, target_index; /* indexes of the service, and of its zone or capacity */

    bool lacks_object; /* the last test was answered, but the tested object doesn't exist */

    /* True if the last test's result may be out of date, for example because a request or another
     * node's report contradicts it. The path is then tested before the paths whose regular test is
     * due. */
    bool is_doubted;

    /* When an ordinary request (not a test) that is still unanswered was sent on this path; 0 if
     * there is none. */
    uint64_t request_ms;

    /* After a failure, the number of tests that must still pass before this node may report that
     * the path works. */
    uint32_t owed_passes;
    /* The remaining members are used only on a follower, while the leader reports that it can't
     * reach its targets on this path. */

    /* When this node first (`asked_ms`) and last (`heard_ms`) received a report in which the leader
     * says that this path fails. */
    uint64_t asked_ms, heard_ms;

    /* When this node proved that the path works for it, by a test that began after the leader first
     * reported the path as failing (`asked_ms`). 0 if there is no such proof. */
    uint64_t proved_ms;
};

/* Builds the list for the state's spec, and returns its first path. A path that is also in the list
 * `before` keeps its test results. Frees `before`, which may be NULL. */
struct target_path *path_list_rebuild(struct target_path *before, const struct state *state);
void path_list_free(struct target_path *list);
/* Returns NULL if no path has this ID. */
struct target_path *path_list_find(struct target_path *list, uint64_t id);

/* Returns the ID of the path to a target. The target must not be a replica set. */
uint64_t path_id_of(enum target_kind kind, const struct driver_target *target);
uint64_t path_id_of_capacity(enum target_kind kind, const struct capacity_target *target);
/* Fills in the target at which the path is tested. */
void path_test_target(const struct state *state, const struct target_path *route,
                      struct driver_target *ret);

#endif
