/* Splits a command line into words, and quotes a word, as a POSIX shell does. See
 * base/shell_words.h. */
#include "base/shell_words.h"

#include <ctype.h>
#include <string.h>

static bool is_escape(const char *at, char quote) {
    return *at == '\\' && (quote == '\0' || (quote == '"' && (at[1] == '"' || at[1] == '\\')));
}

bool shell_words_split(char *text, char **words, size_t word_max, size_t *ret_count) {
    char *to = text;
    char quote = '\0';
    bool in_word = false;
    size_t count = 0;
    for (const char *at = text; *at != '\0'; at++) {
        if (quote == '\0' && strchr(" \t\r\n", *at) != NULL) {
            if (in_word) {
                *to++ = '\0';
            }
            in_word = false;
            continue;
        }
        if (!in_word) {
            if (count == word_max) {
                return false;
            }
            words[count++] = to;
            in_word = true;
        }
        if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else {
            at += is_escape(at, quote) ? 1 : 0;
            if (*at == '\0') {
                return false;
            }
            *to++ = *at;
        }
    }
    *to = '\0';
    if (quote != '\0') {
        return false;
    }
    *ret_count = count;
    return true;
}

static bool is_bare(const char *word) {
    for (const char *at = word; *at != '\0'; at++) {
        if (isalnum((unsigned char)*at) == 0 && strchr("-_.,:/@%+=", *at) == NULL) {
            return false;
        }
    }
    return word[0] != '\0';
}

void shell_words_append(struct buffer *line, const char *word) {
    if (is_bare(word)) {
        buffer_append_text(line, word);
        return;
    }
    buffer_append_text(line, "'");
    for (const char *at = word; *at != '\0'; at++) {
        if (*at == '\'') {
            buffer_append_text(line, "'\\''");
        } else {
            buffer_append(line, at, 1);
        }
    }
    buffer_append_text(line, "'");
}
