/* The concerns about a replica set that accepts no writes: either it has no primary, or its primary
 * finishes no write. They cover the cases in which the nodes vote no region down, so that no outage
 * is reported. Another concern is a service that writes to a primary in another region. rows.h
 * describes how these functions are called. */
#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "explain/concern.h"
#include "explain/preview.h"
#include "explain/replica_set.h"
#include "explain/target_advice.h"

/* The alarms of this file are only sent once the problem has lasted this long. That leaves time for
 * an election in the replica set to end, and for each node to try the new primary. */
#define PAGE_AFTER_MS 15000

/* Returns true if some node sees the active region degraded or down. Always returns false on a
 * follower.
 *
 * The caller uses this to confirm that the replica set really has no primary. It isn't enough that
 * no node sees a primary, because the nodes may be unable to log in to the set, or may not have
 * queried it yet. In those cases a node's check of the replica set doesn't fail. It does fail if
 * the primary is really missing, and the node then sees the region degraded or down. */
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

/* Returns true if the replica set has no primary, and the spec has `steer: none` for it, which
 * means that Noctua never promotes its members. With that setting, a missing primary never makes
 * the nodes vote a region down. So no outage is reported, and without this concern nobody would be
 * paged. */
bool concern_no_primary(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    struct mongo_view view;
    if (!spec->mongo.used || spec_promotes(&spec->mongo) || !service_is_managed(s) ||
        !some_node_sees_check_fail(facts, service)) {
        return false;
    }
    facts_view_set(facts, service, &view);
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

/* Sets the concern's command to a failover, if a failover would replace the failing primary and is
 * possible now. Three things must be true for that: the destination isn't the primary's region,
 * Noctua would promote a member there, and all gates would pass. */
static void advise_failover(const struct facts *facts, uint32_t service, uint32_t primary_region,
                            struct concern *concern) {
    const char *name = facts->state->services[service].name;
    uint32_t to = preview_choose_destination(facts, service);
    if (to == NONE_INDEX || to == primary_region ||
        !spec_promotes(&facts->state->spec.services[service].mongo)) {
        return;
    }
    const char *region = region_name(facts->state, to);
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
    facts_view_set(facts, service, &view);
    struct failing_writes failing = facts_failing_writes(facts, service, &view);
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

static bool is_at_rest(const struct service *service) {
    return service_is_managed(service) && !service->suspect.open && !service->half_moved &&
           !execution_is_moving(&service->execution);
}

/* Whether the service that steers the replica set has moved, and has left this service behind. */
bool concern_apart(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    for (uint32_t i = 0; i < state->spec.service_count && is_at_rest(s); i++) {
        const struct service *steering = &state->services[i];
        if (steering->active != s->active && is_at_rest(steering) &&
            set_has_companion(state, i, service)) {
            const char *there = region_name(state, steering->active);
            concern_say(concern->text, "it is in %s, but %s and the primary are in %s",
                        region_name(state, s->active), steering->name, there);
            bool can_follow =
                concern_move_would_pass(facts, service, EXECUTION_SWITCHOVER, steering->active);
            bool can_return =
                !can_follow && concern_move_would_pass(facts, i, EXECUTION_SWITCHOVER, s->active);
            concern_advise(concern, can_follow   ? ADVICE(switchover, s->name, there)
                                    : can_return ? ADVICE(switchover, steering->name,
                                                          region_name(state, s->active))
                                                 : ADVICE(status, s->name));
            return true;
        }
    }
    return false;
}
