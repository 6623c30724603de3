/* The interface of a database's driver, which the executor calls. The database's config has a
 * fence, and is changed with `read` and `send` (driver/driver.h). This header adds the two steps
 * that no fence can protect: making a member the primary (a promotion), and a test write that
 * proves that the new primary works. */
#ifndef DRIVER_DATABASE_H
#define DRIVER_DATABASE_H

#include "driver/driver.h"

enum database_aim {
    DATABASE_PROMOTED, /* the replica set has a writable primary in the destination region */
    /* The destination has a writable primary, and that primary has proved that it works. The proof
     * is that a majority of the members has acknowledged a write from this primary's election term.
     *
     * If the spec has the key `write_check`, the driver makes a test write to the collection named
     * there. Otherwise any write that the replica set makes by itself is enough. */
    DATABASE_WRITTEN,
    /* The members outside the destination may be elected again. During the promotion, the driver
     * froze such members (replSetFreeze), so that they couldn't become primary. This aim ends those
     * freezes.
     *
     * The aim is valid only for database_act. database_look can't test it, because no read shows
     * whether a member is frozen. */
    DATABASE_UNFROZEN,
};

struct database_seen {
    bool holds;
    /* A text for people. It names the primary, or says why the requested condition (enum
     * database_aim) isn't met. */
    struct marked_text words;
};

/* Receives the result of `look`. On success `error` is NULL, and on failure `seen` is NULL. Both
 * are valid only during the call. */
typedef void (*database_look_cb)(void *context, const struct error *error,
                                 const struct database_seen *seen);

/* The operations of a database's driver. `look` reads the replica set, and tells whether `aim` is
 * reached. `act` reads the replica set too, and then makes a single attempt to reach the aim. It
 * never repeats that attempt, and only a later `look` shows whether the aim was reached. `eid`
 * (effect ID) is the unique ID of the step that makes the call. */
struct database_ops {
    void (*look)(struct driver *driver, const struct database_target *target, enum database_aim aim,
                 const char *eid, database_look_cb on_look, void *context);
    void (*act)(struct driver *driver, const struct database_target *target, enum database_aim aim,
                const char *eid, uint64_t deadline_boottime_ms, driver_send_cb on_sent,
                void *context);
};

static inline void database_look(struct driver *driver, const struct database_target *target,
                                 enum database_aim aim, const char *eid, database_look_cb on_look,
                                 void *context) {
    driver->ops->database->look(driver, target, aim, eid, on_look, context);
}

static inline void database_act(struct driver *driver, const struct database_target *target,
                                enum database_aim aim, const char *eid,
                                uint64_t deadline_boottime_ms, driver_send_cb on_sent,
                                void *context) {
    driver->ops->database->act(driver, target, aim, eid, deadline_boottime_ms, on_sent, context);
}

#endif
