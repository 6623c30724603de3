/* Puts libraft's files in order before libraft loads them (see log_files.h).
 *
 * libraft 0.22.1 changes several files for one operation, and can't load what a crash in between
 * leaves behind:
 *
 *   - To truncate the log, it writes a shorter copy of a segment. Then it removes the original and
 *     the later segments, the oldest first.
 *   - To install the leader's snapshot, it writes the snapshot. Then it removes all segments.
 *
 * So the log is the one unbroken run of closed segments that connects to the newest snapshot, and
 * any other closed segment may be a leftover. Both operations first close all segments that have
 * entries, and lower the high-water mark (the highest acknowledged log index, see mark.h) to the
 * log's new end. These two signs distinguish the leftovers of an interrupted operation from a log
 * that has lost a segment. */
#include "log_files.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/directory.h"
#include "base/text.h"
#include "replica_private.h"

#define BLAME "load closed segment " /* the start of libraft's error about a damaged segment */
#define INDEX_DIGITS 16
#define NAME_BYTES_MAX 127 /* a longer file name in raft/ fails an assertion in libraft */
/* The size to which make_room_at_end pads an open segment (a log file that libraft was still
 * writing), so that libraft never reads past the end of the file. It is the size of a full segment,
 * plus the longest header of a batch of entries that libraft tries to read, which is half a segment
 * and 16 bytes. */
#define OPEN_SEGMENT_BYTES (SEGMENT_KIB * 1024 / 2 * 3 + 16)

/* The files of the data directory's folder raft/, sorted by name. In that order, closed segments
 * (finished files of the Raft log) are sorted by their first index. If an interrupted truncation
 * has left both a segment and its shortened copy, the copy comes first. */
struct listing {
    char folder[PATH_MAX];
    struct dirent **files;
    int count;
    uint64_t snapshot;  /* the index of the newest snapshot that has both of its files, or 0 */
    const char *orphan; /* the newest snapshot that lacks its file `.meta`, or NULL */
    uint64_t orphan_index;
    int run_begin, run_end; /* files[run_begin] to files[run_end - 1] are the log's segments */
    uint64_t last_index;    /* the log's last index in closed segments or the snapshot */
};

/* Parses `prefix` and then `count` decimal numbers that are separated by dashes. Returns the rest
 * of the text, or NULL if the text doesn't have that form. */
static const char *read_numbers(const char *text, const char *prefix, uint64_t numbers[],
                                size_t count) {
    for (size_t i = 0; i < count; i++, prefix = "-") {
        char *end = NULL;
        if (!text_starts_with(text, prefix) || strspn(text + strlen(prefix), "0123456789") == 0) {
            return NULL;
        }
        numbers[i] = strtoull(text + strlen(prefix), &end, 10);
        text = end;
    }
    return text;
}

/* Returns whether the whole name consists of `prefix` and `count` decimal numbers that are
 * separated by dashes. Stores the numbers in `numbers`. */
static bool parse_name(const char *name, const char *prefix, uint64_t numbers[], size_t count) {
    const char *rest = read_numbers(name, prefix, numbers, count);
    return rest != NULL && rest[0] == '\0';
}

/* Returns whether file `i` is a closed segment (a finished file of the Raft log). If so, stores its
 * first and last log index, which make up its name, in `range`. */
static bool parse_closed(const struct listing *listing, int i, uint64_t range[2]) {
    const char *name = listing->files[i]->d_name;
    return strlen(name) == 2 * INDEX_DIGITS + 1 && name[INDEX_DIGITS] == '-' &&
           parse_name(name, "", range, 2) && range[0] >= 1 && range[0] <= range[1];
}

/* Returns whether file `i` is no part of the Raft log, and would make libraft fail. That is so if
 * its name is too long, or if libraft would mistake it for a closed segment, as it does with any
 * name that matches the format below. */
static bool is_stray(const struct listing *listing, int i) {
    const char *name = listing->files[i]->d_name;
    uint64_t range[2];
    int length = 0;
    (void)sscanf(name, "%*16u-%*16u%n", &length);
    return strlen(name) > NAME_BYTES_MAX ||
           (name[length] == '\0' && !parse_closed(listing, i, range));
}

static const char *path_of(const struct listing *listing, int i, const char *ending,
                           char path[PATH_MAX]) {
    assert(i >= 0 && i < listing->count);
    path[0] = '\0';
    (void)text_append(path, PATH_MAX, "%s/%s%s", listing->folder, listing->files[i]->d_name,
                      ending);
    return path;
}

static enum error_code io_error(struct error *error, const char *doing, const char *path) {
    return error_set(error, ERROR_IO, "can't %s %s: %s", doing, path, strerror(errno));
}

