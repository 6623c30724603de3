/* The judges across a recovery.
 *
 * They forget the lost group's log, and take their books of overrides, runs, `cooldown` and the
 * like from the recovered state, because the manual says that whatever the copy lacks is lost. They
 * keep all that has happened outside: the leases that writers hold, the highest epochs, the fences
 * and effects at the targets, and the requests that are on their way. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "private.h"
#include "replica_private.h"

#define READING_AGE_US (15 * SIM_SECOND) /* of a reading that the leader has when it is asked */
#define KEEPS "a recovery keeps what the copy knows"

void judge_read_log(const struct sim_node *node, const struct state *copy) {
    const struct judged *judged = node->sim->judged;
    bool has_all = disk_has(&node->disk, judged->committed, judged->log[judged->committed].term);
    /* An entry may hold several commands, and the judge knows the first one's index. */
    if (has_all && judged->entry.log_index == judged->committed &&
        copy->applied_index < judged->entry.first_index) {
        sim_broken(node->sim, KEEPS, "%s has the whole log, but reads only %llu of %llu commands",
                   node->name, (unsigned long long)copy->applied_index,
                   (unsigned long long)judged->last_index);
    }
    node->sim->counts[SIM_COPY_BEHIND] += copy->applied_index < judged->last_index;
}

/* overrides.c holds the new group to this book. A run's veto ends with the run. */
void judge_copy(struct sim *sim, const struct state *copy) {
    struct judged *judged = sim->judged;
    judged->override_count = 0;
    for (uint32_t i = 0; i < copy->override_count; i++) {
        if (state_find_run(copy, copy->overrides[i].index) == NULL) {
            judged->overrides[judged->override_count++] = copy->overrides[i];
        }
    }
}

static void forget_log(struct judged *judged, const struct sim_disk *disk,
                       const struct state *state) {
    memset(judged->seen, 0, judged->seen_room * sizeof judged->seen[0]);
    memset(judged->log, 0, judged->log_room * sizeof judged->log[0]);
    memset(judged->spoken, 0, sizeof judged->spoken);
    judged_forget_entry(&judged->entry);
    while (judged->change_count > 0) {
        free(judged->changes[--judged->change_count].bytes);
    }
    judged->term_count = 0;
    judged->client_count = 0;
    judged->answered_index = 0;
    judged->committed = disk->snapshot.index;
    judged->last_index = state->applied_index;
    judged->last_time_ms = state->time_ms;
}

static void take_pace(struct judged_pace *pace, const struct service *service) {
    *pace = (struct judged_pace){.cooled_ms = service->last_move_end_ms,
                                 .count = RECENT_MOVE_MAX,
                                 .false_alarm_count = RECENT_MOVE_MAX,
                                 .was_exempt = service->was_exempt};
    memcpy(pace->fruitless_ms, service->fruitless_ms, sizeof pace->fruitless_ms);
    memcpy(pace->counted_ms, service->recent_move_ms, sizeof service->recent_move_ms);
    memcpy(pace->false_alarms_ms, service->unsuspect_ms, sizeof service->unsuspect_ms);
}

static void begin_service(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    struct judged_service *kept = &sim->judged->services[s];
    struct users_service *users = &sim->users.services[s];
    kept->open_index = 0;
    kept->opened_index = service->execution.decide_index;
    kept->has_open_request = false;
    kept->promotion.open = false;
    kept->left_open = true;
    kept->active_count = 0;
    kept->suspect_index = kept->approved_index = kept->approved_epoch = 0;
    kept->early_raise = (struct judged_early_raise){.regions = service->raised_early};
    memset(kept->voted_down_us, 0, sizeof kept->voted_down_us);
    memset(kept->stood_down, 0, sizeof kept->stood_down);
    memset(kept->failing_ms, 0, sizeof kept->failing_ms);
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        kept->stood_dead[r] = true; /* the lost group may have seen the region die */
    }
    kept->move = (struct judged_move){.users = service->active, .active = service->active};
    take_pace(&kept->pace, service);
    memset(sim->judged->slots_ms[s], 0, sizeof sim->judged->slots_ms[s]);
    users->move = (struct users_move){.index = service->execution.decide_index};
    users->turned_us = users->well_index = 0;
    sim->ledgers[s] = (struct sim_ledger){.began_wall_ms = service->outage.began_wall_ms,
                                          .active = NONE_INDEX,
                                          .clock_error_ms = sim->ledgers[s].clock_error_ms};
    sim->stores[s].adoption_index = 0;
    sim->stores[s].skip_number = state->applied_index;
}

void judge_recovered(struct sim_node *founder) {
    struct sim *sim = founder->sim;
    const struct disk_snapshot *snapshot = &founder->disk.snapshot;
    struct state *state = calloc(1, sizeof *state);
    struct error error;
    if (state == NULL ||
        snapshot_decode(snapshot->bytes, snapshot->size_bytes, state, &error) != ERROR_OK) {
        abort();
    }
    forget_log(sim->judged, &founder->disk, state);
    memset(sim->judged->runs, 0, sizeof sim->judged->runs);
    sim->judged->recovered_index = state->applied_index;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        begin_service(sim, state, s);
    }
    if (!state->halted) {
        sim_broken(sim, "a recovery halts automation", "the copy may lack a veto");
    }
    free(state);
}

/* While nobody can see DNS, the leader goes by a latch or a primary that confirms the copy. */
static bool is_confirmed_otherwise(const struct sim *sim, const struct state *state, uint32_t s,
                                   uint32_t region) {
    const struct spec_service *spec = &state->spec.services[s];
    return (spec_has_latch(spec) || spec_promotes(&spec->mongo)) &&
           sim->truth.provider_failed_us + READING_AGE_US > sim->loss.asked_us[s] &&
           text_equal(state->services[s].before.active, world_regions[region]);
}

void judge_adoption(struct sim *sim, const struct state *state, uint32_t s, uint32_t region) {
    if (sim->loss.led_us[s][region] + READING_AGE_US < sim->loss.asked_us[s] &&
        !is_confirmed_otherwise(sim, state, s, region)) {
        sim_broken(sim, "an adoption follows the users", "svc%u: DNS doesn't lead to %s", s + 1,
                   world_regions[region]);
    }
}

uint64_t judge_lost_lease_ms(const struct sim *sim, uint32_t service) {
    return sim->judged->services[service].lost_lease_ms;
}
