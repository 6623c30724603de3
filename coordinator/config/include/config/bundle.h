/* A bundle holds all files of one node. `noctuactl init` writes it, and `noctuad install` reads it.
 * It is YAML, so that people can read and edit it, and paste it where no file can be copied:
 *
 *     noctua_bundle: 1
 *     config: |          noctuad.yaml
 *     tls:               NAME: | for each of bundle_tls_names
 *     secrets:           NAME: | for each file that `file:NAME` may name; optional
 *     end: true          the last line, by which a bundle that was cut off is recognised
 */
#ifndef CONFIG_BUNDLE_H
#define CONFIG_BUNDLE_H

#include "config/config.h"
#include "config/tree.h"

#define BUNDLE_TEXT_MAX (1024 * 1024)
#define BUNDLE_TLS_COUNT 4
#define BUNDLE_SECRET_MAX 16

extern const char *const bundle_tls_names[BUNDLE_TLS_COUNT]; /* [0] is the private key's file */

struct bundle_file {
    const char *name, *text;
};

struct bundle {
    const char *config;
    struct bundle_file tls[BUNDLE_TLS_COUNT];
    struct bundle_file secrets[BUNDLE_SECRET_MAX];
    uint32_t secret_count;
};

/* Returns true if the name is valid for a secret file of a node, which `file:NAME` refers to. A
 * valid name is a plain file name, never a path. */
bool bundle_is_secret_name(const char *name);

void bundle_write(const struct bundle *bundle, struct buffer *out);
/* Appends each file to `out` as an entry of a YAML mapping, indented by two spaces. The entry's key
 * is the file's name, and its value is the file's text. */
void bundle_write_files(const struct bundle_file *files, uint32_t count, struct buffer *out);
/* Appends the text with `indent` spaces before each line that isn't empty. Adds a final newline if
 * the text lacks one. */
void bundle_write_indented(const char *text, int indent, struct buffer *out);

/* Parses a bundle (the YAML file with all files of one node) and the node configuration in it.
 * The strings in `ret` have no final newline, and point into `ret_tree`. The caller must call
 * yaml_tree_finish on `ret_tree`, even after a failure. An error message has no subject ("is
 * empty"), so the caller puts the bundle's name before it. */
enum error_code bundle_parse(const char *bytes, size_t size_bytes, struct yaml_tree *ret_tree,
                             struct bundle *ret, struct node_config *ret_config,
                             struct error *error);

#endif
