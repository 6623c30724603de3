#include "handing_over.h"

#include "explain/documents.h"
#include "base/log.h"
#include "facts.h"

static void on_transferred(void *context, enum error_code error) {
    struct noctuad *node = context;
    operator_barrier_cb callback = node->handing_over->transferred;
    node->handing_over->transferred = NULL;
    callback(node->handing_over->transferred_context, error);
}

bool node_transfer(struct noctuad *node, uint64_t to, operator_barrier_cb callback, void *context) {
    if (node->handing_over->transferred != NULL) {
        return false;
    }
    node->handing_over->transferred = callback;
    node->handing_over->transferred_context = context;
    replica_transfer(node->replica, to, on_transferred, node);
    return true;
}

static void on_handed_over(void *context, enum error_code error) {
    (void)context;
    if (error != ERROR_OK) {
        LOG_EVENT(LEADERSHIP_KEPT, LOG_TEXT("why", error_text(error)));
    }
}

void node_look_for_heir(struct noctuad *node) {
    struct facts facts;
    char reason[REASON_SIZE];
    if (node->handing_over->transferred != NULL || node->ending) {
        return;
    }
    node_facts(node, &facts);
    uint32_t heir = heir_by_clock(&facts, &node->handing_over->heir_memory);
    if (heir != NONE_INDEX) {
        (void)document_clock_line(&facts, reason, sizeof reason);
    } else {
        heir = heir_by_reach(&facts, &node->handing_over->reach_memory, reason);
    }
    if (heir != NONE_INDEX) {
        LOG_EVENT(LEADERSHIP_TRANSFER, LOG_TEXT("to", facts.state->nodes[heir].name),
                  LOG_TEXT("actor", "auto"), LOG_TEXT("reason", reason));
        (void)node_transfer(node, facts.state->nodes[heir].id, on_handed_over, node);
    }
}
