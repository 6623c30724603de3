/* What a node stores of its routing answers, and what its next process makes of that. The test
 * plays the replica and the file. */
#include "test.h"
#include "base/checksum.h"
#include "endpoints/routes.h"
#include "endpoints/restart.h"
#include "replica/background_file.h"
#include "replica/replica.h"

static struct state empty_state = {.feature_level = FEATURE_LEVEL_FLOOR};
static struct buffer stored;
static uint64_t now_ms, began_ms;
static bool has_quorum, is_damaged;

static uint64_t read_clock(void *context) {
    (void)context;
    return now_ms;
}

const struct state *replica_state(const struct replica *replica) {
    (void)replica;
    return &empty_state;
}

void replica_read_status(struct replica *replica, struct replica_status *ret) {
    (void)replica;
    *ret = (struct replica_status){0};
}

enum error_code replica_read_loaded(struct replica *replica, struct state **ret_state,
                                    struct error *error) {
    (void)replica, (void)error;
    *ret_state = NULL;
    return ERROR_OK;
}

static void facts_of(void *context, const struct state *state, struct facts *ret) {
    (void)context;
    *ret = (struct facts){.state = state,
                          .readings = &readings_none,
                          .now_ms = now_ms,
                          .wall_ms = now_ms,
                          .was_caught_up = has_quorum,
                          .is_damaged = is_damaged,
                          .quorum_contact_ms = has_quorum ? now_ms : 0};
}

static void applied_facts(void *context, struct facts *ret) {
    facts_of(context, &empty_state, ret);
}

enum error_code background_file_create(const char *directory, const char *name,
                                       struct buffer *content, struct background_file **ret_file,
                                       struct error *error) {
    (void)directory, (void)name, (void)error;
    buffer_append(content, stored.data == NULL ? "" : stored.data, stored.size_bytes);
    *ret_file = NULL;
    return ERROR_OK;
}

void background_file_replace(struct background_file *file, struct buffer *content) {
    (void)file;
    buffer_clear(&stored);
    buffer_append(&stored, content->data, content->size_bytes);
}

void background_file_destroy(struct background_file *file) {
    (void)file;
}

static struct restart *start(bool with_quorum) {
    static const struct clock clock = {.wall_ms = read_clock, .boottime_ms = read_clock};
    const struct restart_options options = {
        .clock = &clock, .facts = applied_facts, .disk_facts = facts_of};
    struct restart *restart = NULL;
    struct error error;
    began_ms = now_ms;
    has_quorum = with_quorum;
    assert_int_equal(restart_create(&options, &restart, &error), ERROR_OK);
    return restart;
}

/* Returns whether the endpoints give routing answers. */
static bool publish(struct restart *restart) {
    struct facts facts;
    restart_endpoint_facts(restart, began_ms, &facts);
    return restart_store_routes(restart, &facts) && facts_give_routes(&facts);
}

/* A node runs for 4 s, takes `ending_ms` to end, and starts again without a quorum. */
static bool repeats_after(uint64_t ending_ms, uint64_t off_ms) {
    buffer_init(&stored, 0);
    now_ms = 1000000;
    struct restart *restart = start(true);
    assert_true(publish(restart));
    now_ms += 4000;
    assert_true(publish(restart));
    now_ms += ending_ms;
    restart_store_last_routes(restart);
    restart_destroy(restart);
    now_ms += off_ms;
    restart = start(false);
    now_ms += ROUTES_ALONE_MS;
    bool repeats = publish(restart);
    is_damaged = true; /* a damaged state no longer follows the log */
    assert_false(publish(restart));
    is_damaged = false;
    restart_destroy(restart);
    buffer_finish(&stored);
    return repeats;
}

TEST(test_a_node_repeats_its_answers_for_a_minute) {
    assert_true(repeats_after(0, ROUTES_AWAY_MAX_MS - 1));
    assert_false(repeats_after(0, ROUTES_AWAY_MAX_MS));
}

/* A process may be stopped, or wait for its disk, after it has left the group. */
TEST(test_a_slow_end_counts_as_time_away) {
    assert_true(repeats_after(30000, 20000));
    assert_false(repeats_after(55000, 20000));
}

/* Lets a node with a quorum run and end at this feature level. */
static void run_at_level(uint32_t level) {
    buffer_init(&stored, 0);
    now_ms = 1000000;
    empty_state.feature_level = level;
    struct restart *restart = start(true);
    assert_true(publish(restart));
    restart_store_last_routes(restart);
    restart_destroy(restart);
    empty_state.feature_level = FEATURE_LEVEL_FLOOR;
}

/* The node may still go back to a version that can't read the checksum. */
TEST(test_nothing_is_stored_below_the_floor) {
    run_at_level(FEATURE_LEVEL_FLOOR - 1);
    assert_int_equal(stored.size_bytes, 0);
    buffer_finish(&stored);
}

TEST(test_a_file_gets_a_checksum_but_is_read_without_one) {
    run_at_level(FEATURE_LEVEL_FLOOR);
    size_t written_bytes = stored.size_bytes;
    assert_true(checksum_strip(stored.data, &stored.size_bytes));
    assert_true(stored.size_bytes < written_bytes);
    struct restart *restart = start(false);
    now_ms += ROUTES_ALONE_MS;
    assert_true(publish(restart));
    restart_destroy(restart);
    buffer_finish(&stored);
}
