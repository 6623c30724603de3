/* What the nodes' reports say about a service's checks, for the JSON output of commands and for
 * concerns. The leader has the reports of all nodes; a follower only has its own. */
#ifndef EXPLAIN_DOCUMENTS_CHECKS_H
#define EXPLAIN_DOCUMENTS_CHECKS_H

#include "explain/document_parts.h"

/* Returns the JSON object {check, code, http_status, failing_ms} for the check of this region that
 * has been failing longest on any node. If no check fails, but some node can't make a check at all
 * (for example, because a certificate is missing), returns that check with failing_ms 0. Otherwise
 * returns JSON null. */
json_t *document_worst_check(const struct facts *facts, uint32_t service, uint32_t region);

/* Appends a sentence for each check that some node can't make, because of a file, a login or an
 * answer that the node can't read. The sentence says which nodes are affected, why, and what to do.
 * If `with_set` is true, the check `mongo`, which tests the replica set, is included. */
void document_append_unmade_checks(const struct facts *facts, uint32_t service, bool with_set,
                                   json_t *sentences);

/* Returns the reported opinion that names the region's worst check: the check that has been failing
 * longest on any node, or else one that some node can't make. Returns NULL if there is no such
 * check. */
const struct report_opinion *document_worst_opinion(const struct facts *facts, uint32_t service,
                                                    uint32_t region);

/* Whether the node has an opinion of the region, or is making the probes that lead to one. */
bool document_node_is_probing(const struct facts *facts, uint32_t node, uint32_t service,
                              uint32_t region);

#endif
