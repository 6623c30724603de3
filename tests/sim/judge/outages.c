/* Invariant 30: no silent outage. The world knows which regions serve; the judge believes only the
 * receiver of pages, and the document that `status` shows. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "explain/documents.h"
#include "base/text.h"
#include "private.h"
#include "pages.h"
#include "machine/parts.h"
#include "world.h"

#define LOOK_EVERY_US SIM_SECOND
#define MONTH_LOOK_EVERY_US (5 * SIM_SECOND)
#define PATIENCE_MS 60000
#define DECISION_MS 5000 /* from the end of `confirm` to the decision and its page */
#define NO_PROGRESS_US (63 * SIM_SECOND) /* a minute, and the next look at the alarms */
#define SHOWN_LATELY_US (6 * SIM_SECOND)

uint64_t judge_outage_within_us(struct sim *sim, uint32_t service) {
    uint64_t window_ms = sim->confirm_ms + DECISION_MS;
    return (paces_notice_ms(sim, service) + (window_ms > PATIENCE_MS ? window_ms : PATIENCE_MS)) *
           SIM_MS;
}

static bool is_down(const struct sim *sim, uint32_t region) {
    return !judge_is_up(sim, region) || regions_failing_percent(sim, region) == 100;
}

static bool is_paged_mode(const struct state *state, uint32_t s) {
    return s < state->spec.service_count && service_is_managed(&state->services[s]) &&
           state->spec.services[s].mode != MODE_OBSERVE;
}

/* The dead region that users are sent to; NONE_INDEX: they are served. Behind its switch, a move
 * has still to change the records. */
static uint32_t find_outage(const struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    char address[64];
    if (is_down(sim, service->active)) {
        return service->active;
    }
    if (!execution_is_moving(execution) || !execution_kind_moves(execution->kind) ||
        execution->from == NONE_INDEX || !is_down(sim, execution->from)) {
        return NONE_INDEX;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_DNS && !step_is_ended(step->phase)) {
            target_answer(sim->target, 0, service->name, address);
            bool stays = text_equal(address, world_addresses[execution->from]);
            return stays ? execution->from : NONE_INDEX;
        }
    }
    return NONE_INDEX;
}

/* Changes when a move begins or ends, or one of its steps ends. Another attempt is no progress. */
static uint64_t digest_move(const struct execution *execution) {
    uint64_t ended = 0;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        ended += step_is_ended(execution->steps[i].phase);
    }
    return execution->epoch << 8 | ended << 1 | execution_is_open(execution);
}

/* The node's probes fail, the node trusts them, it knows where the service is, and it reaches the
 * receiver. */
static bool could_page(const struct sim_node *node, const struct state *newest, uint32_t s,
                       uint32_t region) {
    const struct state *own = node_state(node);
    return own != NULL && !node->stalled && node->wanted && is_paged_mode(own, s) &&
           own->services[s].active == newest->services[s].active &&
           state_find_node(own, node->id) != NONE_INDEX &&
           node->sim->seen[node->place][s][region].is_failing && world_reaches_control(node) &&
           pages_are_reached(node);
}

/* The node that has been able to page for the longest time; NULL: none is. */
static struct sim_node *note_witnesses(struct sim *sim, const struct state *state, uint32_t s) {
    struct sim_outage *outage = &sim->outages[s];
    struct sim_node *oldest = NULL;
    for (uint32_t n = 0; n < sim->node_count; n++) {
        struct sim_node *node = &sim->nodes[n];
        if (!could_page(node, state, s, outage->region)) {
            outage->seen_us[n] = 0;
            continue;
        }
        uint64_t steps = digest_move(&node_state(node)->services[s].execution);
        if (outage->seen_us[n] != 0 && outage->known_steps[n] != steps) {
            outage->learnt_us[n] = sim->now_us;
        }
        outage->known_steps[n] = steps;
        if (outage->seen_us[n] == 0 || outage->seen_in_life[n] != node->life) {
            outage->seen_us[n] = sim->now_us;
            outage->seen_in_life[n] = node->life;
        }
        if (oldest == NULL || outage->seen_us[n] < outage->seen_us[oldest->place]) {
            oldest = node;
        }
    }
    return oldest;
}

/* --- what people have learnt --- */

/* Any page will do for an outage that a person has decided about (docs/reference/alarms.md). */
static bool was_paged(const struct sim *sim, const struct state *state, uint32_t s) {
    const char *name = state->services[s].name;
    if (judge_users_is_declined(sim, state, s)) {
        uint64_t enough = CALLS_FOR_HELP | ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_ERRORS);
        return (pages_about(sim->pages, name, sim->users.services[s].well_us) & enough) != 0;
    }
    /* The outage began after the look before, and a quick check pages before the next look. */
    uint64_t since_us = sim->outages[s].since_us - LOOK_EVERY_US;
    return (pages_of_outage(sim->pages, name, since_us) & CALLS_FOR_HELP) != 0;
}

