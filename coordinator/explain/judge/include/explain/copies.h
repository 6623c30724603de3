/* How many copies (pods, tasks or instances) of a service run, and how many a move needs.
 * `service`, `capacity` and `region` are indexes in the spec. */
#ifndef EXPLAIN_COPIES_H
#define EXPLAIN_COPIES_H

#include <jansson.h>

#include "base/advice.h"
#include "explain/facts.h"

/* Returns the leader's last reading of how many copies (pods, tasks or instances) of this capacity
 * run in the region. A follower has no readings. On a follower, the result's member `known` is
 * therefore false, and its member `words` has a text that says why. */
struct copies_facts facts_read_copies(const struct facts *facts, uint32_t service,
                                      uint32_t capacity, uint32_t region);
/* Returns the number of copies (pods, tasks or instances) that the region is currently set to run,
 * whether they are ready or not. The result is a JSON string such as "3", or "?" if the leader
 * hasn't read that number. */
json_t *document_copies_now(const struct facts *facts, uint32_t service, uint32_t capacity,
                            uint32_t region);
/* Returns, as a JSON string, the number of copies (pods, tasks or instances) that a step of a plan
 * will set. A step of the kind STEP_LOWER scales a standby down to the number in the spec's key
 * `standby`. For any other kind, the result is the number of copies that a move wants in its
 * destination. */
json_t *document_copies_then(const struct facts *facts, uint32_t service, enum step_kind kind,
                             uint32_t capacity);

/* Returns a JSON array with an object for each capacity of the service. The object has the number
 * of copies (pods, tasks or instances) that a move would want in its destination. For each region,
 * it also has how many copies the region is set to run, and how many of them are ready. */
json_t *document_capacities(const struct facts *facts, uint32_t service);

/* The line that `noctuactl ready` prints about the copies (pods, tasks or instances) of one
 * capacity in one region, such as "would serve with 3 of today's 12". */
struct copies_line {
    json_t *value;
    /* The number of copies (pods, tasks or instances) that a move wants in its destination, as
     * text. `noctuactl ready` shows this number as the limit with which the region's copies are
     * compared. */
    char limit[16];
    /* True if the leader could read how many copies (pods, tasks or instances) the region runs, and
     * found no obstacle to scaling the region up. */
    bool would_be_enough;
};
struct copies_line document_copies_line(const struct facts *facts, uint32_t service,
                                        uint32_t capacity, uint32_t region);

/* Returns true if the region to which the service has moved is short of capacity. In that case it
 * writes a description to `text`, and a suggested command to `command`. A region is short of
 * capacity if it runs fewer copies (pods, tasks or instances) than the move requested, or if it was
 * a cold standby (one that ran no copies) and doesn't pass its checks. Only the leader knows the
 * numbers of copies. */
bool document_short_of_capacity(const struct facts *facts, uint32_t service, char *text,
                                size_t size, char command[ADVICE_SIZE]);

/* Appends a warning for each `restart` step of the runbook's run that would be refused in `region`.
 * The function judges by the leader's last reading of the capacity (such as a Deployment) that the
 * step restarts. Returns whether it appended any warning. */
bool document_append_restart_warnings(const struct facts *facts, const struct run *run,
                                      uint32_t region, json_t *warnings);

#endif
