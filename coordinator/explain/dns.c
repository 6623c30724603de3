#include "dns.h"

#include "base/text.h"
#include "explain/document_parts.h"

/* A move overwrites a foreign value. It can't write without an answer, a fence or the record. */
static bool zone_takes_no_change(const struct api_facts *facts, const struct spec_service *spec,
                                 uint32_t zone, struct target_facts *ret) {
    if (facts->target == NULL) {
        return false;
    }
    facts->target(facts->trouble_context, spec->name, spec->zones[zone].id, ret);
    bool needs_person =
        ret->result == TARGET_FOREIGN && ret->remedy != NULL && !text_equal(ret->remedy, "repair");
    return needs_person || ret->result == TARGET_UNREADABLE || ret->result == TARGET_IMMOVABLE;
}

static bool latch_moves_users(const struct api_facts *facts, uint32_t service, uint32_t to) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    struct latch_facts latch;
    struct target_facts object;
    if (!spec_has_latch(spec) || (to != spec->latch.region && to != spec->home) ||
        facts->latch == NULL || facts->target == NULL) {
        return false;
    }
    facts->latch(facts->trouble_context, service, &latch);
    facts->target(facts->trouble_context, spec->name, LATCH_NAME, &object);
    return dns_latch_is_armed(&facts->state->services[service], &latch) &&
           object.result == TARGET_RIGHT && latch.write[0] == '\0' && latch.checks[0] == '\0';
}

bool dns_can_follow(const struct api_facts *facts, uint32_t service, uint32_t to) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    struct target_facts target;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        if (zone_takes_no_change(facts, spec, z, &target)) {
            return latch_moves_users(facts, service, to);
        }
    }
    return true;
}

void dns_append_warnings(const struct api_facts *facts, const struct move_preview *preview,
                         json_t *warnings) {
    const struct spec_service *spec = &facts->state->spec.services[preview->service];
    struct target_facts target;
    if (!execution_kind_moves(preview->kind)) {
        return;
    }
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        if (zone_takes_no_change(facts, spec, z, &target)) {
            document_append(
                warnings,
                document_format("The records in zone %s can't be changed now (%s). %s",
                                spec->zones[z].id, target.words,
                                latch_moves_users(facts, preview->service, preview->to)
                                    ? "The latch moves the users, and the records follow later."
                                    : "The service moves, but users who come by DNS stay behind "
                                      "until Route 53 takes the change."));
        }
    }
}
