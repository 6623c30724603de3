/* Says what users will notice of a switchover, for its preview. See sections.h. */
#include <inttypes.h>
#include <string.h>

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

/* Appends for how long users still arrive in the old region after the switch. */
static void say_stragglers(const struct spec_service *spec, const struct promise *promise,
                           const char *from, char text[CONCERN_TEXT_SIZE]) {
    bool is_known = true;
    for (unsigned part = PART_SERVER; part <= PART_BALANCERS; part++) {
        is_known = is_known && promise->ms[part] != PROMISE_UNKNOWN;
    }
    concern_say(text, " %s still send users to %s",
                spec->zone_count > 0 ? "DNS caches" : "Load balancers", from);
    if (is_known) {
        concern_say(text, " for up to %" PRIu64 "s more",
                    seconds_of(promise, PART_SERVER, PART_TTL));
    } else {
        concern_say(text, " for a time that Noctua can't estimate");
    }
    concern_say(text, ", where their writes may fail.");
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
    bool has_runbook = spec->before_switch[0] != '\0';
    bool has_lease = promise.ms[PART_LEASE] > 0;
    if (has_runbook) {
        concern_say(text, " Writes may fail while the runbook %s runs.", spec->before_switch);
    } else if (promise.ms[PART_PROMOTION] > 0) {
        concern_say(text, " Writes fail for up to about %" PRIu64 "s, while the primary changes.",
                    seconds_of(&promise, PART_PROMOTION, PART_PROMOTION));
    }
    if (has_lease) {
        concern_say(text, " Workers and writers that obey the lease stop for about %" PRIu64 "s%s.",
                    seconds_of(&promise, PART_LEASE, PART_SWITCH),
                    has_runbook ? ", plus the runbook's time" : "");
    }
    /* A MongoDB client finds the new primary by itself, even from the old region. */
    if (has_runbook || has_lease) {
        say_stragglers(spec, &promise, from, text);
    }
    if (text[0] == '\0') {
        concern_say(text, " None, as long as %s keeps serving the users who haven't moved yet.",
                    from);
    }
    return document_text(text + strlen(" "));
}
