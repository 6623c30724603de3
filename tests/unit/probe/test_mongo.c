/* The watcher of replica sets. */
#include "mongo_scene.h"
#include "probe/observer.h"

TEST(a_set_is_found_from_its_seed, setup, teardown) {
    struct mongo_facts facts;
    assert_false(probe_mongo_facts(scene.watch, 0, &facts));
    configure();
    assert_true(probe_mongo_has_members(scene.watch, 0, NOWHERE)); /* who knows yet */
    run_rounds(1);
    facts = facts_now();
    assert_int_equal(facts.member_total, 3);
    assert_string_equal(facts.set_name, "rs0");
    assert_int_equal(facts.config_version, 1);
    assert_true(facts.config_committed);
    for (uint32_t i = 0; i < 3; i++) {
        const struct mongo_member *member = &facts.members[i];
        assert_int_equal(member->id, i);
        assert_int_equal(member->region, i);
        assert_true(member->answers && member->votes);
        assert_int_equal(member->writable, i == 0);
        assert_int_equal(member->state, i == 0 ? MONGO_PRIMARY : MONGO_SECONDARY);
        assert_int_equal(member->age_ms, 0);
        assert_int_equal(member->term, 7);
        assert_int_equal(member->optime.seconds, 1000);
        assert_int_equal(member->version, 404);
    }
    assert_int_equal(facts.primary, 0);
    assert_int_equal(facts.primary_term, 7);
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
    assert_int_equal(scene.last[EAST].start_index, 41);
    assert_int_equal(scene.result_count[NOWHERE], 0); /* no members, no check */
    assert_false(probe_mongo_has_members(scene.watch, 0, NOWHERE));
    uint64_t until_ms = 0;
    assert_int_equal(probe_mongo_primary(scene.watch, 0, &until_ms), EAST);
    assert_true(until_ms > scene.now_ms);
    scene.now_ms = until_ms + 1; /* an old observation is none */
    assert_int_equal(probe_mongo_primary(scene.watch, 0, &until_ms), NONE_INDEX);
}

TEST(with_steer_none_only_the_primary_counts, setup, teardown) {
    scene.spec->services[0].mongo.steer = MONGO_STEER_NONE;
    watch_for_rounds(1);
    fake.members[1].mode = FAKE_REFUSED;
    run_rounds(2);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
    assert_true(probe_mongo_has_members(scene.watch, 0, NOWHERE) &&
                scene.result_count[NOWHERE] > 0);
    fake.members[0].mode = FAKE_REFUSED;
    run_rounds(2);
    assert_int_equal(scene.last[EAST].code, PROBE_NO_PRIMARY);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
}

TEST(a_config_is_not_read_each_time, setup, teardown) {
    watch_for_rounds(1);
    uint32_t before = fake.config_count;
    run_rounds(5);
    assert_int_equal(fake.config_count, before);
    fake.version = 2; /* members say that they have another one */
    add_member("us-west-2", 2, 1);
    run_rounds(1);
    assert_true(fake.config_count > before);
    assert_int_equal(facts_now().member_total, 4);
}

/* A new primary writes its term into the config; that a majority has the rest of it is enough. */
TEST(a_config_is_committed_but_for_its_term, setup, teardown) {
    for (uint32_t i = 0; i < 3; i++) {
        fake.members[i].config_term = 7;
    }
    watch_for_rounds(1);
    assert_true(facts_now().config_committed);
    fake.members[1].config_term = 8;
    run_rounds(2); /* the others' are read once the new one is known */
    assert_int_equal(facts_now().config_term, 8);
    assert_true(facts_now().config_committed);
    /* One that says something else is another config, also where the version is the same. */
    fake.members[1].config_term = 9;
    fake.members[1].other_config = true;
    run_rounds(2);
    assert_int_equal(facts_now().config_term, 9);
    assert_false(facts_now().config_committed);
    /* ... until a majority says that. */
    fake.members[0].other_config = true;
    run_rounds(2);
    assert_true(facts_now().config_committed);
}

TEST(an_old_server_is_asked_in_its_own_words, setup, teardown) {
    fake.members[0].legacy = true;
    watch_for_rounds(1);
    uint32_t before = fake.hello_count;
    run_rounds(4);
    assert_int_equal(fake.hello_count - before, 4 * 3); /* and not twice each */
    assert_int_equal(facts_now().members[0].version, 306);
    assert_true(facts_now().members[0].writable);
}

