/* Parses a single value as its row describes it (table.h). The result is a typed field, or a
 * sentence that says what is wrong with the text. */
#include "table.h"

#include <arpa/inet.h>
#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/guess.h"

__attribute__((format(printf, 2, 3))) static const char *say(char message[VALUE_MESSAGE_SIZE],
                                                             const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, VALUE_MESSAGE_SIZE, format, arguments);
    va_end(arguments);
    return message;
}

const char *value_describe(const struct value_row *row, char text[VALUE_MESSAGE_SIZE]) {
    static const char *const forms[VALUE_LATER + 1] = {
        [VALUE_TEXT] = "a text",
        [VALUE_NAME] = "a name",
        [VALUE_PATH] = "an absolute path",
        [VALUE_FILE] = "a file in `secrets`, or an absolute path",
        [VALUE_PERCENT] = "0% to 100%",
        [VALUE_BOOL] = "true or false",
    };
    char low[TEXT_DURATION_SIZE], high[TEXT_DURATION_SIZE];
    switch (row->type) {
    case VALUE_DURATION:
        return say(text, "%s to %s", row->low == 0 ? "0s" : text_from_duration_ms(row->low, low),
                   text_from_duration_ms(row->high, high));
    case VALUE_NUMBER:
        return say(text, "%" PRIu64 " to %" PRIu64, row->low, row->high);
    case VALUE_NUMBER_OR_WORD:
        return say(text, "%" PRIu64 " to %" PRIu64 " or %s", row->low, row->high, row->zero_word);
    case VALUE_WORD:
        (void)say(text, "%s", row->words[0]);
        for (const char *const *word = row->words + 1; *word != NULL; word++) {
            bool fits = text_append(text, VALUE_MESSAGE_SIZE, "%s%s",
                                    word[1] == NULL ? " or " : ", ", *word);
            assert(fits);
        }
        return text;
    case VALUE_ADDRESS:
        return row->low == 0 ? "host:port or none" : "host:port";
    default:
        return forms[row->type] != NULL ? forms[row->type] : "";
    }
}

uint32_t value_find_word(const char *const *words, const char *text) {
    for (uint32_t i = 0; words[i] != NULL; i++) {
        if (text_equal(words[i], text)) {
            return i;
        }
    }
    return NONE_INDEX;
}

bool value_is_word(const char *text, size_t length, const char *word) {
    return strlen(word) == length && strncmp(text, word, length) == 0;
}

bool value_parse_digits(const char *text, size_t length, uint64_t low, uint64_t high,
                        uint64_t *ret) {
    char digits[VALUE_DIGITS_MAX + 1] = "";
    return length < sizeof digits && text_to_u64(memcpy(digits, text, length), low, high, ret);
}

static const char *parse_duration(const struct value_row *row, const char *text, void *to,
                                  char message[VALUE_MESSAGE_SIZE]) {
    uint64_t ms;
    char range[VALUE_MESSAGE_SIZE];
    if (text_to_u64(text, 1, UINT64_MAX, &ms)) {
        return say(message, "%.40s has no unit; write %.40ss, or ms, m, h, d", text, text);
    }
    if (!text_to_duration_ms(text, &ms)) {
        char meant[TEXT_DURATION_SIZE];
        return text_guess_duration(text, meant)
                   ? say(message, "'%.40s' isn't a duration; write %s", text, meant)
                   : say(message,
                         "'%.40s' isn't a duration; write whole numbers with d, h, m, s or ms, as "
                         "in 30s or 1h30m",
                         text);
    }
    if (ms < row->low || ms > row->high) {
        return say(message, "%.40s is out of range: %.100s", text, value_describe(row, range));
    }
    if (row->size == sizeof(uint32_t)) {
        memcpy(to, &(uint32_t){(uint32_t)ms}, sizeof(uint32_t));
    } else {
        assert(row->size == sizeof ms);
        memcpy(to, &ms, sizeof ms);
    }
    return NULL;
}

static const char *parse_number(const struct value_row *row, const char *text, void *to,
                                char message[VALUE_MESSAGE_SIZE]) {
    uint64_t number;
    char range[VALUE_MESSAGE_SIZE];
    if (!text_to_u64(text, row->low, row->high, &number)) {
        return say(message, "'%.40s' is not a whole number from %.100s", text,
                   value_describe(row, range));
    }
    assert(row->size == sizeof(uint32_t));
    memcpy(to, &(uint32_t){(uint32_t)number}, sizeof(uint32_t));
    return NULL;
}

/* Parses a number of at most eight digits that is followed by `unit`. */
static const char *parse_count(const char *text, const char *unit, uint64_t low, uint64_t high,
                               void *to, char message[VALUE_MESSAGE_SIZE]) {
    size_t digits = strspn(text, DIGITS);
    uint32_t count = (uint32_t)strtoul(text, NULL, 10);
    if (digits == 0 || digits > 8 || !text_equal(text + digits, unit) || count < low ||
        count > high) {
        return say(message, "'%.64s' is no number from %" PRIu64 "%s to %" PRIu64 "%s", text, low,
                   unit, high, unit);
    }
    memcpy(to, &count, sizeof count);
    return NULL;
}

