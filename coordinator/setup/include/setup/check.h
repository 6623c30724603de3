/* `noctuad --check-config`, and helpers for the commands of noctuad that may run while the daemon
 * is running. */
#ifndef SETUP_CHECK_H
#define SETUP_CHECK_H

#include "main/node.h"

/* Does the work of `noctuad --check-config`, and returns the exit status. */
int node_check_config(struct noctuad *node);
/* If this process runs as root, switches to the user who owns the directory. That user runs the
 * daemon, and so must own the files that are made there. Returns false if the switch fails. */
bool node_become_owner(const char *directory);
/* Keeps the trial start of `--check-config` from failing on ports that this node's running daemon
 * already holds: sets each such port to 0 in `config`. `is_locked` says whether a process has
 * locked the data directory. */
void node_spare_own_ports(struct node_config *config, bool is_locked);

#endif
