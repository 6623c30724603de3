/* Creates one driver for each kind of target when the node starts (wiring.c). A timer of round.c
 * then calls node_prepare_drivers to keep the drivers' credentials fresh. */
#include "main/node.h"

#include "base/text.h"
#include "aws/client.h"
#include "driver/capacity.h"
#include "driver/latch.h"
#include "driver/mongo.h"
#include "driver/rfc2136.h"
#include "driver/route53.h"

static const struct address_book *find_addresses(void *context, const char *service) {
    const struct noctuad *node = context;
    return probe_mongo_addresses(node->observer.sets, service);
}

static void create_mongo_driver(struct noctuad *node) {
    node->mongo = mongo_client_create(node->loop, 0);
    struct mongo_driver_options options = {
        .loop = node->loop,
        .clock = node->clock,
        .client = node->mongo,
        .find_addresses = find_addresses,
        .context = node,
        .cluster = node->config.cluster,
        .secrets = node->config.secrets,
    };
    node->drivers[KIND_MONGO] = mongo_driver_create(&options);
}

enum error_code node_create_drivers(struct noctuad *node, struct error *error) {
    const struct credentials_options credentials = {
        .loop = node->loop,
        .clock = node->clock,
        .entropy = node->entropy,
        .node = node->config.node,
        .region = node->config.region,
    };
    if (aws_session_create(&credentials, &node->aws, error) != ERROR_OK) {
        return error->code;
    }
    struct route53_options route53 = {
        .loop = node->loop,
        .clock = node->clock,
        .entropy = node->entropy,
        .aws = node->aws,
        .name_server = node->config.inspect.name_server,
    };
    struct rfc2136_options rfc2136 = {
        .loop = node->loop,
        .clock = node->clock,
        .entropy = node->entropy,
        .secrets = node->config.secrets,
        .name_server = node->config.inspect.name_server,
    };
    struct capacity_options capacity = {
        .loop = node->loop,
        .clock = node->clock,
        .aws = node->aws,
        .secrets = node->config.secrets,
        .data = node->config.data,
    };
    struct latch_options latch = {.aws = node->aws, .cluster = node->config.cluster};
    create_mongo_driver(node);
    node->drivers[KIND_RFC2136] = rfc2136_create(&rfc2136);
    enum error_code code = route53_create(&route53, &node->drivers[KIND_ROUTE53], error);
    code = code == ERROR_OK ? latch_create(&latch, &node->drivers[KIND_LATCH], error) : code;
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    if (code == ERROR_OK) {                                                                        \
        code = word##_create(&capacity, &node->drivers[number], error);                            \
    }
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY
    return code;
}

static void prepare_zones(struct noctuad *node, const struct spec_service *service) {
    for (uint32_t z = 0; z < service->zone_count; z++) {
        const struct driver_target target = {FAMILY_ZONE, .zone.spec = service->zones[z]};
        driver_prepare(node->drivers[spec_zone_kind(&service->zones[z])], &target);
    }
    if (spec_has_latch(service)) {
        const struct driver_target target = {FAMILY_LATCH, .latch.bucket = service->latch.bucket};
        driver_prepare(node->drivers[KIND_LATCH], &target);
    }
}

static void prepare_capacity(struct noctuad *node, const struct spec *spec, uint32_t s) {
    const struct spec_service *service = &spec->services[s];
    for (uint32_t c = 0; c < service->capacity_count; c++) {
        for (uint32_t r = 0; r < spec->region_count; r++) {
            struct driver_target target = {.family = FAMILY_CAPACITY};
            (void)TEXT_COPY(target.capacity.settings, service->capacity[c].settings);
            (void)TEXT_COPY(target.capacity.region, spec->regions[r].name);
            if (spec_may_serve(spec, s, r)) {
                driver_prepare(node->drivers[service->capacity[c].kind], &target);
            }
        }
    }
}

/* This runs on every node, not only on the leader. A node that becomes the leader during an outage
 * then has its credentials already, and needn't ask STS or EKS for them. */
void node_prepare_drivers(struct noctuad *node) {
    const struct spec *spec = &node->state->spec;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        prepare_zones(node, &spec->services[s]);
        prepare_capacity(node, spec, s);
    }
}
