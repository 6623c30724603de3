/* The disk and network interface (struct raft_io) that libraft uses. It wraps raft_uv for the
 * disk, and sends messages through our own transport.
 *
 * libraft asserts that a disk request fails only during closing, and raft_uv retries a failed
 * write for ever. So libraft is never told of a failure. Instead replica_fail makes the replica
 * mute: it sends, acknowledges and applies nothing any more. The failed request is withheld
 * until libraft closes, and then completes as cancelled. A mute node may pretend to libraft that
 * a term or vote was stored, because no other node will ever hear of it.
 *
 * No function here waits for the disk once the log is loaded. small_writes.c says in which order
 * writes, messages and acknowledgements follow each other. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "log_files.h"
#include "replica_private.h"

static struct replica *of_io(struct raft_io *io) {
    return CONTAINER_OF(io, struct replica, io);
}

void replica_fail_disk(struct replica *replica, const char *doing, int code) {
    const char *words = replica->io.errmsg[0] != '\0' ? replica->io.errmsg : raft_strerror(code);
    replica_fail(replica, ERROR_IO, "data directory %s: %s: %s", replica->storage.directory, doing,
                 replica_disk_words(words));
}

static int io_set_term(struct raft_io *io, raft_term term) {
    if (!replica_is_mute(of_io(io))) {
        replica_store_term(of_io(io), term);
    }
    return 0;
}

static int io_set_vote(struct raft_io *io, raft_id id) {
    if (!replica_is_mute(of_io(io))) {
        replica_store_vote(of_io(io), id);
    }
    return 0;
}

static void finish_append(struct append *append, int status) {
    TAILQ_REMOVE(&append->replica->appends, append, link);
    struct raft_io_append *outer = append->outer;
    raft_io_append_cb callback = append->callback;
    if (append->refused) {
        /* raft_uv may still point to a request that it refused, so free it only after raft_uv
         * has closed. */
        append->finished = true;
        TAILQ_INSERT_TAIL(&append->replica->refused, append, link);
    } else {
        free(append);
    }
    callback(outer, status);
}

static void end_append(struct replica *replica, struct waiter *waiter) {
    struct append *append = CONTAINER_OF(waiter, struct append, waiter);
    if (replica->stop == STOP_CLOSING) {
        finish_append(append, RAFT_CANCELED);
    } else if (replica->failed) {
        append->withheld = true;
    } else {
        finish_append(append, 0);
    }
}

static void on_appended(struct raft_io_append *request, int status) {
    struct append *append = CONTAINER_OF(request, struct append, request);
    struct replica *replica = append->replica;
    if (append->finished) {
        return;
    }
    if (status != 0 && replica->stop != STOP_CLOSING) {
        replica_fail_disk(replica, "can't write the log", status);
    }
    if (replica_is_mute(replica)) {
        end_append(replica, &append->waiter);
        return;
    }
    bool is_truncated = append->generation != replica->truncations;
    replica_raise_mark(replica, is_truncated ? 0 : append->last_index, &append->waiter, end_append);
}

static void begin_append(struct replica *replica, struct waiter *waiter) {
    struct append *append = CONTAINER_OF(waiter, struct append, waiter);
    int code = replica_is_mute(replica)
                   ? RAFT_CANCELED
                   : replica->disk.append(&replica->io, &append->request, append->entries,
                                          append->count, on_appended);
    if (code != 0) {
        append->withheld = true;
        if (!replica_is_mute(replica)) {
            append->refused = true;
            replica_fail_disk(replica, "can't write the log", code);
        }
    }
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned count,
                     raft_io_append_cb callback) {
    struct replica *replica = of_io(io);
    struct append *append = allocate_zeroed(sizeof *append);
    append->outer = request;
    append->callback = callback;
    append->replica = replica;
    append->entries = entries;
    append->count = count;
    append->generation = replica->truncations;
    append->begun_ms = clock_boottime_ms(replica->clock);
    replica->next_index += count;
    append->last_index = replica->next_index - 1;
    TAILQ_INSERT_TAIL(&replica->appends, append, link);
    replica_after_safeguards(replica, &append->waiter, begin_append);
    return 0;
}

struct truncation {
    struct waiter waiter;
    raft_index index;
};

