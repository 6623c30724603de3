/* Makes, locks and checks a node's data directory, and keeps its file `meta` (see storage.h). */
#include "storage.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/directory.h"
#include "base/entropy.h"
#include "base/file.h"
#include "base/text.h"
#include "replica/first_start.h"

#define META_SIZE_MAX 1024
#define LOCK_TEXT_MAX 32
#define FIRST_SEGMENT "0000000000000001-0000000000000001"

static const char *const origin_words[STORAGE_ORIGIN_COUNT] = {"bootstrap", "join"};

enum error_code storage_path(const char *directory, const char *name, char path[PATH_MAX],
                             struct error *error) {
    int length = snprintf(path, PATH_MAX, "%s/%s", directory, name);
    if (length < 0 || length >= STORAGE_PATH_SIZE) {
        return error_set(error, ERROR_LIMIT, "the path of the data directory is too long");
    }
    return ERROR_OK;
}

/* Like storage_path, but can't fail, because set_directory has checked the path's length. */
static void path_of(const struct storage *storage, const char *name, char path[PATH_MAX]) {
    enum error_code code = storage_path(storage->directory, name, path, NULL);
    assert(code == ERROR_OK);
}

static enum error_code io_error(struct error *error, const char *path, const char *doing) {
    return error_set(error, ERROR_IO, "%s %s: %s", doing, path, strerror(errno));
}

/* The pid in the lock file serves only for the error message. The kernel's flock is the real
 * lock, so a file that a dead process has left is no obstacle. */
static enum error_code take_lock(struct storage *storage, struct error *error) {
    char path[PATH_MAX];
    char pid[LOCK_TEXT_MAX] = "";
    path_of(storage, "lock", path);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return io_error(error, path, "can't open");
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        int reason = errno;
        ssize_t length = read(fd, pid, sizeof pid - 1);
        (void)close(fd);
        if (reason != EWOULDBLOCK) {
            errno = reason;
            return io_error(error, path, "can't lock");
        }
        pid[length > 0 ? strcspn(pid, "\n") : 0] = '\0';
        return error_set(error, ERROR_CONFLICT,
                         "data directory %s is in use by process %s: stop that one first",
                         storage->directory, pid[0] != '\0' ? pid : "?");
    }
    int length = snprintf(pid, sizeof pid, "%ld\n", (long)getpid());
    if (ftruncate(fd, 0) != 0 || pwrite(fd, pid, (size_t)length, 0) != length) {
        enum error_code code = io_error(error, path, "can't write");
        (void)close(fd);
        return code;
    }
    storage->lock_fd = fd;
    return ERROR_OK;
}

enum contents {
    CONTENTS_NONE, /* the directory is missing or empty, or its making was interrupted */
    CONTENTS_NODE,
    CONTENTS_NO_META, /* a node's data that has lost `meta` */
    CONTENTS_FOREIGN
};

/* Sets *ret_has_more if the folder holds a name that isn't among `names`, which end with NULL. */
static enum error_code find_more(const char *folder, const char *const names[], bool *ret_has_more,
                                 struct error *error) {
    DIR *stream = opendir(folder);
    if (stream == NULL) {
        return errno == ENOENT ? ERROR_OK : io_error(error, folder, "can't read");
    }
    for (const struct dirent *entry = readdir(stream); entry != NULL; entry = readdir(stream)) {
        bool is_listed = text_equal(entry->d_name, ".") || text_equal(entry->d_name, "..");
        for (size_t i = 0; names[i] != NULL; i++) {
            is_listed = is_listed || text_equal(entry->d_name, names[i]);
        }
        *ret_has_more = *ret_has_more || !is_listed;
    }
    (void)closedir(stream);
    return ERROR_OK;
}

static bool has_file(const struct storage *storage, const char *name) {
    char path[PATH_MAX];
    path_of(storage, name, path);
    return access(path, F_OK) == 0;
}

