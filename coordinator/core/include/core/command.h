/* The commands that the Raft log carries, and state_apply, which applies them to the state.
 *
 * A command is validated twice. The decoder checks lengths, enums, UTF-8 and limits. Then
 * state_apply checks the command against the committed state, with the same result on every node.
 * The kinds of commands are listed in core/commands.def. */
#ifndef CORE_COMMAND_H
#define CORE_COMMAND_H

#include <stdint.h>

#include "base/marked_text.h"
#include "core/database.h"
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
    /* Log index of the previous NODES entry, which this command changes; 0 if there is none. */
    uint64_t nodes_index;
    struct configured_node {
        uint64_t id;
        char name[NAME_SIZE];
        char region[NAME_SIZE]; /* "" if not known yet */
        uint8_t storage[16];    /* UUID of the data directory; all zero if not known yet */
    } nodes[NODE_MAX];
    uint32_t count;
};

/* Makes a new group from a copy of a lost group's state. No leader proposes this command. It is
 * applied to the copy, and the result is the new group's first snapshot (core/recovery.h). */
struct command_recover {
    uint64_t incarnation;
    struct configured_node node; /* the new group's only node */
    uint64_t copy_wall_ms;       /* see struct last_recovery */
    bool from_backup;
    bool has_large_epochs; /* even for a service whose epoch is small in the copy (core/epoch.h) */
};

/* The leader has read a fence with this incarnation and epoch at one of the service's targets. */
struct command_superseded {
    uint64_t spec_index;
    uint32_t service;
    uint64_t incarnation, epoch;
};

/* The leader opens the lowering that a try owes, with this epoch. */
struct command_lower {
    uint64_t spec_index, epoch;
    uint32_t service;
};

struct command_opinion {
    uint64_t node_id, boot, sequence;
    uint32_t service, region;
    enum opinion_value value;
    uint64_t spec_index; /* the revision of the spec to which `service` and `region` refer */
    enum opinion_errors errors;
    bool is_better;
    /* If `value` is DOWN, this is how long the node's probes have been failing. It is used to date
     * the start of the outage for `noctuactl report` (core/ledger.h). */
    uint32_t failing_ms;
    bool began_unseen; /* no node saw the failure begin, so `failing_ms` may be too short */
};

struct command_expire {
    uint64_t node_id, boot, sequence;
};

struct command_tick {
    /* Each node's wall clock, indexed like state->nodes; 0 if the node hasn't reported lately. */
    uint64_t clock_ms[NODE_MAX];
    uint32_t count;
};

struct command_peak {
    uint32_t service, capacity;
    uint32_t copies;
    uint64_t spec_index; /* the revision of the spec to which `service` and `capacity` refer */
};

struct command_roster {
    uint32_t service;
    /* The revision of the spec to which `service` refers; the command is refused if that isn't the
     * current revision. */
    uint64_t spec_index;
    struct roster roster;
};

/* The body of the entry TOLD. It records that a message about a move or a run was delivered to a
 * receiver, or that Noctua gave up delivering it. */
struct command_told {
    char service[NAME_SIZE];
    struct told told;
    /* The number of the run that the message is about. It is 0 if the message is about the
     * service's move. */
    uint64_t run;
};

struct command_note {
    uint32_t service;
    uint64_t suspect_index;
    enum suspect_note note;
    uint32_t to; /* the destination region, or NONE_INDEX */
    /* The gates that fail, as a bitmask made with GATE_BIT. */
    uint32_t failing_gates;
    struct gate_reading gates[GATE_COUNT];
    /* The leader's view of the service's replica set. It is all zero if the service has no set. */
    struct mongo_view mongo;
};

/* A plan as the leader proposes it. It only says what to do; every step starts in the phase
 * WAITING. The fields of each step mean the same as in struct step. */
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
    /* The leader's view of the service's replica set. It is all zero if the service has no set. */
    struct mongo_view mongo;
    struct plan plan;
    struct database_finding databases[DATABASE_MAX];
};

/* Starts an automatic repair: the leader has read DNS records that point to a region which is voted
 * down (core/repair.h). */
struct command_repair {
    uint64_t spec_index, epoch, tick_index;
    uint32_t service, region;
    uint32_t zones; /* bitmask of the service's zones whose records point to `region` */
};

/* Begins the early raise of a standby, `region`, in the confirm window that the log entry
 * `suspect_index` opened (core/early_raise.h). */
struct command_raise {
    uint64_t suspect_index;
    uint32_t service, region;
};

struct command_ruling {
    /* The entry is refused unless these are the current spec and the service's epoch. */
    uint64_t spec_index, epoch;
    uint32_t service;
    struct ruling ruling;
};

