/* The structures that the pager's files share. */
#ifndef NOTIFY_PAGE_H
#define NOTIFY_PAGE_H

#include <sys/queue.h>

#include "delivery.h"
#include "notify/pager.h"

/* One incident at one receiver. */
struct delivery {
    struct page *page;
    enum incident_receiver receiver;
    bool sending, sends_beginning;
    /* How often the end of a wake (see pager_note_call) may still be tried. The new text must
     * arrive even if no end succeeds, so the request after a failed end is a beginning. */
    uint32_t wake_tries;
    bool has_end_failed;
    enum incident_known known_before; /* what the receiver knew before the current request */
    uint32_t sent_edition;
    uint64_t next_ms;
    uint32_t delay_ms;
    struct pager_answer answer;
};

/* What this node has done about an incident's call to act. */
enum call {
    CALL_OWED, /* nobody has been woken for it */
    CALL_LEFT, /* another node led. It may have died between the wake's end and its beginning */
    CALL_SENT,
};

struct page {
    TAILQ_ENTRY(page) link;
    struct pager *pager;
    struct incident incident;
    uint32_t edition; /* counts changes of the two texts below; 0: inherited, without texts */
    char detail[PAGER_DETAIL_SIZE];
    char *services;                  /* NULL: none */
    uint64_t again_ms;               /* when the beginning is sent again; 0: never */
    uint64_t call_since_ms, call_ms; /* the start and the last round of a call to act; 0: none */
    enum call call;
    uint64_t lasted_ms; /* when a call last counted, by lasting or by beginning the incident */
    bool has_urgency;   /* the urgency was set, or inherited */
    bool is_fresh;      /* the incident has got its first text in this round */
    uint64_t begun_ms;  /* when the incident last began, or its urgency rose */
    uint64_t rose_ms;   /* when the urgency rose, if this node has left the wake to the leader */
    uint64_t gone_ms;   /* since when the open incident has had no cause; 0: it has one */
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
    uint64_t
        echo_until_ms[ALARM_COUNT]; /* PAGING_LEADER_ACTS_MS after this node last ended the alarm */
    struct pager_refusal refusals[INCIDENT_RECEIVER_COUNT];
    void (*save)(void *context); /* see pager_set_saver; may be NULL */
    void *save_context;
    bool follows; /* a leader */
    bool well, beating;
    uint64_t beat_ms; /* when the next heartbeat is due */
    struct delivery_end end;
};

static inline const char *action_of(const struct delivery *delivery) {
    return delivery->sends_beginning ? "trigger" : "resolve";
}

/* --- page_body.c --- */

/* Returns the JSON that the delivery's receiver gets. */
json_t *page_body(const struct delivery *delivery);

/* --- page_chat.c --- */

/* Returns whether this node is the one that tells the chat what the chat is owed. */
bool page_chat_is_ours(const struct page *page, uint64_t now_ms);

#endif
