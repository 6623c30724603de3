/* Compares the leader's readings with what the state has recorded about an open outage, and puts
 * whatever is new into a log entry OUTAGE. See readings/outage_news.h. */
#include "readings/outage_news.h"

#include <assert.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "core/pace.h"
#include "core/service_databases.h"
#include "readings/reports.h"

/* An old answer doesn't prove that an outage has ended. A good answer from `public_url` or a name
 * server counts only if it was requested after the leader learnt that the active region passes its
 * checks. This is the tolerance of that rule: the request may have been sent this much earlier. */
#define ANSWER_FRESH_MS 1000
/* A step that has waited for less than this time isn't reported as having delayed the move. */
#define HELD_AFTER_MS 2000
/* The outage's record names the step that delayed the move most. A wait for copies (pods, tasks or
 * instances) to start is normal, so its time is divided by this number before it is compared with
 * the delays of other steps. */
#define COPIES_COUNT_LESS 10
/* How long the leader waits before it adds another note to the outage's record about why users
 * aren't served. The reason may change with every answer, and each note costs a log entry. */
#define NOTE_AGAIN_MS 10000
/* A `public_url` that has worked must fail for this long, so that one lost packet pages nobody. */
#define URL_FAILS_AFTER_MS 3000
/* After this long without a request for `public_url`, users may have failed unnoticed. */
#define URL_UNWATCHED_MS 15000
#define URL_GOOD_MIN 3      /* fewer successes may be chance */
#define URL_GOOD_PER_BAD 20 /* a URL that fails more often doesn't serve its users */

/* What the leader knows at one moment. */
struct knowledge {
    const struct readings *readings;
    const struct state *state;
    const struct policy_input *input;
    uint64_t now_ms, wall_ms;
};

/* Copies a text that may come from another system, and replaces invalid bytes, because text in a
 * log entry must be valid UTF-8. */
static void copy_words(char to[REASON_SIZE], const char *words) {
    to[0] = '\0';
    (void)text_append(to, REASON_SIZE, "%s", words);
    (void)text_clean(to);
}

/* --- the check that failed --- */

/* Stores in *ret the failing check, with its result, that the most nodes report for the outage's
 * region. A single node's result might only reflect a problem of that node's network. */
static void note_check(const struct knowledge *known, uint32_t service, struct outage_notes *ret) {
    const struct state *state = known->state;
    uint32_t region = spec_find_region(&state->spec, state->services[service].outage.region);
    const struct report_opinion *blaming[NODE_MAX];
    uint32_t count = 0, most = 0;
    for (uint32_t n = 0; n < state->node_count && region != NONE_INDEX; n++) {
        const struct report_opinion *opinion =
            reports_opinion(state, known->input, n, service, region);
        if (opinion == NULL || (opinion->value != OPINION_DOWN && opinion->errors == ERRORS_FEW)) {
            continue;
        }
        uint32_t alike = 0;
        blaming[count++] = opinion;
        for (uint32_t i = 0; i < count; i++) {
            alike += text_equal(blaming[i]->worst_check, opinion->worst_check) &&
                     text_equal(blaming[i]->worst_code, opinion->worst_code);
        }
        if (alike > most) {
            most = alike;
            (void)TEXT_COPY(ret->check, opinion->worst_check);
            (void)TEXT_COPY(ret->check_code, opinion->worst_code);
        }
    }
}

/* --- the error that delayed the move --- */

/* Returns whether this step may be keeping users from being served, so that its error could be
 * recorded in the outage's notes as the cause of a delay. */
static bool may_hold_move(const struct service *s, const struct step *step) {
    if (step->phase == STEP_DONE || !step_kinds[step->kind].may_delay) {
        return false;
    }
    if (step->kind == STEP_DNS) {
        return !step_is_latch(step) || service_latch_moves_users(s);
    }
    return !step_is_ended(step->phase) || !step->continue_on_failure;
}

/* Returns why step `i` has failed or makes no progress, or "". */
static struct marked_text find_error(const struct knowledge *known, const struct service *s,
                                     uint32_t i) {
    const struct execution *execution = &s->execution;
    const struct step *step = &execution->steps[i];
    /* Use the step's `detail` only if the step itself has failed. If a step was merely ended along
     * with its move, the detail only says that the move was given up. */
    bool has_failed = (step->cause != STEP_CAUSE_UNRECORDED || step->phase == STEP_UNKNOWN) &&
                      !execution->cancelled && !execution->gave_way;
    return has_failed ? step->detail
                      : readings_step_trouble(known->readings, known->state,
                                              (uint32_t)(s - known->state->services), i);
}

