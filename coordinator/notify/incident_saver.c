/* Writes the file `incidents` from the main loop, which must not wait for a stalled disk.
 *
 * The file should name an incident before its page leaves: if the process ended in between, nobody
 * would end the incident. But the page must also leave when the disk hangs. So a thread writes the
 * file, and the loop waits for that thread at most WAIT_MS. After a write that took longer, the
 * loop doesn't wait again until a write has been quick. Nobody waits for the sync that follows. */
#include <limits.h>
#include <pthread.h>
#include <string.h>
#include <time.h>

#include "base/directory.h"
#include "notify/alarms.h"

#define WAIT_MS 250
#define SECOND_NS 1000000000L

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    bool is_slow;    /* the last write took longer than WAIT_MS */
    bool is_writing; /* the thread then has the members below */
    const struct node_config *config;
    struct buffer text; /* kept until the caller has learned the result */
    struct error error;
} saver = {.mutex = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};

static void *write_file(void *unused) {
    char path[PATH_MAX];
    uint64_t begun_ms = clock_boottime_ms(&clock_system);
    (void)unused;
    (void)incident_file_path(saver.config, path);
    saver.error.code = incident_file_write(saver.config, &saver.text, &saver.error);
    pthread_mutex_lock(&saver.mutex);
    saver.is_slow = clock_boottime_ms(&clock_system) - begun_ms > WAIT_MS;
    saver.is_writing = false;
    pthread_cond_signal(&saver.ended);
    pthread_mutex_unlock(&saver.mutex);
    (void)directory_sync(path, NULL);
    return NULL;
}

/* The caller of this function and of the next two holds the mutex. */
static void begin_write(const struct node_config *config, const struct buffer *text) {
    pthread_t thread;
    saver.config = config;
    buffer_finish(&saver.text);
    saver.is_writing = buffer_append(&saver.text, text->data, text->size_bytes) &&
                       pthread_create(&thread, NULL, write_file, NULL) == 0;
    if (saver.is_writing) {
        (void)pthread_detach(thread);
    } else {
        (void)error_set(&saver.error, ERROR_NO_MEMORY,
                        "no memory or thread to write the incidents");
    }
}

static void await_quick_write(void) {
    struct timespec until;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    long until_ns = until.tv_nsec + WAIT_MS * (SECOND_NS / 1000);
    until = (struct timespec){until.tv_sec + until_ns / SECOND_NS, until_ns % SECOND_NS};
    while (saver.is_writing && !saver.is_slow &&
           pthread_cond_clockwait(&saver.ended, &saver.mutex, CLOCK_MONOTONIC, &until) == 0) {
    }
}

static bool was_written_late(const struct buffer *text) {
    return saver.text.size_bytes == text->size_bytes &&
           memcmp(saver.text.data, text->data, text->size_bytes) == 0;
}

enum error_code incident_file_save(const struct node_config *config, const struct buffer *text,
                                   struct error *error) {
    enum error_code code = ERROR_UNAVAILABLE;
    pthread_mutex_lock(&saver.mutex);
    if (!saver.is_writing && !was_written_late(text)) {
        begin_write(config, text);
        await_quick_write();
    }
    if (!saver.is_writing) {
        buffer_finish(&saver.text);
        *error = saver.error;
        code = error->code;
    }
    pthread_mutex_unlock(&saver.mutex);
    return code;
}
