/* A node's data directory is made: by a command, or by the key `first_start`. */
#ifndef MAIN_FIRST_START_H
#define MAIN_FIRST_START_H

#include "node.h"

/* bootstrap: for a new group of config->peers; else for a node that joins a running group. */
enum error_code node_make_directory(const struct node_config *config, bool bootstrap,
                                    struct error *error);

/* Does what `first_start` says, and returns when the node may open its data directory. That may
 * take for ever. ERROR_CANCELLED: a signal asked the node to end. ERROR_REFUSED: the directory is
 * empty, and a peer has run. */
enum error_code node_first_start(const struct noctuad *node, struct error *error);

#endif
