/* Reads the zones, replica sets and latches in turn, and writes a finding for each (see
 * watch/inspector.h). */
#include "watch/inspector.h"

#include <assert.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "core/adoption.h"
#include "driver/target_of.h"
#include "driver/zone_records.h"
#include "row.h"
#include "target_judge.h"

/* The pause between two reads. Route 53 allows an account ten requests a second, and moves need
 * them more than the inspector does. */
#define GAP_MS 500
/* The inspector pauses during moves, but only this long, so that a stuck move doesn't hide the
 * problems of other services. */
#define YIELD_MS 60000
/* The longest pause between two rounds while an outage waits for records that a person may be
 * correcting by hand. It doesn't apply while a move needs Route 53's requests. */
#define OUTAGE_PAUSE_MS 5000

struct inspector {
    struct poller poller;
    struct name_watch *names; /* may be NULL */
    /* The CLOCK_BOOTTIME at which the inspector first saw that some service is moving; 0 if none is
     * moving. */
    uint64_t moving_since_ms;
    /* When the round began. It is 0 if the next round must follow at once, because this one has
     * found a successor, who is probably adopting further services. */
    uint64_t round_ms;
    /* The target that is being read: the index of its service, and its index among that service's
     * fenced targets (driver/target_of.h). */
    uint32_t service, target_index;
    struct inspection pending; /* the finding for the read under way */
    struct driver_target target;
    uint64_t fence_epochs[SERVICE_MAX]; /* the newest epoch in each service's fences, or 0 */
    struct newest_fence newest_fences[SERVICE_MAX];
    /* The inspector normally reads all targets in a fixed order. But when the version of a replica
     * set's config changes, it reads that set at once ("out of turn"). `config_versions` has the
     * last version seen for each service. `set_is_due` marks the sets that await such a read, and
     * `is_out_of_turn` is true during one. */
    uint64_t config_versions[SERVICE_MAX];
    bool set_is_due[SERVICE_MAX];
    bool is_out_of_turn;
    /* While a replica set is read out of turn (ahead of the regular order), these two save
     * `service` and `target_index`. The regular round continues from there afterwards. */
    uint32_t turn_service, turn_target_index;
    /* For each service, whether its latch's bucket failed to answer in the current round. */
    bool latch_was_silent[SERVICE_MAX];
};

static bool yields_to_moves(struct inspector *inspector, const struct state *state) {
    uint64_t now_ms = poller_now_ms(&inspector->poller);
    if (!any_service_moves(state)) {
        inspector->moving_since_ms = 0;
        return false;
    }
    if (inspector->moving_since_ms == 0) {
        inspector->moving_since_ms = now_ms;
    }
    return now_ms - inspector->moving_since_ms < YIELD_MS;
}

/* Returns true if Noctua manages the service and isn't moving it. The inspector judges a service's
 * targets only then. During a move, the executor reads them. */
static bool is_at_rest(const struct service *service) {
    return service_is_managed(service) && !execution_is_moving(&service->execution);
}

/* Returns whether the inspector should read the service's targets now. It reads them if Noctua
 * manages the service and isn't moving it. It also reads the targets of a service that isn't
 * adopted yet, but only to learn the epochs in their fences. */
static bool is_to_be_read(const struct service *service) {
    return is_at_rest(service) || (!service->adopted && !execution_is_moving(&service->execution));
}

static const char *target_name_at(const struct spec_service *spec, uint32_t target_index) {
    enum target_kind kind = fenced_target_kind(spec, target_index);
    return target_index < spec->zone_count ? spec->zones[target_index].id
           : kind == KIND_MONGO            ? "replica set"
                                           : LATCH_NAME;
}

static struct inspection *finding_at(const struct inspector *inspector, uint32_t s,
                                     uint32_t target_index) {
    const struct spec_service *spec = &poller_state(&inspector->poller)->spec.services[s];
    struct service_row *row = poller_row(&inspector->poller, s);
    if (target_index < spec->zone_count) {
        return &row->zones[target_index].target;
    }
    return fenced_target_kind(spec, target_index) == KIND_MONGO ? &row->set : &row->latch_object;
}

