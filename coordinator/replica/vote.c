/* Detects damage to the Raft term and vote, which libraft stores without a checksum (in
 * raft/metadata1 and metadata2). A node that has forgotten either could vote twice in a term.
 *
 * The format of those files is libraft's, and has no room for a checksum. So the
 * file `vote` holds a copy with a checksum (slots.h). The copy is written after libraft's file, and
 * nothing waits for its sync; the first releases didn't write it at all. So the copy may be older
 * than libraft's file, but never newer.
 *
 * If damage raises the term a little, that goes unnoticed. It is safe, because any node may begin a
 * higher term at any time. A term that is far too high is refused, because it would spread to the
 * other nodes and use up the group's term numbers. */
#include <errno.h>
#include <string.h>

#include "replica_private.h"

#define VOTE_MAGIC UINT64_C(0x6e6f637475615654)
/* The stored term counts as damaged if it exceeds the terms of both the checksummed copy (the file
 * `vote`) and the log by more than this number. */
#define TERM_LEAD_MAX (UINT64_C(1) << 20)

enum { WORD_TERM, WORD_VOTE, WORD_COUNT };

enum error_code replica_copy_vote(struct replica *replica, raft_term term, raft_id vote,
                                  struct error *error) {
    const uint64_t words[WORD_COUNT] = {[WORD_TERM] = term, [WORD_VOTE] = vote};
    return slots_write(&replica->vote, words)
               ? ERROR_OK
               : error_set(error, ERROR_IO, "data directory %s: can't write vote: %s",
                           replica->storage.directory, strerror(errno));
}

enum error_code replica_check_vote(struct replica *replica, raft_term term, raft_id vote,
                                   raft_term log_term, struct error *error) {
    const char *directory = replica->storage.directory;
    uint64_t copy[WORD_COUNT];
    enum error_code code =
        slots_open(&replica->vote, directory, "vote", VOTE_MAGIC, copy, WORD_COUNT, error);
    if (code != ERROR_OK && code != ERROR_CORRUPT) { /* a damaged copy reads as zeros */
        return code;
    }
    raft_term known_term = copy[WORD_TERM] > log_term ? copy[WORD_TERM] : log_term;
    bool has_lost_vote = term == copy[WORD_TERM] && copy[WORD_VOTE] != 0 && vote != copy[WORD_VOTE];
    if (term < known_term || term - known_term > TERM_LEAD_MAX || has_lost_vote) {
        return error_set(error, ERROR_CORRUPT,
                         "%s/raft/metadata1 or metadata2 is damaged, so this node doesn't know how "
                         "it has voted",
                         directory);
    }
    return replica_copy_vote(replica, term, vote, error);
}
