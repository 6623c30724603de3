/* `noctuactl nodes prepare-stop` waits until a node can be stopped without harm to the group.
 *
 * The leader's answers only show its own connections to the other nodes. If the node to be stopped
 * is the leader, the remaining nodes will need their connections to each other, and those may be
 * down. So the command first transfers the leadership to another node, and then checks the new
 * leader's connections. */
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "stop_obstacle.h"
#include "views/prose.h"

#define WAIT_DEFAULT_MS 300000
#define LOOK_EVERY_MS 250
/* `prepare-stop` declares a node safe to stop only after it has found no obstacle for this long.
 * Each node sends the leader a report every second, and a voter whose last report is 2 s old is an
 * obstacle. So after STEADY_MS without an obstacle, every other voter must have sent a report since
 * `prepare-stop` began. A node also needs up to 3 s to report that its new files are bad. */
#define STEADY_MS 3500
/* To tell whether a node has caught up, its reported log index is compared with the index that the
 * leader had this many polls ago. The leader's current index would be too strict, because the
 * node's last report may be 2 s old. */
#define LOOKS_KEPT 9
#define TOLD_MAX 64

struct stop_wait {
    const struct options *options;
    const char *node;
    struct connection *connection;
    int failure; /* the exit code of a failure that ends the wait, or EXIT_DONE */
    char leader[64];
    /* A ring buffer with the leader's applied log index at each of the latest polls. */
    uint64_t applied_indexes[LOOKS_KEPT];
    uint64_t look_count;
    struct {
        enum stop_cause cause;
        char subject[64];
    } told[TOLD_MAX];
    uint32_t told_count;
};

/* Sends a request to the leader, and returns true if it succeeded. `ret_document` may be NULL. On
 * failure, the reason is stored in `why`. If the user lacks permission, or the group is too old,
 * the reason is also printed and wait->failure is set, which makes `prepare-stop` give up. */
static bool ask_leader(struct stop_wait *wait, ProtobufCMessage *body, json_t **ret_document,
                       char why[GUESS_SIZE]) {
    Noctua__Request request = request_with(body);
    bool is_command = request.body_case != NOCTUA__REQUEST__BODY_QUERY;
    Noctua__Reply *reply = NULL;
    struct error error = {0};
    if (is_command) {
        connection_next_command(wait->connection);
    }
    if (connection_call(wait->connection, &request, is_command, false, &reply, &error) !=
        ERROR_OK) {
        (void)text_copy(why, GUESS_SIZE, error.message);
        bool is_lasting = error.code == ERROR_DENIED || error.code == ERROR_INVALID;
        wait->failure = is_lasting ? complain(&error) : EXIT_DONE;
        return false;
    }
    int status = (int)reply->exit_code;
    (void)text_copy(why, GUESS_SIZE, text_make_line(reply->message));
    if (status == EXIT_NOT_AUTHORISED) {
        wait->failure = complain_with(status, "%s", why);
    } else if (status == EXIT_DONE && ret_document != NULL) {
        *ret_document = json_loads(reply->document, 0, NULL);
    }
    noctua__reply__free_unpacked(reply, NULL);
    return status == EXIT_DONE;
}

static bool fetch(struct stop_wait *wait, const char *what, json_t **ret_document,
                  char why[GUESS_SIZE]) {
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    query.what = request_text(what);
    return ask_leader(wait, &query.base, ret_document, why);
}

static bool hand_over(struct stop_wait *wait, char why[GUESS_SIZE]) {
    Noctua__TransferLeaderRequest transfer = NOCTUA__TRANSFER_LEADER_REQUEST__INIT;
    transfer.reason = request_text("the node is about to stop");
    return ask_leader(wait, &transfer.base, NULL, why);
}

/* Records the leader's applied index, and returns the index that was recorded LOOKS_KEPT polls ago.
 * If there haven't been that many polls yet, returns the index of the first poll. */
static uint64_t remember_index(struct stop_wait *wait, uint64_t applied_index) {
    for (uint32_t i = 0; wait->look_count == 0 && i < LOOKS_KEPT; i++) {
        wait->applied_indexes[i] = applied_index;
    }
    uint64_t *place = &wait->applied_indexes[wait->look_count++ % LOOKS_KEPT];
    uint64_t earlier = *place;
    *place = applied_index;
    return earlier;
}

