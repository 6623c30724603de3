#include "core/clocks.h"

#include <string.h>

#include "apply/apply.h"

static uint64_t apart_ms(uint64_t a_ms, uint64_t b_ms) {
    return a_ms > b_ms ? a_ms - b_ms : b_ms - a_ms;
}

/* What each clock shows now; 0: not heard. A report's clock has gone on since. */
static void read_now(const struct state *state, const struct policy_input *input,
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

/* What lies around one clock: how many are close, and how far a majority of all reaches. */
struct surroundings {
    uint32_t near;
    uint64_t spread_ms;
};

static struct surroundings look_around(const uint64_t now_ms[NODE_MAX], uint32_t count,
                                       uint32_t around) {
    struct surroundings found = {0, UINT64_MAX};
    uint64_t sorted[NODE_MAX];
    for (uint32_t n = 0; n < count; n++) {
        uint64_t off_ms = now_ms[n] == 0 ? UINT64_MAX : apart_ms(now_ms[n], now_ms[around]);
        uint32_t at = n;
        for (; at > 0 && sorted[at - 1] > off_ms; at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = off_ms;
        found.near += off_ms <= CLOCK_SPREAD_MAX_MS;
    }
    found.spread_ms = sorted[majority(count) - 1];
    return found;
}

/* The clock with the most others close to it; NONE_INDEX: none is heard. */
static uint32_t find_middle(const uint64_t now_ms[NODE_MAX], uint32_t count,
                            struct surroundings *ret) {
    uint32_t middle = NONE_INDEX;
    *ret = (struct surroundings){0, UINT64_MAX};
    for (uint32_t n = 0; n < count; n++) {
        if (now_ms[n] != 0) {
            struct surroundings found = look_around(now_ms, count, n);
            if (found.near > ret->near ||
                (found.near == ret->near && found.spread_ms < ret->spread_ms)) {
                *ret = found;
                middle = n;
            }
        }
    }
    return middle;
}

void clocks_read(const struct state *state, const struct policy_input *input, struct clocks *ret) {
    uint64_t now_ms[NODE_MAX];
    struct surroundings around;
    memset(ret, 0, sizeof *ret);
    read_now(state, input, now_ms);
    uint32_t middle = find_middle(now_ms, state->node_count, &around);
    ret->spread_ms = around.spread_ms;
    ret->agree = around.spread_ms <= CLOCK_SPREAD_MAX_MS;
    ret->wall_ms = ret->agree ? now_ms[middle] : input->wall_ms;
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
