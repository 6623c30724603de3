/* Estimates the time until all users of a service are served by the new region. Such an estimate is
 * called a promise. See explain/promises.h. */
#include "explain/promises.h"

#include <assert.h>
#include <inttypes.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/pace.h"
#include "core/steady.h"
#include "core/tries.h"
#include "explain/concern.h"
#include "explain/copies.h"
#include "explain/dns.h"
#include "explain/group.h"
#include "explain/past.h"
#include "explain/preview.h"
#include "explain/words.h"

/* If a step `scale` is done within this time, its copies (pods, tasks or instances) were running
 * already. Such a step doesn't show how long copies need to start. */
#define COPIES_WERE_RUNNING_MS 2000
/* A part of an open move, such as the promotion or the DNS change, may take this much longer than
 * expected. After that, the estimate treats the part's remaining time as unknown. */
#define GRACE_MS 5000

static const struct {
    const char *word; /* in JSON output */
    /* If the time for this part of a move is unknown, the estimate reads "about 53s, plus the time
     * for", followed by these words. They are NULL for a part, such as the promotion, whose time is
     * unknown only when a move is stuck there; promise_of_move gives no estimate for a stuck
     * move. */
    const char *on_top;
} parts[PART_COUNT] = {
    [PART_DETECTION] = {"detection", NULL},
    [PART_CONFIRM] = {"confirm", NULL},
    [PART_APPROVAL] = {"approval", "approval"},
    [PART_DEBTS] = {"debts", "an earlier move's debts"},
    [PART_LEASE] = {"lease", NULL},
    [PART_PROMOTION] = {"promotion", NULL},
    [PART_RUNBOOK] = {"before_switch", "before_switch"},
    [PART_COPIES] = {"copies", "copies to start"},
    [PART_SWITCH] = {"switch", NULL},
    [PART_SERVER] = {"dns_server", "DNS changes to work again"},
    [PART_DNS] = {"dns", "a name server to follow"},
    [PART_TTL] = {"ttl", "caches to expire"},
    [PART_BALANCERS] = {"balancers", "load balancers to follow"},
};

/* Returns the remaining time of a part of a move, such as the promotion, that should take
 * `expected_ms`, and has taken `spent_ms` so far. The result is at least 1, because the part hasn't
 * ended. It is PROMISE_UNKNOWN if the expected time is unknown, or has been exceeded by more than
 * GRACE_MS. */
static uint64_t left_ms(uint64_t expected_ms, uint64_t spent_ms) {
    if (expected_ms == PROMISE_UNKNOWN || spent_ms > expected_ms + GRACE_MS) {
        return PROMISE_UNKNOWN;
    }
    return spent_ms < expected_ms ? expected_ms - spent_ms : 1;
}

/* --- the start of copies --- */

/* Returns whether, in the leader's last readings, region `to` already has as many ready copies
 * (pods, tasks or instances) as a move of this kind would wait for. */
static bool has_copies(const struct facts *facts, uint32_t service, uint32_t to,
                       enum execution_kind kind) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        struct copies_facts copies = facts_read_copies(facts, service, c, to);
        uint32_t wanted = capacity_wanted(facts->state, service, c);
        uint32_t need =
            kind == EXECUTION_SWITCHOVER ? wanted : capacity_enough(&spec->capacity[c], wanted);
        if (!copies.known || copies.lacks_ready || copies.ready < need) {
            return false;
        }
    }
    return !capacity_is_cold(facts->state, service, to);
}

/* What the events in the state show about the time that a service's copies (pods, tasks or
 * instances) need to start. */
struct starts {
    /* The longest time that the copies (pods, tasks or instances) have needed to start; 0 if no
     * move has had to wait for them. */
    uint64_t longest_ms;
    /* When Noctua last asked for more copies (pods, tasks or instances): at the start of a move, or
     * earlier, if it scaled up the standby as soon as it suspected the outage. */
    uint64_t asked_wall_ms;
};

