/* Tells the receivers of each failover that mode `observe` would have made. Nothing is committed
 * about these messages, so a new leader repeats one that is less than a minute old. */
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "base/number.h"
#include "notify/messages.h"

#define NEWS_MS 60000
#define TRY_FOR_MS 3600000

static const struct move *find_last_observation(const struct state *state, const char *service) {
    for (uint64_t i = 0; i < state->move_count && i < MOVE_MAX; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        if (move->would_have && text_equal(move->service, service)) {
            return move;
        }
    }
    return NULL;
}

static void compose(const struct state *state, const struct move *move, struct message *ret) {
    char at[CLOCK_TEXT_SIZE];
    *ret = (struct message){.is_observation = true, .severity = SEVERITY_P3};
    (void)TEXT_COPY(ret->cluster, state->cluster);
    (void)TEXT_COPY(ret->service, move->service);
    (void)TEXT_COPY(ret->from, move->from);
    (void)TEXT_COPY(ret->to, move->to);
    (void)snprintf(ret->id, sizeof ret->id, "%s/%s/%" PRIu64 ".o%" PRIu64, ret->cluster,
                   ret->service, state->incarnation, move->index);
    (void)snprintf(ret->title, sizeof ret->title, "%s: Noctua would have failed over",
                   ret->service);
    (void)snprintf(ret->text, sizeof ret->text,
                   "At %.8s UTC, Noctua would have moved %s from %s to %s. It has changed nothing, "
                   "because the service is in mode observe. If users were served at that time, "
                   "correct the service's checks. The details: %s",
                   clock_format_utc(move->wall_ms, at) + sizeof "2027-01-04", ret->service,
                   ret->from, ret->to, ADVICE(history, ret->service));
}

static void on_outcome(void *context, enum message_outcome outcome, struct marked_text words) {
    struct observer_told *told = context;
    if (outcome != MESSAGE_DROPPED) {
        messages_note_receiver(told->messages, told->receiver,
                               outcome == MESSAGE_SENT ? MARKED_EMPTY : words);
    }
}

/* A receiver with a delay hears only of an outage that still lasts. */
static bool is_due(const struct service *s, const struct move *move, uint64_t delay_ms,
                   uint64_t wall_ms) {
    bool lasts = s->suspect.open && s->suspect.index < move->index;
    uint64_t age_ms = elapsed_ms(move->wall_ms, wall_ms);
    return age_ms >= delay_ms && age_ms < delay_ms + NEWS_MS && (delay_ms == 0 || lasts);
}

void messages_send_observations(struct messages *messages, const struct state *state,
                                uint32_t service) {
    const struct service *s = &state->services[service];
    const struct move *move = find_last_observation(state, s->name);
    for (uint32_t i = 0; move != NULL && i < messages->notify->receiver_count; i++) {
        const struct notify_receiver *receiver = &messages->notify->receivers[i];
        struct observer_told *told = &messages->observers[i];
        if (!receiver->observes || told->indexes[service] == move->index ||
            !is_due(s, move, receiver->delay_ms[SEVERITY_P3], clock_wall_ms(messages->clock))) {
            continue;
        }
        struct message message;
        compose(state, move, &message);
        told->messages = messages;
        (void)TEXT_COPY(told->receiver, receiver->name);
        if (messenger_send(messages->messenger, receiver, &message, TRY_FOR_MS, on_outcome, told)) {
            told->indexes[service] = move->index;
        }
    }
}
