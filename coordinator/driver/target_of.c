/* Fills in the description of a target for its driver, from committed state (see target.h). For a
 * replica set, that includes the members that the step's change concerns. */
#include "driver/target_of.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/mongo_count.h"
#include "core/pending.h"
#include "core/policy.h"
#include "driver/zone_records.h"

static void begin_target(enum target_family family, struct driver_target *ret) {
    memset(ret, 0, sizeof *ret);
    ret->family = family;
}

/* Describes a zone for a request that concerns only its fence, so the description lists no DNS
 * records. `zone` is either a zone of the spec, or the zone that a debt has recorded. */
static void fill_zone(const struct state *state, uint32_t service, const struct spec_zone *zone,
                      struct driver_target *ret) {
    begin_target(FAMILY_ZONE, ret);
    (void)TEXT_COPY(ret->zone.service, state->services[service].name);
    ret->zone.spec = *zone;
}

void target_of_zone(const struct state *state, uint32_t service, uint32_t zone,
                    struct driver_target *ret) {
    assert(service < SERVICE_MAX && zone < ZONE_MAX);
    fill_zone(state, service, &state->spec.services[service].zones[zone], ret);
    zone_name_records(state, service, zone, &ret->zone);
}

void target_of_set(const struct state *state, uint32_t service, uint32_t to,
                   struct driver_target *ret) {
    struct database_target *database = &ret->database;
    begin_target(FAMILY_DATABASE, ret);
    (void)TEXT_COPY(database->service, state->services[service].name);
    database->set = state->spec.services[service].mongo;
    database->region_count = state->spec.region_count;
    database->to = to;
    database->forced_version = state->services[service].forced_version;
    database->forced_epoch =
        spec_writes_config(&database->set) ? state->services[service].forced_epoch : 0;
    database->roster = state->services[service].roster;
    for (uint32_t r = 0; r < database->region_count; r++) {
        (void)TEXT_COPY(database->regions[r], state->spec.regions[r].name);
    }
}

static void fill_latch(const struct state *state, uint32_t service, const struct spec_zone *bucket,
                       struct driver_target *ret) {
    const struct spec *spec = &state->spec;
    begin_target(FAMILY_LATCH, ret);
    (void)TEXT_COPY(ret->latch.service, state->services[service].name);
    (void)TEXT_COPY(ret->latch.home, spec->regions[spec->services[service].home].name);
    ret->latch.bucket = *bucket;
}

void target_of_latch(const struct state *state, uint32_t service, uint32_t region,
                     struct driver_target *ret) {
    const struct spec_latch *latch = &state->spec.services[service].latch;
    fill_latch(state, service, &latch->bucket, ret);
    ret->latch.evicts = region == latch->region;
}

void target_of_capacity(const struct state *state, uint32_t service, uint32_t capacity,
                        uint32_t region, uint32_t number, struct driver_target *ret) {
    assert(service < SERVICE_MAX && capacity < CAPACITY_MAX && region < REGION_MAX);
    const struct spec_capacity *spec = &state->spec.services[service].capacity[capacity];
    begin_target(FAMILY_CAPACITY, ret);
    (void)TEXT_COPY(ret->capacity.service, state->services[service].name);
    memcpy(ret->capacity.settings, spec->settings, sizeof ret->capacity.settings);
    memcpy(ret->capacity.region, state->spec.regions[region].name, sizeof ret->capacity.region);
    ret->capacity.number = number;
    ret->capacity.ready_by = spec->ready_by;
}

/* Appends the hosts of some members of the replica set to ret->hosts. `bits` selects the members,
 * by their index in `view`, which describes the set as it was when the move was decided. */
static void fill_hosts(const struct mongo_view *view, uint32_t bits, struct database_target *ret) {
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        if ((bits >> i & 1) != 0) {
            (void)TEXT_COPY(ret->hosts[ret->host_count], view->facts.members[i].host);
            ret->host_count++;
        }
    }
}

/* Lists in ret->voteless the members that stay in a forced config, but must have no vote in it. The
 * driver needs this list for a newly added member, for example, to which it would otherwise give a
 * vote. `view` is the replica set as it was when the move was decided. */
static void fill_voteless(const struct mongo_view *view, struct database_target *ret) {
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        if ((view->dead >> i & 1) == 0 &&
            !mongo_survivor_votes(member, mongo_premise_of(view, view->dead))) {
            (void)TEXT_COPY(ret->voteless[ret->voteless_count], member->host);
            ret->voteless_count++;
        }
    }
}

