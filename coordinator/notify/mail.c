/* Sends one e-mail with libcurl, for letter_mail.c (see mail.h). */
#include "mail.h"

#include <curl/curl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/host.h"
#include "base/text.h"

#define CONNECT_MS 10000L

struct mail_call {
    uv_async_t ended;
    uv_thread_t thread;
    CURL *easy;
    struct curl_slist *to;
    char *text;
    size_t size_bytes, sent_bytes;
    atomic_bool cancelled;
    long answer; /* the SMTP code for the whole message, or 0; later answers don't change it */
    char curl_text[CURL_ERROR_SIZE];
    struct http_response response;
    struct mail_answer answers[NOTIFY_EMAIL_MAX];
    size_t asked_count; /* addresses that the server was asked about */
    mail_cb on_end;
    void *context;
};

static size_t on_read(char *to, size_t unit_size, size_t unit_count, void *context) {
    struct mail_call *call = context;
    size_t left = call->size_bytes - call->sent_bytes;
    size_t room = unit_size * unit_count;
    size_t count = left < room ? left : room;
    memcpy(to, call->text + call->sent_bytes, count);
    call->sent_bytes += count;
    return count;
}

/* Records the server's answers. libcurl passes each line from the server to the header callback. */
static size_t on_line(char *line, size_t unit_size, size_t unit_count, void *context) {
    struct mail_call *call = context;
    size_t size = unit_size * unit_count;
    if (size <= 3 || line[3] == '-') { /* not the last line of an answer */
        return size;
    }
    long code = strtol((const char[]){line[0], line[1], line[2], '\0'}, NULL, 10);
    struct mail_answer *last = call->asked_count > 0 ? &call->answers[call->asked_count - 1] : NULL;
    if (last != NULL && last->code == 0) {
        last->code = code;
        memcpy(last->line, line, size < sizeof last->line ? size : sizeof last->line - 1);
        last->line[strcspn(last->line, "\r\n")] = '\0';
    } else if (call->sent_bytes == call->size_bytes && call->answer == 0) {
        call->answer = code;
    }
    return size;
}

/* Only libcurl's trace shows which command an answer belongs to. It sends one command at a time. */
static int on_trace(CURL *easy, curl_infotype type, char *data, size_t size, void *context) {
    struct mail_call *call = context;
    (void)easy;
    if (type == CURLINFO_HEADER_OUT && size > 8 && memcmp(data, "RCPT TO:", 8) == 0 &&
        call->asked_count < NOTIFY_EMAIL_MAX) {
        call->asked_count++;
    }
    return 0;
}

/* Aborts the transfer if it was cancelled. Also aborts once the message was answered, so that the
 * thread doesn't wait for the answer to QUIT. */
static int on_progress(void *context, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d) {
    struct mail_call *call = context;
    (void)a;
    (void)b;
    (void)c;
    (void)d;
    return atomic_load(&call->cancelled) || call->answer != 0;
}

static void run(void *context) {
    struct mail_call *call = context;
    struct error *error = &call->response.error;
    CURLcode code = curl_easy_perform(call->easy);
    if (call->answer != 0) {
        call->response.status = call->answer;
    } else if (atomic_load(&call->cancelled)) {
        error_fill(error, ERROR_CANCELLED, "cancelled");
    } else if (code != CURLE_OK) {
        curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &call->response.status);
        error_fill(error, ERROR_UNAVAILABLE, "%s",
                   call->curl_text[0] != '\0' ? call->curl_text : curl_easy_strerror(code));
    }
    if (call->answer != 0 && call->answer / 100 != 2) {
        error_fill(error, ERROR_UNAVAILABLE, "the mail server answers %ld", call->answer);
    }
    (void)uv_async_send(&call->ended);
}

static void call_free(struct mail_call *call) {
    curl_easy_cleanup(call->easy);
    curl_slist_free_all(call->to);
    free(call->text);
    free(call);
}

static void on_closed(uv_handle_t *handle) {
    call_free(handle->data);
}

static void on_ended(uv_async_t *async) {
    struct mail_call *call = async->data;
    (void)uv_thread_join(&call->thread); /* it has nothing left to do */
    call->response.body = "";
    call->on_end(call->context, &call->response, call->answers);
    uv_close((uv_handle_t *)async, on_closed);
}

/* RFC 5321, 4.1.4: a client greets with its full name, or else with its address in brackets. Strict
 * servers refuse the bare name of a cloud machine. The name is written as a part of a URL. */
