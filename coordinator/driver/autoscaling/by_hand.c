/* Writes the lines of `plan --shell` that scale up an Auto Scaling group with the AWS CLI.
 * aws_by_hand sets the variables that these lines use. */
#include "driver/by_hand.h"
#include "place.h"

/* These lines raise only the group's minimum and maximum. The group then raises its desired
 * capacity to the new minimum by itself. */
static const char raise_lines[] =
    "    bounds=$(aws autoscaling describe-auto-scaling-groups --region \"$region\" \\\n"
    "      --auto-scaling-group-names \"$name\" \\\n"
    "      --query 'AutoScalingGroups[].[MinSize,MaxSize]' --output text)\n"
    "    set -- ${bounds:?there is no group $name}\n"
    "    aws autoscaling update-auto-scaling-group --region \"$region\" --auto-scaling-group-name "
    "\"$name\" \\\n"
    "      --min-size \"$(larger \"$copies\" \"$1\")\" --max-size \"$(larger \"$copies\" "
    "\"$2\")\"\n";

enum error_code autoscaling_by_hand(const struct by_hand *move, uint32_t target_number,
                                    struct error *error) {
    return aws_by_hand(move, target_number, raise_lines, error);
}
