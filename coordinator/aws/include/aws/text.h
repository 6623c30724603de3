/* The text forms that AWS's HTTP APIs need: queries, forms and time stamps. Pure.
 *
 * aws/sign.h signs a query as it stands, so the query must already be canonical: every byte except
 * [A-Za-z0-9-._~] is written as %XX, the parameters are sorted, and an empty value is written as
 * `name=`. Source: AWS General Reference, "Signature Version 4", canonical request. */
#ifndef AWS_TEXT_H
#define AWS_TEXT_H

#include <stdint.h>

#include "base/buffer.h"

#define AWS_PARAMETER_MAX 16

struct aws_parameter {
    const char *name, *value; /* UTF-8, not encoded */
};

bool aws_append_encoded(struct buffer *buffer, const char *text);

/* Appends a canonical query such as "a=1&b=2", without a question mark. The parameters are sorted
 * by encoded name and then by value. There may be at most AWS_PARAMETER_MAX. The same text serves
 * as the body of a form. */
bool aws_append_query(struct buffer *buffer, const struct aws_parameter *parameters,
                      uint32_t parameter_count);

/* Parses a time such as "2026-11-23T21:03:00Z". The time may have a fraction of a second, which is
 * dropped, and an offset such as "+02:00" instead of the Z. */
bool aws_parse_time(const char *text, uint64_t *ret_wall_ms);

#define AWS_ACCOUNT_SIZE 16

/* Copies the account, which is the fifth field of an ARN such as
 * "arn:aws:iam::111122223333:role/dns". It is "" if the text has no such field. */
void aws_account_of_arn(const char *arn, char ret_account[AWS_ACCOUNT_SIZE]);

/* Removes all slashes from the end of a URL, in place. */
void aws_strip_slashes(char *url);

/* Returns true if the text has 1 to `max` characters, all from [A-Za-z0-9]. Such an ID is safe in a
 * URL's path. */
bool aws_is_id(const char *text, uint32_t max);

#endif
