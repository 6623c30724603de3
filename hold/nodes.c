/* Asks the nodes for the lease. Each node has a thread, so that a node that hangs delays nothing
 * else. No thread holds the mutex while it waits. */
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "hold.h"

#define POLL_EVERY_MS 1000
/* A node asks the leader only when it is polled, so its first answer after a pause is 503, and
 * a new lease is seen only at the next poll. Quick polls see it while it is fresh. */
#define FIRST_POLLS 5
#define QUICK_POLL_EVERY_MS 200
#define TIMEOUT_S 2 /* for connecting, and for each read */

/* What one node has answered last. */
struct heard {
    const struct hold_node *node;
    enum { NOT_YET, SILENT, ANSWERS, OBJECTS } kind;
    char trouble[HOLD_TEXT_SIZE];
    bool keeps, evicts;
};

static const struct hold_options *options;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct heard heard[HOLD_NODE_MAX];
static uint64_t until_ms, epoch;

uint64_t now_ms(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Returns a socket, or -1 and the reason. */
static int connect_to(uint32_t node, const char **ret_why) {
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    const struct addresses addresses = addresses_read(node);
    *ret_why = addresses.trouble;
    for (uint32_t i = 0; i < addresses.count; i++) {
        int fd = socket(addresses.each[i].ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
            setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
            connect(fd, (const struct sockaddr *)&addresses.each[i], addresses.sizes[i]) == 0) {
            return fd;
        }
        *ret_why = errno == EINPROGRESS ? "no connection in time" : strerrordesc_np(errno);
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    return -1;
}

/* A mesh or an ingress routes by the header Host, and may refuse HTTP/1.0. An answer from a cache
 * would prolong the lease. Returns the request's length. */
static size_t write_request(const struct hold_node *node, bool asks_lease, char text[ANSWER_SIZE]) {
    char path[HOLD_TEXT_SIZE];
    bool is_ipv6 = strchr(node->host, ':') != NULL;
    bool has_port = strcmp(node->port, "80") != 0;
    (void)snprintf(path, sizeof path,
                   asks_lease ? "/services/%s/regions/%s/lease" : "/switch/%s/%s", options->service,
                   options->region);
    return (size_t)snprintf(text, ANSWER_SIZE,
                            "GET %s HTTP/1.1\r\nHost: %s%s%s%s%s\r\nUser-Agent: noctua-hold\r\n"
                            "Cache-Control: no-cache\r\nConnection: close\r\n\r\n",
                            path, is_ipv6 ? "[" : "", node->host, is_ipv6 ? "]" : "",
                            has_port ? ":" : "", has_port ? node->port : "");
}

/* Returns NULL, or why there is no answer. The clock is read before the request leaves. */
static const char *ask(uint32_t node, bool asks_lease, uint64_t *ret_asked_ms, struct answer *ret) {
    char text[ANSWER_SIZE];
    const char *why = NULL;
    int fd = connect_to(node, &why);
    if (fd < 0) {
        return why;
    }
    size_t length = write_request(&options->nodes[node], asks_lease, text);
    *ret_asked_ms = now_ms();
    ssize_t count = send(fd, text, length, MSG_NOSIGNAL);
    size_t size_bytes = 0;
    bool is_whole = false;
    while (count > 0 && !is_whole &&
           (count = recv(fd, text + size_bytes, sizeof text - 1 - size_bytes, 0)) > 0) {
        size_bytes += (size_t)count;
        text[size_bytes] = '\0';
        is_whole = answer_parse(text, ret);
    }
    bool is_late = count < 0 && size_bytes == 0 && errno == EAGAIN;
    (void)close(fd);
    if (is_whole) {
        return NULL;
    }
    return is_late ? "no answer in time"
                   : "no answer of Noctua's; is that the node's `listen.http`?";
}

/* Returns true, and the reason, if the answer shows that these options can never work. A node
 * renews its lease when a fifth has passed. */
static bool find_mistake(const struct answer *answer, char why[HOLD_TEXT_SIZE]) {
    uint64_t least_ms = (options->grace_ms + HOLD_START_MARGIN_MS) * 5 / 4;
    least_ms = least_ms > 2 * options->grace_ms ? least_ms : 2 * options->grace_ms;
    if (answer->status == 404 && strstr(answer->line, "no such ") != NULL) {
        (void)snprintf(why, HOLD_TEXT_SIZE, "%s in %s: %s", options->service, options->region,
                       answer->line);
    } else if (answer->has_length && answer->length_ms == 0) {
        (void)snprintf(why, HOLD_TEXT_SIZE,
                       "%s has no lease: add `policy: {lease: 20s}` to it, and apply the spec",
                       options->service);
    } else if (answer->has_length && answer->length_ms < least_ms) {
        (void)snprintf(why, HOLD_TEXT_SIZE,
                       "a --grace of %" PRIu64 "ms needs a `policy.lease` of at least %" PRIu64
                       "ms, and %s has %" PRIu64 "ms",
                       options->grace_ms, least_ms, options->service, answer->length_ms);
    } else {
        return false;
    }
    return true;
}

/* Returns true if the node has granted a lease that is too short for a start. */
static bool poll_once(struct heard *slot) {
    struct heard now = {.node = slot->node, .kind = SILENT};
    struct answer answer = {0}, route = {0};
    uint64_t asked_ms = 0, unused_ms = 0;
    uint32_t node = (uint32_t)(slot - heard);
    const char *why = ask(node, true, &asked_ms, &answer);
    if (why != NULL) {
        addresses_doubt(node);
    }
    if (why == NULL && find_mistake(&answer, now.trouble)) {
        now.kind = OBJECTS;
    } else {
        now.kind = why == NULL ? ANSWERS : SILENT;
        (void)snprintf(now.trouble, sizeof now.trouble, "%.100s: %s%s", now.node->host,
                       why != NULL                ? why
                       : answer.expires_in_ms > 0 ? "no recent renewal"
                                                  : answer.line,
                       why == NULL && answer.is_stale ? ", and the node has no quorum" : "");
    }
    bool needs_route = options->is_emergency || (options->is_once && answer.expires_in_ms == 0);
    if (needs_route && why == NULL && ask(node, false, &unused_ms, &route) == NULL &&
        route.status == 200 && route.is_fresh) {
        now.keeps = strncmp(route.line, "KEEP-", strlen("KEEP-")) == 0;
        now.evicts = strncmp(route.line, "EVICT-", strlen("EVICT-")) == 0;
    }
    (void)pthread_mutex_lock(&mutex);
    *slot = now;
    if (answer.expires_in_ms > 0 && asked_ms + answer.expires_in_ms > until_ms) {
        until_ms = asked_ms + answer.expires_in_ms;
        epoch = answer.epoch;
    }
    (void)pthread_mutex_unlock(&mutex);
    return answer.expires_in_ms > 0 &&
           asked_ms + answer.expires_in_ms <= now_ms() + options->grace_ms + HOLD_START_MARGIN_MS;
}

static void *keep_polling(void *slot) {
    for (uint64_t count = 1;; count++) {
        uint64_t due_ms = now_ms();
        due_ms += poll_once(slot) || count < FIRST_POLLS ? QUICK_POLL_EVERY_MS : POLL_EVERY_MS;
        uint64_t now = now_ms();
        (void)usleep(due_ms > now ? (useconds_t)(due_ms - now) * 1000 : 0);
    }
    return NULL;
}

void nodes_start(const struct hold_options *given) {
    options = given;
    bool has_started = addresses_start(options);
    for (uint32_t i = 0; has_started && i < options->node_count; i++) {
        pthread_t thread;
        heard[i] = (struct heard){.node = &options->nodes[i], .trouble = "no node has answered"};
        has_started = pthread_create(&thread, NULL, keep_polling, &heard[i]) == 0;
    }
    if (!has_started) {
        (void)fputs("noctua-hold: can't start a thread\n", stderr);
        exit(EXIT_FAILURE);
    }
}

struct lease nodes_read_lease(void) {
    bool keeps = false, evicts = false, may_work = false;
    (void)pthread_mutex_lock(&mutex);
    struct lease lease = {.until_ms = until_ms, .epoch = epoch};
    const struct heard *telling = &heard[0];
    for (uint32_t i = 0; i < options->node_count; i++) {
        keeps = keeps || heard[i].keeps;
        evicts = evicts || heard[i].evicts;
        /* One node may have an old spec. */
        may_work = may_work || heard[i].kind == ANSWERS || heard[i].kind == NOT_YET;
        telling = heard[i].kind > telling->kind ? &heard[i] : telling;
    }
    lease.is_elsewhere = evicts && !keeps;
    lease.has_quorum = evicts || keeps;
    lease.is_mistaken = telling->kind == OBJECTS && !may_work;
    memcpy(lease.trouble, telling->trouble, sizeof lease.trouble);
    (void)pthread_mutex_unlock(&mutex);
    return lease;
}
