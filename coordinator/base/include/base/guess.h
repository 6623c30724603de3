/* Suggests which known name a person meant by a mistyped one. */
#ifndef BASE_GUESS_H
#define BASE_GUESS_H

#include <stdint.h>

/* Returns the word that is most similar to `wrong`, or NULL if no word is similar enough. */
const char *guess_word(const char *wrong, const char *const *words, uint32_t count);

#define GUESS_SIZE 320
/* Writes a sentence such as "no service nocturn: did you mean nocturnal?". If no known name is
 * similar, the sentence lists the known names: "no region mars: there are us-east-1, us-west-2".
 * In these examples, `kind` is "service" and "region". Returns `text`. */
char *guess_sentence(const char *kind, const char *wrong, const char *const *known, uint32_t count,
                     char text[GUESS_SIZE]);

#endif
