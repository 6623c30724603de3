/* What became of a request: nothing but reading says it. Lost replies, late requests, changes that
 * are forgotten or foreign, burns, and debts. */
#include "executor_test.h"

static void expect_outcome(struct scene *scene, enum step_phase outcome) {
    assert_int_equal(scene_proposal(scene, COMMAND_OUTCOME)->command.step.outcome, outcome);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, outcome);
}

/* The reply is lost, and a look is due. */
static struct played_request *lose_reply(struct scene *scene, bool landed) {
    struct played_request *sent = bring_to_sent(scene);
    if (landed) {
        assert_true(scene_land(scene, sent));
    }
    scene_reply(scene, sent, DRIVER_REPLY_UNKNOWN, "time-out");
    pass_back_off(scene);
    return scene_read(scene);
}

TEST(test_lost_reply_touch_accepted_done, PLAYED) {
    struct scene *scene = *state;
    struct played_request *read = lose_reply(scene, true);
    assert_string_equal(read->change_id, "");
    scene_answer(scene, read);
    /* Nothing proves it durable: the fence is written again as it is, for a change to ask about. */
    struct played_request *touch = scene_send(scene);
    assert_string_equal(touch->fence_before, MOVED_FENCE);
    assert_string_equal(touch->fence_after, MOVED_FENCE);
    assert_false(touch->has_state);
    scene_accept(scene, touch);
    assert_string_equal(scene_proposal(scene, COMMAND_ACCEPTED)->command.step.change_id, "C1");
    scene_commit(scene, COMMAND_ACCEPTED);
    pass_wait(scene);
    assert_string_equal(scene_trouble(scene, "nocturnal", DNS), "");
    assert_string_equal(scene_read(scene)->change_id, "C1");
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    expect_outcome(scene, STEP_DONE);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
}

/* Until a read succeeds, nobody knows where the users are, and the API may return only briefly. */
TEST(test_no_back_off_follows_a_read_that_timed_out, PLAYED) {
    struct scene *scene = *state;
    struct played_request *read = lose_reply(scene, true);
    scene_pass_ms(scene, 15000);
    scene_fail_read(scene, read, ERROR_TIMEOUT, "time-out");
    scene_turn(scene);
    scene_fail_read(scene, scene_read(scene), ERROR_IO, "refused");
    scene_turn(scene);
    assert_true(scene_is_quiet(scene));
}

/* Attempt 2 is refused because attempt 1 arrives late: one effect, and done. */
TEST(test_a_late_request_lands_instead, PLAYED) {
    struct scene *scene = *state;
    struct played_request late = *bring_to_sent(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "time-out");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_ATTEMPT);
    assert_true(scene_land(scene, &late));
    assert_false(scene_land(scene, scene_send(scene)));
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_REFUSED, "not as expected");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    scene_accept(scene, scene_send(scene)); /* the touch */
    scene_settle(scene, 10);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_DONE);
    assert_int_equal(scene_step(scene, 0, DNS)->attempts, 2);
    assert_int_equal(the_target(scene)->landed, 2); /* the one, and the touch */
    assert_false(scene_land(scene, &late));
}

TEST(test_an_accepted_change_is_forgotten, PLAYED) {
    struct scene *scene = *state;
    struct played_request *sent = bring_to_sent(scene);
    struct played_target before = *the_target(scene);
    scene_accept(scene, sent);
    scene_commit(scene, COMMAND_ACCEPTED);
    pass_wait(scene);
    *the_target(scene) = before;
    scene_set_sync(scene, TARGET_NO_SUCH_CHANGE);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(scene_proposal(scene, COMMAND_ATTEMPT)->command.step.attempt, 2);
    scene_settle(scene, 20);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_DONE);
    assert_string_equal(the_target(scene)->fence, MOVED_FENCE);
}

TEST(test_an_accepted_change_that_nobody_knows_is_touched, PLAYED) {
    struct scene *scene = *state;
    scene_accept(scene, bring_to_sent(scene));
    scene_commit(scene, COMMAND_ACCEPTED);
    pass_wait(scene);
    scene_set_sync(scene, TARGET_NO_SUCH_CHANGE);
    scene_answer(scene, scene_read(scene));
    scene_accept(scene, scene_send(scene));
    assert_string_equal(scene_proposal(scene, COMMAND_ACCEPTED)->command.step.change_id, "C1");
    scene_settle(scene, 10);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_DONE);
}

/* ... as far as the burn, which goes from what is there, and touches no record. */
static struct played_request *bring_to_burn(struct scene *scene) {
    struct played_request *read = lose_reply(scene, false);
    scene_set_address(the_target(scene), "192.0.2.77");
    scene_answer(scene, read);
    scene_commit(scene, COMMAND_CLOSING);
    scene_answer(scene, scene_read(scene));
    struct played_request *burn = scene_send(scene);
    assert_string_equal(burn->fence_before, ADOPTED_FENCE);
    assert_string_equal(burn->fence_after, BURNT_FENCE);
    assert_false(burn->has_state);
    return burn;
}

