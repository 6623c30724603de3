/* Answers `noctuactl backup`, which saves the group's own state (not a service's data) to a file.
 * The leader encodes its state after a Raft barrier, so the backup includes every command that was
 * acknowledged before the backup was requested. The file may be too large for one reply. So the
 * leader keeps the file in memory, and the client fetches one part with each request. Other nodes
 * forward these requests to the leader as usual.
 *
 * The role viewer is enough to take a backup. A viewer may read the state anyway, and a scheduled
 * job shouldn't need a certificate that can move services. */
#include "base/text.h"
#include "codec/backup_codec.h"
#include "server_private.h"

#include <assert.h>

/* The size of one part of the state's backup file, which the client fetches part by part. If a
 * follower forwards the request, the part travels over the same link as Raft's messages, so it must
 * be small enough not to delay them. */
#define PART_BYTES (256 * 1024)
/* How long the leader keeps a backup of the state in memory after the last request for a part. */
#define KEPT_MS 15000

static struct kept_backup *find_kept(struct operator_server *server, uint64_t id) {
    for (size_t i = 0; i < ARRAY_LENGTH(server->backups); i++) {
        if (server->backups[i].file.size_bytes > 0 && server->backups[i].id == id) {
            return &server->backups[i];
        }
    }
    return NULL;
}

static void forget(struct kept_backup *kept) {
    buffer_finish(&kept->file);
    *kept = (struct kept_backup){0};
}

/* Returns a slot in the server's memory for a new backup of the state, or NULL if all slots are
 * busy. A slot can be reused once its backup has been sent completely. But an empty slot is
 * preferred, because the client of that backup may still repeat its last request. */
static struct kept_backup *find_room(struct operator_server *server) {
    struct kept_backup *room = NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(server->backups); i++) {
        struct kept_backup *kept = &server->backups[i];
        room = kept->file.size_bytes == 0 || (kept->is_sent && room == NULL) ? kept : room;
    }
    return room;
}

/* Encodes a backup of the group's state into a free slot of server->backups, and returns the slot.
 * If no backup can be made now, answers the request with the reason, and returns NULL. */
static struct kept_backup *take_backup(struct operator_request *request,
                                       const struct facts *facts) {
    struct kept_backup *kept = find_room(request->server);
    struct error error;
    if (facts->state->spec_index == 0) {
        /* A group that has lost all its disks starts again with an empty state, without a spec.
         * Refuse to back that state up, so that a scheduled job doesn't overwrite the last good
         * backup with an empty one. */
        request_fail(request, EXIT_CODE_REFUSED, "NO_REVISION",
                     "the group has no spec, so there is nothing to back up");
        return NULL;
    }
    if (facts->policy != NULL && facts->policy->states_differ) {
        request_fail(request, EXIT_CODE_REFUSED, "STATES_DIFFER",
                     "the nodes hold different states, and no majority agrees, so a backup could "
                     "be damaged. Keep the earlier backups, and start the silent nodes");
        return NULL;
    }
    if (kept == NULL) {
        request_put_off(request, "the leader is sending other backups");
        return NULL;
    }
    forget(kept);
    if (codec_encode_backup(facts->state, facts->node, facts->wall_ms, &kept->file, &error) !=
        ERROR_OK) {
        forget(kept);
        request_fail(request, EXIT_CODE_INTERNAL, "NO_BACKUP", "%s can't make a backup: %s",
                     facts->node, error.message);
        return NULL;
    }
    kept->id = request->message->backup->id;
    return kept;
}

static void send_part(struct operator_request *request, struct kept_backup *kept) {
    assert(kept->file.size_bytes > 0);
    uint64_t offset = request->message->backup->offset;
    if (offset >= kept->file.size_bytes) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "the backup has only %zu bytes",
                     kept->file.size_bytes);
        return;
    }
    size_t rest_bytes = kept->file.size_bytes - (size_t)offset;
    struct answer answer = {.part = {.data = (uint8_t *)kept->file.data + offset,
                                     .len = rest_bytes < PART_BYTES ? rest_bytes : PART_BYTES},
                            .whole_bytes = kept->file.size_bytes};
    kept->is_sent = kept->is_sent || rest_bytes <= PART_BYTES;
    kept->asked_ms = clock_boottime_ms(&request->server->clock);
    request_answer(request, &answer);
}

void operator_backup_answer(struct operator_request *request, const struct facts *facts) {
    const Noctua__BackupRequest *wanted = request->message->backup;
    struct kept_backup *kept = find_kept(request->server, wanted->id);
    if (request->is_stale) {
        request_fail_not_leader(request); /* this node's state may lack the newest commands */
    } else if (kept == NULL && wanted->offset > 0) {
        request_fail(
            request, EXIT_CODE_UNREACHABLE, "GONE",
            "the backup was interrupted, because the leader no longer holds its copy: try again");
    } else {
        kept = kept != NULL ? kept : take_backup(request, facts);
        if (kept != NULL) {
            send_part(request, kept);
        }
    }
}

void operator_backups_sweep(struct operator_server *server) {
    uint64_t now_ms = clock_boottime_ms(&server->clock);
    for (size_t i = 0; i < ARRAY_LENGTH(server->backups); i++) {
        if (server->closing || now_ms - server->backups[i].asked_ms >= KEPT_MS) {
            forget(&server->backups[i]);
        }
    }
}
