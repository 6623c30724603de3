/* Reads and checks the spec as operators write it (YAML), and turns it into core's `struct spec`.
 * One pass finds as many mistakes as possible. Each mistake is reported once, with its position and
 * with advice on how to mend it. */
#ifndef CONFIG_SPEC_H
#define CONFIG_SPEC_H

#include <stddef.h>

#include "base/buffer.h"
#include "base/error.h"
#include "config/findings.h"
#include "core/spec.h"

/* `ret` must be all zero, and is too large for the stack. Its content is undefined unless the
 * result is ERROR_OK. `findings` gets the errors and warnings, sorted by line, and with `file_name`
 * as their file. Returns ERROR_INVALID if there are errors, ERROR_NO_MEMORY, or ERROR_INTERNAL if
 * the reader accepted a spec that breaks a rule of core. */
enum error_code spec_parse(const char *text, size_t size_bytes, const char *file_name,
                           struct spec *ret, struct spec_findings *findings);

/* Names a key or a value that nodes of this feature level can't read, or returns NULL. `spec` and
 * `findings` come from spec_parse. The text counts too, because each leader parses it again. */
const char *spec_find_too_new(const struct spec *spec, const struct spec_findings *findings,
                              uint32_t level);

/* Finds two regions that may serve and that a check probes at the same place, so that the check
 * gives both the same health. False: the check tells all regions apart. */
bool spec_find_same_url(const struct spec *spec, uint32_t service, uint32_t check,
                        uint32_t ret_regions[2]);

/* The reference page (Markdown) and a JSON Schema (draft 2020-12), from the tables of the parser.
 */
void spec_print_reference(struct buffer *out);
void spec_print_schema(struct buffer *out);

#endif
