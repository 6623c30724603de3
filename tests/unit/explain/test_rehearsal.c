/* The rehearsal, as `ready` and `status` show it: the active region is taken out of the facts. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "explain/ready.h"
#include "explain/rehearsal.h"
#include "base/text.h"
#include "shown.h"

static struct copies_facts copies[REGION_MAX];

static void leaders_facts(struct facts *ret) {
    scene_facts(&group, LEADER_PLACE, ret);
    scene_read_targets(ret, (struct target_facts){.result = TARGET_RIGHT});
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        scene_read_copies(ret, 0, r, copies[r]);
    }
    /* A second capacity is idle in every region. */
    scene_read_copies(ret, 1, NONE_INDEX, (struct copies_facts){.known = true});
}

/* The first thing that would stop the rehearsed failover, or NULL. */
static const char *rehearsal_obstacle(const struct rehearsal *rehearsed) {
    uint32_t gates = rehearsed->failing & ~GATE_BIT(GATE_MODE);
    return rehearsed->leaders == 0  ? "quorum"
           : gates != 0             ? gate_word((enum gate)__builtin_ctz(gates))
           : rehearsed->lacks_reach ? "reach"
                                    : NULL;
}

/* Asks `ready`, and keeps its document. */
static bool is_ready(void) {
    static struct move_preview preview;
    struct facts facts;
    bool ready = false;
    leaders_facts(&facts);
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &ready));
    struct readiness readiness;
    readiness_judge(&facts, 0, &readiness);
    assert_int_equal(readiness.verdict == READINESS_PASSES, ready);
    return ready;
}

static const char *field(const json_t *row, const char *key) {
    const char *text = json_string_value(json_object_get(row, key));
    return text == NULL ? "" : text;
}

static void expect_row(const char *what, const char *result, const char *value) {
    size_t i;
    json_t *row;
    json_array_foreach(at("rows"), i, row) {
        if (text_equal(field(row, "what"), what)) {
            assert_text_equal(field(row, "value"), value);
            assert_string_equal(field(row, "result"), result);
            return;
        }
    }
    fail_msg("no row %s", what);
}

static void expect_no_doubt(void) {
    size_t i;
    json_t *row;
    assert_true(is_ready());
    json_array_foreach(at("rows"), i, row) {
        if (!text_equal(field(row, "result"), "pass")) {
            fail_msg("%s: %s", field(row, "what"), field(row, "value"));
        }
    }
}

/* Every node gives the same answer. */
static void expect_if_active_died(const char *text) {
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        show(document_status, n);
        expect_text("services.0.if_active_died", text);
    }
}

static void give_certificates(uint32_t days) {
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        group.reports[n]->certificate_days = days;
    }
}

static int set_up_well(void **state) {
    (void)set_up(state);
    give_certificates(60);
    return 0;
}

static void add_good_set(void) {
    add_set(&group);
    (void)TEXT_COPY(spec_of_set()->write_check, "nocturnal.noctua");
}

static void reopen(const struct spec *spec, const char *const *regions) {
    group_close(&group);
    group_open_with(&group, spec, regions);
    group_adopt_all(&group);
    give_certificates(60);
}

static const char *const three_regions[] = {"us-east-1", "us-west-2", "eu-west-1", NULL};

#define WELL set_up_well, tear_down

TEST(test_a_good_group_gets_no_warning, WELL) {
    expect_no_doubt();
    add_good_set();
    expect_no_doubt();
    expect_text("summary", "nocturnal could be moved to us-west-2 now.");
    expect_row("mongo_majority", "pass", "3");
    expect_if_active_died("moves in ~40s");
}

TEST(test_the_plan_is_that_of_the_disaster, WELL) {
    static struct rehearsal rehearsal;
    struct facts facts;
    add_good_set();
    leaders_facts(&facts);
    rehearse(&facts, 0, NONE_INDEX, &rehearsal);
    assert_null(rehearsal_obstacle(&rehearsal));
    assert_int_equal(rehearsal.leaders, WITHOUT_EAST);
    assert_int_equal(rehearsal.to, WEST);
    /* Today's primary would hand over after `prefer`; a dead one hands nothing over. */
    assert_int_equal(rehearsal.plan.steps[0].kind, STEP_PROMOTE);
}

TEST(test_the_dying_vote_does_not_count, WELL) {
    assert_int_equal(group_opinion(&group, EU, WEST, OPINION_DOWN), CORE_OK);
    (void)TEXT_COPY(group.reports[EU]->opinions[0][WEST].worst_check, "api");
    (void)TEXT_COPY(group.reports[EU]->opinions[0][WEST].worst_code, "status");
    assert_false(is_ready());
    expect_row("target_healthy", "FAIL", golden(1));
    expect_text("summary", golden(2));
    expect_if_active_died("blocked: target_healthy");
}

