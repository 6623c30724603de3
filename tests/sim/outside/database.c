#include "database.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "program/query.h"
#include "world.h"

#define INTERVAL_MS 2000
#define MAX_LAG_MS 6000
#define MAX_LAG_AGE_MS 30000
#define LINK_US (50 * SIM_MS)        /* a standby lacks the writes of so long */
#define RESTART_US (4 * SIM_SECOND)  /* a primary that was stopped restarts as a standby */
#define REBUILD_US (10 * SIM_SECOND) /* outside nights, people rebuild a standby after so long */
#define REPORTED_US (8 * SIM_SECOND) /* from a reading to the step that rests on it */
#define FAILING_READINGS_PERCENT 4   /* outside nights, while the faults last */

static_assert(DATABASE_REGIONS == WORLD_SERVING_MAX, "each region that may serve has a store");

bool database_is_watched(const struct sim *sim) {
    return world_with(sim, WITH_DATABASES);
}

void database_fill_spec(const struct sim *sim, struct spec_service *service) {
    if (database_is_watched(sim)) {
        /* The lag must still be young when slow checks have noticed a death. */
        service->databases[service->database_count++] = (struct spec_database){
            "ledger", "ledger.sh", INTERVAL_MS,
            1000,     MAX_LAG_MS,  MAX_LAG_AGE_MS + (world_with(sim, WITH_PACES) ? 200000 : 0)};
    }
}

/* --- the stores --- */

static bool is_up(const struct sim *sim, uint32_t r) {
    return judge_is_up(sim, r) && sim->now_us >= sim->region_cut_until_us[r];
}

static bool is_writable(const struct sim *sim, uint32_t s, uint32_t r) {
    return sim->stores[s].exists ? (sim->stores[s].writable >> r & 1) != 0
                                 : r == sim->databases[s].active;
}

static bool has_writers(const struct sim *sim, uint32_t s, uint32_t r) {
    bool has_users = !sim->options.of_night ||
                     ((sim->night.users >> r & 1) != 0 && night_failing_percent(sim, r) < 100);
    return has_users && (sim->lease_ms == 0 || judge_holds_lease(sim, s, r));
}

bool database_has_all_of(const struct sim *sim, uint32_t s, uint32_t region, uint32_t other) {
    const struct sim_database *database = &sim->databases[s];
    bool has = true;
    for (uint32_t origin = 0; origin < DATABASE_REGIONS; origin++) {
        has = has && database->has_us[region][origin] >= database->has_us[other][origin];
    }
    return has;
}

static bool is_stalled(const struct sim *sim, uint32_t r) {
    return sim->options.of_night && sim->night.regions[r].lags;
}

static void copy_writes(struct sim_database *database, uint32_t to, uint32_t from,
                        uint64_t until_us) {
    for (uint32_t origin = 0; origin < DATABASE_REGIONS; origin++) {
        uint64_t us = database->has_us[from][origin];
        us = us < until_us ? us : until_us;
        database->has_us[to][origin] =
            us > database->has_us[to][origin] ? us : database->has_us[to][origin];
    }
}

/* A standby follows the source, or else any other primary, unless it has writes that this lacks. */
static void replicate(struct sim *sim, uint32_t s, uint32_t r) {
    struct sim_database *database = &sim->databases[s];
    for (uint32_t i = 0; i < DATABASE_REGIONS; i++) {
        uint32_t primary = (database->source + i) % DATABASE_REGIONS;
        if (!is_writable(sim, s, primary) || !is_up(sim, primary)) {
            continue;
        }
        if (!sim->options.of_night && sim->now_us > database->follows_us[r] + REBUILD_US) {
            memcpy(database->has_us[r], database->has_us[primary], sizeof database->has_us[r]);
        }
        if (database_has_all_of(sim, s, primary, r)) {
            database->followers[primary] |= 1u << r;
            database->follows_us[r] = sim->now_us;
            if (!is_stalled(sim, r)) {
                copy_writes(database, r, primary, sim->now_us - LINK_US);
            }
            if (i == 0 && (!is_stalled(sim, r) || database_has_all_of(sim, s, r, primary))) {
                database->current_us[r] = sim->now_us;
            }
            return;
        }
    }
}

