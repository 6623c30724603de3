/* Which members may come back into a replica set, and what the driver sends to change the set. */
#include "played_set.h"

/* --- who may come back --- */

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    assert_null(error);
    (void)snprintf(context, sizeof reading->obstacle.whole, "%s", reading->obstacle.whole);
}

/* What stands against it; left_out NULL: it is in the config already. */
static const char *against_return(const char *host, const struct left_out *left_out) {
    static char words[256];
    uv_loop_t loop;
    struct driver *driver;
    struct database_target target = the_set();
    target.change = DRIVER_SET_READMIT;
    target.host_count = 1;
    (void)TEXT_COPY(target.hosts[0], host);
    if (left_out != NULL) {
        target.left_out = *left_out;
    }
    open_driver(&loop, &driver);
    driver_read(driver, &(struct driver_target){.database = target}, "", on_read, words);
    run_and_close(&loop, driver);
    return words;
}

/* The forced config left m0 alone to acknowledge; m1 got its vote, and hasn't caught up. With m2's
 * vote, too, those two could elect one without what m0 has acknowledged. */
TEST(test_a_vote_waits_for_what_was_acknowledged) {
    play(3, 3, NO_TERM);
    for (uint32_t i = 0; i < VOTERS; i++) {
        played.members[i].committed_term = 3;
        played.members[i].durable = 3;
    }
    played.members[0].is_primary = true;
    played.members[0].committed = 5;
    played.members[0].durable = 6;
    assert_non_null(strstr(against_return("m2:1", NULL), "no majority of the voters has all"));
    played.members[1].durable = 5;
    assert_string_equal(against_return("m2:1", NULL), "");
    played.members[1].tells_no_status = true;
    assert_non_null(strstr(against_return("m2:1", NULL), "no majority of the voters has all"));
    played.members[2].durable = 5;
    assert_string_equal(against_return("m2:1", NULL), "");
    played.members[0].committed = 0; /* another primary's: it hasn't told yet */
    played.members[0].committed_term = 0;
    assert_string_equal(against_return("m2:1", NULL), "");
}

static struct left_out left_out_of(uint64_t term, bool arbiter) {
    struct left_out left_out = {.term = term};
    bson_t *member = BCON_NEW("_id", BCON_INT32(3), "host", BCON_UTF8("m3:1"), "arbiterOnly",
                              BCON_BOOL(arbiter));
    (void)TEXT_COPY(left_out.host, "m3:1");
    left_out.size_bytes = member->len;
    memcpy(left_out.document, bson_get_data(member), member->len);
    bson_destroy(member);
    return left_out;
}

/* Both sides may have used a term, the set and whom it was without: what m3 wrote in it can't be
 * told from what the set has. */
TEST(test_writes_of_a_term_of_the_set_do_not_come_back) {
    struct left_out left_out = left_out_of(3, false);
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[3].oplog_term = 2;
    assert_string_equal(against_return("m3:1", &left_out), "");
    played.members[3].oplog_term = 3;
    assert_non_null(strstr(against_return("m3:1", &left_out), "has writes of term 3"));
    left_out.term = 0; /* not known: the set's own */
    assert_string_equal(against_return("m3:1", &left_out), "");
    played.members[3].oplog_term = 5;
    assert_non_null(strstr(against_return("m3:1", &left_out), "has writes of term 5"));
}

/* Two of three that were left out run: they can elect one of them at any time, and whoever came
 * back from such a primary would bring its newer writes along. */
TEST(test_the_old_side_comes_one_at_a_time) {
    struct left_out left_out = left_out_of(5, false);
    play(5, 2, NO_TERM);
    played.members[0].version = 20000;
    played.members[0].is_forced = true;
    played.members[0].is_primary = true;
    assert_non_null(strstr(against_return("m2:1", &left_out), "m1:1"));
    played.members[1].silent = true;
    assert_string_equal(against_return("m2:1", &left_out), "");
    played.members[1] = played.members[0]; /* it knows that it is out */
    played.members[1].is_primary = false;
    assert_string_equal(against_return("m2:1", &left_out), "");
}