/* An interrupted `bootstrap` or `join` leaves only the files below. No node has run on them, since
 * a start needs `meta`, and makes more files before the node votes. */
static enum error_code find_contents(const struct storage *storage, enum contents *ret_contents,
                                     struct error *error) {
    static const char *const unfinished[] = {"lost+found", "lock", "meta.new", "raft", NULL};
    static const char *const unfinished_log[] = {".probe", "metadata1", FIRST_SEGMENT,
                                                 ("tmp-" FIRST_SEGMENT), NULL};
    char log[PATH_MAX];
    bool has_more = false;
    if (has_file(storage, "meta")) {
        /* The process that wrote `meta` may have been killed before its sync. */
        (void)directory_sync(storage->directory, NULL);
        *ret_contents = CONTENTS_NODE;
        return ERROR_OK;
    }
    path_of(storage, "raft", log);
    enum error_code code = find_more(storage->directory, unfinished, &has_more, error);
    code = code != ERROR_OK ? code : find_more(log, unfinished_log, &has_more, error);
    bool is_ours = has_file(storage, "raft") || has_file(storage, "high-water");
    *ret_contents = !has_more ? CONTENTS_NONE : is_ours ? CONTENTS_NO_META : CONTENTS_FOREIGN;
    return code;
}

/* Returns false, with errno set, if the text can't be written. */
static bool print_meta(int fd, const struct storage_meta *meta) {
    char uuid[2 * STORAGE_UUID_BYTES + 1];
    text_to_hex(meta->uuid, sizeof meta->uuid, uuid);
    struct buffer text = {0};
    buffer_append_format(&text,
                         "noctua-data %d\ncluster %s\nnode %s\nnode-id %016" PRIx64
                         "\nstorage %s\norigin %s\nboot %" PRIu64 "\nend\n",
                         STORAGE_FORMAT, meta->cluster, meta->node, meta->node_id, uuid,
                         origin_words[meta->origin], meta->boot);
    errno = ENOSPC; /* a short write doesn't set errno */
    bool is_written =
        checksum_append(&text) && write(fd, text.data, text.size_bytes) == (ssize_t)text.size_bytes;
    buffer_finish(&text);
    return is_written;
}

static enum error_code write_meta(const struct storage *storage, struct error *error) {
    char path[PATH_MAX];
    char temporary[PATH_MAX];
    path_of(storage, "meta", path);
    path_of(storage, "meta.new", temporary);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return io_error(error, temporary, "can't open");
    }
    enum error_code code;
    if (!print_meta(fd, &storage->meta) || fsync(fd) != 0) {
        code = io_error(error, temporary, "can't write");
    } else if (rename(temporary, path) != 0) {
        code = io_error(error, path, "can't replace");
    } else {
        code = directory_sync(storage->directory, error);
    }
    (void)close(fd);
    return code;
}

/* If the text at *at begins with the line "<key> <value>", advances *at and returns the value.
 * Otherwise returns NULL. */
static char *take_line(char **at, const char *key) {
    char *line = *at;
    char *end = strchr(line, '\n');
    size_t length = strlen(key);
    if (end == NULL || strncmp(line, key, length) != 0 || line[length] != ' ') {
        return NULL;
    }
    *end = '\0';
    *at = end + 1;
    return line + length + 1;
}

static bool parse_node_id(const char *text, uint64_t *ret_id) {
    uint8_t bytes[8];
    if (text == NULL || strlen(text) != 2 * sizeof bytes ||
        !text_from_hex(text, bytes, sizeof bytes)) {
        return false;
    }
    uint64_t id = 0;
    for (size_t i = 0; i < sizeof bytes; i++) {
        id = id << 8 | bytes[i];
    }
    *ret_id = id;
    return true;
}