static void set_source(struct sim *sim, uint32_t s, uint32_t region) {
    struct sim_database *database = &sim->databases[s];
    if (region != database->source) {
        database->source = region;
        database->source_us = sim->now_us;
        memset(database->current_us, 0, sizeof database->current_us);
        sim_say(sim, "database", "of svc%u has its source in %s", s + 1, world_regions[region]);
    }
}

static void find_source(struct sim *sim, uint32_t s) {
    struct sim_database *database = &sim->databases[s];
    const struct state *state = world_newest_state(sim);
    const struct service *service =
        state != NULL && s < state->spec.service_count ? &state->services[s] : NULL;
    if (service == NULL || !service->adopted) {
        return;
    }
    bool is_settled = !execution_is_open(&service->execution) && !service->half_moved;
    if (service->active != database->active ||
        (is_settled && is_writable(sim, s, service->active))) {
        database->active = service->active;
        set_source(sim, s, service->active);
    }
    for (uint32_t r = 0; r < DATABASE_REGIONS; r++) {
        database->writable_index[r] =
            is_writable(sim, s, r) ? state->applied_index : database->writable_index[r];
        bool is_heir = r == service->execution.to ||
                       (is_up(sim, r) && database_has_all_of(sim, s, r, database->source));
        if (!is_writable(sim, s, database->source) && is_writable(sim, s, r) && is_heir) {
            set_source(sim, s, r);
        }
    }
}

void database_advance(struct sim *sim, uint32_t s) {
    struct sim_database *database = &sim->databases[s];
    if (!database_is_watched(sim)) {
        return;
    }
    find_source(sim, s);
    memset(database->followers, 0, sizeof database->followers);
    bool was_gone = database->is_gone;
    database->is_gone = !is_writable(sim, s, database->source) || !is_up(sim, database->source);
    if (was_gone && !database->is_gone) {
        database->back_us = sim->now_us;
        database->gap_us = sim->now_us - database->source_us;
    }
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (is_writable(sim, s, r) && is_up(sim, r)) {
            database->has_us[r][r] = has_writers(sim, s, r) ? sim->now_us : database->has_us[r][r];
            database->source_us = r == database->source ? sim->now_us : database->source_us;
            database->follows_us[r] = sim->now_us;
        }
    }
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (!is_writable(sim, s, r) && is_up(sim, r)) {
            replicate(sim, s, r);
        }
    }
}

void database_drain(struct sim *sim, uint32_t s, uint32_t region) {
    sim->databases[s].restarts_until_us[region] =
        is_writable(sim, s, region) ? sim->now_us + RESTART_US : 0;
    for (uint32_t r = 0; r < DATABASE_REGIONS; r++) {
        if ((sim->databases[s].followers[region] >> r & 1) != 0 && !is_stalled(sim, r)) {
            copy_writes(&sim->databases[s], r, region, sim->now_us);
        }
    }
}

void database_rebuild_from(struct sim *sim, uint32_t s, uint32_t region) {
    struct sim_database *database = &sim->databases[s];
    for (uint32_t r = 0; r < DATABASE_REGIONS; r++) {
        memmove(database->has_us[r], database->has_us[region], sizeof database->has_us[r]);
    }
}

/* Returns for how long the source has been writable since the region last had all of its writes. */
static uint64_t find_lag_us(const struct sim *sim, uint32_t s, uint32_t region) {
    const struct sim_database *database = &sim->databases[s];
    bool has_held_lease = region == database->active && sim->lease_ms > 0;
    if (region == database->source || has_held_lease) {
        return 0;
    }
    uint64_t current_us = database->current_us[region];
    return current_us == 0                    ? UINT64_MAX
           : database->source_us > current_us ? database->source_us - current_us
                                              : 0;
}

bool database_is_current(struct sim *sim, uint32_t s, uint32_t region) {
    database_advance(sim, s);
    return !database_is_watched(sim) || find_lag_us(sim, s, region) <= MAX_LAG_MS * SIM_MS;
}

/* --- the judge --- */

