/* What pages and messages share: JSON on its way to a receiver, and what its answer means. */
#ifndef NOTIFY_DELIVERY_H
#define NOTIFY_DELIVERY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "http/client.h"

#define DELIVERY_TIMEOUT_MS 10000
#define DELIVERY_CONNECT_MS 3000

enum delivery_result {
    DELIVERY_DONE,
    DELIVERY_REFUSED, /* a repeat would be refused again */
    DELIVERY_AGAIN
};

/* 2xx: done. 4xx of HTTP, other than 408, 420 and 429, and 5xx of SMTP: refused. */
enum delivery_result delivery_judge(const struct http_response *response);

/* Proxies and sign-in pages answer 200 as well, so each service has to answer in its own way. */
enum delivery_proof {
    PROOF_WEBHOOK,   /* anything but a web page */
    PROOF_SLACK,     /* the body `ok` */
    PROOF_PAGERDUTY, /* the status 202 */
    PROOF_LIST,      /* Statuspage: a JSON array */
    PROOF_INCIDENT,  /* Statuspage: a JSON object with an `id` */
};

/* Like delivery_judge, but a 2xx without the proof isn't done. *ret_why then says so, and never
 * quotes the answer, which may repeat a secret URL; otherwise it is NULL. */
enum delivery_result delivery_prove(const struct http_response *response, enum delivery_proof proof,
                                    const char **ret_why);

/* How long to wait after this failure: a second, then twice the last wait, at most a minute; longer
 * where the receiver says so. */
uint32_t delivery_longer_ms(uint32_t last_ms, const struct http_response *response);

/* Sends the body (taken over; NULL: none) as JSON. authorization: a whole header line, or NULL.
 * False: no memory, and no callback. */
bool delivery_send(struct http_client *http, const char *method, const char *url,
                   const char *authorization, json_t *body, http_response_cb on_response,
                   void *context);

/* How the pager and the messenger end: each has a timer and a client, and may have more. */
struct delivery_end {
    int open_parts;              /* DELIVERY_PARTS, and one for each other part while it lives */
    void *owner;                 /* NULL: it goes on */
    void (*finish)(void *owner); /* frees what the owner holds, after the last part; or NULL */
    void (*on_closed)(void *context);
    void *context;
};

#define DELIVERY_PARTS 2

/* Closes both, which ends what is on its way. With the last part `owner` is freed, which holds all
 * of this, and then on_closed fires (NULL: nobody waits for it). Once only. */
void delivery_end_begin(struct delivery_end *end, void *owner, uv_timer_t *timer,
                        struct http_client *http, void (*on_closed)(void *context), void *context);
/* Another part has ended. */
void delivery_end_part(struct delivery_end *end);

#endif
