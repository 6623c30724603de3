/* Makes the data directory of a node, for a new group or for joining one. The file `meta` is
 * written last. Until then the directory counts as empty, and its making can begin again. */
#include "replica_private.h"

/* The library wants a loop and a state machine even to write the first entry. */
struct writer {
    uv_loop_t loop;
    struct raft_uv_transport transport;
    struct raft_io io;
    struct raft_fsm fsm;
    struct raft raft;
};

static void on_closed(struct raft *raft) {
    struct writer *writer = raft->data;
    raft_uv_close(&writer->io);
}

static enum error_code write_log(struct writer *writer, const char *path, uint64_t node_id,
                                 const char *node, const struct raft_configuration *configuration,
                                 struct error *error) {
    replica_no_transport_init(&writer->transport);
    writer->fsm.version = 1;
    int code = raft_uv_init(&writer->io, &writer->loop, path, &writer->transport);
    if (code != 0) {
        return replica_raft_error(error, code, writer->io.errmsg);
    }
    raft_uv_set_tracer(&writer->io, NULL);
    code = raft_init(&writer->raft, &writer->io, &writer->fsm, node_id, node);
    if (code != 0) {
        enum error_code result = replica_unusable_directory(error, code, writer->io.errmsg, path);
        raft_uv_close(&writer->io);
        return result;
    }
    writer->raft.data = writer;
    writer->raft.tracer = NULL;
    code = configuration != NULL ? raft_bootstrap(&writer->raft, configuration) : 0;
    enum error_code result =
        code == 0 ? ERROR_OK : replica_raft_error(error, code, writer->io.errmsg);
    raft_close(&writer->raft, on_closed);
    (void)uv_run(&writer->loop, UV_RUN_DEFAULT);
    return result;
}

/* If `configuration` is NULL, no log entry is written, and libraft only checks that it can use
 * the file system. */
static enum error_code make_directory(const char *directory, const char *cluster, const char *node,
                                      const struct raft_configuration *configuration,
                                      struct error *error) {
    struct storage storage;
    struct writer writer = {0};
    char path[PATH_MAX];
    enum error_code code = storage_create(&storage, directory, error);
    if (code != ERROR_OK) {
        return code;
    }
    uint64_t id = replica_node_id(cluster, node);
    code = storage_path(directory, "raft", path, error);
    if (code == ERROR_OK && uv_loop_init(&writer.loop) != 0) {
        code = error_set(error, ERROR_NO_MEMORY, "no memory for the loop");
    }
    if (code == ERROR_OK) {
        code = write_log(&writer, path, id, node, configuration, error);
        (void)uv_loop_close(&writer.loop);
    }
    if (code == ERROR_OK) {
        code = storage_write_first_meta(
            &storage, cluster, node, id,
            configuration != NULL ? STORAGE_BOOTSTRAPPED : STORAGE_JOINED, error);
    }
    storage_close(&storage);
    return code;
}

enum error_code replica_bootstrap(const char *directory, const char *cluster, const char *node,
                                  const struct replica_peer *peers, uint32_t peer_count,
                                  struct error *error) {
    struct raft_configuration configuration;
    enum error_code code = replica_check_peers(cluster, node, peers, peer_count, error);
    raft_configuration_init(&configuration);
    for (uint32_t i = 0; code == ERROR_OK && i < peer_count; i++) {
        int result = raft_configuration_add(&configuration, peers[i].id, peers[i].name, RAFT_VOTER);
        code = result == 0 ? ERROR_OK : replica_raft_error(error, result, "");
    }
    if (code == ERROR_OK) {
        code = make_directory(directory, cluster, node, &configuration, error);
    }
    raft_configuration_close(&configuration);
    return code;
}

enum error_code replica_prepare_join(const char *directory, const char *cluster, const char *node,
                                     struct error *error) {
    enum error_code code = replica_check_names(cluster, node, error);
    return code == ERROR_OK ? make_directory(directory, cluster, node, NULL, error) : code;
}