TEST(test_the_dying_node_is_not_needed, WELL) {
    assert_int_equal(group_opinion(&group, EAST, WEST, OPINION_DOWN), CORE_OK);
    expect_no_doubt();
}

TEST(test_a_survivor_that_cannot_judge, WELL) {
    assert_int_equal(group_opinion(&group, EU, EAST, OPINION_UNKNOWN), CORE_OK);
    assert_false(is_ready());
    expect_row("observers", "FAIL", golden(1));
    expect_text("summary", golden(2));
}

TEST(test_the_survivors_choose_the_target, WELL) {
    struct spec *spec = spec_example();
    uint32_t third = spec_add_region(spec, "us-east-2");
    reopen(spec, three_regions);
    free(spec);
    assert_int_equal(group_opinion(&group, EU, WEST, OPINION_DOWN), CORE_OK);
    expect_no_doubt();
    expect_text("to", group.state->spec.regions[third].name);
}

TEST(test_too_few_survivors, WELL) {
    (void)group_run(&group, BIT(EAST) | BIT(WEST), all_up, 7, 1000, NULL);
    assert_false(is_ready());
    expect_row("quorum", "FAIL", "1 without us-east-1");
    show(document_status, EAST);
    expect_text("services.0.if_active_died", "blocked: quorum");
}

TEST(test_every_node_stands_in_the_active_region, WELL) {
    struct spec *spec = spec_example();
    reopen(spec, (const char *const[]){"us-east-1", "us-east-1", "us-east-1", NULL});
    free(spec);
    assert_false(is_ready());
    expect_row("quorum", "FAIL", "0 without us-east-1");
}

TEST(test_a_voter_that_is_dead_already, WELL) {
    add_good_set();
    gone(X1);
    tell();
    assert_false(is_ready());
    expect_row("mongo_majority", "FAIL", golden(1));
    expect_if_active_died("blocked: mongo_majority");
}

TEST(test_a_voter_that_only_the_dying_node_reaches, WELL) {
    add_good_set();
    mongo_lose(&group.reports[WEST]->mongo[0], X1, 25000);
    expect_no_doubt();
    mongo_lose(&group.reports[EU]->mongo[0], X1, 25000);
    assert_false(is_ready());
    expect_row("mongo_majority", "FAIL", golden(1));
}

TEST(test_a_primary_that_only_the_dying_node_reaches, WELL) {
    add_good_set();
    mongo_lose(&group.reports[WEST]->mongo[0], E1, 600000);
    mongo_lose(&group.reports[EU]->mongo[0], E1, 600000);
    assert_true(is_ready());
}

TEST(test_members_that_are_cut_apart, WELL) {
    add_good_set();
    set.members[E2].unheard = BIT(W1);
    set.members[W1].unheard = BIT(E2);
    tell();
    expect_no_doubt(); /* that link dies with the region anyway */
    set.members[W1].unheard = BIT(X1);
    tell();
    assert_true(is_ready()); /* w2 can be elected */
    expect_row("mongo links", "warning", "w1:27017 doesn't reach x1:27017");
    set.members[W2].unheard = BIT(X1);
    set.members[X1].unheard = BIT(W1) | BIT(W2);
    tell();
    assert_false(is_ready());
    expect_row("mongo_majority", "FAIL", golden(1));
    expect_row("mongo links", "warning", "w1:27017 and x1:27017 don't reach each other");
    expect_if_active_died("blocked: mongo_majority");
}

static void lose_link(uint32_t node, uint32_t other) {
    struct report *report = group.reports[node];
    report->tells_reach = true;
    report->lost_links[report->lost_link_count++] =
        (struct lost_link){.node_id = group.state->nodes[other].id, .for_ms = 60000};
}

static void cut_link(uint32_t a, uint32_t b) {
    lose_link(a, b);
    lose_link(b, a);
}

static const char *obstacle(void) {
    static struct rehearsal rehearsal;
    struct facts facts;
    leaders_facts(&facts);
    rehearse(&facts, 0, NONE_INDEX, &rehearsal);
    const char *word = rehearsal_obstacle(&rehearsal);
    return word == NULL ? "none" : word;
}

TEST(test_survivors_that_are_cut_apart, WELL) {
    cut_link(EAST, EU);
    assert_string_equal(obstacle(), "none");
    cut_link(WEST, EU);
    assert_false(is_ready());
    expect_row("quorum", "FAIL", "1 without us-east-1; n2 and n3 don't reach each other");
}

