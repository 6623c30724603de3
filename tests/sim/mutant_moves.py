"""One deliberate bug for each rule of a move (docs/internals/protocol.md). Each removes its rule, and nothing else."""

from mutant import CORE, Mutant

MOVE = CORE + "move.c"
STANDING = CORE + "verdict/standing.c"
RECENT = CORE + "verdict/recent_moves.c"
RUNBOOK = CORE + "before_switch.c"
CONCERNS = "coordinator/explain/concerns/"

SENT = "users are sent by the true health (38)"
TAKEN = "service is taken by the true health (38)"
ASKED = "the question is asked (38)"
COSTS = "a move between living regions costs its stated time (39)"
HELPED = "users are served, or people are asked for help (30)"
LASTING = "Noctua acts on a lasting failure (10)"
ENDED = "only some moves are ended (10)"
TURNED = "only some moves are turned (10)"
STORE = "a wrong store is paged (41)"
TIMED = "before_switch has its time, and no more (40)"
WORDS = "a held move is explained in the same words (30)"
# Noctua waits although it could help.
IDLE = ["users are brought to a region that can serve them (22)", "a failure is followed by a move (22)",
        "no step waits without a reason (39)"]


def turn_ignores(gate):
    """The edits with which neither apply nor the leader asks this gate before an undo or a redirection."""
    return [(MOVE, "        if (gates[i].fails) {", f"        if (gates[i].fails && gates[i].gate != {gate}) {{"),
            (CORE + "verdict/gates.c", "    failing &= ~GATE_BIT(GATE_IN_PROGRESS);",
             f"    gates[{gate}] = gates[GATE_IN_PROGRESS];\n"
             f"    failing &= ~GATE_BIT(GATE_IN_PROGRESS) & ~GATE_BIT({gate});")]


