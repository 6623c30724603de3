/* Provides advice for the case that a record in the zone has another type or routing policy than
 * the spec describes. The advice says what to change in the spec or in the zone, and appears in the
 * error messages of `noctuactl adopt`, which takes control of a service's records. */
#include "base/text.h"
#include "driver/zone_records.h"
#include "record.h"

const char *zone_advise_on_other_set(const struct driver_record_key *wanted, const char *type,
                                     enum record_routing routing) {
    bool is_routed = wanted->set_identifier[0] != '\0';
    if (!text_equal(wanted->type, type)) {
        return text_equal(type, "CNAME")
                   ? "write `cname`"
                   : "a CNAME can't stand beside it or at the apex; write `alias` or `values`";
    }
    switch (routing) {
    case ROUTING_WEIGHTED:
        return is_routed ? "write `routing: weighted` and the zone's ids in `sets`, or add the set"
                         : "write `routing: weighted` and the zone's ids in `sets`, and give the "
                           "standby weight 0";
    case ROUTING_FAILOVER:
        return "write `routing: failover` and the ids of both sets in `sets`";
    default:
        return "take `routing` and `sets` out of the spec";
    }
}

/* Whether the records that the service moves in this zone (`target`) include one with this set's
 * name, type and set identifier. */
static bool is_named(const struct zone_target *target, const struct zone_record *set) {
    char name[ZONE_NAME_SIZE];
    for (uint32_t i = 0; i < target->record_count; i++) {
        const struct driver_record_key *key = &target->records[i];
        if (zone_name_canonicalize(key->name, name, NULL) == ERROR_OK &&
            zone_record_has_key(set, name, key->type, key->set_identifier)) {
            return true;
        }
    }
    return false;
}

static bool has_traffic(const struct zone_record *set) {
    return set->weight[0] != '\0' && !text_equal(set->weight, "0");
}

const char *zone_advise_on_difference(const struct zone_view *view) {
    bool has_latch = spec_has_latch(&view->state->spec.services[view->service]);
    struct zone_records *sets = NULL;
    const char *advice = "";
    if (zone_records_from_blob(&view->reading->state, &sets, NULL) != ERROR_OK) {
        return advice;
    }
    for (uint32_t i = 0; i < sets->count; i++) {
        const struct zone_record *set = &sets->items[i];
        if (set->failover[0] != '\0' && !has_latch && !is_named(view->target, set)) {
            advice = "for a failover pair, write `routing: failover` and the ids of both sets in "
                     "`sets`";
        }
        for (uint32_t j = 0; j < i; j++) {
            const struct zone_record *other = &sets->items[j];
            if (has_traffic(set) && has_traffic(other) && text_equal(set->name, other->name) &&
                text_equal(set->type, other->type)) {
                advice = "with `routing: weighted`, one of the `sets` gets all users; give the "
                         "others weight 0";
            }
        }
    }
    zone_records_destroy(sets);
    return advice;
}
