/* Grants leases on the leader, and computes how long a move must wait for them to end (see
 * executor/leases.h). Which region may get a lease is decided in core/lease.h. */
#include "executor/leases.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"

#define AWAY_MS 5000 /* longer than an ordinary election */
#define LOOK_AROUND_MS 2000

uint64_t leases_outlasting_ms(uint64_t length_ms) {
    return length_ms + length_ms / 100 + 1;
}

static_assert(SERVICE_MAX <= 64, "a bit for every service");

bool leases_see_leader(struct leases *leases, uint64_t now_ms) {
    bool was_away = leases->led_ms == 0 || now_ms - leases->led_ms > AWAY_MS;
    leases->led_ms = now_ms;
    leases->first_grant_ms = was_away ? now_ms + LOOK_AROUND_MS : leases->first_grant_ms;
    return was_away;
}

void leases_lead(struct leases *leases, bool leads, uint64_t now_ms) {
    *leases = (struct leases){.leads = leads,
                              .term_start_ms = now_ms,
                              .led_ms = leases->led_ms,
                              .first_grant_ms = leases->first_grant_ms};
}

/* Returns the index of the service's element in leases->given. If the service has none, returns the
 * index of an element that is free, or whose service has left the spec. One of these always exists,
 * because there are SERVICE_MAX elements. */
static uint32_t grant_slot_for(struct leases *leases, const struct state *state,
                               const char *service) {
    uint32_t spare = 0;
    for (uint32_t i = 0; i < SERVICE_MAX; i++) {
        if (text_equal(leases->given[i].service, service)) {
            return i;
        }
        if (leases->given[i].service[0] == '\0' ||
            state_find_service(state, leases->given[i].service) == NONE_INDEX) {
            spare = i;
        }
    }
    return spare;
}

void leases_grant(struct leases *leases, const struct state *state, uint64_t services,
                  uint64_t now_ms, struct lease_answer *answer) {
    answer->version = LEASE_ANSWER_VERSION;
    answer->grant_count = 0;
    bool may_grant = leases->leads && now_ms >= leases->first_grant_ms;
    for (uint32_t s = 0; may_grant && s < state->spec.service_count; s++) {
        uint32_t region = lease_region(state, s);
        if (region == NONE_INDEX || (services >> s & 1) == 0) {
            continue;
        }
        const struct service *service = &state->services[s];
        struct lease_grant *grant = &answer->grants[answer->grant_count++];
        memset(grant, 0, sizeof *grant);
        memcpy(grant->service, service->name, sizeof grant->service);
        memcpy(grant->region, state->spec.regions[region].name, sizeof grant->region);
        grant->epoch = lease_epoch(service);
        grant->length_ms = state->spec.services[s].policy.lease_ms;
        uint32_t slot = grant_slot_for(leases, state, service->name);
        uint64_t until_ms = now_ms + leases_outlasting_ms(grant->length_ms);
        bool same = text_equal(leases->given[slot].service, service->name);
        uint64_t before_ms = same ? leases->given[slot].until_ms : 0;
        memcpy(leases->given[slot].service, service->name, sizeof service->name);
        leases->given[slot].until_ms = until_ms > before_ms ? until_ms : before_ms;
    }
}

uint64_t leases_wait_ms(const struct leases *leases, const struct state *state, uint32_t service,
                        uint64_t now_ms) {
    assert(service < SERVICE_MAX);
    const struct service *s = &state->services[service];
    if (!leases->leads) {
        return UINT64_MAX;
    }
    uint64_t until_ms = leases->term_start_ms + leases_outlasting_ms(s->longest_lease_ms);
    for (uint32_t i = 0; i < SERVICE_MAX; i++) {
        if (text_equal(leases->given[i].service, s->name) && leases->given[i].until_ms > until_ms) {
            until_ms = leases->given[i].until_ms;
        }
    }
    return until_ms > now_ms ? until_ms - now_ms : 0;
}
