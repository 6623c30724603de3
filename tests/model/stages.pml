/* The stages of a move of feature level 4: when a step may start, and when a move is ended, undone or redirected.
 * These rules are frozen in core/level4_moves.c. turns.pml is the model of later levels.
 *
 * One service in the regions A (0, active at first), B (1) and C (2). A region is healthy, has errors, or has an outage,
 * and may change between these at any time and without end. The votes follow the checks at once. Time has no unit:
 * `confirm`, `ready_within` and a lease may run out between any two events.
 *
 * There is one log and no leader, because move.pml and lease.pml cover what a change of the leader does. When neither
 * Noctua nor time can do anything more, the model is at rest, and users must be served.
 *
 * WITH is the sum of the features of a search, and WITHOUT names the one rule that the search leaves out. Both are
 * values and not #ifdefs, so that the searches of this model can share their verifiers. */

/* Features of the service. */
#define THIRD 1          /* C serves, too */
#define LEASE 2
#define SET 4            /* a replica set, whose primary goes along */
#define RUNBOOK 8        /* `before_switch`: one program makes the store of FROM read-only, the next makes that of TO writable */
#define COLD 16          /* B is a cold standby */
#define NEEDY 32         /* the cold standby answers only when it has the primary and a writable store */
#define ONE_MOVE 64      /* `max_moves`; without one of these two it has no limit */
#define TWO_MOVES 128
/* Features of the world. */
#define ERRORS 256
#define PEOPLE 512       /* they move the service, cancel, release `before_switch`, and run the runbook */
#define PAUSES 1024
#define TIMEOUTS 2048    /* a run fails or times out */
#define API_DIES 4096    /* Route 53 takes no changes for a while */
#define LAPSES 8192      /* a decision lapses before it begins */
#define NO_FAULTS 16384  /* all regions stay healthy */
/* Limits of the protocol. */
#define CUT_OFF 32768    /* the node of a stopped program is expired, and the program goes on */
#define STOPS_APP 65536  /* the check of a region fails once the runbook has made its store read-only */
#define LAST_SENT 131072 /* Noctua doesn't know that a debt has changed the records */
#define STRICT 262144    /* neither a lapsed takeover nor a second redirection that isn't made is an excuse */

/* Rules. The file `searches` names the search without each, and README.md has a sentence for that search. */
#define PREPARE_FIRST 1
#define LEASE_UNTIL_INTENT 2
#define ASK_AT_CUT_OVER 3
#define ASK_AT_SWITCH 4
#define ASK_AT_RECORDS 5
#define RETURNED_WAITS 6
#define SICK_WAITS 7
#define SICK_GOES_ON 8
#define BOTH_DOWN_GO_ON 9
#define PERSON_GOES_ON 10
#define CUT_OVER_NEEDS_DEAD 11
#define COLD_NEEDS_DEAD 12
#define RECORDS_NEED_DEAD 13
#define RECORDS_ASK_USERS 14
#define END 15
#define END_SWITCHOVER 16
#define END_UNPROMOTED 17
#define READY_WITHIN_TURNS 18
#define UNDO 19
#define UNDO_LEASE_AT_SWITCH 20
#define UNDO_ASKS 21
#define REDIRECT 22
#define REDIRECT_TO_ANY 23
#define PERSON_STANDS 24
#define GIVE_WAY 25
#define GIVE_WAY_HALF_MOVES 26
#define TAKEOVER_REPEATS 27
#define UNDO_BEFORE_ERRORS 28
#define NO_COOLDOWN 29
#define PASS_DEBTS 30
#define TURNED_COUNT 31
#define TURNS_INHERIT_COUNT 32
#define REDIRECTIONS_COUNT 33
#define FAILED_START_WAITS 34
#define RUN_REMEMBERS 35
#define FORGET_FROM_ONLY 36
#define FROM_REMEMBERED 37
#define SWITCH_REMEMBERS_FROM 38
#define SWITCH_REMEMBERS_TO 39
#define STOPPED_RUNS 40
#define PAUSE_HOLDS_RUN 41
#define PAUSE_HOLDS_TIMEOUT 42

