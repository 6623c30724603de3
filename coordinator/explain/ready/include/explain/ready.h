/* `noctuactl ready`: whether a failover could be carried out if the active region died now.
 * explain/documents.h lists the keys of its output. */
#ifndef EXPLAIN_READY_H
#define EXPLAIN_READY_H

#include <jansson.h>

#include "explain/facts.h"
#include "explain/preview.h"

/* Previews the failover that `noctuactl ready` examines, which is a failover to region `to`. If
 * `to` is NONE_INDEX, the function picks the destination that the surviving nodes would choose if
 * the active region died. If they would find no usable destination, it picks the service's first
 * standby. Returns the same errors as preview_move. */
enum core_error document_ready_move(const struct facts *facts, uint32_t service, uint32_t to,
                                    struct move_preview *ret);
/* Builds the output of `noctuactl ready`: whether the failover in `preview` could be carried out if
 * the active region died now. Sets *ret_ready to true if no row of the output has the result
 * FAIL. */
json_t *document_ready(const struct facts *facts, const struct move_preview *preview,
                       bool *ret_ready);
/* Returns whether the service is expected to be ready for a failover now, which requires that
 * Noctua manages it in a mode other than `observe`. Returns false while the active region is
 * suspected of being down, during a move or a pause, and while a person's veto is in force. */
bool readiness_is_expected(const struct facts *facts, uint32_t service);

struct readiness {
    enum : uint8_t {
        READINESS_UNJUDGED,
        READINESS_PASSES,
        READINESS_LACKS_LATCH, /* a failover would work, unless Route 53 takes no changes */
        READINESS_FAILS
    } verdict;
    char faults[REASON_SIZE]; /* the names of the failing rows, such as "quorum, zone" */
};
/* Sums up what `noctuactl ready` would find. A veto is ignored here. Only the leader knows enough
 * to answer this. */
void readiness_judge(const struct facts *facts, uint32_t service, struct readiness *ret);
/* For a failover to region `to` that a real outage is about to cause, writes the names of the rows
 * that fail. The real gates take the place of the rows about the quorum and the gates. */
void readiness_judge_steps(const struct facts *facts, uint32_t service, uint32_t to,
                           char ret_faults[REASON_SIZE]);

#endif
