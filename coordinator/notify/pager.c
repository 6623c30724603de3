/* Keeps the pager's incidents, and sends its heartbeats (see notify/pager.h). page.h names the
 * files that deliver an incident. */
#include "notify/pager.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "page.h"

const char *pager_address_of(const struct pager_receivers *receivers,
                             enum incident_receiver receiver) {
    if (receiver == INCIDENT_PAGERDUTY) {
        return receivers->pagerduty_key[0] == '\0' ? "" : receivers->pagerduty_url;
    }
    return receiver == INCIDENT_CHAT ? receivers->slack_url : receivers->webhook_url;
}

/* --- delivery --- */

void page_repeat_beginning(struct page *page) {
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (r != INCIDENT_CHAT || page->incident.key.alarm == ALARM_TEST) {
            delivery_repeat(&page->deliveries[r]);
        }
    }
}

static bool is_told(const struct page *page) {
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (!delivery_is_done(&page->deliveries[r])) {
            return false;
        }
    }
    return true;
}

static void remove_page(struct pager *pager, struct page *page) {
    TAILQ_REMOVE(&pager->pages, page, link);
    pager->page_count--;
    free(page->services);
    free(page);
}

void pager_send(struct pager *pager) {
    uint64_t now_ms = pager_now_ms(pager);
    struct page *next;
    for (struct page *page = TAILQ_FIRST(&pager->pages); page != NULL; page = next) {
        next = TAILQ_NEXT(page, link);
        bool is_again = page->again_ms != 0 && now_ms >= page->again_ms && page->gone_ms == 0;
        page->again_ms = is_again ? 0 : page->again_ms;
        page->is_fresh = false;
        if (is_again) {
            page_repeat_beginning(page);
        }
        for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
            delivery_send_if_due(&page->deliveries[r], now_ms);
        }
        if (!page->incident.holds && is_told(page)) {
            remove_page(pager, page);
        }
    }
    if (pager->save != NULL) {
        pager->save(pager->save_context);
    }
}

void pager_set_saver(struct pager *pager, void (*save)(void *context), void *context) {
    pager->save = save;
    pager->save_context = context;
}

/* --- incidents --- */

struct page *page_find(const struct pager *pager, const struct incident_key *key) {
    struct page *page = TAILQ_FIRST(&pager->pages);
    while (page != NULL && !incident_key_equal(&page->incident.key, key)) {
        page = TAILQ_NEXT(page, link);
    }
    return page;
}

/* Returns NULL if the pager already has INCIDENT_MAX incidents. The caller's next round tries
 * again. */
static struct page *find_or_add_page(struct pager *pager, const struct incident_key *key) {
    struct page *page = page_find(pager, key);
    if (page != NULL || pager->page_count == INCIDENT_MAX) {
        return page;
    }
    page = allocate_zeroed(sizeof *page);
    page->pager = pager;
    page->incident.key = *key;
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        page->deliveries[r].page = page;
        page->deliveries[r].receiver = (enum incident_receiver)r;
    }
    TAILQ_INSERT_TAIL(&pager->pages, page, link);
    pager->page_count++;
    return page;
}

/* Unless `has_news`, an incident that is open with the same services only keeps the text. */
static void begin(struct pager *pager, const struct incident_key *key, const char *detail,
                  const char *services, bool has_news) {
    struct page *page = find_or_add_page(pager, key);
    if (page == NULL) {
        return;
    }
    bool was_begun = page_has_text(page);
    bool is_same =
        services == NULL || (page->services != NULL && text_equal(services, page->services));
    /* A retry or a repetition must carry the present text, even if this call sends nothing. */
    (void)snprintf(page->detail, sizeof page->detail, "%s", detail);
    (void)text_make_line(text_clean(page->detail));
    if (was_begun && page->incident.holds && is_same && page->gone_ms == 0 && !has_news) {
        return;
    }
    page->is_fresh = page->is_fresh || !was_begun;
    page->gone_ms = 0;
    if (was_begun) {
        page_repeat_beginning(page);
    } else {
        page->begun_ms = pager_now_ms(pager);
    }
    free(page->services);
    page->services = services == NULL ? NULL : allocate_text(services);
    page->edition++;
    page->incident.holds = true;
    /* Followers end an incident when they hear that the leader has none. If the leader begins it
     * again soon, a follower's end may arrive last, so the beginning is sent once more. */
    if (pager_now_ms(pager) < pager->echo_until_ms[key->alarm]) {
        page->again_ms = pager_now_ms(pager) + PAGING_RUNS_ON_MS;
    }
    LOG_EVENT(ALARM, LOG_TEXT("alarm", alarm_word(key->alarm)), LOG_TEXT("service", key->subject),
              LOG_TEXT("detail", page->detail));
}

