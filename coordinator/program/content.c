/* Finds out whether a program would start, without running it. Reads the first bytes of its file
 * (the head), and checks that the interpreter or dynamic loader that they name can be executed. */
#include "program_private.h"

#include <fcntl.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

bool path_is_on_noexec_mount(const char *path) {
    struct statvfs mount;
    return statvfs(path, &mount) == 0 && (mount.f_flag & ST_NOEXEC) != 0;
}

/* Returns how many bytes were read, or -1. */
static ssize_t read_head(const char *path, char bytes[PROGRAM_HEAD_BYTES]) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) {
        return -1;
    }
    ssize_t size_bytes = read(fd, bytes, PROGRAM_HEAD_BYTES);
    (void)close(fd);
    return size_bytes;
}

/* Returns the ELF machine number of this process's own executable, or 0 if it can't be read. */
static uint16_t find_own_machine(void) {
    char bytes[PROGRAM_HEAD_BYTES];
    ssize_t size_bytes = read_head("/proc/self/exe", bytes);
    return head_machine(bytes, size_bytes < 0 ? 0 : (size_t)size_bytes);
}

/* Returns NULL if the file can be executed. Otherwise returns the reason, worded to follow the
 * file's name in a sentence. A relative path is resolved from "/", which is the working directory
 * of a runbook's programs. */
static const char *find_obstacle(const char *name) {
    char path[PATH_MAX];
    struct stat status;
    (void)snprintf(path, sizeof path, "/%s", name);
    if (stat(path, &status) != 0) {
        return errno == EACCES
                   ? "is in a directory that the node's user may not enter"
                   : "is missing, as the node sees it: install it, or correct the first line";
    }
    if (!S_ISREG(status.st_mode)) {
        return "is no file: correct the first line";
    }
    if (faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0) {
        return NULL;
    }
    return path_is_on_noexec_mount(path) ? "is on a mount with noexec: install it elsewhere"
                                         : "may not be executed by the node's user: chmod +x";
}

static bool is_in_path(const char *name, const char *search_path) {
    for (const char *folder = search_path;; folder++) {
        char path[PATH_MAX - 1];
        size_t length = strcspn(folder, ":");
        (void)snprintf(path, sizeof path, "%.*s/%s", (int)length, folder, name);
        if (find_obstacle(path) == NULL) {
            return true;
        }
        folder += length;
        if (*folder == '\0') {
            return false;
        }
    }
}

static enum error_code check_interpreter(const char *name, struct error *error) {
    const char *obstacle = name[0] == '\0' ? NULL : find_obstacle(name);
    return obstacle == NULL
               ? ERROR_OK
               : error_set(error, ERROR_UNSUPPORTED, "its interpreter %.100s %s", name, obstacle);
}

static enum error_code check_env_command(const struct program_head *head, struct error *error) {
    const char *name = head->env_command;
    if (name[0] == '\0' || strchr(name, '/') != NULL) {
        return check_interpreter(name, error);
    }
    const char *search_path = head->search_path[0] != '\0' ? head->search_path : getenv("PATH");
    search_path = search_path != NULL ? search_path : PROGRAM_DEFAULT_PATH;
    return is_in_path(name, search_path)
               ? ERROR_OK
               : error_set(error, ERROR_UNSUPPORTED,
                           "env finds no executable %.40s: install it, or write its whole path in "
                           "the first line. PATH is %.120s",
                           name, search_path);
}

enum error_code content_check(const char *path, struct error *error) {
    char bytes[PROGRAM_HEAD_BYTES];
    struct program_head head;
    ssize_t size_bytes = read_head(path, bytes);
    if (size_bytes < 0) {
        return ERROR_OK; /* a compiled program can be executed even if it can't be read */
    }
    const char *fault = head_read(bytes, (size_t)size_bytes, find_own_machine(), &head);
    if (fault != NULL) {
        return error_set(error, ERROR_UNSUPPORTED, "%s", fault);
    }
    if (head.loader[0] != '\0' && find_obstacle(head.loader) != NULL) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "its loader %.100s is missing: install a build for this system's C "
                         "library, or a static one",
                         head.loader);
    }
    enum error_code code = check_interpreter(head.interpreter, error);
    return code == ERROR_OK ? check_env_command(&head, error) : code;
}
