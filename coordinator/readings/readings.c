/* Gives the values in the table of readings that still count (see readings/readings.h). */
#include "readings/readings.h"

#include <assert.h>

#include "base/text.h"
#include "readings/table.h"

const struct readings readings_none;

static struct marked_text why_unread(const struct readings *readings) {
    static const struct marked_text on_leader = MARKED_OF("not read yet");
    static const struct marked_text elsewhere = MARKED_OF("only the leader reads it");
    return readings_are_leaders(readings) ? on_leader : elsewhere;
}

/* --- zones, replica sets and latches --- */

static const struct inspection *find_target(const struct service_row *row,
                                            const struct spec_service *spec, const char *zone) {
    if (zone == NULL) {
        return &row->set;
    }
    if (text_equal(zone, LATCH_NAME)) {
        return &row->latch_object;
    }
    uint32_t z = spec_find_zone(spec, zone);
    return z == NONE_INDEX ? NULL : &row->zones[z].target;
}

struct target_facts readings_target(const struct readings *readings, const struct state *state,
                                    uint32_t service, const char *zone) {
    const struct inspection *found = find_target(readings_find_row(readings, state, service),
                                                 &state->spec.services[service], zone);
    if (found == NULL || found->facts.result == TARGET_NOT_READ ||
        !inspection_is_current(found, &state->services[service])) {
        return (struct target_facts){.result = TARGET_NOT_READ, .words = why_unread(readings)};
    }
    struct target_facts target = found->facts;
    target.points_to = found->points_to;
    target.ttl = found->ttl;
    return target;
}

struct latch_facts readings_latch(const struct readings *readings, const struct state *state,
                                  uint32_t service) {
    const struct service_row *row = readings_find_row(readings, state, service);
    const struct latch_reading *found = &row->latch;
    const struct reach_reading *reach = &row->of_spec.reach;
    const struct write_test *write = reach->has_latch_test ? &reach->latch_test : &found->write;
    struct latch_facts latch = {.are_pairs = true,
                                .is_armed = true,
                                .write_ms = write->tested_ms,
                                .write_error = write->error,
                                .checks_ms = found->checks_ms,
                                .follows_ms = found->follows_ms,
                                .checks_problem = found->checks_problem,
                                .checks_error = found->checks_error};
    for (uint32_t z = 0; z < state->spec.services[service].zone_count; z++) {
        const struct inspection *zone = &row->zones[z].target;
        /* Writing the latch moves traffic by changing the result of one Route 53 health check. If
         * the zone's records use a different check, writing the latch has no effect on them. */
        bool follows = found->checks_ms == 0 || text_equal(zone->check_id, found->move_id);
        latch.are_pairs = latch.are_pairs && zone->are_pairs;
        latch.is_armed = latch.is_armed && follows && zone->is_armed;
    }
    return latch;
}

bool readings_add_name_findings(const struct readings *readings, const struct state *state,
                                uint32_t service, struct name_findings *findings) {
    const struct service_row *row = readings_find_row(readings, state, service);
    bool are_judged = true;
    for (uint32_t z = 0; z < state->spec.services[service].zone_count; z++) {
        const struct names_reading *names = &row->of_spec.names[z];
        are_judged = are_judged && names->is_judged;
        name_findings_merge(findings, names->of_listing);
        name_findings_merge(findings, names->of_answers);
    }
    return are_judged || !readings_are_leaders(readings);
}

/* --- what users get --- */

struct dns_moment dns_moment_of(const struct service *service) {
    return (struct dns_moment){service->epoch, service->active,
                               execution_is_moving(&service->execution)};
}

bool dns_moment_is_current(const struct dns_moment *moment, const struct service *service) {
    const struct dns_moment now = dns_moment_of(service);
    return now.epoch == moment->epoch && now.active == moment->active &&
           now.is_moving == moment->is_moving;
}

bool readings_ask_name_servers(const struct readings *readings, const struct state *state,
                               uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    bool any = false;
    for (uint32_t i = 0; i < spec->record_count; i++) {
        const struct spec_record *record = &spec->records[i];
        any = any || (spec_record_directs_users(record) &&
                      readings->asks_name_servers[spec_zone_kind(&spec->zones[record->zone])]);
    }
    return any && service_is_managed(&state->services[service]);
}

static bool has_record_sets(const struct spec_service *spec) {
    for (uint32_t i = 0; i < spec->record_count; i++) {
        if (spec->records[i].routing != ROUTING_SIMPLE) {
            return true;
        }
    }
    return false;
}

static bool is_url_requested(const struct readings *readings, const struct state *state,
                             uint32_t service) {
    return readings_are_leaders(readings) && spec_has_public_url(&state->spec.services[service]) &&
           service_is_managed(&state->services[service]);
}

