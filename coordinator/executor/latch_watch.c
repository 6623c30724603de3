/* The periodic round over all latches, and the single reading of everything about one latch that
 * `dns prepare` needs (see executor/latch_watch.h). */
#include "executor/latch_watch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "target.h"
#include "driver/zone_records.h"

#define OTHERS_EVERY_MS 600000 /* nodes that don't lead: one of them will when it matters */
#define GAP_MS 2000 /* between services: Route 53 takes few questions, and moves need them more */

struct latch_watch {
    struct poller poller;
    struct driver *drivers[TARGET_KIND_COUNT];
    uint32_t service; /* whose turn it is */
    struct driver_target target;
    char asked[NAME_SIZE]; /* of the round: the service */
    struct {
        char service[NAME_SIZE];
        struct latch_reading reading;
    } found[SERVICE_MAX];
};

/* --- the round --- */

/* A place that is free, or another service's that is gone. */
static struct latch_reading *place_for(struct latch_watch *watch, const char *service) {
    uint32_t free_place = 0;
    for (uint32_t i = 0; i < SERVICE_MAX; i++) {
        if (text_equal(watch->found[i].service, service)) {
            return &watch->found[i].reading;
        }
        if (state_find_service(poller_state(&watch->poller), watch->found[i].service) ==
            NONE_INDEX) {
            free_place = i;
        }
    }
    memset(&watch->found[free_place], 0, sizeof watch->found[free_place]);
    (void)TEXT_COPY(watch->found[free_place].service, service);
    return &watch->found[free_place].reading;
}

static void end_turn(struct latch_watch *watch) {
    (void)poller_end_request(&watch->poller);
    watch->service++;
    poller_continue_in(&watch->poller, GAP_MS);
}

static void on_checks(void *context, const struct error *error, const struct latch_checks *checks) {
    struct latch_watch *watch = context;
    if (!watch->poller.is_closing) {
        struct latch_reading *reading = place_for(watch, watch->asked);
        (void)TEXT_COPY(reading->silence, error == NULL ? "" : error->message);
        if (error == NULL) {
            reading->checks_ms = poller_now_ms(&watch->poller);
            latch_judge_checks(checks, reading->checks);
            (void)TEXT_COPY(reading->move_id, checks->move.id);
        }
    }
    end_turn(watch);
}

static void on_writable(void *context, const struct error *error, const char *denial) {
    struct latch_watch *watch = context;
    if (watch->poller.is_closing) {
        end_turn(watch);
        return;
    }
    struct latch_reading *reading = place_for(watch, watch->asked);
    reading->write_ms = poller_now_ms(&watch->poller);
    (void)TEXT_COPY(reading->write, error != NULL ? error->message : denial != NULL ? denial : "");
    if (!watch->poller.leads) {
        end_turn(watch);
        return;
    }
    latch_read_checks(watch->drivers[KIND_LATCH], &watch->target.latch, on_checks, watch);
}

static void read_next_latch(struct poller *poller) {
    struct latch_watch *watch = (struct latch_watch *)poller;
    const struct state *state = poller_state(poller);
    while (watch->service < state->spec.service_count &&
           !(spec_has_latch(&state->spec.services[watch->service]) &&
             service_is_managed(&state->services[watch->service]))) {
        watch->service++;
    }
    if (watch->service >= state->spec.service_count) {
        bool often = watch->poller.leads || latch_watch_unwritable(watch) != 0;
        watch->service = 0;
        poller_continue_in(&watch->poller,
                           often ? watch->poller.options.every_ms : OTHERS_EVERY_MS);
        return;
    }
    poller_begin_request(poller);
    (void)TEXT_COPY(watch->asked, state->services[watch->service].name);
    target_of_latch(state, watch->service, state->services[watch->service].active, &watch->target);
    driver_test_write(watch->drivers[KIND_LATCH], &watch->target, on_writable, watch);
}

/* --- one look at everything --- */

struct look {
    struct latch_watch *watch;
    char service[NAME_SIZE];
    struct driver_target target; /* of the question under way */
    uint32_t zone;
    struct latch_findings found;
    struct driver_blob states[ZONE_MAX];
    latch_looked_cb on_looked;
    void *context;
};

static void end_look(struct look *look, const struct error *error, const struct latch_look *made) {
    latch_looked_cb on_looked = look->on_looked;
    void *context = look->context;
    free(look);
    on_looked(context, error, made);
}

/* The spec may have changed meanwhile. */
static uint32_t find_service(const struct look *look) {
    const struct state *state = poller_state(&look->watch->poller);
    uint32_t service = state_find_service(state, look->service);
    return service != NONE_INDEX && spec_has_latch(&state->spec.services[service]) ? service
                                                                                   : NONE_INDEX;
}

static void conclude(struct look *look, uint32_t service) {
    const struct state *state = poller_state(&look->watch->poller);
    const struct spec_service *spec = &state->spec.services[service];
    struct latch_look made = {.stage = LATCH_WAITS};
    struct latch_zone zones[ZONE_MAX];
    struct error error = {ERROR_OK, ""};
    buffer_init(&made.script, 0);
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        look->found.follow[z] = zone_pairs_follow(&look->states[z], look->found.checks.move.id);
    }
    made.stage = latch_find_stage(&look->found, state->spec.regions[spec->home].name, made.words);
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        zones[z].id = spec->zones[z].id;
        zones[z].state = look->found.are_pairs[z] ? NULL : &look->states[z];
    }
    if (made.stage == LATCH_NEEDS_ADMIN) {
        target_of_latch(state, service, spec->home, &look->target);
        (void)latch_write_script(state->cluster, &look->target.latch, zones, spec->zone_count,
                                 &made.script, &error);
    }
    struct buffer script = made.script;
    end_look(look, error.code == ERROR_OK ? NULL : &error, error.code == ERROR_OK ? &made : NULL);
    buffer_finish(&script);
}

