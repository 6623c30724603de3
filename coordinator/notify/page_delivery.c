/* Delivers one incident to one receiver. This file turns what happens into the events of the
 * machines `telling` and `reopening` (page_machines.c), and sends what their states ask for. */
#include "base/log.h"
#include "base/text.h"
#include "page.h"

static constexpr uint32_t SENDING_MAX = 16;       /* requests to one receiver at once */
static constexpr uint32_t REOPENING_ENDS_MAX = 2; /* attempts to send a reopening's end */

const char *receiver_word(enum incident_receiver receiver) {
    static const char *const words[INCIDENT_RECEIVER_COUNT] = {"pagerduty", "webhook", "slack"};
    return words[receiver];
}

/* --- the states --- */

void delivery_note(struct delivery *delivery, enum telling_event event) {
    delivery->telling = page_machine_next(&telling_machine, delivery->telling, event);
    /* A node that dies while a request is under way must later assume that it has arrived. */
    delivery->page->incident.known[delivery->receiver] =
        delivery->telling == TELLING_UNTOLD ? INCIDENT_UNTOLD
        : delivery->telling == TELLING_TOLD ? INCIDENT_TOLD
                                            : INCIDENT_MAYBE_TOLD;
}

static void note_reopening(struct delivery *delivery, enum reopening_event event) {
    delivery->reopening = page_machine_next(&reopening_machine, delivery->reopening, event);
}

/* Whether a beginning is under way. */
static bool delivery_begins(const struct delivery *delivery) {
    return delivery->telling == TELLING_BEGINS_FIRST || delivery->telling == TELLING_BEGINS_AGAIN;
}

bool delivery_is_under_way(const struct delivery *delivery) {
    return delivery_begins(delivery) || delivery->telling == TELLING_ENDS ||
           delivery->telling == TELLING_ENDS_UNTOLD;
}

static bool is_reopening(const struct delivery *delivery) {
    return delivery->reopening == REOPENING_OWES_END || delivery->reopening == REOPENING_OWES_TEXT;
}

/* Whether the receiver has yet to accept the incident's beginning, or its end. */
static bool is_owed(const struct delivery *delivery) {
    const struct page *page = delivery->page;
    if (pager_address_of(&page->pager->receivers, delivery->receiver)[0] == '\0') {
        return false;
    }
    if (!page->incident.holds) {
        return delivery->telling != TELLING_UNTOLD;
    }
    return page_has_text(page) && (delivery->telling != TELLING_TOLD || is_reopening(delivery));
}

bool delivery_is_done(const struct delivery *delivery) {
    return !delivery_is_under_way(delivery) && !is_owed(delivery);
}

void delivery_repeat(struct delivery *delivery) {
    delivery_note(delivery, ON_REPETITION);
    delivery->next_ms = 0;
    delivery->answer = (struct pager_answer){0};
}

void delivery_reopen(struct delivery *delivery) {
    if (delivery->receiver != INCIDENT_CHAT) {
        note_reopening(delivery, delivery->telling == TELLING_UNTOLD ? ON_REOPENING_NEEDLESS
                                                                     : ON_REOPENING_WANTED);
        delivery->failed_end_count = 0;
    }
    delivery_repeat(delivery);
}

/* --- what people are told of an answer --- */

static const char *secret_of(const struct pager_receivers *receivers,
                             enum incident_receiver receiver) {
    return receiver == INCIDENT_PAGERDUTY ? receivers->pagerduty_key
                                          : pager_address_of(receivers, receiver);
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
        *refusal = (struct pager_refusal){.at_ms = pager_now_ms(pager)};
        (void)TEXT_APPEND(refusal->words, "status %ld%s%s", (long)response->status,
                          quote[0] == '\0' ? "" : ": ", quote);
    } else if (result == DELIVERY_DONE && delivery_begins(delivery)) {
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
                  LOG_TEXT("service", key->subject),
                  LOG_TEXT("action", action_word(delivery_begins(delivery))),
                  LOG_TEXT("to", receiver_word(delivery->receiver)));
        return;
    }
    LOG_EVENT(ALARM_NOT_SENT, LOG_TEXT("alarm", alarm_word(key->alarm)),
              LOG_TEXT("service", key->subject), LOG_TEXT("to", receiver_word(delivery->receiver)),
              LOG_U64("status", (uint64_t)response->status), LOG_TEXT("why", why),
              LOG_U64("again_ms", delivery->delay_ms));
}

