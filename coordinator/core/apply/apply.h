/* The functions that the files behind state_apply share. The subheadings name the file that defines
 * each group.
 *
 * core/commands.def names the apply_*() function of each kind of log entry. That function validates
 * the whole entry before it changes anything, so a refused entry leaves the state as it was.
 * Entries come from peers and disks: a bad field is a reason to return an error, never to assert.
 * Arguments named `service`, `region` and `to` are indexes into the arrays of the spec. */
#ifndef CORE_APPLY_H
#define CORE_APPLY_H

#include "base/number.h"
#include "core/command.h"
#include "core/policy.h"
#include "core/state.h"
#include "plan_rules.h"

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
enum core_error apply_damage(struct apply *a);
enum core_error apply_roster(struct apply *a);
/* Stops automation for all services. Automatic moves that are decided but have not begun end as
 * lapsed (dropped before anything was sent). Does nothing if automation is stopped already, unless
 * a recovery is the only reason. */
void automation_halt(struct apply *a);
/* Ends the suspicion of the service's active region, and so closes its confirm window. If the
 * service's execution is decided but has not begun, it ends as lapsed. `why` becomes the detail of
 * the event in the history. Does nothing if no window is open. */
void unsuspect(struct apply *a, uint32_t service, const char *why);

/* decide.c */
enum core_error apply_decide(struct apply *a);
enum core_error apply_move(struct apply *a);
/* Checks and opens an operation that a person, or a step of a runbook, has asked for. */
enum core_error move_open(struct apply *a, const struct command_move *c,
                          const struct command_origin *by);
enum core_error apply_lapse(struct apply *a);
/* Replaces the service's last execution with a new one, and raises the service's epoch. If the last
 * execution is still open, it is ended first (execution_give_way). The caller must have checked
 * that the new execution is allowed. */
struct execution *open_execution(struct apply *a, uint32_t service, uint32_t to,
                                 enum execution_kind kind, uint64_t epoch, const struct plan *plan);
/* If the service's execution is decided but has not begun, ends it with the result "lapsed"
 * (dropped before anything was sent), and closes the service's confirm window. Does nothing if the
 * execution is in any other phase. */
void lapse(struct apply *a, uint32_t service, const char *why);

/* Checks what the leader has put into a DECIDE entry (a failover) or a TURN entry (an undo or
 * redirection of a move). Returns true if all of the entry's gate readings pass, and the entry's
 * view of the replica set (the nodes' merged observations) allows an automatic promotion. */
bool leaders_gates_pass(const struct state *state, const struct command_decide *c);

/* step.c and end.c */
enum core_error apply_step(struct apply *a);
/* Puts the step into its final phase, and frees its blobs (the stored state of its target before
 * and after the step). */
void step_end(struct apply *a, struct step *step, enum step_phase phase);
/* Call this after a step has ended or the execution was cancelled. It ends the steps that can no
 * longer start, and ends the execution once all its steps have ended. */
void execution_settle(struct apply *a, uint32_t service);

/* Ends the open execution at once. Steps whose requests may still take effect become debts. Does
 * nothing if no execution is open. */
void execution_give_way(struct apply *a, uint32_t service, enum move_ending ending);

/* Marks the open execution as given up by Noctua itself, and records an event about that. The
 * execution's phase doesn't change. */
void execution_note_withdrawal(struct apply *a, uint32_t service, const char *why);
/* Calls execution_note_withdrawal, and then cancels the execution, which must be running. */
void execution_withdraw(struct apply *a, uint32_t service, const char *why);

/* left_out.c */

/* Checks what an INTENT entry says about the members that a forced reconfiguration leaves out. */
enum core_error left_out_check(const struct service *service, const struct step *step,
                               const struct command_step *c);
/* Adds the members that a forced reconfiguration leaves out to service->left_out. Called for the
 * INTENT entry of a step `force`. */
void left_out_remember(struct service *service, const struct command_step *c);
/* Called when a step `readmit` is done. Removes the member from service->left_out if this
 * readmission has given it its vote back. */
