/* Collects the values of a service's DNS records from the answers of the zone's server, and asks
 * the server to confirm that those values are current (reading.h). */
#include "reading.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

/* The most keys, signatures or values with which a signature is checked. */
#define SIGNED_SET_MAX 16

struct wanted {
    ldns_rdf *name;
    ldns_rr_type type;
    /* The index in the batch of the request that tests whether `name` really exists in the zone, as
     * opposed to being covered by a wildcard. 0 if there is no such request. */
    uint32_t in_use;
};

struct rfc2136_reader {
    const struct zone_target *target;
    const ldns_rdf *zone;
    /* The DNS records to read: those of `target` in their order, and then the fence (the TXT record
     * that marks the last move). */
    struct wanted wanted[DRIVER_RECORD_MAX + 1];
    uint32_t wanted_count, failed_passes;
    /* The number of requests, at the start of the batch, without whose replies the read fails. The
     * remaining requests are optional. Their replies only improve error messages, or fill
     * `listing`, the record sets that are checked for DNS warnings. */
    uint32_t needed_count;
    /* A DNS update that changes nothing, but has the answers to the queries as its prerequisites.
     * By accepting it, the server confirms that those answers are current. NULL unless the update
     * is being built or waits to be sent. */
    ldns_pkt *confirmation;
    bool is_confirming;
    /* The results of the current attempt to read the records, and of the previous attempt. */
    struct driver_reading reading, earlier;
    struct zone_listing listing;
};

enum error_code rfc2136_reader_create(const struct zone_target *target, const ldns_rdf *zone,
                                      struct rfc2136_reader **ret_reader, struct error *error) {
    assert(target->record_count <= DRIVER_RECORD_MAX);
    struct rfc2136_reader *reader = allocate_zeroed(sizeof *reader);
    reader->target = target;
    reader->zone = zone;
    for (uint32_t i = 0; i <= target->record_count; i++) {
        bool is_fence = i == target->record_count;
        struct wanted *wanted = &reader->wanted[reader->wanted_count++];
        wanted->type = ldns_get_rr_type_by_name(is_fence ? "TXT" : target->records[i].type);
        wanted->name =
            rfc2136_name_parse(is_fence ? target->spec.fence_name : target->records[i].name, error);
        if (wanted->name == NULL) {
            rfc2136_reader_destroy(reader);
            return ERROR_INVALID;
        }
    }
    *ret_reader = reader;
    return ERROR_OK;
}

void rfc2136_reader_destroy(struct rfc2136_reader *reader) {
    if (reader == NULL) {
        return;
    }
    for (uint32_t i = 0; i < reader->wanted_count; i++) {
        ldns_rdf_deep_free(reader->wanted[i].name);
    }
    ldns_pkt_free(reader->confirmation);
    zone_listing_finish(&reader->listing);
    free(reader);
}

/* --- requests --- */

/* For each DNS name that is being read, adds a request that tests whether the name really exists. A
 * query can't distinguish a name's own records from records that a wildcard supplies, but an
 * update's prerequisite can. Most zones don't need this test, so it is added only when the read is
 * repeated because the server didn't confirm that its earlier answers were current. */
static void test_names(struct rfc2136_reader *reader, struct rfc2136_batch *batch) {
    for (uint32_t i = 0; i < reader->wanted_count && reader->failed_passes > 0; i++) {
        ldns_pkt *update = rfc2136_update_create(reader->zone);
        rfc2136_update_require(update, reader->wanted[i].name, LDNS_RR_TYPE_ANY, true);
        reader->wanted[i].in_use = batch->count;
        rfc2136_batch_add(batch, update);
    }
}

/* Adds queries for other record types at the names of the service's records. If the spec expects a
 * CNAME, an A query shows whether the zone has an A record instead. If the caller wants a list of
 * record sets to check for DNS warnings, further queries find the sets that a move would leave
 * unchanged, and the zone's SOA and NS records. */
