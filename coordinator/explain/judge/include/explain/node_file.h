/* Says where a node's file, noctuad.yaml, disagrees with the group. The node's log, `nodes` and
 * `status` all take their words from here. The functions are pure. */
#ifndef EXPLAIN_NODE_FILE_H
#define EXPLAIN_NODE_FILE_H

#include "base/advice.h"
#include "explain/facts.h"

#define NODE_FILE_TEXT_SIZE 512

struct node_file_trouble {
    char what[NODE_FILE_TEXT_SIZE]; /* what is wrong: a sentence without its full stop */
    char cure[NODE_FILE_TEXT_SIZE]; /* what to do, likewise; it leads up to `command` */
    char command[ADVICE_SIZE];      /* "" if there is none */
};

/* Returns the region that the node's file names, if the group counts the node in another one.
 * Returns NULL if they agree, or if no report of the node is at hand. */
const char *node_file_other_region(const struct facts *facts, uint32_t node);

/* Returns a node from which this node doesn't hear, or NONE_INDEX. The regions can be accepted only
 * if there is none, because that node's file may have been corrected too. */
uint32_t node_file_find_unheard(const struct facts *facts);

/* Returns whether something is wrong with the node's file, and describes the first such thing. */
bool node_file_judge(const struct facts *facts, uint32_t node, struct node_file_trouble *ret);

/* Like node_file_judge, for a list of all nodes. It leaves out a trouble that the node shares with
 * an earlier node, and adds that the node and this one refuse each other's link. */
bool node_file_judge_for_list(const struct facts *facts, uint32_t node,
                              struct node_file_trouble *ret);

#endif
