/* Watches: events of committed state as they are applied, from the ring that state keeps. A watch
 * that falls out of the ring's end is told so and ends; one whose client doesn't read waits. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "explain/document_memory.h"
#include "explain/document_parts.h"
#include "server_private.h"

#define WATCH_BUFFERED_MAX_BYTES (1024 * 1024) /* unread by the client: hold events back */

static bool event_fits(const struct operator_watch *watch, const struct event *event) {
    return watch->service[0] == '\0' || event->service[0] == '\0' ||
           text_equal(watch->service, event->service);
}

/* The move that the watch waits for has ended. Nobody who waits for a repair waits for copies. */
static bool move_has_ended(const struct operator_watch *watch, const struct state *state) {
    uint32_t service = state_find_service(state, watch->service);
    if (watch->epoch == 0 || service == NONE_INDEX) {
        return watch->epoch != 0;
    }
    const struct service *s = &state->services[service];
    bool is_over = !execution_is_open(&s->execution) || capacity_only_continues(&s->execution);
    return s->epoch > watch->epoch || (s->epoch == watch->epoch && is_over);
}

/* Takes up to a batch of events that fit; those of others are passed over. */
static json_t *take_events(struct operator_watch *watch, const struct state *state) {
    json_t *events = json_array();
    while (watch->next_number <= state->event_count &&
           json_array_size(events) < OPERATOR_WATCH_BATCH_MAX) {
        const struct event *event = document_find_event(state, watch->next_number);
        if (event != NULL && event_fits(watch, event)) {
            (void)json_array_append_new(events, document_timed_event(state, watch->next_number));
        }
        watch->next_number++;
    }
    return events;
}

/* What is under way and not in the log: "app: 3 of 12 ready". Only the leader knows it. */
static void add_progress(struct operator_watch *watch, const struct facts *facts, json_t *events) {
    const struct state *state = facts->state;
    for (uint32_t s = 0; facts->trouble != NULL && s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        struct event event = {.epoch = execution->epoch, .wall_ms = facts->wall_ms};
        (void)TEXT_COPY(event.service, state->services[s].name);
        for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
            const struct step *step = &execution->steps[i];
            const char *words = facts->trouble(facts->readings_context, event.service, i);
            if (step->kind != STEP_CAPACITY || step_is_ended(step->phase) || words[0] == '\0' ||
                !event_fits(watch, &event) || text_equal(words, watch->progress[s])) {
                continue;
            }
            (void)TEXT_COPY(watch->progress[s], words);
            json_t *row = document_event(&event, 0);
            document_set(row, "kind", document_text("progress"));
            document_set(row, "text", document_text(words));
            document_set(row, "took_ms", NULL);
            document_append(events, row);
        }
    }
}

static void say(struct operator_client *client, const struct facts *facts, json_t *events,
                bool more) {
    struct answer answer = {.document = events,
                            .index = facts->state->applied_index,
                            .more = more,
                            .stale = !facts->leads};
    client->watch.open = more;
    client->watch.said_ms = clock_boottime_ms(&client->server->clock);
    session_send(client, client->watch.sequence, &answer);
}

static void end_behind(struct operator_client *client, const struct facts *facts) {
    struct answer answer = {.exit_code = EXIT_CODE_REFUSED,
                            .error_code = "LIMIT",
                            .index = facts->state->applied_index};
    (void)snprintf(answer.message, sizeof answer.message,
                   "%d events are kept, and this watch is further behind: start it again",
                   EVENT_MAX);
    client->watch.open = false;
    session_send(client, client->watch.sequence, &answer);
}

static void feed(struct operator_client *client, const struct facts *facts, bool first) {
    struct operator_watch *watch = &client->watch;
    const struct state *state = facts->state;
    if (watch->next_number > state->event_count + 1) {
        watch->next_number = state->event_count + 1; /* an older snapshot was restored */
    }
    if (state->event_count >= watch->next_number + EVENT_MAX) {
        end_behind(client, facts);
        return;
    }
    uint64_t now_ms = clock_boottime_ms(&client->server->clock);
    do {
        if (tls_stream_buffered_bytes(client->stream) > WATCH_BUFFERED_MAX_BYTES) {
            return; /* the sweep tries again */
        }
        json_t *events = take_events(watch, state);
        if (document_memory_lacked()) {
            json_decref(events);
            operator_client_close(client); /* some are missing: it begins anew from what it has */
            return;
        }
        bool all = watch->next_number > state->event_count;
        if (all) {
            add_progress(watch, facts, events);
        }
        bool ended = all && move_has_ended(watch, state);
        bool due = first || ended || json_array_size(events) > 0 ||
                   now_ms - watch->said_ms >= OPERATOR_WATCH_HEARTBEAT_MS;
        if (due) {
            say(client, facts, events, !ended);
        } else {
            json_decref(events);
        }
        first = false;
    } while (watch->open && !client->closing && watch->next_number <= state->event_count);
}

void watch_feed(struct operator_client *client, const struct facts *facts) {
    feed(client, facts, false);
}

/* The first kept event of an entry behind `index`. */
static uint64_t first_behind(const struct state *state, uint64_t index) {
    uint64_t number = state->event_count + 1;
    while (number > 1) {
        const struct event *event = document_find_event(state, number - 1);
        if (event == NULL || event->index <= index) {
            break;
        }
        number--;
    }
    return number;
}

void watch_begin(struct operator_request *request, const struct facts *facts, bool stale) {
    const Noctua__WatchRequest *wanted = request->message->watch;
    struct operator_client *client = request->client;
    struct operator_watch *watch = &client->watch;
    (void)stale; /* said in each reply */
    if (wanted->service[0] != '\0' &&
        request_find_service(request, facts, wanted->service) == NONE_INDEX) {
        return;
    }
    if (wanted->epoch != 0 && wanted->service[0] == '\0') {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                     "an epoch belongs to one service: name the service");
        return;
    }
    memset(watch, 0, sizeof *watch);
    (void)TEXT_COPY(watch->service, wanted->service);
    watch->epoch = wanted->epoch;
    watch->sequence = request->message->sequence;
    watch->next_number = wanted->from_index == 0 ? facts->state->event_count + 1
                                                 : first_behind(facts->state, wanted->from_index);
    watch->open = true;
    request_abandon(request);
    feed(client, facts, true);
}