TEST(who_hangs_delays_nobody, setup, teardown) {
    watch_for_rounds(1);
    uint32_t rounds = scene.rounds;
    fake.members[2].mode = FAKE_HUNG;
    scene.now_ms += 50;
    run_until_waiting(1);
    /* The others' answers count already; the round's results wait for its end. */
    struct mongo_facts facts = facts_now();
    assert_int_equal(facts.members[0].age_ms, 0);
    assert_int_equal(facts.members[1].age_ms, 0);
    assert_int_equal(facts.members[2].age_ms, 50);
    assert_true(facts.members[2].answers);
    uint32_t results = scene.rounds;
    fake_expire();
    assert_int_equal(scene.rounds, results + 1);
    assert_true(scene.rounds > rounds);
    assert_int_equal(scene.last[EU].code, PROBE_TIMEOUT);
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
    facts = facts_now();
    assert_false(facts.members[2].answers);
    assert_int_equal(facts.members[2].state, MONGO_UNKNOWN);
    assert_string_equal(facts.members[2].trouble, "timeout");
}

/* It answers "I am the primary", and the others know a newer term. */
TEST(a_stale_primary_counts_for_nothing, setup, teardown) {
    watch_for_rounds(1);
    fake.members[1].term = fake.members[2].term = 8;
    run_rounds(1);
    assert_true(facts_now().members[0].writable); /* it says so */
    uint64_t until_ms = 0;
    assert_int_equal(probe_mongo_primary(scene.watch, 0, &until_ms), NONE_INDEX);
    assert_int_equal(scene.last[EAST].code, PROBE_NO_PRIMARY);
    assert_int_equal(scene.last[WEST].code, PROBE_OK); /* a standby needs none */
    /* The same when those who know better don't answer any more. */
    fake.members[1].mode = fake.members[2].mode = FAKE_REFUSED;
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_NO_PRIMARY);
    /* A primary that moved by itself is no reason to suspect the active region. */
    fake.members[1].mode = fake.members[2].mode = FAKE_UP;
    fake.members[1].state = 1;
    fake.members[1].writable = true;
    fake.members[0].state = 2;
    fake.members[0].writable = false;
    fake.members[0].term = 8;
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    assert_int_equal(probe_mongo_primary(scene.watch, 0, &until_ms), WEST);
    assert_int_equal(facts_now().primary, 1);
    /* PRIMARY that doesn't take writes yet is none. */
    fake.members[1].writable = false;
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_NO_PRIMARY);
    /* Two of one term: a set that was forced apart. */
    fake.members[0].writable = fake.members[1].writable = true;
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_NO_PRIMARY);
}

TEST(what_was_known_ages, setup, teardown) {
    fake.heard_ms = 1500;
    watch_for_rounds(1);
    fake.members[0].mode = FAKE_REFUSED;
    scene.now_ms += 3000;
    run_rounds(1);
    struct mongo_facts facts = facts_now();
    const struct mongo_member *dead = &facts.members[0];
    assert_false(dead->answers || dead->writable);
    assert_int_equal(dead->age_ms, 3000);
    assert_int_equal(dead->optime.seconds, 1000);
    assert_int_equal(dead->optime_age_ms, 3000);
    assert_int_equal(facts.primary, 0); /* the last one, though it is gone */
    assert_int_equal(facts.primary_age_ms, 3000);
    assert_string_equal(dead->trouble, "refused");
    assert_int_equal(scene.last[EAST].code, PROBE_REFUSED);
}

TEST(the_newer_word_holds, setup, teardown) {
    fake.heard_ms = 700;
    watch_for_rounds(1);
    scene.now_ms += 2000;
    fake.members[2].mode = FAKE_CUT_OFF;
    fake.members[2].seconds = 1003;
    run_rounds(1);
    struct mongo_facts facts = facts_now();
    assert_false(facts.members[2].answers);
    assert_int_equal(facts.members[2].age_ms, 2000);
    assert_int_equal(facts.members[2].optime.seconds, 1003);
    assert_int_equal(facts.members[2].optime_age_ms, 700);
    /* What was heard before that is no news. */
    fake.members[2].seconds = 990;
    fake.heard_ms = 4000;
    scene.now_ms += 1000;
    run_rounds(1);
    facts = facts_now();
    assert_int_equal(facts.members[2].optime.seconds, 1003);
    assert_int_equal(facts.members[2].optime_age_ms, 1700);
}

