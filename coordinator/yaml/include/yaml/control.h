/* The control targets of a node: hosts that it must reach for its reports to count, since one that
 * is itself cut off would call every region down. They are of use only outside the regions where
 * services run: a target that fails together with such a region silences the node at that moment,
 * and one in the node's own region is reached also when the region is cut off. Where a host stands
 * is known only as far as its name tells: "sts.us-west-2.amazonaws.com". Pure. */
#ifndef YAML_CONTROL_H
#define YAML_CONTROL_H

#include "yaml/config.h"
#include "core/spec.h"

/* So many of `total` must be reached: half of them, rounded up. */
uint32_t control_need(uint32_t total);

/* "us-east-1" and the like. */
bool control_is_aws_region(const char *name);

/* A sentence about the first target that lies in a region where services may run; false: there is
 * none, as far as names tell. */
bool control_warn(const struct config_address *targets, uint32_t count, const struct spec *spec,
                  char *text, size_t size);

/* The spec's regions (bits of places) without which too few targets are left, as far as names
 * tell. */
uint32_t control_needed_regions(const struct node_config *config, const struct spec *spec);

/* What can be told without a spec, as warnings: targets in the node's own region, and a region
 * whose loss leaves too few. */
void control_check(const struct node_config *config, struct spec_findings *findings);

#endif
