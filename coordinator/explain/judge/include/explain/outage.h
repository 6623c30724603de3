/* Decides whether to tell people that a region is down, and how far an outage of a service's active
 * region has come. explain/outlook.h says what follows from the outage. */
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

/* Describes the service's outage in *ret. Returns false if there is none (OUTAGE_NONE).
 * Screens take the outage from the outlook. */
bool outage_judge(const struct facts *facts, uint32_t service, struct outage *ret);

/* Fills in the votes on any region, and which nodes see it down or up, but no stage. This node's
 * own opinion is taken from its latest probes, which are newer than its committed opinion. If this
 * node is alone, the other nodes' committed opinions are out of date, and count as unknown. */
void outage_of_region(const struct facts *facts, uint32_t service, uint32_t region,
                      struct outage *ret);
/* Whether enough regions vote for a failover, by votes that this node can trust. */
bool outage_is_voted_down(const struct outage *outage);
/* Whether the verdict is "down", or there is no verdict and some node sees the region down. */
bool outage_is_apparent(const struct outage *outage);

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

#endif
