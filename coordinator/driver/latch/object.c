/* Parses and writes the text of a latch's S3 object. Also converts between that object and
 * driver_reading.state, which consists of the object's keyword and its ETag. All functions are
 * pure.
 *
 * The keyword "EVICT-us-east-1", for example, makes traffic leave us-east-1. Route 53's checkers
 * find the keyword at any position in the text, so the parser here does the same. Noctua never
 * writes a person's free text into the object, because such text could contain the keyword by
 * accident. */
#include "latch_private.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/limits.h"

#define EVICT "EVICT-"
#define KEEP "KEEP-"
#define FENCE_LINE "\nfence: "

static void read_fence(const char *text, size_t size_bytes, char fence[DRIVER_FENCE_MAX]) {
    const char *line = memmem(text, size_bytes, FENCE_LINE, strlen(FENCE_LINE));
    fence[0] = '\0';
    if (line == NULL) {
        return;
    }
    const char *from = line + strlen(FENCE_LINE);
    const char *end = memchr(from, '\n', size_bytes - (size_t)(from - text));
    size_t length = end == NULL ? DRIVER_FENCE_MAX : (size_t)(end - from);
    if (length < DRIVER_FENCE_MAX && memchr(from, '\0', length) == NULL) {
        memcpy(fence, from, length);
        fence[length] = '\0';
    }
    if (!driver_fence_is_valid(fence)) {
        fence[0] = '\0';
    }
}

void latch_object_read(const char *text, size_t size_bytes, const char *home,
                       struct latch_object *ret) {
    char word[sizeof EVICT + NAME_SIZE];
    (void)snprintf(word, sizeof word, "%s%s", EVICT, home);
    size_t seen = size_bytes < LATCH_SEEN_MAX ? size_bytes : LATCH_SEEN_MAX;
    ret->evicts = memmem(text, seen, word, strlen(word)) != NULL;
    read_fence(text, seen, ret->fence);
}

static_assert(LATCH_TEXT_MAX > DRIVER_FENCE_MAX + 2 * NAME_SIZE + 160, "each text fits");

void latch_key(const char *cluster, const char *service, char key[LATCH_KEY_SIZE]) {
    (void)snprintf(key, LATCH_KEY_SIZE, "noctua/%s/%s", cluster, service);
}

void latch_object_write(const struct latch_object *object, const char *home, const char *service,
                        char ret_text[LATCH_TEXT_MAX]) {
    (void)snprintf(ret_text, LATCH_TEXT_MAX,
                   "%s%s%s%s\nWritten by Noctua, read by Route 53's health checkers. An edit moves "
                   "the traffic of %s, and nothing else of it.\n",
                   object->evicts ? EVICT : KEEP, home, object->fence[0] == '\0' ? "" : FENCE_LINE,
                   object->fence, service);
}

void latch_state_write(bool evicts, const char *home, const char *etag, struct blob *ret) {
    memset(ret, 0, sizeof *ret);
    int length = snprintf((char *)ret->bytes, sizeof ret->bytes, "%s%s\n%s", evicts ? EVICT : KEEP,
                          home, etag);
    ret->size_bytes = (uint32_t)length;
}

bool latch_state_evicts(const struct blob *state) {
    return state->size_bytes >= strlen(EVICT) && memcmp(state->bytes, EVICT, strlen(EVICT)) == 0;
}

void latch_state_etag(const struct blob *state, char *etag, size_t size) {
    assert(state->size_bytes <= BLOB_SIZE);
    const char *text = (const char *)state->bytes;
    const char *end = memchr(text, '\n', state->size_bytes);
    size_t from = end == NULL ? state->size_bytes : (size_t)(end - text) + 1;
    (void)snprintf(etag, size, "%.*s", (int)(state->size_bytes - from), text + from);
}

void latch_desired(const struct latch_target *target, const struct blob *as_read, struct blob *ret,
                   char *diff, size_t diff_size) {
    bool evicts = latch_state_evicts(as_read);
    latch_state_write(target->evicts, target->home, "", ret);
    (void)snprintf(diff, diff_size, "%s", "");
    if (evicts != target->evicts) {
        (void)snprintf(diff, diff_size, "%s%s -> %s%s", evicts ? EVICT : KEEP, target->home,
                       target->evicts ? EVICT : KEEP, target->home);
    }
}
