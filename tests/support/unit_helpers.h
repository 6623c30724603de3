/* Small helpers that the unit tests of several modules share: writing a file, removing a scratch
 * directory, and looking for words in a message. */
#ifndef TESTS_UNIT_HELPERS_H
#define TESTS_UNIT_HELPERS_H

#include <ftw.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

/* Fails at the caller's line, and shows the whole text, if the text lacks the words. */
#define assert_says(text, words)                                                                   \
    do {                                                                                           \
        if (strstr(text, words) == NULL) {                                                         \
            fail_msg("'%s' doesn't contain '%s'", text, words);                                    \
        }                                                                                          \
    } while (0)

static inline void write_text(const char *path, const char *text) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static inline int remove_entry(const char *path, const struct stat *status, int type,
                               struct FTW *place) {
    (void)status, (void)type, (void)place;
    return remove(path);
}

/* Removes a directory and everything in it. Returns 0 on success. */
static inline int remove_tree(const char *path) {
    return nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

#endif
