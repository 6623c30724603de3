/* Tests all latches periodically, one after another. Also implements the survey, which reads
 * everything about one latch once, for `noctuactl dns prepare` (see watch/latch_watch.h). */
#include "watch/latch_watch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "driver/target_of.h"
#include "driver/zone_records.h"
#include "row.h"

/* A follower tests at this interval whether it may write the latches. After a failed test it tests
 * more often. Followers need these tests because any of them may be the leader when a move has to
 * write a latch. */
#define OTHERS_EVERY_MS 600000
/* The pause between the tests of two services' latches. Route 53 allows few requests, and moves
 * need them more than these tests do. */
#define GAP_MS 2000
/* After an outage of the bucket, Route 53's checkers may go on reporting failures for this long. */
#define CHECKERS_RECOVER_MS 120000

struct latch_watch {
    struct poller poller;
    const struct reach_watch *reach;
    uint32_t service; /* the index of the service that is being tested */
    struct driver_target target;
    char service_name[NAME_SIZE]; /* the name of that service, in case the spec changes */
};

/* --- the periodic tests of all latches --- */

/* Returns NULL if a new spec has removed the service. */
static struct latch_reading *reading_of(const struct latch_watch *watch, const char *name) {
    uint32_t service = state_find_service(poller_state(&watch->poller), name);
    return service == NONE_INDEX ? NULL : &poller_row(&watch->poller, service)->latch;
}

static struct latch_facts read_latch(const struct latch_watch *watch, uint32_t service) {
    return readings_latch(watch->poller.options.readings, poller_state(&watch->poller), service);
}

static void end_turn(struct latch_watch *watch) {
    (void)poller_end_request(&watch->poller);
    watch->service++;
    /* Only the leader reads health checks. A poller that is closing doesn't lead. */
    uint64_t slowdown =
        watch->poller.leads ? health_status_slowdown(&poller_state(&watch->poller)->spec) : 1;
    poller_continue_in(&watch->poller, GAP_MS * slowdown);
}

/* Route 53's checkers also fail while the latch's bucket is down. If the bucket works again and
 * Route 53's API is down by then, that finding can't be renewed. Forget it, or it would keep Noctua
 * from using the latch in the very outage for which the latch exists. But keep the finding if the
 * checkers already failed while the bucket worked, because its policy then shuts them out. */
static void forget_outage_of_bucket(const struct latch_watch *watch, const char *name,
                                    struct latch_reading *reading) {
    uint32_t service = state_find_service(poller_state(&watch->poller), name);
    if (reading->unreadable_ms == 0) {
        reading->bucket = BUCKET_UNTESTED;
        return;
    }
    const struct reach_record *test = reach_watch_find_latch_test(watch->reach, service);
    const struct latch_facts latch = read_latch(watch, service);
    bool fails = latch.write_error[0] != '\0';
    bool is_tested = latch.write_ms > reading->unreadable_ms && (test == NULL || !test->is_busy);
    bool has_failed = fails || (test != NULL && test->failed_ms != 0 &&
                                test->failed_ms + CHECKERS_RECOVER_MS > reading->unreadable_ms);
    if (reading->bucket == BUCKET_UNTESTED && (has_failed || is_tested)) {
        reading->bucket = has_failed ? BUCKET_FAILED : BUCKET_WORKED;
    }
    if (reading->bucket == BUCKET_FAILED && !fails && reading->checks_error[0] != '\0') {
        reading->checks_ms = reading->unreadable_ms = 0;
        reading->checks_problem[0] = '\0';
        reading->bucket = BUCKET_UNTESTED;
    }
}

static void note_checks(struct latch_watch *watch, const char *service, const struct error *error,
                        const struct latch_checks *checks) {
    struct latch_reading *reading = reading_of(watch, service);
    if (reading == NULL) {
        return;
    }
    (void)TEXT_COPY(reading->checks_error, error == NULL ? "" : error->message);
    if (error == NULL) {
        reading->checks_ms = poller_now_ms(&watch->poller);
        if (!latch_judge_checks(checks, reading->checks_problem)) {
            reading->unreadable_ms = 0;
        } else if (reading->unreadable_ms == 0) {
            reading->unreadable_ms = reading->checks_ms;
        }
        static_assert(HEALTH_CHECK_ID_SIZE == LATCH_CHECK_ID_SIZE);
        (void)TEXT_COPY(reading->move_id, checks->move.id);
        reading->follows_ms = latch_follows_ms(&checks->move);
    }
    forget_outage_of_bucket(watch, service, reading);
}

static void on_checks(void *context, const struct error *error, const struct latch_checks *checks) {
    struct latch_watch *watch = context;
    if (!watch->poller.is_closing) {
        note_checks(watch, watch->service_name, error, checks);
    }
    end_turn(watch);
}

