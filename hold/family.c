/* Starts the command, and ends it with all its descendants. A process may leave the command's
 * group, as the jobs of cron do. But when its parent dies, it becomes a child of this process. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "hold.h"

#define EPOCH_NAME "NOCTUA_EPOCH="

pid_t family_start(char **command, uint64_t epoch, const sigset_t *mask) {
    /* setenv isn't safe beside the threads' name lookups. */
    char variable[sizeof EPOCH_NAME + 20];
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    char **variables = calloc(count + 2, sizeof *variables);
    if (variables == NULL) {
        return -1;
    }
    (void)snprintf(variable, sizeof variable, EPOCH_NAME "%" PRIu64, epoch);
    variables[0] = variable;
    for (size_t from = 0, to = 1; from < count; from++) {
        if (strncmp(environ[from], EPOCH_NAME, strlen(EPOCH_NAME)) != 0) {
            variables[to++] = environ[from];
        }
    }
    pid_t parent = getpid(), child = fork();
    if (child == 0) {
        if (setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
            sigprocmask(SIG_SETMASK, mask, NULL) == 0) {
            (void)execvpe(command[0], command, variables);
        }
        int status = errno == ENOENT ? 127 : 126; /* as a shell's */
        (void)dprintf(STDERR_FILENO, "noctua-hold: can't run %s: %s\n", command[0],
                      strerrordesc_np(errno));
        _exit(status);
    }
    if (child > 0) {
        (void)setpgid(child, child); /* so that the group exists, whichever process runs first */
    }
    free(variables);
    return child;
}

bool family_reap(pid_t main, int *ret_status) {
    int status = 0;
    pid_t ended;
    while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
        if (ended == main) {
            *ret_status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        }
    }
    return ended == 0;
}

/* Returns the parent of the process with this name in /proc, or 0. */
static long find_parent(const char *name) {
    char text[HOLD_TEXT_SIZE] = "";
    (void)snprintf(text, sizeof text, "/proc/%.20s/stat", name);
    FILE *file = fopen(text, "re");
    if (file == NULL) {
        return 0;
    }
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    (void)fclose(file);
    const char *end = strrchr(text, ')'); /* the line begins with "PID (NAME) STATE PARENT" */
    return end != NULL && strlen(end) > strlen(") S ") ? strtol(end + strlen(") S "), NULL, 10) : 0;
}

static void kill_children(void) {
    /* The /proc of another namespace has other numbers for the processes. */
    char own[24] = "";
    bool is_ours =
        readlink("/proc/self", own, sizeof own - 1) > 0 && strtol(own, NULL, 10) == getpid();
    DIR *processes = is_ours ? opendir("/proc") : NULL;
    for (const struct dirent *at; processes != NULL && (at = readdir(processes)) != NULL;) {
        pid_t pid = (pid_t)strtol(at->d_name, NULL, 10);
        if (pid > 0 && find_parent(at->d_name) == getpid()) {
            (void)kill(pid, SIGKILL);
            (void)kill(-pid, SIGKILL);
        }
    }
    if (processes != NULL) {
        (void)closedir(processes);
    }
}

bool family_kill(pid_t main, int *ret_status) {
    for (uint32_t tries = 0; tries < 100 && family_reap(main, ret_status); tries++) {
        (void)kill(-main, SIGKILL);
        kill_children();
        (void)usleep(5000);
    }
    return !family_reap(main, ret_status);
}
