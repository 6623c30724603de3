/* What people read when a replica set has lost its majority, or has nobody near enough to promote:
 * the choices, the plan of a forced move, and what is left to do afterwards. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/operation.h"
#include "explain/ready.h"
#include "explain/set_choices.h"
#include "shown.h"

static void behind(uint32_t i, uint32_t seconds) {
    set.members[i].optime.seconds -= seconds;
    set.members[i].optime.wall_ms -= 1000 * (uint64_t)seconds;
}

/* Array of texts, a line each; "-" for null. */
static const char *lines(const json_t *array) {
    static char text[4096];
    size_t used = 0;
    (void)TEXT_COPY(text, json_is_null(array) ? "-" : "");
    for (size_t i = 0; i < json_array_size(array); i++) {
        const char *line = json_string_value(json_array_get(array, i));
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", i == 0 ? "" : "\n",
                                 line == NULL ? "(null)" : line);
    }
    return text;
}

static const char *choices(void) {
    explain();
    return lines(at("choices"));
}

static const char *status_choices(void) {
    show_service(document_service, LEADER_PLACE);
    return lines(at("choices"));
}

static void view(struct mongo_view *ret) {
    group.input.now_ms = group.now_ms;
    policy_merge_set_view(group.state, &group.input, 0, ret);
}

/* A move to the west without those. */
static enum core_error preview_without(uint32_t dead, uint32_t skipped, struct facts *facts,
                                       struct move_preview *ret) {
    static struct mongo_view seen;
    scene_facts(&group, LEADER_PLACE, facts);
    view(&seen);
    seen.dead = dead;
    return preview_move_of_set(facts, 0, EXECUTION_FAILOVER, WEST, skipped, &seen, ret);
}

/* What is said of a move that is asked for. */
static const char *choices_of_move(uint32_t dead) {
    static struct move_preview preview;
    struct facts facts;
    (void)preview_without(dead, 0, &facts, &preview);
    keep(document_explain(&facts, 0, &preview));
    return lines(at("choices"));
}

#define WAIT                                                                                       \
    "wait for 1 more of rs0's voters (2 of 5 answer), then the set elects a primary itself: "      \
    "e1:27017, e2:27017, x1:27017\n"
#define DECLARE "noctuactl failover nocturnal --to us-west-2 --declare-dead us-east-1,eu-west-1"
#define SINCE "; and what was written since a primary was last seen, 25s ago"

static const char by_hand_there[] = "by hand, because the service is there already, and a failover "
                                    "moves it elsewhere: run rs.reconfig() with force on e1:27017";

/* --- choices --- */

TEST(test_the_command_to_paste, SHOWN_WITH_SET) {
    static const char wanted[] = WAIT DECLARE
        " --reason \"...\"\n"
        "  w1:27017 could be promoted, 0s behind (25s old). May be lost: no known write" SINCE;
    assert_string_equal(choices(), "");
    assert_string_equal(status_choices(), "-");
    lose();
    assert_string_equal(choices_of_move(0), wanted);
    assert_string_equal(choices(), wanted); /* also before it is suspected */
    assert_string_equal(status_choices(), wanted);
    assert_string_equal(choices_of_move(LOST), ""); /* every gate passes */
}

TEST(test_skips_of_the_command, SHOWN_WITH_SET) {
    lose();
    behind(W1, 94);
    behind(W2, 95);
    tell();
    assert_string_equal(choices(),
                        WAIT DECLARE " --skip replication_lag --reason \"...\"\n"
                                     "  w1:27017 could be promoted, 94s behind (25s old). May be "
                                     "lost: the last 94s of known writes (~12,300)" SINCE);
    set.members[W1].optime.seconds = set.members[W2].optime.seconds = 0;
    tell();
    assert_string_equal(choices(),
                        WAIT DECLARE " --skip replication_lag --skip mongo_oplog --reason \"...\"\n"
                                     "  w1:27017 could be promoted; its lag isn't known. May be "
                                     "lost: nobody knows how much" SINCE);
}

