/* From opinions to votes to a verdict. */
#include "apply/apply.h"
#include "base/text.h"
#include "core/policy.h"

/* The regions in which nodes stand: each has one vote. */
struct voters {
    uint32_t nodes[NODE_MAX]; /* of each voter, as bits; 0: one node whose region isn't known */
    uint32_t count;
    uint32_t own; /* the voter that is judged; NONE_INDEX: that region has no node */
};

/* A node whose region isn't known yet counts as a region of its own that never votes. Too many
 * regions ask for too many votes, which is safe. */
static struct voters find_voters(const struct state *state, uint32_t region) {
    struct voters voters = {.own = NONE_INDEX};
    uint32_t placed = 0;
    for (uint32_t first = 0; first < state->node_count; first++) {
        const char *name = state->nodes[first].region;
        if ((placed >> first & 1) != 0) {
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
        placed |= nodes;
    }
    return voters;
}

/* A region says what more than half of its configured nodes say. */
static struct vote_tally tally_of(const struct voters *voters, uint32_t saying) {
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
    return tally_of(&voters, saying);
}

void votes_count(const struct state *state, uint32_t service, uint32_t region, struct votes *ret) {
    votes_count_without(state, service, region, 0, ret);
}

void votes_count_without(const struct state *state, uint32_t service, uint32_t region,
                         uint32_t absent_nodes, struct votes *ret) {
    uint32_t saying[OPINION_VALUE_COUNT] = {0};
    for (uint32_t n = 0; n < state->node_count; n++) {
        saying[state->services[service].opinions[region][n].value] |=
            (UINT32_C(1) << n) & ~absent_nodes;
    }
    struct voters voters = find_voters(state, region);
    struct vote_tally up = tally_of(&voters, saying[OPINION_UP]);
    struct vote_tally down = tally_of(&voters, saying[OPINION_DOWN]);
    /* One node says up, the other degraded: their region votes degraded. */
    struct vote_tally alive = tally_of(&voters, saying[OPINION_UP] | saying[OPINION_DEGRADED]);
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
    /* Two regions can't outvote each other: automation needs nodes in three. */
    if (votes->regions >= 3 && votes->down >= votes->need) {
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
