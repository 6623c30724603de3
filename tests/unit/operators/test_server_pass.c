/* Requests that reach a node which doesn't lead. One server plays both nodes: what the follower
 * hands over is given back to it as the leader, and the answer as the follower. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/text.h"
#include "played.h"

enum { FOLLOWER = 0, LEADER = 1 };

/* Gives the last thing that was handed over to whom it is for. */
static void deliver(void) {
    const struct handed *handed = &node.handed[node.handed_count - 1];
    uint32_t from = handed->answer ? LEADER : FOLLOWER;
    node.place = handed->answer ? FOLLOWER : LEADER;
    assert_int_equal(handed->to, id_of(node.place));
    operator_server_on_passed(node.server, id_of(from), handed->answer, handed->bytes,
                              handed->size_bytes);
}

/* Asks the follower, and plays both ways. */
static const Noctua__Reply *ask_follower(struct tester *tester, const Noctua__Request *request) {
    uint32_t before = node.handed_count;
    node.place = FOLLOWER;
    tester_clear(tester);
    tester_send(tester, request);
    UNTIL(node.handed_count == before + 1);
    assert_false(node.handed[before].answer);
    deliver();
    UNTIL(node.handed_count == before + 2);
    assert_true(node.handed[before + 1].answer);
    deliver();
    UNTIL(tester->count > 0 || tester->closed);
    assert_false(tester->closed);
    assert_int_equal(tester->replies[0]->sequence, request->sequence);
    return tester->replies[0];
}

static void open_at_follower(struct tester *tester, enum person person) {
    node.place = FOLLOWER;
    node.pass_fate = ERROR_OK;
    open_as(tester, person);
}

TEST(test_any_node_is_enough, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    expect(ask_follower(&tester, &request), 0, "");
    assert_string_equal(node.group.state->overrides[0].actor, "oscar");
    /* The same again, whichever way: done once. */
    expect(ask_follower(&tester, &request), 0, "");
    assert_int_equal(node.group.state->override_count, 1);
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    noctua__request__init(&request);
    query.what = (char *)"status";
    fill(&request);
    request.allow_stale = true;
    request.body_case = NOCTUA__REQUEST__BODY_QUERY;
    request.query = &query;
    const Noctua__Reply *reply = ask_follower(&tester, &request);
    expect(reply, 0, "");
    assert_false(reply->stale);
    leave(&tester);
}

TEST(test_roles_go_with_it, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, VIEWER);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    expect(ask_follower(&tester, &request), 9, "ROLE");
    assert_int_equal(node.group.state->override_count, 0);
    leave(&tester);
}

/* Nobody knows what became of it: noctuactl asks again, with the same id. */
TEST(test_a_link_that_breaks, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.handed_count == 1);
    operator_server_on_link_lost(node.server, id_of(2)); /* another one */
    assert_int_equal(operator_server_request_count(node.server), 1);
    operator_server_on_link_lost(node.server, id_of(LEADER));
    UNTIL(tester.count == 1);
    expect(tester.replies[0], 4, "NOT_LEADER");
    assert_int_equal(operator_server_request_count(node.server), 0);
    deliver(); /* it got there all the same */
    UNTIL(node.handed_count == 2);
    deliver(); /* and its answer finds nobody */
    expect(ask_follower(&tester, &request), 0, "");
    assert_int_equal(node.group.state->override_count, 1);
    leave(&tester);
}

/* It hangs, with its links up, and another one leads. */
TEST(test_a_leader_that_hangs, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.handed_count == 1);
    assert_int_equal(group_leader(&node.group, id_of(2)), CORE_OK);
    node.boottime_ms += 2000;
    UNTIL(tester.count == 1);
    expect(tester.replies[0], 4, "NOT_LEADER");
    leave(&tester);
}

/* Gives the last thing that was handed over to the node at `to`. */
static void hand(uint32_t from, uint32_t to) {
    const struct handed *handed = &node.handed[node.handed_count - 1];
    node.place = to;
    operator_server_on_passed(node.server, id_of(from), handed->answer, handed->bytes,
                              handed->size_bytes);
}

