/* The committed state, which is the same on every node that has applied the same log. Only
 * state_apply (core/command.h) changes it; all other modules read it.
 *
 * Times are committed time, which TICK entries advance, unless their comment says otherwise or
 * their name contains "wall". A wall time comes from the clock of the leader that proposed the
 * entry. It is meant for people, and no decision about a move depends on it. */
#ifndef CORE_STATE_H
#define CORE_STATE_H

#include <stdint.h>

#include "core/execution.h"
#include "core/features.h"
#include "core/gate.h"
#include "core/ledger.h"
#include "core/limits.h"
#include "core/ruling.h"
#include "core/run.h"
#include "core/spec.h"

enum opinion_value {
    OPINION_UNKNOWN,
    OPINION_UP,
    OPINION_DEGRADED,
    OPINION_DOWN,
    OPINION_VALUE_COUNT
};

static inline bool opinion_value_is_alive(enum opinion_value value) {
    return value == OPINION_UP || value == OPINION_DEGRADED;
}

/* How large a region's share of failed probes is (core/errors.h). */
enum opinion_errors {
    ERRORS_FEW,
    /* So many probes fail that the person on call is paged. */
    ERRORS_MANY,
    /* The share exceeds the limit in a check's key `errors`, so it can cause a move. */
    ERRORS_TOO_MANY,
    OPINION_ERRORS_COUNT
};

enum role { ROLE_NONE, ROLE_VIEWER, ROLE_OPERATOR, ROLE_ADMIN, ROLE_NODE, ROLE_COUNT };

struct node {
    uint64_t id; /* the node's Raft id, which is never reused */
    char name[NAME_SIZE];
    char region[NAME_SIZE]; /* "" until the node has sent a report */
    uint8_t storage[16];    /* UUID of its data directory; all zero if not known yet */
    /* These two numbers are copied from the last OPINION or EXPIRE entry about this node. `boot`
     * identifies one start of the node's daemon, and `sequence` identifies one of the reports that
     * the daemon has sent since that start. */
    uint64_t boot, sequence;
    bool expired;
};

/* One node's committed opinion of one service in one region. */
struct opinion {
    enum opinion_value value;
    enum opinion_errors errors;
    /* The last log index at which the opinion was still up or degraded. */
    uint64_t last_alive_index;
    /* The log index at which the field `errors` became ERRORS_TOO_MANY. It is 0 while `errors` has
     * another value. */
    uint64_t too_many_index;
    /* True if the node sees many failed probes in the active region, and far fewer in the region
     * that this opinion is about. */
    bool is_better;
};

enum suspect_note : uint32_t {
    NOTE_NONE,
    NOTE_WOULD_HAVE,
    NOTE_ASKED,
    NOTE_BLOCKED,
    SUSPECT_NOTE_COUNT
};

/* A suspicion of the active region, and its confirm window. */
struct suspect {
    bool open;
    uint32_t region;
    uint64_t index; /* log index of the SUSPECT entry, which identifies the window */
    uint64_t since_ms, since_wall_ms;
    /* True if the confirm window opened because the region was alive but too many of its probes
     * failed. Such a window isn't recorded as a false alarm when it ends without a move. */
    bool of_errors;
    bool rejected; /* an operator has rejected a move for this window */
    /* True if a person has approved a move, as the mode `advise` requires. The approval is valid
     * only during this confirm window, and only for the destination `approved_to`. */
    bool approved;
    uint32_t approved_to;
    char approved_by[ACTOR_SIZE];
    /* Why this suspicion hasn't led to a move, for example because gates block the move. The leader
     * records the reason with a NOTE entry. */
    enum suspect_note note;
    /* A bitmask of the gates that failed, according to the last NOTE entry. */
    uint32_t noted_gates;
    /* A bitmask of the regions that RAISE entries have named in this window. */
    uint32_t raised;
};

/* A step that was given up after it had sent a request. The request may still take effect until the
 * step's fence is burnt. */
struct debt {
    uint64_t epoch;
    uint32_t step;
    char eid[EID_SIZE];
    bool of_set; /* the step worked on the replica set */
    /* True if the step worked on the latch. If `of_set` and `of_latch` are both false, the step
     * worked on a DNS zone. */
    bool of_latch;
    /* The settings of the DNS zone or the latch's bucket, as they were when the request was
     * sent. */
    struct spec_zone zone;
};

