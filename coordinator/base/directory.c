/* Makes directories, and writes whole files into them (base/directory.h). */
#include "base/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPEN_DIRECTORIES_MAX 8

enum error_code directory_path(const char *directory, const char *name, char ret_path[PATH_MAX],
                               struct error *error) {
    int length = snprintf(ret_path, PATH_MAX, "%s/%s", directory, name);
    if (length < 0 || length >= PATH_MAX) {
        return error_set(error, ERROR_LIMIT, "path of %s is too long", name);
    }
    return ERROR_OK;
}

/* Creates the directory with its final mode and group in a single mkdir(2). If they were only set
 * afterwards, a crash in between would leave them wrong for good, because a later call of
 * directory_make doesn't change an existing directory. */
static int make_exactly(const char *directory, mode_t mode, gid_t group) {
    mode_t own_mask = umask(0);
    gid_t own_group = (gid_t)setfsgid(group);
    int result = mkdir(directory, mode);
    (void)setfsgid(own_group);
    (void)umask(own_mask);
    return result;
}

enum error_code directory_make(const char *directory, mode_t mode, gid_t group,
                               struct error *error) {
    struct stat status;
    /* Set the group and the mode again after mkdir, because the parent directory may have
     * overridden them with its setgid bit or a default ACL. */
    if (make_exactly(directory, mode, group) == 0 &&
        (group == DIRECTORY_OWN_GROUP || chown(directory, (uid_t)-1, group) == 0)) {
        (void)chmod(directory, mode); /* some file systems have no modes */
        return ERROR_OK;
    }
    int reason = errno;
    if (reason == EEXIST && stat(directory, &status) == 0 && S_ISDIR(status.st_mode)) {
        return ERROR_OK;
    }
    return error_set(error, ERROR_IO, "can't make directory %s: %s", directory, strerror(reason));
}

static bool write_all(int fd, const char *bytes, size_t size_bytes) {
    while (size_bytes > 0) {
        ssize_t written = write(fd, bytes, size_bytes);
        if (written < 0 && errno != EINTR) {
            return false;
        }
        if (written > 0) {
            bytes += written;
            size_bytes -= (size_t)written;
        }
    }
    return true;
}

enum error_code directory_sync(const char *path, struct error *error) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return error_set(error, ERROR_IO, "can't open %s: %s", path, strerror(errno));
    }
    enum error_code code = fsync(fd) == 0 ? ERROR_OK
                                          : error_set(error, ERROR_IO, "can't write (fsync) %s: %s",
                                                      path, strerror(errno));
    (void)close(fd);
    return code;
}

enum error_code directory_write(const char *directory, const char *name, mode_t mode, gid_t group,
                                const void *bytes, size_t size_bytes, struct error *error) {
    char path[PATH_MAX];
    char beside[PATH_MAX];
    char beside_name[64];
    (void)snprintf(beside_name, sizeof beside_name, ".%.32s.%ld.new", name, (long)getpid());
    if (directory_path(directory, name, path, error) != ERROR_OK ||
        directory_path(directory, beside_name, beside, error) != ERROR_OK) {
        return ERROR_LIMIT;
    }
    (void)unlink(beside);
    int fd = open(beside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return error_set(error, ERROR_IO, "can't write %s: %s", path, strerror(errno));
    }
    bool written = write_all(fd, bytes, size_bytes) &&
                   (group == DIRECTORY_OWN_GROUP || fchown(fd, (uid_t)-1, group) == 0) &&
                   fchmod(fd, mode) == 0 && fsync(fd) == 0;
    int reason = errno;
    if (close(fd) != 0 && written) {
        written = false;
        reason = errno;
    }
    if (written && rename(beside, path) != 0) {
        written = false;
        reason = errno;
    }
    if (!written) {
        (void)unlink(beside);
        return error_set(error, ERROR_IO, "can't write %s: %s", path, strerror(reason));
    }
    (void)directory_sync(directory, NULL);
    return ERROR_OK;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place) {
    (void)status;
    (void)kind;
    (void)place;
    (void)remove(path);
    return 0;
}

void directory_remove(const char *directory) {
    (void)nftw(directory, remove_entry, OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS);
}
