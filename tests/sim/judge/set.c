/* What the replica set has done, against what the log says (invariants 2, 6, 11 to 15, 22 and
 * 32). Judged from the members themselves: set/watch.c. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "core/pending.h"
#include "core/policy.h"
#include "private.h"
#include "set/set.h"

#define NOT_HELD "a promotion that has begun is not held (35)"

#define SET_PLACE WORLD_ZONE_MAX /* among the chains: behind the zones' */
/* Between the look that a decision rests on and its place in the log. */
#define DECIDING_US (10 * SIM_SECOND)
/* Servers of 3.6 tell whole seconds, and the set is looked at twice a second. */
#define LAG_SLACK_US (2 * SIM_SECOND)

[[noreturn]] void judge_set_broken(struct sim *sim, const char *invariant, const char *words) {
    sim_broken(sim, invariant, "%s", words);
}

void judge_set_command(struct sim *sim, const bson_t *command) {
    static const struct {
        const char *name;
        enum mongo_steer forbidden_from;
    } commands[] = {{"replSetReconfig", MONGO_STEER_PRIMARY},
                    {"replSetStepUp", MONGO_STEER_NONE},
                    {"replSetStepDown", MONGO_STEER_NONE},
                    {"replSetAbortPrimaryCatchUp", MONGO_STEER_NONE},
                    {"replSetFreeze", MONGO_STEER_NONE}};
    for (size_t i = 0; i < ARRAY_LENGTH(commands); i++) {
        if (sim->set_steer >= commands[i].forbidden_from &&
            bson_has_field(command, commands[i].name)) {
            sim_broken(sim, "steers no more than the spec says (32)", "a node sends %s",
                       commands[i].name);
        }
    }
}

/* 11, of every config that a member takes, also of one that is lost again. */
void judge_set_accepted(struct sim *sim, const char *text) {
    struct fence fence;
    char eid[EID_SIZE];
    if (text[0] == '\0' || sim->loss.has_rivals) {
        return;
    }
    if (!fence_parse(text, WORLD_CLUSTER, &fence)) {
        sim_broken(sim, "fences are well-formed", "a member has the fence '%s'", text);
    }
    eid_format(eid, fence.service, fence.incarnation, fence.epoch, fence.step);
    const struct eids *needed = fence.burnt ? &sim->judged->closed : &sim->judged->attempted;
    if (!judged_has_eid(needed, eid)) {
        sim_broken(sim, "intent first (11)", "a member took %s without %s", text,
                   fence.burnt ? "a CLOSING" : "an ATTEMPT");
    }
}

void judge_set_fence(struct sim *sim, const char *before, const char *after, bool edited,
                     bool let_come) {
    struct fence fence;
    struct fence last;
    char eid[EID_SIZE];
    if (after[0] == '\0' || !fence_parse(after, WORLD_CLUSTER, &fence) ||
        (let_come && fence_parse(before, WORLD_CLUSTER, &last) && last.epoch > fence.epoch)) {
        judge_chain_ends(sim, SET_PLACE, "svc1");
        return;
    }
    eid_format(eid, fence.service, fence.incarnation, fence.epoch, fence.step);
    if (edited) {
        /* Whoever changed the config that a primary alone had took its fence along. Before 4.4 two
         * can have one version: then it may be the one that ours has not replaced. */
        bool is_older = fence_parse(before, WORLD_CLUSTER, &last) && last.epoch > fence.epoch;
        sim->judged->set_went_back = sim->judged->set_went_back || is_older;
        judge_chain_ends(sim, SET_PLACE, "svc1");
        judge_carried(sim, SET_PLACE, after, eid);
        return;
    }
    /* Unlike a zone's, a late adoption can't land again where there is no fence: its version is
     * used up. */
    judge_fence(sim, SET_PLACE, before[0] == '\0' ? "nothing" : before, after, eid);
}

