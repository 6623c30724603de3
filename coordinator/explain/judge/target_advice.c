/* Chooses the command that puts a service's DNS records or fences right: an adoption, a repair, a
 * new spec, or a correction by hand. See target_advice.h. */
#include "explain/target_advice.h"

#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/concern.h"
#include "explain/preview.h"
#include "explain/strayed.h"
#include "explain/words.h"
#include "explain/ending.h"
#include "explain/shown_text.h"

#define BY_HAND ". Correct that first, in %s or in the spec"

bool concern_move_would_pass(const struct facts *facts, uint32_t service, enum execution_kind kind,
                             uint32_t to) {
    struct move_preview move;
    return preview_move(facts, service, kind, to, 0, &move) == CORE_OK && move.failing == 0;
}

bool concern_find_gates_to_skip(const struct facts *facts, uint32_t service,
                                enum execution_kind kind, uint32_t to,
                                char skips[CONCERN_TEXT_SIZE]) {
    struct move_preview move;
    if (preview_move(facts, service, kind, to, 0, &move) != CORE_OK) {
        return false;
    }
    uint32_t skip = move.failing;
    if (skip != 0 &&
        (preview_move(facts, service, kind, to, skip, &move) != CORE_OK || move.failing != 0)) {
        return false;
    }
    (void)document_gate_list(skip, skips, CONCERN_TEXT_SIZE);
    return true;
}

