/* What disk.c, which holds a simulated disk's contents, shares with disk_io.c, which serves
 * libraft's requests. */
#ifndef SIM_DISK_PRIVATE_H
#define SIM_DISK_PRIVATE_H

#include <uv.h>

#include "disk.h"

#define CAPACITY_KIB (64 * 1024) /* more than replica/watch.c asks for */

enum request_kind { REQUEST_APPEND, REQUEST_TRUNCATE, REQUEST_SNAPSHOT };

struct disk_request {
    struct disk_request *next;
    enum request_kind kind;
    uint64_t due_us;
    struct disk_entry *entries; /* append */
    size_t count;
    raft_index first;               /* append, truncate: index */
    struct disk_snapshot *snapshot; /* of the disk until it is durable */
    unsigned trailing;
    struct raft_io_append *append;
    raft_io_append_cb on_appended;
    struct raft_io_snapshot_put *put;
    raft_io_snapshot_put_cb on_put;
};

struct snapshot_read;

/* raft_uv of one life. */
struct disk_io {
    struct sim_disk *disk;
    struct raft_io *io;
    uv_timer_t ticker;
    uv_prepare_t prepare;
    uv_check_t check;
    uint32_t open_count;
    raft_io_tick_cb tick;
    raft_io_close_cb closed;
    raft_index next;             /* of the next append */
    struct snapshot_read *reads; /* under way, one a peer at most */
    bool started, closing;
};

void *disk_copy_bytes(const void *bytes, size_t size_bytes);
raft_index disk_next_index(const struct sim_disk *disk);
/* Makes the request durable. Of an append, only the first `entries` become durable. */
void disk_make_durable(struct sim_disk *disk, struct disk_request *request, size_t entries);
void disk_free_request(struct disk_request *request);

#endif
