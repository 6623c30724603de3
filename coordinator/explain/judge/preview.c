/* Builds the preview of a move or another operation (see explain/preview.h). Core evaluates the
 * gates and makes the plan. This file supplies what this node knows, and computes the plan's hash.
 */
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
#include "core/errors.h"
#include "core/gates.h"
#include "core/move.h"
#include "core/order.h"
#include "explain/group.h"
#include "explain/replica_set.h"
#include "readings/policy.h"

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

uint32_t preview_choose_tried(const struct facts *facts, uint32_t service) {
    struct policy_input own;
    return order_choose_tried(facts->state, facts_policy_input(facts, &own), service);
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

/* Returns the member that would receive the forced config, if a person has declared members dead.
 */
static uint32_t find_forced_member(const struct state *state, const struct move_preview *preview) {
    struct mongo_verdict verdict;
    mongo_judge(&state->spec.services[preview->service].mongo, &preview->mongo, preview->to,
                &verdict);
    return verdict.declared ? verdict.member : NONE_INDEX;
}

/* The leader's input has the readings of DNS only while the rule needs them. */
static void build_input(const struct facts *facts, uint32_t service, struct policy_input *ret) {
    struct policy_input own;
    *ret = *facts_policy_input(facts, &own);
    readings_find_dns_obstacles(facts->readings, facts->state, service, &ret->readings[service]);
}

static enum core_error preview_order(const struct facts *facts, const struct policy_input *input,
                                     const struct order *order, struct move_preview *ret) {
    struct command_move command;
    enum core_error error = order_build(facts->state, input, order, &command);
    if (error != CORE_OK) {
        return error;
    }
    begin_preview(facts, order->service, order->to, order->kind, ret);
    ret->epoch = command.epoch;
    ret->skipped_gates = command.skipped_gates;
    memcpy(ret->gates, command.gates, sizeof ret->gates);
    memcpy(ret->databases, command.databases, sizeof ret->databases);
    ret->mongo = command.mongo;
    ret->plan = command.plan;
    ret->failing = gates_failing(ret->gates);
    ret->forced_member = find_forced_member(facts->state, ret);
    if (ret->plan.count > 0 || ret->failing == 0) {
        hash_plan(facts, ret);
    }
    return CORE_OK;
}

enum core_error preview_move(const struct facts *facts, uint32_t service, enum execution_kind kind,
                             uint32_t to, uint32_t skipped_gates, struct move_preview *ret) {
    return preview_move_of_set(facts, service, kind, to, skipped_gates, NULL, ret);
}

enum core_error preview_move_of_set(const struct facts *facts, uint32_t service,
                                    enum execution_kind kind, uint32_t to, uint32_t skipped_gates,
                                    const struct mongo_view *view, struct move_preview *ret) {
    const struct order order = {
        .service = service, .to = to, .kind = kind, .skip = skipped_gates, .set = view};
    struct policy_input input;
    if (service >= facts->state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    build_input(facts, service, &input);
    return preview_order(facts, &input, &order, ret);
}

enum core_error preview_failover_if_lost(const struct facts *facts, uint32_t service, uint32_t to,
                                         struct move_preview *ret) {
    const struct order order = {.service = service, .to = to, .kind = EXECUTION_FAILOVER};
    struct policy_input input;
    build_input(facts, service, &input);
    input.readings[service].cannot_sign = false;
    return preview_order(facts, &input, &order, ret);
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

/* Returns the evidence that `noctuactl status` shows. A decision also needs fresh reports, which
 * come and go with each TICK, so a screen counts the committed votes instead. A follower measures
 * the window by its own clock. */
static struct gate_evidence find_shown_evidence(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct votes votes;
    if (!s->suspect.open) {
        return (struct gate_evidence){0};
    }
    votes_count(state, service, s->active, &votes);
    return (struct gate_evidence){.votes = errors_are_the_reason(state, service)
                                               ? errors_votes(state, service, s->suspect.index)
                                               : votes.down,
                                  .age_ms = facts_confirming_ms(facts, service)};
}

/* `why_not` is as in struct gate_question. */
static void preview_failover(const struct facts *facts, uint32_t service, uint32_t to,
                             const enum gate *why_not, struct move_preview *ret) {
    struct policy_input own;
    begin_preview(facts, service, to, EXECUTION_FAILOVER, ret);
    facts_view_set(facts, service, &ret->mongo);
    const struct gate_evidence evidence = find_shown_evidence(facts, service);
    const struct gate_question question = {.purpose = FOR_AUTOMATIC,
                                           .service = service,
                                           .to = to,
                                           .set = &ret->mongo,
                                           .evidence = &evidence,
                                           .why_not = why_not};
    ret->failing = gates_read(facts->state, facts_policy_input(facts, &own), &question, ret->gates);
    if (to != NONE_INDEX && policy_plan(facts->state, service, EXECUTION_FAILOVER, to, 0,
                                        &ret->mongo, &ret->plan) == CORE_OK) {
        hash_plan(facts, ret);
    }
}

void preview_automatic(const struct facts *facts, uint32_t service, struct move_preview *ret) {
    preview_automatic_to(facts, service, preview_choose_destination(facts, service), ret);
}

void preview_automatic_to(const struct facts *facts, uint32_t service, uint32_t to,
                          struct move_preview *ret) {
    preview_failover(facts, service, to, NULL, ret);
}

bool preview_automatic_or_held(const struct facts *facts, uint32_t service,
                               struct move_preview *ret) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    enum gate why_not[REGION_MAX];
    uint32_t to = preview_judge_regions(facts, service, why_not);
    /* Look for a region that is refused for its databases or its maintenance: first the home
     * region, then the regions in the spec's `targets`. */
    for (uint32_t i = 0; to == NONE_INDEX && i <= spec->target_count; i++) {
        uint32_t region = i == 0 ? spec->home : spec->targets[i - 1];
        if (why_not[region] == GATE_REPLICATION_LAG || why_not[region] == GATE_DATABASE_TARGET ||
            why_not[region] == GATE_TARGET_MAINTENANCE) {
            preview_automatic_to(facts, service, region, ret);
            return true;
        }
    }
    preview_failover(facts, service, to, why_not, ret);
    return false;
}