static bool parse_meta(char *at, struct storage_meta *meta) {
    const char *cluster = take_line(&at, "cluster");
    const char *node = take_line(&at, "node");
    const char *node_id = take_line(&at, "node-id");
    const char *uuid = take_line(&at, "storage");
    const char *origin = take_line(&at, "origin");
    const char *boot = take_line(&at, "boot");
    if (cluster == NULL || !text_is_name(cluster, NAME_SIZE - 1) || node == NULL ||
        !text_is_name(node, NAME_SIZE - 1) || uuid == NULL ||
        strlen(uuid) != 2 * (size_t)STORAGE_UUID_BYTES ||
        !text_from_hex(uuid, meta->uuid, STORAGE_UUID_BYTES) || origin == NULL || boot == NULL ||
        !text_equal(at, "end\n")) {
        return false;
    }
    (void)TEXT_COPY(meta->cluster, cluster);
    (void)TEXT_COPY(meta->node, node);
    bool known = false;
    for (int i = 0; i < STORAGE_ORIGIN_COUNT; i++) {
        if (text_equal(origin, origin_words[i])) {
            meta->origin = (enum storage_origin)i;
            known = true;
        }
    }
    return known && parse_node_id(node_id, &meta->node_id) &&
           text_to_u64(boot, 0, TIME_MAX_MS, &meta->boot);
}

static enum error_code read_meta(struct storage *storage, struct error *error) {
    char path[PATH_MAX];
    char text[META_SIZE_MAX + 1];
    uint64_t format = 0;
    path_of(storage, "meta", path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return io_error(error, path, "can't open");
    }
    ssize_t length = read(fd, text, sizeof text - 1);
    if (length < 0) {
        enum error_code code = io_error(error, path, "can't read");
        (void)close(fd);
        return code;
    }
    (void)close(fd);
    text[length] = '\0';
    char *at = text;
    bool is_intact = checksum_strip(text, &(size_t){(size_t)length});
    const char *version = take_line(&at, "noctua-data");
    if (is_intact && (version == NULL || !text_to_u64(version, 1, UINT32_MAX, &format))) {
        return error_set(error, ERROR_CORRUPT, "%s is not the meta file of a data directory", path);
    }
    if (format > STORAGE_FORMAT) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "%s has format %" PRIu64 ", this version knows up to %d: upgrade this "
                         "node, or give it the newer version back",
                         path, format, STORAGE_FORMAT);
    }
    if (!is_intact || !parse_meta(at, &storage->meta)) {
        return error_set(error, ERROR_CORRUPT, "%s is damaged", path);
    }
    return ERROR_OK;
}

static enum error_code set_directory(struct storage *storage, const char *directory,
                                     struct error *error) {
    memset(storage, 0, sizeof *storage);
    storage->lock_fd = -1;
    /* No name below it is longer than "high-water". */
    if (strlen(directory) + sizeof "/high-water" > STORAGE_PATH_SIZE) {
        return error_set(error, ERROR_LIMIT, "the path of the data directory is too long");
    }
    (void)TEXT_COPY(storage->directory, directory);
    return ERROR_OK;
}

static enum error_code check_is_unused(const struct storage *storage, struct error *error) {
    static const char *const reasons[] = {
        [CONTENTS_NODE] = ": a node's data is made once; to start this node, run noctuad without "
                          "bootstrap",
        [CONTENTS_NO_META] = ": it holds a node's damaged data. Move it aside, and keep it",
        [CONTENTS_FOREIGN] = ", and holds no node's data: empty it, or name another directory in "
                             "`data`"};
    enum contents contents = CONTENTS_NONE;
    enum error_code code = find_contents(storage, &contents, error);
    return code != ERROR_OK || contents == CONTENTS_NONE
               ? code
               : error_set(error, ERROR_EXISTS, "%s is not empty%s", storage->directory,
                           reasons[contents]);
}

