/* The parts of the time until users are served. core/promise.h adds them up, and steps.def says to
 * which part each kind of step belongs. */
#ifndef CORE_PROMISE_PART_H
#define CORE_PROMISE_PART_H

/* The parts, in the order in which users wait for them. */
enum promise_part {
    PART_DETECTION, /* probes fail, a leader is elected, and the decision is committed */
    PART_CONFIRM,   /* the confirm window */
    PART_APPROVAL,  /* in mode `advise`, a person approves the move */
    PART_DEBTS,     /* the requests of an earlier move are made impossible */
    PART_LEASE,     /* the old region's lease runs out */
    PART_PROMOTION, /* the replica set gets its new primary, which takes a test write */
    PART_RUNBOOK,   /* the runbook `before_switch` */
    PART_COPIES,    /* enough copies start in the new region */
    PART_SWITCH,    /* the active region changes, and the changes of the records are sent */
    PART_SERVER,    /* an own zone's primary server, which has died with the region, returns */
    PART_DNS,       /* those changes reach all name servers */
    PART_TTL,       /* resolvers forget the old answer */
    PART_BALANCERS, /* without DNS records, load balancers notice the switch on the HTTP port */
    PART_COUNT
};

/* The part of a step that belongs to none. */
#define PART_NONE PART_COUNT

#endif
