/* An execution is one operation on one service, such as a move, an adoption or a repair. It
 * consists of a plan of steps, and the phase that each step has reached. This header also has the
 * text formats of fences and of eids (effect ids, which identify steps).
 *
 * Executions and steps are state machines. Their transitions are tables in execution.c, which
 * state_apply follows and from which docs/internals/state-machines.md is generated. */
#ifndef CORE_EXECUTION_H
#define CORE_EXECUTION_H

#include <stddef.h>
#include <stdint.h>

#include "base/marked_text.h"
#include "core/gate.h"
#include "core/limits.h"
#include "core/mongo.h"
#include "core/promise_part.h"

enum execution_kind {
#define X(number, NAME, ...) EXECUTION_##NAME = (number),
#include "core/executions.def"
#undef X
    EXECUTION_KIND_COUNT
};

/* Every execution names a region, `to`, such as the destination of a move. This enum says which
 * regions a kind of execution may name. */
enum execution_region {
    /* a region other than the active one; if the service is half-moved, also the active one */
    TO_OTHER,
    TO_ANY,    /* any region: the admin says that the service already runs there */
    TO_ACTIVE, /* the active region, where the service stays */
    TO_STANDBY /* a region in which the service isn't active */
};

/* Describes one kind of execution. Each row of executions.def becomes one of these structs. */
struct execution_row {
    const char *word;
    enum execution_region region;
    bool of_admin, switches, records, marks;
    const char *open, *done;
};

extern const struct execution_row execution_kinds[EXECUTION_KIND_COUNT];

enum execution_phase {
    EXECUTION_NONE, /* the service has never had an execution */
    /* The execution is committed, but hasn't sent a request or switched the active region yet. */
    EXECUTION_DECIDED,
    EXECUTION_RUNNING, /* begun */
    /* No new step starts, and steps that have sent a request are being brought to an end. */
    EXECUTION_CANCELLING,
    EXECUTION_ENDED,
    EXECUTION_PHASE_COUNT
};

enum execution_result {
    RESULT_NONE,
    RESULT_DONE,
    /* The execution ended before it had sent any request. */
    RESULT_LAPSED,
    RESULT_CANCELLED, /* an operator or Noctua gave it up, and nothing of it remains in effect */
    /* A step was refused, or its outcome is unknown. The active region didn't change. */
    RESULT_STOPPED,
    /* Only a part of the move took effect. Another move must complete or reverse it. */
    RESULT_HALF_MOVED,
    /* Some steps were released (given up), and all other steps are done. */
    RESULT_RELEASED,
    EXECUTION_RESULT_COUNT
};

enum step_kind {
#define X(number, NAME, ...) STEP_##NAME = (number),
#include "core/steps.def"
#undef X
    STEP_KIND_COUNT
};

/* A step's class says what protects the target if the step's request arrives late. That determines
 * how the step may be retried and ended. The values are bits, so that step_is can test for several
 * classes at once. */
enum step_class {
    /* The step sends no request. Committing its log entry makes the change. */
    CLASS_ENTRY = 1,
    CLASS_WAIT = 2, /* nothing is sent: the step only waits */
    /* The target refuses a late request, because the request expects a fence that has been
     * replaced. Reading the target shows whether the step took effect. Once the fence is burnt,
     * none of the step's requests can take effect any more. */
    CLASS_FENCED = 4,
    /* Nothing protects the target from a late or repeated request, but such a request does no
     * harm. */
    CLASS_REPEATABLE = 8,
    /* Nothing protects the target from a late request, so the request is sent only once. If a read
     * of the target doesn't show its effect, a person must look. */
    CLASS_ONCE = 16,
    CLASS_BURN = 32 /* the step replaces a fence, so that an older step's requests fail */
};

