/* An HTTP client with credentials of its own: what a reader of one AWS service needs. */
#ifndef AWS_CLIENT_H
#define AWS_CLIENT_H

#include "aws/credentials.h"

struct aws_client {
    struct aws_http *http;
    struct credentials *credentials;
    void (*on_closed)(void *context); /* NULL: it isn't closing */
    void *closed_context;
};

/* options->http is not used. */
enum error_code aws_client_create(const struct credentials_options *options,
                                  struct aws_client **ret_client, struct error *error);

/* Ends what is under way as cancelled, frees the client, and calls on_closed from the loop. */
void aws_client_close(struct aws_client *client, void (*on_closed)(void *context), void *context);

#endif
