/* The runner: a process beside noctuad that starts one program as its child, enforces the timeout
 * and records the result. The runner starts with descriptors 0 to 2 on /dev/null, its record as
 * descriptor 3, no other descriptors, and the program's environment. */
#include "program_private.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"

enum {
    CHUNK_BYTES = 65536,  /* what a pipe holds */
    GRACE_MAX_MS = 10000, /* between SIGTERM and SIGKILL; no longer than the timeout was */
    /* How long to wait after SIGKILL for a process that hangs in the kernel. */
    GIVE_UP_MS = 10000,
    SAVE_EVERY_MS = 500, /* how often the output is saved */
    LOOK_EVERY_MS = 50,
    LONGEST_WAIT_MS = 60000,
};

struct runner {
    const char *data, *id;
    int signals, output; /* output is -1 once nobody writes there any more */
    pid_t program;       /* leads a process group of its own */
    struct record record;
    struct output *printed;
    bool has_left;  /* the program has exited; processes that it started may remain */
    bool is_judged; /* record.report.end is set, and won't change */
    bool is_ending; /* SIGTERM was sent to all processes of the session */
    bool is_unsaved;
    uint64_t timeout_ms, deadline_ms, kill_ms, saved_ms;
};

static void record_first_ending(struct runner *r, enum program_end end, int32_t number) {
    if (!r->is_judged) {
        r->record.report.end = end;
        r->record.report.number = number;
        r->is_judged = true;
    }
}

/* --- output --- */

/* False: there is nothing at the moment. */
static bool read_output(struct runner *r) {
    static char chunk[CHUNK_BYTES];
    ssize_t got = r->output < 0 ? -1 : read(r->output, chunk, sizeof chunk);
    if (got > 0) {
        output_add(r->printed, chunk, (size_t)got);
        r->is_unsaved = true;
    } else if (r->output >= 0 && (got == 0 || (errno != EAGAIN && errno != EINTR))) {
        (void)close(r->output);
        r->output = -1;
    }
    return got > 0;
}

static void save(struct runner *r) {
    output_save(r->printed);
    output_tail(r->printed, r->record.report.output);
    (void)record_write(RUNNER_RECORD_FD, &r->record);
    r->is_unsaved = false;
    r->saved_ms = clock_boottime_ms(&clock_system);
}

/* --- the program --- */

[[noreturn]] static void become_program(char **arguments, int output, int failure) {
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)setpgid(0, 0);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* if the runner died, nobody would end the program */
    processes_offer_to_oom_killer(getpid());
    if (chdir("/") == 0 && dup2(output, STDOUT_FILENO) >= 0 && dup2(output, STDERR_FILENO) >= 0) {
        (void)execv(arguments[0], arguments);
    }
    int why = errno;
    (void)!write(failure, &why, sizeof why);
    _exit(EXIT_FAILURE);
}

/* Returns 0 or errno. */
static int start_program(struct runner *r, char **arguments) {
    int output[2], failed[2], failure = 0;
    if (pipe2(output, O_CLOEXEC) != 0 || pipe2(failed, O_CLOEXEC) != 0) {
        return errno;
    }
    r->program = fork();
    if (r->program == 0) {
        become_program(arguments, output[1], failed[1]);
    }
    failure = r->program < 0 ? errno : 0;
    (void)close(output[1]);
    (void)close(failed[1]);
    if (r->program > 0) {
        while (read(failed[0], &failure, sizeof failure) < 0 && errno == EINTR) {
        }
    }
    (void)close(failed[0]);
    r->output = output[0];
    (void)fcntl(r->output, F_SETFL, O_NONBLOCK);
    return failure;
}

static void end_all(struct runner *r, uint64_t now_ms) {
    if (!r->is_ending) {
        r->is_ending = true;
        r->kill_ms = now_ms + (r->timeout_ms < GRACE_MAX_MS ? r->timeout_ms : GRACE_MAX_MS);
        (void)processes_signal_session(getpid(), SIGTERM);
    }
}