/* Only a primary can settle the debt, so the move would wait for ever. */
TEST(test_a_debt_at_the_set_must_be_skipped, SHOWN_WITH_SET) {
    struct service *service = group_service(&group);
    struct facts facts;
    lose();
    service->debt_count = 1;
    assert_null(strstr(choices(), "--skip debts"));
    service->debts[0].of_set = true;
    assert_non_null(strstr(choices(), DECLARE " --skip debts --reason"));

    service->execution.steps[0] = (struct step){.kind = STEP_SETTLE, .zone = NONE_INDEX};
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_trouble_steps(&facts, 0, "no primary");
    for (int is_sent = 0; is_sent < 2; is_sent++) {
        char text[CONCERN_TEXT_SIZE] = "";
        service->execution.steps[0].phase = is_sent ? STEP_CLOSING : STEP_WAITING;
        assert_true(operation_say_trouble(&facts, 0, 0, text));
        assert_non_null(strstr(text, is_sent ? "release this step" : "--skip debts"));
    }
}

TEST(test_a_command_that_is_early, SHOWN_WITH_SET) {
    lose();
    set.primary_age_ms = 13000;
    tell();
    const char *text = choices();
    assert_non_null(strstr(text, DECLARE
                           " --reason \"...\"\n  but wait another 7.0s: until then the set may "
                           "elect a primary itself\n  w1:27017 could be promoted"));
}

TEST(test_single_members_by_name, SHOWN_WITH_SET) {
    lose();
    gone(W2);
    tell();
    assert_non_null(strstr(choices(), "--declare-dead us-east-1,w2:27017,eu-west-1 --reason"));
    set.members[X1].region = NONE_INDEX;
    tell();
    assert_non_null(strstr(choices(), "--declare-dead us-east-1,w2:27017,x1:27017 --reason"));
}

TEST(test_survivors_that_elect_nobody, SHOWN_WITH_SET) {
    lose();
    set.members[W2].state = MONGO_STARTUP;
    tell();
    assert_non_null(strstr(choices(), "us-west-2: wait for more members to answer"));
    assert_null(strstr(choices(), "declare-dead"));
}

TEST(test_nothing_may_be_forced, SHOWN_WITH_SET) {
    lose();
    spec_of_set()->on_majority_lost = MONGO_LOST_NEVER;
    const char *text = choices();
    assert_null(strstr(text, "declare-dead"));
    assert_non_null(strstr(
        text, "by hand, because the spec says on_majority_lost: never: run rs.reconfig() "
              "with force on w1:27017, without us-east-1, eu-west-1 "
              "(docs/topics/mongodb-recovery.md, \"By hand\")\n  w1:27017 could be promoted"));
    spec_of_set()->on_majority_lost = MONGO_LOST_ASK;
    set.member_total = 18;
    tell();
    assert_non_null(
        strstr(choices(), "by hand, because the set has more members than Noctua reports"));
}

/* Both other regions are gone, and the service is where the survivors are. */
TEST(test_the_active_region_is_left, SHOWN_WITH_SET) {
    set.members[E1].writable = false;
    set.members[E1].state = MONGO_SECONDARY;
    gone(W1);
    gone(W2);
    gone(X1);
    set.primary_age_ms = 25000;
    tell();
    const char *text = choices();
    assert_non_null(strstr(text, by_hand_there));
    assert_non_null(strstr(
        text,
        "us-west-2 has no member to promote: wait for w1:27017 to answer or w2:27017 to answer"));
    assert_null(strstr(text, "declare-dead"));
}

/* Case d: a majority answers, and the target has nobody near enough. */
TEST(test_nobody_to_promote, SHOWN_WITH_SET) {
    gone(E1);
    gone(W1);
    set.members[W2].state = MONGO_RECOVERING;
    tell();
    static const char nobody[] = "us-west-2 has no member to promote: wait for w1:27017 to answer "
                                 "or w2:27017 to become a secondary";
    assert_string_equal(choices(), ""); /* nobody wants to move */
    assert_string_equal(choices_of_move(0), nobody);
    set.members[W1].votes = set.members[W2].votes = false;
    tell();
    assert_text_equal(choices_of_move(0), golden(1));
}

