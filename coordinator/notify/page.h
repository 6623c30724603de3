/* What the pager's files share. A *page* is the pager's record of one incident, and has a
 * *delivery* for each receiver.
 *
 *   pager.c           begins, inherits and ends incidents
 *   page_urgency.c    reopens an incident, so that it wakes a person again
 *   page_delivery.c   sends requests, and reads their answers
 *   page_machines.c   has the states and events of those two files, as tables
 *   page_chat.c       chooses the node that tells the chat
 *   page_body.c       writes the requests */
#ifndef NOTIFY_PAGE_H
#define NOTIFY_PAGE_H

#include <sys/queue.h>

#include "delivery.h"
#include "notify/pager.h"
#include "page_machines.h"

/* One incident at one receiver. */
struct delivery {
    struct page *page;
    enum incident_receiver receiver;
    enum telling telling; /* `known` of the page's incident always follows from it */
    enum reopening reopening;
    uint32_t failed_end_count; /* since a reopening was last wanted */
    uint32_t sent_edition;     /* of the last request */
    uint64_t next_ms;          /* no request is sent before this time */
    uint32_t delay_ms;         /* the wait after the last failure; 0 after an answer */
    struct pager_answer answer;
};

struct page {
    TAILQ_ENTRY(page) link;
    struct pager *pager;
    struct incident incident;
    uint32_t edition; /* counts the changes of the urgency, and of the two texts below */
    char detail[PAGER_DETAIL_SIZE];
    char *services;                  /* NULL: none */
    uint64_t again_ms;               /* when the beginning is sent again; 0: never */
    uint64_t call_since_ms, call_ms; /* the start and the last round of a call to act; 0: none */
    enum call call;
    uint64_t
        call_counted_ms; /* when a call last counted, by lasting or by beginning the incident */
    bool has_urgency;    /* the urgency was set, or inherited */
    bool is_fresh;       /* the incident has got its first text in this round */
    uint64_t begun_ms;   /* when the incident last began, or its urgency rose */
    uint64_t rose_ms; /* when the urgency rose, if this node has left the reopening to the leader */
    uint64_t gone_ms; /* since when the open incident has had no cause; 0: it has one */
    struct delivery deliveries[INCIDENT_RECEIVER_COUNT];
};

struct pager {
    struct http_client *http;
    struct clock clock;
    uv_timer_t timer;
    char cluster[NAME_SIZE], node[NAME_SIZE];
    struct pager_receivers receivers;
    TAILQ_HEAD(, page) pages; /* oldest first */
    uint32_t page_count;
    uint32_t sending_count[INCIDENT_RECEIVER_COUNT];
    uint64_t echo_until_ms[ALARM_COUNT]; /* until when followers may echo this node's end */
    struct pager_refusal refusals[INCIDENT_RECEIVER_COUNT];
    void (*save)(void *context); /* see pager_set_saver; may be NULL */
    void *save_context;
    bool follows; /* a leader */
    bool well, beating;
    uint64_t beat_ms; /* when the next heartbeat is due */
    struct delivery_end end;
};

static inline uint64_t pager_now_ms(const struct pager *pager) {
    return clock_boottime_ms(&pager->clock);
}

/* An inherited incident has no text until its cause is found again. */
static inline bool page_has_text(const struct page *page) {
    return page->edition != 0;
}

static inline const char *action_word(bool begins) {
    return begins ? "trigger" : "resolve";
}

/* --- pager.c --- */

/* Returns NULL if the pager doesn't have the incident. */
struct page *page_find(const struct pager *pager, const struct incident_key *key);
/* Repeats the beginning to all receivers but the chat, which would show the repetition. */
void page_repeat_beginning(struct page *page);

/* --- page_delivery.c --- */

const char *receiver_word(enum incident_receiver receiver);
/* Passes an event to the delivery's machine `telling`. */
void delivery_note(struct delivery *delivery, enum telling_event event);
bool delivery_is_under_way(const struct delivery *delivery);
/* Whether the receiver is owed nothing, and no request is under way. */
bool delivery_is_done(const struct delivery *delivery);
/* Makes the next pager_send repeat the incident's beginning, without a delay. */
void delivery_repeat(struct delivery *delivery);
/* Like delivery_repeat, but a receiver that may know of the incident first gets its end. */
void delivery_reopen(struct delivery *delivery);
void delivery_send_if_due(struct delivery *delivery, uint64_t now_ms);

/* --- page_body.c --- */

/* Returns the JSON that tells the receiver of the incident's beginning, or else of its end. */
json_t *page_body(const struct page *page, enum incident_receiver receiver, bool begins);

/* --- page_chat.c --- */

/* Returns whether this node is the one that tells the chat what the chat is owed. */
bool page_chat_is_ours(const struct page *page, uint64_t now_ms);

#endif
