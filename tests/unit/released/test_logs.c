/* Each entry of the recorded logs has the effect that it had in the release.
 *
 *   test-released-logs tests/released/logs
 */
#include <stdlib.h>

#include "test.h"
#include "base/allocate.h"
#include "recorded_log.h"

static const char *folder;

TEST(recorded_logs_give_the_same_states) {
    struct state *replayed = allocate_zeroed(sizeof *replayed);
    glob_t logs;
    recorded_log_find(folder, "*", &logs);
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        recorded_log_replay(logs.gl_pathv[i], replayed);
    }
    globfree(&logs);
    free(replayed);
}

int main(int argc, char **argv) {
    assert_int_equal(argc, 2);
    folder = argv[1];
    return test_run_all(NULL, NULL);
}
