/* The committed state, which is the same on every node that has applied the same log. Only
 * state_apply (core/command.h) changes it; all other modules read it.
 *
 * Times are committed time, which TICK entries advance, unless their name contains "wall". A wall
 * time comes from the clock of the leader that proposed the entry. It is meant for people, and no
 * decision about a move depends on it. */
#ifndef CORE_STATE_H
#define CORE_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/execution.h"
#include "core/gate.h"
#include "core/ledger.h"
#include "core/limits.h"
#include "core/run.h"
#include "core/spec.h"

/* Feature levels: commands and rules above the committed level are neither proposed nor applied. A
 * rule of level 2 is written `state->feature_level >= 2 && ...`. Each level adds the following:
 *   1  the first release
 *   2  corrected rules: the cooldown counts automatic moves only; an adoption goes on above fences
 *      that are newer than the group; a check's `headers`; capacity; messages about moves;
 *      runbooks; records of all services at once; the latch
 *   3  ROSTER: the members of replica sets
 *      reports include a full disk, the regions of the `control` hosts (with which a node tests
 *      its own network), and members' missing heartbeats
 *      TOLD about runs; `delay`, `components` and lists of addresses in `notify`
 *      a cold standby (a region scaled to zero replicas) passes target_healthy, and the step
 *      `capacity` waits for its checks
 *      `role` of a Deployment or StatefulSet
 *      checks that ask Prometheus or CloudWatch; reports list silent sources and certificates
 *      reports list lost links and systems that the node can't reach (core/reach.h)
 *      replica sets: delayed voters, the w:1 write after `--skip mongo_data`, and detection of
 *      members that a forced config left out and that still run as a separate set
 *      `steer` of a replica set; `adopt` leaves the fence of another service in a set alone
 *      automatic moves go to steady regions only; false alarms lengthen `confirm`
 *      `backups`; the ledger (core/ledger.h); an opinion tells how long its probes have failed
 *      `errors` of a check; opinions include errors
 *      a failover by the latch doesn't wait for debts at zones; runs don't wait for DNS
 *      `switchover_needs_dns`
 *      REPAIR: `foreign_change: repair`
 *      runbooks: more open runs, `on`, `by`, `inputs`; a program that never began starts after a
 *      restart; a person declares a step's node dead; reports list missing programs
 *      a repair, readmission or adoption continues a move's scaling up; the state remembers how
 *      many replicas the move asked for
 *      `before_switch`, `after`; schedules by dates and time zones; missed runs are counted; a
 *      schedule counts anew as soon as the clocks go back
 *   4  a failed probe is evidence after a later TICK, too, until the next result is due
 *      a critical check's `interval` up to 30 s; a check's `timeout` as long as its `interval`, or
 *      longer
 *      `outage` of a runbook's step
 *      ROSTER tells each member's horizons and region, and whether it can be elected
 *      one rule for a move (core/move.h): standings (the recent health of regions); TURN (undoes or
 *      redirects a move); failovers bypass zone debts; the state remembers what `before_switch` may
 *      have left behind; a repair needs a dead region
 *   5  only in the tests' build that plays the next version: a minimum length for reasons */
#define FEATURE_LEVEL_FIRST 1
#ifdef NOCTUA_NEXT
#define FEATURE_LEVEL_NEWEST 5
#else
#define FEATURE_LEVEL_NEWEST 4
#endif

enum opinion_value {
    OPINION_UNKNOWN,
    OPINION_UP,
    OPINION_DEGRADED,
    OPINION_DOWN,
    OPINION_VALUE_COUNT
};

/* How large a region's share of failed probes is (core/errors.h). */
enum opinion_errors {
    ERRORS_FEW,
    ERRORS_MANY,     /* enough to page the person on call */
    ERRORS_TOO_MANY, /* over the limit of a check's `errors`, and so enough for a move */
    OPINION_ERRORS_COUNT
};

enum role { ROLE_NONE, ROLE_VIEWER, ROLE_OPERATOR, ROLE_ADMIN, ROLE_NODE, ROLE_COUNT };

struct node {
    uint64_t id; /* the node's Raft id, which is never reused */
    char name[NAME_SIZE];
    char region[NAME_SIZE]; /* "" until the node has sent a report */
    uint8_t storage[16];    /* UUID of its data directory; all zero if not known yet */
    /* The boot number and the report's sequence number from the last OPINION or EXPIRE entry for
     * this node. A boot number identifies one start of the node's daemon. */
    uint64_t boot, sequence;
    bool expired;
};

