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

static void note_refusal(struct rds_promotion *p, uint64_t now_ms) {
    p->refused_since_ms = p->refused_since_ms == 0 ? now_ms : p->refused_since_ms;
}

/* A failover has no better choice than to keep trying. */
static bool is_refused_for_good(const struct rds_promotion *p, uint64_t now_ms) {
    return p->move != RDS_MOVE_FAILOVER && p->refused_since_ms != 0 &&
           now_ms >= p->refused_since_ms + REFUSED_FOR_MS;
}

/* --- the cases --- */

static struct rds_decision without_reading(struct rds_promotion *p, uint64_t now_ms) {
    if (!error_retryable(p->trouble.code)) {
        return decision(RDS_GIVE_UP, "%s", p->trouble.message);
    }
    /* If an operation may be running, a failure would only make Noctua work against it. */
    if (p->sent_ms == 0 && !p->has_seen_operation) {
        note_refusal(p, now_ms);
    }
    return decision(is_refused_for_good(p, now_ms) ? RDS_GIVE_UP : RDS_WAIT, "%s",
                    p->trouble.message);
}

static struct rds_decision as_writer(struct rds_promotion *p, const struct rds_facts *there,
                                     uint64_t now_ms) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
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
    p->primary_since_ms = p->primary_since_ms == 0 ? now_ms : p->primary_since_ms;
    if (!p->has_seen_operation && now_ms < p->primary_since_ms + STALE_MS) {
        return decision(RDS_WAIT, "%s is the primary; making sure that no operation has begun",
                        there->region);
    }
    return decision(RDS_SUCCEED, "%s is the primary", there->region);
}

/* A switchover waits for the old region, so it may never end once that region is dead. */
static bool may_overtake(const struct rds_promotion *p, const struct rds_facts *there) {
    const struct rds_operation *operation = &there->operation;
    return p->move == RDS_MOVE_FAILOVER && !operation->allows_loss && !operation->is_cancelled &&
           text_equal(operation->to, there->region);
}

static struct rds_decision choose_request(struct rds_promotion *p, const struct rds_facts *there,
                                          const struct rds_facts *source, uint64_t now_ms) {
    if (!is_global(there)) {
        return request(RDS_PROMOTE_REPLICA, there->region, there->region);
    }
    if (p->move == RDS_MOVE_FAILOVER) {
        return request(RDS_FAIL_OVER, there->region, there->region);
    }
    /* An undo gives up writes only if the writer is down, and one failed reading doesn't show that.
     */
    if (p->move == RDS_MOVE_UNDO && p->source_down_ms != 0) {
        return now_ms >= p->source_down_ms + STALE_MS
                   ? request(RDS_FAIL_OVER, there->region, there->region)
                   : decision(RDS_WAIT, "the writer seems to be down; making sure");
    }
    if (source == NULL) {
        if (rds_find_writer(there) == NULL) {
            (void)error_set(&p->trouble, ERROR_UNAVAILABLE, "the global cluster has no writer");
        }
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
    if (operation != NULL && !may_overtake(p, there)) {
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
    if (p->trouble.code == ERROR_DENIED || is_refused_for_good(p, now_ms)) {
        return decision(RDS_GIVE_UP, "%s", p->trouble.message);
    }
    return now_ms < p->next_send_ms ? decision(RDS_WAIT, "%s", p->trouble.message)
                                    : choose_request(p, there, source, now_ms);
}

/* --- the interface --- */

const char *rds_promotion_source(const struct rds_promotion *promotion,
                                 const struct rds_facts *there) {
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
    if (rds_is_writer(there)) {
        return as_writer(promotion, there, now_ms);
    }
    promotion->primary_since_ms = 0;
    if (source != NULL && rds_role(source) == DATABASE_PRIMARY) {
        promotion->source_down_ms = 0;
    } else if (promotion->source_down_ms == 0 && operation == NULL) {
        promotion->source_down_ms = now_ms;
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
        note_refusal(promotion, now_ms);
    }
    promotion->trouble.code = answer == RDS_FORBIDDEN ? ERROR_DENIED : ERROR_UNAVAILABLE;
    uint64_t pause_ms = (uint64_t)AGAIN_FIRST_MS
                        << (promotion->failures < 4 ? promotion->failures++ : 4);
    promotion->next_send_ms = now_ms + (pause_ms < AGAIN_LONGEST_MS ? pause_ms : AGAIN_LONGEST_MS);
}
