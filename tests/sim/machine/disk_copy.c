/* A data directory, copied and put back: what backup software and snapshots of machines do. */
#include <stdlib.h>
#include <string.h>

#include "disk.h"

static void *copy_bytes(const void *bytes, size_t size_bytes) {
    void *copy = malloc(size_bytes == 0 ? 1 : size_bytes);
    if (copy == NULL) {
        abort();
    }
    return memcpy(copy, bytes, size_bytes);
}

raft_index disk_last_index(const struct sim_disk *disk) {
    raft_index last = disk->first + disk->count - 1;
    return disk->has_snapshot && disk->snapshot.index > last ? disk->snapshot.index : last;
}

struct sim_disk *disk_copy(const struct sim_disk *disk) {
    struct sim_disk *copy = calloc(1, sizeof *copy);
    if (copy == NULL) {
        abort();
    }
    copy->node = disk->node;
    copy->term = disk->term;
    copy->vote = disk->vote;
    copy->first = disk->first;
    copy->count = copy->room = disk->count;
    copy->entries = copy_bytes(disk->entries, disk->count * sizeof disk->entries[0]);
    for (size_t i = 0; i < disk->count; i++) {
        copy->entries[i].bytes = copy_bytes(disk->entries[i].bytes, disk->entries[i].size_bytes);
    }
    copy->has_snapshot = disk->has_snapshot;
    if (disk->has_snapshot) {
        copy->snapshot = disk->snapshot;
        copy->snapshot.bytes = copy_bytes(disk->snapshot.bytes, disk->snapshot.size_bytes);
        disk_copy_members(&disk->snapshot.configuration, &copy->snapshot.configuration);
    }
    copy->meta = disk->meta;
    copy->has_meta = disk->has_meta;
    memcpy(copy->files, disk->files, sizeof copy->files);
    memcpy(copy->routes, disk->routes, sizeof copy->routes);
    return copy;
}

void disk_put_back(struct sim_disk *disk, struct sim_disk *copy) {
    disk_destroy(disk);
    *disk = *copy;
    free(copy);
}

void disk_forget_copy(struct sim_disk *copy) {
    if (copy != NULL) {
        disk_destroy(copy);
        free(copy);
    }
}
