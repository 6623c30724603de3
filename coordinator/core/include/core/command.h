/* The entries of the log. A command is validated twice: by the decoder (lengths, enums, UTF-8,
 * limits), and by state_apply against committed facts, on every node alike. */
#ifndef CORE_COMMAND_H
#define CORE_COMMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

enum command_kind {
#define X(number, NAME, ...) COMMAND_##NAME = (number),
#include "core/commands.def"
#undef X
    COMMAND_KIND_END
};

struct command_nodes {
    char cluster[NAME_SIZE];
    uint64_t incarnation;
    uint64_t nodes_index; /* of the NODES that it was made from; 0: the first one */
    struct configured_node {
        uint64_t id;
        char name[NAME_SIZE];
        char region[NAME_SIZE]; /* "": not known yet */
        uint8_t storage[16];    /* zero: not known yet */
    } nodes[NODE_MAX];
    uint32_t count;
};

struct command_opinion {
    uint64_t node_id, boot, sequence;
    uint32_t service, region;
    enum opinion_value value;
    uint64_t spec_index; /* the spec whose places these are */
    enum opinion_errors errors;
    bool is_better;
    uint32_t failing_ms; /* of DOWN: how long the probes have failed, for the ledger */
};

struct command_expire {
    uint64_t node_id, boot, sequence;
};

struct command_tick {
    uint64_t clock_ms[NODE_MAX]; /* by place in NODES; 0: not heard lately */
    uint32_t count;
};

struct command_peak {
    uint32_t service, capacity;
    uint32_t copies;
    uint64_t spec_index; /* the spec whose places these are */
};

struct command_roster {
    uint32_t service;
    uint64_t spec_index; /* the spec whose place that is; refused under another */
    struct roster roster;
};

/* A receiver has a message about the service's move, or it was given up. */
struct command_told {
    char service[NAME_SIZE];
    struct told told;
    uint64_t run; /* the message is about this run instead; 0: about the move */
};

struct command_note {
    uint32_t service;
    uint64_t suspect_index;
    enum suspect_note note;
    uint32_t to;            /* region, or NONE_INDEX */
    uint32_t failing_gates; /* bits */
    struct gate_reading gates[GATE_COUNT];
    struct mongo_view mongo; /* all zero without a replica set */
};

/* A plan as proposed: only what says what to do; phases start at WAITING. */
struct plan {
    struct {
        char name[NAME_SIZE];
        enum step_kind kind;
        uint64_t needs;
        uint32_t zone, debt;
        bool continue_on_failure;
    } steps[STEP_MAX];
    uint32_t count;
};

struct command_decide {
    uint32_t service, from, to;
    uint64_t suspect_index, spec_index, epoch, tick_index;
    struct cited_report cited[NODE_MAX];
    uint32_t cited_count;
    struct gate_reading gates[GATE_COUNT];
    struct mongo_view mongo; /* all zero without a replica set */
    struct plan plan;
};

/* The leader has read records that point to a region which is voted down (core/repair.h). */
struct command_repair {
    uint64_t spec_index, epoch, tick_index;
    uint32_t service, region;
    uint32_t zones; /* bits of places: where it read them */
};

struct command_step { /* INTENT, ATTEMPT, ACCEPTED, CLOSING, OUTCOME, SWITCH, LAPSE */
    uint32_t service;
    uint64_t epoch;
    uint32_t step;
    uint32_t attempt;        /* ATTEMPT, ACCEPTED */
    uint64_t begin_age_ms;   /* INTENT, SWITCH: since DECIDE's TICK, leader's own stopwatch */
    enum step_phase outcome; /* OUTCOME: DONE, REFUSED, UNKNOWN */
    char fence[FENCE_SIZE];  /* INTENT: as read, "" none; OUTCOME: as read, the proof */
    char change_id[CHANGE_ID_SIZE]; /* ACCEPTED */
    char detail[REASON_SIZE];
    struct blob before, after; /* INTENT */
    uint32_t left_out_count;
    struct left_out left_out[MONGO_MEMBER_MAX]; /* INTENT of force */
    uint64_t forced_version; /* likewise: of the config, as it will be asked for */
};

