/* The decisions of a promotion (promotion.h). */
#include "promotion.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "role.h"

/* Reads are assumed to show a request within the first time if it got no reply, and within the
 * second if AWS has accepted it. */
#define STALE_MS 10000
#define ACCEPTED_SHOWS_MS 60000
/* Users may be without service during a switchover's runbook, so it doesn't wait for long. */
#define REFUSED_FOR_MS 30000
/* An undo gives up writes only after the writer has been down for longer than a reboot takes. */
#define WRITER_DOWN_MS 60000
/* A request that overtakes a healthy switchover may arrive after the writer has changed, and would
 * then cancel the switchover. So such requests are late and rare. */
#define OVERTAKE_AFTER_MS 30000
#define AGAIN_FIRST_MS 2000
#define AGAIN_LONGEST_MS 15000

__attribute__((format(printf, 2, 3))) static struct rds_decision decision(enum rds_next next,
                                                                          const char *format, ...) {
    struct rds_decision made = {.next = next};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(made.words, sizeof made.words, format, arguments);
    va_end(arguments);
    (void)text_make_line(text_clean(made.words));
    return made;
}

static struct rds_decision request(enum rds_change change, const char *at, const char *to) {
    static const char *const words[] = {[RDS_SWITCH_OVER] = "switch over, without loss, to",
                                        [RDS_FAIL_OVER] = "fail over to",
                                        [RDS_PROMOTE_REPLICA] = "promote the replica in"};
    struct rds_decision made = decision(RDS_SEND, "asking AWS to %s %s", words[change], to);
    made.change = change;
    made.at = at;
    return made;
}

static bool is_global(const struct rds_facts *facts) {
    return facts->command->global_cluster[0] != '\0';
}

static bool may_be_stale(const struct rds_promotion *p, uint64_t now_ms) {
    bool awaits_sight = p->is_accepted && !p->has_seen_operation;
    return p->sent_ms != 0 && now_ms < p->sent_ms + (awaits_sight ? ACCEPTED_SHOWS_MS : STALE_MS);
}

static void begin_timer(uint64_t *since_ms, uint64_t now_ms) {
    *since_ms = *since_ms == 0 ? now_ms : *since_ms;
}

/* A failover or an undo has no better choice than to keep trying. */
static bool is_out_of_patience(const struct rds_promotion *p, uint64_t since_ms, uint64_t now_ms) {
    return p->move == RDS_MOVE_SWITCHOVER && since_ms != 0 && now_ms >= since_ms + REFUSED_FOR_MS;
}

/* --- the cases --- */

static struct rds_decision without_reading(struct rds_promotion *p, uint64_t now_ms) {
    if (!rds_may_pass(p->trouble.code)) {
        return decision(RDS_GIVE_UP, "%s", p->trouble.message);
    }
    /* If an operation may be running, a failure would only make Noctua work against it. */
    if (p->sent_ms == 0 && !p->has_seen_operation && p->trouble.code != ERROR_LIMIT) {
        begin_timer(&p->unread_since_ms, now_ms);
    } else {
        p->unread_since_ms = 0;
    }
    return decision(is_out_of_patience(p, p->unread_since_ms, now_ms) ? RDS_GIVE_UP : RDS_WAIT,
                    "%s", p->trouble.message);
}

static struct rds_decision as_writer(struct rds_promotion *p, const struct rds_facts *there,
                                     const struct rds_facts *source, uint64_t now_ms) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
    if (source != NULL && rds_is_writer(source)) {
        return decision(RDS_GIVE_UP,
                        "the instance in %s also takes writes, and RDS can't copy them to %s",
                        source->region, there->region);
    }
    if (!there->operation.is_running && rds_find_obstacle(there, obstacle)) {
        return decision(RDS_GIVE_UP, "%s is the writer, but %s", there->region, obstacle);
    }
    if (rds_role(there) != DATABASE_PRIMARY || rds_is_modifying(there)) {
        p->primary_since_ms = 0;
        return decision(RDS_WAIT, "%s is the writer, but AWS is still working on it",
                        there->region);
    }
    /* An earlier run may have sent a request for another region, which the reads don't show yet.
     * And a promoted replica may look ready just before its reboot. */
    begin_timer(&p->primary_since_ms, now_ms);
    if (!p->has_seen_operation && now_ms < p->primary_since_ms + STALE_MS) {
        return decision(RDS_WAIT, "%s is the primary; making sure that no operation has begun",
                        there->region);
    }
    return decision(RDS_SUCCEED, "%s is the primary", there->region);
}