/* --- requests and their answers --- */

static enum telling_event telling_event_of(const struct delivery *delivery,
                                           const struct http_response *response,
                                           enum delivery_result result) {
    if (result == DELIVERY_AGAIN) {
        return response->error.code != ERROR_OK && response->sent ? ON_ANSWER_LOST : ON_FAILED;
    }
    /* A chat would show a second beginning, so its first one is never outdated. */
    bool is_outdated = delivery_begins(delivery) && delivery->receiver != INCIDENT_CHAT &&
                       delivery->sent_edition != delivery->page->edition;
    return is_outdated ? ON_ANSWERED_OUTDATED : ON_ANSWERED;
}

static void note_answer_for_reopening(struct delivery *delivery, enum delivery_result result) {
    bool begins = delivery_begins(delivery);
    if (result != DELIVERY_AGAIN) {
        note_reopening(delivery, begins ? ON_BEGINNING_ANSWERED : ON_END_ANSWERED);
    } else if (!begins) {
        bool is_last = ++delivery->failed_end_count >= REOPENING_ENDS_MAX;
        note_reopening(delivery, is_last ? ON_LAST_END_FAILED : ON_END_FAILED);
    }
}

static void on_answer(void *context, const struct http_response *response) {
    static const enum delivery_proof proofs[INCIDENT_RECEIVER_COUNT] = {PROOF_PAGERDUTY,
                                                                        PROOF_WEBHOOK, PROOF_SLACK};
    struct delivery *delivery = context;
    struct page *page = delivery->page;
    const char *unproven;
    enum delivery_result result = delivery_prove(response, proofs[delivery->receiver], &unproven);
    page->pager->sending_count[delivery->receiver]--;
    if (result == DELIVERY_AGAIN) {
        delivery->delay_ms = delivery_longer_ms(delivery->delay_ms, response);
        delivery->next_ms = pager_now_ms(page->pager) + delivery->delay_ms;
    } else {
        delivery->delay_ms = 0;
    }
    /* The first two calls read from the state which request was under way. */
    note_answer(delivery, response, result, unproven);
    note_answer_for_reopening(delivery, result);
    delivery_note(delivery, telling_event_of(delivery, response, result));
    page->incident.has_told_chat &= page->incident.known[INCIDENT_CHAT] != INCIDENT_UNTOLD;
}

void delivery_send_if_due(struct delivery *delivery, uint64_t now_ms) {
    struct page *page = delivery->page;
    struct pager *pager = page->pager;
    enum incident_receiver receiver = delivery->receiver;
    if (delivery_is_under_way(delivery) || !is_owed(delivery) || now_ms < delivery->next_ms ||
        pager->sending_count[receiver] == SENDING_MAX ||
        (receiver == INCIDENT_CHAT && !page_chat_is_ours(page, now_ms))) {
        return;
    }
    bool begins = page->incident.holds && delivery->reopening != REOPENING_OWES_END;
    if (delivery_send(pager->http, "POST", pager_address_of(&pager->receivers, receiver), NULL,
                      page_body(page, receiver, begins), on_answer, delivery)) {
        delivery_note(delivery, begins ? ON_BEGINNING_SENT : ON_END_SENT);
        delivery->sent_edition = page->edition;
        page->incident.has_told_chat |= receiver == INCIDENT_CHAT;
        pager->sending_count[receiver]++;
    }
}
