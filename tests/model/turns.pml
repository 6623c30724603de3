/* What apply checks of a move, whatever the leader's rule answers.
 *
 * One service with a lease, a replica set and one zone, in the regions A (0, active at first), B (1) and C (2).
 * The leader is arbitrary: it proposes any ruling, any step and any TURN at any time, and apply must refuse what does
 * harm. Apply never reads a ruling's allowance, so a ruling only drops an approval, or exempts a move.
 *
 * Time has no unit: `confirm`, `cooldown`, an hour and a lease may run out between any two events.
 *
 * WITH is the sum of the features of a search, and WITHOUT names the one rule that the search leaves out. Both are
 * values and not #ifdefs, so that the searches of this model can share their verifiers. */

/* Features of a search. */
#define FAULTS 1     /* regions fail, die and return */
#define PEOPLE 2     /* they order moves, and cancel */
#define OVERRIDES 4  /* a pause, a veto or a maintenance, one at a time */
#define ADVISE 8     /* the mode; people approve */
#define LAPSES 16    /* a decision lapses before it begins */
#define COOLDOWN 32  /* it also stands for `max_moves`, which apply checks in the same place */
#define FRUITLESS 64 /* cut-overs that were given up are counted */
#define NO_SET 128   /* the service has no replica set */
#define STRICT 256   /* the claim about them allows two cut-overs, not three */

/* Checks. The file `searches` names the search without each, and README.md has a sentence for that search. */
#define LEASE_ENDS 1
#define SWITCH_NEEDS_LEASE 2
#define PROMOTE_NEEDS_LEASE 3
#define PROMOTION_IS_REMEMBERED 4
#define DEBTS 5
#define SWITCH_NEEDS_PROMOTE 6
#define RECORDS_NEED_SWITCH 7
#define RECORDS_NEED_ALIVE 8
#define EVIDENCE 9
#define EVIDENCE_IS_SPENT 10
#define LAPSE_SPENDS_EVIDENCE 11
#define PERSON_STANDS 12
#define END_LEAVES_NOTHING 13
#define PAUSE_HOLDS 14
#define VETO_HOLDS 15
#define MAINTENANCE_OF_DESTINATION 16
#define MAINTENANCE_OF_USERS 17
#define MODE 18
#define APPROVAL_NAMES_REGION 19
#define COOLDOWN_HOLDS 20
#define EXEMPT_ONCE 21
#define DECIDE_COUNTS_FRUITLESS 22
#define TURN_COUNTS_FRUITLESS 23

#ifndef WITH
#define WITH 0
#endif
#ifndef WITHOUT
#define WITHOUT 0
#endif
short features; byte missing_rule;
#define HAS(feature) ((features & (feature)) != 0)
#define RULE(rule) (missing_rule != (rule))

#define CLAIM(name, holds) assert((holds) || !name)
bool never_two_leases = true;
bool lease_excludes_promotion = true;    /* no region has the lease while the primary is, or may come to be, elsewhere */
bool steps_keep_their_order = true;      /* the primary moves before the switch, and the switch comes before the records */
bool records_spare_the_living = true;    /* records lead to a region that is down only from a dead one */
bool leaving_has_evidence = true;        /* only a confirmed failure leads to a region that is neither active nor the users' */
bool persons_failover_stands = true;
bool an_end_leaves_nothing = true;       /* after a TURN that needs no permission, every part is with the users */
bool replacement_obeys_overrides = true;
bool replacement_is_approved = true;
bool moves_are_bounded = true;           /* within `cooldown`, Noctua moves the users twice at most */
bool fruitless_tries_are_bounded = true; /* within an hour, it begins three cut-overs at most from a region that isn't dead */

#define A 0
#define B 1
#define C 2
#define NOWHERE 3
#define BIT(r) (1 << (r))
#define FOR_EACH_REGION(EVENTS) EVENTS(A) EVENTS(B) EVENTS(C)

