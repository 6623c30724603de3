/* A node's round of paging, twice a second: the concerns that have an alarm (explain/concerns.h)
 * become incidents (incidents.h). Every node pages by itself, under the same keys, so one node that
 * reaches a receiver is enough. */
#include "alarms.h"

#include "explain/concerns.h"
#include "base/text.h"
#include "facts.h"
#include "incident_memory.h"
#include "incidents.h"
#include "last_word.h"
#include "receivers.h"
#include "probing.h"
#include "restart.h"

#define READINESS_EVERY_MS 5000 /* at most; each look costs a rehearsal for each service */
#define HEARS_LEADER_MS 5000    /* after its start, a node has the leader's incidents by then */
#define HAS_PROBED_MS 60000     /* ... and its probes have an opinion, if they can have one */
#define RUNS_AGAIN_MS 12000     /* a full disk stops a node sooner, and a last word has ended */
#define UPGRADE_MS 60000

/* These need neither the group nor a state that has caught up. */
#define OWN_ALARMS                                                                                 \
    (ALARM_BIT(ALARM_NO_QUORUM) | ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_CERTIFICATE))
/* Until feature level 3 each of these was one incident for all services. */
#define OLD_ALARMS (ALARM_BIT(ALARM_DOWN) - 1)

struct look {
    struct noctuad *node;
    const struct facts *facts;
    uint64_t alarms; /* that are looked for */
};

static bool has_quorum(const struct facts *facts) {
    return facts_age_ms(facts) < QUORUM_RECENT_MS;
}

static bool can_tell_of_all(const struct facts *facts, enum alarm alarm) {
    bool can = concerns_can_tell(facts, alarm, NONE_INDEX);
    for (uint32_t s = 0; can && s < facts->state->spec.service_count; s++) {
        can = concerns_can_tell(facts, alarm, s);
    }
    return can;
}

/* --- the keys of the version before --- */

static bool is_in_upgrade(const struct paging *paging, uint64_t now_ms) {
    return paging->upgrade_ms != 0 && now_ms - paging->upgrade_ms < UPGRADE_MS;
}

/* The incident has no cause under that key, so it ends in this look. */
static void take_back_old_key(struct noctuad *node, enum alarm alarm) {
    const struct incident old = {{alarm, ""}, true, {INCIDENT_MAYBE_TOLD, INCIDENT_MAYBE_TOLD}};
    if ((node->paging->old_keys & ALARM_BIT(alarm)) != 0) {
        node->paging->old_keys &= ~ALARM_BIT(alarm);
        pager_inherit(node->pager, &old);
    }
}

/* An old key may be open if its alarm holds when this node first can tell. During an upgrade, a new
 * leader may also follow one of the old version. */
static void note_old_keys(const struct look *look) {
    const struct facts *facts = look->facts;
    struct paging *paging = look->node->paging;
    uint32_t level = facts->state->feature_level;
    /* A new group goes from level 1 straight to the newest. */
    bool is_mixed = facts->was_caught_up && level == 2;
    if (is_mixed || (paging->upgrade_ms != 0 && (!facts->was_caught_up || level < 3))) {
        paging->upgrade_ms = facts->now_ms;
    }
    if (!is_in_upgrade(paging, facts->now_ms)) {
        return;
    }
    for (enum alarm alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        if (alarm_judge(alarm) == ALARM_BY_LEADER && !facts->leads) {
            paging->old_keys |= ALARM_BIT(alarm) & OLD_ALARMS;
        } else if ((look->alarms & ALARM_BIT(alarm)) != 0 && can_tell_of_all(facts, alarm)) {
            paging->old_keys &= ~ALARM_BIT(alarm);
        }
    }
}

/* --- what holds --- */

static bool is_crowded(const struct state *state, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        count += service_is_managed(&state->services[s]) && spec_may_serve(&state->spec, s, region);
    }
    return count > INCIDENTS_ALONE_MAX;
}

static void note_concern(void *context, const struct concern *concern) {
    const struct look *look = context;
    const struct state *state = look->facts->state;
    bool of_service = concern->service != NONE_INDEX;
    bool of_region = of_service && concern->region < state->spec.region_count;
    char line[PAGER_DETAIL_SIZE];
    concern_line(look->facts, concern, line, sizeof line);
    const struct incident_cause cause = {
        .alarm = concern->alarm,
        .service = of_service ? state->services[concern->service].name : "",
        .region = of_region ? state->spec.regions[concern->region].name : "",
        .is_crowded = of_region && is_crowded(state, concern->region),
        .page_after_ms = concern->page_after_ms,
        .told_once = concern->told_once,
        .news = concern->news,
        .line = line,
    };
    incidents_note(look->node->incidents, &cause, look->facts->now_ms);
    if (of_service && is_in_upgrade(look->node->paging, look->facts->now_ms)) {
        take_back_old_key(look->node, concern->alarm);
    }
}

