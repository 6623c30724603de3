/* Detects a peer whose data directory was restored from an older copy, such as a snapshot of its
 * machine. Such a node has forgotten its votes and acknowledgements. It could vote twice in a
 * term, or be counted for entries that it has lost.
 *
 * So each node stores, for every peer, the highest values that the peer has shown of three
 * numbers. None of them ever falls in an intact data directory:
 *
 *   boot  is raised durably before the process sends anything (storage.c).
 *   term  is durable before a message carries it, because the message waits (small_writes.c).
 *   held  is how much of the log is committed and on the peer's disk (struct wire_note). Committed
 *         entries are never truncated, and an installed snapshot reaches beyond them.
 *
 * A peer that shows a lower value must have an older directory, so no healthy node is refused.
 * These cases could look similar, and are excluded:
 *
 *   - Uncommitted entries may be truncated or lost, so they don't count as held. Nor does the
 *     leader's commit index, which may be ahead of the leader's own disk.
 *   - A snapshot may be composed in one term and sent in a later one, and the answer to a pre-vote
 *     carries the candidate's term. So neither message shows its sender's term.
 *   - A HELLO is never older than the peer's other messages, because those came over the previous
 *     link, which had ended before the HELLO was written. A late HELLO on an abandoned connection
 *     may be older, but nobody receives its refusal.
 *   - For a directory with another UUID, the stored values start again at zero.
 *   - The stored values may be too low: a crash loses those that still wait for the disk, or
 *     this node's own directory may have been restored. That is harmless, because a peer may always
 *     show higher values. */
#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "replica_private.h"

#define MARKS_MAGIC UINT64_C(0x6e6f63747561504d)
#define MARK_WORDS 6                         /* id, UUID (two), boot, term, held */
#define MARKS_WORDS (PEERS_MAX * MARK_WORDS) /* unused words are zero */

static_assert(MARKS_WORDS <= SLOTS_WORD_MAX, "all peers fit into a slot");

enum error_code replica_open_peer_marks(struct replica *replica, struct error *error) {
    uint64_t words[MARKS_WORDS];
    enum error_code code = slots_open(&replica->peer_marks, replica->storage.directory,
                                      "peer-marks", MARKS_MAGIC, words, MARKS_WORDS, error);
    if (code == ERROR_CORRUPT) {
        LOG_EVENT(PEER_MARKS_LOST, LOG_TEXT("why", error->message));
        code = ERROR_OK;
    }
    for (uint32_t i = 0; i < MARKS_WORDS; i += MARK_WORDS) {
        struct peer *peer = replica_find_peer(replica, words[i]);
        if (peer != NULL) { /* else it was taken out of the configuration */
            memcpy(peer->mark.storage, &words[i + 1], sizeof peer->mark.storage);
            peer->mark.boot = words[i + 3];
            peer->mark.term = words[i + 4];
            peer->mark.held = words[i + 5];
        }
    }
    return code;
}

static void write_marks(struct replica *replica) {
    uint64_t words[MARKS_WORDS] = {0};
    uint32_t at = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        if (peer->config.id != replica->id) {
            words[at] = peer->config.id;
            memcpy(&words[at + 1], peer->mark.storage, sizeof peer->mark.storage);
            words[at + 3] = peer->mark.boot;
            words[at + 4] = peer->mark.term;
            words[at + 5] = peer->mark.held;
            at += MARK_WORDS;
        }
    }
    replica_store_peer_marks(replica, words);
}

/* Returns whether the voters that have lost no data are a majority without the peer `one`. If a
 * majority was restored from older copies, refusing each of them would leave no working group. */
static bool can_do_without(struct replica *replica, const struct peer *one) {
    const struct raft_configuration *members = &replica->raft.configuration;
    uint32_t voters = 0;
    uint32_t whole = 0;
    for (unsigned i = 0; i < members->n; i++) {
        const struct peer *peer = replica_find_peer(replica, members->servers[i].id);
        if (members->servers[i].role == RAFT_VOTER) {
            voters++;
            whole += peer != one && (peer == NULL || !peer->went_back);
        }
    }
    return 2 * whole > voters;
}

/* For a peer that has lost data: returns true if the peer must be refused. If the group needs
 * the peer for a majority, forgets the peer's stored values and returns false. */
static bool refuse(struct replica *replica, struct peer *peer) {
    peer->went_back = can_do_without(replica, peer);
    if (!peer->went_back) {
        LOG_EVENT(PEER_TAKEN_AS_IT_IS, LOG_TEXT("peer", peer->config.name));
        peer->mark.boot = peer->mark.term = peer->mark.held = 0;
        peer->refused_boot = 0;
    }
    return peer->went_back;
}

static bool is_refused(const struct peer *peer, uint64_t boot) {
    return peer->refused_boot != 0 && boot == peer->refused_boot;
}

