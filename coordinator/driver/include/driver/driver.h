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
 * The rules: docs/internals/protocol.md, "Exactly once at a target"; checked in
 * tests/model/move.pml. */
#ifndef DRIVER_DRIVER_H
#define DRIVER_DRIVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "core/mongo.h"
#include "core/restart_strategy.h"
#include "core/spec.h"

/* "<group>/<eid>" or "void(<group>/<eid>)"; characters [-A-Za-z0-9_./():] only. With its NUL: a TXT
 * string carries at most 255 bytes. */
#define DRIVER_FENCE_MAX 256
#define DRIVER_STATE_MAX 16384 /* opaque canonical bytes of the records as read, or as wanted */
#define DRIVER_RECORD_MAX 32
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

/* One consistent read. */
struct driver_reading {
    enum driver_sync sync; /* asked *before* the records were listed */
    bool fence_present;
    char fence[DRIVER_FENCE_MAX];
    /* Of a zone: the fence as it is written there, which somebody may have touched (another TTL or
     * quoting, a second value, a weight). Opaque; for the change that replaces it. */
    char fence_form[DRIVER_FENCE_FORM_MAX];
    struct driver_blob state; /* canonical: the same records give the same bytes */
    /* Records (bits of their places in the target) of which there are weighted sets besides those
     * in the target: all of a name must have one TTL. */
    uint32_t ttl_is_shared;
    uint32_t traffic_is_shared; /* likewise, where one of those has a weight above 0 */
    char summary[256];          /* for people: "nocturnal.com A alias dualstack.web-1..." */
    uint32_t primary_region;    /* of a replica set: place of its primary's; NONE_INDEX: nobody's */
    enum mongo_concern write_concern; /* likewise; as if it had an arbiter */
    bool has_arbiter, has_primary;
    bool against_passes; /* of a replica set: `against` may end by itself */
    /* Why the change can't be sent now; "": nothing is against it. Of a zone: a record that isn't
     * there, or can't be kept by a move; then there is no state. */
    char against[256];
};

/* What a target has no fence for, and a read shows. */
enum driver_aim {
    DRIVER_PROMOTED, /* the set's writable primary is in the region */
    DRIVER_WRITTEN,  /* ... and a majority has acknowledged a write of its term: the eid in the
                        spec's write_check, or, without one, whatever the set itself wrote */
    DRIVER_UNFROZEN, /* members elsewhere may stand again, whom those two kept from it; for `act`
                        alone: no read shows it */
    /* Of capacity, in the target's region: */
    DRIVER_RAISED,    /* at least `number` copies are asked for, and no autoscaler goes below; `act`
                         never lowers anything */
    DRIVER_LOWERED,   /* at most `number` are asked for, or as few as an autoscaler keeps that is
                         asked for no more than that */
    DRIVER_RESTARTED, /* every copy was started again for this eid, and is ready */
    /* Of the latch: */
    DRIVER_WRITABLE, /* this node may change its object; for `look` alone, which changes nothing */
};

/* What runs in a region. */
struct driver_copies {
    uint32_t asked; /* the target is told to run so many */
    uint32_t ready; /* so many can serve now */
    uint32_t floor; /* an autoscaler keeps at least so many; NONE_INDEX: there is no autoscaler */
    /* No copy is starting, and a lasting obstacle such as a quota refuses the next one. A shortage
     * of machines is no such obstacle: the platform tries again, or elsewhere. */
    bool is_stuck;
    char against[256]; /* "": nothing is known to be in the way */
    char manager[64];  /* who set the number last, where the target knows; "": not known */
    bool lacks_ready;  /* the answer doesn't tell how many are ready; `ready` is 0 */
    uint32_t ceiling;  /* an autoscaler runs at most so many; only with a floor */
    struct restart_strategy restart;
};

