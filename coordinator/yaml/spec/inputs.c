/* The inputs of a runbook, and the steps that use them (docs/topics/runbooks.md). */
#include "reader.h"

#include <stdio.h>
#include <string.h>

#include "core/run.h"
#include "yaml/input_pattern.h"

#define AT(member) VALUE_AT(struct spec_run_input, member)

static const struct value_row input_rows[] = {
    {"pattern", VALUE_TEXT, AT(pattern), .required = true,
     .doc = "the whole value must match this extended regular expression: `[0-9]{8}_[0-9]{6}`"},
    {"default", VALUE_TEXT, AT(standard),
     .doc = "the value without `--set`; required if the runbook starts automatically"},
};
const struct value_table spec_run_input_keys = {input_rows, ARRAY_LENGTH(input_rows),
                                                "a runbook's input"};

static void read_input(struct spec_findings *findings, const struct yaml_node *node,
                       struct spec_runbook *runbook) {
    const char *name = node->key->text;
    struct spec_run_input *input = &runbook->inputs[runbook->input_count++];
    uint32_t errors_before = findings->error_count;
    if (!text_is_name(name, NAME_SIZE - 1) || name[strspn(name, RUN_INPUT_LETTERS)] != '\0') {
        find_error_at_key(findings, node, "'%.64s' is not an input's name: a-z, and inside _",
                          name);
        return;
    }
    (void)TEXT_COPY(input->name, name);
    if (node->kind != YAML_MAPPING) {
        find_error_at_key(findings, node,
                          "an input needs a pattern, as in `%s: {pattern: '[0-9]+'}`", name);
        return;
    }
    if (!value_table_read(&spec_run_input_keys, node, node, input, findings) ||
        findings->error_count != errors_before) {
        return;
    }
    const char *mistake = input_pattern_mistake(input->pattern);
    bool has_default = input->standard[0] != '\0';
    if (mistake != NULL) {
        find_error(findings, yaml_find(node, "pattern"), "pattern %s", mistake);
    } else if (has_default && !input_pattern_matches(input->pattern, input->standard)) {
        find_error(findings, yaml_find(node, "default"), "default doesn't match the pattern");
    } else if (!has_default && spec_runbook_begins_by_itself(runbook)) {
        find_error_at_key(findings, node,
                          "%s needs a `default`: a schedule or a move sets no inputs", name);
    }
}

void read_inputs(const struct service_reader *s, const struct yaml_node *node,
                 struct spec_runbook *runbook) {
    if (node == NULL || !reader_is_mapping(s->reader, node, "inputs")) {
        return;
    }
    for (const struct yaml_node *input = node->first; input != NULL; input = input->next) {
        if (runbook->input_count == RUN_INPUT_MAX) {
            find_error_at_key(s->reader->findings, input, "more than %d inputs in one runbook",
                              RUN_INPUT_MAX);
            return;
        }
        read_input(s->reader->findings, input, runbook);
    }
}

bool check_input_names(const struct service_reader *s, const struct yaml_node *node,
                       const struct spec_runbook *runbook) {
    for (const char *at = strchr(node->text, '$'); at != NULL; at = strchr(at + 1, '$')) {
        char name[NAME_SIZE + 1];
        (void)snprintf(name, sizeof name, "%.*s", (int)strspn(at + 1, RUN_INPUT_LETTERS), at + 1);
        if (name[0] != '\0' && spec_find_input(runbook, name) == NONE_INDEX) {
            find_error(
                s->reader->findings, node,
                "%s: $%s is none of the runbook's `inputs`, and other variables don't work here",
                node->key->text, name);
            return false;
        }
    }
    return true;
}

static bool is_used(const struct spec_runbook *runbook, const char *name) {
    size_t length = strlen(name);
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        const char *text = runbook->steps[i].text;
        for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$')) {
            if (strspn(at + 1, RUN_INPUT_LETTERS) == length && text_starts_with(at + 1, name)) {
                return true;
            }
        }
    }
    return false;
}

/* A person who sets an input that no step reads would restore something else than intended. */
void check_inputs_are_used(const struct service_reader *s, const struct yaml_node *node,
                           const struct spec_runbook *runbook) {
    for (uint32_t i = 0; i < runbook->input_count; i++) {
        const char *name = runbook->inputs[i].name;
        if (!is_used(runbook, name)) {
            find_error_at_key(s->reader->findings, yaml_find(node, name),
                              "no step uses this input: write $%s in `run` or `approve`", name);
        }
    }
}
