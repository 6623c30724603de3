/* Tells how long it takes until a service's last user is served by the new region: after a region's
 * death, after a person's command, or from now on during a countdown or a move. core/promise.h adds
 * the parts up. These functions correct the parts by what the state, the history and the leader's
 * readings show, and put the sum into words. */
#ifndef EXPLAIN_PROMISES_H
#define EXPLAIN_PROMISES_H

#include <jansson.h>

#include "core/promise.h"
#include "explain/concern.h"
#include "explain/facts.h"
#include "explain/preview.h"

/* Returns the time for an automatic failover to region `to`. It counts from now if the active
 * region is suspected, and otherwise from the region's death. The caller must know that no gate
 * blocks the failover. */
struct promise promise_of_failover(const struct facts *facts, uint32_t service, uint32_t to);

/* Stores in *ret the time from the beginning of the previewed move. Returns false if the preview is
 * of no move, or has no plan. */
bool promise_of_plan(const struct facts *facts, const struct move_preview *preview,
                     struct promise *ret);

/* Stores in *ret the time that is left of the service's open move. Returns false if no move is
 * open, if it is paused, held, stopped or being cancelled, if a step is overdue, or if no time is
 * left. Copies that are overdue count as unknown. */
bool promise_of_move(const struct facts *facts, uint32_t service, struct promise *ret);

/* Returns a sentence that says for how much longer resolvers may keep the addresses from before the
 * services' last moves. Returns NULL once their TTLs have expired. */
json_t *promise_of_caches(const struct facts *facts);

/* Appends a text such as "about 53s" or "about 53s, plus the time for copies to start". */
void promise_say(const struct promise *promise, char text[CONCERN_TEXT_SIZE]);

/* Returns the JSON object {in_ms, text, parts [{part, ms}], on_top [part]}. `text` is what
 * promise_say writes. */
json_t *promise_document(const struct promise *promise);

#endif