/* One node's committed opinion of one service in one region. */
struct opinion {
    enum opinion_value value;
    enum opinion_errors errors;
    /* The last log index at which the opinion was still up or degraded. */
    uint64_t last_alive_index;
    uint64_t too_many_index; /* the log index since which `errors` has been TOO_MANY, or 0 */
    /* True if the node sees many failed probes in the active region, and far fewer in this
     * region. */
    bool is_better;
};

/* A suspicion of the active region, and its confirm window. */
struct suspect {
    bool open;
    uint32_t region;
    uint64_t index; /* log index of the SUSPECT entry, which identifies the window */
    uint64_t since_ms, since_wall_ms;
    /* True if the window opened because too many probes failed, and not because the region was
     * down. If such a window ends without a move, that isn't recorded as a false alarm. */
    bool of_errors;
    bool rejected; /* an operator has rejected a move for this window */
    /* In mode `advise`, a person has approved a move. The approval holds only for this confirm
     * window and for the destination approved_to. */
    bool approved;
    uint32_t approved_to;
    char approved_by[ACTOR_SIZE];
    /* What the last NOTE entry gave as the reason why no move has followed (enum suspect_note). */
    uint32_t note;
    uint32_t noted_gates; /* bitmask of the failing gates in that note */
};

enum suspect_note { NOTE_NONE, NOTE_WOULD_HAVE, NOTE_ASKED, NOTE_BLOCKED, SUSPECT_NOTE_COUNT };

/* A step that was given up after it had sent a request. The request may still take effect until the
 * step's fence is burnt. */
struct debt {
    uint64_t epoch;
    uint32_t step;
    char eid[EID_SIZE];
    bool of_set;           /* the step worked on the replica set */
    bool of_latch;         /* the step worked on the latch; if neither, on a zone */
    struct spec_zone zone; /* the zone or bucket, as it was when the request was sent */
};

#define STEADY_DOWN TIME_MAX_MS /* in a service's back_ms: the region is still down */
/* In a service's back_ms: the region came back after the last TICK entry, so the time isn't known
 * yet. */
#define STEADY_UNDATED (TIME_MAX_MS - 1)

#define DOWN_FOR_LONG TIME_MAX_MS /* in a service's down_ms: down for `confirm` or longer */

/* Identifies a program that a runbook's step runs, and the node that was chosen to start it. */
struct started_program {
    uint64_t run, start_index; /* 0 if there is no program */
    uint32_t step, retry;
    uint64_t node_id;
};

/* A raise: how many replicas were asked for by the move that brought a service to its active
 * region. The arrays are indexed like the spec's capacities, and hold 0 where nothing was asked
 * for. */
struct raise {
    /* The epoch of the last execution that asked for these replicas; 0 if none has. */
    uint64_t epoch;
    uint64_t wall_ms; /* when that execution began */
    uint32_t asked[CAPACITY_MAX];
    /* For each capacity, the number in `asked` if the step `scale` never saw that many replicas
     * ready. Otherwise 0. */
    uint32_t unmet[CAPACITY_MAX];
};

/* A service's automatic repairs (core/repair.h). */
struct repairs {
    uint64_t time_ms[REPAIR_MAX]; /* when the last repairs began, newest first; 0 if unused */
    uint64_t epoch, wall_ms;      /* of the newest repair */
    char region[NAME_SIZE];       /* the region to which the records pointed then */
};

/* The committed state of one service. Its configuration is in state->spec.services, at the same
 * index. */
