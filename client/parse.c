/* What an operator types, by the tables of commands and options. */
#include "parse.h"

#include <argp.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/guess.h"
#include "base/text.h"
#include "option_table.h"
#include "pki/pki.h"

#define TIMEOUT_DEFAULT_MS 10000
#define TIMEOUT_MAX_MS 3600000
#define WAIT_MAX_S 86400
#define SINCE_MIN_MS 1000
#define SINCE_MAX_MS (UINT64_C(3660) * 24 * 3600 * 1000)
#define FOR_MIN_MS 1000
#define WORDS_SIZE 64

struct parsed {
    struct options options;
    const struct client_command *command;
    char words[WORDS_SIZE];
    bool wants_help, wants_version;
    bool given[KEY_END - KEY_ENDPOINTS];
};

static bool begins_a_command(const char *word) {
    size_t length = strlen(word);
    for (uint32_t i = 0; i < client_command_count; i++) {
        if (text_starts_with(client_commands[i].words, word) &&
            client_commands[i].words[length] == ' ') {
            return true;
        }
    }
    return false;
}

/* "nodes ad": the second word is a misspelt command of the group "nodes". */
static bool is_misspelt(const struct parsed *parsed, const char *word) {
    size_t length = strlen(parsed->words);
    for (uint32_t i = 0; i < client_command_count; i++) {
        const char *words = client_commands[i].words;
        if (text_starts_with(words, parsed->words) && words[length] == ' ' &&
            guess_word(word, &(const char *){words + length + 1}, 1) != NULL) {
            return true;
        }
    }
    return false;
}

/* A second word that doesn't form a command with the first ("nodes ad") is an argument, if the
 * command takes one. */
static void take_argument(struct parsed *parsed, const char *word, struct argp_state *state) {
    char longer[2 * sizeof parsed->words];
    char unknown[GUESS_SIZE];
    struct options *options = &parsed->options;
    const struct client_command *command = parsed->command;
    if (options->argument_count < command->most) {
        options->arguments[options->argument_count++] = word;
    } else if (command->most == 0 && is_misspelt(parsed, word)) {
        (void)snprintf(longer, sizeof longer, "%s %.32s", parsed->words, word);
        argp_error(state, "%s", client_unknown_command(longer, unknown));
    } else if (command->most == 0) {
        argp_error(state, "%s takes no argument '%s'; see noctuactl help %s", command->words, word,
                   command->words);
    } else {
        argp_error(state, "%s takes no more than '%s'", command->words, command->arguments);
    }
}

static void take_word(struct parsed *parsed, const char *word, struct argp_state *state) {
    char longer[sizeof parsed->words]; /* "nodes" is a command, and so is "nodes add" */
    int length = snprintf(longer, sizeof longer, "%s%s%s", parsed->words,
                          parsed->words[0] == '\0' ? "" : " ", word);
    const struct client_command *command =
        length < (int)sizeof longer ? client_find_command(longer) : NULL;
    if (parsed->command != NULL && (command == NULL || parsed->options.argument_count > 0)) {
        take_argument(parsed, word, state);
        return;
    }
    parsed->command = command;
    memcpy(parsed->words, longer, sizeof longer);
    if (command == NULL && !begins_a_command(longer)) {
        char unknown[GUESS_SIZE];
        argp_error(state, "%s", client_unknown_command(longer, unknown));
    }
}

static uint64_t take_number(const char *text, uint64_t low, uint64_t high, const char *what,
                            struct argp_state *state) {
    uint64_t value = 0;
    if (!text_to_u64(text, low, high, &value)) {
        argp_error(state, "%s is a whole number from %" PRIu64 " to %" PRIu64 ", not '%s'", what,
                   low, high, text);
    }
    return value;
}

