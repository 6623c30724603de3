/* Copies a data directory for a trial start, which runs the node's start-up code without touching
 * the real data (see replica/trial.h). */
#include "replica/trial.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "base/text.h"
#include "replica_private.h"

#define SEND_BYTES (1 << 20)
#define STAT_BLOCK_BYTES 512

bool trial_is_locked(const char *directory) {
    char path[PATH_MAX];
    int fd = storage_path(directory, "lock", path, NULL) == ERROR_OK
                 ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
                 : -1;
    if (fd < 0) {
        return false;
    }
    bool is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    (void)close(fd);
    return is_locked;
}

static enum error_code fail_copy(const char *path, struct error *error) {
    return error_set(error, ERROR_UNAVAILABLE, "can't write %s: %s", path, strerror(errno));
}

/* Returns a mode that gives a file's owner the rights that this process has to `path`. */
static mode_t own_rights(const char *path) {
    return (access(path, R_OK) == 0 ? S_IRUSR : 0) | (access(path, W_OK) == 0 ? S_IWUSR : 0) |
           (access(path, X_OK) == 0 ? S_IXUSR : 0);
}

/* Copies a file, with the access rights that this process has to the original. The copy stays empty
 * if the original can't be opened, or if `is_wanted` is false. */
static enum error_code copy_file(const char *from, const char *to, bool is_wanted,
                                 struct error *error) {
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, own_rights(from));
    if (out < 0) {
        return fail_copy(to, error);
    }
    int in = is_wanted ? open(from, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    ssize_t sent = in >= 0;
    while (sent > 0) {
        sent = sendfile(out, in, NULL, SEND_BYTES);
    }
    enum error_code code = ERROR_OK;
    if (sent < 0) {
        code = errno == EIO ? error_set(error, ERROR_IO, "can't read %s: %s", from, strerror(errno))
                            : fail_copy(to, error);
    }
    if (in >= 0) {
        (void)close(in);
    }
    (void)close(out);
    return code;
}

struct copying {
    const struct trial *trial;
    /* The disk space taken by libraft's open segments, the preallocated log files raft/open-*. The
     * check for free space counts it as free, because a starting node truncates those files to
     * their content, or deletes them. */
    uint64_t reclaimed_bytes;
};

static bool is_read_by_start(const char *name) {
    return text_equal(name, "meta") || text_equal(name, "high-water") ||
           text_equal(name, "peer-marks") || text_equal(name, "vote");
}

static enum error_code copy_folder(struct copying *copying, const char *from, const char *to,
                                   bool is_log, struct error *error);

/* Copies one file or subfolder of a node's data directory. `is_log` says that `from_folder` is
 * raft/. Subfolders other than raft/ are created empty, because they hold what a starting node
 * doesn't read, such as the output of programs. */
static enum error_code copy_entry(struct copying *copying, const char *from_folder,
                                  const char *to_folder, const char *name, bool is_log,
                                  struct error *error) {
    char from[PATH_MAX], to[PATH_MAX];
    struct stat status;
    if (text_equal(name, ".") || text_equal(name, "..") ||
        storage_path(from_folder, name, from, NULL) != ERROR_OK ||
        storage_path(to_folder, name, to, NULL) != ERROR_OK || stat(from, &status) != 0) {
        return ERROR_OK;
    }
    bool runs = copying->trial->is_locked;
    if (is_log && text_starts_with(name, "open-")) {
        copying->reclaimed_bytes += (uint64_t)status.st_blocks * STAT_BLOCK_BYTES;
    }
    if (S_ISDIR(status.st_mode) && !is_log && text_equal(name, "raft")) {
        return copy_folder(copying, from, to, true, error);
    }
    if (S_ISDIR(status.st_mode)) {
        return mkdir(to, S_IRWXU) == 0 ? ERROR_OK : fail_copy(to, error);
    }
    bool is_wanted = runs ? text_equal(name, "meta") : is_log || is_read_by_start(name);
    return runs && is_log ? ERROR_OK
                          : copy_file(from, to, is_wanted && S_ISREG(status.st_mode), error);
}

static enum error_code copy_folder(struct copying *copying, const char *from, const char *to,
                                   bool is_log, struct error *error) {
    enum error_code code = ERROR_OK;
    DIR *folder = opendir(from);
    if (folder == NULL || access(from, W_OK | X_OK) != 0) {
        code = error_set(error, ERROR_IO, "can't use %s: %s", from, strerror(errno));
    } else if (mkdir(to, S_IRWXU) != 0) {
        code = fail_copy(to, error);
    }
    if (folder == NULL) {
        return code;
    }
    for (const struct dirent *entry; code == ERROR_OK && (entry = readdir(folder)) != NULL;) {
        code = copy_entry(copying, from, to, entry->d_name, is_log, error);
    }
    (void)closedir(folder);
    return code;
}

