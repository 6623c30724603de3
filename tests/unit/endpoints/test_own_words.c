/* What the HTTP port shows of a message, and that no reading or stored text gets past that rule. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/page.h"
#include "explain/shown_text.h"
#include "shown.h"

#define MARK "hunter2"
#define FOREIGN "a new message about " MARK

TEST(test_a_text_is_cut_after_its_own_words) {
    char text[MARKED_TEXT_SIZE];
    assert_string_equal(shown_on_port(MARKED_EMPTY, "C", text), "");
    assert_string_equal(shown_on_port(marked_format("%d ready", 4), "C", text), "4 ready");
    assert_string_equal(shown_on_port(marked_format("%s", FOREIGN), "C", text), "[see C]");
    assert_string_equal(shown_on_port(marked_format("refused (403): %s", MARK), "C", text),
                        "refused (403) [see C]");
    assert_string_equal(shown_on_port(marked_format("leads to a (%s) at b", MARK), "C", text),
                        "leads to a [see C]");
}

TEST(test_a_long_text_still_names_the_command) {
    char own[MARKED_TEXT_SIZE - 2] = "", text[MARKED_TEXT_SIZE];
    while (TEXT_APPEND(own, "\xc3\xa4")) {
    }
    (void)shown_on_port(marked_format("%-s%s", text_clean(own), MARK), "C", text);
    assert_true(text_ends_with(text, " [see C]") && text_is_line(text));
}

/* Returns whether the document has the words somewhere, and releases it. */
static bool has(json_t *made, const char *words) {
    char *text = json_dumps(made, 0);
    bool is_there = strstr(text, words) != NULL;
    free(text);
    json_decref(made);
    return is_there;
}

/* noctuactl shows the marker, and the port shows our words in front of it. */
static void expect_cut(const struct facts *facts, const char *own) {
    assert_true(has(document_status(facts), MARK) || has(document_service(facts, 0), MARK));
    const struct facts on_port = facts_for_http(facts);
    assert_false(has(document_status_for_http(facts), MARK));
    assert_false(has(document_service(&on_port, 0), MARK));
    assert_false(has(document_page(facts, "", "n1"), MARK));
    assert_false(has(document_page(facts, "nocturnal", "n1"), MARK));
    assert_true(has(document_status_for_http(facts), own) ||
                has(document_service(&on_port, 0), own));
}

#define QUOTING marked_format("ours: %s", MARK)
#define CUT "ours [see noctuactl status nocturnal]"

TEST(test_readings_of_targets_and_dns_are_cut, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_FOREIGN, .words = QUOTING});
    expect_cut(&facts, CUT);

    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_answers(&facts, (struct dns_answers){
                                   .result = ANSWERS_ELSEWHERE, .values = MARK, .words = QUOTING});
    expect_cut(&facts, CUT);

    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_served(&facts, (struct served_facts){.result = SERVED_NO, .words = QUOTING});
    expect_cut(&facts, CUT);
}

TEST(test_readings_of_copies_are_cut, SHOWN) {
    struct facts facts;
    let_cold_west_start();
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_copies(&facts, 0, NONE_INDEX,
                      (struct copies_facts){
                          .known = true, .words = QUOTING, .caution = FOREIGN, .manager = MARK});
    expect_cut(&facts, CUT);
}

TEST(test_readings_of_backups_are_cut, SHOWN) {
    struct facts facts;
    struct spec_service *spec = &group.state->spec.services[0];
    spec->backups[spec->backup_count++] = (struct spec_backup){.name = "db", .every_ms = 60000};
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_backup(&facts, (struct backup_facts){.key = "", .trouble = QUOTING});
    expect_cut(&facts, CUT);
    assert_false(has(document_status_for_http(&facts), "..."));

    scene_read_backup(&facts, (struct backup_facts){.read_ms = facts.now_ms,
                                                    .count = 1,
                                                    .doubt = BACKUP_HIDDEN,
                                                    .selector = MARK,
                                                    .key = MARK});
    expect_cut(&facts, "such as ...");
}

TEST(test_the_trouble_and_detail_of_a_step_are_cut, SHOWN) {
    struct facts facts;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    service_row_set_step_trouble(scene_row(&facts), group_execution(&group)->epoch, 0, QUOTING);
    expect_cut(&facts, CUT);

    scene_facts(&group, LEADER_PLACE, &facts);
    group_service(&group)->execution.steps[0].detail = QUOTING;
    expect_cut(&facts, "ours [see noctuactl history nocturnal --epoch 2]");
}

TEST(test_a_status_without_foreign_text_is_that_of_noctuactl, SHOWN) {
    struct facts facts;
    let_east_die(0);
    scene_facts(&group, LEADER_PLACE, &facts);
    json_t *full = document_status(&facts);
    keep(document_status_for_http(&facts));
    assert_true(json_equal(full, document));
    json_decref(full);
}

TEST(test_the_details_of_steps_are_reduced_in_events, SHOWN) {
    struct state *s = group.state;
    for (enum event_kind kind = EVENT_INTENT; kind <= EVENT_STEP_UNKNOWN; kind++) {
        s->events[s->event_count++ % EVENT_MAX] =
            (struct event){.kind = kind, .service = "nocturnal", .epoch = 2, .detail = FOREIGN};
        keep(document_event_for_http(s, s->event_count));
        expect_text("detail", "[see noctuactl history nocturnal --epoch 2]");
        assert_null(strstr(json_string_value(at("text")), MARK));

        s->events[(s->event_count - 1) % EVENT_MAX].detail_own_length = strlen("a new ");
        keep(document_event_for_http(s, s->event_count));
        expect_text("detail", "a new [see noctuactl history nocturnal --epoch 2]");
    }
}

/* The reason why a scheduled try was refused may quote the platform that couldn't be read. */
TEST(test_the_reason_for_a_missed_try_is_cut, SHOWN) {
    struct state *s = group.state;
    s->events[s->event_count++ % EVENT_MAX] =
        (struct event){.kind = EVENT_RUN_MISSED, .service = "nocturnal", .detail = FOREIGN};
    keep(document_event_for_http(s, s->event_count));
    expect_text("detail", "[see noctuactl runs]");
}

TEST(test_the_end_of_a_run_from_before_the_upgrade_is_shown, SHOWN) {
    struct state *s = group.state;
    s->events[s->event_count++ % EVENT_MAX] =
        (struct event){.kind = EVENT_RUN_ENDED, .value = 7, .detail = "done"};
    keep(document_event_for_http(s, s->event_count));
    expect_text("detail", "done");
}

TEST(test_the_cause_of_a_halt_is_shown, SHOWN) {
    struct state *s = group.state;
    s->events[s->event_count++ % EVENT_MAX] =
        (struct event){.kind = EVENT_HALT, .detail = "a fence of a later incarnation was read"};
    keep(document_event_for_http(s, s->event_count));
    expect_text("detail", "a fence of a later incarnation was read");
}

/* A follower of 0.7.0 drops a page without these bytes. */
TEST(test_a_page_says_that_it_has_only_own_words, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_page(&facts, "", "n1"));
    char *text = json_dumps(document, JSON_COMPACT);
    assert_non_null(strstr(text, "\"own_words_only\":true"));
    free(text);
}
