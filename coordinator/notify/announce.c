/* Sends one message to every receiver of the spec and gathers their answers. People use this to
 * test the receivers, and runbooks use it for their steps `notify`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "notify/compose.h"
#include "notify/messages.h"
#include "replica/replica.h"

#define RUN_TRIES_FOR_MS 10000

/* Gathers the receivers' answers. The callback fires once, when the last answer has arrived. */
struct announcement {
    struct messages *messages;
    struct receiver_answer answers[RECEIVER_MAX];
    struct recipient {
        struct announcement *announcement;
        struct receiver_answer *answer;
    } recipients[RECEIVER_MAX];
    uint32_t count;
    uint32_t open; /* answers still to come, plus one while receivers are being added */
    messages_answered_cb callback;
    void *context;
};

static struct announcement *announcement_create(struct messages *messages,
                                                messages_answered_cb callback, void *context) {
    struct announcement *announcement = allocate_zeroed(sizeof *announcement);
    *announcement = (struct announcement){
        .messages = messages, .open = 1, .callback = callback, .context = context};
    return announcement;
}

/* Adds a receiver whose answer the announcement must wait for. */
static struct recipient *announcement_add(struct announcement *announcement,
                                          const struct notify_receiver *receiver) {
    struct recipient *recipient = &announcement->recipients[announcement->count];
    *recipient = (struct recipient){announcement, &announcement->answers[announcement->count++]};
    (void)TEXT_COPY(recipient->answer->receiver, receiver->name);
    recipient->answer->kind = receiver_kind_text(receiver->kind);
    announcement->open++;
    return recipient;
}

static void announcement_release(struct announcement *announcement) {
    if (--announcement->open == 0) {
        announcement->callback(announcement->context, announcement->answers, announcement->count);
        free(announcement);
    }
}

static void on_receiver_answer(void *context, enum message_outcome outcome,
                               struct marked_text words) {
    struct recipient *recipient = context;
    recipient->answer->is_good = outcome == MESSAGE_SENT;
    recipient->answer->words = words;
    announcement_release(recipient->announcement);
}

static void on_announcement_outcome(void *context, enum message_outcome outcome,
                                    struct marked_text words) {
    struct recipient *recipient = context;
    if (message_outcome_is_final(outcome)) {
        messages_note_receiver(recipient->announcement->messages, recipient->answer->receiver,
                               outcome == MESSAGE_SENT ? MARKED_EMPTY : words);
        on_receiver_answer(recipient, outcome, words);
    }
}

/* --- tests by people --- */

bool messages_send_test(struct messages *messages, const char *service,
                        messages_answered_cb callback, void *context) {
    struct message message = {.test = true, .severity = SEVERITY_P3};
    (void)TEXT_COPY(message.cluster, messages->config->cluster);
    (void)TEXT_COPY(message.service, service);
    (void)snprintf(message.id, sizeof message.id, "%s/%s/test.%" PRIu64, message.cluster, service,
                   clock_wall_ms(messages->clock));
    (void)snprintf(message.title, sizeof message.title, "%s: test",
                   service[0] == '\0' ? message.cluster : service);
    (void)TEXT_COPY(message.text,
                    "This is a test of Noctua's messages. Nothing has happened, and nobody has to "
                    "do anything.");
    if (!messages_read_notify(messages)) {
        return false;
    }
    struct announcement *announcement = announcement_create(messages, callback, context);
    for (uint32_t i = 0; i < messages->notify->receiver_count; i++) {
        const struct notify_receiver *receiver = &messages->notify->receivers[i];
        struct recipient *recipient = announcement_add(announcement, receiver);
        if (!messenger_send(messages->messenger, receiver, &message, 0, on_announcement_outcome,
                            recipient)) {
            on_receiver_answer(recipient, MESSAGE_FAILED,
                               marked_format("this node can't send now"));
        }
    }
    /* If nothing was sent, the callback would fire inside this call, which it must not. */
    if (announcement->open == 1) {
        free(announcement);
        return false;
    }
    announcement_release(announcement);
    return true;
}

/* --- steps of runbooks --- */

struct run_message {
    messages_told_cb on_told;
    void *context;
};

