/* What AWS says of an ECS service or an Auto Scaling group, an answer a line. What follows from it
 * never raises and lowers at once, and once it is done there is nothing left to do. The
 * remaining lines are the load balancers' answers, which never add to the count of ready copies. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "balancer.h"
#include "fuzz.h"
#include "scaler.h"

static void apply(const struct scaler_numbers *numbers, struct scaler_reading *reading) {
    reading->floor = numbers->floor == NONE_INDEX ? reading->floor : numbers->floor;
    reading->ceiling = numbers->ceiling == NONE_INDEX ? reading->ceiling : numbers->ceiling;
    reading->desired = numbers->desired == NONE_INDEX ? reading->desired : numbers->desired;
    if (reading->floor != NONE_INDEX && reading->desired < reading->floor) {
        reading->desired = reading->floor;
    }
}

static void change(const struct scaler_kind *kind, struct scaler_reading reading,
                   enum capacity_aim aim, uint32_t number) {
    static const struct aws_location place = {.cluster = "main", .name = "web"};
    const struct scaler_reading before = reading;
    struct scaler_numbers numbers;
    struct scaler_request request = {.target = NULL};
    if (!scaler_find_change(&reading, aim, number, &numbers)) {
        return;
    }
    buffer_init(&request.body, 0);
    kind->change(&place, &numbers, &request);
    assert(request.body.size_bytes > 0 && !request.body.failed);
    buffer_finish(&request.body);
    apply(&numbers, &reading);
    assert(!scaler_find_change(&reading, aim, number, &numbers));
    if (aim == CAPACITY_RAISED) {
        assert(reading.desired >= before.desired && reading.ceiling >= before.ceiling);
        assert(reading.floor >= before.floor && reading.desired >= number);
        assert(before.floor == NONE_INDEX || reading.ceiling >= reading.desired);
    } else {
        assert(reading.floor <= before.floor && reading.ceiling == before.ceiling);
    }
}

static size_t line_length(const uint8_t *data, size_t size) {
    const uint8_t *end = memchr(data, '\n', size);
    return end == NULL ? size : (size_t)(end - data);
}

static void ask_balancers(const struct scaler_reading *reading, const uint8_t *data, size_t size) {
    struct scaler_request request = {.target = NULL};
    struct capacity_seen seen = {.copies = {.asked = reading->desired, .ready = reading->ready}};
    buffer_init(&request.body, 0);
    reading->balancers->wants_paths = true;
    while (balancers_ask(reading->balancers, &request)) {
        size_t length = line_length(data, size);
        struct error error;
        if (balancers_hear(reading->balancers, (const char *)data, length, &error) != ERROR_OK) {
            balancers_fail(reading->balancers, &error);
        }
        length += length < size;
        data += length;
        size -= length;
    }
    buffer_finish(&request.body);
    balancers_judge(reading->balancers, false, &seen);
    assert(seen.copies.ready <= reading->ready && text_is_line(seen.copies.obstacle.whole));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint8_t mode = fuzz_take(&data, &size);
    const struct scaler_kind *kind = mode % 2 == 0 ? &ecs_kind : &autoscaling_kind;
    static struct balancers balancers;
    memset(&balancers, 0, sizeof balancers);
    struct scaler_reading reading = {.floor = NONE_INDEX, .balancers = &balancers};
    for (unsigned question = 0; question < kind->question_count && size > 0; question++) {
        size_t length = line_length(data, size);
        struct error error;
        if (kind->hear(question, (const char *)data, length, &reading, &error) != ERROR_OK) {
            return 0;
        }
        assert(text_is_line(reading.obstacle) && text_is_line(reading.blocked.whole));
        length += length < size;
        data += length;
        size -= length;
    }
    ask_balancers(&reading, data, size);
    change(kind, reading, CAPACITY_RAISED, mode / 2);
    change(kind, reading, CAPACITY_LOWERED, mode / 2);
    return 0;
}
