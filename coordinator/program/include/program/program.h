/* Programs that a runbook runs on this node (`run: backup.sh production`): each id is started once,
 * and whoever asks later learns what became of it.
 *
 * A program isn't a child of this process but of a runner: the same executable in a session of its
 * own (program_run). It outlives this process, ends the program at its timeout, and leaves the
 * result in the data directory, in a file that it holds locked (flock) as long as it lives. The
 * kernel lets go of that lock when the runner is gone. So no crash, no reboot and no pid that is
 * used again can make a program that is gone look as if it ran, or the other way round.
 *
 * Every call that names the data directory may wait for its disk. Only one thread at a time may
 * call program_start or program_look. */
#ifndef PROGRAM_PROGRAM_H
#define PROGRAM_PROGRAM_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

#define PROGRAM_COMMAND_SIZE 1024 /* with its NUL */
#define PROGRAM_WORD_MAX 64
#define PROGRAM_RUNNING_MAX 128                     /* programs of one daemon at a time */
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
    const char *move_kind;           /* NOCTUA_MOVE_KIND: a word, or "" */
    uint64_t epoch;                  /* NOCTUA_EPOCH */
    uint32_t timeout_ms;             /* at least 1 */
    bool uses_proxy;                 /* the program inherits this process's proxy settings */
    /* The variables that hold secrets, each between spaces: " A B ". The program doesn't inherit
     * them, even if they belong to the AWS role or the proxy. May be NULL. */
    const char *secret_variables;
    /* For a move's `before_switch`: NOCTUA_USERS_REGION. If it is NULL, neither that variable nor
     * NOCTUA_DEAD_REGIONS_FILE is set. */
    const char *users_region;
    /* For a query: NOCTUA_KEYS and NOCTUA_CONFIRM_MS. If `keys` is NULL, neither is set. */
    const char *keys;
    uint64_t confirm_ms;
};

/* Checks whether this node could start the command, and changes nothing. ERROR_INVALID: the command
 * is malformed, or its first word is not a plain file name. ERROR_NOT_FOUND: there is no such
 * program here. ERROR_REFUSED: the program is not executable, or others than root and this
 * process's user can write the program or a directory above it. ERROR_UNSUPPORTED: the first bytes
 * of the file show that it wouldn't start, for example because its interpreter is missing. The
 * message may quote the file, so clean it before it is shown. */
enum error_code program_check(const char *programs, const char *command, struct error *error);

/* Starts the program. Returns ERROR_EXISTS if this id was ever started on this node; program_look
 * then tells more. After any other error nothing was started, and nothing is left of the attempt.
 * The errors are those of program_check, ERROR_IO (a full disk, for example), ERROR_UNAVAILABLE (no
 * process can be created) and ERROR_LIMIT (PROGRAM_RUNNING_MAX). It never returns
 * ERROR_UNSUPPORTED, but tries the start: the machine may know more formats (binfmt_misc).
 *
 * This call syncs nothing. The runner syncs the record before it
 * starts the program. So if a power cut loses the record, the program had not begun. */
enum error_code program_start(const struct program_request *request, struct error *error);

/* Replaces the file NOCTUA_DEAD_REGIONS_FILE of the service's programs. `regions` has a name on
 * each line. Programs distrust a file that is over 10 s old, so call this every second while one
 * runs. If the file can't be written, it is removed. */
void program_tell_dead_regions(const char *data, const char *service, const char *regions);

enum program_state {
    PROGRAM_NONE,    /* never started here */
    PROGRAM_RUNNING, /* or about to */
    PROGRAM_ENDED,
    PROGRAM_UNKNOWN, /* it was started, but there is no result and its runner is gone */
};

/*   end        word in the file   what `number` is */
#define PROGRAM_END_TABLE(X)                                                                       \
    X(EXITED, "exited")           /* exit status */                                                \
    X(KILLED, "killed")           /* the signal, which the runner didn't send */                   \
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
    enum program_end end;      /* `end` and `number` are valid with PROGRAM_ENDED */
    int32_t number;
    /* The end of what the program printed on both streams, as UTF-8 without control characters but
     * tab and newline. While the program runs, the text may be half a second old. With
     * PROGRAM_UNKNOWN it is what was saved last, if anything. */
    char output[PROGRAM_OUTPUT_SIZE];
};

/* Tells what has become of the program with this id, whichever process started it. Any process of
 * the node's user may ask. An error means that nothing could be learned, and never stands for one
 * of the states.
 *
 * The record of an id is kept for 7 days, and after that until 1,000 newer records exist. Commit
 * the program's end within that time: afterwards the id counts as never started. */
enum error_code program_look(const char *data, const char *id, struct program_report *ret,
                             struct error *error);

/* Returns the number of the node's first boot since which no record is missing, or UINT64_MAX if
 * that is unknown. If that boot or a later one was to start a program, and the program has no
 * record, then it never began. Call this function before the process starts any program. If the
 * folder of records is new, `boot` is stored as that number. */
uint64_t program_records_since(const char *data, uint64_t boot);

/* Appends what the program has printed, as UTF-8 without control characters but tab and newline. If
 * that is more than PROGRAM_WHOLE_OUTPUT_BYTES, the middle is left out, and a line says so. If the
 * output's file was removed to make room for newer ones, only the report's 4 KiB are left, and
 * *ret_is_tail is true. ERROR_NOT_FOUND: this node knows nothing of the id. */
enum error_code program_read_output(const char *data, const char *id, struct buffer *out,
                                    bool *ret_is_tail, struct error *error);

#define PROGRAM_WORDS_SIZE 128
/* For a person: "running", "ended with status 3", "took too long and was ended". Returns text. */
char *program_describe(const struct program_report *report, char text[PROGRAM_WORDS_SIZE]);
/* Returns whether the program ended by itself, with status 0. */
bool program_succeeded(const struct program_report *report);
/* The last line of the output that isn't blank, cut to the size. Returns line. */
char *program_last_line(const struct program_report *report, char *line, size_t line_size);

/* Asks the runner to end the program, in the same way as at its timeout. program_look tells when
 * the program is over. ERROR_NOT_FOUND: the program isn't running. */
enum error_code program_stop(const char *data, const char *id, struct error *error);

/* For a container's init, whose daemon has ended: each runner that is a child of this process ends
 * its program, and records why. */
void program_interrupt_children(void);

/* The runner. An executable that calls program_start begins its main with:
 *     if (program_is_runner(argv)) { return program_run(argc, argv); } */
bool program_is_runner(char *const *argv);
int program_run(int argc, char **argv);

#endif
