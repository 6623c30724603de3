/* The status, the events and the runs as the HTTP port serves them. That port asks for no client
 * certificate, so it shows no text from other systems (explain/shown_text.h). Of a runbook's step,
 * it shows a program without its arguments, and only the host of a URL. The functions are declared
 * in withheld.h and explain/page.h. */
#include "withheld.h"

#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/json.h"
#include "base/text.h"
#include "explain/documents.h"
#include "explain/page.h"
#include "explain/shown_text.h"
#include "explain/past.h"
#include "explain/words.h"

json_t *document_status_for_http(const struct facts *facts) {
    const struct facts shown = facts_for_http(facts);
    return document_status(&shown);
}

/* Returns what the port shows of the event's detail. */
static const char *detail_for_http(const struct event *event, char room[MARKED_TEXT_SIZE]) {
    const struct marked_text detail = marked_from(event->detail, event->detail_own_length);
    switch (event->kind) {
    /* These details are a person's reason, or words that apply has chosen. */
    case EVENT_NODES:
    case EVENT_LEADER:
    case EVENT_FEATURE:
    case EVENT_OPINION:
    case EVENT_EXPIRE:
    case EVENT_SUSPECT:
    case EVENT_UNSUSPECT:
    case EVENT_WOULD_HAVE:
    case EVENT_ASKED:
    case EVENT_BLOCKED:
    case EVENT_APPROVED:
    case EVENT_REJECTED:
    case EVENT_DECIDED:
    case EVENT_LAPSED:
    case EVENT_STEP_RELEASED:
    case EVENT_MOVE_ENDED:
    case EVENT_CANCEL:
    case EVENT_SPEC:
    case EVENT_OVERRIDE:
    case EVENT_OVERRIDE_END:
    case EVENT_HALT:
    case EVENT_HALT_END:
    case EVENT_DAMAGED:
    case EVENT_RUN:
    case EVENT_RUN_ENDED:
    case EVENT_RAISING:
    case EVENT_RECOVERED:
        return event->detail;
    case EVENT_RUN_MISSED:
        return shown_on_port(detail, ADVICE(runs), room);
    case EVENT_RUN_ASKS:
        return shown_on_port(detail, ADVICE(runs, DIGITS_OF(event->value)), room);
    default:
        return shown_on_port(detail, ADVICE(history, event->service, DIGITS_OF(event->epoch)),
                             room);
    }
}

json_t *document_event_for_http(const struct state *state, uint64_t number) {
    const struct event *event = past_find_event(state, number);
    struct event shown = *event;
    char room[MARKED_TEXT_SIZE];
    (void)TEXT_COPY(shown.detail, detail_for_http(event, room));
    return document_timed_event_as(state, &shown, number);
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

static json_t *step_for_http(const json_t *step) {
    json_t *row = document_pick(step, "index kind text phase detail trouble took_ms usual_ms");
    const char *kind = json_member_text(step, "kind");
    const char *text = json_member_text(step, "text");
    if (text_equal(kind, run_step_kind_text(RUN_HTTP))) {
        document_set(row, "text", host_of(text));
    } else if (text_equal(kind, run_step_kind_text(RUN_PROGRAM))) {
        document_set(row, "text", document_format("%.*s", (int)strcspn(text, " \t\n"), text));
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
