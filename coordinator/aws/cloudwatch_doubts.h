/* Reads the fields of a CloudWatch alarm that change what its state means. Pure. */
#ifndef AWS_CLOUDWATCH_DOUBTS_H
#define AWS_CLOUDWATCH_DOUBTS_H

#include "aws/xml_document.h"
#include "config/sources.h"

/* `alarm` is a member of one of the lists in a reply to DescribeAlarms. */
struct source_doubts cloudwatch_find_doubts(const struct xml_document *reply,
                                            const struct xml_node *alarm);

#endif
