/* Writes names, times and durations for people. See explain/words.h. */
#include "explain/words.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"

char *document_list_nodes(const struct state *state, uint32_t nodes, char text[NODE_LIST_SIZE]) {
    text[0] = '\0';
    for (uint32_t n = 0; n < state->node_count; n++) {
        if ((nodes >> n & 1) != 0) {
            (void)text_append(text, NODE_LIST_SIZE, "%s%s", text[0] == '\0' ? "" : ", ",
                              state->nodes[n].name);
        }
    }
    return text;
}

const char *document_end_command(const struct override *held, char command[ADVICE_SIZE]) {
    bool of_all = held->service[0] == '\0';
    const char *end = held->kind == OVERRIDE_VETO ? (of_all ? advice_unveto_all : advice_unveto)
                                                  : (of_all ? advice_resume_all : advice_resume);
    (void)text_copy(command, ADVICE_SIZE,
                    held->kind == OVERRIDE_MAINTENANCE
                        ? ADVICE(unmaintenance, held->region, held->service)
                        : ADVICE_ROW(end, held->service));
    return command;
}

char *document_clock(uint64_t wall_ms, char text[CLOCK_TEXT_SIZE]) {
    char whole[CLOCK_TEXT_SIZE];
    /* Skip the date, "2026-01-31T", and keep "HH:MM:SS". */
    (void)snprintf(text, CLOCK_TEXT_SIZE, "%.8s UTC", clock_format_utc(wall_ms, whole) + 11);
    return text;
}

char *document_clock_or_date(const struct facts *facts, uint64_t wall_ms,
                             char text[CLOCK_TEXT_SIZE]) {
    char whole[CLOCK_TEXT_SIZE];
    uint64_t seconds = (elapsed_ms(facts->wall_ms, wall_ms) + 500) / 1000;
    if (seconds >= 86400) {
        (void)clock_format_utc(wall_ms, whole);
        (void)snprintf(text, CLOCK_TEXT_SIZE, "%.10s %.8s UTC", whole, whole + 11);
        return text;
    }
    (void)document_clock(wall_ms, text);
    if (seconds >= 7200) {
        (void)text_append(text, CLOCK_TEXT_SIZE, " (in %" PRIu64 " hours)",
                          (seconds + 1800) / 3600);
    } else if (seconds >= 120) {
        (void)text_append(text, CLOCK_TEXT_SIZE, " (in %" PRIu64 " minutes)", (seconds + 30) / 60);
    } else if (seconds > 0) {
        (void)text_append(text, CLOCK_TEXT_SIZE, " (in %" PRIu64 "s)", seconds);
    }
    return text;
}

char *document_digits(uint64_t number, char text[DIGITS_SIZE]) {
    (void)snprintf(text, DIGITS_SIZE, "%" PRIu64, number);
    return text;
}

static char *two_units(uint64_t major, const char *major_unit, uint64_t minor,
                       const char *minor_unit, char text[DURATION_TEXT_SIZE]) {
    if (minor == 0) {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 "%s", major, major_unit);
    } else {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 "%s%" PRIu64 "%s", major, major_unit,
                       minor, minor_unit);
    }
    return text;
}

char *document_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]) {
    uint64_t seconds = ms / 1000;
    if (ms < 1000) {
        return two_units(ms, ms == 0 ? "s" : "ms", 0, "", text);
    }
    if (ms < 10000) {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 ".%" PRIu64 "s", seconds,
                       ms % 1000 / 100);
        return text;
    }
    if (seconds < 120) {
        return two_units(seconds, "s", 0, "", text);
    }
    if (seconds < 7200) {
        return two_units(seconds / 60, "m", seconds % 60, "s", text);
    }
    if (seconds < 172800) {
        return two_units(seconds / 3600, "h", seconds % 3600 / 60, "m", text);
    }
    return two_units(seconds / 86400, "d", 0, "", text);
}

char *document_whole_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]) {
    return ms < 10000 ? two_units(ms / 1000, "s", 0, "", text) : document_duration(ms, text);
}
