/* The state machine that libraft calls to apply entries, and to take and restore snapshots.
 *
 * Applying and restoring never return an error to libraft. It would fail an assertion, or ignore
 * a failed restore. Instead the replica fails, and from then on sends and applies nothing. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "codec/command_codec.h"
#include "codec/state_codec.h"
#include "entry.h"
#include "replica_private.h"

static struct replica *of_machine(struct raft_fsm *fsm) {
    return CONTAINER_OF(fsm, struct replica, fsm);
}

static void fail_entry(struct replica *replica, const struct error *error) {
    uint64_t log_index = raft_last_applied(&replica->raft) + 1;
    if (error->code == ERROR_UNSUPPORTED) {
        replica_fail(replica, ERROR_UNSUPPORTED,
                     "log entry %" PRIu64 " was written by a newer version (%s): upgrade this node",
                     log_index, error->message);
    } else if (error->code == ERROR_NO_MEMORY) {
        replica_fail(
            replica, ERROR_NO_MEMORY,
            "log entry %" PRIu64
            " can't be applied, because memory is short: start this node again with more memory",
            log_index);
    } else {
        replica_fail(replica, ERROR_CORRUPT, "log entry %" PRIu64 " can't be applied (%s)",
                     log_index, error->message);
    }
}

/* Refuses a command that raises the feature level beyond this version's. If this node applied
 * the command, it would reject it while newer nodes accept it, and its state would differ from
 * theirs from then on. */
static enum error_code check_level(const struct replica *replica, const struct command *command,
                                   struct error *error) {
    uint32_t level = command->kind == COMMAND_FEATURE ? command->feature.level : 0;
    return level <= replica->feature_level
               ? ERROR_OK
               : error_set(error, ERROR_UNSUPPORTED,
                           "feature level %" PRIu32 " is above this version's %" PRIu32, level,
                           replica->feature_level);
}

/* Applies one command to the state. If this process proposed the command, stores the result in
 * *proposal, and advances *proposal to the next one. */
static void apply_command(struct replica *replica, const struct command *command,
                          struct batch *batch, struct proposal **proposal) {
    uint64_t index = replica->state->applied_index + 1;
    enum core_error result = state_apply(replica->state, index, command);
    assert(replica->state->applied_index == index);
    uint64_t proposed_ms = 0;
    if (*proposal != NULL) {
        (*proposal)->code = ERROR_OK;
        (*proposal)->result = result;
        (*proposal)->index = index;
        if (replica->leadership.phase != LEADERSHIP_NONE &&
            batch->term == replica->leadership.term) {
            proposed_ms = (*proposal)->proposed_ms;
        }
        *proposal = TAILQ_NEXT(*proposal, link);
    }
    if (command->kind == COMMAND_NODES) {
        replica_check_own_storage(replica);
    }
    if (command->kind == COMMAND_LEADER) {
        replica_on_leader_applied(replica, command, result);
    }
    if (command->kind == COMMAND_FEATURE && result == CORE_OK) {
        /* With a snapshot at each rise, no later start applies the entries of the lower level. */
        replica_offer_snapshot(replica);
    }
    if (replica->callbacks.on_applied != NULL) {
        replica->callbacks.on_applied(replica->callbacks.context, index, command, result,
                                      proposed_ms);
    }
}

static enum error_code decode_next_batch(struct entry_reader *reader,
                                         struct command_batch *ret_commands, struct error *error) {
    const void *bytes = NULL;
    size_t size_bytes = 0;
    enum error_code code = entry_read_command(reader, &bytes, &size_bytes, error);
    return code != ERROR_OK ? code : codec_decode_batch(bytes, size_bytes, ret_commands, error);
}

