/* Keeps members out of elections with replSetFreeze, and lets them stand again, for elect.c,
 * promote.c and driver.c. No read shows whether a member is frozen, and every freeze ends by
 * itself. So a failed request is not repeated, whether the member is silent or refuses. A primary
 * always refuses. */
#include "op.h"

#include <assert.h>

/* For how long the secondaries that could take over from the new primary are kept out of elections.
 * This is somewhat longer than the reconfiguration that lowers their priorities can take when a
 * hung member holds it up. */
#define RIVAL_FREEZE_S 120
/* The shorter freeze for a service whose moves don't change the set's config, and so have no step
 * `prefer`. Nothing then ends a freeze early, and a frozen member can't replace a primary that
 * fails. So the freeze lasts only until the next attempt of the test write. */
#define RIVAL_SHORT_FREEZE_S 20

static void continue_if_answered(struct mongo_op *op) {
    void (*next)(struct mongo_op * op) = op->after_freezes;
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
    struct mongo_view view;
    mongo_op_view(op, &view);
    uint32_t seconds = spec_writes_config(&op->target.set) ? RIVAL_FREEZE_S : RIVAL_SHORT_FREEZE_S;
    for (uint32_t i = 0; i < view.facts.member_count && view.primary != NONE_INDEX; i++) {
        const struct mongo_member *member = &view.facts.members[i];
        if (member->state == MONGO_SECONDARY && member->region != op->target.to &&
            member->priority_milli > view.facts.members[view.primary].priority_milli) {
            mongo_op_freeze(op, member->host, seconds);
        }
    }
}

static void answer_unfrozen(struct mongo_op *op) {
    mongo_op_answer_sent(op, DRIVER_REPLY_ACCEPTED, false, "members elsewhere may stand again");
}

/* Lets all members outside the destination stand for election again, not only those that
 * mongo_op_freeze_rivals would freeze now. Another leader may have frozen other members. And a
 * member that is rolling back now must be thawed too, because it will be able to stand later. */
void mongo_op_thaw_rivals(struct mongo_op *op) {
    struct mongo_view view;
    mongo_op_view(op, &view);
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
    struct mongo_view view;
    struct mongo_verdict verdict;
    mongo_op_view(op, &view);
    mongo_judge(&op->target.set, &view, op->target.to, &verdict);
    if (verdict.kind == MONGO_CASE_ELECTION) {
        mongo_op_freeze(op, view.facts.members[verdict.member].host, 0);
    }
    mongo_op_after_freezes(op, answer_no_primary);
}
