/* Reads `dns` of a service: its zones, the fence of each zone, and the latch. records.c reads the
 * records, and own_zone.c the keys of a zone that isn't at Route 53. */
#include "settings.h"

#include <stdio.h>
#include <string.h>

#include "config/control.h"
#include "base/aws_partition.h"
#include "config/name_findings.h"

static const struct value_row zone_rows[] = {
    {"zone", VALUE_OTHER, .required = true,
     .doc = "a hosted zone's id, as in Z1234567890ABC, or with `server` the zone's name"},
    {"server", VALUE_OTHER,
     .doc = "the primary server of an [own zone](../topics/dns.md#an-own-zone), as HOST[:PORT]"},
    {"server_region", VALUE_OTHER, .doc = "that server's region, or `outside`"},
    {"key", VALUE_OTHER, .doc = "`file:NAME` or `env:NAME` that holds its TSIG key"},
    {"role", VALUE_TEXT, VALUE_AT(struct spec_zone, role),
     .doc = "the IAM role to assume for this zone"},
    {"external_id", VALUE_TEXT, VALUE_AT(struct spec_zone, external_id),
     .doc = "the external ID for that role"},
    {"fence", VALUE_OTHER,
     .doc = "name of the fence's TXT record; default: `_noctua-SERVICE.` and the shortest record "
            "name, or an own zone's name"},
    {"latch", VALUE_OTHER,
     .doc = "as {REGION: BUCKET}: moves traffic to that region even while Route 53 takes no "
            "changes (see the [latch](../topics/latch.md))",
     .by_name = true},
    {"mode", VALUE_OTHER, .unlisted = true, .doc = "leave it out: it can only be [records]",
     .schema = "{\"type\": \"array\", \"items\": {\"const\": \"records\"}}"},
    {"records", VALUE_OTHER, .required = true, .doc = "as NAME: {alias: {REGION: target}}",
     .table = &spec_record_keys, .by_name = true},
};
const struct value_table spec_zone_keys = {zone_rows, ARRAY_LENGTH(zone_rows), "dns"};

/* --- the latch: the bucket with the object that moves traffic while records can't be changed
 * (docs/topics/latch.md) --- */

#define BUCKET_MIN 3 /* S3 user guide, "Bucket naming rules" */

/* Whether the text is a bucket's name without dots. S3 allows dots, but its certificates don't
 * cover the host name of such a bucket. */
static bool is_bucket(const char *text) {
    size_t length = strnlen(text, NAME_SIZE);
    return length >= BUCKET_MIN && length < NAME_SIZE && text[0] != '-' &&
           text[length - 1] != '-' &&
           strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == length;
}

/* With a latch, Noctua turns each record into a failover pair and chooses the pair's roles and set
 * identifiers. So the spec must not give its own routing. */
static void check_routing(const struct service_reader *s) {
    for (uint32_t i = 0; i < s->service->record_count; i++) {
        const struct yaml_node *record = s->places->records[i];
        if (s->service->records[i].routing != ROUTING_SIMPLE) {
            find_error_at_key(s->findings, yaml_find(record, "routing"),
                              "routing: with a `latch` Noctua makes a failover pair of each "
                              "record; leave `routing` and `sets` out");
        }
    }
}

static void warn_of_others(const struct service_reader *s, const struct yaml_node *node,
                           uint32_t region) {
    for (uint32_t i = 0; i < s->service->target_count; i++) {
        if (s->service->targets[i] != region) {
            find_warning(s->findings, node, "latch: moves to %s need Route 53's control plane",
                         s->spec->regions[s->service->targets[i]].name);
        }
    }
}

static void store(const struct service_reader *s, uint32_t region, const char *bucket,
                  const struct spec_zone *zone) {
    struct spec_latch *latch = &s->service->latch;
    const char *name = s->spec->regions[region].name;
    latch->region = region;
    (void)TEXT_COPY(latch->bucket.id, bucket);
    (void)TEXT_COPY(latch->bucket.role, zone->role);
    (void)TEXT_COPY(latch->bucket.external_id, zone->external_id);
    (void)snprintf(latch->bucket.fence_name, sizeof latch->bucket.fence_name, "%s.s3.%s.%s", bucket,
                   name, aws_partition_of(name)->domain);
}

