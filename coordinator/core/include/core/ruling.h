/* A ruling says where a service should be, and how far its move may go. It is the last answer of
 * the rule for moves (core/rule.h), as the leader has committed it with the entry RULING. The
 * executor takes a step only if the ruling allows the step, every node shows the ruling's reasons
 * to people, and the next leader continues from its deadlines and other notes.
 *
 * A wrong ruling can't break the service's data or its lease, so state_apply stores it without
 * judging it. At worst, a wrong ruling lets a move bypass `cooldown` and `max_moves`, but never
 * twice in a row. A later version may therefore change the rule, and give new reasons, without a
 * feature level. */
#ifndef CORE_RULING_H
#define CORE_RULING_H

#include <stdbool.h>
#include <stdint.h>

#include "core/gate.h"
#include "core/limits.h"

/* How far the open move may go. */
enum allowance {
    ALLOW_PREPARING, /* only steps that users don't notice, such as scaling up */
    ALLOW_CUT_OVER,  /* also the steps that take the lease, promote, or run `before_switch` */
    ALLOW_ALL,       /* also `switch` and the changes of DNS records */
    ALLOWANCE_COUNT
};

enum reason {
#define X(number, NAME, ...) REASON_##NAME = (number),
#include "core/reasons.def"
#undef X
    REASON_COUNT
};

#define REASON_BIT(reason) (UINT32_C(1) << (reason))
_Static_assert(REASON_COUNT <= 32, "reasons are bits of a uint32_t");

/* The placeholder for a deadline whose wait hasn't begun yet. It is later than any real time, and a
 * later ruling replaces it when the wait begins. */
#define RULING_UNDATED TIME_MAX_MS

/* What the rule remembers about one region. Times are wall times by the clocks of a majority of the
 * nodes, and are 0 if unused. */
struct region_notes {
    /* While a confirm window is open: why the failover at its end couldn't go to this region (enum
     * reason). */
    uint32_t lack;
    /* The time by which the copies (pods, tasks or instances) that a move has asked for in the
     * region must be ready. While this time is set, the nodes probe the region even if it is a cold
     * standby. */
    uint64_t due_ms;
    bool has_answered;  /* the region has been voted alive since a move asked for those copies */
    bool was_dead;      /* the region or its platform was dead, and may have missed that request */
    uint64_t failed_ms; /* when a cut-over to the region was given up because a step had failed */
    /* Until this time, an outage of the region is blamed on Noctua's own steps, and doesn't count
     * against the region. */
    uint64_t excused_ms;
    /* After two cut-overs that moved no users, a region that has come back from an outage can't
     * become a new destination before this time. */
    uint64_t doubted_ms;
};

struct ruling {
    uint64_t time_ms; /* when the leader made the ruling */
    /* The epoch of the move that the ruling is about. It is 0 if there is no such move, and the
     * fields up to `waived` are then 0 too. */
    uint64_t epoch;
    uint32_t users; /* the region to which Noctua last sent the users */
    bool is_lost;   /* the users' region is dead, or its primary can't return */
    uint32_t to;    /* where the service should be */
    enum allowance allowance;
    /* Why the move may not go further, or why `to` isn't its destination (enum reason). A later
     * version may give a value that this version doesn't know. */
    uint32_t reason;
    /* These are set if `to` isn't the move's destination. `differs_ms` is the time since which the
     * two have differed, and `turn_ms` is the time at which the move is to be replaced. `turn_ms`
     * is RULING_UNDATED while an undo must wait because the nodes of the users' region are
     * silent. */
    uint64_t differs_ms, turn_ms;
    bool is_turn_due;
    /* Reasons that the person who ordered this switchover has accepted, as a mask of REASON_BIT
     * values. They don't hold the move up. */
    uint32_t waived;
    /* Nonzero if the users have arrived in a region that hasn't answered since. The region counts
     * as having answered once it is voted alive after this time. */
    uint64_t trial_ms;
    /* If the users' region was already failing many probes, it may look dead only by chance. If it
     * stays lost (see `is_lost`) until this time, its death counts as certain. The time is 0 if
     * there is no such doubt. */
    uint64_t certain_ms;
    /* After two cut-overs that moved no users, `retry_ms` is the time at which another cut-over may
     * begin if the users' region stays lost; otherwise it is 0. `has_come_back` says that the
     * region has once recovered after such a time, which lengthens the next wait. */
    uint64_t retry_ms;
    bool has_come_back;
    /* `suspect_index` is the log index that opened the current confirm window, or 0. `chosen` has
     * the bit of the region to which a failover would go at the end of that window, or is 0 if no
     * region qualifies. */
    uint64_t suspect_index;
    uint32_t chosen;
    struct region_notes regions[REGION_MAX];
};

/* Whether two rulings are equal in all fields except `time_ms`. */
bool rulings_are_alike(const struct ruling *a, const struct ruling *b);

/* Return a reason's name for JSON output, its text for people, and that text in the past tense
 * (reasons.def). The texts are worded to follow a region's name. An unknown reason, which a later
 * version may have written, gets a general text. */
const char *reason_word(uint32_t reason);
const char *reason_text(uint32_t reason);
const char *reason_past_text(uint32_t reason);
/* Returns the gate that is shown as failing if a region is ruled out for this reason, or GATE_COUNT
 * if there is none. */
enum gate reason_gate(uint32_t reason);

#endif
