/* Describes for people how far an open move has come, and what happens next (see
 * explain/outlook_words.h). This file decides and predicts nothing. It puts the course
 * (explain/course.h), the committed ruling (core/ruling.h) and the move's steps into words. */
#include "explain/outlook_words.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/lease.h"
#include "core/move.h"
#include "core/pending.h"
#include "core/steady.h"
#include "explain/checks.h"
#include "explain/group.h"
#include "explain/words.h"

/* --- where the users are --- */

static bool has_unconfirmed_change(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has = has || (step->kind == STEP_DNS && !step_is_latch(step) &&
                      (step->phase == STEP_ATTEMPTED || step->phase == STEP_CLOSING));
    }
    return has;
}

void course_say_users(const struct state *state, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    uint32_t users = move_users_region(s);
    uint32_t holder = lease_region(state, service);
    enum standing standing = standing_of(state, service, users);
    bool is_down = !standing_is_alive(standing) || steady_is_voted_down(state, service, users);
    concern_say(text, "Users are in %s, which %s", region_name(state, users),
                is_down && s->ruling.url_works ? "fails its checks"
                : is_down                      ? "is down"
                : standing == STANDING_SICK    ? "has errors"
                                               : "is up");
    if (holder == users) {
        concern_say(text, " and has the lease");
    } else if (holder != NONE_INDEX) {
        concern_say(text, "; %s has the lease", region_name(state, holder));
    } else if (state->spec.services[service].policy.lease_ms > 0) {
        concern_say(text, "; no region has the lease");
    }
    if (course_is_open(execution) && execution->to != users && has_unconfirmed_change(execution)) {
        concern_say(text, "; the records may point to %s already",
                    region_name(state, execution->to));
    }
    /* If the open move's destination is the region where the users already are, as in an undo, warn
     * that writes may not work there yet. */
    if (course_is_open(execution) && execution->to == users) {
        if (course_has_open_step(execution, STEP_PROMOTE)) {
            concern_say(text, "; the primary may still be in %s",
                        region_name(state, execution->from));
        }
        if (course_has_open_step(execution, STEP_BEFORE_SWITCH)) {
            concern_say(text, "; its store may be read-only until before_switch has ended");
        }
    } else if (course_is_open(execution) && move_has_promoted(execution)) {
        const struct step *runbook = execution_find_step(execution, STEP_BEFORE_SWITCH);
        const char *to = region_name(state, execution->to);
        if (spec_promotes(&state->spec.services[service].mongo)) {
            concern_say(text, "; the primary may be in %s already", to);
        }
        if (runbook != NULL && runbook->attempts > 0) {
            concern_say(text, "; before_switch may have made %s writable", to);
        }
    }
}

/* --- why the move waits, and what happens next --- */

/* What the functions below need to describe one move. They write their result to `words`. */
struct course_context {
    const struct facts *facts;
    const struct state *state;
    uint32_t service;
    const struct service *s;
    const struct execution *execution;
    const char *from, *to;       /* the names of the origin and the destination */
    const struct ruling *ruling; /* NULL unless the rule has judged this move */
    enum reason reason;          /* why the move may not go on */
    const struct course *course;
    struct course_words *words;
};

static void advise_command(struct course_words *words, const char *purpose, const char *command) {
    words->purpose = purpose;
    (void)TEXT_COPY(words->command, command);
}

static void say_reason(const struct course_context *context) {
    bool is_new =
        standing_of(context->state, context->service, context->execution->to) != STANDING_SICK &&
        context->course->only_prepares;
    if (context->reason == REASON_ERRORS && is_new) {
        concern_say(context->words->why,
                    "%s has only just started, and some of its first probes have failed",
                    context->to);
    } else if (context->reason == REASON_ERRORS) {
        document_say_errors(context->facts, context->service, context->execution->to,
                            context->words->why);
    } else {
        concern_say(context->words->why, "%s %s", context->to, reason_text(context->reason));
    }
}

