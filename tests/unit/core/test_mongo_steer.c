/* `steer`, and replica sets that have other writers: an operator, or a second service. */
#include "core/mongo_region.h"
#include "core/mongo_steer.h"

#include "mongo_test.h"
#include "play.h"

static struct spec_mongo *spec_of(struct scene *scene) {
    return &scene->group->state->spec.services[0].mongo;
}

/* Applies the spec as it stands, but for service 0's set. */
static enum core_error apply_set(struct scene *scene, struct spec_mongo mongo) {
    struct spec *spec = play_spec(scene->group);
    spec->services[0].mongo = mongo;
    return group_spec(scene->group, spec);
}

static enum core_error steer(struct scene *scene, enum mongo_steer value) {
    struct spec_mongo mongo = *spec_of(scene);
    mongo.steer = value;
    return apply_set(scene, mongo);
}

static struct scene steered(void **state, enum mongo_steer value) {
    struct scene scene = scene_of(state);
    assert_int_equal(steer(&scene, value), CORE_OK);
    return scene;
}

static uint32_t gates_with(struct scene *scene, enum gate_result result) {
    struct gate_reading gates[GATE_COUNT];
    uint32_t bits = 0;
    look(scene);
    mongo_read_gates(spec_of(scene), &scene->view, WEST, gates);
    for (unsigned gate = 0; gate < GATE_DATABASE_TARGET; gate++) {
        bits |= gate_is_of_database((enum gate)gate) && gates[gate].result == result
                    ? GATE_BIT(gate)
                    : 0;
    }
    return bits;
}

TEST(test_steer_has_a_known_value, ADOPTED) {
    struct scene scene = scene_of(state);
    assert_int_equal(steer(&scene, MONGO_STEER_COUNT), CORE_SPEC);
    assert_int_equal(steer(&scene, MONGO_STEER_NONE), CORE_OK);
}

TEST(test_plans_of_primary, ADOPTED) {
    struct scene scene = steered(state, MONGO_STEER_PRIMARY);
    assert_string_equal(plan_of(&scene, EXECUTION_ADOPT, EAST), "adopt switch");
    assert_string_equal(plan_of(&scene, EXECUTION_RELEASE, EAST), "unmark switch");
    assert_string_equal(plan_of(&scene, EXECUTION_SWITCHOVER, WEST), "promote write switch dns");
    gone(&scene, E1, 25000);
    assert_string_equal(plan_of(&scene, EXECUTION_FAILOVER, WEST), "promote write switch dns");
    elected(&scene, W1);
    assert_string_equal(plan_of(&scene, EXECUTION_FAILOVER, WEST), "write switch dns");
    scene.facts = mongo_example();
    nobody(&scene);
    assert_string_equal(plan_of(&scene, EXECUTION_FAILOVER, WEST), "none");
}

