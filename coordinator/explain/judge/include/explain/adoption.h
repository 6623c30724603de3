/* Judges where a service that isn't adopted should be adopted, from the clues that the leader has
 * read (core/adoption.h), and tells how far adoptions have come. */
#ifndef EXPLAIN_ADOPTION_H
#define EXPLAIN_ADOPTION_H

#include <jansson.h>

#include "base/advice.h"
#include "core/adoption.h"
#include "explain/concern.h"
#include "explain/facts.h"

struct adoption_verdict {
    enum {
        ADOPTION_CLEAR,
        ADOPTION_UNCLEAR,     /* a person must name the region */
        ADOPTION_OF_STRANGER, /* a target has a stranger's fence, which a person may accept */
        ADOPTION_OVERTAKEN,   /* that stranger is newer than this group, so its fence must stay */
    } kind;
    uint32_t fitting; /* the regions that fit all clues, as bits */
    uint32_t region; /* where to adopt the service; only a suggestion unless the verdict is clear */
    char found[CONCERN_TEXT_SIZE]; /* such as "records: us-west-2; primary: us-west-2" */
    /* Unless the verdict is clear: the reason, and the command with which a person decides. The
     * command may be "". */
    char why[CONCERN_TEXT_SIZE], command[ADVICE_SIZE];
};

void adoption_judge(const struct state *state, uint32_t service, const struct whereabouts *found,
                    struct adoption_verdict *ret);

/* Returns {services: [{name, epoch, state, why, command}]}, with a row for each service whose open
 * or last operation is an adoption. The state is one of these:
 *
 *   waits    the service can't be moved yet
 *   owes     the service can be moved, but a target doesn't have the new fence for certain
 *   adopted
 *   stopped  a person must look */
json_t *document_adoptions(const struct facts *facts);

/* The row NOT ADOPTED of the table of concerns. */
bool concern_not_adopted(const struct facts *facts, uint32_t service, struct concern *concern);

#endif
