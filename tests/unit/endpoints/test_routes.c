/* The routing answers that a node stores, and when it may repeat them after a restart. */
#include <string.h>

#include "test.h"
#include "endpoints/routes.h"
#include "endpoints/view.h"
#include "base/text.h"
#include "shown.h"

#define IN_EAST "shop epoch=1 active=us-east-1 regions=us-east-1,us-west-2\n"
#define IN_WEST "shop epoch=2 active=us-west-2 regions=us-east-1,us-west-2\n"
#define WALL_MS UINT64_C(1795403261204)
#define BOOTTIME_MS 900000

static const struct routes_record record = {{WALL_MS, BOOTTIME_MS}, 40, IN_EAST};

TEST(test_a_record_is_read_as_written) {
    struct routes_record read;
    struct buffer bytes;
    buffer_init(&bytes, 0);
    routes_encode(&record, &bytes);
    assert_string_equal(
        bytes.data, "noctua-routes 1 wall_ms=1795403261204 boottime_ms=900000 age_ms=40\n" IN_EAST);
    assert_true(routes_decode(bytes.data, bytes.size_bytes, &read));
    assert_int_equal(read.given.wall_ms, WALL_MS);
    assert_int_equal(read.given.boottime_ms, BOOTTIME_MS);
    assert_int_equal(read.age_ms, 40);
    assert_string_equal(read.answers, IN_EAST);
    buffer_finish(&bytes);
}

TEST(test_a_file_that_is_cut_short_repeats_nothing) {
    struct buffer bytes;
    buffer_init(&bytes, 0);
    routes_encode(&record, &bytes);
    for (size_t size = bytes.size_bytes; size-- > 0;) {
        struct routes_record read;
        bytes.data[size] = '\0';
        assert_true(!routes_decode(bytes.data, size, &read) ||
                    routes_why_withheld(&read, &record.given, IN_EAST) != NULL);
        assert_false(routes_decode(bytes.data, bytes.size_bytes, &read)); /* zeros at its end */
    }
    buffer_finish(&bytes);
}

TEST(test_when_answers_are_repeated) {
    static const struct {
        struct routes_time started;
        const char *logged, *why; /* NULL: they are repeated */
    } rows[] = {
        {{WALL_MS + 59999, BOOTTIME_MS + 59999}, IN_EAST, NULL},
        {{WALL_MS + 60000, BOOTTIME_MS + 60000}, IN_EAST, "a minute"},
        {{WALL_MS + 1000, BOOTTIME_MS + 1000}, IN_WEST, "other answers"},
        /* The wall clock was set back, by less and by more than the node was away. */
        {{WALL_MS + 1000, BOOTTIME_MS + 3600000}, IN_EAST, "a minute"},
        {{WALL_MS - 1, BOOTTIME_MS + 1000}, IN_EAST, "clock went back"},
        /* The machine has rebooted. */
        {{WALL_MS + 45000, 20000}, IN_EAST, NULL},
        {{WALL_MS + 3600000, 20000}, IN_EAST, "a minute"},
        {{WALL_MS + 1000, 70000}, IN_EAST, "a minute"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const char *why = routes_why_withheld(&record, &rows[i].started, rows[i].logged);
        if (rows[i].why == NULL ? why != NULL : why == NULL || strstr(why, rows[i].why) == NULL) {
            fail_msg("row %zu: %s", i, why == NULL ? "repeated" : why);
        }
    }
}

TEST(test_answers_tell_a_return_from_a_stay, SHOWN) {
    struct buffer before, after;
    buffer_init(&before, 0);
    buffer_init(&after, 0);
    routes_append_answers(group.state, &before);
    assert_non_null(strstr(before.data, " active=us-east-1 regions=us-east-1,us-west-2"));
    group.state->services[0].epoch += 2;
    routes_append_answers(group.state, &after);
    assert_string_not_equal(before.data, after.data);
    buffer_finish(&before);
    buffer_finish(&after);
}

TEST(test_a_view_from_the_disk, SHOWN) {
    static struct lease_facts leases[SERVICE_MAX] = {
        {.region = "us-east-1", .until_ms = INT64_MAX}};
    static struct facts facts;
    scene_facts(&group, 0, &facts);
    (void)TEXT_COPY(leases[0].service, group.state->spec.services[0].name);
    facts.leases = leases;
    facts.was_caught_up = false;
    facts.is_from_disk = true;
    facts.disk_age_ms = 12345;
    struct view *silent = view_build(&facts, NULL, NULL);
    facts.repeats_routes = true;
    struct view *repeating = view_build(&facts, NULL, NULL);
    assert_false(silent->has_state);
    assert_true(repeating->has_state);
    assert_int_equal(repeating->age_ms, 12345);
    assert_int_equal(repeating->services[0].lease_region, NONE_INDEX);
    view_release(silent);
    view_release(repeating);
}

TEST(test_a_change_waits_for_the_disk, SHOWN) {
    static struct facts facts;
    struct service *service = &group.state->services[0];
    scene_facts(&group, 0, &facts);
    struct view *earlier = view_build(&facts, NULL, NULL);
    service->active = spec_find_region(&group.state->spec, "us-west-2");
    service->epoch++;
    struct view *view = view_build(&facts, NULL, NULL);
    view_keep_routes(view, earlier);
    assert_true(view->has_state);
    assert_string_equal(view->regions[view->services[0].active], "us-east-1");
    assert_int_equal(view->services[0].epoch, service->epoch - 1);
    view_keep_routes(view, NULL);
    assert_false(view->has_state);
    assert_false(view->caught_up);
    view_release(earlier);
    view_release(view);
}
