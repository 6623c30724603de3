/* The commands of noctuactl that messages tell people to type: the choices of explain, the next
 * step of an error, the end of a page. All of them are rows of one table (advice.def), and a test
 * puts each row through noctuactl itself.
 *
 *     error_set(error, ERROR_NOT_FOUND, "no such node; %s lists them", ADVICE(nodes));
 *     ADVICE(switchover, "nocturnal", "us-west-2")   noctuactl switchover nocturnal --to us-west-2
 *
 * Arguments are plain text, in the order of the row's words in capitals: they are quoted here for
 * the shell. A word without an argument (fewer, or "") stays as it is, for the reader to fill
 * in, and so does one whose argument can't be typed (a control character, a leading dash). What
 * stands in brackets is left out without its argument; with "..." behind it, it is repeated for
 * each word of the argument. */
#ifndef BASE_ADVICE_H
#define BASE_ADVICE_H

#include <stddef.h>

#include "base/buffer.h"

#define X(name, line) extern const char advice_##name[];
#include "base/advice.def"
#undef X

/* If a command with its arguments doesn't fit into this size, it is written with its
 * placeholders instead. A truncated command would be useless. */
#define ADVICE_SIZE 512

/* Returns the command as text, which is valid until the enclosing block ends. */
#define ADVICE(...)                                                                                \
    advice_write((char[ADVICE_SIZE]){""}, (const char *const[]){advice_##__VA_ARGS__, NULL})

/* Like ADVICE, for a row that is chosen at run time, such as advice_unveto. */
#define ADVICE_ROW(row, ...)                                                                       \
    advice_write((char[ADVICE_SIZE]){""}, (const char *const[]){row, __VA_ARGS__, NULL})

/* Writes the command into `text`, and returns `text`. `row_and_arguments` holds a row of
 * advice.def, then its arguments, then NULL. */
const char *advice_write(char text[ADVICE_SIZE], const char *const *row_and_arguments);
/* Like advice_write, but appends the command to a buffer, so ADVICE_SIZE doesn't limit it. */
void advice_append(struct buffer *line, const char *const *row_and_arguments);
#define ADVICE_APPEND(buffer, ...)                                                                 \
    advice_append((buffer), (const char *const[]){advice_##__VA_ARGS__, NULL})

#endif
