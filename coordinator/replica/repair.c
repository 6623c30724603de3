/* Replaces a damaged state with the leader's.
 *
 * A damaged state comes from a snapshot with a wrong checksum, or is found by an audit (audit.c).
 * The node's log, term and vote have checksums of their own, so the node goes on storing entries
 * and voting in elections. But it applies nothing, reports nothing, takes and sends no snapshot,
 * and hands the leadership over if it is elected.
 *
 * Raft's own transfer of a snapshot can't help, because libraft ignores a snapshot whose entries
 * are in its log. So the leader sends its present state in Noctua's own message STATE. The node
 * takes that state when its log has reached the same entry, and then writes a new snapshot. */

#include "base/log.h"
#include "replica_private.h"

#define REPAIR_EVERY_MS 1000
/* When the leader replaces a peer's damaged state, it records that in the Raft log. This is the
 * minimum time between two such entries for one peer, because a bug may damage the peer's state
 * again and again. */
#define RECORD_EVERY_MS 60000

/* --- the damaged node --- */

void replica_distrust_state(struct replica *replica, const char *why) {
    if (replica->trust != TRUST_DAMAGED) {
        LOG_EVENT(STATE_DAMAGED, LOG_TEXT("why", why));
    }
    replica->trust = TRUST_DAMAGED;
    replica_observe(replica);
}

void replica_receive_state(struct replica *replica, const struct wire_state *state) {
    if (state->term < raft_current_term(&replica->raft) ||
        raft_state(&replica->raft) == RAFT_LEADER) {
        return; /* from a deposed leader; the present leader will find the damage too */
    }
    replica_distrust_state(replica, "it differs from the majority's");
    buffer_finish(&replica->replacement);
    (void)buffer_append(&replica->replacement, state->snapshot, state->size_bytes);
    replica->replacement_log_index = state->log_index;
}

void replica_take_replacement(struct replica *replica) {
    struct buffer *bytes = &replica->replacement;
    if (bytes->data == NULL || replica->raft.snapshot.installing ||
        raft_last_applied(&replica->raft) < replica->replacement_log_index) {
        return;
    }
    /* While this node's state is damaged, the node skips committed entries instead of applying
     * them. If it has already skipped an entry that is newer than the state that the leader sent,
     * that state would lack the entry. So discard the received state; the leader has to send a
     * newer one. */
    if (replica->changed_log_index <= replica->replacement_log_index &&
        replica_restore_state(replica, bytes->data, bytes->size_bytes)) {
        LOG_EVENT(STATE_REPLACED, LOG_U64("index", replica->state->applied_index));
        replica_discard_snapshots(replica);
    }
    buffer_finish(bytes);
}

/* --- the leader --- */

static void send_state(struct replica *replica, const struct peer *peer) {
    uint8_t head[WIRE_STATE_HEAD_BYTES];
    struct buffer bytes;
    struct error error;
    buffer_init(&bytes, REPLICA_SNAPSHOT_BYTES_MAX);
    if (snapshot_encode(replica->state, &bytes, &error) == ERROR_OK) {
        wire_encode_state_head(raft_current_term(&replica->raft), raft_last_applied(&replica->raft),
                               head);
        const uv_buf_t parts[] = {uv_buf_init((char *)head, sizeof head),
                                  uv_buf_init(bytes.data, (unsigned)bytes.size_bytes)};
        replica->transport->send(replica->transport, peer->config.id, PEERS_MESSAGE_STATE, parts, 2,
                                 NULL, NULL);
    } else {
        LOG_EVENT(SNAPSHOT_FAILED, LOG_U64("log_index", raft_last_applied(&replica->raft)),
                  LOG_TEXT("why", error.message));
    }
    buffer_finish(&bytes);
}

void replica_note_damaged_peer(struct replica *replica, struct peer *peer) {
    if (!peer->is_damaged) {
        peer->is_damaged = true;
        LOG_EVENT(PEER_DAMAGED, LOG_TEXT("peer", peer->config.name));
        if (replica->callbacks.on_peer_damaged != NULL) {
            replica->callbacks.on_peer_damaged(replica->callbacks.context, peer->config.id);
        }
    }
}

static bool may_act(const struct replica *replica) {
    return replica->leadership.phase == LEADERSHIP_ANNOUNCED &&
           replica->transfer_phase == TRANSFER_NONE;
}

static bool is_recent(const struct replica *replica, uint64_t at_ms, uint64_t within_ms) {
    return at_ms != 0 && clock_boottime_ms(replica->clock) - at_ms < within_ms;
}

void replica_repair_peer(struct replica *replica, struct peer *peer) {
    if (!may_act(replica) || is_recent(replica, peer->repaired_ms, REPAIR_EVERY_MS)) {
        return;
    }
    peer->repaired_ms = clock_boottime_ms(replica->clock);
    if (!is_recent(replica, peer->recorded_ms, RECORD_EVERY_MS)) {
        peer->unrecorded_index = replica->audit.index;
    }
    send_state(replica, peer);
    /* Compare the peer's state with the leader's again (audit.c), to see whether the repair has
     * worked. */
    peer->is_asked = false;
}

void replica_record_repair(struct replica *replica, struct peer *peer) {
    if (peer->unrecorded_index == 0 || !may_act(replica)) {
        return;
    }
    struct command command = {.kind = COMMAND_DAMAGE, .wall_ms = clock_wall_ms(replica->clock)};
    command.halt.index = peer->unrecorded_index;
    command.halt.node_id = peer->config.id;
    peer->unrecorded_index = 0;
    peer->recorded_ms = clock_boottime_ms(replica->clock);
    replica_propose_internal(replica, &command, NULL, NULL);
}
