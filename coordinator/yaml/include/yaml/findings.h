/* What is wrong with a text that a person wrote, and where: a bounded list, in the order found. */
#ifndef YAML_FINDINGS_H
#define YAML_FINDINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

#define FINDING_MAX 64
#define FINDING_MESSAGE_SIZE 320
#define FINDING_FILE_SIZE 128

enum finding_severity { FINDING_ERROR, FINDING_WARNING };

struct finding {
    enum finding_severity severity;
    uint32_t line, column; /* from 1; 0: the file as a whole */
    uint32_t first_line;   /* where the same stands already; 0: nothing of the kind */
    char message[FINDING_MESSAGE_SIZE];
};

struct spec_findings {
    char file[FINDING_FILE_SIZE];
    struct finding items[FINDING_MAX];
    uint32_t count;
    uint32_t left_out; /* more were found than fit */
    uint32_t error_count, warning_count;
};

void findings_init(struct spec_findings *findings, const char *file_name);

/* The same message at the same place is kept once. */
void findings_add(struct spec_findings *findings, enum finding_severity severity, uint32_t line,
                  uint32_t column, const char *format, ...) __attribute__((format(printf, 5, 6)));

/* An error: the same stands in `first_line` already, which is said behind the message. */
void findings_add_repeated(struct spec_findings *findings, uint32_t line, uint32_t column,
                           uint32_t first_line, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* A finding of the file as a whole, and ERROR_NO_MEMORY. */
enum error_code findings_add_no_memory(struct spec_findings *findings);

/* By line and column; ties as they were found. */
void findings_sort(struct spec_findings *findings);

/* The message with where the same stands first. Returns `text`. */
#define FINDING_TEXT_SIZE (FINDING_MESSAGE_SIZE + 32)
char *finding_text(const struct finding *finding, char text[FINDING_TEXT_SIZE]);

/* "file:line:column: error: message", one a line, then what was left out. */
void findings_format(const struct spec_findings *findings, struct buffer *out);

#endif
