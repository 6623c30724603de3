/* The operations of the certificate authority (pki/pki.h): making it, issuing certificates and
 * revoking them. pki_x509.c builds the X.509 objects, and pki_files.c writes the files. */
#include "pki/pki.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <openssl/err.h>

#include "base/advice.h"
#include "base/guess.h"
#include "base/text.h"
#include "net/pem.h"
#include "pki_private.h"

enum {
    NAME_MAX_BYTES = 63,
    OWNERS_MAX_BYTES = 255,
    DNS_NAME_MAX_BYTES = 253,
    ALTERNATIVES_MAX_BYTES = 8192
};

/* What is to be issued, and where to. */
struct issue {
    const char *kind;                /* "node" or "user" */
    const char *pem_name, *key_name; /* of the files */
    const char *usage;
    const char *out_directory;
    const char *name;
    char query[PKI_URI_SIZE]; /* the end of a user's URI: "?role=..." */
    const char *const *hosts; /* a node's DNS names and addresses */
    size_t host_count;
    unsigned days;
    char cluster[NAME_MAX_BYTES + 1]; /* issue_certificate fills in this and the URI */
    char uri[PKI_URI_SIZE];
};

static int64_t now_s(const struct pki *pki) {
    return (int64_t)(clock_wall_ms(pki->clock) / 1000);
}

static void authority_close(struct pki_authority *authority) {
    X509_free(authority->certificate);
    EVP_PKEY_free(authority->key);
}

static enum error_code authority_open(const struct pki *pki, struct pki_authority *ret_authority,
                                      struct error *error) {
    char path[PATH_MAX];
    struct pki_authority authority = {NULL, NULL};
    enum error_code code = directory_path(pki->directory, "ca.pem", path, error);
    if (code == ERROR_OK) {
        code = pem_read_certificate(path, &authority.certificate, error);
    }
    if (code == ERROR_NOT_FOUND) {
        return error_set(error, code, "no CA in %s: make one with '%s'", pki->directory,
                         ADVICE(pki_init));
    }
    if (code == ERROR_OK) {
        code = directory_path(pki->directory, "ca.key", path, error);
    }
    if (code == ERROR_OK) {
        code = pem_read_key(path, NULL, &authority.key, error);
    }
    if (code == ERROR_DENIED) { /* the key has a passphrase; DENIED would suggest a wrong role */
        code = error->code = ERROR_INVALID;
    }
    if (code == ERROR_OK && X509_check_private_key(authority.certificate, authority.key) != 1) {
        code = error_set(error, ERROR_INVALID, "%s doesn't belong to ca.pem", path);
    }
    if (code != ERROR_OK) {
        authority_close(&authority);
        return code;
    }
    *ret_authority = authority;
    return ERROR_OK;
}

static enum error_code check_days(unsigned days, struct error *error) {
    if (days == 0 || days > PKI_DAYS_MAX) {
        return error_set(error, ERROR_INVALID, "days must be 1 to %d", PKI_DAYS_MAX);
    }
    return ERROR_OK;
}

static enum error_code check_name(const char *what, const char *name, struct error *error) {
    if (name == NULL || !text_is_name(name, NAME_MAX_BYTES)) {
        return error_set(error, ERROR_INVALID,
                         "%s '%s' must be 1 to %d characters a-z, 0-9, '-', '_', '.', and begin "
                         "and end with a letter or digit",
                         what, name != NULL ? name : "", NAME_MAX_BYTES);
    }
    return ERROR_OK;
}

/* --- the CA --- */

static enum error_code write_new_crl(const struct pki *pki, const struct pki_authority *authority,
                                     const X509_CRL *old, const ASN1_INTEGER *revoked,
                                     int64_t until_s, struct error *error) {
    X509_CRL *crl = pki_make_crl(authority, old, revoked, now_s(pki), until_s);
    if (crl == NULL) {
        return error_set(error, ERROR_INTERNAL, "can't make crl.pem: %s", pki_reason());
    }
    enum error_code code = pki_write_crl(pki->directory, crl, error);
    X509_CRL_free(crl);
    return code;
}

