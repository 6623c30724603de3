/* Finds out in which region a control host is, and warns about badly placed control hosts. A
 * control host (`target` in this file) is a host that a node probes to test its own network (see
 * config/control.h). */
#include "config/control.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/aws_partition.h"
#include "base/text.h"
#include "core/mongo_region.h"
#include "spec/reader.h"

#define ADVICE_OUTSIDE "Name hosts in regions where no service runs"

uint32_t control_need(uint32_t total) {
    return (total + 1) / 2;
}

/* An AWS region's name is two letters, some words and a digit, joined by hyphens. */
bool control_is_aws_region(const char *name) {
    size_t length = strlen(name);
    bool ends =
        length > 5 && name[length - 2] == '-' && name[length - 1] >= '1' && name[length - 1] <= '9';
    /* Also accept any name with the form of a region's name, because AWS may have added regions
     * that aws_partition_find doesn't know. */
    return aws_partition_find(name) != NULL ||
           (ends && name[2] == '-' && strspn(name, "abcdefghijklmnopqrstuvwxyz-") == length - 1);
}

/* Copies the label of a host name that begins at *at, and moves *at to the next label. Returns
 * false if no label is left. */
static bool next_part(const char **at, char part[NAME_SIZE]) {
    size_t length = strcspn(*at, ".");
    if (length == 0) {
        return false;
    }
    (void)snprintf(part, NAME_SIZE, "%.*s", (int)length, *at);
    *at += length + ((*at)[length] == '.' ? 1 : 0);
    return true;
}

/* Returns true if the region's name is one of the labels of the host name. The name of an AWS
 * region is distinctive enough to count also as part of a label, as in
 * "api-us-east-1.example.com". */
static bool lies_in(const char *host, const char *region) {
    const char *ends = control_is_aws_region(region) ? ".-" : ".";
    size_t length = strlen(region);
    for (const char *at = host; *at != '\0'; at++) {
        if ((at == host || strchr(ends, at[-1]) != NULL) && strncasecmp(at, region, length) == 0 &&
            strchr(ends, at[length]) != NULL) {
            return true;
        }
    }
    return false;
}

/* --- locating a control host by comparing it with each region's known addresses --- */

struct search {
    const struct config_address *target;
    /* Bitmasks of the regions in which the control host `target` may be located. A region is in
     * `by_host` if one of its known addresses (of a check, DNS record, MongoDB member or node) has
     * the same host as `target`. It is also in `by_port` if that address has the same port too. */
    uint32_t by_host, by_port;
};

static size_t length_without_dot(const char *host, size_t length) {
    return length > 0 && host[length - 1] == '.' ? length - 1 : length;
}

static bool is_host(const struct config_address *target, const char *host, size_t length) {
    length = length_without_dot(host, length);
    return length == length_without_dot(target->host, strlen(target->host)) &&
           strncasecmp(host, target->host, length) == 0;
}

static void compare(struct search *search, const char *host, uint16_t port, uint32_t regions) {
    if (is_host(search->target, host, strlen(host))) {
        search->by_host |= regions;
        search->by_port |= port == search->target->port ? regions : 0;
    }
}

/* Returns true if the URL's host begins with the name of the control host `target`. This cheap test
 * lets the caller skip most URLs without parsing them. Speed matters because the search runs for
 * each of the node's periodic reports to the leader. */
static bool may_have_host(const char *url, const struct config_address *target) {
    const char *host = url + strcspn(url, "/");
    host += strspn(host, "/[");
    size_t length = length_without_dot(target->host, strlen(target->host));
    return url[0] != '\0' && strncasecmp(host, target->host, length) == 0;
}

static void compare_checks(struct search *search, const struct spec_service *service,
                           uint32_t region) {
    for (uint32_t i = 0; i < service->check_count; i++) {
        const char *text = service->checks[i].url[region];
        struct url url;
        if (may_have_host(text, search->target) && url_parse(text, &url) == NULL) {
            uint16_t usual_port = text_equal(url.scheme, "https") ? 443 : 80;
            compare(search, url.host, url.port != 0 ? url.port : usual_port, region_bit(region));
        }
    }
}

static void compare_records(struct search *search, const struct spec_service *service,
                            uint32_t region) {
    for (uint32_t i = 0; i < service->record_count; i++) {
        for (const char *line = service->records[i].value[region].text; *line != '\0';) {
            size_t length = strcspn(line, "\n");
            search->by_host |= is_host(search->target, line, length) ? region_bit(region) : 0;
            line += length + (line[length] == '\n');
        }
    }
}

static void compare_spec(struct search *search, const struct spec *spec) {
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t r = 0; r < spec->region_count; r++) {
            compare_checks(search, &spec->services[s], r);
            compare_records(search, &spec->services[s], r);
        }
    }
}

static uint32_t regions_of_tag(const struct spec *spec, const char *tag) {
    const char *names[REGION_MAX] = {NULL};
    uint32_t regions = 0;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        names[r] = spec->regions[r].name;
    }
    for (uint32_t r = 0; r < spec->region_count; r++) {
        struct mongo_region region = mongo_region_at(names, spec->region_count, r);
        regions |= mongo_region_has_tag(&region, tag) ? region_bit(r) : 0;
    }
    return regions;
}

