/* Compares the nodes' states, so that damage stays with the damaged node (invariant 47).
 *
 * In an audit, the leader asks each member for the digest (a hash) of its state after one log
 * entry, the last that the leader has applied. A link delivers messages in order, so the question
 * reaches a member before the news of any later commit. So no member has applied a later entry yet,
 * however busy the log is. The digest that a majority of the voters has counts as correct:
 *
 *   - A follower with another digest gets the leader's state (repair.c).
 *   - A leader with another digest is damaged itself, and hands the leadership over.
 *   - If digests differ and none has a majority, the states are disputed, and the leader's policy
 *     halts automation.
 *
 * A new leader acts only after its first audit. That costs no time, because the answers travel with
 * the acknowledgements of the entry LEADER. */
#include <assert.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "replica_private.h"

/* How often the leader compares the nodes' states while the state keeps changing. It doesn't do so
 * more often, because hashing a state may take milliseconds. */
#define AUDIT_EVERY_MS 2000
/* How long the leader waits for a connected node to answer an audit (a request for the hash of its
 * state). */
#define AUDIT_PATIENCE_MS 5000

static void send_audit(struct replica *replica, uint64_t to, const struct wire_audit *audit) {
    uint8_t bytes[WIRE_AUDIT_BYTES];
    wire_encode_audit(audit, bytes);
    replica_send(replica, to, PEERS_MESSAGE_AUDIT, bytes, sizeof bytes);
}

static bool is_same(const uint8_t a[SNAPSHOT_HASH_BYTES], const uint8_t b[SNAPSHOT_HASH_BYTES]) {
    return memcmp(a, b, SNAPSHOT_HASH_BYTES) == 0;
}

/* --- a follower: answering the leader's question --- */

void replica_answer_audit(struct replica *replica) {
    const struct wire_audit *question = &replica->question;
    struct wire_audit answer = {.kind = WIRE_AUDIT_DAMAGED, .log_index = question->log_index};
    uint64_t index = 0;
    if (replica->asked_by == 0 || replica->replacement.data != NULL) {
        return;
    }
    if (replica->trust != TRUST_DAMAGED) {
        if (raft_last_applied(&replica->raft) < question->log_index) {
            return;
        }
        if (replica->changed_log_index > question->log_index) {
            /* The leader asks for the hash of the state after one log entry, but a snapshot has
             * taken this node's state past that entry. So no answer is possible. */
            replica->asked_by = 0;
            return;
        }
        replica_digest(replica, &index, answer.digest);
        if (is_same(answer.digest, question->digest)) {
            replica->trust = TRUST_PROVEN;
        }
        answer.kind = replica->trust == TRUST_PROVEN ? WIRE_AUDIT_PROVEN : WIRE_AUDIT_UNPROVEN;
    }
    send_audit(replica, replica->asked_by, &answer);
    replica->asked_by = 0;
}

bool replica_trusts_state(struct replica *replica) {
    return replica->trust == TRUST_PROVEN ||
           (replica->trust == TRUST_UNPROVEN && replica_known_leader(replica) == 0);
}

/* --- the leader: counting the answers --- */

static bool is_auditing(struct replica *replica) {
    return !replica_is_ending(replica) && replica->leadership.phase > LEADERSHIP_BARRIER;
}

static bool is_voter(const struct replica *replica, const struct peer *peer) {
    return replica_member_of(replica, peer->config.id) == REPLICA_VOTER;
}

static bool is_majority(const struct replica *replica, uint32_t count) {
    const struct raft_configuration *members = &replica->raft.configuration;
    uint32_t voters = 0;
    for (unsigned i = 0; i < members->n; i++) {
        voters += members->servers[i].role == RAFT_VOTER;
    }
    return 2 * count > voters;
}

static bool has_digest(const struct peer *peer) {
    return peer->answer.kind == WIRE_AUDIT_PROVEN || peer->answer.kind == WIRE_AUDIT_UNPROVEN;
}

static bool differs(const struct replica *replica, const struct peer *peer) {
    return has_digest(peer) && !is_same(peer->answer.digest, replica->audit.question.digest);
}

/* Returns the digest (hash of the state) that a majority of the voters has reported in the current
 * audit, or NULL if there is no such digest. */
static const uint8_t *find_majority(const struct replica *replica) {
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const uint8_t *digest = replica->peers[i].answer.digest;
        uint32_t count = 0;
        for (uint32_t j = 0; j < replica->peer_count; j++) {
            const struct peer *peer = &replica->peers[j];
            count +=
                is_voter(replica, peer) && has_digest(peer) && is_same(peer->answer.digest, digest);
        }
        if (is_majority(replica, count)) {
            return digest;
        }
    }
    return NULL;
}