/* `held` is a pause, a veto or a maintenance that blocks the move. Appends to words->why who
 * ordered it, and suggests the command that ends it. */
static void say_override(const struct course_context *context, const struct override *held) {
    struct course_words *words = context->words;
    if (held->kind == OVERRIDE_MAINTENANCE) {
        concern_say(words->why, "%.64s put %s into maintenance", held->actor, held->region);
    } else {
        concern_say(words->why, "%.64s %s moves", held->actor,
                    held->kind == OVERRIDE_VETO ? "vetoed" : "paused");
    }
    words->purpose = held->kind == OVERRIDE_PAUSE ? "To go on" : "To allow it";
    (void)document_end_command(held, words->command);
}

/* Returns the pause, veto or maintenance that makes `gate` fail, or NULL if there is none. */
static const struct override *find_override(const struct course_context *context, enum gate gate) {
    const char *name = context->s->name;
    if (gate == GATE_PAUSED || gate == GATE_VETOED) {
        return state_override(context->state, gate == GATE_PAUSED ? OVERRIDE_PAUSE : OVERRIDE_VETO,
                              name, NULL);
    }
    const uint32_t regions[] = {context->course->turn_to, move_users_region(context->s)};
    const struct override *held = NULL;
    for (size_t i = 0; gate == GATE_TARGET_MAINTENANCE && held == NULL && i < 2; i++) {
        held = state_override(context->state, OVERRIDE_MAINTENANCE, name,
                              region_name(context->state, regions[i]));
    }
    return held;
}

/* Appends how Noctua replaces the move if the service is to be in `region`. */
static void say_turn(const struct course_context *context, uint32_t region) {
    const char *name = region_name(context->state, region);
    if (move_turn_only_ends(context->s, region)) {
        concern_say(context->words->next, "Noctua ends the move");
    } else if (region == move_users_region(context->s)) {
        concern_say(context->words->next, "Noctua undoes the move, back to %s,", name);
    } else if (region == context->execution->to) {
        concern_say(context->words->next, "Noctua begins the move again");
    } else {
        concern_say(context->words->next, "Noctua redirects the move to %s", name);
    }
}

/* Describes the turn that is due: Noctua wants to undo the move, or to redirect it to another
 * region. If a gate or a missing approval blocks the turn, the description says so. */
static void describe_turn(const struct course_context *context) {
    const struct course *course = context->course;
    struct course_words *words = context->words;
    const char *turn_region = region_name(context->state, course->turn_to);
    const struct override *held = find_override(context, course->turn_gate);
    const char *when =
        course->knows_all_gates ? " now" : " unless a gate of the database blocks that";
    say_reason(context);
    if (course->turn_gate == GATE_MODE) {
        when = course->is_doubtful ? " when you approve, unless a gate of the database blocks that"
                                   : " when you approve";
        if (!course->is_doubtful) {
            advise_command(words, "To approve", ADVICE(approve, context->s->name, turn_region));
        }
    } else if (course->turn_gate != GATE_COUNT) {
        when = " as soon as nothing blocks that";
        concern_say(words->why, ", and ");
        if (held != NULL) {
            say_override(context, held);
        } else if (course->turn_gate == GATE_VETOED) {
            concern_say(words->why, "a person has rejected a change of the move");
            when = context->s->ruling.is_lost ? " only if you approve"
                                              : " if you approve, or if the users' region dies";
            advise_command(words, "To approve", ADVICE(approve, context->s->name, turn_region));
        } else {
            concern_say(words->why, "gate %s fails for %s", gate_word(course->turn_gate),
                        turn_region);
        }
    }
    say_turn(context, course->turn_to);
    concern_say(words->next, "%s", when);
}

