/* Taking a new spec over: services and regions are known by their places, so everything that is
 * kept by place moves to where the new spec has its name. */
#include <stddef.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "spec_rules.h"

/* Copies the used elements of a list, and zeroes the elements that are no longer used. The lists
 * are large, and most of their memory is never touched. */
static void copy_array(void *to, uint32_t *to_count, const void *from, uint32_t count,
                       size_t size) {
    memcpy(to, from, count * size);
    if (*to_count > count) {
        memset((char *)to + count * size, 0, (*to_count - count) * size);
    }
    *to_count = count;
}

/* Copies the large lists with copy_array, and all members between them as they are. */
static void copy_service(struct spec_service *to, const struct spec_service *from) {
    size_t done = 0; /* the offset up to which the service is copied */
#define COPY_THROUGH(list, count)                                                                  \
    memcpy((char *)to + done, (const char *)from + done,                                           \
           offsetof(struct spec_service, list) - done);                                            \
    copy_array(to->list, &to->count, from->list, from->count, sizeof *to->list);                   \
    done = offsetof(struct spec_service, count) + sizeof to->count
    COPY_THROUGH(checks, check_count);
    COPY_THROUGH(zones, zone_count);
    COPY_THROUGH(records, record_count);
    COPY_THROUGH(capacity, capacity_count);
    COPY_THROUGH(runbooks, runbook_count);
#undef COPY_THROUGH
    memcpy((char *)to + done, (const char *)from + done, sizeof *to - done);
}

static void copy_spec(struct spec *to, const struct spec *from) {
    for (uint32_t i = from->service_count; i < to->service_count; i++) {
        memset(&to->services[i], 0, sizeof to->services[i]);
    }
    memcpy(to->regions, from->regions, sizeof to->regions);
    to->region_count = from->region_count;
    for (uint32_t i = 0; i < from->service_count; i++) {
        copy_service(&to->services[i], &from->services[i]);
    }
    to->service_count = from->service_count;
}

static uint32_t moved_region(const struct spec *from, const struct spec *to, uint32_t region) {
    return region < from->region_count ? spec_find_region(to, from->regions[region].name)
                                       : NONE_INDEX;
}

static uint32_t moved_regions(const struct spec *from, const struct spec *to, uint32_t bits) {
    uint32_t moved = 0;
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t place = moved_region(from, to, r);
        moved |= place == NONE_INDEX ? 0 : (bits >> r & 1) << place;
    }
    return moved;
}

static void move_times(uint64_t times_ms[REGION_MAX], const struct spec *from,
                       const struct spec *to) {
    uint64_t kept_ms[REGION_MAX] = {0};
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t place = moved_region(from, to, r);
        if (place != NONE_INDEX) {
            kept_ms[place] = times_ms[r];
        }
    }
    memcpy(times_ms, kept_ms, sizeof kept_ms);
}

static void move_regions(struct service *service, const struct spec *from, const struct spec *to) {
    struct opinion kept[REGION_MAX][NODE_MAX];
    uint32_t writable = moved_regions(from, to, service->writable);
    memset(kept, 0, sizeof kept);
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t place = moved_region(from, to, r);
        if (place != NONE_INDEX) {
            memcpy(kept[place], service->opinions[r], sizeof kept[place]);
        }
    }
    memcpy(service->opinions, kept, sizeof kept);
    move_times(service->back_ms, from, to);
    move_times(service->down_ms, from, to);
    move_times(service->failed_start_ms, from, to);
    service->active = moved_region(from, to, service->active);
    bool has_runbook = to->services[spec_find_service(to, service->name)].before_switch[0] != '\0';
    bool has_stray =
        service->active < REGION_MAX && (writable & ~(UINT32_C(1) << service->active)) != 0;
    service->writable = has_runbook && has_stray ? writable : 0;
    service->users_behind = moved_regions(from, to, service->users_behind);
    if (service->execution.approved_by[0] != '\0') {
        uint32_t place = moved_region(from, to, service->execution.approved_to);
        service->execution.approved_to = place == NONE_INDEX ? 0 : place;
    }
    if (service->suspect.open) {
        service->suspect.region = moved_region(from, to, service->suspect.region);
        service->suspect.approved_to =
            service->suspect.approved ? moved_region(from, to, service->suspect.approved_to) : 0;
    }
    if (service->execution.phase != EXECUTION_NONE) {
        service->execution.from = moved_region(from, to, service->execution.from);
        service->execution.to = moved_region(from, to, service->execution.to);
    }
}

/* What the new spec has under the same name keeps its peak, and its part of the last raise. */
static void move_peaks(struct service *service, const struct spec *from, const struct spec *to) {
    const struct spec_service *old = &from->services[spec_find_service(from, service->name)];
    const struct spec_service *new = &to->services[spec_find_service(to, service->name)];
    uint32_t kept[CAPACITY_MAX] = {0};
    struct raise raise = {.epoch = service->raise.epoch, .wall_ms = service->raise.wall_ms};
    for (uint32_t i = 0; i < old->capacity_count; i++) {
        for (uint32_t j = 0; j < new->capacity_count; j++) {
            if (text_equal(old->capacity[i].name, new->capacity[j].name)) {
                kept[j] = service->peaks[i];
                raise.asked[j] = service->raise.asked[i];
                raise.unmet[j] = service->raise.unmet[i];
            }
        }
    }
    memcpy(service->peaks, kept, sizeof kept);
    service->raise = raise;
}