/* Reads the latch's only entry, REGION: BUCKET. */
static void read_bucket(const struct service_reader *s, const struct yaml_node *node,
                        const struct spec_zone *zone) {
    uint32_t region = reader_find_region(s, node->key, node->key->text, "latch");
    const char *bucket = reader_text(s, node, "latch");
    if (region == NONE_INDEX || bucket == NULL) {
        return;
    }
    const char *name = s->spec->regions[region].name;
    if (region == s->service->home) {
        find_error_at_key(s->findings, node,
                          "latch: %s is this service's home; name a region that takes over from it",
                          name);
    } else if (!reader_may_serve(s, region)) {
        find_error_at_key(s->findings, node, "latch: %s is no target of this service", name);
    } else if (!control_is_aws_region(name)) {
        find_error_at_key(s->findings, node, "latch: %s is no region of AWS", name);
    } else if (!is_bucket(bucket)) {
        find_error(s->findings, node,
                   "latch: '%.70s' can't be its bucket: 3 to 63 small letters, digits and "
                   "hyphens, and no dots, which TLS doesn't allow there",
                   bucket);
    } else {
        store(s, region, bucket, zone);
        warn_of_others(s, node, region);
        check_routing(s);
    }
}

static void read_latch(const struct service_reader *s) {
    const struct yaml_node *first = NULL;
    bool has_own_zone = false;
    for (uint32_t z = 0; z < s->service->zone_count; z++) {
        has_own_zone = has_own_zone || reader_is_own_zone(s, z);
    }
    for (uint32_t z = 0; z < s->service->zone_count; z++) {
        const struct yaml_node *node = yaml_find(s->places->zones[z], "latch");
        if (node == NULL || text_equal(node->text, "none")) {
            continue;
        }
        if (has_own_zone) {
            find_error_at_key(s->findings, node,
                              "latch: it moves all of a service's records through Route 53, so "
                              "the service can't have a zone with `server`; take one of them out");
        } else if (first != NULL) {
            find_error_at_key(s->findings, node, "latch: one is enough for all zones of a service");
        } else if (reader_expect_mapping(s->findings, node) && s->places->has_home) {
            if (node->count != 1) {
                find_error_at_key(s->findings, node,
                                  "latch: one region with its bucket, as in {us-west-2: BUCKET}");
            } else {
                read_bucket(s, node->first, &s->service->zones[z]);
            }
        }
        first = node;
    }
}

/* --- zones --- */

static void read_mode(const struct service_reader *s, const struct yaml_node *node) {
    bool list = node->kind == YAML_SEQUENCE;
    const struct yaml_node *item = list ? node->first : node;
    if (item == NULL) {
        find_error(s->findings, node, "mode: [records]");
    }
    for (; item != NULL; item = list ? item->next : NULL) {
        const char *text = reader_text(s, item, "mode");
        if (text == NULL || text_equal(text, "records")) {
            continue;
        }
        find_error(s->findings, item,
                   text_equal(text, "health")
                       ? "mode: for %.20s checks write `latch: {REGION: BUCKET}`"
                       : "mode: '%.20s' isn't a mode; leave `mode` out",
                   text);
    }
}

static void read_hosted_zone(const struct service_reader *s, const struct yaml_node *node,
                             struct spec_zone *zone) {
    const struct yaml_node *id = yaml_find(node, "zone");
    if (id != NULL && !reader_is_zone_id(id->text)) {
        find_error(s->findings, id,
                   "zone: the hosted zone's id alone, capital letters and digits, as in "
                   "Z1234567890ABC; a zone outside Route 53 needs `server`");
    } else if (id != NULL) {
        (void)TEXT_COPY(zone->id, id->text);
    }
    if (zone->role[0] != '\0' && !text_starts_with(zone->role, "arn:")) {
        find_error(s->findings, yaml_find(node, "role"),
                   "role: its ARN, as in arn:aws:iam::111122223333:role/noctua-dns");
    }
    settings_need(s, node, "external_id", "role");
    settings_need(s, node, "server_region", "server");
    settings_need(s, node, "key", "server");
}

/* Returns the shortest name of the service's records in this zone, or NULL if there is none. */
static const char *find_shortest_name(const struct spec_service *service, uint32_t place) {
    const char *shortest = NULL;
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        const char *parent = reader_wildcard_parent(record->name); /* lies in the zone, too */
        const char *at = parent != NULL ? parent : record->name;
        if (record->zone == place && (shortest == NULL || strlen(at) < strlen(shortest))) {
            shortest = at;
        }
    }
    return shortest;
}

/* The name of the fence: as given, or "_noctua-SERVICE." and the name of an own zone. A hosted
 * zone's name isn't in the spec, so there the shortest record name takes its place. */