void left_out_note_readmission(struct service *service);

/* recover.c */
enum core_error apply_recover(struct apply *a);
enum core_error apply_superseded(struct apply *a);
/* Ends all work on the service, because a fence with this incarnation and epoch proves a successor
 * (incarnation_supersedes). */
void service_give_up(struct apply *a, uint32_t service, uint64_t incarnation, uint64_t epoch);
/* Called when an adoption opens. Raises the service's incarnation above its successor's. */
void service_take_back(struct state *state, uint32_t service);

/* repair.c */
enum core_error apply_repair(struct apply *a);
/* Called after each accepted entry. Cancels each automatic repair of DNS records whose conditions
 * no longer hold. */
void repairs_withdraw(struct apply *a);

/* turn.c */
enum core_error apply_ruling(struct apply *a);
enum core_error apply_turn(struct apply *a);
/* Records a person's approval to undo or redirect the open move to the region `to`. */
enum core_error turn_approve(struct apply *a, uint32_t service, uint32_t to);
/* Ends the open move, and opens the move of the TURN entry. The new move's reason is `words`,
 * followed by the old destination. */
void turn_open(struct apply *a, bool undoes, const char *words);

/* capacity.c */
enum core_error apply_peak(struct apply *a);

enum core_error apply_raise(struct apply *a);
/* Notes that the regions in the bitmask are no longer standbys that an early raise has left with
 * too many copies. */
void early_raise_forget(struct service *service, uint32_t regions);

/* Records that the service's outage has become worse than what people have answered so far. That
 * ends a rejection, and a new confirm window then announces the move again. */
void outage_note_worse(struct apply *a, uint32_t service);

/* bounds.c */
/* Called when the switch is done, or when a DNS zone or the latch has accepted a change. If users
 * are now sent to the destination, calls bounds_note_arrival. */
void move_note_redirect(struct state *state, uint32_t service);
/* Notes that the users are in the active region. If an automatic move has brought them there, it
 * counts for `max_moves`, and the `cooldown` starts. */
void bounds_note_arrival(struct state *state, uint32_t service);
/* Called when a move has ended. Remembers a cut-over that has moved no users. */
void bounds_note_end(struct state *state, uint32_t service);
/* Adds one move to the service's recent moves, whose number the spec's key `max_moves` limits. */
void service_note_move(struct state *state, uint32_t service);

/* ledger.c */
enum core_error apply_outage(struct apply *a);
/* Updates the ledger (the record of outages, backups and drills) after an accepted entry.
 * `known_events` is the value that state->event_count had before the entry. */
void ledger_follow(struct apply *a, uint64_t known_events);

/* message.c */
enum core_error apply_told(struct apply *a);

/* run_table.c */
/* Returns the index in state->runs for a new run: a free slot, the slot of an ended run, or the
 * slot of a run that waits for a person and must end to make room. Returns NONE_INDEX if there is
 * no such slot. */
uint32_t run_find_place(const struct state *state, const struct spec_runbook *runbook,
                        bool by_schedule);

/* Like run_find_place, for a run of the runbook `before_switch`. Such a run always gets a slot in
 * state->runs, if necessary by displacing a run that is still working. */
uint32_t run_find_place_for_move(const struct state *state, const struct spec_runbook *runbook);

/* runs.c */
enum core_error apply_run(struct apply *a);
enum core_error apply_run_choice(struct apply *a);
enum core_error apply_run_step(struct apply *a);
/* Returns the reason why the runbook can't be started now, or CORE_OK. A scheduled run must meet
 * more conditions than a person's run. */
enum core_error run_refusal(const struct state *state, uint32_t service, uint32_t runbook,
                            bool by_schedule);
/* Called when the service has switched to another region, or when Noctua has stopped managing it.
 * This interrupts the service's open runs of runbooks: a scheduled run stops, and a run that a
 * person started asks whether to go on. */
void runs_note_move(struct apply *a, uint32_t service);
/* Called when the service's execution has ended. If a step of a runbook opened that execution, the
 * runbook's step ends too. */
