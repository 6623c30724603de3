/* A TLS identity holds our certificate and key, and the CAs that we trust.
 *
 * All connections use TLS 1.3, and both sides present a certificate. A certificate names its
 * holder by exactly one URI in its subjectAltName:
 *     noctua://<cluster>/node/<id>
 *     noctua://<cluster>/user/<name>?role=viewer|operator|admin
 *     noctua://<cluster>/user/<name>?role=operator&owner=<owner>&owner=<owner>
 * Every certificate must allow clientAuth. A node's must also allow serverAuth.
 *
 * A directory holds one identity:
 *     ca.pem               the trusted CAs (several while the CA is being replaced)
 *     node.pem, node.key   or, for a user, user.pem and user.key
 *     crl.pem              an optional revocation list. If it has expired, all are refused.
 * The names in a Kubernetes TLS Secret work too: ca.crt if there is no ca.pem, and tls.crt with
 * tls.key if there is no node.pem (or user.pem).
 *
 * An identity is immutable and reference-counted. To renew it, load the directory again and pass
 * the new identity to its users. Open connections keep the old identity, but peers_set_identity
 * checks their peers again. */
#ifndef NET_TLS_H
#define NET_TLS_H

#include <stdint.h>

#include "base/error.h"

#define TLS_OWNERS_SIZE 256
#define TLS_NAME_SIZE 64 /* cluster, node id or user name, with its NUL */

struct tls_identity;

enum tls_kind { TLS_KIND_NODE, TLS_KIND_USER };

/* Each role may do everything that the roles before it may do. */
enum tls_role { TLS_ROLE_NONE, TLS_ROLE_VIEWER, TLS_ROLE_OPERATOR, TLS_ROLE_ADMIN };

/* What a verified certificate says. */
struct tls_peer {
    enum tls_kind kind;
    enum tls_role role; /* TLS_ROLE_NONE for a node */
    char cluster[TLS_NAME_SIZE];
    char name[TLS_NAME_SIZE]; /* id of the node, or name of the user */
    /* The owners whose services an operator may act on, such as "platform,web". An empty text
     * allows all services. */
    char owners[TLS_OWNERS_SIZE];
};

/* Loads and checks the identity in `directory`: every file readable, the key private to its owner
 * and group and matching the certificate, the certificate valid now, of this kind and cluster, and
 * signed by ca.pem; crl.pem, where present, signed by it, current, and not naming us. `cluster` may
 * be NULL: then the certificate's own is taken (noctuactl). The message names the file.
 * Ignores SIGPIPE in the process, since every user of this module writes to sockets.
 * *ret_identity is the caller's: tls_identity_unref. */
enum error_code tls_identity_load(const char *directory, enum tls_kind kind, const char *cluster,
                                  struct tls_identity **ret_identity, struct error *error);
struct tls_identity *tls_identity_ref(struct tls_identity *identity);
void tls_identity_unref(struct tls_identity *identity); /* takes NULL; safe from any thread */

/* Returns a number that changes when a file of the directory's identity is written, replaced,
 * added or removed. It follows symbolic links, and reads no file's content. */
uint64_t tls_directory_stamp(const char *directory, enum tls_kind kind);
/* Returns false if the directory surely has no certificate of this kind. */
bool tls_directory_may_hold(const char *directory, enum tls_kind kind);
/* Returns the stamp that the identity's directory had just before it was loaded. */
uint64_t tls_identity_stamp(const struct tls_identity *identity);
/* Returns true if the directory also held a different tls.crt for the same holder. Whoever renews
 * that file probably believes that it is in use. */
bool tls_identity_hides_another(const struct tls_identity *identity);
/* Checks that `next` may replace `running` without a person's order. The CAs of `running` must
 * trust it, because the other nodes probably have the same CAs. And it must not lack a revocation
 * list that `running` has, or have an older list. If `running` is no longer valid, any identity may
 * replace it. */
enum error_code tls_identity_check_successor(struct tls_identity *running,
                                             struct tls_identity *next, struct error *error);

/* Returns a line for each CA that the identity trusts: the SHA-256 of its public key, in hex. */
const char *tls_identity_authorities(const struct tls_identity *identity);

/* Our own certificate. Valid as long as the identity. */
const struct tls_peer *tls_identity_self(const struct tls_identity *identity);
/* Returns the whole days until the first of these expires: our certificate, a CA in its chain, or
 * the revocation list. The result is negative after the expiry. */
int64_t tls_identity_days_left(const struct tls_identity *identity, uint64_t wall_ms);
/* Returns what expires then: "certificate", "CA's certificate" or "revocation list". */
const char *tls_identity_expiring(const struct tls_identity *identity);

/* What tells a newer revocation list from an older list. Both are 0 if there is no list. */
struct tls_crl_age {
    uint64_t issued_ms, revoked_count;
};
struct tls_crl_age tls_identity_crl_age(const struct tls_identity *identity);
/* Whether the list `to` is older than `from`, and so may lack some of its revocations. */
bool tls_crl_goes_back(struct tls_crl_age from, struct tls_crl_age to);

const char *tls_role_text(enum tls_role role);
/* Returns whether a list such as "platform,web" contains `owner`. */
bool tls_owners_include(const char *owners, const char *owner);
/* Parses the URI of a certificate (see above); every part is checked. */
enum error_code tls_peer_parse_uri(const char *uri, struct tls_peer *ret_peer, struct error *error);

#endif
