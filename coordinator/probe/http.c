/* HTTP and HTTPS checks, through libcurl's multi-socket interface on the engine's loop. This file
 * sets up the requests, turns libcurl's outcomes into results, and spreads the checks over
 * shards. */
#include "check.h"

#include <time.h>
#include <openssl/ssl.h>
#include <arpa/inet.h>
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "config/secret.h"
#include "files.h"
#include "http/multi.h"

enum {
    CA_CACHE_S = 300,
    /* Connect anew this often, because a kept connection hides an expired certificate and a full
     * listen backlog. */
    CONNECT_EVERY_S = 30,
    /* A critical check's answer is examined for doubts at most this often. Most probes then need
     * neither a copy of the body nor a JSON parser. */
    EXAMINE_EVERY_MS = 3000,
    BUFFER_BYTES = 4096, /* libcurl's buffer for each probe; answers are short */
    STATUS_TOO_MANY_REQUESTS = 429,
    PIN_SIZE = 64,
    SECRET_MAX = 4096,
    RESOLVE_SIZE = PIN_SIZE + 16 + RESOLVER_ADDRESSES_MAX * (INET6_ADDRSTRLEN + 3),
};

/* A shard is one libcurl multi handle with its cache of connections, for at most targets_per_shard
 * checks. All checks of a shard name the same TLS files: libcurl reuses a connection that another
 * check has left, without knowing which authorities and client certificate that check used. */
struct probe_shard {
    struct probe_engine *engine;
    SLIST_ENTRY(probe_shard) next;
    struct http_multi multi;
    uint32_t check_count;
    char ca_file[PROBE_FILE_SIZE], cert_file[PROBE_FILE_SIZE], key_file[PROBE_FILE_SIZE];
    struct probe_files files;
};

/* CURLOPT_WRITEFUNCTION. A body that nothing will read is only counted. */
static size_t on_body(char *data, size_t size, size_t count, void *context) {
    struct probe_check *check = context;
    size_t size_bytes = size * count;
    size_t room_bytes = PROBE_BODY_MAX - check->http.body_bytes;
    size_t taken_bytes = size_bytes < room_bytes ? size_bytes : room_bytes;
    check->http.body_bytes += taken_bytes;
    if (check->http.keeps_body) {
        (void)buffer_append(&check->http.body, data, taken_bytes);
    }
    if (taken_bytes < size_bytes) {
        check->http.body_full = true; /* returning 0 ends the transfer */
        return 0;
    }
    return size_bytes;
}

/* CURLOPT_HEADERFUNCTION. */
static size_t on_header(char *data, size_t size, size_t count, void *context) {
    (void)data;
    struct probe_check *check = context;
    size_t size_bytes = size * count;
    if (size_bytes > PROBE_HEADER_MAX - check->http.header_bytes) {
        check->http.header_full = true;
        return 0;
    }
    check->http.header_bytes += size_bytes;
    return size_bytes;
}

static void keep_earliest_end(const X509 *certificate, bool is_own,
                              struct probe_certificate *first) {
    struct tm end;
    if (certificate == NULL || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) {
        return;
    }
    time_t end_s = timegm(&end);
    uint64_t end_wall_ms = end_s > 0 ? (uint64_t)end_s * 1000 : 1;
    if (first->end_wall_ms == 0 || end_wall_ms < first->end_wall_ms) {
        *first = (struct probe_certificate){end_wall_ms, is_own};
    }
}

/* Finds the certificate of a connected transfer that expires first. It considers the client
 * certificate and, if the server was verified, the server's certificate with its chain. */
static struct probe_certificate find_certificate(CURL *easy, bool was_verified) {
    struct probe_certificate first = {0};
    struct curl_tlssessioninfo *session = NULL;
    if (curl_easy_getinfo(easy, CURLINFO_TLS_SSL_PTR, &session) != CURLE_OK ||
        session->backend != CURLSSLBACKEND_OPENSSL || session->internals == NULL) {
        return first;
    }
    const SSL *tls = session->internals;
    STACK_OF(X509) *chain = was_verified ? SSL_get0_verified_chain(tls) : NULL;
    for (int i = 0; chain != NULL && i < sk_X509_num(chain); i++) {
        keep_earliest_end(sk_X509_value(chain, i), false, &first);
    }
    keep_earliest_end(SSL_get_certificate(tls), true, &first);
    return first;
}

