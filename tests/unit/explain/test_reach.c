/* What the nodes report of their reach: the rows of `ready`, and who takes leadership over. n1
 * stands in the active region, and n2 leads. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "explain/ready.h"
#include "handover/heir.h"
#include "explain/reach.h"
#include "base/text.h"
#include "shown.h"

#define NEVER UINT32_MAX

static struct heir_memory memory;
static char reason[REASON_SIZE];
static uint32_t unanswered[NODE_MAX]; /* bits of the members that give that node no answer */

static void report_all(void) {
    group_report(&group, EVERYBODY, all_up);
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        group.reports[n]->certificate_days = 100;
        for (uint32_t i = 0; i < MONGO_MEMBER_MAX; i++) {
            if ((unanswered[n] & BIT(i)) != 0) {
                mongo_lose(&group.reports[n]->mongo[0], i, 25000);
                (void)TEXT_COPY(group.reports[n]->mongo[0].members[i].trouble, "timeout");
            }
        }
    }
}

static void begin(void) {
    memory = (struct heir_memory){0};
    memset(unanswered, 0, sizeof unanswered);
    report_all();
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        group.reports[n]->tells_reach = group.reports[n]->pages = true;
        group.reports[n]->route_count = 0;
        group.reports[n]->lost_link_count = 0;
    }
}

/* Has failed for 10 s, last just now. region: of capacity. */
static struct reach_entry *lose_route(uint32_t node, enum reach_kind kind, uint32_t region) {
    static const char *const names[] = {"zone Z1", "the latch's bucket b", "kubernetes in a region",
                                        "alarm.url", "receiver ops"};
    struct report *report = group.reports[node];
    struct reach_entry *route = &report->routes[report->route_count++];
    *route = (struct reach_entry){.id = 1 + kind + (uint64_t)region * REACH_KIND_COUNT,
                                  .kind = kind,
                                  .services = 1,
                                  .region = region,
                                  .since_ms = 10000,
                                  .cause = "no route"};
    (void)TEXT_COPY(route->name, names[kind]);
    return route;
}

static struct reach_entry *prove_route(uint32_t node, enum reach_kind kind, uint32_t region) {
    struct reach_entry *route = lose_route(node, kind, region);
    route->works = true;
    route->since_ms = 2000;
    return route;
}

static void lose_link(uint32_t node, uint32_t other, uint64_t for_ms) {
    struct report *report = group.reports[node];
    report->lost_links[report->lost_link_count++] =
        (struct lost_link){.node_id = group.state->nodes[other].id, .for_ms = for_ms};
}

/* --- ready --- */

/* All rows about reach that don't pass, a line each. */
static void expect_doubts(const char *expected) {
    static struct move_preview preview;
    struct facts facts;
    char lines[1024] = "";
    bool ready = false;
    size_t i;
    json_t *row;
    report_all();
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_RIGHT});
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &ready));
    json_array_foreach(at("rows"), i, row) {
        const char *result = json_string_value(json_object_get(row, "result"));
        const char *what = json_string_value(json_object_get(row, "what"));
        if (!text_equal(result, "pass") && strstr("reach links pages messages", what) != NULL) {
            (void)snprintf(lines + strlen(lines), sizeof lines - strlen(lines), "%s %s: %s\n",
                           result, what, json_string_value(json_object_get(row, "value")));
        }
    }
    assert_text_equal(lines, expected);
    assert_int_equal(ready, strstr(lines, "FAIL") == NULL);
}

TEST(test_ready_fails_when_no_survivor_has_the_zone, SHOWN) {
    begin();
    expect_doubts("");
    lose_route(EU, ROUTE_ZONE, NONE_INDEX);
    expect_doubts("warning reach: n3 can't use zone Z1: no route\n");
    struct reach_entry *route = lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    expect_doubts("FAIL reach: n2, n3 can't use zone Z1: no route\n");
    (void)TEXT_COPY(route->cause, "AccessDenied");
    lose_route(EAST, ROUTE_ZONE, NONE_INDEX)->services = 2; /* another service's */
    expect_doubts(golden(1));
    route->works = true;
    expect_doubts("warning reach: n3 can't use zone Z1: no route\n");
}