/* A switchover waits for the old region, so it may never end once that region is dead. */
static bool can_overtake(const struct rds_promotion *p, const struct rds_facts *there) {
    const struct rds_operation *operation = &there->operation;
    return p->move == RDS_MOVE_FAILOVER && !p->is_accepted && operation->is_running &&
           !operation->allows_loss && !operation->is_cancelled &&
           text_equal(operation->to, there->region);
}

/* Whether a request may be sent although AWS lists an operation. */
static bool may_ignore_operation(const struct rds_promotion *p, const struct rds_facts *there,
                                 uint64_t now_ms) {
    return (can_overtake(p, there) && now_ms >= p->overtake_ms) ||
           (p->move == RDS_MOVE_FAILOVER && rds_has_failed_over(there));
}

static struct rds_decision choose_request(struct rds_promotion *p, const struct rds_facts *there,
                                          const struct rds_facts *source, uint64_t now_ms) {
    if (!is_global(there)) {
        return request(RDS_PROMOTE_REPLICA, there->region, there->region);
    }
    if (p->move == RDS_MOVE_FAILOVER) {
        p->overtake_ms = now_ms + OVERTAKE_AFTER_MS;
        return request(RDS_FAIL_OVER, there->region, there->region);
    }
    if (p->move == RDS_MOVE_UNDO && p->source_down_ms != 0) {
        return now_ms >= p->source_down_ms + WRITER_DOWN_MS
                   ? request(RDS_FAIL_OVER, there->region, there->region)
                   : decision(RDS_WAIT, "the writer seems to be down; making sure");
    }
    if (source == NULL) {
        return without_reading(p, now_ms);
    }
    if (p->is_accepted || p->has_seen_operation) {
        return decision(RDS_GIVE_UP,
                        "AWS has abandoned the switchover, and %s is still the writer. "
                        "The global cluster's events say why",
                        source->region);
    }
    return request(RDS_SWITCH_OVER, source->region, there->region);
}

/* Returns the operation that either reading shows, or NULL. */
static const struct rds_operation *find_operation(const struct rds_facts *there,
                                                  const struct rds_facts *source) {
    if (there->operation.is_running) {
        return &there->operation;
    }
    return source != NULL && source->operation.is_running ? &source->operation : NULL;
}

static struct rds_decision as_standby(struct rds_promotion *p, const struct rds_facts *there,
                                      const struct rds_facts *source, uint64_t now_ms) {
    const struct rds_operation *operation = find_operation(there, source);
    if (p->overtake_ms == 0 && can_overtake(p, there)) {
        p->overtake_ms = now_ms + OVERTAKE_AFTER_MS;
    }
    if (operation != NULL && !may_ignore_operation(p, there, now_ms)) {
        p->refused_since_ms = 0;
        return decision(RDS_WAIT, "AWS is %s to %s",
                        operation->is_cancelled  ? "cancelling the operation"
                        : operation->allows_loss ? "failing over"
                                                 : "switching over",
                        operation->to[0] != '\0' ? operation->to : "another cluster");
    }
    if (!is_global(there) && p->move == RDS_MOVE_SWITCHOVER) {
        return decision(RDS_GIVE_UP, "a read replica can't be promoted without the risk of loss: "
                                     "stop the writers, and use `noctuactl failover`");
    }
    bool do_regions_differ = source != NULL && !rds_is_writer(source);
    if (may_be_stale(p, now_ms) || do_regions_differ ||
        (operation == NULL && rds_role(there) == DATABASE_CHANGING)) {
        return decision(RDS_WAIT, "waiting for AWS to show %s as the writer", there->region);
    }
    /* AWS would complete a failover to such a cluster. It judges the other obstacles itself. */
    if (there->instance_count == 0) {
        return decision(RDS_GIVE_UP, "the cluster in %s has no instance: add one", there->region);
    }
    if (p->trouble.code == ERROR_DENIED || is_out_of_patience(p, p->refused_since_ms, now_ms)) {
        return decision(RDS_GIVE_UP, "%s", p->trouble.message);
    }
    return now_ms < p->next_send_ms ? decision(RDS_WAIT, "%s", p->trouble.message)
                                    : choose_request(p, there, source, now_ms);
}

