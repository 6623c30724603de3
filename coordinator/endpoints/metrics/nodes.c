/* The other nodes, as metrics: links, silence, logs, clocks. */
#include <inttypes.h>

#include "core/clocks.h"
#include "metrics_private.h"

static void render_links(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    if (state->node_count == 0) {
        return;
    }
    metrics_family(out, "noctua_link_up", "gauge", "Whether the link to a node is up.");
    for (uint32_t n = 0; n < state->node_count; n++) {
        buffer_append_format(out, "noctua_link_up{peer=\"%s\",region=\"%s\"} %d\n",
                             state->nodes[n].name, state->nodes[n].region, facts->links[n].up);
    }
    metrics_family(out, "noctua_node_silent", "gauge",
                   "Whether a node's reports stopped, as committed.");
    for (uint32_t n = 0; n < state->node_count; n++) {
        buffer_append_format(out, "noctua_node_silent{peer=\"%s\"} %d\n", state->nodes[n].name,
                             state->nodes[n].expired);
    }
    if (facts->leads) {
        metrics_family(out, "noctua_match_index", "gauge",
                       "Raft's log index up to which a node has the leader's log.");
        for (uint32_t n = 0; n < state->node_count; n++) {
            buffer_append_format(out, "noctua_match_index{peer=\"%s\"} %" PRIu64 "\n",
                                 state->nodes[n].name, facts->links[n].match_index);
        }
    }
}

static void render_clocks(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    struct clocks clocks;
    if (facts->policy == NULL || state->node_count == 0) {
        return;
    }
    clocks_read(state, facts->policy, &clocks);
    metrics_family(out, "noctua_clock_offset_seconds", "gauge",
                   "How far a node's clock is ahead of those that a majority agrees on, as the "
                   "leader hears it.");
    for (uint32_t n = 0; n < state->node_count && clocks.agree; n++) {
        const struct clock_reading *clock = &clocks.nodes[n];
        if (clock->heard) {
            bool behind = !clock->ahead && clock->off_ms > 0;
            buffer_append_format(out, "noctua_clock_offset_seconds{peer=\"%s\"} %s",
                                 state->nodes[n].name, behind ? "-" : "");
            metrics_append_seconds(out, clock->off_ms);
            buffer_append_text(out, "\n");
        }
    }
    metrics_family(out, "noctua_clocks_agree", "gauge",
                   "Whether a majority's clocks agree, as the leader hears them.");
    buffer_append_format(out, "noctua_clocks_agree %d\n", clocks.agree);
}

void metrics_render_nodes(const struct facts *facts, struct buffer *out) {
    render_links(facts, out);
    render_clocks(facts, out);
}
