/* The concerns about a service between moves. Some report what the leader has found wrong when it
 * read the service's targets (zones, replica set and latch). The others warn that the next outage
 * wouldn't be noticed, or wouldn't lead to a failover. target_advice.c chooses the commands that
 * put a target right. rows.h describes how these functions are called. */

#include "base/advice.h"
#include "base/text.h"
#include "core/repair.h"
#include "rows.h"
#include "core/capacity.h"
#include "explain/outage.h"
#include "core/errors.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/databases.h"
#include "explain/group.h"
#include "explain/strayed.h"
#include "explain/target_advice.h"
#include "explain/dns.h"
#include "explain/words.h"
#include "explain/shown_text.h"
#include "explain/target_readings.h"

/* A zone's name servers must answer with the wrong region for this long before the alarm is sent.
 * Their answers depend on the DNS provider's health checks, and those checks may need this long to
 * notice a change. */
#define ANSWERS_PAGE_AFTER_MS 30000
#define UNSIGNED_PAGE_AFTER_MS 5000 /* a server may sign a moment after a change */
#define REPAIR_TOLD_MS 300000       /* how long the alarm about an automatic repair stays open */
/* After a move's end, the inspector reads the zone within this time. A later leader must not page
 * from the step's old finding, because a person may have corrected the record. */
#define SKIPPED_TOLD_MS 300000
#define UNWATCHED_PAGE_AFTER_MS 45000

/* If the spec has `foreign_change: repair`, people expect Noctua to correct DNS records that point
 * to the wrong region. If Noctua won't do so for this target, the function appends the reason to
 * the concern's text. */
static void say_why_not_repaired(const struct state *state, uint32_t service,
                                 const struct target_facts *target, struct concern *concern) {
    const char *why;
    if (state->spec.services[service].policy.foreign_change == FOREIGN_REPAIR &&
        target_points_elsewhere(target) &&
        !execution_is_repairing(&state->services[service].execution) &&
        repair_refusal(state, service, spec_find_region(&state->spec, target->points_to), &why) !=
            CORE_OK) {
        concern_say(concern->text, ". No automatic repair: %s", why);
    }
}

/* Whether a name server has skipped a record of the service's last operation. The step's own
 * finding counts until the inspector has read the zone again, which it doesn't do during moves. */
static bool has_skipped_record(const struct facts *facts, uint32_t service,
                               struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct execution *execution = &s->execution;
    if (!execution_is_open(execution) &&
        !is_recent(facts, execution->end_wall_ms, SKIPPED_TOLD_MS)) {
        return false;
    }
    for (uint32_t i = 0; i < execution->step_count && readings_are_leaders(facts->readings); i++) {
        const struct step *step = &execution->steps[i];
        if (step->cause == STEP_CAUSE_SKIPPED && step->zone < spec->zone_count &&
            facts_read_target(facts, service, spec->zones[step->zone].id).result ==
                TARGET_NOT_READ) {
            concern_say(concern->text, "step %s: %s. See the primary server's log", step->name,
                        DETAIL_OF(facts, service, step));
            concern_advise(concern, ADVICE(ready, s->name));
            return true;
        }
    }
    return false;
}

bool concern_records_elsewhere(const struct facts *facts, uint32_t service,
                               struct concern *concern) {
    struct target_facts target;
    if (!concern_find_zone_pointing_elsewhere(facts, service, &target)) {
        return has_skipped_record(facts, service, concern);
    }
    concern_advise_on_target(facts, service, &target, concern);
    struct strayed strayed;
    if (strayed_find(facts, service, &strayed)) {
        concern->news = 1; /* an open page that has advised a repair is sent again */
    } else {
        say_why_not_repaired(facts->state, service, &target, concern);
    }
    return true;
}

/* Whether Noctua has recently begun an automatic repair of the service's DNS records. Each new
 * repair pages people again, because whatever changed the records will probably change them once
 * more. */
bool concern_records_repaired(const struct facts *facts, uint32_t service,
                              struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct repairs *repairs = &s->repairs;
    uint32_t count = 0;
    if (repairs->epoch == 0 || !service_is_managed(s) ||
        !is_recent(facts, repairs->wall_ms, REPAIR_TOLD_MS)) {
        return false;
    }
    /* Count the repairs in the hour that ends with the newest repair. */
    for (uint32_t i = 0; i < REPAIR_MAX; i++) {
        count += repairs->time_ms[i] != 0 &&
                 repairs->time_ms[i] + REPAIR_WINDOW_MS > repairs->time_ms[0];
    }
    concern->news = repairs->epoch;
    concern->since_wall_ms = repairs->wall_ms;
    concern_say(concern->text,
                "somebody pointed the records to %s, which was down. Noctua began repair %u of at "
                "most %d an hour. Stop what writes the records, Terraform for example",
                repairs->region, count, REPAIR_MAX);
    concern_advise(concern, ADVICE(status, s->name));
    return true;
}

