/* Checks where a node's control targets are. Control targets are hosts that the node must reach for
 * its reports to count, because a node that is itself cut off would call every region down. A
 * target is useful only outside the regions where services run. If a target fails together with
 * such a region, the node loses its vote just when the vote is needed. A target in the node's own
 * region stays reachable even when that region is cut off. A host's region is known if its name
 * shows it, as in "sts.us-west-2.amazonaws.com", or if the spec or the group has the same address
 * for a region. No name is looked up. All functions are pure. */
#ifndef CONFIG_CONTROL_H
#define CONFIG_CONTROL_H

#include "config/config.h"
#include "core/state.h"

/* How many of `total` targets a node must reach: half of them, rounded up. */
uint32_t control_need(uint32_t total);

/* Whether the name has the form of an AWS region, such as "us-east-1". */
bool control_is_aws_region(const char *name);

/* Writes a warning about the first target that lies in a region where services may run. Returns
 * false if no target is known to lie in such a region. */
bool control_warn(const struct config_address *targets, uint32_t count, const struct spec *spec,
                  char *text, size_t size);

/* Returns the regions whose failure would leave this node too few targets. Bit N stands for the
 * spec's region N. */
uint32_t control_needed_regions(const struct node_config *config, const struct state *state);

/* Adds the warnings that need no spec: about targets in the node's own region, and about a region
 * whose failure would leave too few targets. */
void control_check(const struct node_config *config, struct spec_findings *findings);

#endif
