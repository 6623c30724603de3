/* Reports the replica's status: its role, its positions in the log, and when it last heard from
 * a quorum. */
#include <stdlib.h>
#include <string.h>

#include "replica_private.h"

static enum replica_role role_of(struct replica *replica) {
    static const enum replica_role roles[] = {[RAFT_UNAVAILABLE] = REPLICA_UNAVAILABLE,
                                              [RAFT_FOLLOWER] = REPLICA_FOLLOWER,
                                              [RAFT_CANDIDATE] = REPLICA_CANDIDATE,
                                              [RAFT_LEADER] = REPLICA_LEADER};
    bool runs = replica->started && !replica_is_mute(replica);
    return roles[runs ? raft_state(&replica->raft) : RAFT_UNAVAILABLE];
}

static int compare_descending(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;
    return left < right ? 1 : left > right ? -1 : 0;
}

/* On the leader: returns the latest time since which a majority of the voters, including the
 * leader, has answered. */
static uint64_t majority_contact_ms(struct replica *replica) {
    uint64_t contacts_ms[NODE_MAX] = {0};
    uint32_t voters = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        uint64_t id = replica->peers[i].config.id;
        if (replica_member_of(replica, id) == REPLICA_VOTER) {
            contacts_ms[voters++] = id == replica->id ? clock_boottime_ms(replica->clock)
                                                      : replica->peers[i].contact_ms;
        }
    }
    qsort(contacts_ms, voters, sizeof contacts_ms[0], compare_descending);
    uint64_t contact_ms = contacts_ms[voters / 2];
    return contact_ms > replica->heard_ms ? contact_ms : replica->heard_ms;
}

void replica_note_answer(struct replica *replica, struct peer *peer) {
    peer->contact_ms = clock_boottime_ms(replica->clock);
    if (raft_state(&replica->raft) == RAFT_LEADER) {
        replica->heard_ms = majority_contact_ms(replica); /* still needed after stepping down */
    }
}

static void read_peers(struct replica *replica, struct replica_status *status) {
    status->peer_count = replica->peer_count;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct replica_peer_status *peer = &status->peers[i];
        raft_index match_index = 0;
        peer->config = &replica->peers[i].config;
        peer->id = peer->config->id;
        peer->up = peer->id == replica->id || replica->peers[i].up;
        if (replica->stop != STOP_CLOSING && replica->transport->link_error != NULL) {
            peer->link_error = replica->transport->link_error(replica->transport, peer->id);
        }
        status->is_told_removed = status->is_told_removed || replica->peers[i].says_we_were_removed;
        peer->member = replica_member_of(replica, peer->id);
        if (status->role == REPLICA_LEADER &&
            raft_match_index(&replica->raft, peer->id, &match_index) == 0) {
            peer->match_log_index = match_index;
        }
    }
}

/* A new leader doesn't know how much was committed before its term until an entry of its own is
 * committed. So a follower trusts the leader's commit index only after it has applied that
 * term's command LEADER. */
static bool follower_is_caught_up(const struct replica *replica,
                                  const struct replica_status *status) {
    return status->role == REPLICA_FOLLOWER && status->leader_id != 0 &&
           replica->heard_leader == status->leader_id &&
           replica->state->leader_term == status->term && replica->heard_commit > 0 &&
           status->applied_log_index >= replica->heard_commit;
}

/* After a power failure, the high-water mark may be lower than the end of the log that was
 * loaded. */
static uint64_t durable_log_index(const struct replica *replica) {
    uint64_t loaded = replica->truncations == 0 ? replica->loaded_log_index : 0;
    return replica->writes.high_water > loaded ? replica->writes.high_water : loaded;
}

void replica_read_status(struct replica *replica, struct replica_status *ret_status) {
    struct replica_status *status = ret_status;
    memset(status, 0, sizeof *status);
    status->role = role_of(replica);
    status->id = replica->id;
    status->boot = replica->storage.meta.boot;
    memcpy(status->storage, replica->storage.meta.uuid, sizeof status->storage);
    status->applied_index = replica->state->applied_index;
    status->is_damaged = replica->trust == TRUST_DAMAGED;
    status->pending_count = replica->pending_count;
    if (replica->started && replica->stop != STOP_CLOSING) {
        status->leader_id = replica_known_leader(replica);
        status->term = raft_current_term(&replica->raft);
        status->last_log_index = raft_last_index(&replica->raft);
        status->applied_log_index = raft_last_applied(&replica->raft);
        status->durable_log_index = durable_log_index(replica);
        status->leads =
            replica->leadership.phase == LEADERSHIP_ANNOUNCED && status->role == REPLICA_LEADER;
        status->quorum_contact_ms =
            status->role == REPLICA_LEADER ? majority_contact_ms(replica) : replica->heard_ms;
        status->caught_up =
            status->role == REPLICA_LEADER
                ? status->leads
                : follower_is_caught_up(replica, status) && replica_trusts_state(replica);
    }
    read_peers(replica, status);
}
