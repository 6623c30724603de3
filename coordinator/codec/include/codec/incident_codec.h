/* The incidents that are open at the receivers of pages, as text. A node keeps this list on its
 * disk, and the leader sends its list to the other nodes (notify/incident_memory.c):
 *
 *     noctua-incidents 1
 *     blocked shop holds told told
 *     suspect region:us-east-1 ends maybe untold
 *     moving shop holds told untold
 *     +know - holds told told
 *     end
 *
 * The columns: alarm, subject, whether the alarm holds, what PagerDuty and the webhook know.
 *
 * A line that begins with "+" adds to the line before it: the urgency, what the chat knows, and
 * whether this node has told the chat. Without
 * the line, the incident is urgent, and the chat doesn't know of it. */
#ifndef CODEC_INCIDENT_CODEC_H
#define CODEC_INCIDENT_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/alarm.h"
#include "base/buffer.h"
#include "base/error.h"
#include "core/limits.h"

#define INCIDENT_REGION_PREFIX "region:"
#define INCIDENT_SUBJECT_SIZE (sizeof INCIDENT_REGION_PREFIX - 1 + NAME_SIZE)
/* Room for every alarm of every service and region, and for some that are being resolved. */
#define INCIDENT_MAX 2048
#define INCIDENT_TEXT_MAX ((size_t)INCIDENT_MAX * 128)

struct incident_key {
    enum alarm alarm;
    /* A service's name, or INCIDENT_REGION_PREFIX and a region's name, or "" for the whole
     * group. */
    char subject[INCIDENT_SUBJECT_SIZE];
};

enum incident_receiver {
    INCIDENT_PAGERDUTY,
    INCIDENT_WEBHOOK,
    INCIDENT_CHAT,
    INCIDENT_RECEIVER_COUNT
};

/* Whether a receiver knows of an incident's beginning. */
enum incident_known { INCIDENT_UNTOLD, INCIDENT_MAYBE_TOLD, INCIDENT_TOLD };

struct incident {
    struct incident_key key;
    bool holds; /* false if the alarm is over, and its end is still being delivered */
    enum incident_known known[INCIDENT_RECEIVER_COUNT];
    enum urgency urgency;
    bool has_told_chat; /* this node has, and so it must tell the chat of the end too */
};

struct incident_list {
    struct incident *items; /* the caller frees this with free() */
    uint32_t count;
};

bool incident_key_equal(const struct incident_key *a, const struct incident_key *b);

/* To write a list, call the first function, then the second for each incident, then the third. */
void codec_begin_incidents(struct buffer *out);
void codec_encode_incident(const struct incident *incident, struct buffer *out);
void codec_end_incidents(struct buffer *out);

/* Parses a list. Skips alarms that only a later version knows, and ignores any text after the
 * line "end". Fails with ERROR_CORRUPT, ERROR_LIMIT or ERROR_NO_MEMORY. */
enum error_code codec_decode_incidents(const void *bytes, size_t size_bytes,
                                       struct incident_list *ret, struct error *error);

#endif
