/* Says what users will notice of a switchover, for its preview. See sections.h. */
#include <inttypes.h>

#include "explain/concern.h"
#include "explain/outage.h"
#include "explain/promises.h"
#include "explain/words.h"
#include "sections.h"

/* Returns the seconds from the part `first` to the part `last`. Parts of unknown length count as 0.
 */
static uint64_t seconds_of(const struct promise *promise, enum promise_part first,
                           enum promise_part last) {
    uint64_t sum_ms = 0;
    for (unsigned part = first; part <= last; part++) {
        if (part != PART_COPIES && promise->ms[part] != PROMISE_UNKNOWN) {
            sum_ms += promise->ms[part];
        }
    }
    return sum_ms / 1000;
}

/* A MongoDB client finds the new primary by itself, even from the old region. Noctua can't know
 * that of the clients of a database that `before_switch` promotes. */
static void say_writes(const struct spec_service *spec, const struct promise *promise,
                       const char *from, char text[CONCERN_TEXT_SIZE]) {
    if (spec->before_switch[0] != '\0') {
        concern_say(text, "Writes may fail while the runbook %s runs", spec->before_switch);
        if (spec->zone_count > 0) {
            concern_say(text, ", and for up to %" PRIu64 "s more while DNS still sends users to %s",
                        seconds_of(promise, PART_PROMOTION, PART_TTL), from);
        }
        concern_say(text, ".");
    } else if (promise->ms[PART_PROMOTION] > 0) {
        concern_say(text, "Writes fail for up to about %" PRIu64 "s, while the primary changes.",
                    seconds_of(promise, PART_PROMOTION, PART_PROMOTION));
    }
}

json_t *document_interruption(const struct facts *facts, const struct move_preview *preview) {
    const struct spec_service *spec = &facts->state->spec.services[preview->service];
    struct promise promise;
    if (preview->kind != EXECUTION_SWITCHOVER || !promise_of_plan(facts, preview, &promise)) {
        return NULL;
    }
    const char *from = region_name(facts->state, preview->from);
    if (outage_looks_down(facts, preview->service, preview->from)) {
        return document_format("%s looks down, so users have no service until they reach %s.", from,
                               region_name(facts->state, preview->to));
    }
    char text[CONCERN_TEXT_SIZE] = "";
    say_writes(spec, &promise, from, text);
    if (promise.ms[PART_LEASE] > 0) {
        concern_say(text,
                    "%sWorkers and writers that obey the lease stop for about %" PRIu64 "s%s.",
                    text[0] == '\0' ? "" : " ", seconds_of(&promise, PART_LEASE, PART_SWITCH),
                    spec->before_switch[0] != '\0' ? ", plus the runbook's time" : "");
    }
    if (text[0] == '\0') {
        concern_say(text, "None: %s keeps serving each user until that user has moved.", from);
    }
    return document_text(text);
}
