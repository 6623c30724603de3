/* Reads what /proc says about other processes. */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "hold.h"

struct process_state {
    char letter; /* as ps shows it; 0 if the process is gone */
    long parent;
};

static struct process_state read_state(pid_t pid) {
    char text[HOLD_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "/proc/%d/stat", (int)pid);
    FILE *file = fopen(text, "re");
    if (file == NULL) {
        return (struct process_state){0};
    }
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    (void)fclose(file);
    const char *end = strrchr(text, ')'); /* the line begins with "PID (NAME) STATE PARENT" */
    if (end == NULL || strlen(end) <= strlen(") S ")) {
        return (struct process_state){0};
    }
    return (struct process_state){end[2], strtol(end + strlen(") S "), NULL, 10)};
}

bool process_runs(pid_t pid) {
    char letter = read_state(pid).letter;
    return letter != 0 && letter != 'T' && letter != 'Z';
}

/* The /proc of another namespace has other numbers for the processes. */
bool process_can_be_read(void) {
    char own[24] = "";
    return readlink("/proc/self", own, sizeof own - 1) > 0 && strtol(own, NULL, 10) == getpid();
}

bool process_each_child(pid_t parent, void (*visit)(pid_t child, void *context), void *context) {
    DIR *processes = process_can_be_read() ? opendir("/proc") : NULL;
    if (processes == NULL) {
        return false;
    }
    for (const struct dirent *at; (at = readdir(processes)) != NULL;) {
        pid_t pid = (pid_t)strtol(at->d_name, NULL, 10);
        if (pid > 0 && read_state(pid).parent == parent) {
            visit(pid, context);
        }
    }
    (void)closedir(processes);
    return true;
}

/* A script's process has the script's name, so this looks at the program that runs it. */
bool process_is_shell(pid_t pid) {
    static const char *const shells[] = {"ash", "bash", "busybox", "dash",
                                         "ksh", "mksh", "sh",      "zsh"};
    char path[64], program[PATH_MAX] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/exe", (int)pid);
    if (!process_can_be_read() || readlink(path, program, sizeof program - 1) <= 0) {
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
