/* One e-mail by libcurl's SMTP, on a thread of its own: libcurl says goodbye to a mail server by
 * waiting for its answer, and the main loop must not wait. */
#ifndef NOTIFY_MAIL_H
#define NOTIFY_MAIL_H

#include <uv.h>

#include "http/client.h"

struct mail {
    const char *url; /* smtps://, or smtp://, where anything but loopback must offer STARTTLS */
    const char *from;
    const char *const *to; /* NULL ends them; one that is refused doesn't hold up the others */
    const char *user, *password; /* NULL: no login */
    const char *text;            /* with its headers */
    uint32_t timeout_ms;
};

struct mail_call;

/* Copies all. The response's status is the server's last SMTP code, also beside an error. Fires
 * once, never from inside the call. NULL: no memory, and no callback. */
struct mail_call *mail_send(uv_loop_t *loop, const struct mail *mail, http_response_cb on_response,
                            void *context);
/* It ends as CANCELLED within about a second, if it isn't over. */
void mail_cancel(struct mail_call *call);

#endif
