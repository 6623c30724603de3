/* Runs a program that answers a question, and collects its output (see program/query.h). */
#include "program/query.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/allocate.h"
#include "base/text.h"
#include "program_private.h"

/* A process that hangs in the kernel survives SIGKILL. With so many, no further query starts. */
#define CHILD_MAX 2048

struct stream {
    int fd;
    size_t size_bytes;
    char text[PROGRAM_QUERY_OUTPUT_BYTES + 2]; /* one byte more shows that there was too much */
};

struct program_query {
    pid_t pid;
    bool has_succeeded;
    struct stream output, errors;
};

/* Programs that were killed, and that this process has yet to wait for. */
static pid_t killed[CHILD_MAX];
static size_t killed_count, query_count;

static void reap_killed(void) {
    for (size_t i = killed_count; i-- > 0;) {
        if (waitpid(killed[i], NULL, WNOHANG) != 0) {
            killed[i] = killed[--killed_count];
        }
    }
}

/* Returns the end of the new pipe to which the program writes, or -1. */
static int open_stream(struct stream *stream) {
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC) == 0) {
        (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    }
    stream->fd = ends[0];
    return ends[1];
}

enum error_code program_query_start(const struct program_request *request, const char *argument,
                                    struct program_query **ret, struct error *error) {
    struct command command;
    char *arguments[PROGRAM_WORD_MAX + 2] = {command.path};
    enum error_code code = command_read(request->programs, request->command, &command, error);
    if (code != ERROR_OK) {
        return code;
    }
    reap_killed();
    if (killed_count + query_count >= CHILD_MAX) {
        return error_set(error, ERROR_LIMIT, "too many programs hang on this node");
    }
    size_t count = 1;
    for (; command.words[count] != NULL; count++) {
        arguments[count] = command.words[count];
    }
    arguments[count] = (char *)argument;

    struct program_query *query = allocate_zeroed(sizeof *query);
    query_count++;
    int fds[SPAWN_FD_COUNT] = {-1, open_stream(&query->output), open_stream(&query->errors), -1};
    int failure = fds[STDOUT_FILENO] < 0 || fds[STDERR_FILENO] < 0
                      ? errno
                      : program_spawn(request, command.path, arguments, fds, &query->pid);
    (void)close(fds[STDOUT_FILENO]);
    (void)close(fds[STDERR_FILENO]);
    if (failure == 0) {
        processes_offer_to_oom_killer(query->pid);
        *ret = query;
        return ERROR_OK;
    }
    program_query_destroy(query);
    /* A missing interpreter would otherwise look like a missing program. */
    code = content_check(command.path, error);
    return code != ERROR_OK ? code
                            : error_set(error, ERROR_UNAVAILABLE, "%s can't be started: %s",
                                        command.words[0], strerror(failure));
}

/* Returns false if the program has printed too much. */
static bool read_stream(struct stream *stream) {
    ssize_t got = read(stream->fd, stream->text + stream->size_bytes,
                       sizeof stream->text - 1 - stream->size_bytes);
    stream->size_bytes += got > 0 ? (size_t)got : 0;
    return stream->size_bytes <= PROGRAM_QUERY_OUTPUT_BYTES;
}

bool program_query_has_ended(struct program_query *query, const char **ret_output,
                             struct error *error) {
    /* The zombie stays, so that its process group can't become another's before it is killed. */
    siginfo_t end = {.si_pid = 0};
    (void)waitid(P_PID, (id_t)query->pid, &end, WEXITED | WNOHANG | WNOWAIT);
    if (!read_stream(&query->output) || !read_stream(&query->errors)) {
        error_fill(error, ERROR_LIMIT, "the program printed more than %d bytes",
                   PROGRAM_QUERY_OUTPUT_BYTES);
        return true;
    }
    if (end.si_pid == 0) {
        return false;
    }
    struct program_report report = {.state = PROGRAM_ENDED,
                                    .end =
                                        end.si_code == CLD_EXITED ? PROGRAM_EXITED : PROGRAM_KILLED,
                                    .number = end.si_status};
    if (program_succeeded(&report)) {
        query->has_succeeded = true;
        *ret_output = query->output.text;
        return true;
    }
    char words[PROGRAM_WORDS_SIZE], line[PROGRAM_WORDS_SIZE];
    (void)TEXT_COPY(report.output, query->errors.text);
    (void)program_last_line(&report, line, sizeof line);
    error_fill(error, ERROR_UNAVAILABLE, "the program %s%s%s", program_describe(&report, words),
               line[0] == '\0' ? "" : ": ", line);
    return true;
}

bool program_query_is_computing(const struct program_query *query) {
    return processes_want_processor(query->pid);
}

void program_query_destroy(struct program_query *query) {
    if (query == NULL) {
        return;
    }
    if (query->pid > 0) {
        (void)kill(-query->pid, SIGKILL);
        if (!query->has_succeeded) { /* the search is too slow for every reading */
            (void)processes_signal_session(query->pid, SIGKILL);
        }
        killed[killed_count++] = query->pid;
        reap_killed();
    }
    (void)close(query->output.fd);
    (void)close(query->errors.fd);
    query_count--;
    free(query);
}