/* Appends what the ruling says of a move that it is going to replace. */
static void say_coming_turn(const struct course_context *context) {
    const struct ruling *ruling = context->ruling;
    char *next = context->words->next;
    concern_say(next, "Unless that changes, ");
    say_turn(context, ruling->to);
    if (ruling->turn_ms == RULING_UNDATED) {
        concern_say(next, " when that region is back");
    } else {
        concern_say(next, " at %s", CLOCK_OR_DATE_OF(context->facts, ruling->turn_ms));
    }
    if ((context->state->spec.services[context->service].mode == MODE_ADVISE ||
         context->execution->is_turn_rejected) &&
        !move_turn_only_ends(context->s, ruling->to)) {
        concern_say(next, ", if you approve then");
    }
}

/* Describes a move that waits because its destination is unfit, for example because it is down. */
static void describe_hold(const struct course_context *context) {
    const struct course *course = context->course;
    struct course_words *words = context->words;
    const struct override *pause = course->pause;
    say_reason(context);
    if (pause != NULL) {
        concern_say(words->why, ", and ");
        say_override(context, pause);
    }
    if (context->ruling != NULL && context->ruling->to != context->execution->to) {
        say_coming_turn(context);
        return;
    }
    concern_say(words->next, "%s %s when %s ", pause != NULL ? "After the pause, the" : "The",
                course->has_switched ? "records follow" : "move goes on", context->to);
    if (context->reason == REASON_ERRORS) {
        concern_say(words->next, "is clearly better than %s", context->from);
    } else if (context->reason == REASON_NO_DNS) {
        concern_say(words->next, "can get the users");
    } else if (context->reason == REASON_FEW_COPIES) {
        concern_say(words->next, "has them all");
    } else if (context->reason == REASON_RETURNED ||
               (context->execution->automatic && !course->has_switched)) {
        concern_say(words->next, "has been up for %s",
                    DURATION_OF(context->state->spec.services[context->service].policy.confirm_ms));
    } else {
        concern_say(words->next, "is up");
    }
    bool awaits_death = context->reason == REASON_NO_DNS || context->reason == REASON_FEW_COPIES;
    if (awaits_death && context->ruling != NULL && context->ruling->certain_ms != 0) {
        concern_say(words->next, ", or at %s if %s is still down",
                    CLOCK_OR_DATE_OF(context->facts, context->ruling->certain_ms), context->from);
    }
    if (move_is_persons_failover(context->execution)) {
        concern_say(words->next, ". Noctua never gives up a person's failover");
    } else if (!context->execution->automatic && move_holds_failover(context->s, true) &&
               !move_may_be_replaced(context->s)) {
        concern_say(words->next, ". Noctua doesn't give this move up by itself");
        advise_command(words, "To end it", ADVICE(cancel, context->s->name));
    }
}

static void describe_pause(const struct course_context *context, const struct run *run) {
    uint32_t step = context->course->step;
    if (step == NONE_INDEX) {
        concern_say(context->words->next,
                    "After the pause, runbook %s goes on with step %" PRIu32 " of %" PRIu32,
                    run->runbook, run->step + 1, run->step_count);
    } else {
        concern_say(context->words->next, "After the pause, the move goes on with step %s",
                    context->execution->steps[step].name);
    }
    say_override(context, context->course->pause);
}

static void describe_runbook(const struct course_context *context, const struct run *run) {
    const struct course *course = context->course;
    struct course_words *words = context->words;
    uint32_t node = course->awaited_node;
    advise_command(words, "The run", ADVICE(runs, DIGITS_OF(run->number)));
    if (node != NONE_INDEX) {
        const char *name = context->state->nodes[node].name;
        concern_say(words->why, "a stopped program of runbook %s may still run on %s", run->runbook,
                    name);
        concern_say(words->next, "The runbook goes on when that program ends, or %s falls silent",
                    name);
        return;
    }
    concern_say(words->why, "runbook %s %s step %" PRIu32 " of %" PRIu32, run->runbook,
                run_waits_for_person(run) ? "has stopped at" : "is at", run->step + 1,
                run->step_count);
    if (run_waits_for_person(run)) {
        concern_say(words->next, "The move goes on when a person retries or skips that step");
        return;
    }
    bool asks = !run->never_asks && (!run->of_failover || run->of_undo);
    bool is_judged_again = move_may_be_replaced(context->s) && !run->of_undo;
    concern_say(words->next, "If the runbook hasn't ended by %s, %s",
                CLOCK_OR_DATE_OF(context->facts, run->timed_wall_ms + run->timeout_ms),
                asks              ? "it asks a person"
                : is_judged_again ? "the step fails"
                                  : "the move goes on without it");
}