TEST(test_a_foreign_change_is_closed_burnt_refused, PLAYED) {
    struct scene *scene = *state;
    struct played_request late = *bring_to_sent(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "time-out");
    scene_set_address(the_target(scene), "192.0.2.77");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    assert_non_null(
        strstr(scene_proposal(scene, COMMAND_CLOSING)->command.step.detail.whole, "somebody else"));
    scene_commit(scene, COMMAND_CLOSING);
    scene_answer(scene, scene_read(scene));
    scene_accept(scene, scene_send(scene));
    assert_true(scene_is_quiet(scene)); /* the burn's reply proves nothing yet */
    pass_wait(scene);
    assert_string_equal(scene_read(scene)->change_id, "C0");
    scene_answer(scene, scene_read(scene)); /* PENDING */
    pass_wait(scene);
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    expect_outcome(scene, STEP_REFUSED);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_HALF_MOVED);
    assert_false(scene_land(scene, &late));
    /* Also if somebody undoes the foreign change: the fence has gone on. */
    scene_set_address(the_target(scene), "192.0.2.1");
    assert_false(scene_land(scene, &late));
}

TEST(test_a_burn_whose_reply_is_lost, PLAYED) {
    struct scene *scene = *state;
    struct played_request *burn = bring_to_burn(scene);
    assert_true(scene_land(scene, burn));
    scene_reply(scene, burn, DRIVER_REPLY_UNKNOWN, "");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    struct played_request *touch = scene_send(scene);
    assert_string_equal(touch->fence_before, BURNT_FENCE);
    assert_string_equal(touch->fence_after, BURNT_FENCE);
    scene_accept(scene, touch);
    pass_wait(scene);
    assert_string_equal(scene_read(scene)->change_id, "C1");
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    expect_outcome(scene, STEP_REFUSED);
}

TEST(test_a_burn_that_is_forgotten_is_sent_again, PLAYED) {
    struct scene *scene = *state;
    struct played_request *burn = bring_to_burn(scene);
    struct played_target before = *the_target(scene);
    scene_accept(scene, burn);
    *the_target(scene) = before;
    scene_set_sync(scene, TARGET_NO_SUCH_CHANGE);
    pass_wait(scene);
    scene_answer(scene, scene_read(scene));
    assert_string_equal(scene_send(scene)->fence_after, BURNT_FENCE);
    scene_settle(scene, 10);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_REFUSED);
}

/* The attempt wins the race against its burn: done, not refused. */
TEST(test_the_late_request_beats_the_burn, PLAYED) {
    struct scene *scene = *state;
    struct played_request late = *bring_to_sent(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "time-out");
    scene_set_address(the_target(scene), "192.0.2.77");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_CLOSING);
    scene_answer(scene, scene_read(scene));
    scene_set_address(the_target(scene), "192.0.2.1"); /* the foreign change is undone */
    assert_true(scene_land(scene, &late));
    assert_false(scene_land(scene, scene_send(scene)));
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_REFUSED, "not as expected");
    pass_back_off(scene);
    scene_answer(scene, scene_read(scene));
    assert_string_equal(scene_send(scene)->fence_after, MOVED_FENCE);
    scene_accept(scene, scene_send(scene));
    pass_wait(scene);
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    expect_outcome(scene, STEP_DONE);
}

TEST(test_the_fence_is_gone, PLAYED) {
    struct scene *scene = *state;
    struct played_request *read = lose_reply(scene, false);
    the_target(scene)->fence_present = false;
    scene_answer(scene, read);
    expect_outcome(scene, STEP_UNKNOWN);
    assert_int_equal(scene->sends, 1);
    assert_false(scene->group.state->halted);
}

TEST(test_a_later_incarnations_fence_takes_the_service, PLAYED) {
    struct scene *scene = *state;
    struct played_request *read = lose_reply(scene, false);
    (void)TEXT_COPY(the_target(scene)->fence, "prod/nocturnal/6.1/0");
    scene_answer(scene, read);
    expect_outcome(scene, STEP_UNKNOWN);
    assert_int_equal(scene->group.state->services[0].successor, 6);
    assert_string_equal(the_target(scene)->fence, "prod/nocturnal/6.1/0");
}

