/* The concerns about runbooks and backups: a run waits for a person, has failed or is late, a
 * scheduled run was missed, no backup runbook has succeeded for too long, or the backups in S3 are
 * late, too small or can't be listed. rows.h describes how these functions are called. */
#include <assert.h>
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "core/move.h"
#include "core/clocks.h"
#include "core/run_nodes.h"
#include "core/schedule.h"
#include "explain/past.h"
#include "explain/backups.h"
#include "explain/concern.h"
#include "explain/words.h"
#include "explain/ending.h"
#include "explain/shown_text.h"

/* A run must have waited for a person this long before the alarm is sent. The person who has just
 * started the run may be about to answer the run's question anyway. */
#define WAITS_PAGE_AFTER_MS 20000
/* How long the concern about a failed run lasts. It needs a time limit, because there is no command
 * with which a person could acknowledge the failure. The concern ends sooner if a later run of the
 * same runbook ends. */
#define FAILURE_COUNTS_MS 3600000

/* One failed attempt to list the backups in S3 is no reason to wake a person. So the alarm is only
 * sent once listing has failed for this long. */
#define UNREAD_PAGE_AFTER_MS (15 * 60 * 1000)

/* Returns the words for what the failure of `before_switch` has done to the run's move. A failover
 * or an undo may continue without the runbook. Until that is decided, or if the state no longer
 * shows it, the words say only that the runbook has failed. */
static const char *failure_words(const struct state *state, const struct run *run) {
    uint32_t service = state_find_service(state, run->service);
    const struct execution *latest =
        service == NONE_INDEX ? NULL : &state->services[service].execution;
    const struct move *move = past_find_move(state, run->service, run->epoch);
    enum execution_result result = move == NULL ? RESULT_NONE : move->result;
    bool is_latest = latest != NULL && latest->epoch == run->epoch;
    bool may_go_on = run->of_failover || run->never_asks;
    if (may_go_on && (is_latest ? move_has_switched(latest)
                                : result == RESULT_DONE || result == RESULT_RELEASED)) {
        return "went on without";
    }
    /* A past move that was undone or redirected may have switched before that. */
    bool has_ended =
        is_latest ? !execution_is_open(latest) : move != NULL && move->ending == ENDING_ENDED;
    return !may_go_on || has_ended ? "stopped at" : "had a failure in";
}

/* Appends the runbook's name and the run's current step to the concern's text, for example
 * "restore, step 2 (approve): " or "restore, step 3 (run on n2): ". If the run has finished all
 * steps, the last step is used. Returns that step. */
static const struct run_step *say_run_step(const struct state *state, const struct run *run,
                                           struct concern *concern) {
    uint32_t index = run->step < run->step_count ? run->step : run->step_count - 1;
    const struct node *node = run_step_node(state, &run->steps[index]);
    if (run_is_before_switch(run)) {
        bool is_undo = run->of_undo || (run->never_asks && !run->of_failover);
        concern_say(concern->text, "the %s to %s %s ",
                    is_undo            ? "undo"
                    : run->of_failover ? "failover"
                                       : "switchover",
                    run->to, run_is_open(run) ? "waits for" : failure_words(state, run));
    }
    concern_say(concern->text, "%s, step %" PRIu32 " (%s%s%s): ", run->runbook, index + 1,
                run_step_kind_text(run->steps[index].what.kind), node == NULL ? "" : " on ",
                node == NULL ? "" : node->name);
    return &run->steps[index];
}

/* Returns true if a node has started the program of the run's current step, and has then gone
 * silent. In that case it fills in the concern. The run needs a person, because Noctua can't tell
 * whether the node is dead or is still running the program. */
static bool waits_for_node(const struct facts *facts, const struct run *run,
                           struct concern *concern) {
    const struct node *silent = run->phase == RUN_OPEN ? run_silent_node(facts->state, run) : NULL;
    if (silent == NULL) {
        return false;
    }
    const struct run_step *step = say_run_step(facts->state, run, concern);
    concern_say(concern->text, "%s is silent; the program may still run there", silent->name);
    concern_advise(concern, ADVICE(runs, DIGITS_OF(run->number)));
    concern->page_after_ms = WAITS_PAGE_AFTER_MS;
    concern->news = step->started_wall_ms;
    return true;
}

bool concern_run_waits(const struct facts *facts, uint32_t index, struct concern *concern) {
    assert(index < facts->state->run_count);
    const struct run *run = &facts->state->runs[index];
    char question[RUN_TEXT_SIZE];
    if (!run_waits_for_person(run)) {
        return waits_for_node(facts, run, concern);
    }
    bool is_question = run->phase == RUN_OPEN;
    const struct run_step *current = say_run_step(facts->state, run, concern);
    (void)run_step_text(run, run->step, question);
    concern_say(concern->text, "%s", is_question ? question : DETAIL_OF_RUN(facts, run, current));
    if (is_question && run_needs_other_approver(run, current, run->actor)) {
        concern_say(concern->text, " (somebody other than %s must approve)", run->actor);
    }
    const char *number = DIGITS_OF(run->number);
    concern_advise(concern, is_question ? ADVICE(runs_approve, number, DIGITS_OF(run->step + 1))
                                        : ADVICE(runs, number));
    concern->since_wall_ms = run->asked_wall_ms;
    concern->page_after_ms = WAITS_PAGE_AFTER_MS;
    concern->news = run->asked_wall_ms;
    return true;
}