static uint64_t take_duration(const char *text, uint64_t low_ms, uint64_t high_ms, const char *what,
                              struct argp_state *state) {
    uint64_t value = 0;
    char limit[TEXT_DURATION_SIZE];
    if (!text_to_duration_ms(text, &value)) {
        char meant[TEXT_DURATION_SIZE];
        bool guessed = text_guess_duration(text, meant);
        argp_error(state, "%s is a time with its unit (30s, 10m, 1h30m), not '%s'%s%s", what, text,
                   guessed ? ": write " : "", guessed ? meant : "");
    }
    if (value < low_ms || value > high_ms) {
        argp_error(state, "%s is at %s %s", what, value < low_ms ? "least" : "most",
                   text_from_duration_ms(value < low_ms ? low_ms : high_ms, limit));
    }
    return value;
}

static void take_output(struct options *options, const char *form, struct argp_state *state) {
    options->markdown = text_equal(form, "markdown");
    if (text_equal(form, "table") || options->markdown) {
        options->output = OUTPUT_TABLE;
    } else if (text_equal(form, "json")) {
        options->output = OUTPUT_JSON;
    } else if (text_equal(form, "yaml")) {
        options->output = OUTPUT_YAML;
    } else {
        argp_error(state, "-o is table, json or yaml, not '%s'", form);
    }
}

static void take_wait(struct options *options, const char *argument, struct argp_state *state) {
    uint64_t ms;
    options->wait = true;
    if (argument == NULL) {
        return;
    }
    if (text_to_duration_ms(argument, &ms) && ms > 0) {
        options->wait_ms = take_duration(argument, 1, (uint64_t)WAIT_MAX_S * 1000, "--wait", state);
    } else {
        options->wait_ms = take_number(argument, 1, WAIT_MAX_S, "--wait", state) * 1000;
    }
}

/* "us-east-1,db-x1:27017", also several times. */
static void take_dead(struct options *options, char *list, struct argp_state *state) {
    for (char *word = strsep(&list, ","); word != NULL; word = strsep(&list, ",")) {
        word += strspn(word, " \t");
        word[strcspn(word, " \t")] = '\0';
        if (word[0] == '\0') {
            argp_error(state, "--declare-dead is REGION or HOST:PORT, more behind a comma");
        }
        if (options->dead_count == DEAD_MAX) {
            argp_error(state, "at most %d regions and members are declared dead", DEAD_MAX);
        }
        options->dead[options->dead_count++] = word;
    }
}

static void take_input(struct options *options, char *setting, struct argp_state *state) {
    if (strchr(setting, '=') == NULL) {
        argp_error(state, "--set takes NAME=VALUE, not '%s'", setting);
    }
    if (options->input_count == INPUT_MAX) {
        argp_error(state, "at most %d inputs", INPUT_MAX);
    }
    options->inputs[options->input_count++] = setting;
}