enum error_code pki_init(const struct pki *pki, unsigned days, struct error *error) {
    struct pki_authority authority = {NULL, NULL};
    enum error_code code = check_name("cluster", pki->cluster, error);
    code = code != ERROR_OK ? code : check_days(days, error);
    code =
        code != ERROR_OK ? code : directory_make(pki->directory, 0700, DIRECTORY_OWN_GROUP, error);
    static const char *const files[] = {"ca.pem", "ca.key", "crl.pem"};
    for (size_t i = 0; i < ARRAY_LENGTH(files) && !pki->overwrite && code == ERROR_OK; i++) {
        code = pki_check_absent(pki->directory, files[i], error);
    }
    if (code != ERROR_OK) {
        return code;
    }
    const struct pki_subject subject = {.organization = pki->cluster, .name = "Noctua CA"};
    authority.key = pki_make_key();
    if (authority.key != NULL) {
        authority.certificate =
            pki_make_certificate(&subject, authority.key, NULL, now_s(pki), days);
    }
    if (authority.certificate == NULL) {
        code = error_set(error, ERROR_INTERNAL, "can't make a CA: %s", pki_reason());
    }
    code = code != ERROR_OK ? code : pki_write_key(pki->directory, "ca.key", authority.key, error);
    code = code != ERROR_OK ? code
                            : write_new_crl(pki, &authority, NULL, NULL,
                                            pki_end_s(authority.certificate), error);
    /* Write ca.pem last, so that its presence proves that the other files exist. */
    code = code != ERROR_OK
               ? code
               : pki_write_certificate(pki->directory, "ca.pem", authority.certificate, error);
    authority_close(&authority);
    return code;
}

/* --- certificates --- */

static enum error_code read_cluster(const struct pki *pki, const struct pki_authority *authority,
                                    char ret_cluster[NAME_MAX_BYTES + 1], struct error *error) {
    if (pki->cluster != NULL) {
        enum error_code code = check_name("cluster", pki->cluster, error);
        if (code == ERROR_OK) {
            text_copy(ret_cluster, NAME_MAX_BYTES + 1, pki->cluster);
        }
        return code;
    }
    if (!pki_read_organization(authority->certificate, ret_cluster, NAME_MAX_BYTES + 1) ||
        !text_is_name(ret_cluster, NAME_MAX_BYTES)) {
        return error_set(error, ERROR_INVALID,
                         "the CA in %s doesn't name a cluster: give one by --cluster",
                         pki->directory);
    }
    return ERROR_OK;
}

/* Copies the CA's ca.pem and crl.pem into the new certificate's directory. */
static enum error_code write_trust(const struct pki *pki, const struct pki_authority *authority,
                                   const char *out_directory, struct error *error) {
    char path[PATH_MAX];
    X509_CRL *crl = NULL;
    X509 *there = NULL;
    enum error_code code = directory_path(out_directory, "ca.pem", path, error);
    code = code != ERROR_OK ? code : pem_read_certificate(path, &there, error);
    if (code == ERROR_OK && !pki->overwrite && X509_cmp(there, authority->certificate) != 0) {
        code = error_set(error, ERROR_EXISTS,
                         "%s is another CA's; it is not replaced without --force", path);
    } else if (code == ERROR_OK || code == ERROR_NOT_FOUND) {
        code = pki_write_certificate(out_directory, "ca.pem", authority->certificate, error);
    }
    X509_free(there);
    code = code != ERROR_OK ? code : directory_path(pki->directory, "crl.pem", path, error);
    code = code != ERROR_OK ? code : pki_read_crl(path, &crl, error);
    if (code == ERROR_OK && crl != NULL) {
        code = pki_write_crl(out_directory, crl, error);
    }
    X509_CRL_free(crl);
    return code;
}

static bool format_serial(const ASN1_INTEGER *serial, char to[PKI_SERIAL_SIZE]) {
    BIGNUM *number = ASN1_INTEGER_to_BN(serial, NULL);
    char *text = number != NULL ? BN_bn2hex(number) : NULL;
    bool fits = text != NULL && text_copy(to, PKI_SERIAL_SIZE, text);
    for (char *at = to; fits && *at != '\0'; at++) {
        *at = (char)(*at >= 'A' && *at <= 'F' ? *at - 'A' + 'a' : *at);
    }
    OPENSSL_free(text);
    BN_free(number);
    return fits;
}

