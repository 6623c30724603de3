/* Starts the command when enough of the lease is left, and stops it before the lease ends.
 *
 * There are two processes. The first only passes signals on to its child, the keeper, and speaks to
 * systemd. The keeper does the work. If one of the two is killed, the other kills the command. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "hold.h"

#define KILLS_BEFORE_MS 1000 /* before the lease ends */
#define ONCE_WAITS_MS 5000
#define TELLS_AFTER_MS 1500 /* most waits at the start are shorter */
/* In an emergency, the nodes get this long to show that they have a quorum after all. */
#define EMERGENCY_WAITS_MS 3000
#define WARNS_EVERY_MS 60000
#define STILL_RUNS (-1)

struct keeper {
    struct hold_options options;
    sigset_t first_mask;
    struct signals signals;
    pid_t parent, parent_group;
    bool has_run; /* so the options were right, and a corrected spec will make them right again */
    bool is_emergency; /* the command may run without the lease; once false, it stays so */
    uint64_t warned_ms;
};

static bool is_parent_alive(const struct keeper *keeper) {
    return getppid() == keeper->parent;
}

/* Reads what the nodes have said, and ends an emergency when a quorum speaks again. */
static struct lease read_lease(struct keeper *keeper) {
    struct lease lease = nodes_read_lease();
    if (keeper->is_emergency && lease.has_quorum) {
        keeper->is_emergency = false;
        say("the nodes have a quorum, and name %s region as active, so the lease counts. Remove "
            "the variable " HOLD_EMERGENCY_VARIABLE,
            lease.is_elsewhere ? "another" : "this");
    }
    return lease;
}

/* --- waiting for the lease --- */

static bool is_long_enough(const struct keeper *keeper, const struct lease *lease) {
    return lease->until_ms > now_ms() + keeper->options.grace_ms + HOLD_START_MARGIN_MS;
}

/* Returns STILL_RUNS when the command may start, and otherwise the exit status. */
static int await_lease(struct keeper *keeper, struct lease *ret) {
    const struct hold_options *options = &keeper->options;
    char told[HOLD_TEXT_SIZE] = "";
    for (uint64_t began_ms = now_ms(); !keeper->signals.asks_to_end && is_parent_alive(keeper);
         signals_pause(&keeper->signals)) {
        signals_pass_on(&keeper->signals, NULL);
        *ret = read_lease(keeper);
        uint64_t now = now_ms();
        if (ret->is_mistaken && !keeper->has_run) {
            say("%s", ret->trouble);
            return HOLD_EXIT_USAGE;
        }
        if (is_long_enough(keeper, ret)) {
            keeper->is_emergency = false;
            return STILL_RUNS;
        }
        if (keeper->is_emergency && now - began_ms >= EMERGENCY_WAITS_MS) {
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
            systemd_tell_waiting(ret->trouble);
            memcpy(told, ret->trouble, sizeof told);
        }
    }
    return options->is_once ? HOLD_EXIT_NOT_DONE : EXIT_SUCCESS;
}

/* --- running the command --- */

/* One start of the command. */
struct run {
    struct family family;
    int status;       /* of the main process, or STILL_RUNS */
    uint64_t kill_ms; /* set with SIGTERM, and kept even if the lease is renewed after all */
    bool was_stopped; /* by the keeper, because of the lease */
    bool lacks_lease; /* it was started in an emergency */
};

static void warn_of_emergency(struct keeper *keeper) {
    if (keeper->warned_ms == 0 || now_ms() >= keeper->warned_ms + WARNS_EVERY_MS) {
        keeper->warned_ms = now_ms();
        say("WARNING: %.100s runs WITHOUT the lease, because " HOLD_EMERGENCY_VARIABLE
            " names %s. Nothing keeps another region from running it too",
            keeper->options.command[0], keeper->options.region);
    }
}

/* Returns when the command must be gone, if it is time to stop it, and otherwise 0. A command that
 * began in an emergency is stopped even if its region is active, so that it gets its epoch. */
static uint64_t find_deadline_ms(struct keeper *keeper, const struct run *run,
                                 const struct lease *lease) {
    uint64_t grace_end_ms = now_ms() + keeper->options.grace_ms;
    if (run->lacks_lease) {
        return keeper->is_emergency ? 0 : grace_end_ms;
    }
    bool is_ending = lease->until_ms <= grace_end_ms + KILLS_BEFORE_MS;
    return is_ending ? lease->until_ms - KILLS_BEFORE_MS : 0;
}

static void send_sigterm(const struct keeper *keeper, struct run *run) {
    if (keeper->options.audience == HOLD_TO_GROUP) {
        family_stop_group(&run->family);
    } else if (keeper->options.audience == HOLD_TO_SCRIPT && run->status == STILL_RUNS) {
        family_stop_script(&run->family);
    } else {
        family_stop_workers(&run->family, run->kill_ms);
    }
}

