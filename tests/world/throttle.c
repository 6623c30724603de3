#include "throttle.h"

#include <string.h>

#include "aws_api.h"
#include "base/text.h"

bool throttle_parse(const char *text, struct throttle_limit *ret_limit) {
    char rate[16] = "";
    size_t length = strcspn(text, ":");
    if (text_equal(text, "none")) {
        *ret_limit = (struct throttle_limit){0};
        return true;
    }
    if (length >= sizeof rate) {
        return false;
    }
    memcpy(rate, text, length);
    const char *burst = text[length] == ':' ? text + length + 1 : rate;
    return text_to_u64(rate, 1, 1000000, &ret_limit->per_second) &&
           text_to_u64(burst, 1, 1000000, &ret_limit->burst);
}

bool throttle_take(struct throttle_bucket *bucket, const struct throttle_limit *limit,
                   uint64_t count, uint64_t now_ms) {
    if (limit->per_second == 0) {
        return true;
    }
    uint64_t refilled = (now_ms - bucket->filled_ms) * limit->per_second;
    bucket->used_milli -= refilled < bucket->used_milli ? refilled : bucket->used_milli;
    bucket->filled_ms = now_ms;
    if (bucket->used_milli + count * 1000 > limit->burst * 1000) {
        return false;
    }
    bucket->used_milli += count * 1000;
    return true;
}

/* The statuses of health checks may be read as much faster as the checkers' time runs. */
static bool throttle_take_route53(struct world *world, const struct aws_request *request,
                                  uint64_t now_ms) {
    const struct options *options = world->options;
    const struct throttle_limit of_statuses = {options->checkers_speed,
                                               4 * options->checkers_speed};
    return throttle_take(&world->throttle.requests, &options->throttle, 1, now_ms) &&
           (options->throttle.per_second == 0 || request->action != AWS_GET_HEALTH_STATUS ||
            throttle_take(&world->throttle.health_statuses, &of_statuses, 1, now_ms)) &&
           throttle_take(&world->throttle.changes, &options->throttle_changes, request->batch.count,
                         now_ms);
}

bool throttle_refuses(struct world *world, const struct aws_request *request,
                      struct aws_refusal *ret_refusal) {
    static const struct throttle_limit of_sts = {600, 600}, of_eks = {10, 40},
                                       of_s3_reads = {5500, 5500}, of_s3_writes = {3500, 3500};
    struct throttle *buckets = &world->throttle;
    const uint64_t now_ms = clock_boottime_ms(&world->clock);
    bool taken;
    if (request->action == AWS_S3) {
        taken = (request->operation == FAULT_OPERATION_PUTOBJECT
                     ? throttle_take(&buckets->s3_writes, &of_s3_writes, 1, now_ms)
                     : throttle_take(&buckets->s3_reads, &of_s3_reads, 1, now_ms)) ||
                aws_refuse(ret_refusal, 503, "SlowDown", "Please reduce your request rate.");
    } else if (request->action == AWS_DESCRIBE_CLUSTER) {
        taken = throttle_take(&buckets->eks, &of_eks, 1, now_ms) ||
                aws_refuse(ret_refusal, 429, "TooManyRequestsException", "Too Many Requests");
    } else {
        taken = (request->action == AWS_STS ? throttle_take(&buckets->sts, &of_sts, 1, now_ms)
                                            : throttle_take_route53(world, request, now_ms)) ||
                aws_refuse(ret_refusal, 400, "Throttling", "Rate exceeded");
    }
    world->counters.throttled += taken ? 0 : 1;
    return !taken;
}

bool throttle_zone_is_busy(struct world *world, struct aws_request *request) {
    const uint64_t now_ms = clock_boottime_ms(&world->clock);
    struct hosted_zone *zone = request->action == AWS_CHANGE_RECORD_SETS
                                   ? hosted_zones_find(&world->zones, request->zone_id)
                                   : NULL;
    if (zone == NULL || world->options->taking_in_ms == 0) {
        return false;
    }
    if (now_ms < zone->busy_until_ms) {
        return true;
    }
    zone->busy_until_ms = now_ms + world->options->taking_in_ms;
    /* A timer may fire a moment early, and who has the reply may send the next change at once. */
    request->exchange->reply_delay_ms = world->options->taking_in_ms + 5;
    return false;
}
