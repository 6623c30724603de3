/* Several groups of one name and one service: coordinator/core/apply/recover.c and replica/claims.c.
 *
 * Group 0 serves at first. Groups 1 and 2 are made from one copy of its first state, at any time and whether or not
 * the others still run. People stop and start whole groups, adopt the service in any region, move it, and take it
 * back. Any two groups may meet at any time, or never. Every running group can read the fence.
 *
 * Time passes in whole units and is kept as what is left. WRONG_ flags: see README.md. */
#define GROUPS 3
#define LEASE 2
#define EVERY 1 /* inspect.every */
#define GAP 3   /* EPOCH_RIVAL_MARGIN: more than the moves that a fence can miss */

#define CLAIM(name, holds) assert((holds) || !name)
bool one_holder_in_time = true;     /* invariant 2, from EVERY + LEASE after a new incarnation's fence */
bool one_holder_when_alone = true;  /* invariant 2 always, if the other groups were stopped before the adoption */
bool epochs_rise = true;            /* invariant 3: a newer incarnation's lease has a higher epoch */
bool told_stays_away = true;        /* a group that was told to stop grants no lease again */
bool idle_displaces_nobody = true;  /* a group that has adopted nothing stops no other group */
bool never_reached = true;

bool exists[GROUPS], runs[GROUPS], adopted[GROUPS], is_alone[GROUPS];
bool was_told[GROUPS], knows_told[GROUPS]; /* the truth, and what the group's disks say */
bool is_open[GROUPS];                      /* an adoption or a move waits for a lease to end */
byte incarnation[GROUPS], successor[GROUPS], epoch[GROUPS];
bit region[GROUPS], lease_region[GROUPS];
byte lease_left[GROUPS], wait_left[GROUPS], read_left[GROUPS];

byte fence_incarnation = 1, fence_epoch = 1;
byte unsafe_left;                        /* until invariant 2 must hold again */
byte granted_incarnation, granted_epoch; /* of the newest lease so far */
byte made = 1, moves = 1, starts = 1, takings = 1;

#define HAS_ADOPTED(g) (adopted[g] || is_open[g])
#define HAS_SERVED(g) (HAS_ADOPTED(g) || successor[g] > 0)
#define SUPERSEDES(g) (fence_incarnation > incarnation[g] && fence_incarnation > successor[g])
#define MAX(a, b) (a > b -> a : b)

inline give_up(g) {
    printf("group %d gives the service up\n", g);
    adopted[g] = false; is_open[g] = false; wait_left[g] = 0;
    successor[g] = fence_incarnation;
#ifndef WRONG_SAME_EPOCHS
    epoch[g] = MAX(epoch[g], fence_epoch) + GAP
#endif
}

inline inspect(g) {
    read_left[g] = EVERY;
#ifndef WRONG_FENCE_IGNORED
    if
    :: SUPERSEDES(g) -> give_up(g)
    :: else
    fi
#endif
}

/* An adoption or a move. The target takes the new fence only in place of an earlier one. */
inline open(g, wait) {
    if
    :: fence_incarnation > incarnation[g] ->
#ifdef WRONG_FENCE_IGNORED
        skip
#else
        give_up(g)
#endif
    :: else ->
        unsafe_left = (fence_incarnation < incarnation[g] -> EVERY + LEASE : unsafe_left);
        epoch[g]++;
        fence_incarnation = incarnation[g]; fence_epoch = epoch[g];
        adopted[g] = false; is_open[g] = true; wait_left[g] = wait;
        if
        :: region[g] = 0
        :: region[g] = 1
        fi;
        printf("group %d, incarnation %d, sends the service to region %d\n", g, incarnation[g], region[g])
    fi
}

inline adopt(g, wait) {
    is_alone[g] = runs[0] + runs[1] + runs[2] == 1;
    open(g, wait)
}

#define OVERLAPS(g, h) (h != g && lease_left[h] > 0 && lease_region[h] != region[g])

