/* The high-water mark is the highest log index that this node may have acknowledged as durable.
 * libraft silently drops everything after a damaged batch in an open segment. With the mark, a
 * starting node notices that its log is shorter than what it had acknowledged.
 *
 * Raising the mark doesn't sync the file (slots.h). So after a power failure, a loss within
 * the log's last second may go unnoticed. The mark is lowered when the leader truncates
 * uncommitted entries. Lowering does sync the file, because a mark that is too high would
 * make the node refuse a good log. */
#ifndef REPLICA_MARK_H
#define REPLICA_MARK_H

#include "slots.h"

struct mark {
    struct slots slots;
    uint64_t index;
};

/* Opens <directory>/high-water, at 0 when it is missing or damaged. The mark only checks the log,
 * so a node can do without it. */
enum error_code mark_open(struct mark *mark, const char *directory, struct error *error);
/* Records that the log is durable up to `index`. Ignores an index below the mark. Returns false
 * if the file can't be written. */
bool mark_raise(struct mark *mark, uint64_t index);
/* Call this before the entries after `index` are truncated. Returns false if the file can't be
 * written. */
bool mark_lower(struct mark *mark, uint64_t index);
/* Does nothing if the mark is already closed. */
void mark_close(struct mark *mark);

#endif
