#include "route_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "target.h"

/* Settings of capacity that name the scaled object. All others tell how it is reached. */
static const char *const object_keys[] = {"deployment ", "statefulset ", "service ", "group "};

static uint64_t add_settings(uint64_t id, const char *settings) {
    char text[CAPACITY_SETTINGS_SIZE];
    char *rest = text;
    (void)TEXT_COPY(text, settings);
    for (const char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        bool names_object = false;
        for (size_t i = 0; i < ARRAY_LENGTH(object_keys); i++) {
            names_object = names_object || text_starts_with(line, object_keys[i]);
        }
        id = names_object ? id : route_id_add(id, line);
    }
    return id;
}

uint64_t route_id_of_capacity(enum target_kind kind, const struct capacity_target *target) {
    uint64_t id = route_id_add(ROUTE_ID_START, target_kinds[kind].word);
    return add_settings(route_id_add(id, target->region), target->settings);
}

uint64_t route_id_of(enum target_kind kind, const struct driver_target *target) {
    if (target->family == FAMILY_CAPACITY) {
        return route_id_of_capacity(kind, &target->capacity);
    }
    const struct spec_zone *zone =
        target->family == FAMILY_ZONE ? &target->zone.spec : &target->latch.bucket;
    uint64_t id = route_id_add(ROUTE_ID_START, target_kinds[kind].word);
    id = route_id_add(route_id_add(id, zone->id), zone->role);
    return route_id_add(id, zone->external_id);
}

void route_target(const struct state *state, const struct target_route *route,
                  struct driver_target *ret) {
    if (target_kinds[route->kind].family == FAMILY_ZONE) {
        target_of_zone(state, route->service, route->place, ret);
        if (target_kinds[route->kind].is_rationed) {
            ret->zone.record_count = 0; /* the fence alone: one request */
        }
    } else if (route->kind == KIND_LATCH) {
        target_of_latch(state, route->service, state->spec.services[route->service].home, ret);
    } else {
        target_of_capacity(state, route->service, route->place, route->route.region,
                           capacity_wanted(state, route->service, route->place), ret);
        ret->capacity.rehearses = service_is_managed(&state->services[route->service]);
    }
}

struct target_route *route_list_find(const struct route_list *list, uint64_t id) {
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->routes[i].route.id == id) {
            return &list->routes[i];
        }
    }
    return NULL;
}

static void describe(struct route *route, enum target_kind kind,
                     const struct driver_target *target) {
    if (target->family == FAMILY_ZONE) {
        route->kind = ROUTE_ZONE;
        (void)snprintf(route->name, sizeof route->name, "zone %s", target->zone.spec.id);
    } else if (target->family == FAMILY_LATCH) {
        route->kind = ROUTE_LATCH;
        (void)snprintf(route->name, sizeof route->name, "the latch's bucket %s",
                       target->latch.bucket.id);
    } else {
        route->kind = ROUTE_CAPACITY;
        (void)snprintf(route->name, sizeof route->name, "%s in %s", target_kinds[kind].word,
                       target->capacity.region);
    }
}

struct listing {
    const struct state *state;
    const struct route_list *before;
    struct route_list now;
    uint32_t room;
    bool lacks_memory;
};

static struct target_route *append(struct listing *listing) {
    if (listing->now.count == listing->room) {
        uint32_t room = 2 * listing->room + 4;
        struct target_route *grown = realloc(listing->now.routes, room * sizeof *grown);
        if (grown == NULL) {
            listing->lacks_memory = true;
            return NULL;
        }
        listing->now.routes = grown;
        listing->room = room;
    }
    return &listing->now.routes[listing->now.count++];
}

static void add(struct listing *listing, enum target_kind kind, uint32_t service, uint32_t place,
                uint32_t region) {
    struct target_route first = {
        .route.region = region, .kind = kind, .service = service, .place = place};
    struct driver_target target;
    route_target(listing->state, &first, &target);
    uint64_t id = route_id_of(kind, &target);
    struct target_route *listed = route_list_find(&listing->now, id);
    if (listed != NULL) {
        /* The rights for a service that nobody has adopted may not be given yet. */
        const struct service *services = listing->state->services;
        if (!service_is_managed(&services[listed->service]) &&
            service_is_managed(&services[service])) {
            listed->service = service;
            listed->place = place;
        }
        listed->route.services |= UINT64_C(1) << service;
        return;
    }
    listed = append(listing);
    if (listed == NULL) {
        return;
    }
    const struct target_route *known = route_list_find(listing->before, id);
    *listed = known != NULL ? *known : first;
    listed->service = service;
    listed->place = place;
    listed->route.id = id;
    listed->route.services = UINT64_C(1) << service;
    listed->route.region = region;
    if (listed->route.failures > 0) {
        listed->route.due_ms = 0; /* the new spec may have mended it */
    }
    describe(&listed->route, kind, &target);
}

bool route_list_update(struct route_list *list, const struct state *state) {
    const struct spec *spec = &state->spec;
    struct listing listing = {.state = state, .before = list};
    for (uint32_t s = 0; s < spec->service_count; s++) {
        const struct spec_service *service = &spec->services[s];
        for (uint32_t z = 0; z < service->zone_count; z++) {
            add(&listing, spec_zone_kind(&service->zones[z]), s, z, NONE_INDEX);
        }
        if (spec_has_latch(service)) {
            add(&listing, KIND_LATCH, s, 0, NONE_INDEX);
        }
        for (uint32_t c = 0; c < service->capacity_count; c++) {
            for (uint32_t r = 0; r < spec->region_count; r++) {
                if (spec_may_serve(spec, s, r)) {
                    add(&listing, service->capacity[c].kind, s, c, r);
                }
            }
        }
    }
    if (listing.lacks_memory) {
        free(listing.now.routes);
        return false;
    }
    free(list->routes);
    *list = listing.now;
    return true;
}
