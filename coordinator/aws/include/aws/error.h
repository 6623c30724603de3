/* Parses the error replies of AWS's services, and sorts their error codes into classes. Pure.
 * Source: Route 53 and STS API references, "Errors" and "Common errors". */
#ifndef AWS_ERROR_H
#define AWS_ERROR_H

#include <stddef.h>

#include "base/error.h"

enum aws_error_class {
    AWS_ERROR_THROTTLED,   /* too many requests; try again later */
    AWS_ERROR_BUSY,        /* an earlier change is still in progress; try again later */
    AWS_ERROR_SKEWED,      /* this machine's clock is off */
    AWS_ERROR_SIGNATURE,   /* the secret key or this machine's clock is wrong */
    AWS_ERROR_CREDENTIALS, /* expired or unknown keys: fresh ones may help */
    AWS_ERROR_DENIED,      /* good keys, but not allowed */
    AWS_ERROR_NOT_FOUND,
    AWS_ERROR_CONFLICT, /* the condition of a change doesn't hold */
    AWS_ERROR_INVALID,  /* the request can't ever work */
    AWS_ERROR_SERVER,   /* 5xx; the request may or may not have taken effect */
    AWS_ERROR_STRANGE,  /* not an error of AWS, but a redirect or a proxy's reply */
    AWS_ERROR_CLASS_COUNT
};

struct aws_error {
    enum aws_error_class class;
    char code[64];       /* "InvalidChangeBatch"; "" when the reply names none */
    char message[256];   /* the service's message; for InvalidChangeBatch, its first two */
    uint16_t own_length; /* of "HTTP status 503: ", if the message begins like that */
};

/* Parses and classifies an error reply in XML. `status` is the HTTP status, and isn't 2xx. `body`
 * may be anything. */
void aws_error_read(long status, const char *body, size_t size_bytes, struct aws_error *ret_error);
/* Like aws_error_read, for a service that answers in JSON, such as EKS. Don't use this for other
 * services: a JSON reply to their requests comes from a proxy. */
void aws_error_read_json(long status, const char *body, size_t size_bytes,
                         struct aws_error *ret_error);

/* Returns "CODE: MESSAGE". */
struct marked_text aws_error_words(const struct aws_error *error);

/* Returns Noctua's error code for a class. ERROR_UNAVAILABLE is the only result that is worth a
 * retry. */
enum error_code aws_error_code(enum aws_error_class class);

/* Returns true if the request was refused because of its content, so that a retry would be refused
 * too. */
bool aws_error_is_of_content(enum aws_error_class class);

#endif
