/* The choices that `noctuactl explain` offers: during a move, after one that ended halfway, and in
 * an outage. refusal.c has those for a refused command. */
#include "story.h"

#include "base/advice.h"
#include "base/text.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/pending.h"
#include "core/standing.h"
#include "explain/concerns.h"
#include "explain/ending.h"
#include "explain/group.h"
#include "explain/operation.h"
#include "explain/replica_set.h"
#include "explain/set_choices.h"
#include "explain/strayed.h"
#include "explain/waiting_steps.h"
#include "explain/words.h"
#include "explain/outlook_words.h"
#include "sections.h"

/* Noctua may want to undo or redirect the open move, but be blocked by the service's mode, a veto
 * or maintenance. This function then adds to `choices` the command that lets Noctua go ahead. It
 * adds nothing for a pause, because choices_of_open already offers `noctuactl resume`. */
static void offer_turn(const struct story *story, json_t *choices) {
    const struct course *course = &story->outlook.course;
    struct course_words words;
    (void)outlook_describe_course(story->facts, &story->outlook, &words);
    bool undoes = course->turn_to == story->facts->state->services[story->service].active;
    if ((course->turn_gate == GATE_MODE && !course->is_doubtful) ||
        course->turn_gate == GATE_VETOED || course->turn_gate == GATE_TARGET_MAINTENANCE) {
        document_offer(choices,
                       undoes ? "let Noctua undo the move" : "let Noctua redirect the move",
                       words.command);
    }
    if (course->turn_gate == GATE_MODE) {
        document_offer(choices, "keep waiting for the new region",
                       ADVICE(reject, story->facts->state->services[story->service].name));
    }
}

/* Appends to `choices` the command for a failover to the region `to`, with --skip for the gates
 * that fail. Returns false, and appends nothing, if the failover would be refused even with --skip,
 * or if both the active region and `to` look down. */
static bool offer_failover(const struct story *story, uint32_t to, const char *words,
                           json_t *choices) {
    if (story->outlook.has_outage && outage_looks_down(story->facts, story->service, to)) {
        return false; /* don't move from one dead region to another */
    }
    if (outage_looks_down(story->facts, story->service, to)) {
        words = "only if you know that the region is up, because it looks down";
    } else if (outage_standby_is_silent(story->facts, story->service, to)) {
        words = "only if you know that the region is up, because its nodes are silent";
    } else if (words[0] == '\0' &&
               outage_url_works(&story->facts->state->services[story->service].outage)) {
        words = "only if users aren't served";
    }
    struct move_preview wanted = {.service = story->service, .to = to};
    facts_view_set(story->facts, story->service, &wanted.mongo);
    return document_offer_skipping(story->facts, &wanted, EXECUTION_FAILOVER, words, choices);
}

