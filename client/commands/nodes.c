/* The commands that add, remove and replace nodes, correct their regions, and hand the leadership
 * to another node. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "config/control.h"
#include "core/limits.h"
#include "views/prose.h"

#define LOOK_EVERY_S 1
/* Within this time, a new node links to all others and reaches its control hosts. */
#define SETTLES_WITHIN_MS 20000
#define NODES_TOLD 16

static int change(const struct options *options, Noctua__MemberRequest__Kind kind,
                  const char *node) {
    Noctua__MemberRequest wanted = NOCTUA__MEMBER_REQUEST__INIT;
    wanted.kind = kind;
    wanted.node = (char *)node;
    wanted.reason = request_text(options->reason);
    /* Raft logs a change of nodes without the client's ID, so --id can't repeat it. */
    struct answer answer = ask_once(options, &wanted.base, ASK_NEXT_COMMAND);
    answer_show(options, &answer, NULL);
    if (answer.reply == NULL && answer.status == EXIT_UNREACHABLE) {
        prose_print(stderr, "The command may have taken effect: %s shows the group", ADVICE(nodes));
    }
    return answer_finish(&answer);
}

int run_nodes_add(const struct options *options) {
    return change(options, NOCTUA__MEMBER_REQUEST__KIND__ADD, options->arguments[0]);
}

int run_nodes_accept_regions(const struct options *options) {
    return change(options, NOCTUA__MEMBER_REQUEST__KIND__ACCEPT_REGIONS, "");
}

/* What the leader says of one node. */
struct seen {
    bool is_linked, is_member, has_vote, leads, joins;
    uint64_t behind;
};

static const json_t *row_of(const json_t *document, const char *name) {
    return rows_find(json_object_get(document, "nodes"), "name", name);
}

static struct seen find(const json_t *document, const char *name) {
    const json_t *node = row_of(document, name);
    uint64_t last = field_u64(node, "last_index");
    uint64_t match = field_u64(node, "match_index");
    return (struct seen){
        .is_linked = field_true(node, "link"),
        .is_member = node != NULL && !field_is(node, "role", "not added"),
        .has_vote = field_is(node, "role", "leader") || field_is(node, "role", "follower"),
        .leads = field_is(node, "role", "leader"),
        .joins = field_is(node, "role", "joining") || field_is(node, "role", "silent"),
        .behind = last > match ? last - match : 0};
}

static int read_node(const struct options *options, const char *name, struct seen *ret) {
    int status;
    json_t *document = ask_document_once(options, "nodes", &status);
    *ret = find(document, name);
    json_decref(document);
    return status;
}

#define VOTERS_LEAST 3 /* the group refuses to become smaller */

/* What the group's regions would be without a node. */
struct loss {
    char region[64]; /* the node's region if it has no other node, else "" */
    uint32_t regions_left, nodes_left;
};

static struct loss weigh(const json_t *nodes, const char *name) {
    struct loss loss = {.region = ""};
    const json_t *own = rows_find(nodes, "name", name);
    if (node_is_voter(own)) {
        (void)TEXT_COPY(loss.region, field_text(own, "region"));
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        bool first = node_is_voter(node) && !field_is(node, "name", name);
        loss.nodes_left += first;
        if (first && field_is(node, "region", loss.region)) {
            loss.region[0] = '\0';
        }
        for (size_t j = 0; j < i && first; j++) {
            const json_t *other = json_array_get(nodes, j);
            first = !node_is_voter(other) || field_is(other, "name", name) ||
                    !field_is(other, "region", field_text(node, "region"));
        }
        loss.regions_left += first;
    }
    return loss;
}

static int complain_of_node(const json_t *document, const char *name) {
    const char *names[NODES_TOLD];
    char words[GUESS_SIZE];
    uint32_t count = 0;
    const json_t *nodes = json_object_get(document, "nodes");
    for (size_t i = 0; i < json_array_size(nodes) && count < NODES_TOLD; i++) {
        if (node_is_voter(json_array_get(nodes, i))) {
            names[count++] = field_text(json_array_get(nodes, i), "name");
        }
    }
    return complain_with(EXIT_USAGE, "%s", guess_sentence("node", name, names, count, words));
}

/* Warns if the node is the only one in its region. With `asks`, the user must confirm a removal
 * that would end automatic failover. There is no question if the group will refuse the removal
 * anyway. */
static int remove_node(const struct options *options, const char *name, bool asks) {
    int status;
    json_t *document = ask_document_once(options, "nodes", &status);
    struct loss loss = weigh(json_object_get(document, "nodes"), name);
    struct seen node = find(document, name);
    json_decref(document);
    if (status != EXIT_DONE) {
        return status;
    }
    if (loss.region[0] != '\0' && !node.leads && loss.nodes_left >= VOTERS_LEAST) {
        bool enough = loss.regions_left >= VERDICT_REGIONS_MIN;
        prose_print(output_for_words(options),
                    "%s is the only node in %s. Without it the group has nodes in %" PRIu32
                    " regions%s",
                    name, loss.region, loss.regions_left,
                    enough ? "; no node checks from that region any more."
                           : ", and automatic failover needs nodes in 3: nothing would move by "
                             "itself.");
        bool ends_automation = loss.regions_left + 1 == VERDICT_REGIONS_MIN;
        if (asks && ends_automation && !ask_to_type(options, "yes", "remove it")) {
            return EXIT_CANCELLED;
        }
    }
    return change(options, NOCTUA__MEMBER_REQUEST__KIND__REMOVE, name);
}

