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
#include "explain/check_doubt.h"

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

/* The recent results of one check of a service in one region, from this node's own probes. */
struct probe_facts {
    uint32_t service, region; /* indexes in the spec */
    const char *check;
    /* Whether the check passes: UP, DOWN or UNKNOWN. It changes only after several probes agree. In
     * the spec, the check's key `rise` says how many probes in a row must succeed for UP, and
     * `fall` says how many must fail for DOWN. */
    enum opinion_value state;
    /* The result of the last probe as a short word, such as "ok" (see probe_result_text). It is ""
     * until the first probe has ended. */
    const char *code;
    uint32_t http_status; /* 0 if there was no HTTP response */
    uint64_t failing_ms;  /* how long the check has been failing; 0 if it passes */
    /* `errors_percent` is the percentage of the check's recent probes that failed.
     * `errors_day_percent` is the highest value that this percentage has had in the last 24
     * hours. */
    uint32_t errors_percent, errors_day_percent;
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

/* The region in which the primary of a service's replica set runs, as this node last saw it. */
struct primary_facts {
    /* True if the service has a replica set. */
    bool is_watched;
    /* The index of the primary's region in the spec, or NONE_INDEX if this node knows no
     * primary. */
    uint32_t region;
    /* The time, on CLOCK_BOOTTIME, after which `region` is too old to be trusted. */
    uint64_t until_ms;
};

/* The leader's last reading of one of a service's targets: a zone, the latch, or the fence of its
 * replica set. */
struct target_facts {
    enum {
        /* This leader hasn't read the target yet, or not since the last move. */
        TARGET_NOT_READ,
        TARGET_RIGHT,
        TARGET_FOREIGN, /* somebody else has changed the fence or a record */
        /* The target couldn't be read, for example because this node has no credentials or got no
         * answer. A latch that isn't set up yet has this result too. */
        TARGET_UNREADABLE,
        /* The fence is right, but the records point to a region other than the active one. */
        TARGET_ELSEWHERE,
        /* The target is correct now, but the DNS provider would refuse the changes of a move. */
        TARGET_IMMOVABLE
    } result;
    uint64_t read_ms; /* when the target was read, on CLOCK_BOOTTIME */
    /* A text for people that says what is wrong with the target, or "" if nothing is. */
    const char *words;
    /* True if the target's fence names a later epoch than the group knows, as after the nodes'
     * disks were restored from older copies. The group's state is then out of date, so Noctua
     * doesn't treat the target's DNS records as wrong. */
    bool is_newer;
    /* True if the leader has read a config of the replica set that is older than Noctua's last
     * forced config. That means that the answers came from the old side: the members that the
     * forced config left out. */
    bool of_old_side;
    /* Says whether the replica set has a cluster-wide write concern. Other targets don't use it. */
    enum mongo_concern write_concern;
    enum target_kind kind;
    /* What a person should do if the result is TARGET_FOREIGN or TARGET_ELSEWHERE. */
    enum target_remedy remedy;
    /* If the zone's records point to a region that isn't active, this is that region's name.
     * Otherwise it is NULL or "". */
    const char *points_to;
    /* If a record's TTL differs from the TTL in the spec, this text describes the difference.
     * Otherwise it is NULL or "". */
    const char *ttl;
};

static inline bool target_points_elsewhere(const struct target_facts *target) {
    return target->points_to != NULL && target->points_to[0] != '\0';
}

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

/* The leader's last reading of one capacity, such as a Kubernetes Deployment, in one region. It
 * says how many copies of the service run there. */
struct copies_facts {
    uint64_t read_ms; /* when the capacity was read, on CLOCK_BOOTTIME */
    /* The service's epoch at the time of the reading, or 0 if a move was still scaling this
     * capacity up then. By comparing it with a move's epoch, a caller can tell whether the reading
     * was taken after that move had scaled the capacity up. */
    uint64_t epoch;
    /* A text for people. It says why the numbers of copies couldn't be read, or what would keep
     * Noctua from scaling the capacity up. It is "" if there is no problem. */
    const char *words;
    /* Warnings about what a person should check before the capacity is scaled up, one on each line.
     * NULL if there are none. */
    const char *caution;
    /* The name of the tool or controller that last set the number of copies, or NULL if unknown. */
    const char *manager;
    /* The name and the value of the AWS quota that limits the copies. The name is NULL if no such
     * quota is known. */
    const char *vcpu_quota_name;
    uint32_t vcpu_quota;
    struct restart_strategy restart;
    uint32_t asked, ready;
    uint32_t least; /* the minimum of an autoscaler that is at work, or else `asked` */
    /* The highest number of copies to which an autoscaler may scale this capacity. It is 0 if no
     * autoscaler controls the number of copies. */
    uint32_t scales_to;
    /* True if the last attempt to read the capacity succeeded. */
    bool known;
    /* True if the number of ready copies couldn't be read. The field `ready` is then meaningless,
     * but the field `asked` (the requested number of copies) is still valid. */
    bool lacks_ready;
    bool are_workers; /* the copies take no requests */
    /* True if the copies take no requests, and nobody has lately asked for the service's lease. */
    bool are_unheld_workers;
};

/* What the leader knows of a service's latch, apart from the content of its S3 object. To get the
 * last reading of the object, call facts->target with LATCH_NAME as the zone. */
struct latch_facts {
    /* Both flags come from the leader's last reading of the service's DNS zones. A latch needs each
     * DNS record to be a Route 53 failover pair, which is a primary and a secondary record of the
     * same name. `are_pairs` is true if all records are such pairs. `is_armed` is true if the latch
     * controls which record of each pair Route 53 answers with. */
    bool are_pairs, is_armed;
    /* CLOCK_BOOTTIME at which this node last tested its permission to write the latch's S3 object;
     * 0 if it never has. */
    uint64_t write_ms;
    /* The reason why this node can't write the latch's S3 object, or "" if it can. */
    const char *write_error;
    /* CLOCK_BOOTTIME at which the latch's Route 53 health checks were last read; 0 if never. */
    uint64_t checks_ms;
    /* How soon Route 53 should follow the latch, by the settings of those checks; 0 if unknown. */
    uint64_t follows_ms;
    /* A text that says what is wrong with the latch's health checks, or "" if nothing is. */
    const char *checks_problem;
    /* The reason why the last attempt to read those health checks failed, or "" if it succeeded. */
    const char *checks_error;
};

/* The next thing to do in setting up a latch with `noctuactl dns prepare`. */
enum latch_stage {
    /* An AWS administrator must run the setup script (latch_survey_result.script). */
    LATCH_NEEDS_ADMIN,
    /* Noctua must write the latch's S3 object. */
    LATCH_NEEDS_OBJECT,

