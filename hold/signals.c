/* Passes a supervisor's signals on to the command, each once.
 *
 * By default, systemd signals every process of a unit, so the command has the signal already. The
 * keeper knows that when the supervisor signals the keeper too. That signal may come just after the
 * one that the first process hands on, so the keeper keeps each signal for a moment. */
#include <time.h>
#include <unistd.h>

#include "hold.h"

#define PAUSE_NS 50000000
#define KEEP_MS 100
/* An ordinary signal would merge with the same signal from the supervisor. */
#define HANDED_ON SIGRTMAX

void signals_hand_to_keeper(pid_t keeper, int number) {
    if (sigqueue(keeper, HANDED_ON, (union sigval){.sival_int = number}) != 0) {
        (void)kill(keeper, number); /* this user's queue of signals is full */
    }
}

/* A wrapper may stand between systemd and noctua-hold. A shell, or a sender outside the container
 * (pid 0), has probably just found both processes by their name. */
static bool signals_whole_unit(const struct signals *signals, pid_t sender) {
    bool is_systemd = sender == 1 && signals->is_in_unit;
    return sender > 0 && (is_systemd || sender == signals->supervisor) && !process_is_shell(sender);
}

void signals_pause(struct signals *signals) {
    sigset_t all;
    siginfo_t info;
    (void)sigfillset(&all);
    int number = sigtimedwait(&all, &info, &(struct timespec){.tv_nsec = PAUSE_NS});
    bool is_handed_on = number == HANDED_ON && info.si_code == SI_QUEUE;
    number = is_handed_on ? info.si_value.sival_int : number;
    if (number <= 0 || number >= NSIG || number == SIGCHLD || number == SIGPIPE) {
        return;
    }
    struct waiting_signal *waiting = &signals->waiting[number];
    signals->asks_to_end |= number == SIGTERM || number == SIGINT || number == SIGQUIT;
    if (waiting->due_ms == 0) {
        waiting->due_ms = now_ms() + KEEP_MS;
    }
    if (!is_handed_on && info.si_code == SI_USER && signals_whole_unit(signals, info.si_pid)) {
        waiting->has_reached_all = true;
    }
}

void signals_pass_on(struct signals *signals, struct family *family) {
    uint64_t now = now_ms();
    for (int number = 1; number < NSIG; number++) {
        struct waiting_signal *waiting = &signals->waiting[number];
        if (family != NULL && number == SIGTERM && waiting->has_reached_all) {
            family->is_all_told = true;
        }
        if (waiting->due_ms == 0 || (family != NULL && now < waiting->due_ms)) {
            continue;
        }
        if (family != NULL && !waiting->has_reached_all) {
            family_signal(family, number);
        }
        *waiting = (struct waiting_signal){0};
    }
}
