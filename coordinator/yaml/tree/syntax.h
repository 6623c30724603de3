/* Reports syntax errors of YAML in a person's words, and warns of lookalikes. A lookalike is a
 * character that passes for another one, such as a pasted no-break space or a curly quote. libyaml
 * takes a lookalike for a part of a value, or fails later with a misleading message. */
#ifndef YAML_TREE_SYNTAX_H
#define YAML_TREE_SYNTAX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <yaml.h>

#include "yaml/findings.h"

/* A place in the text, counted as libyaml does: index in characters, from 0; line and column
 * from 1. */
struct yaml_place {
    const char *next, *end;
    size_t index;
    uint32_t line, column;
};

void yaml_place_advance(struct yaml_place *place, size_t index);

/* Warns of the first one in a key or value that is probably not meant. `place` goes to its end. */
void yaml_warn_of_lookalike(struct yaml_place *place, const yaml_event_t *scalar,
                            struct spec_findings *findings);

/* Warns of the first U+2028 or U+2029. libyaml takes it for a line's end: from there on it counts
 * other lines than an editor. */
void yaml_warn_of_separator(struct yaml_place begin, struct spec_findings *findings);

/* Reports the syntax error on which `parser` has failed, at the place where a person must mend it.
 * The parser must not have failed for lack of memory. */
void yaml_tell_syntax_error(const yaml_parser_t *parser, const char *text, size_t size_bytes,
                            struct spec_findings *findings);

#endif
