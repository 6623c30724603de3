/* Builds the table of options from options.def, and answers which command takes which option. */
#include "option_table.h"

#include "commands.h"

const struct client_option client_options[OPTION_COUNT] = {
#define OPTION(id_, section_, store, name_, value_, ...)                                           \
    {.id = OPTION_##id_,                                                                           \
     .section = SECTION_##section_,                                                                \
     .name = (name_),                                                                              \
     .value = (value_),                                                                            \
     .help = __VA_ARGS__},
#include "options.def"
#undef OPTION
};

bool client_lists(const struct client_command *command, enum option_id id) {
    const enum option_id *listed = command->options;
    while (listed != NULL && *listed != OPTION_LIST_END) {
        if (*listed++ == id) {
            return true;
        }
    }
    return false;
}

bool client_is_own(const struct client_command *command, const struct client_option *option) {
    return client_lists(command, option->is_alias ? option->id - 1 : option->id);
}

bool client_takes(const struct client_command *command, const struct client_option *option) {
    return option->section == SECTION_EVERYWHERE || client_is_own(command, option);
}
