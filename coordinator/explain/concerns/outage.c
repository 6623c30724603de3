/* The concerns about a service whose active region is down. The outlook says which stage
 * the outage is in: undecided, being confirmed, waiting for approval, or blocked. This file chooses
 * the alarm and writes the texts for each stage.
 *
 * One outage can have several of these concerns at once, because an alarm stays open only while its
 * concern exists. People are shown only one of them, and the others are marked `hidden`. rows.h
 * describes how these functions are called. */
#include <string.h>

#include "base/advice.h"
#include "rows.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/pace.h"
#include "core/standing.h"
#include "explain/concern.h"
#include "explain/concerns.h"
#include "explain/group.h"
#include "explain/set_choices.h"
#include "explain/words.h"
#include "explain/promises.h"
#include "explain/outlook_words.h"

/* How long an outage must last before the alarm `down` is sent. Even if all goes well, the group
 * needs some time to decide on a failover: the nodes notice the outage one after the other, and the
 * leader may have died with the region. */
#define DOWN_PAGE_AFTER_MS 30000
/* If an outage has lasted this long and Noctua still hasn't decided on a failover, it sends the
 * alarm `down`. The time is just under a minute, because invariant 30 (docs/internals/protocol.md)
 * demands that a person is paged within a minute. */
#define OVERDUE_AFTER_MS 55000
/* How long the leader may take to decide on a move after the spec's `confirm` time has passed. */
#define DECISION_MS 5000
/* How long the first page of an outage waits to learn whether `public_url` works. */
#define URL_KNOWN_MS 4000
/* The page about a countdown waits for at most its confirm window divided by this number. */
#define COUNTDOWN_PAGE_DIVISOR 4

/* Most outages of a crash loop end earlier than this before their move. */
#define IMMINENT_MS 10000

/* concern->next_code is a value of enum later. A countdown adds its destination and its kind to
 * this number. */
static constexpr uint32_t FIRST_COUNTDOWN_CODE = LATER_HELD + 1;

static const char *outage_service_name(const struct facts *facts, const struct outage *outage) {
    return facts->state->services[outage->service].name;
}

static bool is_observed(const struct facts *facts, uint32_t service) {
    return facts->state->spec.services[service].mode == MODE_OBSERVE;
}

/* Whether the service's active region has an outage about which people should be paged. In mode
 * `observe`, concern_observed reports the outage and pages nobody. */
static bool has_pageable_outage(const struct facts *facts, const struct outlook *outlook) {
    return outlook->has_outage && !is_observed(facts, outlook->service);
}

/* Writes which region is down at the start of both concern->text and concern->sentence. */
static void begin_outage_texts(const struct facts *facts, const struct outage *outage,
                               struct concern *concern) {
    concern->region = outage->region;
    concern->since_wall_ms = outage->since_wall_ms;
    outage_say_down(facts, outage, concern->text);
    outage_say_evidence(facts, outage, concern->text);
    outage_say_down(facts, outage, concern->sentence);
    const struct service *s = &facts->state->services[outage->service];
    uint32_t judged = s->ruling.epoch != 0 ? s->ruling.users : s->active;
    bool has_doubt = s->ruling.url_outlives_database || s->ruling.may_have_unseen_writes;
    if (outage_url_works(&s->outage) && !outage->is_alone && !outage->of_errors) {
        concern_say(concern->text, ", but the public URL works");
        concern_say(concern->sentence, " by its checks, but the public URL works");
    } else if (has_doubt && !outage->is_alone && outage->region == judged) {
        const char *doubt = s->ruling.url_outlives_database
                                ? ", and its database doesn't answer, but the public URL works. If "
                                  "the database still takes writes, a failover loses them"
                                : ", and its database may have taken writes that a failover loses";
        concern_say(concern->text, "%s", doubt);
        concern_say(concern->sentence, "%s", doubt);
    }
    /* An open page is sent again if errors turn into a death, if `public_url` stops working, or if
     * a failover may lose writes that no node has seen. */
    bool warns_of_writes = s->ruling.may_have_unseen_writes && !outage_url_works(&s->outage);
    concern->news = s->outage.worse_index + (s->outage.notes.url == OUTAGE_URL_UNKNOWN) +
                    (warns_of_writes ? 2 : 0);
    uint32_t users = move_users_region(s);
    /* If the users are in a different region than the one that is down, say so. But say it only
     * during a move, or while the service is half-moved. At other times Noctua can't be sure where
     * the users are, because a person may have released a stuck step and then changed the DNS
     * records by hand. */
    if (users != outage->region && (execution_is_moving(&s->execution) || s->half_moved)) {
        concern_say(concern->sentence, ", and users are still in %s",
                    region_name(facts->state, users));
    }
}

