/* Warns about record values that are valid in a spec, but won't work: Route 53 would refuse them,
 * they resolve to nothing, or a move between them has no effect (config/name_findings.h). This file
 * makes no DNS look-ups, so it reports only problems that are certain from the spec alone. Source:
 * Route 53 API reference, AliasTarget. */
#include "config/name_findings.h"

#include <assert.h>
#include <arpa/inet.h>
#include <string.h>

#include "base/text.h"
#include "config/alias_zone.h"
#include "reader.h"

struct judged {
    const struct spec *spec;
    const struct spec_service *service;
    const struct spec_record *record;
    struct name_findings *findings;
};

static const char *name_of_region(const struct judged *judged, uint32_t region) {
    return judged->spec->regions[region].name;
}

static const char *last_label(const char *name) {
    const char *dot = strrchr(name, '.');
    return dot == NULL ? name : dot + 1;
}

/* Each AWS region has its own hosted zone IDs for its endpoints, so a shared ID is a mistake. Looks
 * for an earlier region of the spec whose alias has the same zone_id as this region's, although the
 * two aliases point to endpoints in different AWS regions. Returns that region, or NONE_INDEX.
 * Skips regions whose correct ID Noctua knows, because judge_zone_id checks those against the known
 * ID. */
static uint32_t find_same_zone_id(const struct judged *judged, uint32_t region) {
    const struct spec_record_value *value = &judged->record->value[region];
    char own[NAME_SIZE], others[NAME_SIZE];
    for (uint32_t r = 0; r < region && alias_target_region(value->text, own); r++) {
        const struct spec_record_value *other = &judged->record->value[r];
        if (text_equal(other->zone_id, value->zone_id) &&
            alias_zone_expected(other->text) == NULL && alias_target_region(other->text, others) &&
            !text_equal(own, others)) {
            return r;
        }
    }
    return NONE_INDEX;
}

/* Checks the zone_id of a Route 53 alias when Noctua doesn't know the correct ID for the alias's
 * target. Returns the reason why the alias's zone_id must be wrong, or NULL if it may be right. */
static const char *why_not_zone_of_target(const struct judged *judged, uint32_t region) {
    const struct spec_record *record = judged->record;
    const struct spec_record_value *value = &record->value[region];
    bool is_own_zone = text_equal(value->zone_id, judged->service->zones[record->zone].id);
    if (name_is_within(value->text, reader_domain(record->name))) {
        return is_own_zone || alias_target_kind(value->text) != ALIAS_TARGET_OTHER
                   ? NULL
                   : "an alias can't lead into another of your zones; write this zone's id, or "
                     "use `cname`";
    }
    /* If the alias's zone_id is that of the record's own zone, the alias's target must be in that
     * zone. To test that, compare only the last labels of the target's name and the record's name,
     * because a private zone may be a whole top-level domain, such as "internal". */
    if (is_own_zone && (alias_target_kind(value->text) != ALIAS_TARGET_OTHER ||
                        !text_equal(last_label(value->text), last_label(record->name)))) {
        return "that is the record's own zone; write the id that AWS gives for the target";
    }
    if (alias_zone_is_known(value->zone_id)) {
        return "that zone holds other endpoints; write the id that AWS gives for the target";
    }
    if (find_same_zone_id(judged, region) != NONE_INDEX) {
        return "another region has the same id, but each has its own; check both ids";
    }
    return NULL;
}

static void judge_zone_id(const struct judged *judged, uint32_t region) {
    const struct spec_record_value *value = &judged->record->value[region];
    if (value->zone_id[0] == '\0') {
        return;
    }
    const char *expected = alias_zone_expected(value->text);
    const char *why = expected == NULL ? why_not_zone_of_target(judged, region)
                      : text_equal(expected, value->zone_id) ? NULL
                                                             : "write zone_id: ";
    if (why != NULL) {
        name_findings_add(judged->findings, NAME_REFUSED,
                          "%.60s: Route 53 would refuse the alias for %s, because %.80s isn't in "
                          "zone %s: %s%s",
                          judged->record->name, name_of_region(judged, region), value->text,
                          value->zone_id, why, expected == NULL ? "" : expected);
    }
}

