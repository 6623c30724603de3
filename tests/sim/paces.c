#include "paces.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "explain/documents.h"
#include "judge/truth.h"
#include "machine/parts.h"
#include "world.h"

#define HOME 0
#define SALT UINT64_C(0x70616365)
#define USUAL_TIMEOUT_MS 500
#define SLOWEST_MS 30000
#define FALL_IN_FAULTS_MAX 5 /* a world with faults would be too long with more */
#define LOOK_US (100 * SIM_MS)
#define FOR_GOOD_US (100000 * SIM_SECOND)

/* A process lives through one world at a time. */
static struct chance chance;
static uint64_t promised_ms[WORLD_SERVICE_MAX];
/* The promised time until a user without a cached answer is served. It is 0 if none was promised,
 * and once such a user has been served. */
static uint64_t served_ms[WORLD_SERVICE_MAX];

/* --- drawing --- */

/* Both ends of the range come often. */
static uint32_t draw(uint32_t least, uint32_t most) {
    uint64_t kind = chance_below(&chance, 8);
    return kind == 0 ? least : kind == 1 ? most : (uint32_t)chance_between(&chance, least, most);
}

/* A time-out just below an interval of up to 5 s: all that a replica set may have. */
static struct world_pace draw_close_pace(uint32_t fall_max) {
    uint32_t interval_ms = draw(1000, 5000);
    return (struct world_pace){interval_ms, draw(interval_ms * 4 / 5, interval_ms - 1),
                               draw(1, fall_max)};
}

static struct world_pace draw_pace(uint32_t fall_max) {
    static const uint32_t most_ms[] = {1000, 5000, SLOWEST_MS};
    if (chance_below(&chance, 4) == 0) {
        return draw_close_pace(fall_max);
    }
    struct world_pace pace;
    pace.interval_ms = draw(200, most_ms[chance_below(&chance, 3)]);
    pace.timeout_ms = draw(50, most_ms[chance_below(&chance, 3)]);
    pace.fall = draw(1, chance_below(&chance, 4) == 0 ? fall_max : 3);
    return pace;
}

static void draw_story(struct sim *sim) {
    sim->service_count = draw(1, WORLD_SERVICE_MAX);
    sim->check_count = chance_below(&chance, 3) == 0 ? WORLD_CHECK_MAX : 1;
    sim->errors_percent = 0;
    sim->confirm_ms = draw(0, chance_below(&chance, 4) == 0 ? 120 : 30) * UINT64_C(1000);
    sim->usual = chance_below(&chance, 4) == 0 ? MODE_ADVISE : MODE_AUTO;
    sim->failing = (enum world_failing)draw(FAILING_BY_CHANCE, FAILING_AT_ONCE);
    sim->has_set = chance_below(&chance, 4) == 0;
    sim->set_pace = draw_close_pace(FALL_IN_FAULTS_MAX);
}

void paces_draw(struct sim *sim) {
    const struct sim_options *options = &sim->options;
    chance_seed(&chance, options->seed ^ (uint64_t)options->salt << 48 ^ SALT);
    bool is_story = options->story == STORY_PACES;
    bool is_drawn = is_story || world_with(sim, WITH_PACES);
    if (is_story) {
        draw_story(sim);
    }
    for (uint32_t s = 0; s < WORLD_SERVICE_MAX; s++) {
        for (uint32_t c = 0; c < WORLD_CHECK_MAX; c++) {
            sim->paces[s][c] = is_drawn ? draw_pace(is_story ? CHECK_RUN_MAX : FALL_IN_FAULTS_MAX)
                                        : (struct world_pace){(uint32_t)sim->interval_ms,
                                                              USUAL_TIMEOUT_MS, WORLD_FALL};
        }
    }
    if (options->story ==
        STORY_WAY_OUT) { /* suspects before `control` notices, and is slower after */
        sim->paces[0][0] = (struct world_pace){4000, USUAL_TIMEOUT_MS, 1};
    }
}

void paces_fill_spec(const struct sim *sim, uint32_t service, struct spec_service *spec) {
    for (uint32_t c = 0; c < spec->check_count; c++) {
        const struct world_pace *pace = &sim->paces[service][c];
        spec->checks[c].interval_ms = pace->interval_ms;
        spec->checks[c].timeout_ms = pace->timeout_ms;
        spec->checks[c].fall = pace->fall;
    }
    if (spec->mongo.used && sim->set_pace.fall != 0) {
        spec->mongo.interval_ms = sim->set_pace.interval_ms;
        spec->mongo.timeout_ms = sim->set_pace.timeout_ms;
        spec->mongo.fall = sim->set_pace.fall;
    }
}

