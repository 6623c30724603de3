/* Adds up the time until a service's last user is served by the new region. See core/promise.h. */
#include "core/promise.h"

#include <assert.h>

#include "core/pace.h"

/* The time allowed for committing the log entries from the change of the active region (SWITCH) to
 * the announcement of the DNS request (ATTEMPT), and for reading and writing a zone. Together they
 * take about ten network round trips. */
#define SWITCH_MS 2000
/* AWS says that a change usually reaches all of Route 53's name servers within this time. */
#define SYNC_MS 60000
/* The time in which a change reaches all name servers of a zone that the operator hosts, instead of
 * Route 53. The primary server serves the change at once, and notifies its secondaries. The DNS
 * server Knot waits about a second before it notifies them. */
#define NOTIFY_MS 2000

static uint64_t whole_seconds_ms(uint64_t ms) {
    return ms == PROMISE_UNKNOWN ? ms : (ms + 999) / 1000 * 1000;
}

uint64_t promise_zone_ms(const struct spec_zone *zone) {
    return target_kinds[spec_zone_kind(zone)].needs_sync ? SYNC_MS : NOTIFY_MS;
}

/* Returns the time in which the slowest zone's name servers all answer with the new region. */
static uint64_t propagation_ms(const struct spec_service *spec, bool by_latch) {
    uint64_t longest_ms = 0;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        uint64_t ms = promise_zone_ms(&spec->zones[z]);
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return by_latch && longest_ms > LATCH_FOLLOWS_MS ? LATCH_FOLLOWS_MS : longest_ms;
}

struct promise_times promise_times_of_spec(const struct spec_service *spec, uint64_t confirm_ms,
                                           bool by_latch) {
    struct promise_times times = {.copies_early = spec->policy.prepare == PREPARE_SUSPECTED};
    /* If the service has no database to promote, the cut-over begins only when the new region's
     * copies (pods, tasks or instances) are ready, so the wait for the lease doesn't overlap with
     * their start. */
    times.copies_first = !spec_has_promotion(spec);
    uint64_t *ms = times.ms;
    ms[PART_CONFIRM] = whole_seconds_ms(confirm_ms);
    ms[PART_DETECTION] = pace_promise_ms(spec, confirm_ms) - ms[PART_CONFIRM];
    ms[PART_APPROVAL] = spec->mode == MODE_ADVISE ? PROMISE_UNKNOWN : 0;
    /* The leader waits 1 % longer than the lease, in case the holder's clock is slow. */
    ms[PART_LEASE] = spec->policy.lease_ms + spec->policy.lease_ms / 100;
    ms[PART_PROMOTION] =
        spec->mongo.used ? step_kinds[STEP_PROMOTE].usual_ms + step_kinds[STEP_WRITE].usual_ms : 0;
    ms[PART_PROMOTION] += spec->database_count > 0 ? step_kinds[STEP_WRITABLE].usual_ms : 0;
    ms[PART_RUNBOOK] = spec->before_switch[0] != '\0' ? PROMISE_UNKNOWN : 0;
    ms[PART_COPIES] = spec->capacity_count > 0 ? PROMISE_UNKNOWN : 0;
    ms[PART_SWITCH] = SWITCH_MS;
    ms[PART_DNS] = propagation_ms(spec, by_latch);
    ms[PART_TTL] = spec_longest_ttl_ms(spec);
    ms[PART_BALANCERS] = spec->zone_count == 0 ? PROMISE_UNKNOWN : 0;
    return times;
}

/* Returns the total duration of the parts from `first` to `last`, leaving out those of unknown
 * duration. */
static uint64_t known_ms(const struct promise *promise, enum promise_part first,
                         enum promise_part last) {
    assert(first <= last && last < PART_COUNT);
    uint64_t sum_ms = 0;
    for (unsigned part = first; part <= last; part++) {
        sum_ms += promise->ms[part] == PROMISE_UNKNOWN ? 0 : promise->ms[part];
    }
    return sum_ms;
}

struct promise promise_add_up(const struct promise_times *times) {
    struct promise promise;
    for (unsigned part = 0; part < PART_COUNT; part++) {
        promise.ms[part] = whole_seconds_ms(times->ms[part]);
    }
    /* The new region scales up while other parts of the move go on, so count only the time by which
     * scaling up outlasts those parts. */
    uint64_t beside_ms =
        (times->copies_early ? known_ms(&promise, PART_CONFIRM, PART_CONFIRM) : 0) +
        (times->copies_first ? 0 : known_ms(&promise, PART_DEBTS, PART_RUNBOOK));
    uint64_t copies_ms = promise.ms[PART_COPIES];
    if (copies_ms != PROMISE_UNKNOWN) {
        promise.ms[PART_COPIES] = copies_ms > beside_ms ? copies_ms - beside_ms : 0;
    }
    promise.sum_ms = known_ms(&promise, PART_DETECTION, PART_BALANCERS);
    return promise;
}
