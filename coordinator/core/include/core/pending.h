/* Tells the executor what the leader must do next for each open execution, and what the result of
 * reading a target means for a step. Everything is derived from committed state, so a new leader
 * finds all outstanding work here and needs no memory of its own. */
#ifndef CORE_PENDING_H
#define CORE_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

enum effect_kind {
    EFFECT_INTEND,  /* read the target, then propose INTENT (settle: CLOSING) */
    EFFECT_SWITCH,  /* propose SWITCH */
    EFFECT_ATTEMPT, /* propose ATTEMPT n+1; when it is applied in this term, send once */
    EFFECT_OUTLAST, /* wait, for example until the old lease has run out; then propose OUTCOME */
    EFFECT_RESOLVE, /* ATTEMPTED, ACCEPTED, CLOSING: read, then do as step_after_read says */
    EFFECT_KIND_COUNT
};

struct effect {
    enum effect_kind kind;
    uint32_t service, step;
    uint64_t epoch;
};

#define EFFECT_MAX (SERVICE_MAX * STEP_MAX)

/* Calls on_effect for each step that has work to do now, in the order of services and steps. */
void state_pending(const struct state *state,
                   void (*on_effect)(void *context, const struct effect *), void *context);

/* Whether the step's next request must wait for move_hold_of (core/move.h). That function is asked
 * before every attempt that redirects users. For a step of the cut-over it is asked only once,
 * before the step starts. */
bool attempt_is_held(const struct state *state, uint32_t service, const struct step *step);

enum target_sync { TARGET_PENDING, TARGET_INSYNC, TARGET_NO_SUCH_CHANGE, TARGET_NOT_ASKED };

/* What the executor has read at a step's target. */
struct target_reading {
    /* Status of the step's `change_id`, asked before the records were read. */
    enum target_sync sync;
    bool fence_present;
    const char *fence;
    bool state_as_before; /* the records are exactly INTENT's `before` */
    /* For `force`, the change has had enough time to become visible. For `readmit`, the obstacle
     * has had enough time to go away. */
    bool late;
    const char *obstacle; /* for `readmit`, why the request can't be sent now; else NULL */
};

enum step_action {
    ACTION_DONE,    /* propose OUTCOME done */
    ACTION_REFUSED, /* propose OUTCOME refused: the burnt fence is there, and is durable */
    ACTION_UNKNOWN, /* propose OUTCOME unknown: the fence is gone, or is somebody else's */
    ACTION_ATTEMPT, /* propose ATTEMPT n+1 */
    ACTION_CLOSE,   /* propose CLOSING */
    ACTION_BURN,    /* send a request that only replaces the fence by void(eid) */
    /* The right fence is there, but nothing proves that it is durable. Write the same fence again,
     * and wait until that change is in sync. */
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
 * target is already as the step wants it, according to a read that began after the step's
 * INTENT. */
enum step_action step_after_unfenced_read(const struct state *state, uint32_t service,
                                          uint32_t step, bool holds, const char **why);

/* Whether a fence that was read belongs to a later epoch than the step's eid. For a step that
 * settles a debt, this proves that the old request can't take effect any more. For other steps it
 * means that another incarnation of the group has taken over. */
bool step_is_overtaken(const struct state *state, uint32_t service, uint32_t step,
                       const char *fence);

/* Whether somebody else has overwritten the fence. `fence` is what was read, and is not "". For an
 * ordinary step, that is any fence other than the fence before the step, the step's own fence and
 * its burnt fence. For a step that settles a debt, it is any fence that isn't this service's.
 *
 * Such a fence must not be burnt. A burn would prove that no request takes effect from then on, but
 * not whether the step has already changed the records. And the burn of a debt might write an old
 * epoch's fence where the overwritten fence was of a newer epoch. */
bool step_fence_is_overwritten(const struct state *state, uint32_t service, uint32_t step,
                               const char *fence);

/* Whether a fence that was read at the latch shows that a debt's request has arrived before the
 * step's own. A move doesn't settle the latch's request of the move that gives way to it, so the
 * two requests may name the same object, and only the first takes effect. The step's requests so
 * far can never match again, so the step may start over from this fence. From feature level 4 on.
 */
bool step_has_lost_to_debt(const struct state *state, uint32_t service, uint32_t step,
                           const char *fence);

/* Returns the kind of target, and so the driver, that the step needs. Returns TARGET_KIND_COUNT if
 * the step has no target, or if its debt is already settled. */
enum target_kind step_target_kind(const struct state *state, uint32_t service, uint32_t step);
/* Whether the step works on the service's replica set. */
bool step_is_of_set(const struct state *state, uint32_t service, uint32_t step);
/* Whether the service's open operation keeps its runs from starting a step. `run_moves` says
 * whether the run wants to move the service. From feature level 3 on, an operation that only waits
 * for DNS holds only such runs, because Route 53's API may be down for hours. */
bool state_holds_runs(const struct state *state, uint32_t service, bool run_moves);
/* Whether the run's current step is a move that only waits for DNS, after the latch has already
 * moved the users. From feature level 3 on, the leader may then end the step. */
bool run_move_is_latched(const struct state *state, const struct run *run);
/* Like state_holds_runs, for one run and a step of this kind. A move's run of `before_switch` is
 * part of the operation, so only a pause holds it. */
bool state_holds_run(const struct state *state, const struct run *run, enum run_step_kind kind);
/* Returns the open run that belongs to the step `before_switch` of the service's move, or NULL. */
const struct run *state_find_before_switch(const struct state *state, uint32_t service);
/* Returns the zone, with its role and fence record, or the latch's bucket that the step works on.
 * Returns NULL if the step works on neither, or if its debt is already settled. */
const struct spec_zone *step_zone(const struct state *state, uint32_t service, uint32_t step);
/* Writes the eid whose fence the step writes or burns. For `settle`, that is the debt's eid. */
void step_eid(const struct state *state, uint32_t service, uint32_t step, char eid[EID_SIZE]);

#endif
