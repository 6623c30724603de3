/* A command line, or a quoted name, as its words. */
#ifndef BASE_SHELL_WORDS_H
#define BASE_SHELL_WORDS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buffer.h"

/* Takes a text apart in place, by the quotes and backslashes of a POSIX shell and nothing else of
 * one. False: an open quote, a backslash at the end, or more than word_max words. Pure.
 * Source: Python's shlex.split, by which botocore reads credential_process and profile names. */
bool shell_words_split(char *text, char **words, size_t word_max, size_t *ret_count);

/* Appends the text as one word of a POSIX shell, in quotes if it needs them. */
void shell_words_append(struct buffer *line, const char *word);

#endif