/* CURLOPT_PREREQFUNCTION: connected, handshake done, or a kept connection taken. */
static int on_ready(void *context, char *remote_ip, char *local_ip, int remote_port,
                    int local_port) {
    (void)remote_ip;
    (void)local_ip;
    (void)remote_port;
    (void)local_port;
    struct probe_check *check = context;
    check->http.connected = true;
    if (check->target.type == PROBE_TYPE_HTTPS) {
        check->http.certificate = find_certificate(check->http.easy, !check->target.insecure);
    }
    return CURL_PREREQFUNC_OK;
}

/* CURLOPT_SSL_CTX_FUNCTION: connected, the handshake begins. */
static CURLcode on_handshake(CURL *easy, void *context, void *argument) {
    (void)easy;
    struct probe_check *check = argument;
    check->http.connected = true;
    return probe_files_use(&check->http.shard->files, context) ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

/* A check whose options libcurl refuses stays unusable until its settings change. A passing lack
 * of memory must not have that effect, so it ends the process (see base/allocate.h). */
static bool is_refusal(CURLcode code) {
    if (code == CURLE_OUT_OF_MEMORY) {
        abort();
    }
    return code != CURLE_OK;
}

#define SET(option, value) failed |= is_refusal(curl_easy_setopt(easy, option, value))

static bool set_tls(struct probe_check *check, CURL *easy) {
    const struct probe_target *target = &check->target;
    bool failed = false;
    SET(CURLOPT_SSL_VERIFYPEER, target->insecure ? 0L : 1L);
    SET(CURLOPT_SSL_VERIFYHOST, target->insecure ? 0L : 2L);
    SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    /* A resumed session skips the certificate, which is part of what we check. */
    SET(CURLOPT_SSL_SESSIONID_CACHE, 0L);
    /* Without a directory libcurl keeps the parsed authorities in the shard. */
    SET(CURLOPT_CAPATH, NULL);
    SET(CURLOPT_CA_CACHE_TIMEOUT, (long)CA_CACHE_S);
    SET(CURLOPT_SSL_CTX_FUNCTION, on_handshake);
    SET(CURLOPT_SSL_CTX_DATA, check);
    if (target->ca_file[0] != '\0') {
        SET(CURLOPT_CAINFO, NULL); /* on_handshake supplies the authorities */
    }
    return !failed;
}

/* Sends the query as a POST form, so that it needs no room in the URL. */
static bool set_query(CURL *easy, const struct probe_query *query) {
    char form[sizeof "query=" + 3 * sizeof query->text];
    char *escaped = curl_easy_escape(easy, query->text, 0);
    bool failed = false;
    if (escaped == NULL) {
        abort(); /* no memory */
    }
    (void)snprintf(form, sizeof form, "query=%s", escaped);
    curl_free(escaped);
    SET(CURLOPT_COPYPOSTFIELDS, form);
    return !failed;
}

static bool set_options(struct probe_check *check, CURL *easy) {
    const struct probe_target *target = &check->target;
    /* The check's own timer enforces the timeout, which includes resolving the name. libcurl's
     * longer timeout is only a safety net. */
    long net_ms = (long)target->timeout_ms + 2L * PROBE_SLACK_MS;
    bool failed = false;
    SET(CURLOPT_PRIVATE, check);
    SET(CURLOPT_URL, check->endpoint.url);
    SET(CURLOPT_ERRORBUFFER, check->http.message);
    SET(CURLOPT_NOSIGNAL, 1L);
    SET(CURLOPT_NOPROGRESS, 1L);
    SET(CURLOPT_PROTOCOLS_STR, "http,https");
    SET(CURLOPT_FOLLOWLOCATION, 0L);
    SET(CURLOPT_PROXY, ""); /* also none from the environment */
    SET(CURLOPT_NETRC, (long)CURL_NETRC_IGNORED);
    SET(CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(CURLOPT_USERAGENT, "noctua/" NOCTUA_VERSION);
    SET(CURLOPT_BUFFERSIZE, (long)BUFFER_BYTES);
    SET(CURLOPT_CONNECTTIMEOUT_MS, net_ms);
    SET(CURLOPT_TIMEOUT_MS, net_ms);
    SET(CURLOPT_WRITEFUNCTION, on_body);
    SET(CURLOPT_WRITEDATA, check);
    SET(CURLOPT_HEADERFUNCTION, on_header);
    SET(CURLOPT_HEADERDATA, check);
    SET(CURLOPT_PREREQFUNCTION, on_ready);
    SET(CURLOPT_PREREQDATA, check);
    /* libcurl counts whole seconds, and looks at a connection's age when the next probe starts. */
    long lifetime_s = CONNECT_EVERY_S - 1L - (long)((target->interval_ms + 999) / 1000);
    SET(CURLOPT_MAXLIFETIME_CONN, lifetime_s > 1 ? lifetime_s : 1L);
    return !failed && (target->type != PROBE_TYPE_HTTPS || set_tls(check, easy));
}

/* After a failure, only a new connection shows what a new user gets. */
static bool choose_connection(const struct probe_check *check) {
    CURL *easy = check->http.easy;
    long anew = !check->target.keep_alive || check->debounce.last.code != PROBE_OK;
    bool failed = false;
    SET(CURLOPT_FRESH_CONNECT, anew);
    SET(CURLOPT_FORBID_REUSE, anew);
    return !failed;
}

static bool append_address(struct buffer *text, const struct sockaddr_storage *address) {
    char digits[INET6_ADDRSTRLEN];
    return uv_ip_name((const struct sockaddr *)address, digits, sizeof digits) == 0 &&
           buffer_append_format(text, address->ss_family == AF_INET6 ? "[%s]" : "%s", digits);
}

/* Hashes a set of addresses. Their order doesn't change the result. */
static uint64_t hash_addresses(const struct sockaddr_storage *addresses, size_t count) {
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        const struct sockaddr_storage *it = &addresses[i];
        bool v6 = it->ss_family == AF_INET6;
        const void *bytes = v6 ? (const void *)&((const struct sockaddr_in6 *)it)->sin6_addr
                               : (const void *)&((const struct sockaddr_in *)it)->sin_addr;
        size_t size_bytes = v6 ? sizeof(struct in6_addr) : sizeof(struct in_addr);
        sum += probe_hash(PROBE_HASH_START, bytes, size_bytes);
    }
    return sum;
}

/* Tells libcurl which addresses to connect to. libcurl reuses a kept connection if the name that it
 * connects to is the same. So that name is made from the addresses, and not from the host. libcurl
 * then never reuses a connection from before the host moved, or a connection to another region with
 * the same server name. */
static bool pin_addresses(struct probe_check *check) {
    struct probe_http *http = &check->http;
    curl_slist_free_all(http->resolve);
    curl_slist_free_all(http->connect_to);
    http->resolve = NULL;
    http->connect_to = NULL;
    char pin[PIN_SIZE];
    char connect_to[PIN_SIZE + 8];
    (void)snprintf(pin, sizeof pin, "addresses-%016" PRIx64 ".invalid",
                   hash_addresses(check->addresses, check->address_count));
    (void)snprintf(connect_to, sizeof connect_to, "::%s:", pin);
    struct buffer resolve;
    buffer_init(&resolve, RESOLVE_SIZE);
    /* With "+", libcurl lets the entry expire, so that old names don't pile up. */
    (void)buffer_append_format(&resolve, "+%s:%u:", pin, check->endpoint.port);
    bool ok = true;
    for (size_t i = 0; i < check->address_count; i++) {
        ok = ok && (i == 0 || buffer_append_text(&resolve, ",")) &&
             append_address(&resolve, &check->addresses[i]);
    }
    if (ok && !resolve.failed) {
        http->resolve = curl_slist_append(NULL, resolve.data);
        http->connect_to = curl_slist_append(NULL, connect_to);
    }
    buffer_finish(&resolve);
    return http->resolve != NULL && http->connect_to != NULL &&
           curl_easy_setopt(http->easy, CURLOPT_RESOLVE, http->resolve) == CURLE_OK &&
           curl_easy_setopt(http->easy, CURLOPT_CONNECT_TO, http->connect_to) == CURLE_OK;
}

static enum probe_result_code probe_http_start(struct probe_check *check) {
    struct probe_http *http = &check->http;
    buffer_clear(&http->body);
    const struct probe_target *target = &check->target;
    http->is_examined =
        target->critical && !target->is_source && check->start_ms >= http->examine_at_ms;
    http->keeps_body =
        http->is_examined || answer_is_tested(target) || target->query.text[0] != '\0';
    http->body_bytes = 0;
    http->header_bytes = 0;
    http->body_full = false;
    http->header_full = false;
    http->connected = false;
    http->message[0] = '\0';
    bool pinned = check->host != NULL || check->target.server_name[0] != '\0';
    if (!choose_connection(check) || (pinned && !pin_addresses(check))) {
        return PROBE_INTERNAL;
    }
    return curl_multi_add_handle(http->shard->multi.curl, http->easy) == CURLM_OK ? PROBE_OK
                                                                                  : PROBE_INTERNAL;
}

/* Adds one line of the target's `headers`, "NAME: VALUE". A value that refers to a secret is
 * replaced by that secret. */
static enum probe_result_code add_own_header(const struct probe_check *check,
                                             struct curl_slist **headers, const char *line,
                                             size_t length, struct error *error) {
    char text[PROBE_HEADERS_SIZE + SECRET_MAX];
    const char *directory = check->engine->options.secrets;
    memcpy(text, line, length);
    text[length] = '\0';
    char *value = strstr(text, ": ");
    value = value != NULL ? value + 2 : text;
    if (text_starts_with(value, "file:") || text_starts_with(value, "env:")) {
        char name[PROBE_HEADERS_SIZE];
        (void)TEXT_COPY(name, value);
        if (secret_read(name, directory != NULL ? directory : "", value, SECRET_MAX, error) !=
            ERROR_OK) {
            return PROBE_SECRET;
        }
    }
    bool added = http_list_append(headers, text);
    explicit_bzero(text, sizeof text);
    return added ? PROBE_OK : PROBE_INTERNAL;
}

/* The headers are built again for each probe, since a secret may have changed. */
static enum probe_result_code set_headers(struct probe_check *check, struct error *error) {
    struct curl_slist *headers = NULL;
    enum probe_result_code code = PROBE_OK;
    for (const char *line = check->target.headers; code == PROBE_OK && *line != '\0';) {
        size_t length = strcspn(line, "\n");
        code = add_own_header(check, &headers, line, length, error);
        line += length + (line[length] == '\n');
    }
    /* Our headers follow those of the spec, because libcurl sends only the first of two Host
     * headers. */
    bool whole = http_list_append(&headers, "Accept-Encoding: identity") &&
                 (check->endpoint.host_header[0] == '\0' ||
                  http_list_append(&headers, check->endpoint.host_header));
    curl_slist_free_all(check->http.headers);
    check->http.headers = headers;
    whole = whole && curl_easy_setopt(check->http.easy, CURLOPT_HTTPHEADER, headers) == CURLE_OK;
    return code == PROBE_OK && !whole ? PROBE_INTERNAL : code;
}

/* Logs each change of the result. */
static enum probe_result_code probe_http_prepare(struct probe_check *check) {
    struct probe_files *files = &check->http.shard->files;
    enum probe_result_code code = probe_files_read(files, &check->target);
    struct error why = files->why;
    if (code == PROBE_OK) {
        code = set_headers(check, &why);
    }
    if (code != check->http.looked_code) {
        LOG_EVENT(PROBE_FILE, LOG_TEXT("check", check->target.check),
                  LOG_TEXT("host", check->endpoint.host), LOG_TEXT("why", why.message));
        check->http.looked_code = code;
    }
    return code;
}

static void probe_http_stop(struct probe_check *check) {
    (void)curl_multi_remove_handle(check->http.shard->multi.curl, check->http.easy);
    buffer_finish(&check->http.body);
}

static enum probe_result_code probe_http_timeout_code(const struct probe_check *check) {
    return check->http.connected ? PROBE_TIMEOUT : PROBE_TIMEOUT_CONNECT;
}

static const char *find_header(void *easy, const char *name) {
    struct curl_header *header = NULL;
    return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                   : "";
}

static enum probe_result_code judge_answer(struct probe_check *check, long status) {
    struct probe_http *http = &check->http;
    const struct probe_answer answer = {.status = (uint32_t)status,
                                        .body = http->body.size_bytes == 0 ? "" : http->body.data,
                                        .size_bytes = http->body.size_bytes,
                                        .is_cut = http->body_full,
                                        .header = find_header,
                                        .context = http->easy};
    enum probe_result_code code = answer_judge(&check->target, &answer);
    if (http->body.failed && code != PROBE_STATUS) {
        return PROBE_INTERNAL;
    }
    if (code == PROBE_OK && http->is_examined) {
        doubt_answer(&check->doubt, &check->target, &answer);
        http->examine_at_ms = check->start_ms + EXAMINE_EVERY_MS;
    }
    /* A rate limit may hit only the probes, which ask much more often than any user. */
    const struct probe_engine_options *options = &check->engine->options;
    bool is_throttled =
        code == PROBE_STATUS && status == STATUS_TOO_MANY_REQUESTS && !check->target.is_source &&
        options->verify_served != NULL &&
        options->verify_served(options->context, check->target.service, check->target.region);
    return is_throttled ? PROBE_THROTTLED : code;
}

static enum probe_result_code judge_long_headers(const struct probe_check *check, long status) {
    return !check->target.is_source && answer_is_expected(&check->target, (uint32_t)status)
               ? PROBE_TOO_LARGE
               : PROBE_PROTOCOL;
}

static enum probe_result_code judge_connect(CURL *easy) {
    long number = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &number);
    return probe_connect_result((int)number);
}

