/* The role that facts about RDS mean, and each decision of a promotion from east to west. */
#include "promotion.h"

#include <string.h>

#include "base/text.h"
#include "obstacles.h"
#include "role.h"
#include "test.h"

#define EAST "us-east-1"
#define WEST "us-west-2"

static const struct rds_command global = {.global_cluster = "orders"};
static const struct rds_command replicas = {.instance_count = 2};
static struct rds_facts east, west;
static struct rds_promotion promotion;
static struct rds_decision made;
static uint64_t now_ms;

static void begin(enum rds_move move, const struct rds_command *command) {
    east = (struct rds_facts){
        .command = command,
        .region = EAST,
        .members = {{.region = EAST, .is_writer = true}, {.region = WEST, .is_connected = true}},
        .member_count = command == &global ? 2 : 0,
        .status = "available",
        .writer_status = "available",
        .instance_count = 1,
    };
    west = east;
    west.region = WEST;
    west.is_replica = command == &replicas;
    promotion = (struct rds_promotion){.move = move, .from = EAST};
    now_ms = 1000000;
}

static void make_west_the_writer(void) {
    west.members[0].is_writer = west.is_replica = false;
    west.members[1].is_writer = true;
}

static void show_operation(const char *to, bool allows_loss) {
    west.operation = (struct rds_operation){.is_running = true, .allows_loss = allows_loss};
    (void)TEXT_COPY(west.operation.to, to);
}

/* `source` is the reading of the writer's region, if the promotion asks for one. */
static enum rds_next decide_with(const struct rds_facts *source, uint64_t after_ms) {
    now_ms += after_ms;
    bool is_asked = rds_promotion_source(&promotion, &west) != NULL;
    made = rds_promotion_decide(&promotion, &west, is_asked ? source : NULL, now_ms);
    return made.next;
}

static enum rds_next decide(uint64_t after_ms) {
    return decide_with(&east, after_ms);
}

static void answer(enum rds_answer what) {
    error_fill(&promotion.trouble, ERROR_REFUSED, "AWS's reason");
    rds_promotion_note(&promotion, what, now_ms);
}

static void assert_sends(enum rds_next next, enum rds_change change, const char *at) {
    assert_int_equal(next, RDS_SEND);
    assert_int_equal(made.change, change);
    assert_string_equal(made.at, at);
}

static void assert_gives_up(enum rds_next next, const char *words) {
    assert_int_equal(next, RDS_GIVE_UP);
    assert_non_null(strstr(made.words, words));
}

TEST(test_routine_work_leaves_a_primary_usable) {
    static const struct {
        const char *status;
        enum database_role role;
        bool is_obstacle;
    } rows[] = {
        {"available", DATABASE_PRIMARY, false},
        {"backing-up", DATABASE_PRIMARY, false},
        {"modifying", DATABASE_PRIMARY, false},
        {"a-status-of-next-year", DATABASE_PRIMARY, false},
        {"rebooting", DATABASE_CHANGING, false},
        {"", DATABASE_CHANGING, false},
        {"storage-full", DATABASE_CHANGING, true},
        {"failed", DATABASE_CHANGING, true},
        {"upgrade-failed", DATABASE_CHANGING, true},
        {"migration-failed", DATABASE_CHANGING, true},
        {"incompatible-parameters", DATABASE_CHANGING, true},
        {"incompatible-create", DATABASE_CHANGING, true},
        {"incompatible-option-group", DATABASE_PRIMARY, false},
        {"inaccessible-encryption-credentials", DATABASE_CHANGING, true},
    };
    char obstacle[DATABASE_OBSTACLE_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        begin(RDS_MOVE_FAILOVER, &global);
        (void)TEXT_COPY(east.writer_status, rows[i].status);
        assert_int_equal(rds_role(&east), rows[i].role);
        assert_int_equal(rds_find_obstacle(&east, obstacle), rows[i].is_obstacle);
    }
}

