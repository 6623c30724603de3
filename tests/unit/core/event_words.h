/* The events of the two state machines in words, for the diagrams and for tests' messages. */
#ifndef TESTS_EVENT_WORDS_H
#define TESTS_EVENT_WORDS_H

#include "core/execution.h"

static inline const char *step_event_text(enum step_event event) {
    static const char *const words[] = {"INTENT",  "ATTEMPT", "ACCEPTED", "CLOSING", "done",
                                        "refused", "unknown", "RELEASE",  "CANCEL",  "SWITCH"};
    return (unsigned)event < STEP_EVENT_COUNT ? words[event] : "?";
}

static inline const char *execution_event_text(enum execution_event event) {
    static const char *const words[] = {"DECIDE",          "begin",     "lapse",          "CANCEL",
                                        "all steps ended", "withdrawn", "ended by Noctua"};
    return (unsigned)event < EXECUTION_EVENT_COUNT ? words[event] : "?";
}

#endif
