/* The parts of the time until users are served. core/promise.h adds them up, and steps.def says to
 * which part each kind of step belongs. */
#ifndef CORE_PROMISE_PART_H
#define CORE_PROMISE_PART_H

/* The parts of the time until users are served by the new region, in the order in which they
 * happen. */
enum promise_part {
    PART_DETECTION, /* probes fail, a leader is elected, and the decision is committed */
    PART_CONFIRM,   /* the confirm window */
    PART_APPROVAL,  /* in mode `advise`, a person approves the move */
    PART_DEBTS,     /* fences are replaced, so that late requests of an earlier move fail */
    PART_LEASE,     /* the old region's lease runs out */
    PART_PROMOTION, /* the replica set gets its new primary, which takes a test write */
    PART_RUNBOOK,   /* the runbook `before_switch` */
    PART_COPIES,    /* enough pods, tasks or instances start in the new region */
    PART_SWITCH,    /* the active region changes, and the changes of the records are sent */
    PART_SERVER,    /* DNS can't be changed, or an own zone's primary dies with the region */
    PART_DNS,       /* the changed records reach all name servers */
    PART_TTL,       /* resolvers forget the old answer */
    /* For a service without DNS records, load balancers learn of the switch by polling the nodes'
     * HTTP port. */
    PART_BALANCERS,
    PART_COUNT
};

/* In steps.def, marks a kind of step whose duration isn't added to any part of the time until users
 * are served. Users don't wait for such a step, or its time is already counted with another step or
 * with its DNS zone. */
#define PART_NONE PART_COUNT

#endif