static void find_snapshots(struct listing *listing) {
    for (int i = 0; i < listing->count; i++) {
        char path[PATH_MAX];
        struct stat status;
        uint64_t numbers[3]; /* term, index, time */
        if (!parse_name(listing->files[i]->d_name, "snapshot-", numbers, 3) ||
            stat(path_of(listing, i, "", path), &status) != 0 || status.st_size == 0) {
            continue;
        }
        bool has_meta = access(path_of(listing, i, ".meta", path), F_OK) == 0;
        if (has_meta && numbers[1] > listing->snapshot) {
            listing->snapshot = numbers[1];
        } else if (!has_meta && numbers[1] > listing->orphan_index) {
            listing->orphan = listing->files[i]->d_name;
            listing->orphan_index = numbers[1];
        }
    }
}

/* Finds the closed segments (finished files) that make up the Raft log, and sets run_begin, run_end
 * and last_index. They are the sequence of segments without a gap that connects to the newest
 * snapshot. A sequence that ends before the snapshot's index is obsolete, so the search goes on
 * with the next sequence. */
static void find_run(struct listing *listing) {
    uint64_t range[2];
    uint64_t last = 0;
    for (int i = 0; i < listing->count; i++) {
        if (!parse_closed(listing, i, range)) {
            continue;
        }
        if (last == 0 || range[0] != last + 1) {
            if ((last != 0 && last >= listing->snapshot) || range[0] > listing->snapshot + 1) {
                break;
            }
            listing->run_begin = i;
        }
        listing->run_end = i + 1;
        last = range[1];
    }
    if (last < listing->snapshot) {
        listing->run_begin = listing->run_end;
    }
    listing->last_index = last < listing->snapshot ? listing->snapshot : last;
}

static enum error_code listing_init(struct listing *listing, const char *directory,
                                    struct error *error) {
    memset(listing, 0, sizeof *listing);
    enum error_code code = storage_path(directory, "raft", listing->folder, error);
    if (code != ERROR_OK) {
        return code;
    }
    listing->count = scandir(listing->folder, &listing->files, NULL, alphasort);
    if (listing->count < 0) {
        return errno == ENOENT
                   ? error_set(error, ERROR_CORRUPT, "the log in %s is gone", listing->folder)
                   : io_error(error, "read", listing->folder);
    }
    for (int i = 0; i < listing->count; i++) {
        if (is_stray(listing, i)) {
            return error_set(error, ERROR_INVALID,
                             "the file %.60s is no part of the log in %.130s: move it elsewhere",
                             listing->files[i]->d_name, listing->folder);
        }
    }
    find_snapshots(listing);
    find_run(listing);
    return ERROR_OK;
}

static void listing_finish(struct listing *listing) {
    for (int i = 0; i < listing->count; i++) {
        free(listing->files[i]);
    }
    free(listing->files);
}

/* Removes the closed segments (finished files of the Raft log) among files[begin] to files[end -
 * 1]. Removes the newest first, so that if the node crashes midway, its next start still recognizes
 * the remaining segments as files to remove. */
static enum error_code remove_closed(const struct listing *listing, int begin, int end,
                                     struct error *error) {
    char path[PATH_MAX];
    uint64_t range[2];
    assert(begin >= 0 && end <= listing->count);
    for (int i = end - 1; i >= begin; i--) {
        if (parse_closed(listing, i, range) && unlink(path_of(listing, i, "", path)) != 0) {
            return io_error(error, "remove", path);
        }
    }
    return directory_sync(listing->folder, error);
}

/* --- open segments --- */

/* Returns whether the first write to an open segment (a log file that libraft was still writing)
 * has reached the disk. A segment begins with three 64-bit words: its format, the checksums of its
 * first batch of entries, and the number of entries in that batch. All three are nonzero once they
 * are written. Two nonzero words are enough, so that one flipped bit can't change the result. A
 * file that can't be read counts as written. */
static bool is_written(const char *path) {
    uint64_t words[3] = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read(fd, words, sizeof words) >= 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return !is_read || (words[0] != 0) + (words[1] != 0) + (words[2] != 0) >= 2;
}

static bool is_open(const struct listing *listing, int i) {
    uint64_t counter;
    return parse_name(listing->files[i]->d_name, "open-", &counter, 1);
}

static bool has_open_entries(const struct listing *listing) {
    char path[PATH_MAX];
    bool has_entries = false;
    for (int i = 0; i < listing->count; i++) {
        has_entries |= is_open(listing, i) && is_written(path_of(listing, i, "", path));
    }
    return has_entries;
}

/* Pads an open segment (a log file that libraft was still writing) with zeros, because libraft
 * fails and frees memory twice if it reads past the end of the file. libraft reads that far if the
 * segment is nearly full or cut short, or if the number of entries in a batch's header is damaged.
 * With the padding, libraft finds a wrong checksum instead. */
static bool make_room_at_end(const char *path) {
    struct stat status;
    return stat(path, &status) == 0 &&
           (status.st_size >= OPEN_SEGMENT_BYTES || truncate(path, OPEN_SEGMENT_BYTES) == 0);
}

/* Prepares the open segments (log files that libraft was still writing) for loading: pads those
 * that have entries with zeros, and removes the others. A loss of power can tear a segment's first
 * write so that only its later sectors reach the disk. libraft would refuse such a file, which
 * begins with zeros but isn't all zeros. Removing it is safe, because the torn write was never
 * acknowledged. */
