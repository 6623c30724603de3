/* The alarms about services. They come from committed state, which is the same on every node, so
 * every node sends them, under one key of the group: one node that can reach the receiver is
 * enough. If a node that was away sends an old alarm, the other nodes take it back. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/concerns.h"
#include "api/documents.h"
#include "base/advice.h"
#include "base/text.h"
#include "node.h"

#define TOLD_AT_LEAST_MS 5000 /* a move may end before anybody looks */
#define READY_EVERY_MS 1000

static const char *region_of(const struct state *state, uint32_t region) {
    return region < state->spec.region_count ? state->spec.regions[region].name : "?";
}

/* Not what mode observe would have done, nor what an operator has vetoed. */
static bool is_suspect(const struct state *state, uint32_t s) {
    const struct suspect *suspect = &state->services[s].suspect;
    return suspect->open && !suspect->rejected && service_is_managed(&state->services[s]) &&
           state->spec.services[s].mode != MODE_OBSERVE &&
           state_override(state, OVERRIDE_VETO, state->services[s].name, NULL) == NULL;
}

static bool is_moving(const struct execution *execution, uint64_t wall_ms) {
    bool just_ended = execution->phase == EXECUTION_ENDED && execution->begun_index != 0 &&
                      wall_ms < execution->end_wall_ms + TOLD_AT_LEAST_MS;
    return execution_kind_moves(execution->kind) && (execution_is_open(execution) || just_ended);
}

static void keep_first(void *context, const struct concern *concern) {
    struct concern *first = context;
    if (first->word == NULL && concern->service == first->service) {
        *first = *concern;
    }
}

/* The move ended as stopped, or one of its steps has failed or waits. */
static bool is_stopped(const struct api_facts *facts, uint32_t s, char *text, size_t size) {
    struct concern first = {.service = s};
    concerns_of_alarms(facts, ALARM_BIT(ALARM_MOVE_STOPPED), keep_first, &first);
    (void)snprintf(text, size, "%s%s%s", first.text, first.command[0] == '\0' ? "" : "; ",
                   first.command);
    return first.word != NULL;
}

static bool holds(const struct api_facts *facts, enum pager_alarm alarm, uint32_t s) {
    char text[TARGET_LINE_SIZE];
    const struct service *service = &facts->state->services[s];
    const struct suspect *suspect = &service->suspect;
    switch (alarm) {
    case PAGER_SUSPECT:
        return is_suspect(facts->state, s);
    case PAGER_APPROVAL_WANTED:
        return is_suspect(facts->state, s) && suspect->note == NOTE_ASKED && !suspect->approved;
    case PAGER_BLOCKED:
        return is_suspect(facts->state, s) && suspect->note == NOTE_BLOCKED;
    case PAGER_MOVING:
        return is_moving(&service->execution, facts->wall_ms);
    case PAGER_MOVE_STOPPED:
        return is_stopped(facts, s, text, sizeof text);
    default:
        return false;
    }
}

/* "nocturnal: us-east-1 is down", and what to type. */
static void describe(const struct api_facts *facts, enum pager_alarm alarm, uint32_t s, char *text,
                     size_t size) {
    char line[TARGET_LINE_SIZE];
    const struct state *state = facts->state;
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    const char *suspect = region_of(state, service->suspect.region);
    if (alarm == PAGER_BLOCKED && document_majority_line(facts, s, text, size)) {
        return; /* the same command as in explain: only a person may say who is dead */
    }
    switch (alarm) {
    case PAGER_APPROVAL_WANTED:
        (void)snprintf(text, size, "%s: %s is down; %s, or reject", service->name, suspect,
                       ADVICE(approve, service->name));
        break;
    case PAGER_MOVING:
        (void)snprintf(text, size, "%s: %s -> %s, epoch %" PRIu64 ", by %.64s", service->name,
                       region_of(state, execution->from), region_of(state, execution->to),
                       execution->epoch, execution->actor);
        break;
    case PAGER_MOVE_STOPPED:
        (void)is_stopped(facts, s, line, sizeof line);
        (void)snprintf(text, size, "%s: %s", service->name, line);
        break;
    default:
        (void)snprintf(text, size, "%s: %s is down; %s", service->name, suspect,
                       ADVICE(explain, service->name));
        break;
    }
}