mtype = { ALIVE, FAILING, DEAD };
mtype = { SWITCHOVER, PERSONS_FAILOVER, FAILOVER, UNDOING };
mtype = { WAITING, STARTED, DONE };
mtype = { PAUSE, VETO, MAINTENANCE };

/* The world. */
byte holders;                 /* of leases that haven't run out, as bits */
byte primary = A;
byte request = NOWHERE;       /* under way to the replica set; a debt, unless the open move has sent it */
byte stale_request = NOWHERE; /* one that a wrong protocol has forgotten */

/* Committed state of the service. */
mtype standing[3] = ALIVE;
byte active_region = A, users = A;
bool promoted_away, half_moved, takeover_lapsed;
mtype override; byte maintained;
bool cooldown, was_exempt;
byte fruitless;

/* The open move. A step that the plan lacks is DONE. */
mtype kind, lease, promote;
byte to, approved_to = NOWHERE;
bool has_switched, has_cut_over, may_lapse, has_evidence, is_exempt;

bool flag; byte kept; /* used within one event */

/* Ghosts. */
bool is_confirmed;   /* DECIDE or a death has proved a failure of the users' region, and moves have been open since */
bool leaves_living;  /* the open move is Noctua's, and leaves a users' region that wasn't dead when it was opened */
bool is_ordered;     /* the open move is a switchover, or TURN has replaced one with it */
byte arrivals;       /* automatic ones, since `cooldown` was last over */
byte tries;          /* cut-overs of such moves, since users moved, a person cancelled, or one was forgotten */

/* ---- core/move.c and core/lease.c ---------------------------------------------------------- */

#define IS_OPEN (kind != 0)
#define IS_AUTOMATIC (kind == FAILOVER || kind == UNDOING)
#define HAS_PROMOTED (IS_OPEN && promote != WAITING && !HAS(NO_SET))
#define HAS_DEBT (request != NOWHERE && promote != STARTED)
#define IS_LEAVING (to != users || active_region != users)
#define LEAVES_PARTS (half_moved || to == active_region || (HAS_PROMOTED && RULE(END_LEAVES_NOTHING)))

#define KEEPS_LEASE (lease == WAITING || !RULE(LEASE_ENDS))
#define IS_GRANTED (!promoted_away && !(IS_OPEN && to != active_region && !KEEPS_LEASE))

#define MAY_BE_REPLACED ((IS_AUTOMATIC && !may_lapse) || (kind == SWITCHOVER && !half_moved) || \
                         (kind == PERSONS_FAILOVER && !RULE(PERSON_STANDS)))
#define HAS_LEFT_DEAD_REGION (IS_OPEN && users != active_region && standing[users] == DEAD)
#define MAY_REPEAT ((has_evidence || HAS_LEFT_DEAD_REGION) && !has_switched) /* a promotion */
#define MAY_TURN_TO(r) ((takeover_lapsed && ((r) == users || !RULE(LAPSE_SPENDS_EVIDENCE))) || \
                        (MAY_BE_REPLACED && (IS_LEAVING || !has_switched || !RULE(EVIDENCE_IS_SPENT)) && \
                         ((r) != to || MAY_REPEAT) && \
                         ((r) == users || (r) == active_region || has_evidence || HAS_LEFT_DEAD_REGION || \
                          !RULE(EVIDENCE))))
#define ONLY_ENDS(r) (IS_OPEN && (r) == active_region && (r) == users && !LEAVES_PARTS)

