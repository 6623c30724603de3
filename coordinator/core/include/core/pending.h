/* Tells the executor what the leader must do next for each open execution, and what the result of
 * reading a target means for a step. Everything is derived from committed state, so a new leader
 * finds all outstanding work here and needs no memory of its own. */
#ifndef CORE_PENDING_H
#define CORE_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

enum effect_kind {
    EFFECT_INTEND, /* read the target, then propose INTENT (for a step `settle`, CLOSING) */
    EFFECT_SWITCH, /* propose SWITCH */
    /* Propose the next ATTEMPT entry; if it is applied in this Raft term, send the request once. */
    EFFECT_ATTEMPT,
    EFFECT_OUTLAST, /* wait, for example until the old lease has run out; then propose OUTCOME */
    /* For a step that is ATTEMPTED, ACCEPTED or CLOSING: read the target, then do as
     * step_after_read says. */
    EFFECT_RESOLVE,
    EFFECT_KIND_COUNT
};

struct effect {
    enum effect_kind kind;
    uint32_t service, step;
    uint64_t epoch;
};

/* Calls on_effect for each step that has work to do now, in the order of services and steps. */
void state_pending(const struct state *state,
                   void (*on_effect)(void *context, const struct effect *), void *context);

/* Whether the step's next request must wait because move_hold_of (core/move.h) holds the move, for
 * example while the destination is down. Only steps that redirect users are tested in this way
 * before every request. A step of the cut-over is tested only once, before it starts, so the result
 * for such a step is false. */
bool attempt_is_held(const struct state *state, uint32_t service, const struct step *step);

enum target_sync { TARGET_PENDING, TARGET_INSYNC, TARGET_NO_SUCH_CHANGE, TARGET_NOT_ASKED };

/* What the executor has read at a step's target. */
struct target_reading {
    /* Whether the target reports the step's change (`change_id`) as in sync. This was asked before
     * the records were read. */
    enum target_sync sync;
    bool fence_present;
    const char *fence;
    bool state_as_before; /* the records are exactly as the step's INTENT entry found them */
    /* Whether the step has waited long enough. For a step `force`, the forced config should by now
     * be visible on the members of the replica set. For a step `readmit`, `obstacle` has had enough
     * time to go away. */
    bool late;
    const char *obstacle; /* for `readmit`, why the request can't be sent now; else NULL */
};

enum step_action {
    ACTION_DONE,    /* propose OUTCOME done */
    ACTION_REFUSED, /* propose OUTCOME refused: the step's fence was burnt, and that is durable */
    ACTION_UNKNOWN, /* propose OUTCOME unknown: the fence is gone, or is somebody else's */
    ACTION_ATTEMPT, /* propose ATTEMPT n+1 */
    ACTION_CLOSE,   /* propose CLOSING */
    ACTION_BURN,    /* send a request that only replaces the fence by void(eid) */
    /* The target has the wanted fence, but nothing proves that the fence is durable. So "touch" it:
     * write the same fence again, and wait until the target reports that change as in sync. */
    ACTION_TOUCH,
    ACTION_WAIT,   /* read again later, for example because the change isn't in sync yet */
    ACTION_INTEND, /* propose INTENT again, from what was read: see step_has_lost_to_debt */
    STEP_ACTION_COUNT
};

/* Returns what to do after reading the target of a step that is ATTEMPTED, ACCEPTED or CLOSING (the
 * label `read` in tests/model/move.pml). Sets *why to a sentence for the log. */
enum step_action step_after_read(const struct state *state, uint32_t service, uint32_t step,
                                 const struct target_reading *reading, const char **why);

/* Like step_after_read, for a step without a fence (CLASS_REPEATABLE). `holds` says whether the
 * target is already in the state that the step wants. The caller must take this from a read that
 * began after the step's INTENT entry. */
enum step_action step_after_unfenced_read(const struct state *state, uint32_t service,
                                          uint32_t step, bool holds, const char **why);

/* Whether a fence that was read at the step's target belongs to a later epoch than the step's eid
 * (effect id; see step_eid). For a step that settles a debt, this proves that the debt's request
 * can't take effect any more. For other steps it means that the group of nodes was created anew,
 * and that the new group has taken over. */
bool step_is_overtaken(const struct state *state, uint32_t service, uint32_t step,
                       const char *fence);

/* Whether somebody else has overwritten the fence at the step's target. `fence` is what was read
 * there, and is not "". An ordinary step expects one of three fences: the fence from before the
 * step, the step's own fence, or the "void(...)" that burning its own fence leaves. Any other fence
 * counts as overwritten. For a step that settles a debt, a fence counts as overwritten if it isn't
 * one of this service's.
 *
 * An overwritten fence must not be burnt, for two reasons. A burn would prove that no request takes
 * effect from then on, but it wouldn't show whether the step has already changed the records. And a
 * burn for a debt writes a fence of the debt's old epoch, although the fence that was overwritten
 * may have been of a newer epoch. */
bool step_fence_is_overwritten(const struct state *state, uint32_t service, uint32_t step,
                               const char *fence);

/* Whether the fence that was read at the latch shows that a debt's request reached the latch before
 * this step's request. When a move replaces another move, it doesn't first settle that move's
 * request to the latch. Both requests may therefore expect the same S3 object, and only the first
 * to arrive takes effect. If that was the debt's request, none of the requests that this step has
 * sent can succeed any more. The step may then safely start over from the fence that was read. From
 * feature level 4 on. */
bool step_has_lost_to_debt(const struct state *state, uint32_t service, uint32_t step,
                           const char *fence);

/* Returns the kind of target, and so the driver, that the step needs. Returns TARGET_KIND_COUNT if
 * the step has no target, or if its debt is already settled. */
enum target_kind step_target_kind(const struct state *state, uint32_t service, uint32_t step);
/* Whether the step works on the service's replica set. */
bool step_is_of_set(const struct state *state, uint32_t service, uint32_t step);
/* Whether the service's open operation keeps runs of the service's runbooks from starting a step.
 * `run_moves` says whether the run wants to move the service. From feature level 3 on, an operation
 * that only waits for DNS holds back only the runs that want to move the service. Other runs go on,
 * because Route 53's API may be down for hours. */
bool state_holds_runs(const struct state *state, uint32_t service, bool run_moves);
/* Whether the run's current step is a move that only waits for DNS, after the latch has already
 * moved the users. From feature level 3 on, the leader may then end the run's step without waiting
 * for DNS. */
bool run_move_is_latched(const struct state *state, const struct run *run);
/* Like state_holds_runs, for one run and a step of this kind. A move's run of `before_switch` is
 * part of the operation, so only a pause holds it. */
bool state_holds_run(const struct state *state, const struct run *run, enum run_step_kind kind);
/* Returns the open run that belongs to the step `before_switch` of the service's move, or NULL. */
const struct run *state_find_before_switch(const struct state *state, uint32_t service);
/* Returns the spec's description of the step's target if that is a DNS zone (with its IAM role and
 * the name of its fence record) or the latch's bucket. Returns NULL for any other target, and for a
 * step whose debt is already settled. */
const struct spec_zone *step_zone(const struct state *state, uint32_t service, uint32_t step);
/* Writes the eid (effect id) that appears in the fence which the step writes or burns. That is the
 * step's own eid, except that a step `settle` uses the eid of its debt. */
void step_eid(const struct state *state, uint32_t service, uint32_t step, char eid[EID_SIZE]);

#endif
