/* A syntax error of YAML in a person's words, at the place where it is mended. */
#ifndef YAML_TREE_SYNTAX_H
#define YAML_TREE_SYNTAX_H

#include <stddef.h>

#include <yaml.h>

#include "yaml/findings.h"

/* `parser` has failed on the text, but not for want of memory. */
void yaml_tell_syntax_error(const yaml_parser_t *parser, const char *text, size_t size_bytes,
                            struct spec_findings *findings);

#endif
