/* When `ready` warns of checks that may hide a dead application, and when other checks make up for
 * them. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/ready.h"
#include "shown.h"

static const struct check_doubt sound = {DOUBT_NONE, 200}, redirect = {DOUBT_REDIRECT, 301};
static struct check_doubt doubts[CHECK_MAX][REGION_MAX];

static void set_doubt(uint32_t check, struct check_doubt doubt) {
    doubts[check][EAST] = doubts[check][WEST] = doubt;
}

/* Gives the service a second critical check, which is sound. */
static struct spec_check *add_check(void) {
    struct spec_service *service = &group.state->spec.services[0];
    service->checks[1] = service->checks[0];
    (void)TEXT_COPY(service->checks[1].name, "other");
    service->check_count = 2;
    set_doubt(1, sound);
    return &service->checks[1];
}

/* The warnings, each up to the end of its status, with a semicolon after each. */
static const char *warnings(void) {
    static char text[1024];
    struct facts facts;
    struct move_preview *preview = calloc(1, sizeof *preview);
    bool ready;
    assert_non_null(preview);
    scene_facts(&group, LEADER_PLACE, &facts);
    memcpy(scene_row(&facts)->of_spec.check_doubts, doubts, sizeof doubts);
    assert_int_equal(document_ready_move(&facts, 0, WEST, preview), CORE_OK);
    keep(document_ready(&facts, preview, &ready));
    free(preview);
    text[0] = '\0';
    for (size_t i = 0; i < json_array_size(at("rows")); i++) {
        const json_t *row = json_array_get(at("rows"), i);
        const char *value = json_string_value(json_object_get(row, "value"));
        if (text_equal(json_string_value(json_object_get(row, "what")), "check answer")) {
            assert_string_equal(json_string_value(json_object_get(row, "result")), "warning");
            (void)TEXT_APPEND(text, "%.*s;", (int)strcspn(value, ")") + 1, value);
        }
    }
    return text;
}

TEST(regions_with_the_same_doubt_share_a_row, SHOWN) {
    set_doubt(0, sound);
    assert_string_equal(warnings(), "");
    set_doubt(0, redirect);
    assert_text_equal(warnings(), golden(1));
    doubts[0][EAST] = (struct check_doubt){DOUBT_PAGE, 200};
    assert_text_equal(warnings(), golden(2));
}

TEST(every_doubt_has_words, SHOWN) {
    for (unsigned kind = DOUBT_NONE + 1; kind < CHECK_DOUBT_COUNT; kind++) {
        set_doubt(0, (struct check_doubt){(enum check_doubt_kind)kind, 200});
        assert_non_null(strstr(warnings(), " passes on "));
    }
}

TEST(only_a_sound_critical_check_makes_up_for_another, SHOWN) {
    struct spec_check *other = add_check();
    set_doubt(0, redirect);
    assert_string_equal(warnings(), "");
    doubts[1][WEST] = redirect;
    assert_text_equal(warnings(), golden(1));
    doubts[1][WEST] = (struct check_doubt){DOUBT_NOT_PASSING, 0};
    assert_string_equal(warnings(), "");
    other->standby = STANDBY_SKIP;
    assert_string_equal(warnings(), "");
    other->critical = false;
    assert_non_null(strstr(warnings(), "check api of us-east-1, us-west-2 passes"));
    other->critical = true;
    other->type = CHECK_CLOUDWATCH;
    assert_non_null(strstr(warnings(), "check api of us-east-1, us-west-2 passes"));
}

TEST(a_connection_makes_up_only_for_another_connection, SHOWN) {
    struct spec_check *other = add_check();
    struct spec_check *api = other - 1;
    other->type = CHECK_TCP;
    (void)TEXT_COPY(other->url[EAST], "tcp://redis.east:6379");
    doubts[0][EAST] = redirect;
    doubts[0][WEST] = sound;
    assert_string_equal(warnings(), "check api of us-east-1 passes on a redirect (status 301);");
    api->type = CHECK_TCP;
    doubts[0][EAST].kind = DOUBT_CONNECTION;
    assert_string_equal(warnings(), "");
}

TEST(an_unhealthy_body_is_told_while_all_checks_pass, SHOWN) {
    (void)add_check();
    set_doubt(0, sound);
    doubts[0][EAST].kind = DOUBT_UNHEALTHY;
    assert_text_equal(warnings(), golden(1));
    doubts[1][EAST].kind = DOUBT_NOT_PASSING;
    assert_string_equal(warnings(), "");
}
