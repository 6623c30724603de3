/* Records a scene as a log for tests/released/logs (recorded_log.h), and replays it.
 *
 *   record-log PATH    writes PATH.snapshot, PATH.entries and PATH.digests
 *
 * To record another scene, change set_up and play. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "test.h"
#include "codec/command_codec.h"
#include "codec/state_codec.h"
#include "group.h"
#include "recorded_log.h"

/* Makes the first state. Only this function may change the state other than by entries. */
static void set_up(struct group *group) {
    group_open_adopted(group);
    group->state->feature_level = group->supports = FEATURE_LEVEL_FLOOR;
}

static void play(struct group *group) {
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
}

static const char *path;
static FILE *entries, *digests; /* NULL while nothing is recorded */

static FILE *create_part(const char *suffix) {
    char name[PATH_MAX];
    (void)snprintf(name, sizeof name, "%s.%s", path, suffix);
    FILE *file = fopen(name, "w");
    assert_non_null(file);
    return file;
}

static void write_snapshot(const struct state *first) {
    struct buffer bytes = {0};
    FILE *file = create_part("snapshot");
    assert_int_equal(codec_encode_state(first, &bytes, NULL), ERROR_OK);
    assert_int_equal(fwrite(bytes.data, bytes.size_bytes, 1, file), 1);
    assert_int_equal(fclose(file), 0);
    buffer_finish(&bytes);
}

static void write_entry(const struct state *after, const struct command *command,
                        enum core_error result) {
    struct buffer bytes = {0};
    struct error error;
    char line[RECORDED_LINE_SIZE];
    assert_int_equal(codec_encode_batch(&command, 1, &bytes, &error), ERROR_OK);
    for (uint32_t i = 0; i < RECORDED_PREFIX_BYTES; i++) {
        assert_int_not_equal(fputc((uint8_t)(bytes.size_bytes >> (8 * i)), entries), EOF);
    }
    assert_int_equal(fwrite(bytes.data, bytes.size_bytes, 1, entries), 1);
    buffer_finish(&bytes);
    recorded_log_describe(after, command->kind, result, line);
    assert_true(fprintf(digests, "%s\n", line) > 0);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
typeof(state_apply) __real_state_apply, __wrap_state_apply;

enum core_error __wrap_state_apply(struct state *state, uint64_t index,
                                   const struct command *command) {
    enum core_error result = __real_state_apply(state, index, command);
    if (entries != NULL) {
        write_entry(state, command, result);
    }
    return result;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

TEST(the_recorded_scene_replays) {
    static struct group group;
    set_up(&group);
    write_snapshot(group.state);
    entries = create_part("entries");
    digests = create_part("digests");
    play(&group);
    assert_int_equal(fclose(entries), 0);
    assert_int_equal(fclose(digests), 0);
    entries = digests = NULL;

    recorded_log_replay(path, group.state);
    assert_int_equal(group.state->applied_index, group.index);
    group_close(&group);
}

int main(int argc, char **argv) {
    assert_int_equal(argc, 2);
    path = argv[1];
    return test_run_all(NULL, NULL);
}
