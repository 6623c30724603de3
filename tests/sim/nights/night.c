#include "night.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "set/set.h"
#include "world.h"

#define SALT UINT64_C(0x6e69676874)
#define ERRORS_PERCENT 10
#define AIM_US (60 * SIM_SECOND) /* an aimed event waits no longer for a move */
#define ARMING_ROUNDS 12
#define PEAK_WITHIN_S 120

/* --- what the service is like --- */

static bool draws(struct sim *sim, uint32_t percent) {
    return chance_below(&sim->night.chance, 100) < percent;
}

/* Those that decide about moves come more often than in other worlds. */
static void draw_features(struct sim *sim) {
    sim->features |= draws(sim, 45) ? WITH(ERRORS) : 0;
    sim->features |= draws(sim, 20) ? WITH(LEASE) : 0;
    sim->features |= world_with(sim, WITH_RUNBOOKS) ? WITH(BEFORE_SWITCH) : 0;
}

/* The defaults for `cooldown` and `max_moves`; all else is quicker, to save processor time. */
static void draw_settings(struct sim *sim) {
    static const uint64_t confirms_ms[] = {4000, 6000, 10000};
    sim->oldest_level = sim->options.level != 0 ? sim->options.level : FEATURE_LEVEL_OF_PRODUCT;
    sim->options.without_standings = true;
    sim->node_count = sim->member_count;
    sim->usual = sim->options.has_on_call && sim->options.seed % 3 == 0 ? MODE_ADVISE : MODE_AUTO;
    sim->disk_most_us = 2500;
    sim->snapshot_threshold = 1000;
    sim->interval_ms = 1000;
    sim->confirm_ms = confirms_ms[chance_below(&sim->night.chance, ARRAY_LENGTH(confirms_ms))];
    sim->lease_ms = world_with(sim, WITH_LEASE) ? 5000 : 0;
    sim->cooldown_ms = sim->options.cooldown_s != 0 ? sim->options.cooldown_s * 1000 : 1800000;
    sim->max_moves = 2;
    sim->errors_percent = world_with(sim, WITH_ERRORS) ? ERRORS_PERCENT : 0;
    sim->errors_window_ms = NIGHT_ERRORS_WINDOW_S * UINT64_C(1000);
    sim->lateness_ms = 40000;
    sim->set_max_lag_ms = sim->options.has_long_lag ? 120000 : 5000;
    sim->set_max_lag_age_ms = 3600000;
    memset(sim->every_us, 0, sizeof sim->every_us);
}

void night_draw(struct sim *sim) {
    static const uint32_t readies_ms[] = {1000, 8000, 25000};
    struct sim_night *night = &sim->night;
    chance_seed(&night->chance, sim->options.seed ^ SALT);
    night->run_to = NIGHT_HOME;
    if (night_is_staged(sim->options.staging)) {
        draw_settings(sim);
        night_stage(sim);
        return;
    }
    draw_features(sim);
    draw_settings(sim);
    bool has_runbook = world_with(sim, WITH_BEFORE_SWITCH);
    /* A cold standby would have to pass that check before it has the parts. */
    night->has_deep_check =
        draws(sim, 30) && (has_runbook || sim->lease_ms > 0) && !world_with(sim, WITH_COLD);
    sim->check_count = night->has_deep_check ? NIGHT_DEEP_CHECK + 1 : 1;
    night->arms_latch = draws(sim, 80) && world_with(sim, WITH_LATCH);
    night->heeds_errors =
        (draws(sim, 60) || sim->options.has_on_call) && !world_with(sim, WITH_ERRORS);
    night->ready_ms = readies_ms[chance_below(&night->chance, ARRAY_LENGTH(readies_ms))];
    night->stops_old = draws(sim, 15) && has_runbook;
    night->copies_old = draws(sim, 30) && has_runbook;
    night->needs_old = draws(sim, 25) && has_runbook;
    uint32_t restart_s = draws(sim, 40) ? 2 : 2 * (uint32_t)sim->confirm_ms / 1000 + 4;
    night->restart_s = draws(sim, 30) && has_runbook ? restart_s : 0;
    night_draw_events(sim);
}

