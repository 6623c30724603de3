/* Parses the command line with argp: finds the command (commands.c), checks and stores the value of
 * each option (options.def), and refuses options that the command doesn't take. */
#include <argp.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/guess.h"
#include "base/text.h"
#include "commands/commands.h"
#include "core/dns.h"
#include "pki/pki.h"

#define TIMEOUT_DEFAULT_MS 10000
#define TIMEOUT_MAX_MS 3600000
#define WAIT_MAX_S 86400
#define SINCE_MIN_MS 1000
#define SINCE_MAX_MS (UINT64_C(3660) * 24 * 3600 * 1000)
#define FOR_MIN_MS 1000
#define LIMIT_MAX 100000
#define WORDS_SIZE 64
#define FIRST_LONG_KEY 256 /* argp takes smaller keys for letters */

struct parsed {
    struct options options;
    char words[WORDS_SIZE];
    bool given[OPTION_COUNT];
};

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
    const struct client_command *command = parsed->options.command;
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
    if (parsed->options.command != NULL &&
        (command == NULL || parsed->options.argument_count > 0)) {
        take_argument(parsed, word, state);
        return;
    }
    parsed->options.command = command;
    memcpy(parsed->words, longer, sizeof longer);
    if (command == NULL && !client_begins_command(longer)) {
        char unknown[GUESS_SIZE];
        argp_error(state, "%s", client_unknown_command(longer, unknown));
    }
}

static uint64_t take_number(const char *text, uint64_t low, uint64_t high, const char *name,
                            struct argp_state *state) {
    uint64_t value = 0;
    if (!text_to_u64(text, low, high, &value)) {
        argp_error(state, "--%s is a whole number from %" PRIu64 " to %" PRIu64 ", not '%s'", name,
                   low, high, text);
    }
    return value;
}

static uint64_t take_duration(const char *text, uint64_t low_ms, uint64_t high_ms, const char *name,
                              struct argp_state *state) {
    uint64_t value = 0;
    char limit[TEXT_DURATION_SIZE];
    if (!text_to_duration_ms(text, &value)) {
        char meant[TEXT_DURATION_SIZE];
        bool guessed = text_guess_duration(text, meant);
        argp_error(state, "--%s is a time with its unit (30s, 10m, 1h30m), not '%s'%s%s", name,
                   text, guessed ? ": write " : "", guessed ? meant : "");
    }
    if (value < low_ms || value > high_ms) {
        argp_error(state, "--%s is at %s %s", name, value < low_ms ? "least" : "most",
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
        options->wait_ms = take_duration(argument, 1, (uint64_t)WAIT_MAX_S * 1000, "wait", state);
    } else {
        options->wait_ms = take_number(argument, 1, WAIT_MAX_S, "wait", state) * 1000;
    }
}

/* Returns the index for one more value of a repeatable option, and counts that value. */
static uint32_t next_index(uint32_t *count, size_t most, const char *plural,
                           struct argp_state *state) {
    if (*count == most) {
        argp_error(state, "at most %zu %s", most, plural);
    }
    return (*count)++;
}

/* "us-east-1,db-x1:27017", also several times. */
static void take_dead(struct options *options, char *list, struct argp_state *state) {
    for (char *word = strsep(&list, ","); word != NULL; word = strsep(&list, ",")) {
        word += strspn(word, " \t");
        word[strcspn(word, " \t")] = '\0';
        if (word[0] == '\0') {
            argp_error(state, "--declare-dead is REGION or HOST:PORT, more behind a comma");
        }
        uint32_t index = next_index(&options->dead_count, DEAD_MAX,
                                    "regions and members are declared dead", state);
        options->dead[index] = word;
    }
}

static void take_input(struct options *options, char *setting, struct argp_state *state) {
    if (strchr(setting, '=') == NULL) {
        argp_error(state, "--set takes NAME=VALUE, not '%s'", setting);
    }
    options->inputs[next_index(&options->input_count, INPUT_MAX, "inputs", state)] = setting;
}

/* The column `store` of options.def. Each of these is a statement in store_option. */
#define FLAG(member) options->member = true
#define TEXT(member) options->member = value
#define NUMBER(member, low, high)                                                                  \
    options->member = (typeof(options->member))take_number(value, low, high, name, state)
#define DURATION(member, low_ms, high_ms)                                                          \
    options->member = take_duration(value, low_ms, high_ms, name, state)
#define LIST(member, count, plural)                                                                \
    options->member[next_index(&options->count, ARRAY_LENGTH(options->member), plural, state)] =   \
        value
#define CUSTOM(function) function(options, value, state)
#define NOTHING (void)0

static void store_option(enum option_id id, char *value, struct options *options,
                         struct argp_state *state) {
    const char *name = client_options[id].name;
    switch (id) {
#define OPTION(id, section, store, ...)                                                            \
    case OPTION_##id:                                                                              \
        store;                                                                                     \
        break;
#include "options.def"
#undef OPTION
    default:
        break;
    }
}

static void check_arguments(const struct parsed *parsed, struct argp_state *state) {
    const struct client_command *command = parsed->options.command;
    if (command == NULL) {
        argp_error(state, parsed->words[0] == '\0' ? "which command?" : "'%s' what?",
                   parsed->words);
    } else if (parsed->options.argument_count < command->least) {
        argp_error(state, "%s needs %s", command->words, command->arguments);
    }
}

/* The number by which argp knows an option. An alias has the number of the option above it. */
static int key_of(const struct client_option *option) {
    const struct client_option *meant = option->is_alias ? option - 1 : option;
    return meant->letter != 0 ? meant->letter : FIRST_LONG_KEY + (int)meant->id;
}

static error_t parse_option(int key, char *argument, struct argp_state *state) {
    struct parsed *parsed = state->input;
    if (key == ARGP_KEY_ARG) {
        take_word(parsed, argument, state);
        return 0;
    }
    if (key == ARGP_KEY_END && !parsed->options.help && !parsed->options.version) {
        check_arguments(parsed, state);
        return 0;
    }
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        if (key_of(&client_options[id]) == key) {
            parsed->given[id] = true;
            store_option(id, argument, &parsed->options, state);
            return 0;
        }
    }
    return ARGP_ERR_UNKNOWN;
}

