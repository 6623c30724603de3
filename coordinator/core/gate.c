/* The tables of the gates and of their causes (core/gate.h). */
#include "core/gate.h"

#include <assert.h>

#include "base/text.h"
#include "core/steady.h"

const struct gate_row gate_rows[GATE_COUNT] = {
#define X(name, function, ...) [GATE_##name] = {__VA_ARGS__},
#include "core/gates.def"
#undef X
};

static_assert(FLAP_MAX == 5 && FLAP_WINDOW_MS == 1800000 && FLAP_CONFIRM_FACTOR == 4,
              "gates.def says so");

/* A reading stores its cause as a value that the gate never measures. Released logs and snapshots
 * hold these values, so they never change. */
static const struct {
    enum gate gate;
    bool defeats_skip;
    uint64_t value;
    const char *text;
} causes[GATE_CAUSE_COUNT] = {
    [CAUSE_NONE] = {.gate = GATE_COUNT},
    [CAUSE_FRUITLESS] = {GATE_FLAPPING, false, UINT64_MAX, "2 cut-overs given up"},
    [CAUSE_COLD] = {GATE_TARGET_HEALTHY, false, UINT64_MAX, "cold: probed when it is raised"},
    [CAUSE_WAS_DOWN] = {GATE_TARGET_HEALTHY, false, UINT64_MAX - 1,
                        "up again for less than confirm"},
    [CAUSE_NO_DESTINATION] = {GATE_TARGET_HEALTHY, false, UINT64_MAX - 2, "no destination"},
    [CAUSE_AWAITS_PROMOTION] = {GATE_TARGET_HEALTHY, false, UINT64_MAX - 3,
                                "down until it is promoted"},
    /* The targets would refuse the move's requests, and the service would end up half-moved. */
    [CAUSE_NEWER_FENCE] = {GATE_TARGET_READY, true, UINT64_MAX,
                           "its fence is newer than the group"},
    [CAUSE_LACKS_DNS] = {GATE_TARGET_READY, false, UINT64_MAX - 1, "DNS can't follow"},
    [CAUSE_NEEDS_FAILOVER] = {GATE_TARGET_READY, false, UINT64_MAX - 2, "needs a failover"},
    [CAUSE_UNSIGNED] = {GATE_TARGET_READY, false, UINT64_MAX - 3, "DNSSEC would break"},
    /* The old side runs as a replica set of its own, which no step may change. */
    [CAUSE_OLD_SIDE] = {GATE_MONGO_CONFIG, true, UINT64_MAX, "the old side is up"},
};

enum gate_cause gate_cause(enum gate gate, const struct gate_reading *reading) {
    for (enum gate_cause cause = CAUSE_NONE + 1; cause < GATE_CAUSE_COUNT; cause++) {
        if (causes[cause].gate == gate && causes[cause].value == reading->value) {
            return cause;
        }
    }
    return CAUSE_NONE;
}

struct gate_reading gate_reading_with_cause(enum gate_result result, enum gate_cause cause,
                                            uint64_t limit) {
    assert(cause != CAUSE_NONE && cause < GATE_CAUSE_COUNT);
    return (struct gate_reading){.result = result, .value = causes[cause].value, .limit = limit};
}

const char *gate_cause_text(enum gate_cause cause) {
    assert(cause != CAUSE_NONE && cause < GATE_CAUSE_COUNT);
    return causes[cause].text;
}

const char *gate_word(enum gate gate) {
    return (unsigned)gate < GATE_COUNT ? gate_rows[gate].word : "?";
}

const char *gate_doc(enum gate gate) {
    return (unsigned)gate < GATE_COUNT ? gate_rows[gate].doc : "?";
}

const char *gate_failure_text(enum gate gate) {
    assert(gate < GATE_COUNT);
    return gate_rows[gate].failure;
}

const char *gate_obstacle_text(enum gate gate) {
    assert(gate < GATE_COUNT);
    return gate_rows[gate].obstacle != NULL ? gate_rows[gate].obstacle : gate_rows[gate].failure;
}

const char *gate_lay_text(enum gate gate) {
    assert(gate < GATE_COUNT);
    return gate_rows[gate].lay;
}

const char *gate_result_text(enum gate_result result) {
    static const char *const words[] = {"pass", "FAIL", "skipped", "n/a"};
    return (unsigned)result < ARRAY_LENGTH(words) ? words[result] : "?";
}

enum gate_unit gate_unit(enum gate gate) {
    return (unsigned)gate < GATE_COUNT ? gate_rows[gate].unit : GATE_UNIT_NONE;
}

bool gate_is_manual(enum gate gate) {
    return (unsigned)gate < GATE_COUNT &&
           (gate_rows[gate].purposes & (FOR_FAILOVER | FOR_SWITCHOVER)) != 0;
}

bool gate_is_skippable(enum gate gate) {
    return (unsigned)gate < GATE_COUNT && !gate_rows[gate].is_unskippable;
}

bool gate_yields_to_skip(enum gate gate, const struct gate_reading *reading) {
    return gate_is_skippable(gate) && !causes[gate_cause(gate, reading)].defeats_skip;
}

bool gate_is_of_database(enum gate gate) {
    return (unsigned)gate < GATE_COUNT && gate_rows[gate].is_of_database;
}

bool gate_applies(enum gate gate, const struct gate_reading *reading) {
    /* Every release has recorded the gates up to `clock`. A move that is older than a later gate
     * has zeros in that gate's place. */
    bool is_unrecorded = gate > GATE_CLOCK && reading->result == GATE_PASS && reading->value == 0 &&
                         reading->limit == 0 && reading->age_limit_ms == 0;
    return reading->result != GATE_NOT_APPLICABLE && !is_unrecorded;
}

enum gate gate_from_word(const char *text) {
    unsigned gate = 0;
    while (gate < GATE_COUNT && !text_equal(gate_rows[gate].word, text)) {
        gate++;
    }
    return (enum gate)gate;
}

uint32_t gates_failing(const struct gate_reading gates[GATE_COUNT]) {
    uint32_t failing = 0;
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        failing |= gates[gate].result == GATE_FAIL ? GATE_BIT(gate) : 0;
    }
    return failing;
}
