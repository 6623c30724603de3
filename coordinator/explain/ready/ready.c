/* Builds the JSON output of `noctuactl ready`: whether a failover would succeed if the active
 * region died now. People run that command as the first step of a runbook or from cron, and the
 * alarm `not_ready` uses the result too.
 *
 * The output is a list of rows, each of which passes, warns or fails. The rows from the rehearsal
 * (a simulated death of the region) show whether the move would be decided. The other rows show
 * whether it could be carried out. This file adds the rows about nodes, runbooks and backups, and
 * the summary. */
#include "rows.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/order.h"
#include "explain/backups.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/copies.h"
#include "explain/group.h"
#include "explain/preview.h"
#include "explain/programs.h"
#include "explain/promises.h"
#include "explain/ready.h"
#include "explain/rehearsal.h"
#include "explain/words.h"

#define CERTIFICATE_DAYS_MIN 7

/* Several rows in a row may have one name, such as "reach". */
static bool is_last_fault(const struct ready *ready, const char *what) {
    const char *comma = strrchr(ready->faults, ',');
    return text_equal(comma == NULL ? ready->faults : comma + strlen(", "), what);
}

void ready_add(struct ready *ready, const char *what, json_t *value, const char *limit,
               enum ready_result result) {
    static const char *const words[] = {
        [READY_PASS] = "pass", [READY_WARNING] = "warning", [READY_FAIL] = "FAIL"};
    json_t *row = json_object();
    document_set(row, "what", document_text(what));
    document_set(row, "value", value);
    document_set(row, "limit", document_text(limit));
    document_set(row, "result", document_text(words[result]));
    document_append(ready->rows, row);
    ready->failures += result == READY_FAIL;
    if (result == READY_FAIL && !text_equal(what, gate_word(GATE_VETOED)) &&
        !is_last_fault(ready, what)) {
        (void)TEXT_APPEND(ready->faults, "%s%s", ready->faults[0] == '\0' ? "" : ", ", what);
    }
}

void ready_warn(struct ready *ready, const char *what, const char *limit, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    ready_add(ready, what, document_vformat(format, arguments), limit, READY_WARNING);
    va_end(arguments);
}

/* Adds a row to the output of `noctuactl ready` for the node certificate that expires first. The
 * row never fails, because a certificate stops nothing until it has expired. Once it has, the row
 * `quorum` shows that its node is missing. */
static void add_certificates(struct ready *ready) {
    const struct facts *facts = ready->facts;
    const struct state *state = facts->state;
    uint32_t least = UINT32_MAX;
    const char *node_name = "";
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = facts_node_report(facts, n);
        if (report != NULL && report->certificate_days < least) {
            least = report->certificate_days;
            node_name = state->nodes[n].name;
        }
    }
    if (least != UINT32_MAX) {
        ready_add(ready, "certificates",
                  document_format("%" PRIu32 " days left, %s", least, node_name), "7 days",
                  ready_warn_unless(least >= CERTIFICATE_DAYS_MIN));
    }
}

/* Warns of each node that can't read a secret which its configuration refers to, and therefore
 * can't send its alarms or its heartbeat. */
static void add_secrets(struct ready *ready) {
    const struct facts *facts = ready->facts;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report *report = facts_node_report(facts, n);
        if (report != NULL && report->unread_secret[0] != '\0') {
            ready_warn(ready, "secrets", "every node",
                       "%s can't use the secret of %s: `noctuad --check-config` there says why",
                       facts->state->nodes[n].name, report->unread_secret);
        }
    }
}

/* Warns of two faults of a node outside the active region. Both go unnoticed until that region
 * dies.
 *
 * The first is a full disk: an idle group writes nothing, but a failover must write to the log. The
 * second is that most of the node's control hosts are in the active region. When they die with that
 * region, the node concludes that its own network is broken, and stops voting. */
static void add_survivor(struct ready *ready, uint32_t node, const struct report *report) {
    const struct state *state = ready->facts->state;
    uint32_t lost = ready->rehearsal->lost;
    if (report->disk_is_full) {
        ready_warn(ready, "disk", "every node",
                   "the disk of %s is full, and the node may stop during the move: "
                   "make room in its data directory",
                   state->nodes[node].name);
    }
    if (report->spec_index == state->spec_index && (report->abstains_without >> lost & 1) != 0) {
        ready_warn(ready, "control", "every node",
                   "%s would not vote: most of its `control` hosts are in %s. Name "
                   "hosts in regions where no service runs",
                   state->nodes[node].name, region_name(state, lost));
    }
}