static enum error_code prepare_open(const struct listing *listing, struct error *error) {
    char path[PATH_MAX];
    for (int i = 0; i < listing->count; i++) {
        if (is_open(listing, i) &&
            !(is_written(path_of(listing, i, "", path)) ? make_room_at_end(path)
                                                        : unlink(path) == 0)) {
            return io_error(error, "write", path);
        }
    }
    return ERROR_OK;
}

/* --- closed segments --- */

/* Looks for missing entries between the closed segments (finished files) of the Raft log, after
 * listing->last_index. Returns the first log index after the first such gap, or 0 if there is no
 * gap. */
static uint64_t find_gap(const struct listing *listing) {
    uint64_t range[2];
    uint64_t last = listing->last_index;
    for (int i = listing->run_end; i < listing->count; i++) {
        if (!parse_closed(listing, i, range)) {
            continue;
        }
        if (range[0] > last + 1) {
            return range[0];
        }
        last = range[1] > last ? range[1] : last;
    }
    return 0;
}

/* Removes the finished log files (closed segments) that a crash has left behind while libraft was
 * truncating the Raft log or installing a snapshot. Returns ERROR_CORRUPT instead if the files show
 * that a part of the log was lost. */
static enum error_code remove_leftovers(const struct listing *listing, uint64_t high_water,
                                        struct error *error) {
    /* libraft would delete a snapshot that lacks its file `.meta`. If that snapshot is newer than
     * the log, it may be the only copy of the group's state, so refuse to start. */
    if (listing->orphan_index > listing->last_index) {
        return error_set(error, ERROR_CORRUPT, "%s/%s.meta is missing", listing->folder,
                         listing->orphan);
    }
    uint64_t after_gap = find_gap(listing);
    /* Decide whether the segments outside the log were left by an interrupted truncation or
     * snapshot installation. Both operations first close all segments with entries, and lower
     * `high_water` (the highest acknowledged log index, stored in a file of its own) to the log's
     * new end. If `high_water` is 0, its file was lost, so it can't prove that the entries after a
     * gap were discarded on purpose. */
    bool was_interrupted = high_water <= listing->last_index && !has_open_entries(listing) &&
                           (high_water != 0 || after_gap == 0);
    if (was_interrupted) {
        enum error_code code = remove_closed(listing, listing->run_end, listing->count, error);
        return code != ERROR_OK ? code : remove_closed(listing, 0, listing->run_begin, error);
    }
    return after_gap == 0 ? ERROR_OK
                          : error_set(error, ERROR_CORRUPT,
                                      "a segment or snapshot is missing in %s: the entries before "
                                      "%" PRIu64 " are incomplete",
                                      listing->folder, after_gap);
}

/* Syncs the files that hold the term, the vote and the high-water mark (the highest acknowledged
 * log index). If the previous process was killed, its last writes to them may be only in the page
 * cache. This process acts on what it reads there, so those values must survive a loss of power. */
static enum error_code sync_small_files(const char *directory, struct error *error) {
    static const char *const names[] = {"high-water", "raft/metadata1", "raft/metadata2", "raft"};
    enum error_code code = ERROR_OK;
    for (size_t i = 0; i < ARRAY_LENGTH(names) && code == ERROR_OK; i++) {
        char path[PATH_MAX];
        code = directory_path(directory, names[i], path, error);
        if (code == ERROR_OK && access(path, F_OK) == 0) {
            code = directory_sync(path, error);
        }
    }
    return code;
}

enum error_code log_files_prepare(const char *directory, uint64_t high_water, struct error *error) {
    struct listing listing;
    enum error_code code = listing_init(&listing, directory, error);
    code = code != ERROR_OK ? code : sync_small_files(directory, error);
    code = code != ERROR_OK ? code : remove_leftovers(&listing, high_water, error);
    code = code != ERROR_OK ? code : prepare_open(&listing, error);
    listing_finish(&listing);
    return code;
}

bool log_files_remove_needless(const char *directory, const char *words) {
    struct listing listing;
    uint64_t blamed[2], range[2];
    bool is_removed = false;
    if (listing_init(&listing, directory, NULL) == ERROR_OK &&
        read_numbers(words, BLAME, blamed, 2) != NULL && blamed[1] <= listing.snapshot) {
        for (int i = listing.run_begin; i < listing.run_end && !is_removed; i++) {
            is_removed = parse_closed(&listing, i, range) && range[0] == blamed[0] &&
                         range[1] == blamed[1] &&
                         remove_closed(&listing, 0, i + 1, NULL) == ERROR_OK;
        }
    }
    listing_finish(&listing);
    return is_removed;
}

bool log_files_remove_all(const char *directory) {
    struct listing listing;
    bool is_removed = listing_init(&listing, directory, NULL) == ERROR_OK &&
                      listing.run_begin < listing.run_end &&
                      remove_closed(&listing, 0, listing.count, NULL) == ERROR_OK;
    listing_finish(&listing);
    return is_removed;
}
