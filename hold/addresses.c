/* Looks the nodes' names up. Each node has a thread for that, so a resolver that hangs delays no
 * request for the lease. While the resolver is away, the last addresses stay in use. */
#include <netdb.h>
#include <nss.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "hold.h"

#define LOOK_UP_EVERY_MS 30000
#define LOOK_UP_IN_DOUBT_MS 2000 /* after a failed lookup, or while the node doesn't answer */
#define WAKE_EVERY_US 250000

struct name {
    const struct hold_node *node;
    struct addresses known;
    bool has_result, is_doubted;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_result = PTHREAD_COND_INITIALIZER;
static struct name names[HOLD_NODE_MAX];

static void look_up(struct name *name) {
    struct addrinfo *found = NULL;
    struct addresses fresh = {0};
    int code = getaddrinfo(name->node->host, name->node->port,
                           &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    for (const struct addrinfo *at = found; code == 0 && at != NULL && fresh.count < ADDRESS_MAX;
         at = at->ai_next) {
        memcpy(&fresh.each[fresh.count], at->ai_addr, at->ai_addrlen);
        fresh.sizes[fresh.count++] = at->ai_addrlen;
    }
    if (code == 0) {
        freeaddrinfo(found);
    }
    fresh.trouble = code == 0 ? "no address" : gai_strerror(code);
    (void)pthread_mutex_lock(&mutex);
    /* If the name is gone, its old address may now belong to somebody else. */
    if (code == 0 || code == EAI_NONAME || name->known.count == 0) {
        name->known = fresh;
    }
    name->has_result = true;
    name->is_doubted = code != 0;
    (void)pthread_cond_broadcast(&has_result);
    (void)pthread_mutex_unlock(&mutex);
}

static bool is_due(const struct name *name, uint64_t looked_ms) {
    (void)pthread_mutex_lock(&mutex);
    uint64_t every_ms = name->is_doubted ? LOOK_UP_IN_DOUBT_MS : LOOK_UP_EVERY_MS;
    (void)pthread_mutex_unlock(&mutex);
    return now_ms() >= looked_ms + every_ms;
}

static void *keep_looking_up(void *name) {
    for (;;) {
        look_up(name);
        for (uint64_t looked_ms = now_ms(); !is_due(name, looked_ms);) {
            (void)usleep(WAKE_EVERY_US);
        }
    }
    return NULL;
}

bool addresses_start(const struct hold_options *options) {
    /* These two sources are built in. Any other would be loaded from the container's libraries. */
    (void)__nss_configure_lookup("hosts", "files dns");
    for (uint32_t i = 0; i < options->node_count; i++) {
        pthread_t thread;
        names[i].node = &options->nodes[i];
        if (pthread_create(&thread, NULL, keep_looking_up, &names[i]) != 0) {
            return false;
        }
    }
    return true;
}

struct addresses addresses_read(uint32_t node) {
    (void)pthread_mutex_lock(&mutex);
    while (!names[node].has_result) {
        (void)pthread_cond_wait(&has_result, &mutex);
    }
    struct addresses known = names[node].known;
    (void)pthread_mutex_unlock(&mutex);
    return known;
}

void addresses_doubt(uint32_t node) {
    (void)pthread_mutex_lock(&mutex);
    names[node].is_doubted = true;
    (void)pthread_mutex_unlock(&mutex);
}
