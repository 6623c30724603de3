/* Makes texts that know where Noctua's own words end. See base/marked_text.h. */
#include "base/marked_text.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

static constexpr size_t FORMAT_SIZE = 512;
static constexpr size_t CODE_MAX = 48;

/* Returns the length of the text that the first `count` bytes of the format make. */
static size_t length_of_start(const char *format, size_t count, va_list arguments) {
    char start[FORMAT_SIZE];
    assert(count < sizeof start);
    memcpy(start, format, count);
    start[count] = '\0';
    va_list copy;
    va_copy(copy, arguments);
    int length = vsnprintf(NULL, 0, start, copy);
    va_end(copy);
    return length < 0 ? 0 : (size_t)length;
}

/* `conversion` points to a percent sign, and `letter` to the end of that conversion. */
static bool may_be_foreign(const char *conversion, const char *letter) {
    bool is_marked_own = conversion[1] == '-' && (conversion[2] == 's' || conversion[2] == '.');
    return (*letter == 's' || *letter == 'c') && !is_marked_own;
}

static size_t measure_own_words(const char *format, va_list arguments) {
    for (const char *at = strchr(format, '%'); at != NULL;) {
        const char *letter = at + 1 + strspn(at + 1, "-+ #'0123456789.*hljztL");
        assert(*letter != '\0');
        if (may_be_foreign(at, letter)) {
            size_t before = length_of_start(format, (size_t)(at - format), arguments);
            if (length_of_start(format, (size_t)(letter + 1 - format), arguments) != before) {
                return before;
            }
        }
        at = strchr(letter + 1, '%');
    }
    return length_of_start(format, strlen(format), arguments);
}

uint16_t marked_own_length(const char *format, va_list arguments) {
    size_t length = measure_own_words(format, arguments);
    return (uint16_t)(length < MARKED_TEXT_SIZE ? length : MARKED_TEXT_SIZE - 1);
}

struct marked_text marked_from(const char *whole, size_t own_length) {
    struct marked_text text = {0};
    memcpy(text.whole, whole, strnlen(whole, sizeof text.whole - 1));
    size_t length = strlen(text_clean(text.whole));
    /* Zeros follow the text, so that equal texts have equal bytes. */
    memset(text.whole + length, 0, sizeof text.whole - length);
    text.own_length = (uint16_t)(own_length < length ? own_length : length);
    return text;
}

struct marked_text marked_vformat(const char *format, va_list arguments) {
    char whole[MARKED_TEXT_SIZE];
    size_t own_length = marked_own_length(format, arguments);
    (void)vsnprintf(whole, sizeof whole, format, arguments);
    return marked_from(whole, own_length);
}

struct marked_text marked_format(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    struct marked_text text = marked_vformat(format, arguments);
    va_end(arguments);
    return text;
}

void marked_append(struct marked_text *text, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    struct marked_text more = marked_vformat(format, arguments);
    va_end(arguments);
    *text = marked_format(MARKED MARKED, MARKED_ARGS(*text), MARKED_ARGS(more));
}

struct marked_text marked_code(const char *code) {
    size_t length = strlen(code);
    bool is_code = length <= CODE_MAX && strspn(code, CAPITALS) > 0 &&
                   strspn(code, CAPITALS "abcdefghijklmnopqrstuvwxyz0123456789.") == length;
    return marked_from(code, is_code ? length : 0);
}

struct marked_text marked_cut(struct marked_text text, size_t length) {
    if (length < sizeof text.whole) {
        text.whole[length] = '\0';
    }
    return marked_from(text.whole, text.own_length);
}

struct marked_text marked_line(struct marked_text text) {
    /* A replaced character may have had several bytes, so the own words are measured again. */
    struct marked_text own = marked_cut(text, text.own_length);
    return marked_from(text_make_line(text.whole), strlen(text_make_line(own.whole)));
}
