/* Tells people of moves (docs/messages.md). Only the leader does. What it remembers here may be
 * lost at any moment: committed state says who was told what. */
#include "messages.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "notify/messenger.h"

#define TRY_FOR_MS (UINT64_C(60) * 60 * 1000)

/* One message to one receiver: until it has it, and that is committed. */
struct errand {
    struct errand *next;
    struct noctuad *node;
    struct command_told told;
    bool ended, proposing;
};

static void errand_free(struct errand *errand) {
    struct errand **at = &errand->node->messages->errands;
    while (*at != errand) {
        at = &(*at)->next;
    }
    *at = errand->next;
    free(errand);
}

static void on_committed(void *context, enum error_code error, enum core_error answer,
                         uint64_t index) {
    struct errand *errand = context;
    (void)index;
    errand->proposing = false;
    /* Refused otherwise: another move has begun, or it was known already. */
    bool is_over = error == ERROR_OK && answer != CORE_STALE_TERM;
    if (is_over || errand->node->stopping) {
        errand_free(errand);
    }
}

static void commit(struct errand *errand) {
    struct noctuad *node = errand->node;
    struct replica_status status;
    struct command command;
    replica_read_status(node->replica, &status);
    memset(&command, 0, sizeof command);
    command.kind = COMMAND_TOLD;
    command.term = status.term;
    command.wall_ms = clock_wall_ms(node->clock);
    command.told = errand->told;
    errand->proposing = true;
    replica_propose(node->replica, &command, on_committed, errand);
}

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

static void on_outcome(void *context, enum message_outcome outcome, const char *words) {
    struct errand *errand = context;
    struct noctuad *node = errand->node;
    const char *receiver = errand->told.told.receiver;
    if (outcome == MESSAGE_DROPPED || (node->stopping && outcome != MESSAGE_LATE)) {
        errand_free(errand);
        return;
    }
    if (outcome == MESSAGE_SENT) {
        LOG_EVENT(MESSAGE_SENT, LOG_TEXT("to", receiver), LOG_TEXT("service", errand->told.service),
                  LOG_U64("epoch", errand->told.told.epoch),
                  LOG_U64("number", errand->told.told.number));
    } else {
        LOG_EVENT(MESSAGE_NOT_SENT, LOG_TEXT("to", receiver),
                  LOG_TEXT("service", errand->told.service), LOG_TEXT("why", words),
                  LOG_BOOL("again", outcome == MESSAGE_LATE));
    }
    node_note_receiver(node, receiver, outcome == MESSAGE_SENT ? "" : words);
    if (outcome != MESSAGE_LATE) {
        errand->ended = true;
        commit(errand);
    }
}

/* --- the words --- */

struct words {
    char reason[REASON_SIZE], cause[REASON_SIZE], status[REASON_SIZE], eta[32];
    char every[32];
};

static const char *region_of(const struct state *state, uint32_t region) {
    return region < state->spec.region_count ? state->spec.regions[region].name : "";
}

static void describe(const struct state *state, uint32_t service, uint64_t wall_ms,
                     struct words *words) {
    const struct execution *execution = &state->services[service].execution;
    const char *from = region_of(state, execution->from);
    uint32_t done = 0;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        done += execution->steps[i].phase == STEP_DONE;
    }
    if (execution->automatic) {
        (void)snprintf(words->cause, sizeof words->cause, "an outage in %s", from);
    } else {
        bool planned = execution->kind == EXECUTION_SWITCHOVER;
        (void)TEXT_COPY(words->cause, planned ? "planned maintenance" : "a move by our team");
    }
    (void)TEXT_COPY(words->reason, execution->reason[0] != '\0' ? execution->reason : words->cause);
    if (execution->phase == EXECUTION_ENDED) {
        bool is_well = execution->result == RESULT_DONE || execution->result == RESULT_RELEASED;
        (void)snprintf(words->status, sizeof words->status, "%s%s",
                       is_well                                  ? "it runs in "
                       : execution->result == RESULT_HALF_MOVED ? "a part of it is still in "
                       : execution->result == RESULT_CANCELLED  ? "it was cancelled"
                                                                : "a step has failed",
                       is_well                                  ? region_of(state, execution->to)
                       : execution->result == RESULT_HALF_MOVED ? from
                                                                : "");
    } else {
        (void)snprintf(words->status, sizeof words->status,
                       "moving to %s, %" PRIu32 " of %" PRIu32 " steps are done",
                       region_of(state, execution->to), done, execution->step_count);
    }
    uint64_t rto_ms = state->spec.services[service].rto_ms;
    uint64_t end_ms = execution->start_wall_ms + rto_ms;
    unsigned minute = (unsigned)((end_ms + 59999) / 60000 % 1440);
    bool is_known = rto_ms > 0 && end_ms > wall_ms;
    (void)snprintf(words->eta, sizeof words->eta, is_known ? "%02u:%02u UTC" : "not known yet",
                   minute / 60, minute % 60);
}

/* "30 minutes", "90s" */
static const char *write_interval(uint64_t every_ms, char text[32]) {
    char plain[TEXT_DURATION_SIZE];
    if (every_ms > 60000 && every_ms % 60000 == 0) {
        (void)snprintf(text, 32, "%" PRIu64 " minutes", every_ms / 60000);
    } else {
        (void)text_copy(text, 32, text_from_duration_ms(every_ms, plain));
    }
    return text;
}