/* Returns true if a zone's name servers send users to a region that isn't active, although the
 * zone's records aren't known to be wrong. That is, the records name the active region, or the
 * leader hasn't read them yet. The cause may be a failing Route 53 health check, or a secondary
 * that is cut off from its primary. */
bool concern_answers_elsewhere(const struct facts *facts, uint32_t service,
                               struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct dns_answers answers = dns_find_facts(facts, service).answers;
    struct target_facts target;
    if (answers.result != ANSWERS_ELSEWHERE || execution_is_moving(&s->execution) ||
        concern_find_zone_pointing_elsewhere(facts, service, &target)) {
        return false;
    }
    const struct set_check *check = dns_find_failing_check(facts, service, s->active);
    uint64_t cached_ms =
        answers.may_be_cached ? spec_longest_ttl_ms(&facts->state->spec.services[service]) : 0;
    concern->page_after_ms = ANSWERS_PAGE_AFTER_MS + (uint32_t)cached_ms;
    concern_say(concern->text, "%s, but %s is active. %s", TEXT_OF(facts, service, answers.words),
                region_name(facts->state, s->active),
                answers.may_lag ? "Check that this name server gets the zone from the primary"
                : check != NULL ? TEXT_OF(facts, service, check->words)
                                : "Look at the record's health check and EvaluateTargetHealth");
    concern_advise(concern, ADVICE(ready, s->name));
    return true;
}

bool concern_unsigned_records(const struct facts *facts, uint32_t service,
                              struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct spec_zone *zone =
        readings_find_unsigned_zone(facts->readings, facts->state, service);
    bool has_changed_records = false;
    for (uint32_t i = 0; zone != NULL && i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        has_changed_records |= step->kind == STEP_DNS && step->phase == STEP_DONE;
    }
    if (has_changed_records) {
        concern->page_after_ms = UNSIGNED_PAGE_AFTER_MS;
        concern_say(concern->text, DNS_UNSIGNED, zone->id);
        concern_advise(concern, ADVICE(adopt, s->name));
    }
    return has_changed_records;
}

static bool is_of_zone(const struct found_target *reading) {
    return reading->zone != NULL && !text_equal(reading->zone, LATCH_NAME);
}

static void describe_target(const struct facts *facts, uint32_t service,
                            const struct found_target *reading, struct concern *concern) {
    concern_say(concern->text, "%s%s: ", is_of_zone(reading) ? "zone " : "",
                reading->zone == NULL ? "replica set" : reading->zone);
    concern_advise_on_target(facts, service, &reading->target, concern);
}

bool concern_foreign_change(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct found_target found;
    if (!targets_find_result(facts, service, TARGET_FOREIGN, true, &found)) {
        return false;
    }
    /* Don't show this concern if the zone's records point to another region, or if its fence names
     * a later epoch than the group knows. In both cases, another concern (RECORDS ELSEWHERE)
     * already shows the same text. */
    concern->hidden =
        is_of_zone(&found) && (target_points_elsewhere(&found.target) || found.target.is_newer);
    describe_target(facts, service, &found, concern);
    return true;
}

bool concern_immovable(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct found_target found;
    if (!targets_find_result(facts, service, TARGET_IMMOVABLE, false, &found)) {
        return false;
    }
    describe_target(facts, service, &found, concern);
    return true;
}

/* Whether a person or an election has moved the replica set's primary out of the active region. The
 * alarm is only sent after a delay, because the members' priorities may bring the primary back. */
