/* The replicated log and the state that it makes: libraft (0.22.1 or newer) with our own disk
 * checks, messages and state machine around it. Everything runs on one libuv loop; nothing here is
 * thread-safe.
 *
 * Two counters must not be mixed up. A *log index* is Raft's: it also counts barriers and
 * configurations, and one entry carries a batch of commands. An *index*, in core's sense (`state.
 * applied_index`, event.index, every index in a command), counts commands given to state_apply and
 * is what people see. Both are the same on every node.
 *
 * A replica whose state is damaged goes on, but applies nothing, sends no report and doesn't lead,
 * until the leader has replaced that state (audit.c, repair.c).
 *
 * A replica that can't trust its disk, its log or its place in the group doesn't go on: it falls
 * mute (sends nothing, applies nothing, completes everything) and calls on_failed once, from the
 * loop. The daemon then exits non-zero with that line as its last. */
#ifndef REPLICA_REPLICA_H
#define REPLICA_REPLICA_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "base/error.h"
#include "core/command.h"
#include "core/lease.h"
#include "core/policy.h"
#include "core/state.h"

#define REPLICA_HOST_SIZE 256
#define REPLICA_BATCH_COMMAND_MAX 64            /* commands an entry */
#define REPLICA_BATCH_BYTES_MAX (256 * 1024)    /* of an entry with more than one command */
#define REPLICA_COMMAND_BYTES_MAX (1024 * 1024) /* one encoded command */
#define REPLICA_PENDING_MAX 4096                /* proposals without outcome */
#define REPLICA_SNAPSHOT_BYTES_MAX (60 * 1024 * 1024)
#define REPLICA_HEARTBEAT_MIN_MS 10
#define REPLICA_ELECTION_MAX_MS 60000
#define REPLICA_ELECTION_RATIO_MIN 5    /* election / heartbeat */
#define REPLICA_SNAPSHOT_THRESHOLD 1024 /* default: entries between snapshots */

struct replica;
struct replica_transport; /* replica/transport.h */
struct tls_identity;      /* net/tls.h */

struct replica_peer {
    uint64_t id; /* replica_node_id() */
    char name[NAME_SIZE];
    char host[REPLICA_HOST_SIZE]; /* name or IP literal; resolved again at each connect */
    uint16_t port;
    bool is_learned; /* the peer has told its address itself; it isn't in the configuration */
};

/* Raft's id of a node: the first 63 bits of SHA-256 over cluster and name; never 0. */
uint64_t replica_node_id(const char *cluster, const char *name);

/* What replica_pass sends: an operator's request to the leader, the leader's answer, or the
 * leader's list of incidents for which it has raised alarms. */
enum replica_passed { REPLICA_REQUEST, REPLICA_ANSWER, REPLICA_INCIDENTS };

struct replica_callbacks {
    void *context;
    /* After each command, in log order, on every node. Not during a restore. `proposed_ms`:
     * CLOCK_BOOTTIME when this process proposed it; 0: another one did, or in an earlier term. */
    void (*on_applied)(void *context, uint64_t index, const struct command *command,
                       enum core_error result, uint64_t proposed_ms);
    /* `leads` is true once this node has applied the barrier and the command LEADER of its own
     * term, and so may act as the leader. It is false when that leadership ends. The calls
     * alternate, beginning with true. */
    void (*on_leadership)(void *context, bool leads, uint64_t term);
    /* Called on the leader with the report of any node, including its own. The report is valid
     * only during the call. */
    void (*on_report)(void *context, const struct report *report);
    /* The leader's answer to a report that asked for leases. Valid during the call. */
    void (*on_lease)(void *context, const struct lease_answer *answer);
    /* What another node sent by replica_pass. Valid during the call. */
    void (*on_passed)(void *context, uint64_t from, enum replica_passed kind, const uint8_t *bytes,
                      size_t size_bytes);
    /* The link to that node broke: what was passed to it may be lost, and so may its answers. */
    void (*on_link_lost)(void *context, uint64_t id);
    /* A snapshot has replaced the whole state. Discard whatever was derived from the old state.
     * `was_damaged` says whether the old state had been found damaged. */
    void (*on_restored)(void *context, bool was_damaged);
    /* Called at most once, when the replica has failed (see the top of this file). */
    void (*on_failed)(void *context, const struct error *error);
    /* The report of the node that this one follows. May be NULL. Valid during the call. */
    void (*on_leader_report)(void *context, const struct report *report);
    /* On the leader: that node's state is damaged, so its last report is worthless. May be NULL. */
    void (*on_peer_damaged)(void *context, uint64_t id);
};