/* 6: whom a decision wants to promote wasn't further behind than the spec allows. */
void judge_set_decision(struct sim *sim, const struct state *state, uint32_t s) {
    const struct spec_mongo *spec = &state->spec.services[s].mongo;
    const struct execution *execution = &state->services[s].execution;
    struct mongo_verdict verdict;
    if (!spec->used || sim->set_steer == MONGO_STEER_NONE) {
        return;
    }
    mongo_judge(spec, &execution->mongo, execution->to, &verdict);
    const char *host = verdict.member == NONE_INDEX
                           ? "nobody"
                           : execution->mongo.facts.members[verdict.member].host;
    uint64_t back_us = spec->max_lag_age_ms * SIM_MS + DECIDING_US;
    /* A later leader may commit the decision long after it was made, but never carries it out. */
    uint64_t decided_us = sim->judged->services[s].decided_us;
    decided_us = decided_us != 0 ? decided_us : sim->now_us;
    uint64_t since_us = decided_us > back_us ? decided_us - back_us : 0;
    uint64_t lag_us = set_least_lag_us(sim->set, host, since_us);
    if (lag_us > spec->max_lag_ms * SIM_MS + LAG_SLACK_US) {
        sim_broken(sim, "no promotion beyond the lag limit (6)", "%s lagged by %.1f s", host,
                   (double)lag_us / 1e6);
    }
    if (verdict.lag_ms > spec->max_lag_ms) {
        sim_broken(sim, "no promotion beyond the lag limit (6)",
                   "by the decision's own facts, the lag of %s is too long or unknown", host);
    }
}

static bool is_named(const struct set_step *step, const char *host) {
    for (uint32_t i = 0; i < step->host_count; i++) {
        if (text_equal(step->hosts[i], host)) {
            return true;
        }
    }
    return false;
}

static struct set_step *find_set_step(struct sim *sim, const char *text, enum step_kind kind) {
    struct judged *judged = sim->judged;
    struct fence fence;
    char eid[EID_SIZE];
    if (!fence_parse(text, WORLD_CLUSTER, &fence)) {
        return NULL;
    }
    eid_format(eid, fence.service, fence.incarnation, fence.epoch, fence.step);
    for (uint32_t i = judged->set_step_count; i-- > 0;) {
        if (text_equal(judged->set_steps[i].eid, eid)) {
            return judged->set_steps[i].kind == kind ? &judged->set_steps[i] : NULL;
        }
    }
    return NULL;
}

void judge_set_step(struct sim *sim, const struct state *state, uint32_t s, uint32_t i) {
    struct judged *judged = sim->judged;
    const struct execution *execution = &state->services[s].execution;
    const struct mongo_view *view = &execution->mongo;
    const struct step *step = &execution->steps[i];
    char eid[EID_SIZE];
    bool counts = step->kind == STEP_FORCE || step->kind == STEP_READMIT;
    if (!counts || step->attempts == 0) {
        return;
    }
    eid_format(eid, state->services[s].name, state->incarnation, execution->epoch, i);
    for (uint32_t k = judged->set_step_count; k-- > 0;) {
        if (text_equal(judged->set_steps[k].eid, eid)) {
            judged->set_steps[k].given_up = step->phase == STEP_UNKNOWN;
            return;
        }
    }
    if (judged->set_step_count == SET_STEP_MAX) {
        abort();
    }
    struct set_step *kept = &judged->set_steps[judged->set_step_count++];
    (void)TEXT_COPY(kept->eid, eid);
    kept->kind = step->kind;
    kept->automatic = execution->automatic;
    if (step->kind == STEP_READMIT) {
        (void)TEXT_COPY(kept->hosts[0], view->readmit);
        kept->host_count = 1;
        staging_at_readmission(sim);
    }
    for (uint32_t k = 0; k < view->facts.member_count && step->kind == STEP_FORCE; k++) {
        if ((view->dead >> k & 1) != 0) {
            (void)TEXT_COPY(kept->hosts[kept->host_count], view->facts.members[k].host);
            kept->host_count++;
        }
    }
}

/* A config is forced by the word of a person alone, about all those that are silent; a vote is
 * given back to one who was there, and close. */
