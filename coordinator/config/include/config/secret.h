/* A secret is named, never written: `file:NAME` (a file below the node's secrets directory; NAME is
 * a plain file name) or `env:NAME` (an environment variable). */
#ifndef CONFIG_SECRET_H
#define CONFIG_SECRET_H

#include <stddef.h>

#include "base/error.h"

enum secret_kind { SECRET_FILE, SECRET_ENVIRONMENT };
#define SECRET_NAME_SIZE 128

struct secret_reference {
    enum secret_kind kind;
    char name[SECRET_NAME_SIZE];
};

/* Parses a reference. Returns ERROR_INVALID, with a message that says what a reference looks like.
 * The message never repeats the text, which may be the secret itself. `ret` may be NULL, and is
 * untouched on failure. */
enum error_code secret_reference_parse(const char *text, struct secret_reference *ret,
                                       struct error *error);

/* The one line that a reference stands for, without blanks around it; `directory` is the node's
 * secrets directory. On failure `to` is empty, and the message names the file or the variable,
 * never what is in it: ERROR_NOT_FOUND, ERROR_IO; ERROR_LIMIT: longer than `to`; ERROR_INVALID:
 * empty, several lines, or no text. */
enum error_code secret_read(const char *text, const char *directory, char *to, size_t to_size,
                            struct error *error);
/* Like secret_read, for a secret that may have several lines, such as a key's file. */
enum error_code secret_read_lines(const char *text, const char *directory, char *to, size_t to_size,
                                  struct error *error);

#endif
