/* How many copies of a service run in each region, and how many a move needs. `plan`, `ready`,
 * `status` and the web page use these functions. `service`, `capacity` and `region` are positions
 * in the spec. */
#ifndef EXPLAIN_DOCUMENTS_CAPACITY_H
#define EXPLAIN_DOCUMENTS_CAPACITY_H

#include "explain/document_parts.h"

/* Returns the leader's last reading. On a follower, `known` is false and `words` says why. */
struct copies_facts document_read_copies(const struct facts *facts, uint32_t service,
                                         uint32_t capacity, uint32_t region);
/* Returns the number of copies that is asked for now, as a string: "3", or "?" if the leader hasn't
 * read the number. */
json_t *document_copies_now(const struct facts *facts, uint32_t service, uint32_t capacity,
                            uint32_t region);
/* Returns the number of copies that a plan's step of this kind asks for, as a string. */
json_t *document_copies_then(const struct facts *facts, uint32_t service, enum step_kind kind,
                             uint32_t capacity);

/* Returns an array with a row for each capacity of the service, and its numbers in each region. */
json_t *document_capacities(const struct facts *facts, uint32_t service);

/* What `ready` says of a capacity in a region: "would serve with 3 of today's 12". */
struct copies_line {
    json_t *value;
    char limit[16]; /* the number of copies that a move wants */
    /* True if the copies could be read, and nothing is known that would keep a move from raising
     * them. */
    bool would_be_enough;
};
struct copies_line document_copies_line(const struct facts *facts, uint32_t service,
                                        uint32_t capacity, uint32_t region);

#endif
