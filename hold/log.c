/* The keeper's log. If standard error blocks, lines are dropped, and the keeper goes on. */
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "hold.h"

static int log_pipe[2];
static pthread_t writer;

static void *write_log(void *unused) {
    char bytes[4096];
    for (ssize_t count; (count = read(log_pipe[0], bytes, sizeof bytes)) > 0;) {
        (void)!write(STDERR_FILENO, bytes, (size_t)count);
    }
    return unused;
}

bool log_start(void) {
    return pipe2(log_pipe, O_CLOEXEC) == 0 && fcntl(log_pipe[1], F_SETFL, O_NONBLOCK) == 0 &&
           pthread_create(&writer, NULL, write_log, NULL) == 0;
}

void say(const char *format, ...) {
    char text[2 * HOLD_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)dprintf(log_pipe[1], "noctua-hold: %s\n", text);
}

void log_finish(void) {
    (void)close(log_pipe[1]);
    (void)pthread_timedjoin_np(writer, NULL, &(struct timespec){.tv_sec = time(NULL) + 2});
}
