/* Clocks that are wrong: people are told whose. */
#include "api/documents.h"
#include "base/text.h"
#include "node.h"

#define STEADY_MS 2000     /* a report that comes late makes a clock look wrong, for a second */
#define TELL_AFTER_MS 5000 /* of leading: every node that lives has reported by then */

/* Only the leader hears all clocks. Nobody knows what an earlier one has told. */
static void tell(struct noctuad *node, const struct api_facts *facts, enum clock_trouble trouble,
                 const char *line) {
    static const enum pager_alarm alarms[] = {PAGER_CLOCK_WRONG, PAGER_CLOCKS_DIFFER};
    bool tells = facts->leads && facts->policy != NULL &&
                 facts->now_ms >= facts->policy->term_start_ms + TELL_AFTER_MS;
    if (tells) {
        pager_set(node->pager, PAGER_CLOCK_WRONG, trouble == CLOCKS_WRONG, line);
        pager_set(node->pager, PAGER_CLOCKS_DIFFER, trouble == CLOCKS_DIFFER, line);
    }
    for (size_t a = 0; a < ARRAY_LENGTH(alarms) && tells != node->tells_of_clocks; a++) {
        if (tells) {
            pager_take_over(node->pager, alarms[a]);
        } else {
            pager_hand_over(node->pager, alarms[a]);
        }
    }
    node->tells_of_clocks = tells;
}

void node_look_at_clocks(struct noctuad *node, const struct api_facts *facts) {
    char line[256];
    enum clock_trouble trouble = document_clock_line(facts, line, sizeof line);
    if (trouble == CLOCKS_FINE) {
        node->clocks_since_ms = 0;
    } else if (node->clocks_since_ms == 0) {
        node->clocks_since_ms = facts->now_ms;
    }
    bool steady = trouble != CLOCKS_FINE && facts->now_ms - node->clocks_since_ms >= STEADY_MS;
    tell(node, facts, steady ? trouble : CLOCKS_FINE, line);
}