bool concern_primary_elsewhere(const struct facts *facts, uint32_t service,
                               struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
    struct mongo_view view;
    if (!spec_promotes(mongo) || !service_is_managed(s) || s->half_moved ||
        execution_is_disturbing(&s->execution) || facts->policy == NULL) {
        return false;
    }
    /* A dead region always loses its primary. The outage's own page has the command that helps. */
    if (s->suspect.open && !errors_are_the_reason(state, service) &&
        state->spec.services[service].mode != MODE_OBSERVE) {
        return false;
    }
    policy_merge_set_view(state, facts->policy, service, &view);
    /* Each priority takeover that fails leaves the set without a primary for some seconds. Such an
     * election doesn't page, but it must neither restart the alarm's delay nor end the alarm. */
    if (view.primary == NONE_INDEX) {
        concern->hidden = concern->is_undecided = true;
        return true;
    }
    const struct mongo_member *primary = &view.facts.members[view.primary];
    bool is_followed = mongo->on_own_election == MONGO_ELECTION_FOLLOW &&
                       spec_may_serve(&state->spec, service, primary->region);
    if (primary->region == s->active || is_followed) {
        return false;
    }
    concern->page_after_ms = facts->page_after.primary_elsewhere_ms;
    concern_say(concern->text, "the primary is %s, but %s serves", primary->host,
                region_name(state, s->active));
    bool can_follow =
        concern_move_would_pass(facts, service, EXECUTION_SWITCHOVER, primary->region);
    concern_advise(concern, can_follow
                                ? ADVICE(switchover, s->name, region_name(state, primary->region))
                                : ADVICE(status, s->name));
    return true;
}

/* Whether no node can tell if the active region is up or down. An outage would then go
 * unnoticed. */
bool concern_unwatched(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (facts->policy == NULL || !service_is_managed(s) || s->active >= state->spec.region_count ||
        state->spec.services[service].mode == MODE_OBSERVE) {
        return false;
    }
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (s->opinions[s->active][n].value != OPINION_UNKNOWN ||
            facts_node_is_probing(facts, n, service, s->active)) {
            return false;
        }
    }
    const struct report_opinion *worst = facts_worst_opinion(facts, service, s->active);
    concern->page_after_ms = UNWATCHED_PAGE_AFTER_MS;
    concern_say(concern->text, "no node can tell whether %s is up", region_name(state, s->active));
    if (worst != NULL) {
        concern_say(concern->text, " (check %s: %s)", worst->worst_check, worst->worst_code);
    }
    concern_say(concern->text, ", so an outage would move nothing");
    concern_advise(concern, ADVICE(ready, s->name));
    return true;
}

/* Returns true if the service is in its home region, but its DNS records aren't set up to follow
 * its latch. That happens after a move back to the home region, for example. The latch couldn't
 * move the traffic then, so the next failover would only work if Route 53 accepts changes to
 * records. */
bool concern_unprepared(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct spec_service *spec = &facts->state->spec.services[service];
    if (!spec_has_latch(spec) || !service_is_managed(s) || s->armed || s->active != spec->home ||
        execution_is_disturbing(&s->execution)) {
        return false;
    }
    concern_say(concern->text, "its latch is not prepared for the next outage");
    concern_advise(concern, ADVICE(dns_prepare, s->name));
    return true;
}

/* Whether `noctuactl ready` fails for the service. */
bool concern_not_ready(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct readiness *readiness = &concern->outlook->readiness;
    const char *why = readiness->faults;
    if (why[0] == '\0') {
        return false;
    }
    concern->page_after_ms = facts->page_after.not_ready_ms;
    const struct state *state = facts->state;
    uint32_t standbys = 0, dead = 0;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (r != state->services[service].active && spec_may_serve(&state->spec, service, r)) {
            standbys++;
            dead += outage_looks_down(facts, service, r) && !capacity_is_cold(state, service, r);
        }
    }
    concern_say(concern->sentence, "%s %s.", state->services[service].name,
                readiness->verdict == READINESS_LACKS_LATCH
                    ? "could be moved, but its latch is not ready"
                    : "could not be moved if its active region died now");
    /* Without a living standby, the other rows of `ready` that fail don't matter. */
    if (standbys > 0 && dead == standbys) {
        concern_say(concern->text, "a failover would not work now, because no standby is up");
    } else if (readiness->verdict == READINESS_LACKS_LATCH) {
        concern_say(concern->text,
                    "a failover would work only while Route 53 takes changes (failing: %s)", why);
    } else {
        concern_say(concern->text, "a failover would not work now (failing: %s)", why);
    }
    const struct execution *last = &state->services[service].execution;
    concern_advise(concern, ADVICE(ready, state->services[service].name));
    if (concern_outage_is_known(facts, service, why)) {
        concern->urgency = URGENCY_KNOW;
    } else if (last->kind == EXECUTION_FAILOVER && dead == standbys && last->from != last->to) {
        concern_say(concern->text, ". A maintenance keeps this from waking you");
        concern_advise_maintenance(facts, service, last->from, concern);
    }
    if (last->kind == EXECUTION_FAILOVER && dead < standbys) {
        (void)databases_advise_way_back(facts, service, concern->command);
    }
    return true;
}
