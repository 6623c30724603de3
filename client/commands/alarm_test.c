/* `noctuactl alarm test` has each node raise a test alarm, and shows what the node's receivers
 * answer. The nodes resolve the alarm by themselves, so an interrupted command leaves nothing open.
 */
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "views/columns.h"
#include "views/prose.h"

#define OPEN_DEFAULT_MS 60000 /* a pager may not ring for an incident that is resolved at once */
#define ANSWER_WITHIN_MS 15000
#define POLL_EVERY_MS 100

static void view_receivers(const json_t *document, FILE *out) {
    static const struct column columns[] = {
        {"NODE", "node", as_text},
        {"RECEIVER", "receiver", as_text},
        {"RESULT", "result", as_text},
        {"ANSWER", "answer", as_text},
        {0},
    };
    table_show(table_of(columns, document, "receivers"), out);
}

/* Appends a row for each of the node's receivers, or one row that says why the node wasn't tested.
 * Returns an exit code other than EXIT_DONE only if no other node could be tested either. */
static int test_node(struct session *session, const char *node, uint64_t for_ms, json_t *rows) {
    Noctua__AlarmTestRequest request = NOCTUA__ALARM_TEST_REQUEST__INIT;
    uint64_t end_ms = clock_boottime_ms(&clock_system) + ANSWER_WITHIN_MS;
    request.node = request_text(node);
    request.for_ms = for_ms;
    struct answer answer = session_ask(session, &request.base, ASK_ANY_NODE);
    request.for_ms = 0;
    while (rows_count(answer.document, "result", "SILENT") > 0 &&
           clock_boottime_ms(&clock_system) < end_ms) {
        (void)answer_finish(&answer);
        (void)usleep(POLL_EVERY_MS * 1000);
        answer = session_ask(session, &request.base, ASK_ANY_NODE);
    }
    if (answer.status == EXIT_USAGE || answer.status == EXIT_NOT_AUTHORISED) {
        answer_show(session->options, &answer, NULL);
        return answer_finish(&answer);
    }
    if (answer.status != EXIT_DONE) {
        (void)json_array_append_new(
            rows,
            json_pack("{s:s, s:n, s:s, s:s}", "node", node, "receiver", "result", "FAILED",
                      "answer", answer.reply == NULL ? "the node didn't answer" : answer.message));
    }
    size_t i;
    json_t *row;
    json_array_foreach(answer.document, i, row) {
        (void)json_object_set_new(row, "node", json_string(node));
        (void)json_array_append(rows, row);
    }
    (void)answer_finish(&answer);
    return EXIT_DONE;
}

static int test_all_nodes(struct session *session, uint64_t for_ms, json_t *rows) {
    struct answer nodes = ask_question(session->options, "nodes", NULL, ASK_ANY_NODE);
    if (nodes.document == NULL) {
        answer_show(session->options, &nodes, NULL);
        return answer_finish(&nodes);
    }
    nodes.status = EXIT_DONE; /* a list from a node without a quorum will do */
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(nodes.document, "nodes"), i, node) {
        if (node_is_voter(node) && nodes.status == EXIT_DONE) {
            nodes.status = test_node(session, field_text(node, "name"), for_ms, rows);
        }
    }
    return answer_finish(&nodes);
}

int run_alarm_test(const struct options *options) {
    struct session session = {.options = options};
    uint64_t for_ms = options->for_ms != 0 ? options->for_ms : OPEN_DEFAULT_MS;
    char time[TEXT_DURATION_SIZE];
    json_t *rows = json_array();
    int status = options->argument_count > 0
                     ? test_node(&session, options->arguments[0], for_ms, rows)
                     : test_all_nodes(&session, for_ms, rows);
    session_end(&session);
    size_t reached = rows_count(rows, "result", "reached");
    if (status == EXIT_DONE) {
        output_result(options, json_pack("{s:O}", "receivers", rows), view_receivers);
        status = reached > 0 && reached == json_array_size(rows) ? EXIT_DONE : EXIT_REFUSED;
    }
    if (reached > 0) {
        prose_print(output_for_words(options),
                    "Check that a phone rings. The nodes resolve their test alarms after %s.",
                    text_from_duration_ms(for_ms, time));
    }
    json_decref(rows);
    return status;
}
