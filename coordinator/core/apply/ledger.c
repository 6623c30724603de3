/* Maintains the ledger (core/ledger.h): the outages, backups and drills that `noctuactl report`
 * shows. state_apply calls ledger_follow after each accepted entry. The functions here read what
 * the entry has changed, and write nothing but the ledger. This file also applies the entry OUTAGE,
 * with which the leader ends an outage (invariant 45). If that entry says that `public_url` has
 * stopped working, it also ends a person's rejection of the move. */
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/move.h"
#include "core/promise.h"
#include "core/schedule.h"
#include "core/steady.h"
#include "past/past.h"
#include "words.h"

/* --- outages --- */

/* Returns when the service's last outage ended, or 0 if no outage of the service is recorded. */
static uint64_t last_outage_end_wall_ms(const struct state *state, const char *service) {
    for (uint64_t i = 0; i < state->outage_count && i < OUTAGE_MAX; i++) {
        const struct outage_record *old =
            &state->outages[(state->outage_count - 1 - i) % OUTAGE_MAX];
        if (text_equal(old->service, service)) {
            return old->ended_wall_ms;
        }
    }
    return 0;
}

/* Records the beginning of an outage. The beginning is dated back, so that the outage includes the
 * time that it took to detect the failure (`fall` probes, and perhaps an election).
 *
 * The date comes from the node whose opinion has just completed the majority for "down": it is the
 * time of that node's first failed probe. Another node may have seen failures much earlier because
 * its own network path was broken. That must not lengthen the outage. */
static void begin_outage(struct apply *a, uint32_t service, bool of_errors) {
    struct service *s = &a->state->services[service];
    const struct command *c = a->command;
    uint64_t failing_ms = c->kind == COMMAND_OPINION ? c->opinion.failing_ms : 0;
    uint64_t earliest_ms = larger(s->watched_wall_ms, last_outage_end_wall_ms(a->state, s->name));
    s->outage = (struct outage_record){
        .began_wall_ms = larger(larger(c->wall_ms, failing_ms) - failing_ms, earliest_ms),
        .began_unseen = c->kind == COMMAND_OPINION && c->opinion.began_unseen,
        .of_errors = of_errors};
    (void)TEXT_COPY(s->outage.service, s->name);
    (void)TEXT_COPY(s->outage.region, region_name(a->state, s->active));
    (void)TEXT_COPY(s->outage.active, s->outage.region);
}

static void end_outage(struct apply *a, struct outage_record *outage, uint64_t wall_ms) {
    /* Never let an outage end before it began. Its beginning may have been dated by another leader,
     * whose clock was ahead of this leader's. */
    outage->ended_wall_ms = larger(wall_ms, outage->began_wall_ms);
    a->state->outages[a->state->outage_count++ % OUTAGE_MAX] = *outage;
    memset(outage, 0, sizeof *outage);
}

/* What sends users to the active region, according to the steps of the service's last operation. */
enum traffic {
    TRAFFIC_NOT_SENT,
    TRAFFIC_BY_LATCH,
    /* Nothing has proved the records: a person has adopted the service or given up a step `dns`, or
     * an undo has left the zones alone. */
    TRAFFIC_UNPROVED,
    TRAFFIC_BY_RECORDS /* the records of every zone were proved changed */
};

static enum traffic find_traffic(const struct service *s) {
    const struct execution *execution = &s->execution;
    bool by_latch = false;
    bool is_unproved = execution->kind == EXECUTION_ADOPT ||
                       (execution->turn == TURN_UNDO && execution->has_untouched_zones);
    bool by_records = execution_kinds[execution->kind].records || is_unproved;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step_is_latch(step)) {
            by_latch = service_latch_moves_users(s) && step->phase == STEP_DONE;
        } else if (step->kind == STEP_DNS && step->phase != STEP_DONE) {
            by_records = by_records && step->phase == STEP_RELEASED;
            is_unproved = true;
        }
    }
    if (execution->to != s->active) {
        return TRAFFIC_NOT_SENT;
    }
    if (by_records && !is_unproved) {
        return TRAFFIC_BY_RECORDS;
    }
    return by_latch ? TRAFFIC_BY_LATCH : by_records ? TRAFFIC_UNPROVED : TRAFFIC_NOT_SENT;
}