static enum error_code apply_entry(struct replica *replica, const struct raft_buffer *entry,
                                   struct error *error) {
    struct entry_reader reader;
    enum error_code code = entry_read_head(&reader, entry->base, entry->len, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct batch *batch = replica_find_batch(replica, reader.head.proposer, reader.head.batch);
    struct proposal *proposal = batch != NULL ? TAILQ_FIRST(&batch->proposals) : NULL;
    for (uint32_t i = 0; code == ERROR_OK && i < reader.head.count; i++) {
        struct command_batch commands = {0};
        code = decode_next_batch(&reader, &commands, error);
        for (uint32_t j = 0; code == ERROR_OK && j < commands.count; j++) {
            code = check_level(replica, commands.commands[j], error);
            if (code == ERROR_OK) {
                apply_command(replica, commands.commands[j], batch, &proposal);
            }
        }
        codec_batch_finish(&commands);
    }
    if (batch != NULL && code == ERROR_OK) {
        batch->applied = true;
    }
    return code;
}

enum error_code replica_each_command(const struct raft_buffer *entry,
                                     void (*visit)(void *context, const struct command *command),
                                     void *context, struct error *error) {
    struct entry_reader reader;
    enum error_code code = entry_read_head(&reader, entry->base, entry->len, error);
    for (uint32_t i = 0; code == ERROR_OK && i < reader.head.count; i++) {
        struct command_batch commands = {0};
        code = decode_next_batch(&reader, &commands, error);
        for (uint32_t j = 0; code == ERROR_OK && j < commands.count; j++) {
            visit(context, commands.commands[j]);
        }
        codec_batch_finish(&commands);
    }
    return code;
}

struct loaded_entry {
    struct replica *replica;
    uint64_t log_index;
};

static void note_command(void *context, const struct command *command) {
    const struct loaded_entry *entry = context;
    replica_note_storage(entry->replica, command);
    replica_note_named_nodes(entry->replica, entry->log_index, command);
}

/* A decoding error is ignored here. It is reported when the entry is applied. */
void replica_note_entry(struct replica *replica, uint64_t log_index,
                        const struct raft_buffer *entry) {
    struct loaded_entry loaded = {replica, log_index};
    struct error error;
    (void)replica_each_command(entry, note_command, &loaded, &error);
}

static int machine_apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result) {
    struct replica *replica = of_machine(fsm);
    struct error error;
    *result = NULL;
    if (replica_is_mute(replica)) {
        return 0;
    }
    /* The leadership may have ended since the last check. */
    replica_observe(replica);
    replica_take_replacement(replica);
    replica_answer_audit(replica);
    replica->changed_log_index = raft_last_applied(&replica->raft) + 1;
    if (replica->trust == TRUST_DAMAGED || replica->failed) {
        return 0;
    }
    if (apply_entry(replica, entry, &error) != ERROR_OK) {
        fail_entry(replica, &error);
    }
    return 0;
}

static int machine_snapshot(struct raft_fsm *fsm, struct raft_buffer **bufs, unsigned *count) {
    struct replica *replica = of_machine(fsm);
    struct error error;
    struct buffer bytes;
    uint64_t log_index = raft_commit_index(&replica->raft);
    /* After a failed snapshot, wait until snapshot_retry_index. libraft would otherwise ask
     * again after each step. */
    if (replica_is_mute(replica) || log_index < replica->snapshot_retry_index) {
        return RAFT_BUSY;
    }
    /* A checksum would make an unproven state look sound. */
    if (replica->trust != TRUST_PROVEN) {
        return RAFT_BUSY;
    }
    /* libraft 0.22.1 marks an applied change of the members as committed only one step later
     * (legacy.c). A snapshot taken in between would hold the members from before the change. */
    raft_index change_index = replica->raft.configuration_uncommitted_index;
    if (change_index != 0 && change_index <= log_index) {
        return RAFT_BUSY;
    }
    /* count_first_change (guards.c) may mark a change as committed before the commit index
     * reaches it. A snapshot taken then would hold the members from after the change. */
    if (replica->raft.configuration_committed_index > log_index) {
        return RAFT_BUSY;
    }
    raft_set_snapshot_threshold(&replica->raft, replica->snapshot_threshold);
    buffer_init(&bytes, REPLICA_SNAPSHOT_BYTES_MAX);
    if (snapshot_encode(replica->state, &bytes, &error) != ERROR_OK) {
        LOG_EVENT(SNAPSHOT_FAILED, LOG_U64("log_index", log_index), LOG_TEXT("why", error.message));
        replica->snapshot_retry_index = log_index + replica->snapshot_threshold;
        buffer_finish(&bytes);
        return RAFT_INVALID;
    }
    struct raft_buffer *snapshot = allocate_zeroed(sizeof *snapshot);
    snapshot->len = bytes.size_bytes;
    snapshot->base = buffer_take(&bytes);
    *bufs = snapshot;
    *count = 1;
    return 0;
}

