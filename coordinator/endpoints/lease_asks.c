/* Asks the leader for the leases that applications poll on this node's HTTP port, and holds the
 * leases that the leader grants (core/lease.h). The leader's side is executor/leases.h. */
#include <string.h>

#include "base/text.h"
#include "endpoints/publisher.h"

/* Returns whether this node should ask for the service's lease now.
 *
 * A node asks only for the leases that applications poll. No application of a dead or isolated
 * region polls here, so that region's last grant runs out while the suspicion is being confirmed,
 * and the move needn't wait for the grant. */
static bool is_lease_wanted(const struct lease_asks *asks, uint32_t service, uint64_t now_ms,
                            bool switched) {
    const struct state *state = asks->state;
    uint64_t lease_ms = state->spec.services[service].policy.lease_ms;
    uint64_t asked_ms = asks->wanted_ms[service];
    uint32_t region = lease_region(state, service);
    if (region == NONE_INDEX) {
        return false;
    }
    uint64_t polled_ms = http_endpoints_lease_polled_ms(asks->endpoints, service, region);
    if (switched) {
        return polled_ms != 0 && now_ms - polled_ms <= lease_ms / 2;
    }
    /* The endpoint thread limits the rate of asks. This test only keeps the polls of other
     * services from causing a burst. */
    return polled_ms > asked_ms && now_ms - asked_ms >= lease_ms / VIEW_LEASE_ASKS / 2;
}

static bool has_unanswered_ask(const struct lease_asks *asks) {
    return asks->ask > asks->answered && asks->spec_index == asks->state->spec_index;
}

bool lease_asks_renew(struct lease_asks *asks, bool switched) {
    const struct state *state = asks->state;
    uint64_t now_ms = clock_boottime_ms(asks->clock);
    uint64_t wanted = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (is_lease_wanted(asks, s, now_ms, switched)) {
            wanted |= UINT64_C(1) << s;
            asks->wanted_ms[s] = now_ms;
        }
    }
    if (wanted == 0) {
        return false;
    }
    /* A lease is counted from a time before its ask left this node. If the previous ask is still
     * unanswered, the new ask includes its services. */
    bool open = has_unanswered_ask(asks);
    asks->services = wanted | (open ? asks->services : 0);
    asks->spec_index = state->spec_index;
    asks->asked_ms[++asks->ask % LEASE_ASKS_KEPT] = now_ms;
    return true;
}

void lease_asks_report(const struct lease_asks *asks, struct report *report) {
    bool is_open = has_unanswered_ask(asks);
    report->lease_ask = is_open ? asks->ask : 0;
    report->lease_services = is_open ? asks->services : 0;
}

/* Returns the entry that holds the service's lease, or else an entry whose lease has expired. */
static struct lease_facts *find_lease_entry(struct lease_asks *asks, const char *service,
                                            uint64_t now_ms) {
    struct lease_facts *spare = &asks->held[0];
    for (uint32_t i = 0; i < SERVICE_MAX; i++) {
        struct lease_facts *lease = &asks->held[i];
        if (text_equal(lease->service, service)) {
            return lease;
        }
        spare = lease->until_ms <= now_ms ? lease : spare; /* there is an entry for each service */
    }
    return spare;
}

bool lease_asks_take_answer(struct lease_asks *asks, const struct lease_answer *answer) {
    bool known = answer->number <= asks->ask && answer->number > asks->answered &&
                 asks->ask - answer->number < LEASE_ASKS_KEPT;
    if (!known) {
        return false;
    }
    asks->answered = answer->number;
    uint64_t now_ms = clock_boottime_ms(asks->clock);
    uint64_t asked_ms = asks->asked_ms[answer->number % LEASE_ASKS_KEPT];
    for (uint32_t i = 0; i < answer->grant_count; i++) {
        const struct lease_grant *grant = &answer->grants[i];
        struct lease_facts *lease = find_lease_entry(asks, grant->service, now_ms);
        memcpy(lease->service, grant->service, sizeof lease->service);
        memcpy(lease->region, grant->region, sizeof lease->region);
        lease->epoch = grant->epoch;
        lease->until_ms = asked_ms + grant->length_ms;
    }
    return true;
}
