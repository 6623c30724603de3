/* An event without a row changes nothing, so a forgotten row would show nowhere else at once. */
#include "test.h"
#include "base/text.h"
#include "page_machines.h"

static const struct page_machine *const machines[] = {&telling_machine, &reopening_machine,
                                                      &call_machine};

TEST(no_row_hides_another) {
    for (size_t m = 0; m < ARRAY_LENGTH(machines); m++) {
        for (uint32_t i = 0; i < machines[m]->row_count; i++) {
            const struct page_transition *row = &machines[m]->rows[i];
            assert_int_equal(page_machine_next(machines[m], row->from, row->on), row->to);
        }
    }
}

static bool is_under_way(uint8_t telling) {
    return telling != TELLING_UNTOLD && telling != TELLING_MAYBE_TOLD && telling != TELLING_TOLD;
}

/* Otherwise the pager would never send to that receiver again, or would free a page whose request
 * still has to be answered. */
TEST(a_request_is_under_way_from_its_sending_to_its_outcome) {
    for (uint8_t from = 0; from < TELLING_COUNT; from++) {
        for (uint8_t event = 0; event < TELLING_EVENT_COUNT; event++) {
            bool begins = from == TELLING_BEGINS_FIRST || from == TELLING_BEGINS_AGAIN;
            bool is_sending = event == ON_BEGINNING_SENT || event == ON_END_SENT;
            bool is_outcome = event == ON_ANSWERED || event == ON_FAILED ||
                              event == ON_ANSWER_LOST || (event == ON_ANSWERED_OUTDATED && begins);
            assert_int_equal(is_under_way(page_machine_next(&telling_machine, from, event)),
                             is_under_way(from) ? !is_outcome : is_sending);
        }
    }
}

TEST(a_receiver_that_may_have_got_a_request_is_never_taken_for_untold) {
    for (uint8_t from = 0; from < TELLING_COUNT; from++) {
        if (is_under_way(from)) {
            assert_int_equal(page_machine_next(&telling_machine, from, ON_ANSWER_LOST),
                             TELLING_MAYBE_TOLD);
        }
    }
}

/* Otherwise a receiver that takes no ends would never get the new text. */
TEST(no_end_is_owed_right_after_an_end) {
    static const uint8_t ends[] = {ON_END_ANSWERED, ON_END_FAILED, ON_LAST_END_FAILED};
    for (uint8_t from = 0; from < REOPENING_COUNT; from++) {
        for (size_t i = 0; i < ARRAY_LENGTH(ends); i++) {
            assert_int_not_equal(page_machine_next(&reopening_machine, from, ends[i]),
                                 REOPENING_OWES_END);
        }
    }
}
