/* Replicas of one group in one process, on one loop, each in a directory of its own; and a way to
 * wait for conditions, never for time. */
#ifndef TESTS_REPLICA_GROUP_H
#define TESTS_REPLICA_GROUP_H

#include <stdint.h>
#include <uv.h>

#include "mesh.h"
#include "replica/replica.h"

#define GROUP_CLUSTER "test-group"
#define GROUP_WAIT_MS 20000

struct group;

struct group_node {
    struct group *group;
    char name[NAME_SIZE], directory[256], tls[256];
    uint64_t id;
    uint16_t port;
    struct tls_identity *identity;
    struct replica *replica;        /* NULL: doesn't run */
    struct replica_callbacks extra; /* called besides, where set */
    bool leads, failed, stopping;
    uint64_t term;
    struct error failure;
    uint64_t applied_count, restored_count, report_count, lead_count, lost_count;
    uint64_t last_index; /* of on_applied: rising by one */
    uint64_t own_count;  /* of on_applied: proposed by this process */
};

struct group_options {
    uint32_t count;
    bool tls; /* real links over loopback; else the mesh */
    uint32_t heartbeat_ms, election_ms, snapshot_threshold; /* 0: 50, 500, the default */
    uint32_t feature_level;                                 /* 0: the newest */
};

struct group {
    struct group_options options;
    char directory[128];
    uv_loop_t loop;
    uv_timer_t ticker;
    struct mesh *mesh;
    struct group_node nodes[NODE_MAX];
    uint64_t clock_ms; /* of the TICKs that group_fill_tick makes */
};

/* Creates a group whose nodes have no data directories yet. */
struct group *group_create(const struct group_options *options);
/* Creates a group, and bootstraps and starts its nodes. */
struct group *group_launch(const struct group_options *options);
/* Like group_launch, but also waits for a leader and for equal states. */
struct group *group_settle(const struct group_options *options);
/* Like group_launch, but also writes `rounds` times ten entries, and waits for equal states. */
struct group *group_open(const struct group_options *options, uint32_t rounds,
                         uint32_t *ret_leader);
/* Stops whatever runs, checks that the loop is empty, removes the directories and the group. */
void group_finish(struct group *group);

void group_bootstrap(struct group *group); /* all nodes */
/* ERROR_OK, or what replica_create or replica_start said; then the node doesn't run. */
enum error_code group_start_node(struct group *group, uint32_t place, struct error *error);
void group_start(struct group *group);                     /* all nodes; asserts that they do */
void group_stop_node(struct group *group, uint32_t place); /* and waits until it is closed */
/* Starts one node, and asserts that it runs. */
void group_must_start(struct group *group, uint32_t place);
void group_stop(struct group *group); /* all nodes */
/* Cuts or restores the mesh's links between one node and all others. */
void group_cut_off(struct group *group, uint32_t place, bool cut);
/* An empty directory for it, as a node that joins. */
void group_wipe_node(struct group *group, uint32_t place);

/* Runs the loop until the condition holds; asserts that it does within GROUP_WAIT_MS. */
void group_wait(struct group *group, bool (*condition)(struct group *group, void *context),
                void *context);
/* Runs the loop for so long. For what must *not* happen. */
void group_run_ms(struct group *group, uint64_t ms);

void group_wait_failed(struct group_node *node);
/* Waits for a leader that has announced itself; its place. */
uint32_t group_wait_leader(struct group *group);
/* Waits until all running nodes have applied as much as the leader, and asserts equal digests. */
void group_wait_equal(struct group *group);

struct group_outcome {
    uint32_t count; /* of callbacks: must become 1 */
    enum error_code code;
    enum core_error result;
    uint64_t index;
};
void group_on_proposed(void *context, enum error_code code, enum core_error result, uint64_t index);
/* Records the end of a barrier or a transfer in a group_outcome. */
void group_on_done(void *context, enum error_code code);
void group_wait_outcome(struct group *group, struct group_outcome *outcome);
void group_propose_tick(struct group *group, uint32_t place, struct group_outcome *outcome);
/* A TICK that moves committed time on. */
void group_fill_tick(struct group *group, struct command *command);
/* Proposes so many ticks on the leader, `outstanding` at a time, and waits for them; asserts that
 * all were applied. */
void group_write(struct group *group, uint32_t count, uint32_t outstanding);

struct raft_message;
/* Gives a node a message as if another (place) had sent it. */
void group_give(struct group *group, uint32_t from, struct replica *to,
                const struct raft_message *message);
/* A message of the library's on the wire; wire_release it. False: it is another one. */
bool group_read_raft(enum peers_message type, const uint8_t *bytes, size_t size_bytes,
                     struct raft_message *ret);

#endif
