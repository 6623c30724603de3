/* The pool of threads that runs libmongoc, and the hand-over of questions and answers between the
 * loop and those threads (see mongo/client.h). lane.c has what a thread does for one question. */
#include "mongo/client.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/allocate.h"
#include "base/text.h"
#include "lane.h"

#define STACK_BYTES (512 * 1024) /* OpenSSL and the resolver need less than half of it */

/* The stage of a job tells whether the loop or a thread may use the job. The stage changes only
 * under the pool's lock. */
enum stage {
    STAGE_QUEUED,    /* in its link's queue */
    STAGE_RUNNING,   /* a thread runs the job */
    STAGE_DONE,      /* in the pool's `done` queue, from which the loop takes the job */
    STAGE_ABANDONED, /* the callback was called already; the running thread frees the job */
};

/* One question to a member. */
struct job {
    STAILQ_ENTRY(job) next; /* in the link's queue, or in the pool's `done` queue */
    struct mongo_link *link;
    enum stage stage;
    enum mongo_manner manner;
    char database[NAME_SIZE + 1];
    bson_t *command; /* NULL: the job looks up the seeds */
    uint32_t timeout_ms;
    struct mongo_outcome outcome;
    /* Only the loop uses the following members. */
    SLIST_ENTRY(job) next_unanswered;
    uint64_t begin_ms, deadline_ms;
    mongo_reply_cb callback;
    void *context;
};

STAILQ_HEAD(job_queue, job);
STAILQ_HEAD(link_queue, mongo_link);

/* A link outlives mongo_link_destroy until a thread has closed its connection. */
struct mongo_link {
    struct mongo_client *client; /* only the loop uses this member */
    struct mongo_lane lane;
    struct job_queue jobs;
    STAILQ_ENTRY(mongo_link) next; /* in one of the pool's queues */
    bool busy;                     /* a thread runs one of the link's jobs */
    bool ready;                    /* the link waits for a thread, in the queue of ready_queue() */
    bool failed;                   /* the last job got no answer from the server */
    bool orphan;                   /* mongo_link_destroy was called */
    /* The result of the last job if its login failed after the deadline, and otherwise OK. A login
     * that is refused slowly must not look like a member that hangs. */
    enum mongo_result late;
    enum mongo_login_fault late_fault;
};

/* What the loop shares with the threads. The pool outlives the client while a thread hangs. */
struct pool {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    uv_async_t *async; /* NULL: the client was destroyed, and the threads must end */
    uint32_t thread_max, thread_count, idle_count, failed_busy_count;
    uint32_t starting_count;        /* threads that haven't looked for work yet */
    struct link_queue good, failed; /* the ready links, by the outcome of their last job */
    struct link_queue leaving;      /* destroyed links whose connections must still be closed */
    struct job_queue done;
};

struct mongo_client {
    uv_loop_t *loop;
    struct pool *pool;
    uv_async_t async;
    uv_timer_t timer;
    SLIST_HEAD(, job) unanswered; /* the jobs whose callbacks weren't called yet */
    uint32_t link_count, open_handles;
    void (*on_closed)(void *context);
    void *closed_context;
};

static void free_job(struct job *job) {
    bson_destroy(job->command);
    bson_destroy(job->outcome.document);
    free(job);
}

static void free_link(struct mongo_link *link) {
    mongo_lane_disconnect(&link->lane);
    free(link);
}

static void free_pool(struct pool *pool) {
    (void)pthread_cond_destroy(&pool->wake);
    (void)pthread_mutex_destroy(&pool->lock);
    free(pool);
}

/* --- the pool: except for thread_main, these functions are called with its lock held --- */

static struct link_queue *ready_queue(struct pool *pool, const struct mongo_link *link) {
    return link->failed ? &pool->failed : &pool->good;
}

static void make_ready(struct pool *pool, struct mongo_link *link) {
    assert(!link->ready && !link->busy && !STAILQ_EMPTY(&link->jobs));
    link->ready = true;
    STAILQ_INSERT_TAIL(ready_queue(pool, link), link, next);
}

static void remove_ready(struct pool *pool, struct mongo_link *link) {
    STAILQ_REMOVE(ready_queue(pool, link), link, mongo_link, next);
    link->ready = false;
}

static uint32_t failed_busy_max(const struct pool *pool) {
    return (pool->thread_max + 1) / 2;
}

/* Returns the link that a free thread must serve, or NULL. Links whose last job has failed come
 * last, and get at most half of the threads. */
static struct mongo_link *find_ready(const struct pool *pool) {
    if (!STAILQ_EMPTY(&pool->good)) {
        return STAILQ_FIRST(&pool->good);
    }
    return pool->failed_busy_count < failed_busy_max(pool) ? STAILQ_FIRST(&pool->failed) : NULL;
}