/* Only moves to the region `only` count towards `longest_ms`, unless that is NONE_INDEX. */
static struct starts measure_starts(const struct state *state, uint32_t service, uint32_t only) {
    struct starts starts = {0};
    uint64_t decided_wall_ms = 0;
    /* The event in which Noctua scaled up a standby ahead of a possible failover, during the
     * current suspicion that the active region is down. It is NULL if there was no such event. */
    const struct event *raise = NULL;
    bool have_started = false;
    uint64_t first = state->event_count > EVENT_MAX ? state->event_count - EVENT_MAX + 1 : 1;
    for (uint64_t n = first; n <= state->event_count; n++) {
        const struct event *event = past_find_event(state, n);
        assert(event != NULL);
        if (!text_equal(event->service, state->services[service].name)) {
            continue;
        }
        if (event->kind == EVENT_RAISING) {
            raise = event;
            starts.asked_wall_ms = event->wall_ms;
            decided_wall_ms = 0;
        } else if (event->kind == EVENT_DECIDED) {
            bool was_raised = raise != NULL && text_equal(raise->to, event->to);
            starts.asked_wall_ms = was_raised ? raise->wall_ms : event->wall_ms;
            bool counts = event->value != EXECUTION_TRY &&
                          (only == NONE_INDEX || text_equal(event->to, region_name(state, only)));
            decided_wall_ms = counts ? event->wall_ms : 0;
            have_started = false;
        } else if (event->kind == EVENT_SUSPECT || event->kind == EVENT_SWITCHED) {
            raise = NULL;
        } else if (event->kind == EVENT_STEP_DONE && decided_wall_ms != 0) {
            /* The step `capacity` may end later than the steps `scale`, because it also waits until
             * a cold standby (one that ran nothing) passes its checks. But `capacity` also ends
             * when it gives up waiting. So its end counts only if a step `scale` has shown that
             * copies (pods, tasks or instances) started. */
            bool scales = text_starts_with(event->subject, "scale-");
            have_started = have_started ||
                           (scales && event->wall_ms >= decided_wall_ms + COPIES_WERE_RUNNING_MS);
            if (have_started && (scales || text_equal(event->subject, "capacity"))) {
                starts.longest_ms =
                    larger(starts.longest_ms, elapsed_ms(starts.asked_wall_ms, event->wall_ms));
            }
        }
    }
    return starts;
}

/* Returns how much longer a move would wait for the copies (pods, tasks or instances) in region
 * `to` to start, or PROMISE_UNKNOWN. */
static uint64_t copies_ms(const struct facts *facts, uint32_t service, uint32_t to,
                          enum execution_kind kind) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct service *s = &facts->state->services[service];
    if (spec->capacity_count == 0 || has_copies(facts, service, to, kind)) {
        return 0;
    }
    uint64_t limit_ms = 0;
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        limit_ms = larger(limit_ms, spec->capacity[c].ready_within_ms);
    }
    /* Estimate from how long the copies (pods, tasks or instances) needed to start in the last try
     * and in earlier moves. A time above the spec's `ready_within` gives no estimate: after that
     * limit the move stops waiting for the copies, but users aren't served yet. */
    uint64_t tried_ms = tries_start_ms(facts->state, service, to);
    struct starts starts = measure_starts(facts->state, service, tried_ms != 0 ? to : NONE_INDEX);
    starts.longest_ms = larger(starts.longest_ms, tried_ms);
    if (starts.longest_ms == 0 || starts.longest_ms > limit_ms) {
        return PROMISE_UNKNOWN;
    }
    bool are_starting = (s->suspect.open && (s->suspect.raised >> to & 1) != 0) ||
                        (execution_is_open(&s->execution) && s->execution.to == to &&
                         execution_kind_moves(s->execution.kind));
    return left_ms(starts.longest_ms,
                   are_starting ? elapsed_ms(starts.asked_wall_ms, facts->wall_ms) : 0);
}

/* --- before a move --- */

/* Returns whether a failover would first have to settle a debt, which is a request of an earlier
 * move that may still take effect. A failover never waits for a debt whose target is the latch. */
static bool waits_for_debts(const struct service *s) {
    bool waits = false;
    for (uint32_t i = 0; i < debts_count(s); i++) {
        waits = waits || debts_target_of(s, i) != DEBT_AT_LATCH;
    }
    return waits;
}

/* Returns whether the TTL of a record in one of the zones differs from the TTL in the spec.
 * Resolvers cache the old address for the record's actual TTL, so the spec's TTL then doesn't tell
 * when users will get the new address. */
