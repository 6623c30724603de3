/* The JSON output of `noctuactl explain`: why a service was moved or wasn't, and what a person can
 * do about it.
 *
 * init_story first decides which move to explain. That is a move that a person asks about, the open
 * or last execution, a move that Noctua would have made but only recorded (in mode `observe`), or
 * the move that Noctua would make by itself now. The headline, gates, choices and evidence are then
 * all made from the resulting `struct story`. */
#include <assert.h>
#include <inttypes.h>

#include "base/text.h"
#include "core/adoption.h"
#include "explain/checks.h"
#include "explain/concerns.h"
#include "explain/documents.h"
#include "explain/ending.h"
#include "explain/group.h"
#include "explain/past.h"
#include "explain/words.h"
#include "explain/outlook_words.h"
#include "sections.h"
#include "story.h"

#define EVIDENCE_MAX 16

/* Returns the newest event that ended a suspicion or a move of the service, or NULL if no such
 * event is kept. */
static const struct event *find_last_ending(const struct state *state, const char *service) {
    const struct event *event;
    for (uint64_t n = state->event_count; (event = past_find_event(state, n)) != NULL; n--) {
        bool ends = event->kind == EVENT_MOVE_ENDED || event->kind == EVENT_LAPSED ||
                    event->kind == EVENT_UNSUSPECT;
        if (ends && text_equal(event->service, service)) {
            return event;
        }
    }
    return NULL;
}

/* In mode `observe`, Noctua only records the moves that it would have made. If the service's newest
 * entry in the history of moves is such a record, returns it. Otherwise returns NULL. */
static const struct move *find_last_would_have(const struct state *state, const char *service) {
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        if (text_equal(move->service, service)) {
            return move->would_have ? move : NULL;
        }
    }
    return NULL;
}

static void init_story(struct story *story, const struct facts *facts, uint32_t service,
                       const struct move_preview *asked) {
    const struct service *s = &facts->state->services[service];
    *story = (struct story){.facts = facts, .service = service, .asked = asked};
    outlook_judge(facts, service, &story->outlook);
    outlook_add_forecast(facts, &story->outlook);
    story->is_held = outlook_preview(facts, &story->outlook, &story->automatic);
    story->move = asked != NULL ? asked : &story->automatic;
    story->last = find_last_ending(facts->state, s->name);
    bool ended_last = story->last != NULL && story->last->kind != EVENT_UNSUSPECT;
    /* Decide whether to explain the last execution. During an outage, the outage is normally
     * explained instead. But a move may have been decided during this outage, and then have lapsed,
     * which means that it ended before any request was sent. In that case, explain the lapsed
     * move. */
    bool has_lapsed = ended_last && story->last->kind == EVENT_LAPSED &&
                      story->last->index > story->outlook.outage.since_index;
    bool has_errors = story->outlook.errors.are_seen;
    bool is_calm = !s->suspect.open && ((!story->outlook.has_outage && !has_errors) || has_lapsed);
    story->of_execution =
        asked == NULL && (service_is_shown_moving(s) ||
                          (is_calm && ended_last && s->execution.phase != EXECUTION_NONE));
    bool idle = asked == NULL && !story->of_execution && is_calm;
    story->would_have = idle ? find_last_would_have(facts->state, s->name) : NULL;
    story->gates = story->of_execution         ? s->execution.gates
                   : story->would_have != NULL ? story->would_have->gates
                                               : story->move->gates;
    story->failing = gates_failing(story->gates);
}

/* Returns a headline such as "REFUSED: paused and cooldown fail (7 of 9 gates pass)". */
static json_t *gates_headline(const struct story *story, const char *word) {
    struct gate_count count = document_count_gates(story->gates);
    uint32_t left = (uint32_t)__builtin_popcount(story->failing);
    const char *verb = left > 1 ? " fail" : " fails";
    char words[512] = "";
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        if ((story->failing & GATE_BIT(gate)) != 0) {
            left--;
            const char *separator = left > 1 ? ", " : " and ";
            (void)TEXT_APPEND(words, "%s%s", gate_word(gate), left == 0 ? verb : separator);
        }
    }
    return document_format("%s: %s (%" PRIu32 " of %" PRIu32 " gates pass)", word, words,
                           count.passing, count.total);
}

static json_t *open_headline(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct execution *execution = &state->services[story->service].execution;
    const char *word = execution->phase == EXECUTION_CANCELLING ? "CANCELLING"
                       : execution->turn == TURN_UNDO ? "UNDOING A MOVE"
                                                      : execution_kinds[execution->kind].open;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (!step_is_ended(step->phase)) {
            return document_format("%s: epoch %" PRIu64 " to %s, %s is %s", word, execution->epoch,
                                   region_name(state, execution->to), step->name,
                                   step_phase_text(step->phase));
        }
    }
    return document_format("%s: epoch %" PRIu64 " to %s", word, execution->epoch,
                           region_name(state, execution->to));
}

