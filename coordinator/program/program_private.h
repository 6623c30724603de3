/* What the files of this module share. The daemon (start.c) checks a command, creates a record and
 * starts a runner. The runner (runner.c) is a process of its own: it runs the program, and keeps
 * the record and the output on disk. */
#ifndef PROGRAM_PRIVATE_H
#define PROGRAM_PRIVATE_H

#include <limits.h>
#include <sys/types.h>

#include "program/program.h"

/* command.c: a command as a person wrote it, and the program that it names on this node. */
struct command {
    char text[PROGRAM_COMMAND_SIZE];
    char *words[PROGRAM_WORD_MAX + 1]; /* into text; NULL behind the last */
    char path[PATH_MAX];
};

/* As program_check. */
enum error_code command_read(const char *programs, const char *text, struct command *ret,
                             struct error *error);

/* runner.c: program_start passes the record to the runner as descriptor 3, with the arguments
 * below. The runner's environment is the one that the program gets. */
#define RUNNER_NAME "noctua-program" /* its argv[0], by which the executable knows what to be */
#define RUNNER_RECORD_FD 3
#define RUNNER_INTERRUPT_SIGNAL SIGUSR1 /* as SIGTERM, but the container ends */

/* The program's path, then its arguments. */
enum { RUNNER_ID = 1, RUNNER_DATA, RUNNER_TIMEOUT_MS, RUNNER_PROGRAM };

/* record.c: what is kept of one program, as a JSON object in DATA/programs/ID, with '~' for '/'.
 * The runner holds the file locked for as long as it lives. */
struct record {
    pid_t runner; /* 0: not begun */
    struct program_report report;
};

/* DATA/FOLDER/ID, with '~' for '/'. */
enum error_code record_path_in(char path[PATH_MAX], const char *data, const char *folder,
                               const char *id, struct error *error);

/* Makes it, already locked, with room on the disk for every later content. ERROR_EXISTS. */
enum error_code record_create(const char *data, const char *id, int *ret_fd, struct error *error);
/* For a start that failed: nothing was begun. */
void record_remove(const char *data, const char *id);

/* ret_fd is -1 when there is none. */
enum error_code record_open(const char *data, const char *id, int *ret_fd, struct error *error);
/* By a runner, or by whoever starts one. */
bool record_is_held(int fd);

/* False: there is nothing to be read, or half of it. */
bool record_read(int fd, struct record *ret);
bool record_write(int fd, const struct record *record);
/* To the disk, with the folders that it is in. */
bool record_sync(int fd, const char *data);

/* Removes records that are over 7 days old, if 1,000 newer ones exist. */
void record_clean(const char *data);

/* output.c: what a program prints, in the file DATA/output/ID. If that is more than
 * PROGRAM_WHOLE_OUTPUT_BYTES, the file has the beginning and the end. The runner holds the file
 * locked while it writes. */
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
