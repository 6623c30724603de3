/* The interface of a database's driver, which the executor calls. The database's config has a
 * fence, and is changed with `read` and `send` (driver/driver.h). This header adds the steps
 * that no fence can protect: a promotion, and the write that proves the promotion. */
#ifndef DRIVER_DATABASE_H
#define DRIVER_DATABASE_H

#include "driver/driver.h"

enum database_aim {
    DATABASE_PROMOTED, /* the set's writable primary is in the destination region */
    /* The same, and a majority has acknowledged a write of that primary's term. The write is the
     * eid in the spec's write_check or, without a write_check, any write of the set itself. */
    DATABASE_WRITTEN,
    /* The members in other regions that were frozen for the two aims above may stand for
     * election again. This aim is only for `act`, because no read shows a freeze. */
    DATABASE_UNFROZEN,
};

struct database_seen {
    bool holds;
    char words[256]; /* for people: which member is primary, or why the aim doesn't hold */
};

/* On success `error` is NULL, and on failure `seen` is NULL. Both are valid only during the
 * call. */
typedef void (*database_look_cb)(void *context, const struct error *error,
                                 const struct database_seen *seen);

/* `look` reads the set and tells whether an aim holds. `act` reads the set too, and then makes a
 * single attempt to reach the aim, which it never repeats. A later `look` shows the result. */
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
