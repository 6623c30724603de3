/* The names in raft/, which decide what a start removes. The input is the high-water mark on one
 * line, and then one name on each line; a name that ends in a blank is an empty file.
 *
 * A refusal changes nothing. Otherwise only segments are removed, no entry between the newest
 * snapshot and the mark is lost, and a second start finds nothing more to do. */
#include <assert.h>
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/directory.h"
#include "base/text.h"
#include "fuzz.h"
#include "log_files.h"
#include "scratch.h"

enum { FILE_MAX = 16, NAME_BYTES_MAX = 140 };

struct file {
    const char *name;
    bool is_empty, is_there;
};

struct folder {
    char path[PATH_MAX];
    struct file files[FILE_MAX];
    size_t count;
};

static bool has_file(const struct folder *folder, const char *name, const char *ending) {
    char path[PATH_MAX] = "";
    (void)TEXT_APPEND(path, "%s/%s%s", folder->path, name, ending);
    return access(path, F_OK) == 0;
}

static void make_files(struct folder *folder, char *lines) {
    for (char *name; folder->count < FILE_MAX && (name = strsep(&lines, "\n")) != NULL;) {
        char path[NAME_BYTES_MAX + sizeof "raft/"] = "";
        static const char content[] = "the content of this file";
        size_t length = strcspn(name, " /");
        bool is_empty = name[length] != '\0';
        name[length] = '\0';
        if (length <= NAME_BYTES_MAX && !has_file(folder, name, "")) {
            (void)TEXT_APPEND(path, "raft/%s", name);
            scratch_write(path, (const uint8_t *)content, is_empty ? 0 : sizeof content);
            folder->files[folder->count++] = (struct file){name, is_empty, true};
        }
    }
}

/* Returns how many files have vanished since the last call. */
static size_t note_removed(struct folder *folder) {
    size_t count = 0;
    for (struct file *file = folder->files; file < folder->files + folder->count; file++) {
        if (file->is_there && !has_file(folder, file->name, "")) {
            file->is_there = false;
            count++;
        }
    }
    return count;
}

/* A name is compared with what libraft would print for its numbers.
 * NOLINTBEGIN(cert-err34-c,bugprone-unchecked-string-to-number-conversion) */
static bool is_closed(const char *name, uint64_t *first, uint64_t *last) {
    char printed[64] = "";
    return sscanf(name, "%" SCNu64 "-%" SCNu64, first, last) == 2 &&
           TEXT_APPEND(printed, "%016" PRIu64 "-%016" PRIu64, *first, *last) &&
           text_equal(printed, name);
}

static uint64_t newest_snapshot(const struct folder *folder) {
    uint64_t newest = 0, index = 0;
    for (const struct file *file = folder->files; file < folder->files + folder->count; file++) {
        if (sscanf(file->name, "snapshot-%*[0-9]-%" SCNu64, &index) == 1 && !file->is_empty &&
            has_file(folder, file->name, ".meta") && index > newest) {
            newest = index;
        }
    }
    return newest;
}
/* NOLINTEND(cert-err34-c,bugprone-unchecked-string-to-number-conversion) */

static bool has_entry(const struct folder *folder, uint64_t index) {
    uint64_t first = 0, last = 0;
    bool is_found = index <= newest_snapshot(folder);
    for (const struct file *file = folder->files; file < folder->files + folder->count; file++) {
        is_found |= file->is_there && is_closed(file->name, &first, &last) && first <= index &&
                    index <= last;
    }
    return is_found;
}

static void check_removed(const struct folder *folder, uint64_t high_water) {
    for (const struct file *file = folder->files; file < folder->files + folder->count; file++) {
        uint64_t first = 0, last = 0;
        if (file->is_there) {
            continue;
        }
        if (is_closed(file->name, &first, &last)) {
            uint64_t needed = last < high_water ? last : high_water;
            assert(needed < first || (has_entry(folder, first) && has_entry(folder, needed)));
        } else {
            assert(text_starts_with(file->name, "open-") && file->is_empty);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct folder folder = {.count = 0};
    char *text = fuzz_text(data, size), *lines = text;
    uint64_t high_water = strtoull(strsep(&lines, "\n"), NULL, 10);
    (void)TEXT_APPEND(folder.path, "%s/raft", scratch_path());
    assert(mkdir(folder.path, 0700) == 0);
    make_files(&folder, lines);

    enum error_code code = log_files_prepare(scratch_path(), high_water, NULL);
    size_t removed_count = note_removed(&folder);
    assert(code == ERROR_OK ||
           ((code == ERROR_CORRUPT || code == ERROR_INVALID) && removed_count == 0));
    check_removed(&folder, high_water);
    assert(log_files_prepare(scratch_path(), high_water, NULL) == code);
    assert(note_removed(&folder) == 0);

    /* Whichever segment libraft blames, the entries after the snapshot stay. */
    for (size_t i = 0; i < folder.count; i++) {
        char words[NAME_BYTES_MAX + 64] = "";
        (void)TEXT_APPEND(words, "load closed segment %s: damaged", folder.files[i].name);
        bool is_removed = log_files_remove_needless(scratch_path(), words);
        assert(is_removed == (note_removed(&folder) > 0)); /* or a start would never end */
        check_removed(&folder, high_water);
    }
    directory_remove(folder.path);
    free(text);
    return 0;
}
