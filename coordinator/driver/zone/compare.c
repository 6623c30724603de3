/* Compares a zone as it was read with what the spec wants there (driver/zone_records.h). This
 * file turns the spec's records into wanted values, and desired.c applies those values to the
 * reading. */
#include "driver/zone_records.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "record.h"

/* One of the Route 53 record sets that make up a record of the spec. A simple record consists of
 * one record set. A weighted or failover record has one record set for each region. */
struct record_set {
    const struct spec_record *record;
    /* The index of the region to which this record set belongs, or NONE_INDEX if the record is a
     * simple one. */
    uint32_t region;
};

static_assert(ZONE_SET_MAX <= DRIVER_RECORD_MAX, "one batch holds a zone of a service");

static uint32_t sets_of_zone(const struct state *state, uint32_t service, uint32_t zone,
                             struct record_set sets[DRIVER_RECORD_MAX]) {
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t count = 0;
    /* A spec with more than DRIVER_RECORD_MAX record sets in one zone is never committed. */
    assert(spec_record_set_count(&state->spec, service, zone) <= DRIVER_RECORD_MAX);
    for (uint32_t i = 0; i < spec->record_count; i++) {
        const struct spec_record *record = &spec->records[i];
        if (record->zone != zone) {
            continue;
        }
        if (record->routing == ROUTING_SIMPLE) {
            sets[count++] = (struct record_set){record, NONE_INDEX};
            continue;
        }
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            if (record->value[r].set_identifier[0] != '\0') {
                sets[count++] = (struct record_set){record, r};
            }
        }
    }
    return count;
}

void zone_name_records(const struct state *state, uint32_t service, uint32_t zone,
                       struct zone_target *ret) {
    struct record_set sets[DRIVER_RECORD_MAX];
    ret->record_count = sets_of_zone(state, service, zone, sets);
    for (uint32_t i = 0; i < ret->record_count; i++) {
        struct driver_record_key *key = &ret->records[i];
        (void)TEXT_COPY(key->name, sets[i].record->name);
        (void)TEXT_COPY(key->type, sets[i].record->type);
        if (sets[i].region != NONE_INDEX) {
            (void)TEXT_COPY(key->set_identifier,
                            sets[i].record->value[sets[i].region].set_identifier);
        }
    }
}

static const enum zone_action action_of_kind[RECORD_KIND_COUNT] = {
    [RECORD_ALIAS] = ZONE_ALIAS, [RECORD_CNAME] = ZONE_CNAME, [RECORD_VALUES] = ZONE_VALUES};

static enum zone_action action_of(const struct spec_record *record) {
    if (record->routing == ROUTING_SIMPLE) {
        return action_of_kind[record->kind];
    }
    return record->routing == ROUTING_WEIGHTED ? ZONE_WEIGHTED : ZONE_FAILOVER;
}

static const struct spec_service *spec_of(const struct zone_view *view) {
    return &view->state->spec.services[view->service];
}

static uint32_t active_of(const struct zone_view *view) {
    return view->state->services[view->service].active;
}

/* Sets bit i of *ret_records if record i in the zone differs from values[i]. Returns false if the
 * values can't be compared with the records. */
static bool find_differing(const struct zone_view *view, const struct zone_value *values,
                           uint32_t count, uint32_t *ret_records) {
    return zone_differing(view->target, &view->reading->state, values, count, ret_records, NULL) ==
           ERROR_OK;
}

/* Fills in the values that the zone's records should have when `region` is active, and returns how
 * many values there are. Record i gets the spec's TTL if bit i of with_ttl is set, and otherwise
 * keeps the TTL that it has in the zone. */
static uint32_t values_of_zone(const struct zone_view *view, uint32_t region, uint32_t with_ttl,
                               struct zone_value values[DRIVER_RECORD_MAX]) {
    struct record_set sets[DRIVER_RECORD_MAX];
    uint32_t count = sets_of_zone(view->state, view->service, view->zone, sets);
    memset(values, 0, DRIVER_RECORD_MAX * sizeof values[0]);
    for (uint32_t i = 0; i < count; i++) {
        const struct spec_record_value *wanted = &sets[i].record->value[region];
        values[i].action = action_of(sets[i].record);
        (void)TEXT_COPY(values[i].text, wanted->text);
        (void)TEXT_COPY(values[i].zone_id, wanted->zone_id);
        values[i].ttl_s = (with_ttl >> i & 1) != 0 ? sets[i].record->ttl_s : 0;
        values[i].chosen = sets[i].region == region;
    }
    return count;
}

/* Changes the wanted values so that the latch can move traffic. For that, the SECONDARY set of each
 * failover pair must point to the standby region that has the latch. */
static void arm_values(const struct zone_view *view, struct zone_value values[DRIVER_RECORD_MAX]) {
    struct record_set sets[DRIVER_RECORD_MAX];
    uint32_t count = sets_of_zone(view->state, view->service, view->zone, sets);
    for (uint32_t i = 0; i < count; i++) {
        values[i].second = &sets[i].record->value[spec_of(view)->latch.region];
    }
}

