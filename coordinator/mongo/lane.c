/* Asks one member through libmongoc: builds the connection's options from the spec's URI, sends the
 * command, and turns libmongoc's errors into results (see lane.h). */
#include "lane.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "config/mongo_uri.h"
#include "config/secret.h"
#include "library.h"
#include "mongo/reply.h"
#include "net/pem.h"

#define PATH_SIZE (MONGO_SECRETS_SIZE + URL_SIZE + 2)
#define SECRET_SIZE 1024
#define CODE_UNAUTHORIZED 13
#define CODE_AUTHENTICATION_FAILED 18
#define CODE_SHUTDOWN_IN_PROGRESS 91

void mongo_lane_disconnect(struct mongo_lane *lane) {
    mongoc_client_destroy(lane->client);
    lane->client = NULL;
}

static void fail(struct mongo_outcome *ret, enum mongo_result result, const char *detail) {
    ret->result = result;
    size_t used = 0;
    for (; detail[used] != '\0' && used + 1 < sizeof ret->detail; used++) {
        unsigned char c = (unsigned char)detail[used];
        ret->detail[used] = '?';
        if (c >= ' ' && c < 0x7f) {
            ret->detail[used] = (char)c;
        }
    }
    ret->detail[used] = '\0';
}

/* --- from the spec's URI to libmongoc's --- */

static int32_t limit_ms(uint32_t ms) {
    return ms > INT32_MAX ? INT32_MAX : (int32_t)ms;
}

static bool set_times(mongoc_uri_t *uri, uint32_t connect_ms, uint32_t answer_ms) {
    int32_t ms = limit_ms(connect_ms);
    return mongoc_uri_set_option_as_int32(uri, MONGOC_URI_CONNECTTIMEOUTMS, ms) &&
           mongoc_uri_set_option_as_int32(uri, MONGOC_URI_SERVERSELECTIONTIMEOUTMS, ms) &&
           mongoc_uri_set_option_as_int32(uri, MONGOC_URI_SOCKETTIMEOUTMS, limit_ms(answer_ms));
}

static bool set_tls(mongoc_uri_t *uri, const struct mongo_uri *from) {
    if (!from->tls) {
        return true;
    }
    /* Don't let libmongoc ask OCSP responders, because they could hang too. Stapled responses are
     * enough. */
    return mongoc_uri_set_option_as_bool(uri, MONGOC_URI_TLS, true) &&
           (!from->tls_any_certificate ||
            mongoc_uri_set_option_as_bool(uri, MONGOC_URI_TLSALLOWINVALIDCERTIFICATES, true)) &&
           (!from->tls_any_host ||
            mongoc_uri_set_option_as_bool(uri, MONGOC_URI_TLSALLOWINVALIDHOSTNAMES, true)) &&
           (from->tls_any_certificate ||
            mongoc_uri_set_option_as_bool(uri, MONGOC_URI_TLSDISABLEOCSPENDPOINTCHECK, true));
}

/* A file that a URI names lies in the secrets directory unless it is absolute. */
static bool set_file(mongoc_uri_t *uri, const struct mongo_target *target, const char *option,
                     const char *name, char path[PATH_SIZE]) {
    int length = name[0] == '/' ? snprintf(path, PATH_SIZE, "%s", name)
                                : snprintf(path, PATH_SIZE, "%s/%s", target->secrets, name);
    return length > 0 && length < PATH_SIZE && mongoc_uri_set_option_as_utf8(uri, option, path);
}

/* Sets the CA file, and checks it here. If the file is unusable, libmongoc would only say that the
 * connection is broken. */
static bool set_authorities(mongoc_uri_t *uri, const struct mongo_uri *from,
                            const struct mongo_target *target, struct error *error) {
    char path[PATH_SIZE];
    X509 *certificate = NULL;
    if (from->ca_file[0] == '\0') {
        return true;
    }
    if (!set_file(uri, target, MONGOC_URI_TLSCAFILE, from->ca_file, path)) {
        error_fill(error, ERROR_LIMIT, "the path of tlsCAFile is too long");
        return false;
    }
    bool good = pem_read_certificate(path, &certificate, error) == ERROR_OK;
    X509_free(certificate);
    return good;
}

