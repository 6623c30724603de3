/* For LD_PRELOAD: stops a process after its n-th step on the disk, so that a test can crash it at
 * exactly that point (Stopper in disks.py).
 *
 * A step is a call that has changed what a crash leaves behind: a sync, a finished write of the
 * kernel's asynchronous I/O (libraft appends with RWF_DSYNC), or a call that makes, renames,
 * shortens or removes a file. STOPPER names a folder with two files:
 *
 *   armed   has the lines N, FOLDER, ONLY and IGNORED: stop after step N below FOLDER. A step
 *           counts if it matches the regular expression ONLY, and not IGNORED. Without this file,
 *           nothing is counted.
 *   steps   gets the line "PID CALL PATH" for each step. All processes of a node share it. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <regex.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define WORD_SIZE 1024
#define LINE "%1023[^\n] "

/* The C library's own function. ISO C has no conversion from dlsym's result. */
#define REAL(function) (__extension__(typeof(&(function))) dlsym(RTLD_NEXT, #function))

static FILE *open_control(const char *name, const char *mode) {
    char path[PATH_MAX];
    const char *folder = getenv("STOPPER");
    return folder != NULL && snprintf(path, sizeof path, "%s/%s", folder, name) > 0
               ? fopen(path, mode)
               : NULL;
}

static bool matches(const char *pattern, const char *text) {
    regex_t compiled;
    if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0) {
        abort();
    }
    bool is_match = regexec(&compiled, text, 0, NULL, 0) == 0;
    regfree(&compiled);
    return is_match;
}

/* The lock is held during the stop, so the node's other processes wait at their next step. */
static void count_step(const char *step, long last) {
    FILE *steps = open_control("steps", "a+e");
    if (steps == NULL || flock(fileno(steps), LOCK_EX) != 0) {
        abort();
    }
    long number = 1;
    for (int character; (character = getc(steps)) != EOF;) {
        number += character == '\n';
    }
    (void)fprintf(steps, "%ld %s\n", (long)getpid(), step);
    (void)fflush(steps);
    if (number == last) {
        (void)raise(SIGSTOP);
    }
    (void)flock(fileno(steps), LOCK_UN); /* a child that was forked meanwhile shares the lock */
    (void)fclose(steps);
}

/* `path` is NULL if the call names no file. */
static void note_step(const char *call, const char *path) {
    char last[WORD_SIZE], folder[WORD_SIZE], only[WORD_SIZE], ignored[WORD_SIZE];
    char step[2 * WORD_SIZE];
    int saved_errno = errno;
    FILE *armed = open_control("armed", "re");
    if (armed != NULL && fscanf(armed, LINE LINE LINE LINE, last, folder, only, ignored) == 4 &&
        (path == NULL || strncmp(path, folder, strlen(folder)) == 0)) {
        (void)snprintf(step, sizeof step, "%s .%s", call, path ? path + strlen(folder) : "");
        if (matches(only, step) && !matches(ignored, step)) {
            count_step(step, strtol(last, NULL, 10));
        }
    }
    if (armed != NULL) {
        (void)fclose(armed);
    }
    errno = saved_errno;
}

static int after_path(int result, const char *call, const char *path) {
    if (result == 0) {
        note_step(call, path);
    }
    return result;
}

static int after_fd(int result, const char *call, int fd) {
    char path[64], target[WORD_SIZE] = "";
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return result == 0 && readlink(path, target, sizeof target - 1) > 0
               ? after_path(0, call, target)
               : result;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved */
int fsync(int fd) {
    return after_fd(REAL(fsync)(fd), "fsync", fd);
}

int fdatasync(int fd) {
    return after_fd(REAL(fdatasync)(fd), "fdatasync", fd);
}

int ftruncate64(int fd, off64_t size) {
    return after_fd(REAL(ftruncate64)(fd, size), "ftruncate", fd);
}

int mkdir(const char *path, mode_t mode) {
    return after_path(REAL(mkdir)(path, mode), "mkdir", path);
}

int renameat2(int from_folder, const char *from, int to_folder, const char *to, unsigned flags) {
    return after_path(REAL(renameat2)(from_folder, from, to_folder, to, flags), "rename", to);
}

int rename(const char *from, const char *to) {
    return after_path(REAL(rename)(from, to), "rename", to);
}

int link(const char *from, const char *to) {
    return after_path(REAL(link)(from, to), "link", to);
}

int linkat(int from_folder, const char *from, int to_folder, const char *to, int flags) {
    return after_path(REAL(linkat)(from_folder, from, to_folder, to, flags), "link", to);
}

int unlink(const char *path) {
    return after_path(REAL(unlink)(path), "unlink", path);
}

int remove(const char *path) {
    return after_path(REAL(remove)(path), "unlink", path);
}

/* A node gives the runner of a program only some of its variables. This adds ours. */
int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *files,
                const posix_spawnattr_t *attributes, char *const arguments[],
                char *const environment[]) {
    char *all[WORD_SIZE] = {NULL};
    size_t count = 0;
    for (; environment[count] != NULL && count < WORD_SIZE / 2; count++) {
        all[count] = environment[count];
    }
    for (char **variable = environ; *variable != NULL; variable++) {
        if (strstr(*variable, "LD_PRELOAD=") == *variable ||
            strstr(*variable, "STOPPER=") == *variable) {
            all[count++] = *variable;
        }
    }
    return REAL(posix_spawn)(pid, path, files, attributes, arguments, all);
}

/* The C library has no function for io_getevents, so libraft calls it by number. */
long syscall(long number, ...) {
    long words[6];
    va_list arguments;
    va_start(arguments, number);
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        words[i] = va_arg(arguments, long);
    }
    va_end(arguments);
    long result = REAL(syscall)(number, words[0], words[1], words[2], words[3], words[4], words[5]);
    if (number == SYS_io_getevents && result > 0) {
        note_step("append", NULL);
    }
    return result;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
