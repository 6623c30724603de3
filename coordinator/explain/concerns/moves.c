/* The concerns about a service's open or last operation: it is under way, one of its steps makes no
 * progress, or it has stopped. turns.c covers moves whose destination is in trouble, and moves that
 * Noctua gave up. rows.h describes how these functions are called. */
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "rows.h"
#include "core/move.h"
#include "core/pending.h"
#include "explain/concern.h"
#include "explain/target_advice.h"
#include "explain/databases.h"
#include "explain/dns.h"
#include "explain/waiting_steps.h"
#include "explain/words.h"
#include "explain/ending.h"
#include "explain/operation.h"
#include "explain/outage.h"
#include "explain/past.h"
#include "explain/promises.h"
#include "explain/outlook_words.h"
#include "explain/shown_text.h"

/* How long a DNS step may wait for an accepted change to reach all of the zone's name servers.
 * After that, the step is reported as late. Route 53 usually needs less than a minute. */
#define SYNC_LATE_MS 180000
/* Followers wait this much longer than the leader before they report a step that makes no progress.
 * The leader should report it first, because only the leader knows why the step waits. */
#define OTHERS_LATER_MS 10000
/* The alarm that announces a move stays open this long after the move has ended. Otherwise a quick
 * move could be over before anybody has noticed it. */
#define MOVE_TOLD_AT_LEAST_MS 5000

/* Returns the failing region that a failover leaves, or NONE_INDEX for any other operation. */
static uint32_t region_left(const struct execution *execution) {
    return execution->kind == EXECUTION_FAILOVER ? execution->from : NONE_INDEX;
}

/* --- an operation that stopped --- */

/* Returns the step that has stopped the operation, or NULL if there is none. That is the first step
 * that was refused or whose result is unknown. An open operation can't continue after such a step
 * until a person acts.
 *
 * There are two exceptions. A step marked `continue_on_failure` never stops an operation. And while
 * an operation is being cancelled, refused steps are ignored, because they don't block the
 * cancellation. */
static const struct step *find_failed_step(const struct execution *execution) {
    bool open = execution_is_open(execution);
    /* If the operation is an automatic repair of DNS records, look at none of its steps. A failed
     * repair is reported in another way: the leader regularly reads the DNS records, and reports
     * those that are still wrong. */
    for (uint32_t i = 0; !execution_is_own_repair(execution) && i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool refused =
            step->phase == STEP_REFUSED && (!open || execution->phase != EXECUTION_CANCELLING);
        if (!step->continue_on_failure && (step->phase == STEP_UNKNOWN || refused)) {
            return step;
        }
    }
    return NULL;
}

/* Whether the operation has stopped, or the service is half-moved. If so, fills in the concern. */
static bool describe_if_stopped(const struct facts *facts, uint32_t service,
                                struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const struct step *step = find_failed_step(execution);
    bool open = execution_is_open(execution);
    bool stopped = execution->phase == EXECUTION_ENDED && execution->result == RESULT_STOPPED;
    bool half_moved = ending_left_half_moved(facts->state, service);
    if (execution->is_of_try || (!half_moved && !stopped && (!open || step == NULL))) {
        return false;
    }
    concern->region = region_left(execution);
    concern->since_wall_ms = open ? 0 : execution->end_wall_ms;
    concern_say(concern->text, "epoch %" PRIu64 "%s", open ? execution->epoch : s->epoch,
                open         ? ""
                : half_moved ? " is between two regions"
                             : " stopped");
    if (open && step == NULL) {
        concern_say(concern->text, " is open, and an earlier move ended between two regions");
    }
    if (step != NULL) {
        concern_say(concern->text, ": step %s is %s", step->name, step_phase_text(step->phase));
    }
    if (step != NULL && step_kinds[step->kind].stage == STAGE_TRAFFIC && !open &&
        execution->to == s->active) {
        concern_advise_on_failed_step(facts, service, step, concern);
    } else {
        concern_advise(concern, half_moved ? ADVICE(explain, s->name) : ADVICE(status, s->name));
    }
    return true;
}

bool concern_half_moved(const struct facts *facts, uint32_t service, struct concern *concern) {
    return ending_left_half_moved(facts->state, service) &&
           describe_if_stopped(facts, service, concern);
}

bool concern_stopped(const struct facts *facts, uint32_t service, struct concern *concern) {
    return !ending_left_half_moved(facts->state, service) &&
           describe_if_stopped(facts, service, concern);
}

/* --- an operation that goes on --- */

/* Returns true if the move has already redirected the traffic by writing the latch, and the step
 * `waiting` is one that changes the DNS records of a zone. */
