/* The concerns about a service whose active region is down. explain/outage.h decides which stage
 * the outage is in; this file chooses the alarm for each stage, and words it. Several of these
 * concerns may hold at once to keep their alarms open, but screens show only one of them. rows.h
 * describes how these functions are called. */
#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "core/errors.h"
#include "core/pace.h"
#include "core/steady.h"
#include "explain/course.h"
#include "explain/document_parts.h"
#include "explain/outage.h"

/* How long the page DOWN waits. The nodes notice an outage one after the other, and the leader may
 * have died with the region, so a decision takes some time even if all goes well. */
#define DOWN_PAGE_AFTER_MS 30000
/* When a move counts as overdue. Invariant 30 (docs/internals/protocol.md) demands a page within a
 * minute. */
#define OVERDUE_AFTER_MS 55000
#define DECISION_MS 5000 /* the time allowed for a decision after `confirm` has passed */

static const char *outage_service_name(const struct facts *facts, const struct outage *outage) {
    return facts->state->services[outage->service].name;
}

static bool is_observed(const struct facts *facts, uint32_t service) {
    return facts->state->spec.services[service].mode == MODE_OBSERVE;
}

/* Like outage_judge, but returns false in mode observe. That mode has a row of its own, which pages
 * nobody. */
static bool find_pageable_outage(const struct facts *facts, uint32_t service, struct outage *ret) {
    return !is_observed(facts, service) && outage_judge(facts, service, ret);
}

/* Begins both the concern's text and its sentence by saying which region is down. */
static void begin_outage_texts(const struct facts *facts, const struct outage *outage,
                               struct concern *concern) {
    concern->region = outage->region;
    concern->since_wall_ms = outage->since_wall_ms;
    outage_say_down(facts, outage, concern->text);
    outage_say_evidence(facts, outage, concern->text);
    outage_say_down(facts, outage, concern->sentence);
    const struct service *s = &facts->state->services[outage->service];
    uint32_t users = course_users_region(s);
    /* Name the users' region only during a move, or while the service is half-moved. At other times
     * Noctua can't be sure: after a released step, a person may have changed the records. */
    if (users != outage->region && (execution_is_moving(&s->execution) || s->half_moved)) {
        concern_say(concern->sentence, ", and users are still in %s",
                    document_region_name(facts->state, users));
    }
}

/* If the replica set has lost its majority, says so and returns true. Only a person may declare
 * members dead, so the page asks whether they are, and gives the command that says yes. */
static bool say_lost_majority(const struct facts *facts, const struct outage *outage,
                              struct concern *concern) {
    char line[CONCERN_TEXT_SIZE];
    if (outage->is_alone || !document_majority_line(facts, outage->service, line, sizeof line)) {
        return false;
    }
    concern_say(concern->text, ", and ");
    concern_set_from_line(concern, line);
    concern_say(concern->sentence,
                ". %s does not move by itself: its replica set has no majority. The choices: %s",
                outage_service_name(facts, outage),
                ADVICE(explain, outage_service_name(facts, outage)));
    return true;
}

/* Says why the service doesn't move by itself, and which command would move it. Returns false, and
 * says nothing, if nothing holds the move. */
static bool say_why_service_stays(const struct facts *facts, const struct outage *outage,
                                  struct concern *concern) {
    const char *name = outage_service_name(facts, outage);
    char why[CONCERN_TEXT_SIZE] = "";
    if (!outage_say_why(facts, outage, why)) {
        return false;
    }
    /* While the confirm window runs, the replica set may still elect a primary by itself. */
    bool is_early = outage->stage == OUTAGE_CONFIRMING;
    if (!is_early && say_lost_majority(facts, outage, concern)) {
        return true;
    }
    bool moves = outage_find_way_out(facts, outage, concern->command);
    if (!moves) {
        concern_advise(concern, outage->is_alone ? ADVICE(nodes) : ADVICE(explain, name));
    }
    concern_say(concern->text, ", and nothing moves by itself: %s", why);
    concern_say(concern->sentence, ". %s does not move by itself: ", name);
    concern_end_sentence(concern, why,
                         moves              ? "To move it"
                         : outage->is_alone ? "The silent nodes"
                                            : "The choices");
    return true;
}

static void say_approval(const struct facts *facts, const struct outage *outage,
                         struct concern *concern) {
    const char *name = outage_service_name(facts, outage);
    const char *to =
        document_region_name(facts->state, preview_choose_destination(facts, outage->service));
    concern_advise(concern, ADVICE(approve, name, to));
    concern_say(concern->text, ", move%s%s", to[0] == '\0' ? "" : " to ", to);
    concern_say(concern->sentence, ". %s moves when you approve: %s", name, concern->command);
}

/* Returns the time that is left of the window, rounded up to whole seconds. */
static uint64_t seconds_left_ms(uint64_t window_ms, uint64_t held_ms) {
    return held_ms < window_ms ? (window_ms - held_ms + 999) / 1000 * 1000 : 0;
}

/* Appends when the move comes, as a range if necessary. Probes that hang may delay the decision
 * beyond `confirm`, while probes that are refused don't. A person who wants to veto the move needs
 * to know the earlier time. */
static void say_when_move_comes(uint64_t soonest_ms, uint64_t latest_ms,
                                char text[CONCERN_TEXT_SIZE]) {
    char soonest[DURATION_TEXT_SIZE];
    char latest[DURATION_TEXT_SIZE];
    (void)document_duration(soonest_ms, soonest);
    (void)document_duration(latest_ms, latest);
    if (latest_ms == 0) {
        concern_say(text, "once that is confirmed");
    } else if (soonest_ms == 0) {
        concern_say(text, "within %s", latest);
    } else if (soonest_ms < latest_ms) {
        concern_say(text, "in %s to %s", soonest, latest);
    } else {
        concern_say(text, "in %s", latest);
    }
}

