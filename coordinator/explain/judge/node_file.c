/* Compares the settings in each node's noctuad.yaml, as the node reports them, with the group's
 * state. See explain/node_file.h. */
#include "explain/node_file.h"

#include <assert.h>

#include "base/guess.h"
#include "base/text.h"
#include "explain/group.h"
#include "explain/reach.h"
#include "explain/words.h"

const char *node_file_other_region(const struct facts *facts, uint32_t node) {
    const struct report *report = facts_node_report(facts, node);
    const char *counted = facts->state->nodes[node].region;
    bool differs = report != NULL && report->region[0] != '\0' && counted[0] != '\0' &&
                   !text_equal(report->region, counted);
    return differs ? report->region : NULL;
}

uint32_t node_file_find_unheard(const struct facts *facts) {
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (!facts_node_is_seen(facts, n)) {
            return n;
        }
    }
    return NONE_INDEX;
}

/* Finishes the advice in ret->cure, and suggests the noctuactl command that makes the group take
 * over each node's region from its noctuad.yaml. If that command would be refused now, says instead
 * what must happen first. */
static void advise_accepting(const struct facts *facts, struct node_file_trouble *ret) {
    if (facts_is_cut_off(facts) || node_file_find_unheard(facts) != NONE_INDEX) {
        (void)TEXT_APPEND(ret->cure, "accept the region once all nodes answer");
    } else {
        (void)TEXT_APPEND(ret->cure, "run");
        (void)TEXT_COPY(ret->command, ADVICE(nodes_accept_regions));
    }
}

static bool judge_region(const struct facts *facts, uint32_t node, struct node_file_trouble *ret) {
    const struct node *counted = &facts->state->nodes[node];
    const char *region = node_file_other_region(facts, node);
    if (region == NULL) {
        return false;
    }
    (void)TEXT_APPEND(ret->what,
                      "%s's file says `region: %s`, but the group counts its vote for %s",
                      counted->name, region, counted->region);
    (void)TEXT_COPY(ret->cure,
                    "If the file is wrong, correct it and restart the node. If it is right, ");
    advise_accepting(facts, ret);
    return true;
}

static bool judge_members(const struct facts *facts, uint32_t node, struct node_file_trouble *ret) {
    const struct report *report = facts_node_report(facts, node);
    const char *name = facts->state->nodes[node].name;
    if (report == NULL || !report->has_other_members) {
        return false;
    }
    (void)TEXT_APPEND(ret->what,
                      "%s was bootstrapped with other `peers` than the group's nodes, so it counts "
                      "majorities differently",
                      name);
    (void)TEXT_COPY(ret->cure, "Editing its file doesn't undo that. Replace it with a new node");
    return true;
}

/* Returns whether the key `peers` in the file of `node` is known to lack the node `other`. */
static bool lacks_peer(const struct facts *facts, uint32_t node, uint32_t other) {
    if (text_equal(facts->state->nodes[node].name, facts->node)) {
        return (facts->missing_peers >> other & 1) != 0;
    }
    const struct report *report = facts_node_report(facts, node);
    const struct lost_link *lost =
        report == NULL ? NULL : reach_find_lost_link(report, facts->state->nodes[other].id);
    return lost != NULL && lost->is_not_in_peers;
}

static bool judge_peers(const struct facts *facts, uint32_t node, struct node_file_trouble *ret) {
    const struct state *state = facts->state;
    uint32_t lacking = 0;
    for (uint32_t other = 0; other < state->node_count; other++) {
        lacking |= (uint32_t)lacks_peer(facts, node, other) << other;
    }
    if (lacking == 0) {
        return false;
    }
    (void)TEXT_APPEND(ret->what, "%s has no link to %.255s, which its `peers` lacks",
                      state->nodes[node].name, NODES_OF(state, lacking));
    (void)TEXT_APPEND(ret->cure,
                      "List every node of the group in %s's noctuad.yaml, and restart it",
                      state->nodes[node].name);
    return true;
}

/* Returns how many nodes are in the region, counting only the nodes whose index is below
 * `before`. */
static uint32_t count_nodes_in(const struct state *state, const char *region, uint32_t before) {
    uint32_t count = 0;
    for (uint32_t n = 0; n < before; n++) {
        count += text_equal(state->nodes[n].region, region);
    }
    return count;
}

