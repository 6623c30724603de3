/* The node's own identity, from the first place that is set up, in botocore's order: environment; a
 * profile's role over its source; web identity; the credentials file's keys; credential_process;
 * the config file's keys; container; instance metadata (IMDSv2). A file that can't be opened is not
 * set up. A place that is set up but fails is an error: falling through to the next could act as
 * somebody else. */
#ifndef AWS_CREDENTIAL_SOURCE_H
#define AWS_CREDENTIAL_SOURCE_H

#include <uv.h>

#include "aws/http.h"
#include "aws/partition.h"
#include "aws/credential.h"
#include "aws/sts.h"

struct credential_source {
    uv_loop_t *loop;
    struct aws_http *http;
    char session_name[65];              /* "noctua-n1" */
    char region[AWS_REGION_SIZE];       /* the node's own, if it is one of AWS's */
    struct credential_process *process; /* under way; NULL: none */
    bool stopped;
};

/* region: NULL is fine. */
void credential_source_init(struct credential_source *source, uv_loop_t *loop,
                            struct aws_http *http, const char *node, const char *region);

/* The region whose services are asked: the first that is one of AWS's of AWS_REGION,
 * AWS_DEFAULT_REGION, the profile's and the node's own; else us-east-1. */
void credential_find_region(const char *node_region, char ret_region[AWS_REGION_SIZE]);
void credential_find_sts_regions(const struct credential_source *source, struct sts_regions *ret);

/* on_result may fire from inside the call (environment and files). The source outlives it. One at a
 * time. */
void credential_source_fetch(struct credential_source *source, credential_cb on_result,
                             void *context);

/* What is under way here ends soon, and sends nothing any more. */
void credential_source_stop(struct credential_source *source);

#endif