static void log_changed_finding(const struct inspector *inspector,
                                const struct inspection *before) {
    const struct inspection *finding = &inspector->pending;
    const struct spec_service *spec =
        &poller_state(&inspector->poller)->spec.services[inspector->service];
    bool same = before->facts.result == finding->facts.result &&
                text_equal(before->facts.words.whole, finding->facts.words.whole);
    if (same ||
        (before->facts.result == TARGET_NOT_READ && finding->facts.result == TARGET_RIGHT)) {
        return;
    }
    enum log_event event = finding->facts.result == TARGET_RIGHT        ? LOG_TARGET_RIGHT
                           : finding->facts.result == TARGET_UNREADABLE ? LOG_TARGET_UNREADABLE
                           : finding->facts.result == TARGET_IMMOVABLE  ? LOG_TARGET_IMMOVABLE
                                                                        : LOG_TARGET_FOREIGN;
    const struct log_field fields[] = {
        LOG_TEXT("service", spec->name),
        LOG_TEXT("zone", target_name_at(spec, inspector->target_index)),
        LOG_TEXT("why", finding->facts.words.whole),
    };
    log_write(event, fields, ARRAY_LENGTH(fields));
}

static void note_fence(struct inspector *inspector, const char *service,
                       const struct driver_reading *reading) {
    const struct state *state = poller_state(&inspector->poller);
    uint64_t *newest = &inspector->fence_epochs[inspector->service];
    struct fence fence;
    if (!reading->fence_present || !fence_parse(reading->fence, state->cluster, &fence) ||
        !text_equal(fence.service, service)) {
        return;
    }
    if (fence.incarnation == service_incarnation(state, inspector->service) &&
        fence.epoch > *newest && is_to_be_read(&state->services[inspector->service])) {
        *newest = fence.epoch;
    }
    struct newest_fence *known = &inspector->newest_fences[inspector->service];
    if (fence.incarnation > known->incarnation) {
        *known = (struct newest_fence){fence.incarnation, fence.epoch};
    }
    if (incarnation_supersedes(state, inspector->service, fence.incarnation)) {
        inspector->round_ms = 0;
    }
}

static void read_due_set(struct inspector *inspector);

static void advance_to_next_target(struct inspector *inspector) {
    if (!inspector->is_out_of_turn) {
        inspector->target_index += !inspector->poller.is_stale; /* else the round begins anew */
        poller_continue_in(&inspector->poller, GAP_MS);
        read_due_set(inspector);
        return;
    }
    inspector->is_out_of_turn = false;
    inspector->service = inspector->turn_service;
    inspector->target_index = inspector->turn_target_index;
    if (!uv_is_active((uv_handle_t *)&inspector->poller.timer)) {
        /* The round's turn came during this read. Take it before the next read out of turn. */
        poller_continue_in(&inspector->poller, 0);
    }
}

static void on_target_read(void *context, const struct error *error,
                           const struct driver_reading *reading) {
    struct inspector *inspector = context;
    struct inspection *finding = &inspector->pending;
    if (!poller_end_request(&inspector->poller)) {
        return;
    }
    const struct state *state = poller_state(&inspector->poller);
    uint32_t s = inspector->service;
    bool is_of_target = poller_answer_counts(&inspector->poller);
    bool counts = is_of_target && is_to_be_read(&state->services[s]) &&
                  inspection_is_current(finding, &state->services[s]);
    if (is_of_target && error == NULL) {
        note_fence(inspector, state->services[s].name, reading);
        /* A successor's fence has its own alarm, and is no foreign change. */
        counts =
            counts && !incarnation_supersedes(state, s, inspector->newest_fences[s].incarnation);
    }
    if (counts && error == NULL) {
        if (inspector->names != NULL && inspector->target.family == FAMILY_ZONE) {
            name_watch_take(inspector->names,
                            &(struct zone_view){state, s, inspector->target_index,
                                                &inspector->target.zone, reading});
        }
    } else if (counts && finding->facts.kind == KIND_LATCH) {
        inspector->latch_was_silent[s] = error->code == ERROR_TIMEOUT;
    }
    if (counts && inspector->is_out_of_turn && error != NULL && error->code == ERROR_UNAVAILABLE) {
        /* Read the replica set again soon: its new config may not have reached a majority of the
         * members yet. */
        inspector->set_is_due[s] = true;
    } else if (counts && is_at_rest(&state->services[s])) {
        struct inspection *kept = finding_at(inspector, s, inspector->target_index);
        if (error != NULL) {
            target_judge_failure(state, s, inspector->target_index, kept, error, finding);
        } else {
            target_judge_reading(state, s, inspector->target_index, &inspector->target, reading,
                                 finding);
        }
        finding->facts.read_ms = poller_now_ms(&inspector->poller);
        finding->spec_index = state->spec_index;
        log_changed_finding(inspector, kept);
        *kept = *finding;
    }
    advance_to_next_target(inspector);
}

