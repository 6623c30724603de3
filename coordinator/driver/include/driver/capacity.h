/* The interface that the drivers of all kinds of capacity (core/target_kinds.def) offer to the
 * executor. A capacity is something that runs copies of a service (pods, tasks or instances), such
 * as a Kubernetes Deployment. It has no fence: a driver reads how many copies run in a region, and
 * asks the platform for another number of copies. */
#ifndef DRIVER_CAPACITY_H
#define DRIVER_CAPACITY_H

#include "base/clock.h"
#include "aws/vcpu_quota.h"
#include "core/restart_strategy.h"
#include "driver/driver.h"

/* Room for all cautions that one capacity can have at once. */
#define CAUTIONS_SIZE 2048

/* A Kubernetes annotation or AWS tag. With the value "true", the operator declares that the tools
 * which manage the object leave Noctua's number of copies alone, and that copies may run in two
 * regions at once. No caution then names these matters. */
#define SCALABLE_MARK "noctua.io/scalable"

enum capacity_aim {
    /* The target is configured to run at least capacity_target.number copies, and no autoscaler may
     * go below that number. With this aim, `act` (struct capacity_ops) never lowers a setting. */
    CAPACITY_RAISED,
    /* The target is configured to run at most capacity_target.number copies. If the target has an
     * autoscaler, it is enough that the autoscaler's minimum is at most that number. */
    CAPACITY_LOWERED,
    /* Every copy of the service has been restarted by the calling step, and is ready again. The
     * argument `eid` of the driver's calls identifies that step. */
    CAPACITY_RESTARTED,
};

/* The copies of a service that one capacity runs in one region, as a driver has read them. */
struct driver_copies {
    uint32_t asked; /* the number of copies that the target is configured to run */
    uint32_t ready; /* the number of copies that can serve now */
    uint32_t floor; /* the autoscaler's minimum; NONE_INDEX if there is no autoscaler */
    /* The number of copies that the platform counts, but that aren't in `ready` because no load
     * balancer has called them healthy. It is 0 without `ready_by: load_balancer`. */
    uint32_t unconfirmed;
    /* True if no copy is starting, and a lasting obstacle such as a quota blocks the next copy. A
     * shortage of machines doesn't set this flag, because the platform keeps trying, possibly
     * elsewhere. The flag is also set if all copies run, but their load balancer can't be asked. */
    bool is_stuck;
    /* For people: what keeps new copies from starting, such as a quota. It is "" if no obstacle is
     * known. */
    struct marked_text obstacle;
    /* The name of the tool that last set the number of copies, for messages to people. It is "" if
     * the platform doesn't report that name. */
    char manager[64];
    /* True if the platform or the load balancer hasn't reported how many copies are ready. The
     * field `ready` is then 0. */
    bool lacks_ready;
    /* Only after a dry run: the copies have no port or load balancer, and no SCALABLE_MARK. */
    bool are_workers;
    /* The most copies that the autoscaler may run. This field is valid only if there is an
     * autoscaler, that is, if `floor` isn't NONE_INDEX. */
    uint32_t ceiling;
    struct restart_strategy restart;
};

struct capacity_seen {
    bool holds;
    /* A text for people. It describes the running copies, or says why the requested condition (enum
     * capacity_aim) isn't met. */
    struct marked_text words;
    struct driver_copies copies;
    /* Only for CAPACITY_RAISED: true if the platform has failed to start a copy, and is waiting
     * before it tries again. If the executor repeats its request (capacity_act), the platform tries
     * at once. */
    bool needs_waking;
    /* Only for CAPACITY_RESTARTED: true if the restart that capacity_act began can never finish.
     * The field `words` then says why. */
    bool is_undone;
    /* Only after a dry run (capacity_target.rehearses): why raising the number of copies would
     * fail. It is "" if no reason is known. */
    struct marked_text warning;
    /* True if the dry run failed because this node lacks a permission. False if `warning` is about
     * the capacity itself. */
    bool lacks_rights;
    /* Only after a dry run of raising the number of copies: what a person should check, one thing
     * on each line. Unlike `warning`, it doesn't mean that raising the number would fail. */
    char caution[CAUTIONS_SIZE];
    /* The AWS quota that limits the copies. Its kind is VCPU_NONE if none is known. */
    struct vcpu_pool pool;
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
    /* Only for a driver that queues its operations to stay within a quota; otherwise NULL. Returns
     * when an operation in the region last succeeded after it had waited in the queue, as
     * CLOCK_BOOTTIME, or 0. While that happens, an operation without a result may only be waiting
     * for its turn, and doesn't show that the API is silent. */
    uint64_t (*queue_moved_ms)(struct driver *driver, const char *region);
    /* Only for such a driver too. Ends, as not sent, every `act` whose change hasn't left yet. */
    void (*withdraw)(struct driver *driver);
};

static inline void capacity_withdraw(struct driver *driver) {
    const struct capacity_ops *ops = driver == NULL ? NULL : driver->ops->capacity;
    if (ops != NULL && ops->withdraw != NULL) {
        ops->withdraw(driver);
    }
}

static inline uint64_t capacity_queue_moved_ms(struct driver *driver, const char *region) {
    const struct capacity_ops *ops = driver == NULL ? NULL : driver->ops->capacity;
    return ops == NULL || ops->queue_moved_ms == NULL ? 0 : ops->queue_moved_ms(driver, region);
}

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
    /* The directory in which a driver stores data that must survive a restart of noctuad. */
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
/* Fills in seen->pool. */
void driver_name_pool(struct capacity_seen *seen, enum vcpu_kind kind, const char *region,
                      const char *role, const char *external_id);
/* Copies a message from a target, cleaned up as one printable line. */
void driver_copy_words(char *to, size_t size, const char *words);
/* Writes a text for people into seen->words. The text begins with the numbers of copies, such as "3
 * asked for, 2 ready". It ends with our own words `more`, such as ", 3 started again". If `more` is
 * "" and the capacity has an autoscaler, the text ends with the autoscaler's minimum. */
void driver_describe_copies(struct capacity_seen *seen, const char *more);
/* Appends a line to seen->caution, the text that tells people what they should check before a
 * move. */
__attribute__((format(printf, 2, 3))) void driver_caution(struct capacity_seen *seen,
                                                          const char *format, ...);
/* Returns "/active" or "/lease" if the text of a probe, or a health check's path, seems to ask that
 * endpoint of Noctua. Otherwise returns NULL. Neither endpoint passes in a standby. */
const char *driver_find_endpoint(const char *probe);
/* The end of a caution about such a probe, with a place for the endpoint. */
#define ASKS_NOCTUA "asks Noctua's %s, so no copy is ready before the switch: test only the service"
/* Checks whether the capacity's autoscaler allows `number` copies. If the autoscaler's maximum is
 * lower, appends a warning for people to seen->caution. */
void driver_check_ceiling(struct capacity_seen *seen, uint32_t number);

#endif