static void look_at_pauses(struct noctuad *node, const struct api_facts *facts) {
    const struct override *forgotten = NULL;
    char detail[256] = "";
    for (uint32_t i = 0; i < facts->state->override_count; i++) {
        const struct override *held = &facts->state->overrides[i];
        if (held->kind == OVERRIDE_PAUSE &&
            facts->wall_ms > held->wall_ms + node->config.alarm.pause_forgotten_ms) {
            forgotten = held;
        }
    }
    if (forgotten != NULL) {
        bool of_all = forgotten->service[0] == '\0';
        (void)snprintf(detail, sizeof detail, "%s by %.64s: %.100s; %s",
                       of_all ? "all services" : forgotten->service, forgotten->actor,
                       forgotten->reason,
                       of_all ? ADVICE(resume_all) : ADVICE(resume, forgotten->service));
    }
    pager_set(node->pager, PAGER_PAUSE_FORGOTTEN, forgotten != NULL, detail);
}

void node_look_at_services(struct noctuad *node, const struct api_facts *facts) {
    static const enum pager_alarm alarms[] = {PAGER_SUSPECT, PAGER_APPROVAL_WANTED, PAGER_BLOCKED,
                                              PAGER_MOVING, PAGER_MOVE_STOPPED};
    if (!facts->was_caught_up) {
        return; /* the state is still that of the past */
    }
    node_note_waiting_steps(node, facts);
    for (size_t a = 0; a < ARRAY_LENGTH(alarms); a++) {
        char detail[PAGER_DETAIL_SIZE] = "";
        bool any = false;
        for (uint32_t s = 0; s < facts->state->spec.service_count && !any; s++) {
            any = holds(facts, alarms[a], s);
            if (any) {
                describe(facts, alarms[a], s, detail, sizeof detail);
            }
        }
        pager_set(node->pager, alarms[a], any, detail);
    }
    look_at_pauses(node, facts);
}

static void look_at_readiness(struct noctuad *node, const struct api_facts *facts) {
    const struct state *state = facts->state;
    char detail[256] = "";
    bool any = false;
    if (facts->now_ms < node->ready_ms + READY_EVERY_MS) {
        return;
    }
    node->ready_ms = facts->now_ms;
    if (node->ready_spec_index != state->spec_index || !node->tells_of_targets) {
        /* other places, or times */
        memset(node->unready_since_ms, 0, sizeof node->unready_since_ms);
        memset(node->elsewhere_since_ms, 0, sizeof node->elsewhere_since_ms);
        node->ready_spec_index = state->spec_index;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        uint64_t *since_ms = &node->unready_since_ms[s];
        if (document_should_be_ready(facts, s) && !document_is_ready(facts, s, NULL, 0)) {
            *since_ms = *since_ms == 0 ? facts->now_ms : *since_ms;
        } else {
            *since_ms = 0;
        }
        if (*since_ms != 0 && facts->now_ms - *since_ms >= node->config.alarm.not_ready_ms) {
            any = true;
            (void)snprintf(detail, sizeof detail, "%s; %s shows why", state->services[s].name,
                           ADVICE(ready, state->services[s].name));
        }
    }
    pager_set(node->pager, PAGER_NOT_READY, any, detail);
}

/* A person or an election moved it. Priorities may bring it back, so nobody is paged at once. */
static bool primary_is_elsewhere(const struct api_facts *facts, uint32_t s,
                                 struct mongo_view *ret_view) {
    const struct state *state = facts->state;
    const struct service *service = &state->services[s];
    const struct spec_mongo *mongo = &state->spec.services[s].mongo;
    if (!mongo->used || !service_is_managed(service) || service->half_moved ||
        execution_is_open(&service->execution) || facts->policy == NULL) {
        return false;
    }
    policy_view_set(state, facts->policy, s, ret_view);
    if (ret_view->primary == NONE_INDEX) {
        return false;
    }
    uint32_t region = ret_view->facts.members[ret_view->primary].region;
    bool is_followed =
        mongo->on_own_election == MONGO_ELECTION_FOLLOW && spec_may_serve(&state->spec, s, region);
    return region != service->active && !is_followed;
}

