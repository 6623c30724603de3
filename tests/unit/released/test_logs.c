/* Each entry of the recorded logs has the effect that it had in the release.
 *
 *   test-released-logs tests/released/logs
 */
#include <stdlib.h>

#include "test.h"
#include "../same.h"
#include "base/allocate.h"
#include "codec/state_codec.h"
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

/* A digest comes from the encoded state, so it can't notice a field that the codec leaves out. */
TEST(a_snapshot_keeps_all_of_an_old_move) {
    struct state *replayed = allocate_zeroed(sizeof *replayed);
    struct state *read = allocate_zeroed(sizeof *read);
    glob_t logs;
    recorded_log_find(folder, "open-*", &logs);
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        struct buffer bytes;
        buffer_init(&bytes, 0);
        recorded_log_replay(logs.gl_pathv[i], replayed);
        assert_int_equal(codec_encode_state(replayed, &bytes, NULL), ERROR_OK);
        assert_int_equal(codec_decode_state(bytes.data, bytes.size_bytes, read, NULL), ERROR_OK);
        assert_same(read->services, replayed->services, sizeof read->services);
        assert_same(read->runs, replayed->runs, sizeof read->runs);
        buffer_finish(&bytes);
    }
    globfree(&logs);
    free(read);
    free(replayed);
}

int main(int argc, char **argv) {
    assert_int_equal(argc, 2);
    folder = argv[1];
    return test_run_all(NULL, NULL);
}
