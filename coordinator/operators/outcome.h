/* What an outcome means for the person who asked: exit code and the next step, from one table. */
#ifndef OPERATORS_OUTCOME_H
#define OPERATORS_OUTCOME_H

#include <stddef.h>

#include "base/advice.h"
#include "core/command.h"

/* noctuactl's exit codes. */
enum exit_code {
    EXIT_CODE_DONE = 0,
    EXIT_CODE_INTERNAL = 1,
    EXIT_CODE_USAGE = 2,
    EXIT_CODE_REFUSED = 3,
    EXIT_CODE_UNREACHABLE = 4,
    EXIT_CODE_STILL_RUNNING = 5,
    EXIT_CODE_PLAN_CHANGED = 8,
    EXIT_CODE_NOT_AUTHORISED = 9,
};

enum exit_code outcome_exit_code(enum core_error error);
/* "<what it is>. <what to do next>". service: which one it is about; "": none is known. */
void outcome_sentence(enum core_error error, const char *service, char *text, size_t size);

/* Two parts of a refusal's message, which `noctuactl evacuate` shows separately. Each may be "". */
struct refusal_parts {
    char reason[REASON_SIZE];
    char command[ADVICE_SIZE];
};
/* Returns the parts of the message that outcome_sentence writes. */
struct refusal_parts outcome_parts(enum core_error error, const char *service);

#endif
