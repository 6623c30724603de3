/* A primary that answers and finishes no write. The set elects nobody for that, and a health URL
 * may pass: only the nodes' `write_check` shows it. */
#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "explain/document_mongo.h"
#include "explain/document_parts.h"

/* Each node has tried a newly elected primary by then. */
#define PAGE_AFTER_MS 15000

static bool would_move(const struct api_facts *facts, uint32_t service, enum execution_kind kind,
                       uint32_t to) {
    struct move_preview move;
    return preview_move(facts, service, kind, to, 0, &move) == CORE_OK && move.failing == 0;
}

static void advise_move(const struct api_facts *facts, uint32_t service, uint32_t primary_region,
                        struct concern *concern) {
    const char *name = facts->state->services[service].name;
    uint32_t to = preview_choose_target(facts, service);
    if (to == NONE_INDEX || to == primary_region ||
        !spec_promotes(&facts->state->spec.services[service].mongo)) {
        return;
    }
    const char *region = document_region_name(facts->state, to);
    /* A switchover would wait for this primary to step down, which it may be unable to do. */
    if (would_move(facts, service, EXECUTION_FAILOVER, to)) {
        concern_say(concern->text, ", or move the service");
        concern_advise(concern, ADVICE(failover, name, region, "", ""));
    }
}

bool concern_writes_fail(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    struct mongo_view view;
    if (spec->mongo.write_check[0] == '\0' || facts->policy == NULL ||
        execution_is_moving(&s->execution)) {
        return false;
    }
    document_view_set(facts, service, &view);
    struct failing_writes failing = document_failing_writes(facts, service, &view);
    if (failing.node_count < (state->node_count > 1 ? 2U : 1U)) {
        return false;
    }
    const struct mongo_member *primary = &view.facts.members[view.primary];
    concern->page_after_ms = PAGE_AFTER_MS;
    if (spec->mode == MODE_OBSERVE || !service_is_managed(s)) {
        concern->alarm = ALARM_NONE;
    }
    concern_say(concern->text, "the primary %s answers, but write_check fails (%s). ",
                primary->host, failing.trouble);
    concern_advise(concern, ADVICE(status, s->name));
    if (text_equal(failing.trouble, "auth") || text_equal(failing.trouble, "credentials")) {
        concern_say(concern->text, "Let Noctua's user write to %s", spec->mongo.write_check);
    } else if (text_equal(failing.trouble, "wtimeout")) {
        concern_say(concern->text, "Too few members acknowledge writes: look at the secondaries");
    } else {
        concern_say(concern->text, "Stop that mongod, so that the set elects another");
        advise_move(facts, service, primary->region, concern);
    }
    return true;
}
