/* One move of one service: its plan, and where each step stands. Both state machines are tables
 * (execution.c); docs/ draws them from there. */
#ifndef CORE_EXECUTION_H
#define CORE_EXECUTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/gate.h"
#include "core/limits.h"
#include "core/mongo.h"

enum execution_kind {
#define X(number, NAME, ...) EXECUTION_##NAME = (number),
#include "core/executions.def"
#undef X
    EXECUTION_KIND_COUNT
};

/* Which region an execution may name. */
enum execution_region {
    TO_OTHER,  /* the service moves there; the active region only after a move that ended halfway */
    TO_ANY,    /* the service runs there already, says the admin */
    TO_ACTIVE, /* the service stays there */
    TO_STANDBY /* the service doesn't run there */
};

/* A row of executions.def. */
struct execution_row {
    const char *word;
    enum execution_region region;
    bool of_admin, switches, records, marks;
    const char *open, *done;
};

extern const struct execution_row execution_kinds[EXECUTION_KIND_COUNT];

enum execution_phase {
    EXECUTION_NONE,       /* never had one */
    EXECUTION_DECIDED,    /* accepted; nothing was sent or switched yet */
    EXECUTION_RUNNING,    /* begun */
    EXECUTION_CANCELLING, /* no new step; what was sent is being closed */
    EXECUTION_ENDED,
    EXECUTION_PHASE_COUNT
};

enum execution_result {
    RESULT_NONE,
    RESULT_DONE,
    RESULT_LAPSED,     /* ended before anything was sent */
    RESULT_CANCELLED,  /* by an operator; nothing of it stands */
    RESULT_STOPPED,    /* a step was refused or unknown; the active region didn't change */
    RESULT_HALF_MOVED, /* some of it stands: continue or reverse by another move */
    RESULT_RELEASED,   /* all but released steps are done */
    EXECUTION_RESULT_COUNT
};

enum step_kind {
#define X(number, NAME, ...) STEP_##NAME = (number),
#include "core/steps.def"
#undef X
    STEP_KIND_COUNT
};

/* What refuses a step's request when that comes late: what may follow on it hangs on that. Bits, so
 * that one question can name several. */
enum step_class {
    CLASS_ENTRY = 1,      /* nothing is sent: the log entry is the change */
    CLASS_WAIT = 2,       /* the step sends nothing itself: it takes its time */
    CLASS_FENCED = 4,     /* the target does, by its fence: a read decides, a burn ends it */
    CLASS_REPEATABLE = 8, /* nothing does, and a request that comes late or twice does no harm */
    CLASS_ONCE = 16,      /* nothing does: sent once, ever; then it shows, or a person must look */
    CLASS_BURN = 32       /* the step itself is the refusal, of an older step's requests */
};

/* Where a step stands in a plan; the rules are in plan.c. */
enum step_stage {
    STAGE_FIRST,   /* what is left of older moves */
    STAGE_FENCES,  /* fences alone are put, or taken out */
    STAGE_DATA,    /* where data is written */
    STAGE_SWITCH,  /* the active region changes */
    STAGE_TRAFFIC, /* users follow */
    STAGE_CAPACITY /* beside all others: how much runs in a region */
};

/* What a step works on. */
enum step_target {
    TARGET_NONE,
    TARGET_DEBT, /* whatever an older step was released at */
    TARGET_ZONE, /* or the latch */
    TARGET_SET,
    TARGET_EACH,  /* a zone, the replica set or the latch, with a step for each of them */
    TARGET_COPIES /* one of the service's capacities */
};

/* A row of steps.def, by the kind of step. */
struct step_row {
    const char *word;
    enum step_class class;
    enum step_stage stage;
    enum step_target target;
    bool has_states;
    uint32_t usual_ms;
    const char *now, *then;
};

extern const struct step_row step_kinds[STEP_KIND_COUNT];

enum step_phase {
    STEP_WAITING,   /* its needs are not met, or its turn hasn't come */
    STEP_INTENDED,  /* INTENT is committed */
    STEP_ATTEMPTED, /* ATTEMPT n is committed: a request may be under way for ever */
    STEP_ACCEPTED,  /* the target said yes; later steps may start */
    STEP_CLOSING,   /* no further attempt; burning */
    STEP_DONE,
    STEP_REFUSED,
    STEP_UNKNOWN,
    STEP_RELEASED,
    STEP_PHASE_COUNT
};