/* Orphans of the program are children of this process, too (PR_SET_CHILD_SUBREAPER). */
static void reap(struct runner *r) {
    int status = 0;
    for (pid_t pid = waitpid(-1, &status, WNOHANG); pid > 0; pid = waitpid(-1, &status, WNOHANG)) {
        if (pid == r->program) {
            r->has_left = true;
            record_first_ending(r, WIFSIGNALED(status) ? PROGRAM_KILLED : PROGRAM_EXITED,
                                WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
        }
    }
}

static void read_signals(struct runner *r, uint64_t now_ms) {
    struct signalfd_siginfo signal_info;
    while (read(r->signals, &signal_info, sizeof signal_info) == (ssize_t)sizeof signal_info) {
        if (signal_info.ssi_signo != SIGCHLD) {
            bool is_interrupted = signal_info.ssi_signo == RUNNER_INTERRUPT_SIGNAL;
            record_first_ending(r, is_interrupted ? PROGRAM_INTERRUPTED : PROGRAM_STOPPED, 0);
            end_all(r, now_ms);
        }
    }
    reap(r);
}

static bool is_over(const struct runner *r, uint64_t now_ms) {
    return (r->has_left && !processes_signal_session(getpid(), 0)) ||
           (r->is_ending && now_ms >= r->kill_ms + GIVE_UP_MS);
}

static int time_to_wait_ms(const struct runner *r, uint64_t now_ms) {
    uint64_t until_ms = r->is_ending ? now_ms + LOOK_EVERY_MS : r->deadline_ms;
    if (r->is_unsaved && r->saved_ms + SAVE_EVERY_MS < until_ms) {
        until_ms = r->saved_ms + SAVE_EVERY_MS;
    }
    uint64_t wait_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    return (int)(wait_ms < LONGEST_WAIT_MS ? wait_ms : LONGEST_WAIT_MS);
}

static void watch(struct runner *r) {
    uint64_t now_ms = clock_boottime_ms(&clock_system);
    while (!is_over(r, now_ms)) {
        struct pollfd events[] = {{.fd = r->signals, .events = POLLIN},
                                  {.fd = r->output, .events = POLLIN}};
        (void)poll(events, ARRAY_LENGTH(events), time_to_wait_ms(r, now_ms));
        now_ms = clock_boottime_ms(&clock_system);
        (void)read_output(r);
        if (events[0].revents != 0) {
            read_signals(r, now_ms);
        }
        if (now_ms >= r->deadline_ms && !r->has_left) {
            record_first_ending(r, PROGRAM_TIMED_OUT, 0);
            end_all(r, now_ms);
        }
        if (r->has_left) {
            end_all(r, now_ms); /* ends the processes that the program has left behind */
        }
        if (r->is_ending && now_ms >= r->kill_ms) {
            (void)processes_signal_session(getpid(), SIGKILL);
        }
        if (r->is_unsaved && now_ms >= r->saved_ms + SAVE_EVERY_MS) {
            save(r);
        }
    }
    /* Read what is left in the pipe, but only twice: a process that has left the session may go on
     * writing for ever. */
    for (int i = 0; i < 2 && read_output(r); i++) {
    }
}

/* --- the whole --- */

bool program_is_runner(char *const *argv) {
    return argv[0] != NULL && text_equal(argv[0], RUNNER_NAME);
}

static int open_signals(void) {
    sigset_t wanted;
    (void)sigemptyset(&wanted);
    (void)sigaddset(&wanted, SIGCHLD);
    (void)sigaddset(&wanted, SIGTERM);
    (void)sigaddset(&wanted, SIGINT);
    (void)sigaddset(&wanted, SIGHUP);
    (void)sigaddset(&wanted, RUNNER_INTERRUPT_SIGNAL);
    return sigprocmask(SIG_BLOCK, &wanted, NULL) == 0
               ? signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK)
               : -1;
}

static int run(struct runner *r, char **arguments) {
    int failure = 0;
    r->signals = open_signals();
    if (r->signals < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 ||
        fcntl(RUNNER_RECORD_FD, F_SETFD, FD_CLOEXEC) != 0 ||
        !record_write(RUNNER_RECORD_FD, &r->record) || !record_sync(RUNNER_RECORD_FD, r->data)) {
        return errno; /* without a synced record, the program must not start */
    }
    output_open(r->printed, r->data, r->id);
    /* A slow disk may have delayed the runner until the program was stopped or has timed out. The
     * program doesn't start then. */
    uint64_t now_ms = clock_boottime_ms(&clock_system);
    read_signals(r, now_ms);
    if (now_ms >= r->deadline_ms) {
        record_first_ending(r, PROGRAM_TIMED_OUT, 0);
    }
    failure = r->is_judged ? 0 : start_program(r, arguments);
    if (failure == 0 && r->program > 0) {
        watch(r);
    }
    return failure;
}

int program_run(int argc, char **argv) {
    static struct output printed;
    static struct runner r = {.output = -1, .printed = &printed};
    if (argc <= RUNNER_PROGRAM ||
        !text_to_u64(argv[RUNNER_TIMEOUT_MS], 1, PROGRAM_TIMEOUT_MAX_MS, &r.timeout_ms)) {
        return EXIT_FAILURE;
    }
    (void)prctl(PR_SET_NAME, RUNNER_NAME); /* so that `killall noctuad` spares the runner */
    r.data = argv[RUNNER_DATA];
    r.id = argv[RUNNER_ID];
    printed.fd = -1;
    r.saved_ms = clock_boottime_ms(&clock_system);
    r.deadline_ms = r.saved_ms + r.timeout_ms;
    r.record.runner = getpid();
    r.record.report.begin_ms = clock_wall_ms(&clock_system);
    int failure = run(&r, &argv[RUNNER_PROGRAM]);
    if (failure != 0) {
        record_first_ending(&r, PROGRAM_NO_START, failure);
    }
    r.record.report.state = PROGRAM_ENDED;
    r.record.report.end_ms = clock_wall_ms(&clock_system);
    save(&r);
    (void)record_sync(RUNNER_RECORD_FD, r.data);
    (void)close(RUNNER_RECORD_FD); /* releases the lock, so that others see the result */
    record_clean(r.data);
    return EXIT_SUCCESS;
}

/* --- ending all runners, from a container's init --- */

/* /proc/PID/stat begins "PID (NAME) STATE PARENT". */
static bool is_runner_of(pid_t pid, pid_t parent) {
    char path[32], expected[48], stat[96] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/stat", pid);
    size_t length = (size_t)snprintf(expected, sizeof expected, "%d (" RUNNER_NAME ") ", pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!read(fd, stat, sizeof stat - 1);
        (void)close(fd);
    }
    return strncmp(stat, expected, length) == 0 && strtol(stat + length + 1, NULL, 10) == parent;
}

/* Finds the runners in /proc and not by their records, because a failed disk may be the reason why
 * the daemon has ended. */
void program_interrupt_children(void) {
    (void)processes_signal(is_runner_of, getpid(), RUNNER_INTERRUPT_SIGNAL);
}
