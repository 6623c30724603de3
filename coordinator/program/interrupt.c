/* Finds runners by /proc and not by their records: the disk may be why the daemon has ended. */
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "program/program.h"
#include "program_private.h"

/* /proc/PID/stat begins "PID (NAME) STATE PARENT". */
static bool is_own_runner(pid_t pid) {
    char path[32], expected[48], stat[96] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/stat", pid);
    size_t length = (size_t)snprintf(expected, sizeof expected, "%d (" RUNNER_NAME ") ", pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!read(fd, stat, sizeof stat - 1);
        (void)close(fd);
    }
    return strncmp(stat, expected, length) == 0 && strtol(stat + length + 1, NULL, 10) == getpid();
}

void program_interrupt_children(void) {
    DIR *processes = opendir("/proc");
    if (processes == NULL) {
        return;
    }
    for (struct dirent *entry = readdir(processes); entry != NULL; entry = readdir(processes)) {
        uint64_t pid = 0;
        if (text_to_u64(entry->d_name, 1, INT32_MAX, &pid) && is_own_runner((pid_t)pid)) {
            (void)kill((pid_t)pid, RUNNER_INTERRUPT_SIGNAL);
        }
    }
    (void)closedir(processes);
}
