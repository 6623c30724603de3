/* Converts core's enums to the words that logs, the API and `noctuactl` show. The words come from
 * the tables in the headers, or from arrays here that must keep the order of their enum. A value
 * that is out of range becomes "?". */
#include "core/command.h"
#include "core/execution.h"
#include "core/state.h"

#include "base/text.h"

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