void night_fill_spec(const struct sim *sim, struct spec_service *service) {
    service->policy.switchover_needs_dns = true;
    if (world_with(sim, WITH_BEFORE_SWITCH)) {
        night_fill_runbook(sim, service);
    }
    if (world_with(sim, WITH_PUBLIC_URL)) {
        struct spec_public_url *url = &service->public_url;
        *url = (struct spec_public_url){.expect = {{200, 299}}, .expect_count = 1};
        (void)TEXT_APPEND(url->url, "http://%s/", service->records[0].name);
        (void)TEXT_COPY(url->host, service->records[0].name);
        (void)TEXT_COPY(url->record, service->records[0].name);
    }
    if (sim->options.has_tries) {
        night_fill_try(service);
    }
    if (sim->night.has_deep_check) {
        service->checks[NIGHT_DEEP_CHECK].standby = STANDBY_SKIP;
    }
}

/* --- how the regions are --- */

static uint32_t smaller(uint32_t a, uint32_t b) {
    return a < b ? a : b;
}

static uint32_t own_percent(const struct sim *sim, const struct night_region *region) {
    uint64_t age_s = (sim->now_us - region->since_us) / SIM_SECOND;
    switch (region->health) {
    case HEALTH_WELL:
        return 100;
    case HEALTH_SICK:
        return 100 - region->failing_percent;
    case HEALTH_FLAPS:
        return age_s % (region->down_s + region->up_s) < region->down_s ? 0 : 100;
    default:
        return 0;
    }
}

uint32_t night_health_percent(const struct sim *sim, uint32_t region) {
    const struct sim_night *night = &sim->night;
    return smaller(own_percent(sim, &night->regions[region]), 100 - night->following_percent);
}

uint32_t night_failing_percent(const struct sim *sim, uint32_t region) {
    const struct night_region *own = &sim->night.regions[region];
    bool has_users = (sim->night.users >> region & 1) != 0;
    if (own->is_stopped || sim->now_us < own->starts_until_us) {
        return 100;
    }
    return 100 - (has_users ? night_health_percent(sim, region) : own_percent(sim, own));
}

/* A front page works as long as its region lives. Any other URL needs all that users need. */
uint32_t night_url_failing_percent(struct sim *sim, uint32_t region) {
    if (world_with(sim, WITH_FRONT_PAGE)) {
        return 0;
    }
    bool has_begun = sim->night.users != 0;
    bool lacks_something =
        has_begun && truth_find_lack(sim, world_newest_state(sim), 0, region) != LACKS_NOTHING;
    return lacks_something ? 100 : night_failing_percent(sim, region);
}

bool night_fails_check(struct sim *sim, uint32_t region, uint32_t check) {
    if (check == 0 && sim->night.regions[region].has_wrong_check) {
        return true;
    }
    bool has_begun = sim->night.users != 0; /* before its adoption, the service has no lease */
    if (!sim->night.has_deep_check || check != NIGHT_DEEP_CHECK || !has_begun) {
        return false;
    }
    enum truth_lack lack = truth_find_missing_part(sim, world_newest_state(sim), 0, region);
    return lack == LACKS_LEASE || lack == LACKS_STORE;
}

/* --- the course of a night --- */

static void tell_service(struct sim *sim) {
    const struct sim_night *night = &sim->night;
    const struct spec_service *spec = &world_newest_state(sim)->spec.services[0];
    char features[400];
    char copies[64] = "";
    char restart[64] = "";
    features_text(sim, features, sizeof features);
    if (sim->clusters != NULL) {
        (void)snprintf(copies, sizeof copies, "; copies take %u s, ready_within %llu s",
                       night->ready_ms / 1000,
                       (unsigned long long)spec->capacity[0].ready_within_ms / 1000);
    }
    if (night->restart_s > 0) {
        (void)snprintf(restart, sizeof restart, "; the runbook restarts for %u s",
                       night->restart_s);
    }
    sim_say(sim, "night", "level %u, confirm %llu s:%s%s%s%s%s%s%s%s", sim->oldest_level,
            (unsigned long long)sim->confirm_ms / 1000, features, copies,
            night->arms_latch ? "; the latch is armed" : "",
            night->has_deep_check ? "; a check needs lease and store" : "", restart,
            night->stops_old ? "; the runbook stops the old application" : "",
            night->copies_old ? "; a switchover copies from the old region" : "",
            night->needs_old ? "; the runbook fails without the old store" : "");
}