/* Hands a finished job to the loop, or frees the job if nobody waits for it any more. */
static void finish_job(struct pool *pool, struct mongo_link *link, struct job *job) {
    enum mongo_result result = job->outcome.result;
    bool is_late = job->stage == STAGE_ABANDONED;
    link->failed = result != MONGO_RESULT_OK && result != MONGO_RESULT_SERVER;
    link->late = is_late && mongo_result_is_login(result) ? result : MONGO_RESULT_OK;
    link->late_fault = job->outcome.login_fault;
    if (is_late) {
        free_job(job);
        return;
    }
    job->stage = STAGE_DONE;
    STAILQ_INSERT_TAIL(&pool->done, job, next);
    if (pool->async != NULL) {
        (void)uv_async_send(pool->async);
    }
}

/* Frees a destroyed link. Closing its connection talks to the server and may hang, so this is done
 * on a thread, and without the lock. */
static void close_link(struct pool *pool, struct mongo_link *link) {
    (void)pthread_mutex_unlock(&pool->lock);
    free_link(link);
    (void)pthread_mutex_lock(&pool->lock);
}

/* Runs the first job of a ready link. The lock is released while libmongoc blocks. */
static void run_job(struct pool *pool, struct mongo_link *link) {
    struct job *job = STAILQ_FIRST(&link->jobs);
    STAILQ_REMOVE_HEAD(&link->jobs, next);
    remove_ready(pool, link);
    link->busy = true;
    job->stage = STAGE_RUNNING;
    pool->failed_busy_count += link->failed;
    (void)pthread_mutex_unlock(&pool->lock);
    if (job->command == NULL) {
        mongo_lane_look_up(&link->lane, &job->outcome);
    } else {
        mongo_lane_ask(&link->lane, job->database, job->command, job->manner, job->timeout_ms,
                       &job->outcome);
    }
    (void)pthread_mutex_lock(&pool->lock);
    pool->failed_busy_count -= link->failed;
    link->busy = false;
    finish_job(pool, link, job);
    if (link->orphan) {
        close_link(pool, link);
    } else if (!STAILQ_EMPTY(&link->jobs)) {
        make_ready(pool, link);
    }
}

static void *thread_main(void *context) {
    struct pool *pool = context;
    (void)pthread_mutex_lock(&pool->lock);
    pool->starting_count--;
    while (true) {
        struct mongo_link *link = find_ready(pool);
        if (link != NULL) {
            run_job(pool, link);
        } else if (!STAILQ_EMPTY(&pool->leaving)) {
            link = STAILQ_FIRST(&pool->leaving);
            STAILQ_REMOVE_HEAD(&pool->leaving, next);
            close_link(pool, link);
        } else if (pool->async == NULL) {
            break;
        } else {
            pool->idle_count++;
            (void)pthread_cond_wait(&pool->wake, &pool->lock);
            pool->idle_count--;
        }
    }
    bool last = --pool->thread_count == 0 && pool->async == NULL;
    (void)pthread_mutex_unlock(&pool->lock);
    if (last) {
        free_pool(pool);
    }
    return NULL;
}

/* Wakes an idle thread for a link that has become ready, and starts a thread if too few are idle.
 * If no thread can be started, the job waits for a busy thread, or ends at its deadline. */
