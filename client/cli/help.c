/* `--help`: the commands by task, and what one command takes. No line is wider than 80 columns. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "commands/commands.h"

#define WIDTH 80
#define TEXT_COLUMN 28 /* where the words about a command or an option begin */
#define USAGE_SIZE 96
#define TASK_COMMAND_MAX 12

/* The headings of the help. A pattern that ends in a blank, such as "spec ", stands for every
 * command that begins so. A command that no row lists comes under the last heading. */
static const struct task {
    const char *heading;
    const char *commands[TASK_COMMAND_MAX];
} tasks[] = {
    {"See how things stand",
     {"status", "explain", "watch", "history", "nodes", "ready", "plan", "capacity"}},
    {"Move a service", {"failover", "switchover", "evacuate", "approve", "reject"}},
    {"Hold moves back",
     {"veto", "unveto", "pause", "resume", "maintenance", "unmaintenance", "cancel"}},
    {"Put things right", {"repair", "release", "mongo ", "resume-automation"}},
    {"Carry out runbooks", {"run", "runs", "runs ", "report"}},
    {"Set services up", {"spec ", "adopt", "dns ", "notify", "selftest"}},
    {"Look after the group", {"init", "nodes ", "transfer-leader", "backup", "pki "}},
    {"Other commands", {NULL}},
};

/* Texts that replace an option's general help for one command, or for a pattern of commands. */
static const struct {
    const char *command;
    enum option_id option;
    const char *text;
} meanings[] = {
    {"status", OPTION_WATCH, "refresh every 2 s"},
    {"status", OPTION_WAIT, "with --watch: end after this time"},
    {"status", OPTION_ALL, "a line for each service, even if many are alike"},
    {"watch", OPTION_WAIT, "end after this time"},
    {"nodes replace", OPTION_WAIT, "how long to wait for NEW's vote"},
    {"plan", OPTION_SKIP, "plan as if this gate passed (repeatable)"},
    {"approve", OPTION_TO, "approve only a move to this region"},
    {"approve", OPTION_FROM, "list and approve all failovers that wait to leave this region"},
    {"adopt", OPTION_TO, "the region that serves it now"},
    {"adopt", OPTION_ALL, "every service that isn't adopted, where its records point"},
    {"explain", OPTION_GATES, "also show the gates that pass, and the decision's log entries"},
    {"init", OPTION_SERVICE, "the name of the spec's first service (default: the group's name)"},
    {"release", OPTION_SERVICE, "stop managing this service, and remove its fences"},
    {"release", OPTION_STEP, "the step to give up"},
    {"runs ", OPTION_STEP, "only if the run is at the step with this number"},
    {"runs ", OPTION_DEAD, "the name of the step's silent node, whose machine is off"},
    {"runs", OPTION_STEP, "with --output: only the step with this number"},
};

static const struct example {
    const char *command, *purpose, *arguments;
} examples[] = {
#define EXAMPLE(command, purpose, arguments) {command, purpose, arguments},
#include "examples.def"
#undef EXAMPLE
};

static bool stands_for(const char *pattern, const struct client_command *command) {
    bool is_beginning = pattern[strlen(pattern) - 1] == ' ';
    return is_beginning ? text_starts_with(command->words, pattern)
                        : text_equal(command->words, pattern);
}

/* --- lines --- */

/* Prints wrapped text. The cursor is at `column` already, and further lines are indented as far. */
static void print_wrapped(const char *text, size_t column) {
    size_t room = WIDTH - column;
    while (strlen(text) > room) {
        const char *blank = memrchr(text, ' ', room + 1);
        size_t length = blank == NULL ? room : (size_t)(blank - text);
        (void)printf("%.*s\n%*s", (int)length, text, (int)column, "");
        text += length + (blank != NULL);
    }
    (void)printf("%s\n", text);
}

static void print_row(const char *usage, const char *text) {
    if (2 + strlen(usage) + 2 > TEXT_COLUMN) {
        (void)printf("  %s\n%*s", usage, TEXT_COLUMN, "");
    } else {
        (void)printf("  %-*s", TEXT_COLUMN - 2, usage);
    }
    print_wrapped(text, TEXT_COLUMN);
}

static const char *usage_of(const struct client_command *command, char usage[USAGE_SIZE]) {
    (void)snprintf(usage, USAGE_SIZE, "%s%s%s", command->words,
                   command->arguments[0] == '\0' ? "" : " ", command->arguments);
    return usage;
}

static void print_commands(const char *pattern) {
    char usage[USAGE_SIZE];
    for (uint32_t i = 0; i < client_command_count; i++) {
        if (stands_for(pattern, &client_commands[i])) {
            print_row(usage_of(&client_commands[i], usage), client_commands[i].summary);
        }
    }
}

/* An option's general help may begin with the command that it is for ("history: at most N rows").
 * That command's own help leaves this beginning out. */
