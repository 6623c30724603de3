/* A small file of numbers with two checksummed copies, which a thread syncs each second (see
 * slots.h). */
#include "slots.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "storage.h"

#define SLOT_COUNT 2
#define SLOT_BYTES 512 /* a sector: written whole or not at all by most disks */
#define HEAD_WORDS 2   /* magic and sequence; the checksum follows the owner's words */
#define SLOT_WORDS (SLOT_BYTES / sizeof(uint64_t))

static_assert(HEAD_WORDS + SLOTS_WORD_MAX + 1 == SLOT_WORDS, "a slot is a sector");

static uint64_t check_of(const uint64_t words[], size_t count) {
    uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a over the words */
    for (size_t i = 0; i < count; i++) {
        for (unsigned shift = 0; shift < 64; shift += 8) {
            hash = (hash ^ (words[i] >> shift & 0xff)) * UINT64_C(0x100000001b3);
        }
    }
    return hash;
}

/* The words are stored in this machine's byte order, because a data directory doesn't move
 * between machines while it is in use. */
bool slots_write(struct slots *slots, const uint64_t words[]) {
    uint64_t slot[SLOT_WORDS] = {slots->magic, slots->sequence + 1};
    size_t count = HEAD_WORDS + slots->word_count;
    memcpy(slot + HEAD_WORDS, words, slots->word_count * sizeof words[0]);
    slot[count] = check_of(slot, count);
    ssize_t size_bytes = (ssize_t)((count + 1) * sizeof slot[0]);
    off_t offset = (off_t)(slot[1] % SLOT_COUNT) * SLOT_BYTES;
    if (pwrite(slots->fd, slot, (size_t)size_bytes, offset) != size_bytes) {
        return false;
    }
    slots->sequence = slot[1];
    atomic_store(&slots->dirty, true);
    return true;
}

static enum error_code read_slots(struct slots *slots, const char *path, uint64_t words[],
                                  struct error *error) {
    uint64_t both[SLOT_COUNT][SLOT_WORDS] = {{0}};
    size_t count = HEAD_WORDS + slots->word_count;
    ssize_t length = pread(slots->fd, both, sizeof both, 0);
    if (length < 0) {
        return error_set(error, ERROR_IO, "can't read %s: %s", path, strerror(errno));
    }
    bool found = length == 0;
    for (size_t i = 0; i < SLOT_COUNT; i++) {
        const uint64_t *slot = both[i];
        if (slot[0] == slots->magic && slot[count] == check_of(slot, count) &&
            slot[1] >= slots->sequence) {
            slots->sequence = slot[1];
            memcpy(words, slot + HEAD_WORDS, slots->word_count * sizeof words[0]);
            found = true;
        }
    }
    return found ? ERROR_OK : error_set(error, ERROR_CORRUPT, "%s is damaged", path);
}

static void *sync_thread(void *argument) {
    struct slots *slots = argument;
    pthread_mutex_lock(&slots->mutex);
    while (!slots->stop) {
        struct timespec until;
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += SLOTS_SYNC_INTERVAL_MS / 1000;
        (void)pthread_cond_timedwait(&slots->wake, &slots->mutex, &until);
        pthread_mutex_unlock(&slots->mutex);
        if (atomic_exchange(&slots->dirty, false) && fdatasync(slots->fd) != 0) {
            atomic_store(&slots->failed, true);
        }
        pthread_mutex_lock(&slots->mutex);
    }
    pthread_mutex_unlock(&slots->mutex);
    return NULL;
}

static void start_thread(struct slots *slots) {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_mutex_init(&slots->mutex, NULL);
    pthread_cond_init(&slots->wake, &attributes);
    pthread_condattr_destroy(&attributes);
    slots->has_thread = pthread_create(&slots->thread, NULL, sync_thread, slots) == 0;
}

enum error_code slots_open(struct slots *slots, const char *directory, const char *name,
                           uint64_t magic, uint64_t words[], uint32_t word_count,
                           struct error *error) {
    char path[PATH_MAX];
    assert(word_count <= SLOTS_WORD_MAX);
    memset(slots, 0, sizeof *slots);
    slots->fd = -1;
    slots->magic = magic;
    slots->word_count = word_count;
    memset(words, 0, word_count * sizeof words[0]);
    enum error_code code = storage_path(directory, name, path, error);
    if (code != ERROR_OK) {
        return code;
    }
    slots->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (slots->fd < 0) {
        return error_set(error, ERROR_IO, "can't open %s: %s", path, strerror(errno));
    }
    code = read_slots(slots, path, words, error);
    if (code != ERROR_OK && code != ERROR_CORRUPT) {
        (void)close(slots->fd);
        slots->fd = -1;
        return code;
    }
    start_thread(slots);
    if (!slots->has_thread) {
        slots_close(slots);
        return error_set(error, ERROR_NO_MEMORY, "can't start a thread");
    }
    return code;
}

bool slots_sync(struct slots *slots) {
    return fdatasync(slots->fd) == 0;
}

bool slots_failed(const struct slots *slots) {
    return atomic_load(&slots->failed);
}

void slots_close(struct slots *slots) {
    if (slots->fd < 0) {
        return;
    }
    if (slots->has_thread) {
        pthread_mutex_lock(&slots->mutex);
        slots->stop = true;
        pthread_cond_signal(&slots->wake);
        pthread_mutex_unlock(&slots->mutex);
        (void)pthread_join(slots->thread, NULL);
    }
    pthread_cond_destroy(&slots->wake);
    pthread_mutex_destroy(&slots->mutex);
    (void)fdatasync(slots->fd);
    (void)close(slots->fd);
    slots->fd = -1;
}
