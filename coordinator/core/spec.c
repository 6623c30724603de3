/* Lookups in a spec, and simple questions about its services (core/spec.h). */
#include "core/spec.h"

#include <assert.h>
#include <stddef.h>
#include <string.h>

#include "base/text.h"

/* Searches an array of `count` structs, each of which begins with its name. Returns the index of
 * the first struct with this name, or NONE_INDEX. */
static uint32_t find_named(const void *items, size_t item_size, uint32_t count, const char *name) {
    for (uint32_t i = 0; i < count; i++) {
        if (text_equal((const char *)items + i * item_size, name)) {
            return i;
        }
    }
    return NONE_INDEX;
}

static_assert(offsetof(struct spec_region, name) == 0, "find_named relies on it");
static_assert(offsetof(struct spec_service, name) == 0, "find_named relies on it");
static_assert(offsetof(struct spec_capacity, name) == 0, "find_named relies on it");
static_assert(offsetof(struct spec_runbook, name) == 0, "find_named relies on it");
static_assert(offsetof(struct spec_zone, id) == 0, "find_named relies on it");
static_assert(offsetof(struct spec_check, name) == 0, "find_named relies on it");
static_assert(offsetof(struct spec_run_input, name) == 0, "find_named relies on it");

uint32_t spec_find_region(const struct spec *spec, const char *name) {
    return find_named(spec->regions, sizeof *spec->regions, spec->region_count, name);
}

uint32_t spec_find_service(const struct spec *spec, const char *name) {
    return find_named(spec->services, sizeof *spec->services, spec->service_count, name);
}

uint32_t spec_find_capacity(const struct spec_service *service, const char *name) {
    return find_named(service->capacity, sizeof *service->capacity, service->capacity_count, name);
}

uint32_t spec_find_runbook(const struct spec_service *service, const char *name) {
    return find_named(service->runbooks, sizeof *service->runbooks, service->runbook_count, name);
}

bool spec_settings_are_regional(const char *settings) {
    return settings[0] == '@' || strstr(settings, "\n@") != NULL;
}

void spec_settings_of_region(const char *settings, const char *region,
                             char ret[CAPACITY_SETTINGS_SIZE]) {
    char prefix[NAME_SIZE + 2] = "";
    (void)TEXT_APPEND(prefix, "@%s ", region);
    ret[0] = '\0';
    for (const char *line = settings, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        size_t skipped = text_starts_with(line, prefix) ? strlen(prefix) : 0;
        if (line[skipped] != '@') {
            (void)text_append(ret, CAPACITY_SETTINGS_SIZE, "%.*s\n", (int)(end - line - skipped),
                              line + skipped);
        }
    }
}

bool spec_may_serve(const struct spec *spec, uint32_t service, uint32_t region) {
    const struct spec_service *s = &spec->services[service];
    if (region >= spec->region_count || spec->regions[region].role != REGION_SERVE) {
        return false;
    }
    bool found = region == s->home;
    for (uint32_t i = 0; i < s->target_count; i++) {
        found = found || s->targets[i] == region;
    }
    return found;
}

const struct target_kind_row target_kinds[TARGET_KIND_COUNT + 1] = {
#define X(number, NAME, word, what, family, ...) [number] = {#word, FAMILY_##family, __VA_ARGS__},
#include "core/target_kinds.def"
};

enum target_kind spec_zone_kind(const struct spec_zone *zone) {
    return zone->server[0] != '\0' ? KIND_RFC2136 : KIND_ROUTE53;
}

bool spec_zone_is_view(const struct spec_zone *zone) {
    return strchr(zone->id, '@') != NULL;
}

const char *spec_zone_name(const struct spec_zone *zone, char ret[DNS_NAME_SIZE]) {
    size_t length = strcspn(zone->id, "@");
    memcpy(ret, zone->id, length);
    ret[length] = '\0';
    return ret;
}

uint16_t spec_zone_server(const struct spec_zone *zone, char ret_host[URL_SIZE]) {
    const char *colon = strrchr(zone->server, ':');
    size_t length = colon == NULL ? 0 : (size_t)(colon - zone->server);
    size_t bracket = length >= 2 && zone->server[0] == '[';
    uint32_t port = 0;
    memcpy(ret_host, zone->server + bracket, length - 2 * bracket);
    ret_host[length - 2 * bracket] = '\0';
    for (size_t i = length + 1; colon != NULL && zone->server[i] != '\0'; i++) {
        port = (port * 10 + (uint8_t)(zone->server[i] - '0')) & UINT16_MAX;
    }
    return (uint16_t)port;
}

uint32_t spec_find_zone(const struct spec_service *service, const char *id) {
    return find_named(service->zones, sizeof *service->zones, service->zone_count, id);
}

enum target_kind spec_target_kind(const struct spec_service *service, uint32_t target) {
    if (target < service->zone_count) {
        return spec_zone_kind(&service->zones[target]);
    }
    if (target == TARGET_NUMBER_OF_SET) {
        return service->mongo.used ? KIND_MONGO : TARGET_KIND_COUNT;
    }
    if (target == TARGET_NUMBER_OF_LATCH) {
        return spec_has_latch(service) ? KIND_LATCH : TARGET_KIND_COUNT;
    }
    return target >= TARGET_NUMBER_OF_CAPACITY &&
                   target - TARGET_NUMBER_OF_CAPACITY < service->capacity_count
               ? service->capacity[target - TARGET_NUMBER_OF_CAPACITY].kind
               : TARGET_KIND_COUNT;
}

const char *spec_forbids_force(const struct spec_mongo *mongo) {
    if (mongo->steer != MONGO_STEER_CONFIG) {
        return mongo->steer == MONGO_STEER_PRIMARY ? "steer: primary" : "steer: none";
    }
    return mongo->on_majority_lost == MONGO_LOST_NEVER ? "on_majority_lost: never" : NULL;
}

uint32_t spec_find_check(const struct spec_service *service, const char *name) {
    return find_named(service->checks, sizeof *service->checks, service->check_count, name);
}

uint32_t spec_find_database_sharer(const struct spec *spec, uint32_t service, uint32_t database) {
    const char *program = spec->services[service].databases[database].program;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t d = 0; s != service && d < spec->services[s].database_count; d++) {
            if (text_equal(spec->services[s].databases[d].program, program)) {
                return s;
            }
        }
    }
    return NONE_INDEX;
}

uint32_t spec_find_input(const struct spec_runbook *runbook, const char *name) {
    return find_named(runbook->inputs, sizeof *runbook->inputs, runbook->input_count, name);
}

bool spec_record_directs_users(const struct spec_record *record) {
    return !text_equal(record->type, "TXT");
}

uint64_t spec_longest_ttl_ms(const struct spec_service *service) {
    const uint64_t alias_ms = 60000; /* an alias has the TTL of the load balancer's own record */
    uint64_t longest_ms = 0;
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        uint64_t ms = record->kind == RECORD_ALIAS ? alias_ms : record->ttl_s * UINT64_C(1000);
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}

uint32_t spec_record_set_count(const struct spec *spec, uint32_t service, uint32_t zone) {
    assert(service < SERVICE_MAX);
    const struct spec_service *s = &spec->services[service];
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->record_count; i++) {
        const struct spec_record *record = &s->records[i];
        if (record->zone == zone && record->routing == ROUTING_SIMPLE) {
            count++;
        }
        for (uint32_t r = 0; r < spec->region_count; r++) {
            count += record->zone == zone && record->routing != ROUTING_SIMPLE &&
                     record->value[r].set_identifier[0] != '\0';
        }
    }
    return count;
}
