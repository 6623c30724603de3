/* Loads a TLS identity from its directory, and creates the OpenSSL sessions that use it (see
 * net/tls.h). */
#include "net/tls.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include "base/advice.h"
#include "base/allocate.h"
#include "base/text.h"
#include "net/pem.h"
#include "tls_private.h"

enum {
    AUTHORITIES_MAX = 16,
    CHAIN_DEPTH_MAX = 3,
    PEER_CHAIN_MAX_BYTES = 32 * 1024,
    DAY_MS = 24 * 60 * 60 * 1000
};

struct tls_identity {
    atomic_uint references;
    SSL_CTX *context;
    X509_STORE *store; /* owned by `context` */
    struct tls_peer self;
    /* What expires first, of the certificate, its CAs and the revocation list, and when. */
    const char *expiring;
    int64_t end_ms;
    struct tls_crl_age crl;
    uint64_t stamp;
    bool has_crl, hides_another;
    char authorities[AUTHORITIES_MAX * (2 * SHA256_DIGEST_LENGTH + 1) + 1];
};

/* Empties OpenSSL's queue of errors, and returns `code`. If a failure was caused by a lack of
 * memory, replaces the error, whose message would blame a good certificate. */
static enum error_code end_errors(enum error_code code, struct error *error) {
    bool lacks_memory = pem_lacked_memory();
    return code != ERROR_OK && lacks_memory
               ? error_set(error, ERROR_NO_MEMORY, "no memory for TLS certificates")
               : code;
}

static void ignore_broken_pipes(void) {
    struct sigaction now;
    if (sigaction(SIGPIPE, NULL, &now) == 0 && now.sa_handler == SIG_DFL) {
        now.sa_handler = SIG_IGN;
        (void)sigaction(SIGPIPE, &now, NULL);
    }
}

static const char *file_name(const char *path) {
    return strrchr(path, '/') + 1;
}

static void note_end(struct tls_identity *identity, const char *what, const ASN1_TIME *end) {
    if (tls_time_ms(end) <= identity->end_ms) {
        identity->end_ms = tls_time_ms(end);
        identity->expiring = what;
    }
}

static void note_crl(struct tls_identity *identity, X509_CRL *crl) {
    int64_t issued_ms = tls_time_ms(X509_CRL_get0_lastUpdate(crl));
    int revoked = sk_X509_REVOKED_num(X509_CRL_get_REVOKED(crl));
    note_end(identity, "revocation list", X509_CRL_get0_nextUpdate(crl));
    identity->crl.revoked_count += revoked > 0 ? (uint64_t)revoked : 0;
    if (issued_ms > (int64_t)identity->crl.issued_ms) {
        identity->crl.issued_ms = (uint64_t)issued_ms;
    }
}

static bool note_authority(struct tls_identity *identity, const X509 *certificate) {
    uint8_t digest[SHA256_DIGEST_LENGTH];
    char hex[2 * sizeof digest + 1];
    if (X509_pubkey_digest(certificate, EVP_sha256(), digest, NULL) != 1) {
        return false;
    }
    text_to_hex(digest, sizeof digest, hex);
    return TEXT_APPEND(identity->authorities, "%s\n", hex);
}

static enum error_code load_ca(struct tls_identity *identity, const char *path,
                               struct error *error) {
    STACK_OF(X509) *authorities = NULL;
    enum error_code code = pem_read_certificates(path, &authorities, error);
    if (code == ERROR_OK && sk_X509_num(authorities) > AUTHORITIES_MAX) {
        code =
            error_set(error, ERROR_LIMIT, "%s: more than %d certificates", path, AUTHORITIES_MAX);
    }
    for (int i = 0; code == ERROR_OK && i < sk_X509_num(authorities); i++) {
        X509 *certificate = sk_X509_value(authorities, i);
        if (X509_check_ca(certificate) != 1) {
            code = error_set(error, ERROR_INVALID, "%s: certificate %d is not a CA's", path, i + 1);
        } else if (X509_STORE_add_cert(identity->store, certificate) != 1 ||
                   !note_authority(identity, certificate)) {
            code = error_set(error, ERROR_INVALID, "%s: certificate %d can't be used", path, i + 1);
        }
    }
    sk_X509_pop_free(authorities, X509_free);
    return code;
}

