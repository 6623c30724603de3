/* Replica sets that take no writes, although no region is voted down for that. */
#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "explain/document_mongo.h"
#include "explain/document_parts.h"

/* An election has ended by then, and each node has tried a newly elected primary. */
#define PAGE_AFTER_MS 15000

/* A node that can't log in, or hasn't asked yet, sees no primary either, but its check doesn't
 * fail.
 */
static bool is_missed_by_a_check(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    bool is_missed = false;
    for (uint32_t n = 0; facts->policy != NULL && n < state->node_count; n++) {
        enum opinion_value value = s->opinions[s->active][n].value;
        is_missed = is_missed || value == OPINION_DEGRADED || value == OPINION_DOWN;
    }
    return is_missed;
}

/* With `steer: none` the check `mongo` casts no vote, so no outage pages for it. */
bool concern_no_primary(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    struct mongo_view view;
    if (state->feature_level < 4 || !spec->mongo.used || spec_promotes(&spec->mongo) ||
        !service_is_managed(s) || !is_missed_by_a_check(facts, service)) {
        return false;
    }
    document_view_set(facts, service, &view);
    if (view.primary != NONE_INDEX) {
        return false;
    }
    concern->page_after_ms = PAGE_AFTER_MS;
    if (spec->mode == MODE_OBSERVE) {
        concern->alarm = ALARM_NONE;
    }
    concern_say(concern->text,
                "no node sees a primary of the replica set, and moving won't help: with `steer: "
                "none`, Noctua promotes no member. Look at the set with the tool that manages it");
    concern_advise(concern, ADVICE(status, s->name));
    return true;
}

static bool would_move(const struct facts *facts, uint32_t service, enum execution_kind kind,
                       uint32_t to) {
    struct move_preview move;
    return preview_move(facts, service, kind, to, 0, &move) == CORE_OK && move.failing == 0;
}

static void advise_move(const struct facts *facts, uint32_t service, uint32_t primary_region,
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

/* A primary that answers and finishes no write. The set elects nobody for that, and a health URL
 * may pass: only the nodes' `write_check` shows it. */
bool concern_writes_fail(const struct facts *facts, uint32_t service, struct concern *concern) {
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