/* Of five nodes three survive, and only the one in the middle hears both others. */
TEST(test_the_survivor_in_the_middle_leads, WELL) {
    static struct rehearsal rehearsal;
    struct spec *spec = spec_example();
    struct facts facts;
    reopen(spec, (const char *const[]){"us-east-1", "us-west-2", "eu-west-1", "us-east-1",
                                       "us-west-2", NULL});
    free(spec);
    cut_link(WEST, EU);
    leaders_facts(&facts);
    rehearse(&facts, 0, NONE_INDEX, &rehearsal);
    assert_int_equal(rehearsal.leaders, BIT(4));
    assert_null(rehearsal_obstacle(&rehearsal));
}

static void lose_zone(uint32_t node) {
    struct report *report = group.reports[node];
    report->tells_reach = true;
    report->routes[report->route_count++] =
        (struct reach_entry){.id = 1, .kind = ROUTE_ZONE, .services = 1, .region = NONE_INDEX};
}

TEST(test_one_survivor_must_reach_the_zone, WELL) {
    lose_zone(WEST);
    assert_string_equal(obstacle(), "none");
    lose_zone(EU);
    assert_string_equal(obstacle(), "reach");
}

/* Two voters at home and one in the standby: the operator has chosen to approve such a move. */
TEST(test_a_layout_only_warns, WELL) {
    add_good_set();
    set.members[W2].votes = false;
    set.members[X1].votes = false;
    tell();
    assert_true(is_ready());
    expect_row("mongo_majority", "warning", "1 without us-east-1");
    expect_if_active_died("blocked: mongo_majority");
    gone(E1);
    gone(E2);
    tell();
    assert_false(is_ready());
    expect_row("mongo_majority", "FAIL", "1");
}

static void let_lag(uint32_t member, uint32_t seconds) {
    set.members[member].optime = set.members[E1].optime;
    set.members[member].optime.seconds -= seconds;
    set.members[member].optime.wall_ms -= UINT64_C(1000) * seconds;
    tell();
}

static bool warns_of_a_voter(void) {
    size_t i;
    json_t *row;
    bool warns = false;
    (void)is_ready();
    json_array_foreach(at("rows"), i, row) {
        warns = warns || text_equal(field(row, "what"), "mongo voter lag");
    }
    return warns;
}

TEST(test_a_needed_voter_that_has_fallen_behind, WELL) {
    add_good_set();
    let_lag(E2, 600); /* it dies with the region */
    let_lag(X1, 12);
    expect_no_doubt();
    set.members[X1].hidden = true;
    let_lag(X1, 20);
    assert_true(is_ready());
    expect_row("mongo voter lag", "warning", golden(1));
    set.write_age_ms = MONGO_AGE_NEVER; /* an idle set may write only every 20 s */
    tell();
    assert_false(warns_of_a_voter());
    let_lag(X1, 40);
    assert_true(warns_of_a_voter());
    set.members[X1].optime_age_ms += 30000;
    tell();
    assert_false(warns_of_a_voter());
}

/* Only the leader writes often, and it may be in the active region. */
TEST(test_a_test_write_of_any_node_shows_that_the_set_is_not_idle, WELL) {
    add_good_set();
    set.write_age_ms = MONGO_CANARY_MS + 1500;
    let_lag(X1, 20);
    set.write_age_ms = 500;
    group_report(&group, 1u << 0, all_up);
    assert_true(warns_of_a_voter());
}

TEST(test_members_that_may_lag, WELL) {
    add_good_set();
    set.members[E2].region = EU; /* three others survive */
    let_lag(X1, 600);
    assert_false(warns_of_a_voter());
    let_lag(E2, 600);
    assert_true(warns_of_a_voter());
    set.members[E2].votes = set.members[X1].votes = false;
    tell();
    assert_false(warns_of_a_voter());
    add_good_set();
    set.members[X1].delay_s = 600; /* the row `mongo majority` tells of these two layouts */
    let_lag(X1, 600);
    assert_false(warns_of_a_voter());
    set.members[X1].delay_s = 0;
    set.members[X1].arbiter = true;
    set.members[X1].state = MONGO_ARBITER;
    tell();
    assert_false(warns_of_a_voter());
}

TEST(test_a_voter_without_a_region, WELL) {
    add_good_set();
    set.members[E2].region = NONE_INDEX;
    tell();
    expect_no_doubt(); /* wherever it stands, three others survive */
    gone(X1);
    tell();
    assert_true(is_ready());
    expect_row("mongo tags", "warning", golden(1));
}