void pager_begin(struct pager *pager, const struct incident_key *key, const char *detail,
                 const char *services) {
    begin(pager, key, detail, services, false);
}

void pager_begin_again(struct pager *pager, const struct incident_key *key, const char *detail,
                       const char *services) {
    begin(pager, key, detail, services, true);
}

void pager_inherit(struct pager *pager, const struct incident *incident) {
    struct page *page = find_or_add_page(pager, &incident->key);
    if (page == NULL) {
        return;
    }
    if (!page_has_text(page)) {
        page->incident.holds = true;
        page->incident.urgency = incident->urgency;
        page->has_urgency = true;
    } else if (incident->holds && incident->urgency > page->incident.urgency) {
        page->rose_ms = pager_now_ms(pager); /* the last leader has ended before its reopening */
    }
    page->incident.has_told_chat |= incident->has_told_chat;
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (incident->known[r] != INCIDENT_UNTOLD) {
            bool is_sure = incident->known[r] == INCIDENT_TOLD;
            delivery_note(&page->deliveries[r],
                          is_sure ? ON_INHERITED_TOLD : ON_INHERITED_MAYBE_TOLD);
        }
        /* The beginning is sent again, because another node may have ended the incident. */
        if (incident->known[r] == INCIDENT_TOLD && r != INCIDENT_CHAT) {
            page->again_ms = pager_now_ms(pager) + PAGING_RUNS_ON_MS;
        }
    }
}

uint64_t pager_note_gone(struct pager *pager, const struct incident_key *key, uint64_t now_ms) {
    struct page *page = page_find(pager, key);
    assert(page != NULL);
    page->gone_ms = page->gone_ms == 0 ? now_ms : page->gone_ms;
    return now_ms - page->gone_ms;
}

void pager_end(struct pager *pager, const struct incident_key *key) {
    struct page *page = page_find(pager, key);
    if (page != NULL && page->incident.holds) {
        page->incident.holds = false;
        if (alarm_judge(key->alarm) == ALARM_BY_LEADER) {
            pager->echo_until_ms[key->alarm] = pager_now_ms(pager) + PAGING_LEADER_ACTS_MS;
        }
        LOG_EVENT(ALARM_OVER, LOG_TEXT("alarm", alarm_word(key->alarm)),
                  LOG_TEXT("service", key->subject));
    }
}

bool pager_is_open(const struct pager *pager, const struct incident_key *key) {
    const struct page *page = page_find(pager, key);
    return page != NULL && page->incident.holds;
}

enum incident_known pager_known(const struct pager *pager, const struct incident_key *key) {
    const struct page *page = page_find(pager, key);
    enum incident_known most = INCIDENT_UNTOLD;
    for (size_t r = 0; page != NULL && page->incident.holds && r < INCIDENT_RECEIVER_COUNT; r++) {
        most = page->incident.known[r] > most ? page->incident.known[r] : most;
    }
    return most;
}

uint32_t pager_answers(const struct pager *pager, const struct incident_key *key,
                       struct pager_answer answers[INCIDENT_RECEIVER_COUNT]) {
    const struct page *page = page_find(pager, key);
    uint32_t count = 0;
    for (enum incident_receiver r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (pager_address_of(&pager->receivers, r)[0] != '\0') {
            answers[count] = page == NULL ? (struct pager_answer){0} : page->deliveries[r].answer;
            answers[count++].receiver = receiver_word(r);
        }
    }
    return count;
}

