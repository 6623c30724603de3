/* Functions of runs.c that are shared with run_slots.c and before_switch.c, which begin runs
 * without a person. */
#ifndef CORE_RUN_RULES_H
#define CORE_RUN_RULES_H

#include "apply/apply.h"

/* Sets *ret to the index of the named runbook. Refuses a command that was made for another revision
 * of the spec. Also checks hold_until_ms: it must lie in the future if the runbook has `moves:
 * hold`, and must be 0 otherwise. */
enum core_error run_find_runbook(const struct apply *a, uint32_t service, const char *name,
                                 uint64_t spec_index, uint64_t hold_until_ms, uint32_t *ret);
/* Returns the runbook's open run, or NULL if it has none. */
struct run *run_find_open(const struct state *state, const char *service, const char *runbook);

/* Begins a run in state->runs[run_index], and stops any open run that was there. The caller must
 * have checked that the run may begin. If the run begins by itself, `starter` says what started it,
 * such as WORDS_SCHEDULE. If a person started it with the entry RUN, `starter` is NULL. The entry's
 * log index becomes the run's number, so one entry may begin only one run. */
struct run *run_begin(struct apply *a, uint32_t service, uint32_t runbook, uint32_t run_index,
                      const char *starter);
/* Sets a veto that holds the service's moves until until_ms, or until the run ends. */
void run_hold_moves(struct apply *a, const struct run *run, uint64_t until_ms);
/* Ends the run's current step for an outside reason, such as a move of the service, and puts the
 * run into `phase`. `phase` is RUN_ASKS, or one of the phases of an ended run. */
void run_cut_short(struct apply *a, struct run *run, const char *why, enum run_phase phase);

#endif
