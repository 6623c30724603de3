/* The interface of a database's driver. Its config has a fence, and is changed with `read` and
 * `send` (driver/driver.h). This header adds the steps that no fence can protect: a promotion, and
 * the write that proves it. */
#ifndef DRIVER_DATABASE_H
#define DRIVER_DATABASE_H

#include "driver/driver.h"

enum database_aim {
    DATABASE_PROMOTED, /* the set's writable primary is in the region */
    DATABASE_WRITTEN,  /* ... and a majority has acknowledged a write of its term: the eid in the
                        spec's write_check, or, without one, whatever the set itself wrote */
    DATABASE_UNFROZEN, /* members elsewhere may stand again, whom those two kept from it; for `act`
                        alone: no read shows it */
};

struct database_seen {
    bool holds;
    char words[256]; /* for people: who is primary, or why the aim doesn't hold */
};

/* error: NULL when it went well; seen: NULL otherwise. Neither outlives the call. */
typedef void (*database_look_cb)(void *context, const struct error *error,
                                 const struct database_seen *seen);

/* `look` tells whether an aim holds. `act` works towards the aim once, whatever happens, after a
 * look of its own. A later look shows what became of it. */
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
