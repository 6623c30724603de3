/* Scans a PromQL query for its ranges (see config/query_window.h). */
#include "config/query_window.h"

#include <string.h>

#include "value/table.h"

#define BLANKS " \t\r\n"

/* How a PromQL function's range argument, such as [5m], affects how long a bad sample matters. */
enum range_use {
    RANGE_PROLONGS, /* one bad sample counts for the whole range, as in rate() */
    RANGE_IGNORED,  /* only the newest samples count, as in irate() */
    RANGE_SHORTENS, /* the check fails only if all samples of the range are bad */
};

struct scan {
    const struct check_source *source;
    const char *at;
    /* True once the scan has passed a minus sign or a division in the query. From then on, a higher
     * value of a subexpression may lower the query's result, so it is unknown whether a range's
     * minimum or its maximum is the healthiest sample. */
    bool may_be_inverted;
};

static enum range_use use_of_function(const struct scan *scan, const char *word, size_t length) {
    if (value_is_word(word, length, "irate") || value_is_word(word, length, "idelta") ||
        value_is_word(word, length, "last_over_time") ||
        value_is_word(word, length, "absent_over_time") ||
        value_is_word(word, length, "present_over_time")) {
        return RANGE_IGNORED;
    }
    /* If the check only has an upper limit, min_over_time picks the healthiest sample of the range.
     * If the check only has a lower limit, max_over_time does. */
    bool takes_best =
        (value_is_word(word, length, "min_over_time") && scan->source->below[0] == '\0') ||
        (value_is_word(word, length, "max_over_time") && scan->source->above[0] == '\0');
    return takes_best && !scan->may_be_inverted ? RANGE_SHORTENS : RANGE_PROLONGS;
}

static uint64_t limited(uint64_t ms) {
    return ms < TIME_MAX_MS ? ms : TIME_MAX_MS;
}

/* Reads a duration such as "1h30m". A number without a unit means seconds. */
static uint64_t read_duration_ms(const char *at) {
    static const struct {
        const char *name;
        uint64_t ms;
    } units[] = {{"ms", 1},       {"s", 1000},      {"m", 60000},       {"h", 3600000},
                 {"d", 86400000}, {"w", 604800000}, {"y", 31536000000}, {"", 1000}};
    uint64_t sum_ms = 0;
    while (strspn(at, DIGITS) > 0) {
        uint64_t count = 0;
        size_t unit = 0;
        for (; *at >= '0' && *at <= '9'; at++) {
            count = limited(count * 10 + (uint64_t)(*at - '0'));
        }
        while (!text_starts_with(at, units[unit].name)) {
            unit++;
        }
        at += strlen(units[unit].name);
        uint64_t ms = count > TIME_MAX_MS / units[unit].ms ? TIME_MAX_MS : count * units[unit].ms;
        sum_ms = limited(sum_ms + ms);
    }
    return sum_ms;
}

/* Skips a string literal. `at` points just after the opening quote. Returns the position after the
 * closing quote, or the end of the text if there is none. */
static const char *skip_string(const char *at, char quote) {
    for (; *at != '\0' && *at != quote; at++) {
        at += *at == '\\' && quote != '`' && at[1] != '\0';
    }
    return at + (*at == quote);
}

/* Scans a function's arguments up to the closing parenthesis, and returns how long a bad sample
 * affects the function's result, in milliseconds. The recursion is bounded by the maximum length of
 * a query. */
static uint64_t scan_arguments(struct scan *scan, enum range_use use) {
    enum range_use next_use = RANGE_PROLONGS;
    uint64_t inner_ms = 0;
    uint64_t range_ms = 0;
    while (*scan->at != '\0') {
        size_t length = strspn(scan->at, LETTERS DIGITS "_:");
        if (length > 0) {
            next_use = use_of_function(scan, scan->at, length);
            scan->at += length;
            continue;
        }
        char sign = *scan->at++;
        if (sign == ')') {
            break;
        }
        if (sign == '(') {
            uint64_t ms = scan_arguments(scan, next_use);
            inner_ms = ms > inner_ms ? ms : inner_ms;
            next_use = RANGE_PROLONGS;
        } else if (sign == '[') {
            range_ms = read_duration_ms(scan->at + strspn(scan->at, BLANKS));
        } else if (sign == '#') {
            scan->at += strcspn(scan->at, "\n");
        } else if (sign == '"' || sign == '\'' || sign == '`') {
            scan->at = skip_string(scan->at, sign);
        } else if (sign == '-' || sign == '/') {
            scan->may_be_inverted = true;
        }
    }
    if (use == RANGE_SHORTENS) {
        return inner_ms > range_ms ? inner_ms - range_ms : 0;
    }
    return use == RANGE_IGNORED ? inner_ms : limited(inner_ms + range_ms);
}

uint64_t query_window_ms(const struct check_source *source) {
    return scan_arguments(&(struct scan){source, source->query, false}, RANGE_PROLONGS);
}