static void write_own_name(const char *from, char name[DNS_NAME_SIZE]) {
    size_t size = DNS_NAME_SIZE;
    if (uv_os_gethostname(name, &size) == 0 && strchr(name, '.') != NULL &&
        !text_starts_with(name, "localhost")) {
        return;
    }
    const char *domain = strrchr(from, '@');
    (void)text_copy(name, DNS_NAME_SIZE, domain == NULL ? "" : domain + 1); /* without IPv4 */
    uv_interface_address_t *interfaces = NULL;
    int count = 0;
    if (uv_interface_addresses(&interfaces, &count) != 0) {
        return;
    }
    for (int i = 0; i < count; i++) {
        const struct sockaddr_in *address = &interfaces[i].address.address4;
        char text[INET_ADDRSTRLEN];
        if (!interfaces[i].is_internal && address->sin_family == AF_INET &&
            uv_ip4_name(address, text, sizeof text) == 0) {
            (void)snprintf(name, DNS_NAME_SIZE, "%%5B%s%%5D", text);
            break;
        }
    }
    uv_free_interface_addresses(interfaces, count);
}

/* libcurl sends the URL's path as the client's name in EHLO. If the spec's URL has no path, this
 * machine's name is added as the path. */
static bool set_url(CURL *easy, const struct mail *mail) {
    char name[DNS_NAME_SIZE] = "";
    char url[URL_SIZE + DNS_NAME_SIZE + 1];
    const char *host = strstr(mail->url, "://");
    const char *path = host == NULL ? NULL : strchr(host + 3, '/');
    if (path == NULL || path[1] == '\0') {
        write_own_name(mail->from, name);
    }
    (void)snprintf(url, sizeof url, "%s%s%s", mail->url, path == NULL ? "/" : "", name);
    return curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK;
}

static bool set_options(struct mail_call *call, const struct mail *mail) {
    CURL *easy = call->easy;
    bool ok = true;
    for (size_t i = 0; mail->to[i] != NULL; i++) {
        struct curl_slist *longer = curl_slist_append(call->to, mail->to[i]);
        ok = ok && longer != NULL;
        call->to = longer != NULL ? longer : call->to;
    }
    if (mail->user != NULL) {
        ok = ok && curl_easy_setopt(easy, CURLOPT_USERNAME, mail->user) == CURLE_OK &&
             curl_easy_setopt(easy, CURLOPT_PASSWORD, mail->password) == CURLE_OK;
    }
    /* smtp:// begins without encryption. Unless the server is on this machine, it must offer
     * STARTTLS, or no mail is sent. */
    long tls = host_is_loopback_url(mail->url) ? (long)CURLUSESSL_NONE : (long)CURLUSESSL_ALL;
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L); /* waits for no resolver */
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, call->curl_text);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)mail->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_SERVER_RESPONSE_TIMEOUT, (long)(mail->timeout_ms / 1000));
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS);
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L); /* sends QUIT on this thread */
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)call->size_bytes);
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, on_read);
    curl_easy_setopt(easy, CURLOPT_READDATA, call);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_line);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, call);
    curl_easy_setopt(easy, CURLOPT_DEBUGFUNCTION, on_trace);
    curl_easy_setopt(easy, CURLOPT_DEBUGDATA, call);
    curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L); /* goes to on_trace alone */
    curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(easy, CURLOPT_XFERINFODATA, call);
    return ok && set_url(easy, mail) &&
           curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "smtp,smtps") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_USE_SSL, tls) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_MAIL_FROM, mail->from) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_MAIL_RCPT, call->to) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L) == CURLE_OK;
}

struct mail_call *mail_send(uv_loop_t *loop, const struct mail *mail, mail_cb on_end,
                            void *context) {
    struct mail_call *call = allocate_zeroed(sizeof *call);
    call->on_end = on_end;
    call->context = context;
    call->text = allocate_text(mail->text);
    call->size_bytes = strlen(mail->text);
    call->easy = curl_easy_init();
    if (call->easy == NULL || !set_options(call, mail) ||
        uv_async_init(loop, &call->ended, on_ended) != 0) {
        call_free(call);
        return NULL;
    }
    call->ended.data = call;
    if (uv_thread_create(&call->thread, run, call) != 0) {
        uv_close((uv_handle_t *)&call->ended, on_closed);
        return NULL;
    }
    return call;
}

void mail_cancel(struct mail_call *call) {
    atomic_store(&call->cancelled, true);
}
