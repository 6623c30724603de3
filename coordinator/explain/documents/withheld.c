/* Removes possible secrets from the JSON that the HTTP port serves. That port asks for no client
 * certificate, so anybody who reaches it can read the JSON, and a runbook's program may print a
 * password. Therefore the port shows how a program ended, but never the program's output or
 * arguments. Of the URL in a runbook's step, it shows only the host. The functions are declared in
 * withheld.h and explain/page.h. */
#include "withheld.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "explain/page.h"

int document_shown_length(const struct facts *facts, const struct run_step *step) {
    bool hides_output = facts->for_http && step->what.kind == RUN_PROGRAM;
    return hides_output ? run_detail_own_length(step->detail) : (int)strlen(step->detail);
}

json_t *document_status_for_http(const struct facts *facts) {
    struct facts shown = *facts;
    shown.for_http = true;
    return document_status(&shown);
}

/* Returns whether event->detail may contain the output of a runbook's program, which could be
 * secret. An event about a run doesn't say from which step its detail came. So the function
 * compares the detail with the texts and details of those steps of the run that start no program.
 * If one of them is exactly equal, the detail is safe. Otherwise it is assumed to come from a
 * program. */
static bool may_quote_output(const struct state *state, const struct event *event) {
    if (event->kind != EVENT_RUN_ASKS && event->kind != EVENT_RUN_ENDED) {
        return false;
    }
    const struct run *run = state_find_run(state, event->value);
    for (uint32_t i = 0; run != NULL && i < run->step_count; i++) {
        const struct run_step *step = &run->steps[i];
        if (step->what.kind != RUN_PROGRAM && (text_equal(step->what.text, event->detail) ||
                                               text_equal(step->detail, event->detail))) {
            return false;
        }
    }
    return true;
}

json_t *document_event_for_http(const struct state *state, uint64_t number) {
    struct event event = *document_find_event(state, number);
    if (!may_quote_output(state, &event)) {
        return document_timed_event(state, number);
    }
    event.detail[run_detail_own_length(event.detail)] = '\0';
    json_t *row = document_event(&event, number);
    document_set(row, "took_ms", NULL);
    return row;
}

json_t *document_pick(const json_t *from, const char *keys) {
    json_t *picked = json_object();
    while (*keys != '\0') {
        char key[NAME_SIZE];
        size_t length = strcspn(keys, " ");
        (void)snprintf(key, sizeof key, "%.*s", (int)length, keys);
        document_set(picked, key, json_incref(json_object_get(from, key)));
        keys += length + (keys[length] == ' ');
    }
    return picked;
}

/* Returns only the host of a URL, because its user, path and query may hold a token. */
static json_t *host_of(const char *url) {
    const char *scheme_end = strstr(url, "://");
    const char *host = scheme_end == NULL ? url : scheme_end + strlen("://");
    size_t length = strcspn(host, "/?# ");
    const char *at = memrchr(host, '@', length);
    const char *from = at == NULL ? host : at + 1;
    return document_format("%.*s", (int)(host + length - from), from);
}

static json_t *without_output(const char *detail) {
    return document_format("%.*s", run_detail_own_length(detail), detail);
}

static json_t *step_for_http(const json_t *step) {
    json_t *row = document_pick(step, "index kind text phase detail trouble took_ms usual_ms");
    const char *kind = json_member_text(step, "kind");
    const char *text = json_member_text(step, "text");
    if (text_equal(kind, run_step_kind_text(RUN_HTTP))) {
        document_set(row, "text", host_of(text));
    } else if (text_equal(kind, run_step_kind_text(RUN_PROGRAM))) {
        document_set(row, "text", document_format("%.*s", (int)strcspn(text, " \t\n"), text));
        document_set(row, "detail", without_output(json_member_text(step, "detail")));
        document_set(row, "trouble", without_output(json_member_text(step, "trouble")));
    }
    return row;
}

json_t *document_runs_for_http(const struct facts *facts, const char *service) {
    json_t *document = document_runs(facts, service, 0);
    json_t *rows = json_array();
    size_t r, s;
    const json_t *run, *step;
    json_array_foreach(json_object_get(document, "runs"), r, run) {
        json_t *row = document_pick(run, "number service runbook phase step waits actor reason "
                                         "began_at ended_at took_ms choices");
        json_t *steps = json_array();
        json_array_foreach(json_object_get(run, "steps"), s, step) {
            document_append(steps, step_for_http(step));
        }
        document_set(row, "steps", steps);
        document_append(rows, row);
    }
    json_decref(document);
    return rows;
}