/* Also through the leader, as a node does that has no link of its own to n3. */
TEST(test_output_is_asked_of_its_node, set_up, tear_down) {
    enum { OWNER = 2 };
    static struct tester tester;
    Noctua__OutputRequest output = NOCTUA__OUTPUT_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    output.node = (char *)"n3";
    output.number = 4711;
    output.step = 1;
    fill(&request);
    request.body_case = NOCTUA__REQUEST__BODY_OUTPUT;
    request.output = &output;
    open_at_follower(&tester, OPERATOR);
    tester_send(&tester, &request);
    UNTIL(node.handed_count == 1);
    assert_int_equal(node.handed[0].to, id_of(OWNER));
    hand(FOLLOWER, LEADER);
    assert_int_equal(node.handed[1].to, id_of(OWNER));
    hand(LEADER, OWNER);
    assert_int_equal(node.handed[2].to, id_of(LEADER));
    hand(OWNER, LEADER);
    assert_int_equal(node.handed_count, 4);
    assert_int_equal(node.handed[3].to, id_of(FOLLOWER));
    hand(OWNER, FOLLOWER); /* from where the follower awaits it */
    UNTIL(tester.count == 1);
    expect(tester.replies[0], 2, "NO_RUN");
    assert_non_null(strstr(tester.replies[0]->message, "n3 knows no step 1 of run 4711"));
    node.pass_fate = ERROR_UNAVAILABLE;
    expect(ask(&tester, &request), 4, "NO_LINK");
    leave(&tester);
}

TEST(test_nobody_takes_it, set_up, tear_down) {
    static struct tester tester;
    open_at_follower(&tester, VIEWER);
    node.pass_fate = ERROR_UNAVAILABLE;
    const Noctua__Reply *reply = tester_query(&tester, "status", "", false);
    expect(reply, 4, "NOT_LEADER");
    assert_string_equal(reply->message, "n1 doesn't lead: ask n2, to which this node has no link");
    reply = tester_query(&tester, "status", "", true);
    expect(reply, 0, "");
    assert_true(reply->stale);
    leave(&tester);
}

/* Whoever asked goes before the answer comes. */
TEST(test_nobody_waits, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.handed_count == 1);
    leave(&tester);
    UNTIL(operator_server_request_count(node.server) == 0);
    deliver();
    UNTIL(node.handed_count == 2);
    deliver();
    assert_int_equal(node.group.state->override_count, 1);
}

/* One that no longer leads says so, and passes nothing further. */
TEST(test_a_leader_that_was_one, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.handed_count == 1);
    const struct handed *handed = &node.handed[0];
    operator_server_on_passed(node.server, id_of(2), false, handed->bytes, handed->size_bytes);
    UNTIL(node.handed_count == 2);
    assert_true(node.handed[1].answer);
    assert_int_equal(node.handed[1].to, id_of(2));
    leave(&tester);
}

static void hand_over(const Noctua__PassedRequest *passed) {
    uint8_t bytes[512];
    assert_true(noctua__passed_request__get_packed_size(passed) <= sizeof bytes);
    size_t size = noctua__passed_request__pack(passed, bytes);
    operator_server_on_passed(node.server, id_of(FOLLOWER), false, bytes, size);
}

TEST(test_what_no_node_sends, set_up, tear_down) {
    Noctua__PassedRequest passed = NOCTUA__PASSED_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    Noctua__WatchRequest watch = NOCTUA__WATCH_REQUEST__INIT;
    uint8_t inner[256];
    node.pass_fate = ERROR_OK;
    operator_server_on_passed(node.server, id_of(FOLLOWER), false, (const uint8_t *)"rubbish", 7);
    operator_server_on_passed(node.server, id_of(FOLLOWER), true, (const uint8_t *)"rubbish", 7);
    fill(&request);
    request.body_case = NOCTUA__REQUEST__BODY_WATCH;
    request.watch = &watch;
    passed.actor = (char *)"oscar";
    passed.request.data = inner;
    passed.request.len = noctua__request__pack(&request, inner);
    passed.role = NOCTUA__ROLE__ROLE_NODE;
    hand_over(&passed);
    assert_int_equal(node.handed_count, 0);
    passed.role = NOCTUA__ROLE__ROLE_ADMIN;
    hand_over(&passed); /* a watch has more than one answer */
    assert_int_equal(node.handed_count, 1);
    passed.request.len = 1;
    hand_over(&passed); /* no request at all: no answer at all */
    assert_int_equal(node.handed_count, 2);
    assert_true(node.handed[1].size_bytes < 4);
}

TEST(test_close_with_some_under_way, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_at_follower(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.handed_count == 1);
    node.hold = true;
    deliver(); /* and as the leader it waits for the log */
    UNTIL(node.call_count == 1);
    close_server();
    UNTIL(tester.closed);
    node.fate = ERROR_UNKNOWN;
    node.hold = false;
    UNTIL(node.server_closed);
}

int main(void) {
    (void)alarm(120);
    return test_run_all(make_certificates, remove_certificates);
}
