/* Compares the leader's readings with what the ledger holds of an open outage, and makes the entry
 * OUTAGE from the difference (see explain/outage_news.h). */
#include "explain/outage_news.h"

#include <string.h>

#include "base/text.h"
#include "explain/dns.h"
#include "explain/group.h"
#include "explain/words.h"

/* A good answer counts if it was asked for at most this long before the leader learnt that the
 * active region passes its checks. */
#define ANSWER_FRESH_MS 1000
/* A step that goes on within this time has not held the move. */
#define HELD_AFTER_MS 2000
/* Copies always need time to start. A wait for them counts this many times less than an error. */
#define COPIES_COUNT_LESS 10
/* The reason why users aren't served may change with every answer. This limits the entries. */
#define NOTE_AGAIN_MS 10000

/* Copies a text from outside, which must be valid UTF-8 in a log entry. */
static void copy_words(char to[REASON_SIZE], const char *words) {
    to[0] = '\0';
    (void)text_append(to, REASON_SIZE, "%s", words);
    (void)text_clean(to);
}

/* --- the check that failed --- */

/* Notes the check that the most nodes blame. One node's result may only show its own network. */
static void note_check(const struct facts *facts, uint32_t service, struct outage_notes *ret) {
    const struct state *state = facts->state;
    uint32_t region = spec_find_region(&state->spec, state->services[service].outage.region);
    const struct report_opinion *blaming[NODE_MAX];
    uint32_t count = 0, most = 0;
    for (uint32_t n = 0; n < state->node_count && region != NONE_INDEX; n++) {
        const struct report *report = facts_current_report(facts, n);
        const struct report_opinion *opinion =
            report == NULL ? NULL : &report->opinions[service][region];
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

/* --- the error that held the move --- */

/* Returns true if users wait for the step. */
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
static const char *find_error(const struct facts *facts, const struct service *s, uint32_t i) {
    const struct execution *execution = &s->execution;
    const struct step *step = &execution->steps[i];
    /* The detail of other failed steps only says that the move was given up. */
    bool has_failed = (step->cause != STEP_CAUSE_UNRECORDED || step->phase == STEP_UNKNOWN) &&
                      !execution->cancelled && !execution->gave_way;
    return has_failed               ? step->detail
           : facts->trouble == NULL ? ""
                                    : facts->trouble(facts->readings_context, s->name, i);
}

/* Returns for how long step `i` has held the move, or 0 if that isn't worth a note. A step at which
 * the move has stopped goes on holding it. */
static uint64_t find_held_ms(const struct facts *facts, const struct execution *execution,
                             uint32_t i) {
    const struct step *step = &execution->steps[i];
    uint64_t from_ms = execution->start_wall_ms;
    for (uint32_t need = 0; need < i; need++) {
        uint64_t ended_ms = execution->steps[need].ended_wall_ms;
        from_ms = (step->needs >> need & 1) != 0 && ended_ms > from_ms ? ended_ms : from_ms;
    }
    bool has_ended = step_is_ended(step->phase);
    bool is_passed = has_ended && execution_is_moving(execution);
    uint64_t held_ms = elapsed_ms(from_ms, is_passed ? step->ended_wall_ms : facts->wall_ms);
    held_ms /= step->kind == STEP_CAPACITY ? COPIES_COUNT_LESS : 1;
    return held_ms >= HELD_AFTER_MS ? held_ms : has_ended ? HELD_AFTER_MS : 0;
}

/* Notes the step that has held the service's last operation for the longest time. To replace the
 * committed note, it must have waited a quarter longer, so a long wait causes few entries. */
static void note_hold(const struct facts *facts, const struct service *s,
                      struct outage_notes *ret) {
    const struct execution *execution = &s->execution;
    uint64_t longest_ms = s->outage.notes.held_ms + s->outage.notes.held_ms / 4;
    if (!execution_is_open(execution) && execution->end_wall_ms <= s->outage.began_wall_ms) {
        return;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        const char *error = may_hold_move(s, step) ? find_error(facts, s, i) : "";
        uint64_t held_ms = find_held_ms(facts, execution, i);
        if (error[0] != '\0' && held_ms > longest_ms) {
            longest_ms = held_ms;
            ret->held_ms = held_ms;
            (void)TEXT_COPY(ret->held_step, step->name);
            copy_words(ret->held_error, error);
        }
    }
}

/* --- whether users are served --- */

/* What one kind of evidence says. */
struct sight {
    enum {
        SIGHT_NONE,     /* this evidence isn't to be had, so the next best kind decides */
        SIGHT_PENDING,  /* it may still come */
        SIGHT_UNSERVED, /* `words` say why */
        SIGHT_SERVED
    } result;
    enum outage_proof proof;
    uint64_t seen_ms; /* CLOCK_BOOTTIME; 0 if only the records speak for an end */
    char words[REASON_SIZE];
};

static struct sight see_unserved(const char *words, uint64_t seen_ms) {
    struct sight sight = {.result = SIGHT_UNSERVED, .seen_ms = seen_ms};
    copy_words(sight.words, words);
    return sight;
}

static struct sight see_nothing_yet(const struct facts *facts, const struct outage_memory *memory) {
    bool is_late = facts->now_ms - memory->answered_ms >= OUTAGE_PROOF_WITHIN_MS;
    return (struct sight){.result = is_late ? SIGHT_NONE : SIGHT_PENDING};
}

static struct sight see_served(const struct facts *facts, const struct outage_memory *memory,
                               enum outage_proof proof, uint64_t seen_ms) {
    return seen_ms + ANSWER_FRESH_MS >= memory->since_ms
               ? (struct sight){.result = SIGHT_SERVED, .proof = proof, .seen_ms = seen_ms}
               : see_nothing_yet(facts, memory);
}

static struct sight look_at_request(const struct facts *facts, const struct outage_record *outage,
                                    const struct served_facts *served,
                                    const struct outage_memory *memory) {
    /* A region that fails only in part answers many requests, also before users have left it. So a
     * success counts only after the steps or the name servers have shown that they have left. */
    bool may_be_old_region = outage->of_errors && outage->awaits_traffic;
    switch (served->result) {
    case SERVED_YES:
        if (may_be_old_region && memory->right_ms == 0) {
            return (struct sight){.result = SIGHT_NONE};
        }
        return may_be_old_region && served->asked_ms < memory->right_ms
                   ? see_nothing_yet(facts, memory)
                   : see_served(facts, memory, OUTAGE_PROOF_REQUEST, served->asked_ms);
    case SERVED_NO:
        return see_unserved(served->words, served->asked_ms);
    case SERVED_NOT_YET:
        return see_nothing_yet(facts, memory);
    case SERVED_UNKNOWN:
        /* A request from before the recovery or the right answers had no fair chance. */
        return served->asked_ms < memory->since_ms || served->asked_ms < memory->right_ms
                   ? see_nothing_yet(facts, memory)
                   : (struct sight){.result = SIGHT_NONE};
    default:
        return (struct sight){.result = SIGHT_NONE};
    }
}

static struct sight look_at_name_servers(const struct facts *facts, uint32_t service,
                                         const struct outage_memory *memory) {
    const struct dns_answers answers = dns_find_facts(facts, service).answers;
    switch (answers.result) {
    case ANSWERS_RIGHT:
        return see_served(facts, memory, OUTAGE_PROOF_NAME_SERVERS, answers.asked_ms);
    case ANSWERS_ELSEWHERE:
        return see_unserved(answers.words, answers.asked_ms);
    case ANSWERS_NOT_YET:
    case ANSWERS_UNVERIFIED:
        return see_nothing_yet(facts, memory);
    default:
        return (struct sight){.result = SIGHT_NONE};
    }
}

/* Weighs the request and the name servers' answer. If the service has a `public_url`, right answers
 * prove nothing, but they say since when users can have been served. */
static struct sight look_as_user(const struct facts *facts, uint32_t service,
                                 struct outage_memory *memory) {
    struct sight names = look_at_name_servers(facts, service, memory);
    struct served_facts served = {.result = SERVED_OFF};
    if (facts->served != NULL) {
        facts->served(facts->readings_context, service, &served);
    }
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
        look_at_request(facts, &facts->state->services[service].outage, &served, memory);
    bool names_decide = request.result == SIGHT_NONE ||
                        (request.result == SIGHT_PENDING && names.result == SIGHT_UNSERVED);
    return names_decide ? names : request;
}

/* The records can't prove that users are served, but they can disprove it. If no step has proved
 * them right, the leader must read them first. If the move itself has failed to change them, they
 * must be exactly as the spec says. */
static struct sight look_at_records(const struct facts *facts, uint32_t service) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct outage_record *outage = &facts->state->services[service].outage;
    struct sight sight = {.result = SIGHT_SERVED, .proof = OUTAGE_PROOF_LACKING};
    for (uint32_t z = 0; z < spec->zone_count && !outage->by_latch; z++) {
        const struct target_facts zone = facts_read_target(facts, service, spec->zones[z].id);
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

static void note_users(const struct facts *facts, uint32_t service, struct outage_memory *memory,
                       struct command_outage *ret) {
    const struct service *s = &facts->state->services[service];
    const struct outage_record *outage = &s->outage;
    struct sight sight = look_as_user(facts, service, memory);
    if (sight.result == SIGHT_UNSERVED) {
        memory->answered_ms = facts->now_ms;
    } else if (sight.result == SIGHT_NONE) {
        sight = look_at_records(facts, service);
    }
    if (sight.result == SIGHT_SERVED) {
        ret->proof = sight.proof;
        if (sight.seen_ms != 0) {
            ret->served_wall_ms =
                elapsed_ms(elapsed_ms(sight.seen_ms, facts->now_ms), facts->wall_ms);
        }
        return;
    }
    /* It is no news that users aren't served while a move has yet to change the records, nor that
     * they weren't before it did. */
    bool is_expected = (outage->awaits_traffic && execution_is_moving(&s->execution)) ||
                       sight.seen_ms < memory->since_ms;
    bool is_noted = outage->is_doubted && outage->notes.unserved[0] != '\0' &&
                    (text_equal(outage->notes.unserved, sight.words) ||
                     facts->now_ms - memory->noted_ms < NOTE_AGAIN_MS);
    if (sight.result == SIGHT_UNSERVED && !is_expected && !is_noted) {
        memory->noted_ms = facts->now_ms;
        memcpy(ret->notes.unserved, sight.words, sizeof ret->notes.unserved);
    }
}

bool outage_find_news(const struct facts *facts, uint32_t service, struct outage_memory *memory,
                      struct command_outage *ret) {
    const struct service *s = &facts->state->services[service];
    const struct outage_record *outage = &s->outage;
    if (outage->began_wall_ms == 0) {
        return false;
    }
    *ret = (struct command_outage){.spec_index = facts->state->spec_index,
                                   .epoch = s->epoch,
                                   .began_wall_ms = outage->began_wall_ms,
                                   .service = service,
                                   .active = s->active};
    if (memory->may_end_wall_ms != outage->may_end_wall_ms) {
        memory->may_end_wall_ms = outage->may_end_wall_ms;
        memory->since_ms = memory->answered_ms = facts->now_ms;
        memory->right_ms = 0;
    }
    if (outage->notes.check[0] == '\0') {
        note_check(facts, service, &ret->notes);
    }
    note_hold(facts, s, &ret->notes);
    if (outage_awaits_users(outage)) {
        note_users(facts, service, memory, ret);
    }
    return ret->proof != OUTAGE_PROOF_NONE || ret->notes.check[0] != '\0' ||
           ret->notes.held_step[0] != '\0' || ret->notes.unserved[0] != '\0';
}
