/* The concerns about a standby that a try has raised (core/tries.h). rows.h describes how these
 * functions are called. */
#include "explain/tries.h"

#include <inttypes.h>

#include "base/advice.h"
#include "core/capacity.h"
#include "core/tries.h"
#include "explain/copies.h"
#include "rows.h"

static bool is_overdue(const struct facts *facts, const struct owed_lowering *owed) {
    uint64_t run_ms = owed->run != 0 ? TRY_KEPT_MS : 0;
    return facts->wall_ms >= owed->since_wall_ms + run_ms + TRY_KEPT_MS;
}

bool concern_tried(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    if (s->lowering.region[0] == '\0' || is_overdue(facts, &s->lowering)) {
        return false;
    }
    if (s->execution.kind == EXECUTION_TRY && execution_is_open(&s->execution)) {
        concern_say(concern->text, "%s is being tried", s->lowering.region);
    } else {
        tries_say_lowering(facts, service, concern->text);
    }
    concern_advise(concern, ADVICE(capacity, s->name));
    concern_say(concern->sentence, "%s's standby %s.", s->name, concern->text);
    return true;
}

/* Returns true if the standby still has all the copies of the last try, long after its lowering,
 * and then says so. The try's own request may have arrived late, or an autoscaler may have kept the
 * copies, because a lowering sets only its minimum. */
static bool say_kept_copies(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct execution *last = &facts->state->services[service].execution;
    bool is_long_lowered = last->is_of_try && last->kind == EXECUTION_STANDBY &&
                           last->result == RESULT_DONE &&
                           facts->wall_ms >= last->end_wall_ms + TRY_KEPT_MS;
    for (uint32_t c = 0; is_long_lowered && c < spec->capacity_count; c++) {
        const struct spec_capacity *capacity = &spec->capacity[c];
        struct copies_facts copies = facts_read_copies(facts, service, c, last->to);
        if (!copies.known || capacity->tried == TRIED_NEVER || copies.asked <= capacity->standby ||
            copies.asked < capacity_wanted(facts->state, service, c)) {
            continue;
        }
        const char *region = region_name(facts->state, last->to);
        concern_say(concern->text, "%s still runs %" PRIu32 " copies of %s after a try", region,
                    copies.asked, capacity->name);
        if (copies.least > capacity->standby) {
            concern_advise(concern, ADVICE(standby, spec->name, region));
        } else {
            concern_say(concern->text, ", although their autoscaler's minimum is lowered. Give it "
                                       "a policy that scales in");
        }
        return true;
    }
    return false;
}

bool concern_left_raised(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    concern_advise(concern, ADVICE(capacity, s->name));
    if (s->lowering.region[0] != '\0' && is_overdue(facts, &s->lowering)) {
        tries_say_lowering(facts, service, concern->text);
    } else if (!say_kept_copies(facts, service, concern)) {
        return false;
    }
    concern->urgency = URGENCY_SOON;
    return true;
}
