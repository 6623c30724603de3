#include "ready.h"

#include <stdio.h>
#include <string.h>

#include "explain/documents.h"
#include "base/text.h"
#include "explain/ready.h"
#include "machine/parts.h"
#include "set/set.h"
#include "world.h"

#define FAULT_MAX 2
#define TRY_MAX 5 /* sets of faults in one world */
#define HANGING_S 900
#define FEW_WORLDS 12 /* in a smaller run, chance decides how many are judged */
#define LOOK_US (100 * SIM_MS)
#define ROUND_US (5 * SIM_SECOND)
#define SETTLE_US (120 * SIM_SECOND) /* for a group without faults to become ready */
/* Two rounds of inspect.every (node.c), and the time for a request to fail. */
#define NOTICE_US (60 * SIM_SECOND)
#define NEW_LEADER_US (30 * SIM_SECOND) /* to read its targets */
/* The window, two hand-overs, the longest wait for copies, and `prefer` with silent members. */
#define MOVE_WITHIN_US (300 * SIM_SECOND)
#define DOWN_US (3600 * SIM_SECOND)

/* What `ready` promises if the active region dies now. */
enum promise { PROMISE_NOTHING, PROMISE_ALL_BUT_COPIES, PROMISE_ALL };

/* What the leader says of its services. */
struct asking {
    struct sim_node *leader;
    bool answered;
    struct said {
        enum ready_answer answer;
        enum promise promise;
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

/* A warning takes back only what its row says (docs/reference/ready.md). Any other warning means a
 * slower or an untold move, which must still end whole. */
static enum promise promise_despite(const struct sim *sim, const json_t *warning) {
    static const struct {
        const char *what, *words; /* the row's name begins so, and its value has these */
        enum promise promise;
    } excuses[] = {
        {"cooldown", "", PROMISE_NOTHING},
        {"flapping", "", PROMISE_NOTHING},
        {"mongo_majority", "", PROMISE_NOTHING},
        {"mongo_data", "", PROMISE_NOTHING},
        {"mongo lag", "", PROMISE_NOTHING},
        {"disk", "", PROMISE_NOTHING},
        {"peak", "", PROMISE_ALL_BUT_COPIES},
        {"capacity", "", PROMISE_ALL_BUT_COPIES},
        {"reach", "can't use kubernetes", PROMISE_ALL_BUT_COPIES},
    };
    /* A route through the active region is a second failure. Another node must lead then, and these
     * rows say that some node can't. */
    const char *what = field(warning, "what");
    if (sim->lasting.routed_by_home != 0 &&
        (text_equal(what, "reach") || text_equal(what, "links"))) {
        return PROMISE_NOTHING;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(excuses); i++) {
        if (text_starts_with(what, excuses[i].what) &&
            strstr(field(warning, "value"), excuses[i].words) != NULL) {
            return excuses[i].promise;
        }
    }
    return PROMISE_ALL;
}

/* Nobody tries a standby in these worlds, so this warning is due in a good group too. It excuses
 * nothing. */
static bool is_untried_standby(const json_t *row) {
    return text_equal(field(row, "what"), "try") && text_equal(field(row, "result"), "warning") &&
           strstr(field(row, "value"), "is a cold standby, and hasn't been tried") != NULL;
}

static void ask_about(struct sim *sim, const struct facts *facts, uint32_t s, struct said *ret) {
    static struct move_preview preview;
    bool passes = false;
    size_t i;
    json_t *row;
    *ret = (struct said){ANSWER_FAILED, PROMISE_NOTHING, facts->state->services[s].active,
                         "it isn't adopted"};
    if (document_ready_move(facts, s, NONE_INDEX, &preview) != CORE_OK) {
        return;
    }
    json_t *document = document_ready(facts, &preview, &passes);
    ret->answer = ANSWER_PASSED;
    ret->promise = PROMISE_ALL;
    json_array_foreach(json_object_get(document, "rows"), i, row) {
        const char *result = field(row, "result");
        if (is_untried_standby(row)) {
            continue;
        }
        enum ready_answer answer = text_equal(result, "pass")      ? ANSWER_PASSED
                                   : text_equal(result, "warning") ? ANSWER_WARNED
                                                                   : ANSWER_FAILED;
        if (answer != ANSWER_PASSED) {
            enum promise left =
                answer == ANSWER_WARNED ? promise_despite(sim, row) : PROMISE_NOTHING;
            ret->promise = left < ret->promise ? left : ret->promise;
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
    const struct operator_calls *calls = &asking->leader->api->calls;
    struct facts facts;
    calls->facts(calls->context, &facts);
    asking->answered = facts.leads && facts.state->spec.service_count == sim->service_count;
    for (uint32_t s = 0; asking->answered && s < sim->service_count; s++) {
        ask_about(sim, &facts, s, &asking->services[s]);
    }
}

/* The worst answer. Without a leader `ready` fails. */
static const struct said *ask(struct sim *sim) {
    static const struct said nobody = {ANSWER_FAILED, PROMISE_NOTHING, 0, "nobody leads"};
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

/* Faults alone may move a service. It is then in its cooldown, and `ready` rightly warns. */
static bool has_begun_a_move(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    bool has = false;
    for (uint32_t s = 0; state != NULL && s < state->spec.service_count; s++) {
        has = has || execution_kind_moves(state->services[s].execution.kind);
    }
    return has;
}

static void await_no_doubt(struct sim *sim) {
    uint64_t end_us = sim->now_us + SETTLE_US;
    const struct said *said;
    while ((said = ask(sim))->answer != ANSWER_PASSED && !has_begun_a_move(sim)) {
        if (sim->now_us >= end_us) {
            sim_broken(sim, "a good group gets no warning (31)", "%s", said->doubt);
        }
        world_run_until(sim, sim->now_us + ROUND_US);
    }
}

/* --- the truth --- */

/* NULL: the service has left the region whole. Else what is missing. */
static const char *missing_of_move(struct sim *sim, uint32_t s, uint32_t lost,
                                   enum promise promise) {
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
    if (promise == PROMISE_ALL_BUT_COPIES) {
        return NULL; /* the move stays open for as long as it can't raise them */
    }
    if (sim->clusters != NULL && !clusters_serve_all_users(sim->clusters, s, to)) {
        return "the new region has too few copies";
    }
    if (execution_is_open(&service->execution)) {
        return "the move hasn't ended";
    }
    return service->execution.result == RESULT_DONE ? NULL : "the move has ended, but not as done";
}

/* A limit (docs/topics/mongodb.md): `ready` sees the lag of one moment, and may miss members that
 * are too slow to take over from a primary elsewhere. The move must page then. */
static bool is_excused(struct sim *sim, uint32_t s, uint32_t to) {
    uint64_t alarms = pages_about(sim->pages, world_services[s], sim->now_us);
    bool is = s == 0 && sim->set != NULL && set_is_too_slow_for_handover(sim->set, to) &&
              set_primary_region(sim->set) != to && (alarms & CALLS_FOR_HELP) != 0;
    if (is) {
        judge_users_excuse(sim, s, EXCUSE_SLOW_MEMBERS);
    }
    return is;
}

/* Every service that was in the region must leave it as `ready` has promised. */
static void await_moves(struct sim *sim, const struct asking *before, uint32_t lost) {
    uint64_t end_us = sim->now_us + MOVE_WITHIN_US;
    bool all = false;
    while (!all && sim->now_us < end_us) {
        world_run_until(sim, sim->now_us + ROUND_US);
        all = true;
        for (uint32_t s = 0; s < sim->service_count; s++) {
            const struct said *said = &before->services[s];
            const char *missing =
                said->active == lost ? missing_of_move(sim, s, lost, said->promise) : NULL;
            if (missing != NULL && said->promise != PROMISE_NOTHING && sim->now_us >= end_us &&
                !is_excused(sim, s, 1 - lost)) {
                sim_broken(sim, "ready keeps its word (31)",
                           "`ready` %s for svc%u, and %llu s after the death of %s %s",
                           said->answer == ANSWER_PASSED ? "passed" : "only warned", s + 1,
                           (unsigned long long)(MOVE_WITHIN_US / SIM_SECOND), world_regions[lost],
                           missing);
            }
            all = all && missing == NULL;
        }
    }
}

/* --- the course of a world --- */

void ready_adopt(struct sim *sim) {
    people_first_spec(sim);
    world_run_until(sim, sim->now_us + ROUND_US);
    people_first_spec(sim); /* the first may have found no leader */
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

struct faults {
    enum lasting_fault list[FAULT_MAX];
    uint32_t count;
};

static struct faults draw_faults(struct sim *sim, bool at_start) {
    struct faults faults = {.count = 1 + (uint32_t)chance_below(&sim->chance, FAULT_MAX)};
    for (uint32_t i = 0; i < faults.count; i++) {
        do {
            faults.list[i] = lasting_draw(sim);
        } while (!at_start && lasting_is_from_the_start(faults.list[i]));
    }
    return faults;
}

/* Returns how many it planted. */
static uint32_t plant(struct sim *sim, const struct faults *faults, bool at_start) {
    uint32_t planted = 0;
    for (uint32_t i = 0; i < faults->count; i++) {
        if (lasting_is_from_the_start(faults->list[i]) == at_start) {
            lasting_plant(sim, faults->list[i]);
            planted++;
        }
    }
    return planted;
}

/* Plants the faults, and asks `ready` when they have lasted. Returns whether it promises a move. */
static bool try_faults(struct sim *sim, const struct faults *faults) {
    (void)plant(sim, faults, false);
    world_run_until(sim, sim->now_us + NOTICE_US);
    if (lead_from(sim, 0)) {
        world_run_until(sim, sim->now_us + NEW_LEADER_US);
    }
    enum ready_answer answer = ask(sim)->answer;
    bool promises = false;
    for (uint32_t s = 0; s < sim->service_count; s++) {
        const struct said *said = &asked.services[s];
        promises = promises ||
                   (said->promise != PROMISE_NOTHING && said->active == asked.services[0].active);
    }
    for (uint32_t i = 0; i < faults->count && (i == 0 || faults->list[i] != faults->list[0]); i++) {
        sim->ready.by_fault[faults->list[i]].said[answer]++;
        sim->ready.by_fault[faults->list[i]].judged += promises;
    }
    sim->ready.judged += promises;
    sim->ready.unwarned += answer == ANSWER_PASSED;
    return promises;
}

/* A node whose first test of Route 53 succeeds by chance may get leadership, but only once. */
static void hang_zones_for_all(struct sim *sim) {
    uint32_t changes = lasting_hang_zones_for_all(sim, HANGING_S);
    if (changes >= sim->node_count) {
        sim_broken(sim, "leadership doesn't circle",
                   "it changed %u times among %u nodes while Route 53 hung for all alike", changes,
                   sim->node_count);
    }
}

static void settle(struct sim *sim) {
    await_no_doubt(sim);
    if (lead_from(sim, 0)) {
        await_no_doubt(sim);
    }
}

void ready_run(struct sim *sim) {
    static const enum region_fall falls[] = {REGION_KILLED, REGION_STALLED};
    struct faults faults = draw_faults(sim, true);
    bool begins_well = plant(sim, &faults, true) == 0;
    ready_adopt(sim);
    (void)lead_from(sim, 0);
    if (begins_well && chance_below(&sim->chance, 6) == 0) {
        hang_zones_for_all(sim);
    }
    if (begins_well) {
        settle(sim);
    }
    for (uint32_t tries = 1; !try_faults(sim, &faults) && tries < TRY_MAX && !has_begun_a_move(sim);
         tries++) {
        lasting_mend(sim);
        settle(sim);
        faults = draw_faults(sim, false);
    }
    struct asking before = asked;
    uint32_t lost = before.services[0].active;
    sim->ready.worlds++;
    sim->ready.leaders_died += before.answered && world_region_of(before.leader) == lost;
    region_falls(sim, lost, falls[chance_below(&sim->chance, ARRAY_LENGTH(falls))],
                 sim->now_us + DOWN_US);
    lasting_on_death_of_region(sim);
    await_moves(sim, &before, lost);
}

/* --- the table --- */

void ready_add_counts(struct ready_counts *sum, const struct ready_counts *part) {
    for (int f = 0; f < LASTING_COUNT; f++) {
        for (int a = 0; a < ANSWER_COUNT; a++) {
            sum->by_fault[f].said[a] += part->by_fault[f].said[a];
        }
        sum->by_fault[f].judged += part->by_fault[f].judged;
    }
    sum->worlds += part->worlds;
    sum->judged += part->judged;
    sum->unwarned += part->unwarned;
    sum->leaders_died += part->leaders_died;
}

uint64_t ready_print(const struct ready_counts *counts) {
    (void)printf("%-17s %8s %8s %8s %8s\n", "LASTING FAULT", "PASSED", "WARNED", "FAILED",
                 "JUDGED");
    for (int f = 0; f < LASTING_COUNT; f++) {
        const struct ready_row *row = &counts->by_fault[f];
        uint64_t times = 0;
        (void)printf("%-17s", lasting_text((enum lasting_fault)f));
        for (int a = 0; a < ANSWER_COUNT; a++) {
            (void)printf(" %8llu", (unsigned long long)row->said[a]);
            times += row->said[a];
        }
        (void)printf(" %8llu%s\n", (unsigned long long)row->judged,
                     times == 0 ? "  NEVER MET" : "");
    }
    bool too_few = counts->worlds >= FEW_WORLDS && 3 * counts->judged < 2 * counts->worlds;
    (void)printf(
        "`ready` was held to its word in %llu of %llu worlds%s, in %llu without a warning; "
        "the leader died with the region in %llu\n",
        (unsigned long long)counts->judged, (unsigned long long)counts->worlds,
        too_few ? "  TOO FEW" : "", (unsigned long long)counts->unwarned,
        (unsigned long long)counts->leaders_died);
    return too_few;
}
