/* Reads the keys `at` and `time_zone`, which runbooks and backups share
 * (docs/topics/runbooks.md#schedules). */
#include "reader.h"

#include "config/schedule_text.h"
#include "config/time_zone.h"

static void doubt_time_zone(const struct yaml_node *zone, struct spec_findings *findings) {
    const char *offset = text_starts_with(zone->text, "Etc/GMT") ? zone->text + 7 : "";
    if ((offset[0] == '+' || offset[0] == '-') && offset[1] != '0') {
        find_warning(findings, zone,
                     "time_zone: %.64s means UTC%c%.8s, because these names have the opposite "
                     "sign; write a place, such as America/New_York",
                     zone->text, offset[0] == '+' ? '-' : '+', offset + 1);
    } else if (text_equal(zone->text, "EST") || text_equal(zone->text, "MST")) {
        find_warning(findings, zone,
                     "time_zone: %s has no summer time, so it is an hour off for most of the year; "
                     "write a place, such as America/New_York",
                     zone->text);
    }
}

void read_schedule(const struct service_reader *s, const struct yaml_node *node, const char *what,
                   struct spec_schedule *schedule) {
    const struct yaml_node *at = yaml_find(node, "at");
    const struct yaml_node *zone = yaml_find(node, "time_zone");
    const char *text = reader_text(s, at, "at");
    uint64_t minutes = 0;
    if (text != NULL && yaml_find(node, "every") != NULL) {
        find_error_at_key(s->findings, at, "%s has either every or at", what);
    } else if (text != NULL && !at->quoted && text_to_u64(text, 10 * 60, 24 * 60 - 1, &minutes) &&
               text[0] != '0') {
        find_error(s->findings, at,
                   "at: '%s' is no time; a tool for YAML 1.1, such as PyYAML or Ansible, makes "
                   "that number of %u:%02u. Write the time with a colon, and in quotes",
                   text, (unsigned)(minutes / 60), (unsigned)(minutes % 60));
    } else if (text != NULL && !schedule_parse(text, schedule)) {
        find_error(s->findings, at,
                   "at: '%.64s' is no time: write \"03:00\", sun 04:00, mon-fri 03:00, "
                   "2nd tue 03:00, day 15 03:00 or 2nd tue of jan,apr,jul,oct 03:00",
                   text);
    }
    if (zone != NULL && at == NULL) {
        find_error_at_key(s->findings, zone, "time_zone needs `at`; `every` counts in UTC");
    } else if (zone != NULL && reader_text(s, zone, "time_zone") != NULL) {
        const char *wrong = time_zone_read(zone->text, &schedule->zone);
        if (wrong != NULL) {
            find_error(s->findings, zone, "time_zone: '%.64s' %s", zone->text, wrong);
        } else {
            doubt_time_zone(zone, s->findings);
        }
    }
}
