/* Builds one view of a service's replica set and watched databases (core/service_databases.h). */
#include "core/service_databases.h"

#include <string.h>

#include "plan_rules.h"
#include "core/move.h"
#include "core/policy.h"
#include "core/standing.h"

static enum database_role role_of_set(const struct mongo_view *set, uint32_t region) {
    enum database_role role = set->facts.member_count > 0 ? DATABASE_UNKNOWN : DATABASE_UNREAD;
    for (uint32_t i = 0; i < set->facts.member_count; i++) {
        const struct mongo_member *member = &set->facts.members[i];
        if (member->region == region && i == set->primary) {
            return DATABASE_PRIMARY;
        }
        if (member->region == region && member->answers) {
            role = DATABASE_STANDBY;
        }
    }
    return role;
}

static void read_set(const struct state *state, uint32_t service, const struct mongo_view *set,
                     struct service_database *ret) {
    ret->kind = DATABASE_KIND_SET;
    ret->name = "";
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        struct gate_reading gates[GATE_COUNT];
        mongo_read_gates(&state->spec.services[service].mongo, set, r, gates);
        ret->regions[r] = (struct database_in_region){
            .role = role_of_set(set, r),
            .has_obstacle = gates[GATE_MONGO_MEMBER].result == GATE_FAIL,
            .lag = gates[GATE_REPLICATION_LAG],
        };
        if (ret->regions[r].role == DATABASE_PRIMARY) {
            ret->primaries |= UINT32_C(1) << r;
        }
    }
}

static void read_watched(const struct state *state, uint32_t service, uint32_t database,
                         const struct database_view *view, struct service_database *ret) {
    ret->kind = DATABASE_KIND_WATCHED;
    ret->name = state->spec.services[service].databases[database].name;
    ret->primaries = view->primaries;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        struct database_finding finding = database_find_in_view(view, r);
        ret->regions[r] = (struct database_in_region){
            .role = finding.role,
            .began_index = view->regions[r].began_index,
            .has_obstacle = !database_can_be_promoted(&finding),
            .needs_primary = database_answers(finding.role) && view->regions[r].needs_primary,
            .lag = database_read_lag_gate(state, service, database, r, &finding),
        };
    }
}

void service_databases_read(const struct state *state, const struct policy_input *input,
                            uint32_t service, const struct mongo_view *set,
                            struct service_databases *ret) {
    const struct spec_service *spec = &state->spec.services[service];
    memset(ret, 0, sizeof *ret);
    ret->is_read = !spec->mongo.used || set->facts.member_count > 0;
    if (spec_promotes(&spec->mongo)) {
        read_set(state, service, set, &ret->each[ret->count++]);
    }
    for (uint32_t d = 0; d < spec->database_count; d++) {
        struct database_view view;
        database_merge_view(state, input, service, d, &view);
        read_watched(state, service, d, &view, &ret->each[ret->count++]);
        ret->is_read = ret->is_read && view.is_read;
    }
}

/* The program for Patroni reports a dead PostgreSQL as `changing`, with an obstacle. */
bool service_databases_have_died(const struct service_databases *databases, uint32_t region) {
    bool has = false;
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct database_in_region *there = &databases->each[d].regions[region];
        has = has || there->role == DATABASE_UNKNOWN ||
              (there->role == DATABASE_CHANGING && there->has_obstacle);
    }
    return has;
}

bool service_databases_are_silent(const struct service_databases *databases, uint32_t region) {
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct service_database *database = &databases->each[d];
        if (database->kind == DATABASE_KIND_WATCHED &&
            database->regions[region].role == DATABASE_UNKNOWN) {
            return true;
        }
    }
    return false;
}

bool service_databases_need_primary(const struct service_databases *databases, uint32_t region) {
    bool needs = false;
    for (uint32_t d = 0; d < databases->count; d++) {
        needs = needs || databases->each[d].regions[region].needs_primary;
    }
    return needs;
}

bool service_databases_await_promotion(const struct service_databases *databases,
                                       const struct state *state, uint32_t service,
                                       uint32_t region) {
    bool lacks_primary = false;
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct service_database *database = &databases->each[d];
        lacks_primary =
            lacks_primary || (database->regions[region].needs_primary && database->primaries == 0);
    }
    const struct service *s = &state->services[service];
    return lacks_primary && s->ruling.regions[region].fell_with_users &&
           !standing_is_alive(standing_by_votes(state, service, move_users_region(s))) &&
           !standing_is_alive(standing_by_votes(state, service, region)) &&
           !region_is_silent(state, region);
}

uint64_t service_databases_loss_ms(const struct service_databases *databases, uint32_t region) {
    uint64_t most_ms = 0;
    for (uint32_t d = 0; d < databases->count; d++) {
        uint64_t ms = database_loss_ms(&databases->each[d].regions[region].lag);
        if (databases->each[d].kind == DATABASE_KIND_WATCHED && ms > most_ms) {
            most_ms = ms;
        }
    }
    return most_ms;
}

uint32_t service_databases_primaries(const struct service_databases *databases, uint64_t index) {
    uint32_t regions = 0;
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct service_database *database = &databases->each[d];
        for (uint32_t r = 0; database->kind == DATABASE_KIND_WATCHED && r < REGION_MAX; r++) {
            regions |= database->regions[r].began_index >= index
                           ? database->primaries & UINT32_C(1) << r
                           : 0;
        }
    }
    return regions;
}

bool service_databases_stay_in(const struct service_databases *databases, uint32_t from,
                               uint32_t to, uint64_t index) {
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct service_database *database = &databases->each[d];
        bool is_current =
            database->kind == DATABASE_KIND_SET || (database->regions[from].began_index >= index &&
                                                    database->regions[to].began_index >= index);
        if (!is_current || database->primaries != UINT32_C(1) << from ||
            database->regions[to].role == DATABASE_CHANGING) {
            return false;
        }
    }
    return true;
}