TEST(test_a_standby_that_has_failed_or_stopped_replicating_is_an_obstacle) {
    static const struct {
        const char *status;
        bool is_following, is_obstacle;
    } rows[] = {
        {"replicating", true, false},
        {"replication stop point set", true, false},
        {"error", false, false},
        {"stopped", false, true},
        {"terminated", false, false},
        {"replication stop point reached", false, true},
        {"replication degraded", false, true},
    };
    char obstacle[DATABASE_OBSTACLE_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        begin(RDS_MOVE_FAILOVER, &replicas);
        (void)TEXT_COPY(west.replication, rows[i].status);
        assert_int_equal(rds_is_following(&west), rows[i].is_following);
        assert_int_equal(rds_find_obstacle(&west, obstacle), rows[i].is_obstacle);
    }
    begin(RDS_MOVE_FAILOVER, &replicas);
    (void)TEXT_COPY(west.status, "incompatible-option-group");
    assert_true(rds_find_obstacle(&west, obstacle));
    begin(RDS_MOVE_FAILOVER, &global);
    west.members[1].has_failed_to_resync = true;
    assert_true(rds_find_obstacle(&west, obstacle));
}

TEST(test_no_cure_discards_what_may_be_the_only_copy) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
    begin(RDS_MOVE_FAILOVER, &replicas);
    (void)TEXT_COPY(west.status, "storage-full");
    assert_true(rds_find_obstacle(&west, obstacle));
    assert_null(strstr(obstacle, "replace"));
}

TEST(test_a_restarting_secondary_blocks_only_a_switchover) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
    begin(RDS_MOVE_FAILOVER, &global);
    (void)TEXT_COPY(west.writer_status, "rebooting");
    assert_false(rds_find_obstacle(&west, obstacle));
    assert_true(rds_find_switchover_obstacle(&west, obstacle));
    assert_sends(decide(0), RDS_FAIL_OVER, WEST);
}

TEST(test_only_documentdb_waits_for_a_third_region) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
    begin(RDS_MOVE_SWITCHOVER, &global);
    east.members[east.member_count++] = (struct rds_member){.region = "eu-west-1"};
    assert_false(rds_find_switchover_obstacle(&east, obstacle));
    (void)TEXT_COPY(east.engine, "docdb");
    assert_true(rds_find_switchover_obstacle(&east, obstacle));
    assert_non_null(strstr(obstacle, "eu-west-1"));
}

TEST(test_a_switchover_goes_to_the_writers_region_once) {
    begin(RDS_MOVE_SWITCHOVER, &global);
    assert_sends(decide(0), RDS_SWITCH_OVER, EAST);
    answer(RDS_ACCEPTED);
    assert_int_equal(decide(50000), RDS_WAIT); /* the reads are stale */
    show_operation(WEST, false);
    assert_int_equal(decide(600000), RDS_WAIT);
    make_west_the_writer();
    assert_int_equal(decide(3000), RDS_WAIT);
    west.operation.is_running = false;
    assert_int_equal(decide(3000), RDS_SUCCEED);
}

TEST(test_a_primary_is_watched_if_no_operation_was_seen) {
    begin(RDS_MOVE_UNDO, &global);
    make_west_the_writer();
    assert_int_equal(decide(0), RDS_WAIT);
    assert_int_equal(decide(9000), RDS_WAIT);
    assert_int_equal(decide(1000), RDS_SUCCEED);
}

TEST(test_an_unanswered_request_is_repeated_only_if_nothing_shows) {
    begin(RDS_MOVE_FAILOVER, &global);
    assert_null(rds_promotion_source(&promotion, &west));
    assert_sends(decide(0), RDS_FAIL_OVER, WEST);
    answer(RDS_UNANSWERED);
    assert_int_equal(decide(9000), RDS_WAIT);
    assert_sends(decide(1000), RDS_FAIL_OVER, WEST);
    answer(RDS_UNANSWERED);
    show_operation(WEST, true);
    assert_int_equal(decide(20000), RDS_WAIT);
    make_west_the_writer(); /* the operation stays while the old region is dead */
    assert_int_equal(decide(3000), RDS_SUCCEED);
}

