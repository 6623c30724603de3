/* What a node stores of its routing answers, and what its next process makes of that. The test
 * plays the replica and the file. */
#include <stdlib.h>

#include "test.h"
#include "endpoints/routes.h"
#include "facts.h"
#include "replica/background_file.h"
#include "reporting.h"
#include "probing.h"
#include "restart.h"

static struct state empty_state;
static struct buffer stored;
static uint64_t now_ms;
static bool has_quorum;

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

void node_facts_of(struct noctuad *node, const struct state *state, struct facts *ret) {
    (void)node;
    *ret = (struct facts){.state = state,
                          .now_ms = now_ms,
                          .wall_ms = now_ms,
                          .was_caught_up = has_quorum,
                          .quorum_contact_ms = has_quorum ? now_ms : 0};
}

void node_facts(struct noctuad *node, struct facts *ret) {
    node_facts_of(node, &empty_state, ret);
}

bool node_report_by_disk(struct noctuad *node, const struct state *on_disk, struct report *ret) {
    (void)node, (void)on_disk, (void)ret;
    return false;
}

enum error_code background_file_create(const char *directory, const char *name,
                                       struct buffer *content, struct background_file **ret_file,
                                       struct error *error) {
    (void)directory, (void)name, (void)error;
    buffer_append_text(content, stored.data == NULL ? "" : stored.data);
    *ret_file = NULL;
    return ERROR_OK;
}

void background_file_replace(struct background_file *file, struct buffer *content) {
    (void)file;
    buffer_clear(&stored);
    buffer_append_text(&stored, content->data);
}

void background_file_destroy(struct background_file *file) {
    (void)file;
}

static struct noctuad *start(bool with_quorum) {
    static const struct clock clock = {.wall_ms = read_clock, .boottime_ms = read_clock};
    static struct known known;
    static struct noctuad node;
    struct error error;
    known = (struct known){0};
    static struct probing probing;
    node =
        (struct noctuad){.clock = &clock, .known = &known, .probing = &probing, .began_ms = now_ms};
    has_quorum = with_quorum;
    assert_int_equal(node_open_restart(&node, &error), ERROR_OK);
    return &node;
}

/* Returns whether the endpoints give routing answers. */
static bool publish(struct noctuad *node) {
    struct facts facts;
    node_endpoint_facts(node, &facts);
    return node_store_routes(node, &facts) && facts_give_routes(&facts);
}

/* A node runs for 4 s, takes `ending_ms` to end, and starts again without a quorum. */
static bool repeats_after(uint64_t ending_ms, uint64_t off_ms) {
    buffer_init(&stored, 0);
    now_ms = 1000000;
    struct noctuad *node = start(true);
    assert_true(publish(node));
    now_ms += 4000;
    assert_true(publish(node));
    now_ms += ending_ms;
    node_store_last_routes(node);
    node_close_restart(node);
    now_ms += off_ms;
    node = start(false);
    now_ms += ROUTES_ALONE_MS;
    bool repeats = publish(node);
    node_close_restart(node);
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
