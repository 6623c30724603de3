/* What the daemon knows at one moment, as the API shows it: committed state, and beside it what
 * only this process knows. The daemon fills one in on its main loop; nothing here is owned, and
 * nothing is kept beyond the call that it was given to. */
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

/* A quorum seen longer ago is not "recently" any more: /readyz says 503. */
#define QUORUM_RECENT_MS 10000

/* This process's link to one node, by that node's place in state->nodes. */
struct link_facts {
    bool up;              /* true for the node itself */
    bool joining;         /* it gets the log, and has no vote yet */
    uint64_t match_index; /* Raft's log index; known only on a leader; 0: not known */
};

/* One check of one region, as this node sees it. */
struct probe_facts {
    uint32_t service, region; /* places in the spec */
    const char *check;
    enum opinion_value state; /* UP, DOWN or UNKNOWN: after rise and fall */
    const char *code;         /* of probe's table of results; "" before the first result */
    uint32_t http_status;     /* 0: none */
    uint32_t duration_ms;     /* of the last one */
    uint64_t failing_ms;      /* 0: doesn't */
    uint32_t errors_percent, errors_day_percent; /* failed probes: now, and at worst in 24 hours */
};

/* A node in this one's configuration that isn't among state->nodes. */
struct stranger_facts {
    char name[NAME_SIZE];
    bool up, joining; /* joining: it gets the log, and has no vote yet */
    uint64_t match_index;
};

/* A lease that this node holds for its pollers. */
struct lease_facts {
    char service[NAME_SIZE]; /* "": none */
    char region[NAME_SIZE];
    uint64_t epoch, until_ms; /* CLOCK_BOOTTIME */
};

/* Where a service's replica set takes writes, as this node observed it. */
struct primary_facts {
    bool is_watched;   /* the service has a set */
    uint32_t region;   /* place in the spec; NONE_INDEX: none is known */
    uint64_t until_ms; /* CLOCK_BOOTTIME: as long as that is fresh */
};

/* What the leader last read of a service's zone, or of its replica set's fence. */
struct target_facts {
    enum {
        TARGET_NOT_READ,
        TARGET_RIGHT,
        TARGET_FOREIGN,
        TARGET_UNREADABLE,
        TARGET_IMMOVABLE /* as it should be, and a move would be refused */
    } result;
    uint64_t read_ms;  /* CLOCK_BOOTTIME */
    const char *words; /* what is wrong; "" when nothing is */
    bool is_newer; /* the fence is of an epoch that the group doesn't know: the records are right */
    bool is_fenced;   /* of records that point elsewhere: their fence is right */
    bool of_old_side; /* a replica set's config is from before the last forced one */
    enum mongo_concern write_concern; /* of a replica set */
    const char *remedy;               /* as in struct inspection; NULL, "": none */
    const char *points_to; /* the region, besides the active one, to which records point; NULL, "":
                              none */
    const char *ttl;       /* one in the zone that isn't the spec's; NULL, "": none is known */
    const char *sets;      /* likewise what of weighted or failover sets a move leaves wrong */
};

static inline bool target_points_elsewhere(const struct target_facts *target) {
    return target->points_to != NULL && target->points_to[0] != '\0';
}

/* A step of an open execution that doesn't get on. */
struct waiting_facts {
    uint32_t step;
    uint64_t for_ms;     /* by this node's stopwatch; 0: none waits */
    uint64_t stalled_ms; /* likewise: the whole move has made no progress (course_progress) */
};

/* What runs of a capacity in a region, as the leader read it last. */
struct copies_facts {
    uint64_t read_ms;    /* CLOCK_BOOTTIME */
    uint64_t epoch;      /* `asked` was read after this epoch's raise had ended; 0: during one */
    const char *words;   /* why it isn't known, or what is in the way; "": nothing */
    const char *caution; /* what a person should check before a raise; NULL: nothing */
    const char *manager; /* who set the number last; NULL: not known */
    struct restart_strategy restart;
    uint32_t asked, ready;
    uint32_t scales_to; /* an autoscaler sets the number, up to this maximum; 0: none does */
    bool known;
    bool lacks_ready; /* only `asked` is known */
};

/* What the leader knows of a service's latch, beside its target_facts (zone LATCH_NAME). */
struct latch_facts {
    bool are_pairs, is_armed; /* the records, as they were read last */
    uint64_t write_ms;        /* CLOCK_BOOTTIME of the last answer; 0: none yet */
    const char *write;        /* why this node can't write the object; "": it can */
    uint64_t checks_ms;       /* as above */
    const char *checks;       /* what is wrong with the health checks; "": nothing */
    const char *silence;      /* why they couldn't be asked for since; "": they could */
};

/* What the leader's last whole listing showed of one of a service's `backups`. */
struct backup_facts {
    uint64_t read_ms; /* CLOCK_BOOTTIME of that listing; 0: none yet */
    uint64_t count;   /* of objects; 0: the next five say nothing */
    uint64_t made_wall_ms;
    uint64_t age_ms; /* of the newest object at read_ms, by S3's clock */
    uint64_t size_bytes;
    uint64_t usual_size_bytes; /* 0: there is no earlier object */
    const char *key;
    const char *trouble; /* why the last listing failed; "": it didn't */
};