TEST(test_an_abandoned_switchover_fails) {
    begin(RDS_MOVE_SWITCHOVER, &global);
    show_operation(WEST, false);
    assert_int_equal(decide(0), RDS_WAIT);
    west.operation.is_running = false;
    assert_gives_up(decide(3000), "abandoned");
}

/* Plays the program's loop while AWS gives one answer to every request, for at most 10 minutes.
 * Returns the time from the first request to the last. */
static uint64_t answer_all(enum rds_answer what) {
    uint64_t first_ms = now_ms, last_ms = now_ms;
    for (enum rds_next next = decide(0); next != RDS_GIVE_UP && now_ms < first_ms + 600000;
         next = decide(2900)) {
        if (next == RDS_SEND) {
            answer(what);
            last_ms = now_ms;
        }
    }
    return last_ms - first_ms;
}

TEST(test_a_switchover_is_requested_until_aws_has_refused_for_30_seconds) {
    begin(RDS_MOVE_SWITCHOVER, &global);
    assert_in_range(answer_all(RDS_REFUSED), 30000, 33000);
    assert_gives_up(made.next, "AWS's reason");
}

TEST(test_only_a_switchover_that_can_be_undone_is_given_up) {
    static const struct {
        enum rds_move move;
        bool leads_to_users;
        enum rds_answer answer;
    } rows[] = {
        {RDS_MOVE_SWITCHOVER, true, RDS_REFUSED},
        {RDS_MOVE_SWITCHOVER, false, RDS_THROTTLED},
        {RDS_MOVE_UNDO, true, RDS_REFUSED},
        {RDS_MOVE_FAILOVER, false, RDS_REFUSED},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        begin(rows[i].move, &global);
        promotion.leads_to_users = rows[i].leads_to_users;
        assert_in_range(answer_all(rows[i].answer), 580000, 600000);
    }
    answer(RDS_REFUSED);
    assert_int_equal(decide(0), RDS_WAIT);
    assert_non_null(strstr(made.words, "from the global cluster"));
    answer(RDS_FORBIDDEN);
    assert_gives_up(decide(0), "AWS's reason");
}

TEST(test_no_switchover_is_given_up_while_a_request_may_yet_show) {
    begin(RDS_MOVE_SWITCHOVER, &global);
    (void)answer_all(RDS_UNANSWERED);
    assert_int_equal(made.next, RDS_GIVE_UP);
    assert_true(now_ms >= promotion.sent_ms + 60000);
}

TEST(test_no_failed_reading_ends_a_switchover_that_aws_has_accepted) {
    begin(RDS_MOVE_SWITCHOVER, &global);
    assert_sends(decide(0), RDS_SWITCH_OVER, EAST);
    answer(RDS_ACCEPTED);
    error_fill(&promotion.trouble, ERROR_DENIED, "not allowed");
    assert_int_equal(rds_promotion_decide(&promotion, NULL, NULL, now_ms + 600000).next, RDS_WAIT);
}

/* AWS accepts the request that was just made, and ends the switchover with the old writer. */
static void abandon(void) {
    answer(RDS_ACCEPTED);
    show_operation(WEST, false);
    assert_int_equal(decide(3000), RDS_WAIT);
    west.operation.is_running = false;
    assert_int_equal(decide(30000), RDS_WAIT);
    assert_non_null(strstr(made.words, "AWS has abandoned the switchover"));
}