static bool read_key(const char *path, const char *password, struct error *error) {
    X509 *certificate = NULL;
    EVP_PKEY *key = NULL;
    bool good = pem_read_certificate(path, &certificate, error) == ERROR_OK &&
                pem_read_key(path, password, &key, error) == ERROR_OK;
    if (good && !pem_belongs(certificate, key)) {
        error_fill(error, ERROR_INVALID, "%s: its key doesn't belong to its certificate", path);
        good = false;
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
    return good;
}

static enum mongo_login_fault set_certificate(mongoc_uri_t *uri, const struct mongo_uri *from,
                                              const struct mongo_target *target,
                                              struct error *error) {
    char path[PATH_SIZE];
    char password[SECRET_SIZE];
    bool has_password = from->key_password[0] != '\0';
    if (from->cert_file[0] == '\0') {
        return LOGIN_FAULT_NONE;
    }
    if (!set_file(uri, target, MONGOC_URI_TLSCERTIFICATEKEYFILE, from->cert_file, path)) {
        error_fill(error, ERROR_LIMIT, "the path of tlsCertificateKeyFile is too long");
        return LOGIN_FAULT_KEY_FILE;
    }
    if (has_password && secret_read(from->key_password, target->secrets, password, SECRET_SIZE,
                                    error) != ERROR_OK) {
        error_add_prefix(error, "tlsCertificateKeyFilePassword");
        return LOGIN_FAULT_PASSPHRASE_SECRET;
    }
    bool good = read_key(path, has_password ? password : NULL, error) &&
                (!has_password || mongoc_uri_set_option_as_utf8(
                                      uri, MONGOC_URI_TLSCERTIFICATEKEYFILEPASSWORD, password));
    explicit_bzero(password, sizeof password);
    return good                          ? LOGIN_FAULT_NONE
           : error->code != ERROR_DENIED ? LOGIN_FAULT_KEY_FILE
           : has_password                ? LOGIN_FAULT_WRONG_PASSPHRASE
                                         : LOGIN_FAULT_NO_PASSPHRASE;
}

static bool set_files(mongoc_uri_t *uri, const struct mongo_uri *from,
                      const struct mongo_target *target, struct mongo_outcome *ret) {
    struct error error = {0};
    ret->login_fault = !from->tls ? LOGIN_FAULT_NONE
                       : set_authorities(uri, from, target, &error)
                           ? set_certificate(uri, from, target, &error)
                           : LOGIN_FAULT_CA_FILE;
    if (ret->login_fault == LOGIN_FAULT_NONE) {
        return true;
    }
    fail(ret, error.code == ERROR_DENIED ? MONGO_RESULT_KEY_ENCRYPTED : MONGO_RESULT_CREDENTIALS,
         error.message);
    return false;
}

/* The secret is user:password; a password may have colons. */
static bool set_credentials(mongoc_uri_t *uri, const struct mongo_target *target,
                            enum mongo_login_fault *ret_fault, struct error *error) {
    char secret[SECRET_SIZE];
    if (target->credentials[0] == '\0') {
        return true;
    }
    if (secret_read(target->credentials, target->secrets, secret, sizeof secret, error) !=
        ERROR_OK) {
        *ret_fault = LOGIN_FAULT_SECRET;
        return false;
    }
    char *colon = strchr(secret, ':');
    bool good = colon != NULL && colon != secret;
    if (good) {
        *colon = '\0';
        good = mongoc_uri_set_username(uri, secret) && mongoc_uri_set_password(uri, colon + 1);
    }
    if (!good) {
        *ret_fault = LOGIN_FAULT_SECRET_FORM;
        error_fill(error, ERROR_INVALID, "%s isn't user:password", target->credentials);
    }
    explicit_bzero(secret, sizeof secret);
    return good;
}

static bool set_login(mongoc_uri_t *uri, const struct mongo_uri *from,
                      const struct mongo_target *target, enum mongo_login_fault *ret_fault,
                      struct error *error) {
    static const char *const mechanisms[] = {NULL, "SCRAM-SHA-1", "SCRAM-SHA-256", "MONGODB-X509"};
    const char *mechanism = mechanisms[from->login];
    const char *source = from->auth_source[0] != '\0'     ? from->auth_source
                         : target->auth_source[0] != '\0' ? target->auth_source
                                                          : from->database;
    if (target->credentials[0] == '\0' && from->login != MONGO_LOGIN_X509) {
        return true;
    }
    if (mechanism != NULL && !mongoc_uri_set_auth_mechanism(uri, mechanism)) {
        return false;
    }
    source = from->login == MONGO_LOGIN_X509 ? "$external" : source[0] != '\0' ? source : "admin";
    return mongoc_uri_set_auth_source(uri, source) &&
           set_credentials(uri, target, ret_fault, error);
}

/* Returns the URI for libmongoc, or NULL with the failure in `ret`. */
static mongoc_uri_t *make_uri(const struct mongo_lane *lane, uint32_t answer_ms,
                              struct mongo_outcome *ret) {
    const struct mongo_target *target = &lane->target;
    struct mongo_uri from;
    char text[MONGO_HOST_SIZE + 32];
    if (mongo_uri_parse(target->uri, &from) != NULL) {
        fail(ret, MONGO_RESULT_INTERNAL, "the uri can't be read");
        return NULL;
    }
    (void)snprintf(text, sizeof text, "mongodb://%s/", target->host);
    mongoc_uri_t *uri = mongoc_uri_new(text);
    if (uri == NULL) {
        fail(ret, MONGO_RESULT_DNS, "the member's host is no address");
        return NULL;
    }
    /* The option replicaSet is left out, so that a member that was removed, or not yet added, can
     * still answer and say so. */
    bool good = mongoc_uri_set_option_as_bool(uri, MONGOC_URI_DIRECTCONNECTION, true) &&
                mongoc_uri_set_option_as_bool(uri, MONGOC_URI_RETRYREADS, false) &&
                mongoc_uri_set_option_as_bool(uri, MONGOC_URI_RETRYWRITES, false) &&
                mongoc_uri_set_appname(uri, "noctua") &&
                set_times(uri, target->timeout_ms, answer_ms);
    if (!good || !set_tls(uri, &from)) {
        fail(ret, MONGO_RESULT_INTERNAL, "the connection's options can't be set");
    } else if (set_files(uri, &from, target, ret)) {
        struct error error = ERROR_OF(ERROR_INVALID, "the login can't be set");
        if (lane->is_anonymous || set_login(uri, &from, target, &ret->login_fault, &error)) {
            return uri;
        }
        fail(ret, MONGO_RESULT_CREDENTIALS, error.message);
    }
    mongoc_uri_destroy(uri);
    return NULL;
}

static bool connect_lane(struct mongo_lane *lane, uint32_t answer_ms, struct mongo_outcome *ret) {
    bson_error_t error;
    mongo_lane_disconnect(lane);
    mongoc_uri_t *uri = make_uri(lane, answer_ms, ret);
    if (uri == NULL) {
        return false;
    }
    lane->client = mongoc_client_new_from_uri_with_error(uri, &error);
    mongoc_uri_destroy(uri);
    if (lane->client == NULL) {
        fail(ret, MONGO_RESULT_TLS, error.message);
        return false;
    }
    (void)mongoc_client_set_error_api(lane->client, MONGOC_ERROR_API_VERSION_2);
    return true;
}

/* --- from libmongoc's errors to ours --- */

/* libmongoc reports most failures to connect with one code, "no suitable server". Only the message
 * tells them apart (mongoc-topology-scanner.c). An unknown message counts as a reset. */
static enum mongo_result result_of_text(const char *message) {
    static const struct {
        const char *text;
        enum mongo_result result;
    } marks[] = {
        {"quiesce mode", MONGO_RESULT_SHUTTING_DOWN},
        {"at shutdown", MONGO_RESULT_SHUTTING_DOWN},
        {"connection refused", MONGO_RESULT_REFUSED},
        {"connection timeout", MONGO_RESULT_TIMEOUT_CONNECT},
        {"Failed to resolve", MONGO_RESULT_DNS},
        {"TLS handshake failed", MONGO_RESULT_TLS},
        {"certificate", MONGO_RESULT_TLS},
        {"socket timeout", MONGO_RESULT_TIMEOUT},
        {"timed out", MONGO_RESULT_TIMEOUT},
        {"error or timeout", MONGO_RESULT_TIMEOUT},
        {"wire version", MONGO_RESULT_PROTOCOL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(marks); i++) {
        if (strstr(message, marks[i].text) != NULL) {
            return marks[i].result;
        }
    }
    return MONGO_RESULT_RESET;
}

/* libmongoc reports whatever fails between connecting and the end of the login as a refused login:
 * also a server that shuts down, and a connection that breaks. */
static enum mongo_result result_of_login(const char *message) {
    bool is_broken = strstr(message, "socket error") != NULL ||
                     strstr(message, "Failed to send") != NULL ||
                     strstr(message, "Failed to read") != NULL;
    enum mongo_result result = result_of_text(message);
    return is_broken || result == MONGO_RESULT_SHUTTING_DOWN ? result : MONGO_RESULT_AUTH;
}

static enum mongo_result result_of(const bson_error_t *error) {
    switch (error->domain) {
    case MONGOC_ERROR_SERVER:
        return error->code == CODE_UNAUTHORIZED || error->code == CODE_AUTHENTICATION_FAILED
                   ? MONGO_RESULT_AUTH
                   : MONGO_RESULT_SERVER;
    case MONGOC_ERROR_CLIENT:
        return error->code == MONGOC_ERROR_CLIENT_AUTHENTICATE ? result_of_login(error->message)
                                                               : result_of_text(error->message);
    case MONGOC_ERROR_SASL:
    case MONGOC_ERROR_SCRAM:
        return MONGO_RESULT_AUTH;
    case MONGOC_ERROR_PROTOCOL:
    case MONGOC_ERROR_BSON:
        return MONGO_RESULT_PROTOCOL;
    default:
        return result_of_text(error->message);
    }
}

/* --- a question --- */

/* libmongoc's message about a failed login may quote the user, so a fixed text replaces that
 * message. An error that the server has sent as a reply is passed on. */
static const char *detail_of(enum mongo_result result, const bson_error_t *error) {
    return result == MONGO_RESULT_AUTH && error->domain != MONGOC_ERROR_SERVER
               ? "the server refused the login"
               : error->message;
}

/* Tells why the server has refused this node. */
static enum mongo_login_fault fault_of_refusal(const struct mongo_lane *lane, int32_t server_code) {
    if (server_code != CODE_UNAUTHORIZED) {
        return LOGIN_FAULT_REFUSED;
    }
    const mongoc_uri_t *uri = mongoc_client_get_uri(lane->client);
    bool has_login =
        mongoc_uri_get_username(uri) != NULL || mongoc_uri_get_auth_mechanism(uri) != NULL;
    return has_login ? LOGIN_FAULT_NO_RIGHT : LOGIN_FAULT_ANONYMOUS;
}

static void ask_once(struct mongo_lane *lane, const char *database, const bson_t *command,
                     struct mongo_outcome *ret) {
    bson_error_t error = {0};
    bson_t reply;
    bool good = mongoc_client_command_simple(lane->client, database, command, NULL, &reply, &error);
    enum mongo_result result = good ? MONGO_RESULT_OK : result_of(&error);
    if (good || (result == MONGO_RESULT_SERVER && !bson_empty(&reply))) {
        ret->document = bson_copy(&reply);
    }
    bson_destroy(&reply);
    ret->result = result;
    if (!good) {
        fail(ret, result, detail_of(result, &error));
        ret->server_code = error.domain == MONGOC_ERROR_SERVER ? (int32_t)error.code : 0;
        if (result == MONGO_RESULT_AUTH) {
            ret->login_fault = fault_of_refusal(lane, ret->server_code);
        }
        if (result != MONGO_RESULT_SERVER ||
            mongo_code_is_state_change((uint64_t)ret->server_code)) {
            /* libmongoc would wait some seconds before it tries this member again, and would rely
             * on its outdated view of the member. So the next question gets a new connection. */
            mongo_lane_disconnect(lane);
        }
    }
}

static void run_on_lane(struct mongo_lane *lane, const char *database, const bson_t *command,
                        enum mongo_manner manner, uint32_t timeout_ms, struct mongo_outcome *ret) {
    uint32_t answer_ms = manner == MONGO_ONCE ? timeout_ms : lane->target.timeout_ms;
    uint64_t begin_ns = uv_hrtime();
    bool kept = lane->client != NULL && manner == MONGO_REPEATABLE;
    if (!kept && !connect_lane(lane, answer_ms, ret)) {
        return;
    }
    ask_once(lane, database, command, ret);
    /* A server closes its connections when it steps down. So a kept connection that fails at once
     * says nothing about the server's present state, and the question is repeated on a new
     * connection. */
    bool at_once = (uv_hrtime() - begin_ns) / 1000000 < lane->target.timeout_ms / 2;
    if (kept && ret->result == MONGO_RESULT_RESET && at_once) {
        ret->detail[0] = '\0';
        if (connect_lane(lane, answer_ms, ret)) {
            ask_once(lane, database, command, ret);
        }
    }
    if (manner == MONGO_ONCE) {
        mongo_lane_disconnect(lane);
    }
}

static void set_anonymous(struct mongo_lane *lane, bool is_anonymous) {
    if (lane->is_anonymous != is_anonymous) {
        lane->is_anonymous = is_anonymous;
        mongo_lane_disconnect(lane);
    }
}

static void clear_outcome(struct mongo_outcome *outcome) {
    bson_destroy(outcome->document);
    memset(outcome, 0, sizeof *outcome);
}

static bool holds_users(const bson_t *reply) {
    struct mongo_hello hello;
    mongo_read_hello(reply, &hello);
    return hello.set_name[0] != '\0' && (hello.writable || hello.secondary);
}

/* Asks hello without a login. The lane stays without a login for as long as the server holds no
 * users, because an arbiter would otherwise log a refused login every second. Returns false, and
 * leaves `ret` untouched, if the server does hold users or doesn't tell. */
static bool ask_without_login(struct mongo_lane *lane, const char *database, const bson_t *command,
                              struct mongo_outcome *ret) {
    struct mongo_outcome outcome = {0};
    bool was_anonymous = lane->is_anonymous;
    set_anonymous(lane, true);
    run_on_lane(lane, database, command, MONGO_REPEATABLE, 0, &outcome);
    bool answered = outcome.result == MONGO_RESULT_OK;
    /* A server error means that the server is too old for hello. The caller then sends isMaster. */
    bool is_too_old = outcome.result == MONGO_RESULT_SERVER;
    if (answered ? holds_users(outcome.document) : !was_anonymous && !is_too_old) {
        clear_outcome(&outcome);
        set_anonymous(lane, false);
        return false;
    }
    clear_outcome(ret);
    *ret = outcome;
    ret->is_anonymous = answered;
    return true;
}

static bool refuses(const struct addrinfo *address, uint32_t timeout_ms) {
    const struct timeval limit = {.tv_sec = timeout_ms / 1000,
                                  .tv_usec = (suseconds_t)(timeout_ms % 1000) * 1000};
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno == EAFNOSUPPORT;
    }
    bool is_refused = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
                      connect(fd, address->ai_addr, address->ai_addrlen) != 0 &&
                      (errno == ECONNREFUSED || errno == EHOSTUNREACH || errno == ENETUNREACH);
    (void)close(fd);
    return is_refused;
}

/* Returns whether every address of the host refuses a TCP connection, or can't be reached. Sends no
 * data. Blocks while the name is resolved, and for at most `timeout_ms` at each address. */
static bool port_is_closed(const char *host, uint16_t port, uint32_t timeout_ms) {
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *addresses = NULL;
    char service[8];
    (void)snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(host, service, &hints, &addresses) != 0) {
        return false;
    }
    const struct addrinfo *address = addresses;
    while (address != NULL && refuses(address, timeout_ms)) {
        address = address->ai_next;
    }
    freeaddrinfo(addresses);
    return address == NULL;
}

