/* The rules for moves that were opened below feature level 4. Entries that are already in the Raft
 * log must have the same effect whenever they are applied, so the behaviour of these functions must
 * never change. core/move.h has the current rules. */
#ifndef CORE_OLD_MOVES_H
#define CORE_OLD_MOVES_H

#include "core/move.h"

struct apply;

/* Returns why a step of this kind must wait, or HOLD_NONE. This is move_hold_of for moves that were
 * opened below feature level 4. Only the steps `before_switch` and `switch` of an automatic move
 * ever have to wait. */
enum move_hold old_move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);
/* Called at each TICK entry. Gives up a move whose switch has to wait (old_move_hold_of), if the
 * service can simply stay where it is. That requires that no database was promoted, and that the
 * active region is alive and hasn't been down lately. */
void old_move_note_time(struct apply *a, uint32_t service);
/* Returns true if the service's move was opened below feature level 4, and the active region is
 * still alive. Such a move must not take users to a cold standby that doesn't work yet. So its step
 * `capacity` can end as done only after the standby's checks pass. */
bool old_move_keeps_users(const struct state *state, uint32_t service);
/* Whether the execution is an automatic move that was opened below feature level 4, has begun, and
 * is still open. Such a move is added to the service's list of recent moves only when it ends.
 * Until then, whoever counts moves for the limit `max_moves` must add this one. */
bool old_move_is_uncounted(const struct execution *execution);
/* Whether the service has an open automatic move from below feature level 4 that has switched, and
 * now only waits for copies to start. Such a move is recorded only when it ends, so its `cooldown`
 * hasn't started yet. */
bool old_move_only_raises(const struct service *service);
/* Records a move that has just ended. The gates use the record to enforce the wait between moves
 * (`cooldown`) and the limit on their number (`max_moves`). */
void old_move_count(struct apply *a, uint32_t service);

#endif