static const char *text_of(const json_t *object, const char *key) {
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

/* The state isn't `ok`, and a concern names the service, says why, and names a command. */
static bool shows_outage(const json_t *status, const struct service *service, uint32_t s) {
    const json_t *row = json_array_get(json_object_get(status, "services"), s);
    const json_t *concerns = json_object_get(status, "concerns");
    bool is_named = false;
    for (size_t i = 0; i < json_array_size(concerns); i++) {
        const json_t *concern = json_array_get(concerns, i);
        bool is_loud = text_equal(text_of(concern, "level"), "now");
        is_named = is_named || (is_loud && text_equal(text_of(concern, "service"), service->name) &&
                                text_of(concern, "text")[0] != '\0' &&
                                text_starts_with(text_of(concern, "command"), "noctuactl "));
    }
    return is_named && !text_equal(text_of(row, "state"), "ok");
}

/* Inside the node that is asked. Until a node has caught up, it answers from its whole log. */
static void on_status(void *context) {
    struct sim_node *node = sim_current();
    struct sim_outage *outage = context;
    uint32_t s = (uint32_t)(outage - node->sim->outages);
    struct facts facts;
    node->api->calls.shown_facts(node->api->calls.context, &facts);
    if (s >= facts.state->spec.service_count) {
        return;
    }
    json_t *status = document_status(&facts);
    const json_t *concerns = json_object_get(status, "concerns");
    const json_t *first = NULL;
    for (size_t i = json_array_size(concerns); i-- > 0;) {
        const json_t *concern = json_array_get(concerns, i);
        first = text_equal(text_of(concern, "service"), world_services[s]) ? concern : first;
    }
    (void)snprintf(outage->status, sizeof outage->status,
                   "%s: %s The service's first concern (%s, `%s`): %s", node->name,
                   text_of(status, "summary"), text_of(first, "level"), text_of(first, "command"),
                   text_of(first, "text"));
    if (shows_outage(status, &facts.state->services[s], s)) {
        outage->shown_us = node->sim->now_us;
    }
    json_decref(status);
}

static bool is_shown(const struct sim *sim, const struct sim_outage *outage) {
    return outage->shown_us != 0 && sim->now_us - outage->shown_us <= SHOWN_LATELY_US;
}

bool judge_outage_is_told(struct sim *sim, uint32_t service) {
    const struct state *state = world_newest_state(sim);
    return state != NULL && is_shown(sim, &sim->outages[service]) && was_paged(sim, state, service);
}

static void judge_outage(struct sim *sim, const struct state *state, uint32_t s) {
    struct sim_outage *outage = &sim->outages[s];
    struct sim_node *witness = note_witnesses(sim, state, s);
    if (witness == NULL) {
        return;
    }
    uint64_t seen_us = outage->seen_us[witness->place];
    uint64_t due_us = seen_us + judge_outage_within_us(sim, s);
    if (due_us < outage->progress_us + NO_PROGRESS_US) {
        due_us = outage->progress_us + NO_PROGRESS_US;
    }
    bool is_paged = was_paged(sim, state, s);
    /* A node that has caught up times a move from when it learnt of it. Another node has paged. */
    if (is_paged && due_us < outage->learnt_us[witness->place] + NO_PROGRESS_US) {
        due_us = outage->learnt_us[witness->place] + NO_PROGRESS_US;
    }
    if (is_paged || sim->now_us + SHOWN_LATELY_US >= due_us) {
        sim_at_node(witness, sim->now_us, on_status, outage, false);
    }
    if (sim->now_us >= due_us && !(is_paged && is_shown(sim, outage))) {
        sim_broken(
            sim, "no silent outage (30)",
            "svc%u: %s has seen %s down for %.0f s, and %s; status of %s", s + 1, witness->name,
            world_regions[outage->region], (double)(sim->now_us - seen_us) / 1e6,
            is_paged ? "status doesn't say so" : "nobody was asked for help", outage->status);
    }
}

static void look_at_service(struct sim *sim, const struct state *state, uint32_t s) {
    struct sim_outage *outage = &sim->outages[s];
    uint32_t region = is_paged_mode(state, s) ? find_outage(sim, state, s) : NONE_INDEX;
    if (region == NONE_INDEX) {
        outage->since_us = 0;
        outage->shown_us = 0;
        return;
    }
    uint64_t steps = digest_move(&state->services[s].execution);
    if (outage->since_us == 0 || outage->region != region) {
        *outage = (struct sim_outage){.since_us = sim->now_us, .region = region, .steps = steps};
    }
    if (outage->steps != steps) {
        outage->steps = steps;
        outage->progress_us = sim->now_us;
    }
    judge_outage(sim, state, s);
}

static void on_look(void *context) {
    struct sim *sim = context;
    const struct state *state = world_newest_state(sim);
    for (uint32_t s = 0; state != NULL && s < sim->service_count; s++) {
        look_at_service(sim, state, s);
    }
    pages_judge_ends(sim->pages);
    sim_at(sim, sim->now_us + (sim->options.month ? MONTH_LOOK_EVERY_US : LOOK_EVERY_US), on_look,
           sim);
}

void judge_outages_begin(struct sim *sim) {
    on_look(sim);
}
