/* What a look at a replica set proves: which config it can't lose any more, and that a majority
 * follows its primary. */
#include "played_set.h"

TEST(test_without_dns_the_roster_names_the_members) {
    static struct mongo_scan scan;
    static struct database_target target = {.roster = {.set_name = "rs0", .hosts = {"m1:1"}}};
    struct error why;
    bool is_done = false;
    play(2, 3, 2);
    played.has_no_dns = true;
    assert_int_equal(found(&why), 0);
    scan_begin(&scan, &clock_system, &played, &target, "", on_done, &is_done);
    played.has_no_dns = false;
    assert_true(is_done);
    assert_non_null(scan_config(&scan, &why));
    scan_end(&scan);
}

TEST(test_a_majority_has_it) {
    struct error why;
    play(2, 3, 2);
    played.members[2].silent = true;
    assert_int_equal(found(&why), 3);
    played.members[1].version = 2; /* so far the primary alone has it */
    assert_int_equal(found(&why), 0);
}

/* Before 4.4 two primaries can take one each, while a link is cut. Nobody is silent. */
TEST(test_two_configs_of_one_version) {
    struct error why;
    play(2, 3, NO_TERM);
    played.members[0].other = true;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "two configs of version 3"));
    played.members[2].silent = false; /* the majority's is the set's */
    assert_int_equal(found(&why), 3);
    played.members[2].version = 2;
    played.members[0].other = false;
    played.members[1].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "was read from 1 of 3"));
}

/* m2 was elected with version 2 in term 3, by m1, which got version 3 of term 2 from m0 later: it
 * is on a majority, and loses against m2's config as soon as that one is heard of. */
TEST(test_a_config_of_an_older_term_can_be_lost) {
    struct error why;
    play(2, 3, 2);
    played.members[1].term = 3;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "term"));
    play(3, 3, 2); /* nobody could take office: the next primary takes it over, or another */
    assert_int_equal(found(&why), 0);
    play(3, 3, 3);
    assert_int_equal(found(&why), 3);
}

/* What a member knew before it told its config says nothing about that config. */
TEST(test_the_term_is_asked_after_the_config) {
    struct error why;
    play(2, 3, 2);
    played.members[1] =
        (struct played){.term = 2, .version = 2, .config_term = 2, .votes_in = 3, .takes = 3};
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    play(2, 3, 2);
    played.members[1].votes_in = 3; /* it had this config when it voted */
    played.members[1].takes = 3;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
}

TEST(test_a_term_that_is_not_told_counts_for_none) {
    struct error why;
    play(2, 3, 2);
    played.members[1].tells_no_status = true;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
}

/* Before 4.4, and after a forced reconfiguration: versions alone decide. */
TEST(test_a_config_without_a_term_is_of_any) {
    struct error why;
    play(7, 3, NO_TERM);
    played.members[0].term = 9;
    assert_int_equal(found(&why), 3);
    played.members[0].tells_no_status = true;
    played.members[1].tells_no_status = true;
    assert_int_equal(found(&why), 3);
}

/* m1 is an arbiter of a set with authentication. */
TEST(test_another_member_vouches_for_one_without_users) {
    struct error why;
    play(2, 3, 2);
    played.members[1].has_no_users = true;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    played.members[0].heard_version = 2;
    assert_int_equal(found(&why), 0);
    played.members[0].heard_version = 3;
    assert_int_equal(found(&why), 3);
    played.members[0].term = 3;
    assert_int_equal(found(&why), 0);
}

/* --- a majority follows the primary --- */

static void on_look(void *context, const struct error *error, const struct database_seen *seen) {
    assert_null(error);
    *(struct database_seen *)context = *seen;
}

static bool is_written(const char *write_check, const char *eid) {
    uv_loop_t loop;
    struct driver *driver;
    struct database_seen seen = {0};
    struct database_target target = the_set();
    (void)TEXT_COPY(target.set.write_check, write_check);
    open_driver(&loop, &driver);
    database_look(driver, &target, DATABASE_WRITTEN, eid, on_look, &seen);
    run_and_close(&loop, driver);
    return seen.holds;
}

TEST(test_a_majority_follows_the_primary) {
    play(3, 3, 3);
    played.members[0].is_primary = true;
    played.members[0].committed_term = 2;
    assert_false(is_written("", "svc/5.1/0"));
    played.members[0].committed_term = 3;
    assert_true(is_written("", "svc/5.1/0"));
}

/* The write of an earlier primary there: a majority has it, and may not follow this one yet. */
TEST(test_a_write_of_an_earlier_term_is_not_enough) {
    play(3, 3, 3);
    played.members[0].is_primary = true;
    played.members[0].committed_term = 2;
    played.written = "svc/5.1/0";
    assert_false(is_written("db.noctua", "svc/5.1/0"));
    played.members[0].committed_term = 3;
    assert_true(is_written("db.noctua", "svc/5.1/0"));
    assert_false(is_written("db.noctua", "svc/6.1/0")); /* another move's */
    played.written = NULL;
    assert_false(is_written("db.noctua", "svc/5.1/0"));
}

/* Why it doesn't hold; "": it does. */
static const char *look_after_force(const char *fence) {
    static struct database_seen seen;
    uv_loop_t loop;
    struct driver *driver;
    struct database_target target = the_set();
    target.forced_epoch = 3;
    played.fence = fence;
    open_driver(&loop, &driver);
    database_look(driver, &target, DATABASE_WRITTEN, "svc/5.4/0", on_look, &seen);
    run_and_close(&loop, driver);
    played.fence = NULL;
    return seen.holds ? "" : seen.words.whole;
}

/* They have a primary, and a majority of their own, and not what was written since. */
TEST(test_an_old_side_proves_nothing) {
    play(3, 3, 3);
    played.members[0].is_primary = true;
    played.members[0].committed_term = 3;
    assert_non_null(strstr(look_after_force("prod/svc/5.2/0"), "the old side is up"));
    assert_string_equal(look_after_force("prod/svc/5.3/0"), "");
    assert_string_equal(look_after_force("void(prod/svc/5.4/0)"), "");
    assert_string_equal(look_after_force(NULL), "");
}