/* Without a vote it can come while others lag; an arbiter has its vote from the first. */
TEST(test_who_comes_without_a_vote_waits_for_nobody) {
    struct left_out member = left_out_of(3, false);
    struct left_out arbiter = left_out_of(3, true);
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[0].committed = 5;
    played.members[0].committed_term = 5;
    played.members[0].durable = 5;
    assert_string_equal(against_return("m3:1", &member), "");
    assert_non_null(strstr(against_return("m3:1", &arbiter), "no majority of the voters has all"));
}

/* No watcher has told this driver any address. */
TEST(test_members_count_once_from_outside) {
    struct left_out left_out = {.term = 5, .host = "m2:1"};
    struct error why;
    bson_t *member = BCON_NEW("_id", BCON_INT32(2), "host", BCON_UTF8("m2:1"), "horizons", "{",
                              "outside", BCON_UTF8("o2:1"), "}");
    left_out.size_bytes = member->len;
    memcpy(left_out.document, bson_get_data(member), member->len);
    bson_destroy(member);
    play(5, 2, NO_TERM);
    played.is_outside = true;
    assert_int_equal(found(&why), 2);
    played.members[1].silent = played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "read from 1 of 3 voters"));
    play(5, 2, NO_TERM);
    played.members[0].version = 20000;
    played.members[0].is_forced = true;
    played.members[0].is_primary = true;
    assert_non_null(strstr(against_return("m2:1", &left_out), "o1:1 runs with the old config"));
    played.members[1].silent = true;
    assert_string_equal(against_return("m2:1", &left_out), "");
    played.is_outside = false;
}

/* A server that is still loading its config answers like an empty one, and may have old writes. */
TEST(test_only_an_empty_member_comes_without_its_oplog) {
    struct left_out left_out = left_out_of(3, false);
    play(5, 3, NO_TERM);
    played.written = NULL;
    played.members[0].is_primary = true;
    played.members[3].is_loading = true;
    assert_non_null(strstr(against_return("m3:1", &left_out), "doesn't report the end"));
    played.members[3].is_empty = true;
    assert_string_equal(against_return("m3:1", &left_out), "");
    played.members[3].has_no_users = true; /* but it has a config */
    assert_non_null(strstr(against_return("m3:1", &left_out), "refuses Noctua's login"));
}

/* The secondaries answered before the primary did, and the application wrote in between. */
TEST(test_writes_between_two_answers_hold_no_vote_up) {
    play(3, 3, NO_TERM);
    played.members[0] = (struct played){.term = 3,
                                        .version = 3,
                                        .is_primary = true,
                                        .committed_term = 3,
                                        .committed = 5,
                                        .durable = 6,
                                        .heard_version = 3,
                                        .heard_durable = 4};
    assert_non_null(strstr(against_return("m2:1", NULL), "no majority of the voters has all"));
    played.members[0].heard_durable = 5;
    assert_string_equal(against_return("m2:1", NULL), "");
}

static void on_sent(void *context, const struct driver_sent *sent) {
    (void)snprintf(context, sizeof sent->message.whole, "%s", sent->message.whole);
}

static const char *send_readmission(const struct driver_change *change,
                                    const struct left_out *left_out) {
    static char words[sizeof((struct driver_sent *)NULL)->message];
    uv_loop_t loop;
    struct driver *driver;
    struct database_target target = the_set();
    target.change = DRIVER_SET_READMIT;
    target.host_count = 1;
    target.left_out = *left_out;
    (void)TEXT_COPY(target.hosts[0], left_out->host);
    open_driver(&loop, &driver);
    driver_send(driver, &(struct driver_target){.database = target}, change, on_sent, words);
    run_and_close(&loop, driver);
    return words;
}

static void read_state(struct driver_reading *ret) {
    bson_t *reply = config_of(&played.members[0]);
    bson_t document;
    bson_iter_t config;
    struct error error;
    const uint8_t *data;
    uint32_t length;
    memset(ret, 0, sizeof *ret);
    assert_true(bson_iter_init_find(&config, reply, "config"));
    bson_iter_document(&config, &length, &data);
    assert_true(bson_init_static(&document, data, length));
    assert_int_equal(mongo_config_split(&document, ret, &error), ERROR_OK);
    bson_destroy(reply);
}

