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
#define SIBLING_MAX 16 /* with more looks, a script with many children would delay SIGKILL */
/* See tell. */
#define STOPS_WITHIN_MS 100
#define TRAP_RUNS_US 200000

pid_t family_start(char **command, uint64_t epoch, const sigset_t *mask) {
    /* setenv isn't safe beside the threads' name lookups. */
    char variable[sizeof EPOCH_NAME + 20];
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    char **variables = calloc(count + 2 + SOCKETS_VARIABLE_MAX, sizeof *variables);
    if (variables == NULL) {
        return -1;
    }
    (void)snprintf(variable, sizeof variable, EPOCH_NAME "%" PRIu64, epoch);
    variables[0] = variable;
    size_t used = 1;
    for (size_t from = 0; from < count; from++) {
        if (strncmp(environ[from], EPOCH_NAME, strlen(EPOCH_NAME)) != 0) {
            variables[used++] = environ[from];
        }
    }
    pid_t parent = getpid(), child = fork();
    if (child == 0) {
        sockets_pass_on(&variables[used]);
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

static bool is_told(const struct family *family, pid_t pid) {
    for (uint32_t i = 0; i < family->told_count; i++) {
        if (family->told[i] == pid) {
            return true;
        }
    }
    return family->is_all_told;
}

void family_signal(struct family *family, int number) {
    if (number == SIGTERM && !family->has_passed_sigterm) {
        family->has_passed_sigterm = true;
        if (is_told(family, family->main)) {
            return;
        }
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

/* The processes that are about to get SIGTERM. */
struct audience {
    struct listener {
        pid_t pid;
        bool is_shell;
        bool may_be_stopped; /* a shell with job control would take a stop for the job's end */
    } each[FAMILY_TOLD_MAX];
    uint32_t count;
};

/* In `worker | tee log`, the worker would die of SIGPIPE without its reader. The reader ends by
 * itself after the worker. */
static bool reads_from_sibling(const struct process_list *all, const struct process *reader) {
    ino_t input = process_pipe(reader->pid, STDIN_FILENO);
    for (size_t i = 0, looks = 0; input != 0 && i < all->count && looks < SIBLING_MAX; i++) {
        const struct process *other = &all->each[i];
        if (other->parent != reader->parent || other == reader) {
            continue;
        }
        looks++;
        if (process_pipe(other->pid, STDOUT_FILENO) == input ||
            process_pipe(other->pid, STDERR_FILENO) == input) {
            return true;
        }
    }
    return false;
}

/* Adds the children that aren't told yet. A shell runs its trap only when its foreground job has
 * ended, and passes no signal on by itself. So a shell's children need their own SIGTERM. */
static void add_children(struct family *family, const struct process_list *all,
                         const struct process *parent, struct audience *audience) {
    for (size_t i = 0; i < all->count; i++) {
        const struct process *child = &all->each[i];
        if (child->parent != parent->pid || is_told(family, child->pid) ||
            family->told_count == FAMILY_TOLD_MAX || reads_from_sibling(all, child)) {
            continue;
        }
        bool is_shell = process_is_shell(child->pid);
        family->told[family->told_count++] = child->pid;
        if (child->pid != family->main || !family->has_passed_sigterm) {
            audience->each[audience->count++] =
                (struct listener){child->pid, is_shell, !is_shell && child->group == parent->group};
        }
        if (is_shell) {
            add_children(family, all, child, audience);
        }
    }
}

static void signal_all(const struct audience *audience, int number) {
    for (uint32_t i = 0; i < audience->count; i++) {
        (void)kill(audience->each[i].pid, number);
    }
}

/* Returns whether there was a process to stop. */
static bool stop_jobs(const struct audience *audience) {
    uint64_t until_ms = now_ms() + STOPS_WITHIN_MS;
    bool has_job = false;
    for (uint32_t i = 0; i < audience->count; i++) {
        const struct listener *job = &audience->each[i];
        if (job->may_be_stopped && kill(job->pid, SIGSTOP) == 0) {
            has_job = true;
            while (now_ms() < until_ms && process_runs(job->pid)) {
                (void)usleep(LOOK_EVERY_US);
            }
        }
    }
    return has_job;
}

/* A script's trap may pass its own SIGTERM on to a job. So the jobs are stopped for a moment, if
 * there is time for that. Two signals that wait for a stopped process merge into one. */
static void tell(const struct audience *audience, uint64_t kill_ms) {
    bool has_time = now_ms() + STOPS_WITHIN_MS + TRAP_RUNS_US / 1000 < kill_ms;
    bool has_shell = false;
    for (uint32_t i = 0; i < audience->count; i++) {
        has_shell = has_shell || audience->each[i].is_shell;
    }
    bool has_stopped = has_shell && has_time && stop_jobs(audience);
    signal_all(audience, SIGTERM);
    if (has_stopped) {
        (void)usleep(TRAP_RUNS_US);
    }
    signal_all(audience, SIGCONT);
}

void family_stop_workers(struct family *family, uint64_t kill_ms) {
    struct process_list all;
    if (!process_list_all(kill_ms, &all)) {
        family_stop_group(family); /* a worker behind a shell would get no signal otherwise */
        return;
    }
    struct audience audience = {0};
    add_children(family, &all, &(struct process){.pid = getpid()}, &audience);
    free(all.each);
    tell(&audience, kill_ms);
}

void family_stop_script(struct family *family) {
    if (!is_told(family, family->main) && !family->has_passed_sigterm) {
        family_signal(family, SIGTERM);
    }
    family->told[family->told_count++] = family->main;
}

void family_stop_group(struct family *family) {
    if (!family->is_all_told) {
        family->is_all_told = true;
        (void)kill(-family->main, SIGTERM);
    }
}

/* --- SIGKILL --- */

/* Returns false if /proc can't tell which processes those are. */
static bool kill_children(bool *was_refused) {
    struct process_list all;
    if (!process_list_all(UINT64_MAX, &all)) {
        return false;
    }
    for (size_t i = 0; i < all.count; i++) {
        if (all.each[i].parent == getpid()) {
            *was_refused |= kill(all.each[i].pid, SIGKILL) != 0 && errno == EPERM;
            (void)kill(-all.each[i].pid, SIGKILL);
        }
    }
    free(all.each);
    return true;
}

bool family_kill(pid_t main, int *ret_status) {
    uint64_t began_ms = now_ms();
    while (family_reap(main, ret_status)) {
        bool was_refused = kill(-main, SIGKILL) != 0 && errno == EPERM;
        /* Without /proc, a process that has left the group can't be found. */
        bool finds_all = kill_children(&was_refused) || kill(-main, 0) == 0;
        if (now_ms() - began_ms >= (was_refused || !finds_all ? REFUSED_WAIT_MS : DEATH_WAIT_MS)) {
            return false;
        }
        (void)usleep(LOOK_EVERY_US);
    }
    return true;
}
