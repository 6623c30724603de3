/* The manual, from the tables of commands and options. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "yaml/config.h"
#include "yaml/spec.h"
#include "commands.h"
#include "core/gate.h"
#include "option_table.h"

static void print_troff(const char *text) {
    struct buffer troff;
    buffer_init(&troff, 0);
    buffer_append_troff(&troff, text);
    (void)fputs(troff.data == NULL ? "" : troff.data, stdout);
    buffer_finish(&troff);
}

static void print_man_command(const struct client_command *command) {
    (void)printf(".TP\n\\fB");
    print_troff(command->words);
    (void)printf("\\fR \\fI");
    print_troff(command->arguments);
    (void)printf("\\fR\n");
    print_troff(command->summary);
    (void)printf(".");
    bool any = false;
    for (uint32_t o = 0; o < client_option_count; o++) {
        const struct argp_option *option = &client_options[o];
        if (client_is_own(command, option)) {
            (void)printf("%s\\-\\-", any ? ", " : " Takes ");
            print_troff(option->name);
            any = true;
        }
    }
    (void)printf(any ? ".\n" : "\n");
}

static void print_man(void) {
    (void)printf(".TH NOCTUACTL 1 \"\" \"noctua " NOCTUA_VERSION
                 "\" \"User Commands\"\n.SH NAME\nnoctuactl \\- query and control a group of "
                 "Noctua, the distributed failover coordinator\n.SH SYNOPSIS\n.B noctuactl\n.RI [ "
                 "OPTIONS ]\n.I COMMAND\n.RI [ ARGUMENTS ]\n.SH COMMANDS\n");
    for (uint32_t i = 0; i < client_command_count; i++) {
        print_man_command(&client_commands[i]);
    }
    (void)printf(".SH OPTIONS\n");
    for (uint32_t o = 0; o < client_option_count; o++) {
        const struct argp_option *option = &client_options[o];
        if (option->name == NULL) {
            (void)printf(".SS \"");
            print_troff(option->doc);
            (void)printf("\"\n");
            continue;
        }
        (void)printf(".TP\n.BR \\-\\-");
        print_troff(option->name);
        if (option->arg != NULL) {
            (void)printf(" \" =\\fI");
            print_troff(option->arg);
            (void)printf("\\fR\"");
        }
        (void)printf("\n");
        print_troff(option->doc == NULL ? "same as the option above" : option->doc);
        (void)printf(".\n");
    }
    (void)printf(".SH \"EXIT STATUS\"\n%s\n.SH ENVIRONMENT\n.TP\n.B NOCTUA_ENDPOINTS\nas "
                 "\\-\\-endpoints.\n.TP\n.B NOCTUA_TLS\nas \\-\\-tls.\n.SH \"SEE ALSO\"\n"
                 ".BR noctuad (8)\n",
                 client_exit_statuses);
}

static void print_gates(void) {
    (void)printf(
        "\n## Gates\n\nAn automatic move needs every gate open. Some gates hold an operator's "
        "move, "
        "too; `--skip GATE` skips one.\nGates of a replica set count only if the service has one. "
        "`noctuactl explain` shows the gates with their values.\n\n"
        "| gate | is open when | an operator's move |\n|---|---|---|\n");
    for (unsigned g = 0; g < GATE_COUNT; g++) {
        enum gate gate = (enum gate)g;
        bool skips = gate_is_skippable(gate) && gate != GATE_IN_PROGRESS; /* cancel that one */
        (void)printf("| `%s` | %s | %s |\n", gate_word(gate), gate_doc(gate),
                     !gate_is_manual(gate) ? "isn't held"
                     : skips               ? "is held; can be skipped"
                                           : "is held; can't be skipped");
    }
}

static void print_markdown(void) {
    (void)printf("# noctuactl\n\nWritten by `noctuactl reference markdown`, from the tables that "
                 "parse the commands.\n\n"
                 "| command | what it does | takes |\n|---|---|---|\n");
    for (uint32_t i = 0; i < client_command_count; i++) {
        const struct client_command *command = &client_commands[i];
        (void)printf("| `%s%s", command->words, command->arguments[0] == '\0' ? "" : " ");
        for (const char *p = command->arguments; *p != '\0'; p++) {
            (void)printf(*p == '|' ? "\\%c" : "%c", *p);
        }
        (void)printf("` | %s |", command->summary);
        for (uint32_t o = 0; o < client_option_count; o++) {
            if (client_is_own(command, &client_options[o])) {
                (void)printf(" `--%s`", client_options[o].name);
            }
        }
        (void)printf(" |\n");
    }
    (void)printf("\n| option | meaning |\n|---|---|\n");
    for (uint32_t o = 0; o < client_option_count; o++) {
        const struct argp_option *option = &client_options[o];
        if (option->name != NULL) {
            (void)printf("| `--%s%s%s` | %s |\n", option->name, option->arg == NULL ? "" : "=",
                         option->arg == NULL ? "" : option->arg,
                         option->doc == NULL ? "same as the option above" : option->doc);
        }
    }
    (void)printf("\nWith `-o json`, standard output is JSON alone; sentences and questions go to "
                 "standard error. A command prints one document. A move that asks prints its plan "
                 "first, and a move with `--wait` adds a line for each event, as `watch` does. "
                 "`status -w` prints a document at each refresh. `help`, `completion` and "
                 "`reference` always print their text.\n");
    (void)printf("\nExit status: %s\n", client_exit_statuses);
    (void)printf(
        "\nA command that only reads exits 1 if its output can't be written. A command that "
        "took effect keeps its exit status, whatever happens to its output. One node of "
        "`--endpoints` that answers is enough: while a node is silent, the next one is "
        "asked too.\n");
    print_gates();
}

static void print_configuration(void) {
    struct buffer text;
    buffer_init(&text, 0);
    buffer_append_text(&text,
                       "Every key of both files, from the tables that parse them: `noctuactl "
                       "reference configuration`. Both are YAML in UTF-8, with "
                       "Unix or Windows line ends. A key with the value `null` counts as left "
                       "out.\n\n");
    config_print_reference(&text);
    buffer_append_text(&text, "\n");
    spec_print_reference(&text);
    (void)fputs(text.data == NULL ? "" : text.data, stdout);
    buffer_finish(&text);
}

int run_reference(const struct options *options) {
    const char *form = options->arguments[0];
    if (text_equal(form, "man")) {
        print_man();
    } else if (text_equal(form, "markdown")) {
        print_markdown();
    } else if (text_equal(form, "configuration")) {
        print_configuration();
    } else {
        (void)fprintf(
            stderr, "noctuactl: reference takes man, markdown or configuration, not '%s'\n", form);
        return EXIT_USAGE;
    }
    return EXIT_DONE;
}
