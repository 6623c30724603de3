/* Sends one e-mail with libcurl's SMTP, on a thread of its own. The thread is needed because
 * libcurl blocks until the server has answered QUIT, and the main loop must not block. */
#ifndef NOTIFY_MAIL_H
#define NOTIFY_MAIL_H

#include <uv.h>

#include "config/notify.h"
#include "http/client.h"

struct mail {
    const char *url; /* smtps://, or smtp://, where anything but loopback must offer STARTTLS */
    const char *from;
    /* Up to NOTIFY_EMAIL_MAX addresses, then NULL. A refused address doesn't stop the others. */
    const char *const *to;
    const char *user, *password; /* NULL: no login */
    const char *text;            /* with its headers */
    uint32_t timeout_ms;
};

/* What the server said to one address. */
struct mail_answer {
    long code; /* 0: the server wasn't asked */
    char line[96];
};

/* The response's status is the server's last SMTP code, also beside an error. Without an error, the
 * server has taken the mail for the addresses with a 2xx. `answers` has the order of `to`. */
typedef void (*mail_cb)(void *context, const struct http_response *response,
                        const struct mail_answer *answers);

struct mail_call;

/* Starts sending a copy of the mail. on_end fires once, and never inside this call. Returns NULL,
 * and never calls back, if libcurl or the thread can't be set up. */
struct mail_call *mail_send(uv_loop_t *loop, const struct mail *mail, mail_cb on_end,
                            void *context);
/* Makes the call end with ERROR_CANCELLED within about a second, unless it is already over. */
void mail_cancel(struct mail_call *call);

#endif