/* Summarizes the answers for the step's detail, as in "slack told; page: status 500". */
static void on_all_told(void *context, const struct receiver_answer *answers, uint32_t count) {
    struct run_message *told = context;
    struct marked_text words =
        count == 0 ? marked_format("the spec has nobody to tell") : MARKED_EMPTY;
    for (uint32_t i = 0; i < count; i++) {
        struct marked_text answer =
            answers[i].is_good ? MARKED_EMPTY : marked_cut(answers[i].words, 120);
        marked_append(&words, "%-s%-.63s%-s" MARKED, i == 0 ? "" : "; ", answers[i].receiver,
                      answers[i].is_good ? " told" : ": ", MARKED_ARGS(answer));
    }
    told->on_told(told->context, words);
    free(told);
}

/* Returns the number under which a step's message is committed, or MESSAGE_NONE if the message
 * isn't committed. Only the first and the last message of an incident are committed, so that a
 * later leader can continue from there. */
static uint32_t number_of_step(const struct subject *subject, const struct message *message) {
    if (message_incident_of(subject->run).id == 0) {
        return MESSAGE_NONE;
    }
    if (message->kind == MESSAGE_INITIAL) {
        return MESSAGE_FIRST;
    }
    return message->kind == MESSAGE_RESOLUTION ? MESSAGE_LAST : MESSAGE_NONE;
}

/* Returns whether the receiver's delay withholds a step's message. A receiver with a delay gets the
 * incident's message `initial` when the delay is over (messages.c), and the messages of steps only
 * from then on. `known` is the number of the receiver's last committed message. */
static bool is_held_back(const struct subject *subject, uint32_t delay_ms, uint32_t known) {
    const struct run *run = subject->run;
    return delay_ms > 0 &&
           (message_incident_of(run).id != 0 ? known == MESSAGE_NONE
                                             : subject->wall_ms < run->begun_wall_ms + delay_ms);
}

static void send_step_message(struct announcement *announcement, const struct subject *subject,
                              const struct message *message,
                              const struct notify_receiver *receiver) {
    const struct run *run = subject->run;
    struct recipient *recipient = announcement_add(announcement, receiver);
    uint32_t known = message_told_of_run(run, receiver->name);
    uint32_t number = number_of_step(subject, message);
    struct command_told told = {.told = {.epoch = message_incident_of(run).id, .number = number},
                                .run = run->number};
    (void)TEXT_COPY(told.service, run->service);
    (void)TEXT_COPY(told.told.receiver, receiver->name);
    if (is_held_back(subject, receiver->delay_ms[message->severity], known)) {
        on_receiver_answer(recipient, MESSAGE_DROPPED, marked_format("its delay isn't over"));
    } else if (number != MESSAGE_NONE && known >= number) {
        on_receiver_answer(recipient, MESSAGE_SENT, MARKED_EMPTY);
    } else if (number != MESSAGE_NONE
                   ? !outbox_send(announcement->messages, receiver, message, &told,
                                  on_receiver_answer, recipient)
                   : !messenger_send(announcement->messages->messenger, receiver, message,
                                     RUN_TRIES_FOR_MS, on_announcement_outcome, recipient)) {
        on_receiver_answer(recipient, MESSAGE_FAILED, marked_format("this node can't send now"));
    }
}

bool messages_send_for_run(struct messages *messages, const struct run *run,
                           messages_told_cb on_told, void *context) {
    const struct notify *notify = messages_read_notify(messages) ? messages->notify : NULL;
    struct subject subject = {.state = replica_state(messages->replica),
                              .run = run,
                              .wall_ms = clock_wall_ms(messages->clock)};
    for (uint32_t i = 0; notify != NULL && i < notify->service_count; i++) {
        if (text_equal(notify->services[i].name, run->service)) {
            subject.own = &notify->services[i];
        }
    }
    if (subject.own == NULL) {
        return false;
    }
    struct run_message *told = allocate_zeroed(sizeof *told);
    struct announcement *announcement = announcement_create(messages, on_all_told, told);
    struct message message;
    *told = (struct run_message){on_told, context};
    subject.service = state_find_service(subject.state, run->service);
    compose_step(&subject, &message);
    for (uint32_t i = 0; i < notify->receiver_count; i++) {
        if (message.severity <= notify->receivers[i].severity) {
            send_step_message(announcement, &subject, &message, &notify->receivers[i]);
        }
    }
    announcement_release(announcement);
    return true;
}
