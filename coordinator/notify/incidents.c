/* Measures how long each cause of an alarm has lasted, and tells the pager when an incident begins,
 * has news, and ends (see notify/incidents.h and track.h). */
#include "notify/incidents.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "track.h"

#define REPEATS_MAX 6      /* so a changed outlook is paged within about five minutes */
#define CALL_REPEATS_MAX 2 /* ... and a changed call to act within 20 s */

#define ASKS_FOR_COMMAND                                                                           \
    (ALARM_BIT(ALARM_APPROVAL_WANTED) | ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_DOWN))

void incidents_init(struct incidents *incidents, struct pager *pager, uint64_t now_ms) {
    incidents->pager = pager;
    incidents->began_ms = now_ms;
    TAILQ_INIT(&incidents->tracks);
    LIST_INIT(&incidents->outages);
    LIST_INIT(&incidents->wakes.services);
}

void incidents_finish(struct incidents *incidents) {
    struct track *next;
    for (struct track *track = TAILQ_FIRST(&incidents->tracks); track != NULL; track = next) {
        next = TAILQ_NEXT(track, link);
        free(track);
    }
    TAILQ_INIT(&incidents->tracks);
    outages_forget_ended(incidents, UINT64_MAX);
    wakes_finish(&incidents->wakes);
}

/* --- the causes of a round --- */

struct track *track_find(const struct incidents *incidents, enum alarm alarm, const char *service) {
    struct track *track;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (track->key.alarm == alarm && text_equal(track->key.subject, service)) {
            break;
        }
    }
    return track;
}

static struct track *note_track(struct incidents *incidents, enum alarm alarm, const char *service,
                                uint64_t since_ms) {
    struct track *track = track_find(incidents, alarm, service);
    if (track == NULL) {
        track = allocate_zeroed(sizeof *track);
        track->key.alarm = alarm;
        (void)TEXT_COPY(track->key.subject, service);
        track->since_ms = since_ms;
        TAILQ_INSERT_TAIL(&incidents->tracks, track, link);
    }
    track->is_noted = true;
    return track;
}

struct gist gist_of(const struct incident_cause *cause) {
    struct gist gist = {.outlook = cause->concern.next_code};
    (void)snprintf(gist.command, sizeof gist.command, "%s", cause->line + cause->statement_length);
    return gist;
}

/* Returns for how long the cause's outlook must differ before the page is repeated. An outlook that
 * keeps changing is paged ever more seldom, unless a move is announced. */
static uint64_t steady_ms(const struct track *track, const struct incident_cause *cause) {
    uint32_t most = cause->concern.announces    ? 0
                    : cause_calls_to_act(cause) ? CALL_REPEATS_MAX
                                                : REPEATS_MAX;
    return (uint64_t)PAGING_CHANGE_STEADY_MS << (track->repeats < most ? track->repeats : most);
}

/* Sets `has_news` if the cause differs so much from what was paged that the page is repeated. */
static void note_change(struct track *track, const struct incident_cause *cause, uint64_t now_ms) {
    bool stays = track->phase == TRACK_ALONE ||
                 (track->phase == TRACK_GROUPED && text_equal(track->region, cause->region));
    /* After a gap, a countdown has a new deadline. */
    bool counts_anew = track->was_missed && cause->concern.announces;
    struct gist gist = gist_of(cause);
    /* A region's page doesn't show the commands of its services. */
    bool is_same =
        gist.outlook == track->paged.outlook &&
        (track->phase == TRACK_GROUPED || text_equal(gist.command, track->paged.command));
    track->repeats = now_ms - track->repeated_ms < PAGING_REMEMBERED_MS ? track->repeats : 0;
    if (!stays || cause->concern.hidden || is_same) {
        track->same_ms = now_ms;
    }
    if (!stays) {
        track->paged = gist;
    } else if (cause->concern.news > track->paged_news || counts_anew ||
               now_ms - track->same_ms >= steady_ms(track, cause)) {
        track->repeats += track->repeats < REPEATS_MAX;
        track->has_news = track->is_due = true;
        track->paged_news =
            cause->concern.news > track->paged_news ? cause->concern.news : track->paged_news;
        track->paged = gist;
        track->same_ms = track->repeated_ms = now_ms;
        track->cause = *cause;
    }
}

