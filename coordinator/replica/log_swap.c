/* Exchanges a stopped node's log for a new log (log_swap.h). The new log is written to the folder
 * raft-before-<new incarnation>, which then swaps names with raft/. So afterwards that folder holds
 * the old log. */
#include "log_swap.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/directory.h"
#include "base/text.h"
#include "replica_private.h"

#define OLD_LOG_PREFIX "raft-before-"

struct log_writer {
    struct raft_uv_transport transport;
    struct raft_io io;
    struct raft_io_snapshot_put put;
    int status;
};

static void on_closed(struct raft_io *io) {
    raft_uv_close(io);
}

static void on_put(struct raft_io_snapshot_put *put, int status) {
    CONTAINER_OF(put, struct log_writer, put)->status = status;
}

/* Writes a log that consists of one snapshot into the empty folder `path`. */
static enum error_code write_log(const struct replica_options *options, const char *path,
                                 const struct raft_snapshot *snapshot, struct error *error) {
    struct log_writer writer = {.status = RAFT_BUSY};
    struct raft_io *io = &writer.io;
    assert(snapshot->configuration.n == 1);
    replica_no_transport_init(&writer.transport);
    int code = raft_uv_init(io, options->loop, path, &writer.transport);
    if (code != 0) {
        return replica_raft_error(error, code, io->errmsg);
    }
    raft_uv_set_tracer(io, NULL);
    code = io->init(io, snapshot->configuration.servers[0].id, options->node);
    code = code != 0 ? code : io->set_term(io, snapshot->term);
    code = code != 0 ? code : io->snapshot_put(io, 0, &writer.put, snapshot, on_put);
    /* If the write fails, raft_uv doesn't call on_put, but sets a timer to try again. So don't wait
     * for the callback; run the loop only until no request is under way. */
    while (options->loop->active_reqs.count > 0) {
        (void)uv_run(options->loop, UV_RUN_ONCE);
    }
    if (code != 0 || writer.status != 0) {
        code = error_set(error, ERROR_IO, "can't write %s: %s", path,
                         io->errmsg[0] != '\0' ? replica_disk_words(io->errmsg)
                                               : "the disk is full, or fails");
    }
    io->close(io, on_closed);
    (void)uv_run(options->loop, UV_RUN_DEFAULT);
    return code == 0 ? ERROR_OK : ERROR_IO;
}

/* Removes the unused logs that interrupted recoveries have left behind. A recovery raises the
 * group's incarnation number, writes its log into the folder raft-before-<new incarnation>, and
 * then swaps that folder with raft/. So a folder whose number exceeds the present log's
 * `incarnation` was never swapped, and holds an unused log. */
static void remove_unfinished(const char *directory, uint64_t incarnation) {
    DIR *stream = opendir(directory);
    if (stream == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(stream)) != NULL;) {
        char path[PATH_MAX];
        uint64_t later = 0;
        if (text_starts_with(entry->d_name, OLD_LOG_PREFIX) &&
            text_to_u64(entry->d_name + strlen(OLD_LOG_PREFIX), incarnation + 1, UINT64_MAX,
                        &later) &&
            directory_path(directory, entry->d_name, path, NULL) == ERROR_OK) {
            directory_remove(path);
        }
    }
    (void)closedir(stream);
}

static enum error_code swap_in(const struct replica_options *options,
                               const struct raft_snapshot *snapshot, uint64_t incarnation,
                               char path[PATH_MAX], struct error *error) {
    char name[sizeof OLD_LOG_PREFIX + sizeof "18446744073709551615"] = "";
    char log[PATH_MAX];
    (void)TEXT_APPEND(name, OLD_LOG_PREFIX "%" PRIu64, incarnation);
    if (storage_path(options->directory, name, path, error) != ERROR_OK ||
        storage_path(options->directory, "raft", log, error) != ERROR_OK) {
        return error->code;
    }
    if (mkdir(path, 0700) != 0) {
        return error_set(error, ERROR_IO, "can't make %s: %s", path, strerror(errno));
    }
    enum error_code code = write_log(options, path, snapshot, error);
    code = code != ERROR_OK ? code : directory_sync(options->directory, error);
    if (code == ERROR_OK && renameat2(AT_FDCWD, path, AT_FDCWD, log, RENAME_EXCHANGE) != 0) {
        code = error_set(error, ERROR_IO, "can't exchange %s for the new log: %s%s", log,
                         strerror(errno), errno == EINVAL ? " (this needs ext4 or xfs)" : "");
    }
    if (code != ERROR_OK) {
        directory_remove(path);
        return code;
    }
    return directory_sync(options->directory, error);
}

enum error_code log_swap(const struct replica_options *options,
                         const struct raft_snapshot *snapshot, uint64_t old_incarnation,
                         uint64_t new_incarnation, char ret_old_log[PATH_MAX],
                         struct error *error) {
    remove_unfinished(options->directory, old_incarnation);
    enum error_code code = swap_in(options, snapshot, new_incarnation, ret_old_log, error);
    if (code == ERROR_OK && old_incarnation == 0) {
        directory_remove(ret_old_log);
        ret_old_log[0] = '\0';
    }
    return code;
}
