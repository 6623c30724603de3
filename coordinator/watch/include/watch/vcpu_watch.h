/* The leader reads the vCPU quotas that limit how far the services' workloads can scale at AWS, so
 * that `noctuactl ready` can compare a standby's quota with the active region's. The capacity watch
 * says which quotas matter. Workloads with the same quota, region and role share one reading. */
#ifndef WATCH_VCPU_WATCH_H
#define WATCH_VCPU_WATCH_H

#include "aws/vcpu_quota.h"
#include "poller/poller.h"
#include "readings/table.h"

/* The minimum time between AWS's answer about one vCPU quota and the next such request. This is
 * also the poller's tick interval. */
#define VCPU_WATCH_GAP_MS 1000

struct aws_session;
struct vcpu_watch;

/* Creates the poller that reads vCPU quotas. Each poll makes at most one request. */
struct vcpu_watch *vcpu_watch_create(const struct poller_options *options, struct aws_session *aws);

/* Schedules a read of the vCPU quota that `pool` identifies (by kind, region and role), unless the
 * last reading is recent. Returns a pointer to the reading, which the watch updates in place and
 * which stays valid as long as the watch exists. Returns NULL if the pool has no quota, or if the
 * watch already tracks too many quotas. */
const struct quota_reading *vcpu_watch_want(struct vcpu_watch *watch, const struct vcpu_pool *pool);

#endif
