/* The input of everything in `explain`: what the daemon knows at one moment. That is the committed
 * state, and the things that only this process knows, such as its links and its last readings of
 * targets.
 *
 * main/facts.c fills a `struct facts` in on the main loop. The structure owns nothing that it
 * points to, and a function that receives the facts must not keep them after it returns. */
#ifndef EXPLAIN_FACTS_H
#define EXPLAIN_FACTS_H

#include <stdint.h>

#include "base/alarm.h"
#include "config/config.h"
#include "config/name_findings.h"
#include "config/sources.h"
#include "core/dns.h"
#include "core/policy.h"
#include "core/restart_strategy.h"
#include "core/state.h"
#include "readings/latch_survey.h"
#include "readings/probes.h"
#include "readings/readings.h"

/* If this node's last contact with a quorum is older than this, its HTTP endpoint /readyz answers
 * 503. */
#define QUORUM_RECENT_MS 10000

/* This process's link to another node. */
struct link_facts {
    /* True if the link is connected. In the array element for this node itself, it is always
     * true. */
    bool up;
    /* True if the other node is still joining the group: it receives the log, but has no vote
     * yet. */
    bool joining;
    /* The index of the last Raft log entry that the other node has received. Only the leader knows
     * it; 0 if unknown. */
    uint64_t match_index;
};

/* Another node that this node's configuration names as a peer, but that isn't among the group's
 * nodes in the committed state (state->nodes). */
struct stranger_facts {
    char name[NAME_SIZE];
    /* `up` is true if the link to that node is connected. `joining` is true if that node receives
     * the log, but has no vote yet. */
    bool up, joining;
    uint64_t match_index;
};

/* A region's lease for a service. This node keeps it so that it can answer the applications that
 * ask its HTTP port whether they may write. */
struct lease_facts {
    /* The service's name. It is "" if this element of the array facts->leases is unused. */
    char service[NAME_SIZE];
    char region[NAME_SIZE];
    /* `until_ms` is the time at which the lease expires, on CLOCK_BOOTTIME. */
    uint64_t epoch, until_ms;
};

/* How long a service's open execution has been waiting, as this node has measured it. */
struct waiting_facts {
    /* The index of the first step that is waiting although it should end quickly. Steps that
     * normally take long, such as scaling up, are ignored. */
    uint32_t step;
    /* How long the step with the index `step` has been waiting. It is 0 if no step is waiting. */
    uint64_t for_ms;
    /* How long the move as a whole has made no progress, as course_progress defines progress. */
    uint64_t stalled_ms;
};

/* Describes a failed delivery of a message. `receiver` names a receiver from the spec's `notify`
 * that didn't get its last message, and `words` says why. */
struct receiver_trouble {
    char receiver[NAME_SIZE], words[REASON_SIZE];
};

/* The result of sending one message to one receiver. The message was either a test, or was sent by
 * a step of a runbook. */
struct receiver_answer {
    const char *kind;
    struct marked_text words;
    bool is_good;
    char receiver[NAME_SIZE];
};

/* The answers to one node's test alarm: PagerDuty's, the webhook's, and an unusable secret. */
#define ALARM_ANSWER_MAX 4

struct facts { /* NOLINT(clang-analyzer-optin.performance.Padding): grouped by subject */
    const struct state *state;
    /* What the leader passes to the failover policy, such as the reports of all nodes. It is NULL
     * if this node isn't the leader. */
    const struct policy_input *policy;
    const struct report *own_report; /* this node's last report; NULL before the first */
    const char *node;                /* this node's name */
    const char *version;             /* Noctua's version */
    /* The control hosts, which this node probes to test its own network. */
    const struct config_address *control;
    uint32_t control_count;
    uint64_t now_ms;  /* CLOCK_BOOTTIME */
    uint64_t wall_ms; /* CLOCK_REALTIME */

