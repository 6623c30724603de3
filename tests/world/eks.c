/* EKS: where a region's cluster is, and by which certificate it is known.
 * Source: EKS API reference, DescribeCluster. */
#include <stdlib.h>

#include "aws_api.h"

void eks_execute(struct world *world, struct aws_request *request) {
    struct buffer document = {0};
    json_t *json =
        world->describe_cluster != NULL
            ? world->describe_cluster(world->kubernetes, request->region, request->cluster)
            : NULL;
    if (json == NULL) {
        aws_request_fail(world, request, 404, "ResourceNotFoundException",
                         "No cluster found for name: %s.", request->cluster);
        return;
    }
    char *text = json_dumps(json, JSON_COMPACT);
    buffer_append_text(&document, text);
    free(text);
    json_decref(json);
    aws_request_reply(world, request, 200, &document);
}
