/* The command has a process group of its own, so the kernel stops it when it reads the terminal or
 * sets the terminal's modes. The keeper then lends it the terminal. Lending it any earlier would
 * take the terminal from the other programs of a pipeline. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "hold.h"

#define LOOK_EVERY_MS 500
#define LOOK_FOR_MS 100

/* The command that is stopped until it gets the terminal, or 0. */
static pid_t waiting_main;

/* Returns false unless the group `from` had the terminal, and the group `to` has it now. */
static bool pass_terminal(pid_t from, pid_t to) {
    int terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (terminal < 0) {
        return false;
    }
    bool has_passed = tcgetpgrp(terminal) == from && tcsetpgrp(terminal, to) == 0;
    (void)close(terminal);
    return has_passed;
}

/* Returns the signal that has newly stopped the process, or 0. */
static int find_stop(pid_t main) {
    siginfo_t info = {0};
    bool has_stopped =
        waitid(P_PID, (id_t)main, &info, WSTOPPED | WNOHANG) == 0 && info.si_pid == main;
    return has_stopped ? info.si_status : 0;
}

static bool lacks_terminal(pid_t group) {
    int terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (terminal < 0) {
        return false;
    }
    bool lacks = tcgetpgrp(terminal) != group;
    (void)close(terminal);
    return lacks;
}

/* A main process such as timeout(1) ignores the terminal's signals, so only its child is stopped.
 */
static bool has_stopped_child(pid_t main) {
    static uint64_t looked_ms;
    struct process_list all;
    if (now_ms() < looked_ms + LOOK_EVERY_MS) {
        return false;
    }
    looked_ms = now_ms();
    if (!lacks_terminal(main) || !process_list_all(looked_ms + LOOK_FOR_MS, &all)) {
        return false;
    }
    bool has = false;
    for (size_t i = 0; i < all.count; i++) {
        const struct process *process = &all.each[i];
        has = has || (process->group == main && process->pid != main && process->state == 'T');
    }
    free(all.each);
    return has;
}

void terminal_attend(pid_t owner, pid_t main) {
    int stop = find_stop(main);
    bool has_asked =
        stop == SIGTTIN || stop == SIGTTOU || (waiting_main != main && has_stopped_child(main));
    waiting_main = has_asked ? main : waiting_main;
    if (waiting_main == main && pass_terminal(owner, main)) {
        waiting_main = 0;
        (void)kill(-main, SIGCONT);
    } else if (has_asked) {
        say("the command is stopped, because it needs the terminal: bring noctua-hold to the "
            "foreground, or run it without a terminal");
    } else if (stop == SIGTSTP) {
        /* A shell would wait for ever for noctua-hold, which must go on watching the lease. */
        say("the command can't be suspended, and goes on");
        (void)kill(-main, SIGCONT);
    } else if (stop != 0) {
        say("SIGSTOP has stopped the command");
    }
}

void terminal_take_back(pid_t owner, pid_t main) {
    waiting_main = 0;
    (void)pass_terminal(main, owner);
}