struct command_move {
    char service[NAME_SIZE];
    char to[NAME_SIZE];
    enum execution_kind kind;   /* FAILOVER, SWITCHOVER, REPAIR; of ADOPT: ADOPT, RELEASE */
    uint64_t spec_index, epoch; /* what the plan was made for: a plan made for another is refused */
    uint32_t skipped_gates;
    struct gate_reading gates[GATE_COUNT];
    struct mongo_view mongo; /* all zero without a replica set, and of what moves nothing */
    struct plan plan;
};

struct command_override {
    enum override_kind kind;
    char service[NAME_SIZE]; /* "": all */
    char region[NAME_SIZE];
    uint64_t until_ms; /* 0: until taken back (OVERRIDE_END: unused) */
};

struct command_choice { /* APPROVE, REJECT, CANCEL, RELEASE */
    char service[NAME_SIZE];
    uint64_t epoch;       /* APPROVE: the one it would get; CANCEL, RELEASE: the open one */
    char to[NAME_SIZE];   /* APPROVE */
    char step[NAME_SIZE]; /* RELEASE */
};

struct command_run {
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    uint64_t spec_index;    /* whose steps the person has seen */
    uint64_t hold_until_ms; /* no move begins until then, or the run's end; 0: moves go on */
    struct run_input inputs[RUN_INPUT_MAX]; /* from feature level 3 on; the others get defaults */
    uint32_t input_count;
};

enum slot_choice {
    SLOT_NOTED, /* the schedule counts from here: it is new, or the clocks have jumped */
    SLOT_BEGUN,
    SLOT_SKIPPED,
    SLOT_CHOICE_COUNT
};

/* A time of a runbook's schedule has come. */
struct command_slot {
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    uint64_t spec_index;
    uint64_t slot_ms;
    enum slot_choice choice;
    bool after_move;        /* `after` is due, and slot_ms is the time of the switch; level 3 */
    uint64_t hold_until_ms; /* as of a run by a person */
};

struct command_run_choice {
    uint64_t number;
    uint32_t step; /* that the person decides about */
    enum run_choice choice;
    /* RETRY, SKIP of a program under way: its silent node, which the person declares dead. From
     * feature level 3 on. */
    uint64_t dead_node_id;
};

struct command_run_step {
    uint64_t number;
    uint32_t step;
    enum run_step_phase phase; /* STARTED, DONE, FAILED, LAPSED, UNKNOWN */
    uint64_t node_id, boot;    /* STARTED: who is to start the program, if it is one */
    char detail[REASON_SIZE];
    struct command_move move; /* STARTED: of a step that moves the service */
    /* From feature level 3 on, STARTED may come again for a program: with has_begun, when its node
     * has reported it; without, when the node has shown that the program never began. */
    bool has_begun;
};

struct command_spec {
    const struct spec *spec; /* owned by the command; freed with it (codec) */
    const char *text;
    uint32_t text_size;
    uint64_t expected_index; /* revision it replaces; refused when another came between */
};

/* Who asked, of commands by people. */
struct command_origin {
    uint8_t client_id[16];
    uint64_t sequence;    /* > 0, rising */
    uint64_t known_index; /* an entry the client knew when it first sent this */
    char actor[ACTOR_SIZE];
    enum role role;
    char owner[NAME_SIZE]; /* operators: only services of this owner; "": all */
    char reason[REASON_SIZE];
};

struct command {
    enum command_kind kind;
    uint64_t term;    /* of its proposer; apply refuses one that isn't the last LEADER's */
    uint64_t wall_ms; /* proposer's clock: shown, never decided by */
    struct command_origin origin; /* by people; all zero otherwise */
    union {
        struct command_nodes nodes;
        struct {
            uint64_t id;
        } leader;
        struct {
            uint32_t level;
        } feature;
        struct command_opinion opinion;
        struct command_expire expire;
        struct command_tick tick;
        struct {
            uint32_t service, region;
        } suspect;
        struct command_note note;
        struct command_peak peak;
        struct command_told told;
        struct command_decide decide;
        struct command_step step;
        struct {
            uint64_t index; /* where the digests differ */
            uint64_t node_id;
        } halt;
        struct command_spec spec;
        struct command_move move;
        struct command_override override;
        struct command_choice choice;
        struct command_run run;
        struct command_run_choice run_choice;
        struct command_run_step run_step;
        struct command_slot slot;
        struct command_roster roster;
        struct command_repair repair;
    };
};