/* Whether the record's target leads back to the record through the service's own records. */
static bool is_loop(const struct judged *judged, uint32_t region) {
    const struct spec_service *service = judged->service;
    const struct spec_record *at = judged->record;
    for (uint32_t hops = 0; at != NULL && hops < service->record_count; hops++) {
        const char *target = at->value[region].text;
        if (text_equal(target, judged->record->name)) {
            return true;
        }
        at = NULL;
        for (uint32_t i = 0; i < service->record_count; i++) {
            const struct spec_record *next = &service->records[i];
            if (next->kind != RECORD_VALUES && next->zone == judged->record->zone &&
                text_equal(next->name, target)) {
                at = next;
            }
        }
    }
    return false;
}

static void judge_target(const struct judged *judged, uint32_t region) {
    const struct spec_record *record = judged->record;
    const char *target = record->value[region].text;
    struct in_addr address;
    if (inet_pton(AF_INET, target, &address) == 1) {
        name_findings_add(judged->findings, NAME_LEADS_NOWHERE,
                          "%.80s leads nowhere in %s, because %s is taken for a DNS name; write "
                          "`type: A` and `values`",
                          record->name, name_of_region(judged, region), target);
    } else if (is_loop(judged, region)) {
        name_findings_add(judged->findings, NAME_REFUSED,
                          "%.80s leads back to itself in %s, so it can't take users there; "
                          "write a name that belongs to that region alone",
                          record->name, name_of_region(judged, region));
    } else if (record->kind == RECORD_ALIAS) {
        judge_zone_id(judged, region);
    }
}

/* Returns true if the name is a registered domain such as "example.com", and so must be the apex of
 * its zone. A name such as "shop.internal" doesn't count, because its private zone may be the
 * top-level domain "internal". */
static bool is_registered_domain(const char *name) {
    const char *top = last_label(name);
    return reader_domain(name) == name && reader_wildcard_parent(name) == NULL &&
           (strlen(top) == 2 || text_equal(top, "com") || text_equal(top, "net") ||
            text_equal(top, "org"));
}

/* Adds a warning if a move from the service's home region to the region `to` wouldn't send the
 * record's users anywhere else. */
static void judge_move(const struct judged *judged, uint32_t to) {
    const struct spec_record *record = judged->record;
    uint32_t home = judged->service->home;
    const char *before = record->value[home].text, *after = record->value[to].text;
    if (before[0] != '\0' && name_values_are_same(before, after)) {
        name_findings_add(judged->findings, NAME_NO_EFFECT,
                          "%.80s is the same for %s and %s: a move between them changes nothing",
                          record->name, name_of_region(judged, home), name_of_region(judged, to));
        return;
    }
    enum alias_target_kind kind = alias_target_kind(before);
    if (record->kind == RECORD_VALUES || kind != alias_target_kind(after)) {
        return;
    }
    if (kind == ALIAS_TARGET_CLOUDFRONT) {
        name_findings_add(judged->findings, NAME_NO_EFFECT,
                          "%.80s: a move between CloudFront distributions takes no user anywhere, "
                          "because CloudFront chooses one by the name that the browser asks for; "
                          "keep one distribution, and move the name of its origin",
                          record->name);
    } else if (kind == ALIAS_TARGET_S3_WEBSITE) {
        name_findings_add(judged->findings, NAME_NO_EFFECT,
                          "%.80s: a move between S3 websites can't work, because S3 serves the one "
                          "bucket that has the name that the browser asks for; put CloudFront with "
                          "an origin group before the buckets",
                          record->name);
    }
}

void spec_judge_record(const struct spec *spec, uint32_t service, uint32_t record,
                       struct name_findings *findings) {
    assert(service < SERVICE_MAX && record < spec->services[service].record_count);
    const struct spec_service *s = &spec->services[service];
    const struct judged judged = {spec, s, &s->records[record], findings};
    if (judged.record->kind == RECORD_CNAME && is_registered_domain(judged.record->name)) {
        name_findings_add(findings, NAME_REFUSED,
                          "%.80s is the apex of its zone, where Route 53 refuses a CNAME; write "
                          "`alias` or `values`",
                          judged.record->name);
    }
    for (uint32_t r = 0; r < spec->region_count && judged.record->kind != RECORD_VALUES; r++) {
        if (spec_may_serve(spec, service, r)) {
            judge_target(&judged, r);
        }
    }
    for (uint32_t t = 0; t < s->target_count; t++) {
        judge_move(&judged, s->targets[t]);
    }
}