#ifndef WITH
#define WITH 0
#endif
#ifndef WITHOUT
#define WITHOUT 0
#endif
int features; byte missing_rule;
#define HAS(feature) ((features & (feature)) != 0)
#define COUNTS HAS(ONE_MOVE + TWO_MOVES)
#define MAX_MOVES (1 + HAS(TWO_MOVES))
#define RULE(rule) (missing_rule != (rule))

#define CLAIM(name, holds) assert((holds) || !name)
bool users_stay_with_the_living = true; /* no step takes users from a living region towards one that is down */
bool a_blip_moves_nobody = true;        /* nor does a failure or a recovery that is shorter than `confirm` */
bool not_to_a_sicker_region = true;     /* no automatic cut-over begins from a well region towards a sick one */
bool preparing_costs_nothing = true;    /* a living origin has the lease until the preparation has ended */
bool lease_is_with_the_data = true;     /* one holder, which has the primary and the store, and no promotion is under way elsewhere */
bool served_at_rest = true;             /* no deadlock: users are served if some region could serve them */
bool a_breach_is_left = true;           /* the region that a person's failover leaves gets no lease while that order stands */
bool writable_is_remembered = true;     /* a store that is writable outside the active region is remembered */
bool one_store_after_a_run = true;      /* of two regions, only TO is writable after a run that is done */
bool one_program_at_a_time = true;
bool pause_starts_nothing = true;
bool cut_overs_are_bounded = true;      /* no loop of turns, however the regions come and go */
bool a_calm_world_rests = true;         /* no loop of decisions while nothing changes */

#define A 0
#define B 1
#define C 2
#define NOWHERE 3
#define BIT(r) (1 << (r))
#define IN(set, r) (((set) >> (r)) & 1)
#define SERVES(r) ((r) != C || HAS(THIRD))

mtype = { HEALTHY, FAULTY, OUTAGE };
mtype = { SWITCHOVER, PERSONS_FAILOVER, FAILOVER, ERRORS_FAILOVER, UNDOING };
mtype = { TO_END_LEASE, ENDING_LEASE, TO_PROMOTE, PROMOTING, TO_RUN, RUNNING, ASKING, TO_SWITCH, TO_SEND, SENT };
mtype = { MAKES_READ_ONLY, MAKES_WRITABLE };

/* The world. */
mtype health[3] = HEALTHY;
byte users = A;               /* what the records name */
byte holder = NOWHERE;        /* of a lease that hasn't run out */
byte primary = A;
byte writable = BIT(A);       /* the stores */
byte stopped_apps;
bool has_copies;              /* the cold standby */
bool api_is_dead;
byte promotion = NOWHERE;     /* a request under way to the replica set */
byte request = NOWHERE;       /* a request under way to Route 53; a debt, unless the open move has sent it */
mtype program; byte program_region;
bool is_stopped, is_expired;  /* that program; its node */

/* Committed state of the service. */
bool down[3], lasted[3] = true; /* voted down; and whether that, or its opposite, has lasted for `confirm` */
byte active_region = A;
bool is_cold, is_starting;    /* B; it hasn't answered since the move to it was opened */
bool promoted;                /* since the last switch, something may have been promoted outside the active region */
bool half_moved, paused, cooldown, start_failed;
bool takeover_lapsed;         /* the last move was a failover that took another's place, and it has lapsed */
byte remembered, counted;

/* The open move. */
mtype kind, step;
byte from, to, run_from, users_in;
bool capacity_is_open, may_lapse;
bool origin_died;             /* its cut-over began beside the preparation, because the origin was dead */
bool was_redirected, has_cut_over, is_uncounted;
bool run_is_half_done, run_is_done;
bool by_hand;                 /* a person has released `before_switch`, and makes the store writable at the switch */

byte new_from, new_to, others, flag; /* used within one event */

/* Ghosts. */
bool users_were_moved;        /* by an automatic move, less than `cooldown` ago */
bool was_cancelled;           /* a person has left the service between two regions */
bool store_is_excused;        /* a failover went on after its run had failed, or a person released the run */
byte breached = NOWHERE;      /* the region that a person's open failover leaves */
byte cut_overs, decisions;    /* automatic ones; the decisions since the world last changed */

/* ---- standings ----------------------------------------------------------------------------- */

