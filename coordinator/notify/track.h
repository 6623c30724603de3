/* What the files behind notify/incidents.h share. A *track* follows one alarm of one service, or of
 * the group, for as long as the alarm has a cause.
 *
 *   incidents.c          keeps the tracks, and begins, repeats and ends their incidents
 *   incident_outages.c   pages an outage only once after a person has decided about it
 *   incident_regions.c   lets the services of a failed region share one incident */
#ifndef NOTIFY_TRACK_H
#define NOTIFY_TRACK_H

#include "base/advice.h"
#include "notify/incidents.h"

enum track_phase : uint8_t {
    TRACK_WAITS,   /* waits for page_after_ms, or for more services of its region */
    TRACK_ALONE,   /* has its own incident */
    TRACK_GROUPED, /* is a part of its region's incident */
};

/* What a page says will happen next, and what it tells the reader to type. */
struct gist {
    uint32_t outlook;
    char command[ADVICE_SIZE];
};

struct track {
    TAILQ_ENTRY(track) link;
    struct incident_key key;
    enum track_phase phase;
    /* The cause that gives the page its text. It is empty until the alarm is first due. */
    struct incident_cause cause;

    /* How long the alarm has had a cause: */
    bool is_noted, is_due; /* whether, in this round, a cause was noted and the alarm is due */
    bool was_missed;       /* no cause was noted in the last round */
    uint64_t since_ms;     /* since when a cause has held */
    uint64_t noted_ms;     /* when a cause last held */
    uint64_t due_ms;       /* when the alarm first became due; 0 if it has not */

    /* When the page is sent again, and whether it wakes: */
    bool has_news;        /* the page is to be sent again */
    uint64_t paged_news;  /* the highest `news` of a concern that was paged */
    struct gist paged;    /* of the last page */
    uint64_t same_ms;     /* when a cause last had that gist */
    uint32_t repeats;     /* of the page, up to REPEATS_MAX */
    uint64_t repeated_ms; /* when the page was last repeated */
    bool can_wait;        /* the cause is urgent, but notify/wakes.h has lowered its urgency */

    /* For incident_outages.c: */
    bool is_decided;   /* the last cause said that a person has vetoed or rejected (`told_once`) */
    bool is_only_page; /* this alarm is the only page of such an outage */

    /* For incident_regions.c: */
    char region[NAME_SIZE]; /* whose incident the alarm may share; "" if none */
    uint64_t grouped_ms;    /* when that incident began */
    uint64_t few_ms;        /* since when that incident has had few services; 0 if it has many */
};

/* --- incidents.c --- */

/* Returns NULL if the alarm has no cause. */
struct track *track_find(const struct incidents *incidents, enum alarm alarm, const char *service);
struct gist gist_of(const struct incident_cause *cause);

/* --- incident_outages.c --- */

/* Whether the alarm says that this region is in an outage. */
bool outages_include(enum alarm alarm, const char *region);
/* Records that the cause's service is in an outage now. */
void outages_note(struct incidents *incidents, const struct incident_cause *cause, uint64_t now_ms);
/* The next two need a cause that outages_note has seen. The first returns whether the cause must
 * stay silent. The second returns the time from which its `page_after_ms` counts. */
bool outages_silence(const struct incidents *incidents, const struct incident_cause *cause);
uint64_t outages_since_ms(const struct incidents *incidents, const struct incident_cause *cause,
                          uint64_t now_ms);
/* Records that this node or the leader has paged the track's alarm. */
void outages_note_page(struct incidents *incidents, const struct track *track);
/* Whether a cause has said in this round that a person has decided about the service's outage. */
bool outages_is_decided(const struct incidents *incidents, const char *service, uint64_t now_ms);
/* Whether, in that way, a person has answered a page about the track's outage. */
bool outages_is_answered(const struct incidents *incidents, const struct track *track,
                         uint64_t now_ms);
/* Forgets the outages that are over at this time. */
void outages_forget_ended(struct incidents *incidents, uint64_t now_ms);

/* --- incident_regions.c --- */

/* Gives a due track that waits its own incident, or adds it to its region's. The track keeps
 * waiting if more services of its region may fail shortly. */
void regions_assign_incident(struct incidents *incidents, struct track *track, uint64_t now_ms);
/* When most services of a region's incident have recovered, the few that stay behind get their own
 * incidents. */
void regions_split_off_if_few_remain(const struct incidents *incidents, struct track *track,
                                     uint64_t now_ms);
/* Sends the page of the track's region again, with its present text. */
void regions_page_again(struct incidents *incidents, const struct track *track, uint64_t now_ms);
/* Returns the key of the incident that has the track's alarm: its own, or its region's. */
struct incident_key track_incident(const struct track *track);

#endif
