/* The screens render one outlook, so they agree. The simulator's judge/agreement.c checks that in
 * random worlds; these tests hold the situations in which the screens could differ most easily. */
#include <string.h>

#include "explain/rehearsal.h"
#include "scene.h"
#include "shown.h"
#include "test.h"

static const char *find_concern(const char *word) {
    size_t i;
    const json_t *concern;
    json_array_foreach(at("concerns"), i, concern) {
        if (strcmp(json_string_value(json_object_get(concern, "word")), word) == 0) {
            return json_string_value(json_object_get(concern, "text"));
        }
    }
    return "";
}

TEST(test_status_promises_no_time_for_a_failover_that_ready_fails, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_RIGHT});
    keep(document_status(&facts));
    assert_true(json_is_object(at("services.0.served")));
    expect_null("services.0.next.faults");

    scene_read_targets(&facts, (struct target_facts){.result = TARGET_FOREIGN});
    keep(document_status(&facts));
    assert_string_equal(find_concern("not ready"),
                        "a failover would not work now (failing: zone Z1)");
    expect_text("services.0.if_active_died", "not ready: zone Z1");
    expect_text("services.0.next.faults", "zone Z1");
    expect_null("services.0.served");
    expect_text("services.0.next.action", "move"); /* Noctua would begin it all the same */

    struct move_preview preview;
    assert_int_equal(preview_move(&facts, 0, EXECUTION_FAILOVER, WEST, 0, &preview), CORE_OK);
    keep(document_plan(&facts, &preview));
    expect_null("served_after_outage");
}

TEST(test_a_countdown_promises_no_time_for_a_failover_that_ready_fails, SHOWN) {
    struct facts facts;
    let_east_die(12000);
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_RIGHT});
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("summary")), "in 18s, and serves all users in"));

    scene_read_targets(&facts, (struct target_facts){.result = TARGET_FOREIGN});
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("summary")),
                           "in 18s, but that may fail (not ready: zone Z1). To stop it"));
    expect_text("services.0.if_active_died", "moves in 18s");
    expect_text("services.0.next.faults", "zone Z1");
    expect_null("services.0.served");
}

/* Only the application is down. The death of the east's node would leave no quorum, but that isn't
 * why the service stays. */
TEST(test_status_names_the_obstacle_of_the_present_outage, SHOWN) {
    struct facts facts;
    let_east_die(12000);
    (void)group_run(&group, BIT(EAST) | BIT(WEST), east_down, 8, 1000, NULL);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_status(&facts));
    expect_text("services.0.next.obstacle", "vetoed");
    struct rehearsal rehearsal;
    rehearse(&facts, 0, NONE_INDEX, &rehearsal);
    assert_int_equal(rehearsal.leaders, 0);
}

TEST(test_a_countdown_goes_on_during_an_election, SHOWN) {
    struct facts facts;
    let_east_die(12000);
    scene_facts(&group, 2, &facts);
    facts.leader_id = 0;
    keep(document_status(&facts));
    assert_non_null(strstr(find_concern("SUSPECT"), "the service moves to us-west-2"));
    expect_text("services.0.next.action", "move");
}