    /* True if this node is the leader and has finished taking over. A new leader first appends two
     * log entries: an empty one that Raft requires (the barrier), and a LEADER entry that announces
     * the new leader. It has finished taking over when it has applied both. */
    bool leads;
    uint64_t leader_id; /* 0 if no leader is known */
    uint64_t term;      /* the Raft term */
    /* True if this node has applied every log entry that it knows to be committed. */
    bool caught_up;
    /* True if `caught_up` has been true at least once since this process started. Until then the
     * node is still replaying its log, and its state may be old. During that time the HTTP
     * endpoints about services answer 503, or repeat stored answers (see `repeats_routes`). */
    bool was_caught_up;
    /* True while this node's own state is damaged. `was_caught_up` is then false again. */
    bool is_damaged;
    bool is_told_removed; /* a peer refuses this node because it was removed from the group */
    /* When this node was last in contact with a quorum, on CLOCK_BOOTTIME. For a follower, any
     * contact with the leader is enough. It is 0 if there was no such contact since the start. */
    uint64_t quorum_contact_ms;
    /* True if the field `state` was built from all log entries on this node's disk, and isn't the
     * state that the node has applied. That is done to have something to show while a restarted
     * node hasn't caught up with the group yet. */
    bool is_from_disk;
    /* If `is_from_disk` is true, this says how old the state from the disk is. It is UINT64_MAX if
     * the age is unknown. */
    uint64_t disk_age_ms;
    /* True if this node has restarted, hasn't caught up with the log yet, and answers from stored
     * data meanwhile. Its HTTP endpoints then name the active regions that they named before the
     * restart. */
    bool repeats_routes;
    /* True if these facts are used to answer a request on the HTTP port. Anybody can read that port
     * without a certificate, so the answer must not include text from other systems
     * (shown_text.h). */
    bool for_http;
    struct link_facts links[NODE_MAX]; /* indexed like state->nodes */
    /* Bit n stands for state->nodes[n]. `missing_peers` has the nodes that the key `peers` of this
     * node's file lacks. `refused_links` has those whose last link to this node ended because one
     * side refused the other. */
    uint32_t missing_peers, refused_links;
    /* Why this node's link to each node is down, or NULL. The text may come from outside. */
    const char *link_errors[NODE_MAX];
    struct stranger_facts strangers[NODE_MAX];
    const char *stranger_link_errors[NODE_MAX]; /* like link_errors, for `strangers` */
    uint32_t stranger_count;
    /* Every node whose address this node knows, itself included. */
    struct peer_facts {
        const char *name, *host;
        uint16_t port;
    } peers[NODE_MAX];
    uint32_t peer_count;
    int api_port_offset;     /* this node's port for operators, minus its port for peers */
    uint64_t last_log_index; /* the index of the last entry in this node's Raft log */
    /* How many lines of the daemon's log output (standard error) were dropped. */
    uint64_t dropped_line_count;
    /* What the leader has read of outside systems. It is never NULL: on any other node, it points
     * to `readings_none`. The functions facts_read_* below give its values. */
    const struct readings *readings;
    /* The services whose lease a region may hold now, as bits. Only the leader knows them. */
    uint64_t leased_services;
    /* The alarms that have been raised on this node and haven't ended, as bit masks: one for the
     * group, and one for each service. */
    uint64_t group_alarms, service_alarms[SERVICE_MAX];
    /* True if this node has nothing left to deliver about its alarms: every receiver has been
     * notified of each alarm that began, and of each alarm that ended. */
    bool alarms_told;
    /* How long each of these four problems must last before its alarm is sent. The values come from
     * this node's configuration. */
    struct {
        uint32_t no_quorum_ms, not_ready_ms, pause_forgotten_ms, primary_elsewhere_ms;
    } page_after;
    /* The leases that this node has. The array has SERVICE_MAX elements, but they aren't in the
     * order of the spec's services, so search it by the service's name. The pointer may be NULL. */
    const struct lease_facts *leases;
    struct primary_facts primaries[SERVICE_MAX]; /* indexed by service */
    struct waiting_facts waiting[SERVICE_MAX];   /* indexed by service */
    /* The recent results of this node's checks. They are filled in only when the facts are gathered
     * for the HTTP endpoints. */
    const struct probe_facts *probes;
    uint32_t probe_count;
    uint32_t trouble_count;
    /* The receivers to which a message couldn't be delivered. Only the leader knows them. */
    const struct receiver_trouble *troubles;
};

/* Returns the time since the last contact with a quorum, or UINT64_MAX if none is known. */
static inline uint64_t facts_age_ms(const struct facts *facts) {
    if (facts->is_from_disk) {
        return facts->disk_age_ms;
    }
    if (facts->quorum_contact_ms == 0) {
        return UINT64_MAX;
    }
    return facts->now_ms > facts->quorum_contact_ms ? facts->now_ms - facts->quorum_contact_ms : 0;
}

/* Returns whether this node's HTTP endpoints may say which region is active. If not, they answer
 * 503. */
static inline bool facts_give_routes(const struct facts *facts) {
    return facts->was_caught_up || facts->repeats_routes;
}

/* Returns whether the alarm has been raised and hasn't ended yet. A `service` of NONE_INDEX asks
 * about the alarm for the whole group. */
static inline bool facts_has_alarm(const struct facts *facts, enum alarm alarm, uint32_t service) {
    uint64_t alarms = service == NONE_INDEX ? facts->group_alarms : facts->service_alarms[service];
    return (alarms & ALARM_BIT(alarm)) != 0;
}

/* --- the leader's readings --- */

/* Returns the same facts for an answer of the HTTP port. */
static inline struct facts facts_for_http(const struct facts *facts) {
    struct facts for_http = *facts;
    for_http.for_http = true;
    return for_http;
}

/* Each of these is the function of readings/readings.h for facts->readings and facts->state. */

static inline struct target_facts facts_read_target(const struct facts *facts, uint32_t service,
                                                    const char *zone) {
    return readings_target(facts->readings, facts->state, service, zone);
}

static inline struct copies_facts facts_read_copies(const struct facts *facts, uint32_t service,
                                                    uint32_t capacity, uint32_t region) {
    return readings_copies(facts->readings, facts->state, service, capacity, region);
}

static inline struct latch_facts facts_read_latch(const struct facts *facts, uint32_t service) {
    return readings_latch(facts->readings, facts->state, service);
}

static inline struct dns_facts dns_find_facts(const struct facts *facts, uint32_t service) {
    return readings_dns(facts->readings, facts->state, service);
}

static inline struct served_facts served_find_facts(const struct facts *facts, uint32_t service) {
    return readings_served(facts->readings, facts->state, service);
}

static inline struct backup_facts facts_read_backup(const struct facts *facts, uint32_t service,
                                                    uint32_t backup) {
    return readings_backup(facts->readings, facts->state, service, backup);
}

static inline struct marked_text facts_read_step_trouble(const struct facts *facts,
                                                         uint32_t service, uint32_t step) {
    return readings_step_trouble(facts->readings, facts->state, service, step);
}

static inline struct marked_text facts_read_run_trouble(const struct facts *facts,
                                                        uint64_t number) {
    return readings_run_trouble(facts->readings, number);
}

#endif