static const char *meaning_of(const struct client_option *option,
                              const struct client_command *command) {
    for (size_t i = 0; command != NULL && i < ARRAY_LENGTH(meanings); i++) {
        if (meanings[i].option == option->id && stands_for(meanings[i].command, command)) {
            return meanings[i].text;
        }
    }
    size_t length = strcspn(option->help, ":");
    bool names_it = command != NULL && option->help[length] == ':' &&
                    strncmp(option->help, command->words, length) == 0;
    return names_it ? option->help + length + strlen(": ") : option->help;
}

static void print_option(const struct client_option *option, const struct client_command *command) {
    char usage[USAGE_SIZE];
    char letter[8] = "";
    bool is_optional = option->value_is_optional;
    if (option->letter != 0) {
        (void)snprintf(letter, sizeof letter, "-%c, ", option->letter);
    }
    (void)snprintf(usage, sizeof usage, "%s--%s%s%s%s%s", letter, option->name,
                   is_optional ? "[" : "", option->value == NULL ? "" : "=",
                   option->value == NULL ? "" : option->value, is_optional ? "]" : "");
    print_row(usage, meaning_of(option, command));
}

/* --- all commands --- */

static bool has_task(const struct client_command *command) {
    for (size_t t = 0; t < ARRAY_LENGTH(tasks); t++) {
        for (const char *const *pattern = tasks[t].commands; *pattern != NULL; pattern++) {
            if (stands_for(*pattern, command)) {
                return true;
            }
        }
    }
    return false;
}

/* In two columns. */
static void print_exit_statuses(void) {
    const char *status = client_exit_statuses;
    (void)printf("\nExit status:");
    for (unsigned i = 0; *status != '\0'; i++) {
        int length = (int)strcspn(status, ",.");
        int width = i % 2 == 0 && status[length] == ',' ? WIDTH / 2 : 0;
        (void)printf("%s%-*.*s", i % 2 == 0 ? "\n  " : "", width, length, status);
        status += length + (int)strspn(status + length, ",. ");
    }
    (void)putchar('\n');
}

static void print_all(void) {
    (void)printf("Usage: noctuactl COMMAND [ARGUMENTS] [OPTION...]\n"
                 "Query and control a group of Noctua, the distributed failover coordinator.\n");
    for (size_t t = 0; t < ARRAY_LENGTH(tasks); t++) {
        (void)printf("\n%s:\n", tasks[t].heading);
        for (const char *const *pattern = tasks[t].commands; *pattern != NULL; pattern++) {
            print_commands(*pattern);
        }
    }
    for (uint32_t i = 0; i < client_command_count; i++) {
        if (!has_task(&client_commands[i])) {
            print_commands(client_commands[i].words);
        }
    }
    (void)printf("\nOptions of every command:\n");
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        if (client_options[o].section == SECTION_EVERYWHERE) {
            print_option(&client_options[o], NULL);
        }
    }
    print_exit_statuses();
    (void)printf("\nA command's own options: noctuactl help COMMAND\n"
                 "In an outage, begin with: noctuactl status\n");
}

/* --- one command, or those that begin with a word --- */

static void print_examples(const struct client_command *command) {
    for (size_t i = 0; i < ARRAY_LENGTH(examples); i++) {
        const struct example *example = &examples[i];
        if (text_equal(example->command, command->words)) {
            (void)printf("\n%s:\n  noctuactl %s%s%s\n", example->purpose, example->command,
                         example->arguments[0] == '\0' ? "" : " ", example->arguments);
        }
    }
}

static void print_command(const struct client_command *command) {
    char usage[USAGE_SIZE];
    (void)printf("Usage: noctuactl %s%s\n  ", usage_of(command, usage),
                 command->options != NULL ? " [OPTION...]" : "");
    print_wrapped(command->summary, 2);
    (void)fputs(command->options != NULL ? "\n" : "", stdout);
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        if (client_is_own(command, &client_options[o])) {
            print_option(&client_options[o], command);
        }
    }
    print_examples(command);
    (void)printf("\nOptions of every command, and exit statuses: noctuactl --help\n");
}

int run_help(const struct options *options) {
    char words[USAGE_SIZE];
    char beginning[USAGE_SIZE + 1];
    char unknown[GUESS_SIZE];
    uint32_t count = options->argument_count;
    if (count == 0 || options->arguments[0][0] == '\0') {
        print_all();
        return EXIT_DONE;
    }
    (void)snprintf(words, sizeof words, "%s%s%s", options->arguments[0], count > 1 ? " " : "",
                   count > 1 ? options->arguments[1] : "");
    (void)snprintf(beginning, sizeof beginning, "%s ", words);
    const struct client_command *command = client_find_command(words);
    /* "nodes" is a command and a group, "spec" only a group. */
    bool is_group = client_begins_command(words);
    if (command == NULL && !is_group) {
        return complain_with(EXIT_USAGE, "%s", client_unknown_command(words, unknown));
    }
    if (command != NULL) {
        print_command(command);
    }
    if (is_group) {
        (void)printf("%sCommands:\n", command != NULL ? "\n" : "");
        print_commands(beginning);
    }
    return EXIT_DONE;
}