/* The part of a plan to which a step belongs. plan.c has the rules for their order. */
enum step_stage {
    STAGE_FIRST,   /* settles the debts of older moves, and waits for the old lease to end */
    STAGE_FENCES,  /* writes or removes fences, and changes nothing else */
    STAGE_DATA,    /* makes the new region writable */
    STAGE_SWITCH,  /* the active region changes */
    STAGE_TRAFFIC, /* sends users to the new region */
    STAGE_CAPACITY /* scales replicas, in parallel with all other stages */
};

/* What a step works on. */
enum step_target {
    TARGET_NONE,
    TARGET_DEBT, /* the target of the debt that the step settles */
    TARGET_ZONE, /* a DNS zone, or the latch */
    /* the replica set */
    TARGET_SET,
    /* Any target that has a fence: a zone, the replica set or the latch. A plan has one step of
     * this kind for each such target. */
    TARGET_EACH,
    TARGET_COPIES /* one of the service's capacities */
};

/* What a step of a move means for users. core/move.h has the rules that depend on it. */
enum move_stage {
    MOVE_PREPARES,  /* steps that users don't notice: scaling, settling debts, a test write */
    MOVE_CUTS_OVER, /* steps that stop the service or move it to the destination */
    MOVE_REDIRECTS  /* steps that send users to the destination */
};

/* Describes one kind of step. Each row of steps.def becomes one of these structs, and that file
 * explains the fields. */
struct step_row {
    const char *word;
    enum step_class class;
    enum step_stage stage;
    enum step_target target;
    enum move_stage move_stage;
    enum promise_part part;
    uint32_t usual_ms;
    const char *now, *then, *purpose;
    bool has_states, may_promote, needs_steady, holds_switch, may_be_slow, may_delay;
};

extern const struct step_row step_kinds[STEP_KIND_COUNT];

enum step_phase {
    STEP_WAITING,  /* not started yet, perhaps because steps that it needs aren't done */
    STEP_INTENDED, /* the entry INTENT, which records what the step will change, is committed */
    /* An entry ATTEMPT is committed, so a request may reach the target at any later time. */
    STEP_ATTEMPTED,
    STEP_ACCEPTED, /* the target accepted the request, so later steps may start */
    /* Noctua is giving the step up. It sends no further request, and burns the step's fence so that
     * the requests already sent can't take effect. */
    STEP_CLOSING,
    STEP_DONE,
    STEP_REFUSED,
    STEP_UNKNOWN,
    STEP_RELEASED,
    STEP_PHASE_COUNT
};

/* Why a step was refused, or fell short. The step's `detail` gives the reason as a sentence, and
 * this enum gives it as a code. Noctua uses the code to choose its advice for people. */
enum step_cause {
    /* No cause was recorded. Below feature level 4, every step has this value. */
    STEP_CAUSE_UNRECORDED,
    STEP_CAUSE_OTHER,
    STEP_CAUSE_NO_FENCE,
    STEP_CAUSE_WRONG_FENCE, /* the fence belongs to another service or group, or to a later epoch */
    STEP_CAUSE_NO_TARGET,   /* the target doesn't exist */
    STEP_CAUSE_SKIPPED,     /* the step is done, but the name server has skipped a record */
    STEP_CAUSE_TOO_FEW,     /* the step `capacity` has stopped waiting, and lacks `enough` copies */
    STEP_CAUSE_COUNT
};

struct step {
    char name[NAME_SIZE];
    enum step_kind kind;
    uint64_t needs; /* bitmask of the earlier steps that this step waits for */
    /* Which of the service's targets the step works on. Despite the field's name, that need not be
     * a zone:
     *   - for a zone, this is the zone's index;
     *   - for the replica set, TARGET_NUMBER_OF_SET;
     *   - for a capacity, TARGET_NUMBER_OF_CAPACITY plus the capacity's index;
     *   - for the latch, TARGET_NUMBER_OF_LATCH;
     *   - NONE_INDEX if the step works on none of these. */
    uint32_t zone;
    /* For a step `settle`: which debt the step settles, as an index into the service's debts at the
     * time when the plan was made. */
    uint32_t debt;
    /* For a step `settle`: the id (eid) of the older step that was given up and became this
     * debt. */
    char debt_eid[EID_SIZE];
    bool continue_on_failure;
    /* For a step `scale` or `lower`, how many replicas to ask for; fixed when the execution was
     * decided. */
    uint32_t number;