/* What can't be read says nothing, however clear the error is. */
TEST(test_a_failing_read_decides_nothing, PLAYED) {
    struct scene *scene = *state;
    struct played_request *read = lose_reply(scene, true);
    static const enum error_code codes[] = {ERROR_NOT_FOUND, ERROR_CONFLICT, ERROR_DENIED,
                                            ERROR_UNAVAILABLE, ERROR_TIMEOUT};
    for (size_t i = 0; i < ARRAY_LENGTH(codes); i++) {
        scene_fail_read(scene, read, codes[i], "can't read it");
        assert_true(scene_is_quiet(scene));
        assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_ATTEMPTED);
        pass_back_off(scene);
        read = scene_read(scene);
    }
    scene_settle(scene, 20);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_DONE);
}

/* It is gone, and the fence with it: nobody can know what landed, and nobody waits for it. */
TEST(test_a_zone_that_is_gone, PLAYED) {
    struct scene *scene = *state;
    struct played_request *read = lose_reply(scene, true);
    while (scene_step(scene, 0, DNS)->phase == STEP_ATTEMPTED) {
        scene_fail_read(scene, read, ERROR_NOT_FOUND, "NoSuchHostedZone");
        if (scene->proposal_count > 0) {
            scene_commit(scene, COMMAND_OUTCOME);
        } else {
            pass_back_off(scene);
            read = scene_read(scene);
        }
    }
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_UNKNOWN);
    assert_string_equal(scene_step(scene, 0, DNS)->detail.whole, "NoSuchHostedZone");
    assert_int_equal(group_execution(&scene->group)->result, RESULT_HALF_MOVED);
}

/* The same would be refused for ever: the step is closed and burnt, in the target's words. */
TEST(test_a_change_that_is_refused_for_good, PLAYED) {
    struct scene *scene = *state;
    bring_to_intended(scene);
    scene->refuses_for_good = true;
    for (unsigned i = 0; scene_step(scene, 0, DNS)->phase != STEP_CLOSING; i++) {
        assert_true(i < 10);
        scene_commit(scene, COMMAND_ATTEMPT);
        scene_reply(scene, scene_send(scene), DRIVER_REPLY_REFUSED, "InvalidInput");
        pass_back_off(scene);
        scene_answer(scene, scene_read(scene));
        if (scene->proposals[0]->command.kind == COMMAND_CLOSING) {
            scene_commit(scene, COMMAND_CLOSING);
        }
    }
    scene_settle(scene, 20);
    assert_int_equal(scene_step(scene, 0, DNS)->phase, STEP_REFUSED);
    assert_string_equal(scene_step(scene, 0, DNS)->detail.whole, "InvalidInput");
    assert_string_equal(the_target(scene)->fence, BURNT_FENCE);
}

/* A new leader knows nothing but the log: it reads, and comes to the same end. */
TEST(test_a_new_leader_goes_on) {
    static const enum command_kind kinds[] = {COMMAND_SWITCH, COMMAND_INTENT, COMMAND_ATTEMPT,
                                              COMMAND_ACCEPTED, COMMAND_OUTCOME};
    struct played_proposal *unheard = NULL;
    for (size_t last = 0; last < ARRAY_LENGTH(kinds); last++) {
        static struct scene scene;
        scene_open(&scene);
        scene_move(&scene, 0);
        for (size_t i = 0; i <= last; i++) {
            while (scene.proposal_count == 0) {
                scene_turn(&scene);
                if (scene.request_count == 0) {
                    scene_pass_ms(&scene, 250);
                } else if (scene.requests[0]->is_send) {
                    scene_accept(&scene, scene_send(&scene));
                    scene_set_sync(&scene, TARGET_INSYNC);
                } else {
                    scene_answer(&scene, scene_read(&scene));
                }
            }
            /* Applied, but the old leader is gone before it hears of the last one. */
            struct played_proposal *proposal = scene_proposal(&scene, kinds[i]);
            scene_apply(&scene, proposal);
            assert_int_equal(proposal->answer, CORE_OK);
            if (i < last) {
                scene_tell(&scene, proposal, ERROR_OK);
            }
            unheard = proposal;
        }
        assert_int_equal(group_leader(&scene.group, 3), CORE_OK);
        executor_lead(scene.executor, false, scene.group.term - 1);
        executor_lead(scene.executor, true, scene.group.term);
        scene_tell(&scene, unheard, ERROR_UNKNOWN);
        scene_settle(&scene, 40);
        assert_int_equal(group_execution(&scene.group)->result, RESULT_DONE);
        assert_string_equal(the_target(&scene)->fence, MOVED_FENCE);
        scene_close(&scene);
    }
}

/* A burn by the leader before is there, and the attempt's own change is in sync: that proves
 * nothing of the burn. */
