/* The command line of noctuad: parses the arguments, reads the configuration, and then runs the
 * node (wiring.c) or one of the short commands. */
#include <argp.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <curl/curl.h>
#include <malloc.h>

#include "base/allocate.h"
#include "base/buffer.h"
#include "base/log.h"
#include "base/text.h"
#include "main/node.h"
#include "net/pem.h"
#include "program/program.h"
#include "setup/check.h"
#include "setup/install.h"
#include "setup/recover.h"

#define DOCUMENTS_EVERY_MS 250

const char *argp_program_version = "noctuad " NOCTUA_VERSION;

enum mode {
    MODE_RUN,
    MODE_BOOTSTRAP,
    MODE_JOIN,
    MODE_INSTALL,
    MODE_RECOVER,
    MODE_RESTORE,
    MODE_CHECK,
    MODE_REFERENCE,
    MODE_MANUAL,
    MODE_LAST_WORD
};

struct arguments {
    enum mode mode;
    bool is_init;
    const char *config, *last_word;
    const char *file; /* the bundle of `install`, or the backup of `restore` */
    struct recover_request recover;
};

enum {
    KEY_CHECK = 256,
    KEY_INIT,
    KEY_REFERENCE,
    KEY_MANUAL,
    KEY_LAST_WORD,
    KEY_SHOW,
    KEY_TRY,
    KEY_DRY,
    KEY_YES,
    KEY_LARGE_EPOCHS
};

static const struct argp_option options[] = {
    {"config", 'c', "FILE", 0, "the node's configuration (default " CONFIG_DEFAULT ")", 0},
    {"check-config", KEY_CHECK, NULL, 0, "try a start that changes nothing, and say what is wrong",
     0},
    {"init", KEY_INIT, NULL, 0,
     "be a container's init, and run the node as a child (the default for process 1)", 0},
    {"show", KEY_SHOW, NULL, 0, "recover, restore: only print what the data or the backup holds",
     0},
    {"try", KEY_TRY, NULL, 0, "restore: test the backup in memory, on any machine", 0},
    {"dry-run", KEY_DRY, NULL, 0, "recover, restore: check and explain, but change nothing", 0},
    {"yes", KEY_YES, NULL, 0, "recover, restore: don't ask", 0},
    {"large-epochs", KEY_LARGE_EPOCHS, NULL, 0,
     "recover, restore: go on with epochs of 13 digits, which need 64 bits", 0},
    {"last-word", KEY_LAST_WORD, "WHY", OPTION_HIDDEN, "page that this node has stopped, and exit",
     0},
    {"print-config-reference", KEY_REFERENCE, NULL, 0, "print every key of the configuration", 0},
    {"print-manual", KEY_MANUAL, NULL, 0, "print this and every key as a manual page (man -l -)",
     0},
    {0},
};

static const char doc[] =
    "The daemon of Noctua, a distributed failover coordinator.\v"
    "Commands:\n"
    "  (none)      run the node in the foreground\n"
    "  install     install a bundle of `noctuactl init` (a file, or standard input),\n"
    "              check it, and have systemd start the node; replaces no file\n"
    "  bootstrap   make the data directory for a NEW group; run once on each node\n"
    "  join        make an empty data directory for a node that joins a running group\n"
    "  recover     when the quorum is lost for good: make a new group from this\n"
    "              stopped node's data, and have systemd start the node\n"
    "  restore     the same from a file of `noctuactl backup`, if no node is left\n\n"
    "Signals: SIGTERM and SIGINT stop the node cleanly: it hands leadership over and\n"
    "answers open requests. A second signal stops it at once. SIGHUP reloads the\n"
    "certificates, the revocation list and the configuration's reloadable keys.\n"
    "Exit status: 0 stopped by a signal, 1 can't go on (the last line says why),\n"
    "2 wrong usage or configuration, 3 another group has replaced this node's.";

static void take_word(const char *word, struct argp_state *state) {
    struct arguments *arguments = state->input;
    enum mode mode = text_equal(word, "install")     ? MODE_INSTALL
                     : text_equal(word, "bootstrap") ? MODE_BOOTSTRAP
                     : text_equal(word, "join")      ? MODE_JOIN
                     : text_equal(word, "recover")   ? MODE_RECOVER
                     : text_equal(word, "restore")   ? MODE_RESTORE
                                                     : MODE_RUN;
    if ((arguments->mode == MODE_INSTALL || arguments->mode == MODE_RESTORE) &&
        arguments->file == NULL) {
        arguments->file = word;
    } else if (arguments->mode == MODE_RECOVER || arguments->mode == MODE_RESTORE) {
        argp_error(state, "recover takes no argument, and restore takes one file");
    } else if (arguments->mode == MODE_INSTALL) {
        argp_error(state, "install takes one bundle: this machine's");
    } else if (mode == MODE_RUN) {
        argp_error(
            state,
            "there is no command '%s'; try install, bootstrap, join, recover, restore, or none. A "
            "configuration is named by --config=FILE",
            word);
    } else if (arguments->mode != MODE_RUN) {
        argp_error(state, "one command at a time");
    } else {
        arguments->mode = mode;
    }
}

