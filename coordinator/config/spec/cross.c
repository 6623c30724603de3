/* Checks the rules that compare the parts of a spec with each other, after all parts were read. */
#include "reader.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "config/name_findings.h"
#include "config/spec.h"
#include "config/rds_command.h"
#include "core/pace.h"
#include "core/promise.h"
#include "settings.h"

/* Refuses a check that probes a DNS name which the service moves. Such a check would always test
 * the active region, instead of the region that it is meant for. */
static void check_probed_names(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    const struct service_places *places = &reader->services[service];
    for (uint32_t c = 0; c < s->check_count; c++) {
        bool told = false;
        for (uint32_t region = 0; region < REGION_MAX && !told; region++) {
            struct url url;
            bool is_url = url_parse(s->checks[c].url[region], &url) == NULL;
            for (uint32_t i = 0; is_url && i < s->record_count && !told; i++) {
                told = text_equal(url.host, s->records[i].name);
            }
            if (told) {
                find_error(reader->findings, yaml_find(places->checks[c], "url"),
                           "check '%s' probes %.100s, which this service moves; it would test "
                           "whichever region is active",
                           s->checks[c].name, url.host);
            }
        }
    }
}

static uint16_t port_of(const struct url *url) {
    uint16_t standard = text_equal(url->scheme, "https") ? 443 : 80;
    return url->port != 0 ? url->port : standard;
}

/* The path and query of a valid URL; "" for the root. */
static const char *path_of(const char *url) {
    const char *authority = strstr(url, "://") + strlen("://");
    const char *path = authority + strcspn(authority, "/?#");
    return path + (path[0] == '/');
}

static bool probes_same_place(const struct spec_check *check, const char *a, const char *b) {
    struct url first, second;
    if (check->type == CHECK_CLOUDWATCH) { /* each region has its own alarm of a plain name */
        return text_starts_with(a, "arn:") && text_equal(a, b);
    }
    return strstr(check->source.query, "$region") == NULL && url_parse(a, &first) == NULL &&
           url_parse(b, &second) == NULL && text_equal(first.host, second.host) &&
           port_of(&first) == port_of(&second) && text_equal(path_of(a), path_of(b));
}

bool spec_find_same_url(const struct spec *spec, uint32_t service, uint32_t check,
                        uint32_t ret_regions[2]) {
    const struct spec_check *found = &spec->services[service].checks[check];
    for (uint32_t a = 0; a < spec->region_count; a++) {
        for (uint32_t b = a + 1; b < spec->region_count; b++) {
            if (spec_may_serve(spec, service, a) && spec_may_serve(spec, service, b) &&
                probes_same_place(found, found->url[a], found->url[b])) {
                ret_regions[0] = a;
                ret_regions[1] = b;
                return true;
            }
        }
    }
    return false;
}

/* The readers of checks have already warned of a single URL or alarm without $region. */
static void check_urls_differ(const struct spec_reader *reader, uint32_t service) {
    const struct spec *spec = reader->spec;
    for (uint32_t c = 0; c < spec->services[service].check_count; c++) {
        const struct spec_check *check = &spec->services[service].checks[c];
        const struct yaml_node *node = reader->services[service].checks[c];
        bool is_alarm = check->type == CHECK_CLOUDWATCH;
        const char *key = is_alarm ? "alarm" : "url";
        uint32_t regions[2];
        node = yaml_find(is_alarm ? yaml_find(node, "cloudwatch") : node, key);
        if (node != NULL && node->kind == YAML_MAPPING &&
            spec_find_same_url(spec, service, c, regions)) {
            find_warning(reader->findings, node->key,
                         "%s: %s and %s have the same one, so the check can't tell them apart, and "
                         "the service would stay in a dead region; give each region its own",
                         key, spec->regions[regions[0]].name, spec->regions[regions[1]].name);
        }
    }
}

bool reader_names_region(const char *text, const char *region) {
    for (const char *at = text; (at = strstr(at, region)) != NULL; at++) {
        if ((at == text || !isalnum((unsigned char)at[-1])) &&
            !isalnum((unsigned char)at[strlen(region)])) {
            return true;
        }
    }
    return false;
}