static void want_thread(struct pool *pool) {
    pthread_attr_t attributes;
    pthread_t thread;
    sigset_t all;
    sigset_t old;
    if (pool->idle_count > 0) {
        (void)pthread_cond_signal(&pool->wake);
    }
    uint32_t waiting = 0;
    uint32_t failed_busy = pool->failed_busy_count;
    const struct mongo_link *link;
    STAILQ_FOREACH(link, &pool->good, next) {
        waiting++;
    }
    STAILQ_FOREACH(link, &pool->failed, next) {
        waiting += failed_busy++ < failed_busy_max(pool);
    }
    if (waiting <= pool->idle_count + pool->starting_count ||
        pool->thread_count == pool->thread_max || pthread_attr_init(&attributes) != 0) {
        return;
    }
    (void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    (void)pthread_attr_setstacksize(&attributes, STACK_BYTES);
    (void)sigfillset(&all); /* only the loop's thread handles signals */
    (void)pthread_sigmask(SIG_SETMASK, &all, &old);
    if (pthread_create(&thread, &attributes, thread_main, pool) == 0) {
        pool->thread_count++;
        pool->starting_count++;
    }
    (void)pthread_sigmask(SIG_SETMASK, &old, NULL);
    (void)pthread_attr_destroy(&attributes);
}

/* --- the loop's side --- */

static uint64_t now_ms(void) {
    return uv_hrtime() / 1000000;
}

/* Takes a job out of its queue, so that the caller may free the job. Returns false if a thread is
 * running the job; that thread then frees it. */
static bool take_back(struct pool *pool, struct job *job) {
    struct mongo_link *link = job->link;
    (void)pthread_mutex_lock(&pool->lock);
    bool is_running = job->stage == STAGE_RUNNING;
    if (is_running) {
        job->stage = STAGE_ABANDONED;
    } else if (job->stage == STAGE_DONE) {
        STAILQ_REMOVE(&pool->done, job, job, next);
    } else {
        STAILQ_REMOVE(&link->jobs, job, job, next);
        if (link->ready && STAILQ_EMPTY(&link->jobs)) {
            remove_ready(pool, link);
        }
    }
    (void)pthread_mutex_unlock(&pool->lock);
    return !is_running;
}

static void give_up(struct mongo_client *client, struct job *job, struct mongo_reply reply) {
    mongo_reply_cb callback = job->callback;
    void *context = job->context;
    reply.took_ms = (uint32_t)(now_ms() - job->begin_ms);
    SLIST_REMOVE(&client->unanswered, job, job, next_unanswered);
    if (take_back(client->pool, job)) {
        free_job(job);
    }
    callback(context, &reply);
}

static void deliver_done(struct mongo_client *client) {
    while (true) {
        struct pool *pool = client->pool;
        (void)pthread_mutex_lock(&pool->lock);
        struct job *job = STAILQ_FIRST(&pool->done);
        if (job != NULL) {
            STAILQ_REMOVE_HEAD(&pool->done, next);
        }
        (void)pthread_mutex_unlock(&pool->lock);
        if (job == NULL) {
            return;
        }
        SLIST_REMOVE(&client->unanswered, job, job, next_unanswered);
        struct mongo_reply reply = {
            .result = job->outcome.result,
            .server_code = job->outcome.server_code,
            .took_ms = (uint32_t)(now_ms() - job->begin_ms),
            .document = job->outcome.document,
            .detail = job->outcome.detail,
            .login_fault = job->outcome.login_fault,
            .is_anonymous = job->outcome.is_anonymous,
        };
        job->callback(job->context, &reply);
        free_job(job);
    }
}

static void arm(struct mongo_client *client);

static void on_async(uv_async_t *async) {
    deliver_done(async->data);
}

/* Ends a job at its deadline. A job that never got a thread says nothing about the member. */
static void expire(struct mongo_client *client, struct job *job) {
    (void)pthread_mutex_lock(&client->pool->lock);
    bool starved = job->stage == STAGE_QUEUED && !job->link->busy;
    struct mongo_reply late = {.result = job->link->late,
                               .login_fault = job->link->late_fault,
                               .detail = "the last login was refused, too late"};
    (void)pthread_mutex_unlock(&client->pool->lock);
    if (starved) {
        give_up(client, job,
                (struct mongo_reply){.result = MONGO_RESULT_BUSY, .detail = "no thread was free"});
    } else if (late.result != MONGO_RESULT_OK) {
        give_up(client, job, late);
    } else {
        give_up(
            client, job,
            (struct mongo_reply){.result = MONGO_RESULT_TIMEOUT, .detail = "no answer in time"});
    }
}

static void on_timer(uv_timer_t *timer) {
    struct mongo_client *client = timer->data;
    deliver_done(client); /* after a delay of the loop, answers count before deadlines */
    uint64_t now = now_ms();
    for (struct job *job = SLIST_FIRST(&client->unanswered); job != NULL;) {
        if (job->deadline_ms <= now) {
            expire(client, job);
            job = SLIST_FIRST(&client->unanswered); /* the callback may have changed the list */
        } else {
            job = SLIST_NEXT(job, next_unanswered);
        }
    }
    arm(client);
}

static void arm(struct mongo_client *client) {
    uint64_t first_ms = UINT64_MAX;
    const struct job *job;
    SLIST_FOREACH(job, &client->unanswered, next_unanswered) {
        first_ms = job->deadline_ms < first_ms ? job->deadline_ms : first_ms;
    }
    if (first_ms == UINT64_MAX || uv_is_closing((uv_handle_t *)&client->timer)) {
        (void)uv_timer_stop(&client->timer);
        return;
    }
    uint64_t now = now_ms();
    uv_update_time(client->loop);
    (void)uv_timer_start(&client->timer, on_timer, first_ms > now ? first_ms - now : 0, 0);
}

static struct job *new_job(struct mongo_link *link, uint32_t timeout_ms, mongo_reply_cb callback,
                           void *context) {
    struct job *job = allocate_zeroed(sizeof *job);
    job->link = link;
    job->timeout_ms = timeout_ms;
    job->begin_ms = now_ms();
    job->deadline_ms = job->begin_ms + timeout_ms;
    job->callback = callback;
    job->context = context;
    return job;
}

static void start_job(struct mongo_link *link, struct job *job) {
    struct mongo_client *client = link->client;
    struct pool *pool = client->pool;
    SLIST_INSERT_HEAD(&client->unanswered, job, next_unanswered);
    (void)pthread_mutex_lock(&pool->lock);
    STAILQ_INSERT_TAIL(&link->jobs, job, next);
    if (!link->busy && !link->ready) {
        make_ready(pool, link);
    }
    want_thread(pool);
    (void)pthread_mutex_unlock(&pool->lock);
    arm(client);
}

void mongo_link_ask(struct mongo_link *link, const char *database, const bson_t *command,
                    enum mongo_manner manner, uint32_t timeout_ms, mongo_reply_cb callback,
                    void *context) {
    struct job *job = new_job(link, timeout_ms, callback, context);
    job->manner = manner;
    bool fits = TEXT_COPY(job->database, database);
    assert(fits);
    job->command = bson_copy(command);
    start_job(link, job);
}

void mongo_link_look_up(struct mongo_link *link, uint32_t timeout_ms, mongo_reply_cb callback,
                        void *context) {
    start_job(link, new_job(link, timeout_ms, callback, context));
}

struct mongo_link *mongo_link_create(struct mongo_client *client,
                                     const struct mongo_target *target) {
    struct mongo_link *link = allocate_zeroed(sizeof *link);
    link->client = client;
    link->lane.target = *target;
    STAILQ_INIT(&link->jobs);
    client->link_count++;
    return link;
}

void mongo_link_destroy(struct mongo_link *link) {
    if (link == NULL) {
        return;
    }
    struct mongo_client *client = link->client;
    struct pool *pool = client->pool;
    for (struct job *job = SLIST_FIRST(&client->unanswered); job != NULL;) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): give_up unlinks the job that it frees */
        if (job->link == link) {
            give_up(client, job,
                    (struct mongo_reply){.result = MONGO_RESULT_CANCELLED,
                                         .detail = "the asker gave up"});
            job = SLIST_FIRST(&client->unanswered); /* the callback may have changed the list */
        } else {
            job = SLIST_NEXT(job, next_unanswered);
        }
    }
    (void)pthread_mutex_lock(&pool->lock);
    assert(STAILQ_EMPTY(&link->jobs) && !link->ready);
    link->orphan = true; /* if the link is busy, its thread frees it */
    if (pool->thread_count == 0) {
        free_link(link); /* no thread has ever connected it, so this can't block */
    } else if (!link->busy) {
        STAILQ_INSERT_HEAD(&pool->leaving, link, next);
        (void)pthread_cond_signal(&pool->wake);
    }
    (void)pthread_mutex_unlock(&pool->lock);
    assert(client->link_count > 0);
    client->link_count--;
}

