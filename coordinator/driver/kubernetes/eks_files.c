/* Reads and writes the files with the addresses of EKS clusters (see eks_files.h). */
#include "eks_files.h"

#include <dirent.h>
#include <fnmatch.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/checksum.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"

#define FILE_MAX_BYTES (64 * 1024)

struct eks_file {
    struct eks_file *next;
    char *path, *text;
    size_t size_bytes;
};

struct eks_file *eks_files_load(const char *directory, uint32_t count_max) {
    struct eks_file *files = NULL;
    DIR *folder = opendir(directory);
    const struct dirent *entry;
    while (folder != NULL && count_max > 0 && (entry = readdir(folder)) != NULL) {
        char path[PATH_MAX];
        struct eks_file read = {.next = files};
        struct error error;
        if (fnmatch(EKS_FILE_PREFIX "*" EKS_FILE_SUFFIX, entry->d_name, 0) == 0 &&
            directory_path(directory, entry->d_name, path, &error) == ERROR_OK &&
            file_read(path, FILE_MAX_BYTES, &read.text, &read.size_bytes, &error) == ERROR_OK) {
            files = allocate_zeroed(sizeof *files);
            *files = read;
            files->path = allocate_text(path);
            count_max--;
        }
    }
    if (folder != NULL) {
        (void)closedir(folder);
    }
    return files;
}

void eks_files_destroy(struct eks_file *files) {
    while (files != NULL) {
        struct eks_file *file = files;
        files = file->next;
        free(file->path);
        free(file->text);
        free(file);
    }
}

bool eks_files_find(const struct eks_file *files, const char *path, const struct eks_name *name,
                    struct eks_cluster *ret_cluster) {
    struct error error;
    while (files != NULL && !text_equal(files->path, path)) {
        files = files->next;
    }
    return files != NULL && checksum_json_holds(files->text, files->size_bytes) &&
           eks_cluster_read(files->text, files->size_bytes, name, ret_cluster, &error) == ERROR_OK;
}

struct storing {
    uv_work_t work;
    char *path;
    struct buffer text;
    void (*on_ended)(void *context);
    void *context;
};

static void replace_file(uv_work_t *work) {
    /* Lets only one worker thread at a time write a cluster's cache file. Two IAM roles of one AWS
     * account share the file for a cluster, so concurrent writes would collide on the same
     * temporary file. */
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    const struct storing *storing = work->data;
    struct error error;
    pthread_mutex_lock(&mutex);
    if (!storing->text.failed && file_replace(storing->path, storing->text.data,
                                              storing->text.size_bytes, &error) != ERROR_OK) {
        LOG_EVENT(CLUSTER_NOT_KEPT, LOG_TEXT("why", error.message));
    }
    pthread_mutex_unlock(&mutex);
}

static void on_file_replaced(uv_work_t *work, int status) {
    struct storing *storing = work->data;
    (void)status;
    storing->on_ended(storing->context);
    buffer_finish(&storing->text);
    free(storing->path);
    free(storing);
}

void eks_file_store(uv_loop_t *loop, const char *path, const struct eks_cluster *cluster,
                    void (*on_ended)(void *context), void *context) {
    struct storing *storing = allocate_zeroed(sizeof *storing);
    storing->work.data = storing;
    storing->path = allocate_text(path);
    storing->on_ended = on_ended;
    storing->context = context;
    buffer_init(&storing->text, FILE_MAX_BYTES);
    struct buffer json = {0};
    storing->text.failed = !eks_cluster_write(cluster, &json) ||
                           !checksum_append_json(&storing->text, json.data, json.size_bytes);
    buffer_finish(&json);
    (void)uv_queue_work(loop, &storing->work, replace_file, on_file_replaced);
}
