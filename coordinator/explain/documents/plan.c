/* The JSON output of `noctuactl plan`, which is also shown before a person confirms a move: what
 * the move would do step by step, its gates, how long it should take, and its warnings. The plan
 * itself comes from explain/preview.h. */
#include <assert.h>
#include <inttypes.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/pace.h"
#include "core/steady.h"
#include "core/tries.h"
#include "explain/copies.h"
#include "explain/dns.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/preview.h"
#include "explain/promises.h"
#include "explain/replica_set.h"
#include "explain/set_choices.h"
#include "explain/words.h"
#include "sections.h"

/* Returns a short text for the state of the target of step `i` before the step runs, such as the
 * current region or number of copies. Returns NULL if there is nothing to show. */
static json_t *text_before_step(const struct facts *facts, const struct move_preview *preview,
                                uint32_t i) {
    const struct state *state = facts->state;
    const char *from = region_name(state, preview->from);
    const struct service *s = &state->services[preview->service];
    uint32_t debt = preview->plan.steps[i].debt;
    uint32_t capacity = preview->plan.steps[i].zone - TARGET_NUMBER_OF_CAPACITY;
    switch (preview->plan.steps[i].kind) {
    case STEP_SETTLE:
        return debt < s->debt_count
                   ? document_format("a request of epoch %" PRIu64 " may still take effect",
                                     s->debts[debt].epoch)
                   : NULL;
    case STEP_LEASE:
        return document_format("held by %s", from);
    case STEP_SCALE:
    case STEP_LOWER: {
        struct copies_facts copies =
            facts_read_copies(facts, preview->service, capacity, preview->to);
        return document_text(copies.known ? DIGITS_OF(copies.asked) : "?");
    }
    case STEP_ADOPT:
    case STEP_SWITCH:
    case STEP_DNS:
    case STEP_UNMARK:
    case STEP_PREFER:
    case STEP_PROMOTE:
    case STEP_WRITE:
    case STEP_FORCE:
    case STEP_READMIT:
    case STEP_CAPACITY:
    case STEP_BEFORE_SWITCH:
    case STEP_WRITABLE:
    case STEP_KIND_COUNT:
        break;
    }
    return document_text(preview->kind == EXECUTION_REPAIR ? "as found" : from);
}

/* Returns a short text for the state of the target of step `i` after the step has run, such as the
 * new region or number of copies. */
static json_t *text_after_step(const struct facts *facts, const struct move_preview *preview,
                               uint32_t i) {
    const struct state *state = facts->state;
    char fence[EID_SIZE];
    enum step_kind kind = preview->plan.steps[i].kind;
    if (kind == STEP_WRITE && facts_writes_alone(facts, preview)) {
        return document_text("w:1");
    }
    if (kind == STEP_CAPACITY && preview->kind == EXECUTION_TRY) {
        return document_text("all ready");
    }
    if (step_kinds[kind].then != NULL) {
        return document_text(step_kinds[kind].then);
    }
    if (step_kinds[kind].target == TARGET_COPIES) {
        uint32_t capacity = preview->plan.steps[i].zone - TARGET_NUMBER_OF_CAPACITY;
        uint32_t copies = kind == STEP_LOWER
                              ? state->spec.services[preview->service].capacity[capacity].standby
                              : capacity_wanted(state, preview->service, capacity);
        uint32_t standby = state->spec.services[preview->service].capacity[capacity].standby;
        return preview->kind == EXECUTION_TRY
                   ? document_format("%" PRIu32 " -> %" PRIu32, copies, standby)
                   : document_text(DIGITS_OF(copies));
    }
    if (kind == STEP_ADOPT) {
        eid_format(fence, state->services[preview->service].name,
                   service_incarnation(state, preview->service), preview->epoch, i);
        return document_text(fence);
    }
    return document_text(preview->kind == EXECUTION_RELEASE ? "left alone"
                                                            : region_name(state, preview->to));
}

static json_t *plan_steps(const struct facts *facts, const struct move_preview *preview) {
    const struct plan *plan = &preview->plan;
    json_t *rows = json_array();
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct step_row *kind = &step_kinds[plan->steps[i].kind];
        json_t *row = json_object();
        json_t *needs = json_array();
        for (uint32_t j = 0; j < i; j++) {
            if ((plan->steps[i].needs >> j & 1) != 0) {
                document_append(needs, document_text(plan->steps[j].name));
            }
        }
        document_set(row, "name", document_text(plan->steps[i].name));
        document_set(row, "kind", document_text(kind->word));
        document_set(row, "target",
                     document_step_target(facts->state, preview->service, plan->steps[i].kind,
                                          plan->steps[i].zone, plan->steps[i].debt, &preview->mongo,
                                          preview->to));
        document_set(row, "now",
                     kind->now != NULL ? document_text(kind->now)
                                       : text_before_step(facts, preview, i));
        document_set(row, "then", text_after_step(facts, preview, i));
        document_set(row, "needs", needs);
        document_append(rows, row);
    }
    return rows;
}