struct driver_seen {
    bool holds;
    char words[256]; /* for people: who is primary, or why it doesn't hold */
    /* Of capacity: */
    struct driver_copies copies;
    bool needs_waking; /* RAISED: the target has backed off; another `act` makes it try at once */
    bool is_undone;    /* RESTARTED: a restart that `act` began can never end; `words` say why */
    char warning[256]; /* of a rehearsal: why a raise would fail; "": no reason is known */
    bool lacks_rights; /* ... and that reason is this node's identity, not the object */
    char caution[256]; /* of a rehearsal: what a person should check, though a raise may work */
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

/* What is to become of a replica set's config. */
enum driver_set_change {
    DRIVER_SET_PREFER,  /* the members of a region before all others */
    DRIVER_SET_FORCE,   /* ... and without some, forced upon one member: the majority is lost */
    DRIVER_SET_READMIT, /* with one of those again: first without a vote, then with it */
};

struct driver_record_key {
    char name[256]; /* with or without the last dot, any case */
    char type[8];
    char set_identifier[129]; /* "": a simple record */
};

struct driver_target {
    char service[64];
    char zone[64];
    char role_arn[256];    /* "": the node's own identity */
    char external_id[128]; /* "": none */
    char fence_name[256];  /* "_noctua-nocturnal.nocturnal.com" */
    uint32_t record_count;
    struct driver_record_key records[DRIVER_RECORD_MAX];
    /* Of a replica set, instead of the zone: */
    uint32_t voteless_count; /* FORCE: survivors that get no vote */
    char voteless[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    struct spec_mongo set;
    struct roster roster;
    char regions[REGION_MAX][NAME_SIZE]; /* the spec's */
    uint32_t region_count;
    uint32_t to;             /* place of the one that is to come first */
    uint64_t forced_version; /* that a forced config was last asked for with, this one included;
                                0: none */
    uint64_t forced_epoch; /* of the last forced config that landed: older ones are an old side's */
    enum driver_set_change change;
    uint32_t host_count; /* FORCE: who is left out; READMIT: who comes back */
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    char pinned[MONGO_HOST_SIZE]; /* FORCE: who is asked */
    struct left_out left_out;     /* READMIT: of that member; no bytes: it is in the config */
    bool writes_alone;            /* DRIVER_WRITTEN: w:1 is enough (mongo_writes_alone) */
    /* Elect even if the primary doesn't step down. That rolls its last w:1 writes back. */
    bool may_depose;
    bool pauses_step_down; /* a handover has just failed: let the primary take writes for now */
    /* Of the latch, whose bucket is `zone`, and `fence_name` its host: */
    char home[NAME_SIZE]; /* the region that its word names */
    bool evicts;          /* wanted: traffic leaves it */
    /* Of capacity, instead: */
    bool rehearses; /* `look` at RAISED: also tries the raise without effect, if the API can */
    char settings[CAPACITY_SETTINGS_SIZE]; /* the spec's; $region is to be expanded */
    char region[NAME_SIZE];
    uint32_t number;
    enum run_outage outage; /* RESTARTED */
    uint64_t asked_ms_ago;  /* RESTARTED: by a person or a schedule */
};

/* error: NULL when it went well; reading: NULL otherwise. Neither outlives the call.
 * ERROR_NOT_FOUND: the target itself says that there is no such zone. An error that can't pass
 * (error_retryable) may end a step: only the target's own answer, or the spec, gives one. */
typedef void (*driver_read_cb)(void *context, const struct error *error,
                               const struct driver_reading *reading);
typedef void (*driver_send_cb)(void *context, const struct driver_sent *sent);
typedef void (*driver_look_cb)(void *context, const struct error *error,
                               const struct driver_seen *seen);
typedef void (*driver_closed_cb)(void *context);

struct driver;

struct driver_ops {
    /* change_id: of the change whose sync is asked, or "". */
    void (*read)(struct driver *driver, const struct driver_target *target, const char *change_id,
                 driver_read_cb on_read, void *context);
    /* Sends at most once, whatever happens. */
    void (*send)(struct driver *driver, const struct driver_target *target,
                 const struct driver_change *change, driver_send_cb on_sent, void *context);
    /* Of replica sets, capacity and the latch; else NULL. `act` works towards an aim once, whatever
     * happens, after a look of its own; what became of it a later look shows. */
    void (*look)(struct driver *driver, const struct driver_target *target, enum driver_aim aim,
                 const char *eid, driver_look_cb on_look, void *context);
    void (*act)(struct driver *driver, const struct driver_target *target, enum driver_aim aim,
                const char *eid, uint64_t deadline_boottime_ms, driver_send_cb on_sent,
                void *context);
    /* May be NULL. Fetches what is needed to reach the target (credentials, say), and keeps it
     * fresh: a new leader must not need another control plane in the middle of an outage. To be
     * called on every node for every target, at the start and each minute; what isn't named for a
     * day may expire. */
    void (*prepare)(struct driver *driver, const struct driver_target *target);
    /* No call after it. The driver is freed when on_closed (may be NULL) fires. */
    void (*close)(struct driver *driver, driver_closed_cb on_closed, void *context);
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

static inline void driver_look(struct driver *driver, const struct driver_target *target,
                               enum driver_aim aim, const char *eid, driver_look_cb on_look,
                               void *context) {
    driver->ops->look(driver, target, aim, eid, on_look, context);
}

static inline void driver_act(struct driver *driver, const struct driver_target *target,
                              enum driver_aim aim, const char *eid, uint64_t deadline_boottime_ms,
                              driver_send_cb on_sent, void *context) {
    driver->ops->act(driver, target, aim, eid, deadline_boottime_ms, on_sent, context);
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

/* For drivers of capacity: a number that a target tells, kept within COPIES_MAX; a target's own
 * words, as one line; and what `seen` says of its copies, with `more` (", 3 started again") in the
 * place of an autoscaler's floor, unless it is "". */
uint32_t driver_count(int64_t number);
void driver_copy_words(char *to, size_t size, const char *words);
void driver_describe_copies(struct driver_seen *seen, const char *more);
/* Adds a sentence to seen->caution. */
__attribute__((format(printf, 2, 3))) void driver_caution(struct driver_seen *seen,
                                                          const char *format, ...);
/* Cautions if the autoscaler's maximum is below the wanted number. */
void driver_check_ceiling(struct driver_seen *seen, uint32_t number);

#endif
