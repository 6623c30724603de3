/* Prints sentences. On a terminal, long lines are broken between words, and a command stays in a
 * form that can be copied. A pipe or a file gets each line whole, so that `grep` finds it. */
#ifndef CLIENT_PROSE_H
#define CLIENT_PROSE_H

#include <stdarg.h>
#include <stdio.h>

/* Prints the formatted text and a newline. The text may have newlines and colours. */
__attribute__((format(printf, 2, 3))) void prose_print(FILE *out, const char *format, ...);

/* Like prose_print, with the text `head` in front. */
__attribute__((format(printf, 3, 0))) void prose_print_after(FILE *out, const char *head,
                                                             const char *format, va_list arguments);

/* Like prose_print, for a screen of this many columns. 0 means no limit. */
void prose_print_on(const char *text, unsigned width, FILE *out);

#endif
