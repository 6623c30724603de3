/* The judge for users. It watches every world by the world's true state (truth.h).
 * README.md has its four rules.
 *
 *   users.c        rules 2 and 3: what users lack for too long, and which limits excuse that
 *   users_moves.c  rules 1 and 4: what Noctua does to users
 *   users_table.c  the counts of what the judge has seen and excused */
#ifndef SIM_JUDGE_USERS_H
#define SIM_JUDGE_USERS_H

#include "core/command.h"
#include "core/state.h"
#include "judge.h"

#define NOT_EDITED (NONE_INDEX - 1)

/* X(NAME, "word"): the limits in docs/reference/limits.md that the judge accepts. */
#define USERS_EXCUSE_TABLE(X)                                                                      \
    X(VOTES_MISSING, "votes-missing")                                                              \
    X(CLOCKS_JUMPED, "clocks-jumped")                                                              \
    X(CHECK_SKIPPED, "check-skipped")                                                              \
    X(ORDERED, "ordered-move")                                                                     \
    X(COMES_AND_GOES, "comes-and-goes")                                                            \
    X(FOREIGN_RECORDS, "foreign-records")                                                          \
    X(ZONE_UNREAD, "zone-unread")                                                                  \
    X(RELEASED_RECORDS, "released-records")                                                        \
    X(RUNBOOK_FAILED, "runbook-failed")                                                            \
    X(SILENT_PROGRAM, "silent-program")                                                            \
    X(SPLIT_CONFIG, "split-config")                                                                \
    X(PRIMARY_TAKEN, "primary-taken-back")                                                         \
    X(OLD_SIDE, "followed-old-side")                                                               \
    X(SLOW_MEMBERS, "slow-members")

enum users_excuse {
#define X(name, word) EXCUSE_##name,
    USERS_EXCUSE_TABLE(X)
#undef X
        EXCUSE_COUNT
};

/* X(NAME, "word"): what the judge has seen. A judge that sees nothing finds nothing. */
#define USERS_SIGHT_TABLE(X)                                                                       \
    X(DECISION, "decision")                                                                        \
    X(BY_ERRORS, "decision-by-errors")                                                             \
    X(SWITCH, "switch")                                                                            \
    X(ENDED, "move-ended")                                                                         \
    X(UNDONE, "move-undone")                                                                       \
    X(REDIRECTED, "move-redirected")                                                               \
    X(GAVE_WAY, "move-gave-way")                                                                   \
    X(REPAIR, "automatic-repair")                                                                  \
    X(HELP, "paged-for-help")                                                                      \
    X(STORE_PAGED, "store-paged")

enum users_sight {
#define X(name, word) SIGHT_##name,
    USERS_SIGHT_TABLE(X)
#undef X
        SIGHT_COUNT
};

struct users_counts {
    uint64_t excuses[EXCUSE_COUNT], sights[SIGHT_COUNT];
};

/* A service's open or last execution, as the last command left it. */
struct users_move {
    uint64_t index; /* of the entry that opened it; 0: the judge has seen none */
    uint64_t opened_us;
    bool is_open, has_switched;
    uint64_t begun;                 /* bits of its steps */
    uint32_t attempts[STEP_MAX];    /* of its steps */
    uint64_t run_us;                /* for which its runbook has worked since it was last begun */
    uint64_t run_begun_us, held_us; /* that runbook; for how long pauses have held it */
    uint32_t idle_step;             /* that waits without a reason; NONE_INDEX: none does */
    uint64_t idle_us;               /* for which that step has waited so */
    uint64_t run_idle_us;           /* likewise, a step of its runbook */
    uint64_t withheld_us; /* for which its preparation has kept the lease from a living region */
};

