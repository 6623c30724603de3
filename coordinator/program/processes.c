/* Finds and ranks the processes of a program, through /proc. */
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "program_private.h"

#define FAMILY_MAX 16 /* processes of one program that are looked at */

bool processes_signal(bool (*is_meant)(pid_t pid, pid_t relative), pid_t relative,
                      int signal_number) {
    DIR *processes = opendir("/proc");
    bool is_anybody = false;
    if (processes == NULL) {
        return false;
    }
    for (struct dirent *entry = readdir(processes); entry != NULL; entry = readdir(processes)) {
        uint64_t pid = 0;
        if (text_to_u64(entry->d_name, 1, INT32_MAX, &pid) && is_meant((pid_t)pid, relative)) {
            (void)kill((pid_t)pid, signal_number);
            is_anybody = true;
        }
    }
    (void)closedir(processes);
    return is_anybody;
}

static bool is_in_session(pid_t pid, pid_t session) {
    return pid != getpid() && getsid(pid) == session;
}

bool processes_signal_session(pid_t session, int signal_number) {
    return processes_signal(is_in_session, session, signal_number);
}

void processes_offer_to_oom_killer(pid_t pid) {
    char path[48];
    (void)snprintf(path, sizeof path, "/proc/%d/oom_score_adj", pid);
    int fd = open(pid == getpid() ? "/proc/self/oom_score_adj" : path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!write(fd, "500", 3);
        (void)close(fd);
    }
}

/* Reads a file about the main thread of a process. The text is empty if that fails. */
static void read_about(pid_t pid, const char *name, char *text, size_t size) {
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/%s", pid, pid, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? 0 : read(fd, text, size - 1);
    text[got > 0 ? got : 0] = '\0';
    if (fd >= 0) {
        (void)close(fd);
    }
}

bool processes_want_processor(pid_t pid) {
    pid_t family[FAMILY_MAX] = {pid};
    size_t count = 1;
    for (size_t i = 0; i < count; i++) {
        char text[256];
        read_about(family[i], "stat", text, sizeof text); /* "4711 (python3) R 4710 ..." */
        const char *name_end = strrchr(text, ')');
        if (name_end != NULL && text_starts_with(name_end, ") R")) {
            return true;
        }
        read_about(family[i], "children", text, sizeof text);
        char *rest = text;
        for (long child; count < FAMILY_MAX && (child = strtol(rest, &rest, 10)) > 0;) {
            family[count++] = (pid_t)child;
        }
    }
    return false;
}