static void ask_for_neighbours(const struct rfc2136_reader *reader, struct rfc2136_batch *batch) {
    bool lists = reader->target->listing != LISTING_NONE;
    for (uint32_t i = 0; i < reader->target->record_count; i++) {
        const struct wanted *wanted = &reader->wanted[i];
        if (wanted->type == LDNS_RR_TYPE_CNAME) {
            rfc2136_batch_ask(batch, wanted->name, LDNS_RR_TYPE_A);
        } else if (lists && wanted->type != LDNS_RR_TYPE_TXT) {
            rfc2136_batch_ask(batch, wanted->name, LDNS_RR_TYPE_A);
            rfc2136_batch_ask(batch, wanted->name, LDNS_RR_TYPE_AAAA);
            rfc2136_batch_ask(batch, wanted->name, LDNS_RR_TYPE_HTTPS);
        }
    }
    if (lists) {
        rfc2136_batch_ask(batch, reader->zone, LDNS_RR_TYPE_SOA);
        rfc2136_batch_ask(batch, reader->zone, LDNS_RR_TYPE_NS);
    }
}

void rfc2136_reader_ask(struct rfc2136_reader *reader, struct rfc2136_batch *batch) {
    assert(batch->count == 0);
    reader->is_confirming = reader->confirmation != NULL;
    if (reader->is_confirming) {
        rfc2136_batch_add(batch, reader->confirmation);
        reader->confirmation = NULL;
        return;
    }
    for (uint32_t i = 0; i < reader->wanted_count; i++) {
        rfc2136_batch_ask(batch, reader->wanted[i].name, reader->wanted[i].type);
    }
    if (reader->target->checks_signature) {
        const ldns_rdf *fence = reader->wanted[reader->target->record_count].name;
        ldns_pkt *query = rfc2136_batch_find(batch, fence, LDNS_RR_TYPE_TXT)->request;
        ldns_pkt_set_edns_udp_size(query, LDNS_MAX_PACKETLEN);
        ldns_pkt_set_edns_do(query, true);
        rfc2136_batch_ask(batch, reader->zone, LDNS_RR_TYPE_DNSKEY);
    }
    test_names(reader, batch);
    reader->needed_count = batch->count;
    ask_for_neighbours(reader, batch);
}

/* --- answers --- */

/* Returns the reply's next record with this name and type, or NULL. *at is the position of the
 * iteration, which the caller initializes to 0. */
static const ldns_rr *next_record(const struct rfc2136_reply *reply, const ldns_rdf *name,
                                  ldns_rr_type type, size_t *at) {
    while (reply->records != NULL && *at < ldns_rr_list_rr_count(reply->records)) {
        const ldns_rr *record = ldns_rr_list_rr(reply->records, (*at)++);
        if (ldns_rr_get_type(record) == type && ldns_rr_get_class(record) == LDNS_RR_CLASS_IN &&
            ldns_rr_rd_count(record) > 0 && ldns_dname_compare(ldns_rr_owner(record), name) == 0) {
            return record;
        }
    }
    return NULL;
}

/* Appends to `lines` the value of each record in the reply that has this name and type, one on each
 * line. Returns the highest TTL of those records. */
static uint32_t write_values(const struct rfc2136_reply *reply, const ldns_rdf *name,
                             ldns_rr_type type, struct buffer *lines) {
    uint32_t ttl_s = 0;
    size_t at = 0;
    for (const ldns_rr *record; (record = next_record(reply, name, type, &at)) != NULL;) {
        buffer_append_text(lines, lines->size_bytes == 0 ? "" : "\n");
        rfc2136_value_write(record, lines);
        /* Use the highest TTL, because PowerDNS lets the records of one set have different TTLs. */
        ttl_s = ldns_rr_ttl(record) > ttl_s ? ldns_rr_ttl(record) : ttl_s;
    }
    return ttl_s;
}

/* Returns the reply to the batch's query for wanted->name and `type`. Returns an empty reply if the
 * batch has no such query, or if a separate test has shown that the name doesn't exist, in which
 * case any answer came from a wildcard. */
