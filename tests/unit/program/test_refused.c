/* What isn't started at all, and leaves nothing behind. */
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "scene.h"

static void assert_refused(const char *command, enum error_code code, const char *words) {
    assert_int_equal(start(ID, command, LONG_MS), code);
    if (strstr(scene.error.message, words) == NULL) {
        fail_msg("'%s' isn't in: %s", words, scene.error.message);
    }
    assert_int_equal(program_look(scene.data, ID, &scene.report, &scene.error), ERROR_OK);
    assert_int_equal(scene.report.state, PROGRAM_NONE);
}

TEST(test_commands, SCENE) {
    char text[PROGRAM_COMMAND_SIZE + 1];
    write_script("good", "exit 0");
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    assert_refused("", ERROR_INVALID, "'' is no program's name");
    assert_refused("''", ERROR_INVALID, "'' is no program's name");
    assert_refused("../programs/good", ERROR_INVALID, "no slash and no dot in front");
    assert_refused("/bin/true", ERROR_INVALID, "'/bin/true' is no program's name");
    assert_refused(".good", ERROR_INVALID, "'.good' is no program's name");
    assert_refused("good 'open", ERROR_INVALID, "check its quotes");
    assert_refused(text, ERROR_INVALID, "over 1023 characters");
    assert_refused("absent.sh now", ERROR_NOT_FOUND, "there is no /tmp/noctua-program-");
    assert_int_equal(program_check(scene.programs, "good 'a b'", &scene.error), ERROR_OK);
    assert_int_equal(start(ID, "good", 0), ERROR_INVALID);
}

TEST(test_files, SCENE) {
    char path[128];
    write_file("programs/plain", "#!/bin/sh\n", 0644);
    write_file("programs/group", "#!/bin/sh\n", 0775);
    write_file("programs/foreign", "#!/bin/sh\n", 0755);
    (void)snprintf(path, sizeof path, "%s/link", scene.programs);
    assert_int_equal(symlink("/bin/true", path), 0);
    (void)snprintf(path, sizeof path, "%s/folder", scene.programs);
    assert_int_equal(mkdir(path, 0755), 0);
    assert_refused("plain", ERROR_REFUSED, "chmod +x");
    assert_refused("group", ERROR_REFUSED, "others may write");
    assert_refused("link", ERROR_REFUSED, "is a symbolic link");
    assert_refused("folder", ERROR_REFUSED, "is no file");
    if (geteuid() == 0) {
        (void)snprintf(path, sizeof path, "%s/foreign", scene.programs);
        assert_int_equal(chown(path, 12345, 0), 0);
        assert_refused("foreign", ERROR_REFUSED, "belongs to another user");
    }
}

/* Whoever may write above it can put another directory in its place. */
TEST(test_directories, SCENE) {
    write_script("good", "exit 0");
    assert_int_equal(chmod(scene.programs, 01777), 0);
    assert_refused("good", ERROR_REFUSED, "/programs: chmod go-w");
    assert_int_equal(chmod(scene.programs, 0755), 0);
    assert_int_equal(chmod(scene.root, 0770), 0);
    assert_refused("good", ERROR_REFUSED, "others may write");
    assert_int_equal(chmod(scene.root, 0700), 0);
    assert_int_equal(program_check(scene.programs, "good", &scene.error), ERROR_OK);
    assert_int_equal(program_check("/nonexistent", "good", &scene.error), ERROR_NOT_FOUND);
}

TEST(test_ids, SCENE) {
    static const char *const ids[] = {"", "../x", ".x", "a b", "a~b", "a\nb"};
    write_script("good", "exit 0");
    for (size_t i = 0; i < ARRAY_LENGTH(ids); i++) {
        assert_int_equal(start(ids[i], "good", LONG_MS), ERROR_INVALID);
        assert_int_equal(program_look(scene.data, ids[i], &scene.report, &scene.error),
                         ERROR_INVALID);
    }
}

/* A limit on the size of files stands for a disk that takes a part of the record. */
TEST(test_no_room_for_the_result, SCENE) {
    struct rlimit before, small;
    char left[128];
    write_script("good", "exit 0");
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = (struct rlimit){.rlim_cur = 4096, .rlim_max = before.rlim_max};
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    enum error_code code = start(ID, "good", LONG_MS);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(code, ERROR_IO);
    assert_non_null(strstr(scene.error.message, "No space left"));
    (void)snprintf(left, sizeof left, "%s/programs", scene.data);
    assert_int_equal(rmdir(left), 0); /* it is empty */
}

/* "Never started" would be a wrong answer from a disk that isn't mounted. */
TEST(test_no_data, SCENE) {
    assert_int_equal(program_look("/nonexistent", ID, &scene.report, &scene.error), ERROR_IO);
    write_file("data/programs", "a file", 0600);
    assert_int_equal(program_look(scene.data, ID, &scene.report, &scene.error), ERROR_IO);
}
