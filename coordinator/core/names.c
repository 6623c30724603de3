/* Converts core's enums to the words that logs, the API and `noctuactl` show, and answers simple
 * questions about gates. The words come from the tables in the headers, or from arrays here that
 * must keep the order of their enum. A value that is out of range becomes "?". */
#include <assert.h>

#include "core/command.h"
#include "core/execution.h"
#include "core/gate.h"
#include "core/state.h"

#include "base/text.h"
#include "core/steady.h"

static const char *word_at(const char *const *words, unsigned count, unsigned value) {
    return value < count && words[value] != NULL ? words[value] : "?";
}

#define WORD(words, value) word_at(words, ARRAY_LENGTH(words), (unsigned)(value))

const char *event_kind_text(enum event_kind kind) {
    static const char *const words[] = {
#define X(name, text, doc) text,
        EVENT_TABLE(X)
#undef X
    };
    return WORD(words, kind);
}

const char *opinion_text(enum opinion_value value) {
    static const char *const words[] = {"unknown", "up", "degraded", "down"};
    return WORD(words, value);
}

const char *role_text(enum role role) {
    static const char *const words[] = {"none", "viewer", "operator", "admin", "node"};
    return WORD(words, role);
}

const char *mode_text(enum service_mode mode) {
    static const char *const words[] = {"observe", "advise", "auto"};
    return WORD(words, mode);
}

const char *override_kind_text(enum override_kind kind) {
    static const char *const words[] = {"veto", "pause", "maintenance"};
    return WORD(words, kind);
}

const char *execution_kind_text(enum execution_kind kind) {
    return (unsigned)kind < EXECUTION_KIND_COUNT ? execution_kinds[kind].word : "?";
}

const char *execution_phase_text(enum execution_phase phase) {
    static const char *const words[] = {"none", "decided", "running", "cancelling", "ended"};
    return WORD(words, phase);
}

const char *execution_result_text(enum execution_result result) {
    static const char *const words[] = {"-",       "done",       "lapsed",  "cancelled",
                                        "stopped", "half-moved", "released"};
    return WORD(words, result);
}

const char *step_kind_text(enum step_kind kind) {
    return (unsigned)kind < STEP_KIND_COUNT ? step_kinds[kind].word : "?";
}

const char *step_phase_text(enum step_phase phase) {
    static const char *const words[] = {"waiting", "intended", "attempted", "accepted", "closing",
                                        "done",    "refused",  "unknown",   "released"};
    return WORD(words, phase);
}

static const struct {
    const char *word;
    bool manual;
    enum gate_unit unit;
    const char *doc, *failure, *obstacle, *lay;
} gate_table[] = {
#define X(name, word, manual, unit, ...) {word, manual, GATE_UNIT_##unit, __VA_ARGS__},
    GATE_TABLE(X)
#undef X
};

static_assert(FLAP_MAX == 5 && FLAP_WINDOW_MS == 1800000 && FLAP_CONFIRM_FACTOR == 4,
              "gate.h says so");

const char *gate_word(enum gate gate) {
    return (unsigned)gate < GATE_COUNT ? gate_table[gate].word : "?";
}

const char *gate_doc(enum gate gate) {
    return (unsigned)gate < GATE_COUNT ? gate_table[gate].doc : "?";
}

const char *gate_failure_text(enum gate gate) {
    assert(gate < GATE_COUNT);
    return gate_table[gate].failure;
}

const char *gate_obstacle_text(enum gate gate) {
    assert(gate < GATE_COUNT);
    return gate_table[gate].obstacle != NULL ? gate_table[gate].obstacle : gate_table[gate].failure;
}

const char *gate_lay_text(enum gate gate) {
    assert(gate < GATE_COUNT);
    return gate_table[gate].lay;
}

bool gate_is_manual(enum gate gate) {
    return (unsigned)gate < GATE_COUNT && gate_table[gate].manual;
}

enum gate gate_from_word(const char *text) {
    unsigned gate = 0;
    while (gate < GATE_COUNT && !text_equal(gate_table[gate].word, text)) {
        gate++;
    }
    return (enum gate)gate;
}

const char *gate_result_text(enum gate_result result) {
    static const char *const words[] = {"pass", "FAIL", "skipped", "n/a"};
    return WORD(words, result);
}

bool gate_is_skippable(enum gate gate) {
    return gate != GATE_IN_PROGRESS && gate != GATE_MONGO_MEMBER && gate != GATE_MONGO_MAJORITY &&
           gate != GATE_DATABASE_SOURCE;
}

static bool is_of_watched(enum gate gate) {
    return gate == GATE_DATABASE_TARGET || gate == GATE_DATABASE_SOURCE;
}

bool gate_is_of_database(enum gate gate) {
    return gate == GATE_REPLICATION_LAG || is_of_watched(gate) ||
           (gate >= GATE_MONGO_MEMBER && gate <= GATE_MONGO_VERSIONS);
}

bool gate_applies(enum gate gate, const struct gate_reading *reading) {
    return reading->result != GATE_NOT_APPLICABLE && (!is_of_watched(gate) || reading->limit != 0);
}

enum gate_unit gate_unit(enum gate gate) {
    return (unsigned)gate < GATE_COUNT ? gate_table[gate].unit : GATE_UNIT_NONE;
}

static const struct {
    const char *name;
    const char *text;
} core_errors[] = {
#define X(name, text) {#name, text},
    CORE_ERROR_TABLE(X)
#undef X
};

const char *core_error_name(enum core_error error) {
    return (unsigned)error < CORE_ERROR_COUNT ? core_errors[error].name : "?";
}

const char *core_error_text(enum core_error error) {
    return (unsigned)error < CORE_ERROR_COUNT ? core_errors[error].text : "?";
}

const char *command_kind_text(enum command_kind kind) {
    static const char *const words[] = {
#define X(number, NAME, word, ...) [number] = (word),
#include "core/commands.def"
#undef X
    };
    return WORD(words, kind);
}

const char *run_step_kind_text(enum run_step_kind kind) {
    static const char *const words[] = {"approve", "wait",   "http",     "scale",      "restart",
                                        "run",     "notify", "failover", "switchover", "try"};
    return WORD(words, kind);
}

const char *run_step_phase_text(enum run_step_phase phase) {
    static const char *const words[] = {"waiting", "started", "done",   "failed",
                                        "skipped", "lapsed",  "unknown"};
    return WORD(words, phase);
}

const char *run_phase_text(enum run_phase phase) {
    static const char *const words[] = {"none", "running", "asks", "done", "stopped", "aborted"};
    return WORD(words, phase);
}