#define IN_MAINTENANCE(r) (override == MAINTENANCE && maintained == (r))
#define IS_BOUNDED (fruitless == 2 && standing[users] != DEAD)
#define IS_APPROVED(r) (approved_to == (r) || (approved_to != NOWHERE && !RULE(APPROVAL_NAMES_REGION)))
#define TURN_GATES_PASS(r) ((override != PAUSE || !RULE(PAUSE_HOLDS)) && (override != VETO || !RULE(VETO_HOLDS)) && \
                            (!IN_MAINTENANCE(r) || !RULE(MAINTENANCE_OF_DESTINATION)) && \
                            (!IN_MAINTENANCE(users) || !RULE(MAINTENANCE_OF_USERS)) && \
                            ((r) == users || !IS_BOUNDED || !RULE(TURN_COUNTS_FRUITLESS)) && \
                            (!HAS(ADVISE) || IS_APPROVED(r) || !RULE(MODE)))

#define GIVES_WAY ((!IS_LEAVING && !may_lapse && kind != PERSONS_FAILOVER) || \
                   (MAY_BE_REPLACED && !has_evidence))
/* The ruling says whether the users' region has answered them, and it may be wrong. */
#define MAY_BE_EXEMPT (standing[active_region] != ALIVE && (!was_exempt || !RULE(EXEMPT_ONCE)))
#define ALLOWS(r) (override != PAUSE && override != VETO && !IN_MAINTENANCE(r))
/* A region with errors is alive, so evidence may come at any time. decide.pml has its rules, and those of the mode. */
#define MAY_DECIDE(r) ((r) != active_region && ALLOWS(r) && !IN_MAINTENANCE(active_region) && \
                       ((IS_OPEN && GIVES_WAY) || (!IS_OPEN && (!half_moved || takeover_lapsed))) && \
                       (!cooldown || MAY_BE_EXEMPT || !RULE(COOLDOWN_HOLDS)) && \
                       (!IS_BOUNDED || !RULE(DECIDE_COUNTS_FRUITLESS)))

#define MAY_START (IS_OPEN && override != PAUSE)
#define SENDS_TO_DOWN (kind != UNDOING && to != users && standing[to] != ALIVE && standing[users] != DEAD)

/* ---- opening and ending -------------------------------------------------------------------- */

inline close() {
    kind = 0; lease = 0; promote = 0; to = 0; approved_to = NOWHERE;
    has_switched = false; has_cut_over = false; may_lapse = false; has_evidence = false; is_exempt = false;
    leaves_living = false; is_ordered = false
}

inline break_off(by_person) {
    if
    :: IS_OPEN ->
        promoted_away = promoted_away || (HAS_PROMOTED && to != active_region && RULE(PROMOTION_IS_REMEMBERED));
        half_moved = half_moved || HAS_PROMOTED || has_switched;
        if :: HAS(FRUITLESS) && has_cut_over && !by_person && kind != SWITCHOVER && to != users && fruitless < 2 -> fruitless++ :: else fi;
        if :: !RULE(DEBTS) && request != NOWHERE -> stale_request = request; request = NOWHERE :: else fi;
        close()
    :: else
    fi
}

inline open(new_kind, r) {
    break_off(false);
    kind = new_kind; to = r; takeover_lapsed = false;
    lease = (r == active_region -> DONE : WAITING); promote = (HAS(NO_SET) -> DONE : WAITING);
    leaves_living = HAS(FRUITLESS) && kind == FAILOVER && r != users && standing[users] != DEAD
}

inline start_step() {
    if :: !has_cut_over && leaves_living -> tries++ :: else fi;
    has_cut_over = true; may_lapse = false;
    CLAIM(fruitless_tries_are_bounded, tries <= 3 - HAS(STRICT))
}

inline replace(r) {
    printf("LOG TURN to region %d\n", r);
    CLAIM(persons_failover_stands, kind != PERSONS_FAILOVER);
    flag = r != users && r != active_region;
    is_confirmed = is_confirmed || (flag && users != active_region && standing[users] == DEAD);
    CLAIM(leaving_has_evidence, r == users || r == active_region || is_confirmed);
    CLAIM(replacement_obeys_overrides, ALLOWS(r) && !IN_MAINTENANCE(users));
    CLAIM(replacement_is_approved, !HAS(ADVISE) || approved_to == r);
    kept = (has_evidence || flag) + 2 * is_exempt + 4 * is_ordered; flag = false;
    open((r == users -> UNDOING : FAILOVER), r);
    has_evidence = kept & 1; is_exempt = kept >> 1 & 1; is_ordered = kept >> 2; kept = 0
}