/* If the replica set has lost its majority, adds that to the concern's texts and returns true. Only
 * a person may declare the silent members dead. So the text asks whether they are dead, and the
 * concern's command is the failover that declares them dead. */
static bool say_lost_majority(const struct facts *facts, const struct outage *outage,
                              struct concern *concern, char details[CONCERN_TEXT_SIZE]) {
    char line[CONCERN_TEXT_SIZE];
    const char *name = outage_service_name(facts, outage);
    if (outage->is_alone ||
        !document_majority_line(facts, outage->service, line, sizeof line, concern->command)) {
        return false;
    }
    concern_say(concern->text, ", and %s", line);
    bool asks = line[strlen(line) - 1] == '?'; /* the command declares members dead */
    concern_say(details, ". %s%s", line, asks ? " Use this command only if you know so" : "");
    concern_say(concern->sentence, ". %s does not move by itself: its replica set has no majority",
                name);
    concern_offer(concern, "The choices", ADVICE(explain, name));
    return true;
}

/* Adds to the concern why the service doesn't move by itself, and which command would move it.
 * `details` gets what only the page says. */
static void say_why_service_stays(const struct facts *facts, struct concern *concern,
                                  char details[CONCERN_TEXT_SIZE]) {
    const struct outlook *outlook = concern->outlook;
    const struct outage *outage = &outlook->outage;
    const char *name = outage_service_name(facts, outage);
    char why[CONCERN_TEXT_SIZE] = "";
    struct decision_words decision;
    bool has_decision = !outage->is_alone && outlook_describe_decision(facts, outlook, &decision);
    if (has_decision) { /* it comes first, because the end of a long sentence is cut */
        concern_say(why, "%s; ", decision.why);
    }
    outlook_say_obstacles(facts, outlook, why);
    /* The replica set may have lost its majority. Don't report that while the confirm window is
     * still running, because the set may yet elect a primary by itself. */
    bool is_early = outage->stage == OUTAGE_CONFIRMING;
    if (!is_early && say_lost_majority(facts, outage, concern, details)) {
        concern->needs_action = outage->stage == OUTAGE_BLOCKED;
        return;
    }
    bool moves =
        advised_move_write(facts->state, outlook->service, outlook->way_out, concern->command);
    if (!moves) {
        concern_advise(concern, outage->is_alone ? ADVICE(nodes) : ADVICE(explain, name));
    }
    if (!has_decision && outlook->doubt.kind != MOVE_DOUBT_NONE) {
        concern_say(why, "; ");
        outlook_say_doubt(facts->state, outlook, why);
    }
    bool have_failed = held_move_have_standbys_failed(facts->state, outage->service);
    if (have_failed && facts->state->spec.services[outage->service].database_count > 0) {
        concern_say(why, "; a failed cut-over counts for up to an hour");
    } else if (have_failed) {
        concern_say(why, "; a failed cut-over counts for an hour, or until %s is certainly dead",
                    region_name(facts->state, outage->region));
    }
    const char *purpose = moves              ? "To move it"
                          : outage->is_alone ? "The silent nodes"
                                             : "The choices";
    if (has_decision) {
        concern_advise(concern, decision.command);
        purpose = decision.opening;
    }
    concern_say(concern->text, ", and nothing moves by itself: %s", why);
    static const char *const until[] = {[LATER_NEVER] = "",
                                        [LATER_ANY_MOMENT] =
                                            " now, but can at any moment if this changes",
                                        [LATER_AFTER_HOLD] = " yet",
                                        [LATER_AFTER_VOTES] = " until more regions vote",
                                        [LATER_HELD] = ""};
    if (outlook->later == LATER_AFTER_HOLD) {
        concern_say(details, ". After %s, it ", CLOCK_OR_DATE_OF(facts, outlook->held.end_ms));
        held_move_say(facts->state, &outlook->held, details);
    }
    concern->next_code = outlook->later;
    concern->needs_action = outage->stage == OUTAGE_BLOCKED && !facts_is_cut_off(facts) &&
                            (outlook->later == LATER_NEVER || outlook->later == LATER_AFTER_VOTES);
    concern_say(concern->sentence, ". %s does not move by itself%s: ", name, until[outlook->later]);
    concern_end_sentence(concern, why, purpose);
}