/* Whether the URL has the region's name, or its host is a record's value for that region. */
static bool leads_to_region(const struct spec *spec, const struct spec_service *service,
                            const char *text, uint32_t region) {
    struct url url;
    bool leads = reader_names_region(text, spec->regions[region].name);
    for (uint32_t i = 0; i < service->record_count && url_parse(text, &url) == NULL; i++) {
        leads = leads || name_values_are_same(service->records[i].value[region].text, url.host);
    }
    return leads;
}

/* Whether the check's URL for the region `a` seems to be meant for the region `b`. */
static bool is_url_of_other(const struct spec *spec, const struct spec_service *service,
                            const struct spec_check *check, uint32_t a, uint32_t b) {
    return check->url[b][0] != '\0' && leads_to_region(spec, service, check->url[a], b) &&
           !leads_to_region(spec, service, check->url[a], a);
}

/* Warns of a check whose regions have each other's URL. Every probe and every drill passes with
 * that mistake, and an outage of the standby then sends the users there. */
static void check_urls_unswapped(const struct spec_reader *reader, uint32_t service, uint32_t c) {
    const struct spec *spec = reader->spec;
    const struct spec_service *s = &spec->services[service];
    const struct spec_check *check = &s->checks[c];
    for (uint32_t a = 0; a < spec->region_count; a++) {
        for (uint32_t b = 0; b < spec->region_count; b++) {
            /* One server or alarm may rightly tell about all regions. So require that the URL of
             * `b` is wrong too. */
            if (is_url_of_other(spec, s, check, a, b) &&
                !leads_to_region(spec, s, check->url[b], b)) {
                find_warning(reader->findings, reader->services[service].checks[c]->key,
                             "check '%s' of %s seems to probe %s, so an outage would send users "
                             "into the dead region; give each region its own address",
                             check->name, spec->regions[a].name, spec->regions[b].name);
                return;
            }
        }
    }
}

/* Warns of a `match` that is a part of a usual word for a failure. */
static void check_match(const struct spec_reader *reader, uint32_t service, uint32_t c) {
    static const char *const failures[] = {
        "unhealthy",    "UNHEALTHY",    "unavailable", "UNAVAILABLE", "not ready",   "NOT READY",
        "disconnected", "DISCONNECTED", "unreachable", "not running", "unsuccessful"};
    const struct spec_check *check = &reader->spec->services[service].checks[c];
    for (size_t i = 0; i < ARRAY_LENGTH(failures) && check->match[0] != '\0'; i++) {
        if (strstr(failures[i], check->match) != NULL && check->json[0] == '\0') {
            find_warning(reader->findings, yaml_find(reader->services[service].checks[c], "match"),
                         "match: an answer that says '%s' would pass too; write more of the "
                         "healthy answer, or use `json`",
                         failures[i]);
            return;
        }
    }
}

/* Warns of a check that probes a name below a wildcard record of the service. The name moves with
 * the wildcard unless it has its own record. The spec doesn't show that, so this is only a
 * warning. */
static void check_covered_names(const struct spec_reader *reader, uint32_t service,
                                const struct spec_record *record) {
    const struct spec_service *s = &reader->spec->services[service];
    const char *parent = reader_wildcard_parent(record->name);
    for (uint32_t c = 0; parent != NULL && c < s->check_count; c++) {
        for (uint32_t region = 0; region < REGION_MAX; region++) {
            struct url url;
            if (url_parse(s->checks[c].url[region], &url) == NULL &&
                name_is_within(url.host, parent) && !text_equal(url.host, parent)) {
                find_warning(reader->findings,
                             yaml_find(reader->services[service].checks[c], "url"),
                             "check '%s' probes %.100s; if that name has no record of its own, "
                             "%.100s answers for it, and this service moves that record",
                             s->checks[c].name, url.host, record->name);
                break;
            }
        }
    }
}

/* A move changes all record sets of a zone in one batch, whose size is limited. A simple record is
 * one set. A weighted or failover record is one set for each region. */