/* Returns for how long step `i` has delayed the move, counted from the end of the steps that it
 * depends on. The delay normally ends with the step. But if the move itself is no longer under way,
 * the delay lasts until now. A delay below HELD_AFTER_MS counts as 0 for an open step, and as
 * HELD_AFTER_MS for a step that has ended, so that a step that failed quickly is recorded too. */
static uint64_t find_held_ms(const struct knowledge *known, const struct execution *execution,
                             uint32_t i) {
    const struct step *step = &execution->steps[i];
    assert(i < execution->step_count);
    uint64_t from_ms = execution->start_wall_ms;
    for (uint32_t need = 0; need < i; need++) {
        uint64_t ended_ms = execution->steps[need].ended_wall_ms;
        from_ms = (step->needs >> need & 1) != 0 && ended_ms > from_ms ? ended_ms : from_ms;
    }
    bool has_ended = step_is_ended(step->phase);
    bool is_passed = has_ended && execution_is_moving(execution);
    uint64_t held_ms = elapsed_ms(from_ms, is_passed ? step->ended_wall_ms : known->wall_ms);
    held_ms /= step->kind == STEP_CAPACITY ? COPIES_COUNT_LESS : 1;
    return held_ms >= HELD_AFTER_MS ? held_ms : has_ended ? HELD_AFTER_MS : 0;
}

/* Stores in *ret the step, with its error, that has delayed the service's last operation the
 * longest. Stores nothing unless that delay is over 25% longer than the delay that the outage's
 * record already has. Without this margin, a long wait would cause a new log entry at every
 * call. */
static void note_hold(const struct knowledge *known, const struct service *s,
                      struct outage_notes *ret) {
    const struct execution *execution = &s->execution;
    uint64_t longest_ms = s->outage.notes.held_ms + s->outage.notes.held_ms / 4;
    if (!execution_is_open(execution) && execution->end_wall_ms <= s->outage.began_wall_ms) {
        return;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        struct marked_text error = may_hold_move(s, step) ? find_error(known, s, i) : MARKED_EMPTY;
        uint64_t held_ms = find_held_ms(known, execution, i);
        if (!marked_is_empty(&error) && held_ms > longest_ms) {
            longest_ms = held_ms;
            ret->held_ms = held_ms;
            (void)TEXT_COPY(ret->held_step, step->name);
            copy_words(ret->held_error, error.whole);
        }
    }
}

/* --- whether users are served --- */

/* What one source of evidence says about whether users are served. The sources are the request for
 * `public_url`, the name servers, and the zones' records. */
struct sight {
    enum {
        SIGHT_NONE,     /* this source has no answer, so use the next best source */
        SIGHT_PENDING,  /* this source may still give an answer, so wait */
        SIGHT_UNSERVED, /* users aren't served, and `words` says why */
        SIGHT_SERVED
    } result;
    enum outage_proof proof;
    /* When the evidence was obtained, on CLOCK_BOOTTIME. It is 0 if the only evidence that users
     * are served is the zones' DNS records. */
    uint64_t seen_ms;
    char words[REASON_SIZE];
};

static struct sight see_unserved(struct marked_text words, uint64_t seen_ms) {
    struct sight sight = {.result = SIGHT_UNSERVED, .seen_ms = seen_ms};
    copy_words(sight.words, words.whole);
    return sight;
}

/* Returns the result for a source of evidence (`public_url` or the name servers) that has no usable
 * answer yet: SIGHT_PENDING (wait) at first, and SIGHT_NONE (try the next source) once the leader
 * has waited for OUTAGE_PROOF_WITHIN_MS. */
static struct sight see_nothing_yet(const struct knowledge *known,
                                    const struct outage_memory *memory) {
    bool is_late = known->now_ms - memory->answered_ms >= OUTAGE_PROOF_WITHIN_MS;
    return (struct sight){.result = is_late ? SIGHT_NONE : SIGHT_PENDING};
}

/* Returns the result "users are served" for a good answer that `public_url` or the name servers
 * gave at the time `seen_ms`. An answer that is too old (see ANSWER_FRESH_MS) is treated like no
 * answer. */
