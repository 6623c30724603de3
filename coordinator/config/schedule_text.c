/* Parses and writes the schedules of runbooks and backups (see config/schedule_text.h). */
#include "config/schedule_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "value/table.h"

static const char *const weekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
static const char *const weeks[] = {"", "1st", "2nd", "3rd", "4th", "last"};
static const char *const months[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                     "jul", "aug", "sep", "oct", "nov", "dec"};

/* If *text begins with one of the words, stores that word's index in *ret, and moves *text past the
 * word and the blanks after it. */
static bool take_word(const char *const *words, uint32_t count, const char **text, uint32_t *ret) {
    size_t length = strcspn(*text, " ,-");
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
    uint64_t hours, minutes;
    if (strlen(text) != 5 || text[2] != ':' || !value_parse_digits(text, 2, 0, 23, &hours) ||
        !text_to_u64(text + 3, 0, 59, &minutes)) {
        return false;
    }
    *ret_minute = (uint32_t)(hours * 60 + minutes);
    return true;
}

static bool take_keyword(const char *word, const char **text) {
    uint32_t place;
    return take_word(&word, 1, text, &place);
}

/* Reads a day of the month, such as "15 ". */
static bool take_day(const char **text, uint32_t *ret) {
    size_t length = strcspn(*text, " ");
    uint64_t day;
    if (length > 2 || !value_parse_digits(*text, length, 1, 31, &day)) {
        return false;
    }
    *text += length + strspn(*text + length, " ");
    *ret = (uint32_t)day;
    return true;
}

/* If *text begins with the mark, moves *text past the mark and the blanks after it. */
static bool take_mark(char mark, const char **text) {
    if (**text != mark) {
        return false;
    }
    *text += 1 + strspn(*text + 1, " ");
    return true;
}

/* Reads a list of months, such as "jan,apr, jul ", into the bits of *ret. */
static bool take_months(const char **text, uint32_t *ret) {
    uint32_t month;
    while (take_word(months, ARRAY_LENGTH(months), text, &month)) {
        *ret |= UINT32_C(1) << month;
        if (!take_mark(',', text)) {
            return true;
        }
    }
    return false;
}

/* Reads a list of weekdays and ranges, such as "mon-wed, fri ", into the bits of *ret. A range may
 * span the end of the week, as in "fri-mon". */
static bool take_weekdays(const char **text, uint32_t *ret) {
    uint32_t day;
    while (take_word(weekdays, ARRAY_LENGTH(weekdays), text, &day)) {
        uint32_t last = day;
        if (take_mark('-', text) && !take_word(weekdays, ARRAY_LENGTH(weekdays), text, &last)) {
            return false;
        }
        for (; day != last; day = (day + 1) % 7) {
            *ret |= UINT32_C(1) << day;
        }
        *ret |= UINT32_C(1) << last;
        if (!take_mark(',', text)) {
            return true;
        }
    }
    return false;
}

bool schedule_parse(const char *text, struct spec_schedule *ret) {
    *ret = (struct spec_schedule){.kind = SCHEDULE_MONTHLY};
    bool has_day;
    if (take_word(weeks, ARRAY_LENGTH(weeks), &text, &ret->week)) {
        has_day = take_word(weekdays, ARRAY_LENGTH(weekdays), &text, &ret->weekday);
    } else if (take_keyword("day", &text)) {
        has_day = take_day(&text, &ret->day);
    } else if (strpbrk(text, ",-") != NULL) {
        ret->kind = SCHEDULE_WEEKLY;
        return take_weekdays(&text, &ret->weekdays) && parse_clock(text, &ret->minute);
    } else {
        bool is_weekly = take_word(weekdays, ARRAY_LENGTH(weekdays), &text, &ret->weekday);
        ret->kind = is_weekly ? SCHEDULE_WEEKLY : SCHEDULE_DAILY;
        return parse_clock(text, &ret->minute);
    }
    return has_day && (!take_keyword("of", &text) || take_months(&text, &ret->months)) &&
           parse_clock(text, &ret->minute);
}

/* SCHEDULE_TEXT_SIZE is enough for every schedule, so nothing is cut. */
static void append(char text[SCHEDULE_TEXT_SIZE], const char *first, const char *second) {
    (void)text_append(text, SCHEDULE_TEXT_SIZE, "%s%s", first, second);
}

/* Writes the days from Monday on, and consecutive days as a range. */
static void append_weekdays(uint32_t from_sunday, char text[SCHEDULE_TEXT_SIZE]) {
    uint32_t days = from_sunday >> 1 | (from_sunday & 1) << 6;
    const char *between = "";
    for (uint32_t i = 0; i < 7; i++) {
        bool follows = (days << 1 >> i & 1) != 0;
        bool goes_on = (days >> (i + 1) & 1) != 0;
        if ((days >> i & 1) != 0 && !(follows && goes_on)) {
            append(text, follows ? "-" : between, weekdays[(i + 1) % 7]);
            between = ",";
        }
    }
    append(text, " ", "");
}

static void append_days(const struct spec_schedule *schedule, char text[SCHEDULE_TEXT_SIZE]) {
    if (schedule->weekdays != 0) {
        append_weekdays(schedule->weekdays, text);
    } else if (schedule->day != 0) {
        (void)snprintf(text, SCHEDULE_TEXT_SIZE, "day %" PRIu32 " ", schedule->day);
    } else if (schedule->kind != SCHEDULE_DAILY) {
        append(text, weeks[schedule->week % ARRAY_LENGTH(weeks)], schedule->week == 0 ? "" : " ");
        append(text, weekdays[schedule->weekday % ARRAY_LENGTH(weekdays)], " ");
    }
    append(text, schedule->months == 0 ? "" : "of ", "");
    for (uint32_t i = 0; i < ARRAY_LENGTH(months); i++) {
        if ((schedule->months >> i & 1) != 0) {
            append(text, months[i], schedule->months >> i == 1 ? " " : ",");
        }
    }
}

const char *schedule_format(const struct spec_schedule *schedule, char text[SCHEDULE_TEXT_SIZE]) {
    char time[TEXT_DURATION_SIZE];
    text[0] = '\0';
    if (schedule->kind == SCHEDULE_EVERY) {
        append(text, "every ", text_from_duration_ms(schedule->every_ms, time));
    } else if (schedule->kind != SCHEDULE_NONE) {
        append_days(schedule, text);
        (void)snprintf(time, sizeof time, "%02" PRIu32 ":%02" PRIu32, schedule->minute / 60 % 24,
                       schedule->minute % 60);
        append(text, time, schedule->zone.name[0] == '\0' ? "" : " ");
        append(text, schedule->zone.name, "");
    }
    return text;
}

const char *schedule_format_starts(const struct spec_runbook *runbook,
                                   char text[SCHEDULE_TEXT_SIZE]) {
    (void)schedule_format(&runbook->schedule, text);
    if (runbook->timeout_ms != 0) {
        append(text, text[0] == '\0' ? "" : ", ", "before switch");
    }
    if (runbook->after_failover) {
        append(text, text[0] == '\0' ? "" : ", ", "after failover");
    }
    if (runbook->after_switchover) {
        append(text, text[0] == '\0' ? "" : ", ", "after switchover");
    }
    return text;
}
