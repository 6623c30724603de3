/* Runs a program with libuv, and collects its output within limits of time and size
 * (aws/credential_program.h). The callback runs when all of the program's handles have closed. */
#include "aws/credential_program.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/allocate.h"
#include "base/text.h"

enum { CHUNK_BYTES = 4096, COMPLAINT_MAX_BYTES = 160 };

struct credential_program {
    uv_process_t process;
    uv_timer_t timer; /* stays open until the program has exited and both pipes have closed */
    uv_pipe_t output, errors; /* its standard output and error */
    uint32_t open_handles;
    char chunk[CHUNK_BYTES];
    char printed[CREDENTIAL_PROGRAM_MAX_BYTES];
    char complaint[COMPLAINT_MAX_BYTES + 1];
    size_t printed_bytes, complaint_bytes;
    bool ended;
    int status, signal;
    struct error error;
    credential_program_cb on_end;
    void *context;
};

static void on_handle_closed(uv_handle_t *handle) {
    struct credential_program *p = handle->data;
    if (--p->open_handles > 0) {
        return;
    }
    if (p->error.code == ERROR_OK && (p->status != 0 || p->signal != 0)) {
        p->complaint[strcspn(p->complaint, "\r\n")] = '\0';
        error_fill(&p->error, ERROR_UNAVAILABLE, "it ended with %-s %d%-s%s",
                   p->signal != 0 ? "signal" : "status", p->signal != 0 ? p->signal : p->status,
                   p->complaint[0] != '\0' ? ": " : "", text_make_line(p->complaint));
    }
    bool is_good = p->error.code == ERROR_OK;
    p->on_end(p->context, is_good ? NULL : &p->error, is_good ? p->printed : NULL,
              is_good ? p->printed_bytes : 0);
    explicit_bzero(p, sizeof *p);
    free(p);
}

static void open_handle(struct credential_program *p, void *handle) {
    ((uv_handle_t *)handle)->data = p;
    p->open_handles++;
}

static void close_handle(void *handle) {
    if (!uv_is_closing(handle)) {
        uv_close(handle, on_handle_closed);
    }
}

static void finish_when_over(struct credential_program *p) {
    if (p->ended && uv_is_closing((uv_handle_t *)&p->output) &&
        uv_is_closing((uv_handle_t *)&p->errors)) {
        close_handle(&p->timer);
    }
}

static void on_program_exit(uv_process_t *process, int64_t status, int signal) {
    struct credential_program *p = process->data;
    p->ended = true;
    p->status = (int)status;
    p->signal = signal;
    close_handle(process);
    finish_when_over(p);
}

static void end_early(struct credential_program *p, enum error_code code, const char *why) {
    if (uv_is_closing((uv_handle_t *)&p->timer) || p->error.code != ERROR_OK) {
        return; /* the program has ended, or is being killed */
    }
    error_fill(&p->error, code, "%-s", why);
    (void)kill(-p->process.pid, SIGKILL); /* kills its whole process group */
    close_handle(&p->output);
    close_handle(&p->errors);
    finish_when_over(p);
}

static void on_timer(uv_timer_t *timer) {
    end_early(timer->data, ERROR_TIMEOUT, "it took too long");
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer) {
    (void)suggested;
    struct credential_program *p = handle->data;
    *buffer = uv_buf_init(p->chunk, sizeof p->chunk);
}

/* Appends as many of the bytes as fit within limit_bytes. Returns false if some didn't fit. */
static bool keep(char *to, size_t *size_bytes, size_t limit_bytes, const char *from, size_t count) {
    size_t room = limit_bytes - *size_bytes;
    size_t kept = count < room ? count : room;
    memcpy(to + *size_bytes, from, kept);
    *size_bytes += kept;
    return kept == count;
}

/* Stores the start of the program's standard error. Leading white space is skipped, because the AWS
 * CLI prints an empty line before an error. */
static void keep_complaint(struct credential_program *p, const char *from, size_t count) {
    while (p->complaint_bytes == 0 && count > 0 && isspace((unsigned char)*from)) {
        from++;
        count--;
    }
    (void)keep(p->complaint, &p->complaint_bytes, COMPLAINT_MAX_BYTES, from, count);
}