static struct stop_obstacle look(struct stop_wait *wait) {
    struct stop_documents documents = {};
    struct stop_obstacle found = {.cause = STOP_NO_LEADER};
    if (fetch(wait, "status", &documents.status, found.words) &&
        fetch(wait, "runs", &documents.runs, found.words) &&
        fetch(wait, "nodes", &documents.nodes, found.words)) {
        uint64_t index = remember_index(wait, field_u64(documents.status, "applied_index"));
        found = stop_find_obstacle(&documents, wait->node, index);
        (void)TEXT_COPY(wait->leader, field_text(documents.status, "leader"));
    }
    json_decref(documents.status);
    json_decref(documents.runs);
    json_decref(documents.nodes);
    return found;
}

/* Prints the reason why the node can't be stopped yet, unless an earlier poll has already printed a
 * reason with the same cause and subject. */
static void tell(struct stop_wait *wait, const struct stop_obstacle *found) {
    for (uint32_t i = 0; i < wait->told_count; i++) {
        if (wait->told[i].cause == found->cause &&
            text_equal(wait->told[i].subject, found->subject)) {
            return;
        }
    }
    if (wait->told_count < TOLD_MAX) {
        wait->told[wait->told_count].cause = found->cause;
        (void)TEXT_COPY(wait->told[wait->told_count].subject, found->subject);
        wait->told_count++;
        prose_print(output_for_words(wait->options), "Waiting: %s", found->words);
        (void)fflush(output_for_words(wait->options));
    }
}

static int wait_until_safe(struct stop_wait *wait) {
    const struct options *options = wait->options;
    uint64_t limit_ms = options->wait_ms > 0 ? options->wait_ms : WAIT_DEFAULT_MS;
    uint64_t began_ms = clock_boottime_ms(&clock_system);
    uint64_t safe_since_ms = 0;
    for (;; (void)usleep(LOOK_EVERY_MS * 1000)) {
        uint64_t asked_ms = clock_boottime_ms(&clock_system);
        struct stop_obstacle found = look(wait);
        uint64_t now_ms = clock_boottime_ms(&clock_system);
        if (found.cause == STOP_SAFE) {
            safe_since_ms = safe_since_ms == 0 ? now_ms : safe_since_ms;
            if (asked_ms >= safe_since_ms + STEADY_MS) {
                return EXIT_DONE;
            }
            continue;
        }
        safe_since_ms = 0;
        /* A node needs a moment to report that its files have just been corrected. */
        if (found.cause == STOP_CANNOT_START && now_ms - began_ms < STEADY_MS) {
            continue;
        }
        if (found.cause <= STOP_CANNOT_START) {
            return complain_with(found.cause == STOP_NO_SUCH_NODE ? EXIT_USAGE : EXIT_REFUSED, "%s",
                                 found.words);
        }
        if (wait->failure == EXIT_DONE && now_ms - began_ms >= limit_ms) {
            return complain_with(EXIT_STILL_RUNNING, "don't stop %s yet: %s", wait->node,
                                 found.words);
        }
        if (found.cause == STOP_LEADS) {
            tell(wait, &found);
            found.cause = hand_over(wait, found.words) ? STOP_LEADS : STOP_STILL_LEADS;
        }
        if (wait->failure != EXIT_DONE) {
            return wait->failure;
        }
        tell(wait, &found);
    }
}

static void view_safe(const json_t *document, FILE *out) {
    prose_print(out, "%s can stop now: %s leads, and all other voting nodes are up to date.",
                field_text(document, "node"), field_text(document, "leader"));
}

int run_nodes_prepare_stop(const struct options *options) {
    struct stop_wait wait = {.options = options, .node = options->arguments[0]};
    struct error error = {0};
    if (options->settings_error != NULL) {
        return complain(options->settings_error);
    }
    if (connection_create(options->endpoints, options->tls, NULL, options->timeout_ms,
                          &wait.connection, &error) != ERROR_OK) {
        return complain(&error);
    }
    int status = wait_until_safe(&wait);
    connection_destroy(wait.connection);
    if (status == EXIT_DONE) {
        output_result(options, json_pack("{ssss}", "node", wait.node, "leader", wait.leader),
                      view_safe);
    }
    return status;
}
