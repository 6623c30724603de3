/* Checks as the nodes report them. */
#ifndef EXPLAIN_DOCUMENTS_CHECKS_H
#define EXPLAIN_DOCUMENTS_CHECKS_H

#include "explain/document_parts.h"

/* {check, code, failing_ms}: the region's check that has failed longest on any node; else a check
 * that a node can't make, with failing_ms 0; null: neither exists. */
json_t *document_worst_check(const struct facts *facts, uint32_t service, uint32_t region);

/* Appends a sentence for each check that some node can't make, because of a file, a login or an
 * answer that it can't read: which nodes, why, and what to do. with_set: the replica set's own
 * check, too. */
void document_append_unmade(const struct facts *facts, uint32_t service, bool with_set,
                            json_t *sentences);

/* The opinion behind document_worst_check; NULL: no check fails. */
const struct report_opinion *document_worst_opinion(const struct facts *facts, uint32_t service,
                                                    uint32_t region);

/* Whether the node has an opinion of the region, or is making the probes that lead to one. */
bool document_node_is_probing(const struct facts *facts, uint32_t node, uint32_t service,
                              uint32_t region);

#endif
