/* Freezes and thaws members, for elect.c, promote.c and driver.c. A frozen member (replSetFreeze)
 * doesn't try to become primary, and thawing ends the freeze early.
 *
 * A request that fails or gets no answer is not repeated: no read shows whether a member is frozen,
 * and every freeze expires by itself. A primary always refuses the request. */
#include "op.h"

#include <assert.h>

/* For how long a secondary with a higher priority than the new primary is frozen, so that it can't
 * take over. The freeze must last until the move's step `prefer` has lowered that priority. The
 * value is somewhat more than that step's reconfiguration can take if a member hangs. */
#define RIVAL_FREEZE_S 120
/* For how long a secondary with a higher priority than the new primary is frozen, if the service's
 * moves don't change the set's config. Such a move has no step that ends the freeze early. A long
 * freeze would be harmful, because a frozen member can't replace a primary that fails. So this
 * freeze is only long enough to last until Noctua next tries its test write on the new primary. */
#define RIVAL_SHORT_FREEZE_S 20

static void continue_if_answered(struct mongo_op *op) {
    void (*next)(struct mongo_op *op) = op->after_freezes;
    if (op->open_freezes == 0 && next != NULL) {
        op->after_freezes = NULL;
        next(op);
    }
}

static void on_freeze_answered(void *context, const struct mongo_reply *reply) {
    struct mongo_op *op = context;
    if (reply->result != MONGO_RESULT_CANCELLED) {
        assert(op->open_freezes > 0);
        op->open_freezes--;
        continue_if_answered(op);
    }
}

void mongo_op_freeze(struct mongo_op *op, const char *host, uint32_t seconds) {
    op->open_freezes++;
    scan_ask(&op->scan, scan_find(&op->scan, host)->link, "admin",
             BCON_NEW("replSetFreeze", BCON_INT32((int32_t)seconds)), on_freeze_answered, op);
}

void mongo_op_after_freezes(struct mongo_op *op, void (*next)(struct mongo_op *op)) {
    op->after_freezes = next;
    continue_if_answered(op);
}

void mongo_op_freeze_rivals(struct mongo_op *op) {
    struct mongo_view view = mongo_op_view(op);
    uint32_t seconds = spec_writes_config(&op->target.set) ? RIVAL_FREEZE_S : RIVAL_SHORT_FREEZE_S;
    for (uint32_t i = 0; i < view.facts.member_count && view.primary != NONE_INDEX; i++) {
        const struct mongo_member *member = &view.facts.members[i];
        const struct mongo_member *primary = &view.facts.members[view.primary];
        if (member->state == MONGO_SECONDARY && member->region != primary->region &&
            member->priority_milli > primary->priority_milli) {
            mongo_op_freeze(op, member->host,
                            primary->region == op->target.to ? seconds : mongo_hold_s(&view.facts));
        }
    }
}

static void answer_unfrozen(struct mongo_op *op) {
    mongo_op_answer_sent(op, DRIVER_REPLY_ACCEPTED, false,
                         marked_format("members elsewhere may stand again"));
}

/* Ends the freeze of every member outside the destination, so that these members may be elected
 * again.
 *
 * mongo_op_freeze_rivals freezes only the secondaries with a higher priority than the primary.
 * Thawing only those secondaries wouldn't be enough, for two reasons. First, an earlier Noctua
 * leader may have frozen other members. Second, a frozen member may be rolling back now. It then
 * isn't listed as a secondary, but it could be elected after the rollback. */
void mongo_op_thaw_rivals(struct mongo_op *op) {
    struct mongo_view view = mongo_op_view(op);
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        const struct mongo_member *member = &view.facts.members[i];
        if (member->answers && !member->arbiter && member->region != op->target.to) {
            mongo_op_freeze(op, member->host, 0);
        }
    }
    mongo_op_after_freezes(op, answer_unfrozen);
}

static void answer_no_primary(struct mongo_op *op) {
    mongo_op_answer_unavailable(op, "the set has no primary to change its config");
}

void mongo_op_thaw_candidate(struct mongo_op *op) {
    struct mongo_verdict verdict;
    struct mongo_view view = mongo_op_view(op);
    mongo_judge(&op->target.set, &view, op->target.to, &verdict);
    if (verdict.kind == MONGO_CASE_ELECTION) {
        mongo_op_freeze(op, view.facts.members[verdict.member].host, 0);
    }
    mongo_op_after_freezes(op, answer_no_primary);
}