TEST(test_another_leaders_burn_must_be_proved, PLAYED) {
    struct scene *scene = *state;
    struct played_request *sent = bring_to_sent(scene);
    struct played_target before = *the_target(scene);
    scene_accept(scene, sent);
    scene_commit(scene, COMMAND_ACCEPTED);
    pass_wait(scene);
    *the_target(scene) = before;
    scene_set_address(the_target(scene), "192.0.2.77");
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_CLOSING);
    scene_answer(scene, scene_read(scene));
    struct played_request *burn = scene_send(scene);
    assert_string_equal(burn->fence_after, BURNT_FENCE);
    assert_true(scene_land(scene, burn));
    assert_int_equal(group_leader(&scene->group, 3), CORE_OK);
    executor_lead(scene->executor, false, scene->group.term - 1);
    executor_lead(scene->executor, true, scene->group.term);
    scene_reply(scene, burn, DRIVER_REPLY_ACCEPTED, "");
    assert_string_equal(scene_read(scene)->change_id, "C0");
    scene_answer(scene, scene_read(scene));
    assert_string_equal(scene_send(scene)->fence_before, BURNT_FENCE); /* touched, not believed */
    assert_string_equal(scene_send(scene)->fence_after, BURNT_FENCE);
    scene_accept(scene, scene_send(scene));
    scene_set_sync(scene, TARGET_INSYNC);
    pass_wait(scene);
    scene_answer(scene, scene_read(scene));
    expect_outcome(scene, STEP_REFUSED);
}

/* --- debts --- */

/* A move back to the east, whose plan settles the debt first. */
static void move_back(struct scene *scene) {
    assert_int_equal(group_move(&scene->group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(scene_step(scene, 0, 0)->kind, STEP_SETTLE);
    scene_turn(scene);
}

static void bring_to_debt(struct scene *scene) {
    bring_to_sent(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "time-out");
    assert_int_equal(group_choice(&scene->group, COMMAND_RELEASE, "dns"), CORE_OK);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_RELEASED);
    assert_int_equal(group_service(&scene->group)->debt_count, 1);
    scene_settle(scene, 2);
    assert_true(scene_is_quiet(scene));
}

TEST(test_a_debt_is_burnt_before_the_next_move, PLAYED) {
    struct scene *scene = *state;
    bring_to_debt(scene);
    move_back(scene);
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_CLOSING);
    scene_answer(scene, scene_read(scene));
    struct played_request *burn = scene_send(scene);
    assert_string_equal(burn->fence_before, ADOPTED_FENCE);
    assert_string_equal(burn->fence_after, BURNT_FENCE);
    assert_int_equal(group_service(&scene->group)->active, WEST); /* not before it is settled */
    scene_accept(scene, burn);
    pass_wait(scene);
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(scene_proposal(scene, COMMAND_OUTCOME)->command.step.outcome, STEP_DONE);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(group_service(&scene->group)->debt_count, 0);
    scene_settle(scene, 30);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_string_equal(the_target(scene)->fence, "prod/nocturnal/5.3/2");
}

/* The released request arrives after all, before the burn: that settles it as well. */
TEST(test_a_debt_that_lands_is_settled, PLAYED) {
    struct scene *scene = *state;
    struct played_request late = *bring_to_sent(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "time-out");
    assert_int_equal(group_choice(&scene->group, COMMAND_RELEASE, "dns"), CORE_OK);
    move_back(scene);
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_CLOSING);
    assert_true(scene_land(scene, &late));
    scene_settle(scene, 40);
    assert_int_equal(group_service(&scene->group)->debt_count, 0);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_string_equal(the_target(scene)->fence, "prod/nocturnal/5.3/2");
    assert_false(scene_land(scene, &late));
}

TEST(test_a_debt_waits_for_a_dead_provider, PLAYED) {
    struct scene *scene = *state;
    bring_to_debt(scene);
    move_back(scene);
    the_target(scene)->dead = true;
    scene_settle(scene, 20);
    assert_int_equal(scene_step(scene, 0, 0)->phase, STEP_WAITING);
    assert_string_equal(scene_trouble(scene, "nocturnal", 0), "nobody answers");
    the_target(scene)->dead = false;
    scene_settle(scene, 80);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
}

/* A name server may write the fence, and silently skip a record of the same update. */
TEST(test_an_own_zone_is_compared_when_its_fence_shows, PLAYED) {
    struct scene *scene = *state;
    struct spec_zone *zone = &scene->group.state->spec.services[0].zones[0];
    (void)TEXT_COPY(zone->server, "10.2.0.53:53");
    scene_accept(scene, bring_to_sent(scene));
    scene_commit(scene, COMMAND_ACCEPTED);
    pass_wait(scene);
    scene_set_address(the_target(scene), "192.0.2.1");
    scene_set_sync(scene, TARGET_INSYNC);
    scene_answer(scene, scene_read(scene));
    expect_outcome(scene, STEP_DONE);
    assert_non_null(strstr(scene_step(scene, 0, DNS)->detail.whole, "its records differ"));
    assert_int_equal(scene_step(scene, 0, DNS)->cause, STEP_CAUSE_SKIPPED);
}
