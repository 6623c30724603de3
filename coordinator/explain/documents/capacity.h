/* How many copies (pods, tasks or instances) of a service run in each region, and how many a move
 * needs. `plan`, `ready`, `status` and the web page use these functions. The parameters `service`,
 * `capacity` and `region` are indexes into the spec's lists. */
#ifndef EXPLAIN_DOCUMENTS_CAPACITY_H
#define EXPLAIN_DOCUMENTS_CAPACITY_H

#include "explain/document_parts.h"

/* Returns the leader's last reading of how many copies of this capacity run in the region. A
 * follower has no readings: there `known` is false, and `words` says why. */
struct copies_facts document_read_copies(const struct facts *facts, uint32_t service,
                                         uint32_t capacity, uint32_t region);
/* Returns the number of copies that the region is currently set to run, whether they are ready or
 * not. The result is a JSON string such as "3", or "?" if the leader hasn't read that number. */
json_t *document_copies_now(const struct facts *facts, uint32_t service, uint32_t capacity,
                            uint32_t region);
/* Returns, as a JSON string, the number of copies that a step of a plan will set. That is the
 * spec's `standby` if `kind` is STEP_LOWER, and otherwise the number that a move wants. */
json_t *document_copies_then(const struct facts *facts, uint32_t service, enum step_kind kind,
                             uint32_t capacity);

/* Returns a JSON array with an object for each capacity of the service. The object says how many
 * copies a move wants, and how many are asked for and ready in each region. */
json_t *document_capacities(const struct facts *facts, uint32_t service);

/* The line that `noctuactl ready` prints about one capacity in one region, such as "would serve
 * with 3 of today's 12" (copies). */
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
