#include "story.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "outside/clusters.h"
#include "probe/control.h"
#include "world.h"

#define HOME 0
#define STANDBY 1
#define SALT UINT64_C(0x73746f72)
#define CHAPTER_MAX 24
#define FOR_GOOD_S 100000
#define LIMIT_PERCENT 20 /* of `errors`; smaller shares are no loss */
#define CONFIRM_S 30
#define NOTICED_S 12 /* a dead region has been voted down by then */
#define HARM_MAX_S 300
#define DEAD_WITHIN_S 51 /* as last_failure.c reckons it */

#define TELLS_OF_LOSS                                                                              \
    (ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_ERRORS) |                  \
     ALARM_BIT(ALARM_MOVE_STOPPED))

static const struct {
    const char *word;
    uint32_t seconds;
} kinds[] = {
#define X(name, word, seconds) [STORY_##name] = {word, seconds},
    STORY_TABLE(X)
#undef X
        [STORY_ALL] = {"all", 0},
};

/* A stretch of one region's health. */
struct chapter {
    uint32_t begin_s, end_s;
    uint32_t percent; /* of the requests fail; 100: the region is dead */
    bool recovers;    /* the share falls evenly to 0 */
    bool is_slow;     /* requests fail by their timeout */
    uint32_t blink_s; /* fails for so long, is well for as long, and so on; 0: fails throughout */
};

/* A process lives through one story at a time. */
static struct story {
    enum story_kind kind;
    struct chance chance;
    struct chapter chapters[2][CHAPTER_MAX];
    uint32_t chapter_count[2];
    uint32_t trouble_s;  /* a move is timed from then */
    uint32_t lossy_node; /* loses half of its probes to lossy_regions (bits) */
    uint32_t lossy_regions;

    uint64_t begin_us;
    struct chapter now[2];          /* with this second's share */
    uint32_t dead_s[2], alive_s[2]; /* of the last outage, and since its end */
    uint32_t active;
    uint32_t moved_s;                     /* the first switch; 0: none */
    uint64_t lost, lost_at_home, excused; /* in hundredths of a second */
    uint32_t errors_pages;                /* times that the alarm `errors` was opened */
    bool has_errors_page;
} story;

enum story_kind story_named(const char *word) {
    for (int kind = STORY_NONE + 1; kind <= STORY_ALL; kind++) {
        if (text_equal(kinds[kind].word, word)) {
            return (enum story_kind)kind;
        }
    }
    return STORY_NONE;
}

const char *story_word(enum story_kind kind) {
    return kinds[kind].word;
}

/* --- the stories --- */

static uint32_t draw(uint32_t least, uint32_t most) {
    return (uint32_t)chance_between(&story.chance, least, most);
}

static struct chapter *add(uint32_t region, uint32_t begin_s, uint32_t end_s, uint32_t percent) {
    struct chapter *chapter = &story.chapters[region][story.chapter_count[region]++];
    *chapter = (struct chapter){.begin_s = begin_s, .end_s = end_s, .percent = percent};
    return chapter;
}

static void draw_chapters(uint32_t region) {
    enum { WELL, DEAD, SICK, SLOW, BLINKING, RECOVERING };
    uint32_t at_s = region == HOME || draw(0, 1) == 0 ? 0 : draw(0, 300);
    while (at_s < kinds[STORY_DRAWN].seconds && story.chapter_count[region] < CHAPTER_MAX) {
        uint32_t health = draw(0, region == HOME ? 5 : 2) == 0 ? WELL : draw(DEAD, RECOVERING);
        uint32_t end_s = at_s + (draw(0, 1) == 0 ? draw(5, 60) : draw(60, 600));
        uint32_t percent = health == WELL                     ? 0
                           : health == SICK || health == SLOW ? draw(5, 90)
                                                              : 100;
        struct chapter *chapter = add(region, at_s, end_s, percent);
        chapter->is_slow = health == SLOW;
        chapter->recovers = health == RECOVERING;
        chapter->blink_s = health == BLINKING ? draw(2, 45) : 0;
        at_s = end_s;
    }
}

