/* What `status` says first: of each kind one, and their order. Expected texts are what operators
 * read: a change here is a change of the interface. */
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/copies.h"
#include "explain/ready.h"
#include "shown.h"

/* The leader's; `expected` are rows of word, service ("": the group), text, command ("": none). */
static void expect_concerns(const char *const expected[][4], size_t count) {
    static const char *const keys[] = {"word", "service", "text", "command"};
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < ARRAY_LENGTH(keys); k++) {
            char path[32];
            (void)snprintf(path, sizeof path, "concerns.%zu.%s", i, keys[k]);
            if (expected[i][k][0] == '\0') {
                expect_null(path);
            } else {
                expect_text(path, expected[i][k]);
            }
        }
    }
    assert_int_equal(json_array_size(at("concerns")), count);
}

#define EXPECT_CONCERNS(...)                                                                       \
    do {                                                                                           \
        const char *const expected[][4] = {__VA_ARGS__};                                           \
        expect_concerns(expected, ARRAY_LENGTH(expected));                                         \
    } while (0)

static void show_status(uint32_t node) {
    show(document_status, node);
}

TEST(test_well, SHOWN) {
    set_mode(MODE_OBSERVE); /* its records can't be read here, and nothing needs to be ready */
    show_status(LEADER_PLACE);
    assert_int_equal(json_array_size(at("concerns")), 0);
}

/* Two of three nodes are gone: nothing that is shown may look well. */
TEST(test_no_quorum, SHOWN) {
    struct facts facts;
    scene_facts(&group, 0, &facts);
    facts.leader_id = 0;
    facts.links[1].up = false;
    facts.links[2].up = false;
    facts.quorum_contact_ms = facts.now_ms - 192000;
    keep(document_status(&facts));
    EXPECT_CONCERNS({"NO QUORUM", "", golden(1), "noctuactl plan nocturnal --shell"});
    expect_text("automation", "off");
    expect_text("services.0.state", "unknown");
    expect_text("services.0.if_active_died", "nothing: no quorum");
    group.state->spec.services[0].policy.lease_ms = 15000;
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("concerns.0.text")), "leases end"));
}

/* As when this node is the first of an old group to be upgraded. */
TEST(test_a_node_whose_link_is_refused_need_not_be_started, SHOWN) {
    struct facts facts;
    scene_facts(&group, 0, &facts);
    facts.leader_id = 0;
    facts.links[1].up = false;
    facts.links[2].up = false;
    facts.refused_links = 1 << 1;
    facts.quorum_contact_ms = facts.now_ms - 192000;
    keep(document_status(&facts));
    expect_text("summary", golden(1));
}

TEST(test_approval, SHOWN) {
    set_mode(MODE_ADVISE);
    let_east_die(35000);
    for (uint32_t node = 1; node < 3; node++) { /* a follower sees it, too */
        show_status(node);
        EXPECT_CONCERNS({"WAITS FOR APPROVAL", "nocturnal", golden(1),
                         "noctuactl approve nocturnal --to us-west-2"});
        expect_text("services.0.if_active_died", "waits for approval");
    }
}

/* It is the move of whoever approved it. */
TEST(test_an_approved_move, SHOWN) {
    set_mode(MODE_ADVISE);
    let_east_die(35000);
    struct command *command = group_new(COMMAND_APPROVE);
    (void)TEXT_COPY(command->choice.service, "nocturnal");
    (void)TEXT_COPY(command->choice.to, "us-west-2");
    (void)TEXT_COPY(command->origin.reason, "INC-4711");
    command->choice.epoch = 2;
    assert_int_equal(group_do(&group, command), CORE_OK);
    command = group_await_decide(&group, WITHOUT_EAST, east_down);
    assert_int_equal(group_do(&group, command), CORE_OK);
    const struct execution *execution = group_execution(&group);
    assert_true(execution->automatic);
    assert_string_equal(execution->actor, "alice");
    assert_string_equal(execution->reason, "INC-4711");
}

/* Right behind a TICK the leader has no report that is younger: the votes stand all the same, in
 * `explain` as in `status`, and on every node. */
TEST(test_votes_are_the_same_everywhere, SHOWN) {
    let_east_die(12000);
    assert_int_equal(group_tick(&group), CORE_OK);
    for (uint32_t node = 1; node < 3; node++) {
        struct facts facts;
        scene_facts(&group, node, &facts);
        keep(document_explain(&facts, 0, NULL));
        expect_text("headline", "NOT MOVED YET: the service moves to us-west-2 in 18s");
        expect_text("gates.4.gate", "verdict");
        expect_text("gates.4.value", "down, votes 2");
        show_service(document_service, node);
        expect_number("regions.0.votes.down", 2);
    }
}

