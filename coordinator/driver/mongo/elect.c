/* Makes a member in the destination primary, for promote.c. The rules are in
 * docs/internals/protocol.md, "Promotion", and tests/model/promote.pml checks them.
 *
 * A voter refuses a candidate that lacks the voter's newest write. While a primary takes writes,
 * every candidate is behind by the time its request arrives. So the primary has to stop first:
 *
 *   1. Freeze the other secondaries, so that the primary can't hand over to one of them.
 *   2. Step the primary down. It stops taking writes, and waits until a majority has them all.
 *   3. Step the candidate up, as soon as the voters would elect it.
 *   4. End the new primary's catch-up, if it only waits for dead members.
 *
 * Between a switchover's attempts, members with higher priorities stay frozen, for 100 s per
 * leader. A set without a primary needs only 3 and 4. Between these requests the members are read
 * again. */
#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "core/mongo_count.h"
#include "op.h"

#define READ_AGAIN_MS 100
/* For how long one attempt keeps trying to get its candidate elected, if no primary was asked to
 * step down. The next attempt chooses a candidate again. */
#define ELECTION_TRIES_MS 2000
/* MongoDB makes a secondary primary by itself if that secondary has a higher priority than the
 * current primary, and lags by no more than this time. MongoDB calls the setting
 * priorityTakeoverFreshnessWindowSeconds. */
#define TAKEOVER_LAG_MS 2000

static uint64_t now_ms(const struct mongo_op *op) {
    return clock_boottime_ms(op->driver->options.clock);
}

__attribute__((format(printf, 2, 3))) static void note_obstacle(struct mongo_op *op,
                                                                const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    op->election.obstacle = marked_vformat(format, arguments);
    va_end(arguments);
}

static void give_up_election(struct mongo_op *op) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_REFUSED, .retry_ms = op->election.retry_ms};
    sent.message = op->election.obstacle;
    mongo_op_answer(op, &sent);
}

/* Ends an attempt while a primary outside the destination takes writes. The step `prefer` may have
 * raised the destination's priorities, so MongoDB would soon depose that primary by itself, and
 * roll back its last `w: 1` writes. Freezing its rivals prevents this. The freeze is short, because
 * the primary may die, so the next attempt must come in time to renew it. */
static void keep_primary(struct mongo_op *op, const struct mongo_view *view) {
    if (op->target.bars_takeover) {
        mongo_op_freeze_rivals(op);
        op->election.retry_ms = 1000 * mongo_hold_s(&view->facts) / 4;
    }
    mongo_op_after_freezes(op, give_up_election);
}

/* --- what the members' answers say --- */

static bool is_ahead(const struct mongo_member *member, const struct mongo_member *rival) {
    return mongo_optime_compare(&member->optime, &rival->optime) > 0;
}

/* Whether the candidate would win an election now. It would if a majority of the voters answer and
 * have no write that the candidate lacks. The driver starts no election that would be lost: the
 * candidate would wait 10 s for the votes of dead members, and would refuse to start another
 * election in that time. */
static bool would_be_elected(const struct mongo_view *view, const struct mongo_member *candidate) {
    uint32_t voters = 0;
    uint32_t votes = 0;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        voters += member->votes;
        votes += member->votes && member->answers && !is_ahead(member, candidate);
    }
    return votes >= mongo_vote_majority(voters);
}

/* Whether the newly elected `primary` might still fetch newer writes from some live member. If a
 * member has answered this node's scan, its newest write is compared with the primary's. If a
 * member has answered only the primary's heartbeats, its newest write is unknown, so it is assumed
 * to have newer writes. */
static bool can_catch_up(const struct mongo_view *view, const struct mongo_member *primary) {
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        bool is_heard = !member->arbiter && (primary->unheard >> i & 1) == 0;
        if (member->answers ? is_ahead(member, primary) : is_heard) {
            return true;
        }
    }
    return false;
}