/* Records what the leader has observed of a service's open outage (core/ledger.h). */
struct command_outage {
    /* The first five fields say under which spec, in which epoch, during which outage and with
     * which active region the leader has looked. The entry is refused if any of them has changed.
     */
    uint64_t spec_index, epoch, began_wall_ms;
    uint32_t service, active;
    struct outage_notes notes; /* an empty text leaves the earlier note as it is */
    enum outage_proof proof;   /* any value but OUTAGE_PROOF_NONE ends the outage */
    uint64_t served_wall_ms;   /* when a request or the name servers showed users served, or 0 */
    /* If this isn't 0, the entry is about no open outage. It says that the service's lease ran out
     * at `began_wall_ms`, because the group had no quorum until this time. */
    uint64_t quorum_wall_ms;
};

/* The body of the entries INTENT, ATTEMPT, ACCEPTED, CLOSING, OUTCOME, SWITCH and LAPSE. A field's
 * comment names the entries that use the field. */
struct command_step {
    /* For OUTCOME: why the step was refused. It is recorded from feature level 4 on. */
    enum step_cause cause;
    uint32_t service;
    uint64_t epoch;
    uint32_t step;
    /* For ATTEMPT and ACCEPTED: the number of the step's attempt that the entry is about. */
    uint32_t attempt;
    /* For INTENT and SWITCH: how old the evidence for an automatic move is. The move's decision
     * cites a TICK entry, and this is the time that the leader has measured since that TICK. A move
     * may begin only while this age is at most BEGIN_WITHIN_MS. */
    uint64_t begin_age_ms;
    /* For OUTCOME: how the step ended. It is STEP_DONE, STEP_REFUSED or STEP_UNKNOWN. */
    enum step_phase outcome;
    /* For INTENT and OUTCOME: the fence that the leader read at the step's target, or "" if the
     * target had no fence. */
    char fence[FENCE_SIZE];
    /* For ACCEPTED: the id that the target gave to the change. */
    char change_id[CHANGE_ID_SIZE];
    struct marked_text detail;
    /* For INTENT: the state that the target has now, and the state that the step will give it. */
    struct blob before, after;
    uint32_t left_out_count;
    /* For the INTENT of a step `force`: the members that the forced config will leave out. */
    struct left_out left_out[MONGO_MEMBER_MAX];
    /* For the INTENT of a step `force`: the version number that Noctua will put into the forced
     * config that it sends to the replica set. */
    uint64_t forced_version;
};

struct command_move {
    char service[NAME_SIZE];
    char to[NAME_SIZE];
    /* The kind of execution to start. The command ADOPT carries the kinds that only an admin may
     * ask for (core/executions.def). The command MOVE carries the others, such as FAILOVER,
     * SWITCHOVER and REPAIR. */
    enum execution_kind kind;
    /* The revision of the spec and the epoch for which the plan was made. state_apply refuses the
     * command if either is out of date. */
    uint64_t spec_index, epoch;
    uint32_t skipped_gates;
    struct gate_reading gates[GATE_COUNT];
    /* The leader's view of the service's replica set. It is all zero if the service has no set, or
     * if the execution moves nothing. */
    struct mongo_view mongo;
    struct plan plan;
    bool overrules; /* see struct execution */
    struct database_finding databases[DATABASE_MAX];
};

struct command_override {
    enum override_kind kind;
    char service[NAME_SIZE]; /* "" for all services */
    char region[NAME_SIZE];
    /* When the veto, pause or maintenance ends, or 0 if it has no time limit. The command
     * OVERRIDE_END doesn't use this field. */
    uint64_t until_ms;
};

/* The body of the commands APPROVE, REJECT, CANCEL and RELEASE. */
struct command_choice {
    char service[NAME_SIZE];
    /* For APPROVE, the epoch that the approved move will get. For CANCEL and RELEASE, the epoch of
     * the open execution. */
    uint64_t epoch;
    /* For APPROVE: the destination that the person approves. */
    char to[NAME_SIZE];
    /* For RELEASE: the name of the step to give up. */
    char step[NAME_SIZE];
};

struct command_run {
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    /* The revision of the spec in which the person saw the runbook's steps before starting it. */
    uint64_t spec_index;
    /* While the run is open, it keeps moves of the service from beginning, but at most until this
     * time. If it is 0, the run doesn't delay moves. */
    uint64_t hold_until_ms;
    /* The values that the person gave for the runbook's inputs. An omitted input gets its default.
     * From feature level 3 on. */
    struct run_input inputs[RUN_INPUT_MAX];
    uint32_t input_count;
};

enum slot_choice {
    /* No run begins. The entry only records a time of the runbook's schedule (a "slot"), so that
     * later slots can start runs. This is used if the schedule is new, or if the clocks have
     * jumped. */
    SLOT_NOTED,
    SLOT_BEGUN,
    SLOT_SKIPPED,
    SLOT_CHOICE_COUNT
};

/* Says that a runbook is due to start by itself. Either a time in its schedule (a "slot") has come,
 * or the runbook has the key `after` and a move has just switched the active region. */