static void describe_capacity_wait(const struct course_context *context) {
    const struct course *course = context->course;
    struct course_words *words = context->words;
    bool is_cold = capacity_awaits_checks(context->state, context->service);
    concern_say(words->why, "%s %s", context->to,
                reason_text(is_cold ? REASON_STARTING : REASON_COPIES));
    concern_say(words->next, "The %s when %s is ready",
                course->only_prepares ? "cut-over begins" : "move goes on", context->to);
    uint64_t due_ms =
        context->ruling == NULL ? 0 : context->ruling->regions[context->execution->to].due_ms;
    if (context->execution->kind == EXECUTION_SWITCHOVER) {
        concern_say(words->next, ". If ready_within is over first, the move stops");
    } else if (due_ms != 0) {
        concern_say(words->next, ". The wait (ready_within) ends at %s",
                    CLOCK_OR_DATE_OF(context->facts, due_ms));
    }
    advise_command(words, "To see how many are ready", ADVICE(capacity, context->s->name));
}

static void describe_step(const struct course_context *context, const struct step *step) {
    struct course_words *words = context->words;
    if (step == NULL && context->reason != REASON_NONE) {
        say_reason(context);
        concern_say(words->next, "The move goes on when that changes");
        return;
    }
    if (step == NULL) {
        concern_say(words->why, "a step has not ended");
    } else if (step->kind == STEP_LEASE) {
        concern_say(words->why, "the last lease of %s has not run out", context->from);
    } else if (step->kind == STEP_DNS && step->phase == STEP_ACCEPTED) {
        concern_say(words->why, "step %s is accepted, but not yet in force everywhere", step->name);
    } else {
        concern_say(words->why, "step %s has not ended", step->name);
    }
    bool is_down =
        step != NULL &&
        !standing_is_alive(standing_of(context->state, context->service, context->execution->to)) &&
        !standing_is_starting(context->state, context->service, context->execution->to);
    if (is_down) {
        concern_say(words->why, ", and %s is down", context->to);
    }
    concern_say(words->next, "The move %s after that",
                context->execution->phase == EXECUTION_CANCELLING ? "is cancelled" : "goes on");
}

static void describe_wait(const struct course_context *context) {
    const struct course *course = context->course;
    const struct run *run = state_find_before_switch(context->state, context->service);
    if (course->turn_to != NONE_INDEX) {
        describe_turn(context);
    } else if (course->wait >= COURSE_SICK) {
        describe_hold(context);
    } else if (course->wait == COURSE_PAUSE) {
        describe_pause(context, run);
    } else if (course->wait == COURSE_RUNBOOK || course->wait == COURSE_PROGRAM) {
        describe_runbook(context, run);
    } else if (course->wait == COURSE_COPIES) {
        describe_capacity_wait(context);
    } else {
        describe_step(context,
                      course->step == NONE_INDEX ? NULL : &context->execution->steps[course->step]);
    }
    /* Otherwise a move that the rule is going to replace would be held. */
    if (course->wait == COURSE_RUNBOOK && context->ruling != NULL &&
        context->ruling->to != context->execution->to) {
        concern_say(context->words->next, ". ");
        say_coming_turn(context);
    }
}

