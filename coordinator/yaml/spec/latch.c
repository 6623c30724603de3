/* `latch` of a service's `dns`: the bucket with the object that moves traffic while records can't
 * be changed (docs/topics/dns.md#the-latch). */
#include "reader.h"

#include <stdio.h>
#include <string.h>

#include "yaml/control.h"

#define BUCKET_MIN 3 /* S3 user guide, "Bucket naming rules" */

/* Dots are allowed there, and no certificate of S3's is for a host name with them. */
static bool is_bucket(const char *text) {
    size_t length = strnlen(text, NAME_SIZE);
    return length >= BUCKET_MIN && length < NAME_SIZE && text[0] != '-' &&
           text[length - 1] != '-' &&
           strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == length;
}

static bool is_target(const struct spec_service *service, uint32_t region) {
    bool found = false;
    for (uint32_t i = 0; i < service->target_count; i++) {
        found = found || service->targets[i] == region;
    }
    return found;
}

/* The records become a pair, whose roles and sets are Noctua's. */
static void check_routing(const struct service_reader *s) {
    for (uint32_t i = 0; i < s->service->record_count; i++) {
        const struct yaml_node *record = s->places->records[i];
        if (s->service->records[i].routing != ROUTING_SIMPLE) {
            find_error_at_key(s->reader->findings, yaml_find(record, "routing"),
                              "routing: with a `latch` Noctua makes a failover pair of each "
                              "record; leave `routing` and `sets` out");
        }
    }
}

static void warn_of_others(const struct service_reader *s, const struct yaml_node *node,
                           uint32_t region) {
    for (uint32_t i = 0; i < s->service->target_count; i++) {
        if (s->service->targets[i] != region) {
            find_warning(s->reader->findings, node,
                         "latch: moves to %s need Route 53's control plane",
                         s->reader->spec->regions[s->service->targets[i]].name);
        }
    }
}

static void store(const struct service_reader *s, uint32_t region, const char *bucket,
                  const struct spec_zone *zone) {
    struct spec_latch *latch = &s->service->latch;
    const char *name = s->reader->spec->regions[region].name;
    latch->region = region;
    (void)TEXT_COPY(latch->bucket.id, bucket);
    (void)TEXT_COPY(latch->bucket.role, zone->role);
    (void)TEXT_COPY(latch->bucket.external_id, zone->external_id);
    (void)snprintf(latch->bucket.fence_name, sizeof latch->bucket.fence_name,
                   "%s.s3.%s.amazonaws.com%s", bucket, name,
                   text_starts_with(name, "cn-") ? ".cn" : "");
}

/* One region with its bucket. */
static void read_bucket(const struct service_reader *s, const struct yaml_node *node,
                        const struct spec_zone *zone) {
    struct spec_findings *findings = s->reader->findings;
    uint32_t region = reader_find_region(s->reader, node->key, node->key->text, "latch");
    const char *bucket = reader_text(s->reader, node, "latch");
    if (region == NONE_INDEX || bucket == NULL) {
        return;
    }
    const char *name = s->reader->spec->regions[region].name;
    if (region == s->service->home) {
        find_error_at_key(findings, node,
                          "latch: %s is this service's home; name a region that takes over from it",
                          name);
    } else if (!is_target(s->service, region)) {
        find_error_at_key(findings, node, "latch: %s is no target of this service", name);
    } else if (!control_is_aws_region(name)) {
        find_error_at_key(findings, node, "latch: %s is no region of AWS", name);
    } else if (!is_bucket(bucket)) {
        find_error(findings, node,
                   "latch: '%.70s' can't be its bucket: 3 to 63 small letters, digits and "
                   "hyphens, and no dots, which TLS doesn't allow there",
                   bucket);
    } else {
        store(s, region, bucket, zone);
        warn_of_others(s, node, region);
        check_routing(s);
    }
}

void read_latch(const struct service_reader *s) {
    const struct yaml_node *first = NULL;
    for (uint32_t z = 0; z < s->service->zone_count; z++) {
        const struct yaml_node *node = yaml_find(s->places->zones[z], "latch");
        if (node == NULL || (node->kind == YAML_SCALAR && text_equal(node->text, "none"))) {
            continue;
        }
        if (first != NULL) {
            find_error_at_key(s->reader->findings, node,
                              "latch: one is enough for all zones of a service");
        } else if (reader_is_mapping(s->reader, node, "latch") && s->places->has_home) {
            if (node->first == NULL || node->first->next != NULL) {
                find_error_at_key(s->reader->findings, node,
                                  "latch: one region with its bucket, as in {us-west-2: BUCKET}");
            } else {
                read_bucket(s, node->first, &s->service->zones[z]);
            }
        }
        first = node;
    }
}
