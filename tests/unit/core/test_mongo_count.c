/* Votes and majority writes, and what follows from them: delayed voters, the w:1
 * write, the old side. Real servers judge the same counts in
 * tests/integration/mongo/test_mongo_counts.py. */
#include "core/mongo_login.h"
#include "core/mongo_count.h"
#include "mongo_test.h"

#define SKIP_DATA GATE_BIT(GATE_MONGO_DATA)

/* A letter for each member: v votes, n doesn't, a is an arbiter, d is a delayed voter, s is a voter
 * in its first sync. Capitals don't answer. */
static struct mongo_facts shaped(const char *shape) {
    struct mongo_facts facts = {.member_count = (uint32_t)strlen(shape)};
    for (uint32_t i = 0; i < facts.member_count; i++) {
        bool answers = shape[i] >= 'a';
        int kind = answers ? shape[i] : shape[i] - 'A' + 'a';
        facts.members[i] = (struct mongo_member){.votes = kind != 'n',
                                                 .arbiter = kind == 'a',
                                                 .delay_s = kind == 'd' ? 3600 : 0,
                                                 .answers = answers,
                                                 .state = !answers      ? MONGO_UNKNOWN
                                                          : kind == 'a' ? MONGO_ARBITER
                                                          : kind == 's' ? MONGO_STARTUP2
                                                                        : MONGO_SECONDARY};
    }
    return facts;
}

