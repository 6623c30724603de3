/* Writes the file `incidents` from the main loop, which must not wait for a stalled disk.
 *
 * The file should name an incident before its page leaves: if the process ended in between, nobody
 * would end the incident. But the page must also leave when the disk hangs. So a thread writes the
 * file, and the loop waits for that thread only briefly, and only once in a stall. */
#include <pthread.h>
#include <time.h>

#include "notify/alarms.h"

#define WAIT_NS 250000000L
#define SECOND_NS 1000000000L

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    bool is_writing; /* the thread then has the members below */
    const struct node_config *config;
    struct buffer text;
    struct error error;
} saver = {.mutex = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};

static void *write_file(void *unused) {
    (void)unused;
    saver.error.code = incident_file_write(saver.config, &saver.text, &saver.error);
    buffer_finish(&saver.text);
    pthread_mutex_lock(&saver.mutex);
    saver.is_writing = false;
    pthread_cond_signal(&saver.ended);
    pthread_mutex_unlock(&saver.mutex);
    return NULL;
}

/* Returns whether the write has ended in time. The caller holds the mutex. */
static bool write_in_time(const struct node_config *config, const struct buffer *text) {
    pthread_t thread;
    struct timespec until;
    saver.config = config;
    if (!buffer_append(&saver.text, text->data, text->size_bytes) ||
        pthread_create(&thread, NULL, write_file, NULL) != 0) {
        buffer_finish(&saver.text);
        (void)error_set(&saver.error, ERROR_NO_MEMORY,
                        "no memory or thread to write the incidents");
        return true;
    }
    (void)pthread_detach(thread);
    saver.is_writing = true;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += (until.tv_nsec + WAIT_NS) / SECOND_NS;
    until.tv_nsec = (until.tv_nsec + WAIT_NS) % SECOND_NS;
    while (saver.is_writing &&
           pthread_cond_clockwait(&saver.ended, &saver.mutex, CLOCK_MONOTONIC, &until) == 0) {
    }
    return !saver.is_writing;
}

enum error_code incident_file_save(const struct node_config *config, const struct buffer *text,
                                   struct error *error) {
    enum error_code code = ERROR_UNAVAILABLE;
    pthread_mutex_lock(&saver.mutex);
    if (!saver.is_writing && write_in_time(config, text)) {
        *error = saver.error;
        code = error->code;
    }
    pthread_mutex_unlock(&saver.mutex);
    return code;
}