/* Returns true, and fills *ret_error, if the current service's latch is in an S3 bucket that has
 * already timed out for another service in this round. The caller then skips the read. The
 * inspector reads one target at a time, so waiting for that timeout once for each service would
 * delay all other reads. It would then notice edited DNS records many minutes late. */
static bool bucket_is_silent(const struct inspector *inspector, const struct spec *spec,
                             struct error *ret_error) {
    const struct spec_zone *bucket = &spec->services[inspector->service].latch.bucket;
    for (uint32_t s = 0; s < inspector->service; s++) {
        const struct spec_zone *earlier = &spec->services[s].latch.bucket;
        /* Require the same IAM role as well as the same bucket. The earlier timeout may have come
         * from assuming that role, and then says nothing about reads with another role. */
        if (inspector->latch_was_silent[s] && text_equal(earlier->id, bucket->id) &&
            text_equal(earlier->role, bucket->role)) {
            error_fill(ret_error, ERROR_TIMEOUT, "the bucket %s didn't answer for %s", bucket->id,
                       spec->services[s].name);
            return true;
        }
    }
    return false;
}

static void read_target(struct inspector *inspector, const struct state *state) {
    const struct service *service = &state->services[inspector->service];
    const struct spec_service *spec = &state->spec.services[inspector->service];
    enum target_kind kind =
        fenced_target_at(state, inspector->service, inspector->target_index, &inspector->target);
    assert(inspector->target_index < fenced_target_count(spec));
    struct inspection *pending = &inspector->pending;
    memset(pending, 0, sizeof *pending);
    pending->facts.kind = kind;
    pending->epoch = service->epoch;
    pending->is_early = inspection_is_early(service);
    if (kind == KIND_MONGO) {
        inspector->set_is_due[inspector->service] = false;
    } else if (kind != KIND_LATCH) {
        inspector->target.zone.is_background = any_service_moves(state);
        if (inspector->names != NULL) {
            name_watch_ask_for_listing(inspector->names, inspector->service,
                                       inspector->target_index, &inspector->target.zone);
        }
    }
    poller_begin_request(&inspector->poller);
    struct error silence;
    if (kind == KIND_LATCH && bucket_is_silent(inspector, &state->spec, &silence)) {
        on_target_read(inspector, &silence, NULL);
        return;
    }
    driver_read(inspector->poller.options.drivers[kind], &inspector->target, "", on_target_read,
                inspector);
}

/* If a replica set's config has changed, reads that set now, ahead of the regular round over all
 * targets. This also happens while other services move, because the read doesn't count against
 * Route 53's rate limit. */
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
            inspector->turn_target_index = inspector->target_index;
            inspector->service = s;
            inspector->target_index = state->spec.services[s].zone_count;
            read_target(inspector, state);
            return;
        }
    }
}

static void forget_targets(struct service_row *row) {
    if (row == NULL) {
        return;
    }
    row->set = row->latch_object = (struct inspection){0};
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        row->zones[z].target = (struct inspection){0};
    }
}

static void forget_findings(struct poller *poller) {
    struct inspector *inspector = (struct inspector *)poller;
    memset(inspector->config_versions, 0, sizeof inspector->config_versions);
    memset(inspector->set_is_due, 0, sizeof inspector->set_is_due);
    inspector->turn_service = 0;
    inspector->turn_target_index = 0;
    memset(inspector->latch_was_silent, 0, sizeof inspector->latch_was_silent);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        forget_targets(poller->options.readings->rows[s]);
    }
    memset(inspector->fence_epochs, 0, sizeof inspector->fence_epochs);
    memset(inspector->newest_fences, 0, sizeof inspector->newest_fences);
    inspector->service = 0;
    inspector->target_index = 0;
}