static const struct rfc2136_reply *find_reply(const struct rfc2136_batch *batch,
                                              const struct wanted *wanted, ldns_rr_type type) {
    static const struct rfc2136_reply empty;
    const struct rfc2136_message *query = rfc2136_batch_find(batch, wanted->name, type);
    bool exists =
        wanted->in_use == 0 || batch->messages[wanted->in_use].reply.code == LDNS_RCODE_NOERROR;
    return query != NULL && exists ? &query->reply : &empty;
}

static void note_obstacle(struct rfc2136_reader *reader, const struct error *problem) {
    if (marked_is_empty(&reader->reading.obstacle)) {
        reader->reading.obstacle = error_marked(problem);
    }
}

/* Looks for a record set of the type `type_name` in the reply to the query for `wanted`. If there
 * is such a set, appends it to `sets` and returns true. In either case, adds a prerequisite to
 * reader->confirmation, the update with which the server later confirms its answers: that the zone
 * has exactly this set, or that the name has no set of this type. */
static bool take_set(struct rfc2136_reader *reader, const struct rfc2136_batch *batch,
                     const struct wanted *wanted, const char *type_name,
                     struct zone_records *sets) {
    ldns_rr_type type = ldns_get_rr_type_by_name(type_name);
    struct buffer lines = {0};
    uint32_t ttl_s =
        write_values(find_reply(batch, wanted, wanted->type), wanted->name, type, &lines);
    if (lines.size_bytes == 0 && !lines.failed) {
        rfc2136_update_require(reader->confirmation, wanted->name, type, false);
        return false;
    }
    struct zone_record *set = &sets->items[sets->count++];
    struct error problem = ERROR_OF(ERROR_NO_MEMORY, "out of memory");
    rfc2136_name_write(wanted->name, true, set->name);
    (void)TEXT_APPEND(set->name, ".");
    (void)TEXT_COPY(set->type, type_name);
    /* A TTL with its highest bit set counts as 0 (RFC 2181, section 8). */
    (void)snprintf(set->ttl, sizeof set->ttl, "%u", ttl_s > INT32_MAX ? 0 : ttl_s);
    if (lines.failed || zone_record_set_values(set, lines.data, &problem) != ERROR_OK ||
        rfc2136_update_require_set(reader->confirmation, set, &problem) != ERROR_OK) {
        note_obstacle(reader, &problem);
    }
    buffer_finish(&lines);
    return true;
}

/* Takes the fence (the TXT record that marks the last move) from the replies, and stores it in
 * reader->reading. Returns an error if the fence exists but can't be parsed, because the caller
 * must not conclude that there is no fence. */
static enum error_code take_fence(struct rfc2136_reader *reader, const struct rfc2136_batch *batch,
                                  struct error *error) {
    const struct wanted *fence = &reader->wanted[reader->target->record_count];
    struct driver_reading *reading = &reader->reading;
    struct zone_records *sets = zone_records_create();
    (void)take_set(reader, batch, fence, "TXT", sets);
    (void)take_set(reader, batch, fence, "CNAME", sets);
    reading->fence_present = sets->count > 0;
    enum error_code code = ERROR_OK;
    if (!marked_is_empty(&reading->obstacle)) {
        code = error_set(error, ERROR_LIMIT, MARKED, MARKED_ARGS(reading->obstacle));
    } else if (reading->fence_present) {
        code = zone_fence_read(sets, reading->fence, reading->fence_form, error);
    }
    zone_records_destroy(sets);
    return code;
}

/* Returns a list that refers to the reply's records with this name and type. The caller frees it
 * with ldns_rr_list_free. */
static ldns_rr_list *collect_set(const struct rfc2136_reply *reply, const ldns_rdf *name,
                                 ldns_rr_type type) {
    ldns_rr_list *set = rfc2136_allocated(ldns_rr_list_new());
    size_t at = 0;
    for (const ldns_rr *record; ldns_rr_list_rr_count(set) < SIGNED_SET_MAX &&
                                (record = next_record(reply, name, type, &at)) != NULL;) {
        (void)ldns_rr_list_push_rr(set, record);
    }
    return set;
}