void judge_set_opened(struct sim *sim, const struct state *state, uint32_t s) {
    const struct execution *execution = &state->services[s].execution;
    const struct spec_mongo *spec = &state->spec.services[s].mongo;
    const struct mongo_view *view = &execution->mongo;
    uint64_t back_us = spec->max_lag_age_ms * SIM_MS + DECIDING_US;
    uint64_t since_us = sim->now_us > back_us ? sim->now_us - back_us : 0;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        bool forces = execution->steps[i].kind == STEP_FORCE;
        bool readmits = execution->steps[i].kind == STEP_READMIT;
        for (uint32_t k = 0; k < view->facts.member_count && (forces || readmits); k++) {
            const struct mongo_member *member = &view->facts.members[k];
            bool dead = (view->dead >> k & 1) != 0;
            if (forces && (execution->automatic || dead == member->answers)) {
                sim_broken(sim, "nothing is forced but by a person's word", "%s %s", member->host,
                           dead ? "answered" : "was silent, and not declared dead");
            }
            if (!readmits || !text_equal(member->host, view->readmit)) {
                continue;
            }
            uint64_t lag_us = set_least_lag_us(sim->set, member->host, since_us);
            if (lag_us > spec->max_lag_ms * SIM_MS + LAG_SLACK_US ||
                !set_was_secondary(sim->set, member->host, since_us)) {
                sim_broken(sim, "no vote before it has caught up", "%s lagged by %.1f s",
                           member->host, (double)lag_us / 1e6);
            }
        }
    }
}

bool judge_set_forced(struct sim *sim, const char *fence, const char *const *out,
                      uint32_t out_count) {
    struct set_step *step = find_set_step(sim, fence, STEP_FORCE);
    if (step == NULL || step->automatic) {
        sim_broken(sim, "nothing is forced but by a person's word", "'%s'", fence);
    }
    if (step->carried_out) {
        sim_broken(sim, "forced at most once", "%s", fence);
    }
    step->carried_out = true;
    for (uint32_t i = 0; i < out_count; i++) {
        if (!is_named(step, out[i])) {
            sim_broken(sim, "nothing is forced but by a person's word",
                       "%s leaves %s out, which wasn't declared dead", fence, out[i]);
        }
    }
    sim->judged->set_went_back = sim->judged->set_went_back || step->given_up;
    return step->given_up;
}

bool judge_set_is_adopted(struct sim *sim, const char *text) {
    const struct state *state = world_newest_state(sim);
    struct fence fence;
    return state != NULL && state->services[0].execution.kind == EXECUTION_ADOPT &&
           fence_parse(text, WORLD_CLUSTER, &fence) &&
           fence.epoch == state->services[0].execution.epoch;
}

void judge_set_undone(struct sim *sim) {
    judge_chain_ends(sim, SET_PLACE, "svc1");
    sim->judged->set_went_back = true;
}

void judge_set_followed_old_side(struct sim *sim) {
    judge_users_excuse(sim, 0, EXCUSE_OLD_SIDE);
}

void judge_set_voter(struct sim *sim, const char *fence, const char *host) {
    const struct set_step *step = find_set_step(sim, fence, STEP_READMIT);
    if (step == NULL || !is_named(step, host)) {
        sim_broken(sim, "a vote is given by name", "%s votes again by %s", host, fence);
    }
}

void judge_set_kept(struct sim *sim, const char *fence, const char *host) {
    const struct set_step *step = find_set_step(sim, fence, STEP_READMIT);
    if (step == NULL || !is_named(step, host)) {
        sim_broken(sim, "a member comes back by name", "%s came by %s", host, fence);
    }
}

/* Nobody knows whether the last forced config is anywhere, so that whoever it has left out are the
 * set, as far as anybody can see. */
static bool is_force_unknown(const struct judged *judged) {
    bool unknown = false;
    for (uint32_t i = 0; i < judged->set_step_count; i++) {
        const struct set_step *step = &judged->set_steps[i];
        unknown = step->kind == STEP_FORCE ? step->given_up : unknown;
    }
    return unknown;
}

/* Whether a majority has taken the write of a step: in the new region, or with `steer: none` in any
 * region. eid NULL: any entry counts. */
static bool is_written(const struct sim *sim, uint32_t to, const char *eid, uint64_t since_us) {
    for (uint32_t region = 0; region < SET_REGION_COUNT; region++) {
        if ((region == to || sim->set_steer == MONGO_STEER_NONE) &&
            set_has_written_since(sim->set, region, since_us) &&
            (eid == NULL || set_has_acknowledged(sim->set, region, eid, since_us))) {
            return true;
        }
    }
    return false;
}