static void begin_to_stop_if_due(struct keeper *keeper, struct run *run) {
    struct lease lease = read_lease(keeper);
    if (keeper->options.is_once && is_long_enough(keeper, &lease)) {
        run->lacks_lease = keeper->is_emergency = false; /* nobody would start the job again */
    }
    uint64_t deadline_ms = find_deadline_ms(keeper, run, &lease);
    if (run->status != STILL_RUNS) {
        say("the command has left processes behind: sending them SIGTERM");
        run->kill_ms = deadline_ms != 0 ? deadline_ms : now_ms() + keeper->options.grace_ms;
    } else if (deadline_ms != 0) {
        run->kill_ms = deadline_ms;
        run->was_stopped = true;
        systemd_tell_stopping();
        send_sigterm(keeper, run);
        if (run->lacks_lease) {
            say("the emergency is over: sent SIGTERM");
        } else {
            say("the lease is ending (%s): sent SIGTERM", lease.trouble);
        }
    }
}

/* Returns when all processes have ended, or must be killed. */
static void watch_command(struct keeper *keeper, struct run *run) {
    while (family_reap(run->family.main, &run->status) && is_parent_alive(keeper)) {
        if (run->kill_ms == 0) {
            begin_to_stop_if_due(keeper, run);
        }
        if (run->status != STILL_RUNS) {
            send_sigterm(keeper, run);
        }
        if (run->kill_ms != 0 && now_ms() >= run->kill_ms) {
            return;
        }
        if (run->lacks_lease && keeper->is_emergency) {
            warn_of_emergency(keeper);
        }
        signals_pause(&keeper->signals);
        signals_pass_on(&keeper->signals, &run->family);
        if (run->status == STILL_RUNS) {
            terminal_attend(keeper->parent_group, run->family.main);
        }
    }
}

/* Returns the command's exit status, or STILL_RUNS if it was stopped and may be started again. */
static int run_command(struct keeper *keeper, uint64_t epoch) {
    const struct hold_options *options = &keeper->options;
    struct run run = {.status = STILL_RUNS, .lacks_lease = keeper->is_emergency};
    keeper->has_run = true;
    if (run.lacks_lease) {
        warn_of_emergency(keeper);
    } else {
        say("%s holds the lease in epoch %" PRIu64 ": starting %.100s", options->region, epoch,
            options->command[0]);
    }
    systemd_tell_running();
    pid_t main = run.family.main = family_start(options->command, epoch, &keeper->first_mask);
    if (main < 0) {
        say("can't start a process");
        return EXIT_FAILURE;
    }
    watch_command(keeper, &run);
    bool has_ended = !family_reap(main, &run.status);
    bool is_gone = family_kill(main, &run.status);
    terminal_take_back(keeper->parent_group, main);
    if (!is_gone) {
        /* The end of a container, or of a unit of systemd, ends all of its processes. */
        say("a process of the command survives SIGKILL, and may work without the lease: giving up");
        return EXIT_FAILURE;
    }
    say("the command has ended with status %d%s", run.status,
        has_ended ? "" : "; SIGKILL ended the rest");
    if (run.was_stopped && options->is_once) {
        return HOLD_EXIT_NOT_DONE;
    }
    return !run.was_stopped || keeper->signals.asks_to_end ? run.status : STILL_RUNS;
}

static int keep(struct keeper *keeper) {
    /* In a group of its own, the keeper gets a terminal's signals only once, from its parent. Under
     * another name, it survives `pkill noctua-hold`. */
    if (setpgid(0, 0) != 0 || prctl(PR_SET_NAME, "hold-keeper") != 0 ||
        prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 || !log_start()) {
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
    log_finish();
    return status;
}

/* --- the first process --- */

/* Returns the keeper's exit status. `notifications` is the result of systemd_open. */
static int attend_keeper(pid_t keeper, int signals, int notifications) {
    int status = STILL_RUNS;
    while (family_reap(keeper, &status) && status == STILL_RUNS) {
        struct pollfd inputs[] = {{.fd = signals, .events = POLLIN},
                                  {.fd = notifications, .events = POLLIN}};
        struct signalfd_siginfo info;
        (void)poll(inputs, sizeof inputs / sizeof inputs[0], systemd_relay());
        if (read(signals, &info, sizeof info) == (ssize_t)sizeof info &&
            info.ssi_signo != SIGCHLD) {
            signals_hand_to_keeper(keeper, (int)info.ssi_signo);
        }
    }
    return family_kill(keeper, &status) ? status : EXIT_FAILURE;
}

int main(int argc, char **argv) {
    static struct keeper keeper;
    sigset_t all;
    options_parse(argc, argv, &keeper.options);
    /* A supervisor may have left SIGCHLD ignored, and children would then leave no exit status. */
    (void)signal(SIGCHLD, SIG_DFL);
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &keeper.first_mask);
    keeper.parent = getpid();
    keeper.parent_group = getpgrp();
    keeper.signals.supervisor = getppid();
    keeper.signals.is_in_unit = getenv("INVOCATION_ID") != NULL;
    keeper.is_emergency = keeper.options.is_emergency;
    sockets_claim();
    int notifications = systemd_open();
    int signals = signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK);
    pid_t child = signals >= 0 && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 ? fork() : -1;
    if (child == 0) {
        _exit(keep(&keeper));
    }
    if (child < 0) {
        perror("noctua-hold: can't start");
        return EXIT_FAILURE;
    }
    return attend_keeper(child, signals, notifications);
}