/* Describes what happens next in an outage whose failover nothing blocks. Says when Noctua will ask
 * for approval, or when the service will move and serve its users. Gives the command that stops or
 * approves the move. */
static void say_what_comes_next(const struct facts *facts, struct concern *concern) {
    const struct outage *outage = &concern->outlook->outage;
    const struct next *next = &concern->outlook->next;
    const char *name = outage_service_name(facts, outage);
    struct promise promise = next->served;
    char words[CONCERN_TEXT_SIZE] = "";
    next_say(facts->state, next, words);
    concern_say(concern->text, "; the service %s", words);
    concern_advise(concern, ADVICE(explain, name));
    if (next->action == NEXT_ASKS) {
        concern_say(concern->sentence, ". %s %s.", name, words);
    } else if (next->action == NEXT_MOVES) {
        concern_say(concern->sentence, ". %s %s", name, words);
        bool url_works = outage_url_works(&facts->state->services[outage->service].outage);
        if (next->serves && (outage->of_errors || !url_works)) {
            concern_say(concern->sentence, ", and serves all users in ");
            promise_say(&promise, concern->sentence);
        }
        concern_offer(concern, "To stop it", ADVICE(veto, name));
        concern->announces = true;
    } else {
        concern_advise(concern, ADVICE(approve, name, region_name(facts->state, next->to)));
        concern_say(concern->sentence, ". %s moves when you approve", name);
        next_say_faults(next, concern->sentence);
        if (next->serves) {
            concern_say(concern->sentence, ", and then serves all users in ");
            promise.ms[PART_APPROVAL] = 0;
            promise_say(&promise, concern->sentence);
        }
        concern_offer(concern, "", concern->command);
    }
}

void concern_describe_outage(const struct facts *facts, struct concern *concern) {
    const struct outage *outage = &concern->outlook->outage;
    const struct next *next = &concern->outlook->next;
    char details[CONCERN_TEXT_SIZE] = "", evidence[CONCERN_TEXT_SIZE] = "";
    begin_outage_texts(facts, outage, concern);
    if (outlook_counts_down(concern->outlook)) {
        say_what_comes_next(facts, concern);
        /* The obstacle has just gone, as at the end of a veto. The leader is about to move the
         * service or to ask for approval, and each of those has its own alarm. */
        if (outage->stage == OUTAGE_BLOCKED && concern->page_after_ms == 0) {
            concern->page_after_ms = 2 * DECISION_MS;
        }
        concern->next_code = FIRST_COUNTDOWN_CODE + 2 * next->to + concern->announces;
        concern->moves_wall_ms = facts->wall_ms + next->soonest_ms;
        concern->is_imminent = concern->announces && next->soonest_ms <= IMMINENT_MS &&
                               next->soonest_ms <= next->window_ms / 3;
        /* A page may be read minutes after it was sent. */
        if (next->action == NEXT_MOVES && next->soonest_ms > 0) {
            concern_say(details, ". It can be stopped until %s", CLOCK_OF(concern->moves_wall_ms));
        }
    } else {
        say_why_service_stays(facts, concern, details);
    }
    concern_begin_page(concern);
    outage_say_evidence(facts, outage, evidence);
    concern_say(concern->page, "%s%s%s", evidence[0] == '\0' ? "" : ". Probes fail", evidence,
                details);
}

