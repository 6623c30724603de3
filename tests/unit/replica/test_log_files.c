/* What a crash or damage leaves of libraft's files: first by their names alone, then with a node.
 * tests/integration/disks/test_crashes.py crashes real processes, but rarely gets these shapes. */
#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "../../support/unit_helpers.h"
#include "base/text.h"
#include "group.h"
#include "log_files.h"
#include "mark.h"

#define LIST_SIZE 512
#define SNAPSHOT "snapshot-2-64-9 snapshot-2-64-9.meta"

/* In a list of files, a segment is written without its leading zeros. An open segment has entries
 * unless its number is 0. */
static void make_files(const char *folder, const char *list) {
    char names[LIST_SIZE];
    (void)TEXT_COPY(names, list);
    for (char *rest = names, *name; (name = strsep(&rest, " ")) != NULL;) {
        char path[PATH_MAX] = "";
        char *dash = NULL;
        uint64_t first = strtoull(name, &dash, 10);
        (void)(first != 0 ? TEXT_APPEND(path, "%s/%016" PRIu64 "-%016llu", folder, first,
                                        strtoull(dash + 1, NULL, 10))
                          : TEXT_APPEND(path, "%s/%s", folder, name));
        write_text(path, text_equal(name, "open-0") ? "" : "the content of this file");
    }
}

static void list_files(const char *folder, char list[LIST_SIZE]) {
    struct dirent **files = NULL;
    int count = scandir(folder, &files, NULL, alphasort);
    list[0] = '\0';
    for (int i = 0; i < count; i++) {
        const char *name = files[i]->d_name;
        const char *blank = list[0] == '\0' ? "" : " ";
        if (name[0] == '0') {
            (void)text_append(list, LIST_SIZE, "%s%llu-%llu", blank, strtoull(name, NULL, 10),
                              strtoull(strchr(name, '-') + 1, NULL, 10));
        } else if (name[0] != '.') {
            (void)text_append(list, LIST_SIZE, "%s%s", blank, name);
        }
        free(files[i]);
    }
    free(files);
}

TEST(leftovers_are_removed_and_damage_is_left_alone) {
    static const struct {
        const char *before;
        uint64_t mark;
        const char *after; /* NULL: unchanged */
        enum error_code code;
    } rows[] = {
        {"1-1 2-9 open-1", 12, NULL, ERROR_OK},
        {"50-70 71-80 " SNAPSHOT, 80, NULL, ERROR_OK},
        {"65-70 " SNAPSHOT, 70, NULL, ERROR_OK},
        {"50-64 " SNAPSHOT, 64, NULL, ERROR_OK},
        {"1-9 notes snapshot- snapshot-1-2 open- open-1x", 9, NULL, ERROR_OK},
        /* a truncation after entry 5, 9, 64 or 66 */
        {"1-1 2-5 2-9 10-12 13-15 open-0", 5, "1-1 2-5", ERROR_OK},
        {"1-1 2-5 2-9", 0, "1-1 2-5", ERROR_OK},
        {"1-1 2-5 10-12 13-15", 5, "1-1 2-5", ERROR_OK},
        {"1-1 2-9 13-15", 8, "1-1 2-9", ERROR_OK},
        {"71-80 " SNAPSHOT, 64, SNAPSHOT, ERROR_OK},
        {"50-64 50-70 " SNAPSHOT, 64, "50-64 " SNAPSHOT, ERROR_OK},
        {"1-49 50-66 50-70 71-80 " SNAPSHOT, 66, "1-49 50-66 " SNAPSHOT, ERROR_OK},
        /* the installation of a snapshot */
        {"1-1 2-9 open-0 " SNAPSHOT, 9, SNAPSHOT, ERROR_OK},
        {"1-1 2-9 snapshot-2-64-9.meta", 9, NULL, ERROR_OK},
        {"1-9 65-70 " SNAPSHOT, 70, "65-70 " SNAPSHOT, ERROR_OK},
        /* the removal of an old snapshot; a lost file whose entries the log has */
        {"50-70 snapshot-1-20-5 " SNAPSHOT, 70, NULL, ERROR_OK},
        {"1-70 snapshot-2-64-9", 70, NULL, ERROR_OK},
        /* damage */
        {"1-1 2-5 10-12", 12, NULL, ERROR_CORRUPT},
        {"1-1 2-5 10-12", 0, NULL, ERROR_CORRUPT},
        {"1-1 2-5 10-12 open-0 open-1", 5, NULL, ERROR_CORRUPT},
        {"50-70 snapshot-2-64-9.meta", 70, NULL, ERROR_CORRUPT},
        {"open-1 snapshot-2-64-9", 70, NULL, ERROR_CORRUPT},
        /* damage that only the loaded log shows */
        {"1-9 open-1 " SNAPSHOT, 64, NULL, ERROR_OK},
        {"1-9 " SNAPSHOT, 70, NULL, ERROR_OK},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char directory[] = "/tmp/noctua-log-files-XXXXXX", folder[PATH_MAX] = "";
        char before[LIST_SIZE], after[LIST_SIZE];
        assert_non_null(mkdtemp(directory));
        (void)TEXT_APPEND(folder, "%s/raft", directory);
        assert_int_equal(mkdir(folder, 0700), 0);
        make_files(folder, rows[i].before);
        list_files(folder, before);
        for (int again = 0; again < 2; again++) {
            assert_int_equal(log_files_prepare(directory, rows[i].mark, NULL), rows[i].code);
            list_files(folder, after);
            assert_string_equal(after, rows[i].after != NULL ? rows[i].after : before);
        }
        assert_int_equal(remove_tree(directory), 0);
    }
}