TEST(a_rollback_is_remembered, setup, teardown) {
    watch_for_rounds(1);
    assert_int_equal(facts_now().members[1].rollback_age_ms, MONGO_AGE_NEVER);
    fake.members[1].state = 9;
    run_rounds(1);
    assert_int_equal(facts_now().members[1].rollback_age_ms, 0);
    scene.now_ms += 1000;
    run_rounds(1);
    assert_int_equal(facts_now().members[1].rollback_age_ms, 0); /* still */
    fake.members[1].state = 2;
    scene.now_ms += 700;
    run_rounds(1);
    struct mongo_facts facts = facts_now();
    assert_int_equal(facts.members[1].rollback_age_ms, 700);
    assert_false(mongo_member_fell_silent_in_rollback(&facts.members[1]));
    fake.members[1].mode = FAKE_REFUSED; /* later, and well by then */
    scene.now_ms += 300;
    run_rounds(1);
    facts = facts_now();
    assert_int_equal(facts.members[1].rollback_age_ms, 1000);
    assert_false(mongo_member_fell_silent_in_rollback(&facts.members[1]));
    assert_int_equal(facts.members[0].rollback_age_ms, MONGO_AGE_NEVER);
    /* Its fellows see it, and we don't; and then nobody does. */
    fake.members[1].mode = FAKE_CUT_OFF;
    fake.members[1].state = 9;
    fake.heard_ms = 200;
    scene.now_ms += 2000;
    run_rounds(1);
    assert_int_equal(facts_now().members[1].rollback_age_ms, 200);
    fake.members[1].mode = FAKE_REFUSED;
    scene.now_ms += 500;
    run_rounds(1);
    facts = facts_now();
    assert_int_equal(facts.members[1].rollback_age_ms, 700);
    assert_true(mongo_member_fell_silent_in_rollback(&facts.members[1]));
    /* What was heard before that is no news. */
    fake.members[1].mode = FAKE_CUT_OFF;
    fake.heard_ms = 5000;
    run_rounds(1);
    assert_int_equal(facts_now().members[1].rollback_age_ms, 700);
}

TEST(a_member_tells_whom_it_does_not_hear, setup, teardown) {
    watch_for_rounds(2);
    assert_int_equal(facts_now().members[1].unheard, 0);
    fake.members[2].mode = FAKE_REFUSED;
    run_rounds(1);
    assert_int_equal(facts_now().members[1].unheard, 1U << 2);
    fake.members[1].mode = FAKE_REFUSED; /* its last word doesn't stay */
    run_rounds(1);
    assert_int_equal(facts_now().members[1].unheard, 0);
}

TEST(a_report_has_the_recent_lag, setup, teardown) {
    static struct report report = {.service_count = 1};
    const struct observer observer = {.sets = scene.watch};
    fake.members[0].seconds += 20;
    watch_for_rounds(2);
    scene.now_ms += 12000;
    run_rounds(1);
    observer_report_sets(&observer, &report);
    assert_int_equal(report.mongo[0].members[1].recent_lag_ms, 12000);
}

TEST(without_privileges_hello_tells_something, setup, teardown) {
    watch_for_rounds(1);
    set_all(FAKE_NO_PRIVILEGE);
    run_rounds(1);
    struct mongo_facts facts = facts_now();
    assert_true(facts.members[0].answers && facts.members[0].writable);
    assert_int_equal(facts.members[1].state, MONGO_SECONDARY);
    assert_string_equal(facts.members[1].trouble, "auth");
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
}

TEST(our_own_trouble_is_no_evidence, setup, teardown) {
    set_all(FAKE_AUTH);
    watch_for_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_AUTH); /* also before a config is known */
    assert_int_equal(facts_now().member_total, 0);
    assert_string_equal(facts_now().members[0].trouble, "auth");
    set_all(FAKE_UP);
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    set_all(FAKE_AUTH);
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_AUTH);
    assert_int_equal(probe_result_kind(scene.last[WEST].code), PROBE_KIND_VOID);
    /* One that refuses us may be the primary: then nobody can tell that there is none. */
    fake.members[1].mode = fake.members[2].mode = FAKE_UP;
    fake.members[0].region = "us-west-2";
    fake.members[1].region = "us-east-1";
    fake.version = 2;
    run_rounds(2);
    assert_int_equal(scene.last[EAST].code, PROBE_AUTH);
}

TEST(a_region_needs_one_that_could_be_elected, setup, teardown) {
    fake.members[1].hidden = true;
    watch_for_rounds(1);
    assert_int_equal(scene.last[WEST].code, PROBE_NO_MEMBER);
    fake.members[1].hidden = false;
    fake.members[1].state = 3; /* RECOVERING */
    fake.version = 2;
    run_rounds(2);
    assert_int_equal(scene.last[WEST].code, PROBE_NO_MEMBER);
    fake.members[1].state = 2;
    run_rounds(1);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
}

