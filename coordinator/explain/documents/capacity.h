/* How much of a service runs where, and how much a move needs: for plans, `ready` and `status`. */
#ifndef EXPLAIN_DOCUMENTS_CAPACITY_H
#define EXPLAIN_DOCUMENTS_CAPACITY_H

#include "explain/document_parts.h"

/* What the leader read last. */
struct copies_facts document_read_copies(const struct facts *facts, uint32_t service,
                                         uint32_t capacity, uint32_t region);
/* "3", or "?" where the leader hasn't read it. */
json_t *document_copies_now(const struct facts *facts, uint32_t service, uint32_t capacity,
                            uint32_t region);
/* How many a step of the plan asks for. */
json_t *document_copies_then(const struct facts *facts, uint32_t service, enum step_kind kind,
                             uint32_t capacity);

/* Each capacity with its numbers, region by region. */
json_t *document_capacities(const struct facts *facts, uint32_t service);

/* What `ready` says of a capacity in a region: "would serve with 3 of today's 12". */
struct copies_line {
    json_t *value;
    char limit[16];
    bool would_be_enough; /* they are ready, or nothing is known to keep a move from raising them */
};
struct copies_line document_copies_line(const struct facts *facts, uint32_t service,
                                        uint32_t capacity, uint32_t region);

#endif
