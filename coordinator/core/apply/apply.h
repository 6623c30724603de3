/* What the files of state_apply share. Each apply_*() validates everything before it changes
 * anything. */
#ifndef CORE_APPLY_H
#define CORE_APPLY_H

#include "core/command.h"
#include "core/policy.h"
#include "core/state.h"

struct apply {
    struct state *state;
    const struct command *command;
    uint64_t index;
};

/* facts.c */
enum core_error apply_nodes(struct apply *a);
enum core_error apply_leader(struct apply *a);
enum core_error apply_feature(struct apply *a);
enum core_error apply_opinion(struct apply *a);
enum core_error apply_expire(struct apply *a);
enum core_error apply_tick(struct apply *a);
enum core_error apply_suspect(struct apply *a);
enum core_error apply_note(struct apply *a);
enum core_error apply_halt(struct apply *a);
/* Stops automation, and ends what it decided and hasn't begun. No-op when it is stopped already. */
void automation_halt(struct apply *a);
/* Ends the window of a service; `why` is an event's detail. No-op when none is open. */
void unsuspect(struct apply *a, uint32_t service, const char *why);

/* decide.c */
enum core_error apply_decide(struct apply *a);
enum core_error apply_move(struct apply *a);
enum core_error move_open(struct apply *a, const struct command_move *c,
                          const struct command_origin *by);
enum core_error apply_lapse(struct apply *a);
/* Takes the place of the service's last execution. The caller has checked everything. */
struct execution *open_execution(struct apply *a, uint32_t service, uint32_t to,
                                 enum execution_kind kind, uint64_t epoch, const struct plan *plan);
/* Ends an execution that has not begun. */
void lapse(struct apply *a, uint32_t service, const char *why);

/* What holds back any move, unless an operator skipped it by name. */
enum core_error check_overrides(const struct state *state, uint32_t service, uint32_t to,
                                uint32_t skip);

/* Whether the gates that the leader has read for a DECIDE or a TURN pass, and the replica set
 * allows an automatic promotion. */
bool leaders_gates_pass(const struct state *state, const struct command_decide *c);

/* The gates that hold an operator's move too, unless skipped by name (overrides apart). */
bool operator_gates_pass(const struct state *state, uint32_t service, uint32_t to, uint32_t skip);

/* step.c */
enum core_error apply_intent(struct apply *a);
enum core_error apply_attempt(struct apply *a);
enum core_error apply_accepted(struct apply *a);
enum core_error apply_closing(struct apply *a);
enum core_error apply_outcome(struct apply *a);
enum core_error apply_switch(struct apply *a);
void step_end(struct apply *a, struct step *step, enum step_phase phase);
/* Ends what can't go on any more, and the execution when all steps have ended. */
void execution_settle(struct apply *a, uint32_t service);

/* Ends the open execution at once; its sent steps become debts. No-op without one. */
void execution_give_way(struct apply *a, uint32_t service, enum move_ending ending);

/* Records that Noctua gives the open execution up. */
void execution_note_withdrawal(struct apply *a, uint32_t service, const char *why);
/* The same, and cancels the execution, which must have begun. */
void execution_withdraw(struct apply *a, uint32_t service, const char *why);

/* repair.c */
enum core_error apply_repair(struct apply *a);
/* After each entry: withdraws the automatic repairs whose conditions no longer hold. */
void repairs_withdraw(struct apply *a);

/* turn.c */
enum core_error apply_turn(struct apply *a);
/* A person allows the TURN that waits. */
enum core_error turn_approve(struct apply *a, uint32_t service, uint32_t to);
/* After a TICK: ends the service's open move, if that is its way out. */
void move_note_time(struct apply *a, uint32_t service);

/* capacity.c */
enum core_error apply_peak(struct apply *a);
enum core_error apply_roster(struct apply *a);

/* verdict/standing.c: after the opinions of a region have changed; after a move with stages was
 * opened; after a TICK, with the time that the clocks of a majority have reached. */
void standing_note_votes(struct state *state, uint32_t service, uint32_t region);
void standing_note_move(struct state *state, uint32_t service);
void standing_note_time(struct state *state, uint32_t service, uint64_t clocks_ms);

/* A request to step up, or a forced config, may still be under way; and where the config prefers
 * the target, the set moves its primary there by itself. */
bool step_may_promote(const struct step *step);

/* ledger.c: after each accepted command. known_events: state->event_count before the command. */
void ledger_follow(struct apply *a, uint64_t known_events);

/* message.c */
enum core_error apply_told(struct apply *a);