bool concern_append_command(const struct facts *facts, uint32_t service, enum execution_kind kind,
                            char command[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    char skips[CONCERN_TEXT_SIZE];
    if (!concern_find_gates_to_skip(facts, service, kind, s->active, skips)) {
        return false;
    }
    bool is_held = skips[0] != '\0';
    const char *row = kind == EXECUTION_ADOPT ? (is_held ? advice_adopt_held : advice_adopt)
                                              : (is_held ? advice_repair_held : advice_repair);
    concern_say(command, "%s%s", command[0] == '\0' ? "" : ", then ",
                ADVICE_ROW(row, s->name, skips));
    return true;
}

/* Suggests an adoption, a repair, or an adoption followed by a repair, as the concern's command.
 * The flags `adopts` and `repairs` say which of the two are needed. An adoption restores a lost
 * fence, and a repair corrects the DNS records. If a needed operation would be refused, the
 * function suggests `noctuactl explain` instead. It also does so if the repair would finish a move
 * that a person has cancelled. Users who have strayed get no repair. */
static void advise_adopt_or_repair(const struct facts *facts, uint32_t service, bool adopts,
                                   bool repairs, struct concern *concern) {
    struct strayed strayed;
    if (repairs && strayed_find(facts, service, &strayed)) {
        concern_say(concern->text, ". A repair would send the users to %s, but %s",
                    region_name(facts->state, facts->state->services[service].active), strayed.why);
        strayed_advise(facts, service, &strayed, concern);
        return;
    }
    if ((repairs && ending_suggests_return(facts->state, service)) ||
        (adopts && !concern_append_command(facts, service, EXECUTION_ADOPT, concern->command)) ||
        (repairs && !concern_append_command(facts, service, EXECUTION_REPAIR, concern->command))) {
        concern_advise(concern, ADVICE(explain, facts->state->services[service].name));
    } else if (repairs) {
        strayed_say_doubt(facts, service, concern->text);
    }
}

void concern_advise_on_target(const struct facts *facts, uint32_t service,
                              const struct target_facts *target, struct concern *concern) {
    concern_say(concern->text, "%s", TEXT_OF(facts, service, target->words));
    if (target->is_newer) {
        concern_advise(concern,
                       ADVICE(adopt, facts->state->services[service].name, target->points_to));
    } else if (target->remedy == TARGET_REMEDY_SPEC) {
        concern_advise(concern, ADVICE(spec_apply));
    } else if (target->remedy == TARGET_REMEDY_EDIT) {
        concern_say(concern->text, BY_HAND, target_kinds[target->kind].provider);
    } else {
        advise_adopt_or_repair(
            facts, service, target->remedy == TARGET_REMEDY_ADOPT,
            target->remedy == TARGET_REMEDY_REPAIR || target_points_elsewhere(target), concern);
    }
}

/* Returns why the step was refused. A log entry that was written below feature level 4 has no code
 * for the cause, so the cause is recognised from the text in step->detail. Never change the three
 * strings that are searched for here, even if today's error messages are reworded. They must match
 * the texts that released versions have stored. */
static enum step_cause cause_of_refusal(const struct step *step) {
    if (step->cause != STEP_CAUSE_UNRECORDED) {
        return step->cause;
    }
    const char *detail = step->detail.whole;
    if (text_starts_with(detail, "there is no fence ")) {
        return STEP_CAUSE_NO_FENCE;
    }
    if (strstr(detail, "fence") != NULL) {
        return STEP_CAUSE_WRONG_FENCE;
    }
    return strstr(detail, "NoSuchHostedZone") != NULL ? STEP_CAUSE_NO_TARGET : STEP_CAUSE_OTHER;
}

void concern_advise_on_failed_step(const struct facts *facts, uint32_t service,
                                   const struct step *step, struct concern *concern) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct execution *execution = &facts->state->services[service].execution;
    bool of_zone = step->zone < spec->zone_count;
    const struct spec_zone *zone = of_zone ? &spec->zones[step->zone] : &spec->latch.bucket;
    enum step_cause cause = cause_of_refusal(step);
    struct target_facts target = {.result = TARGET_NOT_READ};
    if (of_zone) {
        target = facts_read_target(facts, service, zone->id);
    }
    /* `was_hopeless` is true if it is useless to advise only a repair, because the repair would be
     * refused like the failed step. There are two such cases. Either the step was refused before it
     * had even read the zone's fence, or the step was itself part of a repair.
     *
     * In these cases, advise an adoption if the fence is missing or wrong. Otherwise advise
     * correcting the records by hand. */
    bool was_hopeless = step->phase == STEP_REFUSED && !execution->cancelled &&
                        (step->fence_before[0] == '\0' || execution->kind == EXECUTION_REPAIR);
    bool of_fence = cause == STEP_CAUSE_NO_FENCE || cause == STEP_CAUSE_WRONG_FENCE;
    bool adopts = step->phase == STEP_UNKNOWN || (was_hopeless && of_fence);
    bool by_hand = was_hopeless && !adopts && step->zone != TARGET_NUMBER_OF_LATCH;
    if (target.result == TARGET_RIGHT || target.result == TARGET_FOREIGN ||
        target.result == TARGET_ELSEWHERE) {
        /* The leader has read the zone since the step failed. Choose the advice from that reading,
         * which is newer than the step's error. */
        adopts = target.remedy == TARGET_REMEDY_ADOPT || step->phase == STEP_UNKNOWN;
        by_hand = target.remedy == TARGET_REMEDY_EDIT || (by_hand && step->fence_before[0] != '\0');
    }
    /* If the zone no longer exists, a person must make a new one. The new zone has no fence, so it
     * needs an adoption. */
    adopts = adopts || (by_hand && cause == STEP_CAUSE_NO_TARGET);
    if (cause == STEP_CAUSE_NO_FENCE) {
        /* Don't append the step's error text (step->detail) here. That text ends with its own
         * advice, and the call of advise_adopt_or_repair below already suggests the complete
         * command. */
        concern_say(concern->text, ": there is no fence %s",
                    step->zone == TARGET_NUMBER_OF_SET ? "in the replica set's tags"
                                                       : zone->fence_name);
    } else if (!marked_is_empty(&step->detail)) {
        concern_say(concern->text, ": %s", DETAIL_OF(facts, service, step));
    }
    enum target_kind kind = spec_target_kind(spec, step->zone);
    if (by_hand && kind != TARGET_KIND_COUNT) { /* the spec may have dropped the target */
        concern_say(concern->text, BY_HAND ", then go on", target_kinds[kind].provider);
    }
    advise_adopt_or_repair(facts, service, adopts, true, concern);
}

bool concern_find_zone_pointing_elsewhere(const struct facts *facts, uint32_t service,
                                          struct target_facts *ret) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        *ret = facts_read_target(facts, service, spec->zones[z].id);
        if (target_points_elsewhere(ret) || ret->is_newer) {
            return true;
        }
    }
    return false;
}
