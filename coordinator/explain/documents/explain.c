/* The JSON output of `noctuactl explain`: why a service was moved or wasn't, and what a person can
 * do about it.
 *
 * init_story first decides which move to explain. That is a move that a person asks about, the open
 * or last execution, a move that Noctua would have made but only recorded (in mode `observe`), or
 * the move that Noctua would make by itself now. The headline, gates, choices and evidence are then
 * all made from the resulting `struct story`. */
#include <assert.h>
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/adoption.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/pending.h"
#include "core/standing.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/concerns.h"
#include "explain/countdown.h"
#include "sections.h"
#include "explain/course.h"
#include "explain/documents.h"
#include "explain/ending.h"
#include "explain/group.h"
#include "explain/operation.h"
#include "explain/outage.h"
#include "explain/past.h"
#include "explain/preview.h"
#include "explain/replica_set.h"
#include "explain/set_choices.h"
#include "explain/waiting_steps.h"
#include "explain/words.h"

#define EVIDENCE_MAX 16

struct story {
    const struct facts *facts;
    uint32_t service;
    /* The move that the person asks about, or NULL if the question names no move. */
    const struct move_preview *asked;
    /* The failover that Noctua would choose by itself now. */
    struct move_preview automatic;
    /* Points to one of the two previews above: to *asked if that pointer isn't NULL, and otherwise
     * to the member `automatic`. */
    const struct move_preview *move;
    struct outage outage;
    /* True if the active region is down or looks down, as outage_judge decides. */
    bool is_down;
    /* True if Noctua would choose no standby for a failover, and at least one standby is refused
     * because of its replication lag or a maintenance. The member `automatic` then previews the
     * failover to that standby. */
    bool is_held;
    /* The newest event that ended a suspicion or a move of the service, or NULL. */
    const struct event *last;
    /* True if the output explains the service's open or last execution, rather than a move that
     * hasn't been made. */
    bool of_execution;
    /* In mode `observe`, Noctua only records the moves that it would have made. If such a move is
     * being explained, this is its record. Otherwise it is NULL. */
    const struct move *would_have;
    /* The results of all gates for the move that is being explained. */
    const struct gate_reading *gates;
    /* Has a bit for each gate that fails in the array above. */
    uint32_t failing;
};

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

static uint32_t failing_gates(const struct gate_reading gates[GATE_COUNT]) {
    uint32_t failing = 0;
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        failing |= gates[gate].result == GATE_FAIL ? GATE_BIT(gate) : 0;
    }
    return failing;
}