static bool has_other_ttl(const struct facts *facts, uint32_t service) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    bool has = false;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const char *difference = facts_read_target(facts, service, spec->zones[z].id).ttl;
        has = has || (difference != NULL && difference[0] != '\0');
    }
    return has;
}

/* Returns how long an accepted change needs to reach the name servers of the zone with this index:
 * as measured by rehearsals, or else as assumed. */
static uint64_t zone_ms(const struct facts *facts, uint32_t service, uint32_t zone) {
    uint64_t took_ms = dns_find_facts(facts, service).rehearsals[zone].took_ms;
    return took_ms != 0 ? took_ms
                        : promise_zone_ms(&facts->state->spec.services[service].zones[zone]);
}

/* Returns how long Route 53 needs to follow the latch. A new leader may be unable to read the
 * latch's health check, and then assumes the setup script's default. */
static uint64_t latch_follows_within_ms(const struct facts *facts, uint32_t service) {
    const struct latch_facts latch = facts_read_latch(facts, service);
    return latch.follows_ms != 0 ? latch.follows_ms : LATCH_FOLLOWS_MS;
}

/* Whether the primary name server of one of the service's DNS zones would die with the active
 * region. */
static bool loses_server(const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    bool loses = false;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        loses = loses || dns_server_dies_with(&state->spec, &spec->zones[z],
                                              state->services[service].active);
    }
    return loses;
}

/* Whether users depend on a zone whose API the leader can't reach. The leader knows that during an
 * outage or a move. */
static bool needs_dead_zone(const struct facts *facts, uint32_t service) {
    return facts->policy != NULL && facts->policy->readings[service].zones_fail &&
           !facts->state->services[service].armed;
}

/* Returns the estimated time of every part (detection of the failure, promotion, DNS and so on) of
 * a move to region `to` that hasn't begun. Starts with the times from the spec, and corrects them
 * with the state and the leader's readings. */
static struct promise_times times_of_state(const struct facts *facts, uint32_t service, uint32_t to,
                                           enum execution_kind kind) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    bool by_latch = s->armed && spec_has_latch(spec) && to == spec->latch.region;
    struct promise_times times =
        promise_times_of_spec(spec, steady_confirm_ms(state, service), by_latch);
    /* A move must wait until the old region's lease (its time-limited right to write) has expired.
     * A lease that was granted under an earlier spec may last longer than the current spec allows,
     * so add the difference. */
    times.ms[PART_LEASE] += elapsed_ms(spec->policy.lease_ms, s->longest_lease_ms);
    times.ms[PART_DEBTS] = waits_for_debts(s) ? PROMISE_UNKNOWN : 0;
    times.ms[PART_COPIES] = copies_ms(facts, service, to, kind);
    bool is_dead =
        kind == EXECUTION_FAILOVER && !(s->suspect.open && errors_are_the_reason(state, service));
    bool lacks_dns = needs_dead_zone(facts, service) || (is_dead && loses_server(state, service));
    times.ms[PART_SERVER] = lacks_dns ? PROMISE_UNKNOWN : 0;
    /* A latch is needed when Route 53 takes no changes, so a quick rehearsal doesn't count there.
     */
    for (uint32_t z = 0; z < spec->zone_count && !by_latch; z++) {
        times.ms[PART_DNS] = larger(z == 0 ? 0 : times.ms[PART_DNS], zone_ms(facts, service, z));
    }
    times.ms[PART_DNS] = by_latch ? latch_follows_within_ms(facts, service) : times.ms[PART_DNS];
    uint64_t ttl_ms = dns_seen_ttl_ms(facts, service);
    times.ms[PART_TTL] = ttl_ms != 0                     ? ttl_ms
                         : has_other_ttl(facts, service) ? PROMISE_UNKNOWN
                                                         : times.ms[PART_TTL];
    return times;
}

/* Returns whether an automatic failover waits for the destination's copies (pods, tasks or
 * instances) before it cuts over, that is, before it takes the lease and the MongoDB primary from
 * the active region. The failover waits if there is no replica set member to promote, or if the
 * active region has errors but may still serve some users. */
static bool cuts_over_after_copies(const struct state *state, uint32_t service) {
    uint32_t active = state->services[service].active;
    return !spec_has_promotion(&state->spec.services[service]) ||
           (errors_are_seen(state, service, active) && !region_is_silent(state, active));
}

