/* Measures how long each cause of an alarm has lasted, groups the services of a failed region, and
 * tells the pager when an incident begins and ends (see notify/incidents.h). */
#include "notify/incidents.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/allocate.h"
#include "base/text.h"

#define REPEATS_MAX 6      /* so a changed outlook is paged within about five minutes */
#define CALL_REPEATS_MAX 2 /* ... and a changed call to act within 20 s */
/* The limits for the parts of a region's page; the field `services` has all names. */
#define EXAMPLE_MAX_BYTES 300
#define NAMES_END_BYTES 500

#define ASKS_FOR_COMMAND                                                                           \
    (ALARM_BIT(ALARM_APPROVAL_WANTED) | ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_DOWN))

enum watch_phase {
    WATCH_WAITS,   /* waits for page_after_ms, or for more services of its region */
    WATCH_ALONE,   /* has its own incident */
    WATCH_GROUPED, /* is a part of its region's incident */
};

/* A service's outage as a whole, which may raise several alarms one after the other. */
struct outage_memory {
    LIST_ENTRY(outage_memory) link;
    char service[NAME_SIZE];
    uint64_t since_ms, noted_ms; /* when a cause was noted for the first and for the last time */
    /* When a cause last said that a person has vetoed or rejected, and last did so under a veto. */
    uint64_t declined_ms, vetoed_ms;
    bool was_paged; /* whether any alarm has paged for this outage */
};

/* What a page says will happen next, and what it tells the reader to type. */
struct gist {
    uint32_t outlook;
    char command[ADVICE_SIZE];
};

/* One alarm of one service, for as long as it has a cause. */
struct watch {
    TAILQ_ENTRY(watch) link;
    struct incident_key key;
    enum watch_phase phase;
    char region[NAME_SIZE];
    bool is_noted, is_due; /* whether, in this round, a cause was noted and the alarm is due */
    bool is_crowded, announces, url_works, may_lose_writes, wakes, leads, is_region_empty;
    enum urgency urgency; /* of the cause */
    bool is_imminent;
    bool can_wait;   /* the cause is urgent, but notify/wakes.h has lowered the page's urgency */
    bool was_missed; /* no cause was noted in the last round */
    bool told_once;  /* as in the cause that was noted last */
    /* This alarm is the only page of an outage that a person has decided about. */
    bool is_only_page;
    bool has_news;              /* the page is to be sent again */
    uint64_t news;              /* the highest `news` of a cause that was paged */
    uint32_t repeats;           /* of the page, up to REPEATS_MAX */
    struct gist paged, of_line; /* of the last page, and of `line` */
    uint64_t outlook_ms;        /* when the cause last had the gist that was paged */
    uint64_t moves_wall_ms;
    uint64_t since_ms;    /* since when the cause has held */
    uint64_t noted_ms;    /* when the cause last held */
    uint64_t due_ms;      /* when the alarm first became due; 0 if it has not */
    uint64_t grouped_ms;  /* when its region's incident began */
    uint64_t repeated_ms; /* when the page was last repeated */
    uint64_t few_ms;      /* since when that incident has had few services; 0 if it has many */
    char line[PAGER_DETAIL_SIZE];
    size_t statement_length;
};

void incidents_init(struct incidents *incidents, struct pager *pager, uint64_t now_ms) {
    incidents->pager = pager;
    incidents->began_ms = now_ms;
    TAILQ_INIT(&incidents->watches);
    LIST_INIT(&incidents->outages);
    LIST_INIT(&incidents->wakes.services);
}

static void forget_outages_before(struct incidents *incidents, uint64_t noted_ms) {
    struct outage_memory *next = LIST_FIRST(&incidents->outages);
    LIST_INIT(&incidents->outages);
    for (struct outage_memory *outage = next; outage != NULL; outage = next) {
        next = LIST_NEXT(outage, link);
        if (outage->noted_ms < noted_ms) {
            free(outage);
        } else {
            LIST_INSERT_HEAD(&incidents->outages, outage, link);
        }
    }
}

