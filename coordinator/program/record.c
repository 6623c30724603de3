/* Reads and writes the record of a program, which survives a restart of the daemon. */
#include "program_private.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/text.h"
#include "core/limits.h"

/* A record is always written with RECORD_BYTES, padded with blanks. So a rewrite needs no new disk
 * space, and leaves no old content behind. JSON's escapes may double the size of the output. */
enum { RECORD_BYTES = 12288, KEPT_MIN = 1000 };
#define SINCE_NAME ".since" /* no id begins with a dot */
/* Room for a time in milliseconds and its checksum. */
#define SINCE_MAX_BYTES 32
#define KEPT_SECONDS ((time_t)7 * 24 * 60 * 60)

static const char *const end_words[] = {
#define X(name, word) word,
    PROGRAM_END_TABLE(X)
#undef X
};

static bool path_of(char path[PATH_MAX], const char *data, const char *name) {
    int length = snprintf(path, PATH_MAX, "%s/programs/%s", data, name);
    return length > 0 && length < PATH_MAX;
}

/* No two ids share a file: '~' isn't allowed in one. */
enum error_code record_path_in(char path[PATH_MAX], const char *data, const char *folder,
                               const char *id, struct error *error) {
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./";
    char name[EID_SIZE];
    if (id[0] == '\0' || id[0] == '.' || id[strspn(id, allowed)] != '\0' || !TEXT_COPY(name, id)) {
        return error_set(error, ERROR_INVALID, "'%.130s' can't be the id of a program", id);
    }
    for (char *slash = strchr(name, '/'); slash != NULL; slash = strchr(slash, '/')) {
        *slash = '~';
    }
    int length = snprintf(path, PATH_MAX, "%s/%s/%s", data, folder, name);
    return length > 0 && length < PATH_MAX
               ? ERROR_OK
               : error_set(error, ERROR_LIMIT, "%.100s: too long a path", data);
}

static enum error_code record_path(char path[PATH_MAX], const char *data, const char *id,
                                   struct error *error) {
    return record_path_in(path, data, "programs", id, error);
}

static enum error_code no_record(const char *path, int why, struct error *error) {
    return error_set(error, ERROR_IO, "can't keep a program's result in %.120s: %s", path,
                     strerror(why));
}

/* Creates a record under a temporary name. The file is locked before it gets its real name, so that
 * nobody finds it unlocked and takes its runner for dead. */
static int make_beside(char *beside) {
    int fd = mkostemp(beside, O_CLOEXEC);
    if (fd < 0) {
        return -1;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 || !record_write(fd, &(struct record){.runner = 0})) {
        int why = errno;
        (void)close(fd);
        (void)unlink(beside);
        errno = why;
        return -1;
    }
    return fd;
}