static bool moved_by_latch(const struct service *s, const struct step *waiting) {
    const struct execution *execution = &s->execution;
    bool moved = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        moved = moved ||
                (step_is_latch(step) && (step->phase == STEP_ACCEPTED || step->phase == STEP_DONE));
    }
    return moved && service_latch_moves_users(s) && waiting->kind == STEP_DNS &&
           waiting->zone != TARGET_NUMBER_OF_LATCH;
}

static void say_why_step_waits(const struct facts *facts, const struct service *s,
                               const struct step *step, const char *trouble,
                               struct concern *concern) {
    const struct override *pause = state_override(facts->state, OVERRIDE_PAUSE, s->name, NULL);
    uint32_t service = (uint32_t)(s - facts->state->services);
    const struct dns_answers answers = dns_find_facts(facts, service).answers;
    concern_say(concern->text, "epoch %" PRIu64 ": step %s waits", s->execution.epoch, step->name);
    if (step->phase == STEP_WAITING && pause != NULL) {
        concern_say(concern->text, ", paused by %s", pause->actor);
        (void)document_end_command(pause, concern->command);
    } else if (moved_by_latch(s, step) && answers.result == ANSWERS_ELSEWHERE) {
        concern_say(concern->text, "%s. The latch is written, but %s", trouble,
                    TEXT_OF(facts, service, answers.words));
        concern_advise(concern, ADVICE(ready, s->name));
    } else if (moved_by_latch(s, step)) {
        concern_say(concern->text, "%s. %s; records follow when Route 53 answers", trouble,
                    answers.result == ANSWERS_RIGHT ? "Traffic moved by latch"
                                                    : "The latch is written");
    } else {
        concern_say(concern->text, "%s. The step goes on once that is fixed",
                    trouble[0] == '\0' ? " for its target" : trouble);
        concern_advise(concern, step->kind == STEP_WRITABLE ? ADVICE(explain, s->name)
                                                            : ADVICE(status, s->name));
    }
}

/* Whether a step of the service's open operation has made no progress for too long. The cause is
 * either a pause that somebody has forgotten, or a problem with the step's target. */
bool concern_step_waits(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct waiting_facts *waiting = &facts->waiting[service];
    if (!execution_is_open(&s->execution) || s->execution.is_of_try ||
        waiting->step >= s->execution.step_count) {
        return false;
    }
    const struct step *step = &s->execution.steps[waiting->step];
    char trouble[CONCERN_TEXT_SIZE] = "";
    (void)operation_say_trouble(facts, service, waiting->step, trouble);
    /* True if a DNS zone has accepted the step's change, and the step only waits for that change to
     * reach the name servers. Such a step may take longer before it counts as late. */
    bool awaits_sync = (step->phase == STEP_ACCEPTED || step->phase == STEP_CLOSING) &&
                       step_zone(facts->state, service, waiting->step) != NULL &&
                       trouble[0] == '\0';
    uint64_t limit_ms = awaits_sync ? SYNC_LATE_MS : STEP_LATE_MS;
    if (waiting->for_ms < limit_ms + (facts->leads ? 0 : OTHERS_LATER_MS)) {
        return false;
    }
    bool is_move = concern->outlook->has_course;
    if (is_move && course_is_held(&concern->outlook->course)) {
        /* The step waits because the move's destination is unhealthy. A concern in turns.c reports
         * that, so don't report it here too. */
        return false;
    }
    concern->region = region_left(&s->execution);
    concern->since_wall_ms = facts->wall_ms - waiting->for_ms;
    say_why_step_waits(facts, s, step, trouble, concern);
    const struct override *pause = state_override(facts->state, OVERRIDE_PAUSE, s->name, NULL);
    bool is_paused = step->phase == STEP_WAITING && pause != NULL;
    if (is_paused) {
        concern_say(concern->sentence, "The pause by %.64s holds the %s of %s before step %s",
                    pause->actor, operation_noun(s->execution.kind), s->name, step->name);
        concern_offer(concern, "To go on", concern->command);
    } else {
        concern_say(concern->sentence, "The %s of %s makes no progress at step %s%s",
                    operation_noun(s->execution.kind), s->name, step->name, trouble);
        concern_offer(concern, "Next", ADVICE(explain, s->name));
    }
    if (is_move) {
        concern_say(concern->text, ". ");
        course_say_users(facts->state, service, concern->text);
    }
    concern_say(concern->page, "%s: the %s makes no progress, and %s: %s", s->name,
                operation_noun(s->execution.kind),
                is_paused                     ? "is paused"
                : step->kind != STEP_WRITABLE ? "Noctua keeps trying"
                : move_may_be_replaced(s)     ? "Noctua may soon run before_switch again"
                                              : "Noctua doesn't run before_switch again",
                concern->text);
    return true;
}

