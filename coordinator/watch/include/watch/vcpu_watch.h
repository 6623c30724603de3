/* The leader reads the vCPU quotas that limit the capacities at AWS, so that `noctuactl ready` can
 * compare a standby's quota with the active region's. The capacity watch says which quotas matter.
 * Capacities with the same quota, region and role share one reading. */
#ifndef WATCH_VCPU_WATCH_H
#define WATCH_VCPU_WATCH_H

#include "aws/vcpu_quota.h"
#include "poller/poller.h"

/* The least time from an answer to the next request, and the tick of the poller. */
#define VCPU_WATCH_GAP_MS 1000

struct vcpu_reading {
    const char *name; /* the quota's name, for people */
    uint32_t vcpus;   /* VCPU_UNKNOWN before the first answer, and without the permission */
};

struct aws_session;
struct vcpu_watch;

/* Creates the poller. Each poll makes at most one request. */
struct vcpu_watch *vcpu_watch_create(const struct poller_options *options, struct aws_session *aws);

/* Has the pool's quota read, unless the last reading is recent. The result stays valid as long as
 * the watch, which updates it. Returns NULL if there is no quota to read. */
const struct vcpu_reading *vcpu_watch_want(struct vcpu_watch *watch, const struct vcpu_pool *pool);

#endif