/* Adds a decision that is up to a person, unless the move already waits for another answer. */
static void describe_decision(const struct course_context *context, const struct outlook *outlook) {
    const struct course *course = context->course;
    struct course_words *words = context->words;
    struct decision_words decision;
    if (!outlook_describe_decision(context->facts, outlook, &decision)) {
        return;
    }
    bool is_held = context->ruling != NULL && context->ruling->reason == REASON_NEW_WRITES;
    if (outlook->decision.kind == DECISION_WAY_BACK && is_held) {
        (void)snprintf(words->why, sizeof words->why, "both regions may have new writes");
        (void)snprintf(words->next, sizeof words->next,
                       "A person must decide. The move goes on only if you stop the old primary");
    }
    bool awaits_answer = course->wait == COURSE_PAUSE || course->wait >= COURSE_GATE;
    if (outlook->decision.kind == DECISION_WAY_BACK || !awaits_answer) {
        concern_say(words->why, "; %s", decision.why);
        advise_command(words, decision.opening, decision.command);
    }
}

bool outlook_describe_course(const struct facts *facts, const struct outlook *outlook,
                             struct course_words *ret) {
    const struct state *state = facts->state;
    uint32_t service = outlook->service;
    const struct service *s = &state->services[service];
    if (!outlook->has_course) {
        return false;
    }
    *ret = (struct course_words){};
    struct course_context context = {.facts = facts,
                                     .state = state,
                                     .service = service,
                                     .s = s,
                                     .execution = &s->execution,
                                     .from = region_name(state, s->execution.from),
                                     .to = region_name(state, s->execution.to),
                                     .ruling = outlook->course.ruling,
                                     .reason = outlook->course.reason,
                                     .course = &outlook->course,
                                     .words = ret};
    advise_command(ret, "The choices", ADVICE(explain, s->name));
    course_say_users(state, service, ret->users);
    describe_wait(&context);
    describe_decision(&context, outlook);
    if (facts_is_cut_off(facts)) {
        advise_command(ret, "The silent nodes", ADVICE(nodes));
    }
    return true;
}

void course_say(const struct course_words *words, char text[CONCERN_TEXT_SIZE]) {
    concern_say(text, "%s. %s. %s", words->why, words->users, words->next);
}

const char *course_turn_word(enum execution_turn turn) {
    assert(turn < EXECUTION_TURN_COUNT);
    static const char *const words[EXECUTION_TURN_COUNT] = {"", "undo", "redirect", "takeover"};
    return words[turn];
}

json_t *course_document(const struct facts *facts, const struct outlook *outlook) {
    uint32_t service = outlook->service;
    static const char *const waits[] = {"step",    "lease", "copies", "runbook",
                                        "program", "pause", "sick",   "returned",
                                        "down",    "unfit", "gate",   "approval"};
    static_assert(ARRAY_LENGTH(waits) == COURSE_APPROVAL + 1, "a word for each");
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct course *course = &outlook->course;
    struct course_words words;
    char text[CONCERN_TEXT_SIZE] = "The move waits: ";
    if (!outlook_describe_course(facts, outlook, &words)) {
        return NULL;
    }
    course_say(&words, text);
    const char *gate = course->turn_gate == GATE_COUNT ? NULL : gate_word(course->turn_gate);
    json_t *object = json_object();
    document_set(object, "waits_for", document_text(waits[course->wait]));
    document_set(object, "reason",
                 course->reason == REASON_NONE ? NULL : document_text(reason_word(course->reason)));
    document_set(object, "held", document_bool(course_is_held(course)));
    document_set(object, "only_prepares", document_bool(course->only_prepares));
    document_set(object, "stalled_ms", document_number(facts->waiting[service].stalled_ms));
    document_set(object, "users_in", document_region(state, move_users_region(s)));
    document_set(object, "lease_in", document_region(state, lease_region(state, service)));
    document_set(object, "turn_to", document_region(state, course->turn_to));
    document_set(object, "turn_gate", document_text(gate));
    document_set(object, "text", document_format("%s.", text));
    document_set(object, "command", document_text(words.command));
    return object;
}