static void say_moving(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const char *to = region_name(facts->state, s->execution.to);
    char words[CONCERN_TEXT_SIZE] = "";
    const struct outlook *outlook = concern->outlook;
    struct course_words course;
    if (s->execution.phase == EXECUTION_CANCELLING) {
        concern_say(concern->sentence, "The move of %s to %s is being cancelled.", s->name, to);
        return;
    }
    concern_say(words, "%s is moving from %s to %s", s->name,
                region_name(facts->state, s->execution.from), to);
    if (outlook->has_move_time) {
        concern_say(words, ", and serves all users there in ");
        promise_say(&outlook->move_time, words);
    }
    bool waits =
        outlook->course.wait > COURSE_LEASE && outlook_describe_course(facts, outlook, &course);
    if (waits) {
        concern_say(words, outlook->has_move_time ? ". The move waits: " : ", and waits: ");
        course_say(&course, words);
    } else {
        operation_say_wait(facts, service, words);
    }
    if (waits && outlook->course.wait == COURSE_PAUSE) {
        concern_advise(concern, course.command);
        concern_end_sentence(concern, words, course.purpose);
        return;
    }
    bool may_stop = operation_may_be_cut_short(s);
    concern_advise(concern, may_stop ? ADVICE(cancel, s->name) : ADVICE(watch, s->name));
    concern_end_sentence(concern, words, may_stop ? "To stop it" : "To follow it");
}

static bool has_left_dead_region(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    return execution->kind == EXECUTION_FAILOVER && execution->turn != TURN_UNDO &&
           execution->result == RESULT_DONE && execution->from != s->active &&
           execution->from < facts->state->spec.region_count &&
           outage_looks_down(facts, service, execution->from);
}

static bool has_unknown_loss(const struct state *state, const struct service *s) {
    const struct move *move = past_find_move(state, s->name, s->execution.epoch);
    uint64_t lost_ms;
    return move != NULL && databases_may_have_lost(move, &lost_ms) && lost_ms == UINT64_MAX;
}

/* A failover out of a region whose public URL works waits for a destination that is fully ready.
 * The application may be dead all the same, so the first page says how to end that wait. */
static void offer_to_hurry(const struct facts *facts, struct concern *concern) {
    struct decision_words decision;
    if (concern->outlook->decision.kind == DECISION_URL &&
        outlook_describe_decision(facts, concern->outlook, &decision)) {
        concern_say(concern->page, ", and waits: %s. %s: %s", decision.why, decision.opening,
                    decision.command);
    }
}

bool concern_moving(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const char *from = region_name(facts->state, execution->from);
    const char *to = region_name(facts->state, execution->to);
    bool just_ended = execution->phase == EXECUTION_ENDED && execution->begun_index != 0 &&
                      is_recent(facts, execution->end_wall_ms, MOVE_TOLD_AT_LEAST_MS);
    if (!execution_kind_moves(execution->kind) || !(execution_is_open(execution) || just_ended)) {
        return false;
    }
    concern->hidden = just_ended;
    concern->region = region_left(execution);
    concern->since_wall_ms = execution->start_wall_ms;
    concern_say(concern->text, "%s -> %s, epoch %" PRIu64 ", by %.64s", from, to, execution->epoch,
                execution->actor);
    const struct run *run = state_find_before_switch(facts->state, service);
    if (run != NULL) {
        concern_say(concern->text,
                    "; users wait for %s (run %" PRIu64 ", step %" PRIu32 " of %" PRIu32 ")",
                    run->runbook, run->number, run->step + 1, run->step_count);
    }
    say_moving(facts, service, concern);
    concern_advise(concern, ADVICE(watch, s->name));
    /* If a planned move goes wrong, other alarms wake a person. */
    bool is_planned = execution->kind == EXECUTION_SWITCHOVER && !execution->automatic;
    concern->urgency = is_planned ? URGENCY_KNOW : URGENCY_NOW;
    if (just_ended && has_left_dead_region(facts, service)) {
        concern->news = execution->epoch;
        concern->sentence[0] = '\0';
        concern_say(concern->sentence, "%s has failed over to %s, and %s is still down", s->name,
                    to, from);
        if (has_unknown_loss(facts->state, s)) {
            concern_say(concern->sentence,
                        ". The failover may have lost an unknown amount of writes");
        }
        concern_advise_maintenance(facts, service, execution->from, concern);
        concern_offer(concern, "So that this outage doesn't wake you again", concern->command);
        concern_begin_page(concern);
        return true;
    }
    char result[NAME_SIZE];
    (void)snprintf(result, sizeof result, " (%s)", execution_result_text(execution->result));
    concern_say(concern->page, "%s %s to %s%s: %s. It began at %s", s->name,
                just_ended ? "has ended its move" : "is moving", to,
                just_ended ? result : ", and you are paged if that fails", concern->text,
                CLOCK_OF(execution->start_wall_ms));
    offer_to_hurry(facts, concern);
    return true;
}
