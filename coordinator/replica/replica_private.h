/* What the files of this module share: struct replica, and the functions of each file.
 *
 *   replica.c      creating, starting, stopping and failing; the work in each turn of the loop
 *   raft_io.c      libraft's access to the disk and the network
 *   small_writes.c the term, the vote and the marks, which another thread stores
 *   receive.c      checks of incoming messages; reports and leases
 *   guards.c       corrections of messages that libraft would handle wrongly
 *   heap.c         libraft's allocator
 *   machine.c      libraft's access to the state: apply, snapshot, restore
 *   audit.c        comparing the nodes' states
 *   repair.c       replacing a damaged state with the leader's
 *   stored_snapshots.c  extra snapshots, and snapshots that go bad on this node's disk
 *   vote.c         the check of the stored term and vote
 *   proposals.c    the queues of proposals and barriers
 *   transfer.c     handing the leadership over
 *   members.c      nodes that join and leave
 *   leadership.c   the beginning and end of a term as leader; early elections
 *   hello.c        which peers are accepted, and what a refusal means for this node
 *   outsiders.c    what newcomers and removed nodes may do
 *   rollback.c     peers whose data directory was restored from an older copy
 *   watch.c        disk failures that libraft doesn't report
 *   status.c       the status that other modules read
 *
 * libraft works in the loop's poll, timer and thread pool callbacks. Our prepare and check handles
 * then run take_turn (replica.c), which does the work that isn't safe inside those callbacks. */
#ifndef REPLICA_REPLICA_PRIVATE_H
#define REPLICA_REPLICA_PRIVATE_H

#include <raft.h>
#include <raft/uv.h>
#include <sys/queue.h>
#include <uv.h>

#include "base/buffer.h"
#include "mark.h"
#include "replica/replica.h"
#include "replica/transport.h"
#include "snapshot.h"
#include "storage.h"
#include "wire.h"

#define WATCH_INTERVAL_MS 100
#define LOADED_NODE_MAX 64
#define SEGMENT_KIB (8 * 1024) /* raft_uv's size of a segment; io.capacity counts KiB */
#define CONTAINER_OF(pointer, type, member)                                                        \
    ((type *)(void *)((char *)(pointer) - offsetof(type, member)))

/* A proposal, from replica_propose to its callback. */
struct proposal {
    TAILQ_ENTRY(proposal) link;
    struct buffer bytes; /* the encoded command */
    bool internal;       /* the replica's own, allowed before leadership is announced */
    uint64_t term;       /* that is in it */
    uint64_t proposed_ms;
    replica_proposed_cb callback;
    void *context;
    enum error_code code; /* once it is done */
    enum core_error result;
    uint64_t index;
};
TAILQ_HEAD(proposal_list, proposal);

/* Proposals that share an entry. */
struct batch {
    TAILQ_ENTRY(batch) link;
    struct raft_apply request;
    struct replica *replica;
    uint64_t number, term;
    bool applied;
    struct proposal_list proposals;
};
TAILQ_HEAD(batch_list, batch);

/* Readers that share a barrier entry. */
struct reader {
    TAILQ_ENTRY(reader) link;
    replica_barrier_cb callback;
    void *context;
    enum error_code code;
};
TAILQ_HEAD(reader_list, reader);

struct barrier {
    TAILQ_ENTRY(barrier) link;
    struct raft_barrier request;
    struct replica *replica;
    struct reader_list readers;
};
TAILQ_HEAD(barrier_list, barrier);

/* Something that waits for a batch of small writes. `resume` is called exactly once, also if the
 * replica has become mute meanwhile. */
struct waiter;
typedef void (*waiter_cb)(struct replica *replica, struct waiter *waiter);
struct waiter {
    TAILQ_ENTRY(waiter) link;
    uint64_t batch; /* its number, from 1 */
    waiter_cb resume;
};
TAILQ_HEAD(waiter_list, waiter);

struct small_batch {
    bool stores_term, stores_vote, lowers_mark, stores_peer_marks, measures_room;
    raft_term term;
    raft_id vote;
    uint64_t lowest_mark, high_water; /* the mark is lowered to the first, and then raised */
    uint64_t peer_marks[SLOTS_WORD_MAX];
    /* The results. A failure sets either the first two, or `error`. */
    const char *failure;
    int raft_code;
    struct error error;
    uint64_t free_bytes;
};

