#include "yaml/control.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define ADVICE_OUTSIDE "Name hosts in regions where no service runs"

uint32_t control_need(uint32_t total) {
    return (total + 1) / 2;
}

/* An AWS region's name is two letters, some words and a digit, joined by hyphens. */
bool control_is_aws_region(const char *name) {
    size_t length = strlen(name);
    bool ends =
        length > 5 && name[length - 2] == '-' && name[length - 1] >= '1' && name[length - 1] <= '9';
    return ends && name[2] == '-' && strspn(name, "abcdefghijklmnopqrstuvwxyz-") == length - 1;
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

static bool lies_in(const char *host, const char *region) {
    char part[NAME_SIZE];
    while (next_part(&host, part)) {
        if (text_equal(part, region)) {
            return true;
        }
    }
    return false;
}

bool control_warn(const struct config_address *targets, uint32_t count, const struct spec *spec,
                  char *text, size_t size) {
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t r = 0; r < spec->region_count; r++) {
            const char *region = spec->regions[r].name;
            if (spec->regions[r].role == REGION_SERVE && lies_in(targets[i].host, region)) {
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

uint32_t control_needed_regions(const struct node_config *config, const struct spec *spec) {
    uint32_t total = config->control_count;
    uint32_t needed = 0;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        if (total - count_in(config, spec->regions[r].name) < control_need(total)) {
            needed |= UINT32_C(1) << r;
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
