/* Completion for bash and zsh, from the tables of commands and options. A script knows the words of
 * the tables. For the names in a group it calls `noctuactl completion names KIND [SERVICE]`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "commands/commands.h"
#include "core/gate.h"

#define WORD_SIZE 64

/* --- names in the group --- */

/* For a placeholder in the tables of commands and options, such as SERVICE, this says where the
 * names are found: in which query's document, in which array, and under which key. */
static const struct name_source {
    const char *kind, *question, *rows, *key;
} name_sources[] = {
    {"SERVICE", "status", "services", "name"},    {"REGION", "status", "regions", "name"},
    {"RUNBOOK", "report", "runbooks", "runbook"}, {"NUMBER", "runs", "runs", "number"},
    {"NODE", "nodes", "nodes", "name"},           {"OLD", "nodes", "nodes", "name"},
};

static const struct name_source *find_source(const char *kind) {
    for (size_t i = 0; i < ARRAY_LENGTH(name_sources); i++) {
        if (text_equal(name_sources[i].kind, kind)) {
            return &name_sources[i];
        }
    }
    return NULL;
}

/* The shell expands what is printed here, so print only numbers and plain names. */
static void print_rows(const json_t *rows, const char *key) {
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (json_is_integer(json_object_get(row, key))) {
            (void)printf("%" PRIu64 "\n", field_u64(row, key));
        } else if (text_is_name(field_text(row, key), WORD_SIZE - 1)) {
            (void)printf("%s\n", field_text(row, key));
        }
    }
}

static int print_names(const struct options *options, const struct name_source *source) {
    struct answer answer =
        ask_question(options, source->question, options->arguments[2], ASK_ANY_NODE);
    print_rows(json_object_get(answer.document, source->rows), source->key);
    return answer_finish(&answer);
}

/* --- the tables, as functions that both shells read --- */

/* Prints the shell code that offers completions for a placeholder, such as "SERVICE", "[RUNBOOK]",
 * "FILE|DIR" or "bash|zsh". */
static void print_offer(const char *text, size_t length) {
    char kind[WORD_SIZE];
    size_t brackets = text[0] == '[' ? 1 : 0;
    (void)snprintf(kind, sizeof kind, "%.*s", (int)(length - 2 * brackets), text + brackets);
    kind[strcspn(kind, ",")] = '\0'; /* "REGION,..." */
    if (find_source(kind) != NULL) {
        (void)printf("names=%s", kind);
    } else if (strstr(kind, "FILE") != NULL || text_equal(kind, "DIR")) {
        (void)printf("paths=%s", text_equal(kind, "DIR") ? "directories" : "files");
    } else if (text_equal(kind, "GATE")) {
        (void)printf("offers='");
        for (unsigned g = 0; g < GATE_COUNT; g++) {
            enum gate gate = (enum gate)g;
            if (gate_is_manual(gate) && gate_is_skippable(gate)) {
                (void)printf(" %s", gate_word(gate));
            }
        }
        (void)printf("'");
    } else if (text_equal(kind, "COMMAND")) {
        (void)printf("_noctuactl_command ''");
    } else {
        for (char *bar = strchr(kind, '|'); bar != NULL; bar = strchr(bar, '|')) {
            *bar = ' ';
        }
        (void)printf("offers='%s'", text_equal(kind, "FORM")   ? "table json yaml"
                                    : text_equal(kind, "ROLE") ? "viewer operator admin"
                                    : kind[0] >= 'a'           ? kind
                                                               : "");
    }
}

/* The words that may follow `done` ("" or "spec"), each once. */
static void print_next_words(const char *done) {
    size_t length = strlen(done);
    const char *last = "";
    size_t last_length = 0;
    for (uint32_t i = 0; i < client_command_count; i++) {
        const char *words = client_commands[i].words;
        if (length > 0 && (!text_starts_with(words, done) || words[length] != ' ')) {
            continue;
        }
        const char *word = words + length + (length > 0 ? 1 : 0);
        size_t word_length = strcspn(word, " ");
        if (word_length != last_length || strncmp(word, last, word_length) != 0) {
            (void)printf(" %.*s", (int)word_length, word);
        }
        last = word;
        last_length = word_length;
    }
}