struct small_writes {
    struct small_batch wanted, under_way;
    bool is_wanted;
    uv_work_t work;
    uint64_t begun_count, ended_count, begun_ms;
    uint64_t safeguard_batch;    /* the number of the last batch with a safeguard */
    struct waiter_list held;     /* messages and changes of the log, behind a safeguard */
    struct waiter_list unmarked; /* finished writes of the log, which the mark must cover */
    void (*on_drained)(struct replica *replica);
    raft_term stored_term;
    uint64_t high_water; /* the log is durable up to here; the file follows */
    uint64_t free_bytes; /* UINT64_MAX: unknown */
};

/* A request of libraft to append to the log. It exists while raft_uv works on it. If it fails,
 * it stays until the replica closes. */
struct append {
    TAILQ_ENTRY(append) link;
    struct raft_io_append request; /* raft_uv's */
    struct raft_io_append *outer;  /* the library's */
    raft_io_append_cb callback;
    struct replica *replica;
    struct waiter waiter;
    const struct raft_entry *entries;
    unsigned count;
    uint64_t last_index, generation, begun_ms;
    bool withheld, refused, finished;
};
TAILQ_HEAD(append_list, append);

struct snapshot_put {
    struct raft_io_snapshot_put request, *outer;
    raft_io_snapshot_put_cb callback;
    struct waiter waiter;
    const struct raft_snapshot *snapshot;
    unsigned trailing;
    uint64_t index, begun_ms;
    size_t size_bytes;
    bool installs, active, withheld;
};

struct snapshot_get {
    struct raft_io_snapshot_get request, *outer;
    raft_io_snapshot_get_cb callback;
    struct replica *replica;
};

/* A snapshot as this node has loaded or written it. */
struct stored_snapshot {
    uint64_t log_index; /* 0: none */
    uint8_t hash[SNAPSHOT_HASH_BYTES];
};

/* A message on its way out; the library's request completes when its last part has. */
struct outgoing {
    TAILQ_ENTRY(outgoing) link;
    struct raft_io_send *request;
    raft_io_send_cb callback;
    struct replica *replica;
    struct waiter waiter;
    struct raft_message message; /* what it points to is libraft's, until the callback */
    raft_term term;              /* this node's, when libraft gave the message */
    uint32_t parts_left;
    int status;
    uint64_t snapshot_to; /* 0: no snapshot */
};
TAILQ_HEAD(outgoing_list, outgoing);

/* The most that another node has reported to have on its disk (rollback.c). */
struct peer_mark {
    /* The UUID of the data directory that these values are about. */
    uint8_t storage[STORAGE_UUID_BYTES];
    uint64_t boot, term, held;
};

struct peer {
    struct replica_peer config;
    bool up;
    uint64_t down_ms; /* since when the link is known to be down, or 0 (claims.c) */
    /* The log index of the members whose addresses were sent over the present link, or 0. */
    uint64_t told_members_index;
    uint32_t feature_level; /* the highest that it supports, by its last HELLO, or 0 */
    /* On the leader, when this peer last answered in this term. */
    uint64_t contact_ms;
    uint64_t complaint_ms, complaint_count; /* rate limit of the log */
    /* When this leader last sent the peer a snapshot in this term, or 0. */
    uint64_t snapshot_sent_ms;
    bool snapshot_lost; /* that snapshot can't have arrived */
    /* The peer's storage UUID according to our log, committed or not; zeros if the log has none. */
    uint8_t storage[STORAGE_UUID_BYTES];
    struct peer_mark mark;
    uint64_t boot;        /* by the HELLO of its present link */
    uint64_t incarnation; /* by the HELLO of its last link */
    /* The peer's log reaches at least this far, or 0 if it has no log of this group (outsiders.c).
     */
    uint64_t shown_log_index;
    /* The boot number under which the peer showed a lower term than before, or 0. */
    uint64_t refused_boot;
    bool says_we_were_removed; /* in its last refusal, and no link has come up since */
    bool went_back;            /* it was refused for lost data, and hasn't been accepted since */
    struct wire_note told;     /* the last note sent to it over the present link */

