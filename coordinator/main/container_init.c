/* The init process for containers, which main.c uses if noctuad is process 1 or has `--init`.
 *
 * When a container's first process ends, the kernel kills all others. Two kinds of processes have
 * work left when the daemon ends: the process that sends the alarm `stopped`, and the runners (the
 * processes that run the programs of runbooks). A general init such as tini exits together with the
 * daemon, but this init waits for them. */
#include "main/node.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "program/program.h"

/* How long this init process waits for the remaining processes after the daemon has ended. They may
 * need 10 s: sending an alarm can take that long, and a runbook's program gets that long to exit
 * before it is killed. */
#define LINGER_MS 12000
#define CHECK_EVERY_US 50000

/* Forwards signals to the daemon and reaps orphaned processes, until the daemon ends. Returns the
 * daemon's wait status. */
static int supervise_daemon(pid_t daemon, const sigset_t *signals) {
    for (;;) {
        siginfo_t info;
        int status = 0;
        int number = sigwaitinfo(signals, &info);
        /* Forward the signal to the daemon, unless the kernel sent it, as for Ctrl-C in a terminal.
         * The daemon receives such a signal directly, and a second copy would cut its shutdown
         * short. */
        if (number > 0 && number != SIGCHLD && info.si_code != SI_KERNEL) {
            (void)kill(daemon, number);
        }
        for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (pid == daemon) {
                return status;
            }
        }
    }
}

/* Interrupts the processes that run the programs of runbooks, and waits up to LINGER_MS for all
 * child processes to exit. */
static void wait_for_children(void) {
    uint64_t end_ms = clock_boottime_ms(&clock_system) + LINGER_MS;
    pid_t pid;
    while ((pid = waitpid(-1, NULL, WNOHANG)) >= 0 && clock_boottime_ms(&clock_system) < end_ms) {
        if (pid == 0) {
            /* Some children are still running. Interrupt them again in each iteration, because one
             * may have only just started, and missed the earlier signal. */
            program_interrupt_children();
            (void)usleep(CHECK_EVERY_US);
        }
    }
}

void container_init_fork_daemon(void) {
    sigset_t signals, before;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGCHLD);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGHUP);
    /* If SIGCHLD were ignored, waitpid could not get the daemon's exit status. */
    (void)signal(SIGCHLD, SIG_DFL);
    (void)sigprocmask(SIG_BLOCK, &signals, &before);
    /* Become the parent of orphaned descendants even if this process isn't process 1. */
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid_t daemon = fork();
    if (daemon < 0) {
        (void)fprintf(stderr, "noctuad: can't start the daemon's process: %s\n", strerror(errno));
        exit(EXIT_FAILURE);
    }
    if (daemon == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        (void)sigprocmask(SIG_SETMASK, &before, NULL);
        return;
    }
    int status = supervise_daemon(daemon, &signals);
    wait_for_children();
    exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
}
