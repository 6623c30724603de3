/* Hand-made situations for the tests of the rule for moves. */
#ifndef TEST_RULE_SCENE_H
#define TEST_RULE_SCENE_H

#include "core/rule.h"
#include "play.h"

#define CONFIRM_MS UINT64_C(30000)
#define READY_WITHIN_MS UINT64_C(180000)
#define NOTICE_MS UINT64_C(5000)
#define HOUR_MS UINT64_C(3600000)

static struct situation is;
static struct ruling ruling; /* the last answer */

static inline void judge(void) {
    struct ruling last = ruling;
    is.last = &last;
    rule_judge(&is, &ruling);
    is.last = &ruling;
}

static inline void pass(uint64_t time_ms) {
    is.now_ms += time_ms;
    judge();
}

static inline void set_standing(uint32_t region, enum standing standing) {
    is.regions[region].standing = standing;
    is.regions[region].is_voted_alive = standing_is_alive(standing);
    is.regions[region].errors_percent = standing == STANDING_SICK ? 40 : 0;
}

static inline void make_cold(uint32_t region) {
    set_standing(region, STANDING_DEAD);
    is.regions[region].is_cold = true;
    is.regions[region].has_copies = false;
    is.move.has_all_copies = is.move.has_waited = region != is.move.to;
}

/* A service with a lease and a store moves from the east to the west. The west and the north are
 * well and ready. The rule hasn't judged the move yet. */
static inline void begin(enum mover mover, enum standing of_users) {
    ruling = (struct ruling){0};
    is = (struct situation){.now_ms = 10 * HOUR_MS,
                            .confirm_ms = CONFIRM_MS,
                            .ready_within_ms = READY_WITHIN_MS,
                            .runbook_timeout_ms = RUNBOOK_TIMEOUT_MS,
                            .notice_ms = NOTICE_MS,
                            .has_parts = true,
                            .promotes = true,
                            .users = EAST,
                            .order = {EAST, WEST, NORTH},
                            .order_count = 3,
                            .approved = NONE_INDEX,
                            .stopped_at = NONE_INDEX,
                            .move = {.mover = mover,
                                     .epoch = 2,
                                     .to = WEST,
                                     .ordered = WEST,
                                     .is_by_person = mover != MOVER_NOCTUA,
                                     .was_previewed = mover != MOVER_NOCTUA,
                                     .has_all_copies = true,
                                     .has_waited = true},
                            .last = &ruling};
    for (uint32_t i = 0; i < is.order_count; i++) {
        is.regions[is.order[i]] = (struct region_facts){.can_get_users = true, .has_copies = true};
        set_standing(is.order[i], STANDING_WELL);
    }
    set_standing(EAST, of_users);
}

/* The same without the north. */
static inline void begin_between_two(enum mover mover, enum standing of_users) {
    begin(mover, of_users);
    is.order_count = 2;
}

static inline void take_lease(void) {
    is.move.has_cut_over = is.is_deprived = true;
}

static inline void promote(void) {
    take_lease();
    is.move.has_promoted = true;
}

/* Macros, so that a failure names the line of the test. */
#define EXPECT(region, how_far, why)                                                               \
    do {                                                                                           \
        judge();                                                                                   \
        assert_int_equal(ruling.to, region);                                                       \
        assert_string_equal(reason_word(ruling.reason), reason_word(REASON_##why));                \
        assert_int_equal(ruling.allowance, ALLOW_##how_far);                                       \
    } while (0)
#define EXPECT_TURN(region, why, after_ms)                                                         \
    do {                                                                                           \
        EXPECT(region, PREPARING, why);                                                            \
        assert_int_equal(ruling.turn_ms - ruling.differs_ms, after_ms);                            \
    } while (0)

#endif
