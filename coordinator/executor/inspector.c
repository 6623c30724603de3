/* Reads the zones, replica sets and latches in turn, and judges whether each is as the state says
 * it should be (see executor/inspector.h). */
#include "executor/inspector.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "codec/command_codec.h"
#include "core/mongo_steer.h"
#include "driver/latch.h"
#include "driver/mongo.h"
#include "driver/zone_records.h"
#include "target.h"

/* Route 53 allows an account ten requests a second, and moves need them more. */
#define GAP_MS 500
#define YIELD_MS 60000 /* ... but one that hangs doesn't hide the other services for ever */

struct inspector {
    struct poller poller;
    struct driver *drivers[TARGET_KIND_COUNT];
    uint64_t moving_since_ms; /* CLOCK_BOOTTIME; 0: nothing moves */
    uint32_t service,
        place; /* whose turn it is: a zone, or after them the replica set, the latch */
    struct inspection asked;
    struct driver_target target;
    struct inspection found[SERVICE_MAX * (ZONE_MAX + 2)];
    uint32_t found_count;
    uint64_t fence_epochs[SERVICE_MAX]; /* newest that a service's fences name; 0: none */
    /* A replica set with a new config is read out of turn. */
    uint64_t config_versions[SERVICE_MAX];
    bool set_is_due[SERVICE_MAX];
    bool is_out_of_turn;
    uint32_t turn_service, turn_place; /* where the round goes on afterwards */
};

static bool anything_moves(const struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (execution_is_moving(&state->services[s].execution)) {
            return true;
        }
    }
    return false;
}

static bool yields_to_moves(struct inspector *inspector, const struct state *state) {
    uint64_t now_ms = poller_now_ms(&inspector->poller);
    if (!anything_moves(state)) {
        inspector->moving_since_ms = 0;
        return false;
    }
    if (inspector->moving_since_ms == 0) {
        inspector->moving_since_ms = now_ms;
    }
    return now_ms - inspector->moving_since_ms < YIELD_MS;
}

/* Between moves only: during one, the executor reads. */
static bool is_at_rest(const struct service *service) {
    return service_is_managed(service) && !execution_is_moving(&service->execution);
}

/* Also what waits for its adoption: of that the fences alone count. */
static bool is_to_be_read(const struct service *service) {
    return is_at_rest(service) || (!service->adopted && !execution_is_moving(&service->execution));
}

static uint32_t place_count(const struct spec_service *spec) {
    return spec->zone_count + spec_writes_config(&spec->mongo) + spec_has_latch(spec);
}

static enum target_kind place_kind(const struct spec_service *spec, uint32_t place) {
    return place < spec->zone_count ? spec_zone_kind(&spec->zones[place])
           : place == spec->zone_count && spec_writes_config(&spec->mongo) ? KIND_MONGO
                                                                           : KIND_LATCH;
}

static const char *place_name(const struct spec_service *spec, uint32_t place) {
    enum target_kind kind = place_kind(spec, place);
    return place < spec->zone_count ? spec->zones[place].id
           : kind == KIND_MONGO     ? INSPECTION_SET
                                    : LATCH_NAME;
}

/* There is always one: all kept are of one spec, which has no more places. */
static struct inspection *place_for(struct inspector *inspector, const struct inspection *asked) {
    for (uint32_t i = 0; i < inspector->found_count; i++) {
        struct inspection *found = &inspector->found[i];
        if (text_equal(found->service, asked->service) && text_equal(found->zone, asked->zone)) {
            return found;
        }
    }
    assert(inspector->found_count < ARRAY_LENGTH(inspector->found));
    return &inspector->found[inspector->found_count++];
}