/* This value in a service's array `back_ms` means that the region is still down. */
#define STEADY_DOWN TIME_MAX_MS
/* This value in a service's array `back_ms` means that the region has just come back. The next TICK
 * entry replaces the value with the current time. */
#define STEADY_UNDATED (TIME_MAX_MS - 1)

/* This value in a service's array `down_ms` means that the region has been down for at least the
 * time `confirm`. */
#define DOWN_FOR_LONG TIME_MAX_MS

/* Identifies a program that a runbook's step runs, and the node that was chosen to start it. */
struct started_program {
    /* The run's number, and the log index of the entry that chose the node. Both are 0 if there is
     * no program. */
    uint64_t run, start_index;
    uint32_t step, retry;
    uint64_t node_id;
};

/* Records how far the service was scaled up ("raised") by the move that brought it to its active
 * region. The arrays have one number of replicas for each capacity of the spec. The number is 0 if
 * the move didn't scale that capacity. */
struct raise {
    /* The epoch of the last execution that asked for these replicas; 0 if none has. */
    uint64_t epoch;
    uint64_t wall_ms; /* when that execution began */
    uint32_t asked[CAPACITY_MAX];
    /* unmet[i] equals asked[i] as long as the step `scale` hasn't seen all the requested replicas
     * of capacity i ready. Once the step has seen them ready, unmet[i] is 0. */
    uint32_t unmet[CAPACITY_MAX];
};

/* The last try of one region that had a result (core/tries.h), or a later move that has started all
 * copies there. */
struct try_record {
    char region[NAME_SIZE];
    uint64_t epoch, wall_ms, took_ms;
    /* How long `copies` copies, of all capacities together, needed to start and pass the checks. It
     * is 0 if the try has failed, or if no copy had to start. */
    uint64_t start_ms;
    uint32_t copies;
    bool has_failed, is_of_move;
    struct marked_text detail; /* of the try's step `capacity` */
};

/* A standby that a try has raised, and that Noctua must lower again. */
struct owed_lowering {
    char region[NAME_SIZE]; /* "" if nothing is owed */
    uint64_t epoch;         /* of the try */
    uint64_t run;           /* the number of the open run that uses the standby, or 0 */
    uint64_t since_wall_ms; /* when the try began, then when it ended, then when its run ended */
};

/* The last lowering that has sent a request, and ended without seeing its effect. */
struct unconfirmed_lowering {
    char region[NAME_SIZE]; /* "" if there was none */
    uint64_t wall_ms;
};

/* A service's automatic repairs (core/repair.h). */
struct repairs {
    /* The times at which the most recent repairs began, newest first. Unused elements are 0. */
    uint64_t time_ms[REPAIR_MAX];
    /* The epoch and the start time of the newest repair. */
    uint64_t epoch, wall_ms;
    /* The region to which the DNS records wrongly pointed when the newest repair began. */
    char region[NAME_SIZE];
};

/* What the group knew of an adopted service when RECOVER or SUPERSEDED ended the adoption. Another
 * group may have moved the service since. */
struct service_before {
    char active[NAME_SIZE]; /* the active region */
    /* Another region in which an unfinished move or the runbook `before_switch` may have left a
     * part of the service, or "". */
    char other[NAME_SIZE];
    uint64_t epoch; /* before RECOVER raised it; the only field that outlasts the next adoption */
    bool was_released;
    bool was_half_moved; /* also if a move was under way */
};

/* The committed state of one service. Its configuration is in state->spec.services, at the same
 * index. */
