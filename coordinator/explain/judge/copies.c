/* Describes a service's capacity, which is the number of its copies (pods, tasks or instances) in
 * each region (see explain/copies.h). Also finds out whether the active region runs fewer copies
 * than the move to it wanted. Only the leader reads how many copies run; core/capacity.h says how
 * many are wanted. */
#include "explain/copies.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/buffer.h"
#include "base/text.h"
#include "core/capacity.h"
#include "explain/shown_text.h"
#include "explain/words.h"

#define COPIES_START_MS 60000 /* most copies are ready by then */

/* For this long after a move, Noctua warns if an autoscaler runs fewer copies than the move asked
 * for. After this time, Noctua assumes that the autoscaler is only reacting to low load, and stops
 * warning. But it keeps warning if the autoscaler's maximum is below the number that the move asked
 * for. */
#define FLOOR_WATCHED_MS (UINT64_C(24) * 3600 * 1000)

/* Returns a text about scaling up this capacity: first what would hinder that (or why the copies
 * couldn't be read), and then what a person should check beforehand. Either part may be missing. */
static json_t *copies_trouble(const struct facts *facts, uint32_t service,
                              const struct copies_facts *copies) {
    struct buffer text = {0};
    const char *cautions = copies->caution;
    const char *withheld =
        TEXT_OF(facts, service, marked_format("%s", cautions == NULL ? "" : cautions));
    buffer_append_text(&text, TEXT_OF(facts, service, copies->words));
    for (const char *line = facts->for_http ? withheld : cautions; line != NULL && *line != '\0';
         line += *line == '\n') {
        int length = (int)strcspn(line, "\n");
        buffer_append_format(&text, "%s%.*s", text.size_bytes == 0 ? "" : "; ", length, line);
        line += length;
    }
    return document_take_line(&text);
}

static json_t *capacity_region_row(const struct facts *facts, uint32_t service, uint32_t capacity,
                                   uint32_t region) {
    struct copies_facts copies = facts_read_copies(facts, service, capacity, region);
    json_t *row = json_object();
    document_set(row, "region", document_region(facts->state, region));
    document_set(row, "active", document_bool(facts->state->services[service].active == region));
    document_set(row, "asked", copies.known ? document_number(copies.asked) : NULL);
    document_set(row, "ready",
                 copies.known && !copies.lacks_ready ? document_number(copies.ready) : NULL);
    document_set(row, "read_ms_ago",
                 document_number_if(copies.read_ms != 0, facts->now_ms - copies.read_ms));
    document_set(row, "trouble", copies_trouble(facts, service, &copies));
    return row;
}

json_t *document_capacities(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    json_t *rows = json_array();
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        const struct spec_capacity *capacity = &spec->capacity[c];
        uint32_t peak = state->services[service].peaks[c];
        json_t *row = json_object();
        json_t *regions = json_array();
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            if (spec_may_serve(&state->spec, service, r)) {
                document_append(regions, capacity_region_row(facts, service, c, r));
            }
        }
        document_set(row, "name", document_text(capacity->name));
        document_set(row, "kind", document_text(target_kinds[capacity->kind].word));
        document_set(row, "wanted", document_number(capacity_wanted(state, service, c)));
        document_set(row, "peak", document_nonzero(peak));
        document_set(row, "standby",
                     capacity->has_standby ? document_number(capacity->standby) : NULL);
        document_set(row, "regions", regions);
        document_append(rows, row);
    }
    return rows;
}

/* Returns whether the last move sent users to a cold standby that hasn't come up yet. The region
 * has come up once a majority of the nodes has seen it alive after the move was decided. If it came
 * up and failed later, the result is false, because that is an ordinary outage. */
static bool has_not_warmed_up(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (gate_cause(GATE_TARGET_HEALTHY, &execution->gates[GATE_TARGET_HEALTHY]) != CAUSE_COLD ||
        !execution_kind_moves(execution->kind) || s->active != execution->to) {
        return false;
    }
    uint32_t witnesses = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        witnesses += s->opinions[s->active][n].last_alive_index > execution->decide_index;
    }
    return witnesses * 2 <= state->node_count && !votes_say_alive(state, service, s->active);
}

/* Returns the index of the step that scales this capacity up in the active region. The step is
 * looked for in the service's open or last execution. Returns NONE_INDEX if there is no such
 * step. */
static uint32_t find_raising_step(const struct state *state, uint32_t service, uint32_t capacity) {
    const struct service *s = &state->services[service];
    for (uint32_t i = 0; i < s->execution.step_count && s->execution.to == s->active; i++) {
        if (capacity_of_step(&state->spec.services[service], &s->execution.steps[i]) == capacity) {
            return i;
        }
    }
    return NONE_INDEX;
}

/* Returns whether the active region has never had as many ready copies as the move to it asked for.
 * If so, writes the reason to `why`. If the spec has since been changed to want fewer copies, the
 * ready copies are compared with that lower number. */
static bool raise_is_unmet(const struct facts *facts, uint32_t service, uint32_t capacity,
                           const struct raise *raise, char why[REASON_SIZE]) {
    const struct service *s = &facts->state->services[service];
    struct copies_facts copies = facts_read_copies(facts, service, capacity, s->active);
    uint32_t wanted = capacity_wanted(facts->state, service, capacity);
    uint32_t step_index = find_raising_step(facts->state, service, capacity);
    const struct step *step = step_index == NONE_INDEX ? NULL : &s->execution.steps[step_index];
    bool is_open = step != NULL && !step_is_ended(step->phase);
    bool is_unread = copies.known ? copies.lacks_ready : copies.read_ms == 0;
    wanted = wanted < raise->unmet[capacity] ? wanted : raise->unmet[capacity];
    if (wanted == 0 || (is_unread && !is_open) || (copies.known && copies.ready >= wanted)) {
        return false;
    }
    if (is_open) {
        (void)text_copy(
            why, REASON_SIZE,
            TEXT_OF(facts, service, facts_read_step_trouble(facts, service, step_index)));
    } else {
        (void)text_copy(why, REASON_SIZE,
                        step != NULL ? DETAIL_OF(facts, service, step)
                                     : TEXT_OF(facts, service, copies.words));
    }
    return true;
}

