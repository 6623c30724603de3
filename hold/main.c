/* Starts the command when enough of the lease is left, and stops it before the lease ends.
 *
 * There are two processes. The first only passes signals on to its child, the keeper, which does
 * the work. If one of the two is killed, the other kills the command. */
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "hold.h"

#define KILLS_BEFORE_MS 1000 /* before the lease ends */
#define ONCE_WAITS_MS 5000
#define TELLS_AFTER_MS 1500 /* most waits at the start are shorter */
#define STILL_RUNS (-1)

struct keeper {
    struct hold_options options;
    sigset_t signals, first_mask;
    pid_t parent;
    bool is_to_end; /* a signal has asked for that */
    bool has_run;   /* so the options were right, and a corrected spec will make them right again */
};

/* --- the log: a thread writes it, because standard error may block --- */

static int log_pipe[2];

__attribute__((format(printf, 1, 2))) static void say(const char *format, ...) {
    char text[2 * HOLD_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)dprintf(log_pipe[1], "noctua-hold: %s\n", text);
}

static void *write_log(void *unused) {
    char bytes[4096];
    for (ssize_t count; (count = read(log_pipe[0], bytes, sizeof bytes)) > 0;) {
        (void)!write(STDERR_FILENO, bytes, (size_t)count);
    }
    return unused;
}

/* --- the keeper --- */

/* Waits for a moment, and returns a signal that the command should get, or 0. */
static int pause_briefly(struct keeper *keeper) {
    int number = sigtimedwait(&keeper->signals, NULL, &(struct timespec){.tv_nsec = 50000000});
    keeper->is_to_end |= number == SIGTERM || number == SIGINT || number == SIGQUIT;
    return number <= 0 || number == SIGCHLD || number == SIGPIPE ? 0 : number;
}

/* Returns STILL_RUNS when the command may start, and otherwise the exit status. */
static int await_lease(struct keeper *keeper, struct lease *ret) {
    const struct hold_options *options = &keeper->options;
    char told[HOLD_TEXT_SIZE] = "";
    for (uint64_t began_ms = now_ms(); !keeper->is_to_end && getppid() == keeper->parent;
         (void)pause_briefly(keeper)) {
        *ret = nodes_read_lease();
        uint64_t now = now_ms();
        if (ret->is_mistaken && !keeper->has_run) {
            say("%s", ret->trouble);
            return HOLD_EXIT_USAGE;
        }
        if (ret->until_ms > now + options->grace_ms + HOLD_START_MARGIN_MS) {
            return STILL_RUNS;
        }
        if (options->is_once && now - began_ms >= ONCE_WAITS_MS) {
            say("the job doesn't run: %s",
                ret->is_elsewhere ? "another region is active" : ret->trouble);
            return ret->is_elsewhere ? EXIT_SUCCESS : HOLD_EXIT_NOT_DONE;
        }
        if (!options->is_once && now - began_ms >= TELLS_AFTER_MS &&
            strcmp(told, ret->trouble) != 0) {
            say("%s waits for the lease of %s (%s)", options->region, options->service,
                ret->trouble);
            memcpy(told, ret->trouble, sizeof told);
        }
    }
    return options->is_once ? HOLD_EXIT_NOT_DONE : EXIT_SUCCESS;
}

