/* The concerns about a move that is stuck, and about a move that Noctua gave up by ending, undoing
 * or redirecting it. One more concern warns that such a move may have left a data store writable in
 * the wrong region. The texts come from explain/course.h and explain/ending.h. rows.h describes how
 * these functions are called. */
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "core/before_switch.h"
#include "core/capacity.h"
#include "core/move.h"
#include "core/pending.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/databases.h"
#include "explain/shown_text.h"
#include "explain/past.h"
#include "explain/target_advice.h"
#include "explain/waiting_steps.h"
#include "explain/words.h"
#include "explain/ending.h"
#include "explain/outage.h"
#include "explain/outlook_words.h"

/* A gate must block the undo or redirection of a move for this long before the alarm is sent. The
 * wait is needed because an election in the replica set makes a gate fail for a moment. */
#define GATE_PAGE_AFTER_MS 5000
/* When Noctua gives up a move by ending, undoing or redirecting it, an alarm stays open for this
 * long. A fixed time is used because nothing else could end the alarm sensibly. The undo or
 * redirection may be over in a second, and there is no command with which a person could
 * acknowledge the alarm. */
#define TURN_TOLD_MS 300000

/* --- a move that waits --- */

/* Returns a few words on what ends the wait, for the start of a page. */
static const char *name_outlook(const struct facts *facts, const struct outlook *outlook) {
    const struct service *s = &facts->state->services[outlook->service];
    const struct run *run = state_find_before_switch(facts->state, outlook->service);
    const struct course *course = &outlook->course;
    bool needs_nobody = outlook->has_held && outlook->held.end_ms != UINT64_MAX;
    if (!needs_nobody || (run != NULL && run_waits_for_person(run))) {
        return "needs a person";
    }
    bool differs = s->ruling.epoch == s->execution.epoch && s->ruling.to != s->execution.to;
    return differs || course->turn_to != NONE_INDEX ? "may be given up" : "goes on when it can";
}

static void describe_wait(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct course *course = &concern->outlook->course;
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const char *to = region_name(facts->state, execution->to);
    const char *back = execution->turn == TURN_UNDO ? "back " : "";
    char words[CONCERN_TEXT_SIZE] = "";
    struct course_words described;
    (void)outlook_describe_course(facts, concern->outlook, &described);
    course_say(&described, words);
    /* A region's page about approvals names `approve --from`, so it must have that region. */
    uint32_t from = concern->alarm == ALARM_APPROVAL_WANTED ? course->turn_from : execution->from;
    concern->region = execution->kind == EXECUTION_FAILOVER ? from : NONE_INDEX;
    concern->news = s->ruling.is_lost; /* the users' region has died meanwhile */
    concern_advise(concern, described.command);
    concern_say(concern->text, "the move %sto %s waits: %s", back, to, words);
    concern_say(concern->page, "%s: the move %sto %s waits, and %s: %s", s->name, back, to,
                name_outlook(facts, concern->outlook), words);
    concern_say(concern->sentence, "The move of %s %sto %s waits: ", s->name, back, to);
    concern_end_sentence(concern, words, described.purpose);
}

static bool move_waits_for(const struct facts *facts, uint32_t service, enum course_wait wait,
                           struct concern *concern) {
    if (!concern->outlook->has_course || concern->outlook->course.wait != wait) {
        return false;
    }
    describe_wait(facts, service, concern);
    return true;
}

bool concern_turn_blocked(const struct facts *facts, uint32_t service, struct concern *concern) {
    concern->page_after_ms = GATE_PAGE_AFTER_MS;
    if (facts->state->services[service].execution.is_turn_rejected) {
        concern->alarm = ALARM_NONE; /* the person knows */
    }
    return move_waits_for(facts, service, COURSE_GATE, concern);
}

bool concern_turn_approval(const struct facts *facts, uint32_t service, struct concern *concern) {
    return move_waits_for(facts, service, COURSE_APPROVAL, concern);
}

