/* Judges whether a zone, replica set or latch that the leader has read matches the group's state
 * (see target_judge.h). */
#include "target_judge.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/adoption.h"
#include "core/mongo_steer.h"
#include "driver/latch.h"
#include "driver/mongo.h"
#include "driver/target_of.h"
#include "driver/zone_records.h"

/* Returns true if the target's fence (the marker that makes the target refuse outdated requests)
 * belongs to this group and this service, and the fence's epoch (move number) is at most the
 * service's. Any move, adoption or burn (a rewrite of only the fence) may have written the fence,
 * not just the last move.
 *
 * For a replica set (`of_set`), the fence must also be at least as new as the last forced config,
 * because otherwise the next move would be refused.
 *
 * If the fence is wrong, the function writes a description and a remedy to `finding`. */
static bool judge_fence(const struct state *state, const struct service *service, bool of_set,
                        const struct driver_reading *reading, struct inspection *finding) {
    struct fence fence;
    bool ours = reading->fence_present && fence_parse(reading->fence, state->cluster, &fence) &&
                text_equal(fence.service, service->name);
    uint64_t incarnation = service_incarnation(state, (uint32_t)(service - state->services));
    if (ours && fence.incarnation == incarnation && fence.epoch > service->epoch) {
        finding->facts.is_newer = true;
        finding->facts.remedy = TARGET_REMEDY_ADOPT;
        finding->facts.words =
            marked_format("the fence is newer than the group (epoch %" PRIu64 ", here %" PRIu64
                          "): the nodes' disks were restored from older copies",
                          fence.epoch, service->epoch);
        return false;
    }
    bool is_of_newer_group = ours && fence.incarnation > incarnation;
    if (!ours || is_of_newer_group) {
        finding->facts.words = marked_format("the fence is %.150s, not this service's",
                                             reading->fence_present ? reading->fence : "gone");
        finding->facts.remedy = TARGET_REMEDY_ADOPT;
        return false;
    }
    if (of_set && fence_is_of_old_side(&fence, service->forced_epoch)) {
        finding->facts.words = marked_format(
            "the config is older than the forced one (%.150s): the old side is up", reading->fence);
        /* An earlier move forced a config on the replica set, and the members that have answered
         * now are those that it left out (the old side). Don't advise `noctuactl adopt`, which
         * would make Noctua accept these members as the valid replica set. All writes that the
         * other members have acknowledged since the forced config would then be lost. */
        finding->facts.remedy = TARGET_REMEDY_INVESTIGATE;
        finding->facts.of_old_side = true;
        return false;
    }
    if ((state->recovery.index != 0 || service->successor != 0) &&
        fence.incarnation < incarnation && !execution_is_open(&service->execution)) {
        /* A recovery has founded this group anew, but the target still has the fence of the group
         * from before the recovery. The new group's adoption of the service ended without replacing
         * that fence, for example because the adoption was cancelled. */
        finding->facts.words =
            marked_format("the fence is still the lost group's, so that group could make changes");
        finding->facts.remedy = TARGET_REMEDY_ADOPT;
        return false;
    }
    return true;
}

/* Writes to finding->facts.words a text such as "records still point to us-east-1 (w.nocturnal.com
 * A)". If finding->facts.words already describes a problem with the fence, that description is kept
 * at the end. `records` is a bitmask of the wrong records. The text names the first of them, unless
 * all records are wrong. */
static void describe_elsewhere(const struct zone_target *target, uint32_t records,
                               struct inspection *finding) {
    assert(records != 0);
    struct marked_text fence = marked_cut(finding->facts.words, 90);
    int first = __builtin_ctz(records);
    bool all = records == UINT32_MAX >> (32 - target->record_count);
    bool more = (records & (records - 1)) != 0;
    finding->facts.words =
        marked_format("records still point to %-s%-s%-.60s%-s%-s%-s%-s" MARKED, finding->points_to,
                      all ? "" : " (", all ? "" : target->records[first].name, all ? "" : " ",
                      all ? "" : target->records[first].type,
                      all    ? ""
                      : more ? " and others)"
                             : ")",
                      marked_is_empty(&fence) ? "" : ", and ", MARKED_ARGS(fence));
}

/* After a recovery, a repair could write addresses that the lost group had retired. */
static void doubt_spec(struct inspection *finding) {
    finding->facts.remedy = TARGET_REMEDY_SPEC;
    finding->stray_to = 0;
    finding->facts.words = marked_format(
        "the records differ from the recovered spec, and may be newer than it. Find the "
        "newest spec");
}

/* Whether the spec is in doubt, and the adoption after a recovery found a fence in this zone that
 * the copy didn't know. */
