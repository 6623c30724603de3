/* Reads a stopped node's log, and replaces it with that of a new group (replica/recovery.h).
 *
 * Only raft/ is replaced. The new log continues above the old one's term and index, so the other
 * files of the data directory fit both logs, and nothing else has to change at the same instant.
 * The new log is written as OLD_LOG_PREFIX<new incarnation>, and then swaps names with raft/. */
#include "replica/recovery.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/directory.h"
#include "base/text.h"
#include "core/recovery.h"
#include "replica/trial.h"
#include "replica_private.h"

#define OLD_LOG_PREFIX "raft-before-"

/* --- reading --- */

static enum error_code describe_loaded(struct replica *replica, uint64_t next_boot,
                                       struct held_log *ret, struct error *error) {
    struct held_log held = {.next_boot = next_boot,
                            .term = raft_current_term(&replica->raft),
                            .last_log_index = raft_last_index(&replica->raft),
                            .votes_alone =
                                replica_votes_alone(&replica->raft.configuration, replica->id)};
    if (replica_read_loaded(replica, &held.state, error) != ERROR_OK) {
        return error->code;
    }
    held.state = held.state != NULL ? held.state : replica_copy_state(replica->state);
    if (held.state == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for a second state");
    }
    *ret = held;
    return ERROR_OK;
}

/* With no wall time, the boot number rises by exactly one. */
static enum error_code open_storage(const struct replica_options *options, struct storage *storage,
                                    struct error *error) {
    return storage_open(storage, options->directory, options->cluster, options->node,
                        replica_node_id(options->cluster, options->node), 0, error);
}

static enum error_code load_copy(const struct replica_options *options, struct held_log *ret,
                                 struct error *error) {
    struct storage storage;
    struct replica *replica = NULL;
    if (open_storage(options, &storage, error) != ERROR_OK) {
        return error->code;
    }
    storage_close(&storage);
    if (replica_create(options, &replica, error) != ERROR_OK) {
        return error->code;
    }
    enum error_code code = replica_start(replica, error);
    code = code != ERROR_OK ? code : describe_loaded(replica, storage.meta.boot, ret, error);
    replica_stop(replica, NULL, NULL);
    (void)uv_run(options->loop, UV_RUN_DEFAULT);
    return code;
}

enum error_code recovery_read_log(const struct replica_options *options, const char *folder,
                                  struct held_log *ret, struct error *error) {
    char copy[PATH_MAX];
    const struct trial trial = {.directory = options->directory,
                                .folder = folder,
                                .copy = copy,
                                .cluster = options->cluster,
                                .node = options->node};
    struct replica_options on_copy = *options;
    on_copy.directory = copy;
    on_copy.listen_port = 0;
    on_copy.is_trial = true;
    if (trial_is_locked(options->directory)) {
        return error_set(error, ERROR_CONFLICT, "node %s is running", options->node);
    }
    if (storage_path(folder, "data", copy, error) != ERROR_OK ||
        trial_prepare(&trial, error) != ERROR_OK) {
        return error->code;
    }
    enum error_code code = load_copy(&on_copy, ret, error);
    if (code != ERROR_OK) {
        trial_name_real_directory(&trial, error);
    }
    return code;
}

/* --- writing --- */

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
    replica_no_transport_init(&writer.transport);
    int code = raft_uv_init(io, options->loop, path, &writer.transport);
    if (code != 0) {
        return replica_raft_error(error, code, io->errmsg);
    }
    raft_uv_set_tracer(io, NULL);
    code = io->init(io, snapshot->configuration.servers[0].id, options->node);
    code = code != 0 ? code : io->set_term(io, snapshot->term);
    code = code != 0 ? code : io->snapshot_put(io, 0, &writer.put, snapshot, on_put);
    /* raft_uv doesn't report a failed write, but sets a timer to try again. Then no request is
     * under way. */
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