/* Returns true if the entry has proved a step `dns` of the service done. */
static bool has_proved_dns(const struct apply *a, uint32_t service) {
    const struct command_step *c = &a->command->step;
    return a->command->kind == COMMAND_OUTCOME && c->service == service &&
           c->outcome == STEP_DONE &&
           a->state->services[service].execution.steps[c->step].kind == STEP_DNS;
}

/* Clears outage->awaits_traffic once users are sent to the active region. A later change of the
 * records, such as a repair, ends the doubt about them. */
static void note_traffic(struct apply *a, uint32_t service, struct outage_record *outage) {
    enum traffic traffic = find_traffic(&a->state->services[service]);
    bool is_due = outage->awaits_traffic || (outage->is_doubted && has_proved_dns(a, service));
    if (!is_due || traffic == TRAFFIC_NOT_SENT) {
        return;
    }
    outage->awaits_traffic = false;
    if (!state_has(a->state, FEATURE_SERVED_OUTAGES)) {
        outage->ttl_ms += traffic == TRAFFIC_BY_LATCH ? LATCH_FOLLOWS_MS : 0;
        return;
    }
    outage->by_latch = traffic == TRAFFIC_BY_LATCH;
    outage->is_doubted = traffic == TRAFFIC_UNPROVED;
    outage->may_end_wall_ms = 0;
}

static void note_switch(const struct state *state, uint32_t service, struct outage_record *outage) {
    const struct service *s = &state->services[service];
    (void)TEXT_COPY(outage->active, region_name(state, s->active));
    outage->epoch = s->execution.epoch;
    outage->ttl_ms = spec_longest_ttl_ms(&state->spec.services[service]);
    outage->awaits_traffic = true;
    outage->by_latch = false;
    outage->may_end_wall_ms = 0;
    for (uint32_t i = 0; i < s->execution.step_count; i++) {
        if (s->execution.steps[i].kind == STEP_WRITE ||
            s->execution.steps[i].kind == STEP_WRITABLE) {
            outage->writable_wall_ms = s->execution.steps[i].ended_wall_ms;
        }
    }
}

/* Returns true if the active region can serve users, as far as the checks tell.
 *
 * An outage can also be caused by errors, when a region fails only some of its probes. The votes
 * say "alive" throughout such an outage, so they can't show its end. It ends only when the region
 * is no longer suspected and no move out of the region is under way. */
static bool can_serve_users(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    bool is_leaving =
        s->outage.of_errors && s->outage.epoch == 0 && execution_is_moving(&s->execution);
    return !s->suspect.open && !is_leaving && votes_say_alive(state, service, s->active);
}

/* Begins, updates or ends the service's outage, according to the state after this entry. */
static void update_outage(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    struct outage_record *outage = &s->outage;
    if (!service_is_managed(s)) {
        if (outage->began_wall_ms != 0) {
            outage->was_released = true;
            end_outage(a, outage, a->command->wall_ms);
        }
        return;
    }
    if (s->watched_wall_ms == 0) {
        s->watched_wall_ms = a->command->wall_ms;
    }
    if (outage->began_wall_ms == 0) {
        bool is_down = steady_is_voted_down(a->state, service, s->active);
        if (is_down || (s->suspect.open && s->suspect.of_errors)) {
            begin_outage(a, service, !is_down);
        }
        return;
    }
    if (!text_equal(outage->active, region_name(a->state, s->active))) {
        note_switch(a->state, service, outage);
    }
    note_traffic(a, service, outage);
    if (!can_serve_users(a->state, service)) {
        outage->may_end_wall_ms = 0;
    } else if (!state_has(a->state, FEATURE_SERVED_OUTAGES)) {
        if (!outage->awaits_traffic) {
            end_outage(a, outage, a->command->wall_ms);
        }
    } else if (outage->may_end_wall_ms == 0) {
        outage->may_end_wall_ms = larger(a->command->wall_ms, 1);
    }
}

/* --- the entry OUTAGE --- */