/* Under TLS, libmongoc reports a refused connection as a closed one. A server that rejects this
 * node's certificate gives the same message, so only another connection tells the two apart. Use
 * this function only for hello: for any other command, REFUSED would claim that the command was
 * never sent. */
static void find_refusal(const struct mongo_lane *lane, struct mongo_outcome *ret) {
    struct mongo_outcome unused = {0};
    mongoc_uri_t *uri = make_uri(lane, lane->target.timeout_ms, &unused);
    const mongoc_host_list_t *member = uri == NULL ? NULL : mongoc_uri_get_hosts(uri);
    if (member != NULL && mongoc_uri_get_tls(uri) &&
        port_is_closed(member->host, member->port, lane->target.timeout_ms)) {
        fail(ret, MONGO_RESULT_REFUSED, "connection refused");
    }
    mongoc_uri_destroy(uri);
}

static void ask_hello(struct mongo_lane *lane, const char *database, const bson_t *command,
                      struct mongo_outcome *ret) {
    bool was_anonymous = lane->is_anonymous;
    if (!was_anonymous || !ask_without_login(lane, database, command, ret)) {
        run_on_lane(lane, database, command, MONGO_REPEATABLE, 0, ret);
    }
    if (!was_anonymous && ret->result == MONGO_RESULT_AUTH) {
        (void)ask_without_login(lane, database, command, ret);
    }
    if (ret->result == MONGO_RESULT_SERVER && ret->server_code == CODE_SHUTDOWN_IN_PROGRESS) {
        ret->result = MONGO_RESULT_SHUTTING_DOWN;
    }
    if (ret->result == MONGO_RESULT_RESET) {
        find_refusal(lane, ret);
    }
}

