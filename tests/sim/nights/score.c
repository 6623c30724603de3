#include "score_private.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/pending.h"
#include "judge/name_servers.h"
#include "set/set.h"

#define UPSET_US (30 * SIM_SECOND) /* an election, or a takeover by priority */
#define LEADS_US (5 * SIM_SECOND)  /* the set is watched more often than that */
#define PROMOTION_S 12
#define SWITCH_S 3           /* with the records */
#define DEFAULT_ERRORS_S 120 /* the window of the page `errors` */
#define MOVES_TO_REST 4
/* Each night weighs the same, and its steady end is continued to this length. */
#define NIGHT_LENGTH SAMPLES(900)

/* These alarms ask nobody to do anything for the users. */
#define NO_CALLS                                                                                   \
    (ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_MOVING) | ALARM_BIT(ALARM_MOVE_TURNED) |           \
     ALARM_BIT(ALARM_NOT_READY) | ALARM_BIT(ALARM_MOVE_SOON))

static const char *const fault_words[] = {
#define X(name, word) word,
    SCORE_FAULT_TABLE(X)
#undef X
};

static const char *const limit_words[] = {
#define X(name, word) word,
    SCORE_LIMIT_TABLE(X)
#undef X
};

/* A process lives through one night at a time. */
static struct score score;

void score_begin(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    const struct spec_service *spec = &state->spec.services[0];
    memset(&score, 0, offsetof(struct score, samples));
    score.sim = sim;
    sim->night.is_scored = true;
    score.begin_us = sim->now_us + SCORE_SAMPLE_US;
    score.confirm = SAMPLES(sim->confirm_ms / 1000);
    score.notice = (uint32_t)(truth_notice_us(sim, state, 0) / SCORE_SAMPLE_US) + 1;
    score.cut_over = SAMPLES(sim->lease_ms / 1000 + (sim->set != NULL ? PROMOTION_S : 0) +
                             night_runbook_s(sim) + SWITCH_S);
    uint64_t waits_s = (sim->errors_percent != 0 ? NIGHT_ERRORS_WINDOW_S : 0) +
                       (sim->clusters != NULL ? spec->capacity[0].ready_within_ms / 1000 : 0) +
                       night_runbook_timeout_s(sim);
    score.patience = score.notice + 4 * score.confirm + SAMPLES(waits_s) + score.cut_over;
}

/* --- samples --- */

/* The members of any two regions are a majority. */
static bool has_majority(const struct sim *sim) {
    return sim->set == NULL || judge_is_up(sim, 0) + judge_is_up(sim, 1) + judge_is_up(sim, 2) >= 2;
}

/* A move needs a majority write, unless it only gives up, and has not tried to take the primary
 * from the users.
 */
static bool can_have_primary(struct sim *sim, uint32_t r) {
    if (sim->set == NULL) {
        return true;
    }
    if (sim->set_steer == MONGO_STEER_NONE) { /* any primary will do */
        return set_can_write_in(sim->set, set_primary_region(sim->set),
                                sim->set_max_lag_ms * SIM_MS);
    }
    bool has_it = set_primary_region(sim->set) == r;
    bool has_kept_it = has_it && !world_newest_state(sim)->services[0].promoted_away &&
                       sim->night.users == 1u << r &&
                       set_has_written_since(sim->set, r, sim->now_us - LEADS_US);
    return has_kept_it || ((has_it || !sim->night.regions[r].lags) &&
                           set_can_write_in(sim->set, r, sim->set_max_lag_ms * SIM_MS));
}

static bool is_reachable(struct sim *sim, uint32_t r) {
    bool by_latch = r <= LATCH_REGION && judge_is_up(sim, LATCH_REGION);
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        by_latch = by_latch && target_pair_is_armed(sim->target, z, world_services[0]);
    }
    return sim->now_us >= sim->target_dead_until_us || by_latch || sim->night.users == 1u << r;
}

static bool was_down_lately(uint32_t r) {
    for (uint32_t t = score_before(score.count, score.notice + score.confirm); t < score.count;
         t++) {
        if (score.samples[t].regions[r].health == 0) {
            return true;
        }
    }
    return false;
}

