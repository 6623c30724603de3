/* Describes a program's result for people. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "program/program.h"

static const char *describe_no_start(int32_t why) {
    switch (why) {
    case ENOEXEC:
        return "its first line must name an interpreter, as in #!/bin/sh";
    case ENOENT:
        return "the interpreter in its first line doesn't exist (a file with Windows line ends?)";
    default:
        return strerror(why);
    }
}

char *program_describe(const struct program_report *report, char text[PROGRAM_WORDS_SIZE]) {
    static const char *const states[] = {
        [PROGRAM_NONE] = "never started here",
        [PROGRAM_RUNNING] = "running",
        [PROGRAM_UNKNOWN] = "nobody knows how it ended: its node or its runner went down meanwhile",
    };
    static const char *const ends[PROGRAM_END_COUNT] = {
        [PROGRAM_TIMED_OUT] = "took too long and was ended",
        [PROGRAM_STOPPED] = "was stopped",
        [PROGRAM_INTERRUPTED] =
            "was ended with its node's container, and nobody knows how far it came",
    };
    if (report->state != PROGRAM_ENDED) {
        (void)snprintf(text, PROGRAM_WORDS_SIZE, "%s", states[report->state]);
    } else if (ends[report->end] != NULL) {
        (void)snprintf(text, PROGRAM_WORDS_SIZE, "%s", ends[report->end]);
    } else if (report->end == PROGRAM_EXITED) {
        (void)snprintf(text, PROGRAM_WORDS_SIZE, "ended with status %" PRId32, report->number);
    } else if (report->end == PROGRAM_KILLED) {
        (void)snprintf(text, PROGRAM_WORDS_SIZE, "ended by signal %" PRId32 " (%s)", report->number,
                       strsignal(report->number));
    } else {
        (void)snprintf(text, PROGRAM_WORDS_SIZE, "could not be started: %s",
                       describe_no_start(report->number));
    }
    return text;
}

bool program_succeeded(const struct program_report *report) {
    return report->state == PROGRAM_ENDED && report->end == PROGRAM_EXITED && report->number == 0;
}

char *program_last_line(const struct program_report *report, char *line, size_t line_size) {
    const char *output = report->output;
    size_t end = strlen(output);
    while (end > 0 && strchr(" \t\n", output[end - 1]) != NULL) {
        end--;
    }
    size_t begin = end;
    while (begin > 0 && output[begin - 1] != '\n') {
        begin--;
    }
    (void)snprintf(line, line_size, "%.*s", (int)(end - begin), output + begin);
    return text_clean(line);
}
