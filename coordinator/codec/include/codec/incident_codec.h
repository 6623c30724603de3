/* The incidents that are open at the receivers of pages, as text. A node keeps this list on its
 * disk, and the leader sends its list to the other nodes (notify/incident_memory.c):
 *
 *     noctua-incidents 1
 *     blocked shop holds told told
 *     suspect region:us-east-1 ends maybe untold
 *     no_quorum - holds told untold
 *     end
 *
 * The columns: alarm, subject, whether the alarm holds, what PagerDuty and the webhook know. */
#ifndef CODEC_INCIDENT_CODEC_H
#define CODEC_INCIDENT_CODEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/alarm.h"
#include "base/buffer.h"
#include "base/error.h"
#include "core/limits.h"

#define INCIDENT_REGION_PREFIX "region:"
#define INCIDENT_SUBJECT_SIZE (sizeof INCIDENT_REGION_PREFIX - 1 + NAME_SIZE)
#define INCIDENT_MAX 2048 /* every alarm for every service and region, and some that still end */
#define INCIDENT_TEXT_MAX ((size_t)INCIDENT_MAX * 128)

struct incident_key {
    enum alarm alarm;
    char subject[INCIDENT_SUBJECT_SIZE]; /* a service; the prefix and a region; "": the group */
};

enum incident_receiver { INCIDENT_PAGERDUTY, INCIDENT_WEBHOOK, INCIDENT_RECEIVER_COUNT };

/* Whether a receiver knows of an incident's beginning. */
enum incident_known { INCIDENT_UNTOLD, INCIDENT_MAYBE_TOLD, INCIDENT_TOLD };

struct incident {
    struct incident_key key;
    bool holds; /* false: the end is on its way */
    enum incident_known known[INCIDENT_RECEIVER_COUNT];
};

struct incident_list {
    struct incident *items; /* free() */
    uint32_t count;
};

bool incident_key_equal(const struct incident_key *a, const struct incident_key *b);

/* A list is its beginning, a line for each incident, and its end. */
void codec_begin_incidents(struct buffer *out);
void codec_encode_incident(const struct incident *incident, struct buffer *out);
void codec_end_incidents(struct buffer *out);

/* Leaves out the alarms that only a later version knows, and ignores what follows the end.
 * ERROR_CORRUPT, ERROR_LIMIT, ERROR_NO_MEMORY. */
enum error_code codec_decode_incidents(const void *bytes, size_t size_bytes,
                                       struct incident_list *ret, struct error *error);

#endif