TEST(test_every_region_is_listed, SHOWN_WITH_SET) {
    uint32_t south = spec_add_region(&group.state->spec, "us-south-1");
    set.members[X1].region = south;
    gone(E1);
    gone(W1);
    gone(W2);
    tell();
    set.members[E1].age_ms = 500; /* a majority: e1 answers, and is no primary */
    set.members[E1].answers = true;
    set.members[E1].state = MONGO_SECONDARY;
    behind(X1, 94);
    tell();
    assert_string_equal(
        choices_of_move(0),
        "us-west-2 has no member to promote: wait for w1:27017 to answer or w2:27017 to answer\n"
        /* nobody has seen it well */
        "noctuactl failover nocturnal --to us-south-1 --skip target_healthy --skip "
        "replication_lag --reason \"...\"\n"
        "  but us-south-1 isn't seen up: that helps only if it lacks nothing but the database\n"
        "  x1:27017 could be promoted, 94s behind (25s old). May be lost: nothing that a majority "
        "acknowledged");
}

/* No target passes: policy names none, and the regions are listed all the same. */
TEST(test_in_a_window, SHOWN_WITH_SET) {
    gone(E1);
    behind(W1, 94);
    behind(W2, 95);
    tell();
    let_east_die(0);
    const char *text = choices();
    assert_non_null(strstr(text, "wait\nnoctuactl veto nocturnal"));
    assert_non_null(strstr(text, "noctuactl failover nocturnal --to us-west-2 --skip "
                                 "replication_lag --reason \"...\"\n  w1:27017 could be promoted, "
                                 "94s behind"));
}

TEST(test_a_member_far_behind_a_working_primary_is_not_called_promotable, SHOWN_WITH_SET) {
    behind(W1, 94);
    behind(W2, 95);
    tell();
    let_east_die(0);
    assert_non_null(strstr(choices(), "w1:27017 can be promoted only after it catches up or the "
                                      "primary is stopped; it is 94s behind"));
    /* A failover does elect a member that can't reach the primary. */
    set.members[W1].unheard = 1u << E1;
    tell();
    assert_non_null(strstr(choices(), "w1:27017 could be promoted, 94s behind"));
}

TEST(test_never_read, SHOWN_WITH_SET) {
    memset(&set, 0, sizeof set);
    set.primary = NONE_INDEX;
    tell();
    assert_string_equal(choices(), "");
    assert_text_equal(choices_of_move(0), golden(1));
}

/* --- after a forced config of which nobody knows --- */

static struct step *force_until(enum step_phase phase) {
    struct step *force = &group.state->services[0].execution.steps[0];
    group.dead = LOST;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group.dead = 0;
    assert_int_equal(force->kind, STEP_FORCE);
    while (force->phase != phase) {
        assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK);
    }
    return force;
}

static const char *sentence(void) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_service(&facts, 0));
    return json_string_value(json_object_get(document, "sentence"));
}

TEST(test_after_an_unknown_force, SHOWN_WITH_SET) {
    lose();
    struct step *force = force_until(STEP_ATTEMPTED);
    assert_null(strstr(choices(), "rs.conf()"));
    assert_string_equal(
        lines(json_object_get(json_object_get(document, "execution"), "declared_dead")),
        "e1:27017\ne2:27017\nx1:27017");
    assert_string_equal(status_choices(), "-"); /* it is open */
    struct command_step fields = {.step = 0, .outcome = STEP_UNKNOWN};
    assert_int_equal(group_step(&group, COMMAND_OUTCOME, &fields), CORE_OK);
    assert_int_equal(force->phase, STEP_UNKNOWN);
    static const char wanted[] =
        "first look yourself: restart w1:27017, so that the sent request can't take effect later, "
        "then run rs.conf() there. The forced config took effect if its members have the tag "
        "noctua: \"prod/nocturnal/5.2/0\"\n"
        "it took effect, continue: noctuactl failover nocturnal --to us-west-2 --reason \"...\"\n"
        "it didn't, declare the members dead again and retry: " DECLARE " --reason \"...\"\n"
        "the member can't be started: declare it dead, too, and never start it again with its "
        "data: it may form a set of its own";
    assert_string_equal(choices(), wanted);
    assert_string_equal(status_choices(), wanted);
}

