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

/* As program_check, but doesn't read the file. */
enum error_code command_read(const char *programs, const char *text, struct command *ret,
                             struct error *error);

/* content.c: returns ERROR_UNSUPPORTED if the file's head shows that it wouldn't start. */
enum error_code content_check(const char *path, struct error *error);
bool path_is_on_noexec_mount(const char *path);

/* dead_regions.c: the value of NOCTUA_DEAD_REGIONS_FILE. Returns false if it can't be found. */
bool dead_regions_path(char path[PATH_MAX], const char *data, const char *service);

/* head.c: what the first bytes of a program say that it needs. Each text may be empty. */
#define PROGRAM_HEAD_BYTES 4096
#define PROGRAM_HEAD_TEXT_SIZE 256
#define PROGRAM_DEFAULT_PATH "/bin:/usr/bin" /* where env searches if there is no PATH */

struct program_head {
    char loader[PROGRAM_HEAD_TEXT_SIZE];      /* of a compiled program */
    char interpreter[PROGRAM_HEAD_TEXT_SIZE]; /* of a script */
    char env_command[PROGRAM_HEAD_TEXT_SIZE]; /* what the interpreter starts, if it is env */
    char search_path[PROGRAM_HEAD_TEXT_SIZE]; /* the PATH that the first line gives to env */
};

/* Returns the processor that a compiled program is for, as ELF numbers it, or 0. */
uint16_t head_machine(const char *bytes, size_t size_bytes);
/* Returns NULL, or why the program can't start on any machine with that processor. */
const char *head_read(const char *bytes, size_t size_bytes, uint16_t own_machine,
                      struct program_head *ret);

/* processes.c: sends a signal to each process that `is_meant` selects. Returns whether there was
 * one. */
bool processes_signal(bool (*is_meant)(pid_t pid, pid_t relative), pid_t relative,
                      int signal_number);
/* The same for a program and all that it has started, apart from the caller. They are found by
 * session and not by process group, because programs such as timeout(1) make a group of their own.
 * No stranger can be in the session until its leader has been waited for. */
bool processes_signal_session(pid_t session, int signal_number);
/* If memory runs out, the kernel must end this process, and its later children, before the node. */
void processes_offer_to_oom_killer(pid_t pid);
/* Returns whether the process or one of its first descendants is runnable. */
bool processes_want_processor(pid_t pid);

/* runner.c: program_start passes the record to the runner as descriptor 3, with the arguments
 * below. The runner's environment is the one that the program gets. */
#define RUNNER_NAME "noctua-program" /* its argv[0], by which the executable knows what to be */
#define RUNNER_RECORD_FD 3
#define RUNNER_INTERRUPT_SIGNAL SIGUSR1 /* like SIGTERM, but recorded as INTERRUPTED */

/* The indexes of the runner's arguments. RUNNER_PROGRAM is the program's path, and the program's
 * own arguments follow. */
enum { RUNNER_ID = 1, RUNNER_DATA, RUNNER_TIMEOUT_MS, RUNNER_PROGRAM };

/* start.c: starts a process in a session of its own, with the request's environment. `fds` become
 * its descriptors 0 to 3. Where one is -1, a standard stream is /dev/null, and descriptor 3 is
 * closed. posix_spawn copies no memory, and returns once the other executable has begun. Returns 0
 * or errno. */
#define SPAWN_FD_COUNT (RUNNER_RECORD_FD + 1)
int program_spawn(const struct program_request *request, const char *path, char *const *arguments,
                  const int fds[SPAWN_FD_COUNT], pid_t *ret_pid);

/* record.c: what is kept of one program, as a JSON object in DATA/programs/ID, with '~' for '/'.
 * The runner holds the file locked for as long as it lives. */
struct record {
    pid_t runner; /* 0: not begun */
    struct program_report report;
};

/* DATA/FOLDER/ID, with '~' for '/'. */
enum error_code record_path_in(char path[PATH_MAX], const char *data, const char *folder,
                               const char *id, struct error *error);

/* Creates the record, already locked, and with enough room on the disk for any later content.
 * Returns ERROR_EXISTS if the id has a record. */
enum error_code record_create(const char *data, const char *id, int *ret_fd, struct error *error);
/* Removes the record after a start that failed before the program began. */
void record_remove(const char *data, const char *id);

/* Opens the record for reading. *ret_fd is -1 if the id has no record. */
enum error_code record_open(const char *data, const char *id, int *ret_fd, struct error *error);
/* Returns whether the file is locked, by a runner or by the process that is starting one. */
bool record_is_held(int fd);

/* Returns false if the file is empty or only partly written. */
bool record_read(int fd, struct record *ret);
bool record_write(int fd, const struct record *record);
/* Syncs the record and the folders that contain it. */
bool record_sync(int fd, const char *data);

/* Removes records that are over 7 days old, if 1,000 newer ones exist. */
void record_clean(const char *data);

/* output.c: what a program prints, in the file DATA/output/ID. If that is more than
 * PROGRAM_WHOLE_OUTPUT_BYTES, the file has the beginning and the end. The runner holds the file
 * locked while it writes. */
enum { OUTPUT_HALF_BYTES = PROGRAM_WHOLE_OUTPUT_BYTES / 2 };

struct output {
    uint64_t total_bytes; /* ever printed */
    size_t saved_bytes;   /* so many leading bytes are in the file, and won't change */
    size_t size_bytes;
    int fd;                            /* -1: there is no room for a file */
    char bytes[3 * OUTPUT_HALF_BYTES]; /* the first half, and behind it the latest output */
};

/* Makes the file, and removes the oldest others to stay within PROGRAM_ALL_OUTPUT_BYTES. */
void output_open(struct output *output, const char *data, const char *id);
/* count: at most OUTPUT_HALF_BYTES. */
void output_add(struct output *output, const char *bytes, size_t count);
/* Writes the file. If that fails, output is lost, but the program goes on. */
void output_save(struct output *output);
/* The end of the output, as program_report has it. */
void output_tail(const struct output *output, char text[PROGRAM_OUTPUT_SIZE]);

/* Like program_look, but any thread may call it, because it leaves the list of runners alone. */
enum error_code program_read_report(const char *data, const char *id, struct program_report *ret,
                                    struct error *error);

#endif