/* Returns whether one of our CAs has signed the revocation list. Without this check, anybody who
 * can write the file could remove entries from it. */
static bool crl_is_ours(struct tls_identity *identity, X509_CRL *crl) {
    bool ours = false;
    STACK_OF(X509) *all = X509_STORE_get1_all_certs(identity->store);
    for (int i = 0; i < sk_X509_num(all); i++) {
        X509 *ca = sk_X509_value(all, i);
        ours = ours || (X509_NAME_cmp(X509_get_subject_name(ca), X509_CRL_get_issuer(crl)) == 0 &&
                        X509_CRL_verify(crl, X509_get0_pubkey(ca)) == 1);
    }
    sk_X509_pop_free(all, X509_free);
    return ours;
}

static enum error_code load_crl(struct tls_identity *identity, const struct tls_files *files,
                                struct error *error) {
    const char *path = files->crl;
    BIO *bio = NULL;
    enum error_code code = pem_open(path, &bio, error);
    if (code != ERROR_OK) {
        return code == ERROR_NOT_FOUND ? ERROR_OK : code;
    }
    unsigned count = 0;
    X509_CRL *crl;
    while (code == ERROR_OK && (crl = PEM_read_bio_X509_CRL(bio, NULL, NULL, NULL))) {
        if (++count > AUTHORITIES_MAX || !crl_is_ours(identity, crl)) {
            code = error_set(error, ERROR_INVALID, "%s: not signed by a CA in %s", path,
                             file_name(files->ca));
        } else if (X509_cmp_current_time(X509_CRL_get0_nextUpdate(crl)) < 0) {
            code = error_set(error, ERROR_INVALID,
                             "%s has expired: renew it with '%s' and copy it here", path,
                             ADVICE(pki_crl));
        } else if (X509_STORE_add_crl(identity->store, crl) != 1) {
            code = error_set(error, ERROR_INVALID, "%s can't be used", path);
        }
        note_crl(identity, crl);
        X509_CRL_free(crl);
    }
    if (code == ERROR_OK) {
        code = pem_check_end(path, error);
    }
    if (code == ERROR_OK && count == 0) {
        code = error_set(error, ERROR_INVALID, "%s: no revocation list in it", path);
    }
    if (code == ERROR_OK) {
        X509_STORE_set_flags(identity->store, X509_V_FLAG_CRL_CHECK);
        identity->has_crl = true;
    }
    BIO_free(bio);
    return code;
}

static enum error_code load_key(struct tls_identity *identity, const struct tls_files *files,
                                struct error *error) {
    const char *path = files->key;
    struct stat status;
    EVP_PKEY *key = NULL;
    enum error_code code = ERROR_OK;
    if (stat(path, &status) == 0 && (status.st_mode & S_IRWXO) != 0) {
        code = error_set(error, ERROR_INVALID, "%s is open to every user: chmod 600 it", path);
    }
    if (code == ERROR_OK) {
        code = pem_read_key(path, NULL, &key, error);
    }
    if (code == ERROR_DENIED) {
        /* The key has a passphrase. To a caller, ERROR_DENIED would mean that the user's role is
         * too low. */
        code = error->code = ERROR_INVALID;
    }
    if (code != ERROR_OK) {
        return code;
    }
    if (X509_check_private_key(SSL_CTX_get0_certificate(identity->context), key) != 1) {
        code = error_set(error, ERROR_INVALID, "%s doesn't belong to %s", path,
                         file_name(files->certificate));
    } else if (SSL_CTX_use_PrivateKey(identity->context, key) != 1) {
        code = error_set(error, ERROR_INVALID, "%s can't be used", path);
    }
    EVP_PKEY_free(key);
    return code;
}

/* Verifies the certificate against the CAs in `store`, with the chain of `identity`. */
static enum error_code verify_for(X509_STORE *store, struct tls_identity *identity,
                                  X509 *certificate, int purpose, struct error *error) {
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    if (check == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to verify a certificate");
    }
    STACK_OF(X509) *chain = NULL;
    SSL_CTX_get0_chain_certs(identity->context, &chain);
    enum error_code code = ERROR_OK;
    if (X509_STORE_CTX_init(check, store, certificate, chain) != 1 ||
        X509_STORE_CTX_set_purpose(check, purpose) != 1) {
        code = error_set(error, ERROR_INTERNAL, "OpenSSL can't verify");
    } else if (X509_verify_cert(check) != 1) {
        code = tls_certificate_describe(X509_STORE_CTX_get_error(check),
                                        X509_STORE_CTX_get_current_cert(check), error);
    }
    X509_STORE_CTX_free(check);
    return code;
}

