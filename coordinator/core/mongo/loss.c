/* Estimates how much data is lost if a lagging member becomes primary and the old primary never
 * returns. The estimate is shown to people and kept in the history of moves. See core/mongo.h. */
#include "core/mongo.h"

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
