/* Requests a service's `public_url` at chosen addresses (see driver/url_request.h). For IPv4 and
 * then for IPv6, a request resolves the destination if it is a DNS name, and then tries the
 * addresses one after the other. */
#include "driver/url_request.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/allocate.h"
#include "base/text.h"
#include "http/client.h"
#include "driver/name_query.h"
#include "net/pem.h"

#define CONNECT_TIMEOUT_MS 3000
#define TIMEOUT_MS 10000
#define REDIRECT_MAX 5
#define BODY_MAX_BYTES ((size_t)64 * 1024)
/* A host may have several addresses. If only one of them has to work, a request tries the next
 * address when it can't connect, but tries at most this many. */
#define ANY_ADDRESS_MAX 2
#define ADDRESS_SIZE (INET6_ADDRSTRLEN + 2) /* with brackets */
#define PATH_SIZE 1024

struct url_request {
    uv_timer_t timer; /* defers the start until url_request_start has returned */
    struct url_client *client;
    struct name_query *query; /* NULL unless a lookup is under way */
    /* An HTTP call can't be cancelled. So this struct is freed only when its timer has been closed
     * (`is_closed`) and no HTTP call is under way (`is_calling`). */
    bool is_calling, is_closed;
    url_request_cb on_done; /* NULL once the request is cancelled */
    void *context;
    struct spec_public_url url;
    char *ca; /* the PEM text of url.ca_file, or NULL */
    enum url_effort effort;
    char destinations[URL_FAMILY_COUNT][RECORD_VALUE_SIZE];
    struct url_finding findings[URL_FAMILY_COUNT];

    /* The state of the current attempt. */
    enum url_family family;
    bool needs_every_address;
    uint16_t position; /* the line of destinations[family] that holds `address`, counted from 0 */
    char address[ADDRESS_SIZE];
    uint32_t redirect_count;
};

static void try_family(struct url_request *request, enum url_family family);

/* --- the request's life --- */