enum error_code tls_identity_verify(struct tls_identity *identity, X509 *certificate,
                                    struct error *error) {
    struct tls_peer peer;
    enum error_code code =
        verify_for(identity->store, identity, certificate, X509_PURPOSE_SSL_CLIENT, error);
    if (code == ERROR_OK) {
        code = tls_certificate_read(certificate, &peer, error);
    }
    if (code == ERROR_OK && peer.kind == TLS_KIND_NODE) {
        code = verify_for(identity->store, identity, certificate, X509_PURPOSE_SSL_SERVER, error);
    }
    return end_errors(code, error);
}

/* Notes the end of each certificate from `leaf` up to its root. Other CAs in the files don't count,
 * because an old CA may stay there after it was replaced. If a CA ends together with `leaf`, the CA
 * is named, because a renewed leaf would last no longer. */
static enum error_code note_chain(struct tls_identity *identity, X509 *leaf, struct error *error) {
    STACK_OF(X509) *sent = NULL;
    SSL_CTX_get0_chain_certs(identity->context, &sent);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    bool is_built = check != NULL && X509_STORE_CTX_init(check, identity->store, leaf, sent) == 1 &&
                    X509_verify_cert(check) == 1;
    STACK_OF(X509) *chain = is_built ? X509_STORE_CTX_get0_chain(check) : NULL;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        note_end(identity, i == 0 ? "certificate" : "CA's certificate",
                 X509_get0_notAfter(sk_X509_value(chain, i)));
    }
    X509_STORE_CTX_free(check);
    return is_built ? ERROR_OK
                    : error_set(error, ERROR_NO_MEMORY, "no memory for TLS certificates");
}

static enum error_code load_certificate(struct tls_identity *identity, const char *path,
                                        struct error *error) {
    STACK_OF(X509) *chain = NULL;
    enum error_code code = pem_read_chain(path, &chain, error);
    for (int i = 0; code == ERROR_OK && i < sk_X509_num(chain); i++) {
        X509 *certificate = sk_X509_value(chain, i);
        bool used = i == 0 ? SSL_CTX_use_certificate(identity->context, certificate) == 1
                           : SSL_CTX_add1_chain_cert(identity->context, certificate) == 1;
        if (!used || i >= CHAIN_DEPTH_MAX) {
            code = error_set(error, ERROR_INVALID, "%s: certificate %d can't be used", path, i + 1);
        }
    }
    sk_X509_pop_free(chain, X509_free);
    X509 *leaf = SSL_CTX_get0_certificate(identity->context);
    if (code == ERROR_OK && (code = tls_certificate_read(leaf, &identity->self, error)) != 0) {
        error->code = code = ERROR_INVALID;
        error_add_prefix(error, "%s", path);
    }
    if (code == ERROR_OK && (code = tls_identity_verify(identity, leaf, error)) != ERROR_OK) {
        error_add_prefix(error, "%s", path);
    }
    return code == ERROR_OK ? note_chain(identity, leaf, error) : code;
}