struct service {
    char name[NAME_SIZE];
    bool adopted;
    bool released;   /* Noctua leaves the service alone until it is adopted again */
    bool half_moved; /* the last execution ended with parts of the service in two regions */
    /* Whether the primary of the replica set may be outside the active region, or may still move
     * there. That is so if an execution has ended after it sent a promotion, or a config that
     * causes one, without switching to that region. A promotion that was proved to have failed is
     * ignored. The next switch clears the field. */
    bool promoted_away;
    /* Whether the latch is armed, which means that writing the latch can move traffic. That
     * requires each DNS record to be a Route 53 failover pair whose second record points to the
     * latch's region. The value reflects only steps that were proved done. */
    bool armed;
    bool set_is_new; /* no adoption has put a fence into the spec's replica set yet */
    /* The replica set's fence disappeared, and an adoption wrote it again. If it disappears a
     * second time, people are advised to change the spec. */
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
    /* The committed time of the last automatic move, at which `cooldown` starts. At feature level
     * 1, a person's move also sets this time. It is 0 if there was no such move. Between the move
     * and the next TICK entry, which supplies the time, it is TIME_MAX_MS. */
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
    struct runbook_record records[RUNBOOK_MAX]; /* indexed like the spec's runbooks */
    struct roster roster;
    struct outage_record outage; /* the current outage, if any */
    /* Since when the service's outages have been recorded (core/ledger.h); 0 if they aren't yet. */
    uint64_t watched_wall_ms;
    struct repairs repairs;
    /* For each region, the time at which it came back after it was voted down, or 0 if the region
     * is steady (it hasn't been down lately). */
    uint64_t back_ms[REGION_MAX];
    /* How many replicas earlier executions asked for in the active region. What the current
     * `execution` has asked for is not included; use capacity_last_raise to include it. */
    struct raise raise;
    /* The origin of the last move; "" if there has been no move since the group reached feature
     * level 3. */
    char left[NAME_SIZE];
    /* From feature level 4 on. The arrays are by region. */
    /* The committed time since which the region has been down. It is 0 if the region is up. It is
     * also 0 between the region's failure and the next TICK entry, which supplies the time. */
    uint64_t down_ms[REGION_MAX];
    /* When a move gave up waiting for this cold standby (a region scaled to zero replicas) to
     * start, or 0. */
    uint64_t failed_start_ms[REGION_MAX];
    /* A bitmask of the regions in which the runbook `before_switch` may have left a data store
     * writable. It is 0 if only the active region is writable. */
    uint32_t writable;
    /* If the DNS records still point to an earlier region after a switch, this is a bitmask with
     * only that region's bit set. It is 0 if the records point to the active region. */
    uint32_t users_behind;
    /* The last program that the runbook `before_switch` started, until its node reports that it has
     * ended. */
    struct started_program program;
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
    uint64_t until_ms;       /* committed time; 0 for no time limit */
    uint64_t index;
    uint64_t wall_ms;
    char actor[ACTOR_SIZE];
    char reason[REASON_SIZE];
};

/* The last command of one client, which is remembered so that a repeated command is applied only
 * once. */
struct client {
    uint8_t id[16];
    uint64_t sequence; /* of its last command */
    uint32_t result;   /* that command's result (enum core_error) */
    uint64_t index;    /* that command's log index; 0 if this record is unused */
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
    X(HALT, "halt", "automation stopped by itself: replicas differ")                               \
    X(HALT_END, "halt-end", "an operator started automation again")                                \
    X(DEBT_SETTLED, "debt-settled", "a released step was made impossible")                         \
    X(RUN, "run", "a runbook was started")                                                         \
    X(RUN_ASKS, "run-asks", "a run of a runbook waits for a person")                               \
    X(RUN_ENDED, "run-ended", "a run of a runbook ended")                                          \
    X(RUN_MISSED, "run-missed", "a runbook wasn't started at its time")
#define X(name, text, doc) EVENT_##name,
    EVENT_TABLE(X)
#undef X
        EVENT_KIND_COUNT
};

struct event {
    uint64_t index; /* log index of the entry, which may cause several events */
    uint64_t time_ms, wall_ms;
    enum event_kind kind;
    char service[NAME_SIZE];
    char region[NAME_SIZE];  /* the region concerned, or a move's origin */
    char to[NAME_SIZE];      /* a move's destination */
    char subject[NAME_SIZE]; /* node or step */
    uint64_t epoch;
    uint64_t value; /* depends on the kind: see Event in proto/noctua.proto */
    char actor[ACTOR_SIZE];
    char detail[REASON_SIZE]; /* a person's reason, or a message from a target */
};

/* One row of `noctuactl history`: a move with the gates on which it was decided, and with what it
 * did or, in mode `observe`, would have done. */
struct move {
    uint64_t index, wall_ms, took_ms;
    char service[NAME_SIZE];
    char from[NAME_SIZE], to[NAME_SIZE];
    uint64_t epoch; /* 0 if the move was only reported and not made (`would_have`) */
    /* The decision's estimate of the majority-acknowledged writes that the move might lose.
     * UINT64_MAX means unknown. */
    uint64_t lost_ms, lost_writes;
    enum mongo_case set_case; /* the kind of promotion; NONE if nothing was promoted */
    enum execution_kind kind;
    enum execution_result result;
    enum move_ending ending;
    bool would_have;
    /* True if the move's plan tested the new primary with a w:1 write instead of a majority write
     * (see mongo_writes_alone). */
    bool wrote_alone;
    char actor[ACTOR_SIZE]; /* "auto" or a person */
    char reason[REASON_SIZE];
    struct gate_reading gates[GATE_COUNT];
    char plan[REASON_SIZE]; /* the names of its steps in order, truncated to fit */
};

