#include "net/resolver.h"

#include <assert.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

enum { THREAD_STACK_BYTES = 1024 * 1024, HOST_BUCKETS = 1024 };

/* Belongs to the pool from queueing to completion. The host behind it is touched by the loop only.
 */
struct resolver_job {
    struct resolver_job *next, *previous;
    struct resolver_host *host;
    char name[RESOLVER_NAME_SIZE];
    bool running;
    uint64_t seen_running_ms; /* when a tick first saw it so; 0: not yet */
    int status;
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX];
    size_t address_count;
};

struct job_list {
    struct resolver_job *first, *last;
};

/* What threads and loop share. A stuck thread may outlive the resolver: whoever leaves last frees
 * the pool. */
struct pool {
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    struct job_list queued, running, done;
    uint32_t queued_count, thread_count, idle_count, wanted_count;
    bool closing;
    uv_async_t *async; /* of the resolver: not touched once closing */
    resolver_function resolve;
    void *resolve_context;
};

struct resolver {
    uv_async_t async;
    const struct clock *clock;
    struct pool *pool;
    struct resolver_host *buckets[HOST_BUCKETS];
    void (*on_closed)(void *context);
    void *context;
    uint32_t thread_count; /* without substitutes */
};

static void list_push(struct job_list *list, struct resolver_job *job) {
    job->next = NULL;
    job->previous = list->last;
    *(list->last == NULL ? &list->first : &list->last->next) = job;
    list->last = job;
}

static void list_remove(struct job_list *list, struct resolver_job *job) {
    *(job->previous == NULL ? &list->first : &job->previous->next) = job->next;
    *(job->next == NULL ? &list->last : &job->next->previous) = job->previous;
    job->next = NULL;
    job->previous = NULL;
}

static void list_free(struct job_list *list) {
    struct resolver_job *job = list->first;
    while (job != NULL) {
        struct resolver_job *next = job->next;
        free(job);
        job = next;
    }
    *list = (struct job_list){0};
}

static int system_resolve(void *context, const char *host, struct sockaddr_storage *addresses,
                          size_t max, size_t *ret_count) {
    (void)context;
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    int rc = getaddrinfo(host, NULL, &hints, &list);
    if (rc != 0) {
        return rc;
    }
    size_t count = 0;
    for (const struct addrinfo *it = list; it != NULL && count < max; it = it->ai_next) {
        bool usable = it->ai_family == AF_INET || it->ai_family == AF_INET6;
        if (usable && it->ai_addrlen <= sizeof addresses[count]) {
            memset(&addresses[count], 0, sizeof addresses[count]);
            memcpy(&addresses[count], it->ai_addr, it->ai_addrlen);
            count++;
        }
    }
    freeaddrinfo(list);
    *ret_count = count;
    return 0;
}

static void pool_free(struct pool *pool) {
    list_free(&pool->queued);
    list_free(&pool->done);
    assert(pool->running.first == NULL);
    pthread_cond_destroy(&pool->wake);
    pthread_mutex_destroy(&pool->mutex);
    free(pool);
}

/* With the mutex held on entry and exit. */
static void run_job(struct pool *pool, struct resolver_job *job) {
    list_remove(&pool->queued, job);
    pool->queued_count--;
    list_push(&pool->running, job);
    job->running = true;
    pthread_mutex_unlock(&pool->mutex);
    size_t count = 0;
    int status = pool->resolve(pool->resolve_context, job->name, job->addresses,
                               RESOLVER_ADDRESSES_MAX, &count);
    assert(count <= RESOLVER_ADDRESSES_MAX);
    pthread_mutex_lock(&pool->mutex);
    list_remove(&pool->running, job);
    job->status = status == 0 && count == 0 ? EAI_NONAME : status;
    job->address_count = job->status == 0 ? count : 0;
    list_push(&pool->done, job);
    if (!pool->closing) {
        int rc = uv_async_send(pool->async);
        assert(rc == 0);
        (void)rc;
    }
}

