/* What the judge's files share.
 *
 *   judge.c        states and executions, as each command leaves them; the end
 *   decisions.c    automatic moves
 *   users*.c       what users get (users.h)
 *   overrides.c    what people have forbidden
 *   order.c        steps in their order
 *   pace.c         `cooldown`, `max_moves` and fruitless cut-overs
 *   moves.c        what apply checks of a turn and of records
 *   evidence.c     decisions, from what they say they rest on
 *   effects.c      what has happened at the target
 *   set.c          what has happened at the replica set
 *   capacity.c     what runs in each region
 *   early_raise.c  standbys that are raised at a suspicion
 *   recovery.c     what the judges keep when the group is lost
 *   repairs.c      automatic repairs
 *   runs.c, slots.c  runs of runbooks, and their schedules
 *   group.c        the log, leaders, answers to people
 *   words.c        what people are told of a move that is held
 *   port.c         what the HTTP port shows of the status
 *   votes.c        what nodes answer who are asked for their vote
 *   endpoints.c, lease.c  what those who poll were told */
#ifndef SIM_JUDGE_PRIVATE_H
#define SIM_JUDGE_PRIVATE_H

#include "codec/command_codec.h"
#include "core/state.h"
#include "judge.h"
#include "world.h"

#define CLIENT_KEPT_MAX 4096
#define TERM_KEPT_MAX 4096
#define MOVE_END_KEPT_MAX 64
#define EFFECT_MAX 4096
#define CHANGE_KEPT_MAX 64
#define SET_STEP_MAX 1024
#define NEVER_ANSWERED 1      /* the time at which a cold standby counts as voted down */
#define JUDGED_CAPACITY_MAX 2 /* of a service */

struct eids {
    char (*eids)[EID_SIZE];
    uint32_t count;
};

/* What stood in a fence. It may come again when its change was forgotten, or a person deleted it.
 */
struct fence_effect {
    uint32_t place; /* a zone, or the replica set */
    char fence[FENCE_SIZE], eid[EID_SIZE];
    bool deletes, may_repeat, forgotten;
    bool from_nothing; /* an adoption's, where there was no fence: nothing refuses it again once
                        * there is none (docs/reference/limits.md) */
};

/* A step that has an ATTEMPT and writes records, and what they say then. */
struct dns_step {
    char fence[FENCE_SIZE], service[NAME_SIZE];
    uint32_t zone;
    char record[DNS_NAME_SIZE], address[64];
};

struct chain {
    char service[NAME_SIZE];
    struct fence last;
    bool known;
};

/* A committed change of the members, as the log has it. */
struct change {
    uint64_t index;
    void *bytes;
    size_t size_bytes;
    bool gap_before; /* there may be another between the one before and this */
};

/* The state after a command, as the first node had it. */
struct seen_state {
    uint64_t hash; /* 0: not seen yet */
    uint8_t digest[32];
    bool has_digest;
};

/* Where a node was when it was last looked at. */
struct looked_at {
    uint64_t life, index;
};

/* A committed entry of the log. */
struct log_entry {
    uint64_t term; /* 0: not seen yet */
    uint64_t hash; /* of its bytes; 0: it was seen in a snapshot alone */
};

/* Of the entry that is being applied for the first time: its commands. */
struct applied_entry {
    uint64_t log_index, first_index; /* of its first command */
    struct command_batch *commands;
    uint32_t command_count; /* of batches */
};

struct leader_of_term {
    uint64_t term, id;
};

/* When a node last said KEEP or EVICT. */
struct spoken {
    uint64_t life, index;
};

/* The routing answers that a node's endpoints gave last. */
struct given_routes {
    uint64_t life, at_us; /* life 0: it never gave any */
    uint32_t active[WORLD_SERVICE_MAX];
    uint64_t epoch[WORLD_SERVICE_MAX];
};

/* Whose first ATTEMPT is committed, to a region that isn't active: until it is proved undone, or a
 * switch is committed, a late request of it may still make a primary there. */
struct promotion {
    bool open;
    uint64_t epoch;
    uint32_t step, to;
    uint64_t excused_until_us; /* a person has let go of the wait for the old region's lease */
};

/* To what an open execution gives way, since it holds up nothing: a switchover that is being
 * prepared, or a move that only raises capacity behind its switch. */
