/* Warns of nodes that can't start a runbook's program, or may still be running one. See
 * explain/programs.h. */
#include "explain/programs.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/shell_words.h"
#include "base/text.h"
#include "core/run_nodes.h"
#include "explain/group.h"
#include "explain/words.h"

const struct node *facts_unsure_node(const struct facts *facts, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    bool is_over = step->phase != RUN_STEP_STARTED &&
                   facts->wall_ms >= step->started_wall_ms + step->what.timeout_ms + RUN_SILENT_MS;
    return is_over ? NULL : run_silent_node(facts->state, run);
}

/* Returns why a node can't start the program in the command line `command`, worded as the end of a
 * warning. The node's `report` has a list of faulty programs, each with a cause. A program that
 * isn't in that list is missing, so the result is then advice to install it. But if the list is
 * full, the program may have been left out, and the result names both possibilities. */
static const char *find_cause(const struct report *report, const char *command) {
    char text[URL_SIZE];
    char *words[URL_SIZE / 2];
    size_t count = 0;
    (void)TEXT_COPY(text, command);
    (void)shell_words_split(text, words, ARRAY_LENGTH(words), &count);
    for (uint32_t i = 0; count > 0 && i < report->program_fault_count; i++) {
        if (text_equal(report->program_faults[i].name, words[0])) {
            return report->program_faults[i].cause;
        }
    }
    return report->program_fault_count < REPORT_PROGRAM_FAULT_MAX
               ? "install it in the directory `programs`, with mode 755"
               : "it is missing, or has a fault like the other programs";
}

/* Appends warnings about the nodes that could be chosen to run the step's program, but can't start
 * that program. Nodes with the same cause share one warning. */
static void append_lacking_nodes(const struct facts *facts, const struct run *run, uint32_t step,
                                 json_t *warnings) {
    const struct state *state = facts->state;
    const char *command = run->steps[step].what.text;
    const char *causes[NODE_MAX] = {NULL};
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = facts_node_report(facts, n);
        if (run_may_use_node(state, run, step, n) &&
            run_program_is_lacking(state, report, run, step)) {
            causes[n] = find_cause(report, command);
        }
    }
    for (uint32_t first = 0; first < state->node_count; first++) {
        const char *cause = causes[first];
        char names[NODE_MAX * (NAME_SIZE + 2)] = "";
        if (cause == NULL) {
            continue;
        }
        for (uint32_t n = first; n < state->node_count; n++) {
            if (causes[n] != NULL && text_equal(causes[n], cause)) {
                (void)TEXT_APPEND(names, "%s%s", n == first ? "" : ", ", state->nodes[n].name);
                causes[n] = NULL;
            }
        }
        document_append(warnings, document_format("%s, step %" PRIu32 ": %s can't start %.*s: %s",
                                                  run->runbook, step + 1, names,
                                                  (int)strcspn(command, " "), command, cause));
    }
}

/* Only certain nodes are allowed to run the program of a runbook's step. Returns a warning if none
 * of those nodes is up, or else NULL. */
static json_t *no_node_warning(const struct state *state, const struct run *run, uint32_t step) {
    assert(step < run->step_count);
    const struct spec_run_step *what = &run->steps[step].what;
    uint32_t allowed_count = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        bool is_allowed = run_may_use_node(state, run, step, n);
        if (is_allowed && !state->nodes[n].expired) {
            return NULL;
        }
        allowed_count += is_allowed;
    }
    if (run_is_before_switch(run)) {
        return document_format(
            "%s, step %" PRIu32 ": no node outside %s can run it in a failover%s%s", run->runbook,
            step + 1, run->from, what->on[0] == '\0' ? "" : ", since `on` names ", what->on);
    }
    return document_format(
        "%s, step %" PRIu32 ": `on: %s` names %s", run->runbook, step + 1, what->on,
        allowed_count == 0 ? "no node, and no region with a node" : "no node that is up");
}

void document_append_program_warnings(const struct facts *facts, const struct run *run,
                                      json_t *warnings) {
    for (uint32_t i = 0; i < run->step_count; i++) {
        if (run->steps[i].what.kind != RUN_PROGRAM) {
            continue;
        }
        json_t *warning = no_node_warning(facts->state, run, i);
        if (warning != NULL) {
            document_append(warnings, warning);
        } else {
            append_lacking_nodes(facts, run, i, warnings);
        }
    }
}
