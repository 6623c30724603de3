#include "scene.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

void scene_facts(struct group *group, uint32_t node, struct facts *ret) {
    const struct state *state = group->state;
    memset(ret, 0, sizeof *ret);
    group->input.now_ms = group->now_ms;
    group->input.wall_ms = group_leaders_wall_ms(group);
    ret->state = state;
    ret->readings = &readings_none;
    ret->node = state->nodes[node].name;
    ret->version = "0.3.0";
    ret->now_ms = group->now_ms;
    ret->wall_ms = group->wall_ms + group->ahead_ms[node];
    ret->leads = state->nodes[node].id == state->leader_id;
    ret->policy = ret->leads ? &group->input : NULL;
    ret->own_report = group->reports[node];
    ret->leader_id = state->leader_id;
    ret->term = state->leader_term;
    ret->caught_up = true;
    ret->was_caught_up = true;
    ret->quorum_contact_ms = group->now_ms - 20;
    ret->page_after.no_quorum_ms = 60000;
    ret->page_after.not_ready_ms = 900000;
    ret->page_after.pause_forgotten_ms = 14400000;
    ret->page_after.primary_elsewhere_ms = 60000;
    for (uint32_t n = 0; n < state->node_count; n++) {
        ret->links[n].up = true;
        ret->links[n].match_index = ret->leads ? state->applied_index : 0;
    }
}

/* --- the leader's readings --- */

static struct readings table;

struct service_row *scene_row(struct facts *facts) {
    if (facts->readings != &table) {
        readings_forget(&table);
        memset(table.asks_name_servers, 0, sizeof table.asks_name_servers);
        facts->readings = &table;
    }
    return readings_row(&table, facts->state, 0);
}

static const char *or_empty(const char *text) {
    return text == NULL ? "" : text;
}

static struct inspection reading_of(const struct facts *facts, struct target_facts target) {
    struct inspection reading = {.epoch = facts->state->services[0].epoch, .facts = target};
    (void)TEXT_COPY(reading.points_to, or_empty(target.points_to));
    (void)TEXT_COPY(reading.ttl, or_empty(target.ttl));
    return reading;
}

void scene_read_targets(struct facts *facts, struct target_facts target) {
    struct service_row *row = scene_row(facts);
    row->set = row->latch_object = reading_of(facts, target);
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        row->zones[z].target = row->set;
    }
}

void scene_read_latch_object(struct facts *facts, struct target_facts object) {
    scene_row(facts)->latch_object = reading_of(facts, object);
}

void scene_read_latch(struct facts *facts, struct latch_facts latch) {
    struct service_row *row = scene_row(facts);
    row->latch = (struct latch_reading){.write.tested_ms = latch.write_ms,
                                        .checks_ms = latch.checks_ms,
                                        .follows_ms = latch.follows_ms};
    (void)TEXT_COPY(row->latch.write.error, or_empty(latch.write_error));
    (void)TEXT_COPY(row->latch.checks_problem, or_empty(latch.checks_problem));
    (void)TEXT_COPY(row->latch.checks_error, or_empty(latch.checks_error));
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        row->zones[z].target.are_pairs = latch.are_pairs;
        row->zones[z].target.is_armed = latch.is_armed;
    }
}

void scene_read_answers(struct facts *facts, struct dns_answers answers) {
    struct dns_reading *dns = &scene_row(facts)->dns;
    dns->spec_index = facts->state->spec_index;
    dns->moment = dns_moment_of(&facts->state->services[0]);
    dns->answers = answers;
    for (unsigned kind = 0; kind < TARGET_KIND_COUNT; kind++) {
        table.asks_name_servers[kind] = answers.result != ANSWERS_OFF;
    }
}

void scene_read_served(struct facts *facts, struct served_facts served) {
    struct spec_service *spec = (struct spec_service *)&facts->state->spec.services[0];
    struct served_reading *reading = &scene_row(facts)->of_spec.served;
    if (served.result != SERVED_OFF && !spec_has_public_url(spec)) {
        spec->public_url = (struct spec_public_url){.url = "https://a.test/", .host = "a.test"};
    }
    *reading = served_reading_begin(&facts->state->services[0]);
    served.epoch = reading->facts.epoch;
    served.active = reading->facts.active;
    reading->facts = served;
}

void scene_read_copies(struct facts *facts, uint32_t capacity, uint32_t region,
                       struct copies_facts copies) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        if (region != NONE_INDEX && r != region) {
            continue;
        }
        struct copies_reading *reading = service_row_copies(scene_row(facts), capacity, r);
        free(reading->caution);
        *reading = (struct copies_reading){
            .facts = copies,
            .caution = copies.caution == NULL ? NULL : allocate_text(copies.caution)};
        if (copies.known && copies.read_ms == 0) {
            reading->facts.read_ms = facts->now_ms;
        }
        (void)TEXT_COPY(reading->manager, or_empty(copies.manager));
    }
}

void scene_read_backup(struct facts *facts, struct backup_facts listed) {
    struct backup_reading *reading = service_row_backup(scene_row(facts), 0);
    reading->facts = listed;
    (void)TEXT_COPY(reading->key, or_empty(listed.key));
}

void scene_trouble_steps(struct facts *facts, uint32_t service, const char *words) {
    (void)scene_row(facts);
    for (uint32_t i = 0; i < STEP_MAX; i++) {
        service_row_set_step_trouble(readings_row(&table, facts->state, service),
                                     facts->state->services[service].execution.epoch, i,
                                     marked_format("%s", words));
    }
}

void scene_trouble_run(struct facts *facts, uint64_t number, const char *words) {
    (void)scene_row(facts);
    table.run_troubles[0].number = number;
    table.run_troubles[0].words = marked_format("%s", words);
}
