/* Decides from a peer's HELLO whether to accept its link, and stops this node if a peer refuses
 * it for a lasting reason.
 *
 * A node that has lost data must not vote, because it has forgotten what it promised. So a peer
 * is refused if its storage UUID differs from the one committed for its name, if its directory
 * was restored from an older copy (rollback.c), or if its log is shorter than what it
 * acknowledged to this leader.
 *
 * A group that is made again gets a higher incarnation number, and nodes of different incarnations
 * refuse each other. Which group goes on is decided by their claims (claims.c). A node that
 * doesn't know its incarnation has no claim, and is stopped with the refusal INCARNATION instead.
 */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "replica_private.h"

/* Whether this group was recovered, and the peer hasn't been added to it. */
static bool is_outside_recovery(const struct replica *replica, uint64_t id) {
    return replica->state->recovery.index != 0 && replica->started &&
           replica_member_of(replica, id) == REPLICA_STRANGER;
}

void replica_fill_hello(struct peer_hello *hello, void *context) {
    struct replica *replica = context;
    hello->incarnation = replica_own_group(replica);
    memcpy(hello->storage_uuid, replica->storage.meta.uuid, sizeof hello->storage_uuid);
    hello->boot = replica->storage.meta.boot;
    hello->last_log_index = raft_last_index(&replica->raft);
    hello->feature_level = replica->feature_level;
    (void)TEXT_COPY(hello->version, replica->version);
}

static bool is_zero(const uint8_t bytes[STORAGE_UUID_BYTES]) {
    static const uint8_t zero[STORAGE_UUID_BYTES];
    return memcmp(bytes, zero, sizeof zero) == 0;
}

static bool is_incarnation_of_a_member(const struct replica *replica, uint64_t incarnation) {
    for (uint32_t i = 0; i < replica->peer_count && incarnation != 0; i++) {
        const struct peer *peer = &replica->peers[i];
        if (peer->incarnation == incarnation &&
            replica_member_of(replica, peer->config.id) != REPLICA_STRANGER) {
            return true;
        }
    }
    return false;
}

static enum peers_refusal check_incarnation(struct replica *replica, const struct peer_hello *hello,
                                            struct error *reason) {
    uint64_t own = replica_own_group(replica);
    /* A recovered group's log begins with a snapshot, which has the incarnation. So a log without
     * one is another group's, unless its node has just been added and is storing that snapshot.
     * Only the leader is sure to know of every added node, so only its refusal is final. */
    if (hello->incarnation == 0 && hello->last_log_index > 0 &&
        is_outside_recovery(replica, hello->numeric_id)) {
        struct claim claim;
        replica_fill_claim(&claim, replica);
        error_fill(reason, ERROR_REFUSED,
                   "the group was made again (incarnation %" PRIu64
                   "), and node %s has the log of another group: stop that node, wipe it and "
                   "let it join under a new name",
                   own, hello->node);
        return raft_state(&replica->raft) == RAFT_LEADER && claim.has_adopted
                   ? PEERS_REFUSAL_INCARNATION
                   : PEERS_REFUSAL_OTHER;
    }
    /* The stranger could be of a lost group, whose state would then replace this node's. */
    if (own == 0 && replica->trust == TRUST_DAMAGED &&
        replica_member_of(replica, hello->numeric_id) == REPLICA_STRANGER &&
        !is_incarnation_of_a_member(replica, hello->incarnation)) {
        error_fill(reason, ERROR_REFUSED,
                   "this node's state is damaged, so it can't tell whether node %s is of its "
                   "group: start or restart a member that this node knows, or replace this node",
                   hello->node);
        return PEERS_REFUSAL_OTHER;
    }
    if (own == 0 || hello->incarnation == 0 || hello->incarnation == own) {
        return PEERS_REFUSAL_NONE;
    }
    error_fill(reason, ERROR_REFUSED,
               "nodes %s and %s belong to different incarnations of the group (%" PRIu64
               " and %" PRIu64 "), since one was made by `recover` or `restore`",
               replica->node, hello->node, own, hello->incarnation);
    return PEERS_REFUSAL_OTHER;
}

