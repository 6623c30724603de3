/* Finds the settings of a CloudWatch alarm that can make its state misleading as a sign of a
 * region's health. This code does no I/O. */
#ifndef AWS_CLOUDWATCH_DOUBTS_H
#define AWS_CLOUDWATCH_DOUBTS_H

#include "aws/xml_document.h"
#include "config/sources.h"

/* Returns the reasons to distrust the alarm's state, and how long the alarm can stay in the state
 * ALARM after its cause has ended. `reply` is a reply to DescribeAlarms, and `alarm` is the element
 * of one alarm in it. */
struct source_doubts cloudwatch_find_doubts(const struct xml_document *reply,
                                            const struct xml_node *alarm);

#endif
