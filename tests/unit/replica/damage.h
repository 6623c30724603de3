/* Ways to damage the files of a node. */
#ifndef TESTS_REPLICA_DAMAGE_H
#define TESTS_REPLICA_DAMAGE_H

#include <limits.h>

#include "group.h"

/* Opens a group in which every node has a snapshot. */
struct group *damage_open_group(uint32_t count, uint32_t *ret_leader);
/* Waits until the node has no snapshot to write, and returns the path of its newest. */
const char *damage_newest_snapshot(struct group_node *node, char path[PATH_MAX]);
void damage_flip(const char *path, size_t bit);
/* Flips a bit in the cluster's name, which leaves a state that can be read. */
void damage_snapshot(struct group_node *node);
/* The same, but also removes the checksum, which the snapshots of the first releases lack. */
void damage_old_snapshot(struct group_node *node);

#endif