static void write_story(void) {
    uint32_t at_s = draw(60, 90);
    switch (story.kind) {
    case STORY_DEAD:
        (void)add(HOME, 0, FOR_GOOD_S, 100);
        break;
    case STORY_HALF:
    case STORY_THIRD:
        add(HOME, 0, FOR_GOOD_S, story.kind == STORY_HALF ? 50 : 30)->is_slow = draw(0, 1) == 0;
        break;
    case STORY_FEW:
        (void)add(HOME, 0, FOR_GOOD_S, 5);
        break;
    case STORY_SHORT: /* and in half of the worlds a few failures afterwards */
        at_s = draw(CONFIRM_S / 2, CONFIRM_S - 1);
        (void)add(HOME, 0, at_s, 100);
        (void)add(HOME, at_s, FOR_GOOD_S, 3 * draw(0, 1));
        break;
    case STORY_OBSERVER:
        story.lossy_node = draw(0, 2);
        story.lossy_regions = draw(0, 1) == 0 ? 1u << HOME : 1u << HOME | 1u << STANDBY;
        break;
    case STORY_BOTH:
        (void)add(HOME, 0, FOR_GOOD_S, 40);
        (void)add(STANDBY, 0, FOR_GOOD_S, 40);
        break;
    case STORY_SICK_STANDBY:
        story.trouble_s = 180;
        (void)add(HOME, 0, story.trouble_s, 30 * draw(0, 1));
        (void)add(HOME, story.trouble_s, FOR_GOOD_S, 100);
        (void)add(STANDBY, 0, FOR_GOOD_S, 30);
        break;
    case STORY_STANDBY_BLINKS:
        (void)add(HOME, 0, FOR_GOOD_S, 100);
        (void)add(STANDBY, 0, at_s, 100);
        (void)add(STANDBY, at_s + draw(6, 20), FOR_GOOD_S, 100);
        break;
    case STORY_THEN_DEAD:
        story.trouble_s = 600;
        (void)add(HOME, 0, story.trouble_s, 50);
        (void)add(HOME, story.trouble_s, FOR_GOOD_S, 100);
        break;
    case STORY_PACES:   /* paces.c */
    case STORY_WAY_OUT: /* cut_way_out */
        break;
    default:
        draw_chapters(HOME);
        draw_chapters(STANDBY);
        break;
    }
}

void story_draw(struct sim *sim) {
    memset(&story, 0, sizeof story);
    chance_seed(&story.chance, sim->options.seed ^ (uint64_t)sim->options.salt << 48 ^ SALT);
    story.kind = sim->options.story != STORY_ALL
                     ? sim->options.story
                     : (enum story_kind)(1 + sim->options.seed % (STORY_ALL - 1));
    sim->options.story = story.kind;
    ready_draw(sim); /* the default settings */
    sim->member_count = sim->node_count = 3;
    sim->service_count = sim->zone_count = sim->check_count = 1;
    sim->has_set = false;
    sim->lease_ms = 0;
    sim->errors_percent = story.kind == STORY_THEN_DEAD ? 0 : LIMIT_PERCENT;
    sim->errors_window_ms = 120000;
    if (story.kind == STORY_DRAWN && draw(0, 1) == 0) {
        sim->features |= WITH(CAPACITY) | (draw(0, 2) == 0 ? WITH(COLD) : WITH(WARM));
    }
    if (story.kind == STORY_DRAWN && draw(0, 1) == 0) {
        sim->cooldown_ms = 120000; /* the way back opens within the story */
        sim->max_moves = 4;
    }
    write_story();
}

static struct chapter chapter_at(uint32_t region, uint32_t second) {
    for (uint32_t i = 0; i < story.chapter_count[region]; i++) {
        struct chapter chapter = story.chapters[region][i];
        if (second < chapter.begin_s || second >= chapter.end_s) {
            continue;
        }
        if (chapter.recovers) {
            chapter.percent = 100 * (chapter.end_s - second) / (chapter.end_s - chapter.begin_s);
        }
        if (chapter.blink_s != 0 && (second - chapter.begin_s) / chapter.blink_s % 2 == 1) {
            chapter.percent = 0;
        }
        return chapter;
    }
    return (struct chapter){0};
}