static int on_verify(int preverified, X509_STORE_CTX *store_context) {
    SSL *ssl = X509_STORE_CTX_get_ex_data(store_context, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct tls_check *check = ssl != NULL ? SSL_get_app_data(ssl) : NULL;
    if (check == NULL) {
        return preverified;
    }
    X509 *certificate = X509_STORE_CTX_get_current_cert(store_context);
    if (preverified != 1) {
        check->error.code = tls_certificate_describe(X509_STORE_CTX_get_error(store_context),
                                                     certificate, &check->error);
        return 0;
    }
    /* OpenSSL checks the peer's own certificate (depth 0) last, after the rest of the chain. */
    if (X509_STORE_CTX_get_error_depth(store_context) > 0) {
        return 1;
    }
    if (tls_certificate_read(certificate, &check->peer, &check->error) != ERROR_OK) {
        error_add_prefix(&check->error, "certificate");
    } else if (!text_equal(check->peer.cluster, check->cluster)) {
        error_fill(&check->error, ERROR_DENIED, "certificate of cluster '%s', ours is '%s'",
                   check->peer.cluster, check->cluster);
    } else {
        return 1;
    }
    X509_STORE_CTX_set_error(store_context, X509_V_ERR_APPLICATION_VERIFICATION);
    return 0;
}

static enum error_code make_context(struct tls_identity *identity, struct error *error) {
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    if (context == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for TLS");
    }
    if (SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) != 1) {
        SSL_CTX_free(context);
        return error_set(error, ERROR_UNSUPPORTED, "this OpenSSL has no TLS 1.3");
    }
    identity->context = context;
    identity->store = SSL_CTX_get_cert_store(context);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verify);
    SSL_CTX_set_verify_depth(context, CHAIN_DEPTH_MAX);
    SSL_CTX_set_max_cert_list(context, PEER_CHAIN_MAX_BYTES);
    /* Sessions are never resumed, because a session ticket would stay valid after its
     * certificate was revoked. */
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
    return ERROR_OK;
}

enum error_code tls_identity_load(const char *directory, enum tls_kind kind, const char *cluster,
                                  struct tls_identity **ret_identity, struct error *error) {
    struct tls_files files;
    struct error unused;
    error = error != NULL ? error : &unused;
    ignore_broken_pipes();
    struct tls_identity *identity = allocate_zeroed(sizeof *identity);
    atomic_init(&identity->references, 1);
    identity->end_ms = INT64_MAX;
    identity->stamp = tls_directory_stamp(directory, kind);
    enum error_code code = ERROR_OK;
    if (tls_files_choose(directory, kind, &files, error) != ERROR_OK ||
        make_context(identity, error) != ERROR_OK ||
        load_ca(identity, files.ca, error) != ERROR_OK ||
        load_crl(identity, &files, error) != ERROR_OK ||
        load_certificate(identity, files.certificate, error) != ERROR_OK ||
        load_key(identity, &files, error) != ERROR_OK) {
        code = error->code;
    } else {
        identity->hides_another =
            tls_files_hide_another(&files, SSL_CTX_get0_certificate(identity->context));
    }
    if (code == ERROR_NOT_FOUND) {
        tls_files_tell_of_other_kind(directory, kind, error);
    }
    if (code == ERROR_OK && identity->self.kind != kind) {
        code = error_set(error, ERROR_INVALID, "%s is a %s's certificate", files.certificate,
                         kind == TLS_KIND_NODE ? "user" : "node");
    }
    if (code == ERROR_OK && cluster != NULL && !text_equal(cluster, identity->self.cluster)) {
        code = error_set(error, ERROR_INVALID, "%s is of cluster '%s', not '%s'", files.certificate,
                         identity->self.cluster, cluster);
    }
    code = end_errors(code, error); /* OpenSSL queues an error at the end of each PEM file */
    if (code != ERROR_OK) {
        tls_identity_unref(identity);
        return code;
    }
    *ret_identity = identity;
    return ERROR_OK;
}

struct tls_identity *tls_identity_ref(struct tls_identity *identity) {
    atomic_fetch_add(&identity->references, 1);
    return identity;
}

void tls_identity_unref(struct tls_identity *identity) {
    if (identity != NULL && atomic_fetch_sub(&identity->references, 1) == 1) {
        SSL_CTX_free(identity->context);
        free(identity);
    }
}

const struct tls_peer *tls_identity_self(const struct tls_identity *identity) {
    return &identity->self;
}

uint64_t tls_identity_stamp(const struct tls_identity *identity) {
    return identity->stamp;
}

bool tls_identity_hides_another(const struct tls_identity *identity) {
    return identity->hides_another;
}

const char *tls_identity_authorities(const struct tls_identity *identity) {
    return identity->authorities;
}

struct tls_crl_age tls_identity_crl_age(const struct tls_identity *identity) {
    return identity->crl;
}

