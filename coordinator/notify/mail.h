/* One e-mail by libcurl's SMTP, on a thread of its own: libcurl says goodbye to a mail server by
 * waiting for its answer, and the main loop must not wait. */
#ifndef NOTIFY_MAIL_H
#define NOTIFY_MAIL_H

#include <uv.h>

#include "http/client.h"
#include "yaml/notify.h"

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

/* Copies all. on_end fires once, never from inside the call. NULL: no memory, and no callback. */
struct mail_call *mail_send(uv_loop_t *loop, const struct mail *mail, mail_cb on_end,
                            void *context);
/* It ends as CANCELLED within about a second, if it isn't over. */
void mail_cancel(struct mail_call *call);

#endif