#define ALIVE(r) (!down[r])
#define STEADY(r) (!down[r] && lasted[r])
#define WELL(r) (STEADY(r) && health[r] != FAULTY)
#define SICK(r) (STEADY(r) && health[r] == FAULTY)
#define RETURNED(r) (!down[r] && !lasted[r])
#define FAILING(r) (down[r] && !lasted[r])
#define DEAD(r) (down[r] && lasted[r])

#define IS_COLD(r) ((r) == B && is_cold)
#define IS_STARTING(r) ((r) == B && is_starting)
#define IS_PROBED(r) (!IS_COLD(r) || (kind != 0 && (to == (r) || from == (r))))
#define HAS_DATA(r) ((!HAS(SET) || primary == (r)) && (!HAS(RUNBOOK) || IN(writable, r)))
#define PASSES(r) (health[r] != OUTAGE && !IN(stopped_apps, r) && \
                   ((r) != B || !HAS(COLD) || (has_copies && (!HAS(NEEDY) || !is_starting || HAS_DATA(B)))))
#define WORKS(r) (PASSES(r) && (!HAS(LEASE) || holder == (r)) && (!HAS(SET) || primary == (r)) && \
                  (!HAS(RUNBOOK) || IN(writable, r) || store_is_excused))

inline vote(r) {
    if
    :: !IS_PROBED(r) -> down[r] = true; lasted[r] = false; is_starting = false
    :: IS_PROBED(r) && down[r] && PASSES(r) ->
        down[r] = false; lasted[r] = IS_COLD(r) || IS_STARTING(r); is_starting = is_starting && r != B
    :: IS_PROBED(r) && !down[r] && !PASSES(r) -> down[r] = true; lasted[r] = false
    :: else
    fi
}

/* ---- the question -------------------------------------------------------------------------- */

#define IS_OPEN (kind != 0)
#define IS_AUTOMATIC (kind == FAILOVER || kind == ERRORS_FAILOVER || kind == UNDOING)
#define HAS_SWITCHED (step == TO_SEND || step == SENT)
#define LEAVES_THE_LIVING (kind == SWITCHOVER || kind == ERRORS_FAILOVER)
#define PREPARES (LEAVES_THE_LIVING && capacity_is_open && !(kind == ERRORS_FAILOVER && (DEAD(from) || origin_died)))
#define IS_UNTOUCHED (!promoted && !half_moved)

#define SICK_HOLDS (RULE(SICK_WAITS) && IS_AUTOMATIC && SICK(to) && ALIVE(from) && !promoted && \
                    (!half_moved || !RULE(SICK_GOES_ON)))
#define RETURNED_HOLDS (RULE(RETURNED_WAITS) && IS_AUTOMATIC && RETURNED(to))
#define PERSON_STARTS_COLD (kind == PERSONS_FAILOVER && IS_STARTING(to) && FAILING(to))
#define MAY_PROMOTE (!RULE(ASK_AT_CUT_OVER) || \
                     (ALIVE(to) -> !SICK_HOLDS : \
                      (((RULE(CUT_OVER_NEEDS_DEAD) -> DEAD(from) : down[from]) && RULE(BOTH_DOWN_GO_ON)) || (PERSON_STARTS_COLD && RULE(PERSON_GOES_ON)))))
#define COLD_GOES_ON (kind != SWITCHOVER && IS_COLD(to) && DEAD(to) && \
                      (RULE(COLD_NEEDS_DEAD) -> DEAD(from) : down[from]) && !REDIRECTION_IS_DUE)
#define MAY_SWITCH (ALIVE(to) -> !SICK_HOLDS && !RETURNED_HOLDS : COLD_GOES_ON)
#define LEFT (RULE(RECORDS_ASK_USERS) -> (HAS(LAST_SENT) -> users_in : users) : from)
#define MAY_SEND (!RULE(ASK_AT_RECORDS) || ALIVE(to) || (LEFT != to && (RULE(RECORDS_NEED_DEAD) -> DEAD(LEFT) : down[LEFT])))

#define HAS_STRAY ((remembered & ~BIT(active_region)) != 0)
#define HAS_DEBT (request != NOWHERE && step != SENT)
#define MAY_START (!paused && (!PREPARES || !RULE(PREPARE_FIRST)) && \
                   (!HAS_DEBT || (kind != SWITCHOVER && RULE(PASS_DEBTS))))

/* ---- ending, undoing, redirecting, giving way ---------------------------------------------- */

