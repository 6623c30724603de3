/* What the files of the latch's driver share. */
#ifndef DRIVER_LATCH_PRIVATE_H
#define DRIVER_LATCH_PRIVATE_H

#include "aws/client.h"
#include "driver/latch.h"

/* It is freed as soon as it begins to close, so operations copy what they need of it. */
struct latch {
    struct driver base;
    struct aws_client *aws;
    char cluster[NAME_SIZE];
};

/* "us-west-2" of "BUCKET.s3.us-west-2.amazonaws.com". */
bool latch_find_region(const struct driver_target *target, char region[AWS_REGION_SIZE]);

#endif
