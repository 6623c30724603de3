/* Decides whether to tell people that a service's active region is down, why the service stays
 * there, and which command would move it. The concerns, the service's state in `status`, and
 * `noctuactl explain` all call these functions, so that they agree. */
#ifndef EXPLAIN_OUTAGE_H
#define EXPLAIN_OUTAGE_H

#include "explain/concern.h"
#include "explain/facts.h"

enum outage_stage {
    /* No outage is reported. The region works, a move is already taking the service out of it, or
     * Noctua doesn't manage the service. */
    OUTAGE_NONE,
    /* Some nodes see the region down, but too few regions vote it down. */
    OUTAGE_UNDECIDED,
    OUTAGE_CONFIRMING, /* the confirm window is running */
    OUTAGE_ASKS,       /* the outage is confirmed, and only an approval is missing */
    OUTAGE_BLOCKED     /* the outage is confirmed, but a failing gate blocks the move */
};

struct outage {
    enum outage_stage stage;
    uint32_t service, region;
    struct votes votes;
    /* Bit masks of the nodes that see the region down, and of those that see it up. */
    uint32_t down_nodes, up_nodes;
    /* True if this node has no quorum. It then judges the region by its own probes alone. */
    bool is_alone;
    /* True if the outage consists of errors: the region answers, but too many of its probes
     * fail. */
    bool of_errors;
    /* The index of the log entry at which the outage began; UINT64_MAX if no committed entry shows
     * the outage yet. */
    uint64_t since_index;
    uint64_t since_wall_ms; /* 0 if unknown */
};

/* Describes the service's outage in *ret. Returns false if there is none (OUTAGE_NONE). */
bool outage_judge(const struct facts *facts, uint32_t service, struct outage *ret);

/* Returns whether a region looks down for the service: a majority votes it down, or some node sees
 * it down and no majority contradicts that node. The region may be a standby. A cold standby
 * that is only starting doesn't look down. */
bool outage_looks_down(const struct facts *facts, uint32_t service, uint32_t region);

/* Whether the region's nodes are silent, and no probe shows it alive. A cold standby passes the
 * gates unseen, so its silent nodes are the only sign that it is dead. */
bool outage_standby_is_silent(const struct facts *facts, uint32_t service, uint32_t region);

/* Counts the votes on a region as people are shown them. A node that has lost its quorum knows only
 * old votes, so all of them are unknown there. */
void outage_count_votes(const struct facts *facts, uint32_t service, uint32_t region,
                        struct votes *ret);
/* Returns a node's opinion of a region as people are shown it. A node that has lost its quorum
 * knows only its own. */
enum opinion_value outage_opinion_of(const struct facts *facts, uint32_t service, uint32_t region,
                                     uint32_t node);

/* Returns true if the service may run in other regions, and all of them look down too. */
bool outage_is_everywhere(const struct facts *facts, const struct outage *outage);

/* Like state_has_persons_veto_after, but ignores a veto that has outlasted its time, as it does
 * without a quorum. */
bool outage_has_veto_after(const struct facts *facts, uint32_t service, uint64_t index);

/* Returns true if a person has rejected the move, or has vetoed moves since the outage began. */
bool outage_is_declined(const struct facts *facts, const struct outage *outage);

/* Appends "us-east-1 is down" to `text`, or "us-east-1 looks down" while too few regions vote it
 * down. If the region answers but too many probes fail, it describes these errors instead. */
void outage_say_down(const struct facts *facts, const struct outage *outage,
                     char text[CONCERN_TEXT_SIZE]);
/* Appends the name and the error of a check that fails in the outage's region, for example " (check
 * api: status 503)". Appends nothing if this node knows of no failing check. */
void outage_say_evidence(const struct facts *facts, const struct outage *outage,
                         char text[CONCERN_TEXT_SIZE]);
/* Appends why the service doesn't move, such as "alice vetoed moves 5m ago; gate cooldown blocks
 * the move until 03:37:20Z". Returns false if nothing blocks the move. */
bool outage_say_why(const struct facts *facts, const struct outage *outage,
                    char text[CONCERN_TEXT_SIZE]);

/* Writes the command for a failover that a person could run now to end the outage. It suggests only
 * a failover that risks no data and whose destination is alive. Returns false if there is no such
 * failover; the person must then look at the choices in `noctuactl explain`. */
bool outage_find_way_out(const struct facts *facts, const struct outage *outage,
                         char command[CONCERN_TEXT_SIZE]);

/* Like outage_find_failover, but the command may skip the gate replication_lag. Whoever shows that
 * command must say which writes it risks. */
bool outage_find_lossy_failover(const struct facts *facts, uint32_t service, uint32_t to,
                                char command[CONCERN_TEXT_SIZE]);

/* Writes the command for a failover to region `to`, and returns true. Returns false instead if that
 * failover would risk data or lead to a dead region. This function suggests the failover even if
 * some regions vote that the active region is up, which outage_find_way_out doesn't do. */
bool outage_find_failover(const struct facts *facts, uint32_t service, uint32_t to,
                          char command[CONCERN_TEXT_SIZE]);

/* The same for a switchover, which is the advice about a region that still answers. Its users must
 * not lose their service while the destination starts, or if DNS can't follow. */
bool outage_find_switchover(const struct facts *facts, uint32_t service, uint32_t to,
                            char command[CONCERN_TEXT_SIZE]);

/* Returns how many more regions could stop voting before the group becomes unable to vote an active
 * region down. For example, the result is 1 if three regions vote and two votes are needed. A node
 * that is still making its first probes is treated as able to vote.
 *
 * The number is computed for each managed service, and the smallest is returned. Returns -1 if too
 * few regions vote already, and INT_MAX if no service is managed.
 *
 * A screen doesn't count a node that it shows as silent, although the node's votes last for some
 * more seconds. An alarm (`for_alarm`) goes by the committed votes, because one broken link
 * silences a node only here, and it ignores services in mode observe. */
int outage_least_spare_observers(const struct facts *facts, bool for_alarm);

/* If that number is -1 for some services but not for all, writes words that limit a statement about
 * failovers to them, such as " of shop and 2 more". Otherwise writes "". Returns `text`. */
const char *outage_scope_of_missing_votes(const struct facts *facts, bool for_alarm,
                                          char text[CONCERN_TEXT_SIZE]);

/* If there is a reason to doubt that a move would end the service's trouble, appends that reason
 * and returns true. Pages and `status` then advise no move, but `explain` still lists the moves. */
bool outage_say_doubt(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]);

#endif