#define MAY_TURN (IS_OPEN && !HAS_SWITCHED && to != active_region && (kind != PERSONS_FAILOVER || !RULE(PERSON_STANDS)))
#define END_IS_DUE (MAY_TURN && (IS_UNTOUCHED || !RULE(END_UNPROMOTED)) && \
                    ((RULE(END) && STEADY(from) && (DEAD(to) || (IS_AUTOMATIC && !PREPARES && SWITCH_IS_HELD))) || \
                     (RULE(END_SWITCHOVER) && kind == SWITCHOVER && DEAD(to))))
#define SWITCH_IS_HELD (down[to] || SICK_HOLDS || RETURNED_HOLDS)
#define UNDO_IS_DUE (RULE(UNDO) && MAY_TURN && !IS_UNTOUCHED && DEAD(to) && STEADY(from))
#define OTHER (A + B + C - from - to)
#define REDIRECTION_IS_DUE (RULE(REDIRECT) && MAY_TURN && IS_AUTOMATIC && DEAD(from) && DEAD(to) && HAS(THIRD) && \
                            (RULE(REDIRECT_TO_ANY) -> STEADY(OTHER) || (IS_COLD(OTHER) && !was_redirected) : WELL(OTHER)))
#define MOVES_ARE_LEFT (!COUNTS || counted < MAX_MOVES)
#define GIVES_WAY (RULE(GIVE_WAY) && IS_OPEN && to == active_region)
#define IS_PREPARING_SWITCHOVER (kind == SWITCHOVER && capacity_is_open && to != active_region)

#define MAY_DECIDE (!paused && !cooldown && MOVES_ARE_LEFT && \
                    (((!IS_OPEN || IS_PREPARING_SWITCHOVER) && !half_moved) || (GIVES_WAY && kind != PERSONS_FAILOVER) || \
                     (takeover_lapsed && RULE(TAKEOVER_REPEATS))))
#define MAY_FAIL_OVER(r) (MAY_DECIDE && SERVES(r) && r != active_region && DEAD(active_region) && (STEADY(r) || IS_COLD(r)))
#define MAY_LEAVE_ERRORS(r) (MAY_DECIDE && SERVES(r) && r != active_region && SICK(active_region) && \
                             (!GIVES_WAY || !RULE(UNDO_BEFORE_ERRORS)) && \
                             (IS_COLD(r) -> !start_failed || !RULE(FAILED_START_WAITS) : WELL(r)))

/* lease_region */
#define KEEPS_LEASE (LEAVES_THE_LIVING && step == TO_END_LEASE && RULE(LEASE_UNTIL_INTENT))
#define IS_GRANTED (HAS(LEASE) && (!IS_OPEN || to == active_region || KEEPS_LEASE) && \
                    (!promoted || (kind == UNDOING && !RULE(UNDO_LEASE_AT_SWITCH))))

inline close() {
    is_stopped = (program != 0); is_starting = false;
    kind = 0; step = 0; from = 0; to = 0; run_from = 0;
    capacity_is_open = false; origin_died = false; may_lapse = false; was_redirected = false;
    is_uncounted = false; has_cut_over = false; run_is_half_done = false; run_is_done = false; by_hand = false
}

/* The open move ends before its records are done. */
inline break_off() {
    half_moved = half_moved || promoted || (HAS_SWITCHED && (step == TO_SEND || RULE(GIVE_WAY_HALF_MOVES)));
    if
    :: !RULE(TURNED_COUNT) && has_cut_over && !HAS_SWITCHED -> counted = 0
    :: else
    fi;
    close()
}

inline open(what, origin, destination) {
    new_from = origin; new_to = destination;
    users_in = (!HAS(LAST_SENT) -> 0 : (IS_OPEN && !IS_PREPARING_SWITCHOVER -> users_in : active_region));
    break_off(); takeover_lapsed = false;
    kind = what; from = new_from; to = new_to; step = TO_END_LEASE; capacity_is_open = (kind != UNDOING);
    if
    :: IS_COLD(to) -> is_starting = true; down[B] = true; lasted[B] = false
    :: else
    fi;
    printf("LOG %e from region %d to region %d\n", kind, from, to)
}

inline note_failed_start() {
    start_failed = start_failed || (HAS(ERRORS) && IS_COLD(to))
}

