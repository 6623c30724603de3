/* Requests to add a node to the group, to remove one, or to correct their regions. A change that
 * would put the quorum at risk is refused here. The replica allows only one change at a time. A
 * "stranger" is a known peer that isn't a node of the group yet. */
#include <inttypes.h>
#include <string.h>

#include "base/advice.h"
#include "base/allocate.h"
#include "base/guess.h"
#include "base/log.h"
#include "base/text.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/node_file.h"
#include "server_private.h"

static const struct stranger_facts *find_stranger(const struct facts *facts, const char *name) {
    for (uint32_t i = 0; i < facts->stranger_count; i++) {
        if (text_equal(facts->strangers[i].name, name)) {
            return &facts->strangers[i];
        }
    }
    return NULL;
}

void request_fail_node(struct operator_request *request, const struct facts *facts,
                       const char *wrong) {
    const char *names[NODE_MAX];
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        names[n] = facts->state->nodes[n].name;
    }
    request_fail_unknown(request, "NO_NODE", "node", wrong, names, facts->state->node_count);
}

/* Returns the name of a stranger that is similar to `wrong`, or "". */
static const char *guess_stranger(const struct facts *facts, const char *wrong) {
    const char *names[NODE_MAX];
    for (uint32_t i = 0; i < facts->stranger_count; i++) {
        names[i] = facts->strangers[i].name;
    }
    const char *near = guess_word(wrong, names, facts->stranger_count);
    return near == NULL ? "" : near;
}

static bool may_add(struct operator_request *request, const struct facts *facts, const char *name) {
    const struct operator_calls *calls = &request->server->calls;
    const char *near = guess_stranger(facts, name);
    const struct stranger_facts *stranger = find_stranger(facts, name);
    struct quorum now = facts_quorum(facts, NONE_INDEX);
    uint32_t seen = now.seen + 1;
    uint32_t need = (now.total + 1) / 2 + 1;
    if (state_find_node_name(facts->state, name) != NONE_INDEX) {
        request_fail(request, EXIT_CODE_REFUSED, "EXISTS", "%s belongs to the group already: %s",
                     name, ADVICE(nodes));
    } else if (calls->was_removed(calls->context, name)) {
        request_fail(request, EXIT_CODE_REFUSED, "NO_NODE",
                     "%s was removed from the group, and could vote twice if it came back. Wipe "
                     "that machine's data, and add it under a new name: `noctuactl init --add`",
                     name);
    } else if (stranger == NULL) {
        request_fail(request, EXIT_CODE_REFUSED, "NO_NODE",
                     "%s hasn't told the leader %s its address%s%s. Start it with a bundle from "
                     "`noctuactl init --add`, and check the firewalls",
                     name, facts->node, near[0] == '\0' ? "" : ": did you mean ", near);
    } else if (stranger->joining) {
        request_fail(request, EXIT_CODE_REFUSED, "EXISTS",
                     "%s is joining already: %s shows how far it is", name, ADVICE(nodes));
    } else if (facts->state->node_count + 1 > NODE_MAX) {
        request_fail(request, EXIT_CODE_REFUSED, "LIMIT", "a group has %d nodes at most", NODE_MAX);
    } else if (!stranger->up) {
        request_fail(
            request, EXIT_CODE_REFUSED, "NOT_READY",
            "%s doesn't answer. On that node, run `noctuad join`, then start noctuad. If it "
            "runs, check its address and the firewalls",
            name);
    } else if (seen < need) {
        request_fail(request, EXIT_CODE_REFUSED, "QUORUM",
                     "with %s, %" PRIu32 " nodes are needed, and only %" PRIu32
                     " can be reached: start the silent ones first (%s)",
                     name, need, seen, ADVICE(nodes));
    } else {
        return true;
    }
    return false;
}

static bool may_remove(struct operator_request *request, const struct facts *facts,
                       const char *name) {
    const struct stranger_facts *stranger = find_stranger(facts, name);
    uint32_t n = state_find_node_name(facts->state, name);
    bool has_vote = n != NONE_INDEX && !facts->links[n].joining;
    struct quorum left = facts_quorum(facts, n);
    if (n == NONE_INDEX && (stranger == NULL || !stranger->joining)) {
        request_fail_node(request, facts, name);
    } else if (has_vote && facts->state->nodes[n].id == facts->leader_id) {
        request_fail(request, EXIT_CODE_REFUSED, "LEADS", "%s leads. First: %s", name,
                     ADVICE(transfer_leader));
    } else if (has_vote && left.seen < left.need) {
        request_fail(request, EXIT_CODE_REFUSED, "QUORUM",
                     "without %s, %" PRIu32 " nodes are needed, and only %" PRIu32
                     " can be reached: add a node or start the silent ones first (%s)",
                     name, left.need, left.seen, ADVICE(nodes));
    } else if (has_vote && left.total < NODE_LEAST) {
        request_fail(request, EXIT_CODE_REFUSED, "QUORUM",
                     "without %s, %" PRIu32 " voting nodes are left, and the group can't lose "
                     "one of them: add another node first (%s does both)",
                     name, left.total, ADVICE(nodes_replace, name));
    } else {
        return true;
    }
    return false;
}