/* A receiver of messages (`notify`) that didn't take the last one. */
struct receiver_trouble {
    char receiver[NAME_SIZE], words[REASON_SIZE];
};

struct facts { /* NOLINT(clang-analyzer-optin.performance.Padding): by subject */
    const struct state *state;
    const struct policy_input *policy;    /* NULL: this node doesn't lead */
    const struct report *own_report;      /* this node's last; NULL: none yet */
    const char *node;                     /* own name */
    const char *version;                  /* of the software */
    const struct config_address *control; /* this node's targets */
    uint32_t control_count;
    uint64_t now_ms;  /* CLOCK_BOOTTIME */
    uint64_t wall_ms; /* CLOCK_REALTIME */

    bool leads;                 /* own-term barrier and LEADER are applied */
    uint64_t leader_id;         /* 0: not known */
    uint64_t term;              /* Raft's */
    bool caught_up;             /* everything known to be committed is applied */
    bool was_caught_up;         /* caught_up held once since this process began; until then the
                                   endpoints about services say 503: a replayed log tells the past */
    uint64_t quorum_contact_ms; /* CLOCK_BOOTTIME of the last contact with a majority (leader) or
                                   with the leader; 0: never since the start */
    bool is_from_disk;          /* not caught up yet: `state` is what the whole log leads to */
    uint64_t disk_age_ms;       /* how old that is; UINT64_MAX: not known */
    bool repeats_routes;        /* not caught up yet: the endpoints repeat the stored answers */
    bool for_http;              /* the reader has no certificate: see page.h */
    struct link_facts links[NODE_MAX];
    struct stranger_facts strangers[NODE_MAX];
    uint32_t stranger_count;
    uint64_t last_log_index;     /* Raft's */
    uint64_t dropped_line_count; /* of the process's log on standard error */
    /* Why an open step of a service doesn't get on, in words; "" when nothing is known. NULL: this
     * node carries nothing out. */
    const char *(*trouble)(const void *context, const char *service, uint32_t step);
    /* zone NULL: the replica set. The call NULL: this node reads nothing. */
    void (*target)(const void *context, const char *service, const char *zone,
                   struct target_facts *ret);
    /* Places of the spec. False: not known, see words. The call NULL: this node reads nothing. */
    bool (*copies)(const void *context, uint32_t service, uint32_t capacity, uint32_t region,
                   struct copies_facts *ret);
    /* Why the current step of a run isn't done yet; "": nothing is known. NULL: as above. */
    const char *(*run_trouble)(const void *context, uint64_t number);
    /* By the spec's place. The call NULL: this node reads nothing. */
    void (*latch)(const void *context, uint32_t service, struct latch_facts *ret);
    /* Likewise. */
    void (*dns)(const void *context, uint32_t service, struct dns_facts *ret);
    /* Likewise. */
    void (*backup)(const void *context, uint32_t service, uint32_t backup,
                   struct backup_facts *ret);
    const void *trouble_context; /* of all these calls */
    /* The alarms that hold on this node, as bits: of the group, and of each service by its place.
     * For what a view shows; elsewhere none. */
    uint64_t group_alarms, service_alarms[SERVICE_MAX];
    bool alarms_told; /* every receiver knows everything */
    /* How long these conditions last before they page, by this node's configuration. */
    struct {
        uint32_t no_quorum_ms, not_ready_ms, pause_forgotten_ms, primary_elsewhere_ms;
    } page_after;
    /* Whether the alarm's incident about a service ("": the group) is open. NULL: not known. */
    bool (*is_paged)(const void *context, enum alarm alarm, const char *service);
    const void *paged_context;
    const struct lease_facts *leases;            /* SERVICE_MAX of them, in no order; NULL: none */
    struct primary_facts primaries[SERVICE_MAX]; /* by place */
    struct waiting_facts waiting[SERVICE_MAX];   /* by place */
    const struct probe_facts *probes;            /* for what a view shows; elsewhere none */
    uint32_t probe_count;
    uint32_t trouble_count;
    const struct receiver_trouble *troubles; /* known to the leader only */
};

/* Milliseconds since the last contact with a quorum; UINT64_MAX: none is known. */
static inline uint64_t facts_age_ms(const struct facts *facts) {
    if (facts->is_from_disk) {
        return facts->disk_age_ms;
    }
    if (facts->quorum_contact_ms == 0) {
        return UINT64_MAX;
    }
    return facts->now_ms > facts->quorum_contact_ms ? facts->now_ms - facts->quorum_contact_ms : 0;
}

/* Whether the endpoints say which region is active. Else they answer 503. */
static inline bool facts_give_routes(const struct facts *facts) {
    return facts->was_caught_up || facts->repeats_routes;
}

#endif
