/* Reduces a message to the part that the HTTP port may show. Anybody can read that port without a
 * certificate, and a message may quote text from another system, which could contain secrets.
 *
 * The code that writes a message doesn't have to mark such quotations. Instead, the message is
 * matched from its beginning against a list of Noctua's own phrases (words/own_words.def), and is
 * cut off where it stops matching. So the result contains only those phrases, names from the
 * group's state, short numbers, and at most one error code, no matter which version or node wrote
 * the message. The result is meant for people, not for parsing. */
#ifndef EXPLAIN_OWN_WORDS_H
#define EXPLAIN_OWN_WORDS_H

#include "core/state.h"

#define OWN_CODE_MAX 48 /* the longest error code of another system that the HTTP port shows */
/* The public HTTP port shows a number or a duration in a message only if it has at most this many
 * characters. */
#define OWN_DIGITS_MAX 7

/* Writes the part of `message` that the public HTTP port may show into `ret_text`, and returns
 * `ret_text`. Text quoted from other systems is withheld, because it may contain secrets. Names
 * that belong to the service with the index `service`, such as its records and zones, may be shown
 * too; pass NONE_INDEX for no service. If anything is withheld, the text ends with "[see COMMAND]",
 * so `command` should be a command that shows the whole message. The text is empty only if the
 * message is empty. */
const char *own_words(const struct state *state, uint32_t service, const char *message,
                      const char *command, char ret_text[REASON_SIZE]);

#endif
