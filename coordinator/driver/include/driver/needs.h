/* What every node needs for a spec: rights, secrets, and hosts that it must reach. Each kind of
 * target declares its own needs in its folder's needs.c. Pure; `noctuactl` links it, too. */
#ifndef DRIVER_NEEDS_H
#define DRIVER_NEEDS_H

#include <stdint.h>

#include "yaml/notify.h"
#include "core/spec.h"

#define NEED_WORD_MAX 4

/* A statement of an IAM policy. */
struct aws_need {
    const char *role, *external_id;     /* whose policy; NULL or "": the node's own, none */
    const char *actions[NEED_WORD_MAX]; /* NULL behind the last */
    const char *resource;
    const char *condition_key, *condition_value; /* StringEquals; NULL: no condition */
};

/* A rule of an RBAC Role in a cluster. */
struct rbac_need {
    const char *cluster, *namespace;
    const char *group, *resource;
    const char *name;                 /* NULL: every object */
    const char *verbs[NEED_WORD_MAX]; /* NULL behind the last */
};

struct host_need {
    const char *host;  /* NULL: the spec doesn't tell; `words` say where to look it up */
    uint16_t port;     /* TCP; 0: likewise */
    const char *key;   /* of the spec, which brings the need: "checks" */
    const char *words; /* for people */
};

/* Whoever collects the needs. A need may be told more than once; no text outlives its call. */
struct needs {
    const struct spec *spec;
    void (*on_aws)(void *context, const struct aws_need *need);
    void (*on_rbac)(void *context, const struct rbac_need *need);
    void (*on_host)(void *context, const struct host_need *need);
    /* `secret`: "env:NAME", "file:NAME" in the secrets directory, or "file:/PATH". */
    void (*on_secret)(void *context, const char *secret, const char *key);
    void *context;
};

/* Tells every need of a valid spec, and of its receivers of messages. */
void needs_tell(const struct needs *needs, const struct notify *notify);

/* --- for the kinds of target --- */

/* route53_needs(), ...: of one service; nothing, if it has no target of that kind. */
#define X(number, NAME, word, ...) void word##_needs(const struct needs *needs, uint32_t service);
#include "core/target_kinds.def"

/* Calls back for each of the service's capacities of that kind, in each region that may serve. */
void needs_each_capacity(const struct needs *needs, uint32_t service, enum target_kind kind,
                         void (*on_capacity)(const struct needs *needs, const char *settings,
                                             const char *region));

/* Tells the statement. With a role, also what assuming the role needs. */
void needs_aws(const struct needs *needs, const struct aws_need *need);
/* The host API.REGION.amazonaws.com, or that of the region's partition. */
void needs_aws_host(const struct needs *needs, const char *api, const char *region, const char *key,
                    const char *words);
/* Route 53's one host. */
void needs_route53_host(const struct needs *needs, const char *key);
/* "aws", "aws-cn", ...: for ARNs, of the spec's regions. */
const char *needs_partition(const struct needs *needs);

/* A file as a check or a URI names it; "": none. */
void needs_file(const struct needs *needs, const char *name, const char *key);
/* Nothing, unless the text is a reference to a secret. */
void needs_secret(const struct needs *needs, const char *text, const char *key);

#endif
