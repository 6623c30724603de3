/* Turns the nodes' committed opinions into one vote for each region, and the votes into a verdict.
 * The leader's policy, core/apply/ and `noctuactl status` all use these functions, so they always
 * agree. The functions are declared in core/policy.h. See "From a failure to a move" in
 * docs/internals/protocol.md. */
#include <assert.h>

#include "base/text.h"
#include "core/policy.h"
#include "plan_rules.h"

/* The regions that have nodes. In this file, "voter" means such a region. Each has one vote. */
struct voters {
    /* For each voting region, its nodes as a bit set. A node whose region isn't known yet is
     * treated as a separate region with an empty bit set, so that region never votes. */
    uint32_t nodes[NODE_MAX];
    uint32_t count;
    /* The index in `nodes` of the region that is being judged, or NONE_INDEX if that region has no
     * node. */
    uint32_t own;
};

/* Groups the nodes by region. A node whose region isn't known yet counts as a region of its own
 * that never votes. That may overestimate the number of regions, which is safe, because a verdict
 * then needs more votes. */
static struct voters find_voters(const struct state *state, uint32_t region) {
    struct voters voters = {.own = NONE_INDEX};
    uint32_t grouped = 0;
    for (uint32_t first = 0; first < state->node_count; first++) {
        const char *name = state->nodes[first].region;
        if ((grouped >> first & 1) != 0) {
            continue;
        }
        uint32_t nodes = 0;
        for (uint32_t n = first; name[0] != '\0' && n < state->node_count; n++) {
            nodes |= (uint32_t)text_equal(state->nodes[n].region, name) << n;
        }
        if (nodes != 0 && text_equal(name, region_name(state, region))) {
            voters.own = voters.count;
        }
        voters.nodes[voters.count++] = nodes;
        grouped |= nodes;
    }
    return voters;
}

/* Counts the regions in which more than half of the configured nodes are in the bit set
 * `saying`. */
static struct vote_tally tally_voters(const struct voters *voters, uint32_t saying) {
    struct vote_tally tally = {.regions = voters->count};
    for (uint32_t v = 0; v < voters->count; v++) {
        uint32_t nodes = voters->nodes[v];
        bool says = __builtin_popcount(nodes & saying) * 2 > __builtin_popcount(nodes);
        *(v == voters->own ? &tally.own : &tally.others) += says;
    }
    return tally;
}

struct vote_tally votes_tally(const struct state *state, uint32_t region, uint32_t saying) {
    struct voters voters = find_voters(state, region);
    return tally_voters(&voters, saying);
}

void votes_count(const struct state *state, uint32_t service, uint32_t region, struct votes *ret) {
    votes_count_without(state, service, region, 0, ret);
}

void votes_count_without(const struct state *state, uint32_t service, uint32_t region,
                         uint32_t absent_nodes, struct votes *ret) {
    assert(service < SERVICE_MAX);
    uint32_t saying[OPINION_VALUE_COUNT] = {0};
    for (uint32_t n = 0; n < state->node_count; n++) {
        saying[state->services[service].opinions[region][n].value] |=
            (UINT32_C(1) << n) & ~absent_nodes;
    }
    struct voters voters = find_voters(state, region);
    struct vote_tally up = tally_voters(&voters, saying[OPINION_UP]);
    struct vote_tally down = tally_voters(&voters, saying[OPINION_DOWN]);
    /* A region votes alive if most of its nodes say "up" or "degraded". Its vote is "up" if most of
     * them say "up", and otherwise "degraded". For example, three nodes that say up, degraded and
     * down give the vote "degraded". */
    struct vote_tally alive = tally_voters(&voters, saying[OPINION_UP] | saying[OPINION_DEGRADED]);
    *ret = (struct votes){
        .regions = voters.count,
        .need = majority(voters.count),
        .up = up.others,
        .degraded = alive.others - up.others,
        .down = down.others,
        .unknown = voters.count - (voters.own != NONE_INDEX) - alive.others - down.others,
        .own = up.own > 0      ? OPINION_UP
               : alive.own > 0 ? OPINION_DEGRADED
               : down.own > 0  ? OPINION_DOWN
                               : OPINION_UNKNOWN,
    };
}

enum opinion_value votes_verdict(const struct votes *votes) {
    if (votes->regions >= VERDICT_REGIONS_MIN && votes->down >= votes->need) {
        return OPINION_DOWN;
    }
    uint32_t up = votes->up + (votes->own == OPINION_UP);
    uint32_t alive = up + votes->degraded + (votes->own == OPINION_DEGRADED);
    if (up >= votes->need) {
        return OPINION_UP;
    }
    return alive >= votes->need ? OPINION_DEGRADED : OPINION_UNKNOWN;
}

bool votes_say_alive(const struct state *state, uint32_t service, uint32_t region) {
    struct votes votes;
    votes_count(state, service, region, &votes);
    enum opinion_value verdict = votes_verdict(&votes);
    return verdict == OPINION_UP || verdict == OPINION_DEGRADED;
}

bool region_is_silent(const struct state *state, uint32_t region) {
    uint32_t nodes = 0;
    uint32_t silent = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (text_equal(state->nodes[n].region, region_name(state, region))) {
            nodes++;
            silent += state->nodes[n].expired;
        }
    }
    return nodes > 0 && silent == nodes;
}

uint64_t value_at_rank(const uint64_t *values, uint32_t count, uint32_t rank) {
    assert(count <= NODE_MAX && rank < NODE_MAX);
    uint64_t sorted[NODE_MAX] = {0};
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = i;
        for (; at > 0 && sorted[at - 1] < values[i]; at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = values[i];
    }
    return sorted[rank];
}
