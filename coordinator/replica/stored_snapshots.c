/* Has libraft take a snapshot before its threshold, and keeps a leader from sending a snapshot that
 * went bad on its disk.
 *
 * The node remembers the hash of each snapshot that it loads or writes. That also protects an old
 * snapshot without a checksum of its own. */
#include <assert.h>
#include <string.h>

#include "base/log.h"
#include "codec/state_codec.h"
#include "replica_private.h"

static struct stored_snapshot describe(const struct raft_snapshot *snapshot) {
    struct stored_snapshot stored = {.log_index = snapshot->index};
    assert(snapshot->n_bufs == 1);
    codec_hash(snapshot->bufs[0].base, snapshot->bufs[0].len, stored.hash);
    return stored;
}

void replica_remember_snapshot(struct replica *replica, const struct raft_snapshot *snapshot) {
    replica->stored[1] = replica->stored[0];
    replica->stored[0] = describe(snapshot);
}

void replica_renew_snapshot(struct replica *replica) {
    /* Make libraft take a snapshot as soon as one entry follows the last snapshot. machine_snapshot
     * then restores the usual threshold. */
    raft_set_snapshot_threshold(&replica->raft, 1);
}

void replica_offer_snapshot(struct replica *replica) {
    /* A failed write would end the node. And below the floor, the node may have to go back to a
     * release that can't read this version's snapshots. */
    if (!replica_disk_is_full(replica) && replica->state->feature_level >= FEATURE_LEVEL_FLOOR) {
        replica_renew_snapshot(replica);
    }
}

void replica_take_snapshot(struct replica *replica) {
    if (replica->started && !replica_is_mute(replica)) {
        replica_offer_snapshot(replica);
        replica->tick(&replica->io); /* libraft compares with the threshold after each event */
    }
}

bool replica_is_writing_snapshot(const struct replica *replica) {
    return replica->put.active && !replica_is_mute(replica);
}

void replica_discard_snapshots(struct replica *replica) {
    memset(replica->stored, 0, sizeof replica->stored);
    replica_renew_snapshot(replica);
}

static void on_barrier(void *context, enum error_code code) {
    (void)context;
    (void)code;
}

bool replica_check_stored_snapshot(struct replica *replica, const struct raft_snapshot *snapshot) {
    const struct stored_snapshot read = describe(snapshot);
    /* While the newest snapshot is still being written, libraft reads the previous snapshot. So
     * compare with whichever of the two remembered snapshots has the same index. */
    const struct stored_snapshot *written =
        &replica->stored[replica->stored[0].log_index == read.log_index ? 0 : 1];
    if (written->log_index == read.log_index &&
        memcmp(written->hash, read.hash, sizeof read.hash) == 0) {
        return true;
    }
    LOG_EVENT(SNAPSHOT_DAMAGED, LOG_U64("log_index", read.log_index));
    replica_renew_snapshot(replica);
    /* A new snapshot must replace the damaged one, but libraft takes a snapshot only if a log entry
     * follows the last snapshot. So append a barrier, an entry that changes nothing. */
    replica_barrier(replica, on_barrier, NULL);
    return false;
}