bool zone_is_armed(const struct zone_view *view) {
    const struct spec_service *spec = spec_of(view);
    struct zone_value values[DRIVER_RECORD_MAX];
    uint32_t differing = 0;
    if (!spec_has_latch(spec) || view->reading->state.size_bytes == 0) {
        return false;
    }
    uint32_t count = values_of_zone(view, spec->home, 0, values);
    arm_values(view, values);
    return find_differing(view, values, count, &differing) && differing == 0;
}

/* Returns a mask in which bit i is set if record set i differs from what it should be while
 * `region` is active. All bits are set if the record sets can't be compared with the spec. */
static uint32_t sets_unlike(const struct zone_view *view, uint32_t region) {
    struct zone_value values[DRIVER_RECORD_MAX];
    uint32_t differing = 0;
    uint32_t count = values_of_zone(view, region, 0, values);
    return find_differing(view, values, count, &differing) ? differing : UINT32_MAX;
}

uint32_t zone_points_to(const struct zone_view *view, uint32_t *ret_records) {
    struct zone_value values[DRIVER_RECORD_MAX];
    uint32_t wrong = 0;
    uint32_t count = values_of_zone(view, active_of(view), 0, values);
    if (!find_differing(view, values, count, &wrong) || wrong == 0) {
        return NONE_INDEX;
    }
    for (uint32_t r = 0; r < view->state->spec.region_count; r++) {
        bool is_other =
            r != active_of(view) && spec_may_serve(&view->state->spec, view->service, r);
        uint32_t pointing = is_other ? wrong & ~sets_unlike(view, r) : 0;
        if (pointing != 0) {
            *ret_records = pointing;
            return r;
        }
    }
    return NONE_INDEX;
}

static enum error_code records_desired(const struct zone_view *view, uint32_t region,
                                       uint32_t with_ttl, bool arms, struct blob *ret, char *diff,
                                       size_t diff_size, struct error *error) {
    struct zone_value values[DRIVER_RECORD_MAX];
    char whole_diff[ZONE_DIFF_MAX];
    uint32_t count = values_of_zone(view, region, with_ttl, values);
    assert(count == view->target->record_count);
    if (arms) {
        arm_values(view, values);
    }
    enum error_code code = zone_desired_state(view->target, &view->reading->state, values, count,
                                              ret, whole_diff, error);
    if (code == ERROR_OK && diff_size > 0) {
        (void)snprintf(diff, diff_size, "%s", whole_diff);
        /* Noctua's history of events needs the diff on one line, so replace each line break with a
         * semicolon, and drop the last one. */
        for (char *at = strchr(diff, '\n'); at != NULL; at = strchr(at, '\n')) {
            *at = at[1] == '\0' ? (char)'\0' : (char)';';
        }
    }
    return code;
}

enum error_code zone_desired(const struct zone_view *view, uint32_t region, struct blob *ret,
                             char *diff, size_t diff_size, struct error *error) {
    return records_desired(view, region, ~view->reading->zone.ttl_is_shared, false, ret, diff,
                           diff_size, error);
}

enum error_code zone_armed(const struct zone_view *view, struct blob *ret, char *diff,
                           size_t diff_size, struct error *error) {
    return records_desired(view, spec_of(view)->home, ~view->reading->zone.ttl_is_shared, true, ret,
                           diff, diff_size, error);
}

enum error_code zone_compare(const struct zone_view *view, uint32_t region, char *diff,
                             size_t diff_size, struct error *error) {
    struct blob desired;
    if (region == spec_of(view)->home && zone_is_armed(view)) {
        (void)snprintf(diff, diff_size, "%s", "");
        return ERROR_OK;
    }
    return records_desired(view, region, 0, false, &desired, diff, diff_size, error);
}

bool zone_can_move(const struct zone_view *view, struct error *error) {
    struct blob desired;
    for (uint32_t r = 0; r < view->state->spec.region_count; r++) {
        if (spec_may_serve(&view->state->spec, view->service, r) &&
            zone_desired(view, r, &desired, NULL, 0, error) != ERROR_OK) {
            error_add_prefix(error, "no move to %-s", view->state->spec.regions[r].name);
            return false;
        }
    }
    return true;
}

void zone_describe_ttl(const struct zone_view *view, char *text, size_t size) {
    struct zone_value values[DRIVER_RECORD_MAX];
    uint32_t record = 0, ttl_s = 0;
    uint32_t count = values_of_zone(view, active_of(view), UINT32_MAX, values);
    bool differs = zone_other_ttl(view->target, &view->reading->state, values, count, &record,
                                  &ttl_s, NULL) == ERROR_OK &&
                   record < count;
    (void)snprintf(text, size, "%s", "");
    if (differs) {
        bool is_shared = (view->reading->zone.ttl_is_shared >> record & 1) != 0;
        (void)snprintf(text, size, "%" PRIu32 "s in the zone, %" PRIu32 "s in the spec, %.90s: %s",
                       ttl_s, values[record].ttl_s, view->target->records[record].name,
                       is_shared ? "it has other weighted sets, so change all of them by hand"
                                 : ADVICE(repair, view->state->services[view->service].name));
    }
}

