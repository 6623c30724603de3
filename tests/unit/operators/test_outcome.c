/* What each answer of core means for the person who asked. */
#include <string.h>

#include "test.h"
#include "outcome.h"

TEST(test_every_outcome_has_a_next_step) {
    char text[512];
    for (unsigned error = 0; error < CORE_ERROR_COUNT; error++) {
        outcome_sentence((enum core_error)error, "nocturnal", text, sizeof text);
        assert_non_null(strstr(text, ". "));
        bool refused = outcome_exit_code((enum core_error)error) != EXIT_CODE_DONE;
        assert_true(refused == (error != CORE_OK && error != CORE_DUPLICATE));
    }
}