static void compare_members(struct search *search, const struct spec *spec,
                            const struct roster *roster) {
    for (uint32_t i = 0; i < MONGO_MEMBER_MAX && roster->hosts[i][0] != '\0'; i++) {
        const struct roster_member *member = &roster->members[i];
        for (uint32_t h = 0; h <= MONGO_HORIZON_MAX; h++) {
            struct config_address address;
            if (value_parse_address(h == 0 ? roster->hosts[i] : member->horizons[h - 1],
                                    &address) &&
                is_host(search->target, address.host, strlen(address.host))) {
                compare(search, address.host, address.port, regions_of_tag(spec, member->tag));
            }
        }
    }
}

static void compare_nodes(struct search *search, const struct node_config *config,
                          const struct state *state) {
    for (uint32_t i = 0; i < config->peer_count; i++) {
        const struct config_peer *peer = &config->peers[i];
        uint32_t node = state_find_node_name(state, peer->name);
        if (node != NONE_INDEX) {
            compare(search, peer->address.host, peer->address.port,
                    region_bit(spec_find_region(&state->spec, state->nodes[node].region)));
        }
    }
}

/* Works out where a control host (a host that a node probes to test its own network) is located,
 * and returns a bitmask of regions. The caller has compared the host with the addresses of each
 * region's checks, DNS records, nodes and MongoDB members, and put the matches in `search`. If the
 * host matches in exactly one region, that region is chosen. If it matches in several, as when all
 * regions run on one machine, the port must match too; unless that leaves exactly one region, none
 * is chosen. Any region whose name appears in the host name is then added. */
static uint32_t conclude(const struct search *search, const struct spec *spec) {
    uint32_t regions = __builtin_popcount(search->by_host) == 1   ? search->by_host
                       : __builtin_popcount(search->by_port) == 1 ? search->by_port
                                                                  : 0;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        regions |= lies_in(search->target->host, spec->regions[r].name) ? region_bit(r) : 0;
    }
    return regions;
}

/* Returns a bitmask of the regions whose failure would currently make `target` unreachable.
 * `target` is a control host, which a node probes to test its own network. */
static uint32_t find_regions(const struct config_address *target, const struct node_config *config,
                             const struct state *state) {
    struct search search = {.target = target};
    uint32_t regions = 0;
    compare_spec(&search, &state->spec);
    compare_nodes(&search, config, state);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        compare_members(&search, &state->spec, &state->services[s].roster);
        /* The service's DNS names, and the host of its `public_url`, lead to the service's active
         * region. So a control host with one of those names fails when that region does. */
        for (uint32_t i = 0; i <= service->record_count; i++) {
            const char *name =
                i < service->record_count ? service->records[i].name : service->public_url.host;
            regions |=
                is_host(target, name, strlen(name)) ? region_bit(state->services[s].active) : 0;
        }
    }
    return regions | conclude(&search, &state->spec);
}

/* --- warnings --- */

bool control_warn(const struct config_address *targets, uint32_t count, const struct spec *spec,
                  char *text, size_t size) {
    for (uint32_t i = 0; i < count; i++) {
        struct search search = {.target = &targets[i]};
        compare_spec(&search, spec);
        uint32_t regions = conclude(&search, spec);
        for (uint32_t r = 0; r < spec->region_count; r++) {
            const char *region = spec->regions[r].name;
            if (spec->regions[r].role == REGION_SERVE && (regions & region_bit(r)) != 0) {
                (void)snprintf(text, size,
                               "control: %.100s lies in %s, where services run: when that region "
                               "fails, this node looks cut off. " ADVICE_OUTSIDE,
                               targets[i].host, region);
                return true;
            }
        }
    }
    return false;
}

static uint32_t count_in(const struct node_config *config, const char *region) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < config->control_count; i++) {
        count += lies_in(config->control[i].host, region);
    }
    return count;
}

uint32_t control_needed_regions(const struct node_config *config, const struct state *state) {
    uint32_t total = config->control_count;
    uint32_t lost[REGION_MAX] = {0};
    uint32_t needed = 0;
    for (uint32_t i = 0; i < total; i++) {
        uint32_t regions = find_regions(&config->control[i], config, state);
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            lost[r] += regions >> r & 1;
            needed |= total - lost[r] < control_need(total) ? region_bit(r) : 0;
        }
    }
    return needed;
}

void control_check(const struct node_config *config, struct spec_findings *findings) {
    uint32_t total = config->control_count;
    for (uint32_t i = 0; i < total; i++) {
        const char *host = config->control[i].host;
        char region[NAME_SIZE];
        if (lies_in(host, config->region)) {
            findings_add(findings, FINDING_WARNING, 0, 0,
                         "control: %.100s lies in %s, this node's own region: the node still "
                         "reaches it when the region is cut off. " ADVICE_OUTSIDE,
                         host, config->region);
            continue;
        }
        while (next_part(&host, region)) {
            uint32_t left = total - count_in(config, region);
            if (control_is_aws_region(region) && left < control_need(total)) {
                findings_add(findings, FINDING_WARNING, 0, 0,
                             "control: when %s fails, %" PRIu32 " of %" PRIu32 " targets are left, "
                             "and this node votes unknown: it must reach half of them. "
                             "Name hosts in two regions where no service runs",
                             region, left, total);
            }
        }
    }
}
