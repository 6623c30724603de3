/* The file of stored routing answers: what is read is written and read again the same, and answers
 * are repeated only after a short time, and only if they are those of the log. */
#include <assert.h>
#include <string.h>

#include "endpoints/routes.h"
#include "fuzz.h"

#define LOGGED "shop epoch=2 active=us-west-2 regions=us-east-1,us-west-2\n"

static void check_written_again(const struct routes_record *record) {
    struct routes_record again;
    struct buffer bytes;
    buffer_init(&bytes, 0);
    routes_encode(record, &bytes);
    assert(routes_decode(bytes.data, bytes.size_bytes, &again));
    assert(again.given.wall_ms == record->given.wall_ms);
    assert(again.given.boottime_ms == record->given.boottime_ms);
    assert(again.age_ms == record->age_ms && strcmp(again.answers, record->answers) == 0);
    buffer_finish(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct routes_time started = {.wall_ms = 1795403270000, .boottime_ms = 500000};
    struct routes_record record;
    struct buffer text;
    buffer_init(&text, 0);
    (void)buffer_append(&text, data, size);
    fuzz_taint(&record, sizeof record);
    if (!routes_decode(text.data, text.size_bytes, &record)) {
        assert(fuzz_is_tainted(&record, sizeof record));
    } else {
        check_written_again(&record);
        if (routes_why_withheld(&record, &started, LOGGED) == NULL) {
            assert(strcmp(record.answers, LOGGED) == 0);
            assert(started.wall_ms - record.given.wall_ms < ROUTES_AWAY_MAX_MS);
            assert(started.boottime_ms - record.given.boottime_ms < ROUTES_AWAY_MAX_MS);
        }
    }
    buffer_finish(&text);
    return 0;
}
