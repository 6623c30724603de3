/* Splits a command into words, and checks the program that it names. Whoever can write a program
 * controls what the node does. So only root and the node's user may be able to write the file, or
 * any directory in which it could be replaced. */
#include "program_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shell_words.h"
#include "base/text.h"

static enum error_code refuse_writers(const char *path, const struct stat *status,
                                      struct error *error) {
    if (status->st_uid != 0 && status->st_uid != geteuid()) {
        return error_set(error, ERROR_REFUSED,
                         "%.150s belongs to another user than root and the node's: chown it", path);
    }
    if ((status->st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        return error_set(error, ERROR_REFUSED, "others may write %.100s: chmod go-w %.100s", path,
                         path);
    }
    return ERROR_OK;
}

/* Checks the directory of programs and all its parents. Others may write in a parent with the
 * sticky bit, such as /tmp, because they can't rename other users' files there. */
static enum error_code check_directories(const char *programs, struct error *error) {
    char path[PATH_MAX];
    struct stat status;
    bool is_above = false;
    if (realpath(programs, path) == NULL || stat(path, &status) != 0) {
        return error_set(error, errno == ENOENT ? ERROR_NOT_FOUND : ERROR_REFUSED,
                         "the directory of programs can't be used: %.150s: %s", programs,
                         strerror(errno));
    }
    for (;;) {
        enum error_code code = is_above && (status.st_mode & S_ISVTX) != 0
                                   ? ERROR_OK
                                   : refuse_writers(path, &status, error);
        if (code != ERROR_OK || text_equal(path, "/")) {
            return code;
        }
        char *slash = strrchr(path, '/');
        slash[slash == path ? 1 : 0] = '\0';
        is_above = true;
        if (stat(path, &status) != 0) {
            return error_set(error, ERROR_REFUSED, "can't look at %.150s: %s", path,
                             strerror(errno));
        }
    }
}

static enum error_code check_file(const char *path, struct error *error) {
    struct stat status;
    if (lstat(path, &status) != 0) {
        return errno == ENOENT ? error_set(error, ERROR_NOT_FOUND, "there is no %.200s", path)
                               : error_set(error, ERROR_REFUSED, "can't look at %.150s: %s", path,
                                           strerror(errno));
    }
    if (!S_ISREG(status.st_mode)) {
        return error_set(error, ERROR_REFUSED, "%.150s is %s: put the program itself there", path,
                         S_ISLNK(status.st_mode) ? "a symbolic link" : "no file");
    }
    enum error_code code = refuse_writers(path, &status, error);
    if (code == ERROR_OK && faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) != 0) {
        return error_set(error, ERROR_REFUSED, "the node's user may not execute %.100s: %s", path,
                         path_is_on_noexec_mount(path)
                             ? "it is on a mount with noexec; name another directory in `programs`"
                             : "chmod +x");
    }
    return code;
}

enum error_code command_read(const char *programs, const char *text, struct command *ret,
                             struct error *error) {
    size_t count = 0;
    memset(ret->words, 0, sizeof ret->words);
    if (!TEXT_COPY(ret->text, text)) {
        return error_set(error, ERROR_INVALID, "'%.100s' has over %d characters", text,
                         PROGRAM_COMMAND_SIZE - 1);
    }
    if (!shell_words_split(ret->text, ret->words, PROGRAM_WORD_MAX, &count)) {
        return error_set(error, ERROR_INVALID,
                         "'%.100s' can't be split into at most %d words: check its quotes", text,
                         PROGRAM_WORD_MAX);
    }
    const char *name = count == 0 ? "" : ret->words[0];
    if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') != NULL) {
        return error_set(error, ERROR_INVALID,
                         "'%.80s' is no program's name: it has no slash and no dot in front, and "
                         "the program is in %.80s",
                         name, programs);
    }
    int length = snprintf(ret->path, sizeof ret->path, "%s/%s", programs, name);
    if (length < 0 || (size_t)length >= sizeof ret->path) {
        return error_set(error, ERROR_LIMIT, "%.100s: too long a path", programs);
    }
    enum error_code code = check_directories(programs, error);
    return code == ERROR_OK ? check_file(ret->path, error) : code;
}

enum error_code program_check(const char *programs, const char *command, struct error *error) {
    struct command found;
    enum error_code code = command_read(programs, command, &found, error);
    return code == ERROR_OK ? content_check(found.path, error) : code;
}