void incidents_finish(struct incidents *incidents) {
    struct watch *next;
    for (struct watch *watch = TAILQ_FIRST(&incidents->watches); watch != NULL; watch = next) {
        next = TAILQ_NEXT(watch, link);
        free(watch);
    }
    TAILQ_INIT(&incidents->watches);
    forget_outages_before(incidents, UINT64_MAX);
    wakes_finish(&incidents->wakes);
}

static struct watch *find_watch(const struct incidents *incidents, enum alarm alarm,
                                const char *service) {
    struct watch *watch;
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (watch->key.alarm == alarm && text_equal(watch->key.subject, service)) {
            break;
        }
    }
    return watch;
}

static struct watch *note_watch(struct incidents *incidents, enum alarm alarm, const char *service,
                                uint64_t since_ms) {
    struct watch *watch = find_watch(incidents, alarm, service);
    if (watch == NULL) {
        watch = allocate_zeroed(sizeof *watch);
        watch->key.alarm = alarm;
        (void)TEXT_COPY(watch->key.subject, service);
        watch->since_ms = since_ms;
        TAILQ_INSERT_TAIL(&incidents->watches, watch, link);
    }
    watch->is_noted = true;
    return watch;
}

static struct outage_memory *find_outage(const struct incidents *incidents, const char *service) {
    struct outage_memory *outage;
    LIST_FOREACH(outage, &incidents->outages, link) {
        if (text_equal(outage->service, service)) {
            break;
        }
    }
    return outage;
}

/* `move_turned` names a region too, but lasts beyond the outage that it is about. */
static bool is_of_outage(enum alarm alarm, const char *region) {
    return region[0] != '\0' && alarm != ALARM_MOVE_TURNED;
}

/* Whether the cause has an open incident that no receiver has confirmed. */
static bool is_page_owed(const struct incidents *incidents, const struct incident_cause *cause) {
    struct incident_key key = {.alarm = cause->alarm};
    (void)TEXT_COPY(key.subject, cause->service);
    return pager_is_open(incidents->pager, &key) &&
           pager_known(incidents->pager, &key) != INCIDENT_TOLD;
}

/* Records that the cause's service is in an outage now. */
static struct outage_memory *note_outage(struct incidents *incidents,
                                         const struct incident_cause *cause, uint64_t now_ms) {
    struct outage_memory *outage = find_outage(incidents, cause->service);
    if (outage == NULL) {
        outage = allocate_zeroed(sizeof *outage);
        (void)TEXT_COPY(outage->service, cause->service);
        outage->since_ms = now_ms;
        LIST_INSERT_HEAD(&incidents->outages, outage, link);
    }
    outage->noted_ms = now_ms;
    outage->declined_ms = cause->told_once ? now_ms : outage->declined_ms;
    outage->vetoed_ms = cause->told_once && cause->is_vetoed ? now_ms : outage->vetoed_ms;
    /* If a person has already decided about an outage that a new process sees for the first time,
     * the outage is older than the process. An earlier process has then paged it, unless that
     * process has left the page owed. */
    bool is_inherited = outage->since_ms == now_ms &&
                        now_ms - incidents->began_ms < PAGING_JUST_STARTED_MS &&
                        !is_page_owed(incidents, cause);
    /* The alarm `errors` pages before `suspect`, so it counts as the outage's page. */
    const struct watch *errors = find_watch(incidents, ALARM_ERRORS, cause->service);
    if (cause->told_once && (is_inherited || (errors != NULL && errors->phase != WATCH_WAITS))) {
        outage->was_paged = true;
    }
    return outage;
}

/* An outage about which a person has decided pages only once. Returns whether the cause must stay
 * silent because another alarm has already paged for the outage. */
static bool is_silenced(const struct incidents *incidents, const struct outage_memory *outage,
                        const struct incident_cause *cause) {
    const struct watch *own = find_watch(incidents, cause->alarm, cause->service);
    return cause->told_once && outage->was_paged && (own == NULL || !own->is_only_page);
}