/* In TLS 1.3 a server rejects a client certificate only after the handshake, with an alert in place
 * of the answer. Only the text of libcurl's error tells that alert from a plain reset. */
static bool is_tls_alert(const struct probe_check *check) {
    return text_starts_with(check->http.message, "OpenSSL ") &&
           strstr(check->http.message, "error:") != NULL;
}

static enum probe_result_code judge_transfer(struct probe_check *check, CURLcode rc, long status) {
    switch (rc) {
    case CURLE_OK:
        return judge_answer(check, status);
    case CURLE_WRITE_ERROR:
        return check->http.header_full ? judge_long_headers(check, status)
                                       : judge_answer(check, status);
    case CURLE_COULDNT_CONNECT:
        return judge_connect(check->http.easy);
    case CURLE_OPERATION_TIMEDOUT:
        return probe_http_timeout_code(check);
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
        return is_tls_alert(check) ? PROBE_TLS : PROBE_RESET;
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return PROBE_RESET;
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_SSL_CIPHER:
        return PROBE_TLS;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_SSL_INVALIDCERTSTATUS:
        return PROBE_TLS_VERIFY;
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_UNSUPPORTED_PROTOCOL: /* HTTP/0.9 */
    case CURLE_BAD_CONTENT_ENCODING:
    case CURLE_FILESIZE_EXCEEDED:
        return PROBE_PROTOCOL;
    case 100:                 /* CURLE_TOO_LARGE: a header line of over 100 KB */
    case CURLE_OUT_OF_MEMORY: /* what libcurl before 8.6 reports for such a line */
        return check->http.connected ? judge_long_headers(check, status) : PROBE_INTERNAL;
    default:
        /* The cause is probably on this node: memory, unreadable files, or a libcurl without TLS.
         * An unknown error is no evidence against the target. */
        return PROBE_INTERNAL;
    }
}

