/* A text for people that may quote another system, such as an error of AWS or a program's output.
 * Such a quotation may contain a secret, and anybody can read the HTTP port. So the text carries
 * the length of Noctua's own words at its start, and the port shows only those.
 *
 * The format says which words are Noctua's. Its literal text and its numbers are. The first `%s`
 * that isn't empty ends them, because a string may come from anywhere. Write `%-s` or `%-.100s`
 * for a string that is Noctua's own, such as a name from the spec; printf ignores that flag.
 *
 *     marked_format("%-s answers %d: %s", region->name, status, body);
 *     marked_format("the raise failed: " MARKED, MARKED_ARGS(why));
 *
 * Change a marked text only as a whole, by assignment or with the functions below. After a write
 * into `whole`, the old length would count for the new words. */
#ifndef BASE_MARKED_TEXT_H
#define BASE_MARKED_TEXT_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

constexpr size_t MARKED_TEXT_SIZE = 256;

struct marked_text {
    char whole[MARKED_TEXT_SIZE];
    uint16_t own_length;
};

#define MARKED_EMPTY ((struct marked_text){0})
/* Initializes a marked text with a string literal. */
#define MARKED_OF(literal) {"" literal, sizeof(literal) - 1}

/* Puts a marked text into a format, and keeps its mark. MARKED_ARGS evaluates `text` thrice. */
#define MARKED "%-.*s%s"
#define MARKED_ARGS(text) (int)(text).own_length, (text).whole, (text).whole + (text).own_length

/* Each cuts a text that is too long, and cleans it as text_clean does. */
struct marked_text marked_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
struct marked_text marked_vformat(const char *format, va_list arguments)
    __attribute__((format(printf, 1, 0)));
void marked_append(struct marked_text *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Makes a marked text from its parts. A length beyond the text's end stands for the whole text. */
struct marked_text marked_from(const char *whole, size_t own_length);

/* Marks another system's error code as harmless if it is one short word, such as AccessDenied or
 * Target.Timeout. Any other text is foreign. */
struct marked_text marked_code(const char *code);

/* Returns the first `length` bytes of the text, as "%.*s" would. */
struct marked_text marked_cut(struct marked_text text, size_t length);

/* Returns the text as text_make_line would leave it. */
struct marked_text marked_line(struct marked_text text);

static inline bool marked_is_empty(const struct marked_text *text) {
    return text->whole[0] == '\0';
}

/* Returns the own_length of the formatted text, and leaves the arguments unread. */
uint16_t marked_own_length(const char *format, va_list arguments)
    __attribute__((format(printf, 1, 0)));

#endif