/* Whether a later run of the same runbook has ended, with any result. */
static bool has_run_again(const struct state *state, const struct run *run) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *other = &state->runs[i];
        if (other->number > run->number && text_equal(other->service, run->service) &&
            text_equal(other->runbook, run->runbook) && !run_is_open(other)) {
            return true;
        }
    }
    return false;
}

bool concern_run_failed(const struct facts *facts, uint32_t index, struct concern *concern) {
    const struct run *run = &facts->state->runs[index];
    if (run->phase != RUN_STOPPED || run->step_count == 0 || concern->service == NONE_INDEX ||
        facts->wall_ms >= run->ended_wall_ms + FAILURE_COUNTS_MS ||
        has_run_again(facts->state, run) || run_gave_way(run)) {
        return false;
    }
    const struct run_step *failed = say_run_step(facts->state, run, concern);
    concern_say(concern->text, "%s",
                marked_is_empty(&failed->detail) ? "failed" : DETAIL_OF_RUN(facts, run, failed));
    concern_advise(concern, ADVICE(runs, DIGITS_OF(run->number)));
    concern->since_wall_ms = run->ended_wall_ms;
    concern->news = run->ended_wall_ms;
    return true;
}

/* Returns the wall-clock time on which a majority of the nodes' clocks agrees. Returns 0 if no
 * majority agrees. Also returns 0 on a follower, because only the leader receives the times of all
 * nodes. */
static uint64_t agreed_wall_ms(const struct facts *facts) {
    struct clocks clocks;
    if (facts->policy == NULL) {
        return 0;
    }
    clocks_read(facts->state, facts->policy, &clocks);
    return clocks.agree ? clocks.wall_ms : 0;
}

bool concern_run_late(const struct facts *facts, uint32_t index, struct concern *concern) {
    const struct run *run = &facts->state->runs[index];
    char expected[TEXT_DURATION_SIZE];
    if (!run_is_open(run) || concern->service == NONE_INDEX) {
        return false;
    }
    const struct spec_service *spec = &facts->state->spec.services[concern->service];
    uint32_t runbook = spec_find_runbook(spec, run->runbook);
    uint64_t expect_ms = runbook == NONE_INDEX ? 0 : spec->runbooks[runbook].expect_ms;
    if (expect_ms == 0 || agreed_wall_ms(facts) <= run->begun_wall_ms + expect_ms) {
        return false;
    }
    concern_say(concern->text, "%s runs for over %s", run->runbook,
                text_from_duration_ms(expect_ms, expected));
    concern_advise(concern, ADVICE(runs, DIGITS_OF(run->number)));
    concern->since_wall_ms = run->begun_wall_ms + expect_ms;
    return true;
}

bool concern_backup_missing(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct spec_service *spec = &facts->state->spec.services[service];
    uint64_t wall_ms = spec->runbook_count > 0 && service_is_managed(s) ? agreed_wall_ms(facts) : 0;
    for (uint32_t i = 0; i < spec->runbook_count && wall_ms != 0; i++) {
        if (schedule_lacks_backup(&spec->runbooks[i], &s->records[i], wall_ms)) {
            concern_say(concern->text, "%s has not succeeded for two periods",
                        spec->runbooks[i].name);
            concern_advise(concern, ADVICE(runs));
            return true;
        }
    }
    return false;
}

/* Whether a scheduled run of one of the service's runbooks didn't begin. The concern lasts until
 * that runbook runs again, either by its schedule or by a person's command. */
bool concern_run_missed(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct spec_service *spec = &facts->state->spec.services[service];
    uint32_t count = 0;
    for (uint32_t i = 0; i < spec->runbook_count && service_is_managed(s); i++) {
        uint64_t missed_ms = s->records[i].missed_ms;
        if (missed_ms == 0) {
            continue;
        }
        char at[CLOCK_TEXT_SIZE];
        concern_say(concern->text, "%s%s didn't begin at %.16s UTC", count == 0 ? "" : "; ",
                    spec->runbooks[i].name, clock_format_utc(missed_ms, at));
        if (count++ == 0) {
            concern_advise(concern, ADVICE(run, s->name, spec->runbooks[i].name));
        }
    }
    return count > 0;
}

/* --- backups in S3, as explain/backups.h judges them --- */

/* Looks for backups of the service that have one particular problem. `concern->alarm` selects the
 * problem: the backup is late, is too small, or can't be listed. Appends a description of each such
 * backup to the concern's text, and returns true if there is at least one. */
bool concern_backup_bad(const struct facts *facts, uint32_t service, struct concern *concern) {
    for (uint32_t i = 0; i < facts->state->spec.services[service].backup_count; i++) {
        struct backup_verdict verdict;
        char text[BACKUP_TEXT_SIZE];
        backup_judge(facts, service, i, &verdict);
        bool holds = concern->alarm == ALARM_BACKUP_LATE    ? verdict.is_late
                     : concern->alarm == ALARM_BACKUP_SMALL ? verdict.is_small
                                                            : verdict.is_unread;
        if (holds) {
            concern_say(concern->text, "%sbackup %s: %s", concern->text[0] == '\0' ? "" : "; ",
                        verdict.spec->name, backup_describe(&verdict, concern->alarm, text));
        }
    }
    return concern->text[0] != '\0';
}

bool concern_backup_unread(const struct facts *facts, uint32_t service, struct concern *concern) {
    concern->page_after_ms = UNREAD_PAGE_AFTER_MS;
    return concern_backup_bad(facts, service, concern);
}
