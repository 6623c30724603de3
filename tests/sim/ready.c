#include "ready.h"

#include <stdio.h>
#include <string.h>

#include "explain/documents.h"
#include "base/text.h"
#include "parts.h"
#include "set.h"
#include "world.h"

#define FAULT_MAX 2
#define LOOK_US (100 * SIM_MS)
#define ROUND_US (5 * SIM_SECOND)
#define SETTLE_US (120 * SIM_SECOND) /* for a group without faults to become ready */
/* Two rounds of inspect.every (node.c), and the time for a request to fail. */
#define NOTICE_US (60 * SIM_SECOND)
#define NEW_LEADER_US (30 * SIM_SECOND) /* to read its targets */
/* The window, two hand-overs, the longest wait for copies, and `prefer` with silent members. */
#define MOVE_WITHIN_US (300 * SIM_SECOND)
#define DOWN_US (3600 * SIM_SECOND)

/* What the leader says of its services. */
struct asking {
    struct sim_node *leader;
    bool answered;
    struct said {
        enum ready_answer answer;
        uint32_t active;
        char doubt[2 * REASON_SIZE]; /* the first of the worst rows */
    } services[WORLD_SERVICE_MAX];
};

static struct asking asked;

void ready_draw(struct sim *sim) {
    static const uint32_t sizes[] = {3, 3, 3, 5, 7};
    sim->member_count = sizes[chance_below(&sim->chance, ARRAY_LENGTH(sizes))];
    sim->node_count = sim->member_count;
    sim->usual = MODE_AUTO;
    sim->oldest_level = FEATURE_LEVEL_NEWEST;
    sim->disk_most_us = 2500;
    sim->unwished = 0;
    sim->set_checks_writes = true;
    /* The spec's defaults. A short `confirm` would hide faults: a dead node's votes count for 5 s.
     */
    sim->interval_ms = 2000;
    sim->confirm_ms = 30000;
    sim->cooldown_ms = 1800000;
    sim->max_moves = 2;
    sim->set_max_lag_ms = 10000;
    sim->set_max_lag_age_ms = 30000;
}

/* --- asking `ready` --- */

static const char *field(const json_t *row, const char *key) {
    const char *text = json_string_value(json_object_get(row, key));
    return text == NULL ? "" : text;
}

static void ask_about(struct sim *sim, const struct api_facts *facts, uint32_t s,
                      struct said *ret) {
    static struct move_preview preview;
    bool passes = false;
    size_t i;
    json_t *row;
    *ret = (struct said){ANSWER_FAILED, facts->state->services[s].active, "it isn't adopted"};
    if (document_ready_move(facts, s, NONE_INDEX, &preview) != CORE_OK) {
        return;
    }
    json_t *document = document_ready(facts, &preview, &passes);
    ret->answer = ANSWER_PASSED;
    json_array_foreach(json_object_get(document, "rows"), i, row) {
        const char *result = field(row, "result");
        enum ready_answer answer = text_equal(result, "pass")      ? ANSWER_PASSED
                                   : text_equal(result, "warning") ? ANSWER_WARNED
                                                                   : ANSWER_FAILED;
        if (answer != ANSWER_PASSED) {
            sim_say(sim, "ready", "svc%u: %s: %s: %s", s + 1, result, field(row, "what"),
                    field(row, "value"));
        }
        if (answer > ret->answer) {
            ret->answer = answer;
            (void)snprintf(ret->doubt, sizeof ret->doubt, "%s: %s", field(row, "what"),
                           field(row, "value"));
        }
    }
    json_decref(document);
}

static void on_ask(void *context) {
    struct asking *asking = context;
    struct sim *sim = asking->leader->sim;
    const struct api_calls *calls = &asking->leader->api->calls;
    struct api_facts facts;
    calls->facts(calls->context, &facts);
    asking->answered = facts.leads && facts.state->spec.service_count == sim->service_count;
    for (uint32_t s = 0; asking->answered && s < sim->service_count; s++) {
        ask_about(sim, &facts, s, &asking->services[s]);
    }
}

