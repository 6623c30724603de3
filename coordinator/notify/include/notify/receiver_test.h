/* Whether this node could page or message a receiver. A test reads the receiver's secret and opens
 * a connection, with TLS for https://. It sends no request, so nobody is paged or messaged, and a
 * key that the receiver would refuse stays unnoticed. */
#ifndef NOTIFY_RECEIVER_TEST_H
#define NOTIFY_RECEIVER_TEST_H

#include "http/client.h"
#include "yaml/notify.h"

/* Of both, on_end fires as for a request; the test passed if the response's error is OK. */
void receiver_test_url(struct http_client *http, const char *url, http_response_cb on_end,
                       void *context);
/* secrets: the node's directory of secrets. */
void receiver_test(struct http_client *http, const struct notify_receiver *receiver,
                   const char *secrets, http_response_cb on_end, void *context);

#endif