static struct sight see_served(const struct knowledge *known, const struct outage_memory *memory,
                               enum outage_proof proof, uint64_t seen_ms) {
    return seen_ms + ANSWER_FRESH_MS >= memory->since_ms
               ? (struct sight){.result = SIGHT_SERVED, .proof = proof, .seen_ms = seen_ms}
               : see_nothing_yet(known, memory);
}

static struct sight look_at_request(const struct knowledge *known,
                                    const struct outage_record *outage,
                                    const struct served_facts *served,
                                    const struct outage_memory *memory) {
    /* If the service is moving away from a region that fails only some of its requests, a
     * successful request for `public_url` may still have been answered by that old region. So a
     * success counts only after the move's steps or the name servers have shown that users are sent
     * to the new region. */
    bool may_be_old_region = outage->of_errors && outage->awaits_traffic;
    switch (served->result) {
    case SERVED_YES:
        if (may_be_old_region && memory->right_ms == 0) {
            return (struct sight){.result = SIGHT_NONE};
        }
        return may_be_old_region && served->asked_ms < memory->right_ms
                   ? see_nothing_yet(known, memory)
                   : see_served(known, memory, OUTAGE_PROOF_REQUEST, served->asked_ms);
    case SERVED_NO:
        return see_unserved(served->words, served->asked_ms);
    case SERVED_NOT_YET:
        return see_nothing_yet(known, memory);
    case SERVED_UNKNOWN:
        /* If the request for `public_url` was sent before the active region passed its checks, or
         * before the name servers gave correct answers, it couldn't be expected to succeed. Wait
         * for the next request. */
        return served->asked_ms < memory->since_ms || served->asked_ms < memory->right_ms
                   ? see_nothing_yet(known, memory)
                   : (struct sight){.result = SIGHT_NONE};
    default:
        return (struct sight){.result = SIGHT_NONE};
    }
}

static struct sight look_at_name_servers(const struct knowledge *known, uint32_t service,
                                         const struct outage_memory *memory) {
    const struct dns_answers answers = readings_dns(known->readings, known->state, service).answers;
    switch (answers.result) {
    case ANSWERS_RIGHT:
        return see_served(known, memory, OUTAGE_PROOF_NAME_SERVERS, answers.asked_ms);
    case ANSWERS_ELSEWHERE:
        return see_unserved(answers.words, answers.asked_ms);
    case ANSWERS_NOT_YET:
    case ANSWERS_UNVERIFIED:
        return see_nothing_yet(known, memory);
    default:
        return (struct sight){.result = SIGHT_NONE};
    }
}

/* Judges whether users are served from the two sources that show what users get: the request for
 * `public_url`, and the name servers. If the service has a `public_url`, correct answers of the
 * name servers don't verify the outage's end. They only give the earliest time at which users can
 * have been served. Updates memory->right_ms. */
static struct sight look_as_user(const struct knowledge *known, uint32_t service,
                                 struct outage_memory *memory) {
    struct sight names = look_at_name_servers(known, service, memory);
    const struct served_facts served = readings_served(known->readings, known->state, service);
    if (served.result == SERVED_OFF) {
        return names;
    }
    if (names.result != SIGHT_SERVED) {
        memory->right_ms = 0;
    } else {
        memory->right_ms = memory->right_ms == 0 ? names.seen_ms : memory->right_ms;
        names.proof = OUTAGE_PROOF_LACKING;
        names.seen_ms =
            memory->right_ms > memory->answered_ms ? memory->right_ms : memory->answered_ms;
    }
    struct sight request =
        look_at_request(known, &known->state->services[service].outage, &served, memory);
    /* A request that went through a resolver or a CDN hasn't asked each name server, and a request
     * for one name says nothing about the records in another zone. */
    const struct dns_facts dns = readings_dns(known->readings, known->state, service);
    bool has_asked_servers = (dns.way.result == WAY_OFF || dns.way.result == WAY_THROUGH) &&
                             known->state->spec.services[service].zone_count < 2;
    bool names_decide =
        request.result == SIGHT_NONE ||
        (names.result == SIGHT_UNSERVED && (request.result == SIGHT_PENDING || !has_asked_servers));
    return names_decide ? names : request;
}

