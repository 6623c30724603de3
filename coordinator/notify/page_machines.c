/* The tables of the pager's state machines (see page_machines.h). A row is the state, the event,
 * the next state, and the reason. */
#include "page_machines.h"

#include "base/text.h"

/* --- telling (page_delivery.c) --- */

static const char *const telling_words[TELLING_COUNT] = {
    [TELLING_UNTOLD] = "untold",
    [TELLING_MAYBE_TOLD] = "maybe told",
    [TELLING_TOLD] = "told",
    [TELLING_BEGINS_FIRST] = "first beginning under way",
    [TELLING_BEGINS_AGAIN] = "repeated beginning under way",
    [TELLING_ENDS] = "end under way",
    [TELLING_ENDS_UNTOLD] = "end under way, untold",
};

static const char *const telling_event_words[TELLING_EVENT_COUNT] = {
    [ON_BEGINNING_SENT] = "beginning sent",
    [ON_END_SENT] = "end sent",
    [ON_ANSWERED] = "answered",
    [ON_ANSWERED_OUTDATED] = "answered, but outdated",
    [ON_FAILED] = "failed",
    [ON_ANSWER_LOST] = "answer lost",
    [ON_REPETITION] = "repetition wanted",
    [ON_INHERITED_MAYBE_TOLD] = "inherited as maybe told",
    [ON_INHERITED_TOLD] = "inherited as told",
    [ON_LEADER_TOLD] = "leader told the chat",
    [ON_LEADER_ENDED] = "leader ended it in the chat",
};

/* clang-format off */
static const struct page_transition telling_rows[] = {
    {TELLING_UNTOLD, ON_BEGINNING_SENT, TELLING_BEGINS_FIRST,
     "the incident is open, and has a text"},
    {TELLING_UNTOLD, ON_END_SENT, TELLING_ENDS_UNTOLD,
     "a reopening was wanted before the first beginning failed, and another node's may have arrived"},
    {TELLING_UNTOLD, ON_INHERITED_MAYBE_TOLD, TELLING_MAYBE_TOLD,
     "an earlier process or leader may have told the receiver"},
    {TELLING_UNTOLD, ON_INHERITED_TOLD, TELLING_TOLD,
     "an earlier process or leader has told the receiver, so this node owes the end"},
    {TELLING_UNTOLD, ON_LEADER_TOLD, TELLING_TOLD,
     "a chat would show each node's copy"},

    {TELLING_MAYBE_TOLD, ON_BEGINNING_SENT, TELLING_BEGINS_AGAIN,
     "the incident is open, and the receiver must get its present text at least once"},
    {TELLING_MAYBE_TOLD, ON_END_SENT, TELLING_ENDS,
     "the incident is over or is reopened, and the receiver may have it open"},
    {TELLING_MAYBE_TOLD, ON_LEADER_TOLD, TELLING_TOLD,
     "a chat would show each node's copy"},
    {TELLING_MAYBE_TOLD, ON_LEADER_ENDED, TELLING_UNTOLD,
     "whoever tells a chat of the beginning also tells it of the end"},

    {TELLING_TOLD, ON_REPETITION, TELLING_MAYBE_TOLD,
     "the text, the urgency or the receiver's address has changed, or another node may have ended "
     "the incident"},
    {TELLING_TOLD, ON_BEGINNING_SENT, TELLING_BEGINS_AGAIN,
     "a reopening's end has failed, so the text goes first"},
    {TELLING_TOLD, ON_END_SENT, TELLING_ENDS,
     "the incident is over, or is reopened"},
    {TELLING_TOLD, ON_LEADER_ENDED, TELLING_UNTOLD,
     "whoever tells a chat of the beginning also tells it of the end"},

    {TELLING_BEGINS_FIRST, ON_ANSWERED, TELLING_TOLD,
     "the receiver has the incident, or will never take it"},
    {TELLING_BEGINS_FIRST, ON_ANSWERED_OUTDATED, TELLING_MAYBE_TOLD,
     "the receiver still lacks the present text"},
    {TELLING_BEGINS_FIRST, ON_FAILED, TELLING_UNTOLD,
     "nothing has arrived, so no end is owed"},
    {TELLING_BEGINS_FIRST, ON_ANSWER_LOST, TELLING_MAYBE_TOLD,
     "the request may have arrived, so an end is owed"},

    {TELLING_BEGINS_AGAIN, ON_ANSWERED, TELLING_TOLD,
     "the receiver has the present text, or will never take it"},
    {TELLING_BEGINS_AGAIN, ON_ANSWERED_OUTDATED, TELLING_MAYBE_TOLD,
     "the receiver still lacks the present text"},
    {TELLING_BEGINS_AGAIN, ON_FAILED, TELLING_MAYBE_TOLD,
     "an earlier beginning may have arrived"},
    {TELLING_BEGINS_AGAIN, ON_ANSWER_LOST, TELLING_MAYBE_TOLD,
     "this beginning or an earlier one may have arrived"},

    {TELLING_ENDS, ON_ANSWERED, TELLING_UNTOLD,
     "the receiver has closed the incident, or never will"},
    {TELLING_ENDS, ON_FAILED, TELLING_MAYBE_TOLD,
     "the receiver may still have the incident open"},
    {TELLING_ENDS, ON_ANSWER_LOST, TELLING_MAYBE_TOLD,
     "nobody knows whether the end has arrived"},

    {TELLING_ENDS_UNTOLD, ON_ANSWERED, TELLING_UNTOLD,
     "the receiver has no open incident now"},
    {TELLING_ENDS_UNTOLD, ON_FAILED, TELLING_UNTOLD,
     "nothing of this node's has arrived"},
    {TELLING_ENDS_UNTOLD, ON_ANSWER_LOST, TELLING_MAYBE_TOLD,
     "nobody knows what the receiver has"},
};
/* clang-format on */