TEST(test_an_abandoned_way_back_is_requested_again_after_growing_pauses) {
    static const uint64_t pauses_ms[] = {15000, 30000, 60000, 120000, 120000};
    for (enum rds_move move = RDS_MOVE_SWITCHOVER; move <= RDS_MOVE_UNDO; move += 2) {
        begin(move, &global);
        promotion.leads_to_users = true;
        assert_sends(decide(0), RDS_SWITCH_OVER, EAST);
        for (size_t i = 0; i < ARRAY_LENGTH(pauses_ms); i++) {
            abandon();
            assert_int_equal(decide(pauses_ms[i] - 1), RDS_WAIT);
            assert_sends(decide(1), RDS_SWITCH_OVER, EAST);
        }
    }
}

TEST(test_the_pause_after_an_abandoned_switchover_holds_no_failover) {
    begin(RDS_MOVE_UNDO, &global);
    for (int i = 0; i < 4; i++) {
        assert_sends(decide(120000), RDS_SWITCH_OVER, EAST);
        abandon();
    }
    promotion.is_writer_dead = true;
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
    assert_sends(decide_with(NULL, 60000), RDS_FAIL_OVER, WEST);
}

TEST(test_an_undo_fails_over_after_a_minute_of_refusals_if_the_writer_is_voted_dead) {
    begin(RDS_MOVE_UNDO, &global);
    promotion.is_writer_dead = true;
    for (int i = 0; i <= 4; i++) {
        assert_sends(decide(15000), RDS_SWITCH_OVER, EAST);
        answer(RDS_REFUSED);
    }
    assert_sends(decide(0), RDS_FAIL_OVER, WEST);
    answer(RDS_REFUSED);
    assert_int_equal(decide(0), RDS_WAIT);
    promotion.is_writer_dead = false;
    assert_sends(decide(15000), RDS_SWITCH_OVER, EAST);
}

TEST(test_neither_throttling_nor_a_switchovers_refusals_allow_a_loss) {
    for (enum rds_move move = RDS_MOVE_SWITCHOVER; move <= RDS_MOVE_UNDO; move += 2) {
        begin(move, &global);
        promotion.leads_to_users = promotion.is_writer_dead = true;
        (void)answer_all(move == RDS_MOVE_UNDO ? RDS_THROTTLED : RDS_REFUSED);
        assert_sends(decide(15000), RDS_SWITCH_OVER, EAST);
    }
}

static void remove_member(uint32_t index) {
    west.members[index] = west.members[--west.member_count];
}

static void assert_succeeds(const char *words) {
    assert_int_equal(decide(0), RDS_WAIT);
    assert_int_equal(decide(10000), RDS_SUCCEED);
    assert_string_equal(made.words, words);
}

TEST(test_a_move_that_ends_beside_a_detached_writer_says_so) {
    const char *both = WEST " is the primary, but " EAST
                            " may also take writes, because no global cluster joins the two";
    for (enum rds_move move = RDS_MOVE_FAILOVER; move <= RDS_MOVE_UNDO; move++) {
        begin(move, &global);
        make_west_the_writer();
        assert_succeeds(WEST " is the primary");

        begin(move, &global);
        make_west_the_writer();
        remove_member(0);
        assert_succeeds(both);

        begin(move, &global);
        remove_member(1);
        west.is_detached = true;
        assert_succeeds(both);
    }
}

TEST(test_no_switchover_begins_in_a_region_that_is_no_member) {
    begin(RDS_MOVE_SWITCHOVER, &global);
    promotion.from = "eu-west-1";
    assert_gives_up(decide(0), "eu-west-1 is no member of the global cluster");
}

TEST(test_a_failover_overtakes_only_a_switchover_to_its_region) {
    begin(RDS_MOVE_FAILOVER, &global);
    show_operation("eu-west-1", false);
    assert_int_equal(decide(0), RDS_WAIT);
    show_operation(WEST, false);
    assert_int_equal(decide(3000), RDS_WAIT);
    assert_sends(decide(30000), RDS_FAIL_OVER, WEST);
    answer(RDS_REFUSED);
    assert_int_equal(decide(29000), RDS_WAIT);
    assert_sends(decide(1000), RDS_FAIL_OVER, WEST);
    answer(RDS_ACCEPTED);
    assert_int_equal(decide(600000), RDS_WAIT);
}