/* Returns whether the service's open move waits for the destination's copies (pods, tasks or
 * instances) to start before it cuts over, that is, takes the service from the active region. */
static bool still_waits_for_copies(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    return execution->of_errors ||
           (execution_kind_moves(execution->kind) && execution->automatic &&
            !move_has_cut_over(execution) && cuts_over_after_copies(state, service));
}

struct promise promise_of_failover(const struct facts *facts, uint32_t service, uint32_t to) {
    const struct state *state = facts->state;
    const struct suspect *suspect = &state->services[service].suspect;
    struct promise_times times = times_of_state(facts, service, to, EXECUTION_FAILOVER);
    if (suspect->open) {
        uint64_t held_ms = facts_confirming_ms(facts, service);
        times.ms[PART_DETECTION] = 0;
        times.ms[PART_CONFIRM] =
            elapsed_ms(held_ms == UINT64_MAX ? 0 : held_ms, pace_window_ms(state, service));
        times.ms[PART_APPROVAL] = suspect->approved ? 0 : times.ms[PART_APPROVAL];
        times.copies_first =
            errors_are_the_reason(state, service) || cuts_over_after_copies(state, service);
    }
    return promise_add_up(&times);
}

/* Returns the estimated time of each part (promotion, DNS change and so on) of a move that no
 * longer waits for a decision. `kinds` has a bit for each kind of step that the move still has to
 * take. */
static struct promise_times times_of_steps(const struct facts *facts, uint32_t service, uint32_t to,
                                           enum execution_kind kind, uint32_t kinds) {
    struct promise_times times = times_of_state(facts, service, to, kind);
    bool is_due[PART_COUNT + 1] = {false};
    for (unsigned step = 0; step < STEP_KIND_COUNT; step++) {
        is_due[step_kinds[step].part] |= (kinds >> step & 1) != 0;
    }
    for (unsigned part = 0; part <= PART_SWITCH; part++) {
        times.ms[part] = is_due[part] ? times.ms[part] : 0;
    }
    times.ms[PART_PROMOTION] += (kinds >> STEP_FORCE & 1) * step_kinds[STEP_FORCE].usual_ms;
    times.copies_first = kind == EXECUTION_SWITCHOVER;
    return times;
}

bool promise_of_plan(const struct facts *facts, const struct move_preview *preview,
                     struct promise *ret) {
    uint32_t kinds = 0;
    if (!execution_kind_moves(preview->kind) || preview->plan.count == 0) {
        return false;
    }
    for (uint32_t i = 0; i < preview->plan.count; i++) {
        kinds |= UINT32_C(1) << preview->plan.steps[i].kind;
    }
    struct promise_times times =
        times_of_steps(facts, preview->service, preview->to, preview->kind, kinds);
    *ret = promise_add_up(&times);
    return true;
}

/* --- during a move --- */

/* Returns how much time the step of the open move has used so far, counted from the moment at which
 * it could have started. Returns 0 while the step still waits for another step. */
static uint64_t step_spent_ms(const struct facts *facts, uint32_t service,
                              const struct step *step) {
    const struct execution *execution = &facts->state->services[service].execution;
    bool waits_for_copies = still_waits_for_copies(facts->state, service);
    /* The leader may deliberately hold back the steps that take the service from the old region
     * (the cut-over; see core/rule.h). Such a delay doesn't mean that the step is slow, so count
     * its time only from its actual start. */
    bool was_ruled = execution_kind_moves(execution->kind) &&
                     step_kinds[step->kind].move_stage == MOVE_CUTS_OVER;
    uint64_t since_wall_ms =
        larger(execution->start_wall_ms, was_ruled ? step->started_wall_ms : 0);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *other = &execution->steps[i];
        bool prepares = waits_for_copies && other->kind == STEP_CAPACITY && other != step;
        if ((step->needs >> i & 1) == 0 && !prepares) {
            continue;
        }
        if (!step_satisfies(other)) {
            return 0;
        }
        since_wall_ms = larger(since_wall_ms, larger(other->started_wall_ms, other->ended_wall_ms));
    }
    return elapsed_ms(since_wall_ms, facts->wall_ms);
}

/* Returns the time since the step's target accepted the change. If the history doesn't show that,
 * returns 0. */
