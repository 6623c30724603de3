/* The pager's state machines. page_machines.c has their tables, from which `make diagrams` writes a
 * part of docs/internals/state-machines.md. */
#ifndef NOTIFY_PAGE_MACHINES_H
#define NOTIFY_PAGE_MACHINES_H

#include <stdint.h>

/* --- What one receiver knows of one incident, and which request is under way to it --- */

enum telling : uint8_t {
    TELLING_UNTOLD,
    TELLING_MAYBE_TOLD,
    TELLING_TOLD,
    /* In these four, a request is under way. */
    TELLING_BEGINS_FIRST,
    TELLING_BEGINS_AGAIN,
    TELLING_ENDS,
    TELLING_ENDS_UNTOLD,
    TELLING_COUNT
};

enum telling_event : uint8_t {
    ON_BEGINNING_SENT,
    ON_END_SENT,
    /* A refusal counts as an answer too, because a retry would get the same. */
    ON_ANSWERED,
    ON_ANSWERED_OUTDATED, /* the incident's text or urgency has changed since the request */
    ON_FAILED,
    ON_ANSWER_LOST, /* the request was sent, and may have arrived */
    ON_REPETITION,
    ON_INHERITED_MAYBE_TOLD,
    ON_INHERITED_TOLD,
    ON_LEADER_TOLD,
    ON_LEADER_ENDED,
    TELLING_EVENT_COUNT
};

/* --- How far one receiver has got with a *reopening*: an incident's end, and then its beginning.
 * Only that wakes a person for an open incident, or gives the incident another urgency. --- */

enum reopening : uint8_t {
    REOPENING_NONE,
    REOPENING_OWES_END,
    REOPENING_OWES_TEXT,
    REOPENING_GIVEN_UP,
    REOPENING_COUNT
};

enum reopening_event : uint8_t {
    ON_REOPENING_WANTED,
    ON_REOPENING_NEEDLESS, /* it is wanted, but this receiver doesn't know of the incident */
    ON_BEGINNING_ANSWERED,
    ON_END_ANSWERED,
    ON_END_FAILED,
    ON_LAST_END_FAILED,
    REOPENING_EVENT_COUNT
};

/* --- What this node has done about an incident's call on a person to act --- */

enum call : uint8_t { CALL_OWED, CALL_LEFT, CALL_SENT, CALL_COUNT };

enum call_event : uint8_t {
    ON_CALL_WITH_BEGINNING,
    ON_CALL_NEW,
    ON_CALL_LASTS_ON_LEADER,
    ON_CALL_LASTS_ON_FOLLOWER,
    CALL_EVENT_COUNT
};

struct page_transition {
    uint8_t from, on, to;
    const char *why;
};

struct page_machine {
    const char *title, *introduction;
    const char *const *state_words, *const *event_words;
    uint32_t state_count;
    const struct page_transition *rows;
    uint32_t row_count;
};

extern const struct page_machine telling_machine, reopening_machine, call_machine;

/* Returns the state after the event. An event without a row changes nothing. */
uint8_t page_machine_next(const struct page_machine *machine, uint8_t state, uint8_t event);

#endif
