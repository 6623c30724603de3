/* Interprets a name server's reply, and names the cause of a failure (batch.h).
 *
 * Only a signed reply can be trusted. But a server that rejects the key can't sign its reply, so an
 * unsigned REFUSED or NOTAUTH is still used to tell people the likely cause. Such a reply never
 * ends a move's DNS step: the executor reads the zone and tries again.
 *
 * The servers reply as follows. "The same" means the same as in the row above.
 *
 *   cause                 BIND              Knot              PowerDNS
 *   wrong secret          NOTAUTH, BADSIG   NOTAUTH, BADSIG   unsigned NOTAUTH or REFUSED
 *   wrong name of a key   NOTAUTH, BADKEY   NOTAUTH, BADKEY   the same
 *   wrong clock           NOTAUTH, BADTIME  NOTAUTH, BADTIME  the same
 *   no right to update    REFUSED           NOTAUTH, BADKEY   REFUSED
 *   updates are off       REFUSED           NOTAUTH, BADKEY   REFUSED
 *   a secondary           REFUSED           forwards          forwards */
#include <assert.h>
#include <inttypes.h>

#include "batch.h"

enum { BADSIG = 16, BADKEY = 17, BADTIME = 18 }; /* RFC 8945, section 3 */

static const char *code_name(ldns_pkt_rcode code) {
    const ldns_lookup_table *row = ldns_lookup_by_id(ldns_rcodes, (int)code);
    return row == NULL ? "an unknown code" : row->name;
}

/* Returns the reply to `part`, one of the three extra requests (the "probe") that diagnose a
 * refusal. Returns a zeroed reply if the batch has no probe. */
static const struct rfc2136_reply *probe_reply(const struct rfc2136_batch *batch,
                                               enum rfc2136_probe part) {
    static const struct rfc2136_reply none;
    return batch->has_probe ? &batch->messages[batch->count - RFC2136_PROBE_COUNT + part].reply
                            : &none;
}

/* Finds the cause of a REFUSED or NOTAUTH reply, with the help of the replies to the diagnostic
 * requests that followed the refusal (enum rfc2136_probe). */
static enum rfc2136_outcome judge_refusal(const struct rfc2136_batch *batch,
                                          const struct rfc2136_reply *reply, bool is_update,
                                          const struct rfc2136_key *key, const char *zone,
                                          struct error *error) {
    const struct rfc2136_reply *probe = probe_reply(batch, RFC2136_PROBE_ANY_CLOCK);
    if (reply->signature_error == BADTIME && reply->clock_ahead_s != 0) {
        error_fill(error, ERROR_NO_CREDENTIALS,
                   "its clock is %" PRId64 " s %-s this node's, and signatures allow %d s: set the "
                   "clock that is wrong",
                   imaxabs(reply->clock_ahead_s), reply->clock_ahead_s > 0 ? "ahead of" : "behind",
                   RFC2136_FUDGE_S);
        return RFC2136_BAD_CLOCK;
    }
    /* Find out whether the server refused the request because a clock is wrong. Unlike other
     * servers, PowerDNS doesn't say so. The driver has therefore sent two diagnostic queries: one
     * signed normally, and one whose signature tolerates a wrong clock. If the server rejects the
     * first and accepts the second, a wrong clock is the cause. */
    const struct rfc2136_reply *strict = probe_reply(batch, RFC2136_PROBE_QUERY);
    bool is_rejected = rfc2136_is_refusal(strict) && !strict->is_signed;
    if (reply->signature_error == BADTIME || (is_rejected && probe->is_signed)) {
        error_fill(
            error, ERROR_NO_CREDENTIALS,
            "its clock differs from this node's by more than the %d s that signatures allow: "
            "set the clock that is wrong",
            RFC2136_FUDGE_S);
        return RFC2136_BAD_CLOCK;
    }
    if (reply->signature_error == BADSIG) {
        error_fill(error, ERROR_NO_CREDENTIALS, "it has another secret for the key %.64s (BADSIG)",
                   key->name);
        return RFC2136_BAD_KEY;
    }
    if (reply->signature_error == BADKEY && !probe->is_signed) {
        error_fill(
            error, ERROR_NO_CREDENTIALS,
            "it knows no %-s key named %.64s for zone %s (BADKEY). Knot knows a key only for "
            "the zones whose ACL names it",
            key->algorithm, key->name, zone);
        return RFC2136_BAD_KEY;
    }
    if (probe->code == LDNS_RCODE_NOTAUTH && !probe->is_signed) {
        error_fill(
            error, ERROR_NO_CREDENTIALS,
            "it rejects the key %.64s, and doesn't say why: compare its secret, algorithm and "
            "name with the server's",
            key->name);
        return RFC2136_BAD_KEY;
    }
    const struct rfc2136_reply *harmless = probe_reply(batch, RFC2136_PROBE_UPDATE);
    if (is_update && (reply->code == LDNS_RCODE_REFUSED || reply->signature_error == BADKEY)) {
        bool is_certain = reply->signature_error == BADKEY ||
                          (harmless->is_signed && harmless->code == LDNS_RCODE_NOERROR);
        if (is_certain) {
            error_fill(error, ERROR_NO_CREDENTIALS,
                       "it refuses the update: the key %.64s lacks the right to change these "
                       "records of zone %s",
                       key->name, zone);
        } else {
            error_fill(error, ERROR_NO_CREDENTIALS,
                       "it refuses an update, and doesn't say why: see its log. It must be the "
                       "primary of zone %-s, and allow updates with the key %.64s from this node",
                       zone, key->name);
        }
        return RFC2136_NO_RIGHT;
    }
    /* A server answers a query with REFUSED both if it lacks the zone and if it forbids the query.
     * Only an update tells the two cases apart, because an update gets NOTAUTH if the zone is
     * missing. */
    if (is_update || harmless->code == LDNS_RCODE_NOTAUTH) {
        error_fill(error, ERROR_UNAVAILABLE, "it has no zone %-s (%-s)", zone,
                   code_name(reply->code));
    } else {
        error_fill(error, ERROR_UNAVAILABLE, "it refuses this node's queries for zone %-s (%-s)",
                   zone, code_name(reply->code));
    }
    return RFC2136_NO_ZONE;
}