TEST(test_ready_warns_of_a_worse_or_untold_move, SHOWN) {
    begin();
    for (uint32_t n = WEST; n <= EU; n++) {
        lose_route(n, ROUTE_CAPACITY, EAST); /* a failover doesn't need it */
        lose_route(n, ROUTE_CAPACITY, WEST);
        lose_route(n, ROUTE_MESSAGES, NONE_INDEX);
    }
    group.reports[WEST]->pages = false;
    lose_route(EU, ROUTE_PAGES, NONE_INDEX);
    expect_doubts(golden(1));
}

TEST(test_ready_is_quiet_about_new_nodes_and_reports_without_reach, SHOWN) {
    begin();
    group.reports[EU]->pages = false;
    group.reports[EU]->tells_reach = false;
    lose_link(EAST, EU, 3600000);
    lose_link(EU, EAST, REACH_CUT_MS - 1); /* it has just started */
    expect_doubts("");
    group.reports[EU]->lost_links[0].for_ms++;
    expect_doubts(golden(1));
}

TEST(test_ready_names_who_lacks_members, SHOWN_WITH_SET) {
    char expected[512];
    begin();
    unanswered[EU] = BIT(E1) | BIT(E2);
    expect_doubts("");
    /* n2 reaches the west alone: with the east gone, that is no majority. */
    unanswered[WEST] = BIT(X1);
    unanswered[EU] = 0;
    (void)snprintf(expected, sizeof expected, "warning reach: n2 can't use member %s: timeout\n",
                   set.members[X1].host);
    expect_doubts(expected);
    unanswered[EU] = BIT(W1) | BIT(W2);
    (void)snprintf(expected, sizeof expected,
                   "FAIL reach: n2 can't use member %s: timeout\n"
                   "FAIL reach: n3 can't use member %s and 1 more: timeout\n",
                   set.members[X1].host, set.members[W1].host);
    expect_doubts(expected);
}

/* --- who leads --- */

static uint32_t ask_after(uint64_t ms) {
    struct facts facts;
    const struct report *own = group.reports[LEADER_PLACE];
    group.now_ms += ms;
    group.wall_ms += ms;
    report_all();
    scene_facts(&group, LEADER_PLACE, &facts);
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        facts.links[n].up = reach_find_lost_link(own, group.state->nodes[n].id) == NULL;
    }
    return heir_by_reach(&facts, &memory, reason);
}

/* Asked each second: after how many the leader hands over, which must be to that heir. */
static uint32_t seconds_until(uint32_t heir) {
    memory = (struct heir_memory){0};
    for (uint32_t second = 0; second < 120; second++) {
        uint32_t named = ask_after(1000);
        if (named != NONE_INDEX) {
            assert_int_equal(named, heir);
            return second;
        }
    }
    return NEVER;
}

TEST(test_a_leader_that_lacks_a_voter, SHOWN) {
    begin();
    assert_int_equal(seconds_until(EAST), NEVER);
    lose_link(WEST, EU, 0);
    assert_int_equal(seconds_until(EAST), HEIR_LINKS_STEADY_MS / 1000);
    assert_string_equal(reason, "n1 reaches n3, and n2 doesn't");
    group.reports[EAST]->tells_reach = false;
    assert_int_equal(seconds_until(EAST), NEVER);
    group.reports[EAST]->tells_reach = true;
    lose_link(EAST, EU, 0); /* n3 is dead */
    assert_int_equal(seconds_until(EAST), NEVER);
}

TEST(test_a_route_needs_proof_between_two_failures, SHOWN) {
    begin();
    struct reach_entry *failure = lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    assert_int_equal(seconds_until(EU), NEVER);
    struct reach_entry *proof = prove_route(EU, ROUTE_ZONE, NONE_INDEX);
    assert_int_equal(seconds_until(EU), 0);
    assert_string_equal(reason, "n3 reaches zone Z1, and n2 doesn't");
    proof->since_ms = failure->since_ms + 1; /* Route 53 may have died for all since */
    assert_int_equal(seconds_until(EU), NEVER);
    proof->since_ms = 2000;
    failure->last_ms = 2001; /* ... or be back for all */
    assert_int_equal(seconds_until(EU), NEVER);
    failure->last_ms = 0;
    failure->since_ms = HEIR_TARGET_STEADY_MS - 1;
    assert_int_not_equal(seconds_until(EU), 0);
}

