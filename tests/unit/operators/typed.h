/* noctuactl in the test's own process: a line is typed as in a shell, goes through its parser and
 * its commands, and what it asks is handed to the test. */
#ifndef TEST_OPERATORS_TYPED_H
#define TEST_OPERATORS_TYPED_H

#include "noctua.pb-c.h"

#define TYPED_ID "7-00ff" /* the ID of every command */

/* `command`: it changes something. The reply is the callee's, until it is called again. NULL means
 * that the answer was lost. */
typedef const Noctua__Reply *(*typed_ask)(Noctua__Request *request, bool command);

/* Its exit status; "yes" is said to every question. */
int type_line(const char *line, typed_ask ask);

#endif
