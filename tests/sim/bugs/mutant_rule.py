"""The clauses of the rule for moves, each taken out in turn. The score must notice that users miss it."""

from edits import assigns, condition, defines, drop_call, in_row, replace, returns, without
from mutant import SERVES_LESS, Mutant

FAULTS = ["worse-than-nothing", "stranded", "sent-to-worse", "needless-pause", "repeated-pauses", "long-pause",
          "restless", "two-stores", "needless-loss", "hidden-loss", SERVES_LESS]


def clause(what, edits, features=None, options=()):
    """`what` says how the rule behaves without the clause."""
    return Mutant(what, FAULTS, edits, options=("--nights", *options, *(("--with", features) if features else ())))


def promoting_in(*names):
    """These rows of ALLOWANCE let the cut-over begin if the service has a database to promote."""
    allowance = "PREPARING + (is->promotes ? ALLOW_CUT_OVER - ALLOW_PREPARING : 0)"
    return [change for name in names for change in in_row(name, "PREPARING", allowance)]


RULE_MUTANTS = {
    # 1. Leaving needs a reason.
    "reason-never-ends": clause(
        "a move goes on although the users' region is well again",
        in_row("recovered", "STAY", "LEAVE"),
        features="steer-config,lease,errors",
    ),
    "reason-ends-early": clause(
        "a recovery of the users' region interrupts a cut-over",
        without("cut_over_begun"),
    ),
    "undo-interrupted": clause(
        "an undo to a region that answers is turned round again",
        in_row("undo_to_lost_region", "LOST", "ALWAYS"),
    ),
    "undo-never-turned": clause(
        "an undo to a lost region is never turned round",
        without("undo_to_lost_region"),
        features="steer-config,lease,errors",
    ),
    "new-writes-ignored": clause(
        "a move goes on although the users write at home again",
        without("new_writes"),
        features="databases,warm",
    ),
    # 2. Candidates are ranked.
    "starting-region-deprived": clause(
        "a region whose late copies are just starting loses its parts to one that is down",
        assigns("find_certain_ms", "may_start", "false"),
    ),
    "switchover-keeps-one-candidate": clause(
        "users stay in a dead region although a third region could get them from a switchover",
        replace("is_candidate", "j->serving != ANSWERS && move->has_left_dead_region", "false"),
    ),
    "gates-ignored": clause(
        "a destination stays a candidate when a gate closes",
        [change for name in ("maintenance", "not_prepared", "no_database", "lag", "promotion_failed")
         for change in in_row(name, ", ([^,]+),", r", (\1) && !is_destination(is, r),")],
        options=("--staged", "closing-gate"),
    ),
    "unsteady-candidate": clause(
        "a region that has only just returned is a candidate",
        replace("is_steady", "standing_is_settled(region->standing)", "standing_is_alive(region->standing)"),
    ),
    "starting-for-ever": clause(
        "a cold standby that doesn't start stays a candidate",
        replace("is_starting", "is_cold && !is_overdue(j, r);", "is_cold;"),
        features="third-region,runbooks",
    ),
    "dead-standby-blamed": clause(
        "a standby that was dead while its copies were due isn't raised again",
        assigns("is_copies_deadline_void", "is_back", "false"),
    ),
    "dead-platform-blamed": clause(
        "a cold standby whose platform was down while its copies were due isn't raised again",
        replace("may_miss_requests", "|| region->is_platform_down", ""),
    ),
    "rank-ignores-dns": clause(
        "a region to which users can't be sent ranks like any other",
        without("unreachable"),
    ),
    "rank-ignores-failure": clause(
        "a region whose cut-over has failed ranks like any other",
        without("failed_earlier"),
    ),
    "stays-read-only": clause(
        "a move waits for ever for a destination whose database stays read-only",
        replace("find_watched_lack", "return stays_read_only(r) ?", "return stays_read_only(r) && false ?"),
        features="databases",
    ),
    "rank-ignores-copies": clause(
        "a region whose copies didn't come ranks like any other",
        without("copies_overdue"),
        features="third-region,runbooks",
    ),
    "rank-ignores-errors": clause(
        "a region with errors ranks like any other",
        without("sick"),
        features="third-region,runbooks",
    ),
    "rank-ignores-last-resort": clause(
        "a cold standby that has never answered ranks like any other",
        without("may_not_start"),
    ),
    "rank-ignores-destination": clause(
        "a move is redirected to an equal region that comes earlier in the spec",
        without("not_the_destination"),
        features="third-region,runbooks",
    ),
    # 3. The users' region sets the bar.
    "leaves-without-dns": clause(
        "a region that answers is left although users can't follow",
        without("no_dns"),
    ),
    "leaves-for-errors": clause(
        "a region that answers is left for one with as many errors",
        without("errors"),
        features="errors,lease",
    ),
    "rates-wobble": clause(
        "a cut-over is given up as soon as the destination's rate of errors is a little higher",
        replace("is_clearly_better", "has_begun ? 1 :", "has_begun ? ERRORS_BETTER_FACTOR :"),
    ),
    "leaves-after-failure": clause(
        "a region that answers is left although the cut-over has failed",
        without("failed"),
    ),
    "leaves-by-chance-after-failure": clause(
        "a region that may only look dead is left although the cut-over has failed",
        without("failed_in_doubt"),
    ),
    "fall-back-unknown": clause(
        "a move is redirected from home, although the dead latch has sent the users there",
        assigns("read_dns_steps", "have_fallen_back", "false"),
    ),
    "dying-cold-standby-tried-for-ever": clause(
        "a cold standby that answers for a moment stays the last resort after two fruitless cut-overs",
        replace("is_last_resort", "|| is->was_fruitless", ""),
    ),
    "failure-forgotten": clause(
        "a cut-over that has failed is tried again at once",
        replace("has_failed", "fails_now || j->notes->regions[r].failed_ms != 0", "fails_now"),
    ),
    "waits-for-overdue-copies": clause(
        "a move waits for copies that don't come, instead of trying another region",
        without("few_copies"),
    ),
    "unasked-copies-overdue": clause(
        "a region is ruled out for lacking copies that no move has asked for",
        assigns("is_copies_deadline_void", "is_unasked", "false"),
    ),
    "distant-primary-is-death": clause(
        "a region that serves with a distant primary is left for too few copies",
        in_row("few_copies", "SERVES_FROM_AFAR", "0"),
    ),
    "waits-without-parts": clause(
        "a region that answers lacks its parts while the destination starts",
        without("not_ready_now"),
    ),
    "cuts-over-before-copies": clause(
        "a region that answers is left before all copies are ready",
        without("awaits_all_copies"),
    ),
    "cuts-over-before-checks": clause(
        "a region that answers is left for a cold standby that hasn't stayed up",
        without("awaits_steady"),
    ),
    "cuts-over-unread": clause(
        "a cut-over begins without a current reading",
        without("awaits_readings"),
        options=("--staged", "unread-zone"),
    ),
    "switches-unseen-runbook": clause(
        "the switch doesn't wait until the rule has seen how the runbook ended",
        without("awaits_runbook"),
        features="third-region,runbooks",
    ),
    "lease-goes-first": clause(
        "a failover takes the lease before the destination is ready",
        in_row("awaits_up", "PREPARING", "CUT_OVER") + in_row("awaits_enough_copies", "PREPARING", "CUT_OVER"),
    ),
    "few-probes": clause(
        "users are paused for a cold standby whose first probes have already failed as often as home's",
        without("awaits_error_rate"),
    ),
    "few-probes-dip": clause(
        "users are paused as soon as a cold standby's first error rates dip below the usual limit",
        replace("may_be_as_sick", "? NEWLY_BETTER_FACTOR :", "? ERRORS_BETTER_FACTOR :"),
        options=("--staged", "sick-standby"),
    ),
    "few-probes-overdue": clause(
        "users are paused for a cold standby with as many errors as soon as `ready_within` is over",
        replace("may_be_as_sick", "NEWLY_BETTER_FACTOR : ERRORS_BETTER_FACTOR;", "NEWLY_BETTER_FACTOR : 0;"),
    ),
    "leaves-without-majority": clause(
        "a region that answers loses its lease to a move whose majority write hangs",
        without("set_behind"),
    ),
    "waits-for-far-member": clause(
        "a region that answers loses its lease to a move whose member is too far behind for a step-down",
        without("member_behind"),
        features="steer-config,lease,errors",
        options=("--long-lag",),
    ),
    "dead-by-chance-without-dns": clause(
        "a region with errors that looks dead for a moment loses its store, although its users can't follow",
        without("doubt_awaits_dns"),
    ),
    "dead-by-chance-few-copies": clause(
        "a region with errors that looks dead for a moment loses its store to a standby with too few copies",
        without("doubt_awaits_all_copies"),
    ),
    "dead-by-chance": clause(
        "a region with errors that looks dead for a moment loses its store to a standby that isn't ready",
        promoting_in("doubt_awaits_up", "doubt_awaits_copies", "doubt_awaits_dns", "doubt_awaits_all_copies"),
    ),
    "last-resort-again": clause(
        "users are sent from one region that has never answered to the next",
        condition("is_last_resort", "trial_ms", "false"),
        features="cold,third-region",
    ),
    "primary-can-always-return": clause(
        "a region to which the primary can't return still counts as answering",
        replace("find_lost", "if (is->cannot_return || (was_lost", "if ((was_lost"),
        features="steer-config,lease,errors",
    ),
    "url-ignored": clause(
        "a region whose check is wrong loses its parts, although its public URL works",
        condition("find_lost", "url_works", "false"),
        features="public-url,lease,capacity",
    ),
    "wrong-check-trusted": clause(
        "a region whose check is wrong loses its parts for good while DNS can't be changed",
        without("no_dns_with_wrong_check"),
        features="public-url,lease",
    ),
    "loss-of-the-decision": clause(
        "the history shows the loss that the decision expected, although the old primary took writes for longer",
        replace("notes_update", "ret->loss_ms = find_loss_ms(is, ret);", "(void)find_loss_ms(is, ret);"),
        features="databases",
    ),
    # 4. Without a reason or a destination, the answer is the users' region.
    "undo-to-silent-region": clause(
        "parts are brought back to a region whose nodes are silent",
        replace("is_undo_impossible", "is->regions[is->users].is_silent ||", ""),
    ),
    "undo-to-deserted-region": clause(
        "parts are brought back to a dead region whose users the latch has sent home",
        replace("is_undo_impossible", "|| is->is_deserted", ""),
    ),
    # 5. A different answer replaces the open move.
    "no-patience": clause(
        "a move is replaced as soon as the answer differs",
        in_row("destination_returned", "LONG_CONFIRM", "AT_ONCE") + in_row("usual", "CONFIRM", "AT_ONCE"),
        options=("--staged", "blinking-standby"),
    ),
    "no-patience-with-recovery": clause(
        "a destination that has just returned gets no extra time",
        without("destination_returned"),
        features="third-region,runbooks",
    ),
    "lease-returns-late": clause(
        "a region that answers waits for its lease although nothing was promoted",
        without("lacks_only_lease"),
        features="third-region,runbooks",
    ),
    "undo-despite-sent-change": clause(
        "a move is undone although its change of DNS may have taken effect",
        condition("find_turn_ms", "REASON_NO_DNS", "false"),
    ),
    "promotion-never-repeated": clause(
        "a runbook that has left a watched database read-only never runs again",
        without("repeat"),
        features="databases",
    ),
    "promotion-repeated-for-ever": clause(
        "a failover whose runbook is broken is undone and begun again without end",
        defines("PROMOTION_TRIES", "300"),
        features="databases",
    ),
    "asks-in-vain": clause(
        "a switchover whose runbook has promoted nothing waits for a person, without the lease",
        without("runbook_promoted_nothing"),
        features="databases,lease",
    ),
    "asks-for-ever": clause(
        "a switchover's failed runbook waits for a person although the users' region is down",
        in_row("runbook_asks", r"!is_voted_down\(is, is->users\)", "true"),
    ),
    # 6. Noctua's own effects are no evidence.
    "restart-counts": clause(
        "a restart by the runbook counts as an outage of the destination",
        condition("is_restarted", "is_runbook_active", "false")
        + condition("may_be_stopped", "is_runbook_active", "false"),
    ),
    "slow-promotion-counts": clause(
        "a destination counts as dead while its database is being promoted",
        replace("may_be_stopped", "is->regions[r].is_changing", "false"),
        features="slow-promotion",
    ),
    "deprivation-counts": clause(
        "an outage that the cut-over causes counts against the users' region",
        returns("is_deprived", "false"),
        features="third-region,runbooks",
    ),
    "recovery-not-excused": clause(
        "a region that has recovered counts as dead again when the runbook stops it",
        replace("may_be_stopped", "answers = !is_voted_down(is, r)",
                "answers = standing_is_settled(is->regions[r].standing)"),
        features="third-region,runbooks",
    ),
    "undo-outlasts-excuse": clause(
        "an undo is interrupted while its runbook starts the application",
        replace("may_be_stopped", "is_deprived(is, r) && is_restarted(is, r) && excused_ms > is->now_ms", "false"),
    ),
    "ended-check-recovers": clause(
        "a region counts as recovered because `switch` has ended its failing check",
        replace("find_lost", "was_lost && is_recovery_unproven(is)", "false"),
    ),
    "silence-excused": clause(
        "a region whose nodes are silent is excused too",
        condition("find_excuse_ms", "lacks_members", "false"),
    ),
    "switches-to-restarting-region": clause(
        "users are sent to a destination that hasn't come back after the runbook",
        without("awaits_restart"),
        features="third-region,runbooks",
    ),
    "switches-to-down-region": clause(
        "users of a lost region are sent to a destination that is down",
        without("doubt_awaits_up", "promotes_while_down", "awaits_up"),
    ),
    "last-resort-by-chance": clause(
        "a region with errors that looks dead for a moment is left for a standby that never answered",
        in_row("doubt_awaits_up", r"is_voted_down\(is, r\)", "is_down_for_users(j, r)"),
        features="cold,errors",
    ),
    # 7. Two bounds prevent loops.
    "no-trial": clause(
        "`cooldown` holds users in a region that has never answered them",
        assigns("notes_update", "ret->trial_ms", None),
        features="third-region,runbooks",
    ),
    "no-backoff": clause(
        "after two fruitless cut-overs, a region that keeps coming back is left again and again",
        replace("note_backoff", "at_most(is, retry_ms, wait_ms)", "0"),
        features="runbooks",
    ),
    "retry-at-once": clause(
        "after two fruitless cut-overs, a region that is up for just `confirm` is tried again and again",
        drop_call("notes_update", "note_doubt"),
    ),
    "fruitless-without-dns": clause(
        "a region that keeps coming back is left again and again, although users can't follow",
        without("no_dns_after_recovery"),
    ),
    "retries-without-dns": clause(
        "a destination that flaps is tried again and again, although users can't follow",
        without("no_dns_after_retries"),
    ),
}
