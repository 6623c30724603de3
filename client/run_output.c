/* `runs NUMBER --output`: what the programs of a run have printed. Each step's output comes from
 * the node that ran it. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "commands.h"

/* The answer's document, for the caller to free. NULL: people were told why not, and *ret_status is
 * the exit code. */
static json_t *fetch(struct connection *connection, Noctua__Request *request, int *ret_status) {
    Noctua__Reply *reply = NULL;
    struct error error = {ERROR_OK, ""};
    if (connection_call(connection, request, false, true, &reply, &error) != ERROR_OK) {
        *ret_status = complain(&error);
        return NULL;
    }
    json_t *document = json_loads(reply->document, 0, NULL);
    if (document == NULL) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "noctuactl: %s\n", text_make_line(reply->message));
        *ret_status = reply->exit_code == EXIT_DONE ? EXIT_INTERNAL : (int)reply->exit_code;
    }
    noctua__reply__free_unpacked(reply, NULL);
    return document;
}

/* {"runs": [run]}, also without a quorum. */
static json_t *fetch_runs(struct connection *connection, uint64_t number, int *ret_status) {
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    query.what = (char *)"runs";
    query.epoch = number;
    request.body_case = NOCTUA__REQUEST__BODY_QUERY;
    request.query = &query;
    return fetch(connection, &request, ret_status);
}

/* {index, text, node, output, is_tail} */
static json_t *fetch_output(struct connection *connection, uint64_t number, const json_t *step,
                            int *ret_status) {
    static const char *const keys[] = {"index", "text", "node"};
    Noctua__OutputRequest output = NOCTUA__OUTPUT_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    output.node = (char *)field_text(step, "node");
    output.number = number;
    output.step = (uint32_t)field_u64(step, "index");
    output.retries = (uint32_t)field_u64(step, "retries");
    request.body_case = NOCTUA__REQUEST__BODY_OUTPUT;
    request.output = &output;
    json_t *row = fetch(connection, &request, ret_status);
    for (size_t i = 0; row != NULL && i < ARRAY_LENGTH(keys); i++) {
        (void)json_object_set(row, keys[i], json_object_get(step, keys[i]));
    }
    return row;
}

/* Standard output gets only what the programs printed. */
static void view_outputs(const json_t *document, FILE *out) {
    const json_t *rows = json_object_get(document, "steps");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *output = json_member_text(row, "output");
        size_t length = strlen(output);
        (void)fflush(out);
        (void)fprintf(stderr, "--- step %" PRIu64 " on %s: %s%s\n", field_u64(row, "index"),
                      field_text(row, "node"), field_text(row, "text"),
                      field_true(row, "is_tail") ? " (only the last 4 KiB are kept)" : "");
        if (length > 0) {
            (void)fprintf(out, "%s%s", output, output[length - 1] == '\n' ? "" : "\n");
        }
    }
}

int show_output(const struct options *options, uint64_t number, uint32_t step) {
    int status = EXIT_DONE;
    struct connection *connection = ask_connect(options, &status);
    json_t *runs = connection == NULL ? NULL : fetch_runs(connection, number, &status);
    const json_t *steps =
        json_object_get(json_array_get(json_object_get(runs, "runs"), 0), "steps");
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *shown = json_array_get(steps, i);
        if ((step == 0 || step == i + 1) && field_text(shown, "node")[0] != '\0') {
            (void)json_array_append_new(rows, fetch_output(connection, number, shown, &status));
        }
    }
    if (status == EXIT_DONE && json_array_size(rows) == 0) {
        (void)fprintf(
            stderr, "noctuactl: run %" PRIu64 " has started no program%s on a node of the group\n",
            number, step == 0 ? "" : " in this step");
        status = EXIT_REFUSED;
    }
    json_t *document = json_pack("{sIsO}", "number", (json_int_t)number, "steps", rows);
    if (json_array_size(rows) > 0) {
        output_document(options, document, view_outputs);
    }
    json_decref(document);
    json_decref(rows);
    json_decref(runs);
    connection_destroy(connection);
    return status;
}