uint64_t document_usual_step_ms(const struct spec_service *spec, enum step_kind kind,
                                uint32_t target) {
    uint64_t usual_ms = step_kinds[kind].usual_ms;
    if (step_kinds[kind].target != TARGET_ZONE && step_kinds[kind].target != TARGET_EACH) {
        return usual_ms;
    }
    /* For steps that may work on a zone, steps.def has the time of Route 53. Other targets are
     * faster. */
    uint64_t target_ms = target == TARGET_NUMBER_OF_SET ? step_kinds[STEP_PREFER].usual_ms
                         : target < spec->zone_count    ? promise_zone_ms(&spec->zones[target])
                                                        : usual_ms;
    return target_ms < usual_ms ? target_ms : usual_ms;
}

/* Estimates how long the previewed operation will take. The estimate is the duration of the
 * service's last successful operation of the same kind; failovers and switchovers count as one
 * kind. If there is no such operation, it is the sum of the usual times of the plan's steps. */
static uint64_t expected_ms(const struct facts *facts, const struct move_preview *preview) {
    const struct state *state = facts->state;
    uint64_t sum_ms = 0;
    const struct try_record *last = tries_find_record(state, preview->service, preview->to);
    if (preview->kind == EXECUTION_TRY && last != NULL && last->start_ms != 0) {
        return last->start_ms;
    }
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        bool alike = execution_kind_moves(preview->kind) ? execution_kind_moves(move->kind)
                                                         : move->kind == preview->kind;
        if (alike && !move->would_have && move->result == RESULT_DONE &&
            text_equal(move->service, state->services[preview->service].name)) {
            return move->took_ms;
        }
    }
    for (uint32_t i = 0; i < preview->plan.count; i++) {
        enum step_kind kind = preview->plan.steps[i].kind;
        sum_ms += kind == STEP_LEASE
                      ? state->services[preview->service].longest_lease_ms
                      : document_usual_step_ms(&state->spec.services[preview->service], kind,
                                               preview->plan.steps[i].zone);
    }
    return sum_ms;
}

/* Returns the longest time from the start of an outage until Noctua decides on a failover by
 * itself. The plan's steps only begin after that time. Returns NULL unless the plan is a move and
 * the service's mode is `auto`. */
static json_t *decision_ms(const struct state *state, const struct move_preview *preview) {
    const struct spec_service *spec = &state->spec.services[preview->service];
    if (spec->mode != MODE_AUTO || !execution_kind_moves(preview->kind)) {
        return NULL;
    }
    return document_number(pace_promise_ms(spec, steady_confirm_ms(state, preview->service)));
}

/* Stores the time until the last user is served: from the beginning of the move under the key
 * `served`, and from the death of the active region under `served_after_outage`. The second time is
 * null unless Noctua could yet suspect the region, and would then make this move by itself. */
static void set_served(json_t *object, const struct facts *facts,
                       const struct move_preview *preview) {
    const struct service *s = &facts->state->services[preview->service];
    struct promise promise;
    bool moves = promise_of_plan(facts, preview, &promise);
    document_set(object, "served", moves ? promise_document(&promise) : NULL);
    struct outlook outlook = {};
    if (moves && !s->suspect.open && !service_is_shown_moving(s) && !s->half_moved) {
        outlook_judge(facts, preview->service, &outlook);
        outlook_add_forecast(facts, &outlook);
    }
    const struct next *next = &outlook.next;
    bool fails_over = next->action == NEXT_MOVES && next->serves && next->to == preview->to;
    document_set(object, "served_after_outage",
                 fails_over ? promise_document(&next->served) : NULL);
}