static uint64_t accepted_for_ms(const struct facts *facts, const struct service *s,
                                const struct step *step) {
    const struct event *event;
    for (uint64_t n = facts->state->event_count;
         (event = past_find_event(facts->state, n)) != NULL &&
         event->index >= s->execution.decide_index;
         n--) {
        if (event->kind == EVENT_ACCEPTED && text_equal(event->service, s->name) &&
            text_equal(event->subject, step->name)) {
            return elapsed_ms(event->wall_ms, facts->wall_ms);
        }
    }
    return 0;
}

/* Returns the remaining time until the change that a step `dns` makes has reached all name servers.
 * `expected_ms` is how long that takes once the target has accepted the change. Returns
 * PROMISE_UNKNOWN if the step is overdue or has failed. */
static uint64_t change_left_ms(const struct facts *facts, uint32_t service, const struct step *step,
                               uint64_t expected_ms) {
    const struct service *s = &facts->state->services[service];
    if (step->phase == STEP_ACCEPTED) {
        return left_ms(expected_ms, accepted_for_ms(facts, s, step));
    }
    bool is_in_time =
        step->phase < STEP_ACCEPTED && step_spent_ms(facts, service, step) <= GRACE_MS;
    return is_in_time ? expected_ms : PROMISE_UNKNOWN;
}

/* Stores in `times` how much longer the open move must wait for changes of DNS to work
 * again (PART_SERVER), for the change to reach all name servers (PART_DNS), and for resolvers'
 * caches to expire (PART_TTL). In a Route 53 zone, either the changed records or the latch can send
 * users to the new region, so the faster of the two counts. */
static void count_down_dns(const struct facts *facts, uint32_t service,
                           struct promise_times *times) {
    const struct service *s = &facts->state->services[service];
    uint64_t latch_ms = PROMISE_UNKNOWN;
    uint64_t followed_ms = 0; /* how long ago the latch's change reached the name servers */
    for (uint32_t i = 0; i < s->execution.step_count && service_latch_moves_users(s); i++) {
        const struct step *step = &s->execution.steps[i];
        uint64_t follows_ms = latch_follows_within_ms(facts, service);
        uint64_t follows_wall_ms = step->ended_wall_ms + follows_ms;
        if (step_is_latch(step) && step->phase == STEP_DONE) {
            latch_ms = elapsed_ms(facts->wall_ms, follows_wall_ms);
            followed_ms = elapsed_ms(follows_wall_ms, facts->wall_ms);
        } else if (step_is_latch(step)) {
            latch_ms = change_left_ms(facts, service, step, follows_ms);
        }
    }
    bool is_dead = s->execution.kind == EXECUTION_FAILOVER && !s->execution.of_errors;
    times->ms[PART_SERVER] = times->ms[PART_DNS] = 0;
    for (uint32_t i = 0; i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        if (step->kind != STEP_DNS || step_is_latch(step) || step->phase == STEP_DONE) {
            continue;
        }
        const struct spec_zone *zone = &facts->state->spec.services[service].zones[step->zone];
        if (step->phase < STEP_ACCEPTED &&
            (needs_dead_zone(facts, service) ||
             (is_dead && dns_server_dies_with(&facts->state->spec, zone, s->execution.from)))) {
            times->ms[PART_SERVER] = PROMISE_UNKNOWN;
        }
        uint64_t ms = change_left_ms(facts, service, step, zone_ms(facts, service, step->zone));
        if (ms == PROMISE_UNKNOWN && target_kinds[spec_zone_kind(zone)].needs_sync) {
            ms = change_left_ms(facts, service, step, promise_zone_ms(zone));
        }
        bool by_latch = target_kinds[spec_zone_kind(zone)].needs_sync && latch_ms < ms;
        times->ms[PART_DNS] = larger(times->ms[PART_DNS], by_latch ? latch_ms : ms);
    }
    if (times->ms[PART_DNS] == 0 && times->ms[PART_TTL] != PROMISE_UNKNOWN) {
        times->ms[PART_TTL] = elapsed_ms(followed_ms, times->ms[PART_TTL]);
    }
}

