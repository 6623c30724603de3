/* Remembers each service's outage as a whole, which may raise several alarms one after the other.
 * A person who has vetoed or rejected its failover knows of the outage, so it then pages only if no
 * alarm has yet (`told_once` in struct concern). See track.h. */
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "track.h"

struct outage_memory {
    LIST_ENTRY(outage_memory) link;
    char service[NAME_SIZE];
    uint64_t since_ms, noted_ms; /* when a cause was noted for the first and for the last time */
    /* When a cause last said that a person has vetoed or rejected, and last did so under a veto. */
    uint64_t decided_ms, vetoed_ms;
    bool was_paged; /* whether any alarm has paged for this outage */
};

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
bool outages_include(enum alarm alarm, const char *region) {
    return region[0] != '\0' && alarm != ALARM_MOVE_TURNED;
}

static struct outage_memory *find_outage_of(const struct incidents *incidents,
                                            const struct track *track) {
    return outages_include(track->key.alarm, track->region)
               ? find_outage(incidents, track->key.subject)
               : NULL;
}

/* Whether the cause has an open incident that no receiver has confirmed. */
static bool is_page_owed(const struct incidents *incidents, const struct incident_cause *cause) {
    struct incident_key key = {.alarm = cause->concern.alarm};
    (void)TEXT_COPY(key.subject, cause->service);
    return pager_is_open(incidents->pager, &key) &&
           pager_known(incidents->pager, &key) != INCIDENT_TOLD;
}

void outages_note(struct incidents *incidents, const struct incident_cause *cause,
                  uint64_t now_ms) {
    struct outage_memory *outage = find_outage(incidents, cause->service);
    if (outage == NULL) {
        outage = allocate_zeroed(sizeof *outage);
        (void)TEXT_COPY(outage->service, cause->service);
        outage->since_ms = now_ms;
        LIST_INSERT_HEAD(&incidents->outages, outage, link);
    }
    outage->noted_ms = now_ms;
    if (!cause->concern.told_once) {
        return;
    }
    outage->decided_ms = now_ms;
    outage->vetoed_ms = cause->concern.is_vetoed ? now_ms : outage->vetoed_ms;
    /* If a person has already decided about an outage that a new process sees for the first time,
     * the outage is older than the process. An earlier process has then paged it, unless that
     * process has left the page owed. */
    bool is_inherited = outage->since_ms == now_ms &&
                        now_ms - incidents->began_ms < PAGING_JUST_STARTED_MS &&
                        !is_page_owed(incidents, cause);
    /* The alarm `errors` pages before `suspect`, so it counts as the outage's page. */
    const struct track *errors = track_find(incidents, ALARM_ERRORS, cause->service);
    if (is_inherited || (errors != NULL && errors->phase != TRACK_WAITS)) {
        outage->was_paged = true;
    }
}

bool outages_silence(const struct incidents *incidents, const struct incident_cause *cause) {
    const struct track *own = track_find(incidents, cause->concern.alarm, cause->service);
    return cause->concern.told_once && find_outage(incidents, cause->service)->was_paged &&
           (own == NULL || !own->is_only_page);
}

uint64_t outages_since_ms(const struct incidents *incidents, const struct incident_cause *cause,
                          uint64_t now_ms) {
    const struct outage_memory *outage = find_outage(incidents, cause->service);
    const struct concern *concern = &cause->concern;
    /* The outage has outlasted a veto, and no move is coming. A rejection doesn't count here,
     * because it also ends when the region begins to recover. */
    bool resumes = concern->alarm == ALARM_DOWN && !concern->is_vetoed && !concern->hidden &&
                   now_ms < outage->vetoed_ms + PAGING_GONE_MS;
    return resumes ? outage->since_ms : now_ms;
}

void outages_note_page(struct incidents *incidents, const struct track *track) {
    struct outage_memory *outage = find_outage_of(incidents, track);
    if (outage != NULL) {
        outage->was_paged = true;
    }
}

bool outages_is_decided(const struct incidents *incidents, const char *service, uint64_t now_ms) {
    const struct outage_memory *outage = find_outage(incidents, service);
    return outage != NULL && outage->decided_ms == now_ms;
}

bool outages_is_answered(const struct incidents *incidents, const struct track *track,
                         uint64_t now_ms) {
    const struct outage_memory *outage = find_outage_of(incidents, track);
    return outage != NULL && outage->was_paged && outage->decided_ms == now_ms;
}

void outages_forget_ended(struct incidents *incidents, uint64_t now_ms) {
    struct outage_memory *next = LIST_FIRST(&incidents->outages);
    LIST_INIT(&incidents->outages);
    for (struct outage_memory *outage = next; outage != NULL; outage = next) {
        next = LIST_NEXT(outage, link);
        if (now_ms - outage->noted_ms >= PAGING_OUTAGE_GAP_MS) {
            free(outage);
        } else {
            LIST_INSERT_HEAD(&incidents->outages, outage, link);
        }
    }
}