/* One that was known not to be sent is no riddle. */
TEST(test_after_another_half_move, SHOWN_WITH_SET) {
    lose();
    (void)force_until(STEP_DONE);
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    assert_true(group_service(&group)->half_moved);
    assert_null(strstr(choices(), "rs.conf()"));
    assert_non_null(strstr(choices(), DECLARE)); /* the members still don't answer */
    set = mongo_example();
    tell();
    assert_text_equal(choices(), golden(1));
    assert_text_equal(sentence(), golden(2));
    group.state->spec.services[0].policy.lease_ms = 15000;
    assert_text_equal(sentence(), golden(3));
}

/* Which move left it so, that repair's two regions can't tell. */
TEST(test_after_a_repair_of_a_half_move, SHOWN_WITH_SET) {
    lose();
    (void)force_until(STEP_DONE);
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    set = mongo_example();
    tell();
    assert_int_equal(group_move(&group, "us-east-1", EXECUTION_REPAIR, 0), CORE_OK);
    group_carry_out(&group);
    assert_true(group_service(&group)->half_moved);
    assert_string_equal(choices(), "noctuactl failover nocturnal --to us-east-1 --reason \"...\"");
    assert_text_equal(sentence(), golden(1));
}

/* --- the plan --- */

static const char *forced_plan(uint32_t dead) {
    static struct move_preview preview;
    struct facts facts;
    assert_int_equal(preview_without(dead, GATE_BIT(GATE_REPLICATION_LAG), &facts, &preview),
                     CORE_OK);
    keep(document_plan(&facts, &preview));
    return lines(json_object_get(json_object_get(document, "forced"), "sentences"));
}

/* It would roll back what was acknowledged meanwhile, by members that may only be away. */
TEST(test_an_old_side_is_not_adopted_unwarned, SHOWN_WITH_SET) {
    static struct move_preview preview;
    struct facts facts;
    group_service(&group)->forced_epoch = 2;
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_int_equal(preview_move(&facts, 0, EXECUTION_ADOPT, EAST, 0, &preview), CORE_OK);
    keep(document_plan(&facts, &preview));
    assert_true(json_is_null(at("loss")));
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_FOREIGN,
                                                     .words = MARKED_OF("the old side is up"),
                                                     .of_old_side = true});
    keep(document_plan(&facts, &preview));
    assert_text_equal(json_string_value(json_object_get(at("loss"), "text")), golden(1));
}

static enum mongo_concern concern;

/* With no primary left nobody can set it any more. */
TEST(test_a_forced_config_needs_a_write_concern, SHOWN_WITH_SET) {
    static const struct {
        enum mongo_concern concern;
        bool arbiter, east_is_the_majority;
        const char *result, *words;
    } rows[] = {
        {MONGO_CONCERN_UNNEEDED, false, false, "", ""},
        {MONGO_CONCERN_SET, true, true, "pass", "set"},
        {MONGO_CONCERN_UNSET, true, false, "warning",
         "db.adminCommand({setDefaultRWConcern: 1, defaultWriteConcern: {w: \"majority\"}})"},
        {MONGO_CONCERN_UNSET, true, true, "FAIL",
         "db.adminCommand({setDefaultRWConcern: 1, defaultWriteConcern: {w: 1}})"},
        {MONGO_CONCERN_UNKNOWN, true, true, "warning", "the action getDefaultRWConcern"},
    };
    for (size_t r = 0; r < ARRAY_LENGTH(rows); r++) {
        struct facts facts;
        struct move_preview preview;
        bool ready = false;
        const char *result = "";
        const char *words = "";
        concern = rows[r].concern;
        set = mongo_example();
        set.members[X1].arbiter = rows[r].arbiter;
        set.members[W2].votes = !rows[r].east_is_the_majority;
        tell();
        scene_facts(&group, LEADER_PLACE, &facts);
        scene_read_targets(&facts,
                           (struct target_facts){.result = TARGET_RIGHT, .write_concern = concern});
        assert_int_equal(document_ready_move(&facts, 0, WEST, &preview), CORE_OK);
        keep(document_ready(&facts, &preview, &ready));
        const json_t *list = json_object_get(document, "rows");
        for (size_t i = 0; i < json_array_size(list); i++) {
            const json_t *row = json_array_get(list, i);
            if (text_equal(json_string_value(json_object_get(row, "what")),
                           "mongo write concern")) {
                result = json_string_value(json_object_get(row, "result"));
                words = json_string_value(json_object_get(row, "value"));
            }
        }
        assert_string_equal(result, rows[r].result);
        if (strstr(words, rows[r].words) == NULL) {
            fail_msg("%s", words);
        }
    }
}