struct service {
    char name[NAME_SIZE];
    bool adopted;
    bool released;   /* Noctua leaves the service alone until it is adopted again */
    bool half_moved; /* the last execution ended with parts of the service in two regions */
    /* True if a region other than the active one may have the replica set's primary, now or later.
     * The field is set when an execution ends without a switch, although it has tried to promote a
     * member in its destination, directly or through a new config. A promotion that was proved to
     * have failed doesn't set the field. The next switch clears it. */
    bool promoted_away;
    /* Whether the latch is "armed", which means that writing the latch can move traffic. For that,
     * each DNS record must be a Route 53 failover pair whose second record points to the latch's
     * region. The field changes only when the steps that change those records were proved done. */
    bool armed;
    /* True until an adoption first writes a fence into the replica set that the spec names. */
    bool set_is_new;
    /* True if the replica set's fence had disappeared, and an adoption has written it again. If the
     * fence disappears a second time, another tool probably rewrites the set's config. People are
     * then advised to put `steer: primary` into the spec. */
    bool set_fence_restored;
    uint32_t active; /* index of the active region; NONE_INDEX until the service is adopted */
    /* The epoch of the service's newest execution. A new service starts with state->epoch_floor. */
    uint64_t epoch;
    /* The longest `lease` that any revision of the spec has given this service since its last move.
     * A region may still hold a lease of that length, even if the current spec has a shorter
     * one. */
    uint64_t longest_lease_ms;
    struct opinion opinions[REGION_MAX][NODE_MAX];
    struct suspect suspect;
    struct execution execution; /* the open execution, or else the last one */
    struct debt debts[DEBT_MAX];
    uint32_t debt_count;
    /* The members that forced configs have left out of the replica set. A person may have put some
     * of them back by hand. */
    struct left_out left_out[MONGO_MEMBER_MAX];
    uint32_t left_out_count;
    /* The epoch in which the replica set's config was last forced, or 0. A member that shows a
     * fence of an older epoch was left out of that forced config. Such members are called the "old
     * side". */
    uint64_t forced_epoch;
    /* The config version that Noctua sent in its last request to force a config, even if that
     * request had no effect; 0 if there was none. MongoDB may have stored a version that is higher
     * by up to MONGO_FORCE_JUMP. */
    uint64_t forced_version;
    /* The committed time of the last automatic move, from which `cooldown` is measured. It is 0 if
     * there was no such move. Right after a move it is TIME_MAX_MS, until the next TICK entry
     * supplies the time. At feature level 1, a person's move also sets this field. */
    uint64_t last_move_end_ms;
    uint64_t recent_move_ms[RECENT_MOVE_MAX]; /* ring of the times of automatic moves */
    uint32_t recent_move_next;
    /* Ring of the times at which confirm windows ended without a move (false alarms). */
    uint64_t unsuspect_ms[RECENT_MOVE_MAX];
    uint32_t unsuspect_next;
    /* For each capacity of the spec, the highest number of replicas that were lately ready in the
     * active region, or 0 if that is unknown. */
    uint32_t peaks[CAPACITY_MAX];
    uint32_t told_count;
    struct told told[RECEIVER_MAX];
    /* The history of each runbook, in the order of the spec's runbooks. */
    struct runbook_record records[RUNBOOK_MAX];
    struct roster roster;
    struct outage_record outage; /* the current outage, if any */
    /* The time at which Noctua began to record this service's outages (core/ledger.h), or 0 if it
     * hasn't begun yet. */
    uint64_t watched_wall_ms;
    struct repairs repairs;
    /* For each region that was voted down and has recovered, the time of its recovery. The time is
     * reset to 0 once the region has been alive for `confirm`. STEADY_DOWN and STEADY_UNDATED are
     * special values. */
    uint64_t back_ms[REGION_MAX];
    /* How many replicas earlier executions have requested in the active region. This leaves out the
     * execution in the field `execution`. The function capacity_last_raise returns the numbers with
     * that execution included. */
    struct raise raise;
    /* The region that the service left in its last move. It is "" if there has been no move since
     * the group reached feature level 3. */
    char left[NAME_SIZE];
    /* The next fields are used from feature level 4 on. */
    /* For each region, the time at which it went down, by the clocks of a majority of the nodes. It
     * is 0 while the region is up. It stays 0 after a failure until the next TICK entry supplies
     * the time. After the time `confirm`, it becomes DOWN_FOR_LONG. */
    uint64_t down_ms[REGION_MAX];
    /* For each region that is a cold standby, the time at which a move gave up waiting for the
     * service to start there. It is 0 if that hasn't happened. Only moves of level 4 set it. */
    uint64_t failed_start_ms[REGION_MAX];
    /* A bitmask of the regions in which the runbook `before_switch` may have left a data store
     * writable. It is 0 if only the active region is writable. */
    uint32_t writable;
    /* Says where DNS still sends the users after a switch. If the records still point to a region
     * that was active earlier, only that region's bit is set. The field is 0 if the records point
     * to the active region. */
    uint32_t users_behind;
    /* The last program that the runbook `before_switch` has started. The field is cleared when the
     * program's node reports that the program has ended. */
    struct started_program program;
    /* A bitmask of the standbys that were raised early (core/early_raise.h), and have since neither
     * become active nor been lowered. */
    uint32_t raised_early;
    /* For each capacity, how many copies the last early raise asked for. The numbers are 0 if no
     * standby is still raised, or if the service's spec has changed since. */
    uint32_t early_copies[CAPACITY_MAX];
    struct service_before before; /* only `epoch` outlasts the next adoption */
    /* The next fields are used from feature level 5 on. */
    struct ruling ruling;
    /* When the last two cut-overs were given up, the newer first; 0 if there was none. */
    uint64_t fruitless_ms[FRUITLESS_MAX];
    /* True if the last move of the users was exempt from `cooldown` and `max_moves`. */
    bool was_exempt;
    /* A bitmask of the regions that `before_switch` has reported as read-only, although they were
     * down or silent during its run; and of those among them that have answered since. */
    uint32_t unfenced, unfenced_back;
    /* The regions whose nodes fell silent during or after such a run, until their return is noted.
     */
    uint32_t unfenced_silent;
    /* The incarnation of the newest group to which the service was given up, or 0. */
    uint64_t successor;
    /* The incarnation with which the service was taken back, or 0. See service_incarnation. */
    uint64_t incarnation;
    /* The highest value that `longest_lease_ms` had before a move lowered it. */
    uint64_t former_lease_ms;
    /* These fields are used from feature level 6 on. */
    struct try_record tries[REGION_MAX];
    uint32_t try_count;
    struct owed_lowering lowering;
    struct unconfirmed_lowering unconfirmed;
};