inline arrive() {
    if
    :: users != to ->
        was_exempt = is_exempt; tries = 0;
        if
        :: HAS(COOLDOWN) && IS_AUTOMATIC -> cooldown = true; arrivals = (is_ordered -> 1 : arrivals + 1)
        :: else -> arrivals = (arrivals > 1 -> 1 : arrivals) /* a person's move allows another exemption */
        fi;
        CLAIM(moves_are_bounded, arrivals <= 2)
    :: else
    fi;
    users = to; is_confirmed = false
}

/* ---- events -------------------------------------------------------------------------------- */

#define WORLD_AND_TIME(r) \
    :: d_step { HAS(FAULTS) && standing[r] == ALIVE -> standing[r] = FAILING; printf("LOG region %d is voted down\n", r) } \
    :: d_step { standing[r] == FAILING -> standing[r] = DEAD; printf("TIME region %d is dead\n", r) } \
    :: d_step { standing[r] != ALIVE -> standing[r] = ALIVE; printf("LOG region %d is voted up\n", r) } \
    :: d_step { holders & BIT(r) -> holders = holders & ~BIT(r); printf("TIME the lease of region %d runs out\n", r) }

#define PEOPLE_ACT(r) \
    :: d_step { HAS(PEOPLE) && !IS_OPEN && (r != active_region || half_moved) && ALLOWS(r) -> \
        open(SWITCHOVER, r); is_ordered = HAS(COOLDOWN); printf("PERSON orders a switchover to region %d\n", r) } \
    :: d_step { HAS(PEOPLE) && (r != active_region || half_moved) && ALLOWS(r) && \
                (!IS_OPEN || (to == active_region && standing[to] != ALIVE) || \
                 (to != active_region && !has_cut_over && kind != PERSONS_FAILOVER)) -> \
        open(PERSONS_FAILOVER, r); is_confirmed = false; printf("PERSON orders a failover to region %d\n", r) } \
    :: d_step { HAS(OVERRIDES) && override == 0 -> \
        override = MAINTENANCE; maintained = r; printf("PERSON puts region %d into maintenance\n", r) } \
    :: d_step { HAS(ADVISE) && IS_OPEN && MAY_TURN_TO(r) -> approved_to = r; printf("PERSON approves a turn to region %d\n", r) }

#define LEADER_PROPOSES(r) \
    :: d_step { MAY_DECIDE(r) -> printf("LOG DECIDE for region %d\n", r); \
        open(FAILOVER, r); has_evidence = true; is_exempt = cooldown; may_lapse = HAS(LAPSES); is_confirmed = true } \
    :: d_step { MAY_TURN_TO(r) && ONLY_ENDS(r) -> printf("LOG TURN ends the move\n"); \
        CLAIM(persons_failover_stands, kind != PERSONS_FAILOVER); \
        CLAIM(an_end_leaves_nothing, HAS(NO_SET) || (primary == users && request == NOWHERE)); \
        break_off(false); is_confirmed = false } \
    :: d_step { MAY_TURN_TO(r) && !ONLY_ENDS(r) && TURN_GATES_PASS(r) -> replace(r) }