static void add_survivors(struct ready *ready) {
    for (uint32_t n = 0; n < ready->facts->state->node_count; n++) {
        const struct report *report = facts_node_report(ready->facts, n);
        if ((ready->rehearsal->survivors >> n & 1) != 0 && report != NULL) {
            add_survivor(ready, n, report);
        }
    }
}

/* Adds a row for each backup that the service's spec tells Noctua to watch. A move needs no backup,
 * so these rows can warn but never fail. */
static void add_backups(struct ready *ready) {
    for (uint32_t i = 0; i < ready->facts->state->spec.services[ready->service].backup_count; i++) {
        struct backup_verdict verdict;
        char text[BACKUP_TEXT_SIZE];
        char limit[DURATION_TEXT_SIZE + 8];
        backup_judge(ready->facts, ready->service, i, &verdict);
        bool is_well =
            verdict.is_listed && !verdict.is_late && !verdict.is_small && !verdict.is_unread;
        (void)snprintf(limit, sizeof limit, "%s%s", verdict.spec->every_ms == 0 ? "due + " : "",
                       DURATION_OF(verdict.spec->every_ms + verdict.spec->grace_ms));
        ready_add(ready, "backup",
                  document_format("%s: %s", verdict.spec->name,
                                  backup_describe(&verdict, ALARM_NONE, text)),
                  limit, ready_warn_unless(is_well));
        json_t *warning = backup_warning(&verdict);
        if (warning != NULL) {
            ready_add(ready, "backup", warning, "real backups", READY_WARNING);
        }
    }
}

/* Compares the time until the last user is served with the service's objective, if it has one.
 * Unlike `spec validate`, this includes the time that copies have needed to start. */
static void add_rto(struct ready *ready) {
    uint64_t rto_ms = ready->facts->state->spec.services[ready->service].rto_ms;
    char text[CONCERN_TEXT_SIZE] = "a failover serves all users in ";
    if (rto_ms == 0) {
        return;
    }
    struct promise promise =
        promise_of_failover(ready->facts, ready->service, ready->rehearsal->to);
    promise_say(&promise, text);
    ready_add(ready, "rto", document_text(text), DURATION_OF(rto_ms),
              ready_warn_unless(promise.sum_ms <= rto_ms));
    uint64_t cooldown_ms = ready->facts->state->spec.services[ready->service].policy.cooldown_ms;
    if (cooldown_ms > rto_ms) {
        ready_warn(ready, "rto after a failover", DURATION_OF(rto_ms),
                   "if the new region fails too, `cooldown` keeps its users there for up to %s. "
                   "Shorten `cooldown`",
                   DURATION_OF(cooldown_ms));
    }
}

static void add_receivers(struct ready *ready) {
    const struct facts *facts = ready->facts;
    for (uint32_t i = 0; i < facts->trouble_count; i++) {
        ready_warn(ready, "messages", "every receiver", "%s can't be told: %s",
                   facts->troubles[i].receiver, facts->troubles[i].words);
    }
}

/* Adds a warning row to the output of `noctuactl ready` for each string in the JSON array
 * `sentences`, and releases the array. */
static void add_warnings(struct ready *ready, const char *what, json_t *sentences,
                         const char *limit) {
    for (size_t i = 0; i < json_array_size(sentences); i++) {
        ready_add(ready, what, json_incref(json_array_get(sentences, i)), limit, READY_WARNING);
    }
    json_decref(sentences);
}

