/* Ways to damage the files of a node, and to bring a group to a feature level. */
#ifndef TESTS_REPLICA_DAMAGE_H
#define TESTS_REPLICA_DAMAGE_H

#include <limits.h>

#include "group.h"

/* Opens a group at that feature level, in which every node has a snapshot of that level. */
struct group *damage_open_group(uint32_t count, uint32_t level, uint32_t *ret_leader);
void damage_raise_level(struct group *group, uint32_t level);
/* Waits until the node has no snapshot to write, and returns the path of its newest. */
const char *damage_newest_snapshot(struct group_node *node, char path[PATH_MAX]);
void damage_flip(const char *path, size_t bit);
/* Flips a bit in the cluster's name, which leaves a state that can be read. */
void damage_snapshot(struct group_node *node);

#endif