void incidents_note(struct incidents *incidents, const struct incident_cause *cause,
                    uint64_t now_ms) {
    uint64_t since_ms = now_ms;
    if (outages_include(cause->concern.alarm, cause->region)) {
        outages_note(incidents, cause, now_ms);
        if (outages_silence(incidents, cause)) {
            return;
        }
        since_ms = outages_since_ms(incidents, cause, now_ms);
    }
    struct track *track = note_track(incidents, cause->concern.alarm, cause->service, since_ms);
    track->is_decided = cause->concern.told_once;
    note_change(track, cause, now_ms);
    if (track->is_due) {
        return;
    }
    track->is_due = track->phase != TRACK_WAITS ||
                    now_ms - track->since_ms >= cause->concern.page_after_ms ||
                    pager_is_open(incidents->pager, &track->key);
    if (!track->is_due) {
        return;
    }
    if (track->phase == TRACK_GROUPED && !text_equal(track->region, cause->region)) {
        track->phase = TRACK_WAITS;
    }
    if (track->phase == TRACK_WAITS) {
        track->is_only_page = cause->concern.told_once;
        track->paged_news = cause->concern.news;
    }
    track->due_ms = track->due_ms == 0 ? now_ms : track->due_ms;
    (void)TEXT_COPY(track->region, cause->region);
    track->cause = *cause;
}

void incidents_skip(struct incidents *incidents, enum alarm alarm) {
    struct track *track;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        track->is_noted = track->is_noted || track->key.alarm == alarm;
    }
}

void incidents_skip_service(struct incidents *incidents, enum alarm alarm, const char *service) {
    struct track *track = track_find(incidents, alarm, service);
    if (track != NULL) {
        track->is_noted = true;
    }
}

/* --- the end of a round --- */

static void forget_ended_causes(struct incidents *incidents, uint64_t now_ms) {
    struct track *next = TAILQ_FIRST(&incidents->tracks);
    TAILQ_INIT(&incidents->tracks);
    for (struct track *track = next; track != NULL; track = next) {
        next = TAILQ_NEXT(track, link);
        /* If a cause ends while its track waits for more services of the region, the cause is still
         * paged, unless its page would ask for a command that is no longer needed, or a person has
         * answered an earlier page. */
        bool is_needless = (ALARM_BIT(track->key.alarm) & ASKS_FOR_COMMAND) != 0 ||
                           outages_is_answered(incidents, track, now_ms);
        track->is_due =
            track->is_due || (track->phase == TRACK_WAITS && track->due_ms != 0 && !is_needless);
        /* A short gap must not restart the delay of a service that is in its region's incident, or
         * is about to join it. */
        track->noted_ms = track->is_noted ? now_ms : track->noted_ms;
        bool is_in_gap = track->phase != TRACK_ALONE && track->due_ms != 0 &&
                         now_ms - track->noted_ms < PAGING_GONE_MS;
        if (track->is_noted || track->is_due || is_in_gap) {
            TAILQ_INSERT_TAIL(&incidents->tracks, track, link);
        } else {
            free(track);
        }
    }
}

/* Returns true if the page must now be sent with its present text. */
static bool note_call_to_act(const struct incidents *incidents, const struct track *track) {
    if (!cause_calls_to_act(&track->cause) || track->phase == TRACK_WAITS || track->can_wait) {
        return false;
    }
    struct incident_key key = track_incident(track);
    return pager_note_call(incidents->pager, &key, track->cause.leads);
}

static struct wake wake_of(const struct track *track, uint64_t now_ms) {
    return (struct wake){.key = track_incident(track),
                         .cause = &track->cause,
                         .lasted_ms = now_ms - track->since_ms,
                         .has_waited = track->can_wait};
}

/* Whether the cause is urgent, but has woken the person too often lately. */
static bool can_wait(const struct incidents *incidents, const struct track *track,
                     const struct wake *wake, uint64_t now_ms) {
    return track->cause.concern.urgency == URGENCY_NOW &&
           !pager_is_urgent(incidents->pager, &wake->key) &&
           !wakes_allow(&incidents->wakes, incidents->pager, wake, now_ms);
}

static void set_urgency(struct incidents *incidents, struct track *track, uint64_t now_ms) {
    const struct wake wake = wake_of(track, now_ms);
    track->can_wait = can_wait(incidents, track, &wake, now_ms);
    enum urgency urgency = track->can_wait ? URGENCY_SOON : track->cause.concern.urgency;
    if (urgency == URGENCY_NOW && !pager_is_urgent(incidents->pager, &wake.key)) {
        wakes_count(&incidents->wakes, &wake, now_ms);
    }
    if (wake.key.alarm == ALARM_MOVING) {
        wakes_note_move(&incidents->wakes, wake.key.subject);
    }
    pager_set_urgency(incidents->pager, &wake.key, urgency, track->cause.leads);
}