static uint64_t round_ms(const struct world_pace *pace) {
    return pace->interval_ms > pace->timeout_ms ? pace->interval_ms : pace->timeout_ms;
}

struct world_pace paces_in_force(struct sim *sim, uint32_t service) {
    const struct state *state = world_newest_state(sim);
    if (state == NULL || service >= state->spec.service_count) {
        return sim->paces[service][0];
    }
    const struct spec_check *check = &state->spec.services[service].checks[0];
    return (struct world_pace){check->interval_ms, check->timeout_ms, check->fall};
}

uint64_t paces_notice_ms(struct sim *sim, uint32_t service) {
    struct world_pace pace = paces_in_force(sim, service);
    return pace.fall * round_ms(&pace) + pace.timeout_ms;
}

/* --- the story --- */

/* The simulated name servers show a change at once, and users keep no answers. So the parts `dns`
 * and `ttl` are left out, and the other parts must hold by themselves. */
static uint64_t read_served_ms(const json_t *served) {
    uint64_t ms = (uint64_t)json_integer_value(json_object_get(served, "in_ms"));
    size_t i;
    const json_t *part;
    json_array_foreach(json_object_get(served, "parts"), i, part) {
        const char *word = json_string_value(json_object_get(part, "part"));
        if (text_equal(word, "dns") || text_equal(word, "ttl")) {
            ms -= (uint64_t)json_integer_value(json_object_get(part, "ms"));
        }
    }
    return ms;
}

/* Inside the leader. */
static void on_status(void *context) {
    struct sim_node *leader = context;
    struct facts facts;
    leader->api->calls.facts(leader->api->calls.context, &facts);
    json_t *status = document_status(&facts);
    for (uint32_t s = 0; s < leader->sim->service_count; s++) {
        const json_t *row = json_array_get(json_object_get(status, "services"), s);
        const char *words = json_string_value(json_object_get(row, "if_active_died"));
        const char *seconds = words == NULL ? NULL : strstr(words, " in ~");
        if (seconds == NULL) {
            sim_broken(leader->sim, "status promises a decision (34)", "svc%u: %s", s + 1,
                       words == NULL ? "no such service" : words);
        }
        promised_ms[s] = strtoull(seconds + strlen(" in ~"), NULL, 10) * 1000;
        served_ms[s] =
            leader->sim->usual == MODE_AUTO ? read_served_ms(json_object_get(row, "served")) : 0;
        if (leader->sim->usual == MODE_AUTO && served_ms[s] == 0) {
            sim_broken(leader->sim, "status promises when users are served (34)", "svc%u", s + 1);
        }
        sim_say(leader->sim, "status", "svc%u %s", s + 1, words);
    }
    json_decref(status);
}

/* Every answer takes half of its time-out or more, and still comes in time. */
static void pass_peak_of_load(struct sim *sim) {
    uint64_t longest_ms = 0;
    for (uint32_t s = 0; s < sim->service_count; s++) {
        for (uint32_t c = 0; c < sim->check_count; c++) {
            uint64_t ms = 4 * round_ms(&sim->paces[s][c]);
            longest_ms = ms > longest_ms ? ms : longest_ms;
        }
    }
    sim->slow_checks[HOME] = UINT32_MAX;
    sim->slow_percent[HOME] = 49;
    sim->region_slow_until_us[HOME] = FOR_GOOD_US;
    world_run_until(sim, sim->now_us + longest_ms * SIM_MS);
    sim_at_node(people_leader(sim), sim->now_us, on_status, people_leader(sim), false);
    world_run_until(sim, sim->now_us + LOOK_US);
    for (uint32_t s = 0; s < sim->service_count; s++) {
        if (!votes_say_alive(world_newest_state(sim), s, HOME)) {
            sim_broken(sim, "no move without a failure (10, 22)",
                       "svc%u isn't seen alive, although every answer comes in time", s + 1);
        }
    }
}

/* A gate of the replica set may forbid the move. The group must then say so within the time. */
static bool is_decided(const struct service *service) {
    const struct execution *execution = &service->execution;
    return (execution->automatic && execution->result != RESULT_LAPSED) ||
           service->suspect.note != NOTE_NONE;
}