static enum error_code write_issued(const struct pki *pki, const struct pki_authority *authority,
                                    const struct issue *issue, X509 *certificate, EVP_PKEY *key,
                                    char serial[PKI_SERIAL_SIZE], struct error *error) {
    char until[CLOCK_TEXT_SIZE];
    char line[PKI_SERIAL_SIZE + CLOCK_TEXT_SIZE + PKI_URI_SIZE + 4];
    if (!format_serial(X509_get0_serialNumber(certificate), serial)) {
        return error_set(error, ERROR_INTERNAL, "can't write a serial number");
    }
    clock_format_utc((uint64_t)pki_end_s(certificate) * 1000, until);
    (void)snprintf(line, sizeof line, "%s %s %s\n", serial, until, issue->uri);
    /* Record the certificate in `issued` before writing it, so that every certificate can be found
     * and revoked. */
    enum error_code code = pki_append_line(pki->directory, "issued", line, error);
    code = code != ERROR_OK ? code : write_trust(pki, authority, issue->out_directory, error);
    code =
        code != ERROR_OK ? code : pki_write_key(issue->out_directory, issue->key_name, key, error);
    return code != ERROR_OK
               ? code
               : pki_write_certificate(issue->out_directory, issue->pem_name, certificate, error);
}

/* The name becomes part of a string that OpenSSL parses, so it may hold only the characters of DNS
 * names. */
static bool is_dns_name(const char *name) {
    size_t length = strlen(name);
    size_t plain =
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.*");
    return length > 0 && length <= DNS_NAME_MAX_BYTES && plain == length && name[0] != '.';
}

static enum error_code add_alternative(char to[ALTERNATIVES_MAX_BYTES], const char *name,
                                       struct error *error) {
    unsigned char address[sizeof(struct in6_addr)];
    if (inet_pton(AF_INET, name, address) == 1 || inet_pton(AF_INET6, name, address) == 1) {
        (void)text_append(to, ALTERNATIVES_MAX_BYTES, ",IP:%s", name);
    } else if (is_dns_name(name)) {
        (void)text_append(to, ALTERNATIVES_MAX_BYTES, ",DNS:%s", name);
    } else {
        return error_set(error, ERROR_INVALID, "'%s' is neither a DNS name nor an address", name);
    }
    return ERROR_OK;
}

