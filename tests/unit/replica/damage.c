#include "damage.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/file.h"
#include "replica_private.h"

#define THRESHOLD 16

struct group *damage_open_group(uint32_t count, uint32_t *ret_leader) {
    struct group *group =
        group_settle(&(struct group_options){.count = count, .snapshot_threshold = THRESHOLD});
    group_write(group, THRESHOLD + 2, 1);
    group_wait_equal(group);
    *ret_leader = group_wait_leader(group);
    return group;
}

/* No read may be under way either, because it would deliver the bytes from before the damage. */
static bool has_written_snapshot(struct group *group, void *context) {
    const struct replica *replica = ((struct group_node *)context)->replica;
    return replica == NULL || (replica->stored[0].log_index != 0 && !replica->put.active &&
                               replica->raft.legacy.snapshot_threshold == THRESHOLD &&
                               group->loop.active_reqs.count == 0);
}

const char *damage_newest_snapshot(struct group_node *node, char path[PATH_MAX]) {
    glob_t found;
    unsigned long newest = 0;
    group_wait(node->group, has_written_snapshot, node);
    (void)snprintf(path, PATH_MAX, "%s/raft/snapshot-*[0-9]", node->directory);
    assert_int_equal(glob(path, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *term = strstr(found.gl_pathv[i], "/snapshot-") + strlen("/snapshot-");
        unsigned long index = strtoul(strchr(term, '-') + 1, NULL, 10);
        if (index > newest) {
            newest = index;
            (void)snprintf(path, PATH_MAX, "%s", found.gl_pathv[i]);
        }
    }
    globfree(&found);
    return path;
}

void damage_flip(const char *path, size_t bit) {
    uint8_t byte = 0;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(fd, &byte, 1, (off_t)(bit / 8)), 1);
    byte ^= (uint8_t)(1U << bit % 8);
    assert_int_equal(pwrite(fd, &byte, 1, (off_t)(bit / 8)), 1);
    assert_int_equal(close(fd), 0);
}

void damage_snapshot(struct group_node *node) {
    char path[PATH_MAX];
    char *bytes = NULL;
    size_t size_bytes = 0;
    assert_int_equal(
        file_read(damage_newest_snapshot(node, path), 1 << 20, &bytes, &size_bytes, NULL),
        ERROR_OK);
    const char *name = memmem(bytes, size_bytes, GROUP_CLUSTER, strlen(GROUP_CLUSTER));
    assert_non_null(name);
    damage_flip(path, 8 * (size_t)(name - bytes));
    free(bytes);
}

void damage_old_snapshot(struct group_node *node) {
    char path[PATH_MAX];
    char *bytes = NULL;
    size_t size_bytes = 0;
    damage_snapshot(node);
    assert_int_equal(
        file_read(damage_newest_snapshot(node, path), 1 << 20, &bytes, &size_bytes, NULL),
        ERROR_OK);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes + SNAPSHOT_HEAD_BYTES, size_bytes - SNAPSHOT_HEAD_BYTES, 1, file),
                     1);
    assert_int_equal(fclose(file), 0);
    free(bytes);
}
