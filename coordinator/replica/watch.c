/* Watches for disk failures that libraft doesn't report, because raft_uv retries a failed write
 * for ever. Every 100 ms this file checks whether a write has taken too long, whether raft_uv
 * has noted an error, and whether there is no room for a new log segment.
 *
 * Each of these ends the process with a clear message. A node that hangs is worse than a dead
 * one, because its followers keep waiting for it. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "replica_private.h"

#define WRITE_STALL_MS 30000
#define ROOM_EVERY_MS 1000
#define ERROR_PATIENCE_MS 500
#define SNAPSHOT_STALL_MS 60000
#define NO_ROOM_PATIENCE_MS 1000 /* a short lack may be a snapshot's temporary file */
/* The most space that a file system needs for one segment. */
#define SEGMENT_ROOM_KIB (SEGMENT_KIB + 1024)

/* The space was measured up to ROOM_EVERY_MS ago, or longer if the disk hangs. */
static uint64_t free_bytes(const struct replica *replica) {
    return replica->writes.free_bytes;
}

bool replica_disk_is_full(const struct replica *replica) {
    return free_bytes(replica) / 1024 < SEGMENT_ROOM_KIB;
}

static void fail_full(struct replica *replica) {
    replica_fail(replica, ERROR_IO,
                 "data directory %s: %s (%" PRIu64 " KiB free now): %s this node again",
                 replica->storage.directory, strerror(ENOSPC), free_bytes(replica) / 1024,
                 replica_disk_is_full(replica) ? "make room, then start" : "start");
}

static void fail_stalled(struct replica *replica) {
    replica_fail(replica, ERROR_IO,
                 "data directory %s: a write has not ended for %d s: check the disk",
                 replica->storage.directory, WRITE_STALL_MS / 1000);
}

static bool is_segment_due(const struct replica *replica) {
    return replica->io.capacity < 2 * SEGMENT_KIB;
}

/* Measures the free space at each call while raft_uv needs some, and otherwise now and then. */
static void measure_room(struct replica *replica, uint64_t now_ms) {
    if (is_segment_due(replica) || replica->put.active || now_ms >= replica->measure_at_ms) {
        replica->measure_at_ms = now_ms + ROOM_EVERY_MS;
        replica_measure_room(replica);
    }
}

/* raft_uv keeps two empty segments ready, and makes another whenever it uses one. After one
 * failure it makes no more, but the node runs on until it has used the segments that were ready.
 * The disk may have room again by then, so remember that it was full while a segment was due. */
static void check_segments(struct replica *replica, uint64_t now_ms) {
    replica->lacked_room =
        is_segment_due(replica) && (replica->lacked_room || replica_disk_is_full(replica));
    if (replica->io.capacity >= SEGMENT_KIB) {
        replica->pool_empty_since_ms = 0;
        return;
    }
    if (replica->pool_empty_since_ms == 0) {
        replica->pool_empty_since_ms = now_ms;
        return;
    }
    uint64_t empty_ms = now_ms - replica->pool_empty_since_ms;
    if (empty_ms >= NO_ROOM_PATIENCE_MS && replica->lacked_room) {
        fail_full(replica);
    } else if (empty_ms >= WRITE_STALL_MS) {
        replica_fail(replica, ERROR_IO,
                     "data directory %s: no log segment could be made for %d s: check the disk",
                     replica->storage.directory, WRITE_STALL_MS / 1000);
    }
}

static void check_appends(struct replica *replica, uint64_t now_ms) {
    const struct append *oldest = TAILQ_FIRST(&replica->appends);
    if (oldest == NULL || oldest->withheld) {
        return;
    }
    /* Wait a little before failing, because the error text may be about another request, and
     * this write may be about to succeed. */
    if (replica->io.errmsg[0] != '\0' && now_ms - oldest->begun_ms >= ERROR_PATIENCE_MS) {
        replica_fail(replica, ERROR_IO, "data directory %s: can't write the log: %s",
                     replica->storage.directory, replica_disk_words(replica->io.errmsg));
    } else if (now_ms - oldest->begun_ms >= WRITE_STALL_MS) {
        fail_stalled(replica);
    }
}

static void check_snapshot(struct replica *replica, uint64_t now_ms) {
    if (!replica->put.active || replica->put.withheld) {
        return;
    }
    uint64_t age_ms = now_ms - replica->put.begun_ms;
    if (age_ms >= NO_ROOM_PATIENCE_MS && free_bytes(replica) < replica->put.size_bytes) {
        fail_full(replica);
    } else if (age_ms >= SNAPSHOT_STALL_MS) {
        replica_fail(replica, ERROR_IO,
                     "data directory %s: a snapshot could not be written for %d s: check the disk",
                     replica->storage.directory, SNAPSHOT_STALL_MS / 1000);
    }
}

void replica_on_watch(uv_timer_t *timer) {
    struct replica *replica = timer->data;
    if (replica_is_mute(replica) || !replica->started) {
        return;
    }
    uint64_t now_ms = clock_boottime_ms(replica->clock);
    if (raft_state(&replica->raft) == RAFT_UNAVAILABLE) {
        replica_fail(replica, ERROR_INTERNAL, "Raft stopped: %s", raft_errmsg(&replica->raft));
        return;
    }
    if (slots_failed(&replica->mark.slots)) {
        replica_fail(replica, ERROR_IO, "data directory %s: can't sync high-water",
                     replica->storage.directory);
    } else if (slots_failed(&replica->peer_marks)) {
        replica_fail(replica, ERROR_IO, "data directory %s: can't sync peer-marks",
                     replica->storage.directory);
    }
    replica_send_notes(replica);
    replica_unlink_removed(replica);
    replica_forget_own_removal(replica);
    replica_ask_strangers(replica);
    replica_share_addresses(replica);
    replica_resend_snapshots(replica);
    if (replica_is_writing(replica) && now_ms - replica->writes.begun_ms >= WRITE_STALL_MS) {
        fail_stalled(replica);
    }
    measure_room(replica, now_ms);
    check_appends(replica, now_ms);
    check_segments(replica, now_ms);
    check_snapshot(replica, now_ms);
}
