/* The interface through which the executor reads a target and sends it one conditional change. That
 * applies to the targets that have a fence: a service's records in one Route 53 zone, the service's
 * replica set, and the latch's object.
 *
 * This header has what all drivers share. driver/zone.h, driver/database.h, driver/capacity.h and
 * driver/latch.h add what belongs to one family of targets. The rules are in
 * docs/internals/protocol.md, "Exactly once at a target", and tests/model/move.pml checks them. */
#ifndef DRIVER_DRIVER_H
#define DRIVER_DRIVER_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "core/state.h"
#include "driver/target.h"

/* The size of a fence's text. A fence is "<group>/<eid>", where the eid (effect ID) is the unique
 * ID of the step that wrote it. A burnt fence is "void(<group>/<eid>)". A fence has only the
 * characters [-A-Za-z0-9_./():]. The size is 255 bytes, the most that a TXT string holds, plus the
 * NUL. */
#define DRIVER_FENCE_MAX 256
#define DRIVER_CHANGE_ID_MAX 64
#define DRIVER_FENCE_FORM_MAX 2048

struct zone_reading {
    /* Bit i is about the record records[i] of struct zone_target. The bit is set if the zone has
     * further weighted record sets with that record's name and type, which the spec doesn't list.
     * Noctua then can't change the record's TTL, because all record sets of one name and type must
     * have the same TTL. */
    uint32_t ttl_is_shared;
    /* The record sets that the read has seen (driver/zone_survey.h), or NULL unless the target asks
     * for them. They are valid only during the read's callback. */
    const struct zone_listing *listing;
    /* If the target asks for it, and the zone is signed (DNSSEC): whether the fence has a valid
     * signature. */
    enum zone_signature {
        SIGNATURE_UNNEEDED,
        SIGNATURE_VALID,
        SIGNATURE_BAD,     /* it is missing or wrong */
        SIGNATURE_UNKNOWN, /* there is no fence, or the signature can't be checked */
    } signature;
};

struct set_reading {
    /* The index in the spec of the primary's region, or NONE_INDEX if the primary is in no region
     * of the spec or there is no primary. */
    uint32_t primary_region;
    /* Says whether the replica set has a cluster-wide default write concern, according to its
     * primary. A missing default is a problem only if the set has an arbiter. The driver fills this
     * field in for sets without an arbiter too, so the caller must also check has_arbiter. */
    enum mongo_concern write_concern;
    bool has_arbiter, has_primary;
};

/* One consistent read of a target that has a fence. */
struct driver_reading {
    /* The caller of `read` may pass the ID of an earlier change. This field then says whether that
     * change has reached all of the provider's servers. The driver asks for this status *before* it
     * lists the records. */
    enum target_sync sync;
    bool fence_present;
    char fence[DRIVER_FENCE_MAX];
    /* Zones only: an exact copy of the DNS record sets that contain the fence. They may differ from
     * what Noctua wrote, because somebody may have changed the TTL or the quoting, or added a value
     * or a weight. To replace the fence, the driver must delete these record sets exactly as they
     * are. So the caller copies this text into driver_change.fence_form. */
    char fence_form[DRIVER_FENCE_FORM_MAX];
    /* The target's content, such as a zone's records or a replica set's config. The encoding is
     * canonical: the same content always gives the same bytes. */
    struct blob state;
    /* A short description of the target's content for people, such as "nocturnal.com A alias
     * dualstack.web-1...". */
    char summary[256];
    /* Why a change can't be sent now, or "" if nothing prevents it. In a zone, an obstacle is a
     * record that is missing, or that has a setting which Noctua couldn't write back. If a zone has
     * an obstacle, `state` is empty. */
    struct marked_text obstacle;
    bool obstacle_is_temporary; /* the obstacle may go away by itself */
    union {
        struct zone_reading zone;
        struct set_reading database;
    };
};

enum driver_reply {
    DRIVER_REPLY_ACCEPTED,
    /* The target refused this request. An earlier request of the same step may still have taken
     * effect, so the executor must read the target to find out. */
    DRIVER_REPLY_REFUSED,
    /* It is unknown whether the change took effect, because of a timeout, an HTTP status 5xx, or a
     * broken connection or reply. The executor must read the target to find out. */
    DRIVER_REPLY_UNKNOWN,
    DRIVER_REPLY_NOT_SENT, /* nothing was sent: no credentials, a refused connection, and so on */
};

struct driver_sent {
    enum driver_reply reply;
    char change_id[DRIVER_CHANGE_ID_MAX]; /* only with ACCEPTED */
    /* True if the request failed for a reason that may pass, for example because it was throttled
     * or collided with another change. */
    bool retry_later;
    /* True if the target refused the change because of its content, so that it would refuse a retry
     * too. */
    bool for_good;
    /* Zones only: true if the provider says that this node may not make the change. */
    bool is_denied;
    /* The longest pause before the next attempt, or 0 for the usual back-off. The driver sets this
     * field only while it promotes a member of a replica set: if that member may win the next
     * election, or if freezes must be renewed. */
    uint32_t retry_ms;
    /* Only for the promotion of a database member: the driver asked the old primary to step down,
     * which may have stopped writes for a while. */
    bool asked_step_down;
    struct marked_text message; /* for people; quotes the target's own message if there is one */
};

/* A conditional change: it names the fence and state that the target had when it was read, and the
 * fence and state that it should get. The *target* itself refuses the change if its fence or state
 * is no longer the expected one. So a delayed or duplicated request does no harm, unless the fence
 * was deleted and a late adoption has recreated it (docs/reference/limits.md, "Late requests").
 *
 * A driver decides nothing, and remembers nothing about a change between calls. After a refusal or
 * a missing reply, the executor reads the target to learn whether the change took effect. */