static json_t *ended_headline(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct execution *execution = &state->services[story->service].execution;
    const char *to = region_name(state, execution->to);
    const char *took = DURATION_OF(elapsed_ms(execution->start_wall_ms, execution->end_wall_ms));
    const struct ending ending =
        ending_of_epoch(state, state->services[story->service].name, execution->epoch);
    if (ending.kind != ENDING_NONE) {
        char words[CONCERN_TEXT_SIZE] = "";
        ending_say(&ending, words);
        return document_format("NOT MOVED: epoch %" PRIu64 ": %s", execution->epoch, words);
    }
    switch (execution->result) {
    case RESULT_DONE:
    case RESULT_RELEASED:
        return document_format("%s: epoch %" PRIu64 ", %s, %s in %s",
                               execution_kinds[execution->kind].done, execution->epoch, to,
                               execution_result_text(execution->result), took);
    case RESULT_HALF_MOVED:
        return document_format("HALF MOVED: epoch %" PRIu64 " to %s ended between two regions",
                               execution->epoch, to);
    case RESULT_LAPSED:
        return document_format("NOT MOVED: epoch %" PRIu64 " lapsed: %s", execution->epoch,
                               story->last->detail);
    default:
        return document_format("NOT %s: epoch %" PRIu64 " to %s was %s",
                               execution_kinds[execution->kind].done, execution->epoch, to,
                               execution_result_text(execution->result));
    }
}

static json_t *window_headline(const struct story *story) {
    char words[CONCERN_TEXT_SIZE] = "";
    if (outlook_counts_down(&story->outlook)) {
        next_say(story->facts->state, &story->outlook.next, words);
        return document_format("NOT MOVED YET: the service %s", words);
    }
    /* Without a destination, the gate target_healthy fails, whatever the standbys lack. */
    if (story->outlook.has_outage && story->automatic.to == NONE_INDEX &&
        !outage_is_everywhere(story->facts, &story->outlook.outage)) {
        return document_text("NOT MOVED: no region can take over");
    }
    return story->failing != 0 ? gates_headline(story, "NOT MOVED")
                               : document_text("NOT MOVED: the outage isn't confirmed");
}

static void note_foreign_change(void *context, const struct concern *concern) {
    bool *has_one = context;
    *has_one = *has_one || concern->alarm == ALARM_FOREIGN_CHANGE;
}

static json_t *headline(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct service *s = &state->services[story->service];
    if (story->asked != NULL) {
        return story->asked->failing != 0 ? gates_headline(story, "REFUSED")
                                          : document_text("READY: every gate passes");
    }
    if (service_is_shown_moving(s)) {
        return open_headline(story);
    }
    if (!s->adopted) {
        return document_text(service_is_given_up(s)
                                 ? "NOT MOVED: a newer group has taken the service over"
                                 : "NOT MOVED: the service has not been adopted");
    }
    if (s->released) {
        return document_text("LEFT ALONE: the service was released");
    }
    if (s->suspect.open) {
        return window_headline(story);
    }
    if (story->outlook.has_outage && !story->of_execution) {
        char down[CONCERN_TEXT_SIZE] = "";
        outage_say_down(story->facts, &story->outlook.outage, down);
        return document_format("NOT MOVED: %s, but no countdown to a failover has begun", down);
    }
    struct concern errors = {.outlook = &story->outlook};
    if (concern_errors(story->facts, story->service, &errors)) {
        return document_format("NOT MOVED: %s", errors.text);
    }
    bool is_changed = false;
    if (s->execution.result == RESULT_DONE) {
        concerns_of_service(story->facts, &story->outlook, note_foreign_change, &is_changed);
    }
    if (is_changed) {
        return document_text("NOT REPAIRED: somebody changed a record or a fence. Only the "
                             "provider's own log, such as CloudTrail, can tell who");
    }
    if (s->execution.is_of_try && execution_is_open(&s->execution)) {
        return open_headline(story);
    }
    if (story->of_execution) {
        return ended_headline(story);
    }
    if (story->would_have != NULL) {
        char at[CLOCK_TEXT_SIZE];
        return document_format(
            "WOULD HAVE MOVED to %s at %s, in mode auto: %s", story->would_have->to,
            clock_format_utc(story->would_have->wall_ms, at), story->would_have->plan);
    }
    if (story->last != NULL) {
        return document_format("NOT MOVED: the suspicion of %s ended: %s", story->last->region,
                               story->last->detail);
    }
    return document_format("NOT MOVED: %s is not suspected", region_name(state, s->active));
}

/* Appends a log index to the JSON array `evidence`, keeping the array in ascending order. *last is
 * the index that was appended last, and is updated. Does nothing if `index` is 0 or not greater
 * than *last, or if the array is full. */
static void append_evidence(json_t *evidence, uint64_t index, uint64_t *last) {
    if (index != 0 && index > *last && json_array_size(evidence) < EVIDENCE_MAX) {
        document_append(evidence, document_number(index));
        *last = index;
    }
}

