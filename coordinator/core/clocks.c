/* Finds the time on which a majority of the nodes' wall clocks agree, and how far each clock is
 * from that time. See core/clocks.h. */
#include "core/clocks.h"
#include "plan_rules.h"

#include <assert.h>
#include <string.h>

static uint64_t apart_ms(uint64_t a_ms, uint64_t b_ms) {
    return a_ms > b_ms ? a_ms - b_ms : b_ms - a_ms;
}

/* Estimates what each node's clock shows now, by adding a report's age to the time in the report. A
 * node that hasn't reported gets 0. */
static void estimate_clocks(const struct state *state, const struct policy_input *input,
                            uint64_t now_ms[NODE_MAX]) {
    for (uint32_t n = 0; n < state->node_count; n++) {
        now_ms[n] = 0;
        if (state->nodes[n].id == input->self_id) {
            now_ms[n] = input->wall_ms;
        } else if (input->reports[n] != NULL && input->now_ms >= input->received_ms[n]) {
            now_ms[n] = input->reports[n]->wall_ms + (input->now_ms - input->received_ms[n]);
        }
    }
}

/* How well the other clocks agree with one clock. */
struct clock_agreement {
    /* The number of clocks that differ from this clock by at most CLOCK_SPREAD_MAX_MS. This clock
     * itself is included. */
    uint32_t near;
    /* A majority of all clocks is within this many milliseconds of this clock. The value is the
     * smallest for which that is true. */
    uint64_t spread_ms;
};

static struct clock_agreement measure_agreement(const uint64_t now_ms[NODE_MAX], uint32_t count,
                                                uint32_t around) {
    assert(around < count && count <= NODE_MAX);
    struct clock_agreement found = {0, UINT64_MAX};
    uint64_t off_ms[NODE_MAX];
    for (uint32_t n = 0; n < count; n++) {
        off_ms[n] = now_ms[n] == 0 ? UINT64_MAX : apart_ms(now_ms[n], now_ms[around]);
        found.near += off_ms[n] <= CLOCK_SPREAD_MAX_MS;
    }
    found.spread_ms = value_at_rank(off_ms, count, count - majority(count));
    return found;
}

/* Returns the index of the node whose clock has the most other clocks close to it. If several nodes
 * have equally many, the one with the smaller spread_ms is chosen. Returns NONE_INDEX if no node's
 * clock is known. */
static uint32_t find_reference_clock(const uint64_t now_ms[NODE_MAX], uint32_t count,
                                     struct clock_agreement *ret) {
    uint32_t reference = NONE_INDEX;
    *ret = (struct clock_agreement){0, UINT64_MAX};
    for (uint32_t n = 0; n < count; n++) {
        if (now_ms[n] != 0) {
            struct clock_agreement found = measure_agreement(now_ms, count, n);
            if (found.near > ret->near ||
                (found.near == ret->near && found.spread_ms < ret->spread_ms)) {
                *ret = found;
                reference = n;
            }
        }
    }
    return reference;
}

void clocks_read(const struct state *state, const struct policy_input *input, struct clocks *ret) {
    uint64_t now_ms[NODE_MAX];
    struct clock_agreement around;
    memset(ret, 0, sizeof *ret);
    estimate_clocks(state, input, now_ms);
    uint32_t reference = find_reference_clock(now_ms, state->node_count, &around);
    ret->spread_ms = around.spread_ms;
    ret->agree = around.spread_ms <= CLOCK_SPREAD_MAX_MS;
    ret->wall_ms = ret->agree ? now_ms[reference] : input->wall_ms;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (now_ms[n] != 0) {
            ret->nodes[n] = (struct clock_reading){.heard = true,
                                                   .ahead = now_ms[n] > ret->wall_ms,
                                                   .off_ms = apart_ms(now_ms[n], ret->wall_ms)};
            bool later = now_ms[n] > ret->latest_ms && !clocks_is_wrong(ret, n);
            ret->latest_ms = later ? now_ms[n] : ret->latest_ms;
        }
    }
}

bool clocks_is_wrong(const struct clocks *clocks, uint32_t node) {
    return clocks->agree && clocks->nodes[node].heard &&
           clocks->nodes[node].off_ms > CLOCK_SPREAD_MAX_MS;
}

bool clocks_is_right(const struct clocks *clocks, uint32_t node) {
    return clocks->agree && clocks->nodes[node].heard &&
           clocks->nodes[node].off_ms <= CLOCK_SPREAD_MAX_MS / 2;
}
