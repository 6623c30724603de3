/* The spec as operators write it (YAML), read, checked and turned into core's `struct spec`. As
 * many mistakes as possible are found in one pass, each once, with its place and the next step. */
#ifndef YAML_SPEC_H
#define YAML_SPEC_H

#include <stddef.h>

#include "base/buffer.h"
#include "base/error.h"
#include "yaml/findings.h"
#include "core/spec.h"

/* `ret` is large: from calloc, and all zero. It is filled only when there are no errors (warnings
 * don't count), else its content is undefined. `file_name` stands in the findings. Findings are
 * sorted by place. ERROR_OK; ERROR_INVALID: see the findings; ERROR_NO_MEMORY; ERROR_INTERNAL: our
 * own mistake, told as a finding as well. */
enum error_code spec_parse(const char *text, size_t size_bytes, const char *file_name,
                           struct spec *ret, struct spec_findings *findings);

/* Finds two regions that may serve and that a check probes at the same place, so that the check
 * gives both the same health. False: the check tells all regions apart. */
bool spec_find_same_url(const struct spec *spec, uint32_t service, uint32_t check,
                        uint32_t ret_regions[2]);

/* The reference page (Markdown) and a JSON Schema (draft 2020-12), from the tables of the parser.
 */
void spec_print_reference(struct buffer *out);
void spec_print_schema(struct buffer *out);

#endif