static enum peers_refusal check_version(const struct replica *replica,
                                        const struct peer_hello *hello, struct error *reason) {
    if (hello->feature_level < replica->state->feature_level) {
        error_fill(reason, ERROR_REFUSED,
                   "the group is at feature level %" PRIu32 ", and the version of node %s "
                   "(%.32s) supports %" PRIu32 ": install a newer one there",
                   replica->state->feature_level, hello->node, hello->version,
                   hello->feature_level);
        return PEERS_REFUSAL_VERSION;
    }
    /* This node may be the only new one in a group that still works. The refusal VERSION would stop
     * every node that receives it, and so the whole group. */
    if (hello->feature_level < FEATURE_LEVEL_FLOOR) {
        error_fill(reason, ERROR_REFUSED,
                   "node %.40s runs %.16s, which is too old to work beside %.40s: stop all "
                   "nodes and upgrade them together, or install release " RELEASE_OF_FLOOR
                   " on all nodes first",
                   hello->node, hello->version, replica->node);
        return PEERS_REFUSAL_OTHER;
    }
    return PEERS_REFUSAL_NONE;
}

void replica_note_storage(struct replica *replica, const struct command *command) {
    /* A first NODES may never have been committed. A later one repeats what was. */
    if (command->kind == COMMAND_NODES && command->nodes.nodes_index != 0) {
        replica->loaded_incarnation = command->nodes.incarnation;
    }
    for (uint32_t i = 0; command->kind == COMMAND_NODES && i < command->nodes.count; i++) {
        const struct configured_node *node = &command->nodes.nodes[i];
        struct peer *peer = replica_find_peer(replica, node->id);
        if (peer != NULL && !is_zero(node->storage)) {
            memcpy(peer->storage, node->storage, sizeof peer->storage);
        }
    }
}

/* Returns the storage UUID that the state or the log has for the node, or zeros if neither has
 * one. */
static const uint8_t *known_storage(struct replica *replica, uint64_t id) {
    static const uint8_t unknown[STORAGE_UUID_BYTES];
    uint32_t place = state_find_node(replica->state, id);
    const struct peer *peer = replica_find_peer(replica, id);
    if (place != NONE_INDEX && !is_zero(replica->state->nodes[place].storage)) {
        return replica->state->nodes[place].storage;
    }
    return peer != NULL ? peer->storage : unknown;
}

static bool is_another(const uint8_t known[STORAGE_UUID_BYTES],
                       const uint8_t storage[STORAGE_UUID_BYTES]) {
    return !is_zero(known) && memcmp(known, storage, STORAGE_UUID_BYTES) != 0;
}

/* A damaged node may have lost the committed UUIDs with its state. It compares the UUID that the
 * peer has shown last, so that a wiped node can't elect it. */
static bool has_unknown_disk(struct replica *replica, const struct peer_hello *hello) {
    const struct peer *peer = replica_find_peer(replica, hello->numeric_id);
    return replica->trust == TRUST_DAMAGED && peer != NULL &&
           is_another(peer->mark.storage, hello->storage_uuid);
}

void replica_check_own_storage(struct replica *replica) {
    uint32_t place = state_find_node(replica->state, replica->id);
    if (place != NONE_INDEX &&
        is_another(replica->state->nodes[place].storage, replica->storage.meta.uuid)) {
        replica_fail(replica, ERROR_REFUSED,
                     "the group knows this node with another disk, so entries that it acknowledged "
                     "are lost: wipe it and let it join again under a new name");
    }
}