/* Warns of programs and `restart` steps in the service's runbooks that couldn't run. */
static void add_runbooks(struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    json_t *programs = json_array();
    json_t *restarts = json_array();
    for (uint32_t i = 0; i < spec->runbook_count; i++) {
        struct run run = {.number = 0};
        (void)TEXT_COPY(run.service, spec->name);
        (void)TEXT_COPY(run.runbook, spec->runbooks[i].name);
        /* Build a run of the runbook, only to examine its steps. No values are given for the
         * runbook's inputs, because inputs never decide which program a step runs. */
        (void)run_fill(&run, &spec->runbooks[i], NULL, 0);
        /* If this is the service's `before_switch` runbook, judge it as the next failover would run
         * it. */
        if (text_equal(run.runbook, spec->before_switch)) {
            const struct service *s = &ready->facts->state->services[ready->service];
            run.epoch = s->epoch + 1;
            run.of_failover = true;
            (void)TEXT_COPY(run.from, region_name(ready->facts->state, s->active));
        }
        document_append_program_warnings(ready->facts, &run, programs);
        /* Check whether the runbook's `restart` steps could run, first in the active region. The
         * destination is checked only if that gives no warning. Regions usually restart their
         * copies in the same way, so the warnings would be duplicates. */
        if (!document_append_restart_warnings(ready->facts, &run, ready->rehearsal->lost,
                                              restarts)) {
            (void)document_append_restart_warnings(ready->facts, &run, ready->rehearsal->to,
                                                   restarts);
        }
    }
    add_warnings(ready, "programs", programs, "every node");
    add_warnings(ready, "restart", restarts, "no obstacle");
}

enum core_error document_ready_move(const struct facts *facts, uint32_t service, uint32_t to,
                                    struct move_preview *ret) {
    if (to == NONE_INDEX && service_is_managed(&facts->state->services[service])) {
        struct rehearsal rehearsal;
        enum gate why_not[REGION_MAX];
        rehearse(facts, service, NONE_INDEX, &rehearsal);
        to = rehearsal.to != NONE_INDEX ? rehearsal.to
                                        : preview_choose_standby(facts, service, why_not);
    }
    if (to == NONE_INDEX) {
        to = order_first_standby(facts->state, service);
    }
    return preview_failover_if_lost(facts, service, to, ret);
}

/* The numbers of failing rows in the output of `noctuactl ready`. The member `rehearsal` covers the
 * rows about the quorum and the gates, and the member `latch` the rows about the latch. The last
 * member is the total. */
struct failures {
    uint32_t rehearsal, latch, all;
};

/* Only the leader reads the targets, and it puts that off during moves. */
static bool reads_targets(const struct facts *facts) {
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        if (execution_is_moving(&facts->state->services[s].execution)) {
            return false;
        }
    }
    return facts->leads;
}

/* Returns the sentence that sums up the output of `noctuactl ready`. If a row fails, the sentence
 * says which of these cases applies:
 * - The service can be moved, and only its latch isn't ready.
 * - No move is possible now.
 * - No move would be possible after the active region's death.
 * - A person could move the service, but Noctua wouldn't do so by itself. */
static json_t *summarize_rows(const struct ready *ready, const struct move_preview *today,
                              struct failures failures) {
    const struct state *state = ready->facts->state;
    const struct rehearsal *rehearsal = ready->rehearsal;
    const char *service = state->services[ready->service].name;
    const char *to = region_name(state, today->to);
    if (failures.all == failures.latch) {
        return document_format("%s could be moved to %s now%s.", service, to,
                               failures.latch == 0 ? "" : ", but its latch is not ready");
    }
    if (today->failing != 0 || failures.all > failures.rehearsal + failures.latch) {
        return document_format("%s could not be moved to %s now.", service, to);
    }
    bool holds_manual_move = rehearsal->leaders == 0;
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        holds_manual_move = holds_manual_move || ((rehearsal->failing & GATE_BIT(gate)) != 0 &&
                                                  gate_is_manual((enum gate)gate));
    }
    return holds_manual_move
               ? document_format("%s could not be moved to %s if %s died now.", service, to,
                                 region_name(state, rehearsal->lost))
               : document_format("%s could not be moved to %s now by itself; a person still can "
                                 "move it.",
                                 service, to);
}

/* Adds the rows that say whether the destination could take the service over. */
static void add_destination(struct ready *ready) {
    ready_add_set(ready);
    ready_add_databases(ready);
    ready_add_capacity(ready);
    ready_add_try(ready);
    ready_add_reach(ready);
}

