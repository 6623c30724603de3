/* Once a minute, the leader counts the replicas (pods, tasks or instances) in each region of every
 * service that has `capacity` in the spec. The readings tell how many replicas the next move needs,
 * how many each standby has, and whether scaling the standby up would work. `noctuactl status` and
 * `noctuactl ready` show them. */
#ifndef WATCH_CAPACITY_WATCH_H
#define WATCH_CAPACITY_WATCH_H

#include <stdint.h>

#include "driver/capacity.h"
#include "poller/poller.h"
#include "watch/vcpu_watch.h"

struct capacity_watch;

/* Creates the poller (poller/poller.h) that counts each service's pods, tasks or instances. The
 * poller also counts them again as soon as a move's step has finished scaling them. Whenever
 * it reads a workload (such as an ECS service), it asks `quotas` to read the AWS vCPU quota that
 * limits that workload. `quotas` may be NULL. */
struct capacity_watch *capacity_watch_create(const struct poller_options *options,
                                             struct vcpu_watch *quotas);

#endif
