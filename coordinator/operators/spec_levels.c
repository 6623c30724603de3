/* Words the refusal of a spec that some member of the group can't read, and names the nodes that
 * must be upgraded. yaml/spec/levels.c decides what each feature level can read. */
#include "spec_levels.h"

#include <stdio.h>

#include "base/buffer.h"
#include "base/text.h"
#include "yaml/spec_levels.h"

#define NODES_NAMED_MAX 3

/* Lists the other nodes that keep the group's level from rising: those that report an older
 * version, or with `silent` those that have reported none. Only the leader knows them. */
static void name_nodes(const struct facts *facts, bool silent, struct buffer *out) {
    const struct state *state = facts->state;
    uint32_t count = 0;
    for (uint32_t n = 0; facts->policy != NULL && n < state->node_count; n++) {
        const struct report *report = facts->policy->reports[n];
        const char *name = state->nodes[n].name;
        bool is_old = report != NULL && report->feature_level <= state->feature_level;
        if (text_equal(name, facts->node) || (silent ? report != NULL : !is_old)) {
            continue;
        }
        if (++count > NODES_NAMED_MAX) {
            buffer_append_text(out, " and more");
            return;
        }
        buffer_append_format(out, "%s%s", count == 1 ? "" : ", ", name);
        if (is_old) {
            buffer_append_format(out, " (version %s)", report->version);
        }
    }
}

static void word_refusal(const struct facts *facts, const char *what, char *text, size_t size) {
    struct buffer nodes;
    buffer_init(&nodes, 0);
    name_nodes(facts, false, &nodes);
    if (nodes.size_bytes > 0) {
        (void)snprintf(text, size,
                       "%s needs a newer version on %s. Upgrade first, or take it out of the spec",
                       what, nodes.data);
    } else {
        char why[REASON_SIZE];
        outcome_sentence(CORE_NOT_SUPPORTED, "", why, sizeof why);
        name_nodes(facts, true, &nodes);
        bool any = nodes.size_bytes > 0;
        (void)snprintf(text, size, "%s: %s%s%s", what, why,
                       any ? ". The leader has no report from " : "", any ? nodes.data : "");
    }
    buffer_finish(&nodes);
}

bool operator_spec_is_readable(const struct facts *facts, const struct command_spec *c,
                               struct answer *answer) {
    struct error error = {ERROR_OK, ""};
    enum error_code code =
        spec_check_level(c->text, c->text_size, c->spec, facts->state->feature_level, &error);
    if (code == ERROR_OK) {
        return true;
    }
    if (code != ERROR_UNSUPPORTED) {
        answer->exit_code = EXIT_CODE_INTERNAL;
        answer->error_code = "LIMIT";
        (void)TEXT_COPY(answer->message, error.message);
        return false;
    }
    answer->exit_code = outcome_exit_code(CORE_NOT_SUPPORTED);
    answer->error_code = core_error_name(CORE_NOT_SUPPORTED);
    word_refusal(facts, error.message, answer->message, sizeof answer->message);
    return false;
}
