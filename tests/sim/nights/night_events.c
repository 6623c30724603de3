/* What happens in a night. All events are drawn beforehand, so a seed has the same ones whatever
 * Noctua does. Only the times of the aimed ones differ. */
#include <string.h>

#include "base/text.h"
#include "set/set.h"
#include "world.h"

#define FOR_GOOD_US (100000 * SIM_SECOND)
#define LAG_MS 3600000
#define LATER_MAX 4                 /* events after the one that opens the night */
#define READING_US (8 * SIM_SECOND) /* from a page to its command */

/* Seconds up and down. Each period divides the steady end, whose average is then exact. */
static const struct {
    uint32_t up_s, down_s;
} flaps[] = {{5, 5}, {27, 3}, {7, 3}, {4, 16}, {40, 20}};

/* --- drawing --- */

/* When in a night an event comes: before the first trouble, as that trouble, or later. */
enum phase { BEFORE, OPENING, LATER, PHASE_COUNT };

enum place { AT_HOME, ELSEWHERE };

static const struct row {
    enum night_event_kind kind;
    uint32_t value;
    enum place place;
    enum world_feature needs;
    uint32_t weights[PHASE_COUNT];
} rows[] = {
    {NIGHT_HEALTH, HEALTH_WELL, AT_HOME, WITH_NOTHING, {0, 0, 30}},
    {NIGHT_HEALTH, HEALTH_SICK, AT_HOME, WITH_NOTHING, {0, 10, 1}},
    {NIGHT_HEALTH, HEALTH_SICK, AT_HOME, WITH_ERRORS, {0, 18, 2}},
    {NIGHT_HEALTH, HEALTH_FLAPS, AT_HOME, WITH_NOTHING, {0, 4, 2}},
    {NIGHT_HEALTH, HEALTH_DOWN, AT_HOME, WITH_NOTHING, {0, 10, 2}},
    {NIGHT_HEALTH, HEALTH_DEAD, AT_HOME, WITH_NOTHING, {0, 10, 3}},
    {NIGHT_HEALTH, HEALTH_LOST, AT_HOME, WITH_NOTHING, {0, 16, 3}},
    {NIGHT_HEALTH, HEALTH_WELL, ELSEWHERE, WITH_NOTHING, {0, 0, 30}},
    {NIGHT_HEALTH, HEALTH_SICK, ELSEWHERE, WITH_ERRORS, {4, 0, 3}},
    {NIGHT_HEALTH, HEALTH_SICK, ELSEWHERE, WITH_LATCH, {4, 0, 0}},
    {NIGHT_HEALTH, HEALTH_FLAPS, ELSEWHERE, WITH_ERRORS, {1, 0, 2}},
    {NIGHT_HEALTH, HEALTH_DOWN, ELSEWHERE, WITH_NOTHING, {2, 0, 3}},
    {NIGHT_HEALTH, HEALTH_DOWN, ELSEWHERE, WITH_COLD, {12, 0, 0}},
    {NIGHT_HEALTH, HEALTH_DEAD, ELSEWHERE, WITH_NOTHING, {1, 0, 2}},
    {NIGHT_HEALTH, HEALTH_LOST, ELSEWHERE, WITH_NOTHING, {1, 0, 3}},
    {NIGHT_FOLLOWS, 35, AT_HOME, WITH_ERRORS, {0, 2, 1}},
    {NIGHT_FOLLOWS, 100, AT_HOME, WITH_NOTHING, {0, 2, 1}},
    {NIGHT_FOLLOWS, 0, AT_HOME, WITH_NOTHING, {0, 0, 10}},
    {NIGHT_API, true, AT_HOME, WITH_NOTHING, {5, 0, 4}},
    {NIGHT_API, true, AT_HOME, WITH_LATCH, {10, 0, 4}},
    {NIGHT_API, false, AT_HOME, WITH_NOTHING, {0, 0, 8}},
    {NIGHT_LATE, true, AT_HOME, WITH_NOTHING, {2, 0, 1}},
    {NIGHT_QUOTA, true, ELSEWHERE, WITH_CAPACITY, {6, 0, 2}},
    {NIGHT_QUOTA, false, ELSEWHERE, WITH_CAPACITY, {0, 0, 5}},
    {NIGHT_LAG, true, ELSEWHERE, WITH_SET, {2, 0, 6}},
    {NIGHT_LAG, true, AT_HOME, WITH_SET, {0, 0, 1}},
    {NIGHT_LAG, false, ELSEWHERE, WITH_SET, {0, 0, 5}},
    {NIGHT_BROKEN_STEP, true, ELSEWHERE, WITH_BEFORE_SWITCH, {3, 0, 1}},
    {NIGHT_BROKEN_STEP, true, AT_HOME, WITH_BEFORE_SWITCH, {1, 0, 0}},
    {NIGHT_SWITCHOVER, true, ELSEWHERE, WITH_NOTHING, {0, 12, 3}},
    {NIGHT_SWITCHOVER, true, AT_HOME, WITH_NOTHING, {0, 0, 3}},
    {NIGHT_MAINTENANCE, true, ELSEWHERE, WITH_NOTHING, {1, 0, 2}},
    {NIGHT_MAINTENANCE, true, AT_HOME, WITH_NOTHING, {0, 0, 1}},
    {NIGHT_MAINTENANCE, false, ELSEWHERE, WITH_NOTHING, {0, 0, 5}},
    {NIGHT_LAG, true, ELSEWHERE, WITH_DATABASES, {3, 0, 5}},
    {NIGHT_LAG, true, AT_HOME, WITH_DATABASES, {0, 0, 1}},
    {NIGHT_LAG, false, ELSEWHERE, WITH_DATABASES, {0, 0, 5}},
    {NIGHT_WRONG_CHECK, CHECK_WRONG_AT_HOME, AT_HOME, WITH_PUBLIC_URL, {0, 25, 1}},
    {NIGHT_WRONG_CHECK, CHECK_WRONG_EVERYWHERE, AT_HOME, WITH_PUBLIC_URL, {0, 12, 0}},
    {NIGHT_WRONG_CHECK, CHECKS_RIGHT, AT_HOME, WITH_PUBLIC_URL, {0, 0, 20}},
};