static void on_transfer_done(void *context, CURLcode rc) {
    struct probe_check *check = context;
    assert(check->phase == PROBE_RUNNING);
    long status = 0;
    (void)curl_easy_getinfo(check->http.easy, CURLINFO_RESPONSE_CODE, &status);
    enum probe_result_code code = judge_transfer(check, rc, status);
    buffer_finish(&check->http.body);
    probe_check_finish(check, code, status > 0 ? (uint32_t)status : 0);
}

/* --- shards, and opening a check --- */

/* Returns a shard that has room and the target's TLS files, or NULL. */
static struct probe_shard *find_shard(const struct probe_engine *engine,
                                      const struct probe_target *target) {
    struct probe_shard *shard;
    SLIST_FOREACH(shard, &engine->shards, next) {
        if (shard->check_count < engine->options.targets_per_shard &&
            text_equal(shard->ca_file, target->ca_file) &&
            text_equal(shard->cert_file, target->cert_file) &&
            text_equal(shard->key_file, target->key_file)) {
            return shard;
        }
    }
    return NULL;
}

static struct probe_shard *create_shard(struct probe_engine *engine,
                                        const struct probe_target *target) {
    struct probe_shard *shard = allocate_zeroed(sizeof *shard);
    http_multi_init(&shard->multi, engine->loop, on_transfer_done);
    shard->engine = engine;
    (void)TEXT_COPY(shard->ca_file, target->ca_file);
    (void)TEXT_COPY(shard->cert_file, target->cert_file);
    (void)TEXT_COPY(shard->key_file, target->key_file);
    (void)curl_multi_setopt(shard->multi.curl, CURLMOPT_PIPELINING, CURLPIPE_NOTHING);
    (void)curl_multi_setopt(shard->multi.curl, CURLMOPT_MAXCONNECTS,
                            2L * (long)engine->options.targets_per_shard);
    SLIST_INSERT_HEAD(&engine->shards, shard, next);
    probe_engine_hold(engine);
    return shard;
}

