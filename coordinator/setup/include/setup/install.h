/* `noctuad install`: what main.c, install.c and install_start.c share. Each function prints what it
 * has to say, and returns the exit status. */
#ifndef SETUP_INSTALL_H
#define SETUP_INSTALL_H

#include "config/config.h"

#define CONFIG_DEFAULT "/etc/noctua/noctuad.yaml"

struct installation {
    const char *config_path;
    struct node_config config; /* the configuration that is being installed */
    bool has_written;          /* this run has written at least one file */
};

/* Installs a bundle: the file from `noctuactl init` that holds one node's configuration,
 * certificates and secrets. Reads it from standard input if `bundle_path` is NULL or "-". */
int install_bundle(const char *bundle_path, const char *config_path);

/* Checks the installed files, and starts the node if systemd can do that. */
int install_check_and_start(const struct installation *installation);

#endif
