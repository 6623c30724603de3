/* Finds the nodes' addresses and the user's certificate. Each of the two comes from the first of:
 *
 *   1. its option, --endpoints or --tls
 *   2. the saved settings of the group that --group names
 *   3. its variable, NOCTUA_ENDPOINTS or NOCTUA_TLS
 *   4. the saved settings of the group that NOCTUA_GROUP names, or of the only saved group
 *   5. the default, which suits a node's own machine
 *
 * A group's saved settings are the directory ~/.config/noctua/GROUP, which holds a user's
 * certificate and the file `endpoints`. No group is the current one: among several, the user must
 * choose, so that a command for one group never reaches another. */
#ifndef CLIENT_SETTINGS_H
#define CLIENT_SETTINGS_H

#include <limits.h>

#include "commands/commands.h"

#define SETTINGS_ENDPOINTS_FILE "endpoints"
#define SETTINGS_ENDPOINTS_SIZE 8192

/* The texts to which settings_find makes the options point. */
struct settings {
    char directory[PATH_MAX];
    char endpoints[SETTINGS_ENDPOINTS_SIZE];
    char origin[2 * PATH_MAX];
    struct error error;
};

/* Returns the directory that holds the saved groups. It may not exist. */
enum error_code settings_root(char ret_path[PATH_MAX], struct error *error);

/* Whether the user surely has no certificate. Call this after settings_find. */
bool settings_lack_certificate(const struct options *options);

/* Completes `endpoints` and `tls` in the options, and sets `settings_origin`. A failure is kept in
 * `settings_error`, because it matters only to a command that asks the group. */
void settings_find(struct options *options, struct settings *settings);

#endif