/* Chooses the member to promote. The default is verdict->member, the destination's member with the
 * newest data.
 *
 * There is an exception if the set has a working primary that will step down (MONGO_CASE_HANDOVER).
 * A member that lags only a little can then still get all writes. If such a member is in the
 * destination and has a higher priority than the default, it is chosen instead. If it weren't
 * chosen, MongoDB would make it primary some seconds later anyway. That second election would roll
 * back `w: 1` writes. */
static const struct mongo_member *choose_candidate(const struct mongo_op *op,
                                                   const struct mongo_view *view,
                                                   const struct mongo_verdict *verdict) {
    const struct mongo_member *chosen = &view->facts.members[verdict->member];
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        if (member->region != op->target.to || !mongo_member_is_electable(member) ||
            !mongo_member_has_data(member)) {
            continue;
        }
        if (verdict->kind == MONGO_CASE_ELECTION && member->state == MONGO_PRIMARY &&
            member->term >= chosen->term) {
            /* This member has already won an election, but accepts no writes yet. Choose it, so
             * that no second election is needed. */
            return member;
        }
        uint64_t lag_ms = mongo_lag_ms(&view->head, &member->optime);
        if (verdict->kind == MONGO_CASE_HANDOVER && lag_ms <= TAKEOVER_LAG_MS &&
            lag_ms <= op->target.set.max_lag_ms &&
            member->priority_milli > chosen->priority_milli) {
            chosen = member;
        }
    }
    return chosen;
}

/* Looks for a member that is in the state PRIMARY but isn't known to accept writes. Such a member
 * may begin to accept writes at any moment. It may have just been elected, it may still be stepping
 * down, or it may be reachable for the other members but not for this node. Returns NULL if there
 * is no such member. */
static const struct mongo_member *find_possible_primary(const struct mongo_op *op,
                                                        const struct mongo_view *view) {
    /* Bit i of this mask will be set if member i answers the heartbeats of at least one member that
     * has data. */
    uint32_t heard = 0;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        heard |= mongo_member_has_data(member) ? ~member->unheard : 0;
    }
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        bool is_heard_as_primary =
            (heard >> i & 1) != 0 && op->scan.set.members[i].heard_state == MONGO_PRIMARY;
        if (member->answers ? member->state == MONGO_PRIMARY : is_heard_as_primary) {
            return member;
        }
    }
    return NULL;
}

/* --- the election --- */

static void continue_election(void *context);

static void read_again(struct mongo_op *op) {
    scan_again(&op->scan, continue_election);
}

static void on_pause_over(uv_timer_t *timer) {
    read_again(timer->data);
}

/* Handles the reply to a request of the election, such as a step-down or a step-up. No reply proves
 * which member is primary, so the members are read again to find out. */
static void on_request_answered(void *context, const struct mongo_reply *reply) {
    struct mongo_op *op = context;
    struct driver_sent sent = {0};
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    mongo_op_stop_listening(op);
    if (reply->result == MONGO_RESULT_OK) {
        read_again(op);
        return;
    }
    mongo_refusal_explain(op->host, reply, &sent);
    op->election.obstacle = sent.message;
    if (sent.retry_later && text_equal(op->host, op->election.candidate)) {
        /* The candidate has refused for a reason that won't go away soon, for example because
         * Noctua's user lacks a permission. So end this attempt, instead of asking again at
         * once. */
        give_up_election(op);
        return;
    }
    (void)uv_timer_start(&op->timer, on_pause_over, READ_AGAIN_MS, 0);
}

/* Sends the command `name` to the candidate, on the connection that the scan has already opened. A
 * new connection would need a new login, which would prolong the time in which the set accepts no
 * writes. Reusing the connection is safe for the election's commands: they do no harm if they
 * arrive twice, and an election continues even if the reply times out. */
static void ask_candidate(struct mongo_op *op, const char *name) {
    if (mongo_op_ends_too_late(op)) {
        return;
    }
    (void)TEXT_COPY(op->host, op->election.candidate);
    scan_ask(&op->scan, scan_find(&op->scan, op->host)->link, "admin",
             BCON_NEW(name, BCON_INT32(1)), on_request_answered, op);
}