/* --- the interface --- */

const char *rds_promotion_source(const struct rds_promotion *promotion,
                                 const struct rds_facts *there) {
    if (!is_global(there)) {
        /* Two instances can both be writers. */
        bool hands_over = promotion->move == RDS_MOVE_SWITCHOVER && rds_is_writer(there);
        return hands_over ? promotion->from : NULL;
    }
    const struct rds_member *writer = rds_find_writer(there);
    bool may_switch_over = promotion->move != RDS_MOVE_FAILOVER && writer != NULL &&
                           !rds_is_writer(there) && !there->operation.is_running;
    return may_switch_over ? writer->region : NULL;
}

struct rds_decision rds_promotion_decide(struct rds_promotion *promotion,
                                         const struct rds_facts *there,
                                         const struct rds_facts *source, uint64_t now_ms) {
    if (there == NULL) {
        return without_reading(promotion, now_ms);
    }
    const struct rds_operation *operation = find_operation(there, source);
    if ((operation != NULL && text_equal(operation->to, there->region)) ||
        (!is_global(there) && text_equal(there->status, "rebooting"))) {
        promotion->has_seen_operation = true;
    }
    bool lacks_writer = is_global(there) && rds_find_writer(there) == NULL;
    if (lacks_writer) {
        (void)error_set(&promotion->trouble, ERROR_UNAVAILABLE, "the global cluster has no writer");
    }
    bool lacks_source =
        lacks_writer || (source == NULL && rds_promotion_source(promotion, there) != NULL);
    if (!lacks_source) {
        promotion->unread_since_ms = 0;
    }
    if (rds_is_writer(there)) {
        bool is_unsure = lacks_source && promotion->trouble.code != ERROR_NOT_FOUND;
        return is_unsure ? without_reading(promotion, now_ms)
                         : as_writer(promotion, there, source, now_ms);
    }
    promotion->primary_since_ms = 0;
    /* A region that throttles or refuses a reading is alive. */
    bool seems_down = source != NULL ? rds_role(source) != DATABASE_PRIMARY
                                     : error_retryable(promotion->trouble.code);
    if (seems_down && operation == NULL) {
        begin_timer(&promotion->source_down_ms, now_ms);
    } else {
        promotion->source_down_ms = 0;
    }
    return as_standby(promotion, there, source, now_ms);
}

void rds_promotion_note(struct rds_promotion *promotion, enum rds_answer answer, uint64_t now_ms) {
    promotion->is_accepted = answer == RDS_ACCEPTED;
    if (answer == RDS_ACCEPTED || answer == RDS_UNANSWERED) {
        promotion->sent_ms = now_ms;
        promotion->has_seen_operation = false;
    }
    if (answer == RDS_ACCEPTED) {
        promotion->refused_since_ms = promotion->failures = 0;
        return;
    }
    if (answer != RDS_THROTTLED) {
        begin_timer(&promotion->refused_since_ms, now_ms);
    }
    promotion->trouble.code = answer == RDS_FORBIDDEN ? ERROR_DENIED : ERROR_UNAVAILABLE;
    uint64_t pause_ms = (uint64_t)AGAIN_FIRST_MS
                        << (promotion->failures < 4 ? promotion->failures++ : 4);
    promotion->next_send_ms = now_ms + (pause_ms < AGAIN_LONGEST_MS ? pause_ms : AGAIN_LONGEST_MS);
}
