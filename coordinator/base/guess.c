/* Suggests the known name that is closest to a mistyped name. See base/guess.h. */
#include "base/guess.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

#define TOLD_MAX 8 /* the most names that one sentence lists */

/* Returns the largest edit distance at which a known word still counts as near. That is a third
 * of the word's length, but at least 2, so that two swapped letters are accepted. For a word of
 * under five letters it is 1. */
static unsigned most_wrong(const char *wrong) {
    size_t length = strlen(wrong);
    return length < 5 ? 1 : length / 3 < 2 ? 2 : (unsigned)(length / 3);
}

/* Returns the edit distance from `wrong` to the nearest of the words, or UINT32_MAX if no word
 * is near. */
static unsigned least_distance(const char *wrong, const char *const *words, uint32_t count) {
    unsigned least = UINT32_MAX;
    unsigned most = most_wrong(wrong);
    for (uint32_t i = 0; i < count; i++) {
        unsigned distance = text_distance(wrong, words[i]);
        if (distance <= most && distance < strlen(words[i]) && distance < least) {
            least = distance;
        }
    }
    return least;
}

const char *guess_word(const char *wrong, const char *const *words, uint32_t count) {
    unsigned least = least_distance(wrong, words, count);
    for (uint32_t i = 0; i < count && least != UINT32_MAX; i++) {
        if (text_distance(wrong, words[i]) == least) {
            return words[i];
        }
    }
    return NULL;
}

char *guess_sentence(const char *kind, const char *wrong, const char *const *known, uint32_t count,
                     char text[GUESS_SIZE]) {
    unsigned least = least_distance(wrong, known, count);
    bool near = least != UINT32_MAX;
    uint32_t fitting = 0;
    for (uint32_t i = 0; i < count; i++) {
        fitting += !near || text_distance(wrong, known[i]) == least ? 1 : 0;
    }
    const char *list_begins = fitting == 0 ? "there is none" : "there are ";
    text[0] = '\0';
    (void)text_append(text, GUESS_SIZE,
                      text_is_name(wrong, 64) ? "no %s %.64s: " : "no %s '%.64s': ", kind, wrong);
    (void)text_append(text, GUESS_SIZE, "%s", near ? "did you mean " : list_begins);
    uint32_t told = 0;
    for (uint32_t i = 0; i < count && told < TOLD_MAX; i++) {
        if (near && text_distance(wrong, known[i]) != least) {
            continue;
        }
        told++;
        const char *separator = told == fitting && near ? " or " : ", ";
        (void)text_append(text, GUESS_SIZE, "%s%.64s", told == 1 ? "" : separator, known[i]);
    }
    if (told < fitting) {
        (void)text_append(text, GUESS_SIZE, " and %" PRIu32 " more", fitting - told);
    }
    (void)text_append(text, GUESS_SIZE, "%s", near ? "?" : "");
    return text;
}
