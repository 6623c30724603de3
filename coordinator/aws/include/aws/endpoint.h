/* The AWS services that Noctua calls, and their addresses. A service is at its public address
 * unless the environment names another one, as it can for the AWS SDKs. */
#ifndef AWS_ENDPOINT_H
#define AWS_ENDPOINT_H

#include "base/buffer.h"
#include "base/error.h"

#define AWS_URL_SIZE 512

/* The caller of a service describes it. Only services with special addresses are described here. */
struct aws_service {
    const char *name;     /* in its host name and in signatures */
    const char *variable; /* AWS_ENDPOINT_URL_<variable> replaces its address */
    bool answers_in_json; /* the others answer in XML */
    /* How many requests a second aws/budget.h allows in each account and region; 0: any number. */
    unsigned requests_per_s;
};

extern const struct aws_service aws_route53, aws_s3;

/* Returns the first that is set of AWS_ENDPOINT_URL_<suffix>, AWS_ENDPOINT_URL and `otherwise`.
 * Like the URLs of the functions below, the result has no slash at its end. */
enum error_code aws_endpoint_find(const char *suffix, const char *otherwise,
                                  char ret_url[AWS_URL_SIZE], struct error *error);

/* Route 53 has one address for all regions of a partition. */
enum error_code aws_service_url(const struct aws_service *service, const char *region,
                                char ret_url[AWS_URL_SIZE], struct error *error);

/* Returns the address of S3 if the environment names one, and "" otherwise. Such an address takes
 * the bucket in the path, whereas at AWS each bucket has a host name of its own. */
enum error_code aws_custom_s3_url(char ret_url[AWS_URL_SIZE], struct error *error);

/* `path` is an object's key, or a query that begins with "?". `host` is the bucket's host name at
 * AWS; if it is NULL, it is derived from the region. */
enum error_code aws_append_s3_url(struct buffer *url, const char *region, const char *bucket,
                                  const char *host, const char *path, struct error *error);

#endif
