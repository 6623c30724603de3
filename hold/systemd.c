/* Speaks to systemd for a unit with Type=notify or WatchdogSec (see sd_notify(3)).
 *
 * systemd believes only the unit's main process, which is noctua-hold's first process. So the
 * command gets another socket, and that process passes the command's messages on. The keeper uses
 * the same socket to say when the command isn't running. The first process then reports the unit as
 * ready, and feeds the watchdog in the command's place. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "hold.h"

#define MESSAGE_SIZE 4096
#define FEEDS_PER_TIMEOUT 4
#define FEED_MAX_MS 60000

/* The keeper's messages. */
#define STOPPING "X_NOCTUA_STOPPING=1"
#define WAITING "X_NOCTUA_WAITING=1"
#define RUNNING "X_NOCTUA_RUNNING=1"

struct socket_address {
    struct sockaddr_un name;
    socklen_t size;
};

static int own_socket = -1;
static struct socket_address own, manager;
static uint64_t feed_every_ms, fed_ms; /* 0 if the unit has no watchdog */
/* The command has said that it is ready, so a hang of the command must starve the watchdog. */
static bool does_command_feed;
static bool is_stopping;

static bool starts_with(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* A name that begins with '@' is in the abstract namespace. */
static bool read_manager_address(const char *name) {
    size_t length = name == NULL ? 0 : strlen(name);
    if (length == 0 || length >= sizeof manager.name.sun_path ||
        (name[0] != '/' && name[0] != '@')) {
        return false;
    }
    manager.name.sun_family = AF_UNIX;
    memcpy(manager.name.sun_path, name, length);
    if (name[0] == '@') {
        manager.name.sun_path[0] = '\0';
    }
    manager.size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
    return true;
}

int systemd_open(void) {
    /* No thread exists yet, so the environment may be changed. */
    if (!read_manager_address(getenv("NOTIFY_SOCKET"))) {
        return -1;
    }
    own_socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    own.name.sun_family = AF_UNIX;
    own.size = sizeof own.name;
    /* With only the family given, the kernel chooses an abstract name of five digits. */
    if (own_socket < 0 ||
        setsockopt(own_socket, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)) != 0 ||
        bind(own_socket, (struct sockaddr *)&own.name, sizeof(sa_family_t)) != 0 ||
        getsockname(own_socket, (struct sockaddr *)&own.name, &own.size) != 0) {
        perror("noctua-hold: can't open a socket for systemd's notifications");
        exit(EXIT_FAILURE);
    }
    char name[sizeof own.name.sun_path + 1];
    (void)snprintf(name, sizeof name, "@%.100s", own.name.sun_path + 1);
    (void)setenv("NOTIFY_SOCKET", name, 1);
    const char *timeout_us = getenv("WATCHDOG_USEC");
    if (timeout_us != NULL) {
        uint64_t ms = strtoull(timeout_us, NULL, 10) / 1000 / FEEDS_PER_TIMEOUT + 1;
        feed_every_ms = ms < FEED_MAX_MS ? ms : FEED_MAX_MS;
    }
    (void)unsetenv("WATCHDOG_PID"); /* which names this process, so the command wouldn't feed */
    return own_socket;
}

static void send_to(const struct socket_address *address, const char *text) {
    if (own_socket >= 0) {
        (void)sendto(own_socket, text, strlen(text), MSG_NOSIGNAL,
                     (const struct sockaddr *)&address->name, address->size);
    }
}

/* Returns what to tell systemd for one line of a message, or NULL. */
static const char *translate(const char *line) {
    if (starts_with(line, "X_NOCTUA_")) {
        is_stopping = strcmp(line, STOPPING) == 0;
        does_command_feed = false;
        return strcmp(line, WAITING) == 0 ? "READY=1" : NULL;
    }
    if (strcmp(line, "READY=1") == 0 || strcmp(line, "WATCHDOG=1") == 0) {
        does_command_feed = !is_stopping;
        return line;
    }
    /* The unit outlives its command, so STOPPING=1 and MAINPID= must not reach systemd. */
    bool is_harmless = starts_with(line, "STATUS=") || starts_with(line, "RELOADING=") ||
                       starts_with(line, "MONOTONIC_USEC=") || starts_with(line, "WATCHDOG=") ||
                       starts_with(line, "EXTEND_TIMEOUT_USEC=");
    return is_harmless ? line : NULL;
}

static void relay_message(char *message) {
    char passed[MESSAGE_SIZE] = "";
    char *rest = NULL;
    for (const char *line = strtok_r(message, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *told = translate(line);
        size_t used = strlen(passed);
        if (told != NULL) {
            (void)snprintf(passed + used, sizeof passed - used, "%s\n", told);
        }
    }
    if (passed[0] != '\0') {
        send_to(&manager, passed);
    }
}

/* Every process of the machine can reach the socket, so this drops the messages of strangers. */
static bool receive(char message[MESSAGE_SIZE]) {
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(struct ucred))];
    } control;
    struct iovec text = {.iov_base = message, .iov_len = MESSAGE_SIZE - 1};
    struct msghdr envelope = {.msg_iov = &text,
                              .msg_iovlen = 1,
                              .msg_control = &control,
                              .msg_controllen = sizeof control};
    ssize_t size = own_socket < 0 ? -1 : recvmsg(own_socket, &envelope, 0);
    const struct cmsghdr *first = size > 0 ? CMSG_FIRSTHDR(&envelope) : NULL;
    if (first == NULL || first->cmsg_type != SCM_CREDENTIALS) {
        return false;
    }
    struct ucred sender;
    memcpy(&sender, CMSG_DATA(first), sizeof sender);
    message[size] = '\0';
    return sender.uid == geteuid() || process_is_descendant(sender.pid);
}

int systemd_relay(void) {
    char message[MESSAGE_SIZE];
    if (receive(message)) {
        relay_message(message);
    }
    if (feed_every_ms == 0 || does_command_feed) {
        return -1;
    }
    if (now_ms() >= fed_ms + feed_every_ms) {
        fed_ms = now_ms();
        send_to(&manager, "WATCHDOG=1");
    }
    return (int)feed_every_ms;
}

void systemd_tell_stopping(void) {
    send_to(&own, STOPPING "\nSTATUS=stopping the command, because the lease is ending");
}

void systemd_tell_waiting(const char *status) {
    char message[2 * HOLD_TEXT_SIZE];
    (void)snprintf(message, sizeof message, WAITING "\nSTATUS=waiting for the lease (%s)", status);
    send_to(&own, message);
}

void systemd_tell_running(void) {
    send_to(&own, RUNNING "\nSTATUS=running the command");
}
