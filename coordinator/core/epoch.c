/* The epochs that follow a recovery or another group (see core/epoch.h). */
#include "core/epoch.h"

#include "base/number.h"

#define CLOCK_START_MS UINT64_C(1577836800000) /* 2020-01-01 */
/* No jump leads to a small epoch above this one, which leaves room for moves below 2^31. */
#define SMALL_JUMP_MAX UINT64_C(2000000000)
/* The spread keeps apart two groups that give a service up at the same time. Together with
 * EPOCH_RIVAL_MARGIN, it puts the epoch at most two minutes ahead of the clock. */
#define GIVE_UP_SPREAD 60

bool epoch_is_large(uint64_t epoch) {
    return epoch > INT32_MAX;
}

static uint64_t within_jump(uint64_t number) {
    return number <= JUMP_MAX ? number : 0;
}

static uint64_t seconds_between(uint64_t from_ms, uint64_t to_ms) {
    return to_ms > from_ms ? (to_ms - from_ms) / 1000 : 0;
}

static uint64_t clock_epoch(uint64_t wall_ms) {
    return seconds_between(CLOCK_START_MS, within_jump(wall_ms));
}

/* Returns an epoch above every epoch that the copy's group can have used since the copy. This also
 * keeps two recoveries apart if the copy's epoch is ahead of the clock. */
static uint64_t pass_missed_epochs(uint64_t epoch, uint64_t copy_ms, uint64_t wall_ms) {
    bool clock_is_wrong = wall_ms < copy_ms;
    return epoch + (clock_is_wrong ? RECOVER_EPOCHS : 1 + seconds_between(copy_ms, wall_ms));
}

uint64_t epoch_after_recovery(uint64_t epoch, const struct command_recover *recover,
                              uint64_t wall_ms) {
    uint64_t copy_ms = larger(recover->copy_wall_ms, CLOCK_START_MS);
    uint64_t small =
        larger(pass_missed_epochs(epoch, copy_ms, within_jump(wall_ms)), clock_epoch(wall_ms));
    if (small <= SMALL_JUMP_MAX && !recover->has_large_epochs) {
        return small;
    }
    return larger(epoch + RECOVER_EPOCHS, within_jump(wall_ms));
}

uint64_t epoch_large_after_giving_up(uint64_t seen, uint64_t successor, uint64_t group,
                                     uint64_t wall_ms) {
    uint64_t above_seen = larger(seen, successor) + RECOVER_EPOCHS;
    return larger(above_seen, within_jump(wall_ms)) + group % INCARNATION_SPREAD;
}

uint64_t epoch_after_giving_up(uint64_t seen, uint64_t successor, uint64_t group,
                               uint64_t wall_ms) {
    /* An incarnation is a time too: that at which the successor was made, by its own clock. */
    uint64_t now = clock_epoch(larger(successor, within_jump(wall_ms))) + 1;
    uint64_t small = larger(seen, now) + EPOCH_RIVAL_MARGIN + group % GIVE_UP_SPREAD;
    if (small <= SMALL_JUMP_MAX) {
        return small;
    }
    return epoch_large_after_giving_up(seen, successor, group, wall_ms);
}

uint64_t epoch_to_incarnation(uint64_t epoch, uint64_t group) {
    if (epoch_is_large(epoch)) {
        return epoch;
    }
    /* The incarnation should be close to the clock, so that a later recovery exceeds it. */
    uint64_t seconds = epoch > EPOCH_RIVAL_MARGIN ? epoch - EPOCH_RIVAL_MARGIN : 0;
    return CLOCK_START_MS + seconds * 1000 + group % INCARNATION_SPREAD;
}