/* Returns true if the service's open move is stuck: its destination is unhealthy, or it has made no
 * progress for a minute. Invariant 30 (docs/internals/protocol.md) demands that a person is paged
 * about such a move.
 *
 * If `has_switched` is true, the function reports only a move that has completed its `switch` step.
 * Otherwise it reports only a move that hasn't.
 *
 * The function returns false for a lack of progress that concern_step_waits already reports, so
 * that people aren't paged twice. */
static bool move_waits(const struct facts *facts, uint32_t service, bool has_switched,
                       struct concern *concern) {
    uint64_t stalled_ms = facts->waiting[service].stalled_ms;
    const struct course *course = &concern->outlook->course;
    if (!concern->outlook->has_course || course->has_switched != has_switched) {
        return false;
    }
    struct concern step_concern = {.outlook = concern->outlook};
    bool is_on_time = stalled_ms < COURSE_STALLED_MS || databases_await_aws(facts, service);
    if (!course_is_held(course) &&
        (is_on_time || concern_step_waits(facts, service, &step_concern))) {
        return false;
    }
    /* If the undo or redirection of the move is blocked by a gate or needs an approval, don't show
     * this concern. Another concern (BLOCKED or WAITS FOR APPROVAL) already shows the same text. */
    concern->hidden = course->wait >= COURSE_GATE;
    concern->since_wall_ms = course_is_held(course) ? 0 : facts->wall_ms - stalled_ms;
    describe_wait(facts, service, concern);
    return true;
}

bool concern_switch_waits(const struct facts *facts, uint32_t service, struct concern *concern) {
    return move_waits(facts, service, false, concern);
}

bool concern_records_wait(const struct facts *facts, uint32_t service, struct concern *concern) {
    return move_waits(facts, service, true, concern);
}

/* --- a move that Noctua gave up --- */

/* Returns the wall-clock time at which the move ended. Usually that is its start time plus its
 * duration, move->took_ms. That sum is wrong if the move began under a leader whose clock was
 * ahead: the recorded start is then too late, and the recorded duration is 0. So if the duration is
 * 0, the function uses the time of the event that recorded the move's end. */
static uint64_t ended_wall_ms(const struct state *state, const struct move *move) {
    for (uint64_t number = state->event_count; move->took_ms == 0; number--) {
        const struct event *event = past_find_event(state, number);
        if (event == NULL || event->index < move->index) {
            break;
        }
        if (event->index == move->index) {
            return event->wall_ms;
        }
    }
    return move->wall_ms + move->took_ms;
}

/* Finds the service's newest move that Noctua gave up within the last TURN_TOLD_MS. If there is
 * none, the result's kind is ENDING_NONE. */
static struct ending find_recent_turn(const struct facts *facts, const char *service) {
    const struct state *state = facts->state;
    for (uint64_t i = 0; i < state->move_count && i < MOVE_MAX; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        if (move->ending >= ENDING_ENDED && text_equal(move->service, service) &&
            is_recent(facts, ended_wall_ms(state, move), TURN_TOLD_MS)) {
            return ending_of(state, move);
        }
    }
    return ending_of(state, NULL);
}

/* Appends why the runbook `before_switch` of the move has failed, if it has. */
static void say_failed_run(const struct facts *facts, const struct move *move,
                           char text[CONCERN_TEXT_SIZE]) {
    for (uint32_t i = 0; i < facts->state->run_count; i++) {
        const struct run *run = &facts->state->runs[i];
        bool is_of_move = run->epoch == move->epoch && text_equal(run->service, move->service);
        for (uint32_t n = 0; is_of_move && n < run->step_count; n++) {
            if (run->steps[n].phase == RUN_STEP_FAILED) {
                concern_say(text, ". Run %" PRIu64 " of %s failed at step %" PRIu32 ": %s",
                            run->number, run->runbook, n + 1,
                            DETAIL_OF_RUN(facts, run, &run->steps[n]));
                return;
            }
        }
    }
}

