/* A "batch" holds the requests that are sent to a zone's server in one round trip, and their
 * replies. Nothing here does I/O. Like base/allocate.h, these functions end the process if ldns
 * runs out of memory while building a request. */
#ifndef DRIVER_RFC2136_BATCH_H
#define DRIVER_RFC2136_BATCH_H

#include <ldns/ldns.h>

#include "driver/zone_survey.h"
#include "key.h"
#include "record.h"

static_assert((bool)256, "ldns has redefined bool: see HAVE_STDBOOL_H in meson.build");

/* Some servers refuse a request with the same code for different causes, such as a wrong key or a
 * wrong clock. After a refusal, the driver sends these three extra requests, called a "probe", and
 * infers the cause from their replies. */
enum rfc2136_probe {
    RFC2136_PROBE_UPDATE,    /* an update that changes no record */
    RFC2136_PROBE_QUERY,     /* a query for the zone's SOA */
    RFC2136_PROBE_ANY_CLOCK, /* an SOA query whose signature tolerates a wrong clock */
    RFC2136_PROBE_COUNT,
};

/* The most DNS requests in one batch: four for each record and for the fence's TXT record, three
 * for the zone's apex, and those that diagnose a refusal (enum rfc2136_probe). */
#define RFC2136_BATCH_MAX (4 * (DRIVER_RECORD_MAX + 1) + 3 + RFC2136_PROBE_COUNT)
/* The most DNS records that the driver accepts in one reply. */
#define RFC2136_REPLY_RECORD_MAX 1024
/* The most bytes that the driver accepts in all replies of one round trip together. */
#define RFC2136_BATCH_BYTES_MAX ((size_t)1024 * 1024)
/* The time tolerance of a TSIG signature. The server refuses a request whose timestamp differs from
 * the server's clock by more than this, whether a clock is wrong or the request was delayed. */
#define RFC2136_FUDGE_S 300

/* --- batch.c --- */

struct rfc2136_reply {
    bool has_arrived;
    /* True if the reply has a valid signature, which also ties the reply to its request. If false,
     * the reply may be forged: its codes are then used only to explain a failure, and `records` is
     * NULL. */
    bool is_signed;
    bool is_authoritative;
    ldns_pkt_rcode code;
    uint16_t signature_error; /* the server's TSIG error code, such as BADKEY; 0 if none */
    int64_t clock_ahead_s;    /* the server's clock minus this node's; 0 if unknown */
    ldns_rr_list *records;    /* those of the reply's answer and additional sections */
};

static inline bool rfc2136_is_refusal(const struct rfc2136_reply *reply) {
    return reply->code == LDNS_RCODE_REFUSED || reply->code == LDNS_RCODE_NOTAUTH;
}

struct rfc2136_message {
    ldns_pkt *request;
    struct rfc2136_reply reply;
};

/* The DNS requests that are sent to a server together, and their replies. A zeroed struct is an
 * empty batch. */
struct rfc2136_batch {
    struct rfc2136_message messages[RFC2136_BATCH_MAX];
    uint32_t count, written_count, reply_count;
    /* True if the server has refused a request, and the extra requests that find the cause (enum
     * rfc2136_probe) have been appended to `messages`. */
    bool has_probe;
    size_t reply_bytes;
};

/* Returns `made`, which a function of ldns has allocated, or ends the process if it is NULL. */
void *rfc2136_allocated(void *made);

/* Frees the messages, and leaves the batch empty. */
void rfc2136_batch_finish(struct rfc2136_batch *batch);
/* Adds a request, which the batch then owns. No request may be added after rfc2136_batch_probe has
 * added its diagnostic requests. */
void rfc2136_batch_add(struct rfc2136_batch *batch, ldns_pkt *request);
/* Adds a query, unless the batch has it already. */
void rfc2136_batch_ask(struct rfc2136_batch *batch, const ldns_rdf *name, ldns_rr_type type);
/* Returns the batch's query for this name and type, or NULL. */
const struct rfc2136_message *rfc2136_batch_find(const struct rfc2136_batch *batch,
                                                 const ldns_rdf *name, ldns_rr_type type);

/* If the server has refused a request of the batch, appends the "probe", three requests that
 * diagnose the refusal (enum rfc2136_probe), and returns true. Returns false if nothing was
 * refused, or if the batch already has a probe. All replies must have arrived. */
