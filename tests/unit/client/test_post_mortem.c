/* The post-mortem's first page, and what the report says of an end that wasn't verified. */
#include "client_test.h"
#include "golden.h"

#include "views/views.h"

static const char held_move[] =
    "{\"move\": {\"service\": \"shop\", \"kind\": \"failover\", \"from\": \"east\", \"to\": "
    "\"west\","
    " \"epoch\": 8, \"by\": \"auto\", \"at\": \"2026-11-23T03:07:41.000Z\", \"took_ms\": 60000,"
    " \"result\": \"released\", \"plan\": \"switch dns\","
    " \"gates\": [{\"gate\": \"target_healthy\", \"result\": \"pass\"}]},"
    " \"mended_by\": {\"kind\": \"repair\", \"epoch\": 9, \"by\": \"bob\","
    " \"at\": \"2026-11-23T03:16:58.000Z\", \"reason\": \"role `restored`\"},"
    " \"outage\": {\"service\": \"shop\", \"region\": \"east\", \"to\": \"west\", \"cause\": "
    "\"down\","
    " \"began_at\": \"2026-11-23T03:07:00.000Z\", \"ended_at\": \"2026-11-23T03:17:00.000Z\","
    " \"lasted_ms\": 600000, \"ttl_ms\": 60000, \"ending\": \"moved\", \"epoch\": 8,"
    " \"mended_epoch\": 9, \"verified\": true, \"verified_by\": \"name servers\","
    " \"check\": \"api\", \"check_code\": \"status 503\", \"held_step\": \"dns\","
    " \"held_error\": \"AccessDenied\\n# [here](x) <b>\", \"unserved\": \"records point to east\"},"
    " \"rto_ms\": 300000, \"timeline\": ["
    "{\"kind\": \"opinion\", \"at\": \"2026-11-23T03:07:03.000Z\", \"text\": \"n2 sees east "
    "down\"},"
    "{\"kind\": \"blocked\", \"at\": \"2026-11-23T03:07:33.000Z\", \"value\": 256},"
    "{\"kind\": \"released\", \"at\": \"2026-11-23T03:08:41.000Z\", \"actor\": \"alice\","
    " \"subject\": \"dns\", \"detail\": \"stuck\"}]}";

static void expect_words(const json_t *document, view_function view, const char *words,
                         bool are_there) {
    char *text = printed(document, view);
    if ((strstr(text, words) != NULL) != are_there) {
        fail_msg("'%s' is %s:\n%s", words, are_there ? "missing in" : "in", text);
    }
    free(text);
}

TEST(test_the_first_page_tells_the_story_and_the_appendix_has_the_rest) {
    json_t *document = json_of(held_move);
    char *text = printed(document, view_post_mortem);
    expect_words(document, view_post_mortem, "| target_healthy |", true);
    expect_words(document, view_post_mortem, "n2 sees east down", true);
    assert_non_null(strstr(text, "\n## Appendix A"));
    char *first_page = strndup(text, strlen(text) - strlen(strstr(text, "\n## Appendix A")));
    assert_text_equal(first_page, golden(1));
    free(first_page);
    free(text);
    json_decref(document);
}

TEST(test_only_an_end_that_the_leader_calls_unverified_is_marked) {
    json_t *document = json_of(held_move);
    json_t *outage = json_object_get(document, "outage");
    json_object_set_new(document, "services", json_array());
    json_object_set_new(document, "outages", json_pack("[O]", outage));
    json_object_set_new(document, "rto_ms", json_integer(900000));
    expect_words(document, view_report, "ot verified", false);
    expect_words(document, view_post_mortem, "and it was met.", true);

    json_object_set_new(outage, "verified", json_false());
    json_object_del(outage, "verified_by");
    expect_words(document, view_report, "move 8 to west, not verified\nNot verified: ", true);
    expect_words(document, view_report_markdown, "not verified |\n\nNot verified: ", true);
    expect_words(document, view_post_mortem, "after 10m00s (not verified).", true);
    /* The name servers may have answered right, while the request told nothing. */
    expect_words(document, view_post_mortem, "or, if the service has none, the right answer", true);
    expect_words(document, view_post_mortem, "and it was met (not verified).", true);

    json_object_set_new(outage, "verified", json_null());
    json_object_set_new(outage, "ending", json_string("lasts"));
    expect_words(document, view_post_mortem, "it was met", false);
    expect_words(document, view_post_mortem, "Noctua has not seen users served again.", true);
    json_decref(document);
}

TEST(test_the_loss_of_a_watched_database_is_told_and_judged) {
    json_t *document = json_of(held_move);
    json_t *move = json_object_get(document, "move");
    json_object_set_new(document, "rpo_ms", json_integer(5000));
    json_object_set_new(move, "lost", json_string("up to 9.7s"));
    json_object_set_new(move, "lost_ms", json_integer(9700));
    json_object_set_new(move, "lost_assumes_death", json_true());
    expect_words(document, view_post_mortem, "may have lost acknowledged writes: up to 9.7s.",
                 true);
    expect_words(document, view_post_mortem, "only cut off from the nodes", true);
    expect_words(document, view_post_mortem, "may be lost) is 5.0s, and it may have been missed.",
                 true);

    json_object_set_new(move, "case", json_string("election"));
    json_object_set_new(move, "lost", json_string("an unknown amount; MongoDB: 0"));
    json_object_set_new(move, "lost_ms", json_null());
    json_object_set_new(move, "lost_assumes_death", json_false());
    expect_words(document, view_post_mortem, "writes: an unknown amount; MongoDB: 0.", true);
    expect_words(document, view_post_mortem, "No write was lost", false);
    expect_words(document, view_post_mortem, "only cut off from the nodes", false);
    expect_words(document, view_post_mortem, "Whether this move kept to it is not known.", true);
    json_decref(document);
}

TEST(test_an_adoption_does_not_vouch_for_a_move_by_hand) {
    json_t *document = json_of(held_move);
    json_object_set_new(json_object_get(document, "move"), "kind", json_string("adopt"));
    expect_words(document, view_post_mortem, "doesn't know which writes were lost", true);
    expect_words(document, view_post_mortem, "knows of no write", false);
    json_decref(document);
}

/* So it is with outages from before feature level 4, and if name servers were faster than a step.
 */
TEST(test_an_end_without_a_recorded_operation_denies_no_change) {
    json_t *document = json_of(held_move);
    json_object_del(document, "mended_by");
    json_object_del(json_object_get(document, "outage"), "mended_epoch");
    expect_words(document, view_post_mortem,
                 "The service had moved to west. It isn't recorded which change sent users there.",
                 true);
    json_decref(document);
}
