/* What changes a target outside, seen from the executor: read it, and send one conditional change.
 *
 * A target is what one fence protects: for Route 53 one (service, zone), for MongoDB the service's
 * replica set, for the latch its object. A change names
 * what it expects (fence and state as read) and what it wants; the *target* refuses it when
 * anything else is there, so that a delayed or doubled request does no harm. A driver decides
 * nothing and remembers nothing between calls: what a refusal or a silence means is found by
 * reading.
 *
 * Arguments are copied in the call. Each callback fires exactly once, never from inside the call
 * that asked for it; `close` fires those that are still due (ERROR_CANCELLED, or a reply that says
 * what is known) before its own. Everything runs on the driver's loop.
 *
 * This header has what all drivers share. driver/zone.h, driver/database.h, driver/capacity.h and
 * driver/latch.h add what belongs to one family of targets.
 *
 * The rules: docs/internals/protocol.md, "Exactly once at a target"; checked in
 * tests/model/move.pml. */
#ifndef DRIVER_DRIVER_H
#define DRIVER_DRIVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "driver/target.h"

/* "<group>/<eid>" or "void(<group>/<eid>)"; characters [-A-Za-z0-9_./():] only. With its NUL: a TXT
 * string carries at most 255 bytes. */
#define DRIVER_FENCE_MAX 256
#define DRIVER_STATE_MAX 16384 /* opaque canonical bytes of the records as read, or as wanted */
#define DRIVER_CHANGE_ID_MAX 64
#define DRIVER_FENCE_FORM_MAX 2048

struct driver_blob {
    uint32_t size_bytes;
    uint8_t bytes[DRIVER_STATE_MAX];
};

enum driver_sync {
    DRIVER_SYNC_PENDING,
    DRIVER_SYNC_INSYNC,
    DRIVER_SYNC_NO_SUCH_CHANGE, /* the control plane doesn't know it (any more) */
    DRIVER_SYNC_NOT_ASKED,      /* the reader gave no change_id */
};

struct zone_reading {
    /* Records (bits of their places in the target) of which there are weighted sets besides those
     * in the target: all of a name must have one TTL. */
    uint32_t ttl_is_shared;
    uint32_t traffic_is_shared; /* likewise, where one of those has a weight above 0 */
};

struct database_reading {
    uint32_t primary_region;          /* its place in the spec; NONE_INDEX: nobody's */
    enum mongo_concern write_concern; /* as if the set had an arbiter */
    bool has_arbiter, has_primary;
};

/* One consistent read of a target that has a fence. */
struct driver_reading {
    enum driver_sync sync; /* asked *before* the records were listed */
    bool fence_present;
    char fence[DRIVER_FENCE_MAX];
    /* Of a zone: the fence as it is written there, which somebody may have touched (another TTL or
     * quoting, a second value, a weight). Opaque; for the change that replaces it. */
    char fence_form[DRIVER_FENCE_FORM_MAX];
    struct driver_blob state; /* canonical: the same records give the same bytes */
    char summary[256];        /* for people: "nocturnal.com A alias dualstack.web-1..." */
    /* Why the change can't be sent now; "": nothing is against it. Of a zone: a record that isn't
     * there, or can't be kept by a move; then there is no state. */
    char obstacle[256];
    bool obstacle_is_temporary; /* it may end by itself */
    union {
        struct zone_reading zone;
        struct database_reading database;
    };
};

enum driver_reply {
    DRIVER_REPLY_ACCEPTED,
    DRIVER_REPLY_REFUSED,  /* the target said no. It decides nothing: read */
    DRIVER_REPLY_UNKNOWN,  /* time-out, 5xx, broken connection or reply: read */
    DRIVER_REPLY_NOT_SENT, /* failed before a byte left: no credentials, refused connection ... */
};

struct driver_sent {
    enum driver_reply reply;
    char change_id[DRIVER_CHANGE_ID_MAX]; /* only with ACCEPTED */
    bool retry_later;                     /* throttled, or another change is or was under way */
    bool for_good;  /* REFUSED for what the change says: the same again would be refused again */
    bool retry_now; /* of a promotion: an election was lost, and the next one may be won */
    bool asked_step_down; /* of a promotion: the attempt may have stopped the writes for a while */
    char message[256];    /* for people; the target's own words where it gave any */
};

struct driver_change {
    const char *fence_before; /* NULL: expects no fence (adopt: only creates) */
    const char *fence_after;  /* NULL: deletes it, and nothing else */
    const char *fence_form; /* of a reading with fence_before; NULL or "": as a change writes it */
    /* Both NULL: the fence alone (burn, adopt, touch, unmark). Else both hold the same records, and
     * state_before is a reading's state, untouched. A move never expects "no fence". */
    const struct driver_blob *state_before, *state_after;
    const char *comment;           /* the eid; at most 256 characters */
    uint64_t deadline_boottime_ms; /* no byte leaves after it (NOT_SENT) */
};

/* error: NULL when it went well; reading: NULL otherwise. Neither outlives the call.
 * ERROR_NOT_FOUND: the target itself says that there is no such zone. An error that can't pass
 * (error_retryable) may end a step: only the target's own answer, or the spec, gives one. */
typedef void (*driver_read_cb)(void *context, const struct error *error,
                               const struct driver_reading *reading);
typedef void (*driver_send_cb)(void *context, const struct driver_sent *sent);
/* error: the test got no answer. Otherwise `denial` is NULL if this node may write, or says why it
 * may not. */
typedef void (*driver_tested_cb)(void *context, const struct error *error, const char *denial);
typedef void (*driver_closed_cb)(void *context);

struct driver;

/* Capacity has no fence, so its drivers have neither `read` nor `send`. */
struct driver_ops {
    /* change_id: of the change whose sync is asked, or "". */
    void (*read)(struct driver *driver, const struct driver_target *target, const char *change_id,
                 driver_read_cb on_read, void *context);
    /* Sends at most once, whatever happens. */
    void (*send)(struct driver *driver, const struct driver_target *target,
                 const struct driver_change *change, driver_send_cb on_sent, void *context);
    /* May be NULL. Finds out whether this node may change the target, and changes nothing. */
    void (*test_write)(struct driver *driver, const struct driver_target *target,
                       driver_tested_cb on_tested, void *context);
    /* May be NULL. Fetches what is needed to reach the target (credentials, say), and keeps it
     * fresh: a new leader must not need another control plane in the middle of an outage. To be
     * called on every node for every target, at the start and each minute; what isn't named for a
     * day may expire. */
    void (*prepare)(struct driver *driver, const struct driver_target *target);
    /* No call after it. The driver is freed when on_closed (may be NULL) fires. */
    void (*close)(struct driver *driver, driver_closed_cb on_closed, void *context);
    /* The interface of the driver's family; the others are NULL. The latch needs none. */
    const struct zone_ops *zone;
    const struct database_ops *database;
    const struct capacity_ops *capacity;
};

/* First member of every driver. */
struct driver {
    const struct driver_ops *ops;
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
    driver->ops->close(driver, on_closed, context);
}

/* A fence's text: 1 to DRIVER_FENCE_MAX - 1 characters of [-A-Za-z0-9_./():]. */
bool driver_fence_is_valid(const char *fence);

/* For an error that isn't the target's answer, but this node's or the network's (a certificate, a
 * file, a proxy's page): the same words, with a code that can pass. ERROR_OK stays. */
struct error driver_error_on_the_way(const struct error *error);

#endif
