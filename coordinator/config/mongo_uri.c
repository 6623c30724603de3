/* Parses a replica set's connection string: first the hosts, then each option, then the rules
 * between options (see config/mongo_uri.h). */
#include "config/mongo_uri.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config/secret.h"
#include "value/table.h"

#define DEFAULT_PORT 27017
#define KEY_SIZE 64
#define HEX_DIGITS DIGITS "abcdefABCDEF"

static const char has_login[] =
    "must not hold a user and a password; name them as credentials: file:NAME";

/* Copies `size` bytes with %41 and the like decoded; false: too long, or not well-formed. */
static bool decode(const char *text, size_t size, char *to, size_t to_size) {
    size_t used = 0;
    for (size_t i = 0; i < size; i++) {
        int c = (unsigned char)text[i];
        if (c == '%') {
            bool is_escape = size - i > 2 && strspn(text + i + 1, HEX_DIGITS) >= 2;
            c = is_escape ? (int)strtol((const char[]){text[i + 1], text[i + 2], '\0'}, NULL, 16)
                          : 0;
            i += 2;
        }
        if (c == 0 || used + 1 >= to_size) {
            return false;
        }
        to[used++] = (char)c;
    }
    to[used] = '\0';
    return text_is_line(to);
}

/* Whether the text is printable ASCII without blanks. This is required of names that are compared
 * with the answers of servers, or are shown to people. */
static bool is_plain(const char *text) {
    while (*text > ' ' && *text < 0x7f) {
        text++;
    }
    return *text == '\0';
}

/* Adds one host of the URI's list, with its port, to the seeds. Returns NULL, or what is wrong. */
static const char *add_seed(struct mongo_uri *uri, const char *text, size_t size) {
    size_t name; /* the length of the host without its port */
    uint64_t port = DEFAULT_PORT;
    if (size > 0 && text[0] == '[') {
        const char *end = memchr(text, ']', size);
        name = end == NULL ? 0 : (size_t)(end - text) + 1;
        if (name < 4 || strspn(text + 1, HEX_DIGITS ":.") != name - 2) {
            return "has a host in brackets that isn't an IPv6 address";
        }
    } else {
        const char *colon = memchr(text, ':', size);
        name = colon == NULL ? size : (size_t)(colon - text);
        if (name == 0 || strspn(text, LETTERS DIGITS "-._") != name) {
            return "needs hosts, as in mongodb://db-1,db-2:27018/?replicaSet=rs0";
        }
    }
    if (name < size) {
        if (text[name] != ':' ||
            !value_parse_digits(text + name + 1, size - name - 1, 1, UINT16_MAX, &port)) {
            return "has a port that isn't a number from 1 to 65535";
        }
        if (uri->by_srv) {
            return "has a port, which mongodb+srv:// takes from DNS";
        }
    }
    if (uri->seed_count == MONGO_SEED_MAX) {
        return "has over 50 hosts";
    }
    char *seed = uri->seeds[uri->seed_count++];
    int length = uri->by_srv
                     ? snprintf(seed, MONGO_HOST_SIZE, "%.*s", (int)name, text)
                     : snprintf(seed, MONGO_HOST_SIZE, "%.*s:%u", (int)name, text, (unsigned)port);
    return length >= MONGO_HOST_SIZE ? "has a host that is too long" : NULL;
}

/* Whether a seed, written as "name:port", is a host of MongoDB Atlas. */
static bool is_of_atlas(const char *seed) {
    static const char domain[] = ".mongodb.net";
    size_t length = strcspn(seed, ":");
    size_t domain_length = strlen(domain);
    return length > domain_length &&
           strncasecmp(seed + length - domain_length, domain, domain_length) == 0;
}

