/* Checks and converts short texts: names, UTF-8, numbers, durations and hexadecimal. See
 * base/text.h. */
#include "base/text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool text_copy(char *to, size_t to_size, const char *text) {
    size_t length = strlen(text);
    if (length >= to_size) {
        to[0] = '\0';
        return false;
    }
    memcpy(to, text, length + 1);
    return true;
}

bool text_append(char *to, size_t to_size, const char *format, ...) {
    size_t used = strnlen(to, to_size);
    assert(used < to_size); /* `to` already holds a string */
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(to + used, to_size - used, format, arguments);
    va_end(arguments);
    return length >= 0 && (size_t)length < to_size - used;
}

bool text_equal(const char *a, const char *b) {
    return strcmp(a, b) == 0;
}

bool text_starts_with(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool text_ends_with(const char *text, const char *suffix) {
    size_t length = strlen(text);
    return length >= strlen(suffix) && text_equal(text + length - strlen(suffix), suffix);
}

static bool is_alphanumeric(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

bool text_is_name(const char *text, size_t max) {
    size_t length = strnlen(text, max + 1);
    if (length == 0 || length > max || !is_alphanumeric(text[0]) ||
        !is_alphanumeric(text[length - 1])) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        if (!is_alphanumeric(text[i]) && strchr("-_.", text[i]) == NULL) {
            return false;
        }
    }
    return true;
}

/* Returns the length of the valid UTF-8 sequence at `p` (RFC 3629, section 4), or 0 if the bytes
 * are not valid. */
static size_t utf8_sequence(const uint8_t *p, size_t left) {
    uint8_t c = p[0];
    if (c < 0x80) {
        return 1;
    }
    size_t length = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : 2;
    if (c < 0xc2 || c > 0xf4 || left < length) {
        return 0;
    }
    for (size_t i = 1; i < length; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    bool overlong = (c == 0xe0 && p[1] < 0xa0) || (c == 0xf0 && p[1] < 0x90);
    bool surrogate = c == 0xed && p[1] >= 0xa0;
    bool too_high = c == 0xf4 && p[1] >= 0x90;
    return overlong || surrogate || too_high ? 0 : length;
}

size_t text_utf8_length(const void *bytes, size_t size_bytes) {
    const uint8_t *p = bytes;
    if (size_bytes > 0 && p[0] >= 0x20 && p[0] < 0x7f) {
        return 1; /* printable ASCII, the usual case */
    }
    size_t length = size_bytes == 0 ? 0 : utf8_sequence(p, size_bytes);
    bool low = length == 1 && (p[0] < 0x20 || p[0] == 0x7f) && p[0] != '\t' && p[0] != '\n';
    bool high = length == 2 && p[0] == 0xc2 && p[1] < 0xa0; /* U+0080 to U+009F */
    return low || high ? 0 : length;
}

bool text_is_utf8(const void *bytes, size_t size_bytes) {
    const uint8_t *p = bytes;
    while (size_bytes > 0) {
        size_t length = text_utf8_length(p, size_bytes);
        if (length == 0) {
            return false;
        }
        p += length;
        size_bytes -= length;
    }
    return true;
}

/* Whether the character changes how the rest of a line is displayed. These characters do: tab,
 * newline, the line and paragraph separators (U+2028, U+2029), and the controls for the
 * direction of writing (Unicode Standard Annex 9, table 4). */
static bool steers_the_line(const uint8_t *p, size_t length) {
    switch (length) {
    case 1:
        return p[0] == '\t' || p[0] == '\n';
    case 2:
        return p[0] == 0xd8 && p[1] == 0x9c; /* U+061C */
    case 3:
        return p[0] == 0xe2 && ((p[1] == 0x80 && (p[2] == 0x8e || p[2] == 0x8f ||
                                                  (p[2] >= 0xa8 && p[2] <= 0xae))) ||
                                (p[1] == 0x81 && p[2] >= 0xa6 && p[2] <= 0xa9));
    default:
        return false;
    }
}

size_t text_shown_length(const void *bytes, size_t size_bytes) {
    size_t length = text_utf8_length(bytes, size_bytes);
    return steers_the_line(bytes, length) ? 0 : length;
}

bool text_is_line(const char *text) {
    for (size_t length; *text != '\0'; text += length) {
        length = text_shown_length(text, strnlen(text, 4));
        if (length == 0) {
            return false;
        }
    }
    return true;
}

char *text_make_line(char *text) {
    char *to = text;
    if (text_is_line(text)) {
        /* Don't write to the text. It may be an unset field of protobuf-c, which is read-only. */
        return text;
    }
    for (const char *at = text; *at != '\0';) {
        size_t length = text_shown_length(at, strnlen(at, 4));
        if (length > 0) {
            memmove(to, at, length);
            to += length;
            at += length;
        } else {
            *to++ = ' ';
            do {
                at++;
            } while (((uint8_t)*at & 0xc0) == 0x80); /* skip the character's other bytes */
        }
    }
    *to = '\0';
    return text;
}

/* Whether the `left` bytes at `p` are the beginning of a UTF-8 character whose end was cut off. */
static bool is_half(const uint8_t *p, size_t left) {
    size_t wanted = p[0] >= 0xf0 ? 4 : p[0] >= 0xe0 ? 3 : 2;
    bool half = p[0] >= 0xc2 && p[0] <= 0xf4 && left < wanted;
    for (size_t i = 1; half && i < left; i++) {
        half = (p[i] & 0xc0) == 0x80;
    }
    return half;
}

char *text_clean(char *text) {
    for (char *at = text; *at != '\0';) {
        size_t left = strnlen(at, 4);
        size_t length = text_utf8_length(at, left);
        if (length == 0 && is_half((const uint8_t *)at, left)) {
            *at = '\0';
        } else if (length == 0) {
            *at++ = '?';
        } else {
            at += length;
        }
    }
    return text;
}

/* Parses the digits at the start of the text, and returns the position after them. Returns NULL
 * if there are no digits, or if the number is too large. */
static const char *read_digits(const char *text, uint64_t *ret_value) {
    uint64_t value = 0;
    const char *at = text;
    for (; *at >= '0' && *at <= '9'; at++) {
        if (ckd_mul(&value, value, 10) || ckd_add(&value, value, (uint64_t)(*at - '0'))) {
            return NULL;
        }
    }
    *ret_value = value;
    return at == text ? NULL : at;
}

bool text_to_u64(const char *text, uint64_t low, uint64_t high, uint64_t *ret_value) {
    uint64_t value;
    const char *end = read_digits(text, &value);
    if (end == NULL || *end != '\0' || value < low || value > high) {
        return false;
    }
    *ret_value = value;
    return true;
}

struct unit {
    const char *suffix;
    uint64_t factor;
};

/* The largest unit comes first, as in "1d12h". */
static const struct unit duration_units[] = {
    {"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1},
};
#define DURATION_UNIT_COUNT ARRAY_LENGTH(duration_units)

/* Returns the index of the unit whose suffix is the text up to the next digit or the end.
 * Returns DURATION_UNIT_COUNT if there is no such unit. */
static size_t find_duration_unit(const char *text) {
    size_t length = strcspn(text, "0123456789");
    for (size_t i = 0; i < DURATION_UNIT_COUNT; i++) {
        const char *suffix = duration_units[i].suffix;
        if (length == strlen(suffix) && strncmp(text, suffix, length) == 0) {
            return i;
        }
    }
    return DURATION_UNIT_COUNT;
}

bool text_to_duration_ms(const char *text, uint64_t *ret_ms) {
    uint64_t sum = 0;
    uint64_t value;
    size_t next = 0; /* index of the largest unit that may still follow */
    const char *at = text;
    do {
        at = read_digits(at, &value);
        if (at != NULL && *at == '\0' && value == 0 && next == 0) {
            break; /* "0" needs no unit */
        }
        size_t unit = at == NULL ? DURATION_UNIT_COUNT : find_duration_unit(at);
        if (unit == DURATION_UNIT_COUNT || unit < next ||
            ckd_mul(&value, value, duration_units[unit].factor) || ckd_add(&sum, sum, value)) {
            return false;
        }
        at += strlen(duration_units[unit].suffix);
        next = unit + 1;
    } while (*at != '\0');
    *ret_ms = sum;
    return true;
}

char *text_from_duration_ms(uint64_t ms, char text[TEXT_DURATION_SIZE]) {
    /* Use a single unit if the number is then short enough to read, as in 90s or 1500ms. */
    for (size_t i = 0; i < DURATION_UNIT_COUNT; i++) {
        uint64_t factor = duration_units[i].factor;
        if (ms % factor == 0 && ms / factor < (factor == 1 ? 10000 : 1000) && ms >= factor) {
            (void)snprintf(text, TEXT_DURATION_SIZE, "%" PRIu64 "%s", ms / factor,
                           duration_units[i].suffix);
            return text;
        }
    }
    size_t used = 0;
    (void)text_copy(text, TEXT_DURATION_SIZE, "0ms");
    for (size_t i = 0; i < DURATION_UNIT_COUNT; i++) {
        uint64_t number = ms / duration_units[i].factor;
        ms %= duration_units[i].factor;
        if (number > 0) {
            used += (size_t)snprintf(text + used, TEXT_DURATION_SIZE - used, "%" PRIu64 "%s",
                                     number, duration_units[i].suffix);
        }
    }
    return text;
}

/* Returns the index of the unit that a person means by a word such as "Hours" or "min", or
 * DURATION_UNIT_COUNT. The first letters of the unit's name are enough. */
static size_t mean_duration_unit(const char *word, size_t length) {
    static const char *const words[] = {"days", "hours", "minutes", "seconds", "milliseconds"};
    static const char *const short_words[] = {"d", "hrs", "mins", "secs", "ms"};
    for (size_t i = 0; i < DURATION_UNIT_COUNT && length > 0; i++) {
        bool is_whole = length <= strlen(words[i]) && strncasecmp(word, words[i], length) == 0;
        bool is_short =
            length <= strlen(short_words[i]) && strncasecmp(word, short_words[i], length) == 0;
        if (is_whole || is_short) {
            return i;
        }
    }
    return DURATION_UNIT_COUNT;
}

bool text_guess_duration(const char *text, char meant[TEXT_DURATION_SIZE]) {
    /* With this limit, and at most 9 digits in a number, the sum can't overflow. */
    enum { LENGTH_MAX = 32 };
    double ms = 0;
    const char *at = text;
    while (*at != '\0' && strlen(text) <= LENGTH_MAX) {
        size_t digits = strspn(at, "0123456789.");
        double value = strtod(at, NULL);
        at += digits;
        at += strspn(at, " ");
        size_t letters = strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
        size_t unit = mean_duration_unit(at, letters);
        if (digits == 0 || digits > 9 || unit == DURATION_UNIT_COUNT) {
            return false;
        }
        ms += value * (double)duration_units[unit].factor;
        at += letters;
        at += strspn(at, " ");
    }
    uint64_t whole = (uint64_t)(ms + 0.5);
    (void)text_from_duration_ms(whole, meant);
    return *at == '\0' && whole > 0 && !text_equal(meant, text);
}

char *text_about(uint64_t number, char text[TEXT_ABOUT_SIZE]) {
    uint64_t unit = 1;
    while (number / unit >= 1000) {
        unit *= 10;
    }
    number = (number / unit + (number % unit * 2 >= unit && unit > 1)) * unit; /* round half up */
    char *at = text + TEXT_ABOUT_SIZE;
    *--at = '\0';
    unsigned digits = 0;
    do {
        if (digits > 0 && digits % 3 == 0) {
            *--at = ',';
        }
        *--at = (char)('0' + number % 10);
        number /= 10;
        digits++;
    } while (number > 0);
    *--at = '~';
    memmove(text, at, (size_t)(text + TEXT_ABOUT_SIZE - at));
    return text;
}

unsigned text_distance(const char *a, const char *b) {
    enum { WORD_MAX = 63 };
    size_t a_length = strlen(a);
    size_t b_length = strlen(b);
    if (a_length > WORD_MAX || b_length > WORD_MAX) {
        return 255;
    }
    unsigned row[WORD_MAX + 1];
    for (size_t j = 0; j <= b_length; j++) {
        row[j] = (unsigned)j;
    }
    for (size_t i = 1; i <= a_length; i++) {
        unsigned diagonal = row[0];
        row[0] = (unsigned)i;
        for (size_t j = 1; j <= b_length; j++) {
            unsigned replace = diagonal + (a[i - 1] != b[j - 1]);
            unsigned insert = row[j - 1] + 1;
            unsigned remove = row[j] + 1;
            diagonal = row[j];
            unsigned least = insert < remove ? insert : remove;
            row[j] = replace < least ? replace : least;
        }
    }
    return row[b_length];
}

void text_to_hex(const void *bytes, size_t size_bytes, char *to) {
    static const char digits[] = "0123456789abcdef";
    const uint8_t *p = bytes;
    for (size_t i = 0; i < size_bytes; i++) {
        to[2 * i] = digits[p[i] >> 4];
        to[2 * i + 1] = digits[p[i] & 15];
    }
    to[2 * size_bytes] = '\0';
}

static unsigned hex_value(char digit) {
    return (unsigned)(digit <= '9' ? digit - '0' : digit - 'a' + 10);
}

bool text_from_hex(const char *hex, void *bytes, size_t size_bytes) {
    if (strlen(hex) != 2 * size_bytes || strspn(hex, "0123456789abcdef") != 2 * size_bytes) {
        return false;
    }
    uint8_t *p = bytes;
    for (size_t i = 0; i < size_bytes; i++) {
        unsigned high = hex_value(hex[2 * i]);
        unsigned low = hex_value(hex[2 * i + 1]);
        p[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}