TEST(test_a_failover_that_stays_listed_holds_no_third_region) {
    begin(RDS_MOVE_FAILOVER, &global);
    west.members[west.member_count++] = (struct rds_member){.region = "eu-west-1"};
    show_operation("eu-west-1", true);
    assert_int_equal(rds_role(&west), DATABASE_CHANGING);
    assert_int_equal(decide(0), RDS_WAIT);
    west.members[0].is_writer = false;
    west.members[2].is_writer = true;
    assert_int_equal(rds_role(&west), DATABASE_STANDBY);
    assert_sends(decide(3000), RDS_FAIL_OVER, WEST);
}

TEST(test_a_throttled_writer_is_not_down) {
    for (enum rds_move move = RDS_MOVE_SWITCHOVER; move <= RDS_MOVE_UNDO; move += 2) {
        begin(move, &global);
        promotion.is_writer_dead = true;
        error_fill(&promotion.trouble, ERROR_LIMIT, "throttled");
        assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
        assert_int_equal(decide_with(NULL, 600000), RDS_WAIT);
        assert_sends(decide(3000), RDS_SWITCH_OVER, EAST);
    }
}

TEST(test_an_operation_restarts_the_wait_for_the_writer) {
    begin(RDS_MOVE_UNDO, &global);
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    promotion.is_writer_dead = true;
    assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
    show_operation(EAST, false);
    assert_int_equal(decide(120000), RDS_WAIT);
    west.operation.is_running = false;
    assert_int_equal(decide_with(NULL, 3000), RDS_WAIT);
}

TEST(test_no_switchover_ends_beside_a_second_writable_instance) {
    begin(RDS_MOVE_SWITCHOVER, &replicas);
    make_west_the_writer();
    assert_gives_up(decide(0), "also takes writes");
    east.is_replica = true;
    assert_int_equal(decide(0), RDS_WAIT);
    assert_int_equal(decide(10000), RDS_SUCCEED);
}

TEST(test_a_secondary_is_judged_by_its_best_instance) {
    static const char *const pages[] = {
        "<R><DescribeDBClustersResult><DBClusters><C><DBClusterIdentifier>w</DBClusterIdentifier>"
        "<Status>available</Status><DBClusterMembers><M><DBInstanceIdentifier>a"
        "</DBInstanceIdentifier></M><M><DBInstanceIdentifier>b</DBInstanceIdentifier></M>"
        "</DBClusterMembers></C></DBClusters></DescribeDBClustersResult></R>",
        "<R><DescribeDBInstancesResult><DBInstances><I><DBInstanceIdentifier>a"
        "</DBInstanceIdentifier><DBInstanceStatus>deleting</DBInstanceStatus></I><I>"
        "<DBInstanceIdentifier>b</DBInstanceIdentifier><DBInstanceStatus>available"
        "</DBInstanceStatus></I></DBInstances></DescribeDBInstancesResult></R>"};
    char marker[RDS_MARKER_SIZE], obstacle[DATABASE_OBSTACLE_SIZE];
    struct error error;
    struct rds_facts facts = {.command = &global,
                              .region = WEST,
                              .cluster = "w",
                              .members = {{.region = WEST, .name = "w"}},
                              .member_count = 1};
    for (uint32_t i = 0; i < ARRAY_LENGTH(pages); i++) {
        assert_int_equal(rds_facts_add(&facts, RDS_PAGE_CLUSTERS + i, pages[i], strlen(pages[i]),
                                       marker, &error),
                         ERROR_OK);
    }
    assert_int_equal(facts.instance_count, 2);
    assert_false(rds_find_obstacle(&facts, obstacle));
}

