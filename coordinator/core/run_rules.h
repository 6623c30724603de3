/* What runs.c shares with the files that begin runs without a person. */
#ifndef CORE_RUN_RULES_H
#define CORE_RUN_RULES_H

#include "apply/apply.h"

/* Finds the runbook of that spec; a run that holds moves says until when. */
enum core_error run_find_runbook(const struct apply *a, uint32_t service, const char *name,
                                 uint64_t spec_index, uint64_t hold_until_ms, uint32_t *ret);
/* NULL: the runbook has no open run. */
struct run *run_find_open(const struct state *state, const char *service, const char *runbook);

/* The caller has checked everything. An open run at that place ends. starter: one of core's words;
 * NULL: the person of the entry RUN. One entry begins one run at most: its index is the number. */
struct run *run_begin(struct apply *a, uint32_t service, uint32_t runbook, uint32_t place,
                      const char *starter);
void run_hold_moves(struct apply *a, const struct run *run, uint64_t until_ms);
/* Ends the current step for a reason outside it. The run takes that phase: it asks, or ends. */
void run_cut_short(struct apply *a, struct run *run, const char *why, enum run_phase phase);

#endif
