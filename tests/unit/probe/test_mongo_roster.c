/* The watcher of replica sets: members with split horizons, and a start from the roster. */
#include "mongo/address_book.h"
#include "mongo_scene.h"

static void add_horizons(enum mongo_result by_host, enum mongo_result by_outside) {
    static const char *const names[] = {"out-1:31001", "out-2:31002", "out-3:31003"};
    for (uint32_t i = 0; i < ARRAY_LENGTH(names); i++) {
        fake.members[i].outside = names[i];
        fake.members[i].by_host = by_host;
        fake.members[i].by_outside = by_outside;
    }
}

/* The watcher forgets all that it has read, and gets the roster that it would have stored. */
static void restart(void) {
    struct roster roster;
    watch_for_rounds(1);
    assert_true(probe_mongo_read_roster(scene.watch, 0, &roster));
    scene.spec->services[0].mongo.timeout_ms++;
    configure();
    probe_mongo_add_roster(scene.watch, 0, &roster);
}

static uint32_t count_answering(void) {
    struct mongo_facts facts = facts_now();
    uint32_t count = 0;
    assert_int_equal(facts.member_count, 3);
    for (uint32_t i = 0; i < facts.member_count; i++) {
        assert_true(text_starts_with(facts.members[i].host, "db-"));
        count += facts.members[i].answers;
    }
    return count;
}

TEST(members_are_reached_by_their_outside_names, setup, teardown) {
    add_horizons(MONGO_RESULT_DNS, MONGO_RESULT_OK);
    fake.is_seeded_outside = true;
    (void)TEXT_COPY(scene.spec->services[0].mongo.write_check, "db.noctua");
    watch_for_rounds(2);
    assert_int_equal(count_answering(), 3);
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
    assert_string_equal(fake.written_to, "out-1:31001");
    assert_string_equal(fake.counted_at, "out-1:31001");
    uint32_t hellos = fake.hello_count;
    run_rounds(1);
    assert_int_equal(fake.hello_count - hellos, 3);
    /* The name without an address hides no better reason. */
    fake.members[1].mode = FAKE_REFUSED;
    fake.members[2].mode = FAKE_AUTH;
    run_rounds(3);
    assert_int_equal(scene.last[WEST].code, PROBE_REFUSED);
    assert_int_equal(scene.last[EU].code, PROBE_AUTH);
}

TEST(each_member_has_its_own_side, setup, teardown) {
    add_horizons(MONGO_RESULT_OK, MONGO_RESULT_OK);
    fake.members[1].by_host = MONGO_RESULT_DNS;
    watch_for_rounds(2);
    const struct address_book *book = probe_mongo_addresses(scene.watch, "nocturnal");
    assert_int_equal(count_answering(), 3);
    assert_string_equal(address_book_address(book, "db-2:27017"), "out-2:31002");
    assert_string_equal(address_book_address(book, "db-3:27017"), "db-3:27017");
    fake.members[2].by_host = MONGO_RESULT_REFUSED;
    run_rounds(2);
    assert_int_equal(count_answering(), 3);
    assert_string_equal(address_book_address(book, "db-3:27017"), "out-3:31003");
    assert_null(probe_mongo_addresses(scene.watch, "shop"));
}

TEST(a_name_that_hangs_undoes_no_answer, setup, teardown) {
    add_horizons(MONGO_RESULT_TIMEOUT, MONGO_RESULT_OK);
    fake.is_seeded_outside = true;
    configure();
    run_until_waiting(3);
    assert_int_equal(count_answering(), 3);
    fake_expire();
    assert_int_equal(count_answering(), 3);
    assert_int_equal(scene.last[EAST].code, PROBE_OK);
}

TEST(another_member_answers_for_nobody, setup, teardown) {
    add_horizons(MONGO_RESULT_OK, MONGO_RESULT_OK);
    fake.members[1].outside_leads_to = &fake.members[2];
    watch_for_rounds(2);
    fake.members[1].mode = FAKE_REFUSED;
    run_rounds(3);
    const struct address_book *book = probe_mongo_addresses(scene.watch, "nocturnal");
    assert_int_equal(count_answering(), 2);
    assert_int_equal(scene.last[WEST].code, PROBE_REFUSED);
    assert_string_equal(address_book_address(book, "db-2:27017"), "db-2:27017");
}

