/* Installs a new spec in the state, after apply_spec (operator_commands.c) has accepted it.
 *
 * The state refers to services, regions, capacities and runbooks by their indexes in the spec, and
 * a new spec may add, remove or reorder them. So everything that is stored by index is moved to the
 * index that the same name has in the new spec. `from` is the old spec, and `to` the new one. */
#include <assert.h>
#include <stddef.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/ruling_fields.h"
#include "past/past.h"

/* Copies the used elements of a list, and zeroes the elements that are no longer used. The rest of
 * the array is left alone: the arrays are large, and memory that is never written needn't be
 * resident. */
static void copy_array(void *to, uint32_t *to_count, const void *from, uint32_t count,
                       size_t size) {
    memcpy(to, from, count * size);
    if (*to_count > count) {
        memset((char *)to + count * size, 0, (*to_count - count) * size);
    }
    *to_count = count;
}

/* Copies one service of a spec. Its large arrays are copied with copy_array, which skips their
 * unused elements. All other members of the struct are copied byte for byte. */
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

/* Returns the region's index in the new spec, or NONE_INDEX if the new spec lacks the region. */
static uint32_t new_region_index(const struct spec *from, const struct spec *to, uint32_t region) {
    return region < from->region_count ? spec_find_region(to, from->regions[region].name)
                                       : NONE_INDEX;
}

/* Translates a set of regions, given as bits, to the indexes of the new spec. */
static uint32_t new_region_bits(const struct spec *from, const struct spec *to, uint32_t bits) {
    uint32_t moved = 0;
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t new_index = new_region_index(from, to, r);
        moved |= new_index == NONE_INDEX ? 0 : (bits >> r & 1) << new_index;
    }
    return moved;
}

static void reindex_times(uint64_t times_ms[REGION_MAX], const struct spec *from,
                          const struct spec *to) {
    uint64_t kept_ms[REGION_MAX] = {0};
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t new_index = new_region_index(from, to, r);
        if (new_index != NONE_INDEX) {
            kept_ms[new_index] = times_ms[r];
        }
    }
    memcpy(times_ms, kept_ms, sizeof kept_ms);
}

/* Keeps all of the ruling, and translates the fields that name regions (ruling_fields.def). */
static void reindex_ruling(struct ruling *ruling, const struct spec *from, const struct spec *to) {
    const struct ruling old = *ruling;
    memset(ruling->regions, 0, sizeof ruling->regions);
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t new_index = new_region_index(from, to, r);
        if (new_index != NONE_INDEX) {
            ruling->regions[new_index] = old.regions[r];
        }
    }
    bool lacks_region = false;
    for (uint32_t i = 0; i < ruling_field_count; i++) {
        const struct ruling_field *field = &ruling_fields[i];
        for (uint32_t place = 0; place < ruling_field_places(field); place++) {
            uint32_t value = (uint32_t)ruling_get(ruling, field, place);
            if (field->kind == RULING_KIND_REGION_BIT) {
                ruling_set(ruling, field, place, new_region_bits(from, to, value));
            } else if (field->kind == RULING_KIND_REGION && ruling->epoch != 0) {
                uint32_t new_index = new_region_index(from, to, value);
                ruling_set(ruling, field, place, new_index == NONE_INDEX ? 0 : new_index);
                lacks_region = lacks_region || new_index == NONE_INDEX;
            }
        }
    }
    if (lacks_region) {
        ruling_forget(ruling, LASTS_ONE_RULING);
        ruling_forget(ruling, LASTS_MOVE);
    }
}

static void reindex_regions(struct service *service, const struct spec *from,
                            const struct spec *to) {
    struct opinion kept[REGION_MAX][NODE_MAX];
    uint32_t writable = new_region_bits(from, to, service->writable);
    memset(kept, 0, sizeof kept);
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t new_index = new_region_index(from, to, r);
        if (new_index != NONE_INDEX) {
            memcpy(kept[new_index], service->opinions[r], sizeof kept[new_index]);
        }
    }
    memcpy(service->opinions, kept, sizeof kept);
    reindex_times(service->back_ms, from, to);
    reindex_times(service->down_ms, from, to);
    reindex_times(service->failed_start_ms, from, to);
    service->active = new_region_index(from, to, service->active);
    bool has_runbook = to->services[spec_find_service(to, service->name)].before_switch[0] != '\0';
    bool has_stray =
        service->active < REGION_MAX && (writable & ~(UINT32_C(1) << service->active)) != 0;
    service->writable = has_runbook && has_stray ? writable : 0;
    service->unfenced = has_runbook ? new_region_bits(from, to, service->unfenced) : 0;
    service->unfenced_back = new_region_bits(from, to, service->unfenced_back) & service->unfenced;
    service->unfenced_silent = new_region_bits(from, to, service->unfenced_silent);
    service->users_behind = new_region_bits(from, to, service->users_behind);
    if (service->execution.approved_by[0] != '\0') {
        uint32_t new_index = new_region_index(from, to, service->execution.approved_to);
        service->execution.approved_to = new_index == NONE_INDEX ? 0 : new_index;
    }
    if (service->suspect.open) {
        service->suspect.region = new_region_index(from, to, service->suspect.region);
        service->suspect.approved_to =
            service->suspect.approved ? new_region_index(from, to, service->suspect.approved_to)
                                      : 0;
    }
    if (service->execution.phase != EXECUTION_NONE) {
        service->execution.from = new_region_index(from, to, service->execution.from);
        service->execution.to = new_region_index(from, to, service->execution.to);
    }
}

