/* Loads the certificates, and the configuration again at SIGHUP. */
#ifndef MAIN_RELOAD_H
#define MAIN_RELOAD_H

#include "node.h"

/* The certificate and keys of the config, checked to be this node's. */
enum error_code node_load_identity(const struct node_config *config,
                                   struct tls_identity **ret_identity, struct error *error);
void node_on_reload_signal(uv_signal_t *signal, int number);

#endif
