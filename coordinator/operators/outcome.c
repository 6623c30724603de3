/* The exit code and the advice for each error of the core (outcome.h). */
#include "outcome.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"

static const struct {
    enum exit_code exit_code;
    const char *next;   /* the text before the advised command */
    const char *advice; /* the command to type, or NULL */
    const char *behind;
} outcomes[CORE_ERROR_COUNT] = {
    [CORE_OK] = {EXIT_CODE_DONE, "Nothing is left to do", NULL, ""},
    [CORE_DUPLICATE] = {EXIT_CODE_DONE, "Nothing is left to do", NULL, ""},
    [CORE_STALE_TERM] = {EXIT_CODE_UNREACHABLE, "The leader changed meanwhile: try again", NULL,
                         ""},
    [CORE_TOO_OLD] = {EXIT_CODE_REFUSED, "The command may have been done, or not: see ",
                      advice_history, ", then repeat it"},
    [CORE_SEQUENCE] = {EXIT_CODE_REFUSED, "See ", advice_history, ", then repeat it without --id"},
    [CORE_NOT_SUPPORTED] = {EXIT_CODE_REFUSED,
                            "It rises by itself within seconds once every node runs this version: ",
                            advice_nodes, " shows their versions"},
    [CORE_NO_GROUP] = {EXIT_CODE_UNREACHABLE, "It is being made: try again in a moment", NULL, ""},
    [CORE_NO_NODE] = {EXIT_CODE_USAGE, "See ", advice_nodes, ""},
    [CORE_NO_SERVICE] = {EXIT_CODE_USAGE, "See ", advice_status, ""},
    [CORE_NO_REGION] = {EXIT_CODE_USAGE,
                        "Name its home or a target, other than where it is: ", advice_status, ""},
    [CORE_NO_STEP] = {EXIT_CODE_USAGE, "See the steps: ", advice_status, ""},
    [CORE_NO_OVERRIDE] = {EXIT_CODE_REFUSED, "See ", advice_status, ""},
    [CORE_LIMIT] = {EXIT_CODE_REFUSED, "End what isn't needed any more (docs/reference/limits.md)",
                    NULL, ""},
    [CORE_ROLE] = {EXIT_CODE_NOT_AUTHORISED, "Use a certificate of a higher role", NULL, ""},
    [CORE_OWNER] = {EXIT_CODE_NOT_AUTHORISED, "Ask its owner, or an admin", NULL, ""},
    [CORE_STALE_REPORT] = {EXIT_CODE_REFUSED, "Try again in a moment", NULL, ""},
    [CORE_CHANGED] = {EXIT_CODE_PLAN_CHANGED, "Look at the current state, and try again", NULL, ""},
    [CORE_NOT_ADOPTED] = {EXIT_CODE_REFUSED, "First: ", advice_adopt, ""},
    [CORE_NOT_SUSPECTED] = {EXIT_CODE_REFUSED,
                            "There is nothing to approve or reject: ", advice_status, ""},
    [CORE_VOTES] = {EXIT_CODE_REFUSED, "Wait, or: ", advice_failover, ""},
    [CORE_EVIDENCE] = {EXIT_CODE_REFUSED, "Wait, or: ", advice_failover, ""},
    [CORE_NOT_CONFIRMED] = {EXIT_CODE_REFUSED, "Wait, or: ", advice_failover, ""},
    [CORE_NO_TICK] = {EXIT_CODE_REFUSED, "Try again in a moment", NULL, ""},
    [CORE_GATE] = {EXIT_CODE_REFUSED, "", advice_explain,
                   " shows which; --skip GATE accepts a risk"},
    [CORE_VETOED] = {EXIT_CODE_REFUSED, "", advice_unveto,
                     " (--all, if all are vetoed), or --skip vetoed"},
    [CORE_PAUSED] = {EXIT_CODE_REFUSED, "", advice_resume,
                     " (--all, if all are paused), or --skip paused"},
    [CORE_MAINTENANCE] = {EXIT_CODE_REFUSED, "End the maintenance, or --skip target_maintenance",
                          NULL, ""},
    [CORE_IN_PROGRESS] = {EXIT_CODE_REFUSED, "Wait for it (", advice_watch, "), or cancel it"},
    [CORE_NOT_OPEN] = {EXIT_CODE_REFUSED, "It may have ended: ", advice_history, ""},
    [CORE_TOO_LATE] = {EXIT_CODE_REFUSED, "The choices: ", advice_explain, ""},
    [CORE_BEGIN_EXPIRED] = {EXIT_CODE_REFUSED, "The move will be decided again", NULL, ""},
    [CORE_PHASE] = {EXIT_CODE_REFUSED, "See the steps: ", advice_status, ""},
    [CORE_NEEDS] = {EXIT_CODE_REFUSED, "See the steps: ", advice_status, ""},
    [CORE_PLAN] = {EXIT_CODE_INTERNAL, "This is a defect: keep the log and report it", NULL, ""},
    [CORE_NO_FENCE] = {EXIT_CODE_REFUSED, "First: ", advice_adopt, ""},
    [CORE_SPEC] = {EXIT_CODE_USAGE, "Check it: ", advice_spec_validate, ""},
    [CORE_SPEC_IN_USE] = {EXIT_CODE_REFUSED,
                          "Wait for the open move, which `noctuactl status` shows, or end it with "
                          "`noctuactl cancel`. If no move is open, keep the home and "
                          "the active region of a live service, or release the service first: ",
                          advice_release_service, ""},
    [CORE_MALFORMED] = {EXIT_CODE_USAGE, "Check names, times and limits", NULL, ""},
    [CORE_INVARIANT] = {EXIT_CODE_INTERNAL,
                        "Automation was stopped. This is a defect: keep the log and report it",
                        NULL, ""},
    [CORE_NO_RUN] = {EXIT_CODE_USAGE, "See ", advice_runs, ""},
};

static_assert(CORE_NO_RUN + 1 == CORE_ERROR_COUNT, "a new error needs a row above");

enum exit_code outcome_exit_code(enum core_error error) {
    assert((unsigned)error < CORE_ERROR_COUNT && outcomes[error].next != NULL);
    return outcomes[error].exit_code;
}

struct refusal_parts outcome_parts(enum core_error error, const char *service) {
    assert((unsigned)error < CORE_ERROR_COUNT && outcomes[error].next != NULL);
    const char *advice = outcomes[error].advice;
    /* The other commands take a file or no argument, so they must not get the service's name. */
    bool of_service = advice != NULL && strstr(advice, "SERVICE") != NULL;
    struct refusal_parts parts;
    (void)TEXT_COPY(parts.reason, core_error_text(error));
    (void)TEXT_COPY(parts.command,
                    advice == NULL ? "" : ADVICE_ROW(advice, of_service ? service : ""));
    return parts;
}

void outcome_sentence(enum core_error error, const char *service, char *text, size_t size) {
    const struct refusal_parts parts = outcome_parts(error, service);
    (void)snprintf(text, size, "%s. %s%s%s", parts.reason, outcomes[error].next, parts.command,
                   outcomes[error].behind);
}
