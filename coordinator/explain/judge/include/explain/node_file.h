/* Describes how a node's configuration file, noctuad.yaml, disagrees with the group's state. The
 * node's log, `noctuactl nodes` and `noctuactl status` all get their texts from these functions,
 * which have no side effects. */
#ifndef EXPLAIN_NODE_FILE_H
#define EXPLAIN_NODE_FILE_H

#include "base/advice.h"
#include "explain/facts.h"

#define NODE_FILE_TEXT_SIZE 512

struct node_file_trouble {
    char what[NODE_FILE_TEXT_SIZE]; /* what is wrong: a sentence without its full stop */
    /* What a person should do about the problem, without a full stop. If there is a `command`, it
     * is shown after this text. */
    char cure[NODE_FILE_TEXT_SIZE];
    char command[ADVICE_SIZE]; /* "" if there is none */
};

/* Returns the region that the node's noctuad.yaml names, if that region differs from the region
 * that the group's state has for the node. Returns NULL if the two agree, or if this node has no
 * report from that node. */
const char *node_file_other_region(const struct facts *facts, uint32_t node);

/* Returns the index of a node from which this node doesn't hear, or NONE_INDEX if it hears from all
 * nodes. A person who has corrected `region` in the nodes' noctuad.yaml files can make the group
 * accept the new regions, but only while no node is silent, because a silent node's file may have
 * been corrected too. */
uint32_t node_file_find_unheard(const struct facts *facts);

/* Checks the node's noctuad.yaml against the group's state. If there is a problem, describes the
 * first problem in *ret and returns true. */
bool node_file_judge(const struct facts *facts, uint32_t node, struct node_file_trouble *ret);

/* Checks the node's noctuad.yaml like node_file_judge, but for callers that list the problems of
 * all nodes. To avoid duplicates, it skips a problem if a node with a lower index has a problem
 * with the same text. If no problem remains, but the link between `node` and this node was refused
 * by either side, it describes that refusal in *ret instead. Returns whether it has found anything
 * to list. */
bool node_file_judge_for_list(const struct facts *facts, uint32_t node,
                              struct node_file_trouble *ret);

#endif
