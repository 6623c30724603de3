/* A daemon's log when the reader of standard error stops. Each test logs in a process of its own.
 */
#include "base_test.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"

enum { LINE_COUNT = 40000, HANGS_AFTER_S = 20 }; /* more than the queue and the kernel hold */

/* Logs LINE_COUNT lines into `output`, writes how many were dropped to `told`, and ends when the
 * other end of `told` is closed. */
static pid_t start_logger(int output, int told[2]) {
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, told), 0);
    (void)fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid > 0) {
        (void)close(output);
        (void)close(told[1]);
        return pid;
    }
    (void)close(told[0]);
    (void)alarm(HANGS_AFTER_S);
    (void)dup2(output, STDERR_FILENO);
    log_never_block();
    for (uint64_t i = 0; i < LINE_COUNT; i++) {
        LOG_EVENT(NODE_STARTED, LOG_U64("number", i));
    }
    uint64_t dropped = log_dropped_count();
    bool is_told = write(told[1], &dropped, sizeof dropped) == sizeof dropped &&
                   read(told[1], &dropped, 1) == 0;
    exit(is_told ? EXIT_SUCCESS : EXIT_FAILURE);
}

static uint64_t read_dropped(int told) {
    uint64_t dropped = 0;
    assert_int_equal(read(told, &dropped, sizeof dropped), sizeof dropped);
    return dropped;
}

static void assert_ends_well(pid_t pid, int told) {
    int status = -1;
    (void)close(told);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

/* Every line arrives whole and in order, or is counted in a line of its own. */
static void assert_all_are_accounted_for(int ends[2]) {
    int told[2];
    pid_t pid = start_logger(ends[1], told);
    uint64_t dropped = read_dropped(told[0]);
    assert_in_range(dropped, 1, LINE_COUNT - 1);
    FILE *input = fdopen(ends[0], "r");
    char line[256];
    uint64_t arrived = 0;
    uint64_t counted = 0;
    uint64_t next = 0;
    while (arrived + counted < LINE_COUNT) {
        assert_non_null(fgets(line, sizeof line, input));
        assert_true(text_starts_with(line, "time="));
        uint64_t number = strtoull(strrchr(line, '=') + 1, NULL, 10);
        if (strstr(line, "event=log_lines_dropped count=") != NULL) {
            counted += number;
        } else {
            assert_true(number >= next);
            next = number + 1;
            arrived++;
        }
    }
    assert_int_equal(counted, dropped);
    assert_ends_well(pid, told[0]);
    (void)fclose(input);
}

TEST(test_a_pipe_that_is_read_late) {
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_all_are_accounted_for(ends);
}

/* As the journal's. */
TEST(test_a_socket_that_does_not_block) {
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_int_equal(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
    assert_all_are_accounted_for(ends);
}

TEST(test_the_process_ends_though_nobody_reads) {
    int ends[2];
    int told[2];
    assert_int_equal(pipe(ends), 0);
    pid_t pid = start_logger(ends[1], told);
    assert_true(read_dropped(told[0]) > 0);
    assert_ends_well(pid, told[0]);
    (void)close(ends[0]);
}

TEST(test_a_file_has_all_lines_up_to_an_error_when_the_process_is_killed) {
    FILE *file = tmpfile();
    (void)fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        (void)dup2(fileno(file), STDERR_FILENO);
        log_never_block();
        for (uint64_t i = 0; i < 100; i++) {
            LOG_EVENT(NODE_STARTED, LOG_U64("number", i));
        }
        LOG_EVENT(TARGET_FOREIGN, LOG_U64("number", 100));
        (void)raise(SIGKILL);
    }
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    char line[256];
    uint64_t count = 0;
    while (fgets(line, sizeof line, file) != NULL) {
        assert_int_equal(strtoull(strrchr(line, '=') + 1, NULL, 10), count++);
    }
    assert_int_equal(count, 101);
    (void)fclose(file);
}