enum yielding { YIELDS_TO_NONE, YIELDS_TO_FAILOVER, YIELDS_TO_ALL };

/* Of one capacity in one region. */
struct judged_copies {
    uint32_t most_ready;      /* that any node was told of since the last execution was opened */
    uint64_t raised_epoch[2]; /* the last whose raise has landed; and that of its autoscaler */
};

/* The book of a service's early raises. */
struct judged_early_raise {
    uint32_t regions;                     /* the standbys that are still raised */
    uint32_t copies[JUDGED_CAPACITY_MAX]; /* what the last entry asked for */
    uint64_t spec_index;                  /* the spec at that entry */
    uint64_t entry_index[WORLD_SERVING_MAX],
        entry_us[WORLD_SERVING_MAX];        /* each one's last entry */
    uint64_t allowed_us[WORLD_SERVING_MAX]; /* since when it could be raised; 0: it can't */
};

/* The book of a service's automatic moves. Times are committed time. */
struct judged_pace {
    uint64_t counted_ms[MOVE_END_KEPT_MAX];      /* of the moves that `max_moves` counts, a ring */
    uint64_t false_alarms_ms[MOVE_END_KEPT_MAX]; /* a ring */
    uint32_t count, false_alarm_count;
    uint64_t cooled_ms; /* from which `cooldown` counts; 0: never */
    bool is_suspected;  /* of being down */
    /* The last execution, as the last command left it: */
    uint64_t index;
    bool is_open, is_automatic, is_move;
    uint64_t fruitless_ms[2]; /* when the last fruitless cut-overs ended, newest first; 0: never */
    bool may_be_fruitless;    /* the open move has begun its cut-over, and hasn't moved the users */
    bool is_exempt;           /* it, or the move that it replaces, was decided beyond the bounds */
    bool was_exempt;          /* likewise, the last move that moved the users */
    uint64_t arrived_us;      /* when the users last moved */
    bool is_by_latch;         /* the latch has moved them, so they needed longer to arrive */
    bool has_answered; /* their region has been voted alive since, and a leader has seen it */
};

/* A service's last execution and its users, as the last command left them. */
struct judged_move {
    uint32_t users; /* the region to which Noctua has last sent them */
    uint32_t active, to;
    bool has_evidence;         /* DECIDE began it, or a move that it replaces */
    bool has_left_dead_region; /* it has switched, and the users' region is dead */
    bool is_replaceable, has_switched, is_move;
    bool awaits_databases;    /* its step `writable` is open */
    bool has_lapsed_takeover; /* it replaced another move, and then lapsed */
};

/* A service's history, as the log tells it. */
struct judged_service {
    uint64_t repairs_us[4]; /* when its last automatic repairs began, newest first; 0: fewer did */
    uint64_t suspect_index, suspect_us; /* the last suspicion, and when it was applied first */
    uint64_t decide_leader_term;
    uint64_t decided_us; /* when a leader last proposed a DECIDE or a TURN */
    uint64_t last_epoch;
    uint64_t lost_lease_ms;             /* the longest lease that may be held, until a recovery */
    uint64_t switched_epoch;            /* newest one that has switched, all debts settled before */
    struct fence latch_debts[DEBT_MAX]; /* the open debts at the latch */
    uint32_t latch_debt_count;
    /* For each target, the incarnation whose adoption switched without its fence there; else 0. */
    uint64_t unfenced[WORLD_TARGET_MAX];
    uint64_t opened_index, opened_epoch; /* of the last execution: its entry */
    uint64_t opened_us;                  /* when it was first seen */
    bool opened_at_users; /* the users were in its destination when the execution opened */
    enum step_phase phases[STEP_MAX]; /* of its steps, as the last command left them */
    uint64_t open_index;              /* it, while it is open; else 0 */
    struct {                          /* it, as the last command left it */
        enum yielding yielding;
        enum execution_kind kind;
        bool automatic;
        bool gives_way_to_noctua, gives_way_to_person; /* to their failovers */
        bool only_dns;                                 /* all else has ended, or raises capacity */
    } open;
    struct judged_copies copies[JUDGED_CAPACITY_MAX][WORLD_SERVING_MAX];
    uint64_t asked_us[WORLD_SERVING_MAX]; /* when a move first asked the standby for copies; 0: none
                                             has */
    uint64_t approved_epoch; /* the last one that a person approved of, and its region */
    uint32_t approved_to;
    uint64_t approved_index; /* the last suspicion that a person approved of */
    uint64_t needs[STEP_MAX];
    bool goes_on[STEP_MAX]; /* continue, whatever becomes of it */
    struct promotion promotion;
    bool left_open; /* by the last execution that might touch the records: they may say anything */
    struct judged_pace pace;
    struct judged_move move;
    struct judged_early_raise early_raise;
    uint64_t voted_down_us[WORLD_SERVING_MAX]; /* first since it was voted alive; 0: it wasn't */
    /* By Noctua's own standing: the committed time of the first TICK at which the region was
     * failing, or 0, and whether the region is dead. */
    uint64_t failing_ms[WORLD_SERVING_MAX];
    bool stood_dead[WORLD_SERVING_MAX];
    bool stood_down[WORLD_SERVING_MAX]; /* by Noctua's own standing, after the last command */
    bool has_open_request;              /* for records or the latch, likewise */
    struct active_since {
        uint64_t index;
        uint32_t active;
    } *actives; /* in order; what endpoints may say */
    uint32_t active_count, active_room;
};