static void begin_truncation(struct replica *replica, struct waiter *waiter) {
    struct truncation *truncation = CONTAINER_OF(waiter, struct truncation, waiter);
    int code =
        replica_is_mute(replica) ? 0 : replica->disk.truncate(&replica->io, truncation->index);
    if (code != 0) {
        replica_fail_disk(replica, "can't truncate the log", code);
    }
    free(truncation);
}

/* Removes the entries from `index` on, because they conflict with the leader's log. The
 * high-water mark is lowered first. Otherwise the next start would take the shorter log for a
 * loss of data. */
static int io_truncate(struct raft_io *io, raft_index index) {
    struct replica *replica = of_io(io);
    if (index >= replica->next_index || replica_is_mute(replica)) {
        return 0;
    }
    struct truncation *truncation = allocate_zeroed(sizeof *truncation);
    truncation->index = index;
    replica->truncations++;
    replica->next_index = index;
    replica_lower_mark(replica, index - 1);
    replica_after_safeguards(replica, &truncation->waiter, begin_truncation);
    return 0;
}

static void finish_put(struct replica *replica, int status) {
    struct snapshot_put put = replica->put;
    memset(&replica->put, 0, sizeof replica->put);
    put.callback(put.outer, status);
}

static void end_put(struct replica *replica, struct waiter *waiter) {
    (void)waiter;
    if (replica->stop == STOP_CLOSING) {
        finish_put(replica, RAFT_CANCELED);
        return;
    }
    if (replica->failed) {
        replica->put.withheld = true;
        return;
    }
    LOG_EVENT(SNAPSHOT_STORED, LOG_U64("log_index", replica->put.index),
              LOG_U64("size_bytes", replica->put.size_bytes),
              LOG_BOOL("from_leader", replica->put.installs),
              LOG_U64("took_ms", clock_boottime_ms(replica->clock) - replica->put.begun_ms));
    finish_put(replica, 0);
}

static void on_snapshot_put(struct raft_io_snapshot_put *request, int status) {
    struct replica *replica = CONTAINER_OF(request, struct replica, put.request);
    if (status != 0 && replica->stop != STOP_CLOSING) {
        replica_fail_disk(replica, "can't write a snapshot", status);
    }
    if (replica_is_mute(replica)) {
        end_put(replica, &replica->put.waiter);
        return;
    }
    /* This node's own snapshot raises no mark, but must not overtake the appends that wait for the
     * mark. libraft would drop their entries from its log, and fail an assertion when they end. */
    replica_raise_mark(replica, replica->put.installs ? replica->put.index : 0,
                       &replica->put.waiter, end_put);
}

static void begin_put(struct replica *replica, struct waiter *waiter) {
    struct snapshot_put *put = CONTAINER_OF(waiter, struct snapshot_put, waiter);
    if (replica_is_mute(replica)) {
        put->withheld = true;
        return;
    }
    int code = replica->disk.snapshot_put(&replica->io, put->trailing, &put->request, put->snapshot,
                                          on_snapshot_put);
    if (code != 0) {
        replica_fail_disk(replica, "can't write a snapshot", code);
        put->withheld = true;
    }
}

static int io_snapshot_put(struct raft_io *io, unsigned trailing,
                           struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb callback) {
    struct replica *replica = of_io(io);
    assert(!replica->put.active);
    replica->put.outer = request;
    replica->put.callback = callback;
    replica->put.snapshot = snapshot;
    replica->put.trailing = trailing;
    replica->put.index = snapshot->index;
    replica->put.begun_ms = clock_boottime_ms(replica->clock);
    replica->put.installs = trailing == 0;
    replica->put.active = true;
    for (unsigned i = 0; i < snapshot->n_bufs; i++) {
        replica->put.size_bytes += snapshot->bufs[i].len;
    }
    if (replica_is_mute(replica)) {
        replica->put.withheld = true;
        return 0;
    }
    if (replica->put.installs) {
        replica->truncations++;
        replica->next_index = snapshot->index + 1;
        replica_lower_mark(replica, snapshot->index);
    }
    replica_remember_snapshot(replica, snapshot);
    replica_after_safeguards(replica, &replica->put.waiter, begin_put);
    return 0;
}

/* If the snapshot can't be read, libraft isn't called back, because it would free memory that it
 * never initialized. The replica fails instead, and the process ends.
 *
 * The snapshot that was read may be newer than the one that libraft decided to send. libraft
 * then corrects the index in its message, but not the term. The follower would get a wrong term
 * for its last entry, and compare votes and logs against that term. So this function stores the
 * right term, and io_send, which libraft calls from the callback, corrects the message. io_send
 * also drops a snapshot that went bad or is in doubt, as if its link had broken. */
