/* What the files of the latch's driver share. */
#ifndef DRIVER_LATCH_PRIVATE_H
#define DRIVER_LATCH_PRIVATE_H

#include "aws/endpoint.h"
#include "aws/http.h"
#include "aws/partition.h"
#include "driver/latch.h"

struct credentials;

struct latch {
    struct driver base;
    struct latch_options options;
    char cluster[NAME_SIZE];
    char endpoint[AWS_URL_SIZE]; /* "": each bucket's own host */
    char route53[AWS_URL_SIZE];
    const struct aws_partition *partition;
    struct aws_http *http;
    struct credentials *credentials;
    bool closing;
    driver_closed_cb on_closed;
    void *closed_context;
};

/* "us-west-2" of "BUCKET.s3.us-west-2.amazonaws.com". */
bool latch_find_region(const struct driver_target *target, char region[AWS_REGION_SIZE]);

#endif