static void log_change(const struct inspection *before, const struct inspection *now) {
    bool same = before->result == now->result && text_equal(before->words, now->words);
    if (same || (before->result == INSPECTION_NONE && now->result == INSPECTION_RIGHT)) {
        return;
    }
    enum log_event event = now->result == INSPECTION_RIGHT        ? LOG_TARGET_RIGHT
                           : now->result == INSPECTION_UNREADABLE ? LOG_TARGET_UNREADABLE
                           : now->result == INSPECTION_IMMOVABLE  ? LOG_TARGET_IMMOVABLE
                                                                  : LOG_TARGET_FOREIGN;
    const struct log_field fields[] = {
        LOG_TEXT("service", now->service),
        LOG_TEXT("zone", now->zone),
        LOG_TEXT("why", now->words),
    };
    log_write(event, fields, ARRAY_LENGTH(fields));
}

/* Ours, of this service, of no later epoch: a move's, an adoption's or a burnt one. Of a replica
 * set none from before its last forced config: the next move would be refused. */
static bool fence_is_right(const struct state *state, const struct service *service, bool of_set,
                           const struct driver_reading *reading, struct inspection *now) {
    struct fence fence;
    bool ours = reading->fence_present && fence_parse(reading->fence, state->cluster, &fence) &&
                text_equal(fence.service, service->name);
    if (ours && fence.incarnation == state->incarnation && fence.epoch > service->epoch) {
        now->is_newer = true;
        now->remedy = "adopt";
        (void)snprintf(now->words, sizeof now->words,
                       "the fence is newer than the group (epoch %" PRIu64 ", here %" PRIu64
                       "): the nodes' disks were restored from older copies",
                       fence.epoch, service->epoch);
        return false;
    }
    if (!ours || fence.incarnation > state->incarnation) {
        (void)snprintf(now->words, sizeof now->words, "the fence is %.150s, not this service's",
                       reading->fence_present ? reading->fence : "gone");
        now->remedy = "adopt";
        return false;
    }
    if (of_set && fence_is_of_old_side(&fence, service->forced_epoch)) {
        (void)snprintf(now->words, sizeof now->words,
                       "the config is older than the forced one (%.150s): the old side is up",
                       reading->fence);
        now->remedy = "ready"; /* adopted, it wins over what was acknowledged since */
        now->of_old_side = true;
        return false;
    }
    return true;
}

/* "records still point to us-east-1 (w.nocturnal.com A)"; the names where it is not all of them. */
static void describe_elsewhere(const struct inspector *inspector, uint32_t records,
                               struct inspection *now) {
    const struct zone_target *target = &inspector->target.zone;
    char fence[REASON_SIZE];
    uint32_t first = 0;
    memcpy(fence, now->words, sizeof fence);
    while ((records >> first & 1) == 0) {
        first++;
    }
    bool all = records == UINT32_MAX >> (32 - target->record_count);
    bool more = (records & (records - 1)) != 0;
    (void)snprintf(now->words, sizeof now->words, "records still point to %s%s%.60s%s%s%s%s%.90s",
                   now->points_to, all ? "" : " (", all ? "" : target->records[first].name,
                   all ? "" : " ", all ? "" : target->records[first].type,
                   all    ? ""
                   : more ? " and others)"
                          : ")",
                   fence[0] == '\0' ? "" : ", and ", fence);
}

/* They point to no other region: are they as they should be, and could they be moved? */
static void judge_records(const struct zone_view *view, uint32_t active, struct inspection *now) {
    struct error error = {ERROR_OK, ""};
    char diff[REASON_SIZE - 32] = "";
    enum error_code code = zone_compare(view, active, diff, sizeof diff, &error);
    if (code != ERROR_OK || diff[0] != '\0') {
        now->result = INSPECTION_FOREIGN;
        now->remedy = code == ERROR_OK ? "repair" : "edit";
        (void)snprintf(now->words, sizeof now->words, "%s%.220s",
                       code == ERROR_OK ? "is and should be: " : "",
                       code == ERROR_OK ? diff : error.message);
        return;
    }
    if (!zone_can_move(view, &error)) {
        now->result = INSPECTION_IMMOVABLE;
        (void)snprintf(now->words, sizeof now->words, "%s", error.message);
    }
}

