"""Deliberate bugs in how a move is carried out (docs/internals/protocol.md). Each removes exactly one rule."""

from edits import assigns, condition, in_row, replace, without
from mutant import Mutant

SENT = "users are sent by the true health (38)"
VOTES = "standings follow the votes (38)"
HELPED = "users are served, or people are asked for help (30)"
LASTING = "Noctua acts on a lasting failure (10)"
STORE = "a wrong store is paged (41)"
TIMED = "before_switch has its time, and no more (40)"
WORDS = "a held move is explained in the same words (30)"
# Noctua waits although it could help.
IDLE = ["users are brought to a region that can serve them (22)", "a failure is followed by a move (22)",
        "no step waits without a reason (22)"]

STAGES = {
    "switchover-cuts-over-early": Mutant(
        "a switchover begins its cut-over before the copies are ready",
        ["a preparation moves nothing (39)"],
        replace("policy_plan", "kind == EXECUTION_SWITCHOVER ? capacity : 0;", "0;")
        + replace("waits_for_capacity", "|| (kind == EXECUTION_SWITCHOVER && stage != STAGE_CAPACITY);", ";")
        + without("awaits_all_copies"),
        options=("--with", "setbacks,warm,errors,lease,before-switch"),
    ),
}

STANDINGS = {
    "failing-is-dead": Mutant(
        "a region is dead as soon as it is voted down",
        [LASTING, VOTES],
        replace("standing_by_votes", "s->down_ms[region] == DOWN_FOR_LONG ? STANDING_DEAD : STANDING_FAILING;",
                "STANDING_DEAD;"),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "never-dead": Mutant(
        "a region that stays down is failing for ever",
        [*IDLE, VOTES],
        replace("standing_by_votes", "s->down_ms[region] == DOWN_FOR_LONG ? STANDING_DEAD : STANDING_FAILING;",
                "STANDING_FAILING;"),
        options=("--with", "setbacks,cold,errors,before-switch,lease,third-region"),
    ),
    "silence-fails": Mutant(
        "a region for which votes are missing is down",
        [VOTES],
        replace("standing_note_votes", "if (steady_is_voted_down(state, service, region))",
                "if (!votes_say_alive(state, service, region))"),
        options=("--wild",),
    ),
    "silence-revives": Mutant(
        "a region that was down is back when votes are missing",
        [SENT, VOTES],
        replace("standing_note_votes", "== STEADY_DOWN && votes_say_alive(state, service, region))",
                "== STEADY_DOWN)"),
        options=("--wild",),
    ),
}

HOLDS = {
    "asked-within-runbook": Mutant(
        "the ruling is asked between the steps of `before_switch`",
        IDLE + [TIMED],
        replace("state_holds_run", "? before_switch_is_under_pause(state, run)",
                "? before_switch_is_under_pause(state, run) || !move_may_take_step(state, "
                "state_find_service(state, run->service), STEP_BEFORE_SWITCH)"),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "asked-within-promotion": Mutant(
        "the ruling is asked again after a promotion has begun",
        ["a promotion that has begun is not held (35)"],
        replace("attempt_is_held", "return step_kinds[step->kind].move_stage == MOVE_REDIRECTS &&",
                "return (step_kinds[step->kind].move_stage == MOVE_REDIRECTS || step->kind == STEP_PROMOTE) &&"),
        options=("--random-rule", "--with", "steer-config,lease"),
    ),
    "repair-held": Mutant(
        "`adopt` and a person's `repair` wait for a region that is down",
        IDLE + ["liveness (16, 22)"],
        replace("move_hold_of", "if (past_is_old_move(execution)) { return execution_has_stages(execution) ?",
                "if (!execution_kind_moves(execution->kind) && !execution->automatic && "
                "step_kinds[kind].move_stage != MOVE_PREPARES && !standing_is_alive(standing_of(state, service, "
                "execution->to))) { return HOLD_DOWN; } if (past_is_old_move(execution)) { "
                "return execution_has_stages(execution) ?"),
        options=("--with", "setbacks"),
    ),
    "alarm-without-reason": Mutant(
        "the alarm of a held move doesn't give the reason that `status` gives",
        [WORDS],
        replace("describe_wait", '"the move %sto %s waits: %s", back, to, words);',
                '"the move %sto %s waits", back, to);'),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "explain-without-reason": Mutant(
        "`explain` doesn't give the reason for which a move is held",
        [WORDS],
        replace("document_execution_of", "course_document(facts, outlook)", "NULL"),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "stall-unpaged": Mutant(
        "a cut-over that makes no progress for a minute pages nobody",
        [HELPED, "no silent outage (30)"],
        assigns("move_waits", "is_on_time", "true"),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
}

DEAD_DESTINATION = {
    "never-gives-way": Mutant(
        "a move whose records wait for a dead region holds up the next failover",
        ["worse-than-nothing", "stranded"],
        replace("gives_way_to_failover", "return execution->phase == EXECUTION_RUNNING && move_follows_standings",
                "return false && move_follows_standings"),
        options=("--staged", "latch-only"),
    ),
    "gives-way-without-debts": Mutant(
        "a move that gives way leaves no debt for what it has sent",
        ["nothing of an older epoch (13, 16)", "an execution is never lost (16)"],
        replace("step_leaves_debt", "|| execution_is_move(execution);", ";"),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "debts-hold-cut-over": Mutant(
        "the cut-over of a failover waits for debts at zones",
        IDLE + ["steps in their order (15)"],
        replace("passes_zone_debts", "!past_waits_for_zone_debts(state, service, to)", "false"),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "edited-records-leave": Mutant(
        "while the destination is down, `dns` takes records away from a region to which somebody has pointed them",
        [SENT],
        # The rule holds the step too, before the records are read.
        replace("task_end_if_records_must_stay", "!move_keeps_users_in(state, service, region)", "true")
        + in_row("keeps_trying_dns", r" && lacks_only_dns\(j, r\)", ""),
        options=("--staged", "edited-records", "--with", "third-region"),
    ),
    "records-pass-debts": Mutant(
        "the records of a failover don't wait for debts at zones",
        ["steps in their order (15)", "nothing of an older epoch (13, 16)"],
        replace("wait_for_own_debts", "< ZONE_MAX ? debts->zones : 0;", "< ZONE_MAX ? 0 : 0;")
        + replace("needs_are_sound", "passes_zones && !writes_records ?", "passes_zones ?"),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
}

TURNS = {
    "turn-awaits-cooldown": Mutant(
        "`cooldown` holds an undo or a redirection",
        IDLE,
        replace("move_turn_gate", "{GATE_AUTOMATION, state->halted},",
                "{GATE_AUTOMATION, state->halted}, {GATE_COOLDOWN, state->time_ms < policy_cooldown_end_ms(state, "
                "service)},"),
        options=("--with", "setbacks,before-switch,repair"),
    ),
    "turn-unless-half-moved": Mutant(
        "a half-moved service gets no undo and no redirection",
        IDLE,
        replace("move_turn_gate", "{GATE_AUTOMATION, state->halted},",
                "{GATE_AUTOMATION, state->halted}, {GATE_IN_PROGRESS, s->half_moved},"),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "turn-unpaged": Mutant(
        "a move that is ended, undone or redirected pages nobody",
        ["a move that Noctua gives up is paged (30)"],
        condition("was_given_up", "service_is_managed", "true"),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
}

MEMORY = {
    "from-the-last-move": Mutant(
        "NOCTUA_FROM comes from the last move, and not from the regions that may be writable",
        [STORE, "before_switch is told the other region (41)"],
        replace("before_switch_begin", "from != NONE_INDEX ? from : execution->from", "execution->from")
        + replace("move_origin", "from == to && stray != NONE_INDEX ? stray : from;", "from;"),
        options=("--with", "before-switch,capacity,third-region,two-services"),
    ),
    "writable-forgotten": Mutant(
        "a region is forgotten although the runbook hasn't succeeded",
        [STORE, "before_switch is told the other region (41)"],
        replace("before_switch_note_switch", "keeps_list ? writable_regions(s) : 0", "0"),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "writable-for-ever": Mutant(
        "a person's successful run of the runbook makes Noctua forget no region",
        ["the store follows (41)"],
        replace("update_writable_regions", "(run_is_before_switch(run) || to == region_bit(s->active))",
                "run_is_before_switch(run)"),
        options=("--with", "before-switch,long-programs,lease,third-region,repair"),
    ),
    "writable-unpaged": Mutant(
        "a store that may be writable in another region pages nobody",
        [STORE],
        condition("concern_store_writable", "service_is_managed", "true"),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "stopped-program-ignored": Mutant(
        "`before_switch` runs while a stopped program of its last run is still at work",
        ["before_switch runs once at a time (42)"],
        replace("before_switch_awaits_program", "return may_run;", "return false;"),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "silent-program-awaited": Mutant(
        "`before_switch` waits for a stopped program on a node that is silent",
        IDLE + [TIMED],
        condition("before_switch_awaits_program", "expired", "node == NONE_INDEX"),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "unfenced-forgotten": Mutant(
        "a region that was down during `before_switch` returns with a writable store, and nobody is told",
        ["two-stores"],
        replace("update_writable_regions", "(doubts ? from : 0)) & ~to;", "(doubts ? 0 : 0)) & ~to;")
        + replace("note_old_store", "s->unfenced |= region_bit(from);", ""),
        options=("--nights",),
    ),
    "runbook-ignores-pause": Mutant(
        "a pause doesn't hold a move between the steps of its runbook",
        ["a pause holds every step (43)"],
        replace("before_switch_is_under_pause", "return execution_has_stages(execution) &&", "return false &&"),
        options=("--with", "setbacks,cold,errors,before-switch,lease,third-region"),
    ),
    "pause-uses-time-out": Mutant(
        "the time-out of `before_switch` runs during a pause",
        [TIMED],
        assigns("before_switch_follow_pauses", "run->timed_wall_ms", None),
        options=("--staged", "decisions", "--with", "before-switch"),
    ),
}

CAUSES = {
    "repair-after-a-blip": Mutant(
        "records are repaired although the region that they name is only failing",
        [LASTING, VOTES],
        replace("repair_refusal", "standing_of(state, service, region) != STANDING_DEAD)", "false)"),
        options=("--with", "setbacks,repair"),
    ),
    "unsteered-set-votes": Mutant(
        "with `steer: none`, a replica set without a primary votes the active region down",
        [LASTING],
        assigns("fill_set_target", "ret->is_common", "false"),
        options=("--set", "--with", "steer-none"),
    ),
    "unsteered-set-unpaged": Mutant(
        "with `steer: none`, a replica set without a primary pages nobody",
        [HELPED],
        replace("rows", "SOON, NO_PRIMARY,", "SOON, NONE,", times=2),
        options=("--with", "steer-none"),
    ),
}

MOVE_MUTANTS = STAGES | STANDINGS | HOLDS | DEAD_DESTINATION | TURNS | MEMORY | CAUSES