/* For an outage in which nothing holds the move: says when the move or the request for approval
 * comes, and how to stop or approve the move. */
static void say_what_comes_next(const struct facts *facts, const struct outage *outage,
                                struct concern *concern) {
    const struct service *s = &facts->state->services[outage->service];
    const struct spec_service *spec = &facts->state->spec.services[outage->service];
    const char *to =
        document_region_name(facts->state, preview_choose_destination(facts, outage->service));
    bool asks = spec->mode == MODE_ADVISE && !(s->suspect.open && s->suspect.approved);
    uint64_t held_ms = s->suspect.open ? document_confirming_ms(facts, outage->service) : 0;
    uint64_t confirm_ms = steady_confirm_ms(facts->state, outage->service);
    bool is_confirmed =
        outage->stage == OUTAGE_ASKS || (held_ms != UINT64_MAX && held_ms >= confirm_ms);
    if (asks && is_confirmed) {
        say_approval(facts, outage, concern);
        return;
    }
    char next[CONCERN_TEXT_SIZE] = "";
    concern_say(next, "%s to %s ", asks ? "asks for approval to move" : "moves", to);
    say_when_move_comes(seconds_left_ms(confirm_ms, held_ms),
                        seconds_left_ms(pace_window_ms(facts->state, outage->service), held_ms),
                        next);
    concern_say(concern->text, "; the service %s", next);
    concern_advise(concern, ADVICE(explain, s->name));
    concern_say(concern->sentence, ". %s %s.", s->name, next);
    if (!asks) {
        concern_say(concern->sentence, " To stop it: %s", ADVICE(veto, s->name));
    }
}

void concern_describe_outage(const struct facts *facts, const struct outage *outage,
                             struct concern *concern) {
    begin_outage_texts(facts, outage, concern);
    if (!say_why_service_stays(facts, outage, concern)) {
        say_what_comes_next(facts, outage, concern);
    }
}

bool concern_blocked(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct outage outage;
    if (!find_pageable_outage(facts, service, &outage) || outage.stage != OUTAGE_BLOCKED ||
        outage_is_declined(facts, &outage)) {
        return false;
    }
    concern_describe_outage(facts, &outage, concern);
    return true;
}

/* Returns the time after which the confirm window should have ended, and the leader should have
 * committed either a move or a note on why there is none. */
static uint64_t overdue_ms(const struct facts *facts, uint32_t service) {
    uint64_t end_ms = facts->state->spec.services[service].policy.confirm_ms + DECISION_MS;
    return end_ms > OVERDUE_AFTER_MS ? end_ms : OVERDUE_AFTER_MS;
}

/* Whether the open window may last longer than the spec's `confirm`, as it does after false alarms
 * or with slow probes. People must then hear of the outage before the window ends. */
static bool window_outlasts_confirm(const struct facts *facts, const struct outage *outage) {
    const struct spec_policy *policy = &facts->state->spec.services[outage->service].policy;
    return outage->stage == OUTAGE_CONFIRMING && outage->down_nodes != 0 &&
           pace_window_ms(facts->state, outage->service) > policy->confirm_ms;
}

/* Pages about every outage for which the group's own decision raises no page. */
bool concern_down(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct outage outage;
    if (!find_pageable_outage(facts, service, &outage)) {
        return false;
    }
    concern->told_once = outage_is_declined(facts, &outage);
    concern->hidden = !concern->told_once && outage.stage != OUTAGE_UNDECIDED;
    if (concern->hidden && (outage.stage != OUTAGE_CONFIRMING || outage.down_nodes == 0)) {
        return false;
    }
    /* The concern also holds, hidden, during a confirm window. That keeps its stopwatch running
     * while windows open and close, or the quorum comes and goes. */
    bool is_usual = concern->hidden && !window_outlasts_confirm(facts, &outage);
    concern->page_after_ms = is_usual ? overdue_ms(facts, service) : DOWN_PAGE_AFTER_MS;
    concern_describe_outage(facts, &outage, concern);
    return true;
}

bool concern_approval(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct outage outage;
    if (!find_pageable_outage(facts, service, &outage) || outage.stage != OUTAGE_ASKS ||
        outage_is_declined(facts, &outage)) {
        return false;
    }
    concern_describe_outage(facts, &outage, concern);
    return true;
}

/* The alarm stays open for as long as the confirm window is open. */
bool concern_suspect(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct outage outage;
    if (!facts->state->services[service].suspect.open ||
        !find_pageable_outage(facts, service, &outage) || outage_is_declined(facts, &outage)) {
        return false;
    }
    concern->hidden = outage.stage != OUTAGE_CONFIRMING;
    /* In a region with errors, runs of failed probes open one window after the other. The alarm
     * `errors` already pages about that region, so these windows don't. */
    if (!outage.of_errors && errors_are_seen(facts->state, service, outage.region)) {
        concern->alarm = ALARM_NONE;
    }
    concern_describe_outage(facts, &outage, concern);
    return true;
}

bool concern_observed(const struct facts *facts, uint32_t service, struct concern *concern) {
    struct outage outage;
    if (!is_observed(facts, service) || !outage_judge(facts, service, &outage)) {
        return false;
    }
    concern_describe_outage(facts, &outage, concern);
    return true;
}
