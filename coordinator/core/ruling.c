/* A ruling (core/ruling.h) says where a service should be, and how far its move may go. This file
 * compares rulings, and has the texts of their reasons. */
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

static bool notes_are_equal(const struct region_notes *a, const struct region_notes *b) {
    return a->lack == b->lack && a->lack_row == b->lack_row && a->due_ms == b->due_ms &&
           a->has_answered == b->has_answered && a->was_dead == b->was_dead &&
           a->failed_ms == b->failed_ms && a->excused_ms == b->excused_ms &&
           a->doubted_ms == b->doubted_ms && a->fell_with_users == b->fell_with_users;
}

bool rulings_are_alike(const struct ruling *a, const struct ruling *b) {
    bool are_alike = a->epoch == b->epoch && a->users == b->users && a->is_lost == b->is_lost &&
                     a->to == b->to && a->allowance == b->allowance && a->reason == b->reason &&
                     a->row == b->row && a->differs_ms == b->differs_ms &&
                     a->turn_ms == b->turn_ms && a->is_turn_due == b->is_turn_due &&
                     a->waived == b->waived && a->trial_ms == b->trial_ms &&
                     a->suspect_index == b->suspect_index && a->chosen == b->chosen &&
                     a->has_come_back == b->has_come_back && a->retry_ms == b->retry_ms &&
                     a->certain_ms == b->certain_ms && a->url_works == b->url_works &&
                     a->url_has_worked == b->url_has_worked &&
                     a->url_outlives_database == b->url_outlives_database &&
                     a->may_have_unseen_writes == b->may_have_unseen_writes &&
                     a->was_down_to_promote == b->was_down_to_promote &&
                     a->has_old_primary == b->has_old_primary && a->loss_ms == b->loss_ms;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        are_alike = are_alike && notes_are_equal(&a->regions[r], &b->regions[r]);
    }
    return are_alike;
}