static void *run_thread(void *argument) {
    struct pool *pool = argument;
    pthread_mutex_lock(&pool->mutex);
    while (!pool->closing && pool->thread_count <= pool->wanted_count) {
        if (pool->queued.first != NULL) {
            run_job(pool, pool->queued.first);
            continue;
        }
        pool->idle_count++;
        pthread_cond_wait(&pool->wake, &pool->mutex);
        pool->idle_count--;
    }
    pool->thread_count--;
    bool last = pool->closing && pool->thread_count == 0;
    pthread_mutex_unlock(&pool->mutex);
    if (last) {
        pool_free(pool);
    }
    return NULL;
}

/* With the mutex held. The thread takes no signals: they belong to the main thread. */
static bool start_thread(struct pool *pool) {
    pthread_attr_t attributes;
    pthread_t thread;
    sigset_t all;
    sigset_t before;
    if (pthread_attr_init(&attributes) != 0) {
        return false;
    }
    (void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    (void)pthread_attr_setstacksize(&attributes, THREAD_STACK_BYTES);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(&thread, &attributes, run_thread, pool);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    pool->thread_count += rc == 0;
    return rc == 0;
}

/* A job comes off the loop's hands: result kept, waiters told. They may release the host. */
static void complete(struct resolver *resolver, struct resolver_job *job) {
    struct resolver_host *host = job->host;
    host->job = NULL;
    host->status = job->status;
    host->completed_ms = clock_boottime_ms(resolver->clock);
    if (job->status == 0) {
        memcpy(host->addresses, job->addresses, sizeof host->addresses);
        host->address_count = job->address_count;
    }
    free(job);
    host->reference_count++;
    struct resolver_wait *waits = host->waits;
    host->waits = NULL;
    /* Those who begin to wait again from their callback go to a new list; a callback may cancel
     * others of this one, so its head must stay reachable. */
    struct resolver_wait head = {.next = waits};
    if (waits != NULL) {
        waits->previous = &head;
    }
    while (head.next != NULL) {
        struct resolver_wait *wait = head.next;
        head.next = wait->next;
        if (wait->next != NULL) {
            wait->next->previous = &head;
        }
        wait->next = NULL;
        wait->previous = NULL;
        wait->host = NULL;
        wait->on_done(wait);
    }
    resolver_host_release(host);
}

static void on_async(uv_async_t *async) {
    struct resolver *resolver = async->data;
    struct pool *pool = resolver->pool;
    pthread_mutex_lock(&pool->mutex);
    struct resolver_job *job = pool->done.first;
    pool->done = (struct job_list){0};
    pthread_mutex_unlock(&pool->mutex);
    while (job != NULL) {
        struct resolver_job *next = job->next;
        complete(resolver, job);
        job = next;
    }
}

struct resolver *resolver_create(uv_loop_t *loop, const struct clock *clock,
                                 const struct resolver_options *options) {
    struct resolver *resolver = calloc(1, sizeof *resolver);
    struct pool *pool = calloc(1, sizeof *pool);
    if (resolver == NULL || pool == NULL || uv_async_init(loop, &resolver->async, on_async) != 0) {
        free(resolver);
        free(pool);
        return NULL;
    }
    pthread_mutex_init(&pool->mutex, NULL);
    pthread_cond_init(&pool->wake, NULL);
    pool->wanted_count = options->thread_count;
    pool->async = &resolver->async;
    pool->resolve = options->resolve == NULL ? system_resolve : options->resolve;
    pool->resolve_context = options->resolve_context;
    resolver->async.data = resolver;
    resolver->clock = clock;
    resolver->thread_count = options->thread_count;
    resolver->pool = pool;
    return resolver;
}

static void on_async_closed(uv_handle_t *handle) {
    struct resolver *resolver = handle->data;
    void (*on_closed)(void *) = resolver->on_closed;
    void *context = resolver->context;
    free(resolver);
    on_closed(context);
}

/* Hosts that only a lookup under way kept alive. Its thread doesn't touch them. */
static void free_hosts(struct resolver *resolver) {
    for (size_t i = 0; i < HOST_BUCKETS; i++) {
        while (resolver->buckets[i] != NULL) {
            struct resolver_host *host = resolver->buckets[i];
            assert(host->reference_count == 0);
            resolver->buckets[i] = host->next;
            free(host);
        }
    }
}

void resolver_destroy(struct resolver *resolver, void (*on_closed)(void *context), void *context) {
    struct pool *pool = resolver->pool;
    resolver->on_closed = on_closed;
    resolver->context = context;
    free_hosts(resolver);
    pthread_mutex_lock(&pool->mutex);
    pool->closing = true;
    pthread_cond_broadcast(&pool->wake);
    bool alone = pool->thread_count == 0;
    pthread_mutex_unlock(&pool->mutex);
    if (alone) {
        pool_free(pool);
    }
    uv_close((uv_handle_t *)&resolver->async, on_async_closed);
}

static struct resolver_host **find_bucket(struct resolver *resolver, const char *name) {
    uint32_t hash = 2166136261u; /* FNV-1a, 32 bits */
    for (const char *p = name; *p != '\0'; p++) {
        hash = (hash ^ (unsigned char)*p) * 16777619u;
    }
    return &resolver->buckets[hash % HOST_BUCKETS];
}

struct resolver_host *resolver_acquire(struct resolver *resolver, const char *name) {
    struct resolver_host **bucket = find_bucket(resolver, name);
    for (struct resolver_host *host = *bucket; host != NULL; host = host->next) {
        if (text_equal(host->name, name)) {
            host->reference_count++;
            return host;
        }
    }
    struct resolver_host *host = calloc(1, sizeof *host);
    if (host == NULL) {
        return NULL;
    }
    bool fits = TEXT_COPY(host->name, name);
    assert(fits);
    (void)fits;
    host->resolver = resolver;
    host->reference_count = 1;
    host->next = *bucket;
    *bucket = host;
    return host;
}

void resolver_host_release(struct resolver_host *host) {
    assert(host->reference_count > 0);
    host->reference_count--;
    if (host->reference_count > 0 || host->job != NULL) {
        return; /* a lookup under way comes back to it, and frees it then */
    }
    assert(host->waits == NULL);
    struct resolver_host **at = find_bucket(host->resolver, host->name);
    while (*at != host) {
        at = &(*at)->next;
    }
    *at = host->next;
    free(host);
}

bool resolver_host_is_fresh(const struct resolver_host *host, uint64_t now_ms, uint64_t ttl_ms) {
    return host->completed_ms != 0 && host->status == 0 && now_ms >= host->completed_ms &&
           now_ms - host->completed_ms <= ttl_ms;
}

static bool start_lookup(struct resolver_host *host) {
    struct pool *pool = host->resolver->pool;
    struct resolver_job *job = calloc(1, sizeof *job);
    if (job == NULL) {
        return false;
    }
    memcpy(job->name, host->name, sizeof job->name);
    job->host = host;
    pthread_mutex_lock(&pool->mutex);
    if (pool->idle_count <= pool->queued_count && pool->thread_count < pool->wanted_count) {
        (void)start_thread(pool);
    }
    bool served = pool->thread_count > 0;
    if (served) {
        list_push(&pool->queued, job);
        pool->queued_count++;
        pthread_cond_signal(&pool->wake);
    }
    pthread_mutex_unlock(&pool->mutex);
    if (!served) {
        free(job);
        return false;
    }
    host->job = job;
    return true;
}

bool resolver_wait(struct resolver_host *host, struct resolver_wait *wait) {
    assert(wait->host == NULL);
    if (host->job == NULL && !start_lookup(host)) {
        return false;
    }
    wait->host = host;
    wait->previous = NULL;
    wait->next = host->waits;
    if (wait->next != NULL) {
        wait->next->previous = wait;
    }
    host->waits = wait;
    return true;
}

/* Nobody waits for a lookup that no thread has begun: the queue is for those who do. */
static void drop_queued(struct resolver_host *host) {
    struct pool *pool = host->resolver->pool;
    struct resolver_job *job = host->job;
    pthread_mutex_lock(&pool->mutex);
    bool queued = !job->running;
    if (queued) {
        list_remove(&pool->queued, job);
        pool->queued_count--;
    }
    pthread_mutex_unlock(&pool->mutex);
    if (queued) {
        free(job);
        host->job = NULL;
    }
}

void resolver_wait_cancel(struct resolver_wait *wait) {
    struct resolver_host *host = wait->host;
    if (host == NULL) {
        return;
    }
    if (wait->previous != NULL) {
        wait->previous->next = wait->next;
    } else {
        host->waits = wait->next;
    }
    if (wait->next != NULL) {
        wait->next->previous = wait->previous;
    }
    wait->next = NULL;
    wait->previous = NULL;
    wait->host = NULL;
    if (host->waits == NULL && host->job != NULL) {
        drop_queued(host);
    }
}

void resolver_tick(struct resolver *resolver, uint64_t now_ms) {
    struct pool *pool = resolver->pool;
    uint32_t stuck = 0;
    pthread_mutex_lock(&pool->mutex);
    for (struct resolver_job *job = pool->running.first; job != NULL; job = job->next) {
        if (job->seen_running_ms == 0) {
            job->seen_running_ms = now_ms;
        }
        stuck += now_ms - job->seen_running_ms >= RESOLVER_STUCK_MS;
    }
    uint32_t wanted = resolver->thread_count + stuck;
    pool->wanted_count = wanted < RESOLVER_THREAD_MAX ? wanted : RESOLVER_THREAD_MAX;
    uint32_t missing =
        pool->queued_count > pool->idle_count ? pool->queued_count - pool->idle_count : 0;
    while (missing > 0 && pool->thread_count < pool->wanted_count && start_thread(pool)) {
        missing--;
    }
    pthread_mutex_unlock(&pool->mutex);
}

void resolver_stats(struct resolver *resolver, uint32_t *ret_thread_count,
                    uint32_t *ret_queue_count) {
    struct pool *pool = resolver->pool;
    pthread_mutex_lock(&pool->mutex);
    *ret_thread_count = pool->thread_count;
    *ret_queue_count = pool->queued_count;
    pthread_mutex_unlock(&pool->mutex);
}

void resolver_lookup_cancel(struct resolver_lookup *lookup) {
    if (lookup->host != NULL) {
        resolver_wait_cancel(&lookup->wait);
        resolver_host_release(lookup->host);
        lookup->host = NULL;
    }
}

static void on_lookup_done(struct resolver_wait *wait) {
    struct resolver_lookup *lookup = (struct resolver_lookup *)wait;
    const struct resolver_host *host = lookup->host;
    struct resolver_answer answer = {.count = host->status == 0 ? host->address_count : 0};
    if (host->status != 0) {
        error_set(&answer.error, ERROR_UNAVAILABLE, "name %s: %s", host->name,
                  gai_strerror(host->status));
    }
    for (size_t i = 0; i < answer.count; i++) {
        answer.addresses[i] = host->addresses[i];
        resolver_set_port(&answer.addresses[i], lookup->port);
    }
    resolver_lookup_cancel(lookup);
    lookup->callback(&answer, lookup->context);
}

enum error_code resolver_lookup_start(struct resolver *resolver, struct resolver_lookup *lookup,
                                      const char *name, uint16_t port, resolver_callback callback,
                                      void *context, struct error *error) {
    if (lookup->host != NULL) {
        return ERROR_OK;
    }
    *lookup = (struct resolver_lookup){.wait.on_done = on_lookup_done,
                                       .host = resolver_acquire(resolver, name),
                                       .callback = callback,
                                       .context = context,
                                       .port = port};
    if (lookup->host == NULL || !resolver_wait(lookup->host, &lookup->wait)) {
        resolver_lookup_cancel(lookup);
        return error_set(error, ERROR_UNAVAILABLE, "no memory or thread to resolve %s", name);
    }
    return ERROR_OK;
}

bool resolver_parse_numeric(const char *host, uint16_t port, struct sockaddr_storage *ret_address) {
    struct sockaddr_storage address;
    memset(&address, 0, sizeof address);
    if (uv_ip4_addr(host, port, (struct sockaddr_in *)&address) != 0) {
        memset(&address, 0, sizeof address);
        if (uv_ip6_addr(host, port, (struct sockaddr_in6 *)&address) != 0) {
            return false;
        }
    }
    *ret_address = address;
    return true;
}

void resolver_set_port(struct sockaddr_storage *address, uint16_t port) {
    if (address->ss_family == AF_INET6) {
        ((struct sockaddr_in6 *)address)->sin6_port = htons(port);
    } else {
        ((struct sockaddr_in *)address)->sin_port = htons(port);
    }
}