static uint32_t draw_below(struct sim *sim, uint32_t bound) {
    return (uint32_t)chance_below(&sim->night.chance, bound);
}

/* What the events so far have left of that kind in the region; 0: no trouble. */
static uint32_t value_so_far(const struct sim_night *night, enum night_event_kind kind,
                             uint32_t region) {
    uint32_t value = 0;
    for (uint32_t i = 0; i < night->event_count; i++) {
        const struct night_event *event = &night->events[i];
        value = event->kind == kind && event->region == region ? event->value : value;
    }
    return value;
}

/* An event changes something. The group keeps its quorum. Without `errors` the spec asks for no
 * move out of a region that answers, so only home fails in part, where the baseline suffers too. */
static bool fits(const struct sim *sim, const struct night_event *event) {
    const struct sim_night *night = &sim->night;
    bool is_of_health = event->kind == NIGHT_HEALTH;
    for (uint32_t r = 0; is_of_health && event->value == HEALTH_LOST && r < WORLD_SERVING_MAX;
         r++) {
        if (value_so_far(night, NIGHT_HEALTH, r) == HEALTH_LOST) {
            return false;
        }
    }
    if (is_of_health && event->value == HEALTH_SICK && event->region != NIGHT_HOME &&
        !world_with(sim, WITH_ERRORS)) {
        return false;
    }
    return event->kind == NIGHT_SWITCHOVER ||
           event->value != value_so_far(night, event->kind, event->region);
}

static struct night_event draw_event(struct sim *sim, enum phase phase) {
    struct night_event chosen = {0};
    uint32_t standby = world_serving_count(sim) == 3 && draw_below(sim, 4) == 0 ? 2 : 1;
    uint32_t sum = 0;
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const struct row *row = &rows[i];
        struct night_event event = {.kind = row->kind,
                                    .region = row->place == AT_HOME ? NIGHT_HOME : standby,
                                    .value = row->value};
        if (row->weights[phase] > 0 && fits(sim, &event) &&
            (row->needs == WITH_NOTHING || world_with(sim, row->needs))) {
            sum += row->weights[phase];
            chosen = draw_below(sim, sum) < row->weights[phase] ? event : chosen;
        }
    }
    chosen.variant = draw_below(sim, 1u << 16);
    return chosen;
}

static void add(struct sim *sim, struct night_event event, bool is_aimed, uint32_t after_ms) {
    event.is_aimed = is_aimed;
    event.after_ms = after_ms;
    sim->night.events[sim->night.event_count++] = event;
}

static void draw_opening(struct sim *sim) {
    static const uint32_t leads_ms[] = {0, 20000, 60000};
    uint32_t lead_ms = leads_ms[draw_below(sim, ARRAY_LENGTH(leads_ms))];
    bool has_lead = false;
    for (uint32_t i = 0; i < 2 && draw_below(sim, 100) < 35; i++) {
        add(sim, draw_event(sim, BEFORE), false, 0);
        has_lead = true;
    }
    struct night_event opening = draw_event(sim, OPENING);
    add(sim, opening, false, has_lead ? lead_ms : 0);
    struct night_event api = {.kind = NIGHT_API, .region = NIGHT_HOME, .value = true};
    if (opening.kind == NIGHT_HEALTH && opening.value >= HEALTH_DEAD && fits(sim, &api) &&
        draw_below(sim, 5) == 0) {
        add(sim, api, false, 0); /* Route 53's control plane is in us-east-1 */
    }
    /* The time from a decision to its switch is too short for later events to hit it often. */
    uint32_t luck = opening.variant >> 8;
    struct night_event setback = {.kind = NIGHT_HEALTH,
                                  .region = world_standby_of(NIGHT_HOME),
                                  .value = HEALTH_DOWN + luck % 3};
    if (luck < 32 && world_with(sim, WITH_LEASE) && fits(sim, &setback)) {
        add(sim, setback, true, 0);
    }
}

