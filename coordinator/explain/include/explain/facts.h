/* The input of everything in `explain`: what the daemon knows at one moment. That is the committed
 * state, and the things that only this process knows, such as its links and its last readings of
 * targets.
 *
 * main/facts.c fills a `struct facts` in on the main loop. The structure owns nothing that it
 * points to, and a function that receives the facts must not keep them after it returns. */
#ifndef EXPLAIN_FACTS_H
#define EXPLAIN_FACTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/alarm.h"
#include "yaml/config.h"
#include "core/dns.h"
#include "core/policy.h"
#include "core/restart_strategy.h"
#include "core/state.h"

/* If this node's last contact with a quorum is older than this, its HTTP endpoint /readyz answers
 * 503. */
#define QUORUM_RECENT_MS 10000

/* This process's link to another node. */
struct link_facts {
    bool up;      /* always true for this node itself */
    bool joining; /* the node receives the log, but has no vote yet */
    /* The index of the last Raft log entry that the other node has received. Only the leader knows
     * it; 0 if unknown. */
    uint64_t match_index;
};

/* One check of one region, as this node sees it. */
struct probe_facts {
    uint32_t service, region; /* indexes in the spec */
    const char *check;
    /* `state` is UP, DOWN or UNKNOWN. A single probe needn't change it: the check's `rise` says how
     * many probes in a row must succeed to make it UP, and `fall` how many must fail to make it
     * DOWN. */
    enum opinion_value state;
    /* The result of the last probe, as a code from the probe module's table of results; "" before
     * the first result. */
    const char *code;
    uint32_t http_status; /* 0 if there was no HTTP response */
    uint32_t duration_ms; /* of the last probe */
    uint64_t failing_ms;  /* how long the check has been failing; 0 if it passes */
    /* The share of failed probes now, and its highest value in the last 24 hours. */
    uint32_t errors_percent, errors_day_percent;
};

/* Another node that this node's configuration names as a peer, but that isn't among the group's
 * nodes in the committed state (state->nodes). */
struct stranger_facts {
    char name[NAME_SIZE];
    bool up, joining; /* as in struct link_facts */
    uint64_t match_index;
};

/* A lease that this node holds for the applications that poll its HTTP port. */
struct lease_facts {
    char service[NAME_SIZE]; /* "" if this slot holds no lease */
    char region[NAME_SIZE];
    uint64_t epoch, until_ms; /* CLOCK_BOOTTIME */
};

/* Where a service's replica set takes writes, as this node observed it. */
struct primary_facts {
    bool is_watched;   /* the service has a replica set */
    uint32_t region;   /* index in the spec; NONE_INDEX if no primary is known */
    uint64_t until_ms; /* CLOCK_BOOTTIME at which this observation becomes stale */
};

/* The leader's last reading of one of a service's targets: a zone, the latch, or the fence of its
 * replica set. */
struct target_facts {
    enum {
        TARGET_NOT_READ,
        TARGET_RIGHT,
        TARGET_FOREIGN,
        TARGET_UNREADABLE,
        TARGET_IMMOVABLE /* the target is correct now, but a move would be refused */
    } result;
    uint64_t read_ms;  /* CLOCK_BOOTTIME */
    const char *words; /* what is wrong; "" if nothing is */
    /* True if the target's fence has a higher epoch than the service has in the group's state. This
     * means that the group's state is out of date, so the target's DNS records aren't treated as
     * wrong. */
    bool is_newer;
    bool is_fenced; /* the records point to the wrong region, but their fence is right */
    /* True if the replica set's config, as read, is older than the last forced reconfiguration. The
     * members that answered are then those that this reconfiguration left out (the "old side"). */
    bool of_old_side;
    enum mongo_concern write_concern; /* only for a replica set */
    enum target_kind kind;
    enum target_remedy remedy;
    /* Each of the next three texts is NULL or "" if there is nothing to say. */
    const char *points_to; /* a region other than the active one to which records point */
    const char *ttl;       /* describes a TTL in the zone that differs from the spec's */
    /* Describes Route 53 weighted or failover record sets that would be wrong after a move. */
    const char *sets;
};

static inline bool target_points_elsewhere(const struct target_facts *target) {
    return target->points_to != NULL && target->points_to[0] != '\0';
}