/* Returns a voter whose digest (hash of its state) differs from the leader's, or NULL. Prefers a
 * voter whose state is proven, that is, has passed a checksum or matched other nodes' states (see
 * enum trust). */
static const struct peer *find_rival(const struct replica *replica) {
    const struct peer *rival = NULL;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        if (is_voter(replica, peer) && differs(replica, peer) &&
            (rival == NULL || peer->answer.kind == WIRE_AUDIT_PROVEN)) {
            rival = peer;
        }
    }
    return rival;
}

static bool is_overdue(const struct replica *replica) {
    return clock_boottime_ms(replica->clock) - replica->audit.began_ms >= AUDIT_PATIENCE_MS;
}

/* Returns true if the leader can stop waiting for answers to its audit (the comparison of the
 * nodes' states): a majority of the voters has answered, and each of the others is disconnected or
 * overdue. */
static bool has_all_answers(const struct replica *replica) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        if (!is_voter(replica, peer)) {
            continue;
        }
        if (peer->answer.kind != WIRE_AUDIT_NONE) {
            count++;
        } else if (peer->up && !is_overdue(replica)) {
            return false;
        }
    }
    return is_majority(replica, count);
}

/* --- the leader: the result --- */

static void log_digests(const struct replica *replica) {
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        char hex[2 * SNAPSHOT_HASH_BYTES + 1];
        if (has_digest(peer)) {
            text_to_hex(peer->answer.digest, SNAPSHOT_HASH_BYTES, hex);
            LOG_EVENT(STATES_DISPUTED, LOG_TEXT("peer", peer->config.name),
                      LOG_U64("index", replica->audit.index), LOG_TEXT("digest", hex));
        }
    }
}

/* Handles an audit in which no digest (hash of a node's state) has a majority so far. Returns true
 * if all expected answers are in, and none contradicts the leader.
 *
 * A state is unproven if no checksum or audit has confirmed it. A new leader whose state is
 * unproven, and which hasn't begun to act yet, gives up the leadership in two cases: if answers are
 * overdue, or if a voter has a different state that is proven. That voter's state is more likely to
 * be right, so the leadership goes to that voter. Any other difference between the states sets
 * `is_disputed`. */
static bool judge_without_majority(struct replica *replica) {
    struct audit *audit = &replica->audit;
    const struct peer *rival = find_rival(replica);
    bool is_unproven = replica->trust == TRUST_UNPROVEN;
    bool is_announced = replica->leadership.phase == LEADERSHIP_ANNOUNCED;
    if (!has_all_answers(replica)) {
        if (is_unproven && !is_announced && is_overdue(replica)) {
            replica_give_up_lead(replica, 0);
        }
    } else if (rival == NULL) {
        return true;
    } else if (is_unproven && !is_announced && rival->answer.kind == WIRE_AUDIT_PROVEN) {
        replica_give_up_lead(replica, rival->config.id);
    } else {
        if (!audit->is_disputed) {
            log_digests(replica);
        }
        audit->has_passed = audit->is_disputed = true;
    }
    return false;
}

/* Evaluates the hashes of their states that the nodes have sent in this audit so far. If the
 * majority contradicts the leader, marks the leader's own state as damaged. Otherwise notes which
 * followers have a damaged state, and sends them the leader's state once the audit has confirmed
 * it. */
static void judge(struct replica *replica) {
    struct audit *audit = &replica->audit;
    const uint8_t *right = find_majority(replica);
    if (right != NULL && !is_same(right, audit->question.digest)) {
        replica_distrust_state(replica, "it differs from the majority's");
        return;
    }
    if (right != NULL) {
        replica->trust = TRUST_PROVEN;
    }
    bool is_confirmed = right != NULL || judge_without_majority(replica);
    if (is_confirmed) {
        audit->has_passed = true;
        audit->is_disputed = false;
    }
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct peer *peer = &replica->peers[i];
        if (peer->answer.kind == WIRE_AUDIT_DAMAGED || (right != NULL && differs(replica, peer))) {
            replica_note_damaged_peer(replica, peer);
            if (is_confirmed) {
                replica_repair_peer(replica, peer);
            }
        } else if (has_digest(peer) && !differs(replica, peer)) {
            peer->is_damaged = false;
        }
        replica_record_repair(replica, peer);
    }
}

bool replica_find_difference(struct replica *replica, uint64_t *ret_index) {
    const struct audit *audit = &replica->audit;
    if (replica->leadership.phase != LEADERSHIP_ANNOUNCED || !audit->is_disputed) {
        return false;
    }
    *ret_index = audit->index;
    return true;
}