TEST(test_a_silent_api_alone_lets_an_undo_lose_nothing) {
    begin(RDS_MOVE_UNDO, &global);
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
    assert_sends(decide_with(NULL, 600000), RDS_TAKE_OVER, WEST);

    begin(RDS_MOVE_UNDO, &global);
    (void)TEXT_COPY(east.writer_status, "rebooting");
    assert_sends(decide(0), RDS_SWITCH_OVER, EAST);
    assert_sends(decide(600000), RDS_SWITCH_OVER, EAST);

    begin(RDS_MOVE_UNDO, &replicas);
    assert_gives_up(decide(0), "risk of loss");
    promotion.is_writer_dead = true;
    assert_sends(decide(0), RDS_PROMOTE_REPLICA, WEST);
}

TEST(test_an_undo_overtakes_its_own_switchover_if_the_writers_region_dies) {
    begin(RDS_MOVE_UNDO, &global);
    assert_sends(decide(0), RDS_SWITCH_OVER, EAST);
    answer(RDS_ACCEPTED);
    show_operation(WEST, false);
    promotion.is_writer_dead = true; /* the switchover itself makes the checks fail */
    (void)TEXT_COPY(east.writer_status, "rebooting");
    for (int i = 0; i < 3; i++) {
        assert_int_equal(decide(100000), RDS_WAIT);
    }
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    assert_int_equal(decide_with(NULL, 3000), RDS_WAIT);
    assert_int_equal(decide_with(NULL, 60000), RDS_WAIT);
    assert_sends(decide_with(NULL, 30000), RDS_FAIL_OVER, WEST);
    answer(RDS_ACCEPTED);
    assert_int_equal(decide_with(NULL, 600000), RDS_WAIT);
}

TEST(test_only_an_undo_allows_loss_when_the_writer_stays_silent_and_is_voted_dead) {
    begin(RDS_MOVE_UNDO, &global);
    promotion.is_writer_dead = true;
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
    assert_sends(decide(59000), RDS_SWITCH_OVER, EAST);
    assert_int_equal(decide_with(NULL, 3000), RDS_WAIT);
    assert_int_equal(decide_with(NULL, 59000), RDS_WAIT);
    assert_sends(decide_with(NULL, 1000), RDS_FAIL_OVER, WEST);

    begin(RDS_MOVE_SWITCHOVER, &global);
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
    assert_gives_up(decide_with(NULL, 30000), "no answer");

    begin(RDS_MOVE_SWITCHOVER, &global);
    promotion.leads_to_users = promotion.is_writer_dead = true;
    error_fill(&promotion.trouble, ERROR_UNAVAILABLE, "no answer");
    assert_int_equal(decide_with(NULL, 0), RDS_WAIT);
    assert_int_equal(decide_with(NULL, 600000), RDS_WAIT);
}

TEST(test_a_cluster_without_an_instance_is_not_promoted) {
    begin(RDS_MOVE_FAILOVER, &global);
    west.instance_count = 0;
    assert_gives_up(decide(0), "no instance");
}

TEST(test_a_replica_is_promoted_only_by_a_failover) {
    begin(RDS_MOVE_SWITCHOVER, &replicas);
    assert_gives_up(decide(0), "noctuactl failover");
    begin(RDS_MOVE_FAILOVER, &replicas);
    assert_sends(decide(0), RDS_PROMOTE_REPLICA, WEST);
    answer(RDS_ACCEPTED);
    (void)TEXT_COPY(west.status, "rebooting");
    assert_int_equal(rds_role(&west), DATABASE_CHANGING);
    assert_int_equal(decide(120000), RDS_WAIT);
    make_west_the_writer();
    assert_int_equal(decide(3000), RDS_WAIT);
    (void)TEXT_COPY(west.status, "backing-up");
    assert_int_equal(decide(3000), RDS_SUCCEED);
}