void runs_note_end(struct apply *a, uint32_t service);
/* Called before a new spec takes effect. Stops each run of a runbook whose remaining steps name a
 * region or a capacity that the new spec removes or changes. */
void runs_note_spec(struct apply *a, const struct spec *spec);

/* Sets *ret to the index of the named runbook. Refuses a command that was made for another revision
 * of the spec. Also checks hold_until_ms: it must lie in the future if the runbook has `moves:
 * hold`, and must be 0 otherwise. */
enum core_error run_find_runbook(const struct apply *a, uint32_t service, const char *name,
                                 uint64_t spec_index, uint64_t hold_until_ms, uint32_t *ret);

/* Begins a run in state->runs[run_index], and stops any open run that was there. The caller must
 * have checked that the run may begin. If the run begins by itself, `starter` says what started it,
 * such as WORDS_SCHEDULE. If a person started it with the entry RUN, `starter` is NULL. The entry's
 * log index becomes the run's number, so one entry may begin only one run. */
struct run *run_begin(struct apply *a, uint32_t service, uint32_t runbook, uint32_t run_index,
                      const char *starter);
/* Sets a veto on behalf of the run, so that no move of the service begins. The veto ends at
 * until_ms, or when the run ends. */
void run_hold_moves(struct apply *a, const struct run *run, uint64_t until_ms);
/* Ends the run's current step for an outside reason, such as a move of the service, and puts the
 * run into `phase`. That is either RUN_ASKS, in which the run asks a person how to go on, or a
 * phase in which the run has ended. */
void run_cut_short(struct apply *a, struct run *run, const char *why, enum run_phase phase);

/* run_slots.c */
enum core_error apply_slot(struct apply *a);
/* Called after a switch that changed the active region or released the service. A runbook can ask,
 * with its key `after`, to be run after a move. This function marks such runbooks as due. */
void slots_note_move(struct apply *a, uint32_t service);
/* Records that `count` runs of the runbook didn't begin, the last one at `last_ms`. */
void slots_note_missed(struct apply *a, uint32_t service, uint32_t runbook, uint32_t count,
                       uint64_t last_ms, struct marked_text why);

/* before_switch.c */
/* Starts the runbook that belongs to the move's step `before_switch`. Called while the INTENT
 * entry, which begins that step, is applied. */
void before_switch_begin(struct apply *a, uint32_t service, struct step *step);
/* If the move's step `before_switch` has ended while the step's runbook is still running, aborts
 * that run. */
void before_switch_note_step(struct apply *a, uint32_t service);
/* Called when any run of a runbook has ended. If a move's step `before_switch` started the run,
 * that step ends too, unless it has ended already. */
void before_switch_note_run(struct apply *a, const struct run *run);
/* These two functions are called for every run of a runbook. The first is called when the run's
 * current step has started. The second is called when the node that runs the step's program has
 * reported the end of the program. */
void before_switch_note_start(struct apply *a, const struct run *run);
void before_switch_note_report(struct apply *a, const struct run *run);
/* Called when votes have changed, or a node has fallen silent. A run can't be trusted to have made
 * a store read-only in a region that died during the run, or just before it ended. */
void before_switch_note_health(struct apply *a);
/* Notes which of the regions whose store may still be writable have shown signs of life. */
void before_switch_note_returns(struct state *state, uint32_t service);
/* Called while SWITCH is applied, just before the active region changes. Updates the set of regions
 * in which a database may be writable. */
void before_switch_note_switch(struct apply *a, uint32_t service);
/* Called after each accepted entry. While a pause holds up a run of the runbook `before_switch`,
 * the run's timeout must not advance. This function suspends the timeout, and resumes it when the
 * pause is over. */
