/* Until when a request may leave. In front of what goes to a replica set the driver looks at all
 * its members, and those that hang take their time-outs. That time is the look's own: the log may
 * have taken its five seconds before, and an attempt that may be made only once must not be spent
 * without having been sent. What goes to a zone has no look, and no time for one. */
#include "executor_test.h"

#define LOG_MS UINT64_C(5000)
/* Seeds, members, those that only the config names; two for a connection; one to spare. */
#define LOOK_TIMEOUTS UINT64_C(6)

static struct mongo_facts facts;

static uint32_t place_of(const struct scene *scene, enum step_kind kind) {
    const struct execution *execution = group_execution(&scene->group);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == kind) {
            return i;
        }
    }
    fail_msg("no step %s", step_kind_text(kind));
    return 0;
}

/* A failover of a service with a replica set (forced, where that is the step), as far as the intent
 * of that step; its target is as the intent says. */
static void open_intended(struct scene *scene, enum step_kind kind, uint32_t timeout_ms) {
    struct group *group = &scene->group;
    scene_open(scene);
    facts = mongo_example();
    if (kind == STEP_FORCE) {
        mongo_lose_majority(&facts);
        group->dead = LOST;
    }
    (void)scene_add_set(scene, &facts);
    group->state->spec.services[0].mongo.timeout_ms = timeout_ms;
    for (uint32_t i = 0; i < scene->target_count; i++) {
        scene->targets[i].state = (struct blob){.size_bytes = 4, .bytes = "east"};
    }
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    const struct step *step = scene_step(scene, 0, place_of(scene, kind));
    while (step->phase == STEP_WAITING) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
    assert_int_equal(step->phase, STEP_INTENDED);
    scene_turn(scene);
}

static void expect_deadline(const struct played_request *request, uint64_t deadline_ms) {
    if (request->deadline_ms != deadline_ms) {
        fail_msg("until %llu, not %llu", (unsigned long long)request->deadline_ms,
                 (unsigned long long)deadline_ms);
    }
}

/* The log takes so long for ATTEMPT. The deadline counts from its proposal. */
static void expect_attempt(struct scene *scene, uint64_t log_ms, uint64_t look_ms) {
    struct played_proposal *attempt = scene_proposal(scene, COMMAND_ATTEMPT);
    uint64_t deadline_ms = scene->group.now_ms + LOG_MS + look_ms;
    scene_apply(scene, attempt);
    assert_int_equal(attempt->answer, CORE_OK);
    scene_pass_ms(scene, log_ms);
    scene_tell(scene, attempt, ERROR_OK);
    expect_deadline(scene_send(scene), deadline_ms);
}

static const uint32_t timeouts_ms[] = {1000, 3000};
static const uint64_t logs_ms[] = {0, 1700, LOG_MS};

static void expect_attempts(enum step_kind kind, uint64_t look_timeouts) {
    static struct scene scene;
    for (size_t i = 0; i < ARRAY_LENGTH(timeouts_ms); i++) {
        for (size_t j = 0; j < ARRAY_LENGTH(logs_ms); j++) {
            open_intended(&scene, kind, timeouts_ms[i]);
            expect_attempt(&scene, logs_ms[j], look_timeouts * timeouts_ms[i]);
            scene_close(&scene);
        }
    }
}

TEST(test_a_forced_config_after_a_look) {
    expect_attempts(STEP_FORCE, LOOK_TIMEOUTS);
}

TEST(test_a_config_after_a_look) {
    expect_attempts(STEP_PREFER, LOOK_TIMEOUTS);
}

/* The config is accepted, and the promotion behind it is sent. Two requests are open: the read of
 * the config, and the promotion. */
static void promote_behind_a_config(struct scene *scene) {
    open_intended(scene, STEP_PREFER, 1000);
    scene_commit(scene, COMMAND_ATTEMPT);
    scene_accept(scene, scene_send(scene));
    scene_commit(scene, COMMAND_ACCEPTED);
    scene_set_sync(scene, TARGET_INSYNC);
    scene_commit(scene, COMMAND_INTENT);
    scene_commit(scene, COMMAND_ATTEMPT);
    assert_int_equal(scene->request_count, 2);
}

TEST(test_no_thaw_spoils_a_handover) {
    static struct scene scene;
    promote_behind_a_config(&scene);
    scene_answer(&scene, scene_read(&scene));
    assert_int_equal(scene_proposal(&scene, COMMAND_OUTCOME)->command.step.outcome, STEP_DONE);
    assert_int_equal(scene_send(&scene)->aim, DATABASE_PROMOTED);
    assert_int_equal(scene.request_count, 1);
    scene_close(&scene);
}