enum peers_refusal replica_check_hello(const struct peer_hello *hello, struct error *reason,
                                       void *context) {
    struct replica *replica = context;
    raft_index match_index = 0;
    enum peers_refusal refusal = check_incarnation(replica, hello, reason);
    if (refusal != PEERS_REFUSAL_NONE) {
        return refusal;
    }
    bool is_removed = replica_hello_is_of_removed(replica, hello);
    refusal = is_removed ? PEERS_REFUSAL_NONE : check_version(replica, hello, reason);
    if (refusal != PEERS_REFUSAL_NONE) {
        return refusal;
    }
    bool has_other_disk =
        is_another(known_storage(replica, hello->numeric_id), hello->storage_uuid);
    if (has_other_disk && replica->trust == TRUST_PROVEN) {
        error_fill(reason, ERROR_REFUSED,
                   "node %s is known with another disk, so entries that it acknowledged are "
                   "lost: it must join under a new name",
                   hello->node);
        return PEERS_REFUSAL_STORAGE;
    }
    /* This refusal isn't final, because the fault may be in this node's own state. */
    if (has_other_disk || has_unknown_disk(replica, hello)) {
        error_fill(reason, ERROR_REFUSED,
                   "node %s had another disk, and this node's state is %s, so it can't "
                   "tell whether the group has accepted the new disk",
                   hello->node, replica->trust == TRUST_DAMAGED ? "damaged" : "not yet confirmed");
        return PEERS_REFUSAL_OTHER;
    }
    if (replica_has_gone_back(replica, hello, reason)) {
        return PEERS_REFUSAL_STORAGE;
    }
    if (raft_state(&replica->raft) == RAFT_LEADER &&
        raft_match_index(&replica->raft, hello->numeric_id, &match_index) == 0 &&
        hello->last_log_index < match_index) {
        error_fill(reason, ERROR_REFUSED,
                   "the log of node %s ends at %" PRIu64
                   ", but it had acknowledged %llu: wipe it and let it join under a new name",
                   hello->node, hello->last_log_index, match_index);
        return PEERS_REFUSAL_LOG_BEHIND;
    }
    /* This refusal isn't final, because it may also hit a member that was added a moment ago. */
    if (is_removed) {
        error_fill(reason, ERROR_REFUSED,
                   "node %s was removed from the group: stop it, revoke its certificate, and "
                   "delete it from `peers`. To use that machine again, wipe it and give it a "
                   "new name",
                   hello->node);
        return PEERS_REFUSAL_REMOVED;
    }
    return PEERS_REFUSAL_NONE;
}

/* Returns whether this node knows of a leader other than node `id`. Node `id` may then still
 * believe that it leads an older term. Its refusal for a short log is harmless in that case,
 * because the new leader may have truncated uncommitted entries that this node had acknowledged. */
static bool is_deposed(struct replica *replica, uint64_t id) {
    uint64_t leader = replica_known_leader(replica);
    return leader != 0 && leader != id;
}

void replica_on_refused(uint64_t id, enum peers_refusal refusal, const char *reason,
                        void *context) {
    struct replica *replica = context;
    struct peer *peer = replica_find_peer(replica, id);
    const char *name = peer != NULL ? peer->config.name : "?";
    if (peer != NULL) {
        peer->says_we_were_removed = refusal == PEERS_REFUSAL_REMOVED;
    }
    bool log_behind = refusal == PEERS_REFUSAL_LOG_BEHIND && !is_deposed(replica, id);
    /* A refusal for the version is final whichever peer sends it, because the group's feature
     * level is committed. */
    bool for_good = refusal == PEERS_REFUSAL_STORAGE || refusal == PEERS_REFUSAL_INCARNATION ||
                    refusal == PEERS_REFUSAL_VERSION;
    /* A removed node, or a node of the lost group, compares this node with what it remembers, which
     * is void. */
    bool is_outside = is_outside_recovery(replica, id) || replica_is_known_outsider(replica, id);
    bool is_void = refusal != PEERS_REFUSAL_INCARNATION && is_outside;
    if ((for_good || log_behind) && !is_void) {
        replica_fail(replica,
                     refusal == PEERS_REFUSAL_INCARNATION ? ERROR_SUPERSEDED : ERROR_REFUSED,
                     "node %s refuses this one: %s", name, reason);
    }
}
