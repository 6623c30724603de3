/* Proposes OUTAGE entries for the Raft log, which record the course of an outage in the state's
 * history of outages (the ledger). This code runs periodically as a poller, but sends no requests
 * to outside systems. While an outage lasts, it gathers what the leader knows, and outage_find_news
 * (explain/outage_news.h) decides whether there is anything new to record. */
#include "main/node.h"

#include <assert.h>

#include "explain/outage_news.h"

/* How long the leader waits after its proposal of an OUTAGE entry has failed or was refused, so
 * that retries can't flood the Raft log. */
#define AFTER_REFUSAL_MS 250

struct outage_watch {
    struct poller poller;
    struct noctuad *node;
    uint32_t outstanding; /* OUTAGE entries that were proposed, and have no result yet */
    uint64_t pause_until_ms;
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

static void propose_news(struct poller *poller) {
    struct outage_watch *watch = (struct outage_watch *)poller;
    const struct proposer *proposer = &poller->options.proposer;
    if (watch->outstanding > 0 || poller_now_ms(poller) < watch->pause_until_ms ||
        !has_open_outage(poller_state(poller))) {
        return;
    }
    poller_follow_spec(poller);
    struct facts facts;
    node_facts(watch->node, &facts);
    struct command command = {
        .kind = COMMAND_OUTAGE, .term = poller->term, .wall_ms = facts.wall_ms};
    for (uint32_t s = 0; s < facts.state->spec.service_count; s++) {
        if (outage_find_news(&facts, s, &watch->memories[s], &command.outage)) {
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