static void read_checks_if_leader(struct latch_watch *watch) {
    if (watch->poller.leads) {
        latch_read_checks(watch->poller.options.drivers[KIND_LATCH], &watch->target.latch,
                          on_checks, watch);
    } else {
        end_turn(watch);
    }
}

static void on_writable(void *context, const struct error *error, const char *denial) {
    struct latch_watch *watch = context;
    if (watch->poller.is_closing) {
        end_turn(watch);
        return;
    }
    struct latch_reading *reading = reading_of(watch, watch->service_name);
    if (reading != NULL) {
        reading->write.tested_ms = poller_now_ms(&watch->poller);
        (void)TEXT_COPY(reading->write.error, error != NULL    ? error->message
                                              : denial != NULL ? denial
                                                               : "");
    }
    read_checks_if_leader(watch);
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
    (void)TEXT_COPY(watch->service_name, state->services[watch->service].name);
    target_of_latch(state, watch->service, state->services[watch->service].active, &watch->target);
    if (reach_watch_find_latch_test(watch->reach, watch->service) != NULL) {
        read_checks_if_leader(watch);
    } else {
        driver_test_write(watch->poller.options.drivers[KIND_LATCH], &watch->target, on_writable,
                          watch);
    }
}

/* --- the complete reading of one latch --- */

/* The state of one survey (one call of latch_watch_survey). A survey first reads each of the
 * service's zones, and then the latch's S3 object. Next it tests whether this node may write the
 * object. Finally it reads the latch's Route 53 health checks. */
struct survey {
    struct latch_watch *watch;
    char service[NAME_SIZE];
    struct driver_target target; /* the target of the request under way */
    uint32_t zone;
    struct latch_findings found;
    struct blob states[ZONE_MAX];
    latch_surveyed_cb on_looked;
    void *context;
};

static void end_survey(struct survey *survey, const struct error *error,
                       const struct latch_survey_result *result) {
    survey->on_looked(survey->context, error, result);
    free(survey);
}

/* Returns the service's index, or NONE_INDEX if a new spec has removed the service or its latch. */
static uint32_t find_service(const struct survey *survey) {
    const struct state *state = poller_state(&survey->watch->poller);
    uint32_t service = state_find_service(state, survey->service);
    return service != NONE_INDEX && spec_has_latch(&state->spec.services[service]) ? service
                                                                                   : NONE_INDEX;
}

static void conclude_survey(struct survey *survey, uint32_t service) {
    const struct state *state = poller_state(&survey->watch->poller);
    const struct spec_service *spec = &state->spec.services[service];
    struct latch_survey_result result = {.stage = LATCH_WAITS};
    struct latch_zone zones[ZONE_MAX];
    struct error error = {0};
    struct buffer script = {0};
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        survey->found.follow &= zone_pairs_follow(&survey->states[z], survey->found.checks.move.id);
        zones[z].id = spec->zones[z].id;
        zones[z].state = zone_are_pairs(&survey->states[z]) ? NULL : &survey->states[z];
    }
    result.stage =
        latch_find_stage(&survey->found, state->spec.regions[spec->home].name, result.words);
    const struct latch_check *move = &survey->found.checks.move;
    const struct latch_wish *wish = &survey->found.wish;
    char missing[REASON_SIZE];
    result.follows_ms = latch_follows_ms(move);
    if (latch_needs_setup(&survey->found, missing)) {
        target_of_latch(state, service, spec->home, &survey->target);
        (void)latch_write_script(state->cluster, &survey->target.latch, wish->threshold, zones,
                                 spec->zone_count, &script, &error);
    } else if (result.stage == LATCH_NEEDS_ADMIN) {
        latch_write_threshold_script(move, wish->threshold, &script);
    } else if (result.stage == LATCH_PREPARED && wish->timer) {
        latch_write_timer_script(state->cluster, spec, move, &script);
    }
    if (script.failed) {
        error_fill(&error, ERROR_NO_MEMORY, "out of memory");
    }
    result.script = script.data;
    end_survey(survey, error.code == ERROR_OK ? NULL : &error,
               error.code == ERROR_OK ? &result : NULL);
    buffer_finish(&script);
}

static const struct error spec_changed = ERROR_OF(ERROR_CANCELLED, "the spec changed meanwhile");

static void on_survey_checks(void *context, const struct error *error,
                             const struct latch_checks *checks) {
    struct survey *survey = context;
    uint32_t service = survey->watch->poller.is_closing ? NONE_INDEX : find_service(survey);
    if (error != NULL || service == NONE_INDEX) {
        end_survey(survey, error != NULL ? error : &spec_changed, NULL);
        return;
    }
    /* Replace the finding from before the setup now. Route 53 may fail before the next reading. */
    note_checks(survey->watch, survey->service, NULL, checks);
    survey->found.checks = *checks;
    conclude_survey(survey, service);
}

