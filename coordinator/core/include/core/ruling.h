/* The last answer of the rule for moves (core/rule.h), as the leader has committed it with the
 * entry RULING. The executor takes a step only if the ruling allows the step, every node shows the
 * ruling's reasons to people, and the next leader continues from the ruling's notes.
 *
 * A wrong ruling can't break the service's data or its lease, so state_apply stores it without
 * judging it. At worst, it exempts every second move from `cooldown` and `max_moves`. A later
 * version may therefore change the rule, and give new reasons, without a feature level. */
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
    ALLOW_ALL,       /* also `switch` and the records */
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

/* A time in a ruling that will be set when the event that it depends on has happened. */
#define RULING_UNDATED TIME_MAX_MS

/* What the rule remembers of one region. Times are those of a majority's clocks, and 0 if unused.
 */
struct region_notes {
    /* Why the region is no destination for the failover of the confirm window (enum reason). */
    uint32_t lack;
    /* When the copies that a move has asked for are overdue. While this time is set, the nodes
     * probe the region even if it is a cold standby. */
    uint64_t due_ms;
    bool has_answered;   /* since a move asked for those copies */
    bool was_dead;       /* the region or its platform, since a move asked for those copies */
    uint64_t failed_ms;  /* when a cut-over to the region was given up because a step had failed */
    uint64_t excused_ms; /* until then, Noctua's own steps explain an outage of the region */
    uint64_t doubted_ms; /* after two fruitless cut-overs: until then, its return doesn't count */
};

struct ruling {
    uint64_t time_ms; /* when the leader made the ruling */
    /* The epoch of the move that the ruling is about. It is 0 if there is no such move, and the
     * fields up to `waived` are then 0 too. */
    uint64_t epoch;
    uint32_t users; /* the users' region */
    bool is_lost;   /* the users' region is dead, or its primary can't return */
    uint32_t to;    /* where the service should be */
    enum allowance allowance;
    /* Why the move may not go further, or why `to` isn't its destination (enum reason). A later
     * version may give a value that this version doesn't know. */
    uint32_t reason;
    /* If `to` isn't the move's destination: since when, and when the move is to be replaced.
     * `turn_ms` is RULING_UNDATED while the silent nodes of the users' region delay that. */
    uint64_t differs_ms, turn_ms;
    bool is_turn_due;
    uint32_t waived; /* the reasons that don't hold this switchover, as bits */
    /* Not 0 if the users have arrived in a region that hasn't answered since. The region has
     * answered if it is voted alive after this time. */
    uint64_t trial_ms;
    /* A lost region that had errors may only look dead by chance. If it stays lost until this time,
     * its death is certain. The time is 0 if there is no such doubt. */
    uint64_t certain_ms;
    /* After two fruitless cut-overs: when another may begin if the users' region stays lost, or 0;
     * and whether that region has once come back after such a time. */
    uint64_t retry_ms;
    bool has_come_back;
    /* The confirm window that is open, or 0; and the bit of the region that its failover would lead
     * to, or 0. */
    uint64_t suspect_index;
    uint32_t chosen;
    struct region_notes regions[REGION_MAX];
};

/* Whether two rulings differ at most in their time. */
bool rulings_are_alike(const struct ruling *a, const struct ruling *b);

/* These functions also accept a reason of a later version. The text follows a region's name. */
const char *reason_word(uint32_t reason);
const char *reason_text(uint32_t reason);
const char *reason_past_text(uint32_t reason);
/* Returns the gate that stands for the reason, or GATE_COUNT. */
enum gate reason_gate(uint32_t reason);

#endif
