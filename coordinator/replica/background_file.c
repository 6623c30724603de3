/* A thread that replaces one small file whenever new content is waiting (see
 * replica/background_file.h). */
#include "replica/background_file.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/file.h"
#include "base/log.h"
#include "storage.h"

struct background_file {
    char path[PATH_MAX];
    pthread_t thread;
    pthread_mutex_t mutex; /* guards the members below; never held during disk I/O */
    pthread_cond_t wake;
    char *waiting; /* the content to write next, or NULL */
    size_t waiting_bytes;
    bool stop;
};

/* Waits for content to write. Returns NULL when the thread should end. */
static char *take_waiting(struct background_file *file, size_t *ret_size_bytes) {
    pthread_mutex_lock(&file->mutex);
    while (file->waiting == NULL && !file->stop) {
        pthread_cond_wait(&file->wake, &file->mutex);
    }
    char *bytes = file->waiting;
    *ret_size_bytes = file->waiting_bytes;
    file->waiting = NULL;
    pthread_mutex_unlock(&file->mutex);
    return bytes;
}

static void *write_thread(void *argument) {
    struct background_file *file = argument;
    bool failed_before = false;
    size_t size_bytes = 0;
    char *bytes;
    while ((bytes = take_waiting(file, &size_bytes)) != NULL) {
        struct error error;
        bool failed = file_replace(file->path, bytes, size_bytes, &error) != ERROR_OK;
        if (failed && !failed_before) {
            LOG_EVENT(FILE_NOT_WRITTEN, LOG_TEXT("why", error.message));
        }
        failed_before = failed;
        free(bytes);
    }
    return NULL;
}

static void free_file(struct background_file *file) {
    pthread_cond_destroy(&file->wake);
    pthread_mutex_destroy(&file->mutex);
    free(file);
}

enum error_code background_file_create(const char *directory, const char *name,
                                       struct buffer *content, struct background_file **ret_file,
                                       struct error *error) {
    struct background_file *file = allocate_zeroed(sizeof *file);
    pthread_mutex_init(&file->mutex, NULL);
    pthread_cond_init(&file->wake, NULL);
    enum error_code code = storage_path(directory, name, file->path, error);
    if (code == ERROR_OK && pthread_create(&file->thread, NULL, write_thread, file) != 0) {
        code = error_set(error, ERROR_NO_MEMORY, "can't start a thread");
    }
    if (code != ERROR_OK) {
        free_file(file);
        return code;
    }
    char *bytes = NULL;
    size_t size_bytes = 0;
    if (file_read(file->path, content->limit_bytes, &bytes, &size_bytes, NULL) == ERROR_OK) {
        (void)buffer_append(content, bytes, size_bytes);
        file_forget(bytes, size_bytes);
    }
    *ret_file = file;
    return ERROR_OK;
}

void background_file_replace(struct background_file *file, struct buffer *content) {
    pthread_mutex_lock(&file->mutex);
    free(file->waiting);
    file->waiting_bytes = content->size_bytes;
    file->waiting = buffer_take(content);
    pthread_cond_signal(&file->wake);
    pthread_mutex_unlock(&file->mutex);
}

void background_file_destroy(struct background_file *file) {
    if (file == NULL) {
        return;
    }
    pthread_mutex_lock(&file->mutex);
    file->stop = true;
    pthread_cond_signal(&file->wake);
    pthread_mutex_unlock(&file->mutex);
    (void)pthread_join(file->thread, NULL);
    free_file(file);
}