/* Returns true if the service has an outage whose stage is `stage`, and fills in the concern.
 * Returns false if a person has already rejected or vetoed the failover for that outage. */
static bool outage_is_in_stage(const struct facts *facts, enum outage_stage stage,
                               struct concern *concern) {
    const struct outage *outage = &concern->outlook->outage;
    if (!has_pageable_outage(facts, concern->outlook) || outage->stage != stage ||
        outage_is_declined(facts, outage)) {
        return false;
    }
    concern_describe_outage(facts, concern);
    return true;
}

/* Whether the confirm window has begun anew for a region that was dead already, and will end in no
 * move. The alarm `blocked` must not end meanwhile. */
static bool is_blocked_again(const struct facts *facts, const struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct service *s = &facts->state->services[service];
    uint64_t confirm_ms = facts->state->spec.services[service].policy.confirm_ms;
    return s->suspect.open && s->outage.began_wall_ms + confirm_ms < s->suspect.since_wall_ms &&
           standing_of(facts->state, service, s->suspect.region) == STANDING_DEAD &&
           outlook->next.action == NEXT_STAYS && outlook->has_outage;
}

bool concern_blocked(const struct facts *facts, uint32_t service, struct concern *concern) {
    (void)service;
    return outage_is_in_stage(facts, OUTAGE_BLOCKED, concern) ||
           (is_blocked_again(facts, concern->outlook) &&
            outage_is_in_stage(facts, OUTAGE_CONFIRMING, concern));
}

/* Returns how long an outage may last without a decision before people are paged. Within that time
 * the confirm window should have ended. The leader should then have either started a failover, or
 * recorded in the log why it starts none. */
static uint64_t overdue_ms(const struct facts *facts, uint32_t service) {
    uint64_t end_ms = facts->state->spec.services[service].policy.confirm_ms + DECISION_MS;
    return end_ms > OVERDUE_AFTER_MS ? end_ms : OVERDUE_AFTER_MS;
}

/* Returns true if a confirm window is open and may last longer than the spec's `confirm`. Noctua
 * makes the window longer after false alarms, or if the probes are slow. If the result is true, the
 * caller pages people about the outage without waiting for the window's end. */
static bool window_outlasts_confirm(const struct facts *facts, const struct outage *outage) {
    const struct spec_policy *policy = &facts->state->spec.services[outage->service].policy;
    return outage->stage == OUTAGE_CONFIRMING && outage->down_nodes != 0 &&
           pace_window_ms(facts->state, outage->service) > policy->confirm_ms;
}

/* Raises the alarm `down`, which covers the outages that no other alarm reports. Other alarms
 * report a move, a request for approval, and a blocked move. That leaves, for example, an outage
 * that too few regions confirm, or one whose failover is overdue or was rejected by a person. */
bool concern_down(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct outage *outage = &concern->outlook->outage;
    if (!has_pageable_outage(facts, concern->outlook)) {
        return false;
    }
    concern->told_once = outage_is_declined(facts, outage);
    concern->is_vetoed = outage_has_veto_after(facts, service, 0);
    concern->hidden = !concern->told_once && outage->stage != OUTAGE_UNDECIDED;
    if (concern->hidden && (outage->stage != OUTAGE_CONFIRMING || outage->down_nodes == 0)) {
        return false;
    }
    /* While a confirm window is open, people aren't shown this concern, but the function must still
     * return true. The alarm `down` is only sent once the concern has existed for `page_after_ms`
     * without a break. If the function returned false during each confirm window, that timer would
     * start again every time a window opens or the quorum returns. The alarm might then never be
     * sent. */
    bool is_usual = concern->hidden && !window_outlasts_confirm(facts, outage);
    concern->page_after_ms = is_usual ? overdue_ms(facts, service) : DOWN_PAGE_AFTER_MS;
    concern_describe_outage(facts, concern);
    concern->is_imminent = concern->is_imminent && !concern->hidden; /* `suspect` says that */
    return true;
}

bool concern_approval(const struct facts *facts, uint32_t service, struct concern *concern) {
    (void)service;
    return outage_is_in_stage(facts, OUTAGE_ASKS, concern);
}