    /* What the leader knows of the peer's state (audit.c, repair.c). */
    bool is_asked, is_damaged;
    bool needs_snapshot; /* libraft has tried to send it one, and it has shown no state since */
    struct wire_audit answer;
    uint64_t repaired_ms, recorded_ms; /* the last state sent, and the last DAMAGE; 0: none */
    uint64_t unrecorded_index;         /* for the DAMAGE that is due; 0: none */
};

/* How far a node trusts its own state. */
enum trust {
    TRUST_PROVEN,   /* it comes from data with checksums, or other nodes have the same */
    TRUST_UNPROVEN, /* it comes from a snapshot without a checksum */
    TRUST_DAMAGED
};

/* The leader's comparison of the nodes' states. */
struct audit {
    struct wire_audit question; /* the newest of this term */
    uint64_t index;             /* core's, at that entry */
    uint64_t began_ms;
    uint64_t next_ms; /* unless an answer comes, nothing needs doing before this time */
    bool has_passed;  /* an audit of this term has allowed the leader to act */
    bool is_disputed; /* states differ, and no majority agrees */
};

enum leadership_phase {
    LEADERSHIP_NONE,
    LEADERSHIP_BARRIER,  /* the barrier of our term is under way */
    LEADERSHIP_PROPOSE,  /* it is applied: NODES and LEADER are to be proposed (again) */
    LEADERSHIP_PROPOSED, /* they are under way */
    LEADERSHIP_APPLIED,  /* LEADER is applied; the audit or the feature level is awaited */
    LEADERSHIP_ANNOUNCED
};

struct leadership {
    enum leadership_phase phase;
    uint64_t term;
    uint64_t retry_ms; /* the next command that begins the term isn't proposed before this time */
};

/* In TRANSFER_LEVEL, the next leader is still catching up with the log. In TRANSFER_RAFT,
 * libraft is handing the leadership over. */
enum transfer_phase { TRANSFER_NONE, TRANSFER_LEVEL, TRANSFER_RAFT };
enum stop_phase { STOP_NO, STOP_WANTED, STOP_CLOSING };

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): by subject, and there is only one */
struct replica {
    /* as given */
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    char cluster[NAME_SIZE], node[NAME_SIZE], region[NAME_SIZE];
    char version[PEERS_VERSION_SIZE];
    uint32_t heartbeat_ms, election_ms, snapshot_threshold, feature_level;
    struct replica_callbacks callbacks;
    struct peer peers[NODE_MAX];
    uint32_t peer_count;
    uint64_t id;
    struct replica_transport *transport;
    struct replica_transport *own_transport; /* made here: freed here */

    struct storage storage;
    /* Once the log is loaded, only the thread of small_writes.c writes these two. */
    struct mark mark;
    struct slots peer_marks, vote;
    struct state *state;

    /* libraft */
    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    struct raft_uv_transport no_transport; /* raft_uv wants one */
    /* A copy of `io` from before replica_io_override. Only its function pointers are used: they are
     * raft_uv's own functions, which ours call. */
    struct raft_io disk;
    bool io_made, raft_made, started;
    uint64_t started_ms;
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    raft_io_close_cb io_closed;

    /* disk requests (raft_io.c, watch.c) */
    struct small_writes writes;
    struct append_list appends, refused;
    struct snapshot_put put;
    uint64_t next_index; /* of the next entry to append */
    /* The last index and term of the snapshot that is being sent. The index is 0 otherwise. */
    uint64_t read_snapshot_index, read_snapshot_term;
    bool read_snapshot_is_bad; /* that snapshot isn't what this node has written */
    uint64_t truncations; /* counts truncations; an append from before one doesn't raise the mark */
    uint64_t pool_empty_since_ms, measure_at_ms;
    bool lacked_room;            /* the disk has been full since raft_uv began to need a segment */
    struct wire_part part;       /* scratch */
    struct outgoing_list unsent; /* messages that weren't sent; the next turn completes them */
    uint64_t outgoing_count;

    /* loaded.c */
    struct buffer loaded;         /* the entries behind the snapshot, as they were at the start */
    uint64_t loaded_log_index;    /* where the log ended then */
    uint64_t loaded_incarnation;  /* as that log proves it, or 0 (hello.c) */
    struct claim loaded_claim;    /* of the state after that log, once it was needed */
    uint64_t told_incarnation;    /* storage_read_successor */
    uint64_t saved_members_index; /* the log index of the members in the file `peers`, or 0 */

