/* Says which nodes' clocks are wrong. Only the leader can compare the clocks. See
 * explain/group.h. */
#include "explain/group.h"

#include "base/text.h"
#include "core/clocks.h"
#include "explain/words.h"

/* Formats how far a node's clock is off, such as "12s", "90m", "1h" or "3h25m". The offset isn't
 * exact, because the report that carries the node's time may arrive late. So it is rounded to
 * seconds, or to minutes if it is 10 minutes or more. */
static const char *offset_text(uint64_t off_ms, char text[DURATION_TEXT_SIZE]) {
    uint64_t unit_ms = off_ms >= 600000 ? 60000 : 1000;
    uint64_t rounded_ms = (off_ms + unit_ms / 2) / unit_ms * unit_ms;
    /* duration_format would write one hour as "60m", so whole hours use another formatter. */
    return rounded_ms % 3600000 != 0 ? duration_format(rounded_ms, text)
                                     : text_from_duration_ms(rounded_ms, text);
}

/* Appends a phrase such as "n2's clock is 1h ahead of the others'" for each node whose clock is
 * wrong, and returns the number of those nodes. If a majority of the clocks agrees, each clock is
 * compared with that majority. Otherwise no clock is known to be right, so each clock is compared
 * with the leader's. */
static uint32_t append_wrong_clocks(const struct facts *facts, const struct clocks *clocks,
                                    char *text, size_t size) {
    char reference[NAME_SIZE + sizeof "'s"] = "the others'";
    if (!clocks->agree) {
        (void)snprintf(reference, sizeof reference, "%s's", facts->node);
    }
    uint32_t count = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct clock_reading *clock = &clocks->nodes[n];
        char off[DURATION_TEXT_SIZE];
        if (clocks->agree ? clocks_is_wrong(clocks, n)
                          : clock->heard && clock->off_ms > CLOCK_SPREAD_MAX_MS) {
            (void)text_append(text, size, "%s%s's clock is %s %s %s", count++ == 0 ? "" : ", ",
                              facts->state->nodes[n].name, offset_text(clock->off_ms, off),
                              clock->ahead ? "ahead of" : "behind", reference);
        }
    }
    return count;
}

enum clock_trouble document_clock_line(const struct facts *facts, char *text, size_t size) {
    struct clocks clocks;
    (void)text_copy(text, size, "");
    if (facts->policy == NULL) {
        return CLOCKS_FINE;
    }
    clocks_read(facts->state, facts->policy, &clocks);
    if (!clocks.agree && clocks.spread_ms != UINT64_MAX) {
        (void)text_append(text, size, "no majority of the clocks agrees: ");
        (void)append_wrong_clocks(facts, &clocks, text, size);
        (void)text_append(text, size, ": fix their NTP");
        return CLOCKS_DIFFER;
    }
    uint32_t wrong = clocks.agree ? append_wrong_clocks(facts, &clocks, text, size) : 0;
    if (wrong == 0) {
        return CLOCKS_FINE;
    }
    (void)text_append(text, size, ": fix %s NTP", wrong > 1 ? "their" : "its");
    return CLOCKS_WRONG;
}