inline decide(what, r) {
    flag = GIVES_WAY;
    cooldown = (flag && IS_AUTOMATIC && !RULE(NO_COOLDOWN));
    if
    :: cooldown -> printf("LOG the move gives way, and `cooldown` begins\n"); break_off()
    :: else ->
        open(what, active_region, r);
        is_uncounted = COUNTS;
        may_lapse = HAS(LAPSES);
        decisions = decisions + (HAS(COLD) && COUNTS);
        CLAIM(a_calm_world_rests, decisions <= 3)
    fi
}

/* ---- what the steps do to users ------------------------------------------------------------ */

inline cut_over() {
    CLAIM(users_stay_with_the_living, !(users == from && WORKS(users) && down[to]) || PERSON_STARTS_COLD);
    CLAIM(not_to_a_sicker_region, !(IS_AUTOMATIC && IS_UNTOUCHED && WELL(users) && SICK(to)));
    CLAIM(a_blip_moves_nobody, !(LEAVES_THE_LIVING && IS_UNTOUCHED && FAILING(from) && DEAD(to)));
    may_lapse = false;
    origin_died = origin_died || (kind == ERRORS_FAILOVER && capacity_is_open && DEAD(from));
    if
    :: COUNTS && IS_AUTOMATIC && !has_cut_over ->
        has_cut_over = true; counted = counted + is_uncounted; is_uncounted = false;
        cut_overs++;
        CLAIM(cut_overs_are_bounded, cut_overs <= 3 * MAX_MOVES) /* a move, its redirection, and the undo of that */
    :: else
    fi
}

inline send_users(old) {
    CLAIM(users_stay_with_the_living, old == to || !(ALIVE(old) && down[to]));
    CLAIM(a_blip_moves_nobody, old == to || !(FAILING(old) && DEAD(to) && IS_PROBED(old)))
}

/* NOCTUA_FROM of a run for the region r. */
inline choose_from(r, otherwise) {
    others = (RULE(FROM_REMEMBERED) -> remembered & ~BIT(r) : 0);
    run_from = (IN(others, active_region) -> active_region :
                (others == 0 -> otherwise : (IN(others, A) -> A : (IN(others, B) -> B : C))))
}

inline end_program(has_effect) {
    if
    :: has_effect && program == MAKES_WRITABLE ->
        writable = writable | BIT(program_region); stopped_apps = stopped_apps & ~BIT(program_region)
    :: has_effect && program == MAKES_READ_ONLY ->
        writable = writable & ~BIT(program_region); stopped_apps = stopped_apps | (HAS(STOPS_APP) << program_region)
    :: else
    fi;
    printf("PROGRAM that %e region %d ends (stopped: %d, with its effect: %d)\n", program, program_region, is_stopped, has_effect);
    program = 0; program_region = 0; is_stopped = false; is_expired = false
}

inline fail_run() {
    is_stopped = (program != 0); run_is_half_done = false; run_from = 0;
    step = (kind == SWITCHOVER || (kind == UNDOING && RULE(UNDO_ASKS)) -> ASKING : TO_SWITCH)
}

#define WORKS_AGAINST(r) (program != 0 && (program == MAKES_READ_ONLY) == (program_region == (r)))

/* After every event: the votes, the lease, the steps that this plan doesn't have, and the claims about states. */
inline observe() {
    new_from = 0; new_to = 0; others = 0; flag = 0;
    vote(A); vote(B); vote(C);
    if :: step == TO_END_LEASE && (!HAS(LEASE) || to == active_region) -> step = TO_PROMOTE :: else fi;
    if :: step == TO_PROMOTE && !HAS(SET) -> step = TO_RUN :: else fi;
    if :: step == TO_RUN && (!HAS(RUNBOOK) || (to == active_region && !promoted && !HAS_STRAY)) -> step = TO_SWITCH; run_is_done = true :: else fi;
    if
    :: IS_GRANTED ->
        CLAIM(lease_is_with_the_data, holder == NOWHERE || holder == active_region);
        CLAIM(a_breach_is_left, breached != active_region);
        holder = active_region
    :: else
    fi;
    CLAIM(lease_is_with_the_data, holder == NOWHERE || !HAS(SET) ||
                                  (primary == holder && (promotion == NOWHERE || promotion == holder)));
    CLAIM(lease_is_with_the_data, holder == NOWHERE || !HAS(RUNBOOK) || store_is_excused ||
                                  (IN(writable, holder) && (!WORKS_AGAINST(holder) || is_expired)));
    CLAIM(preparing_costs_nothing, !PREPARES || !HAS(LEASE) || holder == from || was_cancelled || (HAS(LAPSES) && half_moved));
    CLAIM(writable_is_remembered, !HAS(RUNBOOK) || (writable & ~BIT(active_region) & ~remembered) == 0)
}