const struct page_machine telling_machine = {
    .title = "An incident at a receiver",
    .introduction =
        "A node sends until the receiver agrees with it on whether the incident is open. A refusal "
        "counts as an answer, because a retry would get the same. After a failure, the next "
        "request waits longer each time.",
    .state_words = telling_words,
    .event_words = telling_event_words,
    .state_count = TELLING_COUNT,
    .rows = telling_rows,
    .row_count = ARRAY_LENGTH(telling_rows),
};

/* --- reopening (page_delivery.c) --- */

static const char *const reopening_words[REOPENING_COUNT] = {
    [REOPENING_NONE] = "none",
    [REOPENING_OWES_END] = "end owed",
    [REOPENING_OWES_TEXT] = "text owed",
    [REOPENING_GIVEN_UP] = "given up",
};

static const char *const reopening_event_words[REOPENING_EVENT_COUNT] = {
    [ON_REOPENING_WANTED] = "wanted",
    [ON_REOPENING_NEEDLESS] = "wanted, but untold",
    [ON_BEGINNING_ANSWERED] = "beginning answered",
    [ON_END_ANSWERED] = "end answered",
    [ON_END_FAILED] = "end failed",
    [ON_LAST_END_FAILED] = "end failed twice",
};

/* clang-format off */
static const struct page_transition reopening_rows[] = {
    {REOPENING_NONE, ON_REOPENING_WANTED, REOPENING_OWES_END,
     "the next request is an end, although the incident is open"},

    {REOPENING_OWES_END, ON_END_ANSWERED, REOPENING_NONE,
     "the receiver is untold now, so the beginning follows by itself"},
    {REOPENING_OWES_END, ON_END_FAILED, REOPENING_OWES_TEXT,
     "the new text must arrive even if no end does, so the next request is a beginning"},
    {REOPENING_OWES_END, ON_LAST_END_FAILED, REOPENING_GIVEN_UP,
     "a later wake would be about old news"},
    {REOPENING_OWES_END, ON_REOPENING_NEEDLESS, REOPENING_NONE,
     "the first beginning wakes the person"},

    {REOPENING_OWES_TEXT, ON_BEGINNING_ANSWERED, REOPENING_OWES_END,
     "the receiver answers again, so the end is tried once more"},
    {REOPENING_OWES_TEXT, ON_END_ANSWERED, REOPENING_NONE,
     "the incident has ended meanwhile"},
    {REOPENING_OWES_TEXT, ON_LAST_END_FAILED, REOPENING_GIVEN_UP,
     "the incident has ended meanwhile, and that end has failed too"},
    {REOPENING_OWES_TEXT, ON_REOPENING_NEEDLESS, REOPENING_GIVEN_UP,
     "the first beginning wakes the person"},

    {REOPENING_GIVEN_UP, ON_REOPENING_WANTED, REOPENING_OWES_TEXT,
     "the receiver hasn't answered since the failed end, so the text goes first"},
    {REOPENING_GIVEN_UP, ON_BEGINNING_ANSWERED, REOPENING_NONE,
     "the receiver has the new text"},
    {REOPENING_GIVEN_UP, ON_END_ANSWERED, REOPENING_NONE,
     "the incident has ended meanwhile"},
};
/* clang-format on */

