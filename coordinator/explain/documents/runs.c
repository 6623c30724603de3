/* The JSON output about runbooks: their runs (`noctuactl runs`), the preview of a run that hasn't
 * been started, and each runbook's schedule and results for `noctuactl report`. explain/documents.h
 * lists the keys. */
#include <assert.h>
#include <inttypes.h>

#include "explain/copies.h"
#include "explain/documents.h"
#include "base/advice.h"
#include "base/text.h"
#include "config/schedule_text.h"
#include "core/run_nodes.h"
#include "core/schedule.h"
#include "explain/group.h"
#include "explain/programs.h"
#include "explain/words.h"
#include "explain/shown_text.h"

/* Returns how long this step of the run usually takes. The time comes from the newest other run of
 * the same runbook in which the same step succeeded. Returns UINT64_MAX if the state has no such
 * run. */
static uint64_t usual_step_ms(const struct state *state, const struct run *run, uint32_t step) {
    const struct run *last = NULL;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *other = &state->runs[i];
        bool same = other->number != 0 && other->number != run->number &&
                    text_equal(other->service, run->service) &&
                    text_equal(other->runbook, run->runbook) && step < other->step_count &&
                    other->steps[step].phase == RUN_STEP_DONE &&
                    other->steps[step].what.kind == run->steps[step].what.kind &&
                    text_equal(other->steps[step].what.text, run->steps[step].what.text);
        if (same && (last == NULL || other->number > last->number)) {
            last = other;
        }
    }
    if (last == NULL) {
        return UINT64_MAX;
    }
    return elapsed_ms(last->steps[step].started_wall_ms, last->steps[step].ended_wall_ms);
}

/* Returns how long a run or step took, or has taken so far. Returns UINT64_MAX if it hasn't
 * begun. */
static uint64_t took_ms(const struct facts *facts, uint64_t begun_ms, uint64_t ended_ms) {
    uint64_t end_ms = ended_ms == 0 ? facts->wall_ms : ended_ms;
    return begun_ms == 0 ? UINT64_MAX : elapsed_ms(begun_ms, end_ms);
}

static json_t *step_text(const struct run *run, uint32_t index) {
    const struct spec_run_step *step = &run->steps[index].what;
    char text[RUN_TEXT_SIZE];
    switch (step->kind) {
    case RUN_WAIT:
        return document_text(DURATION_OF(step->for_ms));
    case RUN_SCALE:
        return document_format("%s to %" PRIu32, step->text, step->copies);
    case RUN_HTTP:
        return step->for_ms == 0
                   ? document_text(step->text)
                   : document_format("%s for %s", step->text, DURATION_OF(step->for_ms));
    default:
        (void)run_step_text(run, index, text);
        return document_text(text);
    }
}

static json_t *run_step_row(const struct facts *facts, const struct run *run, uint32_t index) {
    assert(index < run->step_count);
    const struct run_step *step = &run->steps[index];
    bool is_current = run_is_open(run) && index == run->step;
    json_t *row = json_object();
    document_set(row, "index", document_number(index + 1));
    document_set(row, "kind", document_text(run_step_kind_text(step->what.kind)));
    document_set(row, "text", step_text(run, index));
    document_set(row, "phase", document_text(run_step_phase_text(step->phase)));
    document_set(row, "region", document_text(step->region));
    document_set(row, "detail", document_text(DETAIL_OF_RUN(facts, run, step)));
    document_set(row, "trouble",
                 is_current ? document_text(TEXT_OF_RUN(facts, run->number,
                                                        facts_read_run_trouble(facts, run->number)))
                            : NULL);
    document_set(row, "took_ms",
                 document_known(took_ms(facts, step->started_wall_ms, step->ended_wall_ms)));
    document_set(row, "usual_ms", document_known(usual_step_ms(facts->state, run, index)));
    const struct node *node = run_step_node(facts->state, step);
    document_set(row, "on", document_text(step->what.on));
    document_set(row, "node", node == NULL ? NULL : document_text(node->name));
    document_set(row, "retries", document_number(step->retries));
    document_set(row, "by_another", document_bool(run_needs_other_approver(run, step, run->actor)));
    return row;
}

/* Returns the commands with which a person can continue or abort a run that waits. All of them need
 * a quorum. */
static json_t *run_choices(const struct facts *facts, const struct run *run) {
    if (facts_is_cut_off(facts)) {
        return json_array();
    }
    const struct node *unsure = run_is_open(run) ? facts_unsure_node(facts, run) : NULL;
    json_t *rows = json_array();
    const char *number = DIGITS_OF(run->number);
    if (unsure != NULL) {
        document_append(rows, document_text(ADVICE(runs_retry_dead, number, unsure->name)));
        document_append(rows, document_text(ADVICE(runs_skip_dead, number, unsure->name)));
    } else if (run_waits_for_person(run) && run->phase == RUN_OPEN) {
        document_append(rows,
                        document_text(ADVICE(runs_approve, number, DIGITS_OF(run->step + 1))));
    } else if (run->phase == RUN_ASKS) {
        document_append(rows, document_text(ADVICE(runs_retry, number)));
        document_append(rows, document_text(ADVICE(runs_skip, number)));
    }
    if (run_waits_for_person(run) || unsure != NULL) {
        document_append(rows, document_text(ADVICE(runs_abort, number)));
    }
    return rows;
}