static const char *parse_bool(const char *text, void *to, char message[VALUE_MESSAGE_SIZE]) {
    /* YAML 1.2 has only true and false. Older YAML also took these words, so they get a hint. */
    static const char *const no[] = {"no", "off", "n"};
    static const char *const yes[] = {"yes", "on", "y"};
    bool value = strcasecmp(text, "true") == 0;
    if (!value && strcasecmp(text, "false") != 0) {
        for (size_t i = 0; i < ARRAY_LENGTH(no); i++) {
            if (strcasecmp(text, no[i]) == 0 || strcasecmp(text, yes[i]) == 0) {
                return say(message, "'%.40s' is not true or false; write %s", text,
                           strcasecmp(text, no[i]) == 0 ? "false" : "true");
            }
        }
        return say(message, "'%.40s' is not true or false", text);
    }
    memcpy(to, &value, sizeof value);
    return NULL;
}

static const char *parse_word(const struct value_row *row, const char *text, void *to,
                              char message[VALUE_MESSAGE_SIZE]) {
    uint32_t count = 0;
    for (; row->words[count] != NULL; count++) {
        if (text_equal(row->words[count], text)) {
            memcpy(to, &count, sizeof count);
            return NULL;
        }
    }
    char room[VALUE_MESSAGE_SIZE];
    const char *range = value_describe(row, room);
    const char *near = guess_word(text, row->words, count);
    return near != NULL
               ? say(message, "'%.40s' is not %.100s; did you mean '%s'?", text, range, near)
               : say(message, "'%.40s' is not %.150s", text, range);
}

static const char *parse_text(const struct value_row *row, const char *text, void *to,
                              char message[VALUE_MESSAGE_SIZE]) {
    if (text[0] == '\0') {
        return say(message, "must not be empty");
    }
    if (strlen(text) >= row->size) {
        return say(message, "is too long: at most %zu bytes", row->size - 1);
    }
    if (row->type == VALUE_NAME && !text_is_name(text, row->size - 1)) {
        return say(message,
                   "'%.64s' is not a name: a-z, 0-9 and inside - _ . (at most %zu characters)",
                   text, row->size - 1);
    }
    if (row->type == VALUE_PATH && text[0] != '/') {
        return say(message, "'%.100s' must be an absolute path, from /", text);
    }
    if (row->type == VALUE_FILE && text_starts_with(text, "file:")) {
        return say(message, "is a file already: write %.100s without `file:`",
                   text + strlen("file:"));
    }
    memset(to, 0, row->size);
    (void)text_copy(to, row->size, text);
    return NULL;
}

static bool is_host(const char *host, bool v6) {
    unsigned char binary[16];
    if (v6) {
        return inet_pton(AF_INET6, host, binary) == 1;
    }
    size_t length = strlen(host);
    return length > 0 && length <= 253 && host[0] != '-' && host[0] != '.' &&
           strspn(host, LETTERS DIGITS "-._") == length && strstr(host, "..") == NULL;
}

bool value_parse_address(const char *text, struct config_address *ret) {
    struct config_address address = {.host = ""};
    const char *colon = strrchr(text, ':');
    if (colon == NULL) {
        return false;
    }
    bool v6 = text[0] == '[';
    const char *host = v6 ? text + 1 : text;
    size_t length = (size_t)(colon - host);
    if (v6 && (colon == host || colon[-1] != ']')) {
        return false;
    }
    length -= v6 ? 1 : 0;
    if (length >= sizeof address.host) {
        return false;
    }
    memcpy(address.host, host, length);
    uint64_t port;
    if (!is_host(address.host, v6) || !text_to_u64(colon + 1, 1, UINT16_MAX, &port)) {
        return false;
    }
    address.port = (uint16_t)port;
    *ret = address;
    return true;
}

const char *value_parse(const struct value_row *row, const char *text, void *into,
                        char message[VALUE_MESSAGE_SIZE]) {
    void *to = (char *)into + row->offset;
    struct config_address address = {.host = ""};
    if (row->zero_word != NULL && text_equal(text, row->zero_word)) {
        memset(to, 0, row->size);
        return NULL;
    }
    switch (row->type) {
    case VALUE_TEXT:
    case VALUE_NAME:
    case VALUE_PATH:
    case VALUE_FILE:
        return parse_text(row, text, to, message);
    case VALUE_DURATION:
        return parse_duration(row, text, to, message);
    case VALUE_NUMBER:
        return parse_number(row, text, to, message);
    case VALUE_NUMBER_OR_WORD:
        return parse_count(text, "", row->low, row->high, to, message);
    case VALUE_PERCENT:
        return parse_count(text, "%", 0, 100, to, message);
    case VALUE_BOOL:
        return parse_bool(text, to, message);
    case VALUE_WORD:
        return parse_word(row, text, to, message);
    case VALUE_ADDRESS:
        if (!(row->low == 0 && text_equal(text, "none")) && !value_parse_address(text, &address)) {
            return say(message,
                       "'%.80s' is not host:port%s; a port is 1 to 65535, IPv6 is [::1]:80", text,
                       row->low == 0 ? " or none" : "");
        }
        memcpy(to, &address, sizeof address);
        return NULL;
    case VALUE_OTHER:
    case VALUE_LATER:
        break;
    }
    assert(!"a value that the table reads");
    return "";
}
