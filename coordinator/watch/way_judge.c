/* Compares the names and addresses in a resolver's answer with a service's records
 * (way_judge.h). */
#include "way_judge.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "config/name_findings.h"

/* Whether the record has this name, or is a wildcard that covers it. */
static bool answers_for(const struct spec_record *record, const char *name) {
    return spec_record_directs_users(record) &&
           (text_equal(record->name, name) ||
            (text_starts_with(record->name, "*.") && text_ends_with(name, record->name + 1)));
}

static const struct spec_record *find_record(const struct spec_service *service, const char *name) {
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        if (name == NULL ? spec_record_directs_users(record) : answers_for(record, name)) {
            return record;
        }
    }
    return NULL;
}

bool way_is_in_doubt(const struct spec_service *service) {
    const char *host = service->public_url.host;
    struct in6_addr address;
    bool is_record = false;
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        is_record =
            is_record || (spec_record_directs_users(record) && text_equal(record->name, host));
    }
    return find_record(service, NULL) != NULL && !is_record &&
           inet_pton(AF_INET, host, &address) != 1 && inet_pton(AF_INET6, host, &address) != 1;
}

static bool has_line(const char *lines, const char *value) {
    while (*lines != '\0') {
        char line[DNS_NAME_SIZE];
        size_t length = strcspn(lines, "\n");
        (void)snprintf(line, sizeof line, "%.*s", (int)length, lines);
        if (name_values_are_same(line, value)) {
            return true;
        }
        lines += length + (lines[length] == '\n');
    }
    return false;
}

/* Returns the regions for which one of the service's records has this name or address. */
static uint32_t find_regions(const struct spec_service *service, const char *value) {
    uint32_t regions = 0;
    for (uint32_t i = 0; i < service->record_count; i++) {
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            regions |= (uint32_t)has_line(service->records[i].value[r].text, value) << r;
        }
    }
    return regions;
}

static bool is_cdn(const char *name) {
    static const char *const domains[] = {"cloudfront.net", "awsglobalaccelerator.com",
                                          "cloudflare.net", "fastly.net",
                                          "akamaiedge.net", "akamai.net",
                                          "azurefd.net",    "azureedge.net"};
    bool is = false;
    for (size_t i = 0; i < ARRAY_LENGTH(domains); i++) {
        is = is || name_is_within(name, domains[i]);
    }
    return is;
}

void way_judge(const struct spec *spec, uint32_t service, const struct name_values *answer,
               const char *alias, struct public_way *way) {
    const struct spec_service *s = &spec->services[service];
    const char *host = s->public_url.host;
    bool names_record = s->public_url.record[0] != '\0';
    const char *record = names_record ? s->public_url.record : find_record(s, NULL)->name;
    const char *first = alias != NULL && alias[0] != '\0' ? alias : answer->chain[0];
    const char *end = first[0] != '\0' ? first : answer->items[0];
    const struct spec_record *passed = NULL;
    uint32_t by_name = 0, by_address = 0;
    bool has_cdn = false;
    for (uint32_t i = 0;
         i <= answer->chain_count && first[0] != '\0' && passed == NULL && by_name == 0; i++) {
        const char *name = i < answer->chain_count ? answer->chain[i] : first;
        passed = find_record(s, name);
        by_name = find_regions(s, name);
        has_cdn = has_cdn || is_cdn(name);
    }
    for (uint32_t i = 0; i < answer->count; i++) {
        by_address |= find_regions(s, answer->items[i]);
    }
    /* A resolver counts a TTL down, so only the longest one that was seen is the real one. */
    uint32_t ttl_s = answer->ttl_s > way->ttl_s ? answer->ttl_s : way->ttl_s;
    *way = (struct public_way){.result = WAY_PAST, .regions = by_name != 0 ? by_name : by_address};
    if (passed != NULL) {
        *way = (struct public_way){.result = WAY_THROUGH};
        (void)TEXT_APPEND(way->words, "%.100s leads through %.100s", host, passed->name);
    } else if (find_record(s, host) != NULL && way->regions != 0) {
        way->result = WAY_HIDDEN;
        (void)TEXT_APPEND(way->words, "%.100s follows %.100s, unless it has a record of its own",
                          host, find_record(s, host)->name);
    } else if (alias == NULL && first[0] == '\0') {
        way->result = WAY_HIDDEN;
        (void)TEXT_APPEND(way->words,
                          "Noctua can't see whether %.100s is an alias of %.100s, because the zone "
                          "is large or not read yet",
                          host, record);
    } else if (way->regions == 0) {
        way->result = has_cdn || !names_record ? WAY_HIDDEN : WAY_PAST;
        (void)TEXT_APPEND(way->words,
                          "%.100s leads to %.100s, and not through a record that Noctua moves. "
                          "Behind a CDN or proxy, Noctua can't see whether the origin is %.100s, "
                          "nor how long that name is cached",
                          host, end, record);
    } else if (first[0] != '\0') {
        (void)TEXT_APPEND(way->words,
                          "%.100s leads to %s through %.100s, which Noctua doesn't move, so users "
                          "won't follow a move: make it a CNAME of %.100s",
                          host, spec->regions[__builtin_ctz(way->regions)].name, end, record);
    } else {
        way->ttl_s = ttl_s;
        (void)TEXT_APPEND(
            way->words,
            "%.100s has the address of %s itself, so users follow a move only if its "
            "DNS provider copies the addresses of %.100s: make it a CNAME of that name",
            host, spec->regions[__builtin_ctz(way->regions)].name, record);
    }
    (void)text_clean(way->words);
}
