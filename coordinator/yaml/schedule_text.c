#include "yaml/schedule_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"

static const char *const weekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
static const char *const weeks[] = {"", "1st", "2nd", "3rd", "4th"};

/* The place of the word that the text begins with; *text is then behind it and its blanks. */
static bool take_word(const char *const *words, uint32_t count, const char **text, uint32_t *ret) {
    size_t length = strcspn(*text, " ");
    for (uint32_t i = 0; i < count; i++) {
        if (strlen(words[i]) == length && strncasecmp(words[i], *text, length) == 0) {
            *text += length + strspn(*text + length, " ");
            *ret = i;
            return length > 0;
        }
    }
    return false;
}

static bool parse_clock(const char *text, uint32_t *ret_minute) {
    char hour[3] = {0};
    uint64_t hours, minutes;
    if (strlen(text) != 5 || text[2] != ':') {
        return false;
    }
    memcpy(hour, text, 2);
    if (!text_to_u64(hour, 0, 23, &hours) || !text_to_u64(text + 3, 0, 59, &minutes)) {
        return false;
    }
    *ret_minute = (uint32_t)(hours * 60 + minutes);
    return true;
}

bool schedule_parse(const char *text, struct spec_schedule *ret) {
    *ret = (struct spec_schedule){.kind = SCHEDULE_DAILY};
    bool has_week = take_word(weeks, ARRAY_LENGTH(weeks), &text, &ret->week);
    if (take_word(weekdays, ARRAY_LENGTH(weekdays), &text, &ret->weekday)) {
        ret->kind = has_week ? SCHEDULE_MONTHLY : SCHEDULE_WEEKLY;
    } else if (has_week) {
        return false;
    }
    return parse_clock(text, &ret->minute);
}

const char *schedule_format(const struct spec_schedule *schedule, char text[SCHEDULE_TEXT_SIZE]) {
    char every[TEXT_DURATION_SIZE];
    text[0] = '\0';
    if (schedule->kind == SCHEDULE_EVERY) {
        (void)snprintf(text, SCHEDULE_TEXT_SIZE, "every %s",
                       text_from_duration_ms(schedule->every_ms, every));
    } else if (schedule->kind != SCHEDULE_NONE) {
        bool has_week = schedule->kind == SCHEDULE_MONTHLY;
        bool has_day = schedule->kind != SCHEDULE_DAILY;
        (void)snprintf(text, SCHEDULE_TEXT_SIZE, "%s%s%s%s%02" PRIu32 ":%02" PRIu32,
                       has_week ? weeks[schedule->week % ARRAY_LENGTH(weeks)] : "",
                       has_week ? " " : "",
                       has_day ? weekdays[schedule->weekday % ARRAY_LENGTH(weekdays)] : "",
                       has_day ? " " : "", schedule->minute / 60, schedule->minute % 60);
    }
    return text;
}
