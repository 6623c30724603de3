/* Reads and replaces whole files, without leaving copies of secrets in memory. See base/file.h. */
#include "base/file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/saved_text.h"

/* Reads a whole regular file, and refuses any other kind of file. The file may have grown since
 * fstat told its size. To detect that, the function tries to read one byte more than the limit. It
 * doesn't use stdio, whose buffer would keep a copy of a secret. */
static enum error_code read_all(int fd, const char *path, size_t limit_bytes, char **ret_bytes,
                                size_t *ret_size_bytes, struct error *error) {
    struct stat status;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        return error_set(error, ERROR_IO, "can't read %s: it is not a regular file", path);
    }
    if ((uint64_t)status.st_size > limit_bytes) {
        return error_set(error, ERROR_LIMIT, "%s: %jd bytes, at most %zu are read", path,
                         (intmax_t)status.st_size, limit_bytes);
    }
    char *bytes = calloc(1, limit_bytes + 2);
    if (bytes == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
    }
    size_t size_bytes = 0;
    ssize_t got;
    do {
        got = read(fd, bytes + size_bytes, limit_bytes + 1 - size_bytes);
        size_bytes += got > 0 ? (size_t)got : 0;
    } while (got > 0 && size_bytes <= limit_bytes);
    if (got < 0 || size_bytes > limit_bytes) {
        enum error_code code =
            size_bytes > limit_bytes
                ? error_set(error, ERROR_LIMIT, "%s: more than %zu bytes", path, limit_bytes)
                : error_set(error, ERROR_IO, "can't read %s: %s", path, strerror(errno));
        file_forget(bytes, size_bytes);
        return code;
    }
    *ret_bytes = bytes;
    *ret_size_bytes = size_bytes;
    return ERROR_OK;
}

enum error_code file_read(const char *path, size_t limit_bytes, char **ret_bytes,
                          size_t *ret_size_bytes, struct error *error) {
    /* Without O_NONBLOCK, opening a named pipe would wait until somebody writes to it. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) {
        return error_set(error, errno == ENOENT ? ERROR_NOT_FOUND : ERROR_IO, "can't read %s: %s",
                         path, strerror(errno));
    }
    enum error_code code = read_all(fd, path, limit_bytes, ret_bytes, ret_size_bytes, error);
    (void)close(fd);
    return code;
}

enum error_code file_read_text(const char *path, size_t limit_bytes, char **ret_text,
                               size_t *ret_size_bytes, struct error *error) {
    char *text = NULL;
    size_t read_bytes = 0;
    struct text_flaw flaw;
    enum error_code code = file_read(path, limit_bytes, &text, &read_bytes, error);
    if (code != ERROR_OK) {
        return code;
    }
    assert(text != NULL);
    size_t size_bytes = read_bytes;
    if (!saved_text_clean(text, &size_bytes, &flaw)) {
        file_forget(text, read_bytes);
        return error_set(error, ERROR_INVALID, "%s:%" PRIu32 ":%" PRIu32 ": %s", path, flaw.line,
                         flaw.column, flaw.words);
    }
    explicit_bzero(text + size_bytes, read_bytes - size_bytes);
    *ret_text = text;
    *ret_size_bytes = size_bytes;
    return ERROR_OK;
}

void file_forget(char *bytes, size_t size_bytes) {
    if (bytes != NULL) {
        explicit_bzero(bytes, size_bytes);
        free(bytes);
    }
}

enum error_code file_replace(const char *path, const char *bytes, size_t size_bytes,
                             struct error *error) {
    char beside[PATH_MAX];
    if (snprintf(beside, sizeof beside, "%s.new", path) >= (int)sizeof beside) {
        return error_set(error, ERROR_LIMIT, "%.100s: too long a path", path);
    }
    int fd = open(beside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool written = fd >= 0 && write(fd, bytes, size_bytes) == (ssize_t)size_bytes;
    int why = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    if (written && rename(beside, path) == 0) {
        return ERROR_OK;
    }
    why = written ? errno : why;
    (void)unlink(beside);
    return error_set(error, ERROR_IO, "can't write %s: %s", path, strerror(why));
}