struct command_slot {
    char service[NAME_SIZE];
    char runbook[NAME_SIZE];
    uint64_t spec_index;
    uint64_t slot_ms;
    enum slot_choice choice;
    /* True if the runbook is due because of a move (its key `after`), and not because of its
     * schedule. slot_ms is then the time of the move's switch. From feature level 3 on. */
    bool after_move;
    /* While the new run is open, it keeps moves of the service from beginning, but at most until
     * this time. If it is 0, the run doesn't delay moves. */
    uint64_t hold_until_ms;
};

struct command_run_choice {
    uint64_t number;
    uint32_t step; /* the step that the person decides about */
    enum run_choice choice;
    /* The id of a node that the person declares dead (from feature level 3 on). If a node falls
     * silent while it runs a step's program, the program may still be running. The person may then
     * retry or skip that step only by naming the node here. */
    uint64_t dead_node_id;
};

struct command_run_step {
    uint64_t number;
    uint32_t step;
    /* The step's new phase: STARTED when it begins, or DONE, FAILED, LAPSED or UNKNOWN when it
     * ends. */
    enum run_step_phase phase;
    /* If `phase` is STARTED, these say which process must start the step's program: the daemon on
     * the node `node_id` with the boot number `boot`. A boot number identifies one start of a
     * daemon. */
    uint64_t node_id, boot;
    struct marked_text detail;
    /* The move that the step begins. It is used only if `phase` is STARTED and the step moves the
     * service. */
    struct command_move move;
    /* From feature level 3 on, a step that runs a program may get another RUN_STEP entry with the
     * phase STARTED after the first. This field says what such a later entry means:
     *   - true: the program's node has reported that the program began.
     *   - false: the node has shown that the program never began, and must try again to start
     *     it. */
    bool has_begun;
};

struct command_spec {
    const struct spec *spec; /* owned by the command; the codec frees both together */
    const char *text;
    uint32_t text_size;
    /* The revision of the spec to replace; the command is refused if that is no longer the current
     * revision. */
    uint64_t expected_index;
};

/* Identifies the person and the client that sent a command. */
struct command_origin {
    uint8_t client_id[16];
    uint64_t sequence; /* starts above 0, and rises with each command of the client */
    /* A log index that the client knew when it first sent this command. The state remembers the
     * last commands of only CLIENT_MAX clients. If this client isn't among them, and this index is
     * below state->client_floor, the command may be a retry of a forgotten command. state_apply
     * then refuses it. */
    uint64_t known_index;
    char actor[ACTOR_SIZE];
    enum role role;
    /* If this isn't "", an operator may act only on the services that have this `owner` in the
     * spec. */
    char owner[NAME_SIZE];
    char reason[REASON_SIZE];
};

struct command {
    enum command_kind kind;
    /* The Raft term of the leader that proposed the command. state_apply refuses the command unless
     * this is the term of the last LEADER entry. */
    uint64_t term;
    uint64_t wall_ms; /* the proposer's clock, to be shown to people; never used to decide */
    struct command_origin origin; /* all zero unless a person sent the command */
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
            /* The log index at which the states of two nodes were found to differ. */
            uint64_t index;
            uint64_t node_id; /* whose state is wrong; 0: no majority agrees */
        } halt;               /* HALT and DAMAGE */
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
        struct command_outage outage;
        struct command_raise raise;
        struct command_recover recover;
        struct command_ruling ruling;
        struct command_superseded superseded;
        struct command_lower lower;
    };
};

/* The results of state_apply. Their names appear in logs and in the API, so the names never change.
 * Snapshots store a result as its position in this table, so add rows only at the end, here and in
 * enum CoreError of proto/noctua.proto. */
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

enum [[nodiscard]] core_error {
#define X(name, text) CORE_##name,
    CORE_ERROR_TABLE(X)
#undef X
        CORE_ERROR_COUNT
};

const char *core_error_name(enum core_error error); /* "STALE_TERM" */
const char *core_error_text(enum core_error error);
const char *command_kind_text(enum command_kind kind); /* "opinion" */
/* Whether commands of this kind are sent by people. Such a command has its `origin` filled in, and
 * state_apply checks the sender's role and whether the command is a duplicate. */
bool command_is_by_person(enum command_kind kind);
enum role command_least_role(enum command_kind kind);

/* Applies the log entry at `index` to the state. Each call must have a higher index than the one
 * before. The function is pure: the same state and command give the same result on every node.
 *
 * If the command is refused, only state->applied_index changes. For a person's command, the state
 * also remembers the refusal, so that the client gets the same answer if it sends the command
 * again.
 *
 * New events are appended to state->events. The caller finds them by comparing event_count before
 * and after the call. */
enum core_error state_apply(struct state *state, uint64_t index, const struct command *command);

/* Returns what state_apply would answer now if an admin sent this spec. Changes nothing. */
enum core_error state_check_spec(const struct state *state, const struct command_spec *spec);

/* Returns the record that holds the answer to the last command of the client `id`, or NULL if the
 * state doesn't remember that client. When state_apply returns CORE_DUPLICATE, use this function to
 * find the answer that the command got the first time. */
const struct client *state_find_client(const struct state *state, const uint8_t id[16]);

#endif
