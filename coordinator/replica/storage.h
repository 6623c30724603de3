/* The data directory of one node:
 *
 *   lock        locked (flock) while a process uses the directory; holds that process's pid
 *   meta        which node the directory belongs to; text with a checksum, replaced atomically
 *   high-water  the highest log index that this node may have acknowledged (replica/mark.h)
 *   peer-marks  what the other nodes have reported to hold (replica/rollback.c)
 *   vote        a copy of the term and the vote, with a checksum (replica/vote.c)
 *   routes      the last routing answers of the endpoints (endpoints/routes.h)
 *   authorities the CAs with which the node last ran (main/authorities.c)
 *   superseded  an empty file, if a newer group has told this node to stop (replica/claims.c)
 *   successor   that group's incarnation; it stays when a person deletes `superseded`
 *   peers       the addresses that other nodes have told (replica/learned.c)
 *   raft/       libraft's log segments, snapshots, term and vote
 *
 * Each new directory gets a random storage UUID, which never changes. So the peers notice a node
 * that was wiped and kept its name.
 *
 * The boot number is raised durably before each start, so that a node and a boot number identify
 * one process. The number is the time of the start, so even a directory that was restored from a
 * copy doesn't repeat a number. */
#ifndef REPLICA_STORAGE_H
#define REPLICA_STORAGE_H

#include <limits.h>
#include <stdint.h>

#include "base/error.h"
#include "core/limits.h"

#define STORAGE_FORMAT 1
#define STORAGE_UUID_BYTES 16
#define STORAGE_PATH_SIZE 768 /* libraft's own limit for raft/ is a little higher */

enum storage_origin {
    STORAGE_BOOTSTRAPPED, /* made with the group's first entry, so an empty log means lost data */
    STORAGE_JOINED,       /* began empty: the leader sends everything */
    STORAGE_ORIGIN_COUNT
};

struct storage_meta {
    char cluster[NAME_SIZE], node[NAME_SIZE];
    uint64_t node_id;
    uint8_t uuid[STORAGE_UUID_BYTES];
    enum storage_origin origin;
    uint64_t boot; /* 0: never started */
};

struct storage {
    char directory[STORAGE_PATH_SIZE];
    int lock_fd; /* -1: not locked */
    struct storage_meta meta;
};

/* Makes the directory (mode 0700) if it isn't there, locks it, and removes what an interrupted
 * making has left. ERROR_EXISTS: it holds something else. ERROR_CONFLICT: another process is at it.
 */
enum error_code storage_create(struct storage *storage, const char *directory, struct error *error);
/* The last step of making a data directory: draws a new UUID and writes `meta`. */
enum error_code storage_write_first_meta(struct storage *storage, const char *cluster,
                                         const char *node, uint64_t node_id,
                                         enum storage_origin origin, struct error *error);

/* Returns the next boot number. That is the wall time, or boot + 1 if the clock is behind or out
 * of range. */
static inline uint64_t storage_next_boot(uint64_t boot, uint64_t wall_ms) {
    return wall_ms > boot && wall_ms < TIME_MAX_MS ? wall_ms : boot + 1;
}

/* Locks an existing directory, checks that it is of that cluster and node, and raises the boot
 * number. ERROR_NOT_FOUND: not made yet; ERROR_CONFLICT: locked; ERROR_REFUSED: of another cluster
 * or node; ERROR_UNSUPPORTED: newer format; ERROR_INVALID: no data directory; ERROR_CORRUPT;
 * ERROR_IO. */
enum error_code storage_open(struct storage *storage, const char *directory, const char *cluster,
                             const char *node, uint64_t node_id, uint64_t wall_ms,
                             struct error *error);

void storage_close(struct storage *storage);

/* Durably writes the files `superseded` and `successor`, or removes them if `incarnation` is 0. */
enum error_code storage_set_superseded(const struct storage *storage, uint64_t incarnation,
                                       struct error *error);
bool storage_is_superseded(const char *directory);
uint64_t storage_read_successor(const struct storage *storage); /* 0 if there is none */

/* "<directory>/<name>" into path. */
enum error_code storage_path(const char *directory, const char *name, char path[PATH_MAX],
                             struct error *error);

#endif