bool tls_crl_goes_back(struct tls_crl_age from, struct tls_crl_age to) {
    /* A list's date has whole seconds, so two lists may have the same date. */
    return from.revoked_count > 0 &&
           (to.issued_ms < from.issued_ms ||
            (to.issued_ms == from.issued_ms && to.revoked_count < from.revoked_count));
}

static bool trusts(struct tls_identity *identity, struct tls_identity *other) {
    struct error unused;
    enum error_code code =
        verify_for(identity->store, other, SSL_CTX_get0_certificate(other->context),
                   X509_PURPOSE_SSL_CLIENT, &unused);
    return end_errors(code, &unused) == ERROR_OK;
}

enum error_code tls_identity_check_successor(struct tls_identity *running,
                                             struct tls_identity *next, struct error *error) {
    if (!trusts(running, running)) {
        return ERROR_OK;
    }
    if (!trusts(running, next)) {
        return error_set(error, ERROR_DENIED,
                         "the CA and revocation list in use don't accept the new certificate, so "
                         "the other nodes would probably refuse it");
    }
    if (running->has_crl && !next->has_crl) {
        return error_set(error, ERROR_DENIED,
                         "crl.pem is missing, so revoked certificates would work again");
    }
    if (tls_crl_goes_back(running->crl, next->crl)) {
        return error_set(error, ERROR_DENIED,
                         "crl.pem is older than the list in use, so revoked certificates would "
                         "work again");
    }
    return ERROR_OK;
}

int64_t tls_identity_days_left(const struct tls_identity *identity, uint64_t wall_ms) {
    int64_t left_ms = identity->end_ms - (int64_t)wall_ms;
    return left_ms / DAY_MS - (left_ms < 0 && left_ms % DAY_MS != 0);
}

const char *tls_identity_expiring(const struct tls_identity *identity) {
    return identity->expiring;
}

SSL *tls_session_create(struct tls_identity *identity, bool server, struct tls_check *check) {
    SSL *ssl = SSL_new(identity->context);
    if (ssl == NULL) {
        return NULL;
    }
    SSL_set_app_data(ssl, check);
    if (server) {
        SSL_set_accept_state(ssl);
    } else {
        SSL_set_connect_state(ssl);
    }
    return ssl;
}

/* Returns what an alert means when another node of Noctua sends it, or NULL. */
static const char *cause_of_alert(int alert) {
    switch (alert) {
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_DECRYPT_ERROR:
        return "its CA didn't sign our certificate";
    case SSL_AD_CERTIFICATE_EXPIRED:
        return "by its clock, our certificate or its revocation list has expired";
    case SSL_AD_CERTIFICATE_REVOKED:
        return "its crl.pem revokes our certificate";
    case SSL_AD_BAD_CERTIFICATE:
        return "by its clock, our certificate isn't valid yet";
    case SSL_AD_HANDSHAKE_FAILURE: /* on_verify's refusal */
        return "it isn't a node of our certificate's cluster";
    default:
        return NULL;
    }
}

enum error_code tls_session_describe_failure(SSL *ssl, const struct tls_check *check,
                                             struct error *error) {
    unsigned long failure = ERR_peek_error();
    ERR_clear_error();
    if (check->error.code != ERROR_OK) {
        *error = check->error;
        return error->code;
    }
    int reason = ERR_GET_REASON(failure);
    if (ERR_GET_LIB(failure) == ERR_LIB_SSL && reason > SSL_AD_REASON_OFFSET) {
        const char *cause = cause_of_alert(reason - SSL_AD_REASON_OFFSET);
        return error_set(error, ERROR_DENIED, "the other side refused us: %s%sTLS alert '%s'",
                         cause != NULL ? cause : "", cause != NULL ? "; " : "",
                         SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET));
    }
    if (!SSL_is_init_finished(ssl) &&
        (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG)) {
        return error_set(error, ERROR_PROTOCOL, "the other side doesn't speak TLS%s",
                         SSL_is_server(ssl) ? "" : ", so this is the wrong port");
    }
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
        return error_set(error, ERROR_DENIED, "the other side has no certificate");
    }
    const char *text = failure != 0 ? ERR_reason_error_string(failure) : NULL;
    return error_set(error, ERROR_PROTOCOL, "TLS: %s",
                     text != NULL                ? text
                     : SSL_is_init_finished(ssl) ? "malformed record"
                                                 : "handshake failed");
}