TEST(test_services_compete_for_room, WELL) {
    struct spec *spec = spec_example();
    (void)spec_add_service(spec, "shop");
    (void)TEXT_COPY(spec->services[1].records[0].name, "shop.nocturnal.com");
    spec->regions[WEST].max_active = 2;
    reopen(spec, three_regions);
    expect_no_doubt();
    spec->regions[WEST].max_active = 1;
    reopen(spec, three_regions);
    assert_true(is_ready());
    expect_row("room", "warning", golden(1));
    (void)spec_add_region(spec, "us-east-2");
    reopen(spec, three_regions);
    expect_no_doubt();
    free(spec);
}

TEST(test_a_peak_that_was_never_read, WELL) {
    struct spec_capacity *app = spec_add_capacity(&group.state->spec, "app");
    copies[EAST] = (struct copies_facts){.read_ms = 1, .words = MARKED_OF("Forbidden")};
    copies[WEST] = (struct copies_facts){.known = true, .asked = 2, .ready = 2};
    assert_true(is_ready());
    expect_row("peak app", "warning", golden(1));
    app->replicas = 12;
    expect_no_doubt();
    app->replicas = 0;
    group_service(&group)->peaks[0] = 13;
    assert_true(is_ready());
    expect_row("peak app", "warning", golden(2));
    copies[EAST] = (struct copies_facts){.known = true, .asked = 12, .ready = 12};
    expect_no_doubt(); /* that a move will raise copies is no warning */
    copies[WEST].caution = "the quota is small";
    copies[WEST].lacks_ready = true;
    copies[WEST].words = marked_format("no answer");
    assert_true(is_ready());
    expect_row("raise app", "warning", "in us-west-2, the quota is small");
    expect_row("capacity app", "warning", golden(3));
}

static void run_copies(uint32_t region, uint32_t asked, uint32_t ready) {
    copies[region] = (struct copies_facts){.known = true, .asked = asked, .ready = ready};
}

TEST(test_each_caution_has_its_row, WELL) {
    (void)spec_add_capacity(&group.state->spec, "app");
    group_service(&group)->peaks[0] = 6;
    run_copies(EAST, 6, 6);
    run_copies(WEST, 2, 2);
    copies[WEST].caution = "one\ntwo";
    assert_true(is_ready());
    char *text = json_dumps(document, 0);
    assert_non_null(strstr(text, "\"in us-west-2, one\""));
    assert_non_null(strstr(text, "\"in us-west-2, two\""));
    free(text);
    struct facts facts;
    leaders_facts(&facts);
    keep(document_service(&facts, 0));
    expect_text("capacity.0.regions.1.trouble", "one; two");
}

TEST(test_an_active_region_without_copies, WELL) {
    struct spec_capacity *app = spec_add_capacity(&group.state->spec, "app");
    run_copies(EAST, 0, 0);
    run_copies(WEST, 0, 0);
    assert_true(is_ready());
    expect_row("replicas app", "warning", golden(1));
    group_service(&group)->peaks[0] = 6;
    run_copies(EAST, 6, 0);
    assert_true(is_ready());
    expect_row("replicas app", "warning", golden(2));
    copies[EAST].lacks_ready = true;
    expect_no_doubt();
    /* At night, an autoscaler runs fewer copies than the standby has. */
    app->has_standby = true;
    app->standby = 2;
    run_copies(EAST, 1, 1);
    run_copies(WEST, 2, 2);
    expect_no_doubt();
    /* A dead region has no ready copies either. */
    run_copies(EAST, 6, 0);
    let_east_die(0);
    (void)is_ready();
    char *text = json_dumps(document, 0);
    assert_null(strstr(text, "replicas app"));
    free(text);
}

TEST(test_a_standby_whose_copies_are_not_ready, WELL) {
    (void)spec_add_capacity(&group.state->spec, "app");
    group_service(&group)->peaks[0] = 6;
    run_copies(EAST, 6, 6);
    run_copies(WEST, 2, 0);
    assert_true(is_ready());
    expect_row("raise app", "warning", golden(1));
    copies[WEST].lacks_ready = true;
    expect_no_doubt();
    run_copies(WEST, 2, 1);
    expect_no_doubt();
    run_copies(WEST, 0, 0);
    expect_no_doubt();
}