static enum error_code write_snapshot(const struct replica_options *options, const char *path,
                                      const struct held_log *held, const struct state *state,
                                      struct error *error) {
    struct buffer bytes;
    /* Index 1 would mark the members as those of a bootstrap (members.c). */
    struct raft_snapshot snapshot = {
        .index = held->last_log_index + 2,
        .term = (held->term > state->leader_term ? held->term : state->leader_term) + 1,
        .configuration_index = held->last_log_index + 2,
        .n_bufs = 1};
    buffer_init(&bytes, REPLICA_SNAPSHOT_BYTES_MAX);
    raft_configuration_init(&snapshot.configuration);
    int added = raft_configuration_add(&snapshot.configuration, state->nodes[0].id, options->node,
                                       RAFT_VOTER);
    enum error_code code =
        added != 0 ? replica_raft_error(error, added, "") : snapshot_encode(state, &bytes, error);
    if (code == ERROR_OK) {
        struct raft_buffer content = {bytes.data, bytes.size_bytes};
        snapshot.bufs = &content;
        code = write_log(options, path, &snapshot, error);
    }
    raft_configuration_close(&snapshot.configuration);
    buffer_finish(&bytes);
    return code;
}

/* A folder that is named after a later incarnation than the log's was never swapped in. */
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

static enum error_code swap_in(const struct replica_options *options, const struct held_log *held,
                               const struct state *state, char path[PATH_MAX],
                               struct error *error) {
    char name[sizeof OLD_LOG_PREFIX + sizeof "18446744073709551615"] = "";
    char log[PATH_MAX];
    (void)TEXT_APPEND(name, OLD_LOG_PREFIX "%" PRIu64, state->incarnation);
    if (storage_path(options->directory, name, path, error) != ERROR_OK ||
        storage_path(options->directory, "raft", log, error) != ERROR_OK) {
        return error->code;
    }
    if (mkdir(path, 0700) != 0) {
        return error_set(error, ERROR_IO, "can't make %s: %s", path, strerror(errno));
    }
    enum error_code code = write_snapshot(options, path, held, state, error);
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

static enum error_code renew_state(const struct replica_options *options,
                                   const struct storage_meta *meta, uint64_t held_incarnation,
                                   struct state *copy, struct command_recover *recover,
                                   struct error *error) {
    uint64_t wall_ms = clock_wall_ms(options->clock);
    uint64_t last = held_incarnation > copy->incarnation ? held_incarnation : copy->incarnation;
    recover->incarnation =
        recovery_choose_incarnation(last, wall_ms, entropy_u64(options->entropy));
    recover->node.id = meta->node_id;
    (void)TEXT_COPY(recover->node.name, options->node);
    (void)TEXT_COPY(recover->node.region, options->region);
    memcpy(recover->node.storage, meta->uuid, sizeof recover->node.storage);
    enum core_error result = recovery_apply(copy, recover, wall_ms);
    return result == CORE_OK ? ERROR_OK
                             : error_set(error, ERROR_INTERNAL, "the state can't be recovered: %s",
                                         core_error_text(result));
}

enum error_code recovery_replace_log(const struct replica_options *options,
                                     const struct held_log *held, struct state *copy,
                                     struct command_recover recover, char ret_old_log[PATH_MAX],
                                     struct error *error) {
    struct storage storage;
    uint64_t held_incarnation = held->state->incarnation; /* `copy` may be the same state */
    if (open_storage(options, &storage, error) != ERROR_OK) {
        return error->code;
    }
    enum error_code code =
        storage.meta.boot == held->next_boot
            ? renew_state(options, &storage.meta, held_incarnation, copy, &recover, error)
            : error_set(error, ERROR_CONFLICT, "node %s has run since its data was read",
                        options->node);
    if (code == ERROR_OK) {
        remove_unfinished(options->directory, held_incarnation);
        code = swap_in(options, held, copy, ret_old_log, error);
    }
    if (code == ERROR_OK && held_incarnation == 0) {
        directory_remove(ret_old_log);
        ret_old_log[0] = '\0';
    }
    storage_close(&storage);
    return code;
}
