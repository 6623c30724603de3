/* A node's answer to noctua-hold: only a whole answer with status 200 grants a lease, and its text
 * is safe to log. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "../../hold/hold.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *text = calloc(1, size + 1);
    struct answer answer;
    assert(text != NULL);
    memcpy(text, data, size);
    if (answer_parse(text, &answer)) {
        assert(answer.expires_in_ms == 0 || answer.status == 200);
        assert(answer.expires_in_ms <= 600000);
        for (const char *at = answer.line; *at != '\0'; at++) {
            assert(*at >= ' ' && *at <= '~');
        }
        if (text[strlen(text) - 1] != '\n' || answer.expires_in_ms > 0) {
            text[strlen(text) - 1] = '\0';
            assert(!answer_parse(text, &answer));
        }
    }
    free(text);
    return 0;
}
