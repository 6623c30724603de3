/* Saves the file `incidents` (the list of open alarms) for the main loop, which must not block
 * on a stalled disk.
 *
 * An incident should be in the file before its alarm is sent. Otherwise, if the process died
 * between the two, the restarted node wouldn't know of the incident, and would never resolve it.
 * But the alarm must also be sent when the disk hangs. So a separate thread writes the file, and
 * the main loop waits for that thread for at most WAIT_MS. After a slower write, the loop stops
 * waiting until a write has been fast again. The loop never waits for the directory sync that
 * follows the write. */
#include <assert.h>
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
    bool is_slow; /* the last write took longer than WAIT_MS */
    /* True while a thread is writing the file `incidents`. That thread then owns the members below,
     * and the main loop must not touch them. */
    bool is_writing;
    const struct node_config *config;
    /* The text being written. It is kept until incident_file_save has returned the write's
     * result. */
    struct buffer text;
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

/* Starts a thread that writes a copy of `text` to the file `incidents`. If there is no memory or
 * thread for that, sets saver.error instead. The caller must hold the mutex. */
static void begin_write(const struct node_config *config, const struct buffer *text) {
    pthread_t thread;
    assert(!saver.is_writing);
    saver.config = config;
    buffer_finish(&saver.text);
    saver.is_writing = buffer_append(&saver.text, text->data, text->size_bytes) &&
                       pthread_create(&thread, NULL, write_file, NULL) == 0;
    if (saver.is_writing) {
        (void)pthread_detach(thread);
    } else {
        error_fill(&saver.error, ERROR_NO_MEMORY, "no memory or thread to write the incidents");
    }
}

/* Waits up to WAIT_MS for the thread that writes the file `incidents`. Doesn't wait at all if the
 * previous write took longer than WAIT_MS. The caller must hold the mutex. */
static void await_quick_write(void) {
    struct timespec until;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    long until_ns = until.tv_nsec + WAIT_MS * (SECOND_NS / 1000);
    until = (struct timespec){until.tv_sec + until_ns / SECOND_NS, until_ns % SECOND_NS};
    while (saver.is_writing && !saver.is_slow &&
           pthread_cond_clockwait(&saver.ended, &saver.mutex, CLOCK_MONOTONIC, &until) == 0) {
    }
}

/* If the disk is slow, incident_file_save returns before its write has ended, and is later called
 * again with the same text. Returns true if such an earlier write of `text` has now ended, so that
 * only its result remains to be returned. The caller must hold the mutex, and no write may be
 * running. */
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
