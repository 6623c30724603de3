/* What the parts of the rule for moves share. rule.c says in which order they run. */
#ifndef CORE_RULE_JUDGING_H
#define CORE_RULE_JUDGING_H

#include "core/rule.h"

#define LONG_WAIT 4 /* a long wait lasts this many times `confirm` */

/* How well the users' region serves its users. Exactly one of the first four values is true at a
 * time (find_serving in notes.c). Each row of rows.def has a mask of those to which it applies. */
enum serving {
    /* The region isn't lost. It may still have errors, may have been down for less than `confirm`,
     * may be down because of Noctua's own steps, or may fail its checks while its `public_url`
     * works. */
    ANSWERS = 1,
    /* The MongoDB primary has left the region and can't return. But the region passes all its
     * checks, and needs neither a lease nor a runbook to serve with a primary elsewhere. */
    SERVES_FROM_AFAR = 2,
    /* The region counts as dead, but may have been voted down by chance because it had errors
     * before (`had_errors`), or may still be starting. This doubt ends at `certain_ms`. */
    SEEMS_DEAD = 4,
    /* The region is dead beyond doubt, or can't serve because its database can't return. */
    IS_GONE = 8,

    LOST = SERVES_FROM_AFAR | SEEMS_DEAD | IS_GONE,
    ALWAYS = ANSWERS | LOST
};

/* How long a move that doesn't lead to the chosen region waits until it is replaced. */
enum patience {
    PATIENCE_AT_ONCE,
    PATIENCE_CONFIRM,
    PATIENCE_LONG_CONFIRM,    /* LONG_WAIT times `confirm` */
    PATIENCE_RUNBOOK_TIMEOUT, /* the timeout of `before_switch` */
    PATIENCE_UNTIL_BACK       /* for as long as the row holds */
};

/* The numbers of the rows of rows.def. */
enum row {
    ROW_NONE,
#define MOTIVE(number, name, ...) ROW_##name = (number),
#define LACK(number, name, ...) ROW_##name = (number),
#define ALLOWANCE(number, name, ...) ROW_##name = (number),
#include "rows.def"
};

/* A reason, and the row that gives it. */
struct objection {
    enum reason reason;
    enum row row;
};

/* Everything that the conditions in rows.def may read. Nothing here changes while they do. */
struct judging {
    const struct situation *is;
    const struct ruling *notes; /* from notes_update */
    enum serving serving;
    uint32_t waived; /* see find_waived */
};

/* Where the service should be. */
struct choice {
    uint32_t to;
    bool has_motive; /* there is a reason to leave the users' region */
    /* Why `to` isn't the open move's destination, or REASON_NONE if it is. */
    enum reason reason;
    enum row row; /* the row that gives `reason`; ROW_NONE if the destination is only outranked */
};

/* Whether a row with this mask of enum serving applies. */
static inline bool applies(const struct judging *j, uint32_t serving) {
    return (serving & j->serving) != 0;
}

static inline bool is_voted_down(const struct situation *is, uint32_t r) {
    return !standing_is_alive(is->regions[r].standing);
}

/* Whether there is an open move, and `r` is its destination. */
static inline bool is_destination(const struct situation *is, uint32_t r) {
    return is->move.mover != MOVER_NONE && is->move.to == r;
}

/* Whether the open move leads to the users' region: it is an undo, or has moved the users. */
static inline bool leads_to_users(const struct situation *is) {
    return is_destination(is, is->users);
}

/* Whether there is an open move that leads away from the users' region. */
static inline bool is_leaving(const struct situation *is) {
    return is->move.mover != MOVER_NONE && is->move.to != is->users;
}

/* Whether the users' region is up, and no lease keeps its users from writing to a primary there. */
static inline bool may_write_at_home(const struct situation *is) {
    enum standing standing = is->regions[is->users].standing;
    return (standing == STANDING_RETURNED || standing == STANDING_WELL) && !is->has_lease;
}

/* Whether Noctua's own steps may have caused an outage of the region. */
static inline bool is_excused(const struct ruling *notes, uint32_t r) {
    return notes->regions[r].excused_ms != 0;
}

