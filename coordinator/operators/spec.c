/* Handles `spec apply` and its dry run. The spec is parsed here, so that the log gets only a spec
 * that every node can read. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "config/control.h"
#include "config/spec.h"
#include "explain/group.h"
#include "server_private.h"

/* "o*" leaves out a text that isn't valid UTF-8. */
static json_t *finding_row(const struct finding *finding) {
    char text[FINDING_TEXT_SIZE];
    return json_pack("{ss sI sI so*}", "severity",
                     finding->severity == FINDING_ERROR ? "error" : "warning", "line",
                     (json_int_t)finding->line, "column", (json_int_t)finding->column, "message",
                     json_string(finding_text(finding, text)));
}

/* Both specs were zeroed before they were filled, so comparing bytes compares the fields. A
 * difference in padding would only list one service too many as changed. */
static bool service_differs(const struct spec *a, uint32_t ai, const struct spec *b, uint32_t bi) {
    // NOLINTBEGIN(bugprone-suspicious-memory-comparison,cert-exp42-c,cert-flp37-c)
    return memcmp(a->regions, b->regions, sizeof a->regions) != 0 ||
           memcmp(&a->services[ai], &b->services[bi], sizeof a->services[ai]) != 0;
    // NOLINTEND(bugprone-suspicious-memory-comparison,cert-exp42-c,cert-flp37-c)
}

/* Which services the new spec (NULL: it has errors) would add, remove and change. */
static json_t *changes(const struct spec *old, const struct spec *new) {
    json_t *added = json_array();
    json_t *removed = json_array();
    json_t *changed = json_array();
    for (uint32_t i = 0; new != NULL && i < new->service_count; i++) {
        uint32_t was = spec_find_service(old, new->services[i].name);
        if (was == NONE_INDEX || service_differs(old, was, new, i)) {
            (void)json_array_append_new(was == NONE_INDEX ? added : changed,
                                        json_string(new->services[i].name));
        }
    }
    for (uint32_t i = 0; new != NULL && i < old->service_count; i++) {
        if (spec_find_service(new, old->services[i].name) == NONE_INDEX) {
            (void)json_array_append_new(removed, json_string(old->services[i].name));
        }
    }
    return json_pack("{so so so}", "added", added, "removed", removed, "changed", changed);
}

static json_t *findings_document(const struct facts *facts, const struct spec *spec,
                                 const struct spec_findings *findings) {
    json_t *rows = json_array();
    for (uint32_t i = 0; i < findings->count; i++) {
        (void)json_array_append_new(rows, finding_row(&findings->items[i]));
    }
    return json_pack(
        "{so* so sI sI sI so}", "file", json_string(findings->file), "findings", rows, "errors",
        (json_int_t)findings->error_count, "warnings", (json_int_t)findings->warning_count,
        "left_out", (json_int_t)findings->left_out, "services", changes(&facts->state->spec, spec));
}

#define NODES_NAMED_MAX 3

/* Lists the other nodes that keep the group's level from rising: those that report an older
 * version, or with `silent` those that have reported none. Only the leader knows them. */
static void name_nodes(const struct facts *facts, bool silent, char out[ANSWER_MESSAGE_SIZE]) {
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
            (void)text_append(out, ANSWER_MESSAGE_SIZE, " and more");
            return;
        }
        (void)text_append(out, ANSWER_MESSAGE_SIZE, "%s%s", count == 1 ? "" : ", ", name);
        if (is_old) {
            (void)text_append(out, ANSWER_MESSAGE_SIZE, " (version %s)", report->version);
        }
    }
}

static void word_refusal(const struct facts *facts, const char *what, struct answer *answer) {
    char nodes[ANSWER_MESSAGE_SIZE] = "";
    name_nodes(facts, false, nodes);
    if (nodes[0] != '\0') {
        answer_say(answer,
                   "%s needs a newer version on %s. Upgrade first, or take it out of the spec",
                   what, nodes);
    } else {
        char why[REASON_SIZE];
        outcome_sentence(CORE_NOT_SUPPORTED, "", why, sizeof why);
        name_nodes(facts, true, nodes);
        answer_say(answer, "%s: %s%s%s", what, why,
                   nodes[0] != '\0' ? ". The leader has no report from " : "", nodes);
    }
}

