/* A finding is an error or a warning about a text that a person wrote, with its line and column.
 * Findings are collected in a bounded list, in the order in which they were found. */
#ifndef CONFIG_FINDINGS_H
#define CONFIG_FINDINGS_H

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
    uint32_t first_line;   /* of a duplicate, the line of the first occurrence; otherwise 0 */
    char message[FINDING_MESSAGE_SIZE];
};

struct spec_findings {
    char file[FINDING_FILE_SIZE];
    struct finding items[FINDING_MAX];
    uint32_t count;
    uint32_t left_out; /* how many findings didn't fit into `items` */
    uint32_t error_count, warning_count;
    /* The text's key with the highest feature level, as in "`errors` of a check". The level is 0 if
     * the last release knows every key. */
    char newest_key[FINDING_MESSAGE_SIZE];
    uint32_t newest_key_level;
};

void findings_init(struct spec_findings *findings, const char *file_name);

/* Adds a finding, unless the list already has the same message at the same line and column. */
void findings_add(struct spec_findings *findings, enum finding_severity severity, uint32_t line,
                  uint32_t column, const char *format, ...) __attribute__((format(printf, 5, 6)));

/* Adds an error about a duplicate. `first_line` is the line of the first occurrence, and is printed
 * after the message. */
void findings_add_repeated(struct spec_findings *findings, uint32_t line, uint32_t column,
                           uint32_t first_line, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Adds the error "out of memory" for the file as a whole, and returns ERROR_NO_MEMORY. */
enum error_code findings_add_no_memory(struct spec_findings *findings);

/* Sorts by line and column. Findings at the same position keep their order. */
void findings_sort(struct spec_findings *findings);

/* Writes the finding's message, and for a duplicate also the line of the first occurrence. Returns
 * `text`. */
#define FINDING_TEXT_SIZE (FINDING_MESSAGE_SIZE + 32)
char *finding_text(const struct finding *finding, char text[FINDING_TEXT_SIZE]);

/* Appends a line "file:line:column: error: message" for each finding, and then says how many
 * findings didn't fit into the list. */
void findings_format(const struct spec_findings *findings, struct buffer *out);

#endif
