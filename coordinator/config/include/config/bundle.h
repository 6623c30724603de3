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

extern const char *const bundle_tls_names[BUNDLE_TLS_COUNT]; /* the first is the node's key */

struct bundle_file {
    const char *name, *text;
};

struct bundle {
    const char *config;
    struct bundle_file tls[BUNDLE_TLS_COUNT];
    struct bundle_file secrets[BUNDLE_SECRET_MAX];
    uint32_t secret_count;
};

/* Whether a file in the directory `secrets` may have this name. Such a name is no path. */
bool bundle_is_secret_name(const char *name);

void bundle_write(const struct bundle *bundle, struct buffer *out);
/* Appends each file as an entry of a YAML mapping, indented by two blanks. */
void bundle_write_files(const struct bundle_file *files, uint32_t count, struct buffer *out);
/* Appends the text with `indent` blanks before each line. The last line gets its line end. */
void bundle_write_indented(const char *text, int indent, struct buffer *out);

/* Parses a bundle and the configuration in it. `text` needs a NUL after its size_bytes, and is
 * cleaned in place. The texts in `ret` lack their last line's end, and point into `ret_tree`, which
 * the caller finishes, also after a failure. An error's message continues a sentence that begins
 * with the bundle's name. */
enum error_code bundle_parse(char *text, size_t size_bytes, struct yaml_tree *ret_tree,
                             struct bundle *ret, struct node_config *ret_config,
                             struct error *error);

#endif
