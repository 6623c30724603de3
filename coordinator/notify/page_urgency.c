/* Reopens an incident when its urgency changes, or when it comes to call on a person to act (see
 * pager_set_urgency and pager_note_call in notify/pager.h). */
#include "page.h"

static void reopen(struct page *page) {
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        delivery_reopen(&page->deliveries[r]);
    }
    page->rose_ms = 0;
}

void pager_set_urgency(struct pager *pager, const struct incident_key *key, enum urgency urgency,
                       bool leads) {
    struct page *page = page_find(pager, key);
    uint64_t now_ms = pager_now_ms(pager);
    if (page == NULL) {
        return;
    }
    bool is_known = pager_known(pager, key) != INCIDENT_UNTOLD;
    bool rises = is_known && urgency < page->incident.urgency;
    bool falls = is_known && urgency > page->incident.urgency;
    page->incident.urgency = urgency;
    page->has_urgency = true;
    if (rises || falls) {
        page->is_fresh = true; /* a call to act needs no reopening of its own */
        page->edition++;
        page->rose_ms = rises ? now_ms : 0;
        page_repeat_beginning(page);
    }
    bool is_overdue =
        page->rose_ms != 0 && (leads || now_ms - page->rose_ms >= PAGING_LEADER_REOPENS_MS);
    if (is_overdue || (falls && leads)) {
        reopen(page);
    }
}

bool pager_is_urgent(const struct pager *pager, const struct incident_key *key) {
    const struct page *page = page_find(pager, key);
    return page != NULL && page->incident.holds && page->has_urgency &&
           page->incident.urgency == URGENCY_NOW;
}

/* Returns whether the event has changed the state. */
static bool note_call(struct page *page, enum call_event event) {
    enum call before = page->call;
    page->call = page_machine_next(&call_machine, before, event);
    return page->call != before;
}

bool pager_note_call(struct pager *pager, const struct incident_key *key, bool leads) {
    struct page *page = page_find(pager, key);
    uint64_t now_ms = pager_now_ms(pager);
    if (page == NULL || !page_has_text(page)) {
        return false;
    }
    bool has_begun = page->call_ms == 0 || now_ms - page->call_ms > PAGING_CALL_GAP_MS;
    page->call_since_ms = has_begun ? now_ms : page->call_since_ms;
    page->call_ms = now_ms;
    uint64_t lasts_ms = now_ms - page->call_since_ms;
    if (page->is_fresh) {
        (void)note_call(page, ON_CALL_WITH_BEGINNING);
    } else if (lasts_ms < PAGING_CALL_STEADY_MS) {
        return false;
    } else if (now_ms - page->call_counted_ms >= PAGING_CALL_NEW_MS) {
        (void)note_call(page, ON_CALL_NEW);
    }
    page->call_counted_ms = now_ms;
    if (!leads) {
        if (lasts_ms >= PAGING_LEADER_ACTS_MS) {
            (void)note_call(page, ON_CALL_LASTS_ON_FOLLOWER);
        }
        return false;
    }
    if (page->call == CALL_OWED) {
        reopen(page);
    }
    return note_call(page, ON_CALL_LASTS_ON_LEADER);
}
