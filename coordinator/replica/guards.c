/* Corrects, holds back or drops valid Raft messages that libraft 0.22.1 would handle wrongly.
 * The comment of each guard says what would happen without it.
 *
 * For most guards, a mutant removes the guard and the simulator must notice. Guards whose case
 * is too rare for that, or depends on a memory address, have unit tests (test_guards.c,
 * test_votes.c). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "replica_private.h"

void replica_drop_held(struct replica *replica) {
    if (replica->has_held) {
        wire_release(&replica->held);
        replica->has_held = false;
    }
}

/* Returns true if the message is a snapshot that libraft must not get now. There are three
 * cases:
 *
 * While this node writes its own snapshot, libraft would crash on a pointer that it has just
 * cleared. So the message is held until the write ends, and a newer snapshot replaces a held
 * one.
 *
 * While another snapshot is being installed, libraft would leak memory. So the message is
 * dropped, and the leader sends it again.
 *
 * A snapshot of an older term is dropped too. libraft would answer it in the current term, with
 * success up to an uninitialized index (recv_install_snapshot.c, last_log_index). If the sender
 * leads again by then, it would count this node as having its whole log, and commit entries that
 * no majority has. */
static bool hold_snapshot(struct replica *replica, struct raft_message *message) {
    if (message->type != RAFT_INSTALL_SNAPSHOT) {
        return false;
    }
    bool is_old = message->install_snapshot.term < raft_current_term(&replica->raft);
    if (is_old || replica->raft.snapshot.installing) {
        wire_release(message);
        return true;
    }
    if (!replica->raft.legacy.snapshot_taking) {
        return false;
    }
    replica_drop_held(replica);
    replica->held = *message;
    replica->has_held = true;
    LOG_EVENT(SNAPSHOT_HELD, LOG_U64("log_index", message->install_snapshot.last_index));
    return true;
}

void replica_deliver_held(struct replica *replica) {
    if (!replica->has_held || replica->raft.legacy.snapshot_taking || replica_is_mute(replica)) {
        return;
    }
    struct raft_message message = replica->held;
    replica->has_held = false;
    /* This node may have become the leader of the message's term while the message was held. */
    if (replica_find_impossible(replica, &message, message.server_id) != NULL) {
        wire_release(&message);
    } else if (!hold_snapshot(replica, &message)) {
        replica->receive(&replica->io, &message);
    }
}

/* Keeps the commit index from falling. If the leader's commit index is higher than its own,
 * libraft sets its own to min(leader's, last entry of this message). That may be lower than
 * before, and an assertion then ends the process. This happens with heartbeats to a follower
 * that is being sent a snapshot, because they refer to the snapshot's last index. Such a message
 * says nothing new about what is committed here. */
static void keep_commit_index(struct replica *replica, struct raft_message *message) {
    struct raft_append_entries *args = &message->append_entries;
    raft_index commit_index = raft_commit_index(&replica->raft);
    if (message->type == RAFT_APPEND_ENTRIES && args->leader_commit > commit_index &&
        args->prev_log_index + args->n_entries < commit_index) {
        args->leader_commit = commit_index;
    }
}

static void drop_entries(struct raft_message *message) {
    wire_release(message);
    message->append_entries.entries = NULL;
    message->append_entries.n_entries = 0;
}

/* Removes from a message the entries that this node's snapshot already covers. That is safe,
 * because those entries are committed, and so equal the leader's. It avoids two faults of
 * libraft 0.22.1:
 *
 * libraft takes an entry from before the start of its log for a new one, and appends it at the
 * end (replication.c, checkConflictingEntries). A leader with the whole log may send such
 * entries to a node that has joined, written a snapshot, and then lost its link.
 *
 * libraft also refuses the entries that directly follow the last entry removed from its log,
 * because it has forgotten that entry's term. If it had acknowledged that entry, the leader
 * fails an assertion (progress.c, progressMaybeDecrement). */
static void skip_compacted(struct replica *replica, struct raft_message *message) {
    const struct raft_trail *trail = &replica->raft.trail;
    struct raft_append_entries *args = &message->append_entries;
    if (message->type != RAFT_APPEND_ENTRIES || args->prev_log_index > trail->offset ||
        args->prev_log_index >= trail->snapshot.index) {
        return;
    }
    raft_index old = trail->snapshot.index - args->prev_log_index;
    if (args->n_entries <= old) {
        drop_entries(message);
    } else {
        args->n_entries -= (unsigned)old;
        memmove(args->entries, args->entries + old, args->n_entries * sizeof args->entries[0]);
    }
    args->prev_log_index = trail->snapshot.index;
    args->prev_log_term = trail->snapshot.term;
}

/* Splits a message so that a change of the members is always the first entry of a message.
 * libraft 0.22.1 records a change under the index of the message's first entry (replication.c,
 * replicationAppend). With a wrong index, the change never counts as committed: this node
 * accepts no further change, its snapshots hold the old members, and a truncated change stays in
 * force.
 *
 * The entries from the first misplaced change on are copied into `rest`. Returns 1 if the
 * message was split, 0 if no split is needed, and -1 if memory is short. */
