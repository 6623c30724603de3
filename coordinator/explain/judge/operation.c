/* The words for a service's open operation (see explain/operation.h). */
#include "explain/operation.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/move.h"
#include "core/adoption.h"
#include "core/pending.h"
#include "explain/concern.h"
#include "explain/preview.h"
#include "explain/shown_text.h"
#include "explain/words.h"

const char *operation_noun(enum execution_kind kind) {
    assert(kind < EXECUTION_KIND_COUNT);
    static const char *const nouns[EXECUTION_KIND_COUNT] = {
        [EXECUTION_ADOPT] = "adoption",
        [EXECUTION_READMIT] = "readmission of a member",
        [EXECUTION_STANDBY] = "scaling down of the standby",
        [EXECUTION_PREPARE] = "preparation of the latch",
    };
    return nouns[kind] != NULL ? nouns[kind] : execution_kind_text(kind);
}

bool operation_say_trouble(const struct facts *facts, uint32_t service, uint32_t step,
                           char text[CONCERN_TEXT_SIZE]) {
    assert(step < ARRAY_LENGTH(facts->state->services[service].execution.steps));
    const char *trouble = TEXT_OF(facts, service, facts_read_step_trouble(facts, service, step));
    size_t length = strlen(trouble);
    if (length == 0) {
        return false;
    }
    concern_say(text, ": %.*s", (int)(length - (trouble[length - 1] == '.')), trouble);
    const struct step *waiting = &facts->state->services[service].execution.steps[step];
    if (waiting->kind == STEP_SETTLE && step_is_of_set(facts->state, service, step)) {
        concern_say(text, ". If the set can't elect a primary, %s",
                    waiting->phase == STEP_WAITING
                        ? "cancel, and repeat the command with --skip debts"
                        : "release this step");
    }
    return true;
}

void operation_say_wait(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    const struct execution *execution = &facts->state->services[service].execution;
    const struct waiting_facts *waiting = &facts->waiting[service];
    char trouble[CONCERN_TEXT_SIZE] = "";
    if (waiting->for_ms > 0 && waiting->step < execution->step_count &&
        operation_say_trouble(facts, service, waiting->step, trouble)) {
        concern_say(text, "; step %s waits%s", execution->steps[waiting->step].name, trouble);
    }
}

void operation_say_under_way(const struct facts *facts, uint32_t service,
                             char text[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    concern_say(text, "%s of %s is under way", operation_noun(s->execution.kind), s->name);
    operation_say_wait(facts, service, text);
}

void operation_advise_adoption(const struct facts *facts, uint32_t service, uint32_t to,
                               char command[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    uint32_t region = to == NONE_INDEX ? state_active_or_home(facts->state, service) : to;
    const char *name = region_name(facts->state, region);
    struct move_preview move;
    char skips[CONCERN_TEXT_SIZE];
    if (service_awaits_adoption(s) && !execution_is_open(&s->execution)) {
        /* After a recovery of the group, `noctuactl adopt` needs neither a region nor --skip: the
         * leader finds the region itself, and a veto doesn't block this kind of adoption. */
        (void)text_copy(command, CONCERN_TEXT_SIZE,
                        service_is_given_up(s) ? ADVICE(status) : ADVICE(adopt, s->name));
        return;
    }
    if (preview_move(facts, service, EXECUTION_ADOPT, region, 0, &move) != CORE_OK ||
        (move.failing & GATE_BIT(GATE_IN_PROGRESS)) != 0) {
        (void)text_copy(command, CONCERN_TEXT_SIZE, ADVICE(explain, s->name));
        return;
    }
    (void)document_gate_list(move.failing, skips, sizeof skips);
    (void)text_copy(command, CONCERN_TEXT_SIZE,
                    move.failing == 0 && to == NONE_INDEX ? ADVICE(adopt, s->name)
                                                          : ADVICE(adopt_to, s->name, name, skips));
}

bool operation_may_be_cut_short(const struct service *service) {
    return !execution_kind_moves(service->execution.kind) || !move_would_leave_parts(service);
}