TEST(test_overrides, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 60000), CORE_OK);
    (void)TEXT_COPY(group.state->overrides[1].reason, "bad deploy");
    group.state->services[0].half_moved = true;
    show_status(LEADER_PLACE);
    EXPECT_CONCERNS(
        {"HALF MOVED", "nocturnal", "epoch 1 is between two regions",
         "noctuactl explain nocturnal"},
        {"vetoed", "nocturnal", "by alice until 22:14:23 UTC (in 60s), \"bad deploy\"",
         "noctuactl unveto nocturnal"},
        {"paused", "nocturnal", "by alice until somebody ends it", "noctuactl resume nocturnal"});
    for (uint32_t i = 0; i < group.state->override_count; i++) {
        group.state->overrides[i].service[0] = '\0';
    }
    show_status(LEADER_PLACE);
    expect_null("concerns.1.service");
    expect_text("concerns.1.text", golden(1));
    expect_text("concerns.1.command", "noctuactl unveto --all");
    expect_text("concerns.2.command", "noctuactl resume --all");
}

static void find_foreign_change(struct facts *facts, enum target_remedy remedy) {
    scene_read_targets(facts,
                       (struct target_facts){.result = TARGET_FOREIGN,
                                             .words = MARKED_OF("a repair would change: A 1, A 2"),
                                             .remedy = remedy});
}

TEST(test_foreign_change, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    find_foreign_change(&facts, TARGET_REMEDY_REPAIR);
    keep(document_status(&facts));
    EXPECT_CONCERNS({"FOREIGN CHANGE", "nocturnal", "zone Z1: a repair would change: A 1, A 2",
                     "noctuactl repair nocturnal"},
                    {"not ready", "nocturnal", "a failover would not work now (failing: zone Z1)",
                     "noctuactl ready nocturnal"});
    keep(document_explain(&facts, 0, NULL));
    assert_non_null(strstr(json_string_value(at("headline")), "NOT REPAIRED: somebody changed"));
    expect_text("choice_parts.0.command", "noctuactl repair nocturnal");
    find_foreign_change(&facts, TARGET_REMEDY_ADOPT);
    keep(document_status(&facts));
    expect_text("concerns.0.command", "noctuactl adopt nocturnal");
}

/* The failover has switched, and its DNS step was refused before anything was sent. */
static void refuse_dns(enum step_cause cause, const char *why, struct facts *ret) {
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK);
    struct command_step refusal = {.step = 1, .outcome = STEP_REFUSED, .cause = cause};
    refusal.detail = marked_format("%s", why);
    assert_int_equal(group_step(&group, COMMAND_OUTCOME, &refusal), CORE_OK);
    scene_facts(&group, LEADER_PLACE, ret);
}

/* Neither `adopt` nor `repair` can write an address back into an alias. */
TEST(test_a_record_that_only_a_person_can_correct, SHOWN) {
    struct facts facts;
    refuse_dns(STEP_CAUSE_OTHER, "record a.com A is no alias", &facts);
    keep(document_status(&facts));
    expect_text("concerns.0.text", golden(1));
    expect_text("concerns.0.command", "noctuactl repair nocturnal");
    find_foreign_change(&facts, TARGET_REMEDY_EDIT);
    keep(document_status(&facts));
    expect_text("concerns.1.word", "FOREIGN CHANGE");
    expect_null("concerns.1.command");
    find_foreign_change(&facts, TARGET_REMEDY_REPAIR); /* the person has done so */
    keep(document_status(&facts));
    assert_null(strstr(json_string_value(at("concerns.0.text")), "Correct"));
}

TEST(test_the_advice_names_the_system_that_has_refused, SHOWN) {
    struct facts facts;
    refuse_dns(STEP_CAUSE_OTHER, "not authorized", &facts);
    (void)TEXT_COPY(group.state->spec.services[0].zones[0].server, "ns.test:53");
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("concerns.0.text")), "in the primary server or"));
    group_service(&group)->execution.steps[1].zone = 1; /* a zone that the spec has dropped since */
    keep(document_status(&facts));
    assert_null(strstr(json_string_value(at("concerns.0.text")), "Route 53"));
    group.state->spec.services[0].mongo.used = true;
    group_service(&group)->execution.steps[1].zone = TARGET_NUMBER_OF_SET;
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("concerns.0.text")), "first, in MongoDB or in"));
}

