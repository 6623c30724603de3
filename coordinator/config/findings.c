/* Collects, sorts and prints findings (see config/findings.h). */
#include "config/findings.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

void findings_init(struct spec_findings *findings, const char *file_name) {
    memset(findings, 0, sizeof *findings);
    (void)snprintf(findings->file, sizeof findings->file, "%s", file_name);
    (void)text_clean(findings->file);
}

static void add(struct spec_findings *findings, struct finding *finding, const char *format,
                va_list arguments) {
    (void)vsnprintf(finding->message, sizeof finding->message, format, arguments);
    /* Quoted text may have been cut within a character, and JSON needs valid UTF-8. */
    (void)text_clean(finding->message);
    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *old = &findings->items[i];
        if (old->line == finding->line && old->column == finding->column &&
            old->severity == finding->severity && text_equal(old->message, finding->message)) {
            return;
        }
    }
    /* A finding is counted even if it doesn't fit into the list, so that a file with errors never
     * passes as valid. */
    *(finding->severity == FINDING_ERROR ? &findings->error_count : &findings->warning_count) += 1;
    if (findings->count < FINDING_MAX) {
        findings->items[findings->count++] = *finding;
        return;
    }
    findings->left_out++;
    for (uint32_t i = FINDING_MAX; i-- > 0 && finding->severity == FINDING_ERROR;) {
        if (findings->items[i].severity == FINDING_WARNING) {
            findings->items[i] = *finding; /* in a full list, an error replaces a warning */
            return;
        }
    }
}

void findings_add(struct spec_findings *findings, enum finding_severity severity, uint32_t line,
                  uint32_t column, const char *format, ...) {
    struct finding finding = {.severity = severity, .line = line, .column = column};
    va_list arguments;
    va_start(arguments, format);
    add(findings, &finding, format, arguments);
    va_end(arguments);
}

void findings_add_repeated(struct spec_findings *findings, uint32_t line, uint32_t column,
                           uint32_t first_line, const char *format, ...) {
    struct finding finding = {FINDING_ERROR, line, column, first_line, ""};
    va_list arguments;
    va_start(arguments, format);
    add(findings, &finding, format, arguments);
    va_end(arguments);
}

enum error_code findings_add_no_memory(struct spec_findings *findings) {
    findings_add(findings, FINDING_ERROR, 0, 0, "out of memory: the text was not checked");
    return ERROR_NO_MEMORY;
}

static bool stands_after(const struct finding *a, const struct finding *b) {
    return a->line > b->line || (a->line == b->line && a->column > b->column);
}

void findings_sort(struct spec_findings *findings) {
    /* An insertion sort keeps the order of ties, and is fast enough for FINDING_MAX items. */
    for (uint32_t i = 1; i < findings->count; i++) {
        struct finding held = findings->items[i];
        uint32_t j = i;
        for (; j > 0 && stands_after(&findings->items[j - 1], &held); j--) {
            findings->items[j] = findings->items[j - 1];
        }
        findings->items[j] = held;
    }
}

char *finding_text(const struct finding *finding, char text[FINDING_TEXT_SIZE]) {
    (void)text_copy(text, FINDING_TEXT_SIZE, finding->message);
    if (finding->first_line != 0) {
        (void)text_append(text, FINDING_TEXT_SIZE, ": first in line %" PRIu32, finding->first_line);
    }
    return text;
}

void findings_format(const struct spec_findings *findings, struct buffer *out) {
    char text[FINDING_TEXT_SIZE];
    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->items[i];
        buffer_append_text(out, findings->file);
        if (finding->line > 0) {
            buffer_append_format(out, ":%" PRIu32 ":%" PRIu32, finding->line, finding->column);
        }
        buffer_append_format(out, ": %s: %s\n",
                             finding->severity == FINDING_ERROR ? "error" : "warning",
                             finding_text(finding, text));
    }
    if (findings->left_out > 0) {
        buffer_append_format(out, "%s: ... and %" PRIu32 " more\n", findings->file,
                             findings->left_out);
    }
}