    enum step_phase phase;
    uint32_t attempts;
    uint64_t attempt_term; /* Raft term of the last ATTEMPT entry */
    /* The target's fence as it was read for the INTENT entry. It is "" if the target had no fence,
     * which can happen for the steps `adopt` and `unmark`. */
    char fence_before[FENCE_SIZE];
    /* The target's state before this step, and the state that the step will give it. Each is an
     * index into state->blobs, or NONE_INDEX if no state is stored. */
    uint32_t state_before, state_after;
    /* The id that the target gave to the change when it accepted the request. It comes from the
     * step's last ACCEPTED entry. */
    char change_id[CHANGE_ID_SIZE];
    struct marked_text detail; /* the last message from the target */
    uint64_t started_wall_ms, ended_wall_ms;
    /* The index of the log entry that started the step. It is recorded only in executions that have
     * `has_stages` set, and is 0 otherwise. */
    uint64_t start_index;
    enum step_cause cause;
};

/* The part of a node's report that a decision cites as evidence. */
struct cited_report {
    uint32_t node;
    uint64_t boot, sequence;
    /* True if the decision cites this report as evidence that the region is down. If false, the
     * report only helps to prove that the confirm window has lasted long enough (see
     * suspect_age_ms). */
    bool down;
    /* These log indexes show how recent the node's failed probes are. They are copied from the
     * node's report; see struct report_opinion. */
    uint64_t first_index, last_index;
    bool knows_suspect;
    /* How long ago the node applied the entry SUSPECT, which opened the confirm window. The node
     * measured this with its own clock. */
    uint64_t suspect_age_ms;
};

/* If an automatic move has replaced an unfinished move, this says in which way. A TURN entry undoes
 * or redirects a move, and a DECIDE entry decides a failover. */
enum execution_turn {
    TURN_NONE,
    TURN_UNDO,     /* a TURN entry sends the service back to the users' region */
    TURN_REDIRECT, /* a TURN entry sends the service to a third region */
    /* A DECIDE entry starts a new failover, because the active region failed while the earlier move
     * was still open. */
    TURN_TAKEOVER,
    EXECUTION_TURN_COUNT
};

/* Says whether Noctua or another operation ended a move early, and how. The value is ENDING_NONE if
 * the move ran until its steps had ended, or if a person's command ended it. In contrast, enum
 * execution_result says only which of the move's changes remain in effect. */
enum move_ending {
    ENDING_NONE,
    ENDING_GAVE_WAY, /* another operation replaced the move */
    /* The following values mean that Noctua gave up the move's destination. It then either ended
     * the move, undid it, or redirected it to a third region. */
    ENDING_ENDED,
    ENDING_UNDONE,
    ENDING_REDIRECTED,
    MOVE_ENDING_COUNT
};

