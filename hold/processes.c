/* Reads what /proc says about other processes. */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "hold.h"

#define ANCESTOR_MAX 64

/* Returns false if the file can't be read. */
static bool read_start(pid_t pid, const char *name, char *text, size_t size) {
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    text[fread(text, 1, size - 1, file)] = '\0';
    (void)fclose(file);
    return true;
}

static struct process read_process(pid_t pid) {
    char text[HOLD_TEXT_SIZE];
    /* The line begins with "PID (NAME) STATE PARENT GROUP". */
    char *at = read_start(pid, "stat", text, sizeof text) ? strrchr(text, ')') : NULL;
    struct process process = {.pid = pid};
    if (at != NULL && strlen(at) > strlen(") S ")) {
        process.state = at[2];
        process.parent = (pid_t)strtol(at + strlen(") S "), &at, 10);
        process.group = (pid_t)strtol(at, NULL, 10);
    }
    return process;
}

bool process_runs(pid_t pid) {
    char state = read_process(pid).state;
    return state != 0 && state != 'T' && state != 'Z';
}

/* The /proc of another namespace has other numbers for the processes. */
static bool can_be_read(void) {
    char own[24] = "";
    return readlink("/proc/self", own, sizeof own - 1) > 0 && strtol(own, NULL, 10) == getpid();
}

static bool add_process(struct process_list *list, size_t *room, pid_t pid) {
    if (list->count == *room) {
        *room = 2 * *room + 256;
        struct process *larger = reallocarray(list->each, *room, sizeof *larger);
        if (larger == NULL) {
            return false;
        }
        list->each = larger;
    }
    list->each[list->count++] = read_process(pid);
    return true;
}

bool process_list_all(uint64_t until_ms, struct process_list *ret) {
    DIR *folder = can_be_read() ? opendir("/proc") : NULL;
    if (folder == NULL) {
        return false;
    }
    struct process_list list = {0};
    size_t room = 0;
    bool is_whole = true;
    for (const struct dirent *at; is_whole && (at = readdir(folder)) != NULL;) {
        pid_t pid = (pid_t)strtol(at->d_name, NULL, 10);
        is_whole = pid <= 0 || (now_ms() < until_ms && add_process(&list, &room, pid));
    }
    (void)closedir(folder);
    if (!is_whole) {
        free(list.each);
        return false;
    }
    *ret = list;
    return true;
}

bool process_is_descendant(pid_t pid) {
    for (int i = 0; i < ANCESTOR_MAX && pid > 0 && pid != getpid(); i++) {
        pid = read_process(pid).parent;
    }
    return pid == getpid() && can_be_read();
}

ino_t process_pipe(pid_t pid, int descriptor) {
    static const char prefix[] = "pipe:[";
    char path[64], target[64] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)pid, descriptor);
    bool is_pipe = readlink(path, target, sizeof target - 1) > 0 &&
                   strncmp(target, prefix, strlen(prefix)) == 0;
    return is_pipe ? (ino_t)strtoull(target + strlen(prefix), NULL, 10) : 0;
}

/* A script's process has the script's name, so this looks at the program that runs it. In a
 * container, even root may not read the link of another user's process. */
bool process_is_shell(pid_t pid) {
    static const char *const shells[] = {"ash", "bash", "busybox", "dash",
                                         "ksh", "mksh", "sh",      "zsh"};
    char path[64], program[PATH_MAX] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/exe", (int)pid);
    if (!can_be_read() || (readlink(path, program, sizeof program - 1) <= 0 &&
                           !read_start(pid, "cmdline", program, sizeof program))) {
        return false;
    }
    char *name = strrchr(program, '/') == NULL ? program : strrchr(program, '/') + 1;
    name[strcspn(name, " ")] = '\0'; /* after an upgrade, the link ends with " (deleted)" */
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        if (strcmp(name, shells[i]) == 0) {
            return true;
        }
    }
    return false;
}
