/* A promise is an estimate of the time until all users of a service are served by the new region.
 * It counts from a region's death, from a person's command, or, during a countdown or a move, from
 * now. The time is a sum of parts, such as detection, promotion and DNS, and core/promise.h
 * estimates those from the spec. The functions here correct the parts with the state, the history
 * and the leader's readings, and put the sum into words. */
#ifndef EXPLAIN_PROMISES_H
#define EXPLAIN_PROMISES_H

#include <jansson.h>

#include "core/promise.h"
#include "explain/concern.h"
#include "explain/facts.h"
#include "explain/preview.h"

/* Estimates the time until users are served after an automatic failover to region `to`. The time
 * counts from now if the active region is already suspected, and otherwise from the region's death.
 * The caller must have checked that no gate blocks the failover. */
struct promise promise_of_failover(const struct facts *facts, uint32_t service, uint32_t to);

/* Estimates the time from the start of the previewed move until users are served, and stores it in
 * *ret. Returns false if the previewed operation isn't a move, or has no plan. */
bool promise_of_plan(const struct facts *facts, const struct move_preview *preview,
                     struct promise *ret);

/* Estimates the time from now until users are served by the destination of the service's open move,
 * and stores it in *ret. The caller must have checked that the move can go on. Returns false if a
 * step has failed or is overdue, or if no time remains. If the copies (pods, tasks or instances)
 * take longer to start than expected, there is still an estimate, which marks the time for their
 * start as unknown. */
bool promise_of_move(const struct facts *facts, uint32_t service, struct promise *ret);

/* Returns a sentence that says for how much longer resolvers may keep the addresses from before the
 * services' last moves. Returns NULL once their TTLs have expired. */
json_t *promise_of_caches(const struct facts *facts);

/* Appends the estimated time until users are served, such as "about 53s" or "about 53s, plus the
 * time for copies to start". */
void promise_say(const struct promise *promise, char text[CONCERN_TEXT_SIZE]);

/* Returns the estimated time until users are served, as the JSON object {in_ms, text, parts [{part,
 * ms}], on_top [part]}. A part is one stage of that time, such as the detection of the failure or
 * the DNS change. `in_ms` is the sum of `parts`. `on_top` lists the parts whose time is unknown,
 * and so isn't in the sum. `text` is what promise_say writes. */
json_t *promise_document(const struct promise *promise);

#endif
