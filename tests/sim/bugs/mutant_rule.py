"""The clauses of the rule for moves, each taken out in turn. The score must notice that users miss it."""

from mutant import CORE, SERVES_LESS, Mutant

FAULTS = ["worse-than-nothing", "stranded", "sent-to-worse", "needless-pause", "repeated-pauses", "long-pause",
          "restless", "two-stores", SERVES_LESS]


def clause(what, old, new, features=None, file="rule/rule.c", options=()):
    """`what` says how the rule behaves without the clause."""
    return Mutant(what, FAULTS, [(f"{CORE}{file}", old, new)],
                  options=("--nights", *options, *(("--with", features) if features else ())))


RULE_MUTANTS = {
    # 1. Leaving needs a reason.
    "reason-never-ends": clause(
        "a move goes on although the users' region is well again",
        "is->regions[is->users].standing != STANDING_WELL ||",
        "true ||",
        features="steer-config,lease,errors",
    ),
    "reason-ends-early": clause(
        "a recovery of the users' region interrupts a cut-over",
        "bool is_whole = !is->is_deprived && !j->move->has_cut_over;",
        "bool is_whole = true;",
    ),
    "undo-interrupted": clause(
        "an undo to a region that answers is turned round again",
        "return j->is_lost && !j->move->has_switched;",
        "return !j->move->has_switched;",
    ),
    "undo-never-turned": clause(
        "an undo to a lost region is never turned round",
        "return j->is_lost && !j->move->has_switched;",
        "return false;",
        features="steer-config,lease,errors",
    ),
    # 2. Candidates are ranked.
    "starting-region-deprived": clause(
        "a region whose late copies are just starting loses its parts to one that is down",
        "!(is->had_errors || may_start)",
        "!(is->had_errors || (may_start && false))",
    ),
    "switchover-keeps-one-candidate": clause(
        "users stay in a dead region although a third region could get them from a switchover",
        "!(j->is_lost && j->move->has_left_dead_region);",
        "true;",
    ),
    "gates-ignored": clause(
        "a destination stays a candidate when a gate closes",
        "{region->gate, region->gate != REASON_NONE},",
        "{region->gate, region->gate != REASON_NONE && is_new_try},",
        features="third-region,steer-config",
    ),
    "unsteady-candidate": clause(
        "a region that has only just returned is a candidate",
        "(standing_is_settled(region->standing) &&",
        "(standing_is_alive(region->standing) &&",
    ),
    "starting-for-ever": clause(
        "a cold standby that doesn't start stays a candidate",
        "return j->is->regions[r].is_cold && !is_overdue(j, r);",
        "return j->is->regions[r].is_cold;",
        features="third-region,runbooks",
    ),
    "dead-standby-blamed": clause(
        "a standby that was dead while its copies were due isn't raised again",
        "bool is_back = notes->was_dead && !is_dead;",
        "bool is_back = false;",
    ),
    "dead-platform-blamed": clause(
        "a cold standby whose platform was down while its copies were due isn't raised again",
        "region->is_silent || region->is_platform_down ||",
        "region->is_silent ||",
    ),
    "rank-ignores-dns": clause(
        "a region to which users can't be sent ranks like any other",
        "        !region->can_get_users,\n",
        "",
    ),
    "rank-ignores-failure": clause(
        "a region whose cut-over has failed ranks like any other",
        "        j->ruling->regions[r].failed_ms != 0 && !is_destination(j, r),\n",
        "",
    ),
    "stays-read-only": clause(
        "a move waits for ever for a destination whose database stays read-only",
        "return stays_read_only(r) ?",
        "return stays_read_only(r) && false ?",
        features="databases", file="verdict/situation.c",
    ),
    "rank-ignores-copies": clause(
        "a region whose copies didn't come ranks like any other",
        "        lacks_copies(j, r),\n",
        "",
        features="third-region,runbooks",
    ),
    "rank-ignores-errors": clause(
        "a region with errors ranks like any other",
        "        region->standing == STANDING_SICK,\n",
        "",
        features="third-region,runbooks",
    ),
    "rank-ignores-last-resort": clause(
        "a cold standby that has never answered ranks like any other",
        "        is_last_resort(j, r) || (region->is_cold && region->is_silent),\n",
        "",
    ),
    "rank-ignores-destination": clause(
        "a move is redirected to an equal region that comes earlier in the spec",
        "        !is_destination(j, r),\n",
        "",
        features="third-region,runbooks",
    ),
    # 3. The users' region sets the bar.
    "leaves-without-dns": clause(
        "a region that answers is left although users can't follow",
        "!j->is_lost && !region->can_get_users && is->has_parts}",
        "false}",
    ),
    "leaves-for-errors": clause(
        "a region that answers is left for one with as many errors",
        "!j->is_lost && has_too_many_errors(j, r)}",
        "has_too_many_errors(j, r) && false}",
    ),
    "rates-wobble": clause(
        "a cut-over is given up as soon as the destination's rate of errors is a little higher",
        "has_begun ? 1 :",
        "has_begun ? ERRORS_BETTER_FACTOR :",
    ),
    "leaves-after-failure": clause(
        "a region that answers is left although the cut-over has failed",
        "(!j->is_lost || is_undo || may_be_alive) &&",
        "(is_undo || may_be_alive) &&",
    ),
    "leaves-by-chance-after-failure": clause(
        "a region that may only look dead is left although the cut-over has failed",
        "j->ruling->certain_ms && !is->cannot_return;",
        "j->ruling->certain_ms && false;",
    ),
    "fall-back-unknown": clause(
        "a move is redirected from home, although the dead latch has sent the users there",
        "falls_back && standing_of(",
        "false && standing_of(",
        file="verdict/situation.c",
    ),
    "dying-cold-standby-tried-for-ever": clause(
        "a cold standby that answers for a moment stays the last resort after two fruitless cut-overs",
        "(is_destination(j, r) || j->is->was_fruitless);",
        "is_destination(j, r);",
    ),
    "failure-forgotten": clause(
        "a cut-over that has failed is tried again at once",
        "return j->ruling->regions[r].failed_ms != 0 || (",
        "return (",
    ),
    "waits-for-overdue-copies": clause(
        "a move waits for copies that don't come, instead of trying another region",
        "serves && lacks_copies(j, r)}",
        "serves && false}",
    ),
    "unasked-copies-overdue": clause(
        "a region is ruled out for lacking copies that no move has asked for",
        "region->was_not_raised && is->now_ms",
        "false && is->now_ms",
    ),
    "distant-primary-is-death": clause(
        "a region that serves with a distant primary is left for too few copies",
        "is->cannot_return && is->works_from_afar &&",
        "false &&",
    ),
    "waits-without-parts": clause(
        "a region that answers lacks its parts while the destination starts",
        "!j->is_lost && is->is_deprived && !is_ready}",
        "is_ready && false}",
    ),
    "cuts-over-before-copies": clause(
        "a region that answers is left before all copies are ready",
        "} else if (!j->move->has_all_copies) {",
        "} else if (false) {",
    ),
    "cuts-over-before-checks": clause(
        "a region that answers is left for a cold standby that hasn't stayed up",
        "if (!is_steady(j, to) && (j->ruling->waived",
        "if (false && (j->ruling->waived",
    ),
    "cuts-over-unread": clause(
        "a cut-over begins without a current reading",
        "} else if (is_unread && !j->move->has_cut_over) {",
        "} else if (is_unread && false) {",
    ),
    "switches-unseen-runbook": clause(
        "the switch doesn't wait until the rule has seen how the runbook ended",
        "    if (j->move->awaits_runbook) {\n",
        "    if (false) {\n",
        features="third-region,runbooks",
    ),
    "lease-goes-first": clause(
        "a failover takes the lease before the destination is ready",
        "j->is->promotes && !may_be_alive ?",
        "!may_be_alive ?",
    ),
    "few-probes": clause(
        "users are paused for a cold standby whose first probes have already failed as often as home's",
        "may_be_sick && !j->move->has_cut_over",
        "may_be_sick && false",
    ),
    "few-probes-dip": clause(
        "users are paused as soon as a cold standby's first error rates dip below the usual limit",
        "is_starting(j, to) ? NEWLY_BETTER_FACTOR :",
        "is_starting(j, to) ? ERRORS_BETTER_FACTOR :",
        features="databases",
    ),
    "few-probes-overdue": clause(
        "users are paused for a cold standby with as many errors as soon as `ready_within` is over",
        "NEWLY_BETTER_FACTOR : ERRORS_BETTER_FACTOR;",
        "NEWLY_BETTER_FACTOR : 0;",
    ),
    "leaves-without-majority": clause(
        "a region that answers loses its lease to a move whose majority write hangs",
        "!j->is_lost && is->is_set_behind &&",
        "false &&",
    ),
    "waits-for-far-member": clause(
        "a region that answers loses its lease to a move whose member is too far behind for a step-down",
        "!j->is_lost && region->is_far_behind}",
        "false}",
        features="steer-config,lease,errors",
        options=("--long-lag",),
    ),
    "dead-by-chance-without-dns": clause(
        "a region with errors that looks dead for a moment loses its store, although its users can't follow",
        "may_be_alive && !j->is->regions[to].can_get_users",
        "false",
    ),
    "dead-by-chance-few-copies": clause(
        "a region with errors that looks dead for a moment loses its store to a standby with too few copies",
        "may_be_alive && lacks_copies(j, to)",
        "false",
    ),
    "dead-by-chance": clause(
        "a region with errors that looks dead for a moment loses its store to a standby that isn't ready",
        "j->is->promotes && !may_be_alive ?",
        "j->is->promotes ?",
    ),
    "last-resort-again": clause(
        "users are sent from one region that has never answered to the next",
        "j->ruling->trial_ms == 0;",
        "true;",
        features="databases",
    ),
    "primary-can-always-return": clause(
        "a region to which the primary can't return still counts as answering",
        " || is->cannot_return;",
        ";",
        features="steer-config,lease,errors",
    ),
    # 4. Without a reason or a destination, the answer is the users' region.
    "undo-to-silent-region": clause(
        "parts are brought back to a region whose nodes are silent",
        "is_gone = is->regions[is->users].is_silent ||",
        "is_gone =",
    ),
    "undo-to-deserted-region": clause(
        "parts are brought back to a dead region whose users the latch has sent home",
        " || is->is_deserted;",
        ";",
    ),
    # 5. A different answer replaces the open move.
    "no-patience": clause(
        "a move is replaced as soon as the answer differs",
        "return may_recover ? LONG_WAIT * is->confirm_ms : is->confirm_ms;",
        "return may_recover * 0;",
    ),
    "no-patience-with-recovery": clause(
        "a destination that has just returned gets no extra time",
        "return may_recover ?",
        "return may_recover && false ?",
        features="third-region,runbooks",
    ),
    "lease-returns-late": clause(
        "a region that answers waits for its lease although nothing was promoted",
        "is_certain || lacks_only_lease)",
        "is_certain || (lacks_only_lease && false))",
        features="third-region,runbooks",
    ),
    "undo-despite-sent-change": clause(
        "a move is undone although its change of DNS may have taken effect",
        "ruling->reason == REASON_NO_DNS &&",
        "false &&",
    ),
    "promotion-never-repeated": clause(
        "a runbook that has left a watched database read-only never runs again",
        "j->is->users && is_worth_repeating(j)",
        "j->is->users && is_worth_repeating(j) && false",
        features="databases",
    ),
    "promotion-repeated-for-ever": clause(
        "a failover whose runbook is broken is undone and begun again without end",
        "#define PROMOTION_TRIES 3",
        "#define PROMOTION_TRIES 300",
        file="verdict/situation.c",
        features="databases",
    ),
    "asks-for-ever": clause(
        "a switchover's failed runbook waits for a person although the users' region is down",
        "if (j->move->asks && !is_voted_down(j, is->users)) {",
        "if (j->move->asks) {",
    ),
    # 6. Noctua's own effects are no evidence.
    "restart-counts": clause(
        "a restart by the runbook counts as an outage of the destination",
        "(is_destination(j, r) && j->move->is_runbook_active) ||",
        "",
    ),
    "deprivation-counts": clause(
        "an outage that the cut-over causes counts against the users' region",
        "return r == j->is->users && j->is->is_deprived;",
        "return r == j->is->users && false;",
        features="third-region,runbooks",
    ),
    "recovery-not-excused": clause(
        "a region that has recovered counts as dead again when the runbook stops it",
        "is_cutting_over && !is_voted_down(j, r)",
        "is_cutting_over && standing_is_settled(is->regions[r].standing)",
        features="third-region,runbooks",
    ),
    "undo-outlasts-excuse": clause(
        "an undo is interrupted while its runbook starts the application",
        "is_deprived(j, r) && is_restarted(j, r) && excused_ms > is->now_ms",
        "false",
    ),
    "ended-check-recovers": clause(
        "a region counts as recovered because `switch` has ended its failing check",
        "may_be_dead = was_lost &&",
        "may_be_dead = false &&",
    ),
    "silence-excused": clause(
        "a region whose nodes are silent is excused too",
        "if (is->regions[r].is_silent || lacks_members) {",
        "if (lacks_members && false) {",
    ),
    "switches-to-restarting-region": clause(
        "users are sent to a destination that hasn't come back after the runbook",
        "} else if (is_voted_down(j, to) && !j->move->awaits_runbook) {",
        "} else if (false) {",
        features="third-region,runbooks",
    ),
    "switches-to-down-region": clause(
        "users of a lost region are sent to a destination that is down",
        "if (is_voted_down(j, to) && (is_uncertain || !is_last_resort(j, to))) {",
        "if (false) {",
    ),
    "last-resort-by-chance": clause(
        "a region with errors that looks dead for a moment is left for a standby that never answered",
        "(is_uncertain || !is_last_resort(j, to))",
        "!is_last_resort(j, to)",
    ),
    # 7. Two bounds prevent loops.
    "no-trial": clause(
        "`cooldown` holds users in a region that has never answered them",
        "ruling->trial_ms = find_trial_ms(&j);",
        "ruling->trial_ms = find_trial_ms(&j) * 0;",
        features="third-region,runbooks",
    ),
    "no-backoff": clause(
        "after two fruitless cut-overs, a region that keeps coming back is left again and again",
        "j->ruling->retry_ms = j->is_lost ? retry_ms : 0;",
        "",
        features="runbooks",
    ),
    "retry-at-once": clause(
        "after two fruitless cut-overs, a region that is up for just `confirm` is tried again and again",
        "        note_doubt(&j, is->order[i]);\n",
        "        (void)note_doubt;\n",
    ),
    "fruitless-without-dns": clause(
        "a region that keeps coming back is left again and again, although users can't follow",
        "j->ruling->has_come_back || has_retried;",
        "has_retried;",
    ),
    "retries-without-dns": clause(
        "a destination that flaps is tried again and again, although users can't follow",
        "j->ruling->has_come_back || has_retried;",
        "j->ruling->has_come_back || (has_retried && false);",
    ),
}
