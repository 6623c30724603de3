/* Lets the services that one region takes down share an incident, if they are more than
 * INCIDENTS_ALONE_MAX, and writes the page of that incident. See track.h. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "track.h"

/* The limits for the parts of a region's page; the field `services` has all names. */
#define EXAMPLE_MAX_BYTES 300
#define NAMES_END_BYTES 500

/* The services that have one alarm because of one region. */
struct crowd {
    struct incident_key key;
    const char *region;
    uint32_t grouped_count, waiting_count;
    uint64_t grouped_ms;                /* when the incident began; valid if grouped_count > 0 */
    uint64_t first_due_ms, last_due_ms; /* of the services that wait */
};

static struct incident_key region_key_of(const struct track *track) {
    struct incident_key key = {.alarm = track->key.alarm};
    (void)snprintf(key.subject, sizeof key.subject, INCIDENT_REGION_PREFIX "%s", track->region);
    return key;
}

struct incident_key track_incident(const struct track *track) {
    return track->phase == TRACK_GROUPED ? region_key_of(track) : track->key;
}

static bool belongs_to_crowd(const struct track *track, const struct crowd *crowd) {
    return track->is_due && track->phase != TRACK_ALONE && track->key.alarm == crowd->key.alarm &&
           text_equal(track->region, crowd->region);
}

static struct crowd crowd_of(const struct incidents *incidents, const struct track *member) {
    struct crowd crowd = {
        .key = region_key_of(member), .region = member->region, .first_due_ms = UINT64_MAX};
    const struct track *track;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (belongs_to_crowd(track, &crowd) && track->phase == TRACK_GROUPED) {
            crowd.grouped_count++;
            crowd.grouped_ms = track->grouped_ms;
        } else if (belongs_to_crowd(track, &crowd)) {
            crowd.waiting_count++;
            crowd.first_due_ms =
                track->due_ms < crowd.first_due_ms ? track->due_ms : crowd.first_due_ms;
            crowd.last_due_ms =
                track->due_ms > crowd.last_due_ms ? track->due_ms : crowd.last_due_ms;
        }
    }
    return crowd;
}

/* Whether `a` is a better example in its region's page than `b`. The move that comes first sets the
 * reader's deadline. Next comes a service for which the reader must act. Otherwise a service whose
 * users are served must not speak for the others. */
static bool is_better_example(const struct track *a, const struct track *b) {
    const struct concern *of_a = &a->cause.concern, *of_b = &b->cause.concern;
    if (of_a->announces != of_b->announces) {
        return of_a->announces;
    }
    if (of_a->announces && of_a->moves_wall_ms / 1000 != of_b->moves_wall_ms / 1000) {
        return of_a->moves_wall_ms < of_b->moves_wall_ms;
    }
    if (cause_calls_to_act(&a->cause) != cause_calls_to_act(&b->cause)) {
        return cause_calls_to_act(&a->cause);
    }
    if (a->cause.url_works != b->cause.url_works) {
        return b->cause.url_works;
    }
    return a->has_news && !b->has_news;
}

static const struct track *find_example(const struct incidents *incidents,
                                        const struct crowd *crowd) {
    const struct track *track, *example = NULL;
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (belongs_to_crowd(track, crowd) &&
            (example == NULL || is_better_example(track, example))) {
            example = track;
        }
    }
    assert(example != NULL);
    return example;
}

/* Adds the waiting services to their region's incident, and pages with a text such as "7 services:
 * us-east-1 is down. a moves to us-west-2 in 30s. Affected in us-east-1: a, b, ...". */
