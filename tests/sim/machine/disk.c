/* The durable contents of a simulated disk, and the faults that damage them. */
#include "disk.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <raft/uv.h>
#include <uv.h>

#include "base/text.h"
#include "disk_private.h"
#include "node.h"
#include "replica_private.h"
#include "world.h"

struct sim_disk *disk_own(void) {
    struct sim_node *node = sim_current();
    assert(node != NULL);
    return &node->disk;
}

void *disk_copy_bytes(const void *bytes, size_t size_bytes) {
    void *copy = malloc(size_bytes == 0 ? 1 : size_bytes);
    if (copy == NULL) {
        abort();
    }
    memcpy(copy, bytes, size_bytes);
    return copy;
}

void disk_copy_members(const struct raft_configuration *from, struct raft_configuration *to) {
    raft_configuration_init(to);
    for (unsigned i = 0; i < from->n; i++) {
        const struct raft_server *server = &from->servers[i];
        (void)raft_configuration_add(to, server->id, server->address, server->role);
    }
}

/* --- what is durable --- */

static void drop_entries(struct sim_disk *disk, size_t from, size_t count) {
    for (size_t i = from; i < from + count; i++) {
        free(disk->entries[i].bytes);
    }
    memmove(&disk->entries[from], &disk->entries[from + count],
            (disk->count - from - count) * sizeof disk->entries[0]);
    disk->count -= count;
}

raft_index disk_next_index(const struct sim_disk *disk) {
    return disk->first + disk->count;
}

static void put_entry(struct sim_disk *disk, const struct disk_entry *entry) {
    if (disk->count == disk->room) {
        disk->room = disk->room == 0 ? 64 : 2 * disk->room;
        disk->entries = realloc(disk->entries, disk->room * sizeof disk->entries[0]);
        if (disk->entries == NULL) {
            abort();
        }
    }
    disk->entries[disk->count++] = *entry;
}

static void free_snapshot(struct disk_snapshot *snapshot) {
    raft_configuration_close(&snapshot->configuration);
    free(snapshot->bytes);
    memset(snapshot, 0, sizeof *snapshot);
}

static void truncate_from(struct sim_disk *disk, raft_index index) {
    if (index < disk_next_index(disk)) {
        assert(index >= disk->first);
        size_t from = index - disk->first;
        drop_entries(disk, from, disk->count - from);
    }
}

bool disk_has(const struct sim_disk *disk, uint64_t index, uint64_t term) {
    if (disk->has_snapshot && index <= disk->snapshot.index) {
        return true;
    }
    return index >= disk->first && index < disk_next_index(disk) &&
           disk->entries[index - disk->first].term == term;
}

/* The replica holds appends back while a safeguard is written (replica/small_writes.c). An append
 * ends the log, because libraft has truncated whatever followed. */
static const struct disk_entry *with_pending_appends(const struct replica *replica, uint64_t index,
                                                     const struct disk_entry *entry) {
    static struct disk_entry pending;
    const struct append *append;
    TAILQ_FOREACH(append, &replica->appends, link) {
        uint64_t first = append->last_index + 1 - append->count;
        if (index > append->last_index) {
            entry = NULL;
        } else if (index >= first) {
            const struct raft_entry *from = &append->entries[index - first];
            pending = (struct disk_entry){from->term, from->type, from->buf.base, from->buf.len};
            entry = &pending;
        }
    }
    return entry;
}

const struct disk_entry *disk_entry(const struct sim_disk *disk, uint64_t index) {
    const struct disk_entry *entry = index >= disk->first && index < disk_next_index(disk)
                                         ? &disk->entries[index - disk->first]
                                         : NULL;
    for (const struct disk_request *r = disk->requests; r != NULL; r = r->next) {
        if (r->kind == REQUEST_TRUNCATE && index >= r->first) {
            entry = NULL;
        }
        if (r->kind == REQUEST_APPEND && index >= r->first && index < r->first + r->count) {
            entry = &r->entries[index - r->first];
        }
    }
    const struct replica *replica = node_replica(disk->node);
    return replica == NULL ? entry : with_pending_appends(replica, index, entry);
}

void disk_make_durable(struct sim_disk *disk, struct disk_request *request, size_t entries) {
    switch (request->kind) {
    case REQUEST_APPEND:
        assert(request->first == disk_next_index(disk) || entries == 0);
        for (size_t i = 0; i < entries; i++) {
            put_entry(disk, &request->entries[i]);
            request->entries[i].bytes = NULL;
        }
        break;
    case REQUEST_TRUNCATE:
        truncate_from(disk, request->first);
        break;
    case REQUEST_SNAPSHOT:
        if (disk->has_snapshot) {
            free_snapshot(&disk->snapshot);
        }
        disk->snapshot = *request->snapshot;
        disk->has_snapshot = true;
        free(request->snapshot);
        request->snapshot = NULL;
        if (request->trailing == 0) { /* installed: the log begins anew behind it */
            drop_entries(disk, 0, disk->count);
            disk->first = disk->snapshot.index + 1;
        } else if (disk->snapshot.index > request->trailing) {
            raft_index keep = disk->snapshot.index - request->trailing + 1;
            size_t old = keep > disk->first ? keep - disk->first : 0;
            old = old < disk->count ? old : disk->count;
            drop_entries(disk, 0, old);
            disk->first += old;
        }
        break;
    }
}