/* What became of a runbook goes with its name; a new schedule counts from now. */
static void move_records(struct service *service, const struct spec *from, const struct spec *to) {
    const struct spec_service *old = &from->services[spec_find_service(from, service->name)];
    const struct spec_service *new = &to->services[spec_find_service(to, service->name)];
    struct runbook_record kept[RUNBOOK_MAX];
    memset(kept, 0, sizeof kept);
    for (uint32_t i = 0; i < new->runbook_count; i++) {
        uint32_t before = spec_find_runbook(old, new->runbooks[i].name);
        if (before == NONE_INDEX) {
            continue;
        }
        kept[i] = service->records[before];
        if (!spec_runbook_follows_moves(&new->runbooks[i])) {
            kept[i].moved_wall_ms = 0;
        }
        if (!spec_schedules_are_alike(&old->runbooks[before].schedule,
                                      &new->runbooks[i].schedule)) {
            kept[i].missed_ms = 0;
            kept[i].slot_ms = 0;
            kept[i].since_ms = 0;
        }
    }
    memcpy(service->records, kept, sizeof kept);
}

/* Another `uri` may name another replica set, perhaps one of the same name. */
static void move_roster(struct service *service, const struct spec *from, const struct spec *to) {
    const struct spec_mongo *old = &from->services[spec_find_service(from, service->name)].mongo;
    const struct spec_mongo *new = &to->services[spec_find_service(to, service->name)].mongo;
    if (!text_equal(old->uri, new->uri)) {
        memset(&service->roster, 0, sizeof service->roster);
    }
}

/* Settling a debt at the set writes the config, which the new spec forbids. */
static void drop_debts_of_set(struct service *service) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < service->debt_count; i++) {
        if (!service->debts[i].of_set) {
            memmove(&service->debts[kept++], &service->debts[i], sizeof service->debts[0]);
        }
    }
    memset(&service->debts[kept], 0, (service->debt_count - kept) * sizeof service->debts[0]);
    service->debt_count = kept;
}

static void move_set_fence(struct service *service, const struct spec *from,
                           const struct spec *to) {
    const struct spec_mongo *old = &from->services[spec_find_service(from, service->name)].mongo;
    const struct spec_mongo *new = &to->services[spec_find_service(to, service->name)].mongo;
    if (!text_equal(old->uri, new->uri) || old->steer != new->steer) {
        service->set_is_new = true;
        service->set_fence_restored = false;
    }
    if (new->steer != MONGO_STEER_CONFIG) {
        drop_debts_of_set(service);
    }
}

static void swap_services(struct service *a, struct service *b) {
    if (a != b) {
        struct service kept = *a;
        *a = *b;
        *b = kept;
    }
}

/* Drops services that the new spec doesn't have; returns how many are left, at the front. */
static uint32_t drop_removed(struct state *state, const struct spec *spec) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        if (spec_find_service(spec, state->services[i].name) != NONE_INDEX) {
            swap_services(&state->services[kept++], &state->services[i]);
        }
    }
    for (uint32_t i = kept; i < state->spec.service_count; i++) {
        if (state->services[i].epoch > state->epoch_floor) {
            state->epoch_floor = state->services[i].epoch; /* no eid is ever used again */
        }
        memset(&state->services[i], 0, sizeof state->services[i]);
    }
    return kept;
}

void state_take_spec(struct state *state, const struct spec *spec) {
    uint32_t count = drop_removed(state, spec);
    for (uint32_t i = 0; i < count; i++) {
        move_regions(&state->services[i], &state->spec, spec);
        move_peaks(&state->services[i], &state->spec, spec);
        move_records(&state->services[i], &state->spec, spec);
        move_roster(&state->services[i], &state->spec, spec);
        if (state->feature_level >= 3) {
            move_set_fence(&state->services[i], &state->spec, spec);
        }
    }
    for (uint32_t i = 0; i < spec->service_count; i++) {
        const char *name = spec->services[i].name;
        uint32_t at = i;
        while (at < count && !text_equal(state->services[at].name, name)) {
            at++;
        }
        if (at == count) {
            /* New: `count` is below SERVICE_MAX here, since all kept ones are in the new spec. */
            memset(&state->services[count], 0, sizeof state->services[count]);
            memcpy(state->services[count].name, name, sizeof state->services[count].name);
            state->services[count].active = NONE_INDEX;
            state->services[count].epoch = state->epoch_floor;
            count++;
        }
        swap_services(&state->services[i], &state->services[at]);
    }
    copy_spec(&state->spec, spec);
}
