/* Whether the release of an earlier feature level can read a spec's text. */
#ifndef YAML_SPEC_LEVELS_H
#define YAML_SPEC_LEVELS_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

/* `text` is a spec that spec_parse has accepted. ERROR_UNSUPPORTED: the release of `level` doesn't
 * know a key, or a key's word; the message is the first such key, as in
 * "`services.shop.checks.api.errors`". ERROR_NO_MEMORY. */
enum error_code spec_check_keys_of_level(const char *text, size_t size_bytes, uint32_t level,
                                         struct error *error);

#endif