TEST(the_canary, setup, teardown) {
    (void)TEXT_COPY(scene.spec->services[0].mongo.write_check, "nocturnal.noctua");
    watch_for_rounds(1);
    struct mongo_facts facts = facts_now();
    assert_int_equal(fake.write_count, 1);
    assert_string_equal(fake.written_to, "db-1:27017");
    assert_string_equal(fake.written_id, "n1");
    assert_int_equal(facts.write_age_ms, 0);
    assert_string_equal(facts.write_trouble, "");
    run_rounds(3);
    assert_int_equal(fake.write_count, 1); /* who doesn't lead waits */
    scene.now_ms += MONGO_CANARY_MS;
    fake.write_code = 64;
    run_rounds(1);
    assert_int_equal(fake.write_count, 2);
    facts = facts_now();
    assert_string_equal(facts.write_trouble, "wtimeout");
    assert_int_equal(facts.write_age_ms, MONGO_CANARY_MS); /* the last good one */
    fake.write_code = 0;
    probe_mongo_lead(scene.watch, true);
    run_rounds(1);
    assert_int_equal(fake.write_count, 3);
    scene.now_ms += INTERVAL_MS;
    run_rounds(1);
    assert_int_equal(fake.write_count, 4);
    /* Without a primary nothing is sent. */
    fake.members[0].writable = false;
    scene.now_ms += INTERVAL_MS;
    run_rounds(1);
    assert_int_equal(fake.write_count, 4);
    assert_string_equal(facts_now().write_trouble, "no_primary");
}

/* Another ten seconds, in which the set took so many writes. */
static uint32_t rate_after(int64_t writes) {
    fake.writes += writes;
    scene.now_ms += PROBE_MONGO_RATE_MS;
    run_rounds(1);
    return facts_now().write_rate_milli;
}

TEST(the_rate_of_writes, setup, teardown) {
    fake.writes = 500;
    watch_for_rounds(1);
    assert_int_equal(fake.count_count, 1);
    assert_string_equal(fake.counted_at, "db-1:27017");
    assert_int_equal(facts_now().write_rate_milli, MONGO_RATE_UNKNOWN);
    fake.writes = 900;
    run_rounds(4);
    assert_int_equal(fake.count_count, 1); /* not each round */
    assert_int_equal(rate_after(905), 130500);
    assert_int_equal(rate_after(0), 0);
    assert_int_equal(rate_after(INT64_C(1) << 52), MONGO_RATE_UNKNOWN - 1);
    assert_int_equal(rate_after(7), 700);
    /* It dies: what it took is what may be lost. */
    fake.members[0].mode = FAKE_REFUSED;
    assert_int_equal(rate_after(0), 700);
    assert_int_equal(fake.count_count, 5);
    /* Another one counts for itself, from the start. */
    fake.members[1].state = 1;
    fake.members[1].writable = true;
    fake.members[1].term = fake.members[2].term = 8;
    fake.writes = 100000;
    run_rounds(1);
    assert_int_equal(facts_now().write_rate_milli, MONGO_RATE_UNKNOWN);
    assert_string_equal(fake.counted_at, "db-2:27017");
    assert_int_equal(rate_after(20), 2000);
    /* Started anew within the term, or wrapped: counters that go back. */
    assert_int_equal(rate_after(-90000), MONGO_RATE_UNKNOWN);
    assert_int_equal(rate_after(30), 3000);
    /* Elected again: who knows what was in between. */
    fake.members[1].term = fake.members[2].term = 9;
    assert_int_equal(rate_after(30), MONGO_RATE_UNKNOWN);
    assert_int_equal(rate_after(30), 3000);
}

TEST(a_rate_that_is_not_told, setup, teardown) {
    watch_for_rounds(1);
    assert_int_equal(rate_after(30), 3000);
    fake.counting = FAKE_COUNT_REFUSED; /* no privilege: no trouble, and asked seldom */
    assert_int_equal(rate_after(30), MONGO_RATE_UNKNOWN);
    uint32_t before = fake.count_count;
    assert_int_equal(rate_after(30), MONGO_RATE_UNKNOWN);
    assert_int_equal(fake.count_count, before);
    assert_string_equal(facts_now().members[0].trouble, "");
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    scene.now_ms += PROBE_MONGO_RATE_OLD_MS;
    fake.counting = FAKE_COUNT_MISSING;
    assert_int_equal(rate_after(30), MONGO_RATE_UNKNOWN);
    assert_int_equal(fake.count_count, before + 1);
    scene.now_ms += PROBE_MONGO_RATE_OLD_MS;
    fake.counting = FAKE_COUNTS;
    assert_int_equal(rate_after(30), MONGO_RATE_UNKNOWN);
    assert_int_equal(rate_after(30), 3000);
}

