/* What a named secret stands for: as a person saved it, or refused with the cause, never its text.
 */
#include "config/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/text.h"

#define ROOM 24

static char directory[] = "/tmp/noctua-secret-XXXXXX";
static char path[64];

static int set_up(void **state) {
    (void)state;
    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof path, "%s/key", directory);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    (void)unlink(path);
    return rmdir(directory);
}

static void save(const char *text, size_t length) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, length, file), length);
    assert_int_equal(fclose(file), 0);
}

static const struct {
    const char *saved;
    size_t length;
    enum error_code code;
    const char *shown; /* the secret, or words of the message */
} rows[] = {
#define ROW(saved, code, shown) {saved, sizeof(saved) - 1, code, shown}
    ROW("hunter2", ERROR_OK, "hunter2"),
    ROW("hunter2\n", ERROR_OK, "hunter2"),
    ROW("\xef\xbb\xbfhunter2\r\n\r\n", ERROR_OK, "hunter2"),
    ROW("\n \thunter2 \t\n", ERROR_OK, "hunter2"),
    ROW("\xe2\x80\x8b\xc2\xa0hunter2\xc2\xa0 \xe2\x80\x8b\n", ERROR_OK, "hunter2"), /* pasted */
    ROW("a\xc2\xa0 b", ERROR_OK, "a\xc2\xa0 b"),
    ROW("\xc2\xa0", ERROR_INVALID, "is empty"),
    ROW("correct horse", ERROR_OK, "correct horse"),
    ROW("a23456789012345678901234"
        "\n",
        ERROR_LIMIT, "too long: 24 bytes, at most 23"),
    ROW("a2345678901234567890123\n", ERROR_OK, "a2345678901234567890123"),
    ROW("", ERROR_INVALID, "is empty"),
    ROW(" \n", ERROR_INVALID, "is empty"),
    ROW("hunter2\nhunter3\n", ERROR_INVALID, "several lines"),
    ROW("hunter2\r", ERROR_OK, "hunter2"),
    ROW("hunter2\rhunter3", ERROR_INVALID, "several lines"),
    ROW("hunter\xe2\x80\x8b-2", ERROR_INVALID, "has a zero-width space (U+200B): it can't be seen"),
    ROW("\xff\xfeh", ERROR_INVALID, "not UTF-8"),
    ROW("hunter2\x01", ERROR_INVALID, "a control character"),
};

static void check(size_t row, const char *reference) {
    char to[ROOM] = "before";
    struct error error = {0};
    enum error_code code = secret_read(reference, directory, to, sizeof to, &error);
    bool good = code == rows[row].code &&
                (code == ERROR_OK ? text_equal(to, rows[row].shown)
                                  : to[0] == '\0' && strstr(error.message, rows[row].shown) &&
                                        strstr(error.message, "hunter") == NULL);
    if (!good) {
        fail_msg("row %zu, %s: %d, '%s', %s", row, reference, (int)code, to, error.message);
    }
}

TEST(test_files_and_variables) {
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        save(rows[i].saved, rows[i].length);
        check(i, "file:key");
        assert_int_equal(setenv("NOCTUA_TEST_SECRET", rows[i].saved, 1), 0);
        check(i, "env:NOCTUA_TEST_SECRET");
    }
}

TEST(test_missing) {
    char to[ROOM];
    struct error error;
    assert_int_equal(secret_read("file:other", directory, to, sizeof to, &error), ERROR_NOT_FOUND);
    assert_non_null(strstr(error.message, "/other"));
    assert_int_equal(secret_read("env:NOCTUA_TEST_NONE", directory, to, sizeof to, &error),
                     ERROR_NOT_FOUND);
    assert_string_equal(error.message, "NOCTUA_TEST_NONE is not in the environment");
    assert_int_equal(secret_read("hunter2", directory, to, sizeof to, &error), ERROR_INVALID);
    assert_null(strstr(error.message, "hunter2"));
    assert_int_equal(secret_read("file:/etc/key", directory, to, sizeof to, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "NAME is letters, digits"));
}

int main(void) {
    return test_run_all(set_up, tear_down);
}