/* A step that changes who is in the replica set, once it has an ATTEMPT. */
struct set_step {
    char eid[EID_SIZE];
    enum step_kind kind;
    bool automatic, carried_out;
    bool given_up; /* force: it ended, and nobody knows what came of it */
    uint32_t host_count;
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE]; /* that a person has named */
};

/* A run of a runbook, as the last command left it. */
struct judged_run {
    uint64_t number; /* 0: none */
    uint64_t steps_hash;
    uint32_t step;
    uint64_t started_us;       /* that step; 0: a node that began has read of it */
    enum run_step_phase phase; /* likewise */
    char id[EID_SIZE];         /* likewise */
    char runbook[NAME_SIZE];
    bool has_failed;   /* likewise: its leader has said so */
    bool may_give_way; /* it waits for a person */
    bool ended;
};

struct judged {
    struct seen_state *seen; /* by index */
    uint64_t seen_room;
    struct looked_at looked_at[SIM_NODE_MAX];
    struct log_entry *log; /* by index in the log */
    uint64_t log_room;
    uint64_t committed; /* in the log, as far as anybody has applied */
    uint64_t last_index, last_time_ms;
    uint64_t recovered_index;           /* of RECOVER; 0: there was none */
    uint64_t evidence_since_us;         /* the last LEADER or TICK was applied first */
    uint64_t rejoined_us[SIM_NODE_MAX]; /* likewise: the last LEADER, or EXPIRE of that node */
    struct applied_entry entry;
    struct override overrides[OVERRIDE_MAX]; /* in force, by the commands of the log */
    uint32_t override_count;
    struct judged_service services[SERVICE_MAX];
    struct eids attempted, closed, refused, done;
    struct eids raised, lowered;                       /* of capacity: steps that have an ATTEMPT */
    struct judged_run runs[RUN_MAX];                   /* by place in the state */
    uint64_t slots_ms[WORLD_SERVICE_MAX][RUNBOOK_MAX]; /* dealt with last; 0: none */
    uint64_t begun_ms[WORLD_SERVICE_MAX][RUNBOOK_MAX]; /* the last that began a run */
    uint64_t slots_begun, slots_missed;
    /* What a majority of the members' clocks has shown, and that of the previous members. */
    struct {
        uint64_t nodes_index, now_ms, before_ms, changed_us;
    } clocks;
    struct eids run_steps;                  /* that have started, by the log */
    uint64_t served_us[WORLD_SERVICE_MAX];  /* users of that service, last */
    uint64_t hindered_us[WORLD_REGION_MAX]; /* a cluster's API last failed, or said that no more
                                             * copies come */
    struct change changes[CHANGE_KEPT_MAX];
    uint32_t change_count;
    bool change_missed;                          /* there may be one behind the last of these */
    bool must_grant[SIM_NODE_MAX][SIM_NODE_MAX]; /* a node, its vote to the other that has asked */
    struct leader_of_term terms[TERM_KEPT_MAX];
    uint32_t term_count;
    struct spoken spoken[SIM_NODE_MAX];
    struct given_routes given[SIM_NODE_MAX];
    /* until when who asks that node may think that the region holds the lease */
    uint64_t held_until_us[WORLD_SERVICE_MAX][SIM_NODE_MAX][WORLD_SERVING_MAX];
    uint8_t clients[CLIENT_KEPT_MAX][16];
    uint32_t client_count;
    uint64_t answered_index; /* the highest that a person was told of */
    struct fence_effect effects[EFFECT_MAX];
    uint32_t effect_count;
    struct dns_step dns_steps[EFFECT_MAX];
    uint32_t dns_step_count;
    struct chain chains[WORLD_TARGET_MAX][SERVICE_MAX];
    uint64_t decisions;
    bool set_went_back; /* a forced config came after a later epoch's, or was undone */
    struct set_step set_steps[SET_STEP_MAX];
    uint32_t set_step_count;
};

