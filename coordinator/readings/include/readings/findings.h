/* The values that readings/readings.h gives about targets, copies, latches and backups. Their texts
 * point into the table, and are valid until control returns to the event loop. The values about DNS
 * are in core/dns.h, and those about `public_url` in core/public_url.h. */
#ifndef READINGS_FINDINGS_H
#define READINGS_FINDINGS_H

#include <stddef.h>
#include <stdint.h>

#include "base/marked_text.h"
#include "core/dns.h"
#include "core/mongo.h"
#include "core/restart_strategy.h"
#include "core/spec.h"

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
    struct marked_text words;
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
    struct marked_text words;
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
};

/* What the leader knows of a service's latch, apart from the content of its S3 object. To get the
 * last reading of the object, call readings_target with LATCH_NAME as the zone. */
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
    struct marked_text trouble;
};

#endif
