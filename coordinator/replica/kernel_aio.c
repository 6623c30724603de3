/* Replaces syscall(3), so that the asynchronous I/O (AIO) calls of libraft's disk backend, raft_uv,
 * don't block the event loop (see kernel_aio.h). */
#include "kernel_aio.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The most kernel AIO contexts (one for each open file of the Raft log) that this file can track,
 * in order to destroy them on a background thread. libraft destroys any further contexts, and
 * closes their files, on the event loop as usual. */
#define SEGMENT_MAX 64

typedef long (*syscall_function)(long number, ...);

/* raft_uv has one AIO context for each segment (file of the Raft log) that it writes. */
struct segment {
    long context; /* the AIO context, or 0 if this array element is unused */
    int fd;       /* our duplicate of the segment's file descriptor, or -1 */
    bool is_closed;
};

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    bool has_thread, on;
    struct segment segments[SEGMENT_MAX];
} shared = {.mutex = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER};

static syscall_function next_syscall(void) {
    static _Atomic(syscall_function) next;
    syscall_function function = atomic_load_explicit(&next, memory_order_acquire);
    if (function == NULL) {
        void *symbol = dlsym(RTLD_NEXT, "syscall");
        if (symbol == NULL) {
            abort();
        }
        /* ISO C has no cast to a function pointer */
        memcpy(&function, &symbol, sizeof function);
        atomic_store_explicit(&next, function, memory_order_release);
    }
    return function;
}

static struct segment *find_closed(void) {
    for (size_t i = 0; i < SEGMENT_MAX; i++) {
        if (shared.segments[i].is_closed) {
            return &shared.segments[i];
        }
    }
    return NULL;
}

static void *destroy_thread(void *argument) {
    (void)argument;
    pthread_mutex_lock(&shared.mutex);
    for (;;) {
        struct segment *closed;
        while ((closed = find_closed()) == NULL) {
            pthread_cond_wait(&shared.wake, &shared.mutex);
        }
        struct segment segment = *closed;
        *closed = (struct segment){0};
        pthread_mutex_unlock(&shared.mutex);
        if (segment.fd >= 0) {
            (void)close(segment.fd);
        }
        (void)next_syscall()(SYS_io_destroy, segment.context, 0L, 0L, 0L, 0L, 0L);
        pthread_mutex_lock(&shared.mutex);
    }
    return NULL;
}

/* Returns the entry for the AIO context, and adds one if there is none. Returns NULL instead of
 * adding if kernel_aio_offload is off, or if the array is full. The caller holds the mutex. */
static struct segment *segment_of(long context) {
    struct segment *unused = NULL;
    for (size_t i = 0; i < SEGMENT_MAX; i++) {
        if (shared.segments[i].context == context) {
            return &shared.segments[i];
        }
        unused = shared.segments[i].context == 0 ? &shared.segments[i] : unused;
    }
    if (unused == NULL || !shared.on || !shared.has_thread) {
        return NULL;
    }
    *unused = (struct segment){.context = context, .fd = -1};
    return unused;
}

/* Called for each io_submit(2). Returns false if the write must be refused because it has the flag
 * RWF_NOWAIT; libraft then writes from libuv's thread pool, where blocking does no harm. Otherwise
 * duplicates the log file's descriptor at the first write, so that libraft's close(2) won't be the
 * file's last close, which may wait for the disk. */
static bool admit_write(long context, const struct iocb *request) {
    pthread_mutex_lock(&shared.mutex);
    bool is_refused = shared.on && (request->aio_rw_flags & RWF_NOWAIT) != 0;
    struct segment *segment = is_refused ? NULL : segment_of(context);
    if (segment != NULL && segment->fd < 0) {
        segment->fd = fcntl((int)request->aio_fildes, F_DUPFD_CLOEXEC, 0);
    }
    pthread_mutex_unlock(&shared.mutex);
    return !is_refused;
}

/* Hands the AIO context to the background thread, which destroys it. Returns false if the caller
 * must destroy the context itself. */
static bool take_over(long context) {
    pthread_mutex_lock(&shared.mutex);
    struct segment *segment = segment_of(context);
    if (segment != NULL) {
        segment->is_closed = true;
        pthread_cond_signal(&shared.wake);
    }
    pthread_mutex_unlock(&shared.mutex);
    return segment != NULL;
}

void kernel_aio_offload(bool on) {
    pthread_mutex_lock(&shared.mutex);
    shared.on = on;
    if (on && !shared.has_thread) {
        pthread_t thread;
        shared.has_thread = pthread_create(&thread, NULL, destroy_thread, NULL) == 0;
        if (shared.has_thread) {
            (void)pthread_detach(thread);
        }
    }
    pthread_mutex_unlock(&shared.mutex);
}

/* Replaces libc's syscall(3). A system call has up to six arguments. Like libc, this function
 * reads all six, even if the caller passed fewer. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc calls it __sysno */
long syscall(long number, ...) {
    long arguments[6];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < 6; i++) {
        arguments[i] = va_arg(list, long);
    }
    va_end(list);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the argument is a pointer */
    if (number == SYS_io_submit && !admit_write(arguments[0], *(struct iocb **)arguments[2])) {
        errno = EOPNOTSUPP;
        return -1;
    }
    if (number == SYS_io_destroy && take_over(arguments[0])) {
        return 0;
    }
    return next_syscall()(number, arguments[0], arguments[1], arguments[2], arguments[3],
                          arguments[4], arguments[5]);
}