void night_draw_events(struct sim *sim) {
    static const uint32_t spans_ms[] = {1, 5000, 15000, 40000};
    if (sim->options.is_plain) {
        struct night_event death = {.kind = NIGHT_HEALTH, .region = NIGHT_HOME};
        death.value = HEALTH_DOWN + draw_below(sim, 3);
        if (sim->options.seed % 2 == 1) {
            add(sim, death, false, 0);
        }
        return;
    }
    draw_opening(sim);
    uint32_t count = draw_below(sim, LATER_MAX + 1);
    for (uint32_t i = 0; i < count; i++) {
        bool is_aimed = draw_below(sim, 100) < (i == 0 ? 75 : 30);
        uint32_t span_ms = spans_ms[draw_below(sim, ARRAY_LENGTH(spans_ms) - is_aimed)];
        uint32_t after_ms = draw_below(sim, span_ms);
        add(sim, draw_event(sim, LATER), is_aimed, after_ms);
    }
}

/* --- what befalls the world --- */

static void tell_health(struct sim *sim, uint32_t r) {
    static const char *const words[] = {
        [HEALTH_WELL] = "is well",
        [HEALTH_DOWN] = "is down: only its application",
        [HEALTH_DEAD] = "dies, but its nodes live",
        [HEALTH_LOST] = "dies with its nodes",
    };
    const struct night_region *region = &sim->night.regions[r];
    if (region->health == HEALTH_SICK) {
        sim_say(sim, "night", "%s fails %u %% of its requests", world_regions[r],
                region->failing_percent);
    } else if (region->health == HEALTH_FLAPS) {
        sim_say(sim, "night", "%s flaps: down for %u s, up for %u s", world_regions[r],
                region->down_s, region->up_s);
    } else {
        sim_say(sim, "night", "%s %s", world_regions[r], words[region->health]);
    }
}

static void change_health(struct sim *sim, const struct night_event *event) {
    struct night_region *region = &sim->night.regions[event->region];
    enum night_health before = region->health;
    region->health = (enum night_health)event->value;
    region->since_us = sim->now_us;
    region->failing_percent = NIGHT_SICK_LEAST_PERCENT + event->variant % 16;
    region->up_s = flaps[event->variant % ARRAY_LENGTH(flaps)].up_s;
    region->down_s = flaps[event->variant % ARRAY_LENGTH(flaps)].down_s;
    tell_health(sim, event->region);
    if (before >= HEALTH_DEAD) {
        region_returns(sim, event->region);
    }
    if (region->health >= HEALTH_DEAD) {
        region_falls(sim, event->region,
                     region->health == HEALTH_LOST ? REGION_KILLED : REGION_SERVICES,
                     sim->now_us + FOR_GOOD_US);
    }
    sim->night.killed_us = region->health == HEALTH_LOST ? sim->now_us : sim->night.killed_us;
    enum night_health upsetting = sim->set != NULL ? HEALTH_DEAD : HEALTH_LOST;
    if (before >= upsetting || region->health >= upsetting) {
        sim->night.upset_us = sim->now_us;
    }
}

static void change_dependency(struct sim *sim, const struct night_event *event) {
    static const char *const steps[] = {"", "first", "middle", "last"};
    struct night_region *region = &sim->night.regions[event->region];
    const char *name = world_regions[event->region];
    if (event->kind == NIGHT_QUOTA) {
        region->has_quota = event->value;
        sim_say(sim, "night", "%s %s", name, event->value ? "hits a quota" : "gets its quota");
        clusters_set_pace(sim->clusters, event->region, sim->night.ready_ms,
                          event->value ? event->variant % 3 : UINT32_MAX);
    } else if (event->kind == NIGHT_LAG) {
        region->lags = event->value;
        sim_say(sim, "night", "the members in %s %s", name, event->value ? "lag" : "catch up");
        if (sim->set != NULL) {
            set_slow_region(sim->set, event->region, event->value ? LAG_MS : 0);
        }
    } else {
        region->broken_step = (enum night_step)(NIGHT_COPY + event->variant % 3);
        sim_say(sim, "night", "the runbook's %s step is broken for %s", steps[region->broken_step],
                name);
    }
}

