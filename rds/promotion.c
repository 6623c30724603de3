/* The decisions of a promotion (promotion.h). */
#include "promotion.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "engine.h"
#include "obstacles.h"
#include "role.h"

/* Reads are assumed to show a request within the first time if it got no reply, and within the
 * second if AWS has accepted it. Giving up is worse than asking twice, so it waits for the second
 * time in both cases. */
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
/* Each switchover that AWS accepts stops the writes, even if AWS then abandons it. */
#define PAUSE_FIRST_MS 15000
#define PAUSE_DOUBLINGS_MAX 3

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

static struct rds_decision request(struct rds_promotion *p, enum rds_change change, const char *at,
                                   const char *to) {
    static const char *const words[] = {[RDS_SWITCH_OVER] = "switch over, without loss, to",
                                        [RDS_TAKE_OVER] = "switch over, without loss, to",
                                        [RDS_FAIL_OVER] = "fail over to",
                                        [RDS_PROMOTE_REPLICA] = "promote the replica in"};
    struct rds_decision made = decision(RDS_SEND, "asking AWS to %s %s", words[change], to);
    made.change = p->change = change;
    made.at = at;
    return made;
}

static bool may_be_stale(const struct rds_promotion *p, uint64_t now_ms) {
    bool awaits_sight = p->is_accepted && !p->has_seen_operation;
    return p->sent_ms != 0 && now_ms < p->sent_ms + (awaits_sight ? ACCEPTED_SHOWS_MS : STALE_MS);
}

static void begin_timer(uint64_t *since_ms, uint64_t now_ms) {
    *since_ms = *since_ms == 0 ? now_ms : *since_ms;
}

/* Whether a failure is cheap, because Noctua then undoes the move, and the users get their writer
 * back. A failover, an undo, and a switchover to where the users are have no better choice than to
 * keep trying. */
static bool may_give_up(const struct rds_promotion *p) {
    return p->move == RDS_MOVE_SWITCHOVER && !p->leads_to_users;
}

static bool has_lasted(uint64_t since_ms, uint64_t duration_ms, uint64_t now_ms) {
    return since_ms != 0 && now_ms >= since_ms + duration_ms;
}

/* Only a request at the end of the time shows that AWS still refuses. */
static bool is_refused_for_long(const struct rds_promotion *p) {
    return has_lasted(p->refused_since_ms, REFUSED_FOR_MS, p->last_refused_ms);
}

/* A silent API doesn't prove that the writer is down, and failing checks don't prove it either. So
 * an undo needs both. RDS may call a dead writer `available`, and only refuse every switchover. */
static bool may_lose_writes(const struct rds_promotion *p, uint64_t now_ms) {
    bool is_down = has_lasted(p->source_down_ms, WRITER_DOWN_MS, now_ms) ||
                   has_lasted(p->refused_since_ms, WRITER_DOWN_MS, p->last_refused_ms);
    return p->move == RDS_MOVE_FAILOVER ||
           (p->move == RDS_MOVE_UNDO && p->is_writer_dead && is_down);
}

static bool is_origin_outside(const struct rds_promotion *p, const struct rds_facts *there) {
    return p->from != NULL && rds_find_member(there, p->from) == NULL;
}

/* --- the cases --- */

static struct rds_decision without_reading(struct rds_promotion *p, uint64_t now_ms) {
    /* If an operation may be running, a failure would only make Noctua work against it. */
    bool is_idle = p->sent_ms == 0 && !p->has_seen_operation;
    bool may_end = is_idle && may_give_up(p);
    if (!rds_may_pass(p->trouble.code) && (may_end || !p->has_read)) {
        return decision(RDS_GIVE_UP, "%s", p->trouble.message);
    }
    if (may_end && p->trouble.code != ERROR_LIMIT) {
        begin_timer(&p->unread_since_ms, now_ms);
    } else {
        p->unread_since_ms = 0;
    }
    return decision(has_lasted(p->unread_since_ms, REFUSED_FOR_MS, now_ms) ? RDS_GIVE_UP : RDS_WAIT,
                    "%s", p->trouble.message);
}

/* Returns the region that may have a second writer, or NULL. Only a switchover has read that
 * region, because it may be dead. */