static int split_at_change(struct raft_message *message, struct raft_message *rest) {
    struct raft_append_entries *args = &message->append_entries;
    unsigned at = 1;
    if (message->type != RAFT_APPEND_ENTRIES || args->n_entries == 0) {
        return 0;
    }
    while (at < args->n_entries && args->entries[at].type != RAFT_CHANGE) {
        at++;
    }
    if (at == args->n_entries) {
        return 0;
    }
    struct raft_append_entries *others = &rest->append_entries;
    *rest = *message;
    others->n_entries = args->n_entries - at;
    others->prev_log_index = args->prev_log_index + at;
    others->prev_log_term = args->entries[at - 1].term;
    size_t size_bytes = 0;
    for (unsigned i = at; i < args->n_entries; i++) {
        size_bytes += args->entries[i].buf.len;
    }
    others->entries = calloc(others->n_entries, sizeof others->entries[0]);
    char *bytes = malloc(size_bytes == 0 ? 1 : size_bytes);
    if (others->entries == NULL || bytes == NULL) {
        free(others->entries);
        free(bytes);
        return -1;
    }
    void *batch = bytes;
    for (unsigned i = 0; i < others->n_entries; i++) {
        const struct raft_entry *entry = &args->entries[at + i];
        others->entries[i] = *entry;
        others->entries[i].buf.base = bytes;
        others->entries[i].batch = batch;
        memcpy(bytes, entry->buf.base, entry->buf.len);
        bytes += entry->buf.len;
    }
    args->n_entries = at;
    return 1;
}

/* Returns the term of the entry at `index`, or 0 if that entry isn't in this node's log. */
static raft_term term_of(const struct raft_trail *trail, raft_index index) {
    unsigned count = trail->front <= trail->back ? trail->back - trail->front
                                                 : trail->size - trail->front + trail->back;
    for (unsigned i = 0; i < count && index > trail->offset; i++) {
        unsigned at = (trail->front + i) % trail->size;
        if (index <= trail->records[at].index) {
            return trail->records[at].term;
        }
    }
    return index == trail->snapshot.index ? trail->snapshot.term : 0;
}

/* libraft ends the process if it lacks memory (heap.c), so adding a server can't fail here. */
static void copy_members(const struct raft_configuration *from, struct raft_configuration *to) {
    raft_configuration_init(to);
    for (unsigned i = 0; i < from->n; i++) {
        const struct raft_server *server = &from->servers[i];
        int code = raft_configuration_add(to, server->id, server->address, server->role);
        assert(code == 0);
    }
}

/* libraft remembers only one uncommitted change of the members, and a second change makes it
 * forget the first. Its snapshots would then hold the members from before both changes, and
 * truncating the second change would restore those members too.
 *
 * But a leader makes a second change only after it has committed the first (dissertation, 4.1).
 * So if our log matches the leader's up to the second change, this function marks the first as
 * committed, as loading a log does. It can't wait for the leader's commit index, because a new
 * leader may need this node to commit anything. */
static void count_first_change(struct replica *replica, const struct raft_message *message) {
    const struct raft_append_entries *args = &message->append_entries;
    struct raft *raft = &replica->raft;
    raft_index first = raft->configuration_uncommitted_index;
    bool second = message->type == RAFT_APPEND_ENTRIES && args->n_entries > 0 &&
                  args->entries[0].type == RAFT_CHANGE && first != 0 &&
                  first <= args->prev_log_index;
    if (!second || term_of(&raft->trail, args->prev_log_index) != args->prev_log_term) {
        return;
    }
    raft_configuration_close(&raft->configuration_committed);
    copy_members(&raft->configuration, &raft->configuration_committed);
    raft->configuration_committed_index = first;
    raft->configuration_uncommitted_index = 0;
}

static struct raft_server *find_own(struct raft *raft) {
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].id == raft->id) {
            return &raft->configuration.servers[i];
        }
    }
    return NULL;
}

/* Returns true for the result of a vote that arrives when this node is no longer a candidate.
 * Such a result isn't needed, and is dropped. libraft 0.22.1 would read its candidate's state to
 * tell a pre-vote from a vote (recv_request_vote_result.c), but that memory now holds a leader's
 * or follower's state, including a pointer. Depending on that address, a healthy leader might
 * take the next term and step down. */
static bool is_late_vote(const struct replica *replica, const struct raft_message *message) {
    return message->type == RAFT_REQUEST_VOTE_RESULT && replica->raft.state != RAFT_CANDIDATE;
}

/* Gives the message to libraft. For a request for a vote, this node counts as a voter during the
 * call, whatever its own configuration says (dissertation, 4.2.2).
 *
 * libraft 0.22.1 doesn't vote if its own configuration gives it no vote (election.c,
 * electionVote), and such a node never forgets a silent leader (tick.c). But the candidate may
 * count this node as a voter because of an entry that hasn't arrived here, and can't arrive
 * without a leader. A group of four with one dead node could then elect nobody. A candidate with
 * an older configuration is still refused, because its log is older. */
static void receive(struct replica *replica, struct raft_message *message) {
    struct raft *raft = &replica->raft;
    struct raft_server *own = find_own(raft);
    bool lends = message->type == RAFT_REQUEST_VOTE && own != NULL && own->role != RAFT_VOTER;
    int role = lends ? own->role : RAFT_VOTER;
    if (lends) {
        raft_time silent_ms = replica->io.time(&replica->io) - raft->election_timer_start;
        own->role = RAFT_VOTER;
        message->request_vote.disrupt_leader |= silent_ms >= raft->election_timeout;
    }
    replica->receive(&replica->io, message);
    if (lends) {
        find_own(raft)->role = role; /* a vote changes no members */
    }
}

void replica_deliver(struct replica *replica, struct raft_message *message) {
    int more;
    skip_compacted(replica, message);
    do {
        struct raft_message rest;
        more = split_at_change(message, &rest);
        if (more < 0 || replica_is_mute(replica) || is_late_vote(replica, message)) {
            /* the leader repeats lost entries; the other cases need no answer */
            wire_release(message);
            if (more > 0) {
                wire_release(&rest);
            }
            return;
        }
        count_first_change(replica, message);
        keep_commit_index(replica, message);
        if (!hold_snapshot(replica, message)) {
            receive(replica, message);
        }
        if (more > 0) {
            *message = rest;
        }
    } while (more > 0);
}