/* Returns the command's exit status, or STILL_RUNS if it was stopped and may be started again. */
static int run_command(struct keeper *keeper, uint64_t epoch) {
    const struct hold_options *options = &keeper->options;
    int status = STILL_RUNS;
    uint64_t kill_ms = 0; /* set with SIGTERM, and kept even if the lease is renewed after all */
    bool was_stopped = false;
    keeper->has_run = true;
    say("%s holds the lease in epoch %" PRIu64 ": starting %.100s", options->region, epoch,
        options->command[0]);
    pid_t main = family_start(options->command, epoch, &keeper->first_mask);
    if (main < 0) {
        say("can't start a process");
        return EXIT_FAILURE;
    }
    while (family_reap(main, &status) && getppid() == keeper->parent &&
           (kill_ms == 0 || now_ms() < kill_ms)) {
        struct lease lease = nodes_read_lease();
        uint64_t grace_end_ms = now_ms() + options->grace_ms;
        bool is_ending = lease.until_ms <= grace_end_ms + KILLS_BEFORE_MS;
        /* Processes that the command leaves behind get the grace too. */
        if (kill_ms == 0 && (is_ending || status != STILL_RUNS)) {
            kill_ms = is_ending ? lease.until_ms - KILLS_BEFORE_MS : grace_end_ms;
            was_stopped = status == STILL_RUNS;
            (void)kill(-main, SIGTERM);
            if (was_stopped) {
                say("the lease is ending (%s): sent SIGTERM", lease.trouble);
            }
            continue;
        }
        int number = pause_briefly(keeper);
        if (number != 0 && status == STILL_RUNS) {
            (void)kill(main, number);
            /* Reading the terminal may have stopped the command. */
            (void)kill(-main, keeper->is_to_end ? SIGCONT : 0);
        }
    }
    bool has_ended = !family_reap(main, &status);
    if (!family_kill(main, &status)) {
        /* The end of a container, or of a unit of systemd, ends all of its processes. */
        say("a process of the command survives SIGKILL, and may work without the lease: giving up");
        return EXIT_FAILURE;
    }
    say("the command has ended with status %d%s", status,
        has_ended ? "" : "; SIGKILL ended the rest");
    if (was_stopped && options->is_once) {
        return HOLD_EXIT_NOT_DONE;
    }
    return !was_stopped || keeper->is_to_end ? status : STILL_RUNS;
}

static int keep(struct keeper *keeper) {
    pthread_t writer;
    /* In a group of its own, the keeper gets a terminal's signals only once, from its parent. Under
     * another name, it survives `pkill noctua-hold`. */
    if (setpgid(0, 0) != 0 || prctl(PR_SET_NAME, "hold-keeper") != 0 ||
        prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 || pipe2(log_pipe, O_CLOEXEC) != 0 ||
        fcntl(log_pipe[1], F_SETFL, O_NONBLOCK) != 0 ||
        pthread_create(&writer, NULL, write_log, NULL) != 0) {
        perror("noctua-hold: can't start");
        return EXIT_FAILURE;
    }
    nodes_start(&keeper->options);
    int status = STILL_RUNS;
    while (status == STILL_RUNS) {
        struct lease lease = {0};
        status = await_lease(keeper, &lease);
        status = status != STILL_RUNS ? status : run_command(keeper, lease.epoch);
    }
    (void)close(log_pipe[1]);
    (void)pthread_timedjoin_np(writer, NULL, &(struct timespec){.tv_sec = time(NULL) + 2});
    return status;
}

int main(int argc, char **argv) {
    static struct keeper keeper;
    options_parse(argc, argv, &keeper.options);
    /* A supervisor may have left SIGCHLD ignored, and children would then leave no exit status. */
    (void)signal(SIGCHLD, SIG_DFL);
    (void)sigfillset(&keeper.signals);
    (void)sigprocmask(SIG_BLOCK, &keeper.signals, &keeper.first_mask);
    keeper.parent = getpid();
    pid_t child = prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 ? fork() : -1;
    if (child == 0) {
        _exit(keep(&keeper));
    }
    if (child < 0) {
        perror("noctua-hold: can't start");
        return EXIT_FAILURE;
    }
    int status = STILL_RUNS;
    while (family_reap(child, &status) && status == STILL_RUNS) {
        int number = sigwaitinfo(&keeper.signals, NULL);
        if (number > 0 && number != SIGCHLD) {
            (void)kill(child, number);
        }
    }
    return family_kill(child, &status) ? status : EXIT_FAILURE;
}
