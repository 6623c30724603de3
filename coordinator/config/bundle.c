/* Writes and parses a node's bundle: one YAML file with the node's configuration, TLS files and
 * secrets (config/bundle.h). */
#include "config/bundle.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "config/secret.h"
#include "value/table.h"

#define FORMAT_KEY "noctua_bundle"
#define FORMAT "1"
#define LAST_LINE "end: true"

const char *const bundle_tls_names[BUNDLE_TLS_COUNT] = {"node.key", "node.pem", "ca.pem",
                                                        "crl.pem"};

bool bundle_is_secret_name(const char *name) {
    char reference[CONFIG_PATH_SIZE] = "";
    return TEXT_APPEND(reference, "file:%s", name) &&
           secret_reference_parse(reference, NULL, NULL) == ERROR_OK;
}

/* --- writing --- */

void bundle_write_indented(const char *text, int indent, struct buffer *out) {
    while (*text != '\0') {
        int length = (int)strcspn(text, "\n");
        buffer_append_format(out, "%*s%.*s\n", length == 0 ? 0 : indent, "", length, text);
        text += length + (text[length] == '\n');
    }
}

void bundle_write_files(const struct bundle_file *files, uint32_t count, struct buffer *out) {
    for (uint32_t i = 0; i < count; i++) {
        /* "|2" gives the YAML block's indentation explicitly. Otherwise spaces at the start of the
         * file's text would be taken for indentation. */
        buffer_append_format(out, "  \"%s\": |2\n", files[i].name);
        bundle_write_indented(files[i].text, 4, out);
    }
}

void bundle_write(const struct bundle *bundle, struct buffer *out) {
    assert(bundle->secret_count <= BUNDLE_SECRET_MAX);
    buffer_append_text(out,
                       FORMAT_KEY ": " FORMAT "\n"
                                  "# The files of one node, for `noctuad install`. Whoever has "
                                  "this bundle can act as an admin.\n"
                                  "config: |\n");
    bundle_write_indented(bundle->config, 2, out);
    buffer_append_text(out, "tls:\n");
    bundle_write_files(bundle->tls, BUNDLE_TLS_COUNT, out);
    buffer_append_text(out, bundle->secret_count > 0 ? "secrets:\n" : "");
    bundle_write_files(bundle->secrets, bundle->secret_count, out);
    buffer_append_text(out, LAST_LINE "\n");
}

/* --- parsing --- */

/* Checks that the text looks like a complete bundle (the file that `noctuactl init` writes for each
 * node). First removes trailing white space, in place. An empty file, a file of another kind and a
 * truncated bundle each get their own error message. */
static enum error_code check_frame(char *text, size_t *size_bytes, struct error *error) {
    while (*size_bytes > 0 && strchr(" \t\n", text[*size_bytes - 1]) != NULL) {
        (*size_bytes)--;
    }
    text[*size_bytes] = '\0';
    if (*size_bytes == 0) {
        return error_set(error, ERROR_INVALID, "is empty");
    }
    if (strstr(text, FORMAT_KEY ":") == NULL) {
        return error_set(error, ERROR_INVALID,
                         "is not a bundle: `noctuactl init` writes one for each node, NODE.bundle");
    }
    if (!text_ends_with(text, "\n" LAST_LINE)) {
        return error_set(error, ERROR_INVALID,
                         "is cut off: its last line must be `" LAST_LINE "`. Copy it again");
    }
    return ERROR_OK;
}

/* Stores in `error` the first error that a parser has reported in `findings`. The parser may have
 * read only the node's configuration, which is embedded in the bundle file. `first_line` is the
 * number of lines in the file before the parsed text. It is added to the error's line number, so
 * that the message names a line of the whole file. */
static enum error_code tell_of_finding(const struct spec_findings *findings, uint32_t first_line,
                                       struct error *error) {
    uint32_t i = 0;
    while (i + 1 < findings->count && findings->items[i].severity != FINDING_ERROR) {
        i++;
    }
    return error_set(error, ERROR_INVALID, "has a mistake in line %" PRIu32 ": %.200s",
                     first_line + findings->items[i].line, findings->items[i].message);
}

static enum error_code refuse_entry(const struct yaml_node *entry, const char *why,
                                    struct error *error) {
    return error_set(error, ERROR_INVALID, "has a mistake in line %" PRIu32 ": '%.64s' %s",
                     entry->key->line, entry->key->text, why);
}

static bool is_file(const struct yaml_node *node) {
    return node != NULL && node->kind == YAML_SCALAR && node->text[0] != '\0';
}