/* The worst answer. Without a leader `ready` fails. */
static const struct said *ask(struct sim *sim) {
    static const struct said nobody = {ANSWER_FAILED, 0, "nobody leads"};
    memset(&asked, 0, sizeof asked);
    asked.leader = people_leader(sim);
    if (asked.leader != NULL) {
        sim_at_node(asked.leader, sim->now_us, on_ask, &asked, false);
        world_run_until(sim, sim->now_us + LOOK_US);
    }
    const struct said *worst = &asked.services[0];
    for (uint32_t s = 0; s < sim->service_count; s++) {
        asked.services[s] = asked.answered ? asked.services[s] : nobody;
        worst = asked.services[s].answer > worst->answer ? &asked.services[s] : worst;
    }
    return worst;
}

static void await_no_doubt(struct sim *sim) {
    uint64_t end_us = sim->now_us + SETTLE_US;
    const struct said *said;
    while ((said = ask(sim))->answer != ANSWER_PASSED) {
        if (sim->now_us >= end_us) {
            sim_broken(sim, "a good group gets no warning (31)", "%s", said->doubt);
        }
        world_run_until(sim, sim->now_us + ROUND_US);
    }
}

/* --- the truth --- */

/* NULL: the service has left the region whole. Else what is missing. */
static const char *missing_of_move(struct sim *sim, uint32_t s, uint32_t lost) {
    const struct state *state = world_newest_state(sim);
    uint32_t to = 1 - lost; /* the third region is a witness */
    if (state == NULL || state->services[s].active != to) {
        return "it hasn't switched";
    }
    const struct service *service = &state->services[s];
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        char address[64];
        target_answer(sim->target, z, service->name, address);
        if (!text_equal(address, to == 0 ? "192.0.2.1" : "192.0.2.2")) {
            return "DNS doesn't answer the new region";
        }
    }
    if (s == 0 && sim->set != NULL && sim->set_steer != MONGO_STEER_NONE &&
        set_primary_region(sim->set) != to) {
        return "the primary isn't in the new region";
    }
    if (sim->clusters != NULL && !clusters_serve_all_users(sim->clusters, s, to)) {
        return "the new region has too few copies";
    }
    if (execution_is_open(&service->execution)) {
        return "the move hasn't ended";
    }
    return service->execution.result == RESULT_DONE ? NULL : "the move has ended, but not as done";
}

/* Whether all services that were in the region have left it. `ready` has promised that of some. */
static bool await_moves(struct sim *sim, const struct asking *before, uint32_t lost) {
    uint64_t end_us = sim->now_us + MOVE_WITHIN_US;
    bool all = false;
    while (!all && sim->now_us < end_us) {
        world_run_until(sim, sim->now_us + ROUND_US);
        all = true;
        for (uint32_t s = 0; s < sim->service_count; s++) {
            const struct said *said = &before->services[s];
            const char *missing = said->active == lost ? missing_of_move(sim, s, lost) : NULL;
            if (missing != NULL && said->answer == ANSWER_PASSED && sim->now_us >= end_us) {
                sim_broken(sim, "ready keeps its word (31)",
                           "`ready` passed for svc%u, and %llu s after the death of %s %s", s + 1,
                           (unsigned long long)(MOVE_WITHIN_US / SIM_SECOND), world_regions[lost],
                           missing);
            }
            all = all && missing == NULL;
        }
    }
    return all;
}

/* --- the course of a world --- */

void ready_adopt(struct sim *sim) {
    people_first_spec(sim);
    world_run_until(sim, sim->now_us + ROUND_US);
    people_first_spec(sim); /* the feature level has risen meanwhile */
    world_run_until(sim, sim->now_us + ROUND_US);
    people_tidy(sim);
    world_run_until(sim, sim->now_us + 2 * ROUND_US);
}

/* Returns whether leadership had to change. A fault may rule that out. */
static bool lead_from(struct sim *sim, uint32_t region) {
    const struct sim_node *leader = people_leader(sim);
    if (leader != NULL && world_region_of(leader) == region) {
        return false;
    }
    people_transfer_to(&sim->nodes[region]); /* the first node there */
    world_run_until(sim, sim->now_us + ROUND_US);
    return true;
}

static void count(struct ready_row *row, enum ready_answer answer, bool moved) {
    row->said[answer]++;
    row->moved[answer] += moved;
}