TEST(test_what_makes_a_person_stop, SHOWN_WITH_SET) {
    assert_string_equal(forced_plan(0), "");
    assert_true(json_is_null(json_object_get(document, "forced")));
    lose();
    behind(W1, 2);
    behind(W2, 3);
    tell();
    assert_text_equal(forced_plan(LOST), golden(1));
    set.members[X1].region = EAST;
    tell();
    assert_non_null(strstr(forced_plan(LOST), "\nus-east-1 is declared dead by you: if it still "
                                              "takes writes, rs0 will have two primaries"));
}

TEST(test_the_loss_line, SHOWN_WITH_SET) {
    struct mongo_verdict verdict;
    struct mongo_view seen;
    struct buffer line;
    buffer_init(&line, 0);
    lose();
    view(&seen);
    mongo_judge(spec_of_set(), &seen, WEST, &verdict);
    seen.facts.primary_age_ms = MONGO_AGE_NEVER;
    document_loss_line(&seen, &verdict, &line);
    assert_string_equal(line.data, "May be lost: no known write; no primary was ever seen");
    buffer_clear(&line);
    seen.primary = E1;
    document_loss_line(&seen, &verdict, &line);
    assert_text_equal(line.data, golden(1));
    buffer_finish(&line);
}

/* --- pages --- */

static const char *page(size_t size) {
    static char text[512];
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    char command[ADVICE_SIZE];
    if (!document_majority_line(&facts, 0, text, size, command)) {
        return "none";
    }
    (void)text_append(text, size, " | %s", command);
    return text;
}

TEST(test_one_line_for_a_page, SHOWN_WITH_SET) {
    assert_string_equal(page(256), "none");
    lose();
    assert_string_equal(page(256),
                        "rs0 of nocturnal has no majority (2 of 5); are the others dead? | " DECLARE
                        " --reason \"...\"");
    /* Half a command would be another one. */
    assert_text_equal(page(128), golden(1));
    assert_int_equal(strlen(page(30)), 29);
    spec_of_set()->on_majority_lost = MONGO_LOST_NEVER;
    assert_text_equal(page(256), golden(2));
    spec_of_set()->on_majority_lost = MONGO_LOST_ASK;
    gone(W1);
    gone(W2);
    tell();
    assert_text_equal(page(256), golden(3));
    spec_of_set()->used = false;
    assert_string_equal(page(256), "none");
}

static void note_need_of_action(void *context, const struct concern *found) {
    *(bool *)context = found->needs_action && strstr(found->page, "has no majority") != NULL;
}

TEST(test_a_lost_majority_is_a_call_to_act, SHOWN_WITH_SET) {
    struct facts facts;
    bool needs_action = false;
    lose();
    (void)group_run(&group, EVERYBODY, east_down, 40, 1000, NULL);
    tell();
    scene_facts(&group, LEADER_PLACE, &facts);
    concerns_of_alarms(&facts, ALARM_BIT(ALARM_BLOCKED), note_need_of_action, &needs_action);
    assert_true(needs_action);

    needs_action = false;
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    concerns_of_alarms(&facts, ALARM_BIT(ALARM_BLOCKED), note_need_of_action, &needs_action);
    assert_true(needs_action);
    assert_non_null(strstr(choices(), "let it move once the other gates pass: noctuactl unveto"));
}

