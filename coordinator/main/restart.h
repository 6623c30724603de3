/* What a node shows and answers between its start and its first quorum. */
#ifndef MAIN_RESTART_H
#define MAIN_RESTART_H

#include "node.h"

enum error_code node_open_restart(struct noctuad *node, struct error *error);
/* node_facts; until the node has caught up, with the state that its disk holds. */
void node_shown_facts(struct noctuad *node, struct facts *ret);
/* What the endpoints go by. Decides whether they repeat the stored answers. */
void node_endpoint_facts(struct noctuad *node, struct facts *ret);
/* Stores the routing answers of these facts. False: they must not be given yet. */
bool node_store_routes(struct noctuad *node, const struct facts *facts);
/* At the end. The node counts as away since it last published: it has left the group then, however
 * long its process takes to end. */
void node_store_last_routes(struct noctuad *node);
void node_close_restart(struct noctuad *node);

#endif
