/* The words for the parts of an outlook (explain/outlook.h) that several screens share. Each
 * function whose name has "say" appends to `text`, and ends without a full stop. */
#ifndef EXPLAIN_OUTLOOK_WORDS_H
#define EXPLAIN_OUTLOOK_WORDS_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/outlook.h"

const char *service_state_word(enum service_state state);

/* --- the next failover --- */

/* Returns "move", "ask", "wait" or "stay"; NULL for NEXT_UNJUDGED. */
const char *next_action_word(const struct next *next);
/* "in 20s", "in 20s to 35s", "within 15s", or "once that is confirmed" if the time is unknown. */
void next_say_when(const struct next *next, char text[CONCERN_TEXT_SIZE]);
/* ", but that may fail (not ready: zone Z1)", or nothing if there are no faults. */
void next_say_faults(const struct next *next, char text[CONCERN_TEXT_SIZE]);
/* "moves to us-west-2 in 20s", and the faults. The action must not be NEXT_STAYS. */
void next_say(const struct state *state, const struct next *next, char text[CONCERN_TEXT_SIZE]);

/* The first obstacle, as OBSTACLE_TABLE has it. All three are NULL if there is no obstacle, and
 * `in_table` is also NULL for a gate. */
struct obstacle_words {
    const char *code, *in_table, *on_web_page;
};
struct obstacle_words next_obstacle_words(const struct next *next);

/* Lists all obstacles in an outage, such as "alice vetoed moves 5m ago; gate cooldown blocks the
 * move until 03:37:20Z". */
void outlook_say_obstacles(const struct facts *facts, const struct outlook *outlook,
                           char text[CONCERN_TEXT_SIZE]);

/* What the service does without its holds, such as "moves to us-west-2 at once". */
void held_move_say(const struct state *state, const struct held_move *move,
                   char text[CONCERN_TEXT_SIZE]);

/* --- advice --- */

/* The outlook must have a doubt. */
void outlook_say_doubt(const struct state *state, const struct outlook *outlook,
                       char text[CONCERN_TEXT_SIZE]);

struct decision_words {
    char why[CONCERN_TEXT_SIZE];
    const char *purpose; /* the words before `command`, without a capital letter */
    const char *opening; /* the same words at the start of a sentence */
    char command[CONCERN_TEXT_SIZE];
};
/* Returns false if the outlook has no decision. */
bool outlook_describe_decision(const struct facts *facts, const struct outlook *outlook,
                               struct decision_words *ret);

/* --- the open move --- */

struct course_words {
    char why[CONCERN_TEXT_SIZE];   /* "us-west-2 is down" */
    char users[CONCERN_TEXT_SIZE]; /* "Users are in us-east-1, which is up and has the lease" */
    char next[CONCERN_TEXT_SIZE];  /* "The move goes on when ..." */
    const char *purpose;           /* the words before `command`, such as "To approve" */
    char command[CONCERN_TEXT_SIZE];
};
/* Returns false if the outlook has no course. */
bool outlook_describe_course(const struct facts *facts, const struct outlook *outlook,
                             struct course_words *ret);
/* Why the move waits, where the users are, and what happens next, with full stops between them. */
void course_say(const struct course_words *words, char text[CONCERN_TEXT_SIZE]);
/* In which region the service's users are, and which region has the lease. This also works if the
 * service has no open move. */
void course_say_users(const struct state *state, uint32_t service, char text[CONCERN_TEXT_SIZE]);
/* Returns the word for `turn` in JSON output, such as "undo", or "" for TURN_NONE. */
const char *course_turn_word(enum execution_turn turn);
/* Describes the open move as JSON. Returns NULL if the outlook has no course. */
json_t *course_document(const struct facts *facts, const struct outlook *outlook);

#endif