static void on_shard_closed(void *context) {
    struct probe_shard *shard = context;
    struct probe_engine *engine = shard->engine;
    free(shard);
    probe_engine_drop(engine);
}

/* Takes one check out of the shard, and closes the shard if that check was the last. */
static void release_shard(struct probe_shard *shard) {
    assert(shard->check_count > 0);
    if (--shard->check_count == 0) {
        SLIST_REMOVE(&shard->engine->shards, shard, probe_shard, next);
        http_multi_close(&shard->multi, on_shard_closed, shard);
        probe_files_finish(&shard->files);
    }
}

/* Makes the check's libcurl handle, with the options that are the same in every probe, and assigns
 * the check to a shard. */
static bool probe_http_open(struct probe_check *check) {
    const struct probe_target *target = &check->target;
    struct probe_http *http = &check->http;
    http->easy = curl_easy_init();
    if (http->easy == NULL) {
        abort(); /* no memory: see base/allocate.h */
    }
    http->shard = find_shard(check->engine, target);
    if (http->shard == NULL) {
        http->shard = create_shard(check->engine, target);
    }
    http->shard->check_count++;
    return set_options(check, http->easy) &&
           (target->query.text[0] == '\0' || set_query(http->easy, &target->query));
}

static void probe_http_close(struct probe_check *check) {
    struct probe_http *http = &check->http;
    curl_easy_cleanup(http->easy);
    curl_slist_free_all(http->headers);
    curl_slist_free_all(http->resolve);
    curl_slist_free_all(http->connect_to);
    buffer_finish(&http->body);
    if (http->shard != NULL) {
        release_shard(http->shard);
    }
    *http = (struct probe_http){0};
}

const struct probe_transport probe_http_transport = {
    .open = probe_http_open,
    .close = probe_http_close,
    .prepare = probe_http_prepare,
    .start = probe_http_start,
    .stop = probe_http_stop,
    .timeout_code = probe_http_timeout_code,
};