TEST(test_a_zone_that_is_gone, SHOWN) {
    struct facts facts;
    refuse_dns(STEP_CAUSE_NO_TARGET, "NoSuchHostedZone", &facts);
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("concerns.0.text")), "Correct that first"));
    expect_text("concerns.0.command", "noctuactl adopt nocturnal, then noctuactl repair nocturnal");
}

#define ONLY_REPAIR "noctuactl repair nocturnal"
#define ADOPT_FIRST "noctuactl adopt nocturnal, then " ONLY_REPAIR

/* The wording counts only in a step that an older version has stored without a cause. */
TEST(test_the_cause_chooses_the_advice, SHOWN) {
    static const struct {
        enum step_cause cause;
        const char *detail, *command;
    } cases[] = {
        {STEP_CAUSE_OTHER, "record fence.a.com, NoSuchHostedZone", ONLY_REPAIR},
        {STEP_CAUSE_NO_FENCE, "reworded", ADOPT_FIRST},
        {STEP_CAUSE_WRONG_FENCE, "reworded", ADOPT_FIRST},
        {STEP_CAUSE_NO_TARGET, "reworded", ADOPT_FIRST},
        {STEP_CAUSE_UNRECORDED, "record a.com A is no alias", ONLY_REPAIR},
        {STEP_CAUSE_UNRECORDED, "the fence is another group's: x", ADOPT_FIRST},
        {STEP_CAUSE_UNRECORDED, "NoSuchHostedZone: no such zone", ADOPT_FIRST},
        {STEP_CAUSE_UNRECORDED, "there is no fence f: run noctuactl adopt it first", ADOPT_FIRST},
    };
    struct facts facts;
    refuse_dns(STEP_CAUSE_OTHER, "", &facts);
    struct step *step = &group_service(&group)->execution.steps[1];
    for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
        step->cause = cases[i].cause;
        step->detail = marked_format("%s", cases[i].detail);
        keep(document_status(&facts));
        expect_text("concerns.0.command", cases[i].command);
        assert_null(strstr(json_string_value(at("concerns.0.text")), "noctuactl"));
    }
}

TEST(test_a_missing_fence_is_named, SHOWN) {
    struct facts facts;
    refuse_dns(STEP_CAUSE_NO_FENCE, "reworded", &facts);
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("concerns.0.text")), "no fence _noctua"));
    group_service(&group)->execution.steps[1].zone = TARGET_NUMBER_OF_SET;
    keep(document_status(&facts));
    assert_non_null(
        strstr(json_string_value(at("concerns.0.text")), "no fence in the replica set's tags"));
}

TEST(test_sentences_come_with_their_parts, SHOWN) {
    show_status(LEADER_PLACE);
    expect_text("summary_parts.statement", "All is well: nocturnal serves from us-east-1.");
    expect_null("summary_parts.command");
    expect_text("services.0.next.action", "move");
    expect_number("services.0.next.in_ms", 40000);
    set_mode(MODE_OBSERVE);
    show_status(LEADER_PLACE);
    expect_text("services.0.next.action", "stay");
    expect_text("services.0.next.obstacle", "observe");
    expect_null("services.0.next.in_ms");
    set_mode(MODE_AUTO);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    show_status(LEADER_PLACE);
    expect_null("services.0.next.action");
    expect_text("summary_parts.statement", golden(1));
    expect_text("summary_parts.purpose", "To stop it");
    expect_text("concerns.0.sentence_parts.command", "noctuactl cancel nocturnal --reason \"...\"");
    explain();
    expect_text("choices.0", "wait: noctuactl watch nocturnal");
    expect_text("choice_parts.0.words", "wait");
    expect_text("choice_parts.0.command", "noctuactl watch nocturnal");
}

TEST(test_a_cure_skips_what_would_refuse_it, SHOWN) {
    struct facts facts;
    refuse_dns(STEP_CAUSE_NO_FENCE, "there is no fence f: run noctuactl adopt nocturnal first",
               &facts);
    keep(document_status(&facts));
    expect_text("concerns.0.command", "noctuactl adopt nocturnal, then noctuactl repair nocturnal");
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    keep(document_status(&facts));
    expect_text("concerns.0.command",
                "noctuactl adopt nocturnal --skip vetoed --reason \"...\", then noctuactl repair "
                "nocturnal --skip vetoed --reason \"...\"");
}