struct mongo_client *mongo_client_create(uv_loop_t *loop, uint32_t thread_max) {
    struct mongo_client *client = allocate_zeroed(sizeof *client);
    /* This needs no descriptor, because all such handles share the one of the loop. */
    int rc = uv_async_init(loop, &client->async, on_async);
    assert(rc == 0);
    struct pool *pool = allocate_zeroed(sizeof *pool);
    STAILQ_INIT(&pool->good);
    STAILQ_INIT(&pool->failed);
    STAILQ_INIT(&pool->leaving);
    STAILQ_INIT(&pool->done);
    (void)pthread_mutex_init(&pool->lock, NULL);
    (void)pthread_cond_init(&pool->wake, NULL);
    pool->thread_max = thread_max == 0 ? MONGO_THREAD_MAX : thread_max;
    pool->async = &client->async;
    client->loop = loop;
    client->pool = pool;
    client->async.data = client;
    (void)uv_timer_init(loop, &client->timer);
    client->timer.data = client;
    client->open_handles = 2;
    return client;
}

static void on_handle_closed(uv_handle_t *handle) {
    struct mongo_client *client = handle->data;
    if (--client->open_handles == 0) {
        void (*on_closed)(void *) = client->on_closed;
        void *context = client->closed_context;
        free(client);
        on_closed(context);
    }
}

void mongo_client_destroy(struct mongo_client *client, void (*on_closed)(void *context),
                          void *context) {
    if (client == NULL) {
        on_closed(context);
        return;
    }
    assert(client->link_count == 0 && SLIST_EMPTY(&client->unanswered));
    struct pool *pool = client->pool;
    client->on_closed = on_closed;
    client->closed_context = context;
    (void)pthread_mutex_lock(&pool->lock);
    assert(STAILQ_EMPTY(&pool->done));
    pool->async = NULL;
    bool last = pool->thread_count == 0;
    (void)pthread_cond_broadcast(&pool->wake);
    (void)pthread_mutex_unlock(&pool->lock);
    if (last) {
        free_pool(pool);
    }
    uv_close((uv_handle_t *)&client->async, on_handle_closed);
    uv_close((uv_handle_t *)&client->timer, on_handle_closed);
}
