/* The people on call: they adopt what has stopped, put right what others have changed by hand, and
 * do what pages tell them. */
#include "base/text.h"
#include "people_private.h"
#include "set/set.h"

/* Its plan went on without it. */
static bool has_failed_step(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        enum step_phase phase = execution->steps[i].phase;
        bool records = execution->steps[i].kind != STEP_SCALE &&
                       execution->steps[i].kind != STEP_BEFORE_SWITCH;
        if (records && (phase == STEP_REFUSED || phase == STEP_UNKNOWN)) {
            return true;
        }
    }
    return false;
}

static bool wants_adoption(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool stopped = execution->phase == EXECUTION_ENDED && !judge_is_of_capacity(execution) &&
                   (execution->result == RESULT_STOPPED || execution->result == RESULT_HALF_MOVED ||
                    (execution->result == RESULT_DONE && has_failed_step(execution)));
    return !execution_is_open(execution) &&
           (!service->adopted || service->released || service->half_moved || stopped);
}

/* Whether its records are as they were left before it, and its own result says nothing of them. A
 * move that switched, or sent a record, isn't excused by having been cancelled. */
static bool hides_what_was_left(const struct sim *sim, uint32_t s, const struct service *service) {
    const struct execution *execution = &service->execution;
    if (execution->kind == EXECUTION_READMIT || execution->kind == EXECUTION_ADOPT ||
        judge_is_of_capacity(execution)) {
        return true;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool switched = step->kind == STEP_SWITCH && step->phase == STEP_DONE;
        if (switched || (step->kind == STEP_DNS && step->attempts > 0)) {
            return false;
        }
    }
    return judge_left_open(sim, s) &&
           (execution->result == RESULT_CANCELLED || execution->result == RESULT_LAPSED);
}

static void put_right(struct sim *sim, uint32_t s, const struct service *service, uint32_t zone) {
    char address[64];
    target_address(sim->target, zone, service->name, address);
    const char *wanted = world_addresses[service->adopted ? service->active : EAST];
    bool ours = world_region_at(address) != NONE_INDEX &&
                (!sim->has_old_records[s] || text_equal(address, wanted));
    /* What has stopped or was released before a readmission, an adoption that only put fences back,
     * or a move that was cancelled at once, is as it was left, and status shows the latter:
     * TARGET_FOREIGN tells them. */
    bool left = hides_what_was_left(sim, s, service) && service->adopted && !service->half_moved &&
                !sim->faults_on && !text_equal(address, wanted);
    /* Somebody's. An adoption that is under way has looked at it already. Put right by hand, seldom
     * before Noctua has found it itself */
    if ((!ours || left) && !execution_is_open(&service->execution) &&
        (!sim->faults_on || chance_below(&sim->chance, 8) == 0)) {
        target_edit_record(sim->target, zone, service->name, wanted);
    }
}

/* An adoption takes what is there for true: records and replica set have to agree. False: they
 * can't, since a forced config has left that region out. */
static bool lead_where_the_record_says(struct sim *sim, uint32_t service) {
    uint32_t region = people_region_of_record(sim, service);
    if (service != 0 || sim->set == NULL || sim->set_steer != MONGO_STEER_CONFIG ||
        set_primary_region(sim->set) == region) {
        return true;
    }
    set_lead_to(sim->set, region);
    return set_has_voter(sim->set, region);
}

/* In the healing they make the zones say the same. */
static void make_records_agree(struct sim *sim, uint32_t service) {
    const char *name = world_services[service];
    char first[64];
    char other[64];
    target_address(sim->target, 0, name, first);
    for (uint32_t z = 1; z < sim->zone_count && !sim->faults_on; z++) {
        target_address(sim->target, z, name, other);
        if (!text_equal(first, other)) {
            target_edit_record(sim->target, z, name, first);
        }
    }
}

/* Whoever has let go of `prefer`, or has taken it back by hand in the middle of the move, must see
 * to it that the set doesn't go back by itself: nothing of the move does. Likewise where it was
 * refused, as on a set without a fence: the move shows the step and why, and goes on. */
static bool is_without_preference(struct sim *sim, const struct execution *execution) {
    if (execution_is_open(execution) && execution_kind_moves(execution->kind) &&
        set_touched_us(sim->set) >= judge_opened_us(sim, 0)) {
        return true;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_PREFER &&
            (step->phase == STEP_RELEASED || step->phase == STEP_REFUSED)) {
            return execution_is_open(execution);
        }
    }
    return false;
}

/* Whoever has changed the set by hand, or has adopted it with other priorities than the service
 * needs, is told that its primary isn't where the service is. A move sees to that by itself. */