enum override_kind {
    OVERRIDE_VETO,
    OVERRIDE_PAUSE,
    OVERRIDE_MAINTENANCE, /* the region is never a destination, and never suspected */
    OVERRIDE_KIND_COUNT
};

struct override {
    enum override_kind kind;
    char service[NAME_SIZE]; /* "" for all services */
    char region[NAME_SIZE];  /* only for maintenance; else "" */
    /* The committed time at which the override ends, or 0 if it has no time limit. */
    uint64_t until_ms;
    uint64_t index;
    uint64_t wall_ms;
    char actor[ACTOR_SIZE];
    char reason[REASON_SIZE];
};

/* The last command of one client, which is remembered so that a repeated command is applied only
 * once. */
struct client {
    uint8_t id[16];
    /* The sequence number of the client's last command. */
    uint64_t sequence;
    /* The result of the client's last command (enum core_error). */
    uint32_t result;
    /* The log index of the client's last command, or 0 if this record is unused. */
    uint64_t index;
};

/* Snapshots store an event's kind as its position in this table. So add rows only at the end, here
 * and in enum EventKind of proto/noctua.proto. */
enum event_kind {
#define EVENT_TABLE(X)                                                                             \
    X(NODES, "nodes", "the configured nodes changed")                                              \
    X(LEADER, "leader", "a leader began its term")                                                 \
    X(FEATURE, "feature", "the feature level was raised")                                          \
    X(OPINION, "opinion", "one node's opinion changed")                                            \
    X(EXPIRE, "expire", "a node fell silent: its opinions are unknown")                            \
    X(SUSPECT, "suspect", "the votes for down are enough: the confirm window runs")                \
    X(UNSUSPECT, "unsuspect", "the suspicion ended without a move")                                \
    X(WOULD_HAVE, "would-have", "mode observe: a move would have begun now")                       \
    X(ASKED, "approval-wanted", "mode advise: a person must approve this move")                    \
    X(BLOCKED, "blocked", "confirmed down, but gates forbid the move")                             \
    X(APPROVED, "approved", "a person approved this move")                                         \
    X(REJECTED, "rejected", "a person rejected this move")                                         \
    X(DECIDED, "moving", "a move was accepted; the epoch went up")                                 \
    X(LAPSED, "lapsed", "the move ended before anything was sent")                                 \
    X(INTENT, "intent", "what a step will change was recorded")                                    \
    X(ATTEMPT, "attempt", "a step is sent")                                                        \
    X(ACCEPTED, "accepted", "the target accepted a step")                                          \
    X(CLOSING, "closing", "a step is being made impossible (burn)")                                \
    X(STEP_DONE, "done", "a step was proved done")                                                 \
    X(STEP_REFUSED, "refused", "a step was proved never to happen")                                \
    X(STEP_UNKNOWN, "unknown", "a step's fate can't be known: a person must look")                 \
    X(STEP_RELEASED, "released", "an operator let a step go: a debt")                              \
    X(SWITCHED, "switch", "the active region changed")                                             \
    X(MOVE_ENDED, "ended", "an execution ended")                                                   \
    X(CANCEL, "cancel", "an operator cancelled the move")                                          \
    X(SPEC, "spec", "a spec was applied")                                                          \
    X(OVERRIDE, "override", "an operator's veto, pause or maintenance began")                      \
    X(OVERRIDE_END, "override-end", "a veto, pause or maintenance ended")                          \
    X(HALT, "halt", "automation stopped by itself: the nodes' states differ")                      \
    X(HALT_END, "halt-end", "an operator started automation again")                                \
    X(DEBT_SETTLED, "debt-settled", "a released step was made impossible")                         \
    X(RUN, "run", "a runbook was started")                                                         \
    X(RUN_ASKS, "run-asks", "a run of a runbook waits for a person")                               \
    X(RUN_ENDED, "run-ended", "a run of a runbook ended")                                          \
    X(RUN_MISSED, "run-missed", "a runbook wasn't started at its time")                            \
    X(RAISING, "raising", "a standby is asked for its copies ahead of a failover")                 \
    X(RECOVERED, "recovered", "a new group was made from a survivor's data or a backup")           \
    X(DAMAGED, "damaged", "a node's state was damaged; the leader replaces it")                    \
    X(SUPERSEDED, "superseded", "a newer group has taken the service over")
#define X(name, text, doc) EVENT_##name,
    EVENT_TABLE(X)
#undef X
        EVENT_KIND_COUNT
};