/* A spec as it was applied. */
struct spec_revision {
    uint64_t index; /* of its entry */
    uint64_t wall_ms;
    char actor[ACTOR_SIZE];
    char reason[REASON_SIZE];
    uint32_t text_size;
    char text[SPEC_TEXT_MAX]; /* as the operator wrote it */
};

/* The state of a target before or after a step, in a format that only the target's driver reads. */
struct blob {
    bool used;
    uint32_t size_bytes;
    uint8_t bytes[BLOB_SIZE];
};

struct state {
    char cluster[NAME_SIZE];
    uint64_t incarnation; /* rises when the group is created anew; 0 before the first NODES entry */
    uint32_t feature_level;
    uint64_t applied_index; /* last entry given to state_apply */

    uint64_t leader_term, leader_id, leader_index; /* of the last LEADER */
    uint64_t tick_index, time_ms;                  /* of the last TICK */

    struct node nodes[NODE_MAX];
    uint32_t node_count;
    uint64_t nodes_index;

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
    /* When `clients` is full, a client's record is dropped. This is the log index of the newest
     * command whose record was dropped. A command from an unknown client is refused if its
     * known_index is lower. Such a command may already have been applied, and the record that would
     * show this may be gone. */
    uint64_t client_floor;

    struct event events[EVENT_MAX]; /* ring */
    uint64_t event_count;        /* total so far; the newest is at (event_count - 1) % EVENT_MAX */
    struct move moves[MOVE_MAX]; /* ring */
    uint64_t move_count;
    struct outage_record outages[OUTAGE_MAX]; /* ring of the outages that have ended */
    uint64_t outage_count;
    struct run_day run_days[RUN_DAY_MAX]; /* ring */
    uint64_t run_day_count;

    struct blob blobs[BLOB_MAX];
    struct run runs[RUN_MAX]; /* in no order */
    uint32_t run_count;
};

/* Whether Noctua may act on a service. */
static inline bool service_is_managed(const struct service *service) {
    return service->adopted && !service->released;
}

/* Whether writing the latch sends users to the destination of the service's open or last operation.
 * For that, the latch must be armed (able to move traffic), and the destination must be home or the
 * latch's region. */
static inline bool service_latch_moves_users(const struct service *service) {
    return service->armed && !service->execution.is_beyond_latch;
}

const char *event_kind_text(enum event_kind kind);
const char *opinion_text(enum opinion_value value);
const char *role_text(enum role role);
const char *mode_text(enum service_mode mode);
const char *override_kind_text(enum override_kind kind);

/* Initializes an empty state, which the caller must have allocated as zeroed memory. The struct
 * takes tens of MiB of address space, most of which is never touched. */
void state_init(struct state *state);

/* These three functions return an index into state->nodes or state->services, or NONE_INDEX. */
uint32_t state_find_node(const struct state *state, uint64_t id);
uint32_t state_find_node_name(const struct state *state, const char *name);
uint32_t state_find_service(const struct state *state, const char *name);

/* Returns the run with this number, or NULL if the state doesn't hold it. */
const struct run *state_find_run(const struct state *state, uint64_t number);

/* Returns the revision of the spec with this log index, or NULL if it isn't kept. Index 0 means the
 * current revision. */
const struct spec_revision *state_find_revision(const struct state *state, uint64_t index);

/* Returns an override (a veto, pause or maintenance) of this kind that now covers the service and
 * the region, or NULL. If `service` is NULL, only overrides for all services match. If `region` is
 * NULL, only overrides that name no region match. End times are compared with committed time, so no
 * override ends early. */
const struct override *state_override(const struct state *state, enum override_kind kind,
                                      const char *service, const char *region);
/* Whether the override is the veto that an open run with `moves: hold` has set for itself. */
bool override_is_of_run(const struct state *state, const struct override *held);
/* Whether a person's veto is in force for the service, and was given after the entry with this log
 * index. */
bool state_has_persons_veto_after(const struct state *state, const char *service, uint64_t index);

/* Checks those invariants of docs/internals/protocol.md that can be checked in a single node's
 * state. Returns a sentence about the first broken invariant, or NULL. */
const char *state_broken_invariant(const struct state *state);

#endif