/* What state_apply says. Names are stable (log, API). Snapshots hold the numbers: add rows at the
 * end only, and the same in enum CoreError of proto/noctua.proto. */
#define CORE_ERROR_TABLE(X)                                                                        \
    X(OK, "ok")                                                                                    \
    X(DUPLICATE, "the command was applied before: this is its answer from then")                   \
    X(STALE_TERM, "from a leader whose term is over")                                              \
    X(TOO_OLD, "the command is too old to tell whether it was done")                               \
    X(SEQUENCE, "a later command of this client was applied already")                              \
    X(NOT_SUPPORTED, "the group's feature level is too low for this")                              \
    X(NO_GROUP, "the group has no nodes yet")                                                      \
    X(NO_NODE, "no such node")                                                                     \
    X(NO_SERVICE, "no such service")                                                               \
    X(NO_REGION, "no such region for this service")                                                \
    X(NO_STEP, "no such step")                                                                     \
    X(NO_OVERRIDE, "there is no such veto, pause or maintenance")                                  \
    X(LIMIT, "over a limit of the state")                                                          \
    X(ROLE, "the role doesn't allow it")                                                           \
    X(OWNER, "the service belongs to another owner")                                               \
    X(STALE_REPORT, "the report is older than what is committed")                                  \
    X(CHANGED, "the spec, the epoch or the suspicion has changed")                                 \
    X(NOT_ADOPTED, "the service has not been adopted, or was released")                            \
    X(NOT_SUSPECTED, "there is no such suspicion")                                                 \
    X(VOTES, "too few regions vote down")                                                          \
    X(EVIDENCE, "a cited report doesn't prove that the region is down")                            \
    X(NOT_CONFIRMED, "a majority has not seen the region down for long enough")                    \
    X(NO_TICK, "no TICK of this term")                                                             \
    X(GATE, "a gate fails")                                                                        \
    X(VETOED, "a veto holds")                                                                      \
    X(PAUSED, "a pause holds")                                                                     \
    X(MAINTENANCE, "maintenance holds")                                                            \
    X(IN_PROGRESS, "another operation of the service is open")                                     \
    X(NOT_OPEN, "no such operation is open")                                                       \
    X(TOO_LATE, "the move has begun")                                                              \
    X(BEGIN_EXPIRED, "the evidence is too old to begin the move")                                  \
    X(PHASE, "the step's phase doesn't allow it")                                                  \
    X(NEEDS, "the step needs other steps that haven't succeeded")                                  \
    X(PLAN, "the plan is malformed")                                                               \
    X(NO_FENCE, "the service has no fence, and a move needs one")                                  \
    X(SPEC, "the spec breaks a rule")                                                              \
    X(SPEC_IN_USE, "an open operation or a live service forbids this change")                      \
    X(MALFORMED, "a field is out of range")                                                        \
    X(INVARIANT, "it would break an invariant")                                                    \
    X(NO_RUN, "no such runbook, or run of one")

enum core_error {
#define X(name, text) CORE_##name,
    CORE_ERROR_TABLE(X)
#undef X
        CORE_ERROR_COUNT
};

const char *core_error_name(enum core_error error); /* "STALE_TERM" */
const char *core_error_text(enum core_error error);
const char *command_kind_text(enum command_kind kind); /* "opinion" */
/* Whether a person is behind it: origin is filled, role and duplicates are checked. */
bool command_is_by_person(enum command_kind kind);
enum role command_least_role(enum command_kind kind);

/* Applies the entry at `index` (rising). Refused: nothing changes but applied_index and, for
 * people's commands, the remembered answer. Pure: same state and command, same result, everywhere.
 * Events go to state->events; the caller finds the new ones by event_count before and after. */
enum core_error state_apply(struct state *state, uint64_t index, const struct command *command);

/* What state_apply would say of a spec now, to whoever may apply one. */
enum core_error state_judge_spec(const struct state *state, const struct command_spec *spec);

/* The answer that a client's last command got, for one that came back as CORE_DUPLICATE. NULL: not
 * remembered. */
const struct client *state_find_client(const struct state *state, const uint8_t id[16]);

#endif