static bool is_unread(const struct inspector *inspector, uint32_t s, uint32_t target_index) {
    const struct service *service = &poller_state(&inspector->poller)->services[s];
    const struct inspection *found = finding_at(inspector, s, target_index);
    return is_at_rest(service) &&
           (found->facts.result == TARGET_NOT_READ || !inspection_is_current(found, service));
}

/* Returns whether some target has no up-to-date finding. That can be so at the end of a round too,
 * because a whole move may take less time than one round. */
static bool has_unread_target(const struct inspector *inspector) {
    const struct spec *spec = &poller_state(&inspector->poller)->spec;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t t = 0; t < fenced_target_count(&spec->services[s]); t++) {
            if (is_unread(inspector, s, t)) {
                return true;
            }
        }
    }
    return false;
}

static uint64_t pause_between_rounds_ms(const struct poller *poller) {
    const struct state *state = poller_state(poller);
    const struct inspector *inspector = (const struct inspector *)poller;
    uint64_t due_ms = inspector->round_ms == 0 ? 0 : inspector->round_ms + poller->options.every_ms;
    uint64_t now_ms = poller_now_ms(poller);
    uint64_t pause_ms = due_ms > now_ms ? due_ms - now_ms : 0;
    if (any_service_moves(state)) {
        return pause_ms;
    }
    if (has_unread_target(inspector)) {
        return GAP_MS;
    }
    for (uint32_t s = 0; s < state->spec.service_count && pause_ms > OUTAGE_PAUSE_MS; s++) {
        pause_ms = outage_awaits_users(&state->services[s].outage) ? OUTAGE_PAUSE_MS : pause_ms;
    }
    return pause_ms;
}

static void read_next_target(struct poller *poller) {
    struct inspector *inspector = (struct inspector *)poller;
    const struct state *state = poller_state(poller);
    if (yields_to_moves(inspector, state)) {
        poller_continue_in(&inspector->poller, GAP_MS);
        return;
    }
    poller_follow_spec(poller);
    if (inspector->service == 0 && inspector->target_index == 0) {
        inspector->round_ms = poller_now_ms(poller);
    }
    for (; inspector->service < state->spec.service_count; inspector->service++) {
        const struct spec_service *spec = &state->spec.services[inspector->service];
        if (is_to_be_read(&state->services[inspector->service]) &&
            inspector->target_index < fenced_target_count(spec)) {
            read_target(inspector, state);
            return;
        }
        inspector->target_index = 0;
    }
    inspector->service = 0;
    inspector->target_index = 0;
    memset(inspector->latch_was_silent, 0, sizeof inspector->latch_was_silent);
    poller_continue_in(&inspector->poller, pause_between_rounds_ms(poller));
}

/* Called after each applied log entry. If some target has no up-to-date finding, shortens the pause
 * before the inspector's next round over the targets. */
static void hurry_if_unread(struct poller *poller) {
    struct inspector *inspector = (struct inspector *)poller;
    const struct state *state = poller_state(&inspector->poller);
    if (poller->is_busy || any_service_moves(state)) {
        /* There is no pause to shorten: a read is under way, or a service is moving. The current
         * round or the next one will read any target that lacks a finding. */
        return;
    }
    if (uv_timer_get_due_in(&poller->timer) > GAP_MS && has_unread_target(inspector)) {
        poller_continue_in(poller, GAP_MS);
    }
}

void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version) {
    assert(service < SERVICE_MAX);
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

void inspector_add_fences(const struct inspector *inspector, struct policy_input *input) {
    bool current = poller_has_current_spec(&inspector->poller);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        input->fence_epochs[s] = current ? inspector->fence_epochs[s] : 0;
        input->newest_fences[s] = current ? inspector->newest_fences[s] : (struct newest_fence){0};
    }
}

struct inspector *inspector_create(const struct poller_options *options, struct name_watch *names) {
    static const struct poller_ops ops = {
        .poll = read_next_target, .reset = forget_findings, .on_applied = hurry_if_unread};
    struct inspector *inspector = poller_create(sizeof *inspector, &ops, options);
    inspector->names = names;
    return inspector;
}