/* Whether every node of the group can read this spec. If not, `answer` gets the refusal, which
 * names the key and the older nodes. */
static bool is_readable_by_all(const struct facts *facts, const struct spec *spec,
                               const struct spec_findings *findings, struct answer *answer) {
    const char *too_new = spec_find_too_new(spec, findings, facts->state->feature_level);
    if (too_new == NULL) {
        return true;
    }
    answer->exit_code = outcome_exit_code(CORE_NOT_SUPPORTED);
    answer->error_code = core_error_name(CORE_NOT_SUPPORTED);
    word_refusal(facts, too_new, answer);
    return false;
}

/* Parses the request's text into request->spec, and fills `ret` with the command that would apply
 * that spec. Returns false if the text is refused; `answer` then says why. */
static bool parse(struct operator_request *request, const struct facts *facts,
                  struct spec_findings *findings, struct command_spec *ret, struct answer *answer) {
    Noctua__SpecApplyRequest *apply = request->message->spec_apply;
    const char *file = apply->file_name[0] == '\0' ? "spec" : apply->file_name;
    char *text = (char *)apply->text.data; /* lives as long as the request */
    enum error_code code = apply->text.len > SPEC_TEXT_MAX ? ERROR_LIMIT : ERROR_NO_MEMORY;
    request->spec = calloc(1, sizeof *request->spec);
    if (code != ERROR_LIMIT && request->spec != NULL) {
        code = spec_parse(text, apply->text.len, file, request->spec, findings);
    }
    /* The parser reads UTF-16 too, but the stored text is UTF-8 with Unix line ends. */
    struct text_flaw flaw;
    if (code == ERROR_OK && !saved_text_clean(text, &apply->text.len, &flaw)) {
        findings_add(findings, FINDING_ERROR, flaw.line, flaw.column, "%s", flaw.words);
        code = ERROR_INVALID;
    }
    if (code == ERROR_LIMIT) {
        answer->exit_code = EXIT_CODE_USAGE;
        answer->error_code = "LIMIT";
        answer_say(answer, "the spec is over %d bytes", SPEC_TEXT_MAX);
    } else if (code == ERROR_NO_MEMORY) {
        answer->exit_code = EXIT_CODE_INTERNAL;
        answer->error_code = "LIMIT";
        answer_say(answer, "out of memory");
    } else if (code != ERROR_OK) {
        answer->exit_code = code == ERROR_INVALID ? EXIT_CODE_USAGE : EXIT_CODE_INTERNAL;
        answer->error_code = "SPEC";
        answer->document = findings_document(facts, NULL, findings);
        answer_say(answer, "the spec has %" PRIu32 " errors: %s", findings->error_count,
                   ADVICE(spec_validate, file));
    }
    ret->spec = request->spec;
    ret->text = text;
    ret->text_size = (uint32_t)apply->text.len;
    ret->expected_index = apply->any_index ? facts->state->spec_index : apply->expected_index;
    return code == ERROR_OK;
}

/* A spec without mistakes may still be refused because of the group's state. The dry run makes the
 * check that state_apply would make. */
static void check_against_state(const struct facts *facts, const struct command_spec *c,
                                struct spec_findings *findings, struct answer *answer) {
    char warning[FINDING_MESSAGE_SIZE];
    if (control_warn(facts->control, facts->control_count, c->spec, warning, sizeof warning)) {
        findings_add(findings, FINDING_WARNING, 0, 0, "%s: %s", facts->node, warning);
    }
    answer->document = findings_document(facts, c->spec, findings);
    if (!is_readable_by_all(facts, c->spec, findings, answer)) {
        return;
    }
    enum core_error error = state_check_spec(facts->state, c);
    if (error == CORE_OK) {
        answer_say(answer, "the spec is good (%" PRIu32 " warnings); it was not applied",
                   findings->warning_count);
    } else {
        answer_outcome(answer, error, NULL);
    }
}