int run_nodes_remove(const struct options *options) {
    return remove_node(options, options->arguments[0], !options->yes);
}

static uint64_t patience_ms(const struct options *options) {
    bool is_hurried = options->wait_ms > 0 && options->wait_ms < SETTLES_WITHIN_MS;
    return is_hurried ? options->wait_ms : SETTLES_WITHIN_MS;
}

static int add_and_wait(const struct options *options, const char *name) {
    struct seen node;
    uint64_t begun_ms = clock_boottime_ms(&clock_system);
    int status = read_node(options, name, &node);
    /* A script may have started the node a moment ago. The leader refuses a node without a link. */
    while (status == EXIT_DONE && !node.is_member && !node.is_linked &&
           clock_boottime_ms(&clock_system) - begun_ms < patience_ms(options)) {
        prose_print(output_for_words(options), "waiting for %s to answer", name);
        (void)fflush(stdout);
        (void)sleep(LOOK_EVERY_S);
        status = read_node(options, name, &node);
    }
    if (status == EXIT_DONE && !node.has_vote && !node.joins) {
        status = change(options, NOCTUA__MEMBER_REQUEST__KIND__ADD, name);
    }
    while (status == EXIT_DONE && !node.has_vote) {
        status = read_node(options, name, &node);
        if (status != EXIT_DONE || node.has_vote) {
            break;
        }
        uint64_t passed_ms = clock_boottime_ms(&clock_system) - begun_ms;
        if (options->wait_ms > 0 && passed_ms >= options->wait_ms) {
            return complain_with(EXIT_STILL_RUNNING,
                                 "%s has no vote yet, and nothing was removed. Repeat the "
                                 "command to continue",
                                 name);
        }
        prose_print(output_for_words(options), "%s joins: %" PRIu64 " entries behind", name,
                    node.behind);
        (void)fflush(stdout);
        (void)sleep(LOOK_EVERY_S);
    }
    return status;
}

/* Writes why the node with this row can't take the place of `old` yet, or "". */
static void find_fault(const json_t *node, const char *old, char ret[REASON_SIZE]) {
    const json_t *unlinked = json_object_get(node, "unlinked");
    const json_t *control = json_object_get(node, "control");
    ret[0] = '\0';
    if (json_is_null(unlinked)) {
        (void)text_copy(ret, REASON_SIZE, "hasn't reported yet");
    } else if (field_u64(control, "reachable") <
               control_need((uint32_t)field_u64(control, "total"))) {
        (void)text_copy(ret, REASON_SIZE, "reaches too few of its control hosts to vote");
    }
    for (size_t i = 0; i < json_array_size(unlinked); i++) {
        const char *other = json_string_value(json_array_get(unlinked, i));
        if (other != NULL && !text_equal(other, old)) {
            (void)snprintf(ret, REASON_SIZE, "has no link to %.63s", other);
        }
    }
}

/* A faulty node would weaken the group, unless the node that it replaces is silent anyway. */
static int await_soundness(const struct options *options, const char *name, const char *old) {
    uint64_t end_ms = clock_boottime_ms(&clock_system) + patience_ms(options);
    for (;; (void)sleep(LOOK_EVERY_S)) {
        char fault[REASON_SIZE];
        int status;
        json_t *document = ask_document_once(options, "nodes", &status);
        bool old_runs = find(document, old).has_vote;
        find_fault(row_of(document, name), old, fault);
        json_decref(document);
        if (status != EXIT_DONE || fault[0] == '\0' || !old_runs) {
            return status;
        }
        if (clock_boottime_ms(&clock_system) >= end_ms) {
            return complain_with(EXIT_REFUSED,
                                 "%s %s, so %s stays in the group. Correct its file or the "
                                 "firewalls, and repeat the command",
                                 name, fault, old);
        }
    }
}

static int hand_over(const struct options *options, const char *to) {
    Noctua__TransferLeaderRequest wanted = NOCTUA__TRANSFER_LEADER_REQUEST__INIT;
    wanted.to = (char *)to;
    wanted.reason = request_text(options->reason);
    return ask_command(options, &wanted.base, ASK_NEXT_COMMAND, NULL);
}

int run_transfer_leader(const struct options *options) {
    return hand_over(options, options->argument_count > 0 ? options->arguments[0] : "");
}

/* The new node gets its vote before the old node loses its own, so the group never shrinks. Every
 * part can be repeated, so the whole command can be, too. */
int run_nodes_replace(const struct options *options) {
    const char *old = options->arguments[0];
    const char *new = options->arguments[1];
    int status;
    json_t *document = ask_document_once(options, "nodes", &status);
    struct seen node = find(document, old);
    if (status == EXIT_DONE && !node.is_member) {
        status = complain_of_node(document, old);
    } else if (status == EXIT_DONE && text_equal(old, new)) {
        status = complain_with(EXIT_USAGE, "the new node needs another name than the old one");
    }
    json_decref(document);
    if (status != EXIT_DONE) {
        return status;
    }
    struct options earlier = *options;
    earlier.hides_document = true;
    status = add_and_wait(&earlier, new);
    if (status == EXIT_DONE) {
        prose_print(output_for_words(options), "%s has its vote", new);
        status = await_soundness(&earlier, new, old);
    }
    status = status != EXIT_DONE ? status : read_node(options, old, &node);
    if (status == EXIT_DONE && node.leads) {
        status = hand_over(&earlier, new);
    }
    return status == EXIT_DONE ? remove_node(options, old, false) : status;
}