/* If the node is running, its data directory is copied for the trial start without the Raft log.
 * This function marks such a copy as the directory of a node that is joining a group, because a
 * joining node may start without a log. */
static enum error_code forget_log(const struct trial *trial, struct error *error) {
    struct storage storage;
    uint64_t id = replica_node_id(trial->cluster, trial->node);
    enum error_code code =
        storage_open(&storage, trial->copy, trial->cluster, trial->node, id, 0, error);
    if (code == ERROR_OK) {
        code = storage_write_first_meta(&storage, trial->cluster, trial->node, id, STORAGE_JOINED,
                                        error);
        storage_close(&storage);
    }
    return code;
}

/* Whether the file system lacks direct I/O, which libraft needs except on tmpfs, ZFS and UBIFS. The
 * test uses an unnamed file (O_TMPFILE), so it leaves nothing in the directory. */
static bool lacks_direct_io(const char *directory, const struct statfs *disk) {
    enum { TMPFS = 0x01021994, ZFS = 0x2fc12fc1, UBIFS = 0x24051905 };
    int fd = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR);
    if (fd < 0) {
        return false;
    }
    bool lacks = fcntl(fd, F_SETFL, O_DIRECT) != 0 && errno == EINVAL;
    (void)close(fd);
    return lacks && disk->f_type != TMPFS && disk->f_type != ZFS && disk->f_type != UBIFS;
}

/* Checks that the file system of `directory` has direct I/O, and room for a log segment. `place` is
 * the path to examine: the directory itself, or its parent if the directory doesn't exist yet. */
static enum error_code check_disk(const char *directory, const char *place,
                                  uint64_t reclaimed_bytes, struct error *error) {
    struct statfs disk;
    if (statfs(place, &disk) != 0) {
        return ERROR_OK;
    }
    if (lacks_direct_io(place, &disk)) {
        return replica_unusable_directory(error, RAFT_IOERR, "unsupported file system", directory);
    }
    uint64_t free_kib = (uint64_t)disk.f_bavail * (uint64_t)disk.f_frsize / 1024;
    if (disk.f_blocks > 0 && free_kib + reclaimed_bytes / 1024 < SEGMENT_KIB) {
        return error_set(error, ERROR_IO, "data directory %s: %s (%" PRIu64 " KiB free now)",
                         directory, strerror(ENOSPC), free_kib);
    }
    return ERROR_OK;
}

static enum error_code make_copy(const struct trial *trial, struct error *error) {
    struct copying copying = {.trial = trial};
    if (access(trial->directory, F_OK) != 0 && errno == ENOENT) {
        char path[PATH_MAX];
        (void)TEXT_COPY(path, trial->directory);
        const char *parent = dirname(path);
        if (!trial->may_make) {
            return ERROR_OK; /* the trial start will report the missing directory */
        }
        return access(parent, W_OK | X_OK) == 0 ? check_disk(trial->directory, parent, 0, error)
                                                : error_set(error, ERROR_IO, "can't make %s: %s",
                                                            trial->directory, strerror(errno));
    }
    enum error_code code = copy_folder(&copying, trial->directory, trial->copy, false, error);
    return code == ERROR_OK
               ? check_disk(trial->directory, trial->directory, copying.reclaimed_bytes, error)
               : code;
}

enum error_code trial_prepare(const struct trial *trial, struct error *error) {
    enum error_code code = make_copy(trial, error);
    /* The copy of the data lies in a temporary folder. If that folder's file system lacks direct
     * I/O or free space, return ERROR_UNAVAILABLE, so that the fault isn't blamed on the node's
     * real data directory. */
    if (code == ERROR_OK && check_disk(trial->copy, trial->folder, 0, error) != ERROR_OK) {
        code = error->code = ERROR_UNAVAILABLE;
    }
    return code == ERROR_OK && trial->is_locked ? forget_log(trial, error) : code;
}

void trial_name_real_directory(const struct trial *trial, struct error *error) {
    struct error told = {.code = error->code};
    const char *rest = error->message;
    for (const char *at; (at = strstr(rest, trial->copy)) != NULL;
         rest = at + strlen(trial->copy)) {
        (void)TEXT_APPEND(told.message, "%.*s%s", (int)(at - rest), rest, trial->directory);
    }
    (void)TEXT_APPEND(told.message, "%s", rest);
    *error = told;
}