bool promise_of_move(const struct facts *facts, uint32_t service, struct promise *ret) {
    const struct execution *execution = &facts->state->services[service].execution;
    uint64_t spent_ms[PART_COUNT + 1] = {0};
    uint32_t kinds = 0;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        enum promise_part part = step_kinds[step->kind].part;
        if (step_satisfies(step)) {
            continue;
        }
        if (step_is_ended(step->phase)) {
            return false;
        }
        kinds |= UINT32_C(1) << step->kind;
        spent_ms[part] = larger(spent_ms[part], step_spent_ms(facts, service, step));
    }
    struct promise_times times =
        times_of_steps(facts, service, execution->to, execution->kind, kinds);
    for (unsigned part = 0; part <= PART_SWITCH; part++) {
        /* Reduce the estimate for each part of the move by the time already spent on that part. The
         * wait for copies (pods, tasks or instances) to start is the exception, because copies_ms
         * has already subtracted the time since the scale-up was requested. */
        bool is_counted = part == PART_COPIES && times.ms[part] > 0;
        if (!is_counted && (times.ms[part] > 0 || spent_ms[part] > GRACE_MS)) {
            times.ms[part] = left_ms(times.ms[part], spent_ms[part]);
        }
    }
    count_down_dns(facts, service, &times);
    times.copies_first = times.copies_first || still_waits_for_copies(facts->state, service);
    *ret = promise_add_up(&times);
    for (unsigned part = 0; part < PART_COUNT; part++) {
        if (ret->ms[part] == PROMISE_UNKNOWN && (parts[part].on_top == NULL || part == PART_DNS)) {
            return false;
        }
    }
    return ret->sum_ms > 0;
}

/* --- after a move --- */

/* Returns for how much longer resolvers may keep the address from before the service's last move.
 * Returns 0 unless that move has changed the records of all zones. The calculation uses the spec's
 * TTL, unless the leader has seen a longer one. */
static uint64_t cached_ms(const struct facts *facts, uint32_t service) {
    const struct execution *execution = &facts->state->services[service].execution;
    uint64_t changed_wall_ms = 0;
    for (uint32_t i = 0; i < execution->step_count && execution_kind_moves(execution->kind); i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind != STEP_DNS || step_is_latch(step)) {
            continue;
        }
        if (step->phase != STEP_DONE) {
            return 0;
        }
        changed_wall_ms = larger(changed_wall_ms, step->ended_wall_ms);
    }
    return changed_wall_ms == 0
               ? 0
               : elapsed_ms(elapsed_ms(changed_wall_ms, facts->wall_ms),
                            larger(spec_longest_ttl_ms(&facts->state->spec.services[service]),
                                   dns_seen_ttl_ms(facts, service)));
}

json_t *promise_of_caches(const struct facts *facts) {
    uint64_t longest_ms = 0;
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        longest_ms = larger(longest_ms, cached_ms(facts, s));
    }
    return longest_ms == 0
               ? NULL
               : document_format("DNS caches may send users to the old region for another %" PRIu64
                                 "s.",
                                 (longest_ms + 999) / 1000);
}

/* --- in words --- */

void promise_say(const struct promise *promise, char text[CONCERN_TEXT_SIZE]) {
    const char *before = ", plus the time for ";
    concern_say(text, "about %" PRIu64 "s", promise->sum_ms / 1000);
    for (unsigned part = 0; part < PART_COUNT; part++) {
        if (promise->ms[part] == PROMISE_UNKNOWN) {
            concern_say(text, "%s%s", before, parts[part].on_top);
            before = " and for ";
        }
    }
}

json_t *promise_document(const struct promise *promise) {
    char text[CONCERN_TEXT_SIZE] = "";
    json_t *known = json_array();
    json_t *on_top = json_array();
    for (unsigned part = 0; part < PART_COUNT; part++) {
        if (promise->ms[part] == PROMISE_UNKNOWN) {
            document_append(on_top, document_text(parts[part].word));
        } else if (promise->ms[part] > 0) {
            document_append(known, json_pack("{s:s, s:o}", "part", parts[part].word, "ms",
                                             document_number(promise->ms[part])));
        }
    }
    promise_say(promise, text);
    json_t *object = json_object();
    document_set(object, "in_ms", document_number(promise->sum_ms));
    document_set(object, "text", document_text(text));
    document_set(object, "parts", known);
    document_set(object, "on_top", on_top);
    return object;
}
