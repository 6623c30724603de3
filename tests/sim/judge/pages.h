/* The receiver of pages, a webhook that every node reaches unless its region is cut off; and
 * invariant 30, judged by what that receiver has got. */
#ifndef SIM_PAGES_H
#define SIM_PAGES_H

#include "base/alarm.h"
#include "outside/target.h"

#define PAGES_URL "http://pages.sim/"

/* The manual says of `suspect` and `moving` that nobody has to act. */
#define CALLS_FOR_HELP                                                                             \
    (ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_APPROVAL_WANTED) |         \
     ALARM_BIT(ALARM_MOVE_STOPPED))

/* --- pages.c --- */

struct sim_pages *pages_create(struct sim *sim);
void pages_destroy(struct sim_pages *pages);
void pages_send(struct sim_pages *pages, struct sim_node *node, const struct sim_request *request,
                sim_reply_function function, void *context);
bool pages_are_reached(const struct sim_node *node);
/* The alarms about the service whose incidents have been open at some time since then, as bits. */
uint64_t pages_about(const struct sim_pages *pages, const char *service, uint64_t since_us);
/* The alarms that count for an outage that began then: those that are open, have been triggered
 * since, or were resolved only seconds ago. */
uint64_t pages_of_outage(const struct sim_pages *pages, const char *service, uint64_t since_us);
/* Whether some running node has a cause for the alarm now. */
bool pages_is_held(const struct sim *sim, const char *service, enum alarm alarm);
/* Whether a page of an open incident about the service contains these words. */
bool pages_mention(const struct sim_pages *pages, const char *service, const char *words);
/* When the last page of that alarm arrived; 0: none has. */
uint64_t pages_last_us(const struct sim_pages *pages, const char *service, enum alarm alarm);
/* What the first page of that alarm said; "": there was none. */
const char *pages_text(const struct sim_pages *pages, enum alarm alarm);
/* The command of the newest open page, and when it arrived; 0: no open page has a command. */
const char *pages_newest_command(const struct sim_pages *pages, uint64_t *ret_sent_us);
/* The node is lost, and with it the list of the incidents that it must end. As the manual says, a
 * person resolves those that no other node has sent. */
void pages_forget_sender(struct sim_pages *pages, const struct sim_node *node);
/* Once a second: without faults, an incident that no node holds any more must end. */
void pages_judge_ends(struct sim_pages *pages);

/* --- outages.c --- */

/* A service whose users have no service, as the world knows it. */
struct sim_outage {
    uint64_t since_us; /* 0: there is none */
    uint32_t region;
    uint64_t steps, progress_us;         /* a digest of its move, and when that changed last */
    uint64_t seen_us[SIM_NODE_MAX];      /* since when each node could have paged; 0: it can't */
    uint64_t seen_in_life[SIM_NODE_MAX]; /* of that node */
    uint64_t known_steps[SIM_NODE_MAX],
        learnt_us[SIM_NODE_MAX]; /* the digest, as each node has it */
    uint64_t shown_us;           /* when `status` last said all that it must */
    char status[512];            /* its last summary */
};

/* Judges from now on. */
void judge_outages_begin(struct sim *sim);
/* Somebody has been asked for help, and `status` says why. */
bool judge_outage_is_told(struct sim *sim, uint32_t service);
/* How long a node may see an outage before that must be so. */
uint64_t judge_outage_within_us(struct sim *sim, uint32_t service);

/* --- long_outage.c --- */

/* The end of a world: an active region fails, and something keeps its services there. */
void long_outage(struct sim *sim);

#endif
