/* What stays wrong with a service until a person acts, one line each, with the command to type: a
 * stopped move, records that point elsewhere, and checks that a node can't make. `status`, `ready`
 * and pages use the same words. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/pending.h"
#include "document_checks.h"
#include "document_memory.h"
#include "document_parts.h"

/* --- what to type --- */

/* "vetoed paused": these overrides also hold a repair, so the command to type must skip them. */
static void append_held(const struct api_facts *facts, uint32_t service, struct buffer *gates) {
    static const struct {
        enum override_kind kind;
        enum gate gate;
    } holds[] = {{OVERRIDE_VETO, GATE_VETOED},
                 {OVERRIDE_PAUSE, GATE_PAUSED},
                 {OVERRIDE_MAINTENANCE, GATE_TARGET_MAINTENANCE}};
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    for (size_t i = 0; i < ARRAY_LENGTH(holds); i++) {
        bool of_region = holds[i].kind == OVERRIDE_MAINTENANCE;
        const char *region = of_region ? document_region_name(state, s->active) : NULL;
        if (state_override(state, holds[i].kind, s->name, region) != NULL) {
            buffer_append_format(gates, "%s%s", gates->size_bytes == 0 ? "" : " ",
                                 gate_word(holds[i].gate));
        }
    }
}

/* An adoption puts a lost fence back; a repair corrects the records. */
static void append_cure(const struct api_facts *facts, uint32_t service, bool adopts, bool repairs,
                        struct buffer *line) {
    const char *name = facts->state->services[service].name;
    struct buffer held;
    buffer_init(&held, 0);
    append_held(facts, service, &held);
    if (held.failed) {
        document_memory_lack(); /* without its gates the command would be refused */
    }
    bool skips = held.data != NULL && held.size_bytes > 0;
    if (adopts && skips) {
        ADVICE_APPEND(line, adopt_held, name, held.data);
    } else if (adopts) {
        ADVICE_APPEND(line, adopt, name);
    }
    buffer_append_text(line, adopts && repairs ? ", then " : "");
    if (repairs && skips) {
        ADVICE_APPEND(line, repair_held, name, held.data);
    } else if (repairs) {
        ADVICE_APPEND(line, repair, name);
    }
    buffer_finish(&held);
}

static void take_line(struct buffer *line, char *text, size_t size) {
    if (line->failed) {
        document_memory_lack();
    }
    (void)snprintf(text, size, "%s", line->failed || line->data == NULL ? "" : line->data);
    buffer_finish(line);
}

/* --- records and fences, as the leader read them --- */

static bool is(const char *word, const char *wanted) {
    return word != NULL && text_equal(word, wanted);
}

static bool points_elsewhere(const struct target_facts *target) {
    return target->points_to != NULL && target->points_to[0] != '\0';
}

void document_target_line(const struct api_facts *facts, uint32_t service,
                          const struct target_facts *target, char *text, size_t size) {
    struct buffer line;
    buffer_init(&line, 0);
    buffer_append_text(&line, target->words);
    if (target->is_newer) {
        buffer_append_text(&line, ": ");
        ADVICE_APPEND(&line, adopt, facts->state->services[service].name, target->points_to);
        take_line(&line, text, size);
        return;
    }
    bool adopts = is(target->remedy, "adopt");
    bool repairs = is(target->remedy, "repair") || points_elsewhere(target);
    if (adopts || repairs) {
        buffer_append_text(&line, ": ");
        append_cure(facts, service, adopts, repairs, &line);
    }
    take_line(&line, text, size);
}

bool document_elsewhere(const struct api_facts *facts, uint32_t service, char *text, size_t size) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t z = 0; z < spec->zone_count && facts->target != NULL; z++) {
        struct target_facts target;
        facts->target(facts->trouble_context, spec->name, spec->zones[z].id, &target);
        if (points_elsewhere(&target) || target.is_newer) {
            document_target_line(facts, service, &target, text, size);
            return true;
        }
    }
    return false;
}

/* --- a move that stopped --- */

/* The step that holds up its open move until a person acts; while a cancel runs, only unknown steps
 * do. Of an ended move the first step that failed: the others needed it. */
static const struct step *find_failed_step(const struct execution *execution) {
    bool open = execution_is_open(execution);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool refused =
            step->phase == STEP_REFUSED && (!open || execution->phase != EXECUTION_CANCELLING);
        if (!step->continue_on_failure && (step->phase == STEP_UNKNOWN || refused)) {
            return step;
        }
    }
    return NULL;
}

