/* The interface that the drivers of all kinds of capacity (core/target_kinds.def) offer to the
 * executor. A capacity is something that runs copies of a service (pods, tasks or instances), such
 * as a Kubernetes Deployment. It has no fence: a driver reads how many copies run in a region, and
 * asks the platform for another number of copies. */
#ifndef DRIVER_CAPACITY_H
#define DRIVER_CAPACITY_H

#include "base/clock.h"
#include "core/restart_strategy.h"
#include "driver/driver.h"

enum capacity_aim {
    /* The target is configured to run at least capacity_target.number copies, and no autoscaler may
     * go below that number. With this aim, `act` (struct capacity_ops) never lowers a setting. */
    CAPACITY_RAISED,
    /* The target is configured to run at most capacity_target.number copies. If the target has an
     * autoscaler, it is enough that the autoscaler's minimum is at most that number. */
    CAPACITY_LOWERED,
    /* Every copy is ready, and was restarted for the step that `eid` (the step's unique ID)
     * names. */
    CAPACITY_RESTARTED,
};

/* What runs in a region. */
struct driver_copies {
    uint32_t asked; /* the number of copies that the target is configured to run */
    uint32_t ready; /* the number of copies that can serve now */
    uint32_t floor; /* the autoscaler's minimum; NONE_INDEX if there is no autoscaler */
    /* True if no copy is starting, and a lasting obstacle such as a quota blocks the next copy. A
     * shortage of machines doesn't set this flag, because the platform keeps trying, possibly
     * elsewhere. */
    bool is_stuck;
    char obstacle[256]; /* what keeps copies from starting; "" if nothing is known */
    char manager[64];   /* who last set the number of copies; "" if the target doesn't say */
    bool lacks_ready;   /* the target doesn't report its ready copies, so `ready` is 0 */
    uint32_t ceiling;   /* the autoscaler's maximum; valid only if floor != NONE_INDEX */
    struct restart_strategy restart;
};

struct capacity_seen {
    bool holds;
    char words[256]; /* for people: what runs, or why the aim doesn't hold */
    struct driver_copies copies;
    /* Only for CAPACITY_RAISED: the platform failed to start a copy, and is waiting before it tries
     * again. Another call of `act` makes it try at once. */
    bool needs_waking;
    /* Only for CAPACITY_RESTARTED: true if the restart that `act` began can never finish. `words`
     * then says why. */
    bool is_undone;
    /* Only after a dry run (capacity_target.rehearses): why raising the number of copies would
     * fail. It is "" if no reason is known. */
    char warning[256];
    /* True if `warning` is about this node's permissions, and not about the scaled object
     * itself. */
    bool lacks_rights;
    /* Only after a dry run: what a person should check, although raising the number of copies may
     * work. */
    char caution[256];
};

/* Receives the result of `look`. On success `error` is NULL, and on failure `seen` is NULL. Both
 * are valid only during the call. */
typedef void (*capacity_look_cb)(void *context, const struct error *error,
                                 const struct capacity_seen *seen);

/* The operations of a capacity's driver. `look` reads the target, and tells whether `aim` is
 * reached. `act` reads the target too, and then makes a single attempt to reach the aim. It never
 * repeats that attempt, and only a later `look` shows whether the aim was reached. `eid` (effect
 * ID) is the unique ID of the step that makes the call. */
struct capacity_ops {
    void (*look)(struct driver *driver, const struct capacity_target *target, enum capacity_aim aim,
                 const char *eid, capacity_look_cb on_look, void *context);
    void (*act)(struct driver *driver, const struct capacity_target *target, enum capacity_aim aim,
                const char *eid, uint64_t deadline_boottime_ms, driver_send_cb on_sent,
                void *context);
};

static inline void capacity_look(struct driver *driver, const struct capacity_target *target,
                                 enum capacity_aim aim, const char *eid, capacity_look_cb on_look,
                                 void *context) {
    driver->ops->capacity->look(driver, target, aim, eid, on_look, context);
}

static inline void capacity_act(struct driver *driver, const struct capacity_target *target,
                                enum capacity_aim aim, const char *eid,
                                uint64_t deadline_boottime_ms, driver_send_cb on_sent,
                                void *context) {
    driver->ops->capacity->act(driver, target, aim, eid, deadline_boottime_ms, on_sent, context);
}

struct aws_session;
struct uv_loop_s;

struct capacity_options {
    struct uv_loop_s *loop;
    const struct clock *clock;
    struct aws_session *aws;
    const char *secrets; /* the directory of the secrets that the spec names as `file:NAME` */
    /* the directory where a driver stores the data that must survive a restart of noctuad */
    const char *data;
};

/* Declares WORD_create() for each kind of capacity, such as ecs_create(). */
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    enum error_code word##_create(const struct capacity_options *options,                          \
                                  struct driver **ret_driver, struct error *error);
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY

/* Clamps a number of copies from a target's reply to the range from 0 to COPIES_MAX. */
uint32_t driver_count(int64_t number);
/* Copies a message from a target, cleaned up as one printable line. */
void driver_copy_words(char *to, size_t size, const char *words);
/* Writes a description of seen->copies, such as "3 asked for, 2 ready", into seen->words, and
 * appends `more`, such as ", 3 started again". If `more` is "", it appends the autoscaler's minimum
 * instead, if there is an autoscaler. */
void driver_describe_copies(struct capacity_seen *seen, const char *more);
/* Adds a sentence to seen->caution. */
__attribute__((format(printf, 2, 3))) void driver_caution(struct capacity_seen *seen,
                                                          const char *format, ...);
/* Adds a sentence to seen->caution if the target has an autoscaler whose maximum is below `number`,
 * the wanted number of copies. */
void driver_check_ceiling(struct capacity_seen *seen, uint32_t number);

#endif
