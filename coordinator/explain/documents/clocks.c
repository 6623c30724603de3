/* Says in words which nodes' clocks are wrong, for the concerns about clocks and for `noctuactl
 * nodes`. Only the leader receives the times of all nodes; clocks_read in core/ compares those
 * times. */
#include <stdio.h>

#include "base/text.h"
#include "core/clocks.h"
#include "explain/document_parts.h"

/* Formats how far a node's clock is off, such as "12s", "90m", "1h" or "3h25m". The offset isn't
 * exact, because the report that carries the node's time may arrive late. So it is rounded to
 * seconds, or to minutes if it is 10 minutes or more. */
static const char *offset_text(uint64_t off_ms, char text[DURATION_TEXT_SIZE]) {
    uint64_t unit_ms = off_ms >= 600000 ? 60000 : 1000;
    uint64_t rounded_ms = (off_ms + unit_ms / 2) / unit_ms * unit_ms;
    char whole[TEXT_DURATION_SIZE];
    if (rounded_ms % 3600000 != 0) {
        return document_duration(rounded_ms, text);
    }
    (void)text_copy(text, DURATION_TEXT_SIZE, text_from_duration_ms(rounded_ms, whole));
    return text;
}

static void append_clock(struct buffer *line, const char *node, const struct clock_reading *clock,
                         const char *reference) {
    char off[DURATION_TEXT_SIZE];
    buffer_append_format(line, "%s's clock is %s %s %s", node, offset_text(clock->off_ms, off),
                         clock->ahead ? "ahead of" : "behind", reference);
}

/* Appends each clock that differs from the majority's, and returns how many there are. */
static uint32_t append_wrong_clocks(const struct state *state, const struct clocks *clocks,
                                    struct buffer *line) {
    uint32_t wrong = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (clocks_is_wrong(clocks, n)) {
            buffer_append_text(line, wrong == 0 ? "" : ", ");
            append_clock(line, state->nodes[n].name, &clocks->nodes[n], "the others'");
            wrong++;
        }
    }
    return wrong;
}

/* Describes the nodes' clocks when no majority of them agrees. No clock is then known to be right,
 * so each clock is compared with the leader's. */
static void append_disagreement(const struct facts *facts, const struct clocks *clocks,
                                struct buffer *line) {
    const struct state *state = facts->state;
    char reference[NAME_SIZE + 4];
    (void)snprintf(reference, sizeof reference, "%s's", facts->node);
    buffer_append_text(line, "no majority of the clocks agrees: ");
    bool any = false;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (clocks->nodes[n].heard && clocks->nodes[n].off_ms > CLOCK_SPREAD_MAX_MS) {
            buffer_append_text(line, any ? ", " : "");
            append_clock(line, state->nodes[n].name, &clocks->nodes[n], reference);
            any = true;
        }
    }
}

enum clock_trouble document_clock_line(const struct facts *facts, char *text, size_t size) {
    struct clocks clocks;
    struct buffer line;
    enum clock_trouble trouble = CLOCKS_FINE;
    (void)text_copy(text, size, "");
    if (facts->policy == NULL) {
        return CLOCKS_FINE;
    }
    clocks_read(facts->state, facts->policy, &clocks);
    buffer_init(&line, 0);
    if (clocks.agree) {
        uint32_t wrong = append_wrong_clocks(facts->state, &clocks, &line);
        trouble = wrong > 0 ? CLOCKS_WRONG : CLOCKS_FINE;
        buffer_append_text(&line, wrong > 1 ? ": mend their NTP" : ": mend its NTP");
    } else if (clocks.spread_ms != UINT64_MAX) {
        trouble = CLOCKS_DIFFER;
        append_disagreement(facts, &clocks, &line);
        buffer_append_text(&line, ": mend their NTP");
    }
    if (trouble != CLOCKS_FINE && !line.failed) {
        (void)snprintf(text, size, "%s", (const char *)line.data);
    }
    buffer_finish(&line);
    return trouble;
}
