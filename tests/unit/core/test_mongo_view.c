/* One view of a replica set from all reports. */
#include "mongo_test.h"

/* A primary that slept through an election says that it is one still. */
TEST(test_a_stale_primary, ADOPTED) {
    struct scene scene = scene_of(state);
    elected(&scene, X1);
    member(&scene, E1)->term = 7;
    look(&scene);
    assert_int_equal(scene.view.primary, X1);
    member(&scene, X1)->state = MONGO_SECONDARY;
    member(&scene, X1)->writable = false;
    look(&scene);
    assert_int_equal(scene.view.primary, NONE_INDEX);
    /* PRIMARY that isn't writable yet is none either. */
    struct scene other = scene_of(state);
    member(&other, E1)->writable = false;
    look(&other);
    assert_int_equal(other.view.primary, NONE_INDEX);
}

/* Each node sees its own part; of each member whoever asked it last is believed. */
TEST(test_many_views, ADOPTED) {
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    look(&scene);
    struct mongo_facts *east = &group->reports[EAST]->mongo[0];
    struct mongo_facts *eu = &group->reports[EU]->mongo[0];
    east->members[W1].answers = false;
    east->members[W1].state = MONGO_UNKNOWN;
    east->members[W1].age_ms = 400000;
    eu->members[W1].optime.count = 9;
    eu->members[W1].age_ms = 100;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[W1].optime.count, 9);
    assert_int_equal(scene.view.facts.members[W1].age_ms, 100);
    /* An age goes on while a report lies here. */
    group->input.now_ms = group->now_ms + 3000;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[W1].age_ms, 3100);
    assert_true(scene.view.facts.members[W1].answers);
    /* One whose report is too old, or about another spec, says nothing. */
    group->input.received_ms[EU] = group->now_ms - 3000;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[W1].optime.count, 5);
    for (uint32_t n = 0; n < 3; n++) {
        group->reports[n]->spec_index++;
    }
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.member_total, 0);
    mongo_judge(&group->state->spec.services[0].mongo, &scene.view, WEST, &scene.verdict);
    assert_int_equal(scene.verdict.kind, MONGO_CASE_NOBODY);
}

/* A region's node goes with it: what it said last of the members that went as well. */
TEST(test_overdue, ADOPTED) {
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    look(&scene);
    for (uint32_t n = WEST; n <= EU; n++) {
        struct mongo_member *primary = &group->reports[n]->mongo[0].members[E1];
        primary->answers = primary->writable = false;
        primary->state = MONGO_UNKNOWN;
        primary->age_ms = 2500;
    }
    group->input.received_ms[EAST] = group->now_ms - 1500;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_true(scene.view.facts.members[E1].answers);
    assert_int_equal(scene.view.primary, E1);
    group->input.received_ms[EAST]--;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_false(scene.view.facts.members[E1].answers);
    assert_int_equal(scene.view.primary, NONE_INDEX);
    mongo_judge(&group->state->spec.services[0].mongo, &scene.view, WEST, &scene.verdict);
    assert_int_equal(scene.verdict.silent, 1);
    /* Members that nobody found silent, and one that another still reaches, answer. */
    assert_true(scene.view.facts.members[E2].answers);
    group->reports[EU]->mongo[0].members[E1].answers = true;
    group->reports[EU]->mongo[0].members[E1].age_ms = 100;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_true(scene.view.facts.members[E1].answers);
}

/* The newest config says who is a member: by term and version; a forced one has no term. */
TEST(test_configs, ADOPTED) {
    static const struct {
        uint64_t version, term;
        bool is_newer;
    } rows[] = {{3, 7, false}, {4, 7, true},  {2, 8, true},
                {9, 6, false}, {2, 0, false}, {40000, 0, true}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct scene scene = scene_of(state);
        look(&scene);
        struct mongo_facts *eu = &scene.group->reports[EU]->mongo[0];
        eu->config_version = rows[i].version;
        eu->config_term = rows[i].term;
        eu->members[W1].priority_milli = 77000;
        policy_merge_set_view(scene.group->state, &scene.group->input, 0, &scene.view);
        assert_int_equal(scene.view.facts.members[W1].priority_milli,
                         rows[i].is_newer ? 77000 : 1000);
    }
}