static error_t take_pki_option(int key, char *argument, struct options *options,
                               struct argp_state *state) {
    switch (key) {
    case KEY_DIRECTORY:
        options->directory = argument;
        return 0;
    case KEY_CLUSTER:
        options->cluster = argument;
        return 0;
    case KEY_ROLE:
        options->role = argument;
        return 0;
    case KEY_OUT:
        options->out = argument;
        return 0;
    case KEY_OWNER:
        if (options->owner_count == SKIP_MAX) {
            argp_error(state, "at most %d owners", SKIP_MAX);
        }
        options->owners[options->owner_count++] = argument;
        return 0;
    case KEY_NAME:
        if (options->name_count == SKIP_MAX) {
            argp_error(state, "at most %d names", SKIP_MAX);
        }
        options->names[options->name_count++] = argument;
        return 0;
    case KEY_DAYS:
        options->days = (uint32_t)take_number(argument, 1, PKI_DAYS_MAX, "--days", state);
        return 0;
    case KEY_FORCE:
        options->force = true;
        return 0;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

static error_t take_command_option(int key, char *argument, struct options *options,
                                   struct argp_state *state) {
    switch (key) {
    case KEY_TO:
        options->to = argument;
        return 0;
    case KEY_REASON:
        options->reason = argument;
        return 0;
    case KEY_SKIP:
        if (options->skip_count == SKIP_MAX) {
            argp_error(state, "at most %d gates", SKIP_MAX);
        }
        options->skip[options->skip_count++] = argument;
        return 0;
    case KEY_DECLARE_DEAD:
        take_dead(options, argument, state);
        return 0;
    case KEY_FOR:
        options->for_ms = take_duration(argument, FOR_MIN_MS, UINT64_MAX, "--for", state);
        return 0;
    case KEY_YES:
        options->yes = true;
        return 0;
    case KEY_WAIT:
        take_wait(options, argument, state);
        return 0;
    case KEY_PLAN_HASH:
        options->plan_hash = argument;
        return 0;
    case KEY_EPOCH:
        options->epoch = take_number(argument, 0, UINT64_MAX, "--epoch", state);
        return 0;
    case KEY_STEP:
        options->step = argument;
        return 0;
    case KEY_SERVICE:
        options->service = argument;
        return 0;
    case KEY_SINCE:
        options->since_ms = take_duration(argument, SINCE_MIN_MS, SINCE_MAX_MS, "--since", state);
        return 0;
    case KEY_MOVE:
        options->epoch = take_number(argument, 1, UINT64_MAX, "--move", state);
        return 0;
    case KEY_LIMIT:
        options->limit = (uint32_t)take_number(argument, 0, 100000, "--limit", state);
        return 0;
    case KEY_EXPECTED:
        options->expected_index = take_number(argument, 0, UINT64_MAX, "--expected", state);
        options->has_expected = true;
        return 0;
    case KEY_DRY_RUN:
        options->dry_run = true;
        return 0;
    case KEY_ALL:
        options->all = true;
        return 0;
    case KEY_AGAINST:
        options->against = argument;
        return 0;
    case KEY_WATCH:
        options->watch = true;
        return 0;
    case KEY_SET:
        take_input(options, argument, state);
        return 0;
    case KEY_FULL_OUTPUT:
        options->full_output = true;
        return 0;
    case KEY_SHELL:
        options->shell = true;
        return 0;
    case KEY_STANDBY:
        options->standby = true;
        return 0;
    case KEY_CHECK:
        options->check = true;
        return 0;
    case KEY_TEST:
        options->test = true;
        return 0;
    case KEY_REVISION:
        options->revision = take_number(argument, 1, UINT64_MAX, "--revision", state);
        return 0;
    default:
        return take_pki_option(key, argument, options, state);
    }
}

static void check_arguments(const struct parsed *parsed, struct argp_state *state) {
    const struct client_command *command = parsed->command;
    if (command == NULL) {
        argp_error(state, parsed->words[0] == '\0' ? "which command?" : "'%s' what?",
                   parsed->words);
    } else if (parsed->options.argument_count < command->least) {
        argp_error(state, "%s needs %s", command->words, command->arguments);
    }
}

static error_t parse_option(int key, char *argument, struct argp_state *state) {
    struct parsed *parsed = state->input;
    if (key == KEY_WATCH_LETTER) {
        key = KEY_WATCH;
    }
    if (key >= KEY_ENDPOINTS && key < KEY_END) {
        parsed->given[key - KEY_ENDPOINTS] = true;
    }
    switch (key) {
    case KEY_ENDPOINTS:
        parsed->options.endpoints = argument;
        return 0;
    case KEY_TLS:
        parsed->options.tls = argument;
        return 0;
    case KEY_ID:
        parsed->options.id = argument;
        return 0;
    case KEY_TIMEOUT:
        parsed->options.timeout_ms = take_duration(argument, 0, TIMEOUT_MAX_MS, "--timeout", state);
        return 0;
    case 'o':
        take_output(&parsed->options, argument, state);
        return 0;
    case ARGP_KEY_ARG:
        take_word(parsed, argument, state);
        return 0;
    case KEY_HELP:
        parsed->wants_help = true;
        return 0;
    case KEY_VERSION:
        parsed->wants_version = true;
        return 0;
    case ARGP_KEY_END:
        if (!parsed->wants_help && !parsed->wants_version) {
            check_arguments(parsed, state);
        }
        return 0;
    default:
        return take_command_option(key, argument, &parsed->options, state);
    }
}

/* History keeps overrides with their reason, so they need one. */
static bool reason_is_missing(const struct parsed *parsed) {
    static const char *const need[] = {"veto",    "pause",  "maintenance",
                                       "release", "cancel", "reject"};
    const struct options *options = &parsed->options;
    bool needed = (options->skip_count > 0 || options->dead_count > 0) &&
                  !text_equal(parsed->command->words, "plan");
    for (size_t i = 0; i < ARRAY_LENGTH(need); i++) {
        needed = needed || text_equal(parsed->command->words, need[i]);
    }
    return needed && (options->reason == NULL || options->reason[0] == '\0');
}

static enum exit_code check_options(const struct parsed *parsed) {
    for (size_t o = 0; o < client_option_count; o++) {
        const struct argp_option *option = &client_options[o];
        uint32_t bit = client_option_bit(option->key);
        int key = option->key == KEY_WATCH_LETTER ? KEY_WATCH : option->key;
        bool ignored = (bit & OPTION_PKI) != 0 && (parsed->command->options & OPTION_PKI_ANY) != 0;
        if (bit != 0 && parsed->given[key - KEY_ENDPOINTS] && !ignored &&
            (parsed->command->options & bit) == 0) {
            (void)fprintf(stderr, "noctuactl: %s takes no --%s\n", parsed->command->words,
                          option->name);
            return EXIT_USAGE;
        }
    }
    if (parsed->options.markdown && (parsed->command->options & OPTION_REPORT) == 0) {
        (void)fprintf(stderr,
                      "noctuactl: -o of %s is table, json or yaml; only report has markdown\n",
                      parsed->command->words);
        return EXIT_USAGE;
    }
    if (reason_is_missing(parsed)) {
        (void)fprintf(stderr, "noctuactl: %s needs --reason TEXT: it is kept in history\n",
                      parsed->command->words);
        return EXIT_USAGE;
    }
    return EXIT_DONE;
}

static const struct argp parser = {.options = client_options, .parser = parse_option};

enum exit_code client_parse(int argc, char **argv, struct options *ret_options,
                            const struct client_command **ret_command) {
    static char words[WORDS_SIZE];
    struct parsed parsed = {0};
    const char *endpoints = getenv("NOCTUA_ENDPOINTS");
    const char *tls = getenv("NOCTUA_TLS");
    parsed.options.endpoints = endpoints == NULL ? "127.0.0.1:7601" : endpoints;
    parsed.options.tls = tls == NULL ? TLS_DEFAULT : tls;
    parsed.options.timeout_ms = TIMEOUT_DEFAULT_MS;
    argp_err_exit_status = EXIT_USAGE;
    if (!arguments_prepare(&argc, argv)) {
        return EXIT_USAGE;
    }
    (void)argp_parse(&parser, argc, argv, ARGP_NO_HELP, NULL, &parsed);
    if (parsed.wants_version) {
        parsed.command = client_find_command("version");
        parsed.options.endpoints = ""; /* of this program alone */
    } else if (parsed.wants_help) {
        memcpy(words, parsed.words, sizeof words);
        parsed.command = client_find_command("help");
        parsed.options.arguments[0] = words;
        parsed.options.argument_count = words[0] == '\0' ? 0 : 1;
    }
    *ret_options = parsed.options;
    *ret_command = parsed.command;
    return parsed.wants_version || parsed.wants_help ? EXIT_DONE : check_options(&parsed);
}
