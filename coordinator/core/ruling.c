/* A ruling (core/ruling.h) says where a service should be, and how far its move may go. This file
 * has the texts of its reasons. */
#include "core/ruling.h"

#include <stddef.h>

static const struct {
    const char *word, *text, *past;
    enum reason_kind kind;
    enum gate gate;
} reasons[REASON_COUNT + 1] = {
#define X(number, NAME, word, kind, gate, text, past)                                              \
    [number] = {word, text, past, REASON_KIND_##kind, GATE_##gate},
#include "core/reasons.def"
#undef X
    [REASON_COUNT] = {"other", "is held back for a reason that only the leader's version knows",
                      NULL, REASON_KIND_WAIT, GATE_COUNT},
};

static uint32_t known(uint32_t reason) {
    return reason < REASON_COUNT ? reason : REASON_COUNT;
}

const char *reason_word(uint32_t reason) {
    return reasons[known(reason)].word;
}

const char *reason_text(uint32_t reason) {
    return reasons[known(reason)].text;
}

const char *reason_past_text(uint32_t reason) {
    const char *past = reasons[known(reason)].past;
    return past != NULL ? past : "could not take the users";
}

enum gate reason_gate(uint32_t reason) {
    return reasons[known(reason)].gate;
}

enum reason_kind reason_kind(uint32_t reason) {
    return reasons[known(reason)].kind;
}

bool reason_needs_own_text(uint32_t reason) {
    return reason_kind(reason) == REASON_KIND_RULE || reason_kind(reason) == REASON_KIND_WAIT;
}
