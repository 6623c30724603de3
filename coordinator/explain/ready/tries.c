/* Adds the row `try` to the output of `noctuactl ready`. Only a start shows that a cold standby
 * works, so the row says when the destination was last started, and how that went. */
#include "explain/tries.h"

#include "base/advice.h"
#include "core/capacity.h"
#include "core/tries.h"
#include "explain/words.h"
#include "rows.h"
#include "readings/tries.h"

#define TRY_COUNTS_MS (UINT64_C(35) * 24 * 3600 * 1000)

static void warn_of_refused_runbook(struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    char why[TRY_OBSTACLE_SIZE];
    for (uint32_t i = 0; i < spec->runbook_count; i++) {
        if (spec->runbooks[i].steps[0].kind == RUN_TRY &&
            readings_have_unasked_workers(ready->facts->readings, ready->facts->state,
                                          ready->service, ready->rehearsal->to, why)) {
            ready_warn(ready, "try", "no obstacle", "runbook %s can't begin: %s",
                       spec->runbooks[i].name, why);
            return;
        }
    }
}

void ready_add_try(struct ready *ready) {
    warn_of_refused_runbook(ready);
    const struct facts *facts = ready->facts;
    uint32_t to = ready->rehearsal->to;
    const char *region = region_name(facts->state, to);
    const struct try_record *record = tries_find_record(facts->state, ready->service, to);
    bool is_cold = capacity_is_cold(facts->state, ready->service, to);
    bool is_worth_a_row = record == NULL ? is_cold : is_cold || !record->is_of_move;
    if (!is_worth_a_row) {
        return;
    }
    char text[CONCERN_TEXT_SIZE] = "";
    enum ready_result result = READY_WARNING;
    if (record == NULL) {
        concern_say(text, "%s is a cold standby, and hasn't been tried", region);
    } else {
        tries_say_record(facts, ready->service, record, text);
        bool is_old = facts->wall_ms > record->wall_ms + TRY_COUNTS_MS;
        result = record->has_failed ? (is_cold ? READY_FAIL : READY_WARNING)
                                    : ready_warn_unless(!is_cold || !is_old);
    }
    if (result != READY_PASS) {
        concern_say(text, ". To try it: %s",
                    ADVICE(try, facts->state->services[ready->service].name, region));
    }
    ready_add(ready, "try", document_text(text), is_cold ? "passed within 35 days" : "passed",
              result);
}
