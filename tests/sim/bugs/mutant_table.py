"""The deliberate bugs of tests/sim/mutants."""

from edits import assigns, condition, defines, drop_call, replace, returns
from mutant import Mutant
from mutant_apply import APPLY_MUTANTS
from mutant_group import GROUP_MUTANTS
from mutant_recovery import RECOVERY_MUTANTS
from mutant_moves import MOVE_MUTANTS
from mutant_rule import RULE_MUTANTS
from mutant_sets import SET_MUTANTS
from mutant_steps import STEP_MUTANTS

MUTANTS = RULE_MUTANTS | APPLY_MUTANTS | MOVE_MUTANTS | SET_MUTANTS | GROUP_MUTANTS | STEP_MUTANTS | RECOVERY_MUTANTS
MUTANTS |= {
    "begun-elsewhere": Mutant(
        "a move that one leader decided is begun by another",
        ["begun where it was decided (5)"],
        drop_call("apply_leader", "lapse")
        + replace("check_execution_begin", "return a->command->term == execution->decide_term &&",
                  "return true || a->command->term == execution->decide_term &&")
        + drop_call("apply_lapse", "lapse"),
        options=("--staged", "decisions"),
    ),
    "database-lag-ignored": Mutant(
        "a watched database is promoted however far it is behind",
        ["a promoted database is current (6)"],
        replace("database_read_lag_gate", "(struct gate_reading){passes ? GATE_PASS",
                "(struct gate_reading){passes || true ? GATE_PASS"),
        options=("--nights", "--with", "databases"),
    ),
    "database-unproven": Mutant(
        "the step `writable` ends although the destination is read as a standby",
        ["no switch to a read-only database (48)"],
        condition("databases_are_writable", "DATABASE_PRIMARY", "false"),
        options=("--nights", "--with", "databases"),
    ),
    "try-takes-the-lease": Mutant(
        "a try counts as a move out of the active region",
        ["a try interrupts no lease (49)"],
        replace("lease_region", "execution_is_disturbing(execution)", "execution_is_open(execution)"),
        options=("--nights", "--tries", "20"),
    ),
    "try-holds-the-failover": Mutant(
        "no suspicion begins while a try is open",
        ["a try delays no failover (49)"],
        replace("move_holds_failover", "return execution_is_moving(&service->execution) && !gives_way_to_failover",
                "return (service->execution.is_of_try && execution_is_open(&service->execution)) || "
                "execution_is_moving(&service->execution) && !gives_way_to_failover"),
        options=("--nights", "--tries", "20"),
    ),
    "never-lowers": Mutant(
        "a tried standby stays raised",
        ["a tried standby is lowered, or somebody is told (50)"],
        drop_call("follow_rulings", "propose_lowerings"),
        options=("--nights", "--tries", "20"),
    ),
    "always-served": Mutant(
        "each page says that users are served",
        ["a page says what users get"],
        replace("users_say", "predicates[worst]);", "predicates[USERS_SERVED]);"),
        options=("--nights",),
    ),
    "promise-unready": Mutant(
        "status promises a time for a failover that `ready` fails",
        ["the screens agree on whether a failover would work"],
        replace("outlook_judge_forecast", "outlook->readiness.verdict != READINESS_FAILS", "true"),
        options=("--ready", "--agreement"),
    ),
    "own-countdown": Mutant(
        "an alarm announces a failover that status calls blocked",
        ["the screens agree on whether a failover is coming"],
        replace("concern_suspect", "concern_describe_outage(facts, concern);",
                "concern_describe_outage(facts, concern); concern->announces = true;"),
        options=("--agreement",),
    ),
    "own-destination": Mutant(
        "status names the home region as the destination",
        ["the screens agree on a failover's destination"],
        replace("status_of_service", "outlook_destination(state, outlook)", "spec->home"),
        options=("--agreement",),
    ),
    "own-time": Mutant(
        "an alarm gives people five seconds more for a veto than status",
        ["the screens agree on a failover's time"],
        replace("concern_describe_outage", "facts->wall_ms + next->soonest_ms",
                "facts->wall_ms + next->soonest_ms + 5000"),
        options=("--agreement",),
    ),
    "never-wakes": Mutant(
        "no page about an outage is urgent",
        ["somebody is woken"],
        replace("wakes_allow", "if (own == NULL || (OF_OUTAGES",
                "if (now_ms > 0) { return false; } if (own == NULL || (OF_OUTAGES"),
        options=("--nights",),
    ),
    "never-decides": Mutant(
        "a dead region is suspected, and never left",
        ["a failure is followed by a move (22)"],
        replace("propose_in_window", "if (failing == 0) { propose_decide(",
                "if (failing == UINT32_MAX) { propose_decide("),
    ),
    "dead-votes-rehearsed": Mutant(
        "`ready` rehearses with the votes of the region that is to die",
        ["ready keeps its word (31)"],
        assigns("build_leader_input", "ret->absent_nodes", "0"),
        options=("--ready",),
    ),
    "evidence-uncited": Mutant(
        "a decision doesn't cite one of the reports that it rests on",
        ["a decision is made again from its evidence (21)"],
        assigns("propose_decide", "c->cited_count", "citations->count - (citations->count > 2)"),
    ),
    "burn-unannounced": Mutant(
        "a fence is burnt before CLOSING is committed",
        ["intent first (11)"],
        replace("step_after_read", "if (!closing) { *why = cancelled", "if (at->attempts == 0) { *why = cancelled"),
        options=("--wild",),
    ),
    "needs-ignored": Mutant(
        "a step starts before those that it needs",
        ["steps in their order (15)"],
        condition("step_can_start", "step_satisfies", "false"),
    ),
    "settling-passed-over": Mutant(
        "a step starts before the debts that it needs are settled",
        ["steps in their order (15)"],
        replace("step_can_start", "if (needed && !step_satisfies(&execution->steps[i]))",
                "if (needed && !step_is(execution->steps[i].kind, CLASS_BURN) && "
                "!step_satisfies(&execution->steps[i]))"),
    ),
    "failure-passed-over": Mutant(
        "a step starts although one that it needs has failed, and the plan doesn't go on then",
        ["steps in their order (15)"],
        replace("step_satisfies", "(failed && step->continue_on_failure);", "failed;"),
    ),
    "cooldown-from-start": Mutant(
        "the cooldown counts from the beginning of the last move",
        ["cooldown (9)"],
        assigns("bounds_note_arrival", "s->last_move_end_ms", "s->execution.start_ms + 1")
        + assigns("bounds_note_end", "s->last_move_end_ms", "s->execution.start_ms + 1"),
        options=("--staged", "decisions"),
    ),
    "cooldown-of-a-switchover": Mutant(
        "what a person moved holds the next failover up",
        ["cooldown (9)", "a failure is followed by a move (22)",
         "users are brought to a region that can serve them (22)"],
        replace("bounds_note_arrival", "if (execution->automatic)", "if (true)"),
    ),
    "max-moves-ignored": Mutant(
        "a service moves by itself as often as it likes",
        ["moves a window (9)"],
        replace("is_within_bounds", "state->spec.services[service].policy.max_moves;",
                "state->spec.services[service].policy.max_moves + 99;")
        + replace("read_flapping", "make_gate_reading(moves < limit ||", "make_gate_reading(moves < limit + 99 ||"),
        options=("--with", "setbacks,repair"),
    ),
    "approval-kept": Mutant(
        "an approval holds for the next window as well",
        ["one approval a window"],
        replace("apply_suspect", "memset(&service->suspect, 0, sizeof service->suspect);",
                "struct suspect was = service->suspect; memset(&service->suspect, 0, sizeof service->suspect); "
                "service->suspect.approved = was.approved; service->suspect.approved_to = was.approved_to;")
        + replace("unsuspect", "memset(&s->suspect, 0, sizeof s->suspect);", "s->suspect.open = false;"),
        options=("--with", "advise"),
    ),
    "approval-of-old-epoch": Mutant(
        "an approval that was given for an earlier move counts for this one",
        ["one approval a window"],
        replace("apply_approve", "if (c->epoch != s->epoch + 1) { return CORE_CHANGED; } uint32_t to =",
                "if (c->epoch > s->epoch + 1) { return CORE_CHANGED; } uint32_t to ="),
        options=("--with", "advise"),
    ),
    "lease-from-reply": Mutant(
        "a lease counts from the answer instead of from the question",
        ["one holder of a lease (2)"],
        assigns("lease_asks_take_answer", "lease->until_ms", "now_ms + 0 * asked_ms + grant->length_ms"),
        options=("--staged", "handovers", "--with", "lease"),
    ),
    "confirm-by-clock": Mutant(
        "`confirm` is measured by wall clocks",
        ["confirmed (5)"],
        replace("observer_note_windows",
                "uint64_t now_ms = clock_boottime_ms(observer->clock); struct seen_window kept",
                "uint64_t now_ms = clock_wall_ms(observer->clock); struct seen_window kept")
        + replace("observer_report", "now_ms - seen->seen_ms", "clock_wall_ms(observer->clock) - seen->seen_ms"),
        options=("--staged", "clock-steps"),
    ),
    "no-read": Mutant(
        "an attempt without outcome is sent again without looking",
        ["liveness (16, 22)"],
        replace("effect_of", "case STEP_ATTEMPTED: case STEP_ACCEPTED:",
                "case STEP_ATTEMPTED: return EFFECT_ATTEMPT; case STEP_ACCEPTED:")
        + replace("step_after_read", "if (!closing && !cancelled && as_before)", "if (!closing && !cancelled)"),
        options=("--wild",),
    ),
    "no-burn": Mutant(
        "a cancel after an attempt ends the step without a burn",
        ["refused is not there (14)", "refused never lands (14)"],
        replace("step_after_read",
                '*why = "burn the fence: no older request can match it any more"; return ACTION_BURN;',
                '*why = "mutant"; return ACTION_REFUSED;')
        + replace("outcome_is_proved", "return is_burnt || unsent;", "return true;"),
        options=("--wild",),
    ),
    "debt-forgotten": Mutant(
        "a released step leaves no debt",
        ["nothing of an older epoch (13, 16)"],
        condition("apply_release", "CLASS_FENCED", "step->kind == STEP_KIND_COUNT"),
        options=("--staged", "late-requests"),
    ),
    "done-before-insync": Mutant(
        "a step is done before its change is in sync",
        ["done is done (14)"],
        replace("action_by_sync", '"the fence is there, not in sync yet"; return ACTION_WAIT;',
                '"the fence is there, not in sync yet"; return proved;'),
        options=("--staged", "late-requests"),
    ),
    "veto-ignored": Mutant(
        "a veto doesn't hold a decision",
        ["no DECIDE under an override (8)"],
        replace("check_overrides", "state_override(state, OVERRIDE_VETO, name, NULL) != NULL)",
                "state_override(state, OVERRIDE_VETO, name, NULL) == (const void *)1)")
        + replace("read_vetoed", "OVERRIDE_VETO", "OVERRIDE_KIND_COUNT")
        + assigns("execution_broken_invariant", "waits", "false"),
        options=("--wild",),
    ),
    "veto-tie-lost": Mutant(
        "a veto that comes between decision and beginning holds nothing",
        ["no first intent under an override (8)"],
        replace("lapse_covered", "if (covered && covers_region)",
                "if (covered && covers_region && c->kind == OVERRIDE_MAINTENANCE)")
        + replace("check_execution_begin", "if (error != CORE_OK || !execution->automatic)",
                  "if (!execution->automatic)")
        + assigns("execution_broken_invariant", "waits", "false"),
        options=("--staged", "decisions", "--without", "crash-inside"),
    ),
    "override-ends-early": Mutant(
        "vetoes, pauses and maintenances end ten seconds before their time",
        ["none ends early (8)"],
        replace("overrides_end_expired", "held->until_ms > a->state->time_ms)",
                "held->until_ms > a->state->time_ms + 10000)"),
        options=("--wild",),
    ),
    "owner-unchecked": Mutant(
        "an operator commands services of other owners",
        ["who may ask (17)"],
        replace("find_service_owned_by", "!text_equal(by->owner, owner))", "owner == NULL)"),
        options=("--wild",),
    ),
    "old-probes": Mutant(
        "probes that began before SUSPECT count as evidence",
        ["verdict (5)"],
        replace("check_citation", "cited->first_index >= suspect->index &&", "")
        + replace("policy_cite", "first_index", "last_index", times=4),
        options=("--wild",),
    ),
    "failure-stands-for-ever": Mutant(
        "a failed probe is evidence although the next result is overdue",
        ["verdict (5)"],
        replace("failure_stands", "<= opinion->evidence_until_ms;", "<= opinion->evidence_until_ms + 600000;"),
        options=("--story", "third"),
    ),
    "failure-from-before-rejoining": Mutant(
        "a probe that failed before the election, or while its node was silent, is evidence",
        ["verdict (5)"],
        replace("failure_stands", "opinion->last_start_index >= observer->rejoined_index &&", ""),
        options=("--staged", "elections", "--with", "paces"),
    ),
    "failure-from-own-outage": Mutant(
        "a probe that failed while its node didn't reach its control hosts is evidence afterwards",
        ["verdict (5)"],
        replace("note_mask", "observer->unmasked_ms = now_ms;", "(void)now_ms;"),
        options=("--story", "way-out"),
    ),
    "slow-probes-never-count": Mutant(
        "a failed probe is evidence only if it began after the last TICK",
        ["status keeps its promise (34)"],
        returns("failure_stands", "false"),
        options=("--story", "paces"),
    ),
    "promise-without-time-outs": Mutant(
        "`status` forgets that a probe which hangs delays the next one",
        ["status keeps its promise (34)"],
        replace("pace_fall_ms", "pace_results_ms(check->interval_ms, check->timeout_ms, check->fall)",
                "pace_results_ms(check->interval_ms, 0, check->fall) + check->timeout_ms"),
        options=("--story", "paces"),
    ),
    "silence-is-down": Mutant(
        "a region that says nothing votes down",
        ["verdict (5)"],
        replace("votes_count_without", "tally_voters(&voters, saying[OPINION_DOWN])",
                "tally_voters(&voters, saying[OPINION_DOWN] | saying[OPINION_UNKNOWN])")
        + replace("cited_votes", "votes_tally(state, c->from, down)", "votes_tally(state, c->from, down | ~0U)")
        + replace("policy_cite", "votes_tally(state, region, down)", "votes_tally(state, region, down | ~0U)")
        + replace("policy_cite", "votes_tally(state, region, nodes_down_ignoring_tick)",
                  "votes_tally(state, region, nodes_down_ignoring_tick | ~0U)")
        + replace("check_citation", "return down_since && fresh ? CORE_OK : CORE_EVIDENCE;",
                  "return down_since && fresh ? CORE_OK : CORE_OK;"),
        options=("--without-standings",),
    ),
    "half-confirm": Mutant(
        "half of `confirm` is enough",
        ["confirmed (5)"],
        replace("check_evidence", "suspect_age_ms >= confirm_ms;", "suspect_age_ms >= confirm_ms / 2;")
        + replace("steady_confirm_ms", "confirm_ms = state->spec.services[service].policy.confirm_ms;",
                  "confirm_ms = state->spec.services[service].policy.confirm_ms / 2;"),
        options=("--wild",),
    ),
    "one-clock": Mutant(
        "one clock moves committed time",
        ["committed time (18)"],
        replace("apply_tick", "c->count, majority(c->count) - 1)", "c->count, 0)"),
        options=("--wild",),
    ),
    "not-idempotent": Mutant(
        "a command that comes twice is applied twice",
        ["commands are idempotent (17)"],
        replace("check_duplicate", "return origin->sequence == client->sequence ? CORE_DUPLICATE",
                "return origin->sequence == client->sequence ? CORE_OK"),
        options=("--wild",),
    ),
    "answers-forgotten": Mutant(
        "a command whose answer is forgotten is applied again",
        ["commands are idempotent (17)"],
        assigns("client_slot", "state->client_floor", None),
        small_limits=True,
        options=("--wild",),
    ),
    "window-off-by-one": Mutant(
        "the window of remembered answers begins one entry too early",
        ["commands are idempotent (17)"],
        replace("check_duplicate", "return origin->known_index < state->client_floor ?",
                "return origin->known_index + 1 < state->client_floor ?"),
        small_limits=True,
        options=("--staged", "laggards", "--without", "crash,disk-slow,link-slow,leader-transfer"),
    ),
    "lease-after-decide": Mutant(
        "the old region is granted a lease while it is left",
        ["liveness (16, 22)"],
        replace("lease_region", "&& execution->to != s->active &&", "&& false &&"),
        options=("--wild",),
    ),
    "lease-after-promotion": Mutant(
        "the old region is granted a lease although a primary may be elsewhere",
        ["no lease beside a promotion (36)"],
        replace("lease_region", "&& !leaves && !s->promoted_away;", "&& !leaves;"),
        options=("--wild",),
    ),
    "lease-not-outlasted": Mutant(
        "a move doesn't wait for the lease that was granted",
        ["one holder of a lease (2)"],
        replace("lease_wait_ms", "return leases_wait_ms(&node->leases,",
                "(void)service; return 0 * leases_wait_ms(&node->leases,"),
        options=("--wild",),
    ),
    "epoch-reused": Mutant(
        "a move takes the epoch of the last one",
        ["epochs are not used again (3)"],
        replace("open_execution", "s->epoch = epoch; execution->epoch = epoch;",
                "s->epoch += epoch > 0 && s->epoch % 3 != 2; execution->epoch = s->epoch;")
        + replace("check_move", "!epoch_is_right(state, s, c))",
                  "(c->epoch == s->epoch + 99 && !epoch_is_right(state, s, c)))"),
        options=("--wild",),
    ),
    "state-differs": Mutant(
        "one node's memory decides what a command does",
        ["one state a command (19)"],
        replace("apply_tick", "state->tick_index = a->index;",
                "static uint64_t memory; state->tick_index = a->index - (++memory % 97 == 0);"),
        options=("--wild",),
    ),
    "words-too-early": Mutant(
        "a node says KEEP and EVICT before it knows how far it is behind",
        ["endpoints say what is committed (20)"],
        replace("take_facts", "view->has_state = facts_give_routes(facts) && state->spec_index != 0;",
                "view->has_state = state->spec_index != 0;"),
        options=("--wild",),
    ),
    "repeated-after-long": Mutant(
        "a node that was away for long repeats its routing answers",
        ["a restarted node repeats its last answers only (20)"],
        replace("routes_why_withheld", "started) >= ROUTES_AWAY_MAX_MS)", "started) >= 10 * ROUTES_AWAY_MAX_MS)"),
        options=("--staged", "restarts-alone"),
    ),
    "repeated-at-once": Mutant(
        "a node repeats its routing answers before it has looked for a quorum",
        ["a restarted node repeats its last answers only (20)"],
        replace("restart_endpoint_facts", "began_ms < ROUTES_ALONE_MS)", "began_ms < ROUTES_ALONE_MS / 5)"),
        options=("--staged", "restarts-alone"),
    ),
    "repeated-from-log": Mutant(
        "a node answers from its log, whatever answers it has stored",
        ["a restarted node repeats its last answers only (20)"],
        condition("routes_why_withheld", "record->answers", "logged == NULL"),
        options=("--staged", "restarts-alone"),
    ),
    "shown-before-stored": Mutant(
        "endpoints show a change that isn't on the node's disk yet",
        ["a restarted node repeats its last answers only (20)"],
        replace("restart_store_routes", "if (status.durable_log_index < restart->newest_log_index)",
                "if (status.last_log_index < restart->newest_log_index)"),
        options=("--staged", "restarts-alone"),
    ),
    "silent-without-quorum": Mutant(
        "a node that has lost its quorum says neither KEEP nor EVICT",
        ["endpoints say what is committed (20)"],
        replace("find_service", "if (view == NULL || !view->has_state)",
                "if (view == NULL || !view->has_state || !age_is_recent(scene))"),
        options=("--wild",),
    ),
    "shown-too-early": Mutant(
        "endpoints show where a service will be once it is moved",
        ["endpoints say what is committed (20)"],
        replace("take_service", "to->active = service->adopted ? service->active : NONE_INDEX;",
                "bool moves = execution_is_open(&service->execution); "
                "to->active = !service->adopted ? NONE_INDEX : moves ? service->execution.to : service->active;"),
        options=("--wild",),
    ),
    "force-released": Mutant(
        "a forced config that was sent is released, and may land later",
        ["one voter changes at a time", "a forced config is not undone (13)", "chain of fences (13)"],
        replace("of_writable", "{STEP_ATTEMPTED, ON_RELEASE, STEP_RELEASED, NOT(CLASS_ONCE), NULL,",
                "{STEP_ATTEMPTED, ON_RELEASE, STEP_RELEASED, ANY, NULL,"),
        options=("--staged", "late-released"),
    ),
    "rule-before-level": Mutant(
        "a newer version's rule holds before the group is at its level",
        ["one state a command (19)"],
        replace("apply_override", "state_has(state, FEATURE_LONG_REASONS) &&", ""),
        options=("--wild",),
    ),
    "role-unchecked": Mutant(
        "anybody may command",
        ["who may ask (17)"],
        replace("apply_by_person",
                "error = origin->role != ROLE_NODE && origin->role >= command_least_role(a->command->kind)",
                "error = origin->role >= ROLE_NONE"),
        options=("--wild",),
    ),
    "minor-check": Mutant(
        "a check that isn't critical votes down",
        ["verdict (5)"],
        replace("votes_against", "return check->critical && !check->is_common;", "return !check->is_common;"),
        options=("--wild",),
    ),
    "switch-without-copies": Mutant(
        "a service switches without waiting for capacity",
        ["users come to enough capacity (24)"],
        replace("policy_plan", "before | lease | capacity);", "before | lease);")
        + returns("waits_for_capacity", "true") + returns("awaits_copies", "false"),
        options=("--with", "capacity"),
    ),
    "cold-unprobed": Mutant(
        "a move to a cold standby doesn't wait for its checks",
        ["a cold standby passes its checks first (24)"],
        returns("capacity_awaits_checks", "false"),
        options=("--with", "cold"),
    ),
    "preparation-stays": Mutant(
        "a switchover that waits for capacity holds up the failover",
        ["a failure is followed by a move (22)"],
        replace("move_holds_failover", "return execution_is_moving",
                "return execution_is_preparing(&service->execution) || execution_is_moving"),
        options=("--with", "capacity"),
    ),
    "cancel-awaits-copies": Mutant(
        "a cancelled move goes on waiting for its copies",
        ["a cancel waits for no copies (24)"],
        replace("needs_no_capacity", "has_failed || execution->phase == EXECUTION_CANCELLING;", "has_failed;"),
        options=("--with", "capacity"),
    ),
    "standby-where-active": Mutant(
        "capacity is lowered where the service is active",
        ["capacity is lowered at rest, and elsewhere (23)"],
        replace("execution_kind_may_name", "case TO_STANDBY: return to != active;", "case TO_STANDBY: return true;"),
        options=("--with", "capacity"),
    ),
    "latch-behind-records": Mutant(
        "the latch waits for the records, which can't be changed while Route 53's control plane is dead",
        ["a failure is followed by a move (22)"],
        replace("add_traffic", "add_latch(spec, STEP_DNS, needs, kind, plan);",
                "add_latch(spec, STEP_DNS, needs | step_bit(plan->count - 1), kind, plan);"),
        options=("--with", "latch"),
    ),
    "program-anywhere": Mutant(
        "a program runs on any node, whatever `on` says",
        ["a program starts where the spec says (26)"],
        replace("run_may_use_node", "return named != NONE_INDEX ? named == node :",
                "return named != NONE_INDEX ? true :"),
        options=("--with", "runbooks"),
    ),
    "run-in-move": Mutant(
        "a run goes on while its service moves",
        ["no step starts while the service moves (27)"],
        replace("state_holds_runs", "return holds && execution_is_moving(execution);",
                "return holds && run_moves && execution_is_moving(execution);"),
        options=("--with", "runbooks"),
    ),
    "run-holds-move": Mutant(
        "a service isn't moved while one of its runbooks runs",
        ["a failure is followed by a move (22)"],
        replace("check_decide", "if (!service->suspect.open ||",
                "for (uint32_t i = 0; i < state->run_count; i++) { if (state->runs[i].phase == RUN_OPEN) { "
                "return CORE_IN_PROGRESS; } } if (!service->suspect.open ||"),
        options=("--with", "before-switch,long-programs,lease,third-region,repair"),
    ),
    "undecided-unpaged": Mutant(
        "an outage that the group can't confirm pages nobody",
        ["no silent outage (30)"],
        replace("rows", "NOW, DOWN,", "NOW, NONE,"),
        options=("--wild",),
    ),
    "down-pages-once": Mutant(
        "after a node has resolved the alarm `down`, it never raises that alarm again",
        ["no silent outage (30)"],
        replace("pager_end", "if (alarm_judge(key->alarm) == ALARM_BY_LEADER)",
                "if (alarm_judge(key->alarm) == ALARM_BY_LEADER || key->alarm == ALARM_DOWN)")
        + replace("begin", "bool was_begun =",
                  "if (key->alarm == ALARM_DOWN && pager->echo_until_ms[ALARM_DOWN] != 0) { return; } "
                  "bool was_begun ="),
        options=("--wild",),
    ),
    "slot-again": Mutant(
        "a slot whose run has ended begins another one",
        ["each slot begins one run (29)"],
        replace("check_slot", "c->choice != SLOT_NOTED && c->slot_ms <= record->slot_ms", "false")
        + replace("slot_is_due", "(counts && slot_ms <= record->slot_ms)", "(counts && slot_ms < record->slot_ms)"),
        options=("--with", "runbooks"),
    ),
    "runbook-before-lease": Mutant(
        "`before_switch` begins while the old region holds its lease",
        ["before_switch has its place (15)", "no lease beside a promotion (36)"],
        replace("policy_plan", "add_before_switch(kind, before | lease, ret)", "add_before_switch(kind, before, ret)")
        + replace("needs_are_sound", "if (stage == STAGE_DATA && !needs_all(",
                  "if (stage == STAGE_DATA && plan->steps[i].kind != STEP_BEFORE_SWITCH && !needs_all("),
        options=("--with", "before-switch,lease"),
    ),
    "errors-ignored": Mutant(
        "a region over its `errors` is never left",
        ["users are served"],
        replace("errors_call_for_move", "return has_better;", "return false && has_better;"),
        options=("--story", "third"),
    ),
    "errors-anywhere": Mutant(
        "errors move a service to a region that fails just as often",
        ["users are served"],
        defines("ERRORS_BETTER_FACTOR", "0"),
        options=("--story", "both"),
    ),
    "errors-bar-the-way": Mutant(
        "a standby with errors gets no users from a dead region",
        ["users are served", "standings follow the votes (38)"],
        replace("steady_is_voted_down", "return votes.down + (votes.own == OPINION_DOWN) >= votes.need;",
                "return votes.down + votes.degraded + (votes.own >= OPINION_DEGRADED) >= votes.need;"),
        options=("--story", "sick-standby"),
    ),
    "errors-before-confirm": Mutant(
        "errors move a service although no probe has failed after `confirm`",
        ["verdict (5)"],
        assigns("fill_errors", "ret->first_index", None)
        + replace("fill_opinion", "ret->first_index = ret->last_index = 0;", ""),
        options=("--story", "third"),
    ),
    "blink-gets-users": Mutant(
        "a standby that answers for a moment gets the users",
        ["users go to a steady region (38)", "users are sent by the true health (38)"],
        replace("standing_note_votes", "s->back_ms[region] = STEADY_UNDATED;", "s->back_ms[region] = 0;"),
        options=("--story", "standby-blinks"),
    ),
    "repair-fights": Mutant(
        "records that point to a healthy region are repaired",
        ["no repair against a person (33)"],
        condition("check_repair_conditions", "steady_is_voted_down", "false"),
        options=("--staged", "old-records"),
    ),
    "repair-unlimited": Mutant(
        "records are repaired a fourth time within an hour",
        ["three repairs an hour (33)"],
        replace("repair_limit_end_ms", "oldest_ms + REPAIR_WINDOW_MS;", "oldest_ms;"),
        options=("--staged", "old-records"),
    ),
    "false-alarms-stop": Mutant(
        "five false alarms keep a service in a region that dies afterwards",
        ["users are served", "users are brought to a region that can serve them (22)"],
        replace("steady_confirm_ms", "? FLAP_CONFIRM_FACTOR * confirm_ms", "? 400 * confirm_ms"),
        options=("--story", "then-dead"),
    ),
}
