/* The choices that a person gets when gates refuse a command. Each choice helps with that command:
 * it opens a gate, or it is the same command with --skip. See sections.h. */
#include "sections.h"

#include <assert.h>

#include "base/advice.h"
#include "explain/databases.h"
#include "explain/operation.h"
#include "explain/outage.h"
#include "explain/set_choices.h"
#include "explain/words.h"

void document_offer_end(json_t *choices, const char *words, const struct override *held) {
    char command[ADVICE_SIZE];
    if (held != NULL) {
        document_offer(choices, words, document_end_command(held, command));
    }
}

/* Offers to end each veto, pause and maintenance that has closed a gate. */
static void offer_ends(const struct facts *facts, const struct move_preview *asked,
                       json_t *choices) {
    const struct state *state = facts->state;
    const struct {
        enum gate gate;
        enum override_kind kind;
        const char *region, *words;
    } holds[] = {
        {GATE_VETOED, OVERRIDE_VETO, NULL, "end the veto, and repeat the command"},
        {GATE_PAUSED, OVERRIDE_PAUSE, NULL, "end the pause, and repeat the command"},
        {GATE_TARGET_MAINTENANCE, OVERRIDE_MAINTENANCE, region_name(state, asked->to),
         "end the maintenance, and repeat the command"},
    };
    for (size_t i = 0; i < sizeof holds / sizeof holds[0]; i++) {
        if ((asked->failing & GATE_BIT(holds[i].gate)) != 0) {
            document_offer_end(choices, holds[i].words,
                               state_override(state, holds[i].kind,
                                              state->services[asked->service].name,
                                              holds[i].region));
        }
    }
}

bool document_offer_skipping(const struct facts *facts, const struct move_preview *asked,
                             enum execution_kind kind, const char *words, json_t *choices) {
    const char *name = facts->state->services[asked->service].name;
    const char *to = region_name(facts->state, asked->to);
    struct move_preview move = {.failing = 0};
    char skips[CONCERN_TEXT_SIZE];
    uint32_t skip = asked->skipped_gates;
    for (int pass = 0; pass < 2; pass++) {
        skip |= move.failing;
        if (preview_move_of_set(facts, asked->service, kind, asked->to, skip, &asked->mongo,
                                &move) != CORE_OK) {
            return false;
        }
    }
    if (move.failing != 0) {
        return false;
    }
    (void)document_gate_list(skip, skips, sizeof skips);
    if (kind == EXECUTION_FAILOVER && asked->mongo.dead == 0) {
        document_offer(choices, words, ADVICE(failover, name, to, "", skips));
    } else if (kind == EXECUTION_SWITCHOVER) {
        document_offer(choices, words, ADVICE(switchover_skipping, name, to, skips));
    } else if (kind == EXECUTION_REPAIR) {
        document_offer(choices, words, ADVICE(repair_held, name, skips));
    } else {
        document_append(choices, document_format("repeat the command with --reason, and with "
                                                 "--skip for: %s",
                                                 skips));
    }
    return true;
}

void document_append_choices_of_refusal(const struct facts *facts, const struct move_preview *asked,
                                        json_t *choices) {
    assert(asked->failing != 0);
    const struct service *s = &facts->state->services[asked->service];
    bool moves = execution_kind_moves(asked->kind);
    const struct gate_reading *ready = &asked->gates[GATE_TARGET_READY];
    enum gate_cause unready =
        ready->result == GATE_FAIL ? gate_cause(GATE_TARGET_READY, ready) : CAUSE_NONE;
    offer_ends(facts, asked, choices);
    if ((asked->failing & GATE_BIT(GATE_IN_PROGRESS)) != 0 && execution_is_open(&s->execution)) {
        document_offer(choices, "repeat the command when the open operation has ended",
                       ADVICE(watch, s->name));
        if (s->execution.phase != EXECUTION_CANCELLING && operation_may_be_cut_short(s)) {
            document_offer(choices, "or end that operation", ADVICE(cancel, s->name));
        } else {
            document_offer(choices, "if that operation is stuck", ADVICE(explain, s->name));
        }
        return;
    }
    char cause[CONCERN_TEXT_SIZE] = "";
    bool has_cause =
        databases_say_obstacle(facts, asked->service, asked->to, asked->failing, cause);
    if (has_cause) {
        document_append(choices, document_format("%s, so the gate fails", cause));
    }
    if (moves && document_append_set_choices(facts, asked, false, choices)) {
        return;
    }
    if (moves && (asked->failing & GATE_BIT(GATE_TARGET_HEALTHY)) != 0 &&
        outage_looks_down(facts, asked->service, asked->to)) {
        document_offer(choices,
                       "the new region looks down, so --skip target_healthy helps only if its "
                       "checks are wrong; what they got",
                       ADVICE(status, s->name));
    } else if (unready == CAUSE_LACKS_DNS || unready == CAUSE_UNSIGNED) {
        document_offer(choices, "users couldn't follow the move; to see why DNS can't be changed",
                       ADVICE(ready, s->name));
    } else if (unready == CAUSE_NEEDS_FAILOVER) {
        (void)document_offer_skipping(facts, asked, EXECUTION_FAILOVER,
                                      "in a switchover, before_switch needs the old region",
                                      choices);
    } else {
        (void)document_offer_skipping(facts, asked, asked->kind, "", choices);
    }
    if (json_array_size(choices) == has_cause) {
        document_append(choices, document_text("fix what fails above; --skip can't override it"));
    }
}