void before_switch_follow_pauses(struct apply *a);
/* The runbook `before_switch` makes the database in the region `to` writable, and the database in
 * another region read-only. Returns that other region, which the runbook's programs get in the
 * variable NOCTUA_FROM. Returns NONE_INDEX if the state lists no region besides `to` in which a
 * database may be writable. */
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
/* Adds an override (a veto, pause or maintenance). Operations that the override covers and that
 * have not begun end as lapsed. The caller must have validated the override, and checked that
 * state->overrides has room. */
struct override *override_add(struct apply *a, const struct command_override *c);
/* Called at each TICK entry. Ends each override (a veto, pause or maintenance) whose until_ms has
 * been reached by committed time, the time in the log's TICK entries. */
void overrides_end_expired(struct apply *a);

/* Ends the override (a veto, pause or maintenance) that the log entry `index` added. Does nothing
 * if that override has ended already. */
void override_drop(struct apply *a, uint64_t index);

/* spec.c */
/* Makes `spec` the state's spec, and moves the state of each service and region to the index that
 * its name has in the new spec. */
void state_install_spec(struct state *state, const struct spec *spec);

/* spec_equal.c */

/* Whether service `ai` of spec `a` is the same as service `bi` of spec `b`, and both specs have the
 * same regions in the same order. Runbooks and backups are not compared. Both specs must pass
 * spec_broken_rule, so that their counts are within the limits. */
bool spec_service_is_unchanged(const struct spec *a, uint32_t ai, const struct spec *b,
                               uint32_t bi);

/* Whether two schedules start their runs at the same times. The name of the time zone is ignored.
 */
bool spec_schedules_are_alike(const struct spec_schedule *a, const struct spec_schedule *b);

/* apply.c */
/* Appends an event to the ring buffer state->events, with the current entry's index, times, actor
 * and reason. The caller fills in the event's other members. */
struct event *event_add(struct apply *a, enum event_kind kind);
/* Like event_add, and also fills in the service's name and epoch. */
struct event *event_add_service(struct apply *a, enum event_kind kind, uint32_t service);
void event_set_detail(struct event *event, struct marked_text detail);

/* Makes a step's detail of words that apply has chosen, or that a person has typed. */
struct marked_text own_words(const struct apply *a, const char *words);
/* Appends a row to the history of moves, made from the service's execution. */
void history_add_move(struct apply *a, uint32_t service);
/* Appends a step's name to move->plan, the list of steps in a row of the history of moves. A name
 * that doesn't fit is left out. */
void history_add_step_name(struct move *move, const char *name);

/* Looks up the service that a person's command names. Returns CORE_NO_SERVICE if there is no such
 * service, and CORE_OWNER if the person may act only on the services of another owner. */
enum core_error find_owned_service(const struct apply *a, const char *name, uint32_t *ret_service);
/* Like find_owned_service, for the person in `by` instead of the entry's author. */
enum core_error find_service_owned_by(const struct state *state, const struct command_origin *by,
                                      const char *name, uint32_t *ret_service);

/* Removes element `index` from an array of *count elements. The later elements move up, and the
 * element that becomes unused is zeroed. */
void array_remove(void *array, size_t element_size, uint32_t *count, uint32_t index);

/* A placeholder for a service's last_move_end_ms, used at feature level 1 only. It means that a
 * person's move has ended, but its time is unknown because no TICK entry was committed during the
 * move. The next TICK replaces the placeholder with its own time. Until then, the cooldown blocks
 * automatic moves. */
#define MOVE_END_UNTIMED_MS TIME_MAX_MS

/* Returns committed time (the time that the TICK entries in the log have reached). The result is at
 * least 1, because a stored time of 0 means "never". */
static inline uint64_t committed_time_nonzero(const struct state *state) {
    return state->time_ms > 0 ? state->time_ms : 1;
}

/* --- tries (core/tries.h) --- */

/* Called when a try has been opened, and when any execution has ended. */
void tries_note_open(struct apply *a, uint32_t service);
void tries_note_end(struct apply *a, uint32_t service);
/* Called after every entry. Ends each try and its run if their conditions no longer hold. */
void tries_follow(struct apply *a);
enum core_error apply_lower(struct apply *a);

#endif