static void write_text(const struct state *state, uint32_t service,
                       const struct notify_service *own, uint64_t wall_ms,
                       struct message *message) {
    struct words words;
    struct buffer text;
    describe(state, service, wall_ms, &words);
    const struct notify_values values = {
        .service = message->service,
        .region = region_of(state, state->services[service].active),
        .from = message->from,
        .to = message->to,
        .severity = severity_text(message->severity),
        .cause = words.cause,
        .reason = words.reason,
        .status = words.status,
        .eta = words.eta,
        .every = write_interval(own->every_ms, words.every),
    };
    buffer_init(&text, 0);
    bool planned = state->services[service].execution.kind == EXECUTION_SWITCHOVER;
    notify_write(own, message->kind, planned, &values, &text);
    (void)snprintf(message->text, sizeof message->text, "%s", text.data == NULL ? "" : text.data);
    (void)text_clean(message->text); /* perhaps cut within a character */
    buffer_finish(&text);
}

static enum severity severity_of(const struct state *state, uint32_t service,
                                 const struct notify_service *own) {
    return state->services[service].execution.kind == EXECUTION_SWITCHOVER ? SEVERITY_P3
                                                                           : own->severity;
}

static void fill_message(const struct noctuad *node, uint32_t service, uint32_t number,
                         const struct notify_service *own, struct message *ret) {
    const struct state *state = replica_state(node->replica);
    const struct execution *execution = &state->services[service].execution;
    bool planned = execution->kind == EXECUTION_SWITCHOVER;
    memset(ret, 0, sizeof *ret);
    ret->kind = message_kind_of(state, service, number);
    ret->severity = severity_of(state, service, own);
    ret->epoch = execution->epoch;
    (void)TEXT_COPY(ret->cluster, node->config.cluster);
    (void)TEXT_COPY(ret->service, own->name);
    (void)TEXT_COPY(ret->from, region_of(state, execution->from));
    (void)TEXT_COPY(ret->to, region_of(state, execution->to));
    (void)snprintf(ret->id, sizeof ret->id, "%s/%s/%" PRIu64 ".%" PRIu64 "/%" PRIu32, ret->cluster,
                   ret->service, state->incarnation, execution->epoch, number);
    (void)snprintf(ret->title, sizeof ret->title, "%s: %s", own->name,
                   planned ? "planned maintenance" : "service disruption");
    write_text(state, service, own, clock_wall_ms(node->clock), ret);
}

/* --- who has to be told --- */

static bool is_under_way(const struct noctuad *node, const char *service, const char *receiver) {
    for (const struct errand *errand = node->messages->errands; errand != NULL;
         errand = errand->next) {
        if (text_equal(errand->told.service, service) &&
            text_equal(errand->told.told.receiver, receiver)) {
            return true;
        }
    }
    return false;
}

/* `initial` is news enough, also where it comes late: the next message is a whole interval away. */
static uint32_t number_to_commit(const struct state *state, uint32_t service, uint32_t number,
                                 uint64_t every_ms, uint64_t wall_ms) {
    uint64_t start_ms = state->services[service].execution.start_wall_ms;
    uint64_t passed = every_ms == 0 || wall_ms < start_ms ? 0 : (wall_ms - start_ms) / every_ms;
    bool is_first = number == MESSAGE_FIRST && passed < MESSAGE_LAST - MESSAGE_FIRST;
    return is_first ? MESSAGE_FIRST + (uint32_t)passed : number;
}

static void tell(struct noctuad *node, uint32_t service, const struct notify_receiver *receiver,
                 const struct notify_service *own) {
    const struct state *state = replica_state(node->replica);
    uint32_t number =
        message_due(state, service, receiver->name, clock_wall_ms(node->clock), own->every_ms);
    if (number == MESSAGE_NONE || severity_of(state, service, own) > receiver->severity ||
        is_under_way(node, own->name, receiver->name)) {
        return;
    }
    struct message message;
    fill_message(node, service, number, own, &message);
    struct errand *errand = calloc(1, sizeof *errand);
    if (errand == NULL) {
        return;
    }
    errand->node = node;
    (void)TEXT_COPY(errand->told.service, own->name);
    (void)TEXT_COPY(errand->told.told.receiver, receiver->name);
    errand->told.told.epoch = message.epoch;
    errand->told.told.number =
        number_to_commit(state, service, number, own->every_ms, clock_wall_ms(node->clock));
    errand->next = node->messages->errands;
    node->messages->errands = errand;
    if (!messenger_send(node->messenger, receiver, &message, TRY_FOR_MS, on_outcome, errand)) {
        errand_free(errand); /* no memory: at the next look again */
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

static void stop_telling(struct noctuad *node) {
    struct errand *next = NULL;
    messenger_drop(node->messenger);
    for (struct errand *errand = node->messages->errands; errand != NULL; errand = next) {
        next = errand->next;
        if (errand->ended && !errand->proposing) {
            errand_free(errand);
        }
    }
    node->messages->trouble_count = 0;
}

void node_look_at_messages(struct noctuad *node, const struct api_facts *facts) {
    const struct state *state = facts->state;
    if (!facts->leads || node->ending || state->feature_level < 2) {
        stop_telling(node);
        return;
    }
    for (struct errand *errand = node->messages->errands; errand != NULL; errand = errand->next) {
        if (errand->ended && !errand->proposing) {
            commit(errand);
        }
    }
    if (!node_read_notify(node)) {
        return;
    }
    for (uint32_t i = 0; i < node->messages->notify->service_count; i++) {
        const struct notify_service *own = &node->messages->notify->services[i];
        uint32_t service = state_find_service(state, own->name);
        for (uint32_t r = 0; r < node->messages->notify->receiver_count && service != NONE_INDEX;
             r++) {
            tell(node, service, &node->messages->notify->receivers[r], own);
        }
    }
}