/* The round's results don't wait; and a rate that nobody refreshes is none after a while. */
TEST(a_count_that_hangs, setup, teardown) {
    watch_for_rounds(1);
    assert_int_equal(rate_after(30), 3000);
    fake.counting = FAKE_COUNT_HANGS;
    assert_int_equal(rate_after(30), 3000);
    assert_int_equal(fake_waiting(), 1);
    uint32_t before = fake.count_count;
    assert_int_equal(rate_after(30), 3000);
    assert_int_equal(fake.count_count, before); /* one at a time */
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    fake_expire();
    scene.now_ms += PROBE_MONGO_RATE_OLD_MS;
    run_rounds(1);
    assert_int_equal(facts_now().write_rate_milli, MONGO_RATE_UNKNOWN);
    /* What comes from a primary that was is no longer wanted. */
    assert_int_equal(fake_waiting(), 1);
    fake.members[0].writable = false;
    fake.members[0].state = 2;
    fake.members[1].state = 1;
    fake.members[1].writable = true;
    for (uint32_t i = 0; i < 3; i++) {
        fake.members[i].term = 8;
    }
    run_rounds(1);
    fake.counting = FAKE_COUNTS;
    fake.writes = 0;
    fake_count_late();
    fake.writes = 1000;
    run_rounds(1);
    assert_string_equal(fake.counted_at, "db-2:27017");
    assert_int_equal(facts_now().write_rate_milli, MONGO_RATE_UNKNOWN);
    assert_int_equal(rate_after(30), 3000);
    fake.counting = FAKE_COUNT_HANGS; /* until the end, which takes it back */
    (void)rate_after(0);
    assert_int_equal(fake_waiting(), 1);
}

TEST(a_new_place_keeps_what_is_known, setup, teardown) {
    watch_for_rounds(1);
    uint32_t links = fake.link_count;
    scene.spec->services[1] = scene.spec->services[0];
    memset(&scene.spec->services[0], 0, sizeof scene.spec->services[0]);
    (void)TEXT_COPY(scene.spec->services[0].name, "first");
    scene.spec->service_count = 2;
    configure();
    struct mongo_facts facts;
    assert_false(probe_mongo_facts(scene.watch, 0, &facts));
    assert_true(probe_mongo_facts(scene.watch, 1, &facts));
    assert_int_equal(facts.member_total, 3);
    assert_int_equal(fake.link_count, links);
    run_rounds(1);
    assert_int_equal(scene.service, 1);
    /* Asked otherwise, it is another set. */
    (void)TEXT_COPY(scene.spec->services[1].mongo.region_tag, "site");
    configure();
    assert_true(probe_mongo_facts(scene.watch, 1, &facts));
    assert_int_equal(facts.member_total, 0);
}

/* Closed in the middle of a round: no result, no leak, nothing waits (teardown looks). */
TEST(an_end_in_the_middle_of_a_round, setup, teardown) {
    watch_for_rounds(1);
    uint32_t rounds = scene.rounds;
    fake.members[0].mode = fake.members[1].mode = FAKE_HUNG;
    run_until_waiting(2);
    assert_int_equal(scene.rounds, rounds);
}

TEST(the_default_write_concern_is_read_with_the_config, setup, teardown) {
    struct mongo_facts facts;
    fake.default_w = 3;
    watch_for_rounds(1);
    assert_true(probe_mongo_facts(scene.watch, 0, &facts));
    assert_int_equal(facts.default_w, 3);
    fake.default_w = 2;
    scene.now_ms += PROBE_MONGO_CONFIG_MS;
    run_rounds(2);
    assert_true(probe_mongo_facts(scene.watch, 0, &facts));
    assert_int_equal(facts.default_w, 2);
}

/* Only a status about the same config tells which members were just added and don't vote yet. */
TEST(a_config_is_taken_with_a_status_that_is_as_new, setup, teardown) {
    watch_for_rounds(2);
    fake.members[1].mode = fake.members[2].mode = FAKE_REFUSED;
    fake.version = 2;
    fake.changes_before_config = true;
    run_rounds(1);
    assert_int_equal(fake.version, 3);
    assert_int_equal(facts_now().config_version, 1);
    run_rounds(1);
    assert_int_equal(facts_now().config_version, 3);
}
