/* Keeps what a program prints in a file of limited size. */

#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/allocate.h"
#include "base/text.h"
#include "program_private.h"

#define FOLDER "output"

enum {
    GAP_LINE_BYTES = 64,
    /* A file counts as at least this size, which limits the number of files. */
    FILE_MIN_BYTES = 64 * 1024,
    /* The most files that make_room considers. */
    FILE_MAX = 2 * PROGRAM_ALL_OUTPUT_BYTES / FILE_MIN_BYTES,
    SPARE_BYTES = 128 * 1024 * 1024, /* disk space that is left free for the node's log */
};

/* --- room --- */

struct kept_file {
    struct timespec written;
    uint64_t bytes;
    char name[NAME_MAX + 1];
};

static int compare_oldest_first(const void *a, const void *b) {
    const struct timespec *x = &((const struct kept_file *)a)->written;
    const struct timespec *y = &((const struct kept_file *)b)->written;
    return x->tv_sec != y->tv_sec ? (x->tv_sec > y->tv_sec) - (x->tv_sec < y->tv_sec)
                                  : (x->tv_nsec > y->tv_nsec) - (x->tv_nsec < y->tv_nsec);
}

/* Lists the files that may be removed. Returns the room that all files take; a file that is still
 * written counts with its full size. */
static uint64_t list_files(DIR *folder, struct kept_file files[FILE_MAX], size_t *ret_count) {
    uint64_t total = 0;
    size_t count = 0;
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        struct stat status;
        int fd =
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() can't fail here */
            openat(dirfd(folder), entry->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
        if (fd < 0) {
            continue;
        }
        if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) {
            bool is_written = record_is_held(fd);
            uint64_t bytes = is_written ? PROGRAM_WHOLE_OUTPUT_BYTES : (uint64_t)status.st_size;
            bytes = bytes < FILE_MIN_BYTES ? FILE_MIN_BYTES : bytes;
            total += bytes;
            if (!is_written && count < FILE_MAX) {
                files[count] = (struct kept_file){.written = status.st_mtim, .bytes = bytes};
                (void)TEXT_COPY(files[count].name, entry->d_name);
                count++;
            }
        }
        (void)close(fd);
    }
    *ret_count = count;
    return total;
}

/* Removes the oldest files until one more file of full size fits. Returns whether it fits, both
 * within the limit and on the disk. */
static bool make_room(DIR *folder) {
    const uint64_t most = PROGRAM_ALL_OUTPUT_BYTES - PROGRAM_WHOLE_OUTPUT_BYTES;
    struct kept_file *files = allocate_zeroed(FILE_MAX * sizeof files[0]);
    struct statvfs disk;
    size_t count = 0;
    uint64_t total = list_files(folder, files, &count);
    qsort(files, count, sizeof files[0], compare_oldest_first);
    for (size_t i = 0; i < count && total > most; i++) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() can't fail here */
        total -= unlinkat(dirfd(folder), files[i].name, 0) == 0 ? files[i].bytes : 0;
    }
    free(files);
    return total <= most && fstatvfs(dirfd(folder), &disk) == 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize >= SPARE_BYTES;
}

/* --- the runner --- */