static void fail_snapshot(struct replica *replica, const struct error *error) {
    if (error->code == ERROR_UNSUPPORTED) {
        replica_fail(replica, ERROR_UNSUPPORTED,
                     "the snapshot was written by a newer version (%s): upgrade this node",
                     error->message);
    } else if (error->code == ERROR_NO_MEMORY) {
        replica_fail(replica, ERROR_NO_MEMORY,
                     "the snapshot can't be read, because memory is short: start this node "
                     "again with more memory");
    } else if (replica->is_alone && !replica->started) {
        replica_fail(replica, ERROR_CORRUPT, "the snapshot can't be read (%s)", error->message);
    } else {
        char why[ERROR_MESSAGE_MAX + 32];
        (void)snprintf(why, sizeof why, "the snapshot can't be read (%s)", error->message);
        codec_zero_state(replica->state);
        state_init(replica->state);
        replica_distrust_state(replica, why);
    }
}

bool replica_restore_state(struct replica *replica, const void *bytes, size_t size_bytes) {
    struct error error;
    bool was_damaged = replica->trust == TRUST_DAMAGED;
    if (snapshot_decode(bytes, size_bytes, replica->state, &error) != ERROR_OK) {
        fail_snapshot(replica, &error);
    } else {
        replica->has_digest = false;
        bool has_checksum = snapshot_check(bytes, size_bytes) != SNAPSHOT_UNCHECKED;
        replica->trust = has_checksum ? TRUST_PROVEN : TRUST_UNPROVEN;
        LOG_EVENT(SNAPSHOT_RESTORED, LOG_U64("index", replica->state->applied_index),
                  LOG_U64("size_bytes", size_bytes));
        replica_check_own_storage(replica);
    }
    if (!replica->failed && replica->callbacks.on_restored != NULL) {
        replica->callbacks.on_restored(replica->callbacks.context, was_damaged);
    }
    return !replica->failed && replica->trust != TRUST_DAMAGED;
}

/* Called at the start, and whenever the leader sends a snapshot because this node's log is too
 * far behind. */
static int machine_restore(struct raft_fsm *fsm, struct raft_buffer *snapshot) {
    struct replica *replica = of_machine(fsm);
    if (!replica_is_mute(replica)) {
        replica_observe(replica);
        replica->changed_log_index = replica->stored[0].log_index;
        buffer_finish(&replica->replacement);
        (void)replica_restore_state(replica, snapshot->base, snapshot->len);
    }
    raft_free(snapshot->base);
    return 0;
}

void replica_machine_init(struct replica *replica) {
    replica->fsm = (struct raft_fsm){
        .version = 1,
        .data = replica,
        .apply = machine_apply,
        .snapshot = machine_snapshot,
        .restore = machine_restore,
    };
}

void replica_digest(struct replica *replica, uint64_t *ret_index, uint8_t digest[32]) {
    if (!replica->has_digest || replica->digest_index != replica->state->applied_index) {
        codec_state_digest(replica->state, replica->digest);
        replica->digest_index = replica->state->applied_index;
        replica->has_digest = true;
    }
    *ret_index = replica->digest_index;
    memcpy(digest, replica->digest, sizeof replica->digest);
}

const struct state *replica_state(const struct replica *replica) {
    return replica->state;
}
