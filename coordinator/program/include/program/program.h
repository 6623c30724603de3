/* Programs that a runbook runs on this node (`run: backup.sh production`): each id is started once,
 * and whoever asks later learns what became of it.
 *
 * A program isn't a child of this process but of a runner: the same executable in a session of its
 * own (program_run). It outlives this process, ends the program at its timeout, and leaves the
 * result in the data directory, in a file that it holds locked (flock) as long as it lives. The
 * kernel lets go of that lock when the runner is gone. So no crash, no reboot and no pid that is
 * used again can make a program that is gone look as if it ran, or the other way round.
 *
 * All calls of one process come from one thread. */
#ifndef PROGRAM_PROGRAM_H
#define PROGRAM_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

#define PROGRAM_COMMAND_SIZE 1024 /* with its NUL */
#define PROGRAM_WORD_MAX 64
#define PROGRAM_RUNNING_MAX 128                     /* that one process has started */
#define PROGRAM_OUTPUT_SIZE 4097                    /* the last 4 KiB, and a NUL */
#define PROGRAM_WHOLE_OUTPUT_BYTES (1024 * 1024)    /* of one program */
#define PROGRAM_ALL_OUTPUT_BYTES (64 * 1024 * 1024) /* of all programs of a node */
#define PROGRAM_TIMEOUT_MAX_MS UINT32_C(604800000)

struct program_request {
    const char *id;       /* "service/incarnation.rN/index": under EID_SIZE, of [A-Za-z0-9-_./] */
    const char *command;  /* a program's name and its arguments, as a person wrote them */
    const char *programs; /* the directory where it must be */
    const char *data;     /* the node's data directory; results are in its folder `programs` */
    const char *service, *from, *to; /* NOCTUA_SERVICE, _FROM, _TO: names, or "" */
    uint64_t epoch;                  /* NOCTUA_EPOCH */
    uint32_t timeout_ms;             /* at least 1 */
};

/* Whether this node could start it: nothing is changed. ERROR_INVALID: no command, or more than a
 * name in front. ERROR_NOT_FOUND: no such program here. ERROR_REFUSED: not executable, or the
 * program or a directory above it can be written by others than root and this process' user. */
enum error_code program_check(const char *programs, const char *command, struct error *error);

/* Starts it, unless this id was ever started here: ERROR_EXISTS, then program_look tells more.
 * After any other error nothing was started, and nothing is left of the attempt. Besides those of
 * program_check: ERROR_IO (a full disk, for example), ERROR_UNAVAILABLE (no process to be had),
 * ERROR_LIMIT (PROGRAM_RUNNING_MAX).
 *
 * Returns within milliseconds, and doesn't wait for the disk. The runner does, before the program
 * starts: what a power cut makes forget had not begun. */
enum error_code program_start(const struct program_request *request, struct error *error);

enum program_state {
    PROGRAM_NONE,    /* never started here */
    PROGRAM_RUNNING, /* or about to */
    PROGRAM_ENDED,
    PROGRAM_UNKNOWN, /* it was to start; there is no result, and its runner is gone */
};

/*   end        word in the file   what `number` is */
#define PROGRAM_END_TABLE(X)                                                                       \
    X(EXITED, "exited")           /* exit status */                                                \
    X(KILLED, "killed")           /* signal, which wasn't ours */                                  \
    X(TIMED_OUT, "timed out")     /* 0 */                                                          \
    X(STOPPED, "stopped")         /* 0; by program_stop, or as the machine went down */            \
    X(NO_START, "no start")       /* errno: it could not be started */                             \
    X(INTERRUPTED, "interrupted") /* 0; by program_interrupt_children */

enum program_end {
#define X(name, word) PROGRAM_##name,
    PROGRAM_END_TABLE(X)
#undef X
        PROGRAM_END_COUNT
};

struct program_report {
    enum program_state state;
    uint64_t begin_ms, end_ms; /* by the wall clock; 0: not known */
    enum program_end end;      /* of PROGRAM_ENDED, as `number` */
    int32_t number;
    /* The end of what it printed, on both streams: UTF-8 without control characters but tab and
     * newline. While it runs half a second old; of PROGRAM_UNKNOWN what was saved last, if any. */
    char output[PROGRAM_OUTPUT_SIZE];
};

/* What became of it, whoever started it. Any process of the node's user may ask. An error says that
 * nothing could be learned, and never stands for one of the states.
 *
 * What is known of an id is kept for 7 days, and longer unless 1,000 newer ones exist. Commit the
 * end before that: afterwards the id counts as never started. */
enum error_code program_look(const char *data, const char *id, struct program_report *ret,
                             struct error *error);

/* The first boot of the node from which no record is missing: a program that this boot or a later
 * one was to start, and that has no record, never began. Call it before the process starts a
 * program; where the folder of records is new, `boot` becomes that number. UINT64_MAX: not known.
 */
uint64_t program_records_since(const char *data, uint64_t boot);

/* Appends what the program has printed, as UTF-8 without control characters but tab and newline. Of
 * more than PROGRAM_WHOLE_OUTPUT_BYTES, the middle is left out, and a line says so. Once the output
 * has made room for newer ones, only the report's 4 KiB are left: *ret_is_tail is true then.
 * ERROR_NOT_FOUND: this node knows nothing of the id. */
enum error_code program_read_output(const char *data, const char *id, struct buffer *out,
                                    bool *ret_is_tail, struct error *error);

#define PROGRAM_WORDS_SIZE 128
/* For a person: "running", "ended with status 3", "took too long and was ended". Returns text. */
char *program_describe(const struct program_report *report, char text[PROGRAM_WORDS_SIZE]);
/* It ended by itself, with status 0. */
bool program_succeeded(const struct program_report *report);
/* The last line of the output that isn't blank, cut to the size. Returns line. */
char *program_last_line(const struct program_report *report, char *line, size_t line_size);

/* Asks its runner to end it, as at its timeout; program_look tells when it is over.
 * ERROR_NOT_FOUND: it isn't running. */
enum error_code program_stop(const char *data, const char *id, struct error *error);

/* For a container's init, whose daemon has ended: each runner that is a child of this process ends
 * its program, and records why. */
void program_interrupt_children(void);

/* The runner. An executable that calls program_start begins its main with:
 *     if (program_is_runner(argv)) { return program_run(argc, argv); } */
bool program_is_runner(char *const *argv);
int program_run(int argc, char **argv);

#endif