/* Begins a trial of the new and changed checks of request->spec, after which `callback` goes on
 * with the request. Returns false if no trial is needed. A check can send the node's secrets to any
 * address, so only a person who may apply the spec gets a trial. */
static bool try_checks(struct operator_request *request,
                       void (*callback)(void *context, const char *warning)) {
    const struct operator_calls *calls = &request->server->calls;
    bool may_apply = request->client->role >= command_least_role(COMMAND_SPEC);
    if (!may_apply || calls->try_checks == NULL) {
        return false;
    }
    enum error_code code = calls->try_checks(calls->context, request->spec, callback, request);
    request->waiting = code == ERROR_OK;
    if (code == ERROR_UNAVAILABLE) {
        request_put_off(request, "the leader is trying the checks of other specs");
    }
    return code != ERROR_NOT_FOUND;
}

static void on_preview_tried(void *context, const char *warning);

/* `trial_warning` is NULL until the checks have been tried. */
static void preview_spec(struct operator_request *request, const struct facts *facts,
                         const char *trial_warning) {
    struct answer answer = {.index = facts->state->applied_index, .stale = request->is_stale};
    struct spec_findings findings = {0};
    struct command_spec c = {0};
    char reason[REASON_SIZE];
    if (!request_take_text(request, "the reason", request->message->spec_apply->reason, reason,
                           sizeof reason)) {
        return;
    }
    if (parse(request, facts, &findings, &c, &answer)) {
        if (trial_warning == NULL && try_checks(request, on_preview_tried)) {
            return;
        }
        bool warns = trial_warning != NULL && trial_warning[0] != '\0';
        if (warns) {
            findings_add(&findings, FINDING_WARNING, 0, 0, "%s", trial_warning);
        }
        check_against_state(facts, &c, &findings, &answer);
        if (warns) { /* noctuactl prints only the findings that it has made itself */
            (void)TEXT_APPEND(answer.message, "\nwarning: %s", trial_warning);
        }
    }
    request_answer(request, &answer);
}

/* The state may have changed during the trial, so the preview begins anew. */
static void on_preview_tried(void *context, const char *warning) {
    struct operator_request *request = context;
    if (request_resume(request)) {
        const struct operator_calls *calls = &request->server->calls;
        struct facts facts;
        (request->is_stale ? calls->shown_facts : calls->facts)(calls->context, &facts);
        free(request->spec);
        request->spec = NULL;
        preview_spec(request, &facts, warning);
        request_end(request);
    }
}

void operator_spec_preview(struct operator_request *request, const struct facts *facts) {
    preview_spec(request, facts, NULL);
}

/* A failing check only warns, because the region may really be down, or its application may be
 * deployed right after the spec. */
static void on_tried(void *context, const char *warning) {
    struct operator_request *request = context;
    if (request_resume(request)) {
        (void)TEXT_COPY(request->check_warning, warning);
        if (request->message->spec_apply->any_index) {
            request->command->spec.expected_index = server_facts(request->server).state->spec_index;
        }
        operator_command_propose(request);
    }
}

void operator_spec_begin(struct operator_request *request, const struct facts *facts) {
    struct answer answer = {.index = facts->state->applied_index};
    struct spec_findings findings = {0};
    if (!operator_command_make(request, COMMAND_SPEC, request->message->spec_apply->reason)) {
        return;
    }
    struct command_spec *c = &request->command->spec;
    if (!parse(request, facts, &findings, c, &answer) ||
        !is_readable_by_all(facts, c->spec, &findings, &answer)) {
        request_answer(request, &answer);
    } else if (!try_checks(request, on_tried)) {
        operator_command_propose(request);
    }
}