/* FNV-1a, 64 bits; goes on from `hash`. */
#define JUDGED_HASH_START UINT64_C(0xcbf29ce484222325)
uint64_t judged_mix(uint64_t hash, const void *bytes, size_t size_bytes);

bool judged_has_eid(const struct eids *set, const char *eid);
void judged_add_eid(struct eids *set, const char *eid);
/* It stands at the target, or did. */
bool judged_has_landed(const struct judged *judged, const char *eid);

static inline bool judged_is_begun(const struct step *step) {
    return step->phase != STEP_WAITING && step->phase != STEP_REFUSED &&
           step->phase != STEP_RELEASED;
}

/* It undoes or redirects the move before it. */
static inline bool judged_is_turn(const struct execution *execution) {
    return execution->turn == TURN_UNDO || execution->turn == TURN_REDIRECT;
}

/* order.c: of a plan that has just been opened; and after each command. */
void judge_plan(struct judged_service *kept, const struct execution *execution);
void judge_order(struct sim *sim, const struct execution *execution, uint32_t service);

/* decisions.c: after each command. */
void judge_decision(struct sim *sim, const struct state *state, uint32_t service);
void judge_begin(struct sim *sim, const struct state *state, uint32_t service);

/* order.c: after each command. */
void judge_debts(struct sim *sim, const struct state *state, uint32_t service);

/* moves.c: after each command; the first before judge_decision(), the others after it. */
void judge_note_standings(struct sim *sim, const struct state *state, uint32_t service);
void judge_note_replaced(struct sim *sim, const struct state *state, uint32_t service);
void judge_note_move(struct sim *sim, const struct state *state, uint32_t service);
/* A TURN has just opened a move. */
void judge_turn(struct sim *sim, const struct state *state, uint32_t service);
/* An attempt at records or the latch has just been committed. */
void judge_records_attempt(struct sim *sim, const struct state *state, uint32_t service);
/* Whether the step has sent the users to the execution's destination. */
/* Noctua has just done what needs a dead region. */
void judge_is_dead(struct sim *sim, const struct state *state, uint32_t service, uint32_t region,
                   const char *action);

/* pace.c: at a decision; and after each command. */
void judge_pace(struct sim *sim, const struct state *state, uint32_t service);
void judge_note_pace(struct sim *sim, const struct state *state, uint32_t service,
                     const struct command *command);
/* The users have just moved; their region is voted alive. */
void judge_pace_arrival(struct sim *sim, const struct state *state, uint32_t service);
void judge_pace_answer(struct sim *sim, const struct state *state, uint32_t service);
/* After each command, when the books are up to date. */
void judge_gates_of_pace(struct sim *sim, const struct state *state, uint32_t service);
/* Whether fruitless cut-overs forbid another one now. */
bool judged_is_bounded(const struct judged *judged, const struct state *state, uint32_t service);
bool judged_has_used_moves(const struct judged *judged, const struct state *state,
                           uint32_t service);
bool judged_is_of_cut_over(enum step_kind kind);
bool judged_has_cut_over(const struct execution *execution);
bool judged_may_have_promoted(const struct service *service);

/* effects.c: after each command. */
/* Notes the open debts at the latch. Their requests may arrive after a later switch, but must not
 * defeat the later move's own step at the latch. */
