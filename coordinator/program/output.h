/* What a program prints, in the file DATA/output/ID. Of more than PROGRAM_WHOLE_OUTPUT_BYTES, the
 * file has the beginning and the end. The runner holds the file locked while it writes. */
#ifndef PROGRAM_OUTPUT_H
#define PROGRAM_OUTPUT_H

#include "program/program.h"

enum { OUTPUT_HALF_BYTES = PROGRAM_WHOLE_OUTPUT_BYTES / 2 };

struct output {
    uint64_t total_bytes; /* ever printed */
    size_t saved_bytes;   /* at the beginning of `bytes`: the file has these for good */
    size_t size_bytes;
    int fd;                            /* -1: there is no room for a file */
    char bytes[3 * OUTPUT_HALF_BYTES]; /* the first half, and behind it the latest output */
};

/* Makes the file, and removes the oldest others to stay within PROGRAM_ALL_OUTPUT_BYTES. */
void output_open(struct output *output, const char *data, const char *id);
/* count: at most OUTPUT_HALF_BYTES. */
void output_add(struct output *output, const char *bytes, size_t count);
/* Writes the file. A failure costs the output, never the program. */
void output_save(struct output *output);
/* The end of the output, as program_report has it. */
void output_tail(const struct output *output, char text[PROGRAM_OUTPUT_SIZE]);

#endif