enum error_code storage_create(struct storage *storage, const char *directory,
                               struct error *error) {
    char path[PATH_MAX];
    enum error_code code = set_directory(storage, directory, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (mkdir(directory, 0700) != 0 && errno != EEXIST) {
        return io_error(error, directory, "can't make");
    }
    path_of(storage, "..", path);
    (void)directory_sync(path, NULL); /* this user may have no right to read the parent */
    /* The first check keeps the lock file out of a foreign directory. The second one sees what
     * another process has made before this one had the lock. */
    code = check_is_unused(storage, error);
    code = code != ERROR_OK ? code : take_lock(storage, error);
    code = code != ERROR_OK ? code : check_is_unused(storage, error);
    if (code == ERROR_OK) {
        path_of(storage, "raft", path);
        directory_remove(path);
        code = mkdir(path, 0700) == 0 ? ERROR_OK : io_error(error, path, "can't make");
    }
    if (code != ERROR_OK) {
        storage_close(storage);
    }
    return code;
}

enum error_code storage_write_first_meta(struct storage *storage, const char *cluster,
                                         const char *node, uint64_t node_id,
                                         enum storage_origin origin, struct error *error) {
    struct storage_meta *meta = &storage->meta;
    (void)TEXT_COPY(meta->cluster, cluster);
    (void)TEXT_COPY(meta->node, node);
    meta->node_id = node_id;
    meta->origin = origin;
    meta->boot = 0;
    entropy_system.fill(entropy_system.context, meta->uuid, sizeof meta->uuid);
    return write_meta(storage, error);
}

enum replica_stage replica_stage_of(const char *directory) {
    struct storage storage;
    struct error error;
    enum contents contents = CONTENTS_NONE;
    if (set_directory(&storage, directory, &error) != ERROR_OK ||
        find_contents(&storage, &contents, &error) != ERROR_OK) {
        return REPLICA_STAGE_OTHER;
    }
    if (contents == CONTENTS_NONE) {
        return REPLICA_STAGE_EMPTY;
    }
    bool is_new = read_meta(&storage, &error) == ERROR_OK &&
                  storage.meta.origin == STORAGE_BOOTSTRAPPED && storage.meta.boot == 0;
    return is_new ? REPLICA_STAGE_BOOTSTRAPPED : REPLICA_STAGE_OTHER;
}

bool replica_belongs_to(const char *directory, const char *cluster, const char *node) {
    struct storage storage;
    struct error error;
    return set_directory(&storage, directory, &error) == ERROR_OK &&
           read_meta(&storage, &error) == ERROR_OK && text_equal(storage.meta.cluster, cluster) &&
           text_equal(storage.meta.node, node);
}

/* Returns the error for a directory without `meta`, which may be unreadable, empty, or filled
 * with other files. */
static enum error_code explain_missing_meta(const struct storage *storage, struct error *error) {
    enum contents contents = CONTENTS_NONE;
    enum error_code code = find_contents(storage, &contents, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (contents == CONTENTS_NO_META) {
        return error_set(error, ERROR_CORRUPT, "%s/meta is missing", storage->directory);
    }
    if (contents == CONTENTS_FOREIGN) {
        return error_set(error, ERROR_INVALID,
                         "%s holds files but is not a data directory: name an empty directory, or "
                         "the node's own, in `data`",
                         storage->directory);
    }
    return error_set(error, ERROR_NOT_FOUND,
                     "no data in %s: run 'noctuad bootstrap' once on each node of a new group, or "
                     "'noctuad join' on an added node, or set `first_start`; a node that lost its "
                     "disk needs a new name",
                     storage->directory);
}

/* Checks that this user may use the files of the log. libraft fails an assertion for some files
 * that it can't open, which a single start as root leaves behind. */
static enum error_code check_log_rights(const struct storage *storage, struct error *error) {
    char folder[PATH_MAX];
    path_of(storage, "raft", folder);
    DIR *stream = opendir(folder);
    if (stream == NULL) {
        return errno == EACCES ? io_error(error, folder, "can't open") : ERROR_OK;
    }
    enum error_code code = ERROR_OK;
    for (const struct dirent *entry; code == ERROR_OK && (entry = readdir(stream)) != NULL;) {
        const char *name = entry->d_name;
        bool is_written = text_starts_with(name, "metadata") || text_starts_with(name, "open-");
        if ((is_written || name[0] == '0') &&
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() can't fail here */
            faccessat(dirfd(stream), name, is_written ? R_OK | W_OK : R_OK, 0) != 0 &&
            errno == EACCES) {
            code =
                error_set(error, ERROR_IO, "can't open %s/%s: %s", folder, name, strerror(errno));
        }
    }
    (void)closedir(stream);
    return code;
}

enum error_code storage_open(struct storage *storage, const char *directory, const char *cluster,
                             const char *node, uint64_t node_id, uint64_t wall_ms,
                             struct error *error) {
    char path[PATH_MAX];
    enum error_code code = set_directory(storage, directory, error);
    if (code != ERROR_OK) {
        return code;
    }
    path_of(storage, "meta", path);
    if (access(path, F_OK) != 0) {
        return errno == ENOENT ? explain_missing_meta(storage, error)
                               : io_error(error, path, "can't open");
    }
    code = take_lock(storage, error);
    if (code != ERROR_OK) {
        return code;
    }
    code = read_meta(storage, error);
    const struct storage_meta *meta = &storage->meta;
    if (code == ERROR_OK && (!text_equal(meta->cluster, cluster) || !text_equal(meta->node, node) ||
                             meta->node_id != node_id)) {
        code = error_set(error, ERROR_REFUSED,
                         "%s belongs to node %s of cluster %s, not to node %s of %s: %s", directory,
                         meta->node, meta->cluster, node, cluster,
                         meta->boot == 0 ? "it has never run, so you can empty it and make it again"
                                         : "a node that has run keeps both names for good");
    }
    code = code == ERROR_OK ? check_log_rights(storage, error) : code;
    if (code == ERROR_OK) {
        storage->meta.boot = storage_next_boot(storage->meta.boot, wall_ms);
        code = write_meta(storage, error);
    }
    if (code != ERROR_OK) {
        storage_close(storage);
    }
    return code;
}

void storage_close(struct storage *storage) {
    if (storage->lock_fd >= 0) {
        (void)close(storage->lock_fd);
        storage->lock_fd = -1;
    }
}

enum error_code storage_set_superseded(const struct storage *storage, uint64_t incarnation,
                                       struct error *error) {
    char flag[PATH_MAX], successor[PATH_MAX], text[24] = "";
    path_of(storage, "superseded", flag);
    path_of(storage, "successor", successor);
    if (incarnation == 0) {
        (void)unlink(successor);
        return unlink(flag) != 0 && errno != ENOENT ? io_error(error, flag, "can't delete")
                                                    : directory_sync(storage->directory, error);
    }
    (void)TEXT_APPEND(text, "%" PRIu64 "\n", incarnation);
    const char *directory = storage->directory;
    if (directory_write(directory, "superseded", 0600, DIRECTORY_OWN_GROUP, "", 0, error) !=
            ERROR_OK ||
        directory_write(directory, "successor", 0600, DIRECTORY_OWN_GROUP, text, strlen(text),
                        error) != ERROR_OK) {
        return error->code;
    }
    return directory_sync(directory, error);
}

bool storage_is_superseded(const char *directory) {
    char path[PATH_MAX];
    return storage_path(directory, "superseded", path, NULL) == ERROR_OK && access(path, F_OK) == 0;
}

uint64_t storage_read_successor(const struct storage *storage) {
    char path[PATH_MAX], *text = NULL;
    size_t size_bytes = 0;
    struct error error;
    path_of(storage, "successor", path);
    bool is_read = file_read_text(path, 24, &text, &size_bytes, &error) == ERROR_OK;
    uint64_t incarnation = is_read ? strtoull(text, NULL, 10) : 0;
    file_forget(text, size_bytes);
    return incarnation;
}