/* Returns the indexes of the log entries on which the explanation rests, oldest first. */
static json_t *evidence_of(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct service *s = &state->services[story->service];
    json_t *evidence = json_array();
    uint64_t last = 0;
    if (story->of_execution) {
        const struct execution *execution = &s->execution;
        append_evidence(evidence, execution->suspect_index, &last);
        append_evidence(evidence, execution->tick_index, &last);
        append_evidence(evidence, execution->decide_index, &last);
        append_evidence(evidence, execution->begun_index, &last);
        return evidence;
    }
    const char *region = region_name(state, s->active);
    uint64_t from = s->suspect.open ? s->suspect.index : UINT64_MAX;
    uint64_t first = state->event_count > EVENT_MAX ? state->event_count - EVENT_MAX + 1 : 1;
    for (uint64_t number = first; number <= state->event_count; number++) {
        const struct event *event = past_find_event(state, number);
        bool about = event != NULL && text_equal(event->service, s->name);
        bool opinion = about && event->kind == EVENT_OPINION && event->value == OPINION_DOWN &&
                       text_equal(event->region, region) && s->suspect.open;
        bool later = about && event->index >= from && event->kind != EVENT_OPINION;
        if (opinion || later || (event != NULL && event == story->last && !s->suspect.open)) {
            append_evidence(evidence, event->index, &last);
        }
    }
    return evidence;
}

/* Returns the nodes' reports that the leader gave as evidence when it decided on the execution. The
 * array is empty unless an execution is being explained. */
static json_t *cited_of(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct execution *execution = &state->services[story->service].execution;
    json_t *rows = json_array();
    for (uint32_t i = 0; story->of_execution && i < execution->cited_count; i++) {
        const struct cited_report *cited = &execution->cited[i];
        json_t *row = json_object();
        document_set(row, "node",
                     cited->node < state->node_count ? document_text(state->nodes[cited->node].name)
                                                     : NULL);
        document_set(row, "boot", document_number(cited->boot));
        document_set(row, "sequence", document_number(cited->sequence));
        document_set(row, "down", document_bool(cited->down));
        document_set(row, "first_index", document_number(cited->first_index));
        document_set(row, "last_index", document_number(cited->last_index));
        document_set(row, "suspect_age_ms",
                     cited->knows_suspect ? document_number(cited->suspect_age_ms) : NULL);
        document_append(rows, row);
    }
    return rows;
}

static json_t *sent_sentence(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct service *s = &state->services[story->service];
    const struct execution *execution = &s->execution;
    uint32_t attempts = 0;
    for (uint32_t i = 0; story->of_execution && i < execution->step_count; i++) {
        attempts += execution->steps[i].attempts;
    }
    uint32_t raised = s->suspect.open ? s->suspect.raised : s->raised_early;
    if (attempts == 0 && raised != 0 && story->asked == NULL) {
        return document_format("%s was scaled up ahead of a failover; nothing else was sent.",
                               region_name(state, (uint32_t)__builtin_ctz(raised)));
    }
    return attempts == 0 ? document_text("Nothing was sent to any target.")
                         : document_format("%" PRIu32 " request%s sent to targets.", attempts,
                                           attempts == 1 ? " was" : "s were");
}

static json_t *outage_line(const struct story *story) {
    struct concern concern = {.outlook = &story->outlook};
    if (!story->outlook.has_outage) {
        return NULL;
    }
    concern_describe_outage(story->facts, &concern);
    return document_text(concern.text);
}

json_t *document_explain(const struct facts *facts, uint32_t service,
                         const struct move_preview *preview) {
    assert(service < SERVICE_MAX);
    const struct state *state = facts->state;
    struct story story;
    init_story(&story, facts, service, preview);
    struct gate_count count = document_count_gates(story.gates);
    uint32_t to = story.of_execution ? state->services[service].execution.to : story.move->to;
    json_t *object = json_object();
    json_t *unmade = json_array();
    document_append_unmade_checks(facts, service, true, unmade);
    document_set(object, "service", document_text(state->services[service].name));
    document_set(object, "state", document_text(service_state_word(story.outlook.state)));
    document_set(object, "headline", headline(&story));
    document_set(object, "outage", outage_line(&story));
    document_set(object, "to", document_region(state, to));
    document_set(object, "gates", document_gates(story.gates));
    document_set(object, "passing", document_number(count.passing));
    document_set(object, "total", document_number(count.total));
    document_set(object, "failing", document_gate_words(story.failing));
    document_set(object, "rule_rows", document_rule_rows(state, service));
    document_set(object, "unmade_checks", unmade);
    document_set(object, "errors", document_errors(facts, service));
    /* Only a move that is still to be made has an estimate of the writes that it may lose. */
    bool is_past = story.of_execution || story.would_have != NULL;
    document_set(object, "loss", is_past ? NULL : document_loss(facts, story.move));
    document_set(object, "evidence", evidence_of(&story));
    document_set(object, "cited", cited_of(&story));
    document_set_choices(object, story_choices(&story));
    document_set(object, "sent", sent_sentence(&story));
    document_set(object, "execution", document_execution_of(facts, &story.outlook));
    document_set(object, "plan", preview == NULL ? NULL : document_plan(facts, preview));
    document_set(object, "stale", document_bool(!facts->leads));
    document_set(object, "age_ms", document_known(facts_age_ms(facts)));
    return object;
}