static void look_at_primaries(struct noctuad *node, const struct api_facts *facts) {
    const struct state *state = facts->state;
    char detail[256] = "";
    bool any = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct mongo_view view;
        uint64_t *since_ms = &node->elsewhere_since_ms[s];
        if (!primary_is_elsewhere(facts, s, &view)) {
            *since_ms = 0;
            continue;
        }
        *since_ms = *since_ms == 0 ? facts->now_ms : *since_ms;
        if (facts->now_ms - *since_ms >= node->config.alarm.primary_elsewhere_ms) {
            any = true;
            (void)snprintf(detail, sizeof detail, "%s: the primary is %.120s, but %s serves; %s",
                           state->services[s].name, view.facts.members[view.primary].host,
                           region_of(state, state->services[s].active),
                           ADVICE(switchover, state->services[s].name));
        }
    }
    pager_set(node->pager, PAGER_PRIMARY_ELSEWHERE, any, detail);
}

/* Also while the service moves: a finding holds until the records are read again. */
static const struct inspection *find_elsewhere(const struct noctuad *node,
                                               const struct state *state, uint32_t *ret_service) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *spec = &state->spec.services[s];
        for (uint32_t z = 0; z < spec->zone_count; z++) {
            const struct inspection *found =
                inspector_find(node->inspector, spec->name, spec->zones[z].id);
            if (found != NULL && found->points_to[0] != '\0') {
                *ret_service = s;
                return found;
            }
        }
    }
    return NULL;
}

static void look_at_records(struct noctuad *node, const struct api_facts *facts) {
    const struct state *state = facts->state;
    uint32_t s = 0;
    const struct inspection *elsewhere = find_elsewhere(node, state, &s);
    const struct inspection *foreign = inspector_first(node->inspector, INSPECTION_FOREIGN);
    struct target_facts target;
    char line[TARGET_LINE_SIZE];
    char detail[PAGER_DETAIL_SIZE] = "";
    if (elsewhere != NULL) {
        node_target_facts(elsewhere, &target);
        document_target_line(facts, s, &target, line, sizeof line);
        (void)snprintf(detail, sizeof detail, "%s: %s", elsewhere->service, line);
    }
    pager_set(node->pager, PAGER_RECORDS_ELSEWHERE, elsewhere != NULL, detail);
    s = foreign == NULL ? NONE_INDEX : state_find_service(state, foreign->service);
    if (s != NONE_INDEX) {
        node_target_facts(foreign, &target);
        document_target_line(facts, s, &target, line, sizeof line);
        (void)snprintf(detail, sizeof detail, "%s %s: %s", foreign->service, foreign->zone, line);
    }
    pager_set(node->pager, PAGER_FOREIGN_CHANGE, s != NONE_INDEX, detail);
}

static void look_at_capacity(struct noctuad *node, const struct api_facts *facts) {
    char line[TARGET_LINE_SIZE];
    char detail[PAGER_DETAIL_SIZE] = "";
    bool any = false;
    for (uint32_t s = 0; s < facts->state->spec.service_count && !any; s++) {
        any = document_short_of_capacity(facts, s, line, sizeof line);
        if (any) {
            (void)snprintf(detail, sizeof detail, "%s: %s", facts->state->services[s].name, line);
        }
    }
    pager_set(node->pager, PAGER_CAPACITY, any, detail);
}

/* The alarms that only the leader can judge. A new leader doesn't know what an earlier one has
 * sent: once it has read everything, it sends how things are. A deposed leader takes nothing back.
 */
void node_look_at_targets(struct noctuad *node, const struct api_facts *facts) {
    static const enum pager_alarm alarms[] = {
        PAGER_RECORDS_ELSEWHERE, PAGER_FOREIGN_CHANGE, PAGER_NOT_READY,     PAGER_PRIMARY_ELSEWHERE,
        PAGER_CAPACITY,          PAGER_RUN_LATE,       PAGER_BACKUP_MISSING};
    bool tells = inspector_has_read_all(node->inspector);
    if (tells) {
        look_at_records(node, facts);
        look_at_readiness(node, facts);
        look_at_primaries(node, facts);
        look_at_capacity(node, facts);
        node_look_at_runs(node, facts);
    }
    for (size_t a = 0; a < ARRAY_LENGTH(alarms) && tells != node->tells_of_targets; a++) {
        if (tells) {
            pager_take_over(node->pager, alarms[a]);
        } else {
            pager_hand_over(node->pager, alarms[a]);
        }
    }
    node->tells_of_targets = tells;
}
