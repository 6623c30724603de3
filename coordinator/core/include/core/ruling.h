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

enum reason : uint32_t {
#define X(number, NAME, ...) REASON_##NAME = (number),
#include "core/reasons.def"
#undef X
    REASON_COUNT
};

enum reason_kind {
    REASON_KIND_NONE,
    /* The region fails the reason's gate. A person who skips that gate accepts the reason. */
    REASON_KIND_GATE,
    /* The region isn't known to be up, which the gate `target_healthy` says too. */
    REASON_KIND_HEALTH,
    /* The rule has an objection of its own, which no gate's name would explain to people. */
    REASON_KIND_RULE,
    /* The reason is no objection: the move keeps its destination, and waits for something. */
    REASON_KIND_WAIT
};

#define REASON_BIT(reason) (UINT32_C(1) << (reason))
static_assert(REASON_COUNT <= 32, "reasons are bits of a uint32_t");

/* The placeholder for a deadline whose wait hasn't begun yet. It is later than any real time, and a
 * later ruling replaces it when the wait begins. */
#define RULING_UNDATED TIME_MAX_MS

#define RULING_LOSS_UNKNOWN TIME_MAX_MS /* see `loss_ms` in struct ruling */

/* What the rule remembers about one region. Times are wall times by the clocks of a majority of the
 * nodes, and are 0 if unused. */
struct region_notes {
    /* While a confirm window is open: the reason (enum reason) that rules this region out as the
     * destination of the coming failover, or REASON_NONE. */
    uint32_t lack;
    uint32_t lack_row; /* the row of the rule that gives `lack`; see `row` in struct ruling */
    /* The time by which the copies (pods, tasks or instances) that a move has asked for in the
     * region must be ready. While this time is set, the nodes probe the region even if it is a cold
     * standby. */
    uint64_t due_ms;
    bool has_answered; /* the region has been voted alive since a move asked it to scale up */
    /* The region or its platform (such as Kubernetes) was dead during a move to the region, and so
     * may have missed the move's request to scale up. */
    bool was_dead;
    /* A database in the region needs its primary, and the region's outage began no earlier than
     * `confirm` before that of the users' region. The region's own outage still lasts. */
    bool fell_with_users;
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
    /* The region to which users are sent is dead, or the MongoDB primary has left that region and
     * no member there can be promoted again. */
    bool is_lost;
    uint32_t to; /* where the service should be */
    enum allowance allowance;
    /* An enum reason. If the rule agrees with the move's destination, this says what the move's
     * remaining steps wait for. Otherwise it says why the rule wants the service in another region.
     * A later version may give a value that this version doesn't know. */
    uint32_t reason;
    /* The number of the row of the rule that gives `reason` (core/rule_rows.h).
     * A later version may give a number that this version doesn't know. */
    uint32_t row;
    /* These are set if the rule wants the service in another region (`to`) than the open move's
     * destination. `differs_ms` is the time since which that has been so, and `turn_ms` is the time
     * at which the move is to be ended, undone or redirected. `turn_ms` is RULING_UNDATED (no time
     * yet) while an undo must wait because the nodes of the region to which it would return are
     * silent. */
    uint64_t differs_ms, turn_ms;
    bool is_turn_due;
    /* Reasons that the person who ordered this switchover has accepted, as a mask of REASON_BIT
     * values. They don't hold the move up. */
    uint32_t waived;
    /* The next three fields are the facts of the
     * same names in struct situation, so that every node can tell people of them. */
    bool url_works, url_outlives_database, has_old_primary;
    /* `url_works` has been true since the users' region was last voted alive. The region's checks
     * may then be wrong, and may never show that it has recovered. */
    bool url_has_worked;
    /* `url_outlives_database` has been true in this outage, before a move's runbook began, and the
     * database hasn't answered since. */
    bool may_have_unseen_writes;
    /* The move's destination has been voted down while its database was being promoted. Its error
     * rate may then count the probes of that time. */
    bool was_down_to_promote;
    /* The span of the watched databases' writes that the move may lose. It is measured when
     * `before_switch` begins, which may be long after the gates were read, and is 0 until then. It
     * grows while the old primary can take writes, at most to RULING_LOSS_UNKNOWN. It takes that
     * value at any time of the move if `may_have_unseen_writes` is set. In a ruling
     * without a move, that value stands for `has_late_writers`, and corrects the last move's entry
     * in the history. */
    uint64_t loss_ms;
    /* Nonzero if a move has sent the users to a region that hasn't been seen up since they arrived.
     * The field is cleared once the region is voted alive at or after this time. Earlier votes
     * don't count, because they may rest on probes from before the arrival. */
    uint64_t trial_ms;
    /* A region that already fails many probes may be voted down by chance while it still serves
     * users. If the users are in such a region, this is the time at which its death counts as
     * certain, provided that it doesn't recover first. The time is 0 if there is no such doubt. */
    uint64_t certain_ms;
    /* After two cut-overs that moved no users, the next one must wait. `retry_ms` is the time at
     * which it may begin, provided that the region to which users are sent remains unable to serve
     * (`is_lost`); it is 0 if there is no such wait. `has_come_back` says that this region has once
     * recovered after such a wait had run out, which makes later waits longer, and rules out a
     * cut-over while DNS can't be changed. `retry_ms` stays set after it has passed, so that the
     * rule can tell which cut-overs came after the wait. */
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
/* An unknown reason counts as REASON_KIND_WAIT. */
enum reason_kind reason_kind(uint32_t reason);
/* Whether people must be told the reason's own text, because its gate wouldn't explain it. */
bool reason_needs_own_text(uint32_t reason);

#endif
