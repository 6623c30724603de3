/* Writes the events of the group's history, refused commands, and what is wrong with this node's
 * file to the node's log on standard error. round.c calls this file. */
#include "main/node.h"

#include "base/log.h"
#include "base/text.h"

/* Returns whether the entry that is being applied was already in this node's Raft log when the
 * process started. An earlier process has then logged its events. */
static bool is_replay(struct noctuad *node) {
    if (node->replay_end_log_index > 0) {
        struct replica_status status;
        replica_read_status(node->replica, &status);
        if (status.applied_log_index >= node->replay_end_log_index) {
            node->replay_end_log_index = 0;
        }
    }
    return node->replay_end_log_index > 0;
}

static void log_events(struct noctuad *node, const struct state *state) {
    uint64_t oldest = state->event_count > EVENT_MAX ? state->event_count - EVENT_MAX : 0;
    uint64_t first = node->logged_event_count > oldest ? node->logged_event_count : oldest;
    enum log_event name = is_replay(node) ? LOG_STATE_EVENT_REPLAYED : LOG_STATE_EVENT;
    for (uint64_t i = first; i < state->event_count; i++) {
        const struct event *event = &state->events[i % EVENT_MAX];
        const struct log_field fields[] = {
            LOG_TEXT("kind", event_kind_text(event->kind)),
            LOG_U64("index", event->index),
            LOG_TEXT("service", event->service),
            LOG_TEXT("region", event->region),
            LOG_TEXT("to", event->to),
            LOG_TEXT("subject", event->subject),
            LOG_U64("epoch", event->epoch),
            LOG_U64("value", event->value),
            LOG_TEXT("actor", event->actor),
            LOG_TEXT("why", event->detail),
        };
        log_write(name, fields, ARRAY_LENGTH(fields));
    }
    node->logged_event_count = state->event_count;
}

void node_log_applied(struct noctuad *node, uint64_t index, const struct command *command,
                      enum core_error result) {
    if (result != CORE_OK) {
        LOG_EVENT(COMMAND_REFUSED, LOG_TEXT("command", command_kind_text(command->kind)),
                  LOG_TEXT("code", core_error_name(result)), LOG_U64("index", index),
                  LOG_TEXT("why", core_error_text(result)));
    }
    log_events(node, node->state);
}

void node_begin_event_log(struct noctuad *node) {
    struct replica_status status;
    replica_read_status(node->replica, &status);
    node->replay_end_log_index = status.last_log_index;
    /* At startup, the state already has the events that were loaded from the snapshot. Mark them as
     * logged, so that they aren't written to the node's log again. */
    node->logged_event_count = node->state->event_count;
}

void node_log_file_trouble(struct noctuad *node, const struct facts *facts) {
    struct node_file_trouble trouble;
    uint32_t self = state_find_node(facts->state, node->id);
    if (self == NONE_INDEX) {
        return;
    }
    if (node_file_judge(facts, self, &trouble) && !text_equal(trouble.what, node->logged_trouble)) {
        LOG_EVENT(CONFIG_DISAGREES, LOG_TEXT("why", trouble.what), LOG_TEXT("advice", trouble.cure),
                  LOG_TEXT("command", trouble.command));
    }
    (void)TEXT_COPY(node->logged_trouble, trouble.what);
}
