/* A node without a quorum probes by the log on its disk. Its snapshot says that the service is
 * active in one region, and its log says that it has moved. The test plays the probe engine and the
 * two sources that feed it. */
#include <stdlib.h>

#include "test.h"

#include "base/allocate.h"
#include "base/text.h"
#include "probe/observer.h"

enum { OLD_REGION, NEW_REGION };

static struct {
    struct node_config config;
    struct observer observer;
    struct state *applied, *on_disk;
    uint32_t set_active;         /* the region that the watcher of the set takes for active */
    uint32_t cloudwatch_regions; /* the regions whose alarm is asked for, as bits */
    uint32_t target_count;       /* of the engine */
    bool old_region_has_members;
} scene;

enum error_code probe_engine_configure(struct probe_engine *engine,
                                       const struct probe_target *targets, size_t count,
                                       struct error *error) {
    (void)engine, (void)targets, (void)error;
    scene.target_count = (uint32_t)count;
    return ERROR_OK;
}

void probe_mongo_configure(struct probe_mongo *watch, const struct spec *spec,
                           const uint32_t active[SERVICE_MAX]) {
    (void)watch, (void)spec;
    scene.set_active = active[0];
}

bool probe_mongo_has_members(const struct probe_mongo *watch, uint32_t service, uint32_t region) {
    (void)watch, (void)service;
    return region == NEW_REGION || scene.old_region_has_members;
}

void cloudwatch_checks_configure(struct cloudwatch_checks *checks, struct probe_engine *engine,
                                 const struct probe_target *targets, uint32_t count) {
    (void)checks, (void)engine;
    scene.cloudwatch_regions = 0;
    for (uint32_t i = 0; i < count; i++) {
        scene.cloudwatch_regions |= (uint32_t)targets[i].is_source << targets[i].region;
    }
}

/* One service, with a replica set and a CloudWatch check that skips the standby. */
static struct state *state_active_in(uint32_t region) {
    struct state *state = allocate_zeroed(sizeof *state);
    struct spec_service *service = &state->spec.services[0];
    state->spec_index = 1;
    state->spec.region_count = 2;
    state->spec.service_count = 1;
    service->home = OLD_REGION;
    service->targets[service->target_count++] = NEW_REGION;
    service->mongo.used = true;
    struct spec_check *check = &service->checks[service->check_count++];
    check->type = CHECK_CLOUDWATCH;
    check->standby = STANDBY_SKIP;
    (void)TEXT_COPY(check->url[OLD_REGION], "errors");
    (void)TEXT_COPY(check->url[NEW_REGION], "errors");
    state->services[0].adopted = true;
    state->services[0].active = region;
    return state;
}

static int start_from_snapshot(void **state) {
    (void)state;
    scene.applied = state_active_in(OLD_REGION);
    scene.on_disk = state_active_in(NEW_REGION);
    scene.old_region_has_members = true;
    scene.observer = (struct observer){
        .config = &scene.config, .state = scene.applied, .spec_index = OBSERVER_NO_SPEC};
    observer_configure(&scene.observer);
    return 0;
}

static int end(void **state) {
    (void)state;
    free(scene.applied);
    free(scene.on_disk);
    return 0;
}

static void assert_sources_take_for_active(uint32_t region) {
    assert_int_equal(scene.set_active, region);
    assert_int_equal(scene.cloudwatch_regions, 1u << region);
}

TEST(test_the_sources_follow_the_disk, start_from_snapshot, end) {
    assert_sources_take_for_active(OLD_REGION);
    observer_probe_by_disk(&scene.observer, scene.on_disk);
    assert_sources_take_for_active(NEW_REGION);
    assert_false(observer_has_current_spec(&scene.observer));
}

/* The sources index services by the applied spec. */
TEST(test_the_sources_ignore_another_spec, start_from_snapshot, end) {
    scene.on_disk->spec_index++;
    observer_probe_by_disk(&scene.observer, scene.on_disk);
    assert_sources_take_for_active(OLD_REGION);
    assert_int_equal(scene.target_count, 0);
}

TEST(test_a_change_of_the_set_keeps_the_disk, start_from_snapshot, end) {
    observer_probe_by_disk(&scene.observer, scene.on_disk);
    assert_int_equal(scene.target_count, 3);
    scene.old_region_has_members = false;
    observer_configure_checks(&scene.observer);
    assert_false(observer_has_current_spec(&scene.observer));
    observer_probe_by_disk(&scene.observer, scene.on_disk);
    assert_int_equal(scene.target_count, 2);
    assert_sources_take_for_active(NEW_REGION);
}

/* The move on the disk was never committed, and a leader has replaced it. The node votes again, so
 * nothing of that move may remain. */
TEST(test_an_applied_entry_ends_it, start_from_snapshot, end) {
    observer_probe_by_disk(&scene.observer, scene.on_disk);
    observer_configure_checks(&scene.observer);
    observer_configure(&scene.observer);
    assert_sources_take_for_active(OLD_REGION);
    assert_true(observer_has_current_spec(&scene.observer));
}