struct event {
    /* The log index of the entry that caused the event. One entry may cause several events. */
    uint64_t index;
    uint64_t time_ms, wall_ms;
    enum event_kind kind;
    char service[NAME_SIZE];
    char region[NAME_SIZE];  /* the region concerned, or a move's origin */
    char to[NAME_SIZE];      /* a move's destination */
    char subject[NAME_SIZE]; /* the name of the node, step or runbook concerned */
    uint64_t epoch;
    uint64_t value; /* depends on the kind: see Event in proto/noctua.proto */
    /* For EVENT_BLOCKED, a bit for each row of the rule that ruled a destination out. The bit's
     * position is the row's number (core/rule_rows.h). */
    uint64_t lack_rows;
    char actor[ACTOR_SIZE];
    char detail[REASON_SIZE];   /* a person's reason, or a message from a target */
    uint16_t detail_own_length; /* of a step's or a run's detail, as in struct marked_text */
};

/* One row of `noctuactl history`. It records a move, the results of the gates when the move was
 * decided, and the move's steps. In mode `observe`, it records a move that Noctua would have
 * made. */
struct move {
    uint64_t index, wall_ms, took_ms;
    char service[NAME_SIZE];
    char from[NAME_SIZE], to[NAME_SIZE];
    /* The move's epoch. It is 0 if Noctua only reported that it would have made the move. */
    uint64_t epoch;
    /* An estimate, made when the move was decided, of the majority-acknowledged writes that the
     * move might lose. `lost_ms` is the time that those writes span, and `lost_writes` is their
     * number. UINT64_MAX means unknown. */
    uint64_t lost_ms, lost_writes;
    uint64_t ruled_loss_ms; /* `loss_ms` of the last ruling about the move, or 0 */
    /* How the replica set's new primary was promoted, or MONGO_CASE_NONE if no member was
     * promoted. */
    enum mongo_case set_case;
    enum execution_kind kind;
    enum execution_result result;
    enum move_ending ending;
    enum reason cause;  /* the rule's reason for that ending, or REASON_NONE */
    uint32_t cause_row; /* the row of the rule that gave `cause` (core/rule_rows.h), or 0 */
    bool would_have;
    /* True if the move's plan tested the new primary with a w:1 write instead of a majority write
     * (see mongo_writes_alone). */
    bool wrote_alone;
    char actor[ACTOR_SIZE]; /* "auto" or a person */
    char reason[REASON_SIZE];
    struct gate_reading gates[GATE_COUNT];
    /* The names of the move's steps in order, truncated to fit. */
    char plan[REASON_SIZE];
};