    /* The commands NODES in the log that was loaded at the start (outsiders.c). */
    uint64_t loaded_nodes_log_index;           /* of the last one, or 0 */
    uint64_t loaded_node_ids[LOADED_NODE_MAX]; /* of every node that one of them names */
    uint32_t loaded_node_count;

    /* the snapshot that must wait (guards.c) */
    bool has_held;
    struct raft_message held;
    uint64_t heard_term, heard_leader, heard_commit; /* of the leader, last */
    uint64_t heard_ms; /* from a leader; or, as the leader, from a majority */

    /* proposals.c */
    uint64_t proposer, batch_count;
    struct proposal_list queued, done;
    struct batch_list batches; /* entries under way */
    struct reader_list waiting, read;
    struct barrier_list barriers;
    uint32_t pending_count; /* of the callers' proposals */

    /* members.c */
    struct raft_change change;
    /* change_raft: libraft is making a change. change_done: its callback is due. */
    bool change_raft, change_done;
    replica_change_cb change_callback; /* NULL: nobody waits */
    void *change_context;
    enum error_code change_code;
    uint64_t promote_ms, nodes_ms; /* the earliest times of the next promotion and the next NODES */
    bool nodes_proposed;

    /* transfer.c */
    struct raft_transfer transfer;
    uint64_t heir;
    replica_transfer_cb transfer_callback; /* NULL: none under way */
    void *transfer_context;
    enum error_code transfer_code;
    enum transfer_phase transfer_phase;
    uint64_t transfer_end_ms;
    bool transfer_done;
    uint64_t gave_up_ms; /* when replica_give_up_lead last began a transfer; 0: never */
    /* The leader's own report, kept for its callback on_report. NULL before the first. */
    struct report *own_report;
    bool has_own_report;
    struct report *received_report;

    struct leadership leadership;
    struct raft_barrier own_barrier;
    bool own_barrier_active;
    uint32_t internal_count;   /* the replica's own proposals that haven't ended */
    unsigned short seen_state; /* the role and term that were last logged */
    uint64_t seen_term;

    /* the hastened election (leadership.c) */
    uint64_t lost_leader; /* the leader whose link broke, or 0 */
    uint32_t hasten_count;

    /* machine.c */
    bool has_digest;
    uint64_t digest_index;
    uint8_t digest[32];
    uint64_t snapshot_retry_index;

    uint64_t changed_log_index; /* of the last entry with commands, or of the restored snapshot */
    bool is_alone;              /* at the start, this node was the only voter */

    /* audit.c, repair.c */
    enum trust trust;
    struct audit audit;
    struct wire_audit question; /* from a leader */
    uint64_t asked_by;          /* 0: no question is open */
    struct buffer replacement;  /* the leader's state, until the log here has reached its entry */
    uint64_t replacement_log_index;

    struct stored_snapshot stored[2]; /* the newest first (stored_snapshots.c) */

    /* failing and stopping */
    bool failed, failure_told;
    struct error failure;
    struct error start_error; /* the real reason when a callback makes raft_start fail */
    enum stop_phase stop;
    void (*closed)(void *);
    void *closed_context;
    uint32_t handles_open;

    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle; /* active: don't sleep, a turn is due */
    uv_timer_t watch_timer, hasten_timer;
};