enum probe_result_code story_probe(struct sim_node *node, uint32_t region) {
    if (node->sim->options.story == STORY_NONE || story.begin_us == 0) {
        return PROBE_OK;
    }
    if (node->place == story.lossy_node && (story.lossy_regions >> region & 1) != 0 &&
        draw(0, 1) == 0) {
        return PROBE_TIMEOUT;
    }
    const struct chapter *now = &story.now[region];
    return draw(1, 100) > now->percent ? PROBE_OK : now->is_slow ? PROBE_TIMEOUT : PROBE_STATUS;
}

/* --- second by second --- */

static void set_health(struct sim *sim, uint32_t region, uint32_t second) {
    struct chapter now = chapter_at(region, second);
    if (now.percent / 10 != story.now[region].percent / 10) {
        sim_say(sim, "story", "%s fails %u %%", world_regions[region], now.percent);
    }
    story.now[region] = now;
    if (now.percent < 100) {
        story.alive_s[region]++;
        return;
    }
    story.dead_s[region] = story.alive_s[region] > 0 ? 1 : story.dead_s[region] + 1;
    story.alive_s[region] = 0;
    if (sim->region_down_until_us[region] <= sim->now_us + SIM_SECOND) {
        sim->region_down_until_us[region] = sim->now_us + SIM_SECOND + 1;
    }
}

static uint32_t loss_in(uint32_t region) {
    return story.now[region].percent >= LIMIT_PERCENT ? story.now[region].percent : 0;
}

static void judge_switch(struct sim *sim, uint32_t to, uint32_t second) {
    story.moved_s = story.moved_s == 0 ? second + 1 : story.moved_s;
    /* Nothing vouches for a cold standby: it takes over from a dead region after `ready_within`. */
    if (!clusters_have_cold_standby(sim->clusters) && story.dead_s[to] >= NOTICED_S &&
        story.alive_s[to] < CONFIRM_S) {
        sim_broken(sim, "users go to a steady region (38)",
                   "%s was dead for %u s, and has been alive for %u s", world_regions[to],
                   story.dead_s[to], story.alive_s[to]);
    }
}

static void count_second(struct sim *sim, uint32_t second) {
    const struct state *state = world_newest_state(sim);
    uint64_t alarms = pages_about(sim->pages, "svc1", sim->now_us);
    char address[64];
    if (state->services[0].active != story.active) {
        story.active = state->services[0].active;
        judge_switch(sim, story.active, second);
    }
    target_answer(sim->target, 0, "svc1", address);
    uint32_t loss = loss_in(text_equal(address, "192.0.2.2") ? STANDBY : HOME);
    story.lost += loss;
    story.lost_at_home += loss_in(HOME);
    bool is_held = policy_cooldown_end_ms(state, 0) > state->time_ms ||
                   policy_flapping_end_ms(state, 0) > state->time_ms;
    if (is_held && (alarms & TELLS_OF_LOSS) != 0 && loss > loss_in(HOME)) {
        story.excused += loss - loss_in(HOME);
    }
    bool has_errors_page = (alarms & ALARM_BIT(ALARM_ERRORS)) != 0;
    story.errors_pages += has_errors_page && !story.has_errors_page;
    story.has_errors_page = has_errors_page;
}

/* --- the goals --- */

static void expect(struct sim *sim, bool holds, const char *goal) {
    if (!holds) {
        sim_broken(sim, "users are served", "story %s: %s (first move after %u s; 0: none)",
                   story_word(story.kind), goal, story.moved_s);
    }
}

static bool has_moved_within(uint32_t seconds) {
    return story.moved_s > story.trouble_s && story.moved_s <= story.trouble_s + seconds;
}

