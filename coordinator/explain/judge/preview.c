/* Builds the preview of a move or another operation (see explain/preview.h). The functions of
 * core/policy.h evaluate the gates and make the plan. This file adjusts the gates' results to the
 * kind of operation, and computes the plan's hash. */
#include "explain/preview.h"

#include <assert.h>
#include <inttypes.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "base/buffer.h"
#include "base/text.h"
#include "explain/document_memory.h"
#include "core/epoch.h"
#include "core/adoption.h"
#include "core/errors.h"
#include "core/move.h"
#include "explain/group.h"
#include "explain/held_move.h"
#include "explain/replica_set.h"
#include "explain/dns.h"
#include "core/tries.h"
#include "explain/tries.h"

uint32_t preview_judge_regions(const struct facts *facts, uint32_t service,
                               enum gate why_not[REGION_MAX]) {
    struct policy_input own;
    return policy_choose_destination(facts->state, facts_policy_input(facts, &own), service,
                                     why_not);
}

uint32_t preview_choose_destination(const struct facts *facts, uint32_t service) {
    enum gate why_not[REGION_MAX];
    return preview_judge_regions(facts, service, why_not);
}

uint32_t preview_choose_standby(const struct facts *facts, uint32_t service,
                                enum gate why_not[REGION_MAX]) {
    struct policy_input own;
    return policy_choose_standby(facts->state, facts_policy_input(facts, &own), service, why_not);
}

uint32_t preview_first_standby(const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    bool is_at_home = state->services[service].active == spec->home;
    return is_at_home && spec->target_count > 0 ? spec->targets[0] : spec->home;
}

uint32_t preview_choose_tried(const struct facts *facts, uint32_t service) {
    enum gate why_not[REGION_MAX];
    uint32_t chosen = preview_choose_standby(facts, service, why_not);
    return chosen != NONE_INDEX ? chosen : preview_first_standby(facts->state, service);
}

/* Evaluates the gates like policy_read_gates, and returns the failing ones as bits. For an
 * automatic move it makes two adjustments, so that the result agrees with `noctuactl status`.
 *
 * First, the gate `verdict` passes whenever the committed votes say that the region is down. For a
 * real decision, that gate also needs fresh reports from the nodes.
 *
 * Second, a follower lacks the leader's data for two gates. It therefore ignores the gate `clock`.
 * For the gate `confirmed`, it uses its own measurement of how long the confirm window has been
 * open. */
static uint32_t read_gates(const struct facts *facts, uint32_t service, uint32_t to, bool automatic,
                           uint32_t skip, const struct mongo_view *view,
                           struct gate_reading gates[GATE_COUNT]) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct policy_input own_input;
    struct votes votes;
    uint32_t failing = policy_read_gates(state, facts_policy_input(facts, &own_input), service, to,
                                         automatic, skip, view, gates);
    if (!automatic) {
        return failing;
    }
    if (s->suspect.open && s->active < state->spec.region_count) {
        votes_count(state, service, s->active, &votes);
        bool of_errors = errors_are_the_reason(state, service);
        bool down = of_errors || votes_verdict(&votes) == OPINION_DOWN;
        gates[GATE_VERDICT].result = down ? GATE_PASS : GATE_FAIL;
        gates[GATE_VERDICT].value =
            of_errors ? errors_votes(state, service, s->suspect.index) : votes.down;
        failing = down ? failing & ~GATE_BIT(GATE_VERDICT) : failing | GATE_BIT(GATE_VERDICT);
    }
    if (facts->policy == NULL) {
        uint64_t held_ms = facts_confirming_ms(facts, service);
        bool confirmed = held_ms != UINT64_MAX && held_ms >= gates[GATE_CONFIRMED].limit;
        gates[GATE_CONFIRMED].result = confirmed ? GATE_PASS : GATE_FAIL;
        gates[GATE_CONFIRMED].value = s->suspect.open ? held_ms : 0;
        gates[GATE_CLOCK].result = GATE_NOT_APPLICABLE;
        failing &= ~(GATE_BIT(GATE_CLOCK) | GATE_BIT(GATE_CONFIRMED));
        failing |= confirmed ? 0 : GATE_BIT(GATE_CONFIRMED);
    }
    return failing;
}

/* Appends to `text`, from which the plan's hash is computed, which members of the replica set are
 * declared dead, which member would receive the forced reconfiguration, and which member would be
 * readmitted. */
