/* The concerns about a service's open or last operation. */
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "concern_rows.h"
#include "document_parts.h"

#define MOVE_TOLD_AT_LEAST_MS 5000 /* a move may end before anybody looks */

static uint32_t region_left(const struct execution *execution) {
    return execution->kind == EXECUTION_FAILOVER ? execution->from : NONE_INDEX;
}

static bool has_stopped(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    const struct execution *execution = &facts->state->services[service].execution;
    char line[TARGET_LINE_SIZE];
    if (!document_stopped(facts, service, line, sizeof line)) {
        return false;
    }
    concern_take_line(concern, line);
    concern->region = region_left(execution);
    concern->since_wall_ms = execution_is_open(execution) ? 0 : execution->end_wall_ms;
    return true;
}

bool concern_half_moved(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    return facts->state->services[service].half_moved && has_stopped(facts, service, concern);
}

bool concern_stopped(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    return !facts->state->services[service].half_moved && has_stopped(facts, service, concern);
}

bool concern_step_waits(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    char line[TARGET_LINE_SIZE];
    if (!document_waiting(facts, service, line, sizeof line)) {
        return false;
    }
    concern_take_line(concern, line);
    concern->region = region_left(&facts->state->services[service].execution);
    concern->since_wall_ms = facts->wall_ms - facts->waiting[service].for_ms;
    return true;
}

bool concern_moving(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const char *from = document_region_name(facts->state, execution->from);
    const char *to = document_region_name(facts->state, execution->to);
    bool just_ended = execution->phase == EXECUTION_ENDED && execution->begun_index != 0 &&
                      facts->wall_ms < execution->end_wall_ms + MOVE_TOLD_AT_LEAST_MS;
    if (!execution_kind_moves(execution->kind) || !(execution_is_open(execution) || just_ended)) {
        return false;
    }
    concern->hidden = just_ended;
    concern->region = region_left(execution);
    concern->since_wall_ms = execution->start_wall_ms;
    concern_say(concern->text, "%s -> %s, epoch %" PRIu64 ", by %.64s", from, to, execution->epoch,
                execution->actor);
    concern_advise(concern, ADVICE(watch, s->name));
    if (execution->phase == EXECUTION_CANCELLING) {
        concern_say(concern->sentence, "The move of %s to %s is being cancelled.", s->name, to);
    } else {
        concern_say(concern->sentence, "%s is moving from %s to %s. To stop it: %s", s->name, from,
                    to, ADVICE(cancel, s->name));
    }
    return true;
}

bool concern_capacity(const struct api_facts *facts, uint32_t service, struct concern *concern) {
    char line[TARGET_LINE_SIZE];
    if (facts->copies == NULL || !document_short_of_capacity(facts, service, line, sizeof line)) {
        return false;
    }
    concern_take_line(concern, line);
    return true;
}