void mongo_lane_ask(struct mongo_lane *lane, const char *database, const bson_t *command,
                    enum mongo_manner manner, uint32_t timeout_ms, struct mongo_outcome *ret) {
    mongo_library_start();
    if (manner == MONGO_REPEATABLE &&
        (bson_has_field(command, "hello") || bson_has_field(command, "isMaster"))) {
        ask_hello(lane, database, command, ret);
        return;
    }
    set_anonymous(lane, false);
    run_on_lane(lane, database, command, manner, timeout_ms, ret);
}

/* --- looking up the seeds --- */

static void append_hosts(const struct mongo_uri *from, const mongoc_uri_t *uri, bson_t *document) {
    bson_t hosts;
    char key[16];
    const char *key_text;
    uint32_t count = 0;
    BSON_APPEND_ARRAY_BEGIN(document, "hosts", &hosts);
    if (uri == NULL) {
        for (; count < from->seed_count; count++) {
            (void)bson_uint32_to_string(count, &key_text, key, sizeof key);
            BSON_APPEND_UTF8(&hosts, key_text, from->seeds[count]);
        }
    } else {
        for (const mongoc_host_list_t *host = mongoc_uri_get_hosts(uri); host != NULL;
             host = host->next) {
            (void)bson_uint32_to_string(count++, &key_text, key, sizeof key);
            BSON_APPEND_UTF8(&hosts, key_text, host->host_and_port);
        }
    }
    bson_append_array_end(document, &hosts);
}