static enum rfc2136_outcome judge_signed(const struct rfc2136_message *message, bool is_update,
                                         const char *zone, struct error *error) {
    const struct rfc2136_reply *reply = &message->reply;
    ldns_pkt_rcode code = reply->code;
    bool is_answer = code == LDNS_RCODE_NOERROR || (!is_update && code == LDNS_RCODE_NXDOMAIN);
    if (is_answer && (is_update || reply->is_authoritative)) {
        return RFC2136_DONE;
    }
    if (is_answer) {
        char name[ZONE_NAME_SIZE];
        rfc2136_name_write(ldns_rr_owner(ldns_rr_list_rr(ldns_pkt_question(message->request), 0)),
                           false, name);
        error_fill(error, ERROR_UNAVAILABLE,
                   "it has no authority for %.100s: name the zone that holds this record, and "
                   "that zone's primary server",
                   name);
        return RFC2136_NO_ZONE;
    }
    if (is_update &&
        (code == LDNS_RCODE_NXRRSET || code == LDNS_RCODE_YXRRSET || code == LDNS_RCODE_NXDOMAIN)) {
        error_fill(error, ERROR_UNAVAILABLE,
                   "the fence or a record is no longer as it was read (%-s)", code_name(code));
        return RFC2136_MISMATCH;
    }
    if (code == LDNS_RCODE_NOTZONE) {
        error_fill(error, ERROR_UNAVAILABLE, "the fence or a record is outside zone %-s (NOTZONE)",
                   zone);
        return RFC2136_MALFORMED;
    }
    if (code == LDNS_RCODE_FORMERR) {
        error_fill(error, ERROR_UNAVAILABLE, "it calls the request malformed (FORMERR)");
        return RFC2136_MALFORMED;
    }
    error_fill(error, ERROR_UNAVAILABLE, "it answers %-s for zone %-s: see the server's log",
               code_name(code), zone);
    return RFC2136_UNCLEAR;
}

enum rfc2136_outcome rfc2136_judge(const struct rfc2136_batch *batch,
                                   const struct rfc2136_message *message,
                                   const struct rfc2136_key *key, const char *zone,
                                   struct error *error) {
    const struct rfc2136_reply *reply = &message->reply;
    bool is_update = ldns_pkt_get_opcode(message->request) == LDNS_PACKET_UPDATE;
    assert(reply->has_arrived);
    if (rfc2136_is_refusal(reply)) {
        return judge_refusal(batch, reply, is_update, key, zone, error);
    }
    if (reply->is_signed && reply->signature_error == 0) {
        return judge_signed(message, is_update, zone, error);
    }
    error_fill(error, ERROR_UNAVAILABLE,
               "it answers %-s for zone %-s, but without a valid signature of the key %.64s",
               code_name(reply->code), zone, key->name);
    return RFC2136_UNCLEAR;
}
