/* What the pager and the messenger share: sending JSON to a receiver, judging the receiver's
 * answer, and closing. */
#ifndef NOTIFY_DELIVERY_H
#define NOTIFY_DELIVERY_H

#include <jansson.h>
#include <stdint.h>

#include "http/client.h"

#define DELIVERY_TIMEOUT_MS 10000
#define DELIVERY_CONNECT_MS 3000

enum delivery_result {
    DELIVERY_DONE,
    DELIVERY_REFUSED, /* a repeat would be refused again */
    DELIVERY_AGAIN
};

/* A 2xx status means done. A 4xx of HTTP, other than 408, 420 and 429, and a 5xx of SMTP mean
 * refused. Anything else means that the request is tried again. */
enum delivery_result delivery_judge(const struct http_response *response);

/* What an answer must contain to count as a delivery. The status 200 isn't enough, because proxies
 * and sign-in pages answer with 200 too. */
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

#define DELIVERY_QUOTE_SIZE 121
/* Writes the start of an answer as one line, or "" if the answer is a web page. Many servers repeat
 * the request's URL or key, so each stretch that also occurs in `secret` is masked. */
void delivery_quote(const struct http_response *response, const char *secret,
                    char ret[DELIVERY_QUOTE_SIZE]);

/* How long to wait after this failure: a second, then twice the last wait, at most a minute; longer
 * where the receiver says so. */
uint32_t delivery_longer_ms(uint32_t last_ms, const struct http_response *response);

/* Sends `body` as JSON, and takes over its reference. Only a GET has no body. `authorization` is a
 * whole header line, or NULL. Returns false, and never calls back, if jansson had no memory to
 * compose the body or to write it. */
bool delivery_send(struct http_client *http, const char *method, const char *url,
                   const char *authorization, json_t *body, http_response_cb on_response,
                   void *context);

/* Counts the parts of a pager or messenger that must close before it is freed. Each has a timer and
 * an HTTP client. The messenger also counts each mail that is being sent. */
struct delivery_end {
    int open_parts;              /* DELIVERY_PARTS, and one for each other part while it lives */
    void *owner;                 /* the pager or messenger; NULL until closing begins */
    void (*finish)(void *owner); /* frees what the owner holds, after the last part; or NULL */
    void (*on_closed)(void *context);
    void *context;
};

#define DELIVERY_PARTS 2

/* Closes the timer and the client, which cancels the requests under way. When the last part has
 * ended, frees `owner`, which contains `end` and the timer, and then calls on_closed unless it is
 * NULL. Must be called only once. */
void delivery_end_begin(struct delivery_end *end, void *owner, uv_timer_t *timer,
                        struct http_client *http, void (*on_closed)(void *context), void *context);
/* Another part has ended. */
void delivery_end_part(struct delivery_end *end);

#endif