static struct gist gist_of(const struct incident_cause *cause) {
    struct gist gist = {.outlook = cause->outlook};
    (void)snprintf(gist.command, sizeof gist.command, "%s", cause->line + cause->statement_length);
    return gist;
}

static void keep_line(struct watch *watch, const struct incident_cause *cause) {
    watch->of_line = gist_of(cause);
    watch->urgency = cause->urgency;
    watch->is_imminent = cause->is_imminent;
    watch->announces = cause->announces;
    watch->url_works = cause->url_works;
    watch->may_lose_writes = cause->may_lose_writes;
    watch->is_region_empty = cause->is_region_empty;
    watch->wakes = cause->wakes;
    watch->leads = cause->leads;
    watch->moves_wall_ms = cause->moves_wall_ms;
    watch->statement_length = cause->statement_length;
    (void)snprintf(watch->line, sizeof watch->line, "%s", cause->line);
}

/* Returns for how long the cause's outlook must differ before the page is repeated. An outlook that
 * keeps changing is paged ever more seldom, unless a move is announced. */
static uint64_t steady_ms(const struct watch *watch, const struct incident_cause *cause) {
    uint32_t most = cause->announces ? 0 : cause->wakes ? CALL_REPEATS_MAX : REPEATS_MAX;
    return (uint64_t)PAGING_CHANGE_STEADY_MS << (watch->repeats < most ? watch->repeats : most);
}

/* Sets `has_news` if the cause differs so much from what was paged that the page is repeated. */
static void note_change(struct watch *watch, const struct incident_cause *cause, uint64_t now_ms) {
    bool stays = watch->phase == WATCH_ALONE ||
                 (watch->phase == WATCH_GROUPED && text_equal(watch->region, cause->region));
    /* After a gap, a countdown has a new deadline. */
    bool counts_anew = watch->was_missed && cause->announces;
    struct gist gist = gist_of(cause);
    /* A region's page doesn't show the commands of its services. */
    bool is_same =
        gist.outlook == watch->paged.outlook &&
        (watch->phase == WATCH_GROUPED || text_equal(gist.command, watch->paged.command));
    watch->repeats = now_ms - watch->repeated_ms < PAGING_REMEMBERED_MS ? watch->repeats : 0;
    if (!stays || cause->is_hidden || is_same) {
        watch->outlook_ms = now_ms;
    }
    if (!stays) {
        watch->paged = gist;
    } else if (cause->news > watch->news || counts_anew ||
               now_ms - watch->outlook_ms >= steady_ms(watch, cause)) {
        watch->repeats += watch->repeats < REPEATS_MAX;
        watch->has_news = watch->is_due = true;
        watch->news = cause->news > watch->news ? cause->news : watch->news;
        watch->paged = gist;
        watch->outlook_ms = watch->repeated_ms = now_ms;
        keep_line(watch, cause);
    }
}

void incidents_note(struct incidents *incidents, const struct incident_cause *cause,
                    uint64_t now_ms) {
    uint64_t since_ms = now_ms;
    if (is_of_outage(cause->alarm, cause->region)) {
        const struct outage_memory *outage = note_outage(incidents, cause, now_ms);
        if (is_silenced(incidents, outage, cause)) {
            return;
        }
        /* The outage has outlasted a veto, and no move is coming. A rejection doesn't count here,
         * because it also ends when the region begins to recover. */
        bool resumes = cause->alarm == ALARM_DOWN && !cause->is_vetoed && !cause->is_hidden &&
                       now_ms < outage->vetoed_ms + PAGING_GONE_MS;
        since_ms = resumes ? outage->since_ms : now_ms;
    }
    struct watch *watch = note_watch(incidents, cause->alarm, cause->service, since_ms);
    watch->told_once = cause->told_once;
    note_change(watch, cause, now_ms);
    if (watch->is_due) {
        return;
    }
    watch->is_due = watch->phase != WATCH_WAITS ||
                    now_ms - watch->since_ms >= cause->page_after_ms ||
                    pager_is_open(incidents->pager, &watch->key);
    if (!watch->is_due) {
        return;
    }
    if (watch->phase == WATCH_GROUPED && !text_equal(watch->region, cause->region)) {
        watch->phase = WATCH_WAITS;
    }
    if (watch->phase == WATCH_WAITS) {
        watch->is_only_page = cause->told_once;
        watch->news = cause->news;
    }
    watch->due_ms = watch->due_ms == 0 ? now_ms : watch->due_ms;
    watch->is_crowded = cause->is_crowded;
    (void)TEXT_COPY(watch->region, cause->region);
    keep_line(watch, cause);
}

