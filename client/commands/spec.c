/* noctuactl spec: validate works offline; apply and get ask the group. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/advice.h"
#include "base/buffer.h"
#include "base/text.h"
#include "config/spec.h"
#include "commands.h"
#include "views/views.h"

#define REWORDED_SIZE 768

static struct spec checked; /* too large for the stack; only the check's result is used */

/* Returns a placeholder of `init` that the text has outside its comments, or NULL. */
static const char *find_placeholder(const struct buffer *text) {
    static const char *const placeholders[] = {PLACEHOLDER_ZONE, PLACEHOLDER_DOMAIN};
    for (const char *line = text->data; line != NULL && *line != '\0';) {
        for (size_t i = 0; i < ARRAY_LENGTH(placeholders); i++) {
            const char *placeholder = placeholders[i];
            if (memmem(line, strcspn(line, "#\n"), placeholder, strlen(placeholder)) != NULL) {
                return placeholder;
            }
        }
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    return NULL;
}

/* A spec with placeholders is valid, but would replace a group's real checks and records. */
static int refuse_placeholders(const char *path, const struct buffer *text) {
    const char *placeholder = find_placeholder(text);
    return placeholder == NULL
               ? EXIT_DONE
               : complain_with(EXIT_USAGE,
                               "%s can't be applied until you replace the placeholder %s", path,
                               placeholder);
}

int run_spec_validate(const struct options *options) {
    struct buffer text;
    int status = spec_read(options->arguments[0], &text, &checked);
    if (status == EXIT_DONE) {
        (void)refuse_placeholders(options->arguments[0], &text);
        (void)fprintf(output_for_words(options), "%s is good\n", options->arguments[0]);
        output_result(options, json_pack("{sb}", "valid", true), NULL);
    }
    buffer_finish(&text);
    return status;
}

/* Replaces the answer's message if the leader found errors in a spec that has passed the check
 * here. The leader advises `spec validate`, which would not help. */
static void tell_of_older_leader(struct answer *answer, char words[REWORDED_SIZE]) {
    const json_t *findings = json_object_get(answer->document, "findings");
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);
        const char *leader = answer->reply->leader_name;
        if (text_equal(answer->reply->error_code, "SPEC") &&
            field_is(finding, "severity", "error")) {
            (void)snprintf(
                words, REWORDED_SIZE,
                "the leader %s can't read this spec, which is good for noctuactl %s: "
                "%.320s. If %s runs an older version, upgrade it first; %s shows the versions",
                leader, NOCTUA_VERSION, field_text(finding, "message"), leader, ADVICE(nodes));
            answer->message = text_make_line(words);
            return;
        }
    }
}

/* The group applies the text only if `*base` is still its current revision; NULL means any
 * revision. `is_checked` says that this program has found the text good. */
static int apply(const struct options *options, const struct buffer *text, const char *name,
                 const char *reason, const uint64_t *base, bool is_checked) {
    Noctua__SpecApplyRequest wanted = NOCTUA__SPEC_APPLY_REQUEST__INIT;
    wanted.text.data = (uint8_t *)(text->data == NULL ? "" : text->data);
    wanted.text.len = text->size_bytes;
    wanted.file_name = (char *)name;
    wanted.expected_index = base == NULL ? 0 : *base;
    wanted.any_index = base == NULL;
    wanted.dry_run = options->dry_run;
    wanted.reason = request_text(reason);
    char words[REWORDED_SIZE];
    struct answer answer = ask_once(options, &wanted.base, ASK_COMMAND);
    if (is_checked) {
        tell_of_older_leader(&answer, words);
    }
    answer_show(options, &answer, NULL);
    return answer_finish(&answer);
}

int run_spec_apply(const struct options *options) {
    struct buffer text;
    int status = spec_read(options->arguments[0], &text, &checked);
    status = status != EXIT_DONE ? status : refuse_placeholders(options->arguments[0], &text);
    if (status == EXIT_DONE) {
        status = apply(options, &text, options->arguments[0], options->reason,
                       options->has_expected ? &options->expected_index : NULL, true);
    }
    buffer_finish(&text);
    return status;
}

/* Returns the document of a revision (0 means the current one), or with `history` the list of kept
 * revisions. If there is no document, this prints why and returns NULL. *ret_exit gets the exit
 * code. */
