#include "errands.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "messages.h"

#define TRY_FOR_MS (UINT64_C(60) * 60 * 1000)

/* A mail that some addresses have is committed while it is still tried for the others. */
enum commit_phase { COMMIT_NOT_YET, COMMIT_OWED, COMMIT_PROPOSED, COMMIT_OVER };

struct errand {
    struct errand *next;
    struct noctuad *node;
    message_cb on_first;
    void *context;
    struct command_told told;
    enum commit_phase phase;
    bool is_sending;
};

static void free_if_over(struct errand *errand) {
    if (errand->is_sending || errand->phase != COMMIT_OVER) {
        return;
    }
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
    /* Refused otherwise: another move has begun, or it was known already. */
    bool is_over = error == ERROR_OK && answer != CORE_STALE_TERM;
    errand->phase = is_over || errand->node->stopping ? COMMIT_OVER : COMMIT_OWED;
    free_if_over(errand);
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
    errand->phase = COMMIT_PROPOSED;
    replica_propose(node->replica, &command, on_committed, errand);
}

static void note_outcome(const struct errand *errand, enum message_outcome outcome,
                         const char *words) {
    const struct command_told *told = &errand->told;
    if (outcome == MESSAGE_SENT) {
        LOG_EVENT(MESSAGE_SENT, LOG_TEXT("to", told->told.receiver),
                  LOG_TEXT("service", told->service),
                  LOG_U64("epoch", told->run != 0 ? told->run : told->told.epoch),
                  LOG_U64("number", told->told.number));
    } else {
        LOG_EVENT(MESSAGE_NOT_SENT, LOG_TEXT("to", told->told.receiver),
                  LOG_TEXT("service", told->service), LOG_TEXT("why", words),
                  LOG_BOOL("again", !message_outcome_is_final(outcome)));
    }
    node_note_receiver(errand->node, told->told.receiver, outcome == MESSAGE_SENT ? "" : words);
}

static void on_outcome(void *context, enum message_outcome outcome, const char *words) {
    struct errand *errand = context;
    bool is_dropped = outcome == MESSAGE_DROPPED || errand->node->stopping;
    errand->is_sending = !message_outcome_is_final(outcome);
    if (errand->on_first != NULL) {
        errand->on_first(errand->context, outcome, words);
        errand->on_first = NULL;
    }
    if (!is_dropped) {
        note_outcome(errand, outcome, words);
    } else if (errand->phase != COMMIT_PROPOSED) {
        errand->phase = COMMIT_OVER;
    }
    if (errand->phase == COMMIT_NOT_YET && outcome != MESSAGE_LATE) {
        commit(errand);
    } else {
        free_if_over(errand);
    }
}

bool errand_send(struct noctuad *node, const struct notify_receiver *receiver,
                 const struct message *message, const struct command_told *told,
                 message_cb on_first, void *context) {
    struct errand *errand = malloc(sizeof *errand);
    if (errand == NULL ||
        !messenger_send(node->messenger, receiver, message, TRY_FOR_MS, on_outcome, errand)) {
        free(errand);
        return false;
    }
    *errand = (struct errand){.next = node->messages->errands,
                              .node = node,
                              .on_first = on_first,
                              .context = context,
                              .told = *told,
                              .is_sending = true};
    node->messages->errands = errand;
    return true;
}

bool errand_is_under_way(const struct noctuad *node, const struct command_told *told) {
    for (const struct errand *at = node->messages->errands; at != NULL; at = at->next) {
        if (at->phase != COMMIT_OVER && at->told.run == told->run &&
            text_equal(at->told.service, told->service) &&
            text_equal(at->told.told.receiver, told->told.receiver)) {
            return true;
        }
    }
    return false;
}

void errands_commit(struct noctuad *node) {
    for (struct errand *errand = node->messages->errands; errand != NULL; errand = errand->next) {
        if (errand->phase == COMMIT_OWED) {
            commit(errand);
        }
    }
}

void errands_drop(struct noctuad *node) {
    struct errand *next = NULL;
    messenger_drop(node->messenger);
    for (struct errand *errand = node->messages->errands; errand != NULL; errand = next) {
        next = errand->next;
        if (errand->phase == COMMIT_OWED) {
            errand->phase = COMMIT_OVER;
            free_if_over(errand);
        }
    }
}