static const char *find_other_writer(const struct rds_promotion *p, const struct rds_facts *there) {
    if (p->move == RDS_MOVE_SWITCHOVER || !rds_is_global(there)) {
        return NULL;
    }
    if (there->is_detached) {
        return rds_promotion_writer(p, there);
    }
    return is_origin_outside(p, there) ? p->from : NULL;
}

static struct rds_decision as_writer(struct rds_promotion *p, const struct rds_facts *there,
                                     const struct rds_facts *source, uint64_t now_ms) {
    char failure[DATABASE_OBSTACLE_SIZE];
    if (source != NULL && rds_is_writer(source)) {
        return decision(
            RDS_GIVE_UP, "the %s in %s also takes writes, and RDS can't copy them to %s",
            rds_is_global(there) ? "cluster" : "instance", source->region, there->region);
    }
    if (!there->operation.is_running && rds_find_failure(there, failure)) {
        return decision(RDS_GIVE_UP, "%s is the writer, but %s", there->region, failure);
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
    const char *other = find_other_writer(p, there);
    if (other != NULL) {
        return decision(RDS_SUCCEED,
                        "%s is the primary, but %s may also take writes, because no global cluster "
                        "joins the two",
                        there->region, other);
    }
    return decision(RDS_SUCCEED, "%s is the primary", there->region);
}

/* A switchover waits for the old region, so it may never end once that region is dead. */
static bool can_overtake(const struct rds_promotion *p, const struct rds_facts *there,
                         uint64_t now_ms) {
    const struct rds_operation *operation = &there->operation;
    bool is_failing_over = p->is_accepted && p->change == RDS_FAIL_OVER;
    return may_lose_writes(p, now_ms) && !is_failing_over && operation->is_running &&
           !operation->allows_loss && !operation->is_cancelled &&
           text_equal(operation->to, there->region);
}

/* Whether a request may be sent although AWS lists an operation. */
static bool may_ignore_operation(const struct rds_promotion *p, const struct rds_facts *there,
                                 uint64_t now_ms) {
    return (can_overtake(p, there, now_ms) && now_ms >= p->overtake_ms) ||
           (may_lose_writes(p, now_ms) && rds_has_failed_over(there));
}

/* Forgets the operation that AWS has abandoned, so that it counts only once. */
static void begin_pause(struct rds_promotion *p, uint64_t now_ms) {
    p->is_accepted = p->has_seen_operation = false;
    p->paused_until_ms = now_ms + ((uint64_t)PAUSE_FIRST_MS << p->abandonments);
    p->abandonments += p->abandonments < PAUSE_DOUBLINGS_MAX;
}

static struct rds_decision say_abandoned(const struct rds_promotion *p,
                                         const struct rds_facts *there) {
    return decision(may_give_up(p) ? RDS_GIVE_UP : RDS_WAIT,
                    "AWS has abandoned the %s, and %s is still a secondary. The global cluster's "
                    "events say why",
                    p->change == RDS_FAIL_OVER ? "failover" : "switchover", there->region);
}

static struct rds_decision choose_request(struct rds_promotion *p, const struct rds_facts *there,
                                          const struct rds_facts *source, uint64_t now_ms) {
    if (!rds_is_global(there)) {
        return request(p, RDS_PROMOTE_REPLICA, there->region, there->region);
    }
    if (may_lose_writes(p, now_ms)) {
        p->overtake_ms = now_ms + OVERTAKE_AFTER_MS;
        return request(p, RDS_FAIL_OVER, there->region, there->region);
    }
    /* A switchover from a dead region might hold up the failover that is about to follow. */
    if (p->move == RDS_MOVE_UNDO && p->is_writer_dead && p->source_down_ms != 0) {
        return decision(RDS_WAIT, "the writer seems to be down; making sure");
    }
    bool is_api_lost = has_lasted(p->source_down_ms, WRITER_DOWN_MS, now_ms);
    if (source == NULL && (!is_api_lost || p->is_writer_dead || may_give_up(p))) {
        return without_reading(p, now_ms);
    }
    if (p->is_accepted || p->has_seen_operation) {
        begin_pause(p, now_ms);
    }
    if (now_ms < p->paused_until_ms) {
        return say_abandoned(p, there);
    }
    return source == NULL ? request(p, RDS_TAKE_OVER, there->region, there->region)
                          : request(p, RDS_SWITCH_OVER, source->region, there->region);
}

/* Returns the operation that either reading shows, or NULL. */
static const struct rds_operation *find_operation(const struct rds_facts *there,
                                                  const struct rds_facts *source) {
    if (there->operation.is_running) {
        return &there->operation;
    }
    return source != NULL && source->operation.is_running ? &source->operation : NULL;
}

/* Returns false, and sets the error, if the request must not be sent. AWS would complete a failover
 * to a cluster that can't take writes. It judges the other obstacles itself, but a switchover's
 * users shouldn't wait for a refusal that is certain. */
static bool is_fit(const struct rds_promotion *p, const struct rds_facts *there,
                   const struct rds_facts *source, struct error *error) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
    if (may_give_up(p) ? rds_find_obstacle(there, obstacle) : rds_find_failure(there, obstacle)) {
        error_fill(error, ERROR_REFUSED, "%s: %s", there->region, obstacle);
        return false;
    }
    if (may_give_up(p) && source != NULL && rds_versions_differ(there->version, source->version)) {
        error_fill(error, ERROR_REFUSED, "%s runs %s and %s %s: upgrade to the same version",
                   there->region, there->version, source->region, source->version);
        return false;
    }
    if (p->move == RDS_MOVE_SWITCHOVER && is_origin_outside(p, there)) {
        error_fill(error, ERROR_REFUSED,
                   "%s is no member of the global cluster, so RDS can't copy its writes to %s",
                   p->from, there->region);
        return false;
    }
    return true;
}