/* Writes are counted of one primary: by whoever saw it last, or, of the same, whoever counted. */
TEST(test_write_rates, ADOPTED) {
    static const struct {
        uint32_t age_ms, primary, rate, result;
        uint64_t term;
    } rows[] = {
        {400, E1, 7000, 7000, 7},                 /* saw it later */
        {600, E1, 7000, 130850, 7},               /* earlier */
        {400, E1, MONGO_RATE_UNKNOWN, 130850, 7}, /* later, and never counted */
        {400, W1, MONGO_RATE_UNKNOWN, MONGO_RATE_UNKNOWN, 8},
        {400, E1, MONGO_RATE_UNKNOWN, MONGO_RATE_UNKNOWN, 8},
        {400, W1, 9000, 9000, 8},
        {600, W1, 9000, 130850, 6},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct scene scene = scene_of(state);
        look(&scene);
        assert_int_equal(scene.view.facts.write_rate_milli, 130850);
        struct mongo_facts *eu = &scene.group->reports[EU]->mongo[0];
        eu->primary_age_ms = rows[i].age_ms;
        eu->primary = rows[i].primary;
        eu->primary_term = rows[i].term;
        eu->write_rate_milli = rows[i].rate;
        policy_merge_set_view(scene.group->state, &scene.group->input, 0, &scene.view);
        assert_int_equal(scene.view.facts.write_rate_milli, rows[i].result);
        assert_int_equal(scene.view.facts.primary, rows[i].age_ms == 400 ? rows[i].primary : E1);
    }
    struct scene scene = scene_of(state);
    scene.facts.write_rate_milli = MONGO_RATE_UNKNOWN;
    look(&scene);
    assert_int_equal(scene.view.facts.write_rate_milli, MONGO_RATE_UNKNOWN);
    /* One that saw it earlier, or as late, and counted. */
    scene.group->reports[EU]->mongo[0].write_rate_milli = 5000;
    scene.group->reports[EU]->mongo[0].primary_age_ms = 900;
    policy_merge_set_view(scene.group->state, &scene.group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.write_rate_milli, 5000);
    for (uint32_t n = 0; n < 3; n++) {
        scene.group->reports[n]->mongo[0].member_total = 0; /* nobody knows anything */
    }
    policy_merge_set_view(scene.group->state, &scene.group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.write_rate_milli, MONGO_RATE_UNKNOWN);
}

/* Whoever saw it last; and what a member is like now is another matter. */
TEST(test_rollbacks, ADOPTED) {
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    member(&scene, E2)->rollback_age_ms = 60000;
    look(&scene);
    assert_int_equal(scene.view.facts.members[E1].rollback_age_ms, MONGO_AGE_NEVER);
    assert_int_equal(scene.view.facts.members[E2].rollback_age_ms, 60000);
    struct mongo_member *eu = &group->reports[EU]->mongo[0].members[E2];
    eu->rollback_age_ms = 4000;
    eu->age_ms = 90000; /* the others have asked it later */
    eu->answers = false;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[E2].rollback_age_ms, 4000);
    assert_int_equal(scene.view.facts.members[E2].age_ms, 500);
    assert_false(mongo_member_fell_silent_in_rollback(&scene.view.facts.members[E2]));
    group->input.now_ms = group->now_ms + 3000;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[E2].rollback_age_ms, 7000);
    group->input.now_ms = group->now_ms;
    /* This one has asked it last, and wasn't there. */
    eu->rollback_age_ms = MONGO_AGE_NEVER;
    eu->age_ms = 100;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[E2].age_ms, 100);
    assert_int_equal(scene.view.facts.members[E2].rollback_age_ms, 60000);

    static const struct {
        bool answers, silent;
        uint32_t rollback_age_ms, age_ms;
    } rows[] = {{false, true, 500, 500},
                {false, true, 300, 500},
                {false, true, 300, MONGO_AGE_NEVER},
                {false, false, 501, 500}, /* it has answered since */
                {false, false, MONGO_AGE_NEVER, MONGO_AGE_NEVER},
                {true, false, 500, 500}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct mongo_member one = {.answers = rows[i].answers,
                                   .age_ms = rows[i].age_ms,
                                   .rollback_age_ms = rows[i].rollback_age_ms};
        assert_int_equal(mongo_member_fell_silent_in_rollback(&one), rows[i].silent);
    }
}

/* A node that has just started has seen no lag yet, although its reading may be the newest. */
TEST(test_the_longest_recent_lag_of_any_node_counts, ADOPTED) {
    for (uint32_t witness = 0; witness < 3; witness++) {
        for (uint32_t newest = 0; newest < 3; newest++) {
            struct scene scene = scene_of(state);
            struct group *group = scene.group;
            member(&scene, W1)->recent_lag_ms = 11000;
            look(&scene);
            group->reports[witness]->mongo[0].members[W1].recent_lag_ms = 14000;
            group->reports[newest]->mongo[0].members[W1].age_ms = 100;
            policy_merge_set_view(group->state, &group->input, 0, &scene.view);
            assert_int_equal(scene.view.facts.members[W1].recent_lag_ms, 14000);
            assert_int_equal(scene.view.facts.members[W2].recent_lag_ms, 0);
        }
    }
}

