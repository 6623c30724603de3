/* The interface that the drivers of all kinds of capacity (core/target_kinds.def) offer to the
 * executor. Capacity has no fence: a driver reads how many copies run in a region, and asks for
 * another number. */
#ifndef DRIVER_CAPACITY_H
#define DRIVER_CAPACITY_H

#include "base/clock.h"
#include "core/restart_strategy.h"
#include "driver/driver.h"

enum capacity_aim {
    /* At least `number` copies are requested, and no autoscaler may go below that number. For
     * this aim, `act` never lowers anything. */
    CAPACITY_RAISED,
    /* At most `number` copies are requested. If there is an autoscaler, it is enough that its
     * minimum is at most `number`. */
    CAPACITY_LOWERED,
    CAPACITY_RESTARTED, /* every copy was restarted for this eid, and is ready */
};

/* What runs in a region. */
struct driver_copies {
    uint32_t asked; /* the number of copies that the target is configured to run */
    uint32_t ready; /* the number of copies that can serve now */
    uint32_t floor; /* the autoscaler's minimum; NONE_INDEX if there is no autoscaler */
    /* True if no copy is starting, and a lasting obstacle such as a quota blocks the next copy.
     * A shortage of machines doesn't count, because the platform tries again, or tries
     * elsewhere. */
    bool is_stuck;
    char obstacle[256]; /* what keeps copies from starting; "" if nothing is known */
    char manager[64];   /* who last set the number of copies; "" if the target doesn't say */
    bool lacks_ready;   /* the answer doesn't say how many copies are ready, so `ready` is 0 */
    uint32_t ceiling;   /* the autoscaler's maximum; valid only if there is a floor */
    struct restart_strategy restart;
};

struct capacity_seen {
    bool holds;
    char words[256]; /* for people: what runs, or why the aim doesn't hold */
    struct driver_copies copies;
    /* RAISED: the target has backed off, and another `act` makes it retry at once. */
    bool needs_waking;
    bool is_undone; /* RESTARTED: the restart that `act` began can never finish; `words` says why */
    char warning[256]; /* rehearsals only: why a raise would fail; "" if no reason is known */
    bool lacks_rights; /* the warning is about this node's permissions, not about the object */
    char caution[256]; /* rehearsals only: what a person should check, although a raise may work */
};

/* On success `error` is NULL, and on failure `seen` is NULL. Both are valid only during the
 * call. */
typedef void (*capacity_look_cb)(void *context, const struct error *error,
                                 const struct capacity_seen *seen);

/* `look` reads the target and tells whether an aim holds. `act` reads the target too, and then
 * makes a single attempt to reach the aim, which it never repeats. A later `look` shows the
 * result. */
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
    const char *data;    /* the directory where a driver keeps what it needs after a restart */
};

/* Declares WORD_create() for each kind of capacity, such as ecs_create(). */
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    enum error_code word##_create(const struct capacity_options *options,                          \
                                  struct driver **ret_driver, struct error *error);
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY

/* Clamps a number from a target's reply to the range from 0 to COPIES_MAX. */
uint32_t driver_count(int64_t number);
/* Copies a message from a target, cleaned up as one printable line. */
void driver_copy_words(char *to, size_t size, const char *words);
/* Describes seen->copies in seen->words. Unless `more` is "", that text (such as ", 3 started
 * again") replaces the remark about the autoscaler's minimum. */
void driver_describe_copies(struct capacity_seen *seen, const char *more);
/* Adds a sentence to seen->caution. */
__attribute__((format(printf, 2, 3))) void driver_caution(struct capacity_seen *seen,
                                                          const char *format, ...);
/* Adds a caution if the autoscaler's maximum is below the wanted number. */
void driver_check_ceiling(struct capacity_seen *seen, uint32_t number);

#endif
