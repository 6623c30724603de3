/* Keeps what each receiver knows of each incident, and sends beginnings, ends and heartbeats (see
 * notify/pager.h). */
#include "notify/pager.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "page.h"

#define SENDING_MAX 16 /* requests to one receiver at once */
#define WAKE_TRIES 2

static const char *const receiver_words[INCIDENT_RECEIVER_COUNT] = {"pagerduty", "webhook",
                                                                    "slack"};

static uint64_t now_of(const struct pager *pager) {
    return clock_boottime_ms(&pager->clock);
}

const char *pager_address_of(const struct pager_receivers *receivers,
                             enum incident_receiver receiver) {
    if (receiver == INCIDENT_PAGERDUTY) {
        return receivers->pagerduty_key[0] == '\0' ? "" : receivers->pagerduty_url;
    }
    return receiver == INCIDENT_CHAT ? receivers->slack_url : receivers->webhook_url;
}

static const char *secret_of(const struct pager_receivers *receivers,
                             enum incident_receiver receiver) {
    return receiver == INCIDENT_PAGERDUTY ? receivers->pagerduty_key
                                          : pager_address_of(receivers, receiver);
}

/* --- delivery --- */

/* Whether the receiver has yet to accept the incident's beginning, or its end. */
static bool is_owed(const struct delivery *delivery) {
    const struct page *page = delivery->page;
    enum incident_known known = page->incident.known[delivery->receiver];
    if (pager_address_of(&page->pager->receivers, delivery->receiver)[0] == '\0') {
        return false;
    }
    return page->incident.holds
               ? page->edition != 0 && (known != INCIDENT_TOLD || delivery->wake_tries > 0)
               : known != INCIDENT_UNTOLD;
}

static const char *refusal_cause(long status) {
    switch (status) {
    case 400:
        return "refused: the receiver calls the request invalid, as PagerDuty does a wrong key";
    case 401:
    case 403:
        return "refused: the receiver denies access";
    case 404:
    case 405:
    case 410:
        return "refused: nothing takes alarms at this URL";
    default:
        return "refused";
    }
}

/* Adds the receiver's own words to a refusal, and remembers the refusal until the receiver accepts
 * a beginning. PagerDuty accepts some ends that it can't match, so an end proves nothing. */
static void note_refusal(struct delivery *delivery, const struct http_response *response,
                         enum delivery_result result) {
    struct pager *pager = delivery->page->pager;
    struct pager_refusal *refusal = &pager->refusals[delivery->receiver];
    if (result == DELIVERY_REFUSED) {
        char quote[DELIVERY_QUOTE_SIZE];
        delivery_quote(response, secret_of(&pager->receivers, delivery->receiver), quote);
        (void)TEXT_APPEND(delivery->answer.words, "%s%s", quote[0] == '\0' ? "" : ": ", quote);
        (void)text_clean(delivery->answer.words);
        *refusal = (struct pager_refusal){.at_ms = now_of(pager)};
        (void)TEXT_APPEND(refusal->words, "status %ld%s%s", (long)response->status,
                          quote[0] == '\0' ? "" : ": ", quote);
    } else if (result == DELIVERY_DONE && delivery->sends_beginning) {
        *refusal = (struct pager_refusal){0};
    }
}

static void note_answer(struct delivery *delivery, const struct http_response *response,
                        enum delivery_result result, const char *unproven) {
    const struct incident_key *key = &delivery->page->incident.key;
    const char *why = result == DELIVERY_DONE            ? "accepted"
                      : response->error.code != ERROR_OK ? response->error.message
                      : unproven != NULL                 ? unproven
                      : result == DELIVERY_REFUSED       ? refusal_cause(response->status)
                                                         : "answered with an error";
    delivery->answer = (struct pager_answer){.is_good = result == DELIVERY_DONE};
    (void)TEXT_APPEND(delivery->answer.words, "%s", why);
    if (response->status != 0) {
        (void)TEXT_APPEND(delivery->answer.words, " (status %ld)", (long)response->status);
    }
    note_refusal(delivery, response, result);
    if (result == DELIVERY_DONE) {
        LOG_EVENT(ALARM_SENT, LOG_TEXT("alarm", alarm_word(key->alarm)),
                  LOG_TEXT("service", key->subject), LOG_TEXT("action", action_of(delivery)),
                  LOG_TEXT("to", receiver_words[delivery->receiver]));
        return;
    }
    LOG_EVENT(ALARM_NOT_SENT, LOG_TEXT("alarm", alarm_word(key->alarm)),
              LOG_TEXT("service", key->subject), LOG_TEXT("to", receiver_words[delivery->receiver]),
              LOG_U64("status", (uint64_t)response->status), LOG_TEXT("why", why),
              LOG_U64("again_ms", delivery->delay_ms));
}

