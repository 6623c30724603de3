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

TEST(test_at_level_4_an_approved_undo_and_its_paused_run_come_back, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_RUNBOOK);
    group->state->feature_level = group->supports = 4;
    struct command *approval = group_new(COMMAND_APPROVE);
    play_failover_for_errors(group);
    play_vote(group, WEST, OPINION_UP);
    assert_int_equal(play_run_step(group, play_begin_run(group), RUN_STEP_STARTED), CORE_OK);
    group_service(group)->program.node_id = INT64_MAX; /* real ids are hashes of 63 bits */
    play_kill(group, WEST);
    approval->choice = (struct command_choice){
        .service = "nocturnal", .to = "us-east-1", .epoch = group_service(group)->epoch + 1};
    assert_int_equal(group_do(group, approval), CORE_OK);
    restore(group);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    const struct run *run = play_begin_run(group);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_true(run->of_undo && run->paused_wall_ms != 0 && group_execution(group)->is_counted);
    assert_true(group_service(group)->failed_start_ms[WEST] != 0);
    restore(group);
    play_lift(group, OVERRIDE_PAUSE, "");
    play_on(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

TEST(test_at_level_4_a_takeover_and_its_debt_come_back, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    group->state->feature_level = group->supports = 4;
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_on(group);
    play_order(group, EXECUTION_SWITCHOVER, NORTH);
    play_until_sent(group, STEP_DNS);
    play_failover(group);
    assert_int_equal(group_execution(group)->turn, TURN_TAKEOVER);
    assert_int_equal(move_users_region(group_service(group)), WEST);
    restore(group);
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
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
