#include "cure.h"

#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "explain/document_parts.h"

#define BY_HAND ". Correct that first, in Route 53 or in the spec"

/* Appends an adoption or a repair, with --skip for the gates that would refuse it. False: the
 * command would be refused all the same. */
static bool say_command(const struct facts *facts, uint32_t service, enum execution_kind kind,
                        char command[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    struct move_preview move;
    char skips[CONCERN_TEXT_SIZE];
    if (preview_move(facts, service, kind, s->active, 0, &move) != CORE_OK) {
        return false;
    }
    uint32_t skip = move.failing;
    if (skip != 0 && (preview_move(facts, service, kind, s->active, skip, &move) != CORE_OK ||
                      move.failing != 0 || (skip & GATE_BIT(GATE_IN_PROGRESS)) != 0)) {
        return false;
    }
    const char *row = kind == EXECUTION_ADOPT ? (skip == 0 ? advice_adopt : advice_adopt_held)
                                              : (skip == 0 ? advice_repair : advice_repair_held);
    concern_say(command, "%s%s", command[0] == '\0' ? "" : ", then ",
                ADVICE_ROW(row, s->name, document_gate_list(skip, skips, sizeof skips)));
    return true;
}

/* An adoption puts a lost fence back; a repair corrects the records. */
static void advise(const struct facts *facts, uint32_t service, bool adopts, bool repairs,
                   struct concern *concern) {
    if ((adopts && !say_command(facts, service, EXECUTION_ADOPT, concern->command)) ||
        (repairs && !say_command(facts, service, EXECUTION_REPAIR, concern->command))) {
        concern_advise(concern, ADVICE(explain, facts->state->services[service].name));
    }
}

static bool needs(const struct target_facts *target, const char *remedy) {
    return target->remedy != NULL && text_equal(target->remedy, remedy);
}

void cure_target(const struct facts *facts, uint32_t service, const struct target_facts *target,
                 struct concern *concern) {
    concern_say(concern->text, "%s", target->words);
    if (target->is_newer) {
        concern_advise(concern,
                       ADVICE(adopt, facts->state->services[service].name, target->points_to));
    } else if (needs(target, "spec")) {
        concern_advise(concern, ADVICE(spec_apply));
    } else if (needs(target, "edit")) {
        concern_say(concern->text, BY_HAND);
    } else {
        advise(facts, service, needs(target, "adopt"),
               needs(target, "repair") || target_points_elsewhere(target), concern);
    }
}

void cure_step(const struct facts *facts, uint32_t service, const struct step *step,
               struct concern *concern) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct execution *execution = &facts->state->services[service].execution;
    struct target_facts target = {.result = TARGET_NOT_READ};
    if (facts->target != NULL && step->zone < spec->zone_count) {
        facts->target(facts->trouble_context, spec->name, spec->zones[step->zone].id, &target);
    }
    /* The refusal says what stood against the step: the fence, or the records. A repair that
     * Route 53 has refused would be refused again. */
    bool was_hopeless = step->phase == STEP_REFUSED && !execution->cancelled &&
                        (step->fence_before[0] == '\0' || execution->kind == EXECUTION_REPAIR);
    bool adopts =
        step->phase == STEP_UNKNOWN || (was_hopeless && strstr(step->detail, "fence") != NULL);
    bool by_hand = was_hopeless && !adopts && step->zone != PLACE_OF_LATCH;
    if (target.result == TARGET_RIGHT || target.result == TARGET_FOREIGN) {
        /* The leader has read the zone since. */
        adopts = needs(&target, "adopt") || step->phase == STEP_UNKNOWN;
        by_hand = needs(&target, "edit") || (by_hand && step->fence_before[0] != '\0');
    }
    /* A new zone has no fence yet. */
    adopts = adopts || (by_hand && strstr(step->detail, "NoSuchHostedZone") != NULL);
    const char *advice = strstr(step->detail, ": run noctuactl"); /* half of the command below */
    int length = (int)(advice != NULL ? (size_t)(advice - step->detail) : strlen(step->detail));
    concern_say(concern->text, "%s%.*s%s", length == 0 ? "" : ": ", length, step->detail,
                by_hand ? BY_HAND ", then go on" : "");
    advise(facts, service, adopts, true, concern);
}

bool cure_find_elsewhere(const struct facts *facts, uint32_t service, struct target_facts *ret) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t z = 0; z < spec->zone_count && facts->target != NULL; z++) {
        facts->target(facts->trouble_context, spec->name, spec->zones[z].id, ret);
        if (target_points_elsewhere(ret) || ret->is_newer) {
            return true;
        }
    }
    return false;
}

void document_target_line(const struct facts *facts, uint32_t service,
                          const struct target_facts *target, char *text, size_t size) {
    struct concern concern = {0};
    cure_target(facts, service, target, &concern);
    (void)snprintf(text, size, "%s%s%s", concern.text, concern.command[0] == '\0' ? "" : ": ",
                   concern.command);
}
