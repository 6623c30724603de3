/* Small checks and conversions of text that comes from outside. None of them allocates. A result is
 * untouched when the text isn't taken. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ARRAY_LENGTH(array) (sizeof(array) / sizeof((array)[0]))

/* Copies text with its NUL into a fixed array; false, with to[0] == 0, when it doesn't fit. */
bool text_copy(char *to, size_t to_size, const char *text);
#define TEXT_COPY(array, text) text_copy((array), sizeof(array), (text))

/* Appends formatted text to the string in `to`, an array of to_size bytes. If the result doesn't
 * fit, it is cut as snprintf cuts it, and the function returns false. */
__attribute__((format(printf, 3, 4))) bool text_append(char *to, size_t to_size, const char *format,
                                                       ...);
#define TEXT_APPEND(array, ...) text_append((array), sizeof(array), __VA_ARGS__)

bool text_equal(const char *a, const char *b);
bool text_starts_with(const char *text, const char *prefix);

/* A name of a node, region, service, check or step: 1 to max characters of [a-z0-9-_.], first and
 * last alphanumeric (a DNS label or a file name can be made of it). */
bool text_is_name(const char *text, size_t max);

/* Well-formed UTF-8 (RFC 3629: no surrogates, no overlong forms), without control characters but
 * tab and newline. */
bool text_is_utf8(const void *bytes, size_t size_bytes);
/* Bytes of the first character; 0 where text_is_utf8 would say no, and for an empty text. */
size_t text_utf8_length(const void *bytes, size_t size_bytes);

/* A character may be part of somebody's text and yet be no part of a line that we write: a newline
 * begins another one, and U+202E turns what follows it around. Bytes of the first character when it
 * shows as itself and leaves the text around it alone, else 0. */
size_t text_shown_length(const void *bytes, size_t size_bytes);
/* All of the text does. */
bool text_is_line(const char *text);
/* Whatever doesn't becomes a blank, in place. Returns text. */
char *text_make_line(char *text);

/* Makes a text that was cut to a size, or comes from outside, fit for JSON, XML and protobuf: half
 * a character at its end goes; what else is no UTF-8, and control characters, become '?'. In place.
 * Returns text. */
char *text_clean(char *text);

/* Whole decimal number in [low, high], nothing before or behind it. */
bool text_to_u64(const char *text, uint64_t low, uint64_t high, uint64_t *ret_value);

#define TEXT_DURATION_SIZE 32
/* "250ms", "5s", "10m", "2h", "1d", and several, the greatest unit first: "1h30m" (whole numbers, a
 * unit is required; "0" alone is 0). */
bool text_to_duration_ms(const char *text, uint64_t *ret_ms);
/* The same as a regular expression (ECMA-262), for schemas. */
#define TEXT_DURATION_PATTERN "(?=[0-9])([0-9]+d)?([0-9]+h)?([0-9]+m)?([0-9]+s)?([0-9]+ms)?"
/* An exact form that text_to_duration_ms reads: "30s", "1500ms", "2h", "1d12h1s". Returns text. */
char *text_from_duration_ms(uint64_t ms, char text[TEXT_DURATION_SIZE]);
/* What a person meant by a text that text_to_duration_ms refuses: "1h30m" for "1.5h" or "1 h 30
 * min". False: nobody can tell. */
bool text_guess_duration(const char *text, char meant[TEXT_DURATION_SIZE]);

#define TEXT_ABOUT_SIZE 32
/* Three digits of it, in groups: "~53", "~12,300". Returns text. */
char *text_about(uint64_t number, char text[TEXT_ABOUT_SIZE]);

/* Edit distance (Levenshtein) of short words, for "did you mean"; words over 63 bytes: 255. */
unsigned text_distance(const char *a, const char *b);

/* Lower-case hexadecimal of bytes, NUL-terminated; to has 2 * size_bytes + 1 characters. */
void text_to_hex(const void *bytes, size_t size_bytes, char *to);
bool text_from_hex(const char *hex, void *bytes, size_t size_bytes);

#endif
