/* The file of open incidents. */
#ifndef MAIN_INCIDENT_FILE_H
#define MAIN_INCIDENT_FILE_H

#include "node.h"

/* ERROR_NOT_FOUND: there is no file. */
enum error_code node_read_incidents(const struct node_config *config, struct buffer *out,
                                    struct error *error);
enum error_code node_write_incidents(const struct node_config *config, const struct buffer *text,
                                     struct error *error);
/* An empty list, in a new data directory. */
enum error_code node_create_incidents(const struct node_config *config, struct error *error);

#endif