static void hash_members(const struct move_preview *preview, struct buffer *text) {
    const struct mongo_view *view = &preview->mongo;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const char *host = view->facts.members[i].host;
        if ((view->dead >> i & 1) != 0) {
            buffer_append_format(text, "dead %s\n", host);
        } else if (view->dead != 0 && i == preview->forced_member) {
            buffer_append_format(text, "asked %s\n", host);
        }
    }
    if (view->readmit[0] != '\0') {
        buffer_append_format(text, "readmit %s\n", view->readmit);
    }
}

/* Sets preview->hash, a hash over every fact that an operator agrees to by confirming the plan. The
 * DNS values that the move would write aren't hashed directly. They come from the spec, so it is
 * enough to hash the log index of the current spec. */
static void hash_plan(const struct facts *facts, struct move_preview *preview) {
    const struct state *state = facts->state;
    struct buffer text = {0};
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned digest_bytes = 0;
    buffer_append_format(&text, "%s %s %s %s %s %" PRIu64 " %" PRIu64 " %" PRIu64 " %x\n",
                         state->cluster, state->services[preview->service].name,
                         execution_kind_text(preview->kind), region_name(state, preview->from),
                         region_name(state, preview->to), state->incarnation, preview->epoch,
                         state->spec_index, preview->skipped_gates);
    hash_members(preview, &text);
    buffer_append_text(&text, preview->overrules ? "overrules\n" : "");
    for (uint32_t i = 0; i < preview->plan.count; i++) {
        buffer_append_format(&text, "%s %u %" PRIx64 " %x %x %d\n", preview->plan.steps[i].name,
                             preview->plan.steps[i].kind, preview->plan.steps[i].needs,
                             preview->plan.steps[i].zone, preview->plan.steps[i].debt,
                             preview->plan.steps[i].continue_on_failure);
    }
    if (!text.failed &&
        EVP_Digest(text.data, text.size_bytes, digest, &digest_bytes, EVP_sha256(), NULL) == 1) {
        text_to_hex(digest, (PLAN_HASH_SIZE - 1) / 2, preview->hash);
    } else {
        ERR_clear_error(); /* otherwise OpenSSL's next caller would find this error */
        document_memory_lack();
    }
    buffer_finish(&text);
}

static void begin_preview(const struct facts *facts, uint32_t service, uint32_t to,
                          enum execution_kind kind, struct move_preview *preview) {
    assert(service < facts->state->spec.service_count);
    const struct service *s = &facts->state->services[service];
    *preview = (struct move_preview){.service = service,
                                     .from = s->adopted ? s->active : NONE_INDEX,
                                     .to = to,
                                     .kind = kind,
                                     .epoch = s->epoch + 1,
                                     .forced_member = NONE_INDEX};
    if (s->half_moved && to == s->active && execution_kind_moves(kind)) {
        preview->from = move_origin(s, to);
    }
}

/* Gives an adoption an epoch that is higher than the epoch of every fence that the leader has read.
 * This matters after the nodes' disks were restored from old backups: a fence may then come from a
 * move that the group no longer knows. Such a fence makes the gate `target_ready` fail, so an
 * adoption ignores that gate. */
static void adopt_above_fences(const struct facts *facts, struct move_preview *preview) {
    struct policy_input own_input;
    uint64_t newest = facts_policy_input(facts, &own_input)->fence_epochs[preview->service];
    const struct service *s = &facts->state->services[preview->service];
    /* A service that was given up has its margin already. */
    bool follows_recovery = service_awaits_adoption(s) && !service_is_given_up(s);
    if (newest != 0 && follows_recovery) {
        newest += EPOCH_RIVAL_MARGIN; /* the group that wrote the fence may still be running */
    }
    if (newest >= preview->epoch) {
        preview->epoch = newest + 1;
    }
    preview->gates[GATE_TARGET_READY].result = GATE_NOT_APPLICABLE;
    preview->failing &= ~GATE_BIT(GATE_TARGET_READY);
}

/* Stores `view`, the nodes' merged knowledge of the replica set, in the preview. If a person has
 * declared members dead, also stores which member would receive the forced reconfiguration. */
static void store_set_view(const struct facts *facts, const struct mongo_view *view,
                           struct move_preview *preview) {
    struct mongo_verdict verdict;
    preview->mongo = *view;
    mongo_judge(&facts->state->spec.services[preview->service].mongo, view, preview->to, &verdict);
    preview->forced_member = verdict.declared ? verdict.member : NONE_INDEX;
}

/* Evaluates the gates for a try, or for the operation that scales a standby down. Even if a person
 * asks for it, such an operation is allowed only while there is no pause, veto, maintenance,
 * cooldown, open operation or suspicion. No other gate applies. */