static bool spec_may_be_older(const struct state *state, uint32_t s, uint32_t zone) {
    const struct service *service = &state->services[s];
    struct fence fence;
    for (uint32_t i = 0; service_doubts_spec(state, s) && i < service->execution.step_count; i++) {
        const struct step *step = &service->execution.steps[i];
        if (step->kind == STEP_ADOPT && step->zone == zone) {
            return fence_parse(step->fence_before, state->cluster, &fence) &&
                   fence.epoch > service->before.epoch;
        }
    }
    return false;
}

/* Checks that a zone's records match the spec, and that a move could change them. Writes any
 * problem to `finding`. The caller has already checked that no record points to a wrong region. */
static void judge_records(const struct zone_view *view, uint32_t active,
                          struct inspection *finding) {
    struct error error = {0};
    char diff[REASON_SIZE - 32] = "";
    enum error_code code = zone_compare(view, active, diff, sizeof diff, &error);
    if (code != ERROR_OK || diff[0] != '\0') {
        finding->facts.result = TARGET_FOREIGN;
        finding->facts.remedy = code == ERROR_OK ? TARGET_REMEDY_REPAIR : TARGET_REMEDY_EDIT;
        finding->facts.words = code == ERROR_OK
                                   ? marked_format("a repair would change: %.220s", diff)
                                   : error_marked(&error);
        if (spec_may_be_older(view->state, view->service, view->zone)) {
            doubt_spec(finding);
        }
        return;
    }
    if (!zone_can_move(view, &error)) {
        finding->facts.result = TARGET_IMMOVABLE;
        finding->facts.words = error_marked(&error);
    }
}

/* Returns the replica set's default write concern, or MONGO_CONCERN_UNNEEDED if that setting can't
 * affect Noctua.
 *
 * MongoDB may derive the default write concern from the number of arbiters, and refuses a new
 * config that would change the derived value. So the setting matters only in two cases: the set has
 * an arbiter, or a forced config left out an arbiter that may be readmitted. */
static enum mongo_concern relevant_write_concern(const struct service *service,
                                                 const struct driver_reading *reading) {
    bool counts = reading->database.has_arbiter;
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        counts = counts || mongo_driver_is_arbiter(&service->left_out[i]);
    }
    return counts ? reading->database.write_concern : MONGO_CONCERN_UNNEEDED;
}

/* Fills in the finding from a successful read of a latch, the S3 object that can redirect traffic
 * while Route 53 accepts no changes. If the object is missing, or isn't Noctua's yet, the latch
 * simply hasn't been set up. So the result is TARGET_UNREADABLE, and not TARGET_FOREIGN (a change
 * by somebody else). */
static void judge_latch(const struct state *state, uint32_t s, const struct driver_target *target,
                        const struct driver_reading *reading, struct inspection *finding) {
    struct blob desired;
    char diff[REASON_SIZE - 64];
    if (!reading->fence_present) {
        finding->facts.result = TARGET_UNREADABLE;
        finding->facts.words =
            marked_format("%-s", reading->state.size_bytes == 0 ? "there is no object yet"
                                                                : "its object isn't Noctua's");
        return;
    }
    latch_desired(&target->latch, &reading->state, &desired, diff, sizeof diff);
    if (diff[0] != '\0') {
        finding->facts.result = TARGET_FOREIGN;
        finding->facts.remedy = TARGET_REMEDY_REPAIR;
        finding->facts.words = marked_format("a repair would change: %s", diff);
        return;
    }
    finding->facts.result = judge_fence(state, &state->services[s], false, reading, finding)
                                ? TARGET_RIGHT
                                : TARGET_FOREIGN;
}

/* Checks whether another service or another tool keeps removing this service's fence (Noctua's
 * marker of the last move) from the replica set's config. If so, changes the finding to advise a
 * change of the spec. Adopting the service again wouldn't help, because the fence would be removed
 * again. */
static void blame_neighbour(const struct state *state, uint32_t s,
                            const struct driver_reading *reading, struct inspection *finding) {
    uint32_t keeper = mongo_fence_keeper(state, s, reading->fence_present ? reading->fence : "");
    if (keeper != NONE_INDEX) {
        finding->facts.remedy = TARGET_REMEDY_SPEC;
        finding->facts.words =
            marked_format(SET_IS_SHARED, state->services[keeper].name, state->services[s].name);
    } else if (!reading->fence_present && state->services[s].set_fence_restored) {
        finding->facts.remedy = TARGET_REMEDY_SPEC;
        finding->facts.words = marked_format(
            "the fence is gone again. If a person removed it, adopt the service again. If an "
            "operator or Ops Manager writes the set's config, write `steer: primary` in `mongo`");
    }
}

