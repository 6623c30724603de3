/* Shows whether users are served, according to the leader's last HTTP request to the service's
 * `public_url`. The result appears in the JSON that describes the service (see served.h). A failure
 * also appears as a concern (something that a person should know). */
#include "explain/served.h"

#include <assert.h>

#include "core/errors.h"
#include "explain/concern.h"
#include "explain/shown_text.h"
#include "explain/words.h"

json_t *served_document(const struct facts *facts, uint32_t service) {
    static const struct {
        const char *word, *opening;
    } results[] = {
        [SERVED_NOT_YET] = {"pending", "The public URL hasn't been requested yet"},
        [SERVED_YES] = {"served", "Users are served: "},
        [SERVED_NO] = {"not-served", "Users are not served: "},
        [SERVED_UNKNOWN] = {"not-verified", "Whether users are served isn't verified: "},
    };
    const struct served_facts served = served_find_facts(facts, service);
    if (served.result == SERVED_OFF) {
        return NULL;
    }
    assert((size_t)served.result < sizeof results / sizeof results[0]);
    bool is_served_in_part =
        served.result == SERVED_YES &&
        errors_are_seen(facts->state, service, facts->state->services[service].active);
    const char *opening = is_served_in_part ? "Many probes fail, but this request was served: "
                                            : results[served.result].opening;
    json_t *object = json_object();
    document_set(object, "result", document_text(results[served.result].word));
    document_set(object, "text",
                 document_format("%s%s.", opening, TEXT_OF(facts, service, served.words)));
    document_set(object, "age_ms",
                 served.asked_ms == 0 ? NULL : document_number(facts->now_ms - served.asked_ms));
    return object;
}

/* Reports that the leader's request to `public_url` shows that users aren't served. Reports nothing
 * unless the votes say that the active region is up and the service isn't moving, because other
 * concerns cover outages and moves. */
bool concern_not_served(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct served_facts served = served_find_facts(facts, service);
    if (served.result != SERVED_NO || execution_is_moving(&s->execution) ||
        !votes_say_alive(facts->state, service, s->active)) {
        return false;
    }
    /* In a region with errors, the URL fails for the same reason, and `ready` can't help. */
    concern->hidden = errors_are_seen(facts->state, service, s->active);
    concern_say(concern->text, "%s", TEXT_OF(facts, service, served.words));
    concern_advise(concern, ADVICE(ready, s->name));
    return true;
}