/* libraft would take these for segments, or fail an assertion. */
TEST(a_stray_file_is_named_and_kept) {
    char long_name[129] = "";
    memset(long_name, 'x', sizeof long_name - 1);
    const char *const names[] = {"2024-12", "+1-5", "0000000000000009-0000000000000002", long_name};
    for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
        char directory[] = "/tmp/noctua-log-files-XXXXXX", path[PATH_MAX] = "";
        struct error error;
        assert_non_null(mkdtemp(directory));
        (void)TEXT_APPEND(path, "%s/raft", directory);
        assert_int_equal(mkdir(path, 0700), 0);
        make_files(path, "1-1 2-9");
        (void)TEXT_APPEND(path, "/%s", names[i]);
        write_text(path, "a note");
        assert_int_equal(log_files_prepare(directory, 9, &error), ERROR_INVALID);
        assert_says(error.message, "move it elsewhere");
        assert_int_equal(access(path, F_OK), 0);
        assert_int_equal(remove_tree(directory), 0);
    }
}

/* --- with a node --- */

/* Returns the path of the first or last file in raft/ that matches. */
static void find_file(const struct group *group, const char *pattern, bool is_last,
                      char path[PATH_MAX]) {
    glob_t found;
    (void)snprintf(path, PATH_MAX, "%s/raft/%s", group->nodes[0].directory, pattern);
    assert_int_equal(glob(path, 0, NULL, &found), 0);
    (void)snprintf(path, PATH_MAX, "%s", found.gl_pathv[is_last ? found.gl_pathc - 1 : 0]);
    globfree(&found);
}

static uint64_t last_index(struct group *group) {
    struct replica_status status;
    replica_read_status(group->nodes[0].replica, &status);
    return status.last_log_index;
}

/* A stopped group of one with one snapshot, and with segments before and after that snapshot. */
static struct group *make_node(uint64_t *ret_last_index) {
    struct group *group =
        group_launch(&(struct group_options){.count = 1, .snapshot_threshold = 64});
    for (int i = 0; i < 2; i++) {
        group_write(group, 80 - 70 * i, 1);
        group_stop_node(group, 0);
        group_must_start(group, 0);
    }
    group_write(group, 1, 1);
    *ret_last_index = last_index(group);
    group_stop_node(group, 0);
    return group;
}

