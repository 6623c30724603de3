/* Staged nights. Each has fixed features and events, which the table of weights brings together too
 * seldom for the mutants. The seed still chooses `confirm`, the leader and the course. */
#include "base/text.h"
#include "world.h"

#define STANDBY 1
#define COPIES_MS 25000 /* a move waits for so long, and the events can find it open */

/* An event so many seconds after the last one. */
#define AFTER(seconds, ...) {__VA_ARGS__, .after_ms = (seconds) * 1000}

#define BECOMES(r, health) .kind = NIGHT_HEALTH, .region = (r), .value = HEALTH_##health
#define FAILS(r, percent) BECOMES(r, SICK), .variant = (percent) - NIGHT_SICK_LEAST_PERCENT
#define CANNOT_PROMOTE(r)                                                                          \
    .kind = NIGHT_BROKEN_STEP, .region = (r), .value = true, .variant = NIGHT_PROMOTE - NIGHT_COPY
#define SWITCHOVER(r) .kind = NIGHT_SWITCHOVER, .region = (r), .value = true
#define API_DIES .kind = NIGHT_API, .value = true
#define NEW_LEADER .kind = NIGHT_NEW_LEADER, .value = true

#define EVENTS(...)                                                                                \
    .events = {__VA_ARGS__}, .event_count = ARRAY_LENGTH(((struct night_event[]){__VA_ARGS__}))

static const struct scene {
    uint32_t features;
    struct night_event events[NIGHT_EVENT_MAX];
    uint32_t event_count;
} scenes[STAGING_COUNT] = {
    [STAGING_CLOSING_GATE] = {WITH(THIRD_REGION) | WITH(DATABASES),
                              EVENTS(AFTER(0, CANNOT_PROMOTE(STANDBY)),
                                     AFTER(0, BECOMES(NIGHT_HOME, LOST)))},
    [STAGING_BLINKING_STANDBY] = {WITH(WARM), EVENTS(AFTER(0, FAILS(NIGHT_HOME, 25)),
                                                     AFTER(0, SWITCHOVER(STANDBY)),
                                                     AFTER(5, BECOMES(STANDBY, DOWN)),
                                                     AFTER(4, BECOMES(STANDBY, WELL)))},
    [STAGING_UNREAD_ZONE] = {WITH(WARM) | WITH(LEASE) | WITH(DATABASES),
                             EVENTS(AFTER(0, SWITCHOVER(STANDBY)), AFTER(21, API_DIES),
                                    AFTER(2, NEW_LEADER))},
    [STAGING_SICK_STANDBY] = {WITH(ERRORS) | WITH(THIRD_REGION) | WITH(COLD),
                              EVENTS(AFTER(0, FAILS(STANDBY, 25)),
                                     AFTER(0, FAILS(NIGHT_HOME, 40)))},
    [STAGING_LATCH_ONLY] = {WITH(LATCH), EVENTS(AFTER(0, API_DIES), AFTER(20, SWITCHOVER(STANDBY)),
                                                AFTER(120, BECOMES(STANDBY, DOWN)))},
};

uint32_t night_scene_features(enum sim_staging staging) {
    return scenes[staging].features;
}

bool night_is_staged(enum sim_staging staging) {
    return scenes[staging].event_count > 0;
}

void night_stage(struct sim *sim) {
    const struct scene *scene = &scenes[sim->options.staging];
    struct sim_night *night = &sim->night;
    night->arms_latch = world_with(sim, WITH_LATCH);
    night->ready_ms = COPIES_MS;
    for (; night->event_count < scene->event_count; night->event_count++) {
        night->events[night->event_count] = scene->events[night->event_count];
    }
}
