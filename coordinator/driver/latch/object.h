/* The latch's object: what it says, and its text. Route 53's checkers look for its word
 * ("EVICT-us-east-1": traffic leaves that region) anywhere in the text, so it is read here in the
 * same way, and nothing that a person has typed is ever written into it. Pure. */
#ifndef DRIVER_LATCH_OBJECT_H
#define DRIVER_LATCH_OBJECT_H

#include <stdbool.h>
#include <stddef.h>

#include "driver/latch.h"

#define LATCH_SEEN_MAX 5120 /* so far the checkers look (Route 53 guide, "string matching") */
#define LATCH_TEXT_MAX 1024 /* what is written */

struct latch_object {
    bool evicts;
    char fence[DRIVER_FENCE_MAX]; /* "": none */
};

/* home: the region that the word names. Any text is an object: one without a word keeps traffic. */
void latch_object_read(const char *text, size_t size_bytes, const char *home,
                       struct latch_object *ret);
/* The same object always gives the same bytes. */
void latch_object_write(const struct latch_object *object, const char *home, const char *service,
                        char ret_text[LATCH_TEXT_MAX]);

/* The state of a reading: the word, and the object's ETag, which the next change names. */
void latch_state_write(bool evicts, const char *home, const char *etag, struct driver_blob *ret);
/* "": of one that is only wanted. */
void latch_state_etag(const struct driver_blob *state, char *etag, size_t size);

#endif
