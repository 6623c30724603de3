/* Says what a service's users get now. Each page and the first line of `status` begin with that,
 * because it decides whether a person must hurry. */
#ifndef EXPLAIN_USERS_H
#define EXPLAIN_USERS_H

#include "explain/facts.h"

/* From good to bad. */
enum users_get {
    USERS_SERVED,       /* their region passes its checks, and has what it needs */
    USERS_SEEM_SERVED,  /* its checks fail, but `public_url` works */
    USERS_UNKNOWN,      /* this node can't tell */
    USERS_MAY_FAIL,     /* something is wrong that the checks don't measure */
    USERS_SOME_FAIL,    /* many probes fail */
    USERS_LACK_LEASE,   /* their region has no lease, which perhaps only workers need */
    USERS_CANNOT_WRITE, /* their region has neither the lease nor the primary */
    USERS_SEEM_UNSERVED /* its checks fail, which may also be the checks' fault */
};

/* `alarms` are those that are known to hold for the service, as bits. */
enum users_get users_judge(const struct facts *facts, uint32_t service, uint64_t alarms);

/* Appends a sentence such as "Users of shop can't write. ", about one service or, with NONE_INDEX,
 * about those that fare worst. `alarms` has each service's alarms, or is NULL. */
void users_say(const struct facts *facts, uint32_t only, const uint64_t *alarms, char *text,
               size_t size);

#endif
