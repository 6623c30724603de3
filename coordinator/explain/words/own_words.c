/* Keeps text from other systems, which may contain secrets, off the public HTTP port. Matches the
 * beginning of a message against Noctua's own phrases (own_words.def), and withholds the rest. See
 * explain/own_words.h. */
#include "explain/own_words.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define DIGITS "0123456789"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LETTERS CAPITALS "abcdefghijklmnopqrstuvwxyz"
#define PLACEHOLDERS "#~!@&*^"
#define LEFT_OUT "..."
/* Code that writes a message may truncate a long name, such as a DNS name, but keeps at least this
 * many characters. So a word of at least this length also matches any name that begins with the
 * word. */
#define CUT_NAME_MIN 40
/* If the HTTP port withholds part of a message, it appends " [see COMMAND]", where COMMAND is a
 * command line that shows the whole message. COMMAND is cut to this length. */
#define COMMAND_MAX 100

static const struct phrase {
    const char *pattern;
    bool leads;
} phrases[] = {
#define LEADS(pattern) {pattern, true},
#define ENDS(pattern) {pattern, false},
#include "own_words.def"
#undef LEADS
#undef ENDS
};

/* The progress of matching one message against the phrases that the HTTP port may show. `rest` is
 * the part of the message that hasn't been matched yet. `shown` holds the `length` bytes of output
 * so far, without a terminating NUL. `left_out` is true if some text has been withheld. */
struct reading {
    const struct state *state;
    uint32_t service;
    const char *rest;
    bool left_out;
    size_t length;
    char shown[REASON_SIZE];
};

static bool is_same(const char *name, const char *word, size_t length) {
    return strncmp(name, word, length) == 0 && (name[length] == '\0' || length >= CUT_NAME_MIN);
}

static bool is_name_of_service(const struct state *state, uint32_t service, const char *word,
                               size_t length) {
    const struct spec_service *spec = &state->spec.services[service];
    bool is = is_same(spec->public_url.host, word, length) ||
              is_same(spec->latch.bucket.id, word, length);
    for (uint32_t i = 0; i < spec->zone_count; i++) {
        is = is || is_same(spec->zones[i].id, word, length) ||
             is_same(spec->zones[i].fence_name, word, length);
    }
    for (uint32_t i = 0; i < spec->record_count; i++) {
        is = is || is_same(spec->records[i].name, word, length) ||
             is_same(spec->records[i].type, word, length);
    }
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        is = is || is_same(spec->capacity[i].name, word, length);
    }
    return is;
}

/* Returns whether the next `length` bytes of the message are the host of a member of the service's
 * replica set. */
static bool is_member(const struct reading *reading, size_t length) {
    const struct state *state = reading->state;
    bool is = false;
    for (uint32_t i = 0; reading->service < state->spec.service_count && i < MONGO_MEMBER_MAX;
         i++) {
        is =
            is || is_same(state->services[reading->service].roster.hosts[i], reading->rest, length);
    }
    return is;
}

/* Returns whether the next `length` bytes of the message are the name of a region or a node, or a
 * name from the service's spec. */
static bool is_name(const struct reading *reading, size_t length) {
    const struct state *state = reading->state;
    bool is = false;
    for (uint32_t i = 0; i < state->spec.region_count; i++) {
        is = is || is_same(state->spec.regions[i].name, reading->rest, length);
    }
    for (uint32_t i = 0; i < state->node_count; i++) {
        is = is || is_same(state->nodes[i].name, reading->rest, length);
    }
    return is || (reading->service < state->spec.service_count &&
                  is_name_of_service(state, reading->service, reading->rest, length));
}

/* Returns the length of the text's first word, without the punctuation after it. */
static size_t word_length(const char *text) {
    size_t length = strcspn(text, " \n");
    while (length > 0 && strchr(":,;)`", text[length - 1]) != NULL) {
        length--;
    }
    return length;
}

/* Returns how many bytes at the start of reading->rest match the placeholder, or 0 if the text
 * doesn't match. own_words.def lists the placeholders. */
static size_t placeholder_length(const struct reading *reading, char placeholder) {
    const char *text = reading->rest;
    size_t length = word_length(text);
    switch (placeholder) {
    case '#':
        length = strspn(text, DIGITS);
        return length <= OWN_DIGITS_MAX ? length : 0;
    case '~':
        return length <= OWN_DIGITS_MAX && strspn(text, DIGITS ".dhms") == length ? length : 0;
    case '!':
        return length <= OWN_CODE_MAX && strspn(text, CAPITALS) > 0 &&
                       strspn(text, LETTERS DIGITS ".") == length
                   ? length
                   : 0;
    case '@':
        return is_name(reading, length) ? length : 0;
    case '&':
        return is_member(reading, length) ? length : 0;
    default:
        return length;
    }
}

