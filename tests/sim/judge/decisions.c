/* Automatic moves, at the entry that decides or turns them and at the one that begins them
 * (invariants 5, 7, 8 and 10). */
#include "base/text.h"
#include "private.h"

static bool saw_it_down(const struct sim_node *node, const struct seen *seen, uint64_t suspect_us) {
    const struct sim *sim = node->sim;
    bool errors_go_on = false;
    bool is_fresh = false;
    for (uint32_t c = 0; c < WORLD_CHECK_MAX; c++) {
        const struct seen_failure *last = &seen->last_bad[c];
        bool stands = last->start_us >= sim->judged->rejoined_us[node->place] &&
                      last->start_us >= sim->control_lost_until_us[node->place] &&
                      last->until_us >= sim->judged->evidence_since_us;
        is_fresh = is_fresh || stands || last->start_us >= sim->judged->evidence_since_us;
        errors_go_on = errors_go_on || (sim->errors_percent != 0 &&
                                        last->start_us >= suspect_us + sim->confirm_ms * 995);
    }
    return (seen->down_us >= suspect_us || errors_go_on) && is_fresh;
}

/* Invariant 5, by the truth: nodes in enough other regions have had `fall` bad probes in a row that
 * all began after the suspicion, the last one after LEADER and the last TICK. The
 * last one may have begun before the TICK if the next result wasn't overdue at the TICK.
 * With `errors`, a bad probe after `confirm` takes the place of the row. */
static uint32_t regions_that_saw_it_down(struct sim *sim, const struct state *state,
                                         uint32_t service, uint32_t region, uint64_t suspect_us) {
    uint32_t regions = 0;
    for (uint32_t r = 0; r < WORLD_REGION_MAX; r++) {
        uint32_t nodes = 0;
        uint32_t down = 0;
        for (uint32_t n = 0; n < state->node_count; n++) {
            const struct sim_node *node = world_find_node(sim, state->nodes[n].id);
            if (text_equal(node->region, world_regions[r])) {
                nodes++;
                down += saw_it_down(node, &sim->seen[node->place][service][region], suspect_us) ||
                        (service == 0 &&
                         saw_it_down(node, &sim->seen_of_set[node->place][region], suspect_us));
            }
        }
        regions += r != region && down * 2 > nodes;
    }
    return regions;
}

static bool is_automatic_move(const struct execution *execution) {
    return execution->automatic && execution->kind != EXECUTION_REPAIR;
}

static void judge_window_of(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    uint64_t suspect_us = kept->suspect_us;
    if (kept->suspect_index != execution->suspect_index) {
        sim_broken(sim, "evidence (5)", "%s decided for a suspicion that was never seen",
                   service->name);
    }
    if (sim->now_us - suspect_us < sim->confirm_ms * 995) { /* clocks drift by 0.45 % */
        sim_broken(sim, "confirmed (5)", "%s was decided %.3f s after the suspicion", service->name,
                   (double)(sim->now_us - suspect_us) / 1e6);
    }
    uint32_t saw = regions_that_saw_it_down(sim, state, s, execution->from, suspect_us);
    if (saw < 2) {
        sim_broken(sim, "verdict (5)", "%s left %s, which only %u other regions saw down",
                   service->name, world_regions[execution->from], saw);
    }
    enum service_mode mode = state->spec.services[s].mode;
    bool asked = mode == MODE_ADVISE && kept->approved_index == execution->suspect_index;
    if (mode != MODE_AUTO && !asked) {
        sim_broken(sim, "one approval a window (7)", "%s moved by itself in mode %s", service->name,
                   mode_text(mode));
    }
}

void judge_decision(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_service *kept = &sim->judged->services[s];
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    if (!is_automatic_move(execution) || execution->decide_index != state->applied_index) {
        return;
    }
    kept->decide_leader_term = state->leader_term;
    sim->judged->decisions++;
    faults_at_moment(sim, 3);
    people_hear_of_decision(sim, s);
    if (judged_is_forbidden(sim->judged, state, service)) {
        sim_broken(sim, "no DECIDE under an override (8)", "%s epoch %llu", service->name,
                   (unsigned long long)execution->epoch);
    }
    if (!judged_is_turn(execution)) {
        judge_window_of(sim, state, s);
    } else {
        judge_turn(sim, state, s);
    }
    judge_pace(sim, state, s);
    judge_set_decision(sim, state, s);
}

/* Between DECIDE and the first intent: the same term, and nobody has said no. */
void judge_begin(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_service *kept = &sim->judged->services[s];
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    if (!is_automatic_move(execution) || execution->begun_index != state->applied_index) {
        return;
    }
    if (judged_is_forbidden(sim->judged, state, service)) {
        sim_broken(sim, "no first intent under an override (8)", "%s epoch %llu", service->name,
                   (unsigned long long)execution->epoch);
    }
    if (state->leader_term != kept->decide_leader_term) {
        sim_broken(sim, "begun where it was decided (5)", "%s: decided in term %llu, begun in %llu",
                   service->name, (unsigned long long)kept->decide_leader_term,
                   (unsigned long long)state->leader_term);
    }
}
