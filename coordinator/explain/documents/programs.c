/* Warnings about the nodes that run the programs of runbooks: which nodes can't start a program,
 * and which silent node may still be running one. `noctuactl ready` and the output about runs
 * (runs.c) show them. The functions are declared in explain/document_parts.h. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/run_nodes.h"
#include "explain/document_parts.h"

const struct node *document_unsure_node(const struct facts *facts, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    bool is_over = step->phase != RUN_STEP_STARTED &&
                   facts->wall_ms >= step->started_wall_ms + step->what.timeout_ms + RUN_SILENT_MS;
    return is_over ? NULL : run_silent_node(facts->state, run);
}

/* Returns why the step's program can't be started on some or all of the nodes that the step allows,
 * or NULL if nothing is wrong. */
static json_t *program_warning(const struct facts *facts, const struct run *run, uint32_t step) {
    assert(step < run->step_count);
    const struct state *state = facts->state;
    const struct spec_run_step *what = &run->steps[step].what;
    char lacking[NODE_MAX * (NAME_SIZE + 2)] = "";
    uint32_t allowed_count = 0;
    uint32_t living_count = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (!run_may_use_node(state, run, step, n)) {
            continue;
        }
        allowed_count++;
        living_count += !state->nodes[n].expired;
        if (run_program_is_lacking(state, document_node_report(facts, n), run, step)) {
            size_t used = strlen(lacking);
            (void)snprintf(lacking + used, sizeof lacking - used, "%s%s", used == 0 ? "" : ", ",
                           state->nodes[n].name);
        }
    }
    if (living_count == 0 && run_is_before_switch(run)) {
        return document_format(
            "%s, step %" PRIu32 ": no node outside %s can run it in a failover%s%s", run->runbook,
            step + 1, run->from, what->on[0] == '\0' ? "" : ", since `on` names ", what->on);
    }
    if (living_count == 0) {
        return document_format(
            "%s, step %" PRIu32 ": `on: %s` names %s", run->runbook, step + 1, what->on,
            allowed_count == 0 ? "no node, and no region with a node" : "no node that is up");
    }
    return lacking[0] == '\0'
               ? NULL
               : document_format("%s, step %" PRIu32 ": %s can't start %.*s: install it in the "
                                 "directory `programs`, with mode 755",
                                 run->runbook, step + 1, lacking, (int)strcspn(what->text, " "),
                                 what->text);
}

void document_append_program_warnings(const struct facts *facts, const struct run *run,
                                      json_t *warnings) {
    for (uint32_t i = 0; i < run->step_count; i++) {
        json_t *warning =
            run->steps[i].what.kind == RUN_PROGRAM ? program_warning(facts, run, i) : NULL;
        if (warning != NULL) {
            document_append(warnings, warning);
        }
    }
}