static struct rds_decision after_refusal(const struct rds_promotion *p,
                                         const struct rds_facts *there) {
    bool is_stuck = p->change == RDS_FAIL_OVER && is_refused_for_long(p);
    if (!is_stuck) {
        return decision(RDS_WAIT, "%s", p->trouble.message);
    }
    return decision(RDS_WAIT,
                    "%s. If AWS goes on refusing, remove %.63s from the global cluster, which "
                    "makes it a writer",
                    p->trouble.message, there->cluster);
}

static bool may_promote_replica(const struct rds_promotion *p) {
    return p->move == RDS_MOVE_FAILOVER ||
           (p->move == RDS_MOVE_UNDO && (p->is_writer_dead || p->sent_ms != 0));
}

static struct rds_decision as_standby(struct rds_promotion *p, const struct rds_facts *there,
                                      const struct rds_facts *source, uint64_t now_ms) {
    const struct rds_operation *operation = find_operation(there, source);
    if (p->overtake_ms == 0 && can_overtake(p, there, now_ms)) {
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
    if (!rds_is_global(there) && !may_promote_replica(p)) {
        return decision(RDS_GIVE_UP, "a read replica can't be promoted without the risk of loss: "
                                     "stop the writers, and use `noctuactl failover`");
    }
    bool do_regions_differ = source != NULL && !rds_is_writer(source);
    bool has_no_patience = may_give_up(p) && is_refused_for_long(p);
    bool may_yet_show = p->unanswered_ms != 0 && now_ms < p->unanswered_ms + ACCEPTED_SHOWS_MS;
    if (may_be_stale(p, now_ms) || do_regions_differ || (has_no_patience && may_yet_show) ||
        (operation == NULL && rds_role(there) == DATABASE_CHANGING)) {
        return decision(RDS_WAIT, "waiting for AWS to show %s as the writer", there->region);
    }
    struct error unfit;
    if (!is_fit(p, there, source, &unfit)) {
        return decision(RDS_GIVE_UP, "%s", unfit.message);
    }
    if (p->is_forbidden || has_no_patience) {
        return decision(RDS_GIVE_UP, "%s", p->trouble.message);
    }
    /* The pause after a refused switchover doesn't hold the failover that replaces it. */
    bool is_due =
        now_ms >= p->next_send_ms || (p->change == RDS_SWITCH_OVER && may_lose_writes(p, now_ms));
    return is_due ? choose_request(p, there, source, now_ms) : after_refusal(p, there);
}

/* A region that throttles or refuses a reading is alive. During an operation, the writer is
 * expected to take no writes. */
static bool seems_down(const struct rds_promotion *p, const struct rds_facts *there,
                       const struct rds_facts *source, bool lacks_source) {
    char failure[DATABASE_OBSTACLE_SIZE];
    if (source == NULL) {
        return lacks_source && error_retryable(p->trouble.code);
    }
    return find_operation(there, source) != NULL ? rds_find_failure(source, failure)
                                                 : rds_role(source) != DATABASE_PRIMARY;
}

/* --- the interface --- */

const char *rds_promotion_writer(const struct rds_promotion *promotion,
                                 const struct rds_facts *there) {
    const struct rds_member *writer = rds_find_writer(there);
    return writer != NULL ? writer->region : promotion->from;
}

const char *rds_promotion_source(const struct rds_promotion *promotion,
                                 const struct rds_facts *there) {
    if (rds_is_writer(there)) {
        /* Only a global cluster keeps two of its members from both being writers. */
        bool are_apart =
            !rds_is_global(there) || there->is_detached || is_origin_outside(promotion, there);
        return promotion->move == RDS_MOVE_SWITCHOVER && are_apart ? promotion->from : NULL;
    }
    const struct rds_member *writer = rds_find_writer(there);
    bool may_be_stuck = promotion->move == RDS_MOVE_UNDO && promotion->is_writer_dead;
    bool is_needed = promotion->move != RDS_MOVE_FAILOVER && writer != NULL &&
                     (!there->operation.is_running || may_be_stuck);
    return is_needed ? writer->region : NULL;
}

struct rds_decision rds_promotion_decide(struct rds_promotion *promotion,
                                         const struct rds_facts *there,
                                         const struct rds_facts *source, uint64_t now_ms) {
    if (there == NULL) {
        return without_reading(promotion, now_ms);
    }
    promotion->has_read = true;
    const struct rds_operation *operation = find_operation(there, source);
    if ((operation != NULL && text_equal(operation->to, there->region)) ||
        (!rds_is_global(there) && text_equal(there->status, "rebooting"))) {
        promotion->has_seen_operation = true;
    }
    bool lacks_writer =
        rds_is_global(there) && !there->is_detached && rds_find_writer(there) == NULL;
    if (lacks_writer) {
        error_fill(&promotion->trouble, ERROR_UNAVAILABLE, "the global cluster has no writer");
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
    if (seems_down(promotion, there, source, lacks_source)) {
        begin_timer(&promotion->source_down_ms, now_ms);
    } else {
        promotion->source_down_ms = 0;
    }
    return as_standby(promotion, there, source, now_ms);
}

static void plan_next_request(struct rds_promotion *p, uint64_t now_ms) {
    uint64_t pause_ms = (uint64_t)AGAIN_FIRST_MS << (p->failures < 4 ? p->failures++ : 4);
    uint64_t last_ms = p->refused_since_ms + REFUSED_FOR_MS;
    p->next_send_ms = now_ms + (pause_ms < AGAIN_LONGEST_MS ? pause_ms : AGAIN_LONGEST_MS);
    if (p->refused_since_ms != 0 && now_ms < last_ms && p->next_send_ms > last_ms) {
        p->next_send_ms = last_ms;
    }
}

void rds_promotion_note(struct rds_promotion *promotion, enum rds_answer answer, uint64_t now_ms) {
    promotion->is_accepted = answer == RDS_ACCEPTED;
    promotion->is_forbidden = answer == RDS_FORBIDDEN;
    if (answer == RDS_ACCEPTED || answer == RDS_UNANSWERED) {
        promotion->sent_ms = now_ms;
        promotion->has_seen_operation = false;
    }
    if (answer == RDS_ACCEPTED) {
        promotion->refused_since_ms = promotion->failures = 0;
        return;
    }
    if (answer == RDS_UNANSWERED) {
        promotion->unanswered_ms = now_ms;
    }
    if (answer != RDS_THROTTLED) {
        begin_timer(&promotion->refused_since_ms, now_ms);
        promotion->last_refused_ms = now_ms;
    }
    plan_next_request(promotion, now_ms);
}