static void assert_works_with(struct group *group, uint64_t least_index) {
    for (int start = 0; start < 2; start++) {
        group_must_start(group, 0);
        assert_true(last_index(group) >= least_index);
        group_write(group, 1, 1);
        group_stop_node(group, 0);
    }
    group_finish(group);
}

/* Turns the last segment into an open one, whose file is so many bytes longer than its entries. */
static void reopen_segment(const struct group *group, off_t more_bytes) {
    char closed[PATH_MAX], open[PATH_MAX] = "";
    struct stat status;
    find_file(group, "0*", true, closed);
    (void)TEXT_APPEND(open, "%s/raft/open-1", group->nodes[0].directory);
    assert_int_equal(stat(closed, &status), 0);
    assert_int_equal(rename(closed, open), 0);
    assert_int_equal(truncate(open, status.st_size + more_bytes), 0);
}

TEST(an_open_segment_that_is_nearly_full_is_loaded) {
    uint64_t last = 0;
    struct group *group = make_node(&last);
    reopen_segment(group, 8);
    assert_works_with(group, last);
}

TEST(an_open_segment_that_is_cut_short_is_refused) {
    struct error error;
    uint64_t last = 0;
    struct group *group = make_node(&last);
    reopen_segment(group, -24);
    assert_int_equal(group_start_node(group, 0, &error), ERROR_CORRUPT);
    assert_says(error.message, "but this node acknowledged");
    group_finish(group);
}

TEST(a_torn_first_write_is_dropped) {
    char path[PATH_MAX] = "";
    uint64_t last = 0;
    struct group *group = make_node(&last);
    (void)TEXT_APPEND(path, "%s/raft/open-1", group->nodes[0].directory);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(pwrite(fd, "second sector", 13, 512), 13);
    assert_int_equal(close(fd), 0);
    assert_works_with(group, last);
}

TEST(a_damaged_segment_counts_only_if_the_snapshot_lacks_its_entries) {
    char path[PATH_MAX];
    struct error error;
    uint64_t last = 0;
    struct group *group = make_node(&last);
    find_file(group, "0*", false, path);
    assert_int_equal(truncate(path, 20), 0);
    assert_works_with(group, last);

    group = make_node(&last);
    find_file(group, "0*", true, path);
    assert_int_equal(truncate(path, 20), 0);
    assert_int_equal(group_start_node(group, 0, &error), ERROR_CORRUPT);
    assert_says(error.message, strrchr(path, '/') + 1);
    assert_int_equal(access(path, F_OK), 0);
    group_finish(group);
}

/* A snapshot's term is only in its name. With a higher term, the snapshot looks like a leader's
 * that conflicts with this node's entries. */
TEST(a_longer_log_that_the_snapshot_replaces_is_dropped) {
    char from[PATH_MAX], to[PATH_MAX];
    struct mark mark;
    uint64_t last = 0;
    struct group *group = make_node(&last);
    for (int i = 0; i < 2; i++) {
        find_file(group, "snapshot-2-*", true, from);
        (void)TEXT_COPY(to, from);
        strrchr(to, '/')[sizeof "/snapshot"] = '3';
        assert_int_equal(rename(from, to), 0);
    }
    uint64_t index = strtoull(strrchr(to, '/') + sizeof "/snapshot-3", NULL, 10);
    assert_int_equal(mark_open(&mark, group->nodes[0].directory, NULL), ERROR_OK);
    assert_true(mark_lower(&mark, index));
    mark_close(&mark);
    group_must_start(group, 0);
    assert_in_range(last_index(group), index, index + 1);
    group_stop_node(group, 0);
    assert_works_with(group, index);
}