/* `command` is NULL if the words are only the beginning of commands, as "spec" is. */
static void print_command_case(const char *words, const struct client_command *command) {
    (void)printf("    '%s') offers='", words);
    print_next_words(words);
    (void)printf("' flags='");
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        const struct client_option *option = &client_options[o];
        if (command == NULL ? option->section == SECTION_EVERYWHERE
                            : client_takes(command, option)) {
            (void)printf(" --%s", option->name);
        }
    }
    (void)printf("' ;;\n");
}

static void print_commands(void) {
    char last[WORD_SIZE] = "";
    (void)printf("# The words and the options that may follow a command. Fails if $1 is none.\n"
                 "_noctuactl_command() {\n    case $1 in\n");
    print_command_case("", NULL);
    for (uint32_t i = 0; i < client_command_count; i++) {
        const char *words = client_commands[i].words;
        char first[WORD_SIZE];
        (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(words, " "), words);
        if (!text_equal(first, last) && client_find_command(first) == NULL) {
            print_command_case(first, NULL);
        }
        print_command_case(words, &client_commands[i]);
        (void)TEXT_COPY(last, first);
    }
    (void)printf("    *) return 1 ;;\n    esac\n}\n\n");
}

static void print_arguments(void) {
    (void)printf("# What a command takes after so many arguments.\n"
                 "_noctuactl_argument() {\n    case \"$1 $2\" in\n");
    for (uint32_t i = 0; i < client_command_count; i++) {
        const struct client_command *command = &client_commands[i];
        const char *argument = command->arguments;
        for (unsigned place = 0; *argument != '\0'; place++) {
            size_t length = strcspn(argument, " ");
            (void)printf("    '%s %u') ", command->words, place);
            print_offer(argument, length);
            (void)printf(" ;;\n");
            argument += length + strspn(argument + length, " ");
        }
    }
    (void)printf("    'help 1') _noctuactl_command \"$first\" ;;\n    esac\n}\n\n");
}

static void print_values(void) {
    (void)printf("# What an option takes. Fails if no value follows $1.\n"
                 "_noctuactl_value() {\n    case $1 in\n");
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        const struct client_option *option = &client_options[o];
        if (option->value != NULL && !option->value_is_optional) {
            (void)printf("    --%s", option->name);
            if (option->letter != 0) {
                (void)printf(" | -%c", option->letter);
            }
            (void)printf(") ");
            print_offer(option->value, strlen(option->value));
            (void)printf(" ;;\n");
        }
    }
    (void)printf("    *) return 1 ;;\n    esac\n}\n\n");
}

static const char offer_function[] =
    "# Arguments: the program, the words before the cursor, the word at the cursor.\n"
    "# Sets `offers` (words) and `paths` (files, directories or nothing).\n"
    "_noctuactl_offer() {\n"
    "    local program=$1 typed= first= option= count=0 flags= names= word\n"
    "    local -a reach=()\n"
    "    shift\n"
    "    while (($# > 1)); do\n"
    "        word=$1\n"
    "        shift\n"
    "        if [[ -z $option && $word == --*=* ]]; then\n"
    "            option=${word%%=*} word=${word#*=}\n"
    "        fi\n"
    "        if [[ $option == --group || $option == --endpoints || $option == --tls ]]; then\n"
    "            [[ $word == '~/'* ]] && word=$HOME/${word#*/}\n"
    "            reach+=(\"$option\" \"$word\") option=\n"
    "        elif [[ -n $option ]]; then\n"
    "            option=\n"
    "        elif [[ $word == -* ]]; then\n"
    "            _noctuactl_value \"$word\" && option=$word\n"
    "        elif ((count == 0)) && _noctuactl_command \"${typed:+$typed }$word\"; then\n"
    "            typed=${typed:+$typed }$word\n"
    "        else\n"
    "            first=${first:-$word} count=$((count + 1))\n"
    "        fi\n"
    "    done\n"
    "    offers= paths= names=\n"
    "    [[ $1 == --*=* ]] && option=${1%%=*}\n"
    "    if [[ -n $option ]]; then\n"
    "        _noctuactl_value \"$option\"\n"
    "    elif [[ $1 == -* ]]; then\n"
    "        _noctuactl_command \"$typed\"\n"
    "        offers=$flags\n"
    "    else\n"
    "        ((count == 0)) && _noctuactl_command \"$typed\"\n"
    "        _noctuactl_argument \"$typed\" $count\n"
    "    fi\n"
    "    [[ $names == RUNBOOK ]] || first=\n"
    "    [[ $program == '~/'* ]] && program=$HOME/${program#*/}\n"
    "    [[ -z $names ]] || offers+=\" $(\"$program\" \"${reach[@]}\" --timeout 1s \\\n"
    "        completion names \"$names\" \"$first\" 2>/dev/null)\"\n"
    "}\n\n";