static void on_survey_writable(void *context, const struct error *error, const char *denial) {
    struct survey *survey = context;
    if (error != NULL || survey->watch->poller.is_closing) {
        end_survey(survey, error != NULL ? error : &spec_changed, NULL);
        return;
    }
    (void)TEXT_COPY(survey->found.write_error, denial != NULL ? denial : "");
    latch_read_checks(survey->watch->poller.options.drivers[KIND_LATCH], &survey->target.latch,
                      on_survey_checks, survey);
}

/* Receives the result of reading the latch's S3 object. If the bucket is missing, or this node may
 * not read it yet, the survey doesn't fail: it records that as a finding, and goes on. */
static void on_survey_object(void *context, const struct error *error,
                             const struct driver_reading *reading) {
    struct survey *survey = context;
    bool is_missing = error != NULL && error->code == ERROR_NOT_FOUND;
    bool is_denied =
        error != NULL && (error->code == ERROR_DENIED || error->code == ERROR_NO_CREDENTIALS);
    if (survey->watch->poller.is_closing || (error != NULL && !is_missing && !is_denied)) {
        end_survey(survey, error != NULL ? error : &spec_changed, NULL);
        return;
    }
    if (error == NULL) {
        survey->found.object = *reading;
        driver_test_write(survey->watch->poller.options.drivers[KIND_LATCH], &survey->target,
                          on_survey_writable, survey);
        return;
    }
    (void)snprintf(is_missing ? survey->found.no_bucket : survey->found.write_error, REASON_SIZE,
                   "%s", error->message);
    latch_read_checks(survey->watch->poller.options.drivers[KIND_LATCH], &survey->target.latch,
                      on_survey_checks, survey);
}

static void continue_survey(struct survey *survey);

static void on_survey_zone(void *context, const struct error *error,
                           const struct driver_reading *reading) {
    struct survey *survey = context;
    uint32_t service = survey->watch->poller.is_closing ? NONE_INDEX : find_service(survey);
    struct error problem = error != NULL ? *error : spec_changed;
    bool has_obstacle = error == NULL && !marked_is_empty(&reading->obstacle);
    if (has_obstacle) {
        error_fill(&problem, ERROR_CONFLICT, MARKED, MARKED_ARGS(reading->obstacle));
    }
    if (error != NULL || has_obstacle || service == NONE_INDEX) {
        end_survey(survey, &problem, NULL);
        return;
    }
    const struct zone_view view = {poller_state(&survey->watch->poller), service, survey->zone,
                                   &survey->target.zone, reading};
    survey->found.are_pairs &= zone_are_pairs(&reading->state);
    survey->found.are_armed &= zone_is_armed(&view);
    survey->states[survey->zone] = reading->state;
    survey->zone++;
    continue_survey(survey);
}

static void continue_survey(struct survey *survey) {
    const struct state *state = poller_state(&survey->watch->poller);
    uint32_t service = find_service(survey);
    assert(service != NONE_INDEX);
    const struct spec_service *spec = &state->spec.services[service];
    if (survey->zone < spec->zone_count) {
        target_of_zone(state, service, survey->zone, &survey->target);
        driver_read(
            survey->watch->poller.options.drivers[spec_zone_kind(&spec->zones[survey->zone])],
            &survey->target, "", on_survey_zone, survey);
        return;
    }
    target_of_latch(state, service, spec->home, &survey->target);
    driver_read(survey->watch->poller.options.drivers[KIND_LATCH], &survey->target, "",
                on_survey_object, survey);
}

void latch_watch_survey(struct latch_watch *watch, uint32_t service, struct latch_wish wish,
                        latch_surveyed_cb on_looked, void *context) {
    struct survey *survey = allocate_zeroed(sizeof *survey);
    assert(!watch->poller.is_closing);
    survey->watch = watch;
    (void)TEXT_COPY(survey->service, poller_state(&watch->poller)->services[service].name);
    survey->found =
        (struct latch_findings){.wish = wish, .are_pairs = true, .are_armed = true, .follow = true};
    survey->on_looked = on_looked;
    survey->context = context;
    continue_survey(survey);
}

/* --- creation and results --- */

struct latch_watch *latch_watch_create(const struct poller_options *options,
                                       const struct reach_watch *reach) {
    static const struct poller_ops ops = {.poll = read_next_latch};
    struct latch_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->reach = reach;
    return watch;
}

uint64_t latch_watch_unwritable(const struct latch_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    uint64_t bits = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        bool is_denied =
            spec_has_latch(&state->spec.services[s]) && read_latch(watch, s).write_error[0] != '\0';
        bits |= is_denied ? UINT64_C(1) << s : 0;
    }
    return bits;
}
