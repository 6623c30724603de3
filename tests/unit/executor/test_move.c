/* A whole move, an adoption, and what keeps a step from starting, entry by entry. */
#include "executor_test.h"

TEST(test_a_move_step_by_step, PLAYED) {
    struct scene *scene = *state;
    scene_move(scene, 0);
    scene_turn(scene);
    const struct command_step *fields = &scene_proposal(scene, COMMAND_SWITCH)->command.step;
    assert_int_equal(fields->service, 0);
    assert_int_equal(fields->epoch, 2);
    assert_int_equal(fields->step, SWITCH);
    scene_turn(scene); /* under way: not proposed again */
    assert_int_equal(scene->proposal_count, 1);
    assert_int_equal(scene->request_count, 0);
    scene_commit(scene, COMMAND_SWITCH);
    assert_int_equal(group_service(&scene->group)->active, WEST);

    assert_string_equal(scene_read(scene)->change_id, "");
    scene_answer(scene, scene_read(scene));
    fields = &scene_proposal(scene, COMMAND_INTENT)->command.step;
    assert_int_equal(fields->step, DNS);
    assert_string_equal(fields->fence, ADOPTED_FENCE);
    const struct blob *there = &the_target(scene)->state;
    assert_int_equal(fields->before.size_bytes, there->size_bytes);
    assert_memory_equal(fields->before.bytes, there->bytes, there->size_bytes);
    assert_non_null(strstr(fields->detail.whole, "192.0.2.2"));
    assert_int_equal(scene->sends, 0);
    scene_commit(scene, COMMAND_INTENT);

    assert_int_equal(scene_proposal(scene, COMMAND_ATTEMPT)->command.step.attempt, 1);
    assert_int_equal(scene->sends, 0);
    uint64_t proposed_ms = scene->group.now_ms;
    scene_pass_ms(scene, 40);
    scene_commit(scene, COMMAND_ATTEMPT);

    const struct played_request *sent = scene_send(scene);
    assert_true(sent->expects_fence);
    assert_string_equal(sent->fence_before, ADOPTED_FENCE);
    assert_string_equal(sent->fence_after, MOVED_FENCE);
    assert_string_equal(sent->comment, "nocturnal/5.2/1");
    assert_true(sent->deadline_ms == proposed_ms + 5000);
    assert_int_equal(sent->state_before.size_bytes, there->size_bytes);
    assert_memory_equal(sent->state_before.bytes, there->bytes, there->size_bytes);
    scene_accept(scene, scene_send(scene));
    struct played_target west = {0};
    scene_set_address(&west, "192.0.2.2");
    assert_memory_equal(there->bytes, west.state.bytes, west.state.size_bytes);

    fields = &scene_proposal(scene, COMMAND_ACCEPTED)->command.step;
    assert_int_equal(fields->attempt, 1);
    assert_string_equal(fields->change_id, "C0");
    scene_commit(scene, COMMAND_ACCEPTED);
    pass_wait(scene);
    assert_string_equal(scene_read(scene)->change_id, "C0");
    scene_answer(scene, scene_read(scene)); /* PENDING */
    assert_true(scene_is_quiet(scene));
    scene_pass_ms(scene, 249);
    scene_turn(scene);
    assert_true(scene_is_quiet(scene));
    scene_pass_ms(scene, 1);
    scene_turn(scene);
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    fields = &scene_proposal(scene, COMMAND_OUTCOME)->command.step;
    assert_int_equal(fields->outcome, STEP_DONE);
    assert_string_equal(fields->fence, MOVED_FENCE);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_int_equal(the_target(scene)->landed, 1);
    assert_int_equal(scene->sends, 1);
}

/* A zone's change is asked about again after as long as was waited so far, and each 8 s at last. */
TEST(test_questions_become_rare, PLAYED) {
    static const uint32_t waits_ms[] = {250, 250, 500, 1000, 2000, 4000, 8000, 8000};
    struct scene *scene = *state;
    scene_accept(scene, bring_to_sent(scene));
    scene_commit(scene, COMMAND_ACCEPTED);
    for (size_t i = 0; i < ARRAY_LENGTH(waits_ms); i++) {
        scene_pass_ms(scene, waits_ms[i] - 1);
        scene_turn(scene);
        assert_true(scene_is_quiet(scene));
        scene_pass_ms(scene, 1);
        scene_turn(scene);
        scene_answer(scene, scene_read(scene)); /* PENDING */
    }
    scene_set_sync(scene, TARGET_INSYNC);
    scene_pass_ms(scene, 8000);
    scene_settle(scene, 20);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_DONE);
}