static const struct target_facts immovable = {.result = TARGET_IMMOVABLE,
                                              .words = MARKED_OF("no move to us-west-2")};

/* Nobody has changed anything, and only the zone's owner can mend it. */
TEST(test_records_that_can_not_be_moved, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, immovable);
    keep(document_status(&facts));
    EXPECT_CONCERNS({"CAN'T MOVE", "nocturnal", "zone Z1: no move to us-west-2", ""},
                    {"not ready", "nocturnal", "a failover would not work now (failing: zone Z1)",
                     "noctuactl ready nocturnal"});
    expect_text("level", "soon");
    facts.service_alarms[0] = ALARM_BIT(ALARM_NOT_READY);
    keep(document_status(&facts));
    expect_text("level", "now");
}

/* A scheduled backup with `moves: hold` would otherwise end the alarm at each run. */
TEST(test_the_veto_of_a_run_neither_raises_nor_ends_not_ready, SHOWN) {
    struct facts facts;
    struct readiness readiness;
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_false(readiness_is_expected(&facts, 0));
    group.state->runs[group.state->run_count++] =
        (struct run){.number = group.state->overrides[0].index,
                     .phase = RUN_OPEN,
                     .service = "nocturnal",
                     .step_count = 1};
    assert_true(readiness_is_expected(&facts, 0));
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_RIGHT});
    readiness_judge(&facts, 0, &readiness);
    assert_int_equal(readiness.verdict, READINESS_PASSES);
    scene_read_targets(&facts, immovable);
    readiness_judge(&facts, 0, &readiness);
    assert_int_equal(readiness.verdict, READINESS_FAILS);
    assert_string_equal(readiness.faults, "zone Z1");
}

/* Right after an adoption, a move or an election. */
TEST(test_what_is_not_read_yet_is_no_concern, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    (void)scene_row(&facts);
    keep(document_status(&facts));
    expect_concerns(NULL, 0);
}

#define MOVING                                                                                     \
    {"moving", "nocturnal", "us-east-1 -> us-west-2, epoch 2, by alice",                           \
     "noctuactl watch nocturnal"}

/* The region serves, and nobody can write its records: told after 30 s, with the target's words. */
TEST(test_a_step_that_waits, SHOWN) {
    struct facts facts;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_trouble_steps(&facts, 0, "AccessDenied");
    facts.waiting[0] = (struct waiting_facts){.step = 1, .for_ms = 29999};
    keep(document_status(&facts));
    EXPECT_CONCERNS(MOVING);
    facts.waiting[0].for_ms = 30000;
    keep(document_status(&facts));
    EXPECT_CONCERNS({"STEP WAITS", "nocturnal", golden(1), "noctuactl status nocturnal"}, MOVING);
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.waiting[0] = (struct waiting_facts){.step = 1, .for_ms = 30000};
    keep(document_status(&facts));
    expect_text("concerns.0.command", "noctuactl resume nocturnal");
}

/* The copies never came, and the move has ended. */
static struct concern shortage;

static const struct facts *with_copies(struct facts *facts, struct copies_facts copies) {
    scene_read_copies(facts, 0, NONE_INDEX, copies);
    return facts;
}

static bool is_short_of_capacity(const struct facts *facts) {
    shortage = (struct concern){0};
    return concern_capacity(facts, 0, &shortage);
}

TEST(test_too_little_capacity, SHOWN) {
    struct copies_facts copies = {.known = true, .ready = 5, .read_ms = 1};
    struct facts facts;
    struct spec_service *spec = &group.state->spec.services[0];
    spec_add_capacity(&group.state->spec, "app")->replicas = 12;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(&group);
    group_service(&group)->execution.steps[0].phase = STEP_UNKNOWN;
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
    spec->capacity[0].replicas = 5; /* fewer will do */
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    copies = (struct copies_facts){.words = MARKED_OF("not read yet")};
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    copies = (struct copies_facts){.read_ms = 1, .words = MARKED_OF("no answer")};
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
    (void)TEXT_COPY(spec->capacity[0].name, "another");
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
}