static bool was_given_up(const struct facts *facts, uint32_t service, enum move_ending kind,
                         struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct ending ending = find_recent_turn(facts, s->name);
    struct course_words course;
    if (ending.kind != kind || !service_is_managed(s)) {
        return false;
    }
    concern->region = spec_find_region(&state->spec, ending.move->to);
    concern->since_wall_ms = ended_wall_ms(state, ending.move);
    concern->news = ending.move->epoch;
    ending_say(&ending, concern->text);
    say_failed_run(facts, ending.move, concern->text);
    uint64_t last_epoch = ending.move->epoch + (kind != ENDING_ENDED); /* with its replacement */
    if (outlook_describe_course(facts, concern->outlook, &course)) {
        /* The old failure would read as the cause of a later move that goes well. */
        concern->hidden = s->execution.epoch > last_epoch && !s->execution.automatic;
        concern_say(concern->text, ". Epoch %" PRIu64 " is under way: ", s->execution.epoch);
        course_say(&course, concern->text);
    } else if (!s->half_moved) {
        /* Say which region the users are sent to only if the service isn't half-moved. For a
         * half-moved service, Noctua could only guess where the DNS records point, and the concern
         * HALF MOVED already pages people about that. */
        bool has_ended = !execution_is_open(&s->execution);
        if (has_ended && s->execution.epoch > last_epoch) {
            concern_say(concern->text, ". Later, epoch %" PRIu64 " to %s has ended (%s)",
                        s->execution.epoch, region_name(state, s->execution.to),
                        execution_result_text(s->execution.result));
        }
        concern_say(concern->text, ". ");
        course_say_users(state, service, concern->text);
        if (has_ended && kind != ENDING_ENDED && s->execution.epoch == last_epoch) {
            concern_say(concern->text, ". Epoch %" PRIu64 " is over (%s)", s->execution.epoch,
                        execution_result_text(s->execution.result));
        }
    }
    concern_advise(concern, ADVICE(history, s->name));
    concern_say(concern->page, "%s: Noctua gave up a move, and %s %s: %s", s->name,
                kind == ENDING_ENDED    ? "the service stays in"
                : kind == ENDING_UNDONE ? "the service goes back to"
                                        : "the service goes to",
                kind == ENDING_ENDED ? ending.move->from : ending.next_to, concern->text);
    concern_say(concern->sentence, "%s: ", s->name);
    concern_end_sentence(concern, concern->text, "The details");
    return true;
}

bool concern_move_ended(const struct facts *facts, uint32_t service, struct concern *concern) {
    return was_given_up(facts, service, ENDING_ENDED, concern);
}

bool concern_move_undone(const struct facts *facts, uint32_t service, struct concern *concern) {
    return was_given_up(facts, service, ENDING_UNDONE, concern);
}

bool concern_move_redirected(const struct facts *facts, uint32_t service, struct concern *concern) {
    return was_given_up(facts, service, ENDING_REDIRECTED, concern);
}

/* --- a store that `before_switch` may have left writable --- */

/* Suggests a move to the region that is already active, as the concern's command. That is useful
 * for a half-moved service. Such a move runs the runbook `before_switch`, and brings back the parts
 * of the service that are in the other region. */
static void advise_move_to_active(const struct facts *facts, uint32_t service,
                                  struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    if (concern_move_would_pass(facts, service, EXECUTION_SWITCHOVER, s->active)) {
        concern_advise(concern, ADVICE(switchover, s->name, region_name(facts->state, s->active)));
    } else if (!advised_move_write(facts->state, service,
                                   advise_failover_to(facts, service, s->active),
                                   concern->command)) {
        concern_advise(concern, ADVICE(explain, s->name));
    }
}

/* Whether the region's application answers, although the check of the replica set fails there. */
static bool lacks_only_members(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct report_opinion *worst = facts_worst_opinion(facts, service, region);
    return worst != NULL && worst->fails_alone && text_equal(worst->worst_check, MONGO_CHECK_NAME);
}

/* Returns a region in which `before_switch` may have left the store writable, or NONE_INDEX. A
 * region that was down during a successful run matters only once it answers again. Nobody probes a
 * cold standby, so there a node's report counts as the answer. */