/* Returns how many. */
static uint32_t draw_faults(struct sim *sim, enum lasting_fault faults[FAULT_MAX]) {
    uint32_t fault_count = 1 + (uint32_t)chance_below(&sim->chance, FAULT_MAX);
    for (uint32_t i = 0; i < fault_count; i++) {
        faults[i] = lasting_draw(sim);
    }
    return fault_count;
}

/* Returns how many it planted. */
static uint32_t plant(struct sim *sim, const enum lasting_fault *faults, uint32_t fault_count,
                      bool at_start) {
    uint32_t planted = 0;
    for (uint32_t i = 0; i < fault_count; i++) {
        if (lasting_is_from_the_start(faults[i]) == at_start) {
            lasting_plant(sim, faults[i]);
            planted++;
        }
    }
    return planted;
}

void ready_run(struct sim *sim) {
    static const enum region_fall falls[] = {REGION_KILLED, REGION_STALLED};
    enum lasting_fault faults[FAULT_MAX];
    uint32_t fault_count = draw_faults(sim, faults);
    bool begins_well = plant(sim, faults, fault_count, true) == 0;
    ready_adopt(sim);
    (void)lead_from(sim, 0);
    if (begins_well) {
        await_no_doubt(sim);
    }
    (void)plant(sim, faults, fault_count, false);
    world_run_until(sim, sim->now_us + NOTICE_US);
    if (lead_from(sim, 0)) {
        world_run_until(sim, sim->now_us + NEW_LEADER_US);
    }
    enum ready_answer answer = ask(sim)->answer;
    struct asking before = asked;
    uint32_t lost = before.services[0].active;
    sim->ready.leaders_died += before.answered && world_region_of(before.leader) == lost;
    region_falls(sim, lost, falls[chance_below(&sim->chance, ARRAY_LENGTH(falls))],
                 sim->now_us + DOWN_US);
    lasting_on_death_of_region(sim);
    bool moved = await_moves(sim, &before, lost);
    sim_say(sim, "world", "`ready` had %s, and the services %s",
            (const char *const[]){"passed", "warned", "failed"}[answer],
            moved ? "moved" : "stayed");
    count(&sim->ready.all, answer, moved);
    for (uint32_t i = 0; i < fault_count && (i == 0 || faults[i] != faults[0]); i++) {
        count(&sim->ready.by_fault[faults[i]], answer, moved);
    }
}

/* --- the table --- */

static void add_row(struct ready_row *sum, const struct ready_row *part) {
    for (int a = 0; a < ANSWER_COUNT; a++) {
        sum->said[a] += part->said[a];
        sum->moved[a] += part->moved[a];
    }
}

void ready_add_counts(struct ready_counts *sum, const struct ready_counts *part) {
    add_row(&sum->all, &part->all);
    for (int f = 0; f < LASTING_COUNT; f++) {
        add_row(&sum->by_fault[f], &part->by_fault[f]);
    }
    sum->leaders_died += part->leaders_died;
}

static uint64_t worlds_of(const struct ready_row *row) {
    return row->said[ANSWER_PASSED] + row->said[ANSWER_WARNED] + row->said[ANSWER_FAILED];
}

void ready_print(const struct ready_counts *counts) {
    (void)printf("%-17s %15s %15s %15s\n", "LASTING FAULT", "PASSED (MOVED)", "WARNED (MOVED)",
                 "FAILED (MOVED)");
    for (int f = 0; f < LASTING_COUNT; f++) {
        const struct ready_row *row = &counts->by_fault[f];
        (void)printf("%-17s", lasting_text((enum lasting_fault)f));
        for (int a = 0; a < ANSWER_COUNT; a++) {
            char cell[48];
            (void)snprintf(cell, sizeof cell, "%llu (%llu)", (unsigned long long)row->said[a],
                           (unsigned long long)row->moved[a]);
            (void)printf(" %15s", cell);
        }
        (void)printf("%s\n", worlds_of(row) == 0 ? "  NEVER MET" : "");
    }
    uint64_t passed = counts->all.said[ANSWER_PASSED];
    (void)printf("`ready` had passed without a warning in %llu of %llu worlds%s; the leader died "
                 "with the region in %llu\n",
                 (unsigned long long)passed, (unsigned long long)worlds_of(&counts->all),
                 passed == 0 ? "  NEVER MET" : "", (unsigned long long)counts->leaders_died);
}