/* run_places.c */
/* A free place, that of an ended run, or that of a run which waits for a person and has to end for
 * the new one. NONE_INDEX: there is none. */
uint32_t run_find_place(const struct state *state, const struct spec_runbook *runbook,
                        bool by_schedule);

/* For a run of `before_switch`, which always gets a place: if need be, that of a run at work. */
uint32_t run_find_place_for_move(const struct state *state, const struct spec_runbook *runbook);

/* runs.c */
enum core_error apply_run(struct apply *a);
enum core_error apply_run_choice(struct apply *a);
enum core_error apply_run_step(struct apply *a);
/* Why the runbook can't be started now; a schedule waits for more than a person does. */
enum core_error run_refusal(const struct state *state, uint32_t service, uint32_t runbook,
                            bool by_schedule);
/* The service serves elsewhere now, or is managed no more: of its open runs, those by people ask,
 * and others stop. */
void runs_note_move(struct apply *a, uint32_t service);
/* The service's execution has ended: so has the run's step that opened it. */
void runs_note_end(struct apply *a, uint32_t service);
/* Before a new spec is taken over: ends the runs whose targets it changes. */
void runs_note_spec(struct apply *a, const struct spec *spec);

/* run_slots.c */
enum core_error apply_slot(struct apply *a);
/* After a switch that has changed or released the service's region: notes which `after` is due. */
void slots_note_move(struct apply *a, uint32_t service);

/* before_switch.c */
/* The step's INTENT is being applied: its run begins. */
void before_switch_begin(struct apply *a, uint32_t service, struct step *step);
/* Aborts the run if a person has ended its step. */
void before_switch_note_step(struct apply *a, uint32_t service);
/* Any run has ended. If it is a move's, its step ends too, unless the step has ended first. */
void before_switch_note_run(struct apply *a, const struct run *run);
/* The current step of any run has started, or its node has reported the program's end. */
void before_switch_note_start(struct apply *a, const struct run *run);
void before_switch_note_report(struct apply *a, const struct run *run);
/* SWITCH is being applied, and the active region is about to change. */
void before_switch_note_switch(struct apply *a, uint32_t service);
/* After each entry: stops the time-out of runs that a pause holds, and lets it go on. */
void before_switch_follow_pauses(struct apply *a);
/* NOCTUA_FROM of a run of the runbook for `to`; NONE_INDEX: the state remembers no region. */
uint32_t before_switch_from(const struct service *service, uint32_t to);

/* people.c */
enum core_error apply_spec(struct apply *a);
enum core_error apply_override(struct apply *a);
enum core_error apply_override_end(struct apply *a);
enum core_error apply_approve(struct apply *a);
enum core_error apply_reject(struct apply *a);
enum core_error apply_cancel(struct apply *a);
enum core_error apply_release(struct apply *a);
enum core_error apply_resume_automation(struct apply *a);
/* The step is given up, but what it sent may still land. CORE_LIMIT. */
enum core_error debt_add(struct apply *a, uint32_t service, uint32_t step_index);
/* The caller has checked everything, and that there is room. */
struct override *override_add(struct apply *a, const struct command_override *c);
/* Ends the one that was added at that index. No-op when it is gone. */
void override_drop(struct apply *a, uint64_t index);

/* spec.c: takes the command's spec over, with every service's state moved to its new place.
 */
void state_take_spec(struct state *state, const struct spec *spec);

/* A new event at the end of the ring, dated and numbered; the caller fills in the rest. */
struct event *event_add(struct apply *a, enum event_kind kind);
struct event *event_add_service(struct apply *a, enum event_kind kind, uint32_t service);
/* A row of history from the service's execution. */
void move_add(struct apply *a, uint32_t service);
/* One more step of the plan that the row tells. */
void move_name_step(struct move *move, const char *name);

/* For people's commands about one service: it exists, its owner is the actor's. */
enum core_error find_owned_service(const struct apply *a, const char *name, uint32_t *ret_service);
enum core_error find_service_of(const struct state *state, const struct command_origin *by,
                                const char *name, uint32_t *ret_service);

const char *region_name(const struct state *state, uint32_t region);

/* last_move_end_ms of a move that ended since the last TICK and had none while it ran: the next
 * TICK puts its own time there. Until then the cooldown holds. */
#define MOVE_END_UNTIMED_MS TIME_MAX_MS

/* 0 says "never" where times are kept. */
static inline uint64_t time_or_one(const struct state *state) {
    return state->time_ms > 0 ? state->time_ms : 1;
}

static inline uint32_t majority(uint32_t count) {
    return count / 2 + 1;
}

#endif