/* Builds the whole JSON output of `noctuactl ready`, and sums it up in *ret_readiness. */
static json_t *build_ready_document(const struct facts *facts, const struct move_preview *preview,
                                    bool *ret_ready, struct readiness *ret_readiness) {
    assert(preview->service < facts->state->spec.service_count);
    assert(preview->to < facts->state->spec.region_count);
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[preview->service];
    struct rehearsal rehearsal;
    struct failures failures;
    rehearse(facts, preview->service, preview->to, &rehearsal);
    struct ready ready = {
        .facts = facts, .service = preview->service, .rehearsal = &rehearsal, .rows = json_array()};
    ready.is_probing = facts_awaits_probes(facts, preview->service, rehearsal.lost) ||
                       facts_awaits_probes(facts, preview->service, rehearsal.to);
    ready_add_rehearsal(&ready, preview);
    failures.rehearsal = ready.failures;
    ready_add_latch(&ready);
    failures.latch = ready.failures - failures.rehearsal;
    ready_add_targets(&ready);
    add_destination(&ready);
    json_t *unmade_checks = json_array();
    document_append_unmade_checks(facts, preview->service, false, unmade_checks);
    add_warnings(&ready, "checks", unmade_checks, "every node");
    ready_add_check_answers(&ready);
    ready_add_check_alarms(&ready);
    ready_add_check_warnings(&ready);
    add_certificates(&ready);
    add_secrets(&ready);
    add_runbooks(&ready);
    add_survivors(&ready);
    add_receivers(&ready);
    add_backups(&ready);
    ready_add_dns(&ready);
    ready_add_public_url(&ready);
    add_rto(&ready);
    ready_add(&ready, "mode", document_text(mode_text(spec->mode)), "auto",
              ready_warn_unless(spec->mode == MODE_AUTO));
    failures.all = ready.failures;
    json_t *object = json_object();
    document_set(object, "service", document_text(spec->name));
    document_set(object, "from", document_region(state, preview->from));
    document_set(object, "to", document_region(state, preview->to));
    document_set(object, "ready", document_bool(failures.all == 0));
    document_set(object, "summary", summarize_rows(&ready, preview, failures));
    document_set(object, "rows", ready.rows);
    document_set(object, "reading", document_bool(ready.unread > 0 && reads_targets(facts)));
    document_set(
        object, "probing",
        document_bool(ready.unprobed > 0 && ready.unprobed + ready.unread == failures.all));
    *ret_ready = failures.all == 0;
    ret_readiness->verdict = ready.faults[0] == '\0'          ? READINESS_PASSES
                             : failures.all == failures.latch ? READINESS_LACKS_LATCH
                                                              : READINESS_FAILS;
    memcpy(ret_readiness->faults, ready.faults, REASON_SIZE);
    return object;
}

json_t *document_ready(const struct facts *facts, const struct move_preview *preview,
                       bool *ret_ready) {
    struct readiness readiness;
    return build_ready_document(facts, preview, ret_ready, &readiness);
}

bool readiness_is_expected(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    bool held = state_has_persons_veto_after(state, s->name, 0, 0) ||
                state_override(state, OVERRIDE_PAUSE, s->name, NULL) != NULL;
    return !held && service_is_managed(s) && state->spec.services[service].mode != MODE_OBSERVE &&
           !s->suspect.open && !execution_is_moving(&s->execution);
}

void readiness_judge(const struct facts *facts, uint32_t service, struct readiness *ret) {
    struct move_preview preview;
    bool passes_all;
    enum core_error error = document_ready_move(facts, service, NONE_INDEX, &preview);
    if (error != CORE_OK) {
        ret->verdict = READINESS_FAILS;
        (void)snprintf(ret->faults, sizeof ret->faults, "%s", core_error_text(error));
        return;
    }
    json_decref(build_ready_document(facts, &preview, &passes_all, ret));
}

void readiness_judge_steps(const struct facts *facts, uint32_t service, uint32_t to,
                           char ret_faults[REASON_SIZE]) {
    struct rehearsal rehearsal;
    rehearse(facts, service, to, &rehearsal);
    struct ready ready = {
        .facts = facts, .service = service, .rehearsal = &rehearsal, .rows = json_array()};
    /* A latch exists to move the users while their zone can't be read or changed. */
    if (!spec_has_latch(&facts->state->spec.services[service])) {
        ready_add_targets(&ready);
    }
    add_destination(&ready);
    ready_add_dns(&ready);
    json_decref(ready.rows);
    memcpy(ret_faults, ready.faults, REASON_SIZE);
}
