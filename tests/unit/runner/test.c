/* The list of a program's unit tests; see test.h. */
#include "test.h"

#include <assert.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "golden.h"

#define TEST_MAX 256

static struct CMUnitTest tests[TEST_MAX];
static int lines[TEST_MAX];
static size_t test_count;

/* Constructors run in no promised order, so each test is inserted by its line. */
void test_register(const struct CMUnitTest *test, int line) {
    const char *pattern = getenv("ONLY_TEST");
    if (pattern != NULL && fnmatch(pattern, test->name, 0) != 0) {
        return;
    }
    assert(test_count < TEST_MAX);
    size_t at = test_count++;
    for (; at > 0 && lines[at - 1] > line; at--) {
        tests[at] = tests[at - 1];
        lines[at] = lines[at - 1];
    }
    tests[at] = *test;
    lines[at] = line;
}

int test_run_all(CMFixtureFunction set_up, CMFixtureFunction tear_down) {
    if (test_count == 0) {
        (void)fputs("this program has no test, or none that matches $ONLY_TEST\n", stderr);
        return EXIT_FAILURE;
    }
    int failed = _cmocka_run_group_tests("tests", tests, test_count, set_up, tear_down);
    if (failed != 0) {
        return EXIT_FAILURE;
    }
    /* Only a whole run shows which golden texts are in use. */
    return getenv("ONLY_TEST") != NULL || golden_finish() ? EXIT_SUCCESS : EXIT_FAILURE;
}
