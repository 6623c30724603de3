/* A leader whose rule for moves answers at random, and who proposes moves without asking their
 * gates. Such worlds show that what apply checks makes a wrong rule harmless (invariant 38). The
 * linker puts random_rule.c in front of rule_judge and policy_next (meson.build). */
#ifndef SIM_RANDOM_RULE_H
#define SIM_RANDOM_RULE_H

#include "core/ruling.h"
#include "judge/judge.h"
#include "sim.h"

/* From which stage on a move may be turned. */
enum restless {
    RESTLESS_AT_ONCE,
    RESTLESS_WHEN_PROMOTED,
    RESTLESS_WHEN_SWITCHED,
    RESTLESS_WHEN_ARRIVED,
    RESTLESS_COUNT
};

/* What the rule answers about one service, on every node. */
struct random_answer {
    uint64_t until_us;    /* then another answer is drawn */
    struct ruling ruling; /* without its epoch, window and time */
    bool keeps_course;    /* `to` is the open move's destination, whichever that is */
    uint64_t epoch;       /* of the operation for which `restless` was drawn */
    enum restless restless;
    uint64_t proposal_us; /* when the leader next proposes a move without asking its gates */
};

struct random_rule {
    struct chance chance;
    uint32_t overridden; /* the service for which somebody is about to set an override */
    struct random_answer answers[WORLD_SERVICE_MAX];
};

/* Whether the rule answers at random now. From the healing on, the real rule must clear up. */
bool random_rule_is_on(const struct sim *sim);

#endif
