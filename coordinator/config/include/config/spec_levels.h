/* Whether the release of an earlier feature level can read a spec. */
#ifndef CONFIG_SPEC_LEVELS_H
#define CONFIG_SPEC_LEVELS_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "core/spec.h"

/* Checks that nodes of this feature level can read the spec. `spec` is what spec_parse made of
 * `text`. Returns ERROR_UNSUPPORTED if they can't, with a message that names the first key or value
 * that is too new, as in "`services.shop.checks.api.errors`". May also return ERROR_NO_MEMORY. */
enum error_code spec_check_level(const char *text, size_t size_bytes, const struct spec *spec,
                                 uint32_t level, struct error *error);

#endif
