/* An errand is one message to one receiver, until the receiver has it and that is committed.
 * Errands may be lost at any moment: committed state says who was told what (core/message.h). */
#ifndef MAIN_ERRANDS_H
#define MAIN_ERRANDS_H

#include "notify/messenger.h"
#include "node.h"

/* Tries for an hour, and commits `told` afterwards. on_first (may be NULL) gets the first outcome
 * alone. False: no memory, and no callback. */
bool errand_send(struct noctuad *node, const struct notify_receiver *receiver,
                 const struct message *message, const struct command_told *told,
                 message_cb on_first, void *context);

/* Whether the receiver's last message about the same move or run isn't committed yet. */
bool errand_is_under_way(const struct noctuad *node, const struct command_told *told);

/* Proposes again what an earlier proposal failed to commit. */
void errands_commit(struct noctuad *node);
/* This node leads no more. */
void errands_drop(struct noctuad *node);

#endif
