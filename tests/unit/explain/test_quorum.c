/* Who belongs to the group, and which changes of that would put it at risk: only nodes with a vote
 * count. Four nodes; the last one joins, or has its vote. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/group.h"
#include "explain/words.h"
#include "shown.h"

#define NEWCOMER 3

static struct facts facts;

static void open_four(bool joining) {
    struct node *newcomer = &group.state->nodes[NEWCOMER];
    *newcomer = group.state->nodes[0];
    newcomer->id = 77;
    (void)TEXT_COPY(newcomer->name, "n4");
    group.state->node_count = NEWCOMER + 1;
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.links[NEWCOMER].joining = joining;
}

static void expect_quorum(uint32_t without, uint32_t total, uint32_t need) {
    struct quorum quorum = facts_quorum(&facts, without);
    assert_int_equal(quorum.total, total);
    assert_int_equal(quorum.need, need);
}

TEST(test_who_joins_has_no_vote, SHOWN) {
    open_four(true);
    expect_quorum(NONE_INDEX, 3, 2);
    expect_quorum(0, 2, 2);
    expect_quorum(NEWCOMER, 3, 2);
    open_four(false);
    expect_quorum(NONE_INDEX, 4, 3);
    expect_quorum(0, 3, 2);
}

TEST(test_nodes_counts_votes, SHOWN) {
    open_four(true);
    keep(document_nodes(&facts));
    expect_number("quorum.total", 3);
    expect_number("quorum.need", 2);
    expect_number("quorum.seen", 3);
    expect_text("sentence", "Quorum 2 of 3. 1 can be lost.");
    expect_text("nodes.3.name", "n4");
}

TEST(test_a_service_keeps_its_sentence_without_a_quorum, SHOWN) {
    let_east_die(0);
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.now_ms += 2 * QUORUM_RECENT_MS;
    assert_true(facts_is_cut_off(&facts));
    keep(document_service(&facts, 0));
    expect_text("sentence", golden(1));
}