TEST(test_a_standby_that_is_raised_early, SHOWN) {
    struct copies_facts copies = {.known = true, .asked = 12, .read_ms = 1};
    struct facts facts;
    struct spec_capacity *app = spec_add_capacity(&group.state->spec, "app");
    app->replicas = 12;
    app->has_standby = true;
    app->standby = 2;
    group.state->spec.services[0].policy.prepare = PREPARE_SUSPECTED;
    let_east_die(2000);
    show_status(LEADER_PLACE);
    expect_text("concerns.0.word", "SUSPECT");
    expect_text("concerns.1.text", "us-west-2 is being scaled up ahead of a failover");
    (void)group_run(&group, EVERYBODY, all_up, 40, 1000, NULL);
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_status(with_copies(&facts, copies)));
    expect_text("level", "know");
    expect_text("summary", golden(1));
    copies.asked = 2;
    keep(document_status(with_copies(&facts, copies)));
    expect_text("concerns.0.text", golden(2));
    expect_text("summary", golden(3));
    copies.asked = 12;
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    keep(document_status(with_copies(&facts, copies)));
    expect_text("concerns.1.text", golden(4));
    /* The veto prevents an early raise in the next suspicion. */
    let_east_die(2000);
    explain();
    expect_text("sent", "Nothing was sent to any target.");
}

TEST(test_a_cold_standby_that_starts_early_is_still_offered, SHOWN) {
    let_cold_west_start();
    explain();
    expect_text("sent", golden(1));
    expect_text("choices.2", "noctuactl failover nocturnal --to us-west-2 --reason \"...\"");
}

/* All 13 copies came: the peak of 12, and a tenth to spare. */
TEST(test_a_number_that_is_set_back, SHOWN) {
    struct copies_facts copies = {.known = true, .asked = 2, .read_ms = 1, .manager = "argocd"};
    struct facts facts;
    (void)spec_add_capacity(&group.state->spec, "app");
    group_service(&group)->peaks[0] = 13;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(&group);
    uint64_t epoch = group_service(&group)->epoch;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_REPAIR, 0), CORE_OK);
    group_carry_out(&group);
    scene_facts(&group, LEADER_PLACE, &facts);
    copies.epoch = epoch - 1; /* the standby's number, before the move */
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    copies.epoch = epoch;
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
    assert_non_null(strstr(shortage.text, "argocd has set the number back to 2 of 13"));
    copies.manager = "noctuactl of a cron job"; /* a command in the words isn't the advice */
    keep(document_status(with_copies(&facts, copies)));
    expect_text("concerns.0.command", "noctuactl capacity nocturnal");
    copies.asked = 12;
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    copies.asked = 2;
    copies.scales_to = 20;
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
    facts.wall_ms += 86400000; /* the autoscaler follows the load again */
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    copies.scales_to = 4;
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
    group.state->spec.services[0].capacity[0].replicas = 2;
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
}