struct step {
    char name[NAME_SIZE];
    enum step_kind kind;
    uint64_t needs; /* bits of earlier steps */
    uint32_t zone;  /* the place of what it works on among the service's targets: its zones,
                       PLACE_OF_SET, PLACE_OF_CAPACITY and behind, PLACE_OF_LATCH; others:
                       NONE_INDEX */
    uint32_t debt;  /* settle: place in the service's debts when the plan was made */
    char debt_eid[EID_SIZE]; /* settle */
    bool continue_on_failure;
    uint32_t number; /* scale, lower: copies, as wanted when the move was decided */

    enum step_phase phase;
    uint32_t attempts;
    uint64_t attempt_term;              /* of the last ATTEMPT */
    char fence_before[FENCE_SIZE];      /* as read at INTENT; "": there was none (adopt only) */
    uint32_t state_before, state_after; /* blobs; NONE_INDEX: none */
    char change_id[CHANGE_ID_SIZE];     /* of the last ACCEPTED */
    char detail[REASON_SIZE];           /* the target's last words */
    uint64_t started_wall_ms, ended_wall_ms;
    uint64_t start_index; /* of the entry that started it, in a move with stages; else 0 */
};

struct cited_report {
    uint32_t node;
    uint64_t boot, sequence;
    bool down;                        /* cites a down opinion, else only the age */
    uint64_t first_index, last_index; /* as in struct report_opinion */
    bool knows_suspect;
    uint64_t suspect_age_ms; /* its own stopwatch since it applied SUSPECT */
};

/* How an automatic move came to take another move's place. */
enum execution_turn {
    TURN_NONE,
    TURN_UNDO,     /* by TURN, back to the active region */
    TURN_REDIRECT, /* by TURN, to a third region */
    TURN_TAKEOVER, /* by DECIDE: the active region failed before the other move had ended */
    EXECUTION_TURN_COUNT
};

/* How a move ended that neither its own steps nor a person ended. The move's result says only what
 * remains of it. */
enum move_ending {
    ENDING_NONE,
    ENDING_GAVE_WAY, /* to another operation */
    /* From here on, Noctua gave the destination up. */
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
    uint64_t suspect_index, tick_index; /* 0: by an operator */
    uint64_t begun_index;               /* 0: not begun */
    uint64_t start_ms, start_wall_ms, end_wall_ms;
    bool automatic;
    bool cancelled; /* an operator's cancel ended or is ending it */
    bool withdrawn; /* Noctua gave it up before its switch, and nothing of it stands */
    uint32_t skipped_gates;
    char actor[ACTOR_SIZE]; /* "auto" or a person */
    char reason[REASON_SIZE];
    struct gate_reading gates[GATE_COUNT];
    struct cited_report cited[NODE_MAX];
    uint32_t cited_count;
    struct mongo_view mongo; /* what the choice of the member rests on; of services with a set */
    struct step steps[STEP_MAX];
    uint32_t step_count;
    /* From feature level 4 on: */
    bool has_stages; /* a move that follows the rules of core/move.h */
    bool of_errors;  /* decided because of errors: its origin was alive */
    bool gave_way;   /* another move took its place while it was moving */
    bool is_counted; /* for `max_moves`: itself, or with the move that it undoes or redirects */
    enum execution_turn turn;
    uint32_t approved_to;         /* a person has allowed a TURN to this region ... */
    char approved_by[ACTOR_SIZE]; /* ... unless this is "" */
    bool is_beyond_latch;         /* the latch can send users only home or to its own region */
};

/* The state machines as rows: first match wins. Drawn into docs/ by tests/unit/core/diagrams. */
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
    uint32_t classes;               /* of the steps that it is for: bits of enum step_class */
    const struct step_guard *guard; /* NULL: always */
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

/* The row for an event in the step's (execution's) phase, or NULL: not allowed. */
const struct step_transition *step_transition_find(const struct step *step, enum step_event event);
const struct execution_transition *execution_transition_find(const struct execution *execution,
                                                             enum execution_event event);