    /* The setup can't go on yet, for example because Route 53's checkers haven't read the S3
     * object. latch_survey_result.words gives the reason. */
    LATCH_WAITS,

    LATCH_MAY_BE_ARMED,
    LATCH_PREPARED
};

/* What the leader has found when it read everything about a latch for `noctuactl dns prepare`. */
struct latch_survey_result {
    enum latch_stage stage;
    /* Tells people what the latch's setup still lacks, or what the setup is waiting for. */
    char words[REASON_SIZE];

    /* With LATCH_NEEDS_ADMIN, and with LATCH_PREPARED if the timer was asked for; else NULL. */
    const char *script;
    uint64_t follows_ms; /* how soon Route 53 should follow the latch */
};

/* If something couldn't be read, `error` says what, and `look` is NULL. Both pointers are valid
 * only during the callback. */
typedef void (*latch_surveyed_cb)(void *context, const struct error *error,
                                  const struct latch_survey_result *look);
/* What the leader found when it last listed the S3 objects of a backup completely. A backup is one
 * item of the service's `backups` in the spec. */
struct backup_facts {
    /* When the leader listed the objects, on CLOCK_BOOTTIME. It is 0 before the first listing. */
    uint64_t read_ms;
    /* The number of backup objects found. The fields from `made_wall_ms` to `key` are valid only if
     * there is at least one. */
    uint64_t count;
    uint64_t made_wall_ms;
    /* The age that the newest object had when the bucket was listed, by S3's clock. */
    uint64_t age_ms;
    uint64_t size_bytes;
    /* The median size of the few objects before the newest one. It is 0 if there are none. */
    uint64_t usual_size_bytes;
    /* Why the newest object may be no real backup, although it is like the few before it. */
    enum backup_doubt {
        BACKUP_NO_DOUBT,
        /* Much larger objects with the same kind of name have stopped coming. */
        BACKUP_SHRUNK,
        /* Like BACKUP_SHRUNK, but the objects since then are too small to hold any data. */
        BACKUP_EMPTIED,
        /* Much larger objects with another kind of name are overdue. */
        BACKUP_HIDDEN,
        /* Objects arrive all the time, far more often than a backup is due. */
        BACKUP_STREAM,
    } doubt;
    /* The age of the newest of those larger objects at the listing, and their median size. */
    uint64_t larger_age_ms, larger_size_bytes;
    /* The line of the spec that would select the larger objects, such as "suffix: .tar.gz", or ""
     * if none is known. */
    char selector[REASON_SIZE];
    const char *key;
    /* The reason why the last attempt to list the objects failed, or "" if it succeeded. */
    const char *trouble;
};

/* Describes a failed delivery of a message. `receiver` names a receiver from the spec's `notify`
 * that didn't get its last message, and `words` says why. */
struct receiver_trouble {
    char receiver[NAME_SIZE], words[REASON_SIZE];
};

/* The result of sending one message to one receiver. The message was either a test, or was sent by
 * a step of a runbook. */
struct receiver_answer {
    char receiver[NAME_SIZE], words[REASON_SIZE];
    const char *kind;
    bool is_good;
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
     * (open_facts.h). */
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
    /* The next callbacks return information that only the leader has. On other nodes they are
     * NULL. Where they take a service, capacity, region or backup as a number, that number is an
     * index in the spec.
     *
     * The first callback, `trouble`, returns why a step of the service's open operation makes no
     * progress, or "" if no reason is known. */
    const char *(*trouble)(const void *context, const char *service, uint32_t step);
    /* Stores in *ret the leader's last reading of the service's DNS zone `zone`. If `zone` is NULL,
     * it stores the last reading of the service's replica set. */
    void (*target)(const void *context, const char *service, const char *zone,
                   struct target_facts *ret);
    /* Stores in *ret the leader's last reading of a capacity. Returns false if the capacity hasn't
     * been read yet or the reading failed. The reason is then in ret->words. */
    bool (*copies)(const void *context, uint32_t service, uint32_t capacity, uint32_t region,
                   struct copies_facts *ret);
    /* Returns why the current step of a run isn't done yet, or "" if no reason is known. */
    const char *(*run_trouble)(const void *context, uint64_t number);
    /* Adds the warnings about the service's DNS names that come from its zones. Returns false if a
     * zone hasn't been read yet. */
    bool (*names)(const void *context, uint32_t service, struct name_findings *findings);
    void (*latch)(const void *context, uint32_t service, struct latch_facts *ret);
    void (*dns)(const void *context, uint32_t service, struct dns_facts *ret);
    void (*backup)(const void *context, uint32_t service, uint32_t backup,
                   struct backup_facts *ret);
    /* Passed as `context` to each of the callbacks from `trouble` to `backup`. */
    const void *readings_context;
    /* Returns what the leader's own probes of a check make doubtful. It also takes
     * `readings_context`, and is NULL on other nodes. */
    struct check_doubt (*check_doubt)(const void *context, uint32_t service, uint32_t region,
                                      uint32_t check);
    /* Returns the doubts about the CloudWatch alarm of a check, as the leader last read it. */
    struct source_doubts (*alarm_doubts)(const void *context, uint32_t service, uint32_t region,
                                         uint32_t check);
    /* Returns what the leader's own program for a database warns of, or NULL. */
    const struct database_warnings *(*database_warnings)(const void *context, uint32_t service,
                                                         uint32_t database, uint32_t region);
    /* Stores in *ret the result of the leader's last request of the service's `public_url`. Like
     * the callbacks above, it gets `readings_context`, and is NULL on other nodes. */
    void (*served)(const void *context, uint32_t service, struct served_facts *ret);
    /* The alarms that are open on this node, as bit masks: one for the group, and one for each
     * service. notify/alarms.c fills them in, and only when the facts are gathered for the HTTP
     * endpoints. */
    uint64_t group_alarms, service_alarms[SERVICE_MAX];
    /* True if this node has nothing left to deliver about its alarms: every receiver has been
     * notified of each alarm that began, and of each alarm that ended. */
    bool alarms_told;
    /* How long each of these four problems must last before its alarm is sent. The values come from
     * this node's configuration. */
    struct {
        uint32_t no_quorum_ms, not_ready_ms, pause_forgotten_ms, primary_elsewhere_ms;
    } page_after;
    /* Returns whether `alarm` has been raised for the service and hasn't ended yet. If `service` is
     * "", it asks about the alarm for the whole group. The pointer is NULL if these facts don't
     * include the state of the alarms. */
    bool (*is_paged)(const void *context, enum alarm alarm, const char *service);
    const void *paged_context;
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

#endif
