/* Signs the DNS requests that are sent to a server in one round trip, and parses and verifies their
 * replies (batch.h). */
#include "batch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The fields of a TSIG record (RFC 8945, section 4.2). */
enum { TSIG_ALGORITHM, TSIG_TIME, TSIG_FUDGE, TSIG_MAC, TSIG_ID, TSIG_ERROR, TSIG_OTHER, TSIG_END };
enum { TIME_BYTES = 6, LENGTH_BYTES = 2 };

void *rfc2136_allocated(void *made) {
    if (made == NULL) {
        abort();
    }
    return made;
}

void rfc2136_batch_finish(struct rfc2136_batch *batch) {
    for (uint32_t i = 0; i < batch->count; i++) {
        ldns_pkt_free(batch->messages[i].request);
        ldns_rr_list_deep_free(batch->messages[i].reply.records);
    }
    memset(batch, 0, sizeof *batch);
}

void rfc2136_batch_add(struct rfc2136_batch *batch, ldns_pkt *request) {
    assert(batch->count < RFC2136_BATCH_MAX);
    assert(!batch->has_probe);
    batch->messages[batch->count++].request = request;
}

static bool has_question(const ldns_pkt *request, const ldns_rdf *name, ldns_rr_type type) {
    const ldns_rr *question = ldns_rr_list_rr(ldns_pkt_question(request), 0);
    return ldns_rr_get_type(question) == type &&
           ldns_dname_compare(ldns_rr_owner(question), name) == 0;
}

const struct rfc2136_message *rfc2136_batch_find(const struct rfc2136_batch *batch,
                                                 const ldns_rdf *name, ldns_rr_type type) {
    for (uint32_t i = 0; i < batch->count; i++) {
        const ldns_pkt *request = batch->messages[i].request;
        if (ldns_pkt_get_opcode(request) == LDNS_PACKET_QUERY &&
            has_question(request, name, type)) {
            return &batch->messages[i];
        }
    }
    return NULL;
}

static void add_query(struct rfc2136_batch *batch, const ldns_rdf *name, ldns_rr_type type) {
    ldns_rdf *copy = rfc2136_allocated(ldns_rdf_clone(name));
    ldns_pkt *query = ldns_pkt_query_new(copy, type, LDNS_RR_CLASS_IN, 0);
    rfc2136_batch_add(batch, rfc2136_allocated(query));
}

void rfc2136_batch_ask(struct rfc2136_batch *batch, const ldns_rdf *name, ldns_rr_type type) {
    if (rfc2136_batch_find(batch, name, type) == NULL) {
        add_query(batch, name, type);
    }
}

bool rfc2136_batch_probe(struct rfc2136_batch *batch, const ldns_rdf *zone) {
    assert(batch->reply_count == batch->count);
    for (uint32_t i = 0; i < batch->count && !batch->has_probe; i++) {
        if (rfc2136_is_refusal(&batch->messages[i].reply)) {
            ldns_pkt *update = rfc2136_update_create(zone);
            rfc2136_update_require(update, zone, LDNS_RR_TYPE_SOA, true);
            rfc2136_batch_add(batch, update);
            add_query(batch, zone, LDNS_RR_TYPE_SOA);
            add_query(batch, zone, LDNS_RR_TYPE_SOA);
            batch->has_probe = true;
            return true;
        }
    }
    return false;
}

enum error_code rfc2136_batch_write(struct rfc2136_batch *batch, const struct rfc2136_key *key,
                                    uint16_t first_id, struct buffer *wire, struct error *error) {
    char algorithm[16];
    (void)snprintf(algorithm, sizeof algorithm, "%s.", key->algorithm); /* ldns needs the dot */
    while (batch->written_count < batch->count) {
        uint32_t i = batch->written_count++;
        bool is_any_clock = batch->has_probe && batch->written_count == batch->count;
        ldns_pkt *request = batch->messages[i].request;
        uint8_t *bytes = NULL, length[LENGTH_BYTES];
        size_t size_bytes = 0;
        ldns_pkt_set_id(request, (uint16_t)(first_id + i));
        ldns_status status =
            ldns_pkt_tsig_sign(request, key->name, key->secret,
                               is_any_clock ? UINT16_MAX : RFC2136_FUDGE_S, algorithm, NULL);
        status = status == LDNS_STATUS_OK ? ldns_pkt2wire(&bytes, request, &size_bytes) : status;
        if (status != LDNS_STATUS_OK) {
            return error_set(error, ERROR_INTERNAL, "can't sign a request: %s",
                             ldns_get_errorstr_by_id(status));
        }
        ldns_write_uint16(length, (uint16_t)size_bytes);
        buffer_append(wire, length, sizeof length);
        buffer_append(wire, bytes, size_bytes);
        free(bytes);
        if (size_bytes > UINT16_MAX) {
            return error_set(error, ERROR_LIMIT, "an update of more than %d bytes", UINT16_MAX);
        }
    }
    return wire->failed ? error_set(error, ERROR_NO_MEMORY, "out of memory") : ERROR_OK;
}