static void keep_notes(struct outage_record *outage, const struct outage_notes *news) {
    struct outage_notes *kept = &outage->notes;
    kept->url = news->url != OUTAGE_URL_UNTRIED ? news->url : kept->url;
    if (news->check[0] != '\0') {
        memcpy(kept->check, news->check, sizeof kept->check);
        memcpy(kept->check_code, news->check_code, sizeof kept->check_code);
    }
    if (news->held_step[0] != '\0') {
        memcpy(kept->held_step, news->held_step, sizeof kept->held_step);
        memcpy(kept->held_error, news->held_error, sizeof kept->held_error);
        kept->held_ms = news->held_ms;
    }
    if (news->unserved[0] != '\0') {
        memcpy(kept->unserved, news->unserved, sizeof kept->unserved);
        outage->is_doubted = true;
    }
}

/* Returns the epoch of the service's last operation if that operation has sent users to the active
 * region during the outage. Returns 0 otherwise. Name servers may show a change before its step is
 * proved done, so a change that was only accepted counts too. */
static uint64_t find_mended_epoch(const struct service *s) {
    const struct execution *execution = &s->execution;
    bool has_mended = execution->kind == EXECUTION_ADOPT ||
                      (execution_kinds[execution->kind].records && move_has_redirected(s));
    bool is_of_outage =
        execution->epoch == s->outage.epoch || execution->start_wall_ms >= s->outage.began_wall_ms;
    return has_mended && is_of_outage ? execution->epoch : 0;
}

/* Returns true if neither a request nor a name server has led to the active region. An unverified
 * end has a time if the name servers did, and only the request for `public_url` told nothing. */
static bool is_end_unseen(const struct command_outage *c) {
    return c->proof == OUTAGE_PROOF_LACKING && c->served_wall_ms == 0;
}

/* Returns when the outage ended. The leader proposes the entry some time after that. */
static uint64_t find_end_wall_ms(const struct command *command,
                                 const struct outage_record *outage) {
    if (is_end_unseen(&command->outage)) {
        /* If the steps have not sent users to the active region, the leader has just read that the
         * records do. */
        bool was_read = outage->awaits_traffic || outage->is_doubted;
        return was_read ? command->wall_ms : outage->may_end_wall_ms;
    }
    uint64_t served_ms = larger(command->outage.served_wall_ms, outage->may_end_wall_ms);
    return served_ms < command->wall_ms ? served_ms : command->wall_ms;
}

/* The ledger must count no time twice. An open outage covers the time without a quorum already. */
static enum core_error add_outage_of_quorum(struct apply *a) {
    const struct command_outage *c = &a->command->outage;
    const struct service *s = &a->state->services[c->service];
    if (!state_has(a->state, FEATURE_QUORUM_OUTAGES)) {
        return CORE_NOT_SUPPORTED;
    }
    uint64_t earliest_ms = larger(s->watched_wall_ms, last_outage_end_wall_ms(a->state, s->name));
    struct outage_record outage = {.began_wall_ms = larger(c->began_wall_ms, earliest_ms),
                                   .of_quorum = true};
    if (c->spec_index != a->state->spec_index || !service_is_managed(s) ||
        s->outage.began_wall_ms != 0 || outage.began_wall_ms >= c->quorum_wall_ms) {
        return CORE_CHANGED;
    }
    (void)TEXT_COPY(outage.service, s->name);
    (void)TEXT_COPY(outage.region, region_name(a->state, s->active));
    (void)TEXT_COPY(outage.active, outage.region);
    end_outage(a, &outage, c->quorum_wall_ms);
    return CORE_OK;
}

/* Only the leader knows what a request or a name server has answered, so apply trusts it for that.
 * But no outage ends while the votes say that the active region can't serve users. */
