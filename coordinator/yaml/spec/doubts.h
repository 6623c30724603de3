/* Warnings for texts that are valid, but don't mean what they seem to mean. Each names its cure. */
#ifndef YAML_SPEC_DOUBTS_H
#define YAML_SPEC_DOUBTS_H

#include "yaml/findings.h"
#include "yaml/tree.h"

/* doubts.c: all values of a spec, whose root is a mapping. */
void doubt_spec(const struct yaml_node *root, struct spec_findings *findings);

/* doubts_program.c: the text of a step `run`, which no shell reads. */
void doubt_program(const struct yaml_node *node, struct spec_findings *findings);

#endif
