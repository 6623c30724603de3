/* Stores Raft's term and vote, the high-water mark (the highest acknowledged log index) and the
 * peers' marks (what the other nodes have reported to hold), and measures the free space, without
 * making the main loop wait for the disk. Requests are collected in a batch, and a thread of
 * libuv's pool carries out one batch at a time.
 *
 * libraft assumes that a term or a vote is durable as soon as its call to store it returns. So this
 * file delays everything that could reveal a new value before it is really on the disk:
 *
 *   - A safeguard is a new term, a vote, or a lower high-water mark. Every later Raft message, and
 *     every later change of the log, waits until the safeguard is durable.
 *   - libraft learns that entries are stored, and acknowledges them, only after the file
 *     high-water covers them.
 *
 * If the node dies during such a delay, it looks to the other nodes as if it had died before
 * libraft asked for the write. */
#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>

#include "replica_private.h"

/* --- on the pool's thread, which alone uses the batch `under_way` and the files --- */

static bool fail_file(const struct replica *replica, struct small_batch *batch, const char *name) {
    error_fill(&batch->error, ERROR_IO, "data directory %s: can't write %s: %s",
               replica->storage.directory, name, strerror(errno));
    return false;
}

/* Calling raft_uv's set_term and set_vote on this thread is safe, because they share no memory with
 * raft_uv's other functions, except for the text of an error. */
static bool store_term_and_vote(struct replica *replica, struct small_batch *batch) {
    if (batch->stores_term) {
        batch->raft_code = replica->disk.set_term(&replica->io, batch->term);
        if (batch->raft_code != 0) {
            batch->failure = "can't store the term";
            return false;
        }
    }
    if (batch->stores_vote) {
        batch->raft_code = replica->disk.set_vote(&replica->io, batch->vote);
        if (batch->raft_code != 0) {
            batch->failure = "can't store the vote";
            return false;
        }
    }
    return (!batch->stores_term && !batch->stores_vote) ||
           replica_copy_vote(replica, batch->term, batch->vote, &batch->error) == ERROR_OK;
}

static bool store_marks(struct replica *replica, struct small_batch *batch) {
    if ((batch->lowers_mark && !mark_lower(&replica->mark, batch->lowest_mark)) ||
        !mark_raise(&replica->mark, batch->high_water)) {
        return fail_file(replica, batch, "high-water");
    }
    if (batch->stores_peer_marks && !slots_write(&replica->peer_marks, batch->peer_marks)) {
        return fail_file(replica, batch, "peer-marks");
    }
    return true;
}

static void carry_out(uv_work_t *work) {
    struct replica *replica = work->data;
    struct small_batch *batch = &replica->writes.under_way;
    struct statvfs status;
    if (store_term_and_vote(replica, batch) && store_marks(replica, batch) &&
        batch->measures_room) {
        batch->free_bytes = statvfs(replica->storage.directory, &status) == 0
                                ? (uint64_t)status.f_bavail * status.f_frsize
                                : UINT64_MAX;
    }
}

/* --- on the main loop --- */

void replica_writes_init(struct replica *replica) {
    TAILQ_INIT(&replica->writes.held);
    TAILQ_INIT(&replica->writes.unmarked);
    replica->writes.work.data = replica;
    replica->writes.free_bytes = UINT64_MAX;
}

static void resume_due(struct replica *replica, struct waiter_list *list) {
    struct waiter *waiter;
    while ((waiter = TAILQ_FIRST(list)) != NULL && waiter->batch <= replica->writes.ended_count) {
        TAILQ_REMOVE(list, waiter, link);
        waiter->resume(replica, waiter);
    }
}

static void take_results(struct replica *replica, const struct small_batch *batch) {
    if (batch->raft_code != 0) {
        replica_fail_disk(replica, batch->failure, batch->raft_code);
    } else if (batch->error.code != ERROR_OK) {
        replica_fail(replica, batch->error.code, "%s", batch->error.message);
    } else {
        struct small_writes *writes = &replica->writes;
        writes->stored_term = batch->stores_term ? batch->term : writes->stored_term;
        writes->free_bytes = batch->measures_room ? batch->free_bytes : writes->free_bytes;
    }
}