bool rfc2136_batch_probe(struct rfc2136_batch *batch, const ldns_rdf *zone);

/* Prepares for sending those requests of the batch that no earlier call has handled: assigns their
 * IDs, signs them, and appends them to the output buffer `wire`, each preceded by its length in two
 * bytes. */
enum error_code rfc2136_batch_write(struct rfc2136_batch *batch, const struct rfc2136_key *key,
                                    uint16_t first_id, struct buffer *wire, struct error *error);
/* Parses one reply, given without its length prefix, and stores it with its request. Replies may
 * come in any order. Fails with ERROR_PROTOCOL if the reply is malformed, exceeds a limit, or
 * matches no unanswered request. */
enum error_code rfc2136_batch_take(struct rfc2136_batch *batch, const struct rfc2136_key *key,
                                   const uint8_t *bytes, size_t size_bytes, struct error *error);

/* --- outcome.c --- */

enum rfc2136_outcome {
    /* The next three outcomes require a reply with a valid signature. */
    RFC2136_DONE,      /* the query has an authoritative answer, or the update was applied */
    RFC2136_MISMATCH,  /* a prerequisite of the update doesn't hold */
    RFC2136_MALFORMED, /* the server will never accept this request */

    /* The next four outcomes say why the server refused a request: it rejects the TSIG key, its
     * clock differs too much from this node's, it doesn't allow the key to update, or it doesn't
     * serve the zone to this node. They are also used for an unsigned reply, but only a signed
     * refusal proves that an update wasn't applied. */
    RFC2136_BAD_KEY,
    RFC2136_BAD_CLOCK,
    RFC2136_NO_RIGHT,
    RFC2136_NO_ZONE,

    RFC2136_UNCLEAR, /* any other reply; an update may or may not have been applied */
};

/* Classifies the reply to `message`, which must have arrived. Unless the outcome is RFC2136_DONE,
 * sets `error` to a retryable error that names the cause. */
enum rfc2136_outcome rfc2136_judge(const struct rfc2136_batch *batch,
                                   const struct rfc2136_message *message,
                                   const struct rfc2136_key *key, const char *zone,
                                   struct error *error);

/* --- values.c: conversion between ldns's types and the texts of zone/record.h --- */

/* Parses a DNS name, and converts it to lower case. The caller frees the result. If the name is
 * invalid, returns NULL and sets ERROR_INVALID. */
ldns_rdf *rfc2136_name_parse(const char *text, struct error *error);
/* Writes a DNS name in lower case and without its last dot. A wildcard is written as the octal
 * escape "\052" if `is_canonical` is true, and otherwise as "*", as in a spec. */
void rfc2136_name_write(const ldns_rdf *name, bool is_canonical, char to[ZONE_NAME_SIZE]);
/* Parses `text` and stores it as the record's value. Fails with ERROR_INVALID if the text is
 * invalid for the record's type, or if that type isn't A, AAAA, CNAME or TXT. */
enum error_code rfc2136_value_parse(const char *text, ldns_rr *record, struct error *error);
/* Appends a record's value as text. For the types A, AAAA, CNAME and TXT, rfc2136_value_parse
 * converts that text back to the same value. */
void rfc2136_value_write(const ldns_rr *record, struct buffer *to);

/* --- update.c --- */

ldns_pkt *rfc2136_update_create(const ldns_rdf *zone);
/* Adds a prerequisite to the DNS update: if `exists` is true, `name` must have a record of this
 * type, and otherwise it must have none. */
void rfc2136_update_require(ldns_pkt *update, const ldns_rdf *name, ldns_rr_type type, bool exists);
/* Adds to the DNS update the prerequisite that the zone has this record set, with exactly these
 * values. */
enum error_code rfc2136_update_require_set(ldns_pkt *update, const struct zone_record *set,
                                           struct error *error);
/* Fills an empty update with the prerequisites and edits that carry out `change`. */
enum error_code rfc2136_update_change(ldns_pkt *update, const struct zone_target *target,
                                      const struct driver_change *change, struct error *error);
/* Fills an empty update for a test of the key's permissions. The update needs the same permissions
 * as a move, but its prerequisites contradict each other, so the server never applies it. */
enum error_code rfc2136_update_rehearse(ldns_pkt *update, const struct zone_target *target,
                                        struct error *error);

#endif
