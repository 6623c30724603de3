/* Reports syntax errors of YAML in a person's words, and warns of lookalikes. A lookalike is a
 * character that passes for another one, such as a pasted no-break space or a curly quote. libyaml
 * takes a lookalike for a part of a value, or fails later with a misleading message. */
#ifndef CONFIG_TREE_SYNTAX_H
#define CONFIG_TREE_SYNTAX_H

#include <stddef.h>
#include <stdint.h>

#include <yaml.h>

#include "config/findings.h"

/* A place in the text, counted as libyaml does: index in characters, from 0; line and column
 * from 1. */
struct yaml_place {
    const char *next, *end;
    size_t index;
    uint32_t line, column;
};

void yaml_place_advance(struct yaml_place *place, size_t index);

/* Warns of the first lookalike in a key or value, unless it is probably intended. Advances `place`
 * within the scalar. */
void yaml_warn_of_lookalike(struct yaml_place *place, const yaml_event_t *scalar,
                            struct spec_findings *findings);

/* Warns of the first U+2028 or U+2029. libyaml takes these characters for the end of a line, so its
 * later line numbers differ from an editor's. */
void yaml_warn_of_separator(struct yaml_place begin, struct spec_findings *findings);

/* Reports the syntax error on which `parser` has failed, at the place where a person must mend it.
 * The parser must not have failed for lack of memory. */
void yaml_tell_syntax_error(const yaml_parser_t *parser, const char *text, size_t size_bytes,
                            struct spec_findings *findings);

#endif