/* The first page of an incident sets its urgency. The leader may have counted fewer wakes than this
 * node, so a page that can wait must not get ahead of the leader's page. */
static bool awaits_leader(const struct incidents *incidents, const struct track *track,
                          uint64_t now_ms) {
    if (track->phase != TRACK_WAITS || track->cause.leads ||
        now_ms - track->due_ms >= PAGING_LEADER_FIRST_MS) {
        return false;
    }
    const struct wake wake = wake_of(track, now_ms);
    return can_wait(incidents, track, &wake, now_ms);
}

static void page_if_ready(struct incidents *incidents, struct track *track, uint64_t now_ms) {
    if (awaits_leader(incidents, track, now_ms)) {
        outages_note_page(incidents, track);
        return;
    }
    if (track->phase == TRACK_WAITS) {
        regions_assign_incident(incidents, track, now_ms);
    } else if (track->phase == TRACK_GROUPED) {
        regions_split_off_if_few_remain(incidents, track, now_ms);
    }
    if (track->phase == TRACK_ALONE && !track->has_news) {
        pager_begin(incidents->pager, &track->key, track->cause.line, NULL);
    }
    if (track->phase != TRACK_WAITS) {
        set_urgency(incidents, track, now_ms);
        outages_note_page(incidents, track);
    }
    if (note_call_to_act(incidents, track)) {
        track->has_news = true;
        track->paged = gist_of(&track->cause);
    }
    if (track->has_news && track->phase == TRACK_GROUPED) {
        regions_page_again(incidents, track, now_ms);
    } else if (track->has_news) {
        pager_begin_again(incidents->pager, &track->key, track->cause.line, NULL);
        track->has_news = false;
    }
}

static bool has_cause(const struct incidents *incidents, const struct incident_key *key) {
    if (!text_starts_with(key->subject, INCIDENT_REGION_PREFIX)) {
        return track_find(incidents, key->alarm, key->subject) != NULL;
    }
    const struct track *track;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (track->key.alarm == key->alarm && track->phase == TRACK_GROUPED &&
            text_equal(track->region, key->subject + strlen(INCIDENT_REGION_PREFIX))) {
            return true;
        }
    }
    return false;
}

struct ending {
    const struct incidents *incidents;
    bool (*is_over)(void *context, const struct incident_key *key);
    void *context;
    uint64_t now_ms;
};

static void end_if_over(void *context, const struct incident *incident) {
    const struct ending *ending = context;
    if (!incident->holds || has_cause(ending->incidents, &incident->key)) {
        return;
    }
    uint64_t gone_ms = pager_note_gone(ending->incidents->pager, &incident->key, ending->now_ms);
    /* After a person's answer, there is no doubt that the cause is gone. */
    bool is_gone = gone_ms >= PAGING_GONE_MS ||
                   outages_is_decided(ending->incidents, incident->key.subject, ending->now_ms);
    if (is_gone && ending->is_over(ending->context, &incident->key)) {
        pager_end(ending->incidents->pager, &incident->key);
    }
}

void incidents_settle(struct incidents *incidents, uint64_t now_ms,
                      bool (*is_over)(void *context, const struct incident_key *key),
                      void *context) {
    struct ending ending = {incidents, is_over, context, now_ms};
    struct track *track;
    forget_ended_causes(incidents, now_ms);
    outages_forget_ended(incidents, now_ms);
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (track->is_due) {
            page_if_ready(incidents, track, now_ms);
        }
    }
    pager_each(incidents->pager, end_if_over, &ending);
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        track->was_missed = !track->is_noted;
        track->is_noted = track->is_due = false;
    }
}

void incidents_each_owed(const struct incidents *incidents,
                         void (*visit)(void *context, const struct incident *incident),
                         void *context) {
    const struct track *track;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (track->is_decided && track->phase == TRACK_WAITS) {
            visit(context, &(struct incident){.key = track->key, .holds = true});
        }
    }
}

uint64_t incidents_alarms(const struct incidents *incidents, const char *service) {
    const struct track *track;
    uint64_t alarms = 0;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (track->phase != TRACK_WAITS && text_equal(track->key.subject, service)) {
            alarms |= ALARM_BIT(track->key.alarm);
        }
    }
    return alarms;
}