/* Uses the zones' DNS records, the weakest evidence, to judge whether users are served. Records
 * that point to another region than the active one prove that users aren't served. Otherwise the
 * outage may end as "not verified", but in two cases the leader must wait (SIGHT_PENDING). If the
 * move hasn't managed to change the records (`awaits_traffic`), the leader waits until they are
 * exactly as the spec says. If it is in doubt where the records point (`is_doubted`), the leader
 * waits until it has read them. */
static struct sight look_at_records(const struct knowledge *known, uint32_t service) {
    const struct spec_service *spec = &known->state->spec.services[service];
    const struct outage_record *outage = &known->state->services[service].outage;
    struct sight sight = {.result = SIGHT_SERVED, .proof = OUTAGE_PROOF_LACKING};
    for (uint32_t z = 0; z < spec->zone_count && !outage->by_latch; z++) {
        const struct target_facts zone =
            readings_target(known->readings, known->state, service, spec->zones[z].id);
        if (target_points_elsewhere(&zone)) {
            return see_unserved(zone.words, zone.read_ms);
        }
        bool is_unread = zone.result == TARGET_NOT_READ || zone.result == TARGET_UNREADABLE;
        if (outage->awaits_traffic ? zone.result != TARGET_RIGHT
                                   : outage->is_doubted && is_unread) {
            sight.result = SIGHT_PENDING;
        }
    }
    return sight;
}

/* If users are served again, stores the kind of evidence and the time in the log entry *ret, which
 * will end the outage. If they aren't served, may store the reason in ret->notes. */
static void note_users(const struct knowledge *known, uint32_t service,
                       struct outage_memory *memory, struct command_outage *ret) {
    const struct service *s = &known->state->services[service];
    const struct outage_record *outage = &s->outage;
    assert(outage_awaits_users(outage));
    struct sight sight = look_as_user(known, service, memory);
    if (sight.result == SIGHT_UNSERVED) {
        memory->answered_ms = known->now_ms;
    } else if (sight.result == SIGHT_NONE) {
        sight = look_at_records(known, service);
    }
    if (sight.result == SIGHT_SERVED) {
        ret->proof = sight.proof;
        if (sight.seen_ms != 0) {
            ret->served_wall_ms =
                elapsed_ms(elapsed_ms(sight.seen_ms, known->now_ms), known->wall_ms);
        }
        return;
    }
    /* Don't add a note "users aren't served" to the outage's record if nobody could expect them to
     * be served yet. That is so while the move still has to change the DNS records, and if the
     * evidence is from before the earliest time at which the outage could have ended. */
    bool is_expected = (outage->awaits_traffic && execution_is_moving(&s->execution)) ||
                       sight.seen_ms < memory->since_ms;
    bool is_noted = outage->is_doubted && outage->notes.unserved[0] != '\0' &&
                    (text_equal(outage->notes.unserved, sight.words) ||
                     known->now_ms - memory->noted_ms < NOTE_AGAIN_MS);
    if (sight.result == SIGHT_UNSERVED && !is_expected && !is_noted) {
        memory->noted_ms = known->now_ms;
        memcpy(ret->notes.unserved, sight.words, sizeof ret->notes.unserved);
    }
}

/* Adds the leader's last request for `public_url` to its memory. `fall_ms` is the time that the
 * checks need to notice an outage. */
static void remember_url(const struct knowledge *known, const struct outage_record *outage,
                         const struct served_facts *served, uint64_t fall_ms,
                         struct url_memory *memory) {
    if (memory->began_wall_ms != outage->began_wall_ms) {
        *memory = (struct url_memory){.began_wall_ms = outage->began_wall_ms,
                                      .is_doubted = outage->began_unseen};
    }
    uint64_t gap_ms = memory->asked_ms == 0
                          ? elapsed_ms(outage->began_wall_ms + fall_ms, known->wall_ms)
                          : elapsed_ms(memory->asked_ms, known->now_ms);
    memory->is_doubted =
        memory->is_doubted || gap_ms > URL_UNWATCHED_MS || outage->notes.url == OUTAGE_URL_FAILS;
    if (served->asked_ms > memory->asked_ms) {
        bool works = served->result == SERVED_YES;
        bool goes_on = memory->asked_ms != 0 && works == memory->works;
        memory->since_ms = goes_on ? memory->since_ms : served->asked_ms;
        memory->asked_ms = served->asked_ms;
        memory->works = works;
        memory->good_count += works;
        memory->bad_count += !works;
    }
}