/* Returns whether somebody has scaled the active region down since a move scaled it up. If so,
 * writes who did it to `why`. Readings from before the move scaled the region up are ignored.
 *
 * Unless the spec sets `replicas`, a move asks for the old region's peak number of copies plus
 * 10 %. The result is false if only those extra 10 % are gone, because the next deployment of the
 * service normally removes them. */
static bool raise_was_set_back(const struct facts *facts, uint32_t service, uint32_t capacity,
                               const struct raise *raise, char why[REASON_SIZE]) {
    const struct state *state = facts->state;
    const struct spec_capacity *spec = &state->spec.services[service].capacity[capacity];
    struct copies_facts copies =
        facts_read_copies(facts, service, capacity, state->services[service].active);
    uint32_t wanted = capacity_wanted(state, service, capacity);
    wanted = wanted < raise->asked[capacity] ? wanted : raise->asked[capacity];
    uint32_t spare = spec->replicas == 0 && copies.asked >= spec->minimum ? copies.asked / 10 : 0;
    bool follows_load =
        copies.scales_to >= wanted && facts->wall_ms >= raise->wall_ms + FLOOR_WATCHED_MS;
    if (copies.epoch < raise->epoch || copies.asked + spare >= wanted || follows_load) {
        return false;
    }
    (void)snprintf(why, REASON_SIZE,
                   "%.60s has set the number back to %" PRIu32 " of %" PRIu32
                   ", and Noctua doesn't raise it again",
                   copies.manager == NULL ? "somebody" : shown_quotation(facts, copies.manager),
                   copies.asked, wanted);
    return true;
}

/* A failover needn't wait for all copies. Returns how long the page about the missing ones waits
 * while they are still starting. */
static uint32_t find_start_delay_ms(const struct state *state, uint32_t service,
                                    uint32_t capacity) {
    uint32_t step = find_raising_step(state, service, capacity);
    uint64_t within_ms = state->spec.services[service].capacity[capacity].ready_within_ms;
    bool are_starting =
        step != NONE_INDEX && !step_is_ended(state->services[service].execution.steps[step].phase);
    return !are_starting ? 0 : within_ms < COPIES_START_MS ? (uint32_t)within_ms : COPIES_START_MS;
}

bool concern_capacity(const struct facts *facts, uint32_t service, struct concern *concern) {
    if (!readings_are_leaders(facts->readings)) {
        return false;
    }
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    const struct raise raise = capacity_last_raise(state, service);
    char why[REASON_SIZE];
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        if (raise_is_unmet(facts, service, c, &raise, why) ||
            raise_was_set_back(facts, service, c, &raise, why)) {
            concern_say(concern->text, "%s has too little of %s%s%.150s",
                        region_name(state, s->active), spec->capacity[c].name,
                        why[0] == '\0' ? "" : ": ", why);
            concern_advise(concern, ADVICE(capacity, s->name));
            concern->page_after_ms = find_start_delay_ms(state, service, c);
            return true;
        }
    }
    if (has_not_warmed_up(state, service)) {
        concern_say(concern->text, "%s took over as a cold standby, and its checks don't pass",
                    region_name(state, s->active));
        concern_advise(concern, ADVICE(status, s->name));
        return true;
    }
    return false;
}

/* Returns how many copies a runbook's run will find when it reaches `step`, given that there are
 * `copies` when the run starts. The result is higher than `copies` if an earlier `scale` step of
 * the run scales the same capacity up. */
static uint32_t copies_at_step(const struct run *run, uint32_t step, uint32_t copies) {
    for (uint32_t i = 0; i < step; i++) {
        const struct spec_run_step *earlier = &run->steps[i].what;
        if (earlier->kind == RUN_SCALE && text_equal(earlier->text, run->steps[step].what.text) &&
            earlier->copies > copies) {
            copies = earlier->copies;
        }
    }
    return copies;
}

bool document_append_restart_warnings(const struct facts *facts, const struct run *run,
                                      uint32_t region, json_t *warnings) {
    const struct state *state = facts->state;
    uint32_t service = state_find_service(state, run->service);
    size_t count_before = json_array_size(warnings);
    for (uint32_t i = 0; i < run->step_count; i++) {
        const struct spec_run_step *step = &run->steps[i].what;
        if (step->kind != RUN_RESTART) {
            continue;
        }
        uint32_t capacity = spec_find_capacity(&state->spec.services[service], step->text);
        struct copies_facts copies = facts_read_copies(facts, service, capacity, region);
        /* If the region is a standby, the runbook will only run there after a move. So assume the
         * number of copies to which that move will have scaled the region up. */
        uint32_t raised = region == state->services[service].active
                              ? 0
                              : capacity_wanted(state, service, capacity);
        uint32_t count = copies_at_step(run, i, copies.asked > raised ? copies.asked : raised);
        const char *refusal = restart_refusal(&copies.restart, count, step->outage);
        if (refusal != NULL) {
            document_append(warnings,
                            document_format("%s, step %" PRIu32 ": restart %s would fail in %s: %s",
                                            run->runbook, i + 1, step->text,
                                            region_name(state, region), refusal));
        }
    }
    return json_array_size(warnings) > count_before;
}