/* Checks the fence's signature with the zone's own keys. Noctua has written the fence as it writes
 * any record, so the result shows whether the primary signs changes. */
static enum zone_signature check_signature(const struct rfc2136_reader *reader,
                                           const struct rfc2136_batch *batch) {
    const struct wanted *fence = &reader->wanted[reader->target->record_count];
    const struct wanted apex = {.name = (ldns_rdf *)reader->zone};
    const struct rfc2136_reply *reply = find_reply(batch, fence, LDNS_RR_TYPE_TXT);
    ldns_rr_list *texts = collect_set(reply, fence->name, LDNS_RR_TYPE_TXT);
    ldns_rr_list *signatures = collect_set(reply, fence->name, LDNS_RR_TYPE_RRSIG);
    ldns_rr_list *keys = collect_set(find_reply(batch, &apex, LDNS_RR_TYPE_DNSKEY), reader->zone,
                                     LDNS_RR_TYPE_DNSKEY);
    enum zone_signature result = ldns_rr_list_rr_count(keys) == 0    ? SIGNATURE_UNNEEDED
                                 : ldns_rr_list_rr_count(texts) == 0 ? SIGNATURE_UNKNOWN
                                                                     : SIGNATURE_BAD;
    if (result == SIGNATURE_BAD && ldns_rr_list_rr_count(signatures) > 0) {
        /* A signature's dates are ignored, because this node's clock may be the wrong one. */
        ldns_status status = ldns_verify_notime(texts, signatures, keys, NULL);
        bool is_unknown =
            status == LDNS_STATUS_CRYPTO_UNKNOWN_ALGO || status == LDNS_STATUS_CRYPTO_ALGO_NOT_IMPL;
        result = status == LDNS_STATUS_OK ? SIGNATURE_VALID
                 : is_unknown             ? SIGNATURE_UNKNOWN
                                          : result;
    }
    ldns_rr_list_free(texts);
    ldns_rr_list_free(signatures);
    ldns_rr_list_free(keys);
    return result;
}

static void note_missing(struct rfc2136_reader *reader, const struct rfc2136_batch *batch,
                         uint32_t record) {
    const struct driver_record_key *key = &reader->target->records[record];
    const struct wanted *wanted = &reader->wanted[record];
    bool is_cname = wanted->type == LDNS_RR_TYPE_CNAME;
    const struct rfc2136_reply *reply =
        find_reply(batch, wanted, is_cname ? LDNS_RR_TYPE_A : wanted->type);
    size_t at = 0;
    bool has_other = next_record(reply, wanted->name,
                                 is_cname ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_CNAME, &at) != NULL;
    struct error problem;
    error_fill(&problem, ERROR_NOT_FOUND, "record %-.120s %-s is not in zone %-s%-s", key->name,
               key->type, reader->target->spec.id,
               !has_other ? ": create it there"
               : is_cname ? ", where there is an A record: write `values`"
                          : ", where there is a CNAME: write `cname`");
    note_obstacle(reader, &problem);
}

static void take_records(struct rfc2136_reader *reader, const struct rfc2136_batch *batch) {
    struct driver_reading *reading = &reader->reading;
    struct zone_records *sets = zone_records_create();
    struct buffer summary = {0};
    struct error problem;
    for (uint32_t i = 0; i < reader->target->record_count; i++) {
        if (take_set(reader, batch, &reader->wanted[i], reader->target->records[i].type, sets)) {
            buffer_append_text(&summary, sets->count == 1 ? "" : ", ");
            zone_record_describe(&sets->items[sets->count - 1], &summary);
        } else {
            note_missing(reader, batch, i);
        }
    }
    if (marked_is_empty(&reading->obstacle) &&
        zone_records_to_blob(sets, &reading->state, &problem) != ERROR_OK) {
        note_obstacle(reader, &problem);
    }
    (void)TEXT_APPEND(reading->summary, "%s", summary.data == NULL ? "" : summary.data);
    buffer_finish(&summary);
    zone_records_destroy(sets);
}