bool replica_has_gone_back(struct replica *replica, const struct peer_hello *hello,
                           struct error *reason) {
    struct peer *peer = replica_find_peer(replica, hello->numeric_id);
    struct error what = {0};
    if (peer == NULL || memcmp(peer->mark.storage, hello->storage_uuid, STORAGE_UUID_BYTES) != 0) {
        return false;
    }
    const struct peer_mark *mark = &peer->mark;
    if (hello->last_log_index < mark->held) {
        error_fill(&what, ERROR_REFUSED,
                   "its log ends at %" PRIu64 ", and it had all up to %" PRIu64,
                   hello->last_log_index, mark->held);
    } else if (hello->boot < mark->boot) {
        error_fill(&what, ERROR_REFUSED, "it has forgotten its last start");
    } else if (is_refused(peer, hello->boot)) {
        error_fill(&what, ERROR_REFUSED, "it has forgotten term %" PRIu64, mark->term);
    }
    if (what.code == ERROR_OK || !refuse(replica, peer)) {
        return false;
    }
    error_fill(reason, ERROR_REFUSED,
               "its data directory was restored from an older copy (%.80s): wipe it and let "
               "it join under a new name",
               what.message);
    return true;
}

static void send_note(struct replica *replica, struct peer *peer) {
    uint8_t bytes[WIRE_NOTE_BYTES];
    raft_index committed = raft_commit_index(&replica->raft);
    raft_index stored = replica->raft.last_stored;
    const struct wire_note note = {replica->writes.stored_term,
                                   stored < committed ? stored : committed};
    if (!peer->up || (note.term <= peer->told.term && note.held <= peer->told.held)) {
        return;
    }
    peer->told = note;
    wire_encode_note(&note, bytes);
    replica_send(replica, peer->config.id, PEERS_MESSAGE_NOTE, bytes, sizeof bytes);
}

void replica_send_notes(struct replica *replica) {
    for (uint32_t i = 0; i < replica->peer_count && !replica_is_mute(replica); i++) {
        send_note(replica, &replica->peers[i]);
    }
}

/* Sends this node's note before any other message, so that the peer can check this node before
 * it counts a vote or an acknowledgement. */
void replica_greet(struct replica *replica, struct peer *peer, const struct peer_hello *hello) {
    if (memcmp(peer->mark.storage, hello->storage_uuid, STORAGE_UUID_BYTES) != 0) {
        peer->mark = (struct peer_mark){0};
        memcpy(peer->mark.storage, hello->storage_uuid, STORAGE_UUID_BYTES);
    }
    peer->boot = hello->boot;
    peer->told = (struct wire_note){0};
    if (!replica_is_mute(replica)) {
        send_note(replica, peer);
    }
}

/* Records that the peer has sent a message in `term`, and holds the log up to `held` (0 if the
 * message doesn't say). Returns false if the peer is refused because it was in a higher term
 * before. */
static bool has_shown(struct replica *replica, struct peer *peer, raft_term term, raft_index held) {
    struct peer_mark *mark = &peer->mark;
    if (term < mark->term && refuse(replica, peer)) {
        peer->refused_boot = peer->boot;
        replica->transport->disconnect(replica->transport, peer->config.id,
                                       "it has forgotten a term that it was in");
        return false;
    }
    peer->went_back = false;
    if (peer->boot > mark->boot || term > mark->term || held > mark->held) {
        mark->boot = peer->boot > mark->boot ? peer->boot : mark->boot;
        mark->term = term > mark->term ? term : mark->term;
        mark->held = held > mark->held ? held : mark->held;
        write_marks(replica);
    }
    return true;
}

bool replica_believes(struct replica *replica, struct peer *peer,
                      const struct raft_message *message) {
    if (is_refused(peer, peer->boot)) {
        return false; /* its link is about to end */
    }
    switch (message->type) {
    case RAFT_REQUEST_VOTE: /* a pre-vote is about the next term */
        return has_shown(replica, peer,
                         message->request_vote.term - (message->request_vote.pre_vote ? 1 : 0), 0);
    case RAFT_REQUEST_VOTE_RESULT:
        return message->request_vote_result.pre_vote ||
               has_shown(replica, peer, message->request_vote_result.term, 0);
    case RAFT_APPEND_ENTRIES:
        return has_shown(replica, peer, message->append_entries.term, 0);
    case RAFT_APPEND_ENTRIES_RESULT:
        return has_shown(replica, peer, message->append_entries_result.term, 0);
    default:
        return true;
    }
}

void replica_receive_note(struct replica *replica, struct peer *peer,
                          const struct wire_note *note) {
    if (!is_refused(peer, peer->boot)) {
        (void)has_shown(replica, peer, note->term, note->held);
    }
}