static void on_snapshot_got(struct raft_io_snapshot_get *request, struct raft_snapshot *snapshot,
                            int status) {
    struct snapshot_get *get = CONTAINER_OF(request, struct snapshot_get, request);
    struct replica *replica = get->replica;
    if (status != 0) {
        if (replica->stop != STOP_CLOSING) {
            replica_fail_disk(replica, "can't read this node's snapshot", status);
        }
    } else {
        replica->read_snapshot_index = snapshot->index;
        replica->read_snapshot_term = snapshot->term;
        replica->read_snapshot_is_bad = !replica_check_stored_snapshot(replica, snapshot);
        get->callback(get->outer, snapshot, 0);
        replica->read_snapshot_index = 0;
    }
    free(get);
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb callback) {
    struct snapshot_get *get = allocate_zeroed(sizeof *get);
    get->outer = request;
    get->callback = callback;
    get->replica = of_io(io);
    int code = get->replica->disk.snapshot_get(io, &get->request, on_snapshot_got);
    if (code != 0) {
        free(get);
    }
    return code;
}

static void release_loaded(struct raft_snapshot *snapshot, struct raft_entry *entries,
                           size_t count) {
    const void *last = NULL;
    for (size_t i = 0; i < count; i++) {
        if (entries[i].batch != last) {
            last = entries[i].batch;
            raft_free(entries[i].batch);
        }
    }
    raft_free(entries);
    if (snapshot != NULL) {
        raft_configuration_close(&snapshot->configuration);
        for (unsigned i = 0; i < snapshot->n_bufs; i++) {
            raft_free(snapshot->bufs[i].base);
        }
        raft_free(snapshot->bufs);
        raft_free(snapshot);
    }
}

/* Checks that the loaded log is complete: it must reach the high-water mark, the last index that
 * this node may have acknowledged. */
static enum error_code check_loaded(struct replica *replica, const struct raft_snapshot *snapshot,
                                    raft_index start_index, const struct raft_entry *entries,
                                    size_t count, struct error *error) {
    const char *directory = replica->storage.directory;
    if (snapshot == NULL && count == 0) {
        if (replica->storage.meta.origin == STORAGE_BOOTSTRAPPED || replica->mark.index > 0) {
            return error_set(error, ERROR_CORRUPT,
                             "the log in %s is gone: this node acknowledged entries up to %llu",
                             directory, (unsigned long long)replica->mark.index);
        }
        return ERROR_OK;
    }
    if (snapshot == NULL && (start_index != 1 || entries[0].type != RAFT_CHANGE)) {
        return error_set(error, ERROR_CORRUPT,
                         "the log in %s begins at %llu and its snapshot is gone", directory,
                         (unsigned long long)start_index);
    }
    raft_index last_index = start_index + count - 1;
    if (last_index < replica->mark.index) {
        return error_set(error, ERROR_CORRUPT,
                         "the log in %s ends at %llu but this node acknowledged entries up to "
                         "%llu",
                         directory, (unsigned long long)last_index,
                         (unsigned long long)replica->mark.index);
    }
    return ERROR_OK;
}

bool replica_votes_alone(const struct raft_configuration *configuration, uint64_t id) {
    bool votes = false;
    for (unsigned i = 0; i < configuration->n; i++) {
        bool is_voter = configuration->servers[i].role == RAFT_VOTER;
        if (is_voter && configuration->servers[i].id != id) {
            return false;
        }
        votes = votes || is_voter;
    }
    return votes;
}

/* Returns whether node `id` is the only voter in the newest configuration of the loaded log. The
 * list of peers can't tell that, because a peer may have no vote yet. */
static bool is_sole_voter(uint64_t id, const struct raft_snapshot *snapshot,
                          const struct raft_entry *entries, size_t count) {
    while (count > 0 && entries[count - 1].type != RAFT_CHANGE) {
        count--;
    }
    if (count == 0) {
        return snapshot != NULL && replica_votes_alone(&snapshot->configuration, id);
    }
    struct raft_configuration configuration;
    raft_configuration_init(&configuration);
    bool alone = raft_configuration_decode(&entries[count - 1].buf, &configuration) == 0 &&
                 replica_votes_alone(&configuration, id);
    raft_configuration_close(&configuration);
    return alone;
}