struct driver_change {
    const char *fence_before; /* the expected fence; NULL if none is expected, as in an adoption */
    const char *fence_after;  /* the new fence; NULL deletes the fence and changes nothing else */
    /* Zones only: an exact copy of the DNS record sets that contain the old fence, so that the
     * driver can delete them. The caller takes this text from the driver_reading in which it found
     * fence_before. If this is NULL or "", the driver expects the fence's record to be exactly as
     * Noctua writes it. */
    const char *fence_form;
    /* The target's expected and wanted content. If the change affects only the fence, both are
     * NULL. Otherwise state_before is the unmodified `state` of a driver_reading, state_after lists
     * the same records with their new values, and fence_before must not be NULL. */
    const struct blob *state_before, *state_after;
    /* A comment that Route 53 stores with the change, of at most 256 characters. The executor puts
     * the step's unique ID here. */
    const char *comment;
    uint64_t deadline_boottime_ms; /* after this time nothing is sent, and the reply is NOT_SENT */
};

/* Receives the result of a read. On success `error` is NULL, and on failure `reading` is NULL. Both
 * are valid only during the call.
 *
 * ERROR_NOT_FOUND means that the provider itself says that there is no such zone. The executor may
 * give up a step after a permanent error (one for which error_retryable is false). A driver
 * therefore returns a permanent error only if the target's own answer or the spec is the cause. */
typedef void (*driver_read_cb)(void *context, const struct error *error,
                               const struct driver_reading *reading);
typedef void (*driver_send_cb)(void *context, const struct driver_sent *sent);
/* Receives the result of `test_write`. `error` is set if the test got no answer. Otherwise
 * `denial` is NULL if this node may write, or says why it may not. */
typedef void (*driver_tested_cb)(void *context, const struct error *error, const char *denial);
typedef void (*driver_closed_cb)(void *context);

struct driver;

/* The operations of a driver. Capacity has no fence, so its drivers have neither `read` nor
 * `send`.
 *
 * Every operation copies its arguments, and runs on the driver's loop. Each callback fires
 * exactly once, and never from inside the call that requested it. */
struct driver_ops {
    /* Reads the target's fence and state. Unless change_id is "", the reading also says whether the
     * change with that ID is in sync, that is, has reached all of the provider's servers. */
    void (*read)(struct driver *driver, const struct driver_target *target, const char *change_id,
                 driver_read_cb on_read, void *context);
    /* Sends the change at most once, whatever happens. */
    void (*send)(struct driver *driver, const struct driver_target *target,
                 const struct driver_change *change, driver_send_cb on_sent, void *context);
    /* Finds out whether this node may change the target, without changing anything. May be NULL. */
    void (*test_write)(struct driver *driver, const struct driver_target *target,
                       driver_tested_cb on_tested, void *context);
    /* Fetches what is needed to reach the target, such as credentials, ahead of time, and keeps it
     * fresh. A node that becomes the leader during an outage then doesn't depend on another API,
     * such as STS, which may be down too.
     *
     * Every node must call this for every target, at startup and then every minute. After a day
     * without a call, the target's credentials may expire. This pointer may be NULL. */
    void (*prepare)(struct driver *driver, const struct driver_target *target);
    /* Closes the driver; no other operation may follow. First the callbacks of unfinished
     * operations fire. A change gets a reply that says what is known about it, such as NOT_SENT or
     * UNKNOWN, and any other operation gets ERROR_CANCELLED. Then driver->on_closed fires, unless
     * it is NULL. After that, nothing of the driver is used any more. */
    void (*close)(struct driver *driver);
    /* Zones, databases and capacities each have further operations of their own. A driver sets only
     * the pointer for its own sort of target, and leaves the other two NULL. The latch's driver
     * leaves all three NULL. */
    const struct zone_ops *zone;
    const struct database_ops *database;
    const struct capacity_ops *capacity;
};

/* The part that all drivers have in common. Each driver's own struct begins with this struct, so
 * that a pointer to one can be cast to the other. */
struct driver {
    const struct driver_ops *ops;
    driver_closed_cb on_closed; /* set by driver_close */
    void *closed_context;
};

static inline void driver_read(struct driver *driver, const struct driver_target *target,
                               const char *change_id, driver_read_cb on_read, void *context) {
    driver->ops->read(driver, target, change_id, on_read, context);
}

static inline void driver_send(struct driver *driver, const struct driver_target *target,
                               const struct driver_change *change, driver_send_cb on_sent,
                               void *context) {
    driver->ops->send(driver, target, change, on_sent, context);
}

static inline void driver_test_write(struct driver *driver, const struct driver_target *target,
                                     driver_tested_cb on_tested, void *context) {
    driver->ops->test_write(driver, target, on_tested, context);
}

static inline void driver_prepare(struct driver *driver, const struct driver_target *target) {
    if (driver->ops->prepare != NULL) {
        driver->ops->prepare(driver, target);
    }
}

static inline void driver_close(struct driver *driver, driver_closed_cb on_closed, void *context) {
    driver->on_closed = on_closed;
    driver->closed_context = context;
    driver->ops->close(driver);
}

/* A driver calls this with its own struct when all its parts have closed. Calls on_closed, and
 * frees the struct. */
void driver_end_close(void *driver);

/* Returns true if the text has 1 to DRIVER_FENCE_MAX - 1 characters, all from
 * [-A-Za-z0-9_./():]. */
bool driver_fence_is_valid(const char *fence);

/* Returns a copy of the error with the same message and a retryable code. Drivers use this for
 * an error that comes from this node or the network (a certificate, a file, a proxy's error
 * response) and not from the target. ERROR_OK and ERROR_CANCELLED keep their codes. */
struct error driver_error_as_retryable(const struct error *error);

#endif
