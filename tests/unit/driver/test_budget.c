/* What an AWS account may still get from Route 53, on a clock of the test's own. */

#include "test.h"
#include "call.h"

#define ROLE "arn:aws:iam::111122223333:role/dns"
#define OTHER_ROLE "arn:aws:iam::111122223333:role/other"
#define OTHER_ACCOUNT "arn:aws:iam::444455556666:role/dns"

static const uint64_t begin_ms = 100000;

static unsigned take_all(struct route53_budget *budget, const char *role, enum route53_need need,
                         uint64_t now_ms) {
    unsigned count = 0;
    while (count < 1000 && route53_budget_take(budget, role, need, now_ms)) {
        count++;
    }
    return count;
}

TEST(test_burst_and_rate) {
    struct route53_budget budget = {0};
    assert_int_equal(route53_budget_wait_ms(&budget, "", ROUTE53_CHANGE, begin_ms), 0);
    assert_int_equal(take_all(&budget, "", ROUTE53_CHANGE, begin_ms), 40);
    assert_int_equal(route53_budget_wait_ms(&budget, "", ROUTE53_CHANGE, begin_ms), 125);
    assert_int_equal(route53_budget_wait_ms(&budget, "", ROUTE53_CHANGE, begin_ms + 124), 1);
    assert_false(route53_budget_take(&budget, "", ROUTE53_READING, begin_ms + 124));
    assert_true(route53_budget_take(&budget, "", ROUTE53_READING, begin_ms + 125));
    assert_int_equal(take_all(&budget, "", ROUTE53_CHANGE, begin_ms + 1125), 8);
    assert_int_equal(take_all(&budget, "", ROUTE53_CHANGE, begin_ms + 60000), 40);
}

TEST(test_questions_leave_some) {
    struct route53_budget budget = {0};
    assert_int_equal(take_all(&budget, "", ROUTE53_QUESTION, begin_ms), 24);
    assert_int_equal(take_all(&budget, "", ROUTE53_READING, begin_ms), 16);
    assert_int_equal(route53_budget_wait_ms(&budget, "", ROUTE53_QUESTION, begin_ms), 2125);
}

TEST(test_each_account_has_its_own) {
    struct route53_budget budget = {0};
    assert_int_equal(take_all(&budget, ROLE, ROUTE53_CHANGE, begin_ms), 40);
    assert_int_equal(take_all(&budget, OTHER_ROLE, ROUTE53_CHANGE, begin_ms), 0);
    assert_int_equal(take_all(&budget, OTHER_ACCOUNT, ROUTE53_CHANGE, begin_ms), 40);
    assert_int_equal(take_all(&budget, "", ROUTE53_CHANGE, begin_ms), 40);
    assert_int_equal(take_all(&budget, "not a role", ROUTE53_CHANGE, begin_ms), 0);
}

/* With more accounts than places the one that rested longest is forgotten. */
TEST(test_many_accounts) {
    struct route53_budget budget = {0};
    char role[] = "arn:aws:iam::1111222233xx:role/dns";
    for (unsigned i = 0; i <= ROUTE53_ACCOUNT_MAX; i++) {
        role[23] = (char)('0' + i / 10);
        role[24] = (char)('0' + i % 10);
        assert_int_equal(take_all(&budget, role, ROUTE53_CHANGE, begin_ms + i), 40);
    }
    assert_int_equal(take_all(&budget, role, ROUTE53_CHANGE, begin_ms + 40), 0);
}

/* Refusals that come together count once, and take what was saved up. If more follow, it goes on
 * more slowly, and at last as before. */
TEST(test_refusals_slow_all_down) {
    struct route53_budget budget = {0};
    for (unsigned i = 0; i < 5; i++) {
        route53_budget_refused(&budget, ROLE, begin_ms + i);
    }
    assert_int_equal(take_all(&budget, OTHER_ROLE, ROUTE53_CHANGE, begin_ms + 4), 0);
    assert_int_equal(take_all(&budget, OTHER_ROLE, ROUTE53_CHANGE, begin_ms + 1004), 8);
    route53_budget_refused(&budget, ROLE, begin_ms + 1004);
    assert_int_equal(take_all(&budget, OTHER_ROLE, ROUTE53_CHANGE, begin_ms + 2004), 4);
    for (unsigned i = 3; i < 10; i++) {
        route53_budget_refused(&budget, ROLE, begin_ms + 1000 * i);
    }
    assert_int_equal(take_all(&budget, ROLE, ROUTE53_CHANGE, begin_ms + 10000), 2);
    assert_int_equal(take_all(&budget, ROLE, ROUTE53_CHANGE, begin_ms + 18999), 10); /* saved up */
    (void)take_all(&budget, ROLE, ROUTE53_CHANGE, begin_ms + 19000);
    assert_int_equal(take_all(&budget, ROLE, ROUTE53_CHANGE, begin_ms + 20000), 8);
}