static void list_set(struct zone_listing *listing, const struct rfc2136_reply *reply,
                     const ldns_rdf *name, ldns_rr_type type) {
    char name_text[ZONE_NAME_SIZE];
    struct buffer lines = {0};
    (void)write_values(reply, name, type, &lines);
    rfc2136_name_write(name, false, name_text);
    if (lines.size_bytes > 0 && lines.size_bytes < ZONE_SET_VALUES_SIZE) {
        const struct zone_set set = {
            .name = name_text,
            .type = ldns_rr_descript(type)->_name,
            .identifier = "",
            .values = lines.data,
        };
        zone_listing_add(listing, &set);
    }
    buffer_finish(&lines);
}

/* Builds the list of record sets that is checked for DNS warnings (driver/zone_survey.h). The list
 * covers only the zone's apex and the names of the service's records. Listing the whole zone would
 * need permission for zone transfers, and a query for any other name might return a wildcard's
 * answer, which looks like a real record. */
static void take_listing(struct rfc2136_reader *reader, const struct rfc2136_batch *batch) {
    static const ldns_rr_type types[] = {LDNS_RR_TYPE_SOA,  LDNS_RR_TYPE_NS,    LDNS_RR_TYPE_A,
                                         LDNS_RR_TYPE_AAAA, LDNS_RR_TYPE_CNAME, LDNS_RR_TYPE_HTTPS};
    const struct wanted apex = {.name = (ldns_rdf *)reader->zone};
    zone_listing_finish(&reader->listing);
    for (uint32_t i = 0; i <= reader->target->record_count; i++) {
        const struct wanted *wanted = i < reader->target->record_count ? &reader->wanted[i] : &apex;
        for (size_t t = 0; t < ARRAY_LENGTH(types); t++) {
            list_set(&reader->listing, find_reply(batch, wanted, types[t]), wanted->name, types[t]);
        }
    }
    reader->reading.zone.listing = &reader->listing;
}

static enum error_code take_answers(struct rfc2136_reader *reader,
                                    const struct rfc2136_batch *batch,
                                    const struct rfc2136_key *key, struct error *error) {
    for (uint32_t i = 0; i < reader->needed_count; i++) {
        enum rfc2136_outcome outcome =
            rfc2136_judge(batch, &batch->messages[i], key, reader->target->spec.id, error);
        if (outcome != RFC2136_DONE && outcome != RFC2136_MISMATCH) {
            return error->code;
        }
    }
    reader->earlier = reader->reading;
    /* A primary server serves a change as soon as it has accepted it, so no change is ever still
     * propagating. */
    reader->reading = (struct driver_reading){.sync = TARGET_INSYNC};
    reader->confirmation = rfc2136_update_create(reader->zone);
    enum error_code code = take_fence(reader, batch, error);
    if (code == ERROR_OK) {
        take_records(reader, batch);
    }
    if (code == ERROR_OK && reader->target->checks_signature) {
        reader->reading.zone.signature = check_signature(reader, batch);
    }
    if (code == ERROR_OK && reader->target->listing != LISTING_NONE) {
        take_listing(reader, batch);
    }
    return code;
}

/* Sets the error after RFC2136_PASS_MAX attempts to read the records, in each of which the server
 * refused to confirm that its answers were current. If the last two attempts read different values,
 * the zone keeps changing. Otherwise the server uses one version of the zone to answer queries, and
 * another to check updates. The server may be a secondary or have a cache, and its replies don't
 * show which. */