/* In a person's failover a healthy standby gets all the time that it needs, so that a deadlock isn't excused as a dead standby. */
#define START_GOES_ON (kind == PERSONS_FAILOVER && health[B] != OUTAGE)

/* What docs/reference/limits.md lists, what a gate holds, and what is left to a person. */
#define IS_EXCUSED (paused || step == ASKING || was_cancelled || users_were_moved || !MOVES_ARE_LEFT || \
                    (kind == PERSONS_FAILOVER && DEAD(to)) || \
                    (kind == SWITCHOVER && !HAS_SWITCHED && !IS_UNTOUCHED && DEAD(from) && DEAD(to)) || \
                    (kind == SWITCHOVER && HAS_DEBT && api_is_dead) || (takeover_lapsed && ALIVE(active_region) && !HAS(STRICT)) || \
                    (was_redirected && !HAS_SWITCHED && DEAD(from) && DEAD(to) && IS_COLD(OTHER) && !HAS(STRICT)))
#define COULD_SERVE(r) (SERVES(r) && health[r] != OUTAGE)

#define FOR_EACH_REGION(EVENT) EVENT(A) EVENT(B) EVENT(C)
#define CHANGE(r, state) \
    :: d_step { !HAS(NO_FAULTS) && SERVES(r) && health[r] != state && (state != FAULTY || HAS(ERRORS)) -> \
        health[r] = state; decisions = 0; printf("WORLD region %d: %e\n", r, state) }
#define HEALTH_CHANGES(r) CHANGE(r, HEALTHY) CHANGE(r, FAULTY) CHANGE(r, OUTAGE)
#define CONFIRM_PASSES(r) \
    :: d_step { !lasted[r] && IS_PROBED(r) && !IS_STARTING(r) -> \
        lasted[r] = true; printf("TIME region %d has been so for `confirm`\n", r) }
#define DECISIONS(r) \
    :: d_step { MAY_FAIL_OVER(r) -> decide(FAILOVER, r) } \
    :: d_step { MAY_LEAVE_ERRORS(r) -> decide(ERRORS_FAILOVER, r) }
#define MAY_NAME(r) (HAS(PEOPLE) && !paused && SERVES(r) && (r != active_region || half_moved) && (ALIVE(r) || IS_COLD(r)))
#define PEOPLE_MOVE(r) \
    :: d_step { MAY_NAME(r) && !IS_OPEN -> open(SWITCHOVER, active_region, r) } \
    :: d_step { MAY_NAME(r) && r != active_region && (!IS_OPEN || GIVES_WAY) -> \
        open(PERSONS_FAILOVER, active_region, r); breached = from }