/* `alternatives` is the certificate's subjectAltName, in OpenSSL's syntax. */
static enum error_code sign_and_write(const struct pki *pki, const struct pki_authority *authority,
                                      const struct issue *issue, const char *alternatives,
                                      char *ret_serial, struct error *error) {
    char serial[PKI_SERIAL_SIZE];
    enum error_code code = check_days(issue->days, error);
    if (code == ERROR_OK &&
        now_s(pki) + (int64_t)issue->days * 24 * 60 * 60 > pki_end_s(authority->certificate)) {
        code = error_set(error, ERROR_INVALID,
                         "the CA ends sooner than in %u days; a certificate can't outlive it",
                         issue->days);
    }
    code = code != ERROR_OK
               ? code
               : directory_make(issue->out_directory, 0700, DIRECTORY_OWN_GROUP, error);
    if (code == ERROR_OK && !pki->overwrite) {
        code = pki_check_absent(issue->out_directory, issue->pem_name, error);
        code = code != ERROR_OK ? code
                                : pki_check_absent(issue->out_directory, issue->key_name, error);
    }
    if (code != ERROR_OK) {
        return code;
    }
    const struct pki_subject subject = {.organization = issue->cluster,
                                        .name = issue->name,
                                        .alternatives = alternatives,
                                        .usage = issue->usage};
    EVP_PKEY *key = pki_make_key();
    X509 *certificate =
        key == NULL ? NULL
                    : pki_make_certificate(&subject, key, authority, now_s(pki), issue->days);
    if (certificate == NULL) {
        code = error_set(error, ERROR_INTERNAL, "can't make a certificate: %s", pki_reason());
    } else {
        code = write_issued(pki, authority, issue, certificate, key, serial, error);
    }
    if (code == ERROR_OK && ret_serial != NULL) {
        memcpy(ret_serial, serial, sizeof serial);
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
    return code;
}

/* Issues the certificate of a node or a user. Its identity is the URI among its alternative names.
 */
static enum error_code issue_certificate(const struct pki *pki, struct issue *issue,
                                         char *ret_serial, struct error *error) {
    struct pki_authority authority = {NULL, NULL};
    char alternatives[ALTERNATIVES_MAX_BYTES] = "";
    enum error_code code = authority_open(pki, &authority, error);
    code = code != ERROR_OK ? code : read_cluster(pki, &authority, issue->cluster, error);
    if (code == ERROR_OK) {
        (void)TEXT_APPEND(issue->uri, "noctua://%s/%s/%s%s", issue->cluster, issue->kind,
                          issue->name, issue->query);
        (void)TEXT_APPEND(alternatives, "URI:%s", issue->uri);
    }
    for (size_t i = 0; i < issue->host_count && code == ERROR_OK; i++) {
        code = add_alternative(alternatives, issue->hosts[i], error);
    }
    assert(strlen(alternatives) + 1 < sizeof alternatives); /* nothing was cut off */
    code = code != ERROR_OK
               ? code
               : sign_and_write(pki, &authority, issue, alternatives, ret_serial, error);
    authority_close(&authority);
    return code;
}

enum error_code pki_issue_node(const struct pki *pki, const char *id, const char *const *names,
                               size_t name_count, unsigned days, const char *out_directory,
                               char ret_serial[PKI_SERIAL_SIZE], struct error *error) {
    struct issue issue = {.kind = "node",
                          .pem_name = "node.pem",
                          .key_name = "node.key",
                          .usage = "serverAuth,clientAuth",
                          .out_directory = out_directory,
                          .name = id,
                          .hosts = names,
                          .host_count = name_count,
                          .days = days};
    enum error_code code = check_name("node", id, error);
    if (code == ERROR_OK && name_count > PKI_NAMES_MAX) {
        code = error_set(error, ERROR_LIMIT, "more than %d names", PKI_NAMES_MAX);
    }
    code = code != ERROR_OK ? code : issue_certificate(pki, &issue, ret_serial, error);
    if (code == ERROR_OK) {
        pki_let_daemon_read(out_directory, issue.key_name);
    }
    return code;
}

static enum error_code check_owners(const char *role, const char *const *owners, size_t count,
                                    struct error *error) {
    size_t size = 0;
    if (count > 0 && !text_equal(role, "operator")) {
        return error_set(error, ERROR_INVALID,
                         "owners are for the role operator: a viewer changes nothing, an admin may "
                         "act on every service");
    }
    for (size_t i = 0; i < count; i++) {
        if (!text_is_name(owners[i], NAME_MAX_BYTES)) {
            return error_set(error, ERROR_INVALID,
                             "'%.64s' is no owner's name: a-z, 0-9 and inside - _ .", owners[i]);
        }
        size += strlen(owners[i]) + 1;
    }
    return size > OWNERS_MAX_BYTES
               ? error_set(error, ERROR_LIMIT, "the owners are longer than %d bytes together",
                           OWNERS_MAX_BYTES)
               : ERROR_OK;
}

enum error_code pki_issue_user(const struct pki *pki, const char *name, const char *role,
                               const char *const *owners, size_t owner_count, unsigned days,
                               const char *out_directory, char ret_serial[PKI_SERIAL_SIZE],
                               struct error *error) {
    enum error_code code = check_name("user", name, error);
    if (code == ERROR_OK && !text_equal(role, "viewer") && !text_equal(role, "operator") &&
        !text_equal(role, "admin")) {
        static const char *const roles[] = {"viewer", "operator", "admin"};
        char words[GUESS_SIZE];
        code = error_set(error, ERROR_INVALID, "%s",
                         guess_sentence("role", role, roles, ARRAY_LENGTH(roles), words));
    }
    code = code != ERROR_OK ? code : check_owners(role, owners, owner_count, error);
    if (code != ERROR_OK) {
        return code;
    }
    /* clientAuth alone: a person's certificate can't serve as a node's. */
    struct issue issue = {.kind = "user",
                          .pem_name = "user.pem",
                          .key_name = "user.key",
                          .usage = "clientAuth",
                          .out_directory = out_directory,
                          .name = name,
                          .days = days};
    (void)TEXT_APPEND(issue.query, "?role=%s", role);
    for (size_t i = 0; i < owner_count; i++) {
        (void)TEXT_APPEND(issue.query, "&owner=%s", owners[i]);
    }
    return issue_certificate(pki, &issue, ret_serial, error);
}

/* --- revocation --- */

static ASN1_INTEGER *parse_serial(const char *hex) {
    size_t length = strlen(hex);
    BIGNUM *number = NULL;
    ASN1_INTEGER *serial = NULL;
    if (length > 0 && length < PKI_SERIAL_SIZE && strspn(hex, "0123456789abcdefABCDEF") == length &&
        BN_hex2bn(&number, hex) > 0) {
        serial = BN_to_ASN1_INTEGER(number, NULL);
    }
    BN_free(number);
    return serial;
}

/* The result of a search in the file `issued`, which has a line for each certificate: serial
 * number, expiry and URI. */
struct issued {
    bool there;                        /* the file exists; a CA made by another tool has none */
    bool has;                          /* the file lists the serial number */
    char near[PKI_SERIAL_SIZE];        /* a similar serial number, or "" */
    char of_name[4 * PKI_SERIAL_SIZE]; /* serial numbers of a node or user of that name */
};

static bool is_of_name(const char *uri, const char *name) {
    const char *last = strrchr(uri, '/');
    size_t length = last == NULL ? 0 : strcspn(last + 1, "?\n");
    return length > 0 && length == strlen(name) && strncmp(last + 1, name, length) == 0;
}

static void look_at_issued(const char *line, const char *what, struct issued *ret) {
    char serial[PKI_SERIAL_SIZE];
    size_t length = strcspn(line, " ");
    const char *end = strchr(line + length, ' ');
    if (end == NULL || length >= sizeof serial) {
        return;
    }
    memcpy(serial, line, length);
    serial[length] = '\0';
    ret->has = ret->has || text_equal(serial, what);
    if (guess_word(what, &(const char *){serial}, 1) != NULL) {
        (void)TEXT_COPY(ret->near, serial);
    }
    size_t used = strlen(ret->of_name);
    if (is_of_name(end, what) && used + length + 2 < sizeof ret->of_name) {
        (void)TEXT_APPEND(ret->of_name, " %s", serial);
    }
}

static enum error_code read_issued(const struct pki *pki, const char *what, struct issued *ret,
                                   struct error *error) {
    char path[PATH_MAX];
    char *line = NULL;
    size_t size = 0;
    *ret = (struct issued){.there = false};
    enum error_code code = directory_path(pki->directory, "issued", path, error);
    FILE *file = code == ERROR_OK ? fopen(path, "re") : NULL;
    if (code == ERROR_OK && file == NULL && errno != ENOENT) {
        return error_set(error, ERROR_IO, "can't read %s: %s", path, strerror(errno));
    }
    if (file == NULL) {
        return code;
    }
    ret->there = true;
    while (getline(&line, &size, file) > 0) {
        look_at_issued(line, what, ret);
    }
    free(line);
    (void)fclose(file);
    return ERROR_OK;
}

/* Parses a serial number, and checks that this CA has issued it. */
static enum error_code take_serial(const struct pki *pki, const char *what,
                                   ASN1_INTEGER **ret_serial, struct error *error) {
    struct issued issued;
    char text[PKI_SERIAL_SIZE] = "";
    ASN1_INTEGER *serial = parse_serial(what);
    const char *wanted = serial != NULL && format_serial(serial, text) ? text : what;
    enum error_code code = read_issued(pki, wanted, &issued, error);
    if (code == ERROR_OK && serial == NULL) {
        code = error_set(error, ERROR_INVALID, "'%.64s' is neither a file nor a serial number%s%s",
                         what, issued.of_name[0] == '\0' ? "" : "; it has the certificates",
                         issued.of_name);
    } else if (code == ERROR_OK && issued.there && !issued.has && !pki->overwrite) {
        code =
            error_set(error, ERROR_NOT_FOUND,
                      "no certificate %s in %s/issued%s%s%s. A certificate's file can be revoked "
                      "as well; --force revokes the number all the same",
                      wanted, pki->directory, issued.near[0] == '\0' ? "" : ": did you mean ",
                      issued.near, issued.near[0] == '\0' ? "" : "?");
    }
    if (code != ERROR_OK) {
        ASN1_INTEGER_free(serial);
        return code;
    }
    *ret_serial = serial;
    return ERROR_OK;
}

/* `what` is a certificate's file if such a file exists, or else a serial number. */
static enum error_code read_serial(const struct pki *pki, const struct pki_authority *authority,
                                   const char *what, ASN1_INTEGER **ret_serial,
                                   struct error *error) {
    X509 *certificate = NULL;
    struct stat status;
    if (stat(what, &status) == 0 && S_ISDIR(status.st_mode)) {
        return take_serial(pki, what, ret_serial, error); /* `pki issue` names a directory so */
    }
    enum error_code code = pem_read_certificate(what, &certificate, error);
    if (code == ERROR_OK && X509_verify(certificate, authority->key) != 1) {
        code = error_set(error, ERROR_INVALID, "%s was not signed by this CA", what);
        ERR_clear_error();
    } else if (code == ERROR_OK) {
        *ret_serial = ASN1_INTEGER_dup(X509_get0_serialNumber(certificate));
    } else if (code == ERROR_NOT_FOUND) {
        code = take_serial(pki, what, ret_serial, error);
    }
    X509_free(certificate);
    return code;
}

/* Reads crl.pem, and checks that this CA has signed it. *ret_crl is NULL if there is no such
 * file. */
static enum error_code read_own_crl(const struct pki *pki, const struct pki_authority *authority,
                                    X509_CRL **ret_crl, struct error *error) {
    char path[PATH_MAX];
    X509_CRL *crl = NULL;
    enum error_code code = directory_path(pki->directory, "crl.pem", path, error);
    code = code != ERROR_OK ? code : pki_read_crl(path, &crl, error);
    if (code == ERROR_OK && crl != NULL && X509_CRL_verify(crl, authority->key) != 1) {
        code = error_set(error, ERROR_INVALID, "%s was not signed by this CA", path);
        ERR_clear_error();
        X509_CRL_free(crl);
        crl = NULL;
    }
    *ret_crl = crl;
    return code;
}

/* `old` and `revoked` may be NULL. `days` 0: as long as the CA. */
static enum error_code renew_crl(const struct pki *pki, const struct pki_authority *authority,
                                 const X509_CRL *old, const ASN1_INTEGER *revoked, unsigned days,
                                 struct pki_list *ret_list, struct error *error) {
    int64_t ca_end_s = pki_end_s(authority->certificate);
    int64_t end_s = days != 0 ? now_s(pki) + (int64_t)days * 24 * 60 * 60 : ca_end_s;
    if (ca_end_s <= now_s(pki)) {
        return error_set(error, ERROR_INVALID, "the CA in %s has expired: a new list helps nobody",
                         pki->directory);
    }
    enum error_code code = write_new_crl(pki, authority, old, revoked, end_s, error);
    if (code == ERROR_OK && ret_list != NULL) {
        int count = old == NULL ? 0 : sk_X509_REVOKED_num(X509_CRL_get_REVOKED((X509_CRL *)old));
        ret_list->end_s = end_s;
        ret_list->revoked = (count > 0 ? (unsigned)count : 0) + (revoked != NULL ? 1 : 0);
    }
    return code;
}

enum error_code pki_revoke(const struct pki *pki, const char *what, struct pki_list *ret_list,
                           struct error *error) {
    struct pki_authority authority = {NULL, NULL};
    X509_CRL *old = NULL;
    ASN1_INTEGER *serial = NULL;
    enum error_code code = authority_open(pki, &authority, error);
    code = code != ERROR_OK ? code : read_own_crl(pki, &authority, &old, error);
    code = code != ERROR_OK ? code : read_serial(pki, &authority, what, &serial, error);
    if (code == ERROR_OK && old != NULL && pki_crl_has(old, serial)) {
        code = error_set(error, ERROR_EXISTS, "%s is revoked already", what);
    }
    code = code != ERROR_OK ? code : renew_crl(pki, &authority, old, serial, 0, ret_list, error);
    ASN1_INTEGER_free(serial);
    X509_CRL_free(old);
    authority_close(&authority);
    return code;
}

enum error_code pki_crl(const struct pki *pki, unsigned days, struct pki_list *ret_list,
                        struct error *error) {
    struct pki_authority authority = {NULL, NULL};
    X509_CRL *old = NULL;
    if (days > PKI_DAYS_MAX) {
        return error_set(error, ERROR_INVALID, "days must be 0 to %d", PKI_DAYS_MAX);
    }
    enum error_code code = authority_open(pki, &authority, error);
    code = code != ERROR_OK ? code : read_own_crl(pki, &authority, &old, error);
    if (code == ERROR_OK && old == NULL && !pki->overwrite) {
        code =
            error_set(error, ERROR_NOT_FOUND,
                      "%s/crl.pem is missing: copy it from a node, or revoked certificates would "
                      "be accepted again (--force writes an empty list)",
                      pki->directory);
    }
    code = code != ERROR_OK ? code : renew_crl(pki, &authority, old, NULL, days, ret_list, error);
    X509_CRL_free(old);
    authority_close(&authority);
    return code;
}
