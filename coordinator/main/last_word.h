/* The page of a node that can't go on. */
#ifndef MAIN_LAST_WORD_H
#define MAIN_LAST_WORD_H

#include "node.h"

/* Makes the file for the mark while the disk has room. */
void node_prepare_last_word(const struct node_config *config);
/* Starts a process that pages for this one, which ends. */
void node_spawn_last_word(const struct noctuad *node, const char *why);
/* What that process does: pages that the node has stopped, and ends. */
int node_say_last_word(const struct node_config *config, const char *why);
/* Whether `stopped` was paged since the last call, also by an earlier process. */
bool node_take_last_word(const struct node_config *config);

#endif
