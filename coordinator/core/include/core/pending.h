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
    /* Propose the next ATTEMPT entry. If this leader applies it within the same Raft term, send the
     * step's request once. */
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

/* Whether the step's next request must wait, for example because the move's destination is down
 * (see move_hold_of in core/move.h). The result can be true only for a step that sends users to the
 * destination, because only such steps are tested before every request. A step of the cut-over is
 * tested just once, before it starts. */
bool attempt_is_held(const struct state *state, uint32_t service, const struct step *step);

enum target_sync { TARGET_PENDING, TARGET_INSYNC, TARGET_NO_SUCH_CHANGE, TARGET_NOT_ASKED };

/* What the executor has read at a step's target. */
struct target_reading {
    /* Whether the target reports the step's change (`change_id`) as in sync, which means that the
     * change is durable. The executor asks this first, and reads the records afterwards. */
    enum target_sync sync;
    bool fence_present;
    const char *fence;
    bool state_as_before; /* the records are exactly as the step's INTENT entry found them */
    /* Whether the step's time to wait is over. A step `force` waits for the forced config to appear
     * on the members of the replica set. A step `readmit` waits for `obstacle` to go away. */
    bool late;
    const char *obstacle; /* for `readmit`, why the request can't be sent now; else NULL */
};

enum step_action {
    ACTION_DONE, /* propose OUTCOME done */
    /* Propose OUTCOME refused. The step's fence was burnt for good, so its requests can't
     * succeed. */
    ACTION_REFUSED,
    ACTION_UNKNOWN, /* propose OUTCOME unknown: the fence is gone, or is somebody else's */
    ACTION_ATTEMPT, /* propose ATTEMPT n+1 */
    ACTION_CLOSE,   /* propose CLOSING */
    ACTION_BURN,    /* send a request that only burns the fence, which leaves "void(...)" */
    /* The target has the wanted fence, but nothing proves that the fence is durable. So "touch" it:
     * write the same fence again, and wait until the target reports that change as in sync. */
    ACTION_TOUCH,
    ACTION_WAIT, /* read again later, for example because the change isn't in sync yet */
    /* Propose INTENT again with the fence that was just read, because an older step's request
     * reached the latch first (see step_has_lost_to_debt). */
    ACTION_INTEND,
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

/* Whether `fence`, which was read at the step's target, is of a later epoch than the step's eid
 * (see step_eid). If so, none of the requests with that eid can take effect any more. A step
 * `settle` has then reached its goal. For any other step, a later epoch means that the group was
 * founded anew, and that the new group now controls the target. */
bool step_is_overtaken(const struct state *state, uint32_t service, uint32_t step,
                       const char *fence);

/* Whether somebody else has overwritten the fence at the step's target. `fence` is what was read
 * there, and is not "".
 *
 * An ordinary step expects one of three fences: the fence from before the step, the step's own
 * fence, or the "void(...)" that burning its own fence leaves. Any other fence was written by
 * somebody else. A step `settle` expects any fence of this service.
 *
 * An overwritten fence must not be burnt, for two reasons:
 *   - A burn would stop the step's future requests, but it wouldn't show whether an earlier request
 *     has already changed the records.
 *   - A step `settle` would write a fence with the debt's old epoch. The lost fence may have had a
 *     newer epoch, so the target would go back to an older one. */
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
/* Whether the service's runs must wait for the service's open operation before they start a step.
 * `run_moves` says whether the run wants to move the service.
 *
 * From feature level 3 on, if the operation is only waiting for DNS, only runs that want to move
 * the service must wait. Other runs go on, because Route 53's API may be down for hours. */
bool state_holds_runs(const struct state *state, uint32_t service, bool run_moves);
/* Whether the run's current step is a move that only waits for DNS, after the latch has already
 * moved the users. From feature level 3 on, the leader may then end the run's step without waiting
 * for DNS. */
bool run_move_is_latched(const struct state *state, const struct run *run);
/* Whether this run must wait before it starts a step of this kind. For most runs, state_holds_runs
 * decides. The exception is the run of `before_switch` that a move has started. That run is part of
 * the move, so it waits only during a pause. */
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