static void read_standby_gates(const struct facts *facts, struct move_preview *ret) {
    const uint32_t relevant_gates = GATE_BIT(GATE_PAUSED) | GATE_BIT(GATE_VETOED) |
                                    GATE_BIT(GATE_TARGET_MAINTENANCE) | GATE_BIT(GATE_IN_PROGRESS) |
                                    GATE_BIT(GATE_COOLDOWN);
    (void)read_gates(facts, ret->service, ret->to, true, ret->skipped_gates, &ret->mongo,
                     ret->gates);
    const struct service *s = &facts->state->services[ret->service];
    if (s->suspect.open || execution_is_open(&s->execution)) {
        ret->gates[GATE_IN_PROGRESS] = (struct gate_reading){.result = GATE_FAIL, .value = 1};
    }
    ret->failing = 0;
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        if ((relevant_gates & GATE_BIT(gate)) == 0) {
            ret->gates[gate].result = GATE_NOT_APPLICABLE;
        } else if (ret->gates[gate].result == GATE_FAIL) {
            ret->failing |= GATE_BIT(gate);
        }
    }
}

/* Makes the gate `target_ready` fail with this value, unless the person skips the gate. */
static void close_ready_gate(struct move_preview *preview, uint64_t value) {
    bool is_skipped = (preview->skipped_gates & GATE_BIT(GATE_TARGET_READY)) != 0;
    preview->gates[GATE_TARGET_READY] =
        (struct gate_reading){.result = is_skipped ? GATE_SKIPPED : GATE_FAIL, .value = value};
    preview->failing |= is_skipped ? 0 : GATE_BIT(GATE_TARGET_READY);
}

/* Whether `before_switch` runs a program whose failure holds the move. */
static bool needs_program_before_switch(const struct spec_service *spec) {
    uint32_t index = spec_find_runbook(spec, spec->before_switch);
    if (index == NONE_INDEX) {
        return false;
    }
    const struct spec_runbook *runbook = &spec->runbooks[index];
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        if (runbook->steps[i].kind == RUN_PROGRAM &&
            runbook->steps[i].on_failure != FAILURE_CONTINUE) {
            return true;
        }
    }
    return false;
}

static bool fails_over_by_itself(const struct facts *facts, uint32_t service) {
    struct held_move move;
    if (!held_move_find(facts, service, &move)) {
        return false;
    }
    bool is_held = move.end_ms != 0 || move.needs_more || move.to == NONE_INDEX;
    return !move.is_open && !is_held;
}

/* Whether a switchover would probably wait in vain for the active region, and so hold up a failover
 * that comes anyway. A switchover tells the programs of `before_switch` to hand the old store over,
 * and to fail if they can't. Unless that region's nodes are silent, only the application may be
 * down, and the handover saves the last writes. If no failover comes by itself, the switchover may
 * be a script's only answer to the outage, and its programs may not need the old region. */
static bool holds_up_failover(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    bool is_suspected_dead = s->suspect.open && (!errors_are_the_reason(state, service) ||
                                                 errors_became_death(state, service));
    if (!is_suspected_dead || !region_is_silent(state, s->active)) {
        return false;
    }
    return needs_program_before_switch(&state->spec.services[service]) &&
           fails_over_by_itself(facts, service);
}

/* Adds a switchover's own conditions to the gate `target_ready`. Only the leader reads the zones,
 * so state_apply doesn't verify them. */
static void read_switchover_gate(const struct facts *facts, struct move_preview *ret) {
    const struct state *state = facts->state;
    struct gate_reading *gate = &ret->gates[GATE_TARGET_READY];
    bool needs_failover =
        ret->to != state->services[ret->service].active && holds_up_failover(facts, ret->service);
    bool lacks_dns = !dns_can_follow(facts, ret->service, ret->to);
    if (gate->result != GATE_PASS) {
        return;
    }
    if (needs_failover ||
        (lacks_dns && state->spec.services[ret->service].policy.switchover_needs_dns)) {
        close_ready_gate(ret, needs_failover ? GATE_TARGET_NEEDS_FAILOVER : GATE_TARGET_LACKS_DNS);
    } else if (lacks_dns) {
        /* The preview warns of this, so the rule won't end the move because of it. */
        gate->value = GATE_TARGET_LACKS_DNS;
    }
}

/* Closes the gate `target_ready` for a move that would make the service's names invalid for
 * validating resolvers, unless the active region serves nobody anyway. */