static void choices_of_open(const struct story *story, json_t *choices) {
    const struct state *state = story->facts->state;
    const struct execution *execution = &state->services[story->service].execution;
    const char *name = state->services[story->service].name;
    const struct course *course = &story->outlook.course;
    bool is_move = story->outlook.has_course;
    bool is_down = is_move && course->reason == REASON_DOWN; /* no released step would help */
    struct decision_words decision;
    bool has_decision = outlook_describe_decision(story->facts, &story->outlook, &decision);
    if (has_decision && story->outlook.decision.kind == DECISION_WAY_BACK) {
        document_offer(choices, decision.purpose, decision.command);
    }
    if (is_move && course->wait >= COURSE_GATE) {
        offer_turn(story, choices);
    }
    /* Under a pause, neither waiting nor giving up a step or the runbook lets the move go on. */
    const struct override *pause = state_override(state, OVERRIDE_PAUSE, name, NULL);
    bool is_paused = is_move && course->wait == COURSE_PAUSE;
    if ((execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0 &&
        execution->phase != EXECUTION_CANCELLING) {
        document_offer_end(choices, "let the move go on", pause);
    }
    /* Noctua never undoes a person's failover, even if its destination dies, DNS fails, or no
     * member can be promoted. */
    const struct waiting_facts *waiting = &story->facts->waiting[story->service];
    bool awaits_set = waiting->step < execution->step_count &&
                      step_kinds[execution->steps[waiting->step].kind].target == TARGET_SET;
    bool is_stranded =
        is_move && !has_decision && move_is_persons_failover(execution) &&
        (is_down || ((course->has_switched || awaits_set) &&
                     move_users_region(&state->services[story->service]) == execution->from &&
                     waiting->for_ms >= STEP_LATE_MS)) &&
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
    if (has_decision && story->outlook.decision.kind != DECISION_WAY_BACK) {
        document_offer(choices, decision.purpose, decision.command);
    }
    const struct run *run = is_paused ? NULL : state_find_before_switch(state, story->service);
    if (run != NULL && execution->kind == EXECUTION_SWITCHOVER &&
        outage_looks_down(story->facts, story->service, execution->from)) {
        (void)offer_failover(story, execution->to,
                             "if the old region is dead, and the runbook hasn't stopped it",
                             choices);
    } else if (run != NULL && execution_kind_moves(execution->kind) && execution->automatic &&
               !run->of_undo) {
        document_offer(choices,
                       !state->services[story->service].ruling.is_lost
                           ? "if the runbook hangs, let it fail now, which gives the move up"
                       : execution_find_step(execution, STEP_WRITABLE) != NULL
                           ? "if the runbook hangs, let it fail now; Noctua may run it again"
                           : "if the runbook hangs, let it fail now; the move goes on without it",
                       ADVICE(runs_abort, DIGITS_OF(run->number)));
    }
    bool has_offered_pause = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool may_be_released = step_transition_find(step, ON_RELEASE) != NULL;
        if (step->kind == STEP_WRITABLE && step->phase == STEP_INTENDED && !is_paused) {
            if (move_may_be_replaced(&state->services[story->service])) {
                document_offer(choices,
                               "before you work on the database, keep Noctua from running "
                               "before_switch again",
                               ADVICE(pause, name));
                has_offered_pause = true;
            }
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
    if (pause == NULL && !has_offered_pause) {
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
    if (!any && story->outlook.has_outage &&
        outage_is_everywhere(story->facts, &story->outlook.outage)) {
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

static bool write_switchover(const struct story *story, uint32_t to,
                             char command[CONCERN_TEXT_SIZE]) {
    return advised_move_write(story->facts->state, story->service,
                              advise_switchover_to(story->facts, story->service, to), command);
}

/* Adds a switchover to each region to which one is possible. A region that answers isn't left by a
 * person's failover, because that move goes on even if its runbook fails or DNS can't follow. */
static void offer_switchovers(const struct story *story, json_t *choices) {
    const struct spec *spec = &story->facts->state->spec;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        char command[CONCERN_TEXT_SIZE];
        if (r != story->outlook.outage.region && spec_may_serve(spec, story->service, r) &&
            write_switchover(story, r, command)) {
            document_offer(choices, "", command);
        }
    }
}

/* One of the two ways out of a half-moved service. */
struct way {
    uint32_t to;
    const char *word;
    bool is_planned; /* a switchover is possible, with this command */
    char command[CONCERN_TEXT_SIZE];
    bool may_lose; /* the other region may have writes that a failover would leave behind */
};

static void offer_way(const struct story *story, const struct way *way, json_t *choices) {
    char words[CONCERN_TEXT_SIZE] = "";
    if (way->is_planned) {
        document_offer(choices, way->word, way->command);
        return;
    }
    concern_say(words, "%s%s", way->word, way->may_lose ? ", even if that loses writes" : "");
    (void)offer_failover(story, way->to, words, choices);
}

static void choices_of_half_moved(const struct story *story, json_t *choices) {
    const struct facts *facts = story->facts;
    const struct service *s = &facts->state->services[story->service];
    uint32_t from = s->execution.from, to = s->execution.to;
    /* The last execution is usually the move that left the service half-moved. But if its `from`
     * and `to` are equal, it is a later operation, such as a repair. The direction of the move is
     * then no longer known, so the choices can't be labelled "continue" and "reverse". */
    if (to == from) {
        (void)offer_failover(story, to, "", choices);
        return;
    }
    bool was_planned = s->execution.kind == EXECUTION_SWITCHOVER &&
                       !outage_looks_down(facts, story->service, from);
    struct way onward = {.to = to, .word = "continue"}, back = {.to = from, .word = "reverse"};
    if (was_planned) {
        /* A switchover loses no write, but its runbook needs both regions and their databases.
         * Only the gates of the way out of the active region check both. */
        struct way *out = to != s->active ? &onward : &back, *stay = out == &back ? &onward : &back;
        out->is_planned = write_switchover(story, out->to, out->command);
        stay->is_planned = out->is_planned && write_switchover(story, stay->to, stay->command);
        /* A lease keeps writers from the new region until the switch. */
        onward.may_lose = to != s->active;
        back.may_lose =
            from != s->active || facts->state->spec.services[story->service].policy.lease_ms == 0;
    }
    bool is_back_better = (onward.may_lose && !onward.is_planned) ||
                          outage_looks_down(facts, story->service, to) ||
                          ending_suggests_return(facts->state, story->service);
    offer_way(story, is_back_better ? &back : &onward, choices);
    offer_way(story, is_back_better ? &onward : &back, choices);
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
    if (maintenance == NULL && story->outlook.is_worth_waiting) {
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

static void choices_of_strayed(const struct story *story, const struct strayed *strayed,
                               json_t *choices) {
    const struct state *state = story->facts->state;
    if (strayed->adoption[0] != '\0') {
        char condition[CONCERN_TEXT_SIZE] = "";
        concern_say(condition,
                    "if somebody has moved the service from %s to %s by hand, with its data",
                    region_name(state, state->services[story->service].active),
                    region_name(state, strayed->region));
        document_offer(choices, condition, strayed->adoption);
    }
    if (strayed->repair[0] != '\0') {
        document_offer(choices, "if the records were changed by mistake", strayed->repair);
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

json_t *story_choices(const struct story *story) {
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
        uint32_t active = state_active_or_home(state, story->service);
        char command[CONCERN_TEXT_SIZE];
        operation_advise_adoption(story->facts, story->service, active, command);
        document_offer(choices, "", command);
        return choices;
    }
    /* Errors make single nodes see the region down now and then. That calls for no failover. */
    bool only_has_errors = story->outlook.outage.up_nodes != 0 &&
                           votes_verdict(&story->outlook.outage.votes) != OPINION_DOWN &&
                           errors_are_seen(state, story->service, s->active);
    bool wants_move = s->suspect.open || (story->outlook.has_outage && !only_has_errors);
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
    /* In any other case, a concern has the right command, and offer_help offers it. */
    struct strayed strayed;
    if (strayed_find(story->facts, story->service, &strayed) &&
        (wants_move || strayed.is_in_doubt)) {
        choices_of_strayed(story, &strayed, choices);
    }
    if (s->suspect.open) {
        choices_of_window(story, choices);
    } else if (story->outlook.has_outage) {
        /* Noctua never suspects a region in maintenance, so no failover starts until it ends. */
        document_offer_end(choices, "end the maintenance",
                           state_override(state, OVERRIDE_MAINTENANCE, s->name,
                                          region_name(state, story->outlook.outage.region)));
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
        concerns_of_service(story->facts, &story->outlook, offer_help,
                            &(struct help){s->name, choices});
    }
    if (!wants_move || has_set_choices) {
        return choices;
    }
    struct decision_words decision;
    if (story->asked == NULL &&
        outlook_describe_decision(story->facts, &story->outlook, &decision)) {
        document_append(choices, document_text(decision.why));
        document_offer(choices, decision.purpose, decision.command);
        return choices;
    }
    if (story->outlook.doubt.kind != MOVE_DOUBT_NONE) {
        char doubt[CONCERN_TEXT_SIZE] = "";
        outlook_say_doubt(state, &story->outlook, doubt);
        document_append(choices, document_text(doubt));
    }
    if (story->asked == NULL && story->outlook.has_outage && story->outlook.outage.of_errors) {
        offer_switchovers(story, choices);
    } else {
        offer_failovers(story, choices);
    }
    return choices;
}
