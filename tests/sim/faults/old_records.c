/* Worlds with `foreign_change: repair` (invariant 33). After a failover, people and their tools
 * change the records again and again. The world judges by what the zones say afterwards. */
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "world.h"

#define SERVICE "svc1"
#define HOME 0
#define AWAY 1
#define HOME_ADDRESS "192.0.2.1"
#define AWAY_ADDRESS "192.0.2.2"
#define OWN_ADDRESS "198.51.100.7" /* a page that says "back soon" */

#define ROUNDS 9
#define HOUR_US (3600 * SIM_SECOND)
#define FOR_GOOD_US (100 * HOUR_US)
#define VOTES_US (25 * SIM_SECOND)   /* until the votes follow a region's health */
#define WATCH_US (45 * SIM_SECOND)   /* two rounds of inspect.every (node.c) */
#define WITHIN_US (400 * SIM_SECOND) /* an override, a dead leader, and lost requests */
#define PAGE_US (5 * SIM_SECOND)
#define SWITCH_US (60 * SIM_SECOND) /* as without a repair: last_failure.c */

/* What happens right after the next repair has begun. */
static enum sequel { SEQUEL_NONE, SEQUEL_EDIT, SEQUEL_LEADER_DIES, SEQUEL_OVERRIDE } sequel;
static bool was_edited;

void old_records_draw(struct sim *sim) {
    ready_draw(sim); /* the default settings */
    memset(sim->every_us, 0, sizeof sim->every_us);
    memset(sim->per_million, 0, sizeof sim->per_million);
    if (chance_below(&sim->chance, 2) == 0) {
        sim->per_million[SIM_REQUEST_LOST] = sim->per_million[SIM_REPLY_LOST] = 30000;
        sim->per_million[SIM_REQUEST_LATE] = sim->per_million[SIM_REQUEST_TWICE] = 200000;
    }
    sim->member_count = sim->node_count = 3;
    sim->service_count = sim->check_count = 1;
    sim->lateness_ms = 20000;
    sim->cooldown_ms = 0;
    sim->lease_ms = 0;
    sim->errors_percent = 0;
    sim->has_set = false;
    sequel = SEQUEL_NONE;
}

/* --- looking and waiting --- */

static void pass(struct sim *sim, uint64_t for_us) {
    world_run_until(sim, sim->now_us + for_us);
}

static bool zone_says(struct sim *sim, uint32_t zone, const char *address) {
    char said[64];
    target_address(sim->target, zone, SERVICE, said);
    return text_equal(said, address);
}

static bool is_active_in(struct sim *sim, uint32_t region) {
    const struct state *state = world_newest_state(sim);
    return state != NULL && state->services[0].active == region;
}

static bool is_at_rest(struct sim *sim) {
    for (uint32_t i = 0; i < sim->node_count; i++) {
        if (node_state(&sim->nodes[i]) == NULL) {
            return false;
        }
    }
    return !execution_is_open(&world_newest_state(sim)->services[0].execution) &&
           target_is_quiet(sim->target);
}

static bool has_moved(struct sim *sim) {
    return is_active_in(sim, AWAY) && is_at_rest(sim);
}

static bool is_home(struct sim *sim) {
    return is_active_in(sim, HOME);
}

static bool is_at_limit(struct sim *sim) {
    return judge_repairs_since(sim, 0, sim->now_us > HOUR_US ? sim->now_us - HOUR_US : 0) >= 3;
}

static bool is_repaired(struct sim *sim) {
    return zone_says(sim, 0, AWAY_ADDRESS);
}

/* Nobody probes a cold standby at rest, so nobody votes it down. */
static bool home_is_cold(struct sim *sim) {
    return capacity_is_cold(world_newest_state(sim), 0, HOME);
}

static bool is_dealt_with(struct sim *sim) {
    return is_at_rest(sim) &&
           (is_repaired(sim) || was_edited || is_at_limit(sim) || home_is_cold(sim));
}

static bool repair_has_sent(struct sim *sim) {
    const struct execution *execution = &world_newest_state(sim)->services[0].execution;
    return execution_is_repairing(execution) && execution->steps[0].attempts > 0;
}

static void await(struct sim *sim, bool (*holds)(struct sim *), uint64_t within_us,
                  const char *invariant) {
    uint64_t end_us = sim->now_us + within_us;
    while (!holds(sim)) {
        if (sim->now_us >= end_us) {
            sim_broken(sim, invariant, "not within %llu s",
                       (unsigned long long)(within_us / SIM_SECOND));
        }
        pass(sim, holds == repair_has_sent ? SIM_MS : SIM_SECOND);
    }
}

static void assert_stays(struct sim *sim, uint32_t zone, const char *address) {
    if (!zone_says(sim, zone, address)) {
        sim_broken(sim, "no repair against a person (33)", "%s in %s was overwritten", address,
                   target_domains[zone]);
    }
}

/* --- what people and their tools do --- */

static void edit(struct sim *sim, uint32_t zone, const char *address) {
    sim_count(sim, SIM_FOREIGN_CHANGE);
    target_edit_record(sim->target, zone, SERVICE, address);
}

