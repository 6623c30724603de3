#include "log_queue.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"

enum { EXIT_WAIT_S = 1 };

struct batch {
    size_t size_bytes;
    char bytes[LOG_QUEUE_BYTES];
};

/* Lines collect in one batch while the thread writes the other. */
static struct batch batches[2];

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct batch *collecting; /* NULL: the queue isn't in use */
    bool is_writing;
    uint64_t dropped_count, told_count;
    log_queue_gap_cb on_gap;
} queue = {.mutex = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* After an error the rest is lost: there is nowhere to complain to. */
static void write_whole(const char *bytes, size_t size_bytes) {
    while (size_bytes > 0) {
        ssize_t written = write(STDERR_FILENO, bytes, size_bytes);
        if (written >= 0) {
            bytes += written;
            size_bytes -= (size_t)written;
        } else if (errno == EAGAIN) { /* the supervisor has made it non-blocking */
            (void)poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        } else if (errno != EINTR) {
            return;
        }
    }
}

/* One write for each line, so that the lines of processes that share a pipe don't mix. */
static void write_batch(struct batch *batch) {
    for (size_t at = 0; at < batch->size_bytes;) {
        const char *line = batch->bytes + at;
        const char *end = memchr(line, '\n', batch->size_bytes - at);
        size_t size_bytes = end == NULL ? batch->size_bytes - at : (size_t)(end - line) + 1;
        write_whole(line, size_bytes);
        at += size_bytes;
    }
    batch->size_bytes = 0;
}

static void *write_for_ever(void *unused) {
    (void)unused;
    for (;;) {
        (void)pthread_mutex_lock(&queue.mutex);
        queue.is_writing = false;
        while (queue.collecting->size_bytes == 0) {
            (void)pthread_cond_broadcast(&queue.changed);
            (void)pthread_cond_wait(&queue.changed, &queue.mutex);
        }
        struct batch *batch = queue.collecting;
        uint64_t gap = queue.dropped_count - queue.told_count;
        queue.collecting = batch == &batches[0] ? &batches[1] : &batches[0];
        queue.told_count = queue.dropped_count;
        queue.is_writing = true;
        (void)pthread_mutex_unlock(&queue.mutex);
        if (gap > 0) {
            queue.on_gap(gap);
        }
        write_batch(batch);
    }
    return NULL;
}

/* The last lines say why the process ends. A reader that is stuck delays the end by a second. */
void log_queue_flush(void) {
    struct timespec until;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += EXIT_WAIT_S;
    int failure = 0;
    (void)pthread_mutex_lock(&queue.mutex);
    while (failure == 0 && queue.collecting != NULL &&
           (queue.is_writing || queue.collecting->size_bytes > 0)) {
        failure = pthread_cond_clockwait(&queue.changed, &queue.mutex, CLOCK_MONOTONIC, &until);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
}

void log_queue_start(log_queue_gap_cb on_gap) {
    pthread_t thread;
    sigset_t all;
    sigset_t before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before); /* signals are for the other threads */
    (void)pthread_mutex_lock(&queue.mutex);
    if (pthread_create(&thread, NULL, write_for_ever, NULL) == 0) {
        queue.on_gap = on_gap;
        queue.collecting = &batches[0];
        (void)pthread_detach(thread);
        (void)atexit(log_queue_flush);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

bool log_queue_add(const char *line, size_t size_bytes) {
    (void)pthread_mutex_lock(&queue.mutex);
    struct batch *batch = queue.collecting;
    if (batch != NULL && size_bytes > sizeof batch->bytes - batch->size_bytes) {
        queue.dropped_count++;
    } else if (batch != NULL) {
        memcpy(batch->bytes + batch->size_bytes, line, size_bytes);
        batch->size_bytes += size_bytes;
        (void)pthread_cond_broadcast(&queue.changed);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
    return batch != NULL;
}

uint64_t log_queue_dropped_count(void) {
    (void)pthread_mutex_lock(&queue.mutex);
    uint64_t count = queue.dropped_count;
    (void)pthread_mutex_unlock(&queue.mutex);
    return count;
}