static void begin_region_incident(struct incidents *incidents, const struct crowd *crowd,
                                  uint64_t now_ms) {
    const struct incident_cause *example = &find_example(incidents, crowd)->cause;
    struct buffer names = {0};
    char detail[PAGER_DETAIL_SIZE] = "";
    struct track *track;
    uint32_t count = crowd->grouped_count + crowd->waiting_count;
    uint32_t named_count = 0, served_count = 0, losing_count = 0;
    bool is_region_empty = false;
    bool is_cut = example->statement_length > EXAMPLE_MAX_BYTES;
    (void)TEXT_APPEND(detail, "%u services: %.*s%s. Affected in %s:", count,
                      is_cut ? EXAMPLE_MAX_BYTES : (int)example->statement_length, example->line,
                      is_cut ? ".." : "", crowd->region);
    TAILQ_FOREACH(track, &incidents->tracks, link) {
        if (!belongs_to_crowd(track, crowd)) {
            continue;
        }
        /* The region's page replaces a page that an earlier process owed for the service. */
        if (pager_known(incidents->pager, &track->key) == INCIDENT_UNTOLD) {
            pager_end(incidents->pager, &track->key);
        }
        track->phase = TRACK_GROUPED;
        served_count += track->cause.url_works;
        losing_count += track->cause.may_have_unseen_writes;
        is_region_empty = is_region_empty || track->cause.concern.is_region_empty;
        track->has_news = false;
        track->grouped_ms = crowd->grouped_count > 0 ? crowd->grouped_ms : now_ms;
        buffer_append_format(&names, "%s%s", names.size_bytes == 0 ? "" : " ", track->key.subject);
        if (strlen(detail) < NAMES_END_BYTES) {
            (void)TEXT_APPEND(detail, "%s %s", named_count++ == 0 ? "" : ",", track->key.subject);
        }
    }
    if (named_count < count) {
        (void)TEXT_APPEND(detail, " and %u more", count - named_count);
    }
    if (served_count > 0) {
        (void)TEXT_APPEND(detail, ". The public URL works for %u of them", served_count);
    }
    if (losing_count > 0) {
        (void)TEXT_APPEND(detail, ". %u of them may lose writes", losing_count);
    }
    if (example->concern.announces) {
        /* A veto of all services would also block the failovers out of other regions. */
        (void)TEXT_APPEND(detail, ". To stop the moves: %s", ADVICE(maintenance, crowd->region));
    } else if (crowd->key.alarm == ALARM_APPROVAL_WANTED) {
        (void)TEXT_APPEND(detail, "; %s", ADVICE(approve_from, crowd->region));
    } else if (is_region_empty) {
        (void)TEXT_APPEND(detail, ". So that this outage doesn't wake you again: %s",
                          ADVICE(long_maintenance, crowd->region, ""));
    } else {
        (void)TEXT_APPEND(detail, "; %s", ADVICE(status));
    }
    pager_begin_again(incidents->pager, &crowd->key, detail, names.failed ? NULL : names.data);
    buffer_finish(&names);
}

void regions_assign_incident(struct incidents *incidents, struct track *track, uint64_t now_ms) {
    /* If a receiver may know the service's own incident, the service keeps that incident. */
    if (track->region[0] == '\0' || pager_known(incidents->pager, &track->key) != INCIDENT_UNTOLD) {
        track->phase = TRACK_ALONE;
        return;
    }
    struct crowd crowd = crowd_of(incidents, track);
    bool is_inherited = crowd.grouped_count == 0 && pager_is_open(incidents->pager, &crowd.key);
    bool is_young =
        crowd.grouped_count > 0 && crowd.first_due_ms < crowd.grouped_ms + PAGING_JOIN_MS;
    bool is_together = is_young || crowd.waiting_count > INCIDENTS_ALONE_MAX;
    bool gathers = (track->cause.is_crowded || is_together) && !is_inherited &&
                   now_ms - crowd.last_due_ms < PAGING_GATHER_MS &&
                   now_ms - crowd.first_due_ms < PAGING_GATHER_MAX_MS;
    if (gathers) {
        return;
    }
    if (is_together || is_inherited) {
        begin_region_incident(incidents, &crowd, now_ms);
    } else {
        track->phase = TRACK_ALONE;
    }
}

void regions_split_off_if_few_remain(const struct incidents *incidents, struct track *track,
                                     uint64_t now_ms) {
    if (crowd_of(incidents, track).grouped_count > INCIDENTS_ALONE_MAX) {
        track->few_ms = 0;
    } else if (track->few_ms == 0) {
        track->few_ms = now_ms;
    } else if (now_ms - track->few_ms >= PAGING_SPLIT_OFF_MS) {
        track->phase = TRACK_ALONE;
        track->paged = gist_of(&track->cause);
    }
}

void regions_page_again(struct incidents *incidents, const struct track *track, uint64_t now_ms) {
    struct crowd crowd = crowd_of(incidents, track);
    begin_region_incident(incidents, &crowd, now_ms);
}
