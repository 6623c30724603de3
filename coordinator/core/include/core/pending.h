/* Tells the executor what the leader must do next for each open execution, and what the result of
 * reading a target means for a step. Everything is derived from committed state, so a new leader
 * finds all outstanding work here and needs no memory of its own. */
#ifndef CORE_PENDING_H
#define CORE_PENDING_H

#include <stdint.h>

#include "core/state.h"

enum effect_kind {
    /* Read the step's target, and then propose the entry INTENT. For a step `settle`, propose the
     * entry CLOSING instead. */
    EFFECT_INTEND,
    EFFECT_SWITCH, /* propose SWITCH */
    /* Propose the step's next ATTEMPT entry. Once the entry is applied, send the step's request
     * once, but only if this node is still the leader in the same Raft term. */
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

/* What the executor has read at a step's target. */
struct target_reading {
    /* Whether the target reports the step's change as "in sync", which means that the change is
     * durable. The executor asks for this status before it reads the target's records. */
    enum target_sync sync;
    bool fence_present;
    const char *fence;
    bool state_as_before; /* the records are exactly as the step's INTENT entry found them */
    /* True if the step has waited for too long. Only two steps use this. The step `force` waits for
     * the forced config to appear on the members of the replica set. The step `readmit` waits until
     * the problem in the field `obstacle` has gone away. */
    bool late;
    const char *obstacle; /* for `readmit`, why the request can't be sent now; else NULL */
};

enum step_action {
    ACTION_DONE, /* propose OUTCOME done */
    /* Propose an OUTCOME entry with the result "refused". The step's fence has been burnt, and the
     * burn is durable, so none of the step's requests can succeed. */
    ACTION_REFUSED,
    /* Propose an OUTCOME entry with the result "unknown". The fence is gone or somebody else has
     * replaced it, so nobody can tell whether the step took effect. */
    ACTION_UNKNOWN,
    ACTION_ATTEMPT, /* propose the step's next ATTEMPT entry */
    ACTION_CLOSE,   /* propose CLOSING */
    /* Send a request that changes nothing but the fence, which it burns. The text of a burnt fence
     * is "void(...)". */
    ACTION_BURN,
    /* The target shows the wanted fence, but could still lose that change. So write the same fence
     * again, and wait until the target reports this new change as "in sync", which proves it
     * durable. */
    ACTION_TOUCH,
    /* Read the target again later, for example because it hasn't yet confirmed that the change is
     * durable. */
    ACTION_WAIT,
    /* Propose INTENT again with the fence that was just read, because an older step's request
     * reached the latch first (see step_has_lost_to_debt). */
    ACTION_INTEND,
    STEP_ACTION_COUNT
};

/* The executor calls this after it has read the target of a step in the phase ATTEMPTED, ACCEPTED
 * or CLOSING. Returns what to do next, and sets *why to a sentence for the log. The model
 * tests/model/move.pml has the same decision at its label `read`. */
enum step_action step_after_read(const struct state *state, uint32_t service, uint32_t step,
                                 const struct target_reading *reading, const char **why);

/* Like step_after_read, for a step without a fence (CLASS_REPEATABLE). The argument `holds` is true
 * if the target is already in the state that the step wants. The caller must have learnt that from
 * a read that began after the step's INTENT entry. */
enum step_action step_after_unfenced_read(const struct state *state, uint32_t service,
                                          uint32_t step, bool holds, const char **why);

/* Whether `fence`, which was read at the step's target, has a later epoch than the fence that the
 * step writes or burns. If so, no request that expects the older fence can take effect any more.
 *
 * For a step `settle`, that is exactly its goal. For any other step, a later epoch means that the
 * group was founded anew, and that the new group now controls the target. */
bool step_is_overtaken(const struct state *state, uint32_t service, uint32_t step,
                       const char *fence);

/* Whether somebody else has overwritten the fence at the step's target. `fence` is what was read
 * there, and is not "".
 *
 * An ordinary step may find three fences: the one from before the step, the step's own, or the
 * burnt form of its own, "void(...)". Any other fence was written by somebody else. A step `settle`
 * accepts any fence of this service.
 *
 * An overwritten fence must not be burnt, for two reasons. First, a burn wouldn't show whether an
 * earlier request of the step has already changed the records. Second, a step `settle` burns by
 * writing a fence with its debt's old epoch. The overwritten fence may have had a newer epoch, and
 * a target must never go back to an older one. */
bool step_fence_is_overwritten(const struct state *state, uint32_t service, uint32_t step,
                               const char *fence);

/* Whether `fence`, which was read at the latch, was written by a late request of an earlier move.
 *
 * A move that replaces another move doesn't first settle the old move's debt at the latch. The
 * requests of both moves may therefore expect the same S3 object, and only the first to arrive
 * takes effect. If the old move's request came first, none of the requests that this step has sent
 * can succeed any more. The step may then safely start over from the fence that was read. */
bool step_has_lost_to_debt(const struct state *state, uint32_t service, uint32_t step,
                           const char *fence);

/* Returns the kind of the step's target, which determines the driver to use. Returns
 * TARGET_KIND_COUNT if the step has no target, or if it is a step `settle` whose debt is already
 * settled. */
enum target_kind step_target_kind(const struct state *state, uint32_t service, uint32_t step);
/* Whether the step works on the service's replica set. */
bool step_is_of_set(const struct state *state, uint32_t service, uint32_t step);
/* Whether a run of a runbook must wait for the service's open operation before the run starts its
 * next step. `run_moves` is true if that step would move the service.
 *
 * An operation that only waits for DNS delays only steps that would move
 * the service. Other steps go ahead, because Route 53's API may be down for hours. */
bool state_holds_runs(const struct state *state, uint32_t service, bool run_moves);
/* Whether the run's current step has started a move that is complete except for its DNS changes,
 * and whose users the latch has already sent to the destination. The
 * leader may then end the run's step without waiting for DNS. */
bool run_move_is_latched(const struct state *state, const struct run *run);
/* Whether this run must wait before it starts a step of this kind. Most runs wait for the service's
 * open operation, as state_holds_runs decides. But a run that carries out a move's step
 * `before_switch` is part of that operation, so it waits only during a pause. */
bool state_holds_run(const struct state *state, const struct run *run, enum run_step_kind kind);
/* Returns the open run that belongs to the step `before_switch` of the service's move, or NULL. */
const struct run *state_find_before_switch(const struct state *state, uint32_t service);
/* Returns the runbook's open run, or NULL if it has none. */
struct run *run_find_open(const struct state *state, const char *service, const char *runbook);
/* If the step's target is a DNS zone or the latch's bucket, returns its settings, such as the IAM
 * role and the name of the fence record. Returns NULL for any other target, and for a step `settle`
 * whose debt is already settled. */
const struct spec_zone *step_zone(const struct state *state, uint32_t service, uint32_t step);
/* Writes into `eid` the "effect id" that is part of the fence which the step writes or burns. An
 * effect id is a text that identifies one step (see eid_format). Normally it is the id of this
 * step. For a step `settle`, it is the id of the step that left the debt. */
void step_eid(const struct state *state, uint32_t service, uint32_t step, char eid[EID_SIZE]);

/* The fence that a step writes, and the form of that fence after a burn. */
struct step_fences {
    char own[FENCE_SIZE], burnt[FENCE_SIZE];
};

/* Returns the two fences that are made from step_eid. */
struct step_fences step_fences_of(const struct state *state, uint32_t service, uint32_t step);

#endif
