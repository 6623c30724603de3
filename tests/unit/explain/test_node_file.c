/* What `nodes` and `status` say of a node whose file disagrees with the group. n2 leads. */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/node_file.h"
#include "scene.h"
#include "shown.h"

/* `words` are in the one warning of `nodes`. NULL: there is none. */
static void expect_warning(const char *words) {
    show(document_nodes, LEADER_PLACE);
    assert_int_equal(json_array_size(at("warnings")), words != NULL);
    if (words != NULL) {
        assert_non_null(strstr(json_string_value(at("warnings.0")), words));
    }
}

static void start_in(uint32_t node, const char *region) {
    (void)TEXT_COPY(group.state->nodes[node].region, region);
    (void)TEXT_COPY(group.reports[node]->region, region);
}

TEST(test_a_full_disk_is_listed, SHOWN) {
    group.reports[EU]->disk_is_full = true;
    show(document_nodes, LEADER_PLACE);
    assert_true(json_is_false(at("nodes.0.disk_is_full")));
    assert_true(json_is_true(at("nodes.2.disk_is_full")));
    expect_text("warnings.0", "The disk of n3 is full: make room in its data directory");
}

TEST(a_file_names_another_region, SHOWN) {
    expect_warning(NULL);
    (void)TEXT_COPY(group.reports[EU]->region, "eu-west-2");
    expect_warning("n3's file says `region: eu-west-2`, but the group counts its vote for "
                   "eu-west-1. If the file is wrong");
    expect_text("nodes.2.file_region", "eu-west-2");
    expect_null("nodes.1.file_region");
}

TEST(accepting_is_advised_only_while_all_nodes_report, SHOWN) {
    struct facts facts;
    struct node_file_trouble trouble;
    (void)TEXT_COPY(group.reports[WEST]->region, "eu-west-2");
    expect_warning("If it is right, run: noctuactl nodes accept-regions");
    scene_facts(&group, WEST, &facts);
    struct policy_input policy = *facts.policy;
    policy.reports[EAST] = NULL;
    facts.policy = &policy;
    assert_true(node_file_judge(&facts, WEST, &trouble));
    assert_non_null(strstr(trouble.cure, "once all nodes answer"));
    assert_string_equal(trouble.command, "");
}

TEST(a_node_was_bootstrapped_with_other_peers, SHOWN) {
    group.reports[EU]->has_other_members = true;
    expect_warning("n3 was bootstrapped with other `peers`");
}

TEST(a_region_was_wrong_from_the_start, SHOWN) {
    start_in(EU, "us-east-1");
    group.state->spec.region_count = 0;
    group.state->spec.service_count = 0;
    expect_warning("n1, n3 share the region us-east-1");
    start_in(WEST, "us-east-1");
    expect_warning("n1, n2, n3 share the region us-east-1");
    group.state->spec.region_count = 1; /* the spec wants no other region */
    expect_warning(NULL);
}

TEST(a_region_is_misspelt, SHOWN) {
    start_in(WEST, "us-west2");
    expect_warning("n2's region us-west2 isn't in the spec, and us-west-2 has no node");
    expect_warning("If us-west2 is right, add it to the spec's `regions`");
}

TEST(peers_lacks_a_node, SHOWN) {
    struct report *report = group.reports[EU];
    report->lost_links[report->lost_link_count++] = (struct lost_link){.node_id = 1};
    expect_warning(NULL);
    report->lost_links[0].is_not_in_peers = true;
    expect_warning("n3 has no link to n1, which its `peers` lacks");
}

TEST(a_node_that_replays_its_log_says_nothing, SHOWN) {
    struct facts facts;
    struct node_file_trouble trouble;
    scene_facts(&group, EU, &facts);
    facts.missing_peers = 1;
    assert_true(node_file_judge(&facts, EU, &trouble));
    facts.was_caught_up = false;
    assert_false(node_file_judge(&facts, EU, &trouble));
}