/* --- replies --- */

static int64_t read_time_s(const uint8_t bytes[TIME_BYTES]) {
    return (int64_t)ldns_read_uint16(bytes) << 32 | ldns_read_uint32(bytes + 2);
}

/* Returns whether the reply in `bytes` has a valid TSIG signature, and frees `signature`. `asked`
 * is the request's TSIG record. The reply's timestamp needs no check: its signature also covers the
 * request's signature, so an attacker can't replay an old reply. */
static bool verify(ldns_rr *signature, const ldns_rr *asked, const struct rfc2136_key *key,
                   const uint8_t *bytes, size_t size_bytes) {
    ldns_pkt *holder = rfc2136_allocated(ldns_pkt_new());
    uint8_t *original = rfc2136_allocated(malloc(size_bytes));
    ldns_pkt_set_tsig(holder, signature);
    /* A secondary server that forwards an update changes the message ID. The signature covers the
     * original ID, so restore that ID from the TSIG record. */
    memcpy(original, bytes, size_bytes);
    ldns_write_uint16(original, ldns_rdf2native_int16(ldns_rr_rdf(signature, TSIG_ID)));
    bool is_valid = ldns_dname_compare(ldns_rr_rdf(signature, TSIG_ALGORITHM),
                                       ldns_rr_rdf(asked, TSIG_ALGORITHM)) == 0 &&
                    ldns_pkt_tsig_verify(holder, original, size_bytes, key->name, key->secret,
                                         ldns_rr_rdf(asked, TSIG_MAC));
    free(original);
    ldns_pkt_free(holder);
    return is_valid;
}

/* If the reply's last record is a TSIG signature, removes it from reply->records, verifies it, and
 * sets `is_signed`, `signature_error` and `clock_ahead_s`. `asked` is the request's TSIG record. */
static void take_signature(struct rfc2136_reply *reply, const ldns_rr *asked,
                           const struct rfc2136_key *key, const uint8_t *bytes, size_t size_bytes) {
    ldns_rr *last = LDNS_ARCOUNT(bytes) > 0 ? ldns_rr_list_pop_rr(reply->records) : NULL;
    if (last == NULL || ldns_rr_get_type(last) != LDNS_RR_TYPE_TSIG ||
        ldns_rr_rd_count(last) != TSIG_END) {
        ldns_rr_free(last);
        return;
    }
    /* Find the server's time. In a BADTIME error, the field TSIG_TIME only repeats the request's
     * time, and the server's own time is in TSIG_OTHER. */
    const ldns_rdf *other = ldns_rr_rdf(last, TSIG_OTHER);
    const uint8_t *time = ldns_rdf_size(other) == LENGTH_BYTES + TIME_BYTES
                              ? ldns_rdf_data(other) + LENGTH_BYTES
                              : ldns_rdf_data(ldns_rr_rdf(last, TSIG_TIME));
    reply->clock_ahead_s =
        read_time_s(time) - read_time_s(ldns_rdf_data(ldns_rr_rdf(asked, TSIG_TIME)));
    reply->signature_error = ldns_rdf2native_int16(ldns_rr_rdf(last, TSIG_ERROR));
    reply->is_signed = verify(last, asked, key, bytes, size_bytes);
}

/* Appends the reply's answer records and additional records to `records`, and checks that the
 * reply's question matches the request. This doesn't use ldns_wire2pkt, which doesn't limit the
 * number of records, and accepts a signature that isn't the last record. */
