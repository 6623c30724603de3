/* The output of a database's program: a refusal leaves the result alone, and what people are shown
 * of an answer is one line of UTF-8. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "database_lag.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct spec_database database = {.max_lag_ms = 10000};
    static struct spec spec;
    spec.region_count = 2;
    spec.regions[0].name[0] = 'a';
    spec.regions[1].name[0] = 'b';
    struct database_history history;
    database_history_init(&history, 0, 1);
    char *text = fuzz_text(data, size);
    for (char *rest = text; rest != NULL;) { /* each line is a reading, of each region in turn */
        uint32_t region = history.now_ms / 1000 % 2;
        struct database_answer answer = {.began_ms = history.now_ms, .role = DATABASE_UNKNOWN};
        struct error error;
        struct database_warnings warnings = {0};
        bool is_read = database_parse_answer(&spec, strsep(&rest, "\n"), &answer, &warnings,
                                             &error) == ERROR_OK;
        for (uint32_t i = 0; i < warnings.count; i++) {
            assert(fuzz_is_utf8(warnings.each[i]) && strchr(warnings.each[i], '\n') == NULL);
        }
        assert(is_read == database_answers(answer.role) && answer.followers < 4);
        database_history_advance(&history, 0, false, history.now_ms + 1000);
        database_history_add(&history, &database, region, &answer, true);
        struct database_reading reading = database_history_read(&history, region);
        assert(fuzz_is_utf8(reading.obstacle) && strchr(reading.obstacle, '\n') == NULL);
        assert(reading.lag_ms <= TIME_MAX_MS && reading.lag_age_ms <= history.now_ms);
    }
    free(text);
    return 0;
}