struct execution {
    enum execution_phase phase;
    enum execution_kind kind;
    enum execution_result result;
    uint64_t epoch;
    uint32_t from, to; /* regions */
    uint64_t decide_index, decide_term;
    /* The log indexes of the SUSPECT and TICK entries that an automatic decision cited. Both are 0
     * if an operator started the execution. */
    uint64_t suspect_index, tick_index;
    /* The index of the log entry with which the execution began, or 0 if it hasn't begun. */
    uint64_t begun_index;
    uint64_t start_ms, start_wall_ms, end_wall_ms;
    bool automatic;
    /* True once an operator or Noctua has cancelled the execution. The execution may still be open,
     * until its steps have ended. */
    bool cancelled;
    /* True if Noctua itself gave up the execution before it switched the active region. None of the
     * execution's changes remains in effect. */
    bool withdrawn;
    uint32_t skipped_gates;
    /* Who started the execution: a person's name, or "auto" for Noctua itself. */
    char actor[ACTOR_SIZE];
    char reason[REASON_SIZE];
    struct gate_reading gates[GATE_COUNT];
    struct cited_report cited[NODE_MAX];
    uint32_t cited_count;
    /* What was known about the replica set when the member to promote was chosen. */
    struct mongo_view mongo;
    struct step steps[STEP_MAX];
    uint32_t step_count;
    /* From feature level 4 on: */
    /* True for a move that was opened at feature level 4 or later. Older moves follow the rules in
     * old_moves.c. */
    bool has_stages;
    /* True for a failover whose origin was still alive, but failed too many probes. */
    bool of_errors;
    /* Another move replaced this move before it had finished. */
    bool gave_way;
    /* True if this move must not add to the number that `max_moves` limits. From feature level 5
     * on, that is so for an exempt move (bounds_exempt_move). At level 4, the move has been
     * counted, or it continues a move that has. */
    bool is_counted;
    enum execution_turn turn;
    /* A person may approve that Noctua undoes or redirects this move. This is the new destination
     * that the person has approved. */
    uint32_t approved_to;
    /* The person who approved the new destination `approved_to`, or "" if nobody has approved
     * one. */
    char approved_by[ACTOR_SIZE];
    /* True if the service's latch can't send users to this move's destination. A latch can send
     * users only to the home region, or to the region that the spec names for the latch. */
    bool is_beyond_latch;
    /* True for the adoption of a service that a recovery has left unadopted. Its switch needn't
     * wait for the fences, because the targets may have died with the lost nodes' region. */
    bool after_recovery;
    /* True if a person has named such an adoption's region although the targets disagree about it.
     * The steps then don't check to which region a target leads. */
    bool overrules;

    /* From feature level 5 on: */
    /* True for a move that follows the leader's rule (core/rule.h). It also has `has_stages`. */
    bool is_ruled;
    /* A person has rejected the undo or redirection that the rule wants. That holds until the rule
     * chooses another region, the users' region is lost, or the destination's errors turn into
     * something else. */
    bool is_turn_rejected;
    /* True if DECIDE or TURN has confirmed a failure for this move, or for the move that it
     * replaces. */
    bool has_evidence;
    /* True for an undo out of a living region that has been active. It moves the data as carefully
     * as a switchover does. */
    bool hands_over;
    /* True as long as every zone is known to lead to the users' region, because no step has sent a
     * change. An undo then needs no zone's API. */
    bool has_untouched_zones;

    /* From feature level 6 on: true for a try, and for the lowering that Noctua opens after it. */
    bool is_of_try;
};

/* The following types make up the two transition tables in execution.c: step_transitions for the
 * phases of a step, and execution_transitions for the phases of an execution. In each table, the
 * first row that matches is used. tests/unit/core/diagrams draws the tables for the manual. */
enum step_event {
    ON_INTENT,
    ON_ATTEMPT,
    ON_ACCEPTED,
    ON_CLOSING,
    ON_DONE,
    ON_REFUSED,
    ON_UNKNOWN,
    ON_RELEASE,
    ON_CANCEL,
    ON_SWITCH,
    STEP_EVENT_COUNT
};

struct step_guard {
    const char *text;
    bool (*holds)(const struct step *step);
};

struct step_transition {
    enum step_phase from;
    enum step_event on;
    enum step_phase to;
    uint32_t classes;               /* bitmask of the step classes to which the row applies */
    const struct step_guard *guard; /* a further condition, or NULL */
    const char *why;
};

enum execution_event {
    ON_DECIDE,
    ON_BEGIN,
    ON_LAPSE,
    ON_OPERATOR_CANCEL,
    ON_ALL_ENDED,
    ON_WITHDRAW,
    ON_GIVE_WAY,
    EXECUTION_EVENT_COUNT
};