/* Decides what to do when a read during the election shows a writable primary. There
 * are three cases.
 *
 * If that primary is in the destination, the election ends with success. If it is still the old
 * primary and the move is a failover (may_depose), the election goes on, so that the candidate
 * replaces it. In any other case the election ends with failure. Returns true if the election has
 * ended. */
static bool ends_at_primary(struct mongo_op *op, const struct mongo_view *view) {
    const struct mongo_member *primary = &view->facts.members[view->primary];
    bool has_stayed = primary->term == op->election.old_term;
    if (primary->region == op->target.to) {
        mongo_op_on_promoted(op);
    } else if (has_stayed && op->target.may_depose) {
        return false;
    } else {
        if (!has_stayed) {
            note_obstacle(op, "the set has elected %-.120s instead", primary->host);
        }
        keep_primary(op, view);
    }
    return true;
}

/* Runs after each read of the members, and decides whether to finish, send the next request, read
 * again, or give up. */
static void continue_election(void *context) {
    struct mongo_op *op = context;
    struct election_try *election = &op->election;
    struct mongo_view view = mongo_op_view(op);
    if (view.primary != NONE_INDEX && ends_at_primary(op, &view)) {
        return;
    }
    const struct mongo_member *candidate = mongo_find_member(&view.facts, election->candidate);
    if (candidate == NULL || !mongo_member_has_data(candidate)) {
        note_obstacle(op, "%-.120s can't be promoted any more", election->candidate);
        election->retry_ms = READ_AGAIN_MS;
        give_up_election(op);
        return;
    }
    const struct mongo_member *other = find_possible_primary(op, &view);
    bool has_time = now_ms(op) < election->until_ms;
    /* If the candidate can't finish its catch-up, MongoDB lets a member with newer writes take
     * over. Deposing that member before it takes writes would begin the same wait again. */
    bool takes_over =
        other != NULL && view.primary == NONE_INDEX && other->answers && is_ahead(other, candidate);
    if (candidate->state == MONGO_PRIMARY) {
        note_obstacle(op, "%-.120s is elected, and takes no writes yet", candidate->host);
        if (!election->has_ended_catch_up && !can_catch_up(&view, candidate)) {
            /* The candidate is elected, but accepts no writes yet, because it is in MongoDB's
             * catch-up phase. In that phase it waits until every member has answered a heartbeat,
             * which takes 10 s if a member is unreachable. No live member has newer writes for the
             * candidate to fetch, so tell the candidate to stop waiting. */
            election->has_ended_catch_up = true;
            ask_candidate(op, "replSetAbortPrimaryCatchUp");
            return;
        }
    } else if (other != NULL && (!op->target.may_depose || takes_over)) {
        note_obstacle(op, "%-.120s is primary, and %-s", other->host,
                      other->answers ? "takes no writes" : "doesn't answer the leader");
    } else if (!would_be_elected(&view, candidate)) {
        note_obstacle(op, "%-.120s lacks writes that the voters have", candidate->host);
    } else if (has_time || !election->has_stood) {
        election->has_stood = true;
        ask_candidate(op, "replSetStepUp");
        return;
    }
    if (has_time) {
        (void)uv_timer_start(&op->timer, on_pause_over, READ_AGAIN_MS, 0);
    } else {
        election->retry_ms = other == NULL || other == candidate ? READ_AGAIN_MS : 0;
        give_up_election(op);
    }
}

static void begin_election(struct mongo_op *op) {
    continue_election(op);
}

/* --- the handover --- */

static void step_down(struct mongo_op *op) {
    struct mongo_verdict verdict;
    struct mongo_view view = mongo_op_view(op);
    mongo_judge(&op->target.set, &view, op->target.to, &verdict);
    const char *primary = view.facts.members[view.primary].host;
    uint32_t wait_s = mongo_hold_s(&view.facts) / 2;
    bson_t *command = BCON_NEW("replSetStepDown", BCON_INT32((int32_t)mongo_hold_s(&view.facts)));
    BSON_APPEND_INT32(command, "secondaryCatchUpPeriodSecs", (int32_t)wait_s);
    if (verdict.data_alive < verdict.data_need) {
        /* Normally the primary steps down only when a majority has its last writes. Too few members
         * with data are alive for that, so the step-down needs `force`. Even with `force` the
         * primary first waits for the secondaries, so the candidate still gets these writes. */
        BSON_APPEND_BOOL(command, "force", true);
    }
    note_obstacle(op, "%-.120s hasn't stepped down", primary);
    op->election.asked_step_down = true;
    mongo_op_send_once(op, primary, "admin", command,
                       1000 * wait_s + 3 * op->scan.target.timeout_ms, on_request_answered);
    bson_destroy(command);
}

