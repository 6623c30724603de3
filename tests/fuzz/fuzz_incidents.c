/* The list of open incidents, from the disk or from the leader. A list that was taken is the same
 * list when it is written and read again. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "codec/incident_codec.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct incident_list list, again;
    struct buffer text;
    fuzz_taint(&list, sizeof list);
    if (codec_decode_incidents(data, size, &list, NULL) != ERROR_OK) {
        assert(fuzz_is_tainted(&list, sizeof list));
        return 0;
    }
    buffer_init(&text, INCIDENT_TEXT_MAX);
    codec_begin_incidents(&text);
    for (uint32_t i = 0; i < list.count; i++) {
        codec_encode_incident(&list.items[i], &text);
    }
    codec_end_incidents(&text);
    enum error_code code = codec_decode_incidents(text.data, text.size_bytes, &again, NULL);
    assert(code == ERROR_OK && again.count == list.count);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct incident *a = &list.items[i], *b = &again.items[i];
        assert(incident_key_equal(&a->key, &b->key) && a->holds == b->holds &&
               memcmp(a->known, b->known, sizeof a->known) == 0);
    }
    free(list.items);
    free(again.items);
    buffer_finish(&text);
    return 0;
}
