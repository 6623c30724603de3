#include "aws/client.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"

enum error_code aws_client_create(const struct credentials_options *options,
                                  struct aws_client **ret_client, struct error *error) {
    struct credentials_options own = *options;
    if (aws_http_create(options->loop, options->clock, &own.http, error) != ERROR_OK) {
        return error->code;
    }
    struct aws_client *client = allocate_zeroed(sizeof *client);
    client->http = own.http;
    (void)credentials_create(&own, &client->credentials, error);
    assert(client->credentials != NULL);
    *ret_client = client;
    return ERROR_OK;
}

static void on_credentials_closed(void *context) {
    struct aws_client closed = *(struct aws_client *)context;
    free(context);
    closed.on_closed(closed.closed_context);
}

static void on_http_closed(void *context) {
    struct aws_client *client = context;
    credentials_close(client->credentials, on_credentials_closed, client);
}

void aws_client_close(struct aws_client *client, void (*on_closed)(void *context), void *context) {
    client->on_closed = on_closed;
    client->closed_context = context;
    credentials_stop(client->credentials);
    aws_http_close(client->http, on_http_closed, client);
}