/* Consumes `length` bytes of the message. If `is_shown` is true, appends those bytes to the output;
 * otherwise appends "..." (LEFT_OUT) in their place. */
static void take(struct reading *reading, size_t length, bool is_shown) {
    assert(reading->length < sizeof reading->shown);
    size_t size = is_shown ? length : strlen(LEFT_OUT);
    bool fits = reading->length + size < sizeof reading->shown;
    if (fits) {
        memcpy(reading->shown + reading->length, is_shown ? reading->rest : LEFT_OUT, size);
        reading->length += size;
    }
    reading->left_out = reading->left_out || !is_shown || !fits;
    reading->rest += length;
}

/* Finds the end of the text that matches the placeholder ^, which stands for any text of another
 * system and is never shown. `pattern` is the rest of the phrase after the ^, and begins with
 * literal text. Returns the offset of the last occurrence of that literal text in `text`, or 0 if
 * there is none. The first occurrence wouldn't be safe, because the other system's text may contain
 * the same words. */
static size_t length_before(const char *text, const char *pattern) {
    size_t words = strcspn(pattern, PLACEHOLDERS);
    size_t length = strlen(text);
    while (length > 0 && strncmp(text + length, pattern, words) != 0) {
        length--;
    }
    return length;
}

/* Matches one phrase against the rest of the message, and consumes the matching text. Returns false
 * if the phrase doesn't match; the caller must then discard `reading`. */
static bool read_phrase(struct reading *reading, const char *pattern) {
    while (*pattern != '\0') {
        size_t length = strcspn(pattern, PLACEHOLDERS);
        bool is_shown = true;
        if (length > 0) {
            if (strncmp(reading->rest, pattern, length) != 0) {
                return false;
            }
            pattern += length;
        } else {
            char kind = *pattern++;
            length = kind == '^' ? length_before(reading->rest, pattern)
                                 : placeholder_length(reading, kind);
            if (length == 0) {
                return false;
            }
            is_shown = kind != '^' &&
                       (kind != '*' || is_name(reading, length) || is_member(reading, length));
        }
        take(reading, length, is_shown);
    }
    return true;
}

/* Finds the phrase of own_words.def that matches the longest text at the start of the remaining
 * message, and consumes that text. Returns true if matching may continue after the phrase, which is
 * so for phrases listed with LEADS. Returns false if no phrase matches. */
static bool read_longest_phrase(struct reading *reading) {
    struct reading best = *reading;
    bool leads = false;
    for (size_t i = 0; i < ARRAY_LENGTH(phrases); i++) {
        const char *pattern = phrases[i].pattern;
        if (pattern[0] != reading->rest[0] && strchr(PLACEHOLDERS, pattern[0]) == NULL) {
            continue;
        }
        struct reading tried = *reading;
        if (read_phrase(&tried, pattern) && tried.rest > best.rest) {
            best = tried;
            leads = phrases[i].leads;
        }
    }
    *reading = best;
    return leads;
}

const char *own_words(const struct state *state, uint32_t service, const char *message,
                      const char *command, char ret_text[REASON_SIZE]) {
    struct reading reading = {.state = state, .service = service, .rest = message};
    bool goes_on = true;
    while (goes_on && reading.rest[0] != '\0') {
        goes_on = read_longest_phrase(&reading);
    }
    if (reading.rest[0] == '\0' && !reading.left_out) {
        (void)snprintf(ret_text, REASON_SIZE, "%.*s", (int)reading.length, reading.shown);
        return ret_text;
    }
    char pointer[COMMAND_MAX + sizeof " [see ]"];
    size_t room = REASON_SIZE - 1 -
                  (size_t)snprintf(pointer, sizeof pointer, " [see %.*s]", COMMAND_MAX, command);
    size_t length = reading.length < room ? reading.length : room;
    while (length > 0 && strchr(" :,;(", reading.shown[length - 1]) != NULL) {
        length--;
    }
    ret_text[0] = '\0';
    (void)text_append(ret_text, REASON_SIZE, "%.*s%s", (int)length, reading.shown,
                      pointer + (length == 0));
    return text_clean(ret_text);
}