/* A spec as it was applied. */
struct spec_revision {
    uint64_t index; /* the log index of the SPEC entry that applied this revision */
    uint64_t wall_ms;
    char actor[ACTOR_SIZE];
    char reason[REASON_SIZE];
    uint32_t text_size;
    char text[SPEC_TEXT_MAX]; /* as the operator wrote it */
};

/* The state of a target before or after a step, in a format that only the target's driver reads. */
struct blob {
    bool used; /* matters only in the state and in commands; drivers ignore it */
    uint32_t size_bytes;
    uint8_t bytes[BLOB_SIZE];
};

/* What a target says about an earlier change. With TARGET_NO_SUCH_CHANGE, the provider doesn't know
 * the change, or has forgotten it. With TARGET_NOT_ASKED, the read named no change. */
enum target_sync { TARGET_PENDING, TARGET_INSYNC, TARGET_NO_SUCH_CHANGE, TARGET_NOT_ASKED };

/* The group's last RECOVER entry. All fields are zero if there was none. */
struct last_recovery {
    uint64_t index, wall_ms;
    uint64_t copy_wall_ms; /* the recovered copy knows nothing that happened after this time */
    bool from_backup;
    bool is_halting; /* the recovery is the reason why state->halted is set */
    /* The incarnations from which this state descends, the newest first. */
    uint64_t earlier[EARLIER_INCARNATION_MAX];
    uint32_t earlier_count;
};

struct state {
    char cluster[NAME_SIZE];
    uint64_t incarnation; /* rises when the group is created anew; 0 before the first NODES entry */
    uint32_t feature_level;
    /* The log index of the last entry that was given to state_apply. */
    uint64_t applied_index;

    /* The Raft term, the node's id and the log index of the last LEADER entry, with which a new
     * leader begins its term. */
    uint64_t leader_term, leader_id, leader_index;
    /* The log index of the last TICK entry, and the committed time. */
    uint64_t tick_index, time_ms;

    struct node nodes[NODE_MAX];
    uint32_t node_count;
    uint64_t nodes_index;
    /* The IDs of the nodes that were removed from the group, the newest first. */
    uint64_t removed_nodes[REMOVED_NODE_MAX];
    uint32_t removed_node_count;

    struct spec spec;
    /* The log index of the current SPEC entry, which also serves as the spec's revision number; 0
     * if there is no spec. */
    uint64_t spec_index;
    uint64_t revision_count;
    struct spec_revision revisions[SPEC_REVISION_MAX]; /* a ring; the newest is the current spec */

    struct service services[SERVICE_MAX]; /* indexed like spec.services */
    /* The highest epoch of any service that was removed from the spec. A new service's executions
     * get higher epochs, so that no step's id is ever used twice. */
    uint64_t epoch_floor;

    struct override overrides[OVERRIDE_MAX];
    uint32_t override_count;
    bool halted;

    struct client clients[CLIENT_MAX];
    /* Keeps a retried command from being applied twice after its client was forgotten. When the
     * array `clients` is full, the record with the oldest command is dropped, and this field is
     * raised to that command's log index.
     *
     * Each command carries `known_index`, a log index that its client knew when it first sent the
     * command. If the client has no record and `known_index` is below this field, the command may
     * be such a retry, so it is refused. */
    uint64_t client_floor;

    struct event events[EVENT_MAX]; /* ring */
    /* How many events there have ever been. The newest is events[(event_count - 1) % EVENT_MAX]. */
    uint64_t event_count;
    struct move moves[MOVE_MAX]; /* ring */
    uint64_t move_count;
    struct outage_record outages[OUTAGE_MAX]; /* ring of the outages that have ended */
    uint64_t outage_count;
    struct run_day run_days[RUN_DAY_MAX]; /* ring */
    uint64_t run_day_count;

    struct blob blobs[BLOB_MAX];
    struct run runs[RUN_MAX]; /* in no order */
    uint32_t run_count;

    struct last_recovery recovery;
};