void incidents_skip(struct incidents *incidents, enum alarm alarm) {
    struct watch *watch;
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        watch->is_noted = watch->is_noted || watch->key.alarm == alarm;
    }
}

void incidents_skip_service(struct incidents *incidents, enum alarm alarm, const char *service) {
    struct watch *watch = find_watch(incidents, alarm, service);
    if (watch != NULL) {
        watch->is_noted = true;
    }
}

/* --- the incidents of regions --- */

/* The services that have one alarm because of one region. */
struct crowd {
    struct incident_key key;
    const char *region;
    uint32_t grouped_count, waiting_count;
    uint64_t grouped_ms;                /* when the incident began; valid if grouped_count > 0 */
    uint64_t first_due_ms, last_due_ms; /* of the services that wait */
};

static bool belongs_to_crowd(const struct watch *watch, const struct crowd *crowd) {
    return watch->is_due && watch->phase != WATCH_ALONE && watch->key.alarm == crowd->key.alarm &&
           text_equal(watch->region, crowd->region);
}

static struct crowd crowd_of(const struct incidents *incidents, const struct watch *member) {
    struct crowd crowd = {
        .key.alarm = member->key.alarm, .region = member->region, .first_due_ms = UINT64_MAX};
    const struct watch *watch;
    (void)snprintf(crowd.key.subject, sizeof crowd.key.subject, INCIDENT_REGION_PREFIX "%s",
                   member->region);
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (belongs_to_crowd(watch, &crowd) && watch->phase == WATCH_GROUPED) {
            crowd.grouped_count++;
            crowd.grouped_ms = watch->grouped_ms;
        } else if (belongs_to_crowd(watch, &crowd)) {
            crowd.waiting_count++;
            crowd.first_due_ms =
                watch->due_ms < crowd.first_due_ms ? watch->due_ms : crowd.first_due_ms;
            crowd.last_due_ms =
                watch->due_ms > crowd.last_due_ms ? watch->due_ms : crowd.last_due_ms;
        }
    }
    return crowd;
}

/* Whether `a` is a better example in its region's page than `b`. The move that comes first sets the
 * reader's deadline. Next comes a service for which the reader must act. Otherwise a service whose
 * users are served must not speak for the others. */
static bool is_better_example(const struct watch *a, const struct watch *b) {
    if (a->announces != b->announces) {
        return a->announces;
    }
    if (a->announces && a->moves_wall_ms / 1000 != b->moves_wall_ms / 1000) {
        return a->moves_wall_ms < b->moves_wall_ms;
    }
    if (a->wakes != b->wakes) {
        return a->wakes;
    }
    return a->url_works != b->url_works ? b->url_works : a->has_news && !b->has_news;
}

static const struct watch *find_example(const struct incidents *incidents,
                                        const struct crowd *crowd) {
    const struct watch *watch, *example = NULL;
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (belongs_to_crowd(watch, crowd) &&
            (example == NULL || is_better_example(watch, example))) {
            example = watch;
        }
    }
    assert(example != NULL);
    return example;
}

/* Adds the waiting services to their region's incident, and pages with a text such as "7 services:
 * us-east-1 is down. a moves to us-west-2 in 30s. Affected in us-east-1: a, b, ...". */
