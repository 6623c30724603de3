/* Decides where output and complaints go, and copes with standard streams that are closed or full.
 * With -o json or yaml, standard output holds documents and nothing else. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "commands/commands.h"
#include "views/prose.h"

FILE *output_for_words(const struct options *options) {
    return options->output == OUTPUT_TABLE ? stdout : stderr;
}

void output_document(const struct options *options, const json_t *document, view_function view) {
    if (options->output == OUTPUT_JSON) {
        render_json(document, stdout);
    } else if (options->output == OUTPUT_YAML) {
        render_yaml(document, stdout);
    } else if (view != NULL) {
        view(document, stdout);
    }
}

void output_result(const struct options *options, json_t *document, view_function view) {
    if (document != NULL) {
        output_document(options, document, view);
    }
    json_decref(document);
}

void output_buffer(struct buffer *text, FILE *out) {
    (void)fputs(text->data == NULL ? "" : text->data, out);
    buffer_finish(text);
}

int complain_with(int status, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    prose_print_after(stderr, "noctuactl: ", format, arguments);
    va_end(arguments);
    return status;
}

int complain(const struct error *error) {
    prose_print(stderr, "noctuactl: %s", error->message);
    switch (error->code) {
    case ERROR_INVALID:
    case ERROR_NOT_FOUND:
    case ERROR_EXISTS:
        return EXIT_USAGE;
    case ERROR_DENIED:
        return EXIT_NOT_AUTHORISED;
    case ERROR_NOT_LEADER:
    case ERROR_UNAVAILABLE:
    case ERROR_TIMEOUT:
    case ERROR_UNKNOWN:
        return EXIT_UNREACHABLE;
    default:
        return EXIT_INTERNAL;
    }
}

/* --- broken streams --- */

static bool has_effect;

void streams_prepare(void) {
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    /* If a standard stream is closed, the next socket or key file would get its descriptor, and
     * then our output. So occupy the descriptor. It is opened in the wrong direction, so that using
     * the stream still fails. */
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        int mode = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", mode) < 0) {
            (void)open("/", O_RDONLY); /* a chroot without /dev */
        }
    }
}

void streams_note_effect(void) {
    has_effect = true;
}

/* Whether the reader has closed the pipe, as `head` does. That needs no message. */
static bool reader_has_gone(void) {
    struct pollfd output = {.fd = STDOUT_FILENO};
    return poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0;
}

int streams_finish(int status) {
    bool is_quiet = reader_has_gone();
    bool failed_before = ferror(stdout) != 0;
    int reason = fclose(stdout) == 0 ? 0 : errno; /* NFS tells of a full disk only here */
    if (!failed_before && reason == 0) {
        return status;
    }
    if (!is_quiet) {
        (void)fprintf(stderr, "noctuactl: %scan't write to standard output%s%s\n",
                      has_effect ? "the command took effect, but " : "", reason == 0 ? "" : ": ",
                      reason == 0 ? "" : strerror(reason));
    }
    bool is_result =
        status == EXIT_DONE || status == EXIT_DIFFERENCES || status == EXIT_STILL_RUNNING;
    return has_effect || !is_result ? status : EXIT_INTERNAL;
}