/* A permanent refusal is logged, and then treated like a delivery, because a retry would be refused
 * too. */
static void on_answer(void *context, const struct http_response *response) {
    struct delivery *delivery = context;
    struct page *page = delivery->page;
    enum incident_known *known = &page->incident.known[delivery->receiver];
    const char *unproven;
    static const enum delivery_proof proofs[INCIDENT_RECEIVER_COUNT] = {PROOF_PAGERDUTY,
                                                                        PROOF_WEBHOOK, PROOF_SLACK};
    enum delivery_result result = delivery_prove(response, proofs[delivery->receiver], &unproven);
    bool is_current =
        delivery->sent_edition == page->edition || delivery->receiver == INCIDENT_CHAT;
    delivery->sending = false;
    page->pager->sending_count[delivery->receiver]--;
    if (result == DELIVERY_AGAIN) {
        bool may_have_arrived = response->error.code != ERROR_OK && response->sent;
        *known = may_have_arrived || delivery->known_before != INCIDENT_UNTOLD ? INCIDENT_MAYBE_TOLD
                                                                               : INCIDENT_UNTOLD;
        delivery->delay_ms = delivery_longer_ms(delivery->delay_ms, response);
        delivery->next_ms = now_of(page->pager) + delivery->delay_ms;
        if (!delivery->sends_beginning && delivery->wake_tries > 0) {
            delivery->wake_tries--;
            delivery->has_end_failed = true;
        }
    } else {
        *known = !delivery->sends_beginning ? INCIDENT_UNTOLD
                 : is_current               ? INCIDENT_TOLD
                                            : INCIDENT_MAYBE_TOLD;
        delivery->wake_tries = delivery->sends_beginning ? delivery->wake_tries : 0;
        delivery->has_end_failed = false;
        delivery->delay_ms = 0;
    }
    page->incident.has_told_chat &= page->incident.known[INCIDENT_CHAT] != INCIDENT_UNTOLD;
    note_answer(delivery, response, result, unproven);
}

static void send_if_due(struct delivery *delivery, uint64_t now_ms) {
    struct page *page = delivery->page;
    struct pager *pager = page->pager;
    enum incident_receiver receiver = delivery->receiver;
    if (delivery->sending || !is_owed(delivery) || now_ms < delivery->next_ms ||
        pager->sending_count[receiver] == SENDING_MAX ||
        (receiver == INCIDENT_CHAT && !page_chat_is_ours(page, now_ms))) {
        return;
    }
    delivery->sends_beginning =
        page->incident.holds && (delivery->wake_tries == 0 || delivery->has_end_failed);
    delivery->sent_edition = page->edition;
    delivery->known_before = page->incident.known[receiver];
    delivery->sending =
        delivery_send(pager->http, "POST", pager_address_of(&pager->receivers, receiver), NULL,
                      page_body(delivery), on_answer, delivery);
    if (delivery->sending) {
        page->incident.known[receiver] = INCIDENT_MAYBE_TOLD;
        page->incident.has_told_chat |= receiver == INCIDENT_CHAT;
        pager->sending_count[receiver]++;
    }
}

/* Makes the next pager_send repeat the incident's beginning to this receiver, without a delay. */
static void tell_again(struct delivery *delivery) {
    enum incident_known *known = &delivery->page->incident.known[delivery->receiver];
    *known = *known == INCIDENT_TOLD ? INCIDENT_MAYBE_TOLD : *known;
    delivery->next_ms = 0;
    delivery->answer = (struct pager_answer){0};
}

/* A chat would show a repetition, so it hears of each beginning only once. */
static void repeat_beginning(struct page *page) {
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (r != INCIDENT_CHAT || page->incident.key.alarm == ALARM_TEST) {
            tell_again(&page->deliveries[r]);
        }
    }
}

/* Makes the receivers get the incident's end, and then its beginning. An end would mislead the
 * readers of a chat, so a chat gets only the beginning. */