static const char *parse_hosts(struct mongo_uri *uri, const char *text, size_t size) {
    while (true) {
        const char *comma = memchr(text, ',', size);
        size_t one = comma == NULL ? size : (size_t)(comma - text);
        const char *wrong = add_seed(uri, text, one);
        if (wrong != NULL) {
            return wrong;
        }
        uri->is_of_atlas = uri->is_of_atlas || is_of_atlas(uri->seeds[uri->seed_count - 1]);
        if (comma == NULL) {
            return NULL;
        }
        if (uri->by_srv) {
            return "names several hosts; mongodb+srv:// has one";
        }
        text = comma + 1;
        size -= one + 1;
    }
}

/* --- options --- */

/* Records a reason why a new spec must not use this URI. Only the first reason is kept. */
__attribute__((format(printf, 2, 3))) static void object(struct mongo_uri *uri, const char *format,
                                                         ...) {
    va_list arguments;
    if (uri->objection[0] != '\0') {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(uri->objection, sizeof uri->objection, format, arguments);
    va_end(arguments);
}

enum option_kind {
    OPTION_TEXT,
    OPTION_FLAG,
    OPTION_LOGIN,
    OPTION_REFERENCE, /* to a secret */
    OPTION_UNUSED,    /* has no effect, but may contradict other options */
    OPTION_REFUSED,
};

enum option_id {
    REPLICA_SET,
    AUTH_SOURCE,
    AUTH_MECHANISM,
    AUTH_PROPERTIES,
    SRV_SERVICE_NAME,
    SRV_MAX_HOSTS,
    DIRECT_CONNECTION,
    LOAD_BALANCED,
    TLS,
    TLS_INSECURE, /* this option and all below it imply TLS */
    TLS_ANY_CERTIFICATE,
    TLS_ANY_HOST,
    TLS_NO_OCSP,
    TLS_NO_REVOCATION,
    TLS_CA_FILE,
    TLS_KEY_FILE,
    TLS_KEY_PASSWORD,
    OPTION_COUNT
};

#define BIT(id) (UINT32_C(1) << (id))
#define FIELD(member) VALUE_AT(struct mongo_uri, member)

static const struct option {
    const char *name;
    enum option_kind kind;
    size_t offset, size;
} options[OPTION_COUNT] = {
    [REPLICA_SET] = {"replicaSet", OPTION_TEXT, FIELD(set_name)},
    [AUTH_SOURCE] = {"authSource", OPTION_TEXT, FIELD(auth_source)},
    [AUTH_MECHANISM] = {"authMechanism", OPTION_LOGIN, FIELD(login)},
    [AUTH_PROPERTIES] = {"authMechanismProperties", OPTION_REFUSED, 0, 0},
    [SRV_SERVICE_NAME] = {"srvServiceName", OPTION_TEXT, FIELD(srv_service)},
    [SRV_MAX_HOSTS] = {"srvMaxHosts", OPTION_UNUSED, 0, 0},
    [DIRECT_CONNECTION] = {"directConnection", OPTION_UNUSED, 0, 0},
    [LOAD_BALANCED] = {"loadBalanced", OPTION_UNUSED, 0, 0},
    [TLS] = {"tls", OPTION_FLAG, FIELD(tls)},
    [TLS_INSECURE] = {"tlsInsecure", OPTION_FLAG, FIELD(tls_insecure)},
    [TLS_ANY_CERTIFICATE] = {"tlsAllowInvalidCertificates", OPTION_FLAG,
                             FIELD(tls_any_certificate)},
    [TLS_ANY_HOST] = {"tlsAllowInvalidHostnames", OPTION_FLAG, FIELD(tls_any_host)},
    [TLS_NO_OCSP] = {"tlsDisableOCSPEndpointCheck", OPTION_UNUSED, 0, 0},
    [TLS_NO_REVOCATION] = {"tlsDisableCertificateRevocationCheck", OPTION_UNUSED, 0, 0},
    [TLS_CA_FILE] = {"tlsCAFile", OPTION_TEXT, FIELD(ca_file)},
    [TLS_KEY_FILE] = {"tlsCertificateKeyFile", OPTION_TEXT, FIELD(cert_file)},
    [TLS_KEY_PASSWORD] = {"tlsCertificateKeyFilePassword", OPTION_REFERENCE, FIELD(key_password)},
};

/* Names of options don't distinguish case; `ssl` is another name of `tls`. */
static enum option_id find_option(const char *name) {
    uint32_t id = 0;
    if (strcasecmp(name, "ssl") == 0) {
        return TLS;
    }
    while (id < OPTION_COUNT && strcasecmp(options[id].name, name) != 0) {
        id++;
    }
    return (enum option_id)id;
}

/* MongoDB's specification doesn't have the word DEFAULT, but Compass and the Node driver use it. */
static const char *read_login(const char *value, enum mongo_login *ret) {
    static const char *const words[] = {
        [MONGO_LOGIN_SCRAM] = "DEFAULT",
        [MONGO_LOGIN_SCRAM_SHA_1] = "SCRAM-SHA-1",
        [MONGO_LOGIN_SCRAM_SHA_256] = "SCRAM-SHA-256",
        [MONGO_LOGIN_X509] = "MONGODB-X509",
    };
    for (uint32_t i = 0; i < ARRAY_LENGTH(words); i++) {
        if (text_equal(value, words[i])) {
            *ret = (enum mongo_login)i;
            return NULL;
        }
    }
    return "has an authMechanism other than SCRAM-SHA-1, SCRAM-SHA-256 and MONGODB-X509";
}

/* Stores an option's value in its field. Returns NULL, or what is wrong with the value. */
static const char *take_value(struct mongo_uri *uri, const struct option *option,
                              const char *value) {
    char *field = (char *)uri + option->offset;
    if (option->kind == OPTION_LOGIN) {
        return read_login(value, &uri->login);
    }
    if (option->kind == OPTION_FLAG) {
        *(bool *)field = text_equal(value, "true");
        return text_equal(value, "true") || text_equal(value, "false")
                   ? NULL
                   : "has a tls option that is neither true nor false";
    }
    if (option->kind == OPTION_REFERENCE &&
        (secret_reference_parse(value, NULL, NULL) != ERROR_OK ||
         !text_copy(field, option->size, value))) {
        return "must not hold a password; name it: tlsCertificateKeyFilePassword=file:NAME, a "
               "file in the secrets directory";
    }
    if (option->kind == OPTION_TEXT && !text_copy(field, option->size, value)) {
        (void)snprintf(uri->objection, sizeof uri->objection, "has a %s that is too long",
                       option->name);
        return uri->objection;
    }
    if (option->kind == OPTION_TEXT && value[0] == '\0') {
        object(uri, "has an empty %s", option->name);
    } else if (option->kind == OPTION_REFUSED) {
        object(uri, "has %s, which no supported login has", option->name);
    }
    return NULL;
}

static void ignore(struct mongo_uri *uri, const char *name) {
    size_t used = strlen(uri->ignored);
    if (strstr(uri->ignored, name) == NULL && used + strlen(name) + 2 < sizeof uri->ignored) {
        (void)TEXT_APPEND(uri->ignored, "%s%s", used == 0 ? "" : ", ", name);
    }
}

/* Most unknown options only tune an application's driver, and are ignored. Those about passwords,
 * proxies or TLS are refused. */
static void take_unknown(struct mongo_uri *uri, const char *name) {
    if (strcasestr(name, "pass") != NULL || strncasecmp(name, "proxyUser", 9) == 0) {
        object(uri, "must not hold a password: it can only name one, as "
                    "tlsCertificateKeyFilePassword=file:NAME");
    } else if (strncasecmp(name, "proxy", 5) == 0) {
        object(uri, "has %.40s: nodes reach members themselves, through no proxy", name);
    } else if (strncasecmp(name, "tls", 3) == 0 || strncasecmp(name, "ssl", 3) == 0) {
        object(uri,
               "has %.40s, which isn't known here: there are tls, tlsCAFile and "
               "tlsCertificateKeyFile",
               name);
    } else {
        ignore(uri, name);
    }
}

static const char *take_option(struct mongo_uri *uri, const char *name, const char *value,
                               uint32_t *seen) {
    enum option_id id = find_option(name);
    if (id == OPTION_COUNT) {
        take_unknown(uri, name);
        return NULL;
    }
    const struct option *option = &options[id];
    char before[URL_SIZE];
    memcpy(before, (char *)uri + option->offset, option->size);
    const char *wrong = take_value(uri, option, value);
    if ((*seen & BIT(id)) != 0 && memcmp(before, (char *)uri + option->offset, option->size) != 0) {
        object(uri, "sets %s to two values: keep one", option->name);
    }
    *seen |= BIT(id);
    if (option->kind != OPTION_UNUSED) {
        return wrong;
    }
    bool is_off = text_equal(value, "false") || text_equal(value, "0");
    if (id == LOAD_BALANCED && !is_off) {
        object(uri, "has %s, but Noctua must reach the replica set's members themselves",
               option->name);
    } else if (id == DIRECT_CONNECTION && !is_off && (uri->by_srv || uri->seed_count > 1)) {
        object(uri, "has %s=true and more than one host", option->name);
    } else if (id == SRV_MAX_HOSTS && !is_off) {
        object(uri, "has %s, which a replica set can't have", option->name);
    }
    ignore(uri, option->name);
    return NULL;
}

static const char *parse_options(struct mongo_uri *uri, const char *text, uint32_t *seen) {
    const char *at_sign = strchr(text, '@');
    if (at_sign != NULL && strchr(at_sign, '?') != NULL) {
        object(uri, "%s", has_login); /* the first ? was a part of the password */
    } else if (strpbrk(text, ";?") != NULL) {
        object(uri, "has a ; or a second ?: options are separated by &");
    }
    while (text[0] != '\0') {
        size_t size = strcspn(text, "&");
        const char *equals = memchr(text, '=', size);
        size_t name_size = equals == NULL ? size : (size_t)(equals - text);
        char name[KEY_SIZE];
        char value[URL_SIZE];
        if (equals == NULL) {
            return "has an option that isn't name=value";
        }
        if (!decode(text, name_size, name, sizeof name) || !is_plain(name) ||
            !decode(equals + 1, size - name_size - 1, value, sizeof value)) {
            return "has an option that can't be decoded: check its % escapes and its length";
        }
        const char *wrong = take_option(uri, name, value, seen);
        if (wrong != NULL) {
            return wrong;
        }
        text += size;
        text += text[0] == '&';
    }
    return NULL;
}

/* --- what they mean together --- */

static bool has_several(uint32_t bits) {
    return (bits & (bits - 1)) != 0;
}

/* Any TLS option turns TLS on, as it does in MongoDB's drivers. */
static void settle_tls(struct mongo_uri *uri, uint32_t seen) {
    uint32_t any = seen >> TLS_INSECURE;
    uint32_t relaxing = seen & (BIT(TLS_INSECURE) | BIT(TLS_ANY_CERTIFICATE) | BIT(TLS_NO_OCSP) |
                                BIT(TLS_NO_REVOCATION));
    if ((seen & BIT(TLS)) == 0) {
        uri->tls = uri->tls || any != 0;
    } else if (!uri->tls && any != 0) {
        object(uri, "has tls=false, and other options of TLS");
    }
    if (has_several(relaxing) || has_several(seen & (BIT(TLS_INSECURE) | BIT(TLS_ANY_HOST)))) {
        object(uri, "has several of tlsInsecure, tlsAllowInvalidCertificates, "
                    "tlsAllowInvalidHostnames and tlsDisable...: keep one");
    }
    uri->tls_any_certificate = uri->tls_any_certificate || uri->tls_insecure;
    uri->tls_any_host = uri->tls_any_host || uri->tls_insecure;
}

/* MongoDB, "Naming Restrictions". */
static bool is_database(const char *name) {
    return strcspn(name, "/\\ \"$.") == strlen(name);
}

static void judge_login(struct mongo_uri *uri) {
    bool is_external = text_equal(uri->auth_source, "$external");
    if (uri->login == MONGO_LOGIN_X509 && uri->auth_source[0] != '\0' && !is_external) {
        object(uri, "has an authSource other than $external, where MONGODB-X509 logs in");
    } else if (uri->login != MONGO_LOGIN_X509 && is_external) {
        object(uri, "has authSource=$external, where only authMechanism=MONGODB-X509 logs in");
    } else if (!is_external && !is_database(uri->auth_source)) {
        object(uri, "has an authSource that isn't a database name");
    }
}

static void judge_service(struct mongo_uri *uri, uint32_t seen) {
    if ((seen & BIT(SRV_SERVICE_NAME)) != 0 && !uri->by_srv) {
        object(uri, "has srvServiceName, which is for mongodb+srv://");
    }
    if (strspn(uri->srv_service, LETTERS DIGITS "-") != strlen(uri->srv_service)) {
        object(uri, "has a srvServiceName that isn't a service name");
    }
}

/* $external is a database; any other $name would have been meant as a variable. */
static bool names_variable(const char *text) {
    const char *at = strchr(text, '$');
    while (at != NULL && text_starts_with(at, "$external")) {
        at = strchr(at + 1, '$');
    }
    return at != NULL;
}

/* Parses the database name between the hosts and the options. */
static void parse_path(struct mongo_uri *uri, const char *text, size_t size) {
    if (memchr(text, '@', size) != NULL) {
        object(uri, "%s", has_login);
    } else if (!decode(text, size, uri->database, sizeof uri->database) ||
               !is_database(uri->database)) {
        uri->database[0] = '\0';
        object(uri, "has something after its hosts that isn't a database name");
    }
}

const char *mongo_uri_parse(const char *text, struct mongo_uri *ret) {
    uint32_t seen = 0;
    memset(ret, 0, sizeof *ret);
    if (text_starts_with(text, "mongodb://")) {
        text += strlen("mongodb://");
    } else if (text_starts_with(text, "mongodb+srv://")) {
        text += strlen("mongodb+srv://");
        ret->by_srv = true;
        ret->tls = true; /* the default there */
    } else {
        return "must begin with mongodb:// or mongodb+srv://";
    }
    size_t size = strcspn(text, "/?");
    const char *wrong = parse_hosts(ret, text, size);
    if (wrong != NULL) {
        /* A / or ? in a password ends the list of hosts too early. Then report the password, not
         * the hosts. */
        return strchr(text, '@') != NULL ? has_login : wrong;
    }
    if (names_variable(text)) {
        object(ret, "has a $name: variables don't work here");
    }
    text += size;
    if (text[0] == '/') {
        size = strcspn(text, "?");
        parse_path(ret, text + 1, size - 1);
        text += size;
    }
    wrong = text[0] == '?' ? parse_options(ret, text + 1, &seen) : NULL;
    if (wrong != NULL) {
        return wrong;
    }
    settle_tls(ret, seen);
    judge_login(ret);
    judge_service(ret, seen);
    if (ret->set_name[0] == '\0' && !ret->by_srv) {
        return ret->objection[0] != '\0' ? ret->objection
                                         : "must name the set, as in ?replicaSet=rs0";
    }
    if (!is_plain(ret->set_name)) {
        return "has a replicaSet with blanks, or with characters outside ASCII";
    }
    if (ret->login == MONGO_LOGIN_X509 && (!ret->tls || ret->cert_file[0] == '\0')) {
        return "needs tls=true and tlsCertificateKeyFile=NAME for MONGODB-X509";
    }
    return NULL;
}

bool mongo_uris_name_one_set(const char *a, const char *b) {
    struct mongo_uri first, second;
    if (mongo_uri_parse(a, &first) != NULL || mongo_uri_parse(b, &second) != NULL) {
        return false;
    }
    for (uint32_t i = 0; i < first.seed_count; i++) {
        for (uint32_t j = 0; j < second.seed_count; j++) {
            if (strcasecmp(first.seeds[i], second.seeds[j]) == 0) {
                return text_equal(first.srv_service, second.srv_service);
            }
        }
    }
    return false;
}
