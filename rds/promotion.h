/* Decides what a promotion does next, from the newest readings and from what it has sent. Pure.
 *
 * RDS's calls take no token and no condition, and its reads may be stale. So the program never
 * relies on its own memory alone, and is safe to run twice: it reads first, and waits for an
 * operation that is running. No request names a cluster that is read as the writer, because that
 * would cancel a switchover. */
#ifndef RDS_PROMOTION_H
#define RDS_PROMOTION_H

#include "api.h"

enum rds_move { RDS_MOVE_SWITCHOVER, RDS_MOVE_FAILOVER, RDS_MOVE_UNDO };

/* Times are of CLOCK_BOOTTIME, and 0 means never. Begin with a zeroed struct that has `move`,
 * `from` and `leads_to_users`. */
struct rds_promotion {
    enum rds_move move;
    const char *from;    /* the region that the move leaves, or NULL */
    bool leads_to_users; /* the users are in the destination already */
    /* Noctua votes the region of rds_promotion_writer dead. The caller keeps this up to date. */
    bool is_writer_dead;

    bool has_read;                  /* some reading of the destination has succeeded */
    bool has_seen_operation;        /* one that leads to the destination */
    enum rds_change change;         /* the last request */
    bool is_accepted, is_forbidden; /* the answer to it */
    uint64_t sent_ms;               /* when the last request ended that may have taken effect */
    uint64_t unanswered_ms;         /* when the last request ended that got no answer */
    uint64_t refused_since_ms, last_refused_ms, unread_since_ms, primary_since_ms;
    uint64_t overtake_ms;    /* when a failover may next be sent into a running switchover */
    uint64_t source_down_ms; /* since when the writer's region isn't read as primary */
    uint64_t next_send_ms;
    uint64_t paused_until_ms; /* no switchover is requested earlier, because AWS abandoned one */
    uint32_t failures, abandonments;
    struct error trouble; /* why the last request or reading has failed */
};

enum rds_next { RDS_WAIT, RDS_SUCCEED, RDS_GIVE_UP, RDS_SEND };

struct rds_decision {
    enum rds_next next;
    enum rds_change change; /* for RDS_SEND, like `at` */
    const char *at;
    char words[2 * ERROR_MESSAGE_MAX]; /* for the runbook's output */
};

/* Returns the region whose writes the promotion could lose, or NULL if that is unknown. */
const char *rds_promotion_writer(const struct rds_promotion *promotion,
                                 const struct rds_facts *there);

/* Returns the old writer's region if the decision needs a reading of it, and otherwise NULL. A
 * failover never does, because that region may be dead. */
const char *rds_promotion_source(const struct rds_promotion *promotion,
                                 const struct rds_facts *there);

/* `there` is the destination's reading, or NULL if that has failed. `source` is the reading of the
 * region that rds_promotion_source has named, or NULL if that has failed or wasn't needed. After a
 * failure, promotion->trouble must say why. */
struct rds_decision rds_promotion_decide(struct rds_promotion *promotion,
                                         const struct rds_facts *there,
                                         const struct rds_facts *source, uint64_t now_ms);

/* Records the answer to a request. Unless AWS has accepted, promotion->trouble must say why. */
void rds_promotion_note(struct rds_promotion *promotion, enum rds_answer answer, uint64_t now_ms);

#endif
