/* The warnings about a spec that uses the program `rds`. */
#include "spec_scene.h"

#include "config/rds_command.h"

#define ORDERS "--global-cluster orders"
#define ROLE " --role arn:aws:iam::111122223333:role/team/noctua"
#define BOTH "--instance us-east-1=a --instance=us-west-2=b"

static const char *doubt(const char *status, const char *promote, const char *age,
                         const char *timeout) {
    char to[1024];
    (void)snprintf(to, sizeof to,
                   "    home: us-east-1\n"
                   "    databases: {orders: {program: '%s', timeout: 10s, max_lag_age: %s}}\n"
                   "    before_switch: promote\n"
                   "    runbooks: {promote: {timeout: 20m, steps: [{run: '%s', timeout: %s}]}}\n",
                   status, age, promote, timeout);
    assert_int_equal(parse_changed("    home: us-east-1\n", to), ERROR_OK);
    return findings.count == 0 ? "" : findings.items[0].message;
}

TEST(test_good_commands_get_no_warning) {
    assert_string_equal(
        doubt("rds status " ORDERS, "rds promote --global-cluster=Orders", "6m", "20m"), "");
    assert_string_equal(doubt("rds status " BOTH, "rds promote " BOTH, "6m", "20m"), "");
    assert_string_equal(doubt("rds status --global-cluster \"orders\"" ROLE " --external-id a:b/c=",
                              "rds promote " ORDERS ROLE " --external-id=a:b/c=", "6m", "20m"),
                        "");
    assert_string_equal(doubt("rds.sh anything", "rds.sh promote", "30s", "1m"), "");
}

TEST(test_each_mistake_is_named) {
    static const char *const rows[][2] = {
        {"rds", "must be status or promote"},
        {"rds status", "write either --global-cluster"},
        {"rds status orders", "no AWS region"},
        {"rds status " ORDERS " " BOTH, "write either --global-cluster"},
        {"rds status " ORDERS " " ORDERS, "its own command"},
        {"rds status " ORDERS " us-east-1", "without a region"},
        {"rds status --global-cluster", "needs a value"},
        {"rds status --global-cluster arn:aws:rds::1:global-cluster:orders", "only the name"},
        {"rds status --global-cluster a/b", "--global-cluster needs a name"},
        {"rds status --cluster orders", "none of --global-cluster"},
        {"rds status --instance a", "REGION=NAME"},
        {"rds status --instance us-east-1=a", "add --instance us-west-2=NAME"},
        {"rds status " BOTH " " BOTH, "one --instance in each"},
        {"rds status " ORDERS " --role admin", "ARN of an IAM role"},
        {"rds status " ORDERS " --role arn:aws:iam::1234:role/a", "ARN of an IAM role"},
        {"rds status " ORDERS ROLE ROLE, "--role only once"},
        {"rds status " ORDERS " --external-id ab", "needs --role"},
        {"rds status " ORDERS ROLE " --external-id=", "--external-id needs 2 to"},
        {"rds status " ORDERS ROLE " --external-id \"a b\"", "--external-id needs 2 to"},
        {"rds status " ORDERS " #ours", "comment"},
        {"rds status --global-cluster other", "with the same options"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const char *said = doubt(rows[i][0], "rds promote " ORDERS, "6m", "20m");
        if (strstr(said, rows[i][1]) == NULL) {
            fail_msg("%s: %s", rows[i][0], said);
        }
    }
    const char *status = "rds status " ORDERS, *promote = "rds promote " ORDERS;
    assert_non_null(strstr(doubt(status, "rds promote orders", "6m", "20m"), "step 1 of promote"));
    assert_non_null(strstr(doubt(status, promote, "30s", "20m"), "max_lag_age: 6m"));
    assert_non_null(strstr(doubt(status, promote, "6m", "1m"), "timeout: 20m"));
    doubt(status, promote, "6m", "20m");
    spec->services[0].databases[0].timeout_ms = 4000;
    struct error said;
    assert_true(rds_command_doubt(spec, 0, 0, &said));
    assert_non_null(strstr(said.message, "timeout: 10s"));
}

/* A wrong step raises an alarm, and many promotions do end in less time. */
TEST(test_little_time_for_a_promotion_is_only_a_warning) {
    struct error said;
    assert_non_null(
        strstr(doubt("rds status " ORDERS, "rds promote " ORDERS, "6m", "5m"), "timeout: 20m"));
    assert_false(rds_command_find_wrong_step(spec, 0, &said));
}

TEST(test_no_message_repeats_what_may_be_a_secret) {
    static const char *const commands[] = {
        "rds status " ORDERS ROLE " --external-id my hunter2",
        "rds promote " ORDERS ROLE " --external-id my hunter2",
        "rds status " ORDERS ROLE " --external-idhunter2",
        "rds status " ORDERS ROLE " --external-id 'hunter2!'",
        "rds status " ORDERS " -phunter2",
        "rds status " ORDERS " --role hunter2",
        "rds status --global-cluster admin:hunter2@orders",
        "rds status --instance hunter2=",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(commands); i++) {
        struct rds_command command;
        struct error error;
        assert_int_equal(rds_command_read(commands[i], &command, &error), ERROR_INVALID);
        assert_null(strstr(error.message, "hunter2"));
    }
}
