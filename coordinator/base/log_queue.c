/* Writes log lines to standard error. Standard error may be a pipe, a socket or a terminal whose
 * reader has stopped, and a daemon must not wait for that reader. So after log_never_block,
 * lines go into a queue, which a separate thread writes out. A line that doesn't fit into the
 * queue is dropped and counted.
 *
 * A regular file has no reader, but its disk may hang. After a warning or an error, the caller
 * waits for the thread there, so that the file has the line even if the process is killed right
 * afterwards. If the wait lasts too long, nobody waits any more until the thread has caught up.
 * Waiting for every line would slow down every commit.
 *
 * The functions are declared in base/log.h. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"

enum { EXIT_WAIT_MS = 1000, FILE_WAIT_MS = 250, COLLECT_MS = 2 };

struct batch {
    size_t size_bytes;
    char bytes[LOG_QUEUE_BYTES];
};

/* Lines collect in one batch while the thread writes the other. */
static struct batch batches[2];

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    pthread_cond_t awaited;   /* signalled when a caller begins to wait for the thread */
    unsigned waiting_count;   /* callers that wait for the thread */
    struct batch *collecting; /* NULL if the queue isn't in use */
    bool is_writing;
    bool is_file, is_behind; /* is_behind: the file has missed FILE_WAIT_MS */
    uint64_t dropped_count, told_count;
} queue = {.mutex = PTHREAD_MUTEX_INITIALIZER,
           .changed = PTHREAD_COND_INITIALIZER,
           .awaited = PTHREAD_COND_INITIALIZER};

/* Writes all the bytes to standard error. After an error the remaining bytes are dropped,
 * because there is no other place to report the error. */
static void write_whole(const char *bytes, size_t size_bytes) {
    while (size_bytes > 0) {
        ssize_t written = write(STDERR_FILENO, bytes, size_bytes);
        if (written >= 0) {
            bytes += written;
            size_bytes -= (size_t)written;
        } else if (errno == EAGAIN) { /* the parent process has made the pipe non-blocking */
            (void)poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        } else if (errno != EINTR) {
            return;
        }
    }
}

/* A pipe gets one write for each line, so that the lines of processes that share it don't mix. */
static void write_batch(struct batch *batch) {
    for (size_t at = 0; at < batch->size_bytes;) {
        const char *line = batch->bytes + at;
        const char *end = queue.is_file ? NULL : memchr(line, '\n', batch->size_bytes - at);
        size_t size_bytes = end == NULL ? batch->size_bytes - at : (size_t)(end - line) + 1;
        write_whole(line, size_bytes);
        at += size_bytes;
    }
    batch->size_bytes = 0;
}

static struct timespec time_in(long ms) {
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    long ns = now.tv_nsec + ms * 1000000;
    return (struct timespec){now.tv_sec + ns / 1000000000, ns % 1000000000};
}

static void *write_for_ever(void *unused) {
    (void)unused;
    for (;;) {
        (void)pthread_mutex_lock(&queue.mutex);
        queue.is_writing = false;
        if (queue.waiting_count == 0) {
            /* Let lines collect. Waking this thread for each line would slow down every commit. */
            struct timespec until = time_in(COLLECT_MS);
            (void)pthread_cond_clockwait(&queue.awaited, &queue.mutex, CLOCK_MONOTONIC, &until);
        }
        while (queue.collecting->size_bytes == 0) {
            queue.is_behind = false;
            (void)pthread_cond_broadcast(&queue.changed);
            (void)pthread_cond_wait(&queue.changed, &queue.mutex);
        }
        struct batch *batch = queue.collecting;
        uint64_t gap = queue.dropped_count - queue.told_count;
        queue.collecting = batch == &batches[0] ? &batches[1] : &batches[0];
        queue.told_count = queue.dropped_count;
        queue.is_writing = true;
        queue.is_behind = queue.is_behind || gap > 0; /* this thread can't wait for itself */
        (void)pthread_mutex_unlock(&queue.mutex);
        if (gap > 0) {
            LOG_EVENT(LOG_LINES_DROPPED, LOG_U64("count", gap));
        }
        write_batch(batch);
    }
    return NULL;
}

static bool is_written(void) {
    return queue.collecting == NULL || (!queue.is_writing && queue.collecting->size_bytes == 0);
}

/* Returns whether the queue was written in time. The caller holds the mutex. */
static bool wait_until_written(long most_ms) {
    struct timespec until = time_in(most_ms);
    int failure = 0;
    queue.waiting_count++;
    (void)pthread_cond_signal(&queue.awaited);
    while (!is_written() && failure == 0) {
        failure = pthread_cond_clockwait(&queue.changed, &queue.mutex, CLOCK_MONOTONIC, &until);
    }
    queue.waiting_count--;
    return is_written();
}

/* Waits until the queue is written, because the last lines say why the process ends. If the
 * reader is stuck, the wait ends after EXIT_WAIT_MS. */
void log_flush(void) {
    (void)pthread_mutex_lock(&queue.mutex);
    (void)wait_until_written(EXIT_WAIT_MS);
    (void)pthread_mutex_unlock(&queue.mutex);
}

/* If no thread can be started, the queue stays unused, and each caller writes its own lines. */
void log_never_block(void) {
    struct stat status;
    if (fstat(STDERR_FILENO, &status) != 0) {
        return;
    }
    pthread_t thread;
    sigset_t all;
    sigset_t before;
    (void)sigfillset(&all);
    /* Start the thread with all signals blocked, so that the other threads get them. */
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    (void)pthread_mutex_lock(&queue.mutex);
    if (pthread_create(&thread, NULL, write_for_ever, NULL) == 0) {
        queue.collecting = &batches[0];
        queue.is_file = S_ISREG(status.st_mode);
        (void)pthread_detach(thread);
        (void)atexit(log_flush);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void log_write_plain(const char *lines, size_t size_bytes) {
    (void)pthread_mutex_lock(&queue.mutex);
    struct batch *batch = queue.collecting;
    if (batch != NULL && size_bytes > sizeof batch->bytes - batch->size_bytes) {
        queue.dropped_count++;
    } else if (batch != NULL) {
        memcpy(batch->bytes + batch->size_bytes, lines, size_bytes);
        batch->size_bytes += size_bytes;
        (void)pthread_cond_broadcast(&queue.changed);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
    if (batch == NULL) {
        ssize_t written = write(STDERR_FILENO, lines, size_bytes);
        (void)written; /* an error can't be reported, because the log itself has failed */
    }
}

void log_await_file(void) {
    (void)pthread_mutex_lock(&queue.mutex);
    if (queue.is_file && !queue.is_behind) {
        queue.is_behind = !wait_until_written(FILE_WAIT_MS);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
}

uint64_t log_dropped_count(void) {
    (void)pthread_mutex_lock(&queue.mutex);
    uint64_t count = queue.dropped_count;
    (void)pthread_mutex_unlock(&queue.mutex);
    return count;
}
