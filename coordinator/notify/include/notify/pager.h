/* How a node pages people without the group: through PagerDuty's Events API v2, a plain webhook and
 * Slack. A dead man's switch covers a node that can't send anything any more.
 *
 * For each incident and each receiver, the pager keeps whether the incident is open and what the
 * receiver was told. It sends until both agree: at least once, in order, with backoff. A receiver
 * gets an end only if it may have got the beginning. An incident has the same deduplication key on
 * every node. Nothing here fails the node, and only the saver may block. On the main loop.
 * docs/internals/state-machines.md shows the states of a delivery.
 * Source: PagerDuty, "Events API v2 Overview" and "Send an Alert Event" (202; 400: never again with
 * the same body; 429 and 5xx: later). */
#ifndef NOTIFY_PAGER_H
#define NOTIFY_PAGER_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "codec/incident_codec.h"
#include "notify/times.h"

#define PAGER_TEXT_SIZE 512
#define PAGER_DETAIL_SIZE 768 /* with its words and the node, below PagerDuty's 1024 a summary */

/* Where pages and heartbeats go. An empty text means that there is no such receiver. */
struct pager_receivers {
    char pagerduty_key[PAGER_TEXT_SIZE], pagerduty_url[PAGER_TEXT_SIZE];
    char webhook_url[PAGER_TEXT_SIZE], slack_url[PAGER_TEXT_SIZE];
    char heartbeat_url[PAGER_TEXT_SIZE];
    uint32_t heartbeat_ms;
};

/* Returns the receiver's URL, or "" if the receiver isn't configured. */
const char *pager_address_of(const struct pager_receivers *receivers,
                             enum incident_receiver receiver);

struct pager;

struct pager *pager_create(uv_loop_t *loop, const struct clock *clock, const char *cluster,
                           const char *node);
/* Replaces the receivers with a copy of `receivers`. A removed receiver gets nothing more. A new
 * receiver gets the incidents that are open. */
void pager_configure(struct pager *pager, const struct pager_receivers *receivers);

/* Opens the incident. `detail` is a text for people. `services` lists the services of a region's
 * incident, separated by blanks, and is NULL for other incidents. If the incident was already
 * begun, the call does nothing unless that list has changed. A changed list pages again. */
void pager_begin(struct pager *pager, const struct incident_key *key, const char *detail,
                 const char *services);
/* The open incident has one more cause: receivers get the new text under the same key. */
void pager_begin_again(struct pager *pager, const struct incident_key *key, const char *detail,
                       const char *services);
/* Sets the urgency of an incident. Call this function in each round, after pager_begin; without it,
 * an incident is urgent. PagerDuty keeps the urgency with which an incident has begun. So if the
 * urgency changes, the node that `leads` reopens the incident (see below). After a rise, a
 * follower does so too, unless the leader's list soon shows that the leader has. */
void pager_set_urgency(struct pager *pager, const struct incident_key *key, enum urgency urgency,
                       bool leads);
/* Notes, in each round, that the incident calls on a person to act. A new text in an open incident
 * wakes nobody. So if such a call is new and has lasted a few seconds, the node that `leads`
 * *reopens* the incident: receivers get its end, and then its beginning. A call is new if the
 * incident has had no lasting one for two minutes.
 *
 * Returns true if the caller must now pass the present text to pager_begin_again. */
bool pager_note_call(struct pager *pager, const struct incident_key *key, bool leads);
/* Notes that the open incident has no cause now, and returns for how long that has been so. If a
 * cause returns, pager_begin sends its text under the same key. */
uint64_t pager_note_gone(struct pager *pager, const struct incident_key *key, uint64_t now_ms);
/* An earlier process or another node has begun the incident. The incident stays open, and nothing
 * is sent for it before pager_begin or pager_end. */
void pager_inherit(struct pager *pager, const struct incident *incident);
void pager_end(struct pager *pager, const struct incident_key *key);
/* Sends what is due now; otherwise the pager does so within half a second. */
void pager_send(struct pager *pager);
/* Each pager_send ends with a call of `save`, also when the pager's timer has called it. The loop
 * sends the new requests only afterwards. A node that dies after a receiver has got an incident's
 * beginning therefore knows after its restart that it owes the end. */
void pager_set_saver(struct pager *pager, void (*save)(void *context), void *context);

/* Whether the incident was begun or inherited, and hasn't ended. */
bool pager_is_open(const struct pager *pager, const struct incident_key *key);
/* Whether the incident is open, with URGENCY_NOW. */
bool pager_is_urgent(const struct pager *pager, const struct incident_key *key);
/* Returns the most that any receiver knows of the incident; INCIDENT_UNTOLD if it isn't open. */
enum incident_known pager_known(const struct pager *pager, const struct incident_key *key);
/* What a receiver last answered about an incident. */
struct pager_answer {
    const char *receiver;
    bool is_good;
    char words[REASON_SIZE]; /* "" if it hasn't answered since the incident was last begun */
};
/* Fills in an answer for each receiver that is configured, and returns their number. */
uint32_t pager_answers(const struct pager *pager, const struct incident_key *key,
                       struct pager_answer answers[INCIDENT_RECEIVER_COUNT]);
/* The last alarm that a receiver has refused, unless it has accepted one since. */
struct pager_refusal {
    uint64_t at_ms;
    char words[160]; /* the status, and the start of the receiver's answer */
};
/* Returns NULL if there is none. */
const struct pager_refusal *pager_last_refusal(const struct pager *pager,
                                               enum incident_receiver receiver);
/* Visits the open incidents, and those whose end is still being delivered. `visit` may call
 * pager_end. */
void pager_each(const struct pager *pager,
                void (*visit)(void *context, const struct incident *incident), void *context);
/* Whether every beginning and every end of an incident has been delivered to every receiver. */
bool pager_is_told(const struct pager *pager);

/* A node that follows a leader leaves the chat to that leader. */
void pager_set_follows(struct pager *pager, bool follows);
/* Takes over what the receivers know from the leader's list of incidents. */
void pager_hear_leader(struct pager *pager, const struct incident_list *list);

/* Heartbeats go to the dead man's switch only while `well` is true. */
void pager_set_well(struct pager *pager, bool well);
/* Cancels the requests that are under way, frees the pager, and then calls `on_closed`. */
void pager_close(struct pager *pager, void (*on_closed)(void *context), void *context);

#endif