static void wake(struct page *page) {
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        bool is_known = page->incident.known[r] != INCIDENT_UNTOLD;
        page->deliveries[r].wake_tries = is_known && r != INCIDENT_CHAT ? WAKE_TRIES : 0;
        tell_again(&page->deliveries[r]);
    }
    page->rose_ms = 0;
}

static bool is_told(const struct page *page) {
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (page->deliveries[r].sending || is_owed(&page->deliveries[r])) {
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
    uint64_t now_ms = now_of(pager);
    struct page *next;
    for (struct page *page = TAILQ_FIRST(&pager->pages); page != NULL; page = next) {
        next = TAILQ_NEXT(page, link);
        bool is_again = page->again_ms != 0 && now_ms >= page->again_ms && page->gone_ms == 0;
        page->again_ms = is_again ? 0 : page->again_ms;
        page->is_fresh = false;
        if (is_again) {
            repeat_beginning(page);
        }
        for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
            send_if_due(&page->deliveries[r], now_ms);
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

static struct page *find_page(const struct pager *pager, const struct incident_key *key) {
    struct page *page = TAILQ_FIRST(&pager->pages);
    while (page != NULL && !incident_key_equal(&page->incident.key, key)) {
        page = TAILQ_NEXT(page, link);
    }
    return page;
}

/* Returns NULL if the pager already has INCIDENT_MAX incidents. The caller's next round tries
 * again. */
static struct page *find_or_add_page(struct pager *pager, const struct incident_key *key) {
    struct page *page = find_page(pager, key);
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

void pager_begin(struct pager *pager, const struct incident_key *key, const char *detail,
                 const char *services) {
    struct page *page = find_or_add_page(pager, key);
    if (page == NULL) {
        return;
    }
    bool was_begun = page->edition != 0;
    bool is_same =
        services == NULL || (page->services != NULL && text_equal(services, page->services));
    /* A retry or a repetition must carry the present text, even if this call sends nothing. */
    (void)snprintf(page->detail, sizeof page->detail, "%s", detail);
    (void)text_make_line(text_clean(page->detail));
    if (was_begun && page->incident.holds && is_same && page->gone_ms == 0) {
        return;
    }
    page->is_fresh = page->is_fresh || !was_begun;
    page->gone_ms = 0;
    if (was_begun) {
        repeat_beginning(page);
    } else {
        page->begun_ms = now_of(pager);
    }
    free(page->services);
    page->services = services == NULL ? NULL : allocate_text(services);
    page->edition++;
    page->incident.holds = true;
    /* Followers end an incident when they hear that the leader has none. If the leader begins it
     * again soon, a follower's end may arrive last, so the beginning is sent once more. */
    if (now_of(pager) < pager->echo_until_ms[key->alarm]) {
        page->again_ms = now_of(pager) + PAGING_RUNS_ON_MS;
    }
    LOG_EVENT(ALARM, LOG_TEXT("alarm", alarm_word(key->alarm)), LOG_TEXT("service", key->subject),
              LOG_TEXT("detail", page->detail));
}

void pager_inherit(struct pager *pager, const struct incident *incident) {
    struct page *page = find_or_add_page(pager, &incident->key);
    if (page == NULL) {
        return;
    }
    if (page->edition == 0) {
        page->incident.holds = true;
        page->incident.urgency = incident->urgency;
        page->has_urgency = true;
    } else if (incident->holds && incident->urgency > page->incident.urgency) {
        page->rose_ms = now_of(pager); /* the last leader has ended before its wake */
    }
    page->incident.has_told_chat |= incident->has_told_chat;
    for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (page->incident.known[r] == INCIDENT_UNTOLD) {
            page->incident.known[r] = incident->known[r];
        }
        /* The beginning is sent again, because another node may have ended the incident. */
        if (incident->known[r] == INCIDENT_TOLD && r != INCIDENT_CHAT) {
            page->again_ms = now_of(pager) + PAGING_RUNS_ON_MS;
        }
    }
}

void pager_begin_again(struct pager *pager, const struct incident_key *key, const char *detail,
                       const char *services) {
    struct page *page = find_or_add_page(pager, key);
    if (page != NULL) {
        page->incident.holds = false; /* makes pager_begin take the new text; no end is sent */
        pager_begin(pager, key, detail, services);
    }
}

void pager_set_urgency(struct pager *pager, const struct incident_key *key, enum urgency urgency,
                       bool leads) {
    struct page *page = find_page(pager, key);
    uint64_t now_ms = now_of(pager);
    if (page == NULL) {
        return;
    }
    bool is_known = pager_known(pager, key) != INCIDENT_UNTOLD;
    bool rises = is_known && urgency < page->incident.urgency;
    bool falls = is_known && urgency > page->incident.urgency;
    page->incident.urgency = urgency;
    page->has_urgency = true;
    if (rises || falls) {
        page->is_fresh = true; /* a call to act needs no wake of its own */
        page->edition++;
        page->rose_ms = rises ? now_ms : 0;
        repeat_beginning(page);
    }
    bool is_overdue =
        page->rose_ms != 0 && (leads || now_ms - page->rose_ms >= PAGING_LEADER_REOPENS_MS);
    if (is_overdue || (falls && leads)) {
        wake(page);
    }
}

bool pager_is_urgent(const struct pager *pager, const struct incident_key *key) {
    const struct page *page = find_page(pager, key);
    return page != NULL && page->incident.holds && page->has_urgency &&
           page->incident.urgency == URGENCY_NOW;
}

bool pager_note_call(struct pager *pager, const struct incident_key *key, bool leads) {
    struct page *page = find_page(pager, key);
    uint64_t now_ms = now_of(pager);
    if (page == NULL || page->edition == 0) {
        return false;
    }
    bool has_begun = page->call_ms == 0 || now_ms - page->call_ms > PAGING_CALL_GAP_MS;
    page->call_since_ms = has_begun ? now_ms : page->call_since_ms;
    page->call_ms = now_ms;
    uint64_t lasts_ms = now_ms - page->call_since_ms;
    if (page->is_fresh) {
        page->call = CALL_SENT; /* the incident's beginning wakes the person */
    } else if (lasts_ms < PAGING_CALL_STEADY_MS) {
        return false;
    } else if (now_ms - page->lasted_ms >= PAGING_CALL_NEW_MS) {
        page->call = CALL_OWED;
    }
    page->lasted_ms = now_ms;
    if (!leads && page->call == CALL_OWED && lasts_ms >= PAGING_LEADER_ACTS_MS) {
        page->call = CALL_LEFT;
    }
    if (!leads || page->call == CALL_SENT) {
        return false;
    }
    if (page->call == CALL_OWED) {
        wake(page);
    }
    page->call = CALL_SENT;
    return true;
}

uint64_t pager_note_gone(struct pager *pager, const struct incident_key *key, uint64_t now_ms) {
    struct page *page = find_page(pager, key);
    assert(page != NULL);
    page->gone_ms = page->gone_ms == 0 ? now_ms : page->gone_ms;
    return now_ms - page->gone_ms;
}

void pager_end(struct pager *pager, const struct incident_key *key) {
    struct page *page = find_page(pager, key);
    if (page != NULL && page->incident.holds) {
        page->incident.holds = false;
        if (alarm_judge(key->alarm) == ALARM_BY_LEADER) {
            pager->echo_until_ms[key->alarm] = now_of(pager) + PAGING_LEADER_ACTS_MS;
        }
        LOG_EVENT(ALARM_OVER, LOG_TEXT("alarm", alarm_word(key->alarm)),
                  LOG_TEXT("service", key->subject));
    }
}

bool pager_is_open(const struct pager *pager, const struct incident_key *key) {
    const struct page *page = find_page(pager, key);
    return page != NULL && page->incident.holds;
}

enum incident_known pager_known(const struct pager *pager, const struct incident_key *key) {
    const struct page *page = find_page(pager, key);
    enum incident_known most = INCIDENT_UNTOLD;
    for (size_t r = 0; page != NULL && page->incident.holds && r < INCIDENT_RECEIVER_COUNT; r++) {
        most = page->incident.known[r] > most ? page->incident.known[r] : most;
    }
    return most;
}

uint32_t pager_answers(const struct pager *pager, const struct incident_key *key,
                       struct pager_answer answers[INCIDENT_RECEIVER_COUNT]) {
    const struct page *page = find_page(pager, key);
    uint32_t count = 0;
    for (enum incident_receiver r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
        if (pager_address_of(&pager->receivers, r)[0] != '\0') {
            answers[count] = page == NULL ? (struct pager_answer){0} : page->deliveries[r].answer;
            answers[count++].receiver = receiver_words[r];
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
    uint64_t now_ms = now_of(pager);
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
            tell_again(&page->deliveries[r]);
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
