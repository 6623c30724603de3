/* A leader hands leadership over by itself to a node that can do more (explain/heir.h). */
#include "explain/documents.h"
#include "base/log.h"
#include "node.h"

static void on_handed_over(void *context, enum error_code error) {
    (void)context;
    if (error != ERROR_OK) {
        LOG_EVENT(LEADERSHIP_KEPT, LOG_TEXT("why", error_text(error)));
    }
}

void node_look_for_heir(struct noctuad *node) {
    struct api_facts facts;
    char reason[REASON_SIZE];
    if (node->transferred != NULL || node->ending) {
        return;
    }
    node_facts(node, &facts);
    uint32_t heir = heir_by_clock(&facts, &node->heir_memory);
    if (heir != NONE_INDEX) {
        (void)document_clock_line(&facts, reason, sizeof reason);
    } else {
        heir = heir_by_reach(&facts, &node->reach_memory, reason);
    }
    if (heir != NONE_INDEX) {
        LOG_EVENT(LEADERSHIP_TRANSFER, LOG_TEXT("to", facts.state->nodes[heir].name),
                  LOG_TEXT("actor", "auto"), LOG_TEXT("reason", reason));
        (void)node_transfer(node, facts.state->nodes[heir].id, on_handed_over, node);
    }
}
