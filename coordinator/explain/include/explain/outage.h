/* Whether a service's active region is down, why the service stays there, and what a person can
 * type. The rows of concerns, a service's state and `explain` all ask here. */
#ifndef EXPLAIN_OUTAGE_H
#define EXPLAIN_OUTAGE_H

#include "explain/concerns.h"
#include "explain/preview.h"

enum outage_stage {
    OUTAGE_NONE,       /* the region serves, or the service is moving, or isn't managed */
    OUTAGE_UNDECIDED,  /* nodes see the region down, and no confirm window runs */
    OUTAGE_CONFIRMING, /* the window runs */
    OUTAGE_ASKS,       /* confirmed; only an approval is missing */
    OUTAGE_BLOCKED     /* confirmed; a gate holds the move */
};

struct outage {
    enum outage_stage stage;
    uint32_t service, region;
    struct votes votes;
    uint32_t down_nodes, up_nodes; /* bits of places: who sees the region so */
    bool is_alone;                 /* without a quorum: only this node's own probes count */
    bool of_errors;                /* the region answers, but too many probes fail */
    uint64_t since_index;          /* of the log; UINT64_MAX: nothing of the outage is committed */
    uint64_t since_wall_ms;        /* 0: not known */
};

/* False: OUTAGE_NONE. */
bool outage_judge(const struct facts *facts, uint32_t service, struct outage *ret);

/* The same question of a region that the service could move to. */
bool outage_looks_down(const struct facts *facts, uint32_t service, uint32_t region);

/* Every other region where the service may run looks down, too. */
bool outage_is_everywhere(const struct facts *facts, const struct outage *outage);

/* A person has rejected the move, or has vetoed it since the outage began. */
bool outage_is_declined(const struct facts *facts, const struct outage *outage);

/* These three append to the text. "us-east-1 is down", or "looks down" while votes are missing: */
void outage_say_down(const struct facts *facts, const struct outage *outage,
                     char text[CONCERN_TEXT_SIZE]);
/* " (check api: status 503)"; nothing where this node knows no failing check: */
void outage_say_evidence(const struct facts *facts, const struct outage *outage,
                         char text[CONCERN_TEXT_SIZE]);
/* "a veto by alice holds it; cooldown lasts until 03:37:20Z". False: nothing holds the move. */
bool outage_say_why(const struct facts *facts, const struct outage *outage,
                    char text[CONCERN_TEXT_SIZE]);

/* The failover that a person could run now without risking data or a dead target. False: there is
 * none, and `explain` must show the choices. */
bool outage_find_way_out(const struct facts *facts, const struct outage *outage,
                         char command[CONCERN_TEXT_SIZE]);

/* The same towards a given region, whatever the votes say. */
bool outage_find_failover(const struct facts *facts, uint32_t service, uint32_t to,
                          char command[CONCERN_TEXT_SIZE]);

/* How many regions' nodes can still fall silent before the service's active region can't be voted
 * down any more; -1: it can't now. A node that is making its first probes counts. */
int outage_spare_observers(const struct facts *facts, uint32_t service);
/* The least of all managed services; with `automatic_only`, without those in mode observe.
 * INT_MAX: there is no such service. */
int outage_least_spare_observers(const struct facts *facts, bool automatic_only);

#endif
