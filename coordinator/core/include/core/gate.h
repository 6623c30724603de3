/* Gates are the named conditions that an operation must pass. gates.def lists them, gates_read
 * (core/gates.h) evaluates them, and each operation records the result of every gate. The gates'
 * names appear in the API and in metrics, so they never change. */
#ifndef CORE_GATE_H
#define CORE_GATE_H

#include <stdint.h>

#include "core/features.h"
#include "core/limits.h"

enum gate {
#define X(name, ...) GATE_##name,
#include "core/gates.def"
#undef X
    GATE_COUNT
};
static_assert(GATE_COUNT <= 32, "gates are bits of a uint32_t");

#define GATE_BIT(gate) (UINT32_C(1) << (gate))

/* What the gates are read for. The values are bits, so that a gate's row can list several. */
enum gate_purpose : uint8_t {
    FOR_AUTOMATIC = 1 << 0, /* a failover that Noctua decides */
    FOR_REHEARSAL = 1 << 1, /* the same, taking for granted that the active region is dead */
    FOR_TURN = 1 << 2,      /* Noctua's undo or redirection of the open move (core/move.h) */
    FOR_FAILOVER = 1 << 3,  /* a failover that a person or a runbook orders */
    FOR_SWITCHOVER = 1 << 4,
    FOR_ADOPTION = 1 << 5,
    FOR_STANDBY = 1 << 6, /* a try, or the lowering of a standby */
    FOR_UPKEEP = 1 << 7,  /* any other operation, such as a repair */
};

constexpr uint8_t FOR_UNATTENDED = FOR_AUTOMATIC | FOR_REHEARSAL;
constexpr uint8_t FOR_MOVES = FOR_UNATTENDED | FOR_TURN | FOR_FAILOVER | FOR_SWITCHOVER;
constexpr uint8_t FOR_ALL = FOR_MOVES | FOR_ADOPTION | FOR_STANDBY | FOR_UPKEEP;

enum gate_unit { GATE_UNIT_NONE, GATE_UNIT_MS, GATE_UNIT_COUNT, GATE_UNIT_VOTES };

struct gate_row {
    const char *word; /* its name for people */
    uint8_t purposes; /* where it applies, as bits of enum gate_purpose */
    /* Older nodes refuse an entry that records a gate which they don't know. So a gate that is
     * newer than the last release applies only once the group has this feature. */
    enum feature feature;
    enum gate_unit unit; /* of its value and its limit */
    bool is_of_database; /* it is about the replica set or a watched database */
    bool is_unskippable; /* an operation is impossible without it, or would lose writes */
    /* Some gates show words instead of numbers. `wanted` is then the limit, and the value while the
     * gate passes. `unwanted` is the value otherwise. */
    const char *wanted, *unwanted;
    const char *doc; /* when it passes; `noctuactl explain` and docs/reference/cli.md show this */
    /* What it means that the gate fails, in the history. An event keeps no values, so the words
     * must fit every cause. */
    const char *failure;
    const char *obstacle; /* the same on the web page, after "would stay:", if other words fit */
    /* The same in a post-mortem, for readers who don't know Noctua. NULL leaves the gate out. */
    const char *lay;
};

extern const struct gate_row gate_rows[GATE_COUNT];

enum gate_result { GATE_PASS, GATE_FAIL, GATE_SKIPPED, GATE_NOT_APPLICABLE, GATE_RESULT_COUNT };

/* The result of evaluating one gate, as log entries and snapshots store it. `value` and `limit` are
 * in the gate's unit, and UINT64_MAX means infinite. If the reading has a cause (gate_cause), its
 * value is no measure. */
struct gate_reading {
    enum gate_result result;
    uint64_t value, limit;
    /* For the gate replication_lag, the age of the measured lag and the highest age allowed; 0 for
     * other gates. */
    uint64_t age_ms, age_limit_ms;
};

/* Why a gate fails or passes, where its numbers can't tell. Each cause belongs to one gate. */
enum gate_cause : uint8_t {
    CAUSE_NONE,

    CAUSE_FRUITLESS, /* flapping fails: two cut-overs were given up within an hour */

    CAUSE_NO_DESTINATION, /* target_healthy fails: no region can take the service */
    CAUSE_WAS_DOWN,       /* it fails: the destination hasn't been up for `confirm` (steady.h) */
    CAUSE_COLD,           /* it passes: the destination is a cold standby (core/capacity.h) */
    /* It passes: the destination's checks can't pass before its database is promoted. */
    CAUSE_AWAITS_PROMOTION,

    /* target_ready fails: a zone, replica set or latch has a fence whose epoch is newer than any
     * that the group knows. */
    CAUSE_NEWER_FENCE,
    /* DNS couldn't send users to a switchover's destination. The gate fails only with
     * `switchover_needs_dns`. Otherwise the preview warns, and the rule won't end the move. */
    CAUSE_LACKS_DNS,
    /* It fails: a switchover's `before_switch` would probably wait for a dead region in vain. */
    CAUSE_NEEDS_FAILOVER,
    /* It fails: a person leaves a region that serves, but a zone can't sign the change (DNSSEC). */
    CAUSE_UNSIGNED,

    /* mongo_config fails: only members answer that a forced config left out of the replica set. */
    CAUSE_OLD_SIDE,

    GATE_CAUSE_COUNT
};

enum gate_cause gate_cause(enum gate gate, const struct gate_reading *reading);
/* Returns a reading of the cause's gate. */
struct gate_reading gate_reading_with_cause(enum gate_result result, enum gate_cause cause,
                                            uint64_t limit);
/* Returns the words that stand for the gate's value. */
const char *gate_cause_text(enum gate_cause cause);

const char *gate_word(enum gate gate);
const char *gate_doc(enum gate gate);
const char *gate_failure_text(enum gate gate);
const char *gate_obstacle_text(enum gate gate);
const char *gate_lay_text(enum gate gate);
const char *gate_result_text(enum gate_result result);
enum gate_unit gate_unit(enum gate gate);
/* Whether the gate also applies to an operator's move, unless the operator skips it by name. */
bool gate_is_manual(enum gate gate);
/* Whether an operator may ask to skip this gate. */
bool gate_is_skippable(enum gate gate);
/* Whether a skip overcomes this failure. It doesn't if the cause would make the move's steps fail.
 */
bool gate_yields_to_skip(enum gate gate, const struct gate_reading *reading);
bool gate_is_of_database(enum gate gate);
/* Whether the gate applied to the move whose reading this is. */
bool gate_applies(enum gate gate, const struct gate_reading *reading);
/* Returns the gate whose name is `text`, such as "mode", or GATE_COUNT if there is no such gate. */
enum gate gate_from_word(const char *text);

/* Returns the gates that fail, as bits. */
uint32_t gates_failing(const struct gate_reading gates[GATE_COUNT]);

#endif
