/* Runs of runbooks on the leader, with real requests on loopback. */
#include "executor/runs.h"

#include <string.h>

#include "executor_test.h"
#include "readings/table.h"

struct site {
    uv_tcp_t socket, peer;
    bool was_asked;
};

struct leading {
    struct group group;
    const struct state *state; /* NULL: the replica is gone */
    uv_loop_t loop;
    struct site site;
    struct runs *runs;
    bool closed;
};

static const struct state *state_now(void *context) {
    const struct leading *leading = context;
    return leading->state;
}

/* Answers nobody. */
static void on_connection(uv_stream_t *socket, int status) {
    struct site *site = socket->data;
    assert_int_equal(status, 0);
    assert_int_equal(uv_tcp_init(socket->loop, &site->peer), 0);
    assert_int_equal(uv_accept(socket, (uv_stream_t *)&site->peer), 0);
    site->was_asked = true;
}

static uint16_t listen_on(struct leading *leading) {
    struct sockaddr_in address;
    int size = sizeof address;
    uv_tcp_t *socket = &leading->site.socket;
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(uv_tcp_init(&leading->loop, socket), 0);
    socket->data = &leading->site;
    assert_int_equal(uv_tcp_bind(socket, (const struct sockaddr *)&address, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)socket, 1, on_connection), 0);
    assert_int_equal(uv_tcp_getsockname(socket, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

/* A run whose only step asks that port. */
static void add_run(struct state *state, uint16_t port) {
    struct run *run = &state->runs[state->run_count++];
    *run = (struct run){.number = 4711, .phase = RUN_OPEN, .step_count = 1};
    memcpy(run->service, state->services[0].name, sizeof run->service);
    run->steps[0].phase = RUN_STEP_STARTED;
    run->steps[0].started_wall_ms = clock_wall_ms(&clock_system);
    run->steps[0].what.kind = RUN_HTTP;
    run->steps[0].what.timeout_ms = 600000;
    (void)snprintf(run->steps[0].what.text, sizeof run->steps[0].what.text, "http://127.0.0.1:%u/",
                   port);
}

static void on_closed(void *context) {
    struct leading *leading = context;
    leading->closed = true;
}

static struct readings readings;

/* The node ends, and its replica is gone before the last answer is. */
TEST(test_ends_while_it_asks) {
    static struct leading leading;
    group_open(&leading.group);
    leading.state = leading.group.state;
    assert_int_equal(uv_loop_init(&leading.loop), 0);
    add_run(leading.group.state, listen_on(&leading));
    struct runs_options options = {.loop = &leading.loop,
                                   .clock = &clock_system,
                                   .readings = &readings,
                                   .proposer = {.state = state_now, .context = &leading}};
    leading.runs = runs_create(&options);
    runs_lead(leading.runs, true, 1);
    while (!leading.site.was_asked) {
        (void)uv_run(&leading.loop, UV_RUN_ONCE);
    }
    leading.state = NULL;
    runs_close(leading.runs, on_closed, &leading);
    uv_close((uv_handle_t *)&leading.site.socket, NULL);
    uv_close((uv_handle_t *)&leading.site.peer, NULL);
    assert_int_equal(uv_run(&leading.loop, UV_RUN_DEFAULT), 0);
    assert_true(leading.closed);
    assert_int_equal(uv_loop_close(&leading.loop), 0);
    group_close(&leading.group);
}

static bool step_is_done;

static void on_proposal(void *context, const struct command *command, propose_cb on_done,
                        void *done_context) {
    (void)context;
    step_is_done = command->kind == COMMAND_RUN_STEP && command->run_step.phase == RUN_STEP_DONE;
    on_done(done_context, ERROR_OK, CORE_OK, 1);
}

/* Whether the leader ends a failover step that began so long ago, while only the records wait. */
static bool ends_latched_move(uint64_t ago_ms, enum answers_result answers) {
    static struct leading leading;
    group_open_adopted(&leading.group);
    struct state *state = leading.group.state;
    leading.state = state;
    spec_add_latch(&state->spec);
    assert_int_equal(group_move(&leading.group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    struct execution *execution = &state->services[0].execution;
    execution->steps[0].phase = execution->steps[2].phase = STEP_DONE; /* switch, dns-latch */
    state->services[0].armed = true;
    add_run(state, 0);
    struct run_step *step = &state->runs[0].steps[0];
    step->what.kind = RUN_FAILOVER;
    step->epoch = execution->epoch;
    step->started_wall_ms -= ago_ms;
    assert_int_equal(uv_loop_init(&leading.loop), 0);
    struct runs_options options = {
        .loop = &leading.loop,
        .clock = &clock_system,
        .readings = &readings,
        .proposer = {.propose = on_proposal, .state = state_now, .context = &leading}};
    leading.runs = runs_create(&options);
    step_is_done = false;
    readings_forget(&readings);
    readings.asks_name_servers[KIND_ROUTE53] = answers != ANSWERS_OFF;
    readings_row(&readings, state, 0)->dns =
        (struct dns_reading){.spec_index = state->spec_index,
                             .moment = dns_moment_of(&state->services[0]),
                             .answers.result = answers};
    runs_lead(leading.runs, true, 1);
    while (readings_run_trouble(&readings, state->runs[0].number).whole[0] == '\0' &&
           !step_is_done) {
        (void)uv_run(&leading.loop, UV_RUN_ONCE);
    }
    runs_close(leading.runs, on_closed, &leading);
    assert_int_equal(uv_run(&leading.loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&leading.loop), 0);
    group_close(&leading.group);
    return step_is_done;
}

TEST(test_a_move_by_the_latch_lets_the_run_go_on) {
    assert_false(ends_latched_move(0, ANSWERS_RIGHT));
    assert_true(ends_latched_move(180000, ANSWERS_RIGHT));
    assert_true(ends_latched_move(180000, ANSWERS_OFF));
    assert_true(ends_latched_move(180000, ANSWERS_UNVERIFIED));
    assert_false(ends_latched_move(180000, ANSWERS_NOT_YET));
    assert_false(ends_latched_move(180000, ANSWERS_ELSEWHERE));
}