/* The default write concern matters only if the set has an arbiter, or if a readmission may bring
 * one back. */
static enum mongo_concern judge_concern(const struct service *service,
                                        const struct driver_reading *reading) {
    bool counts = reading->database.has_arbiter;
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        counts = counts || mongo_driver_is_arbiter(&service->left_out[i]);
    }
    return counts ? reading->database.write_concern : MONGO_CONCERN_UNNEEDED;
}

/* Without an object, or with one that isn't ours yet, nobody has changed anything. */
static void judge_latch(const struct inspector *inspector, uint32_t s,
                        const struct driver_reading *reading, struct inspection *now) {
    const struct state *state = poller_state(&inspector->poller);
    struct driver_blob desired;
    char diff[REASON_SIZE - 64];
    if (!reading->fence_present) {
        now->result = INSPECTION_UNREADABLE;
        (void)snprintf(now->words, sizeof now->words, "%s",
                       reading->state.size_bytes == 0 ? "there is no object yet"
                                                      : "its object isn't Noctua's");
        return;
    }
    latch_desired(&inspector->target.latch, &reading->state, &desired, diff, sizeof diff);
    if (diff[0] != '\0') {
        now->result = INSPECTION_FOREIGN;
        now->remedy = "repair";
        (void)snprintf(now->words, sizeof now->words, "is and should be: %s", diff);
        return;
    }
    now->result = fence_is_right(state, &state->services[s], false, reading, now)
                      ? INSPECTION_RIGHT
                      : INSPECTION_FOREIGN;
}

/* Another adoption is no cure where a neighbour would take the fence away again. */
static void blame_neighbour(const struct state *state, uint32_t s,
                            const struct driver_reading *reading, struct inspection *now) {
    uint32_t keeper = mongo_fence_keeper(state, s, reading->fence_present ? reading->fence : "");
    if (keeper != NONE_INDEX) {
        now->remedy = "spec";
        (void)snprintf(now->words, sizeof now->words, SET_IS_SHARED, state->services[keeper].name,
                       state->services[s].name);
    } else if (!reading->fence_present && state->services[s].set_fence_restored) {
        now->remedy = "spec";
        (void)TEXT_COPY(
            now->words,
            "the fence is gone again. If a person removed it, adopt the service again. If an "
            "operator or Ops Manager writes the set's config, write `steer: primary` in `mongo`");
    }
}

/* Of a replica set the fence alone: where its primary is, is told elsewhere. */
static void judge(const struct inspector *inspector, uint32_t s, uint32_t place,
                  const struct driver_reading *reading, struct inspection *now) {
    const struct state *state = poller_state(&inspector->poller);
    const struct service *service = &state->services[s];
    uint32_t records = 0;
    enum target_kind kind = place_kind(&state->spec.services[s], place);
    bool of_set = kind == KIND_MONGO;
    if (kind == KIND_LATCH) {
        judge_latch(inspector, s, reading, now);
        return;
    }
    bool fenced = fence_is_right(state, service, of_set, reading, now);
    now->result = fenced ? INSPECTION_RIGHT : INSPECTION_FOREIGN;
    if (of_set) {
        now->write_concern = judge_concern(service, reading);
        blame_neighbour(state, s, reading, now);
        return;
    }
    if (reading->obstacle[0] != '\0') {
        now->result = INSPECTION_FOREIGN;
        now->remedy = "edit";
        (void)snprintf(now->words, sizeof now->words, "%s", reading->obstacle);
        return;
    }
    const struct zone_view view = {state, s, place, &inspector->target.zone, reading};
    zone_describe_ttl(&view, now->ttl, sizeof now->ttl);
    zone_describe_sets(&view, now->sets, sizeof now->sets);
    char check_id[ZONE_CHECK_ID_SIZE];
    zone_find_check(&reading->state, check_id);
    (void)TEXT_COPY(now->check_id, check_id);
    now->are_pairs = zone_are_pairs(&reading->state);
    now->is_armed = zone_is_armed(&view);
    uint32_t elsewhere = zone_points_to(&view, &records);
    if (elsewhere != NONE_INDEX) {
        (void)TEXT_COPY(now->points_to, state->spec.regions[elsewhere].name);
        if (now->is_newer) {
            return; /* they are right, and the group is not */
        }
        describe_elsewhere(inspector, records, now);
        now->result = fenced ? INSPECTION_ELSEWHERE : INSPECTION_FOREIGN;
        now->remedy = fenced ? "repair" : "adopt";
        uint32_t only = zone_points_only_to(&view);
        now->stray_to = fenced && only != NONE_INDEX ? (uint16_t)(1u << only) : 0;
        return;
    }
    if (fenced) {
        judge_records(&view, service->active, now);
    }
}