TEST(test_a_forced_move_says_that_its_destination_is_down, SHOWN_WITH_SET) {
    lose();
    (void)group_run(&group, EVERYBODY, both_down, 40, 1000, NULL);
    tell();
    assert_non_null(strstr(page(320), "(2 of 5), and us-west-2 isn't seen up either. Does it"));
    assert_non_null(strstr(choices(), "\n  but us-west-2 isn't seen up: "));
}

/* --- afterwards --- */

TEST(test_members_without_their_vote, SHOWN_WITH_SET) {
    struct facts facts;
    struct move_preview preview;
    bool ready = false;
    set.members[E2].kept_out = true;
    set.members[E2].votes = false;
    struct service *service = &group.state->services[0];
    (void)TEXT_COPY(service->left_out[0].host, "y1:27017");
    (void)TEXT_COPY(service->left_out[1].host, "e1:27017"); /* by another way it is back */
    service->left_out_count = 2;
    tell();
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_service(&facts, 0));
    const json_t *members = json_object_get(json_object_get(document, "mongo"), "members");
    assert_true(json_is_false(json_object_get(json_array_get(members, E1), "kept_out")));
    const json_t *left_out = json_object_get(json_object_get(document, "mongo"), "left_out");
    assert_int_equal(json_array_size(left_out), 1);
    assert_string_equal(json_string_value(json_array_get(left_out, 0)), "y1:27017");
    bool found = false;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        found =
            found || (json_is_true(json_object_get(member, "kept_out")) &&
                      text_equal(json_string_value(json_object_get(member, "host")), "e2:27017"));
    }
    assert_true(found);
    assert_int_equal(document_ready_move(&facts, 0, WEST, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &ready));
    const json_t *rows = json_object_get(document, "rows");
    uint32_t warnings = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (text_equal(json_string_value(json_object_get(row, "what")), "mongo votes")) {
            warnings++;
            assert_string_equal(json_string_value(json_object_get(row, "result")), "warning");
            assert_text_equal(json_string_value(json_object_get(row, "value")), golden(1));
        }
    }
    assert_int_equal(warnings, 1);
}

/* How many members are said to bring their old config back; the value of the last such row. */
static uint32_t imposing(char *words, size_t size) {
    struct facts facts;
    struct move_preview preview;
    bool ready = false;
    uint32_t count = 0;
    tell();
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_service(&facts, 0));
    size_t told = json_array_size(json_object_get(json_object_get(document, "mongo"), "imposing"));
    assert_int_equal(document_ready_move(&facts, 0, WEST, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &ready));
    const json_t *rows = json_object_get(document, "rows");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (text_equal(json_string_value(json_object_get(row, "what")), "mongo old side")) {
            count++;
            (void)text_copy(words, size, json_string_value(json_object_get(row, "value")));
        }
    }
    assert_int_equal(told, count);
    return count;
}

/* Its config would be ordered before the set's: from 4.4 on, by the term. */
TEST(test_an_old_side_of_a_newer_term, SHOWN_WITH_SET) {
    char words[160] = "";
    struct service *service = &group.state->services[0];
    (void)TEXT_COPY(service->left_out[0].host, "y1:27017");
    service->left_out_count = 1;
    service->left_out[0].known_term = 7; /* as the set's */
    assert_int_equal(imposing(words, sizeof words), 0);
    service->left_out[0].known_term = 8;
    assert_int_equal(imposing(words, sizeof words), 1);
    assert_text_equal(words, golden(1));
    set.members[E1].version = 306;
    assert_int_equal(imposing(words, sizeof words), 0);
    set.members[E1].version = 404;
    (void)TEXT_COPY(service->left_out[0].host, "e1:27017"); /* it is back, as it should be */
    assert_int_equal(imposing(words, sizeof words), 0);
}

TEST(test_status_of_a_minority, SHOWN_WITH_SET) {
    lose();
    (void)status_choices();
    const json_t *mongo = json_object_get(document, "mongo");
    assert_true(json_is_false(json_object_get(mongo, "majority")));
    assert_int_equal(json_integer_value(json_object_get(mongo, "voters")), 5);
    assert_int_equal(json_integer_value(json_object_get(mongo, "voters_answering")), 2);
}