/* After a move of an old release, the state says that it asked for no replicas. */
TEST(test_an_upgrade_does_not_page_for_an_old_move, SHOWN) {
    struct copies_facts copies = {.known = true, .asked = 2, .read_ms = 1, .epoch = UINT64_MAX};
    struct facts facts;
    (void)spec_add_capacity(&group.state->spec, "app");
    group.state->spec.services[0].capacity[0].replicas = 6;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(&group);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
    group_service(&group)->raise = (struct raise){.epoch = group_execution(&group)->epoch};
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_REPAIR, 0), CORE_OK);
    group_carry_out(&group);
    assert_false(is_short_of_capacity(with_copies(&facts, copies)));
    assert_int_equal(group_move(&group, "us-east-1", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(&group);
    assert_true(is_short_of_capacity(with_copies(&facts, copies)));
}

static struct run *add_run(uint64_t number, enum run_phase phase) {
    struct run *run = &group.state->runs[group.state->run_count++];
    *run = (struct run){.number = number, .service = "nocturnal", .runbook = "restore"};
    run->phase = phase;
    run->step_count = 1;
    run->steps[0].what.kind = RUN_APPROVE;
    run->ended_wall_ms = group.wall_ms;
    return run;
}

TEST(test_runs, SHOWN) {
    struct run *run = add_run(7, RUN_OPEN);
    run->asked_wall_ms = group.wall_ms;
    (void)TEXT_COPY(run->steps[0].what.text, "Sure?");
    show_status(0);
    EXPECT_CONCERNS({"RUNBOOK WAITS", "nocturnal", "restore, step 1 (approve): Sure?",
                     "noctuactl runs approve 7 --step 1"});
    expect_text("concerns.0.alarm", "run_waits");
    run->phase = RUN_STOPPED;
    run->steps[0].detail = marked_format("nobody answered");
    show_status(0);
    EXPECT_CONCERNS({"RUNBOOK FAILED", "nocturnal", "restore, step 1 (approve): nobody answered",
                     "noctuactl runs 7"});
    expect_text("concerns.0.alarm", "run_failed");
    run->scheduled = true;
    run->steps[0].detail = marked_format("the service moved meanwhile");
    show_status(0);
    expect_concerns(NULL, 0);
    run->scheduled = false;
    (void)add_run(8, RUN_DONE);
    show_status(0);
    expect_concerns(NULL, 0);
    group.state->run_count--;
    group.wall_ms += 3600000;
    show_status(0);
    expect_concerns(NULL, 0);
}

static void keep_delay(void *context, const struct concern *concern) {
    *(uint32_t *)context = concern->page_after_ms;
}

static uint32_t delay_of_no_quorum(const struct facts *facts) {
    uint32_t delay_ms = UINT32_MAX;
    concerns_of_alarms(facts, ALARM_BIT(ALARM_NO_QUORUM), keep_delay, &delay_ms);
    return delay_ms;
}

TEST(test_a_node_that_has_just_started_first_tries_to_join, SHOWN) {
    struct facts facts;
    scene_facts(&group, 0, &facts);
    facts.page_after.no_quorum_ms = 60000;
    facts.is_from_disk = true;
    facts.disk_age_ms = 79000;
    facts.quorum_contact_ms = 0;
    assert_int_equal(delay_of_no_quorum(&facts), 15000);
    facts.quorum_contact_ms = facts.now_ms; /* it hears the leader, and is catching up */
    assert_int_equal(delay_of_no_quorum(&facts), 60000);
}

TEST(test_without_a_quorum_no_command_is_offered_that_needs_one, SHOWN) {
    struct facts facts;
    add_run(7, RUN_OPEN)->asked_wall_ms = group.wall_ms;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_runs(&facts, "", 7));
    assert_int_equal(json_array_size(at("runs.0.choices")), 2);
    facts.quorum_contact_ms = facts.now_ms - 20000;
    keep(document_runs(&facts, "", 7));
    assert_int_equal(json_array_size(at("runs.0.choices")), 0);
    group.state->halted = true;
    keep(document_status(&facts));
    expect_text("concerns.1.text", golden(1));
    expect_text("concerns.1.command", "noctuactl nodes");
}

TEST(test_a_halt_says_that_no_majority_agrees, SHOWN) {
    group.state->halted = group.input.states_differ = true;
    show_status(LEADER_PLACE);
    expect_text("concerns.0.text", golden(1));
}

TEST(test_a_damaged_state_is_told_for_five_minutes, SHOWN) {
    group.state->events[group.state->event_count++ % EVENT_MAX] =
        (struct event){.kind = EVENT_DAMAGED, .subject = "n2", .wall_ms = group.wall_ms};
    show_status(0);
    EXPECT_CONCERNS({"STATE DAMAGED", "", golden(1), ""});
    expect_text("concerns.0.alarm", "state_damaged");
    group.wall_ms += 300000;
    show_status(0);
    expect_concerns(NULL, 0);
}

/* The leader shows it, and only the node itself pages. */
TEST(test_a_certificate_in_its_last_week, SHOWN) {
    group.reports[0]->certificate_days = 6;
    show_status(LEADER_PLACE);
    EXPECT_CONCERNS({"CERTIFICATE", "", golden(1), ""});
    expect_null("concerns.0.alarm");
    show_status(0);
    expect_text("concerns.0.alarm", "certificate");
}

TEST(test_certificate_files_that_a_node_doesnt_use, SHOWN) {
    (void)TEXT_COPY(group.reports[0]->certificate_trouble, "tls.key doesn't belong to tls.crt");
    show_status(LEADER_PLACE);
    EXPECT_CONCERNS(
        {"certificate files", "", "of n1 aren't in use: tls.key doesn't belong to tls.crt", ""});
    expect_null("concerns.0.alarm");
}

TEST(test_clocks, SHOWN) {
    set_mode(MODE_OBSERVE);
    group.ahead_ms[0] = 3600000;
    group_report(&group, EVERYBODY, all_up);
    show_status(LEADER_PLACE);
    EXPECT_CONCERNS({"CLOCK WRONG", "", "n1's clock is 1h ahead of the others': fix its NTP", ""});
    group.ahead_ms[2] = 7200000;
    group_report(&group, EVERYBODY, all_up);
    show_status(LEADER_PLACE);
    expect_text("concerns.0.word", "CLOCKS DIFFER");
}
