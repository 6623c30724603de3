/* A group takes only a spec that every member can read: any member may lead next. */
#include "spec_levels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/text.h"
#include "yaml/notify.h"
#include "yaml/spec_levels.h"

#define NODES_NAMED_MAX 3

/* Forms of a URI that level 2 added. A node parses the stored URI itself. */
static const char *find_uri_of_level_2(const struct spec *spec) {
    for (uint32_t i = 0; i < spec->service_count; i++) {
        const char *uri = spec->services[i].mongo.uri;
        if (text_starts_with(uri, "mongodb+srv://") && strcasestr(uri, "replicaSet=") == NULL) {
            return "a `mongodb+srv://` URI without `replicaSet`";
        }
        if (strcasestr(uri, "authMechanism=DEFAULT") != NULL) {
            return "`authMechanism=DEFAULT` in a URI";
        }
    }
    return NULL;
}

/* Forms of the values of `notify`, which stands in the text alone (yaml/notify.h). */
static enum error_code check_notify(const struct command_spec *c, struct error *error) {
    struct notify *notify = calloc(1, sizeof *notify);
    enum error_code code =
        notify == NULL ? ERROR_NO_MEMORY : notify_parse(c->text, c->text_size, notify);
    if (code != ERROR_OK) {
        (void)error_set(error, code, "%s", error_text(code));
    } else if (notify->of_level_3 != NULL) {
        code = error_set(error, ERROR_UNSUPPORTED, "%s", notify->of_level_3);
    }
    free(notify);
    return code;
}

/* First the keys, by the general rule; then new forms of the values of old keys. */
static enum error_code check_level(const struct command_spec *c, uint32_t level,
                                   struct error *error) {
    enum error_code code = spec_check_keys_of_level(c->text, c->text_size, level, error);
    if (code != ERROR_OK) {
        return code;
    }
    const char *form = spec_beyond_level(c->spec, level);
    if (form == NULL && level < 2) {
        form = find_uri_of_level_2(c->spec);
    }
    if (form != NULL) {
        return error_set(error, ERROR_UNSUPPORTED, "%s", form);
    }
    return level < 3 ? check_notify(c, error) : ERROR_OK;
}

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
    enum error_code code = check_level(c, facts->state->feature_level, &error);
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
