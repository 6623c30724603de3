/* The leader finds out who has to be told of moves and runs (docs/topics/messages.md). */
#include "messages.h"

#include <stdlib.h>

#include "base/text.h"
#include "explain/ending.h"
#include "notify/compose.h"
#include "errands.h"

/* "": the receiver is well. */
void node_note_receiver(struct noctuad *node, const char *name, const char *words) {
    uint32_t i = 0;
    while (i < node->messages->trouble_count &&
           !text_equal(node->messages->troubles[i].receiver, name)) {
        i++;
    }
    if (words[0] == '\0') {
        if (i < node->messages->trouble_count) {
            node->messages->troubles[i] = node->messages->troubles[--node->messages->trouble_count];
        }
    } else if (i < RECEIVER_MAX) {
        (void)TEXT_COPY(node->messages->troubles[i].receiver, name);
        (void)TEXT_COPY(node->messages->troubles[i].words, words);
        node->messages->trouble_count += i == node->messages->trouble_count;
    }
}

/* `initial` is news enough, also where it comes late: the updates that it missed are left out. */
static uint32_t number_to_commit(const struct subject *subject, uint32_t number) {
    uint64_t start_ms = subject->run != NULL
                            ? message_incident_of(subject->run).start_wall_ms
                            : subject->state->services[subject->service].execution.start_wall_ms;
    uint64_t every_ms = subject->own->every_ms;
    uint64_t passed =
        every_ms == 0 || subject->wall_ms < start_ms ? 0 : (subject->wall_ms - start_ms) / every_ms;
    bool is_first = number == MESSAGE_FIRST && passed < MESSAGE_LAST - MESSAGE_FIRST;
    return is_first ? MESSAGE_FIRST + (uint32_t)passed : number;
}

static void tell(struct noctuad *node, struct subject *subject, enum severity severity,
                 const struct notify_receiver *receiver) {
    const struct run *run = subject->run;
    struct message_times times = {subject->wall_ms, subject->own->every_ms,
                                  receiver->delay_ms[severity]};
    subject->continues = run == NULL && ending_continues_thread(subject->state, subject->service,
                                                                receiver->name, &times.delay_ms);
    uint32_t number = run != NULL
                          ? message_due_of_run(run, receiver->name, &times)
                          : message_due(subject->state, subject->service, receiver->name, &times);
    if (number == MESSAGE_NONE) {
        return;
    }
    struct command_told told = {.run = run != NULL ? run->number : 0};
    struct message message;
    (void)TEXT_COPY(told.service, subject->own->name);
    (void)TEXT_COPY(told.told.receiver, receiver->name);
    if (!errand_is_under_way(node, &told) && compose_numbered(subject, number, &message)) {
        told.told.epoch = run != NULL ? message_incident_of(run).id : message.epoch;
        told.told.number = number_to_commit(subject, number);
        (void)errand_send(node, receiver, &message, &told, NULL, NULL); /* or at the next look */
    }
}

static void tell_all(struct noctuad *node, struct subject *subject) {
    const struct notify *notify = node->messages->notify;
    enum severity severity = compose_severity(subject);
    for (uint32_t i = 0; i < notify->receiver_count; i++) {
        if (severity <= notify->receivers[i].severity) {
            tell(node, subject, severity, &notify->receivers[i]);
        }
    }
}

static void look_at_service(struct noctuad *node, const struct state *state,
                            const struct notify_service *own) {
    struct subject subject = {.state = state,
                              .own = own,
                              .wall_ms = clock_wall_ms(node->clock),
                              .service = state_find_service(state, own->name)};
    if (subject.service == NONE_INDEX) {
        return;
    }
    tell_all(node, &subject);
    for (uint32_t i = 0; i < state->run_count && state->feature_level >= 3; i++) {
        subject.run = &state->runs[i];
        if (text_equal(subject.run->service, own->name)) {
            tell_all(node, &subject);
        }
    }
}

bool node_read_notify(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    const struct spec_revision *revision = state_find_revision(state, 0);
    if (node->messages->notify == NULL) {
        node->messages->notify = calloc(1, sizeof *node->messages->notify);
        node->messages->notify_spec_index = 0;
    }
    if (node->messages->notify == NULL || revision == NULL) {
        return false;
    }
    if (node->messages->notify_spec_index != state->spec_index) {
        (void)notify_parse(revision->text, revision->text_size, node->messages->notify);
        node->messages->notify_spec_index = state->spec_index;
        node->messages->trouble_count = 0;
        messenger_drop(node->messenger); /* it may name other receivers: they are told anew */
    }
    return true;
}

void node_look_at_messages(struct noctuad *node, const struct facts *facts) {
    struct messages *messages = node->messages;
    if (!facts->leads || node->ending || facts->state->feature_level < 2) {
        errands_drop(node);
        messages->trouble_count = 0;
        return;
    }
    errands_commit(node);
    if (!node_read_notify(node) || messages->notify->receiver_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < messages->notify->service_count; i++) {
        look_at_service(node, facts->state, &messages->notify->services[i]);
    }
}