/* Returns whether the loaded entries are those that the snapshot was to replace when a crash
 * interrupted its installation. log_files.c can't tell that if they reach beyond the snapshot. */
static bool is_replaced(const struct replica *replica, const struct raft_snapshot *snapshot,
                        raft_index start_index, const struct raft_entry *entries, size_t count) {
    if (snapshot == NULL || count == 0 || replica->mark.index > snapshot->index) {
        return false;
    }
    return start_index > snapshot->index
               ? entries[0].term < snapshot->term
               : entries[snapshot->index - start_index].term != snapshot->term;
}

/* Loads the log, and loads it again after removing segments that the snapshot has made useless. */
static int load_useful(struct replica *replica, raft_term *term, raft_id *voted_for,
                       struct raft_snapshot **snapshot, raft_index *start_index,
                       struct raft_entry **entries, size_t *count) {
    const char *directory = replica->storage.directory;
    struct raft_io *io = &replica->io;
    for (;;) {
        int code = replica->disk.load(io, term, voted_for, snapshot, start_index, entries, count);
        if (code != 0 && log_files_remove_needless(directory, io->errmsg)) {
            LOG_EVENT(DAMAGED_FILE_DROPPED, LOG_TEXT("why", io->errmsg));
        } else if (code == 0 && is_replaced(replica, *snapshot, *start_index, *entries, *count) &&
                   log_files_remove_all(directory)) {
            release_loaded(*snapshot, *entries, *count);
        } else {
            return code;
        }
        io->errmsg[0] = '\0';
    }
}

static int io_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
                   struct raft_snapshot **snapshot, raft_index *start_index,
                   struct raft_entry **entries, size_t *count) {
    struct replica *replica = of_io(io);
    int code = load_useful(replica, term, voted_for, snapshot, start_index, entries, count);
    if (code != 0) {
        return code;
    }
    struct error *error = &replica->start_error;
    raft_term snapshot_term = *snapshot != NULL ? (*snapshot)->term : 0;
    raft_term log_term = *count > 0 ? (*entries)[*count - 1].term : snapshot_term;
    if (check_loaded(replica, *snapshot, *start_index, *entries, *count, error) != ERROR_OK ||
        replica_check_vote(replica, *term, *voted_for, log_term, error) != ERROR_OK) {
        release_loaded(*snapshot, *entries, *count);
        return RAFT_CORRUPT;
    }
    if (*snapshot != NULL) {
        replica_remember_snapshot(replica, *snapshot);
    }
    for (size_t i = 0; i < *count; i++) {
        if ((*entries)[i].type == RAFT_COMMAND) {
            replica_note_entry(replica, *start_index + i, &(*entries)[i].buf);
            if (*snapshot == NULL || *start_index + i > (*snapshot)->index) {
                replica_keep_loaded(replica, *start_index + i, &(*entries)[i].buf);
            }
        }
    }
    replica->loaded_log_index = *start_index + *count - 1;
    replica->is_alone = is_sole_voter(replica->id, *snapshot, *entries, *count);
    if (*term > 0 && replica->is_alone) {
        /* libraft elects a sole voter without beginning a new term. But a term may have only one
         * LEADER entry, even across a restart. Beginning the next term here is safe, because no
         * other node votes. */
        *term += 1;
        *voted_for = 0;
        code = replica->disk.set_term(io, *term);
    }
    if (code != 0) {
        release_loaded(*snapshot, *entries, *count);
        return code;
    }
    replica->next_index = *start_index + *count;
    replica->writes.stored_term = *term;
    replica->writes.high_water = replica->mark.index;
    return 0;
}

static void on_tick(struct raft_io *io) {
    struct replica *replica = of_io(io);
    if (!replica_is_mute(replica)) {
        replica->tick(io);
    }
}

static void on_raft_uv_message(struct raft_io *io, struct raft_message *message) {
    (void)io;
    (void)message;
    assert(false && "raft_uv has no connections");
}

/* libraft is told that the heartbeat is 1 ms (replica.c), so that a leader with idle followers
 * sends a single write at once, not at the next tick. This function gives the real interval to
 * raft_uv. */
