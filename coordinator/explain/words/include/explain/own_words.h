/* Reduces a message to what the HTTP port may show. That port asks for no certificate, and a
 * message may quote another system, whose text can hold anything, including secrets.
 *
 * Nothing has to be marked as foreign. Instead, a message is shown from its beginning only for as
 * long as it consists of the phrases in words/own_words.def. So the result holds nothing but
 * those phrases, the group's own names, short numbers, and at most one error code, whichever
 * version or node wrote the message. The result is only for people to read. */
#ifndef EXPLAIN_OWN_WORDS_H
#define EXPLAIN_OWN_WORDS_H

#include "core/state.h"

#define OWN_CODE_MAX 48 /* the most characters in another system's error code */
#define OWN_DIGITS_MAX 7

/* Writes the part of `message` that may be shown to `ret_text`, and returns `ret_text`. The names
 * of the service with the index `service` count as the group's own; the index may be NONE_INDEX.
 * If anything is withheld, the text ends by naming `command`, which should show all of it. The text
 * is empty only if the message is. */
const char *own_words(const struct state *state, uint32_t service, const char *message,
                      const char *command, char ret_text[REASON_SIZE]);

#endif
