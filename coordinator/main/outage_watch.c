/* Proposes OUTAGE entries for the Raft log, which record the course of an outage in the state's
 * history of outages (the ledger). This code runs periodically as a poller, but sends no requests
 * to outside systems. While an outage lasts, it gathers what the leader knows, and outage_find_news
 * (readings/outage_news.h) decides whether there is anything new to record. */
#include "main/node.h"

#include <assert.h>

#include "base/number.h"
#include "core/lease.h"
#include "readings/outage_news.h"

/* How long the leader waits after its proposal of an OUTAGE entry has failed or was refused, so
 * that retries can't flood the Raft log. */
#define AFTER_REFUSAL_MS 250
#define GAP_MIN_MS 3000 /* a shorter time without a quorum is an ordinary election */

/* This node's last time without a quorum. */
struct quorum_gap {
    uint64_t length_ms;         /* 0 if there is nothing to record */
    uint64_t term, end_wall_ms; /* 0 while it lasts */
};

struct outage_watch {
    struct poller poller;
    struct noctuad *node;
    uint32_t outstanding; /* OUTAGE entries that were proposed, and have no result yet */
    uint64_t pause_until_ms;
    struct quorum_gap gap;
    struct outage_memory memories[SERVICE_MAX];
};

static bool has_open_outage(const struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->services[s].outage.began_wall_ms != 0) {
            return true;
        }
    }
    return false;
}

static void on_proposed(void *context, enum error_code error, enum core_error answer,
                        uint64_t index) {
    struct outage_watch *watch = context;
    (void)index;
    assert(watch->outstanding > 0);
    watch->outstanding--;
    if (error != ERROR_OK || answer != CORE_OK) {
        watch->pause_until_ms = poller_now_ms(&watch->poller) + AFTER_REFUSAL_MS;
    }
}

/* No lease is granted without a log entry, and a node that lacks an entry isn't elected. So if this
 * node's time without a quorum has ended with its own election, no region got a lease meanwhile. */
void outage_watch_note_quorum(struct outage_watch *watch, const struct facts *facts) {
    uint64_t age_ms = facts->quorum_contact_ms == 0
                          ? restart_age_ms(watch->node->publisher.restart, facts->now_ms)
                          : elapsed_ms(facts->quorum_contact_ms, facts->now_ms);
    if (age_ms > GAP_MIN_MS || facts->quorum_contact_ms == 0) {
        watch->gap = (struct quorum_gap){.length_ms = age_ms == UINT64_MAX ? 0 : age_ms};
    } else if (watch->gap.term == 0) {
        struct replica_status status;
        replica_read_status(watch->node->replica, &status);
        watch->gap.length_ms = status.role == REPLICA_LEADER ? watch->gap.length_ms : 0;
        watch->gap.term = status.term;
        watch->gap.end_wall_ms = facts->wall_ms;
    }
}

static void propose_lost_leases(struct outage_watch *watch) {
    struct poller *poller = &watch->poller;
    const struct state *state = poller_state(poller);
    const struct quorum_gap gap = watch->gap;
    if (gap.term != poller->term || gap.length_ms == 0 || gap.length_ms > gap.end_wall_ms) {
        return;
    }
    watch->gap.length_ms = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        uint64_t lease_ms = state->spec.services[s].policy.lease_ms;
        if (lease_region(state, s) == NONE_INDEX || gap.length_ms <= lease_ms) {
            continue;
        }
        struct command command = {.kind = COMMAND_OUTAGE,
                                  .term = poller->term,
                                  .wall_ms = clock_wall_ms(watch->node->clock)};
        command.outage =
            (struct command_outage){.spec_index = state->spec_index,
                                    .service = s,
                                    .began_wall_ms = gap.end_wall_ms - gap.length_ms + lease_ms,
                                    .quorum_wall_ms = gap.end_wall_ms};
        watch->outstanding++;
        poller->options.proposer.propose(poller->options.proposer.context, &command, on_proposed,
                                         watch);
    }
}

static void propose_news(struct poller *poller) {
    struct outage_watch *watch = (struct outage_watch *)poller;
    const struct proposer *proposer = &poller->options.proposer;
    propose_lost_leases(watch);
    if (watch->outstanding > 0 || poller_now_ms(poller) < watch->pause_until_ms ||
        !has_open_outage(poller_state(poller))) {
        return;
    }
    poller_follow_spec(poller);
    const struct state *state = poller_state(poller);
    struct policy_input input;
    (void)leader_input(watch->node->leader, &input);
    struct command command = {
        .kind = COMMAND_OUTAGE, .term = poller->term, .wall_ms = input.wall_ms};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (outage_find_news(poller->options.readings, state, &input, s, &watch->memories[s],
                             &command.outage)) {
            watch->outstanding++;
            proposer->propose(proposer->context, &command, on_proposed, watch);
        }
    }
}

static void forget_outages(struct poller *poller) {
    struct outage_watch *watch = (struct outage_watch *)poller;
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        watch->memories[s] = (struct outage_memory){.url = watch->memories[s].url};
    }
}

static void hurry_during_outage(struct poller *poller) {
    if (has_open_outage(poller_state(poller))) {
        poller_continue_in(poller, 0);
    }
}

struct outage_watch *outage_watch_create(const struct poller_options *options,
                                         struct noctuad *node) {
    static const struct poller_ops ops = {
        .poll = propose_news, .reset = forget_outages, .on_applied = hurry_during_outage};
    struct outage_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->node = node;
    return watch;
}
