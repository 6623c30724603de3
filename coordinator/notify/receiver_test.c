#include "notify/receiver_test.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "notify/messenger.h"
#include "delivery.h"

static void connect_to(struct http_client *http, const char *url, bool direct,
                       http_response_cb on_end, void *context) {
    const struct http_request request = {
        .method = "GET",
        .url = url,
        .timeout_ms = DELIVERY_TIMEOUT_MS,
        .connect_timeout_ms = DELIVERY_CONNECT_MS,
        .effect = true, /* a connection of its own, as a page gets */
        .direct = direct,
        .connect_only = true,
    };
    http_client_send(http, &request, on_end, context);
}

void receiver_test_url(struct http_client *http, const char *url, http_response_cb on_end,
                       void *context) {
    connect_to(http, url, false, on_end, context);
}

/* To a mail server only TCP is tested, for which http:// serves as well. */
static void connect_to_mail(struct http_client *http, const char *server, http_response_cb on_end,
                            void *context) {
    bool has_tls = text_starts_with(server, "smtps://");
    const char *host = server + strlen(has_tls ? "smtps://" : "smtp://");
    size_t length = strcspn(host, "/");
    size_t digits = length;
    while (digits > 0 && host[digits - 1] >= '0' && host[digits - 1] <= '9') {
        digits--;
    }
    bool has_port = digits > 0 && digits < length && host[digits - 1] == ':';
    char url[URL_SIZE + 16];
    (void)snprintf(url, sizeof url, "http://%.*s%s", (int)length, host,
                   has_port  ? ""
                   : has_tls ? ":465"
                             : ":25");
    connect_to(http, url, true, on_end, context);
}

void receiver_test(struct http_client *http, const struct notify_receiver *receiver,
                   const char *secrets, http_response_cb on_end, void *context) {
    char secret[MESSENGER_SECRET_SIZE];
    struct error error = {ERROR_OK, ""};
    if (messenger_read_secret(receiver, secrets, secret, &error) != ERROR_OK) {
        http_client_fail(http, &error, on_end, context);
    } else if (receiver->kind == RECEIVER_EMAIL) {
        connect_to_mail(http, receiver->server, on_end, context);
    } else {
        receiver_test_url(http, receiver->kind == RECEIVER_STATUSPAGE ? receiver->server : secret,
                          on_end, context);
    }
    explicit_bzero(secret, sizeof secret);
}
