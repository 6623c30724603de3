/* Takes the place of coordinator/aws/vcpu_quota.c. The simulated AWS has no Service Quotas, so no
 * quota is ever known, as for a node without the permission. */
#include "aws/vcpu_quota.h"

void vcpu_quota_ask(struct aws_client *client, const struct vcpu_pool *pool, bool asks_default,
                    vcpu_quota_cb on_read, void *context) {
    (void)client, (void)pool, (void)asks_default;
    on_read(context, VCPU_DENIED, VCPU_UNKNOWN);
}
