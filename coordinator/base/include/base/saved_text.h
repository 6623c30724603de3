/* Reads UTF-8 text with any kind of line end, and names the characters that look like others. */
#ifndef BASE_SAVED_TEXT_H
#define BASE_SAVED_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* A position in a text, and what is wrong there. Both numbers count from 1, and the column
 * counts characters, not bytes. */
struct text_flaw {
    uint32_t line, column;
    const char *words; /* never quotes the text, which may be a secret */
};

/* Removes a byte order mark and turns each "\r\n" or "\r" into "\n", in place. The text can only
 * get shorter. Returns false and fills *ret_flaw if the bytes aren't UTF-8 text, or contain a
 * control character. */
bool saved_text_clean(char *text, size_t *size_bytes, struct text_flaw *ret_flaw);

/* text_lookalike checks whether the text's first character is invisible, or looks like an ASCII
 * character, as a no-break space, a curly quote or a long dash does. If so, it returns a
 * description such as "a no-break space (U+00A0)". Otherwise it returns NULL. */
enum lookalike { LOOKALIKE_BLANK, LOOKALIKE_HIDDEN, LOOKALIKE_QUOTE, LOOKALIKE_SIGN };
const char *text_lookalike(const char *text, size_t size_bytes, enum lookalike *ret_kind);
/* Says what a person must do about such a character, as in "type a plain blank". */
const char *text_lookalike_cure(enum lookalike kind);

/* If the text begins with a space, a tab, a character that looks like a space, or an invisible
 * character, returns that character's size in bytes. Otherwise returns 0. */
size_t text_blank_length(const char *text, size_t size_bytes);

#endif