json_t *document_plan(const struct facts *facts, const struct move_preview *preview) {
    assert(preview->service < SERVICE_MAX);
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[preview->service];
    struct gate_count count = document_count_gates(preview->gates);
    json_t *object = json_object();
    json_t *epoch = json_pack("{s:o, s:o}", "old", document_number(preview->epoch - 1), "new",
                              document_number(preview->epoch));
    document_set(object, "service", document_text(spec->name));
    document_set(object, "kind", document_text(execution_kind_text(preview->kind)));
    document_set(object, "from", document_region(state, preview->from));
    document_set(object, "to", document_region(state, preview->to));
    document_set(object, "epoch", epoch);
    document_set(object, "plan", document_text(preview->hash));
    document_set(object, "expected_ms", document_number(expected_ms(facts, preview)));
    document_set(object, "decision_ms", decision_ms(state, preview));
    set_served(object, facts, preview);
    document_set(object, "interruption", document_interruption(facts, preview));
    document_set(object, "rto_ms", document_nonzero(spec->rto_ms));
    document_set(object, "steps", plan_steps(facts, preview));
    document_set(object, "gates", document_gates(preview->gates));
    document_set(object, "passing", document_number(count.passing));
    document_set(object, "total", document_number(count.total));
    document_set(object, "failing", document_gate_words(preview->failing));
    document_set(object, "loss", document_loss(facts, preview));
    document_set(object, "skipped", document_gate_words(preview->skipped_gates));
    json_t *warnings = document_write_warnings(facts, preview);
    dns_append_warnings(facts, preview, warnings);
    if (execution_kind_moves(preview->kind)) {
        document_append_database_warnings(facts, preview->service, warnings);
    }
    if (preview->kind == EXECUTION_TRY) {
        document_append(
            warnings,
            document_text(
                "These copies use the real database, and run their migrations and timers."));
    }
    document_set(object, "warnings", warnings);
    document_set(object, "forced", document_forced(facts, preview));
    return object;
}

/* Returns the name that people see as the target of a step that works on the replica set. */
static json_t *replica_set_target(const struct spec_service *spec, enum step_kind kind,
                                  const struct mongo_view *view, uint32_t to) {
    struct mongo_verdict verdict;
    mongo_judge(&spec->mongo, view, to, &verdict);
    const char *name = view->facts.set_name[0] != '\0' ? view->facts.set_name : "replica set";
    switch (kind) {
    case STEP_FORCE:
    case STEP_PROMOTE:
        return verdict.member == NONE_INDEX
                   ? document_text(name)
                   : document_format("%s %s", name, view->facts.members[verdict.member].host);
    case STEP_READMIT:
        return document_format("%s %s", name, view->readmit);
    case STEP_PREFER:
        return document_format("%s (reconfig)", name);
    case STEP_WRITE:
        return document_text(spec->mongo.write_check[0] != '\0' ? spec->mongo.write_check : name);
    case STEP_SETTLE:
    case STEP_ADOPT:
    case STEP_SWITCH:
    case STEP_DNS:
    case STEP_LEASE:
    case STEP_UNMARK:
    case STEP_SCALE:
    case STEP_CAPACITY:
    case STEP_LOWER:
    case STEP_BEFORE_SWITCH:
    case STEP_WRITABLE:
    case STEP_KIND_COUNT:
        break;
    }
    return document_format("%s (tags)", name);
}

json_t *document_step_target(const struct state *state, uint32_t service, enum step_kind kind,
                             uint32_t zone, uint32_t debt, const struct mongo_view *view,
                             uint32_t to) {
    const struct spec_service *spec = &state->spec.services[service];
    if (zone == TARGET_NUMBER_OF_LATCH) {
        return document_format("latch %s", spec->latch.bucket.id);
    }
    switch (step_kinds[kind].target) {
    case TARGET_NONE:
        return document_text(kind == STEP_BEFORE_SWITCH ? spec->before_switch : spec->name);
    case TARGET_DEBT:
        if (debt >= state->services[service].debt_count) {
            return json_null();
        }
        return state->services[service].debts[debt].of_set
                   ? replica_set_target(spec, kind, view, to)
                   : document_text(state->services[service].debts[debt].zone.fence_name);
    case TARGET_SET:
        return replica_set_target(spec, kind, view, to);
    case TARGET_EACH:
        if (zone == TARGET_NUMBER_OF_SET) {
            return replica_set_target(spec, kind, view, to);
        }
        return zone < spec->zone_count ? document_text(spec->zones[zone].fence_name) : json_null();
    case TARGET_COPIES:
        return zone - TARGET_NUMBER_OF_CAPACITY < spec->capacity_count
                   ? document_text(spec->capacity[zone - TARGET_NUMBER_OF_CAPACITY].name)
                   : json_null();
    case TARGET_ZONE:
        break;
    }
    const char *first = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < spec->record_count; i++) {
        if (spec->records[i].zone == zone) {
            first = first == NULL ? spec->records[i].name : first;
            count++;
        }
    }
    if (first == NULL) {
        return json_null();
    }
    return count == 1 ? document_text(first)
                      : document_format("%s and %" PRIu32 " more", first, count - 1);
}
