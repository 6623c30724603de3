/* Judges what a service's users get (see explain/users.h). The simulator compares these claims with
 * the truth (tests/sim/nights/score_claims.c). */
#include "explain/users.h"

#include "base/alarm.h"
#include "base/text.h"
#include "core/errors.h"
#include "core/lease.h"
#include "core/move.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/served.h"
#include "explain/strayed.h"

/* Noctua's own test write may fail while the application's writes don't, because it has another
 * login and needs a majority. */
#define MAY_HARM                                                                                   \
    (ALARM_BIT(ALARM_RECORDS_ELSEWHERE) | ALARM_BIT(ALARM_FOREIGN_CHANGE) |                        \
     ALARM_BIT(ALARM_UNSIGNED) | ALARM_BIT(ALARM_CAPACITY) | ALARM_BIT(ALARM_NO_PRIMARY) |         \
     ALARM_BIT(ALARM_PRIMARY_ELSEWHERE) | ALARM_BIT(ALARM_RECORDS_REPAIRED) |                      \
     ALARM_BIT(ALARM_WRITES_FAIL) | ALARM_BIT(ALARM_STORE_WRITABLE))

static bool lacks_lease(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct service *s = &facts->state->services[service];
    const struct step *step = execution_find_step(&s->execution, STEP_LEASE);
    bool may_still_hold =
        execution_is_open(&s->execution) && step != NULL && step->phase != STEP_DONE;
    return facts->state->spec.services[service].policy.lease_ms > 0 && !may_still_hold &&
           lease_region(facts->state, service) != region;
}

static bool has_lost_primary(const struct service *s, uint32_t region) {
    for (uint32_t i = 0; s->execution.to != region && i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        if (step->phase == STEP_DONE && step_kinds[step->kind].may_promote &&
            step->kind != STEP_PREFER) {
            return true;
        }
    }
    return false;
}

/* Whether a move has begun to take the lease, the database or the users from their region, and
 * hasn't put them together again. */
static bool is_in_cut_over(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    bool withholds_lease = state->spec.services[service].policy.lease_ms > 0 &&
                           lease_region(state, service) == NONE_INDEX;
    bool has_begun = execution_is_moving(&s->execution) &&
                     (move_has_promoted(&s->execution) || s->execution.turn != TURN_NONE ||
                      s->execution.to == s->active);
    return withholds_lease || has_begun || s->half_moved || s->promoted_away;
}

/* A failover may end although a step has failed, and users then lack what that step should bring.
 */
static bool has_unfinished_move(const struct service *s) {
    for (uint32_t i = 0; execution_kind_moves(s->execution.kind) && i < s->execution.step_count;
         i++) {
        const struct step *step = &s->execution.steps[i];
        if (step->attempts > 0 && step->phase != STEP_DONE &&
            (s->execution.to == s->active || step_kinds[step->kind].stage != STAGE_CAPACITY)) {
            return true;
        }
    }
    return false;
}

static enum users_get judge_without_quorum(const struct facts *facts, uint32_t service,
                                           uint32_t region) {
    uint64_t lease_ms = facts->state->spec.services[service].policy.lease_ms;
    /* The other nodes may have a quorum, and may have moved the users elsewhere. */
    return lease_ms > 0 || outage_looks_down(facts, service, region) ? USERS_MAY_FAIL
                                                                     : USERS_UNKNOWN;
}

enum users_get users_judge(const struct facts *facts, uint32_t service, uint64_t alarms) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t region = service_is_managed(s) ? move_users_region(s) : NONE_INDEX;
    if (region >= state->spec.region_count) {
        return USERS_UNKNOWN;
    }
    if (facts_is_cut_off(facts)) {
        return judge_without_quorum(facts, service, region);
    }
    alarms |= facts->service_alarms[service] & MAY_HARM;
    bool is_down = outage_looks_down(facts, service, region);
    bool url_works = outage_url_works(&s->outage) || s->ruling.url_works;
    if (is_down && !url_works && !s->ruling.url_outlives_database) {
        struct strayed strayed;
        return strayed_find(facts, service, &strayed) ? USERS_MAY_FAIL : USERS_SEEM_UNSERVED;
    }
    if (lacks_lease(facts, service, region)) {
        return has_lost_primary(s, region) ? USERS_CANNOT_WRITE : USERS_LACK_LEASE;
    }
    if (!is_down && errors_are_seen(state, service, region)) {
        return USERS_SOME_FAIL;
    }
    if (is_in_cut_over(state, service) || has_unfinished_move(s) || (alarms & MAY_HARM) != 0) {
        return USERS_MAY_FAIL;
    }
    if (is_down) {
        return url_works ? USERS_SEEM_SERVED : USERS_MAY_FAIL;
    }
    if (served_find_facts(facts, service).result == SERVED_NO) {
        return USERS_MAY_FAIL;
    }
    return votes_say_alive(state, service, region) ? USERS_SERVED : USERS_UNKNOWN;
}

void users_say(const struct facts *facts, uint32_t only, const uint64_t *alarms, char *text,
               size_t size) {
    static const char *const predicates[] = {[USERS_SERVED] = "are served",
                                             [USERS_SEEM_SERVED] = "seem to be served",
                                             [USERS_MAY_FAIL] = "may be affected",
                                             [USERS_SOME_FAIL] = "get errors",
                                             [USERS_LACK_LEASE] = "may be unable to write",
                                             [USERS_CANNOT_WRITE] = "can't write",
                                             [USERS_SEEM_UNSERVED] = "seem to get no service"};
    const struct state *state = facts->state;
    enum users_get worst = USERS_SERVED;
    uint32_t first = NONE_INDEX, count = 0, total = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if ((only != NONE_INDEX && s != only) || !service_is_managed(&state->services[s])) {
            continue;
        }
        enum users_get get = users_judge(facts, s, alarms == NULL ? 0 : alarms[s]);
        if (total++ == 0 || get > worst) {
            worst = get;
            first = s;
            count = 0;
        }
        count += get == worst;
    }
    if (total == 0 || worst == USERS_UNKNOWN) {
        return;
    }
    (void)text_append(text, size, "Users ");
    if (count < total) {
        (void)text_append(text, size, "of %s ", state->services[first].name);
    }
    if (count < total && count > 1) {
        (void)text_append(text, size, "and %u more ", (unsigned)count - 1);
    }
    (void)text_append(text, size, "%s. ", predicates[worst]);
}