/* Resolves a mongodb+srv URI through its SRV and TXT records. Returns a client whose URI has the
 * seeds, or NULL with the failure in `ret`. */
static mongoc_client_t *resolve(const struct mongo_uri *from, struct mongo_outcome *ret) {
    char text[MONGO_HOST_SIZE + NAME_SIZE + 48];
    bson_error_t error = {0};
    (void)snprintf(text, sizeof text, "mongodb+srv://%s/?srvServiceName=%s", from->seeds[0],
                   from->srv_service[0] == '\0' ? "mongodb" : from->srv_service);
    mongoc_uri_t *uri = mongoc_uri_new(text);
    mongoc_client_t *client =
        uri == NULL ? NULL : mongoc_client_new_from_uri_with_error(uri, &error);
    mongoc_uri_destroy(uri);
    if (client == NULL || mongoc_uri_get_hosts(mongoc_client_get_uri(client)) == NULL) {
        fail(ret, MONGO_RESULT_DNS, error.message[0] != '\0' ? error.message : "no such name");
    } else if (from->set_name[0] == '\0' &&
               mongoc_uri_get_replica_set(mongoc_client_get_uri(client)) == NULL) {
        fail(ret, MONGO_RESULT_DNS, "DNS names no replicaSet: add it to the uri");
    } else {
        return client;
    }
    mongoc_client_destroy(client);
    return NULL;
}