static void print_shared(void) {
    print_commands();
    print_arguments();
    print_values();
    (void)fputs(offer_function, stdout);
}

/* --- the shells --- */

static const char bash_function[] =
    "_noctuactl() {\n"
    "    local current=${COMP_WORDS[COMP_CWORD]} offers paths word glued=\n"
    "    local -a line=()\n"
    "    # bash has cut the words at = and :\n"
    "    for word in \"${COMP_WORDS[@]:0:COMP_CWORD+1}\"; do\n"
    "        if [[ -n $glued || $word == [=:] ]]; then\n"
    "            line[${#line[@]} - 1]+=$word\n"
    "        else\n"
    "            line+=(\"$word\")\n"
    "        fi\n"
    "        [[ $word == [=:] ]] && glued=yes || glued=\n"
    "    done\n"
    "    [[ $current == = ]] && current=\n"
    "    _noctuactl_offer \"${line[@]}\"\n"
    "    [[ -z $paths ]] || compopt -o filenames 2>/dev/null\n"
    "    case $paths in\n"
    "    files) mapfile -t COMPREPLY < <(compgen -f -- \"$current\") ;;\n"
    "    directories) mapfile -t COMPREPLY < <(compgen -d -- \"$current\") ;;\n"
    "    *) mapfile -t COMPREPLY < <(compgen -W \"$offers\" -- \"$current\") ;;\n"
    "    esac\n"
    "}\n"
    "complete -F _noctuactl noctuactl\n";

static const char zsh_function[] =
    "    local offers paths word typed=${(j: :)${(@)words[2,CURRENT-1]:#-*}}\n"
    "    local -a described\n"
    "    _noctuactl_offer \"${(@Q)words[1,CURRENT]}\"\n"
    "    compset -P '--[a-z-]##='\n"
    "    for word in ${=offers}; do\n"
    "        described+=(\"$word${meanings[${typed:+$typed }$word]:-$meanings[$word]}\")\n"
    "    done\n"
    "    case $paths in\n"
    "    files) _files ;;\n"
    "    directories) _files -/ ;;\n"
    "    *) _describe noctuactl described ;;\n"
    "    esac\n"
    "}\n"
    "if [[ $funcstack[1] == _noctuactl ]]; then\n"
    "    _noctuactl \"$@\"\n"
    "else\n"
    "    compdef _noctuactl noctuactl\n"
    "fi\n";

static void print_zsh_meaning(const char *dashes, const char *words, const char *meaning) {
    (void)printf("        '%s%s:", dashes, words);
    for (const char *p = meaning; *p != '\0'; p++) {
        (void)printf(*p == '\'' ? "'\\''" : "%c", *p);
    }
    (void)printf("'\n");
}

static void print_zsh(void) {
    (void)printf("#compdef noctuactl\n");
    print_shared();
    (void)printf("_noctuactl() {\n    local -A meanings\n    local row\n    local -a rows=(\n");
    for (uint32_t i = 0; i < client_command_count; i++) {
        print_zsh_meaning("", client_commands[i].words, client_commands[i].summary);
    }
    for (uint32_t o = 0; o < OPTION_COUNT; o++) {
        if (!client_options[o].is_alias) {
            print_zsh_meaning("--", client_options[o].name, client_options[o].help);
        }
    }
    (void)printf("    )\n    for row in $rows; do\n"
                 "        meanings[${row%%%%:*}]=:${row#*:}\n    done\n%s",
                 zsh_function);
}

int run_completion(const struct options *options) {
    const char *shell = options->arguments[0];
    uint32_t count = options->argument_count;
    const struct name_source *source = count > 1 ? find_source(options->arguments[1]) : NULL;
    if (text_equal(shell, "names") && source != NULL) {
        return print_names(options, source);
    }
    if (count == 1 && text_equal(shell, "bash")) {
        (void)printf("# bash completion of noctuactl\n");
        print_shared();
        (void)fputs(bash_function, stdout);
    } else if (count == 1 && text_equal(shell, "zsh")) {
        print_zsh();
    } else {
        return complain_with(EXIT_USAGE, "completion takes bash or zsh, not '%s'",
                             options->arguments[count - 1]);
    }
    return EXIT_DONE;
}
