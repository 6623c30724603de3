/* Characters that pass for another one in YAML: a pasted no-break space, curly quotes. libyaml
 * takes them for part of a value, or stumbles later and calls it something else. */
#ifndef YAML_TREE_LOOKALIKE_H
#define YAML_TREE_LOOKALIKE_H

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

/* After a syntax error: the first one in the lines that it is about is the error. False: none. */
bool yaml_tell_lookalike(struct yaml_place begin, const yaml_parser_t *parser,
                         struct spec_findings *findings);

#endif