/* Whether the last execution was to write this zone for the active region, and nothing has proved
 * that it did: a released, refused or unknown step, or a cancel behind the switch. */
static bool is_owed(const struct state *state, uint32_t s, uint32_t zone) {
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    for (uint32_t i = 0; i < execution->step_count && execution->to == service->active; i++) {
        const struct step *step = &execution->steps[i];
        if (step_kinds[step->kind].stage == STAGE_TRAFFIC && step->zone == zone) {
            return step->phase != STEP_DONE;
        }
    }
    return false;
}

/* The target can't be read now. Keep an earlier finding that its records point elsewhere. If the
 * last move never proved its DNS step, assume that they do. */
static void judge_unread(const struct inspector *inspector, uint32_t s, uint32_t place,
                         const struct error *error, struct inspection *now) {
    const struct state *state = poller_state(&inspector->poller);
    const struct execution *execution = &state->services[s].execution;
    const struct inspection *before = inspector_find(inspector, now->service, now->zone);
    bool is_missing = (error->code == ERROR_NOT_FOUND || error->code == ERROR_CONFLICT) &&
                      !text_equal(now->zone, LATCH_NAME);
    bool of_set = text_equal(now->zone, INSPECTION_SET);
    if (before != NULL && inspection_is_current(before, &state->services[s]) &&
        before->points_to[0] != '\0') {
        *now = *before;
        return;
    }
    (void)snprintf(now->words, sizeof now->words, "%.250s", error->message);
    /* A zone that is gone is somebody's doing; everything else is the way there. */
    now->result = is_missing ? INSPECTION_FOREIGN : INSPECTION_UNREADABLE;
    now->remedy = of_set ? "ready" : "edit";
    if (!of_set && place < state->spec.services[s].zone_count && is_owed(state, s, place)) {
        bool is_known = execution->from != execution->to && execution->from != NONE_INDEX;
        (void)TEXT_COPY(now->points_to,
                        is_known ? state->spec.regions[execution->from].name : "another region");
        (void)snprintf(now->words, sizeof now->words, "records may still point to %s (%.150s)",
                       now->points_to, error->message);
        now->result = is_missing ? INSPECTION_FOREIGN : INSPECTION_ELSEWHERE;
        now->remedy = is_missing ? "edit" : "repair";
    }
}

static void note_epoch(struct inspector *inspector, const char *service,
                       const struct driver_reading *reading) {
    const struct state *state = poller_state(&inspector->poller);
    uint64_t *newest = &inspector->fence_epochs[inspector->service];
    struct fence fence;
    if (reading->fence_present && fence_parse(reading->fence, state->cluster, &fence) &&
        text_equal(fence.service, service) && fence.incarnation == state->incarnation &&
        fence.epoch > *newest) {
        *newest = fence.epoch;
    }
}

static void read_due_set(struct inspector *inspector);