static void init_story(struct story *story, const struct facts *facts, uint32_t service,
                       const struct move_preview *asked) {
    const struct service *s = &facts->state->services[service];
    *story = (struct story){.facts = facts, .service = service, .asked = asked};
    story->is_held = preview_automatic_or_held(facts, service, &story->automatic);
    story->move = asked != NULL ? asked : &story->automatic;
    story->last = find_last_ending(facts->state, s->name);
    bool ended_last = story->last != NULL && story->last->kind != EVENT_UNSUSPECT;
    story->is_down = outage_judge(facts, service, &story->outage);
    /* Decide whether to explain the last execution. During an outage, the outage is normally
     * explained instead. But a move may have been decided during this outage, and then have lapsed,
     * which means that it ended before any request was sent. In that case, explain the lapsed
     * move. */
    bool has_lapsed = ended_last && story->last->kind == EVENT_LAPSED &&
                      story->last->index > story->outage.since_index;
    bool has_errors = service_is_managed(s) && errors_are_seen(facts->state, service, s->active);
    bool is_calm = !s->suspect.open && ((!story->is_down && !has_errors) || has_lapsed);
    story->of_execution =
        asked == NULL && (service_is_shown_moving(s) ||
                          (is_calm && ended_last && s->execution.phase != EXECUTION_NONE));
    bool idle = asked == NULL && !story->of_execution && is_calm;
    story->would_have = idle ? find_last_would_have(facts->state, s->name) : NULL;
    story->gates = story->of_execution         ? s->execution.gates
                   : story->would_have != NULL ? story->would_have->gates
                                               : story->move->gates;
    story->failing = failing_gates(story->gates);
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
                       : execution->turn == TURN_UNDO           ? "UNDOING A MOVE"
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
    struct countdown countdown;
    char words[CONCERN_TEXT_SIZE] = "";
    if (story->is_down && countdown_of_outage(story->facts, &story->outage, &countdown)) {
        countdown_say(story->facts->state, &countdown, words);
        return document_format("NOT MOVED YET: the service %s", words);
    }
    /* Without a destination, the gate target_healthy fails, whatever the standbys lack. */
    if (story->is_down && story->automatic.to == NONE_INDEX &&
        !outage_is_everywhere(story->facts, &story->outage)) {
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
    if (story->is_down && !story->of_execution) {
        char down[CONCERN_TEXT_SIZE] = "";
        outage_say_down(story->facts, &story->outage, down);
        return document_format("NOT MOVED: %s, but no countdown to a failover has begun", down);
    }
    struct concern errors = {0};
    if (concern_errors(story->facts, story->service, &errors)) {
        return document_format("NOT MOVED: %s", errors.text);
    }
    bool is_changed = false;
    if (s->execution.result == RESULT_DONE) {
        concerns_of_service(story->facts, story->service, note_foreign_change, &is_changed);
    }
    if (is_changed) {
        return document_text("NOT REPAIRED: somebody changed a record or a fence. Only the "
                             "provider's own log, such as CloudTrail, can tell who");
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

/* Noctua may want to undo or redirect the open move, but be blocked by the service's mode, a veto
 * or maintenance. This function then adds to `choices` the command that lets Noctua go ahead. It
 * adds nothing for a pause, because choices_of_open already offers `noctuactl resume`. */
static void offer_turn(const struct story *story, const struct course *course, json_t *choices) {
    bool undoes = course->turn_to == story->facts->state->services[story->service].active;
    if (course->turn_gate == GATE_MODE || course->turn_gate == GATE_VETOED ||
        course->turn_gate == GATE_TARGET_MAINTENANCE) {
        document_offer(choices,
                       undoes ? "let Noctua undo the move" : "let Noctua redirect the move",
                       course->command);
    }
    if (course->turn_gate == GATE_MODE &&
        story->facts->state->services[story->service].execution.is_ruled) {
        document_offer(choices, "keep waiting for the new region",
                       ADVICE(reject, story->facts->state->services[story->service].name));
    }
}

/* Appends to `choices` the command for a failover to the region `to`, with --skip for the gates
 * that fail. Returns false, and appends nothing, if the failover would be refused even with --skip,
 * or if both the active region and `to` look down. */
static bool offer_failover(const struct story *story, uint32_t to, const char *words,
                           json_t *choices) {
    if (story->is_down && outage_looks_down(story->facts, story->service, to)) {
        return false; /* don't move from one dead region to another */
    }
    if (outage_looks_down(story->facts, story->service, to)) {
        words = "only if you know that the region is up, because it looks down";
    } else if (outage_standby_is_silent(story->facts, story->service, to)) {
        words = "only if you know that the region is up, because its nodes are silent";
    }
    struct move_preview wanted = {.service = story->service, .to = to};
    facts_view_set(story->facts, story->service, &wanted.mongo);
    return document_offer_skipping(story->facts, &wanted, EXECUTION_FAILOVER, words, choices);
}

static void choices_of_open(const struct story *story, json_t *choices) {
    const struct state *state = story->facts->state;
    const struct execution *execution = &state->services[story->service].execution;
    const char *name = state->services[story->service].name;
    struct course course;
    bool is_move = course_judge(story->facts, story->service, &course);
    bool is_down = is_move && course.reason == REASON_DOWN; /* no released step would help */
    if (is_move && course.wait >= COURSE_GATE) {
        offer_turn(story, &course, choices);
    }
    /* Under a pause, neither waiting nor giving up a step or the runbook lets the move go on. */
    const struct override *pause = state_override(state, OVERRIDE_PAUSE, name, NULL);
    bool is_paused = is_move && course.wait == COURSE_PAUSE;
    if ((execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0 &&
        execution->phase != EXECUTION_CANCELLING) {
        document_offer_end(choices, "let the move go on", pause);
    }
    /* Noctua never undoes a person's failover, even if its destination dies or DNS fails. */
    bool is_stranded =
        is_move && move_is_persons_failover(execution) &&
        (is_down || (course.has_switched &&
                     move_users_region(&state->services[story->service]) == execution->from &&
                     story->facts->waiting[story->service].for_ms >= STEP_LATE_MS)) &&
        execution->phase != EXECUTION_CANCELLING &&
        standing_is_settled(standing_of(state, story->service, execution->from));
    if (is_stranded) {
        document_offer(choices,
                       "the old region is up, and users can't get to the new one. Stop the move "
                       "between them, and explain shows the way back",
                       ADVICE(cancel, name));
    }
    if (!is_paused) {
        document_offer(choices, "wait", ADVICE(watch, name));
    }
    const struct run *run = is_paused ? NULL : state_find_before_switch(state, story->service);
    if (run != NULL && execution->is_ruled && execution->kind == EXECUTION_SWITCHOVER &&
        outage_looks_down(story->facts, story->service, execution->from)) {
        (void)offer_failover(story, execution->to,
                             "if the old region is dead, and the runbook hasn't stopped it",
                             choices);
    } else if (run != NULL && execution->is_ruled && execution->automatic && !run->of_undo) {
        document_offer(choices,
                       state->services[story->service].ruling.is_lost
                           ? "if the runbook hangs, let it fail now; the move goes on without it"
                           : "if the runbook hangs, let it fail now, which gives the move up",
                       ADVICE(runs_abort, DIGITS_OF(run->number)));
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool may_be_released = step_transition_find(step, ON_RELEASE) != NULL;
        if (step->kind == STEP_WRITABLE && step->phase == STEP_INTENDED && !is_paused) {
            document_offer(choices,
                           "promote the database by hand, and the move goes on; or, only if you "
                           "know that it takes writes",
                           ADVICE(release_step, name, step->name));
            document_offer(choices, "to run before_switch again, cancel, and then order a failover",
                           ADVICE(cancel, name));
        }
        if (may_be_released && step->attempts > 0 && execution->begun_index != 0 && !is_down &&
            !is_paused) {
            document_offer(
                choices,
                step->kind == STEP_BEFORE_SWITCH
                    ? "if you have prepared the new region by hand, go on without the runbook"
                    : "if the step's target is lost for good, go on without the step",
                ADVICE(release_step, name, step->name));
        }
    }
    if (execution->phase == EXECUTION_CANCELLING) {
        return;
    }
    if (!is_stranded) {
        document_offer(choices,
                       operation_may_be_cut_short(&state->services[story->service])
                           ? ""
                           : "stop, which may leave the service between two regions",
                       ADVICE(cancel, name));
    }
    if (pause == NULL) {
        document_offer(choices, "", ADVICE(pause, name));
    }
}

/* Adds a failover command to `choices`. Its destination is the region that the person asked about,
 * or else the region that Noctua would choose. If that failover isn't possible, adds a command for
 * each region to which a failover is possible. */
static void offer_failovers(const struct story *story, json_t *choices) {
    const struct spec_service *spec = &story->facts->state->spec.services[story->service];
    if (story->move->to != NONE_INDEX && offer_failover(story, story->move->to, "", choices)) {
        return;
    }
    bool any = offer_failover(story, spec->home, "", choices);
    for (uint32_t i = 0; i < spec->target_count; i++) {
        any = (spec->targets[i] != spec->home &&
               offer_failover(story, spec->targets[i], "", choices)) ||
              any;
    }
    if (!any && story->is_down && outage_is_everywhere(story->facts, &story->outage)) {
        document_offer(
            choices,
            "every region of the service looks down, so no move helps. If users are served, "
            "the probes are blocked or wrong; what they got",
            ADVICE(status, spec->name));
    } else if (!any) {
        document_append(choices, document_text("no region can take the service now, even with "
                                               "--skip: fix what fails above"));
    }
}

/* Adds a switchover to each region to which one is possible. A region that answers isn't left by a
 * person's failover, because that move goes on even if its runbook fails or DNS can't follow. */
static void offer_switchovers(const struct story *story, json_t *choices) {
    const struct spec *spec = &story->facts->state->spec;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        char command[CONCERN_TEXT_SIZE];
        if (r != story->outage.region && spec_may_serve(spec, story->service, r) &&
            outage_find_switchover(story->facts, story->service, r, command)) {
            document_offer(choices, "", command);
        }
    }
}

static void choices_of_half_moved(const struct story *story, json_t *choices) {
    const struct service *s = &story->facts->state->services[story->service];
    /* The last execution is usually the move that left the service half-moved. But if its `from`
     * and `to` are equal, it is a later operation, such as a repair. The direction of the move is
     * then no longer known, so the choices can't be labelled "continue" and "reverse". */
    bool knows_direction = s->execution.to != s->execution.from;
    bool is_back_better =
        knows_direction && (outage_looks_down(story->facts, story->service, s->execution.to) ||
                            ending_suggests_return(story->facts->state, story->service));
    if (is_back_better) {
        (void)offer_failover(story, s->execution.from, "reverse", choices);
    }
    (void)offer_failover(story, s->execution.to, knows_direction ? "continue" : "", choices);
    if (knows_direction && !is_back_better) {
        (void)offer_failover(story, s->execution.from, "reverse", choices);
    }
}

/* Returns whether "wait" is useful advice. It is useful if Noctua may still move the service, or
 * ask for approval of the move, without a person doing anything first. */
static bool is_worth_waiting(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct service *s = &state->services[story->service];
    const struct override *veto = state_override(state, OVERRIDE_VETO, s->name, NULL);
    const struct override *pause = state_override(state, OVERRIDE_PAUSE, s->name, NULL);
    bool is_held = s->suspect.rejected || state->halted || (veto != NULL && veto->until_ms == 0) ||
                   (pause != NULL && pause->until_ms == 0);
    return !is_held && state->spec.services[story->service].mode != MODE_OBSERVE &&
           story->outage.stage != OUTAGE_ASKS;
}

/* Adds to `choices` what a person can do while the confirm window is open: wait, veto the move, end
 * a veto or a pause, and approve or reject the move. */
static void choices_of_window(const struct story *story, json_t *choices) {
    const struct state *state = story->facts->state;
    const struct service *s = &state->services[story->service];
    const struct override *veto = state_override(state, OVERRIDE_VETO, s->name, NULL);
    const struct override *pause = state_override(state, OVERRIDE_PAUSE, s->name, NULL);
    enum service_mode mode = state->spec.services[story->service].mode;
    uint32_t to = story->automatic.to;
    const struct override *maintenance = NULL;
    if (story->is_held && mode != MODE_OBSERVE) {
        maintenance = state_override(state, OVERRIDE_MAINTENANCE, s->name, region_name(state, to));
        document_offer_end(choices, "if the standby may take the service", maintenance);
    }
    if (maintenance == NULL && is_worth_waiting(story)) {
        document_append(choices, document_text("wait"));
        if (veto == NULL) {
            document_offer(choices, "", ADVICE(veto, s->name));
        }
    }
    if (mode == MODE_OBSERVE) {
        return;
    }
    const uint32_t own = GATE_BIT(GATE_MODE) | GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED);
    uint32_t others =
        story->automatic.failing & ~(own | GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED));
    const char *lets =
        others == 0 && to != NONE_INDEX ? "let it move" : "let it move once the other gates pass";
    document_offer_end(choices, lets, veto);
    document_offer_end(choices, lets, pause);
    if (mode == MODE_ADVISE && to != NONE_INDEX && !story->is_held && !s->suspect.approved) {
        document_offer(choices, (story->automatic.failing & ~own) == 0 ? "" : "once the gates pass",
                       ADVICE(approve, s->name, region_name(state, to)));
        if (!s->suspect.rejected) {
            document_offer(choices, "", ADVICE(reject, s->name));
        }
    }
}

struct help {
    const char *service;
    json_t *choices;
};

/* Offers what helps with an urgent concern of the service, such as errors or a changed record. */
static void offer_help(void *context, const struct concern *concern) {
    const struct help *help = context;
    json_t *choices = help->choices;
    bool only_shows = concern->command[0] == '\0' ||
                      text_equal(concern->command, ADVICE(explain, help->service)) ||
                      text_equal(concern->command, ADVICE(status, help->service));
    if (concern->level != CONCERN_NOW || concern->service == NONE_INDEX || concern->hidden) {
        return;
    }
    if (!only_shows) {
        document_offer(choices, concern->alarm == ALARM_ERRORS ? "" : concern->text,
                       concern->command);
    } else if (concern->alarm == ALARM_ERRORS) {
        document_append(choices,
                        document_text("look for the cause in the service, such as its last "
                                      "release or a dependency"));
    }
}

static json_t *choices_of(const struct story *story) {
    const struct state *state = story->facts->state;
    const struct service *s = &state->services[story->service];
    json_t *choices = json_array();
    if (facts_is_cut_off(story->facts)) {
        document_append_choices_without_quorum(story->facts, story->service, choices);
        return choices;
    }
    if (story->asked != NULL && story->asked->failing != 0 && service_is_managed(s)) {
        document_append_choices_of_refusal(story->facts, story->asked, choices);
        return choices;
    }
    if (service_is_shown_moving(s)) {
        choices_of_open(story, choices);
        return choices;
    }
    if (!service_is_managed(s)) {
        uint32_t active = s->adopted ? s->active : state->spec.services[story->service].home;
        char command[CONCERN_TEXT_SIZE];
        operation_advise_adoption(story->facts, story->service, active, command);
        document_offer(choices, "", command);
        return choices;
    }
    /* Errors make single nodes see the region down now and then. That calls for no failover. */
    bool only_has_errors = story->outage.up_nodes != 0 &&
                           votes_verdict(&story->outage.votes) != OPINION_DOWN &&
                           errors_are_seen(state, story->service, s->active);
    bool wants_move = s->suspect.open || (story->is_down && !only_has_errors);
    if (story->asked == NULL &&
        document_append_choices_after_force(story->facts, story->service, choices)) {
        return choices;
    }
    if (ending_left_half_moved(state, story->service) && story->asked == NULL) {
        if (!document_append_set_choices(story->facts, story->move, true, choices)) {
            choices_of_half_moved(story, choices);
        }
        return choices;
    }
    if (s->suspect.open) {
        choices_of_window(story, choices);
    } else if (story->is_down) {
        /* Noctua never suspects a region in maintenance, so no failover starts until it ends. */
        document_offer_end(choices, "end the maintenance",
                           state_override(state, OVERRIDE_MAINTENANCE, s->name,
                                          region_name(state, story->outage.region)));
    }
    if (state->halted) {
        document_offer(choices,
                       state->recovery.is_halting ? "after finishing the recovery"
                                                  : "after replacing the node that differs",
                       ADVICE(resume_automation));
    }
    bool has_set_choices =
        (wants_move || story->asked == NULL) && execution_kind_moves(story->move->kind) &&
        document_append_set_choices(story->facts, story->move, !wants_move, choices);
    if (!wants_move && !has_set_choices && story->asked == NULL) {
        concerns_of_service(story->facts, story->service, offer_help,
                            &(struct help){s->name, choices});
    }
    if (!wants_move || has_set_choices) {
        return choices;
    }
    char doubt[CONCERN_TEXT_SIZE] = "";
    if (outage_say_doubt(story->facts, story->service, doubt)) {
        document_append(choices, document_text(doubt));
    }
    if (story->asked == NULL && story->is_down && story->outage.of_errors) {
        offer_switchovers(story, choices);
    } else {
        offer_failovers(story, choices);
    }
    return choices;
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
    struct concern concern = {0};
    if (!story->is_down) {
        return NULL;
    }
    concern_describe_outage(story->facts, &story->outage, &concern);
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
    document_set(object, "state", document_text(document_service_state(facts, service)));
    document_set(object, "headline", headline(&story));
    document_set(object, "outage", outage_line(&story));
    document_set(object, "to", document_region(state, to));
    document_set(object, "gates", document_gates(story.gates));
    document_set(object, "passing", document_number(count.passing));
    document_set(object, "total", document_number(count.total));
    document_set(object, "failing", document_gate_words(story.failing));
    document_set(object, "unmade_checks", unmade);
    document_set(object, "errors", document_errors(facts, service));
    /* Only a move that is still to be made has an estimate of the writes that it may lose. */
    bool is_past = story.of_execution || story.would_have != NULL;
    document_set(object, "loss", is_past ? NULL : document_loss(facts, story.move));
    document_set(object, "evidence", evidence_of(&story));
    document_set(object, "cited", cited_of(&story));
    document_set_choices(object, choices_of(&story));
    document_set(object, "sent", sent_sentence(&story));
    document_set(object, "execution", document_execution(facts, service));
    document_set(object, "plan", preview == NULL ? NULL : document_plan(facts, preview));
    document_set(object, "stale", document_bool(!facts->leads));
    document_set(object, "age_ms", document_known(facts_age_ms(facts)));
    return object;
}