static void on_batch_ended(uv_work_t *work, int status) {
    struct replica *replica = work->data;
    struct small_writes *writes = &replica->writes;
    assert(status == 0); /* nobody cancels the work */
    assert(writes->begun_count == writes->ended_count + 1);
    writes->ended_count++;
    take_results(replica, &writes->under_way);
    resume_due(replica, &writes->held);
    resume_due(replica, &writes->unmarked);
    if (writes->on_drained != NULL) {
        replica_drain_writes(replica, writes->on_drained);
    } else {
        replica_begin_writes(replica);
    }
}

bool replica_is_writing(const struct replica *replica) {
    return replica->writes.begun_count > replica->writes.ended_count;
}

void replica_begin_writes(struct replica *replica) {
    struct small_writes *writes = &replica->writes;
    if (!writes->is_wanted || replica_is_writing(replica)) {
        return;
    }
    /* After a fatal error of this node's Raft replica, write nothing more, but still run an empty
     * batch of writes. When that batch ends, the operations that wait for a write are resumed in
     * the usual way. */
    writes->wanted.high_water = writes->high_water;
    writes->under_way = replica->failed ? (struct small_batch){0} : writes->wanted;
    writes->wanted = (struct small_batch){0};
    writes->is_wanted = false;
    writes->begun_count++;
    writes->begun_ms = clock_boottime_ms(replica->clock);
    (void)uv_queue_work(replica->loop, &writes->work, carry_out, on_batch_ended);
}

void replica_drain_writes(struct replica *replica, void (*on_drained)(struct replica *replica)) {
    replica->writes.on_drained = on_drained;
    replica_begin_writes(replica);
    if (!replica_is_writing(replica)) {
        on_drained(replica);
    }
}

/* Returns the batch that collects new writes, and asks for it to be run. That batch begins in the
 * loop's next turn, or when the batch that is under way has ended. */
static struct small_batch *next_batch(struct replica *replica) {
    replica->writes.is_wanted = true;
    replica_wake(replica);
    return &replica->writes.wanted;
}

/* Returns the batch that collects new disk writes, as next_batch does, and also makes later Raft
 * messages and changes of the log wait until that batch is durable. This is for a new term, a vote,
 * or a lower high-water mark (the highest acknowledged log index). */
static struct small_batch *next_safeguard(struct replica *replica) {
    replica->writes.safeguard_batch = replica->writes.begun_count + 1;
    return next_batch(replica);
}

void replica_store_term(struct replica *replica, raft_term term) {
    struct small_batch *batch = next_safeguard(replica);
    batch->stores_term = true;
    batch->term = term;
    /* Discard any vote that is still queued in this batch. It was cast in an earlier term, and must
     * not be stored as a vote in the new one. */
    batch->stores_vote = false;
    batch->vote = 0;
}

void replica_store_vote(struct replica *replica, raft_id vote) {
    struct small_batch *batch = next_safeguard(replica);
    batch->stores_vote = true;
    batch->term = raft_current_term(&replica->raft);
    batch->vote = vote;
}

void replica_lower_mark(struct replica *replica, uint64_t index) {
    if (index < replica->writes.high_water) {
        struct small_batch *batch = next_safeguard(replica);
        batch->lowest_mark =
            batch->lowers_mark && batch->lowest_mark < index ? batch->lowest_mark : index;
        batch->lowers_mark = true;
        replica->writes.high_water = index;
    }
}

void replica_raise_mark(struct replica *replica, uint64_t index, struct waiter *waiter,
                        waiter_cb resume) {
    struct small_writes *writes = &replica->writes;
    (void)next_batch(replica);
    writes->high_water = index > writes->high_water ? index : writes->high_water;
    waiter->batch = writes->begun_count + 1;
    waiter->resume = resume;
    TAILQ_INSERT_TAIL(&writes->unmarked, waiter, link);
}

void replica_store_peer_marks(struct replica *replica, const uint64_t words[]) {
    struct small_batch *batch = next_batch(replica);
    batch->stores_peer_marks = true;
    memcpy(batch->peer_marks, words, replica->peer_marks.word_count * sizeof words[0]);
}

void replica_measure_room(struct replica *replica) {
    next_batch(replica)->measures_room = true;
}

void replica_after_safeguards(struct replica *replica, struct waiter *waiter, waiter_cb resume) {
    struct small_writes *writes = &replica->writes;
    if (writes->safeguard_batch <= writes->ended_count && TAILQ_EMPTY(&writes->held)) {
        resume(replica, waiter);
        return;
    }
    waiter->batch = writes->safeguard_batch;
    waiter->resume = resume;
    TAILQ_INSERT_TAIL(&writes->held, waiter, link);
}
