/* Writes and parses the list of open incidents. codec/incident_codec.h shows the format. */
#include "codec/incident_codec.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define FIRST_LINE "noctua-incidents 1"
#define LAST_LINE "end"
#define LINE_SIZE 192
#define OF_GROUP "-"

#define ADDITION '+'
#define KNOWN_COUNT 2

enum { WORD_ALARM, WORD_SUBJECT, WORD_PHASE, WORD_KNOWN };
#define WORD_COUNT (WORD_KNOWN + KNOWN_COUNT)

static const char *const phase_words[] = {"ends", "holds"};
static const char *const known_words[] = {"untold", "maybe", "told"};

bool incident_key_equal(const struct incident_key *a, const struct incident_key *b) {
    return a->alarm == b->alarm && text_equal(a->subject, b->subject);
}

void codec_begin_incidents(struct buffer *out) {
    buffer_append_text(out, FIRST_LINE "\n");
}

void codec_encode_incident(const struct incident *incident, struct buffer *out) {
    const char *subject = incident->key.subject;
    buffer_append_format(out, "%s %s %s %s %s\n", alarm_word(incident->key.alarm),
                         subject[0] == '\0' ? OF_GROUP : subject, phase_words[incident->holds],
                         known_words[incident->known[INCIDENT_PAGERDUTY]],
                         known_words[incident->known[INCIDENT_WEBHOOK]]);
    if (incident->urgency != URGENCY_NOW || incident->known[INCIDENT_CHAT] != INCIDENT_UNTOLD) {
        buffer_append_format(
            out, "%c%s " OF_GROUP " holds %s %s\n", ADDITION, urgency_word(incident->urgency),
            known_words[incident->known[INCIDENT_CHAT]],
            known_words[incident->has_told_chat ? INCIDENT_TOLD : INCIDENT_UNTOLD]);
    }
}

void codec_end_incidents(struct buffer *out) {
    buffer_append_text(out, LAST_LINE "\n");
}

struct reader {
    const char *at;
    size_t left_bytes;
};

static bool read_line(struct reader *reader, char line[LINE_SIZE]) {
    const char *end = reader->left_bytes == 0 ? NULL : memchr(reader->at, '\n', reader->left_bytes);
    size_t length = end == NULL ? LINE_SIZE : (size_t)(end - reader->at);
    if (length >= LINE_SIZE) {
        return false;
    }
    memcpy(line, reader->at, length);
    line[length] = '\0';
    reader->at += length + 1;
    reader->left_bytes -= length + 1;
    return strlen(line) == length;
}

/* Returns the index of `word` in `words`, or `count` if it isn't there. */
static size_t find_word(const char *const words[], size_t count, const char *word) {
    size_t place = 0;
    while (place < count && !text_equal(words[place], word)) {
        place++;
    }
    return place;
}

static enum alarm find_alarm(const char *word) {
    for (enum alarm alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        if (text_equal(alarm_word(alarm), word)) {
            return alarm;
        }
    }
    return ALARM_NONE;
}

static bool read_subject(const char *word, char subject[INCIDENT_SUBJECT_SIZE]) {
    if (text_equal(word, OF_GROUP)) {
        subject[0] = '\0';
        return true;
    }
    bool of_region = text_starts_with(word, INCIDENT_REGION_PREFIX);
    const char *name = of_region ? word + strlen(INCIDENT_REGION_PREFIX) : word;
    return text_is_name(name, NAME_SIZE - 1) && text_copy(subject, INCIDENT_SUBJECT_SIZE, word);
}

static bool read_incident(char *line, struct incident *incident) {
    const char *words[WORD_COUNT];
    for (size_t i = 0; i < WORD_COUNT; i++) {
        words[i] = strsep(&line, " ");
        if (words[i] == NULL) {
            return false;
        }
    }
    for (size_t r = 0; r < KNOWN_COUNT; r++) {
        size_t known = find_word(known_words, ARRAY_LENGTH(known_words), words[WORD_KNOWN + r]);
        if (known == ARRAY_LENGTH(known_words)) {
            return false;
        }
        incident->known[r] = (enum incident_known)known;
    }
    size_t phase = find_word(phase_words, ARRAY_LENGTH(phase_words), words[WORD_PHASE]);
    incident->holds = phase != 0;
    incident->key.alarm = find_alarm(words[WORD_ALARM]);
    return line == NULL && phase < ARRAY_LENGTH(phase_words) &&
           read_subject(words[WORD_SUBJECT], incident->key.subject);
}

/* `columns` is what read_incident has made of a line that begins with ADDITION. */
static void add_to_incident(const char *urgency, const struct incident *columns,
                            struct incident *incident) {
    for (enum urgency each = 0; each < URGENCY_COUNT; each++) {
        incident->urgency = text_equal(urgency, urgency_word(each)) ? each : incident->urgency;
    }
    incident->known[INCIDENT_CHAT] = columns->known[0];
    incident->has_told_chat =
        incident->known[INCIDENT_CHAT] != INCIDENT_UNTOLD && columns->known[1] == INCIDENT_TOLD;
}

/* Reads the incidents up to the line "end". If `items` is NULL, only counts them. */
static bool read_incidents(struct reader reader, struct incident *items, uint32_t *ret_count) {
    char line[LINE_SIZE];
    uint32_t count = 0;
    struct incident *last = NULL;
    while (read_line(&reader, line)) {
        struct incident incident = {0};
        if (text_equal(line, LAST_LINE)) {
            *ret_count = count;
            return true;
        }
        if (!read_incident(line, &incident)) {
            return false;
        }
        if (line[0] == ADDITION && last != NULL) {
            add_to_incident(line + 1, &incident, last);
        }
        last = incident.key.alarm != ALARM_NONE && items != NULL ? &items[count] : NULL;
        if (last != NULL) {
            *last = incident;
        }
        count += incident.key.alarm != ALARM_NONE;
    }
    return false;
}

enum error_code codec_decode_incidents(const void *bytes, size_t size_bytes,
                                       struct incident_list *ret, struct error *error) {
    struct reader reader = {bytes, size_bytes};
    char line[LINE_SIZE];
    uint32_t count = 0;
    if (size_bytes > INCIDENT_TEXT_MAX) {
        return error_set(error, ERROR_LIMIT, "a list of incidents has more than %zu bytes",
                         INCIDENT_TEXT_MAX);
    }
    if (!read_line(&reader, line) || !text_equal(line, FIRST_LINE) ||
        !read_incidents(reader, NULL, &count)) {
        return error_set(error, ERROR_CORRUPT, "a list of incidents is damaged");
    }
    if (count > INCIDENT_MAX) {
        return error_set(error, ERROR_LIMIT, "a list has more than %d incidents", INCIDENT_MAX);
    }
    struct incident *items = calloc(count + 1, sizeof *items);
    if (items == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for a list of incidents");
    }
    (void)read_incidents(reader, items, &count);
    *ret = (struct incident_list){items, count};
    return ERROR_OK;
}