static void begin_region_incident(struct incidents *incidents, const struct crowd *crowd,
                                  uint64_t now_ms) {
    const struct watch *example = find_example(incidents, crowd);
    struct buffer names = {0};
    char detail[PAGER_DETAIL_SIZE] = "";
    struct watch *watch;
    uint32_t count = crowd->grouped_count + crowd->waiting_count;
    uint32_t named_count = 0, served_count = 0, losing_count = 0;
    bool is_region_empty = false;
    bool is_cut = example->statement_length > EXAMPLE_MAX_BYTES;
    (void)TEXT_APPEND(detail, "%u services: %.*s%s. Affected in %s:", count,
                      is_cut ? EXAMPLE_MAX_BYTES : (int)example->statement_length, example->line,
                      is_cut ? ".." : "", crowd->region);
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (!belongs_to_crowd(watch, crowd)) {
            continue;
        }
        /* The region's page replaces a page that an earlier process owed for the service. */
        if (pager_known(incidents->pager, &watch->key) == INCIDENT_UNTOLD) {
            pager_end(incidents->pager, &watch->key);
        }
        watch->phase = WATCH_GROUPED;
        served_count += watch->url_works;
        losing_count += watch->may_lose_writes;
        is_region_empty = is_region_empty || watch->is_region_empty;
        watch->has_news = false;
        watch->grouped_ms = crowd->grouped_count > 0 ? crowd->grouped_ms : now_ms;
        buffer_append_format(&names, "%s%s", names.size_bytes == 0 ? "" : " ", watch->key.subject);
        if (strlen(detail) < NAMES_END_BYTES) {
            (void)TEXT_APPEND(detail, "%s %s", named_count++ == 0 ? "" : ",", watch->key.subject);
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
    if (example->announces) {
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

/* Assigns a due watch to its own incident or to its region's incident. The watch keeps waiting if
 * more services of its region may fail shortly. */
static void assign_incident(struct incidents *incidents, struct watch *watch, uint64_t now_ms) {
    /* If a receiver may know the service's own incident, the service keeps that incident. */
    if (watch->region[0] == '\0' || pager_known(incidents->pager, &watch->key) != INCIDENT_UNTOLD) {
        watch->phase = WATCH_ALONE;
        return;
    }
    struct crowd crowd = crowd_of(incidents, watch);
    bool is_inherited = crowd.grouped_count == 0 && pager_is_open(incidents->pager, &crowd.key);
    bool is_young =
        crowd.grouped_count > 0 && crowd.first_due_ms < crowd.grouped_ms + PAGING_JOIN_MS;
    bool is_together = is_young || crowd.waiting_count > INCIDENTS_ALONE_MAX;
    bool gathers = (watch->is_crowded || is_together) && !is_inherited &&
                   now_ms - crowd.last_due_ms < PAGING_GATHER_MS &&
                   now_ms - crowd.first_due_ms < PAGING_GATHER_MAX_MS;
    if (gathers) {
        return;
    }
    if (is_together || is_inherited) {
        begin_region_incident(incidents, &crowd, now_ms);
    } else {
        watch->phase = WATCH_ALONE;
    }
}

/* When most services of a region's incident have recovered, the few that stay behind get their own
 * incidents. */
static void split_off_if_few_remain(const struct incidents *incidents, struct watch *watch,
                                    uint64_t now_ms) {
    if (crowd_of(incidents, watch).grouped_count > INCIDENTS_ALONE_MAX) {
        watch->few_ms = 0;
    } else if (watch->few_ms == 0) {
        watch->few_ms = now_ms;
    } else if (now_ms - watch->few_ms >= PAGING_SPLIT_OFF_MS) {
        watch->phase = WATCH_ALONE;
        watch->paged = watch->of_line;
    }
}

/* --- the end of a round --- */

static void forget_ended_causes(struct incidents *incidents, uint64_t now_ms) {
    struct watch *next = TAILQ_FIRST(&incidents->watches);
    TAILQ_INIT(&incidents->watches);
    for (struct watch *watch = next; watch != NULL; watch = next) {
        next = TAILQ_NEXT(watch, link);
        /* If a cause ends while its watch waits for more services of the region, the cause is still
         * paged, unless its page would ask for a command that is no longer needed, or a person has
         * answered an earlier page. */
        const struct outage_memory *outage = find_outage(incidents, watch->key.subject);
        bool is_answered = outage != NULL && outage->was_paged && outage->declined_ms == now_ms;
        bool is_needless = (ALARM_BIT(watch->key.alarm) & ASKS_FOR_COMMAND) != 0 ||
                           (is_answered && is_of_outage(watch->key.alarm, watch->region));
        watch->is_due =
            watch->is_due || (watch->phase == WATCH_WAITS && watch->due_ms != 0 && !is_needless);
        /* A short gap must not restart the delay of a service that is in its region's incident, or
         * is about to join it. */
        watch->noted_ms = watch->is_noted ? now_ms : watch->noted_ms;
        bool is_in_gap = watch->phase != WATCH_ALONE && watch->due_ms != 0 &&
                         now_ms - watch->noted_ms < PAGING_GONE_MS;
        if (watch->is_noted || watch->is_due || is_in_gap) {
            TAILQ_INSERT_TAIL(&incidents->watches, watch, link);
        } else {
            free(watch);
        }
    }
    if (now_ms >= PAGING_OUTAGE_GAP_MS) {
        forget_outages_before(incidents, now_ms - PAGING_OUTAGE_GAP_MS + 1);
    }
}

static struct incident_key key_of(const struct incidents *incidents, const struct watch *watch) {
    return watch->phase == WATCH_GROUPED ? crowd_of(incidents, watch).key : watch->key;
}

/* Returns true if the page must now be sent with its present text. */
static bool note_call_to_act(const struct incidents *incidents, const struct watch *watch) {
    if (!watch->wakes || watch->phase == WATCH_WAITS || watch->can_wait) {
        return false;
    }
    struct incident_key key = key_of(incidents, watch);
    return pager_note_call(incidents->pager, &key, watch->leads);
}

static struct wake wake_of(const struct incidents *incidents, const struct watch *watch,
                           uint64_t now_ms) {
    return (struct wake){.key = key_of(incidents, watch),
                         .lasted_ms = now_ms - watch->since_ms,
                         .has_waited = watch->can_wait,
                         .announces = watch->announces,
                         .is_imminent = watch->is_imminent,
                         .needs_action = watch->wakes};
}

/* Whether the cause is urgent, but has woken the person too often lately. */
static bool can_wait(const struct incidents *incidents, const struct watch *watch,
                     const struct wake *wake, uint64_t now_ms) {
    return watch->urgency == URGENCY_NOW && !pager_is_urgent(incidents->pager, &wake->key) &&
           !wakes_allow(&incidents->wakes, incidents->pager, wake, now_ms);
}

static void set_urgency(struct incidents *incidents, struct watch *watch, uint64_t now_ms) {
    const struct wake wake = wake_of(incidents, watch, now_ms);
    watch->can_wait = can_wait(incidents, watch, &wake, now_ms);
    enum urgency urgency = watch->can_wait ? URGENCY_SOON : watch->urgency;
    if (urgency == URGENCY_NOW && !pager_is_urgent(incidents->pager, &wake.key)) {
        wakes_count(&incidents->wakes, &wake, now_ms);
    }
    if (wake.key.alarm == ALARM_MOVING) {
        wakes_note_move(&incidents->wakes, wake.key.subject);
    }
    pager_set_urgency(incidents->pager, &wake.key, urgency, watch->leads);
}

/* The first page of an incident sets its urgency. The leader may have counted fewer wakes than this
 * node, so a page that can wait must not get ahead of the leader's page. */
static bool awaits_leader(const struct incidents *incidents, const struct watch *watch,
                          uint64_t now_ms) {
    if (watch->phase != WATCH_WAITS || watch->leads ||
        now_ms - watch->due_ms >= PAGING_LEADER_FIRST_MS) {
        return false;
    }
    const struct wake wake = wake_of(incidents, watch, now_ms);
    return can_wait(incidents, watch, &wake, now_ms);
}

static void page_if_ready(struct incidents *incidents, struct watch *watch, uint64_t now_ms) {
    struct outage_memory *outage = is_of_outage(watch->key.alarm, watch->region)
                                       ? find_outage(incidents, watch->key.subject)
                                       : NULL;
    if (awaits_leader(incidents, watch, now_ms)) {
        if (outage != NULL) {
            outage->was_paged = true; /* by the leader */
        }
        return;
    }
    if (watch->phase == WATCH_WAITS) {
        assign_incident(incidents, watch, now_ms);
    } else if (watch->phase == WATCH_GROUPED) {
        split_off_if_few_remain(incidents, watch, now_ms);
    }
    if (watch->phase == WATCH_ALONE && !watch->has_news) {
        pager_begin(incidents->pager, &watch->key, watch->line, NULL);
    }
    if (watch->phase != WATCH_WAITS) {
        set_urgency(incidents, watch, now_ms);
    }
    if (note_call_to_act(incidents, watch)) {
        watch->has_news = true;
        watch->paged = watch->of_line;
    }
    if (watch->has_news && watch->phase == WATCH_GROUPED) {
        struct crowd crowd = crowd_of(incidents, watch);
        begin_region_incident(incidents, &crowd, now_ms);
    } else if (watch->has_news) {
        pager_begin_again(incidents->pager, &watch->key, watch->line, NULL);
        watch->has_news = false;
    }
    if (outage != NULL && watch->phase != WATCH_WAITS) {
        outage->was_paged = true;
    }
}

static bool has_cause(const struct incidents *incidents, const struct incident_key *key) {
    if (!text_starts_with(key->subject, INCIDENT_REGION_PREFIX)) {
        return find_watch(incidents, key->alarm, key->subject) != NULL;
    }
    const struct watch *watch;
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (watch->key.alarm == key->alarm && watch->phase == WATCH_GROUPED &&
            text_equal(watch->region, key->subject + strlen(INCIDENT_REGION_PREFIX))) {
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
    /* After a person's answer, there is no doubt that the cause is gone. */
    const struct outage_memory *outage = find_outage(ending->incidents, incident->key.subject);
    bool is_gone = pager_note_gone(ending->incidents->pager, &incident->key, ending->now_ms) >=
                       PAGING_GONE_MS ||
                   (outage != NULL && outage->declined_ms == ending->now_ms);
    if (is_gone && ending->is_over(ending->context, &incident->key)) {
        pager_end(ending->incidents->pager, &incident->key);
    }
}

void incidents_settle(struct incidents *incidents, uint64_t now_ms,
                      bool (*is_over)(void *context, const struct incident_key *key),
                      void *context) {
    struct ending ending = {incidents, is_over, context, now_ms};
    struct watch *watch;
    forget_ended_causes(incidents, now_ms);
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (watch->is_due) {
            page_if_ready(incidents, watch, now_ms);
        }
    }
    pager_each(incidents->pager, end_if_over, &ending);
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        watch->was_missed = !watch->is_noted;
        watch->is_noted = watch->is_due = false;
    }
}

void incidents_each_owed(const struct incidents *incidents,
                         void (*visit)(void *context, const struct incident *incident),
                         void *context) {
    const struct watch *watch;
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (watch->told_once && watch->phase == WATCH_WAITS) {
            visit(context, &(struct incident){.key = watch->key, .holds = true});
        }
    }
}

uint64_t incidents_alarms(const struct incidents *incidents, const char *service) {
    const struct watch *watch;
    uint64_t alarms = 0;
    TAILQ_FOREACH(watch, &incidents->watches, link) {
        if (watch->phase != WATCH_WAITS && text_equal(watch->key.subject, service)) {
            alarms |= ALARM_BIT(watch->key.alarm);
        }
    }
    return alarms;
}
