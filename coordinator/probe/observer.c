/* Shares what the probes know with the rest of the node: the members and primaries of replica sets,
 * and the last result of each check (see probe/observer.h). */
#include "probe/observer.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "readings/table.h"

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
    uint64_t now_ms;
    uint32_t count;
};

static void gather_check(void *context, const struct probe_check_view *check) {
    static const enum opinion_value values[] = {OPINION_UNKNOWN, OPINION_UP, OPINION_DOWN};
    struct gathering *gathering = context;
    const struct probe_debounce *debounce = check->debounce;
    const struct probe_result *last = &debounce->last;
    uint64_t since_ms = debounce->failing_since_ms;
    if (gathering->count == gathering->observer->probe_facts_room) {
        return;
    }
    gathering->observer->probe_facts[gathering->count++] = (struct probe_facts){
        .service = check->target->service,
        .region = check->target->region,
        .check = check->target->check,
        .state = values[debounce->state],
        .code = debounce->has_result ? probe_result_text(last->code) : "",
        .http_status = debounce->has_result ? last->http_status : 0,
        .failing_ms =
            since_ms != 0 && since_ms < gathering->now_ms ? gathering->now_ms - since_ms : 0,
        .errors_percent = probe_share_percent(&debounce->share),
        .errors_day_percent = probe_share_day_percent(&debounce->share),
    };
}

const struct probe_facts *observer_list_probes(struct observer *observer, uint32_t *ret_count) {
    uint32_t check_count = probe_engine_check_count(observer->engine);
    if (check_count > observer->probe_facts_room) {
        free(observer->probe_facts);
        observer->probe_facts = allocate_zeroed(check_count * sizeof(struct probe_facts));
        observer->probe_facts_room = check_count;
    }
    struct gathering gathering = {observer, clock_boottime_ms(observer->clock), 0};
    probe_engine_each(observer->engine, gather_check, &gathering);
    *ret_count = gathering.count;
    return observer->probe_facts;
}

/* --- doubts --- */

struct doubting {
    const struct state *state;
    struct readings *readings;
};

static void write_doubt(void *context, const struct probe_check_view *check) {
    const struct doubting *doubting = context;
    const struct probe_target *target = check->target;
    uint32_t index =
        spec_find_check(&doubting->state->spec.services[target->service], target->check);
    if (index != NONE_INDEX) {
        readings_row(doubting->readings, doubting->state, target->service)
            ->of_spec.check_doubts[index][target->region] = check->doubt;
    }
}

void observer_write_doubts(const struct observer *observer, struct readings *readings) {
    const struct state *state = observer->state;
    if (!observer_has_current_spec(observer)) {
        return;
    }
    /* Which checks are probed in a region changes with each move. */
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct readings_of_spec *row = &readings_row(readings, state, s)->of_spec;
        size_t count = state->spec.services[s].check_count;
        memset(row->check_doubts, 0, count * sizeof row->check_doubts[0]);
        memset(row->alarm_doubts, 0, count * sizeof row->alarm_doubts[0]);
    }
    probe_engine_each(observer->engine, write_doubt, &(struct doubting){state, readings});
    cloudwatch_checks_write_doubts(observer->cloudwatch);
}

void observer_finish(struct observer *observer) {
    free(observer->probe_facts);
    free(observer->disk_report);
}