TEST(test_freezes_are_renewed_in_time_but_not_for_ever) {
    static struct scene scene;
    open_intended(&scene, STEP_PROMOTE, 1000);
    scene.retry_ms = 2500;
    group_service(&scene.group)->execution.kind = EXECUTION_SWITCHOVER;
    scene.group.state->spec.services[0].policy.lease_ms = 0;
    scene_commit(&scene, COMMAND_ATTEMPT);
    for (uint32_t waited_ms = 0; waited_ms < 100000; waited_ms += scene.retry_ms) {
        assert_true(scene_send(&scene)->bars_takeover);
        scene_reply(&scene, scene_send(&scene), DRIVER_REPLY_REFUSED, "no step-down");
        scene_pass_ms(&scene, scene.retry_ms);
        scene_turn(&scene);
        scene_show(&scene, scene_read(&scene), false);
        scene_commit(&scene, COMMAND_ATTEMPT);
        assert_string_equal(scene_trouble(&scene, scene.group.state->services[0].name,
                                          place_of(&scene, STEP_PROMOTE)),
                            "no step-down");
    }
    assert_false(scene_send(&scene)->bars_takeover);
    scene_close(&scene);
}

/* The rows are a switchover with a lease, a failover, and an undo. */
TEST(test_a_takeover_is_not_barred_if_users_may_be_waiting_for_it) {
    static const struct {
        enum execution_kind kind;
        bool hands_over;
        uint32_t lease_ms;
    } table[] = {{EXECUTION_SWITCHOVER, false, 10000},
                 {EXECUTION_FAILOVER, false, 0},
                 {EXECUTION_FAILOVER, true, 0}};
    static struct scene scene;
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        open_intended(&scene, STEP_PROMOTE, 1000);
        group_service(&scene.group)->execution.kind = table[i].kind;
        group_service(&scene.group)->execution.hands_over = table[i].hands_over;
        scene.group.state->spec.services[0].policy.lease_ms = table[i].lease_ms;
        scene_commit(&scene, COMMAND_ATTEMPT);
        assert_false(scene_send(&scene)->bars_takeover);
        scene_close(&scene);
    }
}

TEST(test_a_refusal_is_forgotten_once_a_request_is_accepted) {
    static struct scene scene;
    open_intended(&scene, STEP_PROMOTE, 1000);
    scene.change_count = 1;
    scene_commit(&scene, COMMAND_ATTEMPT);
    for (int i = 0; i < 2; i++) {
        scene_reply(&scene, scene_send(&scene),
                    i == 0 ? DRIVER_REPLY_REFUSED : DRIVER_REPLY_ACCEPTED, "denied");
        scene_pass_ms(&scene, 8000);
        scene_turn(&scene);
        scene_show(&scene, scene_read(&scene), false);
        scene_commit(&scene, COMMAND_ATTEMPT);
    }
    assert_string_equal(
        scene_trouble(&scene, scene.group.state->services[0].name, place_of(&scene, STEP_PROMOTE)),
        "");
    scene_close(&scene);
}

/* Each failed handover has stopped the writes. In the pause, `status` keeps the reason. */
TEST(test_handovers_that_fail_become_rarer) {
    static const uint64_t pauses_ms[] = {10000, 20000, 40000, 40000};
    static struct scene scene;
    open_intended(&scene, STEP_PROMOTE, 1000);
    scene.asks_step_down = true;
    scene_commit(&scene, COMMAND_ATTEMPT);
    for (size_t i = 0; i < ARRAY_LENGTH(pauses_ms); i++) {
        assert_false(scene_send(&scene)->pauses_step_down);
        scene_reply(&scene, scene_send(&scene), DRIVER_REPLY_REFUSED, "no step-down");
        scene_pass_ms(&scene, pauses_ms[i] - 1);
        scene_turn(&scene);
        scene_show(&scene, scene_read(&scene), false);
        scene_commit(&scene, COMMAND_ATTEMPT);
        assert_true(scene_send(&scene)->pauses_step_down);
        scene_reply(&scene, scene_send(&scene), DRIVER_REPLY_REFUSED, "");
        assert_string_equal(scene_trouble(&scene, scene.group.state->services[0].name,
                                          place_of(&scene, STEP_PROMOTE)),
                            "no step-down");
        pass_back_off(&scene);
        scene_show(&scene, scene_read(&scene), false);
        scene_commit(&scene, COMMAND_ATTEMPT);
    }
    scene_close(&scene);
}

/* `prefer` ends once the members elsewhere may stand again: the set has no others to elect, should
 * the new region fail. A member that can't be told holds nothing up. */
