/* Prepares the arguments for getopt: what it would misread, and options that don't exist. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/guess.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "commands/commands.h"

#define OPTION_NAME_SIZE 32

/* Finds an option as getopt does: by its whole name, or by a unique beginning. *ret_count gets the
 * number of options that match. */
static const struct client_option *find_option(const char *name, size_t length,
                                               uint32_t *ret_count) {
    const struct client_option *found = NULL;
    *ret_count = 0;
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        const struct client_option *option = &client_options[o];
        if (strncmp(option->name, name, length) != 0) {
            continue;
        }
        found = option;
        *ret_count += 1;
        if (strlen(option->name) == length) {
            *ret_count = 1;
            break;
        }
    }
    return found;
}

/* Handles an unknown option. If a known option is similar, this suggests it and returns false.
 * Otherwise it returns true, and getopt will complain. */
static bool complain_of_option(const char *typed, size_t length,
                               const struct client_command *command) {
    char names[OPTION_COUNT][OPTION_NAME_SIZE];
    const char *known[OPTION_COUNT];
    char wrong[OPTION_NAME_SIZE];
    char words[GUESS_SIZE];
    uint32_t count = 0;
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        if (command == NULL || client_takes(command, &client_options[o])) {
            (void)snprintf(names[count], OPTION_NAME_SIZE, "--%s", client_options[o].name);
            known[count] = names[count];
            count++;
        }
    }
    (void)snprintf(wrong, sizeof wrong, "%.*s", (int)length, typed);
    if (guess_word(wrong, known, count) == NULL) {
        return true;
    }
    (void)fprintf(stderr, "noctuactl: %s\n", guess_sentence("option", wrong, known, count, words));
    return false;
}

static void remove_argument(int *argc, char **argv, int at) {
    memmove(&argv[at], &argv[at + 1], (size_t)(*argc - at) * sizeof argv[0]);
    (*argc)--;
}

/* Rewrites "--wait 30" as "--wait=30". The value of --wait is optional, so getopt would take a
 * separate word for an argument of the command. */
static void join_wait(int *argc, char **argv, int at, char *joined, size_t size) {
    uint64_t value;
    const char *next = argv[at + 1];
    if (next != NULL &&
        (text_to_u64(next, 0, UINT64_MAX, &value) || text_to_duration_ms(next, &value))) {
        (void)snprintf(joined, size, "--wait=%s", next);
        argv[at] = joined;
        remove_argument(argc, argv, at + 1);
    }
}

/* After the command `runs`, --output without a form means the output of the run's programs. */
static bool means_full_output(const struct client_command *command, char *const *argv) {
    const char *next = argv[1] == NULL ? "" : argv[1];
    return text_equal(argv[0], "--output") && command != NULL &&
           client_lists(command, OPTION_FULL_OUTPUT) && !text_equal(next, "table") &&
           !text_equal(next, "json") && !text_equal(next, "yaml");
}

/* A command that was copied from a chat or a word processor may hold characters that only look
 * right: "–for" for "--for", curly quotes, or no-break spaces. Complains of such a word and returns
 * false, unless the word is the name of an existing file. */
static bool complain_of_lookalike(const char *word) {
    enum lookalike kind;
    for (const char *at = word; *at != '\0'; at++) {
        const char *what = text_lookalike(at, strlen(at), &kind);
        if (what != NULL && access(word, F_OK) != 0) {
            (void)fprintf(stderr,
                          "noctuactl: '%s' has %s in it: type it again, with plain -, \" "
                          "and blanks\n",
                          word, what);
            return false;
        }
    }
    return true;
}

/* A script or a $(cat FILE) with Windows line ends leaves a carriage return after a word. */
static void drop_carriage_returns(int argc, char **argv) {
    for (int i = 1; i < argc; i++) {
        if (text_ends_with(argv[i], "\r") && access(argv[i], F_OK) != 0) {
            argv[i][strlen(argv[i]) - 1] = '\0';
        }
    }
}

bool arguments_prepare(int *argc, char **argv) {
    static char joined[64];
    char words[64] = "";
    const struct client_command *command = NULL;
    const char *unknown = NULL;
    drop_carriage_returns(*argc, argv);
    for (int i = 1; i < *argc && !text_equal(argv[i], "--"); i++) {
        uint32_t count = 0;
        if (text_equal(argv[i], "-?") || text_equal(argv[i], "--usage")) {
            argv[i] = (char *)"--help";
        } else if (means_full_output(command, &argv[i])) {
            argv[i] = (char *)"--full-output";
        } else if (text_starts_with(argv[i], "--")) {
            size_t length = strcspn(argv[i], "=");
            const struct client_option *option = find_option(argv[i] + 2, length - 2, &count);
            unknown = unknown == NULL && count == 0 ? argv[i] : unknown;
            if (text_equal(argv[i], "--wait")) {
                join_wait(argc, argv, i, joined, sizeof joined);
            } else if (count == 1 && option->value != NULL && argv[i][length] == '\0' &&
                       !option->value_is_optional) {
                i++; /* skip the option's value, which may look like an option */
            }
        } else if (text_equal(argv[i], "-o")) {
            i++;
        } else if (argv[i][0] != '-') {
            if (!complain_of_lookalike(argv[i])) {
                return false;
            }
            (void)TEXT_APPEND(words, "%s%s", words[0] == '\0' ? "" : " ", argv[i]);
            const struct client_command *longer = client_find_command(words);
            command = longer != NULL ? longer : command;
        }
    }
    return unknown == NULL || complain_of_option(unknown, strcspn(unknown, "="), command);
}
