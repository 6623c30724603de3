/* A watcher of replica sets, over members that say what the test wants. Rounds follow each other in
 * real time, a few milliseconds apart; ages run by a clock that the test moves. */
#ifndef MONGO_SCENE_H
#define MONGO_SCENE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "fake_mongo.h"
#include "probe/mongo.h"

#define INTERVAL_MS 20
#define TIMEOUT_MS 10

enum { EAST, WEST, EU, NOWHERE, REGIONS };

struct scene {
    uv_loop_t loop;
    struct clock clock;
    uint64_t now_ms, index;
    struct probe_mongo *watch;
    struct spec *spec;
    uint32_t active[SERVICE_MAX];
    struct probe_result last[REGIONS];
    uint32_t result_count[REGIONS], rounds, change_count, closed_count;
    uint32_t service; /* of the last result */
};

static struct scene scene;

static inline uint64_t boottime(void *context) {
    return ((const struct scene *)context)->now_ms;
}

static inline uint64_t applied_index(void *context) {
    return ((const struct scene *)context)->index;
}

static inline void on_result(void *context, uint32_t service, uint32_t region,
                             const struct probe_result *result) {
    struct scene *of = context;
    assert_true(region < REGIONS);
    of->service = service;
    of->last[region] = *result;
    of->result_count[region]++;
    of->rounds += region == EAST;
}

static inline void on_change(void *context, uint32_t service) {
    struct scene *of = context;
    (void)service;
    of->change_count++;
}

static inline void on_closed(void *context) {
    ((struct scene *)context)->closed_count++;
}

static inline void add_member(const char *region, int state, double priority) {
    struct fake_member *member = &fake.members[fake.member_count++];
    (void)snprintf(member->host, sizeof member->host, "db-%u:27017", fake.member_count);
    member->region = region;
    member->state = state;
    member->writable = state == 1;
    member->priority = priority;
    member->term = 7;
    member->seconds = 1000;
}

static inline void fill_spec(struct spec *spec) {
    static const char *const names[] = {"us-east-1", "us-west-2", "eu-west-1", "mars-1"};
    spec->region_count = REGIONS;
    for (uint32_t r = 0; r < REGIONS; r++) {
        (void)TEXT_COPY(spec->regions[r].name, names[r]);
    }
    spec->service_count = 1;
    (void)TEXT_COPY(spec->services[0].name, "nocturnal");
    struct spec_mongo *mongo = &spec->services[0].mongo;
    mongo->used = true;
    (void)TEXT_COPY(mongo->uri, "mongodb://db-1/?replicaSet=rs0");
    (void)TEXT_COPY(mongo->region_tag, "region");
    mongo->interval_ms = INTERVAL_MS;
    mongo->timeout_ms = TIMEOUT_MS;
}

/* Three members in three regions, the first one primary. */
static inline int setup(void **state) {
    (void)state;
    memset(&scene, 0, sizeof scene);
    fake_reset();
    fake.version = 1;
    add_member("us-east-1", 1, 2);
    add_member("us-west-2", 2, 1);
    add_member("eu-west-1", 2, 1);
    scene.now_ms = 1000000;
    scene.index = 41;
    scene.clock = (struct clock){boottime, boottime, &scene};
    scene.spec = calloc(1, sizeof *scene.spec);
    if (scene.spec == NULL || uv_loop_init(&scene.loop) != 0) {
        return -1;
    }
    fill_spec(scene.spec);
    struct probe_mongo_options options = {.applied_index = applied_index,
                                          .on_result = on_result,
                                          .on_change = on_change,
                                          .context = &scene,
                                          .client = fake_client(),
                                          .node = "n1",
                                          .secrets = "/nowhere"};
    scene.watch = probe_mongo_create(&scene.loop, &scene.clock, &entropy_system, &options);
    return 0;
}

static inline int teardown(void **state) {
    (void)state;
    probe_mongo_destroy(scene.watch, on_closed, &scene);
    while (scene.closed_count == 0) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
    (void)uv_run(&scene.loop, UV_RUN_DEFAULT);
    bool good = scene.closed_count == 1 && fake_waiting() == 0 && fake.link_count == 0 &&
                uv_loop_close(&scene.loop) == 0;
    free(scene.spec);
    return good ? 0 : -1;
}

static inline void configure(void) {
    probe_mongo_configure(scene.watch, scene.spec, scene.active);
}

/* Until so many rounds more have given results. */
static inline void run_rounds(uint32_t count) {
    uint32_t until = scene.rounds + count;
    while (scene.rounds < until) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
}

/* Gives the watcher the spec, and runs that many rounds. */
static inline void watch_for_rounds(uint32_t count) {
    configure();
    run_rounds(count);
}

static inline void set_all(enum fake_mode mode) {
    for (uint32_t i = 0; i < fake.member_count; i++) {
        fake.members[i].mode = mode;
    }
}

static inline void run_until_waiting(uint32_t count) {
    while (fake_waiting() < count) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
}

static inline struct mongo_facts facts_now(void) {
    struct mongo_facts facts;
    assert_true(probe_mongo_facts(scene.watch, 0, &facts));
    return facts;
}

#endif
