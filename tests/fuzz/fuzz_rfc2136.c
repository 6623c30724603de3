/* A name server's replies to a read. The input is a mode, and one reply from its flags onwards,
 * which answers every query. If the mode is odd, this program signs the reply, so that its records
 * are used, and confirms the reading. Without that signature there is never a reading. A reading is
 * text, and can be sent back as a change. */
#include <assert.h>
#include <string.h>

#include <openssl/hmac.h>

#include "base/text.h"
#include "driver/rfc2136/reading.h"
#include "fuzz.h"

enum { MAC_BYTES = 32 };

static const struct rfc2136_key key = {"k", "hmac-sha256", "AAAA"};
static const struct zone_target target = {
    .spec = {.id = "z", .fence_name = "f.z"},
    .record_count = 4,
    .records = {{"a.z", "A", ""}, {"a.z", "AAAA", ""}, {"c.z", "CNAME", ""}, {"a.z", "TXT", ""}},
    .listing = LISTING_AS_READ,
    .checks_signature = true,
};

#define APPEND(buffer, literal) buffer_append(buffer, literal, sizeof(literal) - 1)
#define ALGORITHM_AND_TIME "\13hmac-sha256\0\0\0\0\0\0\1\1\54"

/* RFC 8945, section 4.3. */
static void sign(struct buffer *reply, const ldns_pkt *request) {
    const ldns_rdf *asked = ldns_rr_rdf(ldns_pkt_tsig(request), 3);
    struct buffer covered = {0};
    uint8_t mac[MAC_BYTES], id[2];
    buffer_append(&covered, ldns_rdf_data(asked), ldns_rdf_size(asked));
    buffer_append(&covered, reply->data, reply->size_bytes);
    APPEND(&covered, "\1k\0\0\377\0\0\0\0" ALGORITHM_AND_TIME "\0\0\0\0");
    HMAC(EVP_sha256(), "\0\0\0", 3, (const uint8_t *)covered.data, covered.size_bytes, mac, NULL);
    buffer_finish(&covered);
    memcpy(id, reply->data, sizeof id);
    reply->data[LDNS_ARCOUNT_OFF + 1] = (char)(reply->data[LDNS_ARCOUNT_OFF + 1] + 1);
    APPEND(reply, "\1k\0\0\372\0\377\0\0\0\0\0\75" ALGORITHM_AND_TIME "\0\40");
    buffer_append(reply, mac, sizeof mac);
    buffer_append(reply, id, sizeof id);
    APPEND(reply, "\0\0\0\0");
}

static bool answer(struct rfc2136_batch *batch, bool signs, const uint8_t *data, size_t size) {
    struct buffer bytes = {0};
    bool ok = rfc2136_batch_write(batch, &key, 0, &bytes, NULL) == ERROR_OK;
    for (uint32_t i = batch->reply_count; i < batch->count && ok; i++) {
        const ldns_pkt *request = batch->messages[i].request;
        buffer_clear(&bytes);
        buffer_append(&bytes, (uint8_t[]){0, (uint8_t)i}, 2);
        if (ldns_pkt_get_opcode(request) == LDNS_PACKET_UPDATE) {
            APPEND(&bytes, "\250\0\0\0\0\0\0\0\0\0");
        } else {
            buffer_append(&bytes, data, size);
        }
        if (signs && bytes.size_bytes >= LDNS_HEADER_SIZE) {
            sign(&bytes, request);
        }
        ok = rfc2136_batch_take(batch, &key, (const uint8_t *)bytes.data, bytes.size_bytes, NULL) ==
             ERROR_OK;
    }
    buffer_finish(&bytes);
    return ok;
}

static void check_reading(const struct driver_reading *reading, const ldns_rdf *zone) {
    assert(text_is_line(reading->summary) && text_is_line(reading->obstacle.whole));
    assert((reading->obstacle.whole[0] == '\0') == (reading->state.size_bytes > 0));
    bool moves = reading->fence_present && reading->obstacle.whole[0] == '\0';
    const struct driver_change change = {
        .fence_before = reading->fence_present ? reading->fence : NULL,
        .fence_after = "test/shop/1.1/1",
        .fence_form = reading->fence_form,
        .state_before = moves ? &reading->state : NULL,
        .state_after = moves ? &reading->state : NULL,
    };
    ldns_pkt *update = rfc2136_update_create(zone);
    assert(rfc2136_update_change(update, &target, &change, NULL) == ERROR_OK);
    ldns_pkt_free(update);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct rfc2136_batch batch;
    static struct zone_servers servers;
    bool signs = fuzz_take(&data, &size) % 2 == 1;
    ldns_rdf *zone = rfc2136_name_parse(target.spec.id, NULL);
    const struct driver_reading *reading = NULL;
    struct rfc2136_reader *reader = NULL;
    struct error error = {0};
    assert(rfc2136_reader_create(&target, zone, &reader, NULL) == ERROR_OK);
    for (bool ok = true; ok && reading == NULL;) {
        rfc2136_batch_finish(&batch);
        rfc2136_reader_ask(reader, &batch);
        ok = answer(&batch, signs, data, size) &&
             (!rfc2136_batch_probe(&batch, zone) || answer(&batch, signs, data, size)) &&
             rfc2136_reader_take(reader, &batch, &key, &reading, &error) == ERROR_OK;
        assert(!rfc2136_read_servers(&batch.messages[0].reply, zone, &servers) || signs);
    }
    assert(text_is_line(error.message));
    if (reading != NULL) {
        assert(signs);
        check_reading(reading, zone);
    }
    rfc2136_batch_finish(&batch);
    rfc2136_reader_destroy(reader);
    ldns_rdf_deep_free(zone);
    return 0;
}