bool document_stopped(const struct api_facts *facts, uint32_t service, char *text, size_t size) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const struct step *step = find_failed_step(execution);
    bool open = execution_is_open(execution);
    bool stopped = execution->phase == EXECUTION_ENDED && execution->result == RESULT_STOPPED;
    struct buffer line;
    if (!s->half_moved && !stopped && (!open || step == NULL)) {
        return false;
    }
    buffer_init(&line, 0);
    buffer_append_format(&line, "epoch %" PRIu64 "%s", open ? execution->epoch : s->epoch,
                         open            ? ""
                         : s->half_moved ? " is between two regions"
                                         : " stopped");
    if (step != NULL) {
        buffer_append_format(&line, ": step %s is %s", step->name, step_phase_text(step->phase));
    }
    if (step == NULL || step_kinds[step->kind].stage != STAGE_TRAFFIC || open ||
        execution->to != s->active) {
        buffer_append_format(&line, "; %s", ADVICE(status, s->name));
    } else {
        /* Nothing was intended: the fence, or what stood in its place, was wrong. */
        bool adopts =
            step->phase == STEP_UNKNOWN || (step->fence_before[0] == '\0' && !execution->cancelled);
        const char *advice = strstr(step->detail, ": run noctuactl"); /* half of what follows */
        size_t length = advice != NULL ? (size_t)(advice - step->detail) : strlen(step->detail);
        buffer_append_text(&line, length == 0 ? "" : ": ");
        buffer_append(&line, step->detail, length);
        buffer_append_text(&line, "; ");
        append_cure(facts, service, adopts, true, &line);
    }
    take_line(&line, text, size);
    return true;
}

/* --- a move that waits --- */

#define LATE_MS 30000         /* for the target's yes */
#define SYNC_LATE_MS 180000   /* for its proof: mostly there within 60 s */
#define OTHERS_LATER_MS 10000 /* the leader tells first: only it knows why */

/* The records can't be written, and their traffic has left all the same. */
static bool moved_by_latch(const struct service *s, const struct step *waiting) {
    const struct execution *execution = &s->execution;
    bool moved = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        moved = moved || (step->kind == STEP_DNS && step->zone == PLACE_OF_LATCH &&
                          (step->phase == STEP_ACCEPTED || step->phase == STEP_DONE));
    }
    return moved && s->armed && waiting->kind == STEP_DNS && waiting->zone != PLACE_OF_LATCH;
}

/* A forgotten pause holds the step, or its target does. Once that is fixed, the step goes on. */
bool document_waiting(const struct api_facts *facts, uint32_t service, char *text, size_t size) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct waiting_facts *waiting = &facts->waiting[service];
    if (!execution_is_open(&s->execution) || waiting->step >= s->execution.step_count) {
        return false;
    }
    const struct step *step = &s->execution.steps[waiting->step];
    const char *trouble = facts->trouble == NULL
                              ? ""
                              : facts->trouble(facts->trouble_context, s->name, waiting->step);
    bool sent = (step->phase == STEP_ACCEPTED || step->phase == STEP_CLOSING) &&
                step_zone(state, service, waiting->step) != NULL;
    uint64_t limit_ms = sent && trouble[0] == '\0' ? SYNC_LATE_MS : LATE_MS;
    if (waiting->for_ms < limit_ms + (facts->leads ? 0 : OTHERS_LATER_MS)) {
        return false;
    }
    const struct override *pause = state_override(state, OVERRIDE_PAUSE, s->name, NULL);
    struct buffer line;
    buffer_init(&line, 0);
    buffer_append_format(&line, "epoch %" PRIu64 ": step %s waits", s->execution.epoch, step->name);
    if (step->phase == STEP_WAITING && pause != NULL) {
        buffer_append_format(&line, ", paused by %s; %s", pause->actor,
                             pause->service[0] == '\0' ? ADVICE(resume_all)
                                                       : ADVICE(resume, s->name));
    } else if (moved_by_latch(s, step)) {
        buffer_append_format(&line,
                             "%s%s. Traffic moved by latch; records follow when Route 53 "
                             "answers",
                             trouble[0] == '\0' ? "" : ": ", trouble);
    } else {
        buffer_append_format(&line, "%s%s. The step goes on once that is fixed; %s",
                             trouble[0] == '\0' ? " for its target" : ": ", trouble,
                             ADVICE(status, s->name));
    }
    take_line(&line, text, size);
    return true;
}

/* After a failback, say: the next outage would need Route 53's control plane. */
static bool lacks_latch(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    return spec_has_latch(spec) && service_is_managed(s) && !s->armed && s->active == spec->home &&
           !execution_is_open(&s->execution);
}

json_t *document_concerns(const struct api_facts *facts, uint32_t service) {
    char text[TARGET_LINE_SIZE];
    json_t *lines = json_array();
    if (document_stopped(facts, service, text, sizeof text)) {
        document_append(lines, document_text(text));
    }
    if (document_waiting(facts, service, text, sizeof text)) {
        document_append(lines, document_text(text));
    }
    if (document_elsewhere(facts, service, text, sizeof text)) {
        document_append(lines, document_text(text));
    }
    if (lacks_latch(facts->state, service)) {
        document_append(lines,
                        document_format("not prepared for the next outage: %s",
                                        ADVICE(dns_prepare, facts->state->services[service].name)));
    }
    document_append_unmade(facts, service, true, lines);
    return lines;
}
