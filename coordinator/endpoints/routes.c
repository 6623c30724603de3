/* Writes and reads the file in which a node stores its routing answers (which region is active for
 * each service), and decides whether the node may repeat them after a restart. See
 * endpoints/routes.h. */
#include "endpoints/routes.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

#define HEAD "noctua-routes 1"
#define DIGITS_MAX 20

static void append_service(const struct state *state, uint32_t place, struct buffer *out) {
    const struct spec *spec = &state->spec;
    const struct spec_service *wanted = &spec->services[place];
    const struct service *service = &state->services[place];
    bool is_active = service->adopted && service->active < spec->region_count;
    buffer_append_format(out, "%s epoch=%" PRIu64 " active=%s regions=%s", wanted->name,
                         service->epoch, is_active ? spec->regions[service->active].name : "",
                         spec->regions[wanted->home].name);
    for (uint32_t i = 0; i < wanted->target_count; i++) {
        buffer_append_text(out, ",");
        buffer_append_text(out, spec->regions[wanted->targets[i]].name);
    }
    buffer_append_text(out, "\n");
}

void routes_append_answers(const struct state *state, struct buffer *out) {
    buffer_append_text(out, ""); /* so that out->data isn't NULL if there are no services */
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        append_service(state, i, out);
    }
}

void routes_encode(const struct routes_record *record, struct buffer *out) {
    buffer_append_format(out,
                         HEAD " wall_ms=%" PRIu64 " boottime_ms=%" PRIu64 " age_ms=%" PRIu64 "\n",
                         record->given.wall_ms, record->given.boottime_ms, record->age_ms);
    buffer_append_text(out, record->answers);
}

/* Reads `key` and a number of milliseconds from the text at *at, and advances *at past them. */
static bool take_time(const char **at, const char *key, uint64_t *ret_ms) {
    char digits[DIGITS_MAX + 1] = "";
    if (!text_starts_with(*at, key)) {
        return false;
    }
    const char *number = *at + strlen(key);
    size_t length = strspn(number, "0123456789");
    memcpy(digits, number, length <= DIGITS_MAX ? length : 0);
    *at = number + length;
    return text_to_u64(digits, 0, TIME_MAX_MS, ret_ms);
}

bool routes_decode(const char *text, size_t size_bytes, struct routes_record *ret) {
    struct routes_record record;
    const char *at = text;
    if (size_bytes == 0 || size_bytes > ROUTES_FILE_MAX_BYTES || strlen(text) != size_bytes ||
        !take_time(&at, HEAD " wall_ms=", &record.given.wall_ms) ||
        !take_time(&at, " boottime_ms=", &record.given.boottime_ms) ||
        !take_time(&at, " age_ms=", &record.age_ms) || *at != '\n') {
        return false;
    }
    record.answers = at + 1;
    *ret = record;
    return true;
}

uint64_t routes_away_ms(const struct routes_record *record, const struct routes_time *started) {
    const struct routes_time *given = &record->given;
    bool has_rebooted = started->boottime_ms < given->boottime_ms;
    uint64_t stopwatch_ms = started->boottime_ms - (has_rebooted ? 0 : given->boottime_ms);
    uint64_t wall_ms = started->wall_ms > given->wall_ms ? started->wall_ms - given->wall_ms : 0;
    return stopwatch_ms > wall_ms ? stopwatch_ms : wall_ms;
}

const char *routes_why_withheld(const struct routes_record *record,
                                const struct routes_time *started, const char *logged) {
    if (started->wall_ms < record->given.wall_ms) {
        return "the clock went back, so the node can't tell how long it was away";
    }
    if (routes_away_ms(record, started) >= ROUTES_AWAY_MAX_MS) {
        return "the node was away for a minute or more";
    }
    if (!text_equal(record->answers, logged)) {
        return "the log has other answers than the stored ones";
    }
    return NULL;
}
