#include "bad_rule.h"

#include "base/text.h"
#include "core/rule.h"

#define DROWSY_EVERY_MS 240000
#define DROWSY_AWAKE_MS 40000

static const char *const words[BAD_RULE_COUNT] = {[BAD_RULE_NONE] = "",
#define X(name, word) [BAD_RULE_##name] = (word),
                                                  BAD_RULE_TABLE(X)
#undef X
};

const char *bad_rule_word(enum bad_rule rule) {
    return words[rule];
}

enum bad_rule bad_rule_named(const char *word) {
    for (int rule = 0; rule < BAD_RULE_COUNT; rule++) {
        if (text_equal(words[rule], word)) {
            return (enum bad_rule)rule;
        }
    }
    return BAD_RULE_NONE;
}

/* The open move keeps its destination, and goes exactly so far. */
static void insist(const struct situation *situation, enum allowance allowance,
                   struct ruling *ruling) {
    ruling->to = situation->move.to;
    ruling->allowance = allowance;
    ruling->reason = REASON_NONE;
    ruling->row = 0;
    ruling->differs_ms = ruling->turn_ms = 0;
    ruling->is_turn_due = false;
}

void bad_rule_spoil(enum bad_rule rule, const struct situation *situation, struct ruling *ruling) {
    if (ruling->epoch == 0) {
        return;
    }
    bool is_asleep = situation->now_ms % DROWSY_EVERY_MS >= DROWSY_AWAKE_MS;
    if (rule == BAD_RULE_TIMID) {
        insist(situation, ALLOW_PREPARING, ruling);
    } else if (rule == BAD_RULE_STUCK || (rule == BAD_RULE_DROWSY && is_asleep)) {
        insist(situation, ALLOW_CUT_OVER, ruling);
    } else if (rule == BAD_RULE_RECKLESS) {
        insist(situation, ALLOW_ALL, ruling);
    }
}
