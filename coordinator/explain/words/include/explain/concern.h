/* A concern is one thing that a person should know, such as an outage or a veto. This header has
 * its structure, and the functions that write its texts. explain/concerns.h finds the concerns. */
#ifndef EXPLAIN_CONCERN_H
#define EXPLAIN_CONCERN_H

#include <stddef.h>
#include <stdint.h>

#include "base/advice.h"
#include "base/alarm.h"

#define CONCERN_TEXT_SIZE 512
static_assert(ADVICE_SIZE <= CONCERN_TEXT_SIZE, "a concern has room for every command");

enum concern_level {
    CONCERN_KNOW, /* information only: nobody has to act */
    /* A problem that needs no action yet, but will if it lasts. The level becomes CONCERN_NOW once
     * the concern's alarm has been sent. */
    CONCERN_SOON,
    CONCERN_NOW /* urgent: a person must look now, and `noctuactl status --check` fails */
};

struct outlook;

struct concern {
    /* Identifies the kind of concern by the number of its row in the table in concerns/concerns.c.
     * The number is below CONCERN_KIND_MAX, and may differ between versions of Noctua. */
    uint32_t kind;
    const char *word; /* the concern's short label, such as "BLOCKED" or "vetoed" */
    enum concern_level level;
    /* The service's index in the spec; NONE_INDEX if the concern is about the group or about all
     * services. */
    uint32_t service;
    const struct outlook *outlook; /* of that service (explain/outlook.h), or NULL */
    /* The index of the region that the concern is about: the region that is down, or the region
     * that a move leaves. It is NONE_INDEX if there is no such region. */
    uint32_t region;
    uint64_t since_wall_ms; /* when the concern began; 0 if unknown */

    /* The alarm that this node raises for the concern, or ALARM_NONE if it raises none. */
    enum alarm alarm;
    enum urgency urgency; /* of that alarm */
    /* The alarm is only sent once the concern has lasted this long without a break. */
    uint32_t page_after_ms;
    /* Lets an open alarm page people again, although an alarm normally pages only once. It is a
     * number that rises with each new event, such as the epoch of the latest repair of DNS records.
     * The alarm pages again if the number has risen since its last page. */
    uint64_t news;
    /* True if a person has rejected or vetoed the failover for this outage. That person knows about
     * the outage already. So this concern's alarm is only sent if no other alarm has been sent for
     * the same outage. */
    bool told_once;
    bool is_vetoed; /* only for the alarm `down`: a person's veto of any age is in force */
    /* True if the concern is left out of what people are shown. A hidden concern still raises its
     * alarm and keeps it open. */
    bool hidden;
    /* True if nobody can tell at the moment whether the concern holds. Such a concern is hidden and
     * has no text. It starts no alarm, but an earlier alarm stays open, or its delay runs on. */
    bool is_undecided;
    /* True if the concern announces an automatic move. Its page then ends as `sentence` does, with
     * the command that stops the move. */
    bool announces;
    uint64_t moves_wall_ms; /* the earliest time of the announced move */
    /* True if that move is so near that a person is woken for it, however often the service has
     * woken that person lately. */
    bool is_imminent;
    /* A number that stands for what the page says will happen next, such as "moves to us-west-2".
     * An open page is sent again if this number or the command changes, and stays changed for some
     * seconds. */
    uint32_t next_code;
    /* True if a person must now act. If that is new, the incident ends and
     * begins anew, because PagerDuty wakes nobody for a new text of an open incident. */
    bool needs_action;
    /* True if every service has left `region`, which is down, and the command puts that whole
     * region into maintenance. */
    bool is_region_empty;
    /* True if the summary of `status` leaves the sentence out when it tells of a failover. */
    bool is_expected_after_failover;

    /* A complete sentence about the concern that can be understood without any context, for example
     * "shop is between two regions." */
    char sentence[CONCERN_TEXT_SIZE];
    /* The next three fields locate the parts of the string `sentence`, if it ends with a command.
     * Take "shop is moving. To stop it: noctuactl cancel shop" as an example. `statement_length` is
     * the length of "shop is moving", `purpose` is "To stop it", and `command_offset` is the
     * position of "noctuactl". If the sentence has no command, `purpose` is NULL. */
    size_t statement_length, command_offset;
    const char *purpose;
    /* The details of the concern, which are shown after the service's name. This text doesn't end
     * with a full stop. */
    char text[CONCERN_TEXT_SIZE];
    /* The page's text before its command, if the alarm's own words (base/alarms.def) followed by
     * `text` wouldn't do. Its first words say what is wrong, and what happens next. */
    char page[CONCERN_TEXT_SIZE];
    /* A command line that would help a person in the present situation; "" if there is none. */
    char command[CONCERN_TEXT_SIZE];
};

/* Appends to one of a concern's texts, and keeps that text on one line. Whatever doesn't fit is cut
 * off. */
void concern_say(char text[CONCERN_TEXT_SIZE], const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Sets the command line that the concern suggests to the operator. Make `command` with the macro
 * ADVICE (base/advice.h). */
void concern_advise(struct concern *concern, const char *command);
/* Appends a suggested command to concern->sentence, in the form ". PURPOSE: COMMAND", as in ". To
 * stop it: noctuactl cancel shop". If `purpose` is "", the form is ": COMMAND". The function also
 * stores the positions of these parts in the concern, so that other code needn't parse the
 * sentence. `purpose` must be a string constant. */
void concern_offer(struct concern *concern, const char *purpose, const char *command);
/* Appends `words` to concern->sentence. Then it appends ". PURPOSE: COMMAND" as concern_offer does,
 * where COMMAND is concern->command, which the caller must have set before. */
void concern_end_sentence(struct concern *concern, const char *words, const char *purpose);
/* Returns how much of concern->page to show within `room`, so that no sentence is cut. */
size_t concern_page_length(const struct concern *concern, size_t room);
/* Begins concern->page with the concern's sentence, without its command or its full stop. */
void concern_begin_page(struct concern *concern);

#endif
