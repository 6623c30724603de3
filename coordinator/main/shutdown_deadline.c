/* Makes sure that the process ends within END_MAX_S of SIGTERM or SIGINT, even if something hangs.
 *
 * The orderly shutdown of shutdown.c can't promise that. Closing a thread pool waits for a thread
 * that hangs in a disk access, a resolver or a library, and an event loop that hangs never handles
 * the signal. So the signal handler itself sets the kernel's alarm timer. A process that is cut
 * short is like a killed process: the next start continues from the data on the disk. */
#include "main/node.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"

/* The longest time that a shutdown may take. It is below 10 s, after which Docker kills the
 * container. */
#define END_MAX_S 9
#define LAST_LINE_S 1

static void (*loop_handler)(int number);

static void on_end_signal(int number) {
    unsigned left_s = alarm(END_MAX_S);
    if (left_s != 0) {
        /* An earlier signal has already set the deadline. Restore it, so that it isn't extended. */
        (void)alarm(left_s);
    }
    loop_handler(number);
}

/* Handles SIGALRM: logs that the shutdown's deadline has passed, and exits. Logging may hang here,
 * because the interrupted code may have locked the log. So the function first schedules a second
 * SIGALRM. That signal has no handler any more, and kills the process if it is still there. */
static void on_deadline(int number) { /* NOLINT(bugprone-signal-handler,cert-sig30-c) */
    (void)number;
    (void)alarm(LAST_LINE_S);
    LOG_EVENT(NODE_CUT_SHORT, LOG_U64("after_s", END_MAX_S));
    log_flush();
    _exit(EXIT_FAILURE);
}

void shutdown_set_deadline(void) {
    static const int signals[] = {SIGTERM, SIGINT};
    struct sigaction late = {.sa_handler = on_deadline,
                             .sa_flags = (int)(SA_RESETHAND | SA_NODEFER)};
    (void)sigaction(SIGALRM, &late, NULL);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        struct sigaction now;
        if (sigaction(signals[i], NULL, &now) == 0 && now.sa_handler != SIG_DFL) {
            /* Keep libuv's handler, so that on_end_signal can call it. One variable is enough,
             * because libuv uses the same handler for all signals. */
            loop_handler = now.sa_handler;
            now.sa_handler = on_end_signal;
            (void)sigaction(signals[i], &now, NULL);
        }
    }
}
