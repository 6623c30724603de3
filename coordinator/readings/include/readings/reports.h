/* What the nodes' reports say about the checks that don't pass. */
#ifndef READINGS_REPORTS_H
#define READINGS_REPORTS_H

#include <stddef.h>

#include "core/policy.h"

/* Some result codes of probes (see probe/result.h) mean that the node can't carry out the check
 * until a person fixes something. probe_reasons lists those codes, each with an explanation for
 * that person. */
struct probe_reason {
    /* `words` is the explanation of `code`. If the code is about a file, the explanation is printed
     * after the file's name, as in "ca.pem isn't there". */
    const char *code, *words;
    bool passes; /* the check passes without having tested the answer */
};

extern const struct probe_reason probe_reasons[];
extern const size_t probe_reason_count;
/* Returns NULL for a code that isn't listed. */
const struct probe_reason *probe_reason_find(const char *code);

/* Returns the node's opinion of the region, or NULL unless the input has a current report of it. */
const struct report_opinion *reports_opinion(const struct state *state,
                                             const struct policy_input *input, uint32_t node,
                                             uint32_t service, uint32_t region);
/* Returns the opinion that names the region's worst check. That is the check which has been failing
 * longest on any node. If no check fails, it is one that some node can't carry out at all. Returns
 * NULL if there is neither. */
const struct report_opinion *reports_worst_opinion(const struct state *state,
                                                   const struct policy_input *input,
                                                   uint32_t service, uint32_t region);

#endif