static const struct error changed = {ERROR_CANCELLED, "the spec changed meanwhile"};

static void on_look_checks(void *context, const struct error *error,
                           const struct latch_checks *checks) {
    struct look *look = context;
    uint32_t service = look->watch->poller.is_closing ? NONE_INDEX : find_service(look);
    if (error != NULL || service == NONE_INDEX) {
        end_look(look, error != NULL ? error : &changed, NULL);
        return;
    }
    look->found.checks = *checks;
    conclude(look, service);
}

static void on_look_writable(void *context, const struct error *error, const char *denial) {
    struct look *look = context;
    if (error != NULL || look->watch->poller.is_closing) {
        end_look(look, error != NULL ? error : &changed, NULL);
        return;
    }
    (void)TEXT_COPY(look->found.write, denial != NULL ? denial : "");
    latch_read_checks(look->watch->drivers[KIND_LATCH], &look->target.latch, on_look_checks, look);
}

/* A bucket that isn't there, or that nobody may read yet, is a finding. */
static void on_object(void *context, const struct error *error,
                      const struct driver_reading *reading) {
    struct look *look = context;
    bool is_missing = error != NULL && error->code == ERROR_NOT_FOUND;
    bool is_denied =
        error != NULL && (error->code == ERROR_DENIED || error->code == ERROR_NO_CREDENTIALS);
    if (look->watch->poller.is_closing || (error != NULL && !is_missing && !is_denied)) {
        end_look(look, error != NULL ? error : &changed, NULL);
        return;
    }
    if (error == NULL) {
        look->found.object = *reading;
        driver_test_write(look->watch->drivers[KIND_LATCH], &look->target, on_look_writable, look);
        return;
    }
    (void)snprintf(is_missing ? look->found.no_bucket : look->found.write, REASON_SIZE, "%s",
                   error->message);
    latch_read_checks(look->watch->drivers[KIND_LATCH], &look->target.latch, on_look_checks, look);
}

static void look_on(struct look *look);

static void on_zone(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    struct look *look = context;
    uint32_t service = look->watch->poller.is_closing ? NONE_INDEX : find_service(look);
    struct error problem = changed;
    if (error != NULL) {
        problem = *error;
    } else if (reading->obstacle[0] != '\0') {
        (void)error_set(&problem, ERROR_CONFLICT, "%s", reading->obstacle);
    } else if (service != NONE_INDEX) {
        problem.code = ERROR_OK;
    }
    if (problem.code != ERROR_OK) {
        end_look(look, &problem, NULL);
        return;
    }
    const struct zone_view view = {poller_state(&look->watch->poller), service, look->zone,
                                   &look->target.zone, reading};
    look->found.are_pairs[look->zone] = zone_are_pairs(&reading->state);
    look->found.are_armed[look->zone] = zone_is_armed(&view);
    look->states[look->zone] = reading->state;
    look->zone++;
    look_on(look);
}

static void look_on(struct look *look) {
    const struct state *state = poller_state(&look->watch->poller);
    uint32_t service = find_service(look);
    assert(service != NONE_INDEX);
    const struct spec_service *spec = &state->spec.services[service];
    if (look->zone < spec->zone_count) {
        target_of_zone(state, service, look->zone, &look->target);
        driver_read(look->watch->drivers[spec_zone_kind(&spec->zones[look->zone])], &look->target,
                    "", on_zone, look);
        return;
    }
    look->found.zone_count = spec->zone_count;
    target_of_latch(state, service, spec->home, &look->target);
    driver_read(look->watch->drivers[KIND_LATCH], &look->target, "", on_object, look);
}

void latch_watch_look(struct latch_watch *watch, uint32_t service, latch_looked_cb on_looked,
                      void *context) {
    struct look *look = calloc(1, sizeof *look);
    assert(look != NULL && !watch->poller.is_closing);
    look->watch = watch;
    (void)TEXT_COPY(look->service, poller_state(&watch->poller)->services[service].name);
    look->on_looked = on_looked;
    look->context = context;
    look_on(look);
}

/* --- life --- */

static void forget_readings(struct poller *poller) {
    struct latch_watch *watch = (struct latch_watch *)poller;
    memset(watch->found, 0, sizeof watch->found);
}

struct latch_watch *latch_watch_create(const struct poller_options *options,
                                       struct driver *const drivers[TARGET_KIND_COUNT]) {
    static const struct poller_ops ops = {.poll = read_next_latch, .reset = forget_readings};
    struct latch_watch *watch = poller_create(sizeof *watch, &ops, options);
    memcpy(watch->drivers, drivers, sizeof watch->drivers);
    return watch;
}

uint64_t latch_watch_unwritable(const struct latch_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    uint64_t bits = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct latch_reading *reading = latch_watch_find(watch, state->services[s].name);
        bool is_denied = spec_has_latch(&state->spec.services[s]) && reading != NULL &&
                         reading->write[0] != '\0';
        bits |= is_denied ? UINT64_C(1) << s : 0;
    }
    return bits;
}

const struct latch_reading *latch_watch_find(const struct latch_watch *watch, const char *service) {
    for (uint32_t i = 0; i < SERVICE_MAX; i++) {
        if (text_equal(watch->found[i].service, service)) {
            return &watch->found[i].reading;
        }
    }
    return NULL;
}