TEST(test_the_others_are_unfrozen_behind_a_config) {
    static const enum driver_reply replies[] = {DRIVER_REPLY_ACCEPTED, DRIVER_REPLY_NOT_SENT};
    static struct scene scene;
    for (size_t i = 0; i < ARRAY_LENGTH(replies); i++) {
        promote_behind_a_config(&scene);
        scene_reply(&scene, scene.requests[1], DRIVER_REPLY_ACCEPTED, "");
        scene_show(&scene, scene.requests[1], true);
        scene_commit(&scene, COMMAND_OUTCOME);
        scene_commit(&scene, COMMAND_INTENT); /* of the write */
        scene_commit(&scene, COMMAND_ATTEMPT);
        scene_answer(&scene, scene_read(&scene));
        assert_int_equal(scene.proposal_count, 0);
        struct played_request *thaw = scene.requests[1];
        assert_int_equal(thaw->aim, DATABASE_UNFROZEN);
        expect_deadline(thaw, scene.group.now_ms + LOG_MS + LOOK_TIMEOUTS * 1000);
        scene_reply(&scene, thaw, replies[i], "");
        const struct command *outcome = &scene_proposal(&scene, COMMAND_OUTCOME)->command;
        assert_int_equal(outcome->step.outcome, STEP_DONE);
        scene_commit(&scene, COMMAND_OUTCOME);
        scene_close(&scene);
    }
}

TEST(test_a_promotion_and_a_write_after_a_look) {
    expect_attempts(STEP_PROMOTE, LOOK_TIMEOUTS);
    expect_attempts(STEP_WRITE, LOOK_TIMEOUTS);
}

/* The service has a set; what goes to its zone has nothing to do with that. */
TEST(test_records_without_one) {
    expect_attempts(STEP_DNS, 0);
}

/* Too late to be sent: of a forced config that was the only attempt, so that it ends here, and
 * nobody waits for what never left. Any other is looked at first. */
/* A node of the floor would refuse an entry with that field. */
TEST(test_an_outcome_marks_its_own_words_only_above_the_floor) {
    static struct scene scene;
    for (uint32_t level = FEATURE_LEVEL_FLOOR; level <= FEATURE_LEVEL_OF_PRODUCT; level++) {
        open_intended(&scene, STEP_FORCE, 1000);
        scene.group.state->feature_level = level;
        struct played_proposal *attempt = scene_proposal(&scene, COMMAND_ATTEMPT);
        scene_apply(&scene, attempt);
        scene_pass_ms(&scene, LOG_MS + 1);
        scene_tell(&scene, attempt, ERROR_OK);
        struct marked_text detail = scene_proposal(&scene, COMMAND_OUTCOME)->command.step.detail;
        assert_false(marked_is_empty(&detail));
        assert_int_equal(detail.own_length,
                         level_has(level, FEATURE_OWN_WORDS) ? strlen(detail.whole) : 0);
        scene_commit(&scene, COMMAND_OUTCOME);
        scene_close(&scene);
    }
}

TEST(test_an_attempt_that_took_too_long_to_commit) {
    static const enum step_kind kinds[] = {STEP_FORCE, STEP_PREFER};
    static struct scene scene;
    for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
        open_intended(&scene, kinds[i], 1000);
        struct played_proposal *attempt = scene_proposal(&scene, COMMAND_ATTEMPT);
        scene_apply(&scene, attempt);
        scene_pass_ms(&scene, LOG_MS + 1);
        scene_tell(&scene, attempt, ERROR_OK);
        assert_int_equal(scene.sends, 0);
        if (kinds[i] == STEP_FORCE) {
            const struct command *outcome = &scene_proposal(&scene, COMMAND_OUTCOME)->command;
            assert_int_equal(outcome->step.outcome, STEP_UNKNOWN);
            assert_non_null(strstr(outcome->step.detail.whole, "nothing was sent"));
            scene_commit(&scene, COMMAND_OUTCOME);
        } else {
            assert_int_equal(scene.proposal_count, 0);
        }
        scene_close(&scene);
    }
}

/* Cancelled when nobody knows what came of the attempt: what is sent next is a burn. Nothing was
 * proposed for it, so it counts from now. */
static void expect_burn(enum step_kind kind, uint64_t look_timeouts) {
    static struct scene scene;
    for (size_t i = 0; i < ARRAY_LENGTH(timeouts_ms); i++) {
        open_intended(&scene, kind, timeouts_ms[i]);
        scene_commit(&scene, COMMAND_ATTEMPT);
        scene_reply(&scene, scene_send(&scene), DRIVER_REPLY_UNKNOWN, "");
        assert_int_equal(group_choice(&scene.group, COMMAND_CANCEL, ""), CORE_OK);
        pass_back_off(&scene);
        scene_answer(&scene, scene_read(&scene));
        scene_commit(&scene, COMMAND_CLOSING);
        scene_answer(&scene, scene_read(&scene));
        const struct played_request *burn = scene_send(&scene);
        assert_true(text_starts_with(burn->fence_after, "void("));
        expect_deadline(burn, scene.group.now_ms + LOG_MS + look_timeouts * timeouts_ms[i]);
        scene_close(&scene);
    }
}

TEST(test_burns_alike) {
    expect_burn(STEP_PREFER, LOOK_TIMEOUTS);
    expect_burn(STEP_DNS, 0);
}