struct replica_options {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    const char *directory, *cluster, *node, *region;
    struct replica_peer peers[NODE_MAX]; /* all nodes, this one included; the same everywhere */
    uint32_t peer_count;
    struct tls_identity *identity; /* the caller's; outlives the replica */
    const char *listen_host;       /* IP literal */
    uint16_t listen_port;
    uint32_t heartbeat_ms, election_ms;
    uint32_t snapshot_threshold; /* log entries; 0: REPLICA_SNAPSHOT_THRESHOLD */
    const char *version;         /* of the software, for the hello */
    uint32_t feature_level;      /* highest that this software supports */
    bool is_trial;               /* opens its port, but makes no link (replica/trial.h) */
    struct replica_callbacks callbacks;
    struct replica_transport *transport; /* NULL: TLS links (net/peers.h). Else the caller's own,
                                            for tests and simulation */
};

/* Makes the first data directory of a node of a new group: meta, and a log whose first entry is the
 * list of voters. Every node of the new group runs it once, with the same peers. Refuses a
 * directory that isn't empty (ERROR_EXISTS). It makes the directory when it is missing. */
enum error_code replica_bootstrap(const char *directory, const char *cluster, const char *node,
                                  const struct replica_peer *peers, uint32_t peer_count,
                                  struct error *error);

/* Makes an empty data directory of a node that joins a group which already runs and has it in its
 * list of voters, under a name that the group has never seen with another disk. The leader sends it
 * everything. Refuses as replica_bootstrap does. */
enum error_code replica_prepare_join(const char *directory, const char *cluster, const char *node,
                                     struct error *error);

/* Locks and checks the directory, raises the boot number durably. Nothing runs yet. Copies what it
 * needs of `options` but clock, entropy, identity and transport. */
enum error_code replica_create(const struct replica_options *options, struct replica **ret_replica,
                               struct error *error);

/* Loads log and snapshot (on_restored may be called), listens, and takes part. After a failure
 * call replica_stop. */
enum error_code replica_start(struct replica *replica, struct error *error);

/* Begins to write a snapshot, unless the newest one is current, the state is in doubt or below the
 * floor, or the disk is full. Don't call this from one of the replica's callbacks. */
void replica_take_snapshot(struct replica *replica);
bool replica_is_writing_snapshot(const struct replica *replica);

/* Ends everything and frees the replica; `closed` (may be NULL) is called once, from the loop,
 * after every pending callback has had its call. Allowed at any time after replica_create, once. */
void replica_stop(struct replica *replica, void (*closed)(void *context), void *context);

/* Called once per proposal, and never before replica_propose returned:
 * ERROR_OK: applied with `result` at `index`. ERROR_NOT_LEADER, ERROR_LIMIT (too big, or too many
 * pending), ERROR_INVALID (can't be encoded), ERROR_UNAVAILABLE (no room for it now): it was not
 * proposed. ERROR_UNKNOWN: it may yet be applied (leadership lost, stop). */
typedef void (*replica_proposed_cb)(void *context, enum error_code error, enum core_error result,
                                    uint64_t index);

/* All proposals of one loop iteration share one entry. The replica puts the term in; the caller's
 * `command` may go when the call has returned. Allowed from the callbacks. */
void replica_propose(struct replica *replica, const struct command *command,
                     replica_proposed_cb callback, void *context);

/* ERROR_OK: every command committed before the call is applied here, and this node led throughout,
 * so that a read is linearizable. Else ERROR_NOT_LEADER or ERROR_UNKNOWN. Called once, not before
 * replica_barrier returned. */
typedef void (*replica_barrier_cb)(void *context, enum error_code error);
void replica_barrier(struct replica *replica, replica_barrier_cb callback, void *context);

/* Hands the leadership to node `id`. If `id` is 0, the linked peer with the most of the log is
 * chosen. The callback gets ERROR_OK once that node has taken over, or ERROR_NOT_LEADER,
 * ERROR_NOT_FOUND or ERROR_TIMEOUT. Until then, proposals get ERROR_NOT_LEADER. */
typedef void (*replica_transfer_cb)(void *context, enum error_code error);
void replica_transfer(struct replica *replica, uint64_t id, replica_transfer_cb callback,
                      void *context);

/* Changes who belongs to the group, one node at a time; on the leader. An added node gets no vote
 * until it has the whole log: the leader sees to that, whoever leads by then. NODES follows the
 * members. False, and no callback: a change or a transfer is under way. ERROR_OK: committed.
 * ERROR_NOT_LEADER; ERROR_EXISTS, ERROR_NOT_FOUND (add: it isn't among the options' peers);
 * ERROR_UNKNOWN: it may yet be committed. */