static json_t *fetch(const struct options *options, uint64_t revision, bool history,
                     int *ret_exit) {
    Noctua__SpecGetRequest get = NOCTUA__SPEC_GET_REQUEST__INIT;
    get.index = revision;
    get.history = history;
    struct answer answer = ask_once(options, &get.base, ASK_ANY_NODE);
    json_t *document = json_incref(answer.document);
    if (answer.message[0] != '\0') {
        (void)complain_with(answer.status, "%s", answer.message);
    } else if (document == NULL && answer.reply != NULL) {
        (void)complain_with(answer.status, "there is no spec yet");
    }
    *ret_exit = answer_finish(&answer);
    return document;
}

int run_spec_get(const struct options *options) {
    int status = EXIT_INTERNAL;
    json_t *document = fetch(options, options->revision, false, &status);
    if (document != NULL && options->output == OUTPUT_JSON) {
        render_json(document, stdout);
    } else if (document != NULL) {
        (void)fputs(json_member_text(document, "text"), stdout);
    }
    json_decref(document);
    return status;
}

int spec_fetch(const struct options *options, struct buffer *ret) {
    int status = EXIT_INTERNAL;
    json_t *document = fetch(options, options->revision, false, &status);
    if (document != NULL) {
        buffer_append_text(ret, json_member_text(document, "text"));
        json_decref(document);
        return status;
    }
    return status == EXIT_DONE ? EXIT_REFUSED : status;
}

int run_spec_history(const struct options *options) {
    int status = EXIT_INTERNAL;
    output_result(options, fetch(options, 0, true, &status), view_revisions);
    return status;
}

/* Finds the current revision, and the revision to go back to: --revision, or else the previous
 * one. */
static int choose_revision(const struct options *options, uint64_t *ret_newest, uint64_t *ret) {
    int status = EXIT_INTERNAL;
    json_t *document = fetch(options, 0, true, &status);
    const json_t *rows = json_object_get(document, "revisions");
    *ret_newest = field_u64(json_array_get(rows, 0), "index");
    *ret = options->revision != 0 ? options->revision : field_u64(json_array_get(rows, 1), "index");
    json_decref(document);
    if (status == EXIT_DONE && *ret == 0) {
        status = complain_with(EXIT_REFUSED, "there is no revision before the current one");
    } else if (status == EXIT_DONE && *ret == *ret_newest) {
        status = complain_with(EXIT_REFUSED, "revision %" PRIu64 " is the current one", *ret);
    }
    return status;
}

/* Shows what the rollback would change, and asks for confirmation. The caller must release
 * *ret_differences. */
static bool may_go(const struct options *options, const struct buffer *from,
                   const struct buffer *to, uint64_t revision, json_t **ret_differences) {
    char name[48];
    char purpose[64];
    (void)snprintf(name, sizeof name, "revision %" PRIu64, revision);
    int differs = spec_compare("the group's spec", from, name, to, ret_differences);
    if (differs != EXIT_DIFFERENCES && differs != EXIT_DONE) {
        return false;
    }
    spec_view_differences(*ret_differences, output_for_words(options));
    if (options->yes || options->dry_run) {
        return true;
    }
    (void)snprintf(purpose, sizeof purpose, "go back to %s", name);
    return ask_to_type(options, "yes", purpose);
}

/* Applies an old text as a new revision, with all checks. Nothing but the spec is rolled back. */
int run_spec_rollback(const struct options *options) {
    struct buffer from;
    struct buffer to;
    struct options asked = *options;
    uint64_t newest;
    uint64_t revision;
    char reason[64];
    buffer_init(&from, SPEC_TEXT_MAX);
    buffer_init(&to, SPEC_TEXT_MAX);
    int status = choose_revision(options, &newest, &revision);
    asked.revision = newest;
    status = status == EXIT_DONE ? spec_fetch(&asked, &from) : status;
    asked.revision = revision;
    status = status == EXIT_DONE ? spec_fetch(&asked, &to) : status;
    if (status == EXIT_DONE && !may_go(options, &from, &to, revision, &asked.more_keys)) {
        status = EXIT_CANCELLED;
    } else if (status == EXIT_DONE) {
        (void)snprintf(reason, sizeof reason, "back to revision %" PRIu64, revision);
        status = apply(&asked, &to, reason, options->reason == NULL ? reason : options->reason,
                       &newest, false);
    }
    json_decref(asked.more_keys);
    buffer_finish(&from);
    buffer_finish(&to);
    return status;
}

int run_spec_schema(const struct options *options) {
    struct buffer text = {0};
    (void)options;
    spec_print_schema(&text);
    output_buffer(&text, stdout);
    return EXIT_DONE;
}
