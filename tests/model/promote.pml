/* Promotion in a replica set that takes writes: coordinator/driver/mongo/elect.c.
 *
 * Three members, each in a region of its own, and all of them can be elected. Member 0 is primary at first. The
 * application never stops writing, so every secondary lacks a write while a primary takes writes.
 *
 * Time passes in whole units and is kept as what is left, so that it has no end. A member stands for election by
 * itself TIMEOUT units after the set has lost its primary. A member that is held then (frozen, or stepped down)
 * waits for another TIMEOUT.
 *
 * The leader hands the primary over MOVES times. It may stop at any moment, and nobody finishes its work. Each of
 * its requests may be lost; LATE of them arrive at any later time, in place of now or once more. One member may die.
 * WRONG_ flags: see README.md. */
#ifndef TIMEOUT
#define TIMEOUT 3
#endif
#ifndef MOVES
#define MOVES 2
#endif
#ifndef LATE
#define LATE 2
#endif
#ifndef DEATHS
#define DEATHS 1
#endif
#ifdef WRONG_LONG_HOLD
#define HOLD (3 * TIMEOUT)
#else
#define HOLD TIMEOUT
#endif
#define RIVAL_HOLD (3 * TIMEOUT)

#define CLAIM(name, holds) assert((holds) || !name)
bool one_election_a_request = true; /* invariant 35 of docs/internals/protocol.md */
bool handover_loses_nothing = true; /* no election that the leader calls in time deposes a writing primary */
bool never_reached = true;

#define MEMBERS 3
#define NOBODY MEMBERS
mtype = { FREEZE, FREEZE_RIVAL, THAW, STEP_DOWN, STEP_UP };

byte primary = 0;
bool is_dead[MEMBERS];
byte held[MEMBERS]; /* units until the member may stand again */
byte timer;         /* without a primary: units until the members stand by themselves */
byte allowed;       /* ... and until the set must have a primary again */
byte deaths;
mtype late_request[LATE + 1]; byte late_member[LATE + 1], late_count;
bool pause_in_writes; /* by luck; never under steady writes */

#define MAY_STAND(m) (!is_dead[m] && held[m] == 0)
#define ANY_MAY_STAND (MAY_STAND(0) || MAY_STAND(1) || MAY_STAND(2))

inline lose_primary() {
    primary = NOBODY; timer = TIMEOUT; allowed = TIMEOUT
}

inline elect(who) {
    primary = who; timer = 0; allowed = 0;
    printf("member %d is primary\n", who)
}

/* What a member does with a request. */
inline land(request, m, is_late) {
    printf("%e reaches member %d (late: %d)\n", request, m, is_late);
    if
    :: is_dead[m] -> skip
    :: !is_dead[m] && (request == FREEZE || request == FREEZE_RIVAL) && primary != m ->
        held[m] = (request == FREEZE -> HOLD : RIVAL_HOLD);
        /* A freeze that arrives in the gap may cost one more election. */
        if
        :: primary == NOBODY -> allowed = timer + TIMEOUT
        :: else -> skip
        fi
    :: !is_dead[m] && request == THAW && primary != m -> held[m] = 0
    :: !is_dead[m] && request == STEP_DOWN && primary == m ->
        held[m] = HOLD; lose_primary();
        /* It asks one secondary to stand at once, without knowing whether that one may. */
        if
        :: MAY_STAND(0) -> elect(0)
        :: MAY_STAND(1) -> elect(1)
        :: MAY_STAND(2) -> elect(2)
        :: true -> skip
        fi
    :: request == STEP_UP && MAY_STAND(m) && primary != m && (primary == NOBODY || pause_in_writes) ->
        CLAIM(handover_loses_nothing, is_late || primary == NOBODY);
        elect(m);
#ifdef ASK_PROMOTED
        CLAIM(never_reached, false)
#endif
    :: else -> skip
    fi
}

inline send(request, m) {
    atomic {
        if
        :: late_count < LATE -> late_request[late_count] = request; late_member[late_count] = m; late_count++
        :: true -> skip
        fi;
        if
        :: land(request, m, false)
        :: true -> skip
        fi
    }
}

active proctype leader() {
    byte move, to, old, other;
    do
    :: atomic { move < MOVES && primary != NOBODY ->
            move++; old = primary;
            if
            :: to = (old + 1) % MEMBERS; other = (old + 2) % MEMBERS
            :: to = (old + 2) % MEMBERS; other = (old + 1) % MEMBERS
            fi;
            printf("the leader hands over from member %d to member %d\n", old, to) };
        send(THAW, to);
#ifndef WRONG_STEP_UP_ALONE
        send(FREEZE, other);
        send(STEP_DOWN, old);
#endif
        /* The read and the request are one step here. README.md says what that leaves out. */
        atomic {
            if
#if defined(WRONG_STEP_UP_ALONE) || defined(WRONG_STEP_UP_UNREAD)
            :: true -> send(STEP_UP, to)
#else
            :: primary == NOBODY -> send(STEP_UP, to)
            :: primary != NOBODY && primary != to -> send(FREEZE, to) /* keep_primary */
            :: else -> skip
#endif
            fi;
#ifdef RIVALS
            if
            :: primary == to -> send(FREEZE_RIVAL, old); send(FREEZE_RIVAL, other)
            :: else -> skip
            fi
#endif
        }
    od
}

active proctype network() {
    byte i;
    do
    :: atomic { late_count > 0 ->
            select(i : 0 .. LATE - 1);
            if
            :: late_request[i] != 0 -> land(late_request[i], late_member[i], true)
            :: else -> skip
            fi;
            late_request[i] = 0; late_member[i] = 0; i = 0 }
    od
}

active proctype world() {
    byte m;
    do
    :: atomic { deaths < DEATHS ->
            select(m : 0 .. MEMBERS - 1);
            deaths++; is_dead[m] = true;
            printf("member %d dies\n", m);
            if
            :: primary == m -> lose_primary()
            :: else -> skip
            fi;
            m = 0 }
#ifdef PAUSES
    :: pause_in_writes = !pause_in_writes
#endif
    :: atomic {
            printf("a unit of time passes\n");
            for (m : 0 .. MEMBERS - 1) { held[m] = (held[m] > 0 -> held[m] - 1 : 0) };
            m = 0;
            if
            :: primary == NOBODY ->
                timer--; allowed--;
                if
                :: timer == 0 && MAY_STAND(0) -> elect(0)
                :: timer == 0 && MAY_STAND(1) -> elect(1)
                :: timer == 0 && MAY_STAND(2) -> elect(2)
                :: timer == 0 && !ANY_MAY_STAND -> timer = TIMEOUT
                :: else -> skip
                fi;
                CLAIM(one_election_a_request, primary != NOBODY || allowed > 0)
            :: else -> skip
            fi }
    od
}
