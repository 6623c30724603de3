/* The high-water mark: the highest log index that this node has said, or may have said, to hold
 * durably. libraft drops what comes after a damaged batch in an open segment without a word; with
 * the mark a start notices that the log is shorter than what the node had acknowledged.
 *
 * Raising doesn't wait for the disk (slots.h): after a loss of power a log that lost less than its
 * last second may go unnoticed. Lowering (the leader truncates entries that were never committed)
 * is synced before it returns, because a mark that is too high would refuse a good log. */
#ifndef REPLICA_MARK_H
#define REPLICA_MARK_H

#include "slots.h"

struct mark {
    struct slots slots;
    uint64_t index;
};

/* Opens <directory>/high-water, at 0 when it isn't there. ERROR_CORRUPT: neither slot is whole. */
enum error_code mark_open(struct mark *mark, const char *directory, struct error *error);
/* Index of the log that is durable now; lower ones are ignored. False: can't be written. */
bool mark_raise(struct mark *mark, uint64_t index);
/* Entries behind `index` are about to go, rightly. False: can't be written. */
bool mark_lower(struct mark *mark, uint64_t index);
/* Takes a closed one. */
void mark_close(struct mark *mark);

#endif