static uint64_t choose_alarms(struct noctuad *node, const struct facts *facts) {
    struct paging *paging = node->paging;
    uint64_t alarms = OWN_ALARMS;
    for (enum alarm alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        alarms |= concerns_can_tell(facts, alarm, NONE_INDEX) ? ALARM_BIT(alarm) : 0;
    }
    uint64_t since_ms = facts->now_ms - paging->readiness_ms;
    if (since_ms >= READINESS_EVERY_MS || since_ms >= facts->page_after.not_ready_ms / 2) {
        paging->readiness_ms = facts->now_ms;
    } else if ((alarms & ALARM_BIT(ALARM_NOT_READY)) != 0) {
        incidents_skip(node->incidents, ALARM_NOT_READY);
        alarms &= ~ALARM_BIT(ALARM_NOT_READY);
    }
    return alarms;
}

/* --- what is over --- */

/* The incident has no cause here. Its key is that of all nodes, so an end from this node would also
 * close what the other nodes still see. */
static bool is_over(void *context, const struct incident_key *key) {
    const struct look *look = context;
    const struct facts *facts = look->facts;
    uint64_t running_ms = facts->now_ms - look->node->began_ms;
    if (alarm_judge(key->alarm) == ALARM_BY_ONE) {
        return concerns_can_tell(facts, key->alarm, NONE_INDEX);
    }
    if (!facts->leads) {
        enum leaders_word word = node_leaders_word(look->node, key, facts->now_ms);
        if (word == LEADER_SAYS_OPEN || alarm_judge(key->alarm) == ALARM_BY_LEADER) {
            return word == LEADER_SAYS_OVER;
        }
        if (word == LEADER_IS_SILENT && running_ms < HEARS_LEADER_MS) {
            return false;
        }
    }
    if ((look->alarms & ALARM_BIT(key->alarm)) == 0 ||
        (!has_quorum(facts) && key->alarm != ALARM_DOWN)) {
        return false;
    }
    if (key->alarm == ALARM_DOWN && has_quorum(facts) && running_ms >= HAS_PROBED_MS) {
        return concerns_can_tell(facts, key->alarm, NONE_INDEX);
    }
    return text_starts_with(key->subject, INCIDENT_REGION_PREFIX)
               ? can_tell_of_all(facts, key->alarm)
               : concerns_can_tell(facts, key->alarm,
                                   state_find_service(facts->state, key->subject));
}

static void end_stopped(struct noctuad *node) {
    const struct incident stopped = {
        {ALARM_STOPPED, ""}, true, {INCIDENT_MAYBE_TOLD, INCIDENT_MAYBE_TOLD}};
    pager_inherit(node->pager, &stopped);
    pager_end(node->pager, &stopped.key);
}

/* Again and again: a second process that was started by mistake pages, too. */
static void look_for_last_word(struct noctuad *node, uint64_t now_ms) {
    if (now_ms - node->paging->last_word_ms >= RUNS_AGAIN_MS) {
        node->paging->last_word_ms = now_ms;
        if (node_take_last_word(&node->config)) {
            end_stopped(node);
        }
    }
}

/* --- the round --- */

void node_begin_alarms(struct noctuad *node) {
    node_configure_alarms(node);
    incidents_init(node->incidents, node->pager, node->began_ms);
    node_prepare_last_word(&node->config);
    node->paging->last_word_ms = node->began_ms;
    node->paging->old_keys = OLD_ALARMS;
    if (!node_recall_incidents(node)) {
        node->paging->upgrade_ms = node->began_ms;
        end_stopped(node); /* the version before kept no record of its last word */
    }
}

void node_alarm_facts(struct noctuad *node, struct facts *ret) {
    node_facts(node, ret);
    if (!ret->was_caught_up && ret->now_ms - node->began_ms >= HEARS_LEADER_MS) {
        node_shown_facts(node, ret); /* the snapshot may name a region that was left since */
        if (ret->leader_id == 0 && !node->stopping && ret->state != replica_state(node->replica)) {
            node_probe_by_disk(node, ret->state);
        }
    }
}

void node_look_at_alarms(struct noctuad *node, const struct facts *facts) {
    struct look look = {node, facts, choose_alarms(node, facts)};
    node_inherit_incidents(node, facts);
    concerns_of_alarms(facts, look.alarms, note_concern, &look);
    incidents_settle(node->incidents, facts->now_ms, is_over, &look);
    note_old_keys(&look);
    look_for_last_word(node, facts->now_ms);
    pager_send(node->pager);
    node_keep_incidents(node, facts);
    pager_set_well(node->pager, facts->caught_up && has_quorum(facts) && !facts->state->halted);
}