const char *execution_kind_text(enum execution_kind kind);
const char *execution_phase_text(enum execution_phase phase);
const char *execution_result_text(enum execution_result result);
const char *step_kind_text(enum step_kind kind);
const char *step_phase_text(enum step_phase phase);

/* Whether this kind changes the active region. */
static inline bool execution_kind_moves(enum execution_kind kind) {
    return execution_kinds[kind].region == TO_OTHER;
}

/* Whether only an admin may ask for this kind, which may be any number. */
static inline bool execution_kind_is_of_admin(enum execution_kind kind) {
    return (unsigned)kind < EXECUTION_KIND_COUNT && execution_kinds[kind].of_admin;
}

/* Whether it puts fences, or takes them out again, beside targets that stay as they are. */
static inline bool execution_kind_marks(enum execution_kind kind) {
    return execution_kinds[kind].marks;
}

/* Whether an execution of this kind may name the region `to`, by the column `region`. */
bool execution_kind_may_name(enum execution_kind kind, uint32_t to, uint32_t active,
                             bool half_moved);

/* Whether the step is of one of these classes (bits). */
static inline bool step_is(enum step_kind kind, uint32_t classes) {
    return (step_kinds[kind].class & classes) != 0;
}

/* Whether a fence at the target refuses its late requests, and shows what became of them. */
static inline bool step_has_fence(enum step_kind kind) {
    return step_is(kind, CLASS_FENCED | CLASS_BURN) || step_kinds[kind].has_states;
}

static inline bool execution_is_open(const struct execution *execution) {
    return execution->phase != EXECUTION_NONE && execution->phase != EXECUTION_ENDED;
}

static inline bool step_is_ended(enum step_phase phase) {
    return phase >= STEP_DONE;
}

/* Works on the service's latch. */
static inline bool step_is_latch(const struct step *step) {
    return step->zone == PLACE_OF_LATCH && step->kind == STEP_DNS;
}

/* The first step of that kind; NULL: the plan has none. */
const struct step *execution_find_step(const struct execution *execution, enum step_kind kind);

/* Later steps may start: accepted, done, or failed with continue. */
bool step_satisfies(const struct step *step);
/* Every step that `step` needs satisfies. */
bool step_can_start(const struct execution *execution, uint32_t step);

/* A switchover whose capacity isn't ready yet: users are served, leases are given and failures are
 * noticed as if nothing had been asked for. */
bool execution_is_preparing(const struct execution *execution);
/* An automatic repair (core/repair.h), open or ended. */
static inline bool execution_is_own_repair(const struct execution *execution) {
    return execution->automatic && execution->kind == EXECUTION_REPAIR;
}
/* An automatic repair that still works on records. It gives way to every other operation. */
bool execution_is_repairing(const struct execution *execution);
/* An open one that holds up others. One that is preparing gives way to the next move; so does one
 * that only raises capacity behind its switch, or tells the latch: the latch's region may be dead.
 */
bool execution_is_moving(const struct execution *execution);

/* "service/incarnation.epoch/index" */
void eid_format(char eid[EID_SIZE], const char *service, uint64_t incarnation, uint64_t epoch,
                uint32_t step);
/* The fence's text for an eid, "group/eid", and for a burnt one, "void(group/eid)". */
void fence_format(char fence[FENCE_SIZE], const char *cluster, const char *eid);
void fence_format_void(char fence[FENCE_SIZE], const char *cluster, const char *eid);

/* What a fence, or an eid, names. */
struct fence {
    bool burnt; /* void(...) */
    char service[NAME_SIZE];
    uint64_t incarnation, epoch;
    uint32_t step;
};

/* False, with *ret untouched, for text that eid_format (fence_format, fence_format_void for this
 * group) can't have written. */
bool eid_parse(const char *eid, struct fence *ret);
bool fence_parse(const char *text, const char *cluster, struct fence *ret);
/* The order of epochs: (incarnation, epoch). */
bool fence_is_before(const struct fence *fence, uint64_t incarnation, uint64_t epoch);
bool fence_is_after(const struct fence *fence, uint64_t incarnation, uint64_t epoch);
/* From before the forced config of that epoch (0: there was none): those that it left out may still
 * be a set of their own. Epochs go on over incarnations, so they alone tell. */
bool fence_is_of_old_side(const struct fence *fence, uint64_t forced_epoch);

#endif