TEST(test_an_idle_worker, WELL) {
    (void)spec_add_capacity(&group.state->spec, "app");
    (void)spec_add_capacity(&group.state->spec, "worker");
    group_service(&group)->peaks[0] = group_service(&group)->peaks[1] = 6;
    run_copies(EAST, 6, 6);
    run_copies(WEST, 2, 2);
    expect_no_doubt();
    group_service(&group)->peaks[1] = 0;
    assert_true(is_ready());
    expect_row("replicas worker", "warning", golden(1));
    group.state->spec.services[0].capacity[1].minimum = 4;
    expect_no_doubt();
}

TEST(test_a_fixed_number_far_below_the_active_region, WELL) {
    struct spec_capacity *app = spec_add_capacity(&group.state->spec, "app");
    group_service(&group)->peaks[0] = 44;
    run_copies(EAST, 8, 8);
    run_copies(WEST, 2, 2);
    app->replicas = 20;
    expect_no_doubt();
    app->replicas = 19;
    assert_true(is_ready());
    expect_row("replicas app", "warning", golden(1));
    run_copies(WEST, 40, 40); /* a move lowers nothing */
    expect_no_doubt();
}

TEST(test_a_restart_that_would_be_refused, WELL) {
    struct spec_service *service = &group.state->spec.services[0];
    struct spec_capacity *app = spec_add_capacity(&group.state->spec, "app");
    const struct copies_facts single = {
        .known = true, .asked = 1, .ready = 1, .restart = {.at_once = 3}};
    app->replicas = 1;
    service->runbook_count = 1;
    service->runbooks[0] =
        (struct spec_runbook){.name = "again",
                              .step_count = 2,
                              .steps = {{.kind = RUN_SCALE, .text = "app", .copies = 1},
                                        {.kind = RUN_RESTART, .text = "app"}}};
    struct spec_run_step *steps = service->runbooks[0].steps;
    copies[EAST] = copies[WEST] = single;
    expect_no_doubt();
    steps[0].copies = 4;
    expect_no_doubt();
    steps[0].copies = 3;
    assert_true(is_ready());
    expect_row("restart", "warning", golden(1));
    steps[1].outage = RUN_OUTAGE_ACCEPT;
    expect_no_doubt();
    copies[WEST].restart.obstacle = "OnDelete";
    assert_true(is_ready());
    expect_row("restart", "warning", golden(2));
}

TEST(test_the_last_week_of_a_certificate, WELL) {
    group.reports[EU]->certificate_days = 3;
    assert_true(is_ready());
    expect_row("certificates", "warning", "3 days left, n3");
    expect_text("summary", "nocturnal could be moved to us-west-2 now.");
}

TEST(test_a_survivor_with_a_full_disk, WELL) {
    group.reports[EAST]->disk_is_full = true;
    expect_no_doubt();
    group.reports[EU]->disk_is_full = true;
    assert_true(is_ready());
    expect_row("disk", "warning", golden(1));
}

TEST(test_control_hosts_that_die_with_the_region, WELL) {
    group.reports[EAST]->abstains_without = BIT(EAST);
    group.reports[EU]->abstains_without = BIT(WEST);
    expect_no_doubt();
    group.reports[EU]->abstains_without = BIT(EAST);
    assert_true(is_ready());
    expect_row("control", "warning", golden(1));
}

/* The west has two nodes, and its vote needs both. */
TEST(test_a_joining_node_has_an_opinion_and_no_vote, WELL) {
    static struct rehearsal rehearsal;
    struct spec *spec = spec_example();
    struct facts facts;
    reopen(spec, (const char *const[]){"us-east-1", "us-west-2", "eu-west-1", "us-west-2", NULL});
    free(spec);
    leaders_facts(&facts);
    facts.links[3].joining = true;
    rehearse(&facts, 0, NONE_INDEX, &rehearsal);
    assert_int_equal(rehearsal.leaders, WITHOUT_EAST);
    assert_null(rehearsal_obstacle(&rehearsal));
}

/* Committed time stands still in an idle group. */
TEST(test_cooldown_and_flapping_are_measured_until_now, WELL) {
    struct service *s = group_service(&group);
    struct spec_policy *policy = &group.state->spec.services[0].policy;
    group.state->time_ms = group.wall_ms - 3600000;
    s->last_move_end_ms = s->recent_move_ms[0] = s->recent_move_ms[1] = group.state->time_ms;
    policy->max_moves_window_ms = 1800000;
    assert_true(is_ready());
    expect_row("cooldown", "pass", "60m");
    expect_row("flapping", "pass", "0");
    s->fruitless_ms[0] = s->fruitless_ms[1] = group.state->time_ms - 1000;
    assert_true(is_ready());
    expect_row("flapping", "pass", "0");
}