static enum error_code give_up(const struct rfc2136_reader *reader, struct error *error) {
    const struct driver_reading *last = &reader->reading, *earlier = &reader->earlier;
    const char *zone = reader->target->spec.id;
    if (!text_equal(last->fence, earlier->fence) ||
        last->state.size_bytes != earlier->state.size_bytes ||
        memcmp(last->state.bytes, earlier->state.bytes, last->state.size_bytes) != 0) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "zone %-s keeps changing: %d readings in a row were out of date", zone,
                         RFC2136_PASS_MAX);
    }
    bool has_ipv6 = false;
    for (uint32_t i = 0; i < reader->wanted_count; i++) {
        has_ipv6 = has_ipv6 || reader->wanted[i].type == LDNS_RR_TYPE_AAAA;
    }
    return error_set(error, ERROR_UNAVAILABLE,
                     "it doesn't confirm its own answers, and doesn't say why. It must be the "
                     "primary of zone %-s, and answer without a cache%-s",
                     zone, has_ipv6 ? ". PowerDNS must store 2001:db8::1, not 2001:0db8::1" : "");
}

enum error_code rfc2136_reader_take(struct rfc2136_reader *reader,
                                    const struct rfc2136_batch *batch,
                                    const struct rfc2136_key *key,
                                    const struct driver_reading **ret_reading,
                                    struct error *error) {
    const char *zone = reader->target->spec.id;
    assert(batch->reply_count == batch->count);
    *ret_reading = NULL;
    if (!reader->is_confirming) {
        return take_answers(reader, batch, key, error);
    }
    enum rfc2136_outcome outcome = rfc2136_judge(batch, &batch->messages[0], key, zone, error);
    if (outcome == RFC2136_DONE) {
        *ret_reading = &reader->reading;
        return ERROR_OK;
    }
    if (outcome != RFC2136_MISMATCH) {
        return error->code;
    }
    return ++reader->failed_passes < RFC2136_PASS_MAX ? ERROR_OK : give_up(reader, error);
}

/* --- the zone's name servers --- */

static int compare_values(const ldns_rdf *a, const ldns_rdf *b) {
    bool are_names = ldns_rdf_get_type(a) == LDNS_RDF_TYPE_DNAME;
    return are_names ? ldns_dname_compare(a, b) : ldns_rdf_compare(a, b);
}

/* Iterates over a record set's values in sorted order. Returns the value that follows `after`, or
 * the first value if `after` is NULL. Returns NULL at the end. */
static const ldns_rdf *next_value(const struct rfc2136_reply *reply, const ldns_rdf *owner,
                                  ldns_rr_type type, const ldns_rdf *after) {
    const ldns_rdf *next = NULL;
    size_t at = 0;
    for (const ldns_rr *record; (record = next_record(reply, owner, type, &at)) != NULL;) {
        const ldns_rdf *value = ldns_rr_rdf(record, 0);
        if ((after == NULL || compare_values(value, after) > 0) &&
            (next == NULL || compare_values(value, next) < 0)) {
            next = value;
        }
    }
    return next;
}

/* Adds the name server `name` once for each of its addresses of this type. They are sorted, so
 * that the list stays the same if the order of addresses rotates from one reply to the next. */
static void add_addresses(const struct rfc2136_reply *reply, const ldns_rdf *name, const char *text,
                          ldns_rr_type type, struct server_list *list) {
    const ldns_rdf *value = NULL;
    for (uint32_t i = 0;
         i < ZONE_SERVER_MAX && (value = next_value(reply, name, type, value)) != NULL; i++) {
        char *address = rfc2136_allocated(ldns_rdf2str(value));
        server_list_add(list, text, address);
        free(address);
    }
}

bool rfc2136_read_servers(const struct rfc2136_reply *reply, const ldns_rdf *zone,
                          struct zone_servers *servers) {
    struct server_list list = {.count = 0};
    char text[ZONE_NAME_SIZE];
    const ldns_rdf *name = NULL;
    while (list.count < ZONE_SERVER_MAX &&
           (name = next_value(reply, zone, LDNS_RR_TYPE_NS, name)) != NULL) {
        rfc2136_name_write(name, true, text);
        server_list_add(&list, text, "");
        add_addresses(reply, name, text, LDNS_RR_TYPE_A, &list);
        add_addresses(reply, name, text, LDNS_RR_TYPE_AAAA, &list);
    }
    if (list.count > 0) {
        rfc2136_name_write(zone, true, text);
        (void)TEXT_COPY(servers->domain, text);
        servers->told = list;
    }
    return list.count > 0;
}