static void free_if_unused(struct url_request *request) {
    if (request->is_closed && !request->is_calling) {
        free(request->ca);
        free(request);
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    struct url_request *request = handle->data;
    request->is_closed = true;
    free_if_unused(request);
}

void url_request_cancel(struct url_request *request) {
    assert(!uv_is_closing((uv_handle_t *)&request->timer));
    if (request->query != NULL) {
        name_query_cancel(request->query);
    }
    request->on_done = NULL;
    uv_close((uv_handle_t *)&request->timer, on_timer_closed);
}

static void finish(struct url_request *request) {
    url_request_cb on_done = request->on_done;
    url_request_cancel(request); /* frees `request` only in a later iteration of the loop */
    on_done(request->context, request->findings);
}

static void end_family(struct url_request *request, struct url_finding finding) {
    request->findings[request->family] = finding;
    if (request->family == URL_IPV4) {
        try_family(request, URL_IPV6);
    } else {
        finish(request);
    }
}

/* --- judging an answer --- */

static enum url_outcome judge_response(const struct url_request *request,
                                       const struct http_response *response) {
    static const enum url_outcome failures[] = {
        [HTTP_FAILED_OTHERWISE] = URL_NO_ANSWER,   [HTTP_FAILED_CA] = URL_NO_CA,
        [HTTP_FAILED_CONNECT] = URL_NO_CONNECTION, [HTTP_FAILED_HANDSHAKE] = URL_NO_HANDSHAKE,
        [HTTP_FAILED_TRUST] = URL_UNTRUSTED,       [HTTP_FAILED_DATES] = URL_EXPIRED,
        [HTTP_FAILED_NAME] = URL_OTHER_NAME,
    };
    const char *match = request->url.match;
    if (response->error.code != ERROR_OK) {
        return failures[response->failure];
    }
    if (request->effort == URL_CONNECT_ONLY) {
        return URL_CONNECTED;
    }
    if (!spec_expects_status(request->url.expect, request->url.expect_count, response->status)) {
        return response->redirect_url != NULL ? URL_REDIRECTED : URL_STATUS;
    }
    bool matches = memmem(response->body, response->body_size_bytes, match, strlen(match)) != NULL;
    return matches ? URL_WORKS : URL_BODY;
}

/* Whether `url` is an http or https URL whose host is `host`. A URL with a user name gives
 * false. */
static bool is_of_host(const char *url, const char *host) {
    size_t scheme = strncasecmp(url, "https://", 8) == 0  ? 8
                    : strncasecmp(url, "http://", 7) == 0 ? 7
                                                          : 0;
    if (scheme == 0 || strncasecmp(url + scheme, host, strlen(host)) != 0) {
        return false;
    }
    const char *rest = url + scheme + strlen(host);
    rest += *rest == '.';
    rest += *rest == ':' ? 1 + strspn(rest + 1, "0123456789") : 0;
    return strchr("/?#", *rest) != NULL; /* also true at the end of the text */
}

/* --- trying the addresses of one family --- */

/* Selects the address on line `position` of the address list for the current address family (IPv4
 * or IPv6), and stores it in request->address, with brackets if it is IPv6. Returns false if that
 * line is missing or isn't an address of the current family. */
static bool choose_address(struct url_request *request, uint16_t position) {
    const char *line = request->destinations[request->family];
    bool is_ipv6 = request->family == URL_IPV6;
    char plain[INET6_ADDRSTRLEN];
    struct in6_addr binary;
    for (uint16_t i = 0; i < position; i++) {
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    int length = snprintf(plain, sizeof plain, "%.*s", (int)strcspn(line, "\n"), line);
    if (length >= (int)sizeof plain ||
        inet_pton(is_ipv6 ? AF_INET6 : AF_INET, plain, &binary) != 1) {
        return false;
    }
    (void)snprintf(request->address, sizeof request->address, is_ipv6 ? "[%s]" : "%s", plain);
    request->position = position;
    request->redirect_count = 0;
    return true;
}

static void on_response(void *context, const struct http_response *response);

static void call(struct url_request *request, const char *url) {
    const struct http_tls tls = {.ca = request->ca};
    const struct http_request http = {
        .method = "GET",
        .url = url,
        .headers = {"Accept-Encoding: identity"},
        .timeout_ms = TIMEOUT_MS,
        .connect_timeout_ms = CONNECT_TIMEOUT_MS,
        .direct = true,
        .connect_only = request->effort == URL_CONNECT_ONLY,
        .connect_to = request->address,
        .first_bytes = BODY_MAX_BYTES,
        .tls = &tls,
    };
    assert(!request->is_calling);
    request->is_calling = true;
    http_client_send(request->client->http, &http, on_response, request);
}

static void on_response(void *context, const struct http_response *response) {
    struct url_request *request = context;
    request->is_calling = false;
    if (request->on_done == NULL) {
        free_if_unused(request);
        return;
    }
    const struct url_finding finding = {
        .outcome = judge_response(request, response),
        .status = response->status <= STATUS_CODE_MAX ? (uint16_t)response->status : 0,
        .address = request->needs_every_address ? request->position : 0};
    uint16_t next = (uint16_t)(request->position + 1);
    bool wants_next = request->needs_every_address
                          ? !url_outcome_fails(finding.outcome)
                          : finding.outcome == URL_NO_CONNECTION && next < ANY_ADDRESS_MAX;
    if (finding.outcome == URL_REDIRECTED && request->redirect_count++ < REDIRECT_MAX &&
        is_of_host(response->redirect_url, request->url.host)) {
        call(request, response->redirect_url);
    } else if (wants_next && choose_address(request, next)) {
        call(request, request->url.url);
    } else {
        end_family(request, finding);
    }
}

static void on_looked_up(void *context, const struct error *error,
                         const struct name_values *values) {
    struct url_request *request = context;
    char *destination = request->destinations[request->family];
    request->query = NULL;
    destination[0] = '\0';
    for (uint32_t i = 0; error == NULL && i < values->count && i < ANY_ADDRESS_MAX; i++) {
        (void)text_append(destination, RECORD_VALUE_SIZE, "%s\n", values->items[i]);
    }
    if (choose_address(request, 0)) {
        call(request, request->url.url);
        return;
    }
    bool is_answered = error == NULL || error->code == ERROR_NOT_FOUND;
    end_family(request,
               (struct url_finding){.outcome = is_answered ? URL_NO_ADDRESS : URL_NO_LOOKUP});
}

static bool is_address(const char *text) {
    struct in6_addr binary;
    return inet_pton(AF_INET, text, &binary) == 1 || inet_pton(AF_INET6, text, &binary) == 1;
}

static void try_family(struct url_request *request, enum url_family family) {
    const char *destination = request->destinations[family];
    const char *server = request->client->name_server;
    request->family = family;
    request->needs_every_address = false;
    if (choose_address(request, 0)) {
        request->needs_every_address = request->effort != URL_ANY_ADDRESS;
        call(request, request->url.url);
    } else if (destination[0] == '\0' || is_address(destination)) {
        /* There is nothing to connect to in this address family (IPv4 or IPv6), so skip the family.
         * `destination` is either empty or an address of the other family, which happens if the
         * URL's host is an IP address. */
        end_family(request, (struct url_finding){.outcome = URL_NOT_TRIED});
    } else {
        request->query = name_query_resolve(
            request->client->loop, strchr(server, ':') != NULL ? server : "", destination,
            family == URL_IPV4 ? "A" : "AAAA", on_looked_up, request);
    }
}

/* --- starting --- */

/* Reads the CA certificates from url.ca_file into request->ca, and returns false on failure. The
 * file is read again for each request, so that a change takes effect without a restart. */
static bool read_ca(struct url_request *request) {
    const char *name = request->url.ca_file;
    char path[PATH_SIZE] = "";
    struct error error;
    BIO *blocks = NULL;
    char *bytes = NULL;
    bool is_relative = name[0] != '/';
    if (!TEXT_APPEND(path, "%s%s%s", is_relative ? request->client->secrets : "",
                     is_relative ? "/" : "", name) ||
        pem_open(path, &blocks, &error) != ERROR_OK) {
        return false;
    }
    long size_bytes = BIO_get_mem_data(blocks, &bytes);
    request->ca = calloc(1, (size_t)size_bytes + 1);
    if (request->ca != NULL) {
        memcpy(request->ca, bytes, (size_t)size_bytes); /* the bytes end without a NUL */
    }
    BIO_free(blocks);
    return request->ca != NULL;
}

static void on_start(uv_timer_t *timer) {
    struct url_request *request = timer->data;
    struct url_client *client = request->client;
    if (client->http == NULL) {
        client->http = http_client_create(client->loop, client->clock, NULL);
    }
    if (request->url.ca_file[0] != '\0' && !read_ca(request)) {
        request->findings[URL_IPV4].outcome = URL_NO_CA;
        finish(request);
    } else {
        try_family(request, URL_IPV4);
    }
}

struct url_request *url_request_start(struct url_client *client, const struct spec_public_url *url,
                                      const char *const destinations[URL_FAMILY_COUNT],
                                      enum url_effort effort, url_request_cb on_done,
                                      void *context) {
    struct url_request *request = allocate_zeroed(sizeof *request);
    request->client = client;
    request->on_done = on_done;
    request->context = context;
    request->url = *url;
    request->effort = effort;
    for (unsigned family = 0; family < URL_FAMILY_COUNT; family++) {
        (void)TEXT_COPY(request->destinations[family], destinations[family]);
    }
    (void)uv_timer_init(client->loop, &request->timer);
    request->timer.data = request;
    (void)uv_timer_start(&request->timer, on_start, 0, 0);
    return request;
}

void url_client_close(struct url_client *client) {
    if (client->http != NULL) {
        http_client_close(client->http, NULL, NULL);
        client->http = NULL;
    }
}