void output_open(struct output *output, const char *data, const char *id) {
    char path[PATH_MAX], folder_path[PATH_MAX];
    output->fd = -1;
    if (record_path_in(path, data, FOLDER, id, NULL) != ERROR_OK) {
        return;
    }
    (void)snprintf(folder_path, sizeof folder_path, "%.*s", (int)(strrchr(path, '/') - path), path);
    (void)mkdir(folder_path, 0700);
    DIR *folder = opendir(folder_path);
    if (folder == NULL) {
        return;
    }
    /* Lock the folder, so that two runners don't both count on the same free room. */
    if (flock(dirfd(folder), LOCK_EX) == 0 && make_room(folder)) {
        output->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
    if (output->fd >= 0) {
        (void)flock(output->fd, LOCK_EX);
    }
    (void)closedir(folder);
}

void output_add(struct output *output, const char *bytes, size_t count) {
    assert(count <= OUTPUT_HALF_BYTES);
    if (output->size_bytes + count > sizeof output->bytes) {
        memmove(output->bytes + OUTPUT_HALF_BYTES,
                output->bytes + output->size_bytes - OUTPUT_HALF_BYTES, OUTPUT_HALF_BYTES);
        output->size_bytes = PROGRAM_WHOLE_OUTPUT_BYTES;
    }
    memcpy(output->bytes + output->size_bytes, bytes, count);
    output->size_bytes += count;
    output->total_bytes += count;
}

static void save_end(const struct output *output) {
    const size_t end_bytes = OUTPUT_HALF_BYTES - GAP_LINE_BYTES;
    char line[GAP_LINE_BYTES];
    int length = snprintf(line, sizeof line, "\n[%" PRIu64 " bytes are left out here]\n",
                          output->total_bytes - OUTPUT_HALF_BYTES - end_bytes);
    off_t at = OUTPUT_HALF_BYTES + length;
    (void)!pwrite(output->fd, line, (size_t)length, OUTPUT_HALF_BYTES);
    (void)!pwrite(output->fd, output->bytes + output->size_bytes - end_bytes, end_bytes, at);
    (void)!ftruncate(output->fd, at + (off_t)end_bytes);
}

void output_save(struct output *output) {
    if (output->fd < 0) {
        return;
    }
    bool has_gap = output->total_bytes > PROGRAM_WHOLE_OUTPUT_BYTES;
    size_t until = has_gap ? OUTPUT_HALF_BYTES : output->size_bytes;
    size_t from = output->saved_bytes;
    ssize_t written =
        from < until ? pwrite(output->fd, output->bytes + from, until - from, (off_t)from) : 0;
    output->saved_bytes += written > 0 ? (size_t)written : 0;
    if (has_gap) {
        save_end(output);
    }
}

/* Turns raw output into clean text, in place. `text` must have room for a NUL after `count`
 * bytes. */
static void make_text(char *text, size_t count) {
    for (size_t i = 0; i < count; i++) {
        text[i] = (char)(text[i] == '\0' ? '?' : text[i] == '\r' ? '\n' : text[i]);
    }
    text[count] = '\0';
    (void)text_clean(text);
}

void output_tail(const struct output *output, char text[PROGRAM_OUTPUT_SIZE]) {
    size_t count =
        output->size_bytes < PROGRAM_OUTPUT_SIZE ? output->size_bytes : PROGRAM_OUTPUT_SIZE - 1;
    const char *from = output->bytes + output->size_bytes - count;
    for (int i = 0; i < 3 && count > 0 && ((unsigned char)*from & 0xc0U) == 0x80; i++) {
        from++; /* the rest of a character that was cut */
        count--;
    }
    memcpy(text, from, count);
    make_text(text, count);
}

/* --- the node --- */

/* False: there is no such file, or it is empty. */
static bool append_file(const char *path, struct buffer *out) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    char *text = fd < 0 ? NULL : malloc(PROGRAM_WHOLE_OUTPUT_BYTES + 1);
    ssize_t size = text == NULL ? -1 : pread(fd, text, PROGRAM_WHOLE_OUTPUT_BYTES, 0);
    if (size > 0) {
        make_text(text, (size_t)size);
        (void)buffer_append_text(out, text);
    }
    free(text);
    if (fd >= 0) {
        (void)close(fd);
    }
    return size > 0;
}

enum error_code program_read_output(const char *data, const char *id, struct buffer *out,
                                    bool *ret_is_tail, struct error *error) {
    char path[PATH_MAX];
    struct program_report report;
    enum error_code code = record_path_in(path, data, FOLDER, id, error);
    if (code == ERROR_OK) {
        code = program_read_report(data, id, &report, error);
    }
    if (code != ERROR_OK) {
        return code;
    }
    if (report.state == PROGRAM_NONE) {
        return error_set(error, ERROR_NOT_FOUND, "the program never began, or its result is gone");
    }
    bool has_file = append_file(path, out);
    if (!has_file) {
        (void)buffer_append_text(out, report.output);
    }
    if (out->failed) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for the output");
    }
    /* The tail is full if it has nearly the maximum size: cutting UTF-8 may drop three bytes at
     * each end. */
    *ret_is_tail = !has_file && strlen(report.output) + 6 >= PROGRAM_OUTPUT_SIZE - 1;
    return ERROR_OK;
}