void mongo_lane_look_up(struct mongo_lane *lane, struct mongo_outcome *ret) {
    struct mongo_uri from;
    mongoc_client_t *client = NULL;
    mongo_library_start();
    if (mongo_uri_parse(lane->target.uri, &from) != NULL) {
        fail(ret, MONGO_RESULT_INTERNAL, "the uri can't be read");
        return;
    }
    if (from.by_srv) {
        client = resolve(&from, ret);
        if (client == NULL) {
            return;
        }
    }
    const mongoc_uri_t *found = client == NULL ? NULL : mongoc_client_get_uri(client);
    ret->document = bson_new();
    append_hosts(&from, found, ret->document);
    BSON_APPEND_UTF8(ret->document, "setName",
                     from.set_name[0] != '\0' ? from.set_name : mongoc_uri_get_replica_set(found));
    const bson_t *options = found == NULL ? NULL : mongoc_uri_get_credentials(found);
    bson_iter_t iter;
    if (options != NULL && bson_iter_init_find_case(&iter, options, MONGOC_URI_AUTHSOURCE) &&
        BSON_ITER_HOLDS_UTF8(&iter)) {
        BSON_APPEND_UTF8(ret->document, "authSource", bson_iter_utf8(&iter, NULL));
    }
    mongoc_client_destroy(client);
}
