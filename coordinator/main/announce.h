/* Sends one message to every receiver of the spec. */
#ifndef MAIN_ANNOUNCE_H
#define MAIN_ANNOUNCE_H

#include "node.h"

/* operator_calls.try_messages */
bool node_try_messages(void *context, const char *service, operator_tried_cb callback,
                       void *callback_context);
/* runs_options.tell */
bool node_tell_for_run(void *context, const struct run *run, runs_told_cb on_told,
                       void *told_context);

#endif
