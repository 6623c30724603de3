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

#define RULING_LOSS_UNKNOWN TIME_MAX_MS /* see `loss_ms` in ruling_fields.def */

/* The type of each KIND of field. */
#define RULING_TYPE_BOOL bool
#define RULING_TYPE_TIME uint64_t
#define RULING_TYPE_INDEX uint64_t
#define RULING_TYPE_NUMBER uint32_t
#define RULING_TYPE_ALLOWANCE enum allowance
#define RULING_TYPE_REGION uint32_t
#define RULING_TYPE_REGION_BIT uint32_t

/* ruling_fields.def describes the fields of these two structs. */
struct region_notes {
#define REGION_NOTES
#define X(name, KIND, ...) RULING_TYPE_##KIND name;
#include "core/ruling_fields.def"
};

struct ruling {
#define RULING
#define REGIONS(name) struct region_notes name[REGION_MAX];
#define X(name, KIND, ...) RULING_TYPE_##KIND name;
#include "core/ruling_fields.def"
};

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
