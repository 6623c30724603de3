/* Lists what every node needs for a spec: permissions, secrets, and hosts that it must reach. Each
 * kind of target declares its own needs in its folder's needs.c. The code is pure (it does no I/O),
 * and `noctuactl` links it for the command `noctuactl spec needs`. */
#ifndef DRIVER_NEEDS_H
#define DRIVER_NEEDS_H

#include <stdint.h>

#include "config/notify.h"
#include "core/spec.h"

#define NEED_WORD_MAX 4

/* A statement of an IAM policy. */
struct aws_need {
    /* The IAM role whose policy needs the statement, and the external ID for assuming that role. If
     * `role` is NULL or "", the node's own identity needs the statement. If `external_id` is NULL
     * or "", there is no external ID. */
    const char *role, *external_id;
    const char *actions[NEED_WORD_MAX]; /* unused entries are NULL */
    const char *resource;
    /* The statement's StringEquals condition. Both are NULL if it has no condition. */
    const char *condition_key, *condition_value;
};

/* A rule of an RBAC Role in a Kubernetes cluster. */
struct rbac_need {
    const char *cluster, *namespace;
    const char *group, *resource;
    const char *name;                 /* NULL if the rule covers every object */
    const char *verbs[NEED_WORD_MAX]; /* unused entries are NULL */
};

struct host_need {
    /* The name of a host that the nodes must reach. It is NULL if the spec doesn't name the host.
     * In that case the text in `words` tells people where to find the name. */
    const char *host;
    uint16_t port;   /* the TCP port; 0 if the spec doesn't determine it */
    const char *key; /* the spec key that causes the need, such as "checks" */
    /* A description of this host for people. */
    const char *words;
};

/* The callbacks that collect the needs. The same need may be passed more than once. Strings are
 * valid only during the callback. */
struct needs {
    const struct spec *spec;
    void (*on_aws)(void *context, const struct aws_need *need);
    void (*on_rbac)(void *context, const struct rbac_need *need);
    void (*on_host)(void *context, const struct host_need *need);
    /* Is called for each secret that a node needs. `secret` has the form "env:NAME", "file:/PATH",
     * or "file:NAME" for a file in the secrets directory. */
    void (*on_secret)(void *context, const char *secret, const char *key);
    void *context;
};

/* Lists everything that a node needs, by calling the callbacks in `needs`. That covers what the
 * spec requires, and what the receivers of messages in `notify` require. The spec (needs->spec)
 * must be valid. */
void needs_list(const struct needs *needs, const struct notify *notify);

/* --- for the kinds of target --- */

/* Declares WORD_needs() for each kind of target, such as route53_needs(). Each function lists the
 * needs of one service, and lists nothing if the service has no target of that kind. */
#define X(number, NAME, word, ...) void word##_needs(const struct needs *needs, uint32_t service);
#include "core/target_kinds.def"

/* Calls on_capacity for each of the service's capacities of the given kind, once for each region
 * that may serve the service. */
void needs_each_capacity(const struct needs *needs, uint32_t service, enum target_kind kind,
                         void (*on_capacity)(const struct needs *needs,
                                             const struct spec_capacity *capacity,
                                             const char *region));

/* Passes the IAM statement to needs->on_aws. If the statement belongs to a role, also lists what a
 * node needs to assume that role: the permissions at STS, and its hosts. */
void needs_aws(const struct needs *needs, const struct aws_need *need);
/* Lists what a node needs to read a region's vCPU quota. Only a warning of `noctuactl ready`
 * depends on that. */
void needs_vcpu_quota(const struct needs *needs, const char *role, const char *external_id,
                      const char *region);
/* Reports that a node must reach an AWS API in one region. The host is API.REGION.amazonaws.com, or
 * its equivalent in the region's AWS partition. Does nothing if `region` isn't an AWS region. */
void needs_aws_host(const struct needs *needs, const char *api, const char *region, const char *key,
                    const char *words);
/* Reports that a node must reach the host of Route 53's API. All regions of an AWS partition use
 * the same host. */
void needs_route53_host(const struct needs *needs, const char *key);
/* Returns the AWS partition of the spec's regions as ARNs spell it: "aws", "aws-cn" and so on. */
const char *needs_partition(const struct needs *needs);

/* Reports that a node needs the secret file `name`, because a check or a URI in the spec refers to
 * that file. `key` is the spec key with that reference. Does nothing if `name` is "". */
void needs_file(const struct needs *needs, const char *name, const char *key);
/* If `text` is a reference to a secret, such as "env:NAME" or "file:NAME", reports that a node
 * needs this secret. Does nothing for any other text. */
void needs_secret(const struct needs *needs, const char *text, const char *key);

#endif
