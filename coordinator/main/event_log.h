/* Writes the events of history, and refused commands, to the node's log. */
#ifndef MAIN_EVENT_LOG_H
#define MAIN_EVENT_LOG_H

#include "node.h"

struct event_log {
    uint64_t replay_end_log_index; /* last entry of the own log at the start; 0: behind us */
    uint64_t logged_count;         /* events of history that the log has, or had before */
};

/* Until node_begin_event_log, every entry counts as one that an earlier process has logged. */
void node_expect_replay(struct noctuad *node);
void node_begin_event_log(struct noctuad *node);
void node_log_applied(struct noctuad *node, uint64_t index, const struct command *command,
                      enum core_error result);

#endif