void judge_latch_debts(struct sim *sim, const struct state *state, uint32_t s);
void judge_dns_step(struct sim *sim, const struct state *state, uint32_t s, uint32_t i);
/* The chain of fences there begins anew. */
void judge_chain_ends(struct sim *sim, uint32_t place, const char *service);
/* It has landed by somebody else's hand: nothing is claimed of how often. */
void judge_carried(struct sim *sim, uint32_t place, const char *fence, const char *eid);

/* capacity.c: after each command */
void judge_capacity(struct sim *sim, const struct state *state, uint32_t service);
enum yielding judged_yielding(const struct execution *execution);

/* runs.c: after each command that is applied for the first time; NULL: it isn't known. */
void judge_runs(struct sim *sim, const struct state *state, const struct command *command);
/* The open run of `before_switch` of the service's move; NULL: there is none. */
const struct run *judged_find_run_of_move(const struct state *state, uint32_t service);
bool judged_is_of_run(const char *id);
/* False, and why: one goes on for longer than it may, and waits for nobody. */
bool judge_runs_are_over(const struct sim *sim, const struct state *state, struct error *why);

/* slots.c: likewise. */
void judge_slots(struct sim *sim, const struct state *state, const struct command *command);
/* False, and why: a schedule is behind, and nothing holds it back. */
bool judge_slots_are_dealt_with(const struct sim *sim, const struct state *state,
                                struct error *why);

/* set.c */
void judge_set_decision(struct sim *sim, const struct state *state, uint32_t service);
void judge_set_switch(struct sim *sim, const struct state *state, uint32_t service);
/* An ATTEMPT has been applied. */
void judge_attempt(struct sim *sim, const struct state *state, const struct command *command);
/* After each command. */
void judge_promotion_goes_on(struct sim *sim, const struct state *state);
/* A move has just been opened. */
void judge_set_opened(struct sim *sim, const struct state *state, uint32_t service);
/* After each command: a step that may be one of the set's members. */
void judge_set_step(struct sim *sim, const struct state *state, uint32_t s, uint32_t i);
/* False, and why: something is missing, or the primary isn't where the service is. */
bool judge_set_is_well(struct sim *sim, const struct service *service, struct error *why);

/* overrides.c: the command that was just applied for the first time; NULL: it isn't known. */
const struct command *judged_applied_command(struct judged *judged, const struct sim_node *node,
                                             const struct state *state);
/* After each. */
void judge_overrides(const struct sim_node *node, const struct state *state);
/* What the group says of the command that was just applied; NULL: nothing of that kind. */
const struct event *judged_find_event(const struct state *state, enum event_kind kind);
/* Something forbids the service's execution to be decided on, or to begin. */
bool judged_is_forbidden(const struct judged *judged, const struct state *state,
                         const struct service *service);
/* The commands of an entry as nodes write them (well-formed), until they are forgotten. */
void judged_read_entry(const void *entry, size_t entry_bytes, struct applied_entry *ret);
void judged_forget_entry(struct applied_entry *entry);

/* judge.c: the highest time that the clocks of a majority have ever shown. */
uint64_t judged_majority_clock_ms(struct sim *sim, const struct state *state);
/* A node may have got where it is by a snapshot, or have started there. */
void judge_restored(struct sim_node *node);

/* lease.c: the service has another active region. */
void judge_switch(struct sim *sim, uint32_t service, uint32_t active);
/* After each command: what becomes of a promotion. */
void judge_promotion(struct sim *sim, const struct state *state, uint32_t service);
/* Who polls the node at that place is told that the region holds the service's lease for so long.
 */
void judge_lease(struct sim *sim, uint32_t service, uint32_t place, uint32_t region,
                 uint64_t left_ms);
/* group.c: the entry of the log whose command was just applied. */
void judge_entry(struct sim_node *node);
/* That entry, as the node's disk has it; NULL: it hasn't. */
const struct disk_entry *judged_applied_entry(const struct sim_node *node, uint64_t *ret_index);

/* capacity.c: how many nodes see the region alive, by their committed opinions */
uint32_t judged_count_witnesses(const struct state *state, uint32_t s, uint32_t region);

/* early_raise.c */
void judge_early_raise(struct sim *sim, const struct state *state, uint32_t s);

/* repairs.c */
void judge_repair(struct sim *sim, const struct state *state, uint32_t s);

#endif