static enum error_code read_sections(const ldns_pkt *request, const uint8_t *bytes,
                                     size_t size_bytes, ldns_rr_list *records,
                                     struct error *error) {
    const size_t counts[] = {
        [LDNS_SECTION_QUESTION] = LDNS_QDCOUNT(bytes),
        [LDNS_SECTION_ANSWER] = LDNS_ANCOUNT(bytes),
        [LDNS_SECTION_AUTHORITY] = LDNS_NSCOUNT(bytes),
        [LDNS_SECTION_ADDITIONAL] = LDNS_ARCOUNT(bytes),
    };
    if (counts[0] + counts[1] + counts[2] + counts[3] > RFC2136_REPLY_RECORD_MAX) {
        return error_set(error, ERROR_PROTOCOL, "a reply with more than %d records",
                         RFC2136_REPLY_RECORD_MAX);
    }
    size_t at = LDNS_HEADER_SIZE;
    for (ldns_pkt_section section = 0; section <= LDNS_SECTION_ADDITIONAL; section++) {
        for (size_t i = 0; i < counts[section]; i++) {
            ldns_rr *record = NULL;
            ldns_status status = ldns_wire2rr(&record, bytes, size_bytes, &at, section);
            if (status != LDNS_STATUS_OK) {
                return error_set(error, ERROR_PROTOCOL, "a malformed reply: %s",
                                 ldns_get_errorstr_by_id(status));
            }
            bool is_other = section == LDNS_SECTION_QUESTION &&
                            !has_question(request, ldns_rr_owner(record), ldns_rr_get_type(record));
            if (section == LDNS_SECTION_QUESTION || section == LDNS_SECTION_AUTHORITY) {
                ldns_rr_free(record);
            } else if (!ldns_rr_list_push_rr(records, record)) {
                abort();
            }
            if (is_other) {
                return error_set(error, ERROR_PROTOCOL, "a reply to another question");
            }
        }
    }
    return ERROR_OK;
}

static struct rfc2136_message *find_open_request(struct rfc2136_batch *batch,
                                                 const uint8_t header[LDNS_HEADER_SIZE]) {
    for (uint32_t i = 0; i < batch->written_count; i++) {
        struct rfc2136_message *message = &batch->messages[i];
        if (!message->reply.has_arrived && ldns_pkt_id(message->request) == LDNS_ID_WIRE(header) &&
            ldns_pkt_get_opcode(message->request) == LDNS_OPCODE_WIRE(header)) {
            return message;
        }
    }
    return NULL;
}

enum error_code rfc2136_batch_take(struct rfc2136_batch *batch, const struct rfc2136_key *key,
                                   const uint8_t *bytes, size_t size_bytes, struct error *error) {
    batch->reply_bytes += size_bytes;
    if (batch->reply_bytes > RFC2136_BATCH_BYTES_MAX) {
        return error_set(error, ERROR_PROTOCOL, "more than %zu bytes of replies",
                         RFC2136_BATCH_BYTES_MAX);
    }
    if (size_bytes < LDNS_HEADER_SIZE || !LDNS_QR_WIRE(bytes) || LDNS_TC_WIRE(bytes)) {
        return error_set(error, ERROR_PROTOCOL, "a message that is no complete DNS reply");
    }
    struct rfc2136_message *message = find_open_request(batch, bytes);
    if (message == NULL) {
        return error_set(error, ERROR_PROTOCOL, "a reply to another request");
    }
    assert(batch->reply_count < batch->written_count);
    struct rfc2136_reply reply = {
        .has_arrived = true,
        .is_authoritative = LDNS_AA_WIRE(bytes) != 0,
        .code = LDNS_RCODE_WIRE(bytes),
        .records = rfc2136_allocated(ldns_rr_list_new()),
    };
    enum error_code code = read_sections(message->request, bytes, size_bytes, reply.records, error);
    if (code == ERROR_OK) {
        take_signature(&reply, ldns_pkt_tsig(message->request), key, bytes, size_bytes);
    }
    if (!reply.is_signed) {
        ldns_rr_list_deep_free(reply.records);
        reply.records = NULL;
    }
    if (code == ERROR_OK) {
        message->reply = reply;
        batch->reply_count++;
    }
    return code;
}