static void change_checks(struct sim *sim, enum night_wrong_check how) {
    static const char *const words[] = {"right again", "wrong at home", "wrong everywhere"};
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        sim->night.has_had_wrong_check = true;
        sim->night.regions[r].has_wrong_check =
            how == CHECK_WRONG_EVERYWHERE || (how == CHECK_WRONG_AT_HOME && r == NIGHT_HOME);
    }
    sim_say(sim, "night", "the health check is %s", words[how]);
    sim->night.changes |= NIGHT_CHANGE_OF_ALL;
}

static void order_move(struct sim *sim, enum people_wish wish, uint32_t to) {
    sim_say(sim, "night", "somebody orders a %s to %s",
            wish == WISH_FAILOVER ? "failover" : "switchover", world_regions[to]);
    sim->night.orders++;
    people_order(sim, wish, to);
}

/* People see which regions fail, and where the service is. They know of no other trouble. */
static void let_people_act(struct sim *sim, const struct night_event *event) {
    uint32_t r = event->region;
    bool is_used =
        (sim->night.users >> r & 1) != 0 || world_newest_state(sim)->services[0].active == r;
    if (event->kind == NIGHT_SWITCHOVER) {
        if (!is_used && sim->night.regions[r].health == HEALTH_WELL) {
            order_move(sim, WISH_SWITCHOVER, r);
        }
    } else if (!is_used || !event->value) {
        sim_say(sim, "night", "somebody %s maintenance of %s", event->value ? "sets" : "ends",
                world_regions[r]);
        people_order(sim, event->value ? WISH_MAINTENANCE : WISH_END, r);
        sim->night.changes |= 1u << r;
    }
}

static void change_leader(struct sim *sim) {
    const struct sim_node *leader = people_leader(sim);
    if (leader != NULL) {
        people_transfer_to(&sim->nodes[(leader->place + 1) % sim->member_count]);
    }
}

void night_befall(struct sim *sim, const struct night_event *event) {
    switch (event->kind) {
    case NIGHT_HEALTH:
        change_health(sim, event);
        sim->night.changes |= 1u << event->region;
        break;
    case NIGHT_FOLLOWS:
        sim->night.following_percent = event->value;
        sim_say(sim, "night", "%u %% of the requests fail wherever the users are", event->value);
        sim->night.changes |= NIGHT_CHANGE_OF_ALL;
        break;
    case NIGHT_API:
        sim->target_dead_until_us = event->value ? sim->now_us + FOR_GOOD_US : 0;
        sim_say(sim, "night", "Route 53's API %s", event->value ? "goes down" : "returns");
        break;
    case NIGHT_LATE:
        sim->night.late_us = (15 + event->variant % 45) * SIM_SECOND;
        break;
    case NIGHT_WRONG_CHECK:
        change_checks(sim, (enum night_wrong_check)event->value);
        break;
    case NIGHT_NEW_LEADER:
        change_leader(sim);
        break;
    case NIGHT_SWITCHOVER:
    case NIGHT_MAINTENANCE:
        let_people_act(sim, event);
        break;
    default:
        change_dependency(sim, event);
        sim->night.changes |= 1u << event->region;
        break;
    }
    sim->night.changed_us = sim->now_us;
}

bool night_delays_change(struct sim *sim) {
    uint64_t late_us = sim->night.late_us;
    if (late_us != 0) {
        sim->night.late_us = 0;
        sim->target_dead_until_us = sim->now_us + late_us;
        sim_say(sim, "night", "Route 53's API takes a change, and hangs for %llu s",
                (unsigned long long)(late_us / SIM_SECOND));
        sim->night.changed_us = sim->now_us;
    }
    return late_us != 0;
}

/* The order is Noctua's own advice, so Noctua answers for what comes of it. */
void night_heed_pages(struct sim *sim) {
    const char *service = world_services[0];
    if (!sim->night.heeds_errors ||
        (pages_about(sim->pages, service, sim->now_us) & ALARM_BIT(ALARM_ERRORS)) == 0 ||
        sim->now_us < pages_last_us(sim->pages, service, ALARM_ERRORS) + READING_US) {
        return;
    }
    sim->night.heeds_errors = false;
    const char *command = strstr(pages_text(sim->pages, ALARM_ERRORS), "noctuactl ");
    for (uint32_t r = 0; command != NULL && r < world_serving_count(sim); r++) {
        const char *to = strstr(command, "--to ");
        if (to != NULL && text_starts_with(to + strlen("--to "), world_regions[r])) {
            sim_say(sim, "night", "the page for errors says: %s", command);
            bool fails_over = text_starts_with(command, "noctuactl failover");
            order_move(sim, fails_over ? WISH_FAILOVER : WISH_SWITCHOVER, r);
            sim->night.changed_us = sim->now_us;
        }
    }
}
