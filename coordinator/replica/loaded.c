/* Builds the state that follows from the whole log on this node's disk. At a start, libraft
 * restores the snapshot, but applies no later entry until a leader says which entries are
 * committed. Without a quorum that never happens. So those entries are kept here, and applied to
 * a copy of the state that is only shown to people. */
#include <stdlib.h>
#include <string.h>

#include "codec/state_codec.h"
#include "replica_private.h"

struct kept_head {
    uint64_t log_index;
    size_t size_bytes;
};

void replica_keep_loaded(struct replica *replica, uint64_t log_index,
                         const struct raft_buffer *entry) {
    struct kept_head head = {log_index, entry->len};
    (void)buffer_append(&replica->loaded, &head, sizeof head);
    (void)buffer_append(&replica->loaded, entry->base, entry->len);
}

static bool is_outdated(struct replica *replica) {
    return replica->truncations > 0 ||
           raft_last_applied(&replica->raft) >= replica->loaded_log_index;
}

void replica_drop_outdated_loaded(struct replica *replica) {
    if (replica->loaded.data != NULL && is_outdated(replica)) {
        buffer_finish(&replica->loaded);
    }
}

/* Copies the state by encoding and decoding it. memcpy would be correct too, but would make all
 * of the copy's memory resident, although most of it is unused. */
struct state *replica_copy_state(const struct state *state) {
    struct state *copy = calloc(1, sizeof *copy);
    struct buffer bytes;
    struct error error;
    buffer_init(&bytes, REPLICA_SNAPSHOT_BYTES_MAX);
    if (copy != NULL && state->applied_index == 0) {
        state_init(copy);
    } else if (copy == NULL || codec_encode_state(state, &bytes, &error) != ERROR_OK ||
               codec_decode_state(bytes.data, bytes.size_bytes, copy, &error) != ERROR_OK) {
        free(copy);
        copy = NULL;
    }
    buffer_finish(&bytes);
    return copy;
}

struct replay {
    struct state *state;
    uint32_t level; /* the highest that an entry has named */
};

static void apply_to(void *context, const struct command *command) {
    struct replay *replay = context;
    if (command->kind == COMMAND_FEATURE && command->feature.level > replay->level) {
        replay->level = command->feature.level;
    }
    (void)state_apply(replay->state, replay->state->applied_index + 1, command);
}

enum error_code replica_read_loaded(struct replica *replica, struct state **ret_state,
                                    struct error *error) {
    const struct buffer *kept = &replica->loaded;
    if (replica->trust == TRUST_DAMAGED) {
        return error_set(error, ERROR_CORRUPT, "this node's snapshot or state is damaged");
    }
    if (!replica->started || replica->stop == STOP_CLOSING || is_outdated(replica)) {
        *ret_state = NULL;
        return ERROR_OK;
    }
    struct state *state = kept->failed ? NULL : replica_copy_state(replica->state);
    if (state == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for a second state");
    }
    enum error_code code = ERROR_OK;
    struct replay replay = {state, 0};
    struct kept_head head;
    for (size_t at = 0; code == ERROR_OK && at < kept->size_bytes;
         at += sizeof head + head.size_bytes) {
        memcpy(&head, kept->data + at, sizeof head);
        struct raft_buffer entry = {kept->data + at + sizeof head, head.size_bytes};
        if (head.log_index > raft_last_applied(&replica->raft)) {
            code = replica_each_command(&entry, apply_to, &replay, error);
        }
    }
    if (code == ERROR_OK && replay.level > replica->feature_level) {
        code = error_set(
            error, ERROR_UNSUPPORTED,
            "the log has reached feature level %u, and this version supports %u: upgrade this node",
            replay.level, replica->feature_level);
    }
    if (code != ERROR_OK) {
        free(state);
        return code;
    }
    *ret_state = state;
    return ERROR_OK;
}
