/* The functions that the files behind state_apply share. The subheadings name the file that defines
 * each group.
 *
 * There is one apply_*() function for each kind of log entry (core/commands.def). It validates the
 * whole entry before it changes anything, so a refused entry leaves the state as it was. Entries
 * come from peers and disks: a bad field is a reason to return an error, never to assert. Arguments
 * named `service`, `region` and `to` are indexes into the arrays of the spec. */
#ifndef CORE_APPLY_H
#define CORE_APPLY_H

#include "core/command.h"
#include "core/policy.h"
#include "core/state.h"

/* The log entry that is being applied, and the state that the entry changes. */
struct apply {
    struct state *state;
    const struct command *command;
    uint64_t index; /* of the entry in the log */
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
enum core_error apply_roster(struct apply *a);
/* Stops automation, and lapses the automatic moves that are decided but have not begun. Does
 * nothing if automation is stopped already. */
void automation_halt(struct apply *a);
/* Closes the service's confirm window, and lapses its execution if that has not begun. `why`
 * becomes the detail of the event. Does nothing if no window is open. */
void unsuspect(struct apply *a, uint32_t service, const char *why);

/* decide.c */
enum core_error apply_decide(struct apply *a);
enum core_error apply_move(struct apply *a);
/* Checks and opens an operation that a person, or a step of a runbook, has asked for. */
enum core_error move_open(struct apply *a, const struct command_move *c,
                          const struct command_origin *by);
enum core_error apply_lapse(struct apply *a);
/* Replaces the service's last execution with a new one, and raises the service's epoch. An
 * execution that is still open gives way first. The caller must have checked the request. */
struct execution *open_execution(struct apply *a, uint32_t service, uint32_t to,
                                 enum execution_kind kind, uint64_t epoch, const struct plan *plan);
/* Ends the service's execution as lapsed if it is decided but has not begun, and closes the confirm
 * window with it. Does nothing in any other phase. */
void lapse(struct apply *a, uint32_t service, const char *why);

/* Returns an error if a veto, a pause, or maintenance of the region `to` forbids a move. `skip` has
 * the bits of the gates that an operator has skipped by name. */
enum core_error check_overrides(const struct state *state, uint32_t service, uint32_t to,
                                uint32_t skip);

/* Returns true if all gate readings in a DECIDE or TURN pass, and the entry's view of the replica
 * set allows an automatic promotion. */
bool leaders_gates_pass(const struct state *state, const struct command_decide *c);

/* Checks the gates target_healthy, target_ready (room only) and debts, which also apply to an
 * operator's move unless they are in `skip`. See check_overrides for vetoes and pauses. */
bool operator_gates_pass(const struct state *state, uint32_t service, uint32_t to, uint32_t skip);

/* step.c */
enum core_error apply_intent(struct apply *a);
enum core_error apply_attempt(struct apply *a);
enum core_error apply_accepted(struct apply *a);
enum core_error apply_closing(struct apply *a);
enum core_error apply_outcome(struct apply *a);
enum core_error apply_switch(struct apply *a);
/* Puts the step into its final phase, and frees its blobs. */
void step_end(struct apply *a, struct step *step, enum step_phase phase);
/* Call this after a step has ended or the execution was cancelled. It ends the steps that can no
 * longer start, and ends the execution once all its steps have ended. */
void execution_settle(struct apply *a, uint32_t service);

/* Ends the open execution at once. Steps whose requests may still take effect become debts. Does
 * nothing if no execution is open. */
void execution_give_way(struct apply *a, uint32_t service, enum move_ending ending);

/* Marks the open execution as given up by Noctua, and records the event. The phase doesn't
 * change. */
void execution_note_withdrawal(struct apply *a, uint32_t service, const char *why);
/* Calls execution_note_withdrawal, and then cancels the execution, which must be running. */
void execution_withdraw(struct apply *a, uint32_t service, const char *why);

/* repair.c */
enum core_error apply_repair(struct apply *a);
/* Called after each accepted entry. Withdraws the automatic repairs whose conditions no longer
 * hold. */
void repairs_withdraw(struct apply *a);

/* turn.c */
enum core_error apply_turn(struct apply *a);
/* Records a person's approval to undo or redirect the open move to the region `to`. */
enum core_error turn_approve(struct apply *a, uint32_t service, uint32_t to);
/* Called at each TICK. Ends the service's open move if core/move.h says so (WAY_END), and drops the
 * approval of a TURN once the move's destination is alive again. */
void move_end_if_due(struct apply *a, uint32_t service);

/* capacity.c */
enum core_error apply_peak(struct apply *a);

/* verdict/standing.c */
/* Updates the region's standing after opinions about the region, or the nodes, have changed. */
void standing_note_votes(struct state *state, uint32_t service, uint32_t region);
/* Called when a move with stages was opened. A cold standby that is its destination starts as
 * down. */
void standing_note_move(struct state *state, uint32_t service);
/* Called at each TICK. `clocks_ms` is the time that the clocks of a majority have reached. */
void standing_note_time(struct state *state, uint32_t service, uint64_t clocks_ms);

/* Returns true if the step may have made the destination writable, or may still do so. A request to
 * step up or a forced config may still be under way, a replica set whose config prefers the
 * destination moves its primary there by itself, and `before_switch` may promote any store. Defined
 * in end.c. */
bool step_may_promote(const struct step *step);

/* ledger.c */
/* Updates the ledger after an accepted entry. `known_events` is the value that state->event_count
 * had before the entry. */
void ledger_follow(struct apply *a, uint64_t known_events);

/* message.c */
enum core_error apply_told(struct apply *a);

/* run_table.c */
/* Returns the index in state->runs for a new run: a free slot, the slot of an ended run, or the
 * slot of a run that waits for a person and must end to make room. Returns NONE_INDEX if there is
 * no such slot. */
uint32_t run_find_place(const struct state *state, const struct spec_runbook *runbook,
                        bool by_schedule);

/* Like run_find_place, for a run of `before_switch`. Such a run always gets a slot, if necessary
 * the slot of a run that is still working. */
uint32_t run_find_place_for_move(const struct state *state, const struct spec_runbook *runbook);

/* runs.c */
enum core_error apply_run(struct apply *a);
enum core_error apply_run_choice(struct apply *a);
enum core_error apply_run_step(struct apply *a);
/* Returns the reason why the runbook can't be started now, or CORE_OK. A scheduled run must meet
 * more conditions than a person's run. */
enum core_error run_refusal(const struct state *state, uint32_t service, uint32_t runbook,
                            bool by_schedule);
/* Called when the service has switched to another region, or was released. Its open runs that
 * people started now ask whether to go on, and its scheduled runs stop. */
void runs_note_move(struct apply *a, uint32_t service);
/* Called when the service's execution has ended. If a step of a run opened the execution, that step
 * ends too. */
void runs_note_end(struct apply *a, uint32_t service);
/* Called before a new spec takes effect. Stops the runs whose remaining steps name a region or a
 * capacity that the new spec removes or changes. */
void runs_note_spec(struct apply *a, const struct spec *spec);

/* run_slots.c */
enum core_error apply_slot(struct apply *a);
/* Called after a switch that changed the active region or released the service. Marks the runbooks
 * that are now due because of their key `after`. */
void slots_note_move(struct apply *a, uint32_t service);

/* before_switch.c */
/* Begins the run of the step `before_switch`, while the step's INTENT is applied. */
void before_switch_begin(struct apply *a, uint32_t service, struct step *step);
/* Aborts the run of `before_switch` if the move's step has ended without it. */
void before_switch_note_step(struct apply *a, uint32_t service);
/* Called when any run has ended. If the run belongs to a move, the move's step ends too, unless it
 * has ended already. */
void before_switch_note_run(struct apply *a, const struct run *run);
/* Called when the current step of any run has started, and when the step's node has reported the
 * end of its program, respectively. */
void before_switch_note_start(struct apply *a, const struct run *run);
void before_switch_note_report(struct apply *a, const struct run *run);
/* Called while SWITCH is applied, just before the active region changes. */
void before_switch_note_switch(struct apply *a, uint32_t service);
/* Called after each accepted entry. Suspends the timeout of each run of `before_switch` that a
 * pause holds, and resumes the timeout when the pause is over. */
void before_switch_follow_pauses(struct apply *a);
/* Returns the region for NOCTUA_FROM in a run that prepares the region `to`. Returns NONE_INDEX if
 * the state lists no other region whose store may be writable. */
uint32_t before_switch_from(const struct service *service, uint32_t to);

/* operator_commands.c */
enum core_error apply_spec(struct apply *a);
enum core_error apply_override(struct apply *a);
enum core_error apply_override_end(struct apply *a);
enum core_error apply_approve(struct apply *a);
enum core_error apply_reject(struct apply *a);
enum core_error apply_cancel(struct apply *a);
enum core_error apply_release(struct apply *a);
enum core_error apply_resume_automation(struct apply *a);
/* Records a debt for a step that is given up while its request may still take effect. Returns
 * CORE_LIMIT if the service has no room for another debt. */
enum core_error debt_add(struct apply *a, uint32_t service, uint32_t step_index);
/* Adds a veto, pause or maintenance, and lapses the operations that it covers. The caller must have
 * validated the override, and checked that the table has room. */
struct override *override_add(struct apply *a, const struct command_override *c);
/* Ends the override that the log entry `index` added. Does nothing if that override has ended. */
void override_drop(struct apply *a, uint64_t index);

/* spec.c */
/* Makes `spec` the state's spec, and moves the state of each service and region to the index that
 * its name has in the new spec. */
void state_install_spec(struct state *state, const struct spec *spec);

/* apply.c */
/* Appends an event to the ring, with the entry's index, times, actor and reason. The caller fills
 * in the other members. */
struct event *event_add(struct apply *a, enum event_kind kind);
/* Like event_add, and also fills in the service's name and epoch. */
struct event *event_add_service(struct apply *a, enum event_kind kind, uint32_t service);
/* Appends a row to the history of moves, made from the service's execution. */
void history_add_move(struct apply *a, uint32_t service);
/* Appends a step's name to the plan in a row of the history. A name that doesn't fit is left
 * out. */
void history_add_step_name(struct move *move, const char *name);

/* Looks up the service that a person's command names. Returns CORE_NO_SERVICE if there is no such
 * service, and CORE_OWNER if the person may act only on the services of another owner. */
enum core_error find_owned_service(const struct apply *a, const char *name, uint32_t *ret_service);
/* Like find_owned_service, for the person in `by` instead of the entry's author. */
enum core_error find_service_owned_by(const struct state *state, const struct command_origin *by,
                                      const char *name, uint32_t *ret_service);

/* Returns "" if `region` is out of range, for example NONE_INDEX. */
const char *region_name(const struct state *state, uint32_t region);

/* The value of last_move_end_ms after a person's move during which no TICK was committed (feature
 * level 1 only). The next TICK replaces the value with its own time. Until then the cooldown
 * holds. */
#define MOVE_END_UNTIMED_MS TIME_MAX_MS

/* Returns committed time, but at least 1, because a stored time of 0 means "never". */
static inline uint64_t committed_time_nonzero(const struct state *state) {
    return state->time_ms > 0 ? state->time_ms : 1;
}

static inline uint32_t majority(uint32_t count) {
    return count / 2 + 1;
}

#endif
