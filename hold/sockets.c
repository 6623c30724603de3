/* Passes on the sockets that systemd has opened for the unit (see sd_listen_fds(3)).
 *
 * Each start of the command inherits their descriptors, which noctua-hold keeps open. But a program
 * uses them only if LISTEN_PID names its own process. Newer versions of systemd also set
 * LISTEN_PIDFDID, an ID that the kernel never gives to a second process. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "hold.h"

#define PID_NAME "LISTEN_PID"
#define PIDFD_ID_NAME "LISTEN_PIDFDID"
#define NUMBER_DIGITS 20

static bool has_sockets, has_pidfd_id;

/* Returns 0 if the ID can't be found, as under a filter of system calls. */
static uint64_t find_own_pidfd_id(void) {
    int pidfd = (int)syscall(SYS_pidfd_open, getpid(), 0);
    if (pidfd < 0) {
        return 0;
    }
    struct stat status;
    uint64_t id = fstat(pidfd, &status) == 0 ? status.st_ino : 0;
    (void)close(pidfd);
    return id;
}

static bool is_number(const char *text, uint64_t number) {
    char *end = NULL;
    return strtoull(text, &end, 10) == number && *end == '\0';
}

void sockets_claim(void) {
    const char *pid = getenv(PID_NAME), *pidfd_id = getenv(PIDFD_ID_NAME);
    if (pid == NULL) {
        return;
    }
    /* Like systemd's library, this goes by the pid alone if the other ID is unknown. */
    uint64_t own_id = pidfd_id == NULL ? 0 : find_own_pidfd_id();
    has_pidfd_id = own_id != 0;
    has_sockets =
        is_number(pid, (uint64_t)getpid()) && (!has_pidfd_id || is_number(pidfd_id, own_id));
    /* Another process's number could become the command's by chance, so it goes too. */
    (void)unsetenv(PID_NAME);
    (void)unsetenv(PIDFD_ID_NAME);
    if (!has_sockets) {
        /* Some libraries would take the sockets if only LISTEN_PID were missing. */
        (void)unsetenv("LISTEN_FDS");
        (void)unsetenv("LISTEN_FDNAMES");
    }
}

void sockets_pass_on(char *ret_variables[SOCKETS_VARIABLE_MAX]) {
    static char pid[sizeof PID_NAME "=" + NUMBER_DIGITS];
    static char pidfd_id[sizeof PIDFD_ID_NAME "=" + NUMBER_DIGITS];
    if (!has_sockets) {
        return;
    }
    (void)snprintf(pid, sizeof pid, PID_NAME "=%d", (int)getpid());
    ret_variables[0] = pid;
    uint64_t own_id = has_pidfd_id ? find_own_pidfd_id() : 0;
    if (own_id != 0) {
        (void)snprintf(pidfd_id, sizeof pidfd_id, PIDFD_ID_NAME "=%" PRIu64, own_id);
        ret_variables[1] = pidfd_id;
    }
}
