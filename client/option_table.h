/* The table of noctuactl's options, made from the rows of options.def. The parser, the help, the
 * shell completion and the manual all read this table. */
#ifndef CLIENT_OPTION_TABLE_H
#define CLIENT_OPTION_TABLE_H

#include <stdbool.h>

#define TLS_DEFAULT "/etc/noctua/tls"

enum option_id {
#define OPTION(id, ...) OPTION_##id,
#include "options.def"
#undef OPTION
    OPTION_COUNT,
    /* Two marks that stand only in a command's list of options: */
    OPTION_LIST_END,
    OPTION_IGNORE_OTHER_PKI, /* the command accepts and ignores the other options of SECTION_PKI */
};

enum option_section { SECTION_EVERYWHERE, SECTION_MOVES, SECTION_PKI };

struct client_option {
    enum option_id id;
    enum option_section section;
    const char *name;
    const char *value; /* the placeholder in the help; NULL if the option has no value */
    const char *help;
    char letter; /* the short form, or 0 */
    bool value_is_optional;
    bool is_alias; /* another name for the option in the row above */
};

extern const struct client_option client_options[OPTION_COUNT];

struct client_command;
/* Whether the command's row lists this option or mark. */
bool client_lists(const struct client_command *command, enum option_id id);
/* Whether the option is one of the command's own, under either of its names. */
bool client_is_own(const struct client_command *command, const struct client_option *option);
/* Whether the option is the command's own, or one that every command takes. */
bool client_takes(const struct client_command *command, const struct client_option *option);

#endif