static void answer(struct operator_request *request) {
    struct facts facts = server_facts(request->server);
    const Noctua__MemberRequest *member = request->message->member;
    struct answer answer = {.document = document_nodes(&facts),
                            .index = facts.state->applied_index};
    if (member->kind == NOCTUA__MEMBER_REQUEST__KIND__ADD) {
        answer_say(&answer,
                   "%s joins: it gets its vote once it has the whole log. %s shows how far it "
                   "is",
                   member->node, ADVICE(nodes));
    } else if (member->kind == NOCTUA__MEMBER_REQUEST__KIND__ACCEPT_REGIONS) {
        char list[sizeof answer.message / 2] = "";
        for (uint32_t n = 0; n < facts.state->node_count; n++) {
            (void)TEXT_APPEND(list, "%s%s for %s", n == 0 ? "" : ", ", facts.state->nodes[n].name,
                              facts.state->nodes[n].region);
        }
        answer_say(&answer, "%s: %s",
                   request->command != NULL
                       ? "The nodes vote now"
                       : "Nothing changed: no node was started with another region. The "
                         "nodes vote",
                   list);
    } else {
        answer_say(&answer,
                   "%s is out of the group. Stop it, and never start it again under this name",
                   member->node);
    }
    request_answer(request, &answer);
}

static void on_changed(void *context, enum error_code error) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    if (error == ERROR_OK) {
        answer(request);
    } else if (error == ERROR_NOT_LEADER) {
        request_fail_not_leader(request);
    } else {
        request_fail(request, EXIT_CODE_UNREACHABLE, "UNKNOWN",
                     "the change may not have been made (%s): %s shows the group",
                     error_text(error), ADVICE(nodes));
    }
    request_end(request);
}

static void on_regions_proposed(void *context, enum error_code error, enum core_error result,
                                uint64_t index) {
    (void)index;
    on_changed(context, error == ERROR_OK && result != CORE_OK ? ERROR_CONFLICT : error);
}

/* Proposes the group's nodes again, each with the region that its file names. All regions change in
 * one entry. Between two entries, the nodes of one region might vote under two names. */
static void accept_regions(struct operator_request *request, const struct facts *facts) {
    const struct operator_calls *calls = &request->server->calls;
    const struct state *state = facts->state;
    uint32_t unheard = node_file_find_unheard(facts);
    if (unheard != NONE_INDEX) {
        request_fail(request, EXIT_CODE_REFUSED, "QUORUM",
                     "%s doesn't report which region its file names, and all regions must change "
                     "together: try again once %s shows that node",
                     state->nodes[unheard].name, ADVICE(nodes));
        return;
    }
    bool differs = false;
    for (uint32_t n = 0; n < state->node_count; n++) {
        differs = differs || node_file_other_region(facts, n) != NULL;
    }
    if (!differs) {
        answer(request);
        return;
    }
    request->command = allocate_zeroed(sizeof *request->command);
    request->command->kind = COMMAND_NODES;
    request->command->wall_ms = facts->wall_ms;
    struct command_nodes *c = &request->command->nodes;
    (void)TEXT_COPY(c->cluster, state->cluster);
    c->incarnation = state->incarnation;
    c->nodes_index = state->nodes_index;
    c->count = state->node_count;
    for (uint32_t n = 0; n < c->count; n++) {
        const struct node *node = &state->nodes[n];
        const char *region = node_file_other_region(facts, n);
        c->nodes[n].id = node->id;
        (void)TEXT_COPY(c->nodes[n].name, node->name);
        (void)TEXT_COPY(c->nodes[n].region, region != NULL ? region : node->region);
        memcpy(c->nodes[n].storage, node->storage, sizeof node->storage);
    }
    LOG_EVENT(MEMBERS_WANTED, LOG_TEXT("change", "regions"),
              LOG_TEXT("actor", request->client->actor),
              LOG_TEXT("reason", request->message->member->reason));
    request->waiting = true;
    calls->propose(calls->context, request->command, on_regions_proposed, request);
}

void operator_member_begin(struct operator_request *request, const struct facts *facts) {
    const Noctua__MemberRequest *member = request->message->member;
    const struct operator_calls *calls = &request->server->calls;
    bool add = member->kind == NOCTUA__MEMBER_REQUEST__KIND__ADD;
    if ((unsigned)member->kind > NOCTUA__MEMBER_REQUEST__KIND__ACCEPT_REGIONS) {
        request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown change");
        return;
    }
    if (!request_has_role(request, ROLE_ADMIN, "changing the group's nodes")) {
        return;
    }
    if (member->kind == NOCTUA__MEMBER_REQUEST__KIND__ACCEPT_REGIONS) {
        accept_regions(request, facts);
        return;
    }
    if (!text_is_name(member->node, NAME_SIZE - 1)) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "'%.64s' can't be the name of a node",
                     member->node);
        return;
    }
    if (add ? !may_add(request, facts, member->node) : !may_remove(request, facts, member->node)) {
        return;
    }
    LOG_EVENT(MEMBERS_WANTED, LOG_TEXT("change", add ? "add" : "remove"),
              LOG_TEXT("node", member->node), LOG_TEXT("actor", request->client->actor),
              LOG_TEXT("reason", member->reason));
    request->waiting = true;
    if (!calls->change(calls->context, member->node, add, on_changed, request)) {
        request->waiting = false;
        request_fail(request, EXIT_CODE_REFUSED, "BUSY",
                     "another change is under way, one at a time: %s", ADVICE(nodes));
    }
}
