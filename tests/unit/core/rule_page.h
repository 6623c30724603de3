#ifndef TEST_RULE_PAGE_H
#define TEST_RULE_PAGE_H

#include <stdio.h>

/* Prints docs/internals/rule.md. */
void rule_page_print(FILE *out);

#endif
