/* Creates one driver for each kind of target, and keeps their credentials fresh. */
#ifndef MAIN_DRIVERS_H
#define MAIN_DRIVERS_H

#include "node.h"

enum error_code node_create_drivers(struct noctuad *node, struct error *error);
void node_prepare_drivers(struct noctuad *node);

#endif