static void check_recovery_words(struct argp_state *state) {
    const struct arguments *arguments = state->input;
    const struct recover_request *request = &arguments->recover;
    bool has_option = request->shows_only || request->is_dry || request->is_confirmed ||
                      request->wants_large_epochs;
    if (arguments->mode == MODE_RESTORE && arguments->file == NULL) {
        argp_error(state, "restore needs the file that `noctuactl backup` has written");
    } else if (request->only_tries && arguments->mode != MODE_RESTORE) {
        argp_error(state, "--try belongs to restore");
    } else if (has_option && arguments->mode != MODE_RECOVER && arguments->mode != MODE_RESTORE) {
        argp_error(state,
                   "--show, --dry-run, --large-epochs and --yes belong to recover and restore");
    }
}

static error_t parse_option(int key, char *argument, struct argp_state *state) {
    struct arguments *arguments = state->input;
    switch (key) {
    case 'c':
        arguments->config = argument;
        return 0;
    case KEY_CHECK:
        arguments->mode = MODE_CHECK;
        return 0;
    case KEY_INIT:
        arguments->is_init = true;
        return 0;
    case KEY_REFERENCE:
        arguments->mode = MODE_REFERENCE;
        return 0;
    case KEY_MANUAL:
        arguments->mode = MODE_MANUAL;
        return 0;
    case KEY_LAST_WORD:
        arguments->mode = MODE_LAST_WORD;
        arguments->last_word = argument;
        return 0;
    case KEY_SHOW:
        arguments->recover.shows_only = true;
        return 0;
    case KEY_TRY:
        arguments->recover.only_tries = true;
        return 0;
    case KEY_DRY:
        arguments->recover.is_dry = true;
        return 0;
    case KEY_YES:
        arguments->recover.is_confirmed = true;
        return 0;
    case KEY_LARGE_EPOCHS:
        arguments->recover.wants_large_epochs = true;
        return 0;
    case ARGP_KEY_END:
        check_recovery_words(state);
        return 0;
    case ARGP_KEY_ARG:
        take_word(argument, state);
        return 0;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

/* Reads the configuration and prints its errors and warnings. With `quiet`, nothing is printed for
 * a valid configuration. Returns whether the configuration is valid. */
static bool read_config(const char *path, bool quiet, struct node_config *ret) {
    struct spec_findings *findings = allocate_zeroed(sizeof *findings);
    enum error_code code = config_read_file(path, ret, findings);
    struct buffer text = {0};
    findings_format(findings, &text);
    if (text.size_bytes > 0 && (!quiet || code != ERROR_OK)) {
        log_write_plain(text.data, text.size_bytes);
    }
    buffer_finish(&text);
    free(findings);
    return code == ERROR_OK;
}

static int make_directory(const struct noctuad *node, bool bootstrap) {
    const struct node_config *config = &node->config;
    struct error error = {0};
    if (!node_become_owner(config->data)) {
        (void)fprintf(stderr, "noctuad: can't write %s as its owner: %s\n", config->data,
                      strerror(errno));
        return EXIT_FAILURE;
    }
    if (node_make_directory(node, bootstrap, &error) != ERROR_OK) {
        (void)fprintf(stderr, "noctuad: %s\n", error.message);
        return EXIT_FAILURE;
    }
    (void)printf("%s is ready for node %s of %s; start noctuad now\n", config->data, config->node,
                 config->cluster);
    return EXIT_SUCCESS;
}

static void prepare_node(struct noctuad *node, const char *path) {
    node->config_path = path;
    node->clock = &clock_system;
    node->entropy = &entropy_system;
    node->feature_level = FEATURE_LEVEL_NEWEST;
    node->documents_every_ms = DOCUMENTS_EVERY_MS;
    (void)signal(SIGPIPE, SIG_IGN);
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
}

static int run_daemon(struct noctuad *node, const char *path) {
    prepare_node(node, path);
    node->loop = uv_default_loop();
    log_configure(node->config.log.level, node->config.log.format, node->config.node);
    struct error error = {0};
    int status = EXIT_SUCCESS;
    enum error_code code = node_first_start(node, &error);
    if (code == ERROR_OK) {
        node_watch_certificates(node);
        status = node_run(node);
    } else if (code != ERROR_CANCELLED) {
        node_log_and_page_failure(node, &error);
        status = EXIT_FAILURE;
    }
    if (status == EXIT_SUCCESS) {
        (void)uv_loop_close(node->loop);
    }
    curl_global_cleanup();
    return status;
}

static void print_and_finish(struct buffer *text, FILE *to) {
    (void)fputs(text->data == NULL ? "" : text->data, to);
    buffer_finish(text);
}

static int print_reference(void) {
    struct buffer text = {0};
    config_print_reference(&text);
    print_and_finish(&text, stdout);
    return EXIT_SUCCESS;
}

static void append_options(struct buffer *out) {
    for (const struct argp_option *option = options; option->name != NULL; option++) {
        if ((option->flags & OPTION_HIDDEN) != 0) {
            continue;
        }
        buffer_append_text(out, ".TP\n\\fB");
        if (option->key < KEY_CHECK) {
            buffer_append_format(out, "\\-%c\\fR, \\fB", option->key);
        }
        buffer_append_text(out, "\\-\\-");
        buffer_append_troff(out, option->name);
        buffer_append_text(out, "\\fR");
        if (option->arg != NULL) {
            buffer_append_format(out, "=\\fI%s\\fR", option->arg);
        }
        buffer_append_text(out, "\n");
        buffer_append_troff(out, option->doc);
        buffer_append_text(out, ".\n");
    }
}

static int print_manual(void) {
    const char *commands = strchr(doc, '\v') + 1;
    struct buffer text = {0};
    buffer_append_text(&text, ".TH NOCTUAD 8 \"\" \"Noctua " NOCTUA_VERSION "\"\n.SH NAME\n"
                              "noctuad \\- the daemon of Noctua, a distributed failover "
                              "coordinator\n.SH SYNOPSIS\n.B noctuad\n[\\fIOPTION\\fR...] "
                              "[\\fBinstall\\fR [\\fIBUNDLE\\fR]|\\fBbootstrap\\fR|\\fBjoin\\fR|"
                              "\\fBrecover\\fR|\\fBrestore\\fR \\fIFILE\\fR]\n.SH OPTIONS\n");
    append_options(&text);
    buffer_append_text(&text, ".SH COMMANDS, SIGNALS, EXIT STATUS\n.nf\n");
    buffer_append_troff(&text, commands);
    buffer_append_text(&text, "\n.fi\n.SH CONFIGURATION\n" CONFIG_DEFAULT
                              ", a YAML file. A key with a dot is inside a mapping.\n");
    config_print_manual(&text);
    buffer_append_text(&text, ".SH SEE ALSO\n.BR noctuactl (1)\n");
    print_and_finish(&text, stdout);
    return EXIT_SUCCESS;
}

int main(int argc, char **argv) {
    static const struct argp parser = {
        options, parse_option, "[install [BUNDLE]|bootstrap|join|recover|restore FILE]", doc, NULL,
        NULL,    NULL};
    struct arguments arguments = {.is_init = getpid() == 1, .config = CONFIG_DEFAULT};
    static struct noctuad node;
    const struct node_config *config = &node.config;
    if (program_is_runner(argv)) {
        return program_run(argc, argv);
    }
    pem_never_ask();
    /* Make malloc use mmap for every block of 1 MiB or more. A spec takes 25 MiB, most of which is
     * never written. By default, malloc would keep that memory after the first spec is freed, and
     * zero it for each later spec. The process would then hold 25 MiB more of resident memory for
     * the rest of its life. */
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
    argp_err_exit_status = 2;
    (void)argp_parse(&parser, argc, argv, 0, NULL, &arguments);
    if (arguments.mode == MODE_REFERENCE) {
        return print_reference();
    }
    if (arguments.mode == MODE_MANUAL) {
        return print_manual();
    }
    if (arguments.mode == MODE_INSTALL) {
        return install_bundle(arguments.file, arguments.config);
    }
    arguments.recover.backup = arguments.mode == MODE_RESTORE ? arguments.file : NULL;
    if (arguments.recover.only_tries) {
        prepare_node(&node, arguments.config);
        return node_try_backup(&node, &arguments.recover);
    }
    if (arguments.mode == MODE_RUN && arguments.is_init) {
        container_init_fork_daemon();
    }
    if (arguments.mode == MODE_RUN || arguments.mode == MODE_LAST_WORD) {
        log_never_block();
    }
    if (!read_config(arguments.config, arguments.mode == MODE_LAST_WORD, &node.config)) {
        return 2;
    }
    switch (arguments.mode) {
    case MODE_LAST_WORD:
        log_configure(config->log.level, config->log.format, config->node);
        (void)curl_global_init(CURL_GLOBAL_DEFAULT);
        return last_word_page_stopped(config, arguments.last_word);
    case MODE_CHECK:
        prepare_node(&node, arguments.config);
        return node_check_config(&node);
    case MODE_RECOVER:
    case MODE_RESTORE:
        prepare_node(&node, arguments.config);
        return node_recover(&node, &arguments.recover);
    case MODE_BOOTSTRAP:
    case MODE_JOIN:
        return make_directory(&node, arguments.mode == MODE_BOOTSTRAP);
    default:
        return run_daemon(&node, arguments.config);
    }
}
