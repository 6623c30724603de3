/* A snapshot that is taken in the middle of a move keeps all that the move's rules need. */
#include "codec/state_codec.h"
#include "play.h"
#include "../same.h"

/* The group goes on with the state that was read back. */
static void restore(struct group *group) {
    struct state *read = malloc(sizeof *read);
    struct buffer bytes;
    assert_non_null(read);
    buffer_init(&bytes, 0);
    assert_int_equal(codec_encode_state(group->state, &bytes, NULL), ERROR_OK);
    assert_int_equal(codec_decode_state(bytes.data, bytes.size_bytes, read, NULL), ERROR_OK);
    assert_same(&read->services[0], group_service(group), sizeof read->services[0]);
    assert_same(read->runs, group->state->runs, sizeof read->runs);
    *group->state = *read;
    buffer_finish(&bytes);
    free(read);
}

TEST(test_a_ruling_and_the_undo_that_follows_it_come_back, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_RUNBOOK);
    play_failover(group);
    play_until(group, STEP_DNS);
    play_vote(group, EAST, OPINION_UP);
    play_kill(group, WEST);
    assert_false(play_lead(group, 2));
    const struct service *service = group_service(group);
    assert_true(service->ruling.turn_ms != 0 && service->ruling.regions[WEST].due_ms != 0);
    assert_int_not_equal(service->unfenced, 0);
    restore(group);
    assert_true(play_lead(group, 5 * CONFIRM_S));
    assert_true(play_begin_run(group)->never_asks);
    assert_true(service->fruitless_ms[0] != 0 && service->execution.has_untouched_zones);
    restore(group);
    play_assert_arrives(group, EAST);
}
