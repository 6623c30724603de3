/* A small file of numbers that is written often, and so is not synced with each write. Even a write
 * into the page cache may wait for a stalled disk, so the main loop must not write
 * (small_writes.c).
 *
 * slots_write() writes into the page cache only, which survives a crash of the process, not of the
 * machine; a helper thread syncs it each second, and slots_close() does. So after a loss of power
 * the file may say what was true a second earlier: its owner must be able to live with that, or
 * call slots_sync().
 *
 * There are two slots of a sector each, written in turn, so that a torn write leaves the other. */
#ifndef REPLICA_SLOTS_H
#define REPLICA_SLOTS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "base/error.h"

#define SLOTS_SYNC_INTERVAL_MS 1000
#define SLOTS_WORD_MAX 61 /* with magic, sequence and check: a sector */

struct slots {
    int fd; /* -1: closed */
    uint64_t magic;
    uint32_t word_count;
    uint64_t sequence; /* of the last write */
    atomic_bool dirty, failed;
    bool has_thread, stop; /* stop: under mutex */
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
};

/* Opens <directory>/<name> and starts the helper thread. Fills `words` from the newest intact
 * slot, or with zeros if the file is new. Returns ERROR_CORRUPT if neither slot is intact. The
 * file is then open anyway and `words` are zeros, and the caller decides whether to continue or
 * to close it. */
enum error_code slots_open(struct slots *slots, const char *directory, const char *name,
                           uint64_t magic, uint64_t words[], uint32_t word_count,
                           struct error *error);
/* Writes all words. Returns false, with errno set, if the write fails. */
bool slots_write(struct slots *slots, const uint64_t words[]);
/* What was written is on the disk when this returns. */
bool slots_sync(struct slots *slots);
/* Whether a sync in the background failed. */
bool slots_failed(const struct slots *slots);
/* Ends the thread, syncs the file and closes it. Does nothing if the file is already closed. */
void slots_close(struct slots *slots);

#endif
