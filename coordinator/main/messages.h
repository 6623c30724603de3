/* Tells people of moves and runs. */
#ifndef MAIN_MESSAGES_H
#define MAIN_MESSAGES_H

#include "node.h"

struct errand;
struct notify;

struct messages {
    struct errand *errands; /* who is being told */
    struct notify *notify;  /* as the spec of notify_spec_index says; NULL: not read yet */
    uint64_t notify_spec_index;
    struct receiver_trouble troubles[RECEIVER_MAX];
    uint32_t trouble_count;
};

void node_look_at_messages(struct noctuad *node, const struct facts *facts);
/* node->messages->notify becomes that of the committed spec. False: there is none. */
bool node_read_notify(struct noctuad *node);
/* What is wrong with a receiver; "": it is well. */
void node_note_receiver(struct noctuad *node, const char *name, const char *words);

#endif
