/* Decides what the leader commits about a service's open outage, in an entry OUTAGE: the notes for
 * the post-mortem, and the outage's end (core/ledger.h, docs/topics/report.md).
 *
 * The best evidence decides whether users are served: a request for `public_url`, then the answer
 * of the name servers, and then the records. Only the request verifies the end, or for a service
 * without that URL the name servers. Weaker evidence ends the outage unverified, or keeps it open
 * if it points to another region. */
#ifndef EXPLAIN_OUTAGE_NEWS_H
#define EXPLAIN_OUTAGE_NEWS_H

#include "explain/facts.h"

/* How long a leader waits for a request or a name server that gives no usable answer. The wait
 * doesn't lengthen the recorded outage. */
#define OUTAGE_PROOF_WITHIN_MS 30000

/* What a leader remembers of one service. It is all zero when the leader's term begins. The times
 * without "wall" are CLOCK_BOOTTIME. */
struct outage_memory {
    /* The outage's field of this name, and since when this leader has known that value. */
    uint64_t may_end_wall_ms, since_ms;
    /* The later of `since_ms` and the last time at which an answer showed users unserved. */
    uint64_t answered_ms;
    uint64_t right_ms; /* since when the name servers have answered right, or 0 if they don't */
    uint64_t noted_ms; /* when this leader last noted why users aren't served */
};

/* Fills in *ret and returns true if there is something to commit. `facts` are the leader's. */
bool outage_find_news(const struct facts *facts, uint32_t service, struct outage_memory *memory,
                      struct command_outage *ret);

#endif