static void read_fence(const struct service_reader *s, uint32_t place,
                       const struct yaml_node *node) {
    struct spec_zone *zone = &s->service->zones[place];
    const struct yaml_node *fence = yaml_find(node, "fence");
    bool is_own = reader_is_own_zone(s, place) && zone->id[0] != '\0';
    s->places->fences[place] = fence != NULL ? fence : node;
    if (fence != NULL) {
        const char *text = reader_template(s, fence, "fence");
        char name[DNS_NAME_SIZE];
        if (text == NULL) {
            return;
        }
        if (strstr(text, "$region") != NULL) {
            find_error(s->findings, fence,
                       "fence: all regions share one fence, so leave $region out");
        } else if (!reader_expand(text, "", s->service->name, name, sizeof name)) {
            find_error(s->findings, fence, "fence: too long");
        } else if (reader_dns_name(s, fence, name, zone->fence_name, "fence") && is_own &&
                   !name_is_within(zone->fence_name, zone->id)) {
            find_error(s->findings, fence, "fence: %.100s isn't in the zone %s", zone->fence_name,
                       zone->id);
            memset(zone->fence_name, 0, sizeof zone->fence_name);
        }
        return;
    }
    const char *parent = is_own ? zone->id : find_shortest_name(s->service, place);
    if (parent == NULL) {
        return; /* a wrong record has been reported already */
    }
    char name[DNS_NAME_MAX + 1] = "";
    if (strlen(s->service->name) + strlen("_noctua-") > 63 ||
        !TEXT_APPEND(name, "_noctua-%s.%s", s->service->name, parent)) {
        find_error_at_key(s->findings, node,
                          "the fence's name would be too long: give `fence`, the name of a TXT "
                          "record in this zone");
    } else {
        (void)TEXT_COPY(zone->fence_name, name);
    }
}

static void read_zone(const struct service_reader *s, const struct yaml_node *node) {
    uint32_t place = s->service->zone_count;
    if (place == ZONE_MAX) {
        find_error(s->findings, node, "dns: more than %d zones in a service", ZONE_MAX);
        return;
    }
    struct spec_zone *zone = &s->service->zones[place];
    if (!value_table_read(&spec_zone_keys, node, node, zone, s->findings)) {
        return;
    }
    s->service->zone_count++;
    s->places->zones[place] = node;
    (reader_is_own_zone(s, place) ? read_own_zone : read_hosted_zone)(s, node, zone);
    const struct yaml_node *mode = yaml_find(node, "mode");
    if (mode != NULL) {
        read_mode(s, mode);
    }
    const struct yaml_node *records = yaml_find(node, "records");
    if (records != NULL && (records->kind != YAML_MAPPING || records->first == NULL)) {
        find_error(s->findings, records, "records: at least one, as NAME: {%s: {REGION: target}}",
                   reader_is_own_zone(s, place) ? "cname" : "alias");
    } else if (records != NULL) {
        for (const struct yaml_node *record = records->first; record != NULL;
             record = record->next) {
            read_record(s, place, record);
        }
    }
    read_fence(s, place, node);
}

/* Gives each own zone that the service names more than once the id NAME@VIEW. The view is called
 * after the zone's key, which is how name servers tell views apart, or else after its server. */
static void name_views(const struct service_reader *s) {
    struct spec_zone *zones = s->service->zones;
    const char *views[ZONE_MAX] = {NULL};
    for (uint32_t z = 0; z < s->service->zone_count; z++) {
        bool has_twin = false, shares_key = false;
        for (uint32_t other = 0; other < s->service->zone_count; other++) {
            bool is_twin = other != z && text_equal(zones[other].id, zones[z].id);
            has_twin |= is_twin;
            shares_key |= is_twin && text_equal(zones[other].key, zones[z].key);
        }
        const char *key = strchr(zones[z].key, ':');
        views[z] = !has_twin || key == NULL ? NULL : shares_key ? zones[z].server : key + 1;
    }
    for (uint32_t z = 0; z < s->service->zone_count; z++) {
        if (views[z] != NULL && zones[z].id[0] != '\0' &&
            !TEXT_APPEND(zones[z].id, "@%s", views[z])) {
            find_error(s->findings, yaml_find(s->places->zones[z], "zone"),
                       "zone: too long for a view, whose name includes that of its `key`");
        }
    }
}

void read_dns(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_none(node)) {
        return;
    }
    bool list = node->kind == YAML_SEQUENCE;
    for (const struct yaml_node *zone = list ? node->first : node; zone != NULL;
         zone = list ? zone->next : NULL) {
        read_zone(s, zone);
    }
    name_views(s);
    read_latch(s);
}