enum error_code record_create(const char *data, const char *id, int *ret_fd, struct error *error) {
    char path[PATH_MAX], beside[PATH_MAX], folder[PATH_MAX];
    enum error_code code = record_path(path, data, id, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (!path_of(folder, data, "") || !path_of(beside, data, ".new-XXXXXX")) {
        return error_set(error, ERROR_LIMIT, "%.100s: too long a path", data);
    }
    if (mkdir(folder, 0700) != 0 && errno != EEXIST) {
        return no_record(folder, errno, error);
    }
    int fd = make_beside(beside);
    if (fd < 0) {
        return no_record(folder, errno, error);
    }
    int failure = link(beside, path) == 0 ? 0 : errno;
    (void)unlink(beside);
    if (failure == 0) {
        *ret_fd = fd;
        return ERROR_OK;
    }
    (void)close(fd);
    return failure == EEXIST ? error_set(error, ERROR_EXISTS, "%s was started before", id)
                             : no_record(path, failure, error);
}

void record_remove(const char *data, const char *id) {
    char path[PATH_MAX];
    if (record_path(path, data, id, NULL) == ERROR_OK) {
        (void)unlink(path);
    }
}

enum error_code record_open(const char *data, const char *id, int *ret_fd, struct error *error) {
    char path[PATH_MAX];
    enum error_code code = record_path(path, data, id, error);
    if (code != ERROR_OK) {
        return code;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int why = errno;
    /* A missing file means "never started" only if the data directory exists. Otherwise the disk
     * may just not be mounted. */
    if (fd < 0 && (why != ENOENT || access(data, X_OK) != 0)) {
        return error_set(error, ERROR_IO, "can't read %.150s: %s", path, strerror(why));
    }
    *ret_fd = fd;
    return ERROR_OK;
}

bool record_is_held(int fd) {
    return flock(fd, LOCK_SH | LOCK_NB) != 0;
}

bool record_read(int fd, struct record *ret) {
    char text[RECORD_BYTES];
    int runner = 0, number = 0;
    json_int_t begin_ms = 0, end_ms = 0;
    const char *end = "", *output = "";
    ssize_t size = pread(fd, text, sizeof text, 0);
    bool is_intact = size > 0 && checksum_json_holds(text, (size_t)size);
    json_t *object = is_intact ? json_loadb(text, (size_t)size, 0, NULL) : NULL;
    struct record record = {.runner = 0};
    bool is_whole = object != NULL &&
                    json_unpack(object, "{s:i, s:I, s:s, s:i, s:I, s:s}", "runner", &runner,
                                "begin_ms", &begin_ms, "end", &end, "number", &number, "end_ms",
                                &end_ms, "output", &output) == 0 &&
                    TEXT_COPY(record.report.output, output);
    uint32_t place = 0;
    while (is_whole && place < PROGRAM_END_COUNT && !text_equal(end, end_words[place])) {
        place++;
    }
    json_decref(object);
    if (is_whole) {
        record.runner = runner;
        record.report.state = place < PROGRAM_END_COUNT ? PROGRAM_ENDED : PROGRAM_RUNNING;
        record.report.begin_ms = (uint64_t)begin_ms;
        record.report.end_ms = (uint64_t)end_ms;
        record.report.end = place < PROGRAM_END_COUNT ? (enum program_end)place : PROGRAM_EXITED;
        record.report.number = number;
        *ret = record;
    }
    return is_whole;
}

bool record_write(int fd, const struct record *record) {
    const struct program_report *report = &record->report;
    char text[RECORD_BYTES - CHECKSUM_JSON_BYTES];
    json_t *object = json_pack("{s:i, s:I, s:s, s:i, s:I, s:s}", "runner", (int)record->runner,
                               "begin_ms", (json_int_t)report->begin_ms, "end",
                               report->state == PROGRAM_ENDED ? end_words[report->end] : "",
                               "number", (int)report->number, "end_ms", (json_int_t)report->end_ms,
                               "output", report->output);
    memset(text, ' ', sizeof text);
    size_t size = object == NULL ? 0 : json_dumpb(object, text, sizeof text - 1, 0);
    json_decref(object);
    if (size == 0) {
        errno = ENOMEM;
        return false;
    }
    assert(size < sizeof text);
    text[sizeof text - 1] = '\n';
    struct buffer file = {0};
    errno = ENOSPC; /* a short write doesn't set errno */
    bool is_written = checksum_append_json(&file, text, sizeof text) &&
                      pwrite(fd, file.data, file.size_bytes, 0) == (ssize_t)file.size_bytes;
    buffer_finish(&file);
    return is_written;
}

bool record_sync(int fd, const char *data) {
    char folder[PATH_MAX];
    return fsync(fd) == 0 && path_of(folder, data, "") &&
           directory_sync(folder, NULL) == ERROR_OK && directory_sync(data, NULL) == ERROR_OK;
}

/* If the file is lost or damaged, the next boot stores its own higher number. That is safe because
 * the higher number claims less, but a run would then ask a person about a program that never
 * began. So the file is synced. */
uint64_t program_records_since(const char *data, uint64_t boot) {
    char folder[PATH_MAX], path[PATH_MAX];
    char *stored = NULL;
    size_t size = 0;
    struct error error;
    uint64_t since = UINT64_MAX;
    if (!path_of(folder, data, "") || !path_of(path, data, SINCE_NAME)) {
        return since;
    }
    if (file_read(path, SINCE_MAX_BYTES, &stored, &size, &error) == ERROR_OK) {
        if (checksum_strip(stored, &(size_t){size})) {
            (void)text_to_u64(stored, 0, UINT64_MAX, &since);
        }
        file_forget(stored, size);
    }
    if (since != UINT64_MAX) {
        return since;
    }
    struct buffer text = {0};
    buffer_append_format(&text, "%" PRIu64, boot);
    (void)mkdir(folder, 0700);
    bool is_stored = checksum_append(&text) &&
                     directory_write(folder, SINCE_NAME, 0600, DIRECTORY_OWN_GROUP, text.data,
                                     text.size_bytes, &error) == ERROR_OK &&
                     directory_sync(data, NULL) == ERROR_OK;
    buffer_finish(&text);
    return is_stored ? boot : UINT64_MAX;
}

/* --- old ones --- */

struct old_record {
    time_t written;
    const char *name;
};

static int compare_newest_first(const void *a, const void *b) {
    time_t x = ((const struct old_record *)a)->written, y = ((const struct old_record *)b)->written;
    return (x < y) - (x > y);
}

static void remove_unheld(int folder, const char *name) {
    int fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd >= 0 && !record_is_held(fd)) {
        (void)unlinkat(folder, name, 0);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

static int is_entry(const struct dirent *entry) {
    return !text_equal(entry->d_name, ".") && !text_equal(entry->d_name, "..") &&
           !text_equal(entry->d_name, SINCE_NAME);
}

/* A record must be both old and outside the newest KEPT_MIN. So a clock that jumps forward for a
 * moment can't remove the recent records. */
void record_clean(const char *data) {
    char path[PATH_MAX];
    struct dirent **entries = NULL;
    int folder = path_of(path, data, "") ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int count = folder < 0 ? -1 : scandirat(folder, ".", &entries, is_entry, NULL);
    struct old_record *records =
        count <= KEPT_MIN ? NULL : calloc((size_t)count, sizeof records[0]);
    for (int i = 0; i < count && records != NULL; i++) {
        struct stat status;
        bool is_there = fstatat(folder, entries[i]->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0;
        records[i] = (struct old_record){is_there ? status.st_mtime : 0, entries[i]->d_name};
    }
    if (records != NULL) {
        qsort(records, (size_t)count, sizeof records[0], compare_newest_first);
        time_t now = time(NULL);
        for (int i = KEPT_MIN; i < count; i++) {
            if (now - records[i].written > KEPT_SECONDS) {
                remove_unheld(folder, records[i].name);
            }
        }
    }
    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
    free(records);
    if (folder >= 0) {
        (void)close(folder);
    }
}