/* Returns `deadline_ms`, limited to `most_ms` from now. The limit replaces the placeholder
 * RULING_UNDATED (a wait that hasn't begun) with a real time, and corrects a deadline that was set
 * before the clocks went back. A deadline that exceeds the limit by no more than the clocks may
 * differ is left unchanged. */
static inline uint64_t at_most(const struct situation *is, uint64_t deadline_ms, uint64_t most_ms) {
    uint64_t latest_ms = is->now_ms + most_ms;
    return deadline_ms > latest_ms + CLOCK_SPREAD_MAX_MS ? latest_ms : deadline_ms;
}

/* --- notes.c --- */

/* Begins the next ruling: fills in its *notes*, which are all that it remembers of the last ruling
 * and the situation. The fields of the answer stay 0. */
void notes_update(const struct situation *is, struct ruling *ret);
/* Returns how well the users' region serves. */
enum serving find_serving(const struct situation *is, const struct ruling *notes);

/* --- regions.c: questions about one region that several tables ask --- */

/* Whether the region has been up for `confirm`, not counting outages that Noctua has caused. If
 * current votes are missing, the move's destination and the users' region are judged by their last
 * known health. Any other region must also be voted alive now. */
bool is_steady(const struct judging *j, uint32_t r);
/* Returns the reason to report for a region that isn't steady, such as that it is down, has only
 * just come back, or is still starting. */
enum reason why_unsteady(const struct judging *j, uint32_t r);
/* Whether the region is steady, or is the destination of a switchover whose person has accepted the
 * reason for which it isn't. */
bool is_steady_or_accepted(const struct judging *j, uint32_t r);
/* Whether the region has errors that its promotion in the open move doesn't explain. */
bool is_sick(const struct judging *j, uint32_t r);
/* Whether all of the region's copies (pods, tasks or instances) are ready. */
bool has_copies(const struct judging *j, uint32_t r);
/* Whether the time for the region's copies to start, `ready_within`, has run out. Returns false
 * while the step `capacity` of a person's or a schedule's move still waits for those copies,
 * because that step has its own timeout, which stops a switchover. */
bool is_overdue(const struct judging *j, uint32_t r);
/* Whether the region is overdue, and doesn't have all its copies. */
bool are_copies_overdue(const struct judging *j, uint32_t r);
/* Whether the region is a cold standby (scaled to zero) that still has time to start, or hasn't yet
 * been asked to start. */
bool is_starting(const struct judging *j, uint32_t r);
/* Whether the users of a lost region may be sent to this cold standby, although it hasn't passed
 * its checks within `ready_within`. */
bool is_last_resort(const struct judging *j, uint32_t r);

/* --- candidates.c --- */

/* Returns the reason of every row of LACK that holds for the region, as a mask of REASON_BIT
 * values. Waived reasons are included. */
uint32_t find_lacks(const struct judging *j, uint32_t r);
/* Returns the reasons that must not hold up a person's switchover, as a mask of REASON_BIT values.
 * They stand for the gates that the person has skipped, and for the warnings that the preview has
 * shown. The mask is computed for the first ruling about the move, and kept afterwards. */
uint32_t find_waived(const struct judging *j);
/* Returns the best region to move to, or NONE_INDEX if no region qualifies. Fills `lacks` with the
 * reason why each region that was considered is ruled out. */
uint32_t choose_candidate(const struct judging *j, struct objection lacks[REGION_MAX]);
/* Returns where a service with an open move should be. */
struct choice choose_region(const struct judging *j);

/* --- allowance.c --- */

/* The result of the table ALLOWANCE. */
struct permit {
    enum allowance allowance;
    enum reason reason;
    enum row row;
};

struct permit find_permit(const struct judging *j, const struct choice *choice);

/* --- turn.c --- */

/* When the open move is replaced. core/ruling_fields.def describes the fields. */
struct turn_times {
    uint64_t differs_ms, turn_ms;
    bool is_turn_due;
};

/* The chosen region must differ from the open move's destination. */
struct turn_times plan_turn(const struct judging *j, const struct choice *choice);

#endif