static void go_on(struct inspector *inspector) {
    if (!inspector->is_out_of_turn) {
        inspector->place++;
        poller_continue_in(&inspector->poller, GAP_MS);
        read_due_set(inspector);
        return;
    }
    inspector->is_out_of_turn = false;
    inspector->service = inspector->turn_service;
    inspector->place = inspector->turn_place;
    if (!uv_is_active((uv_handle_t *)&inspector->poller.timer)) {
        poller_continue_in(&inspector->poller, GAP_MS);
    }
}

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    struct inspector *inspector = context;
    struct inspection *now = &inspector->asked;
    if (!poller_end_request(&inspector->poller)) {
        return;
    }
    const struct state *state = poller_state(&inspector->poller);
    uint32_t s = state_find_service(state, now->service);
    bool counts =
        poller_answer_counts(&inspector->poller) && s != NONE_INDEX && s == inspector->service &&
        inspector->place < place_count(&state->spec.services[s]) &&
        text_equal(place_name(&state->spec.services[s], inspector->place), now->zone) &&
        is_to_be_read(&state->services[s]) && inspection_is_current(now, &state->services[s]);
    if (counts && error == NULL) {
        note_epoch(inspector, now->service, reading);
    }
    if (counts && inspector->is_out_of_turn && error != NULL && error->code == ERROR_UNAVAILABLE) {
        inspector->set_is_due[s] = true; /* the new config may still be on its way to a majority */
    } else if (counts && is_at_rest(&state->services[s])) {
        if (error != NULL) {
            judge_unread(inspector, s, inspector->place, error, now);
        } else {
            judge(inspector, s, inspector->place, reading, now);
        }
        (void)text_clean(now->words);
        now->read_ms = poller_now_ms(&inspector->poller);
        struct inspection *place = place_for(inspector, now);
        log_change(place, now);
        *place = *now;
    }
    go_on(inspector);
}

static void read_target(struct inspector *inspector, const struct state *state) {
    const struct service *service = &state->services[inspector->service];
    const struct spec_service *spec = &state->spec.services[inspector->service];
    enum target_kind kind = place_kind(spec, inspector->place);
    struct inspection *asked = &inspector->asked;
    memset(asked, 0, sizeof *asked);
    memcpy(asked->service, service->name, sizeof asked->service);
    (void)TEXT_COPY(asked->zone, place_name(spec, inspector->place));
    asked->epoch = service->epoch;
    asked->is_early = inspection_is_early(service);
    if (kind == KIND_MONGO) {
        inspector->set_is_due[inspector->service] = false;
        target_of_set(state, inspector->service, service->active, &inspector->target);
    } else if (kind == KIND_LATCH) {
        target_of_latch(state, inspector->service, service->active, &inspector->target);
    } else {
        target_of_zone(state, inspector->service, inspector->place, &inspector->target);
    }
    poller_begin_request(&inspector->poller);
    driver_read(inspector->drivers[kind], &inspector->target, "", on_read, inspector);
}

/* Also while other services move: this read takes nothing of Route 53's budget. */
static void read_due_set(struct inspector *inspector) {
    const struct state *state = poller_state(&inspector->poller);
    if (!inspector->poller.leads || inspector->poller.is_busy ||
        !poller_has_current_spec(&inspector->poller)) {
        return;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (inspector->set_is_due[s] && is_at_rest(&state->services[s])) {
            inspector->is_out_of_turn = true;
            inspector->turn_service = inspector->service;
            inspector->turn_place = inspector->place;
            inspector->service = s;
            inspector->place = state->spec.services[s].zone_count;
            read_target(inspector, state);
            return;
        }
    }
}

static void forget_findings(struct poller *poller) {
    struct inspector *inspector = (struct inspector *)poller;
    memset(inspector->config_versions, 0, sizeof inspector->config_versions);
    memset(inspector->set_is_due, 0, sizeof inspector->set_is_due);
    inspector->turn_service = 0;
    inspector->turn_place = 0;
    memset(inspector->found, 0, sizeof inspector->found);
    inspector->found_count = 0;
    memset(inspector->fence_epochs, 0, sizeof inspector->fence_epochs);
    inspector->service = 0;
    inspector->place = 0;
}