/* Returns how long the alarm `suspect` waits after a confirm window has opened. */
static uint32_t find_suspect_delay_ms(const struct facts *facts, const struct outlook *outlook) {
    const struct outage *outage = &outlook->outage;
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[outage->service];
    uint32_t most_ms = (uint32_t)(outlook->next.window_ms / COUNTDOWN_PAGE_DIVISOR);
    if (outage->of_errors || standing_of(state, outage->service, outage->region) == STANDING_DEAD) {
        return 0;
    }
    /* In a region with errors, several probes often fail in a row by chance. Each time, a window
     * opens for a few seconds. The alarm `errors` already pages about that region. If this keeps
     * happening, the windows get longer, and so does the delay. */
    if (errors_are_seen(state, outage->service, outage->region)) {
        return most_ms;
    }
    bool awaits_url = spec_has_public_url(spec) &&
                      state->services[outage->service].outage.notes.url == OUTAGE_URL_UNTRIED;
    return !awaits_url ? 0 : most_ms < URL_KNOWN_MS ? most_ms : URL_KNOWN_MS;
}

/* Whether the active region is suspected. The concern lasts, and its alarm stays open, for as long
 * as the confirm window is open. */
bool concern_suspect(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct outage *outage = &concern->outlook->outage;
    if (!facts->state->services[service].suspect.open ||
        !has_pageable_outage(facts, concern->outlook) || outage_is_declined(facts, outage)) {
        return false;
    }
    concern->hidden =
        outage->stage != OUTAGE_CONFIRMING || is_blocked_again(facts, concern->outlook);
    /* A window that has long been over, as at the end of a veto, has no countdown to announce. */
    bool is_over =
        outage->stage != OUTAGE_CONFIRMING &&
        !is_recent(facts, outage->since_wall_ms,
                   facts->state->spec.services[service].policy.confirm_ms + 2 * DECISION_MS);
    concern->page_after_ms = is_over ? UINT32_MAX : find_suspect_delay_ms(facts, concern->outlook);
    concern_describe_outage(facts, concern);
    return true;
}

bool concern_observed(const struct facts *facts, uint32_t service, struct concern *concern) {
    if (!is_observed(facts, service) || !concern->outlook->has_outage) {
        return false;
    }
    concern_describe_outage(facts, concern);
    return true;
}

/* Announces the move that follows when the last veto, pause, maintenance or cooldown ends. The
 * concern has its own alarm, because the outage's alarms are resolved or long acknowledged by then.
 * Without a destination, only the end of a person's hold is news. */
bool concern_move_soon(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const char *name = state->services[service].name;
    const struct held_move *move = &concern->outlook->held;
    if (!concern->outlook->has_held || move->end_ms == 0 ||
        (move->last == NULL && move->to == NONE_INDEX) ||
        move->end_ms > facts->wall_ms + state->spec.services[service].policy.confirm_ms ||
        (move->end_ms < facts->wall_ms && facts_lacks_quorum(facts))) {
        return false;
    }
    /* Only a pause stops an open move, so that move can't share its region's page. */
    concern->region = move->is_open ? NONE_INDEX : move->from;
    concern->announces = true;
    concern->moves_wall_ms = move->end_ms;
    concern_say(concern->text, "the %s end%s at %s. Then the service ",
                move->last == NULL ? "wait between moves" : override_kind_text(move->last->kind),
                move->end_ms < facts->wall_ms ? "ed" : "s", CLOCK_OR_DATE_OF(facts, move->end_ms));
    held_move_say(state, move, concern->text);
    if (outage_url_works(&state->services[service].outage)) {
        concern_say(concern->text, ", although the public URL works");
    } else if (state->services[service].ruling.may_have_unseen_writes) {
        concern_say(concern->text,
                    ", although %s's database may have taken writes that a failover loses",
                    region_name(state, move->from));
    }
    concern_advise(concern, move->is_open ? ADVICE(pause, name) : ADVICE(veto, name));
    concern_say(concern->sentence, "%s: ", name);
    concern_end_sentence(concern, concern->text, "To stop it");
    concern_begin_page(concern);
    return true;
}
