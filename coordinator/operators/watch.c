/* A watch sends a client the events of the committed state as they are applied. The state keeps
 * only the latest events, so a watch that falls too far behind ends with an error. While a client
 * doesn't read, its watch waits. */
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/tries.h"
#include "explain/document_memory.h"
#include "explain/documents.h"
#include "explain/past.h"
#include "explain/words.h"
#include "explain/outlook_words.h"
#include "server_private.h"

#define WATCH_BUFFERED_MAX_BYTES (1024 * 1024) /* unread by the client: hold events back */

static bool event_fits(const struct operator_watch *watch, const struct event *event) {
    return watch->service[0] == '\0' || event->service[0] == '\0' ||
           text_equal(watch->service, event->service);
}

/* Whether the first lowering after the try of this epoch is under way, or is about to begin. */
static bool is_being_lowered(const struct state *state, uint32_t service, uint64_t epoch) {
    const struct service *s = &state->services[service];
    if (s->lowering.epoch != epoch) {
        return false;
    }
    return s->epoch == epoch ? tries_lowering_obstacle(state, service) == NULL
                             : s->epoch == epoch + 1 && s->execution.is_of_try &&
                                   execution_is_open(&s->execution);
}

/* Whether the move that the watch waits for has ended. A repair counts as ended once it only
 * continues to raise capacity, and an adoption once it only owes fences. */
static bool move_has_ended(const struct operator_watch *watch, const struct state *state) {
    uint32_t service = state_find_service(state, watch->service);
    if (watch->epoch == 0 || service == NONE_INDEX) {
        return watch->epoch != 0;
    }
    const struct service *s = &state->services[service];
    if (is_being_lowered(state, service, watch->epoch)) {
        return false;
    }
    bool is_over = !execution_is_open(&s->execution) || capacity_only_continues(&s->execution) ||
                   execution_owes_fences(&s->execution);
    return s->epoch > watch->epoch || (s->epoch == watch->epoch && is_over);
}

/* Takes at most one batch of the watch's events. Events of other services are skipped. */
static json_t *take_events(struct operator_watch *watch, const struct state *state) {
    json_t *events = json_array();
    while (watch->next_number <= state->event_count &&
           json_array_size(events) < OPERATOR_WATCH_BATCH_MAX) {
        const struct event *event = past_find_event(state, watch->next_number);
        if (event != NULL && event_fits(watch, event)) {
            (void)json_array_append_new(events, document_timed_event(state, watch->next_number));
        }
        watch->next_number++;
    }
    return events;
}

/* Returns false if the watch has already been told this text. Otherwise notes it in *told. */
static bool is_news(uint32_t *told, uint64_t epoch, const char *text) {
    uint32_t hash = UINT32_C(2166136261) ^ (uint32_t)epoch; /* FNV-1a */
    for (; *text != '\0'; text++) {
        hash = (uint32_t)((hash ^ (unsigned char)*text) * UINT64_C(16777619));
    }
    bool differs = hash != *told;
    *told = hash;
    return differs;
}

static void add_row(const struct event *event, const char *kind, json_t *text, json_t *events) {
    json_t *row = document_event(event, 0);
    document_set(row, "kind", document_text(kind));
    document_set(row, "text", text);
    document_set(row, "took_ms", NULL);
    document_append(events, row);
}

/* A lease's text counts down, and the step `capacity` speaks for the steps that scale. */
static bool is_worth_telling(const struct execution *execution, const struct step *step) {
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    return !step_is_ended(step->phase) && step->kind != STEP_LEASE &&
           (step->kind != STEP_SCALE || capacity == NULL || step_is_ended(capacity->phase));
}

/* Adds why the service's open operation waits, each cause once: the progress of capacity, such as
 * "app: 3 of 12 ready", a step's problem, or what blocks the whole move. */
static void add_waits_of(uint32_t told[STEP_MAX + 1], const struct facts *facts, uint32_t service,
                         const struct event *event, json_t *events) {
    const struct execution *execution = &facts->state->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        const struct marked_text trouble = facts_read_step_trouble(facts, service, i);
        const char *words = trouble.whole;
        if (words[0] == '\0' || !is_worth_telling(execution, step) ||
            !is_news(&told[i], event->epoch, words)) {
            continue;
        }
        if (step->kind == STEP_CAPACITY) {
            add_row(event, "progress", document_text(words), events);
        } else {
            add_row(event, "waiting", document_format("%s: %s", step->name, words), events);
        }
    }
    /* A sick region's share of failed probes changes all the time, and is no new cause. */
    struct outlook outlook;
    struct course_words course;
    outlook_judge(facts, service, &outlook);
    enum course_wait wait = outlook.course.wait;
    if (wait > COURSE_COPIES && outlook_describe_course(facts, &outlook, &course) &&
        is_news(&told[STEP_MAX], event->epoch, wait == COURSE_SICK ? "" : course.why)) {
        add_row(event, "waiting", document_text(course.why), events);
    }
}

/* The causes of waits aren't in the log, so only the leader knows them. */
static void add_waits(struct operator_watch *watch, const struct facts *facts, json_t *events) {
    const struct state *state = facts->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        struct event event = {.epoch = execution->epoch, .wall_ms = facts->wall_ms};
        (void)TEXT_COPY(event.service, state->services[s].name);
        if (execution_is_open(execution) && event_fits(watch, &event)) {
            add_waits_of(watch->told[s], facts, s, &event, events);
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
    answer_say(&answer, "%d events are kept, and this watch is further behind: start it again",
               EVENT_MAX);
    client->watch.open = false;
    session_send(client, client->watch.sequence, &answer);
}

void watch_feed(struct operator_client *client, const struct facts *facts, bool first) {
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
            operator_client_close(client); /* events are missing; the client resumes the watch */
            return;
        }
        bool all = watch->next_number > state->event_count;
        if (all) {
            add_waits(watch, facts, events);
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

/* Returns the number of the first kept event whose log index is greater than `index`. */
static uint64_t first_behind(const struct state *state, uint64_t index) {
    uint64_t number = state->event_count + 1;
    while (number > 1) {
        const struct event *event = past_find_event(state, number - 1);
        if (event == NULL || event->index <= index) {
            break;
        }
        number--;
    }
    return number;
}

void watch_begin(struct operator_request *request, const struct facts *facts) {
    const Noctua__WatchRequest *wanted = request->message->watch;
    struct operator_client *client = request->client;
    struct operator_watch *watch = &client->watch;
    if (!request_check_service(request, facts, wanted->service)) {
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
    watch_feed(client, facts, true);
}
