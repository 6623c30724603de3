/* noctuactl spec: validate works offline; apply and get ask the group. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/advice.h"
#include "base/buffer.h"
#include "base/text.h"
#include "yaml/spec.h"
#include "commands.h"
#include "spec_source.h"
#include "views.h"

/* Says what is wrong, and returns whether the group would take it. */
static bool check(const char *path, const struct spec_source *source) {
    struct spec *spec = calloc(1, sizeof *spec);
    struct spec_findings *findings = calloc(1, sizeof *findings);
    bool good = false;
    if (spec != NULL && findings != NULL) {
        const char *bytes = source->text.data == NULL ? "" : source->text.data;
        good = spec_parse(bytes, source->text.size_bytes, path, spec, findings) == ERROR_OK;
        spec_source_complain(source, findings);
    }
    free(findings);
    free(spec);
    return good;
}

int run_spec_validate(const struct options *options) {
    struct spec_source source;
    int status = spec_source_read(options->arguments[0], &source);
    if (status == EXIT_DONE && check(options->arguments[0], &source)) {
        (void)fprintf(output_for_words(options), "%s is good\n", options->arguments[0]);
        output_result(options, json_pack("{sb}", "valid", true));
    } else if (status == EXIT_DONE) {
        status = EXIT_USAGE;
    }
    spec_source_finish(&source);
    return status;
}

/* The leader found errors in a spec that is good here. Its own advice, `spec validate`, would not
 * help. */
static bool tell_of_older_leader(const Noctua__Reply *reply, char *words, size_t size) {
    json_t *document =
        text_equal(reply->error_code, "SPEC") ? json_loads(reply->document, 0, NULL) : NULL;
    const json_t *findings = json_object_get(document, "findings");
    bool found = false;
    for (size_t i = 0; i < json_array_size(findings) && !found; i++) {
        const json_t *finding = json_array_get(findings, i);
        found = text_equal(field_text(finding, "severity"), "error");
        (void)snprintf(
            words, size,
            "the leader %s can't read this spec, which is good for noctuactl %s: "
            "%.320s. If %s runs an older version, upgrade it first; %s shows the versions",
            reply->leader_name, NOCTUA_VERSION, field_text(finding, "message"), reply->leader_name,
            ADVICE(nodes));
    }
    json_decref(document);
    return found;
}

/* `base`: the revision that it replaces; NULL: whichever is there. */
static int apply(const struct options *options, const struct buffer *text, const char *name,
                 const char *reason, const uint64_t *base, bool is_checked) {
    Noctua__SpecApplyRequest wanted = NOCTUA__SPEC_APPLY_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    wanted.text.data = (uint8_t *)(text->data == NULL ? "" : text->data);
    wanted.text.len = text->size_bytes;
    wanted.file_name = (char *)name;
    wanted.expected_index = base == NULL ? 0 : *base;
    wanted.any_index = base == NULL;
    wanted.dry_run = options->dry_run;
    wanted.reason = (char *)reason;
    request.body_case = NOCTUA__REQUEST__BODY_SPEC_APPLY;
    request.spec_apply = &wanted;
    return is_checked ? ask_reworded(options, &request, tell_of_older_leader)
                      : ask_once(options, &request);
}

int run_spec_apply(const struct options *options) {
    struct spec_source source;
    int status = spec_source_read(options->arguments[0], &source);
    if (status == EXIT_DONE && check(options->arguments[0], &source)) {
        status = apply(options, &source.text, options->arguments[0],
                       options->reason == NULL ? "" : options->reason,
                       options->has_expected ? &options->expected_index : NULL, true);
    } else if (status == EXIT_DONE) {
        status = EXIT_USAGE;
    }
    spec_source_finish(&source);
    return status;
}

static void view_spec(const json_t *document, FILE *out) {
    (void)fputs(json_member_text(document, "text"), out);
}

/* A kept revision (0: the current one), or which are kept. NULL: said why, with *ret_exit. */
static json_t *fetch(const struct options *options, uint64_t revision, bool history,
                     int *ret_exit) {
    Noctua__SpecGetRequest get = NOCTUA__SPEC_GET_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    Noctua__Reply *reply = NULL;
    json_t *document = NULL;
    get.index = revision;
    get.history = history;
    request.body_case = NOCTUA__REQUEST__BODY_SPEC_GET;
    request.spec_get = &get;
    *ret_exit = ask_for(options, &request, true, &reply);
    if (reply != NULL) {
        json_error_t problem;
        document = json_loads(reply->document, JSON_DECODE_ANY, &problem);
        if (document == NULL || reply->message[0] != '\0') {
            (void)fprintf(stderr, "noctuactl: %s\n",
                          reply->message[0] == '\0' ? "there is no spec yet"
                                                    : text_make_line(reply->message));
        }
        if (document != NULL && reply->stale && json_object_get(document, "stale") == NULL) {
            /* A node below feature level 3 doesn't say so in the document. */
            (void)json_object_set_new(document, "stale", json_true());
            (void)fputs("noctuactl: no leader answered: this may be out of date\n", stderr);
        }
        if (document == NULL && *ret_exit == EXIT_DONE && reply->stale) { /* version 0.3 */
            *ret_exit = EXIT_UNREACHABLE;
        }
        noctua__reply__free_unpacked(reply, NULL);
    }
    return document;
}

int run_spec_get(const struct options *options) {
    int status = EXIT_INTERNAL;
    json_t *document = fetch(options, options->revision, false, &status);
    if (document != NULL && options->output == OUTPUT_JSON) {
        render_json(document, stdout);
    } else if (document != NULL) {
        view_spec(document, stdout);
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

int spec_read(const char *path, struct buffer *ret) {
    struct spec_source source;
    int status = spec_source_read(path, &source);
    if (status == EXIT_DONE && source.text.size_bytes > 0) {
        (void)buffer_append(ret, source.text.data, source.text.size_bytes);
    }
    spec_source_finish(&source);
    return status;
}

int run_spec_history(const struct options *options) {
    int status = EXIT_INTERNAL;
    json_t *document = fetch(options, 0, true, &status);
    if (document != NULL) {
        output_document(options, document, view_revisions);
    }
    json_decref(document);
    return status;
}

/* The newest kept revision, and the one that was asked for, or the one before it. */
static int choose_revision(const struct options *options, uint64_t *ret_newest, uint64_t *ret) {
    int status = EXIT_INTERNAL;
    json_t *document = fetch(options, 0, true, &status);
    const json_t *rows = json_object_get(document, "revisions");
    *ret_newest = field_u64(json_array_get(rows, 0), "index");
    *ret = options->revision != 0 ? options->revision : field_u64(json_array_get(rows, 1), "index");
    json_decref(document);
    if (status == EXIT_DONE && *ret == 0) {
        (void)fprintf(stderr, "noctuactl: there is no revision before the current one\n");
        status = EXIT_REFUSED;
    } else if (status == EXIT_DONE && *ret == *ret_newest) {
        (void)fprintf(stderr, "noctuactl: revision %" PRIu64 " is the current one\n", *ret);
        status = EXIT_REFUSED;
    }
    return status;
}

/* Says what it would change, and asks. *ret_differences is the caller's. */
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

/* Applies the old text again, with all checks: only the spec goes back. */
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
    struct buffer text;
    (void)options;
    buffer_init(&text, 0);
    spec_print_schema(&text);
    (void)fputs(text.data == NULL ? "" : text.data, stdout);
    buffer_finish(&text);
    return EXIT_DONE;
}