static int io_start(struct raft_io *io, unsigned interval_ms, raft_io_tick_cb tick,
                    raft_io_recv_cb receive) {
    static const struct peers_callbacks callbacks = {
        .fill_hello = replica_fill_hello,
        .check_hello = replica_check_hello,
        .on_refused = replica_on_refused,
        .on_link = replica_on_link,
        .on_message = replica_on_message,
        .fill_claim = replica_fill_claim,
        .on_claim = replica_on_claim,
    };
    struct replica *replica = of_io(io);
    (void)interval_ms;
    replica->tick = tick;
    replica->receive = receive;
    int code = replica->disk.start(io, replica->heartbeat_ms, on_tick, on_raft_uv_message);
    if (code != 0) {
        return code;
    }
    struct replica_transport *transport = replica->transport;
    return transport->start(transport, &callbacks, replica, &replica->start_error) == ERROR_OK
               ? 0
               : RAFT_IOERR;
}

static void finish_outgoing(struct outgoing *outgoing) {
    outgoing->callback(outgoing->request, outgoing->status);
    free(outgoing);
}

static void on_sent(enum error_code code, void *context) {
    struct outgoing *outgoing = context;
    if (code != ERROR_OK) {
        outgoing->status = RAFT_NOCONNECTION;
        if (outgoing->snapshot_to != 0) {
            replica_find_peer(outgoing->replica, outgoing->snapshot_to)->snapshot_lost = true;
        }
    }
    if (--outgoing->parts_left == 0) {
        outgoing->replica->outgoing_count--;
        finish_outgoing(outgoing);
    }
}

/* Sends the message in parts, because its entries may not fit into one frame. Each part is a
 * complete Raft message, and the link keeps the parts in order. */
static bool send_parts(struct replica *replica, const struct raft_message *message,
                       struct outgoing *outgoing) {
    struct replica_transport *transport = replica->transport;
    struct wire_part *part = &replica->part;
    enum peers_message type =
        message->type == RAFT_INSTALL_SNAPSHOT ? PEERS_MESSAGE_SNAPSHOT : PEERS_MESSAGE_RAFT;
    uint32_t entry_count =
        message->type == RAFT_APPEND_ENTRIES ? message->append_entries.n_entries : 0;
    uint32_t first = 0;
    do {
        if (!wire_encode(message, first, part)) {
            return false;
        }
        first += part->entry_count;
        outgoing->parts_left++;
        transport->send(transport, message->server_id, type, part->buffers, part->buffer_count,
                        on_sent, outgoing);
    } while (first < entry_count);
    return true;
}

/* Puts this node's term into the refusal of a pre-vote, if that term is newer. libraft 0.22.1
 * answers with the candidate's term (recv_request_vote.c), so a candidate with an older term
 * would never learn of the newer one. If that candidate has the longest log, no other node can
 * be elected either, and the group would stay without a leader for ever. */
static void tell_term(const struct replica *replica, struct raft_message *message) {
    struct raft_request_vote_result *result = &message->request_vote_result;
    raft_term term = raft_current_term((struct raft *)&replica->raft);
    if (message->type == RAFT_REQUEST_VOTE_RESULT && result->pre_vote && !result->vote_granted &&
        result->term < term) {
        result->term = term;
    }
}

/* A message that has waited while the term changed is dropped, as the network might drop it. So no
 * message follows a note of a later term (rollback.c). */
static void begin_sending(struct replica *replica, struct waiter *waiter) {
    struct outgoing *outgoing = CONTAINER_OF(waiter, struct outgoing, waiter);
    const struct raft_message *message = &outgoing->message;
    if (replica_is_mute(replica) || outgoing->term != raft_current_term(&replica->raft)) {
        outgoing->status = RAFT_CANCELED;
    } else if (outgoing->status == 0 && !send_parts(replica, message, outgoing)) {
        LOG_EVENT(RAFT_MESSAGE_TOO_BIG, LOG_U64("type", (uint64_t)message->type),
                  LOG_U64("to", message->server_id));
        outgoing->status = RAFT_TOOBIG;
    }
    if (outgoing->parts_left == 0) {
        TAILQ_INSERT_TAIL(&replica->unsent, outgoing, link);
        replica_wake(replica);
    } else {
        replica->outgoing_count++;
    }
}

/* Returns an error only for a snapshot while the replica is closing. For other messages, an
 * error would make libraft free the entries twice, so their failures go to the callback. */