/* It brings nobody in: it keeps what was sent before from doing so. */
TEST(test_a_burn_is_sent_whoever_would_come) {
    struct left_out left_out = left_out_of(3, false);
    struct driver_reading reading;
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[3].oplog_term = 3;
    read_state(&reading);
    struct driver_change change = {.fence_after = "prod/svc/5.2/0",
                                   .deadline_boottime_ms = UINT64_MAX,
                                   .state_before = &reading.state,
                                   .state_after = &reading.state};
    played.reconfigs = 0;
    assert_non_null(strstr(send_readmission(&change, &left_out), "has writes of term 3"));
    assert_int_equal(played.reconfigs, 0);
    change.fence_after = "void(prod/svc/5.2/0)";
    change.state_before = NULL;
    change.state_after = NULL;
    (void)send_readmission(&change, &left_out);
    assert_int_equal(played.reconfigs, 1);
}

static int64_t version_after(int64_t version, uint64_t forced_version) {
    char words[sizeof((struct driver_sent *)NULL)->message];
    const struct driver_change change = {.fence_after = "prod/svc/5.2/0",
                                         .deadline_boottime_ms = UINT64_MAX};
    uv_loop_t loop;
    struct driver *driver;
    struct database_target target = the_set();
    target.forced_version = forced_version;
    play(5, version, NO_TERM);
    played.members[0].is_primary = true;
    open_driver(&loop, &driver);
    driver_send(driver, &(struct driver_target){.database = target}, &change, on_sent, words);
    run_and_close(&loop, driver);
    return played.asked_version;
}

/* Whoever adopts an old side wants it to win. On the forced side versions have gone on from above
 * whatever the forced one became. */
TEST(test_an_adopted_old_side_has_the_highest_version) {
    assert_int_equal(version_after(3, 0), 4);
    assert_int_equal(version_after(99467, 3), 3 + 110000 + 1);
    assert_int_equal(version_after(110004, 3), 110005);
    assert_int_equal(version_after(3, 3), 3 + 2 * 110000 + 1);
}

/* It may take its time as long as it answers otherwise. */
TEST(test_who_hangs_over_a_config_is_given_up) {
    struct driver_reading reading;
    char words[sizeof((struct driver_sent *)NULL)->message];
    uv_loop_t loop;
    struct driver *driver;
    struct database_target target = the_set();
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[0].last_answers = 5;
    played.reconfigs = 0;
    read_state(&reading);
    const struct driver_change change = {.fence_after = "prod/svc/5.2/0",
                                         .deadline_boottime_ms = UINT64_MAX};
    target.set.timeout_ms = 10;
    target.set.fall = 3;
    open_driver(&loop, &driver);
    driver_send(driver, &(struct driver_target){.database = target}, &change, on_sent, words);
    run_and_close(&loop, driver);
    assert_string_equal(words, "m0:1 got the request and doesn't answer any more (timeout)");
    assert_int_equal(played.reconfigs, 1);
    assert_int_equal(played.hellos, 4 + 3);
}

/* Whoever is elsewhere, also where one before is silent, and who can't stand yet. */
TEST(test_a_freeze_is_ended) {
    char words[sizeof((struct driver_sent *)NULL)->message];
    uv_loop_t loop;
    struct driver *driver;
    struct database_target target = the_set();
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[1].silent = true;
    played.thaws = 0;
    open_driver(&loop, &driver);
    database_act(driver, &target, DATABASE_UNFROZEN, "svc/5.1/0", UINT64_MAX, on_sent, words);
    run_and_close(&loop, driver);
    assert_int_equal(played.thaws, 1u << 2);
    played.thaws = 0;
    played.members[2].rolls_back = true;
    open_driver(&loop, &driver);
    database_act(driver, &target, DATABASE_UNFROZEN, "svc/5.1/0", UINT64_MAX, on_sent, words);
    run_and_close(&loop, driver);
    assert_int_equal(played.thaws, 1u << 2);
}