/* Returns whether the leader may send a Raft snapshot of its state. It must not if the state is
 * damaged. Normally it also must not while the state is in doubt: nothing has verified it, or the
 * nodes' states differ and none has a majority. Every node that installed the snapshot would agree
 * with the leader, so a damaged leader could create its own majority. */
bool replica_may_send_snapshot(struct replica *replica) {
    bool is_in_doubt = replica->trust == TRUST_UNPROVEN || replica->audit.is_disputed ||
                       (find_rival(replica) != NULL && find_majority(replica) == NULL);
    uint32_t current = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        current += is_voter(replica, peer) &&
                   (peer->config.id == replica->id || (peer->up && !peer->needs_snapshot));
    }
    /* Even a leader whose state might be damaged may send a snapshot if too few voters are
     * connected and up to date to form a majority. No audit (comparison of the nodes' states) could
     * verify the leader's state until more voters have caught up. */
    return replica->trust != TRUST_DAMAGED && (!is_in_doubt || !is_majority(replica, current));
}

/* --- the leader: beginning an audit --- */

static bool can_be_asked(const struct replica *replica, const struct peer *peer) {
    return peer->up && replica_member_of(replica, peer->config.id) != REPLICA_STRANGER;
}

static void begin_audit(struct replica *replica) {
    struct audit *audit = &replica->audit;
    assert(is_auditing(replica));
    audit->began_ms = clock_boottime_ms(replica->clock);
    audit->question.kind = WIRE_AUDIT_QUESTION;
    audit->question.log_index = raft_last_applied(&replica->raft);
    replica_digest(replica, &audit->index, audit->question.digest);
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct peer *peer = &replica->peers[i];
        peer->answer = audit->question;
        peer->answer.kind = peer->config.id == replica->id ? WIRE_AUDIT_PROVEN : WIRE_AUDIT_NONE;
        peer->is_asked = can_be_asked(replica, peer);
        if (peer->is_asked) {
            send_audit(replica, peer->config.id, &audit->question);
        }
    }
}

static bool is_audit_due(const struct replica *replica) {
    const struct audit *audit = &replica->audit;
    bool has_changed = replica->changed_log_index > audit->question.log_index;
    bool lacks_answer = false;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        if (can_be_asked(replica, peer) && !peer->is_asked) {
            return true;
        }
        lacks_answer = lacks_answer || (peer->is_asked && peer->answer.kind == WIRE_AUDIT_NONE);
    }
    if (audit->question.kind == WIRE_AUDIT_NONE) {
        return true;
    }
    if (is_overdue(replica)) {
        return has_changed || lacks_answer;
    }
    if (!has_changed || lacks_answer || find_rival(replica) != NULL) {
        return false;
    }
    return clock_boottime_ms(replica->clock) - audit->began_ms >= AUDIT_EVERY_MS;
}

void replica_run_audit(struct replica *replica) {
    uint64_t now_ms = clock_boottime_ms(replica->clock);
    if (replica->leadership.phase == LEADERSHIP_ANNOUNCED && now_ms < replica->audit.next_ms) {
        return;
    }
    replica->audit.next_ms = now_ms + WATCH_INTERVAL_MS;
    if (is_auditing(replica) && replica->audit.question.kind != WIRE_AUDIT_NONE) {
        judge(replica);
    }
    if (is_auditing(replica) && is_audit_due(replica)) {
        begin_audit(replica);
        judge(replica); /* a sole voter needs no answer */
    }
}

void replica_reset_audit(struct replica *replica) {
    replica->audit = (struct audit){0};
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        replica_forget_answer(replica, &replica->peers[i]);
    }
}

void replica_forget_answer(struct replica *replica, struct peer *peer) {
    replica->audit.next_ms = 0;
    peer->answer.kind = WIRE_AUDIT_NONE;
    peer->is_asked = peer->is_damaged = peer->needs_snapshot = false;
}

/* --- messages --- */

void replica_receive_audit(struct replica *replica, struct peer *peer,
                           const struct wire_audit *audit) {
    if (audit->kind == WIRE_AUDIT_QUESTION) {
        /* Keep the leader's request for the hash of this node's state until it can be answered. A
         * late request from a deposed leader must not replace that of the present leader. */
        if (replica->asked_by == 0 || audit->log_index >= replica->question.log_index) {
            replica->question = *audit;
            replica->asked_by = peer->config.id;
        }
    } else if (peer->is_asked && audit->log_index == replica->audit.question.log_index) {
        peer->answer = *audit;
        peer->needs_snapshot = peer->needs_snapshot && !has_digest(peer);
        replica->audit.next_ms = 0;
    }
}