const struct pager_refusal *pager_last_refusal(const struct pager *pager,
                                               enum incident_receiver receiver) {
    return pager->refusals[receiver].at_ms == 0 ? NULL : &pager->refusals[receiver];
}

void pager_each(const struct pager *pager,
                void (*visit)(void *context, const struct incident *incident), void *context) {
    const struct page *page;
    TAILQ_FOREACH(page, &pager->pages, link) {
        visit(context, &page->incident);
    }
}

bool pager_is_told(const struct pager *pager) {
    const struct page *page;
    TAILQ_FOREACH(page, &pager->pages, link) {
        if (!is_told(page)) {
            return false;
        }
    }
    return true;
}

/* --- the dead man's switch --- */

static void on_beat(void *context, const struct http_response *response) {
    struct pager *pager = context;
    pager->beating = false;
    if (response->error.code != ERROR_OK || response->status / 100 != 2) {
        LOG_EVENT(HEARTBEAT_NOT_SENT, LOG_U64("status", (uint64_t)response->status),
                  LOG_TEXT("why", response->error.message));
    }
}

static void beat(struct pager *pager) {
    uint64_t now_ms = pager_now_ms(pager);
    if (pager->receivers.heartbeat_url[0] == '\0' || !pager->well || pager->beating ||
        now_ms < pager->beat_ms) {
        return;
    }
    const struct http_request request = {
        .method = "GET",
        .url = pager->receivers.heartbeat_url,
        .timeout_ms = DELIVERY_TIMEOUT_MS,
        .connect_timeout_ms = DELIVERY_CONNECT_MS,
    };
    pager->beating = true;
    pager->beat_ms = now_ms + pager->receivers.heartbeat_ms;
    http_client_send(pager->http, &request, on_beat, pager);
}

void pager_set_well(struct pager *pager, bool well) {
    pager->well = well;
}

/* --- the pager's life --- */

static void on_look(uv_timer_t *timer) {
    pager_send(timer->data);
    beat(timer->data);
}

struct pager *pager_create(uv_loop_t *loop, const struct clock *clock, const char *cluster,
                           const char *node) {
    struct pager *pager = allocate_zeroed(sizeof *pager);
    pager->http = http_client_create(loop, clock, NULL);
    pager->clock = *clock;
    pager->end.open_parts = DELIVERY_PARTS;
    (void)TEXT_COPY(pager->cluster, cluster);
    (void)TEXT_COPY(pager->node, node);
    TAILQ_INIT(&pager->pages);
    (void)uv_timer_init(loop, &pager->timer);
    pager->timer.data = pager;
    (void)uv_timer_start(&pager->timer, on_look, PAGING_SEND_EVERY_MS, PAGING_SEND_EVERY_MS);
    return pager;
}

void pager_configure(struct pager *pager, const struct pager_receivers *receivers) {
    const struct pager_receivers *old = &pager->receivers;
    for (enum incident_receiver r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        bool is_same =
            text_equal(pager_address_of(old, r), pager_address_of(receivers, r)) &&
            (r != INCIDENT_PAGERDUTY || text_equal(old->pagerduty_key, receivers->pagerduty_key));
        pager->refusals[r] = is_same ? pager->refusals[r] : (struct pager_refusal){0};
        struct page *page = is_same ? NULL : TAILQ_FIRST(&pager->pages);
        for (; page != NULL; page = TAILQ_NEXT(page, link)) {
            delivery_repeat(&page->deliveries[r]);
        }
    }
    pager->receivers = *receivers;
}

static void free_pages(void *context) {
    struct pager *pager = context;
    struct page *next;
    for (struct page *page = TAILQ_FIRST(&pager->pages); page != NULL; page = next) {
        next = TAILQ_NEXT(page, link);
        remove_page(pager, page);
    }
}

void pager_close(struct pager *pager, void (*on_closed)(void *context), void *context) {
    pager->end.finish = free_pages;
    delivery_end_begin(&pager->end, pager, &pager->timer, pager->http, on_closed, context);
}
