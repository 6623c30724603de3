/* Puts a service's outlook together (see explain/outlook.h), and judges the service's state. */
#include "explain/outlook.h"

#include <assert.h>

#include "core/errors.h"
#include "explain/ending.h"
#include "explain/group.h"
#include "explain/promises.h"
#include "explain/target_advice.h"
#include "explain/target_readings.h"
#include "judges.h"

/* Whether a veto or a pause covers the service, or a maintenance covers its active region. */
static bool has_override(const struct state *state, const struct service *s,
                         enum override_kind kind) {
    return state_override(state, kind, s->name, region_name(state, s->active)) != NULL;
}

static enum service_state judge_suspicion(const struct state *state, uint32_t service) {
    const struct suspect *suspect = &state->services[service].suspect;
    struct votes votes;
    if (suspect->note == NOTE_BLOCKED) {
        return SERVICE_STATE_BLOCKED;
    }
    votes_count(state, service, suspect->region, &votes);
    bool has_votes = votes_verdict(&votes) == OPINION_DOWN || errors_are_the_reason(state, service);
    return has_votes ? SERVICE_STATE_CONFIRMING : SERVICE_STATE_SUSPECT;
}

static enum service_state judge_state(const struct facts *facts, const struct outlook *outlook) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[outlook->service];
    struct target_facts elsewhere;
    /* Scaling a standby down moves nothing, and any failover may interrupt it. */
    if (service_is_shown_moving(s) && s->execution.kind != EXECUTION_STANDBY) {
        return SERVICE_STATE_MOVING;
    }
    if (!s->adopted) {
        return SERVICE_STATE_NOT_ADOPTED;
    }
    if (s->released) {
        return SERVICE_STATE_RELEASED;
    }
    if (ending_left_half_moved(state, outlook->service)) {
        return SERVICE_STATE_HALF_MOVED;
    }
    if (concern_find_zone_pointing_elsewhere(facts, outlook->service, &elsewhere)) {
        return SERVICE_STATE_RECORDS_ELSEWHERE;
    }
    if (has_override(state, s, OVERRIDE_VETO) || (s->suspect.open && s->suspect.rejected)) {
        return SERVICE_STATE_VETOED;
    }
    if (has_override(state, s, OVERRIDE_PAUSE)) {
        return SERVICE_STATE_PAUSED;
    }
    if (s->suspect.open) {
        return judge_suspicion(state, outlook->service);
    }
    if (outlook->has_outage) {
        return SERVICE_STATE_LOOKS_DOWN;
    }
    if (errors_are_seen(state, outlook->service, s->active)) {
        return SERVICE_STATE_ERRORS;
    }
    if (has_override(state, s, OVERRIDE_MAINTENANCE)) {
        return SERVICE_STATE_MAINTENANCE;
    }
    return facts_lacks_quorum(facts) ? SERVICE_STATE_UNKNOWN : SERVICE_STATE_OK;
}

static void judge_open_move(const struct facts *facts, struct outlook *outlook) {
    const struct execution *execution = &facts->state->services[outlook->service].execution;
    outlook->has_course = course_judge(facts, outlook->service, &outlook->course);
    bool goes_on = outlook->has_course && outlook->course.wait < COURSE_PAUSE &&
                   execution->phase != EXECUTION_CANCELLING && !facts_lacks_quorum(facts);
    outlook->has_move_time =
        goes_on && promise_of_move(facts, outlook->service, &outlook->move_time);
}

void outlook_judge(const struct facts *facts, uint32_t service, struct outlook *ret) {
    assert(service < facts->state->spec.service_count);
    struct move_preview failover;
    *ret = (struct outlook){.service = service, .next.to = NONE_INDEX};
    ret->has_outage = outage_judge(facts, service, &ret->outage);
    ret->state = judge_state(facts, ret);
    judge_open_move(facts, ret);
    outlook_judge_decision(facts, ret);
    if (ret->has_outage) {
        preview_automatic(facts, service, &failover);
        outlook_judge_next(facts, &failover, ret);
    }
    outlook_judge_held_move(facts, ret->has_outage ? &failover : NULL, ret);
    outlook_judge_advice(facts, ret);
}

void outlook_add_forecast(const struct facts *facts, struct outlook *outlook) {
    /* Before the targets have been read, `ready` fails even if nothing is wrong. */
    if (facts->policy != NULL && readiness_is_expected(facts, outlook->service) &&
        targets_are_read(facts, outlook->service)) {
        readiness_judge(facts, outlook->service, &outlook->readiness);
    }
    bool is_moving = outlook->state == SERVICE_STATE_MOVING &&
                     service_is_managed(&facts->state->services[outlook->service]);
    if (!outlook->has_outage && !is_moving) {
        outlook_judge_forecast(facts, outlook);
    }
}

uint32_t outlook_destination(const struct state *state, const struct outlook *outlook) {
    return outlook->state == SERVICE_STATE_MOVING ? state->services[outlook->service].execution.to
                                                  : outlook->next.to;
}

bool outlook_preview(const struct facts *facts, const struct outlook *outlook,
                     struct move_preview *ret) {
    if (outlook->next.to == NONE_INDEX) {
        return preview_automatic_or_held(facts, outlook->service, ret);
    }
    preview_automatic_to(facts, outlook->service, outlook->next.to, ret);
    return false;
}