static void read_signing_gate(const struct facts *facts, struct move_preview *ret) {
    const struct service *s = &facts->state->services[ret->service];
    struct gate_reading *gate = &ret->gates[GATE_TARGET_READY];
    if (gate->result == GATE_PASS && ret->to != s->active && !s->half_moved &&
        votes_say_alive(facts->state, ret->service, s->active) &&
        dns_find_unsigned_zone(facts, ret->service) != NULL) {
        close_ready_gate(ret, GATE_TARGET_UNSIGNED);
    }
}

/* Returns the gates that fail because of a veto, pause or maintenance. A recovery keeps these
 * overrides, but they were meant for moves. They must not keep a service's endpoints at 503. */
static uint32_t overrides_in_force(const struct facts *facts, uint32_t service, uint32_t to,
                                   const struct mongo_view *view) {
    struct gate_reading gates[GATE_COUNT];
    return read_gates(facts, service, to, false, 0, view, gates) &
           (GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED) | GATE_BIT(GATE_TARGET_MAINTENANCE));
}

static void ignore_set_gates(struct move_preview *ret) {
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        if (gate_is_of_database((enum gate)gate)) {
            ret->gates[gate].result = GATE_NOT_APPLICABLE;
            ret->failing &= ~GATE_BIT(gate);
        }
    }
}

