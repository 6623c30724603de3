/* Sends a letter by e-mail (letter.h). A mail server answers for each address separately. The mail
 * is tried again only for addresses that were refused temporarily. Each address gets its mails in
 * order, and doesn't delay the other addresses. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "letter.h"
#include "mail.h"

#define MAIL_TIMEOUT_MS (11 * 60 * 1000) /* the answer to the last dot may take ten minutes */

struct addresses {
    const char *items[NOTIFY_EMAIL_MAX];
    uint32_t count;
    char text[NOTIFY_EMAIL_SIZE];
};

static void split_addresses(const struct notify_receiver *receiver, struct addresses *ret) {
    char *rest = NULL;
    ret->count = 0;
    (void)TEXT_COPY(ret->text, receiver->email);
    for (const char *address = strtok_r(ret->text, ", ", &rest);
         address != NULL && ret->count < NOTIFY_EMAIL_MAX; address = strtok_r(NULL, ", ", &rest)) {
        ret->items[ret->count++] = address;
    }
}

static uint32_t owed_addresses(const struct letter *letter) {
    struct addresses addresses;
    split_addresses(&letter->receiver, &addresses);
    return ((1u << addresses.count) - 1) & ~letter->mail.reached & ~letter->mail.refused;
}

uint32_t letter_free_addresses(const struct letter *letter) {
    uint32_t bits = owed_addresses(letter);
    for (const struct letter *at = letter->messenger->letters; at != letter; at = at->next) {
        if (letter_follows(letter, at)) {
            bits &= ~owed_addresses(at);
        }
    }
    return bits;
}

static void append_words(struct marked_text *words, struct marked_text more) {
    if (!marked_is_empty(&more)) {
        marked_append(words, "%-s" MARKED, marked_is_empty(words) ? "" : "; ", MARKED_ARGS(more));
    }
}

/* Records the server's answer for each address of this try, and appends the temporary refusals to
 * `deferrals`. Returns false if the try failed for a reason other than its addresses. */
static bool take_answers(struct letter *letter, bool is_taken, const struct mail_answer *answer,
                         struct marked_text *deferrals) {
    struct addresses addresses;
    bool are_all_refused = true;
    split_addresses(&letter->receiver, &addresses);
    for (uint32_t i = 0; i < addresses.count; i++) {
        if ((letter->mail.asked >> i & 1) == 0) {
            continue;
        }
        long class = answer->code / 100;
        struct marked_text refusal =
            marked_format("%.100s is refused: %s", addresses.items[i], answer->line);
        if (class == 5) {
            letter->mail.refused |= 1u << i;
            append_words(&letter->mail.refusals, refusal);
        } else if (class == 4) {
            append_words(deferrals, refusal);
        } else {
            letter->mail.reached |= is_taken ? 1u << i : 0;
            are_all_refused = false;
        }
        answer++;
    }
    return is_taken || are_all_refused;
}

/* "the server took the mail for 1 of 2 addresses; b@x.org is refused: 550 User unknown" */
static struct marked_text describe(const struct letter *letter, struct marked_text trouble) {
    const uint32_t all = letter->mail.reached | letter->mail.refused | owed_addresses(letter);
    struct marked_text words = {0};
    if (letter->mail.reached != 0) {
        words = marked_format("the server took the mail for %d of %d addresses",
                              __builtin_popcount(letter->mail.reached), __builtin_popcount(all));
    }
    append_words(&words, letter->mail.refusals);
    append_words(&words, trouble);
    return marked_line(words);
}

static void on_mail(void *context, const struct http_response *response,
                    const struct mail_answer *answers) {
    struct letter *letter = context;
    struct messenger *messenger = letter->messenger;
    struct marked_text trouble = {0};
    enum delivery_result result = delivery_judge(response);
    letter->mail.call = NULL;
    if (!take_answers(letter, result == DELIVERY_DONE, answers, &trouble)) {
        append_words(&trouble, error_marked(&response->error));
    } else if (owed_addresses(letter) != 0) {
        result = DELIVERY_AGAIN;
    } else {
        result = letter->mail.refused != 0 ? DELIVERY_REFUSED : DELIVERY_DONE;
    }
    if (result == DELIVERY_AGAIN && marked_is_empty(&trouble)) {
        append_words(&trouble, marked_format("the others wait for an earlier mail"));
    }
    letter->is_partly = letter->mail.reached != 0;
    letter_end_try(letter, result, response, describe(letter, trouble));
    delivery_end_part(&messenger->end);
}

bool letter_send_mail(struct letter *letter, char *login) {
    const struct notify_receiver *receiver = &letter->receiver;
    struct messenger *messenger = letter->messenger;
    const char *to[NOTIFY_EMAIL_MAX + 1] = {NULL};
    struct addresses addresses;
    split_addresses(receiver, &addresses);
    letter->mail.asked = letter_free_addresses(letter);
    for (uint32_t i = 0, count = 0; i < addresses.count; i++) {
        if ((letter->mail.asked >> i & 1) != 0) {
            to[count++] = addresses.items[i];
        }
    }
    char *colon = strchr(login, ':');
    if (colon != NULL) {
        *colon = '\0';
    }
    struct buffer body = {0};
    message_for_mail(&letter->message, receiver, clock_wall_ms(&messenger->clock), &body);
    const struct mail mail = {
        .url = receiver->server,
        .from = receiver->from,
        .to = to,
        .user = colon == NULL ? NULL : login,
        .password = colon == NULL ? NULL : colon + 1,
        .text = body.data,
        .timeout_ms = letter->message.test ? LETTER_TEST_TIMEOUT_MS : MAIL_TIMEOUT_MS,
    };
    letter->mail.call =
        body.failed ? NULL : mail_send(messenger->timer.loop, &mail, on_mail, letter);
    messenger->end.open_parts += letter->mail.call != NULL;
    buffer_finish(&body);
    return letter->mail.call != NULL;
}