/* Returns the index of the first weighted or failover record set whose value in the zone differs
 * from the value that the spec gives for the set's region. Returns view->target->record_count if
 * there is no such set. */
static uint32_t find_set_with_wrong_value(const struct zone_view *view) {
    struct record_set sets[DRIVER_RECORD_MAX];
    struct zone_value values[DRIVER_RECORD_MAX];
    uint32_t count = values_of_zone(view, spec_of(view)->home, 0, values);
    uint32_t differing = 0, first = 0;
    (void)sets_of_zone(view->state, view->service, view->zone, sets);
    for (uint32_t i = 0; i < count; i++) {
        /* A weighted or failover record set is normally compared by its weight or role, but here
         * its value is to be compared. So describe the set as if it were a simple record. Its
         * wanted value is the value that the spec gives for the set's own region. */
        if (sets[i].region != NONE_INDEX) {
            const struct spec_record_value *wanted = &sets[i].record->value[sets[i].region];
            values[i].action = action_of_kind[sets[i].record->kind];
            (void)TEXT_COPY(values[i].text, wanted->text);
            (void)TEXT_COPY(values[i].zone_id, wanted->zone_id);
        }
    }
    if (!find_differing(view, values, count, &differing)) {
        /* The record sets can't be compared with the spec, so return `count`, which means that no
         * wrong set was found. This happens, for example, if one set of a record is an alias and
         * another has plain values, which no spec can express. */
        return count;
    }
    while (first < count && ((differing >> first & 1) == 0 || sets[first].region == NONE_INDEX)) {
        first++;
    }
    return first;
}

void zone_describe_sets(const struct zone_view *view, char *text, size_t size) {
    uint32_t other = find_set_with_wrong_value(view);
    (void)snprintf(text, size, "%s", "");
    if (other < view->target->record_count) {
        const struct driver_record_key *key = &view->target->records[other];
        (void)snprintf(text, size,
                       "%.90s %s, set %.60s has another value than the spec, and a move keeps it: "
                       "make the two agree",
                       key->name, key->type, key->set_identifier);
    }
}

uint32_t zone_points_only_to(const struct zone_view *view) {
    uint32_t active = active_of(view);
    uint32_t wrong = sets_unlike(view, active);
    uint32_t found = NONE_INDEX, found_count = 0;
    /* Return no region if all records point to the active region. Also return no region if a
     * weighted or failover record set has another value than the spec gives it. For example, the
     * set for us-west-2 may have all the weight, but contain another region's address. The weights
     * then don't show where the traffic goes. */
    if (wrong == 0 || find_set_with_wrong_value(view) < view->target->record_count) {
        return NONE_INDEX;
    }
    for (uint32_t r = 0; r < view->state->spec.region_count; r++) {
        if (spec_may_serve(&view->state->spec, view->service, r) &&
            (wrong & sets_unlike(view, r)) == 0) {
            found = r;
            found_count++;
        }
    }
    return found_count == 1 ? found : NONE_INDEX;
}

/* --- record sets with a health check --- */

/* Returns true if the text isn't empty and has only letters, digits and hyphens. A health check's
 * ID must pass this test, because the ID becomes part of a URL. */
static bool is_check_id(const char *text) {
    static const char allowed[] = "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    return text[0] != '\0' && text[strspn(text, allowed)] == '\0';
}

/* Finds the spec's record and region that a weighted or failover set belongs to. */
static bool find_in_spec(const struct spec_service *service, const struct zone_record *set,
                         struct zone_checked_set *ret) {
    char name[ZONE_NAME_SIZE];
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        if (record->routing == ROUTING_SIMPLE ||
            zone_name_canonicalize(record->name, name, NULL) != ERROR_OK) {
            continue;
        }
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            const char *identifier = record->value[r].set_identifier;
            if (identifier[0] != '\0' && zone_record_has_key(set, name, record->type, identifier)) {
                *ret = (struct zone_checked_set){.record = i, .region = r};
                return true;
            }
        }
    }
    return false;
}

uint32_t zone_find_checked_sets(const struct spec_service *service, const struct blob *as_read,
                                struct zone_checked_set ret[DRIVER_RECORD_MAX]) {
    struct zone_records *sets = NULL;
    uint32_t count = 0;
    if (zone_records_from_blob(as_read, &sets, NULL) != ERROR_OK) {
        return 0;
    }
    for (uint32_t i = 0; i < sets->count; i++) {
        const struct zone_record *set = &sets->items[i];
        if (is_check_id(set->health_check_id) && find_in_spec(service, set, &ret[count])) {
            (void)TEXT_COPY(ret[count].check_id, set->health_check_id);
            count++;
        }
    }
    zone_records_destroy(sets);
    return count;
}
