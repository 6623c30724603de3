/* Decides what a node outside the group may do. A valid certificate isn't enough, because a removed
 * node keeps its certificate until somebody revokes it.
 *
 * An outsider is a node that isn't in this node's Raft configuration. It is one of three:
 *
 *   - A newcomer has no log, and waits for `nodes add`. It gets a link, and nothing that it sends
 *     counts.
 *   - A removed node gets no link.
 *   - A member that was added while this node was away looks like an outsider too. This node may
 *     need that member's log, or the member may need this node's vote. So a node that isn't up to
 *     date accepts Raft's messages from outsiders.
 *
 * The state doesn't list a node that a release before 0.7.0 removed, and such a removal soon
 * leaves the log. The outsider's own log then tells the last two apart: a new member's log contains
 * the entry that added it, which this node lacks. */
#include "base/number.h"
#include "replica_private.h"

/* For this many election timeouts after its start or its leader's loss, a node expects that the
 * members which it knows will give it a leader. */
#define PATIENT_ELECTIONS 3

static bool is_outsider(const struct replica *replica, uint64_t id) {
    return replica_member_of(replica, id) == REPLICA_STRANGER;
}

static bool is_listed_as_removed(const struct replica *replica, uint64_t id) {
    return is_outsider(replica, id) && state_has_removed(replica->state, id);
}

/* Returns for how long this node has had no word from a leader, or as the leader from a majority.
 */
static uint64_t unled_ms(struct replica *replica, const struct replica_status *status) {
    uint64_t since_ms = larger(status->quorum_contact_ms, replica->started_ms);
    return clock_boottime_ms(replica->clock) - since_ms;
}

static bool knows_all_members(struct replica *replica) {
    struct replica_status status;
    replica_read_status(replica, &status);
    return status.caught_up && unled_ms(replica, &status) < replica->election_ms;
}

/* Returns a log index up to which this node's log is known to be committed. After a start, libraft
 * counts the last configuration as uncommitted, but NODES follows only a committed one. */
static uint64_t settled_log_index(const struct replica *replica) {
    uint64_t last = replica->raft.configuration_uncommitted_index;
    bool is_proven = last != 0 && last < replica->loaded_nodes_log_index;
    uint64_t configuration = is_proven ? last : replica->raft.configuration_committed_index;
    return larger(configuration, replica->raft.commit_index);
}

static bool is_named_in_loaded_log(const struct replica *replica, uint64_t id) {
    for (uint32_t i = 0; i < replica->loaded_node_count; i++) {
        if (replica->loaded_node_ids[i] == id) {
            return true;
        }
    }
    return false;
}

void replica_note_named_nodes(struct replica *replica, uint64_t log_index,
                              const struct command *command) {
    if (command->kind != COMMAND_NODES) {
        return;
    }
    replica->loaded_nodes_log_index = log_index;
    for (uint32_t i = 0; i < command->nodes.count; i++) {
        uint64_t id = command->nodes.nodes[i].id;
        if (!is_named_in_loaded_log(replica, id) && replica->loaded_node_count < LOADED_NODE_MAX) {
            replica->loaded_node_ids[replica->loaded_node_count++] = id;
        }
    }
}

/* A node that has just started has applied only its snapshot, whose list may lack the removal. */
bool replica_has_removed(const struct replica *replica, uint64_t id) {
    bool was_member =
        state_find_node(replica->state, id) != NONE_INDEX || is_named_in_loaded_log(replica, id);
    bool is_settled = settled_log_index(replica) >= replica->raft.configuration_uncommitted_index;
    return is_listed_as_removed(replica, id) ||
           (is_outsider(replica, id) && was_member && is_settled);
}

static bool is_own_group(const struct replica *replica, uint64_t group) {
    return group != 0 && group == replica_own_group(replica);
}

/* `last_log_index` is 0 unless the node has a log of this group. A new member that is still copying
 * the log may count as removed, but only until its log has passed this node's. */
static bool was_removed(const struct replica *replica, uint64_t id, uint64_t last_log_index) {
    if (last_log_index == 0) {
        return replica_has_removed(replica, id);
    }
    bool has_old_log = last_log_index <= settled_log_index(replica);
    return is_listed_as_removed(replica, id) || (is_outsider(replica, id) && has_old_log);
}

uint64_t replica_shown_log_index(const struct replica *replica, const struct peer_hello *hello) {
    return is_own_group(replica, hello->incarnation) ? hello->last_log_index : 0;
}

bool replica_hello_is_of_removed(const struct replica *replica, const struct peer_hello *hello) {
    return was_removed(replica, hello->numeric_id, replica_shown_log_index(replica, hello));
}

/* A claim doesn't say how long its node's log is. A node that has a quorum is a member. Otherwise
 * only a HELLO can tell, so the address is accepted once this node needs help to find a leader. */
bool replica_claim_may_be_of_removed(struct replica *replica, uint64_t id,
                                     const struct claim *claim) {
    if (!is_outsider(replica, id) || claim->has_quorum) {
        return false;
    }
    if (replica_has_removed(replica, id)) {
        return true;
    }
    if (!claim->has_log || !is_own_group(replica, claim->group)) {
        return false;
    }
    struct replica_status status;
    replica_read_status(replica, &status);
    return unled_ms(replica, &status) < (uint64_t)PATIENT_ELECTIONS * replica->election_ms;
}

bool replica_is_known_outsider(struct replica *replica, uint64_t id) {
    return is_listed_as_removed(replica, id) ||
           (is_outsider(replica, id) && knows_all_members(replica));
}

/* Whether a node needs this kind of message to catch up with its group. */
static bool serves_catching_up(enum peers_message type) {
    switch (type) {
    case PEERS_MESSAGE_RAFT:
    case PEERS_MESSAGE_SNAPSHOT:
    case PEERS_MESSAGE_NOTE:
    case PEERS_MESSAGE_AUDIT:
    case PEERS_MESSAGE_STATE:
    case PEERS_MESSAGE_ADDRESSES:
        return true;
    case PEERS_MESSAGE_REPORT:
    case PEERS_MESSAGE_LEASE:
    case PEERS_MESSAGE_PASSED:
    case PEERS_MESSAGE_ANSWERED:
    case PEERS_MESSAGE_INCIDENTS:
        return false;
    }
    return false;
}

bool replica_accepts_message(struct replica *replica, uint64_t id, enum peers_message type) {
    if (!is_outsider(replica, id)) {
        return true;
    }
    return serves_catching_up(type) && !replica_is_known_outsider(replica, id);
}

void replica_forget_own_removal(struct replica *replica) {
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct peer *peer = &replica->peers[i];
        if (peer->says_we_were_removed && knows_all_members(replica)) {
            peer->says_we_were_removed = false;
        }
    }
}

void replica_unlink_removed(struct replica *replica) {
    /* A removal that isn't committed may still be undone. */
    if (replica->raft.configuration_uncommitted_index != 0) {
        return;
    }
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct peer *peer = &replica->peers[i];
        uint64_t id = peer->config.id;
        if (!is_outsider(replica, id)) {
            /* A newcomer's HELLO showed no log, but a member has one. */
            peer->shown_log_index = larger(peer->shown_log_index, 1);
        } else if (peer->up && was_removed(replica, id, peer->shown_log_index)) {
            replica->transport->disconnect(replica->transport, id, "it was removed from the group");
        }
    }
}