static void check_set_counts(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    for (uint32_t zone = 0; zone < s->zone_count; zone++) {
        uint32_t count = spec_record_set_count(reader->spec, service, zone);
        if (count > ZONE_SET_MAX) {
            find_error(reader->findings, reader->services[service].zones[zone],
                       "dns: %u record sets in zone %s; one batch holds %d. Split the service",
                       (unsigned)count, s->zones[zone].id, ZONE_SET_MAX);
        }
    }
}

static void check_zone_names(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    const struct service_places *places = &reader->services[service];
    const char *first[ZONE_MAX] = {NULL};
    for (uint32_t i = 0; i < s->record_count; i++) {
        const struct spec_record *record = &s->records[i];
        if (first[record->zone] == NULL) {
            first[record->zone] = record->name;
        } else if (!text_equal(reader_domain(record->name), reader_domain(first[record->zone]))) {
            find_error_at_key(reader->findings, places->records[i],
                              "%.100s can't lie in the zone of %.100s", record->name,
                              first[record->zone]);
        }
    }
    for (uint32_t z = 0; z < s->zone_count; z++) {
        const char *fence = s->zones[z].fence_name;
        bool given = places->fences[z] != places->zones[z];
        if (given && fence[0] != '\0' && first[z] != NULL &&
            !text_equal(reader_domain(fence), reader_domain(first[z]))) {
            find_error(reader->findings, places->fences[z],
                       "fence: %.100s can't lie in the zone of %.100s", fence, first[z]);
        }
        for (uint32_t i = 0; i < s->record_count; i++) {
            bool clash =
                text_equal(s->records[i].type, "TXT") || text_equal(s->records[i].type, "CNAME");
            if (clash && text_equal(s->records[i].name, fence)) {
                find_error(reader->findings, places->fences[z],
                           "fence: %.100s is a record of this service", fence);
            }
        }
    }
}

/* Whether two entries of `dns` may mean the same zone. Only within one service does the spec show
 * that they are different views. */
static bool may_be_same_zone(const struct spec_zone *a, const struct spec_zone *b,
                             bool is_one_service) {
    char a_name[DNS_NAME_SIZE], b_name[DNS_NAME_SIZE];
    return is_one_service ? text_equal(a->id, b->id)
                          : text_equal(spec_zone_name(a, a_name), spec_zone_name(b, b_name));
}

/* Whether two records of a zone are one and the same, or can't stand beside each other. */
static bool same_record(const struct spec_record *a, const struct spec_record *b) {
    bool same_type = text_equal(a->type, b->type) || text_equal(a->type, "CNAME") ||
                     text_equal(b->type, "CNAME");
    return text_equal(a->name, b->name) && same_type;
}

static void check_record_owner(const struct spec_reader *reader, uint32_t service, uint32_t place) {
    const struct spec *spec = reader->spec;
    const struct spec_service *s = &spec->services[service];
    const struct spec_record *record = &s->records[place];
    const struct yaml_node *node = reader->services[service].records[place];
    for (uint32_t o = 0; o <= service; o++) {
        const struct spec_service *other = &spec->services[o];
        uint32_t end = o == service ? place : other->record_count;
        for (uint32_t i = 0; i < end; i++) {
            const struct yaml_node *first = reader->services[o].records[i];
            if (first != node && same_record(record, &other->records[i]) &&
                may_be_same_zone(&s->zones[record->zone], &other->zones[other->records[i].zone],
                                 o == service)) {
                findings_add_repeated(
                    reader->findings, node->key->line, node->key->column, first->key->line,
                    "only one service can move a record, and %.100s belongs to '%s' already",
                    record->name, other->name);
                return;
            }
        }
    }
}

