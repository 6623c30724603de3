/* Finds the reasons why a node can't be stopped now (see stop_obstacle.h). */
#include "stop_obstacle.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "core/limits.h"
#include "views/render.h"

#define VOTERS_LEAST 3 /* a smaller group loses its quorum when any voter stops */

__attribute__((format(printf, 3, 4))) static struct stop_obstacle
obstacle(enum stop_cause cause, const char *subject, const char *format, ...) {
    struct stop_obstacle found = {.cause = cause};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(found.words, sizeof found.words, format, arguments);
    va_end(arguments);
    (void)TEXT_COPY(found.subject, subject);
    return found;
}

static const struct stop_obstacle none = {.cause = STOP_SAFE};

/* Checks for the reasons not to stop `node` that waiting can't remove: the node is unknown or
 * couldn't start again, or the group has too few voters. `rows` is the leader's list of nodes, and
 * `own` is the entry of `node` in that list, or NULL. */
static struct stop_obstacle check_group(const json_t *rows, const json_t *own, const char *node) {
    const char *names[NODE_MAX];
    uint32_t voters = 0;
    for (size_t i = 0; i < json_array_size(rows) && voters < NODE_MAX; i++) {
        if (node_is_voter(json_array_get(rows, i))) {
            names[voters++] = field_text(json_array_get(rows, i), "name");
        }
    }
    if (own == NULL) {
        char words[GUESS_SIZE];
        return obstacle(STOP_NO_SUCH_NODE, node, "%s",
                        guess_sentence("node", node, names, voters, words));
    }
    if (node_is_voter(own) && voters < VOTERS_LEAST) {
        return obstacle(STOP_TOO_FEW_NODES, node,
                        "the group has no quorum without %s, because it has fewer than three "
                        "voting nodes",
                        node);
    }
    if (!field_is_null(own, "start_obstacle")) {
        return obstacle(STOP_CANNOT_START, node, "don't stop %s: %s", node,
                        field_text(own, "start_obstacle"));
    }
    return none;
}

/* Before one node is stopped, the other voters must be able to carry on without it. Checks that the
 * voter in `row` is healthy and has applied the log up to `applied_index`. The role "follower"
 * doesn't prove health, because the leader still shows that role for a few seconds after a node has
 * gone silent. So the voter must also have a working connection to the leader, and must have
 * reported to the leader recently (`behind_ms` is 0). */
static struct stop_obstacle check_voter(const json_t *row, uint64_t applied_index) {
    const char *name = field_text(row, "name");
    if (field_true(row, "disk_is_full")) {
        /* A node with a full disk stops as soon as its Raft log needs a new segment file. */
        return obstacle(STOP_DISK_FULL, name,
                        "the disk of %s is full: make room in its data directory", name);
    }
    if (field_is(row, "role", "leader")) {
        return none;
    }
    if (!field_is(row, "role", "follower") || !field_true(row, "link") ||
        field_is_null(row, "behind_ms") || field_u64(row, "behind_ms") > 0) {
        return obstacle(STOP_NODE_AWAY, name, "the leader doesn't hear from %s", name);
    }
    if (field_u64(row, "applied_index") < applied_index) {
        return obstacle(STOP_NODE_BEHIND, name, "%s hasn't caught up with the log", name);
    }
    return none;
}

static struct stop_obstacle check_service(const json_t *row) {
    const char *name = field_text(row, "name");
    if (field_is(row, "state", "moving")) {
        return obstacle(STOP_MOVE_OPEN, name, "%s has an open move", name);
    }
    bool is_doubted = field_is(row, "state", "looks-down") || field_is(row, "state", "suspect") ||
                      field_is(row, "state", "confirming");
    if (is_doubted && !field_is(row, "mode", "observe")) {
        return obstacle(STOP_FAILOVER_PENDING, name,
                        "the active region of %s may be down, and a failover needs the nodes' "
                        "votes",
                        name);
    }
    return none;
}

/* Reports an obstacle if this run of a runbook is executing a program on `node`. If the node runs
 * in a container, stopping the node would kill that program. */
static struct stop_obstacle check_run(const json_t *run, const char *node) {
    const json_t *step = json_array_get(json_object_get(run, "steps"), field_u64(run, "step") - 1);
    if (field_is(run, "phase", "running") && field_is(step, "node", node)) {
        return obstacle(STOP_PROGRAM_RUNS, field_text(run, "service"),
                        "run %" PRIu64 " (%s) has a program running on %s",
                        field_u64(run, "number"), field_text(run, "runbook"), node);
    }
    return none;
}

struct stop_obstacle stop_find_obstacle(const struct stop_documents *documents, const char *node,
                                        uint64_t applied_index) {
    const json_t *nodes = json_object_get(documents->nodes, "nodes");
    const json_t *services = json_object_get(documents->status, "services");
    const json_t *runs = json_object_get(documents->runs, "runs");
    const json_t *own = rows_find(nodes, "name", node);
    struct stop_obstacle found = check_group(nodes, own, node);
    for (size_t i = 0; i < json_array_size(nodes) && found.cause == STOP_SAFE; i++) {
        const json_t *row = json_array_get(nodes, i);
        found = row != own && node_is_voter(row) ? check_voter(row, applied_index) : none;
    }
    for (size_t i = 0; i < json_array_size(services) && found.cause == STOP_SAFE; i++) {
        found = check_service(json_array_get(services, i));
    }
    for (size_t i = 0; i < json_array_size(runs) && found.cause == STOP_SAFE; i++) {
        found = check_run(json_array_get(runs, i), node);
    }
    if (found.cause == STOP_SAFE && field_is(own, "role", "leader")) {
        found = obstacle(STOP_LEADS, node, "%s leads, and hands the leadership over", node);
    }
    return found;
}
