/* The requests of early raises, at a platform that answers only when the test says so. */
#include "executor/early_raise.h"

#include "core/early_raise.h"
#include "http/client.h"
#include "play.h"
#include "readings/table.h"

#define REQUEST_COUNT (SERVICE_MAX * CAPACITY_MAX)

static struct state *committed;
static struct early_raiser *raiser;
static uint64_t now_ms = 1;
static struct {
    driver_send_cb on_sent;
    void *context;
} open_requests[REQUEST_COUNT];
static uint32_t open_count;

static void keep_request(struct driver *driver, const struct capacity_target *target,
                         enum capacity_aim aim, const char *eid, uint64_t deadline_ms,
                         driver_send_cb on_sent, void *context) {
    (void)driver, (void)target, (void)eid, (void)deadline_ms;
    assert_int_equal(aim, CAPACITY_RAISED);
    open_requests[open_count].on_sent = on_sent;
    open_requests[open_count++].context = context;
}

static const struct state *tell_state(void *context) {
    (void)context;
    return committed;
}

static uint64_t tell_time(void *context) {
    (void)context;
    return now_ms;
}

static struct readings readings;

static const char *trouble_in_west(void) {
    static struct marked_text words;
    words = readings_copies(&readings, committed, 0, 0, WEST).words;
    return words.whole;
}

/* Returns a group whose west is to be raised, and starts a raiser that leads. */
static struct group *begin(void) {
    static const struct capacity_ops capacity_ops = {.act = keep_request};
    static const struct driver_ops ops = {.capacity = &capacity_ops};
    static struct driver driver = {.ops = &ops};
    static const struct clock clock = {tell_time, tell_time, NULL};
    struct group *group = play_open(WITH_COPIES);
    struct spec_service *spec = &group->state->spec.services[0];
    struct poller_options options = {
        .clock = &clock, .readings = &readings, .proposer.state = tell_state};
    options.drivers[spec->capacity[0].kind] = &driver;
    spec->policy.prepare = PREPARE_SUSPECTED;
    spec->capacity[0].has_standby = true;
    spec->capacity[0].replicas = 12;
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 5));
    committed = group->state;
    assert_int_equal(early_raise_regions(committed, 0), BIT(WEST));
    readings_forget(&readings);
    service_row_copies(readings_row(&readings, committed, 0), 0, WEST)->facts.read_ms = 1;
    raiser = early_raiser_create(&options);
    poller_begin(POLLER(raiser), &(struct poller_schedule){.pace = POLL_WITH_REPORT});
    poller_lead(POLLER(raiser), true, 1);
    return group;
}

/* Lets a second pass, answers each request that the raiser sends, and returns their number. */
static uint32_t answer(enum driver_reply reply) {
    const struct driver_sent sent = {.reply = reply, .message = MARKED_OF("no")};
    now_ms += 1000;
    poller_run(POLLER(raiser));
    poller_on_applied(POLLER(raiser));
    uint32_t count = open_count;
    while (open_count > 0) {
        open_count--;
        open_requests[open_count].on_sent(open_requests[open_count].context, &sent);
    }
    return count;
}

static int end(void **context) {
    poller_close(POLLER(raiser));
    poller_destroy(POLLER(raiser));
    return play_teardown(context);
}

TEST(test_a_refused_request_is_repeated_ever_more_seldom, NULL, end) {
    uint32_t count = 0;
    (void)begin();
    for (int second = 0; second < 300; second++) {
        count += answer(DRIVER_REPLY_REFUSED);
    }
    assert_in_range(count, 10, 20);
    assert_string_equal(trouble_in_west(), "the early raise failed: no");
    now_ms += 30000;
    assert_int_equal(answer(DRIVER_REPLY_ACCEPTED), 1);
    assert_string_equal(trouble_in_west(), "");
    now_ms += 30000;
    assert_int_equal(answer(DRIVER_REPLY_ACCEPTED), 0);
}

TEST(test_only_the_leader_sends_and_only_while_no_override_forbids_it, NULL, end) {
    struct group *group = begin();
    poller_lead(POLLER(raiser), false, 2);
    assert_int_equal(answer(DRIVER_REPLY_REFUSED), 0);
    poller_lead(POLLER(raiser), true, 3);
    assert_int_equal(answer(DRIVER_REPLY_REFUSED), 1);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    now_ms += 30000;
    assert_int_equal(answer(DRIVER_REPLY_REFUSED), 0);
}

/* Moves need the same HTTP clients. */
TEST(test_many_services_leave_room_for_other_requests, NULL, end) {
    (void)begin();
    struct spec_service *spec = &committed->spec.services[0];
    for (; spec->capacity_count < CAPACITY_MAX; spec->capacity_count++) {
        spec->capacity[spec->capacity_count] = spec->capacity[0];
    }
    for (uint32_t s = 1; s < SERVICE_MAX; s++) {
        committed->spec.services[s] = *spec;
        committed->services[s] = committed->services[0];
        committed->services[s].suspect.index += s;
    }
    committed->spec.service_count = SERVICE_MAX;
    uint32_t total = 0;
    for (uint32_t count; (count = answer(DRIVER_REPLY_ACCEPTED)) > 0; total += count) {
        assert_in_range(count, 1, HTTP_CLIENT_CALL_MAX / 4);
    }
    assert_int_equal(total, REQUEST_COUNT);
}