/* replica.c */
void replica_wake(struct replica *replica); /* a turn is due now */
void replica_fail(struct replica *replica, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
struct peer *replica_find_peer(struct replica *replica, uint64_t id);
static inline bool replica_is_mute(const struct replica *replica) {
    return replica->failed || replica->stop == STOP_CLOSING;
}
/* Returns whether the replica has failed, or has been asked to stop. It then begins no new work. */
static inline bool replica_is_ending(const struct replica *replica) {
    return replica->failed || replica->stop != STOP_NO;
}
/* Returns the ID of the leader as libraft knows it, or 0 if no leader is known. */
uint64_t replica_known_leader(struct replica *replica);
/* Checks the names of the cluster and of this node. */
enum error_code replica_check_names(const char *cluster, const char *node, struct error *error);
/* Like replica_check_names, and also checks the list of peers, which must include this node. */
enum error_code replica_check_peers(const char *cluster, const char *node,
                                    const struct replica_peer *peers, uint32_t peer_count,
                                    struct error *error);
/* Converts an error code and text of libraft into our error. */
enum error_code replica_raft_error(struct error *error, int code, const char *words);
/* Like replica_raft_error, for a failed raft_init. Adds what the directory or the machine needs. */
enum error_code replica_unusable_directory(struct error *error, int code, const char *words,
                                           const char *directory);
/* Returns libraft's text about a failed write, or advice instead if the cause is known. */
const char *replica_disk_words(const char *words);

/* raft_io.c */
void replica_io_override(struct replica *replica);
void replica_io_complete_unsent(struct replica *replica);
void replica_io_free_refused(struct replica *replica); /* raft_uv is closed */
bool replica_votes_alone(const struct raft_configuration *configuration, uint64_t id);
void replica_no_transport_init(struct raft_uv_transport *transport);
/* Fails the replica because raft_uv has returned `code`. */
void replica_fail_disk(struct replica *replica, const char *doing, int code);

/* small_writes.c */
void replica_writes_init(struct replica *replica);
void replica_store_term(struct replica *replica, raft_term term);
void replica_store_vote(struct replica *replica, raft_id vote);
/* Call this before the entries after `index` are removed. */
void replica_lower_mark(struct replica *replica, uint64_t index);
/* Calls `resume` when the file high-water has `index` or more. Waiters keep their order. */
void replica_raise_mark(struct replica *replica, uint64_t index, struct waiter *waiter,
                        waiter_cb resume);
void replica_store_peer_marks(struct replica *replica, const uint64_t words[]);
void replica_measure_room(struct replica *replica);
/* Calls `resume` when every term, vote and lower mark so far is durable, which may be at once.
 * Waiters keep their order. */
void replica_after_safeguards(struct replica *replica, struct waiter *waiter, waiter_cb resume);
/* Begins the next batch, if something is wanted and no batch is under way. */
void replica_begin_writes(struct replica *replica);
bool replica_is_writing(const struct replica *replica);
/* For a closing replica: calls back when everything is written, and no waiter is left. */
void replica_drain_writes(struct replica *replica, void (*on_drained)(struct replica *replica));

/* receive.c */
/* Sends a message that is not one of Raft's. The message is lost if the link is down or breaks. */
void replica_send(struct replica *replica, uint64_t id, enum peers_message type, const void *bytes,
                  size_t size_bytes);
void replica_on_message(uint64_t id, enum peers_message type, const uint8_t *payload,
                        size_t size_bytes, void *context);
/* Returns why a correct peer can't have sent this message, given this node's state. Returns NULL
 * if the message is plausible. */
const char *replica_find_impossible(struct replica *replica, const struct raft_message *message,
                                    uint64_t from);

/* guards.c */
/* Gives a message to libraft, after the corrections of guards.c. Takes over the message's
 * memory. */
void replica_deliver(struct replica *replica, struct raft_message *message);
void replica_deliver_held(struct replica *replica);
void replica_drop_held(struct replica *replica);
void replica_deliver_own_report(struct replica *replica); /* in receive.c */

/* heap.c */
/* Makes a failed allocation inside libraft end the process, which then starts again from its
 * disk. libraft 0.22.1 can't handle such a failure (legacy.c): it frees an entry twice, keeps it
 * in its list of terms, and omits messages. Large buffers that we allocate for libraft come from
 * malloc, and their failure is an ordinary error. */
void replica_heap_set(void);

/* machine.c */
void replica_machine_init(struct replica *replica);
/* Takes note of the commands NODES in an entry that was loaded from disk. */
void replica_note_entry(struct replica *replica, uint64_t log_index,
                        const struct raft_buffer *entry);
/* Decodes the entry's commands, in their order, up to the first that can't be decoded. */
enum error_code replica_each_command(const struct raft_buffer *entry,
                                     void (*visit)(void *context, const struct command *command),
                                     void *context, struct error *error);

/* Replaces the state with a snapshot's. Returns false if the snapshot can't be read. The replica
 * has then failed, or its state is damaged. */
bool replica_restore_state(struct replica *replica, const void *bytes, size_t size_bytes);

/* audit.c */
/* Returns whether this node may report to the leader, and show its state as the group's. */
bool replica_trusts_state(struct replica *replica);
/* Answers the leader's question if the log has reached its entry. Call this before the state
 * changes. */
void replica_answer_audit(struct replica *replica);
/* On the leader: draws the conclusions from the answers, and asks again when that is due. */
void replica_run_audit(struct replica *replica);
void replica_reset_audit(struct replica *replica); /* a term as leader begins or ends */
void replica_forget_answer(struct replica *replica, struct peer *peer);
bool replica_may_send_snapshot(struct replica *replica);
void replica_receive_audit(struct replica *replica, struct peer *peer,
                           const struct wire_audit *audit);

/* repair.c */
void replica_distrust_state(struct replica *replica, const char *why);
void replica_receive_state(struct replica *replica, const struct wire_state *state);
/* Takes the leader's state if the log has reached its entry. Call this before the next entry is
 * applied. */
void replica_take_replacement(struct replica *replica);
/* On the leader: the peer's state is damaged, so its reports don't count. */
void replica_note_damaged_peer(struct replica *replica, struct peer *peer);
/* Sends the leader's state to a damaged peer. Call this until the peer has the right state. */
void replica_repair_peer(struct replica *replica, struct peer *peer);
/* Proposes DAMAGE for the peer's last repair, as soon as this leader may act. */
void replica_record_repair(struct replica *replica, struct peer *peer);

/* stored_snapshots.c */
/* The stored snapshots hold a damaged state: never sends them, and renews the newest. */
void replica_discard_snapshots(struct replica *replica);
void replica_remember_snapshot(struct replica *replica, const struct raft_snapshot *snapshot);
/* Has libraft take a snapshot as soon as an entry follows the last one. */
void replica_renew_snapshot(struct replica *replica);
/* The same for a snapshot that the node can do without, so only where it does no harm. */
void replica_offer_snapshot(struct replica *replica);
/* Returns whether a snapshot from the disk is as it was written. If not, has it renewed. */
bool replica_check_stored_snapshot(struct replica *replica, const struct raft_snapshot *snapshot);

/* vote.c */
/* Opens the file `vote`, and checks what libraft has loaded. `log_term` is the last entry's. */
enum error_code replica_check_vote(struct replica *replica, raft_term term, raft_id vote,
                                   raft_term log_term, struct error *error);
/* Call this after libraft has stored the term or the vote. */
enum error_code replica_copy_vote(struct replica *replica, raft_term term, raft_id vote,
                                  struct error *error);

/* loaded.c */
void replica_keep_loaded(struct replica *replica, uint64_t log_index,
                         const struct raft_buffer *entry);
struct state *replica_copy_state(const struct state *state); /* NULL if memory is short */
void replica_drop_outdated_loaded(struct replica *replica);

/* proposals.c */
void replica_propose_internal(struct replica *replica, const struct command *command,
                              replica_proposed_cb callback, void *context);
void replica_flush(struct replica *replica);
void replica_complete(struct replica *replica);
void replica_cancel_queued(struct replica *replica);
void replica_abandon(struct replica *replica); /* failed: answers what is under way */
struct batch *replica_find_batch(struct replica *replica, uint64_t proposer, uint64_t number);

/* members.c */
void replica_keep_members(struct replica *replica);
void replica_complete_change(struct replica *replica);
void replica_abandon_change(struct replica *replica);
enum replica_member replica_member_of(const struct replica *replica, uint64_t id);

/* status.c */
/* The peer has answered an append of this term. */
void replica_note_answer(struct replica *replica, struct peer *peer);

/* transfer.c */
/* Hands the leadership to node `id`, or to any linked voter if `id` is 0, although it isn't
 * announced. Call this in each turn until it has worked. */
void replica_give_up_lead(struct replica *replica, uint64_t id);
void replica_pass_on(struct replica *replica);
void replica_complete_transfer(struct replica *replica);
void replica_abandon_transfer(struct replica *replica);

/* leadership.c */
void replica_observe(struct replica *replica);
void replica_lead(struct replica *replica);
void replica_on_leader_applied(struct replica *replica, const struct command *command,
                               enum core_error result);
void replica_on_link(uint64_t id, bool up, const struct peer_hello *hello, void *context);
void replica_on_hasten(uv_timer_t *timer);
void replica_resend_snapshots(struct replica *replica);

/* hello.c */
/* Remembers the storage UUIDs that a command NODES gives for the peers. This is done for the
 * whole log at the start. Otherwise a peer with an empty disk could vote before this node learns
 * which entries are committed. */
void replica_note_storage(struct replica *replica, const struct command *command);
/* Fails the replica if the state has another storage UUID for this node. The peers may have
 * accepted this node before they knew the committed UUID. */
void replica_check_own_storage(struct replica *replica);
void replica_fill_hello(struct peer_hello *hello, void *context);
enum peers_refusal replica_check_hello(const struct peer_hello *hello, struct error *reason,
                                       void *context);
void replica_on_refused(uint64_t id, enum peers_refusal refusal, const char *reason, void *context);

/* outsiders.c */
/* Call this for each command of the log that is loaded at the start. */
void replica_note_named_nodes(struct replica *replica, uint64_t log_index,
                              const struct command *command);
/* Returns whether the state or the log names node `id` as a former member. */
bool replica_has_removed(const struct replica *replica, uint64_t id);
/* Returns where the node's log ends, or 0 if the HELLO shows no log of this group. */
uint64_t replica_shown_log_index(const struct replica *replica, const struct peer_hello *hello);
bool replica_hello_is_of_removed(const struct replica *replica, const struct peer_hello *hello);
/* If this returns true, the claim must not make its node a peer. */
bool replica_claim_may_be_of_removed(struct replica *replica, uint64_t id,
                                     const struct claim *claim);
/* Returns whether this node is sure that node `id` is no member. */
bool replica_is_known_outsider(struct replica *replica, uint64_t id);
bool replica_accepts_message(struct replica *replica, uint64_t id, enum peers_message type);
/* A peer that is behind may take this node for a removed one. A quorum proves that peer wrong. */
void replica_forget_own_removal(struct replica *replica);
/* Closes the links to nodes that have turned out to be removed since their HELLO. */
void replica_unlink_removed(struct replica *replica);

/* rollback.c */
enum error_code replica_open_peer_marks(struct replica *replica, struct error *error);
/* Returns whether the peer's HELLO shows that it has lost data, and the peer must be refused for
 * that. */
bool replica_has_gone_back(struct replica *replica, const struct peer_hello *hello,
                           struct error *reason);
/* Called when the link to the peer has come up. */
void replica_greet(struct replica *replica, struct peer *peer, const struct peer_hello *hello);
/* Returns false if the peer has forgotten a term that it was in. Its message must then be
 * dropped, and its link is closed. */
bool replica_believes(struct replica *replica, struct peer *peer,
                      const struct raft_message *message);
void replica_receive_note(struct replica *replica, struct peer *peer, const struct wire_note *note);
/* Tells each linked peer this node's term and how much committed log it holds, if either has
 * risen. */
void replica_send_notes(struct replica *replica);

/* watch.c */
void replica_on_watch(uv_timer_t *timer);

/* links.c */
enum error_code links_create(const struct replica_options *options,
                             struct replica_transport **ret_transport, struct error *error);
void links_destroy(struct replica_transport *transport);
/* Calls peers_create for the node and the peers that `options` names. */
enum error_code links_create_peers(const struct replica_options *options,
                                   const struct peers_callbacks *callbacks, void *context,
                                   struct peers **ret_peers, struct error *error);

/* --- learned.c --- */

/* Makes the node that has sent the claim a peer, unless the configuration names it or it was
 * removed. */
void replica_learn_peer(struct replica *replica, const char *node, const struct claim *claim);
void replica_receive_addresses(struct replica *replica, const uint8_t *payload, size_t size_bytes);
/* Sends and saves the members' addresses, where the members have changed since. */
void replica_share_addresses(struct replica *replica);
/* Parses "NAME HOST PORT", and changes `line`. */
bool replica_parse_peer(char *line, const char *cluster, struct replica_peer *ret);

/* --- claims.c --- */

/* Returns the incarnation with which this node's group was made, or 0 if it isn't known yet. */
uint64_t replica_own_group(const struct replica *replica);
void replica_fill_claim(struct claim *claim, void *context);
void replica_on_claim(const char *node, const struct claim *claim, void *context);
/* Exchanges claims with the peers that may belong to another group, or may not know this node. */
void replica_ask_strangers(struct replica *replica);

#endif
