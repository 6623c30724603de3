/* A service whose regions fail and recover while it moves, for the tests of core/move.h. The
 * service always has a lease and one zone. A test has one group at a time. */
#ifndef TEST_CORE_PLAY_H
#define TEST_CORE_PLAY_H

#include "core/lease.h"
#include "core/move.h"
#include "core/schedule.h"
#include "core_test.h"

#define CONFIRM_S 30
#define COOLDOWN_S 1800
#define RUNBOOK_TIMEOUT_MS 60000

/* Regions that serve only with WITH_MORE_REGIONS. They have no nodes. */
#define NORTH 3
#define SOUTH 4

enum play_feature {
    WITH_COPIES = 1,  /* capacity, with warm standbys */
    WITH_COLD = 2,    /* capacity, with cold standbys */
    WITH_RUNBOOK = 4, /* `before_switch` is the runbook "prepare", of two programs */
    WITH_SET = 8,     /* a replica set, whose facts play_facts() has */
    WITH_LATCH = 16,
    WITH_MORE_REGIONS = 32
};

/* Closes the last group, and opens one whose service is active in the east. All is well. */
struct group *play_open(uint32_t features);
int play_teardown(void **state);
#define PLAY NULL, play_teardown

struct mongo_facts *play_facts(void);
/* A copy of the group's spec. It is valid until the next call. */
struct spec *play_spec(const struct group *group);

/* --- the world --- */

/* Every node's opinion of the region is committed, and the nodes report it from now on. */
void play_vote(struct group *group, uint32_t region, enum opinion_value value);
void play_errors(struct group *group, uint32_t region, enum opinion_errors errors, bool is_better);
/* A TICK now, and another one so much later. The leader proposes nothing else. */
void play_wait(struct group *group, uint32_t seconds);
/* The region goes down, or comes back, and `confirm` passes as in play_wait(). */
void play_kill(struct group *group, uint32_t region);
void play_revive(struct group *group, uint32_t region);
/* Time passes, and the leader proposes whatever its policy wants. No step is carried out. Returns
 * whether an operation was opened, and then returns at once. */
bool play_lead(struct group *group, uint32_t seconds);

/* --- moves --- */

/* The active region dies, or has too many errors while the west is better, and the leader decides a
 * failover. The move's first step is started. */
void play_failover(struct group *group);
void play_failover_for_errors(struct group *group);
void play_order(struct group *group, enum execution_kind kind, uint32_t to);
/* A TURN with the right plan, not applied. */
struct command *play_new_turn(struct group *group, uint32_t to);
enum core_error play_turn(struct group *group, uint32_t to);
/* Ends a pause, a veto or a maintenance. */
void play_lift(struct group *group, enum override_kind kind, const char *region);

const struct step *play_step(const struct group *group, enum step_kind kind);
uint32_t play_place_of(const struct group *group, enum step_kind kind);
/* Starts a step that has no fence, out of the plan's order. */
enum core_error play_start(struct group *group, enum step_kind kind);
enum core_error play_end(struct group *group, enum step_kind kind, enum step_phase outcome);
/* Applies the move's next command. Here and below, the leader's rule is asked before each. */
void play_next(struct group *group);
/* Carries the move and its runbook out until a step of that kind is next, and asserts that it is.
 */
void play_until(struct group *group, enum step_kind kind);
/* The same, until the step has its first ATTEMPT. */
void play_until_sent(struct group *group, enum step_kind kind);
/* Carries out all that can be carried out. */
void play_on(struct group *group);
/* Carries the move out until its runbook has begun, which may promote the destination. */
const struct run *play_begin_run(struct group *group);

/* An entry about the run's current step, whose program runs on the node in the eu. */
enum core_error play_run_step(struct group *group, const struct run *run,
                              enum run_step_phase phase);
/* The current step starts, and ends in this way. */
void play_program(struct group *group, const struct run *run, enum run_step_phase end);
void play_finish_run(struct group *group, const struct run *run);

/* --- turns --- */

/* A switchover has begun its runbook, and then the west has died. */
struct group *play_open_due_undo(uint32_t features);
/* The east is dead, a failover has come as far as its switch, and then the west has died. */
struct group *play_open_due_redirection(uint32_t features);
/* Neither apply nor the leader gives the move up, however long it waits. */
void play_assert_waits(struct group *group);
/* The leader proposes this TURN when its patience is over, and apply takes it. */
void play_assert_turns(struct group *group, enum execution_turn turn, uint32_t to);
/* The move can be carried out. Then the region has the users and the lease, and nothing is owed. */
void play_assert_arrives(struct group *group, uint32_t region);

#endif