/* Nothing open: no timer runs, the loop ends by itself. */
TEST(test_without_work_nothing_runs, PLAYED) {
    struct scene *scene = *state;
    executor_poke(scene->executor);
    assert_int_equal(uv_run(&scene->loop, UV_RUN_DEFAULT), 0);
    assert_true(scene_is_quiet(scene));
    scene_move(scene, 0);
    scene_settle(scene, 40);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_int_equal(uv_run(&scene->loop, UV_RUN_DEFAULT), 0);
    assert_true(scene_is_quiet(scene));
}

/* While something is open it looks again by itself, also if nobody pokes it. */
TEST(test_it_looks_again_by_itself, PLAYED) {
    struct scene *scene = *state;
    bring_to_sent(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "");
    assert_true(scene_is_quiet(scene));
    scene_pass_ms(scene, 8000);
    while (scene->request_count == 0) {
        assert_int_not_equal(uv_run(&scene->loop, UV_RUN_ONCE), 0);
    }
    (void)scene_read(scene);
}

TEST(test_an_adoption) {
    static struct scene scene;
    scene_open_bare(&scene);
    assert_int_equal(group_move(&scene.group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    scene_turn(&scene);
    scene_answer(&scene, scene_read(&scene));
    const struct command_step *fields = &scene_proposal(&scene, COMMAND_INTENT)->command.step;
    assert_string_equal(fields->fence, "");
    assert_int_equal(fields->before.size_bytes, 0);
    scene_commit(&scene, COMMAND_INTENT);
    scene_commit(&scene, COMMAND_ATTEMPT);
    assert_false(scene_send(&scene)->expects_fence);
    assert_false(scene_send(&scene)->has_state);
    assert_string_equal(scene_send(&scene)->fence_after, ADOPTED_FENCE);
    scene_accept(&scene, scene_send(&scene));
    scene_settle(&scene, 20);
    assert_int_equal(group_execution(&scene.group)->result, RESULT_DONE);
    assert_true(group_service(&scene.group)->adopted);
    scene_close(&scene);
}

TEST(test_an_adoption_must_be_true) {
    static struct scene scene;
    scene_open_bare(&scene);
    scene_set_address(&scene.targets[0], "192.0.2.2");
    assert_int_equal(group_move(&scene.group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    scene_turn(&scene);
    scene_answer(&scene, scene_read(&scene));
    const struct command_step *fields = &scene_proposal(&scene, COMMAND_OUTCOME)->command.step;
    assert_int_equal(fields->outcome, STEP_REFUSED);
    assert_non_null(strstr(fields->detail.whole, "doesn't point to us-east-1"));
    scene_commit(&scene, COMMAND_OUTCOME);
    assert_int_equal(group_execution(&scene.group)->result, RESULT_STOPPED);
    assert_false(group_service(&scene.group)->adopted);
    assert_int_equal(scene.sends, 0);
    scene_close(&scene);
}

static enum step_phase adopt_with_records_in_the_west(struct scene *scene, const char *fence) {
    scene_set_address(the_target(scene), "192.0.2.2");
    the_target(scene)->fence_present = fence != NULL;
    (void)TEXT_COPY(the_target(scene)->fence, fence == NULL ? "" : fence);
    scene_act(scene, EXECUTION_ADOPT);
    scene_settle(scene, 20);
    return scene_step(scene, 0, 0)->phase;
}

/* Where the service is, is known: a repair writes the records then. */
TEST(test_a_lost_fence_comes_back, PLAYED) {
    struct scene *scene = *state;
    assert_int_equal(adopt_with_records_in_the_west(scene, NULL), STEP_DONE);
    scene_act(scene, EXECUTION_REPAIR);
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_non_null(strstr((const char *)the_target(scene)->state.bytes, "192.0.2.1"));
}

/* The zone has seen an epoch that the group has forgotten: the records are right, not the group. */
TEST(test_an_adoption_by_a_group_from_a_copy, PLAYED) {
    struct scene *scene = *state;
    scene->group.state->services[0].epoch = 9; /* an adoption goes above what the targets know */
    assert_int_equal(adopt_with_records_in_the_west(scene, "prod/nocturnal/5.9/1"), STEP_REFUSED);
    assert_non_null(strstr(scene_step(scene, 0, 0)->detail.whole, "doesn't point to us-east-1"));
}

TEST(test_a_release, PLAYED) {
    struct scene *scene = *state;
    struct blob there = the_target(scene)->state;
    scene_act(scene, EXECUTION_RELEASE);
    scene_turn(scene);
    scene_answer(scene, scene_read(scene));
    const struct command_step *fields = &scene_proposal(scene, COMMAND_INTENT)->command.step;
    assert_string_equal(fields->fence, ADOPTED_FENCE);
    assert_int_equal(fields->before.size_bytes, 0);
    scene_commit(scene, COMMAND_INTENT);
    scene_commit(scene, COMMAND_ATTEMPT);
    assert_true(scene_send(scene)->expects_fence);
    assert_false(scene_send(scene)->leaves_fence || scene_send(scene)->has_state);
    /* The reply is lost: it is asked for, and found gone. */
    assert_true(scene_land(scene, scene_send(scene)));
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    fields = &scene_proposal(scene, COMMAND_OUTCOME)->command.step;
    assert_int_equal(fields->outcome, STEP_DONE);
    assert_string_equal(fields->fence, "");
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_true(group_service(&scene->group)->released);
    assert_false(the_target(scene)->fence_present);
    assert_memory_equal(there.bytes, the_target(scene)->state.bytes, there.size_bytes);
    assert_int_equal(scene->sends, 1);
}

TEST(test_a_release_without_a_fence, PLAYED) {
    struct scene *scene = *state;
    the_target(scene)->fence_present = false;
    scene_act(scene, EXECUTION_RELEASE);
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_true(group_service(&scene->group)->released);
    assert_int_equal(scene->sends, 0);
}

/* Between the intent and the look, somebody has put one there: it isn't ours to delete. */
TEST(test_a_release_that_finds_a_new_fence, PLAYED) {
    struct scene *scene = *state;
    the_target(scene)->fence_present = false;
    scene_act(scene, EXECUTION_RELEASE);
    scene_turn(scene);
    scene_answer(scene, scene_read(scene));
    the_target(scene)->fence_present = true;
    (void)TEXT_COPY(the_target(scene)->fence, "somebody's");
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_STOPPED);
    assert_false(group_service(&scene->group)->released);
    assert_int_equal(scene->sends, 0);
}

TEST(test_a_repair, PLAYED) {
    struct scene *scene = *state;
    struct blob right = the_target(scene)->state;
    scene_set_address(the_target(scene), "198.51.100.7"); /* somebody's */
    scene_act(scene, EXECUTION_REPAIR);
    scene_turn(scene);
    scene_answer(scene, scene_read(scene));
    const struct command_step *fields = &scene_proposal(scene, COMMAND_INTENT)->command.step;
    assert_non_null(strstr(fields->detail.whole, "198.51.100.7"));
    scene_settle(scene, 40);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_int_equal(group_service(&scene->group)->active, EAST);
    assert_memory_equal(right.bytes, the_target(scene)->state.bytes, right.size_bytes);
    assert_string_equal(the_target(scene)->fence, "prod/nocturnal/5.2/0");
    assert_int_equal(scene->sends, 1);
}

/* What is found when reading for the intent, and in which words the step is refused. */
static void refused_at_intent(struct scene *scene, enum step_cause cause, const char *words) {
    const struct command_step *fields = &scene_proposal(scene, COMMAND_OUTCOME)->command.step;
    assert_int_equal(fields->outcome, STEP_REFUSED);
    assert_int_equal(fields->cause, cause);
    if (strstr(fields->detail.whole, words) == NULL) {
        fail_msg("'%s' doesn't say '%s'", fields->detail, words);
    }
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_HALF_MOVED);
    assert_int_equal(scene->sends, 0);
}

TEST(test_a_move_never_expects_no_fence, PLAYED) {
    struct scene *scene = *state;
    the_target(scene)->fence_present = false;
    begin_move(scene);
    scene_answer(scene, scene_read(scene));
    refused_at_intent(scene, STEP_CAUSE_NO_FENCE, "run noctuactl adopt nocturnal first");
}

TEST(test_another_groups_fence, PLAYED) {
    struct scene *scene = *state;
    (void)TEXT_COPY(the_target(scene)->fence, "staging/nocturnal/5.1/0");
    begin_move(scene);
    scene_answer(scene, scene_read(scene));
    refused_at_intent(scene, STEP_CAUSE_WRONG_FENCE, "another group's: staging/nocturnal/5.1/0");
}

TEST(test_a_group_whose_name_begins_alike, PLAYED) {
    struct scene *scene = *state;
    (void)TEXT_COPY(the_target(scene)->fence, "void(prod2/nocturnal/5.1/0)");
    begin_move(scene);
    scene_answer(scene, scene_read(scene));
    refused_at_intent(scene, STEP_CAUSE_WRONG_FENCE, "another group's");
}

TEST(test_a_record_that_is_not_there, PLAYED) {
    struct scene *scene = *state;
    begin_move(scene);
    scene_fail_read(scene, scene_read(scene), ERROR_NOT_FOUND, "record nocturnal.com A is missing");
    refused_at_intent(scene, STEP_CAUSE_NO_TARGET, "record nocturnal.com A is missing");
}

TEST(test_what_can_pass_ends_no_step, PLAYED) {
    static const enum error_code codes[] = {ERROR_NO_CREDENTIALS, ERROR_UNAVAILABLE, ERROR_TIMEOUT,
                                            ERROR_PROTOCOL, ERROR_NO_MEMORY};
    struct scene *scene = *state;
    begin_move(scene);
    for (size_t i = 0; i < ARRAY_LENGTH(codes); i++) {
        scene_fail_read(scene, scene_read(scene), codes[i], "not now");
        assert_true(scene_is_quiet(scene));
        pass_back_off(scene);
    }
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
}

TEST(test_a_burnt_fence_of_ours_is_a_start, PLAYED) {
    struct scene *scene = *state;
    (void)TEXT_COPY(the_target(scene)->fence, "void(prod/nocturnal/5.1/0)");
    begin_move(scene);
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_string_equal(the_target(scene)->fence, MOVED_FENCE);
}

/* The intent's age is by our own stopwatch since the TICK; without one it can't be young. */
TEST(test_the_age_of_the_evidence, PLAYED) {
    struct scene *scene = *state;
    scene_move(scene, 0);
    scene_turn(scene);
    assert_true(scene_proposal(scene, COMMAND_SWITCH)->command.step.begin_age_ms == TIME_MAX_MS);
    scene_tell(scene, scene->proposals[0], ERROR_UNKNOWN);
    scene->tick_proposed_ms = scene->group.now_ms;
    pass_back_off(scene);
    assert_true(scene_proposal(scene, COMMAND_SWITCH)->command.step.begin_age_ms == 8000);
    scene->tick_proposed_ms = scene->group.now_ms + 1; /* nonsense is not young either */
    scene_tell(scene, scene->proposals[0], ERROR_UNKNOWN);
    scene_pass_ms(scene, 0);
    scene->tick_proposed_ms = scene->group.now_ms + 100000;
    pass_back_off(scene);
    assert_true(scene_proposal(scene, COMMAND_SWITCH)->command.step.begin_age_ms == TIME_MAX_MS);
}

TEST(test_a_pause_acts_between_steps, PLAYED) {
    struct scene *scene = *state;
    begin_move(scene);
    struct played_request *read = scene_read(scene);
    assert_int_equal(group_override(&scene->group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    scene_answer(scene, read);
    struct played_proposal *intent = scene_proposal(scene, COMMAND_INTENT);
    scene_apply(scene, intent);
    assert_int_equal(intent->answer, CORE_PAUSED);
    scene_tell(scene, intent, ERROR_OK);
    pass_back_off(scene);
    assert_true(scene_is_quiet(scene));
    assert_non_null(strstr(scene_trouble(scene, "nocturnal", DNS), "pause"));
    struct command *resume = group_new(COMMAND_OVERRIDE_END);
    resume->override.kind = OVERRIDE_PAUSE;
    (void)TEXT_COPY(resume->override.service, "nocturnal");
    assert_int_equal(group_do(&scene->group, resume), CORE_OK);
    scene_settle(scene, 30);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
}

/* The outage's record takes the step's trouble as the reason why the move was held. */
TEST(test_an_entry_that_comes_too_late_leaves_the_targets_error, PLAYED) {
    struct scene *scene = *state;
    begin_move(scene);
    scene_fail_read(scene, scene_read(scene), ERROR_UNAVAILABLE, "AccessDenied");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    struct played_proposal *intent = scene_proposal(scene, COMMAND_INTENT);
    assert_int_equal(group_choice(&scene->group, COMMAND_CANCEL, ""), CORE_OK);
    scene_apply(scene, intent);
    assert_int_equal(intent->answer, CORE_NOT_OPEN);
    scene_tell(scene, intent, ERROR_OK);
    assert_string_equal(scene_trouble(scene, "nocturnal", DNS), "AccessDenied");
}

TEST(test_what_was_sent_goes_on_during_a_pause, PLAYED) {
    struct scene *scene = *state;
    struct played_request *sent = bring_to_sent(scene);
    assert_int_equal(group_override(&scene->group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    scene_accept(scene, sent);
    scene_settle(scene, 20);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
}