struct execution_transition {
    enum execution_phase from;
    enum execution_event on;
    enum execution_phase to;
    const char *why;
};

extern const struct step_transition step_transitions[];
extern const uint32_t step_transition_count;
extern const struct execution_transition execution_transitions[];
extern const uint32_t execution_transition_count;

/* These two functions return the transition for an event in the current phase of the step or
 * execution. They return NULL if the event isn't allowed. */
const struct step_transition *step_transition_find(const struct step *step, enum step_event event);
const struct execution_transition *execution_transition_find(const struct execution *execution,
                                                             enum execution_event event);

const char *execution_kind_text(enum execution_kind kind);
const char *execution_phase_text(enum execution_phase phase);
const char *execution_result_text(enum execution_result result);
const char *step_kind_text(enum step_kind kind);
const char *step_phase_text(enum step_phase phase);

/* Whether an execution of this kind is a move, which changes the active region. */
static inline bool execution_kind_moves(enum execution_kind kind) {
    return execution_kinds[kind].region == TO_OTHER;
}

/* Whether an execution of this kind only scales a standby, and leaves the active region alone. */
static inline bool execution_kind_scales_standby(enum execution_kind kind) {
    return execution_kinds[kind].region == TO_STANDBY;
}

/* Whether only an admin may ask for an execution of this kind. `kind` may be out of range. */
static inline bool execution_kind_is_of_admin(enum execution_kind kind) {
    return (unsigned)kind < EXECUTION_KIND_COUNT && execution_kinds[kind].of_admin;
}

/* Whether an execution of this kind only writes or removes fences, and leaves the targets otherwise
 * unchanged. */
static inline bool execution_kind_marks(enum execution_kind kind) {
    return execution_kinds[kind].marks;
}

/* Whether an execution of this kind may have `to` as its region. For example, a repair may name
 * only the active region. The column `region` of executions.def has the rule for each kind. */
bool execution_kind_may_name(enum execution_kind kind, uint32_t to, uint32_t active,
                             bool half_moved);

/* Whether steps of this kind belong to one of the classes in the bitmask. */
static inline bool step_is(enum step_kind kind, uint32_t classes) {
    return (step_kinds[kind].class & classes) != 0;
}

/* Whether steps of this kind work with a fence at their target. The fence makes the target refuse
 * late requests, and reading the fence shows whether a request took effect. */
static inline bool step_has_fence(enum step_kind kind) {
    return step_is(kind, CLASS_FENCED | CLASS_BURN) || step_kinds[kind].has_states;
}

static inline bool execution_is_open(const struct execution *execution) {
    return execution->phase != EXECUTION_NONE && execution->phase != EXECUTION_ENDED;
}

/* Whether the execution is a failover or a switchover, open or ended. */
static inline bool execution_is_move(const struct execution *execution) {
    return execution->phase != EXECUTION_NONE && execution_kind_moves(execution->kind);
}

/* These two equal execution_is_move, except for a move that began below level 4 or 5, and that the
 * rise to level 7 hasn't converted yet. Read the two fields only through them, so that the guard of
 * the recorded logs sees each condition (tests/released/README.md). */
static inline bool execution_has_stages(const struct execution *execution) {
    return execution->has_stages;
}

static inline bool execution_is_ruled(const struct execution *execution) {
    return execution->is_ruled;
}

/* Whether the execution is open, and does more than scale a standby. */
static inline bool execution_is_disturbing(const struct execution *execution) {
    return execution_is_open(execution) && !execution_kind_scales_standby(execution->kind);
}

static inline bool step_is_ended(enum step_phase phase) {
    return phase >= STEP_DONE;
}

/* Whether the step writes the service's latch, in order to send users to the execution's region. */
static inline bool step_is_latch(const struct step *step) {
    return step->zone == TARGET_NUMBER_OF_LATCH && step->kind == STEP_DNS;
}