static json_t *run_row(const struct facts *facts, const struct run *run) {
    json_t *row = json_object();
    json_t *steps = json_array();
    json_t *inputs = json_object();
    for (uint32_t i = 0; i < run->input_count; i++) {
        document_set(inputs, run->inputs[i].name, document_text(run->inputs[i].value));
    }
    for (uint32_t i = 0; i < run->step_count; i++) {
        document_append(steps, run_step_row(facts, run, i));
    }
    document_set(row, "number", document_nonzero(run->number));
    document_set(row, "service", document_text(run->service));
    document_set(row, "runbook", document_text(run->runbook));
    document_set(row, "phase", document_text(run_phase_text(run->phase)));
    document_set(row, "step", run_is_open(run) ? document_number(run->step + 1) : NULL);
    document_set(row, "waits", document_bool(run_waits_for_person(run)));
    document_set(row, "actor", document_text(run->actor));
    document_set(row, "reason", document_text(run->reason));
    document_set(row, "began_at", document_time(run->begun_wall_ms));
    document_set(row, "ended_at", document_time(run->ended_wall_ms));
    document_set(row, "took_ms",
                 document_known(took_ms(facts, run->begun_wall_ms, run->ended_wall_ms)));
    document_set(row, "from", document_text(run->from));
    document_set(row, "to", document_text(run->to));
    document_set(row, "epoch", run_is_before_switch(run) ? document_number(run->epoch) : NULL);
    document_set(row, "steps", steps);
    document_set(row, "inputs", inputs);
    document_set(row, "choices", run_choices(facts, run));
    return row;
}

/* Whether `noctuactl runs` lists run `a` before run `b`. Open runs come before ended runs, and
 * otherwise the newer run comes first. */
static bool comes_before(const struct run *a, const struct run *b) {
    return run_is_open(a) != run_is_open(b) ? run_is_open(a) : a->number > b->number;
}

json_t *document_runs(const struct facts *facts, const char *service, uint64_t number) {
    const struct run *found[RUN_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < facts->state->run_count; i++) {
        const struct run *run = &facts->state->runs[i];
        bool fits = run->number != 0 && (number == 0 || run->number == number) &&
                    (service[0] == '\0' || text_equal(run->service, service));
        if (!fits) {
            continue;
        }
        uint32_t slot = count++;
        for (; slot > 0 && comes_before(run, found[slot - 1]); slot--) {
            found[slot] = found[slot - 1];
        }
        found[slot] = run;
    }
    json_t *rows = json_array();
    for (uint32_t i = 0; i < count; i++) {
        document_append(rows, run_row(facts, found[i]));
    }
    return json_pack("{s:o}", "runs", rows);
}

/* Lists the kinds of the runbook's steps: "approve, scale, restart". */
static json_t *runbook_outline(const struct spec_runbook *runbook) {
    struct buffer text = {0};
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        buffer_append_format(&text, "%s%s", i == 0 ? "" : ", ",
                             run_step_kind_text(runbook->steps[i].kind));
    }
    return document_take_line(&text);
}

static json_t *runbook_row(const struct facts *facts, uint32_t service, uint32_t runbook) {
    static const char *const purposes[RUN_PURPOSE_COUNT] = {"run", "backup", "drill"};
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct spec_runbook *wanted = &spec->runbooks[runbook];
    const struct runbook_record *record = &facts->state->services[service].records[runbook];
    uint64_t next_ms = schedule_next_run_ms(facts->state, service, runbook, facts->wall_ms);
    char schedule[SCHEDULE_TEXT_SIZE];
    json_t *row = json_object();
    document_set(row, "service", document_text(spec->name));
    document_set(row, "runbook", document_text(wanted->name));
    document_set(row, "outline", runbook_outline(wanted));
    document_set(row, "counts_as", document_text(purposes[wanted->counts_as]));
    document_set(row, "schedule", document_text(schedule_format(&wanted->schedule, schedule)));
    document_set(row, "starts", document_text(schedule_format_starts(wanted, schedule)));
    document_set(row, "next_at", document_time(next_ms));
    document_set(row, "good_at", document_time(record->good_wall_ms));
    document_set(row, "good", document_number(record->good));
    document_set(row, "bad", document_number(record->bad));
    document_set(row, "missed", document_number(record->missed));
    document_set(row, "missed_at", document_time(record->missed_ms));
    return row;
}

json_t *document_runbooks(const struct facts *facts, const char *service) {
    const struct spec *spec = &facts->state->spec;
    json_t *rows = json_array();
    for (uint32_t s = 0; s < spec->service_count; s++) {
        bool fits = service[0] == '\0' || text_equal(service, spec->services[s].name);
        for (uint32_t i = 0; fits && i < spec->services[s].runbook_count; i++) {
            document_append(rows, runbook_row(facts, s, i));
        }
    }
    return json_pack("{s:o}", "runbooks", rows);
}

json_t *document_runbook(const struct facts *facts, const struct run *run) {
    json_t *row = run_row(facts, run);
    json_t *warnings = json_array();
    uint32_t active = facts->state->services[state_find_service(facts->state, run->service)].active;
    document_append_program_warnings(facts, run, warnings);
    (void)document_append_restart_warnings(facts, run, active, warnings);
    for (uint32_t i = 0; i < facts->state->run_count; i++) {
        const struct run *other = &facts->state->runs[i];
        const struct node *unsure = facts_unsure_node(facts, other);
        if (unsure != NULL && text_equal(other->service, run->service) &&
            text_equal(other->runbook, run->runbook)) {
            document_append(
                warnings,
                document_format("%s is silent, and may still run the program of run %" PRIu64,
                                unsure->name, other->number));
        }
    }
    document_set(row, "warnings", warnings);
    return row;
}
