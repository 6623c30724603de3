/* What each answer of core means for the person who asked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "outcome.h"

static void test_every_outcome_has_a_next_step(void **state) {
    (void)state;
    char text[512];
    for (unsigned error = 0; error < CORE_ERROR_COUNT; error++) {
        outcome_sentence((enum core_error)error, "nocturnal", text, sizeof text);
        assert_non_null(strstr(text, ". "));
        bool refused = outcome_exit_code((enum core_error)error) != EXIT_CODE_DONE;
        assert_true(refused == (error != CORE_OK && error != CORE_DUPLICATE));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_outcome_has_a_next_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