static void freeze_the_others(struct mongo_op *op, const struct mongo_view *view,
                              const struct mongo_member *candidate) {
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        if (member != candidate && member->state == MONGO_SECONDARY &&
            mongo_member_is_electable(member)) {
            mongo_op_freeze(op, member->host, mongo_hold_s(&view->facts));
        }
    }
}

static void promote_member(struct mongo_op *op, const struct mongo_view *view,
                           const struct mongo_member *candidate) {
    uint64_t hold_ms = UINT64_C(1000) * mongo_hold_s(&view->facts);
    bool has_primary = view->primary != NONE_INDEX;
    /* While a primary steps down, it blocks the application's writes. So ask it to step down only
     * if the candidate lags by at most hold_ms, the time that the whole attempt may last. A
     * candidate that lags more wouldn't catch up in time. */
    bool is_near = mongo_lag_ms(&view->head, &candidate->optime) <= hold_ms;
    bool hands_over = has_primary && is_near && !op->target.pauses_step_down;
    /* If such a candidate were elected, it would take no writes until it had fetched those of the
     * old primary, unless it can't reach that member. */
    bool would_stall = has_primary && !is_near && (candidate->unheard >> view->primary & 1) == 0;
    if (has_primary && !hands_over && (!op->target.may_depose || would_stall)) {
        /* The old primary won't be asked to step down, and only a failover may replace it without a
         * step-down. So give up this attempt.
         *
         * Either the candidate lags too much, or step-downs are paused because one has just failed.
         * Record a reason only in the first case. In the second case, the executor goes on showing
         * why the last step-down failed. */
        if (!is_near) {
            note_obstacle(op,
                          "%-.120s is more than %u s behind the primary, which goes on taking "
                          "writes until that member has caught up",
                          candidate->host, mongo_hold_s(&view->facts));
        }
        keep_primary(op, view);
        return;
    }
    (void)TEXT_COPY(op->election.candidate, candidate->host);
    op->election.old_term = has_primary ? view->facts.members[view->primary].term : 0;
    op->election.until_ms = now_ms(op) + (hands_over ? hold_ms : ELECTION_TRIES_MS);
    /* End any freeze of the candidate (0 seconds). An earlier attempt may have frozen it, and a
     * frozen member can't be elected. This allows a takeover by priority during the attempt, but
     * the thaw can't wait: a primary of MongoDB 8.0 doesn't step down while all candidates are
     * frozen. */
    mongo_op_freeze(op, candidate->host, 0);
    if (hands_over) {
        freeze_the_others(op, view, candidate);
    }
    mongo_op_after_freezes(op, hands_over ? step_down : begin_election);
}

void mongo_op_promote(struct mongo_op *op) {
    struct mongo_verdict verdict;
    struct error error;
    struct mongo_view view = mongo_op_view(op);
    mongo_judge(&op->target.set, &view, op->target.to, &verdict);
    if (verdict.kind == MONGO_CASE_THERE) {
        mongo_op_on_promoted(op);
    } else if (verdict.kind != MONGO_CASE_HANDOVER && verdict.kind != MONGO_CASE_ELECTION) {
        error_fill(&error, ERROR_UNAVAILABLE,
                   verdict.kind == MONGO_CASE_FORCED
                       ? "%u of %u voters answer: without a majority nobody can be elected"
                       : "no member of the region could be promoted (%u of %u voters answer)",
                   verdict.voters_alive, verdict.voters);
        mongo_op_answer_error(op, &error);
    } else if (!mongo_op_ends_too_late(op)) {
        promote_member(op, &view, choose_candidate(op, &view, &verdict));
    }
}