enum core_error preview_move(const struct facts *facts, uint32_t service, enum execution_kind kind,
                             uint32_t to, uint32_t skipped_gates, struct move_preview *ret) {
    struct mongo_view view;
    if (service >= facts->state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    facts_view_set(facts, service, &view);
    return preview_move_of_set(facts, service, kind, to, skipped_gates, &view, ret);
}

enum core_error preview_move_of_set(const struct facts *facts, uint32_t service,
                                    enum execution_kind kind, uint32_t to, uint32_t skipped_gates,
                                    const struct mongo_view *view, struct move_preview *ret) {
    const struct state *state = facts->state;
    if (service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    const struct service *s = &state->services[service];
    if (kind != EXECUTION_ADOPT && !service_is_managed(s)) {
        return CORE_NOT_ADOPTED;
    }
    /* state_apply enforces the same rules for the destination. */
    if (!spec_may_serve(&state->spec, service, to) ||
        !execution_kind_may_name(kind, to, s->active, s->half_moved)) {
        return CORE_NO_REGION;
    }
    begin_preview(facts, service, to, kind, ret);
    if (service_awaits_adoption(s)) {
        skipped_gates |= overrides_in_force(facts, service, to, view);
    }
    ret->skipped_gates = skipped_gates;
    struct policy_input own_input;
    database_find(state, facts_policy_input(facts, &own_input), service, to, ret->databases);
    store_set_view(facts, view, ret);
    ret->failing = read_gates(facts, service, to, false, skipped_gates, view, ret->gates);
    if (!execution_kind_moves(kind)) {
        /* This operation, such as an adoption or a repair, leaves the service where it is. So the
         * gates about the health of the destination and of the replica set don't apply. */
        ret->gates[GATE_TARGET_HEALTHY].result = GATE_NOT_APPLICABLE;
        ret->failing &= ~GATE_BIT(GATE_TARGET_HEALTHY);
        ignore_set_gates(ret);
    }
    if (kind == EXECUTION_ADOPT) {
        adopt_above_fences(facts, ret);
    } else if (execution_kind_scales_standby(kind)) {
        read_standby_gates(facts, ret);
    } else if (kind == EXECUTION_SWITCHOVER) {
        read_switchover_gate(facts, ret);
        struct gate_reading source = database_read_source_gate(state, service, ret->databases);
        ret->gates[GATE_DATABASE_SOURCE] = source;
        ret->failing |= source.result == GATE_FAIL ? GATE_BIT(GATE_DATABASE_SOURCE) : 0;
    }
    if (execution_kind_moves(kind)) {
        read_signing_gate(facts, ret);
    }
    /* The gate was read for a failover, which may replace more than other operations may. */
    if (move_holds_operation(s, kind) && ret->gates[GATE_IN_PROGRESS].result == GATE_PASS) {
        ret->gates[GATE_IN_PROGRESS] = (struct gate_reading){.result = GATE_FAIL, .value = 1};
        ret->failing |= GATE_BIT(GATE_IN_PROGRESS);
    }
    enum core_error error =
        policy_plan(state, service, kind, to, skipped_gates, &ret->mongo, &ret->plan);
    if (error == CORE_OK) {
        hash_plan(facts, ret);
    }
    /* CORE_GATE means that a failing gate made it impossible to plan the move. Don't return that as
     * an error: the preview is still valid, and its failing gates show why it has no plan. */
    return error == CORE_GATE && ret->failing != 0 ? CORE_OK : error;
}

void preview_overrule(const struct facts *facts, struct move_preview *preview) {
    preview->overrules = true;
    hash_plan(facts, preview);
}

void preview_to_command(const struct state *state, const struct move_preview *preview,
                        struct command_move *ret) {
    assert(preview->to < state->spec.region_count);
    memset(ret, 0, sizeof *ret);
    (void)TEXT_COPY(ret->service, state->services[preview->service].name);
    (void)TEXT_COPY(ret->to, state->spec.regions[preview->to].name);
    ret->kind = preview->kind;
    ret->spec_index = state->spec_index;
    ret->epoch = preview->epoch;
    ret->skipped_gates = preview->skipped_gates;
    memcpy(ret->gates, preview->gates, sizeof ret->gates);
    memcpy(ret->databases, preview->databases, sizeof ret->databases);
    ret->mongo = preview->mongo;
    ret->plan = preview->plan;
    ret->overrules = preview->overrules;
}

bool preview_run_move(const struct facts *facts, const struct run *run, struct command_move *ret,
                      char why[REASON_SIZE]) {
    const struct spec_run_step *step = &run->steps[run->step].what;
    struct move_preview preview;
    uint32_t service = state_find_service(facts->state, run->service);
    uint32_t to = step->kind == RUN_TRY && text_equal(step->text, TRY_ANY_STANDBY)
                      ? preview_choose_tried(facts, service)
                      : spec_find_region(&facts->state->spec, step->text);
    enum core_error error =
        preview_move(facts, service, run_step_execution_kind(step->kind), to, 0, &preview);
    char obstacle[CONCERN_TEXT_SIZE];
    why[0] = '\0';
    if (error != CORE_OK) {
        (void)text_copy(why, REASON_SIZE, core_error_text(error));
        return false;
    }
    if (preview.failing != 0) {
        enum gate first = (enum gate)__builtin_ctz(preview.failing);
        (void)snprintf(why, REASON_SIZE, "gate %s fails", gate_word(first));
    } else if (tries_say_obstacle(facts, &preview, obstacle)) {
        (void)snprintf(why, REASON_SIZE, "%.*s", REASON_SIZE - 1, obstacle);
    }
    preview_to_command(facts->state, &preview, ret);
    return why[0] == '\0';
}

void preview_automatic(const struct facts *facts, uint32_t service, struct move_preview *ret) {
    preview_automatic_to(facts, service, preview_choose_destination(facts, service), ret);
}

void preview_automatic_to(const struct facts *facts, uint32_t service, uint32_t to,
                          struct move_preview *ret) {
    begin_preview(facts, service, to, EXECUTION_FAILOVER, ret);
    ret->failing = read_gates(facts, service, to, true, 0, NULL, ret->gates);
    facts_view_set(facts, service, &ret->mongo);
    if (to != NONE_INDEX && policy_plan(facts->state, service, EXECUTION_FAILOVER, to, 0,
                                        &ret->mongo, &ret->plan) == CORE_OK) {
        hash_plan(facts, ret);
    }
}

bool preview_automatic_or_held(const struct facts *facts, uint32_t service,
                               struct move_preview *ret) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    enum gate why_not[REGION_MAX];
    uint32_t to = preview_judge_regions(facts, service, why_not);
    uint32_t unmeasured = GATE_BIT(GATE_REPLICATION_LAG) | GATE_BIT(GATE_MONGO_MEMBER) |
                          GATE_BIT(GATE_DATABASE_TARGET);
    /* Look for a region that is refused for its databases or its maintenance: first the home
     * region, then the regions in the spec's `targets`. */
    for (uint32_t i = 0; to == NONE_INDEX && i <= spec->target_count; i++) {
        uint32_t region = i == 0 ? spec->home : spec->targets[i - 1];
        if (why_not[region] == GATE_REPLICATION_LAG || why_not[region] == GATE_DATABASE_TARGET ||
            why_not[region] == GATE_TARGET_MAINTENANCE) {
            preview_automatic_to(facts, service, region, ret);
            return true;
        }
        unmeasured &= ~GATE_BIT(why_not[region]);
    }
    preview_automatic_to(facts, service, to, ret);
    /* Without a destination, its gates fail although nothing was measured. Don't blame a standby's
     * database for a gate that it hasn't failed. */
    for (unsigned gate = 0; to == NONE_INDEX && gate < GATE_COUNT; gate++) {
        if ((unmeasured & GATE_BIT(gate)) != 0) {
            ret->gates[gate].result = GATE_NOT_APPLICABLE;
        }
    }
    return false;
}