static enum error_code read_tls(const struct yaml_node *tls, struct bundle *bundle,
                                struct error *error) {
    for (uint32_t i = 0; i < BUNDLE_TLS_COUNT; i++) {
        const struct yaml_node *file = yaml_find(tls, bundle_tls_names[i]);
        if (!is_file(file)) {
            return error_set(error, ERROR_INVALID, "lacks %s in `tls`", bundle_tls_names[i]);
        }
        bundle->tls[i] = (struct bundle_file){bundle_tls_names[i], file->text};
    }
    return tls->count == BUNDLE_TLS_COUNT
               ? ERROR_OK
               : error_set(error, ERROR_INVALID,
                           "has more in `tls` than node.key, node.pem, ca.pem and crl.pem");
}

static enum error_code read_secrets(const struct yaml_node *secrets, struct bundle *bundle,
                                    struct error *error) {
    if (secrets != NULL && (secrets->kind != YAML_MAPPING || secrets->count > BUNDLE_SECRET_MAX)) {
        return error_set(error, ERROR_INVALID, "needs at most %d entries NAME: TEXT in `secrets`",
                         BUNDLE_SECRET_MAX);
    }
    for (const struct yaml_node *file = yaml_first_child(secrets); file != NULL;
         file = file->next) {
        if (!bundle_is_secret_name(file->key->text)) {
            return refuse_entry(file, "is not a secret's name: letters, digits and _ - .", error);
        }
        if (!is_file(file)) {
            return refuse_entry(file, "has no text", error);
        }
        bundle->secrets[bundle->secret_count++] = (struct bundle_file){file->key->text, file->text};
    }
    return ERROR_OK;
}

static enum error_code check_keys(const struct yaml_node *root, struct error *error) {
    const struct yaml_node *format = yaml_find(root, FORMAT_KEY);
    if (format == NULL || !text_equal(format->text, FORMAT)) {
        return error_set(error, ERROR_INVALID,
                         "has a format that version " NOCTUA_VERSION " doesn't know: install the "
                         "version that wrote it");
    }
    for (const struct yaml_node *entry = root->first; entry != NULL; entry = entry->next) {
        if (!IS_ONE_OF(entry->key->text, FORMAT_KEY, "config", "tls", "secrets", "end")) {
            return refuse_entry(entry, "is unknown; the node's settings belong below `config`",
                                error);
        }
    }
    return ERROR_OK;
}

static enum error_code read_tree(const struct yaml_node *root, struct bundle *ret,
                                 struct node_config *ret_config, struct spec_findings *findings,
                                 struct error *error) {
    struct bundle bundle = {.secret_count = 0};
    const struct yaml_node *config = yaml_find(root, "config");
    enum error_code code = check_keys(root, error);
    code = code != ERROR_OK ? code : read_tls(yaml_find(root, "tls"), &bundle, error);
    code = code != ERROR_OK ? code : read_secrets(yaml_find(root, "secrets"), &bundle, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (!is_file(config)) {
        return error_set(error, ERROR_INVALID, "lacks the text of `config`");
    }
    if (config_parse(config->text, strlen(config->text), "", ret_config, findings) != ERROR_OK) {
        return tell_of_finding(findings, config->key->line, error);
    }
    bundle.config = config->text;
    *ret = bundle;
    return ERROR_OK;
}

enum error_code bundle_parse(const char *bytes, size_t size_bytes, struct yaml_tree *ret_tree,
                             struct bundle *ret, struct node_config *ret_config,
                             struct error *error) {
    struct spec_findings *findings = allocate_zeroed(sizeof *findings);
    *ret_tree = (struct yaml_tree){NULL, NULL};
    findings_init(findings, "");
    struct buffer text = {0};
    enum error_code code = yaml_decode(bytes, size_bytes, &text, findings);
    code = code == ERROR_OK ? check_frame(text.data, &text.size_bytes, error)
                            : error_set(error, code, "is not a bundle: line %" PRIu32 ": %.200s",
                                        findings->items[0].line, findings->items[0].message);
    if (code == ERROR_OK) {
        code = yaml_tree_read(text.data, text.size_bytes, BUNDLE_TEXT_MAX, ret_tree, findings);
        code = code != ERROR_OK || findings->error_count > 0
                   ? tell_of_finding(findings, 0, error)
                   : read_tree(ret_tree->root, ret, ret_config, findings, error);
    }
    if (code != ERROR_OK) {
        (void)text_make_line(error->message);
    }
    buffer_forget(&text);
    free(findings);
    return code;
}