void disk_free_request(struct disk_request *request) {
    for (size_t i = 0; i < request->count; i++) {
        free(request->entries[i].bytes);
    }
    if (request->snapshot != NULL) {
        free_snapshot(request->snapshot);
        free(request->snapshot);
    }
    free(request->entries);
    free(request);
}

void disk_settle(struct sim_disk *disk) {
    struct sim *sim = sim_of(disk->node);
    struct chance *chance = sim_chance(sim);
    bool ended = disk->fails; /* one before was lost: nothing behind it counts */
    while (disk->requests != NULL) {
        struct disk_request *request = disk->requests;
        disk->requests = request->next;
        if (!ended) {
            uint64_t how = chance_below(chance, 4);
            if (how == 0 && world_has(sim, SIM_DISK_TORN) && request->kind == REQUEST_APPEND &&
                request->count > 1) {
                disk_make_durable(disk, request, chance_between(chance, 1, request->count - 1));
                sim_count(sim, SIM_DISK_TORN);
                ended = true;
            } else if (how == 1 && world_has(sim, SIM_DISK_LOST)) {
                sim_count(sim, SIM_DISK_LOST);
                ended = true;
            } else {
                disk_make_durable(disk, request, request->count);
            }
        }
        disk_free_request(request);
    }
    if (disk->stuck != NULL) {
        disk_free_request(disk->stuck);
        disk->stuck = NULL;
    }
    disk->fails = false;
    disk->files_fail = false;
}

void disk_create(struct sim_disk *disk, struct sim_node *node) {
    memset(disk, 0, sizeof *disk);
    disk->node = node;
    disk->first = 1;
}

bool disk_is_stuck(const struct sim_disk *disk) {
    return disk->stuck != NULL;
}

bool disk_is_full(const struct sim_disk *disk) {
    return sim_now(sim_of(disk->node)) < disk->full_until_us;
}

static void empty(struct sim_disk *disk) {
    drop_entries(disk, 0, disk->count);
    if (disk->has_snapshot) {
        free_snapshot(&disk->snapshot);
        disk->has_snapshot = false;
    }
    disk->first = 1;
    disk->term = 0;
    disk->vote = 0;
    memset(disk->files, 0, sizeof disk->files);
    disk->routes[0] = '\0';
    disk->incidents[0] = '\0';
}

bool disk_wipe(struct sim_disk *disk) {
    struct sim_node *node = disk->node;
    empty(disk);
    if (chance_below(&node->chance, 2) == 0) {
        disk_join(disk, WORLD_CLUSTER, node->name, node->id);
        return true;
    }
    struct raft_configuration members;
    world_first_members(node->sim, &members);
    disk_bootstrap(disk, WORLD_CLUSTER, node->name, node->id, &members);
    raft_configuration_close(&members);
    return true;
}

/* As libraft's loader: a log that ends before the snapshot is none, and begins anew behind it. */
static void begin_behind_snapshot(struct sim_disk *disk) {
    if (disk->has_snapshot && disk_next_index(disk) <= disk->snapshot.index) {
        drop_entries(disk, 0, disk->count);
        disk->first = disk->snapshot.index + 1;
    }
}

bool disk_lose_tail(struct sim_disk *disk) {
    if (disk->count == 0 || disk_mark(disk) < disk->first) {
        return false;
    }
    size_t acknowledged = (size_t)(disk_mark(disk) - disk->first + 1);
    acknowledged = acknowledged < disk->count ? acknowledged : disk->count;
    uint64_t most = acknowledged < 8 ? acknowledged : 8;
    truncate_from(disk, disk->first + acknowledged - chance_between(&disk->node->chance, 1, most));
    begin_behind_snapshot(disk);
    return disk_next_index(disk) <= disk_mark(disk); /* else a snapshot has it all */
}

void disk_destroy(struct sim_disk *disk) {
    while (disk->requests != NULL) {
        struct disk_request *request = disk->requests;
        disk->requests = request->next;
        disk_free_request(request);
    }
    drop_entries(disk, 0, disk->count);
    free(disk->entries);
    if (disk->has_snapshot) {
        free_snapshot(&disk->snapshot);
    }
}

void disk_bootstrap(struct sim_disk *disk, const char *cluster, const char *node, uint64_t id,
                    const struct raft_configuration *configuration) {
    struct raft_buffer bytes;
    if (raft_configuration_encode(configuration, &bytes) != 0) {
        abort();
    }
    struct disk_entry entry = {1, RAFT_CHANGE, disk_copy_bytes(bytes.base, bytes.len), bytes.len};
    raft_free(bytes.base);
    put_entry(disk, &entry);
    disk->term = 1;
    disk_join(disk, cluster, node, id);
    disk->meta.origin = STORAGE_BOOTSTRAPPED;
}

/* As replica_prepare_join writes it: no log, no vote. */
void disk_join(struct sim_disk *disk, const char *cluster, const char *node, uint64_t id) {
    disk->meta = (struct storage_meta){.node_id = id, .origin = STORAGE_JOINED};
    (void)TEXT_COPY(disk->meta.cluster, cluster);
    (void)TEXT_COPY(disk->meta.node, node);
    for (size_t i = 0; i < sizeof disk->meta.uuid; i++) {
        disk->meta.uuid[i] = (uint8_t)chance_next(&disk->node->chance);
    }
    disk->has_meta = true;
}
