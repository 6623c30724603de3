"""Deliberate bugs in the checks under "What apply checks" in docs/internals/protocol.md.

The real rule seldom asks for what these checks refuse, so most of the mutants need the random rule (random_rule.h).
Three checks matter too rarely even then, and have only unit tests (test_rulings.c, test_bounds.c): an undo makes no
evidence, a person's failover gives way to no automatic one, and no move out of a living region is exempt.
"""

from edits import condition, replace
from mutant import Mutant

TURNED = "only some moves are turned (38)"
ENDED = "only some moves are ended (38)"
EVIDENCE = "a turn away from the users has evidence (38)"
OVERRIDDEN = "no DECIDE under an override (8)"
FRUITLESS = "fruitless cut-overs are bounded (9)"
PACE = ["cooldown (9)", "moves a window (9)"]

RANDOM = ("--random-rule", "--with", "before-switch,lease,third-region")
RANDOM_QUICK = ("--random-rule", "--with", "third-region")  # moves that soon reach the users
RANDOM_SET = ("--random-rule", "--with", "setbacks,steer-config,lease")


def turn_ignores(gate):
    return (replace("move_turn_gate", "if (gates[i].fails)", f"if (gates[i].fails && gates[i].gate != {gate})")
            + replace("read_gate", "!is_for(a, row->purposes)",
                      f"!is_for(a, row->purposes) || (a->purpose == FOR_TURN && a->gate == {gate})"))


def mutant(what, about, edits, options=RANDOM):
    return Mutant(what, about, edits, options=options)


LEASE = {
    "lease-taken-at-once": mutant(
        "a move takes the lease while it prepares",
        ["a preparation keeps the lease (39)"],
        replace("keeps_lease", "lease != NULL && lease->phase == STEP_WAITING", "false"),
        options=("--with", "setbacks,cold,errors,lease")),
    "lease-back-beside-promotion": mutant(
        "the active region regains its lease although a replaced move has promoted another region",
        ["no lease beside a promotion (36)"],
        replace("lease_region", "!s->promoted_away;", "true;")),
}

REPLACEMENTS = {
    "turn-without-evidence": mutant(
        "a move that no failure began is redirected",
        [EVIDENCE],
        replace("move_may_turn_to", "(has_evidence || region == move_users_region(s) || region == s->active);",
                "true;")),
    "turn-after-arrival": mutant(
        "a move is turned although the users have arrived",
        [TURNED],
        replace("move_may_turn_to", "&& (move_is_leaving(s) || !move_has_switched(execution)) &&", "&&")),
    "turn-to-destination": mutant(
        "a move is replaced by a move to the same region",
        [TURNED],
        replace("move_may_turn_to", "(region != execution->to || may_repeat) &&", "")),
    "repeat-before-proof": mutant(
        "a move is begun again while its runbook may still promote the databases",
        [TURNED],
        replace("move_may_turn_to", "proof != NULL && proof->phase == STEP_INTENDED;", "proof != NULL;"),
        options=("--random-rule", "--with", "before-switch,databases")),
    "turn-after-force": mutant(
        "a move that forces a config is ended or undone",
        [TURNED, ENDED],
        replace("move_may_be_replaced", "execution_find_step(execution, STEP_FORCE) == NULL));", "true));"),
        options=("--random-rule", "--set", "--with", "steer-config")),
    "ordered-failover-given-up": mutant(
        "a person's failover is ended or undone",
        [TURNED, ENDED],
        replace("move_may_be_replaced", ": execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;",
                ": !service->half_moved;")),
    "mending-given-up": mutant(
        "a person's switchover of a half-moved service is undone",
        [TURNED, ENDED],
        replace("move_may_be_replaced", "EXECUTION_SWITCHOVER && !service->half_moved;", "EXECUTION_SWITCHOVER;")),
    "skip-ignored": mutant(
        "a move is ended or undone although a person has skipped `target_healthy`",
        [TURNED, ENDED],
        replace("move_follows_standings", "(execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0;", "true;")),
    "ended-after-promotion": mutant(
        "a move that may have promoted something is ended, and not undone",
        [ENDED],
        replace("move_turn_only_ends", "&& !move_would_leave_parts(service);", ";")),
}

PERMISSION = {
    "turn-unapproved": mutant(
        "a move is undone or redirected in mode `advise` without an approval",
        ["one approval a turn (7)"],
        turn_ignores("GATE_MODE")),
    "turn-under-veto": mutant(
        "a move is undone or redirected under a veto", [OVERRIDDEN], turn_ignores("GATE_VETOED")),
    "turn-under-pause": mutant(
        "a move is undone or redirected under a pause", [OVERRIDDEN], turn_ignores("GATE_PAUSED")),
    "turn-under-maintenance": mutant(
        "a move is undone or redirected under maintenance", [OVERRIDDEN], turn_ignores("GATE_TARGET_MAINTENANCE")),
    "turn-ignores-lag": mutant(
        "an undo or a redirection doesn't pass the gates of the replica set",
        ["no promotion beyond the lag limit (6)"],
        replace("check_turn", "|| !leaders_gates_pass(state, c))", ")"),
        options=RANDOM_SET),
}

BOUNDS_AND_RECORDS = {
    "decision-ignores-bounds": mutant(
        "apply leaves `cooldown` and `max_moves` to the leader",
        PACE,
        condition("check_automatic_gates", "bounds_exempt_move", "false"),
        options=RANDOM_QUICK),
    "exempt-twice": mutant(
        "two moves in a row are exempt from `cooldown` and `max_moves`",
        PACE,
        replace("bounds_exempt_move", "&& !s->was_exempt &&", "&&"),
        options=RANDOM_QUICK),
    "people-counted": mutant(
        "`max_moves` counts people's moves",
        PACE,
        replace("bounds_note_arrival", "if (execution->automatic && !execution->is_counted)",
                "if (!execution->is_counted)"),
        options=RANDOM_QUICK),
    "fruitless-turn": mutant(
        "a move is redirected after two fruitless cut-overs", [FRUITLESS], turn_ignores("GATE_FLAPPING")),
    "fruitless-decision": mutant(
        "apply leaves the bound on fruitless cut-overs to the leader",
        [FRUITLESS],
        condition("check_automatic_gates", "bounds_fruitless_end_ms", "false")),
    "down-gets-records": mutant(
        "the records go from a living region to one that is down",
        ["standings follow the votes (38)", "users are sent by the true health (38)"],
        replace("sends_users_to_down_region", "standing_of(state, service, left) != STANDING_DEAD;", "false;"),
        options=RANDOM_QUICK),
    "users-follow-switch": mutant(
        "the users count as moved at the switch, before any record has changed",
        ["Noctua knows where it has sent the users (38)"],
        replace("move_has_redirected", "bool has = execution_find_step(execution, STEP_DNS) == NULL;",
                "bool has = true;"),
        options=RANDOM_QUICK),
}

APPLY_MUTANTS = LEASE | REPLACEMENTS | PERMISSION | BOUNDS_AND_RECORDS