TEST(test_plans_of_none, ADOPTED) {
    struct scene scene = steered(state, MONGO_STEER_NONE);
    assert_string_equal(plan_of(&scene, EXECUTION_ADOPT, EAST), "adopt switch");
    assert_string_equal(plan_of(&scene, EXECUTION_RELEASE, EAST), "unmark switch");
    nobody(&scene);
    assert_string_equal(plan_of(&scene, EXECUTION_SWITCHOVER, WEST), "write switch dns");
    assert_int_equal(group_move(scene.group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(scene.group);
    assert_int_equal(group_service(scene.group)->active, WEST);
    const struct state *s = scene.group->state;
    assert_int_equal(s->moves[s->move_count - 1].set_case, MONGO_CASE_NONE);
}

TEST(test_apply_refuses_a_plan_that_steers_more, ADOPTED) {
    for (int value = MONGO_STEER_CONFIG; value < MONGO_STEER_NONE; value++) {
        struct scene scene = steered(state, (enum mongo_steer)value);
        look(&scene);
        struct command *move = group_new_move(scene.group, "us-west-2", EXECUTION_SWITCHOVER, 0);
        spec_of(&scene)->steer++;
        assert_int_equal(group_do(scene.group, move), CORE_PLAN);
    }
}

TEST(test_gates_guard_only_steps_that_are_taken, ADOPTED) {
    const uint32_t of_config = GATE_BIT(GATE_MONGO_CONFIG) | GATE_BIT(GATE_MONGO_VERSIONS);
    struct scene scene = steered(state, MONGO_STEER_PRIMARY);
    assert_int_equal(gates_with(&scene, GATE_NOT_APPLICABLE), of_config);
    assert_int_equal(steer(&scene, MONGO_STEER_NONE), CORE_OK);
    assert_int_equal(gates_with(&scene, GATE_PASS), GATE_BIT(GATE_MONGO_MAJORITY) |
                                                        GATE_BIT(GATE_MONGO_DATA) |
                                                        GATE_BIT(GATE_MONGO_ELECTION));
    nobody(&scene);
    assert_int_equal(gates_with(&scene, GATE_FAIL), 0);
    lost(&scene);
    assert_int_equal(gates_with(&scene, GATE_FAIL),
                     GATE_BIT(GATE_MONGO_MAJORITY) | GATE_BIT(GATE_MONGO_DATA));
}

TEST(test_nothing_is_forced_or_readmitted, ADOPTED) {
    static const char *const lines[] = {NULL, "steer: primary", "steer: none"};
    for (int value = MONGO_STEER_PRIMARY; value <= MONGO_STEER_NONE; value++) {
        struct scene scene = steered(state, (enum mongo_steer)value);
        assert_string_equal(spec_forbids_force(spec_of(&scene)), lines[value]);
        member(&scene, E2)->kept_out = true;
        look(&scene);
        (void)TEXT_COPY(scene.view.readmit, "e2:27017");
        assert_non_null(strstr(mongo_readmit_refusal(scene.group->state, 0, &scene.view), "steer"));
        lost(&scene);
        look(&scene);
        scene.group->dead = LOST;
        spec_of(&scene)->steer = MONGO_STEER_CONFIG;
        struct command *move = group_new_move(scene.group, "us-west-2", EXECUTION_FAILOVER, 0);
        assert_int_equal(move->move.plan.steps[0].kind, STEP_FORCE);
        spec_of(&scene)->steer = (enum mongo_steer)value;
        assert_int_equal(group_do(scene.group, move), CORE_GATE);
    }
}

/* The service once forced a config. Now another service steers the set, with lower epochs. */
TEST(test_a_neighbours_fence_is_no_old_side, ADOPTED) {
    struct scene scene = steered(state, MONGO_STEER_CONFIG);
    group_service(scene.group)->forced_epoch = 5;
    scene.facts.fence_epoch = 1;
    look(&scene);
    assert_true(mongo_is_old_side(group_service(scene.group), &scene.view));
    assert_int_equal(steer(&scene, MONGO_STEER_NONE), CORE_OK);
    look(&scene);
    assert_false(mongo_is_old_side(group_service(scene.group), &scene.view));
}

TEST(test_debts_at_the_set_end_with_steer_config, ADOPTED) {
    struct scene scene = steered(state, MONGO_STEER_CONFIG);
    struct service *service = group_service(scene.group);
    service->debts[0] = (struct debt){.epoch = 1, .eid = "nocturnal/1.1/0", .of_set = true};
    service->debts[1] = (struct debt){.epoch = 1,
                                      .step = 1,
                                      .eid = "nocturnal/1.1/1",
                                      .zone = scene.group->state->spec.services[0].zones[0]};
    service->debt_count = 2;
    assert_int_equal(steer(&scene, MONGO_STEER_CONFIG), CORE_OK);
    assert_int_equal(service->debt_count, 2);
    assert_int_equal(steer(&scene, MONGO_STEER_PRIMARY), CORE_OK);
    assert_int_equal(service->debt_count, 1);
    assert_string_equal(service->debts[0].eid, "nocturnal/1.1/1");
}

/* Opens an adoption, and answers what apply says to the step that finds `fence` in the set. */
static enum core_error intend_adoption(struct scene *scene, const char *fence) {
    struct command_step fields = {.step = 1};
    group_second(scene->group);
    assert_int_equal(group_move(scene->group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    assert_string_equal(group_execution(scene->group)->steps[1].name, "adopt-set");
    (void)TEXT_COPY(fields.fence, fence);
    return group_step(scene->group, COMMAND_INTENT, &fields);
}

static bool restores(struct scene *scene, const char *fence) {
    assert_int_equal(intend_adoption(scene, fence), CORE_OK);
    group_carry_out(scene->group);
    assert_int_equal(group_execution(scene->group)->result, RESULT_DONE);
    return group_service(scene->group)->set_fence_restored;
}

TEST(test_a_restored_fence_is_remembered, ADOPTED) {
    struct scene scene = steered(state, MONGO_STEER_CONFIG);
    struct spec_mongo mongo = *spec_of(&scene);
    assert_false(restores(&scene, "another group's"));
    assert_true(restores(&scene, ""));
    assert_int_equal(apply_set(&scene, mongo), CORE_OK);
    assert_true(restores(&scene, "another group's"));
    (void)TEXT_COPY(mongo.uri, "mongodb://elsewhere/?replicaSet=rs0");
    assert_int_equal(apply_set(&scene, mongo), CORE_OK);
    assert_false(restores(&scene, "")); /* the first fence of that set */
    assert_true(restores(&scene, ""));
    group_service(scene.group)->released = true;
    assert_false(restores(&scene, ""));
}

TEST(test_the_fence_of_another_service_stays, ADOPTED) {
    struct scene scene = steered(state, MONGO_STEER_CONFIG);
    struct state *s = scene.group->state;
    struct spec *spec = spec_example();
    char fence[FENCE_SIZE];
    spec->services[0].mongo = *spec_of(&scene);
    uint32_t admin = spec_add_service(spec, "admin");
    assert_int_equal(group_spec(scene.group, spec), CORE_OK);
    free(spec);
    fence_format(fence, s->cluster, "removed/1.1/1");
    assert_int_equal(mongo_fence_keeper(s, 0, fence), NONE_INDEX);
    fence_format(fence, s->cluster, "admin/1.1/1");
    assert_int_equal(mongo_fence_keeper(s, admin, fence), NONE_INDEX);
    assert_int_equal(intend_adoption(&scene, fence), CORE_NO_FENCE);

    s->services[0].roster = (struct roster){.hosts = {"e1:27017", "w1:27017"}};
    assert_int_equal(mongo_fence_keeper(s, 0, fence), admin);
    s->services[admin].roster = (struct roster){.hosts = {"a1:27017"}};
    assert_int_equal(mongo_fence_keeper(s, 0, fence), NONE_INDEX); /* admin has another set now */
    s->services[admin].roster = (struct roster){.hosts = {"x1:27017", "w1:27017"}};
    assert_int_equal(mongo_fence_keeper(s, 0, fence), admin);
    s->services[admin].released = true;
    assert_int_equal(mongo_fence_keeper(s, 0, fence), NONE_INDEX);
    s->services[admin].released = false;
    s->spec.services[admin].mongo.steer = MONGO_STEER_NONE;
    assert_int_equal(mongo_fence_keeper(s, 0, fence), NONE_INDEX);
}

TEST(test_priorities, ADOPTED) {
    struct scene scene = scene_of(state);
    assert_int_equal(mongo_priority_rival(&scene.facts, WEST), E1);
    assert_int_equal(mongo_priority_rival(&scene.facts, EAST), NONE_INDEX);
    member(&scene, W2)->priority_milli = 2000;
    assert_int_equal(mongo_priority_rival(&scene.facts, WEST), NONE_INDEX);
    member(&scene, X1)->priority_milli = 2001;
    assert_int_equal(mongo_priority_rival(&scene.facts, WEST), X1);
    nobody(&scene);
    assert_int_equal(mongo_priority_rival(&scene.facts, WEST), NONE_INDEX);
}

TEST(test_a_tag_names_one_region) {
    static const char *const names[] = {"us-east-1", "eu-west-1", "EU_WEST_1", "a-b", "a_b"};
    static const struct {
        const char *tag;
        uint32_t region;
    } rows[] = {{"us-east-1", 0},    {"US_EAST_1", 0}, {"US-EAST-1", NONE_INDEX},
                {"eu-west-1", 1},    {"EU_WEST_1", 2}, {"a_b", 4},
                {"A_B", NONE_INDEX}, {"", NONE_INDEX}, {NULL, NONE_INDEX}};
    for (uint32_t r = 0; r < ARRAY_LENGTH(names); r++) {
        const struct mongo_region region = mongo_region_at(names, ARRAY_LENGTH(names), r);
        for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
            assert_int_equal(mongo_region_has_tag(&region, rows[i].tag), rows[i].region == r);
        }
    }
}