const struct page_machine reopening_machine = {
    .title = "A reopening",
    .introduction =
        "PagerDuty wakes nobody for a new text of an open incident, and keeps the urgency with "
        "which the incident has begun. So a node reopens the incident: it sends the end, and then "
        "the beginning. A chat gets only the beginning, because an end would mislead its readers.",
    .state_words = reopening_words,
    .event_words = reopening_event_words,
    .state_count = REOPENING_COUNT,
    .rows = reopening_rows,
    .row_count = ARRAY_LENGTH(reopening_rows),
};

/* --- call (page_urgency.c) --- */

static const char *const call_words[CALL_COUNT] = {
    [CALL_OWED] = "owed",
    [CALL_LEFT] = "left to the leader",
    [CALL_SENT] = "sent",
};

static const char *const call_event_words[CALL_EVENT_COUNT] = {
    [ON_CALL_WITH_BEGINNING] = "comes with a beginning",
    [ON_CALL_NEW] = "is new",
    [ON_CALL_LASTS_ON_LEADER] = "lasts on the leader",
    [ON_CALL_LASTS_ON_FOLLOWER] = "lasts long on a follower",
};

/* clang-format off */
static const struct page_transition call_rows[] = {
    {CALL_OWED, ON_CALL_WITH_BEGINNING, CALL_SENT,
     "the incident's beginning, or its new urgency, wakes the person"},
    {CALL_OWED, ON_CALL_LASTS_ON_LEADER, CALL_SENT,
     "the leader reopens the incident; if each node did, each would wake the person"},
    {CALL_OWED, ON_CALL_LASTS_ON_FOLLOWER, CALL_LEFT,
     "the leader has had its time to reopen the incident"},

    {CALL_LEFT, ON_CALL_WITH_BEGINNING, CALL_SENT,
     "the incident's new urgency wakes the person"},
    {CALL_LEFT, ON_CALL_LASTS_ON_LEADER, CALL_SENT,
     "the last leader may have died between its end and its beginning, so this one sends a "
     "beginning"},
    {CALL_LEFT, ON_CALL_NEW, CALL_OWED,
     "the person has had no call for some minutes"},

    {CALL_SENT, ON_CALL_NEW, CALL_OWED,
     "the person has had no call for some minutes"},
};
/* clang-format on */

const struct page_machine call_machine = {
    .title = "A call to act",
    .introduction = "An open incident may come to need a person, as when a gate blocks the move "
                    "that it has announced. Such a call counts once it has lasted a few seconds.",
    .state_words = call_words,
    .event_words = call_event_words,
    .state_count = CALL_COUNT,
    .rows = call_rows,
    .row_count = ARRAY_LENGTH(call_rows),
};

uint8_t page_machine_next(const struct page_machine *machine, uint8_t state, uint8_t event) {
    for (uint32_t i = 0; i < machine->row_count; i++) {
        if (machine->rows[i].from == state && machine->rows[i].on == event) {
            return machine->rows[i].to;
        }
    }
    return state;
}
