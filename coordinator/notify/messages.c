/* The leader finds out who has to be told of moves and runs, sends the messages, and commits what
 * each receiver has got (see notify/messages.h). */
#include "notify/messages.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "explain/ending.h"
#include "notify/compose.h"
#include "replica/replica.h"

void messages_note_receiver(struct messages *messages, const char *name, struct marked_text words) {
    uint32_t i = 0;
    while (i < messages->trouble_count && !text_equal(messages->troubles[i].receiver, name)) {
        i++;
    }
    if (marked_is_empty(&words)) {
        if (i < messages->trouble_count) {
            messages->troubles[i] = messages->troubles[--messages->trouble_count];
        }
    } else if (i < RECEIVER_MAX) {
        (void)TEXT_COPY(messages->troubles[i].receiver, name);
        (void)TEXT_COPY(messages->troubles[i].words, words.whole);
        messages->trouble_count += i == messages->trouble_count;
    }
}

/* --- the outbox --- */

#define TRY_FOR_MS (UINT64_C(60) * 60 * 1000)

/* How far the entry TOLD for a message has come. COMMIT_OWED means that a proposal has failed and
 * must be repeated. An e-mail that has reached some of its addresses is committed while the other
 * addresses are still being tried. */
enum commit_phase { COMMIT_NOT_YET, COMMIT_OWED, COMMIT_PROPOSED, COMMIT_OVER };

/* One message to one receiver, until the receiver has the message and that fact is committed.
 * Losing this structure is harmless, because the committed state says which receiver was told
 * what. */
struct outgoing {
    struct outgoing *next;
    struct messages *messages;
    message_cb on_first;
    void *context;
    struct command_told told;
    enum commit_phase phase;
    bool is_sending;
};

static void free_if_over(struct outgoing *outgoing) {
    if (outgoing->is_sending || outgoing->phase != COMMIT_OVER) {
        return;
    }
    struct outgoing **cursor = &outgoing->messages->outbox;
    while (*cursor != outgoing) {
        cursor = &(*cursor)->next;
    }
    *cursor = outgoing->next;
    free(outgoing);
}

static void on_told_committed(void *context, enum error_code error, enum core_error answer,
                              uint64_t index) {
    struct outgoing *outgoing = context;
    (void)index;
    /* Every refusal except a stale term is final: another move has begun, or the fact was committed
     * already. */
    bool is_over = error == ERROR_OK && answer != CORE_STALE_TERM;
    outgoing->phase = is_over || outgoing->messages->is_closing ? COMMIT_OVER : COMMIT_OWED;
    free_if_over(outgoing);
}

static void propose_told(struct outgoing *outgoing) {
    struct messages *messages = outgoing->messages;
    struct replica_status status;
    replica_read_status(messages->replica, &status);
    struct command command = {
        .kind = COMMAND_TOLD, .term = status.term, .wall_ms = clock_wall_ms(messages->clock)};
    command.told = outgoing->told;
    outgoing->phase = COMMIT_PROPOSED;
    replica_propose(messages->replica, &command, on_told_committed, outgoing);
}

static void note_outcome(const struct outgoing *outgoing, enum message_outcome outcome,
                         struct marked_text words) {
    const struct command_told *told = &outgoing->told;
    if (outcome == MESSAGE_SENT) {
        LOG_EVENT(MESSAGE_SENT, LOG_TEXT("to", told->told.receiver),
                  LOG_TEXT("service", told->service),
                  LOG_U64("epoch", told->run != 0 ? told->run : told->told.epoch),
                  LOG_U64("number", told->told.number));
    } else {
        LOG_EVENT(MESSAGE_NOT_SENT, LOG_TEXT("to", told->told.receiver),
                  LOG_TEXT("service", told->service), LOG_TEXT("why", words.whole),
                  LOG_BOOL("again", !message_outcome_is_final(outcome)));
    }
    messages_note_receiver(outgoing->messages, told->told.receiver,
                           outcome == MESSAGE_SENT ? MARKED_EMPTY : words);
}

static void on_outgoing_outcome(void *context, enum message_outcome outcome,
                                struct marked_text words) {
    struct outgoing *outgoing = context;
    bool is_dropped = outcome == MESSAGE_DROPPED || outgoing->messages->is_closing;
    outgoing->is_sending = !message_outcome_is_final(outcome);
    if (outgoing->on_first != NULL) {
        outgoing->on_first(outgoing->context, outcome, words);
        outgoing->on_first = NULL;
    }
    if (!is_dropped) {
        note_outcome(outgoing, outcome, words);
    } else if (outgoing->phase != COMMIT_PROPOSED) {
        outgoing->phase = COMMIT_OVER;
    }
    if (outgoing->phase == COMMIT_NOT_YET && outcome != MESSAGE_LATE) {
        propose_told(outgoing);
    } else {
        free_if_over(outgoing);
    }
}

