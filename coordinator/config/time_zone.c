/* Reads a time zone's yearly rule from the machine's database (see config/time_zone.h). */
#include "config/time_zone.h"

#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "core/schedule.h"
#include "value/table.h"

#define FILE_MAX_BYTES 65536
#define HOURS_MAX 167

/* Each take_* moves *text behind what it has read. */
static bool take(const char **text, char character) {
    bool is_there = **text == character;
    *text += is_there;
    return is_there;
}

static bool take_number(const char **text, uint32_t highest, uint32_t *ret) {
    size_t length = strspn(*text, DIGITS);
    *ret = 0;
    for (size_t i = 0; i < length && *ret <= highest; i++) {
        *ret = *ret * 10 + (uint32_t)((*text)[i] - '0');
    }
    *text += length;
    return length > 0 && *ret <= highest;
}

/* Skips a zone's abbreviation, such as "CET" or "<+0545>". */
static bool take_abbreviation(const char **text) {
    bool is_quoted = take(text, '<');
    size_t length = strspn(*text, is_quoted ? LETTERS DIGITS "+-" : LETTERS);
    *text += length;
    return length > 0 && (!is_quoted || take(text, '>'));
}

/* Reads a time or an offset, such as "-5:45". An offset changes its sign, because POSIX counts
 * offsets westwards and the spec counts them eastwards. */
static bool take_minutes(const char **text, bool is_offset, uint32_t *ret) {
    bool is_negative = !take(text, '+') && take(text, '-');
    uint32_t hours;
    uint32_t minutes = 0;
    if (!take_number(text, HOURS_MAX, &hours) ||
        (take(text, ':') && !take_number(text, 59, &minutes))) {
        return false;
    }
    minutes += hours * 60;
    *ret = is_negative == is_offset ? ZONE_MINUTES_ZERO + minutes : ZONE_MINUTES_ZERO - minutes;
    return true;
}

/* Reads when the clocks change, such as ",M10.5.0/3": month, week, weekday and time. */
static bool take_change(const char **text, struct spec_clock_change *ret) {
    ret->minute = ZONE_MINUTES_ZERO + 120;
    return take(text, ',') && take(text, 'M') && take_number(text, 12, &ret->month) &&
           ret->month != 0 && take(text, '.') && take_number(text, LAST_WEEK, &ret->week) &&
           take(text, '.') && take_number(text, 6, &ret->weekday) &&
           (!take(text, '/') || take_minutes(text, false, &ret->minute));
}

static bool take_summer(const char **text, struct spec_time_zone *zone) {
    zone->summer_minutes = zone->standard_minutes + 60;
    return take_abbreviation(text) &&
           (**text == ',' || take_minutes(text, true, &zone->summer_minutes)) &&
           take_change(text, &zone->to_summer) && take_change(text, &zone->to_standard);
}

bool time_zone_parse_rule(const char *text, struct spec_time_zone *ret) {
    return take_abbreviation(&text) && take_minutes(&text, true, &ret->standard_minutes) &&
           (*text == '\0' || take_summer(&text, ret)) && *text == '\0' && time_zone_is_valid(ret);
}

/* Returns the rule in the file's last line, or NULL if the file isn't a time zone file. */
static const char *find_rule(char *bytes, size_t size_bytes) {
    if (!text_starts_with(bytes, "TZif") || bytes[size_bytes - 1] != '\n') {
        return NULL;
    }
    bytes[size_bytes - 1] = '\0';
    const char *newline = memrchr(bytes, '\n', size_bytes);
    return newline == NULL ? NULL : newline + 1;
}

const char *time_zone_read(const char *name, struct spec_time_zone *ret) {
    struct spec_time_zone zone = {0};
    char path[sizeof TIME_ZONE_DIRECTORY + NAME_SIZE];
    struct error error;
    char *bytes;
    size_t size_bytes;
    if (text_equal(name, "UTC")) {
        *ret = zone;
        return NULL;
    }
    /* A name has no dot, so the path can't leave the directory. A name begins with a capital
     * letter, which excludes `localtime`, a zone that differs between machines. */
    if (name[0] < 'A' || name[0] > 'Z' || name[strspn(name, LETTERS DIGITS "/_+-")] != '\0' ||
        !TEXT_COPY(zone.name, name)) {
        return "is no name of a time zone: write one such as America/New_York";
    }
    (void)snprintf(path, sizeof path, TIME_ZONE_DIRECTORY "/%s", zone.name);
    if (file_read(path, FILE_MAX_BYTES, &bytes, &size_bytes, &error) != ERROR_OK) {
        return "is not in " TIME_ZONE_DIRECTORY ": write a name such as America/New_York, or "
               "install the package tzdata";
    }
    const char *rule = find_rule(bytes, size_bytes);
    bool is_known = rule != NULL && time_zone_parse_rule(rule, &zone);
    file_forget(bytes, size_bytes);
    if (!is_known) {
        return "has no yearly rule that Noctua can follow: name a zone with the same time, or UTC";
    }
    *ret = zone;
    return NULL;
}
