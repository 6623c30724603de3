/* Chooses the node that tells the chat of an incident. A pager merges the nodes' alarms by their
 * key, but a chat would show each node's copy. So the leader tells the chat, and lists what the
 * chat knows (incident_memory.c). Another node speaks only if the leader evidently doesn't. */
#include "page.h"

static bool is_about_this_node(const struct page *page) {
    return alarm_judge(page->incident.key.alarm) == ALARM_BY_ONE;
}

bool page_chat_is_ours(const struct page *page, uint64_t now_ms) {
    if (!page->pager->follows || is_about_this_node(page) || page->incident.has_told_chat) {
        return true;
    }
    return page->incident.holds && page->incident.known[INCIDENT_CHAT] == INCIDENT_UNTOLD &&
           now_ms - page->begun_ms >= PAGING_LEADER_ACTS_MS;
}

static const struct incident *find_incident(const struct incident_list *list,
                                            const struct incident_key *key) {
    for (uint32_t i = 0; i < list->count; i++) {
        if (incident_key_equal(&list->items[i].key, key)) {
            return &list->items[i];
        }
    }
    return NULL;
}

/* Whether the leader has told each of this node's receivers that the incident is as urgent. */
static bool has_leader_woken(const struct page *page, const struct incident *leaders) {
    bool has = leaders->holds && leaders->urgency <= page->incident.urgency;
    for (enum incident_receiver r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        bool is_configured = pager_address_of(&page->pager->receivers, r)[0] != '\0';
        has = has && (!is_configured || leaders->known[r] == INCIDENT_TOLD);
    }
    return has;
}

void pager_hear_leader(struct pager *pager, const struct incident_list *list) {
    struct page *page;
    TAILQ_FOREACH(page, &pager->pages, link) {
        struct incident *own = &page->incident;
        struct delivery *chat = &page->deliveries[INCIDENT_CHAT];
        if (is_about_this_node(page) || delivery_is_under_way(chat)) {
            continue;
        }
        const struct incident *leaders = find_incident(list, &own->key);
        page->rose_ms = leaders != NULL && has_leader_woken(page, leaders) ? 0 : page->rose_ms;
        if (leaders != NULL && leaders->known[INCIDENT_CHAT] == INCIDENT_TOLD) {
            delivery_note(chat, ON_LEADER_TOLD);
            own->has_told_chat = false;
        } else if (!own->has_told_chat &&
                   (leaders == NULL || leaders->known[INCIDENT_CHAT] == INCIDENT_UNTOLD) &&
                   own->known[INCIDENT_CHAT] != INCIDENT_UNTOLD) {
            /* The leader has sent the end. If the cause lasts here, the leader may find it again.
             */
            delivery_note(chat, ON_LEADER_ENDED);
            page->begun_ms = pager_now_ms(pager);
        }
    }
}

void pager_set_follows(struct pager *pager, bool follows) {
    pager->follows = follows;
}