TEST(test_counts) {
    static const struct {
        const char *shape;
        struct mongo_premise premise;
        struct mongo_count count; /* voters, need, alive; with data, need, alive; copies */
        bool implies_majority;
    } rows[] = {
        {"v", {0}, {1, 1, 1, 1, 1, 1, 1}, true},
        {"vvVn", {0}, {3, 2, 2, 3, 2, 2, 3}, true},
        {"vvvV", {0}, {4, 3, 3, 4, 3, 3, 3}, true},
        {"Vva", {0}, {3, 2, 2, 2, 2, 1, 1}, false},
        {"va", {0}, {2, 2, 2, 1, 1, 1, 1}, false},
        {"vvvaA", {0}, {5, 3, 4, 3, 3, 3, 3}, false},
        {"VVvva", {0}, {5, 3, 3, 4, 3, 2, 2}, true},
        {"Vvd", {0}, {3, 2, 2, 3, 2, 1, 1}, true},
        {"Vvd", {.ignores_delays = true}, {3, 2, 2, 3, 2, 2, 2}, true},
        {"Vvs", {0}, {3, 2, 2, 3, 2, 1, 1}, true},
        {"VVVA", {.all_are_well = true, .lost = 1}, {4, 3, 3, 3, 3, 2, 2}, false},
        {"VVVvds", {.left_out = 7}, {1, 1, 1, 1, 1, 1, 1}, true},
        {"VVVvd", {.left_out = 7, .ignores_delays = true}, {2, 2, 2, 2, 2, 2, 2}, true},
        {"VVVva", {.left_out = 7}, {2, 2, 2, 1, 1, 1, 1}, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct mongo_facts facts = shaped(rows[i].shape);
        struct mongo_count count = mongo_count(&facts, rows[i].premise);
        if (memcmp(&count, &rows[i].count, sizeof count) != 0 ||
            mongo_implies_majority(&count) != rows[i].implies_majority) {
            fail_msg("row %zu, %s", i, rows[i].shape);
        }
    }
    struct mongo_facts facts = mongo_example();
    assert_int_equal(mongo_members_of(&facts, WEST), BIT(W1) | BIT(W2));
}

static void delay(struct mongo_member *m) {
    m->delay_s = 3600;
    m->priority_milli = 0;
    m->optime.seconds -= 900;
    m->optime.wall_ms -= 900000;
}

/* The east is gone, and the third of the three voters that are left is delayed. */
static struct scene stalled_scene(void **state) {
    struct scene scene = scene_of(state);
    delay(member(&scene, X1));
    gone(&scene, E1, 25000);
    gone(&scene, E2, 25000);
    elected(&scene, W1);
    look(&scene);
    return scene;
}

static bool writes_alone(struct scene *scene, uint32_t skip) {
    look(scene);
    return mongo_writes_alone(&scene->group->state->spec.services[0].mongo, &scene->view, WEST,
                              skip);
}

TEST(test_a_delayed_voter_holds_the_move, ADOPTED) {
    struct scene scene = stalled_scene(state);
    assert_int_equal(group_move(scene.group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_GATE);
}

TEST(test_only_a_skipped_gate_that_fails_allows_a_w1_write, ADOPTED) {
    struct scene scene = stalled_scene(state);
    assert_true(writes_alone(&scene, SKIP_DATA));
    assert_false(writes_alone(&scene, 0));
    scene.facts = mongo_example();
    assert_false(writes_alone(&scene, SKIP_DATA));
}

TEST(test_history_keeps_the_w1_write, ADOPTED) {
    struct scene scene = stalled_scene(state);
    const struct state *s = scene.group->state;
    assert_int_equal(group_move(scene.group, "us-west-2", EXECUTION_FAILOVER, SKIP_DATA), CORE_OK);
    group_carry_out(scene.group);
    assert_true(s->moves[s->move_count - 1].wrote_alone);
}

TEST(test_apply_takes_no_decision_by_the_older_rules, ADOPTED) {
    struct scene scene = scene_of(state);
    scene.group->mongo = &scene.facts;
    struct command *decide = group_await_decide(scene.group, WITHOUT_EAST, east_down);
    struct command *older = group_copy_command(decide);
    older->decide.mongo.feature_level = 0;
    assert_int_equal(group_do(scene.group, older), CORE_GATE);
    assert_int_equal(group_do(scene.group, decide), CORE_OK);
}

TEST(test_apply_takes_no_decision_towards_the_old_side, ADOPTED) {
    struct scene scene = scene_of(state);
    scene.facts.fence_epoch = 5;
    scene.group->mongo = &scene.facts;
    group_service(scene.group)->forced_epoch = 5;
    struct command *decide = group_await_decide(scene.group, WITHOUT_EAST, east_down);
    struct command *old_side = group_copy_command(decide);
    old_side->decide.mongo.facts.fence_epoch = 4;
    assert_int_equal(group_do(scene.group, old_side), CORE_GATE);
    assert_int_equal(group_do(scene.group, decide), CORE_OK);
}

TEST(test_apply_takes_no_person_s_move_towards_the_old_side, ADOPTED) {
    struct scene scene = scene_of(state);
    const uint32_t skip = GATE_BIT(GATE_MONGO_CONFIG);
    scene.facts.fence_epoch = 4;
    look(&scene);
    group_service(scene.group)->forced_epoch = 5;
    assert_int_equal(group_move(scene.group, "us-west-2", EXECUTION_FAILOVER, skip), CORE_GATE);
}

static bool config_gate_fails(struct scene *scene, uint64_t fence_epoch, bool automatic) {
    struct gate_reading gates[GATE_COUNT];
    const uint32_t bit = GATE_BIT(GATE_MONGO_CONFIG);
    scene->facts.fence_epoch = fence_epoch;
    look(scene);
    return (group_read_gates(scene->group, automatic ? FOR_AUTOMATIC : FOR_FAILOVER,
                             automatic ? 0 : bit, gates) &
            bit) != 0;
}

TEST(test_the_old_side_fails_a_gate_that_nobody_skips, ADOPTED) {
    struct scene scene = scene_of(state);
    assert_false(config_gate_fails(&scene, 4, true));
    group_service(scene.group)->forced_epoch = 5;
    assert_true(config_gate_fails(&scene, 4, true));
    assert_true(config_gate_fails(&scene, 4, false));
    assert_false(config_gate_fails(&scene, 5, true));
    assert_false(config_gate_fails(&scene, 0, true));
}

static const char *refusal_of_x1(struct scene *scene) {
    look(scene);
    (void)TEXT_COPY(scene->view.readmit, "x1:27017");
    const char *words = mongo_readmit_refusal(scene->group->state, 0, &scene->view);
    return words == NULL ? "none" : words;
}

TEST(test_a_delayed_member_gets_its_vote_when_others_carry_the_writes, ADOPTED) {
    struct scene scene = scene_of(state);
    delay(member(&scene, X1));
    member(&scene, X1)->votes = false;
    member(&scene, X1)->kept_out = true;
    assert_string_equal(refusal_of_x1(&scene), "none");
    for (uint32_t i = E2; i <= W2; i++) {
        member(&scene, i)->votes = false;
    }
    assert_non_null(strstr(refusal_of_x1(&scene), "majority writes would wait for it"));
    member(&scene, X1)->delay_s = 60;
    assert_non_null(strstr(refusal_of_x1(&scene), "max_lag"));
}

TEST(test_strangers) {
    assert_non_null(strstr(mongo_non_member_text(MONGO_TROUBLE_STANDALONE), "--replSet"));
    assert_non_null(strstr(mongo_non_member_text(MONGO_TROUBLE_MONGOS), "mongos"));
    assert_non_null(strstr(mongo_non_member_text(MONGO_TROUBLE_OTHER_SET), "replicaSet"));
    assert_true(mongo_trouble_is_login("auth") && mongo_trouble_is_login("credentials") &&
                mongo_trouble_is_login("key_encrypted") && !mongo_trouble_is_login("timeout"));
    assert_null(mongo_non_member_text("timeout"));
}
