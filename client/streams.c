#include "streams.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"

static bool has_effect;

void streams_prepare(void) {
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    /* A socket or a key's file would get the number of a closed stream, and then our output. The
     * number is taken here, in the direction in which every use fails as it would have. */
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        int mode = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", mode) < 0) {
            (void)open("/", O_RDONLY); /* a chroot without /dev */
        }
    }
}

void streams_note_effect(void) {
    has_effect = true;
}

/* As after `| head`, which needs no message. */
static bool reader_has_gone(void) {
    struct pollfd output = {.fd = STDOUT_FILENO};
    return poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0;
}

int streams_finish(int status) {
    bool is_quiet = reader_has_gone();
    bool failed_before = ferror(stdout) != 0;
    int reason = fclose(stdout) == 0 ? 0 : errno; /* NFS tells of a full disk only here */
    if (!failed_before && reason == 0) {
        return status;
    }
    if (!is_quiet) {
        (void)fprintf(stderr, "noctuactl: %scan't write to standard output%s%s\n",
                      has_effect ? "the command took effect, but " : "", reason == 0 ? "" : ": ",
                      reason == 0 ? "" : strerror(reason));
    }
    bool is_result =
        status == EXIT_DONE || status == EXIT_DIFFERENCES || status == EXIT_STILL_RUNNING;
    return has_effect || !is_result ? status : EXIT_INTERNAL;
}
