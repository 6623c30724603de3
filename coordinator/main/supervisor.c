/* Tells systemd about the node's state. The datagrams go to NOTIFY_SOCKET, as sd_notify(3)
 * describes under "Notes" for programs that don't link libsystemd. If that variable isn't set,
 * nothing is sent.
 *
 * The main loop sends WATCHDOG=1 twice in each watchdog period. So if the loop hangs, systemd
 * restarts the process. */
#include "main/node.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"

void supervisor_notify(const char *state) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    size_t length = path == NULL ? 0 : strlen(path);
    char text[256];
    if (length == 0 || length >= sizeof address.sun_path || (path[0] != '/' && path[0] != '@')) {
        return;
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return;
    }
    memcpy(address.sun_path, path, length);
    if (path[0] == '@') {
        /* A leading '@' stands for a socket in Linux's abstract namespace. */
        address.sun_path[0] = '\0';
    }
    uint64_t now_us = uv_hrtime() / 1000; /* CLOCK_MONOTONIC */
    /* systemd needs the field MONOTONIC_USEC in a message that says RELOADING=1
     * (Type=notify-reload). In other messages systemd ignores the field, so it does no harm to add
     * it to all of them. */
    (void)snprintf(text, sizeof text, "%s\nMONOTONIC_USEC=%" PRIu64 "\n", state, now_us);
    (void)sendto(fd, text, strlen(text), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length));
    (void)close(fd);
}

static void on_watchdog(uv_timer_t *timer) {
    (void)timer;
    supervisor_notify("WATCHDOG=1");
}

void node_notify_ready(struct noctuad *node) {
    const char *period = getenv("WATCHDOG_USEC");
    const char *owner = getenv("WATCHDOG_PID");
    uint64_t period_us, pid;
    bool ours =
        owner == NULL || (text_to_u64(owner, 1, UINT64_MAX, &pid) && pid == (uint64_t)getpid());
    supervisor_notify("READY=1");
    if (ours && period != NULL && text_to_u64(period, 2000, UINT64_MAX, &period_us)) {
        (void)uv_timer_start(&node->watchdog_timer, on_watchdog, 0, period_us / 2000);
    }
    node_notify_status(node);
}

void node_notify_status(struct noctuad *node) {
    struct replica_status status;
    char text[sizeof node->told_status];
    replica_read_status(node->replica, &status);
    uint32_t leader = state_find_node(node->state, status.leader_id);
    const char *name = leader == NONE_INDEX ? NULL : node->state->nodes[leader].name;
    (void)snprintf(text, sizeof text, "STATUS=%s%s%s", status.leads ? "leads" : "follows ",
                   status.leads   ? ""
                   : name != NULL ? name
                                  : "nobody: no quorum?",
                   status.caught_up ? "" : ", catching up");
    if (!text_equal(text, node->told_status)) {
        (void)TEXT_COPY(node->told_status, text);
        supervisor_notify(text);
    }
}
