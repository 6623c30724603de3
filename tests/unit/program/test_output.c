/* The whole output of programs, its limits, and what a missing record proves. */
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/time.h>

#include "scene.h"

static struct buffer output;
static bool is_tail;

static const char *read_output(const char *id) {
    buffer_finish(&output);
    buffer_init(&output, 0);
    assert_int_equal(program_read_output(scene.data, id, &output, &is_tail, &scene.error),
                     ERROR_OK);
    return output.data == NULL ? "" : output.data;
}

TEST(test_all_of_it_is_kept, SCENE) {
    run("seq 100000; printf 'a\\033[1m\\0b\\377\\n' >&2", LONG_MS);
    const char *line = read_output(ID);
    for (long i = 1; i <= 100000; i++) {
        char *end = NULL;
        assert_int_equal(strtol(line, &end, 10), i);
        line = end + 1;
    }
    assert_string_equal(line, "a?[1m?b?\n");
    assert_false(is_tail);
    assert_int_equal(program_read_output(scene.data, "x/1.r1/1", &output, &is_tail, &scene.error),
                     ERROR_NOT_FOUND);
}

TEST(test_the_middle_is_left_out, SCENE) {
    run("seq 1000000", LONG_MS); /* 6,888,896 bytes */
    const char *text = read_output(ID);
    assert_true(output.size_bytes <= PROGRAM_WHOLE_OUTPUT_BYTES);
    assert_true(text_starts_with(text, "1\n2\n3\n"));
    assert_string_equal(text + output.size_bytes - 16, "\n999999\n1000000\n");
    const char *gap = strstr(text, "\n[");
    assert_non_null(gap);
    size_t kept = (size_t)(gap - text) + strlen(strstr(gap, "]\n") + 2);
    assert_int_equal(kept + strtoul(gap + 2, NULL, 10), 6888896);
}

static uint64_t folder_bytes(void) {
    char path[128];
    uint64_t total = 0;
    (void)snprintf(path, sizeof path, "%s/output", scene.data);
    DIR *folder = opendir(path);
    assert_non_null(folder);
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        struct stat status;
        assert_int_equal(fstatat(dirfd(folder), entry->d_name, &status, 0), 0);
        total += S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0;
    }
    assert_int_equal(closedir(folder), 0);
    return total;
}

/* A runner reports its result before it exits. Until it exits, its lock keeps the output from being
 * removed. */
static void wait_until_unlocked(const char *path) {
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    for (int waited_ms = 0; flock(fd, LOCK_SH | LOCK_NB) != 0; waited_ms++) {
        assert_true(waited_ms < LONG_MS);
        usleep(1000);
    }
    assert_int_equal(close(fd), 0);
}

TEST(test_the_oldest_output_makes_room, SCENE) {
    char path[160];
    run("seq 100000", LONG_MS);
    (void)snprintf(path, sizeof path, "%s/output/nocturnal~3.r7~2", scene.data);
    wait_until_unlocked(path);
    assert_int_equal(utimes(path, (const struct timeval[]){{.tv_sec = 1}, {.tv_sec = 1}}), 0);
    for (int i = 0; i < PROGRAM_ALL_OUTPUT_BYTES / PROGRAM_WHOLE_OUTPUT_BYTES; i++) {
        (void)snprintf(path, sizeof path, "%s/data/output/later-%d", scene.root, i);
        write_file(path + strlen(scene.root) + 1, "", 0600);
        assert_int_equal(truncate(path, PROGRAM_WHOLE_OUTPUT_BYTES), 0);
    }
    assert_int_equal(start("x/1.r1/1", "script", LONG_MS), ERROR_OK);
    wait_for_end("x/1.r1/1");
    assert_in_range(folder_bytes(), PROGRAM_ALL_OUTPUT_BYTES - PROGRAM_WHOLE_OUTPUT_BYTES,
                    PROGRAM_ALL_OUTPUT_BYTES);
    assert_true(text_starts_with(read_output("x/1.r1/1"), "1\n2\n"));
    assert_int_equal(strlen(read_output(ID)), PROGRAM_OUTPUT_SIZE - 1);
    assert_true(is_tail);
}

TEST(test_a_new_folder_proves_nothing_of_earlier_boots, SCENE) {
    char folder[128], moved[128];
    assert_int_equal(program_records_since(scene.data, 3), 3);
    assert_int_equal(program_records_since(scene.data, 4), 3);
    (void)snprintf(folder, sizeof folder, "%s/programs", scene.data);
    (void)snprintf(moved, sizeof moved, "%s/moved", scene.data);
    assert_int_equal(rename(folder, moved), 0);
    assert_int_equal(program_records_since(scene.data, 5), 5);
    assert_int_equal(program_records_since(folder + 1, 5), UINT64_MAX); /* no such directory */
}

TEST(test_a_damaged_age_of_the_folder_proves_nothing, SCENE) {
    char path[128];
    assert_int_equal(program_records_since(scene.data, 3), 3);
    (void)snprintf(path, sizeof path, "%s/programs/.since", scene.data);
    FILE *file = fopen(path, "r+");
    assert_non_null(file);
    assert_int_equal(fputc('1', file), '1');
    assert_int_equal(fclose(file), 0);
    assert_int_equal(program_records_since(scene.data, 4), 4);
}
