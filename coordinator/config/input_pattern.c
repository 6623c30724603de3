#include "config/input_pattern.h"

#include <assert.h>
#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "core/limits.h"

#define COUNTS_MAX 255 /* limits the sum of all {N}, because regcomp makes N copies */

/* Returns the `]` that ends the bracket expression at `at`, or NULL if there is none. */
static const char *end_of_brackets(const char *at) {
    at += at[1] == '^' ? 2 : 1;
    for (at += *at == ']'; *at != ']'; at++) {
        if (*at == '[' && at[1] != '\0' && strchr(":.=", at[1]) != NULL) {
            at = strstr(at + 2, (const char[]){at[1], ']', '\0'});
            at = at == NULL ? NULL : at + 1;
        }
        if (at == NULL || *at == '\0') {
            return NULL;
        }
    }
    return at;
}

/* Returns the `}` that ends a count such as {1,8}, or NULL if no count begins at `at`. Adds the
 * count's highest number to *sum. */
static const char *end_of_count(const char *at, unsigned long *sum) {
    size_t length = strspn(at + 1, "0123456789,");
    const char *comma = memchr(at, ',', length + 1);
    unsigned long low = strtoul(at + 1, NULL, 10);
    unsigned long high = comma == NULL ? 0 : strtoul(comma + 1, NULL, 10);
    high = high > low ? high : low;
    *sum += high > COUNTS_MAX ? COUNTS_MAX + 1 : high;
    return at[length + 1] == '}' ? at + length + 1 : NULL;
}

struct scan {
    const char *at;
    unsigned long counts;
    bool in_group;
    enum { AFTER_OTHER, AFTER_GROUP, AFTER_REPETITION } after;
};

/* Moves scan->at to the last character of the element that begins there. */
static const char *element_mistake(struct scan *scan) {
    char first = *scan->at;
    bool repeats = strchr("*+?{", first) != NULL;
    if (repeats &&
        (scan->after == AFTER_REPETITION || (scan->after == AFTER_GROUP && first == '{'))) {
        return "repeats a repetition, or counts a group: only ?, * or + may follow a group";
    }
    scan->after = repeats ? AFTER_REPETITION : first == ')' ? AFTER_GROUP : AFTER_OTHER;
    switch (first) {
    case '\\':
        scan->at++;
        return *scan->at != '\0' && strchr("\\^$.[]|()*+?{}-/", *scan->at) != NULL
                   ? NULL
                   : "has an unknown escape: write [0-9] for \\d, [A-Za-z0-9_] for \\w";
    case '[':
        scan->at = end_of_brackets(scan->at);
        return scan->at == NULL ? "has a [ without its ]" : NULL;
    case '{':
        scan->at = end_of_count(scan->at, &scan->counts);
        return scan->at == NULL            ? "has a { that is no count such as {8} or {1,8}"
               : scan->counts > COUNTS_MAX ? "has counts of more than 255 together"
                                           : NULL;
    case '(':
    case ')':
        scan->in_group = !scan->in_group;
        return scan->in_group == (first == '(') ? NULL
               : first == '('                   ? "has a group in a group"
                                                : "has a ) too many";
    case '^':
    case '$':
        return "has ^ or $ inside: leave it out, the whole value must match anyway";
    default:
        return NULL;
    }
}

/* Returns what is wrong with the pattern, or NULL. After NULL, the caller frees *ret with
 * regfree. */
static const char *compile(const char *pattern, regex_t *ret) {
    char bare[RUN_INPUT_SIZE];
    if (!TEXT_COPY(bare, pattern + (pattern[0] == '^'))) {
        return "is too long";
    }
    for (struct scan scan = {.at = bare}; *scan.at != '\0'; scan.at++) {
        if (text_equal(scan.at, "$")) {
            bare[scan.at - bare] = '\0';
            break;
        }
        const char *mistake = element_mistake(&scan);
        if (mistake != NULL) {
            return mistake;
        }
    }
    return regcomp(ret, bare, REG_EXTENDED) == 0 ? NULL : "is no extended regular expression";
}

const char *input_pattern_mistake(const char *pattern) {
    regex_t compiled;
    const char *mistake = compile(pattern, &compiled);
    if (mistake == NULL) {
        regfree(&compiled);
    }
    return mistake;
}

/* Judges the characters between `open` and `close`, which are a pair of brackets. */
static const char *doubt_brackets(const char *open, const char *close) {
    if (open[1] == ':' && close[-1] == ':' && close - open > 3) {
        return "takes only the letters of that name: a class needs two brackets, as in [[:digit:]]";
    }
    for (const char *at = open + 1; at < close; at++) {
        if (at[0] == '\\' && at[1] == '\\') {
            at++; /* a backslash is meant */
        } else if (at[0] == '\\') {
            return "has a backslash between brackets, where it is no escape but a character: "
                   "write 0-9 for \\d, A-Za-z0-9_ for \\w, [:space:] for \\s, a plain . for \\., "
                   "and - as the last character";
        } else if (text_starts_with(at, "A-z")) {
            return "has the range A-z, which includes [ \\ ] ^ _ and `: write A-Za-z";
        } else if (at[0] == '|' && isalnum((unsigned char)at[-1]) &&
                   isalnum((unsigned char)at[1])) {
            return "has | between brackets, which take one character, and | itself too: write "
                   "(one|other) for a choice of words, and leave | out between characters";
        } else if (at[0] == '-' && isdigit((unsigned char)at[-1]) &&
                   strspn(at + 1, "0123456789") > 1 && at[3] != '-') {
            return "has a range of numbers between brackets, which take one character: write "
                   "[0-9]{1,2} or the like";
        }
    }
    return NULL;
}

const char *input_pattern_doubt(const char *pattern) {
    size_t length = strlen(pattern);
    if (length > 2 && pattern[0] == '/' && pattern[length - 1] == '/' &&
        strchr("[(", pattern[1]) != NULL) {
        return "stands between slashes, which the value must then have too: delete them";
    }
    const char *doubt = NULL;
    for (const char *at = pattern; doubt == NULL && *at != '\0'; at++) {
        if (*at == '\\') {
            at++;
        } else if (*at == '[') {
            const char *open = at;
            at = end_of_brackets(open);
            assert(at != NULL); /* an open bracket is a mistake */
            doubt = doubt_brackets(open, at);
        } else if (strchr("-_/", *at) != NULL && at[1] == '*') {
            doubt = "has a * that only repeats the character before it: write .* for any text";
        }
    }
    return doubt;
}

/* POSIX returns the longest of the leftmost matches. So if the whole value matches, the whole value
 * is the match that regexec returns. */
bool input_pattern_matches(const char *pattern, const char *value) {
    regex_t compiled;
    regmatch_t match;
    if (compile(pattern, &compiled) != NULL) {
        return false;
    }
    bool matches = regexec(&compiled, value, 1, &match, 0) == 0 && match.rm_so == 0 &&
                   (size_t)match.rm_eo == strlen(value);
    regfree(&compiled);
    return matches;
}
