/* One message to every receiver of the spec: tests by people, and the steps `notify` of runbooks.
 */
#include "announce.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "notify/messenger.h"
#include "messages.h"

#define RUN_TRIES_FOR_MS 10000

struct announcement {
    struct noctuad *node;
    struct receiver_answer answers[RECEIVER_MAX];
    uint32_t count, open;
    api_tried_cb callback;
    void *context;
};

/* To one receiver. */
struct announced {
    struct announcement *announcement;
    struct receiver_answer *answer;
};

static void on_outcome(void *context, enum message_outcome outcome, const char *words) {
    struct announced *one = context;
    struct announcement *all = one->announcement;
    if (outcome == MESSAGE_LATE) {
        return;
    }
    one->answer->is_good = outcome == MESSAGE_SENT;
    (void)TEXT_COPY(one->answer->words, words);
    node_note_receiver(all->node, one->answer->receiver, outcome == MESSAGE_SENT ? "" : words);
    free(one);
    if (--all->open == 0) {
        all->callback(all->context, all->answers, all->count);
        free(all);
    }
}

/* The callback fires once, when every receiver has answered or was given up. False, and no
 * callback: there is nobody to tell, or no memory. */
static bool announce(struct noctuad *node, const struct message *message, uint64_t within_ms,
                     api_tried_cb callback, void *context) {
    struct announcement *all =
        node->messages->notify->receiver_count > 0 ? calloc(1, sizeof *all) : NULL;
    if (all == NULL) {
        return false;
    }
    *all = (struct announcement){.node = node, .callback = callback, .context = context};
    for (uint32_t i = 0; i < node->messages->notify->receiver_count; i++) {
        const struct notify_receiver *receiver = &node->messages->notify->receivers[i];
        struct receiver_answer *answer = &all->answers[all->count];
        struct announced *one = message->severity <= receiver->severity || message->test
                                    ? calloc(1, sizeof *one)
                                    : NULL;
        if (one == NULL) {
            continue;
        }
        *one = (struct announced){all, answer};
        (void)TEXT_COPY(answer->receiver, receiver->name);
        answer->kind = receiver_kind_text(receiver->kind);
        if (messenger_send(node->messenger, receiver, message, within_ms, on_outcome, one)) {
            all->count++;
            all->open++;
        } else {
            free(one);
        }
    }
    if (all->open == 0) {
        free(all);
        return false;
    }
    return true;
}

/* --- tests by people --- */

bool node_try_messages(void *context, const char *service, api_tried_cb callback,
                       void *callback_context) {
    struct noctuad *node = context;
    struct message message = {.test = true, .severity = SEVERITY_P3};
    (void)TEXT_COPY(message.cluster, node->config.cluster);
    (void)TEXT_COPY(message.service, service);
    (void)snprintf(message.id, sizeof message.id, "%s/%s/test.%" PRIu64, message.cluster, service,
                   clock_wall_ms(node->clock));
    (void)snprintf(message.title, sizeof message.title, "%s: test",
                   service[0] == '\0' ? message.cluster : service);
    (void)snprintf(message.text, sizeof message.text,
                   "This is a test of Noctua's messages. Nothing has happened, and nobody has to "
                   "do anything.");
    return node_read_notify(node) && announce(node, &message, 0, callback, callback_context);
}

/* --- steps of runbooks --- */

struct run_message {
    runs_told_cb on_told;
    void *context;
};

/* "slack told; page: status 500" */
static void on_all_told(void *context, const struct receiver_answer *answers, uint32_t count) {
    struct run_message *told = context;
    char words[REASON_SIZE] = "";
    size_t length = 0;
    for (uint32_t i = 0; i < count && length < sizeof words - 1; i++) {
        (void)snprintf(words + length, sizeof words - length, "%s%.63s%s%.80s", i == 0 ? "" : "; ",
                       answers[i].receiver, answers[i].is_good ? " told" : ": ",
                       answers[i].is_good ? "" : answers[i].words);
        length = strlen(words);
    }
    told->on_told(told->context, words);
    free(told);
}

/* "initial", "progress" and "resolution" stand for the service's own texts. */
static void write_text(const struct notify_service *own, const struct state *state,
                       const struct run *run, struct message *message) {
    static const char *const kinds[] = {
        [MESSAGE_INITIAL] = "initial",
        [MESSAGE_PROGRESS] = "progress",
        [MESSAGE_RESOLUTION] = "resolution",
    };
    const char *wanted = run->steps[run->step].what.text;
    const struct service *service = &state->services[state_find_service(state, run->service)];
    const char *region = state->spec.regions[service->active].name;
    char status[64], every[TEXT_DURATION_SIZE];
    struct buffer text;
    message->kind = MESSAGE_PROGRESS;
    message->joins = true;
    (void)TEXT_COPY(message->text, wanted);
    (void)snprintf(status, sizeof status, "step %" PRIu32 " of %" PRIu32, run->step + 1,
                   run->step_count);
    const struct notify_values values = {
        .service = run->service,
        .region = region,
        .from = region,
        .to = region,
        .severity = severity_text(message->severity),
        .cause = run->reason[0] == '\0' ? "not known yet" : run->reason,
        .reason = run->reason[0] == '\0' ? run->runbook : run->reason,
        .status = status,
        .eta = "not known yet",
        .every = text_from_duration_ms(own->every_ms, every),
    };
    for (unsigned kind = 0; kind < ARRAY_LENGTH(kinds); kind++) {
        if (text_equal(kinds[kind], wanted)) {
            message->kind = (enum message_kind)kind;
            message->joins = false;
            buffer_init(&text, 0);
            notify_write(own, message->kind, false, &values, &text);
            (void)snprintf(message->text, sizeof message->text, "%s",
                           text.data == NULL ? wanted : text.data);
            buffer_finish(&text);
        }
    }
    (void)text_clean(message->text); /* perhaps cut within a character */
}

static bool is_drill(const struct state *state, const struct run *run) {
    const struct spec_service *service =
        &state->spec.services[state_find_service(state, run->service)];
    uint32_t runbook = spec_find_runbook(service, run->runbook);
    return runbook != NONE_INDEX && service->runbooks[runbook].counts_as == COUNTS_AS_DRILL;
}

bool node_tell_for_run(void *context, const struct run *run, runs_told_cb on_told,
                       void *told_context) {
    struct noctuad *node = context;
    const struct state *state = replica_state(node->replica);
    const struct notify_service *own = NULL;
    struct message message = {.epoch = run->number};
    for (uint32_t i = 0; node_read_notify(node) && i < node->messages->notify->service_count; i++) {
        if (text_equal(node->messages->notify->services[i].name, run->service)) {
            own = &node->messages->notify->services[i];
        }
    }
    struct run_message *told = own == NULL ? NULL : malloc(sizeof *told);
    if (told == NULL) {
        return false;
    }
    *told = (struct run_message){on_told, told_context};
    message.severity = is_drill(state, run) ? SEVERITY_P3 : own->severity;
    (void)TEXT_COPY(message.cluster, node->config.cluster);
    (void)TEXT_COPY(message.service, run->service);
    (void)snprintf(message.title, sizeof message.title, "%s: %s", run->service, run->runbook);
    run_step_eid(run, state->incarnation, message.id);
    write_text(own, state, run, &message);
    if (!announce(node, &message, RUN_TRIES_FOR_MS, on_all_told, told)) {
        free(told);
        return false;
    }
    return true;
}