/* A lease alone hides nothing: Noctua can give it back while nothing is promoted elsewhere. */
static bool is_hidden(const struct sim *sim, uint32_t r, enum truth_lack lack) {
    const struct sim_night *night = &sim->night;
    bool is_promoted_away =
        night->run_to != r || (sim->set != NULL && sim->set_steer != MONGO_STEER_NONE &&
                               set_primary_region(sim->set) != r);
    return night->regions[r].is_stopped ||
           (night->has_deep_check && lack != LACKS_NOTHING && is_promoted_away);
}

static void look_at_region(struct sim *sim, const struct state *state, uint32_t r,
                           struct region_sample *ret) {
    const struct night_region *own = &sim->night.regions[r];
    enum truth_lack lack = truth_find_missing_part(sim, state, 0, r);

    bool is_writable = (sim->stores[0].writable >> r & 1) != 0;
    *ret = (struct region_sample){
        .health = (uint8_t)(has_majority(sim) ? night_health_percent(sim, r) : 0),
        .copies = (uint8_t)clusters_copies_percent(sim->clusters, 0, r),
        .served = (uint8_t)truth_served_percent(sim, state, 0, r),
        .lack = (uint8_t)lack,
        .answers = truth_find_lack(sim, state, 0, r) != LACKS_REGION,
        .is_deprived =
            lack != LACKS_NOTHING || own->is_stopped || sim->now_us < own->starts_until_us,
        .is_reachable = is_reachable(sim, r),
        .can_have_primary = can_have_primary(sim, r) && database_is_current(sim, 0, r),
        .can_have_store = (is_writable && !own->is_stopped) || own->broken_step == NIGHT_NO_STEP ||
                          own->broken_step == NIGHT_START,
        .has_failed_run = own->has_failed_run,
        .is_in_maintenance = state_override(state, OVERRIDE_MAINTENANCE, world_services[0],
                                            world_regions[r]) != NULL,
    };
    ret->has_front_page = world_with(sim, WITH_FRONT_PAGE) && judge_is_up(sim, r);
    ret->is_changing = sim->now_us < own->changes_until_us;
    memcpy(ret->has_writes_us, sim->databases[0].has_us[r], sizeof ret->has_writes_us);
    if (!ret->is_deprived) {
        score.was_down[r] = was_down_lately(r);
    }
    ret->is_hidden = ret->health > 0 && score.was_down[r] && is_hidden(sim, r, lack);
}

static bool looks_the_same(const struct region_sample *a, const struct region_sample *b) {
    return a->served == b->served && a->health == b->health && a->lack == b->lack &&
           a->is_deprived == b->is_deprived;
}

static void tell_users(struct sim *sim, const struct sample *sample) {
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        uint32_t r = sample->users[z];
        const struct region_sample *region = &sample->regions[r];
        bool is_new = score.count == 0 || sample[-1].users[z] != r ||
                      !looks_the_same(region, &sample[-1].regions[r]);
        const char *lacks = region->lack != LACKS_NOTHING
                                ? truth_lack_text((enum truth_lack)region->lack)
                            : region->is_deprived ? "the runbook keeps its application down"
                                                  : "it has all parts";
        if (is_new && (z == 0 || sample->is_split || (score.count > 0 && sample[-1].is_split))) {
            sim_say(sim, "users",
                    "%sget %u %% in %s: health %u %%, copies %u %%, %s; baseline %u %%",
                    z > 0              ? "of zone 2 "
                    : sample->is_split ? "of zone 1 "
                                       : "",
                    region->served, world_regions[r], region->health, region->copies, lacks,
                    sample->regions[NIGHT_HOME].health);
        }
    }
}

static void tell_alarms(struct sim *sim, const struct sample *sample) {
    uint64_t changed = sample->alarms ^ (score.count > 0 ? sample[-1].alarms : 0);
    for (int alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        if ((changed & ALARM_BIT(alarm)) != 0) {
            sim_say(sim, "alarms", "%s %s", alarm_word((enum alarm)alarm),
                    (sample->alarms & ALARM_BIT(alarm)) != 0 ? "opens" : "ends");
        }
    }
}