/* How long a service's open execution has been waiting, as this node has measured it. */
struct waiting_facts {
    /* The index of the waiting step. Steps that are expected to take long, such as scaling up, are
     * never chosen. */
    uint32_t step;
    uint64_t for_ms;     /* how long that step has waited; 0 if no step waits */
    uint64_t stalled_ms; /* how long the whole move has made no progress (course_progress) */
};

/* The leader's last reading of one capacity in one region: how many replicas run there. */
struct copies_facts {
    uint64_t read_ms; /* CLOCK_BOOTTIME */
    /* Tells whether this reading is newer than a move's scaling up. `epoch` is the epoch of a move
     * that had already scaled this capacity up when `asked`, the requested number of copies, was
     * read. It is 0 if a move was still scaling the capacity up at that time. */
    uint64_t epoch;
    /* Why the numbers of replicas aren't known, or what would hinder scaling up; "" if there is no
     * problem. */
    const char *words;
    const char *caution; /* what a person should check before scaling up, or NULL */
    const char *manager; /* who last set the number of replicas; NULL if unknown */
    struct restart_strategy restart;
    uint32_t asked, ready;
    uint32_t scales_to; /* the most replicas that an autoscaler may set; 0 without an autoscaler */
    bool known;         /* the last reading succeeded */
    /* True if the reading gave the requested number of copies (`asked`), but not the number of
     * ready copies (`ready`). */
    bool lacks_ready;
};

/* What the leader knows of a service's latch, apart from the content of its S3 object. To get the
 * last reading of the object, call facts->target with LATCH_NAME as the zone. */
struct latch_facts {
    /* Both flags come from the last reading of the zones. `are_pairs` is true if each DNS record is
     * a Route 53 failover pair (a primary and a secondary record), as a latch requires. `is_armed`
     * is true if the latch decides which record of each pair Route 53 returns. */
    bool are_pairs, is_armed;
    /* CLOCK_BOOTTIME at which this node last tested its permission to write the latch's S3 object;
     * 0 if it never has. */
    uint64_t write_ms;
    const char *write_error; /* why this node can't write the object; "" if it can */
    /* CLOCK_BOOTTIME at which the latch's Route 53 health checks were last read; 0 if never. */
    uint64_t checks_ms;
    const char *checks_problem; /* what is wrong with the health checks; "" if nothing is */
    const char *checks_error;   /* why the last attempt to read them failed; "" if it succeeded */
};

/* What the leader's last complete listing of the bucket showed for one of a service's `backups`. */
struct backup_facts {
    uint64_t read_ms; /* CLOCK_BOOTTIME of that listing; 0 if there was none yet */
    /* The number of backup objects found. If it is 0, the fields from `made_wall_ms` to `key` mean
     * nothing. */
    uint64_t count;
    uint64_t made_wall_ms;
    /* The age that the newest object had when the bucket was listed, by S3's clock. */
    uint64_t age_ms;
    uint64_t size_bytes;
    uint64_t usual_size_bytes; /* 0 if there is no earlier object to compare with */
    const char *key;
    const char *trouble; /* why the last listing failed; "" if it succeeded */
};

/* A receiver of messages (`notify`) to which the last message couldn't be delivered, and why. */
struct receiver_trouble {
    char receiver[NAME_SIZE], words[REASON_SIZE];
};

/* What a receiver of messages answered to a test, or to the message of a runbook's step. */
struct receiver_answer {
    char receiver[NAME_SIZE], words[REASON_SIZE];
    const char *kind;
    bool is_good;
};

struct facts { /* NOLINT(clang-analyzer-optin.performance.Padding): grouped by subject */
    const struct state *state;
    const struct policy_input *policy; /* NULL if this node doesn't lead */
    const struct report *own_report;   /* this node's last report; NULL before the first */
    const char *node;                  /* this node's name */
    const char *version;               /* of the software */
    /* `control` lists the hosts that this node contacts to test whether it is cut off itself. */
    const struct config_address *control;
    uint32_t control_count;
    uint64_t now_ms;  /* CLOCK_BOOTTIME */
    uint64_t wall_ms; /* CLOCK_REALTIME */

