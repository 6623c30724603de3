/* The interface of the drivers of all kinds of capacity (core/target_kinds.def). Capacity has no
 * fence: a driver looks at how many copies run in a region, and asks for another number. */
#ifndef DRIVER_CAPACITY_H
#define DRIVER_CAPACITY_H

#include "base/clock.h"
#include "core/restart_strategy.h"
#include "driver/driver.h"

enum capacity_aim {
    CAPACITY_RAISED,  /* at least `number` copies are asked for, and no autoscaler goes below; `act`
                       never lowers anything */
    CAPACITY_LOWERED, /* at most `number` are asked for, or as few as an autoscaler keeps that is
                       asked for no more than that */
    CAPACITY_RESTARTED, /* every copy was started again for this eid, and is ready */
};

/* What runs in a region. */
struct driver_copies {
    uint32_t asked; /* the target is told to run so many */
    uint32_t ready; /* so many can serve now */
    uint32_t floor; /* an autoscaler keeps at least so many; NONE_INDEX: there is no autoscaler */
    /* No copy is starting, and a lasting obstacle such as a quota refuses the next one. A shortage
     * of machines is no such obstacle: the platform tries again, or elsewhere. */
    bool is_stuck;
    char obstacle[256]; /* "": nothing is known to be in the way */
    char manager[64];   /* who set the number last, where the target knows; "": not known */
    bool lacks_ready;   /* the answer doesn't tell how many are ready; `ready` is 0 */
    uint32_t ceiling;   /* an autoscaler runs at most so many; only with a floor */
    struct restart_strategy restart;
};

struct capacity_seen {
    bool holds;
    char words[256]; /* for people: what runs, or why the aim doesn't hold */
    struct driver_copies copies;
    bool needs_waking; /* RAISED: the target has backed off; another `act` makes it try at once */
    bool is_undone;    /* RESTARTED: a restart that `act` began can never end; `words` say why */
    char warning[256]; /* of a rehearsal: why a raise would fail; "": no reason is known */
    bool lacks_rights; /* ... and that reason is this node's identity, not the object */
    char caution[256]; /* of a rehearsal: what a person should check, though a raise may work */
};

/* error: NULL when it went well; seen: NULL otherwise. Neither outlives the call. */
typedef void (*capacity_look_cb)(void *context, const struct error *error,
                                 const struct capacity_seen *seen);

/* `look` tells whether an aim holds. `act` works towards the aim once, whatever happens, after a
 * look of its own. A later look shows what became of it. */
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
    const char *secrets; /* the directory: what the spec names as `file:NAME` */
    const char *data;    /* the directory where a driver keeps what it needs after a restart */
};

/* WORD_create() for each kind. */
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    enum error_code word##_create(const struct capacity_options *options,                          \
                                  struct driver **ret_driver, struct error *error);
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY

/* For drivers of capacity: a number that a target tells, kept within COPIES_MAX; a target's own
 * words, as one line; and what `seen` says of its copies, with `more` (", 3 started again") in the
 * place of an autoscaler's floor, unless it is "". */
uint32_t driver_count(int64_t number);
void driver_copy_words(char *to, size_t size, const char *words);
void driver_describe_copies(struct capacity_seen *seen, const char *more);
/* Adds a sentence to seen->caution. */
__attribute__((format(printf, 2, 3))) void driver_caution(struct capacity_seen *seen,
                                                          const char *format, ...);
/* Cautions if the autoscaler's maximum is below the wanted number. */
void driver_check_ceiling(struct capacity_seen *seen, uint32_t number);

#endif
