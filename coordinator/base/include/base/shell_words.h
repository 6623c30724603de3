/* Splits a command line into words, and quotes a word, by the rules of a POSIX shell. */
#ifndef BASE_SHELL_WORDS_H
#define BASE_SHELL_WORDS_H

#include <stddef.h>

#include "base/buffer.h"

/* Splits the text into words, in place. Quotes and backslashes work as in a POSIX shell, but
 * nothing is expanded. Returns false if a quote isn't closed, if the text ends with a backslash,
 * or if there are more than word_max words.
 *
 * Source: Python's shlex.split, with which botocore reads credential_process and profile names. */
bool shell_words_split(char *text, char **words, size_t word_max, size_t *ret_count);

/* Appends the text as one word of a POSIX shell, in quotes if it needs them. */
void shell_words_append(struct buffer *line, const char *word);

#endif
