/* Runs name lookups on a pool of threads, and gives their results to the loop (see
 * net/resolver.h). */
#include "net/resolver.h"

#include <assert.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

enum { THREAD_STACK_BYTES = 1024 * 1024, HOST_BUCKETS = 1024 };

/* One lookup. The pool owns it from when it is queued until the loop takes its result. Only the
 * loop's thread may use `host`. */
struct resolver_job {
    TAILQ_ENTRY(resolver_job) in_pool;
    struct resolver_host *host;
    char name[RESOLVER_NAME_SIZE];
    bool running;
    uint64_t seen_running_ms; /* when resolver_tick first saw it running; 0 before that */
    int status;
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX];
    size_t address_count;
};
TAILQ_HEAD(job_list, resolver_job);
LIST_HEAD(host_list, resolver_host);

/* What the threads and the loop share. A thread that is stuck in a lookup may outlive the
 * resolver. So the pool is freed by the last thread, or by resolver_destroy if there is no
 * thread. */
struct pool {
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    struct job_list queued, running, done;
    uint32_t queued_count, thread_count, idle_count, wanted_count;
    bool closing;
    uv_async_t *async; /* the resolver's handle; must not be used once `closing` is set */
    resolver_function resolve;
};

struct resolver {
    uv_async_t async;
    const struct clock *clock;
    struct pool *pool;
    struct host_list buckets[HOST_BUCKETS];
    void (*on_closed)(void *context);
    void *context;
    uint32_t thread_count; /* not counting the threads that replace stuck ones */
};

static void free_jobs(struct job_list *list) {
    for (struct resolver_job *job = TAILQ_FIRST(list), *next; job != NULL; job = next) {
        next = TAILQ_NEXT(job, in_pool);
        free(job);
    }
}

static int system_resolve(const char *host, struct sockaddr_storage *addresses, size_t max,
                          size_t *ret_count) {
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
    free_jobs(&pool->queued);
    free_jobs(&pool->done);
    assert(TAILQ_EMPTY(&pool->running));
    pthread_cond_destroy(&pool->wake);
    pthread_mutex_destroy(&pool->mutex);
    free(pool);
}

/* The caller holds the mutex. This function releases the mutex during the lookup. */
static void run_job(struct pool *pool, struct resolver_job *job) {
    TAILQ_REMOVE(&pool->queued, job, in_pool);
    pool->queued_count--;
    TAILQ_INSERT_TAIL(&pool->running, job, in_pool);
    job->running = true;
    pthread_mutex_unlock(&pool->mutex);
    size_t count = 0;
    int status = pool->resolve(job->name, job->addresses, RESOLVER_ADDRESSES_MAX, &count);
    assert(count <= RESOLVER_ADDRESSES_MAX);
    pthread_mutex_lock(&pool->mutex);
    TAILQ_REMOVE(&pool->running, job, in_pool);
    job->status = status == 0 && count == 0 ? EAI_NONAME : status;
    job->address_count = job->status == 0 ? count : 0;
    TAILQ_INSERT_TAIL(&pool->done, job, in_pool);
    if (!pool->closing) {
        int rc = uv_async_send(pool->async);
        assert(rc == 0);
    }
}

