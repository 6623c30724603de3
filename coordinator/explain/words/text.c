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