typedef void (*replica_change_cb)(void *context, enum error_code error);
bool replica_add(struct replica *replica, uint64_t id, replica_change_cb callback, void *context);
bool replica_remove(struct replica *replica, uint64_t id, replica_change_cb callback,
                    void *context);

/* Sends the report to the leader, without a guarantee of delivery. A newer report replaces one
 * that is still waiting. If this node leads, on_report is called later from the loop. */
void replica_send_report(struct replica *replica, const struct report *report);

/* On the leader: to every other node (on_leader_report). Best effort. */
void replica_spread_report(struct replica *replica, const struct report *report);

/* Sends the answer to the other node that asked for leases, without a guarantee of delivery. */
void replica_send_lease(struct replica *replica, uint64_t id, const struct lease_answer *answer);

/* To another node; its on_passed gets it. ERROR_UNAVAILABLE: there is no link. ERROR_OK: on its
 * way, and lost if the link breaks (on_link_lost). */
enum error_code replica_pass(struct replica *replica, uint64_t id, enum replica_passed kind,
                             const void *bytes, size_t size_bytes);

/* Never NULL; changes in place. */
const struct state *replica_state(const struct replica *replica);

/* Builds the state after all entries that the log had at the start, committed or not. That state
 * may be shown, but never acted on. The caller frees it. *ret_state is NULL if replica_state is
 * at least as new, or if a leader has replaced some of those entries. ERROR_CORRUPT: the state
 * is damaged. */
enum error_code replica_read_loaded(struct replica *replica, struct state **ret_state,
                                    struct error *error);

/* SHA-256 of the canonical encoding of the state right after command `*ret_index` (0: none yet).
 * Cached until the state changes. */
void replica_digest(struct replica *replica, uint64_t *ret_index, uint8_t digest[32]);

/* On the leader: returns true if the nodes' states differed after command *ret_index, and no
 * majority agrees. */
bool replica_find_difference(struct replica *replica, uint64_t *ret_index);

/* Uses a renewed certificate or revocation list for new links. Closes the links whose peers
 * aren't valid under the new identity. */
void replica_set_identity(struct replica *replica, struct tls_identity *identity);

enum replica_role { REPLICA_UNAVAILABLE, REPLICA_FOLLOWER, REPLICA_CANDIDATE, REPLICA_LEADER };

enum replica_member { REPLICA_STRANGER, REPLICA_JOINING, REPLICA_VOTER };

struct replica_peer_status {
    uint64_t id;
    const struct replica_peer *config; /* valid until control returns to the event loop */
    enum replica_member member;
    bool up;                  /* a link that passed its handshake; true for the node itself */
    uint64_t match_log_index; /* while leading; 0: not known */
    /* Why the link is down (peers_link_error), or NULL. Valid until the replica stops. */
    const struct error *link_error;
};

struct replica_status {
    enum replica_role role; /* Raft's; acting needs `leads` */
    bool leads;
    bool caught_up;  /* a leader is known, and everything that it told us to be committed is applied
                      */
    bool is_damaged; /* the state must not be used; it is empty or wrong */
    bool is_told_removed; /* a peer refuses this node because it was removed from the group */
    uint64_t id, term, leader_id; /* leader_id 0: not known */
    uint64_t boot;
    uint8_t storage[16];
    uint64_t last_log_index, applied_log_index;
    uint64_t durable_log_index; /* on this node's disk; an entry may be applied before it is */
    uint64_t applied_index;     /* core's */
    uint64_t quorum_contact_ms; /* CLOCK_BOOTTIME; leader: when a majority last answered; others:
                                   when the leader was last heard. 0: never since the start */
    uint32_t pending_count;     /* proposals without outcome */
    struct replica_peer_status peers[NODE_MAX]; /* in the order of the options */
    uint32_t peer_count;
};

void replica_read_status(struct replica *replica, struct replica_status *ret_status);

/* Returns whether this node was bootstrapped with other members than the group has. Raft never
 * notices that, because it compares only the index and the term of the logs' first entries. */
bool replica_has_other_members(const struct replica *replica);

/* Returns whether the disk lacks room for another log segment. An idle node keeps running then,
 * but a node that has to write may stop. */
bool replica_disk_is_full(const struct replica *replica);

/* Adds to options->peers those that an earlier process of this node has learned (learned.c). */
void replica_add_learned_peers(struct replica_options *options);

/* Fails if a newer group has told the node with this data directory to stay stopped. */
enum error_code replica_check_is_wanted(const char *directory, struct error *error);
/* If a person has started such a node again, returns the newer group's incarnation, until this
 * group has taken a service back. Otherwise returns 0. */
uint64_t replica_told_incarnation(const struct replica *replica);

#endif