/* Whether the group's committed feature level has the feature. */
static inline bool state_has(const struct state *state, uint32_t feature) {
    return level_has(state->feature_level, feature);
}

/* Returns a step's detail as an entry, a report or the state may have it. */
static inline struct marked_text state_fit_detail(const struct state *state,
                                                  struct marked_text detail) {
    detail.own_length = state_has(state, FEATURE_OWN_WORDS) ? detail.own_length : 0;
    return detail;
}

/* Returns the incarnation that the group writes into the service's fences. It is the group's own,
 * unless the service was taken back from a newer group. */
static inline uint64_t service_incarnation(const struct state *state, uint32_t service) {
    uint64_t own = state->services[service].incarnation;
    return own != 0 ? own : state->incarnation;
}

/* Whether Noctua may act on a service. */
static inline bool service_is_managed(const struct service *service) {
    return service->adopted && !service->released;
}

/* Whether writing the latch would send users to the destination of the service's open or last
 * operation. Two conditions must be met. The DNS records must be set up to follow the latch
 * (`armed`). And the destination must be one of the two regions between which the latch chooses:
 * home, or the latch's own region. */
static inline bool service_latch_moves_users(const struct service *service) {
    return service->armed && !service->execution.is_beyond_latch;
}

/* Returns "" if `region` is out of range, for example NONE_INDEX. */
static inline const char *region_name(const struct state *state, uint32_t region) {
    return region < state->spec.region_count ? state->spec.regions[region].name : "";
}

/* Returns the region's bit in a mask of regions, or 0 for NONE_INDEX. */
static inline uint32_t region_bit(uint32_t region) {
    return region < REGION_MAX ? UINT32_C(1) << region : 0;
}

const char *event_kind_text(enum event_kind kind);
const char *opinion_text(enum opinion_value value);
const char *role_text(enum role role);
const char *mode_text(enum service_mode mode);
const char *override_kind_text(enum override_kind kind);

/* Initializes an empty state, which the caller must have allocated as zeroed memory. The struct
 * takes tens of MiB of address space, most of which is never touched. */
void state_init(struct state *state);

/* Whether the node was removed from the group. Releases before 0.7.0 didn't record that. */
bool state_has_removed(const struct state *state, uint64_t node_id);
/* These three functions return an index into state->nodes or state->services, or NONE_INDEX. */
uint32_t state_find_node(const struct state *state, uint64_t id);
uint32_t state_find_node_name(const struct state *state, const char *name);
uint32_t state_find_service(const struct state *state, const char *name);

/* A service that isn't adopted yet counts as active in its home region. */
static inline uint32_t state_active_or_home(const struct state *state, uint32_t s) {
    return state->services[s].adopted ? state->services[s].active : state->spec.services[s].home;
}

/* Returns the run with this number, or NULL if the state doesn't hold it. */
const struct run *state_find_run(const struct state *state, uint64_t number);

/* Returns the revision of the spec with this log index, or NULL if it isn't kept. Index 0 means the
 * current revision. */
const struct spec_revision *state_find_revision(const struct state *state, uint64_t index);

/* Returns a veto, pause or maintenance of the given kind that is now in force for the service and
 * the region, or NULL. If `service` is NULL, only overrides for all services match. If `region` is
 * NULL, only overrides that name no region match.
 *
 * An override expires by committed time, so one node's fast clock can't end it early. */
const struct override *state_override(const struct state *state, enum override_kind kind,
                                      const char *service, const char *region);
/* Whether the override is a veto that an open run has set, rather than a person. A run sets such a
 * veto if its runbook has `moves: hold`, or if it repeats `before_switch` for a store that may be
 * writable. */
bool override_is_of_run(const struct state *state, const struct override *held);
/* Whether a person's veto is in force for the service, and was given after the entry with this log
 * index. A veto whose time is over at `now_ms` doesn't count. */
bool state_has_persons_veto_after(const struct state *state, const char *service, uint64_t index,
                                  uint64_t now_ms);
/* Whether `held` is of that kind, is in force, and covers the service and the region. */
bool override_applies(const struct state *state, const struct override *held,
                      enum override_kind kind, const char *service, const char *region);

/* Checks those invariants of docs/internals/protocol.md that can be checked in a single node's
 * state. Returns a sentence about the first broken invariant, or NULL. */
const char *state_broken_invariant(const struct state *state);

#endif