/* Returns what the outage's record should now say about `public_url`. */
static enum outage_url watch_url(const struct knowledge *known, uint32_t service,
                                 struct url_memory *memory) {
    const struct service *s = &known->state->services[service];
    const struct served_facts served = readings_served(known->readings, known->state, service);
    enum outage_url noted = s->outage.notes.url;
    if (s->outage.of_errors || s->outage.epoch != 0) {
        return noted;
    }
    uint64_t fall_ms = pace_fall_ms(&known->state->spec.services[service]) + REPORT_INTERVAL_MS;
    remember_url(known, &s->outage, &served, fall_ms, memory);
    /* A front page may work without its database. But the first page waits for the first request,
     * so that it can say if the database may only be cut off. */
    struct service_databases databases;
    struct mongo_view set;
    policy_merge_set_view(known->state, known->input, service, &set);
    service_databases_read(known->state, known->input, service, &set, &databases);
    if (service_databases_have_died(&databases, s->active)) {
        bool is_tried = memory->bad_count > 0 || memory->good_count >= URL_GOOD_MIN;
        bool waits = !is_tried && noted == OUTAGE_URL_UNTRIED &&
                     service_databases_are_silent(&databases, s->active);
        return waits ? noted : OUTAGE_URL_FAILS;
    }
    uint64_t series_ms = memory->asked_ms - memory->since_ms;
    if (noted == OUTAGE_URL_UNTRIED) {
        return memory->bad_count > 0                ? OUTAGE_URL_FAILS
               : memory->good_count >= URL_GOOD_MIN ? OUTAGE_URL_WORKS
                                                    : noted;
    }
    if (!memory->works && series_ms >= URL_FAILS_AFTER_MS) {
        return served.result == SERVED_NO || noted == OUTAGE_URL_FAILS ? OUTAGE_URL_FAILS
                                                                       : OUTAGE_URL_UNKNOWN;
    }
    /* The URL also works while the checks have yet to notice a recovery, but not for this long. */
    const struct report_opinion *worst =
        reports_worst_opinion(known->state, known->input, service, s->active);
    bool are_checks_wrong =
        memory->works && series_ms > fall_ms && worst != NULL && worst->failing_ms > 0;
    if (!are_checks_wrong && noted < OUTAGE_URL_WORKS) {
        return noted;
    }
    if (memory->bad_count * URL_GOOD_PER_BAD > memory->good_count) {
        return OUTAGE_URL_UNKNOWN;
    }
    return memory->is_doubted ? OUTAGE_URL_WORKS
           : are_checks_wrong ? OUTAGE_URL_KEEPS_WORKING
                              : noted;
}

bool outage_find_news(const struct readings *readings, const struct state *state,
                      const struct policy_input *input, uint32_t service,
                      struct outage_memory *memory, struct command_outage *ret) {
    const struct knowledge *known =
        &(struct knowledge){readings, state, input, input->now_ms, input->wall_ms};
    const struct service *s = &known->state->services[service];
    const struct outage_record *outage = &s->outage;
    if (outage->began_wall_ms == 0) {
        return false;
    }
    *ret = (struct command_outage){.spec_index = known->state->spec_index,
                                   .epoch = s->epoch,
                                   .began_wall_ms = outage->began_wall_ms,
                                   .service = service,
                                   .active = s->active};
    if (memory->may_end_wall_ms != outage->may_end_wall_ms) {
        memory->may_end_wall_ms = outage->may_end_wall_ms;
        memory->since_ms = memory->answered_ms = known->now_ms;
        memory->right_ms = 0;
    }
    if (outage->notes.check[0] == '\0') {
        note_check(known, service, &ret->notes);
    }
    note_hold(known, s, &ret->notes);
    enum outage_url url = watch_url(known, service, &memory->url);
    ret->notes.url = url != outage->notes.url ? url : OUTAGE_URL_UNTRIED;
    if (outage_awaits_users(outage)) {
        note_users(known, service, memory, ret);
    }
    return ret->proof != OUTAGE_PROOF_NONE || ret->notes.check[0] != '\0' ||
           ret->notes.held_step[0] != '\0' || ret->notes.unserved[0] != '\0' ||
           ret->notes.url != OUTAGE_URL_UNTRIED;
}
