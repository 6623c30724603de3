/* The epochs after a recovery, and after another group has had a service. */
#include "base/text.h"
#include "core/epoch.h"
#include "test.h"

#define YEAR_MS (UINT64_C(365) * 24 * 3600 * 1000)
#define NOW_MS UINT64_C(1800000000000) /* in 2027 */
#define LARGE (NOW_MS - YEAR_MS)       /* from a recovery by 0.6.0 */

static uint64_t recover(uint64_t epoch, uint64_t copy_ms, uint64_t wall_ms) {
    return epoch_after_recovery(epoch, &(struct command_recover){.copy_wall_ms = copy_ms}, wall_ms);
}

TEST(test_a_recovery_fits_31_bits_for_fifty_years) {
    assert_in_range(recover(7, NOW_MS, NOW_MS), 7 + RECOVER_EPOCHS, INT32_MAX);
    assert_in_range(recover(7, 0, NOW_MS + 50 * YEAR_MS), 7 + RECOVER_EPOCHS, INT32_MAX);
}

TEST(test_each_restore_of_one_backup_gives_a_higher_epoch) {
    /* The last two backups are of groups that had just been recovered, once and twice. */
    uint64_t once = recover(7, NOW_MS, NOW_MS);
    const uint64_t epochs[] = {7, LARGE, once, recover(once, NOW_MS, NOW_MS)};
    for (size_t i = 0; i < ARRAY_LENGTH(epochs); i++) {
        uint64_t last = epochs[i];
        for (uint64_t age_ms = 0; age_ms < 3600000; age_ms += 1000) {
            uint64_t epoch = recover(epochs[i], NOW_MS, NOW_MS + age_ms);
            assert_true(epoch > last);
            assert_int_equal(epoch_is_large(epoch), epoch_is_large(epochs[i]));
            last = epoch;
        }
    }
}

TEST(test_an_older_backup_overtakes_a_later_recovery) {
    uint64_t first = recover(7, NOW_MS - YEAR_MS, NOW_MS);
    assert_true(recover(3, NOW_MS - 2 * YEAR_MS, NOW_MS + 5000) >= first + 5);
}

TEST(test_a_backup_from_just_after_a_recovery_stays_close_to_the_clock) {
    uint64_t epoch = recover(7, NOW_MS, NOW_MS) + 2, later_ms = NOW_MS + YEAR_MS;
    uint64_t wrong_backup = recover(epoch, NOW_MS + 60000, later_ms);
    assert_true(recover(epoch, NOW_MS + YEAR_MS / 2, later_ms + 5000) > wrong_backup + 1);
}

TEST(test_a_recovery_outranks_a_group_that_gave_up_two_minutes_earlier) {
    uint64_t later_ms = NOW_MS + 123000;
    for (uint64_t group = 0; group < INCARNATION_SPREAD; group++) {
        uint64_t epoch = epoch_after_giving_up(recover(7, NOW_MS, NOW_MS), NOW_MS, group, NOW_MS);
        assert_true(recover(7, NOW_MS - YEAR_MS, later_ms) > epoch + 1);
        assert_true(later_ms > epoch_to_incarnation(epoch + 1, group));
    }
}

TEST(test_a_person_can_ask_for_large_epochs) {
    const struct command_recover large = {.copy_wall_ms = NOW_MS, .has_large_epochs = true};
    assert_int_equal(epoch_after_recovery(7, &large, NOW_MS), NOW_MS);
}

TEST(test_epochs_rise_with_a_wrong_clock) {
    assert_int_equal(recover(7, NOW_MS, 0), 7 + RECOVER_EPOCHS);
    assert_int_equal(recover(7, NOW_MS, JUMP_MAX + 1), 7 + RECOVER_EPOCHS);
    assert_int_equal(recover(LARGE, NOW_MS, 0), LARGE + RECOVER_EPOCHS);
}

TEST(test_taking_back_outranks_the_successor_and_rivals_differ) {
    uint64_t successor = NOW_MS + 999, its_epoch = recover(7, NOW_MS, NOW_MS);
    uint64_t epoch = epoch_after_giving_up(its_epoch, successor, 123, NOW_MS);
    assert_in_range(epoch, its_epoch + 60, INT32_MAX);
    assert_true(epoch_to_incarnation(epoch, 123) > successor);
    uint64_t rivals = epoch_after_giving_up(its_epoch, successor, 124, NOW_MS);
    assert_true(rivals > epoch);
    assert_true(epoch_to_incarnation(rivals, 0) > epoch_to_incarnation(epoch, 999));
    assert_true(epoch_to_incarnation(epoch, 123) != epoch_to_incarnation(epoch, 183));
    /* No fence shows the successor's epochs, and this group's clock is far behind. */
    assert_true(epoch_after_giving_up(7, successor, 123, 0) > its_epoch);
}

TEST(test_a_successor_with_large_epochs_is_outranked) {
    uint64_t epoch = epoch_after_giving_up(LARGE, LARGE + 500, 123, NOW_MS);
    assert_int_equal(epoch, NOW_MS + 123);
    assert_int_equal(epoch_to_incarnation(epoch, 123), epoch);
}