static void note_parts(struct sim *sim, const struct sample *sample) {
    uint64_t parts = sim->night.programs;
    parts = parts << 4 | (sim->set != NULL ? set_primary_region(sim->set) & 3 : 0);
    parts = parts << 4 | (sim->stores[0].writable & 7);
    parts = parts << 4 | sample->active;
    parts = parts << 4 | sim->night.users;
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        parts = parts << 1 | judge_holds_lease(sim, 0, r);
    }
    if (parts != score.parts) {
        score.parts = parts;
        score.moved = score.count;
    }
}

/* A run has failed too if its time-out has passed between two programs, because nodes have died. */
static void note_late_run(struct sim *sim, const struct execution *execution) {
    struct sim_night *night = &sim->night;
    const struct step *run = execution_find_step(execution, STEP_BEFORE_SWITCH);
    if (run != NULL && run->phase != STEP_WAITING && !step_is_ended(run->phase)) {
        night->run_us = night->run_us != 0 ? night->run_us : sim->now_us - SCORE_SAMPLE_US;
        return;
    }
    if (run != NULL && run->phase == STEP_UNKNOWN && night->run_us != 0 &&
        night->killed_us >= night->run_us &&
        sim->now_us >= night->run_us + night_runbook_timeout_s(sim) * SIM_SECOND) {
        night->regions[execution->to].has_failed_run = true;
    }
    night->run_us = 0;
}

void score_take_sample(struct sim *sim) {
    assert(score.count < SCORE_SAMPLE_MAX);
    const struct state *state = world_newest_state(sim);
    const struct execution *execution = &state->services[0].execution;
    const struct run *run = state_find_before_switch(state, 0);
    struct sim_night *night = &sim->night;
    struct sample *sample = &score.samples[score.count];
    /* An election that begins outside a move is the set's own. A takeover may need several. */
    bool is_electing = sim->set != NULL && set_primary_region(sim->set) >= WORLD_SERVING_MAX;
    night->is_electing_for_move =
        is_electing &&
        (execution_is_open(execution) || (night->is_electing_for_move && !sample[-1].is_upset));
    if (is_electing && !night->is_electing_for_move) {
        night->upset_us = sim->now_us;
    }
    *sample = (struct sample){
        .changes = (uint8_t)night->changes,
        .active = (uint8_t)state->services[0].active,
        .destination = (uint8_t)(execution_is_open(execution) ? execution->to : WORLD_SERVING_MAX),
        .failed_runs = night->failed_runs,
        .is_upset = night->upset_us != 0 && sim->now_us < night->upset_us + UPSET_US,
        .is_api_down = sim->now_us < sim->target_dead_until_us,
        .is_ordered = !execution->automatic,
        .switchover_asks =
            execution->kind == EXECUTION_SWITCHOVER && run != NULL && run->phase == RUN_ASKS,
        .has_late_change = target_last_late_us(sim->target) + SCORE_SAMPLE_US >= sim->now_us,
        .is_by_latch = target_pair_is_armed(sim->target, 0, world_services[0]),
        .evicts = target_latch_evicts(sim->target, world_services[0]),
        .alarms = pages_about(sim->pages, world_services[0], sim->now_us),
    };
    if (score.count > 0 && sample[-1].is_api_down != sample->is_api_down) {
        sample->changes |= NIGHT_CHANGE_OF_ALL;
    }
    note_late_run(sim, execution);
    sample->has_event = sample->changes != 0;
    night->changes = night->users = 0;
    assert(sim->zone_count <= WORLD_ZONE_MAX);
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        sample->users[z] = (uint8_t)truth_users_region(sim, 0, z);
        night->users |= 1u << sample->users[z];
    }
    sample->is_split = night->users != 1u << sample->users[0];
    truth_look(sim, state);
    uint32_t primary = sim->set != NULL ? set_primary_region(sim->set) : sample->active;
    sample->holders =
        (uint8_t)(1u << sample->active | (primary < WORLD_SERVING_MAX ? 1u << primary : 0) |
                  (night->programs > 0 ? 1u << night->run_to : 0));
    uint32_t stores = 0;
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        look_at_region(sim, state, r, &sample->regions[r]);
        stores += sample->regions[r].answers && (sim->stores[0].writable >> r & 1) != 0;
        bool differs = score.count > 0 && sample[-1].regions[r].health != sample->regions[r].health;
        sample->changes |= (uint8_t)(differs << r);
    }
    sample->has_two_stores = sim->stores[0].exists && stores > 1;
    uint32_t last_zone = sim->zone_count - 1; /* of one or two */
    sample->served = (uint8_t)((sample->regions[sample->users[0]].served +
                                sample->regions[sample->users[last_zone]].served) /
                               2);
    sample->is_unconfirmed = score.count > 1 && sample->users[0] != sample[-2].users[0] &&
                             night->killed_us + SCORE_SAMPLE_US >= sim->now_us &&
                             name_servers_of(sim) != NAME_SERVERS_ANSWER;
    note_parts(sim, sample);
    tell_users(sim, sample);
    tell_alarms(sim, sample);
    score.count++;
}