struct dns_facts readings_dns(const struct readings *readings, const struct state *state,
                              uint32_t service) {
    static const struct dns_reading not_read;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service_row *row = readings_find_row(readings, state, service);
    const struct dns_reading *found =
        row->dns.spec_index == state->spec_index ? &row->dns : &not_read;
    struct dns_facts dns = {.answers.result = ANSWERS_OFF};
    if (readings_are_leaders(readings) && has_record_sets(spec)) {
        dns.checks = &found->checks;
    }
    if (readings_ask_name_servers(readings, state, service)) {
        bool counts =
            found != &not_read && dns_moment_is_current(&found->moment, &state->services[service]);
        dns.answers = counts ? found->answers : (struct dns_answers){.result = ANSWERS_NOT_YET};
        dns.ttl_s = found->ttl_s;
    }
    if (is_url_requested(readings, state, service)) {
        dns.way = row->of_spec.way;
    }
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        dns.rehearsals[z] = row->zones[z].rehearsal;
    }
    return dns;
}

struct served_reading served_reading_begin(const struct service *service) {
    return (struct served_reading){
        .facts = {.result = SERVED_NOT_YET, .epoch = service->epoch, .active = service->active},
        .outage_wall_ms = service->outage.began_wall_ms};
}

bool served_reading_is_current(const struct served_reading *reading,
                               const struct service *service) {
    return reading->facts.result != SERVED_OFF && reading->facts.epoch == service->epoch &&
           reading->facts.active == service->active &&
           reading->outage_wall_ms == service->outage.began_wall_ms;
}

struct served_facts readings_served(const struct readings *readings, const struct state *state,
                                    uint32_t service) {
    const struct served_reading *found =
        &readings_find_row(readings, state, service)->of_spec.served;
    if (!is_url_requested(readings, state, service)) {
        return (struct served_facts){.result = SERVED_OFF};
    }
    return served_reading_is_current(found, &state->services[service])
               ? found->facts
               : served_reading_begin(&state->services[service]).facts;
}

/* --- copies, backups and databases --- */

struct copies_facts readings_copies(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t capacity, uint32_t region) {
    assert(capacity < CAPACITY_MAX);
    const struct service_row *row = readings_find_row(readings, state, service);
    if (region >= state->spec.region_count) {
        return (struct copies_facts){.words = why_unread(&readings_none)};
    }
    const struct copies_reading *found = row->of_spec.copies[capacity][region];
    if (found == NULL || found->facts.read_ms == 0) {
        return (struct copies_facts){.words = why_unread(readings)};
    }
    struct copies_facts copies = found->facts;
    bool raise_has_failed = !marked_is_empty(&found->raise_trouble) &&
                            found->raise_suspect_index == state->services[service].suspect.index;
    copies.words = raise_has_failed ? found->raise_trouble : found->facts.words;
    copies.caution = found->caution;
    copies.manager = found->manager[0] == '\0' ? NULL : found->manager;
    if (found->quota != NULL && found->quota->is_known) {
        copies.vcpu_quota_name = found->quota->name;
        copies.vcpu_quota = found->quota->vcpus;
    }
    return copies;
}

struct backup_facts readings_backup(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t backup) {
    assert(backup < BACKUP_MAX);
    const struct backup_reading *found =
        readings_find_row(readings, state, service)->of_spec.backups[backup];
    if (found == NULL) {
        return (struct backup_facts){.key = ""};
    }
    struct backup_facts listed = found->facts;
    listed.key = found->key;
    return listed;
}

const struct database_warnings *readings_database_warnings(const struct readings *readings,
                                                           const struct state *state,
                                                           uint32_t service, uint32_t database,
                                                           uint32_t region) {
    assert(database < DATABASE_MAX && region < REGION_MAX);
    return readings_find_row(readings, state, service)->of_spec.database_warnings[database][region];
}

/* --- checks --- */

struct check_doubt readings_check_doubt(const struct readings *readings, const struct state *state,
                                        uint32_t service, uint32_t region, uint32_t check) {
    assert(check < CHECK_MAX);
    const struct service_row *row = readings_find_row(readings, state, service);
    return region < REGION_MAX ? row->of_spec.check_doubts[check][region]
                               : (struct check_doubt){DOUBT_NOT_PASSING, 0};
}

struct source_doubts readings_alarm_doubts(const struct readings *readings,
                                           const struct state *state, uint32_t service,
                                           uint32_t region, uint32_t check) {
    assert(check < CHECK_MAX && region < REGION_MAX);
    return readings_find_row(readings, state, service)->of_spec.alarm_doubts[check][region];
}

/* --- steps and runs --- */

struct marked_text readings_step_trouble(const struct readings *readings, const struct state *state,
                                         uint32_t service, uint32_t step) {
    assert(step < STEP_MAX);
    const struct service_row *row = readings_find_row(readings, state, service);
    bool counts = row->troubles_epoch == state->services[service].execution.epoch &&
                  row->step_troubles[step] != NULL;
    return counts ? *row->step_troubles[step] : MARKED_EMPTY;
}

struct marked_text readings_run_trouble(const struct readings *readings, uint64_t number) {
    for (uint32_t i = 0; i < RUN_MAX; i++) {
        if (readings->run_troubles[i].number == number) {
            return readings->run_troubles[i].words;
        }
    }
    return MARKED_EMPTY;
}
