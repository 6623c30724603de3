/* Reads `notify`, at the top of a spec and of a service, into findings and struct notify. */
#ifndef CONFIG_NOTIFY_READER_H
#define CONFIG_NOTIFY_READER_H

#include "config/notify.h"
#include "value/table.h"

extern const struct value_table notify_receiver_keys, notify_service_keys;

/* Reads the receivers. `node` is NULL if the spec has none. Must be called after the services were
 * read, because a receiver's `components` may name them. */
void read_receivers(const struct yaml_node *node, struct notify *notify,
                    struct spec_findings *findings);
/* Adds the named service to `notify`. This is done for every service, even if `node` is NULL. */
void read_service_notify(const char *service, const struct yaml_node *node, struct notify *notify,
                         struct spec_findings *findings);

/* notify_text.c: whether a message's text may use `$name`. */
bool notify_is_variable(const char *name);
/* The first name behind a `$` that is no variable of a message; NULL: there is none. */
const char *notify_unknown_variable(const char *text, size_t *ret_length);

#endif
