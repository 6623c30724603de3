/* Small helpers for the types in core/mongo.h: the texts for members' states and for servers
 * that are not members of the set, the order of optimes (positions in the oplog), and the
 * estimate of the writes that are lost if a lagging member becomes primary. */
#include "core/mongo.h"

#include "base/text.h"
#include "core/mongo_login.h"

const char *mongo_state_text(enum mongo_state state) {
    static const char *const texts[] = {"UNKNOWN",    "STARTUP",  "PRIMARY",    "SECONDARY",
                                        "RECOVERING", "STARTUP2", "ARBITER",    "DOWN",
                                        "ROLLBACK",   "REMOVED",  "UNINITIATED"};
    static_assert(sizeof texts / sizeof texts[0] == MONGO_STATE_COUNT, "one text a state");
    return (unsigned)state < MONGO_STATE_COUNT ? texts[state] : "?";
}

bool mongo_trouble_is_login(const char *trouble) {
    return text_equal(trouble, "auth") || text_equal(trouble, "credentials") ||
           text_equal(trouble, "key_encrypted");
}

const char *mongo_non_member_text(const char *trouble) {
    if (text_equal(trouble, MONGO_TROUBLE_STANDALONE)) {
        return "is a standalone server: it runs without --replSet";
    }
    if (text_equal(trouble, MONGO_TROUBLE_MONGOS)) {
        return "is a mongos: `uri` must name the members of one replica set";
    }
    if (text_equal(trouble, MONGO_TROUBLE_OTHER_SET)) {
        return "belongs to another replica set than `replicaSet` in `uri` names";
    }
    return NULL;
}

const struct mongo_member *mongo_find_member(const struct mongo_facts *facts, const char *host) {
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (text_equal(facts->members[i].host, host)) {
            return &facts->members[i];
        }
    }
    return NULL;
}

bool mongo_member_fell_silent_in_rollback(const struct mongo_member *member) {
    return !member->answers && member->rollback_age_ms != MONGO_AGE_NEVER &&
           member->rollback_age_ms <= member->age_ms;
}

static int compare(uint64_t a, uint64_t b) {
    return (a > b) - (a < b);
}

int mongo_optime_compare(const struct mongo_optime *a, const struct mongo_optime *b) {
    int order = compare(a->seconds != 0, b->seconds != 0);
    order = order != 0 ? order : compare(a->term, b->term);
    order = order != 0 ? order : compare(a->seconds, b->seconds);
    return order != 0 ? order : compare(a->count, b->count);
}

/* Returns the number of writes in `ms` milliseconds, rounded up, or UINT64_MAX if that number is
 * unknown. `rate_milli` is the write rate, in thousandths of a write per second. */
static uint64_t writes_in(uint32_t rate_milli, uint64_t ms) {
    const uint64_t unit = UINT64_C(1000) * 1000;
    if (rate_milli == MONGO_RATE_UNKNOWN || ms > UINT32_MAX) {
        /* There is no estimate if the write rate or the lag (`ms`) is unknown. Nor is there one for
         * a lag of over seven weeks, because the current rate says nothing about such a long
         * time. */
        return UINT64_MAX;
    }
    return (rate_milli * ms + unit - 1) / unit;
}

struct mongo_loss mongo_loss(const struct mongo_view *view, uint32_t member) {
    struct mongo_loss loss = {UINT64_MAX, UINT64_MAX, UINT64_MAX};
    if (member >= view->facts.member_count || member >= MONGO_MEMBER_MAX) {
        return loss;
    }
    const struct mongo_member *candidate = &view->facts.members[member];
    uint32_t age_ms =
        candidate->optime_age_ms > view->head_age_ms ? candidate->optime_age_ms : view->head_age_ms;
    loss.lag_ms = mongo_lag_ms(&view->head, &candidate->optime);
    loss.age_ms = age_ms == MONGO_AGE_NEVER ? UINT64_MAX : age_ms;
    loss.writes = writes_in(view->facts.write_rate_milli, loss.lag_ms);
    return loss;
}

uint64_t mongo_lag_ms(const struct mongo_optime *head, const struct mongo_optime *optime) {
    if (head->seconds == 0 || optime->seconds == 0) {
        return UINT64_MAX;
    }
    if (mongo_optime_compare(optime, head) >= 0) {
        return 0;
    }
    if (head->wall_ms != 0 && optime->wall_ms != 0) {
        return head->wall_ms > optime->wall_ms ? head->wall_ms - optime->wall_ms : 0;
    }
    uint64_t seconds = head->seconds > optime->seconds ? head->seconds - optime->seconds : 0;
    return (seconds + 1) * 1000;
}