static void read_next_target(struct poller *poller) {
    struct inspector *inspector = (struct inspector *)poller;
    const struct state *state = poller_state(poller);
    if (yields_to_moves(inspector, state)) {
        poller_continue_in(&inspector->poller, GAP_MS);
        return;
    }
    poller_follow_spec(poller);
    for (; inspector->service < state->spec.service_count; inspector->service++) {
        if (is_to_be_read(&state->services[inspector->service]) &&
            inspector->place < place_count(&state->spec.services[inspector->service])) {
            read_target(inspector, state);
            return;
        }
        inspector->place = 0;
    }
    inspector->service = 0;
    inspector->place = 0;
    poller_continue_in(&inspector->poller, inspector->poller.options.every_ms);
}

/* Shortens the pause between two rounds if a target has no current finding. */
static void hurry_if_unread(struct poller *poller) {
    struct inspector *inspector = (struct inspector *)poller;
    const struct state *state = poller_state(&inspector->poller);
    if (poller->is_busy || anything_moves(state)) {
        return; /* the round under way comes to it, or the next one */
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        const struct spec_service *spec = &state->spec.services[s];
        for (uint32_t p = 0; is_at_rest(service) && p < place_count(spec); p++) {
            const struct inspection *found =
                inspector_find(inspector, service->name, place_name(spec, p));
            if (found == NULL || !inspection_is_current(found, service)) {
                if (uv_timer_get_due_in(&inspector->poller.timer) > GAP_MS) {
                    poller_continue_in(&inspector->poller, GAP_MS);
                }
                return;
            }
        }
    }
}

void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version) {
    if (!inspector->poller.leads ||
        !spec_writes_config(&poller_state(&inspector->poller)->spec.services[service].mongo)) {
        return;
    }
    if (inspector->config_versions[service] != version) {
        inspector->config_versions[service] = version;
        inspector->set_is_due[service] = true;
    }
    read_due_set(inspector);
}

const struct inspection *inspector_find(const struct inspector *inspector, const char *service,
                                        const char *zone) {
    for (uint32_t i = 0; i < inspector->found_count; i++) {
        const struct inspection *found = &inspector->found[i];
        if (text_equal(found->service, service) && text_equal(found->zone, zone)) {
            return found;
        }
    }
    return NULL;
}

void inspector_fence_epochs(const struct inspector *inspector, uint64_t ret[SERVICE_MAX]) {
    bool current = poller_has_current_spec(&inspector->poller);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        ret[s] = current ? inspector->fence_epochs[s] : 0;
    }
}

_Static_assert(REGION_MAX <= 16, "stray_to has a bit for each region");

void inspector_stray_zones(const struct inspector *inspector,
                           uint8_t ret[SERVICE_MAX][REGION_MAX]) {
    const struct state *state = poller_state(&inspector->poller);
    for (uint32_t i = 0;
         inspector->poller.spec_index == state->spec_index && i < inspector->found_count; i++) {
        const struct inspection *found = &inspector->found[i];
        uint32_t s = found->stray_to == 0 ? NONE_INDEX : state_find_service(state, found->service);
        if (s == NONE_INDEX || !inspection_is_current(found, &state->services[s])) {
            continue;
        }
        const struct spec_service *spec = &state->spec.services[s];
        for (uint32_t z = 0; z < spec->zone_count; z++) {
            ret[s][__builtin_ctz(found->stray_to)] |=
                (uint8_t)(text_equal(spec->zones[z].id, found->zone) << z);
        }
    }
}

struct inspector *inspector_create(const struct poller_options *options,
                                   struct driver *const drivers[TARGET_KIND_COUNT]) {
    static const struct poller_ops ops = {
        .poll = read_next_target, .reset = forget_findings, .on_applied = hurry_if_unread};
    struct inspector *inspector = poller_create(sizeof *inspector, &ops, options);
    memcpy(inspector->drivers, drivers, sizeof inspector->drivers);
    return inspector;
}
