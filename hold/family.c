/* Starts the command, and ends it with all its descendants. A process may leave the command's
 * group, as the jobs of cron do. But when its parent dies, it becomes a child of this process. */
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
/* A killed process runs no more code, but may need seconds to give a large memory back. */
#define DEATH_WAIT_MS 30000
/* If a process may not be killed, it only gets this long to end by itself. */
#define REFUSED_WAIT_MS 500
#define LOOK_EVERY_US 5000
/* See tell_noted. Together, these two must stay well below the second between SIGKILL and the end
 * of the lease. */
#define STOPS_WITHIN_MS 100
#define TRAP_RUNS_US 200000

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

/* --- SIGTERM --- */

/* Returns false if the process has had its SIGTERM. */
static bool note_told(struct family *family, pid_t pid) {
    for (uint32_t i = 0; i < family->told_count; i++) {
        if (family->told[i] == pid) {
            return false;
        }
    }
    if (family->is_all_told || family->told_count == FAMILY_TOLD_MAX) {
        return false;
    }
    family->told[family->told_count++] = pid;
    return true;
}

void family_signal(struct family *family, int number) {
    if (number == SIGTERM) {
        (void)note_told(family, family->main);
    }
    /* A process that has been collected has given its ID up. */
    siginfo_t info;
    if (waitid(P_PID, (id_t)family->main, &info, WEXITED | WNOHANG | WNOWAIT) != 0) {
        return;
    }
    (void)kill(family->main, number);
    if (number == SIGTERM || number == SIGINT || number == SIGQUIT) {
        (void)kill(-family->main, SIGCONT); /* a stopped command couldn't end */
    }
}

/* A shell runs its trap only when its foreground job has ended, and passes no signal on by itself.
 * So a shell's children need their own SIGTERM. */
static void note_with_jobs(pid_t pid, void *family) {
    if (note_told(family, pid) && process_is_shell(pid)) {
        (void)process_each_child(pid, note_with_jobs, family);
    }
}

static void signal_each(const pid_t *pids, uint32_t count, int number) {
    for (uint32_t i = 0; i < count; i++) {
        (void)kill(pids[i], number);
    }
}

/* Sends SIGTERM to the processes that were noted from `first` on.
 *
 * A script's trap may pass its own SIGTERM on to a job. So if there is a shell, the other processes
 * are stopped for a moment. Two signals that wait for a stopped process merge into one. */
static void tell_noted(const struct family *family, uint32_t first) {
    pid_t jobs[FAMILY_TOLD_MAX];
    uint32_t job_count = 0, count = family->told_count - first;
    for (uint32_t i = first; i < family->told_count; i++) {
        if (!process_is_shell(family->told[i])) {
            jobs[job_count++] = family->told[i];
        }
    }
    bool has_trap_and_jobs = job_count > 0 && job_count < count;
    if (has_trap_and_jobs) {
        signal_each(jobs, job_count, SIGSTOP);
        uint64_t until_ms = now_ms() + STOPS_WITHIN_MS;
        for (uint32_t i = 0; i < job_count; i++) {
            while (process_runs(jobs[i]) && now_ms() < until_ms) {
                (void)usleep(LOOK_EVERY_US);
            }
        }
    }
    signal_each(&family->told[first], count, SIGTERM);
    if (has_trap_and_jobs) {
        (void)usleep(TRAP_RUNS_US);
    }
    signal_each(&family->told[first], count, SIGCONT);
}

void family_stop_worker(struct family *family) {
    uint32_t first = family->told_count;
    if (process_can_be_read()) {
        note_with_jobs(family->main, family);
        tell_noted(family, first);
    } else {
        family_stop_group(family); /* a worker behind a shell would get no signal otherwise */
    }
}

void family_stop_orphans(struct family *family) {
    uint32_t first = family->told_count;
    if (process_each_child(getpid(), note_with_jobs, family)) {
        tell_noted(family, first);
    } else {
        family_stop_group(family);
    }
}

void family_stop_group(struct family *family) {
    if (!family->is_all_told) {
        family->is_all_told = true;
        (void)kill(-family->main, SIGTERM);
    }
}

/* --- SIGKILL --- */

static void kill_child(pid_t pid, void *was_refused) {
    if (kill(pid, SIGKILL) != 0 && errno == EPERM) {
        *(bool *)was_refused = true;
    }
    (void)kill(-pid, SIGKILL);
}

bool family_kill(pid_t main, int *ret_status) {
    uint64_t began_ms = now_ms();
    while (family_reap(main, ret_status)) {
        bool was_refused = kill(-main, SIGKILL) != 0 && errno == EPERM;
        /* Without /proc, a process that has left the group can't be found. */
        bool finds_all =
            process_each_child(getpid(), kill_child, &was_refused) || kill(-main, 0) == 0;
        if (now_ms() - began_ms >= (was_refused || !finds_all ? REFUSED_WAIT_MS : DEATH_WAIT_MS)) {
            return false;
        }
        (void)usleep(LOOK_EVERY_US);
    }
    return true;
}
