/* Whoever started it may be gone: it goes on, is never started again, and anybody can look. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "program_private.h"
#include "scene.h"

#define COUNT_STARTS "echo started >>$0.starts\n"
#define UNTIL_ALLOWED "while ! test -e $0.go; do sleep 0.02; done\n"

/* Another process, as noctuad: it ends by kill -9 as soon as program_start returns. Returns what
 * that returned. */
static enum error_code start_and_die(const char *id, const char *command) {
    int ends[2];
    enum error_code code = ERROR_INTERNAL;
    assert_int_equal(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0) {
        code = start(id, command, LONG_MS);
        (void)!write(ends[1], &code, sizeof code);
        (void)raise(SIGKILL);
    }
    assert_true(pid > 0);
    assert_int_equal(close(ends[1]), 0);
    assert_int_equal(read(ends[0], &code, sizeof code), sizeof code);
    assert_int_equal(close(ends[0]), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    return code;
}

static void wait_for_output(const char *words) {
    for (int i = 0; i < 3000 && strstr(scene.report.output, words) == NULL; i++) {
        assert_int_equal(program_look(scene.data, ID, &scene.report, &scene.error), ERROR_OK);
        assert_int_equal(scene.report.state, PROGRAM_RUNNING);
        usleep(10000);
    }
    assert_non_null(strstr(scene.report.output, words));
}

static void assert_started_once(void) {
    char starts[64];
    read_file("programs/script.starts", starts, sizeof starts);
    assert_string_equal(starts, "started\n");
}

TEST(test_the_starter_is_killed, SCENE) {
    char line[32];
    write_script("script", COUNT_STARTS "echo step 1; echo step 2\n" UNTIL_ALLOWED "echo step 3");
    assert_int_equal(start_and_die(ID, "script"), ERROR_OK);
    wait_for_output("step 2");
    assert_string_equal(program_last_line(&scene.report, line, sizeof line), "step 2");
    assert_int_equal(start(ID, "script", LONG_MS), ERROR_EXISTS);
    write_file("programs/script.go", "", 0600);
    wait_for_end(ID);
    assert_true(program_succeeded(&scene.report));
    assert_string_equal(scene.report.output, "step 1\nstep 2\nstep 3\n");
    assert_int_equal(start(ID, "script", LONG_MS), ERROR_EXISTS);
    assert_started_once();
}

TEST(test_many_start_it_at_once, SCENE) {
    enum { STARTERS = 8 };
    pid_t starters[STARTERS];
    int started = 0;
    write_script("script", COUNT_STARTS);
    for (int i = 0; i < STARTERS; i++) {
        starters[i] = fork();
        if (starters[i] == 0) {
            _exit(start(ID, "script", LONG_MS));
        }
        assert_true(starters[i] > 0);
    }
    for (int i = 0; i < STARTERS; i++) {
        int status = 0;
        assert_int_equal(waitpid(starters[i], &status, 0), starters[i]);
        assert_true(WEXITSTATUS(status) == ERROR_OK || WEXITSTATUS(status) == ERROR_EXISTS);
        started += WEXITSTATUS(status) == ERROR_OK;
    }
    assert_int_equal(started, 1);
    wait_for_end(ID);
    assert_true(program_succeeded(&scene.report));
    assert_started_once();
}

/* The mark is there, and nobody holds it: as after a crash before the start, or a reboot. */
TEST(test_marked_and_not_begun, SCENE) {
    char text[PROGRAM_WORDS_SIZE];
    int fd = -1;
    write_script("script", COUNT_STARTS);
    assert_int_equal(record_create(scene.data, ID, &fd, &scene.error), ERROR_OK);
    assert_int_equal(program_look(scene.data, ID, &scene.report, &scene.error), ERROR_OK);
    assert_int_equal(scene.report.state, PROGRAM_RUNNING);
    assert_int_equal(close(fd), 0);
    assert_int_equal(program_look(scene.data, ID, &scene.report, &scene.error), ERROR_OK);
    assert_int_equal(scene.report.state, PROGRAM_UNKNOWN);
    assert_non_null(strstr(program_describe(&scene.report, text), "nobody knows"));
    assert_int_equal(start(ID, "script", LONG_MS), ERROR_EXISTS);
    assert_int_equal(program_stop(scene.data, ID, &scene.error), ERROR_NOT_FOUND);
}

/* With status 1 read as 0, a runbook would go on after a step that has failed. */
TEST(test_a_damaged_record_has_no_result, SCENE) {
    const struct record failed = {.report = {.state = PROGRAM_ENDED, .number = 1}};
    char text[256] = "";
    int fd = -1;
    assert_int_equal(record_create(scene.data, ID, &fd, &scene.error), ERROR_OK);
    assert_true(record_write(fd, &failed));
    assert_true(pread(fd, text, sizeof text - 1, 0) > 0);
    assert_int_equal(pwrite(fd, "0", 1, strstr(text, "\"number\": 1") + 10 - text), 1);
    assert_int_equal(close(fd), 0);
    assert_int_equal(program_look(scene.data, ID, &scene.report, &scene.error), ERROR_OK);
    assert_int_equal(scene.report.state, PROGRAM_UNKNOWN);
}

static pid_t runner_of(const char *id) {
    struct record record = {.runner = 0};
    int fd = -1;
    assert_int_equal(record_open(scene.data, id, &fd, &scene.error), ERROR_OK);
    assert_true(record_read(fd, &record));
    assert_int_equal(close(fd), 0);
    assert_true(record.runner > 1);
    return record.runner;
}

TEST(test_the_runner_is_killed, SCENE) {
    char line[32];
    write_script("script", "echo working; echo $$ >$0.pid; exec sleep 1000");
    assert_int_equal(start(ID, "script", LONG_MS), ERROR_OK);
    wait_for_output("working");
    wait_for_line("programs/script.pid", line, sizeof line);
    assert_int_equal(kill(runner_of(ID), SIGKILL), 0);
    wait_for_end(ID);
    assert_int_equal(scene.report.state, PROGRAM_UNKNOWN);
    assert_string_equal(scene.report.output, "working\n");
    assert_true(scene.report.begin_ms > 0);
    assert_gone((pid_t)strtol(line, NULL, 10)); /* or it would run on without a timeout */
}

TEST(test_stop, SCENE) {
    char text[PROGRAM_WORDS_SIZE];
    assert_int_equal(program_stop(scene.data, ID, &scene.error), ERROR_NOT_FOUND);
    write_script("script",
                 "trap 'echo bye; exit 0' TERM; echo ready\nwhile :; do sleep 0.02; done");
    assert_int_equal(start(ID, "script", LONG_MS), ERROR_OK);
    wait_for_output("ready");
    assert_int_equal(program_stop(scene.data, ID, &scene.error), ERROR_OK);
    wait_for_end(ID);
    assert_string_equal(program_describe(&scene.report, text), "was stopped");
    assert_non_null(strstr(scene.report.output, "bye\n"));
    assert_false(program_succeeded(&scene.report));
    assert_int_equal(program_stop(scene.data, ID, &scene.error), ERROR_NOT_FOUND);
}

/* What a power cut can leave of a result: half of it. */
TEST(test_half_a_result, SCENE) {
    char path[192];
    run("echo hello", LONG_MS);
    assert_true(program_succeeded(&scene.report));
    (void)snprintf(path, sizeof path, "%s/programs/nocturnal~3.r7~2", scene.data);
    assert_int_equal(truncate(path, 100), 0);
    wait_for_end(ID);
    assert_int_equal(scene.report.state, PROGRAM_UNKNOWN);
    assert_int_equal(start(ID, "script", LONG_MS), ERROR_EXISTS);
}

TEST(test_old_results, SCENE) {
    enum { COUNT = 1004, HELD = 1 };
    const time_t now = time(NULL), day = 24 * 60 * 60;
    char path[192];
    int held = -1;
    assert_int_equal(record_create(scene.data, "old/1", &held, &scene.error), ERROR_OK);
    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(path, sizeof path, "data/programs/old~%d", i);
        if (i != HELD) {
            write_file(path, "", 0600);
        }
        (void)snprintf(path, sizeof path, "%s/data/programs/old~%d", scene.root, i);
        /* 0 to 2 are the oldest; 3 is beyond the number, and not so old. */
        time_t written = i < 3 ? now - 8 * day : i == 3 ? now - 6 * day : now;
        const struct timespec times[] = {{.tv_sec = written}, {.tv_sec = written}};
        assert_int_equal(utimensat(-1, path, times, 0), 0);
    }
    record_clean(scene.data);
    static const bool is_kept[] = {false, true, false, true, true};
    for (int i = 0; i < (int)ARRAY_LENGTH(is_kept); i++) {
        (void)snprintf(path, sizeof path, "%s/data/programs/old~%d", scene.root, i);
        assert_int_equal(access(path, F_OK) == 0, is_kept[i]);
    }
    assert_int_equal(close(held), 0);
    record_clean(scene.data);
    (void)snprintf(path, sizeof path, "%s/data/programs/old~1", scene.root);
    assert_int_equal(access(path, F_OK), -1);
}