    /* `leads` is true if this node is the leader, and has applied the two log entries with which a
     * new leader begins: Raft's barrier (an empty entry), and the LEADER entry that announces
     * it. */
    bool leads;
    uint64_t leader_id; /* 0 if no leader is known */
    uint64_t term;      /* the Raft term */
    bool caught_up;     /* every entry that is known to be committed has been applied */
    /* True if `caught_up` has been true at least once since this process started. Until then the
     * node is still replaying its log, and its state may be old. So the HTTP endpoints about
     * services answer 503, unless `repeats_routes` is true. */
    bool was_caught_up;
    /* CLOCK_BOOTTIME of the leader's last contact with a majority, or of a follower's last contact
     * with the leader. 0 if there was none since the start. */
    uint64_t quorum_contact_ms;
    /* True if the node hasn't caught up with the group since its start. `state` is then not the
     * applied state, but was built from the whole log on the node's disk. */
    bool is_from_disk;
    uint64_t disk_age_ms; /* the age of that state; UINT64_MAX if unknown */
    /* The node has restarted and hasn't caught up with the log yet. Meanwhile its HTTP endpoints
     * repeat the answers about active regions that it stored before the restart. */
    bool repeats_routes;
    /* `for_http` is true if the output is for the HTTP port, whose readers need no certificate. The
     * output of runbooks' programs is then withheld (page.h). */
    bool for_http;
    struct link_facts links[NODE_MAX]; /* indexed like state->nodes */
    struct stranger_facts strangers[NODE_MAX];
    uint32_t stranger_count;
    uint64_t last_log_index; /* of the Raft log */
    /* How many lines of the daemon's log output (standard error) were dropped. */
    uint64_t dropped_line_count;
    /* The next seven callbacks give what only the leader knows, and are NULL on other nodes.
     * Numbers of services, capacities, regions and backups are indexes in the spec.
     *
     * `trouble` returns why an open step makes no progress, or "" if no reason is known. */
    const char *(*trouble)(const void *context, const char *service, uint32_t step);
    /* Gives the last reading of a zone, or of the replica set if `zone` is NULL. */
    void (*target)(const void *context, const char *service, const char *zone,
                   struct target_facts *ret);
    /* Gives the last reading of a capacity. Returns false if there is none; ret->words says why. */
    bool (*copies)(const void *context, uint32_t service, uint32_t capacity, uint32_t region,
                   struct copies_facts *ret);
    /* Returns why the current step of a run isn't done yet, or "" if no reason is known. */
    const char *(*run_trouble)(const void *context, uint64_t number);
    void (*latch)(const void *context, uint32_t service, struct latch_facts *ret);
    void (*dns)(const void *context, uint32_t service, struct dns_facts *ret);
    void (*backup)(const void *context, uint32_t service, uint32_t backup,
                   struct backup_facts *ret);
    /* Passed as `context` to each of the seven callbacks from `trouble` to `backup`. */
    const void *readings_context;
    /* The alarms that are open on this node, as bit masks: one for the group, and one for each
     * service. notify/alarms.c fills them in, and only when the facts are gathered for the HTTP
     * endpoints. */
    uint64_t group_alarms, service_alarms[SERVICE_MAX];
    /* True if the beginning and the end of every alarm so far have been delivered to every
     * receiver. */
    bool alarms_told;
    /* How long each of these four problems must last before its alarm is sent. The values come from
     * this node's configuration. */
    struct {
        uint32_t no_quorum_ms, not_ready_ms, pause_forgotten_ms, primary_elsewhere_ms;
    } page_after;
    /* Returns whether this alarm has an open incident for the service, or for the group if
     * `service` is "". The callback is NULL if that isn't known. */
    bool (*is_paged)(const void *context, enum alarm alarm, const char *service);
    const void *paged_context;
    /* The leases that this node holds: an array of SERVICE_MAX slots that is not indexed by
     * service. May be NULL. */
    const struct lease_facts *leases;
    struct primary_facts primaries[SERVICE_MAX]; /* indexed by service */
    struct waiting_facts waiting[SERVICE_MAX];   /* indexed by service */
    const struct probe_facts *probes;            /* filled in only for the HTTP endpoints */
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

#endif
