/* Handles `transfer-leader`. The request itself isn't written to the log. The history shows the
 * LEADER entry of the new leader, which is called the heir here. */
#include <inttypes.h>
#include <string.h>

#include "handover/heir.h"
#include "base/advice.h"
#include "base/log.h"
#include "server_private.h"

static void answer(struct operator_request *request, const char *leader, const char *was) {
    struct facts facts = server_facts(request->server);
    struct answer answer = {.document = json_pack("{ss}", "leader", leader),
                            .index = facts.state->applied_index};
    answer_say(&answer, "%s leads%s.", leader, was);
    request_answer(request, &answer);
}

static void on_transferred(void *context, enum error_code error) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    if (error == ERROR_OK) {
        answer(request, request->node_name, " now");
    } else if (error == ERROR_NOT_LEADER) {
        request_fail_not_leader(request);
    } else {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_READY",
                     "%s didn't take over in time (%s), so nothing has changed. %s shows "
                     "how far it is",
                     request->node_name, error_text(error), ADVICE(nodes));
    }
    request_end(request);
}

/* Returns the index of the node that is to lead. NONE_INDEX means that the request was answered. */
static uint32_t find_heir(struct operator_request *request, const struct facts *facts) {
    const char *to = request->message->transfer_leader->to;
    uint32_t heir = to[0] == '\0' ? heir_choose(facts) : state_find_node_name(facts->state, to);
    if (to[0] == '\0') {
        if (heir == NONE_INDEX) {
            request_fail(request, EXIT_CODE_REFUSED, "NOT_READY",
                         "no other node is up, up to date and has a correct clock, so %s stays "
                         "the leader. %s shows the nodes",
                         facts->node, ADVICE(nodes));
        }
        return heir;
    }
    if (heir == NONE_INDEX) {
        request_fail_node(request, facts, to);
    } else if (facts->state->nodes[heir].id == facts->leader_id) {
        answer(request, to, " already");
    } else if (!facts->links[heir].up) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_READY",
                     "%s is silent, so it can't lead: choose another (%s)", to, ADVICE(nodes));
    } else if (heir_entries_behind(facts, heir) > HEIR_BEHIND_MAX) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_READY",
                     "%s is %" PRIu64 " entries behind: wait until it has caught up (%s)", to,
                     heir_entries_behind(facts, heir), ADVICE(nodes));
    } else if (heir_has_wrong_clock(facts, heir)) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_READY",
                     "the clock of %s is wrong, so it would hand leadership on at once: fix "
                     "its NTP",
                     to);
    } else {
        return heir;
    }
    return NONE_INDEX;
}

void operator_transfer_begin(struct operator_request *request, const struct facts *facts) {
    const struct operator_calls *calls = &request->server->calls;
    if (!request_has_role(request, ROLE_OPERATOR, "transfer-leader") ||
        !request_may_act(request, facts, "")) {
        return;
    }
    uint32_t heir = find_heir(request, facts);
    if (heir == NONE_INDEX) {
        return;
    }
    memcpy(request->node_name, facts->state->nodes[heir].name, sizeof request->node_name);
    LOG_EVENT(LEADERSHIP_TRANSFER, LOG_TEXT("to", request->node_name),
              LOG_TEXT("actor", request->client->actor),
              LOG_TEXT("reason", request->message->transfer_leader->reason));
    request->waiting = true;
    if (!calls->transfer(calls->context, facts->state->nodes[heir].id, on_transferred, request)) {
        request->waiting = false;
        request_fail(request, EXIT_CODE_REFUSED, "BUSY",
                     "leadership is being handed over already: %s", ADVICE(nodes));
    }
}
