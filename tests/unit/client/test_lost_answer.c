/* What noctuactl advises when no node answers a request. */
#include "client_test.h"

#include <unistd.h>

#include "../operators/typed.h"

static const Noctua__Reply *lose_answer(Noctua__Request *request, bool command) {
    (void)request, (void)command;
    return NULL;
}

static bool advises_id(const char *line) {
    char said[1024] = "";
    FILE *file = tmpfile();
    int saved = dup(STDERR_FILENO);
    assert_true(file != NULL && saved >= 0 && dup2(fileno(file), STDERR_FILENO) >= 0);
    int status = type_line(line, lose_answer);
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    assert_true(pread(fileno(file), said, sizeof said - 1, 0) > 0);
    (void)close(saved);
    (void)fclose(file);
    assert_int_equal(status, 4);
    return strstr(said, "To repeat it safely, add --id " TYPED_ID "\n") != NULL;
}

TEST(test_a_command_advises_its_id) {
    assert_true(advises_id("noctuactl unveto nocturnal"));
    assert_true(advises_id("noctuactl dns prepare nocturnal"));
}

TEST(test_a_command_that_would_take_effect_twice_advises_no_id) {
    assert_false(advises_id("noctuactl notify --test"));
    assert_false(advises_id("noctuactl transfer-leader"));
}

TEST(test_a_question_advises_no_id) {
    assert_false(advises_id("noctuactl status"));
    assert_false(advises_id("noctuactl plan nocturnal"));
}
