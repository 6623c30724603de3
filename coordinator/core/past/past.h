/* What apply did differently at the feature levels below the floor. Old logs must give the same
 * state for ever, so nothing in this folder may change its behaviour. Only apply may include this
 * header, and the few rules that apply shares with the leader (test_structure.py lists them).
 *
 * The recorded logs in tests/released notice each of these conditions. */
#ifndef CORE_PAST_H
#define CORE_PAST_H

#include "core/command.h"
#include "core/state.h"

/* As in enum feature, the value of each constant is the level that adds the feature. */
enum past_feature {
#define X(NAME, level, sentence) FEATURE_##NAME = (level),
#include "past/features.def"
#undef X
};

/* --- entries.c --- */

/* Whether the entry, or one of its fields, didn't exist yet at the state's level. */
bool past_refuses_entry(const struct state *state, const struct command *command);

/* --- old_rulings.c --- */

/* What a new spec did to a ruling before FEATURE_KEPT_RULINGS. */
void past_reindex_ruling(struct ruling *ruling, const struct spec *from, const struct spec *to);

/* --- rise.c --- */

/* Gives the state a higher level, and converts what it remembers from lower levels. */
void past_raise_level(struct state *state, uint32_t level);

/* --- spec_values.c --- */

/* Looks for a value of an older field that was first allowed at exactly this level. Returns words
 * that name the value, or NULL. */
const char *past_find_new_value(const struct spec_service *service, uint32_t level);

/* --- rules.c: each function is false at the floor and above, and has one caller --- */

/* Whether a standby of this service can't be cold. */
bool past_lacks_cold_standbys(const struct state *state, const struct spec_service *spec);
/* Whether a repair, readmission or adoption drops the scaling up of the move that it replaces. */
bool past_drops_raises(const struct state *state);
/* Whether the state doesn't remember that a region was down. */
bool past_lacks_standings(const struct state *state);
/* Whether a region that stays down never counts as dead. */
bool past_lacks_dead_regions(const struct state *state);
/* Whether a switchover that is given up counts as a fruitless cut-over. */
bool past_counts_drills(const struct state *state);
/* Whether a failover must settle its debts at DNS zones before it takes any other step. */
bool past_waits_for_zone_debts(const struct state *state, uint32_t service, uint32_t to);
/* Whether a step at the latch fails if a debt's late request has arrived there first. */
bool past_loses_latch_to_debts(const struct state *state);
/* Whether runs wait for an operation that has only steps at DNS zones left. */
bool past_holds_runs_for_dns(const struct state *state);
/* Whether a schedule goes on counting from its last slot when the clocks are set back. */
bool past_ignores_clocks_set_back(const struct state *state);
/* Whether the state keeps only RUN_KEPT_MAX runs, open or ended. */
bool past_keeps_few_runs(const struct state *state);

/* --- conditions with several callers: tests/unit/released/conditions.h guards each call --- */

/* Whether the execution is a move that began below level 5, open or ended. Such a move follows
 * level4_moves.c or old_moves.c, until FEATURE_CONVERTED_MOVES converts it. */
static inline bool past_is_old_move(const struct execution *execution) {
    return execution_is_move(execution) && !execution_is_ruled(execution);
}

/* Whether this view of a replica set is judged without regard to delayed members, to skipped
 * majorities and to the old side of a forced config. A view keeps the level at which it was made.
 */
static inline bool past_lacks_set_safeguards(const struct mongo_view *view) {
    return !level_has(view->feature_level, FEATURE_SET_SAFEGUARDS);
}

#endif