TEST(test_the_heir_has_a_right_clock, SHOWN) {
    begin();
    lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    prove_route(EU, ROUTE_ZONE, NONE_INDEX);
    group.ahead_ms[EU] = 3600000;
    assert_int_equal(seconds_until(EU), NEVER);
    prove_route(EAST, ROUTE_ZONE, NONE_INDEX);
    assert_int_equal(seconds_until(EAST), 0);
}

TEST(test_the_heir_reaches_strictly_more, SHOWN) {
    begin();
    lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    prove_route(EU, ROUTE_ZONE, NONE_INDEX);
    lose_link(EU, EAST, 0);
    assert_int_equal(seconds_until(EU), NEVER);

    begin();
    lose_route(WEST, ROUTE_CAPACITY, WEST);
    prove_route(EU, ROUTE_CAPACITY, WEST);
    assert_int_equal(seconds_until(EU), 0);
    lose_route(EU, ROUTE_LATCH, NONE_INDEX);
    assert_int_equal(seconds_until(EU), NEVER);
    /* A move without enough copies is better than none. */
    lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    prove_route(EU, ROUTE_ZONE, NONE_INDEX);
    assert_int_equal(seconds_until(EU), 0);

    begin();
    lose_route(WEST, ROUTE_PAGES, NONE_INDEX);
    prove_route(EU, ROUTE_PAGES, NONE_INDEX);
    assert_int_equal(seconds_until(EU), NEVER);
}

/* The node in the sick region is the last to reach the cluster there. */
TEST(test_a_lost_region_draws_no_leader, SHOWN) {
    begin();
    lose_route(WEST, ROUTE_CAPACITY, EAST);
    prove_route(EAST, ROUTE_CAPACITY, EAST);
    assert_int_equal(seconds_until(EAST), 0);
    group.state->services[0].suspect.open = true;
    assert_int_equal(seconds_until(EAST), NEVER);
}

/* The failover will need that cluster, although the region's checks don't pass yet. */
TEST(test_a_cold_standby_that_starts_early_is_not_lost, SHOWN) {
    let_cold_west_start();
    begin();
    lose_route(WEST, ROUTE_CAPACITY, WEST);
    prove_route(EU, ROUTE_CAPACITY, WEST);
    assert_int_equal(seconds_until(EU), 0);
}

TEST(test_a_leader_that_lacks_members, SHOWN_WITH_SET) {
    begin();
    unanswered[WEST] = BIT(W1) | BIT(W2);
    unanswered[EAST] = BIT(X1);
    assert_int_equal(seconds_until(EU), HEIR_LINKS_STEADY_MS / 1000);
    unanswered[EAST] = unanswered[EU] = unanswered[WEST]; /* they are dead */
    assert_int_equal(seconds_until(EU), NEVER);
}

TEST(test_not_in_the_middle_of_a_step, SHOWN) {
    struct execution *execution = &group.state->services[0].execution;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    begin();
    struct reach_entry *failure = lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    prove_route(EU, ROUTE_ZONE, NONE_INDEX);
    assert_int_equal(seconds_until(EU), BEGIN_WITHIN_MS / 1000);
    execution->phase = EXECUTION_RUNNING;
    execution->steps[0].phase = STEP_ATTEMPTED;
    execution->steps[0].kind = STEP_DNS;
    assert_int_not_equal(seconds_until(EU), 0);
    failure->since_ms = HEIR_ATTEMPT_MS;
    assert_int_equal(seconds_until(EU), 0);
    execution->steps[0].kind = STEP_FORCE;
    assert_int_equal(seconds_until(EU), NEVER);
}

/* A route that fails now here, now there, makes each leader wait longer. */
TEST(test_leadership_does_not_circle, SHOWN) {
    uint32_t tries = 0;
    begin();
    lose_route(WEST, ROUTE_ZONE, NONE_INDEX);
    struct reach_entry *proof = prove_route(EU, ROUTE_ZONE, NONE_INDEX);
    for (uint32_t second = 0; second < 3600; second++) {
        proof->works = second % 4 < 2;
        tries += ask_after(1000) != NONE_INDEX;
    }
    assert_in_range(tries, 8, 13);
    proof->works = true;
    assert_int_equal(ask_after(2 * HEIR_LONGEST_WAIT_MS), EU);
    assert_int_equal(ask_after(HEIR_FIRST_WAIT_MS), EU);
}