static void *run_thread(void *argument) {
    struct pool *pool = argument;
    pthread_mutex_lock(&pool->mutex);
    while (!pool->closing && pool->thread_count <= pool->wanted_count) {
        if (!TAILQ_EMPTY(&pool->queued)) {
            run_job(pool, TAILQ_FIRST(&pool->queued));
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

/* The caller holds the mutex. The new thread blocks all signals, so that the main thread
 * receives them. */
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

/* Stores the result of a finished job in its host, and calls the host's waiters. A waiter may
 * release the host, so this function holds a reference meanwhile. */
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
    /* Move the waiters to a list of their own. A callback that waits again then waits for the next
     * lookup. A callback may also cancel other waiters, which takes them out of this list. */
    struct resolver_wait_list due = host->waits;
    LIST_INIT(&host->waits);
    if (!LIST_EMPTY(&due)) {
        LIST_FIRST(&due)->in_host.le_prev = &LIST_FIRST(&due); /* the list has a new head */
    }
    while (!LIST_EMPTY(&due)) {
        struct resolver_wait *wait = LIST_FIRST(&due);
        LIST_REMOVE(wait, in_host);
        wait->host = NULL;
        wait->on_done(wait);
    }
    resolver_host_release(host);
}

static void on_async(uv_async_t *async) {
    struct resolver *resolver = async->data;
    struct pool *pool = resolver->pool;
    struct job_list done = TAILQ_HEAD_INITIALIZER(done);
    pthread_mutex_lock(&pool->mutex);
    TAILQ_CONCAT(&done, &pool->done, in_pool);
    pthread_mutex_unlock(&pool->mutex);
    for (struct resolver_job *job = TAILQ_FIRST(&done), *next; job != NULL; job = next) {
        next = TAILQ_NEXT(job, in_pool);
        complete(resolver, job);
    }
}

struct resolver *resolver_create(uv_loop_t *loop, const struct clock *clock,
                                 const struct resolver_options *options) {
    struct resolver *resolver = allocate_zeroed(sizeof *resolver);
    /* This needs no descriptor, because all such handles share the one of the loop. */
    int rc = uv_async_init(loop, &resolver->async, on_async);
    assert(rc == 0);
    struct pool *pool = allocate_zeroed(sizeof *pool);
    TAILQ_INIT(&pool->queued);
    TAILQ_INIT(&pool->running);
    TAILQ_INIT(&pool->done);
    pthread_mutex_init(&pool->mutex, NULL);
    pthread_cond_init(&pool->wake, NULL);
    pool->wanted_count = options->thread_count;
    pool->async = &resolver->async;
    pool->resolve = options->resolve == NULL ? system_resolve : options->resolve;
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

/* Frees the hosts that were kept only because their lookup is still running. That is safe,
 * because a lookup's thread never uses its host. */
static void free_hosts(struct resolver *resolver) {
    for (size_t i = 0; i < HOST_BUCKETS; i++) {
        for (struct resolver_host *host = LIST_FIRST(&resolver->buckets[i]), *next; host != NULL;
             host = next) {
            assert(host->reference_count == 0);
            next = LIST_NEXT(host, in_bucket);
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

static struct host_list *find_bucket(struct resolver *resolver, const char *name) {
    uint32_t hash = 2166136261u; /* FNV-1a, 32 bits */
    for (const char *p = name; *p != '\0'; p++) {
        hash = (hash ^ (unsigned char)*p) * 16777619u;
    }
    return &resolver->buckets[hash % HOST_BUCKETS];
}

struct resolver_host *resolver_acquire(struct resolver *resolver, const char *name) {
    struct host_list *bucket = find_bucket(resolver, name);
    struct resolver_host *host;
    LIST_FOREACH(host, bucket, in_bucket) {
        if (text_equal(host->name, name)) {
            host->reference_count++;
            return host;
        }
    }
    host = allocate_zeroed(sizeof *host);
    bool fits = TEXT_COPY(host->name, name);
    assert(fits);
    host->resolver = resolver;
    host->reference_count = 1;
    LIST_INSERT_HEAD(bucket, host, in_bucket);
    return host;
}

void resolver_host_release(struct resolver_host *host) {
    assert(host->reference_count > 0);
    host->reference_count--;
    if (host->reference_count > 0 || host->job != NULL) {
        return; /* if a lookup is under way, complete() frees the host later */
    }
    assert(LIST_EMPTY(&host->waits));
    LIST_REMOVE(host, in_bucket);
    free(host);
}

bool resolver_host_is_fresh(const struct resolver_host *host, uint64_t now_ms, uint64_t ttl_ms) {
    return host->completed_ms != 0 && host->status == 0 && now_ms >= host->completed_ms &&
           now_ms - host->completed_ms <= ttl_ms;
}

static bool start_lookup(struct resolver_host *host) {
    struct pool *pool = host->resolver->pool;
    struct resolver_job *job = allocate_zeroed(sizeof *job);
    memcpy(job->name, host->name, sizeof job->name);
    job->host = host;
    pthread_mutex_lock(&pool->mutex);
    if (pool->idle_count <= pool->queued_count && pool->thread_count < pool->wanted_count) {
        (void)start_thread(pool);
    }
    bool served = pool->thread_count > 0;
    if (served) {
        TAILQ_INSERT_TAIL(&pool->queued, job, in_pool);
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
    assert(host != NULL && wait->host == NULL);
    if (host->job == NULL && !start_lookup(host)) {
        return false;
    }
    wait->host = host;
    LIST_INSERT_HEAD(&host->waits, wait, in_host);
    return true;
}

/* Removes the host's lookup from the queue if no thread has begun it. Nobody waits for it any
 * more, and it would delay other lookups. */
static void drop_queued(struct resolver_host *host) {
    struct pool *pool = host->resolver->pool;
    struct resolver_job *job = host->job;
    pthread_mutex_lock(&pool->mutex);
    bool queued = !job->running;
    if (queued) {
        TAILQ_REMOVE(&pool->queued, job, in_pool);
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
    LIST_REMOVE(wait, in_host);
    wait->host = NULL;
    if (LIST_EMPTY(&host->waits) && host->job != NULL) {
        drop_queued(host);
    }
}

void resolver_tick(struct resolver *resolver, uint64_t now_ms) {
    struct pool *pool = resolver->pool;
    uint32_t stuck = 0;
    pthread_mutex_lock(&pool->mutex);
    struct resolver_job *job;
    TAILQ_FOREACH(job, &pool->running, in_pool) {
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
        error_fill(&answer.error, ERROR_UNAVAILABLE, "name %s: %s", host->name,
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
    if (!resolver_wait(lookup->host, &lookup->wait)) {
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