/* What the judge remembers of a service. A time of 0 means "never" or "not now". */
struct users_service {
    struct users_move move;
    uint64_t unserved_us; /* since when */
    uint64_t well_us,
        well_index; /* when the checks could last see it well, and the log's index then */
    uint64_t unwell_us;
    uint64_t turned_us;             /* Noctua gave a move up, and nobody has been paged yet */
    uint64_t progress, progress_us; /* a digest of its move, and when that changed last */
    uint64_t help_us;               /* a page that asks for help was open */
    uint64_t paged_us;              /* likewise, even if the cause of that page had ended */
    uint64_t hindered_us;           /* Noctua could not, or was not allowed to, move it */
    uint64_t looked_dead_us[WORLD_SERVING_MAX]; /* when two observers last voted it down */
    uint64_t barren_us[WORLD_SERVING_MAX];      /* the region could not have started it */
    uint64_t store_us;                          /* its store was as it should be, or paged */
    uint32_t regions[WORLD_ZONE_MAX];           /* that DNS named at the last look */
    uint32_t edited[WORLD_ZONE_MAX]; /* the region that somebody else wrote there; NOT_EDITED:
                                        Noctua has written since */
    /* Since that edit: for how long the leader could read the zone, and whether it ever couldn't.
     */
    uint64_t readable_us[WORLD_ZONE_MAX];
    bool was_unreadable[WORLD_ZONE_MAX];
    bool was_latch_silent[WORLD_ZONE_MAX]; /* the region of the latch's bucket was down meanwhile */
    uint32_t in_doubt; /* bits of the regions in which Noctua holds that a store may be writable */
    bool is_left_to_people; /* a person, or a target's refusal, has ended its last move halfway */
    bool is_store_paged;
};

struct sim_users {
    struct users_service services[WORLD_SERVICE_MAX];
    uint64_t expired_us[SIM_NODE_MAX]; /* when the group last held the node to be silent */
    uint64_t at_rest_us;               /* when no service last moved, or the leader changed */
    uint64_t leader_index;
    struct users_counts counts;
};

/* --- users.c --- */

/* Judges from now on. */
void judge_users_begin(struct sim *sim);
/* Whether there is no more to see while the world stays as it is: users are served, or people have
 * been asked for help and Noctua can do nothing by itself. */
bool judge_users_are_settled(struct sim *sim);
/* A person has said no during the present outage, and so knows of it. That silences no alarm of a
 * move that is under way. */
bool judge_users_is_declined(const struct sim *sim, const struct state *state, uint32_t service);
/* For how long the region has been alive. One that fails in part may look dead by chance. */
uint64_t judge_users_alive_us(const struct sim *sim, uint32_t service, uint32_t region);

/* --- users_table.c --- */

void judge_users_excuse(struct sim *sim, uint32_t service, enum users_excuse excuse);
void judge_users_add_counts(struct users_counts *sum, const struct users_counts *part);
void judge_users_print(const struct users_counts *counts);

/* --- users_moves.c --- */

/* After each command that is applied for the first time. */
void judge_users_applied(struct sim *sim, const struct state *state, uint32_t service);
/* At each look; look_us has passed since the last one. */
void judge_users_look_at_move(struct sim *sim, const struct state *state, uint32_t service,
                              uint64_t look_us);
/* The leader has ended the run of a move for its time-out. */
void judge_users_run_lapsed(struct sim *sim, const struct state *state, const struct run *run);
/* The leader has committed the start of a step of the run. */
void judge_users_run_step(struct sim *sim, const struct state *state, const struct run *run);
/* A program of the runbook `before_switch` starts while another one, of `since_us`, runs on that
 * node. */
void judge_users_overlap(struct sim_node *node, uint32_t service, const char *id,
                         uint64_t since_us);

/* --- for other judges, too --- */

bool judged_is_open_step(const struct execution *execution, enum step_kind kind);
bool judged_has_switched(const struct execution *execution);
/* Whether three regions have nodes. With fewer, no region can be suspected. */
bool judged_has_three_regions(const struct state *state);

#endif