/* Moves the standbys that were raised early to their new indexes. Forgets those that `noctuactl
 * capacity --standby` can't lower under the new spec. */
static void reindex_raised_early(struct service *service, const struct spec *from,
                                 const struct spec *to) {
    uint32_t index = spec_find_service(to, service->name);
    const struct spec_service *spec = &to->services[index];
    bool has_standby = spec_has_standby(spec);
    service->raised_early = new_region_bits(from, to, service->raised_early);
    for (uint32_t r = 0; r < to->region_count; r++) {
        if (!has_standby || !spec_may_serve(to, index, r)) {
            early_raise_forget(service, UINT32_C(1) << r);
        }
    }
}

/* A new spec may reorder a service's capacities. This function moves the numbers that are stored
 * for each capacity to the capacity's new index, matching capacities by name. Those numbers are the
 * most copies that lately ran in the active region (the peak), and the copies that the last move
 * asked for. */
static void reindex_peaks(struct service *service, const struct spec_service *old,
                          const struct spec_service *new) {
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

/* Returns the target's number (see `zone` in struct step) in the new spec. If a zone or a capacity
 * was removed, a new one at its index replaces it, but one that has only moved up must not get its
 * number. */
static uint32_t new_target_number(const struct spec_service *old, const struct spec_service *new,
                                  uint32_t target) {
    uint32_t capacity = target - TARGET_NUMBER_OF_CAPACITY;
    if (target >= TARGET_NUMBER_OF_CAPACITY && capacity < old->capacity_count) {
        uint32_t index = spec_find_capacity(new, old->capacity[capacity].name);
        if (index != NONE_INDEX) {
            return TARGET_NUMBER_OF_CAPACITY + index;
        }
        bool is_taken = capacity < new->capacity_count &&
                        spec_find_capacity(old, new->capacity[capacity].name) != NONE_INDEX;
        return is_taken && new->capacity_count < CAPACITY_MAX
                   ? TARGET_NUMBER_OF_CAPACITY + new->capacity_count
                   : target;
    }
    if (target >= old->zone_count) {
        return target;
    }
    uint32_t index = spec_find_zone(new, old->zones[target].id);
    if (index != NONE_INDEX) {
        return index;
    }
    bool is_taken =
        target < new->zone_count && spec_find_zone(old, new->zones[target].id) != NONE_INDEX;
    return is_taken && new->zone_count < ZONE_MAX ? new->zone_count : target;
}

/* The last operation's steps explain a zone that points to the wrong region, so they must keep
 * naming their own targets. */
static void reindex_steps(struct execution *execution, const struct spec_service *old,
                          const struct spec_service *new) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        execution->steps[i].zone = new_target_number(old, new, execution->steps[i].zone);
    }
}

/* Otherwise reindex_regions would turn it into an approval of the first region. */
static void end_approval_of_removed_region(struct execution *execution, const struct spec *from,
                                           const struct spec *to) {
    if (new_region_index(from, to, execution->approved_to) == NONE_INDEX) {
        memset(execution->approved_by, 0, sizeof execution->approved_by);
        execution->approved_to = 0;
    }
}

/* Moves each runbook's record (the history of its runs and scheduled times) to the runbook's index
 * in the new spec. A runbook that keeps its name keeps its record. If its schedule has changed, the
 * past scheduled times are forgotten, and the new schedule counts from now. */