static void on_read(uv_stream_t *stream, ssize_t got, const uv_buf_t *buffer) {
    struct credential_program *p = stream->data;
    if (got < 0) {
        close_handle(stream);
        finish_when_over(p);
    } else if (stream == (uv_stream_t *)&p->errors) {
        keep_complaint(p, buffer->base, (size_t)got);
    } else if (!keep(p->printed, &p->printed_bytes, CREDENTIAL_PROGRAM_MAX_BYTES, buffer->base,
                     (size_t)got)) {
        end_early(p, ERROR_LIMIT, "it printed too much");
    }
}

/* Marks every descriptor but the standard streams as close-on-exec: not all libraries mark what
 * they open. Returns 0, or libuv's error. */
static int mark_descriptors(void) {
    if (close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC) == 0) {
        return 0;
    }
    /* close_range is missing: Linux is older than 5.11, or a container's seccomp filter refuses the
     * call. */
    DIR *directory = opendir("/proc/self/fd");
    if (directory == NULL) {
        return uv_translate_sys_error(errno);
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        uint64_t fd;
        if (text_to_u64(entry->d_name, STDERR_FILENO + 1, INT_MAX, &fd)) {
            (void)fcntl((int)fd, F_SETFD, FD_CLOEXEC); /* another thread may have closed it */
        }
    }
    (void)closedir(directory);
    return 0;
}

static int spawn(struct credential_program *p, uv_loop_t *loop, char **words, char **environment) {
    const int from_it = UV_CREATE_PIPE | UV_WRITABLE_PIPE;
    uv_stdio_container_t streams[] = {
        {.flags = UV_IGNORE},
        {.flags = from_it, .data.stream = (uv_stream_t *)&p->output},
        {.flags = from_it, .data.stream = (uv_stream_t *)&p->errors},
    };
    uv_process_options_t options = {
        .file = words[0],
        .args = words,
        .env = environment,
        .exit_cb = on_program_exit,
        .flags = UV_PROCESS_DETACHED, /* starts a process group, to be killed as one */
        .stdio = streams,
        .stdio_count = ARRAY_LENGTH(streams),
    };
    int failure = mark_descriptors();
    if (failure != 0) {
        return failure;
    }
    uv_pipe_init(loop, &p->output, 0);
    open_handle(p, &p->output);
    uv_pipe_init(loop, &p->errors, 0);
    open_handle(p, &p->errors);
    failure = uv_spawn(loop, &p->process, &options);
    open_handle(p, &p->process);
    if (failure != 0) {
        close_handle(&p->process);
        close_handle(&p->output);
        close_handle(&p->errors);
        return failure;
    }
    uv_read_start((uv_stream_t *)&p->output, on_allocate, on_read);
    uv_read_start((uv_stream_t *)&p->errors, on_allocate, on_read);
    return 0;
}

struct credential_program *credential_program_start(uv_loop_t *loop, char **words,
                                                    char **environment, uint32_t timeout_ms,
                                                    credential_program_cb on_end, void *context) {
    struct credential_program *p = allocate_zeroed(sizeof *p);
    p->on_end = on_end;
    p->context = context;
    uv_timer_init(loop, &p->timer);
    open_handle(p, &p->timer);
    int failure = words == NULL ? 0 : spawn(p, loop, words, environment);
    if (words == NULL) {
        error_fill(&p->error, ERROR_INVALID,
                   "it is no command that can be split into words: check its quotes");
    } else if (failure != 0) {
        error_fill(&p->error, ERROR_UNAVAILABLE, "it can't be started: %-s", uv_strerror(failure));
    }
    if (p->error.code == ERROR_OK) {
        uv_timer_start(&p->timer, on_timer, timeout_ms, 0);
    } else {
        close_handle(&p->timer);
    }
    return p;
}

void credential_program_stop(struct credential_program *program) {
    end_early(program, ERROR_CANCELLED, "cancelled");
}