/* When a forced config leaves a member out, Noctua saves the member's settings from the replica
 * set's config. For a readmission, this function copies those saved settings to ret->left_out. It
 * does nothing if the member was already back in the config when the readmission was decided. */
static void fill_left_out(const struct service *service, struct database_target *ret) {
    if (mongo_find_member(&service->execution.mongo.facts, ret->hosts[0]) != NULL) {
        return;
    }
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        if (text_equal(service->left_out[i].host, ret->hosts[0])) {
            ret->left_out = service->left_out[i];
        }
    }
}

static void fill_change(const struct state *state, uint32_t service, const struct step *step,
                        struct database_target *ret) {
    const struct execution *execution = &state->services[service].execution;
    const struct mongo_view *view = &execution->mongo;
    struct mongo_verdict verdict;
    ret->may_depose = execution->kind == EXECUTION_FAILOVER && !execution->hands_over;
    ret->bars_takeover = execution->kind == EXECUTION_SWITCHOVER &&
                         state->spec.services[service].policy.lease_ms == 0;
    switch (step->kind) {
    case STEP_FORCE:
        ret->change = DRIVER_SET_FORCE;
        fill_hosts(view, view->dead, ret);
        fill_voteless(view, ret);
        mongo_judge(&state->spec.services[service].mongo, view, execution->to, &verdict);
        if (verdict.member != NONE_INDEX) {
            (void)TEXT_COPY(ret->pinned, view->facts.members[verdict.member].host);
        }
        break;
    case STEP_WRITE:
        ret->writes_alone =
            mongo_writes_alone(&ret->set, view, execution->to, execution->skipped_gates);
        break;
    case STEP_READMIT:
        ret->change = DRIVER_SET_READMIT;
        ret->host_count = 1;
        (void)TEXT_COPY(ret->hosts[0], view->readmit);
        fill_left_out(&state->services[service], ret);
        break;
    default:
        break;
    }
}

bool target_of_step(const struct state *state, uint32_t service, uint32_t step,
                    struct driver_target *ret) {
    const struct execution *execution = &state->services[service].execution;
    if (step_is_of_set(state, service, step)) {
        target_of_set(state, service, execution->to, ret);
        fill_change(state, service, &execution->steps[step], &ret->database);
        return state->spec.services[service].mongo.used;
    }
    const struct step *planned = &execution->steps[step];
    if (step_kinds[planned->kind].target == TARGET_COPIES) {
        target_of_capacity(state, service, planned->zone - TARGET_NUMBER_OF_CAPACITY, execution->to,
                           planned->number, ret);
        return true;
    }
    const struct spec_zone *zone = step_zone(state, service, step);
    if (zone == NULL) {
        return false;
    }
    if (planned->zone == TARGET_NUMBER_OF_LATCH) {
        target_of_latch(state, service, execution->to, ret);
    } else if (!step_is(planned->kind, CLASS_BURN) && planned->kind != STEP_UNMARK) {
        target_of_zone(state, service, planned->zone, ret);
    } else if (step_target_kind(state, service, step) == KIND_LATCH) {
        fill_latch(state, service, zone, ret);
    } else {
        fill_zone(state, service, zone, ret);
    }
    return true;
}

bool any_service_moves(const struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (execution_is_moving(&state->services[s].execution)) {
            return true;
        }
    }
    return false;
}

uint32_t health_status_slowdown(const struct spec *spec) {
    enum { BURST = 4, CHECKS_OF_LATCH = 2 };
    uint32_t checks = 0;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        checks += spec_has_latch(&spec->services[s]) ? CHECKS_OF_LATCH : 0;
    }
    return checks > BURST ? 2 : 1;
}

uint32_t fenced_target_count(const struct spec_service *spec) {
    return spec->zone_count + spec_writes_config(&spec->mongo) + spec_has_latch(spec);
}

enum target_kind fenced_target_kind(const struct spec_service *spec, uint32_t index) {
    if (index < spec->zone_count) {
        return spec_zone_kind(&spec->zones[index]);
    }
    return index == spec->zone_count && spec_writes_config(&spec->mongo) ? KIND_MONGO : KIND_LATCH;
}

enum target_kind fenced_target_at(const struct state *state, uint32_t service, uint32_t index,
                                  struct driver_target *ret) {
    enum target_kind kind = fenced_target_kind(&state->spec.services[service], index);
    if (kind == KIND_MONGO) {
        target_of_set(state, service, state->services[service].active, ret);
    } else if (kind == KIND_LATCH) {
        target_of_latch(state, service, state->services[service].active, ret);
    } else {
        target_of_zone(state, service, index, ret);
    }
    return kind;
}