STAGES = {
    "errors-cut-over-early": Mutant(
        "a failover because of errors begins its cut-over before the copies are ready",
        [COSTS],
        [(MOVE, "if (errors_failover_prepares(execution) && origin != STANDING_DEAD) {", "if (false) {")],
        world=(148, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "errors-take-the-lease": Mutant(
        "a failover because of errors takes the lease while it prepares",
        [COSTS],
        [(CORE + "lease.c", " || execution->of_errors;", ";")],
        world=(24, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "switchover-cuts-over-early": Mutant(
        "a switchover begins its cut-over before the copies are ready",
        [COSTS, "a preparation moves nothing (39)"],
        [(CORE + "plan.c", "kind == EXECUTION_SWITCHOVER ? capacity : 0;", "0;"),
         (CORE + "plan.c", " || (kind == EXECUTION_SWITCHOVER && stage != STAGE_CAPACITY);", ";")],
        world=(1, 100),
        options=("--with", "setbacks,warm,errors,lease,before-switch"),
    ),
    "stages-in-a-row": Mutant(
        "a failover from a dead region waits for the copies before it begins its cut-over",
        IDLE,
        [(MOVE, "return execution->of_errors && capacity", "return execution->kind == EXECUTION_FAILOVER && capacity"),
         (MOVE, "prepares(execution) && origin != STANDING_DEAD", "prepares(execution)")],
        world=(16, 150),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
}

STANDINGS = {
    "sick-is-well": Mutant(
        "a region with errors stands as well",
        [SENT, TAKEN, ASKED, "users are served"],
        [(STANDING, "errors_are_seen(state, service, region) ? STANDING_SICK : STANDING_WELL;", "STANDING_WELL;")],
        world=(6, 100),
        options=("--with", "setbacks,warm,errors,lease,repair"),
    ),
    "returned-is-well": Mutant(
        "a region that has just come back stands as well",
        [SENT, TAKEN],
        [(STANDING, "if (!region_is_steady(state, service, region)) {", "if (false) {")],
        world=(20, 150),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services"),
    ),
    "cold-is-returned": Mutant(
        "a cold standby that has started must be alive for `confirm`",
        IDLE + [COSTS, LASTING],
        [(STANDING, "if (!region_is_steady(state, service, region)) {", "if (s->back_ms[region] != 0) {")],
        world=(31, 150),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
    "failing-is-dead": Mutant(
        "a region is dead as soon as it is voted down",
        [LASTING, ASKED],
        [(STANDING, "s->down_ms[region] == DOWN_FOR_LONG && !standing_is_starting", "!standing_is_starting")],
        world=(6, 100),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "starting-is-dead": Mutant(
        "a cold standby is dead before `ready_within` is over",
        [LASTING, "a cold standby passes its checks first (24)"],
        [(STANDING, " && !standing_is_starting(state, service, region);", ";")],
        world=(14, 100),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "failing-cold-is-dead": Mutant(
        "a cold standby that has started is dead as soon as it is voted down",
        [LASTING, ASKED],
        [(STANDING, "s->down_ms[region] == DOWN_FOR_LONG && !standing_is_starting",
          "(s->down_ms[region] == DOWN_FOR_LONG || region == capacity_warming_region(state, service)) &&\n"
          "!standing_is_starting")],
        world=(10, 150),
        options=("--with", "setbacks,cold,errors,lease"),
    ),
    "never-dead": Mutant(
        "a region that stays down is failing for ever",
        IDLE,
        [(STANDING, "return is_dead ? STANDING_DEAD : STANDING_FAILING;", "return STANDING_FAILING;")],
        world=(3, 150),
        options=("--with", "setbacks,cold,errors,before-switch,lease,third-region"),
    ),
    "silence-fails": Mutant(
        "a region for which votes are missing is down",
        [ASKED],
        [(STANDING, "    if (steady_is_voted_down(state, service, region)) {",
          "    if (!votes_say_alive(state, service, region)) {")],
        world=(1, 60),
        options=("--wild",),
    ),
    "silence-revives": Mutant(
        "a region that was down is back when votes are missing",
        [SENT, TAKEN, ASKED],
        [(STANDING, "== STEADY_DOWN && votes_say_alive(state, service, region)) {", "== STEADY_DOWN) {")],
        world=(1, 60),
        options=("--wild",),
    ),
}

QUESTION = {
    "well-waits": Mutant(
        "a failover to a well region waits when its origin has recovered",
        IDLE,
        [(MOVE, "    case STANDING_WELL:\n        return HOLD_NONE;",
          "    case STANDING_WELL:\n        return execution->automatic && !execution->of_errors &&\n"
          "            standing_is_alive(origin) ? HOLD_SICK : HOLD_NONE;")],
        world=(4, 150),
        options=("--with", "setbacks,cold,errors,before-switch,lease,third-region"),
    ),
    "sick-gets-users": Mutant(
        "an automatic move goes to a sick region although its origin is no sicker",
        [TAKEN],
        [(MOVE, "? HOLD_SICK", "? HOLD_NONE")],
        world=(3, 150),
        options=("--staged", "long-lease", "--with", "errors,lease", "--without-standings"),
    ),
    "sick-holds-people": Mutant(
        "a person's move to a sick region waits",
        IDLE + [COSTS],
        [(MOVE, "return execution->automatic && standing_is_alive(origin) &&", "return standing_is_alive(origin) &&")],
        world=(67, 150),
        options=("--with", "setbacks,warm,errors,lease,repair"),
    ),
    "sick-holds-rescue": Mutant(
        "a move to a sick region waits although its origin is down",
        IDLE + ["users are served"],
        [(MOVE, " && standing_is_alive(origin) && !would_be_half_moved(s)", " && !would_be_half_moved(s)")],
        world=(1, 60),
        options=("--story", "sick-standby"),
    ),
    "returned-gets-switch": Mutant(
        "an automatic move switches to a region that has just come back",
        [SENT],
        [(MOVE, "step_kinds[kind].needs_steady", "kind == STEP_BEFORE_SWITCH")],
        world=(20, 150),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services", "--without-standings"),
    ),
    "returned-gets-runbook": Mutant(
        "an automatic move runs `before_switch` for a region that has just come back",
        [TAKEN, ASKED],
        [(MOVE, "step_kinds[kind].needs_steady", "kind == STEP_SWITCH")],
        world=(88, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "returned-holds-people": Mutant(
        "a person's move waits for a region that has just come back",
        IDLE + [COSTS],
        [(MOVE, "return execution->automatic && step_kinds[kind].needs_steady",
          "return step_kinds[kind].needs_steady")],
        world=(74, 150),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services"),
    ),
    "down-gets-cut-over": Mutant(
        "the steps before `switch` go from a living region to one that is down",
        [TAKEN, ASKED],
        [(MOVE, "return origin == STANDING_DEAD || (is_failover", "return true || (is_failover")],
        world=(27, 150),
        options=("--with", "setbacks,set,before-switch,lease,third-region,advise"),
    ),
    "down-gets-switch": Mutant(
        "a move switches from a living region to one that is down",
        [SENT, ASKED],
        [(MOVE, "    return execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&",
          "    return standing_is_alive(origin) ||\n"
          "           execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&")],
        world=(14, 150),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
    "down-gets-records": Mutant(
        "the records go from a living region to one that is down",
        [SENT, ASKED],
        [(MOVE, "return (users == execution->to ? origin : standing_of(state, service, users)) ==",
          "return true || standing_of(state, service, users) ==")],
        world=(232, 150),
        options=("--with", "setbacks,warm,errors,lease,before-switch,third-region"),
    ),
    "both-down-switch": Mutant(
        "a move switches from a dead region to a warm standby that is down",
        [SENT, ASKED],
        [(MOVE, "    return execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&",
          "    return origin == STANDING_DEAD && !capacity_is_cold(state, service, execution->to) ||\n"
          "           execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&")],
        world=(15, 100),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services"),
    ),
    "both-down-hold-steps": Mutant(
        "the steps before `switch` wait for the destination although the origin is dead",
        IDLE,
        [(MOVE, "return origin == STANDING_DEAD || (is_failover", "return (is_failover")],
        world=(13, 150),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
    "both-down-hold-records": Mutant(
        "the records of a move that has switched wait although the users' region is dead",
        IDLE,
        [(MOVE, "return (users == execution->to ? origin : standing_of(state, service, users)) ==",
          "return false && standing_of(state, service, users) ==")],
        world=(115, 150),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
    "asked-within-runbook": Mutant(
        "the question is asked between the steps of `before_switch`",
        IDLE + [TIMED, COSTS],
        [(CORE + "pending.c", "? before_switch_is_under_pause(state, run)",
          "? before_switch_is_under_pause(state, run) ||\n"
          "move_hold_of(state, state_find_service(state, run->service), STEP_BEFORE_SWITCH) != HOLD_NONE")],
        world=(3, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "asked-within-promotion": Mutant(
        "the question is asked again after a promotion has begun",
        ["a promotion that has begun is not held (35)"],
        [(CORE + "pending.c", "return step_kinds[step->kind].move_stage == MOVE_REDIRECTS &&",
          "return (step_kinds[step->kind].move_stage == MOVE_REDIRECTS || step->kind == STEP_PROMOTE) &&")],
        world=(13, 100),
        options=("--with", "setbacks,steer-config,lease"),
    ),
    "skip-ignored": Mutant(
        "a move is held, ended or undone although a person has skipped `target_healthy`",
        IDLE + [TURNED, ENDED],
        [(MOVE, "(execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0;", "true;")],
        world=(9, 100),
        options=("--with", "setbacks,warm,errors,lease,before-switch"),
    ),
    "cold-never-switched": Mutant(
        "a failover from a dead region waits for a cold standby beyond `ready_within`",
        IDLE,
        [(MOVE, "!may_be_redirected(state, service);", "false;")],
        world=(7, 100),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
    "cold-after-a-blip": Mutant(
        "a failover switches to a cold standby that hasn't started, from a region that is only failing",
        [SENT, ASKED],
        [(MOVE, "EXECUTION_FAILOVER && origin == STANDING_DEAD &&",
          "EXECUTION_FAILOVER && !standing_is_alive(origin) &&")],
        world=(20, 150),
        options=("--with", "setbacks,cold,errors,lease"),
    ),
    "repair-held": Mutant(
        "`adopt` and a person's `repair` wait for a region that is down",
        IDLE + ["liveness (16, 22)"],
        [(MOVE, "    if (!execution->has_stages) {\n        return old_move_hold_of",
          "    if (!execution_kind_moves(execution->kind) && !execution->automatic &&\n"
          "        step_kinds[kind].move_stage != MOVE_PREPARES &&\n"
          "        !standing_is_alive(standing_of(state, service, execution->to))) {\n"
          "        return HOLD_DOWN;\n    }\n    if (!execution->has_stages) {\n        return old_move_hold_of")],
        world=(14, 150),
        options=("--with", "setbacks"),
    ),
    "alarm-without-reason": Mutant(
        "the alarm of a held move doesn't give the reason that `status` gives",
        [WORDS],
        [(CONCERNS + "turns.c", '"the move %sto %s waits: %s", back, to, words);',
          '"the move %sto %s waits", back, to);')],
        world=(6, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "explain-without-reason": Mutant(
        "`explain` doesn't give the reason for which a move is held",
        [WORDS],
        [("coordinator/explain/documents/service.c", "course_document(facts, service)", "NULL")],
        world=(6, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "stall-unpaged": Mutant(
        "a cut-over that makes no progress for a minute pages nobody",
        [HELPED, "no silent outage (30)"],
        [(CONCERNS + "turns.c", "stalled_ms < COURSE_STALLED_MS ||", "true ||")],
        world=(6, 150),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
}

DEAD_DESTINATION = {
    "never-ended": Mutant(
        "a move to a dead region stays open although its origin could serve",
        IDLE + [COSTS],
        [(MOVE, "? WAY_UNDO : WAY_END;", "? WAY_UNDO : WAY_NONE;")],
        world=(11, 100),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "ended-after-promotion": Mutant(
        "a move that may have promoted something is ended, and not undone",
        [ENDED],
        [(MOVE, "? WAY_UNDO : WAY_END;", "? WAY_END : WAY_END;")],
        world=(6, 150),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "never-undone": Mutant(
        "a move that has promoted a dead region is not undone",
        IDLE,
        [(MOVE, "? WAY_UNDO : WAY_END;", "? WAY_NONE : WAY_END;")],
        world=(35, 100),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "undo-asks-nobody": Mutant(
        "an undo asks nobody when its `before_switch` fails",
        ["an undo whose runbook fails asks a person (40)"],
        [(CORE + "runs.c", "(!run->of_failover || run->of_undo);", "!run->of_failover;")],
        world=(11, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "undo-switches-anyway": Mutant(
        "an undo switches although its `before_switch` was aborted",
        ["an undo whose runbook fails asks a person (40)"],
        [(CORE + "apply/turn.c", "steps[i].continue_on_failure = false;", "steps[i].continue_on_failure = true;")],
        world=(11, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "never-redirected": Mutant(
        "a move between two dead regions is not redirected to a third one",
        IDLE,
        [(MOVE, "origin == STANDING_DEAD ? WAY_REDIRECT : WAY_NONE;", "WAY_NONE;")],
        world=(26, 150),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services"),
    ),
    "redirected-after-a-blip": Mutant(
        "a move is redirected although its origin isn't dead",
        [LASTING, ASKED],
        [(MOVE, "origin == STANDING_DEAD ? WAY_REDIRECT : WAY_NONE;", "WAY_REDIRECT;")],
        world=(1, 150),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services"),
    ),
    "never-gives-way": Mutant(
        "a move whose records wait for a dead region holds up the next failover",
        IDLE,
        [(MOVE, "return execution->phase == EXECUTION_RUNNING && follows_standings",
          "return false && follows_standings")],
        world=(11, 150),
        options=("--with", "setbacks,latch"),
    ),
    "gives-way-without-debts": Mutant(
        "a move that gives way leaves no debt for what it has sent",
        ["nothing of an older epoch (13, 16)", "an execution is never lost (16)"],
        [(CORE + "debts.c", " || execution->has_stages;", ";")],
        world=(81, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "debts-hold-cut-over": Mutant(
        "the cut-over of a failover waits for debts at zones",
        IDLE + ["steps in their order (15)"],
        [(CORE + "plan.c", "state_has(state, FEATURE_FAILOVER_PASSES_DEBTS) ||", "false ||")],
        world=(24, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "edited-records-leave": Mutant(
        "while the destination is down, `dns` takes records away from a region to which somebody has pointed them",
        [SENT, TAKEN],
        [("coordinator/executor/attempt.c", "!move_keeps_users_in(state, service, region)", "true")],
        world=(210694, 150),
    ),
    "records-pass-debts": Mutant(
        "the records of a failover don't wait for debts at zones",
        ["steps in their order (15)", "nothing of an older epoch (13, 16)"],
        [(CORE + "plan.c", "< ZONE_MAX ? debts->zones : 0;", "< ZONE_MAX ? 0 : 0;"),
         (CORE + "plan.c", "passes_zones && !writes_records ?", "passes_zones ?")],
        world=(24, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "cooldown-from-switch": Mutant(
        "`cooldown` holds the next failover although no user has been moved",
        IDLE + ["cooldown (9)"],
        [(RECENT, "    if (!move_has_redirected(s)) {\n",
          "    if (!move_has_redirected(s)) {\n"
          "        if (s->execution.has_stages && may_start_cooldown(&s->execution)) {\n"
          "            s->last_move_end_ms = committed_time_nonzero(state);\n        }\n")],
        world=(3, 100),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "no-cooldown-while-open": Mutant(
        "a move that has moved users and is still open starts no `cooldown`",
        ["cooldown (9)"],
        [(RECENT, " && may_start_cooldown(&s->execution)) {", " && false) {")],
        world=(64, 150),
        options=("--with", "setbacks,cold,errors,before-switch,lease,third-region"),
    ),
}

TURNS = {
    "turn-ignores-lag": Mutant(
        "an undo or a redirection doesn't pass the gates of the replica set",
        ["no promotion beyond the lag limit (6)"],
        [(CORE + "verdict/gates.c", "    failing &= ~GATE_BIT(GATE_IN_PROGRESS);",
          "    gates[GATE_REPLICATION_LAG] = gates[GATE_IN_PROGRESS];\n"
          "    failing &= ~GATE_BIT(GATE_IN_PROGRESS) & ~GATE_BIT(GATE_REPLICATION_LAG);"),
         (CORE + "apply/turn.c", " || !leaders_gates_pass(state, c)) {", ") {")],
        world=(17, 150),
        options=("--with", "setbacks,steer-config,lease"),
    ),
    "turn-awaits-cooldown": Mutant(
        "`cooldown` holds an undo or a redirection",
        IDLE,
        [(MOVE, "        {GATE_AUTOMATION, state->halted},\n",
          "        {GATE_AUTOMATION, state->halted},\n"
          "        {GATE_COOLDOWN, state->time_ms < policy_cooldown_end_ms(state, service)},\n")],
        world=(26, 150),
        options=("--with", "setbacks,before-switch,repair"),
    ),
    "turn-unless-half-moved": Mutant(
        "a half-moved service gets no undo and no redirection",
        IDLE,
        [(MOVE, "        {GATE_AUTOMATION, state->halted},\n",
          "        {GATE_AUTOMATION, state->halted},\n        {GATE_IN_PROGRESS, s->half_moved},\n")],
        world=(26, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "turn-unapproved": Mutant(
        "a move is undone or redirected in mode `advise` without an approval",
        ["one approval a turn (7)"],
        [(MOVE, "spec->mode != MODE_AUTO && !is_approved", "false")],
        world=(56, 150),
        options=("--with", "setbacks,warm,errors,lease,before-switch"),
    ),
    "turn-under-veto": Mutant(
        "a move is undone or redirected under a veto",
        ["no DECIDE under an override (8)"],
        turn_ignores("GATE_VETOED"),
        world=(29, 150),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "turn-under-pause": Mutant(
        "a move is undone or redirected under a pause",
        ["no DECIDE under an override (8)"],
        turn_ignores("GATE_PAUSED"),
        world=(67, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "turn-under-maintenance": Mutant(
        "a move is undone or redirected to a region in maintenance",
        ["no DECIDE under an override (8)"],
        turn_ignores("GATE_TARGET_MAINTENANCE"),
        world=(3, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "turn-after-force": Mutant(
        "a move that forces a config is ended or undone",
        [TURNED, ENDED],
        [(MOVE, "execution_find_step(execution, STEP_FORCE) == NULL && execution->to", "execution->to")],
        world=(33, 150),
        options=("--set", "--with", "setbacks,steer-config,lease"),
    ),
    "ordered-failover-given-up": Mutant(
        "a person's failover is ended or undone",
        [TURNED, ENDED],
        [(MOVE, ": execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;", ": !service->half_moved;")],
        world=(7, 100),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
    "ordered-failover-gives-way": Mutant(
        "a person's failover gives way to an automatic one",
        [TURNED, "an execution is never lost (16)"],
        [(MOVE, "               !is_failover_by_person(execution);", "true;")],
        world=(485, 150),
        options=("--with", "latch"),
    ),
    "switchover-redirected": Mutant(
        "a switchover is redirected",
        [TURNED],
        [(MOVE, "    if (!execution->automatic) {\n        return would_be_half_moved",
          "    if (!execution->automatic && !would_be_half_moved(s)) {\n        return would_be_half_moved")],
        world=(2, 150),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "turn-unpaged": Mutant(
        "a move that is ended, undone or redirected pages nobody",
        ["a move that Noctua gives up is paged (30)"],
        [(CONCERNS + "turns.c", "if (ending.kind != kind || !service_is_managed(s)) {", "if (true) {")],
        world=(6, 100),
        options=("--with", "setbacks,before-switch,long-programs,lease,third-region,repair"),
    ),
    "counted-at-switch": Mutant(
        "`max_moves` doesn't count a move that is given up during its cut-over",
        ["moves a window (9)"],
        [(RECENT, "        move_has_cut_over(execution)) {",
          "        execution_find_step(execution, STEP_SWITCH)->start_index != 0 && execution->turn != TURN_UNDO) {")],
        world=(13, 150),
        options=("--with", "setbacks,warm,errors,lease,before-switch"),
    ),
    "turn-counted-again": Mutant(
        "`max_moves` counts a move and its undo or redirection as two",
        IDLE + ["moves a window (9)"],
        [(CORE + "apply/turn.c", "execution->is_counted = is_counted;", "execution->is_counted = false;")],
        world=(3, 100),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "people-counted": Mutant(
        "`max_moves` counts people's moves",
        IDLE + ["moves a window (9)"],
        [(RECENT, "execution->has_stages && execution->automatic && !execution->is_counted",
          "execution->has_stages && !execution->is_counted")],
        world=(3, 150),
        options=("--with", "setbacks,before-switch,lease,third-region,two-services"),
    ),
    "redirections-loop": Mutant(
        "`max_moves` doesn't hold a second redirection",
        ["moves a window (9)"],
        [(MOVE, "bool redirects_again = execution->turn == TURN_REDIRECT &&", "bool redirects_again = false &&")],
        world=(37, 100),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "failed-start-forgotten": Mutant(
        "errors send a service again to a cold standby that has just failed to start",
        [LASTING],
        [(CORE + "verdict/errors.c", "if (is_cold && state->time_ms < errors_retry_ms(state, service, region)) {",
          "if (false) {")],
        world=(45, 150),
        options=("--with", "setbacks,cold,errors,lease,repair"),
    ),
}

MEMORY = {
    "from-the-last-move": Mutant(
        "NOCTUA_FROM comes from the last move, and not from the regions that may be writable",
        [STORE, "before_switch is told the other region (41)"],
        [(RUNBOOK, "from != NONE_INDEX ? from : execution->from", "execution->from"),
         (MOVE, "from == to && stray != NONE_INDEX ? stray : from;", "from;")],
        world=(22, 150),
        options=("--with", "before-switch,capacity,third-region,two-services"),
    ),
    "writable-forgotten": Mutant(
        "a region is forgotten although the runbook hasn't succeeded",
        [STORE, "before_switch is told the other region (41)"],
        [(RUNBOOK, "keeps_list ? writable_regions(s) | region_bit(execution->to) : 0", "0")],
        world=(3, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "writable-for-ever": Mutant(
        "a person's successful run of the runbook makes Noctua forget no region",
        ["the store follows (41)"],
        [(RUNBOOK, "(run_is_before_switch(run) || to == region_bit(s->active))", "run_is_before_switch(run)")],
        world=(5, 60),
        options=("--with", "before-switch,long-programs,lease,third-region,repair"),
    ),
    "writable-unpaged": Mutant(
        "a store that may be writable in another region pages nobody",
        [STORE],
        [(CONCERNS + "turns.c", "if (stray == NONE_INDEX || !service_is_managed(s) ||", "if (true ||")],
        world=(3, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "stopped-program-ignored": Mutant(
        "`before_switch` runs while a stopped program of its last run is still at work",
        ["before_switch runs once at a time (42)"],
        [(RUNBOOK, "    return may_run;", "    return false;")],
        world=(8, 150),
        options=("--with", "cold,errors,before-switch,lease,third-region"),
    ),
    "silent-program-awaited": Mutant(
        "`before_switch` waits for a stopped program on a node that is silent",
        IDLE + [TIMED],
        [(RUNBOOK, "node == NONE_INDEX || state->nodes[node].expired", "node == NONE_INDEX")],
        world=(131, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
    "runbook-ignores-pause": Mutant(
        "a pause doesn't hold a move between the steps of its runbook",
        ["a pause holds every step (43)"],
        [(RUNBOOK, "return execution->has_stages && (", "return false && (")],
        world=(29, 100),
        options=("--with", "setbacks,cold,errors,before-switch,lease,third-region"),
    ),
    "pause-uses-time-out": Mutant(
        "the time-out of `before_switch` runs during a pause",
        [TIMED],
        [(RUNBOOK, "            run->timed_wall_ms = now_ms > used_ms ? now_ms - used_ms : 0;\n", "")],
        world=(67, 150),
        options=("--with", "setbacks,before-switch,lease,third-region"),
    ),
}

CAUSES = {
    "repair-after-a-blip": Mutant(
        "records are repaired although the region that they name is only failing",
        [LASTING, ASKED],
        [(CORE + "apply/repair.c", "standing_of(state, service, region) != STANDING_DEAD) {", "false) {")],
        world=(37, 150),
        options=("--with", "setbacks,repair"),
    ),
    "unsteered-set-votes": Mutant(
        "with `steer: none`, a replica set without a primary votes the active region down",
        [LASTING],
        [("coordinator/probe/spec_targets.c",
          "state_has(state, FEATURE_COMMON_PRIMARY) && !spec_promotes(mongo);", "false;")],
        world=(5, 150),
        options=("--set", "--with", "steer-none"),
    ),
    "unsteered-set-unpaged": Mutant(
        "with `steer: none`, a replica set without a primary pages nobody",
        [HELPED],
        [(CONCERNS + "concerns.c", "SOON, NO_PRIMARY, ", "SOON, NONE, ")],
        world=(60, 150),
        options=("--with", "steer-none"),
    ),
}

MOVE_MUTANTS = STAGES | STANDINGS | QUESTION | DEAD_DESTINATION | TURNS | MEMORY | CAUSES