active proctype service() {
#ifdef SETTINGS_FROM_ENVIRONMENT
    c_code { now.features = atoi(getenv("MODEL_WITH")); now.missing_rule = atoi(getenv("MODEL_WITHOUT")); };
#else
    d_step { features = WITH; missing_rule = WITHOUT };
#endif
end_idle:
    do
    :: atomic {
        if
        FOR_EACH_REGION(WORLD_AND_TIME)
        :: d_step { cooldown -> cooldown = false; arrivals = 0; printf("TIME `cooldown` is over\n") }
        :: d_step { fruitless > 0 -> fruitless--; tries = 0; printf("TIME a fruitless cut-over is an hour old\n") }
        :: d_step { request != NOWHERE && primary != request -> primary = request; printf("SET the primary is in region %d\n", primary) }
        :: d_step { stale_request != NOWHERE -> primary = stale_request; stale_request = NOWHERE;
            printf("SET a late request moves the primary to region %d\n", primary) }

        FOR_EACH_REGION(PEOPLE_ACT)
        :: d_step { HAS(OVERRIDES) && override == 0 -> override = PAUSE; printf("PERSON pauses\n") }
        :: d_step { HAS(OVERRIDES) && override == 0 -> override = VETO; printf("PERSON vetoes\n") }
        :: d_step { override != 0 -> override = 0; maintained = 0; printf("PERSON ends the override\n") }
        :: d_step { HAS(PEOPLE) && IS_OPEN -> break_off(true); is_confirmed = false; tries = 0; printf("PERSON cancels\n") }

        FOR_EACH_REGION(LEADER_PROPOSES)
        :: d_step { approved_to != NOWHERE -> approved_to = NOWHERE; printf("LOG a RULING for the destination drops the approval\n") }
        :: d_step { may_lapse -> break_off(false); takeover_lapsed = half_moved; is_confirmed = false; printf("LOG the decision lapses\n") }
        :: d_step { IS_GRANTED && !(holders & BIT(active_region)) ->
            holders = holders | BIT(active_region); printf("LEADER grants region %d the lease\n", active_region) }

        /* The steps. */
        :: d_step { MAY_START && may_lapse -> may_lapse = false; printf("LOG the move begins with `scale`\n") }
        :: d_step { MAY_START && lease == WAITING -> lease = STARTED; printf("LOG `lease` starts\n"); start_step() }
        :: d_step { lease == STARTED && holders == 0 -> lease = DONE; printf("LOG `lease` is done\n") }
        :: d_step { MAY_START && HAS_DEBT -> request = NOWHERE; may_lapse = false; printf("LOG the debt is settled\n") }
        :: d_step { MAY_START && promote == WAITING && !HAS_DEBT && (lease == DONE || !RULE(PROMOTE_NEEDS_LEASE)) ->
            promote = STARTED; request = to; printf("LOG `promote` is sent\n"); start_step() }
        :: d_step { promote == STARTED && primary == to -> promote = DONE; request = NOWHERE; printf("LOG `promote` is done\n") }
        :: d_step { MAY_START && !has_switched && (lease == DONE || !RULE(SWITCH_NEEDS_LEASE)) &&
                    (promote == DONE || !RULE(SWITCH_NEEDS_PROMOTE)) ->
            printf("LOG SWITCH to region %d\n", to);
            start_step(); has_switched = true; active_region = to; promoted_away = false;
            CLAIM(steps_keep_their_order, primary == to || HAS(NO_SET)) }
        :: d_step { MAY_START && (has_switched || !RULE(RECORDS_NEED_SWITCH)) && (!SENDS_TO_DOWN || !RULE(RECORDS_NEED_ALIVE)) ->
            printf("LOG the records lead to region %d\n", to);
            CLAIM(steps_keep_their_order, active_region == to);
            CLAIM(records_spare_the_living, to == users || standing[to] == ALIVE || standing[users] == DEAD);
            arrive() }
        :: d_step { has_switched && to == users -> half_moved = false; close(); is_confirmed = false; printf("LOG the move is done\n") }
        fi;
        d_step {
            CLAIM(never_two_leases, (holders & (holders - 1)) == 0);
            flag = holders == 0 || (holders == BIT(primary) && (request == NOWHERE || request == primary) &&
                                    (stale_request == NOWHERE || stale_request == primary));
            CLAIM(lease_excludes_promotion, flag || HAS(NO_SET));
            flag = false } }
    od
}
