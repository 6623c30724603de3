/* Shares what the probes know with the rest of the node: the members and primaries of replica sets,
 * and the last result of each check (see probe/observer.h). */
#include "probe/observer.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"

/* --- replica sets --- */

/* If the proposal was refused or lost, the next round repeats the proposal. */
static void on_roster_proposed(void *context, enum error_code error, enum core_error answer,
                               uint64_t index) {
    struct observer *observer = context;
    observer->roster_proposals--;
    if (error == ERROR_OK && answer == CORE_OK) {
        LOG_EVENT(MONGO_MEMBERS_STORED, LOG_U64("index", index));
    }
}

static void propose_roster(struct observer *observer, uint32_t service,
                           const struct roster *roster) {
    struct command command = {.kind = COMMAND_ROSTER, .wall_ms = clock_wall_ms(observer->clock)};
    command.roster = (struct command_roster){service, observer->spec_index, *roster};
    observer->roster_proposals++;
    observer->proposer.propose(observer->proposer.context, &command, on_roster_proposed, observer);
}

void observer_share_rosters(struct observer *observer, bool leads) {
    const struct state *state = observer->state;
    if (!observer_has_current_spec(observer)) {
        return;
    }
    bool may_propose = leads && observer->roster_proposals == 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct roster *committed = &state->services[s].roster;
        struct roster read;
        probe_mongo_add_roster(observer->sets, s, committed);
        if (!may_propose || !probe_mongo_read_roster(observer->sets, s, &read)) {
            continue;
        }
        if (memcmp(&read, committed, sizeof read) != 0) {
            propose_roster(observer, s, &read);
        }
    }
}

void observer_report_sets(const struct observer *observer, struct report *report) {
    for (uint32_t s = 0; s < report->service_count; s++) {
        if (!probe_mongo_facts(observer->sets, s, &report->mongo[s])) {
            memset(&report->mongo[s], 0, sizeof report->mongo[s]);
        }
        report->login_faults[s] = probe_mongo_login_fault(observer->sets, s);
    }
}

void observer_find_primaries(const struct observer *observer,
                             struct primary_facts ret[SERVICE_MAX]) {
    const struct state *state = observer->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        ret[s] = (struct primary_facts){state->spec.services[s].mongo.used, NONE_INDEX, 0};
        /* Nothing is known about a spec that the watchers haven't got yet. */
        if (ret[s].is_watched && observer_has_current_spec(observer)) {
            ret[s].region = probe_mongo_primary(observer->sets, s, &ret[s].until_ms);
        }
    }
}

/* --- the results of single checks --- */

struct gathering {
    struct observer *observer;
    struct facts *facts;
};

static void gather_check(void *context, const struct probe_check_view *check) {
    static const enum opinion_value values[] = {OPINION_UNKNOWN, OPINION_UP, OPINION_DOWN};
    const struct gathering *gathering = context;
    struct facts *facts = gathering->facts;
    const struct probe_debounce *debounce = check->debounce;
    const struct probe_result *last = &debounce->last;
    uint64_t since_ms = debounce->failing_since_ms;
    if (facts->probe_count == gathering->observer->probe_facts_room) {
        return;
    }
    gathering->observer->probe_facts[facts->probe_count++] = (struct probe_facts){
        .service = check->target->service,
        .region = check->target->region,
        .check = check->target->check,
        .state = values[debounce->state],
        .code = debounce->has_result ? probe_result_text(last->code) : "",
        .http_status = debounce->has_result ? last->http_status : 0,
        .failing_ms = since_ms != 0 && since_ms < facts->now_ms ? facts->now_ms - since_ms : 0,
        .errors_percent = probe_share_percent(&debounce->share),
        .errors_day_percent = probe_share_day_percent(&debounce->share),
    };
}

void observer_fill_facts(struct observer *observer, struct facts *facts) {
    uint32_t check_count = probe_engine_check_count(observer->engine);
    if (check_count > observer->probe_facts_room) {
        free(observer->probe_facts);
        observer->probe_facts = allocate_zeroed(check_count * sizeof(struct probe_facts));
        observer->probe_facts_room = check_count;
    }
    facts->probes = observer->probe_facts;
    facts->probe_count = 0;
    probe_engine_each(observer->engine, gather_check, &(struct gathering){observer, facts});
}

void observer_finish(struct observer *observer) {
    free(observer->probe_facts);
    free(observer->disk_report);
}