bool outbox_send(struct messages *messages, const struct notify_receiver *receiver,
                 const struct message *message, const struct command_told *told,
                 message_cb on_first, void *context) {
    struct outgoing *outgoing = allocate_zeroed(sizeof *outgoing);
    if (!messenger_send(messages->messenger, receiver, message, TRY_FOR_MS, on_outgoing_outcome,
                        outgoing)) {
        free(outgoing);
        return false;
    }
    *outgoing = (struct outgoing){.next = messages->outbox,
                                  .messages = messages,
                                  .on_first = on_first,
                                  .context = context,
                                  .told = *told,
                                  .is_sending = true};
    messages->outbox = outgoing;
    return true;
}

/* Returns whether the receiver's last message about the same move or run isn't committed yet. */
static bool outbox_has(const struct messages *messages, const struct command_told *told) {
    for (const struct outgoing *cursor = messages->outbox; cursor != NULL; cursor = cursor->next) {
        if (cursor->phase != COMMIT_OVER && cursor->told.run == told->run &&
            text_equal(cursor->told.service, told->service) &&
            text_equal(cursor->told.told.receiver, told->told.receiver)) {
            return true;
        }
    }
    return false;
}

/* Repeats the proposals that have failed. */
static void outbox_commit_again(struct messages *messages) {
    for (struct outgoing *outgoing = messages->outbox; outgoing != NULL;
         outgoing = outgoing->next) {
        if (outgoing->phase == COMMIT_OWED) {
            propose_told(outgoing);
        }
    }
}

static void outbox_drop(struct messages *messages) {
    struct outgoing *next = NULL;
    messenger_drop(messages->messenger);
    for (struct outgoing *outgoing = messages->outbox; outgoing != NULL; outgoing = next) {
        next = outgoing->next;
        if (outgoing->phase == COMMIT_OWED) {
            outgoing->phase = COMMIT_OVER;
            free_if_over(outgoing);
        }
    }
}

/* --- what is due --- */

/* Returns the number to commit for the message `number`. If the message `initial` goes out late,
 * the updates that were due before then count as sent. */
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

static void send_if_due(struct messages *messages, struct subject *subject, enum severity severity,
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
    if (!outbox_has(messages, &told) && compose_numbered(subject, number, &message)) {
        told.told.epoch = run != NULL ? message_incident_of(run).id : message.epoch;
        told.told.number = number_to_commit(subject, number);
        /* If the message can't be sent now, the next round tries again. */
        (void)outbox_send(messages, receiver, &message, &told, NULL, NULL);
    }
}

static void send_to_receivers(struct messages *messages, struct subject *subject) {
    const struct notify *notify = messages->notify;
    enum severity severity = compose_severity(subject);
    for (uint32_t i = 0; i < notify->receiver_count; i++) {
        if (severity <= notify->receivers[i].severity) {
            send_if_due(messages, subject, severity, &notify->receivers[i]);
        }
    }
}

static void send_for_service(struct messages *messages, const struct state *state,
                             const struct notify_service *own) {
    struct subject subject = {.state = state,
                              .own = own,
                              .wall_ms = clock_wall_ms(messages->clock),
                              .service = state_find_service(state, own->name)};
    if (subject.service == NONE_INDEX) {
        return;
    }
    send_to_receivers(messages, &subject);
    messages_send_observations(messages, state, subject.service);
    for (uint32_t i = 0; i < state->run_count; i++) {
        subject.run = &state->runs[i];
        if (text_equal(subject.run->service, own->name)) {
            send_to_receivers(messages, &subject);
        }
    }
}

bool messages_read_notify(struct messages *messages) {
    const struct state *state = replica_state(messages->replica);
    const struct spec_revision *revision = state_find_revision(state, 0);
    if (messages->notify == NULL) {
        messages->notify = allocate_zeroed(sizeof *messages->notify);
    }
    if (revision == NULL) {
        return false;
    }
    if (messages->notify_spec_index != state->spec_index) {
        (void)notify_parse(revision->text, revision->text_size, messages->notify);
        messages->notify_spec_index = state->spec_index;
        messages->trouble_count = 0;
        messenger_drop(messages->messenger); /* the new spec may name other receivers */
    }
    return true;
}

void messages_send_due(struct messages *messages, bool leads) {
    const struct state *state = replica_state(messages->replica);
    if (!leads) {
        outbox_drop(messages);
        messages->trouble_count = 0;
        return;
    }
    outbox_commit_again(messages);
    if (!messages_read_notify(messages) || messages->notify->receiver_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < messages->notify->service_count; i++) {
        send_for_service(messages, state, &messages->notify->services[i]);
    }
}

void messages_open(struct messages *messages, uv_loop_t *loop) {
    messages->messenger = messenger_create(loop, messages->clock, messages->config->secrets);
}

void messages_close(struct messages *messages, void (*on_closed)(void *context), void *context) {
    messages->is_closing = true;
    messenger_close(messages->messenger, on_closed, context);
}