/* 15: users come only after a majority has taken a write, in this epoch; unless a person has
 * skipped mongo_data while that gate failed. */
void judge_set_switch(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    const struct execution *execution = &state->services[s].execution;
    bool checks = state->spec.services[s].mongo.write_check[0] != '\0';
    if (!execution->automatic && execution->gates[GATE_MONGO_DATA].result == GATE_SKIPPED) {
        return;
    }
    for (uint32_t i = 0; i < execution->step_count && sim->set != NULL; i++) {
        char eid[EID_SIZE];
        if (execution->steps[i].kind != STEP_WRITE || execution->steps[i].phase == STEP_RELEASED) {
            continue;
        }
        if (is_force_unknown(sim->judged) &&
            set_old_side_has_written_since(sim->set, execution->to, kept->opened_us)) {
            continue;
        }
        eid_format(eid, state->services[s].name, state->incarnation, execution->epoch, i);
        bool written = is_written(sim, execution->to, NULL, kept->opened_us);
        if (!written || (checks && !is_written(sim, execution->to, eid, kept->opened_us))) {
            sim_broken(sim, "switched after a majority write (15)", "%s: no %s in %s in epoch %llu",
                       state->services[s].name, written ? eid : "entry",
                       world_regions[execution->to], (unsigned long long)execution->epoch);
        }
    }
}

/* 2 and 22, at the end. */
bool judge_set_is_well(struct sim *sim, const struct service *service, struct error *why) {
    const char *missing = set_missing(sim->set);
    if (missing != NULL) {
        error_fill(why, ERROR_UNAVAILABLE, "nothing is lost that was acknowledged (37): %s",
                   missing);
        return false;
    }
    bool at_rest = service->adopted && !service->released && !service->half_moved &&
                   service->debt_count == 0 && !execution_is_open(&service->execution) &&
                   service->execution.result == RESULT_DONE;
    uint32_t region = set_primary_region(sim->set);
    if (at_rest && sim->set_steer == MONGO_STEER_CONFIG && region != service->active) {
        error_fill(why, ERROR_UNAVAILABLE,
                   "the primary follows (22): %s is active in %s, and the primary is in %s",
                   service->name, world_regions[service->active],
                   region < WORLD_REGION_MAX ? world_regions[region] : "no region");
        return false;
    }
    return true;
}

/* A promotion that has begun may have left the set without a primary, so no attempt is held. */
void judge_attempt(struct sim *sim, const struct state *state, const struct command *command) {
    const struct command_step *c = &command->step;
    const struct execution *execution = &state->services[c->service].execution;
    const struct step *step = &execution->steps[c->step];
    bool is_refused = command->term == state->leader_term && c->epoch == execution->epoch &&
                      execution->phase == EXECUTION_RUNNING && c->attempt == step->attempts + 1;
    if (is_refused && step->kind == STEP_PROMOTE &&
        (step->phase == STEP_INTENDED || step->phase == STEP_ATTEMPTED)) {
        sim_broken(sim, NOT_HELD, "svc%u: attempt %u is refused", c->service + 1, c->attempt);
    }
}

/* Collects the steps of the first service that have work to do, as bits. */
static void note_pending(void *context, const struct effect *effect) {
    *(uint64_t *)context |= (uint64_t)(effect->service == 0) << effect->step;
}

/* Apply refuses no attempt because of a ruling, so a ruling could hold it only in the leader. */
void judge_promotion_goes_on(struct sim *sim, const struct state *state) {
    const struct execution *execution = &state->services[0].execution;
    const struct step *step = execution_find_step(execution, STEP_PROMOTE);
    if (execution->phase != EXECUTION_RUNNING || step == NULL || step->phase != STEP_INTENDED) {
        return;
    }
    uint64_t pending = 0;
    state_pending(state, note_pending, &pending);
    if ((pending >> (step - execution->steps) & 1) == 0) {
        sim_broken(sim, NOT_HELD, "svc1: the leader has no attempt to make");
    }
}