static void check_zone_owner(const struct spec_reader *reader, uint32_t service, uint32_t place) {
    const struct spec *spec = reader->spec;
    const struct spec_zone *zone = &spec->services[service].zones[place];
    const struct service_places *places = &reader->services[service];
    for (uint32_t o = 0; o <= service; o++) {
        const struct spec_service *other = &spec->services[o];
        uint32_t end = o == service ? place : other->zone_count;
        for (uint32_t i = 0; i < end; i++) {
            bool same_zone = zone->id[0] != '\0' && text_equal(zone->id, other->zones[i].id);
            if (same_zone && o == service) {
                find_error(
                    reader->findings, yaml_find(places->zones[place], "zone"),
                    "zone %s is listed twice in this service; put its records together%s",
                    spec_zone_name(zone, (char[DNS_NAME_SIZE]){0}),
                    zone->server[0] == '\0' ? "" : ", or give each view its own `key` or `server`");
                return;
            }
            const char *server = other->zones[i].server;
            if (same_zone && zone->server[0] != '\0' && server[0] != '\0' &&
                !text_equal(zone->server, server)) {
                find_error(reader->findings, yaml_find(places->zones[place], "server"),
                           "server: a zone has one primary, and service '%s' names %.100s for it",
                           other->name, server);
                return;
            }
            if (may_be_same_zone(zone, &other->zones[i], o == service) &&
                zone->fence_name[0] != '\0' &&
                text_equal(zone->fence_name, other->zones[i].fence_name)) {
                find_error(reader->findings, places->fences[place],
                           "fence %.100s belongs to service '%s'; each service needs its own",
                           zone->fence_name, other->name);
                return;
            }
        }
    }
}

/* Whether capacities of the services `a` and `b` have the same settings in some region. Settings
 * without a mapping are compared only as a whole, because released versions accept the rest. */
static bool share_target(const struct spec *spec, uint32_t a, const char *of_a, uint32_t b,
                         const char *of_b) {
    bool by_region = spec_settings_are_regional(of_a) || spec_settings_are_regional(of_b);
    bool shares = text_equal(of_a, of_b);
    for (uint32_t r = 0; r < spec->region_count && by_region && !shares; r++) {
        const char *name = spec->regions[r].name;
        shares = spec_may_serve(spec, a, r) && spec_may_serve(spec, b, r) &&
                 settings_are_same(of_a, name, of_b, name);
    }
    return shares;
}

/* Refuses a capacity that is in the spec twice, because two moves would overwrite each other's
 * number of replicas. */
static void check_capacity_owner(const struct spec_reader *reader, uint32_t service,
                                 uint32_t place) {
    const struct spec *spec = reader->spec;
    const struct spec_capacity *capacity = &spec->services[service].capacity[place];
    const struct yaml_node *node = reader->services[service].capacity[place];
    for (uint32_t o = 0; o <= service && capacity->settings[0] != '\0'; o++) {
        const struct spec_service *other = &spec->services[o];
        uint32_t end = o == service ? place : other->capacity_count;
        for (uint32_t i = 0; i < end; i++) {
            const struct yaml_node *first = reader->services[o].capacity[i];
            if (other->capacity[i].kind == capacity->kind &&
                share_target(spec, o, other->capacity[i].settings, service, capacity->settings)) {
                findings_add_repeated(reader->findings, node->key->line, node->key->column,
                                      first->key->line,
                                      "'%s' is the same target as '%s' of service '%s'; only one "
                                      "service can scale it",
                                      capacity->name, other->capacity[i].name, other->name);
                return;
            }
        }
    }
}

/* Limits the interval of critical checks, because a decision to move needs recent probes
 * (core/limits.h). */
static void check_intervals(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    for (uint32_t i = 0; i < s->check_count && s->mode != MODE_OBSERVE; i++) {
        if (s->checks[i].critical && s->checks[i].interval_ms > CRITICAL_INTERVAL_MAX_MS) {
            char most[TEXT_DURATION_SIZE];
            find_error(reader->findings, yaml_find(reader->services[service].checks[i], "interval"),
                       "interval: a critical check may have at most %s; write that, or `critical: "
                       "false`, or `mode: observe`",
                       text_from_duration_ms(CRITICAL_INTERVAL_MAX_MS, most));
        }
    }
}

static void check_rpo(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    char lag[TEXT_DURATION_SIZE];
    if (s->database_rpo_ms != 0 && s->mongo.max_lag_ms > s->database_rpo_ms) {
        find_warning(reader->findings, reader->services[service].rpo,
                     "rpo: max_lag is %s, so a move that passes the gate may lose more",
                     text_from_duration_ms(s->mongo.max_lag_ms, lag));
    }
}

/* Warns if a move can take longer than an objective. The API's outage includes the change of the
 * records and their TTL, because users wait for the last resolver. The database's outage doesn't,
 * because writes don't depend on these records. */