enum core_error apply_outage(struct apply *a) {
    const struct command_outage *c = &a->command->outage;
    if (c->service >= a->state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if ((unsigned)c->proof >= OUTAGE_PROOF_COUNT || (unsigned)c->notes.url >= OUTAGE_URL_COUNT) {
        return CORE_MALFORMED;
    }
    if (c->quorum_wall_ms != 0) {
        return add_outage_of_quorum(a);
    }
    struct service *s = &a->state->services[c->service];
    struct outage_record *outage = &s->outage;
    if (c->spec_index != a->state->spec_index || c->epoch != s->epoch || c->active != s->active ||
        c->began_wall_ms != outage->began_wall_ms || outage->began_wall_ms == 0) {
        return CORE_CHANGED;
    }
    if (c->proof != OUTAGE_PROOF_NONE && !outage_awaits_users(outage)) {
        return CORE_CHANGED;
    }
    if (c->notes.url == OUTAGE_URL_FAILS && outage->notes.url > OUTAGE_URL_FAILS) {
        outage_note_worse(a, c->service);
    }
    keep_notes(outage, &c->notes);
    if (c->proof != OUTAGE_PROOF_NONE) {
        outage->proof = c->proof;
        outage->mended_epoch = find_mended_epoch(s);
        /* Name servers that answer with the active region have already followed the latch. */
        outage->ttl_ms += is_end_unseen(c) && outage->by_latch ? LATCH_FOLLOWS_MS : 0;
        end_outage(a, outage, find_end_wall_ms(a->command, outage));
    }
    return CORE_OK;
}

/* --- backups and drills --- */

/* Returns the row of state->run_days that counts the service's backups and drills on the day of
 * this log entry. Creates the row if necessary. */
static struct run_day *find_or_add_run_day(struct apply *a, const char *service) {
    struct state *state = a->state;
    uint64_t today = a->command->wall_ms / DAY_MS;
    for (uint64_t i = 0; i < state->run_day_count && i < RUN_DAY_MAX; i++) {
        struct run_day *row = &state->run_days[(state->run_day_count - 1 - i) % RUN_DAY_MAX];
        if (row->day == today && text_equal(row->service, service)) {
            return row;
        }
    }
    struct run_day *row = &state->run_days[state->run_day_count++ % RUN_DAY_MAX];
    *row = (struct run_day){.day = today};
    (void)TEXT_COPY(row->service, service);
    return row;
}

/* Returns whether the runbook that the event names counts as a backup, a drill or an ordinary run
 * (its key `counts_as`). If the current log entry has removed the runbook from the spec, it counts
 * as an ordinary run. */
static enum run_purpose purpose_of_run_event(const struct spec *spec, const struct event *event) {
    uint32_t service = spec_find_service(spec, event->service);
    uint32_t runbook = service == NONE_INDEX
                           ? NONE_INDEX
                           : spec_find_runbook(&spec->services[service], event->subject);
    return runbook == NONE_INDEX ? COUNTS_AS_RUN
                                 : spec->services[service].runbooks[runbook].counts_as;
}

/* Returns true if Noctua stopped a run for an outside reason, such as a move or a new spec, and not
 * because the run failed. `ended` is the event about the run's end. If a newer run has already
 * replaced the run in state->runs, the reason is read from that event. */
static bool has_given_way(const struct state *state, const struct event *ended) {
    const struct run *run = state_find_run(state, ended->value);
    if (run == NULL) {
        return text_equal(ended->detail, WORDS_DISPLACED) ||
               text_equal(ended->detail, WORDS_MOVE_NEEDS_PLACE);
    }
    return run->phase == RUN_STOPPED && run_gave_way(run);
}

static void count_run(struct apply *a, const struct event *event) {
    enum run_purpose purpose = purpose_of_run_event(&a->state->spec, event);
    if (purpose == COUNTS_AS_RUN) {
        return;
    }
    struct run_day *row = find_or_add_run_day(a, event->service);
    struct run_tally *tally = purpose == COUNTS_AS_BACKUP ? &row->backups : &row->drills;
    if (event->kind == EVENT_RUN_MISSED) {
        tally->missed += (uint32_t)event->value;
    } else if (text_equal(event->detail, run_phase_text(RUN_DONE))) {
        tally->good++;
    } else if (has_given_way(a->state, event)) {
        /* A refused try has an event of its own. */
        const struct run *run = state_find_run(a->state, event->value);
        tally->missed += run == NULL || !run_has_missed_its_try(run);
    } else {
        tally->bad++;
    }
}

void ledger_follow(struct apply *a, uint64_t known_events) {
    const struct state *state = a->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        /* An OPINION entry changes the votes about one service only. Such entries come in bursts,
         * so save time by skipping the other services. */
        if (a->command->kind != COMMAND_OPINION || a->command->opinion.service == s) {
            update_outage(a, s);
        }
    }
    for (uint64_t n = known_events; n < state->event_count; n++) {
        const struct event *event = &state->events[n % EVENT_MAX];
        if (event->kind == EVENT_RUN_ENDED || event->kind == EVENT_RUN_MISSED) {
            count_run(a, event);
        }
    }
}