TEST(the_name_that_worked_speaks_for_a_failed_member, setup, teardown) {
    add_horizons(MONGO_RESULT_OK, MONGO_RESULT_AUTH);
    fake.members[2].by_host = MONGO_RESULT_REFUSED;
    watch_for_rounds(2);
    fake.members[1].by_host = MONGO_RESULT_REFUSED;
    run_rounds(3);
    assert_int_equal(scene.last[WEST].code, PROBE_REFUSED);
    assert_int_equal(scene.last[EU].code, PROBE_AUTH); /* no name has worked: it may be well */
}

/* From MongoDB 4.4 on, each election raises the config's term. */
TEST(a_new_term_of_the_config_costs_no_round, setup, teardown) {
    for (uint32_t i = 0; i < fake.member_count; i++) {
        fake.members[i].config_term = 7;
    }
    watch_for_rounds(2);
    uint32_t hellos = fake.hello_count;
    fake.members[0].mode = FAKE_REFUSED;
    fake.members[2].config_term = 8;
    run_rounds(1);
    assert_int_equal(fake.hello_count - hellos, 3);
    assert_int_equal(scene.last[EAST].code, PROBE_REFUSED);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
    assert_int_equal(scene.last[EU].code, PROBE_OK);
}

/* A leader inside stored the roster. The only member of the `uri` is dead. */
TEST(the_roster_serves_the_other_side, setup, teardown) {
    add_horizons(MONGO_RESULT_OK, MONGO_RESULT_DNS);
    restart();
    add_horizons(MONGO_RESULT_DNS, MONGO_RESULT_OK);
    set_all(FAKE_REFUSED);
    run_rounds(1);
    assert_int_equal(count_answering(), 0);
    assert_string_equal(facts_now().members[0].trouble, "refused");
    assert_int_equal(scene.last[EAST].code, PROBE_REFUSED);
    fake.members[1].mode = fake.members[2].mode = FAKE_UP;
    run_rounds(2);
    assert_int_equal(count_answering(), 2);
}

TEST(silence_counts_by_the_roster, setup, teardown) {
    fake.members[2].priority = 0;
    restart();
    set_all(FAKE_REFUSED);
    run_rounds(1);
    assert_int_equal(facts_now().member_total, 0);
    assert_int_equal(scene.last[EAST].code, PROBE_REFUSED);
    assert_int_equal(scene.last[WEST].code, PROBE_REFUSED);
    assert_int_equal(scene.last[EU].code, PROBE_NOT_READ);
    assert_int_equal(scene.last[NOWHERE].code, PROBE_NOT_READ);
    scene.spec->services[0].mongo.steer = MONGO_STEER_NONE;
    watch_for_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_NO_PRIMARY);
    assert_int_equal(scene.last[WEST].code, PROBE_OK);
}

/* The east's member is dead in every row. */
TEST(a_wrong_setup_counts_against_nobody, setup, teardown) {
    static const struct {
        enum mongo_result east, west;
        enum probe_result_code code;
    } rows[] = {
        {MONGO_RESULT_REFUSED, MONGO_RESULT_AUTH, PROBE_AUTH},
        {MONGO_RESULT_REFUSED, MONGO_RESULT_CREDENTIALS, PROBE_CREDENTIALS},
        {MONGO_RESULT_REFUSED, MONGO_RESULT_TLS, PROBE_NOT_READ},
        {MONGO_RESULT_REFUSED, MONGO_RESULT_RESET, PROBE_NOT_READ},
        {MONGO_RESULT_REFUSED, MONGO_RESULT_PROTOCOL, PROBE_NOT_READ},
        {MONGO_RESULT_REFUSED, MONGO_RESULT_BUSY, PROBE_NOT_READ},
        {MONGO_RESULT_DNS, MONGO_RESULT_DNS, PROBE_NOT_READ},
        {MONGO_RESULT_REFUSED, MONGO_RESULT_DNS, PROBE_REFUSED},
    };
    restart();
    set_all(FAKE_REFUSED);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        fake.members[0].by_host = rows[i].east;
        fake.members[1].by_host = rows[i].west;
        run_rounds(1);
        assert_int_equal(scene.last[EAST].code, rows[i].code);
        assert_int_equal(probe_result_kind(scene.last[WEST].code), PROBE_KIND_VOID);
    }
}

TEST(a_roster_of_level_3_gives_no_vote, setup, teardown) {
    static const struct roster roster = {.set_name = "rs0", .hosts = {"db-1:27017", "db-2:27017"}};
    set_all(FAKE_REFUSED);
    configure();
    probe_mongo_add_roster(scene.watch, 0, &roster);
    run_rounds(1);
    assert_int_equal(scene.last[EAST].code, PROBE_NOT_READ);
}