/* With one check that hangs, only the moments of the probes and their jitter are left to chance. */
static void judge_tightness(struct sim *sim, uint32_t s, uint64_t took_ms) {
    bool is_plain = sim->check_count == 1 && sim->failing == FAILING_SLOWLY && sim->set == NULL;
    if (is_plain && promised_ms[s] > took_ms * 5 / 4 + 3 * round_ms(&sim->paces[s][0]) + 12000) {
        sim_broken(sim, "status promises little more than is needed (34)",
                   "svc%u: %.0f s were promised, and %.1f s needed", s + 1,
                   (double)promised_ms[s] / 1e3, (double)took_ms / 1e3);
    }
}

/* Returns whether a service's users still wait, within the promised time. A promise ends when a
 * gate of the replica set blocks the move. */
static bool judge_served(struct sim *sim, uint64_t begin_us) {
    const struct state *state = world_newest_state(sim);
    uint64_t took_ms = (sim->now_us - begin_us) / SIM_MS;
    bool waits = false;
    for (uint32_t s = 0; s < sim->service_count; s++) {
        uint32_t region = truth_users_region(sim, s, 0);
        bool is_served = region != HOME && truth_find_lack(sim, state, s, region) == LACKS_NOTHING;
        if (served_ms[s] == 0 || state->services[s].suspect.note == NOTE_BLOCKED) {
            served_ms[s] = 0;
        } else if (is_served) {
            sim_say(sim, "story", "svc%u served users after %.1f s of %.0f s", s + 1,
                    (double)took_ms / 1e3, (double)served_ms[s] / 1e3);
            served_ms[s] = 0;
        } else if (took_ms >= served_ms[s]) {
            sim_broken(sim, "status keeps its promise (34)", "svc%u served no users within %.0f s",
                       s + 1, (double)served_ms[s] / 1e3);
        }
        waits = waits || served_ms[s] != 0;
    }
    return waits;
}

uint32_t paces_run(struct sim *sim) {
    pass_peak_of_load(sim);
    uint64_t begin_us = sim->now_us;
    uint32_t awaited = (1u << sim->service_count) - 1;
    region_falls(sim, HOME, (enum region_fall)chance_below(&chance, REGION_FALL_COUNT),
                 begin_us + FOR_GOOD_US);
    while (awaited != 0) {
        world_run_until(sim, sim->now_us + LOOK_US);
        uint64_t took_ms = (sim->now_us - begin_us) / SIM_MS;
        for (uint32_t s = 0; s < sim->service_count; s++) {
            const struct world_pace *pace = &sim->paces[s][0];
            if ((awaited >> s & 1) == 0) {
                continue;
            }
            if (is_decided(&world_newest_state(sim)->services[s])) {
                sim_say(sim, "story", "svc%u was decided on after %.1f s of %.0f s", s + 1,
                        (double)took_ms / 1e3, (double)promised_ms[s] / 1e3);
                judge_tightness(sim, s, took_ms);
                awaited &= ~(1u << s);
            } else if (took_ms >= promised_ms[s]) {
                sim_broken(sim, "status keeps its promise (34)",
                           "svc%u wasn't decided on within %.0f s: interval %u ms, timeout %u ms, "
                           "fall %u, confirm %.0f s",
                           s + 1, (double)promised_ms[s] / 1e3, pace->interval_ms, pace->timeout_ms,
                           pace->fall, (double)sim->confirm_ms / 1e3);
            }
        }
        (void)judge_served(sim, begin_us);
    }
    uint32_t took_s = (uint32_t)((sim->now_us - begin_us) / SIM_SECOND) + 1;
    uint64_t end_us = sim->now_us + (BEGIN_WITHIN_MS + 1000) * SIM_MS;
    while (judge_served(sim, begin_us) || sim->now_us < end_us) {
        world_run_until(sim, sim->now_us + LOOK_US);
    }
    for (uint32_t s = 0; s < sim->service_count; s++) {
        const struct execution *execution = &world_newest_state(sim)->services[s].execution;
        if (execution->automatic && execution->result == RESULT_LAPSED) {
            sim_broken(sim, "status keeps its promise (34)", "svc%u didn't begin its move", s + 1);
        }
    }
    return took_s;
}
