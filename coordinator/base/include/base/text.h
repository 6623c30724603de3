/* Small checks and conversions of text that comes from outside. None of them allocates. A
 * function that refuses a text leaves its result unchanged. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

#define ARRAY_LENGTH(array) (sizeof(array) / sizeof((array)[0]))

/* Copies the text into an array of to_size bytes. If the text doesn't fit, makes `to` empty and
 * returns false. */
bool text_copy(char *to, size_t to_size, const char *text);
#define TEXT_COPY(array, text) text_copy((array), sizeof(array), (text))

/* Appends formatted text to the string in `to`, an array of to_size bytes. If the result doesn't
 * fit, it is cut as snprintf cuts it, and the function returns false. */
__attribute__((format(printf, 3, 4))) bool text_append(char *to, size_t to_size, const char *format,
                                                       ...);
#define TEXT_APPEND(array, ...) text_append((array), sizeof(array), __VA_ARGS__)

bool text_equal(const char *a, const char *b);
bool text_starts_with(const char *text, const char *prefix);
bool text_ends_with(const char *text, const char *suffix);

/* Whether the text is valid as the name of a node, region, service, check or step. A name has 1
 * to `max` characters of [a-z0-9-_.], and begins and ends with a letter or digit, so that a DNS
 * label or a file name can be made from it. */
bool text_is_name(const char *text, size_t max);

/* Whether the bytes are valid UTF-8 (RFC 3629: no surrogates, no overlong forms), and contain no
 * control characters other than tab and newline. */
bool text_is_utf8(const void *bytes, size_t size_bytes);
/* Returns the size of the first character in bytes. Returns 0 if the text is empty, or if
 * text_is_utf8 would refuse that character. */
size_t text_utf8_length(const void *bytes, size_t size_bytes);

/* Like text_utf8_length, but also returns 0 for a character that disturbs the line in which it
 * is displayed. For example, a newline begins another line, and U+202E reverses the text after
 * it. */
size_t text_shown_length(const void *bytes, size_t size_bytes);
/* Whether text_shown_length accepts every character of the text. */
bool text_is_line(const char *text);
/* Replaces each character that text_shown_length refuses with a space, in place. Returns `text`. */
char *text_make_line(char *text);

/* Makes a truncated or untrusted text valid for JSON, XML and protobuf, in place. An incomplete
 * character at the end is removed. Other invalid UTF-8, and control characters, become '?'.
 * Returns `text`. */
char *text_clean(char *text);

/* Parses a text that consists only of a decimal number from `low` to `high`. */
bool text_to_u64(const char *text, uint64_t low, uint64_t high, uint64_t *ret_value);

#define TEXT_DURATION_SIZE 32
/* Parses a duration such as "250ms", "5s", "10m", "2h" or "1d". Several units may be combined,
 * the largest first: "1h30m". Each number is whole and needs a unit, except for a lone "0". */
bool text_to_duration_ms(const char *text, uint64_t *ret_ms);
/* The syntax of a duration as a regular expression (ECMA-262), for JSON schemas. */
#define TEXT_DURATION_PATTERN "(?=[0-9])([0-9]+d)?([0-9]+h)?([0-9]+m)?([0-9]+s)?([0-9]+ms)?"
/* Writes the exact duration in a form that text_to_duration_ms reads, such as "30s", "1500ms" or
 * "1d12h1s". Returns `text`. */
char *text_from_duration_ms(uint64_t ms, char text[TEXT_DURATION_SIZE]);
/* Guesses what a person meant by a text that text_to_duration_ms refuses, such as "1h30m" for
 * "1.5h" or "1 h 30 min". Returns false if there is no good guess. */
bool text_guess_duration(const char *text, char meant[TEXT_DURATION_SIZE]);

#define TEXT_ABOUT_SIZE 32
/* Writes the number rounded to three significant digits, such as "~53" or "~12,300". Returns
 * `text`. */
char *text_about(uint64_t number, char text[TEXT_ABOUT_SIZE]);

/* Returns the edit distance (Levenshtein) of two short words, for "did you mean". Returns 255 if
 * a word is longer than 63 bytes. */
unsigned text_distance(const char *a, const char *b);

/* Lower-case hexadecimal of bytes, NUL-terminated; to has 2 * size_bytes + 1 characters. */
void text_to_hex(const void *bytes, size_t size_bytes, char *to);
bool text_from_hex(const char *hex, void *bytes, size_t size_bytes);

#endif