/* Returns the first step of this kind, or NULL if the plan has no such step. */
const struct step *execution_find_step(const struct execution *execution, enum step_kind kind);

/* Whether this step has got far enough for the steps that depend on it to start. That is so if its
 * phase is ACCEPTED, DONE or RELEASED. It is also so if the step has failed, but has
 * continue_on_failure set. */
bool step_satisfies(const struct step *step);
/* Whether all steps that `step` waits for allow it to start (see step_satisfies). The switch of an
 * adoption after a recovery may pass the open steps that write fences. */
bool step_can_start(const struct execution *execution, uint32_t step);

/* Whether the execution is a switchover that still waits for the replicas in its destination to
 * become ready. Meanwhile users are served, leases are granted and failures are noticed as if there
 * were no switchover. */
bool execution_is_preparing(const struct execution *execution);
/* Whether the execution is an automatic repair (core/repair.h), open or ended. */
static inline bool execution_is_own_repair(const struct execution *execution) {
    return execution->automatic && execution->kind == EXECUTION_REPAIR;
}
/* Whether the execution is an automatic repair that is still changing records. Any other operation
 * may replace such a repair. */
bool execution_is_repairing(const struct execution *execution);
/* Whether the execution is an adoption after a recovery that has switched, and stays open only to
 * write its fences. */
bool execution_owes_fences(const struct execution *execution);
/* Whether the execution is open and makes other operations wait. In four cases an open execution
 * makes nothing wait, and the next move simply replaces it:
 *   - it is an automatic repair;
 *   - it is an adoption that owes fences;
 *   - it is a switchover that still waits for its replicas;
 *   - it is a move whose only remaining steps scale up or write the latch.
 * A write to the latch must not delay the next move, because the latch's region may be dead. */
bool execution_is_moving(const struct execution *execution);

/* Writes the eid (effect id) that identifies a step: "service/incarnation.epoch/index". The index
 * is the step's position in its plan. */
void eid_format(char eid[EID_SIZE], const char *service, uint64_t incarnation, uint64_t epoch,
                uint32_t step);
/* These two functions write the text of a fence for the step whose id is `eid`. fence_format writes
 * the step's normal fence, "cluster/eid". fence_format_void writes "void(cluster/eid)". Noctua puts
 * that text at the target when it burns the step's fence, so that the step's requests fail. */
void fence_format(char fence[FENCE_SIZE], const char *cluster, const char *eid);
void fence_format_void(char fence[FENCE_SIZE], const char *cluster, const char *eid);

/* The parts of a parsed fence or eid. */
struct fence {
    /* True if the text had the form "void(...)", which marks a fence that was burnt. */
    bool burnt;
    char service[NAME_SIZE];
    uint64_t incarnation, epoch;
    uint32_t step;
};

/* eid_parse parses a step's id (eid). fence_parse parses a normal or burnt fence of the group named
 * `cluster`. Both accept only text that eid_format, fence_format or fence_format_void could have
 * written. For any other text, they return false and leave *ret unchanged. */
bool eid_parse(const char *eid, struct fence *ret);
bool fence_parse(const char *text, const char *cluster, struct fence *ret);
/* These two functions tell whether a fence is older or newer than the given incarnation and epoch.
 * They compare the incarnations first, and the epochs only if the incarnations are equal. */
bool fence_is_before(const struct fence *fence, uint64_t incarnation, uint64_t epoch);
bool fence_is_after(const struct fence *fence, uint64_t incarnation, uint64_t epoch);
/* Whether a fence that was read in a replica set is older than the set's last forced config.
 * `forced_epoch` is the epoch of the move that forced that config, or 0 if no config was forced.
 *
 * The members that the forced config left out (the old side) may still run as a separate replica
 * set. Such an old fence shows that the answer came from them. Incarnations need not be compared,
 * because epochs keep rising even when the group is founded anew. */
bool fence_is_of_old_side(const struct fence *fence, uint64_t forced_epoch);

#endif
