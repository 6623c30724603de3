/* What is kept of one program: DATA/programs/ID with '~' for '/', a JSON object. Locked by its
 * runner as long as that lives. */
#ifndef PROGRAM_RECORD_H
#define PROGRAM_RECORD_H

#include <limits.h>
#include <sys/types.h>

#include "program/program.h"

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

#endif
