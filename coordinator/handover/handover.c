/* Carries out transfers of the leadership, one at a time (see handover/handover.h). heir.c chooses
 * the next leader, and the module `replica` (Raft) does the transfer. */
#include "handover/handover.h"

#include "base/log.h"
#include "explain/group.h"

static void on_transferred(void *context, enum error_code error) {
    struct handover *handover = context;
    replica_transfer_cb callback = handover->callback;
    handover->callback = NULL;
    callback(handover->context, error);
}

bool handover_begin(struct handover *handover, uint64_t to, replica_transfer_cb callback,
                    void *context) {
    if (handover_is_under_way(handover)) {
        return false;
    }
    handover->callback = callback;
    handover->context = context;
    replica_transfer(handover->replica, to, on_transferred, handover);
    return true;
}

static void log_failure(void *context, enum error_code error) {
    (void)context;
    if (error != ERROR_OK) {
        LOG_EVENT(LEADERSHIP_KEPT, LOG_TEXT("why", error_text(error)));
    }
}

void handover_if_better(struct handover *handover, const struct facts *facts) {
    char reason[REASON_SIZE];
    if (handover_is_under_way(handover)) {
        return;
    }
    uint32_t heir = heir_by_clock(facts, &handover->clock_memory);
    if (heir != NONE_INDEX) {
        (void)document_clock_line(facts, reason, sizeof reason);
    } else {
        heir = heir_by_reach(facts, &handover->reach_memory, reason);
    }
    if (heir != NONE_INDEX) {
        LOG_EVENT(LEADERSHIP_TRANSFER, LOG_TEXT("to", facts->state->nodes[heir].name),
                  LOG_TEXT("actor", "auto"), LOG_TEXT("reason", reason));
        (void)handover_begin(handover, facts->state->nodes[heir].id, log_failure, NULL);
    }
}

void handover_at_shutdown(struct handover *handover, uint32_t heir) {
    const struct state *state = replica_state(handover->replica);
    if (!handover_is_under_way(handover)) {
        LOG_EVENT(LEADERSHIP_TRANSFER, LOG_TEXT("to", ""), LOG_TEXT("actor", ""),
                  LOG_TEXT("reason", "this node ends"));
        (void)handover_begin(handover, heir == NONE_INDEX ? 0 : state->nodes[heir].id, log_failure,
                             NULL);
    }
}