/* Returns a region of the spec that has no node, if possible one whose name resembles `like`.
 * Returns NULL if every region has a node. */
static const char *find_vacant_region(const struct state *state, const char *like) {
    const char *names[REGION_MAX] = {NULL};
    uint32_t count = 0;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (count_nodes_in(state, state->spec.regions[r].name, state->node_count) == 0) {
            names[count++] = state->spec.regions[r].name;
        }
    }
    const char *near = guess_word(like, names, count);
    return near != NULL ? near : names[0];
}

/* Looks for a mistake in the key `region` that was already in noctuad.yaml at the node's first
 * start. The group has copied such a mistake, so comparing the file with the group's state doesn't
 * find it. There are two signs of a mistake: the spec doesn't list the node's region, or the group
 * has enough nodes for an automatic failover but they are in too few regions. Neither sign counts
 * if the spec lists regions and each of them has a node. Returns true, and fills *ret, if it finds
 * a sign. */
static bool doubt_region(const struct facts *facts, uint32_t node, struct node_file_trouble *ret) {
    const struct state *state = facts->state;
    const char *region = state->nodes[node].region;
    const char *vacant = find_vacant_region(state, region);
    uint32_t region_count = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (state->nodes[n].region[0] == '\0' || node_file_other_region(facts, n) != NULL) {
            /* The group doesn't know the region of node `n` yet, or that node's file names another
             * region. The regions may still change, so don't judge them. */
            return false;
        }
        region_count += count_nodes_in(state, state->nodes[n].region, n) == 0;
    }
    if (vacant != NULL && spec_find_region(&state->spec, region) == NONE_INDEX) {
        (void)TEXT_APPEND(ret->what, "%s's region %s isn't in the spec, and %s has no node",
                          state->nodes[node].name, region, vacant);
        (void)TEXT_APPEND(ret->cure, "If %s is right, add it to the spec's `regions`. ", region);
    } else if ((vacant != NULL || state->spec.region_count == 0) &&
               state->node_count >= VERDICT_REGIONS_MIN && region_count < VERDICT_REGIONS_MIN &&
               count_nodes_in(state, region, state->node_count) > 1) {
        for (uint32_t n = 0; n < state->node_count; n++) {
            if (text_equal(state->nodes[n].region, region)) {
                (void)TEXT_APPEND(ret->what, "%s%s", ret->what[0] == '\0' ? "" : ", ",
                                  state->nodes[n].name);
            }
        }
        (void)TEXT_APPEND(ret->what,
                          " share the region %s, but an automatic failover needs nodes in three "
                          "regions",
                          region);
    } else {
        return false;
    }
    (void)TEXT_APPEND(ret->cure,
                      "If it is a slip, correct `region` in noctuad.yaml, restart the node, and ");
    advise_accepting(facts, ret);
    return true;
}

bool node_file_judge(const struct facts *facts, uint32_t node, struct node_file_trouble *ret) {
    assert(node < facts->state->node_count);
    ret->what[0] = ret->cure[0] = ret->command[0] = '\0';
    /* While this node is still replaying its log, its state is out of date, and a comparison would
     * report false problems. */
    return (facts->was_caught_up || facts->is_from_disk) &&
           (judge_members(facts, node, ret) || judge_peers(facts, node, ret) ||
            judge_region(facts, node, ret) || doubt_region(facts, node, ret));
}

bool node_file_judge_for_list(const struct facts *facts, uint32_t node,
                              struct node_file_trouble *ret) {
    bool has_trouble = node_file_judge(facts, node, ret);
    for (uint32_t earlier = 0; has_trouble && earlier < node; earlier++) {
        struct node_file_trouble other;
        has_trouble =
            !node_file_judge(facts, earlier, &other) || !text_equal(other.what, ret->what);
    }
    if (has_trouble || (facts->refused_links >> node & 1) == 0) {
        return has_trouble;
    }
    ret->what[0] = '\0';
    (void)TEXT_APPEND(ret->what, "The link between %s and %s is refused", facts->node,
                      facts->state->nodes[node].name);
    (void)TEXT_COPY(ret->cure, "For the reason, run");
    (void)TEXT_COPY(ret->command, ADVICE(nodes));
    return true;
}
