/* What Route 53 does with a service's records, as the leader saw it. People are told of it; no
 * decision rests on it. */
#ifndef CORE_DNS_H
#define CORE_DNS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/* The last of these that holds for a record counts for the service. */
enum answers_result {
    ANSWERS_OFF, /* the node asks no name server, or there is no record to ask for */
    ANSWERS_RIGHT,
    ANSWERS_PRIVATE, /* a private zone has no name server that could be asked */
    ANSWERS_NOT_YET,
    ANSWERS_UNVERIFIED, /* no answer, or one that belongs to no region */
    ANSWERS_ELSEWHERE,
};

/* Where the name servers send users. */
struct dns_answers {
    uint64_t asked_ms; /* CLOCK_BOOTTIME */
    enum answers_result result;
    bool may_be_cached; /* the configuration names the server, which may be a resolver */
    char words[REASON_SIZE];
};

/* The last of these that holds for a record set counts for its region. */
enum set_check_result {
    SET_CHECK_NONE, /* the set has no health check */
    SET_CHECK_PASSES,
    SET_CHECK_OPAQUE, /* Route 53's API doesn't tell the status of this type of check */
    SET_CHECK_UNREAD,
    SET_CHECK_FAILS,
};

/* Route 53's health check of a weighted or failover record set. */
struct set_check {
    enum set_check_result result;
    char words[REASON_SIZE];
};

struct set_checks {
    uint64_t read_ms; /* CLOCK_BOOTTIME; 0: not read yet */
    struct set_check regions[REGION_MAX];
};

struct dns_facts {
    const struct set_checks *checks; /* NULL: the service has only simple records */
    struct dns_answers answers;
};

#endif