active proctype service() {
#ifdef SETTINGS_FROM_ENVIRONMENT
    c_code { now.features = atoi(getenv("MODEL_WITH")); now.missing_rule = atoi(getenv("MODEL_WITHOUT")); };
#else
    d_step { features = WITH; missing_rule = WITHOUT };
#endif
    d_step { is_cold = HAS(COLD); observe() };
end_idle:
    do
    :: atomic {
        if
        /* ---- what may happen, or never ---- */
        FOR_EACH_REGION(HEALTH_CHANGES)
        :: d_step { HAS(API_DIES) -> api_is_dead = !api_is_dead; printf("WORLD Route 53 takes changes: %d\n", !api_is_dead) }
        :: d_step { cooldown || start_failed || users_were_moved ->
            cooldown = false; start_failed = false; users_were_moved = false; decisions = 0; printf("TIME `cooldown` is over\n") }
        :: d_step { may_lapse -> printf("LOG the decision lapses\n"); break_off(); takeover_lapsed = half_moved }
        :: d_step { HAS_DEBT && !api_is_dead -> users = request; request = NOWHERE; printf("TARGET a debt takes users to region %d\n", users) }
        :: d_step { HAS(TIMEOUTS) && step == RUNNING && !paused ->
            printf("LOG the run fails or times out\n"); fail_run(); store_is_excused = store_is_excused || (kind != SWITCHOVER && kind != UNDOING) }
        :: d_step { !RULE(PAUSE_HOLDS_TIMEOUT) && step == RUNNING && paused && program == 0 -> printf("LOG the paused run times out\n"); fail_run() }
        :: d_step { is_stopped -> end_program(true) }
        :: d_step { HAS(CUT_OFF) && is_stopped && !is_expired -> is_expired = true; printf("LOG the program's node is expired\n") }

        /* ---- people ---- */
        FOR_EACH_REGION(PEOPLE_MOVE)
        :: d_step { HAS(PAUSES) -> paused = !paused; printf("PERSON pause: %d\n", paused) }
        :: d_step { HAS(PEOPLE) && IS_OPEN -> printf("PERSON cancels\n");
            half_moved = half_moved || HAS_SWITCHED; break_off(); was_cancelled = half_moved; breached = NOWHERE }
        :: d_step { HAS(PEOPLE) && step == ASKING -> step = TO_RUN; printf("PERSON retries the run\n") }
        :: d_step { HAS(PEOPLE) && HAS(TIMEOUTS) && step == TO_RUN && !PREPARES && program == 0 ->
            printf("PERSON makes the store of region %d writable, and releases `before_switch`\n", to);
            step = TO_SWITCH; promoted = promoted || to != active_region; store_is_excused = true; by_hand = true }
        :: d_step { HAS(PEOPLE) && !IS_OPEN && !paused && program == 0 && HAS_STRAY ->
            choose_from(active_region, active_region);
            printf("PERSON runs the runbook from region %d to region %d\n", run_from, active_region);
            writable = (writable & ~BIT(run_from)) | BIT(active_region);
            remembered = (remembered & ~BIT(run_from)) | BIT(active_region); run_from = 0 }

        /* ---- what happens sooner or later: time, the targets, and Noctua ---- */
        :: true -> /* without this guard, the `else` below would wait for the events above, too */
            if
            FOR_EACH_REGION(CONFIRM_PASSES)
            :: d_step { holder != NOWHERE && !IS_GRANTED -> holder = NOWHERE; printf("TIME the lease runs out\n") }
            :: d_step { promotion != NOWHERE && health[promotion] != OUTAGE ->
                primary = promotion; promotion = NOWHERE; printf("SET the primary is in region %d\n", primary);
                if :: step == PROMOTING -> step = TO_RUN :: else fi }
            :: d_step { is_stopped && !is_expired -> end_program(false) }

            /* Prepare. A cold standby gets its copies, or `ready_within` ends the wait. */
            :: d_step { capacity_is_open && !paused && IS_STARTING(to) && !has_copies ->
                has_copies = true; may_lapse = false; printf("TARGET the cold standby has copies\n") }
            :: d_step { capacity_is_open && !paused && !IS_STARTING(to) ->
                capacity_is_open = false; origin_died = false; may_lapse = false; printf("LOG `capacity` is done\n") }
            :: d_step { capacity_is_open && !paused && IS_STARTING(to) && has_copies && !START_GOES_ON ->
                printf("TIME `ready_within` is over\n");
                capacity_is_open = false; origin_died = false; lasted[B] = true;
                if
                :: kind == SWITCHOVER || (kind == ERRORS_FAILOVER && !RULE(READY_WITHIN_TURNS)) -> printf("LOG the move ends\n"); break_off()
                :: else
                fi }

            /* Cut over. */
            :: d_step { step == TO_END_LEASE && MAY_START && MAY_PROMOTE -> printf("LOG INTENT of `lease`\n"); cut_over(); step = ENDING_LEASE }
            :: d_step { step == ENDING_LEASE && holder == NOWHERE -> step = TO_PROMOTE }
            :: d_step { step == TO_PROMOTE && MAY_START && MAY_PROMOTE ->
                printf("LOG `promote` is sent\n"); cut_over();
                promotion = to; promoted = promoted || to != active_region; step = PROMOTING }
            :: d_step { step == TO_RUN && MAY_START && MAY_PROMOTE && !RETURNED_HOLDS ->
                choose_from(to, from);
                printf("LOG `before_switch` begins, from region %d to region %d\n", run_from, to); cut_over();
                remembered = remembered | BIT(run_from) | (RULE(RUN_REMEMBERS) << to);
                promoted = promoted || to != active_region; step = RUNNING }
            :: d_step { step == RUNNING && (!paused || !RULE(PAUSE_HOLDS_RUN)) &&
                        (program == 0 || is_expired || (is_stopped && !RULE(STOPPED_RUNS))) ->
                printf("LOG a program starts\n");
                CLAIM(one_program_at_a_time, program == 0);
                CLAIM(pause_starts_nothing, !paused);
                program = (run_is_half_done -> MAKES_WRITABLE : MAKES_READ_ONLY);
                program_region = (run_is_half_done -> to : run_from) }
            :: d_step { program != 0 && !is_stopped ->
                end_program(true);
                run_is_half_done = !run_is_half_done;
                if
                :: !run_is_half_done ->
                    printf("LOG `before_switch` is done\n");
                    CLAIM(one_store_after_a_run, HAS(THIRD) || writable == BIT(to));
                    remembered = (RULE(FORGET_FROM_ONLY) -> remembered & ~BIT(run_from) : 0) | BIT(to);
                    run_from = 0; run_is_done = true; store_is_excused = false; step = TO_SWITCH
                :: else
                fi }
            :: d_step { step == TO_SWITCH && MAY_START && !capacity_is_open && (MAY_SWITCH || !RULE(ASK_AT_SWITCH)) ->
                printf("LOG SWITCH to region %d\n", to); cut_over(); send_users(active_region);
                CLAIM(a_blip_moves_nobody, !(IS_AUTOMATIC && RETURNED(to)));
                writable = writable | (by_hand << to); by_hand = false;
                if
                :: !run_is_done -> remembered = remembered | (RULE(SWITCH_REMEMBERS_FROM) << active_region) | (RULE(SWITCH_REMEMBERS_TO) << to)
                :: else
                fi;
                is_cold = is_cold && to != B; active_region = to; promoted = false; run_is_done = false; step = TO_SEND }

            /* Redirect. */
            :: d_step { HAS_DEBT && IS_OPEN && !paused && !api_is_dead -> request = NOWHERE; printf("LOG the debt is settled\n") }
            :: d_step { step == TO_SEND && !paused && !HAS_DEBT && MAY_SEND ->
                printf("LOG the records are sent\n"); send_users(users); request = to; step = SENT }
            :: d_step { step == SENT && !api_is_dead ->
                printf("TARGET users go to region %d, and the move ends\n", to);
                users = to; request = NOWHERE;
                flag = IS_AUTOMATIC && kind != UNDOING; cooldown = cooldown || flag; users_were_moved = users_were_moved || flag;
                half_moved = false; was_cancelled = false; breached = NOWHERE; close() }

            /* Decisions and turns. */
            FOR_EACH_REGION(DECISIONS)
            :: d_step { END_IS_DUE -> printf("LOG the move is ended\n"); note_failed_start(); break_off() }
            :: d_step { UNDO_IS_DUE && !paused ->
                note_failed_start(); flag = is_uncounted;
                open(UNDOING, to, active_region); is_uncounted = flag && RULE(TURNS_INHERIT_COUNT) }
            :: d_step { REDIRECTION_IS_DUE && !paused && (!was_redirected || MOVES_ARE_LEFT || !RULE(REDIRECTIONS_COUNT)) ->
                flag = (is_uncounted && RULE(TURNS_INHERIT_COUNT)) || (COUNTS && was_redirected && RULE(REDIRECTIONS_COUNT));
                note_failed_start(); open(FAILOVER, from, OTHER); is_uncounted = flag; was_redirected = COUNTS || HAS(COLD) }

            :: else -> /* at rest. While Route 53 is dead, users are those who follow the endpoints */
                flag = WORKS((api_is_dead -> active_region : users)) || IS_EXCUSED || !(COULD_SERVE(A) || COULD_SERVE(B) || COULD_SERVE(C));
                CLAIM(served_at_rest, flag)
            fi
        fi;
        d_step { observe() } }
    od
}