static uint32_t find_writable_region(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t found = before_switch_stray_region(s);
    for (uint32_t r = 0; found == NONE_INDEX && s->unfenced >> r != 0; r++) {
        bool answers = (s->unfenced_back >> r & 1) != 0 || votes_say_alive(state, service, r) ||
                       lacks_only_members(facts, service, r) ||
                       (capacity_is_cold(state, service, r) && !region_is_silent(state, r));
        found = (s->unfenced >> r & 1) != 0 && r != s->active && answers ? r : NONE_INDEX;
    }
    return found;
}

/* Whether `before_switch` has failed or was stopped halfway, in the open move or in the move that
 * the open move has replaced, and two stores may still be writable. */
static bool has_unfinished_run(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint64_t first_epoch = s->execution.epoch - (s->execution.turn != TURN_NONE);
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_before_switch(run) && text_equal(run->service, s->name) &&
            run->epoch >= first_epoch && run->phase != RUN_OPEN && run->phase != RUN_DONE) {
            return __builtin_popcount(s->writable) > 1;
        }
    }
    return false;
}

bool concern_store_writable(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const char *runbook = state->spec.services[service].before_switch;
    uint32_t stray = find_writable_region(facts, service);
    /* A move may still put this right, but not once only its records are left, or it is stuck. */
    bool may_run = execution_kind_moves(s->execution.kind) && execution_is_moving(&s->execution) &&
                   !move_has_switched(&s->execution);
    bool is_stuck = facts->waiting[service].for_ms >= STEP_LATE_MS;
    /* An alarm that is open doesn't end merely because a move has begun. */
    bool is_open = facts_has_alarm(facts, ALARM_STORE_WRITABLE, service);
    /* After an unfinished run, the move gets only a short time to put the stores right. */
    concern->hidden = may_run && !is_stuck && !is_open;
    concern->page_after_ms = concern->hidden ? STEP_LATE_MS : 0;
    /* The roles of watched databases are read, and have their own alarms. */
    if (stray == NONE_INDEX || !service_is_managed(s) ||
        state->spec.services[service].database_count > 0 ||
        (concern->hidden && !has_unfinished_run(state, service))) {
        return false;
    }
    const char *other = region_name(state, stray);
    const char *active = region_name(state, s->active);
    if (may_run && !is_stuck) {
        /* Name no region, because the move's own run makes its destination writable. */
        concern_say(concern->text,
                    "before_switch may have left the store writable in two regions. A move to %s "
                    "has not ended",
                    region_name(state, s->execution.to));
    } else {
        concern_say(
            concern->text,
            "before_switch may have left the store writable in %s, and the active region is "
            "%s. Runbook %s must succeed from %s to %s, while %s stays up",
            other, active, runbook, other, active, other);
    }
    const char *purpose = "To put it right";
    if (s->half_moved && !execution_is_moving(&s->execution)) {
        concern->needs_action = true;
        concern_say(concern->text, "; a move to %s runs it", active);
        advise_move_to_active(facts, service, concern);
    } else if (may_run) {
        purpose = "The choices";
        concern_advise(concern, ADVICE(explain, s->name));
    } else if (run_find_open(state, s->name, runbook) != NULL) {
        concern_say(concern->text, "; it is running");
        purpose = "Its progress";
        concern_advise(concern, ADVICE(runs));
    } else if (execution_is_moving(&s->execution) && !is_stuck) {
        /* If the run restarted the application now, the rule could give the move up. */
        concern_say(concern->text, "; let the move end first");
        purpose = "Its progress";
        concern_advise(concern, ADVICE(watch, s->name));
    } else {
        concern->needs_action = true;
        concern_say(concern->text, ". If it restarts the application, users will notice");
        concern_advise(concern, ADVICE(run, s->name, runbook));
    }
    concern_say(concern->sentence, "%s: ", s->name);
    concern_end_sentence(concern, concern->text, purpose);
    return true;
}