inline grant(g) {
    printf("group %d grants region %d the lease, epoch %d\n", g, region[g], epoch[g]);
    CLAIM(told_stays_away, !was_told[g]);
    CLAIM(one_holder_when_alone, !is_alone[g] || !(OVERLAPS(g, 0) || OVERLAPS(g, 1) || OVERLAPS(g, 2)));
    CLAIM(epochs_rise, incarnation[g] <= granted_incarnation || epoch[g] > granted_epoch);
#ifdef ASK_TAKEN_BACK
    CLAIM(never_reached, successor[g] == 0);
#endif
    lease_left[g] = LEASE; lease_region[g] = region[g];
    granted_epoch = MAX(granted_epoch, epoch[g]);
    granted_incarnation = MAX(granted_incarnation, incarnation[g])
}

#ifdef WRONG_NEWER_WINS
#define DISPLACES(h, g) (incarnation[h] > incarnation[g])
#else
#define DISPLACES(h, g) (HAS_ADOPTED(h) && (!HAS_SERVED(g) || incarnation[h] > incarnation[g]))
#endif

inline meet(g, h) {
    printf("group %d tells group %d to stop\n", h, g);
    CLAIM(idle_displaces_nobody, HAS_ADOPTED(h));
    runs[g] = false; was_told[g] = HAS_SERVED(g);
#ifndef WRONG_WORD_FORGOTTEN
    knows_told[g] = was_told[g]
#endif
}

inline end_solitude() {
    is_alone[0] = false; is_alone[1] = false; is_alone[2] = false
}

active [GROUPS] proctype group() {
    byte g = _pid;
    do
    :: atomic { g == 0 && !exists[g] ->
        exists[g] = true; runs[g] = true; adopted[g] = true; incarnation[g] = 1; epoch[g] = 1 }
    :: atomic { g == made && exists[0] ->
        printf("group %d is made\n", g);
        made++; exists[g] = true; runs[g] = true; end_solitude();
        incarnation[g] = 10 * g; /* the clock */
#ifdef WRONG_EPOCHS_FROM_COPY
        epoch[g] = 1 + GAP
#else
        epoch[g] = 20 * g
#endif
        }
    :: atomic { runs[g] && !HAS_ADOPTED(g) && successor[g] < incarnation[g] -> adopt(g, LEASE) }
    :: atomic { runs[g] && !HAS_ADOPTED(g) && successor[g] > incarnation[g] && takings > 0 ->
        takings--; incarnation[g] = successor[g] + 1;
#ifdef WRONG_NO_WAIT
        adopt(g, 0)
#else
        adopt(g, LEASE)
#endif
        }
    :: atomic { runs[g] && adopted[g] && moves > 0 -> moves--; open(g, lease_left[g]) }
    :: atomic { runs[g] && is_open[g] && wait_left[g] == 0 -> is_open[g] = false; adopted[g] = true }
    :: atomic { runs[g] && adopted[g] -> grant(g) }
    :: atomic { runs[g] && HAS_ADOPTED(g) -> inspect(g) }
    :: atomic { runs[g] -> printf("group %d is stopped\n", g); runs[g] = false }
    :: atomic { exists[g] && !runs[g] && !knows_told[g] && starts > 0 ->
        printf("group %d is started\n", g);
        starts--; runs[g] = true; end_solitude();
#ifdef WRONG_NO_LOOK_AROUND
        read_left[g] = EVERY
#else
        inspect(g)
#endif
        }
    :: atomic { runs[g] && runs[(g + 1) % GROUPS] && DISPLACES((g + 1) % GROUPS, g) -> meet(g, (g + 1) % GROUPS) }
    :: atomic { runs[g] && runs[(g + 2) % GROUPS] && DISPLACES((g + 2) % GROUPS, g) -> meet(g, (g + 2) % GROUPS) }
    od
}

#define IS_DUE(g) (runs[g] && HAS_ADOPTED(g) && read_left[g] == 0)
#define DIFFER(g, h) (lease_left[g] > 0 && lease_left[h] > 0 && lease_region[g] != lease_region[h])
#define LESS(n) n = (n > 0 -> n - 1 : 0)

active proctype time() {
    byte g;
    do
    :: d_step { !IS_DUE(0) && !IS_DUE(1) && !IS_DUE(2) ->
        CLAIM(one_holder_in_time, unsafe_left > 0 || !(DIFFER(0, 1) || DIFFER(0, 2) || DIFFER(1, 2)));
        printf("time passes\n");
        LESS(unsafe_left);
        for (g : 0 .. GROUPS - 1) { LESS(lease_left[g]); LESS(wait_left[g]); LESS(read_left[g]) };
        g = 0 }
    od
}