static int io_send(struct raft_io *io, struct raft_io_send *request,
                   const struct raft_message *message, raft_io_send_cb callback) {
    struct replica *replica = of_io(io);
    if (replica->stop == STOP_CLOSING) {
        assert(message->type == RAFT_INSTALL_SNAPSHOT);
        return RAFT_CANCELED;
    }
    struct outgoing *outgoing = allocate_zeroed(sizeof *outgoing);
    outgoing->request = request;
    outgoing->callback = callback;
    outgoing->replica = replica;
    struct peer *peer = replica_find_peer(replica, message->server_id);
    struct raft_message corrected = *message;
    if (message->type == RAFT_INSTALL_SNAPSHOT && replica->read_snapshot_index != 0) {
        assert(message->install_snapshot.last_index == replica->read_snapshot_index);
        corrected.install_snapshot.last_term = replica->read_snapshot_term;
    }
    tell_term(replica, &corrected);
    if (message->type == RAFT_INSTALL_SNAPSHOT && peer != NULL) {
        outgoing->snapshot_to = message->server_id;
        peer->needs_snapshot = true;
        peer->snapshot_sent_ms = clock_boottime_ms(replica->clock);
        if (replica->read_snapshot_is_bad || !replica_may_send_snapshot(replica)) {
            outgoing->status = RAFT_NOCONNECTION;
            peer->snapshot_lost = true;
        }
    }
    outgoing->message = corrected;
    outgoing->term = raft_current_term(&replica->raft);
    replica_after_safeguards(replica, &outgoing->waiter, begin_sending);
    return 0;
}

void replica_io_complete_unsent(struct replica *replica) {
    struct outgoing *outgoing;
    while ((outgoing = TAILQ_FIRST(&replica->unsent)) != NULL) {
        TAILQ_REMOVE(&replica->unsent, outgoing, link);
        finish_outgoing(outgoing);
    }
}

void replica_io_free_refused(struct replica *replica) {
    struct append *append;
    while ((append = TAILQ_FIRST(&replica->refused)) != NULL) {
        TAILQ_REMOVE(&replica->refused, append, link);
        free(append);
    }
}

/* Completes the withheld requests as cancelled, and then closes raft_uv. */
static void close_disk(struct replica *replica) {
    struct append *append;
    struct append *next;
    assert(replica->outgoing_count == 0);
    replica_io_complete_unsent(replica);
    for (append = TAILQ_FIRST(&replica->appends); append != NULL; append = next) {
        next = TAILQ_NEXT(append, link);
        if (append->withheld) {
            finish_append(append, RAFT_CANCELED);
        }
    }
    if (replica->put.withheld) {
        finish_put(replica, RAFT_CANCELED);
    }
    replica->disk.close(&replica->io, replica->io_closed);
}

static void on_transport_closed(void *context) {
    replica_drain_writes(context, close_disk);
}

static void io_close(struct raft_io *io, raft_io_close_cb callback) {
    struct replica *replica = of_io(io);
    assert(replica->stop == STOP_CLOSING);
    replica->io_closed = callback;
    replica_drop_held(replica);
    replica->transport->close(replica->transport, on_transport_closed, replica);
}

void replica_io_override(struct replica *replica) {
    struct raft_io *io = &replica->io;
    replica->disk = *io;
    io->close = io_close;
    io->load = io_load;
    io->start = io_start;
    io->set_term = io_set_term;
    io->set_vote = io_set_vote;
    io->append = io_append;
    io->truncate = io_truncate;
    io->send = io_send;
    io->snapshot_put = io_snapshot_put;
    io->snapshot_get = io_snapshot_get;
}

static int no_init(struct raft_uv_transport *transport, raft_id id, const char *address) {
    (void)transport;
    (void)id;
    (void)address;
    return 0;
}

static int no_listen(struct raft_uv_transport *transport, raft_uv_accept_cb callback) {
    (void)transport;
    (void)callback;
    return 0;
}

static int no_connect(struct raft_uv_transport *transport, struct raft_uv_connect *request,
                      raft_id id, const char *address, raft_uv_connect_cb callback) {
    (void)transport;
    (void)request;
    (void)id;
    (void)address;
    (void)callback;
    return RAFT_NOCONNECTION;
}

static void no_close(struct raft_uv_transport *transport, raft_uv_transport_close_cb callback) {
    callback(transport);
}

void replica_no_transport_init(struct raft_uv_transport *transport) {
    *transport = (struct raft_uv_transport){
        .version = 1,
        .init = no_init,
        .listen = no_listen,
        .connect = no_connect,
        .close = no_close,
    };
}
