/* The concerns about a replica set that takes no writes, for a reason that doesn't make the nodes
 * vote any region down: the set has no primary, or its primary finishes no write. rows.h describes
 * how these functions are called. */
#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "explain/document_mongo.h"
#include "explain/document_parts.h"

/* The alarms of this file are only sent once the problem has lasted this long. That leaves time for
 * an election in the replica set to end, and for each node to try the new primary. */
#define PAGE_AFTER_MS 15000

/* Whether some node sees the active region degraded or down. Always false on a follower.
 *
 * The caller uses this to confirm that the replica set really has no primary. A node that can't log
 * in to the set, or hasn't queried it yet, also sees no primary. But only a primary that is really
 * missing makes the node's check fail, and so changes its opinion of the region. */
static bool some_node_sees_check_fail(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    bool is_missed = false;
    for (uint32_t n = 0; facts->policy != NULL && n < state->node_count; n++) {
        enum opinion_value value = s->opinions[s->active][n].value;
        is_missed = is_missed || value == OPINION_DEGRADED || value == OPINION_DOWN;
    }
    return is_missed;
}

/* Whether a replica set with `steer: none` (Noctua never promotes its members) has no primary. For
 * such a set, the check `mongo` never votes a region down. A missing primary therefore doesn't
 * count as an outage, and without this concern nobody would be paged. */
bool concern_no_primary(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    struct mongo_view view;
    if (state->feature_level < 4 || !spec->mongo.used || spec_promotes(&spec->mongo) ||
        !service_is_managed(s) || !some_node_sees_check_fail(facts, service)) {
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

/* Advises a failover if it would help and is possible: its destination is not the region of the
 * current primary, it would promote a member there, and all its gates would pass. */
static void advise_failover(const struct facts *facts, uint32_t service, uint32_t primary_region,
                            struct concern *concern) {
    const char *name = facts->state->services[service].name;
    uint32_t to = preview_choose_destination(facts, service);
    if (to == NONE_INDEX || to == primary_region ||
        !spec_promotes(&facts->state->spec.services[service].mongo)) {
        return;
    }
    const char *region = document_region_name(facts->state, to);
    /* Don't advise a switchover: it would wait for the primary to step down, which this primary may
     * be unable to do. */
    if (concern_move_would_pass(facts, service, EXECUTION_FAILOVER, to)) {
        concern_say(concern->text, ", or move the service");
        concern_advise(concern, ADVICE(failover, name, region, "", ""));
    }
}

/* Whether the replica set's primary answers, but finishes no write. MongoDB doesn't elect another
 * primary in that case, and the service's health URL may still pass. Only the nodes' test writes
 * (`write_check` in the spec) reveal the problem. */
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
        advise_failover(facts, service, primary->region, concern);
    }
    return true;
}