/* Noctua's history, for the reader of a trace only. */
static void tell_history(struct sim *sim) {
    static const char left_out[] = " opinion intent attempt accepted ";
    const struct state *state = world_newest_state(sim);
    for (; sim->night.told_events < state->event_count; sim->night.told_events++) {
        const struct event *event = &state->events[sim->night.told_events % EVENT_MAX];
        char word[NAME_SIZE];
        (void)snprintf(word, sizeof word, " %s ", event_kind_text(event->kind));
        if (strstr(left_out, word) == NULL) {
            sim_say(sim, "noctua", "%s %s %s%s%s %s", event_kind_text(event->kind), event->subject,
                    event->region, event->to[0] != '\0' ? " -> " : "", event->to, event->detail);
        }
    }
}

/* Until then, a move doesn't know how many copies the users need. */
static bool knows_peaks(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    const struct spec_service *spec = &state->spec.services[0];
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        if (spec->capacity[c].replicas == 0 && state->services[0].peaks[c] == 0) {
            return false;
        }
    }
    return true;
}

static void set_up(struct sim *sim) {
    ready_adopt(sim);
    for (uint32_t round = 0; sim->night.arms_latch && round < ARMING_ROUNDS &&
                             !target_pair_is_armed(sim->target, 0, world_services[0]);
         round++) {
        people_prepare(sim, 0, false);
        world_run_until(sim, sim->now_us + 10 * SIM_SECOND);
    }
    for (uint32_t s = 0; s < PEAK_WITHIN_S && !knows_peaks(sim); s++) {
        world_run_until(sim, sim->now_us + SIM_SECOND);
    }
    for (uint32_t r = 0; sim->clusters != NULL && r < world_serving_count(sim); r++) {
        clusters_set_pace(sim->clusters, r, sim->night.ready_ms, UINT32_MAX);
    }
    people_transfer_to(&sim->nodes[sim->options.seed % sim->member_count]);
    world_run_until(sim, sim->now_us + 5 * SIM_SECOND);
}

static void pass_sample(struct sim *sim) {
    world_run_until(sim, sim->now_us + SCORE_SAMPLE_US);
    tell_history(sim);
    score_take_sample(sim);
    night_judge_tries(sim);
    (sim->options.has_on_call ? people_type_newest_page : night_heed_pages)(sim);
}

static bool is_moving(struct sim *sim) {
    const struct execution *execution = &world_newest_state(sim)->services[0].execution;
    return execution_kind_moves(execution->kind) && execution_is_moving(execution);
}

static void await_event(struct sim *sim, const struct night_event *event) {
    uint64_t until_us = sim->now_us + AIM_US;
    while (event->is_aimed && !is_moving(sim) && sim->now_us < until_us) {
        pass_sample(sim);
    }
    until_us = sim->now_us + event->after_ms * SIM_MS;
    while (sim->now_us < until_us) {
        night_try_if_due(sim);
        pass_sample(sim);
    }
}

void night_run(struct sim *sim) {
    set_up(sim);
    tell_service(sim);
    sim->night.told_events = world_newest_state(sim)->event_count;
    score_begin(sim);
    pass_sample(sim);
    sim->night.tries.move_count = world_newest_state(sim)->move_count;
    if (sim->options.has_tries) { /* so that the first event meets each phase of a try */
        await_event(sim, &(struct night_event){
                             .after_ms = 500 + (uint32_t)(sim->options.seed * 7919 % 30000)});
    }
    for (uint32_t i = 0; i < sim->night.event_count; i++) {
        await_event(sim, &sim->night.events[i]);
        night_befall(sim, &sim->night.events[i]);
    }
    do {
        pass_sample(sim);
    } while (!score_is_complete(sim, is_moving(sim)));
    score_judge(sim);
    night_judge_lowering(sim);
}