static void reindex_runbook_records(struct service *service, const struct spec_service *old,
                                    const struct spec_service *new) {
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

/* Drops the service's debts whose target is the replica set. Settling them would write the set's
 * config, which the new spec forbids because its `steer` isn't `config`. */
static void drop_debts_of_set(struct service *service) {
    for (uint32_t i = service->debt_count; i-- > 0;) {
        if (service->debts[i].of_set) {
            array_remove(service->debts, sizeof service->debts[0], &service->debt_count, i);
        }
    }
}

/* Treats the replica set as not yet adopted if the new spec changes its `uri` or its `steer`. The
 * key `steer` says what Noctua may do to the set, such as writing its config or promoting a
 * member. */
static void reset_set_fence_if_changed(struct service *service, const struct spec_mongo *old,
                                       const struct spec_mongo *new) {
    if (!text_equal(old->uri, new->uri) || old->steer != new->steer) {
        service->set_is_new = true;
        service->set_fence_restored = false;
    }
    if (new->steer != MONGO_STEER_CONFIG) {
        drop_debts_of_set(service);
    }
}

/* Returns the zone with this name in the service `own`, or else in any other service, or NULL. */
static const struct spec_zone *find_zone(const struct spec *spec, const struct spec_service *own,
                                         const char *name) {
    uint32_t z = spec_find_zone(own, name);
    for (uint32_t s = 0; s < spec->service_count && z == NONE_INDEX; s++) {
        own = &spec->services[s];
        z = spec_find_zone(own, name);
    }
    return z == NONE_INDEX ? NULL : &own->zones[z];
}

/* Points each debt in an own zone to the zone's server and key in the new spec. The old ones may be
 * gone for good, and a debt that can't be settled would block every later move. For the same
 * reason, this drops a debt in a zone that the spec no longer has. Its request can then change
 * nothing that Noctua manages, and its signature expires within minutes. While an operation is
 * open, the debt stays, because one of the steps may refer to it. */
static void follow_primaries(struct service *service, const struct spec *spec,
                             const struct spec_service *own) {
    for (uint32_t i = service->debt_count; i-- > 0;) {
        struct spec_zone *owed = &service->debts[i].zone;
        if (owed->server[0] == '\0') {
            continue;
        }
        const struct spec_zone *now = find_zone(spec, own, owed->id);
        if (now != NULL) {
            memcpy(owed->server, now->server, sizeof owed->server);
            memcpy(owed->server_region, now->server_region, sizeof owed->server_region);
            memcpy(owed->key, now->key, sizeof owed->key);
        } else if (!execution_is_open(&service->execution)) {
            array_remove(service->debts, sizeof service->debts[0], &service->debt_count, i);
        }
    }
}

static void swap_services(struct service *a, struct service *b) {
    if (a != b) {
        struct service kept = *a;
        *a = *b;
        *b = kept;
    }
}

/* Drops the services that the new spec lacks, and moves the others to the front of the array.
 * Returns the number of services that remain. */
static uint32_t drop_removed(struct state *state, const struct spec *spec) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        if (spec_find_service(spec, state->services[i].name) != NONE_INDEX) {
            swap_services(&state->services[kept++], &state->services[i]);
        }
    }
    for (uint32_t i = kept; i < state->spec.service_count; i++) {
        /* Remember the highest epoch of any removed service. New services start above it, so that a
         * step's ID (eid), which contains the epoch, is never used twice. */
        state->epoch_floor = larger(state->epoch_floor, state->services[i].epoch);
        memset(&state->services[i], 0, sizeof state->services[i]);
    }
    return kept;
}

void state_install_spec(struct state *state, const struct spec *spec) {
    assert(spec->service_count <= SERVICE_MAX);
    assert(spec->region_count <= REGION_MAX);
    uint32_t count = drop_removed(state, spec);
    for (uint32_t i = 0; i < count; i++) {
        struct service *service = &state->services[i];
        const struct spec_service *old =
            &state->spec.services[spec_find_service(&state->spec, service->name)];
        const struct spec_service *new = &spec->services[spec_find_service(spec, service->name)];
        if (state_has(state, FEATURE_REINDEXED_OPERATIONS)) {
            reindex_steps(&service->execution, old, new);
            end_approval_of_removed_region(&service->execution, &state->spec, spec);
        }
        reindex_regions(service, &state->spec, spec);
        if (state_has(state, FEATURE_KEPT_RULINGS)) {
            reindex_ruling(&service->ruling, &state->spec, spec);
        } else {
            past_reindex_ruling(&service->ruling, &state->spec, spec);
        }
        reindex_raised_early(service, &state->spec, spec);
        reindex_peaks(service, old, new);
        reindex_runbook_records(service, old, new);
        follow_primaries(service, spec, new);
        if (!text_equal(old->mongo.uri, new->mongo.uri)) {
            /* Forget the recorded members of the replica set. The new `uri` may lead to another
             * set, even if the set's name is the same. */
            memset(&service->roster, 0, sizeof service->roster);
        }
        if (state_has(state, FEATURE_STEER)) {
            reset_set_fence_if_changed(service, &old->mongo, &new->mongo);
        }
    }
    for (uint32_t i = 0; i < spec->service_count; i++) {
        const char *name = spec->services[i].name;
        uint32_t at = i;
        while (at < count && !text_equal(state->services[at].name, name)) {
            at++;
        }
        if (at == count) {
            /* The service is new, so append it. The array has room, because the `count` services in
             * it are all in the new spec too, and that spec has at most SERVICE_MAX services. */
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