static void judge_goal(struct sim *sim, uint64_t alarms) {
    bool stays = story.moved_s == 0;
    switch (story.kind) {
    case STORY_DEAD:
        expect(sim, has_moved_within(DEAD_WITHIN_S), "a dead region is left in time");
        break;
    case STORY_HALF:
    case STORY_THIRD: /* story_print judges the time */
        expect(sim, !stays, "a region over its `errors` is left");
        break;
    case STORY_FEW:
        expect(sim, stays && alarms == 0, "nothing moves, and nobody is paged");
        break;
    case STORY_BOTH:
        expect(sim, stays, "nothing moves");
        expect(sim, story.errors_pages == 1 && story.has_errors_page, "one page stays open");
        expect(sim, strstr(pages_text(sim->pages, ALARM_ERRORS), "moving won't help") != NULL,
               "the page says that moving won't help");
        break;
    case STORY_SICK_STANDBY:
        expect(sim, has_moved_within(FOR_GOOD_S), "a sick standby beats a dead home");
        break;
    case STORY_THEN_DEAD: /* a run of failures may have been long enough before the death */
        expect(sim, !stays && story.moved_s <= story.trouble_s + DEAD_WITHIN_S + 3 * CONFIRM_S,
               "false alarms don't keep the service in a dead region");
        expect(sim, story.errors_pages <= 1, "errors are one page");
        break;
    case STORY_DRAWN:
    case STORY_PACES:
        break;
    default:
        expect(sim, stays, "nothing moves");
        break;
    }
}

static void judge_story(struct sim *sim) {
    struct story_row *row = &sim->stories.rows[story.kind];
    uint64_t alarms = pages_about(sim->pages, "svc1", story.begin_us);
    uint64_t allowed = story.lost_at_home + story.excused;
    uint64_t harm_s = story.lost > allowed ? (story.lost - allowed) / 100 : 0;
    *row =
        (struct story_row){1, alarms != 0, story.lost / 100, story.lost_at_home / 100, harm_s, {0}};
    if (story.moved_s != 0) {
        uint32_t after_s = story.moved_s > story.trouble_s ? story.moved_s - story.trouble_s : 0;
        row->moved_after_s[after_s < STORY_SECONDS_MAX ? after_s : STORY_SECONDS_MAX]++;
    }
    if (harm_s > HARM_MAX_S) {
        sim_broken(sim, "users are served", "they lost %llu s, and would have lost %llu s at home",
                   (unsigned long long)row->lost_s, (unsigned long long)row->lost_at_home_s);
    }
    judge_goal(sim, alarms);
}

/* Nothing that is judged happens after the move of these stories. */
static bool is_told(uint32_t second) {
    bool ends_early =
        story.kind == STORY_HALF || story.kind == STORY_THIRD || story.kind == STORY_SICK_STANDBY;
    return second >= kinds[story.kind].seconds ||
           (ends_early && story.moved_s != 0 && second >= story.moved_s + CONFIRM_S);
}

/* The nodes outside home reach their peers, but neither home nor their control hosts. `control`
 * notices the cut as late as it can, and the healing at its next try. */
static void cut_way_out(struct sim *sim) {
    uint32_t noticed_ms =
        PROBE_CONTROL_TRIES * PROBE_CONTROL_INTERVAL_MS + PROBE_CONTROL_TIMEOUT_MS;
    uint64_t healed_us = sim->now_us + draw(10, 3 * CONFIRM_S) * SIM_SECOND;
    for (uint32_t n = 0; n < sim->node_count; n++) {
        sim->unseen_until_us[n][HOME] = world_region_of(&sim->nodes[n]) == HOME ? 0 : healed_us;
    }
    world_run_until(sim, sim->now_us + noticed_ms * SIM_MS);
    for (uint32_t n = 0; n < sim->node_count; n++) {
        if (world_region_of(&sim->nodes[n]) != HOME) {
            sim->control_lost_until_us[n] = healed_us + draw(0, PROBE_CONTROL_INTERVAL_MS) * SIM_MS;
        }
    }
    world_run_until(sim, healed_us);
    sim_say(sim, "story", "the way out is open again");
}

