/* Finds and ranks the processes of a program, through /proc. */
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/text.h"
#include "program_private.h"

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