/* The config of the later election term wins. If a config has no term, the higher version wins. */
TEST(test_which_config_is_the_newest, ADOPTED) {
    static const struct {
        uint64_t west_term, west_version, other_term, other_version, wanted_version;
    } rows[] = {
        {8, 10, 7, 20, 10}, {7, 20, 8, 10, 10}, {7, 20, 7, 10, 20},
        {0, 20, 8, 10, 20}, {8, 10, 0, 20, 20},
    };
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        scene.facts.config_term = rows[i].other_term;
        scene.facts.config_version = rows[i].other_version;
        look(&scene);
        group->reports[WEST]->mongo[0].config_term = rows[i].west_term;
        group->reports[WEST]->mongo[0].config_version = rows[i].west_version;
        policy_merge_set_view(group->state, &group->input, 0, &scene.view);
        assert_int_equal(scene.view.facts.config_version, rows[i].wanted_version);
    }
}

TEST(test_a_member_that_another_node_knows_by_another_host, ADOPTED) {
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    look(&scene);
    uint32_t age_ms = scene.view.facts.members[W1].age_ms;
    struct mongo_member *stranger = &group->reports[EU]->mongo[0].members[W1];
    (void)TEXT_COPY(stranger->host, "elsewhere:27017");
    stranger->age_ms = 1;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_not_equal(age_ms, 1);
    assert_int_equal(scene.view.facts.members[W1].age_ms, age_ms);
}

TEST(test_ages_stop_at_never, ADOPTED) {
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    member(&scene, W1)->age_ms = MONGO_AGE_NEVER - 10;
    look(&scene);
    group->input.now_ms = group->now_ms + 1000;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.members[W1].age_ms, MONGO_AGE_NEVER);
    assert_false(scene.view.facts.members[W1].answers);
}

TEST(test_the_hold_follows_the_election_timeout_within_bounds) {
    assert_int_equal(mongo_hold_s(&(struct mongo_facts){.election_timeout_ms = 1999}), 2);
    assert_int_equal(mongo_hold_s(&(struct mongo_facts){.election_timeout_ms = 5500}), 5);
    assert_int_equal(mongo_hold_s(&(struct mongo_facts){.election_timeout_ms = 60000}), 10);
}

TEST(test_lag_from_incomplete_positions) {
    const struct mongo_optime head = {.term = 8, .seconds = 100, .wall_ms = 100500};
    const struct mongo_optime unknown = {0};
    const struct mongo_optime whole_seconds = {.term = 8, .seconds = 98};
    const struct mongo_optime of_old_term = {.term = 7, .seconds = 105};
    assert_int_equal(mongo_lag_ms(&head, &unknown), UINT64_MAX);
    assert_int_equal(mongo_lag_ms(&unknown, &head), UINT64_MAX);
    assert_int_equal(mongo_lag_ms(&head, &whole_seconds), 3000);
    assert_int_equal(mongo_lag_ms(&head, &of_old_term), 1000);
}

/* The other nodes fill in what the node with the newest config has left unknown. */
TEST(test_the_default_write_concern_is_taken_from_any_node, ADOPTED) {
    struct scene scene = scene_of(state);
    struct group *group = scene.group;
    look(&scene);
    group->reports[WEST]->mongo[0].default_w = 2;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.default_w, 2);
    group->input.reports[WEST] = NULL;
    policy_merge_set_view(group->state, &group->input, 0, &scene.view);
    assert_int_equal(scene.view.facts.default_w, 0);
}

TEST(test_an_unknown_position_of_the_primary_has_no_age, ADOPTED) {
    struct scene scene = scene_of(state);
    member(&scene, E1)->optime = (struct mongo_optime){0};
    look(&scene);
    assert_int_equal(scene.view.primary, E1);
    assert_int_equal(scene.view.head_age_ms, MONGO_AGE_NEVER);
}

TEST(test_a_removed_member_answers_but_does_not_vote, ADOPTED) {
    struct scene scene = scene_of(state);
    look(&scene);
    assert_int_equal(scene.verdict.voters_alive, 5);
    member(&scene, X1)->state = MONGO_REMOVED;
    look(&scene);
    assert_int_equal(scene.verdict.voters_alive, 4);
}
