/* Implements the list of warnings about a service's DNS names, and the comparisons of DNS names and
 * record values that the producers of these warnings share (see config/name_findings.h). */
#include "config/name_findings.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

void name_findings_add(struct name_findings *findings, enum name_problem problem,
                       const char *format, ...) {
    struct name_finding finding = {.problem = problem};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(finding.words, sizeof finding.words, format, arguments);
    va_end(arguments);
    (void)text_make_line(text_clean(finding.words));
    for (uint32_t i = 0; i < findings->count; i++) {
        if (text_equal(findings->items[i].words, finding.words)) {
            return;
        }
    }
    if (findings->count < NAME_FINDING_MAX) {
        findings->items[findings->count++] = finding;
    } else {
        findings->left_out++;
    }
}

void name_findings_merge(struct name_findings *findings, const struct name_findings *from) {
    if (from == NULL) {
        return;
    }
    for (uint32_t i = 0; i < from->count; i++) {
        name_findings_add(findings, from->items[i].problem, "%s", from->items[i].words);
    }
    findings->left_out += from->left_out;
}

bool name_is_within(const char *name, const char *domain) {
    size_t length = strlen(name), tail = strlen(domain);
    return tail > 0 && length >= tail && text_equal(name + length - tail, domain) &&
           (length == tail || name[length - tail - 1] == '.');
}

/* Copies the line at *at to `value` in canonical form, and advances *at to the next line. The
 * canonical form has no prefix "dualstack.", and spells an IPv6 address as inet_ntop does. */
static void take_value(const char **at, char value[RECORD_VALUE_SIZE]) {
    static const char prefix[] = "dualstack.";
    struct in6_addr address;
    *at += text_starts_with(*at, prefix) ? strlen(prefix) : 0;
    size_t length = strcspn(*at, "\n");
    (void)snprintf(value, RECORD_VALUE_SIZE, "%.*s", (int)length, *at);
    *at += length + ((*at)[length] == '\n');
    if (inet_pton(AF_INET6, value, &address) == 1) {
        (void)inet_ntop(AF_INET6, &address, value, RECORD_VALUE_SIZE);
    }
}

static bool has_all_values(const char *whole, const char *part) {
    char wanted[RECORD_VALUE_SIZE], value[RECORD_VALUE_SIZE];
    bool has = true;
    while (has && *part != '\0') {
        take_value(&part, wanted);
        has = false;
        for (const char *at = whole; !has && *at != '\0';) {
            take_value(&at, value);
            has = text_equal(value, wanted);
        }
    }
    return has;
}

bool name_values_are_same(const char *a, const char *b) {
    return has_all_values(a, b) && has_all_values(b, a);
}