void target_judge_reading(const struct state *state, uint32_t s, uint32_t target_index,
                          const struct driver_target *target, const struct driver_reading *reading,
                          struct inspection *finding) {
    const struct service *service = &state->services[s];
    uint32_t records = 0;
    bool of_set = finding->facts.kind == KIND_MONGO;
    if (finding->facts.kind == KIND_LATCH) {
        judge_latch(state, s, target, reading, finding);
        return;
    }
    bool fenced = judge_fence(state, service, of_set, reading, finding);
    finding->facts.result = fenced ? TARGET_RIGHT : TARGET_FOREIGN;
    if (of_set) {
        finding->facts.write_concern = relevant_write_concern(service, reading);
        blame_neighbour(state, s, reading, finding);
        return;
    }
    if (!marked_is_empty(&reading->obstacle)) {
        finding->facts.result = TARGET_FOREIGN;
        finding->facts.remedy = TARGET_REMEDY_EDIT;
        finding->facts.words = reading->obstacle;
        return;
    }
    const struct zone_view view = {state, s, target_index, &target->zone, reading};
    zone_describe_ttl(&view, finding->ttl, sizeof finding->ttl);
    char check_id[ZONE_CHECK_ID_SIZE];
    zone_find_check(&reading->state, check_id);
    (void)TEXT_COPY(finding->check_id, check_id);
    finding->are_pairs = zone_are_pairs(&reading->state);
    finding->is_armed = zone_is_armed(&view);
    uint32_t elsewhere = zone_points_to(&view, &records);
    if (elsewhere != NONE_INDEX) {
        (void)TEXT_COPY(finding->points_to, state->spec.regions[elsewhere].name);
        if (finding->facts.is_newer) {
            /* The records point to a region that isn't the active one in the group's state. But the
             * zone's fence shows a later move than the group knows of, so the records are right and
             * the state is out of date. Don't advise a repair of the records. */
            return;
        }
        describe_elsewhere(&target->zone, records, finding);
        finding->facts.result = fenced ? TARGET_ELSEWHERE : TARGET_FOREIGN;
        finding->facts.remedy = fenced ? TARGET_REMEDY_REPAIR : TARGET_REMEDY_ADOPT;
        uint32_t only = zone_points_only_to(&view);
        finding->stray_to = fenced && only != NONE_INDEX ? (uint16_t)(1u << only) : 0;
        if (fenced && spec_may_be_older(state, s, target_index)) {
            doubt_spec(finding);
        }
        return;
    }
    if (fenced) {
        judge_records(&view, service->active, finding);
    }
}

/* Returns true if the service's last operation, such as a move, should have pointed this zone to
 * the active region, but its step for the zone didn't end as done. That happens if the step was
 * given up, was refused or has an unknown outcome, or if the move was cancelled after the new
 * region had become active. */
static bool dns_step_is_unproved(const struct state *state, uint32_t s, uint32_t zone) {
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

void target_judge_failure(const struct state *state, uint32_t s, uint32_t target_index,
                          const struct inspection *before, const struct error *error,
                          struct inspection *finding) {
    const struct execution *execution = &state->services[s].execution;
    bool is_missing = (error->code == ERROR_NOT_FOUND || error->code == ERROR_CONFLICT) &&
                      finding->facts.kind != KIND_LATCH;
    bool of_set = finding->facts.kind == KIND_MONGO;
    if (inspection_is_current(before, &state->services[s]) && before->points_to[0] != '\0') {
        *finding = *before;
        return;
    }
    finding->facts.words = error_marked(error);
    /* A missing zone means that somebody else has deleted it, so the result is TARGET_FOREIGN.
     * Other errors only mean that this node can't read the target. */
    finding->facts.result = is_missing ? TARGET_FOREIGN : TARGET_UNREADABLE;
    if (is_missing) {
        finding->facts.remedy = of_set ? TARGET_REMEDY_INVESTIGATE : TARGET_REMEDY_EDIT;
    }
    if (!of_set && target_index < state->spec.services[s].zone_count &&
        dns_step_is_unproved(state, s, target_index)) {
        bool is_known = execution->from != execution->to && execution->from != NONE_INDEX;
        (void)TEXT_COPY(finding->points_to,
                        is_known ? state->spec.regions[execution->from].name : "another region");
        finding->facts.words =
            marked_format("records may still point to %-s (" MARKED ")", finding->points_to,
                          MARKED_ARGS(marked_cut(error_marked(error), 150)));
        finding->facts.result = is_missing ? TARGET_FOREIGN : TARGET_ELSEWHERE;
        finding->facts.remedy = is_missing ? TARGET_REMEDY_EDIT : TARGET_REMEDY_REPAIR;
    }
}