static void check_rto(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    const struct service_places *places = &reader->services[service];
    uint64_t decision_ms = pace_promise_ms(s, s->policy.confirm_ms);
    struct promise_times times = promise_times_of_spec(s, s->policy.confirm_ms, spec_has_latch(s));
    struct promise promise = promise_add_up(&times);
    uint64_t dns_ms = promise.ms[PART_DNS] + promise.ms[PART_TTL];
    char decision[TEXT_DURATION_SIZE];
    if (s->database_rto_ms != 0 && decision_ms > s->database_rto_ms) {
        find_warning(reader->findings, places->database_rto,
                     "rto: checks and `confirm` can take %s before a promotion begins",
                     text_from_duration_ms(decision_ms, decision));
    }
    if (s->rto_ms != 0 && promise.sum_ms > s->rto_ms) {
        find_warning(reader->findings, places->rto,
                     "rto: the last user can wait %" PRIu64 "s: %" PRIu64 "s for checks and "
                     "`confirm`, %" PRIu64 "s for the move, %" PRIu64 "s for name servers, %" PRIu64
                     "s TTL",
                     promise.sum_ms / 1000, decision_ms / 1000,
                     (promise.sum_ms - decision_ms - dns_ms) / 1000, promise.ms[PART_DNS] / 1000,
                     promise.ms[PART_TTL] / 1000);
    }
}

/* The later of the two services gets the warning. */
static void check_shared_databases(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    for (uint32_t d = 0; d < s->database_count; d++) {
        uint32_t other = spec_find_database_sharer(reader->spec, service, d);
        if (other < service) {
            find_warning(reader->findings, yaml_find(reader->services[service].node, "databases"),
                         "%s and %s both promote %s, so a move of either takes the database from "
                         "the other. Make them one service, with the checks and records of both. "
                         "If these are two databases, give their programs different arguments",
                         reader->spec->services[other].name, s->name, s->databases[d].name);
        }
    }
}

/* These are only warnings, because a spec may have a program of its own by that name. */
static void check_rds_commands(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    for (uint32_t d = 0; d < s->database_count; d++) {
        struct error doubt;
        if (rds_command_doubt(reader->spec, service, d, &doubt)) {
            find_warning(reader->findings, yaml_find(reader->services[service].node, "databases"),
                         "%s, read by Noctua's `rds`: %s", s->databases[d].name,
                         text_clean(doubt.message));
        }
    }
}

static void check_record_values(const struct spec_reader *reader, uint32_t service) {
    for (uint32_t i = 0; i < reader->spec->services[service].record_count; i++) {
        struct name_findings found = {.count = 0};
        spec_judge_record(reader->spec, service, i, &found);
        for (uint32_t f = 0; f < found.count; f++) {
            find_warning(reader->findings, reader->services[service].records[i]->key, "%s",
                         found.items[f].words);
        }
    }
}

void check_spec(const struct spec_reader *reader) {
    for (uint32_t service = 0; service < reader->spec->service_count; service++) {
        const struct spec_service *s = &reader->spec->services[service];
        check_probed_names(reader, service);
        check_zone_names(reader, service);
        for (uint32_t i = 0; i < s->record_count; i++) {
            check_record_owner(reader, service, i);
            check_covered_names(reader, service, &s->records[i]);
        }
        check_set_counts(reader, service);
        for (uint32_t i = 0; i < s->zone_count; i++) {
            check_zone_owner(reader, service, i);
        }
        for (uint32_t i = 0; i < s->capacity_count; i++) {
            check_capacity_owner(reader, service, i);
        }
        check_intervals(reader, service);
        /* Values that were refused get no further findings. */
        if (reader->findings->error_count == 0) {
            check_urls_differ(reader, service);
            for (uint32_t c = 0; c < s->check_count; c++) {
                check_urls_unswapped(reader, service, c);
                check_match(reader, service, c);
            }
            check_record_values(reader, service);
            check_steering(reader, service);
            check_query_windows(reader, service);
            check_shared_databases(reader, service);
            check_rds_commands(reader, service);
            check_rpo(reader, service);
            check_rto(reader, service);
        }
    }
}