void database_judge(struct sim *sim, const struct state *state, uint32_t s) {
    struct sim_database *database = &sim->databases[s];
    const struct spec_service *spec = &state->spec.services[s];
    const struct execution *execution = &state->services[s].execution;
    const struct step *run = execution_find_step(execution, STEP_BEFORE_SWITCH);
    const struct step *proof = execution_find_step(execution, STEP_WRITABLE);
    database_advance(sim, s);
    if (spec->database_count == 0 || run == NULL || run->attempts == 0 || !sim->stores[s].exists) {
        return;
    }
    uint64_t most_us =
        (spec->databases[0].max_lag_ms + spec->databases[0].max_lag_age_ms) * SIM_MS + REPORTED_US;
    /* When the source returns, the lag jumps by its absence, which no reading shows at once. */
    most_us += sim->now_us < database->back_us + REPORTED_US ? database->gap_us : 0;
    bool is_new = database->judged_epoch != execution->epoch;
    database->judged_epoch = execution->epoch;
    if (is_new && execution->automatic && !sim->options.has_random_rule &&
        find_lag_us(sim, s, execution->to) > most_us &&
        !database_has_all_of(sim, s, execution->to, database->source)) {
        sim_broken(sim, "a promoted database is current (6)",
                   "svc%u is promoted in %s, which lacks writes of %s", s + 1,
                   world_regions[execution->to], world_regions[database->source]);
    }
    if (judged_has_switched(execution) && database->switched_epoch != execution->epoch) {
        database->switched_epoch = execution->epoch;
        if ((proof == NULL || proof->phase != STEP_RELEASED) &&
            database->writable_index[execution->to] < run->start_index) {
            sim_broken(sim, "no switch to a read-only database (48)", "svc%u has switched to %s",
                       s + 1, world_regions[execution->to]);
        }
    }
}

/* --- program/query.h --- */

struct program_query {
    uint64_t ends_us;
    bool fails;
    char output[256];
};

static void print_status(const struct sim *sim, uint32_t s, uint32_t r, char *text, size_t size) {
    const struct sim_database *database = &sim->databases[s];
    const uint64_t *has_us = database->has_us[r];
    bool is_changing = sim->now_us < sim->night.regions[r].changes_until_us;
    const char *role = is_writable(sim, s, r) ? "primary" : is_changing ? "changing" : "standby";
    (void)snprintf(text, size,
                   "{\"role\": \"%s\", \"position\": %" PRIu64 ", \"followers\": [\"-\"", role,
                   has_us[0] + has_us[1] + has_us[2]);
    for (uint32_t other = 0; other < DATABASE_REGIONS; other++) {
        if ((database->followers[r] >> other & 1) != 0) {
            (void)text_append(text, size, ", \"%s\"", world_regions[other]);
        }
    }
    bool restarts = !is_writable(sim, s, r) && sim->now_us < database->restarts_until_us[r];
    (void)text_append(text, size, "]%s}", restarts ? ", \"obstacle\": \"it restarts\"" : "");
}

bool program_query_is_computing(const struct program_query *query) {
    (void)query;
    return false;
}

enum error_code program_query_start(const struct program_request *request, const char *argument,
                                    struct program_query **ret, struct error *error) {
    struct sim_node *node = sim_current();
    struct sim *sim = node->sim;
    uint32_t s = 0; /* not from the node's state, which may be damaged */
    while (!text_equal(world_services[s], request->service)) {
        s++;
    }
    uint32_t r = world_region_named(argument);
    struct program_query *query = calloc(1, sizeof *query);
    if (query == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    database_advance(sim, s);
    print_status(sim, s, r, query->output, sizeof query->output);
    bool is_unlucky = !sim->options.of_night && sim->faults_on &&
                      chance_below(&sim->chance, 100) < FAILING_READINGS_PERCENT;
    bool is_cut_off = sim->now_us < sim->region_cut_until_us[world_region_of(node)];
    query->ends_us = sim->now_us + chance_between(&sim->chance, 20, 250) * SIM_MS;
    if (!is_up(sim, r) || is_cut_off || is_unlucky) {
        uint64_t way = chance_below(&sim->chance, 3); /* it hangs, fails, or prints nonsense */
        query->ends_us = way == 0 ? UINT64_MAX : query->ends_us;
        query->fails = way == 1;
        query->output[0] = '?';
    }
    *ret = query;
    return ERROR_OK;
}

bool program_query_has_ended(struct program_query *query, const char **ret_output,
                             struct error *error) {
    if (sim_now(sim_current()->sim) < query->ends_us) {
        return false;
    }
    if (query->fails) {
        error_fill(error, ERROR_UNAVAILABLE, "the program ended with status 1");
    } else {
        *ret_output = query->output;
    }
    return true;
}

void program_query_destroy(struct program_query *query) {
    free(query);
}
