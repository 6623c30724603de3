/* How one probe ended: the one table of results, shown in status, metrics and history.
 *
 * The kind says what a result is to the debounce: OK and FAIL count, VOID is neither. A result is
 * void when it tells about this node instead of the target (it was stopped, or short of memory or
 * descriptors): our own trouble is never evidence against a service. A result of the kind OK with
 * another code than PROBE_OK is *untested*: the application has answered, but the probe couldn't
 * test the answer fully. It counts as a success, and people are told. */
#ifndef PROBE_RESULT_H
#define PROBE_RESULT_H

#include <stdint.h>

enum probe_result_kind { PROBE_KIND_OK, PROBE_KIND_FAIL, PROBE_KIND_VOID };

/* code, text (the stable word), kind, meaning */
#define PROBE_RESULT_TABLE(X)                                                                      \
    X(OK, "ok", OK, "answered as expected")                                                        \
    X(TIMEOUT_CONNECT, "timeout_connect", FAIL, "no connection within the timeout")                \
    X(TIMEOUT, "timeout", FAIL, "connected, but no whole answer within the timeout")               \
    X(REFUSED, "refused", FAIL, "the connection was refused")                                      \
    X(RESET, "reset", FAIL, "the connection was closed or reset before the answer was whole")      \
    X(UNREACHABLE, "unreachable", FAIL, "the network says that there is no way there")             \
    X(TLS, "tls", FAIL, "the TLS handshake failed")                                                \
    X(TLS_VERIFY, "tls_verify", FAIL, "the server's certificate was not accepted")                 \
    X(DNS, "dns", FAIL, "the name has no address")                                                 \
    X(DNS_TIMEOUT, "dns_timeout", FAIL, "the name was not resolved within the timeout")            \
    X(STATUS, "status", FAIL, "an HTTP status that is not expected")                               \
    X(BODY, "body", FAIL, "the body lacks the text to match")                                      \
    X(COMPRESSED, "compressed", OK, "the body can't be tested, because it is compressed")          \
    X(TOO_LARGE, "too_large", OK, "the headers or the body are too large to be tested")            \
    X(THROTTLED, "throttled", OK, "status 429, while `public_url` works in the region")            \
    X(NOT_JSON, "not_json", FAIL, "the check has `json`, and the body isn't JSON")                 \
    X(NO_FIELD, "no_field", FAIL, "the JSON body lacks a field that `json` names")                 \
    X(OTHER_VALUE, "other_value", FAIL, "a field of the JSON body has another value")              \
    X(PROTOCOL, "protocol", FAIL, "not an HTTP/1.1 answer")                                        \
    X(NO_PRIMARY, "no_primary", FAIL, "the replica set has no writable primary")                   \
    X(NO_MEMBER, "no_member", FAIL, "no electable member of the region is PRIMARY or SECONDARY")   \
    X(THRESHOLD, "threshold", FAIL, "a value of the query is beyond `above` or `below`")           \
    X(ALARM, "alarm", FAIL, "the CloudWatch alarm is in the state ALARM")                          \
    X(NO_DATA, "no_data", VOID, "the source answers, and has no data")                             \
    X(NO_ANSWER, "no_answer", VOID, "the source doesn't answer, or says that it can't now")        \
    X(BAD_ANSWER, "bad_answer", VOID, "the source's answer is not one that can be read")           \
    X(LONG_ANSWER, "long_answer", VOID, "the answer of Prometheus is over the limit of a body")    \
    X(BAD_QUERY, "bad_query", VOID, "Prometheus refuses the query, or its result is no number")    \
    X(NO_ALARM, "no_alarm", VOID, "CloudWatch has no alarm of that name")                          \
    X(OTHER_ACCOUNT, "other_account", VOID, "the alarm found isn't in the account of the ARN")     \
    X(SOURCE_TLS, "source_tls", VOID, "the TLS handshake with the source failed")                  \
    X(AUTH, "auth", VOID, "this node's credentials were refused, so it can't tell")                \
    X(CREDENTIALS, "credentials", VOID, "this node can't read its credentials")                    \
    X(CA_MISSING, "ca_missing", VOID, "this node lacks the file that `ca` names")                  \
    X(CA_FILE, "ca_file", VOID, "this node can't use the file that `ca` names")                    \
    X(CERT_MISSING, "cert_missing", VOID, "this node lacks the file that `cert` names")            \
    X(CERT_FILE, "cert_file", VOID, "this node can't use the file that `cert` names")              \
    X(KEY_MISSING, "key_missing", VOID, "this node lacks the file that `key` names")               \
    X(KEY_FILE, "key_file", VOID, "this node can't use the file that `key` names")                 \
    X(KEY_ENCRYPTED, "key_encrypted", VOID, "the client key has a passphrase: write it without")   \
    X(KEY_OTHER, "key_other", VOID, "the client key doesn't belong to the certificate")            \
    X(SECRET, "secret", VOID, "this node can't read a secret that `headers` names")                \
    X(NOT_READ, "not_read", VOID, "the replica set's configuration was never read")                \
    X(STALLED, "stalled", VOID, "this process was stopped or suspended meanwhile")                 \
    X(INTERNAL, "internal", VOID, "this node could not probe: memory, descriptors, files")

enum probe_result_code {
#define X(code, text, kind, doc) PROBE_##code,
    PROBE_RESULT_TABLE(X)
#undef X
        PROBE_RESULT_COUNT
};

/* The certificate that expires first, among those that a connection depends on. */
struct probe_certificate {
    uint64_t end_wall_ms; /* 0: none is known */
    bool is_own;          /* it is this node's client certificate */
};

struct probe_result {
    enum probe_result_code code;
    uint32_t http_status;                 /* 0: none was received */
    uint64_t start_index;                 /* log index applied when the probe started */
    uint64_t start_ms, finish_ms;         /* CLOCK_BOOTTIME */
    struct probe_certificate certificate; /* of the check's last successful connection */
    uint32_t held_ms; /* how long a quota kept the probe from starting when it was due */
    bool lacks_right; /* with AUTH: CloudWatch knows the credentials, but denies the request */
};

const char *probe_result_text(enum probe_result_code code); /* "timeout_connect"; < 24 characters */
enum probe_result_kind probe_result_kind(enum probe_result_code code);

#endif
