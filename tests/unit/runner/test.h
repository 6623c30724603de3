/* Unit tests that register themselves with cmocka.
 *
 *     TEST(an_empty_list_has_no_length) { ... }
 *     TEST(a_vote_is_counted, set_up, tear_down) { ... }
 *
 * The body receives cmocka's `void **state`. The optional arguments are the test's setup and
 * teardown functions; a macro may name such a pair. Tests run in the order of the source.
 *
 * A test program needs no main(). It defines its own only to prepare something for all its tests,
 * and then calls test_run_all(). */
#ifndef TEST_H
#define TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* ISO C requires an argument for "...", so an empty one is added. */
#define TEST(...) TEST_DEFINE(__VA_ARGS__, )
#define TEST_DEFINE(function, ...)                                                                 \
    static void function(void **state);                                                            \
    __attribute__((constructor)) static void register_##function(void) {                           \
        const struct CMUnitTest this_test = {                                                      \
            .name = #function, .test_func = function, __VA_ARGS__};                                \
        test_register(&this_test, __LINE__);                                                       \
    }                                                                                              \
    static void function([[maybe_unused]] void **state)

void test_register(const struct CMUnitTest *test, int line);

/* Runs the registered tests, or those that match the pattern in the variable ONLY_TEST.
 * `set_up` and `tear_down` run once around all tests, and may be NULL. Returns an exit status. */
int test_run_all(CMFixtureFunction set_up, CMFixtureFunction tear_down);

#endif
