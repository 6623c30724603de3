/* credential_process: what it prints, and how it is kept within its bounds. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/text.h"
#include "credentials/local.h"
#include "../../support/refuse_call.h"
#include "stub_server.h"

#define LONG_MS 20000
#define PRINT_KEYS "echo '{\"Version\": 1, \"AccessKeyId\": \"A\", \"SecretAccessKey\": \"S\"}'"

static struct {
    uv_loop_t loop;
    bool done, inside;
    struct error error;
    struct aws_keys keys;
} test;

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    return uv_loop_init(&test.loop);
}

static int tear_down(void **state) {
    (void)state;
    return uv_loop_close(&test.loop); /* nothing is left open */
}

static void on_result(void *context, const struct credential_result *result) {
    (void)context;
    assert_false(test.inside);
    assert_false(test.done);
    test.done = true;
    test.error = result->error == NULL ? (struct error){.code = ERROR_OK} : *result->error;
    if (result->error == NULL) {
        test.keys = result->credential->keys;
    }
}

static struct credential_program *start(const char *command, uint32_t timeout_ms) {
    test.done = false;
    test.inside = true;
    struct credential_program *process =
        credential_process_start(&test.loop, command, timeout_ms, on_result, NULL);
    test.inside = false;
    return process;
}

static void run(const char *script, uint32_t timeout_ms) {
    char quoted[1024], *to = quoted, command[1100];
    for (const char *from = script; *from != '\0'; from++) {
        if (*from == '"' || *from == '\\') {
            *to++ = '\\';
        }
        *to++ = *from;
    }
    *to = '\0';
    (void)snprintf(command, sizeof command, "/bin/sh -c \"%s\"", quoted);
    (void)start(command, timeout_ms);
    run_until(&test.loop, &test.done);
    uv_run(&test.loop, UV_RUN_DEFAULT);
}

static void assert_fails(const char *script, enum error_code code, const char *words) {
    run(script, LONG_MS);
    assert_int_equal(test.error.code, code);
    assert_non_null(strstr(test.error.message, "credential_process /bin/sh"));
    assert_non_null(strstr(test.error.message, words));
}

TEST(test_keys, set_up, tear_down) {
    run(PRINT_KEYS, LONG_MS);
    assert_int_equal(test.error.code, ERROR_OK);
    assert_string_equal(test.keys.access_key_id, "A");
    run("cat; " PRINT_KEYS "; exec >&-; yes | head -c 100000 >&2", LONG_MS);
    assert_int_equal(test.error.code, ERROR_OK);
}

TEST(test_failures, set_up, tear_down) {
    assert_fails(PRINT_KEYS "; echo no token >&2; exit 3", ERROR_UNAVAILABLE,
                 "it ended with status 3: no token");
    assert_fails("printf '\\r\\n%300s\\nError: expired\\nmore\\n' '' >&2; exit 255",
                 ERROR_UNAVAILABLE, "it ended with status 255: Error: expired");
    assert_fails("kill -9 $$", ERROR_UNAVAILABLE, "it ended with signal 9");
    assert_fails("echo hello", ERROR_PROTOCOL, "no JSON object");
    assert_fails("yes", ERROR_LIMIT, "it printed too much");
}

TEST(test_no_command, set_up, tear_down) {
    static const struct {
        const char *command, *words;
    } table[] = {
        {"/nonexistent/x --y", "credential_process /nonexistent/x: it can't be started: no such"},
        {"PIN=1234 x", "credential_process PIN: it can't be started"},
        {"'open", "check its quotes"},
        {"  ", "no command"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        (void)start(table[i].command, LONG_MS);
        run_until(&test.loop, &test.done);
        assert_non_null(strstr(test.error.message, table[i].words));
        uv_run(&test.loop, UV_RUN_DEFAULT);
    }
}

static pid_t read_pid(const char *path) {
    char text[32] = "";
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_non_null(fgets(text, sizeof text, file));
    assert_int_equal(fclose(file), 0);
    return (pid_t)strtol(text, NULL, 10);
}

static bool is_running(pid_t pid) {
    char path[64], text[512] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        return false;
    }
    size_t size = fread(text, 1, sizeof text - 1, file);
    (void)fclose(file);
    return size > 0 && strstr(text, ") Z ") == NULL; /* nobody may reap orphans here */
}

/* With what it started in the background, too. */
TEST(test_it_takes_too_long, set_up, tear_down) {
    char path[] = "/tmp/driver-pid-XXXXXX", script[128];
    int file = mkstemp(path);
    assert_true(file >= 0);
    close(file);
    (void)snprintf(script, sizeof script, "sleep 1000 & echo $! > %s; wait", path);
    run(script, 1000);
    assert_int_equal(test.error.code, ERROR_TIMEOUT);
    pid_t pid = read_pid(path);
    for (int i = 0; i < 1000 && is_running(pid); i++) {
        usleep(10000);
    }
    assert_false(is_running(pid));
    assert_int_equal(unlink(path), 0);
}

TEST(test_no_descriptor_is_inherited, set_up, tear_down) {
    int low = open("/dev/null", O_RDONLY); /* as a library would that knows no O_CLOEXEC */
    int high = fcntl(low, F_DUPFD, 200);
    assert_true(low > STDERR_FILENO && high >= 200);
    char script[256];
    (void)snprintf(script, sizeof script,
                   "test ! -e /proc/$$/fd/%d && test ! -e /proc/$$/fd/%d && " PRINT_KEYS, low,
                   high);
    run(script, LONG_MS);
    assert_int_equal(test.error.code, ERROR_OK);
    assert_int_equal(close(low) | close(high), 0);
}

/* As Linux 5.10 answers. The filter stays for the rest of the process. */
TEST(test_without_close_range, set_up, tear_down) {
    assert_true(refuse_system_call(SYS_close_range, EINVAL));
    test_no_descriptor_is_inherited(state);
}

TEST(test_stop, set_up, tear_down) {
    struct credential_program *process = start("sleep 1000", LONG_MS);
    credential_program_stop(process);
    run_until(&test.loop, &test.done);
    assert_int_equal(test.error.code, ERROR_CANCELLED);
    process = start("/nonexistent/x", LONG_MS);
    credential_program_stop(process);
    run_until(&test.loop, &test.done);
    assert_int_equal(test.error.code, ERROR_UNAVAILABLE);
    uv_run(&test.loop, UV_RUN_DEFAULT);
}