/* The history records why a person overrode the group, so these commands need --reason. So does any
 * command but `plan` that skips a gate or declares something dead. */
static bool reason_is_missing(const struct options *options) {
    static const char *const need[] = {"veto",    "pause",  "maintenance",
                                       "release", "cancel", "reject"};
    bool needed = (options->skip_count > 0 || options->dead_count > 0) &&
                  !text_equal(options->command->words, "plan");
    for (size_t i = 0; i < ARRAY_LENGTH(need); i++) {
        needed = needed || text_equal(options->command->words, need[i]);
    }
    return needed && (options->reason == NULL || options->reason[0] == '\0');
}

static int check_options(const struct parsed *parsed) {
    const struct client_command *command = parsed->options.command;
    bool ignores_pki = client_lists(command, OPTION_IGNORE_OTHER_PKI);
    for (size_t o = 0; o < OPTION_COUNT; o++) {
        const struct client_option *option = &client_options[o];
        bool ignored = ignores_pki && option->section == SECTION_PKI;
        if (parsed->given[o] && !ignored && !client_takes(command, option)) {
            return complain_with(EXIT_USAGE, "%s takes no --%s", command->words, option->name);
        }
    }
    if (parsed->options.markdown && !text_equal(command->words, "report")) {
        return complain_with(EXIT_USAGE,
                             "-o of %s is table, json or yaml; only report has markdown",
                             command->words);
    }
    if (reason_is_missing(&parsed->options)) {
        return complain_with(EXIT_USAGE, "%s needs --reason TEXT: it is kept in history",
                             command->words);
    }
    return EXIT_DONE;
}

static void run_argp(int argc, char **argv, struct parsed *parsed) {
    struct argp_option known[OPTION_COUNT + 1] = {0};
    for (size_t o = 0; o < OPTION_COUNT; o++) {
        const struct client_option *option = &client_options[o];
        known[o] =
            (struct argp_option){.name = option->name,
                                 .key = key_of(option),
                                 .arg = option->value,
                                 .flags = option->value_is_optional ? OPTION_ARG_OPTIONAL : 0};
    }
    const struct argp parser = {.options = known, .parser = parse_option};
    (void)argp_parse(&parser, argc, argv, ARGP_NO_HELP, NULL, parsed);
    parsed->options.has_expected = parsed->given[OPTION_EXPECTED];
}

enum exit_code client_parse(int argc, char **argv, struct options *ret_options) {
    static char words[WORDS_SIZE];
    struct parsed parsed = {0};
    parsed.options.timeout_ms = TIMEOUT_DEFAULT_MS;
    argp_err_exit_status = EXIT_USAGE;
    if (!arguments_prepare(&argc, argv)) {
        return EXIT_USAGE;
    }
    run_argp(argc, argv, &parsed);
    if (parsed.options.version) {
        parsed.options.command = client_find_command("version");
        parsed.options.endpoints = ""; /* print only this program's version */
    } else if (parsed.options.help) {
        memcpy(words, parsed.words, sizeof words);
        parsed.options.command = client_find_command("help");
        parsed.options.arguments[0] = words;
        parsed.options.argument_count = words[0] == '\0' ? 0 : 1;
    }
    *ret_options = parsed.options;
    bool only_informs = parsed.options.version || parsed.options.help;
    return only_informs ? EXIT_DONE : (enum exit_code)check_options(&parsed);
}
