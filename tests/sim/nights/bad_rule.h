/* Rules for moves that are bad on purpose, each in one way. Nights with such a rule show that the
 * score finds each kind of fault. random_rule.c, which stands in front of rule_judge, applies them.
 */
#ifndef SIM_BAD_RULE_H
#define SIM_BAD_RULE_H

#include "core/ruling.h"

struct situation;

/* README.md explains the rows. */
#define BAD_RULE_TABLE(X)                                                                          \
    X(TIMID, "timid")                                                                              \
    X(STUCK, "stuck")                                                                              \
    X(DROWSY, "drowsy")                                                                            \
    X(RECKLESS, "reckless")

enum bad_rule {
    BAD_RULE_NONE,
#define X(name, word) BAD_RULE_##name,
    BAD_RULE_TABLE(X)
#undef X
        BAD_RULE_COUNT
};

const char *bad_rule_word(enum bad_rule rule);
/* BAD_RULE_NONE if there is no such rule. */
enum bad_rule bad_rule_named(const char *word);
/* Turns the real rule's answer to the situation into that of the bad rule. */
void bad_rule_spoil(enum bad_rule rule, const struct situation *situation, struct ruling *ruling);

#endif