void story_run(struct sim *sim) {
    ready_adopt(sim);
    people_transfer_to(&sim->nodes[draw(0, 2)]);
    world_run_until(sim, sim->now_us + 5 * SIM_SECOND);
    story.begin_us = sim->now_us;
    if (story.kind == STORY_PACES) {
        story.moved_s = paces_run(sim);
    }
    if (story.kind == STORY_WAY_OUT) {
        cut_way_out(sim);
    }
    if (story.kind == STORY_DEAD) {
        region_falls(sim, HOME, draw(0, 1) == 0 ? REGION_KILLED : REGION_SERVICES,
                     sim->now_us + FOR_GOOD_S * SIM_SECOND);
    }
    for (uint32_t second = 0; !is_told(second); second++) {
        set_health(sim, HOME, second);
        set_health(sim, STANDBY, second);
        world_run_until(sim, sim->now_us + SIM_SECOND);
        count_second(sim, second);
    }
    judge_story(sim);
}

/* --- the table --- */

void story_add_counts(struct story_counts *sum, const struct story_counts *part) {
    for (int kind = 0; kind < STORY_ALL; kind++) {
        struct story_row *to = &sum->rows[kind];
        const struct story_row *from = &part->rows[kind];
        to->worlds += from->worlds;
        to->paged += from->paged;
        to->lost_s += from->lost_s;
        to->lost_at_home_s += from->lost_at_home_s;
        to->most_harm_s = from->most_harm_s > to->most_harm_s ? from->most_harm_s : to->most_harm_s;
        for (uint32_t s = 0; s <= STORY_SECONDS_MAX; s++) {
            to->moved_after_s[s] += from->moved_after_s[s];
        }
    }
}

static uint64_t moved_within(const struct story_row *row, uint32_t seconds) {
    uint64_t worlds = 0;
    for (uint32_t s = 0; s <= seconds; s++) {
        worlds += row->moved_after_s[s];
    }
    return worlds;
}

/* The time within which that share of the moves came. */
static uint32_t percentile_s(const struct story_row *row, uint32_t percent) {
    uint32_t seconds = 0;
    while (moved_within(row, seconds) * 100 < moved_within(row, STORY_SECONDS_MAX) * percent) {
        seconds++;
    }
    return seconds;
}

uint64_t story_print(const struct story_counts *counts) {
    static const uint32_t goals_s[STORY_ALL] = {[STORY_HALF] = 180, [STORY_THIRD] = 300};
    uint64_t missed = 0;
    (void)printf("%-15s %6s %6s %6s %7s %6s %6s %7s %9s %10s\n", "STORY", "WORLDS", "PAGED",
                 "MOVED", "MEDIAN", "99%", "LAST", "LOST", "AT HOME", "MOST HARM");
    for (int kind = STORY_NONE + 1; kind < STORY_ALL; kind++) {
        const struct story_row *row = &counts->rows[kind];
        if (row->worlds == 0) {
            continue;
        }
        uint64_t late = goals_s[kind] == 0 ? 0 : row->worlds - moved_within(row, goals_s[kind]);
        bool misses = late > (row->worlds + 99) / 100;
        missed += misses;
        (void)printf("%-15s %6llu %6llu %6llu %6us %5us %5us %6llus %8llus %9llus%s\n",
                     kinds[kind].word, (unsigned long long)row->worlds,
                     (unsigned long long)row->paged,
                     (unsigned long long)moved_within(row, STORY_SECONDS_MAX),
                     percentile_s(row, 50), percentile_s(row, 99), percentile_s(row, 100),
                     (unsigned long long)(row->lost_s / row->worlds),
                     (unsigned long long)(row->lost_at_home_s / row->worlds),
                     (unsigned long long)row->most_harm_s, misses ? "  TOO LATE" : "");
    }
    return missed;
}