static void set_health(struct sim *sim, uint32_t region, bool is_up) {
    bool was_up = sim->now_us >= sim->region_down_until_us[region];
    if (is_up != was_up) {
        sim_say(sim, "region", "%s is %s", world_regions[region], is_up ? "up" : "down");
        sim->region_down_until_us[region] = is_up ? sim->now_us : FOR_GOOD_US;
        pass(sim, VOTES_US);
    }
}

static void ask_for_override(struct sim *sim) {
    static const enum people_wish wishes[] = {WISH_VETO, WISH_PAUSE, WISH_MAINTENANCE};
    people_ask_for(sim, wishes[chance_below(&sim->chance, ARRAY_LENGTH(wishes))], 0);
}

static void on_sequel(void *context) {
    struct sim *sim = context;
    struct sim_node *leader = people_leader(sim);
    if (sequel == SEQUEL_EDIT) {
        edit(sim, 0, OWN_ADDRESS);
        was_edited = true;
    } else if (sequel == SEQUEL_LEADER_DIES && leader != NULL) {
        sim_count(sim, SIM_CRASH);
        node_kill(leader, "kill -9");
    } else if (sequel == SEQUEL_OVERRIDE) {
        ask_for_override(sim);
    }
    sequel = SEQUEL_NONE;
}

void old_records_at_repair(struct sim *sim) {
    uint64_t most_ms = chance_below(&sim->chance, 2) == 0 ? 5 : 600;
    sim_at(sim, sim->now_us + chance_below(&sim->chance, most_ms * SIM_MS), on_sequel, sim);
}

/* --- the rounds --- */

static void send_users_on_purpose(struct sim *sim, bool home_is_up, const char *address) {
    set_health(sim, HOME, home_is_up);
    edit(sim, 0, address);
    pass(sim, WATCH_US);
    assert_stays(sim, 0, address);
}

static void assert_paged(struct sim *sim) {
    pass(sim, PAGE_US);
    if (pages_last_us(sim->pages, SERVICE, ALARM_RECORDS_REPAIRED) < judge_last_repair_us(sim, 0)) {
        sim_broken(sim, "each repair pages (33)", "nobody was told of the last one");
    }
}

/* A second zone has a person's own value meanwhile. */
static void apply_old_record(struct sim *sim) {
    set_health(sim, HOME, false);
    sequel = (enum sequel)chance_below(&sim->chance, SEQUEL_OVERRIDE + 1);
    was_edited = false;
    if (chance_below(&sim->chance, 4) == 0) {
        ask_for_override(sim);
    }
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        edit(sim, z, z == 0 ? HOME_ADDRESS : OWN_ADDRESS);
    }
    pass(sim, WATCH_US);
    await(sim, is_dealt_with, WITHIN_US, "old records are repaired (33)");
    assert_paged(sim);
    for (uint32_t z = was_edited ? 0 : 1; z < sim->zone_count; z++) {
        assert_stays(sim, z, OWN_ADDRESS);
    }
}

static void tidy(struct sim *sim) {
    sequel = SEQUEL_NONE;
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        target_edit_record(sim->target, z, SERVICE, AWAY_ADDRESS);
    }
    pass(sim, WATCH_US / 2); /* the leader reads that */
    await(sim, is_at_rest, WITHIN_US, "liveness (22)");
}

static void play_round(struct sim *sim) {
    switch (chance_below(&sim->chance, 5)) {
    case 0:
        send_users_on_purpose(sim, true, HOME_ADDRESS);
        break;
    case 1:
        send_users_on_purpose(sim, false, OWN_ADDRESS);
        break;
    default:
        apply_old_record(sim);
        break;
    }
    tidy(sim);
}

/* Route 53 dies while it has a repair's request. Home comes back, and the active region dies. */
static void fail_during_repair(struct sim *sim) {
    sim->faults_on = false;
    set_health(sim, HOME, false);
    edit(sim, 0, HOME_ADDRESS);
    await(sim, repair_has_sent, WITHIN_US, "old records are repaired (33)");
    sim->target_dead_until_us = FOR_GOOD_US;
    set_health(sim, HOME, true);
    sim->region_down_until_us[AWAY] = FOR_GOOD_US;
    await(sim, is_home, SWITCH_US, "a repair gives way to a failover (33)");
    sim->target_dead_until_us = 0;
    await(sim, is_at_rest, WITHIN_US, "liveness (22)");
    if (!zone_says(sim, 0, HOME_ADDRESS)) {
        sim_broken(sim, "the record follows", "a repair's late request has undone the failover");
    }
}

/* The limit ends by itself: the record is still wrong, and nothing else happens. */
static void outlast_limit(struct sim *sim) {
    set_health(sim, HOME, false);
    edit(sim, 0, HOME_ADDRESS);
    await(sim, is_repaired, HOUR_US + WITHIN_US, "old records are repaired (33)");
}

void old_records_run(struct sim *sim) {
    ready_adopt(sim);
    set_health(sim, HOME, false);
    await(sim, has_moved, WITHIN_US, "a failure is followed by a move (22)");
    if (sim->options.seed % 4 == 0 && sim->clusters == NULL) { /* no wait for copies */
        fail_during_repair(sim);
        return;
    }
    sim->faults_on = true;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        play_round(sim);
    }
    if (sim->options.seed % 16 == 15 && !home_is_cold(sim)) {
        outlast_limit(sim);
    }
}