void score_hear_page(const struct sim *sim, const char *page) {
    bool is_sampling = sim->night.is_scored && score.count > 0 &&
                       sim->now_us <= score.begin_us + score.count * SCORE_SAMPLE_US;
    if (is_sampling) {
        score_judge_claim(&score, page);
    }
}

bool score_serves_all(void) {
    for (uint32_t t = score_before(score.count, SAMPLES(20)); t < score.count; t++) {
        if (score.samples[t].served < 100) {
            return false;
        }
    }
    return true;
}

/* --- the end --- */

static bool has_ended_well(void) {
    for (uint32_t t = score_before(score.count, STEADY_END); t < score.count; t++) {
        if (score.samples[t].served < 100 || score.samples[t].has_two_stores) {
            return false;
        }
    }
    return true;
}

/* Whatever Noctua waits for ends within `patience`, so it has had its chance when no part has
 * moved for so long. A night in which all is well needs no such proof. */
bool score_is_complete(struct sim *sim, bool is_moving) {
    uint64_t changed_us = sim->night.changed_us;
    uint32_t calm =
        changed_us == 0 ? score.count : (uint32_t)((sim->now_us - changed_us) / SCORE_SAMPLE_US);
    uint32_t still = score.count - score.moved < calm ? score.count - score.moved : calm;
    uint32_t needed = score.patience + STEADY_END;
    needed += SAMPLES(sim->options.cooldown_s);
    needed += world_with(sim, WITH_LATCH) ? LATCH_DELAY : 0;
    needed +=
        sim->errors_percent == 0 && sim->night.heeds_errors ? SAMPLES(DEFAULT_ERRORS_S) / 2 : 0;
    if (calm >= MOVES_TO_REST * needed || score.count == SCORE_SAMPLE_MAX) {
        return true;
    }
    return target_is_quiet(sim->target) &&
           (still >= needed || (still >= STEADY_END && !is_moving && has_ended_well()));
}

static void add_shares(struct score_counts *counts) {
    /* Runs with different values of `cooldown` must be comparable. */
    uint32_t least = score.sim->options.cooldown_s != 0 ? SCORE_SAMPLE_MAX : NIGHT_LENGTH;
    uint32_t length = score.count > least ? score.count : least;
    for (uint32_t t = 0; t < length; t++) {
        uint32_t at =
            t < score.count ? t : score.count - STEADY_END + (t - score.count) % STEADY_END;
        counts->served += score.samples[at].served / 100.0 / length;
        counts->baseline += score.samples[at].regions[NIGHT_HOME].health / 100.0 / length;
    }
}

/* If Noctua itself brings users back from a bad trip at once, the page about that is enough. */
static bool is_paged(const struct verdict *verdict) {
    for (uint32_t t = verdict->begin; t <= verdict->end && t < score.count; t++) {
        const struct sample *sample = &score.samples[t];
        bool is_mended = verdict->fault == FAULT_BAD_TRIP &&
                         sample->served > score.samples[verdict->begin].served &&
                         (sample->alarms & ALARM_BIT(ALARM_MOVE_TURNED)) != 0;
        if ((sample->alarms & ~NO_CALLS) != 0 || is_mended) {
            return true;
        }
    }
    return false;
}