static void lead_back(struct sim *sim, const struct service *service) {
    if (sim->set_steer != MONGO_STEER_CONFIG) {
        return; /* moves must end wherever the primary has gone */
    }
    bool moved = execution_kind_moves(service->execution.kind) &&
                 service->execution.result == RESULT_DONE &&
                 set_touched_us(sim->set) < judge_opened_us(sim, 0);
    bool at_rest =
        service->adopted && !service->half_moved && !execution_is_open(&service->execution);
    bool waits = !sim->faults_on && wants_adoption(service); /* which goes by the records */
    bool asked = !sim->faults_on || chance_below(&sim->set_chance, 8) == 0;
    bool astray = set_primary_region(sim->set) != service->active;
    bool split = !sim->faults_on && set_is_split(sim->set);
    if (at_rest && asked && !waits && ((astray && !moved) || split)) {
        if (set_has_voter(sim->set, service->active)) {
            set_lead_to(sim->set, service->active);
        } else { /* a forced config has left that region out, and its move was given up */
            people_act_as(sim, WISH_FAILOVER, 0, true);
        }
    }
    if (asked && is_without_preference(sim, &service->execution) &&
        set_primary_region(sim->set) != service->execution.to) {
        set_lead_to(sim->set, service->execution.to);
    }
}

void people_lead_back(struct sim *sim) {
    const struct state *state = people_leader_state(sim);
    if (state != NULL && sim->set != NULL) {
        lead_back(sim, &state->services[0]);
    }
}

/* What befalls a set in the middle of a move takes many moves to be seen. */
static void perhaps_move(struct sim *sim, const struct service *service) {
    bool often = sim->options.of_set || chance_below(&sim->set_chance, 3) == 0;
    bool asked = sim->faults_on && !sim->falls_often && often;
    enum people_wish wish =
        chance_below(&sim->set_chance, 2) == 0 ? WISH_FAILOVER : WISH_SWITCHOVER;
    if (asked && service->adopted && !execution_is_open(&service->execution) &&
        people_may_wish(sim, wish)) {
        people_act_as(sim, wish, 0, false);
    }
}

/* A service that nobody has adopted can't be moved: its records follow the replica set. */
static bool record_where_the_set_leads(struct sim *sim, uint32_t service) {
    const struct state *state = people_leader_state(sim);
    uint32_t region = set_primary_region(sim->set);
    bool may = !sim->faults_on && state != NULL && !service_is_managed(&state->services[service]) &&
               region < world_serving_count(sim);
    for (uint32_t z = 0; z < sim->zone_count && may; z++) {
        target_edit_record(sim->target, z, state->services[service].name, world_addresses[region]);
    }
    return may;
}

void people_adopt(struct sim *sim, uint32_t service) {
    make_records_agree(sim, service);
    bool agrees =
        lead_where_the_record_says(sim, service) || record_where_the_set_leads(sim, service);
    people_act_as(sim, agrees ? WISH_ADOPT : WISH_FAILOVER, service, true);
}

void people_prepare(struct sim *sim, uint32_t service, bool repairs) {
    people_act_as(sim, repairs ? WISH_REPAIR : WISH_PREPARE, service, true);
}

void people_heed_pages(struct sim *sim) {
    for (uint32_t s = 0; s < sim->service_count; s++) {
        uint64_t alarms = pages_about(sim->pages, world_services[s], sim->now_us);
        if ((alarms & ALARM_BIT(ALARM_APPROVAL_WANTED)) != 0) {
            if (!sim->faults_on || people_may_wish(sim, WISH_APPROVE)) {
                people_act_as(sim, WISH_APPROVE, s, false);
            }
        }
        if ((alarms & ALARM_BIT(ALARM_STORE_WRITABLE)) != 0) {
            runbooks_mend_store(sim->runbooks, s);
        }
        const struct state *state = people_leader_state(sim);
        bool regrets_rejection = !sim->faults_on && (alarms & ALARM_BIT(ALARM_MOVE_STOPPED)) != 0 &&
                                 state != NULL && state->services[s].execution.is_turn_rejected;
        if (regrets_rejection) {
            people_act_as(sim, WISH_APPROVE, s, true);
        }
        if (database_is_watched(sim) && sim->stores[s].exists && state != NULL) {
            store_heed_roles(sim, state, s, alarms);
        }
    }
}

void people_look_after(struct sim *sim) {
    people_look_after_nodes(sim);
    const struct state *state = people_leader_state(sim);
    if (state == NULL) {
        return;
    }
    if (state->spec_index == 0) {
        people_first_spec(sim);
        return;
    }
    runbooks_answer_switchovers(sim->runbooks);
    if (!sim->faults_on || chance_below(&sim->chance, 2) == 0) {
        people_heed_pages(sim);
    }
    if (sim->set != NULL) {
        lead_back(sim, &state->services[0]);
        perhaps_move(sim, &state->services[0]);
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t z = 0; z < sim->zone_count; z++) {
            put_right(sim, s, &state->services[s], z);
        }
        /* In a calm world, what a move has left stays for a while. */
        bool leaves_it = sim->is_calm && sim->faults_on &&
                         service_is_managed(&state->services[s]) &&
                         chance_below(&sim->chance, 4) != 0;
        if (wants_adoption(&state->services[s]) && !leaves_it) {
            people_adopt(sim, s);
        }
    }
}

void people_tidy(struct sim *sim) {
    const struct state *state = people_leader_state(sim);
    for (uint32_t s = 0; state != NULL && s < state->spec.service_count; s++) {
        for (uint32_t i = 0; i < 2 * state->override_count; i++) {
            people_act_as(sim, WISH_END, s, true);
        }
    }
    people_look_after(sim);
}