/* Returns whether the verdict breaks the night. */
static bool count_verdict(struct score_counts *counts, const struct verdict *verdict) {
    counts->faults[verdict->fault] = 1;
    if (verdict->limit == LIMIT_NONE) {
        counts->unexplained[verdict->fault] = 1;
        return true;
    }
    counts->limited = counts->limits[verdict->limit] = 1;
    counts->limited_otherwise |= verdict->limit != LIMIT_COOLDOWN;
    counts->unpaged[verdict->limit] |= !is_paged(verdict);
    return !is_paged(verdict);
}

void score_judge(struct sim *sim) {
    struct score_counts *counts = &sim->score;
    counts->nights = 1;
    add_shares(counts);
    score_find_faults(&score);
    for (uint32_t i = 0; i < score.verdict_count; i++) {
        const struct verdict *verdict = &score.verdicts[i];
        bool breaks = count_verdict(counts, verdict);
        char cause[64] = "no limit";
        if (verdict->limit != LIMIT_NONE) {
            (void)snprintf(cause, sizeof cause, "limit %s%s", limit_words[verdict->limit],
                           breaks ? ", not paged" : "");
        }
        if ((breaks && !counts->broken) || sim->options.trace || sim->options.lists_limits) {
            (void)printf("seed %llu: %s at %.1f s: %s (%s): %s\n",
                         (unsigned long long)sim->options.seed, breaks ? "BROKEN" : "limited",
                         (double)(score.begin_us + verdict->begin * SCORE_SAMPLE_US) / 1e6,
                         fault_words[verdict->fault], cause, verdict->text);
        }
        counts->broken |= breaks;
    }
}

/* --- the table --- */

void score_add_counts(struct score_counts *sum, const struct score_counts *part) {
    sum->nights += part->nights;
    sum->broken += part->broken;
    sum->served += part->served;
    sum->baseline += part->baseline;
    sum->limited += part->limited;
    sum->limited_otherwise += part->limited_otherwise;
    for (int i = 0; i < SCORE_FAULT_COUNT; i++) {
        sum->faults[i] += part->faults[i];
        sum->unexplained[i] += part->unexplained[i];
    }
    for (int i = 0; i < LIMIT_NONE; i++) {
        sum->limits[i] += part->limits[i];
        sum->unpaged[i] += part->unpaged[i];
    }
}

static void print_row(const struct score_counts *counts, const char *word, uint64_t nights) {
    (void)printf("%-20s %7llu %6.2f %%", word, (unsigned long long)nights,
                 100.0 * (double)nights / (double)counts->nights);
}

uint64_t score_print(const struct score_counts *counts) {
    if (counts->nights == 0) {
        return 0;
    }
    (void)printf("%-20s %7s %8s %10s\n", "FAULT", "NIGHTS", "", "NO LIMIT");
    for (int i = 0; i < SCORE_FAULT_COUNT; i++) {
        print_row(counts, fault_words[i], counts->faults[i]);
        (void)printf(" %10llu\n", (unsigned long long)counts->unexplained[i]);
    }
    (void)printf("%-20s %7s %8s %10s\n", "LIMIT", "NIGHTS", "", "NOT PAGED");
    for (int i = 0; i < LIMIT_NONE; i++) {
        print_row(counts, limit_words[i], counts->limits[i]);
        (void)printf(" %10llu\n", (unsigned long long)counts->unpaged[i]);
    }
    print_row(counts, "any", counts->limited);
    (void)putchar('\n');
    print_row(counts, "any but cooldown", counts->limited_otherwise);
    (void)printf("\nserved %.2f %% of the requests; without Noctua %.2f %%\n",
                 100 * counts->served / (double)counts->nights,
                 100 * counts->baseline / (double)counts->nights);
    return counts->broken;
}
